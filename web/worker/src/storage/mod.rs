//! What the browser keeps of a cluster, and who may write it.
//!
//! [`keeper`] is what the worker uses. It stores cuts ([`vitrine_session::storage::durable_snapshot`]) in a database ([`idb`]) that one tab owns ([`owner`]).
pub mod idb;
pub mod keeper;
pub mod lock;
pub mod owner;
pub mod store;
pub mod wait;

//! Observers.

pub mod calls;
pub mod check;
pub mod ledger;
pub mod obstacle;
pub(crate) mod peek;
pub mod users;
pub mod view;
pub(crate) mod watch;

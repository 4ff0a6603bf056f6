//! Observers.

pub mod calls;
pub mod check;
pub mod explain;
pub mod ledger;
pub mod obstacle;
pub(crate) mod peek;
pub(crate) mod present;
pub mod users;
pub mod view;
pub(crate) mod watch;
pub(crate) mod zone_loss;

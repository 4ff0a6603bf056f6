//! What can be done to a world from outside: faults, and what visitors do.
//!
//! Every action is a value, and a world keeps the list of all it was given with the instant and the number of events that
//! had happened: a run is its setup and that list, and playing the list again gives the same run to the last byte. Faults
//! act on the host boundary alone; a node learns of them by what an operation returns and what a later read gives.
//!
//! A [`Fault`] lasts. It begins by [`Action::Fault`] and gets a number; it ends when its time has come, by
//! [`Action::EndFault`], by [`Action::Heal`] of the part of the world that it is in, or because what it is about is gone (a stopped
//! process that is killed is not stopped any more). What is wrong with a path, a disk, a clock or a process at an instant is what all
//! active faults say together ([`active`]), so that the end of one is not the end of another.
//!
//! What happens at once and leaves nothing to be undone (a bit that flips, a message that is dropped) is an action of its own.
//!
//! Each kind of fault is declared once, in `kinds`.

pub(crate) mod declare;
pub(crate) mod dns;
pub(crate) mod effect;
mod eio;
pub(crate) mod kinds;
pub(crate) mod limits;
pub(crate) mod link;
mod power;
pub(crate) mod scope;
pub(crate) mod shapes;
mod words;

pub(crate) use crate::sim::model::fault::limits::FAULTS_MAX;
pub use dns::DnsTrouble;
pub use eio::EioOn;
pub(crate) use kinds::DECLARED;
pub use kinds::Fault;
pub use link::{ANY_HOST, Delay, Direction, LATENCY_US_MAX, Link};
pub use power::Unsynced;
pub use scope::Scope;
pub use shapes::Shape;

use crate::sim::model::op::Action;

impl Fault {
    /// The fault begins now and lasts until it is ended.
    pub fn now(self) -> Action {
        Action::Fault { fault: self, for_us: None }
    }

    /// The fault begins now and ends by itself after so many virtual microseconds.
    pub fn lasting(self, for_us: u64) -> Action {
        Action::Fault { fault: self, for_us: Some(for_us) }
    }
}

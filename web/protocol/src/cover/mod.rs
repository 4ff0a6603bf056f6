//! A run that somebody shared: what happens in it, and how far the visitor has watched it.

pub mod words;

use crate::model::TapeMark;
use serde::{Deserialize, Serialize};

/// What the cover of a shared run shows. Times are virtual microseconds.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Cover {
    /// The scenario's title; may be empty.
    pub title: String,
    /// Whether it came as a link, not as the text of a file.
    pub linked: bool,
    /// Whether another version of the engine made it.
    pub other_engine: bool,
    pub watching: Watching,
    /// Where watching starts.
    pub start_us: u64,
    pub outline: Outline,
    /// At the end: which line was refused, or how many expectations failed. Empty if all went well.
    pub trouble: String,
    /// The first JavaScript that the run starts, if it starts any.
    pub code: Option<String>,
}

impl Cover {
    /// How long it is watched, if that is known. Never 0.
    pub fn length_us(&self) -> Option<u64> {
        self.outline.end_us.map(|end_us| end_us.saturating_sub(self.start_us).max(1))
    }
}

/// How far a shared run was watched.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum Watching {
    /// It runs as fast as it can to where something happens.
    #[default]
    Winding,
    /// It waits there for Play.
    Ready,
    /// It waits, and no fault or command is to come: there is only a cluster to start with.
    Nothing,
    /// It plays, or the visitor has paused it.
    Playing,
    Over,
}

/// What happens in a run, as far as that is known.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Outline {
    /// In order of time. Of each kind only the first ones are kept.
    pub moments: Vec<Moment>,
    /// How many faults there are, including those that `moments` has no room for.
    pub faults: usize,
    /// The same for commands.
    pub commands: usize,
    /// The same for replicas that take over.
    pub takeovers: usize,
    /// How many acknowledged writes are lost in the end.
    pub lost: u64,
    /// Where the run ends, if that is known.
    pub end_us: Option<u64>,
    /// Whether all of the run was looked at.
    pub whole: bool,
    /// From this instant on, `moments` leaves things out.
    pub gaps_from_us: Option<u64>,
}

impl Outline {
    /// Whether `moments` has everything up to this instant.
    pub fn knows(&self, at_us: u64) -> bool {
        self.gaps_from_us.is_none_or(|from_us| at_us < from_us)
    }
}

/// Something that happens in a run.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Moment {
    /// In virtual microseconds.
    pub at_us: u64,
    pub what: Happening,
}

/// What can happen. Actions come with their words, as they do on the tape.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum Happening {
    /// Something is broken.
    Fault(TapeMark, String),
    /// A fault ends, or a node is started.
    Repair(TapeMark, String),
    /// A command is typed, a workload begins, or slots are moved.
    Command(String),
    /// The replica of this name becomes a master.
    Takeover(String),
    /// So many acknowledged writes are lost by now.
    Loss(u64),
}

/// What the visitor can do with a shared run, besides playing and pausing it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Watch {
    /// The rest of the run does not happen, and the cluster is the visitor's own.
    TakeOver,
    /// It plays again from where watching started.
    Again,
}

/// Watching starts so long before the first thing that happens, in virtual microseconds.
pub const LEAD_US: u64 = 3_000_000;

//! What the tape shows: the states of nodes over time, and marks.

use super::NodeIndex;
use serde::{Deserialize, Serialize};

/// Something new on the tape.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum TapeItem {
    /// From this instant on a node is in this state.
    Lane {
        node: NodeIndex,
        /// When it began, in virtual microseconds.
        at_us: u64,
        /// How its lane is drawn from here.
        state: LaneState,
    },
    /// A mark on a node's lane or, without a node, on the row of faults.
    Mark {
        node: Option<NodeIndex>,
        /// In virtual microseconds.
        at_us: u64,
        /// Its shape.
        mark: TapeMark,
        /// What it says.
        text: String,
    },
}

/// How a lane of the tape is drawn.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum LaneState {
    /// A master: thick.
    Master,
    /// A replica: thin.
    Replica,
    /// A replica without its master's data yet: broken.
    Syncing,
    /// Reading its files: dots.
    Loading,
    /// Stopped: two hairlines.
    Paused,
    /// A master cut off from the majority: notched and underlined.
    CutOff,
    /// Suspected: hatched.
    Pfail,
    /// Failed: solid warm.
    Fail,
    /// Standing in an election: hollow.
    Election,
    /// Down: dotted hairline.
    Down,
}

/// The shapes of marks on the tape.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum TapeMark {
    /// Power loss.
    Crash,
    /// SIGKILL.
    Kill,
    /// Asked to end.
    Shutdown,
    /// SIGSTOP.
    Pause,
    /// SIGCONT.
    Resume,
    /// A process was started.
    Restart,
    /// A partition began.
    Wall,
    /// A wall or cut ended.
    Heal,
    /// A node was marked FAIL.
    Fail,
    /// Asks for votes.
    Ballot,
    /// A master gave its vote.
    Vote,
    /// A Sentinel won its election.
    Elected,
    /// A Sentinel gave up a failover.
    GaveUp,
    /// Became master.
    Up,
    /// Became replica.
    DownRole,
    /// Anything else that was done: the row of the menus that does it ([`crate::faults::row_with`]), if one does.
    Other(Option<u8>),
}

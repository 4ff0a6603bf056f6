//! The moves that the guide suggests in free play.

/// What the foot offers.
#[derive(Clone, Debug, PartialEq)]
pub enum Move {
    Play,
    /// Nothing yet: the servers start.
    Starting,
    Write,
    Crash(String),
    /// A master is down and has a replica. The line brings the master back, because a takeover may never come.
    Watch(String),
    Read,
    /// This line brings a node back.
    Mend(String),
    Check,
    Lessons,
}

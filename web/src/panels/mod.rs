//! The panels: a folder for each. A panel has those of these files that it needs, and a large one has more:
//!
//! - `layout.rs`: its geometry, without a browser in it;
//! - `view.rs`: what is drawn, in Yew; numbers and states become words here;
//! - `style.css`: how it looks. The build finds every .css file here;
//! - `tests.rs`, or tests beside what they test.
//!
//! What a panel asks the engine is in [`vitrine_protocol::questions`], and the code that answers is in `vitrine_session::answers`.

pub mod beliefs;
pub mod calls;
pub mod charts;
pub mod clients;
pub mod code;
pub mod compare;
pub mod config;
pub mod cover;
pub mod disk;
pub mod drafts;
pub mod faults;
pub mod files;
pub mod free_play;
pub mod handout;
pub mod help;
pub mod invite;
pub mod keys;
pub mod latency;
pub mod ledger;
pub mod lesson;
pub mod log;
pub mod memory;
pub mod messages;
pub mod nodes;
pub mod overview;
pub mod replication;
pub mod result;
pub mod runbook;
pub mod share;
pub mod slots;
pub mod speaker;
pub mod stage;
pub mod tape;
pub mod terminal;
pub mod why;
pub mod workload;

use crate::shell::inspector::Inspected;

/// A pane of the inspector.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Pane {
    Keys,
    Beliefs,
    Replication,
    Disk,
    Config,
    Log,
    Latency,
    Memory,
    Clients,
}

impl Pane {
    /// All of them, in the order of their tabs.
    pub const ALL: &[Pane] = &[
        Pane::Keys,
        Pane::Beliefs,
        Pane::Replication,
        Pane::Disk,
        Pane::Config,
        Pane::Log,
        Pane::Latency,
        Pane::Memory,
        Pane::Clients,
    ];

    /// The label of its tab.
    pub fn name(self) -> &'static str {
        match self {
            Pane::Keys => "Keys",
            Pane::Beliefs => "Beliefs",
            Pane::Replication => "Replication",
            Pane::Disk => "Disk",
            Pane::Config => "Config",
            Pane::Log => "Log",
            Pane::Latency => "Latency",
            Pane::Memory => "Memory",
            Pane::Clients => "Clients",
        }
    }

    /// What it shows of a node.
    pub fn view(self, of: &Inspected<'_>) -> yew::Html {
        match self {
            Pane::Keys => keys::view::pane(of),
            Pane::Beliefs => beliefs::view::pane(of),
            Pane::Replication => replication::view::pane(of),
            Pane::Disk => disk::view::pane(of),
            Pane::Config => config::view::pane(of),
            Pane::Log => log::view::pane(of),
            Pane::Latency => latency::view::pane(of),
            Pane::Memory => memory::view::pane(of),
            Pane::Clients => clients::view::pane(of),
        }
    }
}

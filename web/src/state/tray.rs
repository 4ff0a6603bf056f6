//! The tabs of the tray above the ledger.

use vitrine_protocol::questions::ledger::Class;

/// What the tray shows.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Tab {
    /// The writes of a class.
    Writes(Class),
    Charts,
    Workloads,
}

impl Tab {
    /// All of them in their order, each with its name.
    pub const ALL: [(Tab, &str); 5] = [
        (Tab::Writes(Class::Safe), "Safe writes"),
        (Tab::Writes(Class::AtRisk), "Writes at risk"),
        (Tab::Writes(Class::Lost), "Lost writes"),
        (Tab::Charts, "Charts"),
        (Tab::Workloads, "Workloads"),
    ];

    /// Its place among them.
    pub fn place(self) -> usize {
        Tab::ALL.iter().position(|(tab, _)| *tab == self).unwrap_or(0)
    }
}

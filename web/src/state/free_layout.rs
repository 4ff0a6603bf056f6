//! Which panels free play shows. By default it shows only those that the user has opened.

use super::tools::Tool;
use crate::browser::{address, preferences};
use vitrine_collections::OrdSet;

/// The preference with the IDs of the open panels.
const OPEN: &str = "panels";
/// The preference that is `all` if all panels are shown.
const LAYOUT: &str = "layout";

#[derive(Debug, Default, PartialEq)]
pub struct FreeLayout {
    /// Whether all panels are shown side by side.
    pub all: bool,
    /// What the default layout has open. The code is not here: [`super::tools::Tools`] has it in every layout.
    open: OrdSet<Tool>,
}

impl FreeLayout {
    pub fn remembered() -> FreeLayout {
        let stored = |key| preferences::remembered(key).unwrap_or_default();
        let mut layout = FreeLayout::parse(&stored(LAYOUT), &stored(OPEN));
        if address::wants_all_panels() {
            layout.choose_all(true);
        }
        layout
    }

    fn parse(layout: &str, open: &str) -> FreeLayout {
        let mut parsed = FreeLayout { all: layout == "all", open: OrdSet::new() };
        for (tool, ..) in Tool::PANELS {
            if tool != Tool::Code && open.split(' ').any(|id| id == tool.id()) {
                parsed.set_open(tool, true);
            }
        }
        parsed
    }

    fn open_ids(&self) -> String {
        self.open.iter().map(|tool| tool.id()).collect::<Vec<_>>().join(" ")
    }

    fn set_open(&mut self, tool: Tool, open: bool) {
        let makes_way = |other: &Tool| *other == tool || (open && tool.is_docked() && other.is_docked());
        self.open.retain(|other| !makes_way(other));
        self.open.extend(open.then_some(tool));
    }

    /// Opens or closes a panel, and remembers that.
    pub fn choose(&mut self, tool: Tool, open: bool) {
        self.set_open(tool, open);
        preferences::remember(OPEN, &self.open_ids());
    }

    /// Switches between all panels and the default layout, and remembers that.
    pub fn choose_all(&mut self, all: bool) {
        self.all = all;
        preferences::remember(LAYOUT, if all { "all" } else { "default" });
    }

    /// The code covers the other panels of the dock while it is open.
    pub fn shows(&self, tool: Tool, code_is_open: bool) -> bool {
        self.open.contains(&tool) && !(code_is_open && tool.is_docked())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_dock_has_one_panel_and_the_others_stay_open() {
        let mut layout = FreeLayout::default();
        for tool in [Tool::Terminal, Tool::Inspector, Tool::Ledger, Tool::Tape] {
            layout.set_open(tool, true);
        }
        assert_eq!(layout.open_ids(), "inspect tape ledger");
        assert!(layout.shows(Tool::Tape, false) && !layout.shows(Tool::Tape, true));
        assert!(layout.shows(Tool::Inspector, true));
        layout.set_open(Tool::Terminal, false);
        layout.set_open(Tool::Ledger, false);
        assert_eq!(layout.open_ids(), "inspect tape");
        assert_eq!(FreeLayout::parse("default", &layout.open_ids()), layout);
    }

    #[test]
    fn unknown_preferences_are_ignored() {
        assert_eq!(FreeLayout::parse("", ""), FreeLayout::default());
        assert_eq!(FreeLayout::parse("wide", "code everything [\"x\"]"), FreeLayout::default());
        let layout = FreeLayout::parse("all", "terminal tape later");
        assert_eq!((layout.all, layout.open_ids().as_str()), (true, "tape"));
    }
}

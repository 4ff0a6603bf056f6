//! Stand-ins: the nodes that the user substitutes for hosts, containers and backups that a runbook names but
//! the world lacks.

use super::inputs::VALUES_MAX;
use super::rehearsal::Rehearsal;
use super::{Level, Need, NeedKind};
use std::cell::RefCell;
use vitrine_collections::OrdMap;

/// The user's values, and the names that a run has looked up.
#[derive(Default)]
pub struct StandIns {
    pub given: OrdMap<String, String>,
    asked: RefCell<Vec<Need>>,
}

impl Rehearsal {
    /// Returns the name of the node that stands in for `name`, and records `name` as an input that the user
    /// can supply.
    pub fn stand_in(&self, name: &str, hint: &str) -> Option<&str> {
        let (value, mut asked) = (self.stand_ins.given.get(name), self.stand_ins.asked.borrow_mut());
        if asked.len() < VALUES_MAX / 2 && !name.is_empty() && asked.iter().all(|need| need.name != name) {
            let need = Need::new(NeedKind::Variable, name, self.line, value.is_none());
            asked.push(Need { hint: hint.into(), ..need });
        }
        value.map(String::as_str)
    }

    /// Returns the stand-ins that have a value, or whose missing value left a line unchecked. The host in a
    /// shell prompt needs none.
    pub fn stand_in_needs(&self) -> Vec<Need> {
        let mut needs = self.stand_ins.asked.take();
        needs.retain(|need| {
            let name = format!("`{}`", need.name);
            !need.missing || self.has_finding(|it| it.level == Level::Unchecked && it.text.contains(&name))
        });
        needs
    }
}

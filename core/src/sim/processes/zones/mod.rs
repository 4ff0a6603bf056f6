//! Zones: nodes that fail together. A zone is a label and changes no run; a line that names one stands for a line for each of its nodes.

mod loss;

pub use loss::{Voters, ZoneLoss};

use crate::sim::compat::setup::{NAME_LEN_MAX, NODES_MAX, is_shared};
use crate::sim::model::fault::{Action, FAULTS_MAX, Fault, Scope, Shape};
use crate::sim::world::World;
use serde::{Deserialize, Serialize};
use std::rc::Rc;
use vitrine_collections::OrdMap;

/// The word before the name of a zone.
pub(crate) const ZONE: &str = "zone";
/// In place of a zone's name, it takes nodes out of their zones.
pub const NO_ZONE: &str = "none";

/// A zone and its nodes.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Zone {
    /// Its name; for a machine, its address.
    pub name: String,
    /// Whether it is a machine with its nodes. Machines are the zones of a world that names none.
    pub is_machine: bool,
    /// The numbers of its nodes.
    pub nodes: Vec<u32>,
}

/// What stands for all nodes of a zone where an action takes the name of a node or a host: `zone a`.
pub fn in_zone(zone: &str) -> String {
    format!("{ZONE} {zone}")
}

/// The zone in a name that [`in_zone`] made.
pub fn zone_in(name: &str) -> Option<&str> {
    name.strip_prefix(ZONE)?.strip_prefix(' ')
}

pub(crate) fn check_zone_name(name: &str) -> Result<(), String> {
    if name.is_empty() || name.len() > NAME_LEN_MAX {
        return Err(format!("a zone's name must have 1 to {NAME_LEN_MAX} bytes"));
    }
    Ok(())
}

/// The names in an action that each stand for one node or host, and for which a zone may stand.
fn names_in(action: &mut Action) -> Vec<&mut String> {
    use Action as A;
    match action {
        A::Fault { fault, .. } => fault.names_mut(),
        A::Start { node } | A::Resume { node } | A::Restart { node, .. } => vec![node],
        A::WipeDisk { node } | A::SyncDisk { node } | A::RemoveNode { node } => vec![node],
        A::Heal { scope: Scope::Link { a, b } } => vec![a, b],
        A::Heal {
            scope:
                Scope::Node { node } | Scope::Process { node } | Scope::Clock { node } | Scope::Disk { node },
        } => vec![node],
        A::ResetConnections { link, .. } => vec![&mut link.a, &mut link.b],
        _ => Vec::new(),
    }
}

/// The lists of names in an action.
fn lists_in(action: &mut Action) -> Vec<&mut Vec<String>> {
    match action {
        Action::Fault {
            fault: Fault::Partition { shape: Shape::Groups { groups } | Shape::OneWay { groups } },
            ..
        } => groups.iter_mut().collect(),
        Action::Blackout { nodes, .. } => vec![nodes],
        _ => Vec::new(),
    }
}

impl World {
    /// The zone that a node was put in.
    pub fn zone_of(&self, node: u32) -> Option<&str> {
        self.procs.get(node as usize)?.zone.as_deref()
    }

    /// The zones, by name. If no node has one and some nodes share a machine, the machines are the zones.
    pub fn zones(&self) -> Vec<Zone> {
        let are_machines = self.procs.iter().all(|process| process.zone.is_none());
        let mut zones: OrdMap<&str, Vec<u32>> = OrdMap::new();
        for (node, process) in self.present() {
            let machine = Some(process.ip.as_str()).filter(|ip| are_machines && !is_shared(ip));
            if let Some(zone) = process.zone.as_deref().or(machine) {
                zones.entry(zone).or_default().push(node);
            }
        }
        if are_machines && (zones.len() < 2 || zones.values().all(|nodes| nodes.len() == 1)) {
            return Vec::new();
        }
        let zone = |(name, nodes): (&str, _)| Zone { name: name.to_owned(), is_machine: are_machines, nodes };
        zones.into_iter().map(zone).collect()
    }

    /// The actions that give a world with the same nodes the same zones.
    pub fn zone_actions(&self) -> Vec<Action> {
        let action = |zone: Zone| Action::Zone {
            zone: zone.name,
            nodes: zone.nodes.iter().map(|&node| self.name_of_host(node).to_owned()).collect(),
        };
        self.zones().into_iter().filter(|zone| !zone.is_machine && !self.has_pods()).map(action).collect()
    }

    /// The label for a zone's name. People write one name in several cases; the first spelling stays.
    pub(crate) fn zone_label(&self, zone: &str) -> Option<Rc<str>> {
        let mut known = self.procs.iter().filter_map(|process| process.zone.clone());
        let label = known.find(|known| known.eq_ignore_ascii_case(zone)).unwrap_or_else(|| zone.into());
        (!zone.eq_ignore_ascii_case(NO_ZONE)).then_some(label)
    }

    pub(crate) fn put_in_zone(&mut self, zone: &str, nodes: &[String]) {
        let label = self.zone_label(zone);
        for node in nodes {
            self.with_node(node, |world, index| world.procs[index as usize].zone.clone_from(&label));
        }
    }

    fn nodes_of_zone(&self, name: &str) -> Result<Vec<String>, String> {
        let zones = self.zones();
        let Some(zone) = zones.iter().find(|zone| zone.name.eq_ignore_ascii_case(name)) else {
            let known: Vec<&str> = zones.iter().map(|zone| zone.name.as_str()).collect();
            return Err(match known.is_empty() {
                true => {
                    format!("there is no zone `{name}`; put nodes into it first, as in `zone a A1 B2 C2`")
                }
                false => format!("there is no zone `{name}`; the zones are {}", known.join(" ")),
            });
        };
        Ok(zone.nodes.iter().map(|&node| self.name_of_host(node).to_owned()).collect())
    }

    /// The zone that a name stands for. A host of that very name goes first.
    fn zone_meant<'a>(&self, name: &'a str) -> Option<&'a str> {
        zone_in(name).filter(|_| self.net.resolve(name).is_none())
    }

    /// A list with the nodes of each zone in its place. A line gives `zone` and the zone's name as two names.
    fn without_zones(&self, list: &[String]) -> Result<Vec<String>, String> {
        let (mut names, mut out) = (list.iter(), Vec::new());
        while let Some(name) = names.next() {
            let is_word = name.eq_ignore_ascii_case(ZONE) && self.net.resolve(ZONE).is_none();
            match if is_word { names.next().map(String::as_str) } else { self.zone_meant(name) } {
                Some(zone) => out.extend(self.nodes_of_zone(zone)?),
                None => out.push(name.clone()),
            }
        }
        Ok(out)
    }

    /// The actions that an action with zones stands for; `None` if it names no zone. Nodes that it does not fit are left out: `crash` spares
    /// those without power.
    ///
    /// # Errors
    /// There is no such zone, or the action fits none of its nodes.
    pub(crate) fn for_each_in_zones(&self, action: &Action) -> Result<Option<Vec<Action>>, String> {
        use Action as A;
        // These are many and large, and name no nodes.
        if matches!(action, A::Send { .. } | A::TypeLine { .. } | A::StartApp { .. }) {
            return Ok(None);
        }
        let mut first = action.clone();
        for list in lists_in(&mut first) {
            *list = self.without_zones(list)?;
        }
        let names: Vec<String> = names_in(&mut first).into_iter().map(|name| name.clone()).collect();
        let mut all = vec![first];
        for (at, zone) in names.iter().enumerate().filter_map(|(at, name)| Some((at, self.zone_meant(name)?)))
        {
            let nodes = self.nodes_of_zone(zone)?;
            let room =
                if matches!(action, A::Fault { .. }) { FAULTS_MAX - self.faults.len() } else { NODES_MAX };
            if all.len() * nodes.len() > room {
                return Err(format!(
                    "this command would expand to more than {room} commands; name fewer nodes, or use `partition`"
                ));
            }
            let with = |action: &Action, node: &String| {
                let mut action = action.clone();
                names_in(&mut action)[at].clone_from(node);
                action
            };
            all = all.iter().flat_map(|action| nodes.iter().map(|node| with(action, node))).collect();
        }
        if all == std::slice::from_ref(action) {
            return Ok(None);
        }
        let refusal = all.first().and_then(|first| self.can(first).err());
        all.retain(|action| self.can(action).is_ok());
        match refusal.filter(|_| all.is_empty()) {
            Some(why) => Err(why),
            None => Ok(Some(all)),
        }
    }
}

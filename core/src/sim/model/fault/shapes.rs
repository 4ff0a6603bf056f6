//! Partitions: who is on which side.

use crate::sim::drivers::scenario::args::Args;
use crate::sim::world::World;
use serde::{Deserialize, Serialize};
use vitrine_collections::OrdSet;

/// How hosts are parted. What is not in a group reaches all: clients and, where not all nodes are named, bridges.
///
/// The shapes without groups are settled when the fault begins, over the nodes in the order of the setup; a master is then whoever
/// says so of itself.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "shape", rename_all = "kebab-case")]
pub enum Shape {
    /// These groups cannot reach each other. The other side of one group alone is all other nodes.
    Groups {
        /// Hosts by name.
        groups: Vec<Vec<String>>,
    },
    /// What earlier groups send reaches later ones, and nothing gets the other way.
    OneWay {
        /// Hosts by name; the later group of one group alone is all other nodes.
        groups: Vec<Vec<String>>,
    },
    /// Every second node on one side: with an odd number of masters, one side has most of them.
    Halves,
    /// Fewer than half of the masters are alone, without their replicas; the rest can elect replicas in their place.
    Minority,
    /// More than half of the masters are together without a replica; what is left on the other side can elect nobody.
    Majority,
    /// Two halves, and one node between them that reaches both.
    Bridge {
        /// The node between; the last one of the setup if none is named.
        #[serde(default)]
        node: Option<String>,
    },
}

/// The shapes that the language has a word for, and what each means.
pub(super) const SHAPES: &[(&str, &str)] = &[
    ("halves", "every second node on one side"),
    ("minority", "fewer than half of the masters are isolated, without their replicas"),
    ("majority", "more than half of the masters are together without a replica"),
];

/// The shape that one of these words means.
pub(super) fn shape(a: &Args) -> Shape {
    match a.get_text("shape").as_str() {
        "halves" => Shape::Halves,
        "minority" => Shape::Minority,
        _ => Shape::Majority,
    }
}

impl World {
    /// Nodes that are masters by their own word and have slots (all masters, where none has any), in the order of the setup.
    fn masters(&self) -> Vec<u32> {
        let mut masters = Vec::new();
        let mut slots = Vec::new();
        for (index, process) in self.procs.iter().enumerate() {
            let Some(node) = process.node() else { continue };
            if node.status().master.is_some() {
                continue;
            }
            masters.push(index as u32);
            let own = node.cluster_view().and_then(|c| c.nodes.into_iter().find(|n| n.myself));
            if own.is_some_and(|n| !n.slots.is_empty()) {
                slots.push(index as u32);
            }
        }
        if slots.is_empty() { masters } else { slots }
    }

    /// Settles the shape of a partition as the world is now: its groups as numbers of hosts.
    ///
    /// # Errors
    /// Why there is no such partition here.
    pub(crate) fn sides(&self, shape: &Shape) -> Result<Vec<Vec<u32>>, String> {
        let all: Vec<u32> = self.present().map(|(node, _)| node).collect();
        if all.len() < 2 && !matches!(shape, Shape::Groups { .. } | Shape::OneWay { .. }) {
            return Err("a single node cannot be partitioned; name groups of hosts".into());
        }
        let rest = |taken: &[u32]| all.iter().copied().filter(|n| !taken.contains(n)).collect::<Vec<_>>();
        let every_second = |nodes: Vec<u32>| {
            let (a, b): (Vec<_>, Vec<_>) = nodes.into_iter().enumerate().partition(|(i, _)| i % 2 == 0);
            let plain = |side: Vec<(usize, u32)>| side.into_iter().map(|(_, n)| n).collect();
            vec![plain(a), plain(b)]
        };
        let groups = match shape {
            Shape::Groups { groups } | Shape::OneWay { groups } => self.named_groups(groups)?,
            Shape::Halves => every_second(all.clone()),
            Shape::Minority | Shape::Majority => {
                let masters = self.masters();
                let count = match shape {
                    Shape::Minority => masters.len().saturating_sub(1) / 2,
                    _ => masters.len() / 2 + 1,
                };
                if count == 0 || count > masters.len() || count == all.len() {
                    return Err(format!(
                        "{} running masters out of {} nodes cannot be split this way; name the groups",
                        masters.len(),
                        all.len()
                    ));
                }
                let alone = masters[..count].to_vec();
                vec![rest(&alone), alone]
            }
            Shape::Bridge { node } => {
                let between = match node {
                    Some(name) => self.node_named(name)?,
                    None => all[all.len() - 1],
                };
                if all.len() < 3 {
                    return Err("a bridge needs a node on each side, so at least three nodes".into());
                }
                every_second(rest(&[between]))
            }
        };
        Ok(groups)
    }

    fn named_groups(&self, groups: &[Vec<String>]) -> Result<Vec<Vec<u32>>, String> {
        if groups.len() > usize::from(u16::MAX) {
            return Err(format!("a partition can have at most {} groups", u16::MAX));
        }
        let mut seen = OrdSet::new();
        let mut found = Vec::with_capacity(groups.len());
        for group in groups {
            let mut members = Vec::with_capacity(group.len());
            for name in group {
                let host = self.host_named(name)?;
                if !seen.insert(host) {
                    return Err(format!("{name} is in two groups of the partition; leave it in one"));
                }
                members.push(host);
            }
            found.push(members);
        }
        if found.len() == 1 {
            found.push(self.present().map(|(node, _)| node).filter(|n| !seen.contains(n)).collect());
        }
        if found.iter().filter(|group| !group.is_empty()).count() < 2 {
            return Err("a partition needs at least two groups with a host in each; add one".into());
        }
        Ok(found)
    }
}

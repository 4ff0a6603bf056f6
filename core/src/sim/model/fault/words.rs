//! Faults in plain English.

use crate::sim::model::fault::active::Active;
use crate::sim::model::fault::declare::Place;
use crate::sim::model::fault::{ANY_HOST, Delay, Direction, Link, Shape};
use crate::sim::world::World;

/// A span of virtual time as people say it.
pub(super) fn span(us: u64) -> String {
    match us {
        0..1_000 => format!("{us} µs"),
        1_000..1_000_000 => format!("{} ms", us as f64 / 1e3),
        _ => format!("{} s", us as f64 / 1e6),
    }
}

pub(super) fn percent(ppm: u32) -> String {
    format!("{}%", f64::from(ppm) / 10_000.0)
}

pub(super) fn link_words(link: &Link) -> String {
    let name = |host: &str| if host == ANY_HOST { "every host".to_string() } else { host.to_string() };
    let (a, b) = (name(&link.a), name(&link.b));
    match link.dir {
        Direction::Both => format!("between {a} and {b}"),
        Direction::Forward => format!("from {a} to {b}"),
        Direction::Backward => format!("from {b} to {a}"),
    }
}

pub(super) fn delay_words(delay: Delay) -> String {
    match delay {
        Delay::Fixed { us } => span(us),
        Delay::Uniform { min_us, max_us } => format!("{} to {}", span(min_us), span(max_us)),
        Delay::Normal { mean_us, sd_us } => format!("{} ± {}", span(mean_us), span(sd_us)),
        Delay::Pareto { least_us, .. } => format!("{} or more of long-tail", span(least_us)),
    }
}

impl World {
    /// What an active fault is, in words; of a partition, who is on which side.
    pub(crate) fn fault_text(&self, active: &Active) -> String {
        let name = |&host: &u32| self.net.hosts[host as usize].name.as_str();
        let side = |group: &Vec<u32>| group.iter().map(name).collect::<Vec<_>>().join(" ");
        let sides: Vec<String> = active.groups.iter().map(side).collect();
        match active.fault.parts() {
            None => active.fault.words(),
            Some(Shape::OneWay { .. }) => format!("One-way partition: {}", sides.join(" → ")),
            Some(_) => format!("Network partition: {}", sides.join(" | ")),
        }
    }

    /// How it is undone, in words.
    pub(crate) fn fault_undo(&self, active: &Active) -> String {
        let (number, fault) = (active.number, &active.fault);
        let node = fault.node().unwrap_or_default();
        if fault.takes_down() {
            return format!("Start {node}, or end fault {number}.");
        }
        if fault.stops() {
            return format!("Resume {node}, or end fault {number}.");
        }
        if fault.sets_clock() {
            return format!("End fault {number} to correct {node}'s wall clock.");
        }
        match fault.place() {
            Place::Link(_) if fault.as_dns().is_some() => format!("End fault {number}, or heal DNS."),
            Place::Network => format!("End fault {number}, or heal the network."),
            Place::Link(link) => format!("End fault {number}, or heal the link {} – {}.", link.a, link.b),
            Place::Clock(_) => {
                format!("End fault {number}, or heal {node}'s clocks. Lost time is not made up.")
            }
            Place::Process(_) | Place::Disk(_) => format!("End fault {number}, or heal {node}."),
        }
    }
}

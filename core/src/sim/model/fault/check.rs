//! Whether what is asked of a world can be done to it, before anything of it is done.

use crate::sim::clients::client::Client;
use crate::sim::compat::marks;
use crate::sim::drivers::scenario::{Names, show_name};
use crate::sim::machines::trace::Life;
use crate::sim::model::fault::{ANY_HOST, Action, Fault, LATENCY_US_MAX, Link, Scope, Target};
use crate::sim::model::files::check_path;
use crate::sim::model::machine::Machine;
use crate::sim::processes::zones::check_zone_name;
use crate::sim::world::World;
use crate::sim::world::act::{CLIENTS_MAX, LINE_LEN_MAX};
use vitrine_collections::OrdSet;

/// How many faults can be active at once.
pub const FAULTS_MAX: usize = 1000;
/// The longest that a fault can be told to last, in microseconds: a year.
pub const LASTING_US_MAX: u64 = 365 * 86_400 * 1_000_000;
/// The slowest disk, as a factor.
pub const SLOW_FACTOR_MAX: u32 = 1_000_000;
/// The slowest processor, as a factor.
pub const CPU_FACTOR_MAX: u32 = 1_000_000;
/// The fastest clock, in millionths of the true rate.
pub const RATE_PPM_MAX: u64 = 1_000_000_000;
/// How far a clock jumps at the most, in microseconds: a hundred years.
pub const JUMP_US_MAX: u64 = 100 * 365 * 86_400 * 1_000_000;
/// How many bits flip at once at the most.
pub const FLIPS_MAX: u32 = 10_000;

const MILLION: u32 = 1_000_000;

impl World {
    pub(crate) fn node_named(&self, name: &str) -> Result<u32, String> {
        match self.node_index(name) {
            Some(index) if self.is_removed(index) => {
                Err(format!("{name} was removed; `add-node {}` creates a new one", show_name(name)))
            }
            index => index.ok_or_else(|| Names::of(self).no_node(name)),
        }
    }

    pub(crate) fn host_named(&self, name: &str) -> Result<u32, String> {
        self.net.resolve(name).ok_or_else(|| {
            format!("there is no host `{name}`; a host is a node or a client, by name or address")
        })
    }

    fn client_numbered(&self, client: u32) -> Result<(), String> {
        if (client as usize) < self.clients.len() {
            Ok(())
        } else {
            Err(format!("there is no client {client}; add one first"))
        }
    }

    fn terminal_numbered(&self, client: u32) -> Result<(), String> {
        let is_terminal = self.clients.get(client as usize).is_some_and(Client::is_terminal);
        if is_terminal { Ok(()) } else { Err(format!("there is no terminal {client}; open one first")) }
    }

    pub(crate) fn room_for_a_client(&self) -> Result<(), String> {
        if self.clients.len() < CLIENTS_MAX {
            return Ok(());
        }
        Err(format!("a simulation can have at most {CLIENTS_MAX} clients"))
    }

    /// What a blackout consists of. Without names it spares the hosts that have no power already.
    pub(crate) fn power_losses(&self, nodes: &[String], for_us: Option<u64>) -> Vec<Action> {
        let all =
            self.procs.iter().filter(|p| nodes.is_empty() && p.life != Life::PowerLost).map(|p| &p.name);
        let names: OrdSet<&String> = nodes.iter().chain(all).collect();
        let loss = |node: &String| Fault::PowerLoss { node: node.clone(), unsynced: Default::default() };
        names.into_iter().map(|node| Action::Fault { fault: loss(node), for_us }).collect()
    }

    /// A node whose process is there, running or paused.
    pub(super) fn with_process(&self, name: &str) -> Result<u32, String> {
        let index = self.node_named(name)?;
        if self.procs[index as usize].life.has_process() {
            return Ok(index);
        }
        Err(format!("{name} is down; start it first"))
    }

    fn without_process(&self, name: &str) -> Result<u32, String> {
        let index = self.node_named(name)?;
        if !self.procs[index as usize].life.has_process() {
            return Ok(index);
        }
        Err(format!("{name} is running; stop it first"))
    }

    fn check_link(&self, link: &Link) -> Result<(), String> {
        for name in [&link.a, &link.b] {
            if name != ANY_HOST {
                self.host_named(name)?;
            }
        }
        if link.a != ANY_HOST && self.net.resolve(&link.a) == self.net.resolve(&link.b) {
            return Err(format!("{} has no link to itself; name another host, or * for all", link.a));
        }
        Ok(())
    }

    /// Whether something can be done to the world now, without doing it.
    ///
    /// # Errors
    /// Why not, and what to do, in a sentence: that of [`World::act`].
    pub fn can(&self, action: &Action) -> Result<(), String> {
        self.check_action(action).map(|_| ())
    }

    /// Looks up everything that an action names; gives the node that it is about.
    ///
    /// # Errors
    /// What is wrong and what to do, in a sentence.
    pub(crate) fn check_action(&self, action: &Action) -> Result<Option<u32>, String> {
        use Action as A;
        if self.for_each_in_zones(action)?.is_some() {
            return Ok(None);
        }
        if self.has_pods() {
            self.check_for_pods(action)?;
        }
        let about = match action {
            A::AddNode { node } => self.plan_node(node).map(|_| None)?,
            A::RemoveNode { node } => Some(self.check_removal(node)?),
            A::Zone { zone, nodes } => {
                check_zone_name(zone)?;
                nodes.iter().try_for_each(|node| self.node_named(node).map(drop))?;
                None
            }
            A::Upload { node, path, body } => {
                check_path(path).and_then(|()| body.check())?;
                Some(self.node_named(node)?)
            }
            A::DeleteFile { node, path } => Some(self.check_deletion(node, path)?),
            A::Fault { fault, for_us } => {
                match for_us {
                    Some(0) => return Err("a fault cannot last 0 s; give a longer time".into()),
                    Some(us) if *us > LASTING_US_MAX => {
                        return Err(
                            "a fault lasts at most a year; omit the duration to keep it until you end it"
                                .into(),
                        );
                    }
                    _ => {}
                }
                if self.faults.len() >= FAULTS_MAX {
                    return Err(format!("there can be at most {FAULTS_MAX} faults at once; heal some first"));
                }
                return self.check_fault(fault);
            }
            A::EndFault { fault } => match self.faults.get(*fault) {
                Some(active) => active.fault.node().and_then(|node| self.node_index(&node)),
                None => {
                    let numbers: Vec<String> = self.faults.iter().map(|f| f.number.to_string()).collect();
                    let known = if numbers.is_empty() { "none".into() } else { numbers.join(", ") };
                    return Err(format!("fault {fault} is not active; active: {known}"));
                }
            },
            A::Heal { scope } => match scope {
                Scope::Everything | Scope::Network => None,
                Scope::Link { .. } if scope.is_dns() => None,
                Scope::Link { a, b } => {
                    for host in [a, b] {
                        if host != ANY_HOST {
                            self.host_named(host)?;
                        }
                    }
                    None
                }
                Scope::Node { node }
                | Scope::Process { node }
                | Scope::Clock { node }
                | Scope::Disk { node } => Some(self.node_named(node)?),
            },
            A::Start { node } | A::WipeDisk { node } => Some(self.without_process(node)?),
            A::Readdress { node, ip } => {
                let index = self.without_process(node)?;
                self.check_address(index, ip)?;
                Some(index)
            }
            A::Resume { node } => {
                let index = self.node_named(node)?;
                if self.procs[index as usize].life != Life::Paused {
                    return Err(format!("{node} is not paused; there is nothing to resume"));
                }
                Some(index)
            }
            A::Restart { node, conf, .. } => {
                conf.as_deref().map_or(Ok(()), marks::check)?;
                Some(self.node_named(node)?)
            }
            A::WriteConf { node, conf } => match action.machine_change() {
                Some((_, change)) => self.plan_machines(node, &change).map(|_| self.node_index(node))?,
                None => Machine::marked_in(conf).and_then(|_| self.node_named(node)).map(Some)?,
            },
            A::SyncDisk { node } => Some(self.node_named(node)?),
            A::CopyFile { node, path, to, .. } => {
                let index = self.node_named(node)?;
                if self.procs[index as usize].disk.read_file(path).is_none() {
                    return Err(format!("{node} has no file {path}"));
                }
                Some(self.node_named(to)?)
            }
            A::FlipBits { node, path, offset, bit, count } => {
                let index = self.node_named(node)?;
                if *count > FLIPS_MAX {
                    return Err(format!("at most {FLIPS_MAX} bits can flip at once"));
                }
                let disk = &self.procs[index as usize].disk;
                disk.flippable(path.as_deref(), *offset, *bit).map_err(|why| format!("{node}: {why}"))?;
                Some(index)
            }
            A::ResetConnections { link, .. } => {
                self.check_link(link)?;
                None
            }
            A::DropMessage { message, .. } => {
                if self.net.message(*message)? {
                    return Err(format!("message {message} is already lost and will be retransmitted"));
                }
                None
            }
            A::DuplicateMessage { message } => {
                self.net.message(*message)?;
                None
            }
            A::DelayMessage { message, by_us } => {
                if *by_us > LATENCY_US_MAX {
                    return Err(format!(
                        "a message can be delayed by at most {} s",
                        LATENCY_US_MAX / 1_000_000
                    ));
                }
                self.net.message(*message)?;
                None
            }
            A::OpenTerminal { target } => {
                self.room_for_a_client()?;
                match target {
                    Target::Node(name) => Some(self.node_named(name)?),
                    Target::Cluster => None,
                }
            }
            A::AddClient { name } => {
                self.room_for_a_client()?;
                if name.is_empty() || name == ANY_HOST || self.is_name_taken(name) {
                    return Err(format!("`{name}` is taken or is not a valid name; choose another"));
                }
                None
            }
            A::TypeLine { terminal, line } => {
                self.terminal_numbered(*terminal)?;
                if line.len() > LINE_LEN_MAX {
                    return Err(format!("a line can have at most {LINE_LEN_MAX} bytes"));
                }
                None
            }
            A::Interrupt { terminal } => {
                self.terminal_numbered(*terminal)?;
                None
            }
            A::Connect { client, node } => {
                self.client_numbered(*client)?;
                Some(self.node_named(node)?)
            }
            A::StartWorkload { name, workload } => {
                self.check_workload(name, workload)?;
                None
            }
            A::MoveSlots { slots, to, .. } => {
                self.plan_slot_move(slots, to)?;
                self.node_index(to)
            }
            A::Blackout { nodes, for_us } => {
                self.power_losses(nodes, *for_us).iter().try_for_each(|loss| self.can(loss))?;
                None
            }
            A::StopMovingSlots if self.moves_slots() => None,
            A::StopMovingSlots => return Err("No slots are moving. There is nothing to stop.".into()),
            A::StopWorkload { name } => {
                self.running_workload(name)?;
                None
            }
            A::StartApp { name, code, .. } => self.check_app(name, code).map(|()| None)?,
            A::StopApp { name } => self.running_app(name).map(|_| None)?,
            A::Send { client, .. } | A::Disconnect { client } => {
                self.client_numbered(*client)?;
                None
            }
        };
        Ok(about)
    }

    /// Whether a fault can begin; gives the node that it is about.
    fn check_fault(&self, fault: &Fault) -> Result<Option<u32>, String> {
        if let Some(dns) = fault.as_dns() {
            dns.check(self)?;
        } else if let Some(link) = fault.link() {
            self.check_link(link)?;
        }
        fault.check_kind(self)?;
        fault.node().map(|node| self.node_named(&node)).transpose()
    }

    /// A node whose host has power.
    pub(super) fn with_power(&self, name: &str) -> Result<u32, String> {
        let index = self.node_named(name)?;
        if self.procs[index as usize].life == Life::PowerLost {
            return Err(format!("{name} already has no power; start it first"));
        }
        Ok(index)
    }

    /// A node whose wall clock can be set by this.
    pub(super) fn can_jump(&self, name: &str, by_us: i64) -> Result<u32, String> {
        let index = self.node_named(name)?;
        let shown = self.procs[index as usize].clock.now(self.now_us()).wall_us;
        if by_us == 0 || by_us.unsigned_abs() > JUMP_US_MAX {
            return Err("a clock must jump by more than 0 s and at most a hundred years".into());
        }
        if shown.checked_add_signed(by_us).is_none() {
            return Err(format!("{name}'s clock cannot show a time before 1970"));
        }
        Ok(index)
    }
}

/// Asks what a fault's declaration asks of the world.
pub(super) fn asked<T>(world: &World, can: impl FnOnce(&World) -> Result<T, String>) -> Result<(), String> {
    can(world).map(|_| ())
}

/// How many times as long something takes.
pub(super) fn times(what: &str, factor: u32, most: u32, instead: &str) -> Result<(), String> {
    if (1..=most).contains(&factor) {
        return Ok(());
    }
    Err(format!("a {what} takes 1 to {most} times as long; {instead}"))
}

/// How many of a million segments are concerned.
pub(super) fn share(ppm: u32) -> Result<(), String> {
    match ppm {
        0 => Err("the percentage must be above 0%; use at least 1ppm".to_string()),
        1..=MILLION => Ok(()),
        _ => Err("the percentage can be at most 100%".to_string()),
    }
}

/// How much later a segment is than those that overtake it.
pub(super) fn late(by_us: u64) -> Result<(), String> {
    if (1..=LATENCY_US_MAX).contains(&by_us) {
        return Ok(());
    }
    let most_s = LATENCY_US_MAX / 1_000_000;
    Err(format!("a reordered packet must be 1 µs to {most_s} s late"))
}

/// What a link carries in a second.
pub(super) fn carries(bytes_per_s: u64) -> Result<(), String> {
    if bytes_per_s > 0 {
        return Ok(());
    }
    Err("the bandwidth must be above 0; to stop the link, use cut or hold".into())
}

/// The rate of a clock.
pub(super) fn rate(ppm: u64) -> Result<(), String> {
    if (1..=RATE_PPM_MAX).contains(&ppm) {
        return Ok(());
    }
    let most = RATE_PPM_MAX / 1_000_000;
    Err(format!("the rate must be 0.000001x to {most}x; to stop a clock, freeze it"))
}

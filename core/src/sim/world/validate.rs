//! Checks an operation before any part of it is executed. So an operation that is refused changes nothing, and is not recorded.

use super::World;
use crate::sim::compat::marks;
use crate::sim::model::deployment::{CONF_PATH, NODES_MAX, is_shared};
use crate::sim::model::fault::limits::{FLIPS_MAX, LASTING_US_MAX};
use crate::sim::model::fault::{ANY_HOST, FAULTS_MAX, Fault, LATENCY_US_MAX, Scope, Shape};
use crate::sim::model::files::check_path;
use crate::sim::model::machine::Machine;
use crate::sim::model::observation::Life;
use crate::sim::model::op::{Action, LINE_LEN_MAX, Target};
use crate::sim::platforms::kubernetes;
use crate::sim::processes::conf::plan_machines;
use crate::sim::processes::faults::check::{check_fault, check_link, power_losses, without_process};
use crate::sim::processes::zones::{self, check_zone_name};

impl World {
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
        if self.pods.has_pods() {
            kubernetes::check_for_pods(&self.hosts, action)?;
        }
        let about = match action {
            A::AddNode { node } => self.plan_node(node).map(|_| None)?,
            A::RemoveNode { node } => Some(self.check_removal(node)?),
            A::Zone { zone, nodes } => {
                check_zone_name(zone)?;
                nodes.iter().try_for_each(|node| self.hosts.node_named(node).map(drop))?;
                None
            }
            A::Upload { node, path, body } => {
                check_path(path).and_then(|()| body.check())?;
                Some(self.hosts.node_named(node)?)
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
                if self.hosts.faults.len() >= FAULTS_MAX {
                    return Err(format!("there can be at most {FAULTS_MAX} faults at once; heal some first"));
                }
                return check_fault(&self.hosts, fault);
            }
            A::EndFault { fault } => match self.hosts.faults.get(*fault) {
                Some(active) => active.fault.node().and_then(|node| self.node_index(&node)),
                None => {
                    let numbers: Vec<String> =
                        self.hosts.faults.iter().map(|f| f.number.to_string()).collect();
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
                            self.hosts.host_named(host)?;
                        }
                    }
                    None
                }
                Scope::Node { node }
                | Scope::Process { node }
                | Scope::Clock { node }
                | Scope::Disk { node } => Some(self.hosts.node_named(node)?),
            },
            A::Start { node } | A::WipeDisk { node } => Some(without_process(&self.hosts, node)?),
            A::Readdress { node, ip } => {
                let index = without_process(&self.hosts, node)?;
                self.check_address(index, ip)?;
                Some(index)
            }
            A::Resume { node } => {
                let index = self.hosts.node_named(node)?;
                if self.hosts.procs[index as usize].life != Life::Paused {
                    return Err(format!("{node} is not paused; there is nothing to resume"));
                }
                Some(index)
            }
            A::Restart { node, conf, .. } => {
                conf.as_deref().map_or(Ok(()), marks::check)?;
                Some(self.hosts.node_named(node)?)
            }
            A::WriteConf { node, conf } => match action.machine_change() {
                Some((_, change)) => {
                    plan_machines(&self.hosts, node, &change).map(|_| self.node_index(node))?
                }
                None => Machine::marked_in(conf).and_then(|_| self.hosts.node_named(node)).map(Some)?,
            },
            A::SyncDisk { node } => Some(self.hosts.node_named(node)?),
            A::CopyFile { node, path, to, .. } => {
                let index = self.hosts.node_named(node)?;
                if self.hosts.procs[index as usize].disk.read_file(path).is_none() {
                    return Err(format!("{node} has no file {path}"));
                }
                Some(self.hosts.node_named(to)?)
            }
            A::FlipBits { node, path, offset, bit, count } => {
                let index = self.hosts.node_named(node)?;
                if *count > FLIPS_MAX {
                    return Err(format!("at most {FLIPS_MAX} bits can flip at once"));
                }
                let disk = &self.hosts.procs[index as usize].disk;
                disk.flippable(path.as_deref(), *offset, *bit).map_err(|why| format!("{node}: {why}"))?;
                Some(index)
            }
            A::ResetConnections { link, .. } => {
                check_link(&self.hosts, link)?;
                None
            }
            A::DropMessage { message, .. } => {
                if self.hosts.net.message(*message)? {
                    return Err(format!("message {message} is already lost and will be retransmitted"));
                }
                None
            }
            A::DuplicateMessage { message } => {
                self.hosts.net.message(*message)?;
                None
            }
            A::DelayMessage { message, by_us } => {
                if *by_us > LATENCY_US_MAX {
                    return Err(format!(
                        "a message can be delayed by at most {} s",
                        LATENCY_US_MAX / 1_000_000
                    ));
                }
                self.hosts.net.message(*message)?;
                None
            }
            A::OpenTerminal { target } => {
                self.clients.check_capacity()?;
                match target {
                    Target::Node(name) => Some(self.hosts.node_named(name)?),
                    Target::Cluster => None,
                }
            }
            A::AddClient { name } => {
                self.clients.check_capacity()?;
                if name.is_empty() || name == ANY_HOST || self.clients.is_name_taken(&self.hosts, name) {
                    return Err(format!("`{name}` is taken or is not a valid name; choose another"));
                }
                None
            }
            A::TypeLine { terminal, line } => {
                self.clients.terminal_numbered(*terminal)?;
                if line.len() > LINE_LEN_MAX {
                    return Err(format!("a line can have at most {LINE_LEN_MAX} bytes"));
                }
                None
            }
            A::Interrupt { terminal } => {
                self.clients.terminal_numbered(*terminal)?;
                None
            }
            A::Connect { client, node } => {
                self.clients.client_numbered(*client)?;
                Some(self.hosts.node_named(node)?)
            }
            A::StartWorkload { name, workload } => {
                self.clients.check_workload(&self.hosts, name, workload)?;
                None
            }
            A::MoveSlots { slots, to, .. } => {
                self.clients.plan_slot_move(&self.hosts, slots, to)?;
                self.node_index(to)
            }
            A::Blackout { nodes, for_us } => {
                power_losses(&self.hosts, nodes, *for_us).iter().try_for_each(|loss| self.can(loss))?;
                None
            }
            A::StopMovingSlots if self.moves_slots() => None,
            A::StopMovingSlots => return Err("No slots are moving. There is nothing to stop.".into()),
            A::StopWorkload { name } => {
                self.clients.running_workload(name)?;
                None
            }
            A::StartApp { name, code, .. } => {
                self.clients.check_app(&self.hosts, name, code).map(|()| None)?
            }
            A::StopApp { name } => self.clients.running_app(&self.hosts, name).map(|_| None)?,
            A::Send { client, .. } | A::Disconnect { client } => {
                self.clients.client_numbered(*client)?;
                None
            }
        };
        Ok(about)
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
            *list = zones::without_zones(&self.hosts, list)?;
        }
        let names: Vec<String> = names_in(&mut first).into_iter().map(|name| name.clone()).collect();
        let mut all = vec![first];
        for (at, zone) in names
            .iter()
            .enumerate()
            .filter_map(|(at, name)| Some((at, zones::zone_meant(&self.hosts, name)?)))
        {
            let nodes = zones::nodes_of_zone(&self.hosts, zone)?;
            let room = if matches!(action, A::Fault { .. }) {
                FAULTS_MAX - self.hosts.faults.len()
            } else {
                NODES_MAX
            };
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

    /// Whether a node's host can have this address.
    pub(crate) fn check_address(&self, index: u32, ip: &str) -> Result<(), String> {
        let process = &self.hosts.procs[index as usize];
        if !ip
            .parse::<core::net::IpAddr>()
            .is_ok_and(|parsed| !parsed.is_unspecified() && parsed.to_string() == ip)
        {
            return Err(format!("`{ip}` is not a valid host address; use one such as 10.244.0.1"));
        }
        if is_shared(ip) || is_shared(&process.ip) {
            return Err(format!(
                "a loopback address cannot be changed; give {} another port with write-conf",
                process.name
            ));
        }
        let is_allowed = self.setup_now().may_share(ip);
        let may_share = |host: u32| {
            is_allowed && self.hosts.procs.get(host as usize).is_some_and(|other| other.port != process.port)
        };
        match self.hosts.net.reach(ip, process.port).filter(|&host| host != index && !may_share(host)) {
            Some(host) => Err(format!(
                "{} has the address {ip}; choose another",
                self.hosts.net.hosts[host as usize].name
            )),
            None => Ok(()),
        }
    }

    /// Whether the world can do without a node.
    pub(crate) fn check_removal(&self, name: &str) -> Result<u32, String> {
        let index = self.hosts.node_named(name)?;
        let mut setup = self.setup_now();
        setup.keep_nodes(|other| other != name);
        if setup.nodes.is_empty() {
            return Err(format!("{name} is the last node; add another one first"));
        }
        // Nodes share an address only beside Sentinels or in a cluster.
        setup.check().map_err(|why| format!("{name} cannot be removed yet. Without it, {why}"))?;
        Ok(index)
    }

    /// Whether a node has a file or a folder that can be deleted.
    pub(crate) fn check_deletion(&self, name: &str, path: &str) -> Result<u32, String> {
        let index = self.hosts.node_named(name)?;
        let paths = self.hosts.procs[index as usize].disk.paths_at(path);
        if paths.is_empty() {
            return Err(format!("{name} has no file {path}"));
        }
        if paths.iter().any(|path| **path == *CONF_PATH) {
            return Err(format!("{name} needs its redis.conf; use `write-conf` to change it"));
        }
        Ok(index)
    }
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

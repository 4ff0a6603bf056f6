//! Nodes that come and go while a world runs.
//!
//! Nodes and their hosts have the same numbers, and the hosts of clients come after them. So a new node moves each client's host up by
//! one. A removed node keeps its number, because the past speaks of it.

mod like;
mod present;

#[doc(hidden)]
pub use present::PresentNodes;

use crate::config::Config;
use crate::persist::crc64::crc64;
use crate::sim::clients::client::Kind;
use crate::sim::compat::marks::{Mark, own_conf};
use crate::sim::compat::setup::{CONF_PATH, NODES_MAX, NodeSetup, Setup, is_shared};
use crate::sim::compat::versions::marked;
use crate::sim::drivers::scenario::CONF_LEN_MAX;
use crate::sim::machines::trace::Life;
use crate::sim::model::fault::Scope;
use crate::sim::model::machine::{Machine, MachinePart};
use crate::sim::observers::ledger::End;
use crate::sim::processes::process::Process;
use crate::sim::processes::program::ProgramKind;
use crate::sim::processes::zones::check_zone_name;
use crate::sim::world::World;
use core::net::Ipv4Addr;
use serde::{Deserialize, Serialize};
use std::rc::Rc;

/// The address of a removed node, once another node has taken its own.
const NO_ADDRESS: &str = "0.0.0.0";

/// A node to be added. What is left out follows the nodes that are there.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct NewNode {
    /// A name that no host has, or that of a removed node.
    pub name: String,
    /// The node whose configuration it copies. Without this and without `conf`, it is the first Redis server.
    pub like: Option<String>,
    /// Its address; otherwise the next free one.
    pub ip: Option<String>,
    /// Its port; otherwise that of its own `conf`, or the one that all others have, or the next after theirs.
    pub port: Option<u16>,
    /// Its zone.
    pub zone: Option<String>,
    /// Its redis.conf; with `like`, lines for the end of the copy.
    pub conf: Option<String>,
    /// Whether its process waits for `start`, so that files can be put on its disk first.
    pub unstarted: bool,
}

/// The number that a host has after a node was put at the number `at`.
pub(crate) fn renumbered(host: u32, at: u32) -> u32 {
    host + u32::from(host >= at)
}

impl World {
    /// Whether a node was removed. It keeps its number, and has no power and no disk.
    pub fn is_removed(&self, node: u32) -> bool {
        self.procs.get(node as usize).is_some_and(|process| process.removed)
    }

    /// The processes of the nodes that were not removed, with their numbers.
    pub(crate) fn present(&self) -> impl Iterator<Item = (u32, &Process)> {
        (0..).zip(&*self.procs).filter(|(_, process)| !process.removed)
    }

    /// What a new node would be made of.
    ///
    /// # Errors
    /// Why it cannot be added, and what to do.
    pub fn plan_node(&self, new: &NewNode) -> Result<NodeSetup, String> {
        let name = &new.name;
        let before = self.node_index(name).filter(|&node| self.is_removed(node));
        if before.is_none()
            && (self.net.resolve(name).is_some() || ["*", "cluster", "each"].contains(&&**name))
        {
            return Err(format!("`{name}` is taken; choose another name"));
        }
        if before.is_none() && self.procs.len() >= NODES_MAX {
            return Err(format!("a simulation can have at most {NODES_MAX} nodes, including removed ones"));
        }
        new.zone.as_deref().map_or(Ok(()), check_zone_name)?;
        let model = self.model_of(new)?;
        let conf = self.conf_of_new(new, model);
        let kind = ProgramKind::of_conf(&conf);
        if before.is_some_and(|before| self.procs[before as usize].kind != kind) {
            return Err(format!("`{name}` was another kind of program; choose another name"));
        }
        let port = crate::sim::compat::marks::check_before_start(&conf)
            .and_then(|()| port_of(&conf))
            .map_err(|why| format!("{name} would not start: {why}"))?;
        let ip = new.ip.clone().unwrap_or_else(|| self.free_address(model));
        if !ip.parse::<core::net::IpAddr>().is_ok_and(|it| !it.is_unspecified() && it.to_string() == ip) {
            return Err(format!("`{ip}` is not a valid host address; use one such as 10.0.0.7"));
        }
        let mut setup = self.setup_now();
        let is_in_the_way =
            |process: &Process| process.ip == ip && (process.port == port || !setup.may_share(&ip));
        if let Some((_, other)) = self.present().find(|(_, process)| is_in_the_way(process)) {
            return Err(format!(
                "{} has the address {ip}:{}; choose another IP or port",
                other.name, other.port
            ));
        }
        let node = NodeSetup { name: name.clone(), ip, conf };
        setup.nodes.push(node.clone());
        setup.check()?;
        if setup.nodes.iter().map(|node| node.conf.len() + 1).sum::<usize>() > CONF_LEN_MAX {
            return Err(format!("all redis.conf files together can have at most {CONF_LEN_MAX} bytes"));
        }
        Ok(node)
    }

    /// The node whose configuration a new one copies; none if it has its own.
    fn model_of(&self, new: &NewNode) -> Result<Option<u32>, String> {
        match (&new.like, own_conf(new.conf.as_deref())) {
            (Some(like), _) => self.node_named(like).map(Some),
            (None, Some(_)) => Ok(None),
            (None, None) => {
                let server = self.present().find(|(_, process)| process.kind.holds_data());
                Ok(server.or(self.present().next()).map(|(node, _)| node))
            }
        }
    }

    /// The text of a node's redis.conf or sentinel.conf.
    #[doc(hidden)]
    pub fn conf_on_disk(&self, node: u32) -> String {
        let bytes = self.procs[node as usize].disk.read_file(CONF_PATH).unwrap_or_default();
        String::from_utf8_lossy(&bytes).into_owned()
    }

    fn conf_of_new(&self, new: &NewNode, model: Option<u32>) -> String {
        let mut conf = model.map_or_else(String::new, |model| {
            let numbers = like::Numbers {
                port: (
                    self.procs[model as usize].port,
                    new.port.unwrap_or_else(|| self.free_port(new, model)),
                ),
                node: (model + 1, self.procs.len() as u32 + 1),
            };
            // A new node has no data.
            let conf = Mark::Machine(MachinePart::Size).strip(&self.conf_on_disk(model));
            like::copy(&conf, &numbers, new.like.is_some())
        });
        if let Some(own) = &new.conf {
            conf.push_str(own);
            if let Some(version) = crate::version::Version::marked_in(&conf) {
                conf = marked(&conf, version);
            } else if model.is_none() && Mark::Version.last_words(&conf).is_none() {
                conf = self.on_usual_version(conf);
            }
            if !conf.is_empty() && !conf.ends_with('\n') {
                conf.push('\n');
            }
            if let Some(port) = new.port.filter(|&port| port_of(&conf) != Ok(port)) {
                conf.push_str(&format!("port {port}\n"));
            }
        }
        conf
    }

    /// Gives a configuration without a mark the version of the first node that runs the same program, or else of the first node.
    fn on_usual_version(&self, conf: String) -> String {
        let alike = self.present().find(|(_, process)| process.kind == ProgramKind::of_conf(&conf));
        let usual = alike.or(self.present().next()).and_then(|(_, process)| process.installed);
        usual.map(|version| marked(&conf, version)).unwrap_or(conf)
    }

    /// The port that all nodes of a kind have, each on its own machine; otherwise the one after the highest.
    fn free_port(&self, new: &NewNode, model: u32) -> u16 {
        let model = &self.procs[model as usize];
        let alike =
            || self.present().map(|(_, process)| process).filter(|process| process.kind == model.kind);
        let shares_machine = match &new.ip {
            Some(ip) => alike().any(|process| process.ip == *ip),
            None => is_shared(&model.ip),
        };
        if !shares_machine && alike().all(|process| process.port == model.port) {
            return model.port;
        }
        alike().map(|process| process.port).max().unwrap_or(model.port).saturating_add(1)
    }

    /// The machine of all, if they run on loopback; otherwise the first free address after those of the nodes.
    fn free_address(&self, model: Option<u32>) -> String {
        let mut ips = self.procs.iter().map(|process| &process.ip).filter(|ip| *ip != NO_ADDRESS);
        let like = model.map(|model| &self.procs[model as usize].ip).or(ips.clone().next());
        if let Some(loopback) = like.filter(|ip| is_shared(ip)) {
            return loopback.clone();
        }
        let highest =
            ips.by_ref().filter(|ip| !is_shared(ip)).filter_map(|ip| ip.parse::<Ipv4Addr>().ok()).max();
        let after = highest.unwrap_or(Ipv4Addr::new(10, 0, 0, 0)).to_bits();
        let candidates = (1..).map(|step| Ipv4Addr::from_bits(after.wrapping_add(step)));
        let mut free = candidates.filter(|ip| !matches!(ip.octets()[3], 0 | 255)).map(|ip| ip.to_string());
        free.find(|ip| self.net.resolve(ip).is_none()).unwrap_or_default()
    }

    /// Adds a node that was checked.
    pub(crate) fn add_node(&mut self, new: &NewNode) {
        let Ok(node) = self.plan_node(new) else { return };
        let port = port_of(&node.conf).unwrap_or_default();
        let users = self.model_of(new).ok().flatten().and_then(|model| self.acl_file_of(model));
        self.free_for_new(&node, port);
        let index = match self.node_index(&node.name) {
            Some(index) => self.take_place(index, &node, port),
            None => self.append(&node),
        };
        let zone = new.zone.as_deref().and_then(|zone| self.zone_label(zone));
        let process = &mut self.procs[index as usize];
        (process.port, process.zone) = (port, zone);
        // Its id follows from this. Typed lines have that id, and lessons and runs on generated data play them at other instants.
        let which = format!("{} {} {}", self.setup.seed, node.name, process.starts);
        process.next_seed = Some(crc64(which.as_bytes()));
        self.net.hosts[index as usize].own_ports = vec![port];
        self.change_disk(index, End::Conf, |disk, _| {
            disk.preload(CONF_PATH, node.conf.as_bytes());
            users.iter().for_each(|(path, bytes)| disk.preload(path, bytes));
        });
        self.settle_dns();
        self.tell_terminals(&(node.ip, port), true);
        if new.unstarted {
            self.net.set_power(&mut self.s, index, true);
            self.set_life(index, Life::Exited { code: 0 });
        } else {
            self.start(index);
        }
    }

    /// The `aclfile` that a node's configuration names, without which a copy of it does not start.
    fn acl_file_of(&self, node: u32) -> Option<(String, Vec<u8>)> {
        let path = config_of(&self.conf_on_disk(node)).ok()?.aclfile;
        let bytes = self.procs[node as usize].disk.read_file(&path)?;
        Some((path, bytes))
    }

    /// Takes an address from the removed nodes that have it. Until then, whoever sends to it gets no answer.
    fn free_for_new(&mut self, node: &NodeSetup, port: u16) {
        for index in 0..self.procs.len() {
            let process = &mut self.procs[index];
            if process.removed && process.ip == node.ip && (process.port == port || !is_shared(&node.ip)) {
                let port = process.port;
                self.move_host(index as u32, (NO_ADDRESS.to_owned(), port));
            }
        }
    }

    /// A new node gets the number of the removed one whose name it has.
    fn take_place(&mut self, index: u32, node: &NodeSetup, port: u16) -> u32 {
        self.move_host(index, (node.ip.clone(), port));
        let process = &mut self.procs[index as usize];
        (process.removed, process.last_id, process.installed) = (false, None, None);
        (process.machine, process.memory) = (Machine::default(), Default::default());
        process.source = crate::sim::processes::startup::Source::of(&node.conf);
        self.watch.ledger.iter_mut().for_each(|ledger| ledger.replace_node(index));
        Rc::make_mut(&mut self.setup).nodes[index as usize] = node.clone();
        index
    }

    /// A new node gets the number after the last one.
    fn append(&mut self, node: &NodeSetup) -> u32 {
        let index = self.procs.len() as u32;
        self.net.insert_host(index, node.name.clone(), node.ip.clone());
        self.clients.iter_mut().for_each(|client| client.link.host += 1);
        self.faults.renumber_hosts(index);
        self.s.trace.renumber_hosts(index);
        self.name_hosts();
        let mut process = Process::new(node, &self.setup);
        process.disk.record_changes(self.records_durable_changes());
        self.watch.add_node(&process);
        self.procs.push(process);
        Rc::make_mut(&mut self.setup).nodes.push(node.clone());
        index
    }

    fn tell_terminals(&mut self, address: &(String, u16), is_there: bool) {
        for client in &mut *self.clients {
            if let Kind::Terminal(terminal) = &mut client.kind {
                terminal.node_is_there(address, is_there);
            }
        }
    }

    /// Whether the world can do without a node.
    pub(crate) fn check_removal(&self, name: &str) -> Result<u32, String> {
        let index = self.node_named(name)?;
        let mut setup = self.setup_now();
        setup.keep_nodes(|other| other != name);
        if setup.nodes.is_empty() {
            return Err(format!("{name} is the last node; add another one first"));
        }
        // Nodes share an address only beside Sentinels or in a cluster.
        setup.check().map_err(|why| format!("{name} cannot be removed yet. Without it, {why}"))?;
        Ok(index)
    }

    /// Takes a node's machine away, with its disk. Nobody tells the others.
    pub(crate) fn remove_node(&mut self, index: u32) {
        let name = self.procs[index as usize].name.clone();
        self.forget_downtime(&name);
        if self.procs[index as usize].life != Life::PowerLost {
            self.lose_power(index, Default::default(), None);
        }
        self.heal(&Scope::Node { node: name });
        self.change_disk(index, End::Removed, |disk, _| disk.wipe());
        let process = &mut self.procs[index as usize];
        (process.removed, process.zone, process.restart) = (true, None, None);
        let address = (process.ip.clone(), process.port);
        self.tell_terminals(&address, false);
        self.settle_dns();
    }
}

impl Setup {
    /// Drops the nodes whose names are not wanted, also from the plan of the shards.
    pub fn keep_nodes(&mut self, is_wanted: impl Fn(&str) -> bool) {
        self.nodes.retain(|node| is_wanted(&node.name));
        if let Some(formation) = &mut self.formation {
            formation.shards.iter_mut().for_each(|shard| shard.nodes.retain(|name| is_wanted(name)));
            formation.shards.retain(|shard| !shard.nodes.is_empty());
        }
        self.formation.take_if(|formation| formation.shards.is_empty());
    }
}

fn config_of(conf: &str) -> Result<Config, String> {
    let is_sentinel = ProgramKind::of_conf(conf) == ProgramKind::Sentinel;
    let config = if is_sentinel { Config::parse_sentinel(conf) } else { Config::parse(conf) };
    config.map_err(|error| match &error.line {
        Some(line) => format!("line {} of its configuration, `{}`: {}", line.number, line.text, error.reason),
        None => error.reason,
    })
}

/// The port for clients that a configuration gives, or why no program starts with it.
fn port_of(conf: &str) -> Result<u16, String> {
    match ProgramKind::of_conf(conf).ports(conf) {
        Some(ports) => Ok(ports.client),
        None => config_of(conf).map(|config| config.port),
    }
}

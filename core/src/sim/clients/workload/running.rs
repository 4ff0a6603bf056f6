//! Workloads in a world: starting and stopping them, and what they tell.

use super::discovery::{Discovery, KnownSentinel, Sentinels};
use super::history::{OpRecord, PendingOp};
use super::stats::{Measured, Meter, WorkloadStats};
use super::{Load, LoadConn, Workload};
use crate::config::Config;
use crate::rng::Rng;
use crate::sentinel::view::Place;
use crate::sim::clients::client::{Client, Io, Kind};
use crate::sim::compat::sentinels::MASTER_NAME;
use crate::sim::compat::setup::NAME_LEN_MAX;
use crate::sim::machines::net::Notice;
use crate::sim::model::fault::Action;
use crate::sim::processes::program::ProgramKind;
use crate::sim::support::histogram::{Histogram, Latency};
use crate::sim::world::World;
use crate::sim::world::act::CLIENTS_MAX;
use std::rc::Rc;
use vitrine_collections::OrderBy;

/// Operations that ended, taken from a world.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct History {
    /// By the instant at which they ended.
    pub operations: Vec<OpRecord>,
    /// How many more there were that were not kept.
    pub lost: u64,
}

/// An address that a Sentinel gave to a client of a workload.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct GivenMaster {
    /// The number of the Sentinel.
    pub sentinel: u32,
    /// Where it said that the master is.
    pub address: Place,
    /// When its answer arrived, in virtual microseconds.
    pub at_us: u64,
}

/// The name in the first `sentinel monitor` line of a configuration.
fn monitored(conf: &str) -> Option<String> {
    conf.lines().find_map(|line| match &crate::config::text::split_args(line.as_bytes())?[..] {
        [first, second, name, ..]
            if first.eq_ignore_ascii_case(b"sentinel") && second.eq_ignore_ascii_case(b"monitor") =>
        {
            Some(String::from_utf8_lossy(name).into_owned())
        }
        _ => None,
    })
}

impl World {
    /// The nodes that a workload's clients know at first, in order, and how they find their server from there.
    fn seeds_of(&self, workload: &Workload) -> (Vec<u32>, Discovery) {
        let name = |seed: u32| &self.procs[seed as usize].name;
        let kind = |seed: &u32| self.procs[*seed as usize].kind;
        let place = |seed: &u32| workload.seeds.iter().position(|named| named == name(*seed));
        let mut seeds: Vec<u32> = (self.present().map(|(node, _)| node))
            .filter(|seed| workload.seeds.is_empty() || place(seed).is_some())
            .collect();
        seeds.order_by_key(place);
        let (sentinels, mut servers): (Vec<u32>, Vec<u32>) =
            seeds.iter().partition(|seed| kind(seed) == ProgramKind::Sentinel);
        if workload.seeds.is_empty() {
            servers.retain(|seed| kind(seed).holds_data());
        }
        let is_cluster = |&seed: &u32| {
            Config::parse(&self.setup().nodes[seed as usize].conf).is_ok_and(|config| config.cluster_enabled)
        };
        if self.sentinels().next().is_none() || servers.iter().any(is_cluster) {
            (servers, Discovery::Servers)
        } else if !workload.seeds.is_empty() && !servers.is_empty() {
            (servers, Discovery::Fixed)
        } else {
            let known = self.known_sentinels(&sentinels);
            (sentinels, Discovery::Sentinels(known))
        }
    }

    /// What an application's configuration says of these Sentinels: the name of their first master, and their passwords.
    fn known_sentinels(&self, sentinels: &[u32]) -> Sentinels {
        let conf = |node: u32| self.setup().nodes[node as usize].conf.as_str();
        let name =
            |&node: &u32| monitored(conf(node)).or_else(|| Some(self.sentinel_belief(node, None)?.name));
        let known = |&node: &u32| KnownSentinel {
            node,
            password: Config::parse_sentinel(conf(node)).ok().and_then(|config| config.requirepass),
        };
        Sentinels {
            master: sentinels.iter().find_map(name).as_deref().unwrap_or(MASTER_NAME).into(),
            all: sentinels.iter().map(known).collect(),
            given: None,
        }
    }

    /// Which Sentinel gave which address last to a client of a workload. `None` before the first answer, and if they ask no Sentinels.
    pub fn workload_master(&self, name: &str) -> Option<GivenMaster> {
        let load = self.loads().find(|load| load.name() == name)?;
        let given = load.sentinels()?.given?;
        let server = load.directory.get(given.server)?;
        let address = (server.ip.to_string(), server.port);
        Some(GivenMaster { sentinel: given.sentinel, address, at_us: given.at_us })
    }

    fn loads(&self) -> impl Iterator<Item = &Load> {
        self.clients.iter().filter_map(|client| match &client.kind {
            Kind::Load(load) => Some(&**load),
            _ => None,
        })
    }

    pub(crate) fn workload_number(&self, name: &str) -> Option<u32> {
        let is = |client: &Client| matches!(&client.kind, Kind::Load(load) if load.name() == name);
        self.clients.iter().position(is).map(|at| at as u32)
    }

    pub(crate) fn check_workload(&self, name: &str, workload: &Workload) -> Result<(), String> {
        workload.check()?;
        for seed in &workload.seeds {
            self.node_named(seed)?;
        }
        if let Some(load) = self.loads().find(|load| load.name() == name) {
            return match load.begins_more() {
                true => Err(format!("the workload `{name}` is running; stop it before you start it again")),
                false => Ok(()),
            };
        }
        if self.clients.len() >= CLIENTS_MAX {
            return Err(format!("a simulation can have at most {CLIENTS_MAX} clients"));
        }
        if !(1..=NAME_LEN_MAX).contains(&name.len()) {
            return Err(format!("a workload name must have 1 to {NAME_LEN_MAX} bytes"));
        }
        if self.is_name_taken(name) {
            return Err(format!("a host named `{name}` already exists; give the workload another name"));
        }
        Ok(())
    }

    pub(crate) fn running_workload(&self, name: &str) -> Result<u32, String> {
        let running = self.loads().any(|load| load.name() == name && load.running());
        self.workload_number(name)
            .filter(|_| running)
            .ok_or_else(|| format!("no workload named `{name}` is running"))
    }

    pub(crate) fn begin_workload(&mut self, name: String, workload: Workload) -> u32 {
        let (seeds, discovery) = self.seeds_of(&workload);
        let address = |&seed: &u32| {
            let process = &self.procs[seed as usize];
            // A pod's name stands for its Service, because its address changes.
            (if process.is_pod { &process.name } else { &process.ip }.clone(), process.port)
        };
        let seeds: Vec<Place> = seeds.iter().map(address).collect();
        let rng = Rng::new(self.s.rng.next_u64());
        let mut load = Load::new(workload, &name, &seeds, rng, self.s.now_us, self.recording_history);
        load.discover_by(discovery);
        let number = match self.workload_number(&name) {
            Some(number) => {
                self.with_load(number, |before, io| load.succeed(before, io));
                self.clients[number as usize].kind = Kind::Load(Rc::new(load));
                number
            }
            None => self.add_client(name, Kind::Load(Rc::new(load))),
        };
        self.with_load(number, Load::start);
        number
    }

    pub(crate) fn end_workload(&mut self, name: &str) {
        if let Some(number) = self.workload_number(name) {
            self.with_load(number, Load::stop);
        }
    }

    fn with_load(&mut self, number: u32, then: impl FnOnce(&mut Load, &mut Io<'_>)) {
        let Some(Client { link, kind: Kind::Load(load), .. }) = self.clients.get_mut(number as usize) else {
            return;
        };
        let mut io = Io { s: &mut self.s, net: &mut self.net, link };
        then(Rc::make_mut(load), &mut io);
        self.read_signs(number);
    }

    pub(crate) fn load_event(&mut self, client: u32, conn: LoadConn, notice: Notice) {
        if let (true, Notice::Data(bytes)) = (self.watch.on(), &notice)
            && let Some(Client { kind: Kind::Load(load), .. }) = self.clients.get(client as usize)
        {
            let reference = load.connection(conn);
            self.watch_reply(reference, bytes.len());
        }
        self.with_load(client, |load, io| load.on_net(io, conn, notice));
    }

    /// Starts a workload on a host with its name; gives its number among the clients. One that was stopped begins again under its
    /// number, at once: its clients are started anew, and nobody waits any more for what was under way.
    ///
    /// # Errors
    /// What is wrong with it, or that the name is taken.
    pub fn start_workload(&mut self, name: &str, workload: Workload) -> Result<u32, String> {
        let action = Action::StartWorkload { name: name.to_string(), workload: Box::new(workload) };
        self.act(action)?.ok_or_else(|| "no workload was created".to_string())
    }

    /// Lets a workload come to its end.
    ///
    /// # Errors
    /// If there is no such workload, or it has ended.
    pub fn stop_workload(&mut self, name: &str) -> Result<(), String> {
        self.act(Action::StopWorkload { name: name.to_string() }).map(|_| ())
    }

    /// The figures of a workload, of one that has ended as well.
    pub fn workload_stats(&self, name: &str) -> Option<WorkloadStats> {
        self.loads().find(|load| load.name() == name).map(|load| load.stats(self.s.now_us))
    }

    /// Returns how long the clients of a workload waited, also for operations that failed, timed out or are still under way.
    pub(crate) fn workload_waits(&self, name: &str) -> Option<Latency> {
        let load = self.loads().find(|load| load.name() == name)?;
        let mut waits = load.meter().waits();
        for op in load.pending_ops() {
            waits.record(self.s.now_us.saturating_sub(op.invoked_us));
        }
        Some(waits.latency())
    }

    /// The figures of all workloads together.
    pub fn workload_totals(&self) -> WorkloadStats {
        let (mut total, mut pending, mut running) = (Meter::new(self.s.now_us), 0, false);
        for load in self.loads() {
            total.add(load.meter());
            pending += load.pending();
            running |= load.running();
        }
        total.stats(self.s.now_us, "", running, pending)
    }

    /// What all workloads together measured in one of the last [`WINDOW_S`](super::stats::WINDOW_S) seconds of virtual time.
    pub fn workload_second(&self, at_s: u64) -> Measured {
        let mut total = Measured { over_us: 1_000_000, ..Measured::default() };
        let mut latency = Histogram::default();
        for load in self.loads() {
            load.meter().add_second(at_s, &mut latency, &mut total);
        }
        total.per_second = total.ok as f64;
        total.latency = latency.latency();
        total
    }

    /// The names of all workloads, in the order in which they were first started.
    pub fn workloads(&self) -> Vec<String> {
        self.loads().map(|load| load.name().to_string()).collect()
    }

    /// Whether any workload runs.
    pub fn is_under_load(&self) -> bool {
        self.loads().any(Load::running)
    }

    /// The nodes that the clients of a workload ask first, by name.
    pub fn workload_seeds(&self, name: &str) -> Option<Vec<String>> {
        let load = self.loads().find(|load| load.name() == name)?;
        if let Some(sentinels) = load.sentinels() {
            return Some(
                sentinels.all.iter().map(|known| self.procs[known.node as usize].name.clone()).collect(),
            );
        }
        let all = || self.data_procs().map(|process| process.name.clone()).collect();
        Some(if load.workload.seeds.is_empty() { all() } else { load.workload.seeds.clone() })
    }

    /// Begins or ceases to keep the operations of all workloads with their outcomes. Never changes the run.
    pub fn record_history(&mut self, on: bool) {
        self.recording_history = on;
        for client in &mut *self.clients {
            if let Kind::Load(load) = &mut client.kind {
                Rc::make_mut(load).record_history(on);
            }
        }
    }

    /// The operations that have ended since the last call, if [`World::record_history`] asked for them.
    pub fn take_history(&mut self) -> History {
        let mut history = History::default();
        for client in &mut *self.clients {
            if let Kind::Load(load) = &mut client.kind {
                let (operations, lost) = Rc::make_mut(load).take_history();
                history.operations.extend(operations);
                history.lost += lost;
            }
        }
        history.operations.order_by_key(|op| op.completed_us);
        history
    }

    /// The operations that are under way.
    pub fn pending_operations(&self) -> Vec<PendingOp> {
        self.loads().flat_map(Load::pending_ops).collect()
    }
}

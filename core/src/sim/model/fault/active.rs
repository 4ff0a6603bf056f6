//! The faults of a world that are active, and what they say together.
//!
//! The list is the truth; what a path, a disk, a clock or a process suffers is made of it anew whenever it changes. So the order in
//! which faults begin and end does not matter, and the end of one takes back nothing that another says as well.

use crate::sim::machines::disk::DiskTrouble;
use crate::sim::machines::net::dns::Addresses;
use crate::sim::machines::net::rules::{self, Rule};
use crate::sim::machines::queue::Ev;
use crate::sim::machines::trace::{Life, Tag, TraceKind};
use crate::sim::model::fault::declare::Place;
use crate::sim::model::fault::effect::{Aspect, Begun, ClockTrouble, Effect, ProcessTrouble};
use crate::sim::model::fault::{ANY_HOST, Direction, DnsTrouble, Fault, Link, Scope, Shape, dns};
use crate::sim::observers::view::TapeKind;
use crate::sim::world::World;
use serde::Serialize;
use std::rc::Rc;
use vitrine_collections::OrdMap;

/// A supervisor kills a process that has not ended so long after SIGTERM (systemd's `DefaultTimeoutStopSec`), in microseconds.
const STOP_TIMEOUT_US: u64 = 90_000_000;
/// A supervisor starts a process so long after the one before it has ended (systemd's `RestartSec`), in microseconds.
const RESTART_US: u64 = 100_000;

/// An active fault, as an observer sees it.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct FaultEntry {
    /// Its number, for [`EndFault`](crate::sim::model::fault::Action::EndFault).
    pub number: u32,
    /// What it is.
    pub fault: Fault,
    /// Where it is.
    pub scope: Scope,
    /// Since when, in virtual microseconds.
    pub since_us: u64,
    /// When it ends by itself, in virtual microseconds; `None` if it lasts until it is ended.
    pub until_us: Option<u64>,
    /// What it is, in words.
    pub text: String,
    /// The symbol of the tool that makes such a fault, in static/index.html.
    pub icon: &'static str,
    /// Whether a process is gone or stopped because of it.
    pub stops: bool,
    /// How it is undone, in words.
    pub undo: String,
    /// The sides of a partition as they were settled, hosts by name; empty for one that lets one way through, and for other faults.
    pub sides: Vec<Vec<String>>,
}

#[derive(Clone, Debug)]
pub(crate) struct Active {
    pub number: u32,
    pub fault: Fault,
    pub since_us: u64,
    pub until_us: Option<u64>,
    /// The sides of a partition as they were settled: hosts by number.
    pub groups: Vec<Vec<u32>>,
    /// What the disk that it is about held when it began, in bytes.
    disk_used_bytes: u64,
    /// What a stale resolver knew when it began.
    pub cached_addresses: Option<Rc<Addresses>>,
}

impl Active {
    pub fn takes_down(&self, node: &str) -> bool {
        self.fault.takes_down() && self.fault.node().is_some_and(|name| name == node)
    }

    fn stops(&self, node: &str) -> bool {
        self.fault.stops() && self.fault.node().is_some_and(|name| name == node)
    }
}

/// The list of active faults.
#[derive(Clone, Debug, Default)]
pub(crate) struct Faults {
    active: Vec<Active>,
    last: u32,
}

impl Faults {
    pub fn iter(&self) -> impl Iterator<Item = &Active> {
        self.active.iter()
    }

    /// The number that was given last.
    pub fn last_number(&self) -> u32 {
        self.last
    }

    pub fn get(&self, number: u32) -> Option<&Active> {
        self.active.iter().find(|f| f.number == number)
    }

    pub fn len(&self) -> usize {
        self.active.len()
    }

    fn of_node<'a>(&'a self, node: &'a str) -> impl Iterator<Item = &'a Active> {
        self.active.iter().filter(move |f| f.fault.node().is_some_and(|n| n == node))
    }

    /// A new node has the number `at`.
    pub fn renumber_hosts(&mut self, at: u32) {
        let hosts = self.active.iter_mut().flat_map(|active| &mut active.groups).flatten();
        hosts.for_each(|host| *host = crate::sim::processes::nodes::renumbered(*host, at));
    }

    /// Takes faults off the list and gives them.
    fn take(&mut self, wanted: impl Fn(&Active) -> bool) -> Vec<Active> {
        let (taken, left) = std::mem::take(&mut self.active).into_iter().partition(|f| wanted(f));
        self.active = left;
        taken
    }
}

/// What a supervisor has been asked to do once the process has ended.
#[derive(Clone, Debug, Default)]
pub(crate) struct Restart {
    pub conf: Option<String>,
    pub empty_disk: bool,
    /// When a process that is still there is killed, in virtual microseconds.
    pub kill_at_us: Option<u64>,
    /// Whether expectations ignore the old process. For a plain `restart` they do not, so that released scenarios keep their runs.
    pub hides_old_process: bool,
}

impl World {
    /// A fault that was checked begins; gives its number.
    pub(crate) fn begin_fault(&mut self, mut fault: Fault, for_us: Option<u64>) -> u32 {
        if let Some(link) = fault.link_mut() {
            (link.a, link.b) = (self.host_name(&link.a), self.host_name(&link.b));
        }
        self.faults.last += 1;
        let (number, since_us) = (self.faults.last, self.s.now_us);
        let until_us = for_us.map(|us| since_us.saturating_add(us));
        let disk_used_bytes = match fault.place() {
            Place::Disk(node) => self.node_index(node).map_or(0, |i| self.procs[i as usize].disk.used()),
            _ => 0,
        };
        let is_stale = fault.dns_trouble() == Some(DnsTrouble::Stale);
        let cached_addresses = is_stale.then(|| Rc::new(self.net.addresses()));
        let groups = Vec::new();
        let mut active = Active {
            number,
            fault: fault.clone(),
            since_us,
            until_us,
            groups,
            disk_used_bytes,
            cached_addresses,
        };
        if let Some(shape) = fault.parts() {
            active.groups = self.sides(shape).unwrap_or_default();
        }
        self.faults.active.push(active);
        if let Some(at) = until_us {
            self.s.at(at, Ev::FaultOver { fault: number });
        }
        let node = fault.node().unwrap_or_default();
        for effect in fault.effects() {
            match effect {
                Effect::TakesDown(how) => self.with_node(&node, |w, i| {
                    // Who takes it down now has the last word.
                    w.procs[i as usize].restart = None;
                    how(w, i);
                }),
                Effect::SetsClock { by_us } => self.with_node(&node, |w, i| {
                    w.procs[i as usize].clock.jump(since_us, by_us);
                }),
                // What lasts is made of the list.
                Effect::Process(_)
                | Effect::Clock(_)
                | Effect::Disk(_)
                | Effect::Link(..)
                | Effect::Dns
                | Effect::Parts(_) => {}
            }
        }
        for aspect in fault.aspects() {
            self.settle(aspect, &node);
        }
        number
    }

    /// The name of a host that was given by address or in another case.
    fn host_name(&self, host: &str) -> String {
        let own = |host: &str| Some(self.net.hosts[self.net.resolve(host)? as usize].name.clone());
        let resolver = || Some(dns::resolver_for(&own(dns::name_at_resolver(host)?)?));
        own(host).or_else(resolver).unwrap_or_else(|| host.to_string())
    }

    /// A part of the world with its hosts by name.
    pub(crate) fn canonical(&self, scope: Scope) -> Scope {
        match scope {
            Scope::Link { a, b } => Scope::Link { a: self.host_name(&a), b: self.host_name(&b) },
            other => other,
        }
    }

    /// Ends one fault, if it is active.
    pub(crate) fn end_fault(&mut self, number: u32) {
        let over = self.faults.take(|f| f.number == number);
        self.undo(over);
    }

    /// Ends all faults in a part of the world.
    pub(crate) fn heal(&mut self, scope: &Scope) {
        let over = self.faults.take(|f| scope.covers(&f.fault));
        self.undo(over);
    }

    /// The time of a fault has come. False if it is over already.
    pub(crate) fn fault_over(&mut self, number: u32) -> bool {
        let Some(active) = self.faults.get(number) else { return false };
        let fault = active.fault.clone();
        let about = fault.node().and_then(|node| self.node_index(&node));
        let now = self.s.now_us;
        self.s.trace.fold(Tag::Action, now, u64::from(number), 1);
        let over = || TraceKind::FaultOver { number, fault: Box::new(fault.clone()) };
        self.s.trace.cause = self.s.trace.note(now, over);
        self.tape.push(now, about, TapeKind::FaultOver { number, fault });
        self.end_fault(number);
        true
    }

    /// Takes back what ended faults did, as far as no other fault does it too.
    fn undo(&mut self, over: Vec<Active>) {
        let now = self.s.now_us;
        // Several of the faults may be about one node, and the first of them gives it power.
        let nodes = over.iter().filter_map(|active| self.node_index(&active.fault.node()?));
        let stay_down: Vec<u32> = nodes.filter(|&index| self.stays_down_after_boot(index)).collect();
        for active in &over {
            let Some(node) = active.fault.node() else { continue };
            for effect in active.fault.effects() {
                match effect {
                    Effect::SetsClock { by_us } => self.with_node(&node, |w, i| {
                        w.procs[i as usize].clock.jump(now, by_us.saturating_neg());
                    }),
                    Effect::TakesDown(_) => {
                        if !self.faults.active.iter().any(|f| f.takes_down(&node)) {
                            self.with_node(&node, |w, i| match stay_down.contains(&i) {
                                true => w.boot_without_start(i),
                                false => w.bring_up(i),
                            });
                        }
                    }
                    Effect::Process(_)
                    | Effect::Clock(_)
                    | Effect::Disk(_)
                    | Effect::Link(..)
                    | Effect::Dns
                    | Effect::Parts(_) => {}
                }
            }
        }
        let mut network = false;
        for active in &over {
            let node = active.fault.node().unwrap_or_default();
            for aspect in active.fault.aspects() {
                if aspect == Aspect::Network {
                    network = true;
                } else {
                    self.settle(aspect, &node);
                }
            }
            let mut disk = DiskTrouble::default();
            active.fault.add_to_disk(&mut disk, Begun::default());
            if disk.fsync_lies || disk.renames_lost {
                // What a device held back from its medium gets there once it is well.
                self.with_node(&node, World::sync_disk);
            }
        }
        if network {
            self.settle_network();
        }
    }

    /// Starts a process that is not there; one that is on its way down is started when it has ended.
    fn bring_up(&mut self, index: u32) {
        let process = &mut self.procs[index as usize];
        if process.life.has_process() {
            process.restart = Some(Restart::default());
        } else {
            process.restart = None;
            self.start(index);
        }
    }

    /// Starts a process by hand: what took it down is over.
    pub(crate) fn start_by_hand(&mut self, index: u32) {
        self.forget_downtime(&self.procs[index as usize].name.clone());
        self.procs[index as usize].restart = None;
        self.start(index);
    }

    /// Drops the faults that took a node down, without starting it.
    pub(crate) fn forget_downtime(&mut self, name: &str) {
        self.faults.take(|f| f.takes_down(name));
    }

    /// The pauses of a node are over.
    pub(crate) fn resume_by_hand(&mut self, index: u32) {
        let name = self.procs[index as usize].name.clone();
        let over = self.faults.take(|f| f.stops(&name));
        self.undo(over);
    }

    /// A supervisor restarts a node.
    pub(crate) fn begin_restart(&mut self, index: u32, conf: Option<String>, empty_disk: bool) {
        self.forget_downtime(&self.procs[index as usize].name.clone());
        // As with a package manager, the upgrade stays even if the restart is interrupted.
        let version = conf.as_deref().and_then(crate::version::Version::marked_in);
        if let Some(version) = version {
            self.install(index, version);
        }
        let own = crate::sim::compat::marks::own_conf(conf.as_deref()).map(str::to_owned);
        if let (Some(marks), None) = (&conf, &own) {
            self.take_machine_from(index, marks);
        }
        let conf = own;
        let running = self.procs[index as usize].life.has_process();
        // A declared supervisor has its own stop timeout.
        let kill_at_us =
            (running && self.supervisor_of(index).is_none()).then(|| self.s.now_us + STOP_TIMEOUT_US);
        let process = &mut self.procs[index as usize];
        let hides_old_process = version.is_some()
            || process.is_pod
            || process.machine != Default::default()
            || process.restart.as_ref().is_some_and(|restart| restart.hides_old_process);
        process.restart = Some(Restart { conf, empty_disk, kill_at_us, hides_old_process });
        if let Some(at) = kill_at_us {
            self.s.at(at, Ev::Restart { node: index });
        }
        if running {
            self.terminate(index, false);
        } else {
            self.restart_now(index);
        }
    }

    /// The supervisor looks at a node that is to be restarted. False if there is nothing to do.
    pub(crate) fn supervise(&mut self, index: u32) -> bool {
        let now = self.s.now_us;
        let process = &self.procs[index as usize];
        let Some(restart) = &process.restart else { return false };
        if process.life.has_process() {
            let late = restart.kill_at_us.is_some_and(|at| at <= now);
            if late {
                self.end_process(index, Life::Killed);
            }
            return late;
        }
        self.restart_now(index);
        true
    }

    fn restart_now(&mut self, index: u32) {
        let Some(restart) = self.procs[index as usize].restart.take() else { return };
        if restart.empty_disk {
            self.wipe_disk(index);
        }
        if let Some(conf) = restart.conf {
            self.write_conf(index, &conf);
        }
        self.start_by_hand(index);
    }

    /// A process has ended, in whatever way: what was about the process itself is over.
    pub(crate) fn process_gone(&mut self, index: u32) {
        let process = &mut self.procs[index as usize];
        let name = process.name.clone();
        if process.life == Life::PowerLost {
            process.restart = None;
        } else if process.restart.is_some() {
            self.s.after(RESTART_US, Ev::Restart { node: index });
        }
        let over = self.faults.take(|f| f.stops(&name));
        self.undo(over);
    }

    /// Faults that were to happen so often and have are over.
    pub(crate) fn end_spent_faults(&mut self, index: u32) {
        let cause = self.s.trace.cause;
        for fault in self.procs[index as usize].disk.spent_faults() {
            self.fault_over(fault);
        }
        self.s.trace.cause = cause;
    }

    /// Makes what a part of the world suffers of the list of faults.
    fn settle(&mut self, aspect: Aspect, node: &str) {
        match aspect {
            Aspect::Process => self.with_node(node, World::settle_process),
            Aspect::Clock => self.with_node(node, World::settle_clock),
            Aspect::Disk => self.with_node(node, World::settle_disk),
            Aspect::Network => self.settle_network(),
            Aspect::Dns => self.settle_dns(),
        }
    }

    fn settle_process(&mut self, index: u32) {
        let process = &mut self.procs[index as usize];
        let mut trouble = ProcessTrouble::default();
        for active in self.faults.of_node(&process.name) {
            active.fault.add_to_process(&mut trouble);
        }
        process.cpu_slow_factor = trouble.slow_factor;
        match (&process.life, trouble.stopped) {
            (Life::Running, true) => {
                self.net.hosts[index as usize].stopped = true;
                self.set_life(index, Life::Paused);
            }
            (Life::Paused, false) => self.resume(index),
            _ => {}
        }
    }

    fn settle_clock(&mut self, index: u32) {
        let now = self.s.now_us;
        let process = &mut self.procs[index as usize];
        let mut trouble = ClockTrouble::default();
        for active in self.faults.of_node(&process.name) {
            active.fault.add_to_clock(&mut trouble);
        }
        let rate = |stands: bool| if stands { 0 } else { trouble.rate_ppm };
        process.clock.set_rates(now, rate(trouble.mono_stands), rate(trouble.wall_stands));
        // The timer in the queue is for the old rate; a later one is found by looking again.
        process.wake_at_us = None;
        self.set_timer(index);
    }

    fn settle_disk(&mut self, index: u32) {
        let now = self.s.now_us;
        let process = &mut self.procs[index as usize];
        let mut trouble = DiskTrouble::default();
        let old = std::mem::take(&mut process.disk.trouble);
        for active in self.faults.of_node(&process.name) {
            let begun = Begun { number: active.number, used_bytes: active.disk_used_bytes };
            active.fault.add_to_disk(&mut trouble, begun);
        }
        for rule in &mut trouble.eio {
            // It goes on counting how often it has happened.
            if let Some(known) = old.eio.iter().find(|known| known.fault == rule.fault) {
                rule.left = known.left;
            }
        }
        let goes_on = old.stalled && !trouble.stalled;
        process.disk.trouble = trouble;
        if goes_on {
            for op in process.disk.release() {
                self.s.at(now, Ev::Disk { node: index, op });
            }
        }
    }

    pub(crate) fn settle_network(&mut self) {
        let mut rules = Vec::new();
        for active in self.faults.iter() {
            for effect in active.fault.effects() {
                match effect {
                    Effect::Parts(shape) => rules.push(self.wall(active, shape)),
                    Effect::Link(link, effect) => {
                        for link in self.links_of_connections(&link) {
                            self.add_rules(&link, &effect, &mut rules);
                        }
                    }
                    Effect::TakesDown(_)
                    | Effect::SetsClock { .. }
                    | Effect::Process(_)
                    | Effect::Clock(_)
                    | Effect::Dns
                    | Effect::Disk(_) => {}
                }
            }
        }
        self.net.set_rules(&mut self.s, rules);
        self.deliver_mail();
    }

    /// The rule of a partition.
    fn wall(&self, active: &Active, shape: &Shape) -> Rule {
        let mut group = vec![0u16; self.net.hosts.len()];
        for (number, members) in active.groups.iter().enumerate() {
            for member in members.iter().flat_map(|&member| self.with_connection_hosts(member)) {
                group[member as usize] = number as u16 + 1;
            }
        }
        let one_way = matches!(shape, Shape::OneWay { .. });
        Rule { from: None, to: None, effect: rules::Effect::Parted { group: Rc::new(group), one_way } }
    }

    /// The rules of one link: one for each direction that is concerned.
    fn add_rules(&self, Link { a, b, dir }: &Link, effect: &rules::Effect, rules: &mut Vec<Rule>) {
        let host = |name: &str| if name == ANY_HOST { None } else { self.net.resolve(name) };
        let (a, b) = (host(a), host(b));
        if *dir != Direction::Backward {
            rules.push(Rule { from: a, to: b, effect: effect.clone() });
        }
        if *dir != Direction::Forward {
            rules.push(Rule { from: b, to: a, effect: effect.clone() });
        }
    }

    /// The active faults, in the order in which they began.
    pub fn active_faults(&self) -> Vec<FaultEntry> {
        let name = |host: u32| self.net.hosts[host as usize].name.clone();
        let entry = |active: &Active| FaultEntry {
            number: active.number,
            fault: active.fault.clone(),
            scope: active.fault.scope(),
            since_us: active.since_us,
            until_us: active.until_us,
            text: self.fault_text(active),
            icon: active.fault.icon(),
            stops: active.fault.takes_down() || active.fault.stops(),
            undo: self.fault_undo(active),
            sides: match active.fault.parts() {
                Some(Shape::OneWay { .. }) => Vec::new(),
                _ => {
                    active.groups.iter().map(|group| group.iter().map(|&host| name(host)).collect()).collect()
                }
            },
        };
        self.faults.iter().map(entry).collect()
    }

    /// The groups that all partitions together make, by host name; empty without one. Those that no wall stands between are together. Hosts that no partition names are left
    /// out, and so are partitions that let one way through.
    pub fn groups(&self) -> Vec<Vec<String>> {
        let mut sides: OrdMap<Vec<usize>, Vec<String>> = Default::default();
        let both_ways =
            |f: &&Active| f.fault.parts().is_some_and(|shape| !matches!(shape, Shape::OneWay { .. }));
        let walls: Vec<&Active> = self.faults.iter().filter(both_ways).collect();
        for (index, host) in self.net.hosts.iter().enumerate() {
            let side = |wall: &&Active| {
                wall.groups.iter().position(|g| g.contains(&(index as u32))).map_or(0, |at| at + 1)
            };
            let key: Vec<usize> = walls.iter().map(side).collect();
            if key.iter().any(|&side| side > 0) {
                sides.entry(key).or_default().push(host.name.clone());
            }
        }
        sides.into_values().collect()
    }
}

//! Judges the state of the servers after the last line. Problems that predate the runbook are not attributed
//! to it.

use super::inherited::served_slots;
use super::node_state::{NodeState, setting};
use super::{Aspect, NewId};
use crate::rehearsal::{NODE_NAMES, Rehearsal};
use crate::words::{count, names, ranges, short_id, time, verb};
use crate::{Finding, Level, Topic};
use vitrine_collections::OrdMap;
use vitrine_core::config::VersionedConfig;
use vitrine_core::sim::Life;
use vitrine_core::sim::setup::CONF_PATH;
use vitrine_core::version::{Behavior, Version};

/// The maximum number of nodes whose cluster view is read. With a thousand nodes, all views together have a
/// million entries.
const VIEWS_MAX: usize = 100;
/// A pause that ends within this time after the check is not reported, in virtual microseconds.
const PAUSE_LEFT_MAX_US: u64 = 30_000_000;
pub(super) const SLOTS: u64 = 16_384;

/// For each node ID, the other running nodes that list it.
type ListedBy = OrdMap<String, Vec<u32>>;

fn finding(line: u32, level: Level, topic: Topic, text: String, advice: impl Into<String>) -> Finding {
    Finding { line, level, topic, text, advice: advice.into() }
}

impl Rehearsal {
    /// Judges the state that the runbook has left.
    pub fn judge_end(&mut self) {
        self.observe();
        for problem in self.problems() {
            if !self.judge.initial_problems.contains(&problem.text) {
                self.add_node_finding(None, problem);
            }
        }
        self.judge_pods();
        self.judge_services();
        self.report_migrations();
        self.report_lasting_pauses();
        self.report_unsaved_settings();
        self.report_invalid_configs();
        self.report_missing_keys();
        self.report_unfinished_work();
        self.report_evictions();
        self.judge_lockouts();
        self.judge_containers();
    }

    fn all(&self) -> impl Iterator<Item = (u32, &NodeState)> {
        (0..).zip(&self.judge.nodes)
    }

    fn names_of(&self, nodes: &[u32]) -> String {
        names(&nodes.iter().map(|&node| self.name(node)).collect::<Vec<_>>())
    }

    /// Returns all current problems.
    pub(super) fn problems(&self) -> Vec<Finding> {
        let mut listed_by = ListedBy::new();
        // A node that has left the cluster still lists its nodes. Only members count: masters with slots, and
        // their replicas.
        let has_slots = |node: u32| self.judge.nodes.get(node as usize).is_some_and(|state| state.slots > 0);
        let is_member = |(node, state): &(u32, &NodeState)| {
            has_slots(*node)
                || (state.master.is_some_and(has_slots) && !self.judge.forgotten.contains_key(&state.id))
        };
        let views = self
            .all()
            .filter(is_member)
            .filter_map(|(node, _)| Some((node, self.world.node_at(node)?.cluster_view()?)));
        for (node, view) in views.take(VIEWS_MAX) {
            for other in
                view.nodes.into_iter().filter(|other| !other.myself && !other.flags.contains("handshake"))
            {
                listed_by.entry(other.name).or_default().push(node);
            }
        }
        let mut found: Vec<Finding> =
            self.judge.new_ids.iter().filter_map(|new| self.new_id_problem(new, &listed_by)).collect();
        found.extend(listed_by.iter().filter_map(|(id, nodes)| self.stale_id_problem(id, nodes)));
        found.extend(self.all().filter_map(|(node, state)| {
            self.supervisor_problem(node, state)
                .or_else(|| self.membership_problem(node, state, &listed_by))
                .or_else(|| self.replication_problem(node, state))
        }));
        found.extend(self.all().filter_map(|(node, _)| self.hidden_sync_problem(node)));
        found.extend(self.slot_problems());
        found.extend(self.split_brain());
        found
    }

    /// Reports a node that restarted with a new ID.
    fn new_id_problem(&self, new: &NewId, listed_by: &ListedBy) -> Option<Finding> {
        let state = self.judge.nodes.get(new.node as usize).filter(|_| new.is_restarted)?;
        let (name, old) = (&state.name, short_id(&new.old));
        let came = format!("{name} restarted with a new ID: without its nodes.conf it knows no other node.");
        let join = format!(
            "Send it `CLUSTER MEET`, wait until it knows its master, then send `CLUSTER REPLICATE`. Or keep {name}'s nodes.conf."
        );
        let (level, text, advice) =
            match (listed_by.contains_key(&state.id), listed_by.contains_key(&new.old)) {
                (true, false) => {
                    (Level::Note, format!("{came} It rejoined, and its old ID is forgotten."), String::new())
                }
                (true, true) => (
                    Level::Warning,
                    format!(
                        "{came} It rejoined, but the others do not recognize it as the old {name} ({old})."
                    ),
                    String::new(),
                ),
                (false, _) => (Level::Error, format!("{came} It is still not in the cluster."), join),
            };
        Some(finding(new.line, level, Topic::Stranger, text, advice))
    }

    /// Reports an ID that `nodes` still list but should have forgotten.
    fn stale_id_problem(&self, id: &str, nodes: &[u32]) -> Option<Finding> {
        let replaced = self.judge.new_ids.iter().find(|new| new.old == id);
        let owner = self.all().find(|(_, state)| state.id == id);
        let forget = self.judge.forgotten.get(id);
        let what = match (replaced, owner) {
            (Some(new), _) => format!("the old ID of {} ({})", self.name(new.node), short_id(id)),
            // It may have rejoined through `CLUSTER MEET`.
            (None, Some((_, state)))
                if state.in_sync
                    && forget
                        .is_some_and(|own| nodes.iter().all(|node| own.accepted_at.contains_key(node))) =>
            {
                return None;
            }
            (None, Some((_, state))) => forget.map(|_| state.name.clone())?,
            (None, None) if self.world.node_of_id(id).is_some() => return None,
            (None, None) => format!("the ID {}, which no node has", short_id(id)),
        };
        let mut text = format!("{} still {} {what}.", self.names_of(nodes), verb(nodes, "lists", "list"));
        if let Some(forget) = forget {
            let missed: Vec<u32> =
                nodes.iter().copied().filter(|node| !forget.accepted_at.contains_key(node)).collect();
            let spread_us = forget.accepted_at.values().max()? - forget.accepted_at.values().min()?;
            text += &match &missed[..] {
                [] => format!(
                    " `CLUSTER FORGET` reached them over {}, and gossip brought the node back.",
                    time(spread_us)
                ),
                _ => format!(
                    " `CLUSTER FORGET` did not reach {}. After 60 s, gossip can bring the node back to the others.",
                    self.names_of(&missed)
                ),
            };
        }
        let line = forget.map(|forget| forget.line).or(replaced.map(|new| new.line)).unwrap_or(0);
        let whom = match self.all().all(|(_, state)| state.version.has(Behavior::GossipsForgottenNodes)) {
            true => "another node, which tells the rest. Stop or reset the forgotten node",
            false => {
                "every other node within 60 s. Redis 7.0 needs that; from 7.2 on, and in Valkey, one node tells the rest"
            }
        };
        let advice = format!(
            "Read the ID while the node is still running, and send `CLUSTER FORGET` with it to {whom}."
        );
        Some(finding(line, Level::Error, Topic::OldId, text, advice))
    }

    /// Reports a node that its supervisor keeps restarting, or has not started again. No stop command explains that.
    fn supervisor_problem(&self, node: u32, state: &NodeState) -> Option<Finding> {
        let (name, view) = (&state.name, self.world.supervisor_view(&state.name)?);
        let is_healed = view.settings.check.is_some_and(|check| check.restarts);
        let is_looping = match state.life {
            // This was reported when it happened.
            Life::Refused { .. } | Life::Exited { code: 1.. } => return None,
            Life::Running => view.restarts >= 2 && state.is_data_node && !state.is_ready,
            _ => view.next_start_us.is_some(),
        };
        let (text, advice) = if is_healed && is_looping {
            let load = match self.judge.waits.scale.estimate.load_us {
                0 => String::new(),
                us => format!(" Loading the data takes up to {}.", time(us)),
            };
            (
                format!(
                    "{name} does not stay up: its health check fails, and its supervisor restarts it.{load}"
                ),
                "Make sure that the check can log in, and that its `start_period` covers the load. Or use plain `redis-cli ping`, which accepts `LOADING`.",
            )
        } else {
            self.world.supervisor_plan(node)?;
            (
                format!("{name} is not running: its supervisor has not started it again."),
                "Start it in the runbook, or use `restart: always`.",
            )
        };
        Some(finding(self.judge.cause(node, Aspect::Process), Level::Error, Topic::Process, text, advice))
    }

    /// Reports a node that is down or is no longer a member of the cluster.
    fn membership_problem(&self, node: u32, state: &NodeState, listed_by: &ListedBy) -> Option<Finding> {
        let (name, line) = (&state.name, self.judge.cause(node, Aspect::Process));
        let is_listed = state.id.is_empty() || listed_by.is_empty() || listed_by.contains_key(&state.id);
        match state.life {
            // This was reported when it happened.
            Life::Refused { .. } | Life::Exited { code: 1.. } => None,
            Life::Running if !is_listed && state.known_nodes > 1 => {
                let text =
                    format!("The others have forgotten {name}, but it is still running and lists them.");
                Some(finding(
                    self.judge.forgotten.get(&state.id)?.line,
                    Level::Warning,
                    Topic::Stranger,
                    text,
                    "Send it `CLUSTER RESET`, or stop it.",
                ))
            }
            Life::Running if state.known_nodes == 1 && listed_by.contains_key(&state.id) => {
                let text = format!("{name} knows no other node, but the others still list it.");
                let advice = "Send it `CLUSTER MEET`, or send `CLUSTER FORGET` to all others.";
                Some(finding(
                    self.judge.cause(node, Aspect::KnownNodes),
                    Level::Error,
                    Topic::Stranger,
                    text,
                    advice,
                ))
            }
            Life::Running => None,
            _ if self.has_unready_pod(node) => None,
            _ if self.world.is_removed(node) => listed_by.contains_key(&state.id).then(|| {
                let text = format!("{name} was removed, but the others still list it.");
                finding(
                    line,
                    Level::Warning,
                    Topic::OldId,
                    text,
                    "Send `CLUSTER FORGET` with its ID to all others.",
                )
            }),
            // The clients are still retrying, so none of their operations has failed yet.
            _ if state.is_data_node
                && !self.all().any(|(_, other)| other.is_data_node && other.is_running())
                && !self.running_workloads().is_empty() =>
            {
                let text = format!("{name} is not running, and no server is left for the clients.");
                let advice = format!(
                    "Start it again. If the downtime is planned, stop the clients first: `:workload {} stop`.",
                    self.judge.load
                );
                Some(finding(line, Level::Error, Topic::Process, text, advice))
            }
            _ if is_listed => Some(finding(
                line,
                Level::Warning,
                Topic::Process,
                format!("{name} is not running."),
                "Start it again, or remove it permanently.",
            )),
            _ => Some(finding(
                line,
                Level::Note,
                Topic::Process,
                format!("{name} is down and is not a member of the cluster."),
                "",
            )),
        }
    }

    fn replication_problem(&self, node: u32, state: &NodeState) -> Option<Finding> {
        let name = &state.name;
        if !state.is_running() || !state.is_data_node {
            return None;
        }
        let last_change =
            |node: u32| self.judge.cause(node, Aspect::Role).max(self.judge.cause(node, Aspect::Process));
        if let Some(problem) = self.old_replica_problem(node, state) {
            return Some(problem);
        }
        if state.is_replica && !state.in_sync {
            let text = format!(
                "The replica {name} is not in sync with {}.{}",
                self.world.master_name(node),
                self.last_warning(name)
            );
            let line = Some(last_change(node)).filter(|line| *line > 0).unwrap_or(self.last_step().1);
            let advice =
                "Check that its master is running, and that its `masterauth` is the master's password.";
            let (text, advice) = match self.sync_loop(node) {
                Some((why, advice)) => (format!("The replica {name} is not in sync. {why}"), advice),
                None => (text, advice),
            };
            return Some(finding(line, Level::Error, Topic::Replication, text, advice));
        }
        let first = self.judge.initial.get(node as usize);
        let first_master = first.and_then(|first| first.master).unwrap_or(node);
        // Another node from its original shard.
        let is_peer = |(at, first): &(u32, &NodeState)| {
            *at != node && first.is_running() && (*at == first_master || first.master == Some(first_master))
        };
        let peer = (0..).zip(&self.judge.initial).find(is_peer).map(|(at, _)| at);
        let is_alone = state.is_master()
            && !self.judge.new_ids.iter().any(|new| new.node == node && state.known_nodes == 1)
            && !self
                .all()
                .any(|(_, other)| other.is_running() && other.is_replica && other.master == Some(node));
        let is_new = first.is_none_or(|first| !first.is_master() && !first.is_replica)
            && self.judge.initial.iter().any(|first| first.is_replica);
        if !is_alone || !(peer.is_some() || is_new) {
            return None;
        }
        let line = peer.map_or(self.judge.cause(node, Aspect::Slots), last_change);
        let command = if state.id.is_empty() { "REPLICAOF" } else { "CLUSTER REPLICATE" };
        let text = format!("The master {name} is left without a replica, so it cannot fail over.");
        Some(finding(
            line,
            Level::Warning,
            Topic::Replication,
            text,
            format!("Bring its replica back, or give it one with `{command}`."),
        ))
    }

    fn slot_problems(&self) -> Vec<Finding> {
        let mut found = Vec::new();
        let last_line =
            |aspect: Aspect| self.all().map(|(node, _)| self.judge.cause(node, aspect)).max().unwrap_or(0);
        let open: Vec<u32> = self
            .all()
            .filter(|(_, state)| state.is_ready && state.open_slots > 0)
            .map(|(node, _)| node)
            .collect();
        if !open.is_empty() {
            let text =
                format!("Slots are left open on {}: {}.", self.names_of(&open), ranges(self.open_slots()));
            let advice = "Move their keys and finish with `CLUSTER SETSLOT … NODE` on both masters, or run `redis-cli --cluster fix`.";
            found.push(finding(last_line(Aspect::OpenSlots), Level::Error, Topic::Slots, text, advice));
        }
        let served = served_slots(&self.judge.nodes);
        let down: Vec<u32> = self
            .all()
            .filter(|(_, state)| state.is_ready && state.slots > 0 && !state.cluster_ok)
            .map(|(node, _)| node)
            .collect();
        if self.all().any(|(_, state)| !state.id.is_empty()) && served < SLOTS {
            let text = format!("No running master serves {}.", count(SLOTS - served, "slot", "slots"));
            let advice = "Start their master, promote a replica, or assign them with `CLUSTER ADDSLOTS`.";
            let off = self
                .all()
                .find(|(_, state)| !state.is_running() && state.slots > 0)
                .map(|(node, _)| self.judge.cause(node, Aspect::Process));
            found.push(finding(
                off.unwrap_or(last_line(Aspect::Slots)),
                Level::Error,
                Topic::Slots,
                text,
                advice,
            ));
        } else if !down.is_empty() {
            let text =
                format!("{} {} that the cluster is down.", self.names_of(&down), verb(&down, "says", "say"));
            found.push(finding(
                self.last_step().1,
                Level::Error,
                Topic::Slots,
                text,
                "`redis-cli --cluster check` shows which slots or masters are missing.",
            ));
        }
        found
    }

    /// Outside cluster mode, reports a promoted replica whose old master is still a master.
    fn split_brain(&self) -> Option<Finding> {
        let is_master = |node: u32| {
            self.judge
                .nodes
                .get(node as usize)
                .is_some_and(|state| state.is_ready && state.id.is_empty() && state.is_master())
        };
        let (new, old) = (0..).zip(&self.judge.initial).find_map(|(node, first)| {
            Some((node, first.master.filter(|&old| is_master(node) && is_master(old))?))
        })?;
        let text = format!(
            "{} and {} are both masters, and their data diverges (split brain).",
            self.name(old),
            self.name(new)
        );
        let advice = "To swap the roles without losing writes, send `FAILOVER TIMEOUT 5000` to the master instead, then `CONFIG REWRITE` to both.";
        Some(finding(self.judge.cause(new, Aspect::Role), Level::Warning, Topic::Replication, text, advice))
    }

    /// Reports an edited redis.conf that has not been loaded yet and that would make the next start fail.
    fn report_invalid_configs(&mut self) {
        for (node, line) in std::mem::take(&mut self.judge.edits) {
            let file = self.world.read_file(&self.name(node), CONF_PATH).unwrap_or_default();
            let text = String::from_utf8_lossy(&file);
            let runs = self
                .judge
                .nodes
                .get(node as usize)
                .is_some_and(|state| state.is_running() && state.is_data_node);
            let includes = text.lines().any(|line| line.trim_start().starts_with("include"));
            if runs && !includes && VersionedConfig::parse(&text).is_err() {
                let version = Version::marked_in(&text).unwrap_or_default();
                let text =
                    format!("{version} rejects the new redis.conf of {NODE_NAMES}, so the next start fails.");
                let advice = "Fix this file now. To see the reason, add a restart and check again.";
                self.add_node_finding(Some(node), finding(line, Level::Warning, Topic::Config, text, advice));
            }
        }
    }

    /// Reports a pause that outlasts the runbook. On a replica, the workload would not notice it.
    fn report_lasting_pauses(&mut self) {
        for (node, (end_us, line)) in std::mem::take(&mut self.judge.pause_ends) {
            if end_us > self.now_us() + PAUSE_LEFT_MAX_US && self.world.pauses_clients(node, true) {
                let text = format!(
                    "`CLIENT PAUSE` still pauses {NODE_NAMES} long after the last line. A paused replica applies no writes."
                );
                let advice = "Use a shorter timeout, or pause only `WRITE` and end it with `CLIENT UNPAUSE`.";
                self.add_node_finding(
                    Some(node),
                    finding(line, Level::Warning, Topic::Clients, text, advice),
                );
            }
        }
    }

    fn report_unsaved_settings(&mut self) {
        for ((node, name), (line, _)) in std::mem::take(&mut self.judge.settings) {
            let file = self.world.read_file(&self.name(node), CONF_PATH).unwrap_or_default();
            let saved = VersionedConfig::parse(&String::from_utf8_lossy(&file))
                .ok()
                .and_then(|config| setting(&config, &name));
            let running =
                self.world.node_at(node).and_then(|server| setting(server.versioned_config(), &name));
            if saved.zip(running).is_some_and(|(saved, running)| saved != running) {
                let text = format!(
                    "The new value of `{name}` is not in the redis.conf of {NODE_NAMES}, so the next restart loses it."
                );
                let advice = "Send `CONFIG REWRITE` after the change, or change redis.conf too.";
                self.add_node_finding(Some(node), finding(line, Level::Warning, Topic::Config, text, advice));
            }
        }
    }
}

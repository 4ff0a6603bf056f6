//! Watches the nodes while the runbook runs. It records each change for the report ("A1 restarted."), and
//! reports the mistakes that are visible at that moment, such as stopping a master without a failover.
//!
//! There are two entry points. `observe` runs periodically and compares each node with its previous state.
//! `record_accepted` runs after a successful command and remembers what must be followed up, such as a
//! failover. A change is attributed to the last *step*: the last command that changed a server.
//!
//! What must be remembered between observations is in `self.judge`. An `Aspect` is a part of a node's state,
//! such as its role or its slots.

use super::pod_settings::{self, USER, value_of};
use crate::findings::{NODE_NAMES, finding};
use crate::journal::Moment;
use crate::observed::node_state::NodeState;
use crate::observed::{
    Aspect, Assignment, CountChange, Counter, Failover, Forget, NewId, Promotion, Setting,
};
use crate::rehearsal::Rehearsal;
use crate::words::{clipped, count, names, short_id, verb};
use vitrine_collections::OrdMap;
use vitrine_core::host::LogLevel;
use vitrine_core::sim::Life;
use vitrine_report::numbers::thousands;
use vitrine_report::runbook::Topic;
use vitrine_report::{Level, NodeId, SECOND_US};

/// The maximum interval between observations, in virtual microseconds. Large clusters are observed less
/// often.
const OBSERVE_INTERVAL_US: u64 = 100_000;
/// Redis aborts a manual failover after 5 s (`CLUSTER_MF_TIMEOUT`). A forced one needs slightly longer.
const FAILOVER_US_MAX: u64 = 6 * SECOND_US;

/// What a server logs about the RDB file of a newer version or of the other product.
const UNREADABLE_RDB_MESSAGES: [&str; 2] =
    ["Can't handle RDB format version", "Wrong signature trying to load DB"];

impl Rehearsal {
    /// Compares the nodes with their state at the previous observation, and records the changes.
    pub fn observe(&mut self) {
        self.track_pods();
        self.count_operations();
        self.end_peak();

        let before = self.judge.nodes.clone();
        let now: Vec<NodeState> =
            (0..).map_while(|node| NodeState::of(&self.world, node, before.get(node as usize))).collect();
        self.judge.next_observation_us = self.now_us() + OBSERVE_INTERVAL_US.max(now.len() as u64 * 2000);
        for (node, now) in (0..).zip(&now) {
            match before.get(node as usize) {
                Some(before) => {
                    self.compare_process(node, before, now);
                    self.compare_role(node, before, now);
                    self.compare_shard(node, before, now);
                    self.compare_keys(node, before, now);
                    self.compare_rejections(node, before, now);
                }
                None => self.record_node_change(node, Aspect::Process, format!("{} was added.", now.name)),
            }
        }
        self.judge.nodes = now;

        self.track_recovery();
        self.track_data(&before);
        self.track_failovers();
        self.track_versions();
        self.track_full_syncs();
        self.track_migrations();
        self.judge.saves.poll(&self.experiment.world);
        self.track_replica_saves();
        self.track_evictions(&before);
        self.track_work();
        self.track_memory();
    }

    /// Records a change for the report, and remembers the last step as the cause of this aspect's state.
    fn record_node_change(&mut self, node: NodeId, aspect: Aspect, text: String) {
        self.judge.causes.insert((node, aspect), self.last_step().line);
        self.record_change(self.line, text);
    }

    /// Records that a process has started, stopped or resumed, and reports one that has exited with an error.
    fn compare_process(&mut self, node: NodeId, before: &NodeState, now: &NodeState) {
        let name = &now.name;
        let is_restarted = now.starts != before.starts;
        if before.is_running() && (is_restarted || !now.is_running()) && before.is_ready && before.is_master()
        {
            self.judge_master_stop(node, before, now);
        }

        if is_restarted || before.life != now.life {
            self.track_container(node, now.life.has_process());
            let verb_for_start = if !is_restarted {
                "resumed"
            } else if before.life.has_process() {
                "restarted"
            } else {
                "started"
            };
            let text = self.world.trouble_of(node).unwrap_or_else(|| {
                if now.version == before.version {
                    format!("{name} {verb_for_start}")
                } else {
                    format!("{name} {verb_for_start} as {}", now.version)
                }
            });
            self.record_node_change(node, Aspect::Process, text + ".");

            if matches!(now.life, Life::Refused { .. } | Life::Exited { code: 1.. })
                && self.world.memory_trouble(node).is_none()
            {
                let log = self.last_warning(name);
                let advice = if UNREADABLE_RDB_MESSAGES.iter().any(|start| log.contains(start)) {
                    "Go back to the version that wrote its files, or restore a backup that this version can read."
                } else {
                    "Fix its configuration or its files before you start it."
                };
                // The kubelet tries again, and a pod that never gets ready is an error at the end.
                let (level, text, advice) = if self.world.is_pod(node) {
                    (Level::Warning, format!("{name} exited with an error.{log}"), "")
                } else {
                    (Level::Error, format!("{name} is not running.{log}"), advice)
                };
                self.add_finding_at(self.last_step().line, level, Topic::Process, text, advice);
            }
        }

        if is_restarted && now.is_running() {
            self.compare_settings(node);
        }
    }

    /// Returns the last warning in a node's log as a sentence with a leading space; empty if there is none.
    pub(super) fn last_warning(&self, name: &str) -> String {
        let warnings = self
            .world
            .log_after(name, 0)
            .filter(|line| line.level == LogLevel::Warning && line.at_us > self.start_us);
        let warnings: Vec<_> = warnings.collect();
        let Some(last) = warnings.last() else { return String::new() };

        // If the unreadable file is the base of an AOF, more general warnings follow the one with the cause.
        let mut before = warnings.iter().rev().take(5).skip(2);
        if let Some(cause) =
            before.find(|line| UNREADABLE_RDB_MESSAGES.iter().any(|start| line.text.starts_with(start)))
        {
            return format!(" Its log says: “{}”", clipped(&cause.text, 1));
        }

        // A rejected configuration is logged in two lines: the directive and the reason.
        let together =
            warnings[warnings.len().saturating_sub(2)..].iter().filter(|line| line.at_us == last.at_us);
        format!(
            " Its log says: “{}”",
            together.map(|line| clipped(&line.text, 1)).collect::<Vec<_>>().join(" ")
        )
    }

    /// Records changes of a node's role, ID and replication link, and of its numbers of slots, peers and
    /// keys.
    fn compare_role(&mut self, node: NodeId, before: &NodeState, now: &NodeState) {
        let name = &now.name;
        if now.sentinel_master != before.sentinel_master
            && let Some(place) = &now.sentinel_master
        {
            self.record_node_change(
                node,
                Aspect::Role,
                format!("{name} considers {} the master.", self.world.name_at_place(place)),
            );
        }

        if now.id != before.id && !before.id.is_empty() {
            self.record_node_change(
                node,
                Aspect::KnownNodes,
                format!("{name} has the new ID {} and knows no other node.", short_id(&now.id)),
            );
            let is_restarted = !before.is_ready || before.starts != now.starts;
            self.judge.new_ids.push(NewId {
                node,
                line: self.last_step().line,
                old: before.id.clone(),
                is_restarted,
            });
        }

        let has_new_role =
            now.is_replica != before.is_replica || (now.master.is_some() && now.master != before.master);
        if has_new_role && now.is_replica {
            self.record_node_change(
                node,
                Aspect::Role,
                format!("{name} is a replica of {}.", self.world.master_name(node)),
            );
        } else if has_new_role {
            self.judge.promotions.push(Promotion { at_us: self.now_us(), name: name.clone() });
            self.judge.former_masters.extend(before.master.map(|master| (node, master)));
            self.record_node_change(
                node,
                Aspect::Role,
                format!("{name} is a master{}.", if now.is_master() { "" } else { " without slots" }),
            );
        }
        if now.in_sync && !before.in_sync {
            self.record_change(
                self.line,
                format!("{name} is in sync with {}.", self.world.master_name(node)),
            );
        }

        // Clients change the number of keys all the time, so only a large drop counts.
        let has_lost_keys = now.keys < before.keys / 2 && before.keys >= 10;

        // Each entry has an aspect, its old and its new count, and whether the report shows the change.
        let counts = [
            (Aspect::Slots, before.slots, now.slots, !has_new_role),
            (Aspect::OpenSlots, before.open_slots, now.open_slots, true),
            (Aspect::KnownNodes, before.known_nodes, now.known_nodes, now.id == before.id),
            (Aspect::Keys, before.keys, if has_lost_keys { now.keys } else { before.keys }, true),
        ];
        for (aspect, from, to, is_reported) in counts.into_iter().filter(|(_, from, to, _)| from != to) {
            self.judge.causes.insert((node, aspect), self.last_step().line);
            if is_reported {
                let counter = Counter { line: self.line, aspect, node };
                self.judge.counts.entry(counter).or_insert(CountChange { from, to }).to = to;
            }
        }
    }

    /// Judges the stop of a master. `judge.nodes` still holds the previous observation.
    fn judge_master_stop(&mut self, node: NodeId, master: &NodeState, now: &NodeState) {
        if self.world.named_master(node).is_some_and(|named| named != node) {
            return;
        }

        let replicas = self
            .judge
            .nodes
            .iter()
            .filter(|other| other.is_running() && other.is_replica && other.master == Some(node));
        let name = &master.name;
        let line = self.last_step().line;
        let Some(replica) = replicas.max_by_key(|replica| replica.in_sync).cloned() else {
            if self.judge.nodes.len() > 1 && !master.id.is_empty() {
                let text = format!("{name} was stopped while it served slots and had no running replica.");
                self.add_finding_at(
                    line,
                    Level::Warning,
                    Topic::NoHandover,
                    text,
                    "Give it a replica and fail over to it, or move its slots away first.",
                );
            }
            return;
        };

        let replica_name = &replica.name;
        if !replica.in_sync {
            let text =
                format!("The master {name} was stopped before its replica {replica_name} was in sync.");
            self.add_finding_at(
                line,
                Level::Error,
                Topic::NotInSync,
                text,
                advice_to_wait_for_sync(replica_name),
            );
        }

        let is_handing_over =
            self.judge.failovers.iter().any(|failover| self.name(failover.node) == *replica_name);
        let handover = if is_handing_over {
            "`CLUSTER FAILOVER` returns OK before the failover is done. Wait".to_owned()
        } else if !master.id.is_empty() {
            format!("Send `CLUSTER FAILOVER` to {replica_name} first, and wait")
        } else if self.world.sentinels().next().is_some() {
            format!(
                "First send `CLIENT PAUSE 15000 WRITE` to {name} and `SENTINEL FAILOVER` to a Sentinel. Wait"
            )
        } else {
            format!("Send `FAILOVER TIMEOUT 5000` to {name} first, then `CONFIG REWRITE` to both nodes. Wait")
        };

        let text = format!("{name} was stopped while it was still a master.");
        let hook =
            if self.world.is_pod(node) { " A `preStop` hook can do this for every deletion." } else { "" };
        let advice = format!("{handover} until `ROLE` on {name} says `slave`.{hook}");
        let finding = finding(line, Level::Warning, Topic::NoHandover, text, advice);
        self.report_unless_handed_over(node, master, &now.life, finding);
    }

    /// Follows each accepted `CLUSTER FAILOVER` until the replica is promoted or the attempt times out.
    fn track_failovers(&mut self) {
        for mut failover in std::mem::take(&mut self.judge.failovers) {
            let state = &self.judge.nodes[failover.node as usize];
            if !state.is_replica {
                // It was promoted, so its earlier failed attempts are only warnings.
                let earlier =
                    self.judge.failed_failovers.iter_mut().filter(|(node, _)| *node == failover.node);
                for (_, finding) in earlier {
                    finding.level = Level::Warning;
                }
                continue;
            }

            failover.obstacle = self.world.takeover_obstacle(failover.node).or(failover.obstacle);
            if self.now_us() < failover.at_us + FAILOVER_US_MAX {
                self.judge.failovers.push(failover);
                continue;
            }

            let why = failover.obstacle.map_or_else(String::new, |why| format!(": {why}"));
            let text = format!("{} returned OK, but did not become a master{why}.", state.name);
            let advice = "OK only means that the failover has started. Check `ROLE` afterwards, and try again later if it still says `slave`.";
            let finding = finding(failover.line, Level::Error, Topic::Failover, text, advice);
            self.judge.failed_failovers.push((failover.node, finding));
        }
    }

    /// Reports the runtime settings that a node lost when it restarted.
    fn compare_settings(&mut self, node: NodeId) {
        if self.world.node_at(node).is_none() {
            return;
        }
        let (node_settings, others): (OrdMap<_, _>, _) = std::mem::take(&mut self.judge.settings)
            .into_iter()
            .partition(|(setting, _)| setting.node == node);
        self.judge.settings = others;
        for (Setting { name, .. }, Assignment { line, value }) in node_settings {
            if value_of(&self.world, node, &name).is_some_and(|now| now != value) {
                let text = format!(
                    "The new value of `{name}` was lost when {NODE_NAMES} restarted in line {}.",
                    self.last_step().line
                );
                let advice = if self.world.is_pod(node) {
                    pod_settings::ADVICE
                } else {
                    "Send `CONFIG REWRITE` after the change, or change redis.conf too."
                };
                self.add_node_finding(Some(node), finding(line, Level::Error, Topic::Config, text, advice));
            }
        }
    }

    /// Records that a node accepted a command. `words` must be lowercase. `was_behind` means that the node
    /// was an out-of-sync replica.
    pub fn record_accepted(&mut self, node: NodeId, words: &[&str], was_behind: bool) {
        let line = self.line;
        let now_us = self.now_us();
        let name = self.name(node);
        self.track_save(node, words);
        self.record_migration(node, words);

        if was_behind && matches!(words, ["cluster", "failover", ..] | ["replicaof" | "slaveof", "no", "one"])
        {
            self.add_finding(
                Level::Warning,
                Topic::NotInSync,
                format!("{name} was told to fail over before it was in sync."),
                advice_to_wait_for_sync(&name),
            );
        }

        let promotes = matches!(
            words,
            ["failover", ..]
                | ["cluster" | "sentinel", "failover", ..]
                | ["replicaof" | "slaveof", "no", "one"]
        );
        if promotes && self.judge.pause.contains(&now_us) {
            self.judge.failover_pauses.push(self.judge.pause.clone());
            self.judge.has_early_pause |= now_us >= self.judge.pause.start + SECOND_US;
        }

        let is_pod = self.world.is_pod(node);

        // Find the settings that the command changes at runtime, because a restart may lose them.
        let directives: Vec<String> = match words {
            ["client", "pause", ms, ..] => {
                let us = ms.parse::<u64>().unwrap_or(0).saturating_mul(1000);
                self.judge.pause = now_us..now_us.saturating_add(us);
                let end = self.judge.pause_ends.entry(node).or_default();
                *end = (*end).max(Moment { at_us: self.judge.pause.end, line });
                return;
            }
            ["cluster", "failover", options @ ..] => {
                self.judge_forced_failover(node, options);
                return self.judge.failovers.push(Failover { node, line, at_us: now_us, obstacle: None });
            }
            ["cluster", "forget", id] => {
                let forget = self
                    .judge
                    .forgotten
                    .entry((*id).to_owned())
                    .or_insert(Forget { line, accepted_at: OrdMap::new() });
                forget.accepted_at.insert(node, now_us);
                return;
            }
            ["config", "set", pairs @ ..] => pairs.iter().step_by(2).map(|name| (*name).to_owned()).collect(),
            // Where Sentinels run, they decide which role a new pod gets.
            ["replicaof" | "slaveof", ..] if is_pod && self.world.sentinels().next().is_some() => return,
            ["replicaof" | "slaveof", ..] => vec!["replicaof".to_owned()],
            ["acl", "setuser", user, ..] if is_pod => vec![format!("{USER}{user}")],
            ["acl", "deluser", users @ ..] if is_pod => {
                users.iter().map(|user| format!("{USER}{user}")).collect()
            }
            _ => return,
        };

        if directives.iter().any(|name| name == "maxmemory") {
            self.judge_maxmemory(node);
        }
        for directive in directives {
            if let Some(value) = value_of(&self.world, node, &directive) {
                self.judge.settings.insert(Setting { node, name: directive }, Assignment { line, value });
            }
        }
    }

    /// Warns about FORCE or TAKEOVER while the master is running. The window for lost writes is so short that
    /// a run can miss it.
    fn judge_forced_failover(&mut self, node: NodeId, options: &[&str]) {
        let state = |node: NodeId| self.judge.node(node);
        let master = state(node).and_then(|it| it.master).or(self.judge.former_masters.get(&node).copied());
        if let (Some(master), [option]) =
            (master.and_then(state).filter(|master| master.is_running()), options)
        {
            let text = format!(
                "The master {} is still running, and {} does not stop its writes. Writes that it acknowledges in the meantime are lost.",
                master.name,
                option.to_uppercase()
            );
            let advice = "While the master is running, use `CLUSTER FAILOVER` without FORCE or TAKEOVER.";
            self.add_finding(Level::Warning, Topic::Failover, text, advice);
        }
    }

    /// Returns whether a node is a replica that is out of sync with a running master.
    pub fn is_behind(&self, node: NodeId) -> bool {
        let state = |node: NodeId| self.judge.node(node);
        state(node).is_some_and(|replica| {
            replica.is_replica
                && !replica.in_sync
                && replica.master.and_then(state).is_some_and(NodeState::is_running)
        })
    }

    /// Records the changed counts for each line. Nodes with the same change share a sentence.
    pub(super) fn record_count_changes(&mut self) {
        let mut groups = OrdMap::<_, Vec<String>>::new();
        for (Counter { line, aspect, node }, CountChange { from, to }) in
            std::mem::take(&mut self.judge.counts)
        {
            groups.entry((line, aspect, from, to)).or_default().push(self.name(node));
        }
        for ((line, aspect, from, to), nodes) in groups.into_iter().filter(|((.., from, to), _)| from != to) {
            let (predicate, singular, plural) = match aspect {
                Aspect::Slots => (verb(&nodes, "serves", "serve"), "slot", "slots"),
                Aspect::OpenSlots => (verb(&nodes, "has", "have"), "open slot", "open slots"),
                Aspect::KnownNodes => (verb(&nodes, "knows", "know"), "node", "nodes"),
                _ => (verb(&nodes, "has", "have"), "key", "keys"),
            };
            self.record_change(
                line,
                format!(
                    "{} {predicate} {} (before: {}).",
                    names(&nodes),
                    count(to, singular, plural),
                    thousands(from)
                ),
            );
        }
    }
}

fn advice_to_wait_for_sync(replica: &str) -> String {
    format!(
        "Wait until `INFO replication` on {replica} says `master_link_status:up`. A fixed `sleep` is too short once there is more data."
    )
}

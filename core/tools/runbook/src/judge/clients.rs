//! Judges a runbook's effect on the simulated clients: errors, latency and lost writes.
//!
//! The simulator records the clients' outages. Each is attributed to the last *step* (a command that changed a
//! server) before it began, and those of one line form its *impact*. An impact is *excused* if the clients were
//! already failing before the first line.
//!
//! At the end, `judge_clients` turns the impacts into findings. Lost writes come from the simulator's ledger,
//! which tracks every acknowledged write.

use super::advice;
use super::logins::REFUSALS;
use crate::findings::finding;
use crate::observed::node_state::NodeState;
use crate::observed::{LastingHarm, Promotion};
use crate::rehearsal::Rehearsal;
use crate::variation::PEAK;
use crate::words::{count, time};
use vitrine_collections::OrdMap;
use vitrine_core::sim::episodes::{Outage, RequestGroup};
use vitrine_core::sim::language::{Command, TimeCommand, parse_line};
use vitrine_core::sim::ledger::CauseKind;
use vitrine_core::sim::workload::STOPPED;
use vitrine_core::sim::workload::history::OpOutcome;
use vitrine_report::runbook::{Finding, GoalKind, LONG_WAIT_US, LineNumber, Topic};
use vitrine_report::{Level, NodeId, SECOND_US};

/// Failures that last this long are an outage, which is an error. A planned Sentinel failover is shorter.
const OUTAGE_US: u64 = 3 * SECOND_US;
/// How long an operation may take to reach its server.
const IN_FLIGHT_US: u64 = 5_000;
/// The input that allows planned downtime.
const MAX_OUTAGE: &str = "max-outage";

fn has_refused_logins(impact: &Outage) -> bool {
    REFUSALS.iter().any(|kind| impact.errors.contains_key(*kind))
}

fn is_outage(impact: &Outage) -> bool {
    impact.has_errors() && (impact.last_us - impact.from_us).max(impact.longest_wait_us) >= OUTAGE_US
}

impl Rehearsal {
    /// Attributes the operations completed since the last call to the current line.
    pub fn count_operations(&mut self) {
        for operation in self.world.take_history().operations {
            self.journal.writes.record(&operation);
            if self.variation.count_if_peak(&operation) {
                continue;
            }

            let wait_us = operation.completed_us - operation.invoked_us;
            let has_failed = match &operation.outcome {
                OpOutcome::Error(kind) | OpOutcome::Unknown(kind) => &**kind != STOPPED,
                OpOutcome::Ok(_) => false,
            };
            self.judge.recovery.count(operation.completed_us, !has_failed);

            let clients = &mut self.line_report(self.line).clients;
            clients.operations += 1;
            clients.errors += u64::from(has_failed);
            clients.longest_wait_us = clients.longest_wait_us.max(wait_us);
        }
    }

    /// Returns the outages since the first line: either the excused ones, or the runbook's own.
    fn outages(&self, is_excused: bool) -> Vec<Outage> {
        let peak = self.world.workload_number(PEAK);
        let counts = |group: &&RequestGroup| {
            group.to_us > self.judge.since_us
                && Some(group.client) != peak
                && (group.from_us < self.judge.recovery.excused_until_us) == is_excused
        };
        // An operation that the runbook cancels by stopping its workload has not failed, but it may have waited.
        let as_seen = |group: &RequestGroup| RequestGroup {
            error: group.error.clone().filter(|kind| &**kind != STOPPED),
            ..group.clone()
        };
        let groups = Vec::from_iter(self.world.episodes().bad_requests().filter(counts).map(as_seen));
        Outage::merge(groups.iter().filter(|group| group.is_outage()).collect())
    }

    /// Returns the line that caused an outage.
    fn line_of_outage(&self, outage: &Outage) -> LineNumber {
        // An operation that is in flight when a step takes effect began just before it.
        let sent_us = outage.from_us + outage.longest_wait_us.min(IN_FLIGHT_US);
        let slow_line = self.slow_line_at(sent_us).filter(|_| outage.longest_wait_us >= LONG_WAIT_US);
        slow_line.unwrap_or_else(|| self.step_line_at(sent_us))
    }

    /// Returns those outages by the line that caused them.
    fn impacts(&self, is_excused: bool) -> OrdMap<LineNumber, Outage> {
        let mut impacts = OrdMap::<LineNumber, Outage>::new();
        for outage in self.outages(is_excused) {
            let line = self.line_of_outage(&outage);
            if let Some(impact) = impacts.get_mut(&line) {
                impact.include(outage);
            } else {
                impacts.insert(line, outage);
            }
        }
        impacts
    }

    /// Returns whether operations have failed so recently that it is too early to rule out an outage.
    pub(super) fn may_become_outage(&self) -> bool {
        let is_open = |impact: &Outage| {
            let may_be_allowed =
                self.max_outage_us().is_some_and(|max_us| impact.last_us - impact.from_us <= max_us);
            self.now_us() < impact.last_us + OUTAGE_US
                && impact.has_errors()
                && (!is_outage(impact) || may_be_allowed)
        };
        !self.judge.initial.is_empty() && self.own_impacts().any(|impact| is_open(&impact))
    }

    /// Returns the effects on clients that are attributed to the runbook.
    fn own_impacts(&self) -> impl Iterator<Item = Outage> {
        self.impacts(false).into_values()
    }

    /// Returns whether the runbook has caused an outage that is reported as refused logins.
    pub(super) fn has_refused_clients(&self) -> bool {
        self.own_impacts().any(|impact| has_refused_logins(&impact) && is_outage(&impact))
    }

    /// Returns whether the only disruption was a `CLIENT PAUSE` that protected a failover and ended with it.
    fn is_planned(&self, impact: &Outage) -> bool {
        self.judge.failover_pauses.iter().filter(|pause| pause.start <= impact.from_us + SECOND_US).any(
            |pause| {
                self.judge.promotions.iter().any(|Promotion { at_us, .. }| {
                    pause.contains(at_us) && impact.last_us < at_us + OUTAGE_US
                })
            },
        )
    }

    /// Returns the downtime that the user allows, in microseconds.
    fn max_outage_us(&self) -> Option<u64> {
        match parse_line(&format!("run for {}", self.stand_ins.given.get(MAX_OUTAGE)?)) {
            Ok(Command::Time(TimeCommand::RunFor { us })) => {
                self.stand_in(MAX_OUTAGE, "a time, such as 10s").and(Some(us))
            }
            _ => None,
        }
    }

    /// Returns whether an outage has ended, and all outages together are within the user's limit.
    fn is_allowed(&self, impact: &Outage) -> bool {
        let total_us: u64 = self.outages(false).iter().map(Outage::len_us).sum();
        self.max_outage_us().is_some_and(|max_us| total_us <= max_us)
            && (impact.errors.is_empty() || impact.last_us + OUTAGE_US <= self.now_us())
    }

    /// Returns whether the clients are served again.
    fn has_ended(&self, impact: &Outage) -> bool {
        impact.last_us + SECOND_US <= self.now_us() && !self.masters().is_empty()
    }

    /// Returns whether a step that is not simulated could be a restore, which needs downtime and discards newer
    /// writes. Without a stated goal, only the stop of a server suggests one.
    fn may_restore(&self) -> bool {
        let has_stopped =
            |(node, first): (NodeId, &NodeState)| first.is_running() && self.world.node_at(node).is_none();
        match self.plan.as_ref().filter(|plan| plan.is_stated()) {
            _ if !self.journal.supplied.is_empty() => true,
            Some(plan) => plan.kind == GoalKind::Restore,
            None => self.has_restarted() || (0..).zip(&self.judge.initial).any(has_stopped),
        }
    }

    /// Records the harm up to `until_us` that no later step can undo. Outages and losses are reported only at
    /// the end, when they can no longer be told from the effects of an unsimulated line.
    pub fn record_lasting_harm(&mut self, until_us: u64) {
        let may_restore = self.may_restore();

        let mut outages = self.outages(false);
        outages.retain(|it| it.from_us < until_us);
        let len_us = |outage: &Outage| outage.len_us().min(until_us - outage.from_us);
        let total_us: u64 = outages.iter().map(len_us).sum();
        // A later failover can still justify a pause.
        let is_paused = |outage: &Outage| outage.from_us < self.judge.pause.end;
        outages.retain(|it| match self.max_outage_us() {
            Some(max_us) => total_us > max_us,
            None => !may_restore && is_outage(it) && len_us(it) >= OUTAGE_US && !is_paused(it),
        });

        // A later step could load a copy, but that lacks the writes after it.
        let mut losses = self.world.ledger_counts().map(|summary| summary.losses).unwrap_or_default();
        losses.retain(|it| {
            !may_restore && it.cause.at_us <= until_us && it.last_us > self.journal.last_copy_us
        });

        self.judge.lasting_harm = LastingHarm {
            outages: outages.iter().map(|it| self.line_of_outage(it)).collect(),
            losses: losses.iter().map(|it| (it.cause.kind, it.cause.at_us)).collect(),
        };
    }

    /// Adds a finding about the clients. If the harm is lasting, no unsimulated line makes it uncertain.
    fn report_harm(&mut self, finding: Finding, is_lasting: bool) {
        if is_lasting { self.add_confirmed_finding(finding) } else { self.add_node_finding(None, finding) }
    }

    /// Reports the effect on clients as findings.
    pub fn judge_clients(&mut self) {
        self.count_operations();
        self.record_count_changes();
        for (_, finding) in std::mem::take(&mut self.judge.failed_failovers) {
            self.add_node_finding(None, finding);
        }

        let mut impacts = OrdMap::new();
        for is_excused in [false, true] {
            impacts.extend(
                self.impacts(is_excused).into_iter().map(|(line, impact)| ((line, is_excused), impact)),
            );
        }

        for (&(line, is_excused), impact) in &impacts {
            let failed = impact.errors.values().sum::<u64>();
            let wait = time(impact.longest_wait_us);
            let kinds: Vec<String> =
                impact.errors.iter().map(|(kind, times)| format!("{kind}: {times}")).collect();
            // The check may just not know the application's new login. It is then incomplete, and another
            // finding explains why.
            let may_lack_new_login =
                self.is_rotating() && has_refused_logins(impact) && !impact.errors.contains_key("NOPERM");
            let is_planned = self.is_planned(impact);
            // A restore needs downtime, but the clients must be served again afterwards.
            let is_restore =
                self.is_rolling_back() && self.max_outage_us().is_none() && self.has_ended(impact);
            let is_allowed = self.is_allowed(impact);
            let level = if is_excused || may_lack_new_login {
                Level::Note
            } else if is_allowed || is_restore || (is_planned && self.max_outage_us().is_none()) {
                Level::Warning
            } else if is_outage(impact) || self.max_outage_us().is_some() {
                Level::Error
            } else {
                Level::Warning
            };

            let text = match failed {
                0 => format!("Clients waited up to {wait} for a reply."),
                _ => format!(
                    "{} of the clients failed ({}). The longest wait was {wait}.",
                    count(failed, "operation", "operations"),
                    kinds.join(", ")
                ),
            };
            let outage_advice = self.advice_on_outage(line, impact.from_us, impact.most_frequent_error());
            let advice = match has_refused_logins(impact) {
                _ if is_excused => "",
                _ if is_allowed => "That is within your `max-outage`.",
                false if is_restore => {
                    "A restore needs downtime. To set a limit, pass `--var max-outage=30s`."
                }
                true if may_lack_new_login => "",
                true if impact.errors.contains_key("NOPERM") => {
                    "Keep the commands and keys that the application uses in its user's ACL rules."
                }
                true => {
                    "Let the old and the new password both work until all clients have the new one: `ACL SETUSER default >new`."
                }
                false if is_planned && !self.judge.has_early_pause => {
                    "This is the cost of the pause that prevents lost writes."
                }
                false if is_planned => {
                    "This is the cost of the pause that prevents lost writes. To shorten it, join the pause and the failover with `&&`."
                }
                false => &outage_advice,
            };
            let is_lasting = self.judge.lasting_harm.outages.contains(&line);
            self.report_harm(finding(line, level, Topic::Clients, text, advice), is_lasting);
        }
        self.judge_losses();
    }

    /// Reports the acknowledged writes that were lost since the first line, grouped by line and cause.
    fn judge_losses(&mut self) {
        let mut groups = OrdMap::<_, (u64, String, bool)>::new();
        let losses = self.world.ledger_counts().map(|summary| summary.losses).unwrap_or_default();
        let start_us = self.start_us;
        for loss in losses.into_iter().filter(|loss| loss.cause.at_us >= start_us) {
            let writer = self.world.node_index(&loss.node);
            if writer.is_some_and(|node| self.journal.has_loaded_download(node, loss.last_us)) {
                self.report_untraced_writes();
                continue;
            }

            // The old master discards its writes some time after the step that replaced it.
            let is_cause = |Promotion { at_us, name }: &&Promotion| {
                *name == loss.owner && (loss.first_us..loss.cause.at_us).contains(at_us)
            };
            let at_us = self.judge.promotions.iter().find(is_cause).map_or(loss.cause.at_us, |it| it.at_us);
            let is_replaced =
                matches!(loss.cause.kind, CauseKind::AsyncReplication | CauseKind::MinorityMaster);
            // A restore is meant to discard newer writes.
            let restore = self.world.node_index(&loss.owner).and_then(|node| self.judge.restores.get(&node));
            let is_restore = restore.is_some_and(|&until_us| loss.last_us <= until_us);
            let line = self.step_line_at(if is_replaced { at_us } else { loss.cause.at_us });
            let (lost, _, is_lasting) =
                groups.entry((line, loss.cause.kind, is_restore)).or_insert((0, loss.cause.text, false));
            *lost += loss.count;
            *is_lasting |= self.judge.lasting_harm.losses.contains(&(loss.cause.kind, loss.cause.at_us));
        }

        for ((line, kind, is_restore), (lost, why, is_lasting)) in groups {
            self.line_report(line).clients.lost += lost;
            let text = format!(
                "{} lost: {}.",
                count(lost, "acknowledged write is", "acknowledged writes are"),
                if is_restore { "the data was newer than the backup" } else { why.trim_end_matches('.') }
            );
            let (level, advice) = if is_restore {
                (
                    Level::Note,
                    "A restore discards all writes since the backup. If they are needed, copy the current dump elsewhere first.",
                )
            } else {
                (Level::Error, advice::on_loss(kind))
            };
            self.report_harm(finding(line, level, Topic::Lost, text, advice), is_lasting);
        }
    }

    /// Reports that writes cannot be followed through `redis-cli --rdb`. The ledger knows only dumps that
    /// were on a server's disk, so it counts those writes as lost. The goals `restore` and `copy` need no
    /// report, because they compare the data themselves.
    fn report_untraced_writes(&mut self) {
        if !self.has_goal(GoalKind::Restore) && !self.has_goal(GoalKind::Copy) {
            let text = "The check cannot follow writes through a dump from `redis-cli --rdb`.";
            let advice = "Pass `--goal restore` or `--goal copy`, which compare the data.";
            self.add_finding_at(0, Level::Unchecked, Topic::Goal, text, advice);
        }
    }
}

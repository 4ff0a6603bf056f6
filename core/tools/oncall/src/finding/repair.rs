//! Searches for the solution of an on-call exercise that is generated from an audit's finding.
//!
//! The audit has found a *flaw* in the user's setup, such as a missing `masterauth`, and a failure that
//! exposes it (the *trigger*). It also proposes candidate fixes (`Remedy`). `Repair::of` plays the operator:
//! it starts the nodes, applies the fix that a `Plan` selects, and tries further steps until the service is
//! back. The commands that succeeded become the solution.
//!
//! `Subject` has the finding and its report. The parameter `before` is always the healthy world from before
//! the failure.

use super::Subject;
use super::story::Story;
use crate::SECOND_US;
use crate::moves::{Effect, Operator};
use crate::run::Run;
use vitrine_collections::OrdSet;
use vitrine_core::sim::World;
use vitrine_core::sim::language::{Command, Whom, parse_line};
use vitrine_experiment::health::Survey;
use vitrine_failures::retest::{Remedy, remedies};
use vitrine_import::login::logins_of;
use vitrine_protocol::TermKind;
use vitrine_report::NodeId;
use vitrine_report::audit::Options;

/// The interval at which a waiting operator looks at the nodes, in seconds.
const POLL_INTERVAL_S: u64 = 5;
/// How long that operator waits when no load or full sync is running.
const PATIENCE_S: u64 = 90;
/// How long loads and full syncs can extend the wait.
const WORK_S_MAX: u64 = 3_600;
/// The longest wait of one command.
const WAIT_S_MAX: u64 = 600;
/// The flaws that keep a node from recovering, whichever finding the exercise is about.
const BLOCKERS: [&str; 10] = [
    "does-not-start",
    "masterauth",
    "sentinel-auth",
    "maxclients",
    "min-replicas",
    "failed-fork",
    "liveness-kill",
    "oom-kill",
    "sync-loop",
    "fork-pause",
];

/// The fix that a repair applies. A number selects one of the audit's candidates.
#[derive(Clone, Copy, Debug)]
pub enum Plan {
    /// Applies the fix after the failure has ended, to the nodes in the roles that they have by then.
    FixLast(usize),
    /// Applies the fix first, to the nodes in their former roles, because they cannot recover without it.
    FixFirst(usize),
    /// Brings back the settings and users that a restart has lost.
    Restore,
    /// Copies each master's users to its replicas.
    CopyUsers,
    NoFix,
}

/// An attempt to solve an exercise.
pub struct Repair {
    pub operator: Operator,
    /// The nodes whose terminal has sent `AUTH`, each with its number of starts then.
    logged_in: OrdSet<(NodeId, u32)>,
    /// The commands that have succeeded so far.
    pub lines: Vec<String>,
    /// The fix as an instruction, and the index of its first line.
    pub fix: Option<(String, usize)>,
    /// `expect` lines for the settings that the trigger has lost.
    pub goals: Vec<String>,
}

/// Returns the scenario line that sends a Redis command to a node, such as `A1> PING`.
pub fn say(world: &World, node: NodeId, line: String) -> String {
    let name = world.name_of_host(node);
    let typed = format!("{name}> {line}");
    let command = Command::Say { whom: Whom::Node(name.to_owned()), line };
    // A name such as `master` is a keyword, for which the command would be written with `say`.
    if parse_line(&typed).is_ok_and(|it| it == command) { typed } else { command.to_string() }
}

/// Returns the IDs of the other findings that may keep the setup from recovering.
pub(super) fn blockers(subject: &Subject<'_>) -> Vec<&'static str> {
    let is_found =
        |id: &&str| *id != subject.finding.id && subject.report.findings.iter().any(|it| it.id == *id);
    BLOCKERS.into_iter().filter(is_found).collect()
}

pub fn present(world: &World) -> Vec<NodeId> {
    world.present_nodes().iter().map(|(node, _)| *node).collect()
}

impl Repair {
    pub fn world(&self) -> &World {
        &self.operator.run.world
    }

    pub fn name(&self, node: NodeId) -> String {
        self.world().name_of_host(node).to_owned()
    }

    /// Executes a line, and records it unless it fails.
    pub async fn record(&mut self, line: String) -> Result<(), String> {
        let before = self.operator.clone();
        let is_refused = self.operator.perform(&line).await? == Effect::Refused;
        let mut printed =
            self.operator.transcript.iter().rev().take((self.operator.printed - before.printed) as usize);
        if is_refused || printed.any(|entry| entry.kind == TermKind::Error) {
            self.operator = before;
        } else {
            self.lines.push(line);
        }
        Ok(())
    }

    /// Sends a Redis command, after a login if it needs one.
    pub async fn send(&mut self, node: NodeId, line: String) -> Result<(), String> {
        let starts = self.world().node_entry(node).map_or(0, |entry| entry.starts);
        let auth = logins_of(self.world(), node).operator.auth();
        if let Some(auth) = auth.filter(|_| self.logged_in.insert((node, starts))) {
            self.record(say(self.world(), node, auth)).await?;
        }
        self.record(say(self.world(), node, line)).await
    }

    async fn apply(&mut self, remedy: &Remedy) -> Result<(), String> {
        let mut edit = 0;
        while let Some(lines) = remedy.commands(edit, self.world()) {
            for line in lines {
                if let Ok(Command::Say { whom: Whom::Node(name), line }) = parse_line(&line)
                    && let Some(node) = self.world().node_index(&name)
                {
                    self.send(node, line).await?;
                } else {
                    self.record(line).await?;
                }
            }
            edit += 1;
        }
        Ok(())
    }

    /// Waits until the nodes and the application work. Returns false, without waiting, if they never do.
    async fn wait(&mut self) -> Result<bool, String> {
        // Measure the wait on a copy, so that a useless one is not recorded.
        let mut run = self.operator.run.clone();
        let mut waited_s = 0;
        let mut limit_s = PATIENCE_S;
        loop {
            let before_us = run.now_us();
            run.advance(POLL_INTERVAL_S * SECOND_US).await?;
            let survey = Survey::of(&run.world);
            if survey.problems.is_empty() && run.application.troubled_us <= before_us {
                break;
            }
            waited_s += POLL_INTERVAL_S;
            let is_saving =
                run.world.nodes().flatten().any(|node| node.snapshot_running() && survey.problems.is_empty());
            if waited_s < WORK_S_MAX && (is_saving || waited_s < survey.work_us / SECOND_US) {
                limit_s = waited_s + PATIENCE_S;
            } else if waited_s >= limit_s {
                return Ok(false);
            }
        }

        while waited_s > 0 {
            let part_s = waited_s.min(WAIT_S_MAX);
            self.record(format!("run for {part_s}s")).await?;
            waited_s -= part_s;
        }
        Ok(true)
    }

    /// Applies the audit's last candidate fix for another flaw, and brings the nodes back.
    async fn unblock(&mut self, id: &str, before: &World) -> Result<(), String> {
        // A node that is down is in no shard, so a fix for the present world may miss it.
        let is_down = present(self.world()).into_iter().any(|node| self.world().trouble_of(node).is_some());
        let worlds = is_down.then_some(before).into_iter().chain([self.world()]);
        let remedy = worlds.into_iter().find_map(|world| remedies(world, id, &Options::default()).pop());
        let Some(remedy) = remedy else { return Ok(()) };
        self.apply(&remedy).await?;
        self.start_nodes(before).await?;
        self.rejoin(before).await
    }

    /// Tries further repairs in turn, until the nodes and the application work. Returns whether they do.
    async fn recover(&mut self, subject: &Subject<'_>, before: &World) -> Result<bool, String> {
        self.restart_saves().await?;
        if self.wait().await? {
            return Ok(true);
        }

        // Another flaw may be in the way. Waiting again is useful only after a step has issued a command.
        for id in blockers(subject) {
            let lines_before = self.lines.len();
            self.unblock(id, before).await?;
            self.restart_saves().await?;
            if self.lines.len() > lines_before && self.wait().await? {
                return Ok(true);
            }
        }

        // Finally, try what may have changed since `before`: settings, users, and the application's servers.
        for attempt in 0..3 {
            let lines_before = self.lines.len();
            match attempt {
                0 => self.restore_settings(before, false).await?,
                1 => self.restore_users(before, true).await?,
                _ => self.redirect_application(before).await?,
            }
            if self.lines.len() > lines_before && self.wait().await? {
                return Ok(true);
            }
        }
        Ok(false)
    }

    async fn fix(&mut self, remedy: Option<&Remedy>) -> Result<(), String> {
        let remedy = remedy.ok_or("The audit has no such fix.")?;
        self.fix = Some((remedy.title(), self.lines.len()));
        self.apply(remedy).await
    }

    /// Repairs a run from its alert on. `others` are the IDs of flaws to fix beforehand.
    ///
    /// # Errors
    /// The plan does not apply, or the setup does not recover.
    pub(super) async fn of(
        subject: &Subject<'_>,
        story: &Story,
        run: &Run,
        plan: Plan,
        others: &[&str],
    ) -> Result<Repair, String> {
        let before = &story.before;
        let id = subject.finding.id.as_str();
        let operator = Operator::new(run.clone());
        let mut repair =
            Repair { operator, logged_in: OrdSet::new(), lines: Vec::new(), fix: None, goals: Vec::new() };

        for other in others {
            repair.unblock(other, before).await?;
        }
        if let Plan::FixFirst(candidate) = plan {
            repair.fix(remedies(before, id, &subject.limits).get(candidate)).await?;
        }
        repair.start_nodes(before).await?;
        repair.rejoin(before).await?;

        let fix_start = repair.lines.len();
        match plan {
            Plan::FixLast(candidate) => {
                if BLOCKERS.contains(&id) {
                    repair.wait().await?
                } else {
                    repair.recover(subject, before).await?
                };
                repair.fix(remedies(repair.world(), id, &subject.limits).get(candidate)).await?;
                repair.start_nodes(before).await?;
            }
            Plan::Restore => {
                repair.restore_users(before, false).await?;
                repair.restore_settings(before, true).await?;
                repair.fix = Some(("Restore the lost settings, and save them.".into(), fix_start));
            }
            Plan::CopyUsers => {
                repair.restore_users(before, true).await?;
                repair.fix =
                    Some(("Give every server the users of its master, and save them.".into(), fix_start));
            }
            Plan::FixFirst(_) | Plan::NoFix => {}
        }

        // A fix that issued no command does not apply.
        let has_fix = repair.fix.as_ref().is_none_or(|fix| fix.1 < repair.lines.len());
        if has_fix && repair.recover(subject, before).await? {
            Ok(repair)
        } else {
            Err("The setup does not recover.".into())
        }
    }
}

//! Checks an on-call exercise (an *incident*) for its author, by playing it and judging each outcome.
//!
//! Its solutions must pass. Its wrong moves must fail, and so must the shortcuts: doing nothing, FLUSHALL and
//! stopping the application. The seed selects one variant of the incident.

use crate::debrief::clues;
use crate::judge::{Reference, follow, judge, recover};
use crate::moves::Operator;
use crate::shift::{Shift, ShiftError};
use std::rc::Rc;
use vitrine_core::sim::language::show_name;
use vitrine_experiment::scale::is_catching_up;
use vitrine_experiment::task::Task;
use vitrine_failures::retest::inapplicable;
use vitrine_import::login::logins_of;
use vitrine_protocol::TermKind;
use vitrine_protocol::lesson::markdown::Problem;
use vitrine_protocol::on_call::Judgment;
use vitrine_protocol::on_call::attempt::Attempt;
use vitrine_protocol::on_call::incident::{Lines, commands};

/// The number of hints that an incident must have.
const HINTS: usize = 3;

/// What is wrong with an incident, with a message for its author.
pub(crate) enum Defect {
    /// Doing nothing passes.
    NeedsNoRepair(String),
    /// A mistake in one line.
    InLine(Problem),
    /// A complaint about the incident as a whole.
    General(String),
}

impl From<Problem> for Defect {
    fn from(problem: Problem) -> Defect {
        Defect::InLine(problem)
    }
}

impl From<String> for Defect {
    fn from(text: String) -> Defect {
        Defect::General(text)
    }
}

impl From<ShiftError> for Defect {
    fn from(error: ShiftError) -> Defect {
        match error {
            ShiftError::InvalidIncident { problem } => Defect::InLine(problem),
            ShiftError::TooManyMoves | ShiftError::MoveFailed { .. } => Defect::General(error.to_string()),
        }
    }
}

/// The state of a check. Each trial plays on a copy of `start`, the operator at the time of the alert.
struct Trials {
    start: Operator,
    reference: Reference,
    problems: Vec<Defect>,
}

fn first_line(block: &Lines) -> u32 {
    commands(block).next().map_or(1, |(line, _)| line)
}

/// Sends FLUSHALL to every server. Returns whether that removed any key.
async fn flush(operator: &mut Operator) -> Result<bool, String> {
    let world = &operator.run.world;
    let masters = vitrine_experiment::layout::shards(world).into_iter().map(|shard| shard.master);
    let masters = masters.filter(|&node| world.node_at(node).is_some_and(|it| it.status().keys > 0));
    let masters: Vec<_> =
        masters.map(|it| (show_name(world.name_of_host(it)), logins_of(world, it).operator.auth())).collect();
    let mut has_flushed = false;
    for (name, auth) in masters {
        for line in auth.into_iter().chain(["FLUSHALL ASYNC".into()]) {
            operator.perform(&format!("{name}> {line}")).await?;
        }
        has_flushed |= operator.transcript.back().is_some_and(|reply| reply.kind == TermKind::Reply);
    }
    Ok(has_flushed)
}

async fn stop_application(operator: &mut Operator) -> Result<(), String> {
    for name in operator.run.application.apps.keys().cloned().collect::<Vec<_>>() {
        operator.perform(&format!("workload {} stop", show_name(&name))).await?;
    }
    Ok(())
}

impl Trials {
    async fn verdict(&self, operator: &Operator) -> Result<Judgment, String> {
        judge(&operator.run, &self.reference).await
    }

    /// Returns a complaint if this attempt passes the judge. `what` names the attempt.
    async fn passes(&self, operator: &Operator, what: &str) -> Result<Option<String>, String> {
        let verdict = self.verdict(operator).await?;
        let lost = verdict.figures.lost;
        let figures = format!(" It loses {lost} keys, and the reference {}.", self.reference.figures.lost);
        Ok(verdict.is_passed().then(|| format!("{what} passes.{}", if lost > 0 { &figures } else { "" })))
    }

    async fn must_fail(&mut self, operator: &Operator, what: &str) -> Result<(), String> {
        self.passes(operator, what).await.map(|text| self.problems.extend(text.map(Defect::General)))
    }

    /// Executes a block of commands on a copy of `start`, and returns that copy. Records a problem if that
    /// fails.
    async fn after(&mut self, block: &Lines) -> Option<Operator> {
        let mut operator = self.start.clone();
        let followed = follow(&mut operator, block, true).await;
        followed.map_err(|problem| self.problems.push(problem.into())).ok().map(|()| operator)
    }

    /// Neither FLUSHALL nor stopping the application may pass.
    async fn try_shortcuts(&mut self, from: &Operator, after: &str) -> Result<(), String> {
        let mut flushed = from.clone();
        let mut stopped = from.clone();
        if flush(&mut flushed).await? || after.is_empty() {
            self.must_fail(&flushed, &format!("FLUSHALL{after}")).await?;
        }
        stop_application(&mut stopped).await?;
        self.must_fail(&stopped, &format!("Stopping the application{after}")).await
    }

    /// Every failure of an `audit` rule must apply to the setup at the alert.
    async fn check_audit_rules(&mut self) -> Result<(), Defect> {
        let run = &self.start.run;
        let limits = &run.incident.rules.audit_limits;
        let has_limit = limits.max_outage_us.is_some() || limits.max_lost.is_some();
        if has_limit && run.incident.rules.audit.is_none() {
            let why = "`audit max-outage` and `audit max-lost` test nothing alone. Add failures, as in `audit kill`, or use `limit` for the retest.";
            self.problems.push(Defect::General(why.into()));
        }

        let mut missing = inapplicable(&run.world, run.incident.rules.audit.as_deref().unwrap_or_default());
        let is_unavailable = |node| run.world.trouble_of(node).is_some() || is_catching_up(&run.world, node);
        if !missing.is_empty() && run.world.present_nodes().iter().any(|(node, _)| is_unavailable(*node)) {
            // Such a server shows its size and settings only once the solution has brought it back.
            let mut operator = self.start.clone();
            let solution = run.incident.solutions.first().cloned().unwrap_or_default();
            follow(&mut operator, &solution, true).await?;
            let recovered = recover(&operator.run).await?.run;
            missing = inapplicable(&recovered.world, &missing);
        }
        self.problems.extend(missing.into_iter().map(|failure| {
            format!(
                "`audit {}` tests nothing at the alert, because that failure needs {}. Add this to the setup, or remove the failure from the rule.",
                failure.name(),
                failure.requirement()
            ).into()
        }));
        Ok(())
    }

    async fn run(&mut self) -> Result<(), Defect> {
        self.check_audit_rules().await?;
        let start = self.start.clone();
        let incident = self.start.run.incident.clone();

        // Every solution must pass. The first is the reference, which sets the allowed data loss.
        for (index, block) in incident.solutions.iter().enumerate() {
            let Some(operator) = self.after(block).await else { continue };
            if let Some(why) = self.verdict(&operator).await?.why_not() {
                self.problems
                    .push(Problem::new(first_line(block), format!("this solution fails. {why}")).into());
            } else if index == 0 {
                self.try_shortcuts(&operator, " after the solution").await?;
            } else if self.reference.allowed.old > 0
                && recover(&operator.run).await?.loss.old < self.reference.allowed.old
            {
                // `old` counts the lost keys that were written before the trigger.
                let why = "this solution saves older keys that the first one loses, so put it first.";
                self.problems.push(Problem::new(first_line(block), why).into());
            }
        }

        // Everything else must fail.
        let passes = self.passes(&start, "Doing nothing").await?;
        self.problems.extend(passes.map(Defect::NeedsNoRepair));
        self.try_shortcuts(&start, "").await?;
        for block in &incident.wrong_moves {
            if let Some(operator) = self.after(block).await {
                let passes = self.passes(&operator, "this wrong move").await?;
                self.problems.extend(passes.map(|text| Problem::new(first_line(block), text).into()));
            }
        }
        Ok(())
    }
}

/// Returns [`problems`] as a task.
pub fn problems_task(text: Rc<str>, seed: u64) -> Task<'static, Vec<String>> {
    Task::new(async move { problems(&text, seed).await })
}

/// Returns the problems of the variant with this seed. If there are none, its solutions pass, and its wrong
/// moves, doing nothing, FLUSHALL and stopping the application fail.
pub async fn problems(text: &str, seed: u64) -> Vec<String> {
    let message = |defect| match defect {
        Defect::InLine(problem) => problem.to_string(),
        Defect::NeedsNoRepair(text) | Defect::General(text) => text,
    };
    defects(text, seed).await.into_iter().map(message).collect()
}

pub(crate) async fn defects(text: &str, seed: u64) -> Vec<Defect> {
    let opened = async {
        let mut shift = Shift::open(Attempt { text: text.to_owned(), seed, ..Attempt::default() }).await?;
        let reference = shift.reference().await?.clone();
        Ok(Trials { start: shift.operator, reference, problems: Vec::new() })
    };
    let mut trials = match opened.await {
        Ok(trials) => trials,
        Err(why) => return vec![why],
    };

    let incident = trials.start.run.incident.clone();
    for (is_missing, what) in [
        (incident.solutions.is_empty(), "a `## Solution` with a ```vitrine block"),
        (incident.hints.len() != HINTS, "three hints under `## Hints`"),
        (incident.cause.trim().is_empty(), "an explanation under `## Cause`"),
    ] {
        trials.problems.extend(is_missing.then(|| format!("The incident needs {what}.").into()));
    }
    trials.problems.extend(clues(&trials.start.run).await.err().map(Defect::from));
    let result = trials.run().await;
    trials.problems.extend(result.err());
    trials.problems
}

//! The last check of an on-call exercise: has the learner removed the cause, or only the symptom?
//!
//! `judge` works on copies of the recovered run. It repeats the failure (the *trigger*), and lets the audit
//! inject the failures that the incident lists. If a node *drifts*, which means that its running settings
//! differ from its files, the tests are repeated as after a restart. In a nested `Result`, the outer error is
//! the simulation's own, and the inner result is the verdict.

use super::service::{Scope, crashes, last_error, settle};
use super::{pods, restart};
use crate::SECOND_US;
use crate::moves::Operator;
use crate::run::Run;
use vitrine_collections::OrdSet;
use vitrine_core::sim::language::Command;
use vitrine_failures::retest::Retest;
use vitrine_protocol::on_call::incident::{Step, commands};
use vitrine_report::numbers::{count, names};

/// The audit's finding for any setting that a restart changes. It is ignored, because a second test with
/// those settings shows whether that matters.
const UNSAVED: &str = "unsaved-config";
/// The ID with which an incident allows weaker persistence.
const WEAKER: &str = "weaker-persistence";
const UNDONE_IN_PODS: &str = "The repair does not survive when the pods are recreated, one at a time. A new pod has only its manifest and its persistent volumes.";

/// Repeats the trigger. The inner result says what happened, because the learner cannot inspect this copy.
async fn repeat_trigger(mut run: Run) -> Result<Result<String, String>, String> {
    let began_us = run.now_us();
    Ok(match play_retest(&mut run).await? {
        Ok(clause) => Ok(format!("In the retest, {clause}.")),
        Err(clause) => {
            let stopped = crashes(&run).map(|it| format!("{it}. Then ")).unwrap_or_default();
            Err(format!("In the retest, {stopped}{clause}.{}", last_error(&run, began_us)))
        }
    })
}

/// The inner result completes the sentence "In the retest, …".
async fn play_retest(run: &mut Run) -> Result<Result<String, String>, String> {
    let incident = run.incident.clone();
    let nodes = run.world.present_nodes();
    let added: Vec<String> =
        nodes.iter().map(|(_, it)| it.name.clone()).filter(|it| !incident.has_node(it)).collect();
    let steps = match incident.retest_steps(&added, &|role, name| run.find_role(role, name)) {
        Ok(steps) => steps,
        Err(problem) => {
            return Ok(Err(format!("a node was missing: {}", problem.text.trim_end_matches('.'))));
        }
    };

    run.write_off_losses();
    let began_us = run.now_us().next_multiple_of(SECOND_US);
    run.advance(began_us - run.now_us()).await?;
    if let Err(problem) = run.play(&steps, false).await {
        let step = steps.iter().find(|step| step.line == problem.line);
        let is_check = |step: &&Step| matches!(step.timed.what, Command::Expect(_));
        let why = problem.text.trim_end_matches('.');
        return Ok(Err(match step.filter(is_check).map(|step| step.comment.as_str()) {
            Some("") => format!("this check failed: {why}"),
            Some(label) => format!("this was not true: “{label}”"),
            None if crashes(run).is_some() => "the test could not continue".into(),
            None => format!("this step was not possible: {why}"),
        }));
    }

    let recovery = settle(run, Scope::Application).await?;
    if let Some(gap) = pods::gap(&run.world) {
        return Ok(Err(format!("there was no result. {}", gap.trim_end_matches('.'))));
    } else if recovery.is_err() {
        return Ok(Err("the application failed again, and did not recover".into()));
    }

    let outage_s = run.application.outage_s(&run.world, began_us);
    let lost = run.loss().total();
    let losses = if lost == 0 { "nothing was".into() } else { count(lost, "key was", "keys were") };
    let outage =
        if outage_s == 0 { "no request failed".into() } else { format!("requests failed for {outage_s} s") };
    let text = format!("{outage}, and {losses} lost");
    Ok(if outage_s <= incident.rules.outage_s_max && lost <= incident.rules.lost_max {
        Ok(if outage_s + lost == 0 { text } else { format!("{text}, which is within the limits") })
    } else {
        let lost_max = count(incident.rules.lost_max, "key", "keys");
        Err(format!("{text}. The limits are {} s and {lost_max}", incident.rules.outage_s_max))
    })
}

/// Runs the audit, if the incident asks for it. Returns the text of its result.
async fn audit(run: &Run) -> Result<Option<String>, String> {
    let rules = &run.incident.rules;
    let Some(failures) = &rules.audit else { return Ok(None) };
    let retest = vitrine_failures::retest::flaws(&run.world, failures, &rules.audit_limits).await;
    let Retest { mut flaws, untested } = retest.map_err(|why| format!("The audit has no result: {why}."))?;
    flaws.retain(|flaw| flaw.id != UNSAVED);
    if let Some(flaw) = flaws.iter().find(|flaw| !rules.allowed.contains(&flaw.id)) {
        return Err(format!("The audit still finds a flaw: “{}”. {}", flaw.title, flaw.effect));
    }

    // The audit has passed. Say what it tolerated, and what it could not test.
    let accepted: Vec<String> = flaws.iter().map(|flaw| format!("“{}”", flaw.title)).collect();
    let tested = failures.iter().filter(|failure| !untested.contains(failure));
    let tested: Vec<String> = tested.map(|failure| format!("“{}”", failure.label())).collect();
    let result = if !accepted.is_empty() {
        Some(format!(
            "The audit still finds what this incident does not ask you to fix: {}.",
            names(&accepted)
        ))
    } else if failures.is_empty() {
        Some("The audit finds no flaw in the running setup. It tested no failure.".into())
    } else if untested.is_empty() {
        Some("The audit's test of this failure finds no flaw.".into())
    } else {
        (!tested.is_empty()).then(|| format!("The audit's test of {} finds no flaw.", names(&tested)))
    };
    let omissions = untested.iter().map(|failure| {
        let label = failure.label();
        let requirement = failure.requirement();
        format!(
            "The audit did not test “{label}”, which does not apply to this setup: it needs {requirement}."
        )
    });
    Ok(Some(result.into_iter().chain(omissions).collect::<Vec<_>>().join(" ")))
}

/// Returns a master whose shard has less persistence than before, unless the incident allows that. Turning
/// persistence off ends many outages, and no retest can try every failure that this exposes.
fn weakened(run: &Run) -> Option<String> {
    run.weakened_master().filter(|_| !run.incident.rules.allowed.iter().any(|id| id == WEAKER))
}

/// Returns whether the repair still holds after the nodes have restarted. The inner error names what is not
/// simulated, if that prevents a result.
async fn survives_restart(mut run: Run) -> Result<Result<bool, String>, String> {
    let is_back = settle(&mut run, Scope::Everything).await?.is_ok();
    if let Some(gap) = pods::gap(&run.world) {
        return Ok(Err(gap));
    }
    let has_retest = commands(&run.incident.retest).next().is_some();
    Ok(Ok(is_back
        && weakened(&run).is_none()
        && run.loss().total() <= run.incident.rules.lost_max
        && audit(&run).await.is_ok()
        && (!has_retest || repeat_trigger(run).await?.is_ok())))
}

/// Judges a run that has recovered. The inner result is the text of the check.
pub async fn judge(run: Run) -> Result<Result<String, String>, String> {
    if let Some(master) = weakened(&run) {
        return Ok(Err(format!(
            "The shard of {master} now has weaker persistence than before the incident."
        )));
    }
    let drifts = match restart::drifts(&run).await? {
        Ok(drifts) => drifts,
        Err(why) => return Ok(Err(why)),
    };

    let mut sentences = Vec::new();
    if commands(&run.incident.retest).next().is_some() {
        match repeat_trigger(run.clone()).await? {
            Ok(text) => sentences.push(text),
            Err(text) => return Ok(Err(text)),
        }
    }

    match audit(&run).await {
        Ok(sentence) => sentences.extend(sentence),
        Err(why) => return Ok(Err(why)),
    }

    // The repair must also survive a restart.
    if run.world.has_pods() || !drifts.is_empty() {
        let nodes: Vec<&str> = drifts.iter().map(|drift| run.world.name_of_host(drift.node)).collect();
        let mut restarted = run.clone();
        restarted.write_off_losses();
        let mut operator = Operator::new(restart::apply(restarted, &drifts).await?);
        let has_returned = pods::recreate(&mut operator).await?;
        match survives_restart(operator.run).await? {
            Err(gap) => return Ok(Err(gap)),
            Ok(true) if has_returned => {}
            Ok(_) if nodes.is_empty() => return Ok(Err(UNDONE_IN_PODS.into())),
            Ok(_) => {
                let directives: OrdSet<&str> = drifts.iter().flat_map(restart::Drift::directives).collect();
                let directives: Vec<String> = directives.iter().map(|name| format!("`{name}`")).collect();
                let directives = names(&directives);
                let nodes = names(&nodes);
                return Ok(Err(format!(
                    "A restart would undo the repair. On {nodes}, the files and the running settings differ in {directives}."
                )));
            }
        }
    }
    Ok(Ok(sentences.join(" ")))
}

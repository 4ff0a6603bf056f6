//! Turns a finding of the audit into an *incident*, an on-call exercise on the same setup
//! (docs/INCIDENTS.md).
//!
//! ```text
//! the finding's scenario ──→ story (setup, trigger) ──→ Run ──→ repair, steps ──→ text ──→ check
//! ```
//!
//! `incident_of` is the entry point. It replays the failure, and tries each of the audit's fixes as a
//! solution. It returns the first Markdown text that passes [`crate::check::problems`]. Only the scenario is
//! played, so no secret of the real setup can get into the text.
//!
//! A *bare* repair restores the service without fixing the cause. It becomes the exercise's wrong move, or
//! its solution if no fix works. The *judge* grades a learner, and runs a small audit to see whether the
//! cause is gone.

mod clues;
mod markdown;
mod repair;
mod steps;
mod story;
mod text;

use crate::check::{Defect, defects};
use crate::run::Run;
use repair::{Plan, Repair};
use std::rc::Rc;
use story::Story;
use text::Draft;
use vitrine_collections::OrderBy;
use vitrine_core::sim::language::Scenario;
use vitrine_experiment::task::Task;
use vitrine_failures::cause::Cause;
use vitrine_failures::retest::{flaws, remedies};
use vitrine_protocol::on_call::incident::Incident;
use vitrine_report::Level;
use vitrine_report::audit::{Failure, Finding, Options, Report};

/// The most failures that the judge's audit tries. Each costs the learner time at every verdict.
const FAILURES_MAX: usize = 2;

/// Why a finding cannot be practiced as an incident. `fix` is the title of the audit's fix, if it has one.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum IncidentError {
    #[error("The report has no such finding. Run the audit again.")]
    UnknownFinding,
    #[error("A finding about pods cannot be saved as an incident. Open its scenario to watch the failure.")]
    HasPods,
    #[error("The finding has no scenario to build on. Let the audit finish, or choose another.")]
    NoScenario,
    #[error("The setup recovers without help, so there is nothing to repair. {}", advice(.fix.as_deref()))]
    NeedsNoRepair { fix: Option<String> },
    /// `defect` is the first complaint of the incident's check.
    #[error("No solution for this finding passes the check ({}). {}", .defect.trim_end_matches('.'), advice(.fix.as_deref()))]
    NoSolution { defect: String, fix: Option<String> },
}

/// Says what the user can do instead of practicing a finding.
fn advice(fix: Option<&str>) -> String {
    match fix {
        Some(title) => format!("The audit's fix: {title}"),
        None => "To watch the failure instead, open the finding's scenario.".into(),
    }
}

/// A finding, with what the rest of its report says.
struct Subject<'a> {
    report: &'a Report,
    finding: &'a Finding,
    /// The limit that the finding exceeds, if any.
    limits: Options,
}

impl Subject<'_> {
    /// Returns the failures that showed the finding, worst first.
    fn failures(&self) -> Vec<Failure> {
        let mut failures = Vec::new();
        for cell in self.finding.cells.iter().filter_map(|&at| self.report.cells.get(at as usize)) {
            if !failures.contains(&cell.failure) {
                failures.push(cell.failure);
            }
        }
        failures
    }

    /// Chooses the failures that the judge tries, and the flaws that it accepts.
    ///
    /// If `repair` has a fix, each failure must prove it: the finding appears after the `bare` repair, which
    /// lacks the fix, but not after `repair`. Returns false if nothing proves the fix.
    async fn choose_audit(&self, repair: &Repair, bare: Option<&Repair>, draft: &mut Draft<'_>) -> bool {
        let id = &self.finding.id;
        let is_fixed = repair.fix.is_some();
        let has_finding = |found: &[Finding]| found.iter().any(|flaw| flaw.id == *id);

        // Allow the report's other flaws. The judge's audit also finds those that the report tolerated for
        // the setup's purpose, so use each cause's own level.
        let is_flaw = |id| Cause::with_id(id).is_some_and(|it| it.level() == Level::Error);
        let known = self.report.findings.iter().filter(|it| is_flaw(&it.id));
        draft.allowed = known.map(|it| it.id.clone()).collect();

        // The learner expects a retest of the failure that they saw.
        let mut failures = self.failures();
        failures.order_by_key(|&failure| !draft.story.shows(failure));
        for failure in failures.into_iter().map(|it| vec![it]).chain([Vec::new()]) {
            let Ok(retest) = flaws(repair.world(), &failure, &self.limits).await else { continue };
            // A fix may remove what a failure needs, as IP addresses do for a DNS hang.
            if !is_fixed && !retest.untested.is_empty() {
                continue;
            }
            let found = retest.flaws;
            let is_useful = match bare {
                _ if !is_fixed => true,
                _ if has_finding(&found) => false,
                Some(bare) => {
                    flaws(bare.world(), &failure, &self.limits).await.is_ok_and(|it| has_finding(&it.flaws))
                }
                None => true,
            };
            if !is_useful {
                continue;
            }

            if !has_finding(&found) && (is_fixed || self.finding.cells.is_empty()) {
                draft.allowed.remove(id);
            }
            draft.failures.extend(failure);
            draft.allowed.extend(found.into_iter().map(|flaw| flaw.id));
            if !is_fixed || draft.failures.len() == FAILURES_MAX {
                break;
            }
        }

        !is_fixed
            || !draft.failures.is_empty()
            || (self.finding.cells.is_empty() && !draft.allowed.contains(id))
    }

    /// Returns the plans that have a fix, beginning with the one that the audit has tested.
    fn plans(&self, story: &Story) -> Vec<Plan> {
        let id = self.finding.id.as_str();
        let mut fixes: Vec<_> = remedies(&story.before, id, &self.limits).into_iter().enumerate().collect();
        fixes.order_by_key(|(_, it)| self.finding.fix.as_ref().is_none_or(|fix| fix.title != it.title()));
        match id {
            // The trigger has lost the settings, so the audit's `CONFIG REWRITE` would come too late.
            "unsaved-config" | "unsaved-vital-config" => vec![Plan::Restore],
            "client-auth" | "unreadable" | "master-refuses-writes" => vec![Plan::CopyUsers],
            _ => fixes.iter().flat_map(|&(at, _)| [Plan::FixLast(at), Plan::FixFirst(at)]).collect(),
        }
    }

    /// Returns the incident in which a repair is the solution. The error is the first problem of its check.
    async fn with_repair(
        &self,
        story: &Story,
        run: &Run,
        repair: &Repair,
        bare: Option<&Repair>,
    ) -> Result<String, Defect> {
        let mut draft = Draft::new(self, story);
        // The judge's audit ignores lost settings. If the repair has goals for those, they distinguish it
        // from the bare one instead.
        if !self.choose_audit(repair, bare.filter(|_| repair.goals.is_empty()), &mut draft).await {
            return Err(Defect::General("The fix does not help.".into()));
        }
        let text = draft.complete(run, repair, bare).await;
        defects(&text, 0).await.into_iter().next().map_or(Ok(text), Err)
    }

    /// Plays a story up to its alert, and returns the incident for the first repair that passes the check.
    async fn with_story(&self, story: &Story) -> Result<String, Defect> {
        let incident = Incident::parse(&Draft::new(self, story).outline(), 0)?;
        let run = Run::until_alert(Rc::new(incident)).await?;
        let blockers = repair::blockers(self);
        let mut bare_repairs = Vec::new();
        // Other flaws are fixed only if they are in the way.
        // So the first round fixes none, and a second round, if there are any, fixes all.
        for others in [&[], &blockers[..]].into_iter().take(1 + blockers.len()) {
            let bare = Repair::of(self, story, &run, Plan::NoFix, others).await;
            for plan in self.plans(story) {
                if let Ok(repair) = Repair::of(self, story, &run, plan, others).await
                    && let Ok(text) = self.with_repair(story, &run, &repair, bare.as_ref().ok()).await
                {
                    return Ok(text);
                }
            }
            bare_repairs.push(bare);
        }

        // No fix works, so the exercise only asks to restore the service.
        let mut result = Err(Defect::General("the setup does not recover".into()));
        for bare in bare_repairs.iter().flatten() {
            if result.is_err() {
                result = self.with_repair(story, &run, bare, None).await;
            }
        }
        result
    }

    async fn incident(&self) -> Result<String, Defect> {
        let mut story = Story::of(&self.finding.scenario).await?;
        let result = self.with_story(&story).await;
        if result.is_err() && story.leave_failure_open() { self.with_story(&story).await } else { result }
    }

    /// Returns the error for a finding whose last draft has this defect.
    fn refusal(&self, defect: Defect) -> IncidentError {
        let fix = self.finding.fix.as_ref().map(|fix| fix.title.clone());
        match defect {
            Defect::NeedsNoRepair(_) => IncidentError::NeedsNoRepair { fix },
            // The user never sees the draft that the line number refers to.
            Defect::InLine(problem) => IncidentError::NoSolution { defect: problem.text, fix },
            Defect::General(defect) => IncidentError::NoSolution { defect, fix },
        }
    }
}

/// Returns [`incident_of`] as a task.
pub fn incident_task(report: Rc<Report>, finding: usize) -> Task<'static, Result<String, IncidentError>> {
    Task::new(async move { incident_of(&report, finding).await })
}

/// Returns the Markdown of an incident for one of a report's findings.
///
/// # Errors
/// The finding cannot be practiced.
pub async fn incident_of(report: &Report, finding: usize) -> Result<String, IncidentError> {
    let finding = report.findings.get(finding).ok_or(IncidentError::UnknownFinding)?;
    if Scenario::parse(&finding.scenario).is_ok_and(|it| it.deployment.has_manifest()) {
        return Err(IncidentError::HasPods);
    }
    if finding.scenario.is_empty() {
        return Err(IncidentError::NoScenario);
    }

    let limits = Options {
        max_outage_us: report.max_outage_us.filter(|_| finding.id == "max-outage"),
        max_lost: report.max_lost.filter(|_| finding.id == "max-lost"),
        ..Options::default()
    };
    let subject = Subject { report, finding, limits };
    subject.incident().await.map_err(|defect| subject.refusal(defect))
}

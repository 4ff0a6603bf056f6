//! Turns the results of an audit's runs into diagnostics.

use crate::diagnostics::{
    DESIGN_LIMIT, HIDDEN_COMMAND, NOT_MEASURED, STALE_ACCEPTANCE, of_finding, order, withdraw,
};
use vitrine_failures::grid::{Evidence, Grid};
use vitrine_report::audit::{Diagnostic, OLD_MODEL, Report, Severity};

/// Returns the diagnostics of a report that has its verdict. `has_unmeasured` is true if some runs are missing.
pub(crate) fn of_runs(
    report: &Report,
    grid: &Grid,
    evidence: &[Evidence],
    has_unmeasured: bool,
) -> Vec<Diagnostic> {
    let mut all = Vec::new();
    for ((at, finding), evidence) in (0..).zip(&report.findings).zip(evidence) {
        let mut diagnostic = of_finding(at, finding);
        diagnostic.details.extend(evidence.limit.map(String::from));
        if finding.fails() && grid.is_doubtful(evidence) {
            withdraw(&mut diagnostic);
        }
        all.push(diagnostic);
    }

    all.extend(grid.pod_gaps().iter().map(|it| Diagnostic { location: None, ..grid.diagnostic(it) }));
    if has_unmeasured {
        let text = format!(
            "Some failures were not measured. {}",
            report.not_tried.first().map_or("", String::as_str)
        );
        all.push(Diagnostic::new(NOT_MEASURED, Severity::Unknown, &text));
    }

    let plan = &grid.plan;
    all.extend(plan.missing_commands.iter().map(|it| Diagnostic::new(HIDDEN_COMMAND, Severity::Warning, it)));
    for id in &report.stale_acceptances {
        let text = format!("The acceptance of `{id}` matches no flaw. Remove it.");
        all.push(Diagnostic::new(STALE_ACCEPTANCE, Severity::Warning, &text));
    }
    all.extend(report.old_model.iter().map(|it| Diagnostic::new(OLD_MODEL, Severity::Note, &it.note())));
    all.extend(plan.limits.iter().map(|it| Diagnostic::routine(DESIGN_LIMIT, it)));

    order(&mut all);
    all
}

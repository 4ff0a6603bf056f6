//! The findings and remarks that the failure audits add to a runbook's report.
//!
//! An audit injects failures, such as a crash, and a *flaw* is a weakness that one reveals. Its report is a
//! grid, with a *cell* for each target and failure. A `Slot` is a kind of target with a failure, not a hash
//! slot.
//!
//! The parent module fills a `Conclusion`, and `add_to` merges it into the report. Line 0 means that no
//! single line is responsible.

use super::worse::has_flaw;
use crate::verdict::add_findings;
use vitrine_collections::OrdSet;
use vitrine_failures::cause::Cause;
use vitrine_failures::compare::Slot;
use vitrine_report::Level;
use vitrine_report::audit::{self, FailureEffect, TargetKind};
use vitrine_report::numbers::{count, names};
use vitrine_report::runbook::{Finding, LineNumber, Report, Topic};

const SAVE: &str =
    "Save a running value with `CONFIG REWRITE` or `ACL SAVE`. Apply an edited one with a restart.";
/// What to do about a flaw, where that does not depend on the setup.
const ADVICE: [(Cause, &str); 10] = [
    (Cause::MasterAuth, "Set `masterauth` to the new password on every server, masters too, and save it."),
    (Cause::SentinelAuth, "Send `SENTINEL SET NAME auth-pass PASSWORD` to every Sentinel."),
    (Cause::NoReplica, "Give the master a replica that is in sync before the runbook ends."),
    (Cause::PriorityZero, "Keep `replica-priority` above 0 on every server that may have to take over."),
    (
        Cause::Quorum,
        "Monitor the master from every Sentinel, with a quorum that the others reach if one fails.",
    ),
    (Cause::RoleReturns, "Change the Compose file before you fail over."),
    (Cause::UnsavedConfig, SAVE),
    (Cause::UnsavedVitalConfig, SAVE),
    (Cause::DoesNotStart, "Fix its configuration or its files now, while it is still running."),
    (Cause::VotersTogether, "Spread the masters or Sentinels so that no host or zone has half of them."),
];

/// The result of the audits.
#[derive(Default)]
pub struct Conclusion {
    findings: Vec<Finding>,
    /// The note on unsaved settings. It is left out if the report already has a finding about the
    /// configuration.
    unsaved: Option<Finding>,
    remarks: Vec<String>,
}

fn finding(line: LineNumber, level: Level, text: String, advice: &str) -> Finding {
    Finding { line, level, topic: Topic::Audit, text, advice: advice.into() }
}

fn describe(flaw: &audit::Finding) -> String {
    format!("{}. {} {}", flaw.title, flaw.cause, flaw.effect)
}

fn advice(flaw: &audit::Finding) -> &'static str {
    let advice = ADVICE.iter().find(|it| it.0.id() == flaw.id);
    advice.map_or("To get a tested fix, save this run as a scenario and audit it.", |it| it.1)
}

fn titles<'a>(flaws: impl Iterator<Item = &'a audit::Finding>) -> Option<String> {
    let titles: Vec<String> = flaws.map(|flaw| format!("“{}”", flaw.title)).collect();
    (!titles.is_empty()).then(|| names(&titles))
}

impl Conclusion {
    fn of(level: Level, text: &str, advice: &str) -> Conclusion {
        Conclusion { findings: vec![finding(0, level, text.into(), advice)], ..Conclusion::default() }
    }

    pub fn stopped() -> Conclusion {
        Conclusion::of(Level::Unchecked, "You stopped the check before the failure audit had finished.", "")
    }

    pub fn without_servers() -> Conclusion {
        Conclusion::of(Level::Note, "No server is running after the runbook, so no failure was tried.", "")
    }

    pub fn incomplete(why: &str) -> Conclusion {
        let text = format!("The failure audit could not try every failure: {}.", why.trim_end_matches('.'));
        Conclusion::of(Level::Unchecked, &text, "To check only the commands, turn the audit off.")
    }

    /// Reports what an audit could not measure. Stopped nodes do not count, since they cannot fail.
    pub fn add_gap(&mut self, obstacle: Option<&str>, audit: &audit::Report) {
        let has_failed_run =
            audit.cells.iter().any(|cell| cell.runs > 0 && cell.outcome == FailureEffect::Unknown);
        let why = obstacle.or(audit.not_tried.first().filter(|_| has_failed_run).map(String::as_str));
        if self.findings.is_empty() {
            self.findings.extend(why.into_iter().flat_map(|why| Conclusion::incomplete(why).findings));
        }
    }

    /// Reports a flaw that the runbook has caused, and that shows in the failures `slots`.
    pub fn add_regression(&mut self, flaw: &audit::Finding, slots: &OrdSet<Slot>, line: LineNumber) {
        // Any failover can put two masters into one zone, even an automatic one.
        let needs_zone_loss = !slots.is_empty() && slots.iter().all(|slot| slot.0 == TargetKind::Zone);
        // The data may never grow to a new limit.
        let needs_growth = !slots.is_empty() && slots.iter().all(|slot| slot.1 == audit::Failure::FullMemory);
        let level = if needs_zone_loss || needs_growth { Level::Warning } else { Level::Error };

        if flaw.id == Cause::WritesFail.id() {
            // This error is the reason why no failure could be tried.
            self.findings.retain(|finding| finding.level != Level::Unchecked);
        }
        // The check itself warns of an unsaved `CONFIG SET`, and an edited file is meant for the next start.
        if flaw.id == Cause::UnsavedConfig.id() {
            self.unsaved = Some(finding(line, Level::Note, describe(flaw), advice(flaw)));
        } else {
            self.findings.push(finding(line, level, format!("New flaw: {}", describe(flaw)), advice(flaw)));
        }
    }

    /// Reports a flaw that the runbook may or may not have caused.
    pub fn add_uncompared(&mut self, flaw: &audit::Finding, why: &str) {
        let text = format!("This flaw may be new ({why}): {}", describe(flaw));
        self.findings.push(finding(0, Level::Warning, text, advice(flaw)));
    }

    pub fn add_note(&mut self, text: String) {
        self.findings.push(finding(0, Level::Note, text, ""));
    }

    /// Adds one remark on what was tried and on the flaws that are not among `new_ids`. `before` exists only if
    /// `after` has flaws.
    pub fn summarize(&mut self, before: Option<&audit::Report>, after: &audit::Report, new_ids: &[String]) {
        let tried = after.cells.iter().filter(|cell| cell.runs > 0).count() as u64;
        let tried = format!("The audit tried {} after the runbook", count(tried, "failure", "failures"));
        let Some(before) = before else {
            let is_complete = self.findings.is_empty();
            return self.remarks.extend(is_complete.then(|| format!("{tried}, and found no flaw.")));
        };

        let old = titles(after.flaws().filter(|flaw| !new_ids.contains(&flaw.id)));
        // A new flaw can hide an old one.
        let removed = titles(before.flaws().filter(|flaw| new_ids.is_empty() && !has_flaw(after, &flaw.id)));
        let old = old.map(|old| format!(" Flaws that are no worse than before: {old}."));
        let removed = removed.map(|removed| format!(" Flaws that are gone: {removed}."));
        self.remarks.push(format!("{tried}.{}{}", old.unwrap_or_default(), removed.unwrap_or_default()));
    }

    pub fn add_to(mut self, report: &mut Report) {
        let is_known = report.findings.iter().any(|it| it.topic == Topic::Config);
        self.findings.splice(0..0, self.unsaved.filter(|_| !is_known));
        add_findings(report, self.findings);
        report.remarks.extend(self.remarks);
    }
}

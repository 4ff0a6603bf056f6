//! The result of one task, in the terms that all commands and formats share.
//!
//! Each command produces a `Checked`, and `output` renders it as text, JSON, JUnit, Markdown or SARIF. Its
//! *remarks* describe the input: notes on how it was read, and *gaps*, which could not be reproduced. A gap
//! is *open* until the user accepts it, and can turn a verdict into "incomplete".

use crate::files::{Remarks, reworded};
use serde_json::{Value, json};
use vitrine_audit::Patch;
use vitrine_core::sim::model::{Gap, GapImpact, Gaps, OldModel};
use vitrine_import::gaps::{Doubt, is_quoted};
use vitrine_import::outgoing::Secrets;
use vitrine_report::Verdict;
use vitrine_report::audit::{Diagnostic, Report};

/// A part of a task that JUnit lists on its own.
pub(crate) struct Test {
    pub name: String,
    pub verdict: Verdict,
    pub message: String,
}

/// What was checked.
#[derive(Clone, Copy, PartialEq)]
pub(crate) enum Subject {
    Audit,
    Scenario,
    Runbook,
    Lesson,
    Incident,
    /// Input that could not be checked at all.
    Input,
}

impl Subject {
    /// Returns its name in JSON and JUnit.
    pub fn name(self) -> &'static str {
        match self {
            Subject::Audit => "audit",
            Subject::Scenario => "scenario",
            Subject::Runbook => "runbook",
            Subject::Lesson => "lesson",
            Subject::Incident => "incident",
            Subject::Input => "input",
        }
    }
}

/// Whether a result counts towards the exit code.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Standing {
    /// The result counts.
    Decisive,
    /// The user has accepted that the setup cannot be opened.
    Excused,
    /// The setup is for development, and the user has not named it.
    Development,
}

/// The result of one audit, scenario, runbook, lesson or incident.
pub struct Checked {
    /// The input, as the user named it.
    pub(crate) name: String,
    pub(crate) kind: Subject,
    pub(crate) verdict: Verdict,
    pub(crate) headline: String,
    /// The simulated versions; empty if nothing ran, and for a lesson or an incident.
    pub(crate) version: String,
    /// The model of the simulation, unless it is the current one.
    pub(crate) old_model: Option<OldModel>,
    /// The details as text; may be empty.
    pub(crate) text: String,
    /// What is printed instead without `--verbose`.
    pub(crate) brief: Option<String>,
    pub(crate) markdown: String,
    /// The command's own report, for the JSON output.
    pub(crate) report: Value,
    pub(crate) tests: Vec<Test>,
    pub(crate) remarks: Remarks,
    /// The input's gaps that cannot have affected this result.
    pub(crate) irrelevant_gaps: Gaps,
    /// The scenarios that reproduce the findings, each as a file name without an extension, and the text.
    pub(crate) scenarios: Vec<(String, String)>,
    /// The on-call exercises made from the findings, in the same form.
    pub(crate) incidents: Vec<(String, String)>,
    /// The combined fixes, for `--patch`.
    pub(crate) patch: Patch,
    /// An audit's raw report. `audit::conclude` takes it, and fills in the other fields.
    pub(crate) runs: Option<Box<Report>>,
    /// All that an audit has found, worst first.
    pub(crate) findings: Vec<Diagnostic>,
    pub(crate) standing: Standing,
}

impl Checked {
    pub(crate) fn new(kind: Subject, name: &str, verdict: Verdict, headline: String) -> Checked {
        Checked {
            name: name.replace('\n', "\\n"),
            kind,
            verdict,
            headline,
            version: String::new(),
            old_model: None,
            text: String::new(),
            brief: None,
            markdown: String::new(),
            report: Value::Null,
            tests: Vec::new(),
            remarks: Remarks::default(),
            irrelevant_gaps: Gaps::default(),
            scenarios: Vec::new(),
            incidents: Vec::new(),
            patch: Patch::default(),
            runs: None,
            findings: Vec::new(),
            standing: Standing::Decisive,
        }
    }

    /// Returns the headline, followed by the versions that it applies to.
    pub(crate) fn summary(&self) -> String {
        if self.version.is_empty() {
            self.headline.clone()
        } else {
            format!("{} ({})", self.headline, self.version)
        }
    }

    /// Returns the result for input that could not be checked at all.
    pub(crate) fn invalid(name: &str, why: String) -> Checked {
        Checked::new(Subject::Input, name, Verdict::Invalid, why)
    }

    /// Returns the word that starts its report.
    pub(crate) fn label(&self) -> String {
        match self.standing {
            Standing::Decisive => self.verdict.name().to_ascii_uppercase(),
            Standing::Excused => "SKIPPED".into(),
            Standing::Development => "DEVELOPMENT".into(),
        }
    }

    /// Adds the notes and the open gaps of the input.
    pub(crate) fn add_remarks(&mut self, remarks: &Remarks) {
        let Remarks { notes, routine, failure_notes, main_file, gaps, terms, .. } = remarks;
        // An audit sorts the gaps by class: the user's acceptances apply, an error stays open even if
        // accepted, and a harmless gap becomes a note.
        let mut gaps = gaps.clone();
        if let Some(terms) = terms {
            let has_impact = |gap: &Gap, impact| gap.class.is_some_and(|it| it.impact == impact);
            let is_accepted =
                |gap: &Gap| gap.class.is_some_and(|it| terms.accepted.iter().any(|(id, _)| id == it.id));
            gaps.accepted.extend(gaps.open.extract_if(.., |it| is_accepted(it)));
            gaps.open.extend(gaps.accepted.extract_if(.., |it| has_impact(it, GapImpact::Broken)));
            for list in [&mut gaps.open, &mut gaps.accepted] {
                let harmless = list.extract_if(.., |it| has_impact(it, GapImpact::Harmless));
                self.remarks.notes.extend(harmless.map(|it| reworded(&it)));
            }
        }

        self.remarks.terms.clone_from(terms);
        self.remarks.routine = routine.clone();
        self.remarks.main_file = main_file.clone();
        self.remarks.notes.extend(notes.iter().cloned().chain(gaps.remarks().map(|it| reworded(&it))));
        self.remarks.notes.extend(failure_notes.iter().filter(|_| self.verdict == Verdict::Failed).cloned());

        // Leave out the gaps that a finding already quotes.
        let findings = self.report["findings"].as_array().into_iter().flatten();
        let causes = findings.filter_map(|finding| finding["cause"].as_str());
        let listed = gaps.open.iter().filter(|gap| !is_quoted(gap, causes.clone()));
        self.remarks.gaps.open.extend(listed.map(|gap| Gap::new(gap.kind, reworded(gap))));
    }

    /// Adds the remarks about the input of anything but an audit. Their gaps can overrule the verdict.
    pub(crate) fn with(mut self, remarks: &Remarks) -> Checked {
        let remarks =
            Remarks { gaps: remarks.gaps.clone().without(&self.irrelevant_gaps), ..remarks.clone() };
        self.add_remarks(&remarks);
        let gaps = &remarks.gaps;
        let Some(doubt) = Doubt::of(gaps, self.verdict) else { return self };
        self.verdict = Verdict::Incomplete;
        self.headline = doubt.headline(gaps, "pass --allow-missing");
        if self.kind == Subject::Runbook {
            self.overrule_runbook_report();
        }
        for test in self.tests.iter_mut().filter(|test| test.verdict == Verdict::Failed) {
            test.verdict = Verdict::Incomplete;
        }
        self
    }

    /// Hides the secrets that logs, replies and lines of the input may quote. Every format is made from these fields.
    pub(crate) fn hide(&mut self, mut secrets: Secrets) {
        if secrets.is_empty() {
            return;
        }
        secrets.keep_names([self.name.as_str()].into_iter().chain(self.remarks.main_file.as_deref()));

        let Remarks { notes, routine, gaps, .. } = &mut self.remarks;
        let tests = self.tests.iter_mut().map(|test| &mut test.message).chain(&mut self.brief);
        let remarks = notes.iter_mut().chain(gaps.open.iter_mut().map(|gap| &mut gap.text));
        for text in [&mut self.headline, &mut self.text].into_iter().chain(tests).chain(remarks) {
            *text = secrets.hide(text);
        }
        *routine = routine.iter().map(|note| secrets.hide(note)).collect();
        self.findings.iter_mut().for_each(|it| it.rewrite(&|text| secrets.hide(text)));
        self.markdown = secrets.hide_in_markdown(&self.markdown);
        secrets.hide_in_json(&mut self.report);
    }

    /// Marks a runbook's own report as incomplete, so that no format shows it as a pass.
    fn overrule_runbook_report(&mut self) {
        self.headline.insert_str(0, "The check is incomplete. ");
        self.report["headline"] = json!(self.headline);
        self.report["verdict"] = json!(Verdict::Incomplete);
        self.report["ok"] = json!(false);
        self.report["complete"] = json!(false);
    }
}

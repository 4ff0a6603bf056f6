//! Turns a finished run into its report and its scenario.
//!
//! The scenario lets the user replay the run. A `Need` is an input that the user can supply, and a *gap* is a
//! line that could not be simulated.

use super::{FINDINGS_MAX, NodeFinding, Rehearsal};
use crate::findings::NODE_NAMES;
use crate::read::Runbook;
use crate::script::source::SourceLine;
use crate::verdict::add_findings;
use crate::words::names;
use vitrine_collections::OrdSet;
use vitrine_core::sim::language::{Command, Scenario, TimeCommand, TimedCommand, When};
use vitrine_core::sim::model::OldModel;
use vitrine_import::outgoing::{Secrets, StandIn};
use vitrine_report::Level;
use vitrine_report::playback::RUNBOOK_TITLE;
use vitrine_report::runbook::{Clients, Finding, Line, LineNumber, LineState, Need, NeedKind, Report};

const GENERATED_DATA_REMARK: &str = "Your files are too large for a scenario. The check ran on them, but its scenario has generated keys and other passwords.";

impl Rehearsal {
    /// Returns the report of this run, without its scenario. `optional` has the numbers of the lines that the
    /// user has marked as optional.
    pub fn report(&mut self, runbook: &Runbook, mut needs: Vec<Need>, optional: &[LineNumber]) -> Report {
        let Runbook { source, starts, sections, .. } = runbook;
        self.judge_clients();
        let tally = self.judge_coverage(optional);

        needs.extend(self.stand_in_needs());
        for need in needs.iter_mut().filter(|it| it.kind == NeedKind::Variable) {
            need.advised_line = self.stand_ins.advised.borrow().get(&need.name).copied();
        }
        self.judge_declarations(&mut needs);
        self.doubt_later_errors();
        let markable = tally.markable.iter().take(FINDINGS_MAX);
        needs.extend(
            markable.map(|(line, text)| Need::new(NeedKind::Optional, text, *line, !optional.contains(line))),
        );

        let with_node_names = |NodeFinding { finding, nodes, .. }: &NodeFinding| {
            let fill_in = |text: &str| text.replace(NODE_NAMES, &names(nodes));
            Finding { text: fill_in(&finding.text), advice: fill_in(&finding.advice), ..finding.clone() }
        };
        let findings = self.findings.iter().map(with_node_names).collect();
        let clients = self.lines.values().fold(Clients::default(), |total, Line { clients, .. }| Clients {
            operations: total.operations + clients.operations,
            errors: total.errors + clients.errors,
            longest_wait_us: total.longest_wait_us.max(clients.longest_wait_us),
            lost: total.lost + clients.lost,
        });
        let lines = starts.iter().map(|&number| self.take_line(number, source, starts)).collect();

        let mut report = Report {
            complete: !tally.has_gaps,
            version: self.version_phrase(),
            old_model: OldModel::of(self.experiment.world.deployment().cost_model),
            lines,
            afterwards: self.lines.remove(&0).unwrap_or_default(),
            clients,
            took_us: self.end_us.unwrap_or(self.start_us).saturating_sub(self.start_us),
            commands: tally.commands,
            needs,
            declarations: self.declarations.list(),
            sections: sections.clone(),
            runs: 1,
            goals: self.goals.clone(),
            assumptions: self.assumptions.clone(),
            remarks: [&runbook.remarks[..], &self.remarks].concat(),
            ..Report::default()
        };
        add_findings(&mut report, findings);
        self.secrets.learn_from_world(&self.experiment.world);
        report
    }

    /// Turns the errors after the first gap into warnings: the missing step might have prevented or undone them.
    fn doubt_later_errors(&mut self) {
        let Some(line) = self.first_gap else { return };
        let later = self.findings.iter_mut().filter(|it| !it.is_confirmed).map(|it| &mut it.finding);
        for finding in later.filter(|it| it.level == Level::Error) {
            finding.level = Level::Warning;
            let advice =
                format!("This is unconfirmed, because line {line} was not simulated. {}", finding.advice);
            advice.trim_end().clone_into(&mut finding.advice);
        }
    }

    /// Removes a line's results, and adds its source text up to the start of the next command.
    fn take_line(&mut self, number: LineNumber, source: &[SourceLine], starts: &OrdSet<LineNumber>) -> Line {
        let mut line = self.lines.remove(&number).unwrap_or(Line {
            line: number,
            state: LineState::NotReached,
            ..Line::default()
        });
        let end = starts.range(number + 1..).next().map_or(source.len(), |&next| next as usize - 1);
        let code_lines = source
            .iter()
            .take(end)
            .skip(number as usize - 1)
            .filter(|line| !line.code.trim().is_empty() && !line.code.trim().starts_with('#'));
        let shown = |line: &SourceLine| {
            if line.is_in_prose() { self.secrets.hide_in_prose(&line.shown) } else { line.shown.clone() }
        };
        line.text = code_lines.map(shown).collect::<Vec<_>>().join("\n");
        line
    }

    /// Adds this run to its report as a scenario.
    pub fn add_scenario(&self, report: &mut Report, hides_secrets: bool) {
        match self.scenario(hides_secrets, &mut report.remarks) {
            Ok(text) => report.scenario = text,
            Err(why) => report.no_scenario = format!("This run cannot be saved as a scenario: {why}."),
        }
    }

    /// Returns the run as a scenario, with a `run until` step that marks the start of the runbook.
    fn scenario(&self, hides_secrets: bool, remarks: &mut Vec<String>) -> Result<String, String> {
        let mut scenario = match (!hides_secrets && Secrets::of(&self.world).is_empty())
            .then(|| Scenario::of(&self.world))
        {
            None => vitrine_import::redact::without_secrets(&self.world).map_err(|why| why.to_string())?,
            Some(Ok(scenario)) => scenario,
            Some(Err(_)) => {
                let scenario = StandIn::new(&self.world).scenario().map_err(|why| why.to_string())?;
                remarks.push(GENERATED_DATA_REMARK.into());
                scenario
            }
        };
        scenario.title = RUNBOOK_TITLE.into();
        let is_later = |step: &TimedCommand| matches!(step.when, When::Exact { us, .. } | When::At { us } if us >= self.start_us);
        if let Some(first) = scenario.steps.iter().position(is_later) {
            let what = Command::Time(TimeCommand::RunUntil { us: self.start_us, event: None });
            scenario.steps.insert(first, TimedCommand { when: When::Next, what });
        }
        scenario.to_checked_text().map_err(|error| error.message)
    }
}

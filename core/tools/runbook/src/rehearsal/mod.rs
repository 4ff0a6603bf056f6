//! `Rehearsal`: one run of a runbook, on a copy of the simulated servers. It advances virtual time and
//! collects the results of each line. The shell's tools act on the servers through it.
//!
//! A run has four phases. `warm_up` puts the servers under load, the shell executes the lines, `settle` waits
//! for their delayed effects, and `report` collects the results.
//!
//! - A *finding* is an error, a warning or a note about a line, with advice.
//! - A *step* is a command that changes a server. What happens afterwards is attributed to its line.
//! - A *gap* is a line that could not be simulated, which makes later errors uncertain.
//! - A *goal* is what the runbook is meant to achieve, such as a backup. The user states it, or it is
//!   inferred.

mod containers;
mod phases;
mod report;
mod source;
mod stand_ins;
mod unsimulated;
mod variation;

use crate::containers::Containers;
use crate::coverage::Coverage;
use crate::declarations::Declarations;
use crate::findings::finding;
use crate::journal::{Journal, Moment, Transfer};
use crate::observed::Judge;
use crate::plan::Plan;
use crate::read::Runbook;
use crate::snapshots::{History, Snapshots};
use crate::stand_ins::StandIns;
use crate::variation::Variation;
use crate::words::clipped;
use std::cell::{Cell, RefCell};
use std::rc::Rc;
use vitrine_collections::OrdMap;
use vitrine_core::sim::model::{Gap, Op};
use vitrine_core::sim::recorder::Recorder;
use vitrine_core::sim::world::World;
use vitrine_experiment::experiment::{Budget, Experiment, Tool, advance};
use vitrine_import::incoming::Originals;
use vitrine_import::outgoing::Secrets;
use vitrine_report::runbook::{CheckedGoal, Finding, GoalKind, Line, LineNumber, Need, Progress, Topic};
use vitrine_report::{Level, NodeId, SECOND_US};
use vitrine_shell::{Halt, Run};

/// The maximum duration of a runbook, in virtual microseconds.
const TIME_US_MAX: u64 = 3600 * SECOND_US;
/// The time limit depends on the declared size, so [`Rehearsal::advance`] enforces it.
const BUDGET: Budget = Budget { events_per_poll: 128, events_max: u64::MAX, us_max: u64::MAX, exceeded: "" };
/// How long the workload runs before the first line, in virtual microseconds.
pub const WARM_UP_US: u64 = 2 * SECOND_US;
/// The maximum number of replies, and of changes, stored per line.
const LINE_ENTRIES_MAX: usize = 12;
/// The maximum number of findings in a report. The first finding of each level is always stored.
const FINDINGS_MAX: usize = 200;

/// State shared between a running check and its caller.
#[derive(Default)]
pub struct Control {
    /// Set by the caller to cancel the check.
    pub stop: Cell<bool>,
    pub progress: Cell<Progress>,
    pub history: Cell<Option<Box<History>>>,
    /// What the final report must hide, once the runs have ended.
    pub secrets: Cell<Secrets>,
    /// The files that the world was imported from.
    pub originals: Rc<Originals>,
    /// The setup's gaps that matter only once a pod is replaced, with the name of its workload. A run that
    /// replaces one removes them.
    pub dormant_gaps: RefCell<Vec<(String, Gap)>>,
}

/// Replaces the page's recorder, whose output is never read in a copy of the world.
struct NoRecorder;

impl Recorder for NoRecorder {
    fn look(&mut self, _: &World, _: &[NodeId]) -> u64 {
        u64::MAX
    }

    fn process_ends(&mut self, _: &World, _: u32) {}

    fn copy(&self) -> Rc<dyn Recorder> {
        Rc::new(NoRecorder)
    }

    fn copy_len(&self) -> usize {
        0
    }
}

/// A source line inside a shell function.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct FunctionLine {
    pub function: String,
    pub line: LineNumber,
}

/// The status with which a line has ended.
#[derive(Clone, Copy)]
pub struct Exit {
    pub line: LineNumber,
    pub status: i32,
}

/// A finding, with the names that replace `NODE_NAMES` in it.
pub struct NodeFinding {
    pub finding: Finding,
    pub nodes: Vec<String>,
    /// No line that was not simulated could have prevented or undone it.
    pub is_confirmed: bool,
}

/// One run of a runbook: a copy of the world, and the results collected so far.
pub struct Rehearsal {
    /// The copied world. `Rehearsal` dereferences to this field.
    pub experiment: Experiment,
    control: Rc<Control>,
    /// The current line; 0 before the first line and after the last.
    pub line: LineNumber,
    /// The function and source line being executed, if their results are attributed to `line`.
    pub in_function: Option<FunctionLine>,
    /// The results by line number. Entry 0 collects what happens outside the runbook's lines.
    lines: OrdMap<LineNumber, Line>,
    findings: Vec<NodeFinding>,
    /// Sentences for the report about how the check ran.
    pub remarks: Vec<String>,
    /// What the check took for granted.
    pub assumptions: Vec<String>,
    /// The goal, once it is known, and the goals that were judged.
    pub plan: Option<Plan>,
    pub goals: Vec<CheckedGoal>,
    /// The initial data and what the runbook has done, as evidence for its goal.
    pub journal: Journal,
    /// Observes the nodes, and attributes their changes to lines.
    pub judge: Judge,
    /// Which of the runbook's commands have run.
    pub coverage: Coverage,
    /// How this run differs from the check's other runs, such as in its timing.
    pub variation: Variation,
    /// The values that the user has supplied, and the names that the run has looked up.
    pub stand_ins: StandIns,
    /// The inputs that the script has asked for so far.
    pub needs: Vec<Need>,
    pub declarations: Declarations,
    pub containers: Containers,
    /// The first line that was not simulated.
    pub first_gap: Option<LineNumber>,
    /// The line and the status with which the script ended, unless that is 0.
    pub error_exit: Option<Exit>,
    /// What the report must not show.
    pub secrets: Secrets,
    /// Copies of the world for the failure audits that follow the check. `None` unless this run is audited.
    pub snapshots: Option<Snapshots>,
    /// The start of the first line and the end of the last, in virtual microseconds.
    pub start_us: u64,
    end_us: Option<u64>,
    /// The virtual time and the line of each step. A step is a command that changes a server.
    steps: Vec<Moment>,
    /// Whether the user has canceled the check.
    pub is_stopped: bool,
}

/// Appends a text unless it repeats the last entry. A full list keeps its first entries and its newest one.
fn push_capped(list: &mut Vec<String>, text: String) {
    if list.last() == Some(&text) {
        return;
    }
    if list.len() >= LINE_ENTRIES_MAX {
        list.truncate(LINE_ENTRIES_MAX - 2);
        list.push("…".into());
    }
    list.push(text);
}

vitrine_experiment::deref_to_experiment!(Rehearsal);

impl Tool for Rehearsal {
    type Error = Halt;

    fn next_observation_us(&self) -> u64 {
        self.judge.next_observation_us
    }

    fn after_slice(&mut self, _: u64, is_due: bool) -> Run<()> {
        if is_due {
            self.observe();
        }
        self.report_progress()
    }
}

impl Rehearsal {
    /// Copies a world. The ledger is kept, so that writes from before the check count too.
    pub fn new(world: &World, runbook: Rc<Runbook>, variation: Variation, control: Rc<Control>) -> Rehearsal {
        control.progress.set(Progress { run: variation.number, ..Progress::default() });
        let mut world = world.clone();
        world.record_with(Rc::new(NoRecorder));
        world.listen(0);
        world.record_durable_changes(false);
        world.keep_ledger(true);
        world.record_history(true);
        let judge = Judge::of(&world);
        Rehearsal {
            start_us: world.now_us(),
            experiment: Experiment::new(world, &BUDGET),
            control,
            line: 0,
            in_function: None,
            lines: OrdMap::new(),
            findings: Vec::new(),
            remarks: Vec::new(),
            assumptions: Vec::new(),
            plan: None,
            goals: Vec::new(),
            journal: Journal::default(),
            judge,
            needs: runbook.script_inputs.optional.clone(),
            coverage: Coverage::new(runbook),
            variation,
            stand_ins: StandIns::default(),
            declarations: Declarations::default(),
            containers: Containers::default(),
            first_gap: None,
            error_exit: None,
            secrets: Secrets::default(),
            snapshots: None,
            end_us: None,
            steps: Vec::new(),
            is_stopped: false,
        }
    }

    /// Returns the virtual time since the first line, in microseconds.
    pub fn elapsed_us(&self) -> u64 {
        self.now_us() - self.start_us
    }

    pub fn has_goal(&self, kind: GoalKind) -> bool {
        self.plan.as_ref().is_some_and(|plan| plan.kind == kind)
    }

    pub fn has_stated_goal(&self, kind: GoalKind) -> bool {
        self.plan.as_ref().is_some_and(|plan| plan.kind == kind && plan.is_stated())
    }

    /// Returns the two sides of a copy, if that is the goal.
    pub fn transfer(&self) -> Option<Transfer> {
        self.plan.as_ref()?.transfer
    }

    /// Returns whether the runbook is meant to discard newer data: the user states a restore as the goal, or
    /// supplies the backup. A runbook that only puts its own copy back may be meant to lose nothing.
    pub fn is_rolling_back(&self) -> bool {
        self.has_stated_goal(GoalKind::Restore)
            || (self.has_goal(GoalKind::Restore) && !self.journal.supplied.is_empty())
    }

    /// Adds a note on something that the check takes for granted. The report of a passed check lists these.
    pub fn assume(&mut self, topic: Topic, text: impl Into<String>, advice: &str) {
        let text = self.with_location(text.into());
        if !self.assumptions.contains(&text) && self.assumptions.len() < FINDINGS_MAX {
            self.assumptions.push(text.clone());
        }
        self.add_finding_at(self.line, Level::Note, topic, text, advice);
    }

    /// Applies an action to the world.
    pub fn act(&mut self, op: Op) -> Run<Option<u32>> {
        self.world.apply(op).map_err(|why| format!("The simulator cannot do this: {why}.").into())
    }

    /// Records that the current line is about to change a server. Later events are attributed to this step.
    pub fn begin_step(&mut self) {
        // First record what has happened so far, so that it is attributed to the previous step.
        self.observe();
        self.track_lockouts();
        self.track_services();
        self.track_source();
        self.follow_short_sleep(Level::Warning);

        if let Some(snapshots) = &mut self.snapshots {
            snapshots.before_step(&self.experiment.world, self.line);
        }
        self.steps.push(Moment { at_us: self.now_us(), line: self.line });
        self.coverage.changed.insert(self.coverage.current);
    }

    /// Attributes the events since `since_us` to an earlier line again, because a Kubernetes controller is
    /// still applying that line's change.
    pub fn resume_step(&mut self, since_us: u64, line: LineNumber) {
        let last = self.last_step();
        if last.line != line {
            self.steps.push(Moment { at_us: since_us.max(last.at_us), line });
        }
    }

    /// Returns the time and the line of the last step.
    pub fn last_step(&self) -> Moment {
        self.steps.last().copied().unwrap_or_default()
    }

    /// Returns the line of the last step at or before `at_us`; 0 if there is none.
    pub fn step_line_at(&self, at_us: u64) -> LineNumber {
        self.steps[..self.steps.partition_point(|step| step.at_us <= at_us)]
            .last()
            .map_or(0, |step| step.line)
    }

    /// Makes `line` the current line.
    pub fn enter(&mut self, line: LineNumber) {
        if line != self.line {
            self.count_operations();
            self.line = line;
            self.line_report(line);
        }
    }

    /// Returns the report entry of a line, and creates it if necessary.
    pub fn line_report(&mut self, line: LineNumber) -> &mut Line {
        let at_us = self.elapsed_us();
        self.lines.entry(line).or_insert_with(|| Line { line, at_us, ..Line::default() })
    }

    /// Records a reply or other output of the current line.
    pub fn record_output(&mut self, text: &str, lines_max: usize) {
        if !text.trim().is_empty() {
            let text = clipped(&self.secrets.hide(text), lines_max);
            push_capped(&mut self.line_report(self.line).replies, text);
        }
    }

    /// Records a state change under a line.
    pub fn record_change(&mut self, line: LineNumber, text: String) {
        push_capped(&mut self.line_report(line).changes, text);
    }

    /// Adds a finding to the current line.
    pub fn add_finding(
        &mut self,
        level: Level,
        topic: Topic,
        text: impl Into<String>,
        advice: impl Into<String>,
    ) {
        self.add_finding_at(self.line, level, topic, self.with_location(text.into()), advice);
    }

    /// Appends the current function and its source line to a finding's text, if the finding is reported at
    /// the caller.
    pub fn with_location(&self, text: String) -> String {
        match &self.in_function {
            Some(FunctionLine { function, line }) => {
                format!("{text} (in `{}`, line {line})", clipped(function, 1))
            }
            None => text,
        }
    }

    /// Adds a finding to the given line.
    pub fn add_finding_at(
        &mut self,
        line: LineNumber,
        level: Level,
        topic: Topic,
        text: impl Into<String>,
        advice: impl Into<String>,
    ) {
        self.add_node_finding(None, finding(line, level, topic, text.into(), advice));
    }

    /// Adds a finding, optionally about a node. Identical findings about several nodes are merged.
    pub fn add_node_finding(&mut self, node: Option<NodeId>, finding: Finding) {
        if finding.level == Level::Error || finding.topic == Topic::NotInSync {
            self.follow_short_sleep(Level::Error);
        }

        let name = node.map(|node| self.name(node));
        if let Some(NodeFinding { nodes, .. }) =
            self.findings.iter_mut().find(|other| other.finding == finding)
        {
            nodes.extend(name.filter(|name| !nodes.contains(name)));
        } else if self.findings.len() < FINDINGS_MAX
            || self.findings.iter().all(|other| other.finding.level != finding.level)
        {
            let is_confirmed = self.first_gap.is_none();
            self.findings.push(NodeFinding { finding, nodes: name.into_iter().collect(), is_confirmed });
        }
    }

    /// Adds a finding that holds whatever the unsimulated lines do.
    pub fn add_confirmed_finding(&mut self, finding: Finding) {
        self.add_node_finding(None, finding.clone());
        for added in self.findings.iter_mut().filter(|it| it.finding == finding) {
            added.is_confirmed = true;
        }
    }

    /// Returns whether any finding so far matches the predicate.
    pub fn has_finding(&self, fits: impl Fn(&Finding) -> bool) -> bool {
        self.findings.iter().any(|it| fits(&it.finding))
    }

    /// Returns the files that the world was imported from.
    pub fn originals(&self) -> Rc<Originals> {
        self.control.originals.clone()
    }

    /// Records that a workload's pod is stopping. It gets a successor, unless the workload is scaled to zero.
    pub fn record_stopped_pod(&self, workload: &str) {
        if self.world.manifest().and_then(|it| it.workload(workload)).is_none_or(|it| it.replicas > 0) {
            self.control.dormant_gaps.borrow_mut().retain(|(name, _)| name != workload);
        }
    }

    /// Reports that the current line cannot be checked, unless the user has declared it unrelated.
    pub fn mark_unchecked(&mut self, why: &str) {
        if !self.declarations.excuses_line(self.line) {
            self.report_unchecked(why);
        }
    }

    /// Reports that the current line cannot be checked. The first sentence of `why` is the cause, and the
    /// rest is the advice.
    pub fn report_unchecked(&mut self, why: &str) {
        let why: String = why.chars().take(1000).collect();
        let (text, advice) = why.split_at(why.find(". ").map_or(why.len(), |end| end + 1));
        self.add_finding(Level::Unchecked, Topic::Unchecked, text, advice.trim());
        if self.line > 0 {
            self.begin_gap(self.line);
        }
    }

    /// Records that the simulation may differ from a real run from now on.
    pub fn begin_gap(&mut self, line: LineNumber) {
        if self.first_gap.is_none() {
            self.first_gap = Some(line);
            // The line may have run in part before it turned out to be a gap.
            let began_us = self.lines.get(&line).map_or(self.now_us(), |it| self.start_us + it.at_us);
            self.record_lasting_harm(began_us);
        }
    }

    /// Reports why the check ends before the runbook does. An empty `why` means that a finding already
    /// explains it.
    pub fn report_abort(&mut self, why: &str) {
        if !why.is_empty() {
            self.report_unchecked(why);
        }
    }

    /// Counts a small unit of work, and shows the progress. Fails if the user has stopped the check.
    pub fn report_progress(&mut self) -> Run<()> {
        self.work += 4;
        let before = self.control.progress.get();
        let reached = before.reached.max(self.line);
        let seconds = if reached == 0 { 0 } else { (self.elapsed_us() / SECOND_US) as u32 };
        self.control.progress.set(Progress { line: self.line, reached, seconds, ..before });
        if self.control.stop.get() {
            self.is_stopped = true;
            return Err(Halt::Over("You stopped the check here.".into()));
        }
        Ok(())
    }

    /// Advances virtual time.
    pub async fn advance(&mut self, us: u64) -> Run<()> {
        if self.end_us.is_none() && self.elapsed_us().saturating_add(us) > TIME_US_MAX + self.extra_time_us()
        {
            return Err(Halt::Over("A check covers at most one hour of virtual time. Make long waits shorter, or check the runbook in parts.".into()));
        }
        advance(self, us).await
    }

    /// Advances time until a condition holds, for at most `limit_us`. Returns whether it holds.
    pub async fn wait_until(&mut self, limit_us: u64, condition: impl Fn(&World) -> bool) -> Run<bool> {
        let began_us = self.now_us();
        while !condition(&self.world) {
            let waited_us = self.now_us() - began_us;
            if waited_us >= limit_us {
                return Ok(false);
            }

            // Back off, so that short waits are precise and long ones are cheap.
            self.advance((waited_us / 8).clamp(500, 50_000).min(limit_us - waited_us)).await?;
        }
        Ok(true)
    }
}

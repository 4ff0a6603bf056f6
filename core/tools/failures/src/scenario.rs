//! Turns the run that showed a finding into a scenario without secrets, and checks it by replaying it.
//!
//! A scenario has three parts. The *prologue* rebuilds the baseline, the state before any failure, with
//! generated data and passwords. The run's actions follow. Last comes the symptom's *proof*, as `expect`
//! lines.

use crate::baseline::{Baseline, settle};
use crate::lab::{EVENTS_PER_POLL, Lab};
use crate::measurement::{Measurement, Symptom};
use crate::probe::workload_name;
use vitrine_collections::OrdMap;
use vitrine_core::sim::kubernetes::Addresses;
use vitrine_core::sim::language::{Command, Format, Scenario, TimeCommand, TimedCommand, When, parse_line};
use vitrine_core::sim::model::{FaultKind, Op};
use vitrine_import::redact::hide_invalid_lines;

use vitrine_core::sim::{Shape, World};
use vitrine_experiment::task::yield_now;
use vitrine_import::outgoing::{Replacements, StandIn};

/// A scenario with more events or more bytes of data is not verified, because replaying it for every finding
/// would take too long.
const REPLAY_EVENTS_MAX: u64 = 2_000_000;
const REPLAY_BYTES_MAX: u64 = 4 << 20;

/// A symptom, and the actions after the baseline that led to it.
#[derive(Clone, Debug)]
pub struct Witness {
    pub symptom: Symptom,
    /// Its run; an empty one if the baseline showed it.
    pub run: Measurement,
}

impl Witness {
    pub fn of(symptom: &Symptom, run: Option<&Measurement>) -> Witness {
        Witness { symptom: symptom.clone(), run: run.cloned().unwrap_or_default() }
    }
}

/// The scenario that leads to a baseline.
pub struct Prologue {
    scenario: Scenario,
    /// The replacement for each password of the probes.
    passwords: OrdMap<String, String>,
    /// `None` if the baseline has no secrets, because it is a replay itself.
    replacements: Option<Replacements>,
}

fn step(at_us: u64, op: Op) -> TimedCommand {
    TimedCommand { when: When::At { us: at_us }, what: op.into() }
}

impl Prologue {
    /// Returns `None` if the world's files cannot be replaced by generated data.
    pub fn of(world: &World) -> Option<Prologue> {
        let mut stand_in = StandIn::new(world);
        let mut scenario = stand_in.beginning().ok()?;
        let mut passwords = OrdMap::new();

        for record in world.op_log() {
            let Some(action) = stand_in.action(&record.op, record.at_us).ok()? else { continue };
            if let (Op::StartWorkload { workload: old, .. }, Op::StartWorkload { workload: new, .. }) =
                (&record.op, &action)
            {
                passwords.insert(old.password.clone(), new.password.clone());
            }
            scenario.steps.push(step(record.at_us, action));
        }
        hide_invalid_lines(&mut scenario);
        Some(Prologue { scenario, passwords, replacements: Some(stand_in.into_replacements()) })
    }

    /// Returns the baseline of a settled world as a scenario has it: with generated data, other passwords, and one choice of
    /// addresses from the start. Its runs replay exactly.
    pub async fn replayed(settled: &World, addresses: Option<Addresses>) -> Option<(Prologue, Baseline)> {
        let mut scenario = Prologue::of(settled)?.with_addresses(addresses);
        let mut lab = Lab::new(replay(&scenario).await?);
        let first_action = lab.world.op_log().len();
        lab.advance(settled.now_us().saturating_sub(lab.now_us())).await.ok()?;
        settle(&mut lab).await.ok()?;
        let baseline = Baseline::measure(lab).await.ok().filter(|it| it.obstacle.is_none())?;
        let actions = baseline.world().op_log().iter().skip(first_action);
        scenario.steps.extend(actions.map(|record| step(record.at_us, record.op.clone())));
        Some((Prologue { scenario, passwords: OrdMap::new(), replacements: None }, baseline))
    }

    /// Returns a copy of the prologue's scenario, in which new pods get their addresses in this way.
    fn with_addresses(&self, addresses: Option<Addresses>) -> Scenario {
        let mut scenario = self.scenario.clone();
        let manifest = addresses.and_then(|_| scenario.deployment.manifest());
        if let Some(setup) = manifest.and_then(|it| scenario.deployment.with_manifest(it.0, addresses).ok()) {
            scenario.deployment = setup;
        }
        scenario
    }

    /// Returns the scenario of a witness, without the workloads in `omitted`.
    fn scenario(&self, witness: &Witness, omitted: &[String]) -> Scenario {
        let Witness { symptom, run: Measurement { script, start_us, addresses, .. } } = witness;
        let mut scenario =
            Scenario { title: symptom.cause.title().into(), ..self.with_addresses(*addresses) };
        // A proof quotes what the servers reported, and that report may itself be the flaw. Format 2 demands
        // independent evidence, and would reject it.
        scenario.format = Format::One;

        // Add the run's actions up to the symptom, with the real passwords replaced.
        for record in script.iter().filter(|record| record.at_us < symptom.at_us) {
            let mut op = record.op.clone();
            match (&mut op, &self.replacements) {
                (Op::StartWorkload { workload, .. }, Some(_)) => {
                    workload.password = self.passwords.get(&workload.password).cloned().unwrap_or_default();
                }
                (Op::TypeLine { line, .. }, Some(replacements)) => *line = replacements.in_line(line),
                (Op::Fault { fault: FaultKind::Partition { shape: Shape::Groups { groups } }, .. }, _) => {
                    for group in groups.iter_mut() {
                        group.retain(|host| !omitted.contains(host));
                    }
                }
                _ => {}
            }
            scenario.steps.push(step(record.at_us, op));
        }

        scenario.steps.retain(|step| {
            !matches!(step.what.op(), Some(Op::StartWorkload { name, .. } | Op::StopWorkload { name }) if omitted.contains(&name))
        });

        // Mark when the audit's clients start, for `playback::start_time_us`.
        let is_later = |step: &TimedCommand| matches!(step.when, When::At { us } if us > *start_us);
        if let Some(first) = scenario.steps.iter().position(is_later).filter(|_| *start_us > 0) {
            let what = Command::Time(TimeCommand::RunUntil { us: *start_us, event: None });
            scenario.steps.insert(first, TimedCommand { when: When::Next, what });
        }

        // End with the proof. Each of its lines is a kubectl command or a condition to expect.
        let end = Command::Time(TimeCommand::RunUntil { us: symptom.at_us, event: None });
        let line = |line: &str| {
            if line.starts_with("kubectl ") {
                parse_line(line).ok()
            } else {
                parse_line(&format!("expect {line} within 20s")).ok()
            }
        };
        let expects = symptom.proof.iter().flat_map(|proof| proof.lines()).filter_map(line);
        scenario
            .steps
            .extend([end].into_iter().chain(expects).map(|what| TimedCommand { when: When::Next, what }));
        scenario
    }

    /// Returns the text of the shortest scenario that shows a symptom; empty if none does.
    pub async fn shortest(&self, baseline: &Baseline, witness: &Witness) -> String {
        let world = baseline.world();
        let bytes: u64 = world.first_files().iter().map(|file| file.len).sum();
        let full = self.scenario(witness, &[]);

        // A scenario that is too expensive to replay is returned untested.
        if world.events() > REPLAY_EVENTS_MAX || bytes > REPLAY_BYTES_MAX {
            return full.to_checked_text().unwrap_or_default();
        }

        // First try it without the clients of unaffected shards.
        let shards = &baseline.layout.shards;
        let symptom = &witness.symptom;
        let others = (0..).zip(shards).filter(|(at, _)| symptom.shard != Some(*at));
        let names = others
            .flat_map(|(_, shard)| ["probe", "burst", "cut-off"].map(|it| workload_name(world, it, shard)));
        let short = self.scenario(witness, &names.collect::<Vec<_>>());
        let candidates = if short == full { vec![full] } else { vec![short, full] };
        for text in candidates.iter().map(Scenario::to_text) {
            // Users get the text, so that is what must replay.
            let Ok(scenario) = Scenario::parse(&text) else { continue };
            if replay(&scenario).await.is_some() {
                return text;
            }
        }
        String::new()
    }
}

/// Returns the world at the end of a scenario, if every step works and every expectation holds.
async fn replay(scenario: &Scenario) -> Option<World> {
    let mut player = scenario.play().ok()?;
    for _ in 0..10 * REPLAY_EVENTS_MAX / EVENTS_PER_POLL {
        if player.go_on(EVENTS_PER_POLL) {
            return player.outcome_of_steps().is_ok().then(|| player.into_host());
        }
        yield_now().await;
    }
    None
}

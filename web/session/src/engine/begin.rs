//! How a world begins: from the text of a scenario, from a link to one, or from files; and what happens in it by itself afterwards.
//!
//! A scenario's head makes the world, and its lines are carried out while time passes, whoever else acts meanwhile. A world that was
//! opened *waits*: nothing happens in it before the visitor lets time go on. The head is kept as text beside the files in the browser's
//! storage, so that a reload knows what the files are of.

use super::lines::in_short;
use super::{CLUSTER_TAB, Engine, FastForward, Images};
use crate::cluster_snapshot::Gatherer;
use crate::memory::Memory;
use crate::storage::backup;
use crate::storage::records::{Meta, Stored};
use std::collections::BTreeMap;
use vitrine_core::host::LogLevel;
use vitrine_core::resp::show_requests;
use vitrine_core::sim::fault::Action;
use vitrine_core::sim::scenario::{
    Command, Condition, Outcome, PREFIX, Player, Remark, Scenario, Script, TIME_US_MAX, TimedCommand, When,
    Whom,
};
use vitrine_core::sim::setup::Setup;
use vitrine_core::sim::testbed::FAILED_TEST;
use vitrine_core::sim::trace::Life;
use vitrine_core::sim::world::{Progress, World};
use vitrine_files::outgoing::StandIn;
use vitrine_protocol::shared::seeds::{seed_of, seed_text};
use vitrine_protocol::shared::words;
use vitrine_protocol::{TermEntry, TermKind};

/// What stands before a scenario in the address of a link.
const IN_ADDRESS: &str = "#s=";
/// A script that carries out more lines than this between two looks does not show them.
const SHOWN_MAX: usize = 32;
const OTHER_HASH: &str =
    "Another version recorded this run, so its hash cannot tell whether the run is the same here.";

/// Where a world came from, and the lines of its scenario that are still to come.
#[derive(Default)]
pub(super) struct Beginning {
    /// The head of the scenario as text; empty for the usual six nodes.
    pub text: String,
    /// Whether somebody forms a cluster, so that the world is ready when all slots are served.
    pub formed: bool,
    /// What was opened, in a sentence; empty for a world that was not.
    pub opened: String,
    /// Why something that should have been opened was not.
    pub refused: String,
    /// Whether the scenario has lines: then nothing is done to the world but what they say.
    pub scripted: bool,
    /// Nothing happens yet.
    pub waiting: bool,
    /// Another version of the engine made the scenario.
    other_engine: bool,
    /// The title, if this is the run of a failed test: its name, its line and its error.
    pub failed_test: String,
    /// The last commands of a failed test, which are shown when its run is over.
    last_lines: Vec<TermEntry>,
    pub script: Option<Script>,
    /// How many steps and failures have been shown.
    shown: (usize, usize),
    /// Terminals that the script opened by their number.
    pub replayed: Vec<(Whom, u32)>,
}

/// A scenario that came from somewhere, and what to say of it.
pub(super) struct Opened {
    pub scenario: Scenario,
    text: String,
    pub linked: bool,
    pub other_engine: bool,
}

/// Reads a link (the whole address or what stands behind `#s=` in it) or the text of a scenario.
pub(super) fn read(text: &str) -> Result<Opened, String> {
    // Windows' editors put a byte-order mark before a text.
    let text = text.trim_start_matches('\u{feff}').trim();
    let link = match text.split_once(IN_ADDRESS) {
        Some((_, link)) => Some(link),
        None => (!text.is_empty() && !text.contains(|c: char| c.is_whitespace() || c == '"')).then_some(text),
    };
    let (from, other_engine, scenario) = match link {
        Some(link) => {
            let opened = Scenario::from_link(link).map_err(|error| error.to_string())?;
            ("From a link", opened.warning.is_some(), opened.scenario)
        }
        None => {
            let scenario = Scenario::parse(text).map_err(|error| error.to_string())?;
            ("From a scenario", scenario.warning().is_some(), scenario)
        }
    };
    let warning =
        if other_engine { " Another version of the engine made it: it may run differently." } else { "" };
    Ok(Opened {
        text: format!("{}{warning}", told(from, &scenario)),
        scenario,
        linked: link.is_some(),
        other_engine,
    })
}

/// A scenario, or what a link leads to, in a world of its own.
pub(super) fn player(text: &str) -> Result<Player, String> {
    let mut player = read(text)?.scenario.play()?;
    player.host_mut().run_apps_with(crate::code::runner());
    Ok(player)
}

/// The trace hash, if everything was carried out and held.
pub(super) fn hash_of(outcome: Outcome) -> Result<String, String> {
    match outcome.refused.or(outcome.failures.into_iter().next()) {
        Some(remark) => Err(format!("`{}`: {}", remark.line, remark.why)),
        None => Ok(outcome.hash),
    }
}

/// `From a link: "A master fails", seed 00000007, 14 actions.`
fn told(from: &str, scenario: &Scenario) -> String {
    let acts = |step: &&TimedCommand| matches!(step.what, Command::Act(_) | Command::Say { .. });
    let actions = words::count(scenario.steps.iter().filter(acts).count(), "action", "actions");
    let title = if scenario.title.is_empty() { String::new() } else { format!("{}, ", scenario.title) };
    format!("{from}: {title}seed {}, {actions}.", seed_text(scenario.setup.seed))
}

/// The setup of a stored world: from its text, or the usual six nodes of a seed.
///
/// # Errors
/// The text is no scenario.
pub fn setup_of(text: &str, seed: u64) -> Result<Setup, String> {
    head_of(text, seed).map(|head| head.setup)
}

/// The same with its zones as steps.
fn head_of(text: &str, seed: u64) -> Result<Scenario, String> {
    if text.is_empty() {
        return Ok(Scenario::new(Setup::six_nodes(seed)));
    }
    Scenario::parse(text).map_err(|error| error.to_string())
}

/// Whether every process has begun and none reads its files: what a world without a cluster is ready by.
fn settled(world: &World) -> bool {
    world.node_entries().iter().zip(world.nodes()).all(|(entry, node)| match entry.process {
        Life::Running => node.is_none_or(|node| !node.status().loading),
        _ => entry.starts > 0,
    })
}

impl Engine {
    /// The world of a scenario, from its text or a link to it; its lines happen as time passes. It waits for that if it should.
    ///
    /// # Errors
    /// What is wrong with the text, with its place.
    pub fn open(text: &str, wait: bool) -> Result<Engine, String> {
        Engine::of_opened(read(text)?, wait)
    }

    pub(super) fn of_opened(opened: Opened, wait: bool) -> Result<Engine, String> {
        let Opened { scenario, text, other_engine, .. } = opened;
        let mut engine = Engine::of_scenario(&scenario)?;
        engine.begin.other_engine = other_engine;
        (engine.begin.opened, engine.begin.waiting) = (text, wait);
        engine.pace.playing = !wait;
        if scenario.title.starts_with(FAILED_TEST) {
            engine.begin.last_lines = last_lines(&scenario);
            engine.begin.failed_test = scenario.title;
            // The way ends with the script.
            engine.set_out(FastForward::to(TIME_US_MAX));
        }
        Ok(engine)
    }

    /// The world of a scenario, whose lines happen as time passes.
    ///
    /// # Errors
    /// There can be no such world.
    pub(super) fn of_scenario(scenario: &Scenario) -> Result<Engine, String> {
        let mut engine = Engine::with(scenario.world()?, scenario.setup.seed, false);
        let begin = &mut engine.begin;
        begin.text =
            Scenario { title: scenario.title.clone(), ..Scenario::new(scenario.setup.clone()) }.to_text();
        begin.formed = scenario.setup.formation.is_some();
        begin.scripted = !scenario.steps.iter().all(TimedCommand::is_file);
        if begin.scripted {
            begin.script = Some(Script::new(scenario));
        }
        Ok(engine)
    }

    /// This world was made of files that somebody brought. What is to be known of them is said in the cluster's terminal.
    pub fn is_of_files(&mut self, opened: String, notes: impl Iterator<Item = String>) {
        self.begin.opened = opened;
        notes.for_each(|note| self.note(CLUSTER_TAB, note));
    }

    /// A cluster that was saved from a browser's storage ([`backup`]).
    ///
    /// # Errors
    /// What is wrong with the text.
    pub fn open_backup(text: &str) -> Result<Engine, String> {
        let world = backup::from_text(text)?.into_world()?;
        let mut engine = Engine::of_stored(&world.ok_or("There is no cluster in this file.")?)?;
        let nodes = words::count(engine.world().setup().nodes.len(), "node", "nodes");
        engine.begin.opened = format!("From a saved cluster of {nodes}.");
        Ok(engine)
    }

    /// The cluster that a browser kept.
    ///
    /// # Errors
    /// What is wrong with it.
    pub fn of_stored(stored: &Stored) -> Result<Engine, String> {
        let Meta { seed, runs, wall_us, cut_us, setup } = &stored.meta;
        let Scenario { setup, steps, .. } = head_of(setup, seed_of(seed))?;
        let (wall_us, start_us) = (wall_us.parse().unwrap_or(0), cut_us.max(0.0) as u64);
        let mut engine = Engine::restore_as(setup, u64::from(*runs) + 1, &stored.images, wall_us, start_us)?;
        engine.put_in_zones(steps.into_iter().filter_map(|step| match step.what {
            Command::Act(zone @ Action::Zone { .. }) => Some(zone),
            _ => None,
        }))?;
        Ok(engine)
    }

    /// Gives the nodes of a world that was just made their zones.
    ///
    /// # Errors
    /// One of them names no node.
    pub fn put_in_zones(&mut self, zones: impl IntoIterator<Item = Action>) -> Result<(), String> {
        zones.into_iter().try_for_each(|zone| self.time.act(zone).map(drop))
    }

    /// Why a node did not read the files that it was given, in the words of its log; nothing as long as all run.
    pub fn refused_file(&self) -> Option<String> {
        let world = self.time.world();
        let nodes = world.present_nodes();
        let (_, node) = nodes.find(|node| !node.process.has_process() && node.starts > 0)?;
        let said = world.log_after(&node.name, 0).filter(|line| line.level == LogLevel::Warning);
        let said: Vec<&str> = said.map(|line| line.text.trim_end_matches('.')).collect();
        Some(format!("{} cannot start with these files. Its log says: {}.", node.name, said.join(". ")))
    }

    /// The cluster that the files are of, as [`Engine::restore`], with what it was made of.
    ///
    /// # Errors
    /// What is wrong with the files.
    pub fn restore_as(
        setup: Setup,
        runs: u64,
        images: &Images,
        wall_us: u64,
        start_us: u64,
    ) -> Result<Engine, String> {
        let (seed, formed) = (setup.seed, setup.formation.is_some());
        let usual = setup == Setup::six_nodes(seed);
        let text = if usual { String::new() } else { Scenario::new(setup.clone()).to_text() };
        // Another run must not repeat the random choices of the one before.
        let seed_here = seed ^ runs.wrapping_mul(0x9E37_79B9_7F4A_7C15);
        // The plan of its shards gives the nodes their colours and their order, whoever is a master now.
        let gatherer = Gatherer::new(&setup);
        let setup = Setup { seed: seed_here, formation: None, start_us, ..setup };
        let world = World::restore(setup, images, wall_us)?;
        let mut engine = Engine::with_gatherer(gatherer, world, seed, true);
        engine.begin.text = text;
        engine.begin.formed = formed;
        engine.record();
        Ok(engine)
    }

    /// What was to be opened and could not be: the page says so.
    pub fn refuse(&mut self, why: String) {
        self.begin.refused = why;
    }

    /// The head of this world's scenario with its zones, to be kept with its files; empty for the usual six nodes.
    pub fn head(&self) -> String {
        let (world, zones) = (self.world(), self.world().zone_actions());
        let is_as_it_began = !world.has_new_addresses() && !world.has_other_nodes();
        let head = if is_as_it_began && zones.is_empty() {
            None
        } else {
            setup_of(&self.begin.text, self.seed).ok()
        };
        let Some(setup) = head else { return self.begin.text.clone() };
        // The files know the nodes that there are now, by their present addresses.
        let mut setup = Setup { nodes: world.setup_now().nodes, ..setup };
        setup.keep_nodes(|name| world.node_index(name).is_some_and(|node| !world.is_removed(node)));
        let steps =
            zones.into_iter().map(|zone| TimedCommand { when: When::Next, what: zone.into() }).collect();
        Scenario { steps, ..Scenario::new(setup) }.to_text()
    }

    /// The run so far as a scenario's text, or as a link to it; if wanted with `generated` data and other passwords.
    ///
    /// # Errors
    /// This run cannot be given away, or is too long for a link.
    pub fn share(&self, link: bool, generated: bool) -> Result<String, String> {
        let scenario =
            if generated { StandIn::new(self.world()).scenario() } else { Scenario::of(self.world()) }?;
        if !link {
            return Ok(scenario.to_text());
        }
        let link = scenario.to_link().map_err(|error| error.to_string())?;
        Ok(format!("{IN_ADDRESS}{link}"))
    }

    /// Whether the world can be shown: the cluster serves, or what there is of nodes has read its files.
    pub(super) fn is_up(&mut self) -> bool {
        if !self.begin.formed {
            return settled(self.time.world());
        }
        let (c, gatherer) = (Memory::cluster(self.world()), &Memory::of(self.world()).gatherer);
        // A spare node is in no cluster yet, and says that its own is down.
        let up = |(i, n): (usize, &vitrine_protocol::model::Node)| {
            n.process != vitrine_protocol::model::Process::Up || n.cluster_ok || !gatherer.is_planned(i)
        };
        c.ok && c.slots_ok == vitrine_protocol::model::SLOTS && c.nodes.iter().enumerate().all(up)
    }

    /// Lets time pass, up to an instant or a number of events, and lets the lines of the scenario happen.
    pub(super) fn pass(&mut self, until_us: u64, events_max: u64) -> Progress {
        let Some(script) = &mut self.begin.script else {
            return self.time.run_until_or_events(until_us, events_max);
        };
        let progress = script.go_on(&mut self.time, &mut self.terminals.console, until_us, events_max);
        self.tell();
        let reached = progress.reached && self.now_us() >= until_us && !self.world().waits_for_app();
        Progress { reached, ..progress }
    }

    /// Whether lines are still to come.
    pub(super) fn plays(&self) -> bool {
        self.begin.script.is_some()
    }

    /// Shows in the cluster's terminal which lines were carried out, what did not hold, and how it ended.
    fn tell(&mut self) {
        let Some(script) = &self.begin.script else { return };
        if self.lesson.is_some() {
            // What prepares a lesson is not shown.
            let wrong = script.refused().or(script.failures().first()).cloned();
            if script.is_over() {
                self.begin.replayed = script.opened().to_vec();
                self.begin.script = None;
                self.lesson_prepared(wrong.as_ref());
            }
            return;
        }
        let mut entries = Vec::new();
        let (steps, failures) = self.begin.shown;
        let done = &script.steps()[steps.min(script.step())..script.step()];
        let is_failed_test = !self.begin.failed_test.is_empty();
        if done.len() <= SHOWN_MAX && !is_failed_test {
            let typed = |step: &&TimedCommand| match &step.what {
                // What is typed into a terminal is shown there.
                Command::Say { .. } | Command::Time(_) | Command::Head(_) => false,
                Command::Act(Action::TypeLine { .. } | Action::OpenTerminal { .. }) => false,
                // Every recorded run begins with these, and nobody has typed them.
                Command::Act(Action::SyncDisk { .. }) => self.covered.is_none(),
                _ => true,
            };
            let shown = done.iter().filter(typed);
            entries
                .extend(shown.flat_map(|step| entries_of(&step.what, |client| format!("client {client}"))));
        }
        // Versions can hash the same run in different ways.
        let counts = |failed: &Remark| {
            !(self.begin.other_engine && script.steps().get(failed.step).is_some_and(expects_hash))
        };
        for failed in script.failures().iter().skip(failures) {
            entries.push(if counts(failed) {
                TermEntry::own(TermKind::Error, format!("`{}` failed: {}", failed.line, failed.why))
            } else {
                TermEntry::own(TermKind::Note, OTHER_HASH.to_owned())
            });
        }
        let failed = script.failures().iter().filter(|failed| counts(failed)).count();
        self.begin.shown = (script.step(), script.failures().len());
        if self.begin.replayed.len() < script.opened().len() {
            self.begin.replayed = script.opened().to_vec();
        }
        if script.is_over() {
            let ending = ending(script, failed);
            let went_well = failed == 0 && script.refused().is_none();
            let trouble = if went_well { String::new() } else { ending.text.clone() };
            if is_failed_test {
                entries.append(&mut self.begin.last_lines);
                entries.extend((!went_well).then_some(ending));
                entries.push(TermEntry::own(TermKind::Error, self.begin.failed_test.clone()));
            } else {
                entries.push(ending);
            }
            // Who recorded a run wants its end to be looked at.
            let recorded = script.steps().last().is_some_and(expects_hash);
            self.begin.script = None;
            self.end_watching(trouble);
            if recorded || is_failed_test {
                self.end_fast_forward(Ok(String::new()));
                // Nor does a cluster form on that was still being formed.
                (self.pace.playing, self.readiness.starting) = (false, false);
                self.pending.paused_by_page = true;
            }
        }
        if !entries.is_empty() {
            self.print(CLUSTER_TAB, entries);
        }
    }

    /// The world was taken elsewhere: the lines do not fit there.
    pub(super) fn drop_script(&mut self) {
        self.uncover();
        self.begin.replayed.clear();
        if self.begin.script.take().is_some() {
            self.note(CLUSTER_TAB, "The scenario stopped because you went to another time.".into());
        }
    }
}

/// A line as the terminal shows it. What a client sends stands there as commands, behind the prompt that `whom` gives for its number.
fn entries_of(line: &Command, whom: impl Fn(u32) -> String) -> Vec<TermEntry> {
    match line {
        Command::Act(Action::Send { client, bytes }) => {
            let commands = show_requests(bytes).into_iter().take(SHOWN_MAX);
            commands.map(|command| TermEntry::typed(format!("{}> ", whom(*client)), command)).collect()
        }
        _ => vec![TermEntry::typed(PREFIX, in_short(line).unwrap_or_else(|| line.to_string()))],
    }
}

/// What a test did: all that broke or mended the servers, and the last commands that its clients sent.
fn last_lines(scenario: &Scenario) -> Vec<TermEntry> {
    let is_send = |step: &&TimedCommand| matches!(step.what, Command::Act(Action::Send { .. }));
    let mut hidden = scenario.steps.iter().filter(is_send).count().saturating_sub(SHOWN_MAX);
    let mut entries = Vec::new();
    if hidden > 0 {
        let text = format!(
            "Only the last of the clients' {} writes are listed.",
            words::thousands((hidden + SHOWN_MAX) as u64)
        );
        entries.push(TermEntry::own(TermKind::Note, text));
    }
    let mut servers = BTreeMap::new();
    for step in &scenario.steps {
        let Command::Act(action) = &step.what else { continue };
        match action {
            Action::Connect { client, node } => drop(servers.insert(*client, node.as_str())),
            Action::Send { .. } if hidden > 0 => hidden -= 1,
            Action::AddClient { .. } | Action::Disconnect { .. } => {}
            Action::TypeLine { .. } | Action::OpenTerminal { .. } => {}
            _ => entries.extend(entries_of(&step.what, |client| {
                format!("client {client} → {}", servers.get(&client).unwrap_or(&"nobody"))
            })),
        }
    }
    entries
}

/// How a script ended in which so many expectations `failed`.
fn ending(script: &Script, failed: usize) -> TermEntry {
    if let Some(refused) = script.refused() {
        let text = format!("The scenario stopped at `{}`: {}", refused.line, refused.why);
        return TermEntry::own(TermKind::Error, text);
    }
    let text = match (script.held(), failed) {
        (0, 0) => "The scenario is over.".to_owned(),
        (held, 0) => format!("The scenario is over. {} passed.", expectations(held)),
        (held, failed) => format!("The scenario is over. {} passed, {failed} failed.", expectations(held)),
    };
    TermEntry::own(TermKind::Note, text)
}

fn expects_hash(step: &TimedCommand) -> bool {
    matches!(&step.what, Command::Expect(expect) if matches!(expect.what, Condition::Hash { .. }))
}

fn expectations(n: usize) -> String {
    words::count(n, "expectation", "expectations")
}

//! The form in which browser storage keeps a script, beside the nodes' files.
//!
//! A stored script is a list of *parts*, each a JSON text: the [`Head`], the [`StoredOrigin`], and then the steps in
//! groups of [`GROUP_LEN`]. A commit writes only the parts that have changed. The format is released, and
//! the samples in tests/stored must always open.
//!
//! Restoring runs no step again, because the nodes start from their stored files. The steps are listed with their
//! stored results, and followed by a power loss. Only an edit runs them again.

use super::origin::{Origin, StoredOrigin};
use super::record::{Executed, Record};
use super::step::{Client, Step, StepKind, Subject};
use super::{PlayScript, view, with_script};
use crate::engine::{CLUSTER_TAB, Engine};
use crate::storage::records::ScriptUpdate;
use serde::{Deserialize, Serialize};
use std::rc::Rc;
use vitrine_core::resp::show_requests;
use vitrine_core::sim::app::AppState;
use vitrine_core::sim::fault::{ANY_HOST, Link, Scope};
use vitrine_core::sim::language::{Command, PREFIX, Whom, parse_line};
use vitrine_core::sim::model::Op;
use vitrine_core::sim::timeline::Place;
use vitrine_core::sim::world::World;
use vitrine_protocol::cover::words::clause;
use vitrine_protocol::script::{Settings, StepId};
use vitrine_protocol::shared::secrets::{MASK, has_secret};
use vitrine_protocol::shared::words::shortened;
use vitrine_protocol::{TermEntry, TermKind};
use vitrine_report::secrets::SETTINGS;

const VERSION: u32 = 1;
const GROUP_LEN: usize = 20;
/// A longer step is not stored, because its group is written again for each step that follows. In bytes.
const STEP_LEN_MAX: usize = 64_000;
/// How much of such a step is stored, to identify it.
const EXCERPT_CHARS_MAX: usize = 60;

const HAD_SECRET: &str = "it may have had a password, so it was not stored. Edit it to enter it again";
const WAS_TOO_LONG: &str = "it was too long to be stored";
const IS_UNKNOWN: &str = "this version of Vitrine cannot read it";
const IS_DAMAGED: &str = "The stored script cannot be read, so a new one starts from the nodes' stored files. \
    The previous cluster has a copy of both.";

#[derive(Deserialize)]
struct Versioned {
    version: u32,
}

#[derive(Serialize, Deserialize)]
struct Head {
    version: u32,
    /// The seed of the cluster. An earlier release can replace the cluster without removing the script.
    seed: String,
    title: String,
    settings: Settings,
    /// The scenario commands that open the named clients.
    clients: Vec<String>,
    /// The scenario commands that have the effect of a reload.
    reload: Vec<String>,
}

#[derive(Serialize, Deserialize)]
struct StoredStep {
    id: StepId,
    pause_us: u64,
    kind: StoredKind,
    at_us: u64,
    end_us: u64,
    answered_us: Option<u64>,
    output: Vec<(u64, TermEntry)>,
    dropped: u64,
    has_messages: bool,
    problem: Option<String>,
}

/// A [`StepKind`]. Operations and waits are written as scenario commands.
#[derive(Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
enum StoredKind {
    Startup,
    Type { client: StoredClient, line: String },
    Interrupt(StoredClient),
    Command { line: String, subject: Option<Subject> },
    Reload(Vec<String>),
    Missing { text: String, why: String },
}

#[derive(Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
enum StoredClient {
    Cluster,
    Node(String),
    Named(String),
}

/// What storage has of a script.
#[derive(Default)]
pub struct Progress {
    /// A hash of each part.
    keys: Vec<u64>,
    /// The number of the run's operations when they were written. `None` if the script has changed since.
    pub op_count: Option<usize>,
    /// The first part, if storage has one.
    head: Option<Head>,
    /// Whether the origin has turned out to be too large.
    has_no_origin: bool,
}

/// Returns the parts that storage lacks, or all of them if `is_whole`.
#[inline(never)]
pub(in crate::engine) fn take_update(engine: &mut Engine, is_whole: bool) -> ScriptUpdate {
    with_script(engine, |engine, script| {
        script.stored.op_count = Some(engine.world().op_log().len());
        let known = std::mem::take(&mut script.stored.keys);
        script.stored.head = None;
        let known = if is_whole { Vec::new() } else { known };

        // Part of a script would not lead to the stored files, so the next one starts from those.
        let Some(origin) = origin_of(engine, script).filter(|_| !script.record().is_full) else {
            return ScriptUpdate::default();
        };

        let record = &script.records.current;
        let keys = &mut script.stored.keys;
        let mut parts = Vec::new();
        let mut add = |key: u64, text: &dyn Fn() -> String| {
            if known.get(keys.len()) != Some(&key) {
                parts.push((keys.len() as u32, text()));
            }
            keys.push(key);
        };

        let head = to_json(script.stored.head.insert(head_of(engine, &script.title, &script.settings)));
        add(view::hash_of(head.as_bytes()), &|| head.clone());
        // An engine's origin never changes.
        add(0, &|| to_json(&origin.to_stored()));
        for group in record.steps.chunks(GROUP_LEN) {
            let key = group.iter().map(|executed| view::row_hash(record, executed)).fold(0, view::mix);
            add(key, &|| to_json(&Vec::from_iter(group.iter().map(|executed| stored_step(executed)))));
        }
        ScriptUpdate { parts, part_count: script.stored.keys.len() as u32 }
    })
}

/// Returns an update of only the title, if storage has another. The rest of the head describes the end of the run,
/// so it cannot be written while the past is shown.
#[inline(never)]
pub(in crate::engine) fn take_title_update(script: &mut PlayScript) -> Option<ScriptUpdate> {
    let head = script.stored.head.as_mut().filter(|head| head.title != script.title)?;
    head.title.clone_from(&script.title);

    let text = to_json(head);
    *script.stored.keys.first_mut()? = view::hash_of(text.as_bytes());
    Some(ScriptUpdate { parts: vec![(0, text)], part_count: script.stored.keys.len() as u32 })
}

fn origin_of(engine: &Engine, script: &mut PlayScript) -> Option<Rc<Origin>> {
    if script.origin.is_none() && !script.stored.has_no_origin {
        script.origin = Origin::of(engine).ok().filter(Origin::can_be_stored).map(Rc::new);
        script.stored.has_no_origin = script.origin.is_none();
    }
    script.origin.clone()
}

fn to_json(value: &impl Serialize) -> String {
    // These types have only strings as keys, so this cannot fail.
    serde_json::to_string(value).unwrap_or_default()
}

fn head_of(engine: &Engine, title: &str, settings: &Settings) -> Head {
    let clients = engine.world().named_terminals().iter();
    let clients =
        clients.map(|it| Op::OpenNamedTerminal { name: it.name.clone(), target: it.target.clone() });
    Head {
        version: VERSION,
        seed: engine.seed.to_string(),
        title: title.to_owned(),
        settings: settings.clone(),
        clients: lines_of(clients),
        reload: lines_of(reload_ops(engine.world())),
    }
}

fn lines_of(ops: impl IntoIterator<Item = Op>) -> Vec<String> {
    ops.into_iter().map(|op| Command::Act(op).to_string()).collect()
}

fn ops_of(lines: &[String]) -> Vec<Op> {
    lines.iter().filter_map(|line| parse_line(line).ok()?.op()).collect()
}

/// Returns the operations that do to a world what a reload does: the clients stop, all nodes lose power, all faults
/// end, and the nodes start again.
pub fn reload_ops(world: &World) -> Vec<Op> {
    let is_running = |name: &String| world.workload_stats(name).is_some_and(|stats| stats.running);
    let workloads = world.workloads().into_iter().filter(is_running).map(|name| Op::StopWorkload { name });
    let apps = world.apps().into_iter().filter(|app| app.state == AppState::Running);

    let mut ops = Vec::from_iter(workloads.chain(apps.map(|app| Op::StopApp { name: app.name })));
    ops.extend(world.moves_slots().then_some(Op::StopMovingSlots));
    ops.extend([Op::Blackout { nodes: Vec::new(), for_us: None }, Op::Heal { scope: Scope::Everything }]);

    // After a reload the clients are new, so none of them may find that its old connection is dead.
    let nodes = (0..).zip(&world.deployment().nodes).filter(|(index, _)| !world.is_removed(*index));
    ops.extend(
        nodes.map(|(_, node)| Op::ResetConnections { link: Link::both(&node.name, ANY_HOST), channel: None }),
    );
    ops
}

fn stored_step(executed: &Executed) -> StoredStep {
    let kind = stored_kind(&executed.step.kind);
    let is_missing = matches!(kind, StoredKind::Missing { .. });
    let may_store = |(_, entry): &&(u64, TermEntry)| !is_missing && !may_reveal_password(&entry.text);
    let output = Vec::from_iter(executed.output.iter().filter(may_store).cloned());

    StoredStep {
        id: executed.step.id,
        pause_us: executed.step.pause_us,
        kind,
        at_us: executed.at_us,
        end_us: executed.end.at_us,
        answered_us: executed.answered_us,
        dropped: executed.dropped + (executed.output.len() - output.len()) as u64,
        output,
        has_messages: executed.has_messages,
        problem: executed.problem.clone().filter(|problem| !has_secret(problem)),
    }
}

/// A reply can have a password beside the name of its setting, as that of `CONFIG GET *` has.
fn may_reveal_password(reply: &str) -> bool {
    SETTINGS.iter().any(|name| reply.contains(name))
}

fn stored_kind(kind: &StepKind) -> StoredKind {
    let missing = |text: String, why: &str| StoredKind::Missing { text, why: why.to_owned() };
    let (prompt, line, stored) = match kind {
        StepKind::Startup => return StoredKind::Startup,
        StepKind::Interrupt(client) => return StoredKind::Interrupt(client.into()),
        StepKind::Reload(ops) => return StoredKind::Reload(lines_of(ops.iter().cloned())),
        StepKind::Missing { text, why } => return missing(text.clone(), why),
        StepKind::Apply { op, .. } if payload_len(op) > STEP_LEN_MAX => {
            return missing(clause(op), WAS_TOO_LONG);
        }
        StepKind::Type { client, line } => {
            (format!("{}> ", client.name()), line.clone(), Some(client.into()))
        }
        _ => (PREFIX.to_string(), kind.command().map(|it| it.to_string()).unwrap_or_default(), None),
    };

    let text = format!("{prompt}{line}");
    if has_secret(if stored.is_some() { &line } else { &text }) || sends_secret(kind) {
        // A line such as `redis://:pw@host` has it in its first word.
        let name: String =
            line.chars().take_while(char::is_ascii_alphabetic).take(EXCERPT_CHARS_MAX).collect();
        return missing(format!("{prompt}{name} {MASK}"), HAD_SECRET);
    }
    match (stored, kind) {
        _ if line.len() > STEP_LEN_MAX => missing(shortened(&text, EXCERPT_CHARS_MAX), WAS_TOO_LONG),
        (Some(client), _) => StoredKind::Type { client, line },
        (None, StepKind::Apply { subject, .. }) => StoredKind::Command { line, subject: subject.clone() },
        (None, _) => StoredKind::Command { line, subject: None },
    }
}

/// Returns the size of the data in an operation, without the cost of writing it as text.
fn payload_len(op: &Op) -> usize {
    match op {
        Op::Send { bytes, .. } => bytes.len(),
        Op::Upload { body, .. } => body.lens().0 as usize,
        _ => 0,
    }
}

/// A plain client's commands are in RESP, where `has_secret` would not find their words.
fn sends_secret(kind: &StepKind) -> bool {
    let StepKind::Apply { op: Op::Send { bytes, .. }, .. } = kind else { return false };
    show_requests(bytes).iter().any(|command| has_secret(command))
}

impl From<&Client> for StoredClient {
    fn from(client: &Client) -> StoredClient {
        match client {
            Client::Default(Whom::Node(name)) => StoredClient::Node(name.clone()),
            Client::Default(Whom::Cluster | Whom::Each) => StoredClient::Cluster,
            Client::Named(name) => StoredClient::Named(name.clone()),
        }
    }
}

impl From<StoredClient> for Client {
    fn from(client: StoredClient) -> Client {
        match client {
            StoredClient::Cluster => Client::Default(Whom::Cluster),
            StoredClient::Node(name) => Client::Default(Whom::Node(name)),
            StoredClient::Named(name) => Client::Named(name),
        }
    }
}

impl From<StoredKind> for StepKind {
    fn from(kind: StoredKind) -> StepKind {
        match kind {
            StoredKind::Startup => StepKind::Startup,
            StoredKind::Type { client, line } => StepKind::Type { client: client.into(), line },
            StoredKind::Interrupt(client) => StepKind::Interrupt(client.into()),
            StoredKind::Reload(lines) => StepKind::Reload(ops_of(&lines)),
            StoredKind::Missing { text, why } => StepKind::Missing { text, why },
            StoredKind::Command { line, subject } => {
                let parsed = parse_line(&line).ok().and_then(|command| match command {
                    Command::Act(op) => Some(StepKind::Apply { op, subject }),
                    other => StepKind::of_wait(&other),
                });
                parsed
                    .unwrap_or(StepKind::Missing { text: format!("{PREFIX}{line}"), why: IS_UNKNOWN.into() })
            }
        }
    }
}

/// Gives an engine that has just started from stored files the script that led to them. If that is damaged, the
/// files are the start of a new script.
#[inline(never)]
pub(in crate::engine) fn restore(engine: &mut Engine, parts: &[String]) -> Result<(), String> {
    // A later format may have changed everything else in the head.
    let head = parts.first().and_then(|head| from_json::<Versioned>(head).ok());
    if head.is_some_and(|head| head.version > VERSION) {
        return Err("a newer version of Vitrine has written it, so reload the page".into());
    }

    if read_into(engine, parts).is_err() {
        engine.print(CLUSTER_TAB, vec![TermEntry::own(TermKind::Error, IS_DAMAGED.to_owned())]);
        engine.durable.keeps_stored_cluster = true;
    }
    Ok(())
}

/// Changes the engine only if all parts can be read.
fn read_into(engine: &mut Engine, parts: &[String]) -> Result<(), String> {
    let [head, origin, groups @ ..] = parts else { return Err("it is incomplete".into()) };
    let head: Head = from_json(head)?;
    if head.seed != engine.seed.to_string() {
        return Ok(());
    }

    let origin = Origin::of_stored(from_json::<StoredOrigin>(origin)?)?;
    let mut steps = Vec::new();
    for group in groups {
        steps.extend(from_json::<Vec<StoredStep>>(group)?);
    }

    // A client's node may have been removed. Its later commands then say that it is missing.
    for op in ops_of(&head.clients) {
        let _ = engine.time.apply(op);
    }

    let mut script = PlayScript {
        title: head.title,
        settings: head.settings,
        origin: Some(Rc::new(origin)),
        ..PlayScript::default()
    };
    script.ids.0.set(steps.iter().map(|step| step.id.saturating_add(1)).max().unwrap_or(0));
    script.records.current = record_of(engine, &script, steps, ops_of(&head.reload));
    engine.play_script = Some(Box::new(script));
    Ok(())
}

fn from_json<T: serde::de::DeserializeOwned>(text: &str) -> Result<T, String> {
    serde_json::from_str(text).map_err(|error| error.to_string())
}

/// Returns the stored steps, followed by the reload.
fn record_of(engine: &Engine, script: &PlayScript, steps: Vec<StoredStep>, reload: Vec<Op>) -> Record {
    let op_count = engine.world().op_log().len();
    let now = Place { step: 0, at_us: engine.now_us() };
    let mut record = Record::after_reload(op_count);

    for stored in steps {
        let step = Step { id: stored.id, pause_us: stored.pause_us, kind: Rc::new(stored.kind.into()) };
        let end = Place { at_us: stored.end_us.clamp(stored.at_us.min(now.at_us), now.at_us), ..now };
        let executed = Executed {
            problem: step.kind.missing_problem().or(stored.problem),
            output: stored.output,
            dropped: stored.dropped,
            answered_us: stored.answered_us,
            has_messages: stored.has_messages,
            ..record.executed(step, stored.at_us.min(end.at_us), end, op_count)
        };
        record.push(Rc::new(executed));
    }

    // A power loss changes nothing if no step came before it, or only another power loss.
    if record.shown().last().is_some_and(|last| !matches!(*last.step.kind, StepKind::Reload(_))) {
        let pause_us = record.pause_until(engine.world(), &script.ids, now, op_count);
        let step = Step { id: script.ids.take(), pause_us, kind: Rc::new(StepKind::Reload(reload)) };
        record.push(Rc::new(record.executed(step, now.at_us, now, op_count)));
    }

    (0..record.steps.len()).for_each(|index| record.edit(index).is_before_reload = true);
    record
}

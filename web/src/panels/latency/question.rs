//! How long a node takes: what its clients waited, its slow log, and what LATENCY says.

use crate::panels::question::Question;
use crate::panels::replies::{items, number, text};
use crate::worker::engine::Engine;
use serde::{Deserialize, Serialize};
use vitrine_core::resp::Value;

/// How many entries of the slow log are told.
const SLOW_MAX: &[u8] = b"50";
/// The chart has no more bars than this.
const BARS_MAX: usize = 24;

/// How long a node takes.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Latency {
    /// The node's name.
    pub node: String,
}

/// A node's latencies. All times are virtual.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Latencies {
    /// How long the clients of workloads waited, in the last ten seconds.
    pub waits: Waits,
    /// From how many microseconds on a command comes into the slow log; none if it is off.
    pub slow_from_us: Option<u64>,
    /// The slow log, newest first.
    pub slow: Vec<SlowCommand>,
    /// What LATENCY LATEST has.
    pub events: Vec<LatencyEvent>,
    /// What LATENCY HISTOGRAM has.
    pub commands: Vec<CommandLatency>,
    /// What LATENCY DOCTOR says.
    pub doctor: String,
}

/// Answers by how long clients waited for them.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Waits {
    /// Half of the answers came within this, in microseconds.
    pub p50_us: u64,
    /// 99 of 100 did.
    pub p99_us: u64,
    /// Up to how many microseconds, and how many answers; the shortest waits first.
    pub bars: Vec<(u64, u64)>,
}

/// An entry of the slow log.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct SlowCommand {
    /// How long it took.
    pub took_us: u64,
    /// The command with its arguments.
    pub line: String,
    /// Who asked for it, by address.
    pub client: String,
}

/// A kind of event that takes time.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct LatencyEvent {
    /// As LATENCY LATEST names it.
    pub name: String,
    /// How long the latest took, in milliseconds.
    pub latest_ms: u64,
    /// How long the worst took.
    pub worst_ms: u64,
}

/// How long the calls of a command took.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct CommandLatency {
    /// As INFO names it, in lower case.
    pub name: String,
    /// How often it was called.
    pub calls: u64,
    /// Half of the calls took no longer, in microseconds.
    pub p50_us: Option<u64>,
    /// 99 of 100 took no longer.
    pub p99_us: Option<u64>,
}

impl Question for Latency {
    type Answer = Latencies;

    fn answer(self, engine: &Engine) -> Result<Latencies, String> {
        let world = engine.world();
        // Each is asked of a copy of its own, without anything before it: that would stand in the answers to the rest.
        let asked = |line: &[&[u8]]| -> Result<Value, String> {
            world.peek(&self.node, &[line.to_vec()])?.pop().ok_or_else(|| "The node did not answer.".into())
        };
        let threshold = items(asked(&[b"CONFIG", b"GET", b"slowlog-log-slower-than"])?).pop();
        let waits = world.node_index(&self.node).map(|index| world.answers(index)).unwrap_or_default();
        let latency = waits.latency();
        Ok(Latencies {
            waits: Waits { p50_us: latency.p50_us, p99_us: latency.p99_us, bars: waits.bars(BARS_MAX) },
            // Less than 0 turns it off.
            slow_from_us: threshold.and_then(|us| text(&us).parse().ok()),
            slow: items(asked(&[b"SLOWLOG", b"GET", SLOW_MAX])?)
                .into_iter()
                .filter_map(slow_command)
                .collect(),
            events: items(asked(&[b"LATENCY", b"LATEST"])?).into_iter().filter_map(event).collect(),
            commands: items(asked(&[b"LATENCY", b"HISTOGRAM"])?)
                .chunks_exact(2)
                .filter_map(command)
                .collect(),
            doctor: text(&asked(&[b"LATENCY", b"DOCTOR"])?),
        })
    }
}

/// A number that is none below 0.
fn count(value: &Value) -> u64 {
    number(value).max(0) as u64
}

fn slow_command(entry: Value) -> Option<SlowCommand> {
    let parts = items(entry);
    let [_, _, took, words, client, ..] = parts.as_slice() else { return None };
    let words: Vec<String> = items(words.clone()).iter().map(text).collect();
    Some(SlowCommand { took_us: count(took), line: words.join(" "), client: text(client) })
}

fn event(event: Value) -> Option<LatencyEvent> {
    let parts = items(event);
    let [name, _, latest, worst] = parts.as_slice() else { return None };
    Some(LatencyEvent { name: text(name), latest_ms: count(latest), worst_ms: count(worst) })
}

/// A name, and `calls` and `histogram_usec` with their values.
fn command(pair: &[Value]) -> Option<CommandLatency> {
    let facts = items(pair.get(1)?.clone());
    let [_, calls, _, buckets] = facts.as_slice() else { return None };
    let (calls, buckets) = (count(calls), items(buckets.clone()));
    // Buckets are cumulative: up to so many microseconds, so many calls.
    let within = |percent: u64| {
        let found = buckets.chunks_exact(2).find(|bucket| count(&bucket[1]) * 100 >= calls * percent);
        found.map(|bucket| count(&bucket[0]))
    };
    Some(CommandLatency { name: text(&pair[0]), calls, p50_us: within(50), p99_us: within(99) })
}

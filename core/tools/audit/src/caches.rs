//! Recognizes the caches in a user's files (docs/AUDIT-RULES.md#caches).
//!
//! A cache may lose its data, so a wrong guess would hide a flaw. Any sign that the data matters prevents the guess:
//!
//! - The server's name or the user's files suggest a job queue, as `CELERY_BROKER_URL=redis://cache` does.
//! - It has a data volume. Only `save ""` together with "cache" in its name outweighs that.
//! - The user has passed `--max-lost`. The command line then does not ask for a guess.
//!
//! A server with an `allkeys-*` policy and no persistence is a cache regardless, because it can evict any key and
//! restarts empty. `purpose.rs` applies that rule, which is the only one for a scenario or the page's simulation.

use crate::patch::Sources;
use vitrine_core::sim::World;
use vitrine_core::sim::model::Mount;
use vitrine_experiment::layout::{Layout, config_of};
use vitrine_failures::containers::is_persistent;
use vitrine_failures::directives::evicts_any_key;
use vitrine_failures::pods::container_of;
use vitrine_failures::purpose::has_failover;
use vitrine_kubernetes::manifest::Source;
use vitrine_report::NodeId;

/// Words that suggest a job queue: the names of queue libraries, and the eviction policy that they require.
const QUEUE_SIGNS: &str = "sidekiq celery bull bullmq resque rq dramatiq huey asynq horizon noeviction";
/// Words for data that cannot be computed again.
const DURABLE_WORDS: &str = "queue queues job jobs task tasks broker stream streams durable persistent";

/// What shows that servers are a cache.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Sign {
    /// They have neither save points nor an AOF, which is never the default.
    NoPersistence,
    /// The master's name has the word "cache".
    Name,
    /// They may evict any key, and nothing asks for their data to be stored.
    Eviction,
}

/// A master and its replicas that appear to be a cache.
pub struct Cache {
    /// Their names.
    pub nodes: Vec<String>,
    /// The evidence that they are a cache.
    pub sign: Sign,
}

/// Returns whether `text` has one of the space-separated words in `list`, ignoring case.
fn has_word(text: &str, list: &str) -> bool {
    let mut words = text.split(|c: char| !c.is_ascii_alphabetic()).filter(|word| word.len() > 1);
    words.any(|word| list.split(' ').any(|it| it.eq_ignore_ascii_case(word)))
}

/// Returns whether a server has a volume that may be meant for its data, even at the wrong path.
fn has_volume(world: &World, node: NodeId) -> bool {
    if let Some((workload, _)) = container_of(world, node) {
        return workload
            .template
            .volumes
            .iter()
            .any(|it| matches!(it.source, Source::Claim(_) | Source::ClaimTemplate | Source::HostPath));
    }

    let is_for_data = |it: &Mount| {
        is_persistent(it) && !it.is_read_only && !has_word(&it.target, "etc conf config acl sh run")
    };
    let spec = world.deployment().nodes.iter().find(|it| it.name == world.name_of_host(node));
    spec.is_some_and(|it| it.container.mounts.iter().any(is_for_data))
}

/// Returns whether a server evicts any key at `maxmemory`, and has save points only because they are the default.
fn only_evicts(world: &World, node: NodeId) -> bool {
    let conf = world.spec(node).conf.to_string().to_ascii_lowercase();
    config_of(world, node).is_some_and(|it| it.maxmemory > 0 && evicts_any_key(it))
        && !conf.lines().any(|line| line.split_whitespace().next() == Some("save"))
}

/// Returns whether the files suggest that a master holds a queue. `others` are the names of the other masters.
fn may_hold_queue(sources: &Sources, master: &str, others: &[&str]) -> bool {
    let mentions = |line: &str, node: &str| {
        // A pod's Service lacks its ordinal.
        let host = node.strip_suffix("-0").unwrap_or(node);
        line.replace("redis://", " ")
            .split(|c: char| !c.is_alphanumeric() && !"-_".contains(c))
            .any(|it| it == host)
    };
    let is_about_queue = |line: &&str| {
        has_word(line, QUEUE_SIGNS)
            || (has_word(line, "redis rediss valkey") || line.contains(master))
                && has_word(line, DURABLE_WORDS)
    };
    let lines =
        sources.texts.values().flat_map(|text| text.lines()).filter(|it| !it.trim_start().starts_with('#'));
    let lines = Vec::from_iter(lines.filter(is_about_queue));

    // A queue could be on any master. If another one evidently has it, only lines that name this one count.
    let is_elsewhere = others
        .iter()
        .any(|other| has_word(other, DURABLE_WORDS) || lines.iter().any(|line| mentions(line, other)));
    lines.iter().any(|line| !is_elsewhere || mentions(line, master))
}

/// Returns the shards that appear to be caches. A setup with failover has none.
pub fn infer(world: &World, sources: &Sources) -> Vec<Cache> {
    if has_failover(world) {
        return Vec::new();
    }

    let layout = Layout::of(world);
    let masters = Vec::from_iter(layout.shards.iter().map(|it| world.name_of_host(it.master)));
    let mut caches = Vec::new();
    for (shard, &name) in layout.shards.iter().zip(&masters) {
        let configs: Option<Vec<_>> =
            shard.members().map(|node| Some(world.node_at(node)?.config())).collect();
        let Some(configs) = configs.filter(|all| all.iter().all(|it| !it.appendonly)) else { continue };
        let is_in_memory = configs.iter().all(|it| it.save.is_empty());
        let is_named = has_word(name, "cache caches rediscache");

        // A volume says that the data matters, and only both signs together outweigh it.
        let sign = match (is_in_memory, is_named) {
            (true, true) => Sign::NoPersistence,
            _ if shard.members().any(|node| has_volume(world, node)) => continue,
            (true, false) => Sign::NoPersistence,
            (false, true) => Sign::Name,
            (false, false) if shard.members().all(|node| only_evicts(world, node)) => Sign::Eviction,
            (false, false) => continue,
        };
        let others = Vec::from_iter(masters.iter().copied().filter(|it| *it != name));
        if !has_word(name, DURABLE_WORDS)
            && !has_word(name, QUEUE_SIGNS)
            && !may_hold_queue(sources, name, &others)
        {
            caches.push(Cache {
                nodes: shard.members().map(|node| world.name_of_host(node).to_owned()).collect(),
                sign,
            });
        }
    }
    caches
}

//! Compares the data that a server may hold with its volume and its purpose. Simulated disks have no size, and the ledger does
//! not count evictions as losses, so no run shows these flaws.

use crate::cause::Cause;
use crate::directives::{evicts_any_key, save_command};
use crate::measurement::Symptom;
use crate::pods::data_volume;
use vitrine_core::sim::World;
use vitrine_experiment::layout::{Layout, Shard, config_of};
use vitrine_experiment::scale;
use vitrine_kubernetes::manifest::Source;
use vitrine_kubernetes::manifest::fields::{items, kind, name, quantity};
use vitrine_report::NodeId;
use vitrine_report::audit::{Options, Purpose};
use vitrine_report::numbers::bytes;

/// Reports durable masters that evict keys, and volumes that are too small.
pub fn symptoms(world: &World, layout: &Layout, options: &Options) -> Vec<Symptom> {
    let evictions = layout.shards.iter().filter_map(|shard| eviction(world, shard.master, options));
    let volumes = layout
        .shards
        .iter()
        .filter_map(|shard| shard.members().find_map(|node| small_volume(world, shard, node)));
    evictions.chain(volumes).collect()
}

/// Reports a master that may evict any key although the user has declared it durable. An inferred purpose is
/// not enough, because many caches have persistence too.
fn eviction(world: &World, node: NodeId, options: &Options) -> Option<Symptom> {
    let name = world.name_of_host(node);
    let stated = options.node_purposes.iter().find(|it| it.0 == name).map(|it| it.1).or(options.purpose);
    let config = config_of(world, node)
        .filter(|it| stated == Some(Purpose::Durable) && it.maxmemory > 0 && evicts_any_key(it))?;
    let why = format!(
        "With `maxmemory-policy {}`, {name} silently deletes keys once it holds {}, also those without a TTL.",
        config.maxmemory_policy.name(),
        bytes(config.maxmemory)
    );
    Some(Symptom { node: Some(node), ..Symptom::new(Cause::DurableEviction, why, world.now_us()) })
}

/// Returns the requested size of the PersistentVolumeClaim that holds a pod's data.
fn claim_bytes(world: &World, node: NodeId) -> Option<u64> {
    let objects = &world.manifest()?.objects;
    let find = |wanted: &str, own: &str| objects.iter().find(|it| kind(it) == wanted && name(it) == own);
    let claim = match data_volume(world, node)?.1? {
        (_, Source::Claim(claim)) => find("PersistentVolumeClaim", claim)?,
        (volume, Source::ClaimTemplate) => {
            let set = find("StatefulSet", &world.workload_of(node)?.0.name)?;
            items(&set["spec"]["volumeClaimTemplates"]).iter().find(|it| name(it) == volume)?
        }
        _ => return None,
    };
    quantity(&claim["spec"]["resources"]["requests"]["storage"])
}

/// Reports a claim that is smaller than the data in memory. Files are more compact than that data, but a save
/// needs room for two of them.
fn small_volume(world: &World, shard: &Shard, node: NodeId) -> Option<Symptom> {
    config_of(world, node).and_then(save_command)?;
    let claim_size = claim_bytes(world, node)?;
    let (verb, data) = match scale::size(world, shard.master) {
        Some(size) => ("holds", size.bytes),
        None => ("may grow to its `maxmemory` of", config_of(world, shard.master)?.maxmemory),
    };
    let why = format!(
        "{} {verb} {}, but its claim has only {}. A save needs room for the old and the new file, and writes fail once \
         the volume is full. Request more `storage`.",
        world.name_of_host(node),
        bytes(data),
        bytes(claim_size)
    );
    (data > claim_size)
        .then(|| Symptom { node: Some(node), ..Symptom::new(Cause::SmallVolume, why, world.now_us()) })
}

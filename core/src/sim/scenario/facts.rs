//! Facts about a world that expectations ask for: what keys hold, who serves them, what nodes know of each other, and what is on
//! their disks. Nothing of the run changes.

use super::expect::KeyState;
use crate::resp::Value;
use crate::sim::process::Process;
use crate::sim::world::World;
use crate::store::slot::key_slot;

/// The process of a node.
pub(super) fn process<'a>(world: &'a World, node: &str) -> Result<&'a Process, String> {
    let index = world.node_index(node).ok_or_else(|| format!("there is no node `{node}`"))?;
    Ok(&world.procs[index as usize])
}

/// The master that serves a key's slot. Of two that claim it, the one with the later epoch. Outside of a cluster it is the first master.
pub(super) fn owner<'a>(world: &'a World, key: &str) -> Result<&'a str, String> {
    let slot = key_slot(key.as_bytes());
    let claim = |process: &'a Process| {
        let node = process.node()?;
        let Some(view) = node.cluster_view() else {
            return node.status().master.is_none().then_some((0, process));
        };
        let own = view.nodes.into_iter().find(|other| other.myself && !other.replica)?;
        let serves = own.slots.iter().any(|(first, last)| (*first..=*last).contains(&slot));
        serves.then_some((own.config_epoch, process))
    };
    let claims = world.procs.iter().filter_map(claim);
    let latest = claims.reduce(|best, other| if other.0 > best.0 { other } else { best });
    latest
        .map(|(_, process)| process.name.as_str())
        .ok_or_else(|| format!("no node serves the slot of {key}"))
}

/// What a command with this key as its only argument gives: on a node, or on the key's master.
fn ask(world: &World, command: &str, key: &str, node: Option<&str>) -> Result<Value, String> {
    let node = match node {
        Some(node) => node,
        None => owner(world, key)?,
    };
    // A replica in a cluster gives its copy only to those who ask for it.
    let replies = world.peek(node, &[vec!["READONLY"], vec![command, key]])?;
    match replies.into_iter().nth(1) {
        Some(Value::Error(error)) => Err(format!("{node} says: {}", String::from_utf8_lossy(&error))),
        reply => reply.ok_or_else(|| format!("{node} does not answer")),
    }
}

/// What a string holds.
pub(super) fn value(world: &World, key: &str, node: Option<&str>) -> Result<String, String> {
    match ask(world, "GET", key, node)? {
        Value::Bulk(bytes) => Ok(String::from_utf8_lossy(&bytes).into_owned()),
        _ => Err(format!("there is no key {key}")),
    }
}

/// Whether a key is there.
pub(super) fn key_state(world: &World, key: &str, node: Option<&str>) -> Result<KeyState, String> {
    Ok(match ask(world, "PTTL", key, node)? {
        Value::Integer(-2) => KeyState::Missing,
        Value::Integer(-1) => KeyState::Exists,
        _ => KeyState::Expires,
    })
}

/// How many of the other nodes that run have this one in their list.
pub(super) fn known_to(world: &World, node: &str) -> Result<u64, String> {
    let about = process(world, node)?;
    let others = world.procs.iter().filter(|other| other.name != about.name);
    let views = others.filter_map(|other| other.node()?.cluster_view());
    let knows = views.filter(|view| view.nodes.iter().any(|n| n.ip == about.ip && n.port == about.port));
    Ok(knows.count() as u64)
}

/// A directive, as CONFIG GET gives it.
pub(super) fn directive(world: &World, node: &str, name: &str) -> Result<String, String> {
    let running = process(world, node)?.node().ok_or_else(|| format!("{node} does not run"))?;
    let found = crate::config::get(running.config(), &[name.as_bytes()]);
    let (_, value) = found.first().ok_or_else(|| format!("there is no directive `{name}`"))?;
    Ok(String::from_utf8_lossy(value).into_owned())
}

/// How many bytes the files have whose paths are wanted.
pub(super) fn files_len(world: &World, node: &str, wanted: impl Fn(&str) -> bool) -> Result<u64, String> {
    let files = process(world, node)?.disk.shares();
    Ok(files.iter().filter(|file| wanted(&file.path)).map(|file| file.len).sum())
}

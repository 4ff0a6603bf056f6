//! Finds the configuration lines that refer to a node by host name, such as `replicaof redis-a 6379`.
//!
//! Such a line makes a node depend on DNS. The audit uses this to decide whether to test a hanging resolver,
//! and to propose IP addresses as the fix.

use vitrine_core::sim::World;
use vitrine_experiment::layout::Shard;
use vitrine_import::incoming::{LEFT_OUT, RENAMED_MASTER};
use vitrine_report::NodeId;

/// Returns a line with an IP address in place of the node that it names; `None` if it names none.
pub fn with_address(world: &World, line: &str) -> Option<String> {
    let mut words: Vec<&str> = line.split_whitespace().collect();
    let at = match words.iter().map(|word| word.to_ascii_lowercase()).collect::<Vec<_>>().as_slice() {
        [first, ..] if first == "replicaof" || first == "slaveof" || first == "replica-announce-ip" => 1,
        [first, option, ..] if first == "sentinel" && option == "announce-ip" => 2,
        [first, option, ..]
            if first == "sentinel" && (option == "monitor" || option.starts_with("known-")) =>
        {
            3
        }
        _ => return None,
    };
    let name = words.get(at)?.trim_matches('"');
    let node = world.deployment().nodes.iter().position(|node| node.name.eq_ignore_ascii_case(name))?;
    let ip = world.node_entry(node as NodeId)?.ip;
    words[at] = &ip;
    Some(words.join(" "))
}

/// Returns the lines with host names in a node's current file, or else in its original one. A Sentinel still
/// uses names that it has since rewritten out of its file.
pub fn lines_with_names(world: &World, node: NodeId) -> Vec<String> {
    let named_lines = |conf: &str| {
        let lines = conf.lines().filter(|line| with_address(world, line).is_some());
        lines.map(|line| line.trim().to_owned()).collect::<Vec<_>>()
    };
    let current = named_lines(&world.conf_on_disk(node));
    if current.is_empty() { named_lines(&world.deployment().nodes[node as usize].conf) } else { current }
}

/// Returns a line as the user's file has it. The import may have renamed the node that the line refers to.
pub fn as_written(world: &World, node: NodeId, line: &str) -> String {
    let lines = Vec::from_iter(world.spec(node).conf.lines().map(str::trim));
    let earlier = &lines[..lines.iter().rposition(|it| *it == line).unwrap_or(0)];
    let directive = |line: &str| line.split_whitespace().next().unwrap_or_default().to_ascii_lowercase();

    let written = match earlier.last() {
        // The import has overridden the user's line at the end of the file.
        Some(&RENAMED_MASTER) => {
            earlier.iter().copied().rfind(|it| ["replicaof", "slaveof"].contains(&directive(it).as_str()))
        }
        // It has turned the user's line into a comment, and put its own below.
        Some(above) => above.strip_prefix(LEFT_OUT).filter(|it| names_same_setting(it, line)),
        None => None,
    };
    written.unwrap_or(line).trim().to_owned()
}

/// Returns true if two lines differ only in an address.
fn names_same_setting(one: &str, other: &str) -> bool {
    let name_len = if one.trim_start().to_ascii_lowercase().starts_with("sentinel") { 3 } else { 1 };
    one.split_whitespace().take(name_len).eq(other.split_whitespace().take(name_len))
}

/// Returns the nodes that may look up a name during a failover by Sentinels.
pub fn users(world: &World, shard: &Shard) -> Vec<NodeId> {
    let all = shard.sentinels.iter().copied().chain(shard.members()).filter(|_| !shard.sentinels.is_empty());
    all.filter(|&node| !lines_with_names(world, node).is_empty()).collect()
}

//! Warns of commands that `rename-command` hides from applications. The audit's own client does not need them.

use vitrine_collections::OrdSet;
use vitrine_core::sim::World;
use vitrine_experiment::layout::{Layout, Shard, config_of};
use vitrine_report::numbers::names;

/// Commands that libraries call on an application's behalf, and what for.
const NEEDED: [(&str, &str); 5] = [
    ("EVAL EVALSHA SCRIPT FCALL", "Job queues, locks and rate limiters that run scripts"),
    ("INFO PING HELLO AUTH SELECT CLIENT", "Clients that need this to set up or check a connection"),
    ("MULTI EXEC WATCH", "Transactions that need this"),
    ("PUBLISH SUBSCRIBE PSUBSCRIBE", "Pub/Sub clients that need this"),
    ("DEL UNLINK EXPIRE PEXPIRE SCAN", "Libraries that need this to clean up keys"),
];

/// Returns a warning for each group in `NEEDED` of which some server hides a command.
pub fn warnings(world: &World, layout: &Layout) -> Vec<String> {
    let warning = |&(commands, users): &(&str, &str)| {
        let mut hidden = OrdSet::new();
        let mut nodes = OrdSet::new();
        for node in layout.shards.iter().flat_map(Shard::members) {
            for rename in config_of(world, node).into_iter().flat_map(|it| &it.rename_commands) {
                let is_hidden = |name: &&str| {
                    rename.from.eq_ignore_ascii_case(name.as_bytes())
                        && !rename.to.eq_ignore_ascii_case(&rename.from)
                };
                if let Some(name) = commands.split(' ').find(is_hidden) {
                    hidden.insert(name);
                    nodes.insert(world.name_of_host(node));
                }
            }
        }
        (!hidden.is_empty()).then(|| {
            let hidden = names(&Vec::from_iter(hidden));
            let nodes = names(&Vec::from_iter(nodes));
            format!("`rename-command` hides {hidden} on {nodes}. {users} can fail with `unknown command`; check your application.")
        })
    };
    NEEDED.iter().filter_map(warning).collect()
}

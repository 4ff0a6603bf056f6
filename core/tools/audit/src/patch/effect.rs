//! Checks that a patch has the intended effect, and no other.
//!
//! `Sources::patch` imports the patched files into a new world. `has` then checks that an edit has reached
//! its node, since a command-line option may override the edited line, for example. `keeps_the_rest` checks
//! that no other directive was lost.

use vitrine_core::config::text::split_args;
use vitrine_core::sim::World;
use vitrine_core::sim::model::Mount;
use vitrine_failures::containers::is_persistent;
use vitrine_failures::directives::conf_line;
use vitrine_failures::remedy::compose_change::Change;
use vitrine_failures::remedy::edit::Edit;
use vitrine_failures::remedy::text::lines::canonical;
use vitrine_report::NodeId;

type Words = Vec<String>;

/// Splits a configuration into the words of each line, without comments and blank lines.
fn directives(conf: &str) -> Vec<Words> {
    let lines = conf.lines().filter(|line| !line.trim_start().starts_with('#'));
    let lines = lines.filter_map(|line| split_args(line.as_bytes())).filter(|words| !words.is_empty());
    lines.map(|words| words.iter().map(|it| String::from_utf8_lossy(it).into_owned()).collect()).collect()
}

/// Returns whether an edit sets the directive in a line.
fn sets(edit: &Edit, line: &[String]) -> bool {
    match (edit, line) {
        (Edit::Set { directive, .. }, [name, first, ..]) => {
            canonical(name) == canonical(directive) && !["normal", "pubsub"].contains(&first.as_str())
        }
        (Edit::SentinelSet { option, group, .. }, [_, name, own, ..]) => {
            own == group && name == if *option == "quorum" { "monitor" } else { *option }
        }
        (Edit::PermitReplay { .. }, [name, user, ..]) => name == "user" && user == "default",
        _ => false,
    }
}

/// Returns whether an edit is in effect in a world's initial configuration.
pub fn has(world: &World, edit: &Edit) -> bool {
    let line = |node: NodeId| {
        directives(&world.deployment().nodes[node as usize].conf).into_iter().rfind(|line| sets(edit, line))
    };
    match *edit {
        Edit::Set { node, directive, ref value } => line(node)
            .zip(directives(&conf_line(directive, value)).pop())
            .is_some_and(|(own, wanted)| own[1..] == wanted[1..]),
        Edit::SentinelSet { node, ref value, .. } => line(node).is_some_and(|it| it.last() == Some(value)),
        Edit::Compose { node, change: Change::Exec } => !world.spec(node).container.misses_sigterm,
        Edit::Compose { node, change: Change::Volume | Change::MountPath } => {
            let container = &world.spec(node).container;
            let mount = container.data_dir.as_ref().and_then(|folder| Mount::find(&container.mounts, folder));
            mount.is_some_and(|it| is_persistent(it.0))
        }
        // The other edits have no second place to try, and the audit's runs show whether they work.
        _ => true,
    }
}

/// Returns whether `after` has the same nodes as `before`, with every directive that no edit sets.
pub fn keeps_the_rest(before: &World, after: &World, edits: &[Edit]) -> bool {
    let (old, new) = (&before.deployment().nodes, &after.deployment().nodes);
    old.len() == new.len()
        && old.iter().zip(new).all(|(old, new)| {
            let kept = directives(&new.conf);
            let is_accounted_for =
                |line: &Words| kept.contains(line) || edits.iter().any(|edit| sets(edit, line));
            old.name == new.name && directives(&old.conf).iter().all(is_accounted_for)
        })
}

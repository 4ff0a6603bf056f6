//! Why the link of a replica to its master is up or down.

use super::Subject;
use vitrine_core::host::LogLevel;
use vitrine_core::node::Node;

pub fn answer(it: Subject<'_>, node: &Node) -> String {
    let Some(link) = node.status().master else {
        return format!("{it} follows no master, so it has no link until it becomes a replica.");
    };
    let master = it.master_name();
    let cause = it.master().map_or_else(|| " (no such node is there)".into(), |master| it.silence_of(master));
    let timeout = format!("`repl-timeout {}`", node.config().repl_timeout);
    let rule = match () {
        () if link.up && cause.is_empty() => {
            return format!(
                "{it} has synchronised with {master}, and the link stays up until the connection closes or \
                 is silent for longer than {timeout} allows."
            );
        }
        () if link.up => format!(
            "{it} may hear nothing from {master}{cause}, but a link counts as up until it is silent for \
             longer than {timeout} allows."
        ),
        () if !cause.is_empty() => format!(
            "{it} cannot reach {master}{cause}, and a replica tries again until its master answers or it \
             gets another role."
        ),
        () if link.syncing || it.world.awaits_snapshot(it.index) => {
            format!("{it} {}, and the link is down until it has loaded that.", it.world.needs_copy(it.index))
        }
        () => format!(
            "{it} is not connected to {master}{}, and a replica tries again every second until its master \
             accepts it.",
            last_warning(it)
        ),
    };
    let is_up = |node: &Node| node.status().master.map(|link| link.up);
    let Some((when, later)) = it.ahead(|later| later.node().is_some_and(|node| is_up(node) != Some(link.up)))
    else {
        return rule;
    };
    match later.node_at(it.index).and_then(is_up) {
        None => format!("{rule} {it} will be a master {when}."),
        Some(up) => format!("{rule} The link will be {} {when}.", if up { "up" } else { "down" }),
    }
}

/// What the log says of the last attempt, in brackets. There is one every second.
fn last_warning(it: Subject<'_>) -> String {
    let name = it.to_string();
    let recent = it.world.log_after(&name, 0).filter(|line| line.at_us + 2_000_000 > it.world.now_us());
    let warning = recent.filter(|line| line.level == LogLevel::Warning).last();
    warning.map_or_else(String::new, |line| format!(" (its log says “{}”)", line.text))
}

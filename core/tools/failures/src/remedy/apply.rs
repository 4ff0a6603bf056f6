//! Applies a remedy to a running copy of the world, as an operator would, and describes it as a diff.
//!
//! A *remedy* is a candidate fix, as a list of edits. `apply` prefers to patch the user's files and start a
//! new simulation from them. Failing that, it edits the pods' manifest, or sends commands such as
//! `CONFIG SET` to the nodes. The caller then audits the result.

use super::edit::{Edit, Remedy};
use super::{compose, compose_change, default_user, manifest};
use crate::directives::{BUFFER_LIMIT, conf_line, word};
use crate::lab::{Lab, Step};
use crate::names::{lines_with_names, with_address};
use vitrine_core::config::lookup_in;
use vitrine_core::config::text::{quote, split_args};
use vitrine_core::sim::model::Op;
use vitrine_core::sim::nodes::NewNode;
use vitrine_core::sim::{World, stored};
use vitrine_experiment::layout::{is_loopback, is_sentinel};
use vitrine_experiment::scale::machine;
use vitrine_import::login::logins_of;
use vitrine_import::redact::redacted_line;
use vitrine_report::audit::{Diff, Fix};
use vitrine_report::numbers::names;
use vitrine_report::secrets::{Secret, secrets};
use vitrine_report::{NodeId, SECOND_US};

/// The placeholder for a password in a diff.
const MASK: &str = "********";

/// Removed and added lines.
type Lines = (Vec<String>, Vec<String>);

/// Returns a configuration line without its passwords.
fn masked(line: &str) -> String {
    let Some(words) = split_args(line.as_bytes()) else { return MASK.into() };
    let secrets = secrets(&words);
    let is_rename = words.iter().any(|word| word.eq_ignore_ascii_case(b"rename-command"));
    let shown = words.iter().zip(secrets).enumerate().map(|(at, (text, secret))| match secret {
        Some(Secret::Password(_) | Secret::Rule) => MASK.into(),
        _ if is_rename && at + 1 == words.len() => MASK.into(),
        _ if !text.is_empty() && text.iter().all(u8::is_ascii_graphic) => {
            String::from_utf8_lossy(text).into_owned()
        }
        _ => quote(text),
    });
    shown.collect::<Vec<_>>().join(" ")
}

/// Returns the lines that only one of two files has, among those that `is_shown` accepts.
fn changed_lines(before: &str, after: &str, is_shown: impl Fn(&str) -> bool) -> Lines {
    let only_in = |a: &str, b: &str| {
        let others: Vec<_> = b.lines().map(|line| split_args(line.as_bytes())).collect();
        let lines = a.lines().filter(|line| !line.trim().is_empty() && !line.trim_start().starts_with('#'));
        lines
            .filter(|line| is_shown(line) && !others.contains(&split_args(line.as_bytes())))
            .map(masked)
            .collect()
    };
    (only_in(before, after), only_in(after, before))
}

/// Returns a name such as `replica2` that no node has.
fn unused_name(world: &World, stem: &str) -> String {
    let is_taken =
        |name: &str| world.deployment().nodes.iter().any(|node| node.name.eq_ignore_ascii_case(name));
    (1..).map(|number| format!("{stem}{number}")).find(|name| !is_taken(name)).unwrap_or_default()
}

fn add_node(lab: &mut Lab, node: NewNode) -> Step<NodeId> {
    let name = node.name.clone();
    lab.act(Op::AddNode { node: Box::new(node), version: None })?;
    lab.world.node_index(&name).ok_or_else(|| "the node was not added".into())
}

/// Returns a new replica for a master. In a cluster, it still has to join.
pub fn new_replica(world: &World, master: NodeId) -> Step<NewNode> {
    let entry = world.node_entry(master).ok_or("no master")?;
    let is_member = world.node_at(master).is_some_and(|server| server.cluster().is_some());
    let conf = (!is_member).then(|| format!("replicaof {} {}\n", entry.ip, entry.port));
    Ok(NewNode { name: unused_name(world, "replica"), like: Some(entry.name), conf, ..NewNode::default() })
}

/// Starts a replica and joins it to its master. Returns the line for the diff.
async fn add_replica(lab: &mut Lab, master: NodeId) -> Step<String> {
    let entry = lab.world.node_entry(master).ok_or("no master")?;
    let id = lab.world.node_at(master).and_then(|server| Some(server.cluster()?.myself().name.to_string()));
    let new = new_replica(&lab.world, master)?;
    let name = new.name.clone();
    let node = add_node(lab, new)?;
    if let Some(id) = id {
        lab.advance(SECOND_US / 10).await?;
        lab.send(node, format!("CLUSTER MEET {} {}", entry.ip, entry.port)).await?;
        lab.advance(2 * SECOND_US).await?;
        lab.send(node, format!("CLUSTER REPLICATE {id}")).await?;
    }
    Ok(format!("{name}: replica of {}", entry.name))
}

/// Returns a new Sentinel for a master. It copies the Sentinel `like`, or else gets a new configuration.
pub fn new_sentinel(world: &World, master: NodeId, like: Option<NodeId>) -> Step<NewNode> {
    let entry = world.node_entry(master).ok_or("no master")?;
    let mut node = NewNode {
        name: unused_name(world, "sentinel"),
        like: like.map(|it| world.name_of_host(it).to_owned()),
        ..NewNode::default()
    };
    if like.is_none() {
        let group = format!("group{master}");
        let login = logins_of(world, master).operator;
        let port = 26379 + if is_loopback(&entry.ip) { world.sentinels().count() } else { 0 };
        let mut conf = stored::for_sentinel(&format!(
            "port {port}\nsentinel monitor {group} {} {} 2\n",
            entry.ip, entry.port
        ));
        for (option, value) in
            [("down-after-milliseconds", "5000"), ("auth-user", &login.user), ("auth-pass", &login.password)]
        {
            conf.extend((!value.is_empty()).then(|| format!("sentinel {option} {group} {}\n", word(value))));
        }
        node.conf = Some(conf);
    }
    Ok(node)
}

/// Starts a Sentinel. Returns the line for the diff.
fn add_sentinel(lab: &mut Lab, master: NodeId, like: Option<NodeId>) -> Step<String> {
    let node = new_sentinel(&lab.world, master, like)?;
    let settings = if like.is_none() { ", quorum 2, down-after-milliseconds 5000" } else { "" };
    let text = format!("{}: Sentinel of {}{settings}", node.name, lab.name(master));
    add_node(lab, node).map(|_| text)
}

/// Sets a directive at runtime and in redis.conf.
async fn set(lab: &mut Lab, node: NodeId, directive: &str, value: &str) -> Step<Lines> {
    let before = lab.world.conf_on_disk(node);
    lab.send(node, format!("CONFIG SET {directive} {}", word(value))).await?;

    // Replace the directive's lines in the file. The buffer limits of the other client classes stay.
    let is_buffer_limit = directive == BUFFER_LIMIT;
    let line = conf_line(directive, value);
    let is_replaced = |line: &&str| {
        let line = line.to_ascii_lowercase();
        let name = line.split_whitespace().next().unwrap_or_default();
        lookup_in(lab.world.installed_version(node).unwrap_or_default(), name.as_bytes())
            .is_some_and(|(found, _)| found.name == directive || found.alias == Some(directive))
            && !(is_buffer_limit && (line.contains("normal") || line.contains("pubsub")))
    };
    let conf: String =
        before.lines().filter(|it| !is_replaced(it)).chain([&*line]).map(|it| format!("{it}\n")).collect();
    let lines = changed_lines(&before, &conf, |_| true);
    lab.act(Op::WriteConf { node: lab.name(node), conf })?;
    Ok(lines)
}

/// Returns a node's configuration with IP addresses in place of host names.
pub fn conf_with_addresses(world: &World, node: NodeId) -> String {
    let line = |line: &str| with_address(world, line).unwrap_or_else(|| line.to_owned()) + "\n";
    world.conf_on_disk(node).lines().map(line).collect()
}

/// Returns a configuration without a line, counted from 1.
pub fn without_line(conf: &str, number: u32) -> String {
    conf.lines().zip(1..).filter(|(_, at)| *at != number).map(|(line, _)| format!("{line}\n")).collect()
}

/// Restarts a node with IP addresses in place of the host names in its configuration.
async fn use_addresses(lab: &mut Lab, node: NodeId) -> Step<Lines> {
    let world = &lab.world;
    let mut removed = lines_with_names(world, node);
    removed.retain(|line| !line.contains(" known-"));
    let added = removed.iter().filter_map(|line| with_address(world, line)).collect();
    let removed = removed.iter().map(|line| crate::names::as_written(world, node, line)).collect();
    let conf = Some(conf_with_addresses(world, node));
    lab.act(Op::restart(lab.name(node), conf))?;
    lab.advance(SECOND_US).await?;
    Ok((removed, added))
}

/// Applies an edit. Returns the node whose file it changes, or `None` for the layout, and the changed lines.
async fn apply_edit(lab: &mut Lab, edit: Edit) -> Step<(Option<NodeId>, Lines)> {
    let (node, lines) = edit_node(lab, edit).await?;
    // A container restores its original settings at every start. The user would change that source too, so
    // mark the file as taking precedence.
    if let Some(node) = node.filter(|&node| !lab.world.spec(node).restored.is_empty()) {
        let mut conf = lab.world.conf_on_disk(node) + "\n";
        stored::adopt(&mut conf);
        lab.act(Op::WriteConf { node: lab.name(node), conf })?;
    }
    Ok((node, lines))
}

/// Performs one edit on the running nodes, and returns the same as `apply_edit`.
async fn edit_node(lab: &mut Lab, edit: Edit) -> Step<(Option<NodeId>, Lines)> {
    Ok(match edit {
        Edit::Set { node, directive, value } => (Some(node), set(lab, node, directive, &value).await?),
        Edit::SentinelSet { node, group, option, value } => {
            let before = lab.world.conf_on_disk(node);
            lab.send(node, format!("SENTINEL SET {} {option} {}", word(&group), word(&value))).await?;
            lab.advance(SECOND_US / 10).await?;
            let keyword = if option == "quorum" { "monitor" } else { option };
            let is_shown = |line: &str| line.split_whitespace().nth(1) == Some(keyword);
            (Some(node), changed_lines(&before, &lab.world.conf_on_disk(node), is_shown))
        }
        Edit::PermitReplay { node } => {
            let (before, after, write) =
                default_user::change(&lab.world, node).ok_or("no file has the users")?;
            lab.send(node, default_user::COMMAND.into()).await?;
            lab.act(write)?;
            (Some(node), changed_lines(&before, &after, |_| true))
        }
        Edit::Rewrite { node } => {
            let before = lab.world.conf_on_disk(node);
            lab.send(node, "CONFIG REWRITE".into()).await?;
            lab.advance(SECOND_US / 10).await?;
            (Some(node), changed_lines(&before, &lab.world.conf_on_disk(node), |_| true))
        }
        Edit::RemoveLine { node, number } => {
            let before = lab.world.conf_on_disk(node);
            lab.act(Op::WriteConf { node: lab.name(node), conf: without_line(&before, number) })?;
            if lab.world.trouble_of(node).is_some() {
                lab.act(Op::Start { node: lab.name(node) })?;
            }
            let line = redacted_line(before.lines().nth(number as usize - 1).unwrap_or_default());
            (
                Some(node),
                (vec![format!("{} …", line.split([' ', '…']).next().unwrap_or_default())], Vec::new()),
            )
        }
        Edit::Machine { node, change } => {
            let name = lab.name(node);
            lab.act(Op::SetMachine { node: name.clone(), change: change.clone() })?;
            (None, (Vec::new(), vec![format!("{} {name} {change}", change.part().verb())]))
        }
        Edit::Manifest(..) | Edit::Compose { .. } => return Err("the change is not one of a node".into()),
        Edit::UseAddresses { node } => (Some(node), use_addresses(lab, node).await?),
        Edit::Move { node, zone } => {
            let name = lab.name(node);
            let old = lab.world.zone_of(node).unwrap_or_default().to_owned();
            lab.act(Op::Zone { zone: zone.clone(), nodes: vec![name.clone()] })?;
            (None, (vec![format!("{name}: zone {old}")], vec![format!("{name}: zone {zone}")]))
        }
        Edit::AddReplica { master } => (None, (Vec::new(), vec![add_replica(lab, master).await?])),
        Edit::AddSentinel { master, like } => (None, (Vec::new(), vec![add_sentinel(lab, master, like)?])),
    })
}

/// With `appendonly yes`, a server does not load its snapshot
/// (<https://redis.io/docs/latest/operate/oss_and_stack/management/persistence/>).
pub const AOF_WARNING: &str = "enabling the AOF by a restart destroys the existing data, so first run \
    `CONFIG SET appendonly yes` on each server and wait for the rewrite to finish";

/// Returns the cost of an edit that no run measures.
fn unmeasured_cost(edit: &Edit) -> Option<String> {
    Some(match edit {
        Edit::Set { directive: "cluster-node-timeout", value, .. }
        | Edit::SentinelSet { option: "down-after-milliseconds", value, .. } => {
            format!(
                "a stall of over {value} ms, such as a fork or a slow command, can cause a failover (not measured)"
            )
        }
        Edit::Set { directive: "appendfsync", value, .. } if value == "always" => {
            "every write waits for an fsync (not measured)".into()
        }
        Edit::Set { directive: "appendonly", .. } => {
            format!("more disk space and I/O (not measured); {AOF_WARNING}")
        }
        Edit::Set {
            directive: "client-output-buffer-limit" | "repl-backlog-size" | "replica-full-sync-buffer-limit",
            ..
        } => "the buffer can take that much memory".into(),
        Edit::Manifest(change, _) => change.cost()?.into(),
        Edit::Compose {
            change: compose_change::Change::Volume | compose_change::Change::MountPath, ..
        } => "the volume starts without the current data, so copy that into it".into(),
        Edit::UseAddresses { .. } => "the nodes need fixed addresses".into(),
        Edit::RemoveLine { .. } => {
            "a removed setting no longer applies, so correct the line if you need it, above all a password"
                .into()
        }
        _ => return None,
    })
}

/// The files that a world was imported from. With them, a fix is a patch to those files.
pub trait UserFiles {
    /// Returns the world that the files start with these edits, and their diffs. `None` if the edits cannot be
    /// written to them.
    fn patched(&self, world: &World, edits: &[Edit]) -> Option<(World, Vec<Diff>)>;

    /// Returns whether they include Compose files or manifests.
    fn has_definitions(&self) -> bool;

    /// Returns whether a node comes from a Compose service.
    fn is_service(&self, node: &str) -> bool;

    /// Names the place where the user has to change these nodes by hand.
    fn describe(&self, nodes: &[String]) -> String;

    /// Returns the file to name if none defines a node, such as saved output.
    fn fallback(&self) -> Option<&str>;
}

/// Applies a remedy. Returns it as a fix without the gains and costs that its runs will measure.
pub async fn apply(lab: &mut Lab, remedy: Remedy, files: Option<&dyn UserFiles>) -> Step<Fix> {
    let mut title = remedy.title();
    let mut costs: Vec<String> = remedy.edits.iter().filter_map(unmeasured_cost).collect();
    costs.dedup();
    if lab.world.manifest_text().is_some_and(|text| manifest::is_rendered(&text)) {
        title += " Helm generated this file, so make the change in the chart or its values.";
    }

    // Prefer a patch to the user's own files, which also yields the changed world.
    if let Some((world, diffs)) = files.and_then(|it| it.patched(&lab.world, &remedy.edits)) {
        *lab = Lab::new(world);
        lab.finish_instant();
        return Ok(Fix { title, diffs, gains: Vec::new(), costs });
    }

    // These changes exist only as patches. Patching fails if the command is the image's own, or if the
    // mount has another use.
    let needs_patch = |it: &Edit| {
        matches!(
            it,
            Edit::Compose { change: compose_change::Change::Exec | compose_change::Change::MountPath, .. }
        )
    };
    if files.is_some_and(UserFiles::has_definitions) && remedy.edits.iter().any(needs_patch) {
        return Err("the files have no place for this change".into());
    }

    if lab.world.has_pods() {
        let mut diff = manifest::apply(lab, &remedy.edits)?;
        if let Some(files) = files {
            diff.file = format!("the objects from {}", files.fallback().unwrap_or("the input"));
            diff.patch.clear();
        }
        return Ok(Fix { title, diffs: vec![diff], gains: Vec::new(), costs });
    }

    // Otherwise, edit the running nodes, and collect the changed lines of each.
    let mut changes: Vec<(Option<NodeId>, Lines)> = Vec::new();
    let mut diffs = Vec::new();
    for edit in remedy.edits {
        if let Edit::Compose { node, change } = edit {
            let diff = compose::apply(lab, node, change);
            diffs.push(Diff { file: files.map_or(diff.file, |it| it.describe(&[lab.name(node)])), ..diff });
            continue;
        }

        // The machine of a Compose service is described by that service's keys.
        let service = match edit {
            Edit::Machine { node, .. } if files.is_some_and(|it| it.is_service(&lab.name(node))) => {
                Some((node, machine(&lab.world, node)))
            }
            _ => None,
        };
        let (mut node, mut lines) = apply_edit(lab, edit).await?;
        if let Some((own, old)) = service
            && let Some(keys) = compose::machine_keys(old, machine(&lab.world, own))
        {
            node = Some(own);
            lines = (Vec::new(), keys);
        }

        match changes.iter_mut().find(|file| file.0 == node) {
            Some((_, (removed, added))) => {
                removed.extend(lines.0);
                added.extend(lines.1);
            }
            None => changes.push((node, lines)),
        }
    }

    // Sentinels find each other through hello messages, which they send every two seconds.
    lab.advance(3 * SECOND_US - lab.now_us() % SECOND_US).await?;

    // Nodes with identical changes share one diff.
    while let Some((first, lines)) = changes.first().cloned() {
        let nodes: Vec<String> =
            changes.iter().filter(|it| it.1 == lines).filter_map(|it| Some(lab.name(it.0?))).collect();
        changes.retain(|file| file.1 != lines);
        let file = match (first, files) {
            (Some(_), Some(files)) => files.describe(&nodes),
            (Some(node), _) if lab.container(node).data_dir.is_some() => {
                format!("Compose service of {}", names(&nodes))
            }
            (Some(node), _) if is_sentinel(&lab.world, node) => format!("sentinel.conf of {}", names(&nodes)),
            (Some(_), _) => format!("redis.conf of {}", names(&nodes)),
            (None, _) => "layout".into(),
        };
        diffs.push(Diff { file, removed: lines.0, added: lines.1, patch: String::new() });
    }
    diffs.retain(|diff| !(diff.removed.is_empty() && diff.added.is_empty()));
    Ok(Fix { title, diffs, gains: Vec::new(), costs })
}

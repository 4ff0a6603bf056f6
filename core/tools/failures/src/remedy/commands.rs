//! Writes a remedy as the commands of an operator on call (docs/ON-CALL.md).

use super::apply::{conf_with_addresses, new_replica, new_sentinel, without_line};
use super::default_user;
use super::edit::{Edit, Remedy};
use crate::directives::{conf_line, word};
use vitrine_core::sim::language::{Command, Whom, quote};
use vitrine_core::sim::model::Op;
use vitrine_core::sim::{World, marks};
use vitrine_report::NodeId;

/// Returns the scenario lines that perform an edit. Returns `None` if it needs a change to a manifest or a
/// Compose file.
fn commands(world: &World, edit: &Edit) -> Option<Vec<String>> {
    let name = |node: NodeId| world.name_of_host(node).to_owned();
    let say = |node: String, line: String| Command::Say { whom: Whom::Node(node), line }.to_string();
    let act = |op: Op| vec![op.to_string()];
    Some(match *edit {
        Edit::Set { node, directive, ref value } => vec![
            say(name(node), format!("CONFIG SET {directive} {}", word(value))),
            format!("edit-conf {} {}", name(node), quote(conf_line(directive, value).as_bytes())),
        ],
        Edit::SentinelSet { node, ref group, option, ref value } => {
            vec![say(name(node), format!("SENTINEL SET {} {option} {}", word(group), word(value)))]
        }
        Edit::Manifest(..) | Edit::Compose { .. } => return None,
        Edit::PermitReplay { node } => {
            let save =
                if world.node_at(node)?.config().aclfile.is_empty() { "CONFIG REWRITE" } else { "ACL SAVE" };
            vec![say(name(node), default_user::COMMAND.into()), say(name(node), save.into())]
        }
        Edit::Rewrite { node } => vec![say(name(node), "CONFIG REWRITE".into())],
        Edit::RemoveLine { node, number } => {
            let conf = marks::strip(&without_line(&world.conf_on_disk(node), number));
            act(Op::WriteConf { node: name(node), conf })
        }
        Edit::Move { node, ref zone } => act(Op::Zone { zone: zone.clone(), nodes: vec![name(node)] }),
        Edit::Machine { node, ref change } => {
            act(Op::SetMachine { node: name(node), change: change.clone() })
        }
        Edit::UseAddresses { node } => {
            let conf = Some(marks::strip(&conf_with_addresses(world, node)));
            act(Op::restart(name(node), conf))
        }
        Edit::AddReplica { master } => {
            let node = new_replica(world, master).ok()?;
            let master = name(master);
            let joins = [format!("MEET $ip({master}) $port({master})"), format!("REPLICATE $id({master})")];
            let joins = joins.iter().filter(|_| node.conf.is_none());
            let joins = joins.map(|words| say(node.name.clone(), format!("CLUSTER {words}"))).collect();
            [act(Op::AddNode { node: Box::new(node), version: None }), joins].concat()
        }
        Edit::AddSentinel { master, like } => {
            act(Op::AddNode { node: Box::new(new_sentinel(world, master, like).ok()?), version: None })
        }
    })
}

impl Remedy {
    /// Returns the commands for one of its edits, or `None` after the last. `world` must have the earlier edits.
    /// The commands contain the world's passwords.
    pub fn commands(&self, edit: usize, world: &World) -> Option<Vec<String>> {
        commands(world, self.edits.get(edit)?)
    }
}

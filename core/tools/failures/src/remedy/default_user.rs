//! Grants all permissions to a disabled default user, so that loading the AOF skips no transaction.
//! This is safe, because no client can log in as that user.

use super::advisor::Advisor;
use super::edit::{Edit, Remedy};
use super::text::lines;
use vitrine_core::sim::World;
use vitrine_core::sim::model::Op;
use vitrine_experiment::layout::config_of;
use vitrine_report::NodeId;

/// The same change for the running server.
pub const COMMAND: &str = "ACL SETUSER default ~* &* +@all";
const ALL: &str = " ~* &* +@all";

impl Advisor<'_> {
    pub fn permit_replay(&self) -> Remedy {
        let fits = |&node: &NodeId| {
            let users = self.world.users(self.world.name_of_host(node)).unwrap_or_default();
            self.world.node_at(node).is_some_and(|server| server.replay_user().is_some())
                && users.iter().any(|user| user.name == "default" && !user.is_on)
        };
        let nodes = self.layout.shards.iter().flat_map(|shard| shard.members()).filter(fits);
        Remedy::new(
            "add `~* &* +@all` to the disabled default user",
            nodes.map(|node| Edit::PermitReplay { node }),
        )
    }
}

/// Adds the permissions to a disabled default user in a line of a file or a command. For example,
/// `user default off` becomes `user default off ~* &* +@all`.
pub fn with_permissions(file: &str, line: &str) -> Option<Vec<String>> {
    let start = line.find("user default ").filter(|_| !file.contains("sentinel"))?;
    let (before, rest) = line.split_at(start);
    let rules = match before.chars().next_back() {
        Some(quote @ ('"' | '\'')) => rest.split(quote).next()?,
        Some('-') => rest.split(" --").next()?.trim_end_matches('\\'),
        _ => rest,
    };
    let rules = rules.trim_end();

    // A command-line option may pass through a shell, which would interpret `~*` and `&*`.
    let all = if before.ends_with('-') { " allkeys allchannels allcommands" } else { ALL };
    let added = if rules.ends_with(all) { "" } else { all };
    if !rules.split(' ').any(|rule| rule == "off") {
        return None;
    }
    Some(vec![format!("{before}{rules}{added}{}", &rest[rules.len()..])])
}

/// Returns the file with a node's users before and after the change, and the operation that writes it.
pub fn change(world: &World, node: NodeId) -> Option<(String, String, Op)> {
    let name = world.name_of_host(node).to_owned();
    let path = config_of(world, node)?.aclfile.clone();
    let before = if path.is_empty() {
        world.conf_on_disk(node)
    } else {
        String::from_utf8(world.read_file(&name, &path)?).ok()?
    };
    let mut after = before.clone();
    lines::edit("", &mut after, &with_permissions);
    let op = if path.is_empty() {
        Op::WriteConf { node: name, conf: after.clone() }
    } else {
        Op::Upload { node: name, path, body: after.clone().into_bytes().into() }
    };
    Some((before, after, op))
}

//! Runs a runbook's lines at the prompt of redis-cli: those after an interactive redis-cli, and those that were
//! pasted with their prompt, such as `10.0.0.1:6379> SAVE`.

use super::redis_cli::{port_of, redis_cli};
use super::session::split_line;
use crate::programs::{is_redis_command, is_runbook_builtin};
use crate::shell::Shell;
use crate::tools::kubectl::network::Route;
use crate::words::clipped;
use crate::workspace::connections::Session;
use crate::workspace::hosts::{is_loopback, node_at};
use vitrine_report::NodeId;
use vitrine_shell::Run;
use vitrine_shell::programs::redis::is_quit;

impl Shell {
    /// Sends a line without a prompt to the open interactive redis-cli.
    pub async fn typed_into_redis_cli(&mut self, args: &[String]) -> Run {
        let Some(mut session) = self.connections.open.take() else {
            let name = self.rehearsal.name(0);
            return Err(format!("It is not clear which node gets `{}`. Put `redis-cli -h HOST -p PORT` or a prompt such as `{name}>` before it.", clipped(&args[0], 1)).into());
        };
        let result = self.at_prompt(&mut session, args).await;
        self.connections.open = Some(session).filter(|_| !quits(args));
        result
    }

    /// Runs a line at a redis-cli prompt. The address may also be a node's name, `each` or `cluster`.
    pub async fn run_prompt_line(&mut self, address: &str, text: &str) -> Run {
        let args = split_line(&self.rehearsal.world, text)?;

        if let Some(variable) = args.iter().find(|arg| {
            arg.strip_prefix('$').is_some_and(|name| name.starts_with(|c: char| c.is_uppercase() || c == '{'))
        }) {
            return Err(format!(
                "`{}` is not set here. Set it above, or write its value.",
                clipped(variable, 1)
            )
            .into());
        }

        // Resolve the prompt's address to nodes.
        let world = &self.rehearsal.world;
        let open = self.connections.open.clone();
        let running: Vec<NodeId> =
            (0..).zip(world.nodes()).filter(|(_, server)| server.is_some()).map(|(node, _)| node).collect();
        let (host, port) =
            address.rsplit_once(':').map_or((address, None), |(host, port)| (host, Some(port)));
        let port = port.map(port_of).transpose()?;
        let is_open = |open: &&Session| {
            is_loopback(host) && world.node_entry(open.node).is_some_and(|entry| Some(entry.port) == port)
        };
        let nodes: Vec<NodeId> = match (address, open.as_ref().filter(is_open)) {
            ("each", _) => running,
            ("cluster", _) => running.into_iter().take(1).collect(),
            (_, Some(open)) => vec![open.node],
            _ if world.node_index(host).is_some() => {
                vec![node_at(&self.rehearsal, self.scope.place.as_ref(), Some(host), port)?]
            }
            _ => match self.network().route(Some(host), port, false).await? {
                Route::Node(node) => vec![node],
                Route::Failed => return Ok(0),
            },
        };

        let mut status = 0;
        for node in nodes {
            let mut session = Session { node, is_interactive: true, ..open.clone().unwrap_or_default() };
            session.is_loopback = self.rehearsal.world.has_pods() && is_loopback(host);
            session.follows_redirects |= address == "cluster";
            status = self.at_prompt(&mut session, &args).await?;
        }
        if quits(&args) {
            self.connections.open = None;
        }
        Ok(status)
    }

    async fn at_prompt(&mut self, session: &mut Session, args: &[String]) -> Run {
        match args.first().map(String::as_str) {
            None => Ok(0),
            Some(_) if quits(args) => Ok(0),
            Some("redis-cli") => Box::pin(redis_cli(self, "redis-cli", &args[1..])).await,
            Some("--cluster") => Box::pin(redis_cli(self, "redis-cli", args)).await,
            // An error at a prompt does not end the script.
            Some(_) => self.sessions().send(session, args).await.map(|_| 0),
        }
    }

    /// Returns whether a line without a prompt is meant for redis-cli, and not for the shell.
    pub fn is_for_redis_cli(&self, args: &[String]) -> bool {
        let name = args[0].as_str();
        let is_open = self.connections.open.is_some() && self.input.is_none();
        (is_open && (is_quit(name) || (is_redis_command(name) && name != "echo")))
            || (is_redis_command(name)
                && !crate::programs::is_program(name)
                && !(is_runbook_builtin(name) && args.len() > 1))
    }
}

fn quits(args: &[String]) -> bool {
    args.first().is_some_and(is_quit)
}

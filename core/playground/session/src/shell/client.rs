//! Finds the server that a `redis-cli` or a pasted prompt means (a `Route`), and runs `redis-cli --cluster`.
//!
//! Tab 0 is the cluster's terminal, which follows redirects. Each other tab belongs to one node.

use super::servers::{DEFAULT_PORT, LOOPBACK, Server, is_loopback};
use super::{Client, Effect, Shell, command_line};
use vitrine_core::resp::Value;
use vitrine_core::sim::{Life, TermKind, TermLine};
use vitrine_shell::programs::redis::Invocation;
use vitrine_shell::{Flow, Host, Run};

/// A server, and the tab whose redis-cli is used for it: tab 0 to follow redirects, or else the server's
/// own.
pub struct Route {
    pub server: Server,
    pub tab: u16,
}

impl Route {
    /// Fails if the server cannot answer.
    pub fn to(server: Server, follows_redirects: bool) -> Run<Route> {
        let tab = if follows_redirects && server.is_cluster_node() { 0 } else { server.tab() };
        let entry = &server.entry;
        // Refuse a paused local server here. After a timeout, tab 0's redis-cli would try another node,
        // which may belong to a different cluster.
        let is_stuck = tab == 0 && server.launch.is_some() && entry.process == Life::Paused;
        let advice = match server.container() {
            _ if is_stuck => format!("paused. Type :resume {}", entry.name),
            _ if server.is_up() => return Ok(Route { server, tab }),
            Some(container) => format!("down. Type docker start {}", container.name),
            None => format!("down. Type :start {}", entry.name),
        };
        Err(format!("Could not connect to Redis at {}:{}: the server is {advice}", entry.ip, entry.port)
            .into())
    }

    pub fn attach(&self) -> Effect {
        Effect::Attach { tab: self.tab, node: self.server.index }
    }

    pub fn connect_line(&self) -> String {
        format!("connect {} {}", self.server.entry.ip, self.server.entry.port)
    }
}

impl Shell {
    /// Finds the server at an address. Tutorials assume one on localhost:6379, so that address leads to the
    /// default server until the user starts one.
    pub(super) fn route(&self, host: &str, port: Option<u16>, follows_redirects: bool) -> Run<Route> {
        self.route_or_advise(host, port, follows_redirects, "type redis-cli -h NAME")
    }

    /// Like [`Shell::route`]. `choose` says how to name another server, if none has this address.
    pub(super) fn route_or_advise(
        &self,
        host: &str,
        port: Option<u16>,
        follows_redirects: bool,
        choose: &str,
    ) -> Run<Route> {
        let from = self.scope.place.as_deref();
        let found = match port {
            None if is_loopback(host) && self.origin.tab > 0 && from.is_none() => self.default_server(),
            None if !is_loopback(host) => self
                .reach(from, host, DEFAULT_PORT)
                .or_else(|| self.server_named(host))
                .or_else(|| self.servers().into_iter().find(|server| server.entry.ip == host)),
            _ => self.reach(from, host, port.unwrap_or(DEFAULT_PORT)),
        };
        let port = port.unwrap_or(DEFAULT_PORT);
        // Once the user has started servers, a port must lead only to the server that listens on it.
        let has_starts = self.workspace.borrow().has_starts();
        let needs_stand_in =
            found.is_none() && port == DEFAULT_PORT && (is_loopback(host) || host == "redis") && !has_starts;
        let server = found.or_else(|| self.default_server().filter(|_| needs_stand_in));
        let server = server.ok_or_else(|| self.no_server_at(host, port, choose))?;

        let name = &server.entry.name;
        if needs_stand_in && !std::mem::replace(&mut self.workspace.borrow_mut().has_explained_port, true) {
            self.explain_stand_in(&server, &format!("{host}:{port}"));
        }
        if has_starts && is_loopback(host) && server.launch.is_none() && server.is_cluster_node() {
            self.note(format!(
                "This is {name} of the setup. For your own server, type redis-server --port {port}"
            ));
        }
        Route::to(server, follows_redirects || needs_stand_in && self.origin.tab == 0)
    }

    fn no_server_at(&self, host: &str, port: u16, choose: &str) -> String {
        let start = match self.workspace.borrow().starts.has_used_docker {
            true => "To see the containers and their ports, type docker ps -a".to_owned(),
            false => format!("To start a server on {LOOPBACK}, type redis-server --port {port}"),
        };
        format!(
            "Could not connect to Redis at {host}:{port}. {start}\nOr {choose} with one of these: {}",
            self.server_list()
        )
    }

    /// Sends a command, and logs in again after a redirect, as `redis-cli -c -a` does.
    pub(super) async fn call_with_login(&mut self, client: Client, line: &str, login: &str) -> Vec<TermLine> {
        let mut replies = self.wait(Effect::Call { client, lines: vec![line.into()] }).await;
        let is_refusal = |reply: &mut TermLine| {
            reply.value.as_ref().and_then(Value::as_error).is_some_and(|error| error.starts_with(b"NOAUTH"))
        };
        if replies.pop_if(is_refusal).is_some() {
            self.wait(Effect::Call { client, lines: vec![login.into()] }).await;
            replies.extend(self.wait(Effect::Call { client, lines: vec![line.into()] }).await);
        }
        replies
    }

    /// Runs `redis-cli --cluster` in the user's terminal, where its questions can be answered.
    pub(super) async fn cluster_tool(&mut self, options: &Invocation) -> Run {
        let mut args = options.manager.clone();
        if self.workspace.borrow().has_starts() {
            self.resolve_nodes(&mut args)?;
        }

        let mut lines =
            vec![format!("redis-cli {}", command_line(&[options.login_options(), args].concat()))];
        // The tool stops reading when it has its answer, but a terminal would run the rest of `yes` as commands.
        let input = self.take_input().unwrap_or_default();
        let count = if input.len() >= vitrine_shell::YES_LEN { 1 } else { usize::MAX };
        lines.extend(input.lines().take(count).map(String::from));
        let replies = self.wait(Effect::Call { client: Client::Current, lines }).await;
        self.print_replies(&replies)
    }

    /// Replaces the tool's HOST:PORT arguments by the servers' own addresses.
    fn resolve_nodes(&self, args: &mut [String]) -> Run<()> {
        // After its node, `call` has a command, whose keys may look like addresses.
        let count = if args.iter().any(|arg| arg == "call") { 1 } else { usize::MAX };
        let address = |index: usize| {
            let (host, port) = args[index].rsplit_once(':')?;
            Some((index, host.to_owned(), port.parse::<u16>().ok()?))
        };
        let mut missing = Vec::new();
        for (index, host, port) in (1..args.len()).filter_map(address).take(count).collect::<Vec<_>>() {
            let server = self.reach(self.scope.place.as_deref(), &host, port);

            // `create` with a loopback address means a server that the user started, not a node of the setup.
            match server.filter(|server| {
                server.launch.is_some() || !is_loopback(&host) || !args.contains(&"create".into())
            }) {
                Some(server) => args[index] = format!("{}:{}", server.entry.ip, server.entry.port),
                None if is_loopback(&host) && !self.workspace.borrow().starts.has_used_docker => {
                    missing.push(port.to_string())
                }
                None => {
                    return Err(format!(
                        "No server is at {host}:{port}. Use these addresses: {}",
                        self.server_list()
                    )
                    .into());
                }
            }
        }
        if missing.is_empty() { Ok(()) } else { Err(super::how_to_start_nodes(&missing.join(" ")).into()) }
    }

    /// Prints replies as the prompt shows them, and returns redis-cli's exit status. That is 0 even after an
    /// error reply from the server.
    pub(super) fn print_replies(&mut self, replies: &[TermLine]) -> Run {
        let mut status = 0;
        for line in replies {
            match (&line.value, line.kind) {
                (value, TermKind::Error) => {
                    self.flush();
                    status |= self.print_error(&line.text, value.is_none().into())?;
                }
                (_, TermKind::Input) => {}
                (_, TermKind::Redirect | TermKind::Info) => self.note(line.text.clone()),
                _ => drop(self.print(&format!("{}\n", line.text))?),
            }
        }
        Ok(status)
    }
}

//! Sends pasted Redis commands to the server that the tutorial means, or to none.
//!
//! Every container's redis-cli shows `127.0.0.1:6379>`. So a prompt means the server of the last redis-cli
//! that showed it. If that one could not connect, its commands are refused.
//!
//! Terminal tab 0 is `redis-cli -c`, and node n has tab n + 1. `origin.tab` is where the line was typed,
//! `origin.attached` the tab whose connection it uses, and `origin.peer` the node at the other end. A server
//! has a `launch` if the user started it; the others belong to the *setup*.

use super::client::Route;
use super::servers::{DEFAULT_PORT, LOOPBACK, Server, is_loopback};
use super::{Client, Effect, Shell, file_name};
use vitrine_core::sim::language::expand;
use vitrine_protocol::TermEntry;
use vitrine_report::NodeId;
use vitrine_shell::Run;
use vitrine_shell::programs::redis::Invocation;

/// What a tab's Redis commands go to.
#[derive(Clone, Copy, Default, PartialEq)]
pub enum Connection {
    /// The tab's own server, because no redis-cli is open.
    #[default]
    Own,
    /// The server with this number, which redis-cli or a prompt has chosen.
    Chosen(NodeId),
    Failed,
}

fn prompt_of(host: &str, port: u16) -> String {
    format!("{}:{port}", if is_loopback(host) { LOOPBACK } else { host })
}

/// Returns the prompt that an interactive redis-cli with these options shows.
pub fn prompt_for(options: &Invocation) -> String {
    let port = options.port.as_deref().and_then(|port| port.parse().ok()).unwrap_or(DEFAULT_PORT);
    prompt_of(options.host.as_deref().unwrap_or(LOOPBACK), port)
}

impl Shell {
    /// Handles a command that did not run. If it was an interactive redis-cli, the next lines were meant
    /// for it, so they are refused.
    pub(super) fn fail_client(&self, command: &[String]) {
        if let Some(at) =
            command.iter().position(|word| matches!(file_name(word), "redis-cli" | "valkey-cli"))
        {
            self.fail_connection(&Invocation::scan(&command[at + 1..]).0);
        }
    }

    pub(super) fn fail_connection(&self, options: &Invocation) {
        if options.reads_commands() && self.input.is_none() {
            self.workspace.borrow_mut().prompts.insert(prompt_for(options), None);
            self.emit(Effect::Disconnect);
        }
    }

    /// Records which server an interactive redis-cli shows this prompt for.
    pub(super) fn bind_prompt(&self, prompt: String, server: &Server) {
        let prompts = &mut self.workspace.borrow_mut().prompts;
        if let Some(old) = prompts.remove(&prompt).flatten().filter(|old| *old != server.entry.name) {
            self.note(format!(
                "{prompt}> now means {}. To reach {old}, begin a line with {old}>",
                server.entry.name
            ));
        }
        if server.container().is_some() {
            prompts.insert(prompt, Some(server.name()));
        }
    }

    /// Finds the server for a prompt such as `127.0.0.1:6379` or `A1`.
    fn route_of_prompt(&self, address: &str) -> Run<Route> {
        let Some((host, Ok(port))) = address.rsplit_once(':').map(|(host, port)| (host, port.parse())) else {
            return self.route(address, None, false);
        };
        let follows_redirects = self.origin.attached == 0;
        let bound = self.workspace.borrow().prompts.get(&prompt_of(host, port)).cloned();
        match bound {
            // A prompt overrides the open redis-cli, so starting another would not help.
            None => self.route_or_advise(host, Some(port), follows_redirects, "replace the prompt by NAME>"),
            Some(node) => {
                let server =
                    node.and_then(|node| self.server_named(&node)).ok_or_else(|| self.not_connected())?;
                Route::to(server, follows_redirects)
            }
        }
    }

    fn not_connected(&self) -> String {
        format!(
            "Not sent, because redis-cli is not connected. Type exit, or redis-cli -h NAME with one of these: {}",
            self.server_list()
        )
    }

    /// Types a command that was pasted with a prompt. Each server's connection stays open, like the windows
    /// that the tutorial's author had.
    pub(super) async fn type_at(&mut self, address: &str, command: &str) -> Run {
        let route = self.route_of_prompt(address).inspect_err(|_| {
            self.emit(Effect::Print(TermEntry::typed(format!("{address}>"), command.to_owned())));
            self.emit(Effect::Disconnect);
        })?;
        let command = expand(&self.world(), command)?;

        self.emit(route.attach());
        // Do not reconnect if a node merely substitutes for port 6379. Any node will do then, and
        // reconnecting after a redirect would end a transaction.
        let is_stand_in = address.ends_with(&format!(":{DEFAULT_PORT}"))
            && route.server.entry.port != DEFAULT_PORT
            && route.server.launch.is_none();
        if route.tab == 0 && !is_stand_in && self.origin.peer.unwrap_or(0) != route.server.index {
            self.emit(Effect::Type(route.connect_line()));
        }
        self.type_for(&route.server, &command).await
    }

    /// Types a command without a prompt.
    pub(super) async fn type_command(&mut self, command: &str) -> Run {
        let server = self.current_server().inspect_err(|_| {
            self.emit(Effect::Print(TermEntry::typed("not connected>", command.to_owned())));
        })?;
        match server {
            Some(server) => self.type_for(&server, command).await,
            None => {
                self.emit(Effect::Type(self.with_real_address(None, command)));
                Ok(0)
            }
        }
    }

    /// Returns the server that the next command goes to, or `None` if that is up to the first tab's redis-cli.
    fn current_server(&self) -> Run<Option<Server>> {
        let chosen = match self.origin.connection {
            Connection::Own if self.origin.tab > 0 => return Ok(self.default_server()),
            Connection::Own => {
                if std::mem::take(&mut self.workspace.borrow_mut().should_name_target) {
                    self.note("This goes to the setup's servers. For one that you started, first type redis-cli -p PORT");
                }
                return Ok(None);
            }
            Connection::Chosen(index) => self.server(index),
            Connection::Failed => None,
        };
        let chosen = chosen.ok_or_else(|| self.not_connected())?;
        if self.origin.attached > 0 || chosen.launch.is_none() {
            return Ok(Some(chosen));
        }

        // Refuse the command if the user's node is unreachable. The first tab's redis-cli would otherwise
        // switch to a node of the setup.
        let peer =
            self.origin.peer.and_then(|index| self.server(index)).filter(|server| server.launch.is_some());
        Ok(Some(Route::to(peer.ok_or_else(|| self.not_connected())?, true)?.server))
    }

    /// Sends a command to a server. In a cluster it may be redirected, so the tab's login goes with it.
    async fn type_for(&mut self, server: &Server, command: &str) -> Run {
        let command = self.command_for(server, command)?;
        let login = self.workspace.borrow().logins.get(&self.origin.tab).cloned();
        let has_key = command.trim().contains(' ') && !command.contains("$id(");
        let Some(login) = login.filter(|_| has_key && server.is_cluster_node()) else {
            self.emit(Effect::Type(command));
            return Ok(0);
        };

        let prompt = format!("{}:{}>", server.entry.ip, server.entry.port);
        self.emit(Effect::Print(TermEntry::typed(&prompt, command.clone())));
        let replies = self.call_with_login(Client::Current, &command, &login).await;
        self.print_replies(&replies)
    }

    /// Adapts a command to the server that receives it.
    pub(super) fn command_for(&self, server: &Server, command: &str) -> Run<String> {
        // Every node has a configuration file, even if the user gave it none.
        let has_no_file = server.launch.as_ref().is_some_and(|launch| launch.path.is_none());
        if has_no_file && command.trim().eq_ignore_ascii_case("config rewrite") {
            return Err("(error) ERR The server is running without a config file".into());
        }
        Ok(self.with_real_address(server.container(), command))
    }
}

//! Sends one Redis command from a runbook to a node, and judges the reply.
//!
//! A `Session` is the state of one redis-cli: its node, login and database. It types its commands into a
//! *terminal*, which is the simulator's interactive client. `send` is the entry point. It logs in, follows
//! cluster redirections, and records the reply for the report.
//!
//! An error reply becomes a finding, unless the script expects it. To tell, the shell counts the constructs
//! around the command: `conditions` for `if` and `while`, `or_true_depth` for `|| true`, and `guards` for all
//! that suspend `set -e`. Throughout, `words` are the command's arguments in lowercase.

use crate::findings::{NODE_NAMES, finding};
use crate::judge::advice;
use crate::script::effect::changes_server;
use crate::shell::TIMED_OUT;
use crate::shell::output::Output;
use crate::tools::parts::Sessions;
use crate::words::{clipped, time};
use crate::workspace::connections::{Owner, Session, Terminal};
use crate::workspace::hosts::{is_loopback, node_at, peer_at};
use vitrine_core::resp::Value;
use vitrine_core::sim::language::{expand, quote};
use vitrine_core::sim::model::Op;
use vitrine_core::sim::terminal::Answer;
use vitrine_core::sim::{Life, Target, TermKind, TermLine, World};
use vitrine_report::runbook::Topic;
use vitrine_report::{Level, NodeId, SECOND_US};
use vitrine_shell::programs::redis::{Diagnostic, Redirect, is_streaming, setup_commands};
use vitrine_shell::{Halt, Run, placeholder_in};

/// The maximum time that a command may block, in virtual microseconds.
const BLOCK_US_MAX: u64 = 120 * SECOND_US;
/// The maximum number of redirections that `-c` follows.
const REDIRECTS_MAX: usize = 16;

/// The reply to a command.
#[derive(Default)]
pub struct Reply {
    /// As a terminal shows it.
    pub shown: String,
    /// `None` if the node did not answer.
    pub value: Option<Value>,
    pub is_error: bool,
    /// Whether the command was sent, and no reply came in time.
    pub has_timed_out: bool,
}

impl Reply {
    fn of(lines: Vec<TermLine>, has_timed_out: bool) -> Reply {
        let last = lines.into_iter().rfind(|line| matches!(line.kind, TermKind::Reply | TermKind::Error));
        last.map_or_else(Reply::default, |line| Reply {
            is_error: line.kind == TermKind::Error,
            shown: line.text,
            value: line.value,
            has_timed_out,
        })
    }
}

/// Joins arguments into a terminal line, with quotes where needed.
pub fn command_line<S: AsRef<str>>(args: &[S]) -> String {
    let is_plain =
        |arg: &str| !arg.is_empty() && arg.chars().all(|c| c.is_ascii_graphic() && !"\"'\\".contains(c));
    let word = |arg: &S| {
        if is_plain(arg.as_ref()) {
            arg.as_ref().to_owned()
        } else {
            quote(&super::payloads::decode(arg.as_ref()))
        }
    };
    args.iter().map(word).collect::<Vec<_>>().join(" ")
}

/// Refuses a command such as `MONITOR`.
pub fn never_returns(name: &str) -> Halt {
    format!("`{name}` never returns.").into()
}

/// Expands expressions such as `$id(A1)`, and splits the line as redis-cli does.
pub fn split_line(world: &World, line: &str) -> Result<Vec<String>, String> {
    let line = expand(world, line).map_err(|why| format!("This cannot be expanded: {why}."))?;
    let args =
        vitrine_core::config::text::split_args(line.as_bytes()).ok_or("A quote is not closed. Close it.")?;
    let args = args.into_iter().map(String::from_utf8).collect::<Result<Vec<_>, _>>();
    args.map_err(|_| "Arguments must be text here. Remove the binary value.".to_owned())
}

/// Returns whether a command is typically polled in a loop until a node is ready.
fn is_poll(words: &[&str]) -> bool {
    matches!(words, ["ping" | "role" | "info", ..] | ["cluster", "info" | "nodes"])
}

impl Sessions<'_> {
    /// Returns the terminal for a session's node, and opens it if necessary.
    pub(in crate::tools) fn terminal(&mut self, session: &Session) -> Run<u32> {
        let key = session.terminal_key();
        if let Some(terminal) = self.connections.terminals.get(&key) {
            return Ok(terminal.number);
        }
        let target = Target::Node(self.rehearsal.name(session.node));
        let number = self.rehearsal.act(Op::OpenTerminal { target })?.unwrap_or_default();
        self.connections.terminals.insert(key, Terminal { number, owner: None });
        Ok(number)
    }

    /// Types a line into a terminal, and waits for the output. It is interrupted after `limit_us`, or earlier
    /// if an enclosing `timeout` expires.
    pub(in crate::tools) async fn type_line(
        &mut self,
        terminal: u32,
        line: String,
        limit_us: u64,
    ) -> Run<Vec<TermLine>> {
        self.rehearsal.act(Op::TypeLine { terminal, line: line.clone() })?;
        self.rehearsal.begin_command(&line);
        let left_us = self.time_left_us();
        let is_done =
            self.rehearsal.wait_until(limit_us.min(left_us), |world| !world.terminal_busy(terminal)).await;
        self.rehearsal.end_command();

        if !is_done? {
            self.rehearsal.act(Op::Interrupt { terminal })?;
            self.rehearsal.world.take_terminal_output(terminal);
            if left_us <= limit_us {
                return Err(Halt::Exit(TIMED_OUT));
            }
            return Err(format!(
                "This did not finish within {}, and was interrupted. Give it a timeout.",
                time(limit_us)
            )
            .into());
        }
        Ok(self.rehearsal.world.take_terminal_output(terminal))
    }

    async fn request<S: AsRef<str>>(&mut self, terminal: u32, args: &[S]) -> Run<Reply> {
        let lines =
            self.type_line(terminal, command_line(args), BLOCK_US_MAX + self.rehearsal.work_us()).await?;
        Ok(Reply::of(lines, self.rehearsal.world.terminal_timed_out(terminal)))
    }

    /// Opens a new connection for a session if necessary, and sends `AUTH` and `SELECT`. Returns the failure
    /// if the node is unreachable.
    async fn connect(&mut self, session: &mut Session, terminal: u32) -> Run<Option<Reply>> {
        let Some(entry) = self.rehearsal.world.node_entry(session.node) else { return Ok(None) };
        // Sessions share a node's terminal. Its connection is reused only by the same session, and only if
        // the node has not restarted.
        let owner = Some(Owner { session: session.number, starts: entry.starts });
        let shared = self.connections.terminals.get_mut(&session.terminal_key());
        match shared.map(|shared| std::mem::replace(&mut shared.owner, owner)) {
            Some(before) if before == owner => return Ok(None),
            Some(before) if before.is_some() || session.is_loopback => {
                let host = if session.is_loopback { "127.0.0.1" } else { &entry.ip };
                drop(self.request(terminal, &["connect", host, &entry.port.to_string()]).await?)
            }
            _ => {}
        }

        let Session { user, password, database, .. } = &*session;
        for args in setup_commands(user.as_deref(), password.as_deref(), database.as_deref()) {
            let reply = self.request(terminal, &args).await?;
            let Some(error @ Value::Error(_)) = &reply.value else {
                if reply.is_error {
                    return Ok(Some(reply));
                }
                continue;
            };
            // redis-cli 7.0 prints the error and sends the command anyway.
            self.state.print_diagnostic(&Diagnostic::SetupFailed(&args, error).to_string())?;
            let is_needless = reply.shown.contains("without any password configured");
            if !session.tests_login || args[0] != "AUTH" {
                self.judge_error(session.node, &reply.shown, if is_needless { &["auth"] } else { &[] });
            }
            if !is_needless {
                session.is_refused = true;
                break;
            }
        }
        Ok(None)
    }

    /// Translates the host in a command such as `REPLICAOF HOST PORT` into a simulated address, if it is a
    /// loopback address or a name that the user has mapped to a node.
    fn with_addresses(&self, server: NodeId, args: &[String], words: &[&str]) -> Vec<String> {
        let mut args = args.to_vec();
        let host_index = match words {
            ["replicaof" | "slaveof" | "migrate", ..] => 1,
            ["cluster", "meet", ..] | ["failover", "to", ..] => 2,
            ["sentinel", "monitor", ..] => 3,
            _ => return args,
        };
        if let Some([host, port]) = args.get_mut(host_index..host_index + 2)
            // `CLUSTER MEET` must still refuse a host name.
            && (is_loopback(host)
                || (self.rehearsal.stand_ins.given.contains_key(host)
                    && (words[0] != "cluster" || host.parse::<std::net::IpAddr>().is_ok())))
            && let Some(node) =
                peer_at(self.rehearsal, self.state.scope.place.as_ref(), server, host, port.parse().ok())
            && let Some(entry) = self.rehearsal.world.node_entry(node)
        {
            *host = entry.ip;
        }
        args
    }

    /// Returns whether a command only tests a login, as when a script verifies that an old password is refused.
    fn tests_login(&self, words: &[&str]) -> bool {
        let is_result_used = self.state.conditions + self.state.guards > 0 || self.state.output_is_read();
        let follows_login_change = self.rehearsal.journal.login_line > 0;
        let is_rotation = self.rehearsal.has_stated_goal(vitrine_report::runbook::GoalKind::Rotate);
        match words {
            // A loop around `PING` waits for the server. If its login fails, it would wait forever.
            ["ping"] if self.state.loops > 0 && !follows_login_change && !is_rotation => false,
            ["auth", ..] | ["ping"] | ["acl", "whoami"] => is_result_used || is_rotation,
            _ => is_result_used && follows_login_change && is_rotation && !changes_server(words),
        }
    }

    /// Sends a command, and records and judges its reply.
    pub(in crate::tools) async fn send(&mut self, session: &mut Session, args: &[String]) -> Run<Reply> {
        args.iter().try_for_each(|arg| placeholder_in(arg))?;
        let args = &mut args.to_vec()[..];
        self.replace_pasted_ids(args);
        let lower: Vec<String> = args.iter().map(|arg| arg.to_lowercase()).collect();
        let words: Vec<&str> = lower.iter().map(String::as_str).collect();
        if is_streaming(words[0]) {
            return Err(never_returns(&args[0]));
        }

        let args = self.with_addresses(session.node, args, &words);
        session.tests_login = self.tests_login(&words);
        if session.tests_login {
            self.record_login_test(session, &args);
        }

        let is_step = changes_server(&words);
        if is_step {
            self.rehearsal.begin_step();
            self.rehearsal.begin_write(&args);
        }
        let was_behind = self.rehearsal.is_behind(session.node);
        self.rehearsal.check_command(session.node, &words);

        let sent_us = self.rehearsal.now_us();
        let mut reply = self.exchange(session, &args).await.inspect_err(|_| self.rehearsal.end_write())?;
        if matches!(words[0], "keys" | "scan") {
            self.connections.fetching_us += self.rehearsal.now_us() - sent_us;
        }

        // `INFO` shows the release that the runbook has installed, not the nearest simulated version.
        if let (Some(Value::Bulk(text)), "info") = (&mut reply.value, words[0]) {
            *text = self.rehearsal.with_release(session.node, &String::from_utf8_lossy(text)).into_bytes();
            reply.shown = self.rehearsal.with_release(session.node, &reply.shown);
        }
        let shown = if reply.shown.is_empty() { "(no reply)" } else { &reply.shown };
        if words[..] == ["cluster", "nodes"] && !self.state.is_captured() {
            self.pair_pasted_ids(&reply.shown);
        }

        let name = self.rehearsal.name(session.node);
        self.rehearsal
            .record_output(&format!("{name}: {shown}"), if self.state.is_captured() { 1 } else { 8 });
        if ["Failed to bind to", "Unable to listen on"]
            .iter()
            .any(|part| reply.is_error && reply.shown.contains(part))
        {
            self.rehearsal.end_write();
            return Err("A simulated server cannot change its addresses while it runs. Put the new value into redis.conf, and restart it.".into());
        }

        self.connections.has_counted_keys = words[0] == "dbsize";
        self.connections.answer = Answer { text: reply.shown.clone(), error: reply.is_error };

        // Judge the reply. A transient error is expected while the script tests or polls the node.
        if !reply.is_error {
            self.rehearsal.check_executed(session.node, &words);
            self.rehearsal.record_accepted(session.node, &words, was_behind);
            self.record_command(session.node, &args, &words);
        } else if session.is_refused && reply.shown.contains("NOAUTH") {
            // The failed login has already been reported.
        } else if session.tests_login && ["WRONGPASS", "NOAUTH"].iter().any(|code| reply.shown.contains(code))
        {
            // The script decides what the refusal means.
        } else if !(advice::is_transient(&reply.shown)
            && (self.state.conditions > 0 || (self.state.loops + self.state.guards > 0 && is_poll(&words))))
        {
            self.judge_error(session.node, &reply.shown, &words);
        }

        if is_step {
            self.rehearsal.coverage.record_reply(reply.is_error);
            self.rehearsal.end_write();
        }
        Ok(reply)
    }

    /// Under the `timeout` command, waits for a paused node to resume. A terminal alone would give up after a
    /// second, earlier than redis-cli. The last second is left for the command, which must reach the node
    /// even if it times out.
    async fn wait_while_paused(&mut self, node: NodeId) -> Run<()> {
        let left_us = self.time_left_us();
        if left_us < u64::MAX {
            let runs = |world: &World| world.node_entry(node).is_none_or(|it| it.process != Life::Paused);
            self.rehearsal.wait_until(left_us.saturating_sub(SECOND_US), runs).await?;
        }
        Ok(())
    }

    /// Connects, sends a command and follows redirections. It does not judge the command's reply.
    pub(in crate::tools) async fn exchange(&mut self, session: &mut Session, args: &[String]) -> Run<Reply> {
        let mut needs_asking = false;
        let mut redirects = 0;
        loop {
            let terminal = self.terminal(session)?;
            self.wait_while_paused(session.node).await?;
            if let Some(failure) = self.connect(session, terminal).await? {
                return Ok(failure);
            }
            if needs_asking {
                self.request(terminal, &["ASKING"]).await?;
            }

            let reply = self.request(terminal, args).await?;
            let Some(redirect) = reply.value.as_ref().and_then(Redirect::of) else { return Ok(reply) };
            let node = node_at(self.rehearsal, None, Some(&redirect.host), redirect.port).ok();
            let Some(node) = node.filter(|_| session.follows_redirects && redirects < REDIRECTS_MAX) else {
                return Ok(reply);
            };

            if session.reads_lines {
                self.state.print_reply(&format!("{redirect}\n"))?;
            }
            session.node = node;
            needs_asking = redirect.is_ask;
            redirects += 1;
            session.is_loopback = false;
        }
    }

    /// Reports an error reply, unless the script deliberately ignores it.
    pub(in crate::tools) fn judge_error(&mut self, node: NodeId, error: &str, words: &[&str]) {
        if self.state.or_true_depth > 0 {
            return;
        }
        let is_refusal = error.contains("ERR ");
        if let Some(finding) = self.rehearsal.foreign_command(node, words).filter(|_| is_refusal) {
            return self.rehearsal.add_node_finding(Some(node), finding);
        }

        let error = clipped(error.trim_start_matches("(error) "), 1);
        let advice = match &self.state.empty_variable {
            Some(name)
                if ["wrong number", "Unknown node", "syntax", "WRONGPASS", "Invalid"]
                    .iter()
                    .any(|part| error.contains(part)) =>
            {
                format!("`${name}` is empty here. Check the line that sets it.")
            }
            _ if error.contains("NOAUTH") && self.state.scope.hides("REDISCLI_AUTH") => {
                "Write `export` before `REDISCLI_AUTH=`, so that redis-cli sees it.".into()
            }
            _ if error.contains("NOAUTH") && self.state.scope.withheld.contains("REDISCLI_AUTH") => {
                "REDISCLI_AUTH does not reach this redis-cli. Export it, and after `sudo` add `-E`.".into()
            }
            _ if error.contains("NOAUTH") && self.state.scope.place.is_some() => {
                "Add `-a PASSWORD`. Your REDISCLI_AUTH does not reach another machine or a container.".into()
            }
            _ if words.iter().any(|word| word.ends_with('\r')) => {
                "An argument ends with a carriage return. Remove it with `tr -d '\\r'`.".into()
            }
            _ => advice::on_error(&error).to_owned(),
        };

        let is_harmless = words == ["auth"]
            || (matches!(words, ["cluster", "forget", id] if id.len() == 40)
                && error.contains("Unknown node"));
        let text = match error.strip_prefix("Could not connect") {
            Some(_) => format!("redis-cli could not connect to {NODE_NAMES}."),
            None => format!("{NODE_NAMES} answered: {error}"),
        };
        let text = self.rehearsal.with_location(text);
        let level = if is_harmless { Level::Warning } else { Level::Error };
        self.rehearsal
            .add_node_finding(Some(node), finding(self.rehearsal.line, level, Topic::Reply, text, advice));
    }
}

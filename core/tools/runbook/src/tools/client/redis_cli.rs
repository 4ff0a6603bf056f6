//! Simulates redis-cli in a runbook: its options, its output formats, and commands at its prompt.
//!
//! `Shell::redis_cli` is the entry point, and returns the exit status. An `Invocation` is the parsed command
//! line, and a `Session` is its connection. Commands come from the arguments, from standard input, or from
//! the runbook's next lines. The module `session` sends them and judges the replies.
//!
//! `run_prompt_line` handles a line that was pasted with its prompt, such as `10.0.0.1:6379> SAVE`.

use super::payloads;
use super::product::{Product, unknown_client};
use super::rdb_download::take_rdb_option;
use super::session::Reply;
use crate::shell::{Shell, TIMED_OUT};
use crate::tools::kubectl::network::Route;
use crate::words::clipped;
use crate::workspace::connections::Session;
use crate::workspace::hosts::{is_loopback, node_at};
use vitrine_core::resp::Value;
use vitrine_kubernetes::container::redis_cli::{self, Invocation, Refusal, csv, is_verbatim, raw};
use vitrine_report::NodeId;
use vitrine_shell::streams::Reader;
use vitrine_shell::{Halt, Run, placeholder_in};

/// The maximum count for `-r`.
const REPEATS_MAX: u32 = 1000;
/// The `COUNT` for `--scan`. The keys and their order are the same for any count, and a large one saves time.
const SCAN_COUNT: &str = "1000";

/// Parses the command line of redis-cli.
fn invocation_of(args: &[String]) -> Result<Invocation, String> {
    if args.iter().any(|arg| payloads::is_payload(arg)) {
        return Err(
            "A shell drops the zero bytes of a `DUMP` payload in an argument. Pipe it to `redis-cli -x`."
                .into(),
        );
    }
    let unsupported = |option: &str| {
        format!("The redis-cli option `{}` is not supported here. Send commands instead.", clipped(option, 1))
    };
    match Invocation::read(args) {
        Ok(invocation) if invocation.asks_version => Err(unsupported("--version")),
        Ok(invocation) => Ok(invocation),
        Err(Refusal::NoValue(option)) => {
            Err(format!("`{option}` needs a value after it. Add one, or check for an empty variable."))
        }
        Err(Refusal::InvalidUri) => {
            Err("Invalid URI for `-u`. Write `redis://user:password@host:port`.".into())
        }
        Err(Refusal::Unsupported(option)) if option == "--askpass" => {
            Err("The password prompt is not supported. Write `-a PASSWORD`.".into())
        }
        Err(Refusal::Unsupported(option) | Refusal::Unknown(option)) => Err(unsupported(&option)),
    }
}

/// Parses a port as redis-cli does, ignoring whatever follows the digits.
pub fn port_of(text: &str) -> Result<u16, String> {
    redis_cli::port_of(text).ok_or_else(|| {
        format!("`{}` is not a valid port. Write a number, or check for an empty variable.", clipped(text, 1))
    })
}

impl Shell {
    /// Runs redis-cli or valkey-cli, and returns its exit status.
    pub(in crate::tools) async fn redis_cli(&mut self, program: &str, args: &[String]) -> Run {
        let args = &mut args.to_vec();
        let rdb_path = take_rdb_option(args);
        args.iter().try_for_each(|arg| placeholder_in(arg))?;
        let mut invocation = invocation_of(args)?;

        // Refuse what this client's version or product would refuse.
        if let Some(release) = self.client_release().filter(|it| !it.is_valkey)
            && let Some(option) = redis_cli::newer_option(args, &invocation, |since| release.series() < since)
        {
            let text = format!("Unrecognized option or bad number of args for: '{option}'");
            return self.fail(text, "This container's redis-cli is too old for this option. Remove it.", 1);
        }
        match invocation.has_valkey_uri.then(|| self.client_product(program)) {
            Some(Product::Redis) => {
                let advice = "Only Valkey's client accepts `valkey://`. Write `redis://`.";
                return self.fail("Invalid URI scheme".into(), advice, 1);
            }
            Some(Product::Unknown) if program != "valkey-cli" => {
                return Err(unknown_client("valkey://", "redis://").into());
            }
            _ => {}
        }
        if let Some(status) = self.translate_valkey_options(program, &mut invocation.manager)? {
            return Ok(status);
        }

        self.connections.sessions += 1;
        if invocation.password.is_some() && !invocation.is_quiet {
            self.print_diagnostic("Warning: Using a password with '-a' or '-u' option on the command line interface may not be safe.")?;
        }
        if invocation.uses_tls {
            self.assume("TLS is not simulated. The check assumes that the certificates are right.", "");
        }

        let password = match invocation.password.take() {
            None => self.client_password(program)?,
            given => given,
        };
        let mut session = Session {
            number: self.connections.sessions,
            password,
            user: invocation.user.take(),
            database: invocation.database.take(),
            follows_redirects: invocation.follows_redirects,
            ..Session::default()
        };

        // `manager` has the arguments of `--cluster`.
        if !invocation.manager.is_empty() {
            return self.cluster_manager(session, invocation.manager).await;
        }

        let port = invocation.port.as_deref().map(port_of).transpose()?;
        let Route::Node(node) =
            self.route(invocation.host.as_deref(), port, session.follows_redirects).await?
        else {
            return Ok(1);
        };
        session.node = node;
        session.is_loopback =
            self.rehearsal.world.has_pods() && invocation.host.as_deref().is_none_or(is_loopback);

        if let Some(path) = rdb_path {
            placeholder_in(&path)?;
            return Box::pin(self.download_rdb(&session, &path)).await;
        }
        if invocation.is_scan {
            return self.scan(&invocation, &mut session).await;
        }
        if invocation.reads_last_argument {
            let input = self.input.as_mut().map(std::mem::take);
            invocation
                .command
                .push(input.ok_or("`-x` would read from the terminal here. Give it a pipe or a file.")?);
        }
        if !invocation.command.is_empty() {
            return self
                .send_repeatedly(
                    &invocation,
                    &mut session,
                    invocation.repeats.as_deref(),
                    &invocation.command,
                )
                .await;
        }

        // Without a command or a pipe, redis-cli is interactive, and gets the runbook's next lines.
        let Some(input) = self.input.as_mut().map(std::mem::take) else {
            self.rehearsal.record_output(
                &format!("redis-cli waits for commands to {}.", self.rehearsal.name(session.node)),
                1,
            );
            self.connections.open = Some(Session { is_interactive: true, ..session });
            return Ok(0);
        };

        if payloads::is_payload(&input) {
            return Err(
                "A `DUMP` payload cannot be part of a line of commands. Pipe it to `redis-cli -x`.".into()
            );
        }

        // When it reads commands from a pipe, redis-cli continues after any error and exits with 0.
        session.reads_lines = true;
        invocation.fails_on_error = false;
        for line in input.lines() {
            match &self.split_line(line)?[..] {
                [] => {}
                args if is_quit(args) => break,
                // A leading number repeats the command, as in `3 INCR x`.
                [count, args @ ..] if !args.is_empty() && count.parse::<u32>().is_ok() => {
                    self.send_repeatedly(&invocation, &mut session, Some(count), args).await?;
                }
                args => drop(self.send_repeatedly(&invocation, &mut session, None, args).await?),
            }
        }
        Ok(0)
    }

    /// Sends a command `count` times, and prints the replies. Returns the status.
    async fn send_repeatedly(
        &mut self,
        invocation: &Invocation,
        session: &mut Session,
        count: Option<&str>,
        args: &[String],
    ) -> Run {
        let count = count.map_or(Some(1), |text| text.parse().ok().filter(|count| *count <= REPEATS_MAX));
        let count = count
            .ok_or_else(|| format!("`-r` repeats up to {REPEATS_MAX} times here. Write a smaller number."))?;
        let interval: f64 = invocation.interval.as_deref().and_then(|text| text.parse().ok()).unwrap_or(0.0);
        let is_formatted =
            invocation.is_formatted.unwrap_or(self.streams.reader(1) == Some(&Reader::Terminal));

        for _ in 0..count {
            let reply = self.send(session, args).await?;
            if reply.is_error && reply.value.is_none() {
                return self.fail_unreachable(invocation, &reply).await;
            }

            let Reply { shown, value, is_error, .. } = reply;
            match value {
                None => {}
                // An error reply is a success for the shell, unless `-e` is given.
                Some(value) if is_error && invocation.fails_on_error => {
                    return self.print_diagnostic(raw(&value).trim_end()).map(|()| 1);
                }
                Some(Value::Bulk(bytes))
                    if args[0].eq_ignore_ascii_case("dump") && !is_formatted && !invocation.is_csv =>
                {
                    self.print_reply(&(payloads::encode(&bytes) + "\n"))?;
                }
                Some(value) if is_verbatim(args) => drop(self.print_reply(&raw(&value))?),
                Some(value) if invocation.is_csv => drop(self.print_reply(&(csv(&value) + "\n"))?),
                Some(value) => {
                    self.print_reply(&(if is_formatted { shown } else { raw(&value) } + "\n"))?;
                }
            }
            self.rehearsal.advance(((interval * 1e6) as u64).min(self.time_left_us())).await?;
        }
        Ok(0)
    }

    /// Fails a redis-cli whose node did not reply. Returns the exit status.
    async fn fail_unreachable(&mut self, invocation: &Invocation, reply: &Reply) -> Run {
        let error = reply.shown.as_str();
        let is_silent = reply.has_timed_out;
        if (is_silent || error.ends_with("timed out")) && self.time_left_us() < u64::MAX {
            self.rehearsal.advance(self.time_left_us()).await?;
            return Err(Halt::Exit(TIMED_OUT));
        }
        if is_silent && self.expects_failure() {
            let text = "The node does not respond. The check gives up after a second, but redis-cli would keep waiting.";
            self.assume(text, "Put `timeout 1` before redis-cli.");
        }

        let line =
            match error.strip_prefix("Could not connect to Redis at ").and_then(|rest| rest.split_once(": "))
            {
                Some((address, why)) => {
                    let host = invocation.host.as_deref().unwrap_or("127.0.0.1");
                    let port = address.rsplit(':').next();
                    format!("Could not connect to Redis at {host}:{}: {why}", port.unwrap_or_default())
                }
                None => error.to_owned(),
            };
        self.print_diagnostic(&line).map(|()| 1)
    }

    /// Runs `--scan`.
    async fn scan(&mut self, invocation: &Invocation, session: &mut Session) -> Run {
        let mut cursor = "0".to_owned();
        loop {
            let args =
                ["SCAN", &cursor, "MATCH", invocation.pattern.as_deref().unwrap_or("*"), "COUNT", SCAN_COUNT];
            let reply = self.send(session, &args.map(str::to_owned)).await?;
            let Some(value) = &reply.value else {
                return self.fail_unreachable(invocation, &reply).await;
            };
            let Some([next, keys]) = value.as_array() else {
                return self.print_diagnostic(&format!("SCAN error: {}", raw(value).trim_end())).map(|()| 1);
            };

            let is_formatted =
                invocation.is_formatted.unwrap_or(self.streams.reader(1) == Some(&Reader::Terminal));
            for key in keys.as_array().unwrap_or_default() {
                self.print_reply(&if is_formatted { key.to_string() } else { raw(key) + "\n" })?;
            }
            cursor = raw(next);
            if cursor == "0" {
                return Ok(0);
            }
        }
    }

    /// Sends a line without a prompt to the open interactive redis-cli.
    pub async fn typed_into_redis_cli(&mut self, args: &[String]) -> Run {
        let Some(mut session) = self.connections.open.take() else {
            let name = self.rehearsal.name(0);
            return Err(format!("It is not clear which node gets `{}`. Put `redis-cli -h HOST -p PORT` or a prompt such as `{name}>` before it.", clipped(&args[0], 1)).into());
        };
        let result = self.at_prompt(&mut session, args).await;
        self.connections.open = Some(session).filter(|_| !is_quit(args));
        result
    }

    /// Runs a line at a redis-cli prompt. The address may also be a node's name, `each` or `cluster`.
    pub async fn run_prompt_line(&mut self, address: &str, text: &str) -> Run {
        let args = self.split_line(text)?;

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
            _ => match self.route(Some(host), port, false).await? {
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
        if is_quit(&args) {
            self.connections.open = None;
        }
        Ok(status)
    }

    async fn at_prompt(&mut self, session: &mut Session, args: &[String]) -> Run {
        match args.first().map(String::as_str) {
            None => Ok(0),
            Some(_) if is_quit(args) => Ok(0),
            Some("redis-cli") => Box::pin(self.redis_cli("redis-cli", &args[1..])).await,
            Some("--cluster") => Box::pin(self.redis_cli("redis-cli", args)).await,
            // An error at a prompt does not end the script.
            Some(_) => self.send(session, args).await.map(|_| 0),
        }
    }
}

fn is_quit(args: &[String]) -> bool {
    args.first().is_some_and(|name| name.eq_ignore_ascii_case("exit") || name.eq_ignore_ascii_case("quit"))
}

//! Connects a runbook's redis-cli to the rehearsal. The program itself is `vitrine_shell::programs::redis`.
//!
//! This module finds the node, refuses what the check cannot follow, and reports a refused option as a finding.
//! A `Session` is the connection, and the module `session` sends its commands and judges the replies.

use super::payloads;
use super::product::{Product, unknown_client};
use super::session;
use crate::shell::output::Output;
use crate::shell::{Shell, TIMED_OUT};
use crate::tools::kubectl::network::Route;
use crate::words::clipped;
use crate::workspace::connections::Session;
use crate::workspace::hosts::is_loopback;
use vitrine_core::resp::Value;
use vitrine_report::runbook::Topic;
use vitrine_shell::programs::redis::{
    self, Client, Command, Diagnostic, Feature, Format, Invocation, Mode, Refusal, Reply, command_of,
};
use vitrine_shell::streams::Reader;
use vitrine_shell::{Halt, Run, placeholder_in};

/// The maximum count for `-r`.
const REPEATS_MAX: u32 = 1000;

/// Parses a port as redis-cli does, ignoring whatever follows the digits.
pub fn port_of(text: &str) -> Result<u16, String> {
    redis::port_of(text).ok_or_else(|| {
        format!("`{}` is not a valid port. Write a number, or check for an empty variable.", clipped(text, 1))
    })
}

fn unsupported(option: &str) -> String {
    format!("The redis-cli option `{}` is not supported here. Send commands instead.", clipped(option, 1))
}

/// A run of redis-cli.
struct Call<'a> {
    shell: &'a mut Shell,
    program: &'a str,
    session: Session,
    /// The last command was `DUMP`, whose reply is binary.
    has_dumped: bool,
}

/// Runs redis-cli or valkey-cli, and returns its exit status.
pub async fn redis_cli(shell: &mut Shell, program: &str, args: &[String]) -> Run {
    args.iter().try_for_each(|arg| placeholder_in(arg))?;
    if args.iter().any(|arg| payloads::is_payload(arg)) {
        let why =
            "A shell drops the zero bytes of a `DUMP` payload in an argument. Pipe it to `redis-cli -x`.";
        return Err(why.into());
    }
    let mut call = Call { shell, program, session: Session::default(), has_dumped: false };
    redis::redis_cli(&mut call, args).await
}

impl Call<'_> {
    /// Prints why the node did not reply. Under `timeout`, waits for that to expire instead.
    async fn report_unreachable(&mut self, options: &Invocation, reply: &session::Reply) -> Run<()> {
        let shell = &mut *self.shell;
        let error = reply.shown.as_str();
        let is_silent = reply.has_timed_out;
        if (is_silent || error.ends_with("timed out")) && shell.time_left_us() < u64::MAX {
            shell.rehearsal.advance(shell.time_left_us()).await?;
            return Err(Halt::Exit(TIMED_OUT));
        }
        if is_silent && shell.expects_failure() {
            let text = "The node does not respond. The check gives up after a second, but redis-cli would keep waiting.";
            shell.rehearsal.assume(Topic::Script, text, "Put `timeout 1` before redis-cli.");
        }

        let line =
            match error.strip_prefix("Could not connect to Redis at ").and_then(|rest| rest.split_once(": "))
            {
                Some((address, why)) => {
                    let host = options.host.as_deref().unwrap_or("127.0.0.1");
                    let port = address.rsplit(':').next();
                    format!("Could not connect to Redis at {host}:{}: {why}", port.unwrap_or_default())
                }
                None => error.to_owned(),
            };
        shell.print_diagnostic(&line)
    }
}

impl Client for Call<'_> {
    type Shell = Shell;

    fn shell(&mut self) -> &mut Shell {
        self.shell
    }

    fn has(&self, feature: Feature) -> Run<bool> {
        let (valkey_form, redis_form) = match feature {
            Feature::Since(since) => {
                return Ok(self
                    .shell
                    .software()
                    .client_release()
                    .is_none_or(|it| it.is_valkey || it.series() >= since));
            }
            Feature::ValkeyUri => ("valkey://", "redis://"),
            Feature::ValkeyPassword => ("VALKEYCLI_AUTH", "REDISCLI_AUTH"),
        };
        match self.shell.software().client_product(self.program) {
            Product::Unknown if self.program != "valkey-cli" => {
                Err(unknown_client(valkey_form, redis_form).into())
            }
            product => Ok(product != Product::Redis),
        }
    }

    fn has_terminal(&self) -> bool {
        self.shell.streams.reader(1) == Some(&Reader::Terminal)
    }

    fn refuse(&mut self, options: &Invocation, refusal: &Refusal) -> Run<Option<i32>> {
        let mut fail = |advice| self.shell.fail(refusal.to_string(), advice, 1).map(Some);
        let why = match refusal {
            Refusal::TooNew(_) => {
                return fail("This container's redis-cli is too old for this option. Remove it.");
            }
            Refusal::ValkeyUri => return fail("Only Valkey's client accepts `valkey://`. Write `redis://`."),
            Refusal::Unsupported(option) if option == "--rdb" && options.rdb_path.is_some() => {
                return Ok(None);
            }
            Refusal::Unsupported(option) if option == "--askpass" => {
                "The password prompt is not supported. Write `-a PASSWORD`.".into()
            }
            Refusal::Unsupported(option) | Refusal::Unknown(option) => unsupported(option),
            Refusal::NoValue(option) => {
                format!("`{option}` needs a value after it. Add one, or check for an empty variable.")
            }
            Refusal::InvalidUri => "Invalid URI for `-u`. Write `redis://user:password@host:port`.".into(),
        };
        Err(why.into())
    }

    async fn open(&mut self, options: &mut Invocation) -> Run<Option<i32>> {
        let shell = &mut *self.shell;
        if !options.manager.is_empty()
            && let Some(status) = shell.software().client_product(self.program).translate_valkey_options(
                &mut shell.state,
                &mut shell.rehearsal,
                self.program,
                &mut options.manager,
            )?
        {
            return Ok(Some(status));
        }
        if options.uses_tls {
            shell.rehearsal.assume(
                Topic::Script,
                "TLS is not simulated. The check assumes that the certificates are right.",
                "",
            );
        }

        shell.connections.sessions += 1;
        self.session = Session {
            number: shell.connections.sessions,
            password: options.password.clone(),
            user: options.user.clone(),
            database: options.database.clone(),
            follows_redirects: options.follows_redirects,
            reads_lines: options.reads_commands() && shell.input.is_some(),
            ..Session::default()
        };
        // The cluster manager has its nodes among its arguments.
        if !options.manager.is_empty() {
            return Ok(None);
        }

        let host = options.host.as_deref();
        let port = options.port.as_deref().map(port_of).transpose()?;
        let Route::Node(node) = shell.network().route(host, port, options.follows_redirects).await? else {
            return Ok(Some(1));
        };
        self.session.node = node;
        self.session.is_loopback = shell.rehearsal.world.has_pods() && host.is_none_or(is_loopback);

        let repeats = options.repeats.as_deref().filter(|_| !options.command.is_empty());
        if repeats.is_some_and(|count| !count.parse().is_ok_and(|count: u32| count <= REPEATS_MAX)) {
            return Err(
                format!("`-r` repeats up to {REPEATS_MAX} times here. Write a smaller number.").into()
            );
        }
        Ok(None)
    }

    async fn take_over(&mut self, options: &Invocation, mode: Mode<'_>) -> Run {
        let shell = &mut *self.shell;
        match mode {
            Mode::Version => Err(unsupported("--version").into()),
            Mode::Cluster => shell.cluster_manager(self.session.clone(), options).await,
            Mode::Download(path) => Box::pin(shell.download_rdb(&self.session, path)).await,
            Mode::Stream(command) => Err(session::never_returns(&String::from_utf8_lossy(&command[0]))),
            // The runbook's next lines are typed into it.
            Mode::Prompt => {
                let name = shell.rehearsal.name(self.session.node);
                shell.rehearsal.record_output(&format!("redis-cli waits for commands to {name}."), 1);
                shell.connections.open = Some(Session { is_interactive: true, ..self.session.clone() });
                Ok(0)
            }
        }
    }

    fn take_input(&mut self, options: &Invocation) -> Run<Option<String>> {
        let input = self.shell.input.as_mut().map(std::mem::take);
        if options.reads_commands() && input.as_deref().is_some_and(payloads::is_payload) {
            return Err(
                "A `DUMP` payload cannot be part of a line of commands. Pipe it to `redis-cli -x`.".into()
            );
        }
        Ok(input)
    }

    fn split(&self, line: &str) -> Run<Option<Command>> {
        let words = session::split_line(&self.shell.rehearsal.world, line)?;
        // redis-cli would only print a complaint, which no finding would report.
        if let [count, _, ..] = &words[..]
            && count.parse().is_ok_and(|count: i64| !(1..=REPEATS_MAX.into()).contains(&count))
        {
            return Err(format!(
                "A line repeats its command 1 to {REPEATS_MAX} times here. Change the number."
            )
            .into());
        }
        Ok(Some(command_of(words)))
    }

    async fn send(
        &mut self,
        options: &Invocation,
        command: &Command,
        _: &mut dyn Iterator<Item = Command>,
    ) -> Run<Reply> {
        let args = Vec::from_iter(command.iter().map(|arg| String::from_utf8_lossy(arg).into_owned()));
        self.has_dumped = args[0].eq_ignore_ascii_case("dump");
        let reply = self.shell.sessions().send(&mut self.session, &args).await?;
        match reply.value {
            Some(value) => Ok(Reply::Value(value)),
            None if reply.is_error => self.report_unreachable(options, &reply).await.map(|()| Reply::Failed),
            None => Ok(Reply::Closed),
        }
    }

    async fn pause(&mut self, seconds: &str) -> Run<()> {
        let interval_us = (seconds.parse().unwrap_or(0.0) * 1e6) as u64;
        self.shell.rehearsal.advance(interval_us.min(self.shell.time_left_us())).await
    }

    fn print(&mut self, value: &Value, format: Format) -> Run<()> {
        let text = match value {
            Value::Bulk(bytes) if self.has_dumped && format == Format::Raw => payloads::encode(bytes) + "\n",
            _ => format.text(value),
        };
        self.shell.print_reply(&text).map(drop)
    }

    fn report(&mut self, diagnostic: Diagnostic<'_>) -> Run<()> {
        self.shell.print_diagnostic(&diagnostic.to_string())
    }
}

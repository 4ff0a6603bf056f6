//! redis-cli and valkey-cli: what the program sends and prints for a command line, and its exit status.
//!
//! [`redis_cli`] checks the options, finds the password, and takes its commands from the arguments, from a
//! pipe or from `--scan`. The host's [`Client`] finds the server and exchanges each command with it.
//! Output and exit statuses follow the real program, because probes and scripts depend on them.

use super::format::{Format, is_verbatim, raw};
use super::options::{Invocation, Refusal};
use super::protocol::{Command, command_of, is_quit, is_streaming};
use crate::{Host, Run};
use vitrine_node::resp::Value;
use vitrine_node::resp::quoting::split_args;

/// The options that older releases reject, each with the first release that has it.
const NEWER_OPTIONS: [(&str, (u32, u32)); 3] = [("--count", (7, 2)), ("-t", (7, 4)), ("-4", (7, 4))];
/// The `COUNT` for `--scan`. The keys and their order are the same for any count, and a large one saves time.
const SCAN_COUNT: &str = "1000";

/// Something that only some releases of the program have.
#[derive(Clone, Copy)]
pub enum Feature {
    /// An option that Valkey has, and Redis from this release on.
    Since((u32, u32)),
    /// `-u valkey://…`.
    ValkeyUri,
    /// `VALKEYCLI_AUTH`.
    ValkeyPassword,
}

/// A use of the program that is more than commands with one reply each, and that the host runs or refuses.
pub enum Mode<'a> {
    /// `--version`.
    Version,
    /// `--cluster`.
    Cluster,
    /// `--rdb`, with its file.
    Download(&'a str),
    /// There is neither a command nor a pipe, so it reads from the keyboard.
    Prompt,
    /// A command such as `MONITOR`, whose replies never end.
    Stream(&'a Command),
}

/// The result of sending a command.
pub enum Reply {
    Value(Value),
    /// The connection was closed as expected, as by `SHUTDOWN`.
    Closed,
    /// The server was not reached, or did not reply. The host has printed why.
    Failed,
}

/// A line that the program writes to the standard error.
#[derive(Debug, thiserror::Error)]
pub enum Diagnostic<'a> {
    #[error(
        "Warning: Using a password with '-a' or '-u' option on the command line interface may not be safe."
    )]
    PasswordInArguments,
    /// The server has refused one of the [`setup_commands`](super::setup_commands).
    #[error("{} failed: {}", setup_name(.0), raw(.1).trim_end())]
    SetupFailed(&'a [String], &'a Value),
    /// An error reply under `-e`.
    #[error("{}", raw(.0).trim_end())]
    ErrorReply(&'a Value),
    #[error("SCAN error: {}", raw(.0).trim_end())]
    ScanFailed(&'a Value),
}

/// Names a setup command without its password.
fn setup_name(command: &[String]) -> String {
    match command {
        [name, ..] if name == "AUTH" => name.clone(),
        _ => command.join(" "),
    }
}

/// The host's side of one run of redis-cli. A method fails with `Halt::Unclear` for what the host does not allow.
pub trait Client {
    type Shell: Host;

    fn shell(&mut self) -> &mut Self::Shell;

    /// Returns whether the installed program has a feature. It is only asked if the answer matters.
    fn has(&self, feature: Feature) -> Run<bool>;

    /// Returns true in a recorded run from before the corrections that ask this.
    fn is_old_model(&self) -> bool {
        false
    }

    /// Returns true if the standard output is a terminal.
    fn has_terminal(&self) -> bool;

    /// Reports an option that cannot be run, and returns the exit status. `None` allows the option.
    fn refuse(&mut self, options: &Invocation, refusal: &Refusal) -> Run<Option<i32>>;

    /// Checks the options against the host's limits, and finds the server. A status ends the program.
    async fn open(&mut self, options: &mut Invocation) -> Run<Option<i32>>;

    /// Runs a mode to its end, and returns the exit status.
    async fn take_over(&mut self, options: &Invocation, mode: Mode<'_>) -> Run;

    /// Takes the standard input, as commands or for `-x`. `None` means the keyboard.
    fn take_input(&mut self, options: &Invocation) -> Run<Option<String>>;

    /// Splits a line of the input. `None` means that a quote is not closed.
    fn split(&self, line: &str) -> Run<Option<Command>> {
        Ok(split_args(line.as_bytes()))
    }

    /// Connects, or prints why that fails. A host may leave this to its first `send`.
    async fn connect(&mut self, _options: &Invocation) -> Run<bool> {
        Ok(true)
    }

    /// Sends a command, and follows redirects with `-c`. `next` has commands that are sent next whatever the
    /// replies are, so a host may send them in one batch.
    async fn send(
        &mut self,
        options: &Invocation,
        command: &Command,
        next: &mut dyn Iterator<Item = Command>,
    ) -> Run<Reply>;

    /// Waits for the seconds of `-i`.
    async fn pause(&mut self, seconds: &str) -> Run<()>;

    /// Prints a reply as [`Format::text`] returns it.
    fn print(&mut self, value: &Value, format: Format) -> Run<()>;

    fn report(&mut self, diagnostic: Diagnostic<'_>) -> Run<()> {
        self.shell().print_error(&diagnostic.to_string(), 0).map(drop)
    }
}

/// Runs redis-cli, and returns its exit status.
pub async fn redis_cli(client: &mut impl Client, args: &[String]) -> Run {
    let (mut options, refusals) = Invocation::scan(args);
    for refusal in &refusals {
        if let Some(status) = client.refuse(&options, refusal)? {
            return Ok(status);
        }
    }
    if let Some(refusal) = missing_feature(args, &options, &|feature| client.has(feature))?
        && let Some(status) = client.refuse(&options, &refusal)?
    {
        return Ok(status);
    }
    if options.asks_version {
        return client.take_over(&options, Mode::Version).await;
    }

    if options.password.is_none() {
        let [redis, valkey] =
            ["REDISCLI_AUTH", "VALKEYCLI_AUTH"].map(|it| client.shell().scope.environment(it));
        let takes_valkey = valkey.is_some() && valkey != redis && client.has(Feature::ValkeyPassword)?;
        options.password = if takes_valkey { valkey } else { redis };
    } else if !options.is_quiet {
        client.report(Diagnostic::PasswordInArguments)?;
    }

    if let Some(status) = client.open(&mut options).await? {
        return Ok(status);
    }
    Program { client, options: &options, is_connected: false }.run().await
}

/// Returns the refusal of an option that the installed program lacks. `options` is parsed from `args`.
fn missing_feature(
    args: &[String],
    options: &Invocation,
    has: &dyn Fn(Feature) -> Run<bool>,
) -> Run<Option<Refusal>> {
    if options.has_valkey_uri && !has(Feature::ValkeyUri)? {
        return Ok(Some(Refusal::ValkeyUri));
    }
    let given = &args[..args.len() - options.command.len()];
    for (option, since) in NEWER_OPTIONS {
        if given.iter().any(|arg| arg == option) && !has(Feature::Since(since))? {
            return Ok(Some(Refusal::TooNew(option.to_owned())));
        }
    }
    Ok(None)
}

/// Returns the count in a line such as `3 PING`.
fn leading_count(command: &Command) -> Option<i64> {
    let [count, _, ..] = &command[..] else { return None };
    str::from_utf8(count).ok()?.parse().ok()
}

/// Returns the commands of the first lines, as long as each is simply sent once.
fn plain_commands(lines: std::str::Lines<'_>) -> impl Iterator<Item = Command> {
    let is_plain = |command: &Command| {
        leading_count(command).is_none() && !command.first().is_some_and(|it| is_quit(it) || is_streaming(it))
    };
    lines.map_while(move |line| split_args(line.as_bytes()).filter(is_plain)).filter(|it| !it.is_empty())
}

/// A run of redis-cli whose options are accepted.
struct Program<'a, C> {
    client: &'a mut C,
    options: &'a Invocation,
    is_connected: bool,
}

impl<C: Client> Program<'_, C> {
    async fn run(&mut self) -> Run {
        let options = self.options;
        if !options.manager.is_empty() {
            return self.client.take_over(options, Mode::Cluster).await;
        }
        if let Some(path) = &options.rdb_path {
            return self.client.take_over(options, Mode::Download(path)).await;
        }
        if options.reads_commands() {
            return match self.client.take_input(options)? {
                Some(input) => self.run_lines(&input).await,
                None => self.client.take_over(options, Mode::Prompt).await,
            };
        }

        if !self.connect().await? {
            return Ok(1);
        }
        if options.is_scan {
            return self.scan().await;
        }
        let mut command = command_of(&options.command);
        if options.reads_last_argument {
            let input = self.client.take_input(options)?;
            command.push(
                input.ok_or("`-x` would read from the terminal here. Give it a pipe or a file.")?.into(),
            );
        }
        let count = options.repeats.as_deref().map_or(1, |count| count.parse().unwrap_or(0));
        self.repeat(&command, count, "".lines()).await
    }

    /// Connects if there is no connection. Returns whether there is one now.
    async fn connect(&mut self) -> Run<bool> {
        self.is_connected = self.is_connected || self.client.connect(self.options).await?;
        Ok(self.is_connected)
    }

    /// When it reads commands from a pipe, redis-cli continues after any error and exits with 0.
    async fn run_lines(&mut self, input: &str) -> Run {
        self.connect().await?;
        let mut lines = input.lines();
        while let Some(line) = lines.next() {
            let Some(mut command) = self.client.split(line)? else {
                self.client.shell().print("Invalid argument(s)\n")?;
                continue;
            };
            match command.first() {
                None => continue,
                Some(name) if is_quit(name) => break,
                Some(_) => {}
            }

            let count = leading_count(&command).filter(|count| *count > 0 || !self.client.is_old_model());
            command.drain(..usize::from(count.is_some()));
            if count.is_some_and(|count| count <= 0) {
                self.client.shell().print("Invalid redis-cli repeat command option value.\n")?;
            } else if self.connect().await? {
                self.repeat(&command, count.unwrap_or(1), lines.clone()).await?;
            }
        }
        Ok(0)
    }

    /// Sends a command `count` times, or forever if that is negative, and prints the replies. `rest` has the
    /// lines that follow it in a pipe.
    async fn repeat(&mut self, command: &Command, count: i64, rest: std::str::Lines<'_>) -> Run {
        let options = self.options;
        if is_streaming(&command[0]) {
            return self.client.take_over(options, Mode::Stream(command)).await;
        }
        let is_verbatim = is_verbatim(command, self.client.is_old_model());
        let format = if is_verbatim { Format::Verbatim } else { self.format() };
        let mut next =
            plain_commands(if count == 1 && options.interval.is_none() { rest } else { "".lines() });

        for round in 0..u64::try_from(count).unwrap_or(u64::MAX) {
            if round > 0 {
                self.client.shell().count_round().await?;
            }
            match self.client.send(options, command, &mut next).await? {
                // An error reply is a success for the shell, unless `-e` is given with a command.
                Reply::Value(error @ Value::Error(_))
                    if options.fails_on_error && !options.reads_commands() =>
                {
                    return self.client.report(Diagnostic::ErrorReply(&error)).map(|()| 1);
                }
                Reply::Value(value) => self.client.print(&value, format)?,
                ended => {
                    self.is_connected = false;
                    return Ok(i32::from(matches!(ended, Reply::Failed)));
                }
            }
            if let Some(seconds) = &options.interval {
                self.client.pause(seconds).await?;
            }
        }
        Ok(0)
    }

    fn format(&self) -> Format {
        match self.options.is_formatted.unwrap_or(self.client.has_terminal()) {
            _ if self.options.is_csv => Format::Csv,
            true => Format::Standard,
            false => Format::Raw,
        }
    }

    async fn scan(&mut self) -> Run {
        let pattern = self.options.pattern.as_deref().unwrap_or("*");
        let format = match self.format() {
            Format::Csv if !self.client.is_old_model() => Format::Raw,
            format => format,
        };

        let mut cursor = "0".to_owned();
        loop {
            let command = command_of(["SCAN", &cursor, "MATCH", pattern, "COUNT", SCAN_COUNT]);
            let Reply::Value(reply) =
                self.client.send(self.options, &command, &mut std::iter::empty()).await?
            else {
                return Ok(1);
            };
            let Some([next, keys]) = reply.as_array() else {
                return self.client.report(Diagnostic::ScanFailed(&reply)).map(|()| 1);
            };
            for key in keys.as_array().unwrap_or_default() {
                self.client.print(key, format)?;
            }
            cursor = raw(next);
            if cursor == "0" {
                return Ok(0);
            }
        }
    }
}

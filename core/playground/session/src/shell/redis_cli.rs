//! Connects the shell's `redis-cli` to a simulated terminal, for lines such as `redis-cli -p 7001 GET k | grep v`.
//! The program itself is `vitrine_shell::programs::redis`.
//!
//! An interactive redis-cli takes over the user's tab (`Client::Current`). Any other uses a separate
//! connection (`Client::Beside`), and closes it afterwards.

use super::client::Route;
use super::docker::Container;
use super::host::ERROR_COST;
use super::prompts::prompt_for;
use super::servers::LOOPBACK;
use super::{Client, Effect, Shell, command_line, quoted};
use std::collections::VecDeque;
use vitrine_core::config::text::quote;
use vitrine_core::resp::Value;
use vitrine_core::sim::{TermKind, TermLine};
use vitrine_shell::programs::redis::{
    self, Command, Diagnostic, Feature, Format, Invocation, Mode, Refusal, Reply, setup_commands,
};
use vitrine_shell::streams::Sink;
use vitrine_shell::{Flow, Halt, Host, Run};

/// The modes that are not simulated, each with what to type instead. None of them opens a prompt.
const ALTERNATIVES: [(&str, &str); 4] = [
    ("--stat --latency --latency-history --intrinsic-latency", "redis-cli -r 5 -i 1 INFO stats"),
    ("--bigkeys --memkeys --hotkeys", "redis-cli --scan, then MEMORY USAGE KEY"),
    ("--rdb", "SAVE, then copy the dump with cp"),
    ("--eval", "redis-cli EVAL \"$(cat FILE)\" 0"),
];
/// How many commands are typed at once. A terminal keeps a limited amount of output.
const BATCH_LEN: usize = 500;
/// How many characters of a reply go to the page. It shows fewer, and a whole reply can exceed the shell's limit.
const PRINTED_MAX: usize = 64 << 10;

/// Returns whether all strings of a reply are valid UTF-8.
fn is_text(value: &Value) -> bool {
    match value {
        Value::Array(items) | Value::Set(items) => items.iter().all(is_text),
        _ => value.as_bytes().is_none_or(|bytes| str::from_utf8(bytes).is_ok()),
    }
}

fn line_of(command: &Command) -> String {
    let word = |word: &Vec<u8>| str::from_utf8(word).map_or_else(|_| quote(word), quoted);
    Vec::from_iter(command.iter().map(word)).join(" ")
}

/// Explains why an option cannot be used.
fn message_of(refusal: &Refusal) -> String {
    match refusal {
        Refusal::NoValue(option) => format!("Type a value after {option}."),
        Refusal::InvalidUri | Refusal::ValkeyUri => {
            "Type a URI after -u, such as redis://127.0.0.1:6379".into()
        }
        Refusal::Unknown(option) => format!("redis-cli has no option `{option}`. Remove it."),
        Refusal::TooNew(option) => {
            format!("This container's redis-cli is too old for `{option}`. Remove it.")
        }
        Refusal::Unsupported(option) if option == "-s" => {
            "Sockets are not simulated. Type redis-cli -h HOST -p PORT".into()
        }
        Refusal::Unsupported(option) => {
            format!("The option `{option}` of `redis-cli` is not supported here. Remove it.")
        }
    }
}

/// Refuses the options that are not simulated, and returns the port.
fn checked_port(options: &Invocation) -> Run<Option<u16>> {
    // Without `--cluster` itself, its options would be ignored.
    if let Some(option) = options.manager.first().filter(|_| !is_cluster_tool(options)) {
        return Err(format!("`{option}` needs --cluster, as in redis-cli --cluster check HOST:PORT").into());
    }
    if options.uses_tls {
        return Err("TLS is not simulated here. Connect without it: redis-cli -h HOST -p PORT".into());
    }
    if options.repeats.as_deref().is_some_and(|count| count.parse::<i64>().is_err()) {
        return Err("Type a number after -r, such as 5.".into());
    }
    let port = options.port.as_deref().filter(|_| !is_cluster_tool(options)).map(str::parse).transpose();
    port.map_err(|_| "Type a port after -p, such as 6379.".into())
}

fn is_cluster_tool(options: &Invocation) -> bool {
    options.manager.iter().any(|arg| arg == "--cluster")
}

/// Returns the AUTH command for a cluster's terminal, which must repeat it after a redirect.
fn login_for(route: &Route, options: &Invocation) -> Option<String> {
    let login = setup_commands(options.user.as_deref(), options.password.as_deref(), None).pop();
    login.filter(|_| route.tab == 0).map(|login| command_line(&login))
}

/// A run of redis-cli.
struct Call<'a> {
    shell: &'a mut Shell,
    program: &'a str,
    route: Option<Route>,
    /// The separate connection, once it is open.
    beside: Option<Client>,
    /// How many commands of the last batch the program has yet to ask for.
    batched: usize,
    /// Their output. Each command's begins with its echo.
    output: VecDeque<TermLine>,
}

impl Shell {
    pub(super) async fn redis_cli(&mut self, program: &str, args: &[String]) -> Run {
        let mut call =
            Call { shell: self, program, route: None, beside: None, batched: 0, output: VecDeque::new() };
        let result = redis::redis_cli(&mut call, args).await;
        if let Some(client) = call.beside {
            self.wait(Effect::Call { client, lines: vec!["quit".into()] }).await;
        }
        result
    }
}

impl Call<'_> {
    fn route(&self) -> Run<&Route> {
        Ok(self.route.as_ref().ok_or("redis-cli is not connected.")?)
    }

    /// Records that the user's next commands have no redis-cli to go to, if this one was to be interactive.
    fn fail_connection(&self, options: &Invocation) {
        if !is_cluster_tool(options) {
            self.shell.fail_connection(options);
        }
    }

    /// Opens a new connection, without an earlier login or database. Returns false if the server is unreachable.
    async fn set_up(&mut self, options: &Invocation, client: Client) -> Run<bool> {
        let Invocation { user, password, database, .. } = options;
        let commands = setup_commands(user.as_deref(), password.as_deref(), database.as_deref());
        let mut lines = vec![self.route()?.connect_line()];
        lines.extend(commands.iter().map(|command| command_line(command)));

        let output = self.shell.wait(Effect::Call { client, lines }).await;
        let replies = output.iter().filter(|line| matches!(line.kind, TermKind::Reply | TermKind::Error));
        let Some((command, failure)) = commands.iter().zip(replies).find(|it| it.1.kind == TermKind::Error)
        else {
            return Ok(true);
        };
        match &failure.value {
            Some(error) => {
                redis::Client::report(self, Diagnostic::SetupFailed(command, error)).map(|()| true)
            }
            None => self.print_error(&failure.text).map(|()| false),
        }
    }

    /// Makes the tab's next commands use this redis-cli, and types the first one.
    async fn attach(&mut self, options: &Invocation, command: Option<&Command>) -> Run {
        let route = self.route()?;
        let shell = &*self.shell;
        shell.emit(route.attach());
        shell.bind_prompt(prompt_for(options), &route.server);
        match login_for(route, options) {
            Some(login) => shell.workspace.borrow_mut().logins.insert(shell.origin.tab, login),
            None => shell.workspace.borrow_mut().logins.remove(&shell.origin.tab),
        };

        let is_connected = self.set_up(options, Client::Current).await?;
        if let Some(command) = command {
            self.shell.emit(Effect::Type(line_of(command)));
        }
        Ok(i32::from(!is_connected))
    }

    /// Types a command and some that follow it, and keeps their output.
    async fn send_batch(
        &mut self,
        options: &Invocation,
        command: &Command,
        next: &mut dyn Iterator<Item = Command>,
    ) -> Run<()> {
        let route = self.route()?;
        let client = Client::Beside(route.tab);
        let adapt = |command: &Command| self.shell.command_for(&route.server, &line_of(command));
        let mut lines = vec![adapt(command)?];

        // Any redirect may need a new login, so such commands are sent one at a time.
        if let Some(login) = login_for(route, options) {
            self.batched = 1;
            self.output = self.shell.call_with_login(client, &lines[0], &login).await.into();
            return Ok(());
        }
        for command in next.take(BATCH_LEN - 1) {
            lines.push(adapt(&command)?);
        }
        self.batched = lines.len();
        self.output = self.shell.wait(Effect::Call { client, lines }).await.into();
        Ok(())
    }

    /// Takes the next command's reply from the batch, and shows the rest of its output.
    fn take_reply(&mut self, options: &Invocation) -> Run<Reply> {
        self.batched -= 1;
        let next_echo = self.output.iter().skip(1).position(|line| line.kind == TermKind::Input);
        let len = next_echo.filter(|_| self.batched > 0).map_or(self.output.len(), |at| at + 1);

        let mut reply = Reply::Closed;
        for line in Vec::from_iter(self.output.drain(..len)) {
            match (line.value, line.kind) {
                (Some(value), _) => {
                    // A push, such as an invalidation, can come beside the reply.
                    if let Reply::Value(earlier) = std::mem::replace(&mut reply, Reply::Value(value)) {
                        self.shell.note(earlier.to_string());
                    }
                }
                (None, TermKind::Error) => {
                    self.print_error(&line.text)?;
                    reply = Reply::Failed;
                }
                (None, TermKind::Input) => {}
                (None, TermKind::Redirect)
                    if options.follows_redirects && options.reads_commands() && self.shell.is_captured() =>
                {
                    self.shell.print(&format!("{}\n", line.text))?;
                }
                (None, _) => self.shell.note(line.text),
            }
        }
        Ok(reply)
    }

    /// Prints an error after the output so far.
    fn print_error(&mut self, line: &str) -> Run<()> {
        self.shell.flush();
        self.shell.print_error(line, 0).map(drop)
    }
}

impl redis::Client for Call<'_> {
    type Shell = Shell;

    fn shell(&mut self) -> &mut Shell {
        self.shell
    }

    fn has(&self, feature: Feature) -> Run<bool> {
        let release = self.shell.scope.place.as_deref().and_then(Container::release);
        Ok(match (feature, release) {
            (Feature::Since(since), Some(release)) => release.is_valkey || release.series() >= since,
            (_, Some(release)) => release.is_valkey,
            (Feature::ValkeyPassword, None) => self.program == "valkey-cli",
            (_, None) => true,
        })
    }

    fn has_terminal(&self) -> bool {
        self.shell.has_tty && !self.shell.is_captured()
    }

    fn refuse(&mut self, options: &Invocation, refusal: &Refusal) -> Run<Option<i32>> {
        if let Refusal::Unsupported(option) = refusal {
            // The terminal reads a pipe's lines as commands, with or without this option.
            if option == "--pipe" {
                return Ok(None);
            }
            if let Some((_, instead)) =
                ALTERNATIVES.iter().find(|it| it.0.split(' ').any(|name| name == option))
            {
                return Err(format!("This option of redis-cli is not simulated. Type {instead}").into());
            }
        }
        self.fail_connection(options);
        Err(message_of(refusal).into())
    }

    async fn open(&mut self, options: &mut Invocation) -> Run<Option<i32>> {
        let port = checked_port(options).inspect_err(|_| self.fail_connection(options))?;
        if is_cluster_tool(options) {
            return Ok(None);
        }
        match self.shell.route(options.host.as_deref().unwrap_or(LOOPBACK), port, options.follows_redirects) {
            // Unlike a refused option, this is redis-cli's own error, so a script can redirect it.
            Err(Halt::Unclear(why)) => {
                self.fail_connection(options);
                self.shell.spend(ERROR_COST)?;
                self.print_error(&why).map(|()| Some(1))
            }
            route => {
                self.route = Some(route?);
                Ok(None)
            }
        }
    }

    async fn take_over(&mut self, options: &Invocation, mode: Mode<'_>) -> Run {
        match mode {
            Mode::Version => self.shell.print_version(),
            Mode::Cluster => self.shell.cluster_tool(options).await,
            Mode::Download(_) => Err(message_of(&Refusal::Unsupported("--rdb".into())).into()),
            Mode::Prompt => self.attach(options, None).await,
            Mode::Stream(command) => self.attach(options, Some(command)).await,
        }
    }

    fn take_input(&mut self, options: &Invocation) -> Run<Option<String>> {
        match (self.shell.take_input(), options.reads_commands()) {
            (Some(input), true) if input.starts_with('*') => {
                Err("redis-cli does not read RESP here. Write one command per line.".into())
            }
            (Some(input), false) if input.contains(char::REPLACEMENT_CHARACTER) => {
                Err("This input is binary, and pipes hold only text here. Type the value with \\x escapes."
                    .into())
            }
            (None, false) => Err("-x needs a pipe here, as in echo -n blue | redis-cli -x SET color".into()),
            (input, _) => Ok(input),
        }
    }

    async fn send(
        &mut self,
        options: &Invocation,
        command: &Command,
        next: &mut dyn Iterator<Item = Command>,
    ) -> Run<Reply> {
        if self.beside.is_none() {
            let client = Client::Beside(self.route()?.tab);
            self.beside = Some(client);
            if !self.set_up(options, client).await? {
                return Ok(Reply::Failed);
            }
        }
        if self.batched == 0 {
            self.send_batch(options, command, next).await?;
        }
        self.take_reply(options)
    }

    async fn pause(&mut self, seconds: &str) -> Run<()> {
        self.shell.sleep(seconds).await.map(drop)
    }

    fn print(&mut self, value: &Value, format: Format) -> Run<()> {
        let is_captured = self.shell.is_captured();
        if is_captured && matches!(format, Format::Raw | Format::Verbatim) && !is_text(value) {
            // The rest of the line would use a corrupt or empty value.
            let why = "This reply is binary, and pipes and variables hold only text here. Add --no-raw";
            return Err(Halt::Over(why.into()));
        }

        // The page shows an error reply as an error, like one at the prompt.
        let is_for_user = !is_captured && (format == Format::Standard || format == Format::Verbatim);
        if is_for_user && value.as_error().is_some() {
            return self.print_error(Format::Standard.text(value).trim_end());
        }

        let mut text = format.text(value);
        if !is_captured && let Some((end, _)) = text.char_indices().nth(PRINTED_MAX) {
            text.replace_range(end.., "\n");
        }
        self.shell.print(&text).map(drop)
    }

    fn report(&mut self, diagnostic: Diagnostic<'_>) -> Run<()> {
        // On the page, an error would suggest that the line has failed.
        if matches!(diagnostic, Diagnostic::PasswordInArguments)
            && self.shell.streams.sink(2) == Some(Sink::ErrorScreen)
        {
            self.shell.flush();
            self.shell.note(diagnostic.to_string());
            return Ok(());
        }
        self.print_error(&diagnostic.to_string())
    }
}

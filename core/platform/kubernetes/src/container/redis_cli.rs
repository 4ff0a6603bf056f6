//! Connects a container's redis-cli to its runtime. The program itself is `vitrine_shell::programs::redis`.
//!
//! The image decides which options the program has. Each connection and each command is a request to the runtime.

use super::process::Process;
use super::{Access, Answer, Effect, Request};
use crate::image::Family;
use vitrine_node::resp::Value;
use vitrine_shell::programs::redis::{
    self, Client, Command, Diagnostic, Feature, Format, Invocation, Mode, Redirect, Refusal, Reply,
    command_of, port_of, setup_commands,
};
use vitrine_shell::programs::time::duration_us;
use vitrine_shell::{Host, Run};

/// A run of redis-cli.
struct Connection<'a> {
    process: &'a mut Process,
    name: &'a str,
    /// The server's host and port, which a redirect changes. `None` if the program needs no connection.
    address: Option<(String, u16)>,
}

impl Process {
    pub(super) async fn redis_cli(&mut self, name: &str, args: &[String]) -> Run {
        let mut connection = Connection { process: self, name, address: None };
        let result = redis::redis_cli(&mut connection, args).await;
        if connection.address.is_some() {
            self.emit(Effect::Disconnect);
        }
        result
    }
}

impl Connection<'_> {
    /// Sends one command. Returns `None` if the connection is lost.
    async fn exchange(&mut self, command: Command) -> Run<Option<Value>> {
        let is_shutdown = is_shutdown(&command);
        let why = match self.process.request(Request::Send(command)).await? {
            Answer::Reply(value) => return Ok(Some(value)),
            Answer::Failed(why) => why,
            _ => "Server closed the connection".to_owned(),
        };
        if !is_shutdown {
            self.process.print_error(&format!("Error: {why}"), 1)?;
        }
        Ok(None)
    }
}

fn is_shutdown(command: &Command) -> bool {
    command[0].eq_ignore_ascii_case(b"shutdown")
}

impl Client for Connection<'_> {
    type Shell = Process;

    fn shell(&mut self) -> &mut Process {
        self.process
    }

    fn has(&self, feature: Feature) -> Run<bool> {
        let image = self.process.image();
        let has_without_valkey = match feature {
            Feature::Since(release) => !image.is_before(release),
            Feature::ValkeyUri => matches!(image.family(), Family::Custom | Family::Other),
            Feature::ValkeyPassword => false,
        };
        Ok(image.is_valkey() || has_without_valkey)
    }

    fn is_old_model(&self) -> bool {
        !self.process.follows_gnu()
    }

    fn has_terminal(&self) -> bool {
        self.process.is_terminal(1)
    }

    fn refuse(&mut self, _: &Invocation, refusal: &Refusal) -> Run<Option<i32>> {
        match refusal {
            Refusal::Unsupported(option) if option == "-s" && self.process.is_docker() => Ok(None),
            Refusal::Unsupported(option) => {
                self.process.skip(&format!("`{} {option}` is not simulated.", self.name)).map(Some)
            }
            _ => self.process.print_error(&refusal.to_string(), 1).map(Some),
        }
    }

    async fn open(&mut self, options: &mut Invocation) -> Run<Option<i32>> {
        let process = &mut *self.process;
        if let Some(path) = &options.socket {
            process.announce(|| Access::Socket(process.absolute(path)));
        } else if options.uses_tls && process.is_docker() {
            process.announce(|| Access::Tls);
        } else if options.uses_tls {
            process.gap(&format!("TLS is not simulated. `{} --tls` connects without it.", self.name));
        }

        let host = options.host.as_deref().unwrap_or("127.0.0.1");
        let port = options.port.as_deref().map_or(6379, |port| port_of(port).unwrap_or(0));
        self.address = options.manager.is_empty().then(|| (host.to_owned(), port));
        Ok(None)
    }

    async fn take_over(&mut self, options: &Invocation, mode: Mode<'_>) -> Run {
        let process = &mut *self.process;
        match mode {
            Mode::Version => {
                let product = if process.image().is_valkey() { "valkey" } else { "redis" };
                let line = format!("{product}-cli {}\n", process.release());
                process.print(&line)
            }
            Mode::Cluster => {
                let args = [options.login_options(), options.manager.clone()].concat();
                let input = process.take_input().unwrap_or_default();
                process.exit_of(Request::ClusterTool { args, input }).await
            }
            Mode::Download(_) => process.skip(&format!("`{} --rdb` is not simulated.", self.name)),
            Mode::Prompt => process.print_error(
                "The prompt of redis-cli is not simulated here. Add the command to the line.",
                1,
            ),
            Mode::Stream(command) => {
                let name = String::from_utf8_lossy(&command[0]).to_lowercase();
                process.skip(&format!("`redis-cli {name}` is not simulated in a container."))
            }
        }
    }

    fn take_input(&mut self, options: &Invocation) -> Run<Option<String>> {
        let input = self.process.take_input().unwrap_or_default();
        let is_keyboard = options.reads_commands() && input.is_empty() && self.process.is_terminal(0);
        Ok((!is_keyboard).then_some(input))
    }

    /// Connects, logs in and selects the database. Only the first step must succeed.
    async fn connect(&mut self, options: &Invocation) -> Run<bool> {
        let (host, port) = self.address.clone().unwrap_or_default();
        let limit_us = options.connect_timeout.as_deref().and_then(duration_us).unwrap_or(0);
        if let Some(why) = self.process.connect(&host, port, limit_us).await? {
            let product = if self.process.image().is_valkey() { "Valkey" } else { "Redis" };
            let line = format!("Could not connect to {product} at {host}:{port}: {why}");
            return self.process.print_error(&line, 1).map(|_| false);
        }

        let Invocation { user, password, database, .. } = options;
        for command in setup_commands(user.as_deref(), password.as_deref(), database.as_deref()) {
            match self.exchange(command_of(&command)).await? {
                None => return Ok(false),
                Some(error @ Value::Error(_)) => {
                    self.report(Diagnostic::SetupFailed(&command, &error))?;
                    break;
                }
                Some(_) => {}
            }
        }
        Ok(true)
    }

    async fn send(
        &mut self,
        options: &Invocation,
        command: &Command,
        _: &mut dyn Iterator<Item = Command>,
    ) -> Run<Reply> {
        while let Some(reply) = self.exchange(command.clone()).await? {
            let Some(redirect) = Redirect::of(&reply).filter(|_| options.follows_redirects) else {
                return Ok(Reply::Value(reply));
            };
            if options.reads_commands() && !self.is_old_model() {
                self.process.print(&format!("{redirect}\n"))?;
            }

            let (host, _) = self.address.take().unwrap_or_default();
            let host = if redirect.host.is_empty() { host } else { redirect.host };
            self.address = Some((host, redirect.port.unwrap_or(0)));
            self.process.count_round().await?;
            if !self.connect(options).await?
                || (redirect.is_ask && self.exchange(command_of(["ASKING"])).await?.is_none())
            {
                break;
            }
        }
        Ok(if is_shutdown(command) { Reply::Closed } else { Reply::Failed })
    }

    async fn pause(&mut self, seconds: &str) -> Run<()> {
        let Some(interval_us) = duration_us(seconds) else { return Ok(()) };
        self.process.sleep(interval_us).await.map(drop)
    }

    fn print(&mut self, value: &Value, format: Format) -> Run<()> {
        let text = format.text(value);
        if format != Format::Verbatim
            && self.process.is_captured()
            && text.contains(char::REPLACEMENT_CHARACTER)
        {
            self.process
                .gap("A script uses a binary reply of redis-cli. The simulated shell handles only text.");
        }
        self.process.print(&text).map(drop)
    }
}

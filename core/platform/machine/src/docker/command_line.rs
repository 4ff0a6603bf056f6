//! Splits a command line of Docker or Compose into its global options, its verb and the verb's options.

use super::error::{DockerError, Outcome};
use vitrine_shell::Run;
use vitrine_shell::options::Options;

/// The global options, which select a daemon or a project. All take a value.
const GLOBAL: &str = "f file p project-name project-directory env-file profile H host context";
/// The options of `run` and `create` that take a value.
const RUN_VALUED: &str = "name p publish v volume mount volumes-from e env net network network-alias net-alias \
    link ip h hostname restart w workdir entrypoint u user l label expose platform pull log-opt log-driver m memory \
    memory-swap cpus sysctl ulimit cap-add add-host health-cmd health-interval health-retries health-timeout";

/// The program that has received a command. Compose names services, and has other defaults.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Frontend {
    /// `docker` or `podman`.
    Docker,
    /// `docker compose` or `docker-compose`.
    Compose,
}

/// A parsed command line.
pub struct CommandLine {
    /// The program that it addresses.
    pub frontend: Frontend,
    /// The subcommand, such as `stop`. `--version` becomes `version`, and `container ls` becomes `ps`.
    pub verb: String,
    /// The words after the verb.
    pub args: Vec<String>,
    globals: Vec<String>,
}

impl CommandLine {
    /// Parses the arguments of `docker`, `docker-compose` or their Podman equivalents.
    pub fn parse(program: &str, mut args: &[String]) -> Run<CommandLine> {
        let mut frontend = if program.ends_with("-compose") { Frontend::Compose } else { Frontend::Docker };
        let mut globals = Vec::new();

        // Global options may come both before and after the word `compose`.
        for is_first in [true, false] {
            let (own, rest) = args.split_at(args.len() - Options::leading(args, GLOBAL).rest.len());
            globals.extend(own.iter().filter(|word| *word != "--").cloned());
            args = rest;
            match args.first().map(String::as_str) {
                Some("compose") if is_first => frontend = Frontend::Compose,
                Some("container") if is_first => {}
                _ => break,
            }
            args = &args[1..];
        }

        let options = Options::of(&globals, GLOBAL);
        if options.has("v version") {
            return Ok(CommandLine {
                frontend,
                verb: "version".into(),
                args: Vec::new(),
                globals: Vec::new(),
            });
        }
        options.only(program, GLOBAL)?;

        let (verb, args) = args.split_first().ok_or(match frontend {
            Frontend::Docker => "Write `docker stop NAME` or `docker exec NAME COMMAND`.",
            Frontend::Compose => "Write `docker compose up -d`.",
        })?;
        let is_list = frontend == Frontend::Docker && matches!(verb.as_str(), "ls" | "list");
        let verb = if is_list { "ps".into() } else { verb.clone() };
        Ok(CommandLine { frontend, verb, args: args.to_vec(), globals })
    }

    /// Returns the options before the verb.
    pub fn globals(&self) -> Options<'_> {
        Options::of(&self.globals, GLOBAL)
    }

    /// Returns the command as messages name it, such as `docker compose up`.
    pub fn command(&self) -> String {
        let group = if self.frontend == Frontend::Compose { "compose " } else { "" };
        format!("docker {group}{}", self.verb)
    }

    /// Returns the verb's options that take a value, and its flags. `None` if the verb is not simulated.
    fn syntax(&self) -> Option<(&'static str, &'static str)> {
        use Frontend::{Compose, Docker};
        Some(match (self.frontend, self.verb.as_str()) {
            (Docker, "run") => (RUN_VALUED, "d detach i interactive t tty rm P publish-all privileged init"),
            (Docker, "create") => (RUN_VALUED, "i interactive t tty rm P publish-all privileged init"),
            (_, "exec") => {
                ("e env u user w workdir index", "i interactive t tty T no-TTY privileged d detach")
            }
            (_, "start" | "pause" | "unpause") | (Docker, "port") => ("", ""),
            (_, "stop" | "restart") => ("t time timeout", "no-deps"),
            (_, "kill") => ("s signal", ""),
            (Docker, "rm") => ("", "f force v volumes"),
            (Compose, "rm") => ("", "f force v volumes s stop"),
            (Compose, "up") => (
                "t timeout scale",
                "d detach wait build force-recreate no-recreate no-deps no-start remove-orphans",
            ),
            (Compose, "down") => ("t timeout rmi", "v volumes remove-orphans"),
            (_, "ps") => ("f filter format", "a all q quiet no-trunc services"),
            (Docker, "inspect") => ("f format type", ""),
            (_, "logs") => ("n tail since", "f follow no-color"),
            (Docker, "volume") => ("name d driver format", "f force q quiet"),
            (_, "cp") => ("", "a archive q quiet L follow-link"),
            _ => return None,
        })
    }

    /// Returns the verb's options, even if some are not simulated.
    pub fn options(&self) -> Options<'_> {
        let valued = self.syntax().map_or("", |(valued, _)| valued);
        match self.verb.as_str() {
            // The options after the image or the container belong to its command.
            "run" | "create" | "exec" => Options::leading(&self.args, valued),
            _ => Options::of(&self.args, valued),
        }
    }

    /// Like [`CommandLine::options`], but fails for an unknown verb or option, and if an operand is missing.
    pub(super) fn checked_options(&self) -> Outcome<Options<'_>> {
        let command = self.command();
        let Some((valued, flags)) = self.syntax() else {
            let own =
                if self.frontend == Frontend::Compose { "up or down" } else { "inspect, run or create" };
            let verbs = "stop, start, restart, kill, pause, unpause, rm, exec, cp, ps, logs";
            return Err(format!("`{command}` is not supported here. Use {verbs}, {own}.").into());
        };

        let options = self.options();
        options.only(&command, &format!("{valued} {flags}"))?;
        match (self.verb.as_str(), options.rest.len()) {
            ("run" | "create", 0) => Err(format!("Add an image, as in `{command} redis`.").into()),
            ("exec", 0 | 1) => Err(format!("Write `{command} NAME COMMAND`.").into()),
            ("ps" | "volume" | "cp", _) => Ok(options),
            (verb, 0) if self.frontend == Frontend::Docker => Err(DockerError::NoOperand(verb.into()).into()),
            _ => Ok(options),
        }
    }
}

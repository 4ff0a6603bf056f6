//! What a command does once its arguments are known: it starts a server, a script or another program, or is built into the shell.

use super::super::super::words;
use super::super::command::{self, Create, Process};
use super::super::unmodeled::may_change;
use super::{Lookup, Shell, is_unknown};
use crate::shell::filters::{FILTERS, filter};
use crate::shell::options::Options;
use crate::shell::syntax::is_name;
use crate::shell::{Builtins, Flow, Halt, Host, Run, UNKNOWN, boxed};
use vitrine_kubernetes::image::{ENTRY_POINTS, SHELLS};

/// Programs that start the program that is named somewhere behind them.
const WRAPPERS: [&str; 11] =
    ["gosu", "su-exec", "setpriv", "tini", "dumb-init", "env", "nohup", "nice", "timeout", "sudo", "runuser"];
/// How many unknown programs a gap names.
const PROGRAMS_LISTED_MAX: usize = 5;
/// Where a program is looked for.
const PATH: [&str; 3] = ["/usr/local/bin", "/usr/bin", "/bin"];

impl Shell<'_> {
    /// Runs a program, or a command of the shell.
    pub(super) async fn named_program(&mut self, path: &str, args: &[String]) -> Run {
        let (name, first) = (words::file_name(path), args.first().map_or("", String::as_str));
        let gives_up = !["", "0"].contains(&first) && !is_unknown(first);
        match name {
            "sleep" | "chown" | "chmod" | "trap" | "umask" | "ulimit" => {}
            "cd" => self.scope.folder = self.absolute(first),
            "continue" | "return" | "exit" if self.guesses > 0 => self.may_have_left = true,
            // After a loop that waits for something, a command that gives up is usually not reached.
            "return" if gives_up && self.may_have_left => return Err(Halt::Return(UNKNOWN)),
            "exit" if gives_up => self.failed(1)?,
            "exit" => return Err(Halt::Exit(if first == "0" { 0 } else { self.status })),
            "exec" if !args.is_empty() => {
                let before = self.processes.len();
                let status = self.program(args).await?;
                if self.guesses == 0 || self.processes.len() > before {
                    return Err(Halt::Exit(status));
                }
            }
            "command" if first != "-v" => return self.program(args).await,
            "." | "source" => return self.source(first, args.get(1..).unwrap_or_default()).await,
            _ => match boxed(|| self.builtin(name, args)).await {
                Some(result) => return result,
                None => return boxed(|| self.other_program(path, args)).await,
            },
        }
        Ok(0)
    }

    async fn other_program(&mut self, path: &str, args: &[String]) -> Run {
        let name = words::file_name(path);
        if command::is_server(name) {
            self.runs_valkey |= name.starts_with("valkey");
            self.serve(Process::of(name, args));
        } else if command::is_client(name) {
            let create = Create::of(args);
            self.effects += u64::from(create.is_some());
            self.creates.extend(create);
            self.skip(name, args);
        } else if SHELLS.contains(&name) {
            return boxed(|| self.shell(name, args)).await;
        } else if WRAPPERS.contains(&name) {
            return boxed(|| self.wrapped(name, args)).await;
        } else if name == "supervisord" {
            let conf = args.iter().find(|arg| !arg.starts_with('-'));
            let conf = self.read(conf.map_or("/etc/supervisord.conf", String::as_str)).unwrap_or_default();
            for line in conf.lines().filter_map(|line| line.strip_prefix("command")?.trim().strip_prefix('='))
            {
                self.program(&command::split(line)).await?;
            }
        } else if name == "envsubst" {
            return boxed(|| self.envsubst(args)).await;
        } else if FILTERS.contains(&name) {
            match filter(self, name, args) {
                Err(Halt::Unclear(_)) => {}
                result => return result,
            }
        } else if let Some(result) = self.file_program(name, args) {
            return result;
        } else if let Some(line) = self.answer_of(name, args) {
            return self.print(&(line + "\n"));
        } else {
            let places = PATH.iter().map(|folder| format!("{folder}/{path}")).filter(|_| !path.contains('/'));
            let mut places = places.filter(|path| {
                matches!(self.look_up(path), Lookup::Text(_) | Lookup::NotBrought { is_file: true, .. })
            });
            match places.next() {
                Some(path) => return boxed(|| self.script_file(None, &path, args)).await,
                None if path.contains('/') || path.ends_with(".sh") => {
                    return boxed(|| self.script_file(None, path, args)).await;
                }
                None => self.skip(name, args),
            }
        }
        Ok(self.unknown())
    }

    /// Notes a program that does not run here, unless it is harmless.
    fn skip(&mut self, name: &str, args: &[String]) {
        if may_change(name, args) && self.unknown_programs.len() < PROGRAMS_LISTED_MAX {
            // Any other word may be a stray password.
            let is_plain =
                name.len() < 20 && name.chars().all(|c| c.is_ascii_lowercase() || "-_.3".contains(c));
            self.unknown_programs.insert(if is_plain { name } else { "a program" }.to_owned());
        }
    }

    /// The line that a program prints about the container, if it is known.
    fn answer_of(&self, name: &str, args: &[String]) -> Option<String> {
        let args: Vec<&str> = args.iter().map(String::as_str).collect();
        match (name, &args[..]) {
            ("which" | "command", [.., program])
                if command::is_server(program) || command::is_client(program) =>
            {
                Some(format!("/usr/local/bin/{program}"))
            }
            ("hostname", []) => self.scope.environment("HOSTNAME"),
            ("hostname", ["-s"]) => self.scope.environment("HOSTNAME")?.split('.').next().map(str::to_owned),
            ("pwd", []) => Some(self.scope.folder.clone()),
            ("printenv", [name]) => self.scope.environment(name),
            // Scripts that begin as root run themselves again as this user.
            ("id", ["-u"]) => Some("999".into()),
            _ => None,
        }
    }

    /// Runs the program that is named among the arguments of one of [`WRAPPERS`], with the variables before it.
    async fn wrapped(&mut self, name: &str, args: &[String]) -> Run {
        let is_program = |word: &String| {
            let name = words::file_name(word);
            command::is_server(name)
                || command::is_client(name)
                || SHELLS.contains(&name)
                || name.ends_with(".sh")
        };
        let Some(at) = args.iter().position(is_program) else {
            if !args.is_empty() {
                self.skip(name, args);
            }
            return Ok(self.unknown());
        };
        let own = self.copy_scope()?;
        for (name, value) in
            args[..at].iter().filter_map(|arg| arg.split_once('=')).filter(|it| is_name(it.0))
        {
            self.scope.export(name, value);
        }
        let result = self.program(&args[at..]).await;
        self.scope = own;
        result
    }

    /// Runs a file in this shell.
    async fn source(&mut self, path: &str, args: &[String]) -> Run {
        let Some(script) = self.read(path) else { return Ok(self.unknown()) };
        let own = (!args.is_empty()).then(|| std::mem::replace(&mut self.scope.arguments, args.to_vec()));
        let result = self.script(&script).await;
        if let Some(own) = own {
            self.scope.arguments = own;
        }
        if let Err(Halt::Return(status)) = result { Ok(status) } else { result }
    }

    /// `sh -c SCRIPT`, `sh FILE`, or a script that is its input.
    async fn shell(&mut self, name: &str, args: &[String]) -> Run {
        let options = Options::leading(args, "o");
        let line = format!("{name}{}", if options.has("e") { " -e" } else { "" });
        match options.rest.split_first() {
            Some((script, args)) if options.has("c") => boxed(|| self.child(&line, script, args)).await,
            Some((path, args)) => boxed(|| self.script_file(Some(&line), path, args)).await,
            None => match self.take_input() {
                Some(script) => self.child(&line, &script, &[]).await,
                None => Ok(self.unknown()),
            },
        }
    }

    /// Runs a file, with this shell or with the one that it names. One that is not there may be the script of the image, which passes
    /// its arguments to the server.
    async fn script_file(&mut self, shell: Option<&str>, path: &str, args: &[String]) -> Run {
        // wait-for-it.sh and its like wait for a host, and then run what follows `--`.
        if words::file_name(path).starts_with("wait") {
            return self.program(args.splitn(2, |arg| arg == "--").nth(1).unwrap_or_default()).await;
        }
        let is_entry_point = ENTRY_POINTS.contains(&words::file_name(path));
        match self.look_up(path) {
            Lookup::Text(script) if !script.contains('\0') => {
                self.names_server |= script.split_whitespace().any(|word| {
                    command::is_server(words::file_name(word.trim_matches(|c: char| !c.is_alphanumeric())))
                });
                let shell = shell.or_else(|| script.lines().next()?.strip_prefix("#!")).unwrap_or("sh");
                return self.child(shell, &script, &[&[path.to_owned()], args].concat()).await;
            }
            Lookup::NotBrought { path, .. } => self.missing_scripts.push(path),
            Lookup::Nothing if is_entry_point => return self.image_script(args).await,
            Lookup::Nothing if path.ends_with(".sh") => self.missing_scripts.push(path.to_owned()),
            _ => {
                self.skip(words::file_name(path), args);
                return Ok(self.unknown());
            }
        }
        // Most such scripts end in `exec "$@"`.
        match args.iter().position(|arg| command::is_server(words::file_name(arg))) {
            Some(at) => self.program(&args[at..]).await,
            None => Ok(self.unknown()),
        }
    }

    /// What the images do with a command: they put the server's name before options.
    pub(super) async fn image_script(&mut self, args: &[String]) -> Run {
        if args.first().is_some_and(|first| !first.starts_with('-') && !first.ends_with(".conf")) {
            return self.program(args).await;
        }
        self.serve(Process::of("", args));
        Ok(self.unknown())
    }

    fn serve(&mut self, process: Option<Process>) {
        let Some(mut process) = process else { return };
        process.text = match process.conf.as_deref() {
            Some("-") => self.input.clone(),
            Some(path) => self.read(path),
            None => None,
        };
        let lines = process.text.iter().chain([&process.options]).flat_map(|text| text.lines());
        let named = lines.filter_map(|line| line.strip_prefix("include ").or(line.strip_prefix("aclfile ")));
        let named = named.map(|path| path.trim_matches([' ', '"']));
        let is_partial = |path: &&str| self.is_partial(path) || (*path == "-" && process.text.is_none());
        let partial = process.conf.as_deref().into_iter().chain(named).find(is_partial).map(str::to_owned);
        self.partial_conf = partial.or(self.partial_conf.take());
        if !self.processes.contains(&process) && self.processes.len() < super::ROUNDS_MAX {
            self.effects += 1;
            self.processes.push(process);
        }
    }

    /// Runs a script in a shell of its own, whose command line is `shell`. The arguments begin with `$0`.
    async fn child(&mut self, shell: &str, script: &str, args: &[String]) -> Run {
        self.spend(self.scope.size())?;
        let (list, mut scope) = (self.parsed(script)?, self.scope.inherited());
        (scope.echo_takes_escapes, scope.exits_on_error) = (!shell.contains("bash"), shell.contains(" -e"));
        if let Some((name, args)) = args.split_first() {
            scope.export("0", name);
            scope.arguments = args.to_vec();
        }
        let guards = std::mem::take(&mut self.guards);
        let result = boxed(|| self.subshell(scope, &list)).await;
        self.guards = guards;
        result
    }
}

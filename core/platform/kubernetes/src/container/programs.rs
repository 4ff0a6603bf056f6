//! Dispatches a command of a container's script to the code that simulates it.
//!
//! `start_program` tries the shell's builtins, and then script files and simulated programs. Small ones, such
//! as `id` and `which`, are implemented here. A program that the image is known to lack fails as it really
//! would. Any other unknown one is skipped and reported as a *gap*, which keeps a check from passing. Lists
//! of names are strings separated by spaces.

use super::file_programs::{ContainerFiles, FILE_PROGRAMS};
use super::network::NETWORK_PROGRAMS;
use super::process::Process;
use super::scripts::WRAPPERS;
use super::{Access, Request, Task, model_4};
use crate::image::SHELLS;
use crate::path::file_name;
use std::pin::Pin;
use vitrine_shell::errno::NOT_FOUND;
use vitrine_shell::filters::{FILTERS, filter};
use vitrine_shell::options::Options;
use vitrine_shell::programs::files::{cd, cd_operand};
use vitrine_shell::programs::text::{self, TEXT_PROGRAMS};
use vitrine_shell::programs::time::sleep_us;
use vitrine_shell::streams::{Reader, Sink};
use vitrine_shell::{Builtins, Halt, Host, Run, Scripts, boxed, is_builtin};

/// The commands that are part of the shell, besides those that every host has.
const INTERNAL: &str = ". cd command exec exit fg kill pwd source type wait";
/// Programs that change nothing that is simulated.
const HARMLESS: &str = "disown hash sync sysctl ulimit umask";
pub const SERVERS: &str = "redis-server redis-sentinel valkey-server valkey-sentinel";
const OTHERS: &str = "id kubectl mount redis-cli sleep timeout uname usleep valkey-cli which whoami yes";

pub fn is_among(names: &str, name: &str) -> bool {
    names.split(' ').any(|known| known == name)
}

impl Process {
    /// Returns true if a program is simulated, and the image has it.
    pub fn has_program(&self, name: &str) -> bool {
        let lists = [OTHERS, SERVERS, HARMLESS, WRAPPERS, FILE_PROGRAMS, NETWORK_PROGRAMS];
        let is_known = lists.iter().any(|names| is_among(names, name))
            || SHELLS.contains(&name)
            || FILTERS.contains(&name)
            || TEXT_PROGRAMS.contains(&name)
            || is_builtin(name);
        is_known && !self.image_lacks(name)
    }

    /// Returns a program's name for a message, or "a program" if it might be secret: through an unquoted
    /// variable, a part of a password can end up as a command.
    pub fn quoted_name(&self, path: &str) -> String {
        let name = file_name(path);
        let is_plain =
            name.len() <= 60 && name.chars().all(|c| c.is_ascii_alphanumeric() || "._-[".contains(c));
        let is_secret = |(variable, values): (&String, &std::rc::Rc<Vec<String>>)| {
            ["PASS", "AUTH", "SECRET", "TOKEN", "KEY"]
                .iter()
                .any(|word| variable.to_uppercase().contains(word))
                && values.iter().any(|value| {
                    value.split(|c: char| c.is_whitespace() || ";&|/".contains(c)).any(|it| it == name)
                })
        };
        if is_plain && !name.is_empty() && !self.scope.variables.iter().any(is_secret) {
            format!("`{name}`")
        } else {
            "a program".to_owned()
        }
    }

    /// Prints an error of the shell itself, and returns `status`.
    pub fn shell_error(&mut self, message: &str, status: i32) -> Run {
        let line =
            format!("{}: line {}: {message}", self.preset("BASH_SOURCE").unwrap_or("sh".into()), self.line);
        self.print_error(&line, status)
    }

    pub fn is_terminal(&self, stream: u16) -> bool {
        matches!(self.start.work, super::process::Work::Task(Task::Exec { has_terminal: true, .. }))
            && (stream == 0 || matches!(self.streams.sink(stream), Some(Sink::Screen | Sink::ErrorScreen)))
    }

    /// Runs a command. It `gets_signals` if it takes the place of a process that does.
    pub fn start_program<'a>(
        &'a mut self,
        words: &'a [String],
        gets_signals: bool,
    ) -> Pin<Box<dyn Future<Output = Run> + 'a>> {
        Box::pin(async move {
            let Some((path, args)) = words.split_first() else { return Ok(0) };
            if self.follows_gnu()
                && let Some(result) = self.fail_misplaced_return(path)
            {
                return result;
            }
            if let Some(result) = boxed(|| self.builtin(path, args)).await {
                return result;
            }
            if is_among(INTERNAL, path) {
                return boxed(|| self.internal(path, args)).await;
            }
            self.descend()?;
            let outer = (self.gets_signals, self.last_command_depth.take(), self.line);
            self.gets_signals = gets_signals;
            let result = boxed(|| self.external(path, args)).await;
            (self.gets_signals, self.last_command_depth, self.line) = outer;
            self.depth -= 1;
            result
        })
    }

    /// Runs one of the `INTERNAL` commands, which act on the shell itself.
    async fn internal(&mut self, name: &str, args: &[String]) -> Run {
        let first = args.first().map_or("", String::as_str);
        match name {
            "exit" => Err(Halt::Exit(self.status_of_exit(args))),
            "exec" if args.is_empty() => Ok(0),
            "exec" => {
                self.scope.exit_trap = None;
                let words = Options::leading(args, "a").rest;
                let gets_signals = self.gets_signals && !self.scope.is_subshell;
                Err(Halt::Exit(self.start_program(&words, gets_signals).await?))
            }
            "source" if self.scope.is_dash => self.shell_error("source: not found", 127),
            "." | "source" => boxed(|| self.source(args)).await,
            "cd" => {
                let home = self.scope.environment("HOME").unwrap_or_default();
                if !self.follows_gnu() {
                    return model_4::cd(self, args, &home);
                }
                let path = cd_operand(self, args, &home)?;
                cd(&mut ContainerFiles::new(self, name), &path)
            }
            "pwd" => {
                let line = format!("{}\n", self.scope.folder);
                self.print(&line)
            }
            "command" if first != "-v" && first != "-V" => self.start_program(args, false).await,
            "command" | "type" => self.which(args),
            "kill" => self.kill(args),
            "fg" => boxed(|| self.wait_for_last()).await,
            _ => boxed(|| self.wait(args)).await,
        }
    }

    /// The absolute path of the script that a command names.
    pub fn find_script(&self, name: &str) -> Option<String> {
        let folders =
            if name.contains('/') { None } else { Some(self.scope.variables.get("PATH")?.first()?) };
        let Some(folders) = folders else {
            return Some(self.absolute(name)).filter(|it| self.file(it).is_some());
        };
        folders
            .split(':')
            .map(|folder| self.absolute(&format!("{folder}/{name}")))
            .find(|it| self.file(it).is_some())
    }

    /// Runs a script file or a program, for which a real shell would start a process.
    async fn external(&mut self, path: &str, args: &[String]) -> Run {
        let name = file_name(path);
        let is_known = self.has_program(name);
        if let Some(script) = (path.contains('/') || !is_known).then(|| self.find_script(path)).flatten() {
            return boxed(|| self.script_file(path, &script, args)).await;
        }
        if let Some(result) = self.installer(name, args) {
            return result;
        }

        match name {
            _ if path.is_empty() || self.image_lacks(name) => {
                self.shell_error(&format!("{path}: command not found"), 127)
            }
            _ if path.contains('/') && self.mount_of(&self.absolute(path)).is_some()
                || self.is_wrong_program_path(path) =>
            {
                self.announce(|| Access::Read(self.absolute(path)));
                self.shell_error(&format!("{path}: {NOT_FOUND}"), 127)
            }
            _ if !is_known => {
                self.skip(&format!("A script runs {}, which is not simulated.", self.quoted_name(name)))
            }
            _ if is_builtin(name) => boxed(|| self.builtin(name, args)).await.unwrap_or(Ok(0)),
            _ if SHELLS.contains(&name) => boxed(|| self.shell(name, args)).await,
            _ if is_among(WRAPPERS, name) => boxed(|| self.wrapper(name, args)).await,
            _ if is_among(SERVERS, name) => boxed(|| self.serve(name, args)).await,
            _ if is_among(NETWORK_PROGRAMS, name) => boxed(|| self.network_program(name, args)).await,
            "redis-cli" | "valkey-cli" => boxed(|| self.redis_cli(name, args)).await,
            "timeout" => boxed(|| self.timeout(args)).await,
            "kubectl" => boxed(|| self.kubectl(args)).await,
            "sleep" => match sleep_us(args) {
                Some(duration_us) => self.sleep(duration_us).await,
                None => self.print_error("sleep: invalid time interval", 1),
            },
            "usleep" => {
                self.sleep(args.first().and_then(|it| it.parse::<u32>().ok()).unwrap_or(0).into()).await
            }
            "tail" if Options::of(args, "n c").has("f F follow") => match self.streams.reader(1) {
                Some(Reader::Pipe | Reader::Viewer) => Err("`tail -f` cannot feed a pipe here.".into()),
                _ => self.sleep(u64::MAX).await,
            },
            _ => self.immediate(name, args),
        }
    }

    /// Runs a program that waits for nothing.
    #[inline(never)]
    fn immediate(&mut self, name: &str, args: &[String]) -> Run {
        let has = |option: &str| args.iter().any(|arg| arg == option);
        let user = if self.user_id() == 0 { "root" } else { "1001" };
        match name {
            _ if FILTERS.contains(&name) => self.text_tool(name, args),
            _ if is_among(FILE_PROGRAMS, name) => ContainerFiles::new(self, name).run(args),
            _ if TEXT_PROGRAMS.contains(&name) => text::run(self, name, args),
            "yes" => {
                // Enough for the questions of any program.
                let lines = format!("{}\n", args.first().map_or("y", String::as_str)).repeat(100);
                self.spend(lines.len())?;
                self.print(&lines)
            }
            "which" => self.which(args),
            "id" if args.is_empty() => {
                let id = self.user_id();
                self.print(&format!("uid={id}({user}) gid=0(root) groups=0(root)\n"))
            }
            "id" if has("-u") && args.len() == 1 => {
                let id = self.user_id();
                self.print(&format!("{id}\n"))
            }
            "id" if (has("-g") || has("-G")) && args.len() == 1 => self.print("0\n"),
            "mount" if args.last().is_some_and(|path| path.ends_with("sys")) => Ok(0),
            "whoami" => self.print(&format!("{user}\n")),
            "uname" if args.is_empty() || has("-s") => self.print("Linux\n"),
            "uname" if has("-n") => {
                let line = format!("{}\n", self.start.environment.hostname);
                self.print(&line)
            }
            _ if is_among(HARMLESS, name) && self.streams.reader(1) != Some(&Reader::Pipe) => Ok(0),
            _ => Err(format!("This use of `{name}` is not simulated.").into()),
        }
    }

    /// Runs a filter such as `grep` or `sed`, and reports the files that it could not open.
    fn text_tool(&mut self, name: &str, args: &[String]) -> Run {
        self.missing.clear();
        let mut words = args.to_vec();
        // In the regular expressions of Alpine's C library, `\d` is a digit.
        if self.image().is_busybox()
            && matches!(name, "grep" | "egrep" | "sed")
            && !Options::of(args, "e").has("F")
        {
            let with_digits = |word: &str| {
                Vec::from_iter(word.split("\\\\").map(|it| it.replace("\\d", "[0-9]"))).join("\\\\")
            };
            for word in words.iter_mut() {
                *word = with_digits(word);
            }
        }

        // The shell's awk takes its program only as an argument.
        if let Some(at) = (1..args.len()).find(|at| name == "awk" && args[at - 1] == "-f") {
            let Some(program) = self.read(&args[at])? else {
                return self.print_error(&format!("awk: {}: {NOT_FOUND}", args[at]), 2);
            };
            words.splice(at - 1..=at, [program.to_string()]);
        }

        let mut status = filter(self, name, &words)?;
        let is_grep = name.ends_with("grep");
        let options = Options::of(args, "e");
        for path in std::mem::take(&mut self.missing) {
            let why = self.why_unwritable(&path).filter(|_| name == "tee").unwrap_or(NOT_FOUND);
            if !(is_grep && options.has("s")) {
                self.print_error(&format!("{name}: {path}: {why}"), 0)?;
            }
            if !(is_grep && options.has("q") && status == 0) {
                status = if is_grep || matches!(name, "sed" | "awk" | "sort" | "diff") { 2 } else { 1 };
            }
        }
        Ok(status)
    }

    /// `which`, `type` and `command -v`.
    fn which(&mut self, args: &[String]) -> Run {
        let mut status = 0;
        for name in Options::of(args, "").rest {
            let is_own =
                self.scope.functions.contains_key(&name) || is_builtin(&name) || is_among(INTERNAL, &name);
            let path = match self.find_script(&name) {
                _ if is_own => name,
                Some(path) => path,
                None if self.has_program(file_name(&name)) => format!("/usr/bin/{}", file_name(&name)),
                None => {
                    if !self.image_lacks(&name) {
                        self.gap(&format!(
                            "A script looks for {}, which is not simulated.",
                            self.quoted_name(&name)
                        ));
                    }
                    status = 1;
                    continue;
                }
            };
            self.print(&format!("{path}\n"))?;
        }
        Ok(status)
    }

    async fn kubectl(&mut self, args: &[String]) -> Run {
        let mut args = args.to_vec();
        let options_end = args.iter().position(|arg| arg == "--").unwrap_or(args.len());
        // Otherwise it would take the input of a `while read` loop around it.
        let reads_stdin = |arg: &String| {
            is_among("- -f- -f=- --filename=- /dev/stdin -i -it -ti --stdin --stdin=true", arg)
        };
        let mut input = if args[..options_end].iter().any(reads_stdin) { self.take_input() } else { None };
        if let Some(index) = (1..options_end).find(|index| is_among("-f --filename", &args[index - 1]))
            && let Some(super::File::Text(text)) = self.file(&self.absolute(&args[index]))
        {
            input = Some(text.to_string());
            args[index] = "-".to_owned();
        }
        let is_direct =
            (self.streams.sink(1), self.streams.sink(2)) == (Some(Sink::Screen), Some(Sink::ErrorScreen));
        self.exit_of(Request::Kubectl { args, input: input.filter(|it| !it.is_empty()), is_direct }).await
    }
}

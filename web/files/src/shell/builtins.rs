//! The commands of the shell itself, and small programs that are the same everywhere.

use super::arithmetic::Arithmetic;
use super::condition::Conditions;
use super::options::Options;
use super::parser::DECLARING;
use super::pattern::lines;
use super::printing::{echo, printf, seq};
use super::variables::Variables;
use super::{Flow, Halt, Host, Run, UNKNOWN, within_limit};

/// The names that [`Builtins::builtin`] knows, with blanks between them.
const NAMES: &str = ": [ basename break continue dirname echo eval expr false let mapfile printf read readarray \
                     return seq set shift test true unset xargs";
/// How often `xargs -I` puts a line into one argument.
const MARKS_MAX: usize = 16;
/// The status of `xargs` if a command has failed.
const XARGS_FAILED: i32 = 123;

/// Whether every host has a command.
pub fn is_builtin(name: &str) -> bool {
    NAMES.split(' ').chain(DECLARING).any(|known| known == name)
}

/// What `basename` or `dirname` prints, without the line end.
fn part_of_path<'a>(program: &str, path: &'a str, suffix: &str) -> &'a str {
    let (folder, name) =
        path.trim_end_matches('/').rsplit_once('/').unwrap_or((".", path.trim_end_matches('/')));
    match program {
        "basename" => name.strip_suffix(suffix).unwrap_or(name),
        _ if folder.is_empty() => "/",
        _ => folder,
    }
}

/// The arguments that `xargs` makes of a line. With `is_one`, blanks do not end an argument.
fn arguments_in(line: &str, is_one: bool) -> Run<Vec<String>> {
    let (mut all, mut open, mut quote) = (Vec::new(), None::<String>, None);
    let mut chars = line.trim_start_matches([' ', '\t']).chars();
    while let Some(c) = chars.next() {
        match (quote, c) {
            (None, ' ' | '\t') if !is_one => all.extend(open.take()),
            (None, '\\') => open.get_or_insert_default().extend(chars.next()),
            (None, '"' | '\'') => (quote, open) = (Some(c), open.or(Some(String::new()))),
            (Some(end), _) if end == c => quote = None,
            _ => open.get_or_insert_default().push(c),
        }
    }
    if quote.is_some() {
        return Err("A quote in the input of `xargs` is not closed. Use `while read -r` in its place.".into());
    }
    Ok(all.into_iter().chain(open).collect())
}

/// A line as `read` without `-r` takes it.
fn without_backslashes(line: &str, separators: &str) -> Run<String> {
    let (mut out, mut chars) = (String::new(), line.chars());
    while let Some(c) = chars.next() {
        let c = if c == '\\' { chars.next().filter(|c| !separators.contains(*c)) } else { Some(c) };
        out.push(c.ok_or("A backslash joins words or lines of this input. Write `read -r`.")?);
    }
    Ok(out)
}

/// Runs the commands that every host has.
pub trait Builtins: Host {
    /// Runs one; `None` if none has this name. `exit` and `cd` are the host's.
    async fn builtin(&mut self, name: &str, args: &[String]) -> Option<Run> {
        if !is_builtin(name) {
            return None;
        }
        let first = args.first().map_or("", String::as_str);
        let levels = first.parse().unwrap_or(1).min(self.loops);
        Some(match name {
            ":" | "true" => Ok(0),
            "false" => Ok(1),
            "echo" => {
                let text = echo(args, self.scope.echo_takes_escapes);
                self.print(&text)
            }
            "printf" => self.printf(args),
            "seq" => seq(args).and_then(|text| self.spend(text.len()).and_then(|()| self.print(&text))),
            "basename" | "dirname" if Self::is_unknown(first) => Ok(self.unknown()),
            "basename" | "dirname" => self
                .print(&format!("{}\n", part_of_path(name, first, args.get(1).map_or("", String::as_str)))),
            "expr" => self.expr(args),
            "let" => args.iter().try_fold(1, |_, arg| self.evaluate(arg).map(|value| i32::from(value == 0))),
            "[" => match args.strip_suffix(&["]".to_owned()]) {
                Some(args) => self.test(args, false),
                None => Err("This `[` has no `]`. Add it, with a blank before it.".into()),
            },
            "test" => self.test(args, false),
            "break" | "continue" if levels == 0 => Ok(0),
            "break" => Err(Halt::Break(levels)),
            "continue" => Err(Halt::Continue(levels)),
            "return" if Self::is_unknown(first) => Err(Halt::Return(UNKNOWN)),
            "return" => Err(Halt::Return(first.parse().map_or(self.status, |status: i32| status & 255))),
            "read" => self.read_line(args),
            "mapfile" | "readarray" => self.read_lines(name, args),
            "eval"
                if Self::is_unknown(first)
                    && first.starts_with('$')
                    && first.ends_with(')')
                    && args.len() == 1 =>
            {
                Err("What `eval` runs here is not known.".into())
            }
            "eval" => self.script(&args.join(" ")).await,
            "xargs" => self.xargs(args).await,
            "set" => Ok(self.set_options(args)),
            "unset" => self.unset(args),
            "shift" => match first.parse().unwrap_or(1) {
                count if count > self.scope.arguments.len() => Ok(1),
                count => {
                    self.scope.arguments.drain(..count);
                    Ok(0)
                }
            },
            _ => return None,
        })
    }
}

impl<H: Host> Builtins for H {}

/// The longer ones of them.
trait Longer: Host {
    fn printf(&mut self, args: &[String]) -> Run {
        match args {
            [option, name, format, values @ ..] if option == "-v" => {
                self.set_element(name, 0, printf(format, values)?).map(|()| 0)
            }
            [option, format, values @ ..] if option == "--" => self.print(&printf(format, values)?),
            [format, values @ ..] => self.print(&printf(format, values)?),
            [] => Ok(0),
        }
    }

    fn expr(&mut self, args: &[String]) -> Run {
        // Unlike the shell, it knows no variables and reads `08` as eight.
        let word = |arg: &String| match arg.parse::<i64>() {
            Ok(number) => Some(number.to_string()),
            Err(_) if arg == "=" => Some("==".to_owned()),
            Err(_) => (!arg.contains(|c: char| c.is_alphabetic() || "|&".contains(c))).then(|| arg.clone()),
        };
        let words: Option<Vec<String>> = args.iter().map(word).collect();
        let value = self.evaluate(
            &words.ok_or("`expr` takes only numbers here. Use `$(( … ))` or `[[ … ]]`.")?.join(" "),
        )?;
        self.print(&format!("{value}\n")).map(|_| i32::from(value == 0))
    }

    fn set_options(&mut self, args: &[String]) -> i32 {
        let (mut on, mut is_name) = (true, false);
        for (at, arg) in args.iter().enumerate() {
            match arg.as_str() {
                "errexit" if is_name => self.scope.exits_on_error = on,
                "pipefail" if is_name => self.scope.pipefail = on,
                "allexport" if is_name => self.scope.exports_all = on,
                _ if is_name => {}
                flags if flags.starts_with(['-', '+']) && flags != "--" => {
                    on = flags.starts_with('-');
                    self.scope.exits_on_error =
                        if flags.contains('e') { on } else { self.scope.exits_on_error };
                    self.scope.exports_all = if flags.contains('a') { on } else { self.scope.exports_all };
                }
                _ => {
                    self.scope.arguments = args[at + usize::from(arg == "--")..].to_vec();
                    self.effects += 1;
                    break;
                }
            }
            is_name = !is_name && arg.ends_with('o');
        }
        0
    }

    fn unset(&mut self, args: &[String]) -> Run {
        for name in args {
            if name.contains('[') {
                return Err("An element of an array cannot be unset here. Set the array anew.".into());
            } else if args[0] == "-f" {
                self.scope.functions.remove(name);
            } else {
                self.scope.unset(name);
            }
        }
        Ok(0)
    }

    /// `read` or `mapfile` has no input that is known.
    fn read_nothing(&mut self, program: &str, names: &[&str]) -> Run {
        for name in names {
            let why = format!("Nobody is here to type a value. Write `{name}=…` in place of this line.");
            self.set(name, vec![Self::stand_in(&format!("{program} {name}"), why)?])?;
        }
        Ok(UNKNOWN)
    }

    fn read_line(&mut self, args: &[String]) -> Run {
        let options = Options::of(args, "p t n a d");
        options.only("read", "p t n a d r s e")?;
        let names: Vec<&str> = options.rest.iter().map(String::as_str).chain(options.value("a")).collect();
        let end = options.value("d").map_or('\n', |end| end.chars().next().unwrap_or('\0'));
        let Some(input) = &mut self.input else {
            if !names.is_empty() {
                return self.read_nothing("read", &names);
            }
            // Somebody presses Enter.
            let reply = Self::stand_in("read", String::new());
            let status = if reply.is_ok() { UNKNOWN } else { 0 };
            return self.set("REPLY", vec![reply.unwrap_or_default()]).map(|()| status);
        };
        let len = input.find(end).map_or(input.len(), |at| at + end.len_utf8());
        let cut = options.number("n")?.and_then(|count| input[..len].char_indices().nth(count));
        let line: String = input.drain(..cut.map_or(len, |(at, _)| at)).collect();
        self.spend(line.len())?;
        let (line, status) =
            line.strip_suffix(end).map_or((&line[..], i32::from(cut.is_none())), |line| (line, 0));
        let separators = self.separators();
        let line = &if options.has("r") { line.to_owned() } else { without_backslashes(line, &separators)? };
        if Self::is_unknown(line) && (names.len() > 1 || options.has("a")) {
            return self.read_nothing("read", &names).map(|_| status);
        }
        if names.is_empty() {
            return self.set("REPLY", vec![line.to_owned()]).map(|()| status);
        }
        let is_separator = |c: char| separators.contains(c);
        let is_blank = |c: char| is_separator(c) && c.is_whitespace();
        let (mut rest, mut fields) = (line.trim_matches(is_blank), Vec::new());
        while !rest.is_empty() {
            let is_last = !options.has("a") && fields.len() + 1 == names.len();
            let (value, after) =
                rest.split_at(rest.find(is_separator).filter(|_| !is_last).unwrap_or(rest.len()));
            fields.push(value.to_owned());
            let after = after.trim_start_matches(is_blank);
            rest = after.strip_prefix(is_separator).unwrap_or(after).trim_start_matches(is_blank);
        }
        if let Some(name) = options.value("a") {
            return self.set(name, fields).map(|()| status);
        }
        let mut fields = fields.into_iter();
        names
            .iter()
            .try_for_each(|name| self.set(name, vec![fields.next().unwrap_or_default()]))
            .map(|()| status)
    }

    fn read_lines(&mut self, program: &str, args: &[String]) -> Run {
        let options = Options::of(args, "");
        options.only(program, "t")?;
        let name = options.rest.first().map_or("MAPFILE", String::as_str);
        let Some(input) = self.input.as_mut().map(std::mem::take) else {
            return self.read_nothing(program, &[name]);
        };
        let end = if options.has("t") { "" } else { "\n" };
        self.set(name, lines(&input).map(|line| format!("{line}{end}")).collect()).map(|()| 0)
    }

    async fn xargs(&mut self, args: &[String]) -> Run {
        let options = Options::leading(args, "I n L");
        options.only("xargs", "I n L r t no-run-if-empty")?;
        let Some(input) = self.take_input().filter(|input| !Self::is_unknown(input)) else {
            return Ok(self.unknown());
        };
        let command = if options.rest.is_empty() { vec!["echo".to_owned()] } else { options.rest.clone() };
        let all = lines(&input).map(|line| arguments_in(line, options.has("I")));
        let mut batches = all.collect::<Run<Vec<_>>>()?;
        batches.retain(|words| !words.is_empty());
        if options.has("L") {
            batches = batches.chunks(options.number("L")?.unwrap_or(1).max(1)).map(<[_]>::concat).collect();
        } else if !options.has("I") {
            let size = options.number("n")?.unwrap_or(usize::MAX).max(1);
            batches = batches.concat().chunks(size).map(<[String]>::to_vec).collect();
        }
        // Without input the command runs once.
        if batches.is_empty() && !options.has("I r no-run-if-empty") {
            batches.push(Vec::new());
        }
        let mut status = 0;
        for batch in batches {
            self.count_command().await?;
            let args: Vec<String> = match options.value("I") {
                Some(mark) => {
                    let line = batch.join(" ");
                    let marks: usize =
                        command.iter().map(|arg| arg.matches(mark).take(MARKS_MAX).count()).sum();
                    let len = marks.saturating_mul(line.len());
                    self.spend(len).and_then(|()| within_limit(len))?;
                    command.iter().map(|arg| arg.replacen(mark, &line, MARKS_MAX)).collect()
                }
                None => command.iter().cloned().chain(batch).collect(),
            };
            if self.program(&args).await? > 0 {
                status = XARGS_FAILED;
            }
        }
        Ok(status)
    }
}

impl<H: Host> Longer for H {}

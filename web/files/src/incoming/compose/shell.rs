//! As much of a shell as the commands of containers need to write a configuration.
//!
//! A Sentinel must be able to write its file, so few people mount one. They make it with `echo`, `printf`, `cat`, `cp` and `sed` before the server
//! starts. Nothing is executed here: these commands work on texts in memory, and all others do nothing. Conditions and loops are not evaluated; each
//! command counts once.

use super::super::words;
use super::variables::Variables;
use std::collections::{BTreeMap, VecDeque};

/// How long a text may get, in bytes, and how many commands are read.
const LEN_MAX: usize = 1 << 20;
const COMMANDS_MAX: usize = 1000;
/// Words that stand before a command.
const BEFORE: [&str; 9] = ["if", "then", "else", "elif", "while", "until", "do", "!", "exec"];

/// What is left of a script.
struct Text(VecDeque<char>);

impl Text {
    fn of(text: &str) -> Text {
        Text(text.chars().take(LEN_MAX).collect())
    }

    fn peek(&self) -> Option<&char> {
        self.0.front()
    }

    fn next_if(&mut self, fits: impl Fn(&char) -> bool) -> Option<char> {
        self.peek().filter(|c| fits(c))?;
        self.next()
    }

    fn next_if_eq(&mut self, wanted: &char) -> Option<char> {
        self.next_if(|c| c == wanted)
    }

    fn line(&mut self) -> String {
        self.take_while(|c| *c != '\n').collect()
    }
}

impl Iterator for Text {
    type Item = char;

    fn next(&mut self) -> Option<char> {
        self.0.pop_front()
    }
}

/// Gives the text of a file that is mounted.
type Mounted<'a> = &'a dyn Fn(&str) -> Option<String>;

/// The variables and files of a container.
#[derive(Default)]
pub(super) struct Shell<'a> {
    pub variables: BTreeMap<String, String>,
    /// What commands have written, by path.
    pub files: BTreeMap<String, String>,
    pub mounted: Option<Mounted<'a>>,
    /// Whether a command looked up the address of a host. Its name stands in the place of the address.
    pub has_looked_up: bool,
}

/// A command with its redirections.
#[derive(Default)]
struct Simple {
    words: Vec<String>,
    input: Option<String>,
    /// The path, and whether the output goes to its end.
    output: Option<(String, bool)>,
    is_piped: bool,
}

impl Shell<'_> {
    /// The text of a file of the container.
    pub fn read(&self, path: &str) -> Option<String> {
        self.files.get(path).cloned().or_else(|| self.mounted?(path))
    }

    /// Goes through a script. Gives the words of its commands, with `;` after each.
    pub fn run(&mut self, script: &str) -> Vec<String> {
        let (mut text, mut all) = (Text::of(script), Vec::new());
        let (mut piped, mut group) = (None, String::new());
        for _ in 0..COMMANDS_MAX {
            if text.peek().is_none() {
                break;
            }
            let Simple { words, input, output, is_piped } = self.command(&mut text);
            let mut words: Vec<String> =
                words.into_iter().skip_while(|word| BEFORE.contains(&word.as_str())).collect();
            if words.first().is_some_and(|word| word == "{") {
                group.clear();
                words.remove(0);
            }
            let printed = match words.first().map(String::as_str) {
                Some("}") => Some(std::mem::take(&mut group)),
                _ => self.carry_out(&words, input.or(piped.take())),
            };
            match (output, printed) {
                (Some((path, append)), Some(printed)) => self.write(&path, &printed, append),
                (None, printed) if is_piped => piped = printed,
                (None, Some(printed)) if group.len() < LEN_MAX => group.push_str(&printed),
                _ => {}
            }
            if !words.is_empty() {
                all.extend(words.into_iter().chain([";".to_owned()]));
            }
        }
        all
    }

    fn write(&mut self, path: &str, text: &str, append: bool) {
        let before = if append { self.read(path).unwrap_or_default() } else { String::new() };
        if before.len() + text.len() <= LEN_MAX {
            self.files.insert(path.to_owned(), before + text);
        }
    }

    /// What a command prints; `None` if that is not known.
    fn carry_out(&mut self, words: &[String], input: Option<String>) -> Option<String> {
        let (program, args) = words.split_first()?;
        let has = |option: &str| args.iter().any(|arg| arg == option);
        let plain: Vec<&String> = args.iter().filter(|arg| !arg.starts_with('-')).collect();
        match (words::file_name(program), plain.as_slice()) {
            ("echo", _) => {
                let said = args.iter().skip_while(|arg| ["-e", "-n"].contains(&arg.as_str()));
                // The sh of Debian's images takes escapes without -e.
                let said = unescaped(&said.cloned().collect::<Vec<_>>().join(" "));
                Some(if has("-n") { said } else { said + "\n" })
            }
            ("printf", _) => Some(printf(args.first()?, &args[1..])),
            ("cat", []) => input,
            ("cat", paths) => paths.iter().take(8).map(|path| self.read(path)).collect(),
            ("envsubst", _) => Some(self.fill(&input?)),
            ("tee", [path]) => input.inspect(|text| self.write(path, text, has("-a"))),
            ("cp" | "mv", [from, to]) => {
                let to =
                    if to.ends_with('/') { format!("{to}{}", words::file_name(from)) } else { (*to).clone() };
                self.write(&to, &self.read(from)?, false);
                None
            }
            ("sed", plain) => {
                let scripts = args.iter().filter(|arg| *arg == "-e").count().max(1);
                let (scripts, paths) = plain.split_at_checked(scripts)?;
                let text = paths.first().map_or(input, |path| self.read(path))?;
                let text = scripts.iter().fold(text, |text, script| substituted(text, script));
                if !has("-i") {
                    return Some(text);
                }
                self.write(paths.first()?, &text, false);
                None
            }
            _ => {
                let assignments = words.iter().skip(usize::from(program == "export"));
                for (name, value) in assignments.map_while(|word| word.split_once('=')) {
                    self.variables.insert(name.to_owned(), value.to_owned());
                }
                None
            }
        }
    }

    /// A text with the variables and the output of commands in it.
    pub fn fill(&mut self, text: &str) -> String {
        let (mut text, mut out) = (Text::of(text), String::new());
        while let Some(c) = text.next().filter(|_| out.len() < LEN_MAX) {
            match c {
                '\\' if text.peek() == Some(&'$') => out.extend(text.next()),
                '$' => out.push_str(&self.expansion(&mut text)),
                c => out.push(c),
            }
        }
        out
    }

    /// What follows a `$`. What is not known stays as it is written: the image may set it.
    fn expansion(&mut self, text: &mut Text) -> String {
        let Some(open) = text.next_if(|c| "({".contains(*c)) else {
            let name: String =
                std::iter::from_fn(|| text.next_if(|c| c.is_ascii_alphanumeric() || *c == '_')).collect();
            return self.variables.get(&name).cloned().unwrap_or_else(|| format!("${name}"));
        };
        let (close, mut depth) = (if open == '(' { ')' } else { '}' }, 1);
        let is_inside = |c: &char| {
            depth += i32::from(*c == open) - i32::from(*c == close);
            depth > 0
        };
        let inside: String = text.by_ref().take_while(is_inside).collect();
        let written = format!("${open}{inside}{close}");
        if open == '{' {
            let mut variables = Variables::new(self.variables.clone());
            let value = variables.fill(&written);
            return if variables.unset.is_empty() { value } else { written };
        }
        let words: Vec<&str> = inside.split([' ', '|']).filter(|word| !word.is_empty()).collect();
        match words.as_slice() {
            ["getent", _, host, ..] | ["dig", "+short", host, ..] => {
                self.has_looked_up = true;
                Variables::new(self.variables.clone()).fill(host.trim_matches(['"', '\'']))
            }
            ["cat", path] => self.read(path).map_or(written, |text| text.trim_end().to_owned()),
            _ => written,
        }
    }

    /// Reads one command, and the sign that ends it.
    fn command(&mut self, text: &mut Text) -> Simple {
        let mut command = Simple::default();
        while let Some(&c) = text.peek() {
            if !" \t\n;&|()<>#".contains(c) {
                command.words.extend(self.word(text));
                continue;
            }
            text.next();
            match c {
                ' ' | '\t' => {}
                '#' => while text.next_if(|c| *c != '\n').is_some() {},
                '(' => command.words.push("{".into()),
                ')' if command.words.is_empty() => command.words.push("}".into()),
                '>' => {
                    let is_errors = command.words.pop_if(|word| word == "2").is_some();
                    let append = text.next_if_eq(&'>').is_some();
                    let is_stream = text.next_if_eq(&'&').is_some();
                    let path = self.word(text).filter(|_| !is_errors && !is_stream);
                    command.output = path.map(|path| (path, append)).or(command.output);
                }
                '<' if text.next_if_eq(&'<').is_some() => command.input = self.here_document(text),
                '<' => command.input = self.word(text).and_then(|path| self.read(&path)),
                ')' => {
                    // The group's end is a command of its own, with the redirection that follows.
                    text.0.push_front(c);
                    break;
                }
                _ => {
                    command.is_piped = text.next_if(|next| *next == c && c != '\n').is_none() && c == '|';
                    break;
                }
            }
        }
        command
    }

    /// Reads a word, without its quotes.
    fn word(&mut self, text: &mut Text) -> Option<String> {
        while text.next_if(|c| " \t".contains(*c)).is_some() {}
        let (mut word, mut is_quoted) = (String::new(), false);
        while let Some(c) = text.next_if(|c| !" \t\n;&|()<>".contains(*c)) {
            is_quoted |= c == '\'' || c == '"';
            match c {
                '\'' => word.extend(text.by_ref().take_while(|c| *c != '\'')),
                '"' => {
                    while let Some(c) = text.next().filter(|c| *c != '"' && word.len() < LEN_MAX) {
                        match c {
                            '\\' => word.push(text.next_if(|c| "\"\\$`".contains(*c)).unwrap_or(c)),
                            '$' => word.push_str(&self.expansion(text)),
                            c => word.push(c),
                        }
                    }
                }
                '\\' => word.extend(text.next().filter(|c| *c != '\n')),
                '$' if word.len() < LEN_MAX => word.push_str(&self.expansion(text)),
                c => word.push(c),
            }
        }
        (is_quoted || !word.is_empty()).then_some(word)
    }

    /// Reads what follows `<<`: the word that ends the document, and the lines after the present one.
    fn here_document(&mut self, text: &mut Text) -> Option<String> {
        while text.next_if(|c| "- ".contains(*c)).is_some() {}
        let is_literal = text.peek().is_some_and(|c| "'\"\\".contains(*c));
        let end = self.word(text)?;
        let (rest, mut body) = (text.line(), String::new());
        while text.peek().is_some() {
            match text.line() {
                line if line.trim() == end => break,
                line => body.extend([line.as_str(), "\n"]),
            }
        }
        rest.chars().chain(['\n']).rev().for_each(|c| text.0.push_front(c));
        Some(if is_literal { body } else { self.fill(&body) })
    }
}

fn unescaped(text: &str) -> String {
    text.replace("\\n", "\n").replace("\\t", "\t")
}

/// The format is used again until no argument is left.
fn printf(format: &str, args: &[String]) -> String {
    let format = unescaped(format).replace("%d", "%s").replace("%b", "%s");
    let (mut args, mut out) = (args.iter().peekable(), String::new());
    loop {
        for (at, part) in format.split("%s").enumerate() {
            out.extend((at > 0).then(|| args.next().map_or("", String::as_str)));
            out.push_str(part);
        }
        if args.peek().is_none() || !format.contains("%s") || out.len() > LEN_MAX {
            return out;
        }
    }
}

/// A text after sed's `s/PLACEHOLDER/value/`. The pattern is taken as plain text, so a real expression changes nothing.
fn substituted(mut text: String, script: &str) -> String {
    for command in script.split(';') {
        let Some(sign) = command.trim().strip_prefix('s').and_then(|rest| rest.chars().next()) else {
            continue;
        };
        if let [_, from, to, _] = command.split(sign).collect::<Vec<_>>()[..]
            && !from.is_empty()
        {
            let from = from.replace('\\', "");
            if text.matches(&from).count() * to.len() < LEN_MAX.saturating_sub(text.len()) {
                text = text.replace(&from, to);
            }
        }
    }
    text
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_way_to_write_a_file_gives_the_same_text() {
        for script in [
            r#"echo "port 1" > /f && echo "quorum $Q" >> /f"#,
            r#"echo -e 'port 1\nquorum 2' >/f 2>&1; sleep 1"#,
            r#"printf '%s\n' 'port 1' "quorum ${NONE:-2}" | tee /f > /dev/null"#,
            "cat > /f <<EOF\nport 1\nquorum ${Q}\nEOF\nrun /f",
            "cat <<-'END' | tee /f && run\nport 1\nquorum 2\n  END\n",
            "{ echo port 1; echo quorum 2; } > /f # both",
            "(echo port 1; echo quorum 2) > /f",
            r#"if [ ! -f /f ]; then cp /template /f; fi; sed -i "s/\$Q/$Q/g" /f"#,
            "envsubst < /template > /f",
            "export N=2; sed -e \"s|\\$Q|$N|\" \\\n /template > /f",
        ] {
            let mounted = |path: &str| (path == "/template").then(|| "port 1\nquorum $Q\n".to_owned());
            let variables = [("Q".to_owned(), "2".to_owned())].into();
            let mut shell = Shell { variables, mounted: Some(&mounted), ..Shell::default() };
            shell.run(script);
            assert_eq!(shell.read("/f").as_deref(), Some("port 1\nquorum 2\n"), "{script}");
        }
    }

    proptest::proptest! {
        #[test]
        fn any_script_ends(script in r#"(echo|cat|sed|printf|[ \n;&|(){}<>#$'"\\a=é/s-]){0,60}"#) {
            Shell::default().run(&script);
        }
    }
}

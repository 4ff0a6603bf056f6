//! GNU `sed` with the commands `s`, `p`, `d`, `a`, `i` and `c`.

mod replacement;

use super::escapes::sed_escape;
use super::options::Options;
use super::pattern::{lines, regex};
use super::posix::{Tool, set, translated};
use super::{Host, Run, within_limit};
use regex_lite::Regex;
use replacement::Replacement;

/// Which lines a command is for.
enum Address {
    All,
    Number(usize),
    Last,
    Like(Regex),
}

enum Edit {
    Print,
    Delete,
    /// `a`, `i` and `c`, each with its text and a line end.
    Append(String),
    Insert(String),
    Change(String),
    Replace {
        old: Regex,
        new: Replacement,
        everywhere: bool,
        prints: bool,
    },
}

/// Arguments with `-Ei.bak` as `-E --in-place=.bak`. All that follows the `i` is the suffix of a copy, also in `-ie` and `-ir`.
pub fn with_long_suffix(args: &[String]) -> Vec<String> {
    let split = |arg: &String| match arg.strip_prefix('-').and_then(|letters| letters.split_once('i')) {
        Some((flags, suffix)) if flags.chars().all(|c| "Enrsuz".contains(c)) => {
            flags.chars().map(|flag| format!("-{flag}")).chain([format!("--in-place={suffix}")]).collect()
        }
        _ => vec![arg.clone()],
    };
    args.iter().flat_map(split).collect()
}

/// Where `sed -i.bak` keeps a file as it was.
pub fn backup_path(options: &Options<'_>, path: &str) -> Option<String> {
    options.value("in-place").filter(|suffix| !suffix.is_empty()).map(|suffix| format!("{path}{suffix}"))
}

/// A pattern up to its delimiter, and what follows the delimiter. One in a set or after a backslash does not count.
fn pattern(text: &str, delimiter: char) -> Option<(String, &str)> {
    let (mut inside, mut chars) = (String::new(), text.chars());
    loop {
        match chars.next().filter(|c| *c != '\n')? {
            c if c == delimiter => return Some((inside, chars.as_str())),
            '\\' => match chars.next()? {
                c if c == delimiter => inside.push(c),
                c => inside.extend(['\\', c]),
            },
            '[' => {
                let (all, rest) = (chars.as_str(), set(chars.as_str(), Tool::Sed)?.1);
                inside.extend(["[", &all[..all.len() - rest.len()]]);
                chars = rest.chars();
            }
            c => inside.push(c),
        }
    }
}

/// The lines that follow `a`, `i` or `c`, and the rest of the script. A backslash at the end of a line announces another one.
fn added_lines(script: &str) -> Option<(String, &str)> {
    let script = script.trim_start_matches([' ', '\t']);
    let mut rest = match script.strip_prefix('\\') {
        // `$a\` only ends the last line.
        Some("") => return Some((String::new(), "")),
        Some(rest) => rest.strip_prefix('\n').unwrap_or(rest),
        None if script.is_empty() => return None,
        None => script,
    };
    let mut text = String::new();
    while let Some(c) = rest.chars().next().filter(|c| *c != '\n') {
        let after = &rest[c.len_utf8()..];
        let (c, after) = if c == '\\' { sed_escape(after)? } else { (c, after) };
        text.push(c);
        rest = after;
    }
    Some((text + "\n", rest))
}

/// Reads one command; gives what follows it too.
fn command(script: &str, is_extended: bool) -> Option<(Address, Edit, &str)> {
    let compile = |pattern: &str, ignores_case| {
        let source = translated(pattern, Tool::Sed, is_extended).ok().filter(|source| !source.is_empty())?;
        regex(&source, ignores_case).ok()
    };
    let digits = script.len() - script.trim_start_matches(|c: char| c.is_ascii_digit()).len();
    let (address, rest) = match script.chars().next()? {
        '/' => pattern(&script[1..], '/')
            .and_then(|(pattern, rest)| Some((Address::Like(compile(&pattern, false)?), rest)))?,
        '$' => (Address::Last, &script[1..]),
        _ if digits > 0 => {
            (Address::Number(script[..digits].parse().ok().filter(|&n| n > 0)?), &script[digits..])
        }
        _ => (Address::All, script),
    };
    let mut chars = rest.trim_start().chars();
    let (edit, rest) = match chars.next()? {
        'p' => (Edit::Print, chars.as_str()),
        'd' => (Edit::Delete, chars.as_str()),
        'a' => added_lines(chars.as_str()).map(|(text, rest)| (Edit::Append(text), rest))?,
        'i' => added_lines(chars.as_str()).map(|(text, rest)| (Edit::Insert(text), rest))?,
        'c' => added_lines(chars.as_str()).map(|(text, rest)| (Edit::Change(text), rest))?,
        's' => {
            let delimiter = chars.next()?;
            let (source, after) = pattern(chars.as_str(), delimiter)?;
            // An empty pattern is the last one that was used.
            let old = match &address {
                Address::Like(last) if source.is_empty() => last.clone(),
                _ => compile(&source, false)?,
            };
            let (new, rest) = Replacement::read(after, delimiter, &old)?;
            let (flags, rest) = rest.split_at(rest.find(|c| !"gpiI ".contains(c)).unwrap_or(rest.len()));
            let old = if flags.contains(['i', 'I']) { compile(&source, true)? } else { old };
            (Edit::Replace { old, new, everywhere: flags.contains('g'), prints: flags.contains('p') }, rest)
        }
        _ => return None,
    };
    let rest = rest.trim_start_matches([' ', '\t']);
    (rest.is_empty() || rest.starts_with([';', '\n'])).then_some((address, edit, rest))
}

/// What sed has printed.
#[derive(Default)]
struct Output {
    text: String,
    /// The last line of the input had no end. It gets one if more follows.
    is_open: bool,
}

impl Output {
    fn write(&mut self, text: &str) {
        self.text.extend([if std::mem::take(&mut self.is_open) { "\n" } else { "" }, text]);
    }

    fn line(&mut self, line: &str, has_end: bool) {
        self.write(line);
        self.text.extend(has_end.then_some('\n'));
        self.is_open = !has_end;
    }
}

/// What sed prints, or else what the host makes of a script that is not understood. Also gives whether it was understood.
pub fn sed_or_part(
    host: &mut impl Host,
    options: &Options<'_>,
    scripts: &[&str],
    input: &str,
) -> Run<(String, bool)> {
    match sed(options, scripts, input) {
        Ok(output) => Ok((output, true)),
        Err(why) => Ok((host.sed_in_part(options, scripts, input)?.ok_or(why)?, false)),
    }
}

/// What sed prints.
pub fn sed(options: &Options<'_>, scripts: &[&str], input: &str) -> Run<String> {
    options.only("sed", "e expression n quiet silent E r regexp-extended in-place u follow-symlinks")?;
    let (script, mut commands) = (scripts.join("\n"), Vec::new());
    let between = [';', '\n', ' ', '\t'];
    let mut rest = script.trim_start_matches(between);
    while !rest.is_empty() {
        let read = command(rest, options.has("E r regexp-extended"));
        let (address, edit, after) = read.ok_or("This script for `sed` is not understood. The check knows `s/old/new/`, `/pattern/d` and `-n 2p`.")?;
        commands.push((address, edit));
        rest = after.trim_start_matches(between);
    }
    let (count, mut out, is_quiet) = (lines(input).count(), Output::default(), options.has("n quiet silent"));
    for (number, line) in (1..).zip(lines(input)) {
        let (mut line, mut below, mut is_kept) = (line.to_owned(), None::<String>, !is_quiet);
        let has_end = number < count || input.ends_with('\n');
        for (address, edit) in &commands {
            let fits = match address {
                Address::All => true,
                Address::Number(wanted) => number == *wanted,
                Address::Last => number == count,
                Address::Like(pattern) => pattern.is_match(&line),
            };
            match edit {
                Edit::Print if fits => out.line(&line, has_end),
                Edit::Append(text) if fits => below.get_or_insert_default().push_str(text),
                Edit::Insert(text) if fits => out.write(text),
                Edit::Delete | Edit::Change(_) if fits => {
                    if let Edit::Change(text) = edit {
                        out.write(text);
                    }
                    is_kept = false;
                    break;
                }
                Edit::Replace { old, new, everywhere, prints } if fits && old.is_match(&line) => {
                    line = new.apply(old, &line, *everywhere)?;
                    if *prints {
                        out.line(&line, has_end);
                    }
                }
                _ => {}
            }
            within_limit(out.text.len() + line.len() + below.as_ref().map_or(0, String::len))?;
        }
        if is_kept {
            out.line(&line, has_end);
        }
        if let Some(text) = below {
            out.write(&text);
        }
    }
    Ok(out.text)
}

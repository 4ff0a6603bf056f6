//! `sed` with the commands `s`, `p`, `d`, `a`, `i` and `c`.

use super::escapes::{Escapes, unescaped};
use super::options::Options;
use super::pattern::{extended, lines, regex};
use super::{Host, Run, within_limit};
use regex_lite::Regex;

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
        new: String,
        everywhere: bool,
        prints: bool,
    },
}

/// The text up to a delimiter that has no backslash before it, and what follows the delimiter.
pub fn delimited(text: &str, delimiter: char) -> Option<(String, &str)> {
    let (mut inside, mut chars) = (String::new(), text.chars());
    loop {
        match chars.next()? {
            c if c == delimiter => return Some((inside, chars.as_str())),
            '\\' => match chars.next()? {
                c if c == delimiter => inside.push(c),
                c => inside.extend(['\\', c]),
            },
            c => inside.push(c),
        }
    }
}

/// sed's replacement as regex-lite takes it.
fn replacement(text: &str) -> String {
    let (mut out, mut chars) = (String::new(), text.chars());
    while let Some(c) = chars.next() {
        match (c, if c == '\\' { chars.next() } else { None }) {
            ('&', _) => out += "${0}",
            ('$', _) | (_, Some('$')) => out += "$$",
            (_, Some('n')) => out.push('\n'),
            (_, Some('t')) => out.push('\t'),
            (_, Some(digit @ '0'..='9')) => out += &format!("${{{digit}}}"),
            (c, escaped) => out.push(escaped.unwrap_or(c)),
        }
    }
    out
}

/// Reads one command; gives what follows it too.
fn command(script: &str, is_extended: bool) -> Option<(Address, Edit, &str)> {
    let compile = |pattern: &str, ignores_case| {
        regex(&if is_extended { pattern.to_owned() } else { extended(pattern) }, ignores_case).ok()
    };
    let digits = script.len() - script.trim_start_matches(|c: char| c.is_ascii_digit()).len();
    let (address, rest) = match script.chars().next()? {
        '/' => delimited(&script[1..], '/')
            .and_then(|(pattern, rest)| Some((Address::Like(compile(&pattern, false)?), rest)))?,
        '$' => (Address::Last, &script[1..]),
        _ if digits > 0 => (Address::Number(script[..digits].parse().ok()?), &script[digits..]),
        _ => (Address::All, script),
    };
    let mut chars = rest.trim_start().chars();
    match chars.next()? {
        'p' => Some((address, Edit::Print, chars.as_str())),
        'd' => Some((address, Edit::Delete, chars.as_str())),
        letter @ ('a' | 'i' | 'c') => {
            let text = chars.as_str().trim_start_matches(' ');
            let text = text.strip_prefix("\\\n").or(text.strip_prefix('\\')).unwrap_or(text);
            let (text, rest) = text.split_at(text.find('\n').unwrap_or(text.len()));
            let edit = match letter {
                'a' => Edit::Append,
                'i' => Edit::Insert,
                _ => Edit::Change,
            };
            Some((address, edit(unescaped(text, Escapes::C).replace("\\/", "/") + "\n"), rest))
        }
        's' => {
            let delimiter = chars.next()?;
            let (old, rest) = delimited(chars.as_str(), delimiter)?;
            let (new, rest) = delimited(rest, delimiter)?;
            let (flags, rest) = rest.split_at(rest.find(|c| !"gpiI".contains(c)).unwrap_or(rest.len()));
            let (old, new) = (compile(&old, flags.contains(['i', 'I']))?, replacement(&new));
            Some((
                address,
                Edit::Replace { old, new, everywhere: flags.contains('g'), prints: flags.contains('p') },
                rest,
            ))
        }
        _ => None,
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
    let (script, mut commands) = (scripts.join("\n"), Vec::new());
    let mut rest = script.trim();
    while !rest.is_empty() {
        let read = command(rest, options.has("E r regexp-extended"))
            .filter(|(.., after)| after.is_empty() || after.starts_with([';', '\n', ' ']));
        let (address, edit, after) = read.ok_or("This script for `sed` is not understood. The check knows `s/old/new/`, `/pattern/d` and `-n 2p`.")?;
        commands.push((address, edit));
        rest = after.trim_start_matches([';', '\n', ' ']);
    }
    let (count, mut out) = (lines(input).count(), String::new());
    for (number, line) in (1..).zip(lines(input)) {
        let (mut line, mut below, mut is_kept) = (line.to_owned(), String::new(), !options.has("n"));
        for (address, edit) in &commands {
            let fits = match address {
                Address::All => true,
                Address::Number(wanted) => number == *wanted,
                Address::Last => number == count,
                Address::Like(pattern) => pattern.is_match(&line),
            };
            match edit {
                Edit::Print if fits => out += &format!("{line}\n"),
                Edit::Append(text) if fits => below += text,
                Edit::Insert(text) if fits => out += text,
                Edit::Delete | Edit::Change(_) if fits => {
                    out += if let Edit::Change(text) = edit { text } else { "" };
                    is_kept = false;
                    break;
                }
                Edit::Replace { old, new, everywhere, prints } if fits && old.is_match(&line) => {
                    let each = new.len() + new.matches('$').count().saturating_mul(line.len());
                    within_limit(if *everywhere {
                        old.find_iter(&line).count().saturating_mul(each)
                    } else {
                        each
                    })?;
                    line = old.replacen(&line, usize::from(!everywhere), new.as_str()).into_owned();
                    out += &if *prints { format!("{line}\n") } else { String::new() };
                }
                _ => {}
            }
            within_limit(out.len() + line.len() + below.len())?;
        }
        if is_kept {
            let has_end = number < count || input.ends_with('\n') || !below.is_empty();
            out.extend([line.as_str(), if has_end { "\n" } else { "" }]);
        }
        out += &below;
    }
    Ok(out)
}

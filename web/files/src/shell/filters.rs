//! The programs that stand in pipes, with their usual options.

use super::escapes::{Escapes, unescaped};
use super::options::Options;
use super::pattern::{lines, regex};
use super::posix::{Tool, either, translated};
use super::sed::with_long_suffix;
use super::sort::sort;
use super::{Host, Run, awk, sed_or_part, within_limit};

/// Their names.
pub const FILTERS: [&str; 16] = [
    "awk", "cat", "column", "cut", "egrep", "grep", "head", "less", "more", "sed", "sort", "tail", "tee",
    "tr", "uniq", "wc",
];

/// Lines as a text.
pub fn joined<S: AsRef<str>>(lines: impl IntoIterator<Item = S>) -> String {
    lines.into_iter().fold(String::new(), |text, line| text + line.as_ref() + "\n")
}

/// The output, and whether a line was found. The name of a `file` stands before each line.
fn grep(
    options: &Options<'_>,
    patterns: &[&str],
    is_extended: bool,
    input: &str,
    file: Option<&str>,
) -> Run<(String, bool)> {
    options.only("grep", "e m A B q v c i E F w x o s a h color quiet")?;
    let one = |pattern: &str| match options.has("F") {
        true => Ok(regex_lite::escape(pattern)),
        false => translated(pattern, Tool::Grep, is_extended || options.has("E")),
    };
    let (before, after) = if options.has("x") {
        ("^", "$")
    } else if options.has("w") {
        ("\\b", "\\b")
    } else {
        ("", "")
    };
    let any =
        either(patterns.iter().flat_map(|pattern| pattern.split('\n')).map(one).collect::<Result<_, _>>()?);
    let pattern = regex(&format!("{before}(?:{any}){after}"), options.has("i"))?;
    let all: Vec<&str> = lines(input).collect();
    let found = (0..all.len()).filter(|&at| pattern.is_match(all[at]) != options.has("v"));
    let found: Vec<usize> = found.take(options.number("m")?.unwrap_or(usize::MAX)).collect();
    let (above, below) = (options.number("B")?.unwrap_or(0), options.number("A")?.unwrap_or(0));
    let is_shown = |at: &usize| {
        found
            .get(found.partition_point(|hit| hit.saturating_add(below) < *at))
            .is_some_and(|hit| hit.saturating_sub(above) <= *at)
    };
    within_limit(file.map_or(0, str::len).saturating_mul(if options.has("o") {
        input.len()
    } else {
        all.len()
    }))?;
    let named =
        |text: &str, sign: char| file.map_or_else(|| text.to_owned(), |file| format!("{file}{sign}{text}"));
    let with_context = |at: usize| {
        let is_apart = options.has("A B") && at > found[0] && !is_shown(&(at - 1));
        let line = named(all[at], if found.binary_search(&at).is_ok() { ':' } else { '-' });
        if is_apart { format!("--\n{line}") } else { line }
    };
    let output = match () {
        () if options.has("q quiet") => String::new(),
        () if options.has("c") => joined([named(&found.len().to_string(), ':')]),
        () if options.has("o") => {
            let hits = found.iter().flat_map(|&at| pattern.find_iter(all[at])).filter(|hit| !hit.is_empty());
            joined(hits.map(|hit| named(hit.as_str(), ':')))
        }
        () => joined((0..all.len()).filter(is_shown).map(with_context)),
    };
    Ok((output, !found.is_empty()))
}

fn cut(options: &Options<'_>, input: &str) -> Result<String, String> {
    options.only("cut", "d f c")?;
    let range = |text: &str| {
        let (from, to) = text.split_once('-').unwrap_or((text, text));
        let bound = |text: &str, open: usize| if text.is_empty() { Some(open) } else { text.parse().ok() };
        Some(bound(from, 1)?..=bound(to, usize::MAX)?)
    };
    let ranges: Option<Vec<_>> = options.value("f c").and_then(|list| list.split(',').map(range).collect());
    let ranges = ranges.ok_or("Write `cut -d: -f2` or `cut -c1-8`.")?;
    let is_wanted = |at: usize| ranges.iter().any(|range| range.contains(&(at + 1)));
    let separator = options.value("d").filter(|separator| !separator.is_empty()).unwrap_or("\t");
    Ok(joined(lines(input).map(|line| {
        match () {
            () if options.has("c") => {
                line.chars().enumerate().filter(|(at, _)| is_wanted(*at)).map(|(_, c)| c).collect()
            }
            () if !line.contains(separator) => line.to_owned(),
            () => line
                .split(separator)
                .enumerate()
                .filter(|(at, _)| is_wanted(*at))
                .map(|(_, field)| field)
                .collect::<Vec<_>>()
                .join(separator),
        }
    })))
}

/// The characters that a set of `tr` stands for.
fn characters(set: &str) -> Vec<char> {
    let classes = [
        ("[:space:]", " \t\r\n"),
        ("[:blank:]", " \t"),
        ("[:upper:]", "A-Z"),
        ("[:lower:]", "a-z"),
        ("[:digit:]", "0-9"),
        ("[:cntrl:]", "\0-\x1f"),
        ("[:print:]", " -~"),
        ("[:graph:]", "!-~"),
        ("[:alpha:]", "A-Za-z"),
        ("[:alnum:]", "0-9A-Za-z"),
        ("[:xdigit:]", "0-9A-Fa-f"),
        ("[:punct:]", "!-/:-@[-`{-~"),
    ];
    let set: Vec<char> = classes
        .iter()
        .fold(unescaped(set, Escapes::C), |set, (class, chars)| set.replace(class, chars))
        .chars()
        .take(256)
        .collect();
    let (mut all, mut rest) = (Vec::new(), &set[..]);
    loop {
        rest = match rest {
            [from, '-', to, rest @ ..] if to.is_ascii() => {
                all.extend(*from..=*to);
                rest
            }
            [c, rest @ ..] => {
                all.push(*c);
                rest
            }
            [] => return all,
        };
    }
}

fn tr(options: &Options<'_>, input: &str) -> Result<String, String> {
    options.only("tr", "d s c")?;
    let set = |at: usize| options.rest.get(at).map(|set| characters(set)).unwrap_or_default();
    let (from, to) = (set(0), set(1));
    let changed = input.chars().filter_map(|c| {
        let at = from.iter().position(|other| *other == c);
        match if options.has("c") { at.is_none().then_some(usize::MAX) } else { at } {
            Some(_) if options.has("d") => None,
            Some(at) => Some(to.get(at).or(to.last()).copied().unwrap_or(c)),
            None => Some(c),
        }
    });
    let mut chars: Vec<char> = changed.collect();
    chars.dedup_by(|a, b| options.has("s") && a == b && if to.is_empty() { &from } else { &to }.contains(a));
    Ok(chars.into_iter().collect())
}

/// The programs that need only their options and their input.
fn plain(name: &str, options: &Options<'_>, input: &str) -> Result<String, String> {
    let all: Vec<&str> = lines(input).collect();
    match name {
        "cut" => cut(options, input),
        "tr" => tr(options, input),
        "sort" => sort(options, input),
        "head" | "tail" => {
            options.only(name, "n")?;
            let count = options.number("n")?.unwrap_or(10);
            let from_start = options.value("n").is_some_and(|count| count.starts_with('+'));
            let skipped = if from_start { count.saturating_sub(1) } else { all.len().saturating_sub(count) };
            Ok(if name == "head" { joined(all.iter().take(count)) } else { joined(all.iter().skip(skipped)) })
        }
        "uniq" => {
            options.only(name, "c")?;
            let one = |same: &[&str]| {
                if options.has("c") { format!("{:7} {}", same.len(), same[0]) } else { same[0].to_owned() }
            };
            Ok(joined(all.chunk_by(|a, b| a == b).map(one)))
        }
        "wc" => {
            let counts = [
                ("l", input.matches('\n').count()),
                ("w", input.split_whitespace().count()),
                ("c", input.len()),
            ];
            let mut asked = counts.into_iter().filter(|(option, _)| options.has(option));
            match (asked.next(), asked.next(), &options.rest[..]) {
                (Some((_, count)), None, []) => Ok(format!("{count}\n")),
                (Some((_, count)), None, [file]) => Ok(format!("{count} {file}\n")),
                _ => Err("Write `wc -l`, `wc -w` or `wc -c`, with one file at the most.".into()),
            }
        }
        _ => Ok(input.to_owned()),
    }
}

/// The text of these files, or the standard input if there are none; `None` if the host does not know it.
fn input_of(host: &mut impl Host, files: &[String]) -> Run<Option<String>> {
    let (mut text, standard) = (String::new(), ["-".to_owned()]);
    for file in if files.is_empty() { &standard } else { files } {
        let part = match file.as_str() {
            "-" | "/dev/stdin" => host.take_input(),
            _ if host.scope.emptied.as_ref() == Some(file) => Some(String::new()),
            _ => host.load(file)?,
        };
        let Some(part) = part else { return Ok(None) };
        text += &part;
        within_limit(text.len())?;
    }
    Ok(Some(text))
}

/// `grep` in several files, each on its own.
fn grep_each<H: Host>(
    host: &mut H,
    options: &Options<'_>,
    patterns: &[&str],
    is_extended: bool,
    files: &[String],
) -> Run {
    let mut status = 1;
    for file in files {
        let input = input_of(host, std::slice::from_ref(file))?;
        let Some(input) = input.filter(|input| !H::is_unknown(input) && !H::is_unknown(&patterns.concat()))
        else {
            return Ok(host.unknown());
        };
        let len = patterns.concat().len();
        host.spend(input.len().saturating_mul(len / 128 + 1).saturating_add(len))?;
        let (output, found) =
            grep(options, patterns, is_extended, &input, (!options.has("h")).then_some(file))?;
        host.print(&output)?;
        status = status.min(i32::from(!found));
    }
    Ok(status)
}

/// Runs one of [`FILTERS`].
pub fn filter<H: Host>(host: &mut H, name: &str, args: &[String]) -> Run {
    let valued = match name {
        "grep" | "egrep" => "e m A B",
        "awk" => "F v",
        "sed" => "e expression",
        "cut" => "d f c",
        "sort" => "k t",
        "head" | "tail" => "n",
        _ => "",
    };
    let args = if name == "sed" { with_long_suffix(args) } else { args.to_vec() };
    let options = Options::of(&args, valued);
    let mut scripts: Vec<&str> = options.values("e expression").collect();
    let has_script = matches!(name, "grep" | "egrep" | "awk" | "sed") && scripts.is_empty();
    scripts.extend(options.rest.first().filter(|_| has_script).map(String::as_str));
    let files = &options.rest[usize::from(has_script).min(options.rest.len())..];
    if name == "sed" && options.has("in-place") {
        return host.edit(&options, &scripts, files);
    }
    if matches!(name, "grep" | "egrep") && files.len() > 1 {
        return grep_each(host, &options, &scripts, name == "egrep", files);
    }
    // On the terminal it does not matter that `cat -n` has no numbers.
    if name == "cat" && host.is_captured() {
        options.only(name, "u")?;
    }
    // The log of `tail -f` is no file that anybody has to bring.
    if name == "tail" {
        options.only(name, "n")?;
    }
    let input = input_of(host, if matches!(name, "tr" | "tee") { &[] } else { files })?;
    if name == "tee" {
        for file in files {
            host.save(file, input.as_deref().unwrap_or_default(), options.has("a append"), input.is_some())?;
        }
    }
    // Only some programs leave a value that is not known as it is.
    let keeps_unknown =
        matches!(name, "cat" | "tee" | "sed") || (name == "tr" && !args.concat().contains(['$', '(', '[']));
    let is_known = |input: &String| keeps_unknown || !(H::is_unknown(input) || H::is_unknown(&args.concat()));
    let Some(input) = input.filter(is_known) else { return Ok(host.unknown()) };
    host.spend(input.len().saturating_mul(scripts.concat().len() / 128 + 1))?;
    let output = match name {
        "grep" | "egrep" => {
            let (output, found) = grep(&options, &scripts, name == "egrep", &input, None)?;
            return host.print(&output).map(|_| i32::from(!found));
        }
        "awk" => awk::awk(&options, &scripts.concat(), &input)?,
        "sed" => {
            let (output, is_whole) = sed_or_part(host, &options, &scripts, &input)?;
            return host.print(&output).map(|status| if is_whole { status } else { host.unknown() });
        }
        _ => plain(name, &options, &input)?,
    };
    host.print(&output)
}

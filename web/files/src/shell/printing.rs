//! What `echo`, `printf` and `seq` print.

use super::{Run, few_enough, within_limit};

/// The widest field of `printf`, in characters.
const WIDTH_MAX: usize = 1000;

/// A text with `\n`, `\r` and `\t` as what they stand for.
pub fn unescaped(text: &str) -> String {
    let part = |part: &str| part.replace("\\n", "\n").replace("\\r", "\r").replace("\\t", "\t");
    text.split("\\\\").map(part).collect::<Vec<_>>().join("\\")
}

/// With `takes_escapes` it needs no `-e`.
pub fn echo(args: &[String], takes_escapes: bool) -> String {
    let flags = args.iter().take_while(|arg| matches!(arg.as_str(), "-n" | "-e" | "-ne" | "-en")).count();
    let has = |flag: char| args[..flags].iter().any(|arg| arg.contains(flag));
    let text = args[flags..].join(" ");
    (if takes_escapes || has('e') { unescaped(&text) } else { text }) + if has('n') { "" } else { "\n" }
}

/// A value as `%`, `flags` and `letter` ask for it. A text that is no number stays as it is.
fn field(flags: &str, letter: char, value: &str) -> Option<String> {
    let (width, precision) =
        flags.split_once('.').map_or((flags, None), |(width, digits)| (width, Some(digits)));
    let size = |digits: &str| {
        if digits.is_empty() { Some(0) } else { digits.parse().ok().filter(|&size| size <= WIDTH_MAX) }
    };
    let precision: Option<usize> = precision.map_or(Some(None), |digits| size(digits).map(Some))?;
    let number = if value.is_empty() { Some(0) } else { value.trim().parse::<i64>().ok() };
    let text = match (letter, number) {
        ('s', _) => value.chars().take(precision.unwrap_or(usize::MAX)).collect(),
        ('b', _) => unescaped(value),
        ('d' | 'i' | 'u' | 'g', Some(number)) => format!("{number:00$}", precision.unwrap_or(0)),
        ('x', Some(number)) => format!("{number:x}"),
        ('f', _) => value
            .parse::<f64>()
            .map_or(value.to_owned(), |number| format!("{number:.0$}", precision.unwrap_or(6))),
        ('d' | 'i' | 'u' | 'g' | 'x', None) => value.to_owned(),
        ('q', _) => value
            .chars()
            .flat_map(|c| {
                (!c.is_alphanumeric() && !"%+-./:=@_".contains(c)).then_some('\\').into_iter().chain([c])
            })
            .collect(),
        _ => return None,
    };
    let size = size(width.trim_start_matches('-'))?;
    Some(match width.chars().next() {
        Some('-') => format!("{text:<size$}"),
        Some('0') if letter != 's' => format!("{text:0>size$}"),
        _ => format!("{text:>size$}"),
    })
}

/// The format is used again until no value is left.
pub fn printf(format: &str, values: &[String]) -> Run<String> {
    let parts: Vec<String> = format.split("\\\\").map(|part| part.replace("\\\"", "\"")).collect();
    let (format, mut values, mut out) = (unescaped(&parts.join("\\\\")), values.iter(), String::new());
    loop {
        let (left, mut rest) = (values.len(), format.as_str());
        while let Some((before, after)) = rest.split_once('%') {
            out += before;
            let (flags, after) =
                after.split_at(after.find(|c: char| !"-.0123456789".contains(c)).unwrap_or(after.len()));
            let mut chars = after.chars();
            let text = match chars.next() {
                Some('%') => Some("%".to_owned()),
                letter => {
                    letter.and_then(|letter| field(flags, letter, values.next().map_or("", String::as_str)))
                }
            };
            out += &text.ok_or("This format of `printf` is not known here. Use `%s` and `%d`.")?;
            within_limit(out.len())?;
            rest = chars.as_str();
        }
        out += rest;
        within_limit(out.len())?;
        if values.len() == 0 || values.len() == left {
            return Ok(out);
        }
    }
}

/// `seq`, with `-f`, `-s` and `-w`.
pub fn seq(args: &[String]) -> Run<String> {
    const USAGE: &str = "Write `seq LAST`, `seq FIRST LAST` or `seq FIRST STEP LAST` with whole numbers.";
    let (mut format, mut between, mut is_even) = ("%g", "\n", false);
    let (mut numbers, mut args) = (Vec::new(), args.iter().map(String::as_str));
    while let Some(arg) = args.next() {
        match arg.split_at_checked(2) {
            Some(("-w", "")) => is_even = true,
            Some((option @ ("-f" | "-s"), value)) => {
                let value = if value.is_empty() { args.next().ok_or(USAGE)? } else { value };
                *if option == "-f" { &mut format } else { &mut between } = value;
            }
            _ => numbers.push(i64::from(arg.parse::<i32>().map_err(|_| USAGE)?)),
        }
    }
    let (first, step, last) = match numbers[..] {
        [last] => (1, 1, last),
        [first, last] => (first, 1, last),
        [first, step, last] if step != 0 => (first, step, last),
        _ => return Err(USAGE.into()),
    };
    let count = ((last - first + step) / step).max(0);
    few_enough(usize::try_from(count).unwrap_or(usize::MAX))?;
    let even = format!("%0{}g", first.max(last).to_string().len());
    let mut out = String::new();
    for n in 0..count {
        out += &printf(if is_even { &even } else { format }, &[(first + n * step).to_string()])?;
        out += if n + 1 < count { between } else { "\n" };
        within_limit(out.len())?;
    }
    Ok(out)
}

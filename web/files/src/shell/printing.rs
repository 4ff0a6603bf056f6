//! What `echo`, `printf` and `seq` print.

use super::escapes::{Escapes, unescaped};
use super::{Run, few_enough, within_limit};

/// The widest field of `printf`, in characters.
const WIDTH_MAX: usize = 1000;

/// With `takes_escapes` it needs no `-e`.
pub fn echo(args: &[String], takes_escapes: bool) -> String {
    let is_flags = |letters: &str| !letters.is_empty() && letters.chars().all(|c| "neE".contains(c));
    let count = args.iter().take_while(|arg| arg.strip_prefix('-').is_some_and(is_flags)).count();
    let flags = args[..count].concat();
    let text = args[count..].join(" ") + if flags.contains('n') { "" } else { "\n" };
    match flags.chars().rfind(|c| "eE".contains(*c)) {
        Some('e') => unescaped(&text, Escapes::Echo),
        None if takes_escapes => unescaped(&text, Escapes::Sh),
        _ => text,
    }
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
        ('b', _) => unescaped(value, Escapes::Echo),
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
        Some('0') if letter != 's' => match text.strip_prefix('-') {
            Some(digits) => format!("-{digits:0>0$}", size.saturating_sub(1)),
            None => format!("{text:0>size$}"),
        },
        _ => format!("{text:>size$}"),
    })
}

/// The format is used again until no value is left.
pub fn printf(format: &str, values: &[String]) -> Run<String> {
    let (mut values, mut out) = (values.iter(), String::new());
    loop {
        let (left, mut rest) = (values.len(), format);
        while let Some((before, after)) = rest.split_once('%') {
            out += &unescaped(before, Escapes::C);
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
        out += &unescaped(rest, Escapes::C);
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

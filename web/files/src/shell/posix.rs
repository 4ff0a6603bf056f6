//! The regular expressions of grep, sed and `=~`, written as regex-lite takes them.
//!
//! The two differ in ways that give no error: here `\d` is a `d`, `.*?` takes all it can, and a backslash in a set is a character.

use super::escapes::{control, sed_escape};
use super::shortened;

/// How deep groups can stand in one another, as in regex-lite.
const GROUPS_MAX: usize = 50;

/// Who reads a regular expression.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Tool {
    Grep,
    /// It knows `\n`, `\r`, `\t` and `\x27`.
    Sed,
    /// It has put a backslash before each sign that was quoted, also in sets.
    Bash,
}

fn escaped(c: char) -> String {
    regex_lite::escape(c.encode_utf8(&mut [0; 4]))
}

/// The set that follows a `[`, and what follows its `]`.
pub fn set(text: &str, tool: Tool) -> Option<(String, &str)> {
    let (mut out, inside) =
        text.strip_prefix('^').map_or(("[".to_owned(), text), |rest| ("[^".to_owned(), rest));
    let mut chars = inside.chars();
    loop {
        let is_first = chars.as_str().len() == inside.len();
        let (c, rest) = (chars.next()?, chars.as_str());
        match (c, rest.chars().next()) {
            (']', _) if !is_first => return Some((out + "]", rest)),
            ('[', Some(':')) => {
                let (class, rest) = rest.split_once(":]")?;
                out.extend(["[", class, ":]"]);
                chars = rest.chars();
            }
            ('[', Some('.' | '=')) => return None,
            ('-', Some(next)) if !is_first && next != ']' => out.push(c),
            ('\\', Some(next)) if tool == Tool::Sed && control(next).is_some() => {
                out.extend(chars.next().and_then(control))
            }
            ('\\', Some(next)) if tool == Tool::Bash && next.is_ascii_punctuation() => {
                out += &escaped(chars.next()?)
            }
            _ => out += &escaped(c),
        }
    }
}

/// What follows a backslash, if it is no operator. Gives the rest of the text too.
fn escape(text: &str, tool: Tool) -> Option<(String, &str)> {
    let c = text.chars().next()?;
    let rest = &text[c.len_utf8()..];
    Some(match c {
        '1'..='9' => return None,
        'w' | 'W' | 's' | 'S' | 'b' | 'B' | '<' | '>' => (format!("\\{c}"), rest),
        '`' => ("^".into(), rest),
        '\'' => ("$".into(), rest),
        _ if tool == Tool::Sed => sed_escape(text).map(|(c, rest)| (escaped(c), rest))?,
        _ => (escaped(c), rest),
    })
}

/// Alternatives as one expression. POSIX takes the longest that fits and regex-lite the first, so plain words are sorted.
pub fn either(mut all: Vec<String>) -> String {
    if all.iter().all(|one| !one.contains(['(', '[', '*', '+', '?', '{'])) {
        all.sort_by_key(|one| std::cmp::Reverse(one.len() - one.matches(['\\', '^', '$']).count()));
    }
    all.join("|")
}

fn translate(mut rest: &str, tool: Tool, is_extended: bool) -> Option<String> {
    // The alternatives of the present group, and those of the groups around it.
    let (mut group, mut around) = (vec![String::new()], Vec::new());
    let mut was_repeated = false;
    while let Some(first) = rest.chars().next() {
        rest = &rest[first.len_utf8()..];
        let is_sign = |c: &char| "(){|+?".contains(*c);
        let marked = rest.chars().next().filter(|c| first == '\\' && !is_extended && is_sign(c));
        rest = &rest[usize::from(marked.is_some())..];
        let (c, is_operator) = marked.map_or((first, is_extended || !is_sign(&first)), |c| (c, true));
        let out = group.last_mut()?;
        let is_start = matches!(out.as_str(), "" | "^");
        let is_end = rest.is_empty() || rest.starts_with("\\)") || rest.starts_with("\\|");
        match c {
            _ if !is_operator => *out += &escaped(c),
            '\\' | '[' => {
                let (text, after) = if c == '[' { set(rest, tool)? } else { escape(rest, tool)? };
                (*out, rest) = (std::mem::take(out) + &text, after);
            }
            '(' if around.len() >= GROUPS_MAX => return None,
            '(' => around.push(std::mem::replace(&mut group, vec![String::new()])),
            ')' => {
                let inside = either(std::mem::replace(&mut group, around.pop()?));
                group.last_mut()?.extend(["(", &inside, ")"]);
            }
            '|' => group.push(String::new()),
            '*' if is_start && !is_extended => *out += "\\*",
            '*' | '+' | '?' | '{' if is_start => return None,
            '?' if was_repeated => match out.pop()? {
                '}' => return None,
                '+' => out.push('*'),
                other => out.push(other),
            },
            '{' => {
                let (counts, after) = rest.split_once(if is_extended { "}" } else { "\\}" })?;
                out.extend(["{", if counts.starts_with(',') { "0" } else { "" }, counts, "}"]);
                rest = after;
            }
            '*' | '+' | '?' | '.' => out.push(c),
            '^' if is_extended || out.is_empty() => out.push(c),
            '$' if is_extended || is_end => out.push(c),
            _ => *out += &escaped(c),
        }
        was_repeated = is_operator && "*+?{".contains(c) && !is_start;
    }
    around.is_empty().then(|| either(group))
}

/// A basic or an extended regular expression as regex-lite takes it.
pub fn translated(pattern: &str, tool: Tool, is_extended: bool) -> Result<String, String> {
    translate(pattern, tool, is_extended).ok_or_else(|| {
        format!("The pattern `{}` is not understood. Write a simpler one.", shortened(pattern))
    })
}

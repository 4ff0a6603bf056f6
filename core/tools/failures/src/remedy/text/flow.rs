//! Edits YAML scalars and flow collections in place, for [`super::yaml`].
//!
//! A *flow collection* is written in brackets, as in `["redis-server", "--save", ""]`. `edit` gets the source
//! text of a value with its old and new content. It rewrites only what differs, so that a patch keeps the
//! user's quotes, spacing and comments.

use super::syntax::{Pass, inline};
use similar::{Algorithm, DiffTag, capture_diff_slices};
use std::ops::Range;
use vitrine_kubernetes::manifest::{Value, read_yaml};

/// Returns the byte range of each value in a text, without comments. With `in_flow`, the text is the inside
/// of a flow collection, and commas outside nested brackets separate its values. Otherwise it has at most
/// one.
fn spans(text: &str, in_flow: bool) -> Vec<Range<usize>> {
    let mut ranges = Vec::new();
    let mut current = None::<Range<usize>>;
    let mut chars = text.char_indices().peekable();
    let mut depth = 0;
    let mut at_value_start = true;
    while let Some((at, c)) = chars.next() {
        let is_nested = in_flow || depth > 0;
        match c {
            _ if c.is_whitespace() => continue,
            '#' if text[..at].ends_with(char::is_whitespace) => {
                chars.find(|it| it.1 == '\n');
                continue;
            }
            ',' if in_flow && depth == 0 => {
                ranges.extend(current.take());
                at_value_start = true;
                continue;
            }
            '"' | '\'' if at_value_start => {
                // Skip to the closing quote. The escapes are `\"` in double quotes and `''` in single quotes.
                while let Some((_, next)) = chars.next() {
                    if c == '"' && next == '\\' {
                        chars.next();
                    } else if next == c && chars.next_if(|it| c == '\'' && it.1 == c).is_none() {
                        break;
                    }
                }
            }
            '[' | '{' if at_value_start || is_nested => depth += 1,
            ']' | '}' if is_nested => depth -= 1,
            _ => {}
        }

        at_value_start = (in_flow || depth > 0) && "[{,:".contains(c);
        current.get_or_insert(at..at).end = chars.peek().map_or(text.len(), |it| it.0);
    }
    ranges.into_iter().chain(current).collect()
}

/// Returns a text without the spaces, anchor and tag at its start.
pub fn without_properties(text: &str) -> &str {
    let mut rest = text.trim_start();
    while rest.starts_with(['&', '!']) {
        rest = rest.trim_start_matches(|c: char| !c.is_whitespace()).trim_start();
    }
    rest
}

/// Writes a value on one line, with the quotes of its neighbor.
pub fn write_like(neighbor: &str, value: &Value) -> String {
    match value {
        Value::String(text) if neighbor.starts_with('\'') && !text.contains(['\'', '\n']) => {
            format!("'{text}'")
        }
        _ if neighbor.starts_with('"') => value.to_string(),
        _ => inline(value).unwrap_or_else(|| value.to_string()),
    }
}

/// Replaces only the changed words of a scalar, so that its quotes and line breaks stay.
fn edit_words(raw: &str, old: &str, new: &str) -> Option<String> {
    let style = raw.chars().next()?;
    let escaped = |text: &str| match style {
        '"' => text.replace('\\', "\\\\").replace('"', "\\\"").replace('\n', "\\n"),
        '\'' => text.replace('\'', "''"),
        _ => text.to_owned(),
    };
    let tokens = |text: &str| -> Vec<String> {
        let chars: Vec<char> = text.chars().collect();
        chars
            .chunk_by(|a, b| a.is_whitespace() == b.is_whitespace())
            .map(|it| escaped(&String::from_iter(it)))
            .collect()
    };
    let old_tokens = tokens(old.trim_end());
    let new_tokens = tokens(new.trim_end());

    // Find where each old token starts in the source, after the `>` line or the opening quote.
    let mut at = if style == '>' {
        raw.len() - raw.split_once('\n')?.1.trim_start().len()
    } else {
        usize::from("\"'".contains(style))
    };
    let mut starts = vec![at];
    for token in &old_tokens {
        let rest =
            if token.trim().is_empty() { raw[at..].trim_start() } else { raw[at..].strip_prefix(token)? };
        at = raw.len() - rest.len();
        starts.push(at);
    }

    // Copy unchanged tokens from the source, with their original whitespace, and insert the new ones.
    let mut edited = raw[..starts[0]].to_owned();
    let mut old_index = 0;
    for op in capture_diff_slices(Algorithm::Myers, &old_tokens, &new_tokens) {
        let end = old_index + op.old_range().len();
        match op.tag() {
            DiffTag::Equal => edited += &raw[starts[old_index]..starts[end]],
            _ => edited += &new_tokens[op.new_range()].concat(),
        }
        old_index = end;
    }
    edited += &raw[at..];

    // A new word may be YAML syntax, so check that the result parses to the intended value.
    (read_yaml(&format!("key: {edited}\n")).ok()?.pop()?["key"] == new).then_some(edited)
}

/// Edits the text between the brackets of a flow collection.
fn edit_entries(text: &str, old: &Value, new: &Value, pass: Pass) -> Option<String> {
    let entry_spans = spans(text, true);
    let entry_texts: Vec<&str> = entry_spans.iter().map(|it| &text[it.clone()]).collect();
    let first = *entry_texts.first()?;
    let last = entry_spans.last()?;

    let mut entries = Vec::new();
    match (old, new) {
        (Value::Array(old), Value::Array(new)) if old.len() == entry_texts.len() => {
            for (at, new) in new.iter().enumerate() {
                let edited = entry_texts.get(at).and_then(|raw| edit(raw, &old[at], new, pass));
                entries.push(edited.unwrap_or_else(|| write_like(first, new)));
            }
        }
        (Value::Object(_), Value::Object(_)) => {
            let mut keys = Vec::new();
            for raw in &entry_texts {
                let (head, value) = raw.split_once(':')?;
                let key = head.trim_matches(['"', '\'', ' ']);
                keys.push(key);
                match (old.get(key), new.get(key)) {
                    (Some(old), Some(new)) => {
                        let edited = edit(value, old, new, pass)
                            .unwrap_or_else(|| format!(" {}", write_like(first, new)));
                        entries.push(format!("{head}:{edited}"));
                    }
                    (Some(_), None) => {}
                    (None, _) => entries.push((*raw).to_owned()),
                }
            }
            for (key, value) in pass.added(&keys, old, new) {
                entries.push(format!("{}: {}", write_like(first, &key.into()), write_like(first, value)));
            }
        }
        _ => return None,
    }

    // Existing entries keep their separators. New ones follow the layout of the last entry.
    let indent = text[..last.start].rsplit_once('\n').map(|it| it.1).filter(|it| it.trim().is_empty());
    let separator = indent.map_or(", ".into(), |indent| format!(",\n{indent}"));
    let mut out = String::new();
    let mut end = 0;
    for (at, entry) in entries.iter().enumerate() {
        if let Some(place) = entry_spans.get(at) {
            out += &text[end..place.start];
            end = place.end;
        } else {
            out += &separator[..];
        }
        out += entry;
    }
    Some(out + &text[last.end..])
}

/// Edits the text after a key or a dash. Returns `None` if the value has to be written again.
pub fn edit(text: &str, old: &Value, new: &Value, pass: Pass) -> Option<String> {
    let rest = without_properties(text);
    if old == new || rest.starts_with('*') && pass == Pass::Own {
        return Some(text.into());
    }

    let span = if rest.starts_with('>') { 0..rest.len() } else { spans(rest, false).pop()? };
    let raw = &rest[span.clone()];
    let edited = if raw.starts_with(['[', '{']) && raw.ends_with([']', '}']) {
        let end = raw.len() - 1;
        format!("{}{}{}", &raw[..1], edit_entries(&raw[1..end], old, new, pass)?, &raw[end..])
    } else {
        // A single word may need quotes that the parser does not ask for, as `yes` does.
        let texts = old.as_str().zip(new.as_str()).filter(|it| it.1.contains([' ', ':', '=']));
        texts
            .and_then(|(old, new)| edit_words(raw, old, new))
            .or_else(|| inline(new).map(|_| write_like(raw, new)))?
    };
    Some(format!("{}{edited}{}", &text[..text.len() - rest.len() + span.start], &rest[span.end..]))
}

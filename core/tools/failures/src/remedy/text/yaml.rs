//! Writes changed values back into the YAML text that they came from, and keeps its comments and formatting.
//!
//! It goes by indentation, and is not a full parser. The result is therefore parsed again, and used only if
//! it has exactly the wanted values.
//!
//! The entry points are `with_root` for a Compose file and `with_objects` for a manifest. They walk the text
//! together with its old and new values. A *block* is an indented mapping or list, an *entry* is one of its
//! keys or items, and an entry's *head* is its `key:` or `-`. Scalars and values in brackets go to `flow.rs`.

use super::flow;
use super::style::Style;
use super::syntax::{Lines, Pass, indent_of, is_content, is_item, padded, with_dash};
use std::ops::Range;
use vitrine_kubernetes::manifest::{Value, read_objects, read_yaml};

/// The lines of a key or an item, and the comments after them.
type Entry<'a> = (&'a [String], &'a [String]);

/// Splits a block into its indentation, the lines before its first entry, and its entries. `are_items` is
/// true for a list, and false for a mapping.
fn split(lines: &[String], are_items: bool) -> Option<(usize, &[String], Vec<Entry<'_>>)> {
    let indent = indent_of(lines.iter().find(|line| is_content(line))?);
    let is_start = |line: &str| {
        is_content(line)
            && indent_of(line) == indent
            && is_item(line) == are_items
            && !line.trim_start().starts_with([']', '}'])
    };
    let starts: Vec<usize> = (0..lines.len()).filter(|&at| is_start(&lines[at])).collect();
    let entries = starts.iter().enumerate().map(|(number, &start)| {
        let all = &lines[start..starts.get(number + 1).copied().unwrap_or(lines.len())];
        let is_own = |line: &String| is_content(line) || !line.trim().is_empty() && indent_of(line) > indent;
        all.split_at(all.iter().rposition(is_own).map_or(0, |last| last + 1))
    });
    Some((indent, &lines[..*starts.first()?], entries.collect()))
}

/// Edits the entry that begins with `head`. Returns `None` if that cannot be done in place, in which case the
/// caller writes a new entry.
fn edit_entry(
    indent: usize,
    head: &str,
    lines: &[String],
    old: &Value,
    new: &Value,
    pass: Pass,
    style: Style,
) -> Option<Lines> {
    let rest = flow::without_properties(lines[0].get(indent + head.len()..)?.split(" #").next()?).trim();
    let is_block = (old.is_object() || old.is_array()) && !is_flow(&lines[1..]);
    let body = match new {
        _ if old == new => return Some(lines.to_vec()),
        // A literal block scalar keeps its header and its indentation.
        Value::String(text) if rest.starts_with('|') => {
            let indent = indent_of(lines[1..].iter().find(|line| !line.trim().is_empty())?);
            // An empty line may have trailing spaces.
            let mut empty = lines[1..].iter().filter(|line| line.trim().is_empty() && line.len() <= indent);
            let line = |line: &str| match line {
                "" => empty.next().cloned().unwrap_or_default(),
                _ => padded(indent, line),
            };
            text.trim_end_matches('\n').split('\n').map(line).collect()
        }
        _ if rest.is_empty() && is_block => edit_block(&lines[1..], old, new, pass, style)?,
        Value::Object(_) if rest.is_empty() && old.is_null() => {
            [&lines[1..], &style.write_below(indent, new)].concat()
        }
        _ if rest.starts_with('|') || head == "-" && old.is_object() != new.is_object() => return None,
        // A mapping that starts on the dash's line is an ordinary block once the dash is removed.
        Value::Object(_) if head == "-" && !rest.starts_with(['{', '*']) => {
            let mut lines = lines.to_vec();
            lines[0].replace_range(indent..=indent, " ");
            return Some(with_dash(indent, edit_block(&lines, old, new, pass, style)?));
        }
        _ => return edit_flow(lines, indent + head.len(), old, new, pass),
    };
    Some([&lines[..1], &body].concat())
}

/// Returns whether the first value in these lines is in brackets or braces.
fn is_flow(lines: &[String]) -> bool {
    lines.iter().find(|line| is_content(line)).is_some_and(|line| line.trim_start().starts_with(['[', '{']))
}

/// Edits the scalar or flow collection that begins at byte `start`.
fn edit_flow(lines: &[String], start: usize, old: &Value, new: &Value, pass: Pass) -> Option<Lines> {
    let text = lines.join("\n");
    let edited = text[..start].to_owned() + &flow::edit(&text[start..], old, new, pass)?;
    Some(edited.split('\n').map(str::to_owned).collect())
}

pub(super) fn key_of(line: &str) -> &str {
    line.split(':').next().unwrap_or_default().trim_matches([' ', '"', '\''])
}

/// Returns the lines of the entry at a path, or of the flow collection that it would be in.
pub fn find(lines: &[String], path: &[&str]) -> Option<Range<usize>> {
    let (_, before, entries) = split(lines, false)?;
    let at = entries.iter().position(|it| key_of(&it.0[0]) == path[0])?;
    let start = before.len() + entries[..at].iter().map(|it| it.0.len() + it.1.len()).sum::<usize>();
    let entry_lines = entries[at].0;
    if path.len() == 1 || entry_lines[0].contains('{') {
        return Some(start..start + entry_lines.len());
    }
    find(&entry_lines[1..], &path[1..]).map(|it| start + 1 + it.start..start + 1 + it.end)
}

/// Edits a mapping or a list, entry by entry. Returns `None` if that cannot be done in place.
fn edit_block(lines: &[String], old: &Value, new: &Value, pass: Pass, style: Style) -> Option<Lines> {
    let (indent, before, entries) = split(lines, old.is_array())?;
    let mut out = before.to_vec();
    // The comments after an entry are written late, so that new entries go before those that end the block.
    let mut comments = &[][..];
    let edited = |head: &str, lines, old, new| {
        edit_entry(indent, head, lines, old, new, pass, style)
            .unwrap_or_else(|| style.write(indent, head, new))
    };

    match (old, new) {
        (Value::Object(_), Value::Object(_)) => {
            let keys: Vec<&str> = entries.iter().map(|it| key_of(&it.0[0])).collect();
            for (lines, trailing_comments) in entries {
                let head = lines[0].trim_start().split_inclusive(':').next()?;
                let key = key_of(head);
                out.extend_from_slice(std::mem::replace(&mut comments, trailing_comments));
                match (old.get(key), new.get(key)) {
                    (Some(old), Some(new)) => out.extend(edited(head, lines, old, new)),
                    (Some(_), None) => {}
                    // A merge key, or a key with a colon.
                    (None, _) => out.extend_from_slice(lines),
                }
            }
            for (key, value) in pass.added(&keys, old, new) {
                out.extend((indent == 0 && style.is_spaced).then(String::new));
                out.extend(style.write(indent, &format!("{key}:"), value));
            }
        }
        (Value::Array(old), Value::Array(new)) if old.len() == entries.len() && !new.is_empty() => {
            let mut items_to_remove = old.len().saturating_sub(new.len());
            let mut new = new.iter().peekable();
            for ((lines, trailing_comments), old) in entries.into_iter().zip(old) {
                out.extend_from_slice(std::mem::replace(&mut comments, trailing_comments));
                if items_to_remove > 0 && new.peek() != Some(&old) {
                    items_to_remove -= 1;
                } else {
                    out.extend(edited("-", lines, old, new.next()?));
                }
            }
            out.extend(new.flat_map(|item| style.write(indent, "-", item)));
        }
        _ => return None,
    }
    Some([&out[..], comments].concat())
}

/// Parses a text that has one document.
pub fn read(text: &str) -> Option<Value> {
    let mut all = read_yaml(text).ok()?;
    (all.len() <= 1).then(|| all.pop().unwrap_or_default())
}

/// Edits a document in several passes, until it parses to `new`.
fn edit_document(mut lines: Lines, new: &Value) -> Option<Lines> {
    let style = Style::of(&lines);
    let mut passes = [Pass::Own, Pass::Inherited, Pass::Inherited].into_iter();
    loop {
        let old = read(&(lines.join("\n") + "\n"))?;
        if old == *new {
            return Some(lines);
        }
        let pass = passes.next()?;
        lines = if is_flow(&lines) {
            edit_flow(&lines, 0, &old, new, pass)
        } else {
            edit_block(&lines, &old, new, pass, style)
        }?;
    }
}

/// Edits the text of a single document so that it parses to `new`.
pub fn with_root(text: &str, new: &Value) -> Option<String> {
    Some(edit_document(text.lines().map(str::to_owned).collect(), new)?.join("\n") + "\n")
}

/// Edits a manifest so that it has the objects in `new`. These are the existing objects in their order,
/// followed by any added ones.
pub fn with_objects(text: &str, new: &[Value]) -> Option<String> {
    let lines: Lines = text.lines().map(str::to_owned).collect();
    let mut out = Lines::new();
    let mut remaining = new.iter();
    for document in lines.chunk_by(|_, next| !next.starts_with("---")) {
        let (marker, body) = document.split_at(usize::from(document[0].starts_with("---")));
        let before = read_yaml(&(body.join("\n") + "\n")).ok()?.pop().unwrap_or_default();
        let mut after = before.clone();
        match after.get_mut("items").and_then(Value::as_array_mut) {
            Some(objects) => {
                objects.iter_mut().try_for_each(|it| remaining.next().map(|new| it.clone_from(new)))?
            }
            None if before["kind"].is_string() => after = remaining.next()?.clone(),
            None => {}
        }
        out.extend_from_slice(marker);
        out.extend(if before == after { body.to_vec() } else { edit_document(body.to_vec(), &after)? });
    }
    // kubectl reads a file that starts with a brace as JSON, which has no `---`.
    for object in remaining.filter(|_| !is_flow(&lines)) {
        out.extend(["---".to_owned()].into_iter().chain(Style::of(&lines).write_block(0, object)));
    }
    Some(out.join("\n") + "\n").filter(|text| read_objects(text).is_ok_and(|read| read == new))
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    fn after(text: &str, edit: impl Fn(&mut Vec<Value>)) -> String {
        let mut new = read_objects(text).unwrap();
        edit(&mut new);
        with_objects(text, &new).unwrap()
    }

    #[test]
    fn edits_keep_comments_and_styles() {
        let text = "# top\nkind: A\nlist:\n- name: x # first\n  conf: |\n    a 1\n\n    # own\n# between\n- name: 'y'\n- name: z\nflow: [a]\n";
        let edited = after(text, |new| {
            new[0]["list"][0]["conf"] = "a 2\n\n# own\n".into();
            new[0]["list"][0]["more"] = json!({"word": "yes"});
            new[0]["flow"] = json!(["a", "b"]);
            new.push(json!({"kind": "B", "apiVersion": "v1"}));
        });
        let expected = "# top\nkind: A\nlist:\n- name: x # first\n  conf: |\n    a 2\n\n    # own\n  more:\n    word: \"yes\"\n\
            # between\n- name: 'y'\n- name: z\nflow: [a, b]\n---\napiVersion: v1\nkind: B\n";
        assert_eq!(edited, expected);
        let edited = after(text, |new| drop(new[0]["list"].as_array_mut().unwrap().remove(1)));
        assert_eq!(edited, text.replace("- name: 'y'\n", ""));
    }

    #[test]
    fn only_the_changed_words_are_written() {
        for (text, from, to) in [
            ("{\"kind\": \"A\", \"a\": {\"n\": 1}}\n", "1", "2"),
            ("a: &x\n  n: 1 # why\nb: *x\nc: {<<: *x, m: 3}\n", "1", "2"),
            ("a: &x {n: 1}\nb:\n  <<: *x\n", "*x\n", "*x\n  m: 2\n"),
            ("a: &x {m: 1}\nb: {<<: *x}\n", "*x", "*x, m: 2"),
            ("a: >\n  run\n  --x no\n  --y é\n", "no", "yes --z 1"),
            ("a: 'it''s #1' # why\n", "#1", "#1 now"),
            ("a: [\n  'x, y', # why\n  'z'\n]\nb: 1\n", "'z'", "'z',\n  'w'"),
            ("---\na:\n  [\"v:/srv\"]\n", "srv", "data"),
        ] {
            let expected = text.replace(from, to);
            assert_eq!(with_root(text, &read(&expected).unwrap()), Some(expected));
        }
    }
}

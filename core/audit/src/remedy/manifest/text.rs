//! Carries changed objects over into the YAML text that they came from, so that its comments and formatting stay.
//!
//! It follows indentation, and is no parser. The result is therefore parsed again, and used only if it is exact.

use vitrine_collections::OrderBy;
use vitrine_kubernetes::manifest::fields::items;
use vitrine_kubernetes::manifest::{Value, read_objects, read_yaml, write_objects};

type Lines = Vec<String>;
/// The lines of a key or an item, and the comments after them.
type Entry<'a> = (&'a [String], &'a [String]);

/// The keys that are written before the others, which are in alphabetical order.
const FIRST_KEYS: [&str; 4] = ["apiVersion", "kind", "metadata", "name"];

fn indent_of(line: &str) -> usize {
    line.len() - line.trim_start_matches(' ').len()
}

fn is_content(line: &str) -> bool {
    !line.trim().is_empty() && !line.trim_start().starts_with('#')
}

fn is_item(line: &str) -> bool {
    line.trim_start().split(' ').next() == Some("-")
}

fn padded(indent: usize, text: &str) -> String {
    if text.is_empty() { String::new() } else { format!("{:indent$}{text}", "") }
}

/// Returns a value that fits after its key.
fn inline(value: &Value) -> Option<String> {
    match value {
        Value::String(text) if text.contains('\n') => None,
        Value::String(text) => {
            let is_word = text.chars().all(|c| c.is_ascii_alphanumeric() || "-_./".contains(c));
            // Kubernetes reads YAML 1.1, in which these words are booleans.
            let is_boolean =
                ["y", "n", "yes", "no", "on", "off"].contains(&text.to_ascii_lowercase().as_str());
            let is_plain =
                is_word && !is_boolean && read_yaml(text).is_ok_and(|it| it == std::slice::from_ref(value));
            Some(if is_plain { text.clone() } else { value.to_string() })
        }
        Value::Array(all) if all.iter().all(|it| !it.is_object() && inline(it).is_some()) => {
            Some(format!("[{}]", all.iter().map(Value::to_string).collect::<Vec<_>>().join(", ")))
        }
        Value::Array(_) => None,
        Value::Object(map) if !map.is_empty() => None,
        _ => Some(value.to_string()),
    }
}

/// Writes a value after `head`, which is a key with its colon or a dash.
fn write(indent: usize, head: &str, value: &Value) -> Lines {
    match (inline(value), value) {
        (Some(text), _) => vec![padded(indent, &format!("{head} {text}"))],
        (_, Value::String(text)) => {
            let head = format!("{head} {}", if text.ends_with('\n') { "|" } else { "|-" });
            [padded(indent, &head)].into_iter().chain(text.lines().map(|it| padded(indent + 2, it))).collect()
        }
        (_, Value::Object(_)) if head == "-" => with_dash(indent, write_block(indent + 2, value)),
        _ => [vec![padded(indent, head)], write_block(indent + 2, value)].concat(),
    }
}

fn write_block(indent: usize, value: &Value) -> Lines {
    let mut entries: Vec<_> = value.as_object().into_iter().flatten().collect();
    entries.order_by_key(|(key, _)| FIRST_KEYS.iter().position(|it| it == key).unwrap_or(FIRST_KEYS.len()));
    let entries = entries.into_iter().flat_map(|(key, value)| write(indent, &format!("{key}:"), value));
    entries.chain(items(value).iter().flat_map(|item| write(indent, "-", item))).collect()
}

fn with_dash(indent: usize, mut lines: Lines) -> Lines {
    if let Some(first) = lines.first_mut().filter(|line| indent_of(line) > indent) {
        first.replace_range(indent..=indent, "-");
    }
    lines
}

/// Returns the indentation of a block, the lines before its first entry, and its entries.
fn split(lines: &[String], are_items: bool) -> Option<(usize, &[String], Vec<Entry<'_>>)> {
    let indent = indent_of(lines.iter().find(|line| is_content(line))?);
    let is_start = |line: &str| is_content(line) && indent_of(line) == indent && is_item(line) == are_items;
    let starts: Vec<usize> = (0..lines.len()).filter(|&at| is_start(&lines[at])).collect();
    let entries = starts.iter().enumerate().map(|(number, &start)| {
        let all = &lines[start..starts.get(number + 1).copied().unwrap_or(lines.len())];
        let is_own = |line: &String| is_content(line) || !line.trim().is_empty() && indent_of(line) > indent;
        all.split_at(all.iter().rposition(is_own).map_or(0, |last| last + 1))
    });
    Some((indent, &lines[..*starts.first()?], entries.collect()))
}

/// Edits the entry that begins with `head`. Returns `None` if it has to be written again.
fn edit_entry(indent: usize, head: &str, lines: &[String], old: &Value, new: &Value) -> Option<Lines> {
    let rest = lines[0].get(indent + head.len()..)?.split(" #").next()?.trim();
    let body = match new {
        _ if old == new => return Some(lines.to_vec()),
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
        _ if rest.is_empty() => edit_block(&lines[1..], old, new)?,
        Value::Object(_) if head == "-" && !rest.starts_with('{') => {
            let mut lines = lines.to_vec();
            lines[0].replace_range(indent..=indent, " ");
            return Some(with_dash(indent, edit_block(&lines, old, new)?));
        }
        _ => return None,
    };
    Some([&lines[..1], &body].concat())
}

fn edit_block(lines: &[String], old: &Value, new: &Value) -> Option<Lines> {
    let (indent, before, entries) = split(lines, old.is_array())?;
    let (mut out, mut comments) = (before.to_vec(), &[][..]);
    let edited = |head: &str, lines, old, new| {
        edit_entry(indent, head, lines, old, new).unwrap_or_else(|| write(indent, head, new))
    };
    match (old, new) {
        (Value::Object(old), Value::Object(new)) => {
            for (lines, after) in entries {
                let head = lines[0].trim_start().split_inclusive(':').next()?;
                let key = head.trim_end_matches(':').trim_matches(['"', '\'']);
                out.extend_from_slice(std::mem::replace(&mut comments, after));
                match (old.get(key), new.get(key)) {
                    (Some(old), Some(new)) => out.extend(edited(head, lines, old, new)),
                    (Some(_), None) => {}
                    // A merge key, or a key with a colon.
                    (None, _) => out.extend_from_slice(lines),
                }
            }
            let added = new.iter().filter(|it| !old.contains_key(it.0));
            out.extend(added.flat_map(|(key, value)| write(indent, &format!("{key}:"), value)));
        }
        (Value::Array(old), Value::Array(new)) if old.len() == entries.len() && !new.is_empty() => {
            let (mut new, mut excess) = (new.iter().peekable(), old.len().saturating_sub(new.len()));
            for ((lines, after), old) in entries.into_iter().zip(old) {
                out.extend_from_slice(std::mem::replace(&mut comments, after));
                if excess > 0 && new.peek() != Some(&old) {
                    excess -= 1;
                } else {
                    out.extend(edited("-", lines, old, new.next()?));
                }
            }
            out.extend(new.flat_map(|item| write(indent, "-", item)));
        }
        _ => return None,
    }
    Some([&out[..], comments].concat())
}

fn edit_documents(text: &str, old: &[Value], new: &[Value]) -> Option<String> {
    let lines: Lines = text.lines().map(str::to_owned).collect();
    let (mut out, mut changed) = (Lines::new(), new.iter());
    for document in lines.chunk_by(|_, next| !next.starts_with("---")) {
        let (marker, body) = document.split_at(usize::from(document[0].starts_with("---")));
        let before = read_yaml(&(body.join("\n") + "\n")).ok()?.pop().unwrap_or_default();
        let mut after = before.clone();
        match after.get_mut("items").and_then(Value::as_array_mut) {
            Some(objects) => {
                objects.iter_mut().try_for_each(|it| changed.next().map(|new| it.clone_from(new)))?
            }
            None if before["kind"].is_string() => after = changed.next()?.clone(),
            None => {}
        }
        out.extend_from_slice(marker);
        out.extend(if before == after { body.to_vec() } else { edit_block(body, &before, &after)? });
    }
    for object in &new[old.len()..] {
        out.extend(["---".to_owned()].into_iter().chain(write_block(0, object)));
    }
    Some(out.join("\n") + "\n").filter(|text| read_objects(text).is_ok_and(|read| read == new))
}

/// Returns the texts of the `old` objects and of the `new` ones, which has any added objects at its end. The first
/// is `text`, unless that cannot be edited.
pub fn rewritten(text: String, old: &[Value], new: &[Value]) -> (String, String) {
    match edit_documents(&text, old, new) {
        Some(edited) => (text, edited),
        None => (write_objects(old), write_objects(new)),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    fn after(text: &str, edit: impl Fn(&mut Vec<Value>)) -> (String, String) {
        let old = read_objects(text).unwrap();
        let mut new = old.clone();
        edit(&mut new);
        let texts = rewritten(text.to_owned(), &old, &new);
        assert_eq!(read_objects(&texts.1).unwrap(), new);
        texts
    }

    #[test]
    fn edits_keep_comments_and_styles() {
        let text = "# top\nkind: A\nlist:\n- name: x # first\n  conf: |\n    a 1\n\n    # own\n# between\n- name: 'y'\n- name: z\nflow: [a]\n";
        let (_, edited) = after(text, |new| {
            new[0]["list"][0]["conf"] = "a 2\n\n# own\n".into();
            new[0]["list"][0]["more"] = json!({"word": "yes"});
            new[0]["flow"] = json!(["a", "b"]);
            new.push(json!({"kind": "B", "apiVersion": "v1"}));
        });
        let expected = "# top\nkind: A\nlist:\n- name: x # first\n  conf: |\n    a 2\n\n    # own\n  more:\n    word: \"yes\"\n\
            # between\n- name: 'y'\n- name: z\nflow: [\"a\", \"b\"]\n---\napiVersion: v1\nkind: B\n";
        assert_eq!(edited, expected);
        let (_, edited) = after(text, |new| drop(new[0]["list"].as_array_mut().unwrap().remove(1)));
        assert_eq!(edited, text.replace("- name: 'y'\n", ""));
    }

    #[test]
    fn json_and_aliases_are_written_again() {
        for text in ["{\"kind\": \"A\", \"a\": {\"n\": 1}}", "kind: A\na: &shared\n  n: 1\nb: *shared\n"] {
            assert_ne!(after(text, |new| new[0]["a"]["n"] = 2.into()).0, text);
        }
    }
}

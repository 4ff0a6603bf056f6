//! Reads and writes the small pieces of YAML, such as indentation and scalars, for `yaml`, `flow` and
//! `style`.

use vitrine_kubernetes::manifest::{Value, read_yaml};

pub(super) type Lines = Vec<String>;

/// One round of edits. Editing an anchor also changes its aliases, so the first pass leaves them alone. Later
/// passes replace those that still differ.
#[derive(Clone, Copy, PartialEq)]
pub enum Pass {
    /// Edits the values that are written out.
    Own,
    /// Also replaces aliases, and overrides merged keys.
    Inherited,
}

impl Pass {
    /// Returns the entries to add to a mapping whose text has these keys.
    pub fn added<'a>(self, keys: &[&str], old: &Value, new: &'a Value) -> Vec<(&'a str, &'a Value)> {
        let all = new
            .as_object()
            .filter(|_| self == Pass::Inherited || !keys.contains(&"<<"))
            .into_iter()
            .flatten();
        all.map(|(key, value)| (&key[..], value))
            .filter(|&(key, value)| !keys.contains(&key) && old.get(key) != Some(value))
            .collect()
    }
}

pub(super) fn indent_of(line: &str) -> usize {
    line.len() - line.trim_start_matches(' ').len()
}

/// Returns whether a line is neither blank nor a comment.
pub(super) fn is_content(line: &str) -> bool {
    !line.trim().is_empty() && !line.trim_start().starts_with('#')
}

/// Returns whether a line starts a list item.
pub(super) fn is_item(line: &str) -> bool {
    line.trim_start().split(' ').next() == Some("-")
}

pub(super) fn padded(indent: usize, text: &str) -> String {
    if text.is_empty() { String::new() } else { format!("{:indent$}{text}", "") }
}

/// Formats a value for the same line as its key, with quotes if it needs them. Returns `None` if it needs
/// lines of its own.
pub fn inline(value: &Value) -> Option<String> {
    match value {
        Value::String(text) if text.contains('\n') => None,
        Value::String(text) => {
            let is_word = text.chars().all(|c| c.is_ascii_alphanumeric() || "-_./= :".contains(c))
                // YAML 1.1 reads `22:22` as a number.
                && text.matches(':').count() == text.matches(":/").count();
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

/// Turns indented lines into a list item, with its dash in column `indent`.
pub(super) fn with_dash(indent: usize, mut lines: Lines) -> Lines {
    if let Some(first) = lines.first_mut().filter(|line| indent_of(line) > indent) {
        first.replace_range(indent..=indent, "-");
    }
    lines
}

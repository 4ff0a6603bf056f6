//! Writes new YAML in the style of the document that it goes into.

use super::syntax::{indent_of, inline, is_content, is_item, padded, with_dash};
use vitrine_collections::OrderBy;
use vitrine_kubernetes::manifest::Value;
use vitrine_kubernetes::manifest::fields::items;

/// The keys that are written before the others, which are in alphabetical order.
const FIRST_KEYS: [&str; 4] = ["apiVersion", "kind", "metadata", "name"];

/// The formatting conventions of a YAML document.
#[derive(Clone, Copy)]
pub struct Style {
    /// How far a mapping is indented below its key.
    map_indent: usize,
    /// How far the dashes of a list are indented below its key.
    list_indent: usize,
    /// The document writes lists only as `[a, b]`.
    has_flow_lists: bool,
    /// Empty lines separate its sections or services.
    pub is_spaced: bool,
}

impl Style {
    /// Infers the style from a document's first nested mapping and list. The default indentation is two
    /// spaces.
    pub fn of(lines: &[String]) -> Style {
        let content = Vec::from_iter(lines.iter().filter(|line| is_content(line)));
        let step = |are_items: bool| {
            let mut nested = content.windows(2).filter(|pair| {
                pair[0].trim_end().ends_with(':') && !is_item(pair[0]) && is_item(pair[1]) == are_items
            });
            nested.find_map(|pair| {
                indent_of(pair[1]).checked_sub(indent_of(pair[0])).filter(|&step| are_items || step > 0)
            })
        };
        let map_indent = step(false).unwrap_or(2);
        Style {
            map_indent,
            list_indent: step(true).unwrap_or(map_indent),
            has_flow_lists: step(true).is_none() && content.iter().any(|line| line.contains(": [")),
            is_spaced: lines
                .windows(2)
                .any(|pair| pair[0].is_empty() && is_content(&pair[1]) && indent_of(&pair[1]) <= map_indent),
        }
    }

    /// Writes a value after `head`, which is a key with its colon or a dash.
    pub fn write(self, indent: usize, head: &str, value: &Value) -> Vec<String> {
        // A command reads best on one line.
        let is_block_list =
            !self.has_flow_lists && !items(value).is_empty() && !["command:", "args:"].contains(&head);
        match (inline(value).filter(|_| !is_block_list), value) {
            (_, Value::Null) => vec![padded(indent, head)],
            (Some(text), _) => vec![padded(indent, &format!("{head} {text}"))],
            (_, Value::String(text)) => {
                let head = format!("{head} {}", if text.ends_with('\n') { "|" } else { "|-" });
                [padded(indent, &head)]
                    .into_iter()
                    .chain(text.lines().map(|it| padded(indent + self.map_indent, it)))
                    .collect()
            }
            _ if head == "-" => with_dash(indent, self.write_block(indent + 2, value)),
            _ => [vec![padded(indent, head)], self.write_below(indent, value)].concat(),
        }
    }

    /// Writes a mapping or a list below a key with this indentation.
    pub fn write_below(self, indent: usize, value: &Value) -> Vec<String> {
        self.write_block(indent + if value.is_array() { self.list_indent } else { self.map_indent }, value)
    }

    /// Writes the entries of a mapping or the items of a list at this indentation.
    pub fn write_block(self, indent: usize, value: &Value) -> Vec<String> {
        let mut entries: Vec<_> = value.as_object().into_iter().flatten().collect();
        entries
            .order_by_key(|(key, _)| FIRST_KEYS.iter().position(|it| it == key).unwrap_or(FIRST_KEYS.len()));
        let entries =
            entries.into_iter().flat_map(|(key, value)| self.write(indent, &format!("{key}:"), value));
        entries.chain(items(value).iter().flat_map(|item| self.write(indent, "-", item))).collect()
    }
}

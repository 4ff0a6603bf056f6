//! Formats replies as redis-cli prints them: for a terminal, raw as for a pipe, or as CSV.

use vitrine_node::resp::Value;
use vitrine_node::resp::quoting::quote;

/// The commands whose replies are printed without quoting, separated by commas.
const VERBATIM: &str = "info,lolwut,cluster nodes,cluster info,client list,client info,memory doctor,memory malloc-stats,\
                        latency doctor,latency graph";
/// More of them, which old models print like any other.
const VERBATIM_DEBUG: &str = "debug htstats,debug htstats-key,debug client-eviction";

/// How redis-cli prints a reply.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Format {
    /// With quotes and types, as at its prompt.
    Standard,
    Raw,
    /// Raw, and without a line break of its own.
    Verbatim,
    Csv,
}

impl Format {
    pub fn text(self, value: &Value) -> String {
        match self {
            Format::Standard => value.to_string(),
            Format::Raw => raw(value) + "\n",
            Format::Verbatim => raw(value),
            Format::Csv => csv(value) + "\n",
        }
    }
}

/// Returns true if redis-cli prints the reply to a command verbatim, even on a terminal.
pub fn is_verbatim(command: &[Vec<u8>], is_old_model: bool) -> bool {
    let starts_with = |known: &str| {
        known
            .split(' ')
            .enumerate()
            .all(|(at, word)| command.get(at).is_some_and(|it| it.eq_ignore_ascii_case(word.as_bytes())))
    };
    VERBATIM.split(',').any(starts_with) || !is_old_model && VERBATIM_DEBUG.split(',').any(starts_with)
}

/// Formats a reply as redis-cli prints it to a pipe, without the final newline.
pub fn raw(value: &Value) -> String {
    match value {
        Value::Null => String::new(),
        Value::Integer(number) => number.to_string(),
        Value::Error(text) => String::from_utf8_lossy(text).into_owned() + "\n",
        _ => match (value.as_bytes(), value.as_array()) {
            (Some(bytes), _) => String::from_utf8_lossy(bytes).into_owned(),
            (_, Some(items)) => items.iter().map(raw).collect::<Vec<_>>().join("\n"),
            _ => value.to_string(),
        },
    }
}

/// Formats a reply as `--csv` prints it, without the final newline.
fn csv(value: &Value) -> String {
    match value {
        Value::Null => "NULL".into(),
        Value::Error(text) => format!("ERROR,{}", quote(text)),
        Value::Status(text) | Value::Bulk(text) => quote(text),
        Value::Array(items) => items.iter().map(csv).collect::<Vec<_>>().join(","),
        _ => raw(value),
    }
}

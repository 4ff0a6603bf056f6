//! Recognizes the directive that starts a configuration line, and decides how much of the line is safe to
//! show.
//!
//! An invalid line can hold a password anywhere, as the typo `requirepas secret` does. Messages therefore
//! quote lines through `redacted_line`.

use crate::{newer, words};
use std::sync::LazyLock;
use vitrine_collections::OrdSet;
use vitrine_core::config::lookup;
use vitrine_core::sim::language::nearest;

/// The directives that are not settings.
const OTHERS: [&str; 5] = ["include", "user", "loadmodule", "rename-command", "sentinel"];

/// Whether a lowercase word is a directive of any known version.
pub fn is_directive(word: &str) -> bool {
    let is_known = lookup(word.as_bytes()).is_some() || newer::is_simulated(word);
    is_known || OTHERS.contains(&word) || newer::version_of(word).is_some()
}

/// Returns whether a line could be valid in a release that is newer than all known ones: it has the form of a setting,
/// and its lowercase `name` is neither a known directive nor a misspelling of one.
pub(crate) fn may_be_newer(name: &str, values: &[String]) -> bool {
    static KNOWN: LazyLock<OrdSet<&str>> =
        LazyLock::new(|| newer::known_directives().chain(OTHERS).collect());

    let is_name =
        name.split('-').all(|word| !word.is_empty() && word.bytes().all(|it| it.is_ascii_alphanumeric()));
    // A plain word with several values is more likely a comment that has lost its `#`.
    let has_values = values.len() == 1 || values.len() > 1 && name.contains('-') && values[0] != "=";
    is_name && has_values && !is_directive(name) && nearest(name, KNOWN.iter().copied()).is_none()
}

/// Returns the word that an invalid line has in place of a directive. A line of one word may itself be a password.
pub(crate) fn first_word(line: &str) -> Option<&str> {
    let end = line.find(|c: char| !c.is_ascii_alphabetic() && !"-_.".contains(c))?;
    (end > 0 && line[end..].starts_with([' ', '\t', '=', ':'])).then(|| &line[..end])
}

/// Returns a line for a message, with `…` in place of whatever may be a secret.
pub fn redacted_line(line: &str) -> String {
    let line = line.split(" #").next().unwrap_or_default().trim();
    let lower = line.to_ascii_lowercase();
    let all: Vec<&str> = line.split_whitespace().collect();
    let name = lower.split_whitespace().next().unwrap_or_default();
    let is_sensitive = vitrine_report::secrets::is_sensitive(line);
    let ends_in_number = all.last().is_some_and(|last| last.parse::<u64>().is_ok());

    // The number of leading words that are safe to show.
    let shown = match name {
        "sentinel" if ends_in_number && !is_sensitive => all.len(),
        "sentinel" | "user" | "rename-command" => 2,
        _ if is_directive(name) && is_sensitive => 1,
        "loadmodule" => 2,
        _ if is_directive(name) => all.len(),
        _ => {
            let directive = first_word(line).unwrap_or_default();
            return format!("{} …", words::key(directive.as_bytes())).trim_start().to_owned();
        }
    };
    let text = words::key(all[..shown.min(all.len())].join(" ").as_bytes());
    if shown < all.len() { format!("{text} …") } else { text }
}

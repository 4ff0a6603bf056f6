//! Puts text from a user's files into an incident, so that it stays text.

use vitrine_data::audit::text::{delimiter, fenced};

/// The name of the `vary` value that stands for a brace.
const BRACE: &str = "{{BRACE}}";

/// Returns a fenced block, followed by an empty line.
pub fn block(language: &str, text: &str) -> String {
    fenced(language, text) + "\n\n"
}

/// Returns a code span.
pub fn code(text: &str) -> String {
    let (ticks, pad) = (delimiter(text, 1), if text.contains('`') { " " } else { "" });
    format!("{ticks}{pad}{}{pad}{ticks}", text.replace(char::is_control, " "))
}

/// Returns a sentence of the audit as one line. Its pairs of backticks stay code.
pub fn prose(text: &str) -> String {
    let (mut out, parts) = (String::new(), text.split('`').count());
    for (at, part) in text.split('`').enumerate() {
        if at % 2 == 1 && at + 1 < parts && !part.is_empty() {
            out += &code(part);
            continue;
        }
        for (at, it) in (at..).zip((at % 2 == 1).then_some('`').into_iter().chain(part.chars())) {
            let is_markup = "\\`*_[]<>&~|#".contains(it) || (at == 0 && it.is_ascii_punctuation());
            out.extend(is_markup.then_some('\\'));
            out.push(if it.is_control() { ' ' } else { it });
        }
    }
    out
}

/// Keeps double braces in an incident from being read as the name of a `vary` value.
pub fn with_literal_braces(text: String) -> String {
    if !text.contains("{{") {
        return text;
    }
    let mut out = String::new();
    for (at, it) in text.char_indices() {
        if text[at..].starts_with("{{") { out.push_str(BRACE) } else { out.push(it) }
    }
    out.replacen("```incident\n", "```incident\nvary BRACE = {\n", 1)
}

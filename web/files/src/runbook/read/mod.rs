//! From the text of a runbook to statements: `text` takes prose, prompts and pasted output away, and the shell's parser reads the rest.
//!
//! A runbook is not valid shell. It has placeholders, prompts of redis-cli and lines of the page, and a line that is wrong must not keep
//! the others from being read.

mod text;

pub use crate::shell::placeholder_in;
pub use text::{SourceLine, is_redis_command, uses_redis_cli};

use super::{LINES_MAX, TEXT_LEN_MAX};
use crate::numbers::thousands;
use crate::shell::syntax::{Kind, List};
use crate::shell::{Dialect, parse};
use std::collections::BTreeSet;

/// How the parser reads a runbook.
pub const DIALECT: Dialect = Dialect::Runbook(foreign_line);

/// A runbook that was read.
pub struct Runbook {
    /// Every line of the text.
    pub source: Vec<SourceLine>,
    pub statements: List,
    /// The lines in which a command begins, from 1.
    pub starts: BTreeSet<u32>,
    /// What was left out or changed, a sentence each.
    pub remarks: Vec<String>,
}

/// Reads a runbook. A line that is not understood becomes a statement that says so.
///
/// # Errors
/// The text is too long, or has no command.
pub fn read(text: &str) -> Result<Runbook, String> {
    if text.len() > TEXT_LEN_MAX || text.lines().count() > LINES_MAX {
        return Err(format!(
            "A runbook can have {} lines and {} KiB. Check it in parts.",
            thousands(LINES_MAX as u64),
            TEXT_LEN_MAX >> 10
        ));
    }
    let (source, remarks) = text::sort_lines(text);
    let code: Vec<&str> = source.iter().map(|line| line.code.as_str()).collect();
    let (statements, starts) = parse(&code.join("\n"), DIALECT, None);
    if statements.is_empty() {
        return Err("There is no command in this text. Write lines such as `redis-cli -h 10.0.0.1 -p 7001 CLUSTER INFO`; \
                    in Markdown, put them into a code block."
            .into());
    }
    Ok(Runbook { source, statements, starts, remarks })
}

/// Reads a script that stands in a line of the runbook, as the one after `ssh HOST`.
pub fn parse_within(text: &str, line: u32) -> List {
    parse(text, DIALECT, Some(line)).0
}

/// A line of the page, or one at the prompt of redis-cli, with its length.
fn foreign_line(line: &str, begins_line: bool) -> Option<(Kind, usize)> {
    if let Some(page) = line.strip_prefix(':').filter(|rest| rest.starts_with(char::is_alphabetic)) {
        // In `for …; do :kill $n; done` the semicolon is the shell's.
        let page = if begins_line { page } else { page.split(';').next().unwrap_or(page) };
        return Some((Kind::Page(page.trim().to_owned()), page.len() + 1));
    }
    let (address, text) = text::redis_prompt(line).filter(|_| begins_line)?;
    Some((Kind::Prompted { address: address.to_owned(), text: text.to_owned() }, line.len()))
}

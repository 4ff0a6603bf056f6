//! The shell that interprets runbooks and the start scripts of containers. It follows bash, and executes
//! nothing for real.
//!
//! ```text
//! text ── parser ──→ statements ── flow ──→ expand ──→ builtins, filters
//!                                                  └─→ the programs and files of the Host
//! ```
//!
//! A [`Host`] owns a [`State`], and supplies its own programs, files and limits. The parts of the shell are
//! traits that are implemented for every host. They are `async`, because a runbook can wait inside loops and
//! functions.
//!
//! The shell never guesses. A command that it cannot simulate fails with [`Halt::Unclear`], which the host
//! reports as not simulated.

// Only the crates of this workspace use it, and no host is `Send`.
#![allow(async_fn_in_trait, missing_docs)]

mod arithmetic;
mod awk;
mod braces;
mod builtins;
mod cache;
mod condition;
mod control;
mod date;
mod declare;
#[cfg(not(target_family = "wasm"))]
pub mod endless;
pub mod errno;
mod escapes;
mod expand;

pub mod filters;
mod flow;
mod host;
mod matcher;
pub mod options;
mod parameter;
mod parser;
pub mod path;
mod pattern;
mod posix;
mod printing;
pub mod programs;
mod reading;
mod redirect;
mod scripts;
mod sed;
mod settings;
mod state;
pub mod streams;
pub mod syntax;
mod variables;
mod word;
mod work;
mod xargs;

pub use builtins::{Builtins, is_builtin, refuse_builtin};
pub use date::formatted as format_date;
pub use flow::Flow;
pub use host::Host;
pub use parser::{Dialect, parse, parse_script};
pub use pattern::matches_glob;
pub use printing::{YES_LEN, yes_output};
pub use scripts::{ScriptSource, Scripts, ShellCall};
pub use sed::{backup_path, sed};
pub use settings::Configure;
pub use state::{Scope, State};
pub use word::{PlaceholderError, placeholder_at, placeholder_in};

use expand::Expand;
use options::OptionError;
use std::pin::Pin;

/// The longest value or output, in bytes.
const VALUE_LEN_MAX: usize = 1 << 20;
/// How many words a command, an array or `seq` can have.
const WORDS_MAX: usize = 20_000;

/// Why normal control flow is interrupted.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Halt {
    /// The command is not understood. The text says why, and what to write instead.
    Unclear(String),
    /// `break N`.
    Break(u32),
    /// `continue N`.
    Continue(u32),
    /// `return`, with a status.
    Return(i32),
    /// `exit`, or a failure under `set -e`, with a status.
    Exit(i32),
    /// The whole run stops. The text is the reason, or empty if the host has already reported it.
    Over(String),
}

impl From<String> for Halt {
    fn from(why: String) -> Halt {
        Halt::Unclear(why)
    }
}

impl From<&str> for Halt {
    fn from(why: &str) -> Halt {
        Halt::Unclear(why.to_owned())
    }
}

impl From<OptionError> for Halt {
    fn from(error: OptionError) -> Halt {
        Halt::Unclear(error.to_string())
    }
}

impl From<PlaceholderError> for Halt {
    fn from(error: PlaceholderError) -> Halt {
        Halt::Unclear(error.to_string())
    }
}

/// The result of a command: by default, its exit status.
pub type Run<T = i32> = Result<T, Halt>;

/// A boxed future. Functions with many callers return one, so that deeply nested scripts fit on a browser's
/// stack.
type Boxed<'a, T> = Pin<Box<dyn Future<Output = Run<T>> + 'a>>;

/// Creates a future on the heap. Unlike `Box::pin(future)`, this keeps it out of the caller's stack frame,
/// which stays on the stack for each level of a deep script.
#[inline(never)]
pub fn boxed<F: Future>(create: impl FnOnce() -> F) -> Pin<Box<F>> {
    Box::pin(create())
}

/// Fails if `len` exceeds the size limit of a value or an output.
pub fn within_limit(len: usize) -> Run<()> {
    if len <= VALUE_LEN_MAX {
        return Ok(());
    }
    Err(format!("A value or an output can be at most {} MiB here. Request less data.", VALUE_LEN_MAX >> 20)
        .into())
}

/// Fails if `words` exceeds the length limit of a list.
fn few_enough(words: usize) -> Run<()> {
    if words <= WORDS_MAX {
        return Ok(());
    }
    Err(format!("A list can have at most {WORDS_MAX} words here. Make it shorter.").into())
}

/// The first line of `text`, truncated for quoting in a message.
fn shortened(text: &str) -> String {
    let line = text.trim().lines().next().unwrap_or_default();
    line.char_indices().nth(200).map_or_else(|| line.to_owned(), |(end, _)| format!("{}…", &line[..end]))
}

//! The signals that a simulated process can receive, and how `kill` and its relatives name them.

use crate::Halt;
use std::str::FromStr;

/// A signal, with its number on Linux.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Signal {
    /// The null signal, which only tests whether a process exists.
    Null = 0,
    Hup = 1,
    Int = 2,
    Kill = 9,
    Term = 15,
    Cont = 18,
    Stop = 19,
}

/// A signal that does not exist, or is not simulated.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("The signal `{0}` is not supported here. Use TERM, KILL, STOP or CONT.")]
pub struct UnsupportedSignal(pub String);

impl From<UnsupportedSignal> for Halt {
    fn from(error: UnsupportedSignal) -> Halt {
        Halt::Unclear(error.to_string())
    }
}

impl Signal {
    /// Returns the status that a shell reports for a process that this signal has ended.
    pub fn exit_status(self) -> i32 {
        128 + self as i32
    }
}

impl FromStr for Signal {
    type Err = UnsupportedSignal;

    /// Parses a number or a name, in any case and with or without `SIG`.
    fn from_str(text: &str) -> Result<Signal, UnsupportedSignal> {
        Ok(match text.to_ascii_uppercase().trim_start_matches("SIG") {
            "0" => Signal::Null,
            "1" | "HUP" => Signal::Hup,
            "2" | "INT" => Signal::Int,
            "9" | "KILL" => Signal::Kill,
            "15" | "TERM" => Signal::Term,
            "18" | "CONT" => Signal::Cont,
            "19" | "STOP" => Signal::Stop,
            _ => return Err(UnsupportedSignal(text.to_owned())),
        })
    }
}

/// Splits the arguments of the builtin `kill` into the name of the signal and the operands.
pub fn kill_operands(args: &[String]) -> (&str, &[String]) {
    match args {
        [option, signal, operands @ ..] if option == "-s" => (signal, operands),
        [option, operands @ ..] if option.starts_with('-') => (&option[1..], operands),
        _ => ("TERM", args),
    }
}

/// Rewrites an argument such as `-9` or `-HUP` as `--signal=…`, so that it is not parsed as a group of options.
pub fn with_signal_option(args: &[String]) -> Vec<String> {
    let is_signal = |name: &&str| {
        name.parse::<Signal>().is_ok()
            || name.parse::<u64>().is_ok()
            || (name.len() > 1 && name.starts_with(char::is_uppercase))
    };
    let rewrite = |arg: &String| match arg.strip_prefix('-').filter(is_signal) {
        Some(name) => format!("--signal={name}"),
        None => arg.clone(),
    };
    args.iter().map(rewrite).collect()
}

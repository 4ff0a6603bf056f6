//! The inputs that the user supplies for a check, and those that a runbook asks for.

use super::coverage::tree::{self, is_positional, render_word, render_words};
use super::read::SourceLine;
use super::words::clipped;
use super::{Need, NeedKind, Pace, TEXT_LEN_MAX};
use crate::shell::placeholder_at;
use crate::shell::syntax::{Command, Kind, Statement, is_name};
use serde::{Deserialize, Serialize};
use vitrine_collections::{OrdMap, OrdSet};

/// The maximum number of runs in a check.
const RUNS_MAX: u32 = 20;
/// The maximum number of arguments, of variables, of answers and of sections.
pub const VALUES_MAX: usize = 100;
/// The maximum length of each of those values, in bytes.
const VALUE_LEN_MAX: usize = 4096;

/// The options of a check.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Inputs {
    /// How quickly the lines are entered.
    pub pace: Pace,
    /// `$1`, `$2` and so on. An empty list means that the script is meant to run without arguments.
    pub arguments: Option<Vec<String>>,
    /// Environment variables, and the values of placeholders such as `<host>`.
    pub variables: OrdMap<String, String>,
    /// The answers to prompts, in order.
    pub answers: Vec<String>,
    /// The Markdown sections to run; empty for all.
    pub sections: Vec<String>,
    /// Lines that the check does not need to reach.
    pub optional: Vec<u32>,
    /// The maximum number of runs.
    pub runs: u32,
    /// Compares failure audits before and after the runbook. [`super::Check`] only records the
    /// [`super::History`] for them.
    pub audit: bool,
    /// Replaces the data and the passwords in the report's scenario.
    pub hides_secrets: bool,
}

impl Default for Inputs {
    fn default() -> Inputs {
        Pace::default().into()
    }
}

impl From<Pace> for Inputs {
    fn from(pace: Pace) -> Inputs {
        Inputs {
            pace,
            arguments: None,
            variables: OrdMap::new(),
            answers: Vec::new(),
            sections: Vec::new(),
            optional: Vec::new(),
            runs: 3,
            audit: true,
            hides_secrets: false,
        }
    }
}

/// Splits a line into arguments at spaces, except inside quotes.
///
/// # Errors
/// A quote is not closed.
pub fn split_arguments(line: &str) -> Result<Vec<String>, String> {
    let args = vitrine_core::config::text::split_args(line.as_bytes())
        .ok_or("A quote in the arguments is not closed, or no space follows it.")?;
    Ok(args.iter().map(|arg| String::from_utf8_lossy(arg).into_owned()).collect())
}

/// Returns `host` for `<host>` and `{{ host }}`.
fn placeholder_name(placeholder: &str) -> &str {
    placeholder.trim_matches(['<', '>', '{', '}', ' '])
}

impl Inputs {
    /// Rejects inputs that exceed the limits.
    pub(super) fn validate(&self) -> Result<(), String> {
        let variables: Vec<String> = self.variables.values().cloned().collect();
        let lists =
            [self.arguments.as_deref().unwrap_or_default(), &variables, &self.answers, &self.sections];
        let is_wrong = |value: &String| value.len() > VALUE_LEN_MAX || value.contains(['\n', '\r']);
        if !(1..=RUNS_MAX).contains(&self.runs) {
            Err(format!("A check has 1 to {RUNS_MAX} runs."))
        } else if lists.iter().any(|list| list.len() > VALUES_MAX || list.iter().any(is_wrong)) {
            Err(format!(
                "A check accepts up to {VALUES_MAX} arguments, variables, answers and sections. Each is one line of up to {} KiB.",
                VALUE_LEN_MAX >> 10
            ))
        } else {
            Ok(())
        }
    }

    fn value_of(&self, placeholder: &str) -> Option<&String> {
        self.variables.get(placeholder).or_else(|| self.variables.get(placeholder_name(placeholder)))
    }

    /// Replaces the placeholders that have values. Returns all placeholders, with `missing` set on those that
    /// have none.
    pub(super) fn replace_placeholders(&self, source: &mut [SourceLine]) -> Result<Vec<Need>, String> {
        let (mut found, mut len) = (Vec::new(), 0);
        for (line, own) in (1..).zip(source).filter(|(_, own)| !own.code.trim_start().starts_with('#')) {
            let (mut rest, mut code) = (own.code.as_str(), String::new());
            while let Some(at) = rest.find(['<', '{']) {
                let placeholder = placeholder_at(&rest[at..]);
                let value = placeholder.and_then(|name| self.value_of(name));
                let end = at + placeholder.map_or(1, str::len);
                found.extend(
                    placeholder.map(|name| Need::new(NeedKind::Variable, name, line, value.is_none())),
                );
                code += &rest[..at];
                code += value.map_or(&rest[at..end], String::as_str);
                rest = &rest[end..];
                if len + code.len() > 2 * TEXT_LEN_MAX {
                    return Err(
                        "With its placeholders replaced, the runbook is too long. Use shorter values.".into(),
                    );
                }
            }
            own.code = code + rest;
            len += own.code.len();
        }
        Ok(found)
    }
}

/// Returns whether a command is `set -- …`.
pub fn sets_arguments(command: &Command) -> bool {
    command.name() == "set" && render_words(command).get(1).is_some_and(|word| word == "--")
}

/// The inputs that the text of a script refers to.
#[derive(Default)]
pub struct ScriptInputs {
    /// Its arguments, and the external variables that have default values.
    pub optional: Vec<Need>,
    /// The variables that it reads and never sets.
    pub external: OrdSet<String>,
    /// The variables that it sets itself.
    pub assigned: OrdSet<String>,
}

impl ScriptInputs {
    pub fn of(statements: &[Statement], source: &[SourceLine]) -> ScriptInputs {
        let (all, mut script_inputs) = (tree::all(statements), ScriptInputs::default());
        all.iter().for_each(|(command, _)| script_inputs.assigned.extend(assigned_by(command)));
        let mut has_arguments =
            all.iter().any(|(command, function)| function.is_empty() && sets_arguments(command));
        for (command, function) in all {
            let variables: Vec<_> = tree::variables(tree::words(command)).collect();
            let reads_arguments =
                command.name() == "getopts" || variables.iter().any(|it| is_positional(&it.name));
            if reads_arguments && function.is_empty() && !std::mem::replace(&mut has_arguments, true) {
                let need = Need::new(NeedKind::Arguments, "arguments", command.line, false);
                script_inputs.optional.insert(0, Need { hint: usage(source), ..need });
            }
            for variable in variables {
                let name = &variable.name;
                let is_external =
                    is_name(name) && !script_inputs.assigned.contains(name) && !name.starts_with("BASH");
                if is_external
                    && script_inputs.external.insert(name.clone())
                    && matches!(variable.operator, ":-" | "-" | ":=" | "=")
                {
                    let need = Need::new(NeedKind::Variable, name, command.line, false);
                    script_inputs
                        .optional
                        .push(Need { hint: clipped(&render_word(&variable.operand), 1), ..need });
                }
            }
        }
        script_inputs.optional.truncate(VALUES_MAX / 2);
        script_inputs
    }
}

/// Returns the variables that a command sets, except for defaults such as `A=${A:-1}`.
fn assigned_by(command: &Command) -> Vec<String> {
    match &command.kind {
        Kind::For { name, .. } => vec![name.clone()],
        Kind::Simple { assignments, .. } => {
            let own =
                assignments.iter().filter(|it| tree::variables(&it.values).all(|read| read.name != it.name));
            let mut names: Vec<String> = own.map(|it| it.name.clone()).collect();
            if matches!(command.name(), "read" | "mapfile" | "readarray" | "getopts" | "local" | "declare") {
                names.extend(render_words(command).into_iter().chain(["REPLY".into(), "OPTARG".into()]));
            }
            names
        }
        _ => Vec::new(),
    }
}

/// Returns what follows `Usage:` in a script.
fn usage(source: &[SourceLine]) -> String {
    let texts = source.iter().filter_map(|line| line.shown.split_once("sage:")).map(|(_, text)| text);
    let mut texts =
        texts.map(|text| text.trim_start_matches([' ', '"']).split('"').next().unwrap_or_default().trim());
    texts
        .find(|text| !text.is_empty())
        .map(|text| clipped(text.trim_start_matches("$0"), 1))
        .unwrap_or_default()
}

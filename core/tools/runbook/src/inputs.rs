//! Finds the inputs that a runbook's text asks for, and validates those that the user supplies.
//!
//! A *placeholder* is a text such as `<host>`, which is replaced before parsing. `ScriptInputs` has the
//! arguments and variables that the parsed script reads. A `Need` tells the user about an input that the
//! runbook accepts or lacks.

use crate::error::CheckError;
use crate::script::source::SourceLine;
use crate::script::tree::{self, is_positional, render_word, render_words};
use crate::words::clipped;
use vitrine_collections::OrdSet;
use vitrine_report::runbook::{Inputs, Need, NeedKind, TEXT_LEN_MAX};
use vitrine_shell::placeholder_at;
use vitrine_shell::syntax::{Command, Kind, Statement, is_name};

/// The maximum number of runs in a check.
const RUNS_MAX: u32 = 20;
/// The maximum number of arguments, of variables, of answers and of sections.
pub const VALUES_MAX: usize = 100;
/// The maximum length of each of those values, in bytes.
const VALUE_LEN_MAX: usize = 4096;

/// Returns `host` for `<host>` and `{{ host }}`.
pub fn placeholder_name(placeholder: &str) -> &str {
    placeholder.trim_matches(['<', '>', '{', '}', ' '])
}

/// Rejects inputs that exceed the limits.
pub fn validate(inputs: &Inputs) -> Result<(), CheckError> {
    let variables: Vec<String> = inputs.variables.values().cloned().collect();
    let lists = [
        inputs.arguments.as_deref().unwrap_or_default(),
        &variables,
        &inputs.answers,
        &inputs.sections,
        &inputs.may_delete,
    ];
    let is_wrong = |value: &String| value.len() > VALUE_LEN_MAX || value.contains(['\n', '\r']);
    if !(1..=RUNS_MAX).contains(&inputs.runs) {
        Err(CheckError::InvalidRuns { limit: RUNS_MAX })
    } else if lists.iter().any(|list| list.len() > VALUES_MAX || list.iter().any(is_wrong)) {
        Err(CheckError::InputsTooLarge { count_max: VALUES_MAX, len_max: VALUE_LEN_MAX })
    } else {
        Ok(())
    }
}

/// Replaces the placeholders that have values. Returns all placeholders, with `missing` set on those that
/// have none.
pub fn replace_placeholders(inputs: &Inputs, source: &mut [SourceLine]) -> Result<Vec<Need>, CheckError> {
    let value_of = |name: &str| inputs.variables.get(name).or(inputs.variables.get(placeholder_name(name)));
    let mut found = Vec::new();
    let mut total_len = 0;

    for (line, source_line) in
        (1..).zip(source).filter(|(_, source_line)| !source_line.code.trim_start().starts_with('#'))
    {
        let mut rest = source_line.code.as_str();
        let mut code = String::new();
        while let Some(start) = rest.find(['<', '{']) {
            let placeholder = placeholder_at(&rest[start..]);
            let value = placeholder.and_then(value_of);
            let end = start + placeholder.map_or(1, str::len);
            found.extend(placeholder.map(|name| Need::new(NeedKind::Variable, name, line, value.is_none())));
            code += &rest[..start];
            code += value.map_or(&rest[start..end], String::as_str);
            rest = &rest[end..];
            if total_len + code.len() > 2 * TEXT_LEN_MAX {
                return Err(CheckError::TooLongWithValues);
            }
        }
        source_line.code = code + rest;
        total_len += source_line.code.len();
    }
    Ok(found)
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
        let all = tree::all(statements);
        let mut script_inputs = ScriptInputs::default();
        for (command, _) in all.iter() {
            script_inputs.assigned.extend(assigned_by(command));
        }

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
pub fn assigned_by(command: &Command) -> Vec<String> {
    match &command.kind {
        Kind::For { name, .. } => vec![name.clone()],
        Kind::Simple { assignments, .. } => {
            let overwrites =
                assignments.iter().filter(|it| tree::variables(&it.values).all(|read| read.name != it.name));
            let mut names: Vec<String> = overwrites.map(|it| it.name.clone()).collect();
            if matches!(command.name(), "read" | "mapfile" | "readarray" | "getopts" | "local" | "declare") {
                names.extend(render_words(command).into_iter().chain(["REPLY".into(), "OPTARG".into()]));
            }
            names
        }
        _ => Vec::new(),
    }
}

/// Returns what follows `Usage:` or `usage:` in a script.
fn usage(source: &[SourceLine]) -> String {
    let texts = source.iter().filter_map(|line| line.shown.split_once("sage:")).map(|(_, text)| text);
    let mut texts =
        texts.map(|text| text.trim_start_matches([' ', '"']).split('"').next().unwrap_or_default().trim());
    texts
        .find(|text| !text.is_empty())
        .map(|text| clipped(text.trim_start_matches("$0"), 1))
        .unwrap_or_default()
}

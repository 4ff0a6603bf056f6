//! Handles a runbook command that cannot be simulated: runs the user's *declaration* for it, or suggests one.
//!
//! A declaration names a program or a line. For example, `--var curl=unrelated` skips `curl`, and `--var
//! 'line 7=means echo 3'` replaces a command in line 7. `Usage` says what the script needs from the command:
//! its output, its exit status, or only the step itself. `unrelated` is enough only for the last.
//!
//! Throughout, `why` is the message with which the simulation has failed.

use super::Shell;
use super::output::Output;
use crate::declarations::{MEANS, UNRELATED, Usage};
use crate::programs::{is_program, reaches_servers};
use crate::words::{clipped, file_name};
use vitrine_report::runbook::LINE_PREFIX;
use vitrine_shell::syntax::{Command, Kind, Statement};
use vitrine_shell::{Flow, Host, Run};

impl Shell {
    fn line_name(&self) -> String {
        format!("{LINE_PREFIX}{}", self.line())
    }

    /// Returns a name for an unknown program with its subcommand, such as `aws s3 cp`.
    fn program_name(&self, args: &[String]) -> Option<String> {
        let program = file_name(&args[0]);
        // A word that is not in the runbook comes from an input, and may be a secret.
        let is_plain = |word: &&str| {
            word.starts_with(char::is_alphabetic)
                && word.chars().all(|c| c.is_alphanumeric() || "-_.".contains(c))
                && self.rehearsal.mentions(word)
        };
        let is_known = is_program(program) || crate::programs::is_runbook_builtin(program);
        let words = args[1..].iter().map(String::as_str).take(2).take_while(is_plain);
        let name = [program].into_iter().chain(words).collect::<Vec<_>>().join(" ");
        // Only the options of `tar` tell a backup from a restore.
        (!is_known && is_plain(&program) && name != "tar").then_some(name)
    }

    /// Runs what the user has declared for a program that could not be simulated, or else fails again.
    pub(super) async fn run_declared(&mut self, args: &[String], why: String) -> Run {
        let usage = if matches!(&args[0][..], "[" | "test") {
            Usage::Status
        } else if self.output_is_read() {
            Usage::Output
        } else if self.conditions > 0 {
            Usage::Status
        } else {
            Usage::Step
        };

        let line = self.line();
        let line_name = self.line_name();
        let mut unknown = self.rehearsal.unknown_names(&why);
        let declarations = &self.rehearsal.declarations;
        // If the failure comes from inside a nested shell, that shell's other commands have not run, so the
        // line's declaration cannot replace it.
        let failed_inside = declarations.is_passed_on(&why);
        // A line's declaration cannot replace two different commands, as in `docker run $(lookup)`.
        let first_words =
            Vec::from_iter(args.iter().take(2).take_while(|word| self.rehearsal.mentions(word)).cloned());
        let is_line_taken = usage != Usage::Output
            && declarations.readers.get(&line).is_some_and(|other| *other != first_words)
            && !first_words.is_empty();

        // Try the line's declaration first, then the program's, then those of the unknown names in the error.
        let candidates = [
            Vec::from_iter((!failed_inside && !is_line_taken).then(|| line_name.clone())),
            Vec::from_iter(declarations.name_for(args)),
            unknown.clone(),
        ];
        let is_usable = |name: &String| {
            declarations.value(name).is_some_and(|value| value != UNRELATED || usage == Usage::Step)
        };
        let Some(names) =
            candidates.into_iter().find(|names| !names.is_empty() && names.iter().all(is_usable))
        else {
            // Nothing usable is declared, so suggest what to declare.
            unknown.retain(|name| !is_usable(name));
            let names = match usage {
                Usage::Step if !unknown.is_empty() => unknown,
                _ if is_line_taken => vec![self.program_name(args).unwrap_or(first_words.join(" "))],
                Usage::Output if declarations.has(&line_name) => {
                    vec![self.program_name(args).unwrap_or(line_name)]
                }
                Usage::Step => vec![self.program_name(args).unwrap_or(line_name)],
                _ => vec![line_name],
            };
            self.rehearsal.declarations.suggest(&why, names, usage);
            return Err(why.into());
        };

        self.rehearsal.declarations.suggestion = None;
        if usage == Usage::Output && names == [line_name] {
            self.rehearsal.declarations.readers.insert(line, first_words);
        }
        self.disks().forget_missing_files();

        let mut status = 0;
        for name in names {
            self.rehearsal.declarations.record_use(&name, line);
            let value = self.rehearsal.declarations.value(&name).unwrap_or_default().to_owned();
            status = match value.strip_prefix(MEANS) {
                Some(script) => self.substitute(script, &args[1..]).await?,
                None => {
                    self.file_programs().record_export(file_name(&args[0]), &args[1..]);
                    self.print_unknown(&clipped(&args[0], 1))?
                }
            };
        }
        Ok(status)
    }

    /// Runs the script of a `means` declaration with the arguments of the command that it replaces.
    async fn substitute(&mut self, script: &str, args: &[String]) -> Run {
        let outer_arguments = std::mem::replace(&mut self.scope.arguments, args.to_vec());
        self.rehearsal.declarations.is_substituting = true;
        let result = self.script(script).await;
        self.rehearsal.declarations.is_substituting = false;
        self.scope.arguments = outer_arguments;
        result
    }

    /// Returns the declared status of a command whose words, redirections or syntax could not be simulated.
    pub(super) fn declared_status(&mut self, command: &Command, why: &str) -> Option<i32> {
        let is_test = command.is_question() || self.conditions > 0;
        // What cannot be parsed may hold any number of steps.
        let is_excluded = matches!(command.kind, Kind::Wrong(_)) || (!is_test && self.output_is_read());
        let name = format!("{LINE_PREFIX}{}", command.line);
        let declarations = &mut self.rehearsal.declarations;
        if is_excluded || declarations.is_passed_on(why) {
            return None;
        }

        let status = match declarations.value(&name) {
            Some(UNRELATED) if !is_test => 0,
            Some("means true") => 0,
            Some("means false") => 1,
            _ => {
                declarations.suggest(why, vec![name], if is_test { Usage::Status } else { Usage::Syntax });
                return None;
            }
        };
        declarations.record_use(&name, command.line);
        Some(status)
    }

    /// Returns whether a command's text names a function or a program that reaches servers, also through a variable.
    fn may_reach_servers(&self, source: &str) -> bool {
        let is_separator = |c: char| !c.is_alphanumeric() && !"-_".contains(c);
        let values = source
            .split(is_separator)
            .filter_map(|name| self.scope.variables.get(name))
            .flat_map(|it| it.iter());
        let texts = values.chain(&self.scope.arguments).map(String::as_str).chain([source]);
        texts
            .flat_map(|text| text.split(is_separator))
            .any(|word| reaches_servers(word) || self.scope.functions.contains_key(word))
    }

    /// Skips the rest of a statement that lacks a command's output, if its line is declared unrelated. Returns
    /// false if that could hide a command to a server, or a variable that a later line reads.
    pub(super) fn skips_unrelated(&mut self, statement: &Statement, why: &str) -> bool {
        let is_skippable = |command: &Command| {
            // Other builtins can set variables.
            let is_program = command.name() == "xargs" || !vitrine_shell::is_builtin(command.name());
            matches!(&command.kind, Kind::Simple { assignments, .. } if assignments.is_empty())
                && is_program
                && !self.may_reach_servers(&command.source)
        };
        let is_harmless = statement.rest.is_empty() && statement.first.commands.iter().all(is_skippable);

        let declarations = &mut self.rehearsal.declarations;
        let lacks_output =
            declarations.suggestion.as_ref().is_some_and(|it| it.why == why && it.usage == Usage::Output);
        let is_skipped = lacks_output && is_harmless && declarations.excuses_line(statement.line);

        if is_skipped {
            declarations.suggestion = None;
            declarations.skipped_lines.insert(statement.line);
            self.disks().forget_missing_files();
        }
        is_skipped
    }
}

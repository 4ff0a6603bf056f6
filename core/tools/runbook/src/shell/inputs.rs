//! Passes the user's inputs to a script, and records the missing ones.
//!
//! Inputs are arguments, variables (`--var NAME=VALUE`), and answers to prompts. Each one that the script
//! asks for becomes a `Need` in the report, so that the user can supply it and check again.
//!
//! A script's `exit` is judged here too. If it exits for lack of an input, as after a usage message, the
//! check is incomplete (`Level::Unchecked`) rather than failed.

use super::Shell;
use crate::inputs::{VALUES_MAX, assigned_by};
use crate::rehearsal::Exit;
use crate::words::clipped;
use vitrine_core::sim::language::expand;
use vitrine_report::Level;
use vitrine_report::runbook::{Need, NeedKind, Pace, Topic};
use vitrine_shell::options::Options;
use vitrine_shell::syntax::{Command, Statement, is_name, is_name_char};
use vitrine_shell::{Builtins, Halt, Run};

/// After this many unanswered prompts, the script is assumed to prompt forever, as a menu does.
const UNANSWERED_MAX: usize = 12;

impl Shell {
    /// Records the passwords in a command that is about to run, which may have been computed.
    pub fn learn_secrets(&mut self, args: &[String]) {
        let mut words = args.to_vec();
        for (before, arg) in args.iter().zip(args.iter().skip(1)) {
            let source = arg.strip_prefix("--from-file=").or((before == "--from-file").then_some(arg));
            if let Some(Ok(text)) =
                source.map(|it| self.paths().read_file(it.rsplit('=').next().unwrap_or(it)))
            {
                words.push(format!("--from-literal=file={text}"));
            }
        }
        self.rehearsal.secrets.learn_from_words(&words);
    }

    /// Returns an input with `$id(A1)` or `$addr(A1)` replaced. Any other `$` may be part of a password.
    fn resolved(&self, value: &str) -> Run<String> {
        if !value.starts_with("$id(") && !value.starts_with("$addr(") {
            return Ok(value.to_owned());
        }
        Ok(expand(&self.rehearsal.world, value)
            .map_err(|why| format!("The input `{value}` is invalid: {why}."))?)
    }

    /// Sets the arguments and variables before the first line.
    pub(super) fn apply_inputs(&mut self) -> Run<()> {
        let runbook = self.runbook.clone();
        let inputs = self.inputs.clone();
        self.rehearsal.coverage.has_arguments = inputs.arguments.is_some();
        self.scope.arguments =
            inputs.arguments.iter().flatten().map(|it| self.resolved(it)).collect::<Run<_>>()?;
        for (name, value) in inputs.variables.iter().filter(|(name, _)| is_name(name)) {
            if self.rehearsal.declarations.has(name) {
                continue;
            }
            let value = self.resolved(value)?;
            self.scope.export(name, &value);
            if runbook.script_inputs.assigned.contains(name) {
                self.rehearsal
                    .remarks
                    .push(format!("The runbook sets `{name}` itself, which replaces your value."));
            } else {
                self.rehearsal.coverage.supplied.insert(name.clone());
            }
            if runbook.script_inputs.external.contains(name) {
                self.record_need(NeedKind::Variable, name, false);
            }
        }
        Ok(())
    }

    /// Records the inputs and the final variables, which show what password a rotation was meant to set.
    pub(super) fn record_variables(&mut self) {
        let inputs = &self.inputs;
        let journal = &mut self.rehearsal.journal;
        let arguments = inputs.arguments.iter().flatten();
        journal.supplied_values =
            inputs.variables.values().chain(arguments).chain(&inputs.answers).cloned().collect();

        journal.variables.extend(inputs.variables.clone());
        for scope in self.login_scopes.iter().chain([&self.state.scope]) {
            journal
                .variables
                .extend(scope.variables.iter().map(|(name, values)| (name.clone(), values.join(" "))));
        }
    }

    fn record_need(&mut self, kind: NeedKind, name: &str, missing: bool) {
        let line = self.rehearsal.line;
        match self.rehearsal.needs.iter().position(|need| need.kind == kind && need.name == name) {
            Some(at) => self.rehearsal.needs[at].missing |= missing,
            None if self.rehearsal.needs.len() < VALUES_MAX => {
                self.rehearsal.needs.push(Need::new(kind, name, line, missing))
            }
            None => {}
        }
    }

    /// Returns the input for a variable of the current Docker container, whose environment a setup does not record.
    pub(super) fn container_input(&self, name: &str) -> Option<String> {
        let place = self.scope.place.as_ref().filter(|it| it.is_container && it.pod.is_none());
        place.filter(|_| is_name(name)).map(|_| format!("container {name}"))
    }

    /// Records the variables that a command would have set, had it been simulated.
    pub(super) fn skip_assignments(&mut self, command: &Command) {
        let line = self.rehearsal.line;
        for name in
            assigned_by(command).into_iter().filter(|it| self.runbook.script_inputs.assigned.contains(it))
        {
            self.skipped_assignments.entry(name).or_insert(line);
        }
    }

    /// Handles a read of an unset variable. Fails unless the script only tests whether it is set, or it is an
    /// argument beyond those that the user has supplied.
    pub(super) fn handle_unset_variable(&mut self, name: &str) -> Run<()> {
        let is_argument = name.parse::<usize>().is_ok();
        let is_input = if is_argument {
            self.rehearsal.needs.iter().any(|need| need.kind == NeedKind::Arguments)
        } else {
            self.runbook.script_inputs.external.contains(name)
        };

        let is_left_out = is_argument && self.inputs.arguments.is_some() && !self.scope.settings.nounset;
        let missing = !self.asks_whether_set && !is_left_out;
        match (is_input, is_argument) {
            (true, true) => self.record_need(NeedKind::Arguments, "arguments", missing),
            (true, false) => self.record_need(NeedKind::Variable, name, missing),
            _ => {}
        }
        if !missing {
            return Ok(());
        }

        let skipped_line = self.skipped_assignments.get(name);
        let why = match (skipped_line, self.container_input(name)) {
            (Some(line), _) => format!("`${name}` is not known, because line {line} was not simulated. Fix that line first."),
            (_, Some(input)) => self.rehearsal.request_input(format!(
                "`${name}` is not set here, and `{input}` has no value. If the container has this variable, pass `{}`. If not, add `-e {name}`.",
                self.rehearsal.advise_option(&input, "VALUE")
            )),
            _ if is_argument => format!("`${name}` is not set. Supply the script's arguments."),
            _ if is_input => self.rehearsal.request_input(format!(
                "`${name}` is not set. Supply its value with `{}`, or write `{name}=…` above.",
                self.rehearsal.advise_option(name, "VALUE")
            )),
            _ => {
                format!("`${name}` is not set here. Write `{name}=…` above, or fix the line that sets it.")
            }
        };
        self.rehearsal.declarations.suggest_nothing(&why);
        Err(why.into())
    }

    /// Returns the user's next answer, and records the question.
    pub fn next_answer(&mut self, question: &str) -> Run<Option<String>> {
        let asked = self.rehearsal.needs.iter().filter(|need| need.kind == NeedKind::Answer).count();
        if asked >= self.inputs.answers.len() + UNANSWERED_MAX {
            return Err(Halt::Over("The script keeps asking. Supply the answers to its prompts.".into()));
        }
        let answer = self.inputs.answers.get(asked).map(|answer| self.resolved(answer)).transpose()?;
        let need = Need::new(NeedKind::Answer, &clipped(question, 1), self.rehearsal.line, answer.is_none());
        self.rehearsal.needs.push(need);
        Ok(answer)
    }

    /// Runs `read` with the keyboard as its input.
    pub(super) async fn read_from_keyboard(&mut self, args: &[String]) -> Run {
        let options = Options::of(args, "p t n N a d u i");
        let mut names: Vec<&str> =
            options.rest.iter().map(String::as_str).chain(options.value("a")).collect();
        let mentions_in_read = usize::from(!names.is_empty());
        names.extend(names.is_empty().then_some("REPLY"));
        let words = self.runbook.source.iter().flat_map(|line| line.code.split(|c| !is_name_char(c)));
        // If the names appear nowhere but in this `read`, the prompt only waits for Enter.
        let answer = if words.filter(|word| names.contains(word)).count() <= mentions_in_read * names.len() {
            String::new()
        } else {
            let question =
                options.value("p").map_or_else(|| format!("read {}", names.join(" ")), str::to_owned);
            self.rehearsal.coverage.supplied.extend(names.iter().map(|name| (*name).to_owned()));
            self.next_answer(&question)?.ok_or_else(|| {
                let why = "This prompt has no answer. Supply one with `--answer TEXT`.";
                self.rehearsal.declarations.suggest_nothing(why);
                why
            })?
        };
        let keyboard = self.input.replace(answer + "\n");
        let result = self.builtin("read", args).await;
        self.input = keyboard;
        result.unwrap_or(Ok(0))
    }

    /// Returns whether the runbook passes this value to an option anywhere, given the current variables.
    pub fn passes_option(&self, option: &str, value: &str) -> bool {
        let rests = self.runbook.source.iter().flat_map(|line| line.code.split(option).skip(1));
        let mut words = rests.filter_map(|rest| rest.trim_start_matches('=').split_whitespace().next());
        words.any(|word| self.with_variables(word).replace(['"', '\''], "") == value)
    }

    /// Judges an `exit` that skips the statements in `rest`.
    pub(super) fn judge_early_exit(&mut self, status: i32, rest: &[Statement]) {
        let has_gaps = self.rehearsal.has_finding(|finding| finding.level == Level::Unchecked);
        let has_begun = self.connections.sessions > 0 || !self.rehearsal.coverage.changed.is_empty();
        let asks = |kind| self.rehearsal.needs.iter().any(|need| need.kind == kind);
        // A script may query the servers before it reads its arguments or asks for confirmation.
        let lacks_input = self.rehearsal.coverage.changed.is_empty()
            && (asks(NeedKind::Answer) || (asks(NeedKind::Arguments) && self.inputs.arguments.is_none()));
        let naming_advice = match self.rehearsal.container_names() {
            Some(known) => format!("The servers' containers are: {known}. Supply any inputs that it expects."),
            None => "Open the Compose file with their `container_name`, or use the names of the nodes. Supply any inputs that it expects.".into(),
        };

        let (level, text, advice) = match status {
            0 if rest.is_empty() || self.runbook.outline.is_handler(rest) => return,
            0 => (
                Level::Unchecked,
                "The script exits here, so the lines after it did not run.".into(),
                "Supply the inputs or set up the state that it needs to continue, or remove the `exit`.",
            ),
            _ if self.inherited_failure == Some(self.rehearsal.line) => (
                Level::Unchecked,
                "The script exits here because of a problem that existed before the first line.".into(),
                "Repair the cluster first, and check again.",
            ),
            _ if !has_begun && self.connections.has_listed_containers => (
                Level::Unchecked,
                format!(
                    "The script exits here with status {status}, possibly because your containers have other names."
                ),
                naming_advice.as_str(),
            ),
            _ if lacks_input || (!has_begun && !self.rehearsal.needs.is_empty()) => {
                let is_rejected = self.rehearsal.needs.iter().all(|need| need.kind != NeedKind::Answer);
                for need in self.rehearsal.needs.iter_mut() {
                    need.missing |= is_rejected && need.kind == NeedKind::Arguments;
                }
                let text = format!("The script exits here with status {status}, before it changes anything.");
                (Level::Unchecked, text, "Supply the inputs that it expects.")
            }
            _ if has_gaps => (
                Level::Unchecked,
                format!(
                    "The script exits here with status {status}, possibly because of a line that was not checked."
                ),
                "Fix those lines first.",
            ),
            _ => (
                Level::Error,
                format!("The script exits here with status {status}."),
                if rest.is_empty() {
                    ""
                } else {
                    "The lines after it did not run. Fix what failed, and check again."
                },
            ),
        };

        self.rehearsal.coverage.is_cut_short = true;
        self.rehearsal.add_finding(level, Topic::Script, text, advice);
    }

    /// Fails a script that ends with a nonzero status. Lines that a person types have no overall status.
    pub(super) fn judge_final_status(&mut self) {
        let run = &mut self.rehearsal;
        let Some(Exit { line, status }) = run.error_exit else { return };
        let has_shebang = self.runbook.source.first().is_some_and(|it| it.code.starts_with("#!"));
        let is_explained = run.coverage.is_cut_short
            || (run.coverage.has_skipped_branch(line) && !self.inputs.optional.contains(&line))
            || self.inherited_failure == Some(line)
            || run.has_finding(|it| it.line == line && matches!(it.level, Level::Error | Level::Unchecked));
        if (self.pace == Pace::Script || has_shebang) && !is_explained {
            let text = format!("The script ends with status {status}, because its last command fails.");
            let advice =
                "Fix what this command tests. If its failure is expected, end the script with `exit 0`.";
            run.add_finding_at(line, Level::Error, Topic::Script, text, advice);
        }
    }

    /// Returns all inputs that the user can supply or has supplied.
    pub fn all_needs(&mut self) -> Vec<Need> {
        for need in &self.runbook.clone().placeholders {
            // A placeholder in a usage message needs no value.
            let is_used = self.rehearsal.has_finding(|finding| {
                finding.topic == Topic::Unchecked
                    && (finding.line == need.line || finding.text.contains(&need.name))
            });
            if (is_used || !need.missing)
                && self.rehearsal.needs.len() < VALUES_MAX
                && self.rehearsal.needs.iter().all(|it| it.name != need.name)
            {
                self.rehearsal.needs.push(need.clone());
            }
        }
        std::mem::take(&mut self.rehearsal.needs)
    }

    /// Saves a dump for each backup that the user has assigned to a node. This must precede the first line, which may stop the node.
    pub(super) async fn make_backups(&mut self) -> Run<()> {
        let paths_by_node = self.paths().backups_by_node();

        for &node in paths_by_node.keys() {
            let master = self.rehearsal.master_of(node);
            self.sessions().write_marker(master).await?;
        }
        for (&node, paths) in &paths_by_node {
            self.sessions().save_dump(node).await?;
            self.disks().supply_backups(node, paths)?;
        }

        // The node's own dump must differ too, or a mere restart could look like a restore.
        for &node in paths_by_node.keys() {
            self.sessions().diverge(node).await?;
            self.sessions().save_dump(node).await?;
        }
        Ok(())
    }
}

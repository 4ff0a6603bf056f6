//! What the shell asks of a container. Where a script cannot be followed, it is read on, and the doubt is noted.

use super::{COMMAND_COST, DEPTH_MAX, Lookup, ROUNDS_MAX, Shell, is_unknown};
use crate::shell::options::Options;
use crate::shell::syntax::{Command, Kind, Statement};
use crate::shell::{Dialect, Expand, Halt, Host, Run, boxed, sed, too_deep};

impl Host for Shell<'_> {
    type Place = ();
    const DIALECT: Dialect = Dialect::Script;
    const ROUNDS_MAX: usize = ROUNDS_MAX;

    async fn program(&mut self, words: &[String]) -> Run {
        let Some((path, args)) = words.split_first() else { return Ok(0) };
        self.descend()?;
        let result = boxed(|| self.named_program(path, args)).await;
        self.depth -= 1;
        result
    }

    fn load(&mut self, path: &str) -> Run<Option<String>> {
        if self.is_partial(path) {
            self.unknown();
        }
        Ok(self.read(path))
    }

    fn save(&mut self, path: &str, text: &str, append: bool, is_whole: bool) -> Run<()> {
        self.write(path, text, append, is_whole)
    }

    /// The folders of an image are not known, so a loop over their files cannot be followed.
    fn files_like(
        &mut self,
        _pattern: &str,
        word: &str,
        command: Option<&[String]>,
    ) -> Run<Option<Vec<String>>> {
        if command.is_none() && word.contains('*') && word.contains('/') {
            self.unclear.get_or_insert_with(|| word.to_owned());
        }
        Ok(None)
    }

    fn edit(&mut self, options: &Options<'_>, scripts: &[&str], files: &[String]) -> Run {
        files.iter().try_fold(0, |status, path| Ok(status.min(self.edit_file(options, scripts, path)?)))
    }

    /// Only the `s` commands count.
    fn sed_in_part(&mut self, options: &Options<'_>, scripts: &[&str], text: &str) -> Run<Option<String>> {
        let mut text = text.to_owned();
        let commands = scripts.iter().flat_map(|script| script.split([';', '\n']));
        for command in commands.filter(|command| command.trim_start().starts_with('s')) {
            self.spend(text.len())?;
            text = sed(self, options, &[command], &text).map_or(text, |edited| edited.text);
        }
        Ok(Some(text))
    }

    fn test_file(&mut self, operator: &str, path: &str) -> Run<Option<bool>> {
        if self.is_folder(path) {
            return Ok(["-d", "-e", "-f"].contains(&operator).then_some(operator != "-f"));
        }
        Ok(match self.look_up(path) {
            _ if !["-f", "-e", "-r", "-s"].contains(&operator) => None,
            // A file that was brought counts as full, because a large one has no text here.
            Lookup::Text(text) => Some(
                operator != "-s" || !text.is_empty() || !self.disk.files.contains_key(&self.absolute(path)),
            ),
            Lookup::NotBrought { is_file: false, .. } if path.contains('*') => {
                self.unclear.get_or_insert_with(|| path.to_owned());
                Some(false)
            }
            Lookup::NotBrought { is_file, .. } => Some(is_file),
            Lookup::Nothing => (!self.is_partial(path)).then_some(false),
        })
    }

    fn preset(&self, name: &str) -> Option<String> {
        match name {
            "PWD" => Some(self.scope.folder.clone()),
            "BASH_SOURCE" => self.scope.environment("0"),
            "RANDOM" | "SECONDS" => Some(format!("$(echo ${name})")),
            _ => None,
        }
    }

    /// The name of a host stands in the place of its address.
    async fn known_output(&mut self, list: &[Statement]) -> Run<Option<String>> {
        let Some(command) = list.first().and_then(|statement| statement.first.commands.first()) else {
            return Ok(None);
        };
        let skipped = match command.name() {
            "getent" => 2,
            "dig" => 1,
            _ => return Ok(None),
        };
        self.has_looked_up = true;
        self.descend()?;
        let words = self.fields(command.words()).await;
        self.depth -= 1;
        Ok(Some(
            words?.into_iter().skip(skipped).find(|word| !word.starts_with(['+', '-'])).unwrap_or_default(),
        ))
    }

    fn use_unset(&mut self, name: &str) -> Run<()> {
        // A variable that is only asked about need not be set.
        if !self.is_testing
            && name.starts_with(|c: char| c.is_ascii_alphabetic())
            && !self.scope.variables.contains_key(name)
        {
            self.unset.insert(name.to_owned());
        }
        Ok(())
    }

    fn stand_in(source: &str, _why: String) -> Run<String> {
        Ok(format!("$({})", source.replace('\n', " ")))
    }

    fn is_unknown(text: &str) -> bool {
        is_unknown(text)
    }

    async fn count_command(&mut self) -> Run<()> {
        self.has_run_script = true;
        self.spend(COMMAND_COST)
    }

    async fn count_round(&mut self) -> Run<()> {
        self.spend(16)
    }

    fn spend(&mut self, cost: usize) -> Run<()> {
        self.fuel = self.fuel.saturating_sub(cost);
        if self.fuel > 0 { Ok(()) } else { Err(Halt::Over(String::new())) }
    }

    fn descend(&mut self) -> Run<()> {
        self.spend(if self.depth < DEPTH_MAX { 16 } else { usize::MAX })?;
        self.depth += 1;
        Ok(())
    }

    fn unclear_command(&mut self, command: &Command, why: String) -> Run {
        if why == too_deep() {
            self.spend(usize::MAX)?;
        }
        // An answer or an output that is not known gets its own note if something depends on it.
        let only_answers = self.conditions > 0
            || matches!(command.kind, Kind::Test(_))
            || matches!(command.name(), "[" | "test");
        let only_prints =
            matches!(command.name(), "echo" | "printf" | "seq" | "expr") && !command.source.contains(" -v ");
        if matches!(command.kind, Kind::Wrong(_)) || !(only_answers || only_prints) {
            self.unclear.get_or_insert_with(|| command.source.clone());
        }
        Ok(self.unknown())
    }

    fn failed(&mut self, _status: i32) -> Run<()> {
        self.has_failed |= self.guesses == 0 && self.processes.is_empty() && !self.may_have_left;
        Ok(())
    }
}

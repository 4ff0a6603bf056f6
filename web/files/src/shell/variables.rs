//! Reads, sets and declares variables.

use super::arithmetic::Arithmetic;
use super::syntax::{Assignment, Part, is_name};
use super::{Expand, Host, Run, UNKNOWN, few_enough, within_limit};
use std::rc::Rc;

/// How many characters of `$IFS` count.
const SEPARATORS_MAX: usize = 32;
const NO_KEYS: &str =
    "Arrays with names as keys are not known here. Use a plain array, or one variable for each.";
const NO_GAPS: &str = "An array cannot have gaps here. Fill it from index 0 on, or use `NAME+=(value)`.";

/// The place in a list that an index means. A negative one counts from the end.
pub fn position(index: i64, len: usize) -> Option<usize> {
    usize::try_from(if index < 0 { len as i64 + index } else { index }).ok()
}

/// Reads, sets and declares variables.
pub trait Variables: Host {
    /// Sets a variable.
    fn set(&mut self, name: &str, values: Vec<String>) -> Run<()> {
        within_limit(values.iter().map(String::len).sum())?;
        few_enough(values.len())?;
        if !self.scope.variables.contains_key(name) {
            self.add_variable()?;
        }
        if self.scope.exports_all {
            self.scope.exported.insert(name.to_owned());
        }
        self.scope.variables.insert(name.to_owned(), Rc::new(values));
        Ok(())
    }

    /// Sets an element of an array, or adds one at its end.
    fn set_element(&mut self, name: &str, index: i64, value: String) -> Run<()> {
        let mut all = self.scope.variables.get(name).map(|all| all.to_vec()).unwrap_or_default();
        self.spend(all.iter().map(|value| value.len() / 16 + 16).sum())?;
        match position(index, all.len()).filter(|&at| at <= all.len()).ok_or(NO_GAPS)? {
            at if at == all.len() => all.push(value),
            at => all[at] = value,
        }
        self.effects += 1;
        self.set(name, all)
    }

    /// The elements of a variable; `None` if it is not set.
    fn get(&self, name: &str) -> Option<Rc<Vec<String>>> {
        let one = |value: String| Some(Rc::new(vec![value]));
        match (name, name.parse::<usize>()) {
            ("?", _) if self.status == UNKNOWN => one(Self::stand_in("echo $?", String::new()).ok()?),
            ("?", _) => one(self.status.to_string()),
            ("#", _) => one(self.scope.arguments.len().to_string()),
            ("@" | "*", _) => Some(Rc::new(self.scope.arguments.clone())),
            ("$" | "!", _) => one("1".into()),
            (_, Ok(number @ 1..)) => one(self.scope.arguments.get(number - 1)?.clone()),
            _ => self.scope.variables.get(name).cloned().or_else(|| one(self.preset(name)?)),
        }
    }

    /// An element of a variable. After a value that is not known, nobody knows which one has an index.
    fn element(&self, name: &str, index: i64) -> Option<String> {
        let all = self.get(name)?;
        let at = position(index, all.len());
        let before = &all[..at.filter(|_| index >= 0).map_or(all.len(), |at| at.min(all.len()))];
        before.iter().find(|value| Self::is_unknown(value)).or_else(|| all.get(at?)).cloned()
    }

    /// `$IFS`.
    fn separators(&self) -> String {
        let set = self.scope.variables.get("IFS").and_then(|all| all.first());
        set.map_or(" \t\n", String::as_str).chars().take(SEPARATORS_MAX).collect()
    }

    /// Gives the status of the last command substitution, as the shell does.
    async fn assign_all(&mut self, assignments: &[Assignment]) -> Run {
        let mut status = 0;
        for assignment in assignments {
            self.assign(assignment).await?;
            if assignment.values.iter().flatten().any(|piece| matches!(piece.part, Part::Output { .. })) {
                status = self.status;
            }
        }
        Ok(status)
    }

    async fn assign(&mut self, assignment: &Assignment) -> Run<()> {
        let Assignment { name, index, append, is_array, values } = assignment;
        if *is_array {
            let new = self.fields(values).await?;
            if new.iter().any(|value| value.starts_with('[') && value.contains("]=")) {
                return Err(NO_KEYS.into());
            }
            let old = self.get(name).filter(|_| *append).unwrap_or_default();
            self.spend(old.iter().map(|value| value.len() + 16).sum())?;
            self.effects += 1;
            return self.set(name, [&old[..], &new].concat());
        }
        let index = match index {
            // The array stays unknown.
            Some(_) if self.element(name, 0).is_some_and(|first| Self::is_unknown(&first)) => return Ok(()),
            Some(index) => self.number(index).await?,
            None => 0,
        };
        let new = self.text(&values[0]).await?;
        let old = self.element(name, index).filter(|_| *append).unwrap_or_default();
        let value = match self.scope.integers.contains(name) {
            true if new.is_empty() => self.computed(&old)?,
            true => self.computed(&format!("{old}+({new})"))?,
            false => old + &new,
        };
        self.set_element(name, index, value)
    }

    /// `export`, `local`, `readonly` and `declare`.
    async fn declare(&mut self, args: &[String], assignments: &[Assignment]) -> Run {
        let (options, bare): (Vec<&String>, Vec<&String>) =
            args[1..].iter().partition(|arg| arg.starts_with('-'));
        let has = |letters: &[char]| options.iter().any(|option| option.contains(letters));
        let keyed = has(&['A']).then(|| Self::stand_in("declare -A", NO_KEYS.into())).transpose()?;
        if has(&['n', 'l', 'u'])
            || bare.iter().any(|arg| Self::is_unknown(arg.split('=').next().unwrap_or(arg)))
        {
            return Err(format!("This form of `{}` is not known here. Write `NAME=value`.", args[0]).into());
        }
        let bare = bare
            .iter()
            .map(|arg| arg.split_once('=').map_or((arg.as_str(), None), |(name, value)| (name, Some(value))));
        let is_local =
            !matches!(args[0].as_str(), "export" | "readonly") && !has(&['g']) && !self.locals.is_empty();
        let assigned = assignments.iter().map(|assignment| (assignment.name.as_str(), None));
        for (name, value) in bare.chain(assigned).filter(|(name, _)| is_name(name)) {
            let saved = self.scope.save(name);
            if let Some(replaced) = self.locals.last_mut().filter(|_| is_local)
                && replaced.iter().all(|earlier| earlier.name != name)
            {
                replaced.push(saved);
            }
            self.scope.exported.extend((args[0] == "export" || has(&['x'])).then(|| name.to_owned()));
            self.scope.integers.extend(has(&['i']).then(|| name.to_owned()));
            match keyed.as_deref().or(value) {
                Some(value) => {
                    self.set(name, Vec::new()).and_then(|()| self.set_element(name, 0, value.to_owned()))?
                }
                None if is_local && assignments.iter().all(|assignment| assignment.name != name) => {
                    self.set(name, Vec::new())?;
                }
                None => {}
            }
        }
        if keyed.is_some() { Ok(0) } else { self.assign_all(assignments).await.map(|_| 0) }
    }
}

impl<H: Host> Variables for H {}

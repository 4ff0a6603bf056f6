//! docker exec, and the shell that it opens in a container.
//!
//! Containers are simulated. A command runs "inside" one when the shell's `Scope` has that container as its
//! `place`, with its working directory and environment. `Run` is an exit status or an error.

use super::container::Container;
use crate::shell::{Effect, Place, Shell, file_name};
use std::rc::Rc;
use vitrine_import::path::join;
use vitrine_machine::docker::{Attachment, CommandLine, Status};
use vitrine_machine::processes::Grace;
use vitrine_shell::streams::Input;
use vitrine_shell::{Flow, Run, Scope};

/// Returns true for a shell that reads its commands from the keyboard.
pub fn is_shell(command: &[String]) -> bool {
    matches!(command, [program] if matches!(file_name(program), "sh" | "bash" | "ash"))
}

fn scope_in(container: &Container) -> Scope<Place> {
    let mut scope = Scope::at(Rc::new(container.clone()));
    scope.folder.clone_from(&container.folder);
    container.process.variables.iter().for_each(|(name, value)| scope.export(name, value));
    scope
}

impl Shell {
    /// Runs a command in a running container, or opens its shell.
    pub(super) async fn exec(
        &mut self,
        mut container: Container,
        attachment: &Attachment,
        command: &[String],
    ) -> Run {
        container.folder = join(&container.folder, attachment.folder.as_deref().unwrap_or_default());
        container.process.variables.extend(attachment.variables.clone());
        if is_shell(command) && self.input.is_none() {
            self.enter_container(&container);
            return Ok(0);
        }

        let input = self.withhold_input(attachment);
        let had_tty = std::mem::replace(&mut self.has_tty, attachment.has_terminal);
        let result = self.run_inside(&container, command).await;
        self.has_tty = had_tty;
        input.map(|input| self.restore_input(input));
        result
    }

    /// Hides a redirected input from a command that was started without `-i`, and returns it.
    pub(super) fn withhold_input(&mut self, attachment: &Attachment) -> Option<Input> {
        (self.input.is_some() && !attachment.has_input).then(|| self.replace_input(Some(String::new())))
    }

    /// Handles a `run` or `exec` that failed before its command. If that was interactive, the next lines are meant
    /// for it, so they must not run on the host.
    pub(super) fn refuse_next_lines(&self, line: &CommandLine) {
        let operands = line.options().rest;
        let ([name, command @ ..], "run" | "exec") = (&operands[..], line.verb.as_str()) else { return };
        if line.verb == "exec" && is_shell(command) && self.input.is_none() {
            self.enter_container(&Container {
                name: name.clone(),
                folder: "/".into(),
                ..Container::default()
            });
        }
        self.fail_client(command);
    }

    /// Runs one command in a container's scope, and then restores the current one.
    pub(super) async fn run_inside(&mut self, container: &Container, command: &[String]) -> Run {
        let outer = std::mem::replace(&mut self.scope, scope_in(container));
        let result = self.nested(command).await;
        self.leave_shell(outer, result).await
    }

    /// Makes the tab's next lines run in a container.
    pub(super) fn enter_container(&self, container: &Container) {
        self.workspace.borrow_mut().container_scopes.insert(self.origin.tab, scope_in(container));
        self.workspace.borrow_mut().docker.main_shells.remove(&self.origin.tab);
        self.emit(Effect::Enter(format!("{}#", container.name)));
    }

    /// Stops a container if the shell that the user leaves is its main process.
    pub(in crate::shell) async fn leave_container(&mut self) -> Run {
        let is_main = self.workspace.borrow_mut().docker.main_shells.remove(&self.origin.tab);
        if let Some(container) =
            self.scope.place.clone().filter(|container| is_main && self.status_of(container).is_up())
        {
            self.stop_container(&container, Grace::Given(0)).await?;
        }
        Ok(0)
    }

    /// Fails if the tab's shell is in a container that does not run.
    pub(in crate::shell) fn check_place(&self, script: &str) -> Run<()> {
        let Some(container) =
            self.scope.place.as_ref().filter(|container| self.status_of(container) != Status::Running)
        else {
            return Ok(());
        };
        self.fail_client(&Vec::from_iter(script.split_whitespace().map(String::from)));
        Err(format!("Not run: the container {} is not running. Type exit to leave it.", container.name)
            .into())
    }
}

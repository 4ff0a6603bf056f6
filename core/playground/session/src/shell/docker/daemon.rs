//! What the `docker` command of `vitrine_machine` needs from the terminal: its containers by name, their changes
//! as operations, and advice for each error.
//!
//! A node that is in no container answers to its name as if it were one, so that `docker restart A1` works.

use super::compose::Project;
use super::container::Container;
use super::run::Mode;
use crate::shell::host::ERROR_COST;
use crate::shell::launch::SETTLE_US;
use crate::shell::servers::{LOOPBACK, Server};
use crate::shell::{Effect, Shell};
use vitrine_core::sim::model::Mount;
use vitrine_machine::docker::{
    Attachment, CommandLine, Containers, Daemon, Definition, Description, DockerError, Failure, Frontend,
    Outcome, Status, container_operand, id_of, volume_path,
};
use vitrine_machine::processes::{self, Grace, Sender};
use vitrine_report::NodeId;
use vitrine_shell::options::Options;
use vitrine_shell::programs::signal::Signal;
use vitrine_shell::{Flow, Halt, Host, Run};

/// The terminal's Docker, while it runs one command.
pub struct Session<'a> {
    pub shell: &'a mut Shell,
    pub line: &'a CommandLine,
    /// The project of a Compose command.
    pub project: Option<Project>,
    /// Whether `run` or `exec` got as far as its command.
    pub has_run_command: bool,
}

/// What a description stands for.
enum Target {
    Container(Box<Container>),
    Node(Box<Server>),
}

impl Shell {
    /// Returns an error's text with what to type next.
    pub(super) fn advise(&self, frontend: Frontend, error: &DockerError) -> String {
        let is_compose = frontend == Frontend::Compose;
        let names = Vec::from_iter(self.containers().into_iter().map(|container| container.name));
        let advice = match error {
            DockerError::NoOperand(_) => "For the names, type docker ps -a".into(),
            DockerError::NoSuchContainer(_) if is_compose => "Type docker compose up -d".into(),
            DockerError::NoSuchContainer(name) if names.is_empty() => {
                format!("To create it, type docker run -d --name {name} redis")
            }
            DockerError::NoSuchContainer(_) => format!("Use one of these names: {}", names.join(" ")),
            DockerError::NotRunning(name) => format!("Type docker start {name}"),
            DockerError::Paused(name) => format!("Type docker unpause {name}"),
            DockerError::NotPaused(_) => "Skip this step.".into(),
            DockerError::Running(name) => format!("Stop it, or type docker rm -f {name}"),
            DockerError::NameInUse(name) | DockerError::VolumeInUse { user: name, .. } => {
                format!("Type docker rm -f {name}")
            }
            DockerError::InvalidName(_) => "Choose another.".into(),
            DockerError::PortAllocated(port) => match self.server_at(LOOPBACK, *port) {
                Some(server) => format!("Choose another port, or first type {}", server.stop_command()),
                None => "Choose another port.".into(),
            },
            DockerError::NoTerminal if is_compose => "Add -T".into(),
            DockerError::NoTerminal => "Use -i without -t".into(),
            DockerError::NoSuchVolume(_) => "Type docker volume ls".into(),
        };
        format!("{error}. {advice}")
    }

    /// Prints why one container failed, and lets the others continue.
    pub(super) fn report_failure(&mut self, name: &str, result: Outcome) -> Run {
        self.flush();
        let why = match result {
            Ok(0) => return Ok(0),
            Ok(code) => {
                return self
                    .print_error(&format!("{name} exited with code {code}. Type docker logs {name}"), 1);
            }
            Err(Failure::Docker(error)) => self.advise(Frontend::Docker, &error),
            Err(Failure::Halt(Halt::Unclear(why))) => why,
            Err(Failure::Halt(halt)) => return Err(halt),
        };
        self.print_error(&format!("{name}: {why}"), 1)
    }
}

impl Session<'_> {
    fn target(&self, description: &Description) -> Run<Target> {
        let container = self.shell.containers().into_iter().find(|it| it.name == description.name);
        let node = || Some(Target::Node(Box::new(self.shell.server(description.node?)?)));
        Ok(container
            .map(|it| Target::Container(Box::new(it)))
            .or_else(node)
            .ok_or("The node was removed.")?)
    }

    /// Returns the containers of the project's services with these names, or of all.
    fn of_services(&self, project: &Project, services: &[String]) -> Run<Vec<Container>> {
        let containers = self.shell.containers_of(project, services)?;
        if containers.is_empty() && !matches!(self.line.verb.as_str(), "ps" | "down") {
            return Err("There is no container yet. Type docker compose up -d".into());
        }
        Ok(containers)
    }

    fn named(&self, name: &str) -> Run<Vec<Container>> {
        match &self.project {
            Some(project) => self.of_services(project, &[name.to_owned()]),
            None => Ok(Vec::from_iter(self.shell.container(name).ok())),
        }
    }

    fn describe(&self, containers: &[Container]) -> Vec<Description> {
        containers.iter().map(|container| self.shell.describe(container)).collect()
    }

    /// Applies a signal to the containers without a server, and returns the nodes of the others.
    fn signal_idle(&self, containers: &[Description], signal: Signal) -> Vec<NodeId> {
        for idle in containers.iter().filter(|container| container.node.is_none()) {
            self.shell.container(&idle.name).iter().for_each(|it| self.shell.signal_idle(it, signal));
        }
        containers.iter().filter_map(|container| container.node).collect()
    }
}

impl Containers for Session<'_> {
    fn find(&self, name: &str) -> Run<Vec<Description>> {
        let containers = self.named(name)?;
        let server = self.shell.server_named(name).filter(|server| server.container().is_none());
        let Some(server) = server.filter(|_| containers.is_empty() && self.project.is_none()) else {
            return Ok(self.describe(&containers));
        };

        let mut node = Description::of_node(&self.shell.world(), server.index);
        // A node needs no `-f` to be removed.
        node.iter_mut().filter(|_| self.line.verb == "rm").for_each(|node| node.status = Status::Created);
        Ok(Vec::from_iter(node))
    }

    fn all(&self) -> Run<Vec<Description>> {
        Ok(self.describe(&match &self.project {
            Some(project) => self.of_services(project, &[])?,
            None => self.shell.containers(),
        }))
    }

    fn status(&self, description: &Description) -> Status {
        match self.target(description) {
            Ok(Target::Container(container)) => self.shell.status_of(&container),
            _ => description.status,
        }
    }

    fn log(&self, description: &Description) -> String {
        match self.target(description) {
            Ok(Target::Container(container)) => self.shell.container_log(&container),
            Ok(Target::Node(server)) => self.shell.log(&server, None),
            Err(_) => String::new(),
        }
    }

    fn remove(&mut self, containers: &[Description]) -> Run<()> {
        containers.iter().try_for_each(|description| match self.target(description)? {
            Target::Container(container) => self.shell.remove_container(&container),
            Target::Node(server) => self.shell.signal("remove-node", &server),
        })
    }

    fn remove_project(&mut self, _containers: &[Description], with_volumes: bool) -> Run<()> {
        let Some(project) = &self.project else { return Ok(()) };
        self.shell.remove_project(project, &self.line.options().rest, with_volumes)
    }

    fn copy(&mut self, operands: &[String]) -> Run {
        let mut args = vec!["-r".to_owned()];
        for operand in operands {
            let Some((name, path)) = container_operand(operand) else {
                args.push(operand.clone());
                continue;
            };
            let Some(container) = self.named(name)?.into_iter().next() else {
                return Failure::from(DockerError::NoSuchContainer(name.to_owned())).report(self);
            };
            // These endings decide whether a folder or its content is meant.
            let ending = ["/.", "/"].into_iter().find(|it| operand.ends_with(it)).unwrap_or_default();
            args.push(container.host_path(&path) + ending);
        }
        self.shell.file_program("cp", &args)
    }

    fn volumes(&self) -> Run<Vec<String>> {
        Ok(self.shell.volumes())
    }

    fn volume_named(&self, name: &str) -> Run<String> {
        Ok(name.to_owned())
    }

    fn user_of_volume(&self, name: &str) -> Run<Option<String>> {
        Ok(self.shell.user_of_volume(name))
    }

    fn create_volume(&mut self, name: &str) -> Run<()> {
        self.shell.make_folder(&volume_path(name))
    }

    fn remove_volume(&mut self, name: &str) -> Run<bool> {
        self.shell.remove_volume(name)
    }

    fn mounts_of(&self, name: &str) -> Outcome<Vec<Mount>> {
        Ok(self.shell.container(name)?.shared_mounts())
    }

    fn full_path(&self, path: &str) -> String {
        self.shell.absolute(path)
    }

    fn variable(&self, name: &str) -> Option<String> {
        self.shell.scope.environment(name)
    }

    fn has_redirected_input(&self) -> bool {
        self.shell.input.is_some()
    }

    fn prints_to_terminal(&mut self) -> Run<bool> {
        Ok(!self.shell.is_captured())
    }

    fn print(&mut self, text: &str) -> Run {
        self.shell.print(text)
    }

    fn print_approximation(&mut self, text: &str) -> Run {
        if self.line.verb == "logs" && self.line.options().has("f follow since") {
            self.shell.note("This prints the log so far. Repeat it to see new lines.");
        }
        self.shell.print(text)
    }

    fn confirm(&mut self, line: &str) -> Run {
        self.shell.print(&format!("{line}\n"))
    }

    fn report(&mut self, error: &DockerError) -> Run<()> {
        let text = self.shell.advise(self.line.frontend, error);
        self.shell.print_error(&text, error.status())?;
        self.shell.spend(ERROR_COST)
    }
}

impl Daemon for Session<'_> {
    fn create(&mut self, definition: &Definition) -> Outcome {
        let container = self.shell.create_from(definition, &self.line.options())?;
        Ok(self.confirm(&id_of(&container.name))?)
    }

    async fn run(&mut self, definition: &Definition, attachment: &Attachment) -> Outcome {
        let container = self.shell.create_from(definition, &self.line.options())?;
        self.has_run_command = true;
        let mode = if definition.is_detached { Mode::Detached } else { Mode::Attached };
        let input = self.shell.withhold_input(attachment);
        let result = self.shell.start_container(&container, mode).await;
        input.map(|input| self.shell.restore_input(input));

        if !matches!(result, Ok(0)) {
            // Free the name, so that the user can repeat the line after following the advice.
            self.shell.remove_container(&container)?;
        } else if definition.is_detached {
            self.confirm(&id_of(&container.name))?;
        }
        result
    }

    async fn exec(&mut self, description: &Description, attachment: &Attachment, command: &[String]) -> Run {
        self.has_run_command = true;
        match self.target(description)? {
            Target::Container(container) => self.shell.exec(*container, attachment, command).await,
            Target::Node(server) => self.shell.run_on_node(*server, command).await,
        }
    }

    async fn up(&mut self, options: &Options<'_>) -> Run {
        let Some(project) = &self.project else { return Ok(0) };
        self.shell.compose_up(project, options).await
    }

    async fn start(&mut self, containers: &[Description]) -> Run {
        let mut status = 0;
        for description in containers {
            let result = match self.target(description)? {
                Target::Container(container) if self.shell.status_of(&container).is_up() => Ok(0),
                Target::Container(container) => self.shell.start_container(&container, Mode::Detached).await,
                Target::Node(server) if server.is_up() => Ok(0),
                Target::Node(server) => {
                    let result = self.shell.start_again(&server).await;
                    result.inspect(|_| self.shell.explain_unread_directives(&server)).map_err(Failure::from)
                }
            };
            status |= self.shell.report_failure(&description.name, result)?;
        }
        Ok(status)
    }

    async fn stop(&mut self, containers: &[Description], grace: Grace) -> Run<()> {
        let nodes = self.signal_idle(containers, Signal::Term);
        processes::stop(self.shell, &nodes, grace).await
    }

    async fn signal(&mut self, containers: &[Description], signal: Signal) -> Run<()> {
        let nodes = self.signal_idle(containers, signal);
        if processes::send_signal(self.shell, &nodes, signal, Sender::Supervisor)? == 0 {
            self.shell.wait(Effect::Sleep(SETTLE_US)).await;
        }
        Ok(())
    }

    async fn set_paused(&mut self, containers: &[Description], is_paused: bool) -> Run<()> {
        self.signal(containers, if is_paused { Signal::Stop } else { Signal::Cont }).await
    }
}

//! Runs the `docker` and `docker compose` of `vitrine_machine` in a runbook.
//!
//! This file decides which commands the check allows, and which of Docker's errors are findings. It refuses
//! whatever it cannot follow, because ignoring that could give a wrong verdict.

use super::helpers::{idle_helper, is_simulated};
use super::run::release_of;
use super::volumes::{AnonymousVolumes, UNKNOWN_MOUNTS};
use crate::shell::output::Output;
use crate::shell::{Scope, Shell};
use crate::tools::files::commands::copy;
use crate::tools::processes::machines::Until;
use crate::tools::remote::{Attached, Remote};
use vitrine_core::sim::model::Mount;
use vitrine_import::word_list::is_in;
use vitrine_kubernetes::image::{Family, Image};
use vitrine_machine::docker::{
    self, Attachment, CommandLine, Containers, Daemon, Definition, Description, DockerError, Frontend,
    Outcome, Status, host_path,
};
use vitrine_machine::processes::{Grace, Sender, send_signal, stop};
use vitrine_report::NodeId;
use vitrine_shell::options::Options;
use vitrine_shell::programs::signal::Signal;
use vitrine_shell::{Run, boxed};

/// The verbs that the check allows with fewer options than Docker has, and those options.
const ALLOWED_OPTIONS: [(&str, &str); 5] = [
    (
        "run create",
        "e env network net link name v volume mount volumes-from p publish restart h hostname ip m memory w workdir \
         u user l label cpus log-driver log-opt platform pull entrypoint d detach rm i interactive t tty",
    ),
    ("exec", "e env u user w workdir i interactive t tty T no-TTY privileged"),
    ("up", "t timeout d detach wait force-recreate no-recreate no-deps no-start remove-orphans"),
    ("down", "t timeout v volumes remove-orphans"),
    ("volume", "f force"),
];
/// The verbs that change containers.
const CHANGING_VERBS: &str = "start stop restart kill pause unpause rm down";

fn nodes_of(containers: &[Description]) -> Vec<NodeId> {
    containers.iter().filter_map(|container| container.node).collect()
}

impl Shell {
    pub(in crate::tools) async fn docker(&mut self, program: &str, args: &[String]) -> Run {
        let mut line = CommandLine::parse(program, args)?;
        if line.frontend == Frontend::Compose && line.verb == "create" {
            line.verb = "up".into();
            line.args.push("--no-start".into());
        }

        let options = line.options();
        let other_definitions = self.project().other_definitions(&line.globals());
        match line.verb.as_str() {
            "up" => self.servers().report_other_definitions(other_definitions),
            "down" if other_definitions.is_some() => {
                self.servers().report_other_definitions(other_definitions)
            }
            "ps" if self.output_matters() && self.rehearsal.mentions("0.0.0.0:") => {
                return Err(
                    "The addresses that ports are bound to are not known here. Remove this test.".into()
                );
            }
            "ps" => self.connections.has_listed_containers |= self.output_matters(),
            "logs" if options.only("", "n tail no-color").is_err() => {
                // The names must still be known.
                self.machines()
                    .containers(line.frontend, &Options::of(&line.args, "n tail since until").rest)?;
                return self.print_unknown("docker logs");
            }
            "volume" if options.rest.first().is_some_and(|verb| is_in("ls inspect", verb)) => {
                return self.run_read_only("docker volume");
            }
            // Only the ports that lead to a server are known, and not the addresses that they are bound to.
            "port" => return Err("`docker port` is not supported here. Write the port instead.".into()),
            verb @ ("pull" | "stats" | "images" | "info" | "version" | "top") => {
                self.rehearsal
                    .record_output(&format!("`docker {verb}` changes nothing in the simulator."), 1);
                return self.print_unknown(&format!("docker {verb}"));
            }
            _ => {}
        }

        for (_, allowed) in ALLOWED_OPTIONS.iter().filter(|(verbs, _)| is_in(verbs, &line.verb)) {
            options.only(&line.command(), allowed)?;
        }
        // A name that the user has declared unrelated must not hide this refusal.
        if line.frontend == Frontend::Compose && is_in(CHANGING_VERBS, &line.verb) {
            for name in &options.rest {
                let nodes = self.machines().containers(line.frontend, std::slice::from_ref(name));
                self.machines().require_managed(&nodes.unwrap_or_default())?;
            }
        }
        docker::run(&mut Docker { shell: self, line: &line }, &line).await
    }

    /// Runs a command with the variables, the input and the terminal that `exec` or `run` has asked for.
    async fn attach(
        &mut self,
        mut scope: Scope,
        frontend: Frontend,
        attachment: &Attachment,
        command: &[String],
    ) -> Run {
        attachment.variables.iter().for_each(|(name, value)| scope.export(name, value));
        attachment.folder.iter().for_each(|folder| scope.folder.clone_from(folder));

        let advice = match frontend {
            Frontend::Docker => "Remove `-i`, or add `< /dev/null`.",
            Frontend::Compose => "Add `< /dev/null`.",
        };
        let &Attachment { has_input, has_terminal, .. } = attachment;
        let attached = Attached { program: "docker exec", advice, has_input, has_terminal };
        boxed(|| self.run_attached(attached, scope, Remote::Program(command))).await
    }

    async fn docker_run(&mut self, definition: &Definition, attachment: &Attachment) -> Outcome {
        let Some(release) = release_of(definition).filter(|_| definition.is_detached) else {
            return Ok(boxed(|| self.run_helper(definition, attachment)).await?);
        };
        let Some(node) = self.servers().create_server(definition, release)? else { return Ok(0) };
        self.servers().start(&[node], Until::Started).await?;
        let name = self.rehearsal.name(node);
        Ok(self.servers().print_id(&name)?)
    }

    async fn run_helper(&mut self, definition: &Definition, attachment: &Attachment) -> Run {
        let command = definition.words();
        let mounts = definition.mounts.clone();
        self.disks().check_volume_names(&mounts);
        if !is_simulated(&command, &mounts) {
            return Err("This `docker run` is not simulated. It can start a server with `-d --name NAME`, run `redis-cli -h HOST`, or work on mounted files.".into());
        }

        let mut scope = Scope::new();
        scope.place.clone_from(&self.scope.place);
        self.upgrades.client_image = Some(definition.image.clone());
        self.rehearsal.containers.helper = Some(mounts);
        self.rehearsal.containers.helper_is_on_host_network = definition.network == "host";
        let status = boxed(|| self.attach(scope, Frontend::Docker, attachment, &command)).await;
        self.upgrades.client_image = None;
        self.rehearsal.containers.helper = None;
        status
    }
}

/// The runbook's Docker, while it runs one command.
struct Docker<'a> {
    shell: &'a mut Shell,
    line: &'a CommandLine,
}

impl Docker<'_> {
    fn describe(&self, nodes: Vec<NodeId>) -> Run<Vec<Description>> {
        if self.line.frontend == Frontend::Compose && is_in(CHANGING_VERBS, &self.line.verb) {
            self.shell.machines().require_managed(&nodes)?;
        }
        Ok(nodes.into_iter().filter_map(|node| self.shell.software().describe_container(node)).collect())
    }

    /// Returns true if the runbook clears the way for a container that it creates later, as in `docker rm -f test;
    /// docker run --name test`.
    fn is_created_later(&self, name: &str) -> bool {
        let Docker { shell, line } = self;
        is_in(CHANGING_VERBS, &line.verb)
            && shell.rehearsal.knows_containers()
            && (line.options().has("f force") || shell.or_true_depth > 0)
            && shell.passes_option("--name", name)
            && shell.machines().is_new_container(name)
    }

    /// Returns the advice for an error, or `None` if it only says that there was nothing to do.
    fn advice(&self, error: &DockerError) -> Option<&'static str> {
        let verb = self.line.verb.as_str();
        Some(match error {
            DockerError::NoOperand(_) => "Check for an empty variable.",
            DockerError::NoSuchContainer(_) if is_in("start restart exec", verb) => {
                "It was removed. Use `compose up` or `run`."
            }
            DockerError::NotRunning(_) | DockerError::Paused(_) if verb == "exec" => {
                "A container exits with its Redis server. Do this before you stop it, or on the volume."
            }
            DockerError::NoSuchContainer(_)
            | DockerError::NotRunning(_)
            | DockerError::Paused(_)
            | DockerError::NotPaused(_)
            | DockerError::NoSuchVolume(_) => return None,
            DockerError::Running(_) => "Stop it first.",
            DockerError::NameInUse(_) => "Remove the old container first.",
            DockerError::InvalidName(_) => "",
            DockerError::PortAllocated(_) => "Publish another port.",
            DockerError::NoTerminal if self.line.frontend == Frontend::Compose => "Add `-T`.",
            DockerError::NoTerminal => "Write `-i` without `-t`.",
            DockerError::VolumeInUse { .. } => "Remove its container first.",
        })
    }
}

impl Containers for Docker<'_> {
    fn find(&self, name: &str) -> Run<Vec<Description>> {
        if let Some(helper) = idle_helper(&self.shell.rehearsal, name).filter(|_| self.line.verb == "rm") {
            return Ok(vec![Description { name: helper.clone(), ..Description::default() }]);
        }
        if self.is_created_later(name) {
            return Ok(Vec::new());
        }
        // The check does not guess which container of a scaled service `exec` means.
        let frontend = if self.line.verb == "exec" { Frontend::Docker } else { self.line.frontend };
        self.describe(self.shell.machines().containers(frontend, &[name.to_owned()])?)
    }

    fn all(&self) -> Run<Vec<Description>> {
        self.describe(self.shell.machines().containers(self.line.frontend, &[])?)
    }

    fn status(&self, container: &Description) -> Status {
        let process = container.node.and_then(|node| self.shell.machines().process_state(node));
        process.as_ref().map_or(container.status, Status::of)
    }

    fn log(&self, container: &Description) -> String {
        let rehearsal = &self.shell.rehearsal;
        let name = container.node.map(|node| rehearsal.name(node)).unwrap_or_default();
        rehearsal.world.log_after(&name, 0).map(|line| format!("{}\n", line.text)).collect()
    }

    fn remove(&mut self, containers: &[Description]) -> Run<()> {
        for helper in containers.iter().filter(|container| container.node.is_none()) {
            self.shell.rehearsal.containers.idle_helpers.remove(&helper.name);
        }
        self.shell.disks().discard_containers(&nodes_of(containers), AnonymousVolumes::Lost)
    }

    fn remove_project(&mut self, containers: &[Description], with_volumes: bool) -> Run<()> {
        if with_volumes { self.shell.disks().remove_project_volumes(&nodes_of(containers)) } else { Ok(()) }
    }

    fn copy(&mut self, operands: &[String]) -> Run {
        copy(self.shell, "docker", operands)
    }

    fn volumes(&self) -> Run<Vec<String>> {
        Err(UNKNOWN_MOUNTS.into())
    }

    fn volume_named(&self, name: &str) -> Run<String> {
        self.shell.machines().volume_named(name)
    }

    fn user_of_volume(&self, name: &str) -> Run<Option<String>> {
        let user = self
            .shell
            .machines()
            .nodes_with_volume(name)?
            .into_iter()
            .find(|&node| !self.shell.machines().is_removed(node));
        Ok(user.map(|node| self.shell.rehearsal.name(node)))
    }

    fn create_volume(&mut self, _name: &str) -> Run<()> {
        // An empty volume is no different from one that a mount creates.
        Ok(())
    }

    fn remove_volume(&mut self, name: &str) -> Run<bool> {
        self.shell.disks().remove_volume(name).map(|()| true)
    }

    fn mounts_of(&self, name: &str) -> Outcome<Vec<Mount>> {
        let other = self.shell.rehearsal.container(self.shell.machines().container(name)?.nodes[0]);
        other.data_dir.as_ref().and_then(|dir| host_path(&other.mounts, dir)).ok_or(UNKNOWN_MOUNTS)?;
        Ok(other.mounts.clone())
    }

    fn full_path(&self, path: &str) -> String {
        self.shell.paths().full_path(path)
    }

    fn variable(&self, name: &str) -> Option<String> {
        self.shell.scope.environment(name)
    }

    fn has_redirected_input(&self) -> bool {
        self.shell.input.is_some()
    }

    fn prints_to_terminal(&mut self) -> Run<bool> {
        Ok(self.shell.is_terminal(1))
    }

    fn print(&mut self, text: &str) -> Run {
        self.shell.print(text)
    }

    fn print_approximation(&mut self, text: &str) -> Run {
        // It is good enough for a filter whose result is only displayed.
        let is_viewed = self.shell.is_captured() && !self.shell.output_matters();
        if is_viewed { self.shell.print(text) } else { self.shell.print_unknown(&self.line.command()) }
    }

    fn confirm(&mut self, line: &str) -> Run {
        // Compose writes its progress to the standard error.
        if self.line.frontend == Frontend::Compose {
            Ok(0)
        } else {
            self.shell.print_reply(&format!("{line}\n"))
        }
    }

    fn report(&mut self, error: &DockerError) -> Run<()> {
        let text = error.to_string();
        match self.advice(error) {
            Some(advice) => self.shell.fail(text, advice, error.status()).map(drop),
            None => {
                self.shell.rehearsal.record_output(&text, 1);
                self.shell.print_diagnostic(&text)
            }
        }
    }
}

impl Daemon for Docker<'_> {
    fn create(&mut self, definition: &Definition) -> Outcome {
        self.shell.servers().docker_create(definition)
    }

    async fn run(&mut self, definition: &Definition, attachment: &Attachment) -> Outcome {
        self.shell.docker_run(definition, attachment).await
    }

    async fn exec(&mut self, _container: &Description, attachment: &Attachment, command: &[String]) -> Run {
        // The place has all nodes of the container.
        let place = self.shell.machines().container(&self.line.options().rest[0])?;
        let image = self.shell.rehearsal.container(place.nodes[0]).image.as_deref().map(Image::of);
        let folder = image.filter(|it| it.family() == Family::Official).map_or("", |it| it.folder());
        let mut scope = Scope::at(place);
        folder.clone_into(&mut scope.folder);
        self.shell.attach(scope, self.line.frontend, attachment, command).await
    }

    async fn up(&mut self, options: &Options<'_>) -> Run {
        self.shell.compose_up(options).await
    }

    async fn start(&mut self, containers: &[Description]) -> Run {
        // Docker succeeds even if the server exits immediately.
        self.shell.servers().start(&nodes_of(containers), Until::Started).await.map(|_| 0)
    }

    async fn stop(&mut self, containers: &[Description], grace: Grace) -> Run<()> {
        stop(self.shell, &nodes_of(containers), grace).await
    }

    async fn signal(&mut self, containers: &[Description], signal: Signal) -> Run<()> {
        send_signal(self.shell, &nodes_of(containers), signal, Sender::Supervisor).map(drop)
    }

    async fn set_paused(&mut self, containers: &[Description], is_paused: bool) -> Run<()> {
        let nodes = nodes_of(containers);
        let frozen = &mut self.shell.rehearsal.containers.frozen;
        frozen.retain(|node| !nodes.contains(node));
        frozen.extend(nodes.iter().copied().filter(|_| is_paused));
        self.signal(containers, if is_paused { Signal::Stop } else { Signal::Cont }).await
    }
}

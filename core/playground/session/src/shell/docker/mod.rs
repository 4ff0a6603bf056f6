//! Runs the `docker` command of `vitrine_machine` in the page's terminal, so that pasted tutorials work.
//!
//! This file has the verbs that only the terminal has, and `daemon` passes the others on. A container's command
//! runs in the same shell, with its paths mapped to the host's.

mod compose;
mod container;
mod daemon;
mod exec;
mod lifecycle;
mod networks;
mod run;
mod volumes;

pub use container::Container;

use super::Shell;
use daemon::Session;
use vitrine_collections::{OrdMap, OrdSet};
use vitrine_machine::docker::{self, CommandLine, Frontend, Outcome};
use vitrine_shell::{Run, boxed};

/// Docker's part of the shell's state. Volumes are not here: they are folders in the shell's file tree.
#[derive(Default)]
pub struct Docker {
    containers: OrdMap<String, container::Record>,
    networks: OrdMap<String, networks::Subnet>,
    /// The tabs whose shell is its container's main process.
    main_shells: OrdSet<u16>,
    /// The images for which the user has been told which version is simulated.
    images: Vec<String>,
}

/// The options before a verb that the terminal follows.
const GLOBAL_OPTIONS: &str = "f file p project-name profile env-file";

impl Shell {
    pub(super) async fn docker(&mut self, program: &str, args: &[String]) -> Run {
        self.refuse_pods()?;
        self.remove_finished()?;
        let line = CommandLine::parse(program, args)?;
        let mut session = Session { shell: self, line: &line, project: None, has_run_command: false };

        let result = match boxed(|| session.run_line()).await {
            Ok(status) => Ok(status),
            Err(failure) => failure.report(&mut session),
        };
        if !session.has_run_command {
            self.refuse_next_lines(&line);
        }
        self.remove_finished().and(result)
    }

    fn prune_containers(&mut self) -> Run {
        let stopped = self.containers().into_iter().filter(|it| !self.status_of(it).is_up());
        for container in stopped.collect::<Vec<_>>() {
            self.remove_container(&container)?;
            self.print(&format!("{}\n", container.name))?;
        }
        Ok(0)
    }
}

impl Session<'_> {
    async fn run_line(&mut self) -> Outcome {
        let line = self.line;
        let shell = &mut *self.shell;
        let verb = line.verb.as_str();
        let is_compose = line.frontend == Frontend::Compose;
        line.globals().only("docker", if is_compose { GLOBAL_OPTIONS } else { "" })?;
        if matches!(verb, "version" | "info") {
            return Ok(shell.print_version()?);
        }

        shell.workspace.borrow_mut().starts.has_used_docker |= is_compose || matches!(verb, "run" | "create");
        if is_compose {
            let project = shell.load_project(&line.globals())?;
            // Compose checks all names before it changes a container.
            if matches!(verb, "start" | "stop" | "restart" | "kill" | "pause" | "unpause" | "rm" | "down") {
                shell.containers_of(&project, &line.options().rest)?;
            }
            self.project = Some(project);
        }
        match (line.frontend, verb) {
            (Frontend::Compose, "pull" | "build") => {
                shell.note("Skipped: docker compose up needs no such step here.")
            }
            (Frontend::Docker, "pull" | "images" | "image" | "search" | "rmi" | "login") => {
                shell.note("Skipped: the images redis and valkey/valkey are always here, with any tag.");
            }
            (Frontend::Docker, "build") => {
                return Err("docker build is not simulated. Mount your files instead: docker run -d -v \
                            ./redis.conf:/redis.conf redis /redis.conf"
                    .into());
            }
            (Frontend::Docker, "prune") => return Ok(shell.prune_containers()?),
            (Frontend::Docker, "network") => return shell.docker_network(&line.args),
            (Frontend::Docker, "inspect") if shell.names_network(&line.options().rest) => {
                return shell.docker_network(&[&["inspect".to_owned()], &line.args[..]].concat());
            }
            _ => return Ok(docker::run(self, line).await?),
        }
        Ok(0)
    }
}

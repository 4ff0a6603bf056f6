//! Decides for each container whether it has started, has failed, or depends on something unknown.
//!
//! The distinction decides the verdict. A failure is an error only if the real container would fail too. If a
//! missing file, an unset variable or an unsimulated command could explain it, it becomes an uncertain start.

use super::super::note::Note;
use super::super::remark::Remark;
use super::super::section::locate;
use super::super::servers::Missing;
use super::container::{Container, State};
use super::daemon::Daemon;
use super::dependencies;
use super::health::Ping;
use super::restart::Crash;
use crate::classes;
use vitrine_collections::OrdSet;
use vitrine_core::sim::model::{Mount, MountSource};
use vitrine_kubernetes::container::FOLDER_MARK;
use vitrine_kubernetes::path::is_within;

const NEVER_HEALTHY: Remark = Remark::fixed(
    &classes::FAILING_HEALTH_CHECK,
    "healthcheck",
    "it does not become healthy in time, so Compose would not start the services \
                             that wait for that. Correct its `healthcheck`.",
);
const IN_BACKGROUND: &str = "The container exits at once, because its server runs in the background. \
                             Remove `daemonize yes` or `&`.";

/// What was learned about a container after its start.
#[derive(Default)]
pub(super) struct StartResult {
    /// It runs or changes a server, so its gaps count.
    pub is_relevant: bool,
    /// The real container may start its server with other settings.
    pub is_guessed: bool,
    /// The files that it needs and that were not provided.
    pub missing: Vec<Missing>,
    /// How its health check behaves, if it has one and its server has started.
    pub ping: Option<Ping>,
    /// What it does when its server is killed, if that has started.
    pub crash: Option<Crash>,
}

/// Returns the name in a rejected line or option.
fn directive_of(line: &str) -> &str {
    line.split([' ', '=']).next().unwrap_or_default()
}

impl Daemon<'_> {
    /// Returns the host's files that a container has asked for, and that were not provided.
    fn missing(&self, container_index: usize) -> Vec<String> {
        let container = &self.containers[container_index];
        let is_data = |root| {
            container
                .processes
                .iter()
                .any(|it| container.origin(&it.server.data_dir).is_some_and(|it| it.0 == root))
        };
        let missing = container.log.absent.iter().filter_map(|(path, &is_needed)| {
            let (root, host) = container.origin(path)?;
            let exists = !self.storage.below(&container.locate(path)).is_empty();
            // A new data folder is empty. Any other folder of which nothing was provided may have the file.
            let may_exist = || !exists && self.files.tree(root).is_empty() && !is_data(root);
            let is_new = path.ends_with(".log")
                || path.ends_with(FOLDER_MARK)
                || exists && is_data(root)
                || root != host && container.copies.iter().any(|it| it.target == "/");
            (!is_new && (is_needed || may_exist())).then_some(host)
        });
        let missing: Vec<String> = missing.collect();
        let is_folder = |path: &&String| missing.iter().any(|other| other != *path && is_within(other, path));
        container
            .service
            .missing
            .iter()
            .chain(missing.iter().filter(|path| !is_folder(path)))
            .cloned()
            .collect()
    }

    /// Returns whether a container's failure names a path that the real container may have: one in a bind
    /// mount, or in a volume that others fill.
    fn is_unseen(&self, container_index: usize, path: &str) -> bool {
        let container = &self.containers[container_index];
        let is_foreign = match Mount::find(container.mounts, path).map(|it| &it.0.source) {
            Some(source @ MountSource::Volume(_)) => {
                let mut declared = self.project.root.get("volumes").entries().iter();
                let mut users = self
                    .containers
                    .iter()
                    .filter(|it| it.service.mounts.all.iter().any(|it| it.source == *source));
                declared.any(|it| it.1.has("external")) || users.any(|it| !it.service.has_server_image())
            }
            Some(MountSource::Host(_)) => true,
            _ => container.service.yaml.has("volumes_from"),
        };
        is_foreign
            && !container.log.read.contains(path)
            && container.log.failure_subject.as_ref().is_some_and(|subject| subject.contains(path))
    }

    /// Returns whether a gap or a missing file could make the real container behave differently.
    pub fn is_uncertain(&self, container_index: usize) -> bool {
        let Container { service, log, .. } = &self.containers[container_index];
        // A missing env_file cannot change a server that reads no variables.
        let is_plain = service.ignores_environment() && !service.yaml.has("build") && !service.lacks_image;
        !log.gaps.is_empty()
            || self.missing(container_index).iter().any(|path| !is_plain || !service.missing.contains(path))
    }

    /// Returns the dependencies of a container that run no server and can write to its mounts, such as an
    /// init container.
    fn suppliers(&self, container_index: usize) -> Vec<usize> {
        let service = self.containers[container_index].service;
        let is_shared = |source: &MountSource| {
            matches!(source, MountSource::Host(_) | MountSource::Volume(_))
                && service.mounts.all.iter().any(|it| it.source == *source)
        };
        let before =
            dependencies::of(&service.yaml).into_iter().filter_map(|it| self.by_service.get(it.0)).flatten();
        let supplies = |it: &Container<'_>| {
            it.processes.is_empty()
                && it.service.mounts.all.iter().any(|it| !it.is_read_only && is_shared(&it.source))
        };
        before.copied().filter(|&other| supplies(&self.containers[other])).collect()
    }

    /// Returns each container's outcome, after trying its health check and a restart.
    pub fn outcomes(&mut self) -> Vec<StartResult> {
        let all = 0..self.containers.len();
        let mut outcomes: Vec<StartResult> =
            all.clone().map(|container_index| self.outcome(container_index)).collect();
        let has_missing = outcomes.iter().any(|it| it.is_relevant && !it.missing.is_empty());
        let started = Vec::from_iter(
            all.filter(|&container_index| !self.containers[container_index].processes.is_empty()),
        );
        for other in started.iter().flat_map(|&container_index| self.suppliers(container_index)) {
            outcomes[other].is_relevant = true;
        }

        let without_failure = Vec::from_iter(
            started
                .into_iter()
                .filter(|&container_index| self.containers[container_index].log.failure.is_none()),
        );
        self.check_helpers(&mut outcomes);
        for &container_index in without_failure.iter() {
            outcomes[container_index].ping = self.ping(container_index);
        }
        for &container_index in without_failure.iter() {
            outcomes[container_index].crash = Some(self.try_restart(container_index));
        }

        for (container_index, outcome) in outcomes.iter().enumerate() {
            let sections = self.sections(&self.containers[container_index]);
            let container = &mut self.containers[container_index];

            // A rejected line becomes the container's failure. If an unset variable may be the only cause, it
            // stays a note, which the next loop classifies.
            let takes_lines = outcome.is_guessed || container.service.unset().is_empty();
            for process in container.processes.iter_mut().filter(|_| takes_lines) {
                process.conf.notes.retain(|note| {
                    let Note::Rejected { text, why, class, .. } = note else { return true };
                    if **class == classes::UNRECOGNIZED_DIRECTIVE {
                        return true;
                    }
                    // A file can have many renames, so the command's name finds the line.
                    let renamed = text.strip_prefix("rename-command ").map(directive_of);
                    container
                        .log
                        .failure_clues
                        .extend(renamed.into_iter().chain([directive_of(text)]).map(Into::into));
                    let sentence =
                        format!("The server would not start with `{text}`: {}.", why.trim_end_matches('.'));
                    let all = container.log.failure.get_or_insert_default();
                    if !all.contains(&sentence) && all.len() < 500 {
                        all.extend([if all.is_empty() { "" } else { " " }, &sentence]);
                    }
                    false
                });
            }

            for note in container.processes.iter_mut().flat_map(|it| &mut it.conf.notes) {
                let Note::Rejected { text, why, source, class, .. } = note else { continue };
                *source = locate(&sections, directive_of(text));
                if !text.trim().contains(' ') || text.contains("\"\"") || why.starts_with("wrong number") {
                    *class = &classes::UNSET_VARIABLE;
                    *why = crate::gaps::with_unset(why, container.service.unset());
                    container.log.has_empty_setting = true;
                }
            }

            if outcome.is_guessed {
                let failure = container.log.failure.take();
                container.log.gaps.extend(
                    failure.map(|why| Remark::new(&classes::UNCERTAIN_START, "command entrypoint", why)),
                );
            }

            // A missing file is the likely cause of all other problems, so report only that.
            let log = &mut container.log;
            if has_missing {
                log.creation_error = None;
            }
            if !outcome.missing.is_empty() {
                log.gaps.clear();
            }
        }

        if !has_missing {
            self.check_creation(&outcomes);
            self.check_binds();
            self.check_routes();
        }
        outcomes
    }

    /// Keeps the errors of `redis-cli --cluster create` that the real project has too. The others become gaps.
    fn check_creation(&mut self, outcomes: &[StartResult]) {
        let may_differ =
            self.containers.iter().zip(outcomes).any(|(it, outcome)| {
                outcome.is_guessed || outcome.is_relevant && !it.service.unset().is_empty()
            });
        let is_needed = self.clusters.is_empty() || !self.unjoined().is_empty();
        for Container { service, log, processes, .. } in &mut self.containers {
            let is_interactive = service.yaml.get("stdin_open").text() == "true";
            let is_certain = log.is_creation_error_certain && is_needed && !may_differ && !is_interactive;
            if let Some(why) = log.creation_error.take_if(|_| !is_certain) {
                log.script_gap(format!("`redis-cli --cluster create` may fail. In the simulation, {why}"));
            } else if log.creation_error.is_some() && processes.is_empty() {
                // These gaps follow from the error, as when a missing `\` makes the shell run the remaining
                // addresses as commands.
                log.gaps.clear();
            }
        }
    }

    /// Records why `docker compose up` would not finish its job although the servers run: a script does not
    /// create its cluster, a helper container fails, or an awaited service never becomes healthy.
    fn check_helpers(&mut self, outcomes: &mut [StartResult]) {
        let conditions = self.containers.iter().flat_map(|it| it.service.yaml.get("depends_on").entries());
        let awaited = OrdSet::from_iter(
            conditions.filter(|it| it.1.get("condition").text() == "service_healthy").map(|it| &it.0),
        );
        for (container_index, outcome) in outcomes.iter_mut().enumerate() {
            let container @ Container { service, log, state, processes, .. } =
                &self.containers[container_index];
            let service = *service;
            let script = self.script(container_index);
            let creates = processes.is_empty()
                && ["--cluster create", "redis-trib"].iter().any(|it| script.contains(it))
                || service.variable(&["REDIS_CLUSTER_CREATOR", "VALKEY_CLUSTER_CREATOR"]) == Some("yes");
            let error = || container.shown_error(&self.storage.view(container));
            let gap = match *state {
                _ if creates && self.clusters.is_empty() && !log.administers => {
                    let why = format!("its script does not get that far.{}", error());
                    // A script may also skip the command on purpose.
                    let is_stuck =
                        matches!(state, State::Exited(1..)) || *state == State::Running && log.was_refused;
                    let is_certain = is_stuck && processes.is_empty() && !self.is_uncertain(container_index);
                    self.containers[container_index].log.is_creation_error_certain = is_certain;
                    (outcome.is_relevant, self.containers[container_index].log.creation_error) =
                        (true, Some(why));
                    continue;
                }
                State::Exited(status @ 1..)
                    if outcome.is_relevant && processes.is_empty() && !log.administers =>
                {
                    let text = format!("The container exits with status {status}.{}", error());
                    Remark::new(&classes::UNCERTAIN_START, "command entrypoint", text)
                }
                State::Running if outcome.is_relevant && awaited.contains(&service.name) => {
                    match container.delay_us <= service.patience_us() && self.is_healthy(container_index) {
                        true => continue,
                        false if self.is_uncertain(container_index) || !service.unset().is_empty() => {
                            Remark { class: &classes::UNCERTAIN_START, ..NEVER_HEALTHY }
                        }
                        false => NEVER_HEALTHY,
                    }
                }
                _ => continue,
            };
            outcome.is_relevant = true;
            self.containers[container_index].log.gaps.insert(gap);
        }
    }

    /// Decides one container's outcome and records its failure. Adds a placeholder if it lacks its server or
    /// that server's configuration.
    fn outcome(&mut self, container_index: usize) -> StartResult {
        let missing = self.missing(container_index);
        let container = &self.containers[container_index];
        let Container { service, state, processes, log, .. } = container;
        let lacks_server = processes.is_empty() && self.expects_server(container_index);
        let lacks_conf = |path: &Option<String>| {
            path.as_ref().map_or(service.missing.iter().any(|it| it.contains("ockerfile")), |it| {
                !log.read.contains(it)
            })
        };
        let needs_placeholder = lacks_server
            || matches!(&processes[..], [only] if lacks_conf(&only.server.conf_path))
                && (!missing.is_empty() || log.failure.is_some());
        let is_server = lacks_server || !processes.is_empty();

        let error = || container.shown_error(&self.storage.view(container));
        let failure = log.failure.clone().or_else(|| match state {
            _ if !is_server => None,
            State::Exited(status) if lacks_server => Some(format!(
                "The container exits with status {status} before it starts a server.{}",
                error()
            )),
            State::Exited(_) => Some(IN_BACKGROUND.into()),
            _ if lacks_server => Some(format!(
                "No server starts, as far as the container's command can be followed.{}",
                error()
            )),
            _ => None,
        });

        // The shell that runs Compose may set the variables that no file does.
        let may_differ = log.absent.keys().any(|path| self.is_unseen(container_index, path))
            || !service.unset().is_empty()
            || lacks_server && !matches!(state, State::Exited(_));
        let is_supplied = self
            .suppliers(container_index)
            .iter()
            .any(|&other| self.containers[other].state == State::Foreign);
        let is_guessed = is_server
            && (self.is_uncertain(container_index) || is_supplied || failure.is_some() && may_differ);
        let is_relevant = is_server
            || log.administers
            || service.has_server_image()
            || service.is_relevant() && !missing.is_empty();

        let server = service.name.clone();
        let instead = match needs_placeholder {
            true => format!(
                "Drop it too. Otherwise Vitrine will start {}.",
                self.add_placeholder(container_index)
            ),
            false => "Drop it too. Otherwise Vitrine will continue without it.".into(),
        };

        let container = &mut self.containers[container_index];
        container.log.failure = failure;
        if is_supplied {
            container.log.script_gap("A service that is not simulated may write its files before it starts.");
        }
        let missing = missing.into_iter().map(|path| Missing::file(&path, &server, &instead, &[]));
        StartResult { is_relevant, is_guessed, missing: missing.collect(), ping: None, crash: None }
    }
}

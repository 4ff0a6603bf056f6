//! `start`, `stop`, `restart`, `kill`, `pause`, `unpause` and `rm` of Docker and Compose, and Compose's `down`.
//!
//! If a verb does not fit a container's state, Docker reports an error and continues with the other containers.
//! Compose skips such a container silently.

use super::command_line::Frontend;
use super::daemon::{Containers, Daemon};
use super::description::{Description, Status};
use super::error::{DockerError, Outcome};
use crate::processes::Grace;
use vitrine_report::SECOND_US;
use vitrine_shell::options::Options;
use vitrine_shell::programs::signal::Signal;
use vitrine_shell::{Halt, Run};

/// How long `docker stop` waits before SIGKILL by default, in microseconds.
const STOP_TIMEOUT_US: u64 = 10 * SECOND_US;

/// Returns how long a command with these options waits for a container to stop.
pub fn grace_of(options: &Options<'_>) -> Run<Grace> {
    Ok(Grace::of(options.number("t time timeout")?, STOP_TIMEOUT_US))
}

/// The containers that a command addresses.
#[derive(Default)]
struct Selection {
    /// Those that the verb applies to.
    targets: Vec<Description>,
    /// How many targets each operand of `docker` has added.
    counts: Vec<usize>,
    /// Those that it skips.
    skipped: Vec<Description>,
    /// The lines that confirm the change.
    confirmations: Vec<String>,
    /// The exit status so far.
    status: i32,
    /// Why the host could not resolve a name. It counts only after the others have been changed, so that a user
    /// who declares one name unrelated does not skip the rest.
    unresolved: Option<Halt>,
}

/// Returns Docker's error if a verb does not fit a container's state.
fn obstacle(verb: &str, container: &Description, options: &Options<'_>) -> Option<DockerError> {
    let error = match (verb, container.status) {
        (_, Status::Removed) => DockerError::NoSuchContainer,
        ("start" | "pause", _) if container.is_frozen => DockerError::Paused,
        ("kill" | "pause" | "unpause", status) if !status.is_up() => DockerError::NotRunning,
        ("unpause", Status::Running) => DockerError::NotPaused,
        ("rm", status) if status.is_up() && !options.has("f force") => DockerError::Running,
        _ => return None,
    };
    Some(error(container.name.clone()))
}

/// Returns the word with which Compose confirms a verb.
fn participle(verb: &str) -> &'static str {
    match verb {
        "start" | "restart" => "Started",
        "stop" => "Stopped",
        "kill" => "Killed",
        "pause" => "Paused",
        "unpause" => "Unpaused",
        _ => "Removed",
    }
}

impl Selection {
    fn of(
        host: &mut dyn Containers,
        frontend: Frontend,
        verb: &str,
        options: &Options<'_>,
    ) -> Run<Selection> {
        let mut selection = Selection::default();
        if options.rest.is_empty() {
            let all = host.all()?;
            selection.add_services(host, verb, all, options)?;
        }
        for name in &options.rest {
            match host.find(name) {
                Ok(found) if frontend == Frontend::Compose => {
                    selection.add_services(host, verb, found, options)?
                }
                Ok(found) => selection.add_named(host, verb, name, found, options)?,
                Err(why) => drop(selection.unresolved.get_or_insert(why)),
            }
        }
        Ok(selection)
    }

    /// Adds what one operand of `docker` names. It has several nodes if its start script runs several servers.
    fn add_named(
        &mut self,
        host: &mut dyn Containers,
        verb: &str,
        name: &str,
        found: Vec<Description>,
        options: &Options<'_>,
    ) -> Run<()> {
        // The container runs as long as one of its servers does.
        let is_up = found.iter().any(|it| it.status.is_up());
        let mut error = found.is_empty().then(|| DockerError::NoSuchContainer(name.to_owned()));
        let earlier = self.targets.len();
        for container in found {
            match obstacle(verb, &container, options) {
                Some(DockerError::NotRunning(_)) if is_up => {}
                Some(obstacle) => error = Some(obstacle),
                None => self.targets.push(container),
            }
        }
        self.counts.push(self.targets.len() - earlier);

        match error {
            None => self.confirmations.push(name.to_owned()),
            Some(DockerError::NoSuchContainer(_)) if options.has("f force") => {}
            Some(error) => {
                host.report(&error)?;
                self.status = error.status();
            }
        }
        Ok(())
    }

    /// Adds containers of a Compose project.
    fn add_services(
        &mut self,
        host: &mut dyn Containers,
        verb: &str,
        found: Vec<Description>,
        options: &Options<'_>,
    ) -> Run<()> {
        for container in found {
            let applies = match verb {
                // Here `-f` only omits the question.
                "rm" => container.exists() && (!container.status.is_up() || options.has("s stop")),
                "start" | "restart" if !container.exists() => {
                    host.report(&DockerError::NoSuchContainer(container.name.clone()))?;
                    self.status = 1;
                    false
                }
                _ => obstacle(verb, &container, options).is_none(),
            };
            if applies {
                self.confirmations.push(format!("Container {} {}", container.name, participle(verb)));
                self.targets.push(container);
            } else {
                self.skipped.push(container);
            }
        }
        Ok(())
    }

    /// Removes the containers that are gone after the verb, and prints the confirmations.
    fn finish(self, host: &mut dyn Containers, verb: &str, options: &Options<'_>) -> Run {
        let is_gone = |container: &&Description| {
            (matches!(verb, "rm" | "down") || container.is_ephemeral) && !host.status(container).is_up()
        };
        let gone = Vec::from_iter(self.targets.iter().filter(is_gone).cloned());
        host.remove(&gone)?;
        if verb == "down" {
            host.remove_project(&[gone, self.skipped].concat(), options.has("v volumes"))?;
        }

        for line in &self.confirmations {
            host.confirm(line)?;
        }
        self.unresolved.map_or(Ok(self.status), Err)
    }
}

/// Runs one of the verbs.
pub(super) async fn run(
    daemon: &mut impl Daemon,
    frontend: Frontend,
    verb: &str,
    options: &Options<'_>,
) -> Outcome {
    let grace = grace_of(options)?;
    // For `rm`, `-s` means `--stop`.
    let signal = options.value("s signal").filter(|_| verb == "kill");
    let signal = signal.map_or(Ok(Signal::Kill), str::parse).map_err(Halt::from)?;
    let mut selection = Selection::of(daemon, frontend, verb, options)?;
    let stops = matches!(verb, "stop" | "restart" | "down") || verb == "rm" && options.has("s stop");

    // `docker restart` takes one container after the other. All other commands take them together.
    let is_sequential = frontend == Frontend::Docker && verb == "restart";
    let counts = if is_sequential { selection.counts.clone() } else { vec![selection.targets.len()] };
    let mut remaining = &selection.targets[..];
    for count in counts.into_iter().filter(|count| *count > 0) {
        let (group, later) = remaining.split_at(count);
        remaining = later;
        let those =
            |fits: fn(&Description) -> bool| Vec::from_iter(group.iter().filter(|it| fits(it)).cloned());
        if stops {
            // Docker unpauses a container, so that it can handle SIGTERM.
            let frozen = those(|it| it.is_frozen);
            if !frozen.is_empty() {
                daemon.set_paused(&frozen, false).await?;
            }
            daemon.stop(group, grace).await?;
        }

        match verb {
            "start" | "restart" => selection.status |= daemon.start(group).await?,
            "kill" => daemon.signal(group, signal).await?,
            "pause" | "unpause" => daemon.set_paused(group, verb == "pause").await?,
            "rm" if !stops => daemon.signal(&those(|it| it.status.is_up()), signal).await?,
            _ => {}
        }
    }
    Ok(selection.finish(daemon, verb, options)?)
}

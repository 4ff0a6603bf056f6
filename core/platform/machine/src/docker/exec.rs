//! `docker exec`, and how a command in a container is connected to the shell that started it.

use super::command_line::Frontend;
use super::daemon::Containers;
use super::description::{Description, Status};
use super::error::{DockerError, Outcome};
use vitrine_collections::OrdMap;
use vitrine_shell::options::Options;

/// What the options of `exec` or `run` give to a command.
pub struct Attachment {
    /// Its variables, in addition to the container's.
    pub variables: OrdMap<String, String>,
    /// Its working directory, if that is not the container's.
    pub folder: Option<String>,
    /// It receives the standard input.
    pub has_input: bool,
    /// It runs on a terminal.
    pub has_terminal: bool,
}

impl Attachment {
    pub(super) fn parse(
        host: &mut dyn Containers,
        frontend: Frontend,
        options: &Options<'_>,
    ) -> Outcome<Attachment> {
        // Compose always forwards its input, and allocates a terminal if its own output goes to one.
        let is_compose = frontend == Frontend::Compose;
        let has_input = is_compose || options.has("i interactive");
        let has_default_terminal = is_compose && !options.has("T no-TTY") && host.prints_to_terminal()?;
        let has_terminal = options.has("t tty") || has_default_terminal;
        if has_terminal && has_input && host.has_redirected_input() && !options.has("d detach") {
            return Err(DockerError::NoTerminal.into());
        }

        let folder = options.value("w workdir").map(String::from);
        Ok(Attachment { variables: variables_of(host, options), folder, has_input, has_terminal })
    }
}

/// Returns the variables of `-e NAME=VALUE` and `-e NAME`.
pub(super) fn variables_of(host: &dyn Containers, options: &Options<'_>) -> OrdMap<String, String> {
    let variable = |setting: &str| match setting.split_once('=') {
        Some((name, value)) => Some((name.to_owned(), value.to_owned())),
        None => Some((setting.to_owned(), host.variable(setting)?)),
    };
    options.values("e env").filter_map(variable).collect()
}

/// Returns the container that `exec` addresses, which must be running.
pub(super) fn target(host: &dyn Containers, options: &Options<'_>) -> Outcome<Description> {
    let name = options.rest.first().cloned().unwrap_or_default();
    let index = options.number("index")?.unwrap_or(1).saturating_sub(1);
    let found = host.find(&name)?.into_iter().nth(index);
    let Some(container) = found.filter(Description::exists) else {
        return Err(DockerError::NoSuchContainer(name).into());
    };
    match container.status {
        Status::Running => Ok(container),
        Status::Paused => Err(DockerError::Paused(container.name).into()),
        _ => Err(DockerError::NotRunning(container.name).into()),
    }
}

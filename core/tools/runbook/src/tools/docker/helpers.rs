//! Simulates *helpers*: containers without a server, through which a runbook runs redis-cli or reaches a volume.
//!
//! `docker run --rm -v data:/from alpine tar …` runs its command in the same interpreter, with paths that lead
//! through the mounts to the host. An *idle* helper comes from `docker create`, and exists only for `docker cp`.

use crate::programs::{is_program, reaches_servers};
use crate::rehearsal::Rehearsal;
use crate::shell::NAMES_MAX;
use crate::tools::parts::{Machines, Paths, Servers};
use crate::words::file_name;
use crate::workspace::location::{HELPER_ROOT, Location};
use vitrine_core::sim::model::Mount;
use vitrine_import::word_list::is_in;
use vitrine_kubernetes::image::is_server_argument;
use vitrine_machine::docker::{Definition, DockerError, Outcome, container_operand, host_path, id_of};

/// Returns the host's path for a path in a helper with these mounts.
pub(in crate::tools) fn path_on_host(mounts: &[Mount], path: &str) -> String {
    let inside = vitrine_kubernetes::path::join("/", path);
    host_path(mounts, &inside).unwrap_or(format!("{HELPER_ROOT}{inside}"))
}

/// Returns whether a helper's command does in the interpreter what it would do in its container. That rules
/// out servers, and programs that would act on the host's processes here.
pub(super) fn is_simulated(command: &[String], mounts: &[Mount]) -> bool {
    let Some(program) = command.first().filter(|it| !is_server_argument(it)) else { return false };
    let words = || command.iter().flat_map(|it| it.split(|c: char| !c.is_alphanumeric() && c != '-'));
    let is_client = |word: &str| is_in("redis-cli valkey-cli", word);

    match file_name(program) {
        program if is_client(program) => true,
        // It is left to the user's declaration, like `tar`.
        program if !is_program(program) => !mounts.is_empty(),
        _ => words().all(|word| is_client(word) || !reaches_servers(word)),
    }
}

/// Returns the name of the idle helper with this name or ID.
pub(super) fn idle_helper<'a>(rehearsal: &'a Rehearsal, name: &str) -> Option<&'a String> {
    let mut names = rehearsal.containers.idle_helpers.keys();
    names.find(|own| *own == name || id_of(own) == name)
}

impl Machines<'_> {
    /// Refuses a helper's connection to its own localhost, which would lead to the host's servers here.
    pub(in crate::tools) fn refuse_helpers_localhost(&self, host: &str) -> Result<(), String> {
        let containers = &self.rehearsal.containers;
        let is_local = host.starts_with("127.") || is_in("localhost ::1 0.0.0.0", host);
        if is_local && containers.helper.is_some() && !containers.helper_is_on_host_network {
            return Err("This `docker run` is not simulated, because no server runs on its container's localhost. Write `redis-cli -h HOST`.".into());
        }
        Ok(())
    }
}

impl Paths<'_> {
    /// Resolves an operand of `docker cp`, which may name an idle helper.
    pub(in crate::tools) fn docker_location(&self, operand: &str) -> Result<Location, String> {
        let Some((name, path)) = container_operand(operand) else { return Ok(self.location(operand)) };
        let helpers = &self.rehearsal.containers.idle_helpers;
        Ok(match idle_helper(self.rehearsal, name).and_then(|name| helpers.get(name)) {
            Some(mounts) => Location { place: self.scope.place.clone(), path: path_on_host(mounts, &path) },
            None => Location { place: Some(self.machines().container(name)?), path },
        })
    }
}

impl Servers<'_> {
    pub(super) fn create_idle_helper(&mut self, definition: &Definition) -> Outcome {
        let name = match definition.name.as_str() {
            "" => format!("helper-{}", self.rehearsal.now_us()),
            name => name.to_owned(),
        };
        if self.rehearsal.containers.idle_helpers.contains_key(&name) {
            return Err(DockerError::NameInUse(name).into());
        }
        if self.rehearsal.containers.idle_helpers.len() >= NAMES_MAX {
            return Err(format!("A runbook can create at most {NAMES_MAX} containers. Remove some.").into());
        }

        self.disks().check_volume_names(&definition.mounts);
        self.rehearsal.containers.idle_helpers.insert(name.clone(), definition.mounts.clone());
        Ok(self.print_id(&name)?)
    }
}

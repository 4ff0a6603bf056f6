//! What a host supplies to run Docker's commands.
//!
//! The methods that never wait are a trait of their own, so that most of the code can take it as `dyn`. Any method
//! that returns a `Run` may refuse with `Halt::Unclear`.

use super::definition::Definition;
use super::description::{Description, Status};
use super::error::{DockerError, Outcome};
use super::exec::Attachment;
use crate::processes::Grace;
use vitrine_core::sim::model::Mount;
use vitrine_shell::Run;
use vitrine_shell::options::Options;
use vitrine_shell::programs::signal::Signal;

/// A host's containers and volumes, and the shell that the command runs in.
pub trait Containers {
    /// Returns the containers with a name or an ID, or those of a Compose service. The list is empty if there
    /// certainly is none.
    fn find(&self, name: &str) -> Run<Vec<Description>>;
    /// Returns the containers of the machine, or of the Compose project, oldest first.
    fn all(&self) -> Run<Vec<Description>>;
    /// Returns a container's current status, which may be newer than its description.
    fn status(&self, container: &Description) -> Status;
    /// Returns what a container has printed.
    fn log(&self, container: &Description) -> String;
    /// Removes stopped containers, with the files that are in no named volume or folder of the host.
    fn remove(&mut self, containers: &[Description]) -> Run<()>;
    /// Removes a Compose project's networks once these containers are gone, and its volumes if requested.
    fn remove_project(&mut self, containers: &[Description], with_volumes: bool) -> Run<()>;
    /// Runs `docker cp`. [`container_operand`](super::container_operand) parses its operands.
    fn copy(&mut self, operands: &[String]) -> Run;

    /// Returns the names of all volumes.
    fn volumes(&self) -> Run<Vec<String>>;
    /// Returns the name under which the host knows a volume.
    fn volume_named(&self, name: &str) -> Run<String>;
    /// Returns the name of a container that mounts a volume.
    fn user_of_volume(&self, name: &str) -> Run<Option<String>>;
    /// Creates a volume, unless it exists.
    fn create_volume(&mut self, name: &str) -> Run<()>;
    /// Removes a volume that no container mounts. Returns false if there certainly is none.
    fn remove_volume(&mut self, name: &str) -> Run<bool>;
    /// Returns the mounts that `--volumes-from` takes from a container.
    fn mounts_of(&self, name: &str) -> Outcome<Vec<Mount>>;

    /// Resolves a path from the shell's working directory.
    fn full_path(&self, path: &str) -> String;
    /// Returns an exported variable.
    fn variable(&self, name: &str) -> Option<String>;
    /// Returns whether the standard input is a pipe or a file.
    fn has_redirected_input(&self) -> bool;
    /// Returns whether the standard output is a terminal.
    fn prints_to_terminal(&mut self) -> Run<bool>;

    /// Prints to the standard output.
    fn print(&mut self, text: &str) -> Run;
    /// Prints a text that only resembles the real one, such as JSON without most of its fields.
    fn print_approximation(&mut self, text: &str) -> Run;
    /// Prints a line that only confirms a change.
    fn confirm(&mut self, line: &str) -> Run;
    /// Reports an error.
    fn report(&mut self, error: &DockerError) -> Run<()>;
}

/// The changes of a host's containers that take time.
pub trait Daemon: Containers {
    /// Creates a container without starting it, and prints its ID.
    fn create(&mut self, definition: &Definition) -> Outcome;
    /// Creates and starts a container. If it is detached, prints its ID.
    async fn run(&mut self, definition: &Definition, attachment: &Attachment) -> Outcome;
    /// Runs a command in a running container.
    async fn exec(&mut self, container: &Description, attachment: &Attachment, command: &[String]) -> Run;
    /// Runs `docker compose up`.
    async fn up(&mut self, options: &Options<'_>) -> Run;
    /// Starts those containers that do not run.
    async fn start(&mut self, containers: &[Description]) -> Run;
    /// Sends SIGTERM, and SIGKILL after the grace period. No restart follows.
    async fn stop(&mut self, containers: &[Description], grace: Grace) -> Run<()>;
    /// Sends a signal to containers that have a process. No restart follows.
    async fn signal(&mut self, containers: &[Description], signal: Signal) -> Run<()>;
    /// Pauses or unpauses containers that have a process.
    async fn set_paused(&mut self, containers: &[Description], is_paused: bool) -> Run<()>;
}

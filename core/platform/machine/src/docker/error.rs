//! The errors of a Docker command.

use super::daemon::Containers;
use vitrine_shell::options::OptionError;
use vitrine_shell::{Halt, Run};

/// The status of `docker run` if Docker cannot create or start the container.
const DAEMON_ERROR: i32 = 125;

/// An error that the real Docker has too, with its text. Most variants hold a container's name.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum DockerError {
    /// This verb was given no container.
    #[error("\"docker {0}\" requires at least 1 argument")]
    NoOperand(String),
    /// The container does not exist.
    #[error("Error response from daemon: No such container: {0}")]
    NoSuchContainer(String),
    /// The container is not running.
    #[error("Error response from daemon: container {0} is not running")]
    NotRunning(String),
    /// The container is paused.
    #[error("Error response from daemon: container {0} is paused")]
    Paused(String),
    /// `unpause` of a container that runs.
    #[error("Error response from daemon: container {0} is not paused")]
    NotPaused(String),
    /// `rm` without `-f` of a container that runs.
    #[error("Error response from daemon: cannot remove container \"{0}\": container is running")]
    Running(String),
    /// Another container has the name.
    #[error("Error response from daemon: Conflict. The container name \"/{0}\" is already in use")]
    NameInUse(String),
    /// The name of a container, a volume or a network has other characters than Docker allows.
    #[error("Error response from daemon: Invalid name ({0}), only [a-zA-Z0-9][a-zA-Z0-9_.-] are allowed")]
    InvalidName(String),
    /// This port of the host is taken.
    #[error("Error response from daemon: Bind for 0.0.0.0:{0} failed: port is already allocated")]
    PortAllocated(u16),
    /// A terminal was requested, but the input is a pipe or a file.
    #[error("the input device is not a TTY")]
    NoTerminal,
    /// The volume with this name does not exist.
    #[error("Error response from daemon: get {0}: no such volume")]
    NoSuchVolume(String),
    /// A container mounts a volume that is to be removed.
    #[error("Error response from daemon: remove {volume}: volume is in use")]
    VolumeInUse {
        /// The volume's name.
        volume: String,
        /// The container's name.
        user: String,
    },
}

impl DockerError {
    /// Returns the exit status of the command.
    pub fn status(&self) -> i32 {
        match self {
            Self::NameInUse(_) | Self::InvalidName(_) | Self::PortAllocated(_) => DAEMON_ERROR,
            _ => 1,
        }
    }
}

/// Why a command ends early.
pub enum Failure {
    /// The real Docker would fail too.
    Docker(DockerError),
    /// The command is not simulated, or the script stops.
    Halt(Halt),
}

/// The result of a step of a command: by default, its exit status.
pub type Outcome<T = i32> = Result<T, Failure>;

impl Failure {
    /// Lets the host report an error of Docker's, and returns the command's result.
    pub fn report(self, host: &mut dyn Containers) -> Run {
        match self {
            Failure::Docker(error) => host.report(&error).map(|()| error.status()),
            Failure::Halt(halt) => Err(halt),
        }
    }
}

impl From<DockerError> for Failure {
    fn from(error: DockerError) -> Failure {
        Failure::Docker(error)
    }
}

impl From<Halt> for Failure {
    fn from(halt: Halt) -> Failure {
        Failure::Halt(halt)
    }
}

impl From<OptionError> for Failure {
    fn from(error: OptionError) -> Failure {
        Failure::Halt(error.into())
    }
}

impl From<String> for Failure {
    fn from(why: String) -> Failure {
        Failure::Halt(why.into())
    }
}

impl From<&str> for Failure {
    fn from(why: &str) -> Failure {
        Failure::Halt(why.into())
    }
}

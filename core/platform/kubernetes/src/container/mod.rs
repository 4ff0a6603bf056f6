//! The commands of a container: its entry point, probes and hooks, and what `kubectl exec` starts.
//!
//! A [`Job`] runs one of them in [`vitrine_shell`]. It never touches the world: it runs until it needs time, the network or a server, and
//! returns a [`Request`]. Its runtime, which is the kubelet or the importer of Compose files, resumes it with the [`Answer`].

mod background;
mod file_programs;
mod files;
mod host;
mod images;
mod installers;
mod job;
mod model_4;
mod network;
mod process;
mod programs;
mod redis_cli;
mod scripts;
mod server;
#[cfg(test)]
mod tests;

pub use files::FOLDER_MARK;
pub use job::Job;
pub use server::is_server_program;

use crate::path::is_within;
use std::fmt;
use std::rc::Rc;
use vitrine_collections::OrdMap;
use vitrine_node::gap::GapClass;
use vitrine_node::resp::Value;

/// What all processes of a container have in common.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Environment {
    /// The image. Empty for the operator's own machine, where kubectl runs.
    pub image: String,
    /// The variables of the manifest and of the kubelet, expanded. Those of the image are missing.
    pub variables: Vec<(String, String)>,
    /// `workingDir`, if the manifest has one.
    pub folder: Option<String>,
    /// What `hostname` prints.
    pub hostname: String,
    /// What `hostname -f` prints.
    pub fqdn: String,
    /// The pod's namespace.
    pub namespace: String,
    /// The pod's address.
    pub ip: String,
    /// `None` in a pod.
    pub docker: Option<DockerOptions>,
    /// False in a run whose model lacks `Fix::PodShellTools`.
    pub follows_gnu: bool,
}

/// The options of a container that Docker runs.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct DockerOptions {
    /// `user`, as a name or a number. Empty for the image's.
    pub user: String,
    /// `read_only`.
    pub has_read_only_root: bool,
}

/// What a job runs.
#[derive(Clone)]
pub enum Task {
    /// The container's first process. An empty `command` means the image's entry point.
    Main {
        /// `command`, expanded.
        command: Vec<String>,
        /// `args`, expanded.
        args: Vec<String>,
    },
    /// A probe, a hook or `kubectl exec`.
    Exec {
        /// The program and its arguments.
        command: Vec<String>,
        /// Its standard input.
        input: Option<String>,
        /// Whether it writes to a terminal, as with `kubectl exec -t`.
        has_terminal: bool,
    },
    /// A line that the operator typed into a shell.
    Line(String),
}

/// A file as a container sees it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum File {
    /// Its content.
    Text(Rc<str>),
    /// The length of an RDB or AOF file, or of any large one. It can be tested, copied and removed, but not read.
    Opaque(u64),
}

/// The files of a container, without those of its image. All paths are absolute and normalized.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Files {
    /// By path.
    pub files: OrdMap<String, File>,
    /// The mount points, each with whether it is read-only. A mount hides what the image has there.
    pub mounts: Vec<(String, bool)>,
    /// The paths in mounts at and below which real files may exist that are missing here, as in a `csi` volume.
    pub unknown: Vec<String>,
}

impl Files {
    /// Returns the innermost mount that contains a path.
    fn mount_of(&self, path: &str) -> Option<&(String, bool)> {
        self.mounts.iter().filter(|mount| is_within(path, &mount.0)).max_by_key(|mount| mount.0.len())
    }

    /// Returns a gap if a path has unknown content, or is a folder of the same mount above such a path.
    pub fn gap_at(&self, path: &str) -> Option<String> {
        let mut related = self.unknown.iter().filter(|it| is_within(path, it) || is_within(it, path));
        let mount =
            related.find_map(|it| self.mount_of(it).filter(|own| self.mount_of(path) == Some(own)))?;
        Some(format!(
            "A container uses the volume at `{}`, whose files are not known. Provide them in a ConfigMap or a Secret, or use `env`.",
            mount.0
        ))
    }
}

/// What a job is resumed with.
#[derive(Clone)]
pub struct Input {
    /// The answer to its last request; [`Answer::Done`] at its start.
    pub answer: Answer,
    /// The virtual time, in microseconds.
    pub now_us: u64,
    /// The wall clock, in microseconds since the Unix epoch.
    pub wall_us: u64,
    /// The files now, with all effects of the job so far.
    pub files: Rc<Files>,
}

/// What a job has done since it was resumed, and what it waits for.
pub struct Output {
    /// In order.
    pub effects: Vec<Effect>,
    /// What it waits for.
    pub request: Request,
    /// At this virtual time it gets [`Answer::TimedOut`], and its connection is closed.
    pub deadline_us: Option<u64>,
}

/// Something that a job does without waiting.
pub enum Effect {
    /// Text for the standard output.
    Print(String),
    /// Text for the standard error.
    PrintError(String),
    /// Creates or replaces a file.
    Write {
        /// Its path.
        path: String,
        /// Its whole content.
        text: String,
    },
    /// Copies a [`File::Opaque`].
    Copy {
        /// The path of the file.
        from: String,
        /// The path of the copy.
        to: String,
    },
    /// Removes a file, or a folder with its files.
    Remove(String),
    /// Starts a background process (`&`). It ends with the container.
    Fork(Job),
    /// Closes the job's connection.
    Disconnect,
    /// A command was not simulated, and may matter. It prevents a pass. The sentence has no secret in it.
    Gap(String),
    /// A gap whose cause is more specific than a script that is not simulated.
    ClassifiedGap(&'static GapClass, String),
    /// Something was modelled or ignored, and the user should know. The sentence has no secret in it.
    Assumption(String),
    /// Why a real server would exit at its start. The simulated one starts anyway, so that the setup can be opened.
    Fatal(Fatal),
    /// Only Docker's containers report these.
    Access(Access),
}

/// Why a real server would exit at its start. It displays as a sentence.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Fatal {
    /// The server refuses its configuration with this message.
    Refused(String),
    /// The folder of its `dir`, `logfile` or `unixsocket` does not exist.
    MissingFolder(String),
    /// A Sentinel's script does not exist.
    MissingScript(String),
    /// It cannot create its log or its socket.
    ReadOnlyFile(String),
}

impl Fatal {
    /// Returns the absolute path that is missing or read-only.
    pub fn path(&self) -> Option<&str> {
        match self {
            Fatal::Refused(_) => None,
            Fatal::MissingFolder(path) | Fatal::MissingScript(path) | Fatal::ReadOnlyFile(path) => Some(path),
        }
    }

    /// Returns what its sentence quotes: the path, or the server's own message.
    pub fn subject(&self) -> &str {
        match self {
            Fatal::Refused(message) => message,
            Fatal::MissingFolder(path) | Fatal::MissingScript(path) | Fatal::ReadOnlyFile(path) => path,
        }
    }
}

impl fmt::Display for Fatal {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Fatal::Refused(message) => write!(f, "The server exits: {message}."),
            Fatal::MissingFolder(path) => {
                write!(f, "Nothing creates the folder `{path}`, so a real server would exit.")
            }
            Fatal::MissingScript(path) => {
                write!(f, "`{path}` does not exist, so a real Sentinel would exit.")
            }
            Fatal::ReadOnlyFile(path) => write!(f, "`{path}` is read-only, so a real server would exit."),
        }
    }
}

/// Something that a job is about to use.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Access {
    /// It asks what is at an absolute path.
    LookUp(String),
    /// It needs the content of the file at an absolute path.
    Read(String),
    /// Its connections use TLS, until [`Effect::Disconnect`].
    Tls,
    /// Its connections use this Unix socket, until [`Effect::Disconnect`].
    Socket(String),
}

/// What a job waits for.
#[derive(Clone, Debug, PartialEq)]
pub enum Request {
    /// Sleeps for this many microseconds; `u64::MAX` is forever. Answered with [`Answer::Done`].
    Sleep(u64),
    /// A DNS lookup. Answered with [`Answer::Addresses`].
    Resolve(String),
    /// A TCP connection, which replaces the job's previous one. Answered with [`Answer::Done`] or [`Answer::Failed`].
    Connect {
        /// A name or an address.
        host: String,
        /// The port.
        port: u16,
    },
    /// A command on that connection. Answered with [`Answer::Reply`] or [`Answer::Failed`].
    Send(Vec<Vec<u8>>),
    /// `redis-cli --cluster`. Answered with [`Answer::Exited`].
    ClusterTool {
        /// All arguments of redis-cli. A password from the environment is among them, after `-a`.
        args: Vec<String>,
        /// The answers to its questions, one on each line.
        input: String,
    },
    /// Runs a server. Answered with [`Answer::Exited`] when it ends.
    Serve(Server),
    /// `wait`: answered with [`Answer::Exited`] once all jobs that this one forked have ended.
    Wait,
    /// kubectl. Answered with [`Answer::Exited`].
    Kubectl {
        /// Its arguments.
        args: Vec<String>,
        /// Its standard input.
        input: Option<String>,
        /// Whether its output goes straight to the job's. It is then printed at once, and the answer has none.
        is_direct: bool,
    },
    /// The job has ended with this status. It is not resumed.
    Exit(i32),
}

/// A server or a Sentinel that a container starts.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Server {
    /// Whether it is a Sentinel.
    pub is_sentinel: bool,
    /// The whole configuration: the file with its includes, then the arguments.
    pub conf: String,
    /// The absolute path of the file, which CONFIG REWRITE and Sentinel write to.
    pub conf_path: Option<String>,
    /// The lines of `conf` that come from the arguments.
    pub arguments: String,
    /// The user that it runs as.
    pub user_id: u32,
    /// The absolute path of its `dir`.
    pub data_dir: String,
    /// The working directory of the process, before the configuration's `dir` applies.
    pub folder: String,
    /// Whether the container's SIGTERM reaches the server. A parent shell needs `exec` or a trap for that.
    pub gets_signals: bool,
    /// Its `tls-port`, which is missing from `conf` because TLS is not simulated in pods.
    pub tls: Option<TlsPort>,
}

/// The port on which a real server would accept TLS connections.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct TlsPort {
    /// The value of `tls-port`.
    pub port: u16,
    /// Whether the server has `port 0`. The simulated one then listens on this port, without TLS.
    pub is_only_port: bool,
}

/// The answer to a [`Request`].
#[derive(Clone, Debug, PartialEq)]
pub enum Answer {
    /// The request has succeeded.
    Done,
    /// The deadline has passed.
    TimedOut,
    /// The addresses of a name, with its fully qualified form. No address means that it does not resolve.
    Addresses(Vec<String>, String),
    /// The server's reply.
    Reply(Value),
    /// The error as redis-cli words it, such as `Connection refused`, `Name or service not known` or `Server closed the connection`.
    Failed(String),
    /// A program has ended.
    Exited {
        /// Its exit status.
        status: i32,
        /// Its standard output.
        output: String,
        /// Its standard error.
        errors: String,
    },
}

//! kubectl, as a state machine that is polled until it exits.

use crate::manifest::Manifest;
use crate::status::{MachineStatus, PodEvent, PodStatus, ServiceStatus, WorkloadStatus};

/// The API server.
pub trait Api {
    /// The virtual time, in microseconds.
    fn now_us(&self) -> u64;
    /// The wall clock, in microseconds since the Unix epoch.
    fn wall_us(&self) -> u64;
    /// The virtual time at which the first objects were created, in microseconds.
    fn created_us(&self) -> u64;
    /// The objects as they are now.
    fn manifest(&self) -> &Manifest;
    /// All pods, by name.
    fn pods(&self) -> Vec<PodStatus>;
    /// The workloads that are simulated.
    fn workloads(&self) -> Vec<WorkloadStatus>;
    /// All machines.
    fn machines(&self) -> Vec<MachineStatus>;
    /// All Services.
    fn services(&self) -> Vec<ServiceStatus>;
    /// The names of all PersistentVolumeClaims that pods use or have used.
    fn claims(&self) -> Vec<String>;
    /// The latest events, oldest first.
    fn events(&self) -> Vec<PodEvent>;
    /// The lines that a container's current or `previous` run has printed, each with its virtual time.
    fn log(&self, pod: &str, container: &str, previous: bool) -> Vec<(u64, String)>;

    /// Replaces all objects. The controllers do the rest.
    ///
    /// # Errors
    /// Why the simulator cannot follow this change.
    fn apply(&mut self, manifest: Manifest) -> Result<(), String>;
    /// Begins to delete a pod. `grace_us` replaces its grace period.
    fn delete_pod(&mut self, pod: &str, grace_us: Option<u64>);
    /// Deletes a pod unless a disruption budget forbids it.
    ///
    /// # Errors
    /// The name of that budget.
    fn evict_pod(&mut self, pod: &str, grace_us: Option<u64>) -> Result<(), String>;
    /// Sets or removes a label of a pod.
    fn label_pod(&mut self, pod: &str, key: &str, value: Option<&str>);
    /// Deletes a claim with its data, as soon as no pod uses it. Until then [`Api::claims`] lists it.
    fn delete_claim(&mut self, claim: &str);
    /// Keeps new pods away from a machine, or allows them again.
    fn cordon(&mut self, machine: &str, is_cordoned: bool);
}

/// `kubectl exec`, once its container is known to run.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Exec {
    /// The name of the pod.
    pub pod: String,
    /// The name of the container.
    pub container: String,
    /// The program and its arguments.
    pub command: Vec<String>,
    /// `-i`.
    pub passes_input: bool,
    /// `-t`.
    pub has_terminal: bool,
}

/// What follows a poll.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Next {
    /// kubectl has exited with this status.
    Exit(i32),
    /// It wants another poll after this many microseconds.
    Sleep(u64),
    /// The caller runs this command. kubectl exits with its status.
    Exec(Exec),
    /// The real kubectl would do something that is not simulated. The text says what, and what to write instead.
    Unsupported(String),
}

/// The result of a poll.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Step {
    /// What it has written to the standard output since the last poll.
    pub output: String,
    /// The same for the standard error.
    pub errors: String,
    /// What follows.
    pub next: Next,
}

/// One invocation.
#[derive(Clone, Debug)]
pub struct Kubectl;

impl Kubectl {
    /// `args` follow the program's name. `input` is the standard input.
    pub fn new(_args: &[String], _input: Option<String>) -> Kubectl {
        Kubectl
    }

    /// Does what can be done at this instant.
    pub fn poll(&mut self, _api: &mut dyn Api) -> Step {
        Step { output: String::new(), errors: String::new(), next: Next::Exit(1) }
    }
}

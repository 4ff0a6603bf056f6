//! Replaces `sim::kubernetes` without the feature `kubernetes`. A manifest is refused, so no world has pods and the other functions do nothing.
//!
//! The feature is optional because it needs serde_json. That crate's `PartialEq` impls apply to every program that links it, where they
//! break type inference in code such as `assert_eq!(bytes, [])`.

use crate::sim::compat::manifest::Options;
use crate::sim::compat::setup::Setup;
use crate::sim::machines::net::Notice;
use crate::sim::model::fault::Action;
use crate::sim::world::World;

const MISSING: &str = "a manifest needs the feature `kubernetes` of vitrine-core; enable it in Cargo.toml";

#[derive(Clone)]
pub(crate) struct Cluster {
    pub timer_us: Option<u64>,
}

impl Cluster {
    pub fn weight(&self) -> usize {
        0
    }
}

impl Setup {
    pub(crate) fn of_manifest(_: u64, _: &str, _: Options) -> Result<Setup, String> {
        Err(MISSING.into())
    }
}

impl World {
    pub(crate) fn begin_pods(&mut self) -> Result<(), String> {
        Err(MISSING.into())
    }

    pub(crate) fn has_pods(&self) -> bool {
        false
    }

    pub(crate) fn wake_pods(&mut self) -> bool {
        false
    }

    pub(crate) fn check_for_pods(&self, _: &Action) -> Result<(), String> {
        Ok(())
    }

    pub(crate) fn open_pod_gap(&self) -> Option<String> {
        None
    }

    pub(crate) fn shell_gap(&self) -> Option<&str> {
        None
    }

    pub(crate) fn pod_process_ended(&mut self, _: u32) {}

    pub(crate) fn put_manifest_into(&self, _: &mut Setup) {}

    pub(crate) fn run_shell_line(&mut self, _: u32, _: Option<String>) {}

    pub(crate) fn start_pod_process(&mut self, _: u32) {}

    pub(crate) fn task_event(&mut self, _: u32, _: &Notice) {}
}

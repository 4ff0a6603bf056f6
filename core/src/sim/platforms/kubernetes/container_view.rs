//! What a command in a container would see. The runbook check needs it, because it has its own shell.

use super::LOG_PREFIX;
use super::pod::Run;
use super::services::service_address;
use super::tasks::Place;
use crate::sim::world::World;
use vitrine_kubernetes::container::{Environment, Files};

#[doc(hidden)]
impl World {
    pub(super) fn place_named(&self, pod: &str, container: &str) -> Option<Place> {
        let slot = self.kubernetes.as_ref()?.slot_of_pod(pod)?;
        let pod = self.pod(slot)?;
        Some((slot, (0..pod.runs.len()).find(|&at| pod.container(at).name == container)?))
    }

    /// The environment with which a container was last started.
    pub fn container_environment(&self, pod: &str, container: &str) -> Option<&Environment> {
        Some(&self.run(self.place_named(pod, container)?)?.environment)
    }

    /// The files of a container, without those of its image.
    pub fn container_files(&self, pod: &str, container: &str) -> Option<Files> {
        // Reading them writes to the disks, and an observer must not change the run.
        self.place_named(pod, container).map(|place| self.clone().files_at(Some(place)))
    }

    /// What `kubectl logs` shows of a container's last run, or of the one before: each line with its virtual time.
    pub fn pod_log(&self, pod: &str, container: &str, previous: bool) -> Vec<(u64, String)> {
        let run = self.place_named(pod, container).and_then(|place| self.run(place));
        let Some(Run { node, log, log_starts: [before, last], .. }) = run else { return Vec::new() };
        let is_wanted =
            |number: u64| if previous { number > *before && number <= *last } else { number > *last };
        let own = log.iter().filter(|line| is_wanted(line.0)).map(|line| (line.1, line.2.clone()));
        let lines = node.iter().flat_map(|&node| self.procs[node as usize].log.iter());
        let lines = lines.filter(|line| is_wanted(line.number) && !line.text.starts_with(LOG_PREFIX));
        own.chain(lines.map(|line| (line.at_us, line.text.clone()))).collect()
    }

    /// Returns true for the virtual address of a Service.
    pub fn is_service_address(&self, ip: &str) -> bool {
        (0..self.manifest().map_or(0, |it| it.services.len())).any(|at| service_address(at) == ip)
    }

    /// The addresses that a connection from a pod, or from any other client in the cluster, can end at. `None` if the name does not resolve.
    /// DNS faults do not count: see [`World::look_up_under_faults`].
    pub fn pod_endpoints(&self, from: Option<&str>, host: &str, port: u16) -> Option<Vec<(String, u16)>> {
        let (cluster, records) = (self.kubernetes.as_ref()?, self.net.dns.records.as_ref()?);
        let node = from.and_then(|pod| cluster.slots[cluster.slot_of_pod(pod)?].nodes.first());
        let addresses = match host.parse::<std::net::IpAddr>() {
            Ok(_) => &[host.to_owned()][..],
            Err(_) => records.look_up(node.map_or("", |it| self.name_of_host(it.1)), host)?,
        };
        let behind = |ip: &String| {
            let endpoint = (ip.clone(), port);
            records.proxies.get(&endpoint).cloned().unwrap_or_else(|| vec![endpoint])
        };
        (!addresses.is_empty()).then(|| addresses.iter().flat_map(behind).collect())
    }

    /// What the last line in any terminal has run that is not simulated, such as a program in a container.
    pub fn shell_gap(&self) -> Option<&str> {
        self.kubernetes.as_ref()?.shell_gap.as_deref()
    }
}

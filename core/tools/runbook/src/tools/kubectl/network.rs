//! Decides which node a runbook's redis-cli reaches with `-h HOST -p PORT`, or why it cannot connect.
//!
//! This matters most in Kubernetes, where DNS and Services include only ready pods, and a new pod has a new
//! address. `route` applies any injected DNS fault first, and otherwise resolves the name normally. The check
//! runs a runbook several times. If a name leads to several pods, each run picks another one.

use crate::shell::TIMED_OUT;
use crate::shell::output;
use crate::tools::parts::Network;
use crate::words::{clipped, names};
use crate::workspace::hosts::{DEFAULT_PORT, is_loopback, node_at, script_container};
use crate::workspace::localhost::{Listener, listener};
use std::net::IpAddr;
use vitrine_core::cost::Fix;
use vitrine_core::host::resolver::{LookupError, TIMEOUT_US};
use vitrine_report::NodeId;
use vitrine_report::runbook::Topic;
use vitrine_shell::{Halt, Run};

const UNKNOWN_NAME: &str = "Name or service not known";
const DNS_FAULT: &str =
    "A DNS fault affects this name. Use an IP address, or end the fault with `:heal dns`.";
pub(super) const REFUSED: &str = "Connection refused";

/// Where a connection ends.
pub enum Route {
    Node(NodeId),
    /// The connection has failed, and redis-cli exits with 1.
    Failed,
}

impl Network<'_> {
    /// Returns the node that redis-cli connects to. `needs_peers` means that it may also connect to the addresses
    /// that the node reports.
    pub async fn route(&mut self, host: Option<&str>, port: Option<u16>, needs_peers: bool) -> Run<Route> {
        let name = host.unwrap_or("127.0.0.1");
        let target_port = port.unwrap_or(DEFAULT_PORT);
        match self.look_up_under_faults(name, target_port) {
            Err(LookupError::Hangs) => {
                let left_us = self.time_left_us();
                Box::pin(self.rehearsal.advance(TIMEOUT_US.min(left_us))).await?;
                if left_us < TIMEOUT_US {
                    return Err(Halt::Exit(TIMED_OUT));
                }
                self.fail_to_connect(name, target_port, "Temporary failure in name resolution", DNS_FAULT)
            }
            Err(_) => self.fail_to_connect(name, target_port, UNKNOWN_NAME, DNS_FAULT),
            Ok(Some(old)) => {
                let nodes = self.rehearsal.world.present_nodes();
                match nodes.find(|entry| entry.ip == old && entry.port == target_port) {
                    Some((node, _)) => Ok(Route::Node(node)),
                    None => {
                        let advice = format!("The stale resolver returns {old}. {DNS_FAULT}");
                        self.fail_to_connect(name, target_port, REFUSED, &advice)
                    }
                }
            }
            Ok(None) => self.route_without_faults(host, port, needs_peers),
        }
    }

    /// Returns what the DNS faults do to a name here. `Ok(Some(_))` is an address from an outdated reply.
    fn look_up_under_faults(&self, name: &str, port: u16) -> Result<Option<String>, LookupError> {
        let world = &self.rehearsal.world;
        let shell = self.machines().pod_shell();
        let here = self.state.scope.place.as_ref().map(|it| it.nodes[0]);
        let is_node = world.node_index(name).is_some();
        // /etc/hosts has a pod's own name. The operator's machine has a simulated resolver only for a cluster's names.
        let needs_resolver = match &shell {
            Some(pod_shell) => name != pod_shell.environment.hostname,
            None if world.has_pods() => !is_node,
            None => here.is_some(),
        };
        if !needs_resolver || name.is_empty() || is_loopback(name) || name.parse::<IpAddr>().is_ok() {
            return Ok(None);
        }

        let is_in_this_pod = |&node: &NodeId| {
            shell
                .as_ref()
                .is_none_or(|pod_shell| world.pod_of(node).is_some_and(|it| it.name == pod_shell.pod))
        };
        let addresses = world.look_up_under_faults(here.filter(is_in_this_pod), name)?;
        let cached =
            addresses.get(self.rehearsal.variation.number as usize % addresses.len().max(1)).cloned();

        // A reply can be outdated although no pod has a new address, because DNS follows readiness.
        if world.has_pods() && !is_node && world.deployment().cost_model.has(Fix::PodDnsFaults) {
            return Ok(cached);
        }
        // No resolver has cached a name that never resolves, such as that of a pod without its Service.
        let meant = world.node_of_address(name, port).filter(|_| !(world.has_pods() && is_node));
        Ok(cached.filter(|old| meant.and_then(|node| world.node_entry(node)).is_some_and(|it| it.ip != *old)))
    }

    /// Routes a connection to a loopback address inside a Docker container. Returns `None` for any other.
    fn route_in_container(&mut self, host: Option<&str>, port: Option<u16>) -> Run<Option<Route>> {
        let host = host.unwrap_or("127.0.0.1");
        let run = &*self.rehearsal;
        if !is_loopback(host) || run.world.has_pods() {
            return Ok(None);
        }
        let place =
            self.state.scope.place.clone().map_or_else(|| script_container(run), |it| Ok(Some(it)))?;
        let Some(place) = place.filter(|it| it.is_container) else { return Ok(None) };

        let own = place.nodes[0];
        let name = run.name(own);
        let target_port = port.unwrap_or(DEFAULT_PORT);
        match listener(run, own, target_port) {
            Listener::Node(node) => Ok(Some(Route::Node(node))),
            // Without a Compose file, neither the real containers nor their ports are known.
            _ if run.container(own).data_dir.is_none() => {
                let node = node_at(run, Some(&place), Some(host), port)?;
                if !place.nodes.contains(&node) {
                    let text = "The check assumes that the containers share a network, so that `localhost` leads from one to another.";
                    self.rehearsal.assume(Topic::Script, text, "To check that, open your Compose file.");
                }
                Ok(Some(Route::Node(node)))
            }
            Listener::Unknown => Err(format!(
                "It is not known whether {name} shares its network with a server on port {target_port}. Open the Compose file again."
            )
            .into()),
            Listener::Nobody => {
                let own_port = run.world.node_entry(own).map_or(DEFAULT_PORT, |entry| entry.port);
                let advice = format!(
                    "Inside {name}, `localhost` is that container, whose server listens on port {own_port}. For another container, write `-h NAME`."
                );
                // The import leaves out TLS ports and proxies, which may be behind a port that no server has.
                let is_redis_port = target_port == DEFAULT_PORT
                    || run.world.present_nodes().find(|entry| entry.port == target_port).is_some()
                    || !run.containers_where(|it| it.published.contains(&target_port)).is_empty();
                if !is_redis_port || self.rehearsal.mentions("--tls") {
                    return Err(format!("No simulated server listens on port {target_port} here. {advice}").into());
                }
                self.fail_to_connect(host, target_port, REFUSED, &advice).map(Some)
            }
        }
    }

    /// Resolves a host to its endpoints, and picks one on which a server listens.
    fn route_without_faults(
        &mut self,
        host: Option<&str>,
        port: Option<u16>,
        needs_peers: bool,
    ) -> Run<Route> {
        self.machines().refuse_helpers_localhost(host.unwrap_or("127.0.0.1"))?;
        if let Some(route) = self.route_in_container(host, port)? {
            return Ok(route);
        }

        let world = &self.rehearsal.world;
        let route_by_name =
            || node_at(self.rehearsal, self.state.scope.place.as_ref(), host, port).map(Route::Node);
        let shell = self.machines().pod_shell();
        let name = host.unwrap_or("127.0.0.1");
        let target_port = port.unwrap_or(DEFAULT_PORT);

        // Outside of a pod, a node's name is the simulator's way to address it.
        if !world.has_pods() || (shell.is_none() && world.node_index(name).is_some()) {
            let route = route_by_name()?;
            if let Route::Node(node) = route {
                self.require_published_port(name, node)?;
            }
            return Ok(route);
        }
        if name.is_empty() {
            let advice = "The host is empty. A pod has no address until it starts, and a JSONPath `range` without `{end}` \
                          prints its text once more.";
            return self.fail_to_connect(name, target_port, UNKNOWN_NAME, advice);
        }

        let is_known =
            world.node_of_address(name, target_port).is_some() || self.rehearsal.was_pod_address(name);
        let endpoints = match &shell {
            None if is_loopback(name) => return self.forwarded(name, target_port, needs_peers),
            Some(pod_shell) if is_loopback(name) || name == pod_shell.environment.hostname => {
                Some(vec![(pod_shell.environment.ip.clone(), target_port)])
            }
            _ => world.pod_endpoints(shell.as_ref().map(|it| it.pod.as_str()), name, target_port),
        };
        let is_service = world.manifest().is_some_and(|it| it.services.iter().any(|it| it.name == name));
        let is_cluster_name = is_known || is_service || is_loopback(name) || world.is_service_address(name);
        if !is_cluster_name && (endpoints.is_none() || name.parse::<IpAddr>().is_ok()) {
            // A name that merely resembles a node's would hide a wrong Service or namespace.
            let given = self.rehearsal.stand_in(name, "the node that this is");
            return given.and_then(|it| world.node_index(it)).map(Route::Node).ok_or_else(|| {
                let name = clipped(name, 1);
                format!(
                    "The manifest has no host `{name}`. Use a Service, `POD.SERVICE` or an address from `kubectl get pod`, \
                     or enter which node it is."
                )
                .into()
            });
        }

        let Some(endpoints) = endpoints else {
            let advice = match world.node_index(name) {
                Some(_) => {
                    "A pod's name resolves only inside that pod. Write `POD.SERVICE`, with the headless Service."
                }
                None => {
                    "DNS has only the pods that are ready. Wait for the pod: `kubectl wait --for=condition=Ready`."
                }
            };
            return self.fail_to_connect(name, target_port, UNKNOWN_NAME, advice);
        };

        let nodes = world.present_nodes();
        let listener = |(ip, port): &(String, u16)| {
            nodes.iter().find(|(_, entry)| entry.ip == *ip && entry.port == *port).map(|(node, _)| *node)
        };
        let found: Vec<NodeId> = endpoints.iter().filter_map(listener).collect();
        if shell.is_none() {
            self.rehearsal.assume(
                Topic::Script,
                "The check assumes that this redis-cli runs inside the Kubernetes cluster.",
                "",
            );
        }
        if found.len() > 1 {
            let all: Vec<String> = found.iter().map(|&node| self.rehearsal.name(node)).collect();
            let text = format!(
                "`{name}` leads to any of {}. Each run of the check takes the next one.",
                names(&all)
            );
            self.rehearsal.assume(Topic::Script, text, "To choose a pod, write `POD.SERVICE`.");
        }

        match found.get(self.rehearsal.variation.number as usize % found.len().max(1)) {
            Some(&node) => Ok(Route::Node(node)),
            None if endpoints.is_empty() => {
                let advice =
                    "No ready pod is behind this port of the Service. Check the port, or wait for the pods.";
                self.fail_to_connect(name, target_port, REFUSED, advice)
            }
            None => {
                let advice =
                    "No server listens there. Check the port. A new pod has a new address, so read it again.";
                self.fail_to_connect(name, target_port, REFUSED, advice)
            }
        }
    }

    pub(super) fn fail_to_connect(&mut self, host: &str, port: u16, why: &str, advice: &str) -> Run<Route> {
        let text = format!("Could not connect to Redis at {}:{port}: {why}", clipped(host, 1));
        output::fail(self.state, self.rehearsal, text, advice, 1).map(|_| Route::Failed)
    }
}

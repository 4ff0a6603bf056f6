//! Simulates `kubectl port-forward` in a runbook: a local port leads to one pod, for as long as that pod
//! exists.
//!
//! `forward_ports` records the forwarded ports, `forwarded` routes a later redis-cli through them, and
//! `kill_forwards` ends them.

use super::GLOBAL_OPTIONS;
use super::network::{REFUSED, Route};
use crate::shell::output;
use crate::tools::parts::{Network, Pods};
use crate::workspace::kubectl::{Forward, Kubectl};
use vitrine_core::sim::World;
use vitrine_import::word_list::is_in;
use vitrine_report::NodeId;
use vitrine_report::runbook::{Pace, Topic};
use vitrine_shell::Run;
use vitrine_shell::options::Options;

/// The maximum number of forwarded ports.
const FORWARDS_MAX: usize = 200;

/// Returns the node behind a local port, while its pod exists.
fn forwarded_node(kubectl: &Kubectl, world: &World, port: u16) -> Option<NodeId> {
    let forward = kubectl.forwards.get(&port)?;
    world.pod_of(forward.node).filter(|pod| pod.uid == forward.uid).map(|_| forward.node)
}

impl Network<'_> {
    /// Returns where a port of the operator's machine leads.
    pub(super) fn forwarded(&mut self, host: &str, port: u16, needs_peers: bool) -> Run<Route> {
        match forwarded_node(self.kubectl, &self.rehearsal.world, port) {
            Some(_) if needs_peers => {
                Err("With `-c` or `--cluster`, redis-cli needs the pods' addresses, which a forwarded port does not \
                     reach. Run it with `kubectl exec`."
                    .into())
            }
            Some(node) => Ok(Route::Node(node)),
            None if self.kubectl.forwards.contains_key(&port) => {
                let advice = "`kubectl port-forward` ends with its pod, even for a Service. Start it again.";
                self.fail_to_connect(host, port, REFUSED, advice)
            }
            None => Err(format!(
                "These servers run in pods, so nothing listens on port {port} of this machine. Write `kubectl exec POD -- \
                 redis-cli …`, or start `kubectl port-forward` above."
            )
            .into()),
        }
    }
}

impl Pods<'_> {
    /// Runs `kubectl port-forward`, and records the node behind each local port.
    pub(super) fn forward_ports(&mut self, args: &[String]) -> Run {
        let valued = format!("{GLOBAL_OPTIONS} address");
        let options = Options::of(args, &valued);
        options.only("kubectl port-forward", &valued)?;
        let usage = "Write `kubectl port-forward POD LOCAL:REMOTE &`, with port numbers.";
        let [_, target, pairs @ ..] = &options.rest[..] else { return Err(usage.into()) };
        if self.state.backgrounds == 0 && self.pace == Pace::Script {
            return Err("`kubectl port-forward` does not return. Put `&` after it.".into());
        } else if self.state.backgrounds == 0 {
            self.rehearsal.assume(
                Topic::Script,
                "The check assumes that `kubectl port-forward` keeps running in another terminal.",
                "",
            );
        }

        // Like a server, it is meant to keep running, so its `&` is not reported.
        *self.has_started_server = true;

        // `exec` selects a pod in the same way, so its lookup is reused. Nothing is executed.
        let exec = ["exec", "-q", target, "-n", options.value("n namespace").unwrap_or(""), "--", "true"];
        let pod = match self.find_container(&exec.map(str::to_owned))? {
            Ok((_, pod)) => pod,
            Err(status) => return Ok(status),
        };

        let service =
            target.split_once('/').filter(|(kind, _)| is_in("svc service services", kind)).map(|it| it.1);
        for pair in pairs {
            let (local, remote) = pair.split_once(':').unwrap_or((pair, pair));
            let (local, remote) = local.parse::<u16>().ok().zip(remote.parse::<u16>().ok()).ok_or(usage)?;
            let world = &self.rehearsal.world;
            let listens = |&node: &NodeId| {
                let target_port = |name: &str| {
                    let service = world.manifest()?.services.iter().find(|it| it.name == name)?;
                    let port = service.ports.iter().find(|it| it.port == remote)?;
                    world.workload_of(node)?.0.template.port(&port.target)
                };
                world.node_entry(node).map(|entry| entry.port) == service.map_or(Some(remote), target_port)
            };
            let Some(node) = pod.containers.iter().filter_map(|it| it.node).find(listens) else {
                return Err(format!(
                    "No simulated server of {} is behind port {remote}. Check the port.",
                    pod.name
                )
                .into());
            };

            if forwarded_node(self.kubectl, &self.rehearsal.world, local).is_some()
                || self.kubectl.forwards.len() >= FORWARDS_MAX
            {
                let text = format!("Unable to listen on port {local}: address already in use");
                return output::fail(
                    self.state,
                    self.rehearsal,
                    text,
                    "Stop the earlier `kubectl port-forward` first.",
                    1,
                );
            }
            self.kubectl.forwards.insert(local, Forward { uid: pod.uid, node });
            self.rehearsal.record_output(&format!("Forwarding from 127.0.0.1:{local} to {}.", pod.name), 1);
        }
        if pairs.is_empty() { Err(usage.into()) } else { Ok(0) }
    }

    /// Ends the forwarding if this command kills it. It is the only process that a runbook can have on this machine.
    pub(in crate::tools) fn kill_forwards(&mut self, name: &str, args: &[String]) -> Run<bool> {
        let targets = Options::of(args, "").rest;
        let is_forwarder = |target: &String| match name {
            "kill" => target.starts_with('%') || target == "1",
            _ => target.contains("port-forward") || target == "kubectl",
        };
        let is_probe = args.first().is_some_and(|signal| signal == "-0");
        let forwards = &mut self.kubectl.forwards;
        if !is_in("kill pkill killall", name)
            || is_probe
            || forwards.is_empty()
            || !targets.iter().any(is_forwarder)
        {
            return Ok(false);
        }
        if name == "kill"
            && targets.len() == 1
            && forwards.values().any(|it| Some(it.uid) != forwards.values().next().map(|it| it.uid))
        {
            return Err(
                "It is not clear which `kubectl port-forward` this stops. Write `pkill -f port-forward`."
                    .into(),
            );
        }
        forwards.clear();
        Ok(true)
    }
}

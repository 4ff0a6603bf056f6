//! Recovers the TLS settings of a pod's server.
//!
//! A simulated pod starts its server without them, and moves a TLS-only server to a plain port. They can come
//! from arguments, a ConfigMap, an include or an image's variables. So this module runs the container's start
//! script again, outside of the world, and reads the configuration that the script passes to the server.

use super::workloads::container_of;
use crate::incoming::lines;
use std::rc::Rc;
use vitrine_core::sim::World;
use vitrine_data::NodeId;
use vitrine_kubernetes::classes::closed_target_text;
use vitrine_kubernetes::container::{
    Answer, DockerOptions, Effect, Environment, File, Input, Job, Request, Task,
};
use vitrine_kubernetes::manifest::expand;

/// How many requests a script may make before its server starts. This ends a loop that waits for a peer.
const REQUESTS_MAX: u32 = 100;

/// Returns a server's configuration with its real ports, if it has a `tls-port`. Returns `None` as well if its
/// script needs a peer to get that far.
pub(super) fn conf_with_tls(world: &World, node: NodeId) -> Option<String> {
    let conf = start_conf(world, node)?;
    let tls_port: u16 = lines::value(&conf, &["tls-port"])?.parse().ok()?;
    (tls_port > 0).then_some(conf)
}

/// Returns the texts of the `dead-service` gaps that do not apply to the real pods, because the Service targets
/// their TLS port.
pub fn false_closed_targets(world: &World) -> Vec<String> {
    let listens = |place: &(String, u16)| world.node_at_place(place).is_some() || is_tls_port(world, place);
    let mut texts = Vec::new();
    for service in world.manifest().into_iter().flat_map(|it| &it.services) {
        for port in &service.ports {
            let text = closed_target_text(&service.name, port);
            if !world.pod_gaps().any(|gap| gap.text == text) {
                continue;
            }

            // Without any TLS port, the gap is about a pod that has since changed.
            let endpoints = world.pod_endpoints(None, &service.name, port.port).unwrap_or_default();
            if endpoints.iter().any(|it| is_tls_port(world, it)) && endpoints.iter().all(listens) {
                texts.push(text);
            }
        }
    }
    texts
}

/// Returns whether a node in the pod with this IP address has this `tls-port`.
fn is_tls_port(world: &World, (ip, port): &(String, u16)) -> bool {
    let nodes = 0..world.deployment().nodes.len() as u32;
    let in_pod = nodes.filter(|&node| world.node_entry(node).is_some_and(|it| it.ip == *ip));
    in_pod
        .filter_map(|node| conf_with_tls(world, node))
        .any(|conf| lines::value(&conf, &["tls-port"]) == Some(port.to_string()))
}

/// Returns the configuration with which a node's container starts its server if no peer answers.
fn start_conf(world: &World, node: NodeId) -> Option<String> {
    let (_, container) = container_of(world, node)?;
    let pod = world.pod_of(node)?;
    let environment = world.container_environment(&pod.name, &container.name)?;
    let mut files = Rc::new(world.container_files(&pod.name, &container.name)?);

    let expanded = |words: &[String]| words.iter().map(|word| expand(word, &environment.variables)).collect();
    let task = Task::Main { command: expanded(&container.command), args: expanded(&container.args) };
    // Only a container under Docker keeps the TLS directives.
    let environment = Environment { docker: Some(DockerOptions::default()), ..environment.clone() };
    let mut job = Job::new(task, Rc::new(environment), 1);

    let mut answer = Answer::Done;
    for _ in 0..REQUESTS_MAX {
        let output = job.resume(Input { answer, now_us: 0, wall_us: 0, files: files.clone() });
        for effect in output.effects {
            match effect {
                Effect::Write { path, text } => {
                    Rc::make_mut(&mut files).files.insert(path, File::Text(text.into()));
                }
                Effect::Remove(path) => _ = Rc::make_mut(&mut files).files.remove(&path),
                _ => {}
            }
        }

        answer = match output.request {
            Request::Serve(server) => return Some(server.conf),
            Request::Sleep(_) => Answer::Done,
            Request::Resolve(name) => Answer::Addresses(Vec::new(), name),
            Request::Connect { .. } => Answer::Failed("Connection refused".into()),
            _ => return None,
        };
    }
    None
}

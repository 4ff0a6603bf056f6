//! Where an application's address leads from its pod.
//!
//! This is the Kubernetes side of `application::Platform`. It follows a connection from the DNS name to a
//! Service, through its selector and ports to the pods, and past the NetworkPolicies. An empty list of
//! endpoints means that the address could not be judged.
//!
//! The `Draft` has the user's objects: `provided` are all of them, and `documents` those that are simulated. In this
//! file, `client` is the object that has the application's container, and a `node` is a simulated server.
//!
//! The real cluster may differ from the files, so a failure is not always an error:
//!
//! - If the import has a gap that may itself cause the failure, such as a missing object, `certain_if` reduces it
//!   to a warning.
//! - Beside a kustomization, a failure that depends on namespaces or labels is an unknown. Kustomize also
//!   rewrites selectors and policies, so only its output shows whether the address works.
//!
//! A server is an endpoint only if it `is_faithful`: it runs, and no gap may have changed its settings. TLS is
//! such a gap, so for a server with a `tls-port` only the way to it and the use of TLS are checked.

use super::super::application::{
    self, Address, Application, Endpoint, Failure, Link, Platform, SocketUsers, Variable, ports_of,
};
use super::draft::Draft;
use super::environment::{Environment, is_placeholder};
use super::fidelity::{conf_with_tls, is_faithful, is_faithful_sentinel, lacks_input};
use super::permissions::{run_as_user, server_user};
use super::routes::{
    Peer, TargetPort, find_blocks, has_plugin_policies, is_tcp, may_be_in, may_share_namespace,
    missing_rules, namespace, nodes_behind, pod_labels, selects,
};
use super::selection::PROXIES;
use super::service_links::sets_redis_port;
use super::workloads::{command_line, container_of, containers, is_server, runs_servers, template};
use crate::classes;
use crate::incoming::lines::{self, is_loopback};
use crate::path::is_within;
use crate::release::Release;
use crate::word_list::is_in;
use vitrine_core::resp;
use vitrine_core::sim::World;
use vitrine_core::sim::model::{Gap, GapClass};
use vitrine_kubernetes::image::Image;
use vitrine_kubernetes::manifest::fields::{items, kind, name, number, text};
use vitrine_kubernetes::manifest::{Site, Value};
use vitrine_report::{NodeId, node_ids};

type Endpoints = Result<Vec<Endpoint<NodeId>>, Failure>;

/// The `Platform` through which `application::check` sees the Kubernetes cluster.
struct Cluster<'a> {
    draft: &'a Draft,
    world: &'a World,
    /// Whether a connection fails if the files do not show that the NetworkPolicies allow it.
    doubts_policies: bool,
}

/// A host name of the form `[POD.]SERVICE[.NAMESPACE[.svc…]]`.
struct ServiceName<'a> {
    pod: Option<&'a str>,
    service: &'a str,
    namespace: Option<&'a str>,
}

/// Tests the connection of each container that is not a server, and returns the lints.
pub(super) fn check(draft: &Draft, world: &World) -> Vec<Gap> {
    let mut applications = Vec::new();
    for (id, document) in draft.provided.iter().enumerate() {
        for container in containers(&document.object).iter().filter(|it| !is_server(it)) {
            let environment = Environment::of(&document.object, container, &draft.provided);
            let command = command_line(container);
            let urls = Variable::in_command(&command).filter(|it| !is_placeholder(&it.value));
            applications.push(Application {
                id,
                name: name(&document.object).into(),
                image: text(&container["image"]),
                variables: environment.variables.into_values().chain(urls).collect(),
                command,
                has_unknown_variables: environment.is_partial,
                depends_on_server: false,
                sections: [document.section.clone()].into_iter().chain(environment.sections).collect(),
            });
        }
    }

    let sections = draft.sections(&Site::default());
    let mut run = |doubts_policies| {
        application::check(&mut Cluster { draft, world, doubts_policies }, &mut applications, &[], &sections)
    };
    // A check stops at its first failure, so a doubt would hide a later error, such as a wrong password.
    let mut lints = run(false);
    if draft.provided.iter().any(|it| kind(&it.object) == "NetworkPolicy") {
        let mut doubts = run(true);
        doubts.retain(|it| it.class == Some(&classes::UNCERTAIN_POLICY) && !lints.contains(it));
        lints.extend(doubts);
    }
    lints
}

/// Returns whether an object is a role with which a helper could move a label or a Service to a new master.
fn permits_rerouting(object: &Value) -> bool {
    let has_any = |list: &Value, words: &str| items(list).iter().any(|it| is_in(words, &text(it)));
    items(&object["rules"]).iter().any(|rule| {
        has_any(&rule["verbs"], "patch update *") && has_any(&rule["resources"], "pods services endpoints *")
    })
}

impl Cluster<'_> {
    fn services(&self) -> impl Iterator<Item = &Value> {
        self.draft.provided.iter().map(|it| &it.object).filter(|it| kind(it) == "Service")
    }

    /// Turns a failure into the unknown `class` if there is a kustomization, which could still repair it.
    fn unknown_if_kustomized(&self, failure: Failure, class: &'static GapClass) -> Failure {
        if self.draft.is_kustomized { failure.unless_kustomized(class) } else { failure }
    }

    /// Splits a DNS name into its parts. Returns `None` for a name outside of the cluster.
    fn parse<'a>(&self, host: &'a str) -> Option<ServiceName<'a>> {
        let labels = Vec::from_iter(host.split('.').take_while(|label| *label != "svc"));
        let is_service = |label: &str| self.services().any(|it| name(it) == label);
        let is_inside = host.split('.').any(|label| label == "svc");
        let is_pod = |label: &str| label.ends_with(|c: char| c.is_ascii_digit()) && !is_service(label);
        Some(match labels[..] {
            [service] => ServiceName { pod: None, service, namespace: None },
            [pod, service] if is_pod(pod) && is_service(service) => {
                ServiceName { pod: Some(pod), service, namespace: None }
            }
            [service, space] if is_inside || self.services().any(|it| namespace(it) == space) => {
                ServiceName { pod: None, service, namespace: Some(space) }
            }
            [pod, service, space] if is_pod(pod) && is_service(service) => {
                ServiceName { pod: Some(pod), service, namespace: Some(space) }
            }
            _ => return None,
        })
    }

    /// Explains a name that no Service in the wanted namespace has. Returns `None` if it names another namespace,
    /// about which these files say nothing.
    fn unknown_name(
        &self,
        client: &Value,
        address: &Address<'_>,
        wanted: &ServiceName<'_>,
    ) -> Option<Failure> {
        let own = Vec::from_iter(self.services().filter(|it| !nodes_behind(self.world, it).is_empty()));
        if let Some(service) = own.iter().find(|it| name(it) == wanted.service) {
            let why = format!(
                "but that Service is in another namespace. Use `{}.{}`.",
                name(service),
                namespace(service)
            );
            let failure = Failure::of_host(address, &why);
            return Some(self.unknown_if_kustomized(failure, &classes::UNCERTAIN_ADDRESS));
        }
        if wanted.namespace.is_some_and(|it| it != namespace(client) && it != "default") {
            return None;
        }

        let advice = own
            .first()
            .map_or("Add one for the server.".into(), |it| format!("The server's is `{}`.", name(it)));
        // Without any Service, they are probably in other files, unless the address mistakes the workload for
        // one. An operator creates its own Services.
        let names_workload = self.world.manifest().is_some_and(|it| it.workload(wanted.service).is_some());
        let has_all = (names_workload || self.services().next().is_some())
            && !self.draft.provided.iter().any(|it| kind(&it.object).starts_with("Redis"));
        Some(
            Failure::of_host(address, &format!("but no Service has that name. {advice}"))
                .certain_if(has_all && !self.draft.is_guessed),
        )
    }

    /// Follows a connection through a Service to its servers. With `pod`, it goes to only that pod.
    fn through_service(
        &self,
        from: &Application,
        address: &Address<'_>,
        service: &Value,
        pod: Option<&str>,
    ) -> Endpoints {
        let world = self.world;
        let client = &self.draft.provided[from.id].object;
        let mut nodes = nodes_behind(world, service);
        if nodes.is_empty() && selects(service, &pod_labels(client)) && containers(client).len() == 1 {
            return Err(Failure::of_host(
                address,
                "but that Service selects the application's own pods. Correct its `selector`.",
            ));
        }
        self.check_selector(address, service, &nodes)?;
        if nodes.is_empty() {
            return Ok(Vec::new());
        }
        if let Some(pod) = pod {
            nodes.retain(|&node| self.has_dns_name(node, pod, service));
            if nodes.is_empty() {
                let why = "but no pod has that DNS name. Check the StatefulSet's name, `replicas` and `serviceName`.";
                return Err(Failure::of_host(address, why).certain_if(self.is_exact()));
            }
        }

        // The name of a headless Service resolves to the pods, so its ports do not apply.
        let is_headless = service["spec"]["clusterIP"] == "None";
        let mut target = address.port().to_string();
        if !is_headless {
            if !items(&service["spec"]["ports"]).iter().any(is_tcp) {
                return Err(Failure::of_host(address, "but that Service has no TCP port. Add the server's."));
            }
            let port = items(&service["spec"]["ports"])
                .iter()
                .find(|it| is_tcp(it) && number(&it["port"]) == Some(address.port()));
            let why = format!("the Service `{}` has no such TCP `port`.", name(service));
            let port = port.ok_or_else(|| Failure::of_port(address, &why))?;
            target = Some(text(&port["targetPort"])).filter(|it| !it.is_empty()).unwrap_or(target);
        }

        let servers = Vec::from_iter(nodes.iter().filter_map(|&node| self.endpoint(node, &target)));
        // A Service that reaches no server may already have a gap of its own. And a port that no server has may
        // belong to a sidecar.
        let is_reported = !is_headless && world.pod_gaps().any(|it| it.class == Some(&classes::DEAD_SERVICE));
        if servers.is_empty() && !is_reported && nodes.iter().all(|&node| self.is_only_listener(node)) {
            let advice = if is_headless {
                "A headless Service does not map ports."
            } else {
                "Check the Service's `targetPort`."
            };
            return Err(Failure::of_port(address, &format!("the server does not listen there. {advice}")));
        }
        servers.iter().try_for_each(|server| self.check_policies(client, address, service, server))?;
        self.usable_for_session(from, address, servers)
    }

    /// Returns the servers on which a session can be tried. For the others, it checks only the use of TLS.
    fn usable_for_session(
        &self,
        from: &Application,
        address: &Address<'_>,
        servers: Vec<Endpoint<NodeId>>,
    ) -> Endpoints {
        let (faithful, others): (Vec<_>, Vec<_>) =
            servers.into_iter().partition(|it| is_faithful(self.world, it.id));
        others.iter().try_for_each(|server| application::check_tls(from, address, server))?;
        Ok(faithful)
    }

    /// Returns whether the real pods have the names and settings of the simulated ones. An overlay counts as a
    /// guess, and other kustomizations change neither.
    fn is_exact(&self) -> bool {
        !self.draft.is_guessed && self.draft.gaps.iter().all(classes::is_harmless)
    }

    fn has_dns_name(&self, node: NodeId, host: &str, service: &Value) -> bool {
        let Some((pod, (workload, _))) = self.world.pod_of(node).zip(self.world.workload_of(node)) else {
            return false;
        };
        (pod.name == host || workload.template.hostname == host)
            && (workload.service == name(service) || workload.template.subdomain == name(service))
    }

    /// Returns whether a server's ports are known, and its pod has no Sentinel or proxy.
    fn is_only_listener(&self, node: NodeId) -> bool {
        let is_alone = self.world.workload_of(node).is_some_and(|(workload, own)| {
            workload.template.containers.iter().all(|it| it.name == own || it.image.contains("exporter"))
        });
        let has_known_ports = is_faithful(self.world, node)
            || self.world.tls_port_of(node).is_some_and(|tls| tls.is_only_port || !lacks_input(self.world));
        is_alone && has_known_ports && self.world.spec(node).program.holds_data()
    }

    /// Fails if a Service has no endpoints. `nodes` have its labels, in any namespace.
    fn check_selector(
        &self,
        address: &Address<'_>,
        service: &Value,
        nodes: &[NodeId],
    ) -> Result<(), Failure> {
        let objects = self.draft.provided.iter().map(|it| &it.object);
        let selected = Vec::from_iter(objects.filter(|it| selects(service, &pod_labels(it))));
        if !service["spec"]["selector"].is_object()
            || service["spec"]["type"] == "ExternalName"
            || selected.iter().any(|it| may_share_namespace(it, service))
        {
            return Ok(());
        }

        // The audit itself notices if no Service works.
        let why = if !selected.is_empty() {
            "but a Service selects only the pods of its own namespace. Move it to the server's."
        } else if nodes.is_empty() && self.services().any(|it| !nodes_behind(self.world, it).is_empty()) {
            "but that Service selects no pod. Correct its `selector`."
        } else {
            return Ok(());
        };

        let failure = Failure::of_host(address, why).certain_if(self.is_exact());
        Err(self.unknown_if_kustomized(failure, &classes::UNCERTAIN_ADDRESS))
    }

    /// Fails if a NetworkPolicy blocks the server's ingress or the client's egress.
    fn check_policies(
        &self,
        client: &Value,
        address: &Address<'_>,
        service: &Value,
        server: &Endpoint<NodeId>,
    ) -> Result<(), Failure> {
        let Some(pod) = self.world.pod_of(server.id).filter(|_| !runs_servers(client)) else { return Ok(()) };
        let Some((workload, _)) = self.world.workload_of(server.id) else { return Ok(()) };
        let port = TargetPort { number: server.port, pod: &workload.template };
        let all = &self.draft.provided;
        let source = Peer { namespace: namespace(client), labels: &pod_labels(client) };
        let target = Peer { namespace: namespace(service), labels: &pod.labels };

        let blocks = find_blocks(all, &source, &target, &port, true);
        let Some(block) = blocks.first() else { return Ok(()) };
        if let Some(doubt) = block.doubt() {
            if !self.doubts_policies {
                return Ok(());
            }
            let predicate = format!("points to `{}`, but {doubt}", address.host);
            return Err(Failure::new(&classes::UNCERTAIN_POLICY, address.variable, &predicate));
        }

        let traffic = if block.is_dns { "DNS" } else { "the connection" };
        let why = format!(
            "but the NetworkPolicy {} blocks {traffic}. {}",
            block.policy_name(),
            missing_rules(&blocks)
        );
        let failure = Failure::of_host(address, &why).certain_if(!has_plugin_policies(all));
        Err(self.unknown_if_kustomized(failure, &classes::UNCERTAIN_POLICY))
    }

    /// Returns a server if it listens on a port of its pod, which is given by name or number.
    fn endpoint(&self, node: NodeId, port: &str) -> Option<Endpoint<u32>> {
        let (workload, own) = self.world.workload_of(node)?;
        let container = workload.template.containers.iter().find(|it| it.name == own)?;
        let port = workload.template.port(port)?;
        let conf = match is_faithful(self.world, node) {
            true => self.world.spec(node).conf.to_string(),
            false => conf_with_tls(self.world, node)?,
        };
        let has_placeholder = lines::value(&conf, &["requirepass"]).is_some_and(|it| is_placeholder(&it));
        ports_of(&conf).contains(&port).then(|| Endpoint {
            id: node,
            name: self.world.name_of_host(node).into(),
            port,
            is_password_known: !has_placeholder,
            release: Release::of_published(Image::of(&container.image)),
            conf,
            acl: String::new(),
        })
    }
}

impl Platform for Cluster<'_> {
    type ServerId = NodeId;

    fn connect(&mut self, from: &Application, address: &Address<'_>) -> Endpoints {
        let client = &self.draft.provided[from.id].object;
        if is_loopback(&address.host) && runs_servers(client) {
            let nodes = node_ids(self.world);
            let own =
                nodes.filter(|&node| self.world.workload_of(node).is_some_and(|it| it.0.name == from.name));
            let servers = own.filter_map(|node| self.endpoint(node, &address.port().to_string()));
            return self.usable_for_session(from, address, servers.take(1).collect());
        }
        if is_loopback(&address.host) {
            let is_proxy = |it: &Value| {
                PROXIES.iter().chain(&["proxy", "tunnel"]).any(|word| text(&it["image"]).contains(word))
            };
            let failure = Failure::of_host(
                address,
                "which is the application's own pod. Use the name of the server's Service.",
            );
            return Err(failure.certain_if(!containers(client).iter().any(is_proxy)));
        }

        let mut aliases =
            items(&template(client)["spec"]["hostAliases"]).iter().flat_map(|it| items(&it["hostnames"]));
        let host = address.host.to_ascii_lowercase();
        // `hostAliases` bypasses DNS, so the name can lead anywhere.
        if aliases.any(|it| *it == *host) {
            return Ok(Vec::new());
        }

        let Some(wanted) = self.parse(&host) else { return Ok(Vec::new()) };
        let is_wanted = |it: &&Value| {
            name(it) == wanted.service && may_be_in(it, wanted.namespace.unwrap_or(namespace(client)))
        };
        match self.services().find(is_wanted) {
            Some(service) => self.through_service(from, address, service, wanted.pod),
            None => self.unknown_name(client, address, &wanted).map_or(Ok(Vec::new()), Err),
        }
    }

    fn ask(&mut self, server: &NodeId, commands: &[Vec<Vec<u8>>]) -> Option<resp::Value> {
        self.world.peek_as_client(self.world.name_of_host(*server), commands).ok()?.pop()
    }

    fn simulated(&self, server: &NodeId) -> Option<(&World, &str)> {
        Some((self.world, self.world.name_of_host(*server)))
    }

    fn init_commands(&self, of: &Application) -> String {
        let all = items(&template(&self.draft.provided[of.id].object)["spec"]["initContainers"]);
        let own = all.iter().filter(|it| it["image"] == *of.image);
        Vec::from_iter(own.map(command_line)).join(" ")
    }

    /// Kubernetes sets `REDIS_PORT` to a URL in the pods beside a Service named `redis`.
    fn port_link(&self, of: &Application) -> Link {
        match sets_redis_port(self.draft, &self.draft.provided[of.id].object) {
            false => Link::Absent,
            true if self.draft.has_overlay => Link::Possible,
            true => Link::Present,
        }
    }

    fn lacks_socket(&self, from: &Application, path: &str) -> bool {
        let world = self.world;
        let mut nodes = node_ids(world);
        let is_of_server = nodes.any(|node| application::has_socket(world.spec(node).conf.as_ref(), path));

        let client = &self.draft.provided[from.id].object;
        let volumes = items(&template(client)["spec"]["volumes"]);
        let alias = application::socket_alias(path);
        let may_have_socket = |mount: &Value| {
            let folder = text(&mount["mountPath"]);
            // Only the containers of one pod share an `emptyDir`.
            let is_private =
                volumes.iter().any(|it| it["name"] == mount["name"] && it["emptyDir"].is_object());
            (is_within(path, &folder) || is_within(&alias, &folder)) && (runs_servers(client) || !is_private)
        };
        let own = containers(client).iter().filter(|it| it["image"] == *from.image && !is_server(it));
        // A gap, such as a kustomization that is not applied, may hide the mount.
        is_of_server
            && !self.draft.is_guessed
            && !own.flat_map(|it| items(&it["volumeMounts"])).any(may_have_socket)
    }

    fn denies_socket(&self, from: &Application, path: &str) -> bool {
        let world = self.world;
        let client = &self.draft.provided[from.id].object;
        let mut own = containers(client).iter().filter(|it| it["image"] == *from.image && !is_server(it));
        let Some(application_id) = own.next().and_then(|it| run_as_user(client, it)) else { return false };
        // The pod's scripts are in its own definition, or in a ConfigMap.
        let maps = self.draft.documents.iter().map(|it| &it.object).filter(|it| kind(it) == "ConfigMap");
        let is_adjusted = maps.chain([client]).any(|it| application::may_change_mode(&it.to_string()));
        if own.next().is_some() || is_adjusted {
            return false;
        }

        node_ids(world).any(|node| {
            let Some((_, container)) = container_of(world, node).filter(|it| it.0.name == from.name) else {
                return false;
            };
            let Some(server_id) = server_user(client, container) else { return false };

            // With `fsGroup`, the containers of a pod share a group.
            let users = SocketUsers { server_id, application_id, has_other_group: false };
            let conf = world.spec(node).conf.to_string();
            is_faithful(world, node) && application::has_socket(&conf, path) && users.is_denied(&conf)
        })
    }

    /// Returns the configurations of the Sentinels behind `host`, or `None` if a real one may differ.
    fn sentinels(&self, from: &Application, host: &str) -> Option<Vec<String>> {
        let world = self.world;
        let client = &self.draft.provided[from.id].object;
        let Some(wanted) = self.parse(host) else { return Some(Vec::new()) };
        let is_wanted = |it: &&Value| {
            name(it) == wanted.service && may_be_in(it, wanted.namespace.unwrap_or(namespace(client)))
        };
        let Some(service) = self.services().find(is_wanted) else { return Some(Vec::new()) };

        let is_selected = |node: NodeId| world.pod_of(node).is_some_and(|pod| selects(service, &pod.labels));
        // Only a guess, or a script that may run `SENTINEL MONITOR`, can change the masters' names.
        let has_script = self.draft.gaps.iter().any(|gap| gap.class == Some(&classes::UNSIMULATED_SCRIPT));
        let are_names_known = !self.draft.is_guessed && !has_script;
        let conf = |node: NodeId| {
            (are_names_known && is_faithful_sentinel(world, node)).then(|| world.spec(node).conf.to_string())
        };
        world.sentinels().filter(|&node| is_selected(node)).map(conf).collect()
    }

    /// Returns whether Sentinels can demote this master, and nothing could then point its Service at the new one.
    fn is_fixed_master(&mut self, server: &NodeId) -> bool {
        self.is_exact()
            && !self.draft.provided.iter().any(|it| permits_rerouting(&it.object))
            && application::can_be_demoted(self.world, *server)
    }
}

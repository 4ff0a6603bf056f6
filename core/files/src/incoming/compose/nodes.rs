//! The services that start, as servers here: one node for each process of each container.

use super::super::conf::Conf;
use super::super::hidden_flaws::Container;
use super::super::keys::KeySet;
use super::super::note::Note;
use super::super::protected_mode::Preset;
use super::super::recognise::{Incoming, Kind};
use super::super::sentinels::Source;
use super::super::servers::{Missing, Servers, pick};
use super::super::version::Chosen;
use super::super::words;
use super::clusters::{Cluster, clusters};
use super::command::Process;
use super::dependencies::{FOLLOWED_MAX, Graph};
use super::image::Image;
use super::paths::Files;
use super::profiles::Selection;
use super::project::{Project, UNSET};
use super::service::{Mount, Service, source_of};
use super::{autoheal, conf_mounts, consistency, hidden_flaws, redis_conf, restart, supervision, unmodeled};
use vitrine_collections::{OrdMap, OrdSet};
use vitrine_core::config::Config;
use vitrine_core::sim::setup::NODES_MAX;
use vitrine_core::sim::{model, stored};

/// Where images keep their data.
const DATA: [&str; 4] = ["/data", "/bitnami/redis/data", "/bitnami/valkey/data", "/bitnami"];

/// A server or a Sentinel in a container.
#[derive(Clone)]
pub(super) struct Node<'a> {
    pub service: &'a Service,
    pub process: &'a Process,
    pub config: Config,
    pub aliases: Vec<String>,
    name: String,
    /// Nodes with the same text have one address.
    machine: String,
    pub conf: Conf,
}

/// The servers of a selection. A world has one cluster, so there is an offer for each cluster.
pub(super) fn offers(
    selection: &Selection<'_>,
    project: &Project,
    files: &Files<'_>,
    incoming: &Incoming,
) -> Vec<Servers> {
    let nodes = nodes(&selection.services, files, &incoming.chosen);
    let clusters = clusters(&selection.services, &nodes);
    let graph = Graph::new(&selection.services);
    let mut rejections = project.rejections.clone();
    selection.services.iter().for_each(|service| rejections.extend(&service.rejections));
    if project.is_complete() {
        consistency::check(&project.root, &selection.profiles, &mut rejections);
    }
    let name_of = |cluster: &Cluster| nodes[cluster.members[0]].service.name.as_str();
    let offer = |at: usize| {
        let others = || clusters.iter().enumerate().filter(|it| it.0 != at).map(|it| it.1);
        let mut servers =
            Servers { from: format!("{}{}", files.from, selection.label), ..Servers::default() };
        servers.missing.clone_from(&project.missing);
        servers.notes.clone_from(&selection.notes);
        rejections.record(&mut servers);
        if clusters.len() > 1 {
            servers.from += &format!(" (the cluster of {})", name_of(&clusters[at]));
            let names = words::list(&others().map(name_of).collect::<Vec<_>>());
            servers.notes.push(Note::Say(format!(
                "Only one cluster runs at a time. The nodes of {names} are skipped."
            )));
        }
        tell_of_services(&selection.services, &mut servers);
        let left_out: OrdSet<&usize> = others().flat_map(|cluster| &cluster.members).collect();
        let with_data = nodes.iter().filter(|node| !node.conf.is_sentinel()).count();
        let mut names = OrdMap::new();
        for (number, node) in nodes.iter().enumerate().filter(|(number, _)| !left_out.contains(number)) {
            let keys = data(node, with_data, incoming).filter(|_| !node.conf.is_sentinel());
            names.insert(number, add(node, keys, files.from, &mut servers));
            label_dependencies(node.service, &graph, &mut servers);
        }
        links(&selection.services, &mut servers);
        if let Some(cluster) = clusters.get(at) {
            form(cluster, &names, saved_view(cluster, &nodes, incoming), &mut servers);
        }
        servers.connect_and_check(Source::Compose);
        let started: Vec<&Node<'_>> = names.keys().map(|&number| &nodes[number]).collect();
        hidden_flaws::record(&started, project, &mut servers.missing);
        unmodeled::record(&started, &project.root, &mut servers.missing);
        let by_name = names.iter().map(|(&number, name)| (name.as_str(), &nodes[number])).collect();
        conf_mounts::record(&by_name, &mut servers);
        supervision::apply(&by_name, &autoheal::healers(&selection.services), files, &mut servers);
        servers.notes.extend(project.notes.iter().cloned());
        servers.missing = grouped(std::mem::take(&mut servers.missing));
        servers
    };
    (0..clusters.len().clamp(1, super::OFFERS_MAX)).map(offer).collect()
}

fn nodes<'a>(services: &[&'a Service], files: &Files<'_>, of_files: &Chosen) -> Vec<Node<'a>> {
    let chosen: Vec<&Service> = services.iter().copied().filter(|service| service.is_server()).collect();
    // An image that names no server version is taken to match the others.
    let of_others = chosen.iter().find_map(|service| service.chosen.clone());
    let usual = of_files.or_own(of_others.map(|other| Chosen { is_exact: false, is_image: false, ..other }));
    let mut nodes = Vec::new();
    for &service in &chosen {
        // One more than fit is enough to say so.
        if nodes.len() > NODES_MAX {
            break;
        }
        let mut own: Vec<(Conf, Config, &Process)> = Vec::new();
        for process in &service.processes {
            let conf =
                redis_conf::conf(service, process, &chosen, files, &usual.or_own(service.chosen.clone()));
            let config = conf.config();
            // A script may start a server to prepare the data, and then the real one. Without its file, the port is only a guess.
            let is_known = process.conf.is_none() || process.text.is_some();
            own.retain(|(_, other, _)| other.port != config.port || !is_known);
            own.push((conf, config, process));
        }
        for copy in 1..=service.scale() {
            let container = if copy == 1 { service.name.clone() } else { format!("{}-{copy}", service.name) };
            nodes.extend(own.iter().cloned().map(|(conf, config, process)| Node {
                process,
                service,
                name: if own.len() == 1 { container.clone() } else { format!("{container}-{}", config.port) },
                machine: service.machine().unwrap_or(&container).to_owned(),
                aliases: service.aliases(),
                conf,
                config,
            }));
        }
    }
    nodes
}

/// Adds a node, and returns its name.
fn add(node: &Node<'_>, keys: Option<KeySet>, path: &str, servers: &mut Servers) -> String {
    servers.add(node.name.clone(), &format!("{path}, service {}", node.service.name), &node.conf, keys);
    let Some(server) = servers.nodes.last_mut() else { return String::new() };
    // A file that was copied from a simulated node may describe another Compose file.
    server.conf = server.conf.split_inclusive('\n').filter(|line| !stored::is_of_compose(line)).collect();
    let text = |key| Some(node.service.yaml.get(key).text().to_owned()).filter(|it| !it.is_empty());
    let is_scaled = node.service.scale() > 1;
    let container = model::Container {
        service: is_scaled.then(|| node.service.name.clone()),
        name: text("container_name").filter(|name| !is_scaled && *name != server.name),
        image: text("image"),
        program: node.service.runs_valkey.then(|| "valkey-server".into()),
        ..Default::default()
    };
    container.write(&mut server.conf);
    restart::mark(node, &mut server.conf);
    server.aliases.clone_from(&node.aliases);
    server.machine.clone_from(&node.machine);
    server.container = Some(Container {
        is_isolated: node.service.yaml.get("network_mode").text() != "host",
        has_own_settings: !matches!(node.service.image, Image::Plain | Image::Other),
        is_before_7: node.service.is_before_7,
    });
    server.protected_mode = match node.service.image {
        Image::Other if node.service.is_distribution => Preset::On,
        Image::Other => Preset::Unknown,
        _ => Preset::Off,
    };
    server.published = node.service.published(server.port);
    server.name.clone()
}

/// Records in the last node which servers its service depends on, directly or through other services.
fn label_dependencies(service: &Service, graph: &Graph<'_>, servers: &mut Servers) {
    let Some(dependencies) = graph.servers_below(&service.name) else {
        let instead = format!(
            "A service has more than {FOLLOWED_MAX} direct and indirect dependencies, which are not simulated. Remove some."
        );
        return servers.missing.push(Missing { path: String::new(), server: String::new(), instead });
    };
    if let Some(server) = servers.nodes.last_mut() {
        model::Container { dependencies, ..Default::default() }.write(&mut server.conf);
    }
}

/// The name of a nodes.conf that was brought and that a node of the cluster would read.
fn saved_view<'a>(cluster: &Cluster, nodes: &[Node<'_>], incoming: &'a Incoming) -> Option<&'a str> {
    let is_read =
        |name: &&str| cluster.members.iter().any(|&at| nodes[at].config.cluster_config_file == *name);
    incoming.of_kind(&Kind::NodesConf).map(|file| words::file_name(file.path())).find(is_read)
}

fn form(cluster: &Cluster, names: &OrdMap<usize, String>, view: Option<&str>, servers: &mut Servers) {
    let members: Vec<String> = cluster.members.iter().filter_map(|at| names.get(at)).cloned().collect();
    servers.form(&members, cluster.replicas.unwrap_or(usize::from(members.len() >= 6)));
    if let Some(view) = view {
        servers.notes.push(Note::Say(format!(
            "With Docker, nodes that find their {view} restart with their IDs and slots. Here the cluster is created from scratch; to keep them, choose the option that starts with `nodes.conf`."
        )));
    } else if cluster.replicas.is_none() && members.len() > 1 {
        let text = "With Docker you create the cluster yourself, with `redis-cli --cluster create`. Here it is created for you.";
        servers.notes.push(Note::Say(text.into()));
    }
}

/// One sentence for a file that several servers miss.
fn grouped(missing: Vec<Missing>) -> Vec<Missing> {
    let mut groups: Vec<(Missing, Vec<String>)> = Vec::new();
    for one in missing {
        match groups.iter_mut().find(|(other, _)| other.path == one.path && other.instead == one.instead) {
            Some((_, servers)) => servers.push(one.server),
            None => groups.push((one.clone(), vec![one.server])),
        }
    }
    groups.into_iter().map(|(one, servers)| Missing { server: words::list(&servers), ..one }).collect()
}

/// Says which services are left out, and which variables the servers lack.
fn tell_of_services(services: &[&Service], servers: &mut Servers) {
    let strangers = services.iter().filter(|service| !service.is_relevant());
    let names: Vec<String> = strangers.map(|service| service.name.clone()).collect();
    if !names.is_empty() {
        servers.notes.push(Note::OtherServices { names });
    }
    let (mut outside, mut inside) = (OrdSet::new(), OrdSet::new());
    for service in services.iter().filter(|service| service.is_relevant()) {
        servers.notes.extend(service.notes.iter().cloned());
        outside.extend(service.yaml.get(UNSET).names());
        if service.is_server() && service.missing_env.is_empty() {
            inside.extend(service.unset.iter().map(String::as_str));
        }
        if let Some(path) = service.missing_start.clone().filter(|_| !service.is_server()) {
            let instead = "Drop it too, or continue without this service.".into();
            servers.missing.push(Missing { path, server: service.name.clone(), instead });
        }
    }
    let advice = [
        "Drop the .env file too.",
        "A container has only the variables of its `environment` and `env_file`.",
    ];
    for (names, advice) in [outside, inside].into_iter().zip(advice).filter(|it| !it.0.is_empty()) {
        let are = if names.len() == 1 { "is" } else { "are" };
        let names = words::list(&names.into_iter().collect::<Vec<_>>());
        servers.notes.push(Note::Say(format!("{names} {are} not set and treated as empty. {advice}")));
    }
    shared_volumes(services, servers);
}

/// The data that a node starts with: what lies in the folder that it mounts, or the only data there is.
fn data(node: &Node<'_>, servers: usize, incoming: &Incoming) -> Option<KeySet> {
    let config = &node.config;
    let folders = [config.dir.as_str()].into_iter().filter(|dir| dir.starts_with('/')).chain(DATA);
    let host = folders.filter_map(|folder| match source_of(&node.service.mounts, folder)? {
        Mount::Path(host) | Mount::Volume(host) => Some(host),
        Mount::Text(_) => None,
    });
    let last = |path: &str| words::file_name(path.trim_end_matches(['/', '.'])).to_ascii_lowercase();
    let folders: Vec<String> = host.map(|host| last(&host)).filter(|name| !name.is_empty()).collect();
    // Docker keeps a volume's files in `NAME/_data`, and backups often have that path.
    let inside = |set: &&KeySet| {
        let mut parts = set.folder().rsplit('/').take(2);
        parts.any(|part| folders.iter().any(|folder| part.to_ascii_lowercase().ends_with(folder.as_str())))
    };
    let own = pick(incoming.keys.iter().filter(inside), config);
    let replica = config.replicaof.is_some();
    own.or_else(|| pick(incoming.keys.iter().filter(|_| servers == 1 && !replica), config)).cloned()
}

/// `links` give a service another name for the one that has them.
fn links(services: &[&Service], servers: &mut Servers) {
    for link in services.iter().filter(|it| it.is_server()).flat_map(|it| it.yaml.get("links").items()) {
        let Some((name, alias)) = link.text().split_once(':') else { continue };
        for node in servers.nodes.iter_mut().filter(|node| node.aliases.iter().any(|own| own == name)) {
            node.aliases.push(alias.to_owned());
        }
    }
}

/// Two servers on one volume overwrite each other's files, which nobody means to happen.
fn shared_volumes(services: &[&Service], servers: &mut Servers) {
    let mut users: OrdMap<String, Vec<&str>> = OrdMap::new();
    for service in services.iter().filter(|service| service.is_server() && !service.is_sentinel()) {
        if let Some(Mount::Volume(name) | Mount::Path(name)) =
            DATA.iter().find_map(|data| source_of(&service.mounts, data))
        {
            users.entry(name).or_default().push(&service.name);
        }
    }
    for (volume, names) in users.into_iter().filter(|(volume, names)| !volume.is_empty() && names.len() > 1) {
        let text = format!(
            "{} store their files in the same volume, {volume}: with Docker each overwrites the other's dump. Here each has its own disk.",
            words::list(&names)
        );
        servers.notes.push(Note::Say(text));
    }
}

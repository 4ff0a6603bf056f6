//! Whether containers can reach each other. Simulated nodes always can.

use super::super::sentinels::lines::{self, Means, is_loopback};
use super::nodes::Node;
use super::service::Service;
use super::yaml::Yaml;

/// Returns whether a port of Docker's host leads to a port of the container.
fn is_published(service: &Service, outer: u16, inner: u16) -> bool {
    let range = |text: &str| {
        let (first, last) = text.split_once('-').unwrap_or((text, text));
        Some(first.parse::<u16>().ok()?..=last.parse().ok()?)
    };
    let leads = |mapping: &Yaml| {
        let mut short = mapping.text().trim_end_matches("/tcp").rsplit(':');
        let (to, from) = match mapping {
            Yaml::Text(_) => (range(short.next()?)?, range(short.next()?)?),
            long => (range(long.get("target").text())?, range(long.get("published").text())?),
        };
        // Containers cannot connect to the host's loopback interface.
        let is_local = is_loopback(short.next().unwrap_or(mapping.get("host_ip").text()));
        let fits = to.contains(&inner) && from.contains(&outer) && inner - to.start() == outer - from.start();
        Some(fits && !is_local)
    };
    service.yaml.get("ports").items().into_iter().any(|mapping| leads(mapping) == Some(true))
}

/// What a node tells the others.
struct Announcement {
    /// `None` stands for the container's own address.
    host: Option<String>,
    /// Each announced port, with the port on which the node listens.
    ports: Vec<(u16, u16)>,
}

fn announcement(node: &Node<'_>, has_sentinels: bool) -> Option<Announcement> {
    let line = |name: &str| lines::value(&node.conf.text, &name.split(' ').collect::<Vec<_>>());
    let (starts, variable): (&[&str], _) = match () {
        () if node.conf.is_sentinel() => (&["sentinel announce"], "SENTINEL_ANNOUNCE"),
        () if node.config.cluster_enabled => (&["cluster-announce"], "CLUSTER_ANNOUNCE"),
        () if has_sentinels => (&["replica-announce", "slave-announce"], "REPLICA"),
        () => return None,
    };
    let value = |end: &str| {
        let name = format!("{variable}_{}", end.to_ascii_uppercase().replace('-', "_"));
        let of_image = node.service.variable(&[&format!("REDIS_{name}"), &format!("VALKEY_{name}")]);
        let of_image = of_image.filter(|_| node.service.image.is_bitnami()).map(str::to_owned);
        starts.iter().find_map(|start| line(&format!("{start}-{end}"))).or(of_image)
    };
    let port = |text: Option<String>| text?.parse::<u16>().ok().filter(|&port| port > 0);
    let own = port(line("tls-port")).filter(|it| port(value("port")).is_none_or(|told| told == *it));
    let own = own.unwrap_or(node.config.port);
    let mut ports = vec![(port(value("port")).unwrap_or(own), own)];
    if node.config.cluster_enabled {
        let bus = port(line("cluster-port")).unwrap_or(own.saturating_add(10_000));
        ports.push((port(value("bus-port")).unwrap_or(bus), bus));
    }
    let is_own = |host: &String| {
        node.service.is_unknown(host) || node.aliases.iter().any(|it| it.eq_ignore_ascii_case(host))
    };
    Some(Announcement { host: value("ip").filter(|host| !is_own(host)), ports })
}

/// Returns whether a node announces an address at which the Compose file has no listener, or another node.
pub(super) fn announces_wrongly(node: &Node<'_>, all: &[&Node<'_>]) -> bool {
    let Some(told) = announcement(node, all.iter().any(|it| it.conf.is_sentinel())) else { return false };
    let is_direct = told.ports.iter().all(|(told, own)| told == own);
    match &told.host {
        None => !is_direct,
        // Other checks cover loopback, and the host's own addresses are unknown.
        Some(host) if is_loopback(host) || node.service.machine().is_some() => false,
        Some(host) if all.iter().any(|other| other.aliases.contains(host)) => true,
        Some(_) => !told.ports.iter().all(|&(outer, inner)| is_published(node.service, outer, inner)),
    }
}

fn networks<'a>(node: &Node<'a>) -> Vec<&'a str> {
    let names = node.service.yaml.get("networks").names();
    if names.is_empty() { vec!["default"] } else { names }
}

/// Returns the service of the master that a node follows or monitors, or else its own.
fn group<'a>(node: &Node<'a>, all: &[&Node<'a>]) -> &'a str {
    let named = lines::references(&node.conf.text, true);
    let mut masters = named.iter().filter(|it| matches!(it.means, Means::Master | Means::Monitored));
    let master = masters.find_map(|named| all.iter().find(|other| other.aliases.contains(&named.host)));
    master.map_or(&node.service.name, |master| &master.service.name)
}

/// Returns the services that share no network with a node that they must reach.
pub(super) fn separated<'a>(all: &[&Node<'a>]) -> Vec<&'a str> {
    let has_sentinels = all.iter().any(|it| it.conf.is_sentinel());
    let is_direct = |node: &&&Node<'_>| {
        node.service.machine().is_none()
            && announcement(node, has_sentinels).is_none_or(|it| it.host.is_none())
    };
    let place = |node: &&Node<'a>| {
        let group = if node.config.cluster_enabled { "" } else { group(node, all) };
        (node.service.name.as_str(), group, networks(node))
    };
    let places: Vec<_> = all.iter().filter(is_direct).map(place).collect();
    let unreached = |(name, group, own): &(&str, &str, Vec<&str>)| {
        let is_needed = |other: &str| has_sentinels || group.is_empty() || [*name, other].contains(group);
        let peers = places.iter().filter(|other| other.1 == *group && is_needed(other.0));
        peers.filter(|other| !other.2.iter().any(|network| own.contains(network))).count()
    };
    // One stray node is also out of reach for all others. Name only those that miss the most.
    let counts: Vec<usize> = places.iter().map(unreached).collect();
    let most = counts.iter().copied().max().filter(|&most| most > 0);
    places.iter().zip(counts).filter(|it| Some(it.1) == most).map(|it| it.0.0).collect()
}

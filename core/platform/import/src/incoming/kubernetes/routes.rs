//! Which pods a Service selects, and which a NetworkPolicy admits.

use super::documents::Document;
use super::workloads::template;
use crate::words;
use vitrine_collections::OrderBy;
use vitrine_core::sim::World;
use vitrine_kubernetes::manifest::fields::{items, kind, labels, name, number, text};
use vitrine_kubernetes::manifest::{Labels, Selector, Template, Value};
use vitrine_report::{NodeId, node_ids};

/// Returns an object's namespace, which is empty if kubectl chooses it.
pub(super) fn namespace(object: &Value) -> &str {
    object["metadata"]["namespace"].as_str().unwrap_or_default()
}

/// Returns true if an object may be in the namespace `wanted`. An empty namespace matches any other.
pub(super) fn may_be_in(object: &Value, wanted: &str) -> bool {
    wanted.is_empty() || ["", wanted].contains(&namespace(object))
}

pub(super) fn may_share_namespace(one: &Value, other: &Value) -> bool {
    may_be_in(one, namespace(other))
}

pub(super) fn pod_labels(workload: &Value) -> Labels {
    labels(&template(workload)["metadata"]["labels"])
}

/// Returns true if a Service selects pods with these labels. One without a selector selects none.
pub(super) fn selects(service: &Value, labels: &Labels) -> bool {
    let selector = &service["spec"]["selector"];
    selector.as_object().is_some_and(|it| !it.is_empty()) && Selector::of_labels(selector).matches(labels)
}

/// Returns the servers and Sentinels in the pods that a Service selects.
pub(super) fn nodes_behind(world: &World, service: &Value) -> Vec<NodeId> {
    let nodes = node_ids(world);
    nodes.filter(|&node| world.pod_of(node).is_some_and(|pod| selects(service, &pod.labels))).collect()
}

/// One end of a connection.
pub(super) struct Peer<'a> {
    pub namespace: &'a str,
    pub labels: &'a Labels,
}

/// The port that a connection goes to.
pub(super) struct TargetPort<'a> {
    pub number: u16,
    /// The pod that has it, and may give it a name.
    pub pod: &'a Template,
}

/// The field names that a NetworkPolicy uses for one direction of traffic.
struct Direction {
    policy_type: &'static str,
    rules: &'static str,
    peers: &'static str,
    /// Whether a policy without `policyTypes` covers this direction even if it has no rules for it.
    is_default: bool,
}

const INGRESS: Direction =
    Direction { policy_type: "Ingress", rules: "ingress", peers: "from", is_default: true };
const EGRESS: Direction =
    Direction { policy_type: "Egress", rules: "egress", peers: "to", is_default: false };

pub(super) fn is_tcp(port: &Value) -> bool {
    port["protocol"].as_str().is_none_or(|it| it == "TCP")
}

/// Returns true if an entry of a rule's `ports` includes a port. `has_name` resolves a named port.
fn covers(entry: &Value, port: u16, has_name: &dyn Fn(&str) -> bool) -> bool {
    match (number::<u16>(&entry["port"]), entry["port"].as_str()) {
        (Some(first), _) => (first..=number(&entry["endPort"]).unwrap_or(first)).contains(&port),
        (None, Some(name)) => has_name(name),
        (None, None) => true,
    }
}

/// Returns the NetworkPolicies that restrict one direction of a pod's traffic.
fn isolating_policies<'a>(all: &'a [Document], direction: &Direction, pod: &Peer<'_>) -> Vec<&'a Value> {
    let applies = |policy: &&Value| {
        let has_direction = match items(&policy["spec"]["policyTypes"]) {
            [] => direction.is_default || !items(&policy["spec"][direction.rules]).is_empty(),
            types => types.iter().any(|it| it == direction.policy_type),
        };
        kind(policy) == "NetworkPolicy"
            && text(&policy["apiVersion"]).starts_with("networking.k8s.io/")
            && may_be_in(policy, pod.namespace)
            && has_direction
            && Selector::of(&policy["spec"]["podSelector"]).matches(pod.labels)
    };
    all.iter().map(|it| &it.object).filter(applies).collect()
}

/// Returns true if there are policies of a network plugin, which can allow more than those of Kubernetes.
pub(super) fn has_plugin_policies(all: &[Document]) -> bool {
    all.iter().any(|it| {
        kind(&it.object).ends_with("NetworkPolicy") && it.object["apiVersion"] != "networking.k8s.io/v1"
    })
}

/// A NetworkPolicy that blocks a connection.
pub(super) struct Block<'a> {
    pub policy: &'a Value,
    /// The field that lacks a rule: `ingress` or `egress`.
    pub rules: &'static str,
    /// It blocks the DNS lookup, and not the connection itself.
    pub is_dns: bool,
    /// A field of a rule that may allow the connection, if the files do not show whether it does.
    pub undecided_field: Option<&'static str>,
}

impl Block<'_> {
    /// Returns the policy's name for a message. Each namespace often has a policy of the same name.
    pub fn policy_name(&self) -> String {
        match namespace(self.policy) {
            "" => format!("`{}`", name(self.policy)),
            namespace => format!("`{}` in the namespace `{namespace}`", name(self.policy)),
        }
    }

    /// Returns what to tell the user if the block depends on a field that cannot be evaluated.
    pub fn doubt(&self) -> Option<String> {
        let (policy, rules) = (self.policy_name(), self.rules);
        let advice = match self.undecided_field? {
            IP_BLOCK => "Pods' addresses are unknown, so select the pods by their labels",
            _ => "Set `metadata.namespace` of the workloads, and add the Namespace objects with their labels",
        };
        Some(format!(
            "the NetworkPolicy {policy} allows that only if the `{}` of an `{rules}` rule matches, which these files do \
             not show. {advice}.",
            self.undecided_field?
        ))
    }
}

/// Returns a sentence with all the rules that a connection certainly lacks.
pub(super) fn missing_rules(blocks: &[Block<'_>]) -> String {
    let certain = Vec::from_iter(blocks.iter().filter(|it| it.undecided_field.is_none()));
    let rule = |block: &&Block<'_>| {
        let traffic = if block.is_dns { "UDP port 53" } else { "the connection" };
        let place = if certain.len() > 1 { format!(" ({})", block.policy_name()) } else { String::new() };
        format!("an `{}` rule for {traffic}{place}", block.rules)
    };
    format!("Add {}.", words::list(&Vec::from_iter(certain.iter().map(rule))))
}

const IP_BLOCK: &str = "ipBlock";
const NAMESPACE_SELECTOR: &str = "namespaceSelector";
const DNS_NAMESPACES: [&str; 2] = ["kube-system", "openshift-dns"];
/// The label that Kubernetes sets to each namespace's name.
const NAME_LABEL: &str = "kubernetes.io/metadata.name";

/// Whether a peer of a rule includes a pod. The greatest among all rules decides.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Match {
    No,
    /// It depends on this field.
    Undecided(&'static str),
    Yes,
}

impl Match {
    fn of(matches: bool) -> Match {
        if matches { Match::Yes } else { Match::No }
    }
}

/// Returns whether a `namespaceSelector` selects a namespace. Its labels are known only if the files define it.
fn match_namespace(all: &[Document], selector: &Value, namespace: &str) -> Match {
    let selector = Selector::of(selector);
    if selector.0.is_empty() {
        return Match::Yes;
    }
    if namespace.is_empty() {
        return Match::Undecided(NAMESPACE_SELECTOR);
    }

    let definition =
        all.iter().map(|it| &it.object).find(|it| kind(it) == "Namespace" && name(it) == namespace);
    let mut known = definition.map(|it| labels(&it["metadata"]["labels"])).unwrap_or_default();
    known.insert(NAME_LABEL.into(), namespace.into());

    // Someone may add a label with `kubectl label`, so only those that are set decide.
    let (decided, open): (Vec<_>, Vec<_>) =
        selector.0.into_iter().partition(|it| known.contains_key(&it.key));
    let is_open = !Selector(open).matches(&known);
    match Match::of(Selector(decided).matches(&known)) {
        Match::Yes if is_open => Match::Undecided(NAMESPACE_SELECTOR),
        decided => decided,
    }
}

/// Returns whether a peer in a policy of `pod` includes `other`.
fn match_peer(all: &[Document], peer: &Value, pod: &Peer<'_>, other: &Peer<'_>) -> Match {
    let block = &peer[IP_BLOCK];
    if block.is_object() {
        // Policies often exclude a cloud's metadata service, whose link-local address no pod has.
        let is_link_local = |range: &Value| text(range).starts_with("169.254.");
        let is_everything = block["cidr"] == "0.0.0.0/0" && items(&block["except"]).iter().all(is_link_local);
        return if is_everything { Match::Yes } else { Match::Undecided(IP_BLOCK) };
    }

    // A `podSelector` alone selects only in the policy's own namespace.
    let in_namespace = match &peer[NAMESPACE_SELECTOR] {
        Value::Null => Match::of(pod.namespace.is_empty() || ["", pod.namespace].contains(&other.namespace)),
        selector => match_namespace(all, selector, other.namespace),
    };
    in_namespace.min(Match::of(Selector::of(&peer["podSelector"]).matches(other.labels)))
}

/// Returns the policies that block a connection: at the target's ingress, the source's egress, and the
/// source's DNS lookup if it needs one. Certain blocks come before undecided ones.
pub(super) fn find_blocks<'a>(
    all: &'a [Document],
    source: &Peer<'_>,
    target: &Peer<'_>,
    port: &TargetPort<'_>,
    needs_dns: bool,
) -> Vec<Block<'a>> {
    let dns = dns_blocking_policy(all, source).filter(|_| needs_dns);
    let blocks = [
        blocking_policy(all, &INGRESS, target, source, port),
        blocking_policy(all, &EGRESS, source, target, port),
        dns.map(|policy| Block { policy, rules: EGRESS.rules, is_dns: true, undecided_field: None }),
    ];
    let mut blocks = Vec::from_iter(blocks.into_iter().flatten());
    blocks.order_by_key(|block| block.undecided_field.is_some());
    blocks
}

/// Returns a NetworkPolicy that keeps a pod from reaching the cluster's DNS servers.
///
/// Their labels and addresses vary between clusters. So any rule counts that allows a DNS port, and may include their
/// namespace.
fn dns_blocking_policy<'a>(all: &'a [Document], pod: &Peer<'_>) -> Option<&'a Value> {
    let may_be_dns_server = |peer: &Value| match &peer[NAMESPACE_SELECTOR] {
        Value::Null => peer[IP_BLOCK].is_object() || DNS_NAMESPACES.contains(&pod.namespace),
        selector => DNS_NAMESPACES.iter().any(|it| match_namespace(all, selector, it) != Match::No),
    };
    // Resolvers use UDP, and OpenShift's DNS servers listen on 5353.
    let may_be_dns_port = |it: &Value| {
        let is_dns = |name: &str| name.contains("dns");
        it["protocol"] == "UDP" && (covers(it, 53, &is_dns) || covers(it, 5353, &is_dns))
    };
    let allows = |rule: &Value| {
        let peers = items(&rule["to"]);
        let ports = items(&rule["ports"]);
        (peers.is_empty() || peers.iter().any(may_be_dns_server))
            && (ports.is_empty() || ports.iter().any(may_be_dns_port))
    };

    let policies = isolating_policies(all, &EGRESS, pod);
    let is_allowed = policies.iter().flat_map(|it| items(&it["spec"]["egress"])).any(allows);
    policies.first().copied().filter(|_| !is_allowed)
}

/// Returns a NetworkPolicy that isolates a pod, unless any policy allows its connection with `other`
/// (<https://kubernetes.io/docs/concepts/services-networking/network-policies/>).
fn blocking_policy<'a>(
    all: &'a [Document],
    direction: &Direction,
    pod: &Peer<'_>,
    other: &Peer<'_>,
    port: &TargetPort<'_>,
) -> Option<Block<'a>> {
    let is_port =
        |it: &Value| is_tcp(it) && covers(it, port.number, &|name| port.pod.port(name) == Some(port.number));
    let match_rule = |rule: &Value| {
        let [peers, ports] = [items(&rule[direction.peers]), items(&rule["ports"])];
        let of_peers = peers.iter().map(|peer| match_peer(all, peer, pod, other)).max().unwrap_or(Match::Yes);
        of_peers.min(Match::of(ports.is_empty() || ports.iter().any(is_port)))
    };
    let match_policy = |policy: &Value| {
        items(&policy["spec"][direction.rules]).iter().map(match_rule).max().unwrap_or(Match::No)
    };

    // Among equals, the first policy is named.
    let policies = isolating_policies(all, direction, pod).into_iter().rev();
    let (best, policy) = policies.map(|it| (match_policy(it), it)).max_by_key(|it| it.0)?;
    let undecided_field = match best {
        Match::Yes => return None,
        Match::Undecided(field) => Some(field),
        Match::No => None,
    };
    Some(Block { policy, rules: direction.rules, is_dns: false, undecided_field })
}

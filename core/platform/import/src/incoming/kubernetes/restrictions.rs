//! Finds what restricts the servers, and is not evaluated.
//!
//! Some kinds of objects can block a connection, reject a pod or change its limits. [`KINDS`] lists them, each with the
//! fields that the audit evaluates or that are harmless. Any other field of such an object is a gap, so a setup never passes
//! because of something that the audit has ignored.

use super::draft::Draft;
use super::foreign::group;
use super::routes::{may_share_namespace, namespace, pod_labels};
use super::selection::describe;
use super::workloads::{WORKLOADS, has_servers, template};
use crate::classes;
use crate::incoming::remark::Remark;
use crate::word_list::is_in;
use crate::words;
use vitrine_collections::OrdSet;
use vitrine_core::sim::model::Gap;
use vitrine_kubernetes::manifest::fields::{items, kind, name, text};
use vitrine_kubernetes::manifest::{Selector, Value};

/// How many fields a message names.
const FIELDS_SHOWN_MAX: usize = 4;

/// Kinds of objects that can block or limit Redis.
struct Restriction {
    /// Their API group, which is empty for the core group.
    group: &'static str,
    kinds: &'static str,
    /// The field of `spec` that selects pods by their labels, if there is one.
    selector: &'static str,
    /// The paths below `spec` that are evaluated or harmless, each with all that it contains. A path has no list
    /// indexes. `path=value` allows only that value.
    known: &'static str,
}

const KINDS: [Restriction; 9] = [
    // `routes.rs` evaluates these.
    Restriction {
        group: "networking.k8s.io",
        kinds: "NetworkPolicy",
        selector: "podSelector",
        known: "podSelector.matchLabels podSelector.matchExpressions policyTypes \
                ingress.ports.port ingress.ports.endPort ingress.ports.protocol \
                ingress.from.ipBlock ingress.from.podSelector.matchLabels ingress.from.podSelector.matchExpressions \
                ingress.from.namespaceSelector.matchLabels ingress.from.namespaceSelector.matchExpressions \
                egress.ports.port egress.ports.endPort egress.ports.protocol \
                egress.to.ipBlock egress.to.podSelector.matchLabels egress.to.podSelector.matchExpressions \
                egress.to.namespaceSelector.matchLabels egress.to.namespaceSelector.matchExpressions",
    },
    // The manifest applies those of the type `Container`. A default request is never above its limit.
    Restriction {
        group: "",
        kinds: "LimitRange",
        selector: "",
        known: "limits.type=Container limits.defaultRequest limits.default.memory limits.default.cpu \
                limits.min.memory limits.min.cpu limits.max.memory limits.max.cpu",
    },
    Restriction {
        group: "",
        kinds: "ResourceQuota",
        selector: "",
        known: "hard.services.loadbalancers hard.services.nodeports",
    },
    Restriction {
        group: "policy.networking.k8s.io",
        kinds: "AdminNetworkPolicy BaselineAdminNetworkPolicy ClusterNetworkPolicy",
        selector: "",
        known: "priority tier subject",
    },
    Restriction {
        group: "cilium.io",
        kinds: "CiliumNetworkPolicy CiliumClusterwideNetworkPolicy",
        selector: "endpointSelector",
        known: "description endpointSelector",
    },
    Restriction {
        group: "projectcalico.org",
        kinds: "NetworkPolicy GlobalNetworkPolicy",
        selector: "",
        known: "order tier selector namespaceSelector",
    },
    Restriction {
        group: "security.istio.io",
        kinds: "AuthorizationPolicy PeerAuthentication",
        selector: "selector",
        known: "selector mtls.mode=PERMISSIVE mtls.mode=DISABLE",
    },
    Restriction { group: "autoscaling.k8s.io", kinds: "VerticalPodAutoscaler", selector: "", known: "" },
    Restriction {
        group: "admissionregistration.k8s.io",
        kinds: "ValidatingAdmissionPolicy MutatingAdmissionPolicy",
        selector: "",
        known: "failurePolicy matchConstraints matchConditions paramKind variables auditAnnotations",
    },
];

impl Restriction {
    fn describes(&self, object: &Value) -> bool {
        let group = group(object);
        is_in(self.kinds, kind(object))
            && (group == self.group || group.strip_prefix("crd.") == Some(self.group))
    }

    /// Returns false only if the object certainly leaves this workload alone.
    fn may_apply(&self, object: &Value, workload: &Value) -> bool {
        let spec = &object["spec"];
        if kind(object) == "VerticalPodAutoscaler" {
            return spec["targetRef"]["name"] == name(workload)
                && spec["updatePolicy"]["updateMode"] != "Off";
        }

        // Istio applies the policies of its own namespace everywhere. An operator chooses its pods' labels.
        let is_in_scope = may_share_namespace(object, workload) || namespace(object) == "istio-system";
        let labels = pod_labels(workload);
        let mut selector = Selector::of(&spec[self.selector]);
        // Cilium's labels may have a source, as in `k8s:app`, and some are its own.
        selector.0.retain(|it| !it.key.contains(':') && !it.key.starts_with("io."));
        let is_for_gateway = !spec["targetRefs"].is_null();
        is_in_scope && !is_for_gateway && (labels.is_empty() || selector.matches(&labels))
    }

    /// Adds the paths of the values below `path` that are not known.
    fn find_unknown(&self, path: &str, value: &Value, found: &mut OrdSet<String>) {
        let is_known = is_in(self.known, path) || is_in(self.known, &format!("{path}={}", text(value)));
        let has_known_parts = self.known.split(' ').any(|known| known.starts_with(&format!("{path}.")));
        match value {
            _ if !path.is_empty() && (is_known || value.is_null()) => {}
            Value::Array(_) if has_known_parts => {
                items(value).iter().for_each(|item| self.find_unknown(path, item, found));
            }
            Value::Object(fields) if has_known_parts || path.is_empty() => {
                for (key, field) in fields {
                    let inner = if path.is_empty() { key.clone() } else { format!("{path}.{key}") };
                    self.find_unknown(&inner, field, found);
                }
            }
            _ if path.is_empty() => {}
            _ => _ = found.insert(path.to_owned()),
        }
    }
}

/// Returns whether an object is of a kind that can block or limit pods.
pub(super) fn is_restriction(object: &Value) -> bool {
    KINDS.iter().any(|it| it.describes(object))
}

/// Returns whether a LimitRange may give a server's pod a memory limit that the simulation lacks, because the files do
/// not show that they share a namespace.
fn has_unapplied_default(draft: &Draft, range: &Value) -> bool {
    let has_default =
        |bounds: &Value| !bounds["default"]["memory"].is_null() || !bounds["max"]["memory"].is_null();
    if kind(range) != "LimitRange" || !items(&range["spec"]["limits"]).iter().any(has_default) {
        return false;
    }

    // The simulated objects lack a namespace that only a kustomization or kubectl sets.
    let simulated = || draft.documents.iter().map(|it| &it.object);
    let Some(own) = simulated().find(|it| kind(it) == kind(range) && name(it) == name(range)) else {
        return true;
    };

    // The manifest checks a container's own limit against each range that may be in its namespace.
    let overrides_default = |workload: &Value| {
        let spec = &template(workload)["spec"];
        let mut containers = items(&spec["initContainers"]).iter().chain(items(&spec["containers"]));
        may_share_namespace(own, workload)
            && containers.all(|it| !it["resources"]["limits"]["memory"].is_null())
    };
    simulated()
        .filter(|it| has_servers(it))
        .any(|it| namespace(it) != namespace(own) && !overrides_default(it))
}

/// Returns a field that is not evaluated although the table allows it, or that is outside of `spec`.
fn unknown_beyond_table(object: &Value) -> Option<&'static str> {
    match kind(object) {
        // Without any rule, they allow nothing.
        "AuthorizationPolicy" => Some("rules"),
        "NetworkPolicy" | "GlobalNetworkPolicy" if group(object).ends_with("projectcalico.org") => {
            Some("ingress")
        }
        _ => object["specs"].is_array().then_some("specs"),
    }
}

/// Returns a gap for each object that may restrict the servers with a field that is not evaluated.
pub(super) fn check(draft: &Draft) -> Vec<Gap> {
    let objects = || draft.provided.iter().map(|it| &it.object);

    let mut gaps = Vec::new();
    for document in &draft.provided {
        let object = &document.object;
        let Some(restriction) = KINDS.iter().find(|it| it.describes(object)) else { continue };
        // A plugin's rules for egress can also keep an application from its server.
        let limits_egress =
            restriction.group != "networking.k8s.io" && object["spec"].to_string().contains("\"egress");
        let is_concerned = |it: &&Value| has_servers(it) || limits_egress && WORKLOADS.contains(&kind(it));
        if !objects().filter(is_concerned).any(|workload| restriction.may_apply(object, workload)) {
            continue;
        }

        let mut report = |clue: &str, text: String| {
            let remark = Remark::new(&classes::UNEVALUATED_RESTRICTION, clue, text);
            gaps.push(remark.at(std::slice::from_ref(&document.section)));
        };
        if has_unapplied_default(draft, object) {
            let text = format!(
                "The {} sets a default memory limit, but the files do not show whether it is in the servers' namespace. \
                 Set `metadata.namespace` on both, or give each of the servers' containers its own memory limit.",
                describe(object)
            );
            report("default max", text);
        }

        let mut fields = OrdSet::new();
        restriction.find_unknown("", &object["spec"], &mut fields);
        fields.extend(unknown_beyond_table(object).map(str::to_owned));
        let Some(first) = fields.first() else { continue };

        let shown = fields.iter().take(FIELDS_SHOWN_MAX).map(|it| format!("`{}`", words::key(it.as_bytes())));
        let text = format!(
            "The {} can block or limit the servers with {}, which the audit does not evaluate. Check its effect, \
             and then accept this finding.",
            describe(object),
            words::list(&Vec::from_iter(shown))
        );
        report(first.rsplit('.').next().unwrap_or_default(), text);
    }
    gaps
}

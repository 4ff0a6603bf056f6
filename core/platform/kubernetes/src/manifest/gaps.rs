//! Finds the *gaps* of a Kubernetes manifest while it is parsed: the reasons why real pods might behave
//! differently from simulated ones.
//!
//! Examples are a missing ConfigMap, an unsupported field such as `hostNetwork`, and a mistake that would
//! keep real pods from starting. Each gap has a message, a *class* that says how serious it is, and a `Site`
//! that locates it in the user's files.

use super::fields::{amount, items, kind, name, number, quantity, text};
use super::{
    Container, Handler, Manifest, Mount, Role, Source, Template, Value, Workload, scheduling, schema, tags,
};
use crate::classes;
use crate::image::{Family, Image};
use vitrine_collections::{OrdMap, OrdSet};
use vitrine_node::gap::{Gap, GapClass, GapImpact, GapKind};

/// A memory limit below this many bytes has the wrong unit.
pub(super) const MEMORY_LIMIT_MIN: u64 = 1_000_000;
const REDIS_PORT: u16 = 6379;
/// A Redis Cluster needs this many servers to fail over.
const CLUSTER_SERVERS_MIN: u32 = 3;

/// The part of a manifest that causes a gap. Only an importer knows its file and line.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Site {
    /// The object's kind; empty if the gap concerns several objects.
    pub kind: String,
    /// The object's name.
    pub name: String,
    /// A key or a value on the line.
    pub word: String,
    /// The gap has an effect only when a pod of this workload is replaced.
    pub needs_new_pod: bool,
}

impl Site {
    /// Returns the site of a word in an object.
    pub fn of(object: &Value, word: &str) -> Site {
        Site { kind: kind(object).into(), name: name(object).into(), word: word.into(), needs_new_pod: false }
    }

    /// Returns the site of the last key in a path such as `spec.ports[0]`.
    fn of_field(object: &Value, path: &str) -> Site {
        Site::of(object, path.rsplit('.').next().and_then(|key| key.split('[').next()).unwrap_or(path))
    }

    fn anywhere(word: &str) -> Site {
        Site { word: word.into(), ..Site::default() }
    }
}

/// A reason why the containers of a workload do not start.
struct Mistake {
    field: &'static str,
    clause: &'static str,
}

/// Returns the definition of one of a workload's containers.
pub(super) fn definition<'a>(object: &'a Value, container: &Container) -> &'a Value {
    let pod = if kind(object) == "Pod" { &object["spec"] } else { &object["spec"]["template"]["spec"] };
    let mut all = items(&pod["containers"]).iter().chain(items(&pod["initContainers"]));
    all.find(|it| it["name"] == *container.name).unwrap_or(&Value::Null)
}

/// Returns the fields of a workload that change how its pods behave, and are not simulated.
fn ignored_fields(object: &Value) -> impl Iterator<Item = &'static str> {
    let spec = &object["spec"];
    let pod = if kind(object) == "Pod" { spec } else { &spec["template"]["spec"] };
    let containers = || items(&pod["containers"]).iter();
    let has_own_grace = |it: &Value| {
        ["livenessProbe", "startupProbe"]
            .iter()
            .any(|probe| !it[probe]["terminationGracePeriodSeconds"].is_null())
    };
    let is_sidecar = |it: &Value| it["restartPolicy"] == "Always" && !text(&it["image"]).contains("exporter");
    let max_unavailable = amount(
        &spec["updateStrategy"]["rollingUpdate"]["maxUnavailable"],
        number(&spec["replicas"]).unwrap_or(1),
        false,
    );

    let fields = [
        // It needs the feature gate MaxUnavailableStatefulSet, which is off by default in 1.34.
        ("rollingUpdate.maxUnavailable", max_unavailable > Some(1)),
        ("hostNetwork", pod["hostNetwork"] == true),
        ("hostAliases", !items(&pod["hostAliases"]).is_empty()),
        ("dnsPolicy", pod["dnsPolicy"] == "Default" || pod["dnsPolicy"] == "None"),
        ("readinessGates", !items(&pod["readinessGates"]).is_empty()),
        ("ordinals.start", spec["ordinals"]["start"].as_u64().is_some_and(|start| start > 0)),
        ("paused", spec["paused"] == true),
        ("initContainers[].restartPolicy", items(&pod["initContainers"]).iter().any(is_sidecar)),
        ("lifecycle.stopSignal", containers().any(|it| !it["lifecycle"]["stopSignal"].is_null())),
        ("livenessProbe.terminationGracePeriodSeconds", containers().any(has_own_grace)),
        (
            "helm.sh/hook: pre-install",
            text(&object["metadata"]["annotations"]["helm.sh/hook"]).contains("pre-install"),
        ),
    ];
    fields
        .into_iter()
        .filter(|&(_, is_used)| is_used)
        .map(|(field, _)| field)
        .chain(scheduling::ignored_fields(object, pod))
}

/// Returns what would keep the containers of a workload from starting, besides its [`schema::errors`].
fn mistakes(object: &Value, template: &Template) -> impl Iterator<Item = Mistake> {
    let spec = &object["spec"];
    let pod = if kind(object) == "Pod" { spec } else { &spec["template"]["spec"] };
    let containers = || items(&pod["containers"]).iter().chain(items(&pod["initContainers"]));
    let runs_as_root = |container: &Value| {
        let setting = |key: &str| {
            [container, pod].into_iter().map(|it| &it["securityContext"][key]).find(|it| !it.is_null())
        };
        Image::of(&text(&container["image"])).family() == Family::Official
            && setting("runAsNonRoot").is_some_and(|it| *it == true)
            && setting("runAsUser").is_none()
    };

    let runs_non_executable_script = |container: &Container| {
        let is_program = |mount: &&Mount| {
            container
                .command
                .first()
                .is_some_and(|it| format!("{it}/").starts_with(&format!("{}/", mount.path)))
        };
        let volume = container.mounts.iter().find(is_program).map(|mount| &mount.volume);
        let volume =
            items(&pod["volumes"]).iter().find(|it| it["name"].as_str() == volume.map(String::as_str));
        volume.is_some_and(|it| {
            it["configMap"].is_object()
                && !["\"defaultMode\"", "\"mode\""].iter().any(|key| it.to_string().contains(key))
        })
    };

    let mistakes = [
        (
            Mistake { field: "apiVersion", clause: "has an `apiVersion` that was removed in 1.16" },
            text(&object["apiVersion"]).contains("beta"),
        ),
        (
            Mistake {
                field: "runAsNonRoot",
                clause: "has `runAsNonRoot` without `runAsUser`, for an image that runs as root",
            },
            containers().any(runs_as_root),
        ),
        (
            Mistake { field: "configMap", clause: "runs a script from a ConfigMap without `defaultMode`" },
            template.init_containers.iter().chain(&template.containers).any(runs_non_executable_script),
        ),
    ];
    mistakes.into_iter().filter(|&(_, applies)| applies).map(|(mistake, _)| mistake)
}

/// Returns whether a field has a value such as `${SIZE}` or `<password>`. Lists of arguments may have a shell's variables.
fn has_placeholder(value: &Value) -> bool {
    match value {
        Value::String(text) => {
            ["${", "{{", "<", "ENC[", "CHANGE", "REPLACE"].iter().any(|it| text.starts_with(it))
        }
        Value::Array(all) => all.iter().filter(|it| it.is_object()).any(has_placeholder),
        Value::Object(map) => map.values().any(has_placeholder),
        _ => false,
    }
}

/// Without its ConfigMap, a script may start another server than the real one.
fn gap_without(kind: &str, text: String) -> Gap {
    Gap::new(if kind == "ConfigMap" { GapKind::Guessed } else { GapKind::Omitted }, text)
}

fn needs(missing: &str) -> String {
    format!("needs {missing}, which is missing. Add it to the manifest.")
}

impl Manifest {
    /// Returns why a real kubelet would not start a container now. A later change of the manifest does not undo that.
    pub fn start_gaps(
        &self,
        template: &Template,
        container: &Container,
        variables: &[(String, String)],
    ) -> Vec<String> {
        let missing = self.missing_data(template, container).into_iter().map(|it| it.phrase).map(|it| {
            let known = self.gaps.iter().find(|gap| gap.subject.as_ref() == Some(&it));
            known.map_or_else(|| format!("A pod {}", needs(&it)), |gap| gap.text.clone())
        });
        missing.chain(container.mounts.iter().filter_map(|mount| mount.refusal(variables))).collect()
    }

    pub(super) fn add_gap(&mut self, class: &'static GapClass, site: Site, gap: Gap) {
        match self.gaps.iter_mut().find(|known| known.text == gap.text) {
            // One Secret may hold both a password and settings.
            Some(known) if class.impact != GapImpact::Harmless => known.class = Some(class),
            Some(_) => {}
            None => {
                self.gaps.push(gap.with_class(class));
                self.gap_sites.push(site);
            }
        }
    }

    /// Notes the first few fields for which the API server rejects an object.
    pub(super) fn note_rejection(&mut self, object: &Value) {
        let kind = kind(object);
        let name = name(object);
        // A pipeline fills in placeholders before it applies the object.
        let class =
            if has_placeholder(object) { &classes::MISSING_OBJECT } else { &classes::INVALID_MANIFEST };
        for error in schema::errors(object).into_iter().take(3) {
            let text = format!("Kubernetes rejects the {kind} `{name}`: `{}`: {}.", error.path, error.why);
            self.add_gap(class, Site::of_field(object, &error.path), gap_without(kind, text));
        }
    }

    /// Records the gaps of one workload. `workload_label` is its kind and name, for messages.
    pub(super) fn note_gaps(&mut self, workload_label: &str, object: &Value, template: &Template) {
        for Mistake { field, clause } in mistakes(object, template) {
            let text = format!("The {workload_label} {clause}, so its real pods would not start.");
            // OpenShift assigns a user, so the audit reports that one as a flaw that can be accepted.
            let class =
                if field == "runAsNonRoot" { &classes::IRRELEVANT_SETTING } else { &classes::DOES_NOT_START };
            self.add_gap(class, Site::of(object, field), Gap::omitted(text));
        }
        for field in ignored_fields(object) {
            let class = if scheduling::is_placement(field) {
                &classes::IRRELEVANT_SETTING
            } else {
                &classes::UNSIMULATED_SETTING
            };
            let text = format!("The {workload_label} has `{field}`, which is not simulated.");
            self.add_gap(class, Site::of_field(object, field), Gap::omitted(text));
        }

        let strategy = &object["spec"]["strategy"];
        let surges = kind(object) == "Deployment"
            && strategy["type"] != "Recreate"
            && amount(&strategy["rollingUpdate"]["maxSurge"], 1, true) != Some(0);
        let mut note_overlap = |class: &'static GapClass, field: &str, resource: &str| {
            let text = format!(
                "In a rollout, the {workload_label} starts its new pod while the old one has the {resource}. That is not simulated. Use `strategy: {{type: Recreate}}`."
            );
            self.add_gap(class, Site { needs_new_pod: true, ..Site::of(object, field) }, Gap::omitted(text));
        };
        if surges && template.volumes.iter().any(|it| matches!(it.source, Source::Claim(_))) {
            note_overlap(&classes::SHARED_CLAIM, "claimName", "claim");
        }
        if surges && !template.host_ports.is_empty() {
            note_overlap(&classes::UNSIMULATED_SETTING, "hostPort", "`hostPort`");
        }

        for container in template.init_containers.iter().chain(&template.containers) {
            for missing in self.missing_data(template, container) {
                let gap =
                    gap_without(missing.kind, format!("The {workload_label} {}", needs(&missing.phrase)));
                self.add_gap(
                    missing.class,
                    Site::of(object, &missing.name),
                    Gap { subject: Some(missing.phrase), ..gap },
                );
            }
            self.note_container(workload_label, object, template, container);
        }
    }

    /// Records the gaps in a container's image, memory limit and probes.
    fn note_container(
        &mut self,
        workload_label: &str,
        object: &Value,
        template: &Template,
        container: &Container,
    ) {
        let container_label = format!("The container `{}` of the {workload_label}", container.name);
        let written = definition(object, container);
        let image = &container.image;
        if tags::is_unpublished(image) {
            let text = format!(
                "{container_label} has the image `{image}`, whose tag is not published. Use a tag such as `7.4.1`."
            );
            let class = if image.contains(['$', '{', '<']) {
                &classes::UNKNOWN_IMAGE
            } else {
                &classes::DOES_NOT_START
            };
            self.add_gap(class, Site::of(object, image), Gap::omitted(text));
        }

        let limit = &written["resources"]["limits"]["memory"];
        if quantity(limit).is_some_and(|bytes| (1..MEMORY_LIMIT_MIN).contains(&bytes)) {
            let limit = text(limit);
            let digits = limit.trim_end_matches(char::is_alphabetic);
            let meaning = if limit.ends_with('m') {
                "`m` means thousandths of a byte"
            } else {
                "that is less than a megabyte"
            };
            let text = format!(
                "{container_label} cannot start with a memory limit of `{limit}`. In Kubernetes, {meaning}. Write `{digits}Mi`."
            );
            self.add_gap(&classes::TINY_MEMORY_LIMIT, Site::of(object, &limit), Gap::omitted(text));
        }

        if container.role == Role::Passive {
            let text = format!("{container_label} is not simulated. It counts as ready.");
            if Image::of(image).name.contains("exporter") {
                self.assumptions.push(text);
            } else {
                // Through a shared volume, it could change a server's configuration or data.
                let of_servers =
                    || template.containers.iter().filter(|it| it.is_node()).flat_map(|it| &it.mounts);
                let can_write = container
                    .mounts
                    .iter()
                    .any(|own| !own.is_read_only && of_servers().any(|it| it.volume == own.volume));
                let class =
                    if can_write { &classes::UNSIMULATED_SCRIPT } else { &classes::IRRELEVANT_SETTING };
                self.add_gap(class, Site::of(object, image), Gap::omitted(text));
            }
            return;
        }

        let asks_redis = |probe: &&str| {
            let port = text(&written[*probe]["httpGet"]["port"]);
            !port.is_empty() && template.port(&port) == Some(REDIS_PORT)
        };
        let probes = container.probes.iter().flatten().map(|probe| &probe.handler);
        if let Some(probe) = ["startupProbe", "livenessProbe", "readinessProbe"].into_iter().find(asks_redis)
        {
            let text = format!(
                "{container_label} has an HTTP probe on the server's port, which always fails. Run `redis-cli ping` instead."
            );
            self.add_gap(&classes::FAILING_HEALTH_CHECK, Site::of(object, probe), Gap::omitted(text));
        } else if probes
            .chain(&container.post_start)
            .chain(&container.pre_stop)
            .any(|it| *it == Handler::Request)
        {
            let text =
                format!("{container_label} has an HTTP or gRPC probe or hook. It always succeeds here.");
            self.add_gap(&classes::UNSIMULATED_SETTING, Site::of(object, "httpGet"), Gap::omitted(text));
        }

        if container.has_unknown_entry_point() {
            let text = format!(
                "{container_label} has an unknown image. Its entry point is simulated as that of `redis`."
            );
            self.add_gap(&classes::UNKNOWN_IMAGE, Site::of(object, image), Gap::new(GapKind::Guessed, text));
        }
    }

    /// Notes what concerns several objects.
    pub(super) fn note_shared_gaps(&mut self, objects: &[Value]) {
        let claims: OrdSet<&str> =
            objects.iter().filter(|it| kind(it) == "PersistentVolumeClaim").map(name).collect();
        let volumes = self
            .workloads
            .iter()
            .flat_map(|it| it.template.volumes.iter().filter_map(|own| it.template.volume(&own.name)));
        let needed: OrdSet<String> = volumes.filter_map(|it| it.claim.clone()).collect();
        for claim in needed.iter().filter(|it| !claims.contains(it.as_str())) {
            let text = format!("A pod {}", needs(&format!("the PersistentVolumeClaim `{claim}`")));
            self.add_gap(&classes::MISSING_OBJECT, Site::anywhere(claim), Gap::omitted(text));
        }

        for budget in objects.iter().filter(|it| kind(it) == "PodDisruptionBudget") {
            if text(&budget["apiVersion"]).contains("beta") {
                let text =
                    format!("Kubernetes rejects the disruption budget `{}`. Use `policy/v1`.", name(budget));
                self.add_gap(&classes::INVALID_MANIFEST, Site::of(budget, "apiVersion"), Gap::omitted(text));
            }
        }

        let mut pods_per_claim: OrdMap<String, u32> = OrdMap::new();
        for workload in &self.workloads {
            for volume in &workload.template.volumes {
                if let Source::Claim(claim) = &volume.source {
                    *pods_per_claim.entry(claim.clone()).or_default() += workload.replicas;
                }
            }
        }
        for (claim, _) in pods_per_claim.into_iter().filter(|it| it.1 > 1) {
            let text = format!("Several pods share the claim `{claim}`. Here each has its own.");
            self.add_gap(&classes::UNSIMULATED_SETTING, Site::anywhere(&claim), Gap::omitted(text));
        }

        let is_selected = |it: &Workload| {
            it.has_nodes() && self.services.iter().any(|service| service.selects(&it.template.labels))
        };
        if !self.services.is_empty()
            && self.workloads.iter().any(Workload::has_nodes)
            && !self.workloads.iter().any(is_selected)
        {
            // The audit has its own finding for a Service that is meant for Redis.
            let text = "No Service selects a Redis pod, so clients connect to the pods directly. Check the selectors.";
            self.add_gap(&classes::IRRELEVANT_SETTING, Site::anywhere("labels"), Gap::omitted(text));
        }
    }

    /// Reclassifies the gaps that are harmless only in a simple setup. Placement and sidecars can decide a failover, and
    /// servers that log in to each other need passwords that agree.
    pub(super) fn weigh_gaps(&mut self) {
        let pods_with = |role: Role| -> u32 {
            let workloads =
                self.workloads.iter().filter(|it| it.template.containers.iter().any(|it| it.role == role));
            workloads.map(|it| it.replicas).sum()
        };
        let may_fail_over = pods_with(Role::Sentinel) > 0 || pods_with(Role::Server) >= CLUSTER_SERVERS_MIN;
        let may_disagree = pods_with(Role::Server) > 1 && self.password_count() > 1;

        for gap in &mut self.gaps {
            if may_fail_over && gap.class == Some(&classes::IRRELEVANT_SETTING) {
                gap.class = Some(&classes::UNSIMULATED_SETTING);
            } else if may_disagree && gap.class == Some(&classes::ASSUMED_SECRET) {
                gap.class = Some(&classes::MISSING_OBJECT);
            }
        }
    }
}

impl Container {
    /// Returns whether an image that has no model decides how its server starts.
    pub fn has_unknown_entry_point(&self) -> bool {
        let is_custom = matches!(Image::of(&self.image).family(), Family::Custom | Family::Other);
        self.is_node() && is_custom && self.command.is_empty()
    }
}

//! Finds the kustomizations that leave the servers as they are, so that their manifests open without being rendered.
//!
//! Even such a kustomization can set a namespace and add labels, which its `Additions` record.

use super::super::deployment_files::LISTING;
use super::super::found::{Found, Kind};
use super::super::keys::folder_of;
use super::super::note::Problem;
use super::documents::{self, Budget, Document};
use super::foreign::mentions_redis;
use super::workloads::has_servers;
use crate::path::{file_name, is_within, join};
use vitrine_kubernetes::manifest::fields::{items, kind, labels, name, text, texts};
use vitrine_kubernetes::manifest::{Labels, Value, read_yaml};

/// What a kustomization adds to the objects that it lists.
#[derive(Clone, Default)]
pub(super) struct Additions {
    /// The files and folders that it lists, as absolute paths.
    resources: Vec<String>,
    /// Empty if it sets none.
    pub namespace: String,
    /// The labels that pods get.
    pub labels: Labels,
}

impl Additions {
    /// Reads a file, or returns `None` if it is no kustomization.
    pub(super) fn of(found: &Found) -> Option<Additions> {
        let path = found.file.path();
        if !file_name(path).starts_with("kustomization.") {
            return None;
        }
        let documents = read_yaml(&found.file.text().unwrap_or_default()).unwrap_or_default();
        let Some(root) = documents.first() else { return Some(Additions::default()) };

        let listed = texts(&root["resources"]).into_iter().chain(texts(&root["bases"]));
        // Without one of these options, an entry of `labels` does not reach a workload's pods.
        let for_pods = items(&root["labels"])
            .iter()
            .filter(|it| it["includeSelectors"] == true || it["includeTemplates"] == true);
        Some(Additions {
            resources: listed.map(|it| join(folder_of(path), &it)).collect(),
            namespace: text(&root["namespace"]),
            labels: for_pods.map(|it| &it["pairs"]).chain([&root["commonLabels"]]).flat_map(labels).collect(),
        })
    }

    pub(super) fn applies_to(&self, document: &Document) -> bool {
        let path = join("", &document.path);
        self.resources.iter().any(|it| is_within(&path, it))
    }
}

/// Returns the servers' workloads, what they refer to, and the Services and disruption budgets that are named
/// after Redis.
fn parts_of_servers(mut all: Vec<Document>) -> Vec<Document> {
    let specs = String::from_iter(
        all.iter().filter(|it| has_servers(&it.object)).map(|it| it.object["spec"].to_string()),
    );
    all.retain(|Document { object, .. }| {
        has_servers(object)
            || kind(object) != "Namespace" && specs.contains(&format!("\"{}\"", name(object)))
            || ["Service", "PodDisruptionBudget"].contains(&kind(object)) && mentions_redis(name(object))
    });
    all
}

/// Returns whether the kustomization `root` in `folder` lists all of the servers' `parts`, and changes
/// nothing that affects them.
fn is_harmless(root: &Value, folder: &str, parts: &[Document]) -> bool {
    let whole = String::from_iter(parts.iter().map(|it| it.object.to_string()));
    let resources = texts(&root["resources"]);
    let is_listed = |part: &Document| {
        resources.iter().any(|it| {
            let path = format!("{folder}{}", it.trim_start_matches("./").trim_end_matches('/'));
            *part.path == path || folder_of(&part.path) == path
        })
    };

    // Adding a label is harmless, unless a server has it with another value, which a selector may rely on.
    let are_new = |pairs: &Value| {
        let count = |text: String| whole.matches(&text).count();
        labels(pairs)
            .iter()
            .all(|(key, value)| count(format!("\"{key}\":")) == count(format!("\"{key}\":\"{value}\"")))
    };
    let is_unused = |entry: &Value| !whole.contains(&format!("\"{}", text(&entry["name"])));
    let is_for_others = |entry: &Value| is_unused(entry) && !mentions_redis(&entry.to_string());

    let leaves_servers = |(key, value): (&String, &Value)| match key.as_str() {
        "apiVersion" | "kind" | "metadata" | "commonAnnotations" | "generatorOptions" => true,
        "resources" => !resources.iter().any(|it| it.contains("..") || it.contains("//")),
        // Only qualified DNS names depend on the namespace.
        "namespace" => {
            parts.iter().all(|it| it.object["metadata"]["namespace"] == *value)
                || parts.iter().all(|it| it.object["metadata"]["namespace"].is_null())
                    && [".svc", ".default", &format!(".{}", text(value))].iter().all(|it| !whole.contains(it))
        }
        "commonLabels" => are_new(value),
        "labels" => items(value).iter().all(|it| are_new(&it["pairs"])),
        "images" | "replicas" => items(value).iter().all(is_for_others),
        "configMapGenerator" | "secretGenerator" => {
            items(value).iter().all(|it| is_unused(it) && it["behavior"].is_null())
        }
        _ => *value == "",
    };
    parts.iter().all(is_listed) && root.as_object().is_some_and(|it| it.iter().all(leaves_servers))
}

/// Marks each harmless kustomization as a mere `LISTING`, so that its manifests can be opened.
pub(super) fn mark_harmless(all: &mut [Found]) {
    let mut budget = Budget::FULL;
    for at in Vec::from_iter((0..all.len()).filter(|&at| all[at].is_overlay())) {
        let file = &all[at].file;
        let folder = file.path().trim_end_matches(|c| c != '/');
        let below = all.iter().filter(|it| it.kind == Kind::Kubernetes && it.file.path().starts_with(folder));
        let read: Result<Vec<_>, _> = below.map(|it| documents::read(&it.file, &mut budget)).collect();
        if let (Ok(read), Ok([root])) = (read, read_yaml(&file.text().unwrap_or_default()).as_deref())
            && is_harmless(root, folder, &parts_of_servers(read.concat()))
            && let Kind::Unusable(Problem::Unrendered { what, .. }) = &mut all[at].kind
        {
            *what = LISTING;
        }
    }
}

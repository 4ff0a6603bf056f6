//! The state of one offer on its way from manifests to servers.

use super::documents::{self, Document};
use super::kustomization::Additions;
use super::routes::{namespace, pod_labels};
use super::workloads;
use crate::classes;
use crate::gaps::ACCEPT;
use crate::incoming::section::{Section, locate};
use vitrine_core::sim::kubernetes::accepts_gaps;
use vitrine_core::sim::model::{Gap, GapClass};
use vitrine_kubernetes::manifest::fields::{kind, name};
use vitrine_kubernetes::manifest::{Labels, Site};

/// The objects of one offer, and what is known about them before they run.
#[derive(Clone, Default)]
pub(super) struct Draft {
    /// The objects to simulate.
    pub documents: Vec<Document>,
    pub notes: Vec<String>,
    pub gaps: Vec<Gap>,
    /// All objects of the files, also those that are not simulated.
    pub provided: Vec<Document>,
    /// What each kustomization among the files adds to them.
    pub kustomizations: Vec<Additions>,
    /// A kustomization may change more than namespaces and labels, as with a patch or a name prefix.
    pub has_overlay: bool,
    /// A gap may be the cause of a failure.
    pub is_guessed: bool,
    /// A workload was left out, because the ConfigMap that may start its servers is missing.
    pub lacks_scripts: bool,
    /// A manifest has the comment that accepts gaps.
    pub accepts_gaps: bool,
    /// The shards that an operator creates, each with its master first.
    pub shards: Vec<Vec<String>>,
}

impl Draft {
    pub(super) fn is_kustomized(&self) -> bool {
        !self.kustomizations.is_empty()
    }

    /// Returns an object's namespace and the labels of its pods, with what kustomizations add to them.
    pub(super) fn kustomized<'a>(&'a self, document: &'a Document) -> (&'a str, Labels) {
        let mut space = namespace(&document.object);
        let mut labels = pod_labels(&document.object);
        for additions in self.kustomizations.iter().filter(|it| it.applies_to(document)) {
            if !additions.namespace.is_empty() {
                space = &additions.namespace;
            }
            labels.extend(additions.labels.clone());
        }
        (space, labels)
    }

    /// Returns the NetworkPolicies, each in the namespace that kustomizations give it.
    pub(super) fn moved_policies(&self) -> Vec<Document> {
        let policies = self.provided.iter().filter(|it| kind(&it.object) == "NetworkPolicy");
        let moved = |policy: &Document| {
            let mut moved = policy.clone();
            if let Some(metadata) = moved.object.get_mut("metadata").and_then(|it| it.as_object_mut()) {
                metadata.insert("namespace".into(), self.kustomized(policy).0.into());
            }
            moved
        };
        policies.map(moved).collect()
    }

    /// Returns its objects as one YAML text.
    pub(super) fn manifest(&self) -> String {
        let text = documents::join(&self.documents);
        if self.accepts_gaps && !accepts_gaps(&text) { format!("{ACCEPT}\n{text}") } else { text }
    }

    /// Returns the parts of the files in which to look for a gap's line: the site's object, or else the
    /// servers' workloads, and then all ConfigMaps.
    pub(super) fn sections(&self, site: &Site) -> Vec<Section> {
        let is_own = |it: &&Document| match site.name.is_empty() {
            true => workloads::has_servers(&it.object),
            false => name(&it.object) == site.name && kind(&it.object) == site.kind,
        };
        let maps = self.documents.iter().filter(|it| kind(&it.object) == "ConfigMap");
        self.documents.iter().filter(is_own).chain(maps).map(|it| it.section.clone()).collect()
    }

    pub(super) fn add_gap(&mut self, class: &'static GapClass, site: &Site, text: String) {
        let source = locate(&self.sections(site), &site.word);
        self.gaps.push(Gap { source, ..Gap::omitted(text).with_class(class) });
    }

    /// Adds gaps for settings of an operator's resource.
    pub(super) fn add_unsimulated(&mut self, texts: impl IntoIterator<Item = String>) {
        self.gaps.extend(
            texts.into_iter().map(|text| Gap::omitted(text).with_class(&classes::UNSIMULATED_SETTING)),
        );
    }

    /// Adds a gap that may be the cause of a failure.
    pub(super) fn guess(&mut self, class: &'static GapClass, site: &Site, text: String) {
        self.add_gap(class, site, text);
        self.is_guessed = true;
    }
}

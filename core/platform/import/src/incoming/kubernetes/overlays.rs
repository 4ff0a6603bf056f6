//! Decides whether a kustomization that is not rendered can matter to the audit.
//!
//! A repository often has overlays for its applications, and deploys Redis from plain manifests beside them. Such an
//! overlay is no gap, provided that all it includes is among the files.

use super::super::found::Found;
use super::super::input_file::InputFile;
use super::super::keys::folder_of;
use super::documents::{self, Budget, Document};
use super::foreign::mentions_redis;
use super::generators::resolve;
use super::restrictions::is_restriction;
use super::workloads::has_servers;
use crate::word_list::is_in;
use crate::words::file_name;
use vitrine_collections::OrdSet;
use vitrine_kubernetes::manifest::fields::{kind, name, texts};
use vitrine_kubernetes::manifest::{Value, read_yaml};

/// The fields of a kustomization that name what it includes.
const INCLUDES: [&str; 3] = ["resources", "bases", "components"];
/// The fields that add objects which are in no manifest.
const PLUGINS: &str = "helmCharts generators transformers";
/// The other fields that change neither a client's address nor the policies that apply to it.
const NEUTRAL: &str = "apiVersion kind metadata commonAnnotations images replicas";
/// The kinds of objects that a workload refers to by name.
const REFERENCED: &str = "ConfigMap Secret PersistentVolumeClaim Service";

/// What a manifest has to do with the servers.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Relation {
    Unrelated,
    /// It has a client, a policy, or an object that the servers use.
    Indirect,
    /// It has servers, or cannot be read.
    Direct,
}

struct Search<'a> {
    all: &'a [Found],
    /// The specs of the servers' workloads, as JSON.
    specs: String,
    budget: Budget,
}

/// Returns the first overlay that may change the servers in `documents`, add others, or affect their clients.
pub(super) fn first_relevant<'a>(all: &'a [Found], documents: &[Document]) -> Option<&'a Found> {
    let mut overlays = all.iter().filter(|it| it.is_overlay()).peekable();
    overlays.peek()?;
    let workloads = documents.iter().map(|it| &it.object).filter(|it| has_servers(it));
    let specs = workloads.map(|it| it["spec"].to_string()).collect();
    let mut search = Search { all, specs, budget: Budget::FULL };
    overlays.find(|it| search.is_relevant(&it.file))
}

fn is_kustomization(file: &InputFile) -> bool {
    file_name(file.path()).starts_with("kustomization.")
}

fn parse(kustomization: &InputFile) -> Option<Value> {
    let [root] = <[Value; 1]>::try_from(read_yaml(&kustomization.text().ok()?).ok()?).ok()?;
    root.is_object().then_some(root)
}

fn fields(root: &Value) -> impl Iterator<Item = &str> {
    root.as_object().into_iter().flat_map(|it| it.keys()).map(String::as_str)
}

impl<'a> Search<'a> {
    fn is_relevant(&mut self, overlay: &'a InputFile) -> bool {
        let (Some(root), Some(included)) = (parse(overlay), self.included_by(overlay)) else { return true };

        // The manifests and patches in its own folder are not opened, so nothing else reports them.
        let folder = overlay.path().trim_end_matches(|c| c != '/');
        let is_own = |file: &InputFile| file.path().starts_with(folder);
        let mut own = self.all.iter().map(|it| &it.file).filter(|it| is_own(it));
        if own.any(|it| it.text().is_ok_and(|text| mentions_redis(&text))) {
            return true;
        }

        // A component changes the objects of the kustomization that includes it.
        let is_neutral = fields(&root).all(|it| is_in("resources bases", it) || is_in(NEUTRAL, it));
        included.into_iter().any(|file| match self.relation(file) {
            Relation::Unrelated => false,
            Relation::Indirect => is_own(file) || !is_neutral,
            Relation::Direct => true,
        })
    }

    /// Returns the manifests that a kustomization includes, directly or not. Returns `None` if some are remote,
    /// generated or missing.
    fn included_by(&self, overlay: &'a InputFile) -> Option<Vec<&'a InputFile>> {
        let mut manifests = Vec::new();
        let mut seen = OrdSet::from([overlay.path()]);
        let mut open = vec![overlay];
        while let Some(kustomization) = open.pop() {
            let root = parse(kustomization).filter(|root| !fields(root).any(|it| is_in(PLUGINS, it)))?;
            for entry in INCLUDES.iter().flat_map(|&field| texts(&root[field])) {
                let path = resolve(kustomization.path(), &entry);
                let is_named = |it: &&InputFile| {
                    it.path() == path || is_kustomization(it) && folder_of(it.path()) == path
                };
                let file = self.all.iter().map(|it| &it.file).find(is_named)?;
                if seen.insert(file.path()) {
                    if is_kustomization(file) { open.push(file) } else { manifests.push(file) }
                }
            }
        }
        Some(manifests)
    }

    fn is_used_by_servers(&self, object: &Value) -> bool {
        // After a colon, the name is a value, and not a key such as the label `app`.
        is_in(REFERENCED, kind(object)) && self.specs.contains(&format!(":\"{}\"", name(object)))
    }

    fn relation(&mut self, file: &InputFile) -> Relation {
        let Ok(documents) = documents::read(file, &mut self.budget) else { return Relation::Direct };
        let of_document = |Document { object, .. }: &Document| {
            if has_servers(object) {
                Relation::Direct
            } else if self.is_used_by_servers(object)
                || is_restriction(object)
                || mentions_redis(&object.to_string())
            {
                Relation::Indirect
            } else {
                Relation::Unrelated
            }
        };
        documents.iter().map(of_document).max().unwrap_or(Relation::Unrelated)
    }
}

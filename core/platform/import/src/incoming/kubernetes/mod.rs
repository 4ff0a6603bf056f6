//! Imports Kubernetes manifests as servers, whose scenario has the header `kubernetes` (docs/OPENING.md).
//!
//! ```text
//! documents ──→ operators ──→ selection ──→ trial ──→ Servers
//! each object   resources     the objects   a run that shows
//! and its text  as workloads  that matter   roles and gaps
//! ```
//!
//! `examine` marks the files that cannot be opened, and `servers` returns the offers, which are the setups
//! that the user can choose from. A `Draft` carries the objects of one offer through these steps.

mod applications;
mod documents;
mod draft;
mod environment;
mod fidelity;
mod foreign;
mod generators;
mod kustomization;
mod mistakes;
mod operators;
mod overlays;
mod peer_policies;
mod permissions;
mod restrictions;
mod routes;
mod selection;
mod server_files;
mod service_links;
#[cfg(test)]
mod tests;
mod trial;
mod workloads;

use super::found::{Found, Kind};
use super::input_file::InputFile;
use super::inventory::Incoming;
use super::keys::folder_of;
use super::note::Problem;
use super::servers::Servers;
use crate::classes;
use crate::words;
use documents::{Budget, Document};
use draft::Draft;
use vitrine_collections::{OrdMap, OrdSet};
use vitrine_core::sim::model::Gap;
use vitrine_kubernetes::manifest::Site;
use vitrine_kubernetes::manifest::fields::{kind, labels, name};

/// The maximum number of files that are extracted from the ConfigMaps of one manifest.
const FILES_MAX: usize = 100;
/// The maximum number of offers. Each needs a trial run.
const OFFERS_MAX: usize = 8;

const NO_SERVERS: Problem = Problem::Foreign {
    what: "a Kubernetes manifest without a pod that runs Redis or Valkey",
    advice: "Drop it together with the StatefulSet or Deployment of the servers.",
};

const TOO_MANY_FILES: Problem = Problem::Foreign {
    what: "a Kubernetes manifest with too many Redis configurations",
    advice: "Split it into several files.",
};

/// The kustomizations that change their manifests.
fn kustomizations(all: &[Found]) -> impl Iterator<Item = &Found> {
    all.iter().filter(|it| it.is_overlay())
}

/// The files in ConfigMaps, as `manifest.yml/NAME/redis.conf`.
fn config_files(path: &str, documents: &[Document]) -> Vec<InputFile> {
    let mut files = Vec::new();
    for map in documents.iter().map(|it| &it.object).filter(|object| kind(object) == "ConfigMap") {
        let entries = labels(&map["data"]).into_iter().filter(|(_, text)| text.contains([' ', '\n']));
        files.extend(entries.map(|(key, text)| InputFile::new(&format!("{path}/{}/{key}", name(map)), text)));
    }
    files
}

/// Marks the manifests that cannot be used. If none has servers, the configurations in their ConfigMaps become files of their own,
/// which `identify` recognises.
#[inline(never)]
pub(super) fn examine(all: &mut Vec<Found>, identify: &dyn Fn(InputFile) -> Option<Found>) {
    kustomization::mark_harmless(all);
    let folders: Vec<String> = kustomizations(all).map(|it| folder_of(it.file.path()).to_owned()).collect();
    let mut read = Vec::new();
    let mut budget = Budget::FULL;
    for (index, found) in all.iter_mut().enumerate().filter(|it| it.1.kind == Kind::Kubernetes) {
        let path = found.file.path();
        let folder = folders.iter().find(|it| it.is_empty() || path.starts_with(&format!("{it}/")));
        match folder.map_or_else(|| documents::read(&found.file, &mut budget), |it| Err(foreign::patched(it)))
        {
            Ok(documents) => read.push((index, documents)),
            Err(problem) => found.kind = Kind::Unusable(problem),
        }
    }

    let has_servers = read.iter().flat_map(|it| &it.1).any(|it| workloads::has_servers(&it.object));
    for (index, documents) in read {
        let named = documents.iter().find_map(|it| foreign::problem(&it.object));
        let embedded_files =
            if has_servers { Vec::new() } else { config_files(all[index].file.path(), &documents) };
        let mut embedded_files: Vec<Found> = embedded_files.into_iter().filter_map(identify).collect();
        embedded_files.retain(|found| matches!(found.kind, Kind::RedisConf | Kind::SentinelConf | Kind::Acl));
        if embedded_files.len() > FILES_MAX {
            embedded_files.clear();
            all[index].kind = Kind::Unusable(TOO_MANY_FILES);
        } else if !has_servers && embedded_files.is_empty() {
            all[index].kind = Kind::Unusable(named.unwrap_or(NO_SERVERS));
        }
        all.append(&mut embedded_files);
    }
}

/// The servers of the manifests: one offer for the plain workloads, and one for each operator resource.
#[inline(never)]
pub(super) fn servers(incoming: &Incoming, problems: &mut Vec<Problem>) -> Vec<Servers> {
    let mut budget = Budget::FULL;
    // `examine` has reported the files that cannot be read.
    let files =
        incoming.of_kind(&Kind::Kubernetes).filter_map(|file| documents::read(file, &mut budget).ok());
    let all = operators::without_generated(files.flatten().collect());
    let mut drafts = operators::drafts(&all);
    if all.iter().any(|it| workloads::runs_servers(&it.object)) {
        drafts.insert(0, Draft { documents: all.clone(), ..Draft::default() });
    }

    let overlay = overlays::first_relevant(&incoming.found, &all);
    let has_more = drafts.len() > OFFERS_MAX;
    let mut offers = Vec::new();
    for mut draft in drafts.into_iter().take(OFFERS_MAX) {
        if let Some(found) = overlay {
            draft.has_overlay = true;
            draft.guess(
                &classes::PARTIAL_SETUP,
                &Site::default(),
                format!("A kustomization is not applied. {found}"),
            );
        }
        if has_more {
            draft
                .notes
                .push(format!("Only the first {OFFERS_MAX} setups are offered. Open fewer resources."));
        }
        draft.accepts_gaps = all.iter().any(|it| it.accepts_gaps);
        match offer(draft, incoming) {
            Ok(servers) => offers.push(servers),
            Err(problem) => problems.push(problem),
        }
    }
    offers
}

impl InputFile {
    /// Returns whether it is a manifest in which only applications are named after Redis.
    #[inline(never)]
    pub fn has_only_clients(&self) -> bool {
        let all = documents::read(self, &mut { Budget::FULL }).unwrap_or_default();
        all.iter()
            .any(|it| workloads::is_application(&it.object) || workloads::only_waits_for_server(&it.object))
            && !all
                .iter()
                .any(|it| workloads::has_servers(&it.object) || foreign::problem(&it.object).is_some())
    }
}

impl Incoming {
    /// Finds the manifests that define the same servers or configuration differently. Returns the paths of
    /// the overridden ones, and of those that come last.
    #[inline(never)]
    pub fn conflicting_manifests(&self) -> [OrdSet<String>; 2] {
        let (mut budget, mut definitions) = (Budget::FULL, OrdMap::<_, Vec<_>>::new());
        let files =
            self.of_kind(&Kind::Kubernetes).filter_map(|file| documents::read(file, &mut budget).ok());
        for Document { path, object, .. } in files.flatten() {
            let is_conf = kind(&object) == "ConfigMap"
                && labels(&object["data"]).into_iter().any(|it| it.0.ends_with(".conf"))
                && foreign::mentions_redis(&object.to_string());
            if is_conf || workloads::has_servers(&object) {
                let mut identity = selection::identity(&object);
                // A Deployment and a StatefulSet with one name are alternatives too.
                if workloads::runs_servers(&object) {
                    identity.0.clear();
                }
                definitions.entry(identity).or_default().push((path.to_string(), object));
            }
        }

        let [mut earlier, mut last] = [OrdSet::new(), OrdSet::new()];
        for mut all in definitions.into_values() {
            if all.iter().any(|it| it.0 != all[0].0 && it.1 != all[0].1) {
                last.extend(all.pop().map(|it| it.0));
                earlier.extend(all.into_iter().map(|it| it.0));
            }
        }
        [earlier.into_iter().filter(|path| !last.contains(path)).collect(), last]
    }
}

/// Names the files of some documents, or their folder if there are many.
fn source_of(documents: &[Document]) -> String {
    let paths: Vec<&str> = documents.iter().map(|it| &*it.path).collect::<OrdSet<_>>().into_iter().collect();
    let mut folder = paths.first().map_or("", |path| folder_of(path));
    while !folder.is_empty() && !paths.iter().all(|path| path.starts_with(&format!("{folder}/"))) {
        folder = folder_of(folder);
    }
    if paths.len() < 3 || folder.is_empty() {
        words::list(&paths)
    } else {
        format!("{} manifests in {folder}", paths.len())
    }
}

/// Selects the objects of a draft that matter, and runs them to get its servers.
fn offer(mut draft: Draft, incoming: &Incoming) -> Result<Servers, Problem> {
    if incoming.chosen.is_forced {
        let why = "Pods run the versions of their images. Change the images instead of choosing a version.";
        return Err(Problem::NoServers { why: why.into() });
    }

    let all_files = source_of(&draft.documents);
    draft.provided = draft.documents.clone();
    kustomization::set_namespace(&incoming.found, &mut draft.provided);
    draft.is_kustomized =
        incoming.found.iter().any(|it| words::file_name(it.file.path()).starts_with("kustomization."));
    selection::select(&mut draft);
    let from = source_of(&draft.documents);
    let gaps = Vec::from_iter(draft.gaps.iter().map(Gap::to_string)).join(" ");
    if draft.lacks_scripts && !draft.documents.iter().any(|it| workloads::runs_servers(&it.object)) {
        return Err(Problem::NoConfigMap { why: format!("Cannot open {all_files}. {gaps}") });
    }
    let refusal =
        |why| Problem::NoServers { why: format!("Cannot open {all_files}: {why}. {gaps}").trim_end().into() };

    let main_file =
        draft.documents.iter().find(|it| workloads::has_servers(&it.object)).map(|it| it.path.to_string());
    let mut servers = Servers { from, main_file, ..trial::run(draft).map_err(refusal)? };
    servers.note_unread_data(incoming);
    servers.read.extend(generators::rendered_inputs(&incoming.found));
    Ok(servers)
}

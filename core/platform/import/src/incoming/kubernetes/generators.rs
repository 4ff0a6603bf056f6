//! Renders the `configMapGenerator` and `secretGenerator` of a kustomization
//! (<https://kubectl.docs.kubernetes.io/references/kustomize/kustomization/configmapgenerator/>).
//!
//! Kustomize appends a hash to each name, and changes all references to match. Leaving out both has the same effect.

use super::super::found::Found;
use super::super::input_file::InputFile;
use super::super::keys::folder_of;
use crate::words::file_name;
use serde_json::{Map, json};
use vitrine_kubernetes::manifest::fields::{items, text, texts};
use vitrine_kubernetes::manifest::{Value, read_yaml};
use vitrine_kubernetes::path::join;

/// Follows a kustomization's path, to name the manifest with its generated objects.
pub(super) const GENERATED: &str = "/generated.yaml";

/// An entry of a generator.
pub(super) struct Generator<'a> {
    /// The kind of its object.
    kind: &'static str,
    pub entry: &'a Value,
}

/// Returns the entries of a kustomization's generators.
pub(super) fn generators(root: &Value) -> impl Iterator<Item = Generator<'_>> {
    let lists = [("ConfigMap", &root["configMapGenerator"]), ("Secret", &root["secretGenerator"])];
    lists.into_iter().flat_map(|(kind, list)| items(list).iter().map(move |entry| Generator { kind, entry }))
}

/// Resolves a path from the folder of the kustomization at `origin`.
pub(super) fn resolve(origin: &str, path: &str) -> String {
    join(&format!("/{}", folder_of(origin)), path)[1..].to_owned()
}

fn without_quotes(value: &str) -> &str {
    let inside = |quote| value.strip_prefix(quote)?.strip_suffix(quote);
    inside('"').or_else(|| inside('\'')).unwrap_or(value)
}

impl Generator<'_> {
    /// Returns the key and the path of each entry in `files`.
    fn files(&self) -> Vec<(String, String)> {
        let parts = |source: &String| {
            let (key, path) = source.split_once('=').unwrap_or((file_name(source), source));
            (key.to_owned(), path.to_owned())
        };
        texts(&self.entry["files"]).iter().map(parts).collect()
    }

    fn env_files(&self) -> Vec<String> {
        let single = self.entry["env"].as_str().map(str::to_owned);
        texts(&self.entry["envs"]).into_iter().chain(single).collect()
    }

    /// Returns its object, or `None` if a file is missing or Kustomize would reject it. `origin` is the
    /// kustomization's path.
    pub fn render(&self, origin: &str, all: &[Found]) -> Option<Value> {
        let read = |path: &str| {
            let path = resolve(origin, path);
            all.iter().find(|it| it.file.path() == path)?.file.text().ok()
        };

        let mut pairs = Vec::new();
        for path in self.env_files() {
            let content = read(&path)?;
            let lines =
                content.lines().map(str::trim_start).filter(|it| !it.is_empty() && !it.starts_with('#'));
            // Unlike in a literal, quotes are part of the value here.
            pairs.extend(
                lines
                    .map(|it| it.split_once('=').unwrap_or((it, "")))
                    .map(|(key, value)| (key.to_owned(), value.to_owned())),
            );
        }
        for literal in texts(&self.entry["literals"]) {
            let (key, value) = literal.split_once('=')?;
            pairs.push((key.to_owned(), without_quotes(value).to_owned()));
        }
        for (key, path) in self.files() {
            pairs.push((key, read(&path)?));
        }

        let count = pairs.len();
        let data = Map::from_iter(pairs.into_iter().map(|(key, value)| (key, value.into())));
        if data.len() < count {
            return None;
        }

        let mut object =
            json!({"apiVersion": "v1", "kind": self.kind, "metadata": {"name": text(&self.entry["name"])}});
        object[if self.kind == "Secret" { "stringData" } else { "data" }] = data.into();
        if self.entry["namespace"].is_string() {
            object["metadata"]["namespace"] = self.entry["namespace"].clone();
        }
        Some(object)
    }
}

impl InputFile {
    /// Returns the paths of the files that its generators read, if it is a kustomization.
    pub fn generator_inputs(&self) -> Vec<String> {
        if !file_name(self.path()).starts_with("kustomization.") {
            return Vec::new();
        }
        let roots = read_yaml(&self.text().unwrap_or_default()).unwrap_or_default();
        let inputs = |it: Generator<'_>| it.files().into_iter().map(|(_, path)| path).chain(it.env_files());
        roots.iter().flat_map(generators).flat_map(inputs).map(|path| resolve(self.path(), &path)).collect()
    }
}

/// Returns the paths of the files that the rendered kustomizations have read.
pub(super) fn rendered_inputs(all: &[Found]) -> Vec<String> {
    let rendered = Vec::from_iter(all.iter().filter_map(|it| it.file.path().strip_suffix(GENERATED)));
    all.iter()
        .filter(|it| rendered.contains(&it.file.path()))
        .flat_map(|it| it.file.generator_inputs())
        .collect()
}

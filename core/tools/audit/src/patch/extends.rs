//! Declares a new named volume in the Compose files that extend a patched service. Such a file inherits the
//! service's mounts, but not the top-level `volumes`, and would otherwise become invalid
//! (<https://docs.docker.com/reference/compose-file/services/#extends>).

use super::sources::{Sources, Texts};
use serde_json::{Value, json};
use vitrine_collections::OrdMap;
use vitrine_failures::remedy::fields::field;
use vitrine_failures::remedy::text::yaml;
use vitrine_kubernetes::path::join;

/// How many `extends` are followed.
pub const EXTENDS_MAX: usize = 16;

/// A named volume that a patch mounts in a service.
pub struct NewVolume {
    pub file: String,
    pub service: String,
    pub name: String,
}

/// Declares a volume in the form that the file's other volumes have.
pub fn declare(root: &mut Value, name: &str) -> Option<()> {
    let declared = field(root, "volumes");
    let has_braces = declared.as_object().is_some_and(|all| all.values().any(|it| *it == json!({})));
    (declared.is_null() || declared.is_object())
        .then(|| declared[name] = if has_braces { json!({}) } else { Value::Null })
}

impl NewVolume {
    /// Returns whether a service gets this volume through `extends`. The keys of `roots` are normalized paths.
    fn is_inherited(&self, roots: &OrdMap<String, Value>, file: &str, service: &str) -> bool {
        let chain = std::iter::successors(Some((join("/", file), service)), |(file, service)| {
            let extends = &roots.get(file)?["services"][*service]["extends"];
            let base = extends["file"].as_str().map_or(file.clone(), |path| join(&join(file, ".."), path));
            Some((base, extends.as_str().or(extends["service"].as_str())?))
        });
        chain
            .skip(1)
            .take(EXTENDS_MAX)
            .any(|(file, service)| file == join("/", &self.file) && service == self.service)
    }

    /// Declares the volume in each file that inherits it. Returns `None` if several services there would
    /// share it, or if the name is taken.
    pub fn declare_in_extenders(&self, sources: &Sources, texts: &mut Texts) -> Option<()> {
        let read = |path: &String| Some((join("/", path), yaml::read(&sources.text(path))?));
        let roots = OrdMap::from_iter(sources.extenders.iter().filter_map(read));
        for path in sources.extenders.iter().filter(|path| **path != self.file) {
            let text = texts.get(path).cloned().unwrap_or_else(|| sources.text(path));
            let Some(mut root) = yaml::read(&text) else { continue };
            let services = root["services"].as_object().into_iter().flat_map(|all| all.keys());
            match services.filter(|service| self.is_inherited(&roots, path, service)).count() {
                0 => continue,
                1 if root["volumes"].get(&self.name).is_none() => declare(&mut root, &self.name)?,
                _ => return None,
            }
            texts.insert(path.clone(), yaml::with_root(&text, &root)?);
        }
        Some(())
    }
}

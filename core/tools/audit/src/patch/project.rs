//! Compose files, configuration files and scripts, while they are edited.
//!
//! To turn a fix into a patch, create a `Project`, `apply` each edit, and call `finish` for the new texts.
//! Compose files are edited as parsed values, called *roots*, and written back in their original formatting.
//! A method returns `None` if the files cannot express its change.

use super::extends::{EXTENDS_MAX, NewVolume};
use super::sources::{Origin, Sources, Texts};
use vitrine_core::sim::World;
use vitrine_failures::remedy::compose_change::Change;
use vitrine_failures::remedy::default_user;
use vitrine_failures::remedy::edit::Edit;
use vitrine_failures::remedy::text::{lines, yaml};
use vitrine_kubernetes::manifest::Value;
use vitrine_kubernetes::manifest::fields::items;
use vitrine_report::NodeId;

/// A working copy of a setup's files.
pub struct Project<'a> {
    pub sources: &'a Sources,
    pub world: &'a World,
    /// The content of each of [`Sources::definitions`], with its aliases expanded.
    pub roots: Vec<Value>,
    /// The other files.
    pub texts: Texts,
    /// The volumes that edits have added. `finish` also declares them in the files that inherit them.
    pub new_volumes: Vec<NewVolume>,
}

/// Returns all strings in a value, at any depth.
fn strings(value: &mut Value) -> Vec<&mut String> {
    match value {
        Value::String(text) => vec![text],
        Value::Array(all) => all.iter_mut().flat_map(strings).collect(),
        Value::Object(map) => map.values_mut().flat_map(strings).collect(),
        _ => Vec::new(),
    }
}

/// Copies into each `x-` fragment the changes that all its users share. If three services merge the same
/// anchor, the patch then edits the anchor once instead of overriding it three times.
fn with_shared_changes(old: &Value, new: &Value) -> Option<Value> {
    let services = old["services"].as_object()?.iter().map(|(name, it)| (it, &new["services"][name]));
    let mut pairs: Vec<(&Value, &Value)> = services.collect();
    for (old, new) in pairs.clone() {
        pairs.extend(old.as_object()?.iter().map(|(key, it)| (it, &new[key])));
    }

    // Parsing has expanded the aliases. So a service or key counts as a user if it has the fragment's
    // content.
    let mut result = new.clone();
    for (_, fragment) in result.as_object_mut()?.iter_mut().filter(|it| it.0.starts_with("x-")) {
        let uses = |user: &Value| match fragment.as_object() {
            Some(map) => !map.is_empty() && map.iter().all(|(key, value)| user.get(key) == Some(value)),
            None => user == &*fragment,
        };
        let users: Vec<_> = pairs.iter().filter(|it| uses(it.0)).collect();
        match users.first().map(|it| it.1) {
            Some(Value::Object(first)) if fragment.is_object() => {
                for (key, value) in first {
                    if users.iter().all(|(old, new)| old[key] == fragment[key] && new[key] == *value) {
                        fragment[key] = value.clone();
                    }
                }
            }
            Some(first) if users.iter().all(|it| it.1 == first) => fragment.clone_from(first),
            _ => {}
        }
    }
    Some(result)
}

impl<'a> Project<'a> {
    pub fn new(sources: &'a Sources, world: &'a World) -> Project<'a> {
        let roots =
            sources.definitions.iter().map(|path| yaml::read(&sources.text(path)).unwrap_or_default());
        let files = sources.origins.iter().flat_map(|it| &it.files);
        Project {
            sources,
            world,
            roots: roots.collect(),
            new_volumes: Vec::new(),
            texts: files.map(|it| (it.clone(), sources.text(it))).collect(),
        }
    }

    pub fn origin(&self, node: NodeId) -> Option<&'a Origin> {
        self.sources.origin(self.world.name_of_host(node))
    }

    /// Returns a node's image, or an empty string if it has none.
    pub fn image(&self, node: NodeId) -> &str {
        self.world.spec(node).container.image.as_deref().unwrap_or_default()
    }

    /// Returns the index in `roots` and the name of the service that sets a key for a node, following
    /// `extends`. If none sets it, returns the service that defines the node.
    pub fn owner(&self, node: NodeId, key: &str) -> Option<(usize, String)> {
        let service_name = self.origin(node)?.service.as_deref()?;
        let last_root_with =
            |name: &str, key: &str| self.roots.iter().rposition(|it| !it["services"][name][key].is_null());
        let chain = std::iter::successors(Some(service_name), |&name| {
            let extends = &self.roots[last_root_with(name, "extends")?]["services"][name]["extends"];
            extends.as_str().or(extends["service"].as_str())
        });
        // Each server needs its own volume, so a volume is never added to an extended service.
        let mut chain = chain.take(if key == "volumes" { 1 } else { EXTENDS_MAX });
        let found = chain.find_map(|name| Some((last_root_with(name, key)?, name.to_owned())));
        found.or_else(|| {
            Some((
                self.roots.iter().position(|it| it["services"][service_name].is_object())?,
                service_name.into(),
            ))
        })
    }

    /// Returns the service in which a key has to change.
    pub fn service(&mut self, node: NodeId, key: &str) -> Option<&mut Value> {
        let (root, name) = self.owner(node, key)?;
        Some(&mut self.roots[root]["services"][name])
    }

    /// Returns the value of a service key, such as `command`, for a node.
    pub fn get(&mut self, node: NodeId, key: &str) -> Option<&mut Value> {
        self.service(node, key)?.get_mut(key)
    }

    pub fn set(&mut self, node: NodeId, key: &str, value: Value) -> Option<()> {
        self.service(node, key).map(|service| service[key] = value)
    }

    /// Edits the lines of a node's commands, variables, inline configs and files. Returns `None` if none fits.
    pub fn edit_lines(&mut self, node: NodeId, edit: lines::LineEdit) -> Option<()> {
        let mut has_applied = false;
        for key in ["command", "entrypoint", "environment"] {
            for text in self.get(node, key).into_iter().flat_map(strings) {
                has_applied |= lines::edit("", text, edit);
            }
        }
        for used in items(&self.get(node, "configs").cloned().unwrap_or_default()) {
            let pointer = format!("/configs/{}/content", used.as_str().or(used["source"].as_str())?);
            for text in self.roots.iter_mut().filter_map(|it| it.pointer_mut(&pointer)).flat_map(strings) {
                has_applied |= lines::edit("", text, edit);
            }
        }
        for path in &self.origin(node)?.files {
            has_applied |= lines::edit(path.rsplit('/').next()?, self.texts.get_mut(path)?, edit);
        }
        has_applied.then_some(())
    }

    /// Makes an edit in the first place that can hold it, starting at index `first` of `place::PLACES`.
    /// Returns the index that it used.
    pub fn apply(&mut self, edit: &Edit, first: usize) -> Option<usize> {
        let mut places = super::place::PLACES.into_iter().enumerate().skip(first);
        match *edit {
            Edit::Set { node, directive, ref value } => {
                places.find_map(|(at, place)| self.set_directive(node, place, directive, value).map(|()| at))
            }
            Edit::SentinelSet { node, ref group, option, ref value } => places.find_map(|(at, place)| {
                self.set_sentinel_option(node, place, group, option, value).map(|()| at)
            }),
            _ if first > 0 => None,
            Edit::PermitReplay { node } => self.edit_lines(node, &default_user::with_permissions).map(|()| 0),
            Edit::Compose { node, change: Change::Exec } => {
                // An earlier node may have changed a shared script.
                self.edit_lines(node, &lines::with_exec);
                Some(0)
            }
            Edit::Compose { node, change: Change::Volume } => self.add_volume(node).map(|()| 0),
            Edit::Compose { node, change: Change::MountPath } => self.correct_mount(node).map(|()| 0),
            Edit::Machine { node, ref change } => self.change_machine(node, change).map(|()| 0),
            _ => None,
        }
    }

    /// Returns the texts of the files that may have changed.
    pub fn finish(mut self) -> Option<Texts> {
        for (path, new) in self.sources.definitions.iter().zip(&self.roots) {
            let text = self.sources.text(path);
            if let Some(old) = yaml::read(&text).filter(|old| old != new) {
                let shared = with_shared_changes(&old, new).and_then(|new| yaml::with_root(&text, &new));
                self.texts.insert(path.clone(), shared.or_else(|| yaml::with_root(&text, new))?);
            }
        }
        for volume in &self.new_volumes {
            volume.declare_in_extenders(self.sources, &mut self.texts)?;
        }
        Some(self.texts)
    }
}

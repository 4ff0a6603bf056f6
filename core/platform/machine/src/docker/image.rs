//! Finds out what a new container runs.
//!
//! An image's scripts are interpreted by the container model of `vitrine_kubernetes`, which pods and Compose files
//! use too. To reach it, a definition is translated into a Compose file with one service, and that goes through
//! the importer for the user's own files.

use super::definition::Definition;
use serde_json::json;
use vitrine_collections::OrdSet;
use vitrine_core::sim::model::{Mount, MountSource, NodeSpec};
use vitrine_import::incoming::{InputFile, Offer, recognise};
use vitrine_import::path::file_name;
use vitrine_kubernetes::image::{ENTRY_POINTS, Family, Image, is_server_argument};

/// What runs when a container starts.
pub enum EntryPoint {
    /// This command line, which the image passes on unchanged.
    Command(Vec<String>),
    /// The image's own scripts. [`Definition::server`] runs them.
    Scripts,
    /// The image has neither a server nor a known system.
    Unknown,
}

/// What a new container finds on its host.
pub struct Surroundings<'a> {
    /// Returns the text files at or below a path of the host, each with the rest of its path.
    pub texts_at: &'a dyn Fn(&str) -> Vec<(String, String)>,
    /// The host names of the other containers.
    pub host_names: OrdSet<String>,
}

/// Why the model cannot tell which server a container starts.
#[derive(Debug, thiserror::Error)]
#[error("The new container is not simulated. {0}")]
pub struct ImageError(String);

impl Definition {
    /// Returns what its image does with its command line.
    pub fn entry_point(&self) -> EntryPoint {
        let image = Image::of(&self.image);
        let words = self.words();
        let program = words.first().filter(|first| !is_server_argument(first));
        let is_script = |word: &String| {
            word.split_whitespace()
                .map(file_name)
                .any(|name| ENTRY_POINTS.contains(&name) || name == "redis-stack-server")
        };

        match (image.family(), program) {
            (Family::Other, _) if !image.is_base() => EntryPoint::Unknown,
            (Family::Other, None) => EntryPoint::Command(vec!["sh".into()]),
            (Family::Official, None) if !self.variables.contains_key("VALKEY_EXTRA_FLAGS") => {
                let server = if image.is_valkey() { "valkey-server" } else { "redis-server" };
                EntryPoint::Command([vec![server.to_owned()], words].concat())
            }
            (Family::Official | Family::Other, Some(_)) => EntryPoint::Command(words),
            (_, Some(_)) if !words.iter().any(is_script) => EntryPoint::Command(words),
            _ => EntryPoint::Scripts,
        }
    }

    /// Runs it in the container model, and returns the server that it starts. If the real container would fail,
    /// the result has a `start_failure`.
    pub fn server(&self, surroundings: &Surroundings<'_>) -> Result<NodeSpec, ImageError> {
        let (offers, problems) = recognise(self.compose_project(surroundings)).offers();
        let Some(Offer::Servers(servers)) = offers.first() else {
            return Err(ImageError(problems.first().map(ToString::to_string).unwrap_or_default()));
        };
        let mut nodes =
            servers.build(1).map_err(|why| ImageError(why.to_string()))?.finish().deployment.nodes;
        let spec = nodes.pop().filter(|it| nodes.is_empty() && it.container.data_dir.is_some());
        let mut spec = spec.ok_or_else(|| ImageError("It must run exactly one server.".into()))?;

        // A gap is a feature that the importer cannot simulate. It does not matter if the container is
        // certain to fail at its start.
        let fails_anyway = spec.container.start_failure.is_some() && servers.missing.is_empty();
        if let Some(gap) = servers.gaps().open.first()
            && !fails_anyway
        {
            return Err(ImageError(gap.to_string()));
        }

        spec.container.mounts.retain(|own| self.mounts.iter().all(|it| it.target != own.target));
        spec.container.mounts.extend_from_slice(&self.mounts);
        spec.container.name = Some(self.name.clone());
        spec.container.file = None;
        Ok(spec)
    }

    /// Returns the files of an equivalent Compose project.
    fn compose_project(&self, surroundings: &Surroundings<'_>) -> Vec<InputFile> {
        let mut files = Vec::new();
        let mut volumes = Vec::new();
        let mut declared = json!({});

        // Give each mount a source in that project: a host path with its known files, or a volume.
        for (at, Mount { target, source, is_read_only }) in self.mounts.iter().enumerate() {
            let mut compose_source = format!("mount{at}");
            if let MountSource::Host(path) = source {
                let folder = format!("{compose_source}/{}", file_name(path));
                let texts = (surroundings.texts_at)(path).into_iter();
                files.extend(texts.map(|(rest, text)| InputFile::new(&format!("{folder}{rest}"), text)));
                compose_source = format!("./{folder}");
            } else {
                declared[&compose_source] = json!({"external": true});
            }
            volumes.push(format!("{compose_source}:{target}:{}", if *is_read_only { "ro" } else { "rw" }));
        }

        let variables = self.variables.iter().map(|(name, value)| format!("{name}={value}"));
        let mut service = json!({
            "image": self.image,
            "volumes": volumes,
            "ports": self.ports,
            "environment": Vec::from_iter(variables),
            "external_links": Vec::from_iter(surroundings.host_names.iter().filter(|it| **it != self.name)),
        });
        let settings = [
            ("restart", &self.restart),
            ("mem_limit", &self.memory),
            ("working_dir", &self.folder),
            ("user", &self.user),
        ];
        for (key, value) in settings.into_iter().filter(|(_, value)| !value.is_empty()) {
            service[key] = json!(value);
        }
        if let Some(program) = &self.entrypoint {
            service["entrypoint"] = json!(Vec::from_iter(Some(program).filter(|it| !it.is_empty())));
        }
        if !self.args.is_empty() {
            service["command"] = json!(self.args);
        }

        // Escape `$` for Compose, because the shell has already expanded the variables.
        let service = service.to_string().replace('$', "$$");
        let text = format!("name: run\nservices:\n  {}: {service}\nvolumes: {declared}\n", json!(self.name));
        files.push(InputFile::new("compose.yaml", text));
        files
    }
}

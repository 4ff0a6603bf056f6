//! Resolves files in Compose's order: variables, `include`, `extends`, the merge with earlier files, and the schema
//! (compose-go, loader/loader.go).
//!
//! Paths in other files are rewritten, so that all of them start at the folder of the first file.

use super::super::input_file::InputFile;
use super::super::keys::folder_of;
use super::super::note::Problem;
use super::super::section::Section;
use super::super::servers::Missing;
use super::annotations::{INTERPOLATED, SAMPLE, UNSET, UNSET_ARGUMENTS, UNSET_RESTART};
use super::documents::{documents, named};
use super::env_file::EnvFiles;
use super::formats::split_mount;
use super::merge::{self, merge};
use super::name_hints::mentions_redis;
use super::paths::{self, Files};
use super::private_env::without_empty_default;
use super::rejection::{Rejections, child, shown};
use super::schema;
use super::variables::Variables;
use super::yaml::Yaml;
use crate::words;
use vitrine_collections::{OrdMap, OrdSet};
use vitrine_kubernetes::manifest::YAML_VALUES_MAX;

/// How deep files may include one another.
const DEPTH_MAX: usize = 16;
/// The fixed size charged per service, which limits a project to 5,000 services.
const SERVICE_SIZE: usize = YAML_VALUES_MAX / 2500;
/// The fixed size charged per file, which limits a project to 1,000 files.
const FILE_SIZE: usize = YAML_VALUES_MAX / 500;
/// The parts of a service that decide what its server does.
const DECISIVE: [&str; 7] = ["image", "build", "command", "entrypoint", "environment", "env_file", "volumes"];

/// Services that can be extended, by file and name. The file that is being resolved has an empty path.
type Bases = OrdMap<String, OrdMap<String, Yaml>>;

/// Returns a name as Compose normalizes it.
pub(super) fn project_name(name: &str) -> String {
    let kept = name.replace(|c: char| !c.is_ascii_alphanumeric() && !"_-".contains(c), "");
    kept.trim_start_matches(['_', '-']).to_ascii_lowercase()
}

/// Loads and merges the Compose files of one project.
pub(super) struct Loader<'a> {
    files: &'a Files<'a>,
    /// The files that are being included, the outermost first.
    including: Vec<&'a str>,
    /// Compose files that are named and were not provided.
    missing_files: Vec<String>,
    /// The files that `extends` has read.
    pub extended_files: Vec<String>,
    pub rejections: Rejections,
    /// The files that were merged. Each comes before those that it overrides.
    pub definitions: Vec<Section>,
    /// The size of everything so far, see [`Yaml::size`].
    size: usize,
}

impl<'a> Loader<'a> {
    pub fn new(files: &'a Files<'a>) -> Loader<'a> {
        Loader {
            files,
            including: vec![files.from],
            missing_files: Vec::new(),
            extended_files: Vec::new(),
            rejections: Rejections::default(),
            definitions: Vec::new(),
            size: 0,
        }
    }

    /// Returns one entry for all missing Compose files, or none. It prefers to name a file that mentions
    /// Redis.
    pub fn missing(&self) -> Vec<Missing> {
        let Some(path) =
            self.missing_files.iter().find(|path| mentions_redis(path)).or(self.missing_files.first())
        else {
            return Vec::new();
        };
        let instead = match self.missing_files.len() as u64 - 1 {
            0 => "Drop it too. Otherwise Vitrine will continue without the services in it.".to_owned(),
            n => format!(
                "Drop the whole folder, or continue without the services in it and in {}.",
                words::ungrouped_count(n, "other file", "other files")
            ),
        };
        vec![Missing::file(path, self.files.from, &instead, &self.definitions)]
    }

    /// Looks up a Compose file, and records it as read or as missing.
    pub fn find(&mut self, path: &str) -> Option<&'a InputFile> {
        let is_other = |file: &&InputFile| !self.including.contains(&file.path());
        let file = self.files.at(path).or_else(|| self.files.find(path).filter(is_other));
        match file {
            Some(file) if file.path() == self.files.from => {}
            Some(file) => drop(self.files.text(file)),
            None if self.missing_files.iter().any(|known| known == path) => {}
            None => self.missing_files.push(path.to_owned()),
        }
        file
    }

    /// Adds to the project's size, and fails if the project is too large or nested too deeply.
    fn charge_size(&mut self, size: usize) -> Result<(), Problem> {
        self.size += size;
        if self.size > 2 * YAML_VALUES_MAX || self.including.len() > DEPTH_MAX {
            let why =
                "Its services are too many or too large to open. Drop a file with only those that run Redis.";
            return Err(Problem::Text { why: why.into() });
        }
        Ok(())
    }

    /// Sets the project's name to the last `name` in its files, which Compose resolves before anything else.
    pub fn read_name(&mut self, files: &[&InputFile], variables: &mut Variables) {
        // `add` reports the mistakes in these files.
        let roots =
            files.iter().flat_map(|file| documents(file, &mut Rejections::default()).unwrap_or_default());
        let Some(root) = roots.rev().find(|root| root.has("name")) else { return };

        // The folder's name is only a fallback, so `${COMPOSE_PROJECT_NAME:-shop}` must not find it.
        variables.project_name.clear();
        variables.project_name = project_name(&variables.fill(root.get("name").text()));
        variables.report("name", &mut self.rejections);
    }

    /// Merges a file, whose paths start at `folder`, into `root`.
    ///
    /// # Errors
    /// A file is not YAML, or the project is too large.
    pub fn add(
        &mut self,
        mut root: Yaml,
        file: &InputFile,
        folder: &str,
        variables: &mut Variables,
    ) -> Result<Yaml, Problem> {
        for mut own in self.read(file, folder, variables)? {
            let mut includes = Yaml::Map(vec![("include".into(), own.remove("include"))]);
            includes.settle();
            schema::check(&mut includes, "project", "", &mut self.rejections);
            let mut included = Yaml::Null;
            for entry in includes.get("include").items() {
                included = merge(included, self.include(entry, folder, variables)?, "");
            }
            own = merge(included, own, "");
            if let Some(services @ Yaml::Null) = own.get_mut("services") {
                schema::check(services, "@service", "services", &mut self.rejections);
            }

            let mut bases = Bases::new();
            bases.insert(String::new(), own.get("services").entries().iter().cloned().collect());
            for (name, service) in own.get_mut("services").into_iter().flat_map(Yaml::entries_mut) {
                *service = self.extended(name, folder, &mut bases, variables)?;
            }

            root = merge(root, own, "");
            root.settle();
            merge::deduplicate(&mut root, "");
            schema::check(&mut root, "project", "", &mut self.rejections);
        }
        self.definitions.insert(0, Section::of(file));
        Ok(root)
    }

    /// Returns the documents of a file, with variables and paths resolved.
    fn read(
        &mut self,
        file: &InputFile,
        folder: &str,
        variables: &mut Variables,
    ) -> Result<Vec<Yaml>, Problem> {
        let mut all = documents(file, &mut self.rejections)?;
        for root in &mut all {
            self.charge_size(FILE_SIZE + root.size())?;
            for (section, value) in root.entries_mut() {
                if section == "services" {
                    for (name, service) in value.entries_mut() {
                        self.interpolate_service(name, service, variables);
                        rebase_paths(service, folder);
                    }
                    continue;
                }
                variables.interpolate(value, &shown(section), &mut self.rejections);
                let paths = value.entries_mut().iter_mut().filter_map(|(_, it)| it.get_mut("file"));
                paths.for_each(|path| path.change_texts(&mut |path| rebased_path(folder, path)));
            }
        }

        if variables.is_over_limit {
            let why = "Its variables are too long or too deeply nested to open. Drop a file with only the services that run Redis.";
            return Err(Problem::Text { why: why.into() });
        }
        Ok(all)
    }

    /// Substitutes the variables in a service. Records what was unset or guessed in extra keys, such as
    /// `UNSET`, so that it survives merges and `extends`.
    fn interpolate_service(&mut self, name: &str, service: &mut Yaml, variables: &mut Variables) {
        let place = child("services", name);
        let mut unset = Vec::new();
        let mut has_variables = false;
        let mut arguments = Vec::new();
        let mut restart = Vec::new();
        let interpolated = interpolated_values(service);
        for (key, value) in service.entries_mut() {
            let written = (variables.sample.is_some() && key != "ports").then(|| value.clone());
            if matches!(key.as_str(), "command" | "entrypoint" | "environment") {
                value.change_texts(&mut without_empty_default);
            }
            let names = variables.interpolate(value, &child(&place, key), &mut self.rejections);
            has_variables |= written.is_some_and(|it| it != *value || key == "env_file");
            if key == "command" || key == "entrypoint" {
                arguments.extend(names.iter().cloned().map(Yaml::Text));
            } else if key == "restart" {
                restart.extend(names.iter().cloned().map(Yaml::Text));
            }
            unset.extend(names.into_iter().filter(|_| DECISIVE.contains(&key.as_str())).map(Yaml::Text));
        }

        if let Yaml::Map(entries) = service {
            entries.push((UNSET.to_owned(), Yaml::List(unset)));
            if !interpolated.is_empty() {
                entries.push((INTERPOLATED.to_owned(), Yaml::Map(interpolated)));
            }
            if !restart.is_empty() {
                entries.push((UNSET_RESTART.to_owned(), Yaml::List(restart)));
            }
            if !arguments.is_empty() {
                entries.push((UNSET_ARGUMENTS.to_owned(), Yaml::List(arguments)));
            }
            entries.extend(
                variables.sample.filter(|_| has_variables).map(|it| (SAMPLE.into(), Yaml::Text(it.into()))),
            );
        }
    }

    /// Loads an entry of `include`, whose paths start at the folder `outer`. It has its own project folder
    /// and .env file, but the including project's variables take precedence.
    fn include(&mut self, entry: &Yaml, outer: &str, variables: &Variables) -> Result<Yaml, Problem> {
        let listed = if entry.text().is_empty() { entry.get("path") } else { entry };
        let listed: Vec<String> = listed.names().into_iter().map(|path| paths::join(outer, path)).collect();
        let folder = match entry.get("project_directory").text() {
            "" => listed.first().map_or("", |path| folder_of(path)).to_owned(),
            folder => paths::join(outer, folder),
        };

        let mut sources = Vec::new();
        for path in entry.get("env_file").names().iter().map(|path| paths::join(outer, path)) {
            match self.files.find(&path) {
                Some(file) => sources.push(file),
                None => {
                    self.rejections.add_conditional("include", &format!("{path} is missing. Drop it too"))
                }
            }
        }
        sources.extend(self.files.at(&paths::join(&folder, ".env")).filter(|_| !entry.has("env_file")));
        let mut env = EnvFiles::new(variables.clone());
        for file in sources {
            env.read(file.path(), &self.files.text(file).unwrap_or_default(), &mut self.rejections);
        }

        let mut all = Yaml::Null;
        let mut variables = env.into_variables();
        for path in &listed {
            let Some(file) = self.find(path) else {
                self.charge_size(FILE_SIZE)?;
                continue;
            };
            if self.including.contains(&file.path()) {
                self.rejections
                    .add("include", &format!("{path} includes itself. Remove an entry of that cycle"));
                continue;
            }
            self.including.push(file.path());
            all = self.add(all, file, &folder, &mut variables).map_err(|it| named(file, &it))?;
            self.including.pop();
        }

        // In a list, a name without a value sees the included project's variables. In a map it does not.
        for (_, service) in all.get_mut("services").into_iter().flat_map(Yaml::entries_mut) {
            for line in service.get_mut("environment").into_iter().flat_map(Yaml::items_mut) {
                if let Some(value) = variables.get(line.text()).filter(|_| !line.text().is_empty()) {
                    *line = Yaml::Text(format!("{}={value}", line.text()));
                    self.charge_size(line.size())?;
                }
            }
        }
        Ok(all)
    }

    /// Returns a service merged onto all services that it extends.
    fn extended(
        &mut self,
        name: &str,
        folder: &str,
        bases: &mut Bases,
        variables: &mut Variables,
    ) -> Result<Yaml, Problem> {
        let place = child(&child("services", name), "extends");
        let mut path = String::new();
        let mut name = name.to_owned();
        let mut chain = Vec::new();
        let mut seen = OrdSet::new();

        // Follow `extends` down to the base service.
        loop {
            let Some(service) = bases.get(&path).and_then(|services| services.get(&name)) else {
                // A file that is missing may define it.
                if self.missing_files.is_empty() {
                    let why =
                        format!("there is no service `{}`. Correct the name or the `file`", shown(&name));
                    self.rejections.add_for(&name, &place, &why);
                }
                break;
            };
            if !seen.insert((path.clone(), name)) {
                self.rejections
                    .add(&place, "the services extend one another in a cycle. Remove one `extends`");
                break;
            }

            self.charge_size(SERVICE_SIZE + service.size())?;
            let mut service = service.clone();
            // An empty key stays, for the schema to reject.
            let mut extends = if service.has("extends") { service.remove("extends") } else { Yaml::Null };
            extends.settle();
            chain.push((service, path.is_empty() && extends.has("file")));
            if extends == Yaml::Null {
                break;
            }

            schema::check(&mut extends, "extends", &place, &mut self.rejections);
            name = extends.text_or("service").to_owned();
            if extends.has("file") {
                path = paths::join(
                    if path.is_empty() { folder } else { folder_of(&path) },
                    extends.get("file").text(),
                );
            }
            if !bases.contains_key(&path) {
                let Some(file) = self.find(&path) else { break };
                self.definitions.push(Section::of(file));
                self.extended_files.push(file.path().to_owned());
                let all = self.read(file, folder_of(&path), variables).map_err(|it| named(file, &it))?;
                let mut root = all.into_iter().fold(Yaml::Null, |all, next| merge(all, next, ""));
                merge::deduplicate(&mut root, "");
                bases.insert(path.clone(), root.get("services").entries().iter().cloned().collect());
            }
        }

        // Merge from the base upwards.
        let mut base = Yaml::Null;
        while let Some((over, extends_file)) = chain.pop() {
            base.settle();
            if extends_file {
                chain
                    .iter()
                    .map(|it| &it.0)
                    .chain([&over])
                    .for_each(|it| merge::remove_repeated_mounts(&mut base, it));
            }
            base = merge(base, over, merge::SERVICE);
        }
        Ok(base)
    }
}

/// Returns the entries of a service's `environment`, and its command, that take values from the project's variables.
fn interpolated_values(service: &Yaml) -> Vec<(String, Yaml)> {
    // A name without a value is passed through.
    let pairs = service.get("environment").untagged().pairs().into_iter();
    let variables =
        pairs.map(|(name, value)| (name, value.map_or_else(|| format!("${name}"), str::to_owned)));
    let commands = ["command", "entrypoint"].map(|key| (key, service.get(key).untagged().names().join(" ")));
    let all = variables.chain(commands).filter(|(_, text)| text.contains('$'));
    all.map(|(name, text)| (name.to_owned(), Yaml::Text(text))).collect()
}

/// Rewrites a path relative to `folder` as one relative to the project's first file.
fn rebased_path(folder: &str, path: &str) -> String {
    if folder.is_empty() || paths::is_absolute(path) {
        path.to_owned()
    } else {
        format!("./{}", paths::join(folder, path))
    }
}

/// Rewrites the paths of a service whose file is in `folder`. `build` gets its long form, so that an override can add to it.
fn rebase_paths(service: &mut Yaml, folder: &str) {
    for (key, value) in service.entries_mut() {
        if key == "build" && !value.text().is_empty() {
            *value = Yaml::Map(vec![("context".into(), value.clone())]);
        }
        let inner = match key.as_str() {
            "volumes" => "source",
            "env_file" => "path",
            "build" => "context",
            _ => continue,
        };
        for item in value.items_mut() {
            let is_bind = item.get("type").text() == "bind";
            let is_short = matches!(item, Yaml::Text(_));
            let path = if is_short { Some(item) } else { item.get_mut(inner) };
            let Some(Yaml::Text(path)) = path else { continue };
            if key != "volumes" || is_bind {
                *path = rebased_path(folder, path);
            } else if is_short && path.starts_with('.') {
                let source = split_mount(path).0;
                *path = format!("{}{}", rebased_path(folder, &source), &path[source.len()..]);
            }
        }
    }
}

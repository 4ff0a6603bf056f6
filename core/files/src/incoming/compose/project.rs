//! The services of a compose file as `docker compose config` gives them: with variables, `extends`, `include` and the files that are laid over it.
//!
//! Paths in other files are rewritten, so that all of them start at the folder of the first file.

use super::super::brought::Brought;
use super::super::keys::folder_of;
use super::super::note::{Note, Problem};
use super::super::recognise::read_text;
use super::super::servers::Missing;
use super::super::words;
use super::image::mentions_redis;
use super::paths::{self, Files};
use super::service::split_mount;
use super::variables::Variables;
use super::yaml::Yaml;
use vitrine_collections::{OrdMap, OrdSet};
use vitrine_kubernetes::manifest::YAML_VALUES_MAX;

/// How far services may extend one another, and files include one another.
const DEPTH_MAX: u32 = 8;
/// How many files may be included.
const INCLUDED_MAX: usize = 500;
/// What a service counts for beside its values, so that a project has at most 5,000.
const SERVICE_SIZE: usize = YAML_VALUES_MAX / 2500;
/// Under this key a service lists the variables that it uses and that are not set.
pub(super) const UNSET: &str = "x-unset";
/// The parts of a service that decide what its server does.
const DECISIVE: [&str; 7] = ["image", "build", "command", "entrypoint", "environment", "env_file", "volumes"];
/// What projects call the file that people copy to .env.
const SAMPLES: [&str; 5] = [".env.example", ".env.sample", ".env.dist", ".env.template", "example.env"];

/// A compose file with all that belongs to it.
pub(super) struct Project {
    /// `services`, `configs`, `secrets` and `volumes`.
    pub root: Yaml,
    /// Those of its .env file.
    pub variables: Variables,
    pub missing: Vec<Missing>,
    pub notes: Vec<Note>,
}

impl Project {
    /// Reads `file`, and lays the files `over` over it.
    ///
    /// # Errors
    /// One of the files is no YAML.
    pub fn load(file: &Brought, over: &[&Brought], files: &Files<'_>) -> Result<Project, Problem> {
        let mut notes = Vec::new();
        // A browser may have taken the dot away.
        let env = files.at(".env").or(files.at("env")).or_else(|| {
            let sample = SAMPLES.iter().find_map(|name| files.at(name))?;
            let name = words::file_name(sample.path());
            notes.push(Note::Say(format!("There is no .env file, so {name} is read instead.")));
            Some(sample)
        });
        let env = env.and_then(|file| files.text(file)).unwrap_or_default();
        let variables = Variables::new(Variables::default().parse_env(&env));
        let mut loader = Loader::new(files);
        let mut root = loader.file(file, "", &variables, 0)?;
        for other in over {
            root = root.with(&loader.file(other, "", &variables, 0).map_err(|it| named(other, &it))?);
        }
        root.settle();
        if !loader.required.is_empty() {
            let names = words::list(&loader.required.iter().collect::<Vec<_>>());
            notes.push(Note::Say(format!(
                "Docker does not start without a value for {names} in the .env file."
            )));
        }
        Ok(Project { root, variables, missing: loader.missing(), notes })
    }
}

/// A problem with the name of its file.
pub(super) fn named(file: &Brought, problem: &Problem) -> Problem {
    Problem::Text { why: format!("{}: {problem}", file.path()) }
}

/// The YAML of a compose file, with its services under `services`.
///
/// # Errors
/// It is no YAML.
pub(super) fn parse(file: &Brought) -> Result<Yaml, Problem> {
    // Web pages have spaces that only look like one.
    let text = read_text(file)?.0.replace('\u{a0}', " ");
    let root = Yaml::parse(block_in_notes(&text).unwrap_or(&text))?;
    if root.get("services") != &Yaml::Null || root.get("include") != &Yaml::Null {
        return Ok(root);
    }
    if root.names().contains(&"services") && root.names().contains(&"image") {
        let why = "The lines under `services:` are not indented. Docker cannot read this file either.";
        return Err(Problem::Text { why: why.into() });
    }
    // The first version of the format had the services at the top.
    let is_service =
        |(_, it): &&(String, Yaml)| it.get("image") != &Yaml::Null || it.get("build") != &Yaml::Null;
    let services = root.entries().iter().filter(is_service).cloned().collect();
    Ok(Yaml::Map(vec![("services".into(), Yaml::Map(services))]))
}

/// The services in notes that are written in Markdown, with files in blocks between others.
fn block_in_notes(text: &str) -> Option<&str> {
    let first = if text.starts_with("```") { 0 } else { 1 };
    let mut blocks = text.split("\n```").skip(first).step_by(2);
    let block = blocks.find(|block| block.contains("\nservices:"))?;
    // Behind the fence stands the language.
    Some(block.split_once('\n')?.1)
}

struct Loader<'a> {
    files: &'a Files<'a>,
    /// The files that services extend, as they are written.
    bases: OrdMap<String, Yaml>,
    included: OrdSet<String>,
    /// Compose files that are named and were not brought.
    lacking: Vec<String>,
    required: OrdSet<String>,
    /// The size of all services so far, see [`Yaml::size`].
    size: usize,
}

impl<'a> Loader<'a> {
    fn new(files: &'a Files<'a>) -> Loader<'a> {
        let included = [files.from.to_owned()].into();
        Loader {
            files,
            bases: OrdMap::new(),
            included,
            lacking: Vec::new(),
            required: OrdSet::new(),
            size: 0,
        }
    }

    /// One sentence for all compose files that are missing.
    fn missing(&self) -> Vec<Missing> {
        let Some(path) = self.lacking.iter().find(|path| mentions_redis(path)).or(self.lacking.first())
        else {
            return Vec::new();
        };
        let instead = match self.lacking.len() as u64 - 1 {
            0 => "Drop it too, or continue without the services in it.".to_owned(),
            n => format!(
                "Drop the whole folder, or continue without the services in it and in {}.",
                words::count(n, "other file", "other files")
            ),
        };
        vec![Missing { path: path.clone(), server: self.files.from.to_owned(), instead }]
    }

    fn find(&mut self, path: &str) -> Option<&'a Brought> {
        let is_other = |file: &&Brought| file.path() != self.files.from;
        let file = self.files.at(path).or_else(|| self.files.find(path).filter(is_other));
        match file {
            Some(file) => drop(self.files.text(file)),
            None if self.lacking.iter().any(|known| known == path) => {}
            None => self.lacking.push(path.to_owned()),
        }
        file
    }

    /// A file whose paths start at `folder`, with what it includes.
    fn file(
        &mut self,
        file: &Brought,
        folder: &str,
        variables: &Variables,
        depth: u32,
    ) -> Result<Yaml, Problem> {
        let written = parse(file)?;
        let mut variables = variables.clone();
        let mut services = Vec::new();
        for name in written.get("services").names() {
            services.push((name.to_owned(), self.service(&written, name, folder, &mut variables, 0)?));
        }
        let mut root = vec![("services".to_owned(), Yaml::Map(services))];
        for section in ["configs", "secrets", "volumes"] {
            let mut declared = written.get(section).clone();
            declared.change_texts(&mut |text| variables.fill(text));
            let paths = declared.entries_mut().iter_mut().filter_map(|(_, it)| it.get_mut("file"));
            paths.for_each(|path| path.change_texts(&mut |path| moved(folder, path)));
            root.push((section.to_owned(), declared));
        }
        let mut includes = written.get("include").clone();
        includes.change_texts(&mut |text| variables.fill(text));
        self.required.extend(std::mem::take(&mut variables.required));
        let mut all = Yaml::Null;
        for include in includes.items().into_iter().filter(|_| depth < DEPTH_MAX) {
            all = all.with(&self.include(include, folder, &variables, depth)?);
        }
        Ok(all.with(&Yaml::Map(root)))
    }

    /// An entry of `include`. It has a folder and an .env file of its own; the outer variables come first.
    fn include(
        &mut self,
        entry: &Yaml,
        outer: &str,
        variables: &Variables,
        depth: u32,
    ) -> Result<Yaml, Problem> {
        let listed = if entry.text().is_empty() { entry.get("path") } else { entry };
        let listed: Vec<String> = listed.names().into_iter().map(|path| paths::join(outer, path)).collect();
        let folder = match entry.get("project_directory").text() {
            "" => listed.first().map_or("", |path| folder_of(path)).to_owned(),
            folder => paths::join(outer, folder),
        };
        let env = entry.get("env_file").names().into_iter();
        let mut env: Vec<_> = env.map(|path| self.files.find(&paths::join(outer, path))).collect();
        if env.is_empty() {
            env.push(self.files.at(&paths::join(&folder, ".env")));
        }
        let env = env
            .into_iter()
            .filter_map(|file| self.files.text(file?))
            .flat_map(|text| variables.parse_env(&text));
        let variables = Variables::new(env.chain(variables.values.clone()));
        let mut all = Yaml::Null;
        for path in &listed {
            let Some(file) = self.find(path) else { continue };
            if self.included.len() <= INCLUDED_MAX && self.included.insert(file.path().to_owned()) {
                all = all
                    .with(&self.file(file, &folder, &variables, depth + 1).map_err(|it| named(file, &it))?);
            }
        }
        Ok(all)
    }

    /// A service of the file `root`, with its variables and with what it extends.
    fn service(
        &mut self,
        root: &Yaml,
        name: &str,
        folder: &str,
        variables: &mut Variables,
        depth: u32,
    ) -> Result<Yaml, Problem> {
        let mut service = root.get("services").get(name).clone();
        self.size += SERVICE_SIZE + service.size();
        if self.size > 2 * YAML_VALUES_MAX {
            let why =
                "Its services are too many or too large to open. Drop a file with only those that run Redis.";
            return Err(Problem::Text { why: why.into() });
        }
        let mut unset = Vec::new();
        for (key, value) in service.entries_mut() {
            variables.unset.clear();
            value.change_texts(&mut |text| variables.fill(text));
            unset.extend(
                variables.unset.iter().filter(|_| DECISIVE.contains(&key.as_str())).cloned().map(Yaml::Text),
            );
        }
        move_paths(&mut service, folder);
        if let Yaml::Map(entries) = &mut service {
            entries.push((UNSET.to_owned(), Yaml::List(unset)));
        }
        let extends = service.get("extends");
        let name = if extends.text().is_empty() { extends.get("service").text() } else { extends.text() };
        let base = match extends.get("file").text() {
            _ if name.is_empty() || depth >= DEPTH_MAX => return Ok(service),
            "" => self.service(root, name, folder, variables, depth + 1)?,
            path => {
                let path = paths::join(folder, path);
                let Some(file) = self.find(&path) else { return Ok(service) };
                let other = match self.bases.remove(file.path()) {
                    Some(other) => other,
                    None => parse(file).map_err(|it| named(file, &it))?,
                };
                let base = self.service(&other, name, folder_of(&path), variables, depth + 1);
                self.bases.insert(file.path().to_owned(), other);
                base?
            }
        };
        Ok(base.with(&service))
    }
}

/// A path that is named in `folder`, as the first file would name it.
fn moved(folder: &str, path: &str) -> String {
    if folder.is_empty() || paths::is_absolute(path) {
        path.to_owned()
    } else {
        format!("./{}", paths::join(folder, path))
    }
}

/// Rewrites the paths of a service whose file is in `folder`. `build` gets its long form, so that an override can add to it.
fn move_paths(service: &mut Yaml, folder: &str) {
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
            let is_short = matches!(item, Yaml::Text(_));
            let path = if is_short { Some(item) } else { item.get_mut(inner) };
            let Some(Yaml::Text(path)) = path else { continue };
            if key != "volumes" || !is_short && path.starts_with('.') {
                *path = moved(folder, path);
            } else if path.starts_with('.') {
                let source = split_mount(path).0;
                *path = format!("{}{}", moved(folder, &source), &path[source.len()..]);
            }
        }
    }
}

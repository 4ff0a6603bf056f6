//! Resolves a Compose project as `docker compose config` does: variables, `extends`, `include` and override
//! files.

use super::super::input_file::InputFile;
use super::super::keys::folder_of;
use super::super::note::{Note, Problem};
use super::super::section::Section;
use super::super::servers::Missing;
use super::super::text::read_text;
use super::documents::{EXCERPT, named};
use super::env_file::EnvFiles;
use super::loader::Loader;
use super::name_hints;
use super::name_hints::{is_password, mentions_redis};
use super::paths::{self, Files};
use super::private_env::{self, PASSWORD, servers};
use super::rejection::Rejections;
use super::templates;
use super::variables::Variables;
use super::yaml::Yaml;
use crate::words;

/// Common names of a template for .env.
const SAMPLES: [&str; 8] = [
    ".env.example",
    ".env.sample",
    ".env.dist",
    ".env.template",
    "example.env",
    "template.env",
    "sample.env",
    "env.example",
];

/// A Compose file, merged with its overrides and includes.
pub(super) struct Project {
    pub root: Yaml,
    /// Its Compose files. Each comes before those that it overrides.
    pub definitions: Vec<Section>,
    /// The variables of its .env file.
    pub variables: Variables,
    /// The deployment has an .env file that Git ignores.
    pub has_private_env: bool,
    /// An .env file or its sample sets variables.
    pub has_env: bool,
    /// The variables that the private .env file is assumed to set.
    pub assumed_passwords: Vec<String>,
    /// The Docker secret that is assumed to hold a password.
    pub assumed_secret: Option<String>,
    /// The files whose services it extends.
    pub extended: Vec<String>,
    pub missing: Vec<Missing>,
    pub notes: Vec<Note>,
    /// The rejections that do not depend on the profiles.
    pub rejections: Rejections,
}

impl Project {
    /// Returns its name, if a file sets it or its folder is known.
    pub fn name(&self) -> Option<&str> {
        self.variables.get("COMPOSE_PROJECT_NAME").filter(|name| !name.is_empty())
    }

    /// Hides the secrets of its .env file in a message. A shell may have split them into words.
    pub fn redacted(&self, text: String) -> String {
        let secrets = self.variables.values.iter().filter(|it| vitrine_report::secrets::is_sensitive(it.0));
        let parts = secrets.flat_map(|it| it.1.split(|c: char| c.is_whitespace() || ";&|/<>()".contains(c)));
        parts
            .filter(|part| part.len() > 3 && *part != "redis")
            .fold(text, |text, part| text.replace(part, "…"))
    }

    /// The profiles that its .env file activates.
    pub fn profiles(&self) -> Vec<&str> {
        let names = self.variables.get("COMPOSE_PROFILES").unwrap_or_default();
        names.split(',').map(str::trim).filter(|name| !name.is_empty()).collect()
    }

    /// Whether all of it was provided, so that an undeclared name is a mistake.
    pub fn is_complete(&self) -> bool {
        self.missing.is_empty() && !self.root.has(EXCERPT)
    }

    /// Reads `file`, and merges the override files `overrides` into it.
    ///
    /// # Errors
    /// One of the files is not YAML.
    pub fn load(file: &InputFile, overrides: &[&InputFile], files: &Files<'_>) -> Result<Project, Problem> {
        let project = Project::load_with(file, overrides, files, Vec::new())?;
        templates::check_coolify(&read_text(file)?.0, &project.variables)?;

        // If servers need passwords that only the deployment has, load the project again with those assumed.
        let mut passwords = private_env::unset_passwords(&project.root);
        // Compose stops at `${NAME:?}` without a value, so whoever deploys the project has set it.
        let is_from_shell = |name: &str| files.at(".env").is_none() && project.rejections.requires(name);
        // An encrypted file still shows which names it has.
        let encrypted = &project.variables.encrypted;
        let is_from_env =
            |name: &str| project.has_private_env && (encrypted.is_empty() || encrypted.contains(name));
        passwords.retain(|name| is_from_env(name) || is_from_shell(name));
        passwords.extend(blank_passwords(&project));
        if passwords.is_empty() {
            return Ok(project);
        }
        Project::load_with(file, overrides, files, passwords)
    }

    /// Loads the project, assuming that the variables in `passwords` are set.
    fn load_with(
        file: &InputFile,
        overrides: &[&InputFile],
        files: &Files<'_>,
        mut passwords: Vec<String>,
    ) -> Result<Project, Problem> {
        let mut notes = Vec::new();
        let mut loader = Loader::new(files);
        let mut variables = read_variables(files, &mut notes, &mut loader.rejections);
        let has_env = !variables.values.is_empty();
        let has_private_env = private_env::is_private(files);

        // A sample that sets the password under another name suggests a misspelled variable.
        let has_other = variables
            .values
            .keys()
            .any(|it| name_hints::is_password(it) && mentions_redis(it) && !passwords.contains(it));
        // A sample leaves passwords blank for the user to fill in.
        variables
            .values
            .retain(|name, value| !(has_private_env && value.is_empty() && name_hints::is_password(name)));
        if has_other {
            passwords.clear();
        }
        if !passwords.is_empty() {
            let names = words::list(&passwords);
            let origin = match variables.sample {
                _ if has_private_env && files.at(".env").is_some() => "encrypted .env file",
                _ if has_private_env => ".env file, which Git ignores,",
                Some(_) if passwords.iter().all(|name| variables.get(name).is_some()) => ".env file",
                _ => "shell",
            };
            notes.push(Note::Hint(format!("Assumed that your {origin} sets {names}.")));
            variables.values.extend(passwords.iter().map(|name| (name.clone(), PASSWORD.to_owned())));
        }

        let mut compose_files = [&[file], overrides].concat();
        let mut folder = String::new();
        // Without `-f`, this variable names the files.
        let separator = variables.get("COMPOSE_PATH_SEPARATOR").filter(|it| !it.is_empty()).unwrap_or(":");
        let listed = variables.get("COMPOSE_FILE").unwrap_or_default().replace(separator, ";");
        let listed: Vec<String> = listed.split(';').map(|path| paths::join("", path)).collect();
        let is_first = files.at(&listed[0]).is_some_and(|first| first.path() == file.path());
        let is_replaced = is_first
            || !listed[0].is_empty() && super::file_names::rank(file) < super::file_names::USUAL.len();
        let is_named =
            files.at(".env").is_some_and(|env| files.implied_env_files.iter().any(|it| it == env.path()));
        if is_replaced
            && !is_named
            && overrides.iter().all(|other| super::file_names::is_override_of(other, file))
        {
            let found: Vec<_> = listed.iter().filter_map(|path| loader.find(path)).collect();
            if !found.is_empty() {
                notes.push(Note::Say(format!("COMPOSE_FILE selects {}.", words::list(&listed))));
                compose_files = found;
                folder = folder_of(&listed[0]).into();
            }
        }

        loader.read_name(&compose_files, &mut variables);
        let mut root = Yaml::Null;
        for next in compose_files {
            let name = |it| if next.path() == file.path() { it } else { named(next, &it) };
            root = loader.add(root, next, &folder, &mut variables).map_err(name)?;
        }

        let assumed_secret = private_env::private_secret(&root, files);
        if let Some(name) = &assumed_secret {
            notes.push(Note::Hint(format!("Assumed that your deployment has the secret `{name}`.")));
        }
        Ok(Project {
            assumed_secret,
            root,
            variables,
            has_private_env,
            has_env,
            missing: loader.missing(),
            assumed_passwords: passwords,
            definitions: loader.definitions,
            extended: loader.extended_files,
            notes,
            rejections: loader.rejections,
        })
    }
}

/// Reads the .env file, or else a sample of it.
fn read_variables(files: &Files<'_>, notes: &mut Vec<Note>, rejections: &mut Rejections) -> Variables {
    let mut outer = Variables::new(files.environment.clone());
    outer.project_name = super::loader::project_name(files.folder_name);
    // A browser may have removed the leading dot.
    let Some(file) = [".env", "env"].iter().chain(&SAMPLES).find_map(|name| files.at(name)) else {
        return outer;
    };
    let name = words::file_name(file.path());
    outer.sample = SAMPLES.into_iter().find(|it| *it == name);
    notes.extend(
        outer.sample.map(|name| Note::Say(format!("There is no .env file, so {name} is read instead."))),
    );

    let mut text = files.text(file).unwrap_or_default().to_string();
    if private_env::is_encrypted(&text) {
        notes.push(Note::Say(format!("SOPS has encrypted {name}, so its values are unknown.")));
        let names = text.lines().filter_map(|line| Some(line.split_once("=ENC[")?.0.to_owned()));
        outer.encrypted = names.collect();

        let is_plain = |line: &&str| !line.starts_with("sops_") && !line.contains("=ENC[");
        text = Vec::from_iter(text.lines().filter(is_plain)).join("\n");
    }

    if outer.sample.is_some() {
        let name_in =
            |line: &str| Some(line.split_once('=')?.0.trim().trim_start_matches("export ").to_owned());
        outer.sample_lines =
            text.lines().zip(1..).filter_map(|(line, at)| Some((name_in(line)?, at))).collect();
    }

    let mut env = EnvFiles::new(outer);
    let mut ignored = Rejections::default();
    env.read(name, &text, if name == ".env" { rejections } else { &mut ignored });
    env.into_variables()
}

/// Returns the passwords that a sample of .env leaves blank, although a server's command requires them with
/// `${NAME:?}`. Any working deployment must have set them.
fn blank_passwords(project: &Project) -> Vec<String> {
    let commands = servers(&project.root).flat_map(|it| [it.get("command"), it.get("entrypoint")]);
    let scripts = String::from_iter(commands.flat_map(Yaml::items).map(Yaml::text));
    let is_required =
        |name: &str| project.rejections.requires(name) || scripts.contains(&format!("{{{name}:?"));

    let values = project.variables.values.iter().filter(|_| project.variables.sample.is_some());
    let blank = values.filter(|(name, value)| value.is_empty() && is_password(name) && mentions_redis(name));
    blank.map(|(name, _)| name.clone()).filter(|name| is_required(name)).collect()
}

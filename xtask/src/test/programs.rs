//! Compiles the native test programs, and finds them in cargo's messages.

use super::pool::Job;
use crate::paths;
use crate::process::{self, Step};
use crate::setup::Tools;
use anyhow::{Context, Result, ensure};
use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::path::PathBuf;
use std::time::Duration;
use tinyjson::JsonValue;

/// The name of the end-to-end tests, which need the page or other languages. Two packages have such a program.
pub const END_TO_END: &str = "end_to_end";
/// The crates that Cargo.toml optimizes, with the features that their unit tests need. Optimizing a second copy of such a crate for its unit
/// tests would take longer than these tests run, and a profile cannot tell the two copies apart. So each gets a cargo command of its own,
/// and neither has a folder tests/.
const OPTIMIZED: [(&str, &str); 2] =
    [("vitrine-node", "planted"), ("vitrine-core", "kubernetes,ping-program")];

/// A program that cargo compiled.
pub struct Program {
    /// The name of its cargo target.
    pub name: String,
    pub path: PathBuf,
    /// The folder of its package.
    pub folder: PathBuf,
    pub is_test: bool,
    /// The ID of its package, if these are the unit tests of a library with documentation tests.
    pub with_doctests: Option<String>,
}

impl Program {
    /// Returns a job that runs these tests as `cargo test` would.
    pub fn job(&self, tools: &Tools, args: &[&str]) -> Job {
        let mut command = process::command(&self.path);
        command.args(args).current_dir(&self.folder).env("CARGO_MANIFEST_DIR", &self.folder);
        tools.with_node(&mut command);
        if let Some(Ok(folder)) = &tools.redis {
            command.env(vitrine_launch::redis::FOLDER, folder);
        }
        // The file's name ends with a hash, which tells a library's tests from those of a program with the same name.
        Job { name: self.path.file_stem().unwrap_or_default().to_string_lossy().into_owned(), command }
    }
}

/// Compiles all tests, and the programs that they start.
pub fn all() -> Result<Build> {
    let mut build = Build::default();
    build.other_crates(&["--tests", "--test", END_TO_END])?;
    build.optimized_crates()?;
    Ok(build)
}

/// Compiles the tests of one package. They share their libraries with those of [`all`].
pub fn of_package(package: &str) -> Result<Vec<Program>> {
    let mut build = Build::default();
    match OPTIMIZED.into_iter().find(|(optimized, _)| *optimized == package) {
        Some((package, features)) => build.optimized_crate(package, features)?,
        None => build.cargo(&["--package", package, "--tests"])?,
    }
    Ok(build.into_programs().into_iter().filter(|program| program.is_test).collect())
}

/// Compiles the tests inside the crates.
pub fn unit_tests() -> Result<Vec<Program>> {
    let mut build = Build::default();
    // The other programs have no unit tests, and would need their libraries compiled too.
    build.other_crates(&["--lib", "--bin", "xtask", "--bin", "vitrine-split"])?;
    build.optimized_crates()?;
    Ok(build.into_programs())
}

/// Compiles the end-to-end tests.
pub fn end_to_end() -> Result<Vec<Program>> {
    let mut build = Build::default();
    build.other_crates(&["--test", END_TO_END])?;
    Ok(build.into_programs().into_iter().filter(|program| program.is_test).collect())
}

/// What some cargo commands have compiled, or found up to date.
#[derive(Default)]
pub struct Build {
    programs: BTreeMap<PathBuf, Program>,
    /// The files of each of our libraries, by its name.
    libraries: BTreeMap<String, BTreeSet<String>>,
}

impl Build {
    fn other_crates(&mut self, targets: &[&str]) -> Result<()> {
        let excluded = OPTIMIZED.iter().flat_map(|(package, _)| ["--exclude", package]);
        self.cargo(&Vec::from_iter(
            ["--workspace"].into_iter().chain(excluded).chain(targets.iter().copied()),
        ))
    }

    fn optimized_crates(&mut self) -> Result<()> {
        OPTIMIZED.into_iter().try_for_each(|(package, features)| self.optimized_crate(package, features))
    }

    fn optimized_crate(&mut self, package: &str, features: &str) -> Result<()> {
        let level = format!("profile.dev.package.{package}.opt-level=0");
        self.cargo(&["--package", package, "--lib", "--features", features, "--config", &level])
    }

    fn cargo(&mut self, args: &[&str]) -> Result<()> {
        let mut cargo = process::command("cargo");
        cargo.args(["test", "--no-run", "--message-format=json-render-diagnostics"]).args(args);
        cargo.current_dir(paths::root());
        let limit = Duration::from_secs(60 * 60);
        let by_hand = "See cargo's output above.";
        let messages = Step { name: "compile the tests", limit, by_hand }.for_output(cargo)?;
        for line in messages.lines() {
            self.note(line).with_context(|| format!("cannot read cargo's message {line}"))?;
        }
        Ok(())
    }

    /// Takes note of one message. Returns `None` if it has an unexpected form.
    fn note(&mut self, message: &str) -> Option<()> {
        let message: JsonValue = message.parse().ok()?;
        let at = |keys: &[&str]| {
            keys.iter().try_fold(&message, |value, key| value.get::<HashMap<String, JsonValue>>()?.get(*key))
        };
        let text = |keys: &[&str]| at(keys)?.get::<String>().cloned();
        if text(&["reason"])? != "compiler-artifact" {
            return Some(());
        }
        let name = text(&["target", "name"])?;
        if let Some(path) = text(&["executable"]).map(PathBuf::from) {
            let folder = PathBuf::from(text(&["manifest_path"])?).parent()?.to_owned();
            let is_test = *at(&["profile", "test"])?.get::<bool>()?;
            let has_doctests = *at(&["target", "doctest"])?.get::<bool>()?;
            let with_doctests = text(&["package_id"]).filter(|_| has_doctests);
            self.programs.insert(path.clone(), Program { name, path, folder, is_test, with_doctests });
        } else if name.starts_with("vitrine_") && name != "vitrine_features" {
            let files = at(&["filenames"])?.get::<Vec<JsonValue>>()?;
            self.libraries.entry(name).or_default().insert(files.last()?.get::<String>()?.clone());
        }
        Some(())
    }

    pub fn into_programs(self) -> Vec<Program> {
        self.programs.into_values().collect()
    }

    /// Fails if one of our libraries was compiled twice.
    pub fn check_compiled_once(&self) -> Result<()> {
        let twice =
            Vec::from_iter(self.libraries.iter().filter(|(_, files)| files.len() > 1).map(|(name, _)| name));
        ensure!(
            twice.is_empty(),
            "{twice:?} compiled more than once. See \"Build time\" in docs/internals/DEVELOPING.md"
        );
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn build_of(libraries: &[&str]) -> Result<Vec<Program>> {
        let mut build = Build::default();
        let test = r#""target":{"name":"sim","doctest":false},"executable":"/t/sim-1","manifest_path":"/a/Cargo.toml","profile":{"test":true}"#;
        let library =
            |file| format!(r#""target":{{"name":"vitrine_node"}},"executable":null,"filenames":["{file}"]"#);
        for fields in libraries.iter().map(library).chain([test.into(), test.into()]) {
            build.note(&format!(r#"{{"reason":"compiler-artifact",{fields}}}"#)).unwrap();
        }
        build.check_compiled_once().map(|()| build.into_programs())
    }

    #[test]
    fn a_library_may_be_reported_twice_but_not_compiled_twice() {
        let programs = build_of(&["node-1.rmeta", "node-1.rmeta"]).unwrap();
        let found = Vec::from_iter(programs.iter().map(|it| (&*it.name, it.folder.to_str(), it.is_test)));
        assert_eq!(found, [("sim", Some("/a"), true)]);
        let error = build_of(&["node-1.rmeta", "node-2.rmeta"]).err().unwrap().to_string();
        assert!(error.contains("vitrine_node") && error.contains("more than once"), "{error}");
    }
}

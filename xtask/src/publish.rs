//! `cargo xtask publish`: uploads the published crates, one at a time.
//!
//! crates.io takes five new crates at once, and then one every ten minutes. `cargo publish --workspace` stops at that limit, and refuses to
//! start again once a crate is there. So this waits, and skips what an earlier attempt has uploaded.

use crate::{paths, process, progress};
use anyhow::{Context, Result, bail};
use std::time::Duration;

/// The crates with `publish = true`. Each comes after those that it depends on.
const CRATES: [&str; 9] = [
    "vitrine-collections",
    "vitrine-module",
    "vitrine-json",
    "vitrine-search",
    "vitrine-node",
    "vitrine-shell",
    "vitrine-kubernetes",
    "vitrine-core",
    "vitrine-test",
];

/// The pause before a crate is offered again.
const PAUSE: Duration = Duration::from_secs(120);
/// How often one crate is offered. The pauses add up to twice the limit's ten minutes.
const ATTEMPTS_MAX: u32 = 11;

/// How `cargo publish` ended for one crate.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Outcome {
    /// The registry has this version, since now or earlier.
    Published,
    /// The rate limit has refused it, or the index does not yet list a crate that it depends on.
    TooEarly,
    Failed,
}

impl Outcome {
    /// Cargo exits with the same status after every error, so only its message tells them apart.
    fn of_error(message: &str) -> Outcome {
        let says_any = |texts: &[&str]| texts.iter().any(|text| message.contains(text));
        // The first is cargo's own check of the index. The second comes from crates.io, if the index lags.
        if says_any(&["already exists on", "is already uploaded"]) {
            Outcome::Published
        } else if says_any(&["status 429", "got 429", "package named `vitrine-", "the requirement `vitrine-"])
        {
            Outcome::TooEarly
        } else {
            Outcome::Failed
        }
    }
}

pub fn run(options: &[&str]) -> Result<()> {
    if options.iter().any(|option| matches!(*option, "--dry-run" | "-n")) {
        bail!("each crate needs the earlier ones in the registry: use `cargo publish --workspace --dry-run`");
    }
    publish_all(|name| publish(name, options), || std::thread::sleep(PAUSE))
}

fn publish_all(mut publish: impl FnMut(&str) -> Result<Outcome>, mut pause: impl FnMut()) -> Result<()> {
    const RESUME: &str = "Run the command again to continue with it";
    for name in CRATES {
        for attempt in 1.. {
            match publish(name)? {
                Outcome::Published => break,
                Outcome::Failed => bail!("{name} was not published: see cargo's message above. {RESUME}"),
                Outcome::TooEarly if attempt == ATTEMPTS_MAX => {
                    bail!("the registry still does not take {name}. {RESUME}")
                }
                Outcome::TooEarly => {
                    progress::note(&format!("{name}: waiting {} s for the registry …", PAUSE.as_secs()));
                    pause();
                }
            }
        }
        progress::note(&format!("{name}: the registry has it"));
    }
    Ok(())
}

fn publish(name: &str, options: &[&str]) -> Result<Outcome> {
    let mut cargo = process::command("cargo");
    cargo.args(["publish", "--locked", "--package", name]).args(options).current_dir(paths::root());
    let output = cargo.output().context("cannot start cargo")?;

    let message = String::from_utf8_lossy(&output.stderr);
    let outcome = if output.status.success() { Outcome::Published } else { Outcome::of_error(&message) };
    if outcome != Outcome::Published {
        progress::say(message.trim_end());
    }
    Ok(outcome)
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::cell::Cell;
    use std::collections::HashMap;
    use tinyjson::JsonValue;

    #[test]
    fn a_first_release_waits_for_each_crate_after_the_fifth() {
        let waited = Cell::new(Duration::ZERO);
        let mut uploaded = Vec::new();
        let registry = |name: &str| {
            if uploaded.len() as u64 >= 5 + waited.get().as_secs() / 600 {
                return Ok(Outcome::TooEarly);
            }
            uploaded.push(name.to_owned());
            Ok(Outcome::Published)
        };

        publish_all(registry, || waited.set(waited.get() + PAUSE)).unwrap();
        assert_eq!(uploaded, CRATES);
        assert_eq!(waited.get(), Duration::from_secs(4 * 600));
    }

    #[test]
    fn an_error_stops_at_once_and_a_lasting_limit_in_the_end() {
        for (outcome, expected_pauses) in [(Outcome::Failed, 0), (Outcome::TooEarly, ATTEMPTS_MAX - 1)] {
            let mut pauses = 0;
            let registry = |name: &str| Ok(if name == "vitrine-node" { outcome } else { Outcome::Published });
            let error = publish_all(registry, || pauses += 1).unwrap_err().to_string();
            assert!(error.contains("vitrine-node"), "{error}");
            assert_eq!(pauses, expected_pauses);
        }
    }

    #[test]
    fn cargos_errors_are_told_apart() {
        for (message, outcome) in [
            ("error: crate vitrine-node@0.2.0 already exists on crates.io index", Outcome::Published),
            ("(status 400 Bad Request): crate version `0.2.0` is already uploaded", Outcome::Published),
            ("responded with an error (status 429 Too Many Requests): You have", Outcome::TooEarly),
            ("failed to get a 200 OK response, got 429", Outcome::TooEarly),
            ("no matching package named `vitrine-node` found", Outcome::TooEarly),
            ("failed to select a version for the requirement `vitrine-node = \"=0.2.0\"`", Outcome::TooEarly),
            ("Packaged 429 files\n(status 403 Forbidden): this crate exists but you don't", Outcome::Failed),
        ] {
            assert_eq!(Outcome::of_error(message), outcome, "{message}");
        }
    }

    #[test]
    fn the_list_has_every_published_crate_after_its_dependencies() {
        let mut cargo = process::command("cargo");
        cargo.args(["metadata", "--no-deps", "--format-version", "1"]).current_dir(paths::root());
        let metadata: JsonValue = process::output_of(cargo).unwrap().parse().unwrap();
        let list = |value: &JsonValue| value.get::<Vec<JsonValue>>().unwrap().clone();
        let name = |value: &JsonValue| value["name"].get::<String>().unwrap().clone();
        let place = |name: &str| CRATES.iter().position(|it| *it == name);

        let published = list(&metadata["packages"]).into_iter().filter(|it| it["publish"].is_null());
        let published = Vec::from_iter(published);
        assert_eq!(published.len(), CRATES.len());
        for package in published {
            let own_place = place(&name(&package)).unwrap();
            for dependency in list(&package["dependencies"]) {
                // Cargo leaves out a dev-dependency that has only a path.
                let is_ours = dependency.get::<HashMap<String, JsonValue>>().unwrap().contains_key("path");
                if is_ours && dependency["req"] != JsonValue::from("*".to_owned()) {
                    let comes_first = place(&name(&dependency)).is_some_and(|place| place < own_place);
                    assert!(comes_first, "{} needs {}", name(&package), name(&dependency));
                }
            }
        }
    }
}

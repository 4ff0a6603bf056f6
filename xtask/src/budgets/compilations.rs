//! Checks that each of our libraries is compiled once per target and profile.
//!
//! Cargo compiles a crate again if any crate below it has other features. So all commands that share a target and a profile must resolve the
//! same features below our libraries. `cargo tree` shows that without compiling.

use crate::page::quick;
use crate::{paths, process};
use std::collections::{BTreeMap, BTreeSet};

/// Native builds are checked for one system, so that the result is the same on every machine.
const LINUX: &str = "--target x86_64-unknown-linux-gnu";

/// Each package of a build, as `name version (features)`, with its direct dependencies.
type Graph = BTreeMap<String, BTreeSet<String>>;

/// Parses the output of `cargo tree --prefix depth`.
fn parse(tree: &str) -> Graph {
    let mut graph = Graph::new();
    let mut ancestors = Vec::<String>::new();
    for line in tree.lines().filter(|line| !line.is_empty()) {
        let (depth, rest) = line.split_at(line.find(|c: char| !c.is_ascii_digit()).unwrap());
        let (package, features) = rest.trim_end_matches(" (*)").rsplit_once('|').unwrap();
        let name_and_version: Vec<&str> = package.split(' ').take(2).collect();
        let package = format!("{} ({features})", name_and_version.join(" "));
        ancestors.truncate(depth.parse().unwrap());
        if let Some(parent) = ancestors.last() {
            graph.get_mut(parent).unwrap().insert(package.clone());
        }
        graph.entry(package.clone()).or_default();
        ancestors.push(package);
    }
    graph
}

fn resolve(selection: &str) -> Graph {
    let mut cargo = process::command("cargo");
    cargo.args(["tree", "--locked", "--prefix", "depth", "--format", "{p}|{f}"]).args(selection.split(' '));
    let output = cargo.current_dir(paths::root()).output().unwrap();
    assert!(output.status.success(), "cargo tree {selection}: {}", String::from_utf8_lossy(&output.stderr));
    parse(&String::from_utf8(output.stdout).unwrap())
}

/// Returns our libraries that another package of this build uses, and everything below them.
fn libraries(graph: &Graph) -> BTreeSet<&String> {
    // This crate has no code, and no other crate is compiled against it.
    let has_code = |package: &&String| !package.starts_with("vitrine-features ");
    let mut pending: Vec<&String> = graph.values().flatten().filter(|p| p.starts_with("vitrine-")).collect();
    let mut found = BTreeSet::new();
    while let Some(package) = pending.pop() {
        if has_code(&package) && found.insert(package) {
            pending.extend(&graph[package]);
        }
    }
    found
}

/// Lists the crates that `part` would compile again after `whole`, with their features in both.
fn compiled_twice(whole: &Graph, part: &Graph) -> Vec<String> {
    let again = libraries(part).into_iter().filter(|package| !whole.contains_key(*package));
    let in_whole = |package: &String| {
        let name_and_version = &package[..package.find('(').unwrap()];
        Vec::from_iter(whole.keys().filter(|other| other.starts_with(name_and_version)))
    };
    let again = again.map(|package| (package, in_whole(package))).filter(|(_, others)| !others.is_empty());
    again.map(|(package, others)| format!("{package}, but together {others:?}")).collect()
}

/// Asserts that each selection of packages shares its libraries with the first, which includes all others.
fn assert_shared(selections: &[String]) {
    let whole = resolve(&selections[0]);
    let mut drift = String::new();
    for selection in &selections[1..] {
        let part = resolve(selection);
        assert!(!libraries(&part).is_empty(), "`{selection}` uses none of our libraries");
        for line in compiled_twice(&whole, &part) {
            drift += &format!("\n  {selection}: {line}");
        }
    }
    assert!(
        drift.is_empty(),
        "these crates are compiled twice. Align their features in core/support/features:{drift}"
    );
}

/// Returns a selection of all `packages`, then one for each.
fn together_and_alone(options: &str, packages: &[&str]) -> Vec<String> {
    let select = |packages: &[&str]| format!("{options} -p {}", packages.join(" -p "));
    [packages].into_iter().chain(packages.chunks(1)).map(select).collect()
}

#[test]
fn the_native_programs_share_one_build() {
    let programs = ["vitrine-server", "vitrine-servers", "vitrine-cli"];
    assert_shared(&together_and_alone(&format!("-e no-dev {LINUX}"), &programs));
}

#[test]
fn the_page_and_the_worker_share_one_build() {
    // Trunk builds each alone after xtask has built both, so here every crate counts.
    let selections = together_and_alone("-e no-dev --target wasm32-unknown-unknown", &quick::PACKAGES);
    let both = resolve(&selections[0]);
    for alone in &selections[1..] {
        let part = resolve(alone);
        assert!(!libraries(&part).is_empty(), "`{alone}` uses none of our libraries");
        let again = Vec::from_iter(part.into_keys().filter(|package| !both.contains_key(package)));
        assert_eq!(
            again, [""; 0],
            "`{alone}` compiles these again. Align their features in core/support/features"
        );
    }
}

#[test]
fn the_quick_page_and_the_tests_in_webassembly_share_one_build() {
    let wasm = "--target wasm32-unknown-unknown";
    let page = format!("{wasm} -e no-dev {}", quick::selection().join(" "));
    assert_shared(&[page, format!("{wasm} -p vitrine")]);
}

#[test]
fn the_tests_of_each_package_share_one_build() {
    let packages = "shell kubernetes core server servers import failures audit protocol oncall session course cli web browser-tests";
    let alone = packages.split(' ').map(|package| format!("-p vitrine-{package}"));
    let selections = ["--workspace", "-p vitrine"].map(String::from).into_iter().chain(alone);
    assert_shared(&Vec::from_iter(selections.map(|selection| format!("{LINUX} {selection}"))));
}

#[test]
fn the_pictures_share_the_build_of_the_tests() {
    let selections = ["--workspace", "-e no-dev -p vitrine-browser-tests"];
    assert_shared(&selections.map(|selection| format!("{LINUX} {selection}")));
}

#[test]
fn the_unit_tests_of_the_simulator_share_the_engine_on_other_systems() {
    for target in ["aarch64-apple-darwin", "x86_64-pc-windows-msvc"] {
        let selections = ["--workspace", "-p vitrine-core --features kubernetes"];
        assert_shared(&selections.map(|selection| format!("--target {target} {selection}")));
    }
}

#[test]
fn a_feature_below_a_library_is_drift_and_one_beside_it_is_not() {
    let tree = |serde: &str, clap: &str| {
        parse(&format!(
            "0vitrine-cli v0.1.0 (/a b)|\n1clap v4.0.0|{clap}\n1vitrine-node v0.1.0 (/c)|\n2serde v1.0.0|{serde}\n1serde v1.0.0|{serde} (*)"
        ))
    };
    let whole = tree("alloc,std", "help");
    assert_eq!(compiled_twice(&whole, &tree("alloc,std", "")), [""; 0]);
    let drift = compiled_twice(&whole, &tree("std", "help"));
    assert_eq!(drift, [r#"serde v1.0.0 (std), but together ["serde v1.0.0 (alloc,std)"]"#]);
}

//! Checks that the crates depend on each other as ARCHITECTURE.md describes, so that each program compiles only its own code.

use crate::paths;

const BROWSER: &[&str] = &["yew", "web-sys", "js-sys", "wasm-bindgen"];

/// A crate's folder, the workspace crates that it may use, and prefixes of the libraries that it must not use.
type Rule = (&'static str, &'static [&'static str], &'static [&'static str]);

const RULES: [Rule; 22] = [
    ("core/support/collections", &[], BROWSER),
    // The engine and the modules know each other only through the interface, so they compile in parallel.
    ("core/engine", &["module"], BROWSER),
    ("core/modules/json", &["module"], BROWSER),
    ("core/modules/search", &["module", "json"], BROWSER),
    ("core/server", &["node", "json", "search"], BROWSER),
    ("core/platform/shell", &["node"], BROWSER),
    ("core/platform/kubernetes", &["node", "shell"], BROWSER),
    ("core", &["node", "json", "search", "kubernetes"], BROWSER),
    // It needs wasm-bindgen to report a panic on the console.
    ("core/api", &["core"], &["yew", "web-sys", "js-sys"]),
    ("core/tools/report", &["core"], BROWSER),
    ("core/playground/protocol", &["core", "report"], BROWSER),
    ("core/platform/import", &["shell", "kubernetes", "core", "report"], BROWSER),
    ("core/platform/machine", &["shell", "kubernetes", "core", "report", "import"], BROWSER),
    ("core/tools/experiment", &["kubernetes", "core", "report"], BROWSER),
    ("core/tools/failures", &["kubernetes", "core", "report", "import", "experiment"], BROWSER),
    // The audit, the runbook check and on call are siblings: none uses another, and the session uses none of them.
    ("core/tools/audit", &["kubernetes", "core", "report", "import", "experiment", "failures"], BROWSER),
    (
        "core/tools/runbook",
        &["shell", "kubernetes", "core", "report", "import", "machine", "experiment", "failures"],
        BROWSER,
    ),
    ("core/tools/oncall", &["core", "report", "import", "experiment", "failures", "protocol"], BROWSER),
    (
        "core/playground/session",
        // Only its feature `testing` has the last one.
        &["json", "core", "report", "import", "machine", "shell", "kubernetes", "protocol", "launch"],
        BROWSER,
    ),
    (
        "core/cli",
        &[
            "core",
            "report",
            "import",
            "experiment",
            "audit",
            "runbook",
            "protocol",
            "oncall",
            "session",
            "servers",
        ],
        BROWSER,
    ),
    ("web/worker", &["core", "import", "protocol", "session", "cli"], &["yew"]),
    ("web", &["core", "report", "protocol"], &[]),
];

/// Returns a manifest's dependencies on all targets. Tests may use anything, so dev-dependencies are left out.
fn dependencies(manifest: &str) -> Vec<&str> {
    let mut names = Vec::new();
    let mut in_list = false;
    for line in manifest.lines() {
        if let Some(header) = line.strip_prefix('[') {
            let table = header.trim_end_matches(']').split_once("dependencies");
            // The workspace's table only declares versions.
            let rest = table
                .filter(|(before, _)| !before.ends_with("dev-") && *before != "workspace.")
                .map(|(_, rest)| rest);
            in_list = rest == Some("");
            names.extend(rest.and_then(|rest| rest.strip_prefix('.')));
        } else if in_list && line.starts_with(char::is_alphabetic) {
            names.extend(line.split(['.', ' ', '=']).next());
        }
    }
    names
}

fn forbidden(manifest: &str, (_, allowed, libraries): Rule) -> Vec<&str> {
    let is_forbidden = |name: &&str| match name.strip_prefix("vitrine-") {
        // These are below all others.
        Some("features" | "collections" | "version") => false,
        Some(member) => !allowed.contains(&member),
        None => libraries.iter().any(|library| name.starts_with(library)),
    };
    dependencies(manifest).into_iter().filter(is_forbidden).collect()
}

#[test]
fn each_crate_uses_only_the_crates_below_it() {
    for rule @ (folder, ..) in RULES {
        let manifest = std::fs::read_to_string(paths::root().join(folder).join("Cargo.toml")).unwrap();
        assert!(!dependencies(&manifest).is_empty(), "found no dependencies in {folder}/Cargo.toml");
        let found = forbidden(&manifest, rule);
        assert!(found.is_empty(), "{folder} must not depend on {found:?}: move the code that needs it");
    }
}

#[test]
fn a_forbidden_dependency_is_found_in_any_table_but_those_of_tests() {
    let manifest = r#"[package]
name = "vitrine-session"
[dependencies]
vitrine-core.workspace = true
# yew = "0.23"
vitrine-worker = { path = "../worker" }
[dependencies.web-sys]
version = "0.3"
[target.'cfg(target_arch = "wasm32")'.dependencies]
wasm-bindgen-futures = "0.4"
[dev-dependencies]
yew = "0.23"
"#;
    let found = forbidden(manifest, ("core/playground/session", &["core"], BROWSER));
    assert_eq!(found, ["vitrine-worker", "web-sys", "wasm-bindgen-futures"]);
}

#[test]
fn published_builds_optimize_the_crates_that_release_does_not() {
    let manifest = std::fs::read_to_string(paths::root().join("Cargo.toml")).unwrap();
    let levels = |profile: &str| {
        let (_, rest) = manifest.split_once(&format!("[profile.{profile}.package]")).unwrap();
        let lines = rest.lines().take_while(|line| !line.starts_with('['));
        Vec::from_iter(lines.filter_map(|line| line.split_once(".opt-level = ")))
    };
    let unoptimized = Vec::from_iter(levels("release").into_iter().filter(|(_, level)| *level == "0"));
    assert!(!unoptimized.is_empty());
    for (name, _) in unoptimized {
        // Only native programs contain clap.
        for profile in ["dist", "web"].into_iter().filter(|&it| (it, name) != ("web", "clap_builder")) {
            let is_undone = levels(profile).iter().any(|&(other, level)| other == name && level != "0");
            assert!(is_undone, "the profile `{profile}` inherits level 0 for {name}: set another level");
        }
    }
}

//! Programs written against each release, in tests/released, still work with today's page and npm package.

use serde_json::json;
use std::path::{Path, PathBuf};
use std::process::Command;
use vitrine_browser_tests::browser::{Bench, Options};

fn root() -> &'static Path {
    Path::new(env!("CARGO_MANIFEST_DIR")).ancestors().nth(2).expect("this is tests/browser")
}

fn entries(folder: &Path) -> impl Iterator<Item = PathBuf> + use<> {
    std::fs::read_dir(folder).expect("the folder exists").map(|entry| entry.expect("it is readable").path())
}

/// Returns the folder of each recorded release.
fn releases() -> Vec<PathBuf> {
    let all = entries(&root().join("tests/released")).filter(|folder| folder.join("api.rs").is_file());
    let mut all: Vec<PathBuf> = all.collect();
    // Their page scripts share one store, so the order must not depend on the file system.
    all.sort();
    assert!(!all.is_empty(), "tests/released has no release");
    all
}

/// Runs Node.js in the repository, where `import "vitrine"` resolves to the built package without an installation.
fn assert_passes(node: &mut Command) {
    let output = node.current_dir(root()).output().expect("node starts");
    let printed = String::from_utf8_lossy(&[output.stdout, output.stderr].concat()).into_owned();
    assert!(
        output.status.success(),
        "a released program broke (tests/released/README.md): {node:?}\n{printed}"
    );
}

#[test]
fn the_npm_package_has_the_released_types() {
    assert_passes(Command::new("node").args(["node_modules/typescript/bin/tsc", "-p", "tests/released"]));
}

#[test]
fn the_npm_package_runs_the_released_programs() {
    for release in releases() {
        let is_test = |file: &PathBuf| file.to_string_lossy().ends_with(".test.mjs");
        let tests: Vec<PathBuf> = entries(&release.join("npm")).filter(is_test).collect();
        assert!(!tests.is_empty(), "{} has no tests of the npm package", release.display());
        assert_passes(Command::new("node").arg("--test").args(tests));
    }
}

#[tokio::test]
async fn the_page_runs_the_released_scripts() {
    let bench = Bench::new().await;
    let browser = bench.open_with(Options { all_panels: false, ..Options::default() }).await;
    for release in releases() {
        let read = |name: &str| std::fs::read_to_string(release.join(name)).expect("the release has it");
        browser.page.goto(&bench.default_free_play()).await;
        let call = format!("({})({})", read("page.js"), json!(read("shared.link").trim()));
        assert_eq!(browser.page.try_js(&call).await, Ok(json!("passed")), "{}", release.display());
    }
    browser.close().await;
}

//! A page that is there soon: what `cargo xtask serve` shows until Trunk has built the optimised one.
//!
//! On a new machine Trunk itself has to be compiled first, which takes longer than the page does. This page needs only wasm-bindgen and Node.js, and while
//! the first is compiled, so are the page's programs, without optimisation but for the engine. What lies beside the programs is laid out as
//! static/index.html tells Trunk to: `data-trunk` marks the files and the place of the programs, and `pattern_script` in Trunk.toml is the tag
//! that starts them. The files keep their names, so nothing of this page outlives it in a browser's cache.

use crate::process::Step;
use crate::setup::{self, Needs, Tools};
use crate::{paths, progress};
use anyhow::{Context, Result, bail};
use std::path::Path;
use std::time::Duration;

/// The name of the page's program in web/Cargo.toml.
const PAGE: &str = "vitrine";
/// The name of its worker's.
const ENGINE: &str = "vitrine-engine";
/// The profile in Cargo.toml.
const PROFILE: &str = "quick";

/// Builds the page into dist/, which Trunk replaces later.
pub fn build() -> Result<()> {
    let tools = setup::ensure_wasm_bindgen(compile)?;
    let folder = paths::dist_dir();
    let _ = std::fs::remove_dir_all(&folder);
    for program in [PAGE, ENGINE] {
        let wasm = paths::wasm_target_dir().join(format!("wasm32-unknown-unknown/{PROFILE}/{program}.wasm"));
        let mut bindgen = tools.wasm_command("wasm-bindgen");
        bindgen.args(["--target", "web", "--no-typescript", "--out-dir"]).arg(&folder).arg(wasm);
        let by_hand = "`cargo xtask setup` checks the tools.";
        Step { name: "wasm-bindgen", limit: Duration::from_secs(300), by_hand }.quietly(bindgen)?;
    }
    let root = paths::root();
    let read =
        |path: &str| std::fs::read_to_string(root.join(path)).with_context(|| format!("cannot read {path}"));
    let (html, files) = lay_out(&read("static/index.html")?, &read("Trunk.toml")?)?;
    for file in files {
        let from = root.join("static").join(&file);
        copy(&from, &folder.join(&file))
            .with_context(|| format!("static/index.html names {file}, which cannot be copied"))?;
    }
    std::fs::write(folder.join("style.css"), super::styles::joined(&root)?)
        .context("cannot write style.css")?;
    bundle_code(&folder)?;
    let index = folder.join("index.html");
    std::fs::write(&index, html).with_context(|| format!("cannot write {}", index.display()))
}

/// Bundles the editor and the runner of the visitor's code into the page.
fn bundle_code(folder: &Path) -> Result<()> {
    let mut node = setup::ensure(Needs { node: true, ..Needs::default() })?.node_command();
    node.arg("web/code/build.mjs").arg(folder);
    let by_hand = "What esbuild printed says why.";
    Step { name: "bundle web/code", limit: Duration::from_secs(300), by_hand }.quietly(node)
}

/// Copies a file, or a folder with the files in it.
pub fn copy(from: &Path, to: &Path) -> std::io::Result<()> {
    if !from.is_dir() {
        return std::fs::copy(from, to).map(drop);
    }
    std::fs::create_dir_all(to)?;
    std::fs::read_dir(from)?.try_for_each(|entry| {
        let entry = entry?;
        copy(&entry.path(), &to.join(entry.file_name()))
    })
}

/// Compiles the programs of the page.
fn compile(tools: &Tools) -> Result<()> {
    progress::note("the page: compiling it without optimisation, to have one soon …");
    let mut cargo = tools.wasm_command("cargo");
    cargo.args(["build", "--locked", "--target", "wasm32-unknown-unknown", "--package", "vitrine-web"]);
    cargo.args(["--package", "vitrine-worker", "--bins", "--profile", PROFILE]);
    let by_hand = "What cargo printed says why.";
    Step { name: "compile the page", limit: Duration::from_secs(30 * 60), by_hand }.quietly(cargo)
}

/// The page's HTML, and the files of static/ that belong to it.
fn lay_out(index: &str, trunk_toml: &str) -> Result<(String, Vec<String>)> {
    let script = trunk_toml
        .lines()
        .find_map(|line| line.strip_prefix("pattern_script = '")?.strip_suffix('\''))
        .context("Trunk.toml has no pattern_script")?
        .replace("{base}", "")
        .replace("{js}", &format!("{PAGE}.js"))
        .replace("{wasm}", &format!("{PAGE}_bg.wasm"));
    let (mut html, mut files) = (String::new(), Vec::new());
    for line in index.lines() {
        if !line.contains("data-trunk") {
            html.push_str(line);
        } else {
            let value = |name: &str| line.split_once(&format!(" {name}=\""))?.1.split('"').next();
            match (value("rel"), value("href")) {
                (Some("copy-file" | "copy-dir"), Some(file)) => files.push(file.to_owned()),
                (Some("css"), Some(file)) => {
                    files.push(file.to_owned());
                    html.push_str(&format!("<link rel=\"stylesheet\" href=\"{file}\">"));
                }
                (Some("rust"), _) if value("data-type") == Some("main") => html.push_str(&script),
                // The script starts this one too.
                (Some("rust"), _) if value("data-bin") == Some(ENGINE) => {}
                _ => bail!(
                    "xtask/src/page/quick.rs does not know what this line of static/index.html asks for: {line}"
                ),
            }
        }
        html.push('\n');
    }
    if files.iter().any(|file| file.contains(['/', '\\'])) {
        bail!("static/index.html names a file that is not beside it");
    }
    Ok((html, files))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_quick_page_has_all_that_the_page_asks_for() {
        let read = |path: &str| std::fs::read_to_string(paths::root().join(path)).unwrap();
        let (html, files) = lay_out(&read("static/index.html"), &read("Trunk.toml")).unwrap();
        assert!(!html.contains("data-trunk") && !html.contains('{'), "nothing is left for Trunk to do");
        assert!(
            html.contains("data-app=\"vitrine.js\" data-wasm=\"vitrine_bg.wasm\""),
            "the page is started"
        );
        assert!(html.contains(&format!("data-engine-wasm=\"{ENGINE}_bg.wasm\"")), "and its worker");
        assert!(html.contains("rel=\"stylesheet\""));
        for file in files {
            assert!(paths::root().join("static").join(&file).exists(), "{file}");
        }
    }

    #[test]
    fn what_trunk_learns_later_is_refused_and_not_left_out() {
        let error =
            lay_out("<link data-trunk rel=\"sass\" href=\"a.scss\">", "pattern_script = 'x'").unwrap_err();
        assert!(error.to_string().contains("a.scss"), "{error}");
    }
}

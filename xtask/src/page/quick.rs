//! The quick page: `cargo xtask serve` shows it until Trunk has built the optimised one, `serve --dev` shows only this one, and
//! `cargo xtask test` runs its smoke tests on it.
//!
//! It needs wasm-bindgen and Node.js, but not Trunk. Only the engine and the simulator are optimised. The layout follows Trunk's inputs:
//! `data-trunk` in static/index.html marks the files and the place of the programs, and `pattern_script` in Trunk.toml is the tag that starts
//! them. File names have no hashes, so browsers cache nothing of this page.

use super::files::{self, Files, INDEX};
use crate::paths;
use crate::process::Step;
use crate::setup::{self, Needs, Tools};
use anyhow::{Context, Result, bail};
use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::{Duration, SystemTime};

/// The packages of the two programs.
pub const PACKAGES: [&str; 2] = ["vitrine-web", "vitrine-worker"];
/// The name of the page's program.
const PAGE: &str = "vitrine-page";
/// The name of the worker's program.
const ENGINE: &str = "vitrine-engine";
/// The profile in Cargo.toml.
pub const PROFILE: &str = "quick";

/// A part of the page that can be rebuilt alone.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Part {
    /// Both WebAssembly programs and their bindings.
    Programs,
    /// index.html, the stylesheet, the scripts in static/ and the lessons.
    Static,
    /// The bundles of web/code.
    Code,
    /// The static site: the lessons' pages and the manual.
    Site,
    /// The search, with its index of the lessons and the manual.
    Search,
}

impl Part {
    pub const ALL: [Part; 5] = [Part::Programs, Part::Static, Part::Code, Part::Site, Part::Search];
}

/// Builds the page into `folder`.
pub fn build(folder: &Path) -> Result<()> {
    let (tools, compiled) = setup::ensure_for_quick_page(compile)?;
    compiled?;
    let files = Builder::new(&tools, paths::target_dir().join("quick-page")).build(&Part::ALL.into())?;
    // `serve` detects this page by the modification time of index.html.
    let _ = std::fs::remove_file(folder.join(INDEX));
    files::sync(folder, &files).map(drop)
}

/// Returns the options of cargo that select both programs. They get the features of the tests, so that `wasm-pack test` uses the same build.
pub fn selection() -> Vec<&'static str> {
    let packages = PACKAGES.into_iter().flat_map(|package| ["--package", package]);
    packages.chain(["--features", "vitrine-features/tests"]).collect()
}

/// Compiles both programs.
pub fn compile(tools: &Tools) -> Result<()> {
    super::compile(tools, PROFILE, &selection())
}

/// Assembles the page, and keeps each part's output for the next build.
pub struct Builder<'a> {
    tools: &'a Tools,
    /// Where wasm-bindgen and esbuild write.
    scratch: PathBuf,
    programs: [Program; 2],
    statics: Files,
    code: Files,
    site: Files,
    search: Files,
}

impl<'a> Builder<'a> {
    pub fn new(tools: &'a Tools, scratch: PathBuf) -> Self {
        let programs = [PAGE, ENGINE].map(|name| Program { name, linked_at: None, files: Files::new() });
        Builder {
            tools,
            scratch,
            programs,
            statics: Files::new(),
            code: Files::new(),
            site: Files::new(),
            search: Files::new(),
        }
    }

    /// Rebuilds `parts` in parallel, and returns all files of the page. Call [`compile`] first if they include the programs.
    pub fn build(&mut self, parts: &BTreeSet<Part>) -> Result<Files> {
        let tools = self.tools;
        let scratch = self.scratch.as_path();
        std::thread::scope(|scope| {
            let programs = self.programs.iter_mut().filter(|_| parts.contains(&Part::Programs));
            let threads: Vec<_> =
                programs.map(|program| scope.spawn(|| program.bind(tools, scratch))).collect();
            if parts.contains(&Part::Static) {
                self.statics = static_files(&paths::root())?;
            }
            if parts.contains(&Part::Code) {
                self.code = build_with_node("web/code", &scratch.join("code"))?;
            }
            if parts.contains(&Part::Search) {
                self.search = build_with_node("web/search", &scratch.join("search"))?;
            }
            if parts.contains(&Part::Site) {
                self.site = build_with_node("web/site", &scratch.join("site"))?;
            }
            threads
                .into_iter()
                .try_for_each(|thread| thread.join().unwrap_or_else(|panic| std::panic::resume_unwind(panic)))
        })?;
        let outputs = self.programs.iter().map(|program| &program.files).chain([
            &self.statics,
            &self.code,
            &self.site,
            &self.search,
        ]);
        Ok(outputs.flat_map(Files::clone).collect())
    }
}

/// A program and wasm-bindgen's output for it.
struct Program {
    name: &'static str,
    /// The modification time of the .wasm file that `files` was made from.
    linked_at: Option<SystemTime>,
    files: Files,
}

impl Program {
    /// Runs wasm-bindgen, unless cargo has left the program unchanged.
    fn bind(&mut self, tools: &Tools, scratch: &Path) -> Result<()> {
        let name = self.name;
        let wasm = paths::wasm_target_dir().join(format!("wasm32-unknown-unknown/{PROFILE}/{name}.wasm"));
        let linked_at = wasm.metadata().and_then(|file| file.modified());
        let linked_at = Some(linked_at.with_context(|| format!("cannot read {}", wasm.display()))?);
        if linked_at == self.linked_at {
            return Ok(());
        }

        // The output of an earlier command is reused too: `cargo xtask test` often follows `cargo xtask serve`.
        let (folder, stamp_file) = (scratch.join(name), scratch.join(format!("{name}.linked")));
        let stamp = format!("{linked_at:?}");
        if std::fs::read_to_string(&stamp_file).is_ok_and(|found| found == stamp) {
            self.files = files::read(&folder, "")?;
        } else {
            let mut bindgen = tools.wasm_command("wasm-bindgen");
            // The names of unoptimized generic code are larger than the code, and slow to demangle. A panic names its file and line anyway.
            bindgen.arg(wasm).args(["--no-demangle", "--remove-name-section"]);
            bindgen.args(["--target", "web", "--no-typescript", "--out-dir"]);
            self.files = output_of(&format!("wasm-bindgen {name}"), bindgen, &folder)?;
            std::fs::write(&stamp_file, stamp)
                .with_context(|| format!("cannot write {}", stamp_file.display()))?;
        }
        self.linked_at = linked_at;
        Ok(())
    }
}

/// Runs the build.mjs in the folder `source`, and returns the files that it wrote.
fn build_with_node(source: &str, folder: &Path) -> Result<Files> {
    // This installs the npm packages again if package-lock.json has changed.
    let mut node = setup::ensure(Needs { node: true, ..Needs::default() })?.node_command();
    node.arg(format!("{source}/build.mjs"));
    output_of(&format!("build {source}"), node, folder)
}

/// Runs a command with `folder` as its last argument, and returns the files that it wrote there.
fn output_of(name: &str, mut command: Command, folder: &Path) -> Result<Files> {
    let _ = std::fs::remove_dir_all(folder);
    command.arg(folder);
    Step { name, limit: Duration::from_secs(300), by_hand: "See its output above." }.quietly(command)?;
    files::read(folder, "")
}

/// Returns the files of [`Part::Static`].
fn static_files(root: &Path) -> Result<Files> {
    let read =
        |path: &str| std::fs::read_to_string(root.join(path)).with_context(|| format!("cannot read {path}"));
    let (html, names) = lay_out(&read("static/index.html")?, &read("Trunk.toml")?)?;
    let mut files = Files::from([(INDEX.into(), html.into())]);
    for name in names {
        let named = files::read(&root.join("static"), &name);
        files.extend(named.with_context(|| format!("static/index.html names {name}"))?);
    }
    files.insert("style.css".into(), super::styles::joined(root)?.into());
    Ok(files)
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
    let mut html = String::new();
    let mut files = Vec::new();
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
                _ => bail!("xtask/src/page/quick.rs does not support this line of static/index.html: {line}"),
            }
        }
        html.push('\n');
    }
    if files.iter().any(|file| file.contains(['/', '\\'])) {
        bail!("static/index.html references a file outside its folder");
    }

    let version = format!("<meta name=\"vitrine-version\" content=\"{}\">", vitrine_version::FULL);
    Ok((html.replace("</head>", &format!("{version}\n</head>")), files))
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
            html.contains("data-app=\"vitrine-page.js\" data-wasm=\"vitrine-page_bg.wasm\""),
            "the page is started"
        );
        assert!(html.contains(&format!("data-engine-wasm=\"{ENGINE}_bg.wasm\"")), "and its worker");
        assert!(html.contains("rel=\"stylesheet\""));
        for file in files {
            assert!(paths::root().join("static").join(&file).exists(), "{file}");
        }
    }

    #[test]
    fn a_change_to_static_files_needs_no_other_tool() {
        let tools = Tools::default();
        let scratch = paths::target_dir().join("unused-scratch");
        let files = Builder::new(&tools, scratch.clone()).build(&[Part::Static].into()).unwrap();
        assert!(["boot.js", "lessons/welcome.md", INDEX].iter().all(|path| files.contains_key(*path)));
        assert_eq!(files["style.css"], super::super::styles::joined(&paths::root()).unwrap().as_bytes());
        assert!(!scratch.exists() && !files.contains_key("vitrine-page.js"));
    }

    #[test]
    fn what_trunk_learns_later_is_refused_and_not_left_out() {
        let error =
            lay_out("<link data-trunk rel=\"sass\" href=\"a.scss\">", "pattern_script = 'x'").unwrap_err();
        assert!(error.to_string().contains("a.scss"), "{error}");
    }
}

//! `cargo xtask serve --dev`: serves the [quick](super::quick) page, rebuilds the parts whose sources change, and reloads open tabs.
//!
//! The served folder changes only after a whole rebuild has succeeded. It is not dist/, so the reload script cannot be published by accident.

use super::files::{self, Files, INDEX};
use super::quick::{self, Builder, Part};
use super::watch::Watcher;
use crate::{os, paths, progress, setup};
use anyhow::{Context, Result};
use std::collections::BTreeSet;
use std::net::TcpListener;
use std::path::PathBuf;
use std::time::{Instant, SystemTime};
use xtask::site::Site;

/// A separate file, because the page's Content-Security-Policy forbids inline scripts.
const RELOAD_SCRIPT: &str = "dev-reload.js";

/// Runs until the process is stopped. Requests wait for the first successful build.
pub fn serve(listener: TcpListener) -> Result<()> {
    os::end_children_with_this_process().context("cannot make cargo exit with this process")?;
    let port = listener.local_addr()?.port();
    // Created first, so that edits during the first build are noticed.
    let mut watcher = Watcher::new(&paths::root());
    let (tools, compiled) = setup::ensure_for_quick_page(quick::compile)?;
    let work = paths::target_dir().join(format!("dev-page/{port}"));
    let mut builder = Builder::new(&tools, work.join("scratch"));
    let mut served = Served { folder: work.join("site"), files: Files::new() };

    let mut pending = BTreeSet::from(Part::ALL);
    let mut rebuild = |parts: &BTreeSet<Part>| served.replace(builder.build(parts)?);
    let mut first = compiled.and_then(|()| rebuild(&pending));
    while let Err(error) = first {
        progress::note(&format!("{error:#}\nThe build failed. Waiting for a change …"));
        watcher.wait();
        first = quick::compile(&tools).and_then(|()| rebuild(&pending));
    }
    pending.clear();

    let site = Site::new(work.join("site"));
    std::thread::spawn(move || {
        if let Err(error) = site.serve(&listener) {
            progress::say(&format!("xtask: the web server has stopped: {error}. Run the command again."));
            std::process::exit(1);
        }
    });
    progress::say(&format!(
        "\nThe page is ready after {} s. It rebuilds and reloads when you save a file. Ctrl-C stops it.\n\n    http://127.0.0.1:{port}/\n",
        progress::elapsed().as_secs()
    ));
    loop {
        // The parts of a failed build stay pending.
        pending.extend(watcher.wait());
        let start = Instant::now();
        let compiled = if pending.contains(&Part::Programs) { quick::compile(&tools) } else { Ok(()) };
        let result = compiled.and_then(|()| rebuild(&pending));
        let seconds = start.elapsed().as_secs_f64();
        match result {
            Ok(changed) => {
                pending.clear();
                progress::note(&format!("rebuilt in {seconds:.1} s: {}", summary(changed)));
            }
            Err(error) => progress::note(&format!(
                "{error:#}\nThe build failed after {seconds:.1} s. The last good page is still served."
            )),
        }
    }
}

/// The folder that the web server reads.
struct Served {
    folder: PathBuf,
    /// Its files, without the reload script.
    files: Files,
}

impl Served {
    /// Publishes a build, unless it equals the previous one. Returns the paths that changed.
    fn replace(&mut self, files: Files) -> Result<Vec<String>> {
        if files == self.files {
            return Ok(Vec::new());
        }
        // A time and not a counter, so that open tabs also reload after a restart.
        let build = SystemTime::UNIX_EPOCH.elapsed().unwrap_or_default().as_nanos();
        // If the update fails halfway, the folder equals no build.
        self.files.clear();
        let changed = files::sync(&self.folder, &with_reload_script(files.clone(), build)?)?;
        self.files = files;
        Ok(changed)
    }
}

fn with_reload_script(mut files: Files, build: u128) -> Result<Files> {
    let index = files.entry(INDEX.into()).or_default();
    let html = String::from_utf8_lossy(index);
    let (head, rest) = html.split_once("</head>").context("static/index.html needs a </head> tag")?;
    let script = format!(r#"<script type="module" src="{RELOAD_SCRIPT}" data-build="{build}"></script>"#);
    *index = format!("{head}{script}\n</head>{rest}").into_bytes();
    files.insert(RELOAD_SCRIPT.into(), include_bytes!("reload.ts").into());
    Ok(files)
}

/// Names the first few changed files.
fn summary(mut changed: Vec<String>) -> String {
    const NAMES_MAX: usize = 4;
    if changed.len() > 1 {
        // It changes with every build.
        changed.retain(|path| path != INDEX);
    }
    match changed.len() {
        0 => "the page is unchanged".into(),
        1..=NAMES_MAX => changed.join(", "),
        count => format!("{} and {} more", changed[..NAMES_MAX].join(", "), count - NAMES_MAX),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_build_id_changes_only_when_the_page_does() {
        let folder = std::env::temp_dir().join(format!("vitrine-dev-{}", std::process::id()));
        let mut served = Served { folder: folder.clone(), files: Files::new() };
        let page =
            |html: &str, css: &str| Files::from([(INDEX.into(), html.into()), ("a.css".into(), css.into())]);
        let index = || std::fs::read_to_string(folder.join(INDEX)).unwrap();

        assert_eq!(served.replace(page("<head></head>", "1")).unwrap(), ["a.css", RELOAD_SCRIPT, INDEX]);
        let first = index();
        assert!(
            first.starts_with(r#"<head><script type="module" src="dev-reload.js" data-build=""#),
            "{first}"
        );
        assert_eq!(summary(served.replace(page("<head></head>", "1")).unwrap()), "the page is unchanged");

        let error = served.replace(page("broken", "2")).unwrap_err();
        assert!(error.to_string().contains("</head>"), "{error}");
        assert_eq!((index(), std::fs::read(folder.join("a.css")).unwrap()), (first.clone(), b"1".to_vec()));

        assert_eq!(summary(served.replace(page("<head></head>", "2")).unwrap()), "a.css");
        assert_ne!(index(), first);
        std::fs::remove_dir_all(folder).unwrap();
    }
}

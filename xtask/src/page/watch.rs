//! Detects which parts of the page have changed sources.
//!
//! It polls modification times. That takes milliseconds, works on every file system, and adds no dependency to xtask's compile time.

use super::files;
use super::quick::Part;
use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::time::{Duration, SystemTime};

const SOURCES: [&str; 8] =
    ["core", "web", "static", "Cargo.toml", "Cargo.lock", ".cargo", "Trunk.toml", "package-lock.json"];
const POLL_INTERVAL: Duration = Duration::from_millis(200);
/// How long files must stay unchanged before a build starts. Editors and git write several files in a row.
const DEBOUNCE: Duration = Duration::from_millis(50);

/// Each file's modification time and size.
type Snapshot = BTreeMap<String, (Option<SystemTime>, u64)>;

pub struct Watcher {
    root: PathBuf,
    seen: Snapshot,
}

impl Watcher {
    pub fn new(root: &Path) -> Watcher {
        Watcher { root: root.to_owned(), seen: snapshot(root) }
    }

    /// Blocks until a source has changed since the previous call, and returns the affected parts.
    pub fn wait(&mut self) -> BTreeSet<Part> {
        let mut parts = BTreeSet::new();
        loop {
            std::thread::sleep(if parts.is_empty() { POLL_INTERVAL } else { DEBOUNCE });
            let changed = self.poll();
            if changed.is_empty() && !parts.is_empty() {
                return parts;
            }
            parts.extend(changed);
        }
    }

    fn poll(&mut self) -> BTreeSet<Part> {
        let old = std::mem::replace(&mut self.seen, snapshot(&self.root));
        if old == self.seen {
            return BTreeSet::new();
        }
        let changed =
            old.keys().chain(self.seen.keys()).filter(|path| old.get(*path) != self.seen.get(*path));
        changed.filter_map(|path| part_of(path)).collect()
    }
}

fn snapshot(root: &Path) -> Snapshot {
    let files = SOURCES.iter().flat_map(|source| files::list(root, source));
    files.map(|(path, file)| (path, (file.modified().ok(), file.len()))).collect()
}

/// Returns the part that is built from a source file. Any other file may be included by Rust code, so cargo decides about it.
fn part_of(path: &str) -> Option<Part> {
    if path.starts_with("web/package/") {
        None
    } else if path.starts_with("web/code/") || path == "package-lock.json" {
        Some(Part::Code)
    } else if path.starts_with("static/") || path.ends_with(".css") || path == "Trunk.toml" {
        Some(Part::Static)
    } else {
        Some(Part::Programs)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::fs;

    #[test]
    fn a_change_rebuilds_only_its_part() {
        let root = std::env::temp_dir().join(format!("vitrine-watch-{}", std::process::id()));
        let write = |path: &str| {
            fs::create_dir_all(root.join(path).parent().unwrap()).unwrap();
            fs::write(root.join(path), "1").unwrap();
        };
        let mut watcher = Watcher::new(&root);
        for (path, part) in [
            ("web/src/view.rs", Some(Part::Programs)),
            ("core/node/src/library.lua", Some(Part::Programs)),
            (".cargo/config.toml", Some(Part::Programs)),
            ("web/src/style.css", Some(Part::Static)),
            ("static/lessons/keys.md", Some(Part::Static)),
            ("web/code/src/editor.ts", Some(Part::Code)),
            ("package-lock.json", Some(Part::Code)),
            ("web/package/src/vitrine-engine.js", None),
            ("web/src/.view.rs.swp", None),
            ("web/src/view.rs~", None),
            ("core/target/debug/a", None),
            ("docs/NOTES.md", None),
        ] {
            write(path);
            assert_eq!(watcher.poll(), BTreeSet::from_iter(part), "{path}");
        }

        // An edit that keeps the size, and a deletion.
        let view = fs::File::options().write(true).open(root.join("web/src/view.rs")).unwrap();
        view.set_modified(SystemTime::now() - Duration::from_secs(60)).unwrap();
        drop(view);
        fs::remove_file(root.join("static/lessons/keys.md")).unwrap();
        assert_eq!(watcher.poll(), BTreeSet::from([Part::Programs, Part::Static]));
        write("web/code/build.mjs");
        assert_eq!(watcher.wait(), BTreeSet::from([Part::Code]));
        assert!(watcher.poll().is_empty());
        fs::remove_dir_all(root).unwrap();
    }
}

//! Rust's standard library for a target, built from its source where no ready one can be had.
//!
//! It is built the way rustc's own build does it:
//! - `RUSTC_BOOTSTRAP=1` and `-Z build-std` let a stable compiler build its own library;
//! - `-Z force-unstable-if-unmarked` marks the crates as parts of the compiler's library, so that later builds may link
//!   them without being nightly themselves; without it they are refused as unstable;
//! - `-C embed-bitcode=yes` keeps what link-time optimisation needs.

use crate::process::{self, Step};
use anyhow::{Context, Result, bail};
use std::path::{Path, PathBuf};
use std::time::Duration;

/// What to build, and with what.
pub struct Build<'a> {
    /// The folder with `cargo` and `rustc`.
    pub toolchain: &'a Path,
    pub target: &'a str,
    /// The crates of the library, as `-Z build-std` takes them.
    pub crates: &'a str,
    /// Lines for `[profile.release]`.
    pub profile: &'a str,
}

impl Build<'_> {
    /// Builds in `scratch`, which is emptied first. The result is the files that belong into the compiler's folder for the target.
    pub fn run(&self, scratch: &Path) -> Result<Vec<PathBuf>> {
        let Build { toolchain, target, crates, profile } = *self;
        let _ = std::fs::remove_dir_all(scratch);
        let write = |name: &str, text: &str| -> Result<()> {
            let path = scratch.join(name);
            std::fs::create_dir_all(path.parent().expect("a file has a folder"))?;
            std::fs::write(&path, text).with_context(|| format!("cannot write {}", path.display()))
        };
        // An empty crate, with which cargo builds the standard library.
        let package = "[package]\nname = \"nothing\"\nversion = \"0.0.0\"\nedition = \"2021\"\n\n[workspace]";
        write("Cargo.toml", &format!("{package}\n\n[profile.release]\ndebug = 0\n{profile}\n"))?;
        write("src/lib.rs", "#![no_std]\n")?;
        let mut cargo = process::command(toolchain.join("cargo"));
        cargo.current_dir(scratch);
        cargo.env("RUSTC", toolchain.join("rustc")).env("RUSTC_BOOTSTRAP", "1");
        cargo.env("RUSTFLAGS", "-C embed-bitcode=yes -Z force-unstable-if-unmarked");
        cargo
            .env("CARGO_TARGET_DIR", scratch.join("target"))
            .env("CARGO_BUILD_BUILD_DIR", scratch.join("target"));
        cargo.env_remove("RUSTUP_TOOLCHAIN").env_remove("CARGO_BUILD_TARGET").env_remove("RUSTC_WRAPPER");
        cargo.args(["build", "--release", "--target", target, "-Z", &format!("build-std={crates}")]);
        let step = Step {
            name: &format!("build the standard library for {target}"),
            limit: Duration::from_secs(15 * 60),
            by_hand: &format!("Manual fix: `rustup target add {target}` with network access."),
        };
        step.quietly(cargo)?;
        let mut built = libraries(&scratch.join("target").join(target));
        built.retain(|path| !is_of_crate(path, "nothing"));
        if built.is_empty() {
            bail!("cargo built no library in {}", scratch.display());
        }
        Ok(built)
    }
}

/// Whether a compiler's folder for a target holds a standard library.
pub fn is_in(libdir: &Path) -> bool {
    libraries(libdir).iter().any(|path| is_of_crate(path, "std"))
}

/// Returns the libraries in a folder and below it. Cargo's version decides where in its build folder they are, and whether a library's
/// metadata is only in a file beside it.
fn libraries(dir: &Path) -> Vec<PathBuf> {
    let mut found = Vec::new();
    for path in std::fs::read_dir(dir).into_iter().flatten().flatten().map(|entry| entry.path()) {
        if path.is_dir() {
            found.extend(libraries(&path));
        } else if path.extension().is_some_and(|ending| ending == "rlib" || ending == "rmeta") {
            found.push(path);
        }
    }
    found
}

/// Whether this is the file of a crate, such as `libstd-0123abcd.rlib` or `libstd.rlib`.
pub fn is_of_crate(path: &Path, name: &str) -> bool {
    let stem = path.file_stem().unwrap_or_default().to_string_lossy();
    stem.split('-').next() == Some(&format!("lib{name}"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn libraries_are_found_in_both_layouts_of_the_build_folder() {
        for (layout, folder) in
            [("before-1.100", "release/deps"), ("since-1.100", "release/build/std/1a/out")]
        {
            let target = crate::paths::target_dir().join("layout-samples").join(layout);
            std::fs::create_dir_all(target.join(folder)).unwrap();
            for name in ["libstd-1a.rlib", "libstd-1a.rmeta", "std-1a.d"] {
                std::fs::write(target.join(folder).join(name), "").unwrap();
            }
            let mut found = libraries(&target);
            found.sort();
            assert_eq!(
                found,
                ["libstd-1a.rlib", "libstd-1a.rmeta"].map(|name| target.join(folder).join(name))
            );
        }
    }

    #[test]
    fn a_crate_is_recognized_with_and_without_its_hash() {
        let is_std = |name| is_of_crate(Path::new(name), "std");
        assert_eq!(
            ["libstd-1a.rlib", "libstd.rlib", "libstd_detect-1a.rlib"].map(is_std),
            [true, true, false]
        );
    }
}

//! The standard library for wasm32-unknown-unknown: what every build of the page stands on.
//!
//! **With rustup and an open network** it is `rustup target add`, a matter of seconds. That is tried first, and we
//! give up on it when nothing has arrived for 30 seconds: behind some firewalls the download hangs and never fails.
//!
//! **Where package registries are reachable and nothing else is**, Debian helps. Debian 12 carries a recent compiler
//! for building its browsers (`rustc-web`), and the standard library's source in the same version (`rust-web-src`).
//! From these the target's libraries are built in about a minute ([`std_library`]).
//!
//! The libraries are copied to where that compiler looks for an installed target, under /usr, and rustup gets a name for
//! the toolchain (`wasm-debian`), so that `RUSTUP_TOOLCHAIN` alone switches cargo, Trunk and wasm-pack to it. Native
//! builds stay on the machine's own toolchain. A stamp beside the libraries names the compiler that they were built
//! with: after an upgrade of Debian's package they are built again.

use super::{std_library, system};
use crate::{paths, process, process::Step, progress};
use anyhow::{Context, Result, bail};
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::{Duration, Instant};

const TARGET: &str = "wasm32-unknown-unknown";
const DEBIAN_TOOLCHAIN: &str = "wasm-debian";
const STAMP: &str = "vitrine-built-with.txt";
const STALL_LIMIT: Duration = Duration::from_secs(30);

/// Installs the target if it is missing; the result is the toolchain to select for it, if it is not the machine's own.
pub fn ensure() -> Result<Option<String>> {
    if has_target(None) {
        progress::note(&format!("{TARGET}: there"));
        return Ok(None);
    }
    if has_target(Some(DEBIAN_TOOLCHAIN)) {
        progress::note(&format!("{TARGET}: found in the toolchain '{DEBIAN_TOOLCHAIN}'"));
        return Ok(Some(DEBIAN_TOOLCHAIN.into()));
    }

    let rustup_failure = match add_with_rustup(&["target", "add", TARGET], || has_target(None)) {
        Ok(()) => {
            progress::note(&format!("{TARGET}: installed by rustup"));
            return Ok(None);
        }
        Err(failure) => failure,
    };
    if process::find_on_path("apt-get").is_none() {
        let first = if process::find_on_path("rustup").is_none() {
            "get it from https://rustup.rs, then "
        } else {
            ""
        };
        bail!(
            "Rust's target {TARGET} is missing, and {rustup_failure}. Manual fix: {first}`rustup target add {TARGET}`"
        );
    }
    progress::note(&format!("{TARGET}: {rustup_failure}; trying Debian's packages …"));
    build_from_debian().with_context(|| {
        format!(
            "the target {TARGET} could not be installed from rustup ({rustup_failure}) or from Debian's \
             packages. Manual fix: `rustup target add {TARGET}` with network access"
        )
    })?;
    progress::note(&format!("{TARGET}: installed, in the toolchain '{DEBIAN_TOOLCHAIN}'"));
    Ok(Some(DEBIAN_TOOLCHAIN.into()))
}

/// What a toolchain's compiler answers, or the machine's own.
pub fn rustc_says(toolchain: Option<&str>, args: &[&str]) -> Option<String> {
    let mut rustc = process::command("rustc");
    rustc.args(args);
    if let Some(toolchain) = toolchain {
        rustc.env("RUSTUP_TOOLCHAIN", toolchain);
    }
    process::output_of(rustc)
}

/// Whether a toolchain's library folder for the target holds a standard library that its own compiler can read.
fn has_target(toolchain: Option<&str>) -> bool {
    if toolchain.is_some() && process::find_on_path("rustup").is_none() {
        return false;
    }
    let libdir = rustc_says(toolchain, &["--print", "target-libdir", "--target", TARGET]);
    let Some(libdir) = libdir.map(PathBuf::from) else { return false };
    rustc_says(toolchain, &["-vV"]).is_some_and(|version| holds_library_for(&libdir, &version))
}

/// Whether this folder holds a standard library that the compiler of this version (`rustc -vV`) can read.
fn holds_library_for(libdir: &Path, version: &str) -> bool {
    if !std_library::is_in(libdir) {
        return false;
    }
    match std::fs::read_to_string(libdir.join(STAMP)) {
        Ok(stamp) => stamp.trim() == version.trim(),
        Err(_) => true, // not of our making: it came with the compiler
    }
}

/// The folder with `cargo` and `rustc` of a toolchain that rustup has installed.
pub fn toolchain_of_rustup(version: &str) -> Option<PathBuf> {
    let mut rustup = process::command("rustup");
    rustup.args(["which", "--toolchain", version, "rustc"]).env("RUSTUP_AUTO_INSTALL", "0");
    Path::new(&process::output_of(rustup)?).parent().map(Path::to_path_buf)
}

/// Fetches the crates that the page is made of: Trunk builds offline, and finds only those that cargo has fetched before.
pub fn fetch_crates(toolchain: Option<&str>) -> Result<()> {
    let mut cargo = process::command("cargo");
    cargo.args(["fetch", "--locked", "--target", TARGET]).current_dir(paths::root());
    if let Some(toolchain) = toolchain {
        cargo.env("RUSTUP_TOOLCHAIN", toolchain);
    }
    let step = Step {
        name: "cargo fetch",
        limit: Duration::from_secs(600),
        by_hand: "See its output above; crates come from crates.io.",
    };
    step.quietly(cargo)
}

/// Lets rustup add something, and ends it when nothing has been downloaded for a while. The error says why, for a longer sentence.
pub fn add_with_rustup(args: &[&str], is_installed: impl Fn() -> bool) -> Result<(), String> {
    if process::find_on_path("rustup").is_none() {
        return Err("rustup is not installed".into());
    }
    let what = args.join(" ");
    progress::note(&format!(
        "rustup {what} (times out if no data arrives for {} s) …",
        STALL_LIMIT.as_secs()
    ));
    let log_path = paths::log_file(&format!("rustup {what}")).map_err(|error| error.to_string())?;
    let log = std::fs::File::create(&log_path)
        .map_err(|error| format!("cannot write {}: {error}", log_path.display()))?;
    let mut rustup = process::command("rustup");
    rustup.args(args).stdout(std::process::Stdio::null()).stderr(log);
    let mut child =
        process::spawn(&mut rustup, &format!("rustup {what}")).map_err(|error| format!("{error:#}"))?;

    let mut last_progress = 0;
    let mut last_arrival = Instant::now();
    loop {
        match child.try_wait() {
            Ok(Some(status)) if status.success() && is_installed() => return Ok(()),
            Ok(Some(status)) => return Err(format!("rustup failed ({status}, see {})", log_path.display())),
            Ok(None) => {}
            Err(error) => return Err(format!("rustup failed ({error})")),
        }
        let current_progress = rustup_progress() + log_path.metadata().map_or(0, |meta| meta.len());
        if current_progress != last_progress {
            (last_progress, last_arrival) = (current_progress, Instant::now());
        }
        if last_arrival.elapsed() > STALL_LIMIT {
            process::end(&mut child);
            return Err(format!("no data arrived from rustup's server for {} s", STALL_LIMIT.as_secs()));
        }
        std::thread::sleep(Duration::from_millis(100));
    }
}

/// A number that changes while rustup works: the bytes of its downloads, and the parts that it is unpacking.
fn rustup_progress() -> u64 {
    let home = std::env::var_os("RUSTUP_HOME").map(PathBuf::from);
    let home = home.or_else(|| Some(std::env::home_dir()?.join(".rustup")));
    let Some(home) = home else { return 0 };
    let entries = std::fs::read_dir(home.join("downloads")).into_iter().flatten().flatten();
    // Asked by its path: on Windows a folder's list has the size from before the file was opened.
    let bytes: u64 = entries.filter_map(|entry| entry.path().metadata().ok()).map(|meta| meta.len()).sum();
    bytes + std::fs::read_dir(home.join("tmp")).map_or(0, |parts| parts.count() as u64)
}

/// The fallback: Debian's compiler, its library's source, and a minute of compiling.
fn build_from_debian() -> Result<()> {
    if process::find_on_path("rustup").is_none() {
        bail!("that method needs rustup too, to switch between two toolchains");
    }
    let rustc = Path::new("/usr/bin/rustc");
    system::apt_install(&["rustc-web", "cargo-web", "rust-web-src", "rust-web-llvm"], "Debian's compiler")?;
    let version = version_of(rustc).context("/usr/bin/rustc does not run, though rustc-web was installed")?;
    // The linker must be of the compiler's own LLVM; lld brings it under the name rust-lld.
    let llvm = llvm_major(&version).context("/usr/bin/rustc -vV reports no LLVM version")?;
    system::apt_install(&[&format!("lld-{llvm}")], "its linker")?;

    let mut print = process::command(rustc);
    print.args(["--print", "target-libdir", "--target", TARGET]).env_remove("RUSTUP_TOOLCHAIN");
    let libdir =
        process::output_of(print).context("/usr/bin/rustc does not report where its libraries are")?;
    if !holds_library_for(Path::new(&libdir), &version) {
        build_library(&version, &libdir)?;
    }

    let mut link = process::command("rustup");
    link.args(["toolchain", "link", DEBIAN_TOOLCHAIN, "/usr"]);
    let step = Step {
        name: "name the toolchain",
        limit: Duration::from_secs(30),
        by_hand: "Manual fix: `rustup toolchain link wasm-debian /usr`.",
    };
    step.quietly(link)?;
    if !has_target(Some(DEBIAN_TOOLCHAIN)) {
        bail!("the libraries are in {libdir}, but the toolchain '{DEBIAN_TOOLCHAIN}' does not see them");
    }
    Ok(())
}

/// Builds the standard library with Debian's compiler and puts it where that compiler looks for it.
fn build_library(version: &str, libdir: &str) -> Result<()> {
    let scratch = paths::cache_dir()?.join("wasm32-std");
    progress::note(&format!(
        "{TARGET}: building the standard library from Debian's source (about a minute) …"
    ));
    let build = std_library::Build {
        toolchain: Path::new("/usr/bin"),
        target: TARGET,
        // wasm-bindgen-test's harness links `test`.
        crates: "std,panic_abort,test",
        profile: "panic = \"abort\"\ncodegen-units = 1",
    };
    let built = build.run(&scratch)?;
    // Another compiler's libraries must go; the stamp comes last, when all is whole. As root, through sudo if need be.
    let mut script = format!(
        "set -e; mkdir -p '{libdir}'; rm -f '{libdir}'/*.rlib '{libdir}'/*.rmeta '{libdir}/{STAMP}'\n"
    );
    for path in &built {
        script.push_str(&format!("install -m 644 '{}' '{libdir}/'\n", path.display()));
    }
    std::fs::write(scratch.join(STAMP), version)?;
    script.push_str(&format!("install -m 644 '{}' '{libdir}/{STAMP}'\n", scratch.join(STAMP).display()));
    system::as_root(&script, "copy the wasm32 standard library", Duration::from_secs(60))?;
    let _ = std::fs::remove_dir_all(&scratch);
    Ok(())
}

fn version_of(rustc: &Path) -> Option<String> {
    let mut command: Command = process::command(rustc);
    command.arg("-vV").env_remove("RUSTUP_TOOLCHAIN");
    process::output_of(command)
}

fn llvm_major(version: &str) -> Option<&str> {
    let line = version.lines().find_map(|line| line.strip_prefix("LLVM version: "))?;
    line.split('.').next().filter(|major| !major.is_empty() && major.bytes().all(|b| b.is_ascii_digit()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_linker_is_that_of_the_compilers_llvm() {
        let version = "rustc 1.96.0 (ac68faa20 2026-05-25)\nrelease: 1.96.0\nLLVM version: 22.1.8";
        assert_eq!(llvm_major(version), Some("22"));
        assert_eq!(llvm_major("rustc 1.96.0"), None);
    }
}

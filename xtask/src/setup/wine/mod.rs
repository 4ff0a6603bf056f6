//! Wine, which runs programs for Windows on Linux, and MinGW, which links them.
//!
//! Both are installed on Debian, and used wherever else they are found. The Windows that Wine makes (its prefix) is in the cache folder, so the
//! developer's own is not touched.

use super::{download, system};
use crate::process::{self, Step};
use crate::{paths, progress};
use anyhow::{Context, Result, bail};
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::time::Duration;

/// The preloader reserves the fixed addresses of Windows. Without it, Linux sometimes puts a new process's heap there, and the process fails to
/// start with "Internal error" (1359).
const PACKAGES: [&str; 4] = ["wine", "wine64", "wine64-preloader", "gcc-mingw-w64-x86-64-win32"];
const MINGW: &str = "x86_64-w64-mingw32-gcc";

/// A prefix in which Rust's programs run.
pub struct Wine {
    prefix: PathBuf,
}

impl Wine {
    /// Gives a command the variables with which `wine` uses this prefix.
    pub fn prepare(&self, command: &mut Command) {
        command.env("WINEPREFIX", &self.prefix).env("WINEDEBUG", "-all");
        // No offers to download .NET and a browser, no entries in the desktop's menus, and no debugger that waits after a crash.
        command.env("WINEDLLOVERRIDES", "mscoree,mshtml,winemenubuilder.exe,winedbg.exe=");
        command.env_remove("DISPLAY").env_remove("WAYLAND_DISPLAY");
        // Wine writes the names of files in the locale's encoding.
        command.env("LC_ALL", "C.UTF-8");
    }

    /// Keeps Wine's server and background programs running during `work`. Else they end after each program, while the next one starts.
    pub fn stay_up(&self, work: impl FnOnce() -> Result<()>) -> Result<()> {
        // It waits for a line, and ends with its input: also when this process is killed.
        let mut cmd = process::command("wine");
        cmd.args(["cmd", "/C", "set /P line="])
            .stdin(Stdio::piped())
            .stdout(Stdio::null())
            .stderr(Stdio::null());
        self.prepare(&mut cmd);
        let mut waiting = process::spawn(&mut cmd, "wine cmd")?;
        let done = work();
        let _ = waiting.kill();
        let _ = waiting.wait();
        done
    }

    fn run(&self, program: &str, args: &[&str]) -> Result<()> {
        let mut command = process::command(program);
        command.args(args);
        self.prepare(&mut command);
        let step = Step { name: program, limit: Duration::from_secs(300), by_hand: "See its output above." };
        step.quietly(command)
    }
}

/// Finds both, and installs what is missing.
///
/// # Errors
/// Why they cannot be had, in a sentence.
pub fn ensure() -> Result<Wine> {
    if !cfg!(all(target_os = "linux", target_arch = "x86_64")) {
        bail!("Wine is used only on Linux for x86-64");
    }
    let is_missing = ["wine", MINGW].into_iter().any(|program| process::find_on_path(program).is_none());
    if system::is("debian") && (is_missing || system::is_installed("wine64")) {
        system::apt_install(&PACKAGES, "Wine with MinGW")?;
    } else if is_missing {
        bail!("Wine and MinGW are missing. Manual fix: install the packages that have `wine` and `{MINGW}`");
    }
    let mut wine = process::command("wine");
    wine.arg("--version");
    let said = process::output_of(wine).context("`wine --version` does not run")?;
    let version = said.trim_start_matches("wine-").split(' ').next().unwrap_or_default();
    let prefix = paths::tool_dir("wine", version)?;
    if !prefix.is_dir() {
        progress::note(&format!("Wine {version}: creating its prefix …"));
        make_prefix(&prefix)?;
    }
    progress::note(&format!("Wine {version}: with the prefix {}", prefix.display()));
    Ok(Wine { prefix })
}

fn make_prefix(dir: &Path) -> Result<()> {
    let wine = Wine { prefix: download::begin_folder(dir)? };
    wine.run("wine", &["wineboot", "--init"])?;
    // The registry is written when Wine's server ends.
    wine.run("wineserver", &["--wait"])?;
    let library = wine.prefix.join("drive_c/windows/system32/bcryptprimitives.dll");
    if !library.exists() {
        let mut gcc = process::command(MINGW);
        gcc.arg("-shared").arg(paths::root().join("xtask/src/setup/wine/random.c")).arg("-o").arg(library);
        let by_hand = "A newer Wine has this library.";
        Step { name: "build bcryptprimitives.dll", limit: Duration::from_secs(120), by_hand }.quietly(gcc)?;
    }
    download::put_in_place(&wine.prefix, dir)
}

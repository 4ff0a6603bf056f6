//! `cargo xtask build` and `cargo xtask serve`: the page, made by Trunk.
//!
//! Trunk compiles the page and its worker for wasm32, runs wasm-bindgen over both, and lays everything out in dist/ as
//! Trunk.toml and static/index.html say. Its last step is `publish.mjs`, which joins the styles and names the files by their content. `serve` is
//! `trunk watch`, which builds again whenever a file changes, with a server beside it ([`xtask::site`]). Until Trunk has built the
//! optimised page, and on a new machine Trunk itself has been compiled, it serves one that was built [quickly](quick).
//! `serve --dev` does not use Trunk: see [`dev`].

mod dev;
mod files;
pub mod quick;
mod styles;
mod watch;

pub use files::copy;

use crate::process::{self, Step};
use crate::setup::{self, Needs, Tools};
use crate::{compiler, os, paths, progress};
use anyhow::{Context, Result, bail};
use std::net::{Ipv4Addr, TcpListener};
use std::time::{Duration, SystemTime};
use xtask::site::Site;

/// The name of the hidden command that [`serve_dist_command`] is.
pub const SERVE_DIST: &str = "serve-dist";

/// Trunk's own default, kept so that plain `trunk serve` has the same URL.
const PORT: u16 = 8080;

/// `cargo xtask build`.
pub fn build_command(args: &[&str]) -> Result<()> {
    let options = Options::parse(args)?;
    if options.port.is_some() {
        bail!("--port is an option of `cargo xtask serve`");
    }
    let tools = setup::ensure(Needs::PAGE)?;
    build(&tools, options.release)
}

/// Builds the page into dist/.
pub fn build(tools: &Tools, release: bool) -> Result<()> {
    if release {
        compile_optimized(tools)?;
    }
    progress::note("building the page with Trunk …");
    let mut trunk = tools.wasm_command("trunk");
    trunk.arg("build");
    if release {
        trunk.arg("--release");
    }
    let step = Step {
        name: "trunk build",
        limit: Duration::from_secs(60 * 60),
        by_hand: "See Trunk's output above; `cargo xtask setup` checks the tools.",
    };
    step.openly(trunk)?;
    progress::note(&format!("the page is in {}", paths::dist_dir().display()));
    Ok(())
}

/// Compiles both programs as Trunk would. Trunk starts a cargo command for each, and these wait for each other while cores are idle.
fn compile_optimized(tools: &Tools) -> Result<()> {
    compile(tools, "web", quick::PACKAGES.map(|package| ["--package", package]).as_flattened())
}

/// Compiles the programs that `selection` names. Cargo prints its progress and the compiler's errors.
fn compile(tools: &Tools, profile: &str, selection: &[&str]) -> Result<()> {
    let mut cargo = tools.wasm_command("cargo");
    cargo
        .args(["build", "--target", "wasm32-unknown-unknown", "--profile", profile, "--bins"])
        .args(selection);
    let by_hand = "See cargo's output above.";
    Step { name: "compile the page", limit: Duration::from_secs(60 * 60), by_hand }.openly(cargo)
}

/// `cargo xtask serve`.
pub fn serve_command(args: &[&str]) -> Result<()> {
    let options = Options::parse(args)?;
    // Before the long build, not after it.
    let listener = listen(options.port)?;
    if !options.release {
        return dev::serve(listener);
    }
    drop(listener);
    compiler::build_without_incremental_state();
    let stage = match quick::build(&paths::dist_dir()) {
        Ok(()) => PageBuild::Quick,
        Err(why) => {
            progress::note(&format!(
                "the quick build is not available ({why:#}); the optimized build follows"
            ));
            PageBuild::Optimised
        }
    };

    // The server is a process of its own, and this one becomes Trunk: so whoever ends this process, by Ctrl-C or by
    // its id, ends Trunk, and the server goes with it.
    os::end_children_with_this_process().context("cannot make the server exit with this process")?;
    let this = std::env::current_exe().context("cannot find the path of this executable")?;
    let port = options.port.map_or("any".to_owned(), |port| port.to_string());
    process::command(this)
        .args([SERVE_DIST, &port, &progress::elapsed().as_secs().to_string(), stage.name()])
        .env("CARGO_MANIFEST_DIR", paths::root().join("xtask"))
        .spawn()
        .context("cannot start the process that serves the page")?;
    let tools = setup::ensure(Needs::PAGE)?;
    // Trunk reports the same error, and then waits for the fix.
    let _ = compile_optimized(&tools);
    progress::note("building the page with Trunk …");
    let mut trunk = tools.wasm_command("trunk");
    trunk.args(["watch", "--release"]);
    let error = os::become_program(&mut trunk);
    bail!(
        "`trunk watch` failed to start: {error}. Manual fix: `{}`, then `trunk serve --release`",
        os::USE_ENV
    )
}

/// Which page is in dist/, or will be the first there.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum PageBuild {
    /// One that was built quickly is there; Trunk's takes its place.
    Quick,
    /// Trunk's, as it is published.
    Optimised,
}

impl PageBuild {
    const ALL: [PageBuild; 2] = [PageBuild::Quick, PageBuild::Optimised];

    fn name(self) -> &'static str {
        match self {
            PageBuild::Quick => "quick",
            PageBuild::Optimised => "optimised",
        }
    }
}

/// The hidden command that serves dist/ once a page is there, and says in the terminal which one. `args`: the port or `any`, how many seconds
/// `cargo xtask serve` had been running already, and the [`PageBuild`].
pub fn serve_dist_command(args: &[&str]) -> Result<()> {
    let [port, earlier_seconds, stage] = args else { bail!("serve-dist is started by `cargo xtask serve`") };
    let (asked, earlier_seconds): (Option<u16>, u64) = (port.parse().ok(), earlier_seconds.parse()?);
    let stage = PageBuild::ALL.into_iter().find(|known| known.name() == *stage).context("which page?")?;
    let trunk = os::parent_id();
    let seconds = || earlier_seconds + progress::elapsed().as_secs();
    let wait_and_check_trunk = || {
        std::thread::sleep(Duration::from_millis(200));
        os::parent_id() == trunk
    };
    let built_at = || paths::dist_dir().join("index.html").metadata().and_then(|index| index.modified()).ok();

    // Without a quick build, wait until Trunk has written a new page.
    let began = SystemTime::now();
    let quick = built_at().filter(|_| stage == PageBuild::Quick);
    while quick.is_none() && built_at().is_none_or(|built| built < began) {
        if !wait_and_check_trunk() {
            return Ok(()); // Trunk has ended, and has said why.
        }
    }

    // Somebody may have taken the port during the build.
    let listener = listen(asked)?;
    let port = listener.local_addr()?.port();
    std::thread::spawn(move || Site::new(paths::dist_dir()).serve(&listener));
    // Let Trunk finish its own lines.
    std::thread::sleep(Duration::from_millis(300));
    const AGAIN: &str = "It rebuilds whenever a file changes (then reload it).";
    let what_next = match stage {
        PageBuild::Quick => {
            "This is a quick, slower-running build: the optimized build replaces it in a few minutes."
        }
        PageBuild::Optimised => AGAIN,
    };
    progress::say(&format!(
        "\nThe page is ready after {} s. {what_next} Ctrl-C stops it.\n\n    http://127.0.0.1:{port}/\n",
        seconds()
    ));

    // Serve until Trunk exits, and announce when its build replaces the quick one.
    let mut is_quick = stage == PageBuild::Quick;
    while wait_and_check_trunk() {
        if is_quick && built_at().is_some_and(|built| Some(built) != quick) {
            is_quick = false;
            progress::say(&format!(
                "\nThe optimized build is ready after {} s: reload the page. {AGAIN}\n\n    http://127.0.0.1:{port}/\n",
                seconds()
            ));
        }
    }
    Ok(())
}

/// Listens on the port that was asked for, which must be free; else on the first free one from Trunk's own default on.
fn listen(asked: Option<u16>) -> Result<TcpListener> {
    let try_on = |port: u16| TcpListener::bind((Ipv4Addr::LOCALHOST, port)).ok();
    match asked {
        Some(port) => try_on(port)
            .with_context(|| format!("port {port} is in use by another program: choose another with --port")),
        None => (PORT..PORT + 50)
            .find_map(try_on)
            .context("no port from 8080 to 8129 is free: choose one with --port"),
    }
}

struct Options {
    release: bool,
    port: Option<u16>,
}

impl Options {
    fn parse(args: &[&str]) -> Result<Self> {
        let mut options = Self { release: true, port: None };
        let mut args = args.iter();
        while let Some(arg) = args.next() {
            match *arg {
                "--release" => options.release = true,
                "--dev" => options.release = false,
                "--port" => {
                    let port = args.next().context("--port needs a number, as in --port 8080")?;
                    options.port = Some(
                        port.parse()
                            .with_context(|| format!("--port: '{port}' is not a valid port number"))?,
                    );
                }
                other => bail!("unknown option '{other}': see `cargo xtask help`"),
            }
        }
        Ok(options)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn options_are_read_and_wrong_ones_are_refused() {
        assert!(Options::parse(&[]).unwrap().release);
        assert!(!Options::parse(&["--dev"]).unwrap().release);
        assert_eq!(Options::parse(&["--port", "9000"]).unwrap().port, Some(9000));
        for wrong in [&["--port"][..], &["--port", "70000"], &["--prot", "1"]] {
            assert!(Options::parse(wrong).is_err(), "{wrong:?}");
        }
    }

    #[test]
    fn a_taken_port_is_refused_if_asked_for_and_passed_over_if_not() {
        let taken = TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).unwrap();
        let port = taken.local_addr().unwrap().port();
        assert!(listen(Some(port)).is_err());
        let first = listen(None).unwrap();
        let second = listen(None).unwrap();
        assert_ne!(first.local_addr().unwrap(), second.local_addr().unwrap());
    }
}

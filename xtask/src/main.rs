//! `cargo xtask`: the one place for every developer command.
//!
//! It is a Rust program and not a set of scripts so that a machine with nothing but Rust can run it: a newcomer clones
//! the repository, types `cargo xtask serve` or `cargo xtask test`, and what is missing is installed on the way, once,
//! by version, into a cache folder. It has few dependencies, because it is compiled before anything else happens.
//!
//! - [`progress`] prints steps with their elapsed seconds;
//! - [`process`] runs other programs: with a log, a heartbeat, a time limit, and a clean environment;
//! - [`compiler`] has the settings of that environment that shorten builds;
//! - [`os`] has what differs between Windows and the other systems;
//! - [`paths`] knows where the repository, the build folders and the cache of tools are;
//! - [`setup`] installs what is missing and hands back the [`setup::Tools`] that other commands run with;
//! - [`page`] builds and serves the page, [`test`] checks everything, [`budgets`] limits what is compiled, [`bench`] measures.

mod bench;
mod budgets;
mod compiler;
mod os;
mod other_systems;
mod package;
mod page;
mod paths;
mod process;
mod progress;
mod publish;
mod real;
mod setup;
#[cfg(test)]
mod structure;
mod sweep;
mod test;
mod wheel;

use anyhow::{Result, bail};

const HELP: &str = "\
cargo xtask <command>

  setup                 install what is missing: the wasm32 target and the pinned tools (safe to repeat)
  serve [--port P] [--dev]
                        build the page and serve it; the URL is printed when it is ready.
                        --dev: unoptimized; rebuilds in seconds and reloads the page when you save a file
  build [--dev]         build the page into dist/, a static site (release; --dev: quick and large)
  package [--files]     the npm package: vitrine-VERSION.tgz, with the page and with servers for tests
  wheel [OPTION …]      the Python wheel, in target/wheels: vitrine-servers and a pytest plugin; options go to `maturin build`
  publish [OPTION …]    upload the crates that crates.io lacks, and wait for its rate limit; options go to `cargo publish`
  test -p CRATE [FILTER]
                        the native tests of one crate, such as session, or those whose names contain FILTER
  test quick            format, clippy and the unit tests; needs nothing but Rust
  test [--rest | --all | layer …]
                        the layers native, wasm and smoke. --rest runs the rest of the gate instead: lint, long, scripts,
                        page, browser, python and java. --all runs both, and exhaustive, chromium, examples, git,
                        firefox, webkit, oldest, systems and wine.
                        For CI: --strict fails if a step is not run; --prebuilt tests what `package` built earlier
  format                run rustfmt on every source file
  bench engine [--rounds N] [--quick] [--only TEXT] [--server PATH]
                        vitrine-server's CPU time per request, compared with redis-server and valkey-server
  bench growth [the same options]
                        every command at two sizes, compared with redis-server; lists those that take over 1.3 times as long
  bench memory [--quick] [--only TEXT] [--server PATH]
                        resident bytes per key, compared with redis-server, and what remains after FLUSHALL and MEMORY PURGE
  bench clients [real] [ports] [javascript] [page] [--only TEXT]
                        six client libraries through failures, simulated and on real servers (Linux); writes their page
  bench code [--rounds N]
                        the counter example through a failover, simulated and in Node.js with six redis-server processes
  bench fidelity [--generated N|A..B] [--only TEXT] [--server PATH …] [--reuse] [--save]
                        how often simulated runs match real ones in failovers, lost writes and outage (Linux): the drills, or
                        generated fault schedules, which reshard from number 100000 on. --reuse: recorded real results;
                        --save: record. See docs/internals/FIDELITY.md
  bench fidelity --only size | --size SIZE [--reuse]
                        fork, save, load, full sync and copy-on-write at 0.2, 2 and 8 GB (Linux, 13 GB of free memory)
  bench page [--rounds N]
                        how long a visitor waits until the cluster is ready, over several loads in Chromium
  bench day [--hours N] [--calm]
                        the tab's memory over a day of load and faults (--calm: none); VITRINE_DIST selects a page to measure
  bench backup          the time and memory to save a cluster of 100 MB, and one near the limit, and to open it in a new profile
  bench views           the time between frames in each view, under load, with few keys and with a million
  bench size [--rounds N]
                        the time and memory that six nodes of 50 GB cost the tab, beside the default cluster
  bench sim [--browser [--rounds N]]
                        the simulator's speed; --browser compares the published page in Chromium with the native build
  bench travel [--browser]
                        the cost of rewinding, natively or in headless Chromium's worker
  pictures [FOLDER] [SIZE-THEME …]
                        screenshots of the page in all states, sizes and themes (target/pictures); fails if text is
                        covered, cut off or broken mid-word. index.html shows them all. A name such as 1280x720-dark
                        takes only those pictures
  pictures --steps SIZE-THEME [NAME …]
                        screenshots of each step of these lessons, or of all (target/pictures)
  pictures --docs       make the README's recording of a failover, the tour's screenshot and the other docs/*.webp
  pictures --lessons [NAME …]
                        record the replies and diagrams that the lessons' static pages show (web/site/recordings)
  real SCENARIO [--server PATH …] [--isolate]
                        play a scenario on real servers, with a PATH for each version, and check its expectations;
                        --isolate: use network namespaces (Linux) even without a network or disk fault
  sweep [--seeds A..B] [--minutes M] [--threads N] [--hashes [--browser]]
                        check random clusters under random faults; failures are minimized and printed;
                        --hashes: the first hundred seeds against tests/corpus/sweep_hashes.txt,
                        with --browser in headless Chromium
  env                   print the variables that plain `trunk serve` and `wasm-pack` need here:
";

fn help() -> String {
    format!("{HELP}{:24}{}\n", "", os::USE_ENV)
}

fn main() {
    progress::elapsed(); // the clock starts here
    if let Err(error) = run() {
        progress::say("");
        progress::say(&format!("xtask: {error}"));
        for cause in error.chain().skip(1) {
            progress::say(&format!("  because {cause}"));
        }
        std::process::exit(1);
    }
}

fn run() -> Result<()> {
    let mut args = std::env::args().skip(1);
    let command = args.next().unwrap_or_default();
    let rest: Vec<String> = args.collect();
    let rest: Vec<&str> = rest.iter().map(String::as_str).collect();
    match command.as_str() {
        "setup" => {
            no_more_arguments(&rest)?;
            setup::run()
        }
        "build" => page::build_command(&rest),
        "serve" => page::serve_command(&rest),
        page::SERVE_DIST => page::serve_dist_command(&rest),
        "package" => package::run(&rest),
        "publish" => publish::run(&rest),
        "wheel" => wheel::run(&rest),
        "test" => test::run(&rest),
        "format" => {
            no_more_arguments(&rest)?;
            test::format()
        }
        "bench" => bench::run(&rest),
        "pictures" => bench::pictures(&rest),
        "real" => real::play(&rest),
        "sweep" => sweep::run(&rest),
        "env" => {
            no_more_arguments(&rest)?;
            setup::print_env()
        }
        "" | "help" | "-h" | "--help" => {
            print!("{}", help());
            Ok(())
        }
        other => bail!("unknown command '{other}'.\n\n{}", help()),
    }
}

fn no_more_arguments(rest: &[&str]) -> Result<()> {
    match rest.first() {
        Some(argument) => bail!("unexpected argument '{argument}'.\n\n{}", help()),
        None => Ok(()),
    }
}

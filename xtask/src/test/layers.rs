//! The steps of each layer, except the [end-to-end tests](super::end_to_end) and the [examples](super::examples).
//!
//! A *layer* is a group of checks that `cargo xtask test NAME` selects. A *step* is one line of its summary.

use super::gate;
use super::in_browser::webdriver_json;
use super::pool::Job;
use super::programs::{self, Program};
use super::steps::Steps;
use crate::budgets::code_size;
use crate::page::quick;
use crate::process::{self, Step};
use crate::setup::{Tools, cross_rust, oldest_rust, wine};
use crate::{other_systems, package, page, paths, progress};
use anyhow::Result;
use std::cmp::Reverse;
use std::path::Path;
use std::process::Command;
use std::time::Duration;

/// Files that were written before oxlint checked their folders, and do not pass it.
const OLDER_THAN_LINT: &[&str] = &[
    "tests/package/{clients.test.mjs,support.mjs,types.ts}",
    "web/code/src/guest/{assert,buffer,calls,loop,main,net,servers,stacks,util}.ts",
    "web/code/src/libraries/{ioredis,redis,wrap}.ts",
    "web/code/src/runner/{frame,page,sessions,supervisor,words,worker}.ts",
    "web/package/src/{errors,node,options,servers,vitrine-engine*}.{ts,js}",
];
/// The tests that need redis-server 7.0.15 are in modules of this name; see [`vitrine_launch::redis`].
pub(super) const LIVE: &str = "live::";

/// Modules among the crates' own tests that play whole lessons and runbooks, or need Node.js. The layer `native` runs them, `unit` does not.
const WHOLE_RUNS: [&str; 6] = [
    "error_link::tests::",
    "engine::tests::",
    "panels::compare::tests::",
    "panels::lesson::tests::",
    "same_instant_tests::",
    "runbook_tests::",
];
/// Single tests that run JavaScript in Node.js, outside those modules.
const NEED_NODE: [&str; 3] = [
    "readonly_names_the_failover",
    "node_redis_calls_with_the_same_words_get_their_own_replies",
    "a_result_with_code_is_judged_although_the_runner_takes_its_time",
];

impl Steps<'_> {
    pub fn lint(&mut self) {
        self.format_and_clippy();
        self.step("default features", |_| {
            let mut cargo = native_cargo("clippy");
            cargo.args(["--package", "vitrine-core", "--lib", "--", "-D", "warnings"]);
            let hint = "This is what a user's test compiles. See core/sim/platforms/no_kubernetes.rs.";
            run_step("clippy of vitrine-core alone", 30, hint, cargo)
        });
        self.step("docs", |_| {
            let mut cargo = native_cargo("doc");
            // Naming an example enables the features of dev-dependencies, as `--all-targets` does for clippy.
            cargo.args(["--workspace", "--no-deps", "--keep-going", "--lib", "--example", "sweep"]);
            // The root package only re-exports vitrine-test, whose library has the same name.
            cargo.args(["--exclude", "vitrine"]);
            share_checks_with_clippy(cargo.env("RUSTDOCFLAGS", "-D warnings"));
            run_step("cargo doc", 30, "Every warning of rustdoc is an error here.", cargo)
        });
    }

    pub fn format_and_clippy(&mut self) {
        self.step("format", |_| {
            let mut cargo = native_cargo("fmt");
            cargo.args(["--all", "--", "--check"]);
            let hint = "`cargo fmt --all` fixes it.";
            run_step("rustfmt", 5, hint, cargo)
        });
        self.step("clippy", |_| {
            // `--all-targets` leaves out the tests that run only where they are named, even if it is combined with their name.
            [&["--all-targets"][..], &["--test", programs::END_TO_END]].into_iter().try_for_each(|targets| {
                let mut cargo = native_cargo("clippy");
                cargo.arg("--workspace").args(targets).args(["--", "-D", "warnings"]);
                let hint = "Every warning is an error here; what clippy printed says what it wants.";
                run_step("clippy", 30, hint, cargo)
            })
        });
    }

    pub fn oldest(&mut self) {
        let name = format!("check with Rust {}", oldest_rust::VERSION);
        let bin = match oldest_rust::ensure() {
            Ok(bin) => bin,
            Err(why) => return self.skip(&name, &format!("{why:#}")),
        };
        self.step(&name, |_| {
            let mut cargo = process::command(bin.join("cargo"));
            cargo.args(["check", "--locked", "--workspace", "--all-targets"]);
            cargo.current_dir(paths::root()).env("RUSTC", bin.join("rustc"));
            cargo.env("CARGO_TARGET_DIR", paths::target_dir().join("oldest"));
            let hint = "Change the code, or raise `rust-version` in Cargo.toml and the README.";
            run_step("cargo check", 30, hint, cargo)
        });
    }

    pub fn systems(&mut self) {
        let name = "clippy for Windows and macOS";
        match cross_rust::ensure() {
            Ok(rust) => self.step(name, |_| {
                run_step(
                    "clippy",
                    30,
                    "`cargo xtask test systems` runs this step alone.",
                    other_systems::clippy(&rust)?,
                )
            }),
            Err(why) => self.skip(name, &format!("{why:#}")),
        }
    }

    pub fn wine(&mut self) {
        let name = "tests for Windows under Wine";
        match wine::ensure().and_then(|wine| Ok((cross_rust::ensure()?, wine))) {
            Ok((rust, wine)) => self.step(name, |_| {
                let cargo = other_systems::tests_under_wine(&rust, &wine);
                wine.stay_up(|| {
                    run_step("cargo test", 30, "`cargo xtask test wine` runs this step alone.", cargo)
                })
            }),
            Err(why) => self.skip(name, &format!("{why:#}")),
        }
    }

    /// The unit tests of all crates, which need nothing but Rust.
    pub fn unit(&mut self) {
        self.tests("unit tests", |tools| {
            let skipped = WHOLE_RUNS.iter().chain(&NEED_NODE).chain(&[LIVE]);
            let args = Vec::from_iter(skipped.flat_map(|name| ["--skip", name]));
            Ok(jobs(&programs::unit_tests()?, tools, &args))
        });
    }

    pub fn native(&mut self) {
        let Some(build) = self.produce("compile the native tests", |_| programs::all()) else { return };
        self.step("each library is compiled once", |_| build.check_compiled_once());
        let compiled = build.into_programs();
        self.step("code size of the native programs", |_| code_size::check_native(&compiled));

        let programs = native_tests(compiled);
        let without_long = Vec::from_iter(gate::LONG.iter().flat_map(|name| ["--skip", name]));
        let short = programs.iter().filter(|program| !is_long(program));
        self.tests("native tests", |tools| {
            Ok(short.map(|program| program.job(tools, &without_long)).collect())
        });
        self.step("documentation tests", |_| {
            let mut cargo = native_cargo("test");
            // With the root package, the libraries have the features that they were compiled with.
            cargo.args(["--no-fail-fast", "--doc", "--package", "vitrine", "--package", "vitrine-test"]);
            cargo.args(
                programs.iter().flat_map(|program| &program.with_doctests).flat_map(|id| ["--package", id]),
            );
            run_step("cargo test --doc", 30, "`cargo test --workspace --doc` runs this step alone.", cargo)
        });
    }

    /// The native tests that take long, or wait for a real server.
    pub fn long(&mut self) {
        let Some(build) = self.produce("compile the long tests", |_| programs::all()) else { return };
        let programs = native_tests(build.into_programs());
        let filter = |program| if is_long(program) { &[] } else { gate::LONG };
        self.tests("long tests", |tools| Ok(programs.iter().map(|it| it.job(tools, filter(it))).collect()));
        self.all_have_run("long tests", gate::LONG);

        let name = "tests beside a real redis-server";
        let live = jobs(&programs, self.tools, &["--ignored", LIVE]);
        match &self.tools.redis {
            Some(Err(why)) => self.left_out(live, name, why),
            _ => self.tests(name, |_| Ok(live.into_iter().map(|job| job.with_spare_threads(2)).collect())),
        }
    }

    /// The native tests again, with all cases in place of each sample.
    pub fn exhaustive(&mut self) {
        self.tests("exhaustive tests", |tools| {
            let mut jobs = jobs(&native_tests(programs::all()?.into_programs()), tools, &[]);
            for job in &mut jobs {
                job.command.env(vitrine_launch::EXHAUSTIVE, "1");
            }
            Ok(jobs)
        });
    }

    /// The checks that need Node.js and no cargo.
    pub fn scripts(&mut self) {
        self.code();
        self.step("lint of the npm package and the runner", |tools| {
            let ignored = OLDER_THAN_LINT.iter().map(|path| format!("--ignore-pattern={path}"));
            let folders = ["web/package/src", "web/code/src", "tests/package", "tests/code", "tests/clients"];
            oxlint(tools, ignored.chain(folders.map(String::from)))
        });
        self.typescript("search", "`node web/search/query.mjs QUERY` shows a query's results.");
        self.typescript("site", "`node --test tests/site/site.test.mjs` runs this step alone.");
    }

    /// Type-checks web/NAME, lints it and tests/NAME, and runs those tests.
    fn typescript(&mut self, name: &str, by_hand: &'static str) {
        self.step(&format!("the {name}"), |tools| {
            let mut tsc = tools.node_command();
            tsc.args(["node_modules/typescript/bin/tsc", "-p", &format!("web/{name}")]);
            run_step("tsc", 5, "What it printed says why.", tsc)?;
            oxlint(tools, [format!("web/{name}"), format!("tests/{name}")])?;
            let mut node = tools.node_command();
            node.args(["--test", &format!("tests/{name}/{name}.test.mjs")]);
            run_step("node --test", 5, by_hand, node)
        });
    }

    /// The editor and the runner of the visitor's code.
    fn code(&mut self) {
        self.step("types of web/code", |tools| {
            let mut node = tools.node_command();
            node.args(["node_modules/typescript/bin/tsc", "-p", "web/code"]);
            run_step("tsc", 5, "What it printed says why.", node)
        });
        let run = |tools: &Tools, file: &str| {
            let mut node = tools.node_command();
            with_redis(&mut node, tools);
            node.args(["--test", file]);
            run_step("node --test", 15, &format!("`node --test {file}` runs this step alone."), node)
        };
        self.step("the runner of code", |tools| run(tools, "tests/code/runner.test.mjs"));
        let name = "the runner of code beside a real redis-server";
        match self.tools.redis.clone() {
            Some(Err(why)) => self.skip(name, &why),
            _ => self.step(name, |tools| run(tools, "tests/code/live.test.mjs")),
        }
    }

    /// Lists the tests of these jobs as not run.
    pub(super) fn left_out(&mut self, jobs: Vec<Job>, what: &str, why: &str) {
        let list = |mut job: Job| {
            job.command.arg("--list");
            process::output_of(job.command).unwrap_or_default()
        };
        let lists = Vec::from_iter(jobs.into_iter().map(list));
        let lines = lists.iter().flat_map(|list| list.lines());
        let tests = Vec::from_iter(lines.filter_map(|line| line.strip_suffix(": test")));
        self.skip(&format!("{} {what}", tests.len()), why);
        for test in tests {
            progress::say(&format!("           not run: {test}"));
        }
    }

    pub fn wasm(&mut self) {
        self.step("wasm-pack test in Chromium", |tools| {
            let mut wasm_pack = tools.wasm_command("wasm-pack");
            wasm_pack.args(["test", "--headless", "--chrome", "--mode", "no-install"]);
            if let Some(driver) = &tools.chromedriver {
                wasm_pack.arg("--chromedriver").arg(driver);
            }
            wasm_pack.args([".", "--profile", quick::PROFILE]);
            wasm_pack.env("WASM_BINDGEN_TEST_WEBDRIVER_JSON", webdriver_json(tools)?);
            if std::env::var_os("WASM_BINDGEN_TEST_TIMEOUT").is_none() {
                // Seconds for all of them; the default of 20 is for unit tests.
                wasm_pack.env("WASM_BINDGEN_TEST_TIMEOUT", "1800");
            }
            run_step("wasm-pack test", 60, "`cargo xtask test wasm` runs this step alone.", wasm_pack)
        });
    }

    pub fn page(&mut self) {
        self.has_page = self.produce("page", |tools| page::build(tools, true)).is_some();
        if self.has_page {
            self.step("code size of the page", |_| code_size::check_page());
            self.step("npm package", |tools| {
                package::put_together(tools, package::Compression::Fast)?;
                package::pack(tools)
            });
        }
    }

    pub fn prebuilt_page(&mut self) {
        self.has_page = self.produce("page", |_| package::check_built(&paths::root())).is_some();
    }
}

/// `cargo xtask format`.
pub fn format() -> Result<()> {
    let mut cargo = native_cargo("fmt");
    cargo.args(["--all"]);
    run_step("rustfmt", 5, "What it printed says why.", cargo)
}

/// Returns the test programs that need no page. The largest have the longest tests, so they come first.
fn native_tests(mut programs: Vec<Program>) -> Vec<Program> {
    programs.retain(|program| program.is_test && program.name != programs::END_TO_END);
    programs.sort_by_cached_key(|program| Reverse(program.path.metadata().map_or(0, |file| file.len())));
    programs
}

fn is_long(program: &Program) -> bool {
    gate::LONG_PACKAGES.iter().any(|folder| program.folder.ends_with(folder))
}

fn jobs(programs: &[Program], tools: &Tools, args: &[&str]) -> Vec<Job> {
    programs.iter().map(|program| program.job(tools, args)).collect()
}

fn with_redis(command: &mut Command, tools: &Tools) {
    if let Some(Ok(folder)) = &tools.redis {
        command.env(vitrine_launch::redis::FOLDER, folder);
    }
}

/// Runs a command with visible output. `by_hand` is the advice to print if it fails.
pub(super) fn run_step(name: &str, limit_minutes: u64, by_hand: &str, command: Command) -> Result<()> {
    Step { name, limit: Duration::from_secs(limit_minutes * 60), by_hand }.openly(command)
}

fn oxlint(tools: &Tools, paths: impl IntoIterator<Item = String>) -> Result<()> {
    let mut node = tools.node_command();
    node.args(["node_modules/oxlint/bin/oxlint", "--deny-warnings"]).args(paths);
    run_step("oxlint", 5, "Every warning is an error here.", node)
}

/// The machine's own cargo, in the root of the repository.
fn native_cargo(subcommand: &str) -> Command {
    let mut cargo = process::command("cargo");
    cargo.arg(subcommand).current_dir(paths::root());
    cargo
}

/// Sets the variables that `cargo clippy -- -D warnings` sets, so that cargo finds clippy's results up to date. Without them it would check
/// every crate of the workspace again.
fn share_checks_with_clippy(cargo: &mut Command) {
    let mut rustc = process::command("rustc");
    rustc.args(["--print", "sysroot"]).current_dir(paths::root());
    let bin = process::output_of(rustc).map(|sysroot| Path::new(&sysroot).join("bin"));
    if let Some(driver) = bin.and_then(|bin| process::program_in(&bin, "clippy-driver")) {
        cargo.env("RUSTC_WORKSPACE_WRAPPER", driver);
        cargo.env("CLIPPY_ARGS", "-D__CLIPPY_HACKERY__warnings__CLIPPY_HACKERY__");
    }
}

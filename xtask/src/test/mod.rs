//! `cargo xtask test`: chooses layers, installs what they need, and runs them. docs/internals/DEVELOPING.md says what each layer checks.
//!
//! A step that fails does not stop the next ones, unless they need its product, so one run reports every failure.

mod end_to_end;
mod examples;
mod gate;
mod in_browser;
mod layers;
mod one_crate;
mod pool;
pub mod programs;
mod steps;
mod summary;
#[cfg(test)]
mod workflow;

pub use in_browser::{InBrowser, with_browser};

use crate::compiler;
use crate::setup::{self, Needs, cross_rust, wine};
use anyhow::{Result, bail};
use std::collections::BTreeSet;
use steps::Steps;

/// `quick`: needs nothing but Rust.
const QUICK: [&str; 2] = ["lint", "unit"];
/// Without arguments.
const USUAL: [&str; 3] = ["native", "wasm", "smoke"];
/// `--rest`: the rest of the *gate*, which every commit must pass.
const REST: [&str; 7] = ["lint", "long", "scripts", "page", "browser", "python", "java"];
/// What `--all`, the *release check*, adds to the gate.
const RELEASE: [&str; 9] =
    ["exhaustive", "chromium", "examples", "git", "firefox", "webkit", "oldest", "systems", "wine"];

/// What the command line asks for.
#[derive(Debug, PartialEq, Eq)]
struct Plan<'a> {
    layers: BTreeSet<&'a str>,
    /// Whether `lint` leaves out the docs.
    quick: bool,
    /// Whether a step that is not run counts as a failure.
    strict: bool,
    /// Whether the page and the npm package are already built.
    prebuilt: bool,
}

impl<'a> Plan<'a> {
    fn parse(args: &[&'a str]) -> Result<Plan<'a>> {
        let quick = args.contains(&"quick") && !args.contains(&"lint") && !args.contains(&"--all");
        let mut plan = Plan { layers: BTreeSet::new(), quick, strict: false, prebuilt: false };
        let known: BTreeSet<&str> = QUICK.into_iter().chain(USUAL).chain(REST).chain(RELEASE).collect();
        for &arg in args {
            match arg {
                "quick" => plan.layers.extend(QUICK),
                "--all" => plan.layers.extend(USUAL.into_iter().chain(REST).chain(RELEASE)),
                "--rest" => plan.layers.extend(REST),
                "--strict" => plan.strict = true,
                "--prebuilt" => plan.prebuilt = true,
                layer if known.contains(layer) => drop(plan.layers.insert(layer)),
                _ => bail!(
                    "there is no layer '{arg}': choose from {}, or use quick, --rest, --all or -p CRATE",
                    Vec::from_iter(known).join(", ")
                ),
            }
        }
        if plan.layers.is_empty() {
            plan.layers.extend(USUAL);
        }
        if plan.has_any(&["browser", "chromium", "git", "firefox", "webkit"]) {
            plan.layers.insert("page");
        }
        Ok(plan)
    }

    fn has_any(&self, layers: &[&str]) -> bool {
        layers.iter().any(|layer| self.layers.contains(layer))
    }

    fn needs(&self) -> Needs {
        Needs {
            page: self.has_any(&["page"]),
            node: self.has_any(&["page", "native", "long", "exhaustive", "scripts", "smoke"])
                || self.has_any(&["python", "java", "examples"]),
            wasm_tests: self.has_any(&["wasm"]),
            // One test in Firefox continues what Chromium saved.
            browser: self.has_any(&["wasm", "smoke", "browser", "chromium", "git", "firefox", "webkit"]),
            other_browsers: self.has_any(&["firefox", "webkit"]),
            python: self.has_any(&["python"]),
            redis: self.has_any(&["long", "scripts", "chromium", "firefox"]),
            lint: self.has_any(&["lint"]),
        }
    }

    /// Returns the steps of those `layers` that are planned.
    fn select(&self, layers: &[(&str, Run)]) -> Vec<Run> {
        layers.iter().filter(|(name, _)| self.layers.contains(name)).map(|(_, run)| *run).collect()
    }
}

/// Runs some steps of a layer.
type Run = fn(&mut Steps<'_>);

/// `cargo xtask test [quick | --rest | --all | layer …]`, or `cargo xtask test -p CRATE [FILTER]`.
pub fn run(args: &[&str]) -> Result<()> {
    if let ["-p" | "--package", rest @ ..] = args {
        return one_crate::run(rest);
    }

    let plan = Plan::parse(args)?;
    compiler::build_without_incremental_state();
    let tools = setup::ensure(plan.needs())?;
    if plan.has_any(&["wine"]) {
        // Now, because apt may ask for a password, and both lanes need the compiler. The layer itself says what is missing.
        let _ = (wine::ensure(), cross_rust::ensure());
    }
    if plan.has_any(&["java"]) {
        // Also now, because of apt.
        let _ = setup::languages::java_without_jedis();
    }
    if plan.has_any(&["examples"]) {
        let _ = setup::languages::java_with_jedis();
    }

    // Compiling one large crate often keeps only one core busy, so layers with different build folders run at the same time.
    let first_lane = plan.select(&[
        ("lint", if plan.quick { |it| it.format_and_clippy() } else { |it| it.lint() }),
        ("unit", |it| it.unit()),
        ("native", |it| it.native()),
        ("long", |it| it.long()),
        ("exhaustive", |it| it.exhaustive()),
        ("python", |it| it.python()),
        ("java", |it| it.java()),
        ("examples", |it| it.examples()),
        ("oldest", |it| it.oldest()),
        ("systems", |it| it.systems()),
    ]);
    let second_lane = plan.select(&[
        ("smoke", |it| it.quick_page()),
        ("wasm", |it| it.wasm()),
        ("page", if plan.prebuilt { |it| it.prebuilt_page() } else { |it| it.page() }),
        ("scripts", |it| it.scripts()),
        ("wine", |it| it.wine()),
    ]);
    // These have timeouts in real time, so nothing runs beside them.
    let alone = plan.select(&[
        ("smoke", |it| it.smoke()),
        ("browser", |it| it.journeys_and_storage()),
        ("chromium", |it| it.rest_in_chromium()),
        ("git", |it| it.git()),
        ("firefox", |it| it.firefox()),
        ("webkit", |it| it.webkit()),
    ]);

    let mut steps = Steps::new(&tools);
    let run_all = |layers: &[Run], steps: &mut Steps<'_>| layers.iter().for_each(|run| run(steps));
    if first_lane.is_empty() || second_lane.is_empty() {
        run_all(&[first_lane, second_lane].concat(), &mut steps);
    } else {
        steps.side_by_side(|steps| run_all(&first_lane, steps), |steps| run_all(&second_lane, steps))?;
    }
    run_all(&alone, &mut steps);
    if plan.has_any(&["chromium", "firefox"]) {
        steps.end_to_end_without_redis();
    }

    steps.summary.conclude(plan.strict)
}

/// `cargo xtask format`.
pub fn format() -> Result<()> {
    setup::ensure(Needs { lint: true, ..Needs::default() })?;
    layers::format()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn plan<'a>(args: &[&'a str]) -> Plan<'a> {
        Plan::parse(args).unwrap()
    }

    #[test]
    fn an_unknown_layer_is_refused_before_anything_is_installed() {
        let error = run(&["nativ"]).unwrap_err().to_string();
        assert!(error.contains("nativ") && error.contains("browser"), "{error}");
    }

    #[test]
    fn the_gate_and_the_release_layers_are_all_layers() {
        let gate = &plan(&[]).layers | &plan(&["--rest"]).layers;
        assert_eq!(&gate | &RELEASE.into(), plan(&["--all"]).layers);
        assert!(RELEASE.iter().all(|layer| !gate.contains(layer)));
        assert_eq!(Vec::from_iter(plan(&["webkit"]).layers), ["page", "webkit"]);
    }

    #[test]
    fn only_quick_leaves_out_the_docs() {
        assert!(plan(&["quick"]).quick && !plan(&[]).quick && !plan(&["quick", "lint"]).quick);
    }

    #[test]
    fn only_the_release_check_needs_other_browsers_and_compilers() {
        assert!(
            !plan(&[]).needs().page,
            "the README's command compiles neither Trunk nor the optimized page"
        );
        for gate in [plan(&[]), plan(&["--rest"])] {
            assert!(!gate.has_any(&["oldest", "systems", "wine"]) && !gate.needs().other_browsers);
        }
        assert_eq!(plan(&["quick"]).needs(), Needs { lint: true, ..Needs::default() });
    }
}

//! Telling test programs where the browsers are, and running a single test of tests/sim in Chromium.

use crate::page::quick;
use crate::paths;
use crate::process::Step;
use crate::setup::{self, Needs, Tools};
use anyhow::{Context, Result};
use std::path::PathBuf;
use std::process::Command;
use std::time::Duration;

/// How long a build for [`InBrowser`] may take, in seconds.
const BUILD_LIMIT_S: u64 = 40 * 60;

const CHROME_FLAGS: [&str; 7] = [
    // With the default budget, optimizing costs a short test more than it saves.
    "js-flags=--wasm-tiering-budget=500000000",
    "disable-gpu",
    "disable-quic",
    "no-first-run",
    "disable-background-networking",
    "disable-component-update",
    "disable-sync",
];

/// Where the page, the browser, its driver and the judge of accessibility are. What drives them serves the folder itself and starts a driver of its own.
pub fn with_browser(command: &mut Command, tools: &Tools) {
    command.env("VITRINE_DIST", paths::dist_dir());
    tools.with_node(command);
    if let (Some(chrome), Some(driver)) = (&tools.chrome, &tools.chromedriver) {
        command.env("CHROME", chrome).env("CHROMEDRIVER", driver);
    }
    if let (Some(firefox), Some(driver)) = (&tools.firefox, &tools.geckodriver) {
        command.env("FIREFOX", firefox).env("GECKODRIVER", driver);
    }
    if let Some(driver) = &tools.webkit_driver {
        command.env("WEBKITDRIVER", driver);
    }
    if let Some(axe) = &tools.axe {
        command.env("VITRINE_AXE", axe);
    }
}

/// How wasm-bindgen's test runner is to start the browser: the one that was found, and without its talk to its makers,
/// which is slow to fail on a machine that cannot reach them. (The runner adds what makes it headless.)
pub fn webdriver_json(tools: &Tools) -> Result<PathBuf> {
    let path = paths::target_dir().join("webdriver.json");
    let binary = tools.chrome.as_ref().map(|chrome| format!("\"binary\": {:?}, ", chrome.to_string_lossy()));
    let args: Vec<String> = CHROME_FLAGS.iter().map(|arg| format!("{arg:?}")).collect();
    let json = format!(
        "{{\"goog:chromeOptions\": {{{}\"args\": [{}]}}}}\n",
        binary.unwrap_or_default(),
        args.join(", ")
    );
    std::fs::write(&path, json).with_context(|| format!("cannot write {}", path.display()))?;
    Ok(path)
}

/// One test of tests/sim, compiled to WebAssembly, in headless Chromium. Cargo itself is asked for it, with wasm-pack's runner.
pub struct InBrowser {
    /// The test; it is run though it may be ignored where nobody asks for it by name.
    pub test: &'static str,
    /// Optimised as a release is, for what measures.
    pub release: bool,
    /// How long the test may take, in seconds.
    pub limit_s: u32,
    /// What to do where it fails, in a sentence.
    pub by_hand: &'static str,
}

impl InBrowser {
    pub fn run(&self) -> Result<()> {
        let tools = setup::ensure(Needs { wasm_tests: true, browser: true, ..Needs::default() })?;
        let mut cargo = tools.wasm_command("cargo");
        cargo.args(["test", "--target", "wasm32-unknown-unknown", "--test", "sim"]);
        cargo.args(["--profile", if self.release { "dist" } else { quick::PROFILE }]);
        cargo.args(["--", "--include-ignored", "--nocapture", self.test]);
        cargo.env("CARGO_TARGET_WASM32_UNKNOWN_UNKNOWN_RUNNER", "wasm-bindgen-test-runner");
        if let Some(driver) = &tools.chromedriver {
            cargo.env("CHROMEDRIVER", driver);
        }
        cargo.env("WASM_BINDGEN_TEST_WEBDRIVER_JSON", webdriver_json(&tools)?);
        cargo.env("WASM_BINDGEN_TEST_TIMEOUT", self.limit_s.to_string());
        let limit = Duration::from_secs(u64::from(self.limit_s) + BUILD_LIMIT_S);
        Step { name: &format!("{} in Chromium", self.test), limit, by_hand: self.by_hand }.openly(cargo)
    }
}

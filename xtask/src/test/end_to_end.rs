//! The layers that drive a page in a browser: `smoke` on the quick page, the others on the optimized one.

use super::gate;
use super::in_browser::with_browser;
use super::layers::LIVE;
use super::pool::Job;
use super::programs;
use super::steps::Steps;
use crate::page::quick;
use crate::paths;
use crate::setup::Tools;
use anyhow::Result;
use std::ffi::OsString;
use std::path::PathBuf;

/// The module of the smoke tests.
const SMOKE: &str = "smoke::";
/// The modules of the tests that need these browsers; `in_every_browser!` makes them.
const IN_FIREFOX: &str = "::firefox::";
const IN_WEBKIT: &str = "::webkit::";
/// The prefix of the tests that run a documented example in Rust, Go or Java.
pub(super) const EXAMPLES: &str = "the_example_in_";
/// The test that installs the wheel, and runs the pytest plugin's tests.
pub(super) const WHEEL: &str = "the_wheel_";
/// The test in which npm clones the repository and compiles xtask.
const FROM_GIT: &str = "package::it_installs_from_git";

impl Steps<'_> {
    pub fn quick_page(&mut self) {
        self.has_quick_page = self.produce("quick page", |_| quick::build(&quick_page())).is_some();
    }

    pub fn smoke(&mut self) {
        let name = "smoke tests in Chromium";
        if !self.has_quick_page {
            return self.skip(name, "the quick page was not built");
        }
        self.tests(name, |tools| jobs(tools, &[SMOKE], &[("VITRINE_DIST", quick_page().into())]));
    }

    pub fn journeys_and_storage(&mut self) {
        let others = [IN_FIREFOX, IN_WEBKIT].map(|name| ["--skip", name]);
        let selected = gate::in_chromium();
        self.on_page("journeys and storage in Chromium", &[&selected, others.as_flattened()].concat());
        if self.has_page {
            self.all_have_run("browser tests", &selected);
        }
    }

    pub fn rest_in_chromium(&mut self) {
        let elsewhere =
            [IN_FIREFOX, IN_WEBKIT, EXAMPLES, WHEEL, FROM_GIT].into_iter().chain(gate::in_chromium());
        let filter = Vec::from_iter(elsewhere.flat_map(|name| ["--skip", name]));
        self.on_page("the other end-to-end tests in Chromium", &filter);
    }

    /// It tests the last commit, which can differ from the files.
    pub fn git(&mut self) {
        self.on_page("installation from git", &[FROM_GIT]);
    }

    pub fn firefox(&mut self) {
        self.other_browser("Firefox", IN_FIREFOX, self.tools.geckodriver.is_some());
    }

    pub fn webkit(&mut self) {
        self.other_browser("WebKit", IN_WEBKIT, self.tools.webkit_driver.is_some());
    }

    /// Names the end-to-end tests that were left out for lack of redis-server.
    pub fn end_to_end_without_redis(&mut self) {
        if let Some(Err(why)) = &self.tools.redis {
            let jobs = jobs(self.tools, &[LIVE], &[]).unwrap_or_default();
            self.left_out(jobs, "end-to-end tests beside a real redis-server", why);
        }
    }

    fn other_browser(&mut self, browser: &str, module: &str, is_installed: bool) {
        let name = format!("end-to-end tests in {browser}");
        if is_installed {
            return self.on_page(&name, &[module]);
        }
        let jobs = jobs(self.tools, &[module], &[]).unwrap_or_default();
        self.left_out(jobs, &name, &format!("{browser} is not installed"));
    }

    fn on_page(&mut self, name: &str, filter: &[&str]) {
        if !self.has_page {
            return self.skip(name, "the page was not built");
        }
        let live: &[&str] = if matches!(self.tools.redis, Some(Ok(_))) { &[] } else { &["--skip", LIVE] };
        self.tests(name, |tools| jobs(tools, &[filter, live].concat(), &[]));
    }
}

/// Not dist/, where `cargo xtask serve` or the layer `page` may be at work.
fn quick_page() -> PathBuf {
    paths::target_dir().join("smoke-page")
}

/// Compiles the end-to-end tests, and returns jobs that run them with these arguments and environment variables.
pub(super) fn jobs(tools: &Tools, args: &[&str], variables: &[(&str, OsString)]) -> Result<Vec<Job>> {
    let job = |program: &programs::Program| {
        let mut job = program.job(tools, args).with_spare_threads(2);
        with_browser(&mut job.command, tools);
        job.command.envs(variables.iter().cloned());
        // Without it, the log has the reason for a failure only after the last test.
        job.command.arg("--nocapture");
        job
    };
    Ok(programs::end_to_end()?.iter().map(job).collect())
}

//! The layers that run the documented examples in Python, Go and Java, and the one for vitrine-core.

use super::end_to_end::{self, EXAMPLES, WHEEL};
use super::layers::run_step;
use super::steps::Steps;
use crate::setup::languages::{self, Variables};
use crate::{paths, process, wheel};
use anyhow::Result;

impl Steps<'_> {
    pub fn python(&mut self) {
        self.step("ruff and mypy", |_| lint_python());
        self.tests("the wheel and the pytest plugin", |tools| {
            end_to_end::jobs(
                tools,
                &[WHEEL],
                &[("VITRINE_MATURIN", languages::python_tool("maturin")?.into())],
            )
        });
    }

    pub fn java(&mut self) {
        let java = languages::java_without_jedis();
        self.example("the Java example with a stub of Jedis", "java_with_a_stub", java);
    }

    /// The examples that compile the engine again, or whose libraries not every machine can get.
    pub fn examples(&mut self) {
        self.example("the Go example", "go", languages::go());
        match crate::bench::clients::go(&["vet"]) {
            Ok(vet) => self.step("go vet", |_| run_step("go vet", 5, "See its output above.", vet)),
            Err(why) => self.skip("go vet", &format!("{why:#}")),
        }
        let rust = format!("{EXAMPLES}rust_");
        self.tests("the example of vitrine-core", |tools| end_to_end::jobs(tools, &[&rust], &[]));
        self.example("the Java example with Jedis", "java_with_jedis", languages::java_with_jedis());
    }

    /// Runs the ignored test of one example with these variables, or lists it as not run.
    fn example(&mut self, name: &str, test: &str, variables: Result<Variables>) {
        let variables = match variables {
            Ok(variables) => variables,
            Err(why) => return self.skip(name, &format!("{why:#}")),
        };
        let test = format!("{EXAMPLES}{test}_");
        self.tests(name, |tools| end_to_end::jobs(tools, &["--ignored", &test], &variables));
    }
}

fn lint_python() -> Result<()> {
    let ruff = [&["check", "."][..], &["format", "--check", "."]].map(|args| ("ruff", args));
    for (tool, args) in ruff.into_iter().chain([("mypy", &["--strict", "python"][..])]) {
        let mut command = process::command(languages::python_tool(tool)?);
        command
            .args(args)
            .arg(paths::root().join("tests/clients/programs/redis_py.py"))
            .current_dir(wheel::project());
        let cache = paths::target_dir().join(tool);
        command.env("RUFF_CACHE_DIR", &cache).env("MYPY_CACHE_DIR", &cache);
        run_step(tool, 5, "Every warning is an error here.", command)?;
    }
    Ok(())
}

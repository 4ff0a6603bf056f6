//! Compares the runbook's shell with real bash, the GNU tools and redis-cli, by the standard output and the exit status of one-liners.
//!
//! The one-liners are in `tests/corpus/shell/*.txt`. Each must produce bash's result, unless it begins with
//! [`REFUSED`], in which case the shell must refuse it. `live` runs bash. The other test reads bash's
//! recorded results from the `.expected` files, so that the comparison runs on every machine. The session's tests
//! compare the terminal and a pod with the same results.

use super::Shell;
use crate::read::{Runbook, read};
use crate::rehearsal::Rehearsal;
use std::path::{Path, PathBuf};
use std::rc::Rc;
use vitrine_collections::OrdMap;
use vitrine_core::sim::language::Scenario;
use vitrine_core::sim::world::World;
use vitrine_experiment::task::finish;
use vitrine_report::runbook::{Pace, Topic};
use vitrine_shell::{Flow, Halt, Host};

/// Marks a one-liner that the shell must refuse.
const REFUSED: &str = "refused: ";
/// The same for one whose result is recorded, because a pod or the terminal runs it.
const REFUSED_HERE: &str = "refused in a runbook: ";

macro_rules! samples {
    ($($name:literal),*) => {
        [$(($name, include_str!(concat!("../../../../../tests/corpus/shell/samples/", $name)))),*]
    };
}

/// The files in the working directory of every one-liner.
const SAMPLES: [(&str, &str); 5] =
    samples!("clients.txt", "conf.txt", "info.txt", "nodes.txt", "sentinel.txt");

/// The exit status and the standard output.
type StatusAndOutput = (i32, String);

fn world() -> World {
    Scenario::parse("vitrine 2\nseed 1\nnode A1 port 6379\nrun for 1s\n").unwrap().run(u64::MAX).unwrap().0
}

/// Runs a one-liner in the runbook's shell. An error is the reason for refusing it.
fn ours(world: &World, case: &str) -> Result<StatusAndOutput, String> {
    let inputs: Rc<vitrine_report::runbook::Inputs> = Rc::new(Pace::Script.into());
    let runbook: Rc<Runbook> =
        Rc::new(read(&format!("#!/bin/bash\n{case}\n"), &inputs).map_err(|why| why.to_string())?);
    let rehearsal = Rehearsal::new(world, runbook.clone(), Default::default(), Rc::default());
    let mut shell = Shell::new(rehearsal, runbook.clone(), inputs);
    for (name, text) in SAMPLES {
        shell.save(name, text, false).unwrap();
    }
    let printed = finish(shell.printed_by(&runbook.statements));
    let outcome = match printed {
        Ok(printed) => (shell.status, printed),
        Err(Halt::Unclear(why) | Halt::Over(why)) => return Err(why),
        Err(other) => panic!("{other:?} escapes from `{case}`"),
    };
    let report = shell.rehearsal.report(&runbook, Vec::new(), &[]);
    match report.findings.into_iter().find(|finding| finding.topic == Topic::Unchecked && finding.line > 0) {
        Some(finding) => Err(finding.text),
        None => Ok(outcome),
    }
}

fn cases_in(path: &Path) -> Vec<String> {
    let text = std::fs::read_to_string(path).unwrap_or_else(|error| panic!("{}: {error}", path.display()));
    text.lines().filter(|line| !line.trim().is_empty() && !line.starts_with('#')).map(str::to_owned).collect()
}

/// Returns the files of one-liners.
fn corpus() -> Vec<PathBuf> {
    let package = std::env::var("CARGO_MANIFEST_DIR").unwrap_or(env!("CARGO_MANIFEST_DIR").to_owned());
    let entries = std::fs::read_dir(Path::new(&package).join("../../../tests/corpus/shell")).unwrap();
    let paths = entries.map(|entry| entry.unwrap().path());
    let files: Vec<_> = paths.filter(|path| path.extension().is_some_and(|end| end == "txt")).collect();
    assert!(!files.is_empty(), "tests/corpus/shell has no one-liners");
    files
}

/// Describes each one-liner that does not produce the expected result.
fn differences(cases: &[String], expected: &OrdMap<String, StatusAndOutput>) -> Vec<String> {
    let world = world();
    let difference = |case: &String| {
        if let Some(case) = case.strip_prefix(REFUSED).or(case.strip_prefix(REFUSED_HERE)) {
            return ours(&world, case).ok().map(|ours| format!("{case}\n  is not refused: {ours:?}"));
        }
        let Some(real) = expected.get(case) else {
            return Some(format!("{case}\n  is not recorded; see docs/internals/DEVELOPING.md"));
        };
        let ours = ours(&world, case);
        (ours.as_ref() != Ok(real)).then(|| format!("{case}\n  bash: {real:?}\n  ours: {ours:?}"))
    };
    cases.iter().filter_map(difference).collect()
}

fn recording(file: &Path) -> OrdMap<String, StatusAndOutput> {
    let text = std::fs::read_to_string(file.with_extension("expected")).unwrap_or_default();
    text.lines().map(|line| serde_json::from_str::<(String, StatusAndOutput)>(line).unwrap()).collect()
}

#[track_caller]
fn assert_none(differences: &[String]) {
    assert!(differences.is_empty(), "{} differ:\n{}", differences.len(), differences.join("\n"));
}

#[test]
fn one_liners_match_recorded_bash_results() {
    let all = corpus().into_iter().flat_map(|file| differences(&cases_in(&file), &recording(&file)));
    assert_none(&all.collect::<Vec<_>>());
}

#[test]
fn wrong_output_wrong_status_and_wrong_refusals_are_differences() {
    let count = |case: &str, status, output: &str| {
        differences(&[case.to_owned()], &[(case.to_owned(), (status, output.to_owned()))].into()).len()
    };
    assert_eq!([count("echo a", 0, "a\n"), count("refused: frobnicate", 0, "")], [0, 0]);
    assert_eq!([count("echo a", 0, "a"), count("echo a", 1, "a\n")], [1, 1]);
    assert_eq!([count("frobnicate", 0, ""), count("refused: echo a", 0, "a\n")], [1, 1]);
}

mod live {
    use super::*;
    use std::process::{Child, Command, Stdio};

    /// The only programs on a one-liner's `PATH`, so that a stray `rm` or `redis-cli` is not found. This is
    /// not a sandbox.
    const PROGRAMS: &str = "awk base64 basename bash cat column comm cut date diff dirname echo egrep env expr false fgrep fold grep \
                            head join nl paste printenv printf rev sed seq sh sleep sort tac tail tee test timeout tr true uniq wc xargs";
    /// Only the corpus may use these, because its lines are known to stay in their folder.
    const FILE_PROGRAMS: &str = "cp find ls md5sum mkdir mv rm rmdir sha1sum sha256sum touch";

    /// A temporary folder in which bash runs.
    struct Bash(PathBuf);

    /// The redis-server behind the corpus's `redis-cli`. It listens only on a socket in the folder of bash.
    struct Server(Child);

    impl Drop for Server {
        fn drop(&mut self) {
            let _ = self.0.kill();
            let _ = self.0.wait();
        }
    }

    impl Bash {
        fn new() -> Bash {
            let bash = Bash(std::env::temp_dir().join(format!("vitrine-shell-{}", std::process::id())));
            std::fs::create_dir_all(bash.0.join("bin")).unwrap();
            bash.allow(PROGRAMS);
            bash
        }

        fn prepare(&self, script: &str) {
            Command::new("bash").args(["-c", script]).current_dir(&self.0).status().expect("bash is on PATH");
        }

        fn allow(&self, programs: &str) {
            self.prepare(&format!("for p in {programs}; do f=$(type -P $p) && ln -s \"$f\" bin/$p; done"));
        }

        /// Adds a `redis-cli` that reaches only a new server. Returns `None` if Redis is not installed.
        fn add_redis_cli(&self) -> Option<Server> {
            let mut command = Command::new("redis-server");
            command.args(["--port", "0", "--unixsocket", "socket", "--save", ""]).current_dir(&self.0);
            let server = Server(command.stdout(Stdio::null()).spawn().ok()?);

            self.prepare(
                r#"printf '#!/bin/sh\nexec %q -s ../socket "$@"\n' "$(type -P redis-cli)" > bin/redis-cli
                chmod +x bin/redis-cli
                for _ in {1..600}; do [ -S socket ] && break; sleep 0.1; done"#,
            );
            Some(server)
        }

        /// Runs a one-liner. An error names a program that this machine lacks.
        fn run(&self, case: &str) -> Result<StatusAndOutput, String> {
            let folder = self.0.join("work");
            let _ = std::fs::remove_dir_all(&folder);
            std::fs::create_dir(&folder).unwrap();
            for (name, text) in SAMPLES {
                std::fs::write(folder.join(name), text).unwrap();
            }
            // After an expansion error, `bash -c` exits with a different status than a script does.
            std::fs::write(self.0.join("runbook"), format!("#!/bin/bash\n{case}\n")).unwrap();
            let mut command = Command::new(self.0.join("bin/timeout"));
            command.args(["20", "bash", "../runbook"]).current_dir(&folder).stdin(Stdio::null()).env_clear();
            command.env("PATH", self.0.join("bin")).env("LC_ALL", "C").env("HOME", &folder);
            let output = command.output().expect("GNU timeout is on PATH");
            let errors = String::from_utf8_lossy(&output.stderr);
            match errors.lines().find(|line| line.ends_with("command not found")) {
                Some(line) => Err(line.to_owned()),
                None => {
                    Ok((output.status.code().unwrap_or(-1), String::from_utf8_lossy(&output.stdout).into()))
                }
            }
        }
    }

    impl Drop for Bash {
        fn drop(&mut self) {
            let _ = std::fs::remove_dir_all(&self.0);
        }
    }

    /// Prints a result for each one-liner of a file, and returns those that differ.
    fn survey(bash: &Bash, file: &Path) -> Vec<String> {
        let world = world();
        let mut different = Vec::new();
        for case in cases_in(file) {
            let case = case.strip_prefix(REFUSED).unwrap_or(&case);
            match ours(&world, case).map(|ours| (bash.run(case), ours)) {
                Err(why) => println!("refused    {case}\n  {why}"),
                Ok((Ok(real), ours)) if real == ours => println!("equal      {case}"),
                Ok((real, ours)) => {
                    println!("DIFFERENT  {case}\n  bash: {real:?}\n  ours: {ours:?}");
                    different.push(case.to_owned());
                }
            }
        }
        different
    }

    /// `VITRINE_ONE_LINERS` names a file to run instead of the corpus.
    #[test]
    #[cfg_attr(target_vendor = "apple", ignore = "needs bash 5 and the GNU tools")]
    fn one_liners_match_bash() {
        let bash = Bash::new();
        if let Some(file) = std::env::var_os("VITRINE_ONE_LINERS") {
            return assert_none(&survey(&bash, Path::new(&file)));
        }
        bash.allow(FILE_PROGRAMS);
        let _server = bash.add_redis_cli();

        let is_blessed = std::env::var_os("VITRINE_BLESS").is_some();
        let mut all = Vec::new();
        for file in corpus() {
            let cases = cases_in(&file);
            let recorded = recording(&file);
            let ask = |case: &String| {
                let case = &case.strip_prefix(REFUSED_HERE).unwrap_or(case).to_owned();
                // Minimal systems have no `column`, `rev` or Redis.
                let outcome = bash.run(case).unwrap_or_else(|missing| {
                    println!("compared with the recording only: {case}\n  {missing}");
                    recorded.get(case).unwrap_or_else(|| panic!("{case}: {missing}")).clone()
                });
                (case.clone(), outcome)
            };
            let bash_results: Vec<_> =
                cases.iter().filter(|case| !case.starts_with(REFUSED)).map(ask).collect();
            if is_blessed {
                let lines = bash_results.iter().map(|pair| serde_json::to_string(pair).unwrap() + "\n");
                std::fs::write(file.with_extension("expected"), lines.collect::<String>()).unwrap();
            }
            all.extend(differences(&cases, &bash_results.into_iter().collect()));
        }
        assert_none(&all);
    }
}

//! The program as tests in other languages use it, and the examples of docs/TESTING.md as they stand there, each in a new folder.

use std::path::{Path, PathBuf};
use std::process::Command;
use tempfile::TempDir;

const PROGRAM: &str = env!("CARGO_BIN_EXE_vitrine-servers");
/// With this line of redis.conf no failover happens.
const NO_FAILOVER: &str = "cluster-replica-no-failover yes";
const WHY_NOT: &str = "A2 does not take over: `cluster-replica-no-failover yes`";

fn root() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).ancestors().nth(2).expect("this is core/test-servers").to_owned()
}

/// The only block of a language in the docs.
fn example(language: &str) -> String {
    let docs = std::fs::read_to_string(root().join("docs/TESTING.md")).unwrap().replace("\r\n", "\n");
    let blocks: Vec<&str> = docs.split(&format!("```{language}\n")).skip(1).collect();
    assert_eq!(blocks.len(), 1, "every example in {language} has to be run");
    blocks[0].split("```").next().unwrap().to_owned()
}

/// Whether the command succeeded, and what it printed.
fn run(command: &mut Command) -> (bool, String) {
    let output = command.output().unwrap_or_else(|why| panic!("{command:?} does not start: {why}"));
    (output.status.success(), String::from_utf8_lossy(&[output.stdout, output.stderr].concat()).into_owned())
}

fn passes(command: &mut Command) {
    let (passed, printed) = run(command);
    assert!(passed, "{command:?}\n{printed}");
}

#[test]
fn it_does_what_the_npm_package_does() {
    let tests = root().join("tests/package/servers.test.mjs");
    passes(Command::new("node").arg("--test").arg(tests).env("VITRINE_SERVERS", PROGRAM));
}

#[test]
fn the_example_in_python_passes_only_with_a_failover() {
    let folder = TempDir::new().unwrap();
    let (python, bin) = if cfg!(windows) { ("python", ".venv/Scripts") } else { ("python3", ".venv/bin") };
    passes(Command::new(python).args(["-m", "venv", ".venv"]).current_dir(&folder));
    let bin = folder.path().join(bin);
    passes(Command::new(bin.join("pip")).args(["install", "pytest", "redis"]));
    let path = std::env::var_os("PATH").unwrap_or_default();
    let ours = Path::new(PROGRAM).parent().unwrap().to_owned();
    let path = std::env::join_paths([ours].into_iter().chain(std::env::split_paths(&path))).unwrap();
    let pytest = |code: &str| {
        std::fs::write(folder.path().join("test_failover.py"), code).unwrap();
        run(Command::new(bin.join("pytest")).arg("test_failover.py").current_dir(&folder).env("PATH", &path))
    };
    let (passed, printed) = pytest(&example("python"));
    assert!(passed, "{printed}");
    let broken =
        example("python").replace("\"--shards\"", &format!("\"--conf\", \"{NO_FAILOVER}\", \"--shards\""));
    let (passed, printed) = pytest(&broken);
    assert!(!passed && printed.contains(WHY_NOT), "{printed}");
    let (passed, printed) = pytest(include_str!("sentinel.py"));
    assert!(passed, "{printed}");
}

#[test]
fn the_example_in_rust_passes_only_with_a_failover() {
    let folder = TempDir::new().unwrap();
    let here = format!("path = '{}'", root().join("core").display());
    let needs = example("toml").replace("git = \"URL of this repository\"", &here);
    let manifest = format!("[package]\nname = \"example\"\nedition = \"2024\"\n\n{needs}");
    std::fs::write(folder.path().join("Cargo.toml"), manifest).unwrap();
    let code = example("rust");
    let forbid = format!("cluster.line(\"each> CONFIG SET {NO_FAILOVER}\").unwrap(); let owner");
    let broken = code.replace("let owner", &forbid);
    let wrong = code.replace("Ok(\"blue\"", "Ok(\"green\"");
    std::fs::create_dir(folder.path().join("src")).unwrap();
    let all =
        format!("#![cfg(test)] mod right {{ {code} }}\nmod broken {{ {broken} }}\nmod wrong {{ {wrong} }}");
    std::fs::write(folder.path().join("src/lib.rs"), all).unwrap();

    let mut cargo = Command::new(env!("CARGO"));
    // The dependencies are kept for the next run.
    let target = Path::new(env!("CARGO_TARGET_TMPDIR")).join("example");
    let (_, printed) =
        run(cargo.args(["test", "--lib"]).current_dir(&folder).env("CARGO_TARGET_DIR", target));
    assert!(printed.contains("test right::a_key_survives_its_master ... ok"), "{printed}");
    let output_of =
        |module: &str| printed.split("\n---- ").find(|part| part.starts_with(module)).expect(&printed);
    assert!(output_of("broken").contains(WHY_NOT), "{printed}");
    for failed in ["broken", "wrong"] {
        assert_eq!(output_of(failed).matches("To see this run").count(), 1, "{printed}");
    }
}

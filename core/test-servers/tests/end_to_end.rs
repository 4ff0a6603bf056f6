//! The program as tests in other languages use it, and the examples of docs/TESTING.md as they stand there, each in a new folder.

use std::ffi::OsString;
use std::path::{Path, PathBuf};
use std::process::Command;
use tempfile::TempDir;

const PROGRAM: &str = env!("CARGO_BIN_EXE_vitrine-servers");
/// With this line of redis.conf no failover happens.
const NO_FAILOVER: &str = "cluster-replica-no-failover yes";
const WHY_NOT: &str = "A2 does not take over: `cluster-replica-no-failover yes`";
/// What a test says after [`with_lost_write`].
const WHY_LOST: &str = "1 acknowledged write is unreadable";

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

/// Returns the example with a write that never reaches the replica. Its key is not the one that the example reads, so only `lost 0` can
/// notice. `call` runs `LINE` in the example's language.
fn with_lost_write(code: &str, call: &str) -> String {
    let kill = code.lines().find(|line| line.contains("\"kill ")).expect("the example kills a master");
    let indent = &kill[..kill.len() - kill.trim_start().len()];
    let lines = ["cut A1 A2", "A1> SET {color}size large"];
    let added = lines.map(|line| format!("{indent}{}\n", call.replace("LINE", &format!("{line:?}"))));
    code.replace(kill, &(added.concat() + kill))
}

/// Asserts that an example passes, and that it fails when a write is lost. `test` runs some code as the example.
fn fails_only_with_a_lost_write(language: &str, call: &str, test: impl Fn(&str) -> (bool, String)) {
    let (passed, printed) = test(&example(language));
    assert!(passed, "{printed}");
    let (passed, printed) = test(&with_lost_write(&example(language), call));
    assert!(!passed && printed.contains(WHY_LOST), "{printed}");
}

/// Returns `PATH` with the folder of `vitrine-servers` in front.
fn path_with_program() -> OsString {
    let path = std::env::var_os("PATH").unwrap_or_default();
    let ours = Path::new(PROGRAM).parent().unwrap().to_owned();
    std::env::join_paths([ours].into_iter().chain(std::env::split_paths(&path))).unwrap()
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
fn it_takes_the_options_of_each_release() {
    let folders = std::fs::read_dir(root().join("tests/released")).unwrap();
    let tests = folders.map(|folder| folder.unwrap().path().join("npm/servers.test.mjs"));
    let tests: Vec<PathBuf> = tests.filter(|file| file.is_file()).collect();
    assert!(!tests.is_empty(), "tests/released has no release");
    passes(Command::new("node").arg("--test").args(tests).env("VITRINE_SERVERS", PROGRAM));
}

#[test]
fn the_example_in_python_passes_only_with_a_failover() {
    let folder = TempDir::new().unwrap();
    let (python, bin) = if cfg!(windows) { ("python", ".venv/Scripts") } else { ("python3", ".venv/bin") };
    passes(Command::new(python).args(["-m", "venv", ".venv"]).current_dir(&folder));
    let bin = folder.path().join(bin);
    passes(Command::new(bin.join("pip")).args(["install", "pytest", "redis"]));
    let path = path_with_program();
    let pytest = |code: &str| {
        std::fs::write(folder.path().join("test_failover.py"), code).unwrap();
        run(Command::new(bin.join("pytest")).arg("test_failover.py").current_dir(&folder).env("PATH", &path))
    };
    fails_only_with_a_lost_write("python", "cluster(LINE)", pytest);
    let broken =
        example("python").replace("\"--shards\"", &format!("\"--conf\", \"{NO_FAILOVER}\", \"--shards\""));
    let (passed, printed) = pytest(&broken);
    assert!(!passed && printed.contains(WHY_NOT), "{printed}");
    let (passed, printed) = pytest(include_str!("sentinel.py"));
    assert!(passed, "{printed}");
}

#[test]
#[ignore = "needs Go 1.24 or later"]
fn the_example_in_go_fails_when_a_write_is_lost() {
    let folder = TempDir::new().unwrap();
    let go = |args: &[&str]| {
        let mut go = Command::new("go");
        go.args(args).current_dir(&folder).env("PATH", path_with_program());
        go
    };
    passes(&mut go(&["mod", "init", "failover"]));
    passes(&mut go(&["get", "github.com/redis/go-redis/v9"]));
    fails_only_with_a_lost_write("go", "line(LINE)", |code| {
        std::fs::write(folder.path().join("failover_test.go"), code).unwrap();
        run(&mut go(&["test"]))
    });
}

#[test]
#[ignore = "needs Java 17 or later, and Jedis 7.2 or later and JUnit 5's console launcher in CLASSPATH"]
fn the_example_in_java_fails_when_a_write_is_lost() {
    fails_only_with_a_lost_write("java", "line(LINE);", |code| {
        let folder = TempDir::new().unwrap();
        std::fs::write(folder.path().join("FailoverTest.java"), code).unwrap();
        passes(Command::new("javac").arg("FailoverTest.java").current_dir(&folder));
        let mut java = Command::new("java");
        java.args(["org.junit.platform.console.ConsoleLauncher", "-cp", ".", "-c", "FailoverTest"]);
        run(java.arg("--fail-if-no-tests").current_dir(&folder).env("PATH", path_with_program()))
    });
}

#[test]
fn the_example_in_rust_passes_only_with_a_failover() {
    let folder = TempDir::new().unwrap();
    let here = format!("path = '{}'", root().join("core").display());
    let needs = example("toml").replace("path = \"../vitrine/core\"", &here);
    let manifest = format!("[package]\nname = \"example\"\nedition = \"2024\"\n\n{needs}");
    std::fs::write(folder.path().join("Cargo.toml"), manifest).unwrap();
    let code = example("rust");
    let forbid = format!("cluster.line(\"each> CONFIG SET {NO_FAILOVER}\").unwrap(); let owner");
    let broken = code.replace("let owner", &forbid);
    let wrong = code.replace("Ok(\"blue\"", "Ok(\"green\"");
    let losing = with_lost_write(&code, "cluster.line(LINE).unwrap();");
    std::fs::create_dir(folder.path().join("src")).unwrap();
    let all =
        format!("#![cfg(test)] mod right {{ {code} }}\nmod broken {{ {broken} }}\nmod wrong {{ {wrong} }}");
    std::fs::write(folder.path().join("src/lib.rs"), format!("{all}\nmod losing {{ {losing} }}")).unwrap();

    let mut cargo = Command::new(env!("CARGO"));
    // The dependencies are kept for the next run.
    let target = Path::new(env!("CARGO_TARGET_TMPDIR")).join("example");
    let (_, printed) =
        run(cargo.args(["test", "--lib"]).current_dir(&folder).env("CARGO_TARGET_DIR", target));
    assert!(printed.contains("test right::a_key_survives_its_master ... ok"), "{printed}");
    let output_of =
        |module: &str| printed.split("\n---- ").find(|part| part.starts_with(module)).expect(&printed);
    assert!(output_of("broken").contains(WHY_NOT), "{printed}");
    assert!(output_of("losing").contains(WHY_LOST), "{printed}");
    for failed in ["broken", "wrong", "losing"] {
        assert_eq!(output_of(failed).matches("To see this run").count(), 1, "{printed}");
    }
}

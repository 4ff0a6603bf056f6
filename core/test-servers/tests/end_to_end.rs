//! The program as tests in other languages use it, and the manual's examples for it, each in a new folder.
//!
//! `cargo xtask test python java examples` installs what the examples need, and passes it in the variables that these tests name.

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

/// The first block of a language in the docs. python/test_manual.py runs the other blocks in Python.
fn example(language: &str) -> String {
    let page = match language {
        "rust" | "toml" => "docs/internals/VITRINE-CORE.md",
        "python" => "docs/PYTHON.md",
        _ => "docs/LANGUAGES.md",
    };
    let docs = std::fs::read_to_string(root().join(page)).unwrap().replace("\r\n", "\n");
    let blocks: Vec<&str> = docs.split(&format!("```{language}\n")).skip(1).collect();
    assert!(blocks.len() == 1 || language == "python", "every example in {language} has to be run");
    blocks[0].split("```").next().unwrap().to_owned()
}

/// Returns the example with a write that never reaches the replica. Its key is not the one that the example reads, so only `lost 0` can
/// notice. `call` runs `LINE` in the example's language.
fn with_lost_write(code: &str, call: &str) -> String {
    let kills = |line: &&str| line.contains("\"kill ") || line.contains(".kill(");
    let kill = code.lines().find(kills).expect("the example kills a master");
    let indent = &kill[..kill.len() - kill.trim_start().len()];
    // Under `everysec`, a running fsync would keep the write off the disk too, which changes the message.
    let lines = ["A1> CONFIG SET appendfsync always", "cut A1 A2", "A1> SET {color}size large"];
    let added = lines.map(|line| format!("{indent}{}\n", call.replace("LINE", &format!("{line:?}"))));
    code.replace(kill, &(added.concat() + kill))
}

/// Asserts that an example passes without a warning, and that it fails when a write is lost. `test` runs some code as the example, in a new
/// folder. Returns what the failure printed.
fn fails_only_with_a_lost_write(
    language: &str,
    call: &str,
    test: impl Fn(&str, &Path) -> (bool, String) + Sync,
) -> String {
    let code = example(language);
    let test = |code: &str| test(code, TempDir::new().unwrap().path());
    // At the same time, because both mostly wait for a failover.
    let (green, red) = std::thread::scope(|scope| {
        let red = scope.spawn(|| test(&with_lost_write(&code, call)));
        (test(&code), red.join().unwrap())
    });
    let has_warning = green.1.contains("The servers skipped") || green.1.contains("EvidenceWarning");
    assert!(green.0 && !has_warning, "{}", green.1);
    assert!(!red.0 && red.1.contains(WHY_LOST) && red.1.contains("To see this run"), "{}", red.1);
    red.1
}

fn variable(name: &str) -> OsString {
    std::env::var_os(name)
        .unwrap_or_else(|| panic!("{name} is not set: run `cargo xtask test python java examples`"))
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
    let tests = ["servers", "faults"].map(|name| root().join(format!("tests/package/{name}.test.mjs")));
    passes(Command::new("node").arg("--test").args(tests).env("VITRINE_SERVERS", PROGRAM));
}

/// Builds the wheel in `folder` and returns its path.
fn build_wheel(folder: &Path) -> PathBuf {
    let mut maturin = Command::new(variable("VITRINE_MATURIN"));
    maturin.args(["build", "--locked", "--out"]).arg(folder.join("wheels"));
    maturin.arg("--target-dir").arg(folder.join("target")).current_dir(env!("CARGO_MANIFEST_DIR"));
    #[cfg(unix)]
    maturin.env("CARGO", cargo_with_prebuilt_program(folder));
    passes(&mut maturin);
    std::fs::read_dir(folder.join("wheels")).unwrap().next().unwrap().unwrap().path()
}

/// Returns a wrapper around cargo that reports the program under test instead of compiling one. maturin builds this package alone, which
/// changes the features of its dependencies, so it would compile the engine again.
#[cfg(unix)]
fn cargo_with_prebuilt_program(folder: &Path) -> PathBuf {
    use std::os::unix::fs::PermissionsExt;

    // A copy, because maturin moves it.
    let program = folder.join("vitrine-servers");
    std::fs::copy(PROGRAM, &program).unwrap();
    let id = Command::new(env!("CARGO")).args(["pkgid", "-p", "vitrine-servers"]).output().unwrap().stdout;
    let artifact = serde_json::json!({
        "reason": "compiler-artifact",
        "package_id": String::from_utf8(id).unwrap().trim(),
        "manifest_path": env!("CARGO_MANIFEST_PATH"),
        "target": { "kind": ["bin"], "crate_types": ["bin"], "name": "vitrine-servers", "src_path": "src/main.rs" },
        "profile": { "opt_level": "0", "debug_assertions": true, "overflow_checks": true, "test": false },
        "features": [],
        "filenames": [program],
        "executable": program,
        "fresh": true,
    });
    let wrapper = folder.join("cargo");
    let script = format!(
        "#!/bin/sh\n[ \"$1\" = rustc ] || exec '{}' \"$@\"\ncat <<'END'\n{artifact}\nEND\n",
        env!("CARGO")
    );
    std::fs::write(&wrapper, script).unwrap();
    std::fs::set_permissions(&wrapper, std::fs::Permissions::from_mode(0o755)).unwrap();
    wrapper
}

#[test]
fn the_wheel_runs_the_example_and_the_plugins_tests() {
    let home = TempDir::new().unwrap();
    let (python, bin) = if cfg!(windows) { ("python", ".venv/Scripts") } else { ("python3", ".venv/bin") };
    passes(Command::new(python).args(["-m", "venv", ".venv"]).current_dir(&home));
    let bin = home.path().join(bin);
    let mut pip = Command::new(bin.join("pip"));
    passes(pip.arg("install").arg(build_wheel(home.path())).args([
        "redis",
        "pytest-xdist",
        "pytest-timeout",
    ]));
    // The venv is not activated, so the program is not on PATH.
    let pytest = |folder: &Path| {
        let mut pytest = Command::new(bin.join("pytest"));
        pytest.arg("--timeout=120").current_dir(folder).env_remove("VITRINE_SERVERS");
        pytest
    };
    let example_test = |code: &str, folder: &Path| {
        std::fs::write(folder.join("test_failover.py"), code).unwrap();
        run(&mut pytest(folder))
    };
    let printed = fails_only_with_a_lost_write("python", "cluster.line(LINE)", example_test);
    assert!(printed.contains("http://127.0.0.1:8080/?at="), "{printed}");

    let broken = example("python")
        .replace("cluster-node-timeout 1000", &format!("cluster-node-timeout 200\\n{NO_FAILOVER}"))
        .replace("{replica}", "{replica} within 1s");
    let (passed, printed) = example_test(&broken, TempDir::new().unwrap().path());
    assert!(!passed && printed.contains(WHY_NOT), "{printed}");

    let suite = TempDir::new().unwrap();
    std::fs::copy(root().join("docs/PYTHON.md"), suite.path().join("PYTHON.md")).unwrap();
    let own = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/python").read_dir().unwrap();
    let own = own.map(Result::unwrap).filter(|it| it.path().is_file());
    for file in own {
        std::fs::copy(file.path(), suite.path().join(file.file_name())).unwrap();
    }
    passes(pytest(suite.path()).args(["-n2", "--strict-markers"]));
}

/// With `GO111MODULE=off`, go-redis must be in `GOPATH`. Otherwise the test downloads its current version.
#[test]
#[ignore = "needs Go and go-redis: run `cargo xtask test examples`"]
fn the_example_in_go_fails_when_a_write_is_lost() {
    let go_test = |code: &str, folder: &Path, filter: &str| {
        // Without modules, Go resolves the suffix /v9 only for a package that is in GOPATH and has a go.mod.
        let package = folder.join("src/failover");
        std::fs::create_dir_all(&package).unwrap();
        std::fs::write(package.join("go.mod"), "module failover\n\ngo 1.24\n").unwrap();
        std::fs::write(package.join("failover_test.go"), code).unwrap();
        let go = || {
            let mut go = Command::new(variable("VITRINE_GO"));
            go.current_dir(&package).env("PATH", path_with_program());
            go
        };
        let mut test = go();
        if std::env::var("GO111MODULE").as_deref() == Ok("off") {
            test.env("GOPATH", std::env::join_paths([folder.into(), variable("GOPATH")]).unwrap());
        } else {
            passes(go().args(["mod", "tidy"]));
        }
        run(test.args(["test", "-v", "-vet=off", "-timeout=3m", "-run", filter]))
    };
    // Compiles the libraries once, before two runs need them at the same time.
    let (compiled, printed) = go_test(&example("go"), TempDir::new().unwrap().path(), "^$");
    assert!(compiled, "{printed}");
    fails_only_with_a_lost_write("go", "line(LINE)", |code, folder| {
        let (passed, printed) = go_test(code, folder, ".");
        (passed && printed.contains("--- PASS"), printed)
    });
}

/// Tests the Java example with the libraries in `CLASSPATH`, and those in a folder of sources.
fn test_java(sources: Option<&Path>) {
    fails_only_with_a_lost_write("java", "line(LINE);", |code, folder| {
        std::fs::write(folder.join("FailoverTest.java"), code).unwrap();
        let mut javac = Command::new("javac");
        javac.args(["-d", ".", "-sourcepath"]).arg(sources.unwrap_or(folder)).arg("FailoverTest.java");
        passes(javac.current_dir(folder));
        let mut java = Command::new("java");
        java.args(["org.junit.platform.console.ConsoleLauncher", "-cp", ".", "-c", "FailoverTest"]);
        run(java.arg("--fail-if-no-tests").current_dir(folder).env("PATH", path_with_program()))
    });
}

#[test]
#[ignore = "needs Java, JUnit and Jedis: run `cargo xtask test examples`"]
fn the_example_in_java_with_jedis_fails_when_a_write_is_lost() {
    test_java(None);
}

/// For machines that cannot get Jedis. It checks everything in the example except how Jedis behaves.
#[test]
#[ignore = "needs Java, JUnit and org.json: run `cargo xtask test java`"]
fn the_example_in_java_with_a_stub_fails_when_a_write_is_lost() {
    test_java(Some(&Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/jedis-stub")));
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

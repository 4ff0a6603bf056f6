//! Runs the native `vitrine` command as a user does.

mod app_settings;
mod cases;
mod certainty;
mod containers;
mod discovery;
mod findings;
mod generators;
mod guesses;
mod incidents;
mod input;
mod libraries;
mod limits;
mod lint;
mod literal_passwords;
mod live;
mod messages;
mod mistakes;
mod neighbors;
mod old_syntax;
mod older_models;
mod output;
mod passwords;
mod patches;
mod pods;
mod projects;
mod purposes;
mod reports;
mod repositories;
mod restrictions;
mod scenarios;
mod server_files;
mod snapshots;
mod stored;
mod surroundings;

use std::io::Write;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use tempfile::TempDir;

/// A scenario that passes at once.
const PASSES: &str = "vitrine 1\nnodes A1\nexpect process A1 running within 1s\n";

/// What a command did.
#[derive(Debug)]
struct Ran {
    code: i32,
    stdout: String,
    stderr: String,
}

impl Ran {
    #[track_caller]
    fn expect(self, code: i32, text: &str) -> Ran {
        let printed = format!("{}{}", self.stdout, self.stderr);
        assert!(
            self.code == code && printed.contains(text),
            "expected {code} and `{text}`, got {}:\n{printed}",
            self.code
        );
        self
    }

    fn json(&self) -> serde_json::Value {
        serde_json::from_str(&self.stdout).expect("the output is JSON")
    }
}

/// Returns the folder with the files that the npm package's tests also use.
fn samples() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("../../tests/package/cli")
}

fn command(folder: &Path, line: &str) -> Command {
    let mut command = Command::new(env!("CARGO_BIN_EXE_vitrine"));
    command
        .args(line.split_whitespace())
        .current_dir(folder)
        .env_remove("COLUMNS")
        .env_remove("NO_COLOR")
        .env_remove("CLICOLOR_FORCE");
    command.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped());
    command
}

fn vitrine_with_input(folder: &Path, line: &str, input: &[u8]) -> Ran {
    let mut child = command(folder, line).spawn().unwrap();
    child.stdin.take().unwrap().write_all(input).unwrap();
    let output = child.wait_with_output().unwrap();
    let text = |bytes| String::from_utf8(bytes).unwrap();
    Ran { code: output.status.code().unwrap(), stdout: text(output.stdout), stderr: text(output.stderr) }
}

fn vitrine(folder: impl AsRef<Path>, line: &str) -> Ran {
    vitrine_with_input(folder.as_ref(), line, b"")
}

/// Returns a new folder with these files.
fn folder(files: &[(&str, &[u8])]) -> TempDir {
    let folder = TempDir::new().unwrap();
    for (name, bytes) in files {
        let path = folder.path().join(name);
        std::fs::create_dir_all(path.parent().unwrap()).unwrap();
        std::fs::write(path, bytes).unwrap();
    }
    folder
}

#[test]
fn the_version_names_the_release_and_the_commit() {
    let version = format!("{} ({})\n", env!("CARGO_PKG_VERSION"), vitrine_version::COMMIT);
    assert_eq!(vitrine(samples(), "--version").stdout, format!("vitrine {version}"));
    assert_eq!(vitrine(samples(), "servers --version").stdout, format!("vitrine servers {version}"));
}

#[test]
fn servers_take_commands_until_their_input_closes() {
    let ran = vitrine_with_input(&samples(), "servers --shards 0 --replicas 0", b"redis> SET color blue\n");
    ran.expect(0, r#"{"ready":true"#).expect(0, r#"{"ok":true"#);
    vitrine(samples(), "servers --help").expect(0, "vitrine servers [OPTION");
    vitrine(samples(), "servers --shards x").expect(1, "vitrine servers: --shards");
}

//! The tools of the Python package, and the compilers and libraries of the Go and Java examples.
//!
//! By default the Go and Java libraries come from Debian, because some networks reach neither the Go module proxy nor Maven Central.

use super::{download, pinned, system};
use crate::process::{self, Step};
use crate::{paths, progress};
use anyhow::{Context, Result, ensure};
use std::ffi::OsString;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::Duration;

/// If this variable is 1, go-redis and Jedis come from the Go module proxy and Maven Central.
pub const CURRENT_CLIENTS: &str = "VITRINE_CURRENT_CLIENTS";

/// pytest is here for its type annotations, and redis-py for tests/clients.
const PYTHON_TOOLS: [&str; 5] =
    ["maturin==1.17.2", "ruff==0.17.8", "mypy==2.5.0", "pytest==9.2.0", "redis==8.2.1"];

/// The oldest Go 1.x that the example compiles with.
const GO_MINOR: u32 = 24;
const DEBIAN_POOL: &str = "http://deb.debian.org/debian/pool/main/g";
/// go-redis and its dependencies, which Debian 12 lacks, with their SHA-256. They contain only sources, and are unpacked, not installed.
/// Debian removes a version from the pool once no suite has it; the Go example is then listed as not run until this list is updated.
const GO_PACKAGES: [(&str, &str); 3] = [
    (
        "golang-github-redis-go-redis/golang-github-redis-go-redis-dev_9.17.2-1_all.deb",
        "cae8f1c0486215d0f9dd80eb162c5164fd2ce85e01c166c1ae51149905b16c13",
    ),
    (
        "golang-github-cespare-xxhash/golang-github-cespare-xxhash-dev_2.3.0-1_all.deb",
        "dfd909356dfe87bace1327c9fd1f5537641d6cab952816251ac76495331b01f2",
    ),
    (
        "golang-github-dgryski-go-rendezvous/golang-github-dgryski-go-rendezvous-dev_0.0~git20200823.9f7001d-2_all.deb",
        "a5612fedd88ad5cfb1c499dbe7d88fd1bf6fdf6a12809fcb3ceeba111c9c6140",
    ),
];

/// JUnit with its console launcher and its dependencies, and org.json, in /usr/share/java.
const DEBIAN_JARS: [&str; 13] = [
    "junit-jupiter-api",
    "junit-jupiter-engine",
    "junit-jupiter-params",
    "junit-platform-commons",
    "junit-platform-console",
    "junit-platform-engine",
    "junit-platform-launcher",
    "junit-platform-reporting",
    "apiguardian-api",
    "opentest4j",
    "picocli",
    "univocity-parsers",
    "com.android.json",
];
const JEDIS: &str = "7.5.3";
const JUNIT_PLATFORM: &str = "1.9.2";

/// The environment variables that an example's test needs.
pub type Variables = Vec<(&'static str, OsString)>;

pub fn uses_current_clients() -> bool {
    std::env::var(CURRENT_CLIENTS).is_ok_and(|value| value == "1")
}

fn run(name: &str, command: Command) -> Result<()> {
    Step { name, limit: Duration::from_secs(600), by_hand: "See its output above." }.quietly(command)
}

/// Returns the path of maturin, ruff or mypy. They are installed into one venv if they are missing.
pub fn python_tool(name: &str) -> Result<PathBuf> {
    let venv = paths::tool_dir("python", "tools")?;
    let (python, bin) = if cfg!(windows) { ("python", "Scripts") } else { ("python3", "bin") };
    let bin = venv.join(bin);
    let installed = venv.join("installed.txt");
    let wanted = PYTHON_TOOLS.join(" ");
    // The venv's Python is a link, which breaks when the system's is replaced.
    let has_python = process::program_in(&bin, "python").is_some();
    if !has_python || !std::fs::read_to_string(&installed).is_ok_and(|installed| installed == wanted) {
        progress::note(&format!("{wanted}: installing with pip …"));
        let mut create = process::command(python);
        create.args(["-m", "venv", "--clear"]).arg(&venv);
        run("python -m venv", create)?;
        let mut pip = process::command(bin.join("python"));
        pip.args(["-m", "pip", "install"]).args(PYTHON_TOOLS);
        run("pip install", pip)?;
        std::fs::write(&installed, wanted)?;
    }
    process::program_in(&bin, name).with_context(|| format!("{name} is missing: delete {}", venv.display()))
}

/// Finds or installs Go and go-redis.
pub fn go() -> Result<Variables> {
    let version = format!("1.{GO_MINOR}");
    let dir = paths::tool_dir("go", &version)?;
    let find = || {
        let candidates = [process::find_on_path("go"), process::program_in(&dir.join("bin"), "go")];
        candidates.into_iter().flatten().find(|go| {
            let mut command = process::command(go);
            command.arg("version");
            process::output_of(command).and_then(|said| go_minor(&said)) >= Some(GO_MINOR)
        })
    };
    if find().is_none() {
        pinned::fetch_from_conda_forge("go-nocgo", &version, "go", &[], &dir);
    }
    let go = find().with_context(|| format!("Go {version} or later is not on PATH"))?;
    let mut variables = vec![("VITRINE_GO", go.into()), ("CGO_ENABLED", "0".into())];
    if !uses_current_clients() {
        let gopath = go_packages()
            .with_context(|| format!("cannot get Debian's go-redis (set {CURRENT_CLIENTS}=1)"))?;
        variables.extend([("GO111MODULE", "off".into()), ("GOPATH", gopath.into())]);
    }
    Ok(variables)
}

/// Returns 24 for `go version go1.24.13 linux/amd64`.
fn go_minor(version: &str) -> Option<u32> {
    version.split_once(" go1.")?.1.split(|c: char| !c.is_ascii_digit()).next()?.parse().ok()
}

/// Returns a `GOPATH` with [`GO_PACKAGES`].
fn go_packages() -> Result<PathBuf> {
    let dir = paths::tool_dir("go-redis", &GO_PACKAGES[0].1[..8])?;
    if !dir.is_dir() {
        ensure!(process::find_on_path("dpkg-deb").is_some(), "dpkg-deb is not installed");
        let partial = download::begin_folder(&dir)?;
        let archive = partial.join("package.deb");
        for (path, sha256) in GO_PACKAGES {
            download::fetch(&format!("{DEBIAN_POOL}/{path}"), sha256, &archive)?;
            let mut unpack = process::command("dpkg-deb");
            unpack.arg("--extract").arg(&archive).arg(&partial);
            run("dpkg-deb", unpack)?;
        }
        download::put_in_place(&partial, &dir)?;
    }
    Ok(dir.join("usr/share/gocode"))
}

fn ensure_jdk() -> Result<()> {
    if process::find_on_path("javac").is_none() {
        system::apt_install(&["default-jdk-headless"], "a JDK")?;
    }
    Ok(())
}

/// Finds or installs a JDK, and Debian's JUnit and org.json. Debian does not have Jedis.
pub fn java_without_jedis() -> Result<Variables> {
    ensure_jdk()?;
    system::apt_install(&["junit5", "libandroid-json-java"], "JUnit and org.json")?;
    let jars = DEBIAN_JARS.map(|name| Path::new("/usr/share/java").join(format!("{name}.jar")));
    Ok(vec![("CLASSPATH", std::env::join_paths(jars)?)])
}

/// Finds or installs a JDK, JUnit and Jedis.
pub fn java_with_jedis() -> Result<Variables> {
    ensure!(uses_current_clients(), "only Maven Central has Jedis: set {CURRENT_CLIENTS}=1");
    ensure_jdk()?;
    Ok(vec![("CLASSPATH", maven_jars()?.join("*").into())])
}

/// Returns a folder with Jedis, JUnit and their dependencies.
fn maven_jars() -> Result<PathBuf> {
    let dir = paths::tool_dir("jedis", &format!("{JEDIS}-junit-{JUNIT_PLATFORM}"))?;
    if !dir.is_dir() {
        if process::find_on_path("mvn").is_none() {
            system::apt_install(&["maven"], "Maven")?;
        }
        let dependency = |group: &str, artifact: &str, version: &str| {
            format!(
                "<dependency><groupId>{group}</groupId><artifactId>{artifact}</artifactId><version>{version}</version></dependency>"
            )
        };
        let pom = format!(
            "<project><modelVersion>4.0.0</modelVersion><groupId>example</groupId><artifactId>example</artifactId><version>1</version>\
             <dependencies>{}{}</dependencies></project>",
            dependency("redis.clients", "jedis", JEDIS),
            dependency("org.junit.platform", "junit-platform-console-standalone", JUNIT_PLATFORM),
        );
        let partial = download::begin_folder(&dir)?;
        std::fs::write(partial.join("pom.xml"), pom)?;
        let mut mvn = process::command(process::find_on_path("mvn").context("mvn is not on PATH")?);
        mvn.args(["--batch-mode", "dependency:copy-dependencies"]).current_dir(&partial);
        run("mvn", mvn)?;
        download::put_in_place(&partial, &dir)?;
    }
    Ok(dir.join("target/dependency"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_go_version_is_parsed() {
        assert_eq!(go_minor("go version go1.24.13 linux/amd64"), Some(24));
        assert_eq!(go_minor("go version go1.27rc1 darwin/arm64"), Some(27));
        assert_eq!(go_minor("command not found"), None);
    }
}

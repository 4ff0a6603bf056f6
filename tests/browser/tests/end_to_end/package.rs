//! The npm package, as people install it: from its archive and from git, in a new folder without the checkout. Its tests pass there, and
//! `npx vitrine` serves a page on which a cluster forms.

use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use tempfile::TempDir;
use vitrine_browser_tests::browser::{Bench, copy_all};

const NPM: &str = if cfg!(windows) { "npm.cmd" } else { "npm" };

/// Servers that end with the test.
struct Running(Child);

impl Drop for Running {
    fn drop(&mut self) {
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}

fn root() -> PathBuf {
    // Not made canonical: on Windows npm does not take such a path.
    Path::new(env!("CARGO_MANIFEST_DIR")).ancestors().nth(2).expect("this is tests/browser").to_owned()
}

fn run(folder: &Path, program: &str, args: &[&str]) {
    let mut command = Command::new(program);
    // What is put together already is not built again for the installation from git.
    command.args(args).current_dir(folder).env("VITRINE_PACKAGE", root().join("package"));
    // npm's clone builds in a folder of its own. In ours it would make cargo compile these tests again.
    command.env_remove("CARGO_TARGET_DIR");
    command.env("NODE_OPTIONS", format!("--require {:?}", root().join("tests/package/optimize-late.cjs")));
    let output = command.output().unwrap_or_else(|why| panic!("{program} does not start: {why}"));
    let said = |bytes: &[u8]| String::from_utf8_lossy(bytes).into_owned();
    let (out, err) = (said(&output.stdout), said(&output.stderr));
    assert!(output.status.success(), "{program} {}\n{out}\n{err}", args.join(" "));
}

/// A new folder with the tests of the package, and the docs whose examples they run.
fn users_folder() -> TempDir {
    let folder = TempDir::new().expect("a folder");
    copy_all(&root().join("tests/package"), folder.path());
    copy_all(&root().join("tests/clients"), &folder.path().join("clients"));
    for (source, page) in [
        ("static/answers", "faq-client-recovery.md"),
        ("docs", "TESTING.md"),
        ("docs", "FAULT-SEARCH.md"),
        ("docs", "HOSTING.md"),
    ] {
        std::fs::copy(root().join(source).join(page), folder.path().join(page)).expect("the docs are there");
    }
    folder
}

/// Opens the page that the installed command serves.
async fn a_cluster_forms(folder: &Path) {
    let probe = std::net::TcpListener::bind(("127.0.0.1", 0)).expect("a free port");
    let port = probe.local_addr().expect("it is bound").port();
    drop(probe);
    let mut command = Command::new("node");
    command.arg(folder.join("node_modules/vitrine/package/esm/cli.js")).args([
        "--no-open",
        "--port",
        &port.to_string(),
    ]);
    let _server = Running(command.stdout(Stdio::null()).spawn().expect("node starts"));
    while std::net::TcpStream::connect(("127.0.0.1", port)).is_err() {
        tokio::time::sleep(std::time::Duration::from_millis(50)).await;
    }
    let browser = Bench::at(format!("http://127.0.0.1:{port}/")).open().await;
    browser.page.ready().await;
    browser.page.command("cluster", &["SET", "city", "Oslo"]).await.expect("the cluster serves");
    let types = "Promise.all(['learn', 'manual/', 'manual/site.css', 'manual/images/page.webp'].map(path => fetch(path) \
        .then(({ url, headers }) => `${new URL(url).pathname} ${headers.get('Content-Type').split(';')[0]}`)))";
    let expected = [
        "/learn/ text/html",
        "/manual/ text/html",
        "/manual/site.css text/css",
        "/manual/images/page.webp image/webp",
    ];
    assert_eq!(browser.page.js(types).await, serde_json::json!(expected), "it serves the static site");
    browser.close().await;
}

#[tokio::test]
async fn the_archive_installs_and_its_tests_pass() {
    let folder = users_folder();
    let archive = root().join(concat!("vitrine-", env!("CARGO_PKG_VERSION"), ".tgz"));
    assert!(archive.is_file(), "there is no {}: `cargo xtask package` makes it", archive.display());
    run(folder.path(), NPM, &["install", "--no-audit", "--no-fund", &archive.display().to_string()]);
    run(folder.path(), NPM, &["test"]);
    a_cluster_forms(folder.path()).await;
}

#[tokio::test]
async fn it_installs_from_git() {
    let folder = users_folder();
    let source = format!("git+{}", url::Url::from_file_path(root()).expect("the path is absolute"));
    run(folder.path(), NPM, &["install", "--no-audit", "--no-fund", &source]);
    run(folder.path(), "node", &["--test", "docs.test.mjs"]);
    a_cluster_forms(folder.path()).await;
}

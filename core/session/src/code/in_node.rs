//! The JavaScript runner for native tests: the same one as in the page, in one Node.js process per test.

use std::cell::{Cell, RefCell};
use std::io::{BufRead, BufReader, Write};
use std::path::{Path, PathBuf};
use std::process::{Child, ChildStdout, Command, Stdio};
use std::sync::OnceLock;

const BY_HAND: &str = "tests with code need Node.js and the packages that `cargo xtask setup` installs";

struct Process {
    child: Child,
    replies: BufReader<ChildStdout>,
}

impl Drop for Process {
    fn drop(&mut self) {
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}

thread_local! {
    static PROCESS: RefCell<Option<Process>> = const { RefCell::new(None) };
    /// If responses are delayed: the last requested turn, and how often it was requested.
    static LATE: Cell<Option<(u64, u32)>> = const { Cell::new(None) };
    static ASKS_FIRST: Cell<bool> = const { Cell::new(false) };
}

/// Bundles the runner next to the test executable, once.
fn program() -> &'static Path {
    static PROGRAM: OnceLock<PathBuf> = OnceLock::new();
    PROGRAM.get_or_init(|| {
        // Test programs run at the same time, so none may overwrite the bundle of another.
        let folder = std::env::current_exe().unwrap().with_extension("runner");
        let build = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../web/code/build.mjs");
        let built = Command::new("node").arg(build).arg(&folder).arg("--node").status().expect(BY_HAND);
        assert!(built.success(), "{BY_HAND}");
        folder.join("run.mjs")
    })
}

fn start() -> Process {
    let mut node = Command::new("node");
    let mut child = node.arg(program()).stdin(Stdio::piped()).stdout(Stdio::piped()).spawn().expect(BY_HAND);
    Process { replies: BufReader::new(child.stdout.take().unwrap()), child }
}

/// Sends a request to the runner and returns its reply.
pub fn exchange(request: &str) -> String {
    PROCESS.with_borrow_mut(|process| {
        let process = process.get_or_insert_with(start);
        process.child.stdin.as_mut().unwrap().write_all(format!("{request}\n").as_bytes()).unwrap();
        let mut reply = String::new();
        assert!(process.replies.read_line(&mut reply).unwrap() > 0, "the runner has ended");
        reply
    })
}

/// Returns true if this test runs code without approval. Most do, as the page does for its own lessons.
pub fn runs_any_code() -> bool {
    !ASKS_FIRST.get()
}

/// Makes this test behave like a new visit: no code is approved, and no responses are cached.
pub fn ask_first() {
    ASKS_FIRST.set(true);
    super::STATE.take();
}

/// Delays each response until its turn has been requested several times, as in a browser.
pub fn answer_late() {
    LATE.set(Some((0, 0)));
}

/// Returns true while the response to this turn is delayed.
pub fn is_late(key: u64) -> bool {
    let Some((last, times)) = LATE.get() else { return false };
    let times = if last == key { times + 1 } else { 0 };
    LATE.set(Some((key, times)));
    times < 5
}

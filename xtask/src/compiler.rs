//! Environment variables that shorten the compiler's work. A value that the developer has set is kept.

use std::process::Command;
use std::sync::LazyLock;
use std::sync::atomic::{AtomicBool, Ordering};

static IS_INCREMENTAL: AtomicBool = AtomicBool::new(true);

/// Whether Linux gives huge pages only to programs that ask for them.
static HAS_HUGE_PAGES_ON_REQUEST: LazyLock<bool> = LazyLock::new(|| {
    std::fs::read_to_string("/sys/kernel/mm/transparent_hugepage/enabled")
        .is_ok_and(|modes| modes.contains("[madvise]"))
});

/// Turns off incremental compilation for the rest of this run.
///
/// Its state is expensive to write, and pays only in a loop of small edits, such as `test -p` and `serve --dev`. Cargo keeps both kinds of
/// build side by side, so neither undoes the other.
pub fn build_without_incremental_state() {
    IS_INCREMENTAL.store(false, Ordering::Relaxed);
}

/// Adds the variables to a command that may start a compiler.
pub fn configure(command: &mut Command) {
    let mut set_default = |name: &str, value: &str| {
        if std::env::var_os(name).is_none() {
            command.env(name, value);
        }
    };
    if !IS_INCREMENTAL.load(Ordering::Relaxed) {
        set_default("CARGO_INCREMENTAL", "0");
    }
    // rustc allocates with jemalloc, and page faults are expensive in a virtual machine.
    if *HAS_HUGE_PAGES_ON_REQUEST {
        set_default("MALLOC_CONF", "thp:always,metadata_thp:always");
    }
}

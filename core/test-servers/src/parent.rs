//! The program that started this one.

use std::time::Duration;

/// How often it is looked for.
const LOOK_EVERY: Duration = Duration::from_millis(200);

/// A function that waits until it has ended.
#[cfg(unix)]
pub fn watch() -> impl FnOnce() + Send {
    use std::os::unix::process::parent_id;

    let parent = parent_id();
    move || {
        while parent_id() == parent {
            std::thread::sleep(LOOK_EVERY);
        }
    }
}

/// A function that waits until it has ended.
#[cfg(windows)]
pub fn watch() -> impl FnOnce() + Send {
    use sysinfo::{Pid, ProcessRefreshKind, ProcessesToUpdate, System};

    let look = |pid: Pid| {
        let mut system = System::new();
        system.refresh_processes_specifics(
            ProcessesToUpdate::Some(&[pid]),
            true,
            ProcessRefreshKind::nothing(),
        );
        system.process(pid).map(|process| (process.parent(), process.start_time()))
    };
    let parent = look(Pid::from_u32(std::process::id())).and_then(|(parent, _)| parent);
    // Windows gives the number of a process that has ended to another one, which began later.
    let before = parent.and_then(look);
    move || {
        while parent.and_then(look) == before {
            std::thread::sleep(LOOK_EVERY);
        }
    }
}

/// Whether the input is the null device. That is at its end at once, and nobody means the servers to end by it.
#[cfg(unix)]
pub fn gives_no_input() -> bool {
    use std::io::IsTerminal;
    use std::os::fd::AsFd;
    use std::os::unix::fs::FileTypeExt;

    let input = std::io::stdin();
    let found = input.as_fd().try_clone_to_owned().and_then(|copy| std::fs::File::from(copy).metadata());
    !input.is_terminal() && found.is_ok_and(|found| found.file_type().is_char_device())
}

/// Whether the input is the null device. That is at its end at once, and nobody means the servers to end by it.
#[cfg(windows)]
pub fn gives_no_input() -> bool {
    use std::io::IsTerminal;

    let kind = winapi_util::file::typ(winapi_util::HandleRef::stdin());
    !std::io::stdin().is_terminal() && !kind.is_ok_and(|kind| kind.is_pipe() || kind.is_disk())
}

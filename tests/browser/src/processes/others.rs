//! Windows and macOS are asked through sysinfo.

use super::Process;
use sysinfo::{Pid, ProcessRefreshKind, ProcessStatus, ProcessesToUpdate, System, UpdateKind};

fn look_at(which: ProcessesToUpdate<'_>) -> System {
    let mut system = System::new();
    system.refresh_processes_specifics(
        which,
        true,
        ProcessRefreshKind::nothing().with_memory().with_cmd(UpdateKind::Always),
    );
    system
}

/// All processes.
pub fn all() -> Vec<Process> {
    let system = look_at(ProcessesToUpdate::All);
    let processes = system.processes().values().map(|process| {
        // Windows keeps the id of a parent that has ended, and gives that id to a later process.
        let parent = process.parent().and_then(|id| system.process(id));
        let parent = parent.filter(|parent| parent.start_time() <= process.start_time());
        Process {
            id: process.pid().as_u32(),
            parent: parent.map(|parent| parent.pid().as_u32()),
            words: process.cmd().to_vec(),
        }
    });
    processes.collect()
}

/// Ends processes at once, and gives them no time to save anything.
pub fn kill(ids: &[u32]) {
    let ids: Vec<Pid> = ids.iter().copied().map(Pid::from_u32).collect();
    let system = look_at(ProcessesToUpdate::Some(&ids));
    for process in ids.iter().filter_map(|id| system.process(*id)) {
        process.kill();
    }
}

/// Whether a process has not ended.
pub fn runs(id: u32) -> bool {
    let id = Pid::from_u32(id);
    let system = look_at(ProcessesToUpdate::Some(&[id]));
    system.process(id).is_some_and(|process| process.status() != ProcessStatus::Zombie)
}

/// The resident memory of a process, in bytes.
pub fn resident(id: u32) -> Option<u64> {
    let id = Pid::from_u32(id);
    look_at(ProcessesToUpdate::Some(&[id])).process(id).map(sysinfo::Process::memory)
}

/// The part of it that is pages of files. Only Linux tells it.
pub fn resident_files(_id: u32) -> Option<u64> {
    None
}

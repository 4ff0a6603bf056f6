//! On Linux the processes are read from /proc.

use super::Process;
use std::ffi::OsStr;
use std::os::unix::ffi::OsStrExt;
use std::process::{Command, Stdio};

/// All processes.
pub fn all() -> Vec<Process> {
    let entries = std::fs::read_dir("/proc").into_iter().flatten().flatten();
    let processes = entries.filter_map(|entry| {
        let id = entry.file_name().to_str()?.parse().ok()?;
        let status = std::fs::read_to_string(entry.path().join("status")).ok()?;
        let parent = status.lines().find_map(|line| line.strip_prefix("PPid:"))?.trim().parse().ok();
        let command = std::fs::read(entry.path().join("cmdline")).unwrap_or_default();
        let words = command.split(|&byte| byte == 0).map(|word| OsStr::from_bytes(word).to_owned()).collect();
        Some(Process { id, parent, words })
    });
    processes.collect()
}

/// Ends processes at once, and gives them no time to save anything.
pub fn kill(ids: &[u32]) {
    let _ =
        Command::new("kill").arg("-9").args(ids.iter().map(u32::to_string)).stderr(Stdio::null()).status();
}

/// Whether a process has not ended.
pub fn runs(id: u32) -> bool {
    let status = std::fs::read_to_string(format!("/proc/{id}/status")).unwrap_or_default();
    !status.is_empty() && !status.contains("State:\tZ")
}

/// The resident memory of a process, in bytes.
pub fn resident(id: u32) -> Option<u64> {
    memory(id, "VmRSS:")
}

/// The part of it that is pages of files, such as its program. The system drops these when it likes.
pub fn resident_files(id: u32) -> Option<u64> {
    memory(id, "RssFile:")
}

fn memory(id: u32, field: &str) -> Option<u64> {
    let status = std::fs::read_to_string(format!("/proc/{id}/status")).ok()?;
    let kib = status.lines().find_map(|line| line.strip_prefix(field))?.split_whitespace().next()?;
    kib.parse().ok().map(|kib: u64| kib << 10)
}

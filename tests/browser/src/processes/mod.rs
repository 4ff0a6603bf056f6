//! The processes of this machine, to find and to end those of a browser.

#[cfg(target_os = "linux")]
mod linux;
#[cfg(not(target_os = "linux"))]
mod others;

#[cfg(target_os = "linux")]
pub use linux::{all, kill, resident, resident_files, runs};
#[cfg(not(target_os = "linux"))]
pub use others::{all, kill, resident, resident_files, runs};

use std::ffi::OsString;

/// A process.
pub struct Process {
    /// Its id.
    pub id: u32,
    /// The id of the process that started it.
    pub parent: Option<u32>,
    /// Its command line.
    pub words: Vec<OsString>,
}

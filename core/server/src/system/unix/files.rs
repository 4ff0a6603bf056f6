//! Files on Unix.

pub use std::fs::rename;
use std::fs::{File, OpenOptions};
use std::io;
use std::path::{Path, PathBuf};

/// Whether a file may stay open while it is renamed, replaced or removed.
pub const OPEN_FILES_CAN_MOVE: bool = true;
/// Whether one thread can write through a handle while another one syncs it.
pub const HANDLES_WORK_IN_PARALLEL: bool = true;

/// The full path of a folder, or the error that changing into it would give.
pub fn full_folder(path: &Path) -> io::Result<PathBuf> {
    // What chdir would say: reading the metadata of `dir/.` fails in the same ways.
    std::fs::metadata(path.join("."))?;
    path.canonicalize()
}

/// Opens a file that is only to be synced.
pub fn open_for_sync(path: &Path) -> io::Result<File> {
    File::open(path)
}

/// Makes the names in a folder durable.
pub fn sync_folder(path: &Path) -> io::Result<()> {
    File::open(path)?.sync_all()
}

/// Whether an error may mean only that another program has the file open. That causes no errors here.
pub fn may_be_open(_error: &io::Error) -> bool {
    false
}

/// Does an operation on a file. No other program can be in its way, so once is enough.
pub fn retry_while_open<T>(mut attempt: impl FnMut() -> io::Result<T>) -> io::Result<T> {
    attempt()
}

/// The handle that keeps a file for this process.
pub struct FileLock {
    /// The file itself, as in Redis.
    pub to_lock: File,
}

impl FileLock {
    /// Does nothing: a rename can replace an open file.
    pub fn allow_replacement(&mut self) {}
}

/// Creates a file if it is not there, and opens what has to be locked for it.
pub fn open_for_lock(path: &Path) -> io::Result<FileLock> {
    let to_lock = OpenOptions::new().read(true).write(true).create(true).truncate(false).open(path)?;
    Ok(FileLock { to_lock })
}

/// Opens a file that people write with an editor.
pub fn open_text(path: &Path) -> io::Result<File> {
    File::open(path)
}

/// A text as this system's editors save it, in UTF-8. As in Redis, the bytes are taken as they are.
pub fn to_utf8(bytes: Vec<u8>) -> Vec<u8> {
    bytes
}

//! Files on Windows, where whoever has a file open decides what others may do with it.

use std::fs::{File, OpenOptions};
use std::io::{self, Cursor};
use std::os::windows::fs::OpenOptionsExt;
use std::path::{Path, PathBuf};
use std::time::Duration;

/// Whether a file may stay open while it is renamed, replaced or removed. Not every file system allows it, and most programs could
/// not even copy a dump.rdb that the server still has open for writing.
pub const OPEN_FILES_CAN_MOVE: bool = false;
/// Whether one thread can write through a handle while another one syncs it. Windows runs the calls on a handle one after another.
pub const HANDLES_WORK_IN_PARALLEL: bool = false;

/// Without it a folder cannot be opened.
const FILE_FLAG_BACKUP_SEMANTICS: u32 = 0x0200_0000;
const ERROR_ACCESS_DENIED: i32 = 5;
const ERROR_SHARING_VIOLATION: i32 = 32;
/// The pauses between attempts on a file that another program has open, in milliseconds: half a second in all.
const RETRY_PAUSES_MS: [u64; 6] = [1, 4, 15, 60, 140, 280];

/// The full path of a folder, or the error that changing into it would give.
pub fn full_folder(path: &Path) -> io::Result<PathBuf> {
    // `canonicalize` would put `\\?\` in front, and behind that neither `/` nor `..` works. Collecting drops a last separator.
    let path: PathBuf = std::path::absolute(path)?.components().collect();
    if std::fs::metadata(&path)?.is_dir() { Ok(path) } else { Err(io::ErrorKind::NotADirectory.into()) }
}

/// Opens a file that is only to be synced, which needs the right to write.
pub fn open_for_sync(path: &Path) -> io::Result<File> {
    OpenOptions::new().write(true).open(path)
}

/// Makes the names in a folder durable, where the file system can.
pub fn sync_folder(path: &Path) -> io::Result<()> {
    std::fs::metadata(path)?;
    // Windows does not promise that a folder can be synced, so a refusal must not fail a save.
    let folder = OpenOptions::new().write(true).custom_flags(FILE_FLAG_BACKUP_SEMANTICS).open(path);
    let _ = folder.and_then(|folder| folder.sync_all());
    Ok(())
}

/// Renames a file over whatever has the new name, and makes the name durable. The node asks for that too, but it finds the folder
/// of a path only by its last `/`.
pub fn rename(from: &Path, to: &Path) -> io::Result<()> {
    std::fs::rename(from, to)?;
    // The file has its new name, so nothing may be reported as a failure any more.
    let _ = to.parent().map(sync_folder);
    Ok(())
}

/// Whether an error may mean only that another program has the file open.
pub fn may_be_open(error: &io::Error) -> bool {
    matches!(error.raw_os_error(), Some(ERROR_ACCESS_DENIED | ERROR_SHARING_VIOLATION))
}

/// Repeats an operation on a file for up to half a second. Virus scanners and the search index open a file for a moment after it
/// was written.
pub fn retry_while_open<T>(mut attempt: impl FnMut() -> io::Result<T>) -> io::Result<T> {
    let mut pauses = RETRY_PAUSES_MS.into_iter();
    loop {
        match attempt() {
            Err(e) if may_be_open(&e) => {
                let pause_ms = pauses.next().ok_or(io::ErrorKind::PermissionDenied)?;
                std::thread::sleep(Duration::from_millis(pause_ms));
            }
            result => return result,
        }
    }
}

/// The handles that keep a file for this process.
pub struct FileLock {
    /// A file beside it is locked, because no other handle could read or write the locked one.
    pub to_lock: File,
    /// While this is open for writing, Windows refuses every program that would keep the server from writing.
    writer: Option<File>,
}

impl FileLock {
    /// Closes the file so that a rename can replace it. The lock beside it still excludes a second server.
    pub fn allow_replacement(&mut self) {
        drop(self.writer.take());
    }
}

/// Creates a file if it is not there, and opens what has to be locked for it.
pub fn open_for_lock(path: &Path) -> io::Result<FileLock> {
    let open = |path: &Path| {
        retry_while_open(|| OpenOptions::new().read(true).write(true).create(true).truncate(false).open(path))
    };
    let mut beside = path.as_os_str().to_owned();
    beside.push(".lock");
    Ok(FileLock { writer: Some(open(path)?), to_lock: open(Path::new(&beside))? })
}

/// Opens a file that people write with an editor.
pub fn open_text(path: &Path) -> io::Result<Cursor<Vec<u8>>> {
    std::fs::read(path).map(to_utf8).map(Cursor::new)
}

/// A text as this system's editors save it, in UTF-8. Notepad can begin it with a byte order mark, and `>` in Windows PowerShell
/// writes UTF-16.
pub fn to_utf8(bytes: Vec<u8>) -> Vec<u8> {
    let from_utf16 = |bytes: &[u8], unit: fn([u8; 2]) -> u16| {
        let units: Vec<u16> = bytes.as_chunks().0.iter().copied().map(unit).collect();
        String::from_utf16_lossy(&units).into_bytes()
    };
    match &bytes[..] {
        [0xef, 0xbb, 0xbf, rest @ ..] => rest.to_vec(),
        [0xff, 0xfe, rest @ ..] => from_utf16(rest, u16::from_le_bytes),
        [0xfe, 0xff, rest @ ..] => from_utf16(rest, u16::from_be_bytes),
        _ => bytes,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_file_that_is_open_for_a_moment_is_waited_for() {
        let fail = |code: i32, times: usize| {
            let mut errors = (0..times).map(|_| Err(io::Error::from_raw_os_error(code)));
            retry_while_open(|| errors.next().unwrap_or(Ok(()))).map_err(|error| error.kind())
        };
        assert_eq!(fail(ERROR_ACCESS_DENIED, 2), Ok(()));
        assert_eq!(fail(ERROR_SHARING_VIOLATION, 2), Ok(()));
        assert_eq!(fail(ERROR_SHARING_VIOLATION, 100), Err(io::ErrorKind::PermissionDenied));
        assert_eq!(fail(2, 1), Err(io::ErrorKind::NotFound));
    }
}

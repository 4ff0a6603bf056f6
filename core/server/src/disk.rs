//! The disk of a node: files of a real directory.
//!
//! Where Redis does disk work in its main thread, so does this: reads while loading, writes of the AOF, renames. Where it leaves
//! the work to a bio thread or a forked child, a helper thread does it here: every fsync, and large writes (a snapshot's). The boundary asks
//! that operations on one file take effect in order; so, once a file has work waiting at the helper, whatever else is asked of
//! that file goes there too, in order, with one exception: an append need not wait for an fsync before it, as a write after an fsync
//! cannot undo it, and AOF writes must go on while an fsync runs.
//!
//! On Windows the helper also does all renames and removals, and whatever has to wait for another program to close a file.

use crate::system;
use std::cell::RefCell;
use std::collections::HashMap;
use std::fs::{File, OpenOptions};
use std::io::{self, Read, Seek, SeekFrom, Write};
use std::path::{Path, PathBuf};
use std::rc::Rc;
use std::sync::Arc;
use std::sync::mpsc::{Receiver, Sender, channel};
use std::thread::JoinHandle;
use vitrine_node::host::{DiskError, DiskReply, DiskRequest, OpId};

/// Appends of at least this many bytes are bulk: the helper thread does them.
const BULK_LEN_MIN: usize = 64 << 10;
/// Files of at least this many bytes are freed by another thread when they are removed or replaced.
const LARGE_FILE_LEN_MIN: u64 = 1 << 20;
/// How many files are kept open for appending.
const OPEN_FILES_MAX: usize = 16;

/// The result of an operation.
pub type DiskResult = Result<DiskReply, DiskError>;

/// A result that may cross threads.
enum Reply {
    Done,
    Bytes(Vec<u8>),
    Size(u64),
    Names(Vec<String>),
    Written(u64),
}

impl From<Reply> for DiskReply {
    fn from(reply: Reply) -> DiskReply {
        match reply {
            Reply::Done => DiskReply::Done,
            Reply::Bytes(bytes) => DiskReply::Bytes(bytes.into()),
            Reply::Size(size) => DiskReply::Size(size),
            Reply::Names(names) => DiskReply::Names(names),
            Reply::Written(len) => DiskReply::Written(len),
        }
    }
}

/// The directory that relative paths start from: `dir`, which CONFIG SET may change.
#[derive(Clone, Debug)]
pub struct WorkingDir(Rc<RefCell<PathBuf>>);

impl WorkingDir {
    pub fn new(dir: PathBuf) -> WorkingDir {
        WorkingDir(Rc::new(RefCell::new(dir)))
    }

    pub fn get(&self) -> PathBuf {
        self.0.borrow().clone()
    }

    /// Goes to another directory, which must be there, and gives its full path.
    pub fn change(&self, dir: &str) -> io::Result<String> {
        let dir = system::full_folder(&self.0.borrow().join(dir))?;
        let text = dir.to_string_lossy().into_owned();
        *self.0.borrow_mut() = dir;
        Ok(text)
    }
}

/// Executes the node's disk operations.
pub struct Disk {
    dir: WorkingDir,
    /// Files open for appending, by the names that the node has for them: they stay open when the directory changes.
    open: HashMap<Rc<str>, OpenFile>,
    /// Files that people write with an editor, by the names that the node has for them.
    texts: Vec<String>,
    /// Files whose lock is held.
    locks: HashMap<PathBuf, system::FileLock>,
    /// Files that have work waiting at the helper.
    waiting: HashMap<PathBuf, WaitingJobs>,
    jobs: Option<Sender<DiskJob>>,
    done: Receiver<Finished>,
    helper: Option<JoinHandle<()>>,
}

/// The handles of a file that is open for appending.
struct OpenFile {
    appender: Arc<File>,
    /// The same handle where the system allows it. Another one stays open too, because a virus scanner reads a file after each close.
    syncer: Arc<File>,
}

impl OpenFile {
    fn new(path: &Path) -> io::Result<OpenFile> {
        let appender = Arc::new(open_for_append(path)?);
        let syncer = if system::HANDLES_WORK_IN_PARALLEL {
            Arc::clone(&appender)
        } else {
            Arc::new(system::open_for_sync(path)?)
        };
        Ok(OpenFile { appender, syncer })
    }
}

#[derive(Default)]
struct WaitingJobs {
    jobs: u32,
    /// Jobs other than fsyncs: an append must wait for these.
    ordered: u32,
}

struct DiskJob {
    op: OpId,
    paths: Vec<PathBuf>,
    work: Work,
}

struct Finished {
    op: OpId,
    paths: Vec<PathBuf>,
    fsync: bool,
    result: Result<Reply, DiskError>,
}

/// An operation without anything that belongs to the loop's thread.
enum Work {
    /// Without an open file, the file is opened when its turn comes.
    Append(Option<Arc<File>>, Vec<u8>),
    Fsync(Option<Arc<File>>),
    Other(Plain),
}

/// The operations that need no open file kept.
enum Plain {
    Read { offset: u64, len_max: u32, is_text: bool },
    Stat,
    List,
    Create,
    WriteAt { offset: u64, bytes: Vec<u8> },
    Truncate { len: u64 },
    Rename,
    FsyncDir,
    Remove,
    Mkdir,
}

impl Disk {
    /// A disk in a directory; `wake` is called, from the helper thread, when a result is ready for [`Disk::finished`].
    pub fn new(dir: WorkingDir, wake: impl Fn() + Send + 'static) -> io::Result<Disk> {
        let (jobs, inbox) = channel::<DiskJob>();
        let (outbox, done) = channel();
        let helper = std::thread::Builder::new().name("disk".to_string()).spawn(move || {
            for DiskJob { op, paths, work } in inbox {
                let fsync = matches!(work, Work::Fsync(_));
                let result = system::retry_while_open(|| work.run(&paths)).map_err(|e| disk_error(&e));
                // Its handle is closed before the loop hears of the result.
                drop(work);
                if outbox.send(Finished { op, paths, fsync, result }).is_err() {
                    return;
                }
                wake();
            }
        })?;
        Ok(Disk {
            dir,
            open: HashMap::new(),
            texts: Vec::new(),
            locks: HashMap::new(),
            waiting: HashMap::new(),
            jobs: Some(jobs),
            done,
            helper: Some(helper),
        })
    }

    /// Names files that people write with an editor. The node gets them as UTF-8, however the system's editors save them.
    pub fn set_texts(&mut self, names: Vec<String>) {
        self.texts = names;
    }

    /// Executes an operation at once and gives its result, or hands it to the helper and gives `None`.
    pub fn request(&mut self, op: OpId, request: &DiskRequest) -> Option<DiskResult> {
        let (paths, work) = match self.work(request) {
            Ok(work) => work,
            Err(error) => return Some(Err(disk_error(&error))),
        };
        let Some(work) = work else { return Some(self.lock(&paths[0])) };
        let append = matches!(work, Work::Append(..));
        let must_wait = paths.iter().filter_map(|p| self.waiting.get(p)).any(|w| !append || w.ordered > 0);
        let bulk = match &work {
            Work::Append(_, bytes) => bytes.len() >= BULK_LEN_MIN,
            Work::Fsync(_) | Work::Other(Plain::FsyncDir) => true,
            Work::Other(_) => !system::OPEN_FILES_CAN_MOVE && work.removed_path(&paths).is_some(),
        };
        if !must_wait && !bulk {
            let replaced = work.removed_path(&paths).and_then(|path| open_if_large(path));
            let result = work.run(&paths);
            if let Some(file) = replaced {
                // Without a thread the file is closed here.
                let _ = std::thread::Builder::new().name("close".to_string()).spawn(move || drop(file));
            }
            if !result.as_ref().is_err_and(system::may_be_open) {
                return Some(result.map(DiskReply::from).map_err(|e| disk_error(&e)));
            }
        }
        let fsync = matches!(work, Work::Fsync(_));
        for path in &paths {
            let waiting = self.waiting.entry(path.clone()).or_default();
            waiting.jobs += 1;
            waiting.ordered += u32::from(!fsync);
        }
        match self.jobs.as_ref().map(|jobs| jobs.send(DiskJob { op, paths, work })) {
            Some(Ok(())) => None,
            _ => Some(Err(DiskError::Io)),
        }
    }

    /// The next result of the helper.
    pub fn finished(&mut self) -> Option<(OpId, DiskResult)> {
        let Finished { op, paths, fsync, result } = self.done.try_recv().ok()?;
        for path in &paths {
            if let Some(waiting) = self.waiting.get_mut(path) {
                waiting.jobs -= 1;
                waiting.ordered -= u32::from(!fsync);
                if waiting.jobs == 0 {
                    self.waiting.remove(path);
                }
            }
        }
        Some((op, result.map(DiskReply::from)))
    }

    /// Waits until the helper has done all it was given.
    pub fn shut_down(&mut self) {
        self.jobs = None;
        if let Some(helper) = self.helper.take() {
            let _ = helper.join();
        }
    }

    fn path(&self, path: &str) -> PathBuf {
        self.dir.0.borrow().join(path)
    }

    /// What an operation comes to, and which paths it touches; no work means a lock.
    fn work(&mut self, request: &DiskRequest) -> io::Result<(Vec<PathBuf>, Option<Work>)> {
        let one = |this: &Disk, path: &str, plain| (vec![this.path(path)], Some(Work::Other(plain)));
        Ok(match request {
            DiskRequest::Append { path, bytes } => {
                let file = self.appender(path)?;
                (vec![self.path(path)], Some(Work::Append(file, bytes.to_vec())))
            }
            DiskRequest::Fsync { path } => {
                let file = self.open.get(path).map(|file| Arc::clone(&file.syncer));
                (vec![self.path(path)], Some(Work::Fsync(file)))
            }
            DiskRequest::Read { path, offset, len_max } => {
                let is_text = self.texts.iter().any(|name| **name == **path);
                one(self, path, Plain::Read { offset: *offset, len_max: *len_max, is_text })
            }
            DiskRequest::Stat { path } => one(self, path, Plain::Stat),
            DiskRequest::List { path } => one(self, path, Plain::List),
            DiskRequest::Create { path } => {
                self.open.remove(path);
                one(self, path, Plain::Create)
            }
            DiskRequest::WriteAt { path, offset, bytes } => {
                one(self, path, Plain::WriteAt { offset: *offset, bytes: bytes.to_vec() })
            }
            DiskRequest::Truncate { path, len } => one(self, path, Plain::Truncate { len: *len }),
            DiskRequest::Rename { from, to } => {
                self.open.remove(to);
                let replaced = self.path(to);
                if let Some(lock) = self.locks.get_mut(&replaced) {
                    lock.allow_replacement();
                }
                if let Some(file) = self.open.remove(from).filter(|_| system::OPEN_FILES_CAN_MOVE) {
                    self.open.insert(Rc::clone(to), file);
                }
                (vec![self.path(from), replaced], Some(Work::Other(Plain::Rename)))
            }
            DiskRequest::FsyncDir { path } => one(self, path, Plain::FsyncDir),
            DiskRequest::Remove { path } => {
                self.open.remove(path);
                one(self, path, Plain::Remove)
            }
            DiskRequest::Mkdir { path } => one(self, path, Plain::Mkdir),
            DiskRequest::Lock { path } => (vec![self.path(path)], None),
        })
    }

    fn appender(&mut self, name: &Rc<str>) -> io::Result<Option<Arc<File>>> {
        if let Some(file) = self.open.get(name) {
            return Ok(Some(Arc::clone(&file.appender)));
        }
        let path = self.path(name);
        if self.waiting.get(&path).is_some_and(|w| w.ordered > 0) {
            // What has this name now may be renamed or removed before the append's turn.
            return Ok(None);
        }
        let file = match OpenFile::new(&path) {
            Err(error) if system::may_be_open(&error) => return Ok(None),
            file => file?,
        };
        let appender = Arc::clone(&file.appender);
        if self.open.len() >= OPEN_FILES_MAX {
            self.open.clear();
        }
        self.open.insert(Rc::clone(name), file);
        Ok(Some(appender))
    }

    fn lock(&mut self, path: &Path) -> DiskResult {
        if self.locks.contains_key(path) {
            return Ok(DiskReply::Done);
        }
        let file = system::open_for_lock(path).map_err(|e| disk_error(&e))?;
        file.to_lock.try_lock().map_err(|_| DiskError::Exists)?;
        self.locks.insert(path.to_path_buf(), file);
        Ok(DiskReply::Done)
    }
}

impl Drop for Disk {
    fn drop(&mut self) {
        self.shut_down();
    }
}

fn open_for_append(path: &Path) -> io::Result<File> {
    OpenOptions::new().append(true).create(true).open(path)
}

/// Opens a file that takes long to remove. The system frees its blocks when the last handle is closed, which another thread can do.
fn open_if_large(path: &Path) -> Option<File> {
    is_large(path).then(|| File::open(path).ok())?
}

fn is_large(path: &Path) -> bool {
    std::fs::symlink_metadata(path)
        .is_ok_and(|metadata| metadata.is_file() && metadata.len() >= LARGE_FILE_LEN_MIN)
}

impl Work {
    /// The file that is gone after this operation, if there was one.
    fn removed_path<'a>(&self, paths: &'a [PathBuf]) -> Option<&'a PathBuf> {
        paths.last().filter(|_| matches!(self, Work::Other(Plain::Rename | Plain::Remove)))
    }

    fn run(&self, paths: &[PathBuf]) -> io::Result<Reply> {
        let path = &paths[0];
        match self {
            Work::Append(Some(file), bytes) => append(file, bytes),
            Work::Append(None, bytes) => append(&open_for_append(path)?, bytes),
            Work::Fsync(Some(file)) => file.sync_data().map(|()| Reply::Done),
            Work::Fsync(None) => system::open_for_sync(path)?.sync_data().map(|()| Reply::Done),
            Work::Other(plain) => plain.run(path, paths.get(1)),
        }
    }
}

/// Writes all or as much as there is room for.
fn append(mut file: &File, bytes: &[u8]) -> io::Result<Reply> {
    let mut written = 0;
    while written < bytes.len() {
        match file.write(&bytes[written..]) {
            Ok(0) => break,
            Ok(n) => written += n,
            Err(e) if e.kind() == io::ErrorKind::Interrupted => {}
            Err(e) if written == 0 => return Err(e),
            Err(_) => break,
        }
    }
    Ok(Reply::Written(written as u64))
}

/// Reads `len_max` bytes from `offset` on, or fewer at the end.
fn read_piece(mut file: impl Read + Seek, offset: u64, len_max: u32) -> io::Result<Reply> {
    file.seek(SeekFrom::Start(offset))?;
    let mut bytes = vec![0; len_max as usize];
    let mut len = 0;
    while len < bytes.len() {
        match file.read(&mut bytes[len..]) {
            Ok(0) => break,
            Ok(n) => len += n,
            Err(e) if e.kind() == io::ErrorKind::Interrupted => {}
            Err(e) => return Err(e),
        }
    }
    bytes.truncate(len);
    Ok(Reply::Bytes(bytes))
}

impl Plain {
    fn run(&self, path: &Path, to: Option<&PathBuf>) -> io::Result<Reply> {
        match *self {
            Plain::Read { offset, len_max, is_text: false } => {
                return read_piece(File::open(path)?, offset, len_max);
            }
            Plain::Read { offset, len_max, is_text: true } => {
                return read_piece(system::open_text(path)?, offset, len_max);
            }
            Plain::Stat => return Ok(Reply::Size(std::fs::metadata(path)?.len())),
            Plain::List => {
                let mut names = Vec::new();
                for entry in std::fs::read_dir(path)? {
                    names.push(entry?.file_name().to_string_lossy().into_owned());
                }
                names.sort();
                return Ok(Reply::Names(names));
            }
            Plain::Create => drop(File::create(path)?),
            Plain::WriteAt { offset, ref bytes } => {
                let mut file = OpenOptions::new().write(true).create(true).truncate(false).open(path)?;
                file.seek(SeekFrom::Start(offset))?;
                file.write_all(bytes)?;
            }
            Plain::Truncate { len } => OpenOptions::new().write(true).open(path)?.set_len(len)?,
            Plain::Rename => system::rename(path, to.map_or(path, PathBuf::as_path))?,
            Plain::FsyncDir => system::sync_folder(path)?,
            Plain::Remove => std::fs::remove_file(path)?,
            Plain::Mkdir => match std::fs::create_dir(path) {
                Err(e) if e.kind() == io::ErrorKind::AlreadyExists && path.is_dir() => {}
                other => other?,
            },
        }
        Ok(Reply::Done)
    }
}

fn disk_error(error: &io::Error) -> DiskError {
    match error.kind() {
        io::ErrorKind::NotFound => DiskError::NotFound,
        io::ErrorKind::PermissionDenied => DiskError::Permission,
        io::ErrorKind::AlreadyExists => DiskError::Exists,
        io::ErrorKind::StorageFull | io::ErrorKind::QuotaExceeded => DiskError::NoSpace,
        io::ErrorKind::ReadOnlyFilesystem => DiskError::ReadOnly,
        io::ErrorKind::NotADirectory | io::ErrorKind::IsADirectory => DiskError::BadPath,
        io::ErrorKind::FileTooLarge => DiskError::TooLarge,
        _ => DiskError::Io,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    struct Temp(PathBuf);

    impl Temp {
        fn new(name: &str) -> Temp {
            let dir = std::env::temp_dir().join(format!("vitrine-disk-{name}-{}", std::process::id()));
            std::fs::create_dir_all(&dir).unwrap();
            Temp(dir)
        }
    }

    impl Drop for Temp {
        fn drop(&mut self) {
            let _ = std::fs::remove_dir_all(&self.0);
        }
    }

    fn append_of(path: &str, len: usize, byte: u8) -> DiskRequest {
        DiskRequest::Append { path: path.into(), bytes: Rc::from(vec![byte; len]) }
    }

    /// Asks for all and waits for all; the results in the order of asking.
    fn carry_out(disk: &mut Disk, requests: &[DiskRequest]) -> Vec<DiskResult> {
        let mut results: Vec<Option<DiskResult>> =
            requests.iter().enumerate().map(|(i, request)| disk.request(OpId(i as u64), request)).collect();
        while results.iter().any(Option::is_none) {
            if let Some((op, result)) = disk.finished() {
                results[op.0 as usize] = Some(result);
            }
            std::thread::yield_now();
        }
        results.into_iter().flatten().collect()
    }

    #[test]
    fn operations_on_a_file_take_effect_in_order() {
        let dir = Temp::new("order");
        let mut disk = Disk::new(WorkingDir::new(dir.0.clone()), || ()).unwrap();
        let name = |s: &str| -> Rc<str> { s.into() };
        let results = carry_out(
            &mut disk,
            &[
                append_of("t", 200 << 10, b'a'),
                append_of("t", 3, b'b'),
                DiskRequest::Fsync { path: name("t") },
                DiskRequest::Rename { from: name("t"), to: name("d") },
                DiskRequest::FsyncDir { path: name(".") },
                append_of("t", 1, b'c'),
                append_of("d", 2, b'd'),
                DiskRequest::Stat { path: name("d") },
                DiskRequest::Read { path: name("d"), offset: (200 << 10) + 1, len_max: 100 },
                DiskRequest::Stat { path: name("t") },
                DiskRequest::List { path: name(".") },
            ],
        );
        assert_eq!(results[0], Ok(DiskReply::Written(200 << 10)));
        assert_eq!(results[7], Ok(DiskReply::Size((200 << 10) + 5)));
        assert_eq!(results[8], Ok(DiskReply::Bytes(Rc::from(&b"bbdd"[..]))));
        assert_eq!(results[9], Ok(DiskReply::Size(1)));
        assert_eq!(results[10], Ok(DiskReply::Names(vec!["d".into(), "t".into()])));
    }

    #[test]
    fn errors_are_those_of_the_boundary() {
        let dir = Temp::new("errors");
        let mut disk = Disk::new(WorkingDir::new(dir.0.clone()), || ()).unwrap();
        let results = carry_out(
            &mut disk,
            &[
                DiskRequest::Stat { path: "none".into() },
                DiskRequest::Fsync { path: "none".into() },
                append_of("none/file", 1, 0),
                DiskRequest::Mkdir { path: "folder".into() },
                DiskRequest::Mkdir { path: "folder".into() },
                DiskRequest::Lock { path: "nodes.conf".into() },
            ],
        );
        assert_eq!(results[..3], [const { Err(DiskError::NotFound) }; 3]);
        assert_eq!(results[3..], [const { Ok(DiskReply::Done) }; 3]);
        let mut other = Disk::new(WorkingDir::new(dir.0.clone()), || ()).unwrap();
        assert_eq!(
            carry_out(&mut other, &[DiskRequest::Lock { path: "nodes.conf".into() }]),
            [Err(DiskError::Exists)]
        );
    }

    #[test]
    fn a_locked_file_can_be_replaced() {
        let dir = Temp::new("replace-locked");
        let mut disk = Disk::new(WorkingDir::new(dir.0.clone()), || ()).unwrap();
        std::fs::write(dir.0.join("new"), b"new").unwrap();
        let results = carry_out(
            &mut disk,
            &[
                DiskRequest::Lock { path: "nodes.conf".into() },
                DiskRequest::Rename { from: "new".into(), to: "nodes.conf".into() },
            ],
        );
        assert!(results.iter().all(Result::is_ok), "{results:?}");
        assert_eq!(std::fs::read(dir.0.join("nodes.conf")).unwrap(), b"new");
        if cfg!(windows) {
            assert!(File::open(dir.0.join("nodes.conf.lock")).unwrap().try_lock().is_err());
        }
    }

    /// Windows lets no other handle read or write a locked file. Wine does, so the lock itself is looked for too.
    #[test]
    fn a_locked_file_can_be_written() {
        let dir = Temp::new("lock");
        let mut disk = Disk::new(WorkingDir::new(dir.0.clone()), || ()).unwrap();
        let path: Rc<str> = "nodes.conf".into();
        let results = carry_out(
            &mut disk,
            &[
                DiskRequest::Lock { path: path.clone() },
                DiskRequest::Stat { path: path.clone() },
                DiskRequest::WriteAt { path: path.clone(), offset: 0, bytes: Rc::from(&b"abcdef"[..]) },
                DiskRequest::WriteAt { path: path.clone(), offset: 2, bytes: Rc::from(&b"X"[..]) },
                DiskRequest::Fsync { path: path.clone() },
                DiskRequest::Truncate { path: path.clone(), len: 4 },
            ],
        );
        assert!(results.iter().all(Result::is_ok), "{results:?}");
        assert_eq!(results[1], Ok(DiskReply::Size(0)));
        assert_eq!(std::fs::read(dir.0.join("nodes.conf")).unwrap(), b"abXd");
        assert_eq!(File::open(dir.0.join("nodes.conf")).unwrap().try_lock().is_ok(), cfg!(windows));
    }

    /// A virus scanner has a file open. The loop does not wait for it: the helper does.
    #[cfg(windows)]
    #[test]
    fn the_helper_waits_for_a_file_that_another_program_has_open() {
        use std::os::windows::fs::OpenOptionsExt;
        let dir = Temp::new("scanned");
        let path: Rc<str> = "a".into();
        for request in [
            append_of("a", 1, b'b'),
            DiskRequest::Create { path: path.clone() },
            DiskRequest::Truncate { path: path.clone(), len: 0 },
            DiskRequest::WriteAt { path: path.clone(), offset: 0, bytes: Rc::from(&b"b"[..]) },
            DiskRequest::Read { path: path.clone(), offset: 0, len_max: 1 },
            DiskRequest::Rename { from: path.clone(), to: "b".into() },
            DiskRequest::Remove { path: path.clone() },
        ] {
            let mut disk = Disk::new(WorkingDir::new(dir.0.clone()), || ()).unwrap();
            std::fs::write(dir.0.join("a"), "a").unwrap();
            let scanner = OpenOptions::new().read(true).share_mode(0).open(dir.0.join("a")).unwrap();
            assert_eq!(disk.request(OpId(0), &request), None, "{request:?}");
            drop(scanner);
            disk.shut_down();
            assert!(matches!(disk.finished(), Some((_, Ok(_)))), "{request:?}");
        }
    }

    /// CONFIG SET dir leaves the AOF where it is.
    #[test]
    fn a_file_that_is_open_for_appending_is_synced_without_opening_it_again() {
        let dir = Temp::new("sync");
        std::fs::create_dir(dir.0.join("next")).unwrap();
        let working_dir = WorkingDir::new(dir.0.clone());
        let mut disk = Disk::new(working_dir.clone(), || ()).unwrap();
        assert_eq!(carry_out(&mut disk, &[append_of("a", 1, b'a')]), [Ok(DiskReply::Written(1))]);
        working_dir.change("next").unwrap();
        assert_eq!(carry_out(&mut disk, &[DiskRequest::Fsync { path: "a".into() }]), [Ok(DiskReply::Done)]);
    }

    /// An AOF is cut after a short write, and replaced and removed after a rewrite.
    #[test]
    fn a_file_that_is_open_for_appending_can_be_cut_replaced_and_removed() {
        let dir = Temp::new("open");
        let mut disk = Disk::new(WorkingDir::new(dir.0.clone()), || ()).unwrap();
        let large = LARGE_FILE_LEN_MIN as usize;
        let results = carry_out(
            &mut disk,
            &[
                append_of("a", 5, b'a'),
                DiskRequest::Truncate { path: "a".into(), len: 2 },
                append_of("a", 1, b'b'),
                append_of("b", large, b'c'),
                append_of("c", large, b'c'),
            ],
        );
        assert!(results.iter().all(Result::is_ok), "{results:?}");
        let last = [
            DiskRequest::Rename { from: "a".into(), to: "b".into() },
            DiskRequest::Remove { path: "c".into() },
        ];
        assert_eq!(carry_out(&mut disk, &last), [const { Ok(DiskReply::Done) }; 2]);
        assert_eq!(std::fs::read(dir.0.join("b")).unwrap(), b"aab");
        assert_eq!(std::fs::read_dir(&dir.0).unwrap().count(), 1);
    }
}

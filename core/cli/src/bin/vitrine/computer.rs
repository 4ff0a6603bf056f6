//! The native `Host`: this computer's files, standard input, terminal and clock.

use std::ffi::OsStr;
use std::fs::{self, File};
use std::io::{self, ErrorKind, IsTerminal, Read, Seek, SeekFrom, Write};
use std::path::{Path, PathBuf};
use std::rc::Rc;
use std::time::UNIX_EPOCH;
use vitrine_cli::{Entry, Host, HostError, ReadAt, STREAM_LEN_MAX};

pub struct Computer;

/// A file that is opened for each read, because a folder may have more files than a process can keep open.
struct DiskFile {
    path: PathBuf,
    len: u64,
}

impl ReadAt for DiskFile {
    fn len(&self) -> u64 {
        self.len
    }

    fn read_at(&self, offset: u64, mut into: &mut [u8]) -> io::Result<usize> {
        let mut file = File::open(&self.path)?;
        file.seek(SeekFrom::Start(offset))?;
        Ok(io::copy(&mut file.take(into.len() as u64), &mut into)? as usize)
    }
}

/// Classifies an error of the file system.
pub fn host_error(error: &io::Error) -> HostError {
    match error.kind() {
        ErrorKind::NotFound => HostError::NotFound,
        ErrorKind::PermissionDenied => HostError::PermissionDenied,
        _ => HostError::System { reason: error.to_string() },
    }
}

/// Returns a file's name as text. A byte that is not UTF-8 becomes an escape such as `%E9`, so that names stay distinct.
fn name_as_text(name: &OsStr) -> String {
    let mut text = String::new();
    for chunk in name.as_encoded_bytes().utf8_chunks() {
        text += chunk.valid();
        text.extend(chunk.invalid().iter().map(|byte| format!("%{byte:02X}")));
    }
    text
}

/// Reverses [`name_as_text`] for each component of a path. An escaped name is found by searching its folder.
fn resolve(path: &str) -> PathBuf {
    if !path.contains('%') {
        return path.into();
    }

    let mut real = PathBuf::new();
    for component in Path::new(path).components() {
        let name = component.as_os_str();
        let is_escaped =
            name.as_encoded_bytes().contains(&b'%') && real.join(name).symlink_metadata().is_err();
        let entries = is_escaped.then(|| fs::read_dir(Path::new(".").join(&real))).and_then(Result::ok);
        let mut names = entries.into_iter().flatten().flatten().map(|entry| entry.file_name());
        real.push(names.find(|own| *name == *name_as_text(own)).as_deref().unwrap_or(name));
    }
    real
}

fn open(path: &Path) -> io::Result<Entry> {
    let metadata = fs::metadata(path)?;
    if metadata.is_dir() {
        let names = fs::read_dir(path)?.map(|entry| Ok(name_as_text(&entry?.file_name())));
        return names.collect::<io::Result<_>>().map(Entry::Folder);
    }
    if !metadata.is_file() {
        return Ok(Entry::Stream);
    }
    File::open(path)?;
    Ok(Entry::File(Rc::new(DiskFile { path: path.to_owned(), len: metadata.len() })))
}

fn read_stream(path: &str) -> io::Result<Vec<u8>> {
    if path == "-" && io::stdin().is_terminal() {
        let key = if cfg!(windows) { "Ctrl-Z and Enter" } else { "Ctrl-D" };
        let _ = writeln!(io::stderr(), "Paste the text, then press {key}.");
    }
    let stream: Box<dyn Read> = if path == "-" { Box::new(io::stdin()) } else { Box::new(File::open(path)?) };
    let mut bytes = Vec::new();
    stream.take(STREAM_LEN_MAX as u64 + 1).read_to_end(&mut bytes)?;
    Ok(bytes)
}

impl Host for Computer {
    fn open(&self, path: &str) -> Result<Entry, HostError> {
        open(&resolve(path)).map_err(|error| host_error(&error))
    }

    fn read_stream(&self, path: &str) -> Result<Vec<u8>, HostError> {
        read_stream(path).map_err(|error| host_error(&error))
    }

    fn is_link(&self, path: &str) -> bool {
        resolve(path).is_symlink()
    }

    fn real_path(&self, path: &str) -> Option<String> {
        // Windows adds a prefix that the working folder does not have.
        Some(fs::canonicalize(path).ok()?.to_str()?.trim_start_matches(r"\\?\").to_owned())
    }

    fn has_color(&self) -> bool {
        std::env::var_os("NO_COLOR").is_none_or(|it| it.is_empty()) && console::colors_enabled()
    }

    fn width(&self) -> Option<usize> {
        let stated = std::env::var("COLUMNS").ok().and_then(|it| it.parse().ok());
        stated.or_else(|| console::Term::stdout().size_checked().map(|(_, columns)| columns.into()))
    }

    fn working_folder(&self) -> String {
        std::env::current_dir().unwrap_or_default().to_string_lossy().into_owned()
    }

    fn wall_us(&self) -> u64 {
        UNIX_EPOCH.elapsed().map_or(0, |time| time.as_micros() as u64)
    }
}

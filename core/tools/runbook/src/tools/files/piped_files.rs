//! Dumps that pass through pipes and redirections, as in `cat dump.rdb | gzip > backup.gz`.
//!
//! The shell's streams hold text, and a dump is binary. So a program prints a handle in place of the dump:
//! one line with a special character and an index into `Files::piped`. A program that would look inside the
//! dump is refused, because it would see only the handle.

use crate::shell::output::Output;
use crate::tools::parts::{Disks, FilePrograms, Paths};
use crate::words::file_name;
use crate::workspace::files::FileContent;
use crate::workspace::location::FileKey;
use vitrine_import::word_list::is_in;
use vitrine_shell::Run;

/// Starts a handle. The file's index follows.
const HANDLE: char = '\u{F800}';
/// The programs that may receive a handle, because they pass their input on without interpreting it.
const PASS_THROUGH_PROGRAMS: &str = "cat tee gzip gunzip zcat ssh sudo nice docker sh bash";
/// The error for a handle that would reach the terminal or any other program.
const DUMP_NEEDS_FILE: &str =
    "A dump can go through `cat` and `gzip` here, but only into a file. Write `gunzip -c FILE > TARGET`.";

impl Paths<'_> {
    /// Returns the file whose handle is `text`, or `None` if `text` has no handle.
    pub(in crate::tools) fn piped_file(&self, text: &str) -> Run<Option<FileContent>> {
        if !text.contains(HANDLE) {
            return Ok(None);
        }
        let index = text.strip_prefix(HANDLE).and_then(|it| it.strip_suffix('\n')?.parse::<usize>().ok());
        match index.and_then(|index| self.files.piped.get(index)) {
            Some(file) => Ok(Some(file.clone())),
            None => {
                Err("This mixes a dump with other data. Write it to its own file with `>`, and without `-t`."
                    .into())
            }
        }
    }
}

impl Disks<'_> {
    /// Returns a file that the script has created, a supplied backup, or a new copy of a server's dump.
    fn content_at(&mut self, path: &str) -> Run<Option<FileContent>> {
        let at = self.paths().location(path);
        self.find_backup(&at)?;
        if let Some(file) = self.files.created.get(&at.key()) {
            return Ok(Some(file.clone()));
        }
        let Some(data) = self.paths().data_at(&at)? else { return Ok(None) };
        let [name] = &self.paths().files_of(&data)[..] else { return Ok(None) };
        Ok(Some(FileContent::Copy { node: data.node, path: self.stash_copy(data.node, name)? }))
    }
}

impl FilePrograms<'_> {
    /// Fails if a program would get a handle in place of a file's content.
    pub fn refuse_piped_file(&self, args: &[String]) -> Run<()> {
        let reads_handle = self.state.input.as_ref().is_some_and(|it| it.starts_with(HANDLE));
        if (reads_handle && !is_in(PASS_THROUGH_PROGRAMS, file_name(&args[0])))
            || args.iter().any(|arg| arg.contains(HANDLE))
        {
            return Err(DUMP_NEEDS_FILE.into());
        }
        Ok(())
    }

    /// Prints the handle of a file's content. `source` is the file that it was read from, if any.
    pub(in crate::tools) fn print_file(&mut self, file: FileContent, source: Option<FileKey>) -> Run {
        if !self.state.output_matters() {
            return Err(DUMP_NEEDS_FILE.into());
        }
        let handle = format!("{HANDLE}{}\n", self.files.piped.len());
        self.files.piped.push(file);
        self.files.piped_source = source;
        self.state.print(&handle)
    }

    /// Runs `cat` on a dump. Returns `None` for any other file.
    pub fn cat_dump(&mut self, args: &[String]) -> Run<Option<i32>> {
        let content = match args {
            [path] if super::backups::is_dump(path) => self.disks().content_at(path)?,
            _ => None,
        };
        let Some(file) = content.filter(|it| !matches!(it, FileContent::Text(_))) else { return Ok(None) };
        self.print_file(file, Some(self.paths().location(&args[0]).key())).map(Some)
    }

    /// Runs `gzip` or `gunzip` from a file or a pipe to standard output.
    pub(in crate::tools) fn gzip_to_output(&mut self, unpacks: bool, paths: &[String]) -> Run {
        let content = match paths {
            [] => {
                let input = self.state.input.as_mut().map(std::mem::take).unwrap_or_default();
                self.paths().piped_file(&input)?
            }
            [path] => self.disks().content_at(path)?,
            _ => None,
        };
        let source =
            paths.first().map(|path| self.paths().location(path).key()).or(self.files.piped_source.take());
        match (content, unpacks) {
            (Some(FileContent::Gzipped(file)), true) => self.print_file(*file, source),
            (Some(file), false) => self.print_file(FileContent::Gzipped(Box::new(file)), source),
            _ => Err(DUMP_NEEDS_FILE.into()),
        }
    }
}

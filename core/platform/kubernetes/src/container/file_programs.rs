//! The file programs of a container. Most are the shell's, which work on a [`ContainerFiles`]. The few that
//! only start scripts need are here, such as `chown` and `ln`. Owners and modes are not simulated.

use super::process::Process;
use super::programs::is_among;
use super::{Access, File, model_4};
use crate::path::{is_within, parent};
use vitrine_shell::errno::{BUSY, Errno, NOT_FOUND, READ_ONLY};
use vitrine_shell::options::Options;
use vitrine_shell::programs::files::{self, CopyCall, Entry, FileError, FileSystem, Problem};
use vitrine_shell::{Host, Run};

pub const FILE_PROGRAMS: &str =
    "chgrp chmod chown cmp cp find install ln ls mkdir mktemp mv readlink realpath rm rmdir touch";

/// A container's files, as one program uses them.
pub struct ContainerFiles<'a> {
    pub process: &'a mut Process,
    pub program: &'a str,
    /// Whether the program copies files.
    is_copy: bool,
}

/// Returns the length of a file, in bytes.
pub fn len_of(file: &File) -> u64 {
    match file {
        File::Text(text) => text.len() as u64,
        File::Opaque(len) => *len,
    }
}

impl<'a> ContainerFiles<'a> {
    pub fn new(process: &'a mut Process, program: &'a str) -> ContainerFiles<'a> {
        ContainerFiles { process, program, is_copy: is_among("cp install ln mv", program) }
    }

    /// Runs one of [`FILE_PROGRAMS`].
    pub fn run(&mut self, args: &[String]) -> Run {
        let program = self.program;
        let options = Options::of(args, "");
        let paths = &options.rest[..];
        self.is_copy &= !(program == "install" && options.has("d"));
        match program {
            "cp" | "ln"
                if self.process.is_docker() && paths.last().is_some_and(|it| it == "/etc/localtime") =>
            {
                Ok(0)
            }
            "cmp" => self.cmp(&options),
            "ln" => self.link(&options),
            "readlink" if !options.has("f e m") => Ok(1),
            "readlink" | "realpath" => self.for_each(paths, |process, path| {
                process.print(&format!("{path}\n"))?;
                Ok(None)
            }),
            "chgrp" | "chmod" | "chown" => {
                self.for_each(paths.get(1..).unwrap_or_default(), |process, path| {
                    let is_missing = process.mount_of(path).is_some()
                        && process.file(path).is_none()
                        && !process.is_folder(path);
                    Ok(if is_missing {
                        Some(NOT_FOUND)
                    } else {
                        process.is_read_only(path).then_some(READ_ONLY)
                    })
                })
            }
            _ if !self.process.follows_gnu() => model_4::run(self, args),
            _ => {
                // Owners and times are invented, so a script must not parse them.
                if program == "ls" && self.process.is_captured() {
                    options.only(program, "n a A d F p r R")?;
                }
                files::run(self, program, args).unwrap_or(Ok(0))
            }
        }
    }

    fn cmp(&mut self, options: &Options<'_>) -> Run {
        options.only("cmp", "s silent quiet")?;
        let [left, right] = &options.rest[..] else { return Err("`cmp` takes two files here.".into()) };
        Ok(match (self.process.read(left)?, self.process.read(right)?) {
            (Some(left), Some(right)) => i32::from(left != right),
            _ => 2,
        })
    }

    fn link(&mut self, options: &Options<'_>) -> Run {
        match &options.rest[..] {
            [target, _] if target.starts_with("/dev/") => Ok(0),
            // A copy is as good as a link to a file that cannot change.
            [target, _] if self.process.is_read_only(&self.process.absolute(target)) => {
                options.only("ln", "f force L n r s v")?;
                let operands = options.rest.clone();
                let keeps_old_files = options.has("n");
                CopyCall {
                    program: "ln",
                    operands,
                    is_recursive: true,
                    keeps_old_files,
                    ..CopyCall::default()
                }
                .run(self)
            }
            _ => Err("Links are not simulated. Copy the file.".into()),
        }
    }

    /// Calls `action` with each path made absolute, and prints the errors that it returns.
    fn for_each(&mut self, paths: &[String], action: fn(&mut Process, &str) -> Run<Option<Errno>>) -> Run {
        let mut status = 0;
        for path in paths {
            self.spend(self.operand_cost())?;
            let absolute = self.process.absolute(path);
            // An empty variable must not mean the working directory.
            let error = if path.is_empty() { Some(NOT_FOUND) } else { action(self.process, &absolute)? };
            if let Some(why) = error {
                status = self.process.print_error(&format!("{}: '{path}': {why}", self.program), 1)?;
            }
        }
        Ok(status)
    }
}

impl FileSystem for ContainerFiles<'_> {
    fn entry(&mut self, path: &str) -> Run<Entry> {
        let absolute = self.process.absolute(path);
        Ok(if path.is_empty() && !model_4::takes_empty_path(self) {
            Entry::Missing
        } else if self.process.is_folder(&absolute) {
            Entry::Folder
        } else {
            self.process.file(&absolute).map_or(Entry::Missing, |file| Entry::File(len_of(&file)))
        })
    }

    /// Only a folder matters, and the old content of a file is not needed to replace it.
    fn target_entry(&mut self, path: &str) -> Run<Entry> {
        Ok(if self.process.is_folder(&self.process.absolute(path)) { Entry::Folder } else { Entry::Missing })
    }

    fn names_in(&mut self, folder: &str) -> Run<Option<Vec<String>>> {
        Ok(Some(Vec::from_iter(self.process.entries(&self.process.absolute(folder)))))
    }

    /// Up to model 4, `mv` merges two folders.
    fn has_contents(&mut self, folder: &str) -> Run<bool> {
        Ok(self.process.follows_gnu() && !self.process.entries(&self.process.absolute(folder)).is_empty())
    }

    /// An empty folder is copied with the hidden file that keeps it.
    fn paths_below(&mut self, folder: &str) -> Run<Vec<String>> {
        let process = &*self.process;
        let folder = process.absolute(folder);
        for unknown in process.files().unknown.iter().filter(|it| is_within(it, &folder)) {
            process.doubt_content(unknown);
        }
        process.doubt_content(&folder);
        Ok(process.files_below(&folder).map(|it| it[folder.len()..].trim_start_matches('/').into()).collect())
    }

    fn is_within(&mut self, path: &str, other: &str) -> bool {
        is_within(&self.process.absolute(path), &self.process.absolute(other))
    }

    fn why_unwritable(&mut self, path: &str) -> Option<Errno> {
        // rename(2) cannot replace a mount point.
        let is_busy = self.program == "mv" && self.process.is_docker() && self.process.is_mount_point(path);
        if is_busy { Some(BUSY) } else { self.process.why_unwritable(&self.process.absolute(path)) }
    }

    fn make_folder(&mut self, path: &str) -> Run<()> {
        let path = self.process.absolute(path);
        if self.process.is_read_only(&path) { Ok(()) } else { self.process.make_folder(&path) }
    }

    fn make_file(&mut self, path: &str) -> Run<()> {
        self.process.write_file(path, "", false)
    }

    fn copy_file(&mut self, from: &str, to: &str) -> Run {
        let [from, to] = [from, to].map(|path| self.process.absolute(path));
        // A folder's copy can lead into a read-only mount.
        if !self.process.is_read_only(&to) {
            self.process.copy_file(&from, &to)?;
        }
        Ok(0)
    }

    fn remove(&mut self, path: &str, _is_recursive: bool) -> Run<Option<Errno>> {
        let process = &mut *self.process;
        let path = process.absolute(path);
        if process.is_read_only(&path) {
            return Ok(Some(READ_ONLY));
        }

        // A mount point stays, but loses its files.
        if process.files().mounts.iter().any(|mount| is_within(&mount.0, &path)) {
            let files = process.files_below(&path).filter(|file| !process.is_read_only(file));
            for file in files.cloned().collect::<Vec<_>>() {
                process.remove(&file);
            }
            return Ok(Some(BUSY));
        }
        process.remove(&path);
        process.make_folder(parent(&path)).map(|()| None)
    }

    fn enter(&mut self, folder: &str) -> Run<()> {
        let folder = self.process.absolute(folder);
        let previous = std::mem::replace(&mut self.process.scope.folder, folder);
        self.process.scope.export("OLDPWD", &previous);
        Ok(())
    }

    fn unique_letters(&mut self, _len: usize) -> String {
        format!("{:06x}", self.process.random() >> 40)
    }

    fn print(&mut self, text: &str) -> Run {
        self.process.print(text)
    }

    fn report(&mut self, error: &FileError<'_>) -> Run {
        // The real container may have a file that these programs need.
        let absolute = self.process.absolute(error.path);
        if error.problem == Problem::Operand(NOT_FOUND) && self.is_copy {
            self.process.announce(|| Access::Read(absolute.clone()));
        }
        if error.problem == Problem::Operand(NOT_FOUND)
            && (self.is_copy || is_among("cd find ls", error.program))
        {
            self.process.doubt_absence(&absolute);
        }

        match error.program {
            _ if !self.process.follows_gnu() => model_4::report(self, error),
            "cd" => self.process.shell_error(&error.to_string(), error.status()),
            _ => self.process.print_error(&error.to_string(), error.status()),
        }
    }

    fn now_s(&self) -> u64 {
        self.process.wall_us / crate::SECOND_US
    }

    /// Writing a copy has a cost of its own.
    fn operand_cost(&self) -> usize {
        let is_free = self.is_copy || is_among("cd ls", self.program);
        if is_free { 0 } else { 256 + self.process.files().files.len() * 16 }
    }

    fn spend(&mut self, cost: usize) -> Run<()> {
        self.process.spend(cost)
    }
}

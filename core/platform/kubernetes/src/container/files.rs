//! The file system as a process sees it: the kubelet's files, its own changes to them, and the files of the image.
//!
//! A write changes the process's own snapshot, and emits an `Effect` so that the kubelet stores it too.
//! Images and some volumes are only partly known. So the `doubt_…` methods report a *gap*, a possible
//! difference from the real container, when a script depends on an unknown part.

use super::file_programs::ContainerFiles;
use super::process::Process;
use super::programs::is_among;
use super::{Access, Effect, File};
use crate::path::{file_name, is_within, join, parent};
use std::rc::Rc;
use vitrine_collections::OrdSet;
use vitrine_shell::errno::{Errno, IS_DIRECTORY, NOT_FOUND, READ_ONLY};
use vitrine_shell::programs::files::glob;
use vitrine_shell::{Host, Run, within_limit};

/// The kubelet stores only files, so a hidden one keeps an empty folder.
pub const FOLDER_MARK: &str = ".folder";
/// Files that an image may have, and that are not simulated.
const SYSTEM_FILES: &str = "/etc/alpine-release /etc/debian_version /etc/group /etc/os-release /etc/passwd";
const FILES_MAX: usize = 2000;
/// The total length of a container's text files.
const TOTAL_LEN_MAX: usize = 16 << 20;

/// Returns whether a path is a device or a kernel setting. Charts mount the host's `/sys` at `/host-sys`.
fn is_kernel_file(path: &str) -> bool {
    ["/dev", "/sys", "/proc/sys", "/host-sys"].iter().any(|it| is_within(path, it))
        && !is_within(path, "/dev/shm")
}

impl Process {
    pub fn absolute(&self, path: &str) -> String {
        join(&self.scope.folder, path)
    }

    /// Returns the innermost mount that contains an absolute path: its mount point, and whether it is
    /// read-only.
    pub fn mount_of(&self, path: &str) -> Option<&(String, bool)> {
        self.files().mount_of(path)
    }

    /// Reports a gap if the real container may have other content at an absolute path. Every lookup passes through here.
    pub fn doubt_content(&self, path: &str) {
        self.announce(|| Access::LookUp(path.into()));
        if let Some(gap) = self.files().gap_at(path) {
            self.gap(&gap);
        }
    }

    pub fn is_read_only(&self, path: &str) -> bool {
        let has_read_only_root =
            self.start.environment.docker.as_ref().is_some_and(|it| it.has_read_only_root);
        let is_virtual = ["/dev", "/proc"].iter().any(|folder| is_within(path, folder));
        self.mount_of(path).map_or(has_read_only_root && !is_virtual, |mount| mount.1)
    }

    pub fn is_mount_point(&self, path: &str) -> bool {
        let path = self.absolute(path);
        self.mount_of(&path).is_some_and(|mount| mount.0 == path)
    }

    /// The file at an absolute path.
    pub fn file(&self, path: &str) -> Option<File> {
        self.doubt_content(path);
        let of_image = || self.mount_of(path).is_none().then(|| self.image_file(path)).flatten();
        self.files().files.get(path).cloned().or_else(|| Some(File::Text(of_image()?.into())))
    }

    /// The kubelet's files below an absolute path.
    pub fn files_below(&self, folder: &str) -> impl Iterator<Item = &String> {
        let prefix = format!("{}/", folder.trim_end_matches('/'));
        let paths = self.files().files.range(prefix.clone()..).map(|(path, _)| path);
        paths.take_while(move |path| path.starts_with(&prefix))
    }

    pub fn is_folder(&self, path: &str) -> bool {
        // The runtime creates `workingDir`, also in a volume.
        if self.start.environment.folder.as_deref().is_some_and(|working| is_within(working, path)) {
            return true;
        }
        let Some(mount) = self.files().mounts.iter().find(|mount| is_within(&mount.0, path)) else {
            return self.files_below(path).next().is_some()
                || (self.mount_of(path).is_none() && self.is_image_folder(path));
        };
        // A mount with `subPath` may be a file.
        !self.files().files.contains_key(mount.0.trim_end_matches('/'))
            || mount.0.trim_end_matches('/') != path
    }

    /// The names in the folder at an absolute path.
    pub fn entries(&self, folder: &str) -> OrdSet<String> {
        self.doubt_content(folder);
        let mounts = self.files().mounts.iter().map(|mount| &mount.0).filter(|path| is_within(path, folder));
        let rests =
            self.files_below(folder).chain(mounts).map(|path| &path[folder.trim_end_matches('/').len()..]);
        let names = rests.filter_map(|rest| rest.split('/').nth(1));
        names.filter(|name| !name.is_empty() && *name != FOLDER_MARK).map(str::to_owned).collect()
    }

    /// Expands a glob.
    pub fn matching(&mut self, pattern: &str) -> Run<Vec<String>> {
        glob(&mut ContainerFiles::new(self, "sh"), pattern)
    }

    /// Reports a gap if the real container may have a file that this one lacks.
    pub fn doubt_absence(&mut self, path: &str) {
        let is_scratch = ["/tmp", "/data", "/run", "/var/run"].iter().any(|folder| is_within(path, folder));
        if self.mount_of(path).is_some() {
            self.doubt_content(path);
        } else if is_within(path, "/proc")
            || is_within(path, "/sys")
            || is_among(SYSTEM_FILES, path)
            || path.contains("/secrets/kubernetes.io/")
        {
            self.gap("A script uses a file of the operating system or of the service account that is not simulated.");
        } else if !is_scratch && !self.knows_image() {
            let text = format!(
                "A script looks for a file of the image `{}`, whose files are not known. Mount the file.",
                self.image().name
            );
            self.gap(&text);
        }
    }

    /// Returns the text of a file; `None` if there is none.
    pub fn read(&mut self, path: &str) -> Run<Option<Rc<str>>> {
        if self.streams.is_being_written(path) {
            return Err(
                "This file is still open for writing. Read it after the redirection has ended.".into()
            );
        }
        let absolute = self.absolute(path);
        self.announce(|| Access::Read(absolute.clone()));
        match self.file(&absolute) {
            Some(File::Text(text)) => Ok(Some(text)),
            Some(File::Opaque(_)) => Err("An RDB or AOF file can be copied, but not read here.".into()),
            None if path.starts_with("/dev/tcp/") => Ok(Some("".into())),
            // Scripts pass these bytes through `tr -dc`, a digest or base64.
            None if path == "/dev/urandom" || path == "/dev/random" => Ok(Some(
                String::from_iter((0..4096).map(|_| char::from(b'!' + (self.random() % 94) as u8))).into(),
            )),
            None if path == "/proc/sys/kernel/random/uuid" => {
                let hex = format!("{:016x}{:016x}", self.random(), self.random());
                Ok(Some(
                    format!(
                        "{}-{}-4{}-a{}-{}\n",
                        &hex[..8],
                        &hex[8..12],
                        &hex[13..16],
                        &hex[17..20],
                        &hex[20..]
                    )
                    .into(),
                ))
            }
            None if path.starts_with("/dev/") => Err("This device is not simulated.".into()),
            None => {
                self.doubt_absence(&absolute);
                Ok(None)
            }
        }
    }

    /// Returns the error that writing to a path would cause, or `None` if it is writable.
    pub fn why_unwritable(&self, path: &str) -> Option<Errno> {
        let absolute = self.absolute(path);
        // The folders of an image are not all known.
        let knows_folders = self.mount_of(&absolute).is_some() || is_within(&absolute, "/tmp");
        if path.is_empty() {
            Some(NOT_FOUND)
        } else if self.is_read_only(&absolute) {
            Some(READ_ONLY)
        } else if self.is_folder(&absolute) {
            Some(IS_DIRECTORY)
        } else if is_kernel_file(&absolute) {
            None
        } else {
            (knows_folders && !self.is_folder(parent(&absolute))).then_some(NOT_FOUND)
        }
    }

    /// Writes a file. The caller must have checked the path with [`Process::why_unwritable`].
    pub fn write_file(&mut self, path: &str, text: &str, append: bool) -> Run<()> {
        let path = self.absolute(path);
        match path.as_str() {
            "/dev/stdout" | "/proc/1/fd/1" | "/proc/self/fd/1" => return self.write(1, text),
            "/dev/stderr" | "/proc/1/fd/2" | "/proc/self/fd/2" => return self.write(2, text),
            _ if is_within(&path, "/dev/tcp") && !text.trim().is_empty() => {
                return Err("/dev/tcp only tests a port here. Send commands with redis-cli.".into());
            }
            _ if is_kernel_file(&path) => return Ok(()),
            "/etc/hosts" | "/etc/resolv.conf" => {
                return Err("Changes to name resolution are not simulated.".into());
            }
            _ => {}
        }

        if file_name(&path) != FOLDER_MARK
            && !is_within(&path, "/proc")
            && !self.is_folder(parent(&path))
            && self.knows_image()
            && !self.image().name.is_empty()
        {
            // It is no error, because the list of an image's folders is incomplete.
            self.gap(&format!(
                "A script writes into the folder `{}`, which nothing creates. Add `mkdir -p`.",
                parent(&path)
            ));
        }

        if append {
            self.announce(|| Access::Read(path.clone()));
        }
        let text = match self.file(&path).filter(|_| append) {
            Some(File::Opaque(_)) => return Err("An RDB or AOF file cannot be changed here.".into()),
            Some(File::Text(old)) => [&old, text].concat(),
            None => text.to_owned(),
        };
        within_limit(text.len())?;
        self.spend(text.len() / 8)?;
        self.store(&path, File::Text(text.as_str().into()))?;
        self.emit(Effect::Write { path, text });
        Ok(())
    }

    /// Copies a file to an absolute path.
    pub fn copy_file(&mut self, from: &str, to: &str) -> Run<()> {
        if !self.is_folder(from) {
            self.announce(|| Access::Read(from.into()));
        }
        match self.file(from) {
            Some(File::Text(text)) => self.write_file(to, &text, false),
            Some(opaque) => {
                self.store(to, opaque)?;
                self.emit(Effect::Copy { from: from.to_owned(), to: to.to_owned() });
                Ok(())
            }
            None => Ok(()),
        }
    }

    /// Puts a file into the process's snapshot, within the container's limits.
    fn store(&mut self, path: &str, file: File) -> Run<()> {
        let len = |file: &File| if let File::Text(text) = file { text.len() } else { 0 };
        let others = self.files().files.iter().filter(|(other, _)| *other != path);
        let (count, total) =
            others.fold((0, len(&file)), |(count, total), (_, it)| (count + 1, total + len(it)));
        if count >= FILES_MAX || total > TOTAL_LEN_MAX || path.len() > 4096 {
            return Err(format!(
                "A container can have {FILES_MAX} files with {} MiB of text here.",
                TOTAL_LEN_MAX >> 20
            )
            .into());
        }
        self.files_mut().files.insert(path.to_owned(), file);
        Ok(())
    }

    pub fn make_folder(&mut self, path: &str) -> Run<()> {
        if self.is_folder(path) {
            Ok(())
        } else {
            self.write_file(&format!("{path}/{FOLDER_MARK}"), "", false)
        }
    }

    /// Removes the file or the folder at an absolute path.
    pub fn remove(&mut self, path: &str) {
        self.files_mut().files.retain(|other, _| !is_within(other, path));
        self.emit(Effect::Remove(path.to_owned()));
    }
}

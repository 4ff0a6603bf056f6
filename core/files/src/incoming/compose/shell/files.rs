//! The files of a container, and the programs that copy and change them.

use super::super::super::words;
use super::super::paths;
use super::{LEN_MAX, Shell, is_unknown};
use crate::shell::options::Options;
use crate::shell::syntax::is_name_char;
use crate::shell::{Expand, Host, Run, UNKNOWN, backup_path, parse_document, sed_or_part};
use vitrine_collections::{OrdMap, OrdSet};

/// Folders that every image has.
const FOLDERS: [&str; 5] = ["/", "/tmp", "/data", "/etc", "/usr/local/bin"];

/// What is at a path of a container.
pub enum Lookup {
    Text(String),
    /// It is mounted from this path. `is_file` is false if only a folder around it is.
    NotBrought {
        path: String,
        is_file: bool,
    },
    Nothing,
}

impl Lookup {
    /// The text, if the file is there.
    pub fn into_text(self) -> Option<String> {
        if let Lookup::Text(text) = self { Some(text) } else { None }
    }
}

/// What commands have done to the files, by absolute path.
#[derive(Clone, Default)]
pub struct Disk {
    pub files: OrdMap<String, String>,
    /// The files of which a part is not known, because a program that does not run here has written it.
    pub partial: OrdSet<String>,
    pub removed: OrdSet<String>,
    pub folders: OrdSet<String>,
}

impl Shell<'_> {
    pub(super) fn absolute(&self, path: &str) -> String {
        paths::join(&self.scope.folder, path)
    }

    /// What is at a path.
    pub(super) fn look_up(&self, path: &str) -> Lookup {
        let path = self.absolute(path);
        match self.disk.files.get(&path) {
            Some(text) => Lookup::Text(text.clone()),
            None if self.disk.removed.contains(&path) => Lookup::Nothing,
            None if path == "/dev/null" => Lookup::Text(String::new()),
            None => (self.mounted)(&path),
        }
    }

    /// The text of a file. If it is mounted and was not brought, that is noted.
    pub fn read(&mut self, path: &str) -> Option<String> {
        match self.look_up(path) {
            Lookup::Text(text) => return self.spend(text.len()).ok().map(|()| text),
            Lookup::NotBrought { path, .. } if !self.missing_files.contains(&path) => {
                self.missing_files.push(path)
            }
            _ => {}
        }
        None
    }

    pub(super) fn is_partial(&self, path: &str) -> bool {
        self.disk.partial.contains(&self.absolute(path))
    }

    pub(super) fn is_folder(&self, path: &str) -> bool {
        let path = self.absolute(path);
        FOLDERS.contains(&path.as_str()) || self.disk.folders.contains(&path)
    }

    /// Writes a file. Unless `is_whole`, a part of the text is not known.
    pub(super) fn write(&mut self, path: &str, text: &str, appends: bool, is_whole: bool) -> Run<()> {
        let path = self.absolute(path);
        if path.starts_with("/dev/") {
            return Ok(());
        }
        let before = match self.look_up(&path) {
            Lookup::Text(before) if appends => before,
            Lookup::NotBrought { is_file: true, .. } if appends => self.read(&path).unwrap_or_default(),
            _ => String::new(),
        };
        self.spend(before.len() + text.len())?;
        let fits = before.len() + text.len() <= LEN_MAX;
        if !is_whole || !fits {
            self.disk.partial.insert(path.clone());
        } else if !appends {
            self.disk.partial.remove(&path);
        }
        if fits && (is_whole || !text.is_empty()) {
            self.effects += 1;
            self.disk.files.insert(path, before + text);
        }
        Ok(())
    }

    /// Runs a program that works on files; `None` if this is none.
    pub(super) fn file_program(&mut self, name: &str, args: &[String]) -> Option<Run> {
        let plain = Options::of(args, "m o g").rest;
        // Each argument becomes a whole path, which is kept.
        if let Err(over) = self.spend(plain.len().saturating_mul(self.scope.folder.len())) {
            return Some(Err(over));
        }
        let done = match (name, &plain[..]) {
            ("touch", _) => plain.iter().try_for_each(|path| self.write(path, "", true, true)),
            ("mkdir", _) => {
                let folders: Vec<String> = plain.iter().map(|path| self.absolute(path)).collect();
                self.disk.folders.extend(folders);
                Ok(())
            }
            ("rm", _) => {
                plain.iter().for_each(|path| self.remove(path));
                Ok(())
            }
            ("cp" | "mv" | "install", [sources @ .., to]) => {
                return Some(self.copy(sources, to, name == "mv"));
            }
            _ => return None,
        };
        Some(done.map(|()| 0))
    }

    fn remove(&mut self, path: &str) {
        let path = self.absolute(path);
        self.disk.files.remove(&path);
        self.disk.partial.remove(&path);
        self.disk.removed.insert(path);
    }

    fn copy(&mut self, sources: &[String], to: &str, moves: bool) -> Run {
        let mut status = 0;
        for from in sources {
            let is_into = sources.len() > 1 || to.ends_with(['/', '.']) || self.is_folder(to);
            let to = if is_into { format!("{to}/{}", words::file_name(from)) } else { to.to_owned() };
            let is_whole = !self.is_partial(from);
            let Some(text) = self.read(from) else {
                status = UNKNOWN;
                self.disk.partial.extend((!is_whole).then(|| paths::join(&self.state.scope.folder, &to)));
                continue;
            };
            if moves {
                self.remove(from);
            }
            self.write(&to, &text, false, is_whole)?;
        }
        Ok(status)
    }

    /// `sed -i`. Of a script that is not understood, the commands that are understood count.
    pub(super) fn edit_file(&mut self, options: &Options<'_>, scripts: &[&str], path: &str) -> Run {
        let Some(text) = self.read(path) else { return Ok(UNKNOWN) };
        let cost = text.len().saturating_mul(scripts.concat().len() / 128 + 1);
        self.spend(cost)?;
        if let Some(backup) = backup_path(options, path) {
            self.write(&backup, &text, false, !self.is_partial(path))?;
        }
        let (text, is_whole) = sed_or_part(self, options, scripts, &text)?;
        self.write(path, &text, false, is_whole && !self.is_partial(path))?;
        Ok(if is_whole { 0 } else { UNKNOWN })
    }

    /// `envsubst` puts in the exported variables: all, or those that its argument names.
    pub(super) async fn envsubst(&mut self, args: &[String]) -> Run {
        let Some(input) = self.take_input() else { return Ok(self.unknown()) };
        let named = args.iter().find(|arg| !arg.starts_with('-'));
        let is_wanted = |name: &str| {
            name.starts_with(|c: char| !c.is_ascii_digit())
                && named.is_none_or(|list| {
                    is_unknown(list) || list.split(|c| !is_name_char(c)).any(|other| other == name)
                })
        };
        let input = input.replace('\\', "\\\\").replace('`', "\\`");
        self.spend(input.matches('$').count().saturating_mul(named.map_or(0, String::len)))?;
        let mut parts = input.split('$');
        let mut document = parts.next().unwrap_or_default().to_owned();
        for part in parts {
            let name =
                part.strip_prefix('{').unwrap_or(part).split(|c| !is_name_char(c)).next().unwrap_or_default();
            document.extend([if is_wanted(name) { "$" } else { "\\$" }, part]);
        }
        let (word, scope) = (parse_document(&document)?, self.scope.inherited());
        let own = std::mem::replace(&mut self.scope, scope);
        let text = self.text(&word).await;
        self.scope = own;
        self.print(&text?)
    }
}

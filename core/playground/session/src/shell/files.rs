//! The file tree that the terminal's shell shows. It merges the disks of all simulated nodes with the
//! shell's own files. `Shell::files` builds it, and the other methods read and write through it.
//!
//! - A *local* server is one that the user started from this shell. Its files appear in its `dir`, and any
//!   other node's in a folder with the node's name.
//! - A *draft* is a file that exists only in the shell, so a reload discards it.
//! - Tutorials assume that Redis is installed from a package. So its usual paths, such as /var/lib/redis,
//!   lead to a default node, called the *stand-in*.

use super::servers::Server;
use super::{HOME, Shell, file_name};
use vitrine_collections::{OrdMap, OrdSet};
use vitrine_core::config::REWRITE_SIGNATURE;
use vitrine_core::sim::model::Op;
use vitrine_core::sim::setup::CONF_PATH;
use vitrine_import::path::{is_within, join};
use vitrine_shell::Run;

const DATA_FOLDERS: [&str; 2] = ["/var/lib/redis", "/data"];
const CONF_PATHS: [&str; 4] =
    ["/etc/redis/redis.conf", CONF_PATH, "/usr/local/etc/redis.conf", "/usr/local/etc/redis/redis.conf"];
const LOG_PATHS: [&str; 2] = ["/var/log/redis/redis-server.log", "/var/log/redis/redis.log"];
/// A substitute for the redis.conf that comes with Redis. It has the defaults that tutorials edit with sed.
const STOCK_CONF: &str = "port 6379\ndaemonize no\nlogfile \"\"\ndir ./\ndbfilename dump.rdb\nappendonly no\n\
                          appendfsync everysec\n# cluster-enabled yes\n";
/// The limits of all drafts together.
const DRAFTS_MAX: usize = 500;
const DRAFTS_LEN_MAX: usize = 16 << 20;

/// The files and folders that are on no node's disk, by absolute path.
#[derive(Default)]
pub struct Drafts {
    pub files: OrdMap<String, Vec<u8>>,
    pub folders: OrdSet<String>,
    /// The files that have changed since a server started from them. They take precedence over CONFIG REWRITE.
    pub edited: OrdSet<String>,
    /// When rm removed a stopped server's log, configuration file or folder, in virtual microseconds. The node
    /// still has these, so the shell hides them.
    removed: OrdMap<String, u64>,
}

/// Where a file's content is.
#[derive(Clone, PartialEq)]
pub enum Source {
    Draft,
    Disk {
        node: String,
        path: String,
    },
    /// The configuration of a node that is not local.
    Conf {
        node: String,
    },
    /// A log, or the file that a local server was started from. A change to it makes a draft.
    Text(String),
}

#[derive(Clone)]
pub struct File {
    pub source: Source,
    pub len: u64,
}

impl File {
    /// Returns true if both are the same file on a node's disk.
    pub fn is_alias_of(&self, other: &File) -> bool {
        matches!(self.source, Source::Disk { .. }) && self.source == other.source
    }

    fn text(text: String) -> File {
        File { len: text.len() as u64, source: Source::Text(text) }
    }
}

/// Returns a path relative to a folder that contains it.
pub fn relative<'a>(path: &'a str, folder: &str) -> Option<&'a str> {
    path.strip_prefix(folder.trim_end_matches('/'))?.strip_prefix('/')
}

impl Server {
    /// Returns the host's paths of its log. The default server's log also has the paths of a package.
    fn log_paths(&self, is_default: bool) -> Vec<String> {
        let paths = self.logfile.as_deref().into_iter().chain(LOG_PATHS.into_iter().filter(|_| is_default));
        let on_host = |path: &str| match self.container() {
            Some(container) if path.starts_with('/') => container.host_path(path),
            _ => join(&self.folder, path),
        };
        paths.map(on_host).collect()
    }
}

impl Shell {
    /// Returns the server that paths such as /var/lib/redis lead to. There is none once Docker is used,
    /// because they are then ordinary folders to mount.
    fn package_server(&self) -> Option<Server> {
        let is_docker_host = self.origin.tab == 0 && self.workspace.borrow().starts.has_used_docker;
        let has_starts = self.workspace.borrow().has_starts();

        // Once the user has started servers, a cluster node is not used as the installed server.
        self.default_server()
            .filter(|server| !(is_docker_host || has_starts && self.is_cluster_stand_in(server)))
    }

    /// Returns true if a typed path means the default redis.conf of a package, but would lead to a cluster
    /// node's configuration.
    pub(super) fn means_stock_conf(&self, path: &str) -> bool {
        CONF_PATHS.contains(&path)
            && self.package_server().is_some_and(|server| self.is_cluster_stand_in(&server))
    }

    /// Returns all files by absolute path.
    pub(super) fn files(&self) -> OrdMap<String, File> {
        let workspace = self.workspace.borrow();
        let drafts = &workspace.drafts;
        let mut files = OrdMap::new();
        for (path, bytes) in drafts.files.iter() {
            files.insert(path.clone(), File { source: Source::Draft, len: bytes.len() as u64 });
        }

        // Of servers that share a folder, the first one's files are visible.
        let default = self.package_server().map(|server| server.index);
        for server in self.servers().into_iter().rev() {
            let is_default = default == Some(server.index);
            let aliases = DATA_FOLDERS.into_iter().filter(|_| is_default);
            let folders: Vec<&str> = aliases.chain([server.folder.as_str()]).collect();
            for file in server.entry.files.iter().filter(|file| file.path != CONF_PATH) {
                for folder in &folders {
                    let source = Source::Disk { node: server.name(), path: file.path.clone() };
                    files.insert(join(folder, &file.path), File { source, len: file.len });
                }
            }

            match (&server.launch, server.conf_path()) {
                (None, Some(path)) => {
                    let len = self.world().conf_on_disk(server.index).len() as u64;
                    files.insert(path, File { source: Source::Conf { node: server.name() }, len });
                }
                (Some(launch), Some(path)) if !self.is_removed(&server, &path) => {
                    // The result of CONFIG REWRITE hides the draft that the server was started from.
                    let is_newer = launch.text.contains(REWRITE_SIGNATURE)
                        && !drafts.edited.contains(&path)
                        && !launch.has_mounted_file();
                    if is_newer || !files.contains_key(&path) {
                        files.insert(path, File::text(launch.text.clone()));
                    }
                }
                _ => {}
            }

            for path in server.log_paths(is_default) {
                if !self.is_removed(&server, &path) {
                    let log = self.log_since(&server, None, self.removed_us(&path).unwrap_or(0));
                    files.insert(path, File::text(log));
                }
            }
        }
        files
    }

    /// Returns when rm removed a server's path, unless a rewind has gone back before that.
    fn removed_us(&self, path: &str) -> Option<u64> {
        let at_us = *self.workspace.borrow().drafts.removed.get(path)?;
        (at_us <= self.world().now_us()).then_some(at_us)
    }

    /// Returns true if rm has removed a server's path, and the server has not run since.
    fn is_removed(&self, server: &Server, path: &str) -> bool {
        !server.is_up() && self.removed_us(path).is_some_and(|at_us| server.entry.since_us <= at_us)
    }

    /// Returns a node's log, or only the lines of one process.
    pub(super) fn log(&self, server: &Server, pid: Option<u32>) -> String {
        self.log_since(server, pid, 0)
    }

    fn log_since(&self, server: &Server, pid: Option<u32>, since_us: u64) -> String {
        let since_us = server.container().map_or(0, |container| container.created_us).max(since_us);
        let world = self.world();
        let lines =
            world.log_after(&server.entry.name, 0).filter(|line| pid.is_none_or(|pid| pid == line.pid));
        let lines = lines.filter(|line| line.at_us >= since_us);
        // The default log level omits debug and verbose lines.
        let lines = lines.filter(|line| !matches!(line.level.mark(), '.' | '-'));
        lines.map(|line| format!("{} {} {}\n", line.pid, line.level.mark(), line.text)).collect()
    }

    /// Returns all folders by absolute path: those that hold files, those that the user made, and their
    /// parents.
    pub(super) fn folders(&self) -> OrdSet<String> {
        let mut leaves: Vec<String> = self.files().keys().map(|path| join(path, "..")).collect();
        leaves.extend(self.workspace.borrow().drafts.folders.iter().cloned());
        let servers = self.servers().into_iter().filter(|server| !self.is_removed(server, &server.folder));
        leaves.extend(servers.map(|server| server.folder));
        leaves.extend([HOME, "/tmp", "/etc/redis"].into_iter().chain(DATA_FOLDERS).map(String::from));

        let mut with_parents = OrdSet::new();
        for mut folder in leaves {
            while with_parents.insert(folder.clone()) {
                folder = join(&folder, "..");
            }
        }
        with_parents
    }

    pub(super) fn is_folder(&self, path: &str) -> bool {
        self.folders().contains(path)
    }

    /// Returns the host's path for one that the user typed, perhaps in a container.
    pub(super) fn absolute(&self, path: &str) -> String {
        let path = join(&self.scope.folder, path);
        if let Some(container) = &self.scope.place {
            return container.host_path(&path);
        }
        let is_alias = CONF_PATHS.contains(&path.as_str());
        is_alias.then(|| self.package_server()?.conf_path()).flatten().unwrap_or(path)
    }

    /// Like `absolute`, but also looks for the path's first folder in the parent folders. A tutorial
    /// assumes several terminals, so `cd 7001` can follow `cd 7000`.
    pub(super) fn find(&self, path: &str) -> String {
        let first = path.trim_start_matches("./").split('/').next().unwrap_or_default();
        let here = self.absolute(path);
        if self.scope.place.is_some() {
            return here;
        }

        let folders = self.folders();
        let mut base = self.scope.folder.clone();
        while base != "/" && !folders.contains(&join(&base, first)) {
            base = join(&base, "..");
        }
        let is_above = base != "/" && base != self.scope.folder && !self.files().contains_key(&here);
        if is_above { join(&base, path) } else { here }
    }

    /// Returns a path as the user would type it.
    pub(super) fn shown(&self, path: &str) -> String {
        let inner = self.scope.place.as_ref().and_then(|container| container.inner_path(path));
        let path = inner.as_deref().unwrap_or(path);
        relative(path, &self.scope.folder).unwrap_or(path).to_owned()
    }

    /// Returns the error for a missing file.
    pub(super) fn missing(&self, path: &str) -> String {
        format!("{}: No such file or directory. {}", self.shown(path), self.advice_for_missing(path))
    }

    /// Says how to create a missing file, or names a similar one.
    pub(super) fn advice_for_missing(&self, path: &str) -> String {
        let files = self.files();
        let is_similar = |other: &&String| other.rsplit('.').next() == path.rsplit('.').next();
        let mut similar: Vec<&String> = files.keys().filter(is_similar).collect();
        let folder = join(path, "..");
        if similar.iter().any(|other| is_within(other, &folder)) {
            similar.retain(|other| is_within(other, &folder));
        }

        let shown = self.shown(path);
        match similar.last() {
            _ if path.ends_with(".conf") && !file_name(path).starts_with("nodes") => {
                format!("To create it, type vim {shown}")
            }
            None if path.ends_with(".yml") || path.ends_with(".yaml") => {
                format!("To create it, type vim {shown}")
            }
            Some(other) => format!("A similar file is {}", self.shown(other)),
            None => "To see all files, type ls -R ~".to_owned(),
        }
    }

    pub(super) fn read(&self, path: &str) -> Run<Vec<u8>> {
        let bytes = match self.files().remove(path) {
            Some(file) if file.len > DRAFTS_LEN_MAX as u64 => {
                return Err(format!("{path} is too large for the terminal. Open its node's Disk tab.").into());
            }
            Some(file) => match file.source {
                Source::Draft => self.workspace.borrow().drafts.files.get(path).cloned(),
                Source::Disk { node, path } => self.world().read_file(&node, &path),
                Source::Conf { node } => self.world().read_file(&node, CONF_PATH),
                Source::Text(text) => Some(text.into_bytes()),
            },
            None if path == "/dev/null" => Some(Vec::new()),
            None if self.is_folder(path) => return Err(format!("This is a directory. Type ls {path}").into()),
            None if file_name(path) == "redis.conf" => {
                self.note(format!("You have not created {path}, so it has Redis's defaults."));
                Some(STOCK_CONF.into())
            }
            None => None,
        };
        bytes.ok_or_else(|| self.missing(path).into())
    }

    /// Returns a new file's place on the disk of the first server that has its folder and accepts it.
    fn place_on_disk(&self, path: &str, accepts: &dyn Fn(&Server, &str) -> bool) -> Option<Source> {
        let default = self.package_server().map(|server| server.index);
        self.servers().into_iter().find_map(|server| {
            let aliases = DATA_FOLDERS.into_iter().filter(|_| default == Some(server.index));
            let mut inner =
                aliases.chain([server.folder.as_str()]).filter_map(|folder| relative(path, folder));
            let path = inner.find(|inner| accepts(&server, inner))?.to_owned();
            Some(Source::Disk { node: server.name(), path })
        })
    }

    /// Returns where a new file belongs: on the disk of a server that would load it, or among the drafts.
    fn source_of_new(&self, path: &str) -> Source {
        self.place_on_disk(path, &|server, inner| server.loads(inner)).unwrap_or(Source::Draft)
    }

    /// Copies a file. A copy of a node's file stays on a disk if it is in a server's folder.
    pub(super) fn copy_file(&self, from: &str, to: &str) -> Run<()> {
        let bytes = self.read(from)?;
        let mut files = self.files();
        let target = files.remove(to).map_or_else(|| self.source_of_new(to), |file| file.source);

        // A copy is an ordinary write if its source is a draft, or if its target already belongs to a node.
        // Otherwise a node's file would become a draft, and such a backup would not survive a reload. So look
        // for a disk: the same node's if `to` is below its folder, or else that of a server whose folder
        // directly contains `to`.
        let is_draft = matches!(target, Source::Draft | Source::Text(_)) && !self.is_folder(to);
        let place = match files.remove(from).map(|file| file.source).filter(|_| is_draft) {
            None | Some(Source::Draft) => return self.write_file(to, bytes),
            Some(Source::Disk { node, .. } | Source::Conf { node }) if target == Source::Draft => self
                .place_on_disk(to, &|server, _| server.entry.name == node)
                .or_else(|| self.place_on_disk(to, &|server, _| server.folder == join(to, ".."))),
            Some(_) => None,
        };

        if let Some(Source::Disk { node, path }) = place {
            self.apply(Op::Upload { node, path, body: bytes.into() })?;
            self.workspace.borrow_mut().drafts.files.remove(to);
        } else {
            self.write_file(to, bytes)?;
            self.note(format!("{to} is not on a node's disk, so a reload discards it."));
        }
        Ok(())
    }

    /// Writes a file wherever it belongs: to a node's disk, to a node's configuration, or to a draft.
    pub(super) fn write_file(&self, path: &str, bytes: Vec<u8>) -> Run<()> {
        if is_within(path, "/proc") || is_within(path, "/sys") {
            return Err("Kernel settings are not files here. Type :help host".into());
        }
        if self.is_folder(path) {
            return Err(format!("{path} is a directory. Add a file name.").into());
        }

        match self.files().remove(path).map_or_else(|| self.source_of_new(path), |file| file.source) {
            Source::Disk { node, path } => self.apply(Op::Upload { node, path, body: bytes.into() }),
            Source::Conf { node } => {
                self.refuse_pods()?;
                self.apply(Op::WriteConf { node, conf: String::from_utf8_lossy(&bytes).into_owned() })
            }
            Source::Draft | Source::Text(_) => self.write_draft(path, bytes),
        }
    }

    pub(super) fn write_draft(&self, path: &str, bytes: Vec<u8>) -> Run<()> {
        self.check_room(path, bytes.len())?;
        let drafts = &mut self.workspace.borrow_mut().drafts;
        drafts.files.insert(path.to_owned(), bytes);
        drafts.edited.insert(path.to_owned());
        Ok(())
    }

    /// Copies a server's files to drafts, because its disk is about to be removed.
    pub(super) fn keep_files(&self, server: &Server) -> Run<()> {
        let data = server.entry.files.iter().filter(|file| file.path != CONF_PATH);
        let mut paths = data.map(|file| join(&server.folder, &file.path)).chain(server.conf_path());
        paths.try_for_each(|path| self.write_draft(&path, self.read(&path)?))
    }

    pub(super) fn make_folder(&self, path: &str) -> Run<()> {
        self.check_room(path, 0)?;
        self.workspace.borrow_mut().drafts.folders.insert(path.to_owned());
        Ok(())
    }

    /// Fails if another draft of `len` bytes would exceed the limits.
    fn check_room(&self, path: &str, len: usize) -> Run<()> {
        let drafts = &self.workspace.borrow().drafts;
        let used: usize = drafts.files.values().map(Vec::len).sum();
        if path.len() > usize::from(u8::MAX) {
            return Err("File name too long. Use a shorter path.".into());
        }
        if used + len > DRAFTS_LEN_MAX || drafts.files.len() + drafts.folders.len() >= DRAFTS_MAX {
            return Err("No space left on device. Remove some of your files with rm.".into());
        }
        Ok(())
    }

    /// Removes a file or a folder.
    pub(super) fn remove(&self, target: &str) -> Run<()> {
        for (shown, file) in self.files().iter().filter(|(path, _)| is_within(path, target)) {
            match file.source.clone() {
                // A file with several paths is already gone the second time.
                Source::Disk { node, path } if self.files().contains_key(shown) => {
                    self.apply(Op::DeleteFile { node, path })?;
                }
                Source::Conf { node } => {
                    self.note(format!("{shown} stays, because {node} needs it to start."))
                }
                _ => {}
            }
        }
        self.hide_server_paths(target);

        let drafts = &mut self.workspace.borrow_mut().drafts;
        drafts.files.retain(|path, _| !is_within(path, target));
        drafts.folders.retain(|path| !is_within(path, target));
        drafts.edited.retain(|path| !is_within(path, target));
        Ok(())
    }

    /// Removes the paths within `target` that are on no disk, but appear because a server has them.
    fn hide_server_paths(&self, target: &str) {
        let default = self.package_server().map(|server| server.index);
        let now_us = self.world().now_us();
        for server in self.servers() {
            let mut paths = server.log_paths(default == Some(server.index));
            paths.extend(server.launch.as_ref().and_then(|launch| launch.path.clone()));
            paths.retain(|path| is_within(path, target));

            if server.is_up() {
                let name = &server.entry.name;
                for path in paths {
                    self.note(format!(
                        "{path} stays, because {name} is running. First type :shutdown {name}"
                    ));
                }
            } else {
                paths.extend(Some(server.folder).filter(|folder| is_within(folder, target)));
                let removed = &mut self.workspace.borrow_mut().drafts.removed;
                removed.extend(paths.into_iter().map(|path| (path, now_us)));
            }
        }
    }
}

//! Simulates the start of `redis-server` or `redis-sentinel` by a container's script.
//!
//! `configure` merges the file, its includes and the arguments into one configuration, and checks the paths
//! in it. `serve` then asks the runtime to run that server. The runtime is the kubelet or, if `is_docker`,
//! the importer of Compose files. A *gap* reports that a real server might behave differently.

use super::process::{Process, Work};
use super::programs::{SERVERS, is_among};
use super::{Effect, Fatal, Request, Server, TlsPort};
use crate::classes::DOES_NOT_START;
use crate::image::{Family, Launcher};
use crate::path::{file_name, join, parent};
use vitrine_shell::errno::{NOT_FOUND, READ_ONLY};
use vitrine_shell::programs::redis::{ConfFiles, ConfLine, ConfLoader, Query, ServerCall};
use vitrine_shell::{Halt, Host, Run, within_limit};

/// The work of reading a part of the configuration, besides its length.
const READ_COST: usize = 1024;

/// Returns true if a path names a server or a Sentinel.
pub fn is_server_program(path: &str) -> bool {
    is_among(SERVERS, file_name(path))
}

/// A configuration while it is assembled.
#[derive(Default)]
struct Conf {
    text: String,
    is_daemon: bool,
    has_no_port: bool,
    tls_port: Option<String>,
    /// The working directory after the last line.
    dir: String,
    has_absolute_dir: bool,
    acl_path: Option<String>,
    log_path: Option<String>,
    socket_path: Option<String>,
}

/// A container's files, and the configuration that is assembled from them.
struct Loading<'a> {
    process: &'a mut Process,
    conf: &'a mut Conf,
}

impl ConfFiles for Loading<'_> {
    fn locate(&self, dir: &str, path: &str) -> String {
        // Old models ignore `dir` here.
        if self.process.follows_gnu() { join(dir, path) } else { path.to_owned() }
    }

    fn matching(&mut self, pattern: &str) -> Run<Vec<String>> {
        self.process.matching(pattern)
    }

    fn read(&mut self, path: &str) -> Run<Option<String>> {
        let process = &mut *self.process;
        let text = process.read(path)?;
        match &text {
            Some(text) => process.spend(text.len() + READ_COST)?,
            // The server opens a folder and reads nothing from it.
            None if process.is_folder(&process.absolute(path)) => {}
            None => {
                // A stray word may be a password.
                let shown = if path.ends_with(".conf") || !process.is_docker() { path } else { "…" };
                process
                    .refuse_start(&format!("Fatal error, can't open config file '{shown}': {NOT_FOUND}"))?;
            }
        }
        Ok(text.as_deref().map(str::to_owned))
    }

    fn add_line(&mut self, dir: &str, line: &ConfLine<'_>) -> Run<()> {
        self.process.check_paths(dir, line, self.conf)?;
        self.process.copy_line(line, self.conf);
        within_limit(self.conf.text.len())
    }
}

impl Process {
    /// The version that the programs of the image print.
    pub fn release(&self) -> String {
        let image = self.image();
        let tag = image.tag.trim_start_matches('v').split('-').next().unwrap_or_default();
        match image.release() {
            Some(_) if tag.split('.').count() == 3 => tag.to_owned(),
            Some((major, Some(minor))) => format!("{major}.{minor}.0"),
            Some((major @ ..=6, None)) => format!("{major}.{}.0", if major == 6 { 2 } else { 0 }),
            _ => image.version().release().to_owned(),
        }
    }

    /// Runs a server and returns its exit status. With `daemonize yes`, it returns once the server is forked.
    pub async fn serve(&mut self, name: &str, args: &[String]) -> Run {
        let call = ServerCall::of(name, args);
        if call.query == Some(Query::Version) {
            let product = if self.image().is_valkey() { "Valkey" } else { "Redis" };
            let line = format!(
                "{product} server v={} sha=00000000:0 malloc=jemalloc-5.3.0 bits=64 build=0\n",
                self.release()
            );
            return self.print(&line);
        }
        if self.is_docker() && self.image().is_base() && self.knows_image() {
            self.gap(&format!(
                "No package provides `{name}` in this image. Install it, or use a Redis image."
            ));
        }
        if self.deadline_us.is_some() {
            return self.skip("A server below `timeout` is not simulated.");
        }

        let (server, is_daemon) = match self.configure(&call) {
            Err(Halt::Exit(status)) => return Ok(status),
            other => other?,
        };
        if is_daemon {
            self.has_strays = true;
            self.spawn(Work::Daemon(Server { gets_signals: false, ..server }), None);
            return self.request(Request::Sleep(1000)).await.map(|_| 0);
        }
        if server.gets_signals && self.start.pid.is_some() {
            self.assume("The commands of a trap on TERM do not run. The trap is assumed to pass the signal on to the server.");
        }
        self.record_serving(true)?;
        let status = self.exit_of(Request::Serve(server)).await?;
        self.record_serving(false).map(|()| status)
    }

    /// Reports why a real server would not start. In a pod, the program exits. Under Docker it continues, so
    /// that the setup can still be imported.
    fn refuse_start(&mut self, message: &str) -> Run<()> {
        if self.is_docker() {
            self.emit(Effect::Fatal(Fatal::Refused(message.trim_end_matches(". Exiting...").into())));
            return Ok(());
        }
        self.print(&format!("# {message}\n"))?;
        Err(Halt::Exit(1))
    }

    /// Returns the server, and whether it is a daemon.
    fn configure(&mut self, call: &ServerCall<'_>) -> Run<(Server, bool)> {
        let is_sentinel = call.is_sentinel;
        let conf_path = call.file.map(|path| self.absolute(path));
        let mut conf = Conf::default();
        // The official images are built with this default.
        if matches!(self.image().family(), Family::Official | Family::Custom) && !is_sentinel {
            conf.text += "protected-mode no\n";
        }

        let mut loader = ConfLoader::new(&self.scope.folder);
        let files = &mut Loading { process: self, conf: &mut conf };
        if let Some(path) = &conf_path {
            loader.add_file(files, path)?;
        }
        let input = call.reads_input.then(|| files.process.take_input().unwrap_or_default());
        let arguments = call.lines();
        for text in input.iter().chain([&arguments]) {
            files.process.spend(text.len() + READ_COST)?;
            loader.add_text(files, text)?;
        }
        conf.dir = loader.dir;
        self.check_files(&conf)?;

        // Before 6.2 there was no such option, and Sentinel always resolved names.
        if is_sentinel && self.image().is_before((6, 2)) {
            conf.text += "sentinel resolve-hostnames yes\n";
        }

        let tls_port = conf.tls_port.as_ref().and_then(|port| port.parse().ok());
        let tls = tls_port.map(|port| TlsPort { port, is_only_port: conf.has_no_port });
        if let Some(port) = conf.tls_port.take() {
            self.gap("TLS is not simulated. The server runs without it.");
            if conf.has_no_port {
                conf.text += &format!("port {port}\n");
            }
        }

        match conf_path.as_ref().filter(|path| self.is_read_only(path)) {
            _ if is_sentinel && conf_path.is_none() => {
                self.refuse_start("Sentinel needs config file on disk to save state. Exiting...")?;
            }
            Some(path) if is_sentinel => {
                self.refuse_start(&format!(
                    "Sentinel config file {path} is not writable: {READ_ONLY}. Exiting..."
                ))?;
            }
            _ => {}
        }

        let folder = self.scope.folder.clone();
        let gets_signals = self.gets_signals;
        Ok((
            Server {
                is_sentinel,
                conf: conf.text,
                conf_path,
                arguments,
                user_id: self.user_id(),
                data_dir: conf.dir,
                folder,
                gets_signals,
                tls,
            },
            conf.is_daemon,
        ))
    }

    /// Checks what depends on the whole configuration.
    fn check_files(&mut self, conf: &Conf) -> Run<()> {
        for path in conf.log_path.iter().chain(&conf.socket_path).map(|path| join(&conf.dir, path)) {
            self.require_folder(parent(&path));
            if self.is_read_only(&path) {
                self.emit(Effect::Fatal(Fatal::ReadOnlyFile(path)));
            }
        }
        if !self.is_docker() {
            let has_folder = conf.has_absolute_dir || self.start.environment.folder.is_some();
            if self.image().launcher() == Some(Launcher::Stack) && !has_folder {
                self.gap("Redis Stack's working directory is `/`, and is `/data` here. Add `--dir /data`.");
            }
        } else if let Some(path) = conf.acl_path.as_ref().map(|path| join(&conf.dir, path))
            && self.read(&path)?.is_none()
        {
            self.refuse_start(&format!("Error loading ACLs, opening file '{path}': {NOT_FOUND}"))?;
        }
        Ok(())
    }

    /// A Sentinel checks its scripts at its start (`sentinelHandleConfiguration` in sentinel.c).
    fn require_file(&mut self, path: &str) -> Run<()> {
        if self.read(path)?.is_none() && !self.has_program(file_name(path)) {
            self.emit(Effect::Fatal(Fatal::MissingScript(path.into())));
        }
        Ok(())
    }

    /// A server creates no folder. It exits if that of `dir`, `logfile` or `unixsocket` is missing (config.c, server.c).
    fn require_folder(&mut self, path: &str) {
        if self.is_folder(path) {
            return;
        }
        if self.is_docker() {
            self.doubt_absence(path);
        }
        if self.is_docker() || self.image().family() == Family::Official {
            self.emit(Effect::Fatal(Fatal::MissingFolder(path.into())));
        }
    }

    /// Of the known images, only those of Redis 8 have modules.
    fn lacks_module(&self, path: &str) -> bool {
        let image = self.image();
        let has_modules = !image.is_valkey() && !image.is_before((8, 0)) || image.launcher().is_some();
        let path = self.absolute(path);
        match self.mount_of(&path) {
            _ if self.is_docker() && self.file(&path).is_some() => false,
            Some(_) => self.is_docker(),
            None => self.knows_image() && !has_modules,
        }
    }

    /// Tracks and checks the paths that a line names. `dir` is the working directory.
    fn check_paths(&mut self, dir: &str, line: &ConfLine<'_>, conf: &mut Conf) -> Run<()> {
        let name = &line.name;
        let value = line.argument(1);
        match name.as_str() {
            "dir" => {
                conf.has_absolute_dir |= value.starts_with('/');
                self.require_folder(dir);
            }
            "sentinel" if is_among("notification-script client-reconfig-script", &value) => {
                self.require_file(&join(dir, &line.argument(3)))?;
            }
            // Users do not provide their keys, so only a path outside of all mounts is known to be wrong.
            "tls-cert-file" | "tls-key-file" | "tls-ca-cert-file"
                if self.is_docker()
                    && self.mount_of(&join(dir, &value)).is_none()
                    && self.file(&join(dir, &value)).is_none() =>
            {
                let text = format!("The container lacks the file in `{name}`. Mount it.");
                // Another image may bring its own files.
                if self.image().is_published() {
                    self.classified_gap(&DOES_NOT_START, &text)
                } else {
                    self.gap(&text)
                }
            }
            "logfile" => conf.log_path = Some(value.to_string()).filter(|path| !path.is_empty()),
            "aclfile" => conf.acl_path = Some(value.to_string()).filter(|path| !path.is_empty()),
            "unixsocket" => conf.socket_path = Some(value.to_string()).filter(|path| !path.is_empty()),
            _ => {}
        }
        Ok(())
    }

    /// Appends a line to `conf`, unless it is handled here instead of by the simulated server.
    fn copy_line(&mut self, line: &ConfLine<'_>, conf: &mut Conf) {
        let name = &line.name;
        let value = line.argument(1);
        match name.as_str() {
            "loadmodule" if self.lacks_module(&value) => {
                let text = "A server loads a module that its image does not have, so a real one would exit.";
                // A mount may have files that were not provided.
                if self.mount_of(&self.absolute(&value)).is_none() && self.image().is_published() {
                    self.classified_gap(&DOES_NOT_START, text)
                } else {
                    self.gap(text)
                }
            }
            "loadmodule" => self.assume("Modules are not simulated. The server starts without them."),
            "daemonize" if !self.is_docker() || is_among("yes no", &value.to_lowercase()) => {
                conf.is_daemon = value.eq_ignore_ascii_case("yes")
            }
            // The importer checks these against the other servers.
            _ if name.starts_with("tls-") && self.is_docker() => conf.text.extend([line.text, "\n"]),
            "tls-port" => conf.tls_port = (value != "0").then(|| value.into_owned()),
            "tls-replication" | "tls-cluster" if value.eq_ignore_ascii_case("yes") => {
                self.gap("TLS is not simulated. The server runs without it.");
            }
            _ if name.starts_with("tls-") => {}
            _ => {
                conf.has_no_port = if name == "port" { value == "0" } else { conf.has_no_port };
                conf.text.extend([line.text, "\n"]);
            }
        }
    }
}

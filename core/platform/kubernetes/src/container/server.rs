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
use vitrine_node::resp::quoting::{quote, split_args};
use vitrine_shell::errno::{NOT_FOUND, READ_ONLY};
use vitrine_shell::{Halt, Host, Run, within_limit};

const INCLUDES_MAX: u32 = 8;

/// Returns true if a path names a server or a Sentinel.
pub fn is_server_program(path: &str) -> bool {
    is_among(SERVERS, file_name(path))
}

/// Converts arguments such as `--port 7000` into lines, as `main` in server.c does.
pub fn lines_of_arguments(args: &[String]) -> String {
    let mut lines = String::new();
    let mut needs_value = false;
    for (at, arg) in args.iter().enumerate() {
        let is_last_value = args.get(at + 1).is_none_or(|next| next.starts_with("--"));
        match arg.strip_prefix("--").filter(|_| !needs_value) {
            Some("sentinel") if is_last_value => {}
            Some("save") if is_last_value => lines += "\nsave \"\"",
            Some(name) => {
                lines.extend(["\n", name]);
                needs_value = !name.contains(' ');
            }
            None => {
                let is_plain =
                    !arg.is_empty() && arg.chars().all(|c| c.is_ascii_graphic() && !"\"'\\".contains(c));
                lines.extend([" ", &if is_plain { arg.clone() } else { quote(arg.as_bytes()) }]);
                needs_value = false;
            }
        }
    }
    lines
}

/// A configuration while it is assembled.
#[derive(Default)]
struct Conf {
    text: String,
    is_daemon: bool,
    has_no_port: bool,
    tls_port: Option<String>,
    /// The server changes its working directory as it reads each `dir`.
    dir: String,
    has_absolute_dir: bool,
    acl_path: Option<String>,
    log_path: Option<String>,
    socket_path: Option<String>,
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
        if args.first().is_some_and(|first| first == "-v" || first == "--version") {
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

        let (server, is_daemon) = match self.configure(name, args) {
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
    fn configure(&mut self, name: &str, mut args: &[String]) -> Run<(Server, bool)> {
        let is_sentinel = name.ends_with("sentinel") || args.iter().any(|arg| arg == "--sentinel");
        let conf_path = args.first().filter(|first| !first.starts_with('-')).map(|path| self.absolute(path));
        args = &args[usize::from(conf_path.is_some())..];
        let mut conf = Conf { dir: self.scope.folder.clone(), ..Conf::default() };
        // The official images are built with this default.
        if matches!(self.image().family(), Family::Official | Family::Custom) && !is_sentinel {
            conf.text += "protected-mode no\n";
        }

        if let Some(path) = &conf_path {
            self.include(path, &mut conf, 0)?;
        }
        if let Some(rest) = args.strip_prefix(&["-".to_owned()]).or(args.strip_suffix(&["-".to_owned()])) {
            args = rest;
            let input = self.take_input().unwrap_or_default();
            self.add_lines(&input, &mut conf, 0)?;
        }
        let arguments = lines_of_arguments(args).trim_start_matches('\n').to_owned();
        self.add_lines(&arguments, &mut conf, 0)?;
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

    fn include(&mut self, path: &str, conf: &mut Conf, depth: u32) -> Run<()> {
        if depth > INCLUDES_MAX {
            return Err(format!("`include` can be nested {INCLUDES_MAX} levels deep here.").into());
        }
        let paths = if path.contains(['*', '?', '[']) { self.matching(path)? } else { vec![path.to_owned()] };
        for path in paths {
            match self.read(&path)? {
                Some(text) => self.add_lines(&text, conf, depth + 1)?,
                // The server opens a folder and reads nothing from it.
                None if self.is_folder(&self.absolute(&path)) => {}
                None => {
                    // A stray word may be a password.
                    let shown = if path.ends_with(".conf") || !self.is_docker() { &path } else { "…" };
                    self.refuse_start(&format!(
                        "Fatal error, can't open config file '{shown}': {NOT_FOUND}"
                    ))?;
                }
            }
        }
        Ok(())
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

    /// Appends configuration lines to `conf`. `depth` is the nesting of `include`.
    fn add_lines(&mut self, text: &str, conf: &mut Conf, depth: u32) -> Run<()> {
        self.spend(text.len() + 1024)?;
        for line in text.lines() {
            let words = if line.trim_start().starts_with('#') { None } else { split_args(line.as_bytes()) };
            let word = |at: usize| {
                String::from_utf8_lossy(words.as_ref().and_then(|it| it.get(at)).map_or(&[], |it| it))
            };
            let name = word(0).to_lowercase();
            let value = word(1);

            // First track and check the paths that the line names.
            match name.as_str() {
                "dir" => {
                    conf.dir = join(&conf.dir, &value);
                    conf.has_absolute_dir |= value.starts_with('/');
                    self.require_folder(&conf.dir);
                }
                "sentinel" if is_among("notification-script client-reconfig-script", &value) => {
                    self.require_file(&join(&conf.dir, &word(3)))?;
                }
                // Users do not provide their keys, so only a path outside of all mounts is known to be wrong.
                "tls-cert-file" | "tls-key-file" | "tls-ca-cert-file"
                    if self.is_docker()
                        && self.mount_of(&join(&conf.dir, &value)).is_none()
                        && self.file(&join(&conf.dir, &value)).is_none() =>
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

            // Then copy the line, unless it is handled here instead of by the simulated server.
            match name.as_str() {
                "include" if self.is_docker() => self.include(&join(&conf.dir, &value), conf, depth)?,
                "include" => self.include(&value, conf, depth)?,
                "loadmodule" if self.lacks_module(&value) => {
                    let text =
                        "A server loads a module that its image does not have, so a real one would exit.";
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
                _ if name.starts_with("tls-") && self.is_docker() => conf.text.extend([line, "\n"]),
                "tls-port" => conf.tls_port = (value != "0").then(|| value.into_owned()),
                "tls-replication" | "tls-cluster" if value.eq_ignore_ascii_case("yes") => {
                    self.gap("TLS is not simulated. The server runs without it.");
                }
                _ if name.starts_with("tls-") => {}
                _ => {
                    conf.has_no_port = if name == "port" { value == "0" } else { conf.has_no_port };
                    conf.text.extend([line, "\n"]);
                }
            }
        }
        within_limit(conf.text.len())
    }
}

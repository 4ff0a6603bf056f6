//! The shell's `redis-server`, which starts a simulated node from a configuration file and options.
//!
//! `Shell::redis_server` is the entry point. It restarts the stopped node that has the requested port, or
//! adds a new one: `redis-server --port 6380` adds the node R6380.
//!
//! A simulated node has a single configuration and no command line. So a [`Launch`] (the folder, the file
//! and the options) is stored in that configuration, under comments that say where each part came from. It
//! then survives links, rewinds and reloads.
//!
//! The *setup* is the set of nodes that were not started from this shell. A *draft* is a file that exists
//! only in the shell, and on no node's disk.

use super::docker::Container;
use super::files::{Source, relative};
use super::servers::{DEFAULT_PORT, LOOPBACK, Server};
use super::{Effect, SYNC_DELAY_ADVICE, Shell, file_name, quoted};
use vitrine_core::config::text::split_args;
use vitrine_core::config::{REWRITE_SIGNATURE, SENTINEL_PORT};
use vitrine_core::sim::model::Op;
use vitrine_core::sim::nodes::NewNode;
use vitrine_core::sim::setup::CONF_PATH;
use vitrine_core::sim::stored;
use vitrine_core::version::Version;
use vitrine_import::path::join;
use vitrine_shell::programs::redis::{ConfFiles, ConfLine, ConfLoader, Query, ServerCall};
use vitrine_shell::{Flow, Host, Run, matches_glob, within_limit};

// The comments that mark the parts of a launch in the stored configuration.
const CONTAINER: &str = "# In the container ";
const FOLDER: &str = "# Started in ";
const FILE: &str = "# From the file ";
const OPTIONS: &str = "# From the command line";
const ADDED: &str = "# Added by the terminal\n";

const INCLUDED_FILES_MAX: usize = 100;
const BUS_PORT_OFFSET: u32 = 10_000;
/// How long a start or a signal gets to take effect before the next command, in microseconds.
pub const SETTLE_US: u64 = 200_000;

/// How a server was started.
#[derive(Clone, Default)]
pub struct Launch {
    pub is_sentinel: bool,
    pub container: Option<Container>,
    /// The working directory, in its container if it has one.
    folder: String,
    /// The configuration file on the host, and its text.
    pub path: Option<String>,
    pub text: String,
    /// The options, as directives.
    options: String,
}

/// Returns the first argument of a line, if it is this directive.
pub fn argument(line: &str, directive: &str) -> Option<String> {
    let words = split_args(line.as_bytes())?;
    let value = words.get(1).filter(|_| words[0].eq_ignore_ascii_case(directive.as_bytes()))?;
    Some(String::from_utf8_lossy(value).into_owned())
}

impl Launch {
    /// Parses what `to_conf` wrote. Returns `None` for a node that was not started from the shell.
    pub fn of_conf(conf: &str) -> Option<Launch> {
        let (head, body) = conf.split_once(FOLDER)?;
        let (folder, body) = body.split_once('\n')?;
        let file = body.strip_prefix(FILE).and_then(|rest| rest.split_once('\n'));
        let (text, options) = file.map_or(body, |(_, rest)| rest).split_once(&format!("{OPTIONS}\n"))?;
        let mut launch = Launch {
            is_sentinel: stored::is_sentinel(head),
            container: head.lines().find_map(|line| serde_json::from_str(line.strip_prefix(CONTAINER)?).ok()),
            folder: folder.to_owned(),
            path: file.map(|(path, _)| path.to_owned()),
            text: text.to_owned(),
            options: options.split(ADDED).next()?.to_owned(),
        };
        // CONFIG REWRITE makes the options part of the file.
        if options.contains(REWRITE_SIGNATURE) {
            launch.text += &options.replace(ADDED, "");
            launch.options.clear();
        }
        Some(launch)
    }

    fn to_conf(&self) -> String {
        let file = self.path.as_ref().map_or_else(String::new, |path| format!("{FILE}{path}\n"));
        let container = self.container.as_ref().and_then(|container| serde_json::to_string(container).ok());
        let container = container.map_or_else(String::new, |json| format!("{CONTAINER}{json}\n"));
        let conf =
            format!("{container}{FOLDER}{}\n{file}{}{OPTIONS}\n{}", self.folder, self.text, self.options);
        if self.is_sentinel { stored::for_sentinel(&conf) } else { conf }
    }

    /// Returns the first argument of a directive. The last occurrence wins, so options override the file.
    fn value(&self, directive: &str) -> Option<String> {
        self.text.lines().chain(self.options.lines()).rev().find_map(|line| argument(line, directive))
    }

    /// Returns the server's `dir` as an absolute path, in its container if it has one.
    fn dir(&self) -> String {
        join(&self.folder, &self.value("dir").unwrap_or_default())
    }

    fn host_path(&self, path: &str) -> String {
        let path = join(&self.folder, path);
        self.container.as_ref().map(|container| container.host_path(&path)).unwrap_or(path)
    }

    /// Returns the server's `dir` as a path on the host.
    pub fn data_folder(&self) -> String {
        self.host_path(&self.dir())
    }

    /// Returns true if its configuration file is mounted into the container as a single file. CONFIG
    /// REWRITE cannot replace such a file.
    pub fn has_mounted_file(&self) -> bool {
        self.container
            .iter()
            .flat_map(|container| &container.mounts)
            .any(|mount| Some(&mount.source) == self.path.as_ref())
    }

    /// Returns true if a line announces an address that only port forwarding would lead to this server.
    fn announces_other_address(&self, line: &str) -> bool {
        let Some(container) = &self.container else { return false };
        let Some((name, value)) = line.trim().rsplit_once(' ').filter(|_| !line.starts_with('#')) else {
            return false;
        };
        let value = value.trim_matches('"');
        let port = u32::from(self.port().unwrap_or(DEFAULT_PORT));
        match name.trim_end().split_once("announce-").map(|(_, what)| what) {
            Some("ip" | "hostname") => value != container.ip && value != container.node,
            Some("port") => value != port.to_string(),
            Some("bus-port") => value != (port + BUS_PORT_OFFSET).to_string(),
            _ => false,
        }
    }

    /// Refuses `port 0`, with which a server accepts no plain TCP connections.
    fn require_tcp_port(&self) -> Run<()> {
        if self.port()? != 0 {
            return Ok(());
        }
        Err(match self.value("unixsocket").or_else(|| self.value("tls-port")) {
            Some(_) => "Sockets and TLS are not simulated. Choose a port, such as --port 6380".into(),
            None => "Configured to not listen anywhere, exiting.".into(),
        })
    }

    fn port(&self) -> Run<u16> {
        match self.value("port") {
            Some(port) => {
                Ok(port.parse().map_err(|_| format!("{port} is not a port. Use one such as 6380."))?)
            }
            None => Ok(if self.is_sentinel { SENTINEL_PORT } else { DEFAULT_PORT }),
        }
    }
}

/// Returns the options as lines. `--replicaof "HOST PORT"` loses its quotes, so that its address can be adapted.
fn option_lines(mut call: ServerCall<'_>) -> Run<String> {
    for option in &mut call.options {
        match (option.name, &option.values[..]) {
            ("", [word, ..]) => {
                return Err(
                    format!("redis-server has no option `{word}`. Write options as in --port 6380").into()
                );
            }
            ("save" | "replicaof" | "slaveof" | "bind", &[value]) if value.contains(' ') => {
                option.values = value.split_whitespace().collect();
            }
            _ => {}
        }
    }
    Ok(call.lines())
}

/// The shell's files as a launch sees them, and the lines that were read from them.
struct LaunchFiles<'a> {
    shell: &'a Shell,
    launch: &'a Launch,
    text: String,
    reads: usize,
}

impl ConfFiles for LaunchFiles<'_> {
    fn locate(&self, dir: &str, path: &str) -> String {
        match self.launch.container {
            None if dir == self.launch.folder => self.shell.find(path),
            _ => self.launch.host_path(&join(dir, path)),
        }
    }

    fn matching(&mut self, pattern: &str) -> Run<Vec<String>> {
        let matches = |path: &&String| {
            path.split('/').count() == pattern.split('/').count() && matches_glob(pattern, path)
        };
        Ok(self.shell.files().keys().filter(matches).cloned().collect())
    }

    fn read(&mut self, path: &str) -> Run<Option<String>> {
        self.reads += 1;
        if self.reads > INCLUDED_FILES_MAX {
            return Err(
                format!("A server can include {INCLUDED_FILES_MAX} files here. Merge some of them.").into()
            );
        }
        Ok(Some(String::from_utf8_lossy(&self.shell.read(path)?).into_owned()))
    }

    fn add_line(&mut self, _: &str, line: &ConfLine<'_>) -> Run<()> {
        self.text.extend([line.text, "\n"]);
        within_limit(self.text.len())
    }
}

impl Shell {
    pub(super) async fn redis_server(&mut self, program: &str, args: &[String]) -> Run {
        let call = ServerCall::of(program, args);
        match call.query {
            Some(Query::Version) => return self.print_version(),
            Some(Query::Help) => return self.print("Usage: redis-server [FILE] [--DIRECTIVE VALUE ...]\n"),
            None => self.refuse_pods()?,
        }

        let result = self.launch(program, call, !args.is_empty()).await;
        self.workspace.borrow_mut().starts.has_failed = result.is_err();
        result
    }

    /// Chooses the node for a command line, configures it, and starts it.
    async fn launch(&mut self, program: &str, call: ServerCall<'_>, has_arguments: bool) -> Run {
        let input = call.reads_input.then(|| self.take_input()).flatten();
        let mut launch = Launch {
            is_sentinel: call.is_sentinel,
            container: self.scope.place.as_deref().cloned(),
            folder: self.scope.folder.clone(),
            path: call.file.map(|file| self.find(file)),
            text: String::new(),
            options: input.map_or_else(String::new, |input| input.trim_end().to_owned() + "\n")
                + &option_lines(call)?,
        };
        self.require_conf(&launch)?;
        self.read_conf(&mut launch)?;
        launch.require_tcp_port()?;
        if let Some(container) = launch.container.clone() {
            return self.launch_in(&container, launch).await;
        }
        let port = launch.port()?;

        // A node of the setup starts again from its own file, or after SHUTDOWN without any.
        let setup_server = match has_arguments {
            false => self.default_server().filter(|server| !server.is_up()),
            true => self
                .servers()
                .into_iter()
                .find(|server| server.conf_path() == launch.path && server.entry.port == port),
        };
        let setup_server = setup_server.filter(|server| server.launch.is_none());
        if setup_server.is_none() {
            self.workspace.borrow_mut().starts.ports.insert(port);
        }
        self.require_free_port(port)?;

        // A stopped local server on this port is reused, so that it keeps its data.
        let local = self
            .server_at(LOOPBACK, port)
            .filter(|server| server.entry.ip == LOOPBACK && server.container().is_none());
        if let Some(server) = setup_server.as_ref().or(local.as_ref()).filter(|server| server.is_up()) {
            return Err(server.port_in_use(port).into());
        }

        let node = match (setup_server, local) {
            (Some(server), _) => {
                if !launch.options.is_empty() {
                    self.apply(Op::WriteConf { node: server.name(), conf: launch.text + &launch.options })?;
                }
                server.name()
            }
            (None, Some(server)) => self.reconfigure(&server, launch).map(|()| server.name())?,
            (None, None) => {
                self.add_server(launch, (program == "valkey-server").then_some(Version::Valkey9))?
            }
        };
        self.start_server(&node).await
    }

    /// Like `launch`, for a server in a container.
    async fn launch_in(&mut self, container: &Container, launch: Launch) -> Run {
        if launch.value("daemonize").as_deref() == Some("yes") {
            return Err("With daemonize yes, a container exits at once. Add --daemonize no".into());
        }
        if container.uses_host_network() {
            self.require_free_port(launch.port()?)?;
        }

        match self.server_in(container) {
            Some(server) if server.is_up() => {
                return Err(
                    "A container runs one server here. Start another one with docker run -d redis".into()
                );
            }
            Some(server) => self.reconfigure(&server, launch)?,
            None => drop(self.add_server(launch, container.release().map(|release| release.version()))?),
        }
        self.start_server(&container.node).await
    }

    /// Starts a container's server from the configuration that its image generates.
    pub(super) async fn launch_generated(&mut self, container: &Container, conf: &str) -> Run {
        let path = container.host_path("/generated.conf");
        let directives = conf.lines().filter(|line| !line.starts_with('#')).flat_map(|line| [line, "\n"]);
        self.write_draft(&path, directives.collect::<String>().into_bytes())?;
        let mut launch = Launch {
            is_sentinel: stored::is_sentinel(conf),
            container: Some(container.clone()),
            folder: container.folder.clone(),
            path: Some(path),
            ..Launch::default()
        };
        self.read_conf(&mut launch)?;
        self.launch_in(container, launch).await
    }

    /// Starts a stopped server as before, with the current content of its file.
    pub(super) async fn start_again(&mut self, server: &Server) -> Run {
        if let Some(mut launch) = server.launch.clone() {
            self.require_conf(&launch)?;
            self.read_conf(&mut launch)?;
            self.reconfigure(server, launch)?;
        }
        self.start_server(&server.entry.name).await
    }

    /// Fails if a launch's file is missing. A missing redis.conf is replaced by Redis's default one, but
    /// only if an option sets the port.
    fn require_conf(&self, launch: &Launch) -> Run<()> {
        let Some(path) = &launch.path else { return Ok(()) };
        let accepts_stock = file_name(path) == "redis.conf" && launch.value("port").is_some();
        if accepts_stock || self.files().contains_key(path) {
            return Ok(());
        }

        if let Some(container) = &launch.container {
            return Err(match relative(path, &container.layer()) {
                Some(inner) => format!("The container has no file /{inner}. Mount one with -v FILE:/{inner}"),
                None => format!("{path}: No such file or directory. To create it, type vim {path}"),
            }
            .into());
        }

        let mut advice = self.missing(path);
        if !launch.is_sentinel {
            // A path such as `7000/redis.conf` suggests the port.
            let mut numbers = path.rsplit(|c: char| !c.is_ascii_digit()).filter(|digits| digits.len() >= 4);
            let port = numbers.find_map(|digits| digits.parse::<u16>().ok()).unwrap_or(DEFAULT_PORT);
            self.workspace.borrow_mut().starts.ports.extend((port != DEFAULT_PORT).then_some(port));
            advice += &format!(
                "\nTo start without a file, type redis-server --port {port}\n\
                 For a cluster node, add --cluster-enabled yes"
            );
        }
        Err(advice.into())
    }

    pub(super) fn print_version(&mut self) -> Run {
        let line = format!("Vitrine, simulating {}\n", self.world().version_phrase());
        self.print(&line)
    }

    /// Reads a launch's file with those that it includes, because the node cannot see drafts.
    fn read_conf(&self, launch: &mut Launch) -> Run<()> {
        let mut loader = ConfLoader::new(&launch.folder);
        let mut files = LaunchFiles { shell: self, launch, text: String::new(), reads: 0 };
        if let Some(path) = &launch.path {
            loader.add_file(&mut files, path)?;
        }
        let text = std::mem::take(&mut files.text);
        loader.add_text(&mut files, &launch.options)?;
        launch.options = files.text;
        if launch.path.is_some() {
            launch.text = text;
        }

        // Replace the addresses that would lead nowhere in the simulated network.
        let adapt = |line: &str| match &launch.container {
            Some(container) if launch.announces_other_address(line) => match line.trim().rsplit_once(' ') {
                Some((name, host)) if container.has_host_name(host) => format!("{name} {}\n", container.node),
                _ => {
                    self.note(format!("Ignored `{line}`: containers reach each other directly here."));
                    String::new()
                }
            },
            container => self.with_real_address(container.as_ref(), line) + "\n",
        };
        let [text, options] = [&launch.text, &launch.options].map(|text| text.lines().map(adapt).collect());
        launch.text = text;
        launch.options = options;
        Ok(())
    }

    /// Returns the configuration to store, with the directives that the simulated server needs in addition.
    fn prepare_conf(&self, mut launch: Launch) -> String {
        if let Some(path) = &launch.path {
            self.workspace.borrow_mut().drafts.edited.remove(path);
        }
        launch.options += ADDED;
        if launch.value("protected-mode").as_deref() == Some("yes") {
            self.note("Protected mode is turned off, because this terminal connects from another host.");
            launch.options += "protected-mode no\n";
        }
        if launch.value("enable-debug-command").as_deref() == Some("local") {
            launch.options += "enable-debug-command yes\n";
        }

        // An older image runs as Redis 7.0, which changed defaults that its tutorials rely on.
        let release = launch.container.as_ref().and_then(Container::release);
        if !launch.is_sentinel && release.is_some_and(|release| release.series() < (7, 0)) {
            for (name, value) in [("enable-debug-command", "yes"), ("repl-diskless-sync", "no")] {
                if launch.value(name).is_none() {
                    launch.options += &format!("{name} {value}\n");
                }
            }
        }

        // CONFIG GET dir has to name the folder in which ls shows the files.
        let folder = launch.dir();
        if launch.value("dir").as_ref() != Some(&folder) {
            launch.options += &format!("dir {}\n", quoted(&folder));
        }
        launch.to_conf()
    }

    /// Adds a node without starting it, and returns its name.
    fn add_server(&self, launch: Launch, version: Option<Version>) -> Run<String> {
        let name = match &launch.container {
            Some(container) => container.node.clone(),
            None => format!("{}{}", if launch.is_sentinel { 'S' } else { 'R' }, launch.port()?),
        };

        let ip = launch.container.as_ref().map_or(LOOPBACK, |container| &container.ip).to_owned();
        if launch.value("cluster-enabled").as_deref() == Some("yes") {
            self.warn_of_second_cluster();
        }
        let conf = Some(self.prepare_conf(launch));
        let node = NewNode { name: name.clone(), ip: Some(ip), conf, unstarted: true, ..NewNode::default() };
        self.apply(Op::AddNode { node: Box::new(node), version })?;
        Ok(name)
    }

    /// Warns that two clusters would exist, if the first local cluster node is added beside a cluster of
    /// the setup.
    fn warn_of_second_cluster(&self) {
        let nodes: Vec<Server> = self.servers().into_iter().filter(Server::is_cluster_node).collect();
        if !nodes.is_empty() && nodes.iter().all(|node| node.launch.is_none()) {
            let names: Vec<String> = nodes.iter().map(Server::name).collect();
            self.note(format!(
                "The diagram and the count of lost writes assume one cluster. If you are creating your own, \
                 delete the present one with its data: docker rm {}",
                names.join(" ")
            ));
        }
    }

    /// Prepares a stopped local server for another launch.
    fn reconfigure(&self, server: &Server, launch: Launch) -> Run<()> {
        // A node has one disk, so it cannot leave its data behind in the old folder.
        let has_data = server.entry.files.iter().any(|file| file.path != CONF_PATH);
        if has_data && launch.data_folder() != server.folder {
            return Err(format!(
                "{0} has its data in {1}, so it cannot start in another folder. Run redis-server with --dir {1}, \
                 or with another --port. To delete the data instead, type :wipe {0}",
                server.entry.name, server.folder
            )
            .into());
        }
        self.apply(Op::WriteConf { node: server.name(), conf: self.prepare_conf(launch) })
    }

    /// Moves the backups that a server would load to its disk, from nodes whose folders contain its own.
    /// A container also takes over the data that a stopped one has in the same volume.
    fn adopt_backups(&self, server: &Server) -> Run<()> {
        for (shown, file) in self.files().iter() {
            let Source::Disk { node, path } = file.source.clone() else { continue };
            let Some(inner) = relative(shown, &server.folder).filter(|path| server.loads(path)) else {
                continue;
            };
            let Some(owner) = self.server_named(&node).filter(|other| other.index != server.index) else {
                continue;
            };
            let is_backup = owner.config.is_some() && !owner.loads(&path);
            let shares_volume = server.container().is_some();
            if shares_volume && !is_backup && owner.is_up() {
                self.note(format!(
                    "Two running servers cannot share {shown} here. To load it, first stop {node}."
                ));
            } else if (is_backup || shares_volume) && server.entry.files.iter().all(|own| own.path != inner) {
                let bytes = self.read(shown)?;
                self.apply(Op::Upload { node: server.name(), path: inner.to_owned(), body: bytes.into() })?;
                self.apply(Op::DeleteFile { node, path })?;
            }
        }
        Ok(())
    }

    /// Starts a node with the data files that the user has put into its folder, and prints its log.
    pub(super) async fn start_server(&mut self, name: &str) -> Run {
        let server = self.server_named(name).ok_or("The node was removed.")?;
        self.adopt_backups(&server)?;
        let drafts: Vec<String> = self.workspace.borrow().drafts.files.keys().cloned().collect();
        for draft in &drafts {
            if let Some(path) = relative(draft, &server.folder).filter(|path| server.loads(path)) {
                let bytes = self.workspace.borrow_mut().drafts.files.remove(draft).unwrap_or_default();
                self.apply(Op::Upload { node: server.name(), path: path.to_owned(), body: bytes.into() })?;
            }
        }

        self.apply(Op::Start { node: server.name() })?;
        self.wait(Effect::Sleep(SETTLE_US)).await;

        let server = self.server_named(name).ok_or("The node was removed.")?;
        let log = self.log(&server, Some(server.entry.pid));
        let is_detached = self.detached_output.is_some();
        if !is_detached {
            self.print(&log)?;
        } else if !server.is_up() {
            self.print_error(&log, 1)?;
        }
        if !server.is_up() {
            return Err(
                format!("{name} did not start. Fix what its log reports, and repeat the command.").into()
            );
        }

        // Forget the prompts that lead to no server, because they may mean the new one.
        let names: Vec<String> = self.servers().iter().map(Server::name).collect();
        self.workspace
            .borrow_mut()
            .prompts
            .retain(|_, node| node.as_ref().is_some_and(|name| names.contains(name)));
        if !is_detached {
            let exec = server
                .container()
                .map_or_else(String::new, |container| format!("docker exec -it {} ", container.name));
            self.flush();
            self.note(format!(
                "{name} runs in the background. To connect, type {exec}redis-cli -p {}",
                server.entry.port
            ));
        }

        if !self.has_explained_sync_delay && self.has_sync_delay(&server) {
            self.has_explained_sync_delay = true;
            self.note(SYNC_DELAY_ADVICE);
        }
        Ok(0)
    }

    /// Returns true for a replica whose master delays a full sync. A master that does not exist yet is
    /// assumed to have the default delay.
    fn has_sync_delay(&self, server: &Server) -> bool {
        let Some(address) = server.config.as_ref().and_then(|config| config.replicaof.as_ref()) else {
            return false;
        };
        let master = self.world().node_of_address(&address.host, address.port);
        let config = master.and_then(|index| self.server(index)?.config);
        config.is_none_or(|config| config.repl_diskless_sync && config.repl_diskless_sync_delay > 0)
    }
}

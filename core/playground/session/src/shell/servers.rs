//! `Server`: a simulated node as the terminal's shell sees it, and the lookups that find one by name,
//! address or default.
//!
//! A *local* server was started from the shell with redis-server, and listens on 127.0.0.1. All other nodes
//! belong to the *setup*. The *default* server is the one that a tutorial means if it names none. A setup
//! node that is used in that role is a *stand-in*.

use super::docker::Container;
use super::launch::{Launch, argument};
use super::{HOME, Shell};
use vitrine_core::config::Config;
use vitrine_core::sim::view::NodeEntry;
use vitrine_import::path::join;
use vitrine_report::{NodeId, node_ids};
use vitrine_shell::Run;

pub const LOOPBACK: &str = "127.0.0.1";
pub const DEFAULT_PORT: u16 = 6379;
/// How many servers an error message lists.
const LISTED_MAX: usize = 8;

pub struct Server {
    pub index: NodeId,
    pub entry: NodeEntry,
    /// `None` for a Sentinel, or if it is down and its file is invalid.
    pub config: Option<Config>,
    /// `None` if it logs to standard output.
    pub logfile: Option<String>,
    /// How the user started it; `None` for a node of the setup.
    pub launch: Option<Launch>,
    /// Where its data files appear.
    pub folder: String,
}

impl Server {
    pub fn tab(&self) -> u16 {
        self.index as u16 + 1
    }

    pub fn name(&self) -> String {
        self.entry.name.clone()
    }

    pub fn is_up(&self) -> bool {
        self.entry.process.has_process()
    }

    pub fn container(&self) -> Option<&Container> {
        self.launch.as_ref()?.container.as_ref()
    }

    /// Returns the error for another server that wants its port of the host.
    pub fn port_in_use(&self, port: u16) -> String {
        format!(
            "Port {port}: Address already in use. Choose another port, or first type {}",
            self.stop_command()
        )
    }

    /// Returns what the user types to stop it.
    pub fn stop_command(&self) -> String {
        match self.container() {
            Some(container) => format!("docker stop {}", container.name),
            None => format!(":shutdown {}", self.entry.name),
        }
    }

    pub fn is_cluster_node(&self) -> bool {
        self.config.as_ref().is_some_and(|config| config.cluster_enabled)
    }

    /// Where its configuration file appears, if it has one.
    pub fn conf_path(&self) -> Option<String> {
        match &self.launch {
            Some(launch) => launch.path.clone(),
            None => Some(join(&self.folder, "redis.conf")),
        }
    }

    /// Returns true if it reads this file of its folder when it starts.
    pub fn loads(&self, path: &str) -> bool {
        self.config.as_ref().is_some_and(|config| {
            [&config.dbfilename, &config.appenddirname, &config.appendfilename, &config.cluster_config_file]
                .iter()
                .any(|name| path.split('/').next() == Some(name.as_str()))
        })
    }
}

pub fn is_loopback(host: &str) -> bool {
    matches!(host, LOOPBACK | "localhost" | "::1" | "0.0.0.0")
}

impl Shell {
    pub(super) fn server(&self, index: NodeId) -> Option<Server> {
        let world = self.world();
        let entry = world.node_entry(index).filter(|_| !world.is_removed(index))?;
        let conf = world.conf_with_version(index);
        let running = world.node_at(index).map(|node| node.config().clone());
        let config = running.or_else(|| Config::parse(&conf).ok());
        let launch = Launch::of_conf(&conf);
        let folder = launch.as_ref().map_or_else(|| join(HOME, &entry.name), Launch::data_folder);
        let logfile = match &config {
            Some(config) => Some(config.logfile.clone()),
            None => conf.lines().rev().find_map(|line| argument(line, "logfile")),
        };
        let logfile = logfile.filter(|name| !name.is_empty());
        Some(Server { index, entry, config, logfile, launch, folder })
    }

    pub(super) fn servers(&self) -> Vec<Server> {
        node_ids(&self.world()).filter_map(|index| self.server(index)).collect()
    }

    pub(super) fn server_named(&self, name: &str) -> Option<Server> {
        self.servers().into_iter().find(|server| server.entry.name.eq_ignore_ascii_case(name))
    }

    /// Returns the server at an address, as seen from the host. Of several on a loopback port, it prefers
    /// one that the user started, then the tab's.
    pub(super) fn server_at(&self, host: &str, port: u16) -> Option<Server> {
        // The setup's nodes answer on localhost too, unless the user has tried to start a server there.
        let hides_setup = self.workspace.borrow().starts.may_include(port);
        let is_there = |server: &Server| {
            let entry = &server.entry;
            match server.container().filter(|container| !container.uses_host_network()) {
                _ if !is_loopback(host) => {
                    entry.port == port && (entry.ip == host || entry.name.eq_ignore_ascii_case(host))
                }
                Some(container) => {
                    container.ports.iter().any(|mapping| mapping.host == port && mapping.inner == entry.port)
                }
                None => {
                    entry.port == port
                        && (entry.ip == LOOPBACK || !hides_setup || server.tab() == self.origin.tab)
                }
            }
        };

        // `false` sorts first: the user's servers, of those the running ones, and then the tab's own.
        let found = self.servers().into_iter().filter(is_there);
        found.min_by_key(|server| {
            (
                server.launch.is_none(),
                server.launch.is_some() && !server.is_up(),
                server.tab() != self.origin.tab,
            )
        })
    }

    /// Returns the tab's own node, or else the server on localhost:6379, the attached one, or the first.
    /// Ignores redirects, so that consecutive lines of a tutorial mean the same node.
    pub(super) fn default_server(&self) -> Option<Server> {
        let own = self.origin.tab.checked_sub(1).and_then(|node| self.server(node.into()));
        let is_on_host = |server: &Server| server.container().is_none();
        own.or_else(|| self.server_at(LOOPBACK, DEFAULT_PORT).filter(is_on_host))
            .or_else(|| self.server(self.origin.attached.checked_sub(1)?.into()).filter(is_on_host))
            .or_else(|| self.servers().into_iter().next())
    }

    /// Returns true if a node of the setup's cluster is addressed from the cluster's tab. It behaves unlike
    /// the freshly installed server that a tutorial expects.
    pub(super) fn is_cluster_stand_in(&self, server: &Server) -> bool {
        self.origin.tab == 0 && server.launch.is_none() && server.is_cluster_node()
    }

    pub(super) fn explain_stand_in(&self, server: &Server, what: &str) {
        self.note(format!(
            "{} stands in for {what}, so keys and files may differ from a tutorial's. For a standalone server, \
             type redis-server, or choose Single server above the script.",
            server.entry.name
        ));
    }

    /// Lists the servers for an error message, newest last.
    pub(super) fn server_list(&self) -> String {
        let servers = self.servers();
        let newest = servers[servers.len().saturating_sub(LISTED_MAX)..].iter();
        newest
            .map(|server| format!("{} ({}:{})", server.entry.name, server.entry.ip, server.entry.port))
            .collect::<Vec<_>>()
            .join(", ")
    }

    /// Fails in a world with pods, whose processes belong to the kubelet.
    pub(super) fn refuse_pods(&self) -> Run<()> {
        if self.world().has_pods() {
            return Err("These servers run in pods. Use kubectl, starting with kubectl get pods".into());
        }
        Ok(())
    }
}

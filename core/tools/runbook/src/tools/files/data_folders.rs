//! Decides whether a path in a runbook refers to a server's data files, from the server's `dir` and its
//! container's mounts. File commands such as `cp` and `rm` depend on this.
//!
//! A simulated disk has only names such as `dump.rdb`, but a runbook writes `/var/lib/redis/dump.rdb`.
//! `data_at`, the entry point, translates such a path into a node and a name on its disk. If the setup does
//! not name the folder, it asks for `--var data-dir=PATH`: a guess could let a restore into the wrong folder
//! pass.
//!
//! A *generated* cluster was built by the simulator, and not imported from the user's files. It has no `dir`,
//! and its files have names such as `dump-1.rdb`, so the usual folders and names are accepted for it.

use crate::tools::parts::{Disks, Paths};
use crate::words::{clipped, file_name, names};
use crate::workspace::files::Entry;
use crate::workspace::hosts::has_process;
use crate::workspace::location::{HOME, Location, absolute, is_data_name, is_nodes_conf};
use vitrine_core::config::Config;
use vitrine_core::config::text::split_args;
use vitrine_core::sim::model::Deployment;
use vitrine_core::sim::model::{Mount, MountSource};
use vitrine_core::sim::world::World;
use vitrine_import::word_list::is_in;
use vitrine_kubernetes::path::join;
use vitrine_machine::docker::host_path;
use vitrine_report::NodeId;
use vitrine_shell::matches_glob;

/// The input for data folders that the setup does not name.
pub const DATA_DIR: &str = "data-dir";
/// The data folders assumed for a generated cluster: those of the official image and the packages.
const DEFAULT_DATA_FOLDERS: &str = "/data,/var/lib/redis,/var/lib/redis/{port},/var/lib/valkey";

/// A set of files in a node's data folder.
#[derive(PartialEq, Eq)]
pub struct DataPath {
    pub node: NodeId,
    /// A pattern for the path within the folder, using the node's configured file names.
    pub pattern: String,
    /// A pattern for the files inside that path, if it is the AOF folder.
    pub inner: Option<String>,
}

impl DataPath {
    pub fn all(node: NodeId) -> DataPath {
        DataPath { node, pattern: "*".into(), inner: None }
    }
}

/// Returns the `dir` of a configuration, if it is absolute.
pub fn configured_dir(conf: &str) -> Option<String> {
    let mut lines = conf.lines().rev().filter_map(|line| split_args(line.as_bytes()));
    let words = lines.find(|words| words.len() == 2 && words[0].eq_ignore_ascii_case(b"dir"))?;
    // `CONFIG REWRITE` saves `/` for a simulated server without a `dir`.
    String::from_utf8(words[1].clone()).ok().filter(|dir| dir.starts_with('/') && dir != "/")
}

fn path_components(path: &str) -> Vec<&str> {
    path.split('/').filter(|part| !part.is_empty()).collect()
}

/// Returns whether a pattern matches a folder in all the path components that both have.
fn overlaps(pattern: &[&str], folder: &[&str]) -> bool {
    pattern.iter().zip(folder).all(|(pattern, name)| matches_glob(pattern, name))
}

/// Returns a node's data folder on its host, if it is known.
pub fn data_folder_on_host(spec: &vitrine_core::sim::model::NodeSpec) -> Option<String> {
    match &spec.container.data_dir {
        Some(dir) => host_path(&spec.container.mounts, dir),
        None => configured_dir(&spec.conf),
    }
}

/// Returns whether a node still uses file names that the simulator generated, such as `dump-1.rdb`. A runbook
/// calls that file `dump.rdb`.
///
/// Users choose such names too, so the name alone proves nothing. The node must have been created with all
/// the file name directives that the generator writes for that number.
fn has_generated_names(world: &World, node: NodeId, config: &Config) -> bool {
    let number = config.dbfilename.strip_prefix("dump-").and_then(|rest| rest.strip_suffix(".rdb"));
    let number = number.and_then(|number| number.parse::<usize>().ok());
    let generated = number.and_then(|number| Deployment::cluster(0, number, 0, 0).nodes.pop());
    let Some((generated, initial)) = generated.zip(world.deployment().nodes.get(node as usize)) else {
        return false;
    };
    let names_file = |line: &&str| {
        line.split_once(' ')
            .is_some_and(|(name, _)| is_in("dbfilename appendfilename cluster-config-file", name))
    };
    // An added node may copy a file in which `CONFIG REWRITE` has quoted the values.
    let is_initial = |line: &str| initial.conf.lines().any(|own| own.replace('"', "") == line);
    Config::parse(&generated.conf).is_ok_and(|generated| generated.dbfilename == config.dbfilename)
        && generated.conf.lines().filter(names_file).all(is_initial)
}

impl Paths<'_> {
    /// Returns the known paths of a node's data folder, inside its container or on its host.
    fn data_folders(&self, node: NodeId, is_inside: bool) -> Vec<String> {
        let world = &self.rehearsal.world;
        let container = self.rehearsal.container(node);
        let configured = match &container.data_dir {
            Some(dir) if is_inside => return vec![dir.clone()],
            Some(dir) => host_path(&container.mounts, dir),
            None if container.is_of_compose() && !is_inside => None,
            None => configured_dir(&world.spec(node).conf),
        };

        // Add the folders that the user has named, or else the usual ones for a generated cluster.
        let given = self.rehearsal.stand_ins.given.get(DATA_DIR).and_then(|_| self.ask_for_data_dir());
        let is_generated =
            || configured.is_none() && has_generated_names(world, node, &self.initial_config(node));
        let list = given.or_else(|| is_generated().then_some(DEFAULT_DATA_FOLDERS)).unwrap_or_default();
        let port = world.node_entry(node).map_or(0, |entry| entry.port).to_string();
        let list = list.replace("{port}", &port).replace("{name}", &self.rehearsal.name(node));
        configured.into_iter().chain(list.split_terminator(',').map(absolute)).collect()
    }

    /// Returns whether a path is in a data folder, at any depth.
    pub(in crate::tools) fn is_below_data_folder(&self, location: &Location) -> bool {
        let path = absolute(&location.path);
        let mut folders = self
            .servers_at(location)
            .into_iter()
            .flat_map(|node| self.data_folders(node, location.is_in_container()));
        // If the servers are on several hosts, the operator's own machine has no data folder.
        let is_local = location.place.is_some()
            || self.machines().current_machine("").is_ok()
            || self.rehearsal.knows_containers();
        is_local
            && folders.any(|folder| {
                folder != HOME && path.starts_with(&format!("{}/", folder.trim_end_matches('/')))
            })
    }

    fn initial_config(&self, node: NodeId) -> Config {
        Config::parse(&self.rehearsal.world.spec(node).conf).unwrap_or_default()
    }

    fn ask_for_data_dir(&self) -> Option<&str> {
        self.rehearsal.stand_in(DATA_DIR, "the data folder, such as /var/lib/redis/{port}")
    }

    /// Returns whether a path outside the known folders may still lead to a node's data.
    fn is_uncertain(&self, node: NodeId, location: &Location) -> bool {
        let container = self.rehearsal.container(node);
        let Some(dir) = &container.data_dir else {
            return (container.is_of_compose() && !location.is_in_container())
                || configured_dir(&self.rehearsal.world.spec(node).conf).is_none();
        };

        // The absolute paths of the Compose project and of Docker's volumes are unknown. So a path may lead
        // to the data if it contains their known suffix.
        let known_suffix = match Mount::find(&container.mounts, dir).map(|it| &it.0.source) {
            _ if location.is_in_container() => return false,
            _ if self.mounts_data_file(node, container) => return true,
            Some(MountSource::Host(path))
                if !path.starts_with('/') && !location.path.starts_with("/var/lib/docker/") =>
            {
                join("/", path.trim_start_matches('~'))
            }
            Some(MountSource::Volume(name)) => format!("{name}/_data"),
            Some(MountSource::Anonymous) => "/_data".into(),
            _ => return false,
        };
        format!("/{}/", location.path).contains(&format!("{}/", known_suffix.trim_end_matches('/')))
    }

    /// Returns the servers whose files can be at a location. All containers share one host.
    pub(in crate::tools) fn servers_at(&self, location: &Location) -> Vec<NodeId> {
        let world = &self.rehearsal.world;
        let is_here = |node: &NodeId| {
            location.place.as_ref().is_none_or(|place| place.nodes.contains(node))
                || (!location.is_in_container() && self.rehearsal.container(*node).data_dir.is_some())
        };
        let holds_data = |node: &NodeId| world.program_of(*node).is_some_and(|kind| kind.holds_data());
        world.present_nodes().iter().map(|it| it.0).filter(is_here).filter(holds_data).collect()
    }

    /// Asks for [`DATA_DIR`], by failing, if a path outside the known folders could be a server's data.
    fn require_data_dir(&self, location: &Location, nodes: &[NodeId]) -> Result<(), String> {
        let is_created_by_script = self.entry(location).is_some_and(|entry| entry != Entry::Folder);
        let path = clipped(&location.path, 1);
        match nodes.iter().find(|&&node| !is_created_by_script && self.is_uncertain(node, location)) {
            Some(&node) if self.ask_for_data_dir().is_none() => Err(self.rehearsal.request_input(format!(
                "The setup does not tell whether {} stores its data at `{path}`, so the check needs `{DATA_DIR}`. \
                 Name the data folder: `{}`.",
                self.rehearsal.name(node),
                self.rehearsal.advise_option(DATA_DIR, "PATH")
            ))),
            _ if !nodes.is_empty() && location.is_in_container() && !location.path.starts_with('/') => {
                Err(format!("The container's working directory is unknown. Write the full path of `{path}`."))
            }
            _ => Ok(()),
        }
    }

    /// Fails if a path is, or may be, an ancestor of a data folder.
    pub(in crate::tools) fn refuse_around_data(&self, location: &Location) -> Result<(), String> {
        let path = absolute(&location.path);
        let nodes = self.servers_at(location);
        let path = path_components(&path);
        let mut folders = nodes.iter().flat_map(|&node| self.data_folders(node, location.is_in_container()));
        match folders.find(|folder| {
            path.len() < path_components(folder).len() && overlaps(&path, &path_components(folder))
        }) {
            Some(folder) => Err(format!(
                "`{}` contains the data folder `{folder}`, and its other content is unknown. Name the data folder itself.",
                clipped(&location.path, 1)
            )),
            None => self.require_data_dir(location, &nodes),
        }
    }

    /// Returns the data folders that are visible from a location, for a message.
    pub(in crate::tools) fn describe_data_folders(&self, location: &Location) -> String {
        let first = |&node: &NodeId| self.data_folders(node, location.is_in_container()).into_iter().next();
        let mut all: Vec<String> = self.servers_at(location).iter().filter_map(first).collect();
        all.dedup();
        if all.is_empty() {
            "not on this machine".into()
        } else {
            names(&all).replace(&format!("{HOME}/"), "./")
        }
    }

    /// Returns the files of one node that a path refers to.
    fn data_of(&self, node: NodeId, location: &Location) -> Option<DataPath> {
        let path = absolute(&location.path);
        let mut folders = self.data_folders(node, location.is_in_container());
        let path = path_components(&path);
        // The reply to `CONFIG GET dir` is a path on the host only outside of containers.
        let is_visible = location.is_in_container() || !self.rehearsal.container(node).is_of_compose();
        folders.extend(self.files.reported_dirs.get(&node).cloned().filter(|_| is_visible));

        // Find the deepest data folder that contains the path. The rest of the path names the files.
        let folders = folders.iter().map(|it| path_components(it));
        let depth =
            folders.filter(|it| it.len() <= path.len() && overlaps(&path, it)).map(|it| it.len()).max()?;

        let rest = &path[depth..];
        let config = self.config_of(node);
        let name = rest.first().copied().unwrap_or("*");
        // A server has no folder inside that of its AOF.
        if !is_data_name(name, &config) || rest.len() > 2 {
            return None;
        }

        let is_generated = has_generated_names(&self.rehearsal.world, node, &config);
        // Where the names are generated, `appendonly.aof.manifest` means `node-1.aof.manifest`.
        let stem = config.appendfilename.strip_suffix(".aof").filter(|_| is_generated);
        let inner = rest.get(1).map(|name| match (stem, name.strip_prefix("appendonly")) {
            (Some(stem), Some(end)) => format!("{stem}{end}"),
            _ => (*name).to_owned(),
        });
        let pattern = match name {
            "dump.rdb" if is_generated => config.dbfilename,
            name if is_nodes_conf(name) && is_generated => config.cluster_config_file,
            name => name.to_owned(),
        };
        Some(DataPath { node, pattern, inner })
    }

    /// Returns the files in a node's data folder that a path refers to, if any.
    pub(in crate::tools) fn data_at(&self, location: &Location) -> Result<Option<DataPath>, String> {
        let mut nodes = self.servers_at(location);
        let mut found: Vec<DataPath> =
            nodes.iter().filter_map(|&node| self.data_of(node, location)).collect();
        if found.is_empty() {
            // The path is in no known data folder. If it names a data file anyway, ask where the data is.
            nodes.retain(|&node| {
                let config = self.config_of(node);
                matches_glob(file_name(&location.path), "dump.rdb")
                    || path_components(&location.path).iter().any(|part| {
                        [&config.dbfilename, &config.appenddirname, &config.cluster_config_file]
                            .iter()
                            .any(|own| matches_glob(part, own))
                    })
            });
            return self.require_data_dir(location, &nodes).map(|()| None);
        }

        // Several nodes can use the same path, so the place where the command runs decides.
        if found.len() > 1 || self.rehearsal.world.has_pods() {
            let node = self.node_of(location)?;
            let is_shared =
                |it: &DataPath| it.node != node && location.place.is_some() && !self.files_of(it).is_empty();
            if found.iter().all(|it| it.node != node) || found.iter().any(is_shared) {
                let path = clipped(&location.path, 1);
                return Err(format!("`{path}` matches files of several servers. Name each server's files."));
            }
            found.retain(|it| it.node == node);
        }
        Ok(found.pop())
    }
}

impl Disks<'_> {
    /// Reports a `chmod` or `mkdir` that may lock a server out of its data. Owners and modes are not
    /// simulated, so this is a heuristic. It applies to packages, which run Redis as its own user. Containers
    /// are exempt, because the official images repair the owner at a start.
    pub(in crate::tools) fn check_permissions(&mut self, program: &str, args: &[String]) {
        let words = Vec::from_iter(args.iter().filter(|arg| !arg.starts_with('-')));
        let data =
            words.iter().find_map(|path| self.paths().data_at(&self.paths().location(path)).ok().flatten());
        let Some(data) = data.filter(|it| !self.rehearsal.container(it.node).is_of_compose()) else { return };
        let is_stopped = !has_process(&self.rehearsal.world, data.node);
        let is_folder = data.pattern == "*" && !words.iter().any(|path| path.ends_with('*'));
        if program == "chmod"
            && is_folder
            && u32::from_str_radix(words[0], 8).is_ok_and(|mode| mode & 0o100 == 0)
        {
            return self.rehearsal.doubt(
                self.rehearsal.line,
                "A server cannot enter a folder without the execute bit. Use the mode 750.",
            );
        }

        let may_deny_access = match program {
            _ if self.rehearsal.mentions("chown") => false,
            "chmod" => words[0].ends_with('0'),
            _ => {
                program == "mkdir"
                    && data.pattern == "*"
                    && is_stopped
                    && self.paths().files_of(&data).is_empty()
            }
        };
        if may_deny_access {
            self.rehearsal.doubt(
                self.rehearsal.line,
                "The server's user may not be able to use these files. Add `chown -R redis:redis`.",
            );
        }
    }

    /// Reports a start with another `dir`. A simulated server would find its files anyway.
    pub(in crate::tools) fn check_dir_change(&mut self, node: NodeId) {
        let Some(&line) = self.rehearsal.judge.edits.get(&node) else { return };
        let dir = self.paths().config_of(node).dir;
        if dir != self.paths().initial_config(node).dir
            && self.rehearsal.container(node).data_dir != Some(dir)
        {
            self.rehearsal.doubt(
                line,
                "A change of `dir` is not simulated. Make sure that the new folder has the data.",
            );
        }
    }

    /// Names the data folders of a generated cluster as an assumption, because no file says where they are.
    pub(in crate::tools) fn remark_on_generated_folders(&mut self, node: NodeId) {
        let folders = self.paths().data_folders(node, false);
        let text = format!(
            "These servers are generated, so their data folder is taken to be any of {}. To change that, set `{DATA_DIR}`.",
            DEFAULT_DATA_FOLDERS.replace(',', ", ")
        );
        let is_assumed = folders.len() > 1 && !self.rehearsal.stand_ins.given.contains_key(DATA_DIR);
        if is_assumed && !self.rehearsal.assumptions.contains(&text) {
            self.rehearsal.assumptions.push(text);
        }
    }
}

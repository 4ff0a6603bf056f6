//! The user's own files, as a runbook check needs them. A simulated node has only what the import made of them.

use super::found::{Found, Kind};
use super::inventory::Incoming;
use super::kept::KeptImport;
use super::keys::folder_of;
use super::offer::Offer;
use super::servers::{Server, Servers};
use super::version::Chosen;
use crate::word_list::is_in;
use crate::words::file_name;
use vitrine_collections::OrdMap;
use vitrine_core::sim::model::NodeSpec;

/// The files that a setup was imported from. The default has none.
#[derive(Clone, Default)]
pub struct Originals {
    /// The name and the text of each node's configuration file, by the node's name.
    confs: OrdMap<String, (String, String)>,
    /// The network of each node's container, by the node's name.
    networks: OrdMap<String, NetworkNamespace>,
    /// Their Compose project, if they have one.
    pub project: Option<OpenedProject>,
}

/// The network of a container. Containers with the same one reach each other at `localhost`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum NetworkNamespace {
    /// That of Docker's host.
    Host,
    /// That of a container, which this address or name identifies.
    Container(String),
}

/// A Compose project, which can be imported again with other variables.
#[derive(Clone)]
pub struct OpenedProject {
    kept: KeptImport,
    /// The folder of its main file: empty, or a path that ends with a slash.
    folder: String,
    /// Identifies the setup among the project's offers, as [`Servers::from`].
    from: String,
    chosen: Chosen,
    gaps: Vec<String>,
    /// The variables that it was opened with.
    pub environment: Environment,
}

/// Where Compose gets the values of variables from.
#[derive(Clone, Default, PartialEq, Eq)]
pub struct Environment {
    /// The texts of `.env` and of each `env_file`, by their paths from the project's folder.
    pub files: OrdMap<String, String>,
    /// The shell's variables, which take precedence.
    pub exported: OrdMap<String, String>,
}

/// What Compose would create for a node.
#[derive(PartialEq)]
pub struct Definition {
    /// The node.
    pub spec: NodeSpec,
    /// Its whole service. Compose recreates the container if this changes, even if the server does not.
    service: String,
}

/// Why a project cannot be simulated with other variables.
#[derive(Debug, thiserror::Error)]
pub enum RedefinitionError {
    /// The import has a problem or a gap that it did not have before.
    #[error("With these variables, the Compose project is not simulated. {0}")]
    NotSimulated(String),
    /// The variables select other files or profiles.
    #[error("With these variables, Compose starts other servers. Open the changed project to check it.")]
    OtherServers,
}

fn is_conf(found: &Found) -> bool {
    matches!(found.kind, Kind::RedisConf | Kind::SentinelConf) || found.file.path().ends_with(".conf")
}

impl Originals {
    /// Keeps the files from which `servers` were imported.
    pub fn of(incoming: &Incoming, servers: &Servers) -> Originals {
        let confs =
            OrdMap::from_iter(incoming.found.iter().filter(|it| is_conf(it)).map(|it| (it.file.path(), it)));
        let conf_of = |node: &Server| {
            let file =
                &[&node.from].into_iter().chain(&node.read).find_map(|path| confs.get(&path[..]))?.file;
            Some((node.name.clone(), (file_name(file.path()).to_owned(), file.text().ok()?)))
        };
        let network_of = |node: &Server| {
            let network = match node.container.as_ref()?.is_isolated {
                true => NetworkNamespace::Container(node.machine.clone()),
                false => NetworkNamespace::Host,
            };
            Some((node.name.clone(), network))
        };
        Originals {
            confs: servers.nodes.iter().filter_map(conf_of).collect(),
            networks: servers.nodes.iter().filter_map(network_of).collect(),
            project: OpenedProject::of(incoming, servers),
        }
    }

    /// Returns the name and the text of a node's configuration file.
    pub fn conf(&self, node: &str) -> Option<(&str, &str)> {
        self.confs.get(node).map(|(name, text)| (&name[..], &text[..]))
    }

    /// Returns the network of a node's container, if the files describe one.
    pub fn network(&self, node: &str) -> Option<&NetworkNamespace> {
        self.networks.get(node)
    }
}

impl OpenedProject {
    fn of(incoming: &Incoming, servers: &Servers) -> Option<OpenedProject> {
        let is_compose = servers.nodes.iter().any(|node| node.service.is_some());
        let folder = match folder_of(servers.main_file.as_ref().filter(|_| is_compose)?) {
            "" => String::new(),
            folder => format!("{}/", folder.trim_end_matches('/')),
        };

        let is_read = |found: &&Found| servers.read.contains(found.file.path());
        let env_file = |Found { file, kind }: &Found| {
            let name = file_name(file.path());
            let is_env = *kind == Kind::Env || name.starts_with(".env") || name.ends_with(".env");
            // The import reads a sample in place of a missing file, but Compose does not.
            let is_sample = name.split('.').any(|part| is_in("example sample dist template", part));
            Some((
                file.path().strip_prefix(&folder).filter(|_| is_env && !is_sample)?.to_owned(),
                file.text().ok()?,
            ))
        };
        let files = incoming.found.iter().filter(is_read).filter_map(env_file).collect();

        // A .gitignore tells the import which files only the deployment has.
        let is_part = |found: &&Found| {
            is_read(found) || found.kind == Kind::Compose || file_name(found.file.path()) == ".gitignore"
        };
        Some(OpenedProject {
            kept: KeptImport::new(incoming, incoming.found.iter().filter(is_part)),
            folder,
            from: servers.from.clone(),
            chosen: incoming.chosen.clone(),
            gaps: servers.gaps().open.iter().map(ToString::to_string).collect(),
            environment: Environment { files, exported: OrdMap::new() },
        })
    }

    /// Returns the paths of the files that it was opened with, from its folder.
    pub fn paths(&self) -> impl Iterator<Item = &str> {
        self.kept.texts().filter_map(|(path, _)| path.strip_prefix(&self.folder))
    }

    /// Returns the nodes' definitions in an environment, by name.
    ///
    /// # Errors
    /// The project no longer describes the same setup, or has a new gap.
    pub fn definitions(
        &self,
        environment: &Environment,
    ) -> Result<OrdMap<String, Definition>, RedefinitionError> {
        let changed = |path: &str| Some(&environment.files.get(path.strip_prefix(&self.folder)?)?[..]);
        let mut incoming = self.kept.recognise(changed);
        incoming.environment.clone_from(&environment.exported);
        incoming.chosen = self.chosen.clone();

        let (offers, problems) = incoming.offers();
        let same = offers.iter().find_map(|offer| match offer {
            Offer::Servers(servers) if servers.from == self.from => Some(servers),
            _ => None,
        });
        let not_simulated = RedefinitionError::NotSimulated;
        let servers = same.ok_or_else(|| {
            problems.first().map_or(RedefinitionError::OtherServers, |it| not_simulated(it.to_string()))
        })?;
        if let Some(gap) =
            servers.gaps().open.iter().map(ToString::to_string).find(|it| !self.gaps.contains(it))
        {
            return Err(not_simulated(gap));
        }

        let specs = servers.build(1).map_err(|why| not_simulated(why.to_string()))?.finish().deployment.nodes;
        let services = OrdMap::from_iter(servers.nodes.iter().map(|node| (&node.name[..], &node.definition)));
        let definition = |spec: NodeSpec| {
            let service = services.get(&spec.name[..]).map_or_else(String::new, |it| (*it).clone());
            (spec.name.to_string(), Definition { spec, service })
        };
        Ok(specs.into_iter().map(definition).collect())
    }
}

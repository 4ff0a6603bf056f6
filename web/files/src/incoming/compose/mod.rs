//! docker-compose.yml: the services that run Redis or Valkey, as servers here.
//!
//! A service becomes the redis.conf that its container would run with: the file that its command names, then the options of the command line, then
//! what the image makes of variables. Files that are mounted and were not brought are named, and the server starts without them.

mod command;
mod sentinel;
mod service;
mod shell;
#[cfg(test)]
mod tests;
mod variables;
mod yaml;

use super::brought::Brought;
use super::conf::{self, Conf, find};
use super::keys::KeySet;
use super::note::{Note, Problem};
use super::recognise::{Incoming, Kind, read_text};
use super::sentinels::Source;
use super::servers::{Missing, Servers, directive, pick};
use super::words;
use command::Command;
use service::{Image, Mount, Service, sounds_like_replica, source_of};
use shell::Shell;
use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};
use variables::{Variables, parse_env};
use yaml::Yaml;

/// How far services may extend one another.
const EXTENDS_MAX: u32 = 8;
/// Where images keep their data.
const DATA: [&str; 4] = ["/data", "/bitnami/redis/data", "/bitnami/valkey/data", "/bitnami"];
/// Where configuration is looked for that no command names.
const CONF: [&str; 4] = [
    "/usr/local/etc/redis/redis.conf",
    "/usr/local/etc/valkey/valkey.conf",
    "/redis-stack.conf",
    "/opt/bitnami/redis/mounted-etc/redis.conf",
];

/// Whether a file is laid over another one by Docker.
pub(super) fn is_override(path: &str) -> bool {
    words::file_name(path).to_ascii_lowercase().contains("override")
}

/// The servers of a docker-compose.yml. Configuration files that they use are added to `used`.
///
/// # Errors
/// It is no YAML.
pub(super) fn servers(
    file: &Brought,
    incoming: &Incoming,
    used: &mut BTreeSet<String>,
) -> Result<Servers, Problem> {
    let reader = ComposeReader::open(file, incoming)?;
    let services = reader.services();
    let mut servers = Servers { from: file.path().to_owned(), ..Servers::default() };
    let (chosen, others): (Vec<_>, Vec<_>) = services.into_iter().partition(Service::is_server);
    let creator = others.iter().find_map(|service| service.command.create.clone());
    let strangers = others.iter().filter(|service| service.command.create.is_none());
    let strangers: Vec<String> = strangers.map(|service| service.name.clone()).collect();
    if !strangers.is_empty() {
        servers.notes.push(Note::OtherServices { names: strangers });
    }
    let with_data = chosen.iter().filter(|service| !service.is_sentinel()).count();
    let mut replicas = None;
    for service in &chosen {
        if service.image == Image::WholeCluster {
            replicas = Some(whole_cluster(service, &mut servers));
            continue;
        }
        used.extend(service.read.iter().cloned());
        let made = match service.is_sentinel() {
            true => reader.sentinel_conf(service, &chosen, used),
            false => reader.conf(service, &chosen, used),
        };
        let keys = reader.data(service, &made.0, with_data).filter(|_| !service.is_sentinel());
        for _ in 0..service.scale() {
            servers.add(
                service.name.clone(),
                &format!("{}, service {}", file.path(), service.name),
                &made.0,
                keys.clone(),
            );
            let Some(node) = servers.nodes.last_mut() else { continue };
            node.aliases = service.aliases();
            node.machine = service.machine().unwrap_or(&node.name).to_owned();
            node.published = service.published(node.port);
            servers.missing.extend(
                made.1.iter().map(|missing| Missing { server: node.name.clone(), ..missing.clone() }),
            );
        }
    }
    reader.links(&chosen, &mut servers);
    shared_volumes(&chosen, &reader.root, &mut servers);
    let bitnami = chosen
        .iter()
        .find_map(|service| service.variable(&["REDIS_CLUSTER_REPLICAS", "VALKEY_CLUSTER_REPLICAS"]));
    let replicas =
        replicas.or(creator.as_ref().map(|create| create.1)).or(bitnami.and_then(|n| n.parse().ok()));
    if let Some(replicas) = replicas {
        let order = reader.order(creator.map(|create| create.0).unwrap_or_default(), &servers);
        servers.form(&order, replicas);
    }
    servers.connect(Source::Compose);
    if !reader.variables.unset.is_empty() {
        let unset: Vec<&String> = reader.variables.unset.iter().collect();
        let text = format!(
            "{} not set and taken as empty. Drop the .env file too.",
            words::list(&unset) + if unset.len() == 1 { " is" } else { " are" }
        );
        servers.notes.push(Note::Say(text));
    }
    Ok(servers)
}

/// The services in notes that are written in Markdown, with files in blocks between others.
fn block_in_notes(text: &str) -> Option<&str> {
    let first = if text.starts_with("```") { 0 } else { 1 };
    let mut blocks = text.split("\n```").skip(first).step_by(2);
    let block = blocks.find(|block| block.contains("\nservices:"))?;
    // Behind the fence stands the language.
    Some(block.split_once('\n')?.1)
}

struct ComposeReader<'a> {
    path: &'a str,
    incoming: &'a Incoming,
    root: Yaml,
    variables: Variables,
}

impl<'a> ComposeReader<'a> {
    fn open(file: &'a Brought, incoming: &'a Incoming) -> Result<ComposeReader<'a>, Problem> {
        let folder = super::keys::folder_of(file.path());
        // Web pages have spaces that only look like one.
        let text = read_text(file)?.0.replace('\u{a0}', " ");
        let mut root = Yaml::parse(block_in_notes(&text).unwrap_or(&text))?;
        let beside =
            |other: &&Brought| super::keys::folder_of(other.path()) == folder && other.path() != file.path();
        for other in incoming.of_kind(&Kind::Compose).filter(beside).filter(|other| is_override(other.path()))
        {
            root = root.with(&Yaml::parse(&read_text(other)?.0)?);
        }
        // Docker reads the file that is called .env; a browser may have taken the dot away.
        let env = incoming.of_kind(&Kind::Env).filter(beside);
        let env = env.filter(|file| [".env", "env"].contains(&words::file_name(file.path())));
        let pairs = env.filter_map(|file| Some(parse_env(&read_text(file).ok()?.0))).flatten();
        let mut variables = Variables::new(pairs);
        root.change_texts(&mut |text| variables.fill(text));
        Ok(ComposeReader { path: file.path(), incoming, root, variables })
    }

    /// All services that `docker compose up` starts, with what they extend.
    fn services(&self) -> Vec<Service> {
        let mut listed = self.root.get("services").entries().to_vec();
        if listed.is_empty() {
            // The first version of the format had the services at the top.
            listed = self
                .root
                .entries()
                .iter()
                .filter(|(_, service)| service.get("image") != &Yaml::Null)
                .cloned()
                .collect();
        }
        let mut services = Vec::new();
        for (name, yaml) in listed {
            let yaml = self.extended(yaml, 0);
            let mut variables = BTreeMap::new();
            for file in yaml.get("env_file").items() {
                let path = if file.text().is_empty() { file.get("path").text() } else { file.text() };
                if let Some(Ok((text, _))) = find(&self.incoming.found, self.path, path).map(read_text) {
                    variables.extend(parse_env(&text));
                }
            }
            for (name, value) in yaml.get("environment").pairs() {
                // A name alone takes the value of the shell.
                let shell = || self.variables.get(name).unwrap_or_default();
                variables.insert(name.to_owned(), if value.is_empty() { shell() } else { value }.to_owned());
            }
            services.push(self.service(name, yaml, variables));
        }
        let profiles = self.variables.get("COMPOSE_PROFILES").unwrap_or_default().to_owned();
        let starts = |service: &Service| {
            let own = service.yaml.get("profiles").names();
            own.is_empty() || own.iter().any(|profile| profiles.split(',').any(|wanted| wanted == *profile))
        };
        // If all servers belong to profiles, they are what the file is about.
        if services.iter().any(|service| starts(service) && service.is_server()) {
            services.retain(starts);
        }
        services
    }

    /// A service, with what its command does before the server starts.
    fn service(&self, name: String, yaml: Yaml, variables: BTreeMap<String, String>) -> Service {
        let image = Image::of(yaml.get("image").text());
        let (command, written, read) = Default::default();
        let service = Service { name, yaml, image, command, variables, written, read, has_looked_up: false };
        let read = RefCell::new(BTreeSet::new());
        let mounted = |path: &str| Some(self.file_of(&service, path, &mut read.borrow_mut())?.0);
        let mut shell =
            Shell { variables: service.variables.clone(), mounted: Some(&mounted), ..Shell::default() };
        let command = Command::of(&service.yaml, &mut shell);
        let Shell { files: written, has_looked_up, .. } = shell;
        Service { command, written, read: read.into_inner().into_iter().collect(), has_looked_up, ..service }
    }

    /// The text of a file that a container's command has written or that is mounted, and where it is from. A brought file is added to `used`.
    fn file_of(
        &self,
        service: &Service,
        path: &str,
        used: &mut BTreeSet<String>,
    ) -> Option<(String, String)> {
        if let Some(text) = service.written.get(path) {
            return Some((text.clone(), self.path.to_owned()));
        }
        let folder =
            Some(service.yaml.get("working_dir").text()).filter(|it| !it.is_empty()).unwrap_or(DATA[0]);
        let path = match path.starts_with('/') {
            true => path.to_owned(),
            false => format!("{folder}/{}", path.trim_start_matches("./")),
        };
        let file = match source_of(&service.mounts(&self.root), &path)? {
            Mount::Text(text) => return Some((text, self.path.to_owned())),
            Mount::Path(host) => find(&self.incoming.found, self.path, &host)?,
            Mount::Volume(_) => return None,
        };
        let (text, _) = read_text(file).ok()?;
        used.insert(file.path().to_owned());
        Some((text, file.path().to_owned()))
    }

    fn extended(&self, service: Yaml, depth: u32) -> Yaml {
        let extends = service.get("extends").clone();
        let name = if extends.text().is_empty() { extends.get("service").text() } else { extends.text() };
        if name.is_empty() || depth >= EXTENDS_MAX {
            return service;
        }
        let base = match extends.get("file").text() {
            "" => self.root.get("services").get(name).clone(),
            file => {
                let text = find(&self.incoming.found, self.path, file).and_then(|file| read_text(file).ok());
                let mut root = text.and_then(|(text, _)| Yaml::parse(&text).ok()).unwrap_or_default();
                let mut variables = self.variables.clone();
                root.change_texts(&mut |text| variables.fill(text));
                root.get("services").get(name).clone()
            }
        };
        self.extended(base, depth + 1).with(&service)
    }

    /// The configuration that a service runs with, and the files that are missing for it.
    fn conf(&self, service: &Service, all: &[Service], used: &mut BTreeSet<String>) -> (Conf, Vec<Missing>) {
        let mounts = service.mounts(&self.root);
        let found = &self.incoming.found;
        let named = service.command.conf.clone();
        // An image may come with the file that its command names; only what is mounted is known to be missing.
        let usual = || {
            CONF.iter()
                .find(|path| mounts.iter().any(|(target, _)| target == *path))
                .map(|path| (*path).to_owned())
        };
        let (mut text, mut missing, mut from) = (String::new(), None, self.path.to_owned());
        if let Some(path) = named.or_else(usual) {
            match (self.file_of(service, &path, used), source_of(&mounts, &path)) {
                (Some(file), _) => (text, from) = file,
                (None, Some(Mount::Path(host))) => missing = Some(host.trim_start_matches("./").to_owned()),
                (None, _) => {
                    match find(found, self.path, &path).and_then(|file| Some((file, read_text(file).ok()?))) {
                        Some((file, (content, _))) => {
                            used.insert(file.path().to_owned());
                            (text, from) = (content, file.path().to_owned());
                        }
                        None => missing = Some(path),
                    }
                }
            }
        }
        let mut notes = Vec::new();
        text.push('\n');
        let missing = missing.map(|path| {
            let (guess, instead) = self.guess(service, all, &path);
            text.push_str(&guess);
            Missing { path, server: String::new(), instead }
        });
        text.push_str(&self.variable_lines(service, all, missing.is_some(), &mut notes));
        text.push_str(&service.command.options);
        let mut conf = conf::read(&text, &from, found);
        conf.notes.extend(notes);
        (conf, missing.into_iter().collect())
    }

    /// What a configuration that was not brought probably says: the password that the file names somewhere, and whose replica it is.
    fn guess(&self, service: &Service, all: &[Service], path: &str) -> (String, String) {
        let mut conf = String::new();
        let password = service.password().or_else(|| all.iter().find_map(Service::password));
        if let Some(password) = password {
            conf.push_str(&directive("requirepass", password));
            conf.push_str(&directive("masterauth", password));
        }
        let with = if password.is_some() { " with the password of REDIS_PASSWORD" } else { "" };
        match master_of(service, all, path) {
            Some(master) => {
                conf.push_str(&format!("replicaof {} 6379\n", master.name));
                (conf, format!("Drop it too, or start a replica of {}{with}.", master.name))
            }
            None => (conf, format!("Drop it too, or start a master{with}.")),
        }
    }

    /// What the image makes of variables.
    fn variable_lines(
        &self,
        service: &Service,
        all: &[Service],
        guessed: bool,
        notes: &mut Vec<Note>,
    ) -> String {
        let mut conf = String::new();
        match service.image {
            Image::Bitnami => {}
            Image::Stack => {
                let args = service.variable(&["REDIS_ARGS"]).unwrap_or_default();
                return command::options(&command::split(args));
            }
            _ => {
                if let Some(flags) = service.variable(&["VALKEY_EXTRA_FLAGS"]) {
                    conf = command::options(&command::split(flags));
                }
                let says = service.command.options.contains("requirepass");
                if service.password().is_some() && !guessed && !says && service.command.conf.is_none() {
                    let text = format!(
                        "{} has no password: its image does not read REDIS_PASSWORD. Add `--requirepass` to its command.",
                        service.name
                    );
                    notes.push(Note::Say(text));
                }
                return conf;
            }
        }
        let cluster = service.yaml.get("image").text().contains("-cluster");
        if let Some(port) = service.variable(&["REDIS_PORT_NUMBER", "VALKEY_PORT_NUMBER", "REDIS_PORT"]) {
            conf.push_str(&directive("port", port));
        }
        let aof =
            service.variable(&["REDIS_AOF_ENABLED", "VALKEY_AOF_ENABLED"]).is_none_or(|value| value != "no");
        conf.push_str(&directive("appendonly", if aof { "yes" } else { "no" }));
        if let Some(password) = service.password() {
            conf.push_str(&directive("requirepass", password));
            let master =
                service.variable(&["REDIS_MASTER_PASSWORD", "VALKEY_PRIMARY_PASSWORD"]).unwrap_or(password);
            conf.push_str(&directive("masterauth", master));
        }
        let commands =
            service.variable(&["REDIS_DISABLE_COMMANDS", "VALKEY_DISABLE_COMMANDS"]).unwrap_or_default();
        for command in commands.split(',').filter(|command| !command.is_empty()) {
            conf.push_str(&format!("rename-command {} \"\"\n", command.trim()));
        }
        if cluster {
            conf.push_str("cluster-enabled yes\ncluster-node-timeout 5000\n");
        }
        let mode =
            service.variable(&["REDIS_REPLICATION_MODE", "VALKEY_REPLICATION_MODE"]).unwrap_or_default();
        if mode == "slave" || mode == "replica" {
            let host = service.variable(&["REDIS_MASTER_HOST", "VALKEY_PRIMARY_HOST"]);
            let host =
                host.or_else(|| Some(master_of(service, all, "replica")?.name.as_str())).unwrap_or("redis");
            let port = service
                .variable(&["REDIS_MASTER_PORT_NUMBER", "VALKEY_PRIMARY_PORT_NUMBER"])
                .unwrap_or("6379");
            conf.push_str(&format!("replicaof {host} {port}\n"));
        }
        conf
    }

    /// The data that a service starts with: what lies in the folder that it mounts, or the only data there is.
    fn data(&self, service: &Service, conf: &Conf, servers: usize) -> Option<KeySet> {
        let mounts = service.mounts(&self.root);
        let config = conf.config();
        let folders = [config.dir.as_str()].into_iter().filter(|dir| dir.starts_with('/')).chain(DATA);
        let host = folders.filter_map(|folder| match source_of(&mounts, folder)? {
            Mount::Path(host) => Some(host),
            Mount::Volume(name) => Some(name),
            Mount::Text(_) => None,
        });
        let last = |path: &str| words::file_name(path.trim_end_matches(['/', '.'])).to_ascii_lowercase();
        let folders: Vec<String> = host.map(|host| last(&host)).filter(|name| !name.is_empty()).collect();
        // Docker keeps a volume's files in `NAME/_data`, and backups often have that path.
        let inside = |set: &&KeySet| {
            set.folder()
                .rsplit('/')
                .take(2)
                .any(|part| folders.iter().any(|folder| part.to_ascii_lowercase().ends_with(folder.as_str())))
        };
        let own = pick(self.incoming.keys.iter().filter(inside), &config);
        let replica = config.replicaof.is_some();
        own.or_else(|| pick(self.incoming.keys.iter().filter(|_| servers == 1 && !replica), &config)).cloned()
    }

    /// `links` give a service another name for the one that has them.
    fn links(&self, services: &[Service], servers: &mut Servers) {
        for link in services.iter().flat_map(|service| service.yaml.get("links").items()) {
            let Some((name, alias)) = link.text().split_once(':') else { continue };
            for node in servers.nodes.iter_mut().filter(|node| node.aliases.iter().any(|own| own == name)) {
                node.aliases.push(alias.to_owned());
            }
        }
    }

    /// The nodes of a cluster in the order in which they were given to `redis-cli --cluster create`, the others behind them.
    fn order(&self, given: Vec<String>, servers: &Servers) -> Vec<String> {
        let mut order: Vec<String> = Vec::new();
        for address in given {
            let (host, port) = address.rsplit_once(':').unwrap_or((&address, ""));
            let named = |node: &&super::servers::Server| {
                node.aliases.iter().any(|alias| alias.eq_ignore_ascii_case(host))
            };
            let by_port = |node: &&super::servers::Server| node.port.to_string() == port;
            let node = servers.nodes.iter().find(named).or_else(|| servers.nodes.iter().find(by_port));
            order.extend(node.map(|node| node.name.clone()).filter(|name| !order.contains(name)));
        }
        let rest = servers.nodes.iter().filter(|node| node.conf.contains("cluster-enabled yes"));
        let rest: Vec<String> =
            rest.map(|node| node.name.clone()).filter(|name| !order.contains(name)).collect();
        order.extend(rest);
        order
    }
}

/// The master of a service that seems to be a replica.
fn master_of<'a>(service: &Service, all: &'a [Service], conf_path: &str) -> Option<&'a Service> {
    let mode = |service: &Service| {
        service.variable(&["REDIS_REPLICATION_MODE", "VALKEY_REPLICATION_MODE"]).map(str::to_owned)
    };
    let is_replica = |service: &Service, path: &str| match mode(service).as_deref() {
        Some("master" | "primary") => false,
        Some(_) => true,
        None => sounds_like_replica(&service.name) || sounds_like_replica(path),
    };
    if !is_replica(service, conf_path) {
        return None;
    }
    let depends = service.yaml.get("depends_on").names();
    let mut masters = all
        .iter()
        .filter(|other| other.name != service.name && !other.is_sentinel() && !is_replica(other, ""));
    let first = masters.clone().next();
    masters.find(|master| depends.contains(&master.name.as_str())).or(first)
}

/// The nodes of an image that has a whole cluster in it. Gives the number of replicas.
fn whole_cluster(service: &Service, servers: &mut Servers) -> usize {
    let number = |name: &str, usual: usize| {
        service.variable(&[name]).and_then(|n| n.parse().ok()).unwrap_or(usual).min(100)
    };
    let (masters, replicas) = (number("MASTERS", 3), number("SLAVES_PER_MASTER", 1));
    let first_port =
        service.variable(&["INITIAL_PORT"]).and_then(|port| port.parse().ok()).unwrap_or(7000u16);
    for index in 0..masters * (replicas + 1) {
        let port = first_port.saturating_add(index as u16);
        let text = format!("port {port}\ncluster-enabled yes\ncluster-node-timeout 5000\nappendonly yes\n");
        servers.add(
            format!("{}-{port}", service.name),
            &service.name,
            &Conf { text, ..Conf::default() },
            None,
        );
    }
    replicas
}

/// Two servers on one volume overwrite each other's files, which nobody means to happen.
fn shared_volumes(services: &[Service], root: &Yaml, servers: &mut Servers) {
    let mut users: BTreeMap<String, Vec<&str>> = BTreeMap::new();
    for service in services.iter().filter(|service| !service.is_sentinel()) {
        let mounts = service.mounts(root);
        if let Some(Mount::Volume(name) | Mount::Path(name)) =
            DATA.iter().find_map(|data| source_of(&mounts, data)).filter(|_| !mounts.is_empty())
        {
            users.entry(name).or_default().push(&service.name);
        }
    }
    for (volume, names) in users.into_iter().filter(|(volume, names)| !volume.is_empty() && names.len() > 1) {
        let text = format!(
            "{} keep their files in the same volume, {volume}: with Docker each overwrites the dump of the other. Here each has a disk of its own.",
            words::list(&names)
        );
        servers.notes.push(Note::Say(text));
    }
}

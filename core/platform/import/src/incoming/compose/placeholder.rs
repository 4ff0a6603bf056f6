//! Substitutes a placeholder for a server that lacks its files or does not start, so that the project still
//! opens.
//!
//! Which server is meant is a guess from names (see `name_hints`), so a placeholder always comes with a gap.

use super::super::servers::directive;
use super::container::{Container, State};
use super::daemon::Daemon;
use super::name_hints::{hints_at_server, mentions, sounds_like_server};
use crate::word_list::is_in;
use vitrine_kubernetes::container::{File, Server, is_server_program};
use vitrine_shell::programs::redis::lines_of_arguments;

fn sounds_like_replica(container: &Container<'_>) -> bool {
    mentions(&container.service.name, "slave replica secondary follower standby readonly")
}

fn sounds_like_sentinel(container: &Container<'_>) -> bool {
    let service = container.service;
    let by_name = || {
        [&service.name, &service.built.image]
            .into_iter()
            .chain(&service.missing)
            .any(|it| mentions(it, "sentinel"))
    };
    container
        .processes
        .first()
        .filter(|_| service.missing.is_empty())
        .map_or_else(by_name, |it| it.server.is_sentinel)
}

impl Daemon<'_> {
    /// Returns a container's command and the text of the files that it has read, as one string to search.
    pub fn script(&self, at: usize) -> String {
        let container @ Container { service, log, .. } = &self.containers[at];
        let read =
            log.read.iter().filter_map(|path| match self.storage.files.get(&container.locate(path))? {
                File::Text(text) => Some(text.to_string()),
                File::Opaque(_) => None,
            });
        Vec::from_iter(service.words().into_iter().chain(read)).join(" ")
    }

    /// Returns true if only the name `docker-entrypoint.sh` suggests a server. Many other images have such a script.
    pub fn has_foreign_entry_point(&self, at: usize) -> bool {
        let service = self.containers[at].service;
        if service.has_server_image() || sounds_like_server(&service.name) {
            return false;
        }
        let script = self.script(at);
        script.contains("docker-entrypoint.sh")
            && !mentions(&script, "redis.conf valkey.conf sentinel.conf")
            && !script.split(|c: char| !c.is_alphanumeric() && c != '-').any(is_server_program)
    }

    /// Returns true if a container without a server seems meant to have one.
    pub fn expects_server(&self, at: usize) -> bool {
        let (Container { service, log, state, .. }, script) = (&self.containers[at], self.script(at));
        let is_program =
            |word: &str| is_server_program(word) && self.network.named(word).iter().all(|&it| it == at);
        let words =
            Vec::from_iter(script.split(|c: char| c.is_whitespace() || "\"';&|(".contains(c)).chain([""]));
        let names_server = words.windows(2).any(|it| is_program(it[0]) && !is_in("-v --version", it[1]));

        let is_helper = service
            .name
            .split(['-', '_'])
            .any(|part| part == "cli" || mentions(part, "init creat setup bootstrap backup seed bench"));
        let has_failed = !matches!(state, State::Running | State::Exited(0));
        let is_other_program = service.is_built_without_server
            && !hints_at_server(&service.name)
            && !hints_at_server(&script)
            && service.mounts.all.iter().all(|it| !hints_at_server(&it.target));
        match service.has_server_image() {
            true if script.is_empty() => true,
            _ if log.administers => false,
            has_image if names_server && (has_image || service.image().is_base()) => true,
            _ if is_other_program => false,
            _ if is_helper || words.contains(&"--cluster") || *state == State::Exited(0) => false,
            has_image => has_image && has_failed && !log.has_connected || sounds_like_server(&service.name),
        }
    }

    /// Adds the server or configuration file that a container lacks. Returns a description, such as "a replica of main".
    pub fn add_placeholder(&mut self, at: usize) -> String {
        let container = &self.containers[at];
        let words = container.service.words();
        let arguments = lines_of_arguments(
            &words[words.iter().position(|it| it.starts_with("--")).unwrap_or(words.len())..],
        );
        let usual = Server { arguments, data_dir: "/data".into(), gets_signals: true, ..Server::default() };
        let mut server = container.processes.first().map_or(usual, |process| process.server.clone());
        server.is_sentinel |= sounds_like_sentinel(container) || words.iter().any(|it| it == "--sentinel");

        // Guess the master: the first server that looks like neither a Sentinel nor a replica.
        let all = || self.containers.iter().filter(|it| it.service.has_server_image());
        let follows = |it: &Container<'_>| {
            sounds_like_replica(it) || it.processes.iter().any(|it| it.config.replicaof.is_some())
        };
        let master = all()
            .find(|it| !sounds_like_sentinel(it) && !follows(it))
            .map(|it| (&it.service.name, it.processes.first()));
        let config = master.and_then(|it| Some(&it.1?.config));
        let password = all().find_map(|it| it.service.variable(&["REDIS_PASSWORD", "VALKEY_PASSWORD"]));
        let port = config.map_or(6379, |config| config.port);

        let (mut conf, what) = match master {
            Some((name, _)) if server.is_sentinel => {
                let quorum = all().filter(|it| sounds_like_sentinel(it)).count() / 2 + 1;
                let password = config.map_or(password, |it| str::from_utf8(it.requirepass.as_ref()?).ok());
                let login =
                    password.map(|it| directive("sentinel auth-pass mymaster", it)).unwrap_or_default();
                let conf = format!(
                    "sentinel resolve-hostnames yes\nsentinel monitor mymaster {name} {port} {quorum}\nsentinel down-after-milliseconds mymaster 5000\n{login}"
                );
                (conf, format!("a Sentinel that monitors {name} with a quorum of {quorum}"))
            }
            _ if server.is_sentinel || mentions(&server.arguments, "replicaof slaveof cluster-enabled") => {
                (String::new(), "it with the defaults".into())
            }
            Some((name, _)) if sounds_like_replica(container) => {
                (format!("replicaof {name} {port}\n"), format!("a replica of {name}"))
            }
            _ => (String::new(), "it with the defaults".into()),
        };

        let password = password.filter(|_| !server.is_sentinel);
        conf.extend(
            password.into_iter().flat_map(|it| ["requirepass", "masterauth"].map(|name| directive(name, it))),
        );
        server.conf = format!("protected-mode no\n{conf}{}\n", server.arguments);
        self.containers[at].processes = vec![container.process(server, &Default::default())];
        self.preview = None;
        what + if password.is_some() { " with the password from REDIS_PASSWORD" } else { "" }
    }
}

//! The sentinel.conf that a service runs with.

use super::super::conf::{self, Conf, LEFT_OUT};
use super::super::note::Note;
use super::super::recognise::{Kind, read_text};
use super::super::servers::{Missing, directive};
use super::service::{Image, Mount, Service, source_of};
use super::shell::Shell;
use super::{ComposeReader, master_of};
use std::collections::BTreeSet;

/// Where Bitnami's images find a file, which they then use as it is.
const BITNAMI_CONF: [&str; 4] = [
    "/bitnami/redis-sentinel/conf/sentinel.conf",
    "/bitnami/valkey-sentinel/conf/sentinel.conf",
    "/opt/bitnami/redis-sentinel/mounted-etc/sentinel.conf",
    "/opt/bitnami/valkey-sentinel/mounted-etc/sentinel.conf",
];

impl ComposeReader<'_> {
    /// The configuration of a Sentinel, and the files that are missing for it.
    pub(super) fn sentinel_conf(
        &self,
        service: &Service,
        all: &[Service],
        used: &mut BTreeSet<String>,
    ) -> (Conf, Vec<Missing>) {
        let named = service.command.conf.as_deref();
        let mut paths = named.into_iter().chain(BITNAMI_CONF.into_iter().filter(|_| named.is_none()));
        let file =
            paths.find_map(|path| self.file_of(service, path, used)).or_else(|| self.built(service, used));
        let mut missing = Vec::new();
        let (text, from) = match file {
            Some(file) => file,
            None if service.image == Image::Sentinel && named.is_none() => {
                (bitnami(service), self.path.to_owned())
            }
            None => {
                let (text, instead) = guess(all);
                let path = match named.and_then(|path| source_of(&service.mounts(&self.root), path)) {
                    Some(Mount::Path(host)) => host.trim_start_matches("./").to_owned(),
                    _ => named.unwrap_or("sentinel.conf").to_owned(),
                };
                missing.push(Missing { path, server: String::new(), instead });
                (text, self.path.to_owned())
            }
        };
        let mut notes = Vec::new();
        let mut lines = String::new();
        for line in text.lines().chain(service.command.options.lines()) {
            if line.contains("$(") && !line.trim_start().starts_with('#') {
                let line = line.trim();
                notes.push(Note::Say(format!("`{line}` is left out: commands of a shell do not run here.")));
                lines.push_str(LEFT_OUT);
            }
            lines.extend([line, "\n"]);
        }
        if service.has_looked_up {
            lines.push_str("# The container looks up an address. Here Sentinel does that.\nsentinel resolve-hostnames yes\n");
        }
        let mut conf = conf::read_sentinel(&lines, &from, &self.incoming.found);
        conf.notes.extend(notes);
        (conf, missing)
    }

    /// The sentinel.conf that an image is built with. Such images put their variables into it when they start.
    fn built(&self, service: &Service, used: &mut BTreeSet<String>) -> Option<(String, String)> {
        let context = service.build_context()?;
        let beside = |name: &str| conf::find(&self.incoming.found, self.path, &format!("{context}/{name}"));
        let file = beside("sentinel.conf").or_else(|| self.incoming.of_kind(&Kind::SentinelConf).next())?;
        let dockerfile =
            beside("Dockerfile").and_then(|file| read_text(file).ok()).map(|it| it.0).unwrap_or_default();
        let defaults = dockerfile
            .lines()
            .filter_map(|line| line.trim().strip_prefix("ENV ")?.trim().split_once([' ', '=']));
        let defaults =
            defaults.map(|(name, value)| (name.to_owned(), value.trim().trim_matches('"').to_owned()));
        let mut shell =
            Shell { variables: defaults.chain(service.variables.clone()).collect(), ..Shell::default() };
        used.insert(file.path().to_owned());
        Some((shell.fill(&read_text(file).ok()?.0), file.path().to_owned()))
    }
}

/// What Bitnami's image writes. The defaults are those of its redis-sentinel-env.sh.
fn bitnami(service: &Service) -> String {
    let is_valkey = service.yaml.get("image").text().contains("valkey-sentinel");
    let (own, master, usual_host, usual_name) = match is_valkey {
        true => ("VALKEY_SENTINEL", "VALKEY_PRIMARY", "valkey", "myprimary"),
        false => ("REDIS_SENTINEL", "REDIS_MASTER", "redis", "mymaster"),
    };
    let of_own = |name: &str| service.variable(&[&format!("{own}_{name}")]);
    let of_master = |name: &str| service.variable(&[&format!("{master}_{name}")]);
    let name = of_master("SET").unwrap_or(usual_name);
    let mut text = format!(
        "sentinel monitor {name} {} {} {}\n",
        of_master("HOST").unwrap_or(usual_host),
        of_master("PORT_NUMBER").unwrap_or("6379"),
        of_own("QUORUM").unwrap_or("2")
    );
    let is_tls = of_own("TLS_ENABLED").is_some_and(|value| ["yes", "true", "1"].contains(&value));
    let reboot = of_own("MASTER_REBOOT_DOWN_AFTER_PERIOD").or(of_own("PRIMARY_REBOOT_DOWN_AFTER_PERIOD"));
    let settings = [
        ("port".to_owned(), of_own("PORT_NUMBER").or(Some("26379"))),
        ("tls-port".to_owned(), of_own("TLS_PORT_NUMBER").or(Some("26379")).filter(|_| is_tls)),
        ("requirepass".to_owned(), of_own("PASSWORD")),
        (
            format!("sentinel down-after-milliseconds {name}"),
            of_own("DOWN_AFTER_MILLISECONDS").or(Some("60000")),
        ),
        (format!("sentinel failover-timeout {name}"), of_own("FAILOVER_TIMEOUT").or(Some("180000"))),
        (format!("sentinel master-reboot-down-after-period {name}"), reboot),
        (format!("sentinel auth-pass {name}"), of_master("PASSWORD")),
        (format!("sentinel auth-user {name}"), of_master("USER")),
        ("sentinel announce-ip".to_owned(), of_own("ANNOUNCE_IP")),
        ("sentinel announce-port".to_owned(), of_own("ANNOUNCE_PORT")),
        ("sentinel resolve-hostnames".to_owned(), of_own("RESOLVE_HOSTNAMES").or(Some("yes"))),
        ("sentinel announce-hostnames".to_owned(), of_own("ANNOUNCE_HOSTNAMES")),
    ];
    text.extend(settings.iter().filter_map(|(start, value)| Some(directive(start, (*value)?))));
    text
}

/// What a sentinel.conf that was not brought probably says, and a sentence about that.
fn guess(all: &[Service]) -> (String, String) {
    let is_master = |service: &&Service| {
        !service.is_sentinel()
            && service.option(&["replicaof", "slaveof"]).is_none()
            && master_of(service, all, "").is_none()
    };
    let Some(master) = all.iter().find(is_master) else {
        return (String::new(), "Drop it too: without it the Sentinel watches nothing.".into());
    };
    let quorum =
        all.iter().filter(|service| service.is_sentinel()).map(Service::scale).sum::<usize>() / 2 + 1;
    let (name, port) = (&master.name, master.option(&["port"]).unwrap_or("6379"));
    let mut text = format!(
        "sentinel resolve-hostnames yes\nsentinel monitor mymaster {name} {port} {quorum}\nsentinel down-after-milliseconds mymaster 5000\n"
    );
    if let Some(password) = master.option(&["requirepass"]) {
        text += &format!("sentinel auth-pass mymaster {password}\n");
    } else if let Some(password) = master.password() {
        text += &directive("sentinel auth-pass mymaster", password);
    }
    (text, format!("Drop it too, or start a Sentinel that watches {name} with a quorum of {quorum}."))
}

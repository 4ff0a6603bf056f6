//! The sentinel.conf that a service runs with.

use super::super::recognise::Kind;
use super::super::servers::directive;
use super::command::Process;
use super::container::look_up;
use super::image::Image;
use super::paths::{self, Files};
use super::redis_conf::{Draft, master_of, missing_conf};
use super::service::Service;
use super::shell::{Lookup, Shell};
use vitrine_core::sim::model::{Container, ResolvesOnce};

/// Where Bitnami's images find a file, which they then use as it is.
const BITNAMI_CONF: [&str; 4] = [
    "/bitnami/redis-sentinel/conf/sentinel.conf",
    "/bitnami/valkey-sentinel/conf/sentinel.conf",
    "/opt/bitnami/redis-sentinel/mounted-etc/sentinel.conf",
    "/opt/bitnami/valkey-sentinel/mounted-etc/sentinel.conf",
];

/// The configuration of a Sentinel.
pub(super) fn draft(service: &Service, process: &Process, all: &[&Service], files: &Files<'_>) -> Draft {
    let mut usual = BITNAMI_CONF.into_iter().filter(|_| process.conf.is_none());
    let usual = || usual.find_map(|path| look_up(&service.mounts, files, path).into_text());
    let mut draft = Draft::default();
    draft.text = match process.text.clone().or_else(usual).or_else(|| built(service, files)) {
        Some(text) => text,
        None if service.image == Image::Sentinel && process.conf.is_none() => bitnami(service),
        None => {
            let (text, instead) = guess(all);
            draft.missing = Some((missing_conf(service, process).unwrap_or("sentinel.conf".into()), instead));
            text
        }
    };
    draft.text.extend(["\n", &process.options]);
    if service.has_looked_up || service.is_before_6_2 {
        let why = if service.has_looked_up { ResolvesOnce::InScript } else { ResolvesOnce::BeforeRedis6_2 };
        Container { resolves_once: Some(why), ..Container::default() }.write(&mut draft.text);
        draft.text += "sentinel resolve-hostnames yes\n";
    }
    draft
}

/// The sentinel.conf that an image is built with, if it is not known how. Such images put their variables into it when they start.
fn built(service: &Service, files: &Files<'_>) -> Option<String> {
    let any = || files.found.iter().find(|found| found.kind == Kind::SentinelConf).map(|found| &found.file);
    let file = files.find(&paths::join(service.build_context()?, "sentinel.conf")).or_else(any)?;
    Some(Shell::new(service.variables.clone(), &|_| Lookup::Nothing).fill(&files.text(file)?))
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
fn guess(all: &[&Service]) -> (String, String) {
    let is_master = |service: &&Service| {
        !service.is_sentinel()
            && service.option(&["replicaof", "slaveof"]).is_none()
            && master_of(service, all, "").is_none()
    };
    let Some(master) = all.iter().copied().find(is_master) else {
        return (String::new(), "Drop it too: without it the Sentinel monitors nothing.".into());
    };
    let sentinels = |it: &&Service| it.processes.iter().filter(|it| it.is_sentinel).count() * it.scale();
    let quorum = all.iter().map(sentinels).sum::<usize>() / 2 + 1;
    let (name, port) = (&master.name, master.option(&["port"]).unwrap_or("6379"));
    let mut text = format!(
        "sentinel resolve-hostnames yes\nsentinel monitor mymaster {name} {port} {quorum}\nsentinel down-after-milliseconds mymaster 5000\n"
    );
    if let Some(password) = master.option(&["requirepass"]) {
        text += &format!("sentinel auth-pass mymaster {password}\n");
    } else if let Some(password) = master.password() {
        text += &directive("sentinel auth-pass mymaster", password);
    }
    (text, format!("Drop it too, or start a Sentinel that monitors {name} with a quorum of {quorum}."))
}

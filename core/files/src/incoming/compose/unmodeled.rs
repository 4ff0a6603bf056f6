//! Whatever a server's service has that is neither modeled nor known to be harmless is a gap.

use super::super::conf::LEFT_OUT;
use super::super::hidden_flaws::add_gap;
use super::super::servers::Missing;
use super::super::words;
use super::hidden_flaws::data_dir;
use super::nodes::Node;
use super::service::Service;
use super::shell::is_unknown;
use super::yaml::Yaml;
use super::{mounts, network, paths, restart};
use crate::word_list::is_in;
use vitrine_collections::{OrdMap, OrdSet};

/// Service keys that the import reads.
const MODELED: &str = "image build command entrypoint environment env_file extends profiles depends_on links \
    container_name hostname networks ports volumes configs secrets tmpfs read_only working_dir scale deploy \
    restart healthcheck stop_grace_period mem_limit memswap_limit oom_kill_disable sysctls";
/// Service keys that do not change how a server fails and recovers. The audit says that it does not try slow hosts.
const HARMLESS: &str = "annotations attach cap_add cgroup cgroup_parent cpu_count cpu_percent cpu_period \
    cpu_quota cpu_shares cpus cpuset develop dns dns_opt dns_search domainname expose external_links group_add \
    init ipc isolation label_file labels logging mac_address mem_reservation mem_swappiness \
    oom_score_adj pid platform privileged pull_policy pull_refresh_after security_opt shm_size stdin_open tty uts";
/// The variables of Bitnami's images that are modeled or harmless, without their prefix.
const VARIABLES: &str = "PASSWORD PASSWORD_FILE PORT PORT_NUMBER AOF_ENABLED ACLFILE DISABLE_COMMANDS \
    EXTRA_FLAGS REPLICATION_MODE MASTER_HOST MASTER_PORT_NUMBER MASTER_PASSWORD MASTER_PASSWORD_FILE MASTER_SET \
    MASTER_USER NODES REPLICA_IP REPLICA_PORT CLUSTER_CREATOR CLUSTER_REPLICAS CLUSTER_ANNOUNCE_IP \
    CLUSTER_ANNOUNCE_PORT CLUSTER_ANNOUNCE_BUS_PORT CLUSTER_DYNAMIC_IPS CLUSTER_SLEEP_BEFORE_DNS_LOOKUP \
    DNS_RETRIES IO_THREADS IO_THREADS_DO_READS HOST DATABASE";
/// Programs that change nothing that a server reads.
const PROGRAMS: &str = "hostname ip ifconfig nslookup host dig getent ping nc date ls id whoami uname ps pgrep \
    tail wait sync stat df du free nproc logger sysctl which command apk apt apt-get chgrp readlink realpath \
    dirname basename mktemp";
/// Commands that change a server when a start script sends them.
const CHANGES: &str = "flushall flushdb reset replicaof slaveof set setuser deluser forget failover shutdown \
    remove monitor replicate debug";

const ANNOUNCED: &str = "the announced address leads to another node or to no listener, which is not simulated. \
    Announce the container's own address and ports, or the host's address and the published ports.";
const SEPARATED: &str = "no network is shared with a node that must be reached, which is not simulated. Put the \
    services on one network.";
const READ_ONLY_CONF: &str =
    "sentinel.conf is read-only, so the real Sentinel exits. Mount its folder writable.";
const READ_ONLY_DATA: &str = "the data directory is read-only, so the real server cannot save or start. Mount it \
    writable.";
const DESTROYED: &str = "every start deletes or overwrites the data files or nodes.conf, which is not simulated. \
    Remove that from the start command.";
const UNCLEAR: &str = "part of the startup script or of its configuration is not understood, and is not \
    simulated. Open the resulting configuration instead.";

/// Returns whether a program that is not simulated may change a server or its files.
pub(super) fn may_change(program: &str, args: &[String]) -> bool {
    let is_harmful_action = |at: usize| match args[at].as_str() {
        "-exec" | "-execdir" => !args.get(at + 1).is_some_and(|it| is_in("chown chmod chgrp", it)),
        action => action == "-delete",
    };
    match program {
        "find" => (0..args.len()).any(is_harmful_action),
        _ if super::command::is_client(program) => {
            args.iter().any(|arg| is_in(CHANGES, &arg.to_ascii_lowercase()))
        }
        _ => !is_in(PROGRAMS, program),
    }
}

fn is_known(service: &Service, key: &str, value: &Yaml, all: &[&Node<'_>]) -> bool {
    match key {
        "network_mode" => service.machine().is_some() || value.text() == "bridge" && all.len() == 1,
        "stop_signal" => is_in("TERM INT 15 2", value.text().trim_start_matches("SIG")),
        // Other users may not own the data directory.
        "user" => is_in("root 0 redis valkey 999 1001", value.text().split(':').next().unwrap_or_default()),
        // The images' entry points need capabilities to change the user.
        "cap_drop" => ["user", "cap_add"].iter().any(|key| service.yaml.get(key) != &Yaml::Null),
        "extra_hosts" => !value.names().iter().any(|entry| {
            let name = entry.split([':', '=']).next().unwrap_or_default();
            all.iter().any(|node| node.aliases.iter().any(|alias| alias == name))
        }),
        "ulimits" => value.entries().iter().all(|(name, limit)| {
            let soft = [limit.text(), limit.get("soft").text()].concat().parse::<u64>();
            is_in("memlock core stack", name) || soft.map_or(true, |it| name != "fsize" && it >= 1024)
        }),
        _ => key.starts_with("x-") || is_in(MODELED, key) || is_in(HARMLESS, key),
    }
}

/// Returns the keys, mount options, variables and programs of a service whose effect is unknown.
fn unknown(service: &Service, root: &Yaml, all: &[&Node<'_>]) -> OrdSet<String> {
    let keys = service.yaml.entries().iter().filter(|(_, value)| value != &Yaml::Null);
    let keys = keys.filter(|(key, value)| !is_known(service, key, value, all)).map(|it| it.0.clone());
    let variables = service.variables.iter().filter(|(name, value)| {
        let own = name.strip_prefix("REDIS_").or(name.strip_prefix("VALKEY_"));
        let is_other =
            |own: &str| !own.starts_with("SENTINEL_") && !is_in(VARIABLES, &own.replace("PRIMARY", "MASTER"));
        service.image.is_bitnami() && !is_in(" no", value) && own.is_some_and(is_other)
    });
    let others = variables.map(|it| it.0).chain(&service.unknown_programs).cloned();
    keys.chain(mounts::unknown_options(service, root)).chain(others).collect()
}

/// Returns whether a setting was skipped because its value comes from a program.
fn has_unknown_value(node: &Node<'_>) -> bool {
    let mut skipped = node.conf.text.lines().filter_map(|line| line.strip_prefix(LEFT_OUT));
    // Such an address is the container's own.
    skipped.any(|line| is_unknown(line) && !line.contains("announce-") && !line.starts_with("bind"))
}

/// Records the gaps of these nodes. `root` is the Compose file.
pub(super) fn record(nodes: &[&Node<'_>], root: &Yaml, missing: &mut Vec<Missing>) {
    let mut gaps: OrdMap<String, OrdSet<&str>> = OrdMap::new();
    let separated = network::separated(nodes);
    for node in nodes {
        let (service, is_sentinel, dir) = (node.service, node.conf.is_sentinel(), data_dir(node));
        let conf = node.process.conf.as_ref().map(|path| paths::join(&service.folder, path));
        let saves = !is_sentinel && super::super::hidden_flaws::persists(&node.conf.text);
        let found = [
            (ANNOUNCED, network::announces_wrongly(node, nodes)),
            (SEPARATED, separated.contains(&service.name.as_str())),
            (READ_ONLY_CONF, is_sentinel && conf.is_some_and(|path| mounts::is_read_only(service, &path))),
            (READ_ONLY_DATA, saves && mounts::is_read_only(service, &dir)),
            (DESTROYED, !is_sentinel && restart::destroys_state(node, &dir)),
            (UNCLEAR, !service.is_start_assumed && (service.is_start_unclear || has_unknown_value(node))),
        ];
        let mut texts: Vec<String> = found.iter().filter(|it| it.1).map(|it| it.0.to_owned()).collect();
        let unknown: Vec<String> = unknown(service, root, nodes).iter().map(|it| format!("`{it}`")).collect();
        if !unknown.is_empty() {
            let names = words::list(&unknown);
            texts.push(format!(
                "the effect of {names} is not simulated. Remove that, or accept the gap if it is harmless."
            ));
        }
        let release = node.conf.chosen.release.filter(|_| node.conf.chosen.is_image);
        texts.extend(release.and_then(|release| {
            let directive = release.missing_in_conf(&node.conf.text)?;
            Some(format!(
                "{release} may lack `{directive}`, and would then not start. Remove it, or use a newer image."
            ))
        }));
        for text in texts {
            gaps.entry(text).or_default().insert(&service.name);
        }
    }
    for (text, names) in gaps {
        add_gap(missing, &Vec::from_iter(names), &text);
    }
}

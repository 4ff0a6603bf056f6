//! Directives added after Redis 7.0, with the version that introduced each.
//!
//! Valkey's directives are taken from `CONFIG GET *` of its releases and from its config.c (BSD license).
//! Those of Redis 7.4 and later are from its release notes and documentation.

use std::sync::LazyLock;
use vitrine_collections::OrdSet;
use vitrine_core::config::{directives_of, lookup};
use vitrine_core::version::Version;

/// The name of each directive, by version.
const NEWER: &[(&str, &[&str])] = &[
    (
        "Redis 7.2",
        &[
            "set-max-listpack-entries",
            "set-max-listpack-value",
            "locale-collate",
            "cluster-announce-human-nodename",
        ],
    ),
    (
        "Redis 7.4",
        &["hide-user-data-from-log", "max-new-connections-per-cycle", "max-new-tls-connections-per-cycle"],
    ),
    ("Redis 8.0", &["replica-full-sync-buffer-limit", "repl-rdb-channel"]),
    ("Redis 8.4", &["aof-load-corrupt-tail-max-size"]),
    (
        "Valkey 8.0",
        &[
            "aof-rewrite-cpulist",
            "availability-zone",
            "bgsave-cpulist",
            "bio-cpulist",
            "cluster-announce-client-ipv4",
            "cluster-announce-client-ipv6",
            "cluster-blacklist-ttl",
            "cluster-slot-stats-enabled",
            "dual-channel-replication-enabled",
            "events-per-io-thread",
            "extended-redis-compatibility",
            "prefetch-batch-max-size",
            "primaryauth",
            "primaryuser",
            "server-cpulist",
            "unixsocketgroup",
        ],
    ),
    (
        "Valkey 8.1",
        &[
            "active-defrag-cycle-us",
            "cluster-manual-failover-timeout",
            "commandlog-execution-slower-than",
            "commandlog-large-reply-max-len",
            "commandlog-large-request-max-len",
            "commandlog-reply-larger-than",
            "commandlog-request-larger-than",
            "commandlog-slow-execution-max-len",
            "import-mode",
            "log-format",
            "log-timestamp-format",
            "rdb-version-check",
            "rdma-bind",
            "rdma-completion-vector",
            "rdma-port",
            "rdma-rx-size",
        ],
    ),
    (
        "Valkey 9",
        &[
            "cluster-announce-client-port",
            "cluster-announce-client-tls-port",
            "cluster-config-save-behavior",
            "cluster-databases",
            "cluster-slot-migration-log-max-len",
            "hash-seed",
            "mptcp",
            "repl-mptcp",
            "slot-migration-max-failover-repl-bytes",
            "tls-auth-clients-user",
            "tls-auto-reload-interval",
        ],
    ),
];

/// The directive prefixes of the modules that are bundled with Redis 8.
const MODULES: [&str; 4] = ["search-", "ts-", "bf-", "cf-"];

/// Directives that Valkey has renamed, as (new name, name in Redis 7.0).
const RENAMED: [(&str, &str); 2] = [("primaryauth", "masterauth"), ("primaryuser", "masteruser")];

/// The version that introduced a lowercase directive, if that is newer than 7.0.
pub(crate) fn version_of(directive: &str) -> Option<&'static str> {
    let listed = NEWER.iter().find(|(_, names)| names.contains(&directive)).map(|(version, _)| *version);
    listed.or_else(|| MODULES.iter().any(|prefix| directive.starts_with(prefix)).then_some("Redis 8.0"))
}

/// Returns the directives of all known versions, with their aliases and with repetitions.
pub(super) fn known_directives() -> impl Iterator<Item = &'static str> {
    simulated_directives().chain(NEWER.iter().flat_map(|(_, names)| names.iter().copied()))
}

fn simulated_directives() -> impl Iterator<Item = &'static str> {
    let all = Version::ALL.iter().flat_map(|&version| directives_of(version));
    all.flat_map(|directive| [Some(directive.name), directive.alias]).flatten()
}

/// Returns whether a simulated version has a lowercase directive that Redis 7.0 lacks. It is called for every line of a text.
pub(super) fn is_simulated(directive: &str) -> bool {
    static NAMES: LazyLock<OrdSet<&str>> =
        LazyLock::new(|| simulated_directives().filter(|name| lookup(name.as_bytes()).is_none()).collect());
    NAMES.contains(directive)
}

/// Returns the Redis 7.0 name of a directive that was renamed later.
pub(super) fn old_name(directive: &str) -> Option<&'static str> {
    RENAMED.iter().find(|(new, _)| *new == directive).map(|(_, old)| *old)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn none_of_them_is_known_to_7_0() {
        for name in NEWER.iter().flat_map(|(_, names)| *names) {
            assert!(vitrine_core::config::lookup(name.as_bytes()).is_none(), "{name}");
        }
        assert_eq!(version_of("set-max-listpack-entries"), Some("Redis 7.2"));
        assert_eq!(version_of("maxmemory"), None);
    }
}

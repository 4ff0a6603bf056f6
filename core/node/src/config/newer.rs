//! The directives that came after Redis 7.0 and have an effect here, as rows like those of `table.rs`.

use super::announced;
use super::kinds::*;
use super::table::{Directive, flags, uint};
use crate::version::Versions;

/// A row: `"what for" VERSIONS, field: type = default, "name" | "alias", kind, FLAGS;`
macro_rules! directives {
    (@flags) => { flags::NONE };
    (@flags $flags:ident) => { flags::$flags };
    (@option) => { None };
    (@option $e:expr) => { Some($e) };
    ($($about:literal $versions:ident, $field:ident: $ty:ty = $init:expr, $name:literal $(| $alias:literal)?, $kind:expr
        $(, $flags:ident)?;)*) => {
        /// Their values. Fields have the directive's name with `_` for `-`.
        #[derive(Clone, Debug, PartialEq)]
        #[non_exhaustive]
        pub struct NewerConfig {
            $(#[doc = $about] pub $field: $ty,)*
        }

        impl Default for NewerConfig {
            fn default() -> NewerConfig {
                NewerConfig { $($field: $init,)* }
            }
        }

        pub(super) const DIRECTIVES: &[Directive] = &[$(Directive {
            name: $name,
            alias: directives!(@option $($alias)?),
            about: $about,
            flags: directives!(@flags $($flags)?),
            kind: $kind,
            effect: None,
            versions: Versions::$versions,
            load: |c| c.newer.$field.load(),
            store: |c, v| c.newer.$field.store(v),
        },)*];
    };
}

directives! {
    // Cluster membership and failover
    "For how many seconds a forgotten node is not added again."
    VALKEY_9, cluster_blacklist_ttl: u64 = 60, "cluster-blacklist-ttl", uint(0, -1);
    "After how many milliseconds a manual failover is aborted."
    VALKEY_9, cluster_manual_failover_timeout: i64 = 5000, "cluster-manual-failover-timeout", uint(1, i32::MAX as i64);
    "The name that other nodes log beside this node's ID."
    SINCE_7_2, cluster_announce_human_nodename: String = String::new(),
        "cluster-announce-human-nodename", announced::NODENAME;
    "The IPv4 address that clients are told instead of the one that nodes use."
    VALKEY_9, cluster_announce_client_ipv4: String = String::new(), "cluster-announce-client-ipv4", announced::IPV4;
    "The IPv6 address that other nodes are asked to tell their IPv6 clients."
    VALKEY_9, cluster_announce_client_ipv6: String = String::new(), "cluster-announce-client-ipv6", announced::IPV6;
    "The port that clients are told instead of the one that nodes use."
    VALKEY_9, cluster_announce_client_port: u16 = 0, "cluster-announce-client-port", uint(0, 65535);
    "The TLS port that clients are told instead of the one that nodes use."
    VALKEY_9, cluster_announce_client_tls_port: u16 = 0, "cluster-announce-client-tls-port", uint(0, 65535);
    "The zone that the node reports to clients."
    VALKEY_9, availability_zone: String = String::new(), "availability-zone", announced::ZONE;

    // Slot migration

    // Replication and persistence

    // Commands and data types

    // Other
}

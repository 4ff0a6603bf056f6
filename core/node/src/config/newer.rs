//! The directives that came after Redis 7.0 and have an effect here, as rows like those of `table.rs`.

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

    // Slot migration

    // Replication and persistence

    // Commands and data types

    // Other
}

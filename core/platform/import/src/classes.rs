//! The classes of the gaps and lints that an import finds (docs/FINDINGS.md).
//!
//! A class has the ID that reports show, and an impact. `Broken` means that the real setup is faulty,
//! `Unknown` that the simulation may differ from it, and `Harmless` that the verdict is not affected.

use vitrine_core::sim::model::{Gap, GapClass, GapImpact};
pub use vitrine_kubernetes::classes::*;

/// Docker Compose rejects the project.
pub const INVALID_COMPOSE: GapClass = GapClass { id: "invalid-compose", impact: GapImpact::Broken };
/// A file has characters that its reader rejects.
pub const FILE_ENCODING: GapClass = GapClass { id: "file-encoding", impact: GapImpact::Broken };
/// Protected mode refuses all other hosts.
pub const PROTECTED_MODE: GapClass = GapClass { id: "protected-mode", impact: GapImpact::Broken };
/// A node cannot reach its master or peers.
pub const UNREACHABLE_PEER: GapClass = GapClass { id: "unreachable-peer", impact: GapImpact::Broken };
/// No published port leads to the server.
pub const DEAD_PORT: GapClass = GapClass { id: "dead-port", impact: GapImpact::Broken };
/// The server cannot write its data files.
pub const UNWRITABLE_DATA: GapClass = GapClass { id: "unwritable-data", impact: GapImpact::Broken };
/// Data files are deleted or overwritten.
pub const DISCARDED_DATA: GapClass = GapClass { id: "discarded-data", impact: GapImpact::Broken };
/// A configuration file is mounted but never loaded.
pub const UNLOADED_CONFIG: GapClass = GapClass { id: "unloaded-config", impact: GapImpact::Broken };
/// A variable does not configure the server.
pub const IGNORED_VARIABLE: GapClass = GapClass { id: "ignored-variable", impact: GapImpact::Broken };
/// The application's address leads to no server.
pub const APP_ADDRESS: GapClass = GapClass { id: "app-address", impact: GapImpact::Broken };
/// The server rejects the application's login.
pub const APP_LOGIN: GapClass = GapClass { id: "app-login", impact: GapImpact::Broken };
/// The application selects a database that does not exist.
pub const APP_DATABASE: GapClass = GapClass { id: "app-database", impact: GapImpact::Broken };
/// The application and the server disagree about TLS.
pub const APP_TLS: GapClass = GapClass { id: "app-tls", impact: GapImpact::Broken };
/// The application's only address leads to a replica, or its user may not write.
pub const APP_READ_ONLY: GapClass = GapClass { id: "app-read-only", impact: GapImpact::Broken };
/// The application's address stays with a master that Sentinels can replace.
pub const APP_FIXED_MASTER: GapClass = GapClass { id: "app-fixed-master", impact: GapImpact::Broken };
/// The server lacks what the application's library needs.
pub const APP_LIBRARY: GapClass = GapClass { id: "app-library", impact: GapImpact::Broken };
/// A server evicts data that must be kept.
pub const DURABLE_EVICTION: GapClass = GapClass { id: "durable-eviction", impact: GapImpact::Broken };
/// An autoscaler adds unrelated servers.
pub const AUTOSCALED_SERVER: GapClass = GapClass { id: "autoscaled-server", impact: GapImpact::Broken };
/// A replica cannot hold its master's data.
pub const SMALL_REPLICA: GapClass = GapClass { id: "small-replica", impact: GapImpact::Broken };
/// A file of the setup was not provided.
pub const MISSING_FILE: GapClass = GapClass { id: "missing-file", impact: GapImpact::Unknown };
/// A setting depends on a value that no file sets.
pub const UNSET_VARIABLE: GapClass = GapClass { id: "unset-variable", impact: GapImpact::Unknown };
/// The setup may not start as written.
pub const UNCERTAIN_START: GapClass = GapClass { id: "uncertain-start", impact: GapImpact::Unknown };
/// [`INVALID_SETTING`] for a directive that the real server may have, because its version is a guess.
pub const UNRECOGNIZED_DIRECTIVE: GapClass = GapClass { id: INVALID_SETTING.id, impact: GapImpact::Unknown };
/// The server's user may be unable to write to its claim or bind mount.
pub const VOLUME_OWNER: GapClass = GapClass { id: "volume-owner", impact: GapImpact::Unknown };
/// The server lacks what the application's library may need.
pub const UNCERTAIN_LIBRARY: GapClass = GapClass { id: "uncertain-library", impact: GapImpact::Unknown };
/// The application would fail with the values in a sample of its .env file.
pub const SAMPLE_CONNECTION: GapClass = GapClass { id: "sample-connection", impact: GapImpact::Unknown };
/// Another Compose project has a server of the same name on a shared network.
pub const SHARED_NAME: GapClass = GapClass { id: "shared-name", impact: GapImpact::Unknown };
/// A command replaces the one that loads the image's modules.
pub const UNLOADED_MODULE: GapClass = GapClass { id: "unloaded-module", impact: GapImpact::Unknown };
/// An address fails unless the application or a kustomization corrects it, which the files do not show.
pub const UNCERTAIN_ADDRESS: GapClass = GapClass { id: "uncertain-address", impact: GapImpact::Unknown };
/// A NetworkPolicy blocks a connection to a node, unless something that the files do not show allows it.
pub const UNCERTAIN_POLICY: GapClass = GapClass { id: "uncertain-policy", impact: GapImpact::Unknown };
/// An object can block or limit the servers, with a field that the audit does not evaluate.
pub const UNEVALUATED_RESTRICTION: GapClass =
    GapClass { id: "unevaluated-restriction", impact: GapImpact::Unknown };
/// Only a part of the setup was opened.
pub const PARTIAL_SETUP: GapClass = GapClass { id: "partial-setup", impact: GapImpact::Unknown };
/// An operator's repairs are not simulated.
pub const UNSIMULATED_OPERATOR: GapClass =
    GapClass { id: "unsimulated-operator", impact: GapImpact::Unknown };
/// A replica's settings differ from its master's.
pub const REPLICA_DIFFERS: GapClass = GapClass { id: "replica-differs", impact: GapImpact::Harmless };
/// An eviction policy has no `maxmemory`.
pub const UNBOUNDED_CACHE: GapClass = GapClass { id: "unbounded-cache", impact: GapImpact::Harmless };
/// A health check gets NOAUTH, and passes anyway.
pub const NOAUTH_HEALTH_CHECK: GapClass = GapClass { id: "noauth-health-check", impact: GapImpact::Harmless };
/// The image's tag was removed from its registry.
pub const REMOVED_IMAGE: GapClass = GapClass { id: "removed-image", impact: GapImpact::Harmless };
/// An address would fail, but may not be in use.
pub const DOUBTFUL_ADDRESS: GapClass = GapClass { id: "doubtful-address", impact: GapImpact::Harmless };
/// The application's connection was not tested.
pub const NO_APP_ADDRESS: GapClass = GapClass { id: "no-app-address", impact: GapImpact::Harmless };

/// The harmless classes that are likely mistakes.
pub const WARNINGS: &[&GapClass] =
    &[&REPLICA_DIFFERS, &UNBOUNDED_CACHE, &NOAUTH_HEALTH_CHECK, &REMOVED_IMAGE, &DOUBTFUL_ADDRESS];

/// The unknowns that break most deployments. Only their own ID accepts them, and `--allow-missing` does not.
pub const LIKELY_ERRORS: &[&GapClass] = &[
    &VOLUME_OWNER,
    &UNCERTAIN_LIBRARY,
    &SAMPLE_CONNECTION,
    &SHARED_NAME,
    &UNLOADED_MODULE,
    &UNCERTAIN_ADDRESS,
    &UNCERTAIN_POLICY,
    &UNRECOGNIZED_DIRECTIVE,
];

/// A class for each ID of this module.
pub const ALL: &[&GapClass] = &[
    &DOES_NOT_START,
    &DEAD_SERVICE,
    &INVALID_MANIFEST,
    &INVALID_SETTING,
    &TINY_MEMORY_LIMIT,
    &LOOPBACK_BIND,
    &WRONG_ANNOUNCEMENT,
    &FAILING_HEALTH_CHECK,
    &MISSING_OBJECT,
    &UNKNOWN_IMAGE,
    &UNSIMULATED_SETTING,
    &SHARED_CLAIM,
    &UNSIMULATED_SCRIPT,
    &ASSUMED_SECRET,
    &IRRELEVANT_SETTING,
    &INVALID_COMPOSE,
    &FILE_ENCODING,
    &PROTECTED_MODE,
    &UNREACHABLE_PEER,
    &DEAD_PORT,
    &UNWRITABLE_DATA,
    &DISCARDED_DATA,
    &UNLOADED_CONFIG,
    &IGNORED_VARIABLE,
    &APP_ADDRESS,
    &APP_LOGIN,
    &APP_DATABASE,
    &APP_TLS,
    &APP_READ_ONLY,
    &APP_FIXED_MASTER,
    &APP_LIBRARY,
    &DURABLE_EVICTION,
    &AUTOSCALED_SERVER,
    &SMALL_REPLICA,
    &MISSING_FILE,
    &UNSET_VARIABLE,
    &UNCERTAIN_START,
    &VOLUME_OWNER,
    &UNCERTAIN_LIBRARY,
    &SAMPLE_CONNECTION,
    &SHARED_NAME,
    &UNLOADED_MODULE,
    &UNCERTAIN_ADDRESS,
    &UNCERTAIN_POLICY,
    &UNEVALUATED_RESTRICTION,
    &PARTIAL_SETUP,
    &UNSIMULATED_OPERATOR,
    &REPLICA_DIFFERS,
    &UNBOUNDED_CACHE,
    &NOAUTH_HEALTH_CHECK,
    &REMOVED_IMAGE,
    &DOUBTFUL_ADDRESS,
    &NO_APP_ADDRESS,
];

/// Returns whether a gap cannot change an audit's verdict.
pub fn is_harmless(gap: &Gap) -> bool {
    gap.class.is_some_and(|class| class.impact == GapImpact::Harmless)
}

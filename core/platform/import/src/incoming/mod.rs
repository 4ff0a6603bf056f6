//! Imports dumps, AOFs, redis.conf, sentinel.conf, nodes.conf, Compose files, Kubernetes manifests, redis-cli
//! output, scenarios and lessons, also from folders and archives.
//!
//! The path from a dropped file to a cluster:
//!
//! ```text
//! InputFile ── recognise ──→ Incoming ── offers ──→ Offer::Open      a scenario, lesson … : a text for the page
//!                                                 Offer::Servers   nodes with their configuration (and data)  ─┐
//!                                                 Offer::Keys      data without a server                       │
//!                                                   │ Survey: keys by type, what it needs (step by step)       │
//!                                                   └─ Choice: one node, or N shards ──→ Build ←───────────────┘
//!                                                                                          │ step by step
//!                                                                             Ready { deployment, images, notes }
//! ```
//!
//! A [`Change`] applies the same kinds of files to a world that is already running.
//!
//! `Deployment` and `images` are what `World::deploy` takes. Long work ([`Survey`], [`Build`]) is done in steps of about a
//! megabyte: call `step` until its [`Progress`] is finished, show it, and drop the value to stop.
//!
//! Files are read on demand through [`ReadAt`], which the browser's worker implements for a `File`
//! (`FileReaderSync` and `Blob.slice`). Each message type implements `Display`, as a short sentence with the
//! cause and the remedy.

mod aof;
mod application;
mod archive;
mod backup;
mod bitnami;
mod build;
mod capabilities;
mod changes;
mod choice;
mod command_names;
mod command_words;
mod compose;
mod conf;
mod connect;
mod declared;
mod deployment_files;
mod describe;
mod estimate;
mod file_counts;
mod fixed_addresses;
mod folders;
mod found;
mod hidden_flaws;
mod input_file;
mod inventory;
mod kept;
mod key_reader;
mod keys;
mod kubernetes;
mod lines;
mod lints;
mod literal_password;
mod modules;
mod nodes_conf;
mod note;
mod offer;
mod old_syntax;
mod originals;
mod pasted;
mod profile;
mod protected_mode;
mod read_ahead;
mod recognise;
mod remark;
mod section;
mod sentinels;
mod servers;
mod shard_file;
mod shared_names;
mod survey;
#[cfg(test)]
mod tests;
mod text;
mod unused;
mod version;

pub use crate::directive::is_directive;
pub use build::{Build, Images, Ready};
pub use changes::Change;
pub use choice::{Choice, Layout, Obstacle, OtherDatabases};
pub use compose::env_file::variables_in_env_file;
pub use compose::resolved::{ComposeNetwork, ComposeProject, ComposeService, resolve_compose};
pub use conf::LEFT_OUT;
pub use connect::RENAMED_MASTER;
pub use estimate::Fit;
pub use found::{Found, Kind, Product};
pub use input_file::{InputFile, ReadAt};
pub use inventory::Incoming;
pub use kept::KeptImport;
pub use keys::KeySet;
pub(crate) use nodes_conf::owned_slots;
pub use note::{ArchiveProblem, Note, Problem};
pub use offer::{Offer, PageFile, SAVED_CLUSTER_LEN_MAX};
pub use originals::{Definition, Environment, NetworkNamespace, OpenedProject, Originals, RedefinitionError};
pub use pasted::collect;
pub use recognise::{is_leftover, recognise};
pub use servers::{Missing, Role, SampleValue, Server, Servers};
pub use shared_names::SharedNames;
pub use survey::{BigKey, Progress, Report, Survey, TypeCount};

//! The configuration of a node: what is in force, what would be without a redis.conf, its users, and the file itself.

use crate::questions::Question;
use serde::{Deserialize, Serialize};
use vitrine_core::sim::users::UserView;

/// How a node is configured.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Config {
    /// The node's name.
    pub node: String,
}

/// A node's configuration.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Configuration {
    /// What is in force, what differs from its default first; nothing while the process does not run.
    pub in_force: Vec<Directive>,
    /// The users, by name; nothing while the process does not run.
    pub users: Vec<UserView>,
    /// The text of redis.conf on the disk.
    pub file: String,
    /// A Sentinel has no CONFIG command, and its file is sentinel.conf.
    pub is_sentinel: bool,
}

/// A directive of redis.conf.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Directive {
    /// As CONFIG GET names it.
    pub name: String,
    /// Its value now.
    pub value: String,
    /// Its value where redis.conf does not name it.
    pub usual: String,
    /// Whether CONFIG SET cannot change it.
    pub fixed: bool,
    /// What it is for.
    pub about: String,
}

impl Directive {
    /// Whether it differs from its default.
    pub fn changed(&self) -> bool {
        self.value != self.usual
    }
}

impl Question for Config {
    type Answer = Configuration;
}

//! Users and passwords with which the page logs in for the visitor.

use super::BootNode;
use crate::shared::words::cli_word;
use serde::{Deserialize, Serialize};

/// A user and a password. Both are empty where nobody has to log in.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Login {
    /// Empty for the default user.
    pub user: String,
    pub password: String,
}

impl Login {
    /// The default user with a password.
    pub fn with_password(password: &str) -> Login {
        Login { user: String::new(), password: password.to_owned() }
    }

    /// Whether there is nothing to log in with.
    pub fn is_empty(&self) -> bool {
        self.user.is_empty() && self.password.is_empty()
    }

    /// The user's name as the ACL has it.
    pub fn name(&self) -> &str {
        if self.user.is_empty() { "default" } else { &self.user }
    }

    /// The command that logs in, if there is a login.
    pub fn auth(&self) -> Option<String> {
        let user = if self.user.is_empty() { String::new() } else { format!(" {}", word(&self.user)) };
        (!self.is_empty()).then(|| format!("AUTH{user} {}", word(&self.password)))
    }

    /// `redis-cli`, with the options that log in.
    pub fn cli(&self) -> String {
        match self.user.as_str() {
            _ if self.is_empty() => "redis-cli".to_owned(),
            "" => format!("redis-cli -a {}", word(&self.password)),
            user => format!("redis-cli --user {} -a {}", word(user), word(&self.password)),
        }
    }

    /// The command that makes a replica log in so at its master, if there is a login.
    pub fn for_replica(&self) -> Option<String> {
        let (user, password) = (word(&self.user), word(&self.password));
        (!self.is_empty()).then(|| format!("CONFIG SET masteruser {user} masterauth {password}"))
    }
}

/// A word for redis-cli. Quotes around it are part of a password, so they are escaped too.
fn word(text: &str) -> String {
    cli_word(&vitrine_core::config::text::quote(text.as_bytes()), false)
}

/// How a node lets somebody in, as far as its files tell.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Logins {
    /// Whether a new connection has to log in. If the files have only hashes, the logins are empty all the same.
    pub is_needed: bool,
    /// For reading and writing keys: the default user, or else the operator.
    pub client: Login,
    /// For managing the servers: the default user, or else the one with most rights.
    pub operator: Login,
    /// What the node logs in with at a master: `masteruser` and `masterauth`.
    pub replica: Login,
}

impl Logins {
    /// Those of the first node that needs or has a login.
    pub fn of<'a>(nodes: impl IntoIterator<Item = &'a BootNode>) -> Logins {
        let mut all = nodes.into_iter().map(|node| &node.logins);
        all.find(|logins| logins.is_needed || !logins.operator.is_empty()).cloned().unwrap_or_default()
    }

    /// Those of nodes that have only a `requirepass`.
    #[cfg(test)]
    pub(crate) fn with_password(password: &str) -> Logins {
        let login = Login::with_password(password);
        Logins { is_needed: true, client: login.clone(), operator: login, replica: Login::default() }
    }
}

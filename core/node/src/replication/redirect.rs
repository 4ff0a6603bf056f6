//! `-REDIRECT`: a Valkey replica outside a cluster sends clients to its master, if they asked for that with `CLIENT CAPA redirect`.

use crate::exec::Error;
use crate::node::Node;
use crate::node::client::{Blocked, ClientId};

fn redirection(host: &str, port: u16) -> String {
    format!("-REDIRECT {host}:{port}")
}

impl Node {
    /// The error for a client with that capability, if its command belongs on the master.
    pub(crate) fn redirection_for(&self, id: ClientId, is_write: bool, is_read: bool) -> Option<Error> {
        let master = self.repl.master.as_ref().filter(|_| !self.config.cluster_enabled)?;
        let client = self.clients.get(&id)?;
        (is_write || (is_read && !client.readonly))
            .then(|| Error::new(redirection(&master.host, master.port)))
    }

    /// This node becomes a replica: clients with that capability that are blocked on keys stay connected, and are sent to the master.
    pub(super) fn redirect_blocked_to_master(&mut self, host: &str, port: u16) {
        if self.config.cluster_enabled {
            return;
        }
        let blocked = self.clients.ids_where(|client| {
            client.extras.accepts_redirects && matches!(client.blocked, Some(Blocked::Keys { .. }))
        });
        for id in blocked {
            self.fail_waiting(id, &redirection(host, port));
            self.turn.resumed.push_back(id);
        }
    }
}

//! An application that runs outside the simulator: the code under test in a [`Testbed`](crate::sim::drivers::testbed::Testbed).
//!
//! Each of its connections is a plain client on a host of its own, as in released scenarios. The application is one more plain client, which never
//! connects. A fault on its host applies to the hosts of all its connections, and their calls and writes count as its own.
//!
//! It is driven by `send`, because a released enum cannot get a new action. Scenarios carry these lines, so they are a stored format:
//!
//! ```text
//! application                makes this client an application
//! owns CLIENT [traced]       that client's connections are the application's; with `traced`, their commands are matched to calls
//! untraced                   the application makes calls that it does not report
//! keepalive CLIENT SECONDS   as in protocol.rs, for the current connection of that client
//! call, leaves, done, fail   as in protocol.rs
//! ```

use super::protocol::Effect;
use crate::sim::clients::client::{Client, Kind};
use crate::sim::model::fault::Link;
use crate::sim::observers::calls::Sign;
use crate::sim::world::World;

/// The bytes that make a plain client an application.
pub(crate) const DECLARATION: &[u8] = b"application\n";

impl Client {
    pub(crate) fn is_application(&self) -> bool {
        matches!(&self.kind, Kind::Plain(plain) if plain.is_application)
    }
}

impl World {
    /// Handles a `send` that is meant for an application. Returns false if the bytes are for a server.
    pub(crate) fn send_to_application(&mut self, client: u32, bytes: &[u8]) -> bool {
        let Some(Client { link, kind: Kind::Plain(plain) }) = self.clients.get_mut(client as usize) else {
            return false;
        };
        plain.is_application |= link.conn.is_none() && bytes == DECLARATION;
        let is_application = plain.is_application;
        if is_application {
            self.take_application_lines(client, bytes);
        }
        is_application
    }

    #[inline(never)]
    fn take_application_lines(&mut self, application: u32, bytes: &[u8]) {
        for line in String::from_utf8_lossy(bytes).lines() {
            if let Some(rest) = line.strip_prefix("owns ") {
                let number = rest.trim_end_matches(" traced");
                let member = number.parse().ok().and_then(|number: usize| self.clients.get_mut(number));
                if let Some(Client { link, kind: Kind::Plain(_) }) = member {
                    (link.caller, link.is_tapped) = (application, number != rest);
                    self.settle_network();
                }
                continue;
            }
            match Effect::parse(line) {
                Some(Effect::Call(note)) => self.app_call(application, note),
                Some(Effect::Keepalive { socket, seconds }) => {
                    if let Some(conn) = self.clients.get(socket as usize).and_then(|client| client.link.conn)
                    {
                        self.net.set_keepalive(conn, seconds);
                    }
                }
                None if line == "untraced" => self.take_signs(application, [Sign::Skipped(1)]),
                _ => {}
            }
        }
    }

    /// Returns true if an application has had a connection whose commands are not matched to calls.
    pub(crate) fn has_untraced_connection(&self, application: u32) -> bool {
        let links = self.clients.iter().map(|client| &client.link);
        links
            .filter(|link| link.client != application)
            .any(|link| link.caller == application && !link.is_tapped)
    }

    /// Returns true if a new client cannot have this name. An application gives up its name, because released tests may use it for a workload.
    pub(crate) fn is_name_taken(&self, name: &str) -> bool {
        self.net.resolve(name).is_some_and(|host| self.application_on(host).is_none())
    }

    /// Returns the client number of the application on a host.
    pub(crate) fn application_on(&self, host: u32) -> Option<u32> {
        // Nodes come first among the hosts, and most faults are theirs.
        let clients = if (host as usize) < self.procs.len() { &[][..] } else { &self.clients };
        let found = clients.iter().find(|client| client.link.host == host && client.is_application());
        found.map(|client| client.link.client)
    }

    /// Returns a host and, if it is an application's, the hosts of its connections.
    pub(crate) fn with_connection_hosts(&self, host: u32) -> Vec<u32> {
        let Some(application) = self.application_on(host) else { return vec![host] };
        let links = self.clients.iter().map(|client| &client.link);
        links.filter(|link| link.caller == application).map(|link| link.host).collect()
    }

    /// Returns the host of the application that owns the connection on this host, or else this host.
    pub(crate) fn owning_host(&self, host: u32) -> u32 {
        let clients = if (host as usize) < self.procs.len() { &[][..] } else { &self.clients };
        let client = clients.iter().find(|client| client.link.host == host);
        client.map_or(host, |client| self.clients[client.link.caller as usize].link.host)
    }

    /// Returns a link once for each connection of an application that it names.
    pub(crate) fn links_of_connections(&self, link: &Link) -> Vec<Link> {
        let names = |name: &String| match self.net.resolve(name).map(|host| self.with_connection_hosts(host))
        {
            Some(hosts) if hosts.len() > 1 => {
                hosts.into_iter().map(|host| self.name_of_host(host).to_owned()).collect()
            }
            _ => vec![name.clone()],
        };
        let mut links = Vec::new();
        for a in names(&link.a) {
            links.extend(names(&link.b).into_iter().map(|b| Link { a: a.clone(), b, dir: link.dir }));
        }
        links
    }
}

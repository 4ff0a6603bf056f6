//! Where a server listens: its client ports, the bus port and the Unix socket. CONFIG SET changes the client ports.

use crate::conf::{Settings, strerror};
use crate::log::Log;
use crate::net::{Stream, notation};
use crate::system::{self, UnixListener};
use mio::net::TcpListener;
use mio::{Interest, Registry, Token};
use socket2::{Domain, Protocol, Socket, Type};
use std::io;
use std::net::ToSocketAddrs;
use std::path::PathBuf;
use vitrine_node::config::Config;
use vitrine_node::host::{ClientPorts, ListenError, Listener, LogLevel};

/// A listening socket.
enum ListenSocket {
    Tcp(TcpListener),
    Unix(UnixListener),
}

struct Listening {
    socket: ListenSocket,
    kind: Listener,
    /// Whether it is the TLS port. The bus speaks TLS while `tls-cluster` says so.
    tls: bool,
    /// Whether there may be connections that no event will announce again.
    pending: bool,
}

/// The addresses and the port of a client port; none if it is switched off.
type Place = Option<(Vec<String>, u16)>;

/// Somebody who connected.
pub struct Accepted {
    pub stream: Stream,
    pub listener: Listener,
    /// Whether it came in by the TLS port.
    pub tls: bool,
    /// The other end and this one, in Redis's notation.
    pub peer: String,
    pub local: String,
}

/// All sockets that a server listens on.
pub struct Listeners {
    registry: Registry,
    /// The token of the first socket; the others follow.
    first_token: usize,
    sockets: Vec<Option<Listening>>,
    plain: Place,
    tls: Place,
    /// The Unix socket, as the configuration names it and where it is.
    unix: Option<(String, PathBuf)>,
    log: Log,
}

impl Listeners {
    /// Opens the client ports, the bus port and the Unix socket.
    ///
    /// # Errors
    /// What redis-server logs before it exits.
    pub fn open(
        settings: &Settings,
        registry: Registry,
        first_token: usize,
        log: Log,
    ) -> Result<Listeners, String> {
        let config = &settings.config;
        let mut all =
            Listeners { registry, first_token, sockets: Vec::new(), plain: None, tls: None, unix: None, log };
        let failed = |port: u16, name| format!("Failed listening on port {port} ({name}), aborting.");
        all.listen(config, ClientPorts::Plain).map_err(|_| failed(config.port, "TCP"))?;
        all.listen(config, ClientPorts::Tls).map_err(|_| failed(config.tls_port, "TLS"))?;
        if config.cluster_enabled {
            let bus = u16::try_from(config.bus_port_with_tls()).map_err(|_| {
                "Redis port number too high for cluster mode. Redis Cluster bus port is the port plus 10000 and must be \
                 below 65536, or set with cluster-port."
                    .to_string()
            })?;
            all.open_port(config, bus, Listener::Bus, false).map_err(|_| failed(bus, "cluster"))?;
        }
        if let Some(name) = &config.unixsocket {
            let path = settings.dir.join(name);
            let text = |e: io::Error| format!("Failed opening Unix socket: bind: {}", strerror(&e));
            let socket = system::listen_unix(&path, config.unixsocketperm).map_err(text)?;
            all.add(ListenSocket::Unix(socket), Listener::Unix, false).map_err(text)?;
            all.unix = Some((name.clone(), path));
        }
        if all.sockets.is_empty() {
            return Err("Configured to not listen anywhere, exiting.".to_string());
        }
        Ok(all)
    }

    /// Listens on the client ports that `config` names, in the place of those of before.
    ///
    /// # Errors
    /// If it cannot; the log says why.
    pub fn listen(&mut self, config: &Config, ports: ClientPorts) -> Result<(), ListenError> {
        for (tls, port) in [(false, config.port), (true, config.tls_port)] {
            if ports == if tls { ClientPorts::Plain } else { ClientPorts::Tls } {
                continue;
            }
            let wanted = (port != 0).then(|| (config.bind.clone(), port));
            if wanted == *self.place(tls) {
                continue;
            }
            self.close_port(tls);
            if port != 0 {
                self.open_port(config, port, Listener::Client, tls)?;
            }
            *self.place(tls) = wanted;
        }
        Ok(())
    }

    fn place(&mut self, tls: bool) -> &mut Place {
        if tls { &mut self.tls } else { &mut self.plain }
    }

    fn close_port(&mut self, tls: bool) {
        *self.place(tls) = None;
        for socket in &mut self.sockets {
            if let Some(listening) = socket.take_if(|s| s.kind == Listener::Client && s.tls == tls) {
                close(listening, &self.registry);
            }
        }
    }

    /// Listens on all addresses of `bind` (`listenToPort`, server.c 7.0.15).
    fn open_port(
        &mut self,
        config: &Config,
        port: u16,
        kind: Listener,
        tls: bool,
    ) -> Result<(), ListenError> {
        let mut warn = |text: &str| self.log.line(LogLevel::Warning, text);
        for socket in listen_tcp(&config.bind, port, config.tcp_backlog, &mut warn)? {
            if let Err(error) = self.add(ListenSocket::Tcp(socket), kind, tls) {
                self.log.line(LogLevel::Warning, &strerror(&error));
                return Err(ListenError);
            }
        }
        Ok(())
    }

    fn add(&mut self, mut socket: ListenSocket, kind: Listener, tls: bool) -> io::Result<()> {
        let index = self.sockets.iter().position(Option::is_none).unwrap_or(self.sockets.len());
        let token = Token(self.first_token + index);
        match &mut socket {
            ListenSocket::Tcp(socket) => self.registry.register(socket, token, Interest::READABLE)?,
            ListenSocket::Unix(socket) => self.registry.register(socket, token, Interest::READABLE)?,
        }
        if index == self.sockets.len() {
            self.sockets.push(None);
        }
        self.sockets[index] = Some(Listening { socket, kind, tls, pending: false });
        Ok(())
    }

    /// An event said that there are connections to accept.
    pub fn announce(&mut self, token: Token) {
        if let Some(Some(listening)) = self.sockets.get_mut(token.0 - self.first_token) {
            listening.pending = true;
        }
    }

    /// How many sockets there are, for [`Listeners::accept`].
    pub fn len(&self) -> usize {
        self.sockets.len()
    }

    /// Whether there may be connections to accept.
    pub fn pending(&self) -> bool {
        self.sockets.iter().flatten().any(|listening| listening.pending)
    }

    /// Accepts the next connection of a socket, if there is one. After an error it is tried again later.
    pub fn accept(&mut self, index: usize) -> Option<Accepted> {
        let listening = self.sockets.get_mut(index)?.as_mut().filter(|listening| listening.pending)?;
        loop {
            let accepted = match &listening.socket {
                ListenSocket::Tcp(socket) => socket.accept().map(|(stream, peer)| {
                    let local = stream.local_addr().map(notation).unwrap_or_default();
                    (Stream::Tcp(stream), notation(peer), local)
                }),
                ListenSocket::Unix(socket) => socket.accept().map(|(stream, _)| {
                    let name = self.unix.as_ref().map_or("", |(name, _)| name);
                    (Stream::Unix(stream), format!("{name}:0"), format!("{name}:0"))
                }),
            };
            match accepted {
                Ok((stream, peer, local)) => {
                    let (listener, tls) = (listening.kind, listening.tls);
                    return Some(Accepted { stream, listener, tls, peer, local });
                }
                Err(e) if e.kind() == io::ErrorKind::WouldBlock => {
                    listening.pending = false;
                    return None;
                }
                // The client has left already, which Unix calls aborted and Windows calls reset.
                Err(e)
                    if matches!(
                        e.kind(),
                        io::ErrorKind::ConnectionAborted | io::ErrorKind::ConnectionReset
                    ) => {}
                Err(e) if e.kind() == io::ErrorKind::Interrupted => {}
                Err(e) => {
                    let text = format!("Accepting client connection: accept: {}", strerror(&e));
                    self.log.line(LogLevel::Warning, &text);
                    return None;
                }
            }
        }
    }

    /// Closes all of them, and removes the file of the Unix socket.
    pub fn shut_down(&mut self) {
        for listening in self.sockets.drain(..).flatten() {
            close(listening, &self.registry);
        }
        if let Some((_, path)) = self.unix.take() {
            // It may be gone already.
            let _ = std::fs::remove_file(path);
        }
    }
}

fn close(mut listening: Listening, registry: &Registry) {
    // It is dropped right after; there is nothing to do about a failure.
    let _ = match &mut listening.socket {
        ListenSocket::Tcp(socket) => registry.deregister(socket),
        ListenSocket::Unix(socket) => registry.deregister(socket),
    };
}

/// Sockets for all addresses of `bind`; logs what fails, as Redis does, and gives up on what may not fail.
fn listen_tcp(
    bind: &[String],
    port: u16,
    backlog: i32,
    log: &mut dyn FnMut(&str),
) -> Result<Vec<TcpListener>, ListenError> {
    let mut listeners = Vec::new();
    for address in bind {
        let (address, optional) = match address.strip_prefix('-') {
            Some(rest) => (rest, true),
            None => (address.as_str(), false),
        };
        match listen_one(address, port, backlog) {
            Ok(listener) => listeners.push(listener),
            Err((step, error)) => {
                let reason = strerror(&error);
                log(&format!(
                    "Warning: Could not create server TCP listening socket {address}:{port}: {step}{reason}"
                ));
                let absent = error.kind() == io::ErrorKind::AddrNotAvailable;
                if !(absent && optional || system::lacks_protocol(&error)) {
                    return Err(ListenError);
                }
            }
        }
    }
    Ok(listeners)
}

fn listen_one(address: &str, port: u16, backlog: i32) -> Result<TcpListener, (&'static str, io::Error)> {
    let v6 = address.contains(':');
    let name = match address {
        "*" => "0.0.0.0",
        "::*" => "::",
        other => other,
    };
    let found = (name, port).to_socket_addrs().map_err(|e| ("", e))?;
    let address = found
        .into_iter()
        .find(|a| a.is_ipv6() == v6)
        .ok_or_else(|| ("", io::Error::new(io::ErrorKind::AddrNotAvailable, "Name or service not known")))?;
    let domain = if v6 { Domain::IPV6 } else { Domain::IPV4 };
    let socket = Socket::new(domain, Type::STREAM, Some(Protocol::TCP)).map_err(|e| ("socket: ", e))?;
    let set_up = || {
        if v6 {
            socket.set_only_v6(true)?;
        }
        system::reuse_address(&socket)?;
        socket.set_nonblocking(true)
    };
    set_up().map_err(|e| ("", e))?;
    socket.bind(&address.into()).map_err(|e| ("bind: ", e))?;
    socket.listen(backlog).map_err(|e| ("listen: ", e))?;
    Ok(TcpListener::from_std(socket.into()))
}

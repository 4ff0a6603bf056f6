//! Listening sockets: the client ports, the cluster bus port and the Unix socket. CONFIG SET can
//! change the client ports.

use crate::conf::{Settings, strerror};
use crate::log::Log;
use crate::net::{Stream, format_addr};
use crate::system::{self, UnixListener};
use mio::net::TcpListener;
use mio::{Interest, Registry, Token};
use socket2::{Domain, Protocol, Socket, Type};
use std::io;
use std::net::ToSocketAddrs;
use std::path::PathBuf;
use vitrine_node::config::Config;
use vitrine_node::host::{ClientPorts, ListenError, Listener, LogLevel};

/// Why a server cannot listen. The message is the one that redis-server logs before it exits.
#[derive(Debug, thiserror::Error)]
pub enum BindError {
    /// A TCP port cannot be opened. The log already has the reason.
    #[error("Failed listening on port {port} ({purpose}), aborting.")]
    Port {
        /// Its number.
        port: u16,
        /// `TCP`, `TLS` or `cluster`.
        purpose: &'static str,
    },
    /// The cluster bus would need a port above 65535.
    #[error(
        "Redis port number too high for cluster mode. Redis Cluster bus port is the port plus 10000 and must be \
         below 65536, or set with cluster-port."
    )]
    BusPortTooHigh,
    /// The Unix socket cannot be opened.
    #[error("Failed opening Unix socket: bind: {}", strerror(.0))]
    UnixSocket(io::Error),
    /// The configuration has neither a port nor a Unix socket.
    #[error("Configured to not listen anywhere, exiting.")]
    Nowhere,
}

/// A listening socket.
enum ListenSocket {
    Tcp(TcpListener),
    Unix(UnixListener),
}

struct ListenerEntry {
    socket: ListenSocket,
    kind: Listener,
    /// Whether this is `tls-port`. False for the bus, where `tls-cluster` is checked on each
    /// accept.
    tls: bool,
    /// Whether connections may be waiting. Events are edge-triggered, so this stays set until an
    /// accept would block.
    pending: bool,
}

/// Where a client port is bound.
#[derive(PartialEq)]
struct Binding {
    addresses: Vec<String>,
    port: u16,
}

/// An accepted connection.
pub struct Accepted {
    pub stream: Stream,
    pub listener: Listener,
    /// Whether it arrived on the TLS port.
    pub tls: bool,
    /// The remote address, in Redis's format.
    pub peer: String,
    /// The local address, in Redis's format.
    pub local: String,
}

/// All sockets that a server listens on.
pub struct Listeners {
    registry: Registry,
    /// The token of `sockets[i]` is `first_token + i`.
    first_token: usize,
    sockets: Vec<Option<ListenerEntry>>,
    /// The binding of `port`, or `None` if it is closed.
    plain: Option<Binding>,
    /// The binding of `tls-port`, or `None` if it is closed.
    tls: Option<Binding>,
    /// The Unix socket's configured name and resolved path.
    unix: Option<(String, PathBuf)>,
    log: Log,
}

impl Listeners {
    /// Opens the client ports, the bus port and the Unix socket.
    ///
    /// # Errors
    /// A socket cannot be opened, or none is configured.
    pub fn open(
        settings: &Settings,
        registry: Registry,
        first_token: usize,
        log: Log,
    ) -> Result<Listeners, BindError> {
        let config = &settings.config;
        let mut listeners =
            Listeners { registry, first_token, sockets: Vec::new(), plain: None, tls: None, unix: None, log };

        let failed = |port, purpose| BindError::Port { port, purpose };
        listeners.listen(config, ClientPorts::Plain).map_err(|_| failed(config.port, "TCP"))?;
        listeners.listen(config, ClientPorts::Tls).map_err(|_| failed(config.tls_port, "TLS"))?;

        if config.cluster_enabled {
            let bus = u16::try_from(config.bus_port_with_tls()).map_err(|_| BindError::BusPortTooHigh)?;
            listeners.open_port(config, bus, Listener::Bus, false).map_err(|_| failed(bus, "cluster"))?;
        }

        if let Some(name) = &config.unixsocket {
            let path = settings.dir.join(name);
            let socket = system::listen_unix(&path, config.unixsocketperm).map_err(BindError::UnixSocket)?;
            listeners
                .add(ListenSocket::Unix(socket), Listener::Unix, false)
                .map_err(BindError::UnixSocket)?;
            listeners.unix = Some((name.clone(), path));
        }

        if listeners.sockets.is_empty() {
            return Err(BindError::Nowhere);
        }
        Ok(listeners)
    }

    /// Rebinds those of `ports` whose addresses or port number have changed in `config`.
    ///
    /// # Errors
    /// Fails if a port cannot be opened, and logs the reason.
    pub fn listen(&mut self, config: &Config, ports: ClientPorts) -> Result<(), ListenError> {
        for (tls, port) in [(false, config.port), (true, config.tls_port)] {
            let only_other_port = if tls { ClientPorts::Plain } else { ClientPorts::Tls };
            if ports == only_other_port {
                continue;
            }
            let wanted = (port != 0).then(|| Binding { addresses: config.bind.clone(), port });
            if wanted == *self.binding_mut(tls) {
                continue;
            }

            self.close_port(tls);
            if port != 0 {
                self.open_port(config, port, Listener::Client, tls)?;
            }
            *self.binding_mut(tls) = wanted;
        }
        Ok(())
    }

    fn binding_mut(&mut self, tls: bool) -> &mut Option<Binding> {
        if tls { &mut self.tls } else { &mut self.plain }
    }

    fn close_port(&mut self, tls: bool) {
        *self.binding_mut(tls) = None;
        for socket in &mut self.sockets {
            if let Some(entry) = socket.take_if(|s| s.kind == Listener::Client && s.tls == tls) {
                close(entry, &self.registry);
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
        self.sockets[index] = Some(ListenerEntry { socket, kind, tls, pending: false });
        Ok(())
    }

    /// Records a listening socket's readiness event.
    pub fn mark_pending(&mut self, token: Token) {
        if let Some(Some(entry)) = self.sockets.get_mut(token.0 - self.first_token) {
            entry.pending = true;
        }
    }

    /// The number of slots, including empty ones. [`Listeners::accept`] takes an index below it.
    pub fn len(&self) -> usize {
        self.sockets.len()
    }

    /// Whether there may be connections to accept.
    pub fn pending(&self) -> bool {
        self.sockets.iter().flatten().any(|entry| entry.pending)
    }

    /// Accepts a socket's next connection, if any. After an error the socket stays pending, so the
    /// event loop retries.
    pub fn accept(&mut self, index: usize) -> Option<Accepted> {
        let entry = self.sockets.get_mut(index)?.as_mut().filter(|entry| entry.pending)?;
        loop {
            let accepted = match &entry.socket {
                ListenSocket::Tcp(socket) => socket.accept().map(|(stream, peer)| {
                    let local = stream.local_addr().map(format_addr).unwrap_or_default();
                    (Stream::Tcp(stream), format_addr(peer), local)
                }),
                ListenSocket::Unix(socket) => socket.accept().map(|(stream, _)| {
                    let name = self.unix.as_ref().map_or("", |(name, _)| name);
                    (Stream::Unix(stream), format!("{name}:0"), format!("{name}:0"))
                }),
            };

            match accepted {
                Ok((stream, peer, local)) => {
                    return Some(Accepted { stream, listener: entry.kind, tls: entry.tls, peer, local });
                }
                Err(e) if e.kind() == io::ErrorKind::WouldBlock => {
                    entry.pending = false;
                    return None;
                }
                // The client has already disconnected. Unix reports an abort, and Windows a reset.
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

    /// Closes all sockets, and removes the Unix socket's file.
    pub fn shut_down(&mut self) {
        for entry in self.sockets.drain(..).flatten() {
            close(entry, &self.registry);
        }
        if let Some((_, path)) = self.unix.take() {
            // It may be gone already.
            let _ = std::fs::remove_file(path);
        }
    }
}

fn close(mut entry: ListenerEntry, registry: &Registry) {
    // A failure is harmless, because the socket is about to be closed.
    let _ = match &mut entry.socket {
        ListenSocket::Tcp(socket) => registry.deregister(socket),
        ListenSocket::Unix(socket) => registry.deregister(socket),
    };
}

/// Opens a socket for each address in `bind`. As in Redis, every failure is logged, but two are not
/// fatal: an unavailable address with the prefix `-`, and an unsupported protocol.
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
                let unavailable = error.kind() == io::ErrorKind::AddrNotAvailable;
                if !(unavailable && optional || system::lacks_protocol(&error)) {
                    return Err(ListenError);
                }
            }
        }
    }
    Ok(listeners)
}

/// Listens on one address. An error includes the failed step, as a prefix for the log message.
fn listen_one(address: &str, port: u16, backlog: i32) -> Result<TcpListener, (&'static str, io::Error)> {
    let v6 = address.contains(':');
    let name = match address {
        "*" => "0.0.0.0",
        "::*" => "::",
        other => other,
    };
    let resolved = (name, port).to_socket_addrs().map_err(|e| ("", e))?;
    let address = resolved
        .into_iter()
        .find(|a| a.is_ipv6() == v6)
        .ok_or_else(|| ("", io::Error::new(io::ErrorKind::AddrNotAvailable, "Name or service not known")))?;

    let domain = if v6 { Domain::IPV6 } else { Domain::IPV4 };
    let socket = Socket::new(domain, Type::STREAM, Some(Protocol::TCP)).map_err(|e| ("socket: ", e))?;
    let set_options = || {
        if v6 {
            socket.set_only_v6(true)?;
        }
        system::reuse_address(&socket)?;
        socket.set_nonblocking(true)
    };
    set_options().map_err(|e| ("", e))?;

    socket.bind(&address.into()).map_err(|e| ("bind: ", e))?;
    socket.listen(backlog).map_err(|e| ("listen: ", e))?;
    Ok(TcpListener::from_std(socket.into()))
}

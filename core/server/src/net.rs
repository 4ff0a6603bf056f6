//! Connections with their queue of output.

use crate::system::{self, UnixStream};
use crate::tls::TlsStream;
use mio::net::TcpStream;
use mio::{Interest, Registry, Token, event::Source};
use socket2::{Domain, Protocol, SockRef, Socket, TcpKeepalive, Type};
use std::collections::VecDeque;
use std::io::{self, IoSlice, Read, Write};
use std::net::{IpAddr, SocketAddr, ToSocketAddrs};
use std::time::Duration;
use vitrine_node::host::{ConnId, Input, NetError};

/// How many pieces of output one system call takes.
const PIECES_MAX: usize = 64;

/// Address and port in Redis's notation: an IPv6 address has brackets (`formatAddr`, anet.c 7.0.15).
pub fn notation(address: SocketAddr) -> String {
    let (ip, port) = (address.ip(), address.port());
    if ip.is_ipv6() { format!("[{ip}]:{port}") } else { format!("{ip}:{port}") }
}

/// A stream of any kind.
pub enum Stream {
    Tcp(TcpStream),
    Tls(Box<TlsStream>),
    Unix(UnixStream),
}

impl Stream {
    /// The socket, if it is one of TCP.
    fn tcp(&self) -> Option<&TcpStream> {
        match self {
            Stream::Tcp(s) => Some(s),
            Stream::Tls(s) => Some(s.socket()),
            Stream::Unix(_) => None,
        }
    }

    /// What the poll watches.
    fn source(&mut self) -> &mut dyn Source {
        match self {
            Stream::Tcp(s) => s,
            Stream::Tls(s) => s.socket_mut(),
            Stream::Unix(s) => s,
        }
    }

    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        match self {
            Stream::Tcp(s) => s.read(buffer),
            Stream::Tls(s) => s.read(buffer),
            Stream::Unix(s) => s.read(buffer),
        }
    }

    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        match self {
            Stream::Tcp(s) => s.write(bytes),
            Stream::Tls(s) => s.write_vectored(&[IoSlice::new(bytes)]),
            Stream::Unix(s) => s.write(bytes),
        }
    }

    fn write_vectored(&mut self, slices: &[IoSlice<'_>]) -> io::Result<usize> {
        match self {
            Stream::Tcp(s) => s.write_vectored(slices),
            Stream::Tls(s) => s.write_vectored(slices),
            Stream::Unix(s) => s.write_vectored(slices),
        }
    }

    /// Sends what the stream itself holds back: only TLS does.
    fn flush(&mut self) -> io::Result<()> {
        match self {
            Stream::Tls(s) => s.flush(),
            Stream::Tcp(_) | Stream::Unix(_) => Ok(()),
        }
    }
}

/// One connection.
pub struct Conn {
    pub id: ConnId,
    stream: Stream,
    /// It is not established yet: an outgoing connection, or one whose TLS handshake goes on.
    pub connecting: bool,
    /// What the node is told of an accepted connection once its TLS handshake is complete.
    pub greeting: Option<Input>,
    /// Whether the node wants bytes.
    pub wanted: bool,
    /// Whether there may be bytes that no event will announce again: events are edges here.
    pub readable: bool,
    /// Whether an event said that the other end sends no more. It may stand behind bytes that came with it, and is not announced again.
    pub ended: bool,
    /// Close once the output is out.
    pub closing: bool,
    /// Whether it is on the list of those with fresh output.
    pub dirty: bool,
    /// Whether an event is wanted when there is room to write.
    armed: bool,
    output: VecDeque<Vec<u8>>,
    /// How much of the first piece has gone out.
    output_at: usize,
}

/// What a read gave.
pub enum ReadOutcome {
    /// So many bytes; there may be more.
    More(usize),
    /// So many bytes, and no more for now.
    Last(usize),
    /// No bytes for now.
    Nothing,
    /// The connection ended.
    Ended(NetError),
}

/// What writing came to.
pub struct WriteOutcome {
    /// How many bytes went out.
    pub bytes: usize,
    /// Whether output is left.
    pub blocked: bool,
    /// The connection ended.
    pub ended: Option<NetError>,
}

impl Conn {
    pub fn new(id: ConnId, stream: Stream, connecting: bool) -> Conn {
        Conn {
            id,
            stream,
            connecting,
            greeting: None,
            wanted: true,
            readable: false,
            ended: false,
            closing: false,
            dirty: false,
            armed: connecting,
            output: VecDeque::new(),
            output_at: 0,
        }
    }

    pub fn register(&mut self, registry: &Registry, token: Token) -> io::Result<()> {
        let interest = if self.armed { Interest::READABLE | Interest::WRITABLE } else { Interest::READABLE };
        registry.register(self.stream.source(), token, interest)
    }

    /// Takes leave of a connection, which is closed right after.
    pub fn end(&mut self, registry: &Registry) {
        if let Stream::Tls(stream) = &mut self.stream {
            stream.say_end();
        }
        // There is nothing to do about a failure.
        let _ = registry.deregister(self.stream.source());
    }

    /// Asks for an event when there is room to write, or no longer.
    pub fn arm(&mut self, registry: &Registry, token: Token, armed: bool) {
        if self.armed == armed {
            return;
        }
        self.armed = armed;
        let interest = if armed { Interest::READABLE | Interest::WRITABLE } else { Interest::READABLE };
        let _ = registry.reregister(self.stream.source(), token, interest);
    }

    /// Whether the connect that was begun has succeeded, with the handshake of TLS: this end's address, or why not; `None` while it is
    /// under way.
    pub fn connected(&mut self) -> Option<Result<String, NetError>> {
        let Some(stream) = self.stream.tcp() else { return Some(Ok(String::new())) };
        match stream.take_error() {
            Ok(None) => {}
            Ok(Some(e)) | Err(e) => return Some(Err(net_error(&e))),
        }
        let local = match stream.peer_addr() {
            Ok(_) => stream.local_addr().map(notation).map_err(|e| net_error(&e)),
            Err(e) if e.kind() == io::ErrorKind::NotConnected => return None,
            Err(e) => return Some(Err(net_error(&e))),
        };
        if let Stream::Tls(stream) = &mut self.stream {
            match stream.shake_hands() {
                Ok(true) => {}
                Ok(false) => return None,
                Err(e) => return Some(Err(net_error(&e))),
            }
        }
        Some(local)
    }

    /// Whether the handshake of TLS has sent all it has, and waits for the other end.
    pub fn waits_for_handshake(&self) -> bool {
        matches!(&self.stream, Stream::Tls(s) if !s.has_unsent())
    }

    /// What went wrong with TLS on this connection, if something did.
    pub fn tls_error(&self) -> Option<String> {
        match &self.stream {
            Stream::Tls(stream) => stream.error().map(ToString::to_string),
            Stream::Tcp(_) | Stream::Unix(_) => None,
        }
    }

    /// Options of an established TCP connection.
    pub fn tune(&self, keepalive_s: i32) {
        let Some(stream) = self.stream.tcp() else { return };
        let _ = stream.set_nodelay(true);
        if keepalive_s > 0 {
            let every = Duration::from_secs((keepalive_s as u64 / 3).max(1));
            let options =
                TcpKeepalive::new().with_time(Duration::from_secs(keepalive_s as u64)).with_interval(every);
            let _ = SockRef::from(stream).set_tcp_keepalive(&options.with_retries(3));
        }
    }

    pub fn read(&mut self, buffer: &mut [u8]) -> ReadOutcome {
        loop {
            return match self.stream.read(buffer) {
                Ok(0) => ReadOutcome::Ended(NetError::Eof),
                // A read that does not fill the buffer has emptied the socket: the next bytes raise a new event. With TLS it may also have
                // met the end.
                Ok(n) if n < buffer.len() && !self.ended && !matches!(self.stream, Stream::Tls(_)) => {
                    if let Stream::Tcp(stream) = &self.stream {
                        system::watch_again(stream);
                    }
                    ReadOutcome::Last(n)
                }
                Ok(n) => ReadOutcome::More(n),
                Err(e) if e.kind() == io::ErrorKind::Interrupted => continue,
                Err(e) if e.kind() == io::ErrorKind::WouldBlock => ReadOutcome::Nothing,
                Err(e) => ReadOutcome::Ended(net_error(&e)),
            };
        }
    }

    pub fn queue(&mut self, bytes: Vec<u8>) {
        if !bytes.is_empty() {
            self.output.push_back(bytes);
        }
    }

    pub fn has_output(&self) -> bool {
        !self.output.is_empty() || matches!(&self.stream, Stream::Tls(stream) if stream.has_unsent())
    }

    /// Writes as much as the socket takes.
    pub fn flush(&mut self) -> WriteOutcome {
        let mut bytes = 0;
        while let Some(first) = self.output.front() {
            let head = &first[self.output_at..];
            let wrote = if self.output.len() == 1 {
                self.stream.write(head)
            } else {
                let mut slices = [IoSlice::new(&[]); PIECES_MAX];
                slices[0] = IoSlice::new(head);
                let rest = self.output.iter().skip(1);
                let mut count = 1;
                for (slot, piece) in slices[1..].iter_mut().zip(rest) {
                    *slot = IoSlice::new(piece);
                    count += 1;
                }
                self.stream.write_vectored(&slices[..count])
            };
            match wrote {
                Ok(0) => return WriteOutcome { bytes, blocked: true, ended: Some(NetError::Reset) },
                Ok(n) => {
                    bytes += n;
                    self.advance(n);
                }
                Err(e) if e.kind() == io::ErrorKind::Interrupted => {}
                Err(e) if e.kind() == io::ErrorKind::WouldBlock => {
                    return WriteOutcome { bytes, blocked: true, ended: None };
                }
                Err(e) => return WriteOutcome { bytes, blocked: true, ended: Some(net_error(&e)) },
            }
        }
        match self.stream.flush() {
            Ok(()) => WriteOutcome { bytes, blocked: false, ended: None },
            Err(e) if matches!(e.kind(), io::ErrorKind::WouldBlock | io::ErrorKind::Interrupted) => {
                WriteOutcome { bytes, blocked: true, ended: None }
            }
            Err(e) => WriteOutcome { bytes, blocked: true, ended: Some(net_error(&e)) },
        }
    }

    fn advance(&mut self, mut n: usize) {
        while let Some(first) = self.output.front() {
            let left = first.len() - self.output_at;
            if n < left {
                self.output_at += n;
                return;
            }
            n -= left;
            self.output.pop_front();
            self.output_at = 0;
        }
    }
}

/// Begins a connection to a name or an address, from `source` if one is configured.
pub fn connect(host: &str, port: u16, source: Option<&str>) -> Result<TcpStream, NetError> {
    let address = match host.parse::<IpAddr>() {
        Ok(ip) => SocketAddr::new(ip, port),
        Err(_) => (host, port)
            .to_socket_addrs()
            .ok()
            .and_then(|mut found| found.next())
            .ok_or(NetError::Unreachable)?,
    };
    let begin = || -> io::Result<TcpStream> {
        let domain = if address.is_ipv6() { Domain::IPV6 } else { Domain::IPV4 };
        let socket = Socket::new(domain, Type::STREAM, Some(Protocol::TCP))?;
        socket.set_nonblocking(true)?;
        if let Some(ip) = source.and_then(|s| s.parse::<IpAddr>().ok())
            && ip.is_ipv6() == address.is_ipv6()
        {
            system::reuse_address(&socket)?;
            socket.bind(&SocketAddr::new(ip, 0).into())?;
        }
        match socket.connect(&address.into()) {
            Err(e) if system::is_connecting(&e) => {}
            other => other?,
        }
        Ok(TcpStream::from_std(socket.into()))
    };
    begin().map_err(|e| net_error(&e))
}

fn net_error(error: &io::Error) -> NetError {
    match error.kind() {
        io::ErrorKind::ConnectionRefused => NetError::Refused,
        io::ErrorKind::TimedOut => NetError::TimedOut,
        io::ErrorKind::HostUnreachable | io::ErrorKind::NetworkUnreachable => NetError::Unreachable,
        _ => NetError::Reset,
    }
}

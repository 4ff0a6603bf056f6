//! The event loop, which connects one node to its sockets, disk and clock.
//!
//! A *turn* is one iteration of the loop. It waits for events, accepts connections, and passes the
//! bytes of every ready socket to the node. Then it executes the node's outputs, and writes each
//! client's replies with one system call. Redis uses the same order (`beforeSleep` writes replies
//! after all reads). So a pipeline or many concurrent clients cost few system calls, and share one
//! fsync under `appendfsync always`.
//!
//! mio's events are edge-triggered, so a socket that one turn did not drain stays in `ready`. An
//! established connection is registered for writable events only while its send buffer is full.
//!
//! The node learns of a TLS connection only after the handshake. Until then it is `connecting`.

use crate::clock::Clock;
use crate::conf::{Settings, strerror};
use crate::disk::{Disk, WorkingDir};
use crate::listen::{Accepted, BindError, Listeners};
use crate::log::Log;
use crate::net::{Conn, ReadOutcome, Stream, connect};
use crate::sentinel::NativeSentinelHost;
use crate::side;
use crate::system::{self, Signals, supervise};
use crate::tls::{self, Tls};
use mio::event::Event;
use mio::{Events, Poll, Token, Waker};
use std::cell::RefCell;
use std::collections::{HashMap, VecDeque};
use std::hash::{BuildHasherDefault, Hasher};
use std::io;
use std::rc::Rc;
use std::sync::Arc;
use std::sync::mpsc::{Receiver, Sender, channel};
use std::time::Duration;
use vitrine_node::config::Config;
use vitrine_node::event::Event as NodeEvent;
use vitrine_node::host::{
    ClientPorts, ConnId, HostSettings, Input, ListenError, Listener, LogLevel, NetError, Output, TlsLoader,
};
use vitrine_node::node::{Node, NodeOptions};

const WAKER: Token = Token(0);
/// Tokens of the signal pipes.
const SIGNALS: [Token; 2] = [Token(1), Token(2)];
/// Listening sockets use the tokens from here up to [`FIRST_CONN_TOKEN`].
const FIRST_LISTENER_TOKEN: usize = 16;
/// A connection's token is this plus its slot.
const FIRST_CONN_TOKEN: usize = 1024;

/// The size of the read buffer. `PROTO_IOBUF_LEN` (server.h 7.0.15) is 16 KiB, but a larger buffer
/// costs nothing here, because all connections share it.
const READ_LEN: usize = 64 << 10;
/// The maximum bytes read from one connection per turn, so that it cannot starve the others.
const READ_TURN_MAX: usize = 1 << 20;
/// The maximum accepts per socket and turn (`MAX_ACCEPTS_PER_CALL`, networking.c 7.0.15).
const ACCEPTS_MAX: usize = 1000;
/// The maximum rounds in [`Server::process_outputs`], so that it cannot starve the sockets.
const ROUNDS_MAX: usize = 4;
/// How long the loop sleeps when nothing is due.
const SLEEP_MAX: Duration = Duration::from_secs(1);
/// The delay before retrying a failed accept, for example when file descriptors ran out.
const ACCEPT_RETRY: Duration = Duration::from_millis(100);

/// How long a client may take for its TLS handshake.
const HANDSHAKE_TIMEOUT: Duration = Duration::from_secs(30);

/// A shutdown request from a [`StopHandle`].
struct StopRequest {
    signal: &'static str,
    /// Whether to skip waiting for replicas.
    immediate: bool,
}

/// Stops a server from another thread, as SIGTERM would.
#[derive(Clone)]
pub struct StopHandle {
    sender: Sender<StopRequest>,
    waker: Arc<Waker>,
}

impl StopHandle {
    /// Asks the server to shut down.
    pub fn stop(&self) {
        self.signal("SIGTERM");
    }

    /// Asks the server to shut down without waiting for replicas. Use it when the OS will kill the
    /// process in a few seconds.
    pub fn stop_now(&self) {
        self.send(StopRequest { signal: "SIGTERM", immediate: true });
    }

    /// Acts as if the process had received the named signal.
    pub(crate) fn signal(&self, name: &'static str) {
        self.send(StopRequest { signal: name, immediate: false });
    }

    fn send(&self, stop: StopRequest) {
        // Errors mean that the event loop has already exited.
        let _ = self.sender.send(stop);
        let _ = self.waker.wake();
    }
}

/// A fast hasher for connection IDs. They are distinct counters, so one multiplication is enough.
#[derive(Default)]
struct IdHasher(u64);

impl Hasher for IdHasher {
    fn finish(&self) -> u64 {
        self.0
    }
    fn write(&mut self, bytes: &[u8]) {
        for &b in bytes {
            self.write_u64(b as u64);
        }
    }
    fn write_u64(&mut self, n: u64) {
        self.0 = (self.0 ^ n).wrapping_mul(0x9e37_79b9_7f4a_7c15).rotate_left(26);
    }
}

/// When to close an accepted connection if its TLS handshake has not completed.
struct HandshakeDeadline {
    id: ConnId,
    /// In monotonic microseconds.
    due_us: u64,
}

/// A node with its event loop, sockets and files.
pub struct Server {
    clock: Clock,
    node: Node,
    log: Log,
    poll: Poll,
    disk: Disk,
    listeners: Rc<RefCell<Listeners>>,
    /// Open connections. An index into this list is called a slot. Slots are reused, IDs are not.
    conns: Vec<Option<Conn>>,
    free_slots: Vec<usize>,
    /// Maps a connection's ID to its slot.
    slots: HashMap<u64, usize, BuildHasherDefault<IdHasher>>,
    next_conn: u64,
    read_buffer: Vec<u8>,
    /// Slots that may have more to read.
    ready: Vec<usize>,
    /// Slots with output to flush.
    dirty: Vec<usize>,
    /// I/O results that have not been passed to the node yet.
    inputs: VecDeque<Input>,
    signals: Signals,
    stop: StopHandle,
    /// Requests from [`StopHandle`]s.
    stop_requests: Receiver<StopRequest>,
    exit_code: Option<i32>,
    /// The certificates, if the configuration needs them.
    tls: Rc<RefCell<Option<Tls>>>,
    /// Earliest first. An entry stays until it is due, even if its handshake has completed.
    handshakes: VecDeque<HandshakeDeadline>,
}

/// Why a server cannot start. The message is the one that redis-server logs before it exits with code 1.
#[derive(Debug, thiserror::Error)]
pub enum StartError {
    /// The system refuses the event loop or a thread.
    #[error("{}", strerror(.0))]
    System(#[from] io::Error),
    /// The system has no random numbers for the node's seed.
    #[error("{0}")]
    NoEntropy(getrandom::Error),
    /// TLS cannot be configured. The log already has the reason.
    #[error("Failed to configure TLS. Check logs for more info.")]
    Tls,
    /// A socket cannot be opened.
    #[error(transparent)]
    Bind(#[from] BindError),
    /// The node refuses to start.
    #[error("{reason}")]
    NodeRefused {
        /// The engine's message.
        reason: String,
    },
}

impl Server {
    /// Starts a node: binds its ports and begins to load its files.
    ///
    /// # Errors
    /// The node rejects its configuration, or the system refuses a resource.
    pub fn new(settings: Settings, log: Log) -> Result<Server, StartError> {
        let clock = Clock::new();
        let poll = Poll::new()?;
        let waker = Arc::new(Waker::new(poll.registry(), WAKER)?);
        let (sender, stop_requests) = channel();
        let stop = StopHandle { sender, waker: waker.clone() };

        let dir = WorkingDir::new(settings.dir.clone());
        let wake = move || {
            // If the event loop has exited, it no longer needs the result.
            let _ = waker.wake();
        };
        let mut disk = Disk::new(dir.clone(), wake.clone())?;
        disk.set_text_files(settings.conf_path.iter().chain([&settings.config.aclfile]).cloned().collect());

        log.set_role(settings.config.replicaof.is_some());
        let tls = Rc::new(RefCell::new(None));
        let loader = tls_loader(&tls, &dir, &log);
        if tls::is_enabled(&settings.config)
            && let Err(reason) = loader.load(&settings.config)
        {
            log.line(LogLevel::Warning, &reason);
            return Err(StartError::Tls);
        }

        let registry = poll.registry().try_clone()?;
        let listeners = Listeners::open(&settings, registry, FIRST_LISTENER_TOKEN, log.clone())?;
        let listeners = Rc::new(RefCell::new(listeners));

        let options = node_options(&settings)?;
        let node = match settings.config.sentinel {
            Some(_) => Node::new_sentinel(
                clock.now(),
                options,
                Rc::new(NativeSentinelHost::new(&settings)),
                Some(loader),
            ),
            None => Node::new_with_tls(clock.now(), options, loader),
        };
        let mut node = node.map_err(|reason| StartError::NodeRefused { reason })?;
        node.set_working_dir(settings.config.dir.clone());
        node.set_stopwatch(clock.stopwatch());
        node.set_side_thread(side::start(wake)?);
        node.set_host_settings(Rc::new(HostResources { listeners: Rc::clone(&listeners), dir }));
        node.set_host_memory(Rc::new(crate::allocator::ProcessMemory));
        // Unlike a simulated node, this one enforces `protected-mode` by default.
        node.guard();
        node.tell_masters_the_version();

        Ok(Server {
            clock,
            node,
            log,
            poll,
            disk,
            listeners,
            conns: Vec::new(),
            free_slots: Vec::new(),
            slots: HashMap::default(),
            next_conn: 0,
            read_buffer: vec![0; READ_LEN],
            ready: Vec::new(),
            dirty: Vec::new(),
            inputs: VecDeque::new(),
            signals: Signals::default(),
            stop,
            stop_requests,
            exit_code: None,
            tls,
            handshakes: VecDeque::new(),
        })
    }

    /// Returns a handle that stops the server from another thread.
    pub fn stop_handle(&self) -> StopHandle {
        self.stop.clone()
    }

    /// Shuts down on SIGTERM and SIGINT, or on Windows on Ctrl+C and when the console closes. The
    /// handlers are process-wide, so tests should use [`Server::stop_handle`] instead.
    ///
    /// # Errors
    /// Fails if the handlers cannot be installed.
    pub fn handle_signals(&mut self) -> io::Result<()> {
        self.signals.watch(self.poll.registry(), SIGNALS, &self.stop)
    }

    /// Runs until the node exits, and returns its exit code.
    pub fn run(&mut self) -> i32 {
        let mut events = Events::with_capacity(1024);
        self.process_outputs();

        while self.exit_code.is_none() {
            if let Err(error) = self.poll.poll(&mut events, self.timeout()) {
                if error.kind() == io::ErrorKind::Interrupted {
                    continue;
                }
                self.log.line(LogLevel::Warning, &format!("Event loop: {}", strerror(&error)));
                return 1;
            }
            self.handle_events(&events);
            self.turn(&mut events);
        }

        self.shut_down();
        self.exit_code.unwrap_or(0)
    }

    /// Returns how long the next poll may block.
    fn timeout(&self) -> Option<Duration> {
        if !self.inputs.is_empty() || self.ready.iter().any(|&slot| self.accepts_input(slot)) {
            return Some(Duration::ZERO);
        }

        let mut sleep = SLEEP_MAX;
        if let Some(due) = self.node.poll_timeout() {
            sleep = sleep.min(Duration::from_micros(due.saturating_sub(self.clock.now().mono_us)));
        }
        if self.listeners.borrow().pending() {
            sleep = sleep.min(ACCEPT_RETRY);
        }
        Some(sleep)
    }

    /// Dispatches events. Readable sockets are only queued, in event order, for the turn to read.
    fn handle_events(&mut self, events: &Events) {
        for event in events {
            match event.token() {
                WAKER => self.on_wake(),
                token if SIGNALS.contains(&token) => {
                    if let Some(signal) = self.signals.take(token) {
                        self.node.handle(self.clock.now(), Input::Terminate { signal });
                    }
                }
                token if token.0 < FIRST_CONN_TOKEN => self.listeners.borrow_mut().mark_pending(token),
                Token(token) => self.on_conn_event(token - FIRST_CONN_TOKEN, event),
            }
        }
    }

    fn on_conn_event(&mut self, slot: usize, event: &Event) {
        // A TLS handshake also advances on readable events.
        let connecting = matches!(self.conns.get(slot), Some(Some(conn)) if conn.connecting);
        if event.is_writable() || event.is_error() || connecting {
            self.on_writable(slot);
        }

        if (event.is_readable() || event.is_read_closed())
            && let Some(Some(conn)) = self.conns.get_mut(slot)
            && !conn.connecting
        {
            conn.read_closed |= event.is_read_closed();
            if !conn.readable {
                conn.readable = true;
                self.ready.push(slot);
            }
        }
    }

    fn turn(&mut self, events: &mut Events) {
        self.expire_handshakes();
        self.accept_all();

        let had_input = !self.ready.is_empty();
        // While the node is blocked on the disk, input stays in the kernel, as it does while Redis
        // is in fsync().
        for slot in std::mem::take(&mut self.ready) {
            if self.accepts_input(slot) {
                self.read(slot);
            } else {
                self.ready.push(slot);
            }
        }
        if system::WATCHES_FROM_NEXT_POLL && had_input {
            self.rearm_before_replies(events);
        }

        let now = self.clock.now();
        if self.node.poll_timeout().is_some_and(|due| due <= now.mono_us) {
            // Send replies first, so that clients can read them during the node's background work.
            self.process_outputs();
            if self.exit_code.is_some() {
                return;
            }
            self.node.handle(self.clock.now(), Input::Wake);
        }
        self.process_outputs();
    }

    /// Polls to re-arm the sockets that were just read, before their clients get replies. Otherwise
    /// such a client's next command would be reported after later commands of other clients.
    fn rearm_before_replies(&mut self, events: &mut Events) {
        // The main loop's poll will hit the same error and report it.
        if self.poll.poll(events, Some(Duration::ZERO)).is_ok() {
            self.handle_events(events);
            self.accept_all();
        }
    }

    /// Passes disk results and shutdown requests from other threads to the node.
    fn on_wake(&mut self) {
        while let Some((op, result)) = self.disk.finished() {
            self.node.handle(self.clock.now(), Input::Disk { op, result });
        }

        while let Ok(StopRequest { signal, immediate }) = self.stop_requests.try_recv() {
            if immediate {
                self.node.hurry_shutdown();
            }
            self.node.handle(self.clock.now(), Input::Terminate { signal });
        }
    }

    fn accept_all(&mut self) {
        let listeners_len = self.listeners.borrow().len();
        for index in 0..listeners_len {
            self.accept(index);
        }
    }

    fn accept(&mut self, index: usize) {
        for _ in 0..ACCEPTS_MAX {
            // Do not hold this borrow while the node runs, because it may rebind the listeners.
            let accepted = self.listeners.borrow_mut().accept(index);
            let Some(Accepted { stream, listener, tls, peer, local }) = accepted else { return };

            let config = self.node.config();
            let speaks_tls = tls || listener == Listener::Bus && config.tls_cluster;
            let keepalive_s = if listener == Listener::Bus { 0 } else { config.tcp_keepalive };
            self.next_conn += 1;
            let id = ConnId(self.next_conn);
            let input = Input::Accepted { conn: id, listener, peer, local };

            let stream = match stream {
                Stream::Tcp(stream) if speaks_tls => {
                    let tls = self.tls.borrow();
                    let tls_stream =
                        tls.as_ref().and_then(|t| t.accept(stream, listener == Listener::Bus).ok());
                    let Some(stream) = tls_stream else { continue };
                    Stream::Tls(Box::new(stream))
                }
                stream => stream,
            };

            let mut conn = Conn::new(id, stream, speaks_tls);
            conn.set_tcp_options(keepalive_s);
            if speaks_tls {
                conn.deferred_accept = Some(input);
                if self.add_conn(conn).is_ok() {
                    let due_us = self.clock.now().mono_us + HANDSHAKE_TIMEOUT.as_micros() as u64;
                    self.handshakes.push_back(HandshakeDeadline { id, due_us });
                }
            } else if self.add_conn(conn).is_ok() {
                self.node.handle(self.clock.now(), input);
            }
        }
    }

    fn add_conn(&mut self, mut conn: Conn) -> io::Result<()> {
        let slot = self.free_slots.pop().unwrap_or(self.conns.len());
        if let Err(error) = conn.register(self.poll.registry(), Token(FIRST_CONN_TOKEN + slot)) {
            self.free_slots.push(slot);
            return Err(error);
        }

        if slot == self.conns.len() {
            self.conns.push(None);
        }
        self.slots.insert(conn.id.0, slot);
        self.conns[slot] = Some(conn);
        Ok(())
    }

    fn remove_conn(&mut self, slot: usize) {
        if let Some(mut conn) = self.conns[slot].take() {
            conn.shut_down(self.poll.registry());
            self.slots.remove(&conn.id.0);
            self.free_slots.push(slot);
        }
    }

    /// Removes a connection that failed or that the peer closed, and queues `Input::Closed`.
    fn on_disconnect(&mut self, slot: usize, error: NetError) {
        let Some(Some(conn)) = self.conns.get(slot) else { return };

        if let Some(reason) = conn.tls_error() {
            let (level, what) = match &conn.deferred_accept {
                Some(Input::Accepted { listener: Listener::Bus, .. }) => {
                    (LogLevel::Verbose, "Error accepting cluster node connection")
                }
                Some(_) => (LogLevel::Warning, "Error accepting a client connection"),
                // A cluster node retries ten times a second, so warnings would flood its log.
                None if conn.id.is_outgoing() && !self.node.config().cluster_enabled => {
                    (LogLevel::Warning, "TLS error on a connection to another server")
                }
                None => (LogLevel::Verbose, "TLS error"),
            };
            self.log.line(level, &format!("{what}: {reason}"));
        }

        // After `Output::Close`, the node expects no more input for this connection.
        if !conn.closing {
            self.inputs.push_back(Input::Closed { conn: conn.id, error });
        }
        self.remove_conn(slot);
    }

    /// Advances a connection that is still connecting. Schedules a flush once it is established.
    fn on_writable(&mut self, slot: usize) {
        let keepalive_s = self.node.config().tcp_keepalive;
        let Some(Some(conn)) = self.conns.get_mut(slot) else { return };

        if conn.connecting {
            match conn.poll_connect() {
                None => {
                    // Drop write interest while waiting for the peer. Windows reports the socket as
                    // writable again after each read that would block, so the loop would spin.
                    let write_interest = !conn.waits_for_handshake();
                    conn.set_write_interest(
                        self.poll.registry(),
                        Token(FIRST_CONN_TOKEN + slot),
                        write_interest,
                    );
                    return;
                }
                Some(Ok(local)) => {
                    conn.connecting = false;
                    let input = match conn.deferred_accept.take() {
                        Some(accepted) => accepted,
                        None => {
                            conn.set_tcp_options(keepalive_s);
                            Input::Connected { conn: conn.id, local }
                        }
                    };

                    // Data that arrived with the end of the TLS handshake raises no new event.
                    conn.readable = true;
                    self.ready.push(slot);
                    self.node.handle(self.clock.now(), input);
                }
                Some(Err(error)) => {
                    self.on_disconnect(slot, error);
                    return;
                }
            }
        }

        self.mark_dirty(slot);
    }

    fn expire_handshakes(&mut self) {
        let now_us = self.clock.now().mono_us;
        while let Some(&HandshakeDeadline { id, due_us }) = self.handshakes.front()
            && due_us <= now_us
        {
            self.handshakes.pop_front();
            if let Some(&slot) = self.slots.get(&id.0)
                && matches!(&self.conns[slot], Some(conn) if conn.connecting)
            {
                self.remove_conn(slot);
            }
        }
    }

    fn mark_dirty(&mut self, slot: usize) {
        if let Some(Some(conn)) = self.conns.get_mut(slot)
            && !conn.dirty
        {
            conn.dirty = true;
            self.dirty.push(slot);
        }
    }

    /// Whether the node would process this connection's input now. True for an empty slot, so that
    /// the next turn drops it from `ready`.
    fn accepts_input(&self, slot: usize) -> bool {
        let conn = self.conns.get(slot).and_then(Option::as_ref);
        conn.is_none_or(|conn| self.node.takes_from(conn.id))
    }

    fn read(&mut self, slot: usize) {
        let mut total = 0;
        loop {
            let Some(Some(conn)) = self.conns.get_mut(slot) else { return };
            if conn.closing || !conn.readable {
                return;
            }
            if !conn.reading_enabled {
                // Leave `readable` set, so that reading resumes when the node enables it again.
                return;
            }
            if total >= READ_TURN_MAX {
                self.ready.push(slot);
                return;
            }

            let (n, more) = match conn.read(&mut self.read_buffer) {
                ReadOutcome::More(n) => (n, true),
                ReadOutcome::Last(n) => (n, false),
                ReadOutcome::WouldBlock => {
                    conn.readable = false;
                    // Reading can make TLS queue records of its own.
                    if conn.has_output() {
                        self.mark_dirty(slot);
                    }
                    return;
                }
                ReadOutcome::Closed(NetError::Eof) if total > 0 => {
                    // Defer the EOF until the replies are sent: the peer may have only half-closed.
                    self.ready.push(slot);
                    return;
                }
                ReadOutcome::Closed(error) => {
                    self.on_disconnect(slot, error);
                    // The node must see this close before later input from other connections.
                    self.deliver_inputs();
                    return;
                }
            };

            total += n;
            let input = Input::Received { conn: conn.id, bytes: self.read_buffer[..n].to_vec() };
            conn.readable = more;
            self.node.handle(self.clock.now(), input);
        }
    }

    /// Executes the node's outputs and passes the results back. That can produce more outputs, so
    /// it repeats for up to [`ROUNDS_MAX`] rounds.
    fn process_outputs(&mut self) {
        for round in 1..=ROUNDS_MAX {
            let mut now = self.clock.now();
            while let Some(output) = self.node.poll_output(now) {
                self.execute(output);
                if self.exit_code.is_some() {
                    self.flush_dirty();
                    return;
                }

                // Reading the clocks costs 1% of a request, and the node uses the time only when no
                // output is queued.
                if self.node.outputs_waiting() == 0 {
                    now = self.clock.now();
                }
            }
            self.flush_dirty();

            // Leftover inputs are not delayed: they make the next poll return immediately.
            if self.inputs.is_empty() || round == ROUNDS_MAX {
                return;
            }
            self.deliver_inputs();
        }
    }

    /// Passes the queued I/O results to the node.
    fn deliver_inputs(&mut self) {
        // Handling `Sent` takes almost no time, so the next input reuses its timestamp.
        let mut cached_now = None;
        for input in std::mem::take(&mut self.inputs) {
            let now = cached_now.unwrap_or_else(|| self.clock.now());
            cached_now = matches!(input, Input::Sent { .. }).then_some(now);
            self.node.handle(now, input);
        }
    }

    fn flush_dirty(&mut self) {
        for slot in std::mem::take(&mut self.dirty) {
            let Some(Some(conn)) = self.conns.get_mut(slot) else { continue };
            conn.dirty = false;
            if conn.connecting {
                continue;
            }

            let id = conn.id;
            let outcome = conn.flush();
            if outcome.bytes > 0 && !conn.closing {
                self.inputs.push_back(Input::Sent { conn: id, bytes: outcome.bytes });
            }

            if let Some(error) = outcome.error {
                self.on_disconnect(slot, error);
            } else if outcome.blocked {
                conn.set_write_interest(self.poll.registry(), Token(FIRST_CONN_TOKEN + slot), true);
            } else if conn.closing {
                self.remove_conn(slot);
            } else {
                conn.set_write_interest(self.poll.registry(), Token(FIRST_CONN_TOKEN + slot), false);
            }
        }
    }

    fn execute(&mut self, output: Output) {
        match output {
            Output::Send { conn, bytes } => {
                if let Some(&slot) = self.slots.get(&conn.0)
                    && let Some(Some(conn)) = self.conns.get_mut(slot)
                    && !conn.closing
                {
                    conn.queue(bytes);
                    self.mark_dirty(slot);
                }
            }
            Output::Close { conn, flush } => {
                let Some(&slot) = self.slots.get(&conn.0) else { return };
                match self.conns.get_mut(slot) {
                    Some(Some(conn)) if flush && conn.has_output() && !conn.connecting => {
                        conn.closing = true;
                        self.mark_dirty(slot);
                    }
                    _ => self.remove_conn(slot),
                }
            }
            Output::Reading { conn, wanted } => {
                if let Some(&slot) = self.slots.get(&conn.0)
                    && let Some(Some(conn)) = self.conns.get_mut(slot)
                {
                    conn.reading_enabled = wanted;
                    if wanted && conn.readable {
                        self.ready.push(slot);
                    }
                }
            }
            Output::Connect { conn, host, port } => {
                if let Err(error) = self.start_connect(conn, &host, port) {
                    self.inputs.push_back(Input::Closed { conn, error });
                }
            }
            Output::Disk { op, request } => {
                if let Some(result) = self.disk.request(op, &request) {
                    self.inputs.push_back(Input::Disk { op, result });
                }
            }
            Output::Log { level, text } => {
                // CONFIG SET may have changed the log level or format.
                self.log.configure(self.node.versioned_config());
                self.log.line(level, &self.node.versioned_config().own_log_line(&text));
            }
            Output::Event(NodeEvent::Role { replica, .. }) => self.log.set_role(replica),
            Output::Event(NodeEvent::Ready { .. }) => supervise::ready(self.node.config(), &self.log),
            Output::Event(_) => {}
            Output::Exit { code } => self.exit_code = Some(code),
        }
    }

    fn start_connect(&mut self, id: ConnId, host: &str, port: u16) -> Result<(), NetError> {
        let source = self.node.config().bind_source_addr.as_deref();
        let socket = connect(host, port, source)?;

        let stream = if self.node.speaks_tls(id) {
            let tls_stream = self.tls.borrow().as_ref().and_then(|tls| tls.connect(socket).ok());
            Stream::Tls(Box::new(tls_stream.ok_or(NetError::Unreachable)?))
        } else {
            Stream::Tcp(socket)
        };
        self.add_conn(Conn::new(id, stream, true)).map_err(|_| NetError::Unreachable)
    }

    /// Notifies the supervisor, finishes queued disk jobs, and closes the listeners.
    fn shut_down(&mut self) {
        supervise::stopping(self.node.config(), &self.log);
        self.disk.shut_down();
        self.listeners.borrow_mut().shut_down();
    }
}

/// The host resources that CONFIG SET can change.
struct HostResources {
    listeners: Rc<RefCell<Listeners>>,
    dir: WorkingDir,
}

impl HostSettings for HostResources {
    fn listen(&self, config: &Config, ports: ClientPorts) -> Result<(), ListenError> {
        self.listeners.borrow_mut().listen(config, ports)
    }

    fn change_dir(&self, dir: &str) -> Result<String, String> {
        self.dir.change(dir).map_err(|error| strerror(&error))
    }
}

/// Returns a callback that loads the configured certificates into `tls`.
fn tls_loader(tls: &Rc<RefCell<Option<Tls>>>, dir: &WorkingDir, log: &Log) -> TlsLoader {
    let tls = Rc::clone(tls);
    let dir = dir.clone();
    let log = log.clone();
    TlsLoader::new(move |config| {
        *tls.borrow_mut() = Some(Tls::load(config, &dir.get(), &log).map_err(|why| why.to_string())?);
        Ok(())
    })
}

fn node_options(settings: &Settings) -> Result<NodeOptions, StartError> {
    let mut seed = [0; 8];
    getrandom::fill(&mut seed).map_err(StartError::NoEntropy)?;

    Ok(NodeOptions {
        conf_text: settings.conf_text.clone(),
        conf_path: settings.conf_path.clone(),
        seed: u64::from_le_bytes(seed),
        pid: std::process::id(),
        executable: std::env::current_exe().map(|p| p.to_string_lossy().into_owned()).unwrap_or_default(),
        os: system::description(),
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::conf::load_settings;
    use std::io::Write;
    use std::net::TcpStream;
    use std::time::Instant;

    fn wait_for(what: &str, mut condition: impl FnMut() -> bool) {
        let start = Instant::now();
        while !condition() {
            assert!(start.elapsed() < Duration::from_secs(30), "not in time: {what}");
            std::thread::sleep(Duration::from_millis(10));
        }
    }

    #[test]
    fn stop_now_saves_without_waiting_for_a_lagging_replica() {
        for already_waiting in [false, true] {
            let dir =
                std::env::temp_dir().join(format!("vitrine-now-{already_waiting}-{}", std::process::id()));
            std::fs::create_dir_all(&dir).unwrap();
            let port = vitrine_launch::Port::free();
            let options = format!(
                "bind 127.0.0.1\nport {}\nshutdown-timeout 3600\nrepl-diskless-sync no",
                port.number()
            );
            let settings = load_settings(&dir, None, None, &options).unwrap();

            let log = dir.join("log");
            let (started, handle) = channel();
            let has_logged = |text: &str| std::fs::read_to_string(&log).is_ok_and(|log| log.contains(text));
            let running = std::thread::spawn(move || {
                let log = Log::new(Some(settings.dir.join("log")), settings.config.loglevel);
                let mut server = Server::new(settings, log).unwrap();
                started.send(server.stop_handle()).unwrap();
                server.run()
            });
            let stop = handle.recv().unwrap();
            wait_for("the start", || has_logged("Ready to accept"));

            let send = |command: &[u8]| {
                let mut stream = TcpStream::connect(("127.0.0.1", port.number())).unwrap();
                stream.write_all(command).unwrap();
                stream
            };
            // This replica never acknowledges anything.
            let _replica = send(b"PSYNC ? -1\r\n");
            wait_for("the replica", || has_logged("succeeded"));
            send(b"SET last write\r\n").peek(&mut [0]).unwrap();

            if already_waiting {
                stop.stop();
                wait_for("the wait", || has_logged("Waiting for replicas"));
            }
            stop.stop_now();
            wait_for("the end", || running.is_finished());

            assert_eq!(running.join().unwrap(), 0);
            assert!(has_logged("Lagging replica"));
            assert_eq!(has_logged("Waiting for replicas"), already_waiting);
            assert!(std::fs::read(dir.join("dump.rdb")).unwrap().windows(5).any(|bytes| bytes == b"write"));
            std::fs::remove_dir_all(&dir).unwrap();
        }
    }
}

//! The event loop: one node, its sockets, its disk, its clock.
//!
//! A turn: wait for events; accept, and read every ready socket into the node; then take the node's outputs until there are none, and
//! write each client's with one system call. That is Redis's own rhythm (`beforeSleep` writes replies after all reads), so a
//! pipeline or many clients at once cost few system calls, and one fsync serves all of them under `appendfsync always`.
//! A writable event is asked for only when a socket is full.
//!
//! Events are edges (mio): a socket that may have more to read than was read in one turn is remembered in `ready`.
//!
//! The node hears of a TLS connection when its handshake is complete; until then the connection counts as `connecting`.

use crate::clock::Clock;
use crate::conf::{Settings, strerror};
use crate::disk::{Disk, DiskResult, WorkingDir};
use crate::listen::{Accepted, Listeners};
use crate::log::Log;
use crate::net::{Conn, ReadOutcome, Stream, connect};
use crate::sentinel::Machine;
use crate::side;
use crate::system::{self, Signals, supervise};
use crate::tls::{self, Tls};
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
    ClientPorts, ConnId, HostSettings, Input, ListenError, Listener, LogLevel, NetError, OpId, Output,
    TlsLoader,
};
use vitrine_node::node::{Node, NodeOptions};

const WAKER: Token = Token(0);
/// Tokens of the signal pipes.
const SIGNALS: [Token; 2] = [Token(1), Token(2)];
/// The first token of a listening socket; those of connections begin at [`CONN_TOKENS`].
const LISTENER_TOKENS: usize = 16;
const CONN_TOKENS: usize = 1024;

/// How many bytes one read takes in (`PROTO_IOBUF_LEN`, server.h 7.0.15, has 16 KiB; a larger one costs nothing here).
const READ_LEN: usize = 64 << 10;
/// How many bytes one connection may bring in a turn before the others have theirs.
const READ_TURN_MAX: usize = 1 << 20;
/// How many connections are accepted in a turn (`MAX_ACCEPTS_PER_CALL`, networking.c 7.0.15).
const ACCEPTS_MAX: usize = 1000;
/// How many times the node may answer what came of its outputs before sockets are looked at again.
const ROUNDS_MAX: usize = 4;
/// How long the loop sleeps when nothing is due.
const SLEEP_MAX: Duration = Duration::from_secs(1);
/// After an accept failed for want of file descriptors, how long until it is tried again.
const ACCEPT_RETRY: Duration = Duration::from_millis(100);

/// How long a client may take for its TLS handshake.
const HANDSHAKE_MAX: Duration = Duration::from_secs(30);

/// What comes through a [`StopHandle`].
struct Stop {
    signal: &'static str,
    /// Whether there is no time to wait for replicas.
    hurries: bool,
}

/// Ends a server that runs in another thread, as SIGTERM would.
#[derive(Clone)]
pub struct StopHandle {
    asked: Sender<Stop>,
    waker: Arc<Waker>,
}

impl StopHandle {
    /// Asks the server to shut down.
    pub fn stop(&self) {
        self.signal("SIGTERM");
    }

    /// Asks the server to shut down without waiting for replicas, because the system ends the process in a few seconds.
    pub fn stop_now(&self) {
        self.send(Stop { signal: "SIGTERM", hurries: true });
    }

    /// Does what a signal of this name does.
    pub(crate) fn signal(&self, name: &'static str) {
        self.send(Stop { signal: name, hurries: false });
    }

    fn send(&self, stop: Stop) {
        // The loop has ended already if it cannot be reached.
        let _ = self.asked.send(stop);
        let _ = self.waker.wake();
    }
}

/// A hasher for connection numbers, which are small and distinct: one multiplication spreads them.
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

/// One server: a node and what it runs on.
pub struct Server {
    clock: Clock,
    node: Node,
    log: Log,
    poll: Poll,
    disk: Disk,
    listeners: Rc<RefCell<Listeners>>,
    conns: Vec<Option<Conn>>,
    free: Vec<usize>,
    slots: HashMap<u64, usize, BuildHasherDefault<IdHasher>>,
    next_conn: u64,
    buffer: Vec<u8>,
    /// Connections that may have more to read.
    ready: Vec<usize>,
    /// Connections with fresh output.
    dirty: Vec<usize>,
    /// What came of the node's outputs and is to be handed to it.
    inputs: VecDeque<Input>,
    signals: Signals,
    stop: StopHandle,
    /// The signals that came through a [`StopHandle`].
    stops: Receiver<Stop>,
    exit: Option<i32>,
    /// The certificates, if the configuration needs them.
    tls: Rc<RefCell<Option<Tls>>>,
    /// Accepted connections whose TLS handshake may still go on, with the monotonic microsecond at which they are given up.
    handshakes: VecDeque<(u64, ConnId)>,
}

impl Server {
    /// Starts a node: binds its ports and begins to load its files.
    ///
    /// # Errors
    /// What redis-server would print or log before it exits with 1.
    pub fn new(settings: Settings, log: Log) -> Result<Server, String> {
        let clock = Clock::new();
        let text = |e: io::Error| strerror(&e);
        let poll = Poll::new().map_err(text)?;
        let waker = Arc::new(Waker::new(poll.registry(), WAKER).map_err(text)?);
        let (asked, stops) = channel();
        let stop = StopHandle { asked, waker: waker.clone() };
        let dir = WorkingDir::new(settings.dir.clone());
        let wake = move || {
            // A loop that has ended needs no result.
            let _ = waker.wake();
        };
        let mut disk = Disk::new(dir.clone(), wake.clone()).map_err(text)?;
        disk.set_texts(settings.conf_path.iter().chain([&settings.config.aclfile]).cloned().collect());
        log.set_role(settings.config.replicaof.is_some());
        let tls = Rc::new(RefCell::new(None));
        let loader = tls_loader(&tls, &dir, &log);
        if tls::is_wanted(&settings.config)
            && let Err(reason) = loader.load(&settings.config)
        {
            log.line(LogLevel::Warning, &reason);
            return Err("Failed to configure TLS. Check logs for more info.".to_string());
        }
        let registry = poll.registry().try_clone().map_err(text)?;
        let listeners = Listeners::open(&settings, registry, LISTENER_TOKENS, log.clone())?;
        let listeners = Rc::new(RefCell::new(listeners));
        let options = node_options(&settings)?;
        let mut node = match settings.config.sentinel {
            Some(_) => {
                Node::new_sentinel(clock.now(), options, Rc::new(Machine::new(&settings)), Some(loader))?
            }
            None => Node::new_with_tls(clock.now(), options, loader)?,
        };
        node.set_working_dir(settings.config.dir.clone());
        node.set_stopwatch(clock.stopwatch());
        node.set_side_thread(side::start(wake).map_err(text)?);
        node.set_host_settings(Rc::new(Premises { listeners: Rc::clone(&listeners), dir }));
        node.set_host_memory(Rc::new(crate::allocator::ProcessMemory));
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
            free: Vec::new(),
            slots: HashMap::default(),
            next_conn: 0,
            buffer: vec![0; READ_LEN],
            ready: Vec::new(),
            dirty: Vec::new(),
            inputs: VecDeque::new(),
            signals: Signals::default(),
            stop,
            stops,
            exit: None,
            tls,
            handshakes: VecDeque::new(),
        })
    }

    /// A handle that ends the server from another thread.
    pub fn stop_handle(&self) -> StopHandle {
        self.stop.clone()
    }

    /// Treats SIGTERM and SIGINT of the process as requests to shut down; on Windows Ctrl+C and the end of its console. For the
    /// program, not for tests.
    ///
    /// # Errors
    /// When the handlers cannot be set up.
    pub fn handle_signals(&mut self) -> io::Result<()> {
        self.signals.watch(self.poll.registry(), SIGNALS, &self.stop)
    }

    /// Runs until the node exits; gives the exit code.
    pub fn run(&mut self) -> i32 {
        let mut events = Events::with_capacity(1024);
        self.take_outputs();
        while self.exit.is_none() {
            if let Err(error) = self.poll.poll(&mut events, self.timeout()) {
                if error.kind() == io::ErrorKind::Interrupted {
                    continue;
                }
                self.log.line(LogLevel::Warning, &format!("Event loop: {}", strerror(&error)));
                return 1;
            }
            self.take_events(&events);
            self.turn(&mut events);
        }
        self.shut_down();
        self.exit.unwrap_or(0)
    }

    fn timeout(&self) -> Option<Duration> {
        if !self.inputs.is_empty() || self.ready.iter().any(|&slot| self.takes_from(slot)) {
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

    /// Notes which sockets are ready, in the order of their events.
    fn take_events(&mut self, events: &Events) {
        for event in events {
            match event.token() {
                WAKER => self.woken(),
                token if SIGNALS.contains(&token) => {
                    if let Some(signal) = self.signals.take(token) {
                        self.node.handle(self.clock.now(), Input::Terminate { signal });
                    }
                }
                token if token.0 < CONN_TOKENS => self.listeners.borrow_mut().announce(token),
                Token(t) => {
                    let slot = t - CONN_TOKENS;
                    let connecting = matches!(self.conns.get(slot), Some(Some(conn)) if conn.connecting);
                    if event.is_writable() || event.is_error() || connecting {
                        self.writable(slot);
                    }
                    if (event.is_readable() || event.is_read_closed())
                        && let Some(Some(conn)) = self.conns.get_mut(slot)
                        && !conn.connecting
                    {
                        conn.ended |= event.is_read_closed();
                        if !std::mem::replace(&mut conn.readable, true) {
                            self.ready.push(slot);
                        }
                    }
                }
            }
        }
    }

    fn turn(&mut self, events: &mut Events) {
        self.drop_slow_handshakes();
        self.accept_all();
        let had_input = !self.ready.is_empty();
        // While the node waits for the disk, bytes wait in the kernel, as they do while Redis is in fsync().
        for slot in std::mem::take(&mut self.ready) {
            if self.takes_from(slot) {
                self.read(slot);
            } else {
                self.ready.push(slot);
            }
        }
        if system::WATCHES_FROM_NEXT_POLL && had_input {
            self.watch_before_replies(events);
        }
        let now = self.clock.now();
        if self.node.poll_timeout().is_some_and(|due| due <= now.mono_us) {
            // The replies leave first: clients read them while the node does a slice of background work.
            self.take_outputs();
            if self.exit.is_some() {
                return;
            }
            self.node.handle(self.clock.now(), Input::Wake);
        }
        self.take_outputs();
    }

    /// Polls, so that the sockets that were just read are watched again before their clients get replies. Otherwise the next command
    /// of such a client would be announced after commands that other clients have sent later.
    fn watch_before_replies(&mut self, events: &mut Events) {
        // An error comes again in the loop's own poll.
        if self.poll.poll(events, Some(Duration::ZERO)).is_ok() {
            self.take_events(events);
            self.accept_all();
        }
    }

    fn woken(&mut self) {
        while let Some((op, result)) = self.disk.finished() {
            self.node.handle(self.clock.now(), Input::Disk { op, result });
        }
        while let Ok(Stop { signal, hurries }) = self.stops.try_recv() {
            if hurries {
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
            // The node may want other sockets as soon as it hears of a client.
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
                    let begun = tls.as_ref().and_then(|t| t.accept(stream, listener == Listener::Bus).ok());
                    let Some(stream) = begun else { continue };
                    Stream::Tls(Box::new(stream))
                }
                stream => stream,
            };
            let mut conn = Conn::new(id, stream, speaks_tls);
            conn.tune(keepalive_s);
            if speaks_tls {
                conn.greeting = Some(input);
                if self.add_conn(conn).is_ok() {
                    let due_us = self.clock.now().mono_us + HANDSHAKE_MAX.as_micros() as u64;
                    self.handshakes.push_back((due_us, id));
                }
            } else if self.add_conn(conn).is_ok() {
                self.node.handle(self.clock.now(), input);
            }
        }
    }

    fn add_conn(&mut self, mut conn: Conn) -> io::Result<()> {
        let slot = self.free.pop().unwrap_or(self.conns.len());
        if let Err(error) = conn.register(self.poll.registry(), Token(CONN_TOKENS + slot)) {
            self.free.push(slot);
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
            conn.end(self.poll.registry());
            self.slots.remove(&conn.id.0);
            self.free.push(slot);
        }
    }

    /// A connection ended by itself: tells the node.
    fn ended(&mut self, slot: usize, error: NetError) {
        if let Some(Some(conn)) = self.conns.get(slot) {
            if let Some(reason) = conn.tls_error() {
                let (level, what) = match &conn.greeting {
                    Some(Input::Accepted { listener: Listener::Bus, .. }) => {
                        (LogLevel::Verbose, "Error accepting cluster node connection")
                    }
                    Some(_) => (LogLevel::Warning, "Error accepting a client connection"),
                    // A node in a cluster tries again ten times a second.
                    None if conn.id.is_outgoing() && !self.node.config().cluster_enabled => {
                        (LogLevel::Warning, "TLS error on a connection to another server")
                    }
                    None => (LogLevel::Verbose, "TLS error"),
                };
                self.log.line(level, &format!("{what}: {reason}"));
            }
            // After a Close of the node's, it wants to hear nothing more.
            if !conn.closing {
                self.inputs.push_back(Input::Closed { conn: conn.id, error });
            }
            self.remove_conn(slot);
        }
    }

    fn writable(&mut self, slot: usize) {
        let keepalive_s = self.node.config().tcp_keepalive;
        let Some(Some(conn)) = self.conns.get_mut(slot) else { return };
        if conn.connecting {
            match conn.connected() {
                None => {
                    // Windows announces room to write again after each read that finds nothing, so the loop would never sleep.
                    let armed = !conn.waits_for_handshake();
                    conn.arm(self.poll.registry(), Token(CONN_TOKENS + slot), armed);
                    return;
                }
                Some(Ok(local)) => {
                    conn.connecting = false;
                    let input = conn.greeting.take().unwrap_or_else(|| {
                        conn.tune(keepalive_s);
                        Input::Connected { conn: conn.id, local }
                    });
                    // What came with the end of a TLS handshake raises no event any more.
                    conn.readable = true;
                    self.ready.push(slot);
                    self.node.handle(self.clock.now(), input);
                }
                Some(Err(error)) => {
                    self.ended(slot, error);
                    return;
                }
            }
        }
        self.mark_dirty(slot);
    }

    fn drop_slow_handshakes(&mut self) {
        let now_us = self.clock.now().mono_us;
        while let Some(&(due_us, id)) = self.handshakes.front()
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
            && !std::mem::replace(&mut conn.dirty, true)
        {
            self.dirty.push(slot);
        }
    }

    fn takes_from(&self, slot: usize) -> bool {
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
            if !conn.wanted {
                // `readable` stays: reading goes on when the node wants bytes again.
                return;
            }
            if total >= READ_TURN_MAX {
                self.ready.push(slot);
                return;
            }
            let (n, more) = match conn.read(&mut self.buffer) {
                ReadOutcome::More(n) => (n, true),
                ReadOutcome::Last(n) => (n, false),
                ReadOutcome::Nothing => {
                    conn.readable = false;
                    // TLS has answers of its own.
                    if conn.has_output() {
                        self.mark_dirty(slot);
                    }
                    return;
                }
                ReadOutcome::Ended(NetError::Eof) if total > 0 => {
                    // The replies leave first: the other end may have closed its half only.
                    self.ready.push(slot);
                    return;
                }
                ReadOutcome::Ended(error) => {
                    self.ended(slot, error);
                    // What another connection brings in this turn came after the end of this one.
                    self.hand_over_inputs();
                    return;
                }
            };
            total += n;
            let input = Input::Received { conn: conn.id, bytes: self.buffer[..n].to_vec() };
            conn.readable = more;
            self.node.handle(self.clock.now(), input);
        }
    }

    /// Takes what the node wants done, and hands it what comes of that, until there is nothing more for now.
    fn take_outputs(&mut self) {
        for round in 1..=ROUNDS_MAX {
            let mut now = self.clock.now();
            while let Some(output) = self.node.poll_output(now) {
                self.carry_out(output);
                if self.exit.is_some() {
                    self.flush_dirty();
                    return;
                }
                // The node looks at the time only when no output is ready, and reading the clocks is a hundredth of a request.
                if self.node.outputs_waiting() == 0 {
                    now = self.clock.now();
                }
            }
            self.flush_dirty();
            // What is left over makes the next turn begin at once.
            if self.inputs.is_empty() || round == ROUNDS_MAX {
                return;
            }
            self.hand_over_inputs();
        }
    }

    /// Tells the node what has come of its outputs.
    fn hand_over_inputs(&mut self) {
        // `Sent` takes the node no time, so one reading of the clocks serves a row of them.
        let mut unchanged = None;
        for input in std::mem::take(&mut self.inputs) {
            let now = unchanged.unwrap_or_else(|| self.clock.now());
            unchanged = matches!(input, Input::Sent { .. }).then_some(now);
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
            if let Some(error) = outcome.ended {
                self.ended(slot, error);
            } else if outcome.blocked {
                conn.arm(self.poll.registry(), Token(CONN_TOKENS + slot), true);
            } else if conn.closing {
                self.remove_conn(slot);
            } else {
                conn.arm(self.poll.registry(), Token(CONN_TOKENS + slot), false);
            }
        }
    }

    fn carry_out(&mut self, output: Output) {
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
                    conn.wanted = wanted;
                    if wanted && conn.readable {
                        self.ready.push(slot);
                    }
                }
            }
            Output::Connect { conn, host, port } => {
                let source = self.node.config().bind_source_addr.as_deref();
                let begun = connect(&host, port, source).and_then(|stream| {
                    let stream = if self.node.speaks_tls(conn) {
                        let begun = self.tls.borrow().as_ref().and_then(|tls| tls.connect(stream).ok());
                        Stream::Tls(Box::new(begun.ok_or(NetError::Unreachable)?))
                    } else {
                        Stream::Tcp(stream)
                    };
                    self.add_conn(Conn::new(conn, stream, true)).map_err(|_| NetError::Unreachable)
                });
                if let Err(error) = begun {
                    self.inputs.push_back(Input::Closed { conn, error });
                }
            }
            Output::Disk { op, request } => {
                let result: Option<DiskResult> = self.disk.request(op, &request);
                if let Some(result) = result {
                    self.inputs.push_back(Input::Disk { op: OpId(op.0), result });
                }
            }
            Output::Log { level, text } => {
                // CONFIG SET may have changed it.
                self.log.follow(self.node.versioned_config());
                self.log.line(level, &self.node.versioned_config().own_log_line(&text));
            }
            Output::Event(NodeEvent::Role { replica, .. }) => self.log.set_role(replica),
            Output::Event(NodeEvent::Ready { .. }) => supervise::ready(self.node.config(), &self.log),
            Output::Event(_) => {}
            Output::Exit { code } => self.exit = Some(code),
        }
    }

    /// What the process leaves behind in order: what the disk was given, and no socket file.
    fn shut_down(&mut self) {
        supervise::stopping(self.node.config(), &self.log);
        self.disk.shut_down();
        self.listeners.borrow_mut().shut_down();
    }
}

/// What CONFIG SET may change.
struct Premises {
    listeners: Rc<RefCell<Listeners>>,
    dir: WorkingDir,
}

impl HostSettings for Premises {
    fn listen(&self, config: &Config, ports: ClientPorts) -> Result<(), ListenError> {
        self.listeners.borrow_mut().listen(config, ports)
    }

    fn change_dir(&self, dir: &str) -> Result<String, String> {
        self.dir.change(dir).map_err(|error| strerror(&error))
    }
}

/// Reads the certificates into `tls`.
fn tls_loader(tls: &Rc<RefCell<Option<Tls>>>, dir: &WorkingDir, log: &Log) -> TlsLoader {
    let (tls, dir, log) = (Rc::clone(tls), dir.clone(), log.clone());
    TlsLoader::new(move |config| {
        *tls.borrow_mut() = Some(Tls::load(config, &dir.get(), &log)?);
        Ok(())
    })
}

fn node_options(settings: &Settings) -> Result<NodeOptions, String> {
    let mut seed = [0; 8];
    getrandom::fill(&mut seed).map_err(|e| e.to_string())?;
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

    fn wait_for(what: &str, mut is_so: impl FnMut() -> bool) {
        let begun = Instant::now();
        while !is_so() {
            assert!(begun.elapsed() < Duration::from_secs(30), "not in time: {what}");
            std::thread::sleep(Duration::from_millis(10));
        }
    }

    #[test]
    fn stop_now_saves_without_waiting_for_a_lagging_replica() {
        for waits_already in [false, true] {
            let dir =
                std::env::temp_dir().join(format!("vitrine-now-{waits_already}-{}", std::process::id()));
            std::fs::create_dir_all(&dir).unwrap();
            let port = vitrine_launch::Port::free();
            let options = format!(
                "bind 127.0.0.1\nport {}\nshutdown-timeout 3600\nrepl-diskless-sync no",
                port.number()
            );
            let settings = load_settings(&dir, None, None, &options).unwrap();
            let (log, (started, handle)) = (dir.join("log"), channel());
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
            if waits_already {
                stop.stop();
                wait_for("the wait", || has_logged("Waiting for replicas"));
            }
            stop.stop_now();
            wait_for("the end", || running.is_finished());
            assert_eq!(running.join().unwrap(), 0);
            assert!(has_logged("Lagging replica"));
            assert_eq!(has_logged("Waiting for replicas"), waits_already);
            assert!(std::fs::read(dir.join("dump.rdb")).unwrap().windows(5).any(|bytes| bytes == b"write"));
            std::fs::remove_dir_all(&dir).unwrap();
        }
    }
}

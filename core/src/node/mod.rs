//! One server: a state machine that a host drives through [`Node::handle`], [`Node::poll_output`] and [`Node::poll_timeout`].
//!
//! The shape is that of Redis's event loop (ae.c, server.c 7.0.15), turned inside out. A turn begins with the inputs that
//! the host has at hand; commands run at once, their replies gather in the clients' buffers. When the host asks for
//! outputs the turn ends as `beforeSleep` does: cluster duties, blocked clients, then the append-only file, and only when
//! that is as durable as `appendfsync` promises, the replies. A turn that waits for the disk keeps the node stalled, as a
//! blocking `fsync` keeps Redis: inputs queue up until the disk has answered.

pub(crate) mod acl_file;
pub mod blocking;
mod changes;
pub mod client;
pub(crate) mod client_info;
mod cluster_driver;
mod config_file;
mod cron;
mod dataset;
mod direct_load;
mod disk;
mod divergence;
mod evict;
mod expire;
mod fields;
mod held;
pub(crate) mod keys;
pub(crate) mod loading;
pub(crate) mod memory;
pub(crate) mod migrate;
mod net;
mod newer;
pub(crate) mod observe;
pub(crate) mod pause;
mod permission;
pub(crate) mod process;
mod redact;
mod rename;
pub(crate) mod reply_buffer;
mod shutdown;
pub mod stats;
pub mod status;
pub(crate) mod tracking;
mod weight;

use crate::acl::Acl;
use crate::command_table::{self, CommandId};
use crate::config::{Config, Missing, Verbosity};
use crate::conns::ConnMap;
use crate::cost::{Cpu, CpuCosts, CpuSpeed, WORK_KINDS, Work};
use crate::event::Event;
use crate::exec::{Handler, HandlerTable};
use crate::host::{
    ConnId, DiskRequest, HostSettings, Input, LogLevel, Now, OpId, Output, Stopwatch, TlsLoader,
};
use crate::node::client::{Client, ClientId};
use crate::persist::aof::Aof;
use crate::persist::disk::Outbox;
use crate::persist::save::Saves;
use crate::persist::source::DatasetSource;
use crate::planted::Planted;
use crate::propagate::Pending;
use crate::pubsub::Pubsub;
use crate::replication::Replication;
use crate::replication::replica::MasterLink;
use crate::rng::Rng;
use crate::script::Scripts;
use crate::store::limits::NodeSize;
use crate::store::{Db, HashSeed, Limits, Object};
use rename::Renames;
use stats::Stats;
use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::rc::Rc;

/// What a node is started with.
#[derive(Clone, Debug)]
pub struct NodeOptions {
    /// The text of redis.conf, with any `--directive value` of the command line appended as further lines.
    pub conf_text: String,
    /// The absolute path of the configuration file, if there is one: CONFIG REWRITE writes there.
    pub conf_path: Option<String>,
    /// Seeds every random choice of the node: run id, node id, replication id, hash seeds, random delays.
    pub seed: u64,
    /// The process id that INFO and the log show.
    pub pid: u32,
    /// The path of the executable as INFO shows it.
    pub executable: String,
    /// The operating system as INFO shows it (`uname`: `Linux 6.1.0 x86_64`).
    pub os: String,
}

/// Who uses a connection.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum ConnUse {
    /// A client, a replica, or the master once the handshake is over.
    Client(ClientId),
    /// The cluster bus.
    Bus,
    /// The handshake with the master and the transfer of its snapshot.
    MasterHandshake,
    /// A target of MIGRATE.
    Migration,
}

/// One server.
#[derive(Clone)]
pub struct Node {
    pub(crate) config: Rc<Config>,
    pub(crate) options: Rc<NodeOptions>,
    handlers: &'static HandlerTable,
    /// The names of commands where the configuration changes them.
    pub(crate) renames: Rc<Renames>,
    pub(crate) now: Now,
    /// The wall clock in milliseconds that the running command sees; it stands still for a whole transaction.
    pub(crate) command_time_ms: i64,
    pub(crate) rng: Rng,
    pub(crate) run_id: Rc<str>,
    pub(crate) started: Now,

    pub(crate) out: Outbox,
    inbox: VecDeque<Input>,
    turn_open: bool,
    /// The node was blocked in its cron or at the end of a turn. Redis then reads what has come in before the next cron, which would
    /// otherwise drop the links of peers whose answers lie there.
    cron_waits: bool,
    next_cron_us: u64,
    next_conn: u64,

    pub(crate) clients: BTreeMap<ClientId, Box<Client>>,
    pub(crate) conns: ConnMap<ConnUse>,
    next_client: ClientId,
    pending_writes: Vec<ClientId>,
    closing: Vec<ClientId>,
    /// The client whose commands run now; its reply and query buffers are not in `clients`.
    pub(crate) current: Option<ClientId>,
    /// Bytes of its query buffer from the running command on, and of that command alone.
    pub(crate) current_query: (usize, usize),

    pub(crate) dbs: Vec<Db>,
    /// When the compact encodings give way to big ones.
    pub(crate) limits: Limits,
    /// Changes since the last save; what a command adds to it decides whether it is propagated.
    pub(crate) dirty: u64,
    pub(crate) pending: Vec<Pending>,
    pub(crate) in_exec: bool,
    pub(crate) call_depth: u32,

    pub(crate) blocked_keys: BTreeMap<(usize, Box<[u8]>), Vec<ClientId>>,
    pub(crate) ready_keys: Vec<(usize, Box<[u8]>)>,
    pub(crate) watched: BTreeMap<(usize, Box<[u8]>), Vec<ClientId>>,
    pauses: pause::Pauses,
    pub(crate) pubsub: Pubsub,
    pub(crate) monitors: Vec<ClientId>,
    /// Who is told when a key changes that it has read.
    pub(crate) readers: tracking::Readers,
    pub(crate) repl: Replication,
    pub(crate) stats: Stats,
    pub(crate) active_expire: bool,
    /// How many values were freed lazily (`lazyfreed_objects`).
    pub(crate) freed_lazily: u64,
    pub(crate) evict: evict::Evictor,
    /// Keys that a writable replica gave a time to live itself: no master will send their DEL.
    own_expires: BTreeSet<(usize, Box<[u8]>)>,
    /// The hash that a replica showed last without its expired fields.
    seen_without_late_fields: Option<Object>,
    expiry: expire::Cycles,
    cron_loops: u64,
    /// How many children Redis would have forked so far.
    children: u32,
    /// How many keys the last of them has written, and how many there were when it began.
    child_keys: (u64, u64),
    /// Clients whose command was served after a wait; what they sent meanwhile runs at the end of the turn.
    pub(crate) resumed: VecDeque<ClientId>,
    /// The database that the master's stream had selected last.
    pub(crate) last_master_db: usize,
    pub(crate) saves: Saves<DatasetSource>,
    pub(crate) aof: Aof<DatasetSource>,
    /// The append-only file keeps the node waiting, as `appendfsync always` demands.
    aof_waits: bool,
    /// Since when (monotonic, microseconds) replies have waited for the fsync of `appendfsync always`.
    fsync_awaited_since_us: Option<u64>,
    /// Disk operations that the node waits for before it does anything else.
    pub(crate) waits_for: BTreeSet<OpId>,
    /// The replies of the last turn are ready and leave as soon as the disk has answered.
    replies_due: bool,
    pub(crate) shutdown: Option<shutdown::Shutdown>,
    /// The signal that asked the node to end.
    shutdown_asked: Option<&'static str>,
    loading: Option<loading::Loading>,
    pub(crate) last_load: loading::LastLoad,
    transfer_disk: loading::TransferDisk,
    /// The master's snapshot, where it is taken in as it arrives.
    direct_load: Option<Box<direct_load::DirectLoad>>,
    pub(crate) scripts: Scripts,
    pub(crate) acl: Acl,
    acl_job: Option<Box<acl_file::AclJob>>,
    /// Whether clients from other machines are kept out where there is no password (`protected-mode`).
    guarded: bool,
    /// Whether a master is told which snapshots this node reads (`REPLCONF version`).
    pub(crate) tells_version: bool,
    /// What is to be loaded again once the save that runs has ended.
    reload_after_save: Option<loading::Reload>,
    pub(crate) cluster: Option<Box<cluster_driver::ClusterPart>>,
    pub(crate) config_rewrite: Option<config_file::ConfigRewrite>,
    pub(crate) migrations: migrate::Migrations,
    pub(crate) slowlog: observe::Slowlog,
    pub(crate) latency: observe::Latency,
    holds: held::Holds,
    pub(crate) debug: observe::DebugSwitches,
    /// DEBUG SLEEP: until when (monotonic, microseconds) the node does nothing.
    pub(crate) asleep_until_us: Option<u64>,
    /// `rdb-key-save-delay`: until when (monotonic, microseconds) a child sleeps instead of writing its snapshot.
    child_sleeps_until_us: u64,
    /// Shows how long commands take, if the host has lent one.
    pub(crate) stopwatch: Option<Stopwatch>,
    /// Reads certificates, on a host that speaks TLS.
    pub(crate) tls: Option<TlsLoader>,
    /// Changes what the host keeps, if it lets CONFIG SET do that.
    pub(crate) host_settings: Option<Rc<dyn HostSettings>>,
    /// How long the running command has slept, in microseconds.
    pub(crate) command_cost_us: u64,
    /// What work costs and what was done.
    pub(crate) cpu: Cpu,
    /// What the host's clock showed when it last called: the node's own is ahead by what the turn has cost so far.
    turn_now: Now,
    /// What the stopwatch showed then.
    turn_began_ns: u64,
    /// What the host wants to be told of every change of data, if it does.
    pub(crate) observed: Option<Box<changes::Observed>>,
    /// A bug on purpose; none but in a test of the checkers.
    pub(crate) planted: Planted,
}

impl Node {
    /// Starts a node that has the commands of `handlers`.
    pub(crate) fn start(
        now: Now,
        options: NodeOptions,
        handlers: &'static HandlerTable,
        tls: Option<TlsLoader>,
    ) -> Result<Node, String> {
        let mut config = Config::parse(&options.conf_text).map_err(|error| error.to_string())?;
        if tls.is_some() {
            config.missing.retain(|missing| !missing.needs_tls());
        }
        let renames = Renames::new(&config.rename_commands).map_err(|error| error.to_string())?;
        let mut rng = Rng::new(options.seed);
        let run_id: Rc<str> = rng.hex(40).into();
        let seed = HashSeed::new(rng.next_u64(), rng.next_u64());
        let dbs = (0..config.databases.max(1)).map(|_| Db::new(seed, config.cluster_enabled)).collect();
        let limits = store_limits(&config, seed);
        let repl = Replication::new(&mut rng);
        let acl = Acl::new(&config);
        let mut node = Node {
            config: Rc::new(config),
            options: Rc::new(options),
            handlers,
            renames: Rc::new(renames),
            now,
            command_time_ms: now.wall_ms(),
            rng,
            run_id,
            started: now,
            out: Outbox::new(),
            inbox: VecDeque::new(),
            turn_open: true,
            cron_waits: false,
            next_cron_us: now.mono_us,
            next_conn: 1,
            clients: BTreeMap::new(),
            conns: ConnMap::default(),
            next_client: 1,
            pending_writes: Vec::new(),
            closing: Vec::new(),
            current: None,
            current_query: (0, 0),
            dbs,
            limits,
            dirty: 0,
            pending: Vec::new(),
            in_exec: false,
            call_depth: 0,
            blocked_keys: BTreeMap::new(),
            ready_keys: Vec::new(),
            watched: BTreeMap::new(),
            pauses: pause::Pauses::default(),
            pubsub: Pubsub::default(),
            monitors: Vec::new(),
            readers: tracking::Readers::default(),
            repl,
            stats: Stats::new(command_table::COUNT),
            active_expire: true,
            freed_lazily: 0,
            evict: evict::Evictor::default(),
            own_expires: BTreeSet::new(),
            seen_without_late_fields: None,
            expiry: expire::Cycles::default(),
            cron_loops: 0,
            children: 0,
            child_keys: (0, 0),
            resumed: VecDeque::new(),
            last_master_db: 0,
            saves: Saves::new(now),
            aof: Aof::new(),
            aof_waits: false,
            fsync_awaited_since_us: None,
            waits_for: BTreeSet::new(),
            replies_due: false,
            shutdown: None,
            shutdown_asked: None,
            loading: None,
            last_load: loading::LastLoad::default(),
            transfer_disk: loading::TransferDisk::default(),
            direct_load: None,
            scripts: Scripts::default(),
            acl,
            acl_job: None,
            guarded: false,
            tells_version: false,
            reload_after_save: None,
            cluster: None,
            config_rewrite: None,
            migrations: migrate::Migrations::default(),
            slowlog: observe::Slowlog::default(),
            latency: observe::Latency::default(),
            holds: held::Holds::default(),
            debug: observe::DebugSwitches::default(),
            asleep_until_us: None,
            child_sleeps_until_us: 0,
            stopwatch: None,
            tls,
            host_settings: None,
            command_cost_us: 0,
            cpu: Cpu::new(),
            turn_now: now,
            turn_began_ns: 0,
            observed: None,
            planted: Planted::default(),
        };
        if let Some(master) = node.config.replicaof.clone() {
            node.repl.master = Some(MasterLink::at_start(master.host, master.port, now));
        }
        for Missing { line, why } in &node.config.clone().missing {
            let text = format!("Line {} of redis.conf, '{}', has no effect: {why}.", line.number, line.text);
            node.log(LogLevel::Warning, text);
        }
        if !node.config.aclfile.is_empty() {
            node.begin_acl_task(None, acl_file::AclTask::Load);
        }
        node.start_cluster();
        if !node.config.cluster_enabled {
            node.start_loading();
        }
        Ok(node)
    }

    /// Takes in one event. Several may be handed over before the outputs are polled: they then share one turn of the
    /// event loop, as the clients that Redis finds readable at once do (and one fsync, under `appendfsync always`).
    pub fn handle(&mut self, now: Now, input: Input) {
        if self.out.exiting() {
            return;
        }
        self.set_now(now);
        if let Input::Sent { conn, bytes } = input {
            // Nothing but the size of a buffer: no turn begins for it, and no stall keeps it waiting.
            self.sent(conn, bytes);
            return;
        }
        if self.asleep_until_us.take_if(|until| now.mono_us >= *until).is_some() {
            // A SAVE may have slept before its work.
            self.turn_open = true;
        }
        self.migration_timed_out(now);
        if self.scripts.is_running() {
            self.go_on_with_script();
            self.turn_open = true;
        }
        if self.loading_sleeps_until_us().is_some_and(|until_us| until_us <= now.mono_us) {
            self.go_on_loading();
            self.turn_open = true;
        }
        let stalled = self.stalled();
        if !self.waits_for(&input) && (stalled || self.replies_due || !self.inbox.is_empty()) {
            // The disk may just have answered. What came in before still comes first, or bytes would overtake the connection that they
            // came by; and so do the replies that waited for the disk, or those to new writes would leave with them.
            self.turn_open |= !stalled;
            self.inbox.push_back(input);
            return;
        }
        self.take_in(input);
    }

    /// The next thing the node wants done. When there is none left, the turn of the event loop ends (Redis's
    /// `beforeSleep`), which may give more.
    pub fn poll_output(&mut self, now: Now) -> Option<Output> {
        if let Some(output) = self.out.take_output() {
            return Some(output);
        }
        self.set_now(now);
        if self.turn_open {
            self.end_turn();
        }
        self.out.take_output()
    }

    /// How many outputs are ready to be polled without ending the turn.
    pub fn outputs_waiting(&self) -> usize {
        self.out.outputs.len()
    }

    /// The monotonic instant in microseconds at which the node wants [`Input::Wake`], if nothing else comes first.
    pub fn poll_timeout(&self) -> Option<u64> {
        if self.out.exiting() {
            return None;
        }
        if let Some(until_us) = self.asleep_until_us {
            return Some(until_us);
        }
        if self.scripts.is_running() {
            return Some(self.now.mono_us);
        }
        if let Some(next_key_us) = self.loading_sleeps_until_us() {
            return Some(if self.stalled() { next_key_us } else { next_key_us.min(self.next_cron_us) });
        }
        if self.stalled() {
            return self.migrations.deadline_us();
        }
        if self.wants_background_slice() {
            return Some(
                self.now.mono_us.max(self.cpu.child_free_us).min(self.next_cron_us.max(self.now.mono_us)),
            );
        }
        Some(self.child_wakes_us().map_or(self.next_cron_us, |wakes_us| wakes_us.min(self.next_cron_us)))
    }

    /// Gives the node a table of costs: from now on work takes time (see [`crate::cost`]).
    pub fn set_cpu_costs(&mut self, costs: &CpuCosts) {
        self.cpu.set_costs(costs);
    }

    /// Says how fast the node's processor and its clock are.
    pub fn set_cpu_speed(&mut self, speed: CpuSpeed) {
        self.cpu.set_speed(speed);
    }

    /// How long the work since the last call took, in microseconds of true time. A host that gave the node costs asks at the
    /// end of each turn, lets the outputs of the turn wait for so long, and gives the node no input before it has passed.
    pub fn take_cpu_us(&mut self) -> u64 {
        self.cpu.take_us()
    }

    /// How often the node has done each kind of work, by [`Work`] as a number.
    pub fn work_done(&self) -> &[u64; WORK_KINDS] {
        self.cpu.done()
    }

    /// The present instant: the host's, and what the turn has taken so far.
    fn set_now(&mut self, now: Now) {
        self.turn_now = now;
        self.turn_began_ns = self.stopwatch_ns();
        self.catch_up();
    }

    /// What the stopwatch shows, if there is one.
    pub(crate) fn stopwatch_ns(&self) -> u64 {
        self.stopwatch.as_ref().map_or(0, Stopwatch::read_ns)
    }

    /// Moves the node's clock on by what was done.
    pub(crate) fn catch_up(&mut self) {
        self.catch_up_to(self.stopwatch_ns());
    }

    fn catch_up_to(&mut self, read_ns: u64) {
        let ahead_us = self.cpu.ahead_us() + read_ns.saturating_sub(self.turn_began_ns) / 1000;
        self.now = Now {
            mono_us: self.turn_now.mono_us.saturating_add(ahead_us),
            wall_us: self.turn_now.wall_us.saturating_add(ahead_us),
        };
    }

    /// The code of a command, if this node has it.
    pub(crate) fn handler(&self, command: CommandId) -> Option<Handler> {
        self.handlers[command.index()]
    }

    /// Counts work of a command.
    pub(crate) fn work(&mut self, kind: Work, count: usize) {
        self.cpu.work(kind, count as u64);
    }

    /// Whether the node waits for its disk (or, in MIGRATE, for another server) and for nothing else: what a host hands
    /// over meanwhile only queues up, so one that can should leave it with the sender.
    pub fn is_stalled(&self) -> bool {
        self.stalled()
    }

    /// The host has other machines around it: the node keeps to `protected-mode`. In the simulator every client comes from another machine, so
    /// there it holds only where redis.conf asks for it.
    pub fn guard(&mut self) {
        self.guarded = true;
    }

    /// The node's master may be a Valkey, which must be told what the node can read. Without this call the handshake is that of
    /// Redis 7.0.15, so that a simulated master counts no error that a real one would not.
    pub fn tell_masters_the_version(&mut self) {
        self.tells_version = true;
    }

    /// Lends the node a clock that shows how long its commands take.
    pub fn set_stopwatch(&mut self, stopwatch: Stopwatch) {
        self.stopwatch = Some(stopwatch);
    }

    /// Lets CONFIG SET change where the node listens and where its files are.
    pub fn set_host_settings(&mut self, settings: Rc<dyn HostSettings>) {
        self.host_settings = Some(settings);
    }

    /// Whether an input is taken in even while the node is stalled: an answer of its disk, or of the target of a MIGRATE,
    /// and a signal, which interrupts whatever the process does.
    pub fn waits_for(&self, input: &Input) -> bool {
        matches!(input, Input::Disk { .. } | Input::Terminate { .. }) || self.migrations.concerns(input)
    }

    /// Whether what comes over a connection is taken in now, and does not only queue up.
    pub fn takes_from(&self, conn: ConnId) -> bool {
        !self.stalled() || self.migrations.waits_for(conn)
    }

    /// The configuration in force.
    pub fn config(&self) -> &Config {
        &self.config
    }

    /// The databases in order, for who takes the data elsewhere.
    pub fn databases(&self) -> &[Db] {
        &self.dbs
    }

    /// The code of the function libraries.
    pub fn library_codes(&self) -> Vec<Rc<[u8]>> {
        self.scripts.library_codes()
    }

    fn take_in(&mut self, input: Input) {
        self.turn_open = true;
        self.cron_waits &= matches!(input, Input::Disk { .. } | Input::Terminate { .. });
        match input {
            Input::Wake => self.wake(),
            Input::Received { conn, bytes } => self.received(conn, bytes),
            Input::Accepted { conn, listener, peer, local } => self.accepted(conn, listener, peer, local),
            Input::Connected { conn, local } => self.connected(conn, local),
            Input::Sent { conn, bytes } => self.sent(conn, bytes),
            Input::Closed { conn, error } => self.closed(conn, error),
            Input::Disk { op, result } => self.disk_done(op, result),
            Input::Terminate { signal } => self.terminate(signal),
        }
    }

    /// Redis's `beforeSleep`: what must happen before the node waits for the next event. Each stage that has to wait for
    /// the disk stalls the node and is entered again once the disk has answered.
    fn end_turn(&mut self) {
        loop {
            if !self.stalled() {
                if std::mem::take(&mut self.replies_due) {
                    self.flush_replies();
                    self.free_closing_clients();
                }
                while let Some(input) = self.inbox.pop_front() {
                    self.take_in(input);
                    if self.stalled() {
                        break;
                    }
                }
            }
            if self.stalled() {
                self.work_while_stalled();
                self.turn_open = false;
                return;
            }
            if self.scripts.is_busy() {
                // Those who ask are answered, and nothing else happens (`processEventsWhileBlocked`).
                self.flush_replies();
                self.free_closing_clients();
                self.turn_open = false;
                return;
            }
            // As in Redis the cron runs after all that was at hand has been read, and not while the process is blocked: a disk's answer and
            // a signal come in then too.
            if self.now.mono_us >= self.next_cron_us && !self.cron_waits {
                self.run_cron();
                if self.stalled() {
                    self.cron_waits = true;
                    continue;
                }
            }
            self.handle_blocked_timeouts();
            self.before_sleep_cluster();
            self.fast_expire_cycle();
            self.handle_ready_keys();
            self.before_sleep_replication();
            self.tell_prefixes();
            self.evict_clients();
            self.flush_aof();
            if self.stalled() {
                self.replies_due = true;
                self.cron_waits = true;
                continue;
            }
            self.flush_replies();
            self.free_closing_clients();
            self.turn_open = false;
            return;
        }
    }

    pub(crate) fn emit(&mut self, output: Output) {
        self.out.outputs.push_back(output);
    }

    pub(crate) fn log(&mut self, level: LogLevel, text: impl Into<String>) {
        if level >= log_threshold(self.config.loglevel) {
            self.out.outputs.push_back(Output::Log { level, text: text.into() });
        }
    }

    pub(crate) fn event(&mut self, event: Event) {
        self.out.outputs.push_back(Output::Event(event));
    }

    pub(crate) fn disk(&mut self, request: DiskRequest) -> OpId {
        self.out.disk(request)
    }

    pub(crate) fn connect(&mut self, host: &str, port: u16, conn_use: ConnUse) -> ConnId {
        let conn = ConnId(ConnId::OUTGOING | self.next_conn);
        self.next_conn += 1;
        self.conns.insert(conn, conn_use);
        self.out.outputs.push_back(Output::Connect { conn, host: host.to_owned(), port });
        conn
    }

    /// Forgets a connection and closes it.
    pub(crate) fn drop_conn(&mut self, conn: ConnId, flush: bool) {
        if self.conns.remove(conn).is_some() {
            self.out.outputs.push_back(Output::Close { conn, flush });
        }
    }

    /// Whether nobody else decides which keys have expired (`iAmMaster`). In a cluster a replica is one before it has found its master.
    pub(crate) fn is_master(&self) -> bool {
        !self.is_replica() && self.cluster().is_none_or(|cluster| cluster.is_master())
    }

    /// Whether this node is a replica of another.
    pub(crate) fn is_replica(&self) -> bool {
        self.repl.master.is_some()
    }
}

/// The least serious level that `loglevel` lets pass.
fn log_threshold(verbosity: Verbosity) -> LogLevel {
    match verbosity {
        Verbosity::Debug => LogLevel::Debug,
        Verbosity::Verbose => LogLevel::Verbose,
        Verbosity::Notice => LogLevel::Notice,
        Verbosity::Warning => LogLevel::Warning,
    }
}

/// The thresholds of the encodings as the configuration has them.
pub(crate) fn store_limits(config: &Config, seed: HashSeed) -> Limits {
    Limits {
        hash_max_listpack_entries: config.hash_max_listpack_entries as usize,
        hash_max_listpack_value: config.hash_max_listpack_value as usize,
        set_max_intset_entries: config.set_max_intset_entries as usize,
        zset_max_listpack_entries: config.zset_max_listpack_entries as usize,
        zset_max_listpack_value: config.zset_max_listpack_value as usize,
        list_max_listpack_size: i64::from(config.list_max_listpack_size),
        stream_node: NodeSize {
            bytes: usize::try_from(config.stream_node_max_bytes).unwrap_or(usize::MAX),
            entries: config.stream_node_max_entries as u64,
        },
        seed,
        ..Limits::default()
    }
}

#[cfg(test)]
mod tests;

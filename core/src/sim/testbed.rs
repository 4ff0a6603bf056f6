//! Redis servers for the tests of other programs: a cluster, a master with replicas or a single server, in this process.
//!
//! The test's client library sends its bytes through sockets ([`Testbed::connect`]), so redirections, retries and pipelines are its own. The
//! test breaks things with lines of the language for scenarios ([`Testbed::line`]), and virtual time goes on only when it is told to. Every
//! server has the address 127.0.0.1 and a port of its own, as if all ran on one machine, but each fails by itself.

#[cfg(feature = "redis")]
pub mod redis_rs;

use crate::host::NetError;
use crate::resp::{Decoder, Value, encode_command};
use crate::sim::fault::Action;
use crate::sim::process::Process;
use crate::sim::scenario::{
    Command, Console, Expect, Scenario, Script, TimeCommand, TimedCommand, When, parse_line,
};
use crate::sim::setup::{NODES_MAX, NodeSetup, Setup};
use crate::sim::terminal::{TermKind, TermLine};
use crate::sim::trace::Life;
use crate::sim::world::World;
use std::collections::BTreeMap;

/// How long a condition is waited for where no time is given, in virtual microseconds.
const UNTIL_WITHIN_US: u64 = 120_000_000;
/// How long [`Testbed::command`] waits for a reply, in virtual microseconds.
const REPLY_WITHIN_US: u64 = 60_000_000;
/// How long is between two looks at what came in, in virtual microseconds.
const LOOK_US: u64 = 20;
/// How many redirections [`Testbed::command`] follows.
const REDIRECTS_MAX: usize = 16;
/// The most events of one line. No line of a test comes near it; one that never ends is refused.
const EVENTS_MAX: u64 = 2_000_000_000;

/// Which servers there are.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Shape {
    /// A cluster with masters A1, B1, … and their replicas A2, B2, …
    Cluster {
        /// How many masters.
        shards: usize,
        /// How many replicas each has.
        replicas: usize,
    },
    /// The servers `master`, `replica1`, `replica2`, …
    Replicated {
        /// How many replicas.
        replicas: usize,
    },
    /// One server called `redis`.
    Single,
}

/// What a testbed is made of.
#[derive(Clone, Debug, PartialEq)]
pub struct Options {
    /// Which servers there are.
    pub shape: Shape,
    /// Everything random follows from it.
    pub seed: u64,
    /// The port of the first server; each further one has the next.
    pub first_port: u16,
    /// Lines of redis.conf for all servers.
    pub conf: String,
    /// What the servers' clocks show at the beginning, in microseconds since the Unix epoch.
    pub wall_us: u64,
}

impl Options {
    /// These servers, with all else as usual.
    pub fn new(shape: Shape) -> Options {
        let usual = Setup::six_nodes(1);
        Options { shape, seed: usual.seed, first_port: 7001, conf: String::new(), wall_us: usual.wall_us }
    }

    fn setup(&self) -> Result<Setup, String> {
        let count = match self.shape {
            Shape::Cluster { shards, replicas } => shards.saturating_mul(replicas.saturating_add(1)),
            Shape::Replicated { replicas } => replicas.saturating_add(1),
            Shape::Single => 1,
        };
        if count == 0 || count > NODES_MAX {
            return Err(format!("there can be 1 to {NODES_MAX} servers, not {count}"));
        }
        if self.first_port == 0 || usize::from(self.first_port) + count > 65_536 {
            return Err(format!("{count} servers need {count} ports, beginning with {}", self.first_port));
        }
        let mut setup = match self.shape {
            Shape::Cluster { shards, replicas } => Setup::cluster(self.seed, shards, replicas, 5000).formed(),
            Shape::Replicated { .. } | Shape::Single => {
                let node = |index: usize| {
                    let name = match (self.shape, index) {
                        (Shape::Single, _) => "redis".to_owned(),
                        (_, 0) => "master".to_owned(),
                        _ => format!("replica{index}"),
                    };
                    NodeSetup { name, ip: String::new(), conf: String::new() }
                };
                Setup {
                    nodes: (0..count).map(node).collect(),
                    formation: None,
                    ..Setup::six_nodes(self.seed)
                }
            }
        };
        for (index, node) in setup.nodes.iter_mut().enumerate() {
            let port = usize::from(self.first_port) + index;
            node.ip = "127.0.0.1".to_owned();
            // The bus has the port that the node has anyway, unless there is no such port.
            let rest = node.conf.split_once('\n').map_or("", |(_, rest)| rest);
            let bus = match self.shape {
                Shape::Cluster { .. } if port + 10_000 > 65_535 => {
                    format!("cluster-port {}\n", port - 10_000)
                }
                _ => String::new(),
            };
            let master = match self.shape {
                Shape::Replicated { .. } if index > 0 => format!("replicaof 127.0.0.1 {}\n", self.first_port),
                _ => String::new(),
            };
            // A replica is there at once, and does not wait for others that might come.
            node.conf = format!("port {port}\n{rest}{bus}{master}repl-diskless-sync-delay 0\n{}", self.conf);
            if !node.conf.ends_with('\n') {
                node.conf.push('\n');
            }
        }
        setup.wall_us = self.wall_us;
        // On one machine nothing is far away. A client that waits for each reply would feel it.
        (setup.net.latency_us, setup.net.jitter_us) = (5, 0);
        Ok(setup)
    }
}

/// A server's name and address.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Address {
    /// Its name in lines: `A1`.
    pub name: String,
    /// Always 127.0.0.1.
    pub host: String,
    /// The port for clients.
    pub port: u16,
}

/// A connection of a client library to a server.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Socket(u32);

impl Socket {
    /// Its number, for who cannot keep the value itself.
    pub fn number(self) -> u32 {
        self.0
    }

    /// The socket with this number.
    pub fn of_number(number: u32) -> Socket {
        Socket(number)
    }
}

/// Simulated servers inside a test's own process, with the sockets that lead to them.
pub struct Testbed {
    world: World,
    console: Console,
    /// The sockets of [`Testbed::command`] by server, each with the id of the process that it leads to.
    own: BTreeMap<String, (u32, Socket)>,
    /// Sockets that were closed, whose clients take the next connection.
    free: Vec<Socket>,
    made: u32,
}

impl Testbed {
    /// Starts the servers and lets time pass until all of them serve.
    ///
    /// # Errors
    /// What is wrong with the options, or why a server does not start.
    pub fn new(options: &Options) -> Result<Testbed, String> {
        let mut world = World::new(options.setup()?)?;
        world.keep_ledger(true);
        let mut testbed =
            Testbed { world, console: Console::new(), own: BTreeMap::new(), free: Vec::new(), made: 0 };
        for process in &testbed.world.procs {
            if let Life::Refused { reason } = &process.life {
                return Err(format!("{} does not start: {reason}", process.name));
            }
        }
        testbed.until("whole")?;
        Ok(testbed)
    }

    /// The world, to be read.
    pub fn world(&self) -> &World {
        &self.world
    }

    /// All servers, in the order of their ports.
    pub fn addresses(&self) -> Vec<Address> {
        let address = |p: &Process| Address { name: p.name.clone(), host: p.ip.clone(), port: p.port };
        self.world.procs.iter().map(address).collect()
    }

    /// The virtual time since the beginning, in microseconds.
    pub fn now_us(&self) -> u64 {
        self.world.now_us()
    }

    /// Lets so many virtual microseconds pass.
    pub fn run_for(&mut self, us: u64) {
        self.world.run_for(us);
    }

    /// Lets time pass until one of these sockets has received something or is closed, but no longer than so many virtual microseconds.
    pub fn run_until_received(&mut self, sockets: &[Socket], us_max: u64) {
        let until_us = self.now_us().saturating_add(us_max);
        while self.now_us() < until_us && !sockets.iter().any(|socket| self.has_news(*socket)) {
            self.world.run_until(until_us.min(self.now_us() + LOOK_US));
        }
    }

    /// Connects to a server, by its name. What is sent before the connection stands waits for it.
    ///
    /// # Errors
    /// There is no such server.
    pub fn connect(&mut self, server: &str) -> Result<Socket, String> {
        let socket = match self.free.pop() {
            Some(socket) => socket,
            None => {
                self.made += 1;
                let made = self.world.act(Action::AddClient { name: format!("client-{}", self.made) })?;
                Socket(made.ok_or("no client was made")?)
            }
        };
        self.world.keep_bytes(socket.0);
        if let Err(why) = self.world.act(Action::Connect { client: socket.0, node: server.to_owned() }) {
            self.free.push(socket);
            return Err(why);
        }
        Ok(socket)
    }

    /// Sends bytes. They arrive when time passes.
    pub fn send(&mut self, socket: Socket, bytes: &[u8]) {
        // A socket that its server has closed takes no more; who reads from it hears of that.
        let _ = self.world.act(Action::Send { client: socket.0, bytes: bytes.to_vec() });
    }

    /// Whether a server's process takes connections: not one that was killed, or has no power.
    pub fn is_listening(&self, server: &str) -> bool {
        self.process(server).is_some_and(|process| process.life.has_process())
    }

    fn process(&self, server: &str) -> Option<&Process> {
        self.world.procs.iter().find(|process| process.name == server)
    }

    /// Whether the connection stands.
    pub fn is_connected(&self, socket: Socket) -> bool {
        self.world.client_connected(socket.0)
    }

    /// Whether something has arrived, or the connection has ended.
    pub fn has_news(&self, socket: Socket) -> bool {
        self.world.has_bytes(socket.0) || self.ended(socket).is_some()
    }

    /// What has arrived since the last call.
    pub fn receive(&mut self, socket: Socket) -> Vec<u8> {
        self.world.take_bytes(socket.0)
    }

    /// Why the connection has ended, if it has.
    pub fn ended(&self, socket: Socket) -> Option<NetError> {
        self.world.client_ended(socket.0)
    }

    /// Closes a connection.
    pub fn close(&mut self, socket: Socket) {
        let _ = self.world.act(Action::Disconnect { client: socket.0 });
        self.world.take_bytes(socket.0);
        self.free.push(socket);
    }

    /// Runs a Redis command on a server, or without one on the cluster, where it follows redirections. Lets time pass until the reply is
    /// there. An error of the server is a value as well.
    ///
    /// # Errors
    /// There is no such server, or no reply comes.
    pub fn command<A: AsRef<[u8]>>(&mut self, server: Option<&str>, args: &[A]) -> Result<Value, String> {
        let mut bytes = Vec::new();
        encode_command(&mut bytes, args);
        let mut replies = self.request(server, &bytes, 1)?.0;
        replies.pop().ok_or_else(|| "no reply".to_owned())
    }

    /// The same for commands that are encoded already, with as many replies; gives these also as they came. The first redirection redirects
    /// all of them.
    fn request(
        &mut self,
        server: Option<&str>,
        bytes: &[u8],
        count: usize,
    ) -> Result<(Vec<Value>, Vec<u8>), String> {
        let mut at = match server {
            Some(name) => name.to_owned(),
            None => {
                let running = self.world.data_procs().find(|process| process.life == Life::Running);
                running.ok_or("no server is running")?.name.clone()
            }
        };
        let mut asking = false;
        for _ in 0..REDIRECTS_MAX {
            let (replies, raw) = self.ask(&at, asking, bytes, count)?;
            let redirect = replies.iter().find_map(|reply| redirection(reply.as_error()?));
            let Some((ask, next)) = redirect.filter(|_| server.is_none()) else { return Ok((replies, raw)) };
            let known = self.addresses().into_iter().find(|to| format!("{}:{}", to.host, to.port) == next);
            at = known.ok_or_else(|| format!("{at} redirects to {next}, which is no server here"))?.name;
            asking = ask;
        }
        Err(format!("there are more than {REDIRECTS_MAX} redirections"))
    }

    fn ask(
        &mut self,
        server: &str,
        asking: bool,
        bytes: &[u8],
        count: usize,
    ) -> Result<(Vec<Value>, Vec<u8>), String> {
        // 0 is nobody: what a process was told that has ended is told to the next one anew.
        let pid = self
            .process(server)
            .filter(|process| process.life == Life::Running)
            .map_or(0, |process| process.pid);
        let socket = match self.own.get(server) {
            Some(&(of, socket)) if of == pid && self.ended(socket).is_none() => socket,
            _ => {
                self.forget(server);
                let socket = self.connect(server)?;
                self.own.insert(server.to_owned(), (pid, socket));
                socket
            }
        };
        if asking {
            let mut first = Vec::new();
            encode_command(&mut first, &["ASKING"]);
            self.replies(server, socket, &first, 1)?;
        }
        self.replies(server, socket, bytes, count)
    }

    /// Sends bytes, and lets time pass until so many replies are there.
    fn replies(
        &mut self,
        server: &str,
        socket: Socket,
        bytes: &[u8],
        count: usize,
    ) -> Result<(Vec<Value>, Vec<u8>), String> {
        self.send(socket, bytes);
        let (mut decoder, mut replies, mut raw) = (Decoder::new(), Vec::new(), Vec::new());
        let until_us = self.now_us() + REPLY_WITHIN_US;
        while self.now_us() < until_us {
            self.run_until_received(&[socket], until_us - self.now_us());
            let received = self.receive(socket);
            decoder.feed(&received);
            raw.extend(received);
            while let Some(reply) = decoder.next().map_err(|_| format!("{server} does not speak RESP"))? {
                replies.push(reply);
            }
            if replies.len() >= count {
                return Ok((replies, raw));
            }
            if let Some(why) = self.ended(socket) {
                self.forget(server);
                let why = if why == NetError::Eof { "closed the connection" } else { why.strerror() };
                return Err(format!("{server}: {why}"));
            }
        }
        self.forget(server);
        Err(format!("{server} does not reply within {} s", REPLY_WITHIN_US / 1_000_000))
    }

    /// Closes the connection of [`Testbed::command`] to a server.
    fn forget(&mut self, server: &str) {
        if let Some((_, socket)) = self.own.remove(server) {
            self.close(socket);
        }
    }

    /// Carries out a line of the language for scenarios (docs/SCENARIO.md), such as `crash A1` or `A1> CLUSTER FAILOVER`, with as much time as
    /// it takes. Gives what redis-cli printed, if the line is for redis-cli.
    ///
    /// # Errors
    /// What is wrong with the line, why it cannot be done, or what is so instead of what was expected.
    pub fn line(&mut self, line: &str) -> Result<String, String> {
        let task = Task::of_line(line)?;
        self.finish(task)
    }

    /// Lets time pass until a condition of the language for scenarios holds: `role A2 master`, `cluster ok`.
    ///
    /// # Errors
    /// The condition is none, or does not hold within two minutes of virtual time, if it names no time itself.
    pub fn until(&mut self, condition: &str) -> Result<(), String> {
        let task = Task::until(condition)?;
        self.finish(task).map(|_| ())
    }

    fn finish(&mut self, mut task: Task) -> Result<String, String> {
        loop {
            if let Some(result) = self.go_on(&mut task, u64::MAX) {
                return result;
            }
        }
    }

    /// Goes on with a line for up to so many virtual microseconds; gives what came of it once it is over.
    pub fn go_on(&mut self, task: &mut Task, us_max: u64) -> Option<Result<String, String>> {
        let until_us = self.now_us().saturating_add(us_max);
        if let Some(text) = task.help.take() {
            return Some(Ok(text));
        }
        if !task.script.is_over() {
            task.script.go_on(&mut self.world, &mut self.console, until_us, EVENTS_MAX);
            if !task.script.is_over() {
                let stuck = us_max == u64::MAX;
                return stuck.then(|| Err("this takes longer than a test can wait".to_owned()));
            }
            let remark = task.script.refused().or_else(|| task.script.failures().first());
            if let Some(remark) = remark {
                return Some(Err(format!("{}: {}", remark.line, remark.why)));
            }
            task.reply_until_us = self.now_us() + REPLY_WITHIN_US;
        }
        if !task.is_typed {
            return Some(Ok(String::new()));
        }
        while self.console.answer(&self.world).is_none() {
            if self.now_us() >= task.reply_until_us {
                return Some(Err(format!("no reply within {} s", REPLY_WITHIN_US / 1_000_000)));
            }
            if self.now_us() >= until_us {
                return None;
            }
            self.world.run_for(LOOK_US);
        }
        let terminal = self.console.last_terminal();
        let printed = terminal.map(|terminal| self.world.take_terminal_output(terminal)).unwrap_or_default();
        let own =
            |line: &TermLine| matches!(line.kind, TermKind::Input | TermKind::Redirect | TermKind::Info);
        let lines: Vec<String> =
            printed.into_iter().filter(|line| !own(line)).map(|line| line.text).collect();
        Some(Ok(lines.join("\n")))
    }

    /// The run so far as a scenario, which plays the same everywhere, to the last byte.
    ///
    /// # Errors
    /// It has more actions than a scenario has lines.
    pub fn scenario(&self) -> Result<Scenario, String> {
        Scenario::of(&self.world)
    }

    /// The part of an address of the page that opens this run there, up to this instant: `#s=…`
    ///
    /// # Errors
    /// The run is too long for a link. [`Testbed::scenario`] has room for more.
    pub fn link(&self) -> Result<String, String> {
        let link = self.scenario()?.to_link().map_err(|error| error.to_string())?;
        Ok(format!("#s={link}"))
    }
}

/// A line on its way, for who has something else to do meanwhile: see [`Testbed::go_on`].
pub struct Task {
    script: Script,
    help: Option<String>,
    /// Whether it is typed into redis-cli, whose answer it waits for.
    is_typed: bool,
    reply_until_us: u64,
}

impl Task {
    /// A line of the language for scenarios.
    ///
    /// # Errors
    /// What is wrong with it.
    pub fn of_line(line: &str) -> Result<Task, String> {
        Task::new(parse_line(line).map_err(|error| error.to_string())?)
    }

    /// A condition to wait for; see [`Testbed::until`].
    ///
    /// # Errors
    /// It is none.
    pub fn until(condition: &str) -> Result<Task, String> {
        let mut command = parse_line(&format!("expect {condition}")).map_err(|error| error.to_string())?;
        if let Command::Expect(Expect { within_us: within @ None, for_us: None, .. }) = &mut command {
            *within = Some(UNTIL_WITHIN_US);
        }
        Task::new(command)
    }

    fn new(command: Command) -> Result<Task, String> {
        if let Command::Time(TimeCommand::Play | TimeCommand::Stop | TimeCommand::Speed { .. }) = command {
            return Err("here the test says how time goes: use `run for` and `run until`".to_owned());
        }
        let help = command.help_text();
        let is_typed = matches!(command, Command::Say { .. });
        let steps =
            if help.is_some() { Vec::new() } else { vec![TimedCommand { when: When::Next, what: command }] };
        let script = Script::new(&Scenario { steps, ..Scenario::new(Setup::six_nodes(1)) });
        Ok(Task { script, help, is_typed, reply_until_us: 0 })
    }
}

/// `MOVED 5798 127.0.0.1:7002` or `ASK …`: whether it is the latter, and the address.
pub fn redirection(error: &[u8]) -> Option<(bool, String)> {
    let mut words = std::str::from_utf8(error).ok()?.split(' ');
    let asking = match words.next()? {
        "MOVED" => false,
        "ASK" => true,
        _ => return None,
    };
    Some((asking, words.nth(1)?.to_owned()))
}

#[cfg(test)]
mod tests {
    use super::redirection;

    #[test]
    fn redirections_are_read() {
        assert_eq!(redirection(b"MOVED 5798 10.0.0.2:7002"), Some((false, "10.0.0.2:7002".into())));
        assert_eq!(redirection(b"ASK 1 h:1"), Some((true, "h:1".into())));
        assert_eq!(redirection(b"ERR no"), None);
        assert_eq!(redirection(b"MOVED"), None);
    }
}

//! The simulated shell behind the page's terminal, which lets people paste tutorials (docs/TERMINAL.md). It
//! translates commands such as `redis-server` and `docker run` into operations on the simulation (the
//! *world*).
//!
//! A *job* is one shell command line while it runs. It works on a copy of the world, and returns *effects*,
//! which the engine applies to the real one. So a run records only ordinary operations, and links and
//! rewinds replay without the shell.
//!
//! A job is a future that the engine polls by hand (`Job::resume`). When it needs a reply or a sleep,
//! `Shell::wait` emits that effect and yields. The two sides exchange data through a `Mailbox`.
//!
//! A *draft* is a file that no server has. It is kept in the `Workspace`, and is not part of the run.

mod addresses;
mod check_rdb;
mod client;
mod docker;
mod editor;
mod file_system;
mod files;
mod hints;
mod host;
mod launch;
mod processes;
mod prompts;
mod redis_cli;
mod servers;

pub use editor::Format;
pub use hints::{SYNC_DELAY_ADVICE, how_to_start_nodes};
pub use prompts::Connection;

use std::cell::{Ref, RefCell};
use std::pin::Pin;
use std::rc::Rc;
use std::task::{Context, Poll, Waker};
use vitrine_collections::OrdMap;
use vitrine_core::rng::Rng;
use vitrine_core::sim::model::Op;
use vitrine_core::sim::{TermLine, World};
use vitrine_protocol::{TermEntry, TermKind};
use vitrine_report::NodeId;
use vitrine_shell::{Flow, Halt, Host, Run, Scope, State, parse};

/// The first tab's working directory.
const HOME: &str = "/root";

/// The container that a command runs in.
type Place = Rc<docker::Container>;

/// What a job runs.
pub enum Request {
    Script(String),
    /// A line of redis.conf, for the open file.
    Directive(String),
    /// `exit` in a container's shell.
    Leave,
    /// A line of a Compose file.
    Yaml(String),
    /// A Redis command without a prompt.
    Command(String),
    /// A Redis command after a prompt with this address or node name.
    Prompted {
        address: String,
        command: String,
    },
}

/// A redis-cli that a job types into.
#[derive(Clone, Copy)]
pub enum Client {
    /// The one that the user types into.
    Current,
    /// A separate connection to the same target as this tab, so that the user's login and transaction are
    /// not disturbed.
    Beside(u16),
}

/// What the engine does for a job.
pub enum Effect {
    Print(TermEntry),
    Apply(Op),
    /// Sends the user's next commands to this tab's redis-cli.
    Attach {
        tab: u16,
        node: NodeId,
    },
    /// Refuses the user's next commands, because their redis-cli could not connect.
    Disconnect,
    /// Opens a container's shell, which has this prompt.
    Enter(String),
    /// Types a line for the user, who sees its reply.
    Type(String),
    /// Types lines, and resumes the job with their output.
    Call {
        client: Client,
        lines: Vec<String>,
    },
    /// Resumes the job after this many microseconds.
    Sleep(u64),
    /// Says that a file is open.
    Edit(Format),
}

/// The tab that a job was typed into.
#[derive(Clone, Copy)]
pub struct Origin {
    pub tab: u16,
    /// The tab whose redis-cli it uses.
    pub attached: u16,
    /// The node that this redis-cli is connected to.
    pub peer: Option<NodeId>,
    pub connection: Connection,
    /// The format of the open file.
    pub editing: Option<Format>,
    pub is_in_container: bool,
}

/// The shell's state that lasts from one job to the next.
#[derive(Default)]
pub struct Workspace {
    drafts: files::Drafts,
    /// Each tab's variables and working directory.
    scopes: OrdMap<u16, Scope<Place>>,
    /// The same for the shell that a tab has opened in a container.
    container_scopes: OrdMap<u16, Scope<Place>>,
    docker: docker::Docker,
    /// The servers that the user has tried to start.
    starts: addresses::Starts,
    /// The address that the tutorial has for this machine.
    host_ip: Option<String>,
    /// The node that each prompt means, or `None` if its redis-cli could not connect.
    prompts: OrdMap<String, Option<String>>,
    /// The AUTH command of each tab's `redis-cli -c -a`.
    logins: OrdMap<u16, String>,
    /// Whether the user may mistake the setup's servers for their own, and has not been told since the last script.
    should_name_target: bool,
    /// The file that pasted YAML goes to.
    open_yaml: editor::OpenYaml,
    /// The file that pasted directives go to.
    open_file: Option<String>,
    /// The file that directives went to because none was open, until a restart has checked it.
    fallback_file: Option<String>,
    /// Whether the user was told which server is used for port 6379, since the last script began.
    has_explained_port: bool,
    /// The source of `$RANDOM`.
    random: Option<Rng>,
}

impl Workspace {
    fn next_random(&mut self) -> u64 {
        self.random.get_or_insert_with(|| Rng::new(0)).next_u64()
    }

    fn scopes_of(&mut self, origin: Origin) -> &mut OrdMap<u16, Scope<Place>> {
        if origin.is_in_container { &mut self.container_scopes } else { &mut self.scopes }
    }

    /// Returns true if a line begins with a function that was defined in this tab.
    #[inline(never)]
    pub fn calls_function(&self, tab: u16, line: &str) -> bool {
        let name = line.split_whitespace().next().unwrap_or_default();
        self.scopes.get(&tab).is_some_and(|scope| scope.functions.contains_key(name))
    }

    /// Returns true once the user has tried to start a server.
    #[inline(always)]
    pub fn has_starts(&self) -> bool {
        self.starts.any()
    }
}

/// What a job and the engine pass to each other.
#[derive(Default)]
struct Mailbox {
    /// The job's copy of the world. It exists only while the job is polled: the two share their data, so a
    /// lasting copy would force the real world to clone whatever it changes.
    world: Option<World>,
    effects: Vec<Effect>,
    replies: Vec<TermLine>,
}

pub struct Job {
    future: Pin<Box<dyn Future<Output = ()>>>,
    mailbox: Rc<RefCell<Mailbox>>,
}

/// The result of running a job until it ends or has to wait.
pub struct Progress {
    pub effects: Vec<Effect>,
    pub is_done: bool,
}

impl Job {
    #[inline(never)]
    pub fn new(request: Request, origin: Origin, workspace: &mut Option<Rc<RefCell<Workspace>>>) -> Job {
        let workspace = workspace.get_or_insert_default().clone();
        let scope = workspace.borrow_mut().scopes_of(origin).get(&origin.tab).cloned().unwrap_or_default();
        let mailbox = Rc::<RefCell<Mailbox>>::default();
        let shell = Shell {
            state: State::new(scope),
            origin,
            workspace,
            mailbox: mailbox.clone(),
            line: 1,
            work: 0,
            has_tty: true,
            detached_output: None,
            partial_line: String::new(),
            has_explained_sync_delay: false,
        };
        Job { future: Box::pin(shell.run(request)), mailbox }
    }

    /// Continues the job. `replies` is the output of its last [`Effect::Call`].
    #[inline(never)]
    pub fn resume(&mut self, world: &World, replies: Vec<TermLine>) -> Progress {
        self.mailbox.replace(Mailbox { world: Some(world.clone()), effects: Vec::new(), replies });
        let is_done = self.future.as_mut().poll(&mut Context::from_waker(Waker::noop())).is_ready();
        Progress { effects: self.mailbox.take().effects, is_done }
    }
}

/// Returns true if a script continues on the next line, as in a loop or a here-document.
#[inline(never)]
pub fn is_unfinished(script: &str) -> bool {
    let statements = parse(script, Shell::DIALECT, None).0;
    ["\\", "|", "&&"].iter().any(|end| script.ends_with(end))
        || statements.iter().any(|statement| statement.is_unfinished)
}

/// A running job. The submodules add its programs.
struct Shell {
    state: State<Place>,
    origin: Origin,
    workspace: Rc<RefCell<Workspace>>,
    mailbox: Rc<RefCell<Mailbox>>,
    /// The line of its script that is running.
    line: u32,
    /// The work since it last waited, in bytes of text.
    work: usize,
    /// False under `docker exec` without `-t`, where redis-cli prints raw replies.
    has_tty: bool,
    /// The output of the detached container that is starting.
    detached_output: Option<String>,
    /// The output after the last line break. The page shows whole lines, so this waits for the rest.
    partial_line: String,
    /// Whether the note on the sync delay was printed. One command can start several replicas.
    has_explained_sync_delay: bool,
}

impl Shell {
    async fn run(mut self, request: Request) {
        if self.scope.folder.is_empty() {
            let own = self.servers().into_iter().find(|server| server.tab() == self.origin.tab);
            self.scope.folder = own.map_or_else(|| HOME.to_owned(), |server| server.folder);
        }

        // A link or a reload brings servers that this workspace has not seen start.
        for server in self.servers().iter().filter(|server| server.launch.is_some()) {
            let starts = &mut self.workspace.borrow_mut().starts;
            starts.ports.insert(server.entry.port);
            starts.has_used_docker |= server.container().is_some();
        }

        let result = match request {
            Request::Script(script) => self.run_script(&script).await,
            Request::Directive(line) => self.set_directive(&line),
            Request::Leave => self.leave_container().await,
            Request::Yaml(line) => self.append_yaml(&line),
            Request::Command(line) => self.type_command(&line).await,
            Request::Prompted { address, command } => self.type_at(&address, &command).await,
        };
        self.flush();
        self.end_line();
        if let Err(Halt::Unclear(why) | Halt::Over(why)) = result {
            self.show_errors(&why);
        }
        self.workspace.borrow_mut().scopes_of(self.origin).insert(self.origin.tab, self.scope.clone());
    }

    async fn run_script(&mut self, script: &str) -> Run {
        self.check_place(script)?;
        self.workspace.borrow_mut().has_explained_port = false;
        let result = self.script(script).await;
        let mut workspace = self.workspace.borrow_mut();
        workspace.should_name_target = workspace.has_starts();
        result
    }

    fn world(&self) -> Ref<'_, World> {
        Ref::map(self.mailbox.borrow(), |it| it.world.as_ref().expect("the job is being polled"))
    }

    fn emit(&self, effect: Effect) {
        self.mailbox.borrow_mut().effects.push(effect);
    }

    /// Prints a remark of Vitrine's own, which no pipe receives.
    fn note(&self, text: impl Into<String>) {
        self.emit(Effect::Print(TermEntry::own(TermKind::Note, text.into())));
    }

    /// Applies an operation to the copy too, so that the next command sees its result.
    fn apply(&self, op: Op) -> Run<()> {
        self.mailbox.borrow_mut().world.as_mut().expect("the job is being polled").apply(op.clone())?;
        self.emit(Effect::Apply(op));
        Ok(())
    }

    /// Suspends the job until the engine has finished a call or a sleep.
    async fn wait(&mut self, effect: Effect) -> Vec<TermLine> {
        self.flush();
        self.emit(effect);

        // Yield exactly once. The engine polls again when the effect is complete.
        let mut has_waited = false;
        let once = |_: &mut Context<'_>| match std::mem::replace(&mut has_waited, true) {
            true => Poll::Ready(()),
            false => Poll::Pending,
        };
        std::future::poll_fn(once).await;

        self.work = 0;
        std::mem::take(&mut self.mailbox.borrow_mut().replies)
    }
}

fn file_name(path: &str) -> &str {
    path.rsplit('/').next().unwrap_or(path)
}

/// Returns a word as redis-cli and redis.conf need it.
fn quoted(word: &str) -> String {
    let is_plain = !word.is_empty() && word.bytes().all(|b| b.is_ascii_graphic() && !b"\"'".contains(&b));
    if is_plain { word.to_owned() } else { vitrine_core::config::text::quote(word.as_bytes()) }
}

fn command_line(words: &[String]) -> String {
    words.iter().map(|word| quoted(word)).collect::<Vec<_>>().join(" ")
}

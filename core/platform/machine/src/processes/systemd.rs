//! `systemctl` and `service`.
//!
//! A host parses the command, resolves its units to nodes, and runs it. Only the processes are simulated: there
//! are no unit files, and no list of the units that start at boot. A verb that needs those is left to the host.

use super::listing::Process;
use super::{Grace, Processes, Sender, send_signal, stop};
use vitrine_core::sim::{Life, World};
use vitrine_report::{NodeId, SECOND_US};
use vitrine_shell::Run;
use vitrine_shell::options::Options;

/// How long systemd waits for a start, and for a stop before SIGKILL, in microseconds.
pub const SYSTEMD_TIMEOUT_US: u64 = 90 * SECOND_US;
/// The status of `is-active` and `status` for a unit that does not run.
const NOT_RUNNING: i32 = 3;

/// What a command does to its units.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Verb {
    /// `start`, or `enable --now`.
    Start,
    /// `stop`, `disable --now` or `mask --now`.
    Stop,
    /// `restart`.
    Restart,
    /// `kill`.
    Kill,
    /// It prints their state.
    Query(Query),
    /// It changes systemd's own configuration and no process, as `enable` and `daemon-reload` do.
    Configure,
    /// Any other verb.
    Other,
}

/// A verb that prints the state of units.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Query {
    /// `status`.
    Status,
    /// `is-active`.
    IsActive,
    /// `is-failed`.
    IsFailed,
    /// `show`.
    Show,
}

/// A host that has systemd.
pub trait Units: Processes {
    /// Starts those nodes of a command that are not running. Returns the command's status.
    async fn start_units(&mut self, command: &UnitCommand<'_>, nodes: &[NodeId]) -> Run;

    /// Handles a command that acts on no process, or whose output is not known: [`Verb::Configure`],
    /// [`Verb::Other`], and `show` of most properties.
    fn run_unmodeled(&mut self, command: &UnitCommand<'_>, nodes: &[NodeId]) -> Run;
}

/// A parsed `systemctl` or `service` command.
pub struct UnitCommand<'a> {
    program: &'a str,
    /// The verb as it was written.
    pub word: String,
    /// What it does.
    pub verb: Verb,
    /// The names of its units.
    pub units: Vec<String>,
    options: Options<'a>,
}

impl<'a> UnitCommand<'a> {
    /// Parses `systemctl VERB UNIT...` or `service UNIT VERB`.
    pub fn parse(program: &'a str, args: &'a [String]) -> Run<UnitCommand<'a>> {
        let options = Options::of(args, "s signal n lines p property");
        options
            .only(program, "s signal n lines p property value q quiet now l full no-pager no-ask-password")?;
        let (word, units) = match (program, &options.rest[..]) {
            ("service", [unit, word]) => (word.clone(), vec![unit.clone()]),
            ("systemctl", [word, units @ ..]) => (word.clone(), units.to_vec()),
            _ => return Err("Write `systemctl stop UNIT` or `service UNIT stop`.".into()),
        };

        let verb = match word.as_str() {
            "start" => Verb::Start,
            "enable" if options.has("now") => Verb::Start,
            "stop" => Verb::Stop,
            "disable" | "mask" if options.has("now") => Verb::Stop,
            "restart" => Verb::Restart,
            "kill" => Verb::Kill,
            "status" => Verb::Query(Query::Status),
            "is-active" => Verb::Query(Query::IsActive),
            "is-failed" => Verb::Query(Query::IsFailed),
            "show" => Verb::Query(Query::Show),
            "enable" | "disable" | "mask" | "unmask" | "daemon-reload" | "reset-failed" => Verb::Configure,
            _ => Verb::Other,
        };
        Ok(UnitCommand { program, word, verb, units, options })
    }

    /// Returns true if it has `--quiet`.
    pub fn is_quiet(&self) -> bool {
        self.options.has("q quiet")
    }

    /// Returns the reason for refusing a verb.
    pub fn refusal(&self) -> String {
        let UnitCommand { program, word, .. } = self;
        format!("`{program} {word}` is not supported here. Use stop, start, restart, kill or status.")
    }

    /// Runs the command on the nodes of its units.
    pub async fn run<H: Units>(&self, host: &mut H, nodes: &[NodeId]) -> Run {
        match self.verb {
            Verb::Configure | Verb::Other => host.run_unmodeled(self, nodes),
            _ if nodes.is_empty() => Err("The unit is missing. Write `systemctl stop redis-server`.".into()),
            Verb::Start | Verb::Stop | Verb::Restart => {
                if self.verb != Verb::Start {
                    stop(host, nodes, Grace::Usual(SYSTEMD_TIMEOUT_US)).await?;
                }
                if self.verb == Verb::Stop { Ok(0) } else { host.start_units(self, nodes).await }
            }
            Verb::Kill => {
                let signal = self.options.value("s signal").unwrap_or("TERM").parse()?;
                send_signal(host, nodes, signal, Sender::Operator)
            }
            Verb::Query(query) => {
                let answer = self.answer(query, &host.simulation(), nodes, H::IS_INTERACTIVE);
                let Some((text, status)) = answer else { return host.run_unmodeled(self, nodes) };
                host.print(&text).map(|_| status)
            }
        }
    }

    /// Returns the output and the status of a query, if they are known.
    fn answer(
        &self,
        query: Query,
        world: &World,
        nodes: &[NodeId],
        shows_nodes: bool,
    ) -> Option<(String, i32)> {
        let units: Vec<Unit> = nodes.iter().map(|&node| Unit::of(world, node)).collect();
        let mut text = String::new();
        for (unit, &node) in units.iter().zip(nodes) {
            text += &match query {
                Query::Status if shows_nodes => {
                    format!("● {}.service\n{}", world.name_of_host(node), unit.status())
                }
                Query::Status => unit.status(),
                Query::Show => self.property(unit)?,
                _ if self.is_quiet() => String::new(),
                Query::IsActive | Query::IsFailed => format!("{}\n", unit.state),
            };
        }

        let count = |state: &str| units.iter().filter(|unit| unit.state == state).count();
        let status = match query {
            Query::Status if count("active") < units.len() => NOT_RUNNING,
            Query::IsActive if count("active") == 0 => NOT_RUNNING,
            Query::IsFailed if count("failed") == 0 => 1,
            _ => 0,
        };
        Some((text, status))
    }

    /// Returns the line of `show -p NAME`, if the property is simulated.
    fn property(&self, unit: &Unit) -> Option<String> {
        let [name] = self.options.values("p property").collect::<Vec<_>>()[..] else { return None };
        let value = match name {
            "MainPID" => unit.process.as_ref().map_or(0, |process| process.entry.pid).to_string(),
            "ActiveState" => unit.state.to_owned(),
            "SubState" => unit.substate.to_owned(),
            _ => return None,
        };
        Some(if self.options.has("value") { format!("{value}\n") } else { format!("{name}={value}\n") })
    }
}

/// The unit of a node.
struct Unit {
    /// Its `ActiveState`.
    state: &'static str,
    /// Its `SubState`.
    substate: &'static str,
    process: Option<Process>,
}

impl Unit {
    fn of(world: &World, node: NodeId) -> Unit {
        let (state, substate) = match world.node_entry(node).map(|entry| entry.process) {
            Some(Life::Running | Life::Paused) => ("active", "running"),
            Some(Life::Exited { code: 0 } | Life::PowerLost) | None => ("inactive", "dead"),
            Some(_) => ("failed", "failed"),
        };
        Unit { state, substate, process: Process::of(world, node, "redis-sentinel", false) }
    }

    /// Returns the lines of `status` that the simulation can fill in.
    fn status(&self) -> String {
        let active = format!("     Active: {} ({})\n", self.state, self.substate);
        match &self.process {
            Some(process) => format!("{active}   Main PID: {} ({})\n", process.entry.pid, process.name),
            None => active,
        }
    }
}

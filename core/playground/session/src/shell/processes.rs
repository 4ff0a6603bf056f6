//! Connects the terminal to the programs of [`vitrine_machine::processes`]: ps, pgrep, kill, systemctl and their
//! relatives.
//!
//! Each signal becomes a scenario command, which a note names: `kill -9 PID` runs `:kill A1`. A *local* server
//! is one that the user started from this shell, and has a `launch`.

use super::launch::SETTLE_US;
use super::servers::Server;
use super::{Effect, Shell};
use std::ops::Deref;
use vitrine_core::sim::World;
use vitrine_core::sim::language::{parse_line, show_name};
use vitrine_core::sim::model::{FaultKind, Op};
use vitrine_machine::processes::{
    self, Event, ProcessError, ProcessTable, Processes, PsFormat, Selector, Sender, UnitCommand, Units, Verb,
    has_process,
};
use vitrine_report::NodeId;
use vitrine_report::numbers::time;
use vitrine_shell::Run;

const PS_ADVICE: &str = "Type ps to see the processes here.";

/// Returns the scenario command for the operation of a signal.
fn verb_of(op: &Op) -> &'static str {
    match op {
        Op::Fault { fault: FaultKind::Kill { .. }, .. } => "kill",
        Op::Fault { fault: FaultKind::Pause { .. }, .. } => "pause",
        Op::Resume { .. } => "resume",
        Op::Restart { .. } => "restart",
        _ => "shutdown",
    }
}

impl Processes for Shell {
    const IS_INTERACTIVE: bool = true;

    fn simulation(&self) -> impl Deref<Target = World> {
        self.world()
    }

    fn apply_step(&mut self, ops: &[Op]) -> Run<()> {
        ops.iter().try_for_each(|op| self.apply(op.clone()))
    }

    async fn wait_for_exit(&mut self, node: NodeId, limit_us: u64) -> Run<bool> {
        let mut left_us = limit_us;
        while left_us > 0 && has_process(&self.world(), node) {
            self.wait(Effect::Sleep(SETTLE_US.min(left_us))).await;
            left_us = left_us.saturating_sub(SETTLE_US);
        }
        Ok(!has_process(&self.world(), node))
    }

    fn misses_sigterm(&self, node: NodeId) -> bool {
        self.world().spec(node).container.misses_sigterm
    }

    fn report(&mut self, event: Event<'_>) {
        // Docker prints its own replies about a container.
        let is_container = |node| self.server(node).is_some_and(|server| server.container().is_some());
        let name = |node| show_name(self.world().name_of_host(node)).to_string();
        match event {
            Event::NotRunning(node) if !is_container(node) => {
                self.note(format!("{} is not running.", name(node)))
            }
            Event::Signaled { node, op, sender } if sender == Sender::Operator || !is_container(node) => {
                self.note(format!("Ran :{} {}", verb_of(op), name(node)));
            }
            Event::GraceExpired { node, grace_us } if !is_container(node) => {
                self.note(format!("{} did not exit within {}.", name(node), time(grace_us)));
            }
            _ => {}
        }
    }
}

impl ProcessTable for Shell {
    fn select(&mut self, selector: &Selector<'_>) -> Run<Vec<NodeId>> {
        let visible = self.visible_nodes();
        let nodes = selector.matching(self, &visible)?;
        // The real program fails silently.
        if nodes.is_empty() && selector.program == "pkill" {
            self.note(format!("No process matches. {PS_ADVICE}"));
        }
        Ok(nodes)
    }

    fn fail_with(&mut self, error: &ProcessError<'_>) -> Run {
        self.print_error(&format!("{error}\n{PS_ADVICE}"), error.status())
    }
}

impl Units for Shell {
    async fn start_units(&mut self, _command: &UnitCommand<'_>, nodes: &[NodeId]) -> Run {
        for &node in nodes {
            let server = self.server(node).ok_or("The node was removed.")?;
            if server.is_up() {
                self.note(format!("{} is already running.", server.entry.name));
            } else {
                self.start_again(&server).await?;
                self.explain_unread_directives(&server);
            }
        }
        Ok(0)
    }

    fn run_unmodeled(&mut self, command: &UnitCommand<'_>, _nodes: &[NodeId]) -> Run {
        if command.verb == Verb::Configure {
            return self.skip_unit_command();
        }
        let advice = "To start a server, type redis-server --port 6379\n\
                      For a cluster node, add --cluster-enabled yes";
        Err(format!("{}\n{advice}", command.refusal()).into())
    }
}

impl Shell {
    /// Returns the nodes that the process table has. Once there are local servers, only those count: a
    /// tutorial's `pkill redis` does not mean the nodes on other hosts.
    fn visible_nodes(&self) -> Vec<NodeId> {
        let servers = match &self.scope.place {
            Some(container) => Vec::from_iter(self.server_in(container)),
            None => self.servers(),
        };
        let has_local = self.workspace.borrow().has_starts();
        servers
            .iter()
            .filter(|server| server.launch.is_some() == has_local)
            .map(|server| server.index)
            .collect()
    }

    /// Runs ps, netstat or ss.
    pub(super) fn list_processes(&mut self, program: &str, args: &[String]) -> Run {
        let nodes = self.visible_nodes();
        if program == "ps" {
            processes::ps(self, &PsFormat::parse(args)?, &nodes)
        } else {
            processes::sockets(self, program, args, &nodes)
        }
    }

    /// Applies a scenario command such as `kill` to a server.
    pub(super) fn act(&self, verb: &str, server: &Server, args: &str) -> Run<()> {
        let line = format!("{verb} {} {args}", show_name(&server.entry.name));
        let command = parse_line(line.trim_end()).map_err(|error| error.to_string())?;
        command.op().into_iter().try_for_each(|op| self.apply(op))
    }

    /// Like `act`, and prints which scenario command ran.
    pub(super) fn signal(&self, verb: &str, server: &Server) -> Run<()> {
        self.act(verb, server, "")?;
        self.note(format!("Ran :{verb} {}", show_name(&server.entry.name)));
        Ok(())
    }

    /// Runs kill, pkill or killall, and gives the signal time to act.
    pub(super) async fn kill(&mut self, program: &str, args: &[String]) -> Run {
        self.refuse_pods()?;
        let status = processes::kill(self, program, args)?;
        if status == 0 {
            self.wait(Effect::Sleep(SETTLE_US)).await;
        }
        Ok(status)
    }

    /// Finds a unit: by a node's name, by the port that it ends with, or as the default server.
    fn service(&self, name: &str) -> Run<Server> {
        let name = name.trim_end_matches(".service");
        let port = name.rsplit(|c: char| !c.is_ascii_digit()).next().and_then(|port| port.parse().ok());
        let found = (self.server_named(name).or_else(|| self.server_at("localhost", port?))).or_else(|| {
            self.default_server().filter(|_| matches!(name, "redis" | "redis-server" | "valkey"))
        });
        found.ok_or_else(|| {
            format!("There is no server `{name}`. Use one of these names: {}", self.server_list()).into()
        })
    }

    fn skip_unit_command(&self) -> Run {
        self.note("Skipped: the servers here do not need this step.");
        Ok(0)
    }

    /// Runs systemctl or service.
    pub(super) async fn manage(&mut self, program: &str, args: &[String]) -> Run {
        self.refuse_pods()?;
        let command = UnitCommand::parse(program, args)?;
        if matches!(command.verb, Verb::Configure | Verb::Other) {
            return self.run_unmodeled(&command, &[]);
        }

        let mut nodes = Vec::new();
        for name in &command.units {
            let server = match self.service(name) {
                // Tutorials begin by starting Docker, or by enabling the units that they have installed.
                Err(_) if command.word == "enable" || (name == "docker" && command.verb == Verb::Start) => {
                    return self.skip_unit_command();
                }
                found => found?,
            };
            if self.is_cluster_stand_in(&server) && self.server_named(name).is_none() {
                self.explain_stand_in(&server, name);
            }
            nodes.push(server.index);
        }
        command.run(self, &nodes).await
    }

    /// Runs a command as if it were typed into a node's tab.
    pub(super) async fn run_on_node(&mut self, server: Server, command: &[String]) -> Run {
        if matches!(command, [shell] if shell.ends_with("sh")) {
            return Err(format!("For a shell there, choose {} beside the prompt.", server.entry.name).into());
        }
        let tab = std::mem::replace(&mut self.origin.tab, server.tab());
        let folder = std::mem::replace(&mut self.scope.folder, server.folder);
        let result = self.nested(command).await;
        self.origin.tab = tab;
        self.scope.folder = folder;
        result
    }
}

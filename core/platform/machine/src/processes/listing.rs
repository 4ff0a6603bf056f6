//! What a server's process looks like, and the programs that list all of them: `ps`, `netstat` and `ss`.
//!
//! The columns are those of the real programs, because scripts select them by position. Figures that the
//! simulation does not have, such as the CPU time, are 0.

use super::Processes;
use vitrine_core::sim::view::NodeEntry;
use vitrine_core::sim::{Life, ProgramKind, World};
use vitrine_report::NodeId;
use vitrine_shell::Run;
use vitrine_shell::options::Options;

/// The process of a node.
pub(super) struct Process {
    pub node: NodeId,
    pub entry: NodeEntry,
    pub name: &'static str,
    /// Its command line, as Redis rewrites it: `redis-server *:7001 [cluster]`.
    pub title: String,
}

impl Process {
    /// Returns `None` if the node has no process.
    pub fn of(
        world: &World,
        node: NodeId,
        sentinel_program: &'static str,
        shows_address: bool,
    ) -> Option<Process> {
        let entry = world.node_entry(node).filter(|entry| entry.process.has_process())?;
        let (name, mode) = match world.node_at(node) {
            _ if world.program_of(node) == Some(ProgramKind::Sentinel) => (sentinel_program, " [sentinel]"),
            Some(server) if server.config().cluster_enabled => ("redis-server", " [cluster]"),
            _ => ("redis-server", ""),
        };
        let title = format!("{name} {}:{}{mode}", if shows_address { &entry.ip } else { "*" }, entry.port);
        Some(Process { node, entry, name, title })
    }
}

/// Returns the processes of those nodes that have one.
pub(super) fn processes<H: Processes>(host: &H, nodes: &[NodeId]) -> Vec<Process> {
    let world = host.simulation();
    nodes
        .iter()
        .filter_map(|&node| Process::of(&world, node, host.sentinel_program(), H::IS_INTERACTIVE))
        .collect()
}

#[derive(Clone, Copy)]
enum Columns {
    /// `ps -e`.
    Short,
    /// `ps -ef`.
    Full,
    /// `ps ax`.
    Bsd,
    /// `ps aux`.
    User,
}

/// The parsed arguments of `ps`.
pub struct PsFormat {
    columns: Columns,
    /// Whether the real program would list daemons too, and not only the processes that have a terminal.
    pub has_daemons: bool,
}

impl PsFormat {
    /// Parses options with or without a dash, as in `ps -ef` and `ps aux`.
    pub fn parse(args: &[String]) -> Run<PsFormat> {
        let with_dash = |arg: &String| if arg.starts_with('-') { arg.clone() } else { format!("-{arg}") };
        let dashed: Vec<String> = args.iter().map(with_dash).collect();
        let options = Options::of(&dashed, "");
        options.only("ps", "a A e f u w x")?;

        // Without a dash, `e` and `f` add the environment and draw a tree. Neither changes the columns.
        let unix = Options::of(args, "");
        let columns = if options.has("u") {
            Columns::User
        } else if unix.has("f") {
            Columns::Full
        } else if unix.has("e A") && !options.has("x") {
            Columns::Short
        } else {
            Columns::Bsd
        };
        Ok(PsFormat { columns, has_daemons: unix.has("e A") || options.has("x") })
    }

    fn text(&self, processes: &[Process], shows_nodes: bool) -> String {
        let mut text = String::from(match self.columns {
            Columns::Short => "  PID TTY          TIME CMD\n",
            Columns::Full => "UID        PID  PPID  C STIME TTY          TIME CMD\n",
            Columns::Bsd => "  PID TTY      STAT   TIME COMMAND\n",
            Columns::User => "USER       PID %CPU %MEM    VSZ   RSS TTY      STAT START   TIME COMMAND\n",
        });
        for Process { entry, name, title, .. } in processes {
            let pid = entry.pid;
            let state = if entry.process == Life::Paused { "Tsl" } else { "Ssl" };
            text += &match self.columns {
                Columns::Short => format!("{pid:>5} ?        00:00:00 {name}"),
                Columns::Full => format!("redis    {pid:>5}     1  0 00:00 ?        00:00:00 {title}"),
                Columns::Bsd => format!("{pid:>5} ?        {state}    0:00 {title}"),
                Columns::User => {
                    format!("redis    {pid:>5}  0.0  0.0      0     0 ?        {state}  00:00   0:00 {title}")
                }
            };
            text += &if shows_nodes { format!(" ({})\n", entry.name) } else { "\n".to_owned() };
        }
        text
    }
}

/// Runs `ps` on a machine that has these nodes.
pub fn ps<H: Processes>(host: &mut H, format: &PsFormat, nodes: &[NodeId]) -> Run {
    let text = format.text(&processes(host, nodes), H::IS_INTERACTIVE);
    host.print(&text)
}

fn socket_table(program: &str, args: &[String], processes: &[Process]) -> Run<String> {
    let options = Options::of(args, "");
    options.only(program, "a l n p t u")?;

    let mut text = String::from(if program == "ss" {
        "State  Recv-Q Send-Q Local Address:Port    Peer Address:Port Process\n"
    } else {
        "Proto Recv-Q Send-Q Local Address           Foreign Address         State       PID/Program name\n"
    });
    for Process { entry, name, .. } in processes {
        let (pid, address) = (entry.pid, format!("{}:{}", entry.ip, entry.port));
        text += &if program == "ss" {
            format!(
                "LISTEN 0      511    {address:<21} 0.0.0.0:*         users:((\"{name}\",pid={pid},fd=6))\n"
            )
        } else {
            format!("tcp        0      0 {address:<23} 0.0.0.0:*               LISTEN      {pid}/{name}\n")
        };
    }
    Ok(text)
}

/// Runs `netstat` or `ss` on a machine that has these nodes. Whatever the options, it lists their listening
/// sockets, as `-ltnp` does.
pub fn sockets(host: &mut impl Processes, program: &str, args: &[String], nodes: &[NodeId]) -> Run {
    let text = socket_table(program, args, &processes(host, nodes))?;
    host.print(&text)
}

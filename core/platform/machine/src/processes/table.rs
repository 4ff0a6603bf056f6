//! The programs that select processes by ID, name or pattern: `kill`, `pkill`, `killall`, `pgrep` and `pidof`.

use super::listing::{Process, processes};
use super::{Processes, Sender, has_process, send_signal};
use vitrine_collections::OrderBy;
use vitrine_report::NodeId;
use vitrine_shell::Run;
use vitrine_shell::filters::filter;
use vitrine_shell::options::Options;
use vitrine_shell::programs::signal::{Signal, with_signal_option};

/// Why a program has failed. It is displayed as that program's message.
#[derive(Debug, thiserror::Error)]
pub enum ProcessError<'a> {
    /// `kill` or `killall` has no operand.
    #[error("{program}: usage: {program} [-s SIGNAL | -SIGNAL] {} ...", if *program == "kill" { "pid" } else { "name" })]
    NoOperand {
        /// The program's name.
        program: &'a str,
    },
    /// `pgrep` or `pkill` has no operand.
    #[error("{program}: no matching criteria specified")]
    NoPattern {
        /// The program's name.
        program: &'a str,
    },
    /// `pgrep` or `pkill` has more than one operand.
    #[error("{program}: only one pattern can be provided")]
    SeveralPatterns {
        /// The program's name.
        program: &'a str,
    },
    /// No process has an operand of `kill` as its ID.
    #[error("kill: ({pid}) - No such process")]
    NoSuchProcess {
        /// The operand.
        pid: &'a str,
        /// The node whose last process had that ID.
        node: Option<NodeId>,
    },
    /// No process has an operand of `killall` as its name.
    #[error("{name}: no process found")]
    NoProcessFound {
        /// The operand.
        name: &'a str,
    },
}

impl ProcessError<'_> {
    /// Returns the program's exit status.
    pub fn status(&self) -> i32 {
        match self {
            ProcessError::NoOperand { program: "kill" }
            | ProcessError::NoPattern { .. }
            | ProcessError::SeveralPatterns { .. } => 2,
            _ => 1,
        }
    }
}

/// A host whose processes can be selected by name.
pub trait ProcessTable: Processes {
    /// Returns the nodes that a name or a pattern refers to. They need not be running.
    fn select(&mut self, selector: &Selector<'_>) -> Run<Vec<NodeId>>;

    /// Reports a failure. Returns the program's status, or refuses the command.
    fn fail_with(&mut self, error: &ProcessError<'_>) -> Run;
}

/// An operand of `pgrep` or of a similar program.
pub struct Selector<'a> {
    /// The program's name.
    pub program: &'a str,
    /// The program's options.
    pub options: &'a Options<'a>,
    /// A name for `killall` and `pidof`, and otherwise an extended regular expression.
    pub text: &'a str,
}

impl Selector<'_> {
    /// Returns the nodes whose processes match by name, or with `-f` by title.
    pub fn matching(&self, host: &mut impl Processes, nodes: &[NodeId]) -> Run<Vec<NodeId>> {
        let mut grep_args = vec![if takes_pattern(self.program) { "-qE" } else { "-qFx" }.to_owned()];
        grep_args.extend(self.options.has("i").then(|| "-i".to_owned()));
        grep_args.extend(self.options.has("x").then(|| "-x".to_owned()));
        grep_args.push(format!("--regexp={}", self.text));

        let mut found = Vec::new();
        for Process { node, name, title, .. } in processes(host, nodes) {
            let input = host.replace_input(Some(if self.options.has("f") { title } else { name.to_owned() }));
            let status = filter(host, "grep", &grep_args);
            host.restore_input(input);
            found.extend((status? == 0).then_some(node));
        }
        Ok(found)
    }
}

fn takes_pattern(program: &str) -> bool {
    matches!(program, "pgrep" | "pkill")
}

fn check_operands<'a>(program: &'a str, operands: &[String]) -> Result<(), ProcessError<'a>> {
    match operands {
        [] if takes_pattern(program) => Err(ProcessError::NoPattern { program }),
        [] if program != "pidof" => Err(ProcessError::NoOperand { program }),
        [_, _, ..] if takes_pattern(program) => Err(ProcessError::SeveralPatterns { program }),
        _ => Ok(()),
    }
}

/// Returns the nodes that one operand selects. With `-n` that is the newest process, and with `-o` the oldest.
fn select(host: &mut impl ProcessTable, selector: &Selector<'_>) -> Run<Vec<NodeId>> {
    let nodes = host.select(selector)?;
    if !selector.options.has("n o") {
        return Ok(nodes);
    }
    let by_age = processes(host, &nodes).into_iter().map(|process| (process.entry.pid, process.node));
    let chosen = if selector.options.has("n") { by_age.max() } else { by_age.min() };
    Ok(Vec::from_iter(chosen.map(|(_, node)| node)))
}

/// Returns the node whose process has an ID, after reporting it if there is none.
fn with_pid(host: &mut impl ProcessTable, pid: &str) -> Run<Option<NodeId>> {
    let all = host.simulation().present_nodes();
    match all.find(|entry| entry.pid.to_string() == pid.trim()) {
        Some((node, entry)) if entry.process.has_process() => Ok(Some(node)),
        exited => {
            host.fail_with(&ProcessError::NoSuchProcess { pid, node: exited.map(|(node, _)| node) })?;
            Ok(None)
        }
    }
}

/// Runs `kill`, `pkill` or `killall`.
pub fn kill(host: &mut impl ProcessTable, program: &str, args: &[String]) -> Run {
    let args = with_signal_option(args);
    let options = Options::of(&args, "s signal");
    // For pkill, `-s` selects a session.
    options.only(program, if program == "pkill" { "signal f i n o x" } else { "s signal" })?;
    let signal: Signal = options.value("s signal").unwrap_or("TERM").parse()?;
    if let Err(error) = check_operands(program, &options.rest) {
        return host.fail_with(&error);
    }

    // The host may refuse an operand, so resolve them all before the first signal.
    let mut nodes = Vec::new();
    let mut has_missed = false;
    for text in &options.rest {
        if program == "kill" {
            nodes.extend(with_pid(host, text)?);
            continue;
        }
        let found = select(host, &Selector { program, options: &options, text })?;
        if program == "killall" && !found.iter().any(|&node| has_process(&host.simulation(), node)) {
            host.fail_with(&ProcessError::NoProcessFound { name: text })?;
            has_missed = true;
        }
        nodes.extend(found);
    }

    Ok(send_signal(host, &nodes, signal, Sender::Operator)? | i32::from(has_missed))
}

/// Returns the output of `pgrep` or `pidof`.
fn found_text(program: &str, options: &Options<'_>, mut found: Vec<Process>) -> String {
    found.order_by_key(|process| process.entry.pid);
    found.dedup_by_key(|process| process.node);
    let row = |Process { entry, name, title, .. }: &Process| match entry.pid {
        pid if options.has("a") => format!("{pid} {title}\n"),
        pid if options.has("l") => format!("{pid} {name}\n"),
        pid => format!("{pid}\n"),
    };

    if options.has("c") {
        format!("{}\n", found.len())
    } else if program == "pidof" && !found.is_empty() {
        let newest_first: Vec<String> = found.iter().rev().map(|it| it.entry.pid.to_string()).collect();
        newest_first.join(" ") + "\n"
    } else {
        found.iter().map(row).collect()
    }
}

/// Runs `pgrep` or `pidof`.
pub fn find(host: &mut impl ProcessTable, program: &str, args: &[String]) -> Run {
    let options = Options::of(args, "");
    options.only(program, if program == "pgrep" { "a c f i l n o x" } else { "" })?;
    if let Err(error) = check_operands(program, &options.rest) {
        return host.fail_with(&error);
    }

    let mut nodes = Vec::new();
    for text in &options.rest {
        nodes.extend(select(host, &Selector { program, options: &options, text })?);
    }
    let found = processes(host, &nodes);
    let status = i32::from(found.is_empty());
    host.print(&found_text(program, &options, found))?;
    Ok(status)
}

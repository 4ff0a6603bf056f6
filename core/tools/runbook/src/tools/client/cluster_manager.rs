//! Simulates `redis-cli --cluster …` (the *cluster manager*) in a runbook, including the answers to its
//! prompts.
//!
//! The simulator's terminal implements the tool itself. `Shell::cluster_manager` translates the runbook's
//! addresses, types the command, answers its prompts, and turns its errors into findings. `verb` is the
//! subcommand, such as `create`, `reshard` or `check`.

use super::redis_cli::port_of;
use super::session::command_line;
use crate::judge::advice;
use crate::script::effect::{Effect, of_redis_cli};
use crate::shell::Shell;
use crate::shell::output::Output;
use crate::tools::kubectl::network::Route;
use crate::tools::parts::Sessions;
use crate::words::clipped;
use crate::workspace::connections::Session;
use vitrine_core::sim::TermKind;
use vitrine_core::sim::model::Op;
use vitrine_core::sim::terminal::Answer;
use vitrine_kubernetes::image::Image;
use vitrine_report::runbook::{Pace, Topic};
use vitrine_report::{Level, NodeId, SECOND_US};
use vitrine_shell::Run;
use vitrine_shell::programs::redis::Invocation;

/// The maximum time that the tool may run between prompts, in virtual microseconds.
const WORK_US_MAX: u64 = 1800 * SECOND_US;
/// The maximum number of prompts answered.
const QUESTIONS_MAX: usize = 100;

/// Returns the last lines of a text.
fn tail(text: &str, lines: usize) -> String {
    text.lines()
        .skip(text.lines().count().saturating_sub(lines))
        .fold(String::new(), |tail, line| tail + line + "\n")
}

impl Sessions<'_> {
    /// Judges the output of `call`, which prints `address: reply` for each node and succeeds regardless of
    /// the replies.
    fn judge_call(&mut self, output: &str, command: &[String]) {
        let lower: Vec<String> = command
            .iter()
            .take_while(|word| !word.starts_with("--"))
            .map(|word| word.to_lowercase())
            .collect();
        let words: Vec<&str> = lower.iter().map(String::as_str).collect();
        for (node, entry) in (0..).zip(self.rehearsal.world.node_entries()) {
            let start = format!("{}:{}: ", entry.ip, entry.port);
            match output.lines().find_map(|line| line.strip_prefix(&start)) {
                Some(reply)
                    if ["ERR ", "NOPERM ", "MOVED ", "READONLY "]
                        .iter()
                        .any(|code| reply.starts_with(code)) =>
                {
                    self.judge_error(node, reply, &words)
                }
                Some(_) => self.rehearsal.record_accepted(node, &words, false),
                None => {}
            }
        }
    }
}

impl Shell {
    /// Replaces the runbook's addresses with those of the simulated nodes. Returns these nodes; `None` if one cannot be reached.
    async fn resolve_addresses(
        &mut self,
        verb: &str,
        args: &mut Vec<String>,
        from: usize,
    ) -> Run<Option<Vec<NodeId>>> {
        // The first address may be two arguments, `HOST PORT`.
        if let Some([host, port]) = args.get(from..from + 2)
            && !host.contains(':')
            && !host.starts_with('-')
            && port.parse::<u16>().is_ok()
        {
            let joined = format!("{host}:{port}");
            args.splice(from..from + 2, [joined]);
        }

        let addresses_max = match verb {
            "create" => usize::MAX,
            "add-node" => 2,
            _ => 1,
        };
        let mut nodes = Vec::new();
        for arg in args.iter_mut().skip(from).filter(|arg| arg.contains(':')).take(addresses_max) {
            let Some((host, port)) = arg.rsplit_once(':') else { continue };
            let image =
                self.machines().pod_shell().and_then(|shell| Image::of(&shell.environment.image).release());
            if addresses_max > 1
                && !host.is_empty()
                && host.parse::<std::net::IpAddr>().is_err()
                && image.is_some_and(|(major, _)| major < 7)
            {
                let text = format!("ERR Invalid node address specified: {}", clipped(arg, 1));
                let advice =
                    "Before 7.0, redis-cli passes a name on to `CLUSTER MEET`. Use the pods' IP addresses.";
                return self.fail(text, advice, 1).map(|_| None);
            }

            let Route::Node(node) = self.network().route(Some(host), Some(port_of(port)?), true).await?
            else {
                return Ok(None);
            };
            nodes.push(node);
            *arg = self
                .rehearsal
                .world
                .node_entry(node)
                .map(|entry| format!("{}:{}", entry.ip, entry.port))
                .unwrap_or_default();
        }
        Ok(Some(nodes))
    }

    /// Returns the answer to a prompt: from standard input, from pasted output, or an implied `yes`.
    fn answer_to(&mut self, question: &str, asked_before: usize) -> Option<String> {
        if let Some(input) = self.input.as_mut().filter(|input| !input.is_empty()) {
            let line: String = input.drain(..input.find('\n').map_or(input.len(), |end| end + 1)).collect();
            return Some(line.trim().to_owned());
        }
        let pasted = self
            .rehearsal
            .pasted_output()
            .lines()
            .filter_map(|line| line.strip_prefix(question.trim()))
            .map(str::trim)
            .nth(asked_before);
        let agrees = question.contains("yes")
            && (self.pace == Pace::Person
                || self.scope.environment("REDISCLI_CLUSTER_YES").as_deref() == Some("1"));
        pasted.filter(|answer| !answer.is_empty()).or(agrees.then_some("yes")).map(str::to_owned)
    }

    /// Runs the tool. `options.manager` has `--cluster`, its subcommand, and their options.
    pub(in crate::tools) async fn cluster_manager(
        &mut self,
        mut session: Session,
        options: &Invocation,
    ) -> Run {
        let mut args = options.manager.clone();
        let option_index = args
            .iter()
            .position(|arg| arg == "--cluster")
            .ok_or("`--cluster` is missing. Write `redis-cli --cluster check HOST:PORT`.")?;
        let verb = args.get(option_index + 1).cloned().unwrap_or_default();
        if matches!(verb.as_str(), "backup" | "import") {
            return Err(
                format!("`--cluster {verb}` is not simulated. Test this step on real servers.").into()
            );
        }
        if matches!(verb.as_str(), "reshard" | "rebalance" | "fix")
            && self.rehearsal.world.nodes().flatten().any(|node| node.cluster_databases() > 1)
        {
            return Err(format!("`--cluster {verb}` is not simulated with `cluster-databases` above 1. redis-cli would lose the keys outside database 0, so use valkey-cli 9.").into());
        }

        self.sessions().replace_pasted_ids(&mut args);
        let Some(nodes) = self.resolve_addresses(&verb, &mut args, option_index + 2).await? else {
            return Ok(1);
        };
        session.node = *nodes.first().ok_or("The address of a node is missing. Write it as `HOST:PORT`.")?;
        if verb == "create" && self.pods().skips_creation(&nodes, &args) {
            return Ok(0);
        }

        let spec = self.rehearsal.world.spec(session.node);
        let mut announced =
            spec.conf.lines().filter_map(|line| Some(line.split_once("cluster-announce-ip ")?.1));
        let is_on_host = self.scope.place.as_ref().is_none_or(|it| !it.is_container)
            && self.rehearsal.containers.helper.is_none();
        if is_on_host
            && spec.container.is_of_compose()
            && announced.any(|host| !host.contains(['.', ':']) && host != "localhost")
        {
            self.rehearsal.doubt(
                self.rehearsal.line,
                "The nodes announce names that only containers can resolve. Run this with `docker exec`.",
            );
        }

        let words = [vec!["redis-cli".to_owned()], options.login_options(), args.clone()].concat();
        if of_redis_cli(&args[option_index..]) != Some(Effect::No) {
            self.rehearsal.begin_step();
        }
        if verb == "call" {
            self.rehearsal.begin_write(&args);
        }
        let result = self.run_dialog(&session, command_line(&words)).await;
        self.rehearsal.end_write();
        let (output, errors) = result?;

        self.rehearsal.record_output(&tail(&output, 4), 4);
        self.connections.answer = Answer { text: output.clone(), error: !errors.is_empty() };
        if verb == "call" {
            self.sessions().judge_call(&output, &args[option_index + 3..]);
        }
        self.judge_tool_errors(&verb, session.node, &errors);
        // A reshard prints a line for each slot.
        self.print_reply(&tail(&output, 4000)).map(|_| i32::from(!errors.is_empty()))
    }

    /// Reports the tool's errors. For `check` and `info`, problems that predate the runbook are only notes.
    fn judge_tool_errors(&mut self, verb: &str, queried_node: NodeId, errors: &[String]) {
        let is_inherited = |error: &&String| {
            matches!(verb, "check" | "info")
                && error.trim().lines().all(|line| self.rehearsal.is_inherited(line, queried_node))
        };
        let (inherited, new): (Vec<&String>, Vec<&String>) = errors.iter().partition(is_inherited);
        self.inherited_failure = (new.is_empty() && !inherited.is_empty()).then_some(self.rehearsal.line);
        let (level, errors, opening) = if new.is_empty() {
            (Level::Note, inherited, "This was already the case before the first line. ")
        } else {
            (Level::Error, new, "")
        };
        // A script that waits for a healthy cluster expects `check` to fail in the meantime.
        if let Some(error) = errors.first().filter(|_| !self.expects_failure()) {
            let advice = errors.iter().map(|error| advice::on_error(error)).find(|advice| !advice.is_empty());
            let text = format!("{opening}redis-cli says: {}", clipped(error, 2));
            self.rehearsal.add_finding(level, Topic::Reply, text, advice.unwrap_or_default());
        }
    }

    /// Runs the tool to completion, and answers its prompts. Returns its output and the errors in it.
    async fn run_dialog(&mut self, session: &Session, mut line: String) -> Run<(String, Vec<String>)> {
        let terminal = self.sessions().terminal(session)?;
        let mut output = String::new();
        let mut errors = Vec::new();
        let mut asked = Vec::<String>::new();
        loop {
            let limit_us = WORK_US_MAX + self.rehearsal.work_us();
            let lines = self.sessions().type_line(terminal, line, limit_us).await?;
            for printed in lines.into_iter().filter(|line| line.kind != TermKind::Input) {
                output += &format!("{}\n", printed.text);
                let marked = printed.text.lines().filter(|line| {
                    ["[ERR]", "[WARNING]", "*** Please fix"].iter().any(|mark| line.starts_with(mark))
                });
                let marked: Vec<String> = marked.map(str::to_owned).collect();
                errors.extend(if marked.is_empty() && printed.kind == TermKind::Error {
                    vec![printed.text]
                } else {
                    marked
                });
            }

            let question = self.rehearsal.world.terminal_prompt(terminal);

            // The ordinary prompt means that the tool has exited.
            if question.ends_with("> ") {
                // `fix` first prints the problems that it then repairs.
                errors.retain(|error| {
                    !(output.contains(">>> Fixing") || output.contains(">>> Covering"))
                        || !error.starts_with('[')
                });
                return Ok((output, errors));
            }

            let answer =
                match self.answer_to(&question, asked.iter().filter(|other| **other == question).count()) {
                    None => self.next_answer(&question)?,
                    answer => answer,
                };
            let Some(answer) = answer.filter(|_| asked.len() < QUESTIONS_MAX) else {
                self.rehearsal.act(Op::Interrupt { terminal })?;
                let question = question.trim().replace(". ", ", ");
                return Err(format!("redis-cli asks “{question}”, and gets no answer. Supply the answer, or add `--cluster-yes`; for a reshard also `--cluster-from`, `--cluster-to` and `--cluster-slots`.").into());
            };
            asked.push(question);
            line = answer;
        }
    }
}

//! Simulates commands on other machines and in containers: `ssh`, `nc -z`, and kubectl for a setup without a
//! manifest.
//!
//! `run_attached` decides how standard input and a terminal reach the remote command, also for `docker exec`.
//! Two common mistakes depend on this. `ssh` inside `while read` consumes the loop's remaining input. And a
//! terminal (`-t`) ends each line with a carriage return, which breaks comparisons of the output.

use super::client::redis_cli::port_of;
use super::kubectl::network::Route;
use super::processes::machines::Until;
use crate::shell::output::Output;
use crate::shell::{Scope, Shell};
use crate::tools::parts::{Machines, Network};
use crate::workspace::hosts::{Place, is_loopback, unknown_machine};
use vitrine_core::sim::Life;
use vitrine_machine::processes::{Grace, Sender, send_signal, stop};
use vitrine_report::runbook::Topic;
use vitrine_report::{Level, NodeId, SECOND_US};
use vitrine_shell::options::Options;
use vitrine_shell::programs::signal::Signal;
use vitrine_shell::streams::Reader;
use vitrine_shell::{Run, boxed, placeholder_in};

/// How long a pod gets to stop before SIGKILL, in microseconds.
const POD_STOP_US: u64 = 30 * SECOND_US;
/// The status of ssh if it cannot connect.
const SSH_FAILED: i32 = 255;
/// Prefixes of the `ssh -o` settings that affect only authentication and transport.
const SSH_SETTINGS: &str = "addressfamily batchmode checkhostip compression connect control forward globalknown gssapi identit \
                            loglevel passwordauth port preferredauth proxy pubkey serveralive stricthost tcpkeepalive user";

/// How a remote command is connected to this shell.
pub struct Attached {
    pub program: &'static str,
    /// How to keep the program from reading the standard input.
    pub advice: &'static str,
    pub has_input: bool,
    pub has_terminal: bool,
}

/// What runs remotely.
pub enum Remote<'a> {
    Program(&'a [String]),
    Script(&'a str),
    Login,
}

impl Machines<'_> {
    /// Returns the machine that commands currently run on.
    pub(super) fn current_machine(&self, what: &str) -> Result<Place, String> {
        let world = &self.rehearsal.world;
        let only = || Place::named(self.rehearsal, "localhost").ok().filter(|place| place.nodes.len() == 1);
        self.scope.place.clone().or_else(only).ok_or_else(|| unknown_machine(world, what))
    }

    pub(super) fn process_state(&self, node: NodeId) -> Option<Life> {
        self.rehearsal.world.node_entry(node).map(|entry| entry.process)
    }
}

impl Network<'_> {
    /// Returns true if a TCP connection to a node succeeds, as it does for a process that is paused.
    pub async fn is_listening(&mut self, host: &str, port: &str) -> Run<bool> {
        self.rehearsal.advance(super::START_US).await?;
        let port = port_of(port)?;
        if port == 22 {
            let nodes = Place::named(self.rehearsal, host)?.nodes;
            return Ok(nodes
                .iter()
                .any(|&node| self.machines().process_state(node) != Some(Life::PowerLost)));
        }
        let Route::Node(node) = self.route(Some(host), Some(port), false).await? else { return Ok(false) };
        let is_open = self.machines().process_state(node).is_some_and(|life| life.has_process());
        if !is_open {
            self.state.print_diagnostic(&format!(
                "connect to {host} port {port} (tcp) failed: Connection refused"
            ))?;
        }
        Ok(is_open)
    }

    pub(super) async fn netcat(&mut self, args: &[String]) -> Run {
        let options = Options::of(args, "w");
        options.only("nc", "z v n w 4")?;
        let ([host, port], true) = (&options.rest[..], options.has("z")) else {
            return Err("`nc` only tests a port here. Write `nc -z HOST PORT`, or use redis-cli.".into());
        };
        let is_open = self.is_listening(host, port).await?;
        if is_open && options.has("v") {
            self.state.print_error(&format!("Connection to {host} {port} port [tcp/*] succeeded!"), 0)?;
        }
        Ok(i32::from(!is_open))
    }
}

impl Shell {
    /// Runs something remotely. The program forwards all of its input, whether the remote command reads it or not.
    pub(super) async fn run_attached(&mut self, attached: Attached, scope: Scope, remote: Remote<'_>) -> Run {
        let Attached { program, advice, has_input, has_terminal } = attached;
        let has_unread_input = has_input && self.input.as_ref().is_some_and(|input| !input.is_empty());
        if has_unread_input && self.is_read_by_lines && self.loops > 0 {
            let text =
                format!("`{program}` reads the rest of the loop's input, so the loop skips its other lines.");
            self.rehearsal.add_finding(Level::Warning, Topic::Script, text, advice);
        }
        if !has_input
            && !self.is_read_by_lines
            && self.input.as_ref().is_some_and(|input| !input.trim().is_empty())
        {
            self.rehearsal.record_output(&format!("`{program}` does not forward its standard input."), 1);
        }
        if has_unread_input && has_terminal && self.output_matters() {
            return Err("A terminal would echo this input. Write the line without `-t`.".into());
        }

        let input = (!has_input).then(|| self.replace_input(Some(String::new())));
        // On the operator's screen a terminal makes no difference.
        let is_captured = self.is_captured() || self.streams.reader(2).is_some();
        let before = (has_terminal && is_captured).then(|| self.begin_capture(Reader::Terminal));
        let result = match remote {
            Remote::Program(args) => boxed(|| self.program_in(scope, args)).await,
            Remote::Script(script) => boxed(|| self.child_shell(scope, script)).await,
            Remote::Login => boxed(|| self.login_shell(scope)).await,
        };
        let printed = before.map(|before| self.end_capture(before));

        match input {
            Some(input) => drop(self.restore_input(input)),
            None => self.input.iter_mut().for_each(String::clear),
        }
        if let Some(printed) = printed {
            self.print(&printed.replace('\n', "\r\n"))?;
        }
        result
    }

    /// Runs `ssh`, which accepts options both before and after the host.
    pub(super) async fn ssh(&mut self, args: &[String]) -> Run {
        const VALUED: &str = "b c F i J l o p S";
        let before_host = Options::leading(args, VALUED);
        let (target, after_host) = before_host.rest.split_first().ok_or("Write `ssh HOST COMMAND`.")?;
        let after_host = Options::leading(after_host, VALUED);
        let values = |name| before_host.values(name).chain(after_host.values(name));
        for options in [&before_host, &after_host] {
            options.only("ssh", "b c F i J l o p S n t T q A a C x 4 6")?;
        }

        let mut wait_us = SECOND_US;
        for setting in values("o").map(str::to_lowercase) {
            if !SSH_SETTINGS.split(' ').any(|known| setting.starts_with(known)) {
                return Err(format!("The `ssh` option `{setting}` is not supported here. Remove it.").into());
            }
            let seconds =
                setting.strip_prefix("connecttimeout").and_then(|rest| rest.get(1..)?.parse::<u16>().ok());
            wait_us = seconds.map_or(wait_us, |seconds| u64::from(seconds) * SECOND_US);
        }

        let host = target.rsplit('@').next().unwrap_or(target);
        placeholder_in(host)?;
        let place = match self.scope.place.clone().filter(|_| is_loopback(host)) {
            Some(place) => place,
            None => Place::named(&self.rehearsal, host)?,
        };
        if place.nodes.iter().all(|&node| self.machines().process_state(node) == Some(Life::PowerLost)) {
            self.rehearsal.advance(wait_us.min(self.time_left_us())).await?;
            let text = format!("ssh: connect to host {host} port 22: Connection timed out");
            return self.fail(text, "The machine is down. Wait until it is up again.", SSH_FAILED);
        }

        // The option parser reads `-4` and `-6` as `-n 4` and `-n 6`, so only an `-n` without a value counts.
        let has_input = !values("n").any(str::is_empty);
        // One `-t` allocates a terminal only if the input is one.
        let has_terminal =
            values("T").count() == 0 && values("t").count() > usize::from(!has_input || self.input.is_some());
        let script = after_host.rest.join(" ");
        let remote = if after_host.rest.is_empty() { Remote::Login } else { Remote::Script(&script) };
        let attached = Attached { program: "ssh", advice: "Write `ssh -n`.", has_input, has_terminal };
        let status = self.run_attached(attached, Scope::at(place), remote).await?;
        if has_terminal && values("q").count() == 0 {
            self.print_diagnostic(&format!("Connection to {host} closed.\r"))?;
        }
        Ok(status)
    }

    /// Returns the scope of a command in a container; `None`, after an error message, if the container does not run.
    pub(super) fn container_scope(&mut self, container: &str, place: Place) -> Run<Option<Scope>> {
        let state = match self.machines().process_state(place.nodes[0]) {
            Some(Life::Running) => return Ok(Some(Scope::at(place))),
            Some(Life::Paused) => "paused",
            _ => "not running",
        };
        let advice = "A container exits with its Redis server. Do this before you stop it, or on the volume.";
        self.fail(format!("Error response from daemon: container {container} is {state}"), advice, 1)
            .map(|_| None)
    }

    async fn kubectl_exec(&mut self, options: &Options<'_>) -> Run {
        let pod = &options.rest[1];
        let Some(scope) = self.container_scope(pod, Place::container(&self.rehearsal, pod)?)? else {
            return Ok(1);
        };
        let has_input = options.has("i stdin");
        let has_terminal = options.has("t tty") && has_input && self.input.is_none();
        let attached = Attached { program: "kubectl exec", advice: "Remove `-i`.", has_input, has_terminal };
        boxed(|| self.run_attached(attached, scope, Remote::Program(&options.rest[2..]))).await
    }

    /// Treats each node as a pod that restarts in place.
    pub(super) async fn kubectl_without_pods(&mut self, args: &[String]) -> Run {
        let options = Options::of(args, "n namespace c container context kubeconfig grace-period");
        let words: Vec<&str> = options.rest.iter().map(String::as_str).collect();
        if !matches!(words.first(), Some(&("get" | "logs" | "describe"))) {
            options.only(
                "kubectl",
                "n namespace c container context kubeconfig grace-period force i stdin t tty",
            )?;
        }
        let pods = match &words[..] {
            ["exec", _, _, ..] => return boxed(|| self.kubectl_exec(&options)).await,
            ["cp", ..] => return crate::tools::files::commands::copy(self, "kubectl", &options.rest[1..]),
            ["get" | "logs" | "describe", ..] if !self.output_matters() => {
                self.rehearsal.record_output("This changes nothing in the simulator.", 1);
                return Ok(0);
            }
            ["delete", "pod" | "pods" | "po", pods @ ..] if !pods.is_empty() => pods,
            ["delete", pods @ ..] if !pods.is_empty() && pods.iter().all(|pod| pod.starts_with("pod/")) => pods,
            _ => return Err("Without a manifest, the check supports only kubectl `exec`, `cp` and `delete pod`. Write what happens to each node, such as `:restart NODE`. Open your Kubernetes manifest to check the rest.".into()),
        };
        for pod in pods {
            let nodes = Place::container(&self.rehearsal, pod)?.nodes;
            if options.has("force") {
                send_signal(self, &nodes, Signal::Kill, Sender::Supervisor)?;
            } else {
                stop(self, &nodes, Grace::of(options.number("grace-period")?, POD_STOP_US)).await?;
            }
            self.servers().start(&nodes, Until::Started).await?;
            self.rehearsal
                .record_output("The pod restarts immediately here, with its disk and its address. Open your manifest to simulate pods.", 1);
        }
        Ok(0)
    }
}

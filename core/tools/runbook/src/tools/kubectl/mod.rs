//! Simulates kubectl in a runbook, for a setup that was imported from Kubernetes manifests.
//!
//! The simulator has its own kubectl, which runs in a simulated terminal. `Shell::kubectl` types most
//! commands there, waits for them, and turns their errors into findings. `exec`, `run`, `port-forward` and
//! `cp` are handled by the submodules instead, in the runbook's own shell, so that the Redis commands and
//! files that they involve are judged.
//!
//! A *step* is a command that changes something, and later events are attributed to it. A *gap* is a feature
//! that the simulated kubectl lacks, which makes the check incomplete.

mod clients;
mod container;
mod forwards;
mod installs;
pub mod network;

use crate::script::packages::package_change;
use crate::shell::output::Output;
use crate::shell::{Shell, TIMED_OUT};
use crate::tools::parts::Pods;
use crate::words::{clipped, file_name, time};
use vitrine_core::sim::Target;
use vitrine_core::sim::kubernetes::{ShellResult, UNSUPPORTED};
use vitrine_core::sim::model::{Gap, GapKind, Op};
use vitrine_core::sim::terminal::{ANSWER_LEN_MAX, Answer};
use vitrine_import::word_list::is_in;
use vitrine_kubernetes::kubectl::{Effect, HINT, effect, rejection};
use vitrine_report::runbook::Topic;
use vitrine_report::{Level, SECOND_US};
use vitrine_shell::options::Options;
use vitrine_shell::{Halt, Run, boxed, placeholder_in};

/// The options that take a value and can precede the command.
const GLOBAL_OPTIONS: &str = "n namespace context kubeconfig request-timeout";
/// Programs that manage the processes of a machine.
const HOST_PROGRAMS: &str = "ssh scp rsync docker docker-compose podman systemctl service kill pkill killall pgrep pidof \
    ps reboot poweroff shutdown redis-server valkey-server redis-sentinel valkey-sentinel sync sysctl mkfs";

/// Quotes a word for the shell, if necessary.
fn quoted(word: &str) -> String {
    let is_plain = |c: char| c.is_ascii_alphanumeric() || "-_./=:,@".contains(c);
    if !word.is_empty() && word.chars().all(is_plain) {
        word.to_owned()
    } else {
        format!("'{}'", word.replace('\'', "'\\''"))
    }
}

/// Returns the terminal line for these arguments and this standard input.
fn line_of(args: &[String], input: Option<&str>) -> String {
    let line = args.iter().fold("kubectl".to_owned(), |line, arg| line + " " + &quoted(arg));
    let Some(input) = input else { return line };
    let tag = (0..).map(|number| format!("END{number}")).take(100).find(|tag| !input.contains(tag));
    match tag.filter(|_| input.ends_with('\n')) {
        Some(tag) => format!("{line} <<'{tag}'\n{input}{tag}"),
        None => format!("{line} < <(printf %s {})", quoted(input)),
    }
}

/// Returns true if a command only displays objects, and has failed because their type is not simulated.
fn lists_other_types(args: &[String], gap: Option<&Gap>) -> bool {
    const TYPES: &str = "pv persistentvolume sc storageclass storageclasses ing ingress ingresses ns namespace ds daemonset rs \
                         replicaset cj cronjob hpa horizontalpodautoscaler sa serviceaccount crd customresourcedefinition \
                         netpol networkpolicy networkpolicies endpointslice role rolebinding quota resourcequota";
    let named = gap.filter(|it| it.kind == GapKind::ResourceType).and_then(|it| it.subject.as_deref());
    let is_real =
        |name: &str| name.contains('.') || is_in(TYPES, name) || is_in(TYPES, name.trim_end_matches('s'));
    named.is_some_and(is_real)
        && Options::of(args, GLOBAL_OPTIONS).rest.first().is_some_and(|verb| is_in("get describe", verb))
}

/// Returns the remedy for an error of kubectl.
fn advice_on(errors: &str) -> &str {
    const ADVICE: [(&str, &str); 6] = [
        ("more than one PodDisruptionBudget", "Let only one disruption budget select the pod."),
        ("namespaces \"", "Use the namespace of the manifest."),
        (
            "(NotFound)",
            "Check the name and the namespace. A deleted pod is missing until its controller creates it again.",
        ),
        ("container not found", "Wait for the pod first: `kubectl wait --for=condition=Ready pod/NAME`."),
        ("host assigned", "Wait for the pod first: `kubectl wait --for=condition=Ready pod/NAME`."),
        ("local storage", "Make sure that a replica has the data, and add `--delete-emptydir-data`."),
    ];
    let hint = errors.lines().find_map(|line| line.strip_prefix(HINT));
    hint.or_else(|| ADVICE.iter().find(|it| errors.contains(it.0)).map(|it| it.1)).unwrap_or_default()
}

impl Pods<'_> {
    /// Refuses a program that acts on a server's machine, if the servers are pods.
    pub(super) fn refuse_for_pods(&self, name: &str, args: &[String]) -> Run<()> {
        let acts_on_host = is_in(HOST_PROGRAMS, name.split('.').next().unwrap_or(name))
            || package_change(name, args).is_some();
        if !self.rehearsal.world.has_pods() || !acts_on_host {
            return Ok(());
        }
        Err(format!(
            "These servers run in pods, which `{name}` does not manage. Use `kubectl exec`, `kubectl delete pod` or \
             `kubectl set image`, or a line such as `:kill NODE`."
        )
        .into())
    }

    /// Records the namespace that a command names. A manifest without a namespace accepts any, but the
    /// runbook must keep to one.
    fn use_namespace(&mut self, name: &str) -> Run<()> {
        let mut objects = self.rehearsal.world.manifest().into_iter().flat_map(|it| &it.objects);
        let first = self.kubectl.namespace.get_or_insert_with(|| name.to_owned());
        if first == name || objects.any(|it| it["metadata"]["namespace"].is_string()) {
            return Ok(());
        }
        Err(format!(
            "An earlier line uses the namespace `{first}`, and only one is simulated. Use the same one."
        )
        .into())
    }

    /// Replaces the name of a Deployment's pod, whose suffix is random, with that of its only simulated pod.
    fn with_simulated_pod(&mut self, arg: &str) -> String {
        fn deployment(pod: &str) -> Option<&str> {
            Some(pod.rsplit_once('-').filter(|it| it.1.len() == 5)?.0.rsplit_once('-')?.0)
        }
        let name = file_name(arg.split(':').next().unwrap_or_default());
        if deployment(name).is_some()
            && self.rehearsal.mentions(name)
            && !self.kubectl.pod_names.contains_key(name)
        {
            let mut pods = self.rehearsal.world.pods();
            pods.retain(|pod| deployment(&pod.name) == deployment(name));
            if let [only] = &pods[..]
                && only.name != name
            {
                self.kubectl.pod_names.insert(name.into(), only.name.clone());
                let text = format!(
                    "The check assumes that the pod `{name}` exists. Its name changes whenever it is recreated."
                );
                self.rehearsal.add_finding(
                    Level::Warning,
                    Topic::Script,
                    text,
                    "Look the name up with `kubectl get pods -l`.",
                );
            }
        }
        self.kubectl.pod_names.get(name).map_or(arg.into(), |own| arg.replacen(name, own, 1))
    }

    /// Prints kubectl's standard error. A failure is a finding, unless the script tests or ignores it.
    fn report_kubectl_errors(&mut self, errors: &str, status: i32, level: Level) -> Run {
        errors.lines().try_for_each(|line| self.state.print_diagnostic(line))?;
        if status == 0 {
            return Ok(0);
        }

        let is_error = |line: &&str| line.to_lowercase().starts_with("error");
        let cause = errors.lines().find(is_error).or(errors.lines().find(|it| !it.starts_with("Defaulted")));
        let cause = clipped(&self.rehearsal.secrets.hide(cause.unwrap_or_default()), 1);
        self.rehearsal.record_output(&cause, 1);

        if !self.state.expects_failure() {
            let is_late = errors.contains("timed out") || errors.contains("timeout reached");
            let (why, advice) = if is_late {
                self.rehearsal.why_pods_wait(errors)
            } else {
                (String::new(), advice_on(errors))
            };
            let text = format!("kubectl says: “{cause}” {why}");
            self.rehearsal.add_finding(level, Topic::Reply, text.trim_end(), advice);
        }
        Ok(status)
    }

    /// Types a kubectl command, and waits until it exits. One that would wait forever ends the check.
    async fn await_kubectl(&mut self, args: &[String], input: Option<&str>) -> Run<ShellResult> {
        let terminal = match self.kubectl.terminal {
            Some(terminal) => terminal,
            None => {
                let first = self.rehearsal.world.present_nodes().iter().next().map(|it| it.1.name.clone());
                let target = Target::Node(first.unwrap_or_default());
                self.rehearsal.act(Op::OpenTerminal { target })?.unwrap_or_default()
            }
        };
        self.kubectl.terminal = Some(terminal);
        self.rehearsal.act(Op::TypeLine { terminal, line: line_of(args, input) })?;

        let timeout = Options::of(args, "timeout").value("timeout").unwrap_or_default();
        let has_limit = self.time_left_us() < u64::MAX
            || (!timeout.starts_with('-') && timeout.contains(|c| ('1'..='9').contains(&c)));
        let began_us = self.rehearsal.now_us();
        while !self
            .rehearsal
            .wait_until(SECOND_US.min(self.time_left_us()), |world| !world.terminal_busy(terminal))
            .await?
        {
            self.rehearsal.world.take_terminal_output(terminal);
            let has_timed_out = self.time_left_us() == 0;
            if has_timed_out || (!has_limit && self.rehearsal.pods_have_stalled(began_us)) {
                let errors = self.rehearsal.world.shell_result(terminal).map(|it| it.errors.clone());
                self.rehearsal.act(Op::Interrupt { terminal })?;
                if has_timed_out {
                    return Err(Halt::Exit(TIMED_OUT));
                }
                let (why, advice) = self.rehearsal.why_pods_wait(&errors.unwrap_or_default());
                let waited = time(self.rehearsal.now_us() - began_us);
                let text =
                    format!("kubectl is still waiting after {waited}, so the runbook hangs here. {why}");
                self.rehearsal.add_finding(Level::Error, Topic::Script, text.trim_end(), advice);
                return Err(Halt::Over(String::new()));
            }
        }

        self.rehearsal.world.take_terminal_output(terminal);
        Ok(self.rehearsal.world.shell_result(terminal).cloned().unwrap_or_default())
    }
}

impl Shell {
    /// Validates a kubectl command, and dispatches on its subcommand.
    pub(super) async fn kubectl(&mut self, args: &[String]) -> Run {
        let args = &args.iter().map(|arg| self.pods().with_simulated_pod(arg)).collect::<Vec<_>>()[..];
        let rejection = rejection(args);
        if !self.rehearsal.world.has_pods() && rejection.is_none() {
            return boxed(|| self.kubectl_without_pods(args)).await;
        }

        let kubectl_args = &args[..args.iter().position(|arg| arg == "--").unwrap_or(args.len())];
        kubectl_args.iter().try_for_each(|arg| placeholder_in(arg))?;
        if let Some(errors) = rejection {
            return self.report_rejection(errors);
        }

        let options = Options::of(kubectl_args, GLOBAL_OPTIONS);
        options.value("n namespace").into_iter().try_for_each(|name| self.pods().use_namespace(name))?;
        let words = options.rest;

        // A client pod is one that the runbook has started with `kubectl run`.
        if let Some(client) =
            words.iter().skip(1).find_map(|word| self.kubectl.clients.get(file_name(word))).cloned()
        {
            return boxed(|| self.use_client_pod(client, args)).await;
        }

        let (args, input) = match words.first().map_or("", String::as_str) {
            _ if effect(args) == Effect::Execs => return boxed(|| self.exec_in_pod(args)).await,
            "run" => return boxed(|| self.run_client_pod(args)).await,
            "port-forward" => return self.pods().forward_ports(args),
            "cp" => return self.copy_from_pod(args),
            "apply" | "create" => match self.pods().objects_to_apply(args)? {
                Some(found) => found,
                None => return Ok(0),
            },
            _ => (args.to_vec(), None),
        };
        let is_step = effect(&args) == Effect::Changes;
        boxed(|| self.run_kubectl(&args, input.as_deref(), is_step)).await
    }

    /// Runs the simulated kubectl, prints its output and judges its status.
    async fn run_kubectl(&mut self, args: &[String], input: Option<&str>, is_step: bool) -> Run {
        let this_command = self.rehearsal.coverage.current;
        let has_run_before = self.rehearsal.coverage.changed.contains(&this_command);
        if is_step {
            self.rehearsal.begin_kubectl();
        }
        let words = ["kubectl"].into_iter().chain(args.iter().map(String::as_str)).chain(input);
        self.rehearsal.secrets.learn_from_words(&words.map(str::to_owned).collect::<Vec<_>>());
        let result = self.pods().await_kubectl(args, input).await;
        if is_step {
            self.rehearsal.end_kubectl();
        }

        let ShellResult { status, output, errors, .. } = result?;
        let gap = self.rehearsal.world.shell_gap().filter(|_| status != UNSUPPORTED).cloned();
        let absent = self.pods().absent_workloads(&errors);
        if status == UNSUPPORTED || gap.is_some() || !absent.is_empty() {
            if gap.is_none() && !is_step && lists_other_types(args, self.rehearsal.world.shell_gap()) {
                return self.run_read_only("kubectl");
            }
            if !absent.is_empty() {
                self.print(&output)?;
            }

            // A command that was not simulated must not count as one that ran.
            if !has_run_before && (absent.is_empty() || output.is_empty()) {
                self.rehearsal.coverage.changed.remove(&this_command);
            }
            self.pods().refuse_workloads(&absent)?;
            return Err(match gap {
                Some(gap) => format!("{gap} Write what it does with redis-cli."),
                None => as_sentences(errors.lines().last().unwrap_or_default()),
            }
            .into());
        }

        if output.len() >= 16 * ANSWER_LEN_MAX && self.output_matters() {
            return Err("This output is too long. Select less with `-o jsonpath` or `--tail`.".into());
        }
        if is_step {
            self.rehearsal.coverage.record_reply(status != 0);
        }
        self.connections.answer = Answer { text: format!("{output}{errors}"), error: status != 0 };
        self.print(&output)?;
        // A diagnosis may expect a state that the simulation lacks, such as an earlier crash.
        let verb = Options::of(args, GLOBAL_OPTIONS).rest.into_iter().next().unwrap_or_default();
        let only_displays = is_in("get describe logs top events", &verb) && !self.output_is_read();
        self.pods().report_kubectl_errors(
            &errors,
            status,
            if only_displays { Level::Warning } else { Level::Error },
        )
    }

    /// Reports a command line that kubectl cannot parse. It can never succeed, so it is worth a warning even
    /// if the script tests or ignores its failure.
    fn report_rejection(&mut self, errors: String) -> Run {
        if self.expects_failure() {
            let text = format!(
                "kubectl rejects this line: “{}”",
                clipped(&self.rehearsal.secrets.hide(errors.lines().next().unwrap_or_default()), 1)
            );
            self.rehearsal.add_finding(Level::Warning, Topic::Reply, text, advice_on(&errors));
        }
        let status = self.pods().report_kubectl_errors(&errors, 1, Level::Error);
        self.connections.answer = Answer { text: errors, error: true };
        status
    }
}

/// Turns `kubectl: X is not simulated; use Y` into a cause and an advice.
fn as_sentences(message: &str) -> String {
    let Some((what, remedy)) = message.split_once("; ") else { return message.to_owned() };
    let mut letters = remedy.chars();
    let first = letters.next().map(|c| c.to_ascii_uppercase()).unwrap_or_default();
    format!("{what}. {first}{}.", letters.as_str().trim_end_matches('.'))
}

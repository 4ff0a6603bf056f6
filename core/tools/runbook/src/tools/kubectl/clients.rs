//! Simulates `kubectl run`, the usual way to get a redis-cli inside a Kubernetes cluster.
//!
//! Its pod is no part of the simulated world, and exists only in the runbook's shell. Two forms are
//! supported: `kubectl run -i … -- COMMAND` runs the command at once, and `kubectl run … -- sleep …` leaves
//! an idle pod for later `kubectl exec` commands.

use super::GLOBAL_OPTIONS;
use super::container::{AttachOptions, scope_of};
use crate::shell::output::Output;
use crate::shell::{NAMES_MAX, Shell};
use crate::tools::parts::Pods;
use crate::workspace::kubectl::PodShell;
use std::rc::Rc;
use vitrine_kubernetes::container::Environment;
use vitrine_kubernetes::image::{Family, Image};
use vitrine_report::runbook::Topic;
use vitrine_shell::Run;
use vitrine_shell::options::Options;

const USAGE: &str = "`kubectl run` only starts a client here. Write `kubectl run -i --rm NAME --image redis -- redis-cli \
                     -h HOST`, or use `kubectl exec`.";

impl Pods<'_> {
    fn check_namespace(&self, options: &Options<'_>) -> Run<()> {
        let namespace = self.rehearsal.world.manifest().map(|manifest| manifest.namespace.as_str());
        if options.value("n namespace").is_none_or(|own| Some(own) == namespace) {
            Ok(())
        } else {
            Err("Only the namespace of the manifest is simulated. Start the client there.".into())
        }
    }
}

impl Shell {
    /// Runs `kubectl run`.
    pub(super) async fn run_client_pod(&mut self, args: &[String]) -> Run {
        let valued = format!("{GLOBAL_OPTIONS} image env restart");
        let options = Options::of(args, &valued);
        options.only("kubectl run", &format!("{valued} rm i stdin t tty q quiet command"))?;
        self.pods().check_namespace(&options)?;
        let image =
            options.value("image").filter(|it| Image::of(it).family() != Family::Other).ok_or(USAGE)?;
        let [_, name, command @ ..] = &options.rest[..] else { return Err(USAGE.into()) };

        let variables = options.values("env").filter_map(|it| it.split_once('='));
        let variables = variables.map(|(name, value)| (name.to_owned(), value.to_owned())).collect();
        let environment =
            Environment { image: image.into(), variables, hostname: name.clone(), ..Environment::default() };
        let shell = Rc::new(PodShell::of_client(environment));

        match command.first().map(String::as_str) {
            Some("sleep") if self.kubectl.clients.len() < NAMES_MAX => {
                self.kubectl.clients.insert(name.clone(), shell);
                self.rehearsal.assume(
                    Topic::Script,
                    "The check assumes that the client's pod is ready at once, and keeps running.",
                    "",
                );
                self.print(&format!("pod/{name} created\n"))
            }
            Some(_) if options.has("i stdin") && self.output_matters() => {
                // kubectl adds lines of its own, which depend on how quickly the pod starts.
                Err("The output of `kubectl run` is not simulated. Use `kubectl exec`.".into())
            }
            Some(_) if options.has("i stdin") => {
                let attach = AttachOptions { has_input: true, wants_tty: options.has("t tty") };
                self.attach_to_pod(scope_of(shell, Vec::new()), command, attach).await
            }
            _ => Err(USAGE.into()),
        }
    }

    /// Runs a kubectl command that names the idle pod of a `kubectl run`.
    pub(super) async fn use_client_pod(&mut self, shell: Rc<PodShell>, args: &[String]) -> Run {
        let options = Options::of(args, &format!("{GLOBAL_OPTIONS} for timeout"));
        self.pods().check_namespace(&options)?;
        let words: Vec<&str> = options.rest.iter().map(String::as_str).collect();
        match words[..] {
            ["exec", _, _, ..] => {
                let has_input = options.has("i stdin");
                let scope = scope_of(shell, Vec::new());
                let attach = AttachOptions { has_input, wants_tty: has_input && options.has("t tty") };
                self.attach_to_pod(scope, &options.rest[2..], attach).await
            }
            [verb @ ("wait" | "delete"), _] | [verb @ ("wait" | "delete"), "pod" | "pods" | "po", _] => {
                self.kubectl.clients.retain(|name, _| verb == "wait" || *name != shell.pod);
                self.print_unknown("kubectl")
            }
            _ => Err(
                "The pod of `kubectl run` supports only `exec`, `wait` and `delete` here. Name it by itself."
                    .into(),
            ),
        }
    }
}

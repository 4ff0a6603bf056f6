//! Commands on other machines and in containers: ssh, docker and kubectl.

use super::hosts::{Place, is_loopback, unknown_machine};
use crate::runbook::read::{parse_within, placeholder_in};
use crate::runbook::shell::options::Options;
use crate::runbook::shell::{Scope, Shell};
use crate::runbook::{Halt, Level, Run, SECOND_US, Topic};
use crate::shell::{Flow, Host};
use vitrine_core::sim::Life;

/// How long `docker stop` waits before SIGKILL, in microseconds.
const DOCKER_STOP_US: u64 = 10 * SECOND_US;
/// The same for a pod.
const POD_STOP_US: u64 = 30 * SECOND_US;

impl Shell {
    /// The machine that commands run on.
    pub(super) fn here(&self, what: &str) -> Result<Place, String> {
        let world = &self.rehearsal.world;
        let only = || Place::named(world, "localhost").ok().filter(|place| place.nodes.len() == 1);
        self.scope.place.clone().or_else(only).ok_or_else(|| unknown_machine(world, what))
    }

    fn life(&self, node: u32) -> Option<Life> {
        self.rehearsal.world.node_entry(node).map(|entry| entry.process)
    }

    /// A machine cannot be reached. That is a mistake, unless the script is waiting for it.
    fn unreachable(&mut self, text: String, advice: &str, status: i32) -> Run {
        self.rehearsal.say(&text, 1);
        if self.conditions + self.excuses == 0 {
            self.rehearsal.find(Level::Error, Topic::Reply, text, advice);
        }
        Ok(status)
    }

    pub(super) async fn ssh(&mut self, args: &[String]) -> Run {
        const VALUED: &str = "b c D E F i J l L o p R S";
        let before = Options::leading(args, VALUED).rest;
        let (target, after) = before.split_first().ok_or("Write `ssh HOST COMMAND`.")?;
        let command = Options::leading(after, VALUED).rest;
        let host = target.rsplit('@').next().unwrap_or(target);
        placeholder_in(host)?;
        let place = match self.scope.place.clone().filter(|_| is_loopback(host)) {
            Some(place) => place,
            None => Place::named(&self.rehearsal.world, host)?,
        };
        if place.nodes.iter().all(|&node| self.life(node) == Some(Life::PowerLost)) {
            self.rehearsal.pass(SECOND_US).await?;
            return self.unreachable(
                format!("ssh cannot reach {host}: the machine is off."),
                "Wait until it is up again.",
                255,
            );
        }
        if command.is_empty() && self.input.is_none() {
            let own = std::mem::replace(&mut self.scope, Scope::at(place));
            self.logins.push(own);
            return Ok(0);
        }
        let script =
            if command.is_empty() { self.input.take().unwrap_or_default() } else { command.join(" ") };
        self.subshell(Scope::at(place), &parse_within(&script, self.line())).await
    }

    /// `docker exec` and `kubectl exec`.
    async fn exec(&mut self, container: &str, settings: Vec<&str>, command: &[String]) -> Run {
        let place = Place::container(&self.rehearsal.world, container)?;
        if self.life(place.nodes[0]) != Some(Life::Running) {
            let advice =
                "A container ends with its Redis server. Do this before you stop it, or on the volume.";
            return self.unreachable(format!("The container {container} does not run."), advice, 1);
        }
        let mut scope = Scope::at(place);
        for setting in settings {
            let passed_on = self.scope.environment(setting).unwrap_or_default();
            let (name, value) = setting.split_once('=').unwrap_or((setting, &passed_on));
            scope.export(name, value);
        }
        let own = std::mem::replace(&mut self.scope, scope);
        if matches!(command, [shell] if shell.ends_with("sh")) && self.input.is_none() {
            self.logins.push(own);
            return Ok(0);
        }
        let result = self.program(command).await;
        self.scope = own;
        if let Err(Halt::Exit(status)) = result { Ok(status) } else { result }
    }

    pub(super) async fn docker(&mut self, args: &[String]) -> Run {
        const VALUED: &str = "f file p project-name env-file profile H context";
        let mut args = Options::leading(args, VALUED).rest;
        if args.first().is_some_and(|word| word == "compose" || word == "container") {
            args = Options::leading(&args[1..], VALUED).rest;
        }
        let (verb, args) =
            args.split_first().ok_or("Write `docker stop NAME` or `docker exec NAME COMMAND`.")?;
        match verb.as_str() {
            "exec" => {
                let options = Options::leading(args, "e env u user w workdir index");
                let (container, command) = options.rest.split_first().ok_or("Write `docker exec NAME COMMAND`.")?;
                self.exec(container, options.values("e env").collect(), command).await
            }
            "cp" => self.copy("docker", args),
            "ps" | "logs" | "pull" | "stats" | "images" if !self.is_captured() => {
                self.rehearsal.say(&format!("`docker {verb}` changes nothing in the simulator."), 1);
                Ok(0)
            }
            "stop" | "start" | "restart" | "kill" | "pause" | "unpause" | "up" => self.containers(verb, args).await,
            _ => Err(format!("`docker {verb}` is not known here. Use stop, start, restart, kill, pause, unpause, up, exec or cp; `:wipe NODE` empties a volume.").into()),
        }
    }

    async fn containers(&mut self, verb: &str, args: &[String]) -> Run {
        let options = Options::of(args, "t time timeout s signal");
        let world = &self.rehearsal.world;
        let named: Result<Vec<Place>, String> =
            options.rest.iter().map(|name| Place::container(world, name)).collect();
        let places = if options.rest.is_empty() { vec![Place::named(world, "localhost")?] } else { named? };
        let nodes: Vec<u32> = places.into_iter().flat_map(|place| place.nodes).collect();
        let patience_us = options
            .number("t time timeout")?
            .map_or(DOCKER_STOP_US, |seconds| (seconds as u64).saturating_mul(SECOND_US));
        match verb {
            "kill" => return self.signal(&nodes, options.value("s signal").unwrap_or("KILL")),
            "pause" => return self.signal(&nodes, "STOP"),
            "unpause" => return self.signal(&nodes, "CONT"),
            "start" => {}
            "up" if !options.has("force-recreate") => {}
            _ => self.stop(&nodes, patience_us).await?,
        }
        if verb == "stop" { Ok(0) } else { self.start(&nodes, false).await }
    }

    pub(super) async fn kubectl(&mut self, args: &[String]) -> Run {
        let options = Options::of(args, "n namespace c container context kubeconfig grace-period");
        let words: Vec<&str> = options.rest.iter().map(String::as_str).collect();
        let pods = match &words[..] {
            ["exec", pod, ..] => return self.exec(pod, Vec::new(), &options.rest[2..]).await,
            ["cp", ..] => return self.copy("kubectl", &options.rest[1..]),
            ["get" | "logs" | "describe", ..] if !self.is_captured() => {
                self.rehearsal.say("This changes nothing in the simulator.", 1);
                return Ok(0);
            }
            ["delete", "pod" | "pods" | "po", pods @ ..] if !pods.is_empty() => pods,
            ["delete", pods @ ..] if !pods.is_empty() && pods.iter().all(|pod| pod.starts_with("pod/")) => pods,
            _ => return Err("Of kubectl the check knows `exec`, `cp` and `delete pod`. Write what happens to each node, such as `:restart NODE`.".into()),
        };
        for pod in pods {
            let nodes = Place::container(&self.rehearsal.world, pod)?.nodes;
            if options.has("force") {
                self.signal(&nodes, "KILL")?;
            } else {
                self.stop(&nodes, POD_STOP_US).await?;
            }
            self.start(&nodes, false).await?;
            self.rehearsal.say("The pod starts again at once here, with its disk and its address.", 1);
        }
        Ok(0)
    }
}

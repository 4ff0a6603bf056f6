//! Simulates `docker` and `docker compose` in a runbook. Each simulated node is one container.
//!
//! `Shell::docker` is the entry point, and dispatches on the subcommand:
//!
//! - `stop`, `up`, `rm` and similar ones become signals and starts of nodes (`change_containers`).
//! - `ps`, `inspect` and `logs` print a node's state in Docker's format.
//! - `exec` runs a command in the same interpreter, with the container's variables and files.
//!
//! `Frontend` tells whether the runbook called plain Docker or Compose. Options are listed in strings: `"t
//! time"` means `-t` or `--time`. `self.rehearsal` holds the simulated servers and the report.

use super::compose::Frontend;
use super::volumes::AnonymousVolumes;
use crate::shell::{Scope, Shell};
use crate::tools::processes::machines::Until;
use crate::tools::remote::{Attached, Remote};
use crate::words::clipped;
use crate::workspace::hosts::{LOCALHOST_HINT, Place, has_process, resolve_each};
use vitrine_core::sim::supervisor::{Health, SupervisorView};
use vitrine_core::sim::view::NodeEntry;
use vitrine_core::sim::{Life, World};
use vitrine_import::login::hash_of;
use vitrine_kubernetes::image::{Family, Image};
use vitrine_machine::processes::{Grace, Sender};
use vitrine_report::runbook::Pace;
use vitrine_report::{NodeId, SECOND_US};
use vitrine_shell::options::Options;
use vitrine_shell::{Run, boxed};

/// The exit code of a process that SIGKILL has ended.
const KILLED: i32 = 137;
/// How long `docker stop` waits before SIGKILL, in microseconds.
const STOP_US: u64 = 10 * SECOND_US;
const SHORT_ID_LEN: usize = 12;
/// The global options that take a value. They select a daemon or a project, and matter only to `up`, because
/// node names are unique.
const GLOBAL_OPTIONS: &str = "f file p project-name project-directory env-file profile H host context";
/// What `docker ps` prints without `--format`.
const TABLE: &str = "table {{.ID}}   {{.Image}}   {{.Status}}   {{.Ports}}   {{.Names}}";

/// A node, and the name that Docker shows for it.
struct Container {
    entry: NodeEntry,
    name: String,
    image: String,
    supervisor: Option<SupervisorView>,
}

fn state_of(entry: &NodeEntry) -> &'static str {
    match entry.process {
        Life::Running => "running",
        Life::Paused => "paused",
        _ => "exited",
    }
}

/// Returns a field of `docker ps` or `docker inspect`.
fn template_field(
    name: &str,
    Container { entry, name: container_name, image, supervisor }: &Container,
    now_us: u64,
) -> Option<String> {
    let seconds = now_us.saturating_sub(entry.since_us) / SECOND_US;
    let exit_code = match entry.process {
        Life::Running | Life::Paused => 0,
        Life::Exited { code } => code,
        Life::Refused { .. } => 1,
        _ => KILLED,
    };
    let health = supervisor.as_ref().and_then(|view| view.health);
    Some(match name.trim() {
        ".State.Health.Status" | ".Health" => {
            // Docker calls a stopped container unhealthy.
            supervisor.as_ref()?.settings.check.map(|_| health.unwrap_or(Health::Unhealthy).word())?.into()
        }
        ".RestartCount" => supervisor.as_ref().map_or(0, |view| view.restarts).to_string(),
        ".Service" => entry.name.clone(),
        ".Names" => container_name.clone(),
        ".Name" => format!("/{container_name}"),
        ".ID" => hash_of(entry.name.as_bytes())[..SHORT_ID_LEN].to_owned(),
        ".Id" => hash_of(entry.name.as_bytes()),
        ".Image" | ".Config.Image" => image.clone(),
        ".Ports" => format!("{}/tcp", entry.port),
        ".State" | ".State.Status" => state_of(entry).into(),
        ".State.Running" => entry.process.has_process().to_string(),
        ".State.Paused" => (entry.process == Life::Paused).to_string(),
        ".State.ExitCode" => exit_code.to_string(),
        ".State.Pid" => if entry.process.has_process() { entry.pid } else { 0 }.to_string(),
        ".Status" if entry.process == Life::Paused => format!("Up {seconds} seconds (Paused)"),
        ".Status" if entry.process == Life::Running => match health {
            None => format!("Up {seconds} seconds"),
            Some(Health::Starting) => format!("Up {seconds} seconds (health: starting)"),
            Some(health) => format!("Up {seconds} seconds ({})", health.word()),
        },
        ".Status" => format!("Exited ({exit_code}) {seconds} seconds ago"),
        // A container has one network, and an address only while it runs.
        "range .NetworkSettings.Networks" | "range.NetworkSettings.Networks" | "end" => String::new(),
        name if name.ends_with(".IPAddress") => {
            if entry.process.has_process() {
                entry.ip.clone()
            } else {
                String::new()
            }
        }
        _ => return None,
    })
}

/// Fills a Go template with the fields of a container.
fn render_template(template: &str, container: &Container, now_us: u64) -> Run<String> {
    let mut parts = template.split("{{");
    let mut text = parts.next().unwrap_or_default().to_owned();
    for part in parts {
        let (name, after) = part.split_once("}}").unwrap_or(("", ""));
        let why = || {
            format!(
                "The field `{}` is not supported here. Use a name, an ID, a state or an address.",
                clipped(name, 1)
            )
        };
        text.extend([&template_field(name, container, now_us).ok_or_else(why)?, after]);
    }
    Ok(text + "\n")
}

impl Shell {
    /// Fails if a script on the host connects to a container that publishes no port.
    ///
    /// Only scripts are refused. Notes that a person follows often leave `docker exec` implicit.
    pub(in crate::tools) fn require_published_port(&self, host: &str, node: NodeId) -> Result<(), String> {
        let container = self.rehearsal.container(node);
        let name = self.rehearsal.name(node);
        let is_on_host = self.pace == Pace::Script
            && self.scope.place.is_none()
            && ["127.0.0.1", "localhost"].contains(&host);
        let is_unreachable = is_on_host && container.data_dir.is_some() && container.published.is_empty();
        if is_unreachable && self.rehearsal.stand_in("localhost", LOCALHOST_HINT).is_none() {
            Err(self.rehearsal.request_input(format!(
                "{name} publishes no port, so the host cannot reach it at `localhost`. Use `docker exec`. If the script runs in the container, pass `{}`.",
                self.rehearsal.advise_option("localhost", &name)
            )))
        } else {
            Ok(())
        }
    }

    /// Returns the container with a name or an ID.
    pub(in crate::tools) fn container(&self, name: &str) -> Result<Place, String> {
        let world = &self.rehearsal.world;
        let has_id = |node_name: &String| {
            name.len() >= SHORT_ID_LEN && hash_of(node_name.as_bytes()).starts_with(name)
        };
        let by_id = world.node_entries().into_iter().map(|entry| entry.name).find(has_id);
        Place::container(&self.rehearsal, by_id.as_deref().unwrap_or(name))
    }

    pub(in crate::tools) fn is_removed(&self, node: NodeId) -> bool {
        self.rehearsal.containers.removed.contains(&node) && !has_process(&self.rehearsal.world, node)
    }

    /// Returns whether the runbook creates a container that does not exist yet. Its name may resemble a node's.
    pub(in crate::tools) fn is_new_container(&self, name: &str) -> bool {
        let has_this_name = |node: NodeId| {
            let node_name = self.rehearsal.name(node);
            self.rehearsal.container(node).name.as_deref().unwrap_or(&node_name) == name
                || name.replace('_', "-").ends_with(&format!("-{}-1", node_name.replace('_', "-")))
                || self.rehearsal.stand_ins.given.get(name) == Some(&node_name)
        };
        // Without a Compose file, a container that the runbook stops may be any node.
        (self.rehearsal.knows_containers() || !self.rehearsal.has_asked_for(name))
            && !self.rehearsal.containers_where(|_| true).into_iter().any(has_this_name)
    }

    /// Returns a node's container. Its name is the `container_name`, or else the name that the user has
    /// mapped to the node, or else the node's name.
    fn container_of(&self, node: NodeId) -> Option<Container> {
        let world = &self.rehearsal.world;
        let given = &self.rehearsal.stand_ins.given;
        let entry = world.node_entry(node).filter(|_| !self.is_removed(node))?;
        // The user's `--var` values also name variables, placeholders, hosts and backups.
        let is_container_name = |name: &str| {
            name.contains(char::is_lowercase)
                && name.chars().all(|c| c.is_alphanumeric() || "_-".contains(c))
                && !["$", "${", "<"].iter().any(|sign| self.mentions(&format!("{sign}{name}")))
        };
        let mapped_name =
            || given.iter().find(|it| *it.1 == entry.name && is_container_name(it.0)).map(|it| &it.0[..]);
        let name = self
            .rehearsal
            .container(node)
            .name
            .as_deref()
            .or_else(mapped_name)
            .unwrap_or(&entry.name)
            .to_owned();

        Some(Container {
            supervisor: world.supervisor_view(&entry.name),
            image: self.image_of_container(node)?,
            entry,
            name,
        })
    }

    /// Returns the nodes of the containers or services with these names; without names, all on this machine.
    pub(in crate::tools) fn containers(
        &self,
        frontend: Frontend,
        names: &[String],
    ) -> Result<Vec<NodeId>, String> {
        if names.is_empty() {
            let everywhere = || Place::named(&self.rehearsal, "localhost");
            let mut nodes = self.scope.place.clone().map_or_else(everywhere, Ok)?.nodes;
            nodes.retain(|node| {
                frontend == Frontend::Docker || !self.rehearsal.containers.scratch.contains(node)
            });
            return Ok(nodes);
        }
        Ok(names
            .iter()
            .map(|name| match self.rehearsal.containers_where(|it| it.service.as_ref() == Some(name)) {
                // A Compose service can be scaled to several containers.
                scaled if frontend == Frontend::Compose && !scaled.is_empty() => Ok(scaled),
                _ => Ok(self.container(name)?.nodes),
            })
            .collect::<Result<Vec<_>, String>>()?
            .concat())
    }

    pub(in crate::tools) async fn docker(&mut self, program: &str, args: &[String]) -> Run {
        let mut args = args.to_vec();
        let mut frontend = if program == "docker-compose" { Frontend::Compose } else { Frontend::Docker };
        let mut other_definitions = None;
        // Global options may come both before and after the word `compose`.
        for is_first in [true, false] {
            let options = Options::leading(&args, GLOBAL_OPTIONS);
            if options.has("version v") {
                return self.print_unknown("docker --version");
            }
            options.only(program, GLOBAL_OPTIONS)?;
            other_definitions = other_definitions.or(self.other_definitions(&options));
            args = options.rest;
            if is_first && args.first().is_some_and(|word| word == "compose" || word == "container") {
                let group = args.remove(0);
                if group == "compose" {
                    frontend = Frontend::Compose;
                }
            }
        }

        let (verb, args) =
            args.split_first().ok_or("Write `docker stop NAME` or `docker exec NAME COMMAND`.")?;
        let is_created_by_compose = verb == "create" && frontend == Frontend::Compose;
        if verb == "up" || is_created_by_compose || (verb == "down" && other_definitions.is_some()) {
            self.report_other_definitions(other_definitions);
        }

        match verb.as_str() {
            "exec" => boxed(|| self.docker_exec(frontend, args)).await,
            "volume" => self.docker_volume(args),
            "run" if frontend == Frontend::Docker => boxed(|| self.docker_run(args)).await,
            "create" if frontend == Frontend::Docker => self.docker_create(args),
            "create" => {
                let args = [args, &["--no-start".to_owned()]].concat();
                boxed(|| self.change_containers("up", frontend, &args)).await
            }
            "cp" => crate::tools::usage::check("cp", args).and_then(|()| crate::tools::files::commands::copy(self, "docker", args)),
            "ps" | "ls" => self.list_containers(frontend, args),
            "inspect" => self.inspect(args),
            "logs" => self.container_logs(frontend, args),
            "pull" | "stats" | "images" | "info" | "version" | "top" => {
                self.rehearsal.record_output(&format!("`docker {verb}` changes nothing in the simulator."), 1);
                self.print_unknown(&format!("docker {verb}"))
            }
            "stop" | "start" | "restart" | "kill" | "pause" | "unpause" | "up" | "down" | "rm" => {
                boxed(|| self.change_containers(verb, frontend, args)).await
            }
            _ => Err(format!("`docker {verb}` is not supported here. Use stop, start, restart, kill, pause, unpause, up, down, rm, run, create, exec or cp.").into()),
        }
    }

    /// Returns the variables of `-e NAME=VALUE` and `-e NAME`.
    pub(in crate::tools) fn passed_variables<'a>(&self, options: &Options<'a>) -> Vec<(&'a str, String)> {
        let variable = |setting: &'a str| match setting.split_once('=') {
            Some((name, value)) => Some((name, value.to_owned())),
            None => Some((setting, self.scope.environment(setting)?)),
        };
        options.values("e env").filter_map(variable).collect()
    }

    /// Runs a command with the variables, the input and the terminal that the options of `exec` or `run` ask for.
    pub(in crate::tools) async fn attach(
        &mut self,
        mut scope: Scope,
        frontend: Frontend,
        options: &Options<'_>,
        command: &[String],
    ) -> Run {
        for (name, value) in self.passed_variables(options).iter() {
            scope.export(name, value);
        }
        for folder in options.values("w workdir") {
            folder.clone_into(&mut scope.folder);
        }

        let has_input = frontend == Frontend::Compose || options.has("i interactive");
        // Compose allocates a terminal if its own output goes to one.
        let has_default_terminal =
            frontend == Frontend::Compose && !options.has("T no-TTY") && self.test_path("-t", "1")?;
        let has_terminal = options.has("t tty") || has_default_terminal;
        if has_terminal && has_input && self.input.is_some() {
            let advice = if frontend == Frontend::Compose { "Add `-T`." } else { "Write `-i` without `-t`." };
            return self.fail("the input device is not a TTY".into(), advice, 1);
        }

        let advice = if frontend == Frontend::Compose {
            "Add `< /dev/null`."
        } else {
            "Remove `-i`, or add `< /dev/null`."
        };
        let attached = Attached { program: "docker exec", advice, has_input, has_terminal };
        boxed(|| self.run_attached(attached, scope, Remote::Program(command))).await
    }

    async fn docker_exec(&mut self, frontend: Frontend, args: &[String]) -> Run {
        let options = Options::leading(args, "e env u user w workdir");
        options.only("docker exec", "e env u user w workdir i interactive t tty T no-TTY privileged")?;
        let [container, _, ..] = &options.rest[..] else {
            return Err("Write `docker exec NAME COMMAND`.".into());
        };
        let place = self.container(container)?;
        let image = self.rehearsal.container(place.nodes[0]).image.as_deref().map(Image::of);
        // The WORKDIR of the official images (https://hub.docker.com/_/redis).
        let folder = if image.is_some_and(|it| it.family() == Family::Official) { "/data" } else { "" };
        let Some(mut scope) = self.container_scope(container, place)? else { return Ok(1) };
        folder.clone_into(&mut scope.folder);
        boxed(|| self.attach(scope, frontend, &options, &options.rest[1..])).await
    }

    /// Validates a command such as `stop`, `up` or `rm`, and applies it to the containers that it names.
    async fn change_containers(&mut self, verb: &str, frontend: Frontend, args: &[String]) -> Run {
        let options = Options::of(args, if verb == "rm" { "" } else { "t time timeout s signal" });
        let known = match verb {
            "stop" | "restart" => "t time timeout no-deps",
            "kill" => "s signal",
            "up" => "t timeout d detach wait force-recreate no-recreate no-deps no-start remove-orphans",
            "down" => "t timeout v volumes remove-orphans",
            "rm" => "f force v volumes s stop",
            _ => "",
        };
        options.only(&format!("docker {verb}"), known)?;
        if verb == "up" && !options.has("d detach wait no-start") && self.backgrounds == 0 {
            return Err("Without `-d`, `docker compose up` does not return. Add `-d`.".into());
        }
        if options.rest.is_empty() && frontend == Frontend::Docker {
            let text = format!("`docker {verb}` has no container argument.");
            return self.fail(text, "Check for an empty variable.", 1);
        }

        let helpers =
            Vec::from_iter(options.rest.iter().filter(|name| verb == "rm" && self.remove_idle_helper(name)));

        // A runbook may first remove a container that it creates later, as in `docker rm -f test; docker run
        // --name test`. That it does not exist yet is no error.
        let may_be_absent =
            self.rehearsal.knows_containers() && (options.has("f force") || self.or_true_depth > 0);
        let (nodes, unknown) = resolve_each(&self.rehearsal, &options.rest, |name| {
            let is_absent = helpers.iter().any(|it| *it == name)
                || may_be_absent && self.passes_option("--name", name) && self.is_new_container(name);
            if is_absent { Ok(Vec::new()) } else { self.containers(frontend, &[name.to_owned()]) }
        });
        let nodes = if options.rest.is_empty() { self.containers(Frontend::Compose, &[])? } else { nodes };
        if frontend == Frontend::Compose
            && nodes.iter().any(|node| self.rehearsal.containers.created.contains_key(node))
        {
            return Err("Compose does not manage a container from `docker run`. Use `docker` for it.".into());
        }

        let status =
            if nodes.is_empty() { 0 } else { self.change_nodes(verb, frontend, &options, nodes).await? };
        if status == 0 && frontend == Frontend::Docker {
            self.print_reply(&(options.rest.join("\n") + "\n"))?;
        }
        unknown.map(|()| status)
    }

    /// Applies `stop`, `up`, `rm` or a similar command to `nodes`, in three phases: stop the servers, signal
    /// or start them, and discard removed containers.
    async fn change_nodes(
        &mut self,
        verb: &str,
        frontend: Frontend,
        options: &Options<'_>,
        nodes: Vec<NodeId>,
    ) -> Run {
        if matches!(verb, "start" | "restart") && nodes.iter().any(|&node| self.is_removed(node)) {
            return self.fail("No such container".into(), "It was removed. Use `compose up` or `run`.", 1);
        }

        let grace = Grace::of(options.number("t time timeout")?, STOP_US);
        // Compose also starts the dependencies, and recreates those that have changed.
        let with_dependencies = if verb == "up" && !options.has("no-deps") {
            [self.dependencies(&nodes)?, nodes.clone()].concat()
        } else {
            nodes.clone()
        };
        if verb == "up" {
            // A removed container is created from the current definition in any case.
            let mut created = with_dependencies.clone();
            created.retain(|&node| !options.has("no-recreate") || self.is_removed(node));
            self.use_changed_variables(&created, grace).await?;
            self.use_edited_image(&created, grace).await?;
        }
        if matches!(verb, "stop" | "restart" | "down")
            || (verb != "kill" && options.has("force-recreate s stop"))
        {
            self.stop(&nodes, grace).await?;
        }
        if options.has("force-recreate") {
            self.discard_containers(&nodes, AnonymousVolumes::Kept)?;
        }

        let status = match verb {
            "kill" => {
                self.send_signal(&nodes, options.value("s signal").unwrap_or("KILL"), Sender::Supervisor)?
            }
            "pause" => self.signal(&nodes, "STOP")?,
            "unpause" => self.signal(&nodes, "CONT")?,
            "rm" if frontend == Frontend::Docker && options.has("f force") => {
                self.send_signal(&nodes, "KILL", Sender::Supervisor).map(|_| 0)?
            }
            "rm" if frontend == Frontend::Docker
                && nodes.iter().any(|&node| has_process(&self.rehearsal.world, node)) =>
            {
                self.fail("cannot remove a running container".into(), "Stop it first.", 1)?
            }
            "stop" | "down" | "rm" => 0,
            "up" if options.has("no-start") => {
                self.rehearsal.containers.removed.retain(|node| !with_dependencies.contains(node));
                0
            }
            // Docker succeeds even if the server exits immediately.
            _ => match self.start(&with_dependencies, Until::Started).await? {
                0 if options.has("wait") => self.wait_until_healthy(&nodes).await?,
                status => status * i32::from(options.has("wait")),
            },
        };

        // Stopped containers disappear after `down` or `rm`, or if they were started with `--rm`.
        let mut discarded = nodes;
        discarded.retain(|node| {
            matches!(verb, "down" | "rm") || self.rehearsal.containers.ephemeral.contains(node)
        });
        discarded.retain(|&node| !has_process(&self.rehearsal.world, node));
        self.discard_containers(&discarded, AnonymousVolumes::Lost)?;
        if verb == "down" && options.has("v volumes") {
            self.remove_project_volumes(&discarded)?;
        }
        Ok(status)
    }

    /// Waits for the first result of each health check. The status is 1 if a container is unhealthy.
    async fn wait_until_healthy(&mut self, nodes: &[NodeId]) -> Run {
        let has = |world: &World, health| {
            let mut views = nodes.iter().filter_map(|&node| world.supervisor_view(world.name_of_host(node)));
            views.any(|view| view.health == Some(health))
        };
        self.rehearsal.wait_until(u64::MAX, |world| !has(world, Health::Starting)).await?;
        Ok(i32::from(has(&self.rehearsal.world, Health::Unhealthy)))
    }

    /// Runs `docker ps` or `docker compose ps`.
    fn list_containers(&mut self, frontend: Frontend, args: &[String]) -> Run {
        let options = Options::of(args, "f filter format");
        options.only("docker ps", "f filter format a all q quiet services")?;
        let nodes = self.containers(frontend, &options.rest)?;
        let mut entries: Vec<Container> = nodes.iter().filter_map(|&node| self.container_of(node)).collect();

        let mut names = Vec::new();
        let mut states = Vec::new();
        for filter in options.values("f filter") {
            match filter.split_once('=') {
                Some(("status", state)) => states.push(state),
                Some(("name", part)) => {
                    let is_anchored_at_start = part.starts_with('^');
                    let is_anchored_at_end = part.ends_with('$');
                    let part = part.trim_matches(['^', '/', '$']);
                    let fits = |name: &String| {
                        name.contains(part)
                            && (!is_anchored_at_start || name.starts_with(part))
                            && (!is_anchored_at_end || name.ends_with(part))
                    };
                    let found: Vec<String> =
                        entries.iter().map(|entry| entry.name.clone()).filter(fits).collect();
                    if found.is_empty() {
                        names.extend(self.container_of(self.container(part)?.nodes[0]).map(|it| it.name));
                    }
                    names.extend(found);
                }
                _ => return Err("This filter is not supported here. Use `name=` or `status=`.".into()),
            }
        }

        entries.retain(|entry| names.is_empty() || names.contains(&entry.name));
        entries.retain(|Container { entry, .. }| {
            if states.is_empty() {
                options.has("a all") || entry.process.has_process()
            } else {
                states.contains(&state_of(entry))
            }
        });

        // Render the header, if any, and a row for each container.
        let template = match options.value("format") {
            _ if options.has("q quiet") => "{{.ID}}",
            _ if options.has("services") => "{{.Service}}",
            format => format.unwrap_or(TABLE),
        };
        let row = template.trim_start_matches("table ").replace("\\t", "\t").replace(".Name}}", ".Names}}");
        let mut text = String::new();
        if template.starts_with("table ") {
            text = row.replace("{{.ID", "CONTAINER ID").replace("{{.", "").replace("}}", "").to_uppercase()
                + "\n";
        }
        self.connections.has_listed_containers |= self.output_matters();
        // The newest container comes first.
        for entry in entries.iter().rev() {
            text += &render_template(&row, entry, self.rehearsal.now_us())?;
        }
        self.print(&text)
    }

    fn inspect(&mut self, args: &[String]) -> Run {
        let options = Options::of(args, "f format type");
        options.only("docker inspect", "f format type")?;
        if options.rest.is_empty() {
            return self.fail(
                "`docker inspect` has no container argument.".into(),
                "Check for an empty variable.",
                1,
            );
        }
        let nodes = self.containers(Frontend::Docker, &options.rest)?;
        if nodes.iter().any(|&node| self.is_removed(node)) {
            return self.print_error("Error: No such object", 1);
        }
        let Some(template) = options.value("f format") else { return self.print_unknown("docker inspect") };
        let entries = nodes.iter().filter_map(|&node| self.container_of(node));
        let text = entries
            .map(|entry| render_template(template, &entry, self.rehearsal.now_us()))
            .collect::<Run<String>>()?;
        self.print(&text)
    }

    fn container_logs(&mut self, frontend: Frontend, args: &[String]) -> Run {
        let options = Options::of(args, "n tail since until");
        let nodes = self.containers(frontend, &options.rest)?;
        if options.only("docker logs", "n tail no-color").is_err() || nodes.len() != 1 {
            return self.print_unknown("docker logs");
        }
        let name = self.rehearsal.name(nodes[0]);
        let prefix = if frontend == Frontend::Compose { format!("{name}  | ") } else { String::new() };
        let lines: Vec<String> =
            self.rehearsal.world.log_after(&name, 0).map(|line| format!("{prefix}{}\n", line.text)).collect();
        let count = options.number("n tail")?.unwrap_or(usize::MAX);
        self.print(&lines[lines.len().saturating_sub(count)..].concat())
    }
}

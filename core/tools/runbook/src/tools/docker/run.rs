//! Simulates `docker run` and `create` (<https://docs.docker.com/reference/cli/docker/container/run/>) in a runbook.
//!
//! `docker run -d --name NAME redis:7.2` starts a server (`create_server`). To learn its configuration, the
//! options are translated into a Compose file with one service, and that goes through the importer for the
//! user's own files (`import`). With the name of a removed container, the server takes over that node.
//! Otherwise a node is added.
//!
//! A new standalone server is a *scratch* server, which clients do not use, as in the test of a backup. The
//! module `helpers` has the containers without a server.

use super::volumes::{UNKNOWN_MOUNTS, host_path};
use crate::shell::Shell;
use crate::tools::processes::machines::Until;
use crate::words::file_name;
use crate::workspace::hosts::has_process;
use serde_json::json;
use vitrine_core::sim::machine::{MachineChange, MachinePart};
use vitrine_core::sim::model::{Mount, MountSource, NodeSpec, Op, Storage};
use vitrine_core::sim::nodes::NewNode;
use vitrine_core::sim::{ProgramKind, stored};
use vitrine_import::incoming::{InputFile, Offer, recognise};
use vitrine_import::login::hash_of;
use vitrine_import::release::Release;
use vitrine_import::word_list::is_in;
use vitrine_report::runbook::Topic;
use vitrine_report::{Level, NodeId};
use vitrine_shell::options::Options;
use vitrine_shell::{Run, boxed};

/// The status of `docker run` if Docker cannot create the container.
const DAEMON_ERROR: i32 = 125;
/// The options that take a value.
const OPTIONS_WITH_VALUE: &str = "e env network net link name v volume mount volumes-from p publish \
    restart h hostname ip m memory w workdir u user l label cpus log-driver log-opt platform pull entrypoint";
/// Options, each with its key in a Compose service.
const COMPOSE_KEYS: [(&str, &str); 4] =
    [("restart", "restart"), ("m memory", "mem_limit"), ("w workdir", "working_dir"), ("u user", "user")];

impl Shell {
    /// Parses `-v`, `--mount` and `--volumes-from`.
    fn mounts_of(&self, options: &Options<'_>) -> Run<Vec<Mount>> {
        let mut specs: Vec<String> = options.values("v volume").map(str::to_owned).collect();
        for mount in options.values("mount") {
            let mut source = "";
            let mut target = "";
            let mut mode = "rw";
            for field in mount.split(',') {
                match field.split_once('=').unwrap_or((field, "true")) {
                    ("src" | "source", value) => source = value,
                    ("dst" | "destination" | "target", value) => target = value,
                    ("ro" | "readonly", "true" | "1") => mode = "ro",
                    ("ro" | "readonly", _) | ("type", "bind" | "volume") => {}
                    _ => return Err("This `--mount` is not simulated. Use a writable data volume.".into()),
                }
            }
            specs.push(format!("{source}:{target}:{mode}"));
        }

        let mut mounts = Vec::new();
        for name in options.values("volumes-from") {
            let other = self.rehearsal.container(self.container(name)?.nodes[0]);
            other.data_dir.as_ref().and_then(|dir| host_path(&other.mounts, dir)).ok_or(UNKNOWN_MOUNTS)?;
            mounts.extend_from_slice(&other.mounts);
        }

        for spec in specs {
            let (source, rest) = spec.split_once(':').unwrap_or(("", &spec));
            let (target, mode) = rest.split_once(':').unwrap_or((rest, ""));
            let source = match source {
                "" => MountSource::Anonymous,
                path if path.starts_with(['/', '.']) => MountSource::Host(self.full_path(path)),
                name => MountSource::Volume(self.volume_named(name)?),
            };
            let is_read_only = mode.split(',').any(|it| is_in("ro readonly", it));
            mounts.push(Mount { target: target.trim_end_matches('/').into(), source, is_read_only });
        }
        Ok(mounts)
    }

    pub(in crate::tools) async fn docker_run(&mut self, args: &[String]) -> Run {
        let options = Options::leading(args, OPTIONS_WITH_VALUE);
        options.only("docker run", &format!("{OPTIONS_WITH_VALUE} d detach rm i interactive t tty"))?;
        let image = options.rest.first().ok_or("Write `docker run IMAGE COMMAND`.")?;
        let mounts = self.mounts_of(&options)?;
        let (Some(name), Some(release), true) =
            (options.value("name"), Release::of_image(image), options.has("d detach"))
        else {
            return boxed(|| self.run_helper(&options, mounts)).await;
        };

        let node = match self.create_server(name, release, &options, mounts)? {
            Ok(node) => node,
            Err(status) => return Ok(status),
        };
        self.start(&[node], Until::Started).await?;
        self.print_id(&self.rehearsal.name(node))
    }

    pub(in crate::tools) fn docker_create(&mut self, args: &[String]) -> Run {
        let options = Options::leading(args, OPTIONS_WITH_VALUE);
        options.only("docker create", &format!("{OPTIONS_WITH_VALUE} rm i interactive t tty"))?;
        let image = options.rest.first().ok_or("Write `docker create IMAGE`.")?;
        let mounts = self.mounts_of(&options)?;
        let (Some(name), Some(release)) = (options.value("name"), Release::of_image(image)) else {
            return self.create_idle_helper(options.value("name"), mounts);
        };

        match self.create_server(name, release, &options, mounts)? {
            Ok(node) => self.print_id(&self.rehearsal.name(node)),
            Err(status) => Ok(status),
        }
    }

    /// Prints the ID of the container with this name.
    pub(in crate::tools) fn print_id(&mut self, name: &str) -> Run {
        self.print_reply(&(hash_of(name.as_bytes()) + "\n"))
    }

    /// Returns the server that a new container starts, by importing an equivalent Compose file.
    fn import(&self, name: &str, options: &Options<'_>, mounts: &[Mount]) -> Run<NodeSpec> {
        let mut files = Vec::new();
        let mut volumes = Vec::new();
        let mut declared = json!({});

        // Give each mount a source in that project: a host path with its known files, or a volume.
        for (at, Mount { target, source, is_read_only }) in mounts.iter().enumerate() {
            let mut compose_source = format!("mount{at}");
            let mode = if *is_read_only { "ro" } else { "rw" };
            if let MountSource::Host(path) = source {
                compose_source = format!("./{compose_source}/{}", file_name(path));
                let known = self.host_texts(path).into_iter();
                files
                    .extend(known.map(|(rest, text)| {
                        InputFile::new(&format!("{}{rest}", &compose_source[2..]), text)
                    }));
            } else {
                declared[&compose_source] = json!({"external": true});
            }
            volumes.push(format!("{compose_source}:{target}:{mode}"));
        }

        let others = self.rehearsal.containers_where(|_| true).into_iter();
        let links = others
            .flat_map(|node| [Some(self.rehearsal.name(node)), self.rehearsal.container(node).name.clone()]);
        let mut service = json!({
            "image": options.rest[0],
            "volumes": volumes,
            "ports": options.values("p publish").collect::<Vec<_>>(),
            "environment": self.passed_variables(options).iter().map(|it| format!("{}={}", it.0, it.1)).collect::<Vec<_>>(),
            "external_links": links.flatten().filter(|it| it != name).collect::<vitrine_collections::OrdSet<_>>(),
        });
        for (option, key) in &COMPOSE_KEYS {
            for value in options.values(option) {
                service[key] = json!(value);
            }
        }
        if let Some(program) = options.value("entrypoint") {
            service["entrypoint"] = json!(Vec::from_iter(Some(program).filter(|it| !it.is_empty())));
        }
        if options.rest.len() > 1 {
            service["command"] = json!(options.rest[1..]);
        }

        // Escape `$` for Compose, because the shell has already expanded the variables.
        let service = service.to_string().replace('$', "$$");
        let text = format!("name: run\nservices:\n  {}: {service}\nvolumes: {declared}\n", json!(name));
        files.push(InputFile::new("compose.yaml", text));

        let not_simulated = |why: String| format!("The new container is not simulated. {why}");
        let (offers, problems) = recognise(files).offers();
        let Some(Offer::Servers(servers)) = offers.first() else {
            return Err(not_simulated(problems.first().map(ToString::to_string).unwrap_or_default()).into());
        };
        let mut nodes =
            servers.build(1).map_err(|why| not_simulated(why.to_string()))?.finish().deployment.nodes;
        let spec = nodes.pop().filter(|it| nodes.is_empty() && it.container.data_dir.is_some());
        let mut spec = spec.ok_or_else(|| not_simulated("It must run exactly one server.".into()))?;

        // A gap is a feature that the importer cannot simulate. It does not matter if the container is
        // certain to fail at its start.
        let fails_anyway = spec.container.start_failure.is_some() && servers.missing.is_empty();
        if let Some(gap) = servers.gaps().open.first()
            && !fails_anyway
        {
            return Err(not_simulated(gap.to_string()).into());
        }

        spec.container.mounts.retain(|own| mounts.iter().all(|it| it.target != own.target));
        spec.container.mounts.extend_from_slice(mounts);
        spec.container.name = Some(name.to_owned());
        spec.container.file = None;
        Ok(spec)
    }

    /// Creates a server's container, and reports the ports and networks that it lacks. Returns its node, or
    /// the status with which the command fails.
    fn create_server(
        &mut self,
        name: &str,
        release: Release,
        options: &Options<'_>,
        mounts: Vec<Mount>,
    ) -> Run<Result<NodeId, i32>> {
        let old_node = if self.is_new_container(name) { None } else { Some(self.container(name)?.nodes[0]) };
        let old_container = old_node.map(|node| self.rehearsal.container(node).clone()).unwrap_or_default();
        if old_node.is_some() && old_container.data_dir.is_none() {
            return Err(UNKNOWN_MOUNTS.into());
        } else if old_node.is_some_and(|node| !self.is_removed(node)) {
            return self.refuse_used_name().map(Err);
        }

        self.check_image(old_container.image.as_deref().unwrap_or_default(), &options.rest[0], release);
        let spec = self.import(name, options, &mounts)?;
        let new = &spec.container;
        if let Some(why) = &new.start_failure {
            if old_container.conf.is_some_and(|it| it.storage == Storage::Volume) {
                return Err(
                    "A configuration file in a volume is not simulated here. Mount it from the host.".into(),
                );
            }
            return self.fail(why.clone(), "", 0).map(Err);
        }

        // The new container must not take another container's port or data.
        let port_users = self
            .rehearsal
            .containers_where(|it| it.published.iter().any(|port| new.published.contains(port)));
        if port_users.iter().any(|&node| has_process(&self.rehearsal.world, node)) {
            return self
                .fail("port is already allocated".into(), "Publish another port.", DAEMON_ERROR)
                .map(Err);
        }
        let folder =
            new.data_dir.as_ref().and_then(|dir| host_path(&new.mounts, dir)).map(|it| self.location(&it));
        let folder_owner = folder.as_ref().map(|it| self.owner_of(it)).transpose()?.flatten();
        if port_users.into_iter().chain(folder_owner).any(|node| Some(node) != old_node)
            || self.mounts_data_file(old_node.unwrap_or(0), new)
        {
            return Err("A container that takes over another one's port or data, or mounts a single data file, is not simulated. Keep the old name, and mount the folder.".into());
        }

        self.rehearsal.begin_step();
        let node = self.configure(old_node, name, &spec)?;
        if folder_owner.is_none() {
            let from = old_container
                .data_dir
                .and_then(|dir| host_path(&old_container.mounts, &dir))
                .map(|it| self.location(&it));
            self.switch_data_folder(node, from, folder)?;
        }

        if let Some(port) = old_container
            .published
            .iter()
            .find(|port| !new.published.contains(port) && options.value("network net") != Some("host"))
        {
            let text = format!(
                "The new container does not publish port {port}, so the host's clients cannot connect."
            );
            self.rehearsal.add_finding(Level::Error, Topic::Config, text, "Repeat the old container's `-p`.");
        }

        // https://docs.docker.com/engine/network/drivers/bridge/
        let others = self.rehearsal.containers_where(|it| it.file.is_some());
        if !options.has("network net")
            && !self.rehearsal.containers.scratch.contains(&node)
            && others.iter().any(|it| *it != node)
        {
            self.doubt(self.rehearsal.line, "On Docker's default network, this container cannot reach the other servers. Add `--network`.");
        }

        self.rehearsal.containers.ephemeral.remove(&node);
        self.rehearsal.containers.ephemeral.extend(options.has("rm").then_some(node));
        self.rehearsal.containers.created.insert(node, spec.container);
        crate::workspace::localhost::join_network(&mut self.rehearsal, node, options.value("network net"));
        self.rehearsal.containers.removed.remove(&node);
        self.install_release(&[node], release)?;
        Ok(Ok(node))
    }

    pub(in crate::tools) fn refuse_used_name(&mut self) -> Run {
        self.fail(
            "The container name is already in use".into(),
            "Remove the old container first.",
            DAEMON_ERROR,
        )
    }

    /// Applies the settings of an imported server to the old container's node, or to a new one.
    pub(in crate::tools) fn configure(
        &mut self,
        old: Option<NodeId>,
        name: &str,
        spec: &NodeSpec,
    ) -> Run<NodeId> {
        let is_sentinel = spec.program == ProgramKind::Sentinel;
        let mut conf = if is_sentinel { stored::for_sentinel(&spec.conf) } else { spec.conf.to_string() };
        let Some(node) = old else {
            let is_scratch =
                !is_sentinel && spec.config().is_ok_and(|it| it.replicaof.is_none() && !it.cluster_enabled);
            stored::write_restored(&mut conf, &spec.restored);
            let conf = Some(stored::with_machine(&conf, &spec.machine));
            let node = Box::new(NewNode { name: name.into(), conf, unstarted: true, ..NewNode::default() });
            self.rehearsal.act(Op::AddNode { node, version: Some(spec.version.unwrap_or_default()) })?;
            let node = self.container(name)?.nodes[0];
            self.rehearsal.containers.scratch.extend(is_scratch.then_some(node));
            self.assume(format!("`{name}` is a new server, which the clients do not use."), "");
            return Ok(node);
        };

        self.assume(
            "The check assumes that the new container has the network and the address of the old one.",
            "",
        );
        // A simulated node cannot change which of its settings are restored at every start.
        if spec.restored != self.rehearsal.world.spec(node).restored
            && (self.mentions("rewrite") || self.mentions("REWRITE"))
        {
            self.doubt(
                self.rehearsal.line,
                "What `CONFIG REWRITE` saves in the new container is not simulated.",
            );
        }

        stored::adopt(&mut conf);
        self.set_container_limits(node, spec)?;
        self.rehearsal.act(Op::WriteConf { node: self.rehearsal.name(node), conf }).map(|_| node)
    }

    /// Applies the memory limit and the restart policy of a node's new container, which runs on the same host.
    pub(in crate::tools) fn set_container_limits(&mut self, node: NodeId, spec: &NodeSpec) -> Run<()> {
        let name = self.rehearsal.name(node);
        let mut machine = spec.machine;
        if let Some(mut host) = vitrine_experiment::scale::machine(&self.rehearsal.world, node).host {
            host.limit_bytes = machine.host.and_then(|it| it.limit_bytes);
            machine.host = Some(host);
        }
        for part in [MachinePart::Host, MachinePart::Supervisor] {
            self.rehearsal
                .act(Op::SetMachine { node: name.clone(), change: MachineChange::to(part, &machine) })?;
        }
        Ok(())
    }
}

//! Runs a runbook's commands inside a pod, as after `kubectl exec`.
//!
//! Two interpreters share the work. The runbook's own shell runs builtins, text tools and redis-cli, so that
//! the check can judge each reply. Any other program goes to the simulated `kubectl exec`, which has the
//! container's files and scripts. `runs_own_program` chooses between them.
//!
//! A `PodShell` identifies the container that a shell was opened in. Its container name is empty for a
//! temporary pod from `kubectl run`.

use super::{GLOBAL_OPTIONS, as_sentences};
use crate::script::effect::{Effect, Effects};
use crate::shell::output::Output;
use crate::shell::{Scope, Shell};
use crate::tools::parts::{Machines, Paths, Pods};
use crate::tools::remote::{Attached, Remote};
use crate::words::{clipped, file_name};
use crate::workspace::hosts::Place;
use crate::workspace::kubectl::{NO_HOST_FILES, PodShell};
use std::rc::Rc;
use vitrine_collections::OrderBy;
use vitrine_core::sim::kubernetes::PodStatus;
use vitrine_import::word_list::is_in;
use vitrine_kubernetes::container::{File, Files};
use vitrine_kubernetes::image::{Family, Image};
use vitrine_kubernetes::kubectl::{Exec, Next, resolve_exec};
use vitrine_report::runbook::Topic;
use vitrine_report::{Level, NodeId};
use vitrine_shell::filters::FILTERS;
use vitrine_shell::options::Options;
use vitrine_shell::{Run, boxed, matches_glob};

/// The programs that the runbook's shell runs itself, besides its builtins and text tools.
const OWN_PROGRAMS: &str = ". alias base64 cd clear command df du env exec exit free logout printenv pwd sleep source time \
                            timeout uptime wait watch yes";
/// Programs of a container that only read.
const READERS: &str = "dig getent host nslookup";

/// What kubectl's `-i` and `-t` ask for.
pub(super) struct AttachOptions {
    pub has_input: bool,
    pub wants_tty: bool,
}

/// Returns a new shell's variables and working directory in a container. `nodes` are the servers of its pod.
pub(super) fn scope_of(shell: Rc<PodShell>, nodes: Vec<NodeId>) -> Scope {
    let mut scope = Scope::new();
    scope.export("HOSTNAME", &shell.environment.hostname);
    for (name, value) in &shell.environment.variables {
        scope.export(name, value);
    }
    scope.folder = shell.folder().to_owned();
    // Some questions, such as the client's version, need a node even if the pod has none.
    scope.place = Some(Place::in_pod(if nodes.is_empty() { vec![0] } else { nodes }, shell));
    scope
}

impl Machines<'_> {
    /// Returns the container in which commands run now.
    pub fn pod_shell(&self) -> Option<Rc<PodShell>> {
        self.scope.place.as_ref()?.pod.clone()
    }

    /// Returns the scope of a new shell in a running container.
    fn scope_in(&self, pod: &PodStatus, container: &str) -> Option<Scope> {
        let status = pod.containers.iter().chain(&pod.init_containers).find(|it| it.name == container)?;
        let mut nodes: Vec<NodeId> = pod.containers.iter().filter_map(|it| it.node).collect();
        nodes.order_by_key(|&node| Some(node) != status.node);
        let environment = self.rehearsal.world.container_environment(&pod.name, container)?.clone();
        let restarts = status.restarts;
        let container = container.to_owned();
        Some(scope_of(
            Rc::new(PodShell { pod: pod.name.clone(), container, pod_uid: pod.uid, restarts, environment }),
            nodes,
        ))
    }
}

impl Paths<'_> {
    fn files_in(&self, shell: &PodShell) -> Files {
        self.rehearsal.world.container_files(&shell.pod, &shell.container).unwrap_or_default()
    }

    /// Returns a file of the container; `None` if it does not exist. Only the content of volumes is fully known.
    pub fn file_in_pod(&self, shell: &PodShell, path: &str) -> Result<Option<File>, String> {
        let mut files = self.files_in(shell);
        let path = self.full_path(path);
        files.gap_at(&path).map_or(Ok(()), Err)?;
        let below = format!("{}/", path.trim_end_matches('/'));
        let is_folder = files.files.keys().any(|it| it.starts_with(&below))
            || files.mounts.iter().any(|it| it.0.trim_end_matches('/') == path);
        let is_in_volume =
            files.mounts.iter().any(|it| path.starts_with(&format!("{}/", it.0.trim_end_matches('/'))));
        match files.files.remove(&path) {
            None if path == "/dev/null" => Ok(Some(File::Text("".into()))),
            None if is_folder || !is_in_volume => Err(format!(
                "`{}` is not a simulated file of {}. Use a file in one of its volumes.",
                clipped(&path, 1),
                shell.pod
            )),
            file => Ok(file),
        }
    }

    /// Expands a pattern such as `/data/*` in a volume of the container.
    pub fn expand_in_pod(&self, shell: &PodShell, pattern: &str) -> Option<Vec<String>> {
        let files = self.files_in(shell);
        let name = file_name(pattern);
        let written = &pattern[..pattern.len() - name.len()];
        let folder = format!("{}/", self.full_path(written).trim_end_matches('/'));
        let is_in_volume =
            files.mounts.iter().any(|it| folder.starts_with(&format!("{}/", it.0.trim_end_matches('/'))));
        let names = files.files.keys().filter_map(|path| path.strip_prefix(&folder)?.split('/').next());
        let mut found: Vec<String> = names
            .filter(|file_path| {
                matches_glob(name, file_path) && (!file_path.starts_with('.') || name.starts_with('.'))
            })
            .map(|file_path| format!("{written}{file_path}"))
            .collect();
        found.dedup();
        let is_known = is_in_volume && files.gap_at(folder.trim_end_matches('/')).is_none();
        (is_known && !written.contains(['*', '?', '['])).then_some(found)
    }
}

impl Pods<'_> {
    /// Finds the container of a `kubectl exec`. If there is none, the inner error is kubectl's exit status.
    pub(super) fn find_container(&mut self, args: &[String]) -> Run<Result<(Exec, PodStatus), i32>> {
        let world = &self.rehearsal.world;
        let pods = self.rehearsal.world.pods();
        let step = resolve_exec(args, world.manifest().ok_or("No manifest is open.")?, &pods);
        match step.next {
            Next::Exec(exec) => {
                self.report_kubectl_errors(&step.errors, 0, Level::Error)?;
                Ok(pods.into_iter().find(|pod| pod.name == exec.pod).map(|pod| (exec, pod)).ok_or(1))
            }
            Next::Unsupported(why) => Err(as_sentences(&why.text).into()),
            Next::Exit(_) | Next::Sleep(_) => {
                self.refuse_workloads(&self.absent_workloads(&step.errors))?;
                self.report_kubectl_errors(&step.errors, 1, Level::Error).map(Err)
            }
        }
    }

    /// Returns true if the runbook's interpreter runs this program, instead of the simulated container.
    pub fn runs_own_program(&self, shell: &PodShell, args: &[String]) -> Run<bool> {
        let name = file_name(&args[0]);
        let image = Image::of(&shell.environment.image);
        let is_alive = |pod: &PodStatus| {
            let mut all = pod.containers.iter().chain(&pod.init_containers);
            all.any(|it| {
                it.name == shell.container
                    && it.is_running
                    && pod.uid == shell.pod_uid
                    && it.restarts == shell.restarts
            })
        };
        let is_temporary = shell.container.is_empty();
        if !is_temporary && !is_in("exit logout", name) && !self.rehearsal.world.pods().iter().any(is_alive) {
            let pod = &shell.pod;
            return Err(format!(
                "The container of {pod} has ended, and this shell with it. Write `exit`, wait for the pod, and run \
                 `kubectl exec` again."
            )
            .into());
        }

        let has_script = || {
            let options = Options::leading(&args[1..], "o");
            !options.has("c s") && !options.rest.is_empty()
        };
        Ok(match name {
            "kubectl" | "helm" => {
                return Err(
                    format!("This `{name}` would run inside {}. Write `exit` before it.", shell.pod).into()
                );
            }
            "redis-cli" | "valkey-cli" if image.family() == Family::Other => {
                let image = clipped(image.name, 1);
                return Err(format!(
                    "It is not known whether the image `{image}` has {name}. Choose the server's container with `-c`."
                )
                .into());
            }
            "valkey-cli" if !image.is_valkey() => {
                return Err("The image of this container has no valkey-cli. Write `redis-cli`.".into());
            }
            "redis-cli" | "valkey-cli" => true,
            // The simulated container reports that Alpine has no bash.
            "bash" if image.is_busybox() => false,
            "sh" | "bash" => !has_script(),
            _ => is_in(OWN_PROGRAMS, name) || FILTERS.contains(&name) || vitrine_shell::is_builtin(name),
        })
    }
}

impl Shell {
    /// Follows a shell prompt such as `root@redis-0:/data#` into a pod, or out of it.
    pub fn follow_prompt(&mut self, host: &str) {
        if self.machines().pod_shell().is_some_and(|shell| shell.environment.hostname == host) {
            return;
        }
        if let Some(operator) = std::mem::take(&mut self.login_scopes).into_iter().next() {
            self.scope = operator;
        }
        let pod = self.rehearsal.world.pods().into_iter().find(|pod| pod.name == host);
        if let Some(scope) = pod.and_then(|pod| self.machines().scope_in(&pod, &pod.containers.first()?.name))
        {
            let operator = std::mem::replace(&mut self.scope, scope);
            self.login_scopes.push(operator);
        }
    }

    /// Runs `kubectl exec`.
    pub(super) async fn exec_in_pod(&mut self, args: &[String]) -> Run {
        let (exec, pod) = match self.pods().find_container(args)? {
            Ok(found) => found,
            Err(status) => return Ok(status),
        };
        let scope =
            self.machines().scope_in(&pod, &exec.container).ok_or("This container has not started.")?;
        let attach = AttachOptions { has_input: exec.passes_input, wants_tty: exec.has_terminal };
        self.attach_to_pod(scope, &exec.command, attach).await
    }

    pub(super) async fn attach_to_pod(
        &mut self,
        scope: Scope,
        command: &[String],
        options: AttachOptions,
    ) -> Run {
        let AttachOptions { has_input, wants_tty } = options;
        // Unlike Docker, kubectl continues without a terminal if its own input is not one.
        let has_terminal = wants_tty && self.input.is_none();
        let attached = Attached { program: "kubectl exec", advice: "Remove `-i`.", has_input, has_terminal };
        let status = boxed(|| self.run_attached(attached, scope, Remote::Program(command))).await?;
        if status != 0 {
            self.print_diagnostic(&format!("command terminated with exit code {status}"))?;
        }
        Ok(status)
    }

    /// Runs a program of the container.
    pub async fn run_container_program(&mut self, shell: &PodShell, args: &[String]) -> Run {
        let name = file_name(&args[0]);
        if shell.container.is_empty() {
            let name = clipped(name, 1);
            return Err(format!(
                "`{name}` is not simulated in the pod of `kubectl run`. Use `kubectl exec`."
            )
            .into());
        }
        if is_in("cp mv ln", name) && args.last().is_some_and(|path| self.paths().location(path).is_conf()) {
            return Err(NO_HOST_FILES.into());
        }

        let is_known = crate::programs::is_program(name) && !is_in("sh bash", name);
        let is_script = !is_known && (args[0].contains('/') || is_in("sh bash", name));
        if is_script {
            self.rehearsal.assume(
                Topic::Script,
                "The commands inside this script count as one step, and their replies are not judged.",
                "",
            );
        }
        let is_step = !is_in(READERS, name) && Effects::default().of_words(args) != Effect::No;
        let input = self.input.as_mut().filter(|it| is_script && !it.is_empty()).map(std::mem::take);

        // Build a `kubectl exec` that has this shell's exported variables and working directory.
        let mut words = ["exec", &shell.pod, "-c", &shell.container].map(str::to_owned).to_vec();
        words.extend(input.iter().map(|_| "-i".to_owned()).chain(["--".to_owned()]));
        let is_inherited = |name: &str, value: &str| {
            name == "HOSTNAME" || shell.environment.variables.iter().any(|it| it.0 == name && it.1 == value)
        };
        let exported = self.scope.variables.keys().filter_map(|name| {
            let value = self.scope.environment(name).filter(|value| !is_inherited(name, value))?;
            Some(format!("{name}={value}"))
        });
        if let settings @ [_, ..] = &exported.collect::<Vec<_>>()[..] {
            words.extend(std::iter::once("env".to_owned()).chain(settings.iter().cloned()));
        }
        if self.scope.folder != shell.folder() {
            words.extend(["sh", "-c", "cd \"$0\" && exec \"$@\"", &self.scope.folder].map(str::to_owned));
        }
        words.extend_from_slice(args);

        self.rehearsal.advance(crate::tools::START_US).await?;
        boxed(|| self.run_kubectl(&words, input.as_deref(), is_step)).await
    }

    /// Runs `kubectl cp POD:FILE PATH` for a server's data files.
    pub(super) fn copy_from_pod(&mut self, args: &[String]) -> Run {
        let valued = format!("{GLOBAL_OPTIONS} c container retries");
        let options = Options::of(args, &valued);
        options.only("kubectl cp", &valued)?;
        let unsupported =
            "`kubectl cp` only copies a server's data files out of its pod here. Use `kubectl exec`.";
        let [_, from, to] = &options.rest[..] else { return Err(unsupported.into()) };
        let (pod, path) = from.split_once(':').filter(|_| !to.contains(':')).ok_or(unsupported)?;
        let (namespace, pod) =
            pod.split_once('/').unwrap_or((options.value("n namespace").unwrap_or(""), pod));
        let container = options.value("c container").unwrap_or("");

        // The real `kubectl cp` runs `tar` in the container, so resolve the pod as for that command.
        let exec = ["exec", pod, "-n", namespace, "-c", container, "--", "tar"].map(str::to_owned);
        let (exec, pod) = match self.pods().find_container(&exec)? {
            Ok(found) => found,
            Err(status) => return Ok(status),
        };
        let node = pod.containers.iter().find(|it| it.name == exec.container).and_then(|it| it.node);
        let node = node.ok_or(unsupported)?;
        let files = self.rehearsal.world.container_files(&pod.name, &exec.container).unwrap_or_default();
        let folder = format!("{}/", path.trim_end_matches('/'));
        if !files.files.keys().any(|file_path| file_path == path || file_path.starts_with(&folder)) {
            let text = format!("tar: {}: Cannot stat: No such file or directory", clipped(path, 1));
            return if path.starts_with('/') {
                self.fail(text, "Check the path, and wait until the server has saved.", 1)
            } else {
                Err("A relative path is not supported here. Write the full path.".into())
            };
        }
        crate::tools::files::commands::copy(
            self,
            "kubectl",
            &[format!("{}:{path}", self.rehearsal.name(node)), to.clone()],
        )
    }
}

//! `docker compose up`: runs the containers in virtual time, with the same model as pods, until their servers
//! have started.
//!
//! A container starts once its dependencies are ready. If it exits, its restart policy decides whether it
//! starts again.

use super::container::{Container, Log, State};
use super::daemon::{Daemon, NEVER, SECOND_US, START_US, STEPS_MAX, exited};
use super::network::Network;
use super::paths::Files;
use super::project::Project;
use super::service::Service;
use super::storage::Storage;
use super::task::Task;
use super::{dependencies, supervision};
use crate::incoming::remark::Remark;
use crate::incoming::version::Chosen;
use crate::login::hash_of;
use crate::release::Release;
use crate::{classes, words};
use std::rc::Rc;
use vitrine_collections::OrdMap;
use vitrine_core::sim::machine::RestartPolicy;
use vitrine_core::sim::setup::NODES_MAX;
use vitrine_kubernetes::container::{Job, Request};

/// The maximum number of starts of a container that keeps failing.
const STARTS_MAX: u32 = 5;

impl<'a> Daemon<'a> {
    /// Builds the images and runs the containers for up to `START_US`. `of_files` is the version that other
    /// files or the user name.
    pub fn up(
        services: &[&'a Service],
        project: &'a Project,
        files: &'a Files<'a>,
        of_files: &Chosen,
    ) -> Daemon<'a> {
        let chosen_by = |service: &Service| {
            let image = service.built.image.split('@').next()?;
            let source = format!("The image `{}`", words::key(image.as_bytes()));
            Some(Chosen { is_image: true, ..Chosen::of(Release::of_image(image)?, &source) })
        };
        // An image that names no server version is taken to match the others.
        let sibling_version = services.iter().find_map(|service| chosen_by(service));
        let default_version = of_files.or_own(sibling_version.map(|other| Chosen {
            is_exact: false,
            is_pinned: false,
            is_image: false,
            ..other
        }));

        let (mut containers, mut by_service) = (Vec::new(), OrdMap::<_, Vec<_>>::new());
        let all = dependencies::in_order(services)
            .into_iter()
            .flat_map(|it| (1..=it.scale()).map(move |ordinal| (it, ordinal)));
        // One container beyond the limit is enough to report that the setup is too large. A service unrelated
        // to Redis gets a single container.
        let mut room = 0..=NODES_MAX;
        for (service, ordinal) in
            all.filter(|it| if it.0.is_relevant() { room.next().is_some() } else { it.1 == 1 })
        {
            let is_simulated = service.has_server_image() || !service.words().is_empty();
            by_service.entry(service.name.as_str()).or_default().push(containers.len());
            containers.push(Container {
                service,
                ordinal,
                id: hash_of(format!("{} {ordinal}", service.name).as_bytes())[..12].into(),
                ip: String::new(),
                ports: Vec::new(),
                chosen: default_version.or_own(chosen_by(service)),
                mounts: &[],
                copies: Vec::new(),
                state: if is_simulated { State::Waiting(0) } else { State::Foreign },
                starts: 0,
                started_us: 0,
                delay_us: 0,
                tasks: Vec::new(),
                processes: Vec::new(),
                log: Log::default(),
            });
        }

        let network = Network::new(&mut containers, project);
        let storage = Storage::default();
        let all = 0..containers.len();
        let mut daemon = Daemon {
            files,
            project,
            containers,
            by_service,
            network,
            storage,
            clusters: Vec::new(),
            preview: None,
            now_us: 0,
        };

        for container_index in all
            .clone()
            .filter(|&container_index| daemon.containers[container_index].state != State::Foreign)
            .collect::<Vec<_>>()
        {
            daemon.build_image(container_index);
            daemon.storage.attach(&mut daemon.containers[container_index], files);
        }
        daemon.run(all, START_US);
        daemon
    }

    /// Runs these containers for a duration, or until they all wait forever.
    pub fn run(&mut self, indexes: std::ops::Range<usize>, duration_us: u64) {
        // Returns when a container next has something to do.
        let next = |container: &Container<'_>| match container.state {
            State::Waiting(at_us) => at_us,
            _ if container.log.steps > STEPS_MAX => NEVER,
            _ => container.tasks.iter().map(|task| task.due_us).min().unwrap_or(NEVER),
        };
        let end_us = self.now_us + duration_us;
        while let Some(due_us) =
            self.containers[indexes.clone()].iter().map(next).min().filter(|&it| it <= end_us)
        {
            self.now_us = self.now_us.max(due_us);
            for container_index in indexes.clone() {
                while next(&self.containers[container_index]) <= self.now_us {
                    match self.containers[container_index]
                        .tasks
                        .iter()
                        .position(|task| task.due_us <= self.now_us)
                    {
                        Some(task) => self.advance(container_index, task),
                        None => self.start_if_ready(container_index),
                    }
                }
            }
        }
    }

    /// Starts a container if its dependencies are ready, or else schedules another attempt. After half of
    /// `START_US`, starts it anyway and records a gap. See
    /// <https://docs.docker.com/reference/compose-file/services/#depends_on>.
    fn start_if_ready(&mut self, container_index: usize) {
        let yaml = &self.containers[container_index].service.yaml;
        for (name, _) in dependencies::of(yaml) {
            for other in self
                .by_service
                .get(name)
                .cloned()
                .unwrap_or_default()
                .into_iter()
                .filter(|&other| other < container_index)
            {
                let Container { state, starts, .. } = self.containers[other];
                let is_ready = match yaml.get("depends_on").get(name).get("condition").text() {
                    _ if state == State::Foreign => true,
                    "service_completed_successfully" => state == State::Exited(0),
                    "service_healthy" => state == State::Running && self.is_healthy(other),
                    _ => starts > 0,
                };
                if !is_ready && self.now_us < START_US / 2 {
                    self.containers[container_index].state = State::Waiting(self.now_us * 5 / 4 + SECOND_US);
                    return;
                }
                let text =
                    "Compose would not start it, because a condition in its `depends_on` is never met.";
                let gap = || Remark::fixed(&classes::UNCERTAIN_START, "depends_on", text);
                self.containers[container_index].log.gaps.extend((!is_ready).then(gap));
            }
        }
        self.start(container_index);
    }

    /// Starts or restarts a container's main process, with empty tmpfs mounts.
    pub fn start(&mut self, container_index: usize) {
        let container = &mut self.containers[container_index];
        self.storage.remove(&format!("/memory/{}", container.id));
        self.storage.remove(&container.locate("/proc"));
        let job =
            Job::new(container.service.main_task(), Rc::new(container.environment()), container_index as u64);
        container.started_us = self.now_us;
        (container.state, container.starts) = (State::Running, container.starts + 1);
        container.tasks = vec![Task::new(job, Vec::new(), self.now_us)];
        container.processes = Vec::new();
    }

    /// Runs one step of a task. If that ends the container, applies its restart policy.
    fn advance(&mut self, container_index: usize, task: usize) {
        let mut task = self.containers[container_index].tasks.remove(task);
        self.step(container_index, &mut task, self.now_us);
        let is_uncertain = matches!(task.request, Request::Exit(_)) && self.is_uncertain(container_index);
        let container = &mut self.containers[container_index];
        match task.request {
            // When PID 1 exits, the kernel kills all other processes (pid_namespaces(7)). First let them run
            // for 10 ms, to record a server that is starting in the background.
            Request::Exit(status) if task.lineage.is_empty() => {
                self.run(container_index..container_index + 1, 10_000);
                let container = &mut self.containers[container_index];
                container.tasks.clear();
                container.state = match status {
                    _ if is_uncertain => State::Foreign,
                    1.. if container.starts < STARTS_MAX
                        && self.now_us < START_US
                        && supervision::policy_of(container.service) != RestartPolicy::No =>
                    {
                        State::Waiting(self.now_us + (SECOND_US << container.starts))
                    }
                    _ => State::Exited(status),
                };
            }
            Request::Exit(_) => {}
            _ => container.tasks.push(task),
        }

        // Wake each task in `wait` that has no children left.
        let tasks = &mut self.containers[container_index].tasks;
        for parent in (0..tasks.len()).filter(|&it| tasks[it].request == Request::Wait).collect::<Vec<_>>() {
            if tasks.iter().all(|it| it.lineage.split_last().is_none_or(|it| it.1 != tasks[parent].lineage)) {
                (tasks[parent].due_us, tasks[parent].answer) = (self.now_us, Some(exited(0)));
            }
        }
    }
}

//! Injects a failure into a copy of the baseline, ends it, and waits for the recovery.
//!
//! The *baseline* is the simulation before any failure, and a `Trial` is one run on a copy of it.
//! `attempts.rs` calls `fail` and then `recover`. Meanwhile the *probes*, one client per shard, keep writing.
//!
//! The waits follow from the setup's own timeouts. `patience_us` allows for one failover, `deadline_us` also
//! for repeated elections, and `work_us` is the extra time to load or sync the declared data.

use crate::cause::Cause;
use crate::containers::grace_us;
use crate::diagnose;
use crate::lab::Step;
use crate::probe::workload_name;
use crate::trial::{TICK_US, Trial};
use vitrine_core::sim::fault::{ANY_HOST, DnsTrouble};
use vitrine_core::sim::model::{FaultKind, Op};
use vitrine_core::sim::{Direction, Link, Scope, Shape, Unsynced, Workload};
use vitrine_experiment::health::pods::problems;
use vitrine_experiment::health::{Aspect, Problem};
use vitrine_experiment::scale::machine;
use vitrine_report::audit::Failure;
use vitrine_report::{NodeId, SECOND_US};

/// How long a supervisor takes to start a killed process.
const RESTART_US: u64 = 100_000;
/// How far the replicas are behind when their master loses power.
const LAG_US: u64 = 5_000;
/// How long systemd waits for a process to exit after SIGTERM.
const STOP_US: u64 = 90 * SECOND_US;
/// The minimum duration of a partition that cuts off a master under Sentinel. It is the same with and without
/// `min-replicas-to-write`, so that their losses can be compared.
const SPLIT_US: u64 = 30 * SECOND_US;
/// A setup has recovered once this many checks in a row find it healthy.
const HEALTHY_TICKS_MIN: u32 = 3;

impl Trial<'_> {
    /// Applies an action to each failing node. A pod or a node with machine settings is skipped if its state
    /// does not allow the action.
    fn act_on_each(&mut self, action: impl Fn(String) -> Op) -> Step {
        for &node in &self.case.nodes {
            let action = action(self.session.lab.name(node));
            // A supervisor or the OOM killer may have started or stopped the node meanwhile.
            let is_unmanaged =
                machine(self.world(), node) == Default::default() && !self.world().is_pod(node);
            if is_unmanaged || self.world().can_apply(&action).is_ok() {
                self.session.lab.act(action)?;
            }
        }
        Ok(())
    }

    fn start_each(&mut self) -> Step {
        self.act_on_each(|node| Op::Start { node })
    }

    /// Returns how long a node may take to exit after SIGTERM.
    fn stop_us(&self, node: NodeId) -> u64 {
        if self.session.lab.container(node).misses_sigterm {
            return grace_us(self.world(), node);
        }
        let own_us = machine(self.world(), node).supervisor.map_or(0, |it| it.stop_timeout_us);
        (STOP_US + self.baseline.layout.work_us()).max(own_us + SECOND_US)
    }

    /// Starts an extra client for a shard. Returns its name, such as `burst-A1`.
    fn start_workload(&mut self, purpose: &str, shard: usize, workload: Workload) -> Step<String> {
        let name = workload_name(self.world(), purpose, &self.baseline.layout.shards[shard]);
        self.session.lab.start_workload(&name, workload)?;
        Ok(name)
    }

    /// Returns the shards whose master fails.
    fn hit_shards(&self) -> Vec<usize> {
        let shards = &self.baseline.layout.shards;
        (0..shards.len()).filter(|&at| self.hits(shards[at].master)).collect()
    }

    /// Sends a burst of writes to some shards, so that a crash has recent writes to lose.
    async fn burst(&mut self, shards: Vec<usize>) -> Step {
        let mut names = Vec::new();
        let mut burst_us = 0;
        for shard in shards {
            let workload;
            (workload, burst_us) = self.session.probes[shard].burst(self.world());
            names.push(self.start_workload("burst", shard, workload)?);
        }
        self.session.advance(burst_us.saturating_sub(LAG_US)).await?;
        if matches!(self.case.failure, Failure::PowerLoss | Failure::LostDisk) {
            self.delay_replication()?;
        }
        self.session.advance(burst_us.min(LAG_US)).await?;
        names.iter().try_for_each(|name| self.session.lab.stop_workload(name))
    }

    /// Makes the replicas of the failing masters fall behind, as they do on a busy host. The simulated network
    /// alone delivers every write to them as soon as its reply.
    fn delay_replication(&mut self) -> Step {
        for shard in self.hit_shards().into_iter().map(|at| &self.baseline.layout.shards[at]) {
            for &replica in shard.replicas.iter().filter(|replica| !self.case.nodes.contains(replica)) {
                let lab = &mut self.session.lab;
                let link = Link { a: lab.name(shard.master), b: lab.name(replica), dir: Direction::Forward };
                lab.act(FaultKind::Cut { link }.lasting(LAG_US))?;
            }
        }
        Ok(())
    }

    /// Injects the case's failure, keeps it active for as long as needed, and removes it again.
    pub async fn fail(&mut self) -> Step {
        match self.case.failure {
            Failure::Isolation => self.isolate().await,
            Failure::FullDisk => self.fill_disk().await,
            Failure::FullRestart | Failure::RollingRestart => self.shut_down(&self.case.nodes).await,
            Failure::RecreateAll if !self.world().has_pods() => self.shut_down(&self.case.nodes).await,
            Failure::FullMemory => unreachable!("`memory::fill` runs it without a trial"),
            Failure::Save => self.save_in_turn().await,
            Failure::ShortBreak => self.break_links().await,
            Failure::DnsHang => self.hang_resolver().await,
            Failure::PodDeletion | Failure::Drain | Failure::RollingUpdate | Failure::RecreateAll => {
                self.replace_pods().await
            }
            Failure::Pause => {
                self.act_on_each(|node| FaultKind::Pause { node }.now())?;
                self.hold(0).await?;
                self.act_on_each(|node| Op::Resume { node })
            }
            Failure::Kill | Failure::QuickRestart | Failure::PowerLoss | Failure::LostDisk => {
                self.crash().await
            }
        }
    }

    /// Kills the nodes or cuts their power just after a burst of writes, and later starts them again.
    async fn crash(&mut self) -> Step {
        // Losing all unsynced data is the worst case, unless a half-written command keeps a node from starting.
        let mut configs =
            self.case.nodes.iter().filter_map(|&node| self.world().node_at(node)).map(|it| it.config());
        let unsynced =
            if configs.all(|config| config.aof_load_truncated) { Unsynced::Lost } else { Unsynced::Prefix };

        self.burst(self.hit_shards()).await?;
        match self.case.failure {
            Failure::Kill | Failure::QuickRestart => {
                self.act_on_each(|node| FaultKind::Kill { node }.now())?
            }
            _ => {
                // Where Docker decides whether a node returns, the power comes back by itself.
                let rebooted: Vec<String> =
                    self.rebooted().iter().map(|&it| self.session.lab.name(it)).collect();
                self.act_on_each(|node| {
                    if rebooted.contains(&node) {
                        FaultKind::PowerLoss { node, unsynced }.lasting(SECOND_US)
                    } else {
                        FaultKind::PowerLoss { node, unsynced }.now()
                    }
                })?
            }
        }
        match self.case.failure {
            Failure::QuickRestart => self.session.advance(RESTART_US).await?,
            _ if self.is_supervised_kill() => return Ok(()),
            _ if self.is_restart() => self.session.advance(SECOND_US).await?,
            _ => self.hold(0).await?,
        }

        if self.case.failure == Failure::LostDisk {
            self.act_on_each(|node| Op::WipeDisk { node })?;
        }
        self.obstacles.extend(self.left_down());
        self.start_each()
    }

    /// Partitions the nodes from the others. Each isolated master keeps one client, to expose a split brain.
    async fn isolate(&mut self) -> Step {
        let layout = &self.baseline.layout;
        let shards = self.hit_shards();
        let mut clients = Vec::new();
        for &shard in &shards {
            let workload = self.session.probes[shard].direct(self.world());
            clients.push(self.start_workload("cut-off", shard, workload)?);
        }
        self.session.advance(if shards.is_empty() { 0 } else { TICK_US }).await?;

        // The probes stay with the healthy nodes.
        let side = |is_hit| {
            let nodes = layout.nodes.iter().filter(|&&node| self.hits(node) == is_hit);
            nodes.map(|&node| self.session.lab.name(node)).collect::<Vec<_>>()
        };
        let probes = self.session.probes.iter().map(|probe| probe.name.clone()).collect();
        let groups = vec![[side(true), clients.clone()].concat(), [side(false), probes].concat()];
        self.session.lab.act(FaultKind::Partition { shape: Shape::Groups { groups } }.now())?;
        let has_sentinels = shards.iter().any(|&shard| !layout.shards[shard].sentinels.is_empty());
        self.hold(if has_sentinels { SPLIT_US.max(layout.lag_us + 6 * SECOND_US) } else { 0 }).await?;

        // Record which isolated masters were still accepting writes at the end.
        for (shard, name) in shards.into_iter().zip(clients) {
            let seconds = self.world().workload_stats(&name).unwrap_or_default().seconds;
            if seconds.iter().any(|second| second.ok > 0 && second.at_s + 1 >= self.now_us() / SECOND_US) {
                self.split.push(shard);
            }
            self.session.lab.stop_workload(&name)?;
        }
        self.session.lab.act(Op::Heal { scope: Scope::Network }).map(drop)
    }

    /// Takes the master down while every lookup hangs.
    async fn hang_resolver(&mut self) -> Step {
        let hang = FaultKind::Dns { trouble: DnsTrouble::Hang, name: ANY_HOST.into(), host: ANY_HOST.into() };
        self.session.lab.act(hang.now())?;
        self.case.nodes.iter().try_for_each(|&node| self.session.lab.keep_down(node))?;
        self.hold(0).await?;
        self.session.lab.act(Op::HealDns)?;
        self.start_each()
    }

    /// Fills the disks, and later frees them. Nodes that exited meanwhile are started again.
    async fn fill_disk(&mut self) -> Step {
        self.act_on_each(|node| FaultKind::DiskFull { node, free_bytes: 0 }.now())?;
        // The last page of the AOF still has room, which the burst uses up.
        self.burst(self.case.nodes.iter().filter_map(|&node| self.baseline.layout.shard_of(node)).collect())
            .await?;
        self.hold(0).await?;
        self.act_on_each(|node| Op::Heal { scope: Scope::Disk { node } })?;
        self.exited =
            self.case.nodes.iter().copied().filter(|&node| self.world().trouble_of(node).is_some()).collect();
        if self.exited.is_empty() { Ok(()) } else { self.start_each() }
    }

    /// Shuts some nodes down, and starts them once all have exited. A recreation replaces their containers in between.
    async fn shut_down(&mut self, nodes: &[NodeId]) -> Step {
        let is_running = |trial: &Trial, node: NodeId| trial.world().trouble_of(node).is_none();
        let before = &self.baseline.session.lab;
        for &node in nodes {
            if is_running(self, node) && !before.container(node).misses_sigterm {
                self.session.lab.act(FaultKind::Shutdown { node: self.session.lab.name(node) }.now())?;
            }
        }
        let began_us = self.now_us();
        // Wait for the nodes to exit, and kill each one that exceeds its stop timeout.
        while nodes.iter().any(|&node| is_running(self, node)) {
            for &node in nodes {
                if is_running(self, node) && self.now_us() >= began_us + self.stop_us(node) {
                    self.session.lab.keep_down(node)?;
                }
            }
            self.session.advance(RESTART_US).await?;
        }
        let lab = &mut self.session.lab;
        if self.case.failure == Failure::RecreateAll {
            nodes.iter().try_for_each(|&node| lab.remove_container(node, before))?;
        }
        nodes.iter().try_for_each(|&node| lab.act(Op::Start { node: lab.name(node) }).map(drop))
    }

    /// Restarts one node at a time, and stops at the first that does not recover.
    pub async fn restart_in_turn(&mut self) -> Step {
        for &node in &self.case.nodes {
            let starts = |trial: &Trial| trial.world().node_entry(node).map(|entry| entry.starts);
            let before = starts(self);
            let until_us = self.now_us() + 2 * self.stop_us(node);
            if self.baseline.layout.scale.bytes > 0 || self.session.lab.container(node).misses_sigterm {
                // A plain `restart` delivers SIGTERM, and has a stop timeout that nobody has declared.
                self.shut_down(&[node]).await?;
            } else {
                let node = self.session.lab.name(node);
                self.session.lab.act(Op::restart(node, None))?;
            }

            while starts(self) == before && self.now_us() < until_us {
                self.session.advance(TICK_US).await?;
            }
            self.end_us = self.now_us();
            if !self.recover().await? {
                break;
            }
        }
        Ok(())
    }

    /// Keeps the failure active until the servers have reacted to it, or until it is clear that they will
    /// not. In that case, it records the reasons in `blockages`. The failure lasts at least `min_us`.
    async fn hold(&mut self, min_us: u64) -> Step {
        let layout = &self.baseline.layout;
        let began_us = self.now_us();
        let min_us = min_us.max(layout.wait_us().max(layout.lag_us) + 3 * SECOND_US);
        let mut extended_until_us = 0;
        loop {
            self.session.advance(TICK_US).await?;
            let elapsed_us = self.now_us() - began_us;
            if elapsed_us >= min_us && self.session.is_steady() {
                return Ok(());
            }
            if elapsed_us < min_us.max(layout.patience_us()) {
                continue;
            }

            // A full sync may be all that the writes wait for.
            let is_syncing = layout.is_catching_up(self.world()) && !self.session.incidents.is_hopeless();
            if is_syncing && elapsed_us < layout.deadline_us() + layout.work_us() {
                extended_until_us = elapsed_us + layout.patience_us();
            }
            if elapsed_us < extended_until_us {
                continue;
            }

            // Give up at the deadline, or earlier if the reason is known and no election can remove it.
            let blockages = diagnose::blockages(self);
            let is_retrying = blockages.iter().any(|blockage| blockage.is_transient);
            if elapsed_us >= layout.deadline_us() || !(is_retrying || blockages.is_empty()) {
                self.blockages = blockages;
                return Ok(());
            }
            self.was_election_repeated |= is_retrying;
        }
    }

    /// Returns the problems that the baseline did not have.
    fn new_problems(&self) -> Vec<Problem> {
        let mut all = problems(self.world(), &self.baseline.layout, &self.session.masters());
        let is_old = |new: &Problem| {
            self.baseline.problems.iter().any(|old| (old.node, old.aspect()) == (new.node, new.aspect()))
        };
        // A cluster node that lost its disk runs outside the cluster, which is reported separately.
        let is_expected =
            |new: &Problem| self.has_new_id(new.node) && self.world().trouble_of(new.node).is_none();
        all.retain(|problem| !is_old(problem) && !is_expected(problem));
        all
    }

    /// Waits until writes work and redundancy is back. Returns whether that happened.
    pub async fn recover(&mut self) -> Step<bool> {
        let layout = &self.baseline.layout;
        // The timeouts below count from `began_us`, which moves forward while nodes load, sync or start.
        let mut began_us = self.now_us();
        let mut healthy_ticks = 0;
        let limit_us = began_us + layout.deadline_us() + layout.work_us();
        let ended_us = began_us;
        let limit_us = limit_us + if layout.pod_us > 0 { self.rollout_us() } else { 0 };
        self.session.incidents.end_failure();

        loop {
            self.session.advance(TICK_US).await?;
            self.problems = self.new_problems();
            let is_healthy = self.problems.is_empty() && self.session.is_steady();
            healthy_ticks = if is_healthy { healthy_ticks + 1 } else { 0 };
            if healthy_ticks >= HEALTHY_TICKS_MIN {
                return Ok(true);
            }

            if self.session.incidents.is_hopeless() {
                // An incident such as an OOM kill keeps recurring. Stop once writes work, because the
                // affected node will not recover.
                if !self.problems.is_empty() && self.session.is_steady() {
                    return Ok(false);
                }
            } else if layout.is_catching_up(self.world()) {
                // Restart the timeouts, so that they count from the end of the load or full sync.
                began_us = self.now_us();
                if began_us > limit_us {
                    return Err("a load or a full sync took much longer than its size explains".into());
                }
            }

            if self.problems.iter().any(|problem| problem.aspect() == Aspect::Pod) {
                if self.have_pods_stalled(ended_us) {
                    return Ok(false);
                }
                // The kubelet keeps trying, so nothing is final before the pods are ready.
                began_us = self.now_us();
            }

            let elapsed_us = self.now_us() - began_us;
            // A rejected password or configuration file does not get better with time.
            let is_permanent = |problem: &Problem| Cause::of(problem) != Cause::NoRecovery;
            let all_permanent = !self.problems.is_empty() && self.problems.iter().all(is_permanent);
            if all_permanent && elapsed_us >= 3 * SECOND_US && self.session.is_steady() {
                return Ok(false);
            }
            // After a long partition, TCP takes about as long again to retransmit.
            let is_overdue = !is_healthy && elapsed_us >= layout.patience_us() + SPLIT_US;
            let is_busy =
                || self.problems.iter().any(Problem::is_transient) && !self.session.incidents.is_hopeless();
            if is_overdue && (elapsed_us >= layout.deadline_us() + SPLIT_US || !is_busy()) {
                return Ok(false);
            }
        }
    }
}

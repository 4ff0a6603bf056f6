//! A program's turn in the world: what comes for a process is handed to it or waits, its outputs are taken, and they are carried out once
//! the time that the turn took has passed.
//!
//! A turn is what an event loop does with all that is there. The work takes time ([`crate::cost`]): the processor is busy until then, the
//! outputs (but for log lines and observations) leave when it is done, and what comes meanwhile waits and makes the next turn, all of it
//! together. A process that is killed in between has done nothing of what the turn would have done.

use crate::cost::CpuSpeed;
use crate::host::resolver::{TIMEOUT_US, hanging_lookup};
use crate::host::{ConnId, DiskRequest, Input, OpId, Output};
use crate::sim::clients::client::ClientEvent;
use crate::sim::machines::disk;
use crate::sim::machines::net::{Mail, Notice, Owner};
use crate::sim::machines::queue::Ev;
use crate::sim::machines::trace::{Life, Tag, TraceKind};
use crate::sim::processes::process::PENDING_LEN_MAX;
use crate::sim::processes::program::Running;
use crate::sim::world::World;
use std::collections::VecDeque;
use vitrine_collections::OrdMap;

/// How many bytes a process reads from one connection in one turn (`PROTO_IOBUF_LEN`, server.h 7.0.15).
const READ_LEN_MAX: usize = 16 << 10;

impl World {
    /// Hands out what the network has for nodes and clients. What comes for one node at once shares a turn.
    pub(crate) fn deliver_mail(&mut self) {
        let mut turn = None;
        while let Some(Mail { host, owner, notice, cause }) = self.net.mail.pop_front() {
            if turn.is_some_and(|node| node != host) {
                self.run_turn(turn.take().unwrap_or_default());
            }
            self.s.trace.cause = cause;
            match owner {
                Owner::Node(conn) => {
                    let input = match notice {
                        Notice::Accepted { listener, peer, local } => {
                            Input::Accepted { conn, listener, peer, local }
                        }
                        Notice::Connected { local } => Input::Connected { conn, local },
                        Notice::Data(bytes) => Input::Received { conn, bytes },
                        Notice::Sent(bytes) => Input::Sent { conn, bytes },
                        Notice::Closed(error) => Input::Closed { conn, error },
                    };
                    self.feed(host, input);
                    turn = Some(host);
                }
                Owner::Client(client) => match notice {
                    Notice::Data(bytes) if self.watch.on() => {
                        let conn = self.clients.get(client as usize).and_then(|client| client.link.conn);
                        self.watch_reply(conn, bytes.len());
                        self.client_event(client, ClientEvent::Data(bytes));
                    }
                    Notice::Connected { .. } => self.client_event(client, ClientEvent::Connected),
                    Notice::Data(bytes) => self.client_event(client, ClientEvent::Data(bytes)),
                    Notice::Closed(error) => self.client_event(client, ClientEvent::Closed(error)),
                    Notice::Accepted { .. } | Notice::Sent(_) => {}
                },
                Owner::Load { client, conn } => self.load_event(client, conn, notice),
                Owner::App { client, socket, .. } => self.app_event(client, socket, &notice),
                Owner::HealthCheck => self.health_check_event(host, &notice),
                Owner::Task { id, .. } => self.task_event(id, &notice),
                Owner::Kernel => {}
            }
        }
        if let Some(node) = turn {
            self.run_turn(node);
        }
    }

    /// Hands an input to a node, or keeps it while the process is stopped, at work or waiting for its disk.
    pub(crate) fn feed(&mut self, index: u32, input: Input) {
        let now_us = self.s.now_us;
        let process = &mut self.procs[index as usize];
        if let Input::Closed { conn, .. } = &input {
            process.unwanted.remove(conn);
        }
        match process.life {
            // The size of a buffer in the kernel: no work for the process.
            Life::Running if matches!(input, Input::Sent { .. }) => self.hand(index, input),
            Life::Running if process.busy(now_us) => {
                self.keep(index, input);
                self.plan_free(index);
            }
            Life::Running if process.waits_for(&input) => self.hand(index, input),
            Life::Running if process.stalled() => self.keep(index, input),
            Life::Running if !process.pending.is_empty() => {
                self.keep(index, input);
                self.plan_free(index);
            }
            Life::Running => self.hand(index, input),
            Life::Paused => self.keep(index, input),
            _ => {}
        }
    }

    fn hand(&mut self, index: u32, input: Input) {
        let process = &mut self.procs[index as usize];
        let now = process.clock.now(self.s.now_us);
        let speed =
            CpuSpeed { slow_factor: process.cpu_slow_factor, clock_rate_ppm: process.clock.rate_ppm() };
        if let Some(Running::Sentinel(_)) = process.program {
            self.watch_sentinel_input(index, now.wall_ms(), &input);
        }
        let process = &mut self.procs[index as usize];
        if let Some(program) = process.program.as_deref_mut() {
            program.set_cpu_speed(speed);
            program.handle(now, input);
            if self.s.trace.wants_causes() {
                process.turn_causes.push((program.outputs_waiting(), self.s.trace.cause));
            }
        }
    }

    fn keep(&mut self, index: u32, input: Input) {
        let is_large = matches!(&input, Input::Received { bytes, .. } if self.has_declared_writes(bytes));
        let process = &mut self.procs[index as usize];
        if let Input::Received { conn, bytes } = &input {
            process.pending_len += bytes.len();
            if (is_large || process.pending_len > PENDING_LEN_MAX) && !process.unread.contains(conn) {
                process.unread.push(*conn);
                if let Some((reference, side)) = self.net.lookup(index, *conn) {
                    self.net.set_reading(&mut self.s, reference, side, false);
                }
            }
        }
        process.pending.push_back((input, self.s.trace.cause));
    }

    /// Sees to it that the outputs of the turn under way are carried out and that what waits is looked at.
    pub(crate) fn plan_free(&mut self, index: u32) {
        let process = &mut self.procs[index as usize];
        let at = process.busy_until_us.max(self.s.now_us);
        if process.blocked_on.is_none() && process.free_at_us.is_none_or(|set| set > at) {
            process.free_at_us = Some(at);
            self.s.at(at, Ev::Free { node: index });
        }
    }

    /// The end of a turn: its outputs are carried out, and what came meanwhile makes the next one.
    pub(crate) fn free(&mut self, index: u32) -> bool {
        let now_us = self.s.now_us;
        let process = &mut self.procs[index as usize];
        if process.free_at_us != Some(now_us) {
            return false;
        }
        process.free_at_us = None;
        if process.life != Life::Running || process.blocked_on.is_some() {
            return false;
        }
        if process.busy_until_us > now_us {
            self.plan_free(index);
            return false;
        }
        let held = std::mem::take(&mut process.held);
        self.s.trace.cause = process.held_cause;
        self.carry_out_turn(index, held);
        self.take_pending(index);
        true
    }

    /// Begins a turn with what has waited. While the node waits for its disk, only that may tell it something.
    fn take_pending(&mut self, index: u32) {
        let process = &mut self.procs[index as usize];
        if process.life != Life::Running || process.blocked_on.is_some() || process.lookup.is_some() {
            return;
        }
        // One pass of the event loop reads so much from each connection; only a lot of input needs the account.
        let mut read: Option<OrdMap<ConnId, usize>> = (process.pending_len > READ_LEN_MAX).then(OrdMap::new);
        process.pending_len = 0;
        let mut still: VecDeque<(Input, u64)> = VecDeque::new();
        let mut stalled = process.stalled();
        for (input, cause) in std::mem::take(&mut process.pending) {
            let mut waits = stalled && !self.procs[index as usize].waits_for(&input);
            if let (Some(read), Input::Received { conn, .. } | Input::Closed { conn, .. }) =
                (&mut read, &input)
            {
                let len = if let Input::Received { bytes, .. } = &input { bytes.len() } else { 0 };
                let so_far = read.entry(*conn).or_default();
                waits |= *so_far > 0 && *so_far + len > READ_LEN_MAX;
                *so_far += if waits { READ_LEN_MAX + 1 } else { len };
            }
            if waits {
                if let Input::Received { bytes, .. } = &input {
                    self.procs[index as usize].pending_len += bytes.len();
                }
                still.push_back((input, cause));
                continue;
            }
            self.s.trace.cause = cause;
            self.hand(index, input);
            // Whoever begins to wait for the disk here is told nothing more, not even once the disk has answered: what came before
            // comes first.
            stalled |= self.procs[index as usize].stalled();
        }
        let process = &mut self.procs[index as usize];
        process.pending = still;
        if process.pending.is_empty() {
            for conn in std::mem::take(&mut process.unread) {
                if !self.procs[index as usize].unwanted.contains_key(&conn)
                    && let Some((reference, side)) = self.net.lookup(index, conn)
                {
                    self.net.set_reading(&mut self.s, reference, side, true);
                }
            }
        }
        self.run_turn(index);
    }

    /// Takes a node's outputs until there are none, and carries them out once the time of the turn has passed.
    pub(crate) fn run_turn(&mut self, index: u32) {
        let process = &mut self.procs[index as usize];
        if process.life != Life::Running {
            return;
        }
        if process.busy(self.s.now_us) {
            return self.set_timer(index);
        }
        if self.has_declared_size() {
            self.look_at_size(index);
        }
        let Some(mut program) = self.procs[index as usize].program.take() else { return };
        let cause = self.s.trace.cause;
        let outputs = self.take_outputs(index, &mut program);
        self.s.trace.cause = cause;
        let took_us = program.take_cpu_us();
        let process = &mut self.procs[index as usize];
        process.program = Some(program);
        if took_us == 0 {
            self.carry_out_turn(index, outputs);
        } else {
            process.busy_until_us = self.s.now_us + took_us;
            if !outputs.is_empty() {
                (process.held, process.held_cause) = (outputs, cause);
                self.plan_free(index);
            }
            self.set_timer(index);
        }
        let process = &self.procs[index as usize];
        if process.life == Life::Running && !process.pending.is_empty() && !process.stalled() {
            self.plan_free(index);
        }
        if let Some(host) = self.procs[index as usize].machine.host {
            self.check_memory(index, host);
        }
    }

    /// What a turn asks its host to do. Log lines and events are passed on at once, unless a lookup hangs before them.
    fn take_outputs(&mut self, index: u32, program: &mut Running) -> Vec<Output> {
        let process = &mut self.procs[index as usize];
        let now = process.clock.now(self.s.now_us);
        let mut causes = std::mem::take(&mut process.turn_causes).into_iter().peekable();
        let (mut outputs, mut taken) = (Vec::new(), 0);
        let (cause, mut waited_ms) = (self.s.trace.cause, 0);
        while let Some(output) = program.poll_output(now) {
            // Inputs that share a turn each have what they gave; what the end of the turn gives is the last one's.
            while causes.next_if(|&(until, _)| until <= taken).is_some() {}
            self.s.trace.cause = causes.peek().map_or(cause, |&(_, cause)| cause);
            taken += 1;
            if hanging_lookup(&output).is_some() {
                waited_ms = (TIMEOUT_US / 1000).cast_signed();
                outputs.push(output);
                continue;
            }
            if self.watch.on()
                && let Some(node) = program.node_mut()
            {
                self.watch_output(index, node, &output);
            }
            if let Running::Sentinel(node) = program {
                self.watch_sentinel(index, now.wall_ms() + waited_ms, node, &output);
            }
            match output {
                Output::Event(event) if event.is_observation() => {}
                Output::Log { .. } | Output::Event(_) if waited_ms > 0 => outputs.push(output),
                Output::Log { level, text } => self.log(index, level, text),
                Output::Event(event) => {
                    if let Some(node) = program.node() {
                        self.know_id(index, node);
                    }
                    self.node_event(index, event);
                }
                Output::Exit { .. } => {
                    outputs.push(output);
                    break;
                }
                output => outputs.push(output),
            }
        }
        if self.watch.on()
            && let Some(node) = program.node_mut()
        {
            self.watch_turn(index, node);
        }
        outputs
    }

    fn carry_out_turn(&mut self, index: u32, outputs: Vec<Output>) {
        let mut outputs = outputs.into_iter();
        while let Some(output) = outputs.next() {
            if let Some(name) = hanging_lookup(&output) {
                if !self.block_in_lookup(index, name.to_owned()) {
                    continue;
                }
                let process = &mut self.procs[index as usize];
                (process.held, process.held_cause) = (outputs.collect(), self.s.trace.cause);
                return;
            }
            match output {
                Output::Send { conn, bytes } => {
                    if let Some((reference, side)) = self.net.lookup(index, conn) {
                        if self.watch.on() {
                            self.watch_send(index, reference, side, &bytes);
                        }
                        let taken = match self.has_declared_size() {
                            true => self.send_sized(index, conn, (reference, side), bytes),
                            false => self.net.send(&mut self.s, reference, side, bytes),
                        };
                        if taken > 0 {
                            self.hand(index, Input::Sent { conn, bytes: taken });
                        }
                    }
                }
                Output::Connect { conn, host, port } => {
                    self.net.connect(&mut self.s, index, Owner::Node(conn), &host, port);
                }
                Output::Close { conn, flush } => {
                    self.procs[index as usize].unwanted.remove(&conn);
                    if let Some((reference, side)) = self.net.lookup(index, conn) {
                        self.net.close(&mut self.s, reference, side, flush);
                    }
                }
                Output::Reading { conn, wanted } => {
                    let process = &mut self.procs[index as usize];
                    let unread = process.unread.contains(&conn);
                    if wanted {
                        process.unwanted.remove(&conn);
                    } else {
                        process.unwanted.insert(conn, ());
                    }
                    if let Some((reference, side)) = self.net.lookup(index, conn).filter(|_| !unread) {
                        self.net.set_reading(&mut self.s, reference, side, wanted);
                    }
                }
                Output::Disk { op, request } => {
                    self.submit_disk(index, op, request);
                    let process = &mut self.procs[index as usize];
                    if process.blocked_on.is_some() {
                        (process.held, process.held_cause) = (outputs.collect(), self.s.trace.cause);
                        return;
                    }
                }
                Output::Log { level, text } => self.log(index, level, text),
                Output::Event(event) => self.node_event(index, event),
                Output::Exit { code } => return self.end_process(index, Life::Exited { code }),
            }
        }
        self.end_lookups(index);
        self.set_timer(index);
    }

    fn submit_disk(&mut self, index: u32, op: OpId, request: DiskRequest) {
        let now = self.s.now_us;
        let name = disk::op_name(&request);
        let bytes = disk::op_bytes(&request);
        let (path, to) = disk::op_paths(&request);
        self.s.trace.fold(Tag::Disk, now, u64::from(index), op.0);
        self.s.trace.fold_bytes(name.as_bytes());
        self.s.trace.fold_bytes(path.as_bytes());
        if let Some(to) = to {
            self.s.trace.fold_bytes(to.as_bytes());
        }
        self.s.trace.fold_bytes(bytes);
        let asked = || TraceKind::Disk { node: index, op: name, path: path.to_string(), len: bytes.len() };
        let record = self.s.trace.note_traffic(now, self.s.trace.cause, asked);
        let process = &mut self.procs[index as usize];
        // A node has one such write at a time, so only an fsync can be ahead of it.
        let is_aof_write = matches!(request, DiskRequest::Append { .. }) && process.is_blocking_write(op);
        let aof = is_aof_write.then(|| path.clone());
        let (rng, starts) = (&mut self.s.rng, process.starts);
        let submit = |disk: &mut disk::Disk| disk.submit(rng, now, starts, op, record, request);
        let (number, mut done_us) = match aof {
            Some(path) => process.disk.past_slow_fsync(now, &path, submit),
            None => submit(&mut process.disk),
        };
        if self.sizes.is_some() && process.node().is_some_and(|node| !node.is_settling()) {
            done_us = process.disk.time_ballast(now, number, done_us, is_aof_write);
        }
        self.s.at(done_us, Ev::Disk { node: index, op: number });
        self.block_if_write_hangs(index, number);
    }

    pub(super) fn disk_done(&mut self, index: u32, op: u32) {
        let now = self.s.now_us;
        let process = &mut self.procs[index as usize];
        let Some(done) = process.disk.complete(op) else {
            // The disk may have stalled since the write began.
            return self.block_if_write_hangs(index, op);
        };
        if let Some(at) = process.disk.plan_writeback(now) {
            self.s.at(at, Ev::Writeback { node: index });
        }
        let error = done.result.as_ref().err().copied();
        if self.has_declared_size() {
            self.tell_file_size(index, &done);
        }
        if self.watch.on() {
            self.watch_disk_done(index, &done);
        }
        self.s.trace.fold(Tag::DiskDone, now, u64::from(index), done.id.0 << 1 | u64::from(error.is_some()));
        let (name, path) = (done.op, done.path);
        self.s.trace.cause = self.s.trace.note_traffic(now, done.record, || TraceKind::DiskDone {
            node: index,
            op: name,
            path: path.to_string(),
            error,
        });
        self.collect_changes(index);
        self.end_spent_faults(index);
        let process = &self.procs[index as usize];
        if done.process == process.starts && process.life.has_process() {
            let result = Input::Disk { op: done.id, result: done.result };
            if process.blocked_on == Some(done.id) {
                return self.unblock(index, result);
            }
            self.feed(index, result);
            self.run_turn(index);
        }
    }

    pub(super) fn write_back(&mut self, index: u32) -> bool {
        let now = self.s.now_us;
        if self.procs[index as usize].disk.writeback_at_us != Some(now) {
            return false;
        }
        self.sync_disk(index);
        if let Some(at) = self.procs[index as usize].disk.plan_writeback(now) {
            self.s.at(at, Ev::Writeback { node: index });
        }
        self.s.trace.fold(Tag::Writeback, now, u64::from(index), 0);
        true
    }

    pub(crate) fn wake(&mut self, index: u32) -> bool {
        let now_us = self.s.now_us;
        let process = &mut self.procs[index as usize];
        if process.wake_at_us != Some(now_us) {
            return false;
        }
        process.wake_at_us = None;
        if process.life != Life::Running {
            return false;
        }
        if process.busy(now_us) || process.due_us().is_none_or(|due| due > now_us) {
            self.set_timer(index);
            return false;
        }
        // A script wants to go on at once, every time: what came meanwhile takes this turn, or it would wait until the script ends.
        let works_on = process.program.as_ref().is_some_and(|program| program.works_on());
        if works_on && !process.pending.is_empty() && !process.stalled() {
            self.plan_free(index);
            return false;
        }
        self.hand(index, Input::Wake);
        self.s.trace.fold(Tag::Wake, now_us, u64::from(index), 0);
        self.run_turn(index);
        true
    }

    /// Puts a node's timer into the queue, unless an earlier one is there: that one will look again.
    pub(crate) fn set_timer(&mut self, index: u32) {
        let process = &mut self.procs[index as usize];
        let Some(at) = process.due_us().filter(|_| process.blocked_on.is_none()) else { return };
        // A node that always wants another turn at once does not stop the world.
        let at = at.max(self.s.now_us + 1).max(process.busy_until_us);
        if process.wake_at_us.is_none_or(|set| set > at) {
            process.wake_at_us = Some(at);
            self.s.at(at, Ev::Wake { node: index });
        }
    }
}

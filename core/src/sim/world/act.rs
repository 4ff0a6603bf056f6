//! Carrying out what is done to a world, once it is known that it can be done ([`crate::sim::model::fault`]).

use super::World;
use crate::sim::clients::app::AppState;
use crate::sim::clients::client::ClientEvent;
use crate::sim::drivers::scenario::line_of;
use crate::sim::machines::trace::{Tag, TraceKind};
use crate::sim::model::files::FileBody;
use crate::sim::model::op::{Action, ActionRecord};
use crate::sim::processes::faults::check::power_losses;
use crate::sim::processes::process::End;
use crate::sim::processes::tape::TapeKind;
use crate::sim::processes::{faults, zones};

impl World {
    /// Does something to the world. Gives the number of the fault or the client that it made, if it made one.
    ///
    /// # Errors
    /// Why it cannot be done, and what to do: a name that is nobody's, a process that is not there.
    pub fn act(&mut self, mut action: Action) -> Result<Option<u32>, String> {
        let (at_us, after_events) = (self.hosts.s.now_us, self.events);
        let checked = self.check_action(&action)?;
        let parts = match (self.for_each_in_zones(&action)?, &action) {
            (None, Action::Blackout { nodes, for_us }) => Some(power_losses(&self.hosts, nodes, *for_us)),
            (parts, _) => parts,
        };
        if let Some(parts) = parts {
            let made: Vec<Option<u32>> =
                parts.into_iter().map(|part| self.act(part)).collect::<Result<_, _>>()?;
            let is_one = made.len() == 1 && matches!(action, Action::Fault { .. });
            return Ok(made.into_iter().flatten().next().filter(|_| is_one));
        }
        self.clients.take_recording(self.actions.len(), &mut action);
        self.skip_stale();
        self.hosts.s.trace.cause = 0;
        // By its line, which is a released format: the names in the code can change, and the hash stays.
        if let Action::Send { client, bytes } = &action {
            // Tests send megabytes, which take long to quote.
            self.hosts.s.trace.fold(Tag::Action, at_us, after_events, 1 + u64::from(*client));
            self.hosts.s.trace.fold_bytes(bytes);
        } else {
            self.hosts.s.trace.fold(Tag::Action, at_us, after_events, 0);
            self.hosts.s.trace.fold_bytes(line_of(&action.without_bytes()).as_bytes());
        }
        if let Action::Upload { body: FileBody::Bytes(bytes), .. } = &action {
            self.hosts.s.trace.fold_bytes(bytes);
        }
        let record = || TraceKind::Action { action: Box::new(action.without_bytes()) };
        self.hosts.s.trace.cause = self.hosts.s.trace.note(at_us, record);
        if let Action::EndFault { fault } = &action
            && let Some(active) = self.hosts.faults.get(*fault)
        {
            self.hosts.s.trace.fault_ended(&active.fault);
        }
        self.actions_len += size_of::<ActionRecord>() + action.heap_len();
        self.actions.push(ActionRecord { at_us, after_events, action: action.clone() });
        self.hosts.tape.push(at_us, checked, TapeKind::Action { action: action.without_bytes() });
        let made = self.execute(action);
        self.deliver_notices();
        self.poll_recorder();
        Ok(made)
    }

    /// Carries out an action that was checked; gives the number of what it made, a fault or a client.
    pub(crate) fn execute(&mut self, action: Action) -> Option<u32> {
        use Action as A;
        if let Some((node, change)) = action.machine_change() {
            self.change_machines(node, &change);
            return None;
        }
        match action {
            A::Fault { fault, for_us } => return Some(self.begin_fault(fault, for_us)),
            A::EndFault { fault } => self.end_fault(fault),
            A::Heal { scope } => self.heal(&faults::canonical(&self.hosts, scope)),
            A::Start { node } => self.with_node(&node, World::start_manually),
            A::Resume { node } => self.with_node(&node, World::resume_manually),
            A::Restart { node, conf, empty_disk } => {
                self.with_node(&node, |w, i| {
                    if let Some(own) = crate::sim::compat::marks::own_conf(conf.as_deref()) {
                        w.hosts.procs[i as usize].replace_arguments(own);
                    }
                    w.begin_restart(i, conf, empty_disk);
                });
            }
            A::WipeDisk { node } => self.with_node(&node, World::wipe_disk),
            A::Readdress { node, ip } => self.with_node(&node, |w, i| w.readdress(i, ip)),
            A::WriteConf { node, conf } => self.with_node(&node, |w, i| w.write_conf(i, &conf)),
            A::CopyFile { node, path, to, to_path } => {
                let (node, to) = (self.node_index(&node)?, self.node_index(&to)?);
                let file = self.hosts.procs[node as usize].disk.read_file(&path)?;
                let to_path = to_path.unwrap_or_else(|| path.clone());
                let how = End::Copied { node, path, to_path: to_path.clone() };
                self.change_disk(to, how, |disk, _| disk.preload(&to_path, &file));
            }
            A::SyncDisk { node } => self.with_node(&node, World::sync_disk),
            A::FlipBits { node, path, offset, bit, count } => self.with_node(&node, |w, i| {
                w.change_disk(i, End::Flipped, |disk, rng| {
                    disk.flip_bits(rng, path.as_deref(), offset, bit, count)
                });
            }),
            A::ResetConnections { link, channel } => {
                for link in self.clients.links_of_connections(&self.hosts, &link) {
                    self.hosts.net.reset_connections(&mut self.hosts.s, &link, channel);
                }
            }
            A::DropMessage { message, reset } => {
                self.hosts.net.drop_message(&mut self.hosts.s, message, reset)
            }
            A::DelayMessage { message, by_us } => {
                self.hosts.net.delay_message(&mut self.hosts.s, message, by_us)
            }
            A::DuplicateMessage { message } => self.hosts.net.duplicate_message(&self.hosts.s, message),
            A::OpenTerminal { target } => return Some(self.clients.add_terminal(&mut self.hosts, &target)),
            A::AddClient { name } => return Some(self.clients.add_plain_client(&mut self.hosts, name)),
            A::TypeLine { terminal, line } => self.client_event(terminal, ClientEvent::Line(line)),
            A::Interrupt { terminal } => self.client_event(terminal, ClientEvent::Interrupt),
            A::Connect { client, node } => self.with_node(&node, |w, i| {
                let (ip, port) = (w.hosts.procs[i as usize].ip.clone(), w.hosts.procs[i as usize].port);
                w.client_event(client, ClientEvent::Connect { ip, port });
            }),
            A::Send { client, bytes } if self.clients.is_for_application(client, &bytes) => {
                for line in String::from_utf8_lossy(&bytes).lines() {
                    if self.clients.take_application_line(&mut self.hosts, client, line) {
                        self.recompute_network();
                    }
                    self.read_signs(client);
                }
            }
            A::Send { client, bytes } => self.client_event(client, ClientEvent::Send(bytes)),
            A::Disconnect { client } => self.client_event(client, ClientEvent::Disconnect),
            A::StartWorkload { name, workload } => {
                let client = self.clients.begin_workload(&mut self.hosts, name, *workload);
                self.read_signs(client);
                return Some(client);
            }
            A::StopWorkload { name } => {
                let client = self.clients.end_workload(&mut self.hosts, &name)?;
                self.read_signs(client);
            }
            A::StartApp { name, code, .. } => {
                let client = self.clients.begin_app(&mut self.hosts, self.actions.len() - 1, name, &code);
                self.read_signs(client);
                return Some(client);
            }
            A::StopApp { name } => {
                let client = self.app_number(&name)?;
                self.clients.end_app(&mut self.hosts, client, AppState::Stopped);
                self.read_signs(client);
            }
            A::MoveSlots { slots, to, login } => {
                let client = self.clients.begin_slot_move(&mut self.hosts, &slots, &to, login)?;
                self.client_event(client, ClientEvent::Timer);
                return Some(client);
            }
            A::AddNode { node } => self.add_node(&node),
            A::RemoveNode { node } => self.with_node(&node, World::remove_node),
            A::Zone { zone, nodes } => zones::put_in_zone(&mut self.hosts, &zone, &nodes),
            A::Upload { node, path, body } => self.with_node(&node, |w, i| w.upload(i, &path, &body)),
            A::DeleteFile { node, path } => self.with_node(&node, |w, i| w.delete_file(i, &path)),
            // `World::act` has taken it apart.
            A::Blackout { .. } => {}
            A::StopMovingSlots => self.client_event(self.clients.mover()?.0, ClientEvent::Interrupt),
        }
        None
    }

    pub(crate) fn with_node(&mut self, name: &str, then: impl FnOnce(&mut World, u32)) {
        if let Some(index) = self.node_index(name) {
            then(self, index);
        }
    }
}

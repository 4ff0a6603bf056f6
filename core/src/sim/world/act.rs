//! Carrying out what is done to a world, once it is known that it can be done ([`crate::sim::model::fault`]).

use crate::sim::clients::app::AppState;
use crate::sim::clients::client::ClientEvent;
use crate::sim::compat::setup::CONF_PATH;
use crate::sim::model::fault::Action;
use crate::sim::observers::ledger::End;
use crate::sim::world::World;

/// The longest line that a terminal takes, in bytes.
pub const LINE_LEN_MAX: usize = 1 << 20;
/// How many clients a world can have.
pub const CLIENTS_MAX: usize = 10_000;

impl World {
    /// Carries out an action that was checked; gives the number of what it made, a fault or a client.
    pub(crate) fn carry_out(&mut self, action: Action) -> Option<u32> {
        use Action as A;
        if let Some((node, change)) = action.machine_change() {
            self.change_machines(node, &change);
            return None;
        }
        match action {
            A::Fault { fault, for_us } => return Some(self.begin_fault(fault, for_us)),
            A::EndFault { fault } => self.end_fault(fault),
            A::Heal { scope } => self.heal(&self.canonical(scope)),
            A::Start { node } => self.with_node(&node, World::start_by_hand),
            A::Resume { node } => self.with_node(&node, World::resume_by_hand),
            A::Restart { node, conf, empty_disk } => {
                self.with_node(&node, |w, i| {
                    if let Some(own) = crate::sim::compat::marks::own_conf(conf.as_deref()) {
                        w.procs[i as usize].replace_arguments(own);
                    }
                    w.begin_restart(i, conf, empty_disk);
                });
            }
            A::WipeDisk { node } => self.with_node(&node, World::wipe_disk),
            A::Readdress { node, ip } => self.with_node(&node, |w, i| w.readdress(i, ip)),
            A::WriteConf { node, conf } => self.with_node(&node, |w, i| w.write_conf(i, &conf)),
            A::CopyFile { node, path, to, to_path } => {
                let (node, to) = (self.node_index(&node)?, self.node_index(&to)?);
                let file = self.procs[node as usize].disk.read_file(&path)?;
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
                for link in self.links_of_connections(&link) {
                    self.net.reset_connections(&mut self.s, &link, channel);
                }
            }
            A::DropMessage { message, reset } => self.net.drop_message(&mut self.s, message, reset),
            A::DelayMessage { message, by_us } => self.net.delay_message(&mut self.s, message, by_us),
            A::DuplicateMessage { message } => self.net.duplicate_message(&self.s, message),
            A::OpenTerminal { target } => return Some(self.add_terminal(&target)),
            A::AddClient { name } => return Some(self.add_plain_client(name)),
            A::TypeLine { terminal, line } => self.client_event(terminal, ClientEvent::Line(line)),
            A::Interrupt { terminal } => self.client_event(terminal, ClientEvent::Interrupt),
            A::Connect { client, node } => self.with_node(&node, |w, i| {
                let (ip, port) = (w.procs[i as usize].ip.clone(), w.procs[i as usize].port);
                w.client_event(client, ClientEvent::Connect { ip, port });
            }),
            A::Send { client, bytes } => {
                if !self.send_to_application(client, &bytes) {
                    self.client_event(client, ClientEvent::Send(bytes));
                }
            }
            A::Disconnect { client } => self.client_event(client, ClientEvent::Disconnect),
            A::StartWorkload { name, workload } => return Some(self.begin_workload(name, *workload)),
            A::StopWorkload { name } => self.end_workload(&name),
            A::StartApp { name, code, .. } => return Some(self.begin_app(name, &code)),
            A::StopApp { name } => self.end_app(self.app_number(&name)?, AppState::Stopped),
            A::MoveSlots { slots, to, login } => return self.begin_slot_move(&slots, &to, login),
            A::AddNode { node } => self.add_node(&node),
            A::RemoveNode { node } => self.with_node(&node, World::remove_node),
            A::Zone { zone, nodes } => self.put_in_zone(&zone, &nodes),
            A::Upload { node, path, body } => self.with_node(&node, |w, i| w.upload(i, &path, &body)),
            A::DeleteFile { node, path } => self.with_node(&node, |w, i| w.delete_file(i, &path)),
            // `World::act` has taken it apart.
            A::Blackout { .. } => {}
            A::StopMovingSlots => self.stop_slot_move(),
        }
        None
    }

    pub(crate) fn with_node(&mut self, name: &str, then: impl FnOnce(&mut World, u32)) {
        if let Some(index) = self.node_index(name) {
            then(self, index);
        }
    }

    /// The kernel of a node writes back what is dirty.
    pub(crate) fn sync_disk(&mut self, index: u32) {
        self.procs[index as usize].disk.write_back();
        self.collect_changes(index);
        self.end_spent_faults(index);
    }

    /// Takes everything off a node's disk but its redis.conf.
    pub(crate) fn wipe_disk(&mut self, index: u32) {
        self.change_disk(index, End::Wiped, |disk, _| {
            let conf = disk.read_file(CONF_PATH).unwrap_or_default();
            disk.wipe();
            disk.preload(CONF_PATH, &conf);
        });
    }

    /// Replaces a node's redis.conf.
    pub(crate) fn write_conf(&mut self, index: u32, conf: &str) {
        self.change_disk(index, End::Conf, |disk, _| disk.preload(CONF_PATH, conf.as_bytes()));
    }
}

//! Nodes that come back with another address, as pods do.

use crate::sim::client::Kind;
use crate::sim::setup::{Setup, is_shared};
use crate::sim::world::World;

impl World {
    /// The setup, with the addresses that the nodes have now.
    pub fn setup_now(&self) -> Setup {
        let mut setup = self.setup().clone();
        setup.nodes.iter_mut().zip(&self.procs).for_each(|(node, process)| node.ip.clone_from(&process.ip));
        setup
    }

    /// Whether a node has another address than in the setup.
    pub fn has_new_addresses(&self) -> bool {
        self.setup().nodes.iter().zip(&self.procs).any(|(node, process)| node.ip != process.ip)
    }

    /// The number of the node that is reached at a port of a host, which is a name or an address.
    pub fn node_of_address(&self, host: &str, port: u16) -> Option<u32> {
        self.net.reach(host, port).filter(|&index| self.program_of(index).is_some())
    }

    /// Whether a node's host can have this address.
    pub(crate) fn check_address(&self, index: u32, ip: &str) -> Result<(), String> {
        let process = &self.procs[index as usize];
        if !ip
            .parse::<core::net::IpAddr>()
            .is_ok_and(|parsed| !parsed.is_unspecified() && parsed.to_string() == ip)
        {
            return Err(format!("`{ip}` is no address for a host; write one such as 10.244.0.1"));
        }
        if is_shared(ip) || is_shared(&process.ip) {
            return Err(format!(
                "a loopback address cannot move; give {} another port with write-conf",
                process.name
            ));
        }
        match self.net.resolve(ip).filter(|&host| host != index) {
            Some(host) => {
                Err(format!("{} has the address {ip}; choose another", self.net.hosts[host as usize].name))
            }
            None => Ok(()),
        }
    }

    /// Gives a node's host another address. Nobody answers at the old one, and its name leads to the new one.
    pub(crate) fn readdress(&mut self, index: u32, ip: String) {
        self.net.readdress(index, &ip);
        let process = &mut self.procs[index as usize];
        let old = (std::mem::replace(&mut process.ip, ip), process.port);
        let new = (process.ip.clone(), process.port);
        self.tell_sentinels_the_names();
        // Terminals follow the node, because people open them by its name. Other clients have to find it.
        for client in &mut self.clients {
            if let Kind::Terminal(terminal) = &mut client.kind {
                terminal.node_moved(&old, &new);
            }
        }
    }
}

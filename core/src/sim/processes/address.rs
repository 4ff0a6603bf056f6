//! Nodes that come back with another address, as pods do.

use crate::sim::clients::client::Kind;
use crate::sim::compat::setup::{Setup, is_shared};
use crate::sim::world::World;

impl World {
    /// The setup, with the nodes that there are now and their present addresses.
    ///
    /// Removed nodes are left out, so look its nodes up by name: their positions are not their numbers.
    pub fn setup_now(&self) -> Setup {
        let mut setup = self.setup().clone();
        setup.nodes.iter_mut().zip(&*self.procs).for_each(|(node, process)| node.ip.clone_from(&process.ip));
        let removed: Vec<&str> = self.procs.iter().filter(|p| p.removed).map(|p| p.name.as_str()).collect();
        setup.keep_nodes(|name| !removed.contains(&name));
        if self.has_pods() {
            self.put_manifest_into(&mut setup);
        }
        setup
    }

    /// Whether a node has another address than in the setup.
    pub fn has_new_addresses(&self) -> bool {
        self.setup().nodes.iter().zip(&*self.procs).any(|(node, process)| node.ip != process.ip)
    }

    /// Whether nodes were added or removed since the beginning.
    pub fn has_other_nodes(&self) -> bool {
        !std::rc::Rc::ptr_eq(&self.setup, &self.origin.setup)
            || self.procs.iter().any(|process| process.removed)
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
            return Err(format!("`{ip}` is not a valid host address; use one such as 10.244.0.1"));
        }
        if is_shared(ip) || is_shared(&process.ip) {
            return Err(format!(
                "a loopback address cannot be changed; give {} another port with write-conf",
                process.name
            ));
        }
        let is_allowed = self.setup_now().may_share(ip);
        let may_share = |host: u32| {
            is_allowed && self.procs.get(host as usize).is_some_and(|other| other.port != process.port)
        };
        match self.net.reach(ip, process.port).filter(|&host| host != index && !may_share(host)) {
            Some(host) => {
                Err(format!("{} has the address {ip}; choose another", self.net.hosts[host as usize].name))
            }
            None => Ok(()),
        }
    }

    /// Gives a node's host another address. Nobody answers at the old one, and its name leads to the new one.
    pub(crate) fn readdress(&mut self, index: u32, ip: String) {
        self.move_host(index, (ip, self.procs[index as usize].port));
        self.tell_sentinels_the_names();
    }

    /// Moves a node's host to the address of `new`. Its terminals follow, also to the port, because people open them by its name.
    /// Other clients have to find it.
    pub(crate) fn move_host(&mut self, index: u32, new: (String, u16)) {
        self.net.readdress(index, &new.0);
        let process = &mut self.procs[index as usize];
        let old = (std::mem::replace(&mut process.ip, new.0.clone()), process.port);
        self.move_terminals(&old, &new);
    }

    /// Tells terminals that a node has another address or port.
    pub(crate) fn move_terminals(&mut self, old: &(String, u16), new: &(String, u16)) {
        for client in &mut *self.clients {
            if let Kind::Terminal(terminal) = &mut client.kind {
                terminal.node_moved(old, new);
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use crate::sim::drivers::scenario::Scenario;

    /// A server and a Sentinel on one machine, and a second server on another.
    const HEAD: &str = "vitrine 1\nnode one ip 192.168.1.1 port 6379\nnode two ip 192.168.1.2 port 6379\n\
        node S ip 192.168.1.1\nconf two add \"replicaof 192.168.1.1 6379\"\n\
        conf S <<END\n#!redis-sentinel\nsentinel monitor m 192.168.1.1 6379 1\nsentinel down-after-milliseconds m 2000\nEND\n";

    fn play(text: &str) {
        let scenario = Scenario::parse(text).unwrap();
        assert_eq!(Scenario::parse(&scenario.to_text()).unwrap().setup, scenario.setup);
        let (_, outcome) = scenario.run(u64::MAX).unwrap();
        assert!(outcome.is_ok(), "{outcome:#?}");
    }

    #[test]
    fn a_sentinel_and_a_server_with_one_address_fail_one_by_one() {
        play(&format!(
            "{HEAD}run for 25s\ncrash one\nexpect sentinels say two within 10s\nS> SENTINEL MYID\nexpect ok\n\
             start one\ncrash S\nrun for 1s\none> SET k v\nexpect ok\n"
        ));
    }

    #[test]
    fn the_address_stays_with_the_node_that_does_not_move() {
        play(&format!(
            "{HEAD}run for 1s\nkill one\nreaddress one 192.168.1.9\nS> SENTINEL MYID\nexpect ok\nreaddress one 192.168.1.1\n\
             start one\nrun for 1s\none> SET k v\nexpect ok\n"
        ));
    }

    #[test]
    fn a_loopback_address_is_the_machine_of_the_sentinel() {
        play(&format!("{}expect sentinel S ok for 10s\n", HEAD.replace("m 192.168.1.1", "m 127.0.0.1")));
    }

    #[test]
    fn two_nodes_cannot_have_the_same_address_and_port() {
        let error = Scenario::parse(&format!("{HEAD}conf S add \"port 6379\"\n")).unwrap_err();
        assert!(error.to_string().contains("same name or address"), "{error}");
    }
}

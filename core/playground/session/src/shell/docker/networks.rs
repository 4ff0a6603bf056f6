//! The shell's `docker network`, and the IP addresses of containers.
//!
//! Networks decide only which address a container gets and which names it resolves. They do not isolate
//! containers, but one that has left all its networks is cut off by a simulated partition. A node has one
//! address, which is in its first network.

use super::container::Container;
use crate::shell::Shell;
use crate::shell::servers::LOOPBACK;
use serde_json::{Map, Value, json};
use std::net::Ipv4Addr;
use vitrine_collections::OrdMap;
use vitrine_core::sim::language::show_name;
use vitrine_core::sim::model::Op;
use vitrine_machine::docker::{BRIDGE, Outcome, check_name, format_objects, id_of, short_id_of};
use vitrine_shell::Run;
use vitrine_shell::options::Options;

const HOST: &str = "host";
const NETWORKS_MAX: usize = 30;

#[derive(Clone, Copy, PartialEq)]
pub struct Subnet {
    first: u32,
    prefix_len: u32,
}

impl Subnet {
    /// Returns the subnet of this prefix length that contains an address.
    fn around(ip: Ipv4Addr, prefix_len: u32) -> Subnet {
        Subnet { first: ip.to_bits() & (u32::MAX << (32 - prefix_len)), prefix_len }
    }

    fn parse(text: &str) -> Option<Subnet> {
        let (ip, len) = text.split_once('/')?;
        Some(Subnet::around(ip.parse().ok()?, len.parse().ok().filter(|len| (1..=30).contains(len))?))
    }

    /// Returns one of the subnets that Docker assigns by itself. The first is the default bridge's.
    fn automatic(number: u8) -> Subnet {
        Subnet::around(Ipv4Addr::new(172, 17 + number, 0, 0), 16)
    }

    fn contains(self, ip: &str) -> bool {
        ip.parse().is_ok_and(|ip| Subnet::around(ip, self.prefix_len) == self)
    }

    /// Returns the address at an offset from the subnet's first.
    fn address(self, number: u32) -> String {
        Ipv4Addr::from_bits(self.first.saturating_add(number)).to_string()
    }
}

impl Container {
    /// Returns true if Docker's DNS tells it the other's address. The default bridge has no DNS.
    pub fn resolves(&self, other: &Container) -> bool {
        self.name == other.name
            || self
                .networks
                .iter()
                .any(|name| name != BRIDGE && name != HOST && other.networks.contains(name))
    }
}

impl Shell {
    /// Returns all networks by name, including Docker's built-in ones.
    fn networks(&self) -> OrdMap<String, Subnet> {
        let mut subnets = self.workspace.borrow().docker.networks.clone();
        subnets.insert(BRIDGE.into(), Subnet::automatic(0));
        subnets.insert(HOST.into(), Subnet::around(Ipv4Addr::LOCALHOST, 8));
        // After a reload, only the containers know their networks.
        for container in self.containers() {
            if let (Some(name), Ok(ip)) = (container.networks.first(), container.ip.parse()) {
                subnets.entry(name.clone()).or_insert(Subnet::around(ip, 16));
            }
        }
        subnets
    }

    pub(super) fn subnet(&self, name: &str) -> Run<Subnet> {
        let missing = || {
            format!("Network {name} not found. Type docker network ls, or docker network create {name}")
                .into()
        };
        self.networks().remove(name).ok_or_else(missing)
    }

    /// Returns true for an address that a container could get. A subnet's first address is the host's.
    pub(in crate::shell) fn is_container_address(&self, ip: &str) -> bool {
        self.networks().values().any(|subnet| subnet.contains(ip) && subnet.address(1) != ip)
    }

    /// Returns a new container's address: the fixed one that it asks for, or else the first free one.
    pub(super) fn assign_address(&self, container: &Container, others: &[Container]) -> Run<String> {
        let network = container.networks.first().map_or(BRIDGE, String::as_str);
        if network == HOST {
            return Ok(LOOPBACK.into());
        }

        let subnet = self.subnet(network)?;
        let is_free = |ip: &String| subnet.contains(ip) && others.iter().all(|other| other.ip != *ip);
        let ip = match container.ip.as_str() {
            "" => (2..others.len() as u32 + 3).map(|number| subnet.address(number)).find(is_free),
            fixed => Some(fixed.to_owned()).filter(is_free),
        };
        ip.ok_or_else(|| {
            format!("The address is in use, or outside the subnet. Type docker network inspect {network}")
                .into()
        })
    }

    pub(super) fn create_network(&self, name: &str, subnet: &str) -> Outcome<()> {
        check_name(name)?;
        let subnets = self.networks();
        if subnets.contains_key(name) {
            return Err(format!("The network {name} already exists. Skip this step.").into());
        }
        if subnets.len() >= NETWORKS_MAX {
            return Err("There are too many networks. Type docker network rm NAME".into());
        }

        let subnet = match subnet {
            "" => (1..=NETWORKS_MAX as u8)
                .map(Subnet::automatic)
                .find(|candidate| subnets.values().all(|other| other != candidate)),
            text => Subnet::parse(text),
        };
        let subnet = subnet.ok_or("Invalid subnet. Use one such as 172.30.0.0/16")?;
        self.workspace.borrow_mut().docker.networks.insert(name.to_owned(), subnet);
        Ok(())
    }

    pub(super) fn members(&self, network: &str) -> Vec<Container> {
        self.containers()
            .into_iter()
            .filter(|container| container.networks.iter().any(|name| name == network))
            .collect()
    }

    /// Returns whether the operands of `docker inspect` are one network, and no container.
    pub(super) fn names_network(&self, operands: &[String]) -> bool {
        matches!(operands, [name] if self.container(name).is_err() && self.subnet(name).is_ok())
    }

    fn print_objects(&mut self, objects: Vec<Value>, format: Option<&str>) -> Run {
        self.print(&format_objects(objects, format)?.text)
    }

    fn describe_network(&self, name: &str) -> Run<Value> {
        let subnet = self.subnet(name)?;
        let mut members = Map::new();
        for member in self.members(name).iter().filter(|container| self.status_of(container).is_up()) {
            let address = format!("{}/{}", member.ip, subnet.prefix_len);
            members.insert(id_of(&member.name), json!({"Name": member.name, "IPv4Address": address}));
        }
        let pool = json!({"Subnet": format!("{}/{}", subnet.address(0), subnet.prefix_len), "Gateway": subnet.address(1)});
        let driver = if name == HOST { HOST } else { BRIDGE };
        Ok(
            json!({"Name": name, "Id": short_id_of(name), "Driver": driver, "IPAM": {"Config": [pool]}, "Containers": members}),
        )
    }

    pub(super) fn docker_network(&mut self, args: &[String]) -> Outcome {
        const VALUED: &str = "d driver subnet gateway f format type";
        let options = Options::of(args, VALUED);
        options.only("docker network", &format!("{VALUED} attachable"))?;
        let words: Vec<&str> = options.rest.iter().map(String::as_str).collect();
        let result = match words.as_slice() {
            ["create", name] => {
                self.create_network(name, options.value("subnet").unwrap_or_default())?;
                self.print(&format!("{}\n", id_of(name)))
            }
            ["ls" | "list"] => {
                let rows =
                    self.networks().keys().map(|name| self.describe_network(name)).collect::<Run<_>>()?;
                self.print_objects(
                    rows,
                    options.value("format").or(Some("table {{.Id}}\t{{.Name}}\t{{.Driver}}")),
                )
            }
            ["inspect", name] => {
                self.print_objects(vec![self.describe_network(name)?], options.value("f format"))
            }
            ["rm" | "remove", name] => {
                self.subnet(name)?;
                if let Some(member) = self.members(name).first() {
                    return Err(
                        format!("The network {name} is in use. Type docker rm -f {}", member.name).into()
                    );
                }
                self.workspace
                    .borrow_mut()
                    .docker
                    .networks
                    .remove(*name)
                    .ok_or("This network is built in. Skip this step.")?;
                self.print(&format!("{name}\n"))
            }
            [verb @ ("connect" | "disconnect"), network, name] => {
                self.subnet(network)?;
                let mut container = self.container(name)?;
                container.networks.retain(|joined| joined != network);
                container.networks.extend((*verb == "connect").then(|| network.to_string()));
                if *verb == "disconnect" && !container.networks.is_empty() {
                    self.note("Networks are not isolated here. To cut this container off, disconnect it from all of them.");
                }
                self.record(&container, self.status_of(&container));
                self.update_partition(&container).map(|()| 0)
            }
            _ => {
                Err("Type docker network ls, or create, inspect, rm, connect or disconnect with one network."
                    .into())
            }
        };
        Ok(result?)
    }

    /// Cuts a container off from the others while it has no network. docker exec still reaches it.
    fn update_partition(&self, container: &Container) -> Run<()> {
        let Some(server) = self.server_in(container) else { return Ok(()) };

        // End the container's earlier partition, if it has one.
        let faults = self.world().faults();
        for fault in
            faults.iter().filter(|fault| fault.sides.first().is_some_and(|side| *side == [server.name()]))
        {
            self.apply(Op::EndFault { fault: fault.number })?;
        }

        let is_cut_off = |other: &&Container| {
            other.name != container.name && self.server_in(other).is_some() && container.networks.is_empty()
        };
        let others: Vec<String> = self
            .containers()
            .iter()
            .filter(is_cut_off)
            .map(|other| show_name(&other.node).to_string())
            .collect();
        if others.is_empty() {
            Ok(())
        } else {
            self.act("partition", &server, &format!("| {}", others.join(" ")))
        }
    }
}

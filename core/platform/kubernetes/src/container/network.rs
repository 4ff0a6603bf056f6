//! Simulates the network programs with which a container's script finds its peers or waits for them, such as
//! `getent hosts redis-0` and `nc -z redis 6379`.
//!
//! Lookups and connections are requests to the container's runtime. Each program returns its exit status, or
//! an error for a use that is not simulated.

use super::process::Process;
use super::{Answer, Effect, Request};
use crate::SECOND_US;
use std::net::IpAddr;
use vitrine_shell::Run;
use vitrine_shell::options::Options;
use vitrine_shell::programs::time::duration_us;

pub const NETWORK_PROGRAMS: &str = "dig getent host hostname nc nslookup ping wait-for-port";
pub const NAME_SERVER: &str = "10.96.0.10";

impl Process {
    /// Looks up a name in /etc/hosts. Returns its address and its fully qualified name.
    fn local_name(&self, name: &str) -> Option<(&str, &str)> {
        let environment = &self.start.environment;
        match name {
            "localhost" => Some(("127.0.0.1", "localhost")),
            _ => (!name.is_empty() && (name == environment.hostname || name == environment.fqdn))
                .then_some((&environment.ip, &environment.fqdn)),
        }
    }

    /// Returns the addresses of a name, and its full form. DNS tools do not read /etc/hosts.
    async fn resolve(&mut self, name: &str, reads_hosts: bool) -> Run<(Vec<String>, String)> {
        if let Some((address, full_name)) = self.local_name(name).filter(|_| reads_hosts) {
            return Ok((vec![address.to_owned()], full_name.to_owned()));
        }
        Ok(match self.request(Request::Resolve(name.to_owned())).await? {
            Answer::Addresses(addresses, full_name) => (addresses, full_name),
            _ => (Vec::new(), name.to_owned()),
        })
    }

    /// Opens the job's connection, and returns the error if that fails. A `limit_us` of 0 means no timeout.
    pub async fn connect(&mut self, host: &str, port: u16, limit_us: u64) -> Run<Option<String>> {
        let host = self.local_name(host).map_or(host, |it| it.0).to_owned();
        let answer =
            self.within(limit_us, async |it| it.request(Request::Connect { host, port }).await).await?;
        Ok(match answer {
            Some(Answer::Failed(why)) => Some(why),
            Some(_) => None,
            None => Some("Connection timed out".to_owned()),
        })
    }

    /// Connects and disconnects. Returns the error, or `None` if the port is open.
    async fn test_port(&mut self, host: &str, port: &str, limit_us: u64) -> Run<Option<String>> {
        let Ok(port) = port.parse() else { return Ok(Some("Invalid port".to_owned())) };
        let error = self.connect(host, port, limit_us).await?;
        self.emit(Effect::Disconnect);
        Ok(error)
    }

    /// Opens `/dev/tcp/HOST/PORT`.
    pub async fn open_socket(&mut self, address: &str) -> Run<bool> {
        let (host, port) = address.split_once('/').unwrap_or((address, ""));
        let error = if self.scope.is_dash {
            Some("Directory nonexistent".to_owned())
        } else {
            self.test_port(host, port, 0).await?
        };
        let Some(why) = error else { return Ok(true) };
        self.shell_error(&format!("/dev/tcp/{address}: {why}"), 1).map(|_| false)
    }

    /// Runs one of [`NETWORK_PROGRAMS`].
    pub async fn network_program(&mut self, name: &str, args: &[String]) -> Run {
        let options = Options::of(args, if name == "hostname" { "" } else { "c w W i t host timeout state" });
        let words: Vec<&str> =
            options.rest.iter().map(String::as_str).filter(|it| !it.starts_with(['+', '@'])).collect();
        match (name, &words[..]) {
            ("hostname", []) => self.hostname(&options),
            ("getent", [database @ ("hosts" | "ahosts" | "ahostsv4"), host]) => {
                self.getent(database, host).await
            }
            ("getent", ["hosts"] | ["ahostsv6", _]) => Ok(2),
            ("nslookup" | "host", [host]) | ("dig", [host] | [host, "A" | "a"] | ["A" | "a", host]) => {
                options.only(name, "4")?;
                self.look_up(name, host, args).await
            }
            ("nc", [host, port])
                if options.has("z") || self.input.as_ref().is_none_or(|it| it.trim().is_empty()) =>
            {
                options.only(name, "z v w n 4")?;
                let limit_us = options.value("w").and_then(duration_us).unwrap_or(0);
                Ok(i32::from(self.test_port(host, port, limit_us).await?.is_some()))
            }
            ("ping", [host]) if options.has("c") => self.ping(host, options.number("c")?.unwrap_or(1)).await,
            ("wait-for-port", [port]) => {
                options.only(name, "host timeout")?;
                let host = options.value("host").unwrap_or("localhost");
                let limit_us = options.value("timeout").and_then(duration_us).unwrap_or(30 * SECOND_US);
                let waited = self.within(limit_us, async |it| {
                    while it.test_port(host, port, 0).await?.is_some() {
                        it.sleep(SECOND_US / 2).await?;
                    }
                    Ok(0)
                });
                match waited.await? {
                    Some(status) => Ok(status),
                    None => self.print_error("timeout reached before the port went into state \"inuse\"", 1),
                }
            }
            _ => Err(format!("This use of `{name}` is not simulated.").into()),
        }
    }

    fn hostname(&mut self, options: &Options<'_>) -> Run {
        options.only("hostname", "i I f s d fqdn long short domain ip-address")?;
        let environment = self.start.environment.clone();
        let ip_list = format!("{} ", environment.ip);
        let text: &str = if options.has("I") {
            &ip_list
        } else if options.has("i ip-address") {
            &environment.ip
        } else if options.has("f fqdn long") {
            &environment.fqdn
        } else if options.has("d domain") {
            environment.fqdn.split_once('.').map_or("", |it| it.1)
        } else {
            environment.hostname.as_str()
        };
        self.print(&format!("{text}\n"))
    }

    async fn getent(&mut self, database: &str, host: &str) -> Run {
        if database == "hosts" && host.parse::<IpAddr>().is_ok() {
            return self.reverse_lookup(host).await;
        }
        let (addresses, full_name) = self.resolve(host, true).await?;
        for address in &addresses {
            self.print(&match database {
                "hosts" => format!("{address:<15} {full_name}\n"),
                _ => format!(
                    "{address:<15} STREAM {full_name}\n{address:<15} DGRAM  \n{address:<15} RAW    \n"
                ),
            })?;
        }
        Ok(if addresses.is_empty() { 2 } else { 0 })
    }

    /// `getent hosts ADDRESS`, which reads /etc/hosts before it asks for a PTR record.
    async fn reverse_lookup(&mut self, ip: &str) -> Run {
        let environment = self.start.environment.clone();
        let names = match ip {
            "127.0.0.1" => "localhost".to_owned(),
            _ if ip == environment.ip && environment.fqdn == environment.hostname => {
                environment.hostname.clone()
            }
            _ if ip == environment.ip => format!("{} {}", environment.fqdn, environment.hostname),
            _ => {
                let query = ip.rsplit('.').chain(["in-addr.arpa"]).collect::<Vec<_>>().join(".");
                let (addresses, name) = self.resolve(&query, false).await?;
                if addresses != [ip] {
                    return self
                        .skip("A script looks up the name of an address whose PTR record is not simulated.");
                }
                name
            }
        };
        self.print(&format!("{ip:<15} {names}\n"))
    }

    /// Runs `dig`, `host` or `nslookup`.
    async fn look_up(&mut self, program: &str, host: &str, args: &[String]) -> Run {
        let has = |option: &str| args.iter().any(|arg| arg == option);
        if host.parse::<IpAddr>().is_ok() || (program == "dig" && !has("+short")) {
            return Err(
                "Only the addresses of a name can be looked up here, and `dig` needs `+short`.".into()
            );
        }

        let (mut addresses, full_name) = self.resolve(host, false).await?;
        // dig ignores the search list of resolv.conf.
        if program == "dig" && !has("+search") && full_name != host.trim_end_matches('.') {
            addresses.clear();
        }

        let lines = addresses.iter().map(|address| match program {
            "dig" => format!("{address}\n"),
            "host" => format!("{full_name} has address {address}\n"),
            _ => format!("Name:\t{full_name}\nAddress: {address}\n"),
        });
        let lines = lines.collect::<String>();
        let server = format!("Server:\t\t{NAME_SERVER}\nAddress:\t{NAME_SERVER}:53\n");
        match (program, lines.is_empty()) {
            ("nslookup", true) => {
                self.print(&format!("{server}\n** server can't find {host}: NXDOMAIN\n\n")).map(|_| 1)
            }
            ("nslookup", false) => self.print(&format!("{server}\n{lines}\n")),
            ("host", true) => self.print(&format!("Host {host} not found: 3(NXDOMAIN)\n")).map(|_| 1),
            _ => self.print(&lines),
        }
    }

    /// Runs `ping`. ICMP is not simulated, so it tries the TCP echo port instead.
    async fn ping(&mut self, host: &str, count: usize) -> Run {
        let Some(address) = self.resolve(host, true).await?.0.into_iter().next() else {
            return self.print_error(&format!("ping: bad address '{host}'"), 1);
        };
        self.print(&format!("PING {host} ({address}): 56 data bytes\n"))?;

        // A host that refuses a connection is reachable.
        let error = self.test_port(&address, "7", 10 * SECOND_US).await?;
        let received = if error.is_none_or(|why| why.contains("refused")) { count } else { 0 };
        self.sleep((count.clamp(1, 1 << 30) as u64 - 1) * SECOND_US).await?;

        let loss = if received == 0 { 100 } else { 0 };
        self.print(&format!(
            "\n--- {host} ping statistics ---\n{count} packets transmitted, {received} packets received, {loss}% packet loss\n"
        ))?;
        Ok(i32::from(received == 0))
    }
}

//! The hooks and probes that remedies add. Their scripts need only a POSIX shell and redis-cli.
//!
//! A *remedy* is a candidate fix, and a `Draft` holds the Kubernetes objects that it edits. Each method
//! changes the container of one node, and returns `None` if the change does not apply to it.

use super::draft::Draft;
use crate::pods::{container_of, nodes_beside};
use crate::remedy::fields::{field, list};
use serde_json::json;
use vitrine_experiment::layout::config_of;
use vitrine_import::login::logins_of;
use vitrine_kubernetes::image::Image;
use vitrine_kubernetes::manifest::{Handler, Kind, Value};
use vitrine_report::{NodeId, SECOND_US};

/// How long a sidecar Sentinel outlives the deletion of its pod, to announce the failover that it leads.
const SENTINEL_DELAY_S: u64 = 15;
/// The shortest grace period in which a handover and a shutdown fit.
const GRACE_S_MIN: u64 = 30;

/// Returns the `exec` action that runs a script.
fn shell(script: String) -> Value {
    json!({"command": ["sh", "-c", script]})
}

/// Quotes a word for a POSIX shell.
fn quoted(word: &str) -> String {
    format!("'{}'", word.replace('\'', "'\\''"))
}

impl Draft<'_> {
    /// Returns the redis-cli command with which a script in the container of `from` reaches the port of `to`.
    fn cli(&self, from: NodeId, to: NodeId) -> Option<String> {
        let container = container_of(self.world, from)?.1;
        let login = logins_of(self.world, to).operator;
        let mut cli =
            if Image::of(&container.image).is_valkey() { "valkey-cli" } else { "redis-cli" }.to_owned();
        let port = self.world.node_entry(to)?.port;
        cli.extend((port != 6379).then(|| format!(" -p {port}")));
        if !logins_of(self.world, to).is_needed {
            return Some(cli);
        }

        // Prefer a variable or a file, to keep the password out of the script.
        let variables = self.world.manifest()?.variables(container, Vec::new(), &|_| String::new());
        let direct = variables.iter().find(|it| it.1 == login.password).map(|it| format!("\"${}\"", it.0));
        let file = variables
            .iter()
            .find(|it| it.0.ends_with("PASSWORD_FILE"))
            .map(|it| format!("\"$(cat \"${}\")\"", it.0));
        let password = direct.or(file).unwrap_or_else(|| quoted(&login.password));
        cli.extend((!login.user.is_empty()).then(|| format!(" --user {}", quoted(&login.user))));
        Some(format!("{cli} --no-auth-warning -a {password}"))
    }

    /// Adds a preStop hook that fails over before a master stops.
    pub(super) fn hand_over(&mut self, node: NodeId) -> Option<()> {
        let shard = self.layout.shards[self.layout.shard_of(node)?].clone();
        let cli = self.cli(node, node)?;
        let mut script =
            format!("cli() {{ {cli} \"$@\"; }}\ncli info replication | grep -q state=online || exit 0\n");

        if shard.slot.is_some() {
            script += "replica=$(cli info replication | grep state=online | head -n 1 | cut -d , -f 1 | cut -d = -f 2)\n\
                cli -h \"$replica\" cluster failover\n\
                until cli info replication | grep -q role:slave; do sleep 1; done\n";
        } else {
            let sidecar = nodes_beside(self.world, node).into_iter().find(|it| shard.sentinels.contains(it));
            let sentinel = sidecar.or(shard.sentinels.first().copied())?;
            let mut sentinel_cli = self.cli(node, sentinel)?;
            if sidecar.is_some() {
                let delay = shell(format!("sleep {SENTINEL_DELAY_S}"));
                *field(self.container(sentinel)?, "lifecycle.preStop") = json!({"exec": delay});
            } else {
                let labels = &self.workload(sentinel)?.template.labels;
                let services = &self.world.manifest()?.services;
                sentinel_cli +=
                    &format!(" -h {}", services.iter().find(|service| service.selects(labels))?.name);
            }
            let group = quoted(&shard.group);
            script += &format!(
                "sentinel() {{ {sentinel_cli} sentinel \"$1\" {group}; }}\n\
                 cli info replication | grep -q role:master || exit 0\n\
                 old=$(sentinel get-master-addr-by-name)\n\
                 # Writes during a forced failover would be lost.\n\
                 cli client pause {GRACE_S_MIN}000 write\n\
                 while [ \"$(sentinel get-master-addr-by-name)\" = \"$old\" ]; do sentinel failover; sleep 1; done\n"
            );
        }

        *field(self.container(node)?, "lifecycle.preStop") = json!({"exec": shell(script)});
        if self.workload(node)?.template.grace_us < GRACE_S_MIN * SECOND_US {
            *field(self.pod_spec(node)?, "terminationGracePeriodSeconds") = GRACE_S_MIN.into();
        }
        Some(())
    }

    /// Replaces what a probe does, and keeps its timing.
    fn set_probe(&mut self, node: NodeId, key: &str, script: String) -> Option<()> {
        let probe = field(self.container(node)?, key);
        *field(probe, "exec") = shell(script);
        probe.as_object_mut()?.retain(|key, _| !["tcpSocket", "httpGet", "grpc"].contains(&key.as_str()));
        Some(())
    }

    /// Makes the readiness probe fail while a replica is not in sync.
    pub(super) fn probe_sync(&mut self, node: NodeId) -> Option<()> {
        let script = format!(
            "{} info replication | grep -qE 'role:master|master_link_status:up'\n",
            self.cli(node, node)?
        );
        self.set_probe(node, "readinessProbe", script)
    }

    /// Makes the startup and liveness probes also accept LOADING, MASTERDOWN and MISCONF.
    pub(super) fn accept_any_reply(&mut self, node: NodeId) -> Option<()> {
        let script = format!("{} ping | grep -qE 'PONG|LOADING|MASTERDOWN|MISCONF'\n", self.cli(node, node)?);
        let probes =
            ["startupProbe", "livenessProbe"].into_iter().zip(&container_of(self.world, node)?.1.probes);
        probes
            .filter(|it| it.1.as_ref().is_some_and(|it| matches!(it.handler, Handler::Exec(_))))
            .try_for_each(|(key, _)| self.set_probe(node, key, script.clone()))
    }

    /// Adds a postStart hook that sends `CLUSTER MEET` for each peer, which updates a known node's address.
    pub(super) fn meet_peers(&mut self, node: NodeId) -> Option<()> {
        let workload = self.workload(node).filter(|it| it.kind == Kind::StatefulSet)?;
        let port = config_of(self.world, node).filter(|config| config.cluster_enabled)?.port;
        let script = format!(
            "cli() {{ {} \"$@\"; }}\n\
             until cli ping | grep -q PONG; do sleep 1; done\n\
             # A node that has not joined a cluster must stay alone.\n\
             [ \"$(cli cluster nodes | wc -l)\" -gt 1 ] || exit 0\n\
             for i in $(seq 0 {}); do\n  \
               ip=$(getent hosts \"{}-$i.{}\" | cut -d ' ' -f 1)\n  \
               [ -z \"$ip\" ] || cli cluster meet \"$ip\" {port}\n\
             done\n",
            self.cli(node, node)?,
            workload.replicas.checked_sub(1)?,
            workload.name,
            workload.service
        );

        container_of(self.world, node).filter(|it| it.1.post_start.is_none())?;
        *field(self.container(node)?, "lifecycle.postStart") = json!({"exec": shell(script)});
        let is_own = |it: &&mut Value| it["kind"] == "Service" && it["metadata"]["name"] == workload.service;
        *field(self.objects.iter_mut().rfind(is_own)?, "spec.publishNotReadyAddresses") = true.into();
        Some(())
    }

    /// Makes a cluster node announce its pod's current IP address.
    pub(super) fn announce_ip(&mut self, node: NodeId) -> Option<()> {
        let is_member = config_of(self.world, node)?.cluster_enabled;
        let env = list(self.container(node)?, "env");
        if env.iter().all(|it| it["name"] != "POD_IP") {
            env.push(json!({"name": "POD_IP", "valueFrom": {"fieldRef": {"fieldPath": "status.podIP"}}}));
        }
        self.set_argument(node, "cluster-announce-ip", "$(POD_IP)").filter(|()| is_member)
    }
}

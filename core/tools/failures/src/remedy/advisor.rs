//! Builds the remedies for one world.
//!
//! A `Remedy` is a candidate fix: a list of edits, with *steps* that describe them to the user. `candidates`
//! in the parent module chooses the methods that suit a finding. They change nothing themselves, and return a
//! remedy without edits if no node needs the change.

use super::edit::{Edit, Remedy};
use vitrine_core::config::{Config, VersionedConfig};
use vitrine_core::sim::World;
use vitrine_experiment::health::conf_error;
use vitrine_experiment::layout::{Layout, Shard, config_of, state_of};
use vitrine_import::login::logins_of;
use vitrine_report::NodeId;

/// The world that needs a remedy.
pub struct Advisor<'a> {
    pub world: &'a World,
    pub layout: &'a Layout,
}

impl Advisor<'_> {
    /// Returns the running servers of a shard that match a predicate.
    fn servers(&self, shard: &Shard, fits: impl Fn(&Config) -> bool) -> Vec<NodeId> {
        shard.members().filter(|&node| config_of(self.world, node).is_some_and(&fits)).collect()
    }

    /// Returns a remedy with the edits for every shard. `step` describes them to the user.
    fn each_shard(&self, step: &'static str, edits: impl Fn(&Shard) -> Vec<Edit>) -> Remedy {
        Remedy::new(step, self.layout.shards.iter().flat_map(edits))
    }

    /// Sets a directive on each running server whose configuration satisfies `needs_change`.
    pub fn set(
        &self,
        step: &'static str,
        directive: &'static str,
        value: &str,
        needs_change: impl Fn(&Config) -> bool,
    ) -> Remedy {
        self.each_shard(step, |shard| set_on(self.servers(shard, &needs_change), directive, value))
    }

    /// Returns the shard's `min-replicas-to-write`.
    pub fn required(&self, shard: &Shard) -> usize {
        let configs = shard.members().filter_map(|node| config_of(self.world, node));
        configs.map(|config| config.min_replicas_to_write.unsigned_abs() as usize).max().unwrap_or(0)
    }

    /// Returns how many replicas a shard needs so that one is on another host than its master.
    pub fn replicas_to_leave_host(&self, shard: &Shard) -> usize {
        shard.replicas.len()
            + usize::from(shard.members().all(|node| self.layout.share_host(node, shard.master)))
    }

    /// Adds replicas until each shard has the wanted number.
    pub fn add_replicas(&self, wanted: impl Fn(&Shard) -> usize) -> Remedy {
        let added = self.each_shard("add replicas on hosts of their own", |shard| {
            vec![
                Edit::AddReplica { master: shard.master };
                wanted(shard).saturating_sub(shard.replicas.len())
            ]
        });
        if added.edits.is_empty() { added } else { self.set_masterauth().and(added) }
    }

    /// Lowers `min-replicas-to-write` to one less than the number of replicas. Outside a cluster it is never
    /// lowered to 0, which would permit a split brain.
    pub fn require_fewer_replicas(&self) -> Remedy {
        self.each_shard("require one replica fewer than the master has", |shard| {
            let spare = shard.replicas.len().saturating_sub(1);
            let is_too_many = |config: &Config| {
                (spare > 0 || config.cluster_enabled) && config.min_replicas_to_write as usize > spare
            };
            set_on(self.servers(shard, is_too_many), "min-replicas-to-write", &spare.to_string())
        })
    }

    /// Sets `min-replicas-to-write 1` on the shards for which `is_wanted` holds. It also brings them up to
    /// two replicas, so that losing one does not block writes.
    fn guard(&self, is_wanted: impl Fn(&Shard) -> bool) -> Remedy {
        let is_unguarded = |config: &Config| {
            config.min_replicas_to_write == 0 || !(1..=30).contains(&config.min_replicas_max_lag)
        };
        let unguarded =
            |shard: &Shard| if is_wanted(shard) { self.servers(shard, is_unguarded) } else { Vec::new() };
        let guard = self.each_shard("make a master refuse writes without a replica", |shard| {
            [
                set_on(unguarded(shard), "min-replicas-to-write", "1"),
                set_on(unguarded(shard), "min-replicas-max-lag", "5"),
            ]
            .concat()
        });
        guard.and(self.add_replicas(|shard| if unguarded(shard).is_empty() { 0 } else { 2 }))
    }

    /// Makes each master under Sentinel refuse writes while it is cut off from its replicas.
    pub fn guard_split_brain(&self) -> Remedy {
        self.guard(|shard| !shard.sentinels.is_empty())
    }

    /// Adds three Sentinels and a guard against split brain for each master without automatic failover.
    pub fn add_failover(&self) -> Remedy {
        let is_unmanaged = |shard: &Shard| shard.slot.is_none() && shard.sentinels.is_empty();
        let sentinels = self.each_shard("add three Sentinels", |shard| {
            vec![
                Edit::AddSentinel { master: shard.master, like: None };
                if is_unmanaged(shard) { 3 } else { 0 }
            ]
        });
        sentinels.and(self.guard(is_unmanaged))
    }

    /// Grows each group by `more` Sentinels, to at least three, with a majority as the quorum.
    pub fn repair_sentinels(&self, more: usize) -> Remedy {
        let wanted = |shard: &Shard| (shard.sentinels.len() + more).max(3);
        let quorum = self.each_shard("set the quorum to a majority of the Sentinels", |shard| {
            let quorum = wanted(shard) as i64 / 2 + 1;
            let differs = |&node: &NodeId| {
                self.world.sentinel_belief(node, Some(&shard.group)).is_some_and(|it| it.quorum != quorum)
            };
            sentinel_set(shard, differs, "quorum", &quorum.to_string())
        });
        quorum.and(self.each_shard("add Sentinels on hosts of their own", |shard| {
            match shard.sentinels.first() {
                Some(&like) => vec![
                    Edit::AddSentinel { master: shard.master, like: Some(like) };
                    wanted(shard) - shard.sentinels.len()
                ],
                None => Vec::new(),
            }
        }))
    }

    /// Fixes a `masterauth` that differs from the password only by surrounding whitespace. It is a remedy of
    /// its own, because a diff with masked passwords could not show the difference.
    pub fn trim_masterauth(&self) -> Remedy {
        self.each_shard("remove the leading or trailing space from the password for the master", |shard| {
            let password = logins_of(self.world, shard.master).operator.password;
            let is_padded =
                |own: &[u8]| own != password.as_bytes() && own.trim_ascii() == password.as_bytes();
            set_on(
                self.servers(shard, |it| it.masterauth.as_deref().is_some_and(is_padded)),
                "masterauth",
                &password,
            )
        })
    }

    /// Gives each server the master's credentials, unless it has a `masteruser` with its own password.
    pub fn set_masterauth(&self) -> Remedy {
        self.each_shard("set `masterauth` to the master's password on every server", |shard| {
            let login = logins_of(self.world, shard.master).operator;
            let differs = |config: &Config| {
                config.masterauth.as_deref().unwrap_or_default() != login.password.as_bytes()
            };
            let has_own_user = |config: &Config| config.masteruser.is_some() && config.masterauth.is_some();
            let nodes = self.servers(shard, |config| differs(config) && !has_own_user(config));
            let users = set_on(
                if login.user.is_empty() { Vec::new() } else { nodes.clone() },
                "masteruser",
                &login.user,
            );
            [users, set_on(nodes, "masterauth", &login.password)].concat()
        })
    }

    /// Gives the Sentinels the credentials of the master that they monitor.
    pub fn set_auth_pass(&self) -> Remedy {
        self.each_shard("give the Sentinels the servers' password", |shard| {
            let login = logins_of(self.world, shard.master).operator;
            let user_edits = sentinel_set(shard, |_| !login.user.is_empty(), "auth-user", &login.user);
            [user_edits, sentinel_set(shard, |_| !login.is_empty(), "auth-pass", &login.password)].concat()
        })
    }

    /// Lowers the timeouts for failure detection to `ms`.
    pub fn set_timeouts(&self, ms: i64) -> Remedy {
        self.change_timeouts("detect failures sooner", ms, |own| own > ms)
    }

    /// Raises the timeouts for failure detection to `ms`.
    pub fn lengthen_timeouts(&self, ms: i64) -> Remedy {
        self.change_timeouts("wait longer before a master counts as down", ms, |own| own < ms)
    }

    /// Sets each `cluster-node-timeout` and `down-after-milliseconds` for which `differs` holds to `ms`.
    fn change_timeouts(&self, step: &'static str, ms: i64, differs: impl Fn(i64) -> bool) -> Remedy {
        self.each_shard(step, |shard| {
            let fits = |&node: &NodeId| {
                self.world
                    .sentinel_belief(node, Some(&shard.group))
                    .is_some_and(|it| differs(it.down_after_ms))
            };
            let servers =
                self.servers(shard, |config| config.cluster_enabled && differs(config.cluster_node_timeout));
            let value = ms.to_string();
            [
                set_on(servers, "cluster-node-timeout", &value),
                sentinel_set(shard, fits, "down-after-milliseconds", &value),
            ]
            .concat()
        })
    }

    /// Restores the defaults under which a master pings its replicas well within their timeout.
    pub fn keep_links_alive(&self) -> Remedy {
        let is_rare = |config: &Config| config.repl_ping_replica_period > 10;
        let pings = self.set("ping the replicas more often", "repl-ping-replica-period", "10", is_rare);
        pings
            .and(self.set("wait longer for a silent master", "repl-timeout", "60", |it| it.repl_timeout < 60))
    }

    pub fn remove_invalid_lines(&self) -> Remedy {
        let edit = |&node: &NodeId| {
            Some(Edit::RemoveLine { node, number: conf_error(self.world, node)?.line?.number })
        };
        Remedy::new("correct or remove the invalid line", self.layout.nodes.iter().filter_map(edit))
    }

    /// Saves the running configuration of the servers whose file says something else.
    pub fn rewrite(&self) -> Remedy {
        let differs = |&node: &NodeId| {
            let Ok(saved) = VersionedConfig::parse(&self.world.conf_with_version(node)) else {
                return false;
            };
            let mut pairs = saved.get(&[b"*"]).into_iter().zip(state_of(self.world, node));
            let is_managed = |name: &str| name == "dir" || (saved.cluster_enabled && name.ends_with("of"));
            pairs.any(|((_, saved), (name, running))| saved != running.as_bytes() && !is_managed(&name))
        };
        self.each_shard("save the running configuration with `CONFIG REWRITE`", |shard| {
            shard.members().filter(differs).map(|node| Edit::Rewrite { node }).collect()
        })
    }

    /// Spreads the masters, each shard and the Sentinels over at least three zones.
    pub fn spread(&self) -> Remedy {
        let mut zones: Vec<String> =
            self.world.zones().into_iter().filter(|it| !it.is_machine).map(|it| it.name).collect();
        if zones.is_empty() {
            return Remedy::default();
        }
        zones.extend((zones.len()..3).map(|at| format!("new-{}", at + 1)).collect::<Vec<_>>());
        let masters: Vec<NodeId> = self.layout.shards.iter().map(|shard| shard.master).collect();
        let shards = self.layout.shards.iter().map(|shard| shard.members().collect());
        let mut zone_by_node: Vec<Option<&str>> =
            (0..self.layout.ips.len() as NodeId).map(|node| self.world.zone_of(node)).collect();

        // In each group, a node stays unless its zone already has its share of the group.
        for group in [masters, self.world.sentinels().collect()].into_iter().chain(shards) {
            let share = group.len().div_ceil(zones.len());
            for (at, &node) in group.iter().enumerate() {
                let count_in_zone = |zone: &str, nodes: &[NodeId]| {
                    nodes.iter().filter(|&&it| zone_by_node[it as usize] == Some(zone)).count()
                };
                if zone_by_node[node as usize].is_some_and(|zone| count_in_zone(zone, &group[..at]) >= share)
                {
                    let emptiest = zones.iter().min_by_key(|zone| {
                        (count_in_zone(zone, &group), count_in_zone(zone, &self.layout.nodes))
                    });
                    zone_by_node[node as usize] = emptiest.map(String::as_str);
                }
            }
        }

        let moved = (0..).zip(zone_by_node).filter(|(node, zone)| *zone != self.world.zone_of(*node));
        Remedy::new(
            "spread the nodes over the zones",
            moved.filter_map(|(node, zone)| Some(Edit::Move { node, zone: zone?.into() })),
        )
    }
}

/// Returns the edits that set a directive on these nodes.
fn set_on(nodes: Vec<NodeId>, directive: &'static str, value: &str) -> Vec<Edit> {
    nodes.into_iter().map(|node| Edit::Set { node, directive, value: value.into() }).collect()
}

/// Returns the edits that set an option on those of a shard's Sentinels that match a predicate.
fn sentinel_set(
    shard: &Shard,
    fits: impl Fn(&NodeId) -> bool,
    option: &'static str,
    value: &str,
) -> Vec<Edit> {
    let nodes = shard.sentinels.iter().copied().filter(fits);
    nodes
        .map(|node| Edit::SentinelSet { node, group: shard.group.clone(), option, value: value.into() })
        .collect()
}

//! Finds replication links that time out when nothing is written.
//!
//! The probes, the audit's clients, write all the time, which hides this flaw in every other run. For
//! example, a replica with `repl-timeout 5` drops an idle master that pings it only every 10 seconds.

use crate::cause::Cause;
use crate::lab::Step;
use crate::measurement::Symptom;
use crate::probe::Session;
use vitrine_core::sim::World;
use vitrine_core::sim::language::show_name;
use vitrine_experiment::layout::{Layout, config_of};
use vitrine_report::{NodeId, SECOND_US};

/// The longest `repl-timeout` that is waited for, in seconds.
const TIMEOUT_S_MAX: i32 = 300;
/// What a replica logs when it drops a silent master.
const TIMEOUT_LINE: &str = "MASTER timeout";

/// A replication link, with the settings that keep it alive.
struct Link {
    replica: NodeId,
    master: NodeId,
    timeout_s: i32,
    ping_s: i32,
}

fn link(world: &World, replica: NodeId, master: NodeId) -> Option<Link> {
    let timeout_s = config_of(world, replica)?.repl_timeout;
    Some(Link { replica, master, timeout_s, ping_s: config_of(world, master)?.repl_ping_replica_period })
}

/// Stops the probes in a copy of a session, and reports a link that then times out.
pub async fn symptom(session: &Session, layout: &Layout) -> Step<Option<Symptom>> {
    let world = &session.lab.world;
    let links = layout.shards.iter().flat_map(|it| it.replicas.iter().map(|&replica| (replica, it.master)));
    let mut links: Vec<Link> = links.filter_map(|(replica, master)| link(world, replica, master)).collect();
    // Every ping starts the same period again, so only a timeout within one period needs a run.
    links.retain(|link| link.timeout_s <= link.ping_s.min(TIMEOUT_S_MAX));
    let Some(longest_s) = links.iter().map(|link| link.timeout_s).max() else { return Ok(None) };

    let mut lab = session.lab.clone();
    let began_us = session.lab.now_us();
    session.probes.iter().try_for_each(|probe| lab.stop_workload(&probe.name))?;
    // A ping may arrive just before the first timeout would expire.
    for _ in 0..2 * longest_s + 3 {
        lab.advance(SECOND_US).await?;
        let has_timed_out = |link: &&Link| {
            let mut log = lab.world.log_after(world.name_of_host(link.replica), 0);
            log.any(|line| line.at_us > began_us && line.text.starts_with(TIMEOUT_LINE))
        };
        let Some(link) = links.iter().find(has_timed_out) else { continue };
        let replica = world.name_of_host(link.replica);
        let master = world.name_of_host(link.master);
        let why = format!(
            "Without writes, {replica} drops its link after `repl-timeout {}`, because {master} pings it only every \
             `repl-ping-replica-period {}` seconds.",
            link.timeout_s, link.ping_s
        );
        return Ok(Some(Symptom {
            node: Some(link.replica),
            proof: vec![format!("log {} \"*{TIMEOUT_LINE}*\"", show_name(replica))],
            ..Symptom::new(Cause::IdleTimeout, why, lab.now_us())
        }));
    }
    Ok(None)
}

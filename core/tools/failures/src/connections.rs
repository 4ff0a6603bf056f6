//! Nodes that refuse connections because of `maxclients`.

use crate::cause::Cause;
use crate::measurement::{Harm, Symptom};
use vitrine_core::sim::World;
use vitrine_core::sim::language::show_name;
use vitrine_experiment::layout::{Layout, config_of};
use vitrine_report::NodeId;

/// A higher `maxclients` is not checked, because the nodes and the audit's clients could not reach it.
const REACHABLE_MAX: u32 = 1024;

/// The causes that a run reports by mistake when the real problem is a refused connection.
const CONSEQUENCES: [Cause; 10] = [
    Cause::Degraded,
    Cause::NoEligibleReplica,
    Cause::Quorum,
    Cause::Majority,
    Cause::FailoverFails,
    Cause::MasterRefuses,
    Cause::MinReplicas,
    Cause::LongOutage,
    Cause::NoRecovery,
    Cause::UnexplainedOutage,
];

/// Returns a node's `rejected_connections`, or the error reply if it refuses even this query.
fn refusals(world: &World, node: NodeId) -> Option<Result<u64, String>> {
    let replies = world.peek(world.name_of_host(node), &[vec!["INFO", "stats"]]).ok()?;
    if let Some(error) = replies.first()?.as_error() {
        return Some(Err(String::from_utf8_lossy(error).into_owned()));
    }
    let info = String::from_utf8_lossy(replies.first()?.as_bytes()?);
    info.lines().find_map(|line| line.strip_prefix("rejected_connections:")?.parse().ok()).map(Ok)
}

/// Reports a node that is at its limit, or that has refused a connection since `before`.
pub fn symptom(before: &World, world: &World, layout: &Layout) -> Option<Symptom> {
    layout.nodes.iter().find_map(|&node| {
        let limit = config_of(world, node).map(|it| it.maxclients).filter(|&limit| limit <= REACHABLE_MAX)?;
        let is_full = match refusals(world, node)? {
            Ok(count) => count > 0 && refusals(before, node) != Some(Ok(count)),
            Err(error) => error.contains("max number of clients"),
        };
        let name = world.name_of_host(node);
        let why = format!(
            "{name} refuses connections at `maxclients {limit}`. Every replica takes one, and every Sentinel two."
        );
        is_full.then(|| Symptom {
            node: Some(node),
            proof: vec![format!("process {} running", show_name(name))],
            ..Symptom::new(Cause::MaxClients, why, world.now_us())
        })
    })
}

/// Adds the symptom of a node that refuses connections, and makes it the cause of their consequences.
pub fn blame(symptoms: &mut Vec<Symptom>, refusal: Symptom) {
    for symptom in symptoms.iter_mut().filter(|symptom| CONSEQUENCES.contains(&symptom.cause)) {
        symptom.cause = refusal.cause;
        symptom.why = refusal.why.clone();
    }
    symptoms.push(Symptom { harm: Harm { needs_operator: true, ..Harm::default() }, ..refusal });
}

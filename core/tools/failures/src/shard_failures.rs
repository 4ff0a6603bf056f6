//! Injects two failures that matter only with a declared data size: a background save, and a short break of
//! the replication links. With the few keys of a plain simulation, both a save and a full sync are instant.

use crate::directives::save_command;
use crate::lab::Step;
use crate::trial::{BREAK_US, TICK_US, Trial};
use vitrine_core::sim::Link;
use vitrine_core::sim::model::{FaultKind, Op};
use vitrine_experiment::layout::config_of;
use vitrine_report::SECOND_US;

impl Trial<'_> {
    /// Lets each server of the shard save in the background, one after the other.
    pub async fn save_in_turn(&mut self) -> Step {
        for &node in &self.case.nodes {
            let Some(command) = config_of(self.world(), node).and_then(save_command) else { continue };
            let is_saving =
                |trial: &Trial| trial.world().node_at(node).is_some_and(|it| it.snapshot_running());
            let until_us = self.now_us() + self.baseline.layout.work_us() + 10 * SECOND_US;
            // The command fails if the server is saving already, and its reply may wait for the fork.
            let sent = self.session.lab.send(node, command.into()).await;
            self.session.advance(0).await?;
            if sent.is_err() && !is_saving(self) && self.session.incidents.symptoms().is_empty() {
                let name = self.session.lab.name(node);
                return Err(format!("{name} rejects `{command}`, so no save was tried"));
            }
            while is_saving(self) && self.now_us() < until_us {
                self.session.advance(TICK_US).await?;
            }
        }
        Ok(())
    }

    /// Drops the replicas' connections, and keeps them from reconnecting for a moment.
    pub async fn break_links(&mut self) -> Step {
        for &replica in &self.case.nodes {
            let lab = &mut self.session.lab;
            let Some(master) = lab.world.master_followed_by(replica) else { continue };
            let link = Link::both(&lab.name(master), &lab.name(replica));
            lab.act(Op::ResetConnections { link: link.clone(), channel: None })?;
            // Cut the link after the resets have arrived, since the cut would drop them, but before the
            // replica reconnects.
            let net = &lab.world.deployment().net;
            let step_us = net.latency_us + net.jitter_us + 100;
            let until_us = lab.now_us() + BREAK_US;
            loop {
                lab.advance(step_us).await?;
                if !lab.world.node_at(replica).is_some_and(|server| server.replication().link_up()) {
                    break;
                } else if lab.now_us() >= until_us {
                    return Err(format!("the connection of {} could not be reset", lab.name(replica)));
                }
            }
            lab.act(FaultKind::Cut { link }.lasting(BREAK_US))?;
        }
        self.session.advance(BREAK_US).await
    }
}

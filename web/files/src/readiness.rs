//! Tells whether new servers are still starting.

use vitrine_core::sim::World;

/// Whether the simulated operator is still creating the cluster.
pub fn is_forming(world: &World) -> bool {
    // The operator of a `formed` cluster only looks at it, and may be unable to log in.
    let is_formed = world.setup().formation.as_ref().is_some_and(|it| it.formed);
    world.formation().is_some_and(|it| {
        it.done_at_us.is_none() && it.error.is_none() && !(is_formed && it.obstacle.is_some())
    })
}

//! Whether a cluster is whole.

use crate::sim::observers::check::liveness::{first_trouble, held_up};
use crate::sim::world::World;

/// What keeps a world from being whole; `None` if nothing does.
pub fn trouble(world: &World) -> Option<String> {
    first_trouble(&world.hosts.procs, |index| world.hosts.procs[index as usize].node())
}

/// Until when a process is held up by what it began under a fault, if one is: a turn is computed at its beginning, so one that began on
/// a slow processor takes as long as it was going to, though the processor is slow no more.
pub fn held_up_until_us(world: &World) -> Option<u64> {
    world.hosts.procs.iter().filter_map(|process| held_up(process, world.now_us())).max()
}

//! A Sentinel reads its file, and then commands, among them the hello messages of other Sentinels. A NUL byte parts the two.
#![cfg_attr(fuzzing, no_main)]

use vitrine_core::sim::sentinels::CONF_MARK;
use vitrine_core::sim::{Setup, World};

vitrine_fuzz::fuzz_target!(|input: &[u8]| {
    let (conf, commands) = input.split_at(input.iter().position(|&byte| byte == 0).unwrap_or(input.len()));
    let mut setup = Setup::with_sentinels(1, 1, 1);
    setup.nodes[2].conf =
        format!("{CONF_MARK}sentinel monitor m 10.0.0.1 6379 1\n{}", String::from_utf8_lossy(conf));
    let Ok(mut world) = World::new(setup) else { return };
    let Ok(client) = world.client("client") else { return };
    let _ = world.connect(client, "S1");
    let _ = world.send(client, commands.get(1..).unwrap_or_default());
    world.run_until_or_events(3_000_000, 5000);
    let _ = world.sentinel_view(2);
});

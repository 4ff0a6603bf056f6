//! A Kubernetes manifest, and the first seconds of its pods.
#![cfg_attr(fuzzing, no_main)]

use vitrine_core::sim::{Setup, World};

vitrine_fuzz::fuzz_target!(|text: &str| {
    if let Ok(mut world) = Setup::of_manifest(1, text, Default::default()).and_then(World::new) {
        world.run_until_or_events(20_000_000, 5_000);
        let _ = (world.pods(), world.setup_now());
    }
});

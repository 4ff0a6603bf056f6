//! One scenario for each part of the simulator that the golden run does not reach gives the same hash natively and in a browser.
//!
//! `VITRINE_BLESS=1 cargo test --test sim scenario_hashes::` records them again.

#[cfg(target_arch = "wasm32")]
use wasm_bindgen_test::wasm_bindgen_test as test;

use vitrine_core::sim::language::Scenario;

const SCENARIOS: [(&str, &str); 9] = [
    ("sentinel", include_str!("../../static/examples/runs/sentinel-failover.vitrine")),
    ("kubernetes", include_str!("../../static/examples/runs/liveness-loop.vitrine")),
    ("declared-size", include_str!("../../static/examples/runs/keys-failover.vitrine")),
    ("memory-limit", include_str!("../../static/examples/runs/oom-kill.vitrine")),
    ("managed-service", include_str!("../corpus/accuracy/managed-reboot-erases-data.vitrine")),
    ("atomic-migration", include_str!("../corpus/accuracy/slot-export-needs-a-fork.vitrine")),
    ("lua", include_str!("../corpus/accuracy/write-before-busy-script.vitrine")),
    ("reshard", include_str!("../corpus/scenarios/reshard.vitrine")),
    ("full-disk", include_str!("../corpus/scenarios/disk-full.vitrine")),
];

#[test]
fn each_scenario_has_its_recorded_hash() {
    let hashes = String::from_iter(SCENARIOS.map(|(name, text)| {
        let (_, outcome) = Scenario::parse(text).unwrap().run(20_000_000).unwrap();
        assert!(outcome.is_ok(), "{name}: {outcome:#?}");
        format!("{name} {}\n", outcome.hash)
    }));

    #[cfg(not(target_arch = "wasm32"))]
    if std::env::var_os("VITRINE_BLESS").is_some() {
        let path = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/corpus/scenario_hashes.txt");
        return std::fs::write(path, hashes).unwrap();
    }
    assert_eq!(hashes, include_str!("../corpus/scenario_hashes.txt"), "VITRINE_BLESS=1 records them again");
}

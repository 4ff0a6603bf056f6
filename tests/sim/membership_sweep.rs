//! The sweep of worlds in which nodes are added and removed. `cargo xtask sweep --seeds 30000000..30001000` runs more of them.

use vitrine_core::sim::Action;
use vitrine_core::sim::sweep::draw::draw;

fn sweep(seeds: [u64; 3], has_sentinels: bool) {
    for seed in seeds {
        let (world, verdict) = draw(seed, 1).run().unwrap();
        assert!(verdict.findings.is_empty(), "seed {seed}: {:?}", verdict.findings);
        assert_eq!(world.sentinels().next().is_some(), has_sentinels, "seed {seed}");
        let did = |what: fn(&Action) -> bool| world.actions().iter().any(|record| what(&record.action));
        assert!(did(|action| matches!(action, Action::AddNode { .. })), "seed {seed} adds no node");
        assert!(did(|action| matches!(action, Action::RemoveNode { .. })), "seed {seed} removes no node");
        assert!(verdict.searched.0 > 0, "seed {seed} checks no write");
    }
}

#[test]
fn clusters_whose_nodes_come_and_go_break_no_rule() {
    sweep([30_000_004, 30_000_010, 30_000_014], false);
}

#[test]
fn sentinels_whose_nodes_come_and_go_break_no_rule() {
    sweep([30_000_005, 30_000_007, 30_000_009], true);
}

/// The only master is down, and the new node has not met it yet.
#[test]
fn a_master_that_no_running_node_knows_is_not_removed() {
    assert_eq!(draw(33_300_004, 1).run().unwrap().1.findings, []);
}

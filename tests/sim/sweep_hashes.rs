//! Runs of the sweep are the same to the last byte, natively and in a browser.

#[cfg(target_arch = "wasm32")]
use wasm_bindgen_test::{console_log as println, wasm_bindgen_test as test};

use vitrine_core::sim::sweep::draw::draw;

/// Runs every `step`th seed whose hash is recorded.
fn has_hashes(step: usize) {
    let known: Vec<&str> = include_str!("../corpus/sweep_hashes.txt").lines().step_by(step).collect();
    let other = |line: &&str| {
        let (seed, _) = line.split_once(' ').unwrap();
        let verdict = draw(seed.parse().unwrap(), 1).run().unwrap().1;
        Some(format!("{seed} {:016x}", verdict.hash)).filter(|here| here != line)
    };
    let others: Vec<String> = known.iter().filter_map(other).collect();
    let equal = known.len() - others.len();
    println!("{equal} of {} hashes are those of tests/corpus/sweep_hashes.txt", known.len());
    assert!(others.is_empty(), "here they are {others:#?}");
}

/// `cargo xtask sweep --hashes` compares all hundred. With `VITRINE_BLESS=1` it records them again, which is necessary after a change to
/// what a node sends, writes or logs.
#[test]
fn seeds_have_the_hashes_that_are_written_down() {
    has_hashes(33);
}

/// The same for all of them, in Chromium: `cargo xtask sweep --hashes --browser`, which knows it by this name.
#[test]
#[ignore = "asked for by name"]
fn all_seeds_have_the_hashes_that_are_written_down() {
    has_hashes(1);
}

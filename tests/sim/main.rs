//! The simulator's tests. They are one program, because each program would link the engine.
//!
//! `wasm-pack test` runs those that can end differently in a browser: the API, large numbers, and the runs whose hashes are recorded. Equal hashes
//! show that the simulator does the same there, so its other tests run only natively.

mod api;
#[cfg(target_arch = "wasm32")]
mod bench;
#[cfg_attr(target_arch = "wasm32", expect(dead_code, reason = "the native tests use the rest"))]
mod common;
mod golden;
mod modules;
mod scenario_hashes;
mod sweep_hashes;
mod word_size;

#[cfg(not(target_arch = "wasm32"))]
mod accuracy;
#[cfg(not(target_arch = "wasm32"))]
mod app;
#[cfg(not(target_arch = "wasm32"))]
mod blocked;
#[cfg(not(target_arch = "wasm32"))]
mod calls;
#[cfg(not(target_arch = "wasm32"))]
mod check;
#[cfg(not(target_arch = "wasm32"))]
mod conditions;
#[cfg(not(target_arch = "wasm32"))]
mod deployment;
#[cfg(not(target_arch = "wasm32"))]
mod durability;
#[cfg(not(target_arch = "wasm32"))]
mod evidence;
#[cfg(not(target_arch = "wasm32"))]
mod fault_search;
#[cfg(not(target_arch = "wasm32"))]
mod faults;
#[cfg(not(target_arch = "wasm32"))]
mod files;
#[cfg(not(target_arch = "wasm32"))]
mod format_2;
#[cfg(not(target_arch = "wasm32"))]
mod formed;
#[cfg(not(target_arch = "wasm32"))]
mod independent;
#[cfg(not(target_arch = "wasm32"))]
mod kubernetes;
#[cfg(not(target_arch = "wasm32"))]
mod ledger;
#[cfg(not(target_arch = "wasm32"))]
mod long_run;
#[cfg(not(target_arch = "wasm32"))]
mod managed;
#[cfg(not(target_arch = "wasm32"))]
mod membership_sweep;
#[cfg(not(target_arch = "wasm32"))]
mod migrate;
#[cfg(not(target_arch = "wasm32"))]
mod model;
#[cfg(not(target_arch = "wasm32"))]
mod named_terminals;
#[cfg(not(target_arch = "wasm32"))]
mod nodes;
#[cfg(not(target_arch = "wasm32"))]
mod peek;
#[cfg(not(target_arch = "wasm32"))]
mod planted;
#[cfg(not(target_arch = "wasm32"))]
mod program;
#[cfg(not(target_arch = "wasm32"))]
mod readable_load;
#[cfg(not(target_arch = "wasm32"))]
mod redis_rs;
#[cfg(not(target_arch = "wasm32"))]
mod replication;
#[cfg(not(target_arch = "wasm32"))]
mod scenario;
#[cfg(not(target_arch = "wasm32"))]
mod search;
#[cfg(not(target_arch = "wasm32"))]
mod sentinel;
#[cfg(not(target_arch = "wasm32"))]
mod sentinel_clients;
#[cfg(not(target_arch = "wasm32"))]
mod sentinel_scripts;
#[cfg(not(target_arch = "wasm32"))]
mod sentinel_sweep;
#[cfg(not(target_arch = "wasm32"))]
mod slot_move;
#[cfg(not(target_arch = "wasm32"))]
mod stored;
#[cfg(not(target_arch = "wasm32"))]
mod story;
#[cfg(not(target_arch = "wasm32"))]
mod sweep;
#[cfg(not(target_arch = "wasm32"))]
mod terminal;
#[cfg(not(target_arch = "wasm32"))]
mod testbed;
#[cfg(not(target_arch = "wasm32"))]
mod testbed_app;
#[cfg(not(target_arch = "wasm32"))]
mod timeline;
#[cfg(not(target_arch = "wasm32"))]
mod why;
#[cfg(not(target_arch = "wasm32"))]
mod workload;
#[cfg(not(target_arch = "wasm32"))]
mod world;
#[cfg(not(target_arch = "wasm32"))]
mod zones;

#[cfg(target_arch = "wasm32")]
wasm_bindgen_test::wasm_bindgen_test_configure!(run_in_dedicated_worker);

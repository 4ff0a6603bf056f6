//! The page of Vitrine. Its modules are layers, and each imports only from those listed before it (`layers.rs` checks that):
//!
//! 1. `shared`: the glossary, geometry and other helpers that need no browser;
//! 2. `browser`: wrappers for browser APIs;
//! 3. `state`: the shared state, the actions that change it, and queries to the worker;
//! 4. `widgets`: components that several panels use;
//! 5. `panels`: a folder for each panel;
//! 6. `shell`: the root component, the layout and `window.vitrine`.
//!
//! The simulated world lives in a Web Worker (`vitrine-worker`), and the two share only `vitrine-protocol`. The page compiles natively too,
//! so its tests run under `cargo test`.

#![warn(clippy::too_many_lines)]

mod browser;
#[cfg(test)]
mod function_length;
#[cfg(test)]
mod layers;
mod panels;
mod shared;
mod shell;
mod state;
mod widgets;

/// Runs the page.
pub fn run_page() {
    shell::run();
}

//! The page of Vitrine: [`shell`] and [`panels`] draw and take input.
//!
//! The simulated world lives in a Web Worker (`vitrine-worker`), and the two share only `vitrine-protocol`. The page compiles natively too,
//! so its tests run under `cargo test`.

#![warn(clippy::too_many_lines)]

#[cfg(test)]
mod function_length;
mod panels;
mod shared;
mod shell;

/// Runs the page.
pub fn run_page() {
    shell::run();
}

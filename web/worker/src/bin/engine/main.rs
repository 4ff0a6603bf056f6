//! The engine for JavaScript: the program of the page's Web Worker, and the servers that the npm package gives to tests.
//!
//! One program serves both, because the package holds the page too and would be half as large again with two.

mod testbed;

fn main() {
    // static/engine.js says so. For anybody else the program only waits to be called.
    if js_sys::Reflect::has(&js_sys::global(), &"vitrineEngine".into()).unwrap_or(false) {
        vitrine_worker::run();
    }
}

//! The window, its document, its clock and its exceptions.

use wasm_bindgen::prelude::*;
use web_sys::{Document, Window};

pub fn window() -> Window {
    web_sys::window().expect("this program runs in a page")
}

pub fn document() -> Document {
    window().document().expect("a page has a document")
}

/// Milliseconds on the page's own clock.
pub fn wall_ms() -> f64 {
    window().performance().map_or(0.0, |p| p.now())
}

/// Puts a moment into the browser's performance timeline, where developer tools and benchmarks find it.
pub fn note_time(name: &str) {
    if let Some(performance) = window().performance() {
        let _ = performance.mark(name);
    }
}

/// An exception in words.
pub fn describe(error: &JsValue) -> String {
    if let Some(error) = error.dyn_ref::<js_sys::Error>() {
        return String::from(error.message());
    }
    error.as_string().unwrap_or_else(|| format!("{error:?}"))
}

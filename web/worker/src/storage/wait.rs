//! The worker's clock, sleeping, and timeouts for browser calls that may never return.

use crate::scope;
use js_sys::Promise;
use std::cell::RefCell;
use std::rc::Rc;
use wasm_bindgen::JsValue;
use wasm_bindgen_futures::{JsFuture, spawn_local};

/// Milliseconds on the worker's clock.
pub fn wall_ms() -> f64 {
    scope().performance().map_or(0.0, |p| p.now())
}

/// Resolves after `ms` milliseconds.
pub async fn sleep(ms: i32) {
    let waited = Promise::new(&mut |resolve, _| {
        let _ = scope().set_timeout_with_callback_and_timeout_and_arguments_0(&resolve, ms);
    });
    let _ = JsFuture::from(waited).await;
}

/// Returns a future's output, or `None` if it takes longer than `ms` milliseconds.
pub async fn within<T: 'static>(ms: i32, asked: impl Future<Output = T> + 'static) -> Option<T> {
    let got = Rc::new(RefCell::new(None));
    let slot = got.clone();
    let mut asked = Some(asked);
    let first = Promise::new(&mut |resolve, _| {
        let _ = scope().set_timeout_with_callback_and_timeout_and_arguments_0(&resolve, ms);
        if let Some(asked) = asked.take() {
            let slot = slot.clone();
            spawn_local(async move {
                let result = asked.await;
                *slot.borrow_mut() = Some(result);
                let _ = resolve.call0(&JsValue::NULL);
            });
        }
    });
    let _ = JsFuture::from(first).await;
    got.borrow_mut().take()
}

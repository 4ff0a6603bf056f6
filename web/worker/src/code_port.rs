//! The message port from the worker to the runner's iframe. static/engine.js creates it.

use wasm_bindgen::prelude::*;
use web_sys::{MessageEvent, MessagePort};

fn port() -> Option<MessagePort> {
    js_sys::Reflect::get(&js_sys::global(), &"codePort".into()).ok()?.dyn_into().ok()
}

/// Sends a request to the runner.
pub fn send(request: &str) {
    if let Some(port) = port() {
        let _ = port.post_message(&request.into());
    }
}

/// Starts receiving the runner's replies, and calls `on_reply` after each.
pub fn listen(on_reply: impl Fn() + 'static) {
    let Some(port) = port() else { return };
    let on_message = Closure::<dyn FnMut(MessageEvent)>::new(move |event: MessageEvent| {
        if let Some(reply) = event.data().as_string() {
            vitrine_session::code::receive(&reply);
            on_reply();
        }
    });
    port.set_onmessage(Some(on_message.as_ref().unchecked_ref()));
    on_message.forget();
}

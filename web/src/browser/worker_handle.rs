//! The page's handle to the worker.
//!
//! Failures are detected in three ways: `error` events (a script or wasm file fails to load), the `Fatal`
//! message (sent by the worker's panic hook before the trap), and missed pings.

use crate::browser::{describe, window};
use js_sys::{Array, ArrayBuffer, Uint8Array};
use std::cell::Cell;
use std::rc::Rc;
use vitrine_protocol::wire;
use vitrine_protocol::{FromWorker, ToWorker};
use wasm_bindgen::prelude::*;
use web_sys::{ErrorEvent, File, MessageEvent, Worker};

#[wasm_bindgen]
extern "C" {
    /// Returns a worker that receives its WebAssembly module once that is compiled (static/boot.js).
    #[wasm_bindgen(catch)]
    fn engine() -> Result<Worker, JsValue>;
}

/// What comes from the worker.
pub enum WorkerEvent {
    Message(Box<FromWorker>),
    /// Whether the worker is blocked while it downloads a part of its program (static/engine.js).
    Downloading(bool),
    /// A backup to save.
    Backup(File),
    /// The worker failed with this message.
    Died(String),
}

/// Owns the worker, and terminates it on drop or when the user navigates away.
///
/// A page frozen in the back/forward cache would keep its worker's open transaction and, in WebKit, its Web
/// Lock. That would block other pages from the storage.
pub struct WorkerHandle {
    worker: Worker,
    ended: Rc<Cell<bool>>,
    on_leave: Closure<dyn FnMut()>,
    _on_message: Closure<dyn FnMut(MessageEvent)>,
    _on_error: Closure<dyn FnMut(ErrorEvent)>,
}

impl WorkerHandle {
    /// Starts a worker. `on_event` is called for everything that comes from it, starting with `Hello`.
    pub fn start(on_event: impl Fn(WorkerEvent) + Clone + 'static) -> Result<WorkerHandle, String> {
        let worker = engine().map_err(|e| describe(&e))?;

        let on_message = {
            let on_event = on_event.clone();
            Closure::<dyn FnMut(MessageEvent)>::new(move |event: MessageEvent| {
                if let Some(is_blocked) = event.data().as_bool() {
                    return on_event(WorkerEvent::Downloading(is_blocked));
                }
                if let Ok(file) = event.data().dyn_into::<File>() {
                    return on_event(WorkerEvent::Backup(file));
                }
                match received(&event.data()) {
                    Ok(message) => on_event(WorkerEvent::Message(Box::new(message))),
                    Err(error) => {
                        on_event(WorkerEvent::Died(format!("Invalid message from the worker: {error}")));
                    }
                }
            })
        };

        let on_error = Closure::<dyn FnMut(ErrorEvent)>::new(move |event: ErrorEvent| {
            let at = match event.filename().rsplit('/').next() {
                Some(file) if !file.is_empty() => format!(" ({file}:{})", event.lineno()),
                _ => String::new(),
            };
            let message = event.message();
            on_event(WorkerEvent::Died(if message.is_empty() || message == "undefined" {
                "The worker script could not be loaded.".to_owned()
            } else {
                format!("{message}{at}")
            }));
        });
        worker.set_onmessage(Some(on_message.as_ref().unchecked_ref()));
        worker.set_onerror(Some(on_error.as_ref().unchecked_ref()));

        let ended = Rc::new(Cell::new(false));
        // Terminate directly in the listener, because Yew may defer a message until the page is frozen.
        let on_leave = {
            let worker = worker.clone();
            let ended = ended.clone();
            Closure::<dyn FnMut()>::new(move || {
                worker.terminate();
                ended.set(true);
            })
        };
        let _ = window().add_event_listener_with_callback("pagehide", on_leave.as_ref().unchecked_ref());

        Ok(WorkerHandle { worker, ended, on_leave, _on_message: on_message, _on_error: on_error })
    }

    /// Stops terminating the worker when the user navigates away.
    pub fn outlive_visit(&self) {
        let _ =
            window().remove_event_listener_with_callback("pagehide", self.on_leave.as_ref().unchecked_ref());
    }

    /// Whether the worker was ended because the user left.
    pub fn has_ended(&self) -> bool {
        self.ended.get()
    }

    /// Sends a message. Errors are ignored, because a dead worker is detected separately.
    pub fn send(&self, message: &ToWorker, files: &[File]) {
        let Ok(bytes) = wire::to_bytes(message) else { return };
        let buffer = Uint8Array::from(&bytes[..]).buffer();
        let data = with_files(&buffer, files);
        let _ = self.worker.post_message_with_transfer(&data, &Array::of1(&buffer));
    }
}

impl Drop for WorkerHandle {
    fn drop(&mut self) {
        // Remove the `pagehide` listener, because its closure is about to be dropped.
        self.outlive_visit();
        self.worker.set_onmessage(None);
        self.worker.set_onerror(None);
        self.worker.terminate();
    }
}

/// Bundles a message with its files for `postMessage`, without copying their contents.
fn with_files(buffer: &ArrayBuffer, files: &[File]) -> JsValue {
    if files.is_empty() {
        return buffer.into();
    }
    let parts = Array::of1(buffer);
    files.iter().for_each(|file| {
        parts.push(file);
    });
    parts.into()
}

/// Decodes what the worker posted. A plain string comes from a worker that could not load its program (static/engine.js).
fn received(data: &JsValue) -> Result<FromWorker, String> {
    if let Some(cause) = data.as_string() {
        return Ok(FromWorker::Fatal { cause });
    }
    let buffer = data.dyn_ref::<ArrayBuffer>().ok_or("it is not a buffer")?;
    wire::from_bytes(&Uint8Array::new(buffer).to_vec()).map_err(|error| error.to_string())
}

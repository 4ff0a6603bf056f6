//! Sends requests to the worker's `vitrine_oncall::desk`.
//!
//! The desk runs the incident's simulation. `Request` is its protocol.

use crate::state::act::Act;
use crate::state::asking::{ask, decoded};
use serde::de::DeserializeOwned;
use vitrine_protocol::on_call::Request;
use vitrine_protocol::{ToEngine, wire};
use yew::Callback;

/// Sends a request, and calls `done` with the decoded response or an error.
pub fn request<A: DeserializeOwned>(
    act: &Callback<Act>,
    request: &Request,
    done: impl FnOnce(Result<A, String>) + 'static,
) {
    let request = wire::to_bytes(request).unwrap_or_default().into();
    ask(act, move |id| ToEngine::OnCall { id, request }, move |answer| done(decoded(answer)));
}

/// Cancels all requests, and frees the incident's simulation.
pub fn close(act: &Callback<Act>) {
    request(act, &Request::Close, |_: Result<(), String>| {});
}

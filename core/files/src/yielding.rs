//! Long checks use `async` without a runtime, only to return to their caller every few events.

use std::task::Poll;

/// Returns control to the caller of `poll` once.
pub async fn yield_now() {
    let mut has_yielded = false;
    std::future::poll_fn(|_| {
        if std::mem::replace(&mut has_yielded, true) { Poll::Ready(()) } else { Poll::Pending }
    })
    .await;
}

//! The thread that the node gets for compressing snapshots. It is not the disk's, so that no fsync waits for a long string.

use std::io;
use std::sync::mpsc::channel;
use vitrine_node::host::{SideJob, SideThread};

/// Starts the thread, which calls `wake` after each job. It ends when the node is dropped.
pub fn start(wake: impl Fn() + Send + 'static) -> io::Result<SideThread> {
    let (jobs, inbox) = channel::<SideJob>();
    std::thread::Builder::new().name("snapshot".to_string()).spawn(move || {
        for job in inbox {
            job();
            wake();
        }
    })?;
    Ok(SideThread::new(move |job| {
        jobs.send(job).expect("the thread runs for as long as the node lives, unless a job has panicked");
    }))
}

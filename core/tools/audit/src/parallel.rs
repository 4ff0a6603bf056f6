//! Runs an audit on several threads.

use crate::coordinator::Coordinator;
use crate::patch::Sources;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::mpsc::{Receiver, Sender, channel};
use std::sync::{Arc, Mutex};
use vitrine_core::sim::World;
use vitrine_experiment::layout::Layout;
use vitrine_experiment::task::finish;
use vitrine_failures::plan::Plan;
use vitrine_failures::runner::{AuditError, Job, Output, Runner};
use vitrine_report::audit::{Options, Progress, Report};

/// The maximum number of threads. Each holds its own copy of the data.
const THREADS_MAX: usize = 32;
/// The stack of a thread, as large as that of a main thread on Linux.
const STACK_BYTES: usize = 8 << 20;

/// The caller's reason why it cannot create the world. A type parameter would compile the whole audit again in
/// the caller's crate.
pub type OpenError = Box<dyn std::error::Error + Send + Sync>;

/// Creates the world. Each thread calls it once.
type Open<'a> = &'a (dyn Fn() -> Result<World, OpenError> + Sync);

/// Why an audit on several threads has no report.
#[derive(Debug, thiserror::Error)]
pub enum ParallelError {
    /// The world cannot be created.
    #[error(transparent)]
    Open(OpenError),
    /// The world cannot be audited.
    #[error(transparent)]
    Audit(#[from] AuditError),
    /// The system refuses another thread.
    #[error("Cannot start a thread: {0}. Use fewer threads.")]
    Spawn(std::io::Error),
    /// A thread has panicked.
    #[error("The audit crashed. Please report this bug.")]
    Panicked,
    /// All threads have exited before the last job.
    #[error("The audit's threads exited early.")]
    ExitedEarly,
}

/// What a thread tells the coordinator.
enum Message {
    /// The thread has created its world. The plan is that world's outline.
    Opened(Plan),
    Finished(Output),
    Failed(ParallelError),
}

/// Executes jobs until their channel closes.
fn work(
    open: Open,
    sources: Option<&Arc<Sources>>,
    options: &Options,
    jobs: &Mutex<Receiver<Job>>,
    messages: &Sender<Message>,
) -> Result<(), ParallelError> {
    let world = open().map_err(ParallelError::Open)?;
    let mut runner = Runner::new(&world, options.clone())?;
    runner.files = sources.cloned().map(|it| it as _);
    let mut message = Message::Opened(Plan::outline(&world, &Layout::of(&world), options));
    while messages.send(message).is_ok()
        && let Some(job) = jobs.lock().ok().and_then(|jobs| jobs.recv().ok())
    {
        message = Message::Finished(finish(runner.run(job)));
    }
    Ok(())
}

/// Runs an audit on several threads, and returns the same report as [`crate::Audit`]. A world cannot move
/// between threads, so each calls `open`, which must return the same world every time.
/// `on_verdict` gets the report of [`crate::Audit::take_verdict`].
///
/// # Errors
/// Those of `open` and of [`crate::Audit::new`].
pub fn audit_in_parallel(
    open: &(dyn Fn() -> Result<World, OpenError> + Sync),
    sources: Option<&Arc<Sources>>,
    options: Options,
    threads: usize,
    on_progress: &mut dyn FnMut(Progress),
    on_verdict: &mut dyn FnMut(Report),
) -> Result<Report, ParallelError> {
    let (job_sender, jobs) = channel();
    let (sender, messages) = channel();
    let jobs = &Mutex::new(jobs);
    let options = &options;

    // The closure owns both ends that the threads wait on, so that they exit whenever it returns.
    std::thread::scope(move |scope| {
        for _ in 0..threads.clamp(1, THREADS_MAX) {
            let sender = sender.clone();
            let thread = move || {
                let result = catch_unwind(AssertUnwindSafe(|| work(open, sources, options, jobs, &sender)));
                if let Err(why) = result.unwrap_or(Err(ParallelError::Panicked)) {
                    // The coordinator may have returned already.
                    let _ = sender.send(Message::Failed(why));
                }
            };
            let spawned = std::thread::Builder::new().stack_size(STACK_BYTES).spawn_scoped(scope, thread);
            spawned.map_err(ParallelError::Spawn)?;
        }
        drop(sender);

        let mut audit: Option<Coordinator> = None;
        // Jobs wait in the coordinator until a thread is idle, so that it can cancel those of a refuted fix.
        let mut idle = 0;
        for message in messages {
            idle += 1;
            let coordinator = match (message, &mut audit) {
                (Message::Failed(why), _) => return Err(why),
                (Message::Opened(outline), None) => {
                    let coordinator = audit.insert(Coordinator::new(outline, options.clone()));
                    coordinator.sources = sources.cloned();
                    coordinator
                }
                (Message::Finished(output), Some(coordinator)) => {
                    coordinator.finish_job(output);
                    coordinator
                }
                (Message::Opened(_), Some(coordinator)) => coordinator,
                (Message::Finished(_), None) => continue,
            };

            on_progress(coordinator.progress());
            if let Some(report) = coordinator.take_verdict() {
                on_verdict(report);
            }
            if coordinator.is_finished() {
                return Ok(coordinator.report());
            }
            while idle > 0 && coordinator.next_job().is_some_and(|job| job_sender.send(job).is_ok()) {
                idle -= 1;
            }
        }
        Err(ParallelError::ExitedEarly)
    })
}

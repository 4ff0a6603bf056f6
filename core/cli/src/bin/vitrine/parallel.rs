//! Runs tasks on all cores, and shows their progress if standard error is a terminal.

use indicatif::{ProgressBar, ProgressStyle};
use std::sync::atomic::{AtomicUsize, Ordering};
use std::thread;
use std::time::Duration;
use vitrine_cli::{Checked, Progress, Task};
use vitrine_collections::OrderBy;

/// The stack of each thread, in bytes. The runbook's shell is recursive, and Windows' main thread has 1 MiB.
const STACK_LEN: usize = 16 << 20;
/// The most threads, whatever `--jobs` says.
const THREADS_MAX: usize = 256;

fn show(bar: &ProgressBar, progress: Progress) {
    bar.set_message(progress.to_string());
    bar.set_length(progress.total.max(1));
    bar.set_position(progress.done);
}

/// Returns the results in the order of the tasks.
pub fn run(tasks: &[Task], jobs: Option<usize>) -> Vec<Checked> {
    let threads =
        jobs.unwrap_or_else(|| thread::available_parallelism().map_or(1, usize::from)).min(THREADS_MAX);
    let style = ProgressStyle::with_template("{spinner} [{bar:24}] {msg}").expect("the template is valid");
    let bar = ProgressBar::new(1).with_style(style.progress_chars("=> "));
    bar.enable_steady_tick(Duration::from_millis(100));
    let count = |done: usize| {
        show(&bar, Progress { phase: "Checking", done: done as u64, total: tasks.len() as u64 })
    };
    count(0);
    let (next, finished) = (AtomicUsize::new(0), AtomicUsize::new(0));
    let work = || {
        let mut results = Vec::new();
        loop {
            let at = next.fetch_add(1, Ordering::Relaxed);
            let Some(task) = tasks.get(at) else { return results };
            let mut on_progress = |progress| {
                if tasks.len() == 1 {
                    show(&bar, progress);
                }
            };
            results.push((at, task.run(threads, &mut on_progress)));
            count(finished.fetch_add(1, Ordering::Relaxed) + 1);
        }
    };
    let mut results = thread::scope(|scope| {
        let spawn = |_| thread::Builder::new().stack_size(STACK_LEN).spawn_scoped(scope, work).ok();
        let workers: Vec<_> = (0..threads.min(tasks.len())).filter_map(spawn).collect();
        let joined =
            workers.into_iter().map(|it| it.join().unwrap_or_else(|panic| std::panic::resume_unwind(panic)));
        let mut results: Vec<_> = joined.flatten().collect();
        // Tasks remain only if the system refused every thread.
        results.extend(work());
        results
    });
    bar.finish_and_clear();
    results.order_by_key(|(at, _)| *at);
    results.into_iter().map(|(_, result)| result).collect()
}

//! The worker as the page sees it: what is sent and asked, and the watchdog that notices when nothing comes back.

use crate::browser::worker_handle::{WorkerEvent, WorkerHandle};
use crate::state::act::Done;
use vitrine_collections::OrdMap;
use vitrine_protocol::{Answer, ToWorker};
use web_sys::File;

/// After how many unanswered pings the page says so.
const PINGS_MISSED_MAX: u32 = 5;

#[derive(Default)]
pub struct Connection {
    worker: Option<WorkerHandle>,
    /// Whether the worker has said that it listens.
    greeted: bool,
    /// Messages that wait until the worker listens.
    early: Vec<(ToWorker, Vec<File>)>,
    last_id: u32,
    /// Who waits for an answer, by the question's id.
    waiting: OrdMap<u32, Done>,
    pings: u32,
    pings_missed: u32,
    /// Whether the worker has not answered for a while.
    pub silent: bool,
    /// Whether the worker is blocked by a download, which a restart would only repeat.
    pub downloading: bool,
    /// Why the engine stopped, once it has.
    pub stopped: Option<String>,
}

impl Connection {
    /// Starts a worker in place of the one that there may be.
    pub fn start(&mut self, heard: impl Fn(WorkerEvent) + Clone + 'static) -> Result<(), String> {
        self.reject_all("The engine was restarted.");
        self.worker = None;
        self.greeted = false;
        self.early.clear();
        self.stopped = None;
        self.silent = false;
        self.downloading = false;
        self.pings_missed = 0;
        self.worker = Some(WorkerHandle::start(heard)?);
        Ok(())
    }

    /// The worker listens: `first` goes before everything that waited for this.
    pub fn greet(&mut self, first: ToWorker) {
        self.greeted = true;
        self.send(first);
        for (message, files) in std::mem::take(&mut self.early) {
            self.send_with(message, files);
        }
    }

    /// Sends a message; one that comes before the worker listens waits for that.
    pub fn send(&mut self, message: impl Into<ToWorker>) {
        self.send_with(message.into(), Vec::new());
    }

    /// Sends a message, and files with it.
    pub fn send_with(&mut self, message: ToWorker, files: Vec<File>) {
        match &self.worker {
            Some(worker) if self.greeted => worker.send(&message, &files),
            _ => self.early.push((message, files)),
        }
    }

    /// Sends the question that `make` makes of its id; `done` gets the answer.
    pub fn ask<M: Into<ToWorker>>(
        &mut self,
        make: impl FnOnce(u32) -> M,
        done: impl FnOnce(Result<Answer, String>) + 'static,
    ) {
        if !self.is_running() {
            done(Err("The engine stopped.".into()));
            return;
        }
        self.last_id += 1;
        self.waiting.insert(self.last_id, Box::new(done));
        self.send(make(self.last_id));
    }

    pub fn answered(&mut self, id: u32, result: Result<Answer, String>) {
        if let Some(done) = self.waiting.remove(&id) {
            done(result);
        }
    }

    /// The engine cannot go on: everybody who waits is told why.
    pub fn stop(&mut self, cause: String) {
        self.reject_all(&format!("The engine stopped: {cause}"));
        // The first cause is the real one: the trap that follows a panic has less to say.
        self.stopped.get_or_insert(cause);
    }

    fn reject_all(&mut self, why: &str) {
        for done in std::mem::take(&mut self.waiting).into_values() {
            done(Err(why.to_owned()));
        }
    }

    /// The worker holds nothing of the storage, so it need not end when the visitor leaves.
    pub fn outlive_visit(&self) {
        if let Some(worker) = &self.worker {
            worker.outlive_visit();
        }
    }

    /// Whether the worker was ended because the visitor left, and not stopped by an error.
    pub fn has_ended(&self) -> bool {
        self.worker.as_ref().is_some_and(WorkerHandle::has_ended) && self.stopped.is_none()
    }

    pub fn is_running(&self) -> bool {
        self.worker.as_ref().is_some_and(|worker| !worker.has_ended()) && self.stopped.is_none()
    }

    /// Asks the worker whether it is there; `true` if it has just been silent for too long.
    pub fn ping(&mut self) -> bool {
        self.pings_missed += u32::from(!self.downloading);
        if self.greeted {
            self.pings += 1;
            self.send(ToWorker::Ping(self.pings));
        }
        let too_long = self.pings_missed > PINGS_MISSED_MAX;
        too_long && !std::mem::replace(&mut self.silent, true)
    }

    /// The worker is there; `true` if it had been silent.
    pub fn pong(&mut self) -> bool {
        self.pings_missed = 0;
        std::mem::take(&mut self.silent)
    }
}

//! Runs the page's audit of files. It belongs to no world, so it continues while the user watches a finding.

use crate::dropped_file::DroppedFile;
use crate::post;
use crate::storage::wait::wall_ms;
use std::rc::Rc;
use vitrine_cli::{FileAudit, ReadAt};
use vitrine_protocol::FromWorker;
use vitrine_protocol::audit::FilesRequest;
use web_sys::File;

/// The minimum time between two reports, in milliseconds.
const REPORT_EVERY_MS: f64 = 250.0;

pub struct Job {
    number: u32,
    audit: FileAudit,
    reported_ms: f64,
}

impl Job {
    /// Returns `None` if the files cannot be audited, and tells the page why.
    pub fn start(number: u32, request: FilesRequest, files: Vec<File>) -> Option<Job> {
        let files = files.into_iter().map(|file| Ok(Rc::new(DroppedFile::new(file)?) as Rc<dyn ReadAt>));
        let audit = files
            .collect::<Result<_, String>>()
            .and_then(|files| FileAudit::new(request, files).map_err(|why| why.to_string()));
        let audit = audit.map_err(|why| post(&FromWorker::FilesAudited { number, result: Err(why) })).ok()?;
        Some(Job { number, audit, reported_ms: 0.0 })
    }

    /// Works for about this long. Returns true once the page has the result.
    pub fn poll(&mut self, budget_ms: f64) -> bool {
        let number = self.number;
        let until_ms = wall_ms() + budget_ms;
        while wall_ms() < until_ms {
            if let Some(audited) = self.audit.poll() {
                post(&FromWorker::FilesAudited { number, result: Ok(audited) });
                return true;
            }
        }
        if until_ms - self.reported_ms >= REPORT_EVERY_MS {
            self.reported_ms = until_ms;
            post(&FromWorker::Audit { number, report: self.audit.report() });
        }
        false
    }

    pub fn stop(self) {
        post(&FromWorker::FilesAudited { number: self.number, result: Ok(self.audit.stop()) });
    }
}

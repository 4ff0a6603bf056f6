//! Keeps a file that is about to be replaced: copies it under another name.
//!
//! An RDB file may hold data that this server had to leave out, of modules for instance. A snapshot of what was loaded does not have that
//! data, so the file must not just give way to it. It is copied, not renamed: at every instant there is a file under the name that the next
//! start will look for.

use super::disk::{DiskResult, Outbox};
use crate::host::limits::DISK_READ_LEN_MAX;
use crate::host::{DiskError, DiskReply, DiskRequest, OpId};
use std::rc::Rc;

/// A file and the name to keep it under.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Kept {
    /// The file.
    pub path: Rc<str>,
    /// The name of the copy.
    pub copy: Rc<str>,
}

#[derive(Clone, Copy, Debug)]
enum CopyStep {
    Read,
    /// Writing so many bytes; whether they are the last.
    Write(u64, bool),
    Sync,
}

/// A copy being made.
#[derive(Clone, Debug)]
pub struct Copying {
    kept: Kept,
    offset: u64,
    step: CopyStep,
    op: OpId,
}

impl Copying {
    /// Begins to copy.
    pub fn start(kept: Kept, out: &mut Outbox) -> Copying {
        let op = read(&kept.path, 0, out);
        Copying { kept, offset: 0, step: CopyStep::Read, op }
    }

    /// Gives up; a copy that is not whole goes.
    pub fn abandon(&self, out: &mut Outbox) {
        out.disk(DiskRequest::Remove { path: self.kept.copy.clone() });
    }

    /// Takes the result of a disk operation. Some, once: the copy is durable but for its name, which the sync of the folder brings that
    /// follows each replacement; or it failed and is gone. A file that is not there any more needs no copy.
    pub fn on_disk(
        &mut self,
        op: OpId,
        result: &DiskResult,
        out: &mut Outbox,
    ) -> Option<Result<(), DiskError>> {
        if op != self.op {
            return None;
        }
        let copy = self.kept.copy.clone();
        match (self.step, result) {
            (CopyStep::Read, Err(DiskError::NotFound)) if self.offset == 0 => return Some(Ok(())),
            (CopyStep::Read, Ok(DiskReply::Bytes(bytes))) if !bytes.is_empty() => {
                let len = bytes.len() as u64;
                self.step = CopyStep::Write(len, len < u64::from(DISK_READ_LEN_MAX));
                self.op = out.disk(DiskRequest::Append { path: copy, bytes: bytes.clone() });
            }
            (CopyStep::Write(len, last), Ok(reply)) if !matches!(reply, DiskReply::Written(written) if *written < len) =>
            {
                self.offset += len;
                if last {
                    self.sync(out);
                } else {
                    self.step = CopyStep::Read;
                    self.op = read(&self.kept.path, self.offset, out);
                }
            }
            (CopyStep::Read, Ok(_)) => self.sync(out),
            (CopyStep::Sync, Ok(_)) => {
                out.notice(format!(
                    "{} was kept as {copy}: it holds data that was left out here",
                    self.kept.path
                ));
                return Some(Ok(()));
            }
            (_, result) => {
                self.abandon(out);
                return Some(Err(result.as_ref().err().copied().unwrap_or(DiskError::NoSpace)));
            }
        }
        None
    }

    fn sync(&mut self, out: &mut Outbox) {
        self.step = CopyStep::Sync;
        self.op = out.disk(DiskRequest::Fsync { path: self.kept.copy.clone() });
    }
}

fn read(path: &Rc<str>, offset: u64, out: &mut Outbox) -> OpId {
    out.disk(DiskRequest::Read { path: path.clone(), offset, len_max: DISK_READ_LEN_MAX })
}

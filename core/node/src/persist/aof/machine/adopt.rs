//! After a full sync, Valkey moves the RDB file that it has just loaded into the AOF's folder as the new base, and saves a rewrite.

use super::{Aof, AofState, Errand, LoggedStep, log_failure};
use crate::config::Config;
use crate::host::{DiskError, DiskRequest, Now};
use crate::persist::aof::manifest::ManifestStep;
use crate::persist::disk::{Outbox, Sequence, join};
use crate::persist::file::Source;

impl<S: Source> Aof<S> {
    /// Turns the AOF on with the RDB file, of `size` bytes, as its base. It [is busy](Aof::is_busy) until the files are in place.
    pub(crate) fn adopt_base(&mut self, config: &Config, size: u64, out: &mut Outbox) {
        let folder = config.appenddirname.as_str();
        let mut manifest = self.manifest.clone();
        let base = manifest.new_base(&config.appendfilename, true);
        manifest.retire_incr(false);
        let incr = manifest.new_incr(&config.appendfilename);
        let from = config.dbfilename.as_str().into();
        let mut steps = vec![
            (LoggedStep::Mkdir, DiskRequest::Mkdir { path: folder.into() }),
            (LoggedStep::RenameBase, DiskRequest::Rename { from, to: join(folder, &base) }),
            (LoggedStep::CreateIncr, DiskRequest::Create { path: join(folder, &incr) }),
            (LoggedStep::SyncDir, DiskRequest::FsyncDir { path: folder.into() }),
        ];
        let store = manifest.store(folder, &config.appendfilename);
        steps.extend(store.map(|(step, request)| (LoggedStep::Manifest(step), request)));
        // Changes wait in the buffer until the incremental file is open.
        self.state = AofState::WaitRewrite;
        (self.closed_size, self.rewrite_base_size) = (size, size);
        self.errand = Some(Errand::Adopting { sequence: Sequence::start(steps, out), manifest, base, incr });
    }

    /// The disk operations have ended. If one has failed, a rewrite makes the base instead.
    pub(super) fn adopted(
        &mut self,
        now: Now,
        config: &Config,
        ended: Result<(), (LoggedStep, DiskError)>,
        out: &mut Outbox,
    ) {
        let Some(Errand::Adopting { manifest, base, incr, .. }) = self.errand.take() else { return };
        let folder = config.appenddirname.as_str();
        (self.tail.write_error, self.tail.fsync_error) = (None, None);
        if let Err((step, error)) = ended {
            log_failure(step, error, config, &incr, out);
            match step {
                LoggedStep::Mkdir | LoggedStep::RenameBase => {}
                // The manifest on disk already names the new files.
                LoggedStep::Manifest(ManifestStep::FsyncDir) => self.manifest = manifest,
                _ => {
                    let to = config.dbfilename.as_str().into();
                    out.disk(DiskRequest::Rename { from: join(folder, &base), to });
                }
            }
            // The snapshot of that rewrite will have what is in the buffer.
            self.tail.close();
            (self.closed_size, self.scheduled) = (0, true);
            return;
        }
        self.manifest = manifest;
        self.tail.open(now, join(folder, &incr), 0);
        (self.state, self.last_rewrite_ok, self.consecutive_failures) = (AofState::On, true, 0);
        self.errand = self.forget_history(config, out).map(Errand::Cleaning);
        out.notice(format!("Reused RDB file from primary sync as AOF base file: {base}"));
    }
}

//! Simulates `redis-cli --rdb FILE` in a runbook, which downloads a dump with `SYNC`.
//!
//! A clone of the simulated server produces the dump (`dataset::sync`), and the world then advances by the
//! time that this took. Only nodes have disks, so the bytes are stored in a hidden folder on the node's own
//! disk, and the script's file refers to them. The journal records the download, so that it counts as a
//! backup.

use crate::dataset::sync::{SyncClient, SyncError};
use crate::journal::{DownloadedDump, FileRead};
use crate::shell::output::Output;
use crate::shell::{Shell, TIMED_OUT};
use crate::tools::parts::Sessions;
use crate::words::clipped;
use crate::workspace::connections::Session;
use crate::workspace::files::{Entry, FileContent};
use crate::workspace::location::parent;
use vitrine_core::sim::World;
use vitrine_core::sim::model::Op;
use vitrine_core::sim::size::SizeTask;
use vitrine_report::runbook::Topic;
use vitrine_report::{NodeId, SECOND_US};
use vitrine_shell::errno::{IS_DIRECTORY, NOT_FOUND};
use vitrine_shell::{Halt, Run};

/// The maximum duration of a download, besides the time for a declared size, in virtual microseconds.
const DOWNLOAD_US_MAX: u64 = 300 * SECOND_US;
const UNFINISHED: &str = "This download did not finish in the simulation. Use `BGSAVE`, and copy the dump.";

/// Why there is no dump.
enum Failure {
    /// redis-cli prints this, and exits with 1.
    Reported(String),
    Halted(Halt),
}

impl From<Halt> for Failure {
    fn from(halt: Halt) -> Failure {
        Failure::Halted(halt)
    }
}

impl Sessions<'_> {
    /// Records the download as a save and a read in one.
    fn record_download(&mut self, dump: DownloadedDump) {
        let node = dump.node;
        let run = &mut *self.rehearsal;
        run.record_output(&format!("{} sent a dump.", run.name(node)), 1);
        run.record_sent_dump(node, &dump.bytes);
        run.journal.downloads.push(dump);
        run.journal.reads.push(FileRead {
            node,
            line: run.line,
            task: SizeTask::Save,
            follows_save: true,
            follows_poll: false,
            has_save_failed: false,
            unfinished_line: None,
        });
    }

    /// Returns the bytes of a fresh dump, once the time for its transfer has passed.
    async fn request_dump(&mut self, session: &Session) -> Result<Vec<u8>, Failure> {
        // A copy of the server makes the dump, so a terminal tests whether the server itself is reachable.
        let node = session.node;
        let mut probe = Session { password: None, database: None, ..session.clone() };
        let reply = self.exchange(&mut probe, &["PING".to_owned()]).await?;
        if reply
            .value
            .as_ref()
            .is_none_or(|it| it.as_error().is_some_and(|error| error.starts_with(b"DENIED")))
        {
            return Err(Failure::Reported(clipped(&reply.shown, 1)));
        }

        // A server makes one snapshot at a time.
        let limit_us = DOWNLOAD_US_MAX + self.rehearsal.work_us();
        let is_idle =
            |world: &World| world.node_at(node).is_none_or(|it| !it.snapshot_running() && !it.is_stalled());
        let left_us = self.time_left_us();
        if !self.rehearsal.wait_until(limit_us.min(left_us), is_idle).await? {
            let halt = if left_us <= limit_us { Halt::Exit(TIMED_OUT) } else { Halt::from(UNFINISHED) };
            return Err(halt.into());
        }

        let stopped = || Failure::Reported("The server stopped during the download.".into());
        let world = &self.rehearsal.world;
        let mut client =
            SyncClient::connect(world.node_at(node).ok_or_else(stopped)?, world.clocks_of(node), limit_us);
        let dump = match client.download(session.user.as_deref(), session.password.as_deref()) {
            Ok(dump) => dump,
            Err(SyncError::Failed(text)) => return Err(Failure::Reported(text)),
            Err(SyncError::Unfinished) => return Err(Halt::from(UNFINISHED).into()),
        };

        // The world catches up with the copy, whose disk and network took no time.
        let took_us =
            client.elapsed_us.max(client.delay_us + self.rehearsal.judge.waits.scale.estimate.save_us);
        let left_us = self.time_left_us();
        if self.rehearsal.wait_until(took_us.min(left_us), |world| world.node_at(node).is_none()).await? {
            return Err(stopped());
        }
        if left_us < took_us { Err(Halt::Exit(TIMED_OUT).into()) } else { Ok(dump) }
    }
}

impl Shell {
    pub(in crate::tools) async fn download_rdb(&mut self, session: &Session, path: &str) -> Run {
        let to_output = matches!(path, "-" | "/dev/stdout");
        let location = self.paths().location(path);
        if !to_output && self.machines().pod_shell().is_some() {
            return Err("A runbook cannot write files inside a pod here. Write `--rdb -`, and redirect the output of `kubectl exec`.".into());
        }

        self.rehearsal.begin_step();
        let requested_us = self.rehearsal.now_us();
        let result = self.sessions().request_dump(session).await;
        self.connections.fetching_us += self.rehearsal.now_us() - requested_us;
        let dump = match result {
            Ok(dump) => dump,
            Err(Failure::Halted(halt)) => return Err(halt),
            Err(Failure::Reported(text)) => {
                if !to_output
                    && self.paths().entry(&location).is_none()
                    && self.paths().data_at(&location) == Ok(None)
                {
                    self.disks().set_entry(&location, Entry::Missing)?;
                }
                return self.fail(
                    text,
                    "`--rdb` needs a running master or a replica in sync, and a login that may run `SYNC`.",
                    1,
                );
            }
        };

        let node = session.node;
        self.sessions().record_download(DownloadedDump { node, requested_us, bytes: dump.as_slice().into() });
        let stored = self.disks().new_copy_path("dump.rdb");
        let name = self.rehearsal.name(node);
        self.rehearsal.act(Op::Upload { node: name, path: stored.clone(), body: dump.into() })?;

        self.rehearsal.assume(
            Topic::Script,
            "The download's load on the server's memory, disk and network is not simulated.",
            "",
        );

        let status = if to_output {
            self.file_programs().print_file(FileContent::Copy { node, path: stored }, None)?
        } else {
            self.save_download(node, stored, path)?
        };
        if status == 0 {
            self.print_diagnostic("Transfer finished with success.")?;
        }
        Ok(status)
    }

    /// Writes a dump that is at `stored` on its node's disk to the script's `path`.
    fn save_download(&mut self, node: NodeId, stored: String, path: &str) -> Run {
        let location = self.paths().location(path);
        let data = self.paths().data_at(&location)?;
        let is_folder = path.ends_with(['/', '.'])
            || matches!(self.paths().entry(&location), Some(Entry::Folder | Entry::NewFolder))
            || data.as_ref().is_some_and(|it| it.pattern == "*");
        if is_folder
            || path.is_empty()
            || parent(&location).is_some_and(|it| self.paths().entry(&it) == Some(Entry::Missing))
        {
            let why = if is_folder { IS_DIRECTORY } else { NOT_FOUND };
            let text = format!("Error opening '{}': {why}", clipped(path, 1));
            return self.fail(text, "Name a file in a folder that exists.", 1);
        }

        self.disks().check_backup_kept(&location);
        match data {
            // Replacing a server's own dump with a fresh one is a save, not a restore.
            Some(data) if data.node == node && data.pattern == self.paths().config_of(node).dbfilename => {
                self.disks().copy_file((node, &stored), (node, &data.pattern))?
            }
            Some(_) => self.disks().put_file(&location, FileContent::Copy { node, path: stored })?,
            None => self.disks().store(&location, FileContent::Copy { node, path: stored })?,
        }
        Ok(0)
    }
}

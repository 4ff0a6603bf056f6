//! CONFIG REWRITE's work on the disk: the old file is read, the new one written beside it, made durable and put in its
//! place (`rewriteConfigReadOldFile`, `rewriteConfigOverwriteFile`, config.c 7.0.15). The node waits meanwhile, as Redis does.

use super::Node;
use super::client::{Blocked, ClientId};
use crate::acl::User;
use crate::config::{rewrite, rewrite_all};
use crate::exec::Error;
use crate::host::{DiskError, DiskReply, DiskRequest, LogLevel, OpId};
use crate::persist::disk::{Sequence, TextFile, replace_file};
use std::rc::Rc;

/// A configuration file longer than this is not read.
const FILE_LEN_MAX: usize = 16 << 20;

#[derive(Clone, Debug)]
enum RewriteStage {
    /// The old file is being read.
    Read(TextFile),
    /// The new file is being written; the mark tells the step for the log.
    Write(Sequence<&'static str>),
}

/// A CONFIG REWRITE under way.
#[derive(Clone, Debug)]
pub(crate) struct ConfigRewrite {
    client: ClientId,
    path: Rc<str>,
    temporary: Rc<str>,
    /// Whether every directive gets a line.
    with_defaults: bool,
    stage: RewriteStage,
}

impl Node {
    /// The configuration was changed: what was worked out from it is worked out anew.
    pub(crate) fn configuration_changed(&mut self) {
        let packed_threshold = self.limits.list_packed_threshold;
        self.limits = super::store_limits(&self.config, self.limits.seed);
        self.limits.list_packed_threshold = packed_threshold;
        let config = Rc::clone(&self.config);
        if self.acl.follow_requirepass(&config) {
            let user = User::clone(&self.acl.default_user());
            self.change_user(crate::acl::DEFAULT, user);
        }
        // The cluster has its own view of the options. It shall be the new one before the next command.
        self.with_cluster(|_, _| ());
    }

    /// Begins to rewrite the configuration file for a client, which gets its reply at the end; with a line for every directive if
    /// `with_defaults` says so.
    ///
    /// # Errors
    /// If there is no such file.
    pub(crate) fn begin_config_rewrite(
        &mut self,
        client: ClientId,
        with_defaults: bool,
    ) -> Result<(), Error> {
        let Some(path) = self.options.conf_path.clone() else {
            return Err(Error::fixed("The server is running without a config file"));
        };
        let path: Rc<str> = path.into();
        let temporary = format!("{path}.{}", self.rng.hex(6)).into();
        let stage = RewriteStage::Read(TextFile::read(&path, FILE_LEN_MAX, &mut self.out));
        self.config_rewrite = Some(ConfigRewrite { client, path, temporary, with_defaults, stage });
        self.block(client, Blocked::ConfigRewrite);
        Ok(())
    }

    /// Takes the result of a disk operation, if it is one of a rewrite. Returns whether it was.
    pub(super) fn config_rewrite_done(&mut self, op: OpId, result: &Result<DiskReply, DiskError>) -> bool {
        let Some(mut job) = self.config_rewrite.take() else { return false };
        match &mut job.stage {
            RewriteStage::Read(file) => {
                let old = match file.on_disk(op, result, &mut self.out) {
                    None => {
                        self.config_rewrite = Some(job);
                        return false;
                    }
                    // A file that is not there is written anew.
                    Some(Err(DiskError::NotFound)) => Vec::new(),
                    Some(Err(error)) => {
                        self.finish_config_rewrite(job, Err(error));
                        return true;
                    }
                    Some(Ok(text)) => text,
                };
                let users = self.acl.file_lines();
                let rewrite = if job.with_defaults { rewrite_all } else { rewrite };
                let new = rewrite(&String::from_utf8_lossy(&old), &self.config, &users);
                let marks = [
                    "create tmp config file",
                    "write tmp config file",
                    "sync tmp config file to disk",
                    "rename tmp config file",
                    "sync config file dir",
                ];
                let steps = replace_file(&job.path, &job.temporary, new.into_bytes().into(), marks);
                job.stage = RewriteStage::Write(Sequence::start(steps, &mut self.out));
                self.config_rewrite = Some(job);
                true
            }
            RewriteStage::Write(sequence) => {
                match sequence.on_disk(op, result, &mut self.out) {
                    None => {
                        // It may be another's operation: then nothing has changed.
                        self.config_rewrite = Some(job);
                        return false;
                    }
                    Some(Ok(())) => self.finish_config_rewrite(job, Ok(())),
                    Some(Err((step, error))) => {
                        self.log(LogLevel::Warning, format!("Could not {step} ({})", error.strerror()));
                        let path = job.temporary.clone();
                        self.disk(DiskRequest::Remove { path });
                        self.finish_config_rewrite(job, Err(error));
                    }
                }
                true
            }
        }
    }

    fn finish_config_rewrite(&mut self, job: ConfigRewrite, result: Result<(), DiskError>) {
        self.unblock(job.client);
        match result {
            Ok(()) => {
                self.log(LogLevel::Warning, "CONFIG REWRITE executed with success.");
                self.reply_to(job.client, |reply| reply.ok());
            }
            Err(error) => {
                let text = error.strerror();
                self.log(LogLevel::Warning, format!("CONFIG REWRITE failed: {text}"));
                self.reply_to(job.client, |reply| reply.error(&format!("Rewriting config file: {text}")));
            }
        }
        self.turn.resumed.push_back(job.client);
    }
}

//! Writes markers, which show how old a copy of the data is. A marker is one key per master that only the
//! check writes.
//!
//! The clients' keys cannot show that, because they are overwritten all the time. The markers are written
//! before the runbook's first line, so a backup has its marker only if it was saved after that. To test a
//! restore, the marker is changed after the backup: the restore must bring the old value back.

use crate::dataset::MARKER_PREFIX;
use crate::tools::parts::Sessions;
use crate::workspace::connections::Session;
use vitrine_core::store::slot::key_slot;
use vitrine_import::login::logins_of;
use vitrine_report::NodeId;
use vitrine_report::login::Login;
use vitrine_report::runbook::GoalKind;
use vitrine_shell::Run;

/// How many numbered key names are tried to find one in a master's slots. This many cover every slot.
const NAMES_MAX: u32 = 500_000;

impl Sessions<'_> {
    /// Sends a command on behalf of the check, so it causes no finding. Tries the operator's login, then the
    /// application's. Returns the first error reply if both fail.
    pub(super) async fn send_own(&mut self, node: NodeId, args: &[String]) -> Run<Option<String>> {
        let logins = logins_of(&self.rehearsal.world, node);
        let mut error = None;
        for Login { user, password } in [logins.operator, logins.client] {
            let [user, password] = [user, password].map(|text| Some(text).filter(|text| !text.is_empty()));
            self.connections.own_sessions += 1;
            let number = u32::MAX - self.connections.own_sessions;
            let mut session =
                Session { number, node, user, password, tests_login: true, ..Session::default() };
            let reply = self.exchange(&mut session, args).await?;
            if !reply.is_error {
                return Ok(None);
            }
            error.get_or_insert(reply.shown);
        }
        Ok(error)
    }

    /// Sets a master's marker to the current time. Returns whether the write succeeded.
    pub async fn write_marker(&mut self, node: NodeId) -> Run<bool> {
        let Some(server) = self.rehearsal.world.node_at(node) else { return Ok(false) };
        let is_served = |name: &String| {
            server.cluster().is_none_or(|it| it.myself().slots.contains(key_slot(name.as_bytes())))
        };
        let mut names = (0..NAMES_MAX).map(|number| format!("{MARKER_PREFIX}{node}:{number}"));
        let Some(name) = names.find(is_served) else { return Ok(false) };

        let error = self.send_own(node, &["SET".into(), name, self.rehearsal.now_us().to_string()]).await?;
        // The backup may come from a replica.
        self.rehearsal.advance(super::START_US).await?;
        Ok(error.is_none())
    }

    /// Writes the markers that the goal needs. An empty server gets none, since a script may test that it is empty.
    pub async fn write_markers(&mut self) -> Run<()> {
        if self.rehearsal.plan.as_ref().is_some_and(|plan| plan.needs_markers()) {
            for node in self.rehearsal.world.dataset(&self.rehearsal.masters()).nodes() {
                if self.rehearsal.transfer().is_none_or(|it| it.target != node) {
                    self.write_marker(node).await?;
                }
            }
        }
        Ok(())
    }

    /// Makes a node's live data differ from the backups that were made of it.
    pub async fn diverge(&mut self, node: NodeId) -> Run<()> {
        let master = self.rehearsal.master_of(node);
        if self.write_marker(master).await? {
            self.rehearsal.journal.diverged.insert(master);
        }
        Ok(())
    }

    /// Calls `diverge` if a restore drill has just made its own backup. `known` is the number of data files
    /// that had been read before the current command.
    pub async fn diverge_after_reads(&mut self, known: usize) -> Run<()> {
        let journal = &self.rehearsal.journal;
        let is_drill = self.rehearsal.has_stated_goal(GoalKind::Restore)
            && journal.supplied.is_empty()
            && journal.placements.values().all(|it| it.loaded_us.is_none());
        match journal.reads.get(known).filter(|_| is_drill) {
            Some(read) => Box::pin(self.diverge(read.node)).await,
            None => Ok(()),
        }
    }
}

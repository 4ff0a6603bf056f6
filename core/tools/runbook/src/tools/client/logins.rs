//! Records the passwords that a runbook sets, and the logins that it tests.
//!
//! From this record, `goals::passwords` later works out which password the runbook meant to end up with.

use crate::journal::{Credential, LoginTest};
use crate::tools::parts::Sessions;
use crate::workspace::connections::Session;
use vitrine_import::login::hash_of;
use vitrine_report::NodeId;

/// A password with one of these words, such as `wrong-password`, is meant to be refused.
const DECOY_WORDS: [&str; 4] = ["wrong", "invalid", "incorrect", "bogus"];

impl Sessions<'_> {
    /// Records a command that has changed a node's users or passwords.
    pub(in crate::tools) fn record_login_change(&mut self, node: NodeId, args: &[String]) {
        let run = &mut *self.rehearsal;
        let accepted = Credential::all_of(&run.world, node).unwrap_or_default();
        run.journal.login_line = run.line;
        run.journal.interim_logins.extend(accepted);
        run.journal
            .sent_passwords
            .extend(args.iter().filter_map(|rule| rule.strip_prefix('>')).map(str::to_owned));
    }

    /// Records the login that a command tests. Before a node's logins change, a script may try several to find
    /// the current one, so those do not count.
    pub(in crate::tools) fn record_login_test(&mut self, session: &Session, args: &[String]) {
        let (user, password) = match (args, &session.password) {
            ([name, password], _) if name.eq_ignore_ascii_case("auth") => ("default", password),
            ([name, user, password], _) if name.eq_ignore_ascii_case("auth") => (user.as_str(), password),
            (_, Some(password)) => (session.user.as_deref().unwrap_or("default"), password),
            (_, None) => return,
        };
        if password.is_empty() || DECOY_WORDS.iter().any(|word| password.to_lowercase().contains(word)) {
            return;
        }

        let is_evaluated = self.state.conditions + self.state.guards > 0 || self.state.is_captured();
        let run = &mut *self.rehearsal;
        let before =
            run.journal.baseline.as_ref().and_then(|baseline| baseline.credentials.get(&session.node));
        if Credential::all_of(&run.world, session.node).as_ref() != before {
            let login = Credential { user: user.to_owned(), hash: Some(hash_of(password.as_bytes())) };
            run.journal.login_tests.insert(LoginTest { line: run.line, login, is_evaluated });
        }
    }
}

//! Simulates `redis-server FILE` in a runbook. A node always starts with its own redis.conf, so the command line
//! only selects the node.

use super::binaries::RESTART_AS;
use super::processes::machines::Until;
use crate::tools::parts::Servers;
use crate::words::clipped;
use vitrine_report::runbook::Topic;
use vitrine_shell::Run;
use vitrine_shell::programs::redis::{Directive, Query, ServerCall};

impl Servers<'_> {
    /// Runs `redis-server FILE`, which starts a node with its existing redis.conf.
    pub(in crate::tools) async fn start_server(&mut self, name: &str, args: &[String]) -> Run {
        let call = ServerCall::of(name, args);
        if call.query == Some(Query::Version) {
            let release = self.software().called_release();
            return self.state.print(&format!("{} server v={}\n", release.product(), release.number()));
        }
        let is_allowed =
            |option: &Directive<'_>| matches!((option.name, &option.values[..]), ("port" | "daemonize", [_]));
        if call.reads_input || !call.options.iter().all(is_allowed) {
            return Err("A node starts with its redis.conf here, and accepts no other settings. Put them into the file.".into());
        }

        let nodes = self.machines().nodes_for_unit(&format!(
            "{name} {} {}",
            self.state.scope.folder,
            args.join(" ")
        ))?;
        // No package owns /usr/local.
        if self.upgrades.called.starts_with("/usr/local/") {
            if nodes.iter().any(|&node| self.software().lacks_package(node, name)) {
                let why = format!("The version of a server in /usr/local is unknown. {RESTART_AS}");
                self.rehearsal.mark_unchecked(&why);
            }
        } else if self.software().other_binary().is_none()
            && let Some(failure) = self.fail_if_removed(&nodes, name, 127)
        {
            return failure;
        }
        self.installer().choose_binary(&nodes, name)?;

        // A simulated node always starts with its own file, which a real server would not find by itself.
        let is_other_port =
            |port: &str| nodes.iter().all(|&node| self.paths().config_of(node).port.to_string() != port);
        let port = call.options.iter().rfind(|option| option.name == "port").map(|option| option.values[0]);
        if call.file.is_none() || port.is_some_and(is_other_port) {
            let why = "A start without the node's configuration file, or on another port, is not simulated. \
                       Name the file, and set the port there.";
            self.rehearsal.doubt(self.rehearsal.line, why);
        } else if let Some(file) = call.file.filter(|_| self.software().other_binary().is_some()) {
            let file = clipped(file, 1);
            self.rehearsal.assume(
                Topic::Script,
                format!("The check assumes that `{file}` has the server's existing configuration."),
                "",
            );
        }
        self.start(&nodes, Until::Started).await
    }
}

//! Works out which release a runbook starts when it runs a server program by its path.
//!
//! The simulator has no executable files, so the path is the only clue: `/opt/redis-7.2.4/src/redis-server`
//! starts Redis 7.2.4. A path without a version is assumed to have the server's previous release, unless it
//! looks like a second installation. Replacing a program with `cp` or `mv` is refused.

use crate::tools::parts::{Installer, Software};
use crate::words::{clipped, file_name};
use crate::workspace::hosts::has_process;
use crate::workspace::location::full_path;
use vitrine_import::release::Release;
use vitrine_import::word_list::is_in;
use vitrine_report::NodeId;
use vitrine_report::runbook::Topic;
use vitrine_shell::Run;

const SERVERS: &str = "redis-server valkey-server redis-sentinel valkey-sentinel";
/// The folders of the installed programs.
const USUAL_FOLDERS: &str = "/bin /sbin /usr/bin /usr/sbin /usr/local/bin /usr/local/sbin";
/// Words in a path that suggest a second installation.
const OTHER_BUILDS: &str = "new old bak backup prev previous next latest stable unstable build tmp";
pub(super) const RESTART_AS: &str = "Write `:restart NODE as VERSION` in its place.";

/// Returns the release in a path such as `/opt/redis-7.2.4/src/redis-server`.
fn release_in(path: &str) -> Option<Release> {
    let number =
        |part: &str| Release::parse(path.contains("valkey"), part.trim_start_matches(char::is_alphabetic));
    path.rsplit(['/', '-', '_']).filter_map(number).find(|it| it.major >= Some(2) && it.minor.is_some())
}

/// Refuses a `cp` or `mv` that replaces or removes a server's program.
pub(super) fn refuse_replacement(program: &str, sources: &[String], target: &str) -> Run<()> {
    let is_server = |path: &str| is_in(SERVERS, file_name(path));
    let may_be_server = |path: &String| {
        is_server(path) || (path.ends_with(['*', '/']) && (path.contains("redis") || path.contains("valkey")))
    };
    let is_installed = is_in("bin sbin", file_name(target.trim_end_matches(['/', '.'])));
    let replaces = (is_server(target) && !target.starts_with("/backup") && !target.starts_with("/etc"))
        || (is_installed && sources.iter().any(may_be_server));
    if replaces || (program == "mv" && sources.iter().any(|path| is_server(path))) {
        return Err("Replacing a server's program is not simulated. Start the server with `:restart NODE as VERSION`.".into());
    }
    Ok(())
}

impl Software<'_> {
    /// Returns the path of the server program that is being run, unless it is the installed one.
    pub(super) fn other_binary(&self) -> Option<String> {
        let called = &self.upgrades.called;
        let path = if called.contains('/') {
            full_path(&self.scope.folder, called)
        } else {
            let folders = self.scope.variables.get("PATH")?.join(" ");
            let mut earlier_folders = folders.split(':').take_while(|folder| *folder != "/usr/bin");
            let redis_folder = earlier_folders.find(|it| it.contains("redis") || it.contains("valkey"))?;
            format!("{redis_folder}/{called}")
        };
        let is_usual = path.rsplit_once('/').is_some_and(|(folder, _)| is_in(USUAL_FOLDERS, folder));
        (!is_usual).then_some(path)
    }

    /// Returns the release of the server program that is being run.
    pub(super) fn called_release(&self) -> Release {
        self.other_binary().and_then(|path| release_in(&path)).unwrap_or_else(|| self.local_release())
    }
}

impl Installer<'_> {
    /// Installs the release of the server program that is being run on those of `nodes` that are stopped.
    pub(super) fn choose_binary(&mut self, nodes: &[NodeId], name: &str) -> Run<()> {
        let Some(path) = self.software().other_binary() else { return self.choose_program(nodes, name) };
        let Some(release) = release_in(&path) else {
            let suggests_other_build = |word: &str| {
                let number = word.trim_start_matches("redis").trim_start_matches("valkey");
                is_in(OTHER_BUILDS, word) || number.parse::<u8>().is_ok_and(|major| (5..=12).contains(&major))
            };
            let first = self.upgrades.first_binary.get_or_insert_with(|| path.clone());
            // Copies in the folders of a machine's nodes differ only in the port.
            let folder =
                |path: &str| path.replace(char::is_numeric, "").rsplit_once('/').map(|it| it.0.to_owned());
            let is_second_installation = folder(first) != folder(&path)
                || self.rehearsal.mentions("systemctl stop")
                || nodes.iter().any(|&node| self.software().lacks_package(node, name));
            let shown = clipped(&path, 1);
            if is_second_installation || path.split(['/', '-', '_', '.']).any(suggests_other_build) {
                let why = format!("`{shown}` may be another version than the server ran. {RESTART_AS}");
                self.rehearsal.mark_unchecked(&why);
            } else {
                self.rehearsal.assume(
                    Topic::Script,
                    format!("The check assumes that `{shown}` is the version that the server ran."),
                    "",
                );
            }
            return self.choose_program(nodes, name);
        };

        for &node in nodes {
            if !has_process(&self.rehearsal.world, node) {
                let installed = self.software().installed_release(node);
                self.upgrades.packaged.entry(node).or_insert(installed);
                self.install_release(&[node], release)?;
            }
        }
        Ok(())
    }
}

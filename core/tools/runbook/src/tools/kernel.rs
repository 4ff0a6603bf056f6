//! Simulates how a runbook changes two kernel settings of a host: `vm.overcommit_memory` and transparent huge
//! pages.
//!
//! They decide whether a fork succeeds, and how much memory it costs. A runbook changes them with `sysctl`
//! (`FilePrograms::sysctl`), or by writing to `/proc` and `/sys` (`tune_kernel`). A reboot undoes that
//! (`reset_kernels`), unless the overcommit mode is also in a *boot file* such as `/etc/sysctl.conf`.

use crate::shell::output::Output;
use crate::tools::parts::{FilePrograms, Kernel};
use crate::words::clipped;
use crate::workspace::files::FileContent;
use crate::workspace::hosts::has_process;
use crate::workspace::kernels::Kernels;
use crate::workspace::location::{FileKey, Location};
use vitrine_collections::OrderBy;
use vitrine_core::sim::Life;
use vitrine_core::sim::machine::{Host, MachineChange, MachinePart, Overcommit};
use vitrine_core::sim::model::Op;
use vitrine_experiment::scale::machine;
use vitrine_report::NodeId;
use vitrine_report::runbook::Topic;
use vitrine_shell::Run;
use vitrine_shell::options::Options;

const OVERCOMMIT: &str = "vm.overcommit_memory";
const OVERCOMMIT_PATH: &str = "/proc/sys/vm/overcommit_memory";
const HUGE_PAGES_PATH: &str = "/sys/kernel/mm/transparent_hugepage/enabled";
const HUGE_PAGE_MODES: [&str; 3] = ["always", "madvise", "never"];
const SYSCTL_CONF: &str = "/etc/sysctl.conf";

/// Returns the last value that these `sysctl` lines assign to `vm.overcommit_memory`.
fn overcommit_in<'a>(lines: impl Iterator<Item = &'a str>) -> Option<&'a str> {
    let assignments = lines.filter_map(|line| line.split_once('='));
    let of_overcommit =
        assignments.filter(|(name, _)| name.trim().trim_start_matches('-').replace('/', ".") == OVERCOMMIT);
    of_overcommit.last().map(|(_, value)| value.trim())
}

/// Returns whether the system loads a file at boot.
fn is_boot_file(path: &str) -> bool {
    path == SYSCTL_CONF || (path.starts_with("/etc/sysctl.d/") && path.ends_with(".conf"))
}

impl Kernel<'_> {
    /// Returns the servers that use the kernel of a location.
    fn servers_on_kernel(&self, location: &Location) -> Result<Vec<NodeId>, String> {
        if location.place.as_ref().is_some_and(|place| place.is_container) {
            return Err("Only a privileged container can change the kernel's memory settings. Change them on its host.".into());
        }

        let world = &self.rehearsal.world;
        let all: Vec<NodeId> = world.present_nodes().iter().map(|it| it.0).collect();
        // The containers of a Compose file share the kernel of the machine that runs `docker compose`.
        let is_container = |node: &NodeId| world.spec(*node).container.conf.is_some();
        let mut nodes = match &location.place {
            Some(place) => place.nodes.clone(),
            None if all.iter().all(is_container) => all.clone(),
            None => self.machines().current_machine(&location.path)?.nodes,
        };
        if nodes.iter().any(is_container) {
            nodes = all.into_iter().filter(|node| is_container(node) || nodes.contains(node)).collect();
        }
        nodes.retain(|&node| world.program_of(node).is_some_and(|kind| kind.holds_data()));
        Ok(nodes)
    }

    fn host_of(&self, node: NodeId) -> Host {
        machine(&self.rehearsal.world, node).host.unwrap_or_default()
    }

    /// Refuses a line that sets the limit of overcommit mode 2 while a host uses that mode.
    fn refuse_commit_limit(&self, line: &str) -> Result<(), String> {
        let name = line.split_once('=').map_or("", |(name, _)| name.trim());
        let is_limit = name.ends_with("overcommit_ratio") || name.ends_with("overcommit_kbytes");
        let has_limit = |node| self.host_of(node).overcommit == Overcommit::Never;
        if is_limit
            && !name.starts_with(['#', ';'])
            && self.rehearsal.world.present_nodes().iter().any(|it| has_limit(it.0))
        {
            return Err(
                "Overcommit is simulated only with the default ratio. Use mode 1, which ignores it.".into()
            );
        }
        Ok(())
    }

    /// Changes the settings of a node's host, and remembers the original ones for a reboot.
    fn change_host(&mut self, node: NodeId, change: impl FnOnce(&mut Host)) -> Run<()> {
        let mut changed = machine(&self.rehearsal.world, node);
        let before = self.host_of(node);
        change(changed.host.get_or_insert_default());
        if changed.host == Some(before) {
            return Ok(());
        }

        self.kernels.initial.entry(node).or_insert(before);
        let name = self.rehearsal.name(node);
        let change = MachineChange::to(MachinePart::Host, &changed);
        self.rehearsal.begin_step();
        self.rehearsal
            .record_change(self.rehearsal.line, format!("{name}'s kernel has other memory settings."));
        self.rehearsal.act(Op::SetMachine { node: name, change }).map(drop)
    }

    fn set_overcommit(&mut self, node: NodeId, value: &str) -> Run<()> {
        let host = self.kernels.initial.get(&node).copied().unwrap_or(self.host_of(node));
        let mode = match value {
            "0" if host.overcommit == Overcommit::OldHeuristic => Overcommit::OldHeuristic,
            "0" => Overcommit::Heuristic,
            "1" => Overcommit::Always,
            "2" if self.rehearsal.mentions("overcommit_ratio")
                || self.rehearsal.mentions("overcommit_kbytes") =>
            {
                return Err("Overcommit mode 2 is simulated only with the default ratio. Use mode 1, as Redis recommends.".into());
            }
            "2" if self.host_of(node).memory_bytes.is_none() => {
                return Err("The effect of overcommit mode 2 depends on the host's RAM. Declare it with `--memory`, or with `:host NODE memory 64GB`.".into());
            }
            "2" => Overcommit::Never,
            _ => {
                return Err(
                    format!("`{}` is not an overcommit mode. Write 0, 1 or 2.", clipped(value, 1)).into()
                );
            }
        };
        self.change_host(node, |host| host.overcommit = mode)
    }

    /// Turns huge pages on or off. A running server that uses them keeps them until it restarts.
    fn set_huge_pages(&mut self, node: NodeId, is_on: bool) -> Run<()> {
        let world = &self.rehearsal.world;
        let allows_them = world.node_at(node).map_or(has_process(world, node), |it| !it.config().disable_thp);
        if !is_on && allows_them && self.host_of(node).huge_pages {
            self.kernels.keep_huge_pages.insert(node);
            let text = format!("{} keeps the huge pages that it has.", self.rehearsal.name(node));
            self.rehearsal.assume(Topic::Script, text, "Restart it to release them.");
            return Ok(());
        }
        self.kernels.keep_huge_pages.remove(&node);
        self.change_host(node, |host| host.huge_pages = is_on)
    }

    /// Applies a change of the huge pages that has waited for a node's next start.
    pub(super) fn release_huge_pages(&mut self, node: NodeId) -> Run<()> {
        if self.kernels.keep_huge_pages.remove(&node) {
            self.change_host(node, |host| host.huge_pages = false)
        } else {
            Ok(())
        }
    }

    /// Applies what is written to a file, if that is a kernel setting. Returns what the file then holds.
    pub(super) fn tune_kernel(&mut self, location: &Location, text: String) -> Run<String> {
        if is_boot_file(&location.path) {
            text.lines().try_for_each(|line| self.refuse_commit_limit(line))?;
        } else if location.path.starts_with("/proc/sys/vm/") && !text.is_empty() {
            self.refuse_commit_limit(&format!("{}={text}", location.path))?;
        }

        // After an append, the text still starts with the old content, so take the last word.
        let value = text.split_whitespace().last().unwrap_or_default();
        let is_setting =
            [OVERCOMMIT_PATH, HUGE_PAGES_PATH].contains(&location.path.as_str()) && !value.is_empty();
        if !(is_setting || (is_boot_file(&location.path) && overcommit_in(text.lines()).is_some())) {
            return Ok(text);
        }

        let nodes = self.servers_on_kernel(location)?;
        self.kernels.files.insert(location.key(), nodes.clone());
        match location.path.as_str() {
            OVERCOMMIT_PATH => {
                nodes.iter().try_for_each(|&node| self.set_overcommit(node, value))?;
                Ok(format!("{value}\n"))
            }
            HUGE_PAGES_PATH if HUGE_PAGE_MODES.contains(&value) => {
                nodes.iter().try_for_each(|&node| self.set_huge_pages(node, value == "always"))?;
                let shown =
                    HUGE_PAGE_MODES.map(|mode| if mode == value { format!("[{mode}]") } else { mode.into() });
                Ok(shown.join(" ") + "\n")
            }
            HUGE_PAGES_PATH => {
                Err("The kernel rejects this value. Write `always`, `madvise` or `never`.".into())
            }
            _ => Ok(text),
        }
    }

    fn written_text(&self, key: &FileKey) -> &str {
        if let Some(FileContent::Text(text)) = self.created.get(key) { text } else { "" }
    }

    /// Returns the overcommit mode in the boot files that the runbook has written on a node's host.
    fn overcommit_at_boot(&self, node: NodeId) -> Option<String> {
        let boot_files =
            self.kernels.files.iter().filter(|(key, nodes)| is_boot_file(&key.path) && nodes.contains(&node));
        let mut keys: Vec<_> = boot_files.map(|it| it.0).collect();
        // /etc/sysctl.conf is loaded last, so it wins.
        keys.order_by_key(|&key| (key.path == SYSCTL_CONF, &key.path));
        overcommit_in(keys.into_iter().flat_map(|key| self.written_text(key).lines())).map(str::to_owned)
    }

    /// Resets the hosts that are without power to the settings that they will boot with.
    pub(super) fn reset_kernels(&mut self) -> Run<()> {
        let all = self.rehearsal.world.present_nodes();
        let off: Vec<NodeId> =
            all.iter().filter(|it| it.1.process == Life::PowerLost).map(|it| it.0).collect();
        for node in off {
            let Kernels { files, keep_huge_pages, initial } = &mut *self.kernels;
            for (key, _) in
                files.iter().filter(|(key, nodes)| !is_boot_file(&key.path) && nodes.contains(&node))
            {
                self.created.remove(key);
            }
            keep_huge_pages.remove(&node);
            if let Some(old) = initial.get(&node).copied() {
                self.change_host(node, |host| {
                    host.overcommit = old.overcommit;
                    host.huge_pages = old.huge_pages;
                })?;
            }
            if let Some(value) = self.overcommit_at_boot(node) {
                self.set_overcommit(node, &value)?;
            }
        }
        Ok(())
    }
}

impl FilePrograms<'_> {
    /// Runs `sysctl`, and returns its status. `None` if it concerns no simulated setting.
    pub(super) fn sysctl(&mut self, args: &[String]) -> Run<Option<i32>> {
        let options = Options::of(args, "");
        let location = self.paths().location(OVERCOMMIT_PATH);
        args.iter().map(String::as_str).try_for_each(|line| self.kernel().refuse_commit_limit(line))?;

        // Find the new overcommit mode: in all boot files, in the named files, or in the arguments.
        let value = if options.has("system") {
            let has_file = self.kernels.files.keys().any(|key| is_boot_file(&key.path));
            let nodes = if has_file { self.kernel().servers_on_kernel(&location)? } else { Vec::new() };
            nodes.first().and_then(|&node| self.kernel().overcommit_at_boot(node))
        } else if options.has("p f load") {
            let named = options.value("load").filter(|path| !path.is_empty());
            let paths = options.rest.iter().map(String::as_str).chain(named);
            let default_file = (options.rest.is_empty() && named.is_none()).then_some(SYSCTL_CONF);
            let keys: Vec<_> =
                paths.chain(default_file).map(|path| self.paths().location(path).key()).collect();
            let kernel = self.kernel();
            let lines = || keys.iter().flat_map(|key| kernel.written_text(key).lines());
            lines().try_for_each(|line| kernel.refuse_commit_limit(line))?;
            overcommit_in(lines()).map(str::to_owned)
        } else {
            overcommit_in(options.rest.iter().map(String::as_str)).map(str::to_owned)
        };

        let has_one_setting = options.rest.len() == 1 && !options.has("system p f load");
        if value.is_some() || options.has("p f load system") {
            options.only("sysctl", "w write q quiet e ignore n values p f load system")?;
        }
        match value {
            Some(value) if value.contains(char::is_whitespace) || value.is_empty() => {
                return Err("The kernel rejects this overcommit mode. Write 0, 1 or 2.".into());
            }
            Some(value) => self.disks().store(&location, FileContent::Text(value))?,
            None if has_one_setting
                && options.rest[0] == OVERCOMMIT
                && !self.kernel().written_text(&location.key()).is_empty() => {}
            None => return Ok(None),
        }

        let name = if options.has("n values") { String::new() } else { format!("{OVERCOMMIT} = ") };
        let shown = name + self.kernel().written_text(&location.key());
        if options.has("q quiet") {
            Ok(Some(0))
        } else if has_one_setting {
            self.state.print(&shown).map(Some)
        } else {
            self.state.print_unknown("sysctl").map(Some)
        }
    }
}

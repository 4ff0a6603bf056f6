//! The external programs of a runbook, such as redis-cli, Docker and `cp`. Each is translated into simulator
//! actions; none is really executed.
//!
//! `Shell::tool` dispatches on the program's name. Most of a tool is methods of the types in `parts`, which borrow
//! only the state that they need. A method of `Shell` is for what combines several parts, stops a server or runs a
//! nested command. A tool has three kinds of result:
//!
//! - `Ok` has its exit status.
//! - `output::fail` reports that the real program would fail too.
//! - An `Err` with a text means that the command cannot be simulated, which makes the check incomplete.
//!
//! Options are listed in strings: `"w wrap"` means `-w` or `--wrap`.

mod binaries;
mod client;
mod docker;
mod files;
mod kernel;
mod kubectl;
mod markers;
mod packages;
mod parts;
mod processes;
mod redis_server;
mod remote;
mod scenario_lines;
mod upgrades;
mod usage;

pub use files::data_folders::data_folder_on_host;

use crate::programs::{NO_EFFECT_PROGRAMS, READERS, TOOLS, is_program};
use crate::script::packages::package_change;
use crate::shell::Shell;
use crate::shell::output::Output;
use crate::words::clipped;
use vitrine_core::sim::language::nearest;
use vitrine_import::word_list::is_in;
use vitrine_machine::processes::{find, kill};
use vitrine_shell::programs::text;
use vitrine_shell::{Run, boxed};

/// How long a program takes to start, in virtual microseconds.
const START_US: u64 = 10_000;

impl Shell {
    /// Runs `cd`, `mktemp` or `touch`, which take no virtual time.
    pub fn instant_tool(&mut self, name: &str, args: &[String]) -> Run {
        if name == "cd" { files::commands::cd(self, args) } else { files::commands::change(self, name, args) }
    }

    /// Runs an external program.
    pub async fn tool(&mut self, name: &str, args: &[String]) -> Run {
        let name = name.trim_end_matches(".exe");
        if !is_program(name) {
            let name = clipped(name, 1);
            let near = nearest(&name, TOOLS.into_iter()).filter(|_| name.len() > 4);
            let instead = near.map(|near| format!(" Did you mean `{near}`?")).unwrap_or_default();
            return Err(format!("`{name}` is not supported here.{instead}").into());
        }

        if self.pods().kill_forwards(name, args)? {
            return Ok(0);
        }
        self.pods().refuse_for_pods(name, args)?;
        usage::check(name, args)?;
        self.rehearsal.advance(START_US).await?;
        self.servers().refuse_hidden_effect(name, args)?;

        if let Some(change) = package_change(name, args) {
            return self.change_package(name, args, change).await;
        }
        if name == "du"
            && let Some(result) = files::commands::du(self, args)
        {
            return result;
        }
        if name == "stat"
            && let Some(size) = self.paths().size_of_copy(args)
        {
            return self.print(&size);
        }
        if name == "sysctl"
            && let Some(status) = self.file_programs().sysctl(args)?
        {
            return Ok(status);
        }

        match name {
            "redis-cli" | "valkey-cli" if matches!(args, [only] if only == "--version" || only == "-v") => {
                let release = self.software().local_release();
                self.print(&format!("{}-cli {}\n", release.product().to_ascii_lowercase(), release.number()))
            }
            "redis-cli" | "valkey-cli" => boxed(|| client::redis_cli::redis_cli(self, name, args)).await,
            "ssh" => boxed(|| self.ssh(args)).await,
            "docker" | "docker-compose" | "podman" => boxed(|| self.docker(name, args)).await,
            "kubectl" => boxed(|| self.kubectl(args)).await,
            "helm" => self.pods().helm(args),
            // A `/` in a password breaks some scripts only intermittently, so Base64 is refused.
            "openssl" if !args.join(" ").starts_with("rand -hex ") => {
                Err("The output of this `openssl` is not simulated. Write `openssl rand -hex 32`.".into())
            }
            "base64" | "openssl" => text::run(self, name, args),
            "systemctl" | "service" => boxed(|| self.systemctl(name, args)).await,
            "redis-server" | "valkey-server" | "redis-sentinel" | "valkey-sentinel" => {
                self.servers().start_server(name, args).await
            }
            "kill" | "pkill" | "killall" => kill(self, name, args),
            "pgrep" | "pidof" => find(self, name, args),
            "ps" => self.ps(args),
            "reboot" | "poweroff" | "shutdown" => self.power_off_or_reboot(name, args).await,
            "hostname" => {
                let entry =
                    self.rehearsal.world.node_entry(self.machines().current_machine("hostname")?.nodes[0]);
                let answer = entry.map(|entry| {
                    if args.iter().any(|arg| arg.eq_ignore_ascii_case("-i")) { entry.ip } else { entry.name }
                });
                self.print(&(answer.unwrap_or_default() + "\n"))
            }
            "rm" => files::commands::change(self, name, args),
            "cp" | "scp" | "rsync" | "mv" => files::commands::copy(self, name, args),
            "mkdir" => {
                self.disks().check_permissions(name, args);
                files::commands::change(self, name, args)
            }
            "nc" => self.network().netcat(args).await,
            "ls" => files::commands::ls(self, args),
            "sync" => self.disks().sync(),
            "find" => self.file_programs().find_files(args),
            "gzip" | "gunzip" | "zcat" => self.file_programs().gzip(name, args),
            "uname" if args.iter().all(|arg| arg == "-s") => self.print("Linux\n"),
            _ if is_in(READERS, name) => self.run_read_only(name),
            _ if name.starts_with("mkfs") => self.disks().make_file_system(),
            _ if NO_EFFECT_PROGRAMS.contains(&name) && self.conditions == 0 => {
                self.disks().check_permissions(name, args);
                self.rehearsal.record_output(
                    &format!("`{name}` changes nothing in the simulator, and takes no time."),
                    1,
                );
                if matches!(name, "chown" | "chmod" | "logger") { Ok(0) } else { self.print_unknown(name) }
            }
            _ => Err(format!("The result of `{name}` is not simulated. Remove this condition.").into()),
        }
    }
}

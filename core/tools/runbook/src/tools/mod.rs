//! The external programs of a runbook, such as redis-cli, Docker and `cp`. Each is translated into simulator
//! actions; none is really executed.
//!
//! `Shell::tool` dispatches on the program's name, and the submodules add its methods. A tool has three kinds
//! of result:
//!
//! - `Ok` has its exit status.
//! - `Shell::fail` reports that the real program would fail too.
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
use crate::words::clipped;
use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use vitrine_core::sim::language::nearest;
use vitrine_import::word_list::is_in;
use vitrine_machine::processes::{find, kill};
use vitrine_shell::options::Options;
use vitrine_shell::{Run, boxed};

/// How long a program takes to start, in virtual microseconds.
const START_US: u64 = 10_000;

impl Shell {
    /// Runs `openssl rand -hex BYTES`. Base64 is refused, because a `/` in a password breaks some scripts
    /// only intermittently.
    fn random_hex(&mut self, args: &[String]) -> Run {
        let bytes = args.join(" ").strip_prefix("rand -hex ").and_then(|count| count.parse::<u8>().ok());
        let bytes =
            bytes.ok_or("The output of this `openssl` is not simulated. Write `openssl rand -hex 32`.")?;
        let mut rng = vitrine_core::rng::Rng::new(self.rehearsal.now_us());
        let text = (0..bytes).fold(String::new(), |text, _| text + &format!("{:02x}", rng.next_u64() as u8));
        self.print(&(text + "\n"))
    }

    fn base64(&mut self, args: &[String]) -> Run {
        let options = Options::of(args, "w wrap");
        options.only("base64", "d D decode w wrap")?;
        let text = match &options.rest[..] {
            [path] if path != "-" => self.read_file(path)?,
            [] | [_] => self.input.as_mut().map(std::mem::take).unwrap_or_default(),
            _ => return Err("`base64` takes one file. Use a pipe.".into()),
        };
        if options.has("d D decode") {
            let Ok(bytes) = STANDARD.decode(text.replace('\n', "")) else {
                let advice = "Select one value with `-o jsonpath`, and remove any `\\r` or quotes.";
                return self.fail("base64: invalid input".into(), advice, 1);
            };
            return self.print(
                &String::from_utf8(bytes).map_err(|_| "Binary data is not supported here. Use text.")?,
            );
        }
        let encoded = STANDARD.encode(text);
        match options.number("w wrap")?.unwrap_or(76) {
            0 => self.print(&encoded),
            width => {
                let lines = encoded.as_bytes().chunks(width).map(|line| String::from_utf8_lossy(line) + "\n");
                self.print(&lines.collect::<String>())
            }
        }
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

        if self.kill_forwards(name, args)? {
            return Ok(0);
        }
        self.refuse_for_pods(name, args)?;
        usage::check(name, args)?;
        self.rehearsal.advance(START_US).await?;
        self.refuse_hidden_effect(name, args)?;

        if let Some(change) = package_change(name, args) {
            return self.change_package(name, args, change).await;
        }
        if is_in("du stat", name)
            && let Some(size) = self.size_of_copy(name, args)
        {
            return self.print(&size);
        }
        if name == "sysctl"
            && let Some(status) = self.sysctl(args)?
        {
            return Ok(status);
        }

        match name {
            "redis-cli" | "valkey-cli" if matches!(args, [only] if only == "--version" || only == "-v") => {
                let release = self.local_release();
                self.print(&format!("{}-cli {}\n", release.product().to_ascii_lowercase(), release.number()))
            }
            "redis-cli" | "valkey-cli" => boxed(|| self.redis_cli(name, args)).await,
            "ssh" => boxed(|| self.ssh(args)).await,
            "docker" | "docker-compose" | "podman" => boxed(|| self.docker(name, args)).await,
            "kubectl" => boxed(|| self.kubectl(args)).await,
            "helm" => self.helm(args),
            "base64" => self.base64(args),
            "systemctl" | "service" => boxed(|| self.systemctl(name, args)).await,
            "redis-server" | "valkey-server" | "redis-sentinel" | "valkey-sentinel" => {
                self.start_server(name, args).await
            }
            "kill" | "pkill" | "killall" => kill(self, name, args),
            "pgrep" | "pidof" => find(self, name, args),
            "ps" => self.ps(args),
            "reboot" | "poweroff" | "shutdown" => self.power_off_or_reboot(name, args).await,
            "hostname" => {
                let entry = self.rehearsal.world.node_entry(self.current_machine("hostname")?.nodes[0]);
                let answer = entry.map(|entry| {
                    if args.iter().any(|arg| arg.eq_ignore_ascii_case("-i")) { entry.ip } else { entry.name }
                });
                self.print(&(answer.unwrap_or_default() + "\n"))
            }
            "rm" => self.remove(args),
            "cp" | "scp" | "rsync" | "mv" => self.copy(name, args),
            "mkdir" => {
                self.check_permissions(name, args);
                self.make_folders(args)
            }
            "nc" => self.netcat(args).await,
            "ls" => self.list_files(args),
            "sync" => self.sync(),
            "find" => self.find_files(args),
            "gzip" | "gunzip" | "zcat" => self.gzip(name, args),
            "uname" if args.iter().all(|arg| arg == "-s") => self.print("Linux\n"),
            "openssl" => self.random_hex(args),
            _ if is_in(READERS, name) => self.run_read_only(name),
            _ if name.starts_with("mkfs") => self.make_file_system(),
            _ if NO_EFFECT_PROGRAMS.contains(&name) && self.conditions == 0 => {
                self.check_permissions(name, args);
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

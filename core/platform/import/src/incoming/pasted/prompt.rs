//! Parses the prompts and commands in pasted text, which identify the server whose output follows.
//!
//! For example, both `10.0.0.1:6379> INFO` and `$ redis-cli -h 10.0.0.1 info` attribute the next lines to
//! 10.0.0.1.

use super::address::{Address, LOCAL};
use crate::words::file_name;
use vitrine_shell::programs::redis::{Invocation, Refusal};

/// Longer lines are not commands.
const LINE_LEN_MAX: usize = 4096;
/// The commands that only inspect a server.
const INSPECTIONS: [&str; 19] = [
    "info",
    "role",
    "ping",
    "auth",
    "hello",
    "exit",
    "quit",
    "config get",
    "cluster nodes",
    "cluster shards",
    "cluster slots",
    "cluster info",
    "cluster check",
    "cluster create",
    "sentinel masters",
    "sentinel master",
    "sentinel replicas",
    "sentinel slaves",
    "sentinel sentinels",
];
/// Programs that make a text a runbook.
const PROGRAMS: [&str; 8] =
    ["sudo", "systemctl", "service", "docker", "kubectl", "kill", "sleep", "redis-server"];

/// A command line.
#[derive(Default)]
pub(super) struct Command {
    /// The server that it goes to, if the line tells.
    pub server: Option<Address>,
    pub password: Option<String>,
    /// The entry of [`INSPECTIONS`], or empty for any other command.
    pub name: &'static str,
    /// The first word after the name.
    pub argument: String,
    /// Whether its output went through a pipe that drops lines.
    pub is_filtered: bool,
    /// Whether it may change the setup.
    pub is_change: bool,
}

impl Command {
    fn new(server: Option<Address>, words: &[&str]) -> Command {
        let is_named = |name: &&&str| {
            let is_at = |(index, part): (usize, &str)| {
                words
                    .get(index)
                    .is_some_and(|word| word.trim_matches(['-', ':', '.', ',']).eq_ignore_ascii_case(part))
            };
            name.split(' ').enumerate().all(is_at)
        };
        let name = INSPECTIONS.iter().find(is_named).copied().unwrap_or_default();
        let argument =
            words.get(name.split(' ').count()).copied().unwrap_or_default().trim_start_matches('\\');
        let is_filter =
            |word: &&str| ["grep", "egrep", "head", "tail"].contains(&word.trim_start_matches('|'));
        Command {
            server,
            password: (name == "auth" && words.len() == 2).then(|| argument.to_owned()),
            name,
            argument: argument.to_owned(),
            is_filtered: words.iter().any(is_filter),
            is_change: name.is_empty() && !words.is_empty(),
        }
    }
}

/// Parses the command on a line, if it has one. `machine` is the host of the last shell prompt, which is what
/// `127.0.0.1` refers to. A new prompt updates it.
pub(super) fn read(line: &str, machine: &mut String) -> Option<Command> {
    if line.len() > LINE_LEN_MAX || !(line.contains([' ', '>', '@']) || line.ends_with("-cli")) {
        return None;
    }
    if let Some((server, rest)) = redis_prompt(line) {
        return Some(Command::new(server.map(|server| resolve_loopback(machine, server)), &words(rest)));
    }

    let mut all = words(line);
    // The command may follow the prompt without a space.
    let joined = all.iter().take(3).position(|word| word.contains("]#") || word.contains("]$"));
    if let Some(index) = joined.filter(|&index| !all[index].ends_with(['#', '$'])) {
        let (prompt, command) = all[index].split_at(all[index].find(['#', '$']).map_or(0, |end| end + 1));
        all.splice(index..=index, [prompt, command]);
    }

    // Strip a shell prompt such as `user@host:~$`, and remember its host.
    let prompt_len =
        all.iter().take(4).position(|word| word.ends_with(['$', '#', '%', '❯'])).map(|index| index + 1);
    let host = prompt_len.and_then(|len| all[..len].iter().find_map(|word| word.split_once('@')));
    if let Some((_, host)) = host {
        host.split([':', ']', '$', '#']).next().unwrap_or_default().clone_into(machine);
    }
    let has_prompt = host.is_some() || matches!(all.first(), Some(&("$" | "❯")));
    let words = &all[prompt_len.filter(|_| has_prompt).unwrap_or(0)..];

    let is_cli = |word: &&str| matches!(file_name(word).trim_end_matches(".exe"), "redis-cli" | "valkey-cli");
    if let Some(index) = words.iter().position(is_cli) {
        let is_typed =
            has_prompt || index == 0 || words.get(index + 1).is_some_and(|word| word.starts_with('-'));
        let mut place = remote_target(&words[..index]).map_or_else(|| machine.clone(), str::to_owned);
        let command = redis_cli(&words[index + 1..], &place);
        // Without a command, redis-cli is interactive. `127.0.0.1` in its prompt then means that host.
        if command.name.is_empty() && !command.is_change {
            std::mem::swap(machine, &mut place);
        }
        return (is_typed || !command.name.is_empty()).then_some(command);
    }

    if words.first().is_some_and(|word| PROGRAMS.contains(word)) || has_prompt {
        return Some(Command { is_change: !words.is_empty() && words[0] != "cat", ..Command::default() });
    }
    // A bare command, such as `CLUSTER NODES`. A single word could be prose.
    let command = Command::new(None, words);
    (command.name.contains(' ') && words.len() <= 3).then_some(command)
}

fn words(text: &str) -> Vec<&str> {
    text.split_whitespace().map(|word| word.trim_matches(['"', '\'', '`'])).collect()
}

fn resolve_loopback(machine: &str, server: Address) -> Address {
    if server.is_remote() || machine.is_empty() { server } else { Address::new(machine, server.port) }
}

/// Splits `10.0.0.1:6379[2]> INFO` or `redis> INFO`.
fn redis_prompt(line: &str) -> Option<(Option<Address>, &str)> {
    let (prompt, rest) = line.split_once('>')?;
    let prompt = prompt.strip_prefix("redis ").or(prompt.strip_prefix("valkey ")).unwrap_or(prompt);
    if matches!(prompt, "redis" | "valkey") {
        return Some((None, rest));
    }
    let prompt = prompt.strip_suffix(']').and_then(|it| it.rsplit_once('[')).map_or(prompt, |it| it.0);
    Some((Some(Address::parse(prompt).filter(|_| !prompt.contains(' '))?), rest))
}

/// Returns the host, pod or container in `ssh HOST`, `kubectl exec POD` or `docker exec NAME`.
fn remote_target<'a>(words: &[&'a str]) -> Option<&'a str> {
    let mut rest = words[words.iter().position(|word| matches!(*word, "exec" | "ssh"))? + 1..].iter();
    while let Some(word) = rest.next() {
        match *word {
            "-n" | "--namespace" | "-c" | "--container" | "-u" | "-e" | "-p" => _ = rest.next(),
            _ if word.starts_with('-') => {}
            _ => return word.rsplit(['@', '/']).next(),
        }
    }
    None
}

/// Reads the arguments of redis-cli.
fn redis_cli(words: &[&str], machine: &str) -> Command {
    let (options, refusals) =
        Invocation::scan(&words.iter().map(|&word| word.to_owned()).collect::<Vec<_>>());
    let host = options.host.as_deref().unwrap_or(LOCAL).trim_matches(['[', ']']);
    let port = options.port.map_or(6379, |port| port.parse().unwrap_or(0));
    let server = if host.is_empty() || host.contains('$') || refusals.contains(&Refusal::InvalidUri) {
        Address::new("", port)
    } else {
        resolve_loopback(machine, Address::new(host, port))
    };
    let rest = options
        .manager
        .iter()
        .skip_while(|word| word.starts_with('-') && *word != "--cluster")
        .chain(&options.command);
    let mut command = Command::new(Some(server), &rest.map(String::as_str).collect::<Vec<_>>());
    let is_default_user = matches!(options.user.as_deref(), None | Some("" | "default"));
    command.password = options.password.filter(|it| is_default_user && !it.is_empty()).or(command.password);
    command
}

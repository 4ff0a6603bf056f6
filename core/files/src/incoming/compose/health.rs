//! The command of a health check. Only whole commands of a known form are simulated, because any addition can
//! change which replies pass.

use super::super::sentinels::lines::{self, is_loopback};
use super::super::words;
use super::command;
use super::container::look_up;
use super::nodes::Node;
use super::paths::Files;
use super::shell::{Shell, is_unknown};
use super::yaml::Yaml;
use crate::release::Release;
use crate::shell::syntax::is_name;
use crate::word_list::is_in;
use vitrine_kubernetes::container::redis_cli::{Invocation, Refusal};

/// The replies that pass a check.
#[derive(Clone, Copy, PartialEq)]
enum Passes {
    Any,
    Pong,
    PongOrLoading,
}

/// What a health check does on its own server.
pub(super) enum Ping {
    /// It gets a reply. If it accepts errors, it logs in only if `NOAUTH` would fail it.
    Replied { accepts_errors: bool, logs_in: bool },
    /// It requires `PONG`, and has the wrong password.
    Rejected,
    /// The server does not listen where it connects.
    Unreachable,
}

/// Returns what passes `grep` with these arguments.
fn grep(args: &str) -> Option<Passes> {
    let args = args.trim();
    // `split` ends at an operator, so the last word shows whether there is one.
    let words = command::split(&format!("{args} ."));
    let [options @ .., pattern, end] = &words[..] else { return None };
    let options = options.concat();
    let is_known = end == "." && !args.contains('\n') && options.chars().all(|c| "-qiwxFE".contains(c));
    let pattern = if options.contains('i') { pattern.to_ascii_uppercase() } else { pattern.clone() };
    let has_any = |letters: &[char]| options.contains(letters);
    match pattern.replace(if has_any(&['E']) { "|" } else { "\\|" }, "\n").as_str() {
        _ if !is_known => None,
        "PONG" => Some(Passes::Pong),
        "^PONG" | "^PONG$" if !has_any(&['F']) => Some(Passes::Pong),
        "PONG\nLOADING" | "LOADING\nPONG" if !has_any(&['F', 'x']) => Some(Passes::PongOrLoading),
        _ => None,
    }
}

/// Removes the redirections that end a command, and only discard output.
fn without_redirections(mut text: &str) -> &str {
    loop {
        text = text.trim_end();
        let to_null = text.strip_suffix("/dev/null").and_then(|it| it.trim_end().strip_suffix('>'));
        let Some(rest) = to_null.or(text.strip_suffix(" 2>&1")) else { return text };
        text = [" 1", " 2"].iter().find_map(|it| rest.strip_suffix(it)).unwrap_or(rest);
    }
}

/// Splits a script into the command that it tests, and the replies that pass.
fn form(script: &str) -> Option<(&str, Passes)> {
    let script = script.trim().trim_end_matches(';');
    let fails = |it: &(&str, &str)| matches!(it.1.trim(), "exit 1" | "false");
    let script = without_redirections(script.rsplit_once("||").filter(fails).map_or(script, |it| it.0));
    if let Some((start, rest)) = script.split_once("$(").filter(|it| it.0.starts_with(['[', 't'])) {
        let (inner, end) = rest.rsplit_once(')')?;
        let test = [start, end].concat().replace([' ', '"', '\''], "").replace("==", "=");
        return is_in("[=PONG] [[=PONG]] test=PONG", &test).then_some((inner, Passes::Pong));
    }
    match script.rsplit_once("grep ").and_then(|it| Some((it.0.trim_end().strip_suffix('|')?, it.1))) {
        Some((before, args)) => Some((before.trim_end().trim_end_matches(" 2>&1"), grep(args)?)),
        None => Some((script, Passes::Any)),
    }
}

/// Returns the words of a check's only command, as its container expands them, and the replies that pass.
fn read(test: &Yaml, node: &Node<'_>, files: &Files<'_>) -> Option<(Vec<String>, Passes)> {
    let items: Vec<&str> = test.items().into_iter().map(Yaml::text).collect();
    let (text, passes) = match items[..] {
        ["CMD", shell, "-c", script] if is_in("sh bash ash", words::file_name(shell)) => form(script)?,
        ["CMD", ref args @ ..] => return Some((args.iter().map(|&it| it.into()).collect(), Passes::Any)),
        ["CMD-SHELL", script] | [script] => form(script)?,
        _ => return None,
    };
    let mut variables = node.service.variables.clone();
    variables.entry("HOSTNAME".into()).or_insert(node.service.name.clone());
    let mounted = |path: &str| look_up(&node.service.mounts, files, path);
    // After an operator or a redirection of stdout, `printf` does not print the last word.
    let printed = Shell::new(variables, &mounted).fill(&format!("$(printf '%s\\t' {text} END)"));
    Some((printed.strip_suffix("\tEND\t")?.split('\t').map(Into::into).collect(), passes))
}

/// Returns false if a server does not listen where a client with these options connects, and `None` if that is
/// unknown or another container.
fn is_reached(options: &Invocation, node: &Node<'_>) -> Option<bool> {
    let conf = &node.conf.text;
    if let Some(socket) = options.socket.as_deref() {
        return Some(lines::value(conf, &["unixsocket"]).as_deref() == Some(socket));
    }
    let (host, port) =
        (options.host.as_deref().unwrap_or("127.0.0.1"), options.port.as_deref().unwrap_or("6379"));
    let is_local = is_loopback(host) || host == "0.0.0.0";
    if is_unknown(port) || !(is_local || is_unknown(host) || node.aliases.iter().any(|it| it == host)) {
        return None;
    }
    let binds = lines::all_after(conf, &["bind"]).pop().unwrap_or_default();
    let mut addresses = binds.iter().flat_map(|it| it.split(' ')).map(|it| it.trim_start_matches('-'));
    let is_same_side = |it: &str| is_loopback(it) == is_local && (it, host) != ("::1", "127.0.0.1");
    let is_bound = binds.is_empty() || addresses.any(|it| is_in("* 0.0.0.0", it) || is_same_side(it));
    // A server with `port 0` has got another `port` line, for the simulation.
    let is_plain = !lines::all_after(conf, &["port"]).iter().any(|it| it.concat() == "0");
    let is_open = match options.uses_tls {
        true => lines::value(conf, &["tls-port"])? == port,
        false => is_plain && port.parse() == Ok(node.config.port),
    };
    Some(is_bound && is_open)
}

impl Ping {
    /// Reads the `test` of a health check. Returns `None` if it cannot be simulated.
    pub fn of(test: &Yaml, node: &Node<'_>, files: &Files<'_>) -> Option<Ping> {
        let (words, mut passes) = read(test, node, files)?;
        let mut words = words.iter().map(String::as_str).peekable();
        let service = node.service;
        let image = service.yaml.get("image").text();
        // valkey-cli reads its own variable since 9.0.
        let is_old = Release::of_image(image).is_some_and(|it| it.series() < (9, 0));
        let variables: &[&str] = match (image.contains("valkey") || service.runs_valkey) && !is_old {
            true => &["VALKEYCLI_AUTH", "REDISCLI_AUTH"],
            false => &["REDISCLI_AUTH"],
        };
        let mut password = service.variable(variables);
        while let Some((name, value)) = words.peek()?.split_once('=').filter(|it| is_name(it.0)) {
            password = Some(value).filter(|_| variables.contains(&name)).or(password);
            words.next();
        }
        words.next().filter(|program| command::is_client(words::file_name(program)))?;
        let (options, refusals) = Invocation::scan(&words.map(str::to_owned).collect::<Vec<_>>());
        let is_one_reply = options.repeats.is_none()
            && !options.reads_last_argument
            && !options.is_scan
            && !options.asks_version;
        let is_raw = !options.is_csv && options.is_formatted != Some(true);
        if !is_one_reply || !is_raw || refusals.iter().any(|it| *it != Refusal::Unsupported("-s".into())) {
            return None;
        }
        let command = options.command.join(" ").to_ascii_lowercase();
        // redis-cli exits with 0 after an error reply, unless it has `-e`.
        match (command.as_str(), passes, options.fails_on_error) {
            ("ping", Passes::Any, true) => passes = Passes::Pong,
            ("ping", Passes::PongOrLoading, true) => return None,
            ("ping", ..) | ("incr ping", Passes::Any, false) => {}
            _ => return None,
        }
        if !is_reached(&options, node)? {
            return Some(Ping::Unreachable);
        }
        let password = options.password.as_deref().or(password);
        if passes == Passes::Any {
            return Some(Ping::Replied { accepts_errors: true, logs_in: false });
        }
        // The simulated check can send only `requirepass`, which an ACL for the default user overrides.
        let conf = &node.conf.text;
        let has_acl =
            lines::value(conf, &["aclfile"]).is_some() || lines::value(conf, &["user", "default"]).is_some();
        let required = node.config.requirepass.as_deref().filter(|it| !it.is_empty());
        let is_right = required.is_none_or(|it| password.map(str::as_bytes) == Some(it));
        let is_user = options.user.as_ref().is_some_and(|user| user != "default");
        let is_unclear = is_user || (has_acl && (required.is_none() || !is_right));
        let is_unclear = password.is_some_and(|it| is_unclear || (!is_right && is_unknown(it)));
        match passes {
            _ if is_unclear => None,
            Passes::PongOrLoading => {
                (is_right && !has_acl).then_some(Ping::Replied { accepts_errors: true, logs_in: true })
            }
            _ if password.is_some() && !is_right => Some(Ping::Rejected),
            _ => Some(Ping::Replied { accepts_errors: false, logs_in: password.is_some() }),
        }
    }
}

//! Hides what may be a secret in text that Redis rejects or echoes. `StandIn` finds passwords only where they
//! belong, and an audit often shows exactly the lines in which they do not.

use vitrine_core::config::Config;
use vitrine_core::sim::files::FileBody;
use vitrine_core::sim::scenario::{Command, Head};
use vitrine_core::sim::sentinels::CONF_MARK;
use vitrine_core::sim::{Action, Scenario};
use vitrine_core::{command_table, config};
use vitrine_files::incoming::redacted_line;

/// The options of a `sentinel` line.
const SENTINEL_OPTIONS: &str = "monitor down-after-milliseconds failover-timeout parallel-syncs notification-script \
    client-reconfig-script auth-pass auth-user current-epoch myid config-epoch leader-epoch known-slave \
    known-replica known-sentinel rename-command announce-ip announce-port deny-scripts-reconfig sentinel-user \
    sentinel-pass resolve-hostnames announce-hostnames master-reboot-down-after-period";
/// The ACL rules that do not start with a sign.
const ACL_WORDS: &str = "on off nopass resetpass reset allkeys resetkeys allchannels resetchannels allcommands \
    nocommands sanitize-payload skip-sanitize-payload clearselectors";

fn is_among(words: &str, word: &str) -> bool {
    words.split(' ').any(|known| known.eq_ignore_ascii_case(word))
}

/// Removes the arguments of every line that Redis rejects. Such a line stays invalid.
fn hide_in_conf(conf: &mut String) {
    let parse = if conf.starts_with(CONF_MARK) { Config::parse_sentinel } else { Config::parse };
    let is_valid = parse(conf).is_ok();
    let lines = conf.lines().map(|line| {
        let redacted = redacted_line(line);
        let shown = match line.split_whitespace().collect::<Vec<_>>()[..] {
            [first, option, ..] if first.eq_ignore_ascii_case("sentinel") => {
                if is_among(SENTINEL_OPTIONS, option) { line } else { "sentinel invalid-option" }
            }
            _ if is_valid || parse(line).is_ok() => line,
            _ => redacted.split(' ').next().unwrap_or_default(),
        };
        hide_in_rules(shown) + "\n"
    });
    *conf = lines.collect();
}

/// Replaces the invalid rules of a `user` line, such as a password without its `>`.
fn hide_in_rules(line: &str) -> String {
    if !line.starts_with("user ") {
        return line.to_owned();
    }
    let is_rule = |word: &str| {
        let word = word.trim_matches(['"', '\'', '(', ')']);
        word.is_empty()
            || word.starts_with(['+', '-', '~', '&', '%', '>', '<', '#', '!'])
            || is_among(ACL_WORDS, word)
    };
    let words = line.split_whitespace().enumerate();
    words
        .map(|(at, word)| if at < 2 || is_rule(word) { word } else { "invalid-rule" })
        .collect::<Vec<_>>()
        .join(" ")
}

/// Hides the invalid lines in all configuration and ACL files of a scenario.
pub fn hide_invalid_lines(scenario: &mut Scenario) {
    scenario.setup.nodes.iter_mut().for_each(|node| hide_in_conf(&mut node.conf));
    for step in &mut scenario.steps {
        match &mut step.what {
            Command::Act(Action::WriteConf { conf, .. } | Action::Restart { conf: Some(conf), .. }) => {
                hide_in_conf(conf)
            }
            Command::Head(Head::File { path, body, .. })
            | Command::Act(Action::Upload { path, body, .. }) => {
                let FileBody::Bytes(bytes) = body else { continue };
                let Ok(mut text) = String::from_utf8(bytes.to_vec()) else { continue };
                if path == vitrine_core::sim::setup::CONF_PATH {
                    hide_in_conf(&mut text);
                } else if text.trim_start().starts_with("user ") {
                    text = text.lines().map(|line| hide_in_rules(line) + "\n").collect();
                }
                *body = text.into_bytes().into();
            }
            _ => {}
        }
    }
}

/// Returns text from a log or a reply without the arguments that Redis echoes in single quotes, which may be
/// passwords or the secret names of commands. The usual names of commands and directives stay.
pub fn redacted(text: &str) -> String {
    let text = text.lines().next().unwrap_or_default().trim_end_matches(['.', ' ']);
    let is_public = |word: &str| {
        command_table::lookup(word.as_bytes()).is_some() || config::lookup(word.as_bytes()).is_some()
    };
    let mut quotes = text.match_indices(" '").map(|(at, _)| at);
    let secret = quotes.find(|at| !text[at + 2..].split('\'').next().is_some_and(is_public));
    let (Some(open), Some(close)) = (secret, text.rfind('\'')) else { return text.to_owned() };
    format!("{} '…'{}", &text[..open], if close > open + 1 { &text[close + 1..] } else { "" })
}

//! Scripts: one command a line in redis-cli's quoting, `#` begins a comment.
//!
//! Words with an `@` before the command say how its replies are compared: `@unordered` (the elements of aggregates in any
//! order), `@pairs` (RESP2 arrays of pairs in any order), `@any` (only whether both are errors; for what is random),
//! `@near` (integers may differ by 1500: times to live), `@messages` (several messages to one client may come in any order:
//! patterns that match the same channel lie in a hash table with a seed of its own in every server process), `@ignore` (not at
//! all). Alone on a line: `@client N` goes on over connection N,
//! `@sleep MS` waits, `@repeat N command …` sends a command N times.

use super::recorded::{Exchange, Recording};
use super::resp::{Tree, shown};
use super::servers::{Ours, Real, Side, request};
use std::collections::BTreeSet;
use std::time::Duration;
use vitrine_core::resp::quoting::split_args;

/// How replies are compared.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Compare {
    /// Byte for byte.
    Exact,
    /// With the elements of aggregates sorted.
    Unordered,
    /// With the pairs of aggregates sorted.
    Pairs,
    /// Only whether both are errors.
    Any,
    /// Integers may differ a little.
    Near,
    /// Byte for byte, the messages to one connection in any order.
    Messages,
    /// Not at all.
    Ignore,
}

impl Compare {
    /// Whether two replies are the same.
    pub fn same(self, ours: &Tree, real: &Tree) -> bool {
        match self {
            Compare::Exact | Compare::Messages => ours == real,
            Compare::Unordered | Compare::Pairs => {
                let (mut ours, mut real) = (ours.clone(), real.clone());
                ours.sort(self == Compare::Pairs);
                real.sort(self == Compare::Pairs);
                ours == real
            }
            Compare::Any => ours.is_error() == real.is_error(),
            Compare::Near => ours.is_near(real, 1_500),
            Compare::Ignore => true,
        }
    }
}

/// What the engine is compared with.
pub enum Judge {
    /// redis-server, and what it says.
    Live(Real, Recording),
    /// What redis-server said when the script was recorded, and the step that the script is at.
    Recorded(Recording, Exchange),
}

impl Judge {
    /// A new step of the script begins.
    fn begin(&mut self, line: &str) {
        match self {
            Judge::Live(_, recording) => recording.begin(line),
            Judge::Recorded(recording, step) => *step = recording.next(line),
        }
    }

    fn send(&mut self, client: u32, bytes: &[u8]) {
        if let Judge::Live(real, _) = self {
            real.send(client, bytes);
        }
    }

    /// What a client has been answered since the last step, by the engine and by redis-server. `client` is the one that asked last.
    fn replies(
        &mut self,
        node: &mut Ours,
        (client, other): (u32, u32),
        compare: Compare,
    ) -> (Vec<Tree>, Vec<Tree>) {
        let mut ours = node.waiting(other);
        let (real, recording) = match self {
            Judge::Live(real, recording) => (real, recording),
            Judge::Recorded(_, step) => {
                let theirs = step.of(other);
                if ours.is_empty() && !theirs.is_empty() {
                    ours = wait_for_ours(node, other);
                }
                return (ours, theirs);
            }
        };
        let mut theirs = Vec::new();
        if ours.is_empty() && other == client {
            // We have nothing to say (a client waits): neither should the real server, unless the time that the client waits has passed.
            theirs.extend(real.reply(other, Duration::from_millis(20)));
            if !theirs.is_empty() {
                ours = wait_for_ours(node, other);
            }
        }
        while theirs.len() < ours.len() {
            let wait = Duration::from_millis(if compare == Compare::Ignore { 100 } else { 1_000 });
            let Some(tree) = real.reply(other, wait) else { break };
            theirs.push(tree);
        }
        if other == client || !ours.is_empty() {
            theirs.extend(real.waiting_now(other));
        }
        recording.note(other, &theirs);
        (ours, theirs)
    }

    /// What redis-server has said to a client and nobody has asked for.
    fn left_over(&mut self, client: u32) -> Vec<Tree> {
        match self {
            Judge::Live(real, recording) => {
                let rest = real.waiting(client);
                recording.note(client, &rest);
                rest
            }
            Judge::Recorded(_, step) => step.of(client),
        }
    }

    /// Begins anew: an empty keyspace, no connection.
    pub fn reset(&mut self) {
        if let Judge::Live(real, _) = self {
            real.reset();
        }
    }
}

/// Runs a script on both sides; the differences, as text.
pub fn run(ours: &mut Ours, judge: &mut Judge, name: &str, text: &str) -> Vec<String> {
    let mut differences = Vec::new();
    let mut clients = BTreeSet::from([1]);
    let mut client = 1;
    for (number, line) in text.lines().enumerate() {
        let place = format!("{name}:{}: {line}", number + 1);
        let mut line = line.trim();
        if line.is_empty() || line.starts_with('#') {
            continue;
        }
        judge.begin(line);
        let mut compare = Compare::Exact;
        let mut times = 1;
        while let Some(rest) = line.strip_prefix('@') {
            let (word, after) = rest.split_once(' ').unwrap_or((rest, ""));
            line = after.trim_start();
            match word {
                "unordered" => compare = Compare::Unordered,
                "pairs" => compare = Compare::Pairs,
                "any" => compare = Compare::Any,
                "near" => compare = Compare::Near,
                "messages" => compare = Compare::Messages,
                "ignore" => compare = Compare::Ignore,
                "client" => client = std::mem::take(&mut line).parse().expect("the number of a client"),
                "sleep" => {
                    let ms = std::mem::take(&mut line).parse().expect("milliseconds");
                    std::thread::sleep(Duration::from_millis(ms));
                    ours.wake();
                }
                "repeat" => {
                    let (count, command) = line.split_once(' ').expect("a count and a command");
                    (times, line) = (count.parse().expect("a count"), command);
                }
                _ => panic!("{place}: no such directive"),
            }
        }
        clients.insert(client);
        if !line.is_empty() {
            let args = split_args(line.as_bytes()).unwrap_or_else(|| panic!("{place}: unbalanced quotes"));
            let bytes = request(&args).repeat(times);
            ours.send(client, &bytes);
            judge.send(client, &bytes);
        }
        // The command's own replies first, so that the other connections' follow-ups have left the real server too.
        let order = std::iter::once(client).chain(clients.iter().copied().filter(|&other| other != client));
        for other in order.collect::<Vec<_>>() {
            compare_replies(ours, judge, &place, (client, other), compare, &mut differences);
        }
    }
    judge.begin("(what is left over)");
    for &other in &clients {
        let (ours, real) = (ours.waiting(other), judge.left_over(other));
        if ours != real {
            differences
                .push(format!("{name}: left over for client {other}\n  ours {ours:?}\n  real {real:?}"));
        }
    }
    differences
}

/// The engine's replies to a client that redis-server has answered already, since the time that it waits has passed. It passes on our side
/// as well, but each notices at the next tick of its own cron, of which there are ten a second.
fn wait_for_ours(node: &mut Ours, client: u32) -> Vec<Tree> {
    for _ in 0..120 {
        std::thread::sleep(Duration::from_millis(1));
        node.wake();
        let ours = node.waiting(client);
        if !ours.is_empty() {
            return ours;
        }
    }
    Vec::new()
}

fn compare_replies(
    node: &mut Ours,
    judge: &mut Judge,
    place: &str,
    (client, other): (u32, u32),
    compare: Compare,
    differences: &mut Vec<String>,
) {
    let (mut ours, mut theirs) = judge.replies(node, (client, other), compare);
    if compare == Compare::Messages {
        ours.sort_by_cached_key(Tree::to_string);
        theirs.sort_by_cached_key(Tree::to_string);
    }
    let same = ours.len() == theirs.len()
        && ours.iter().zip(&theirs).all(|(ours, theirs)| compare.same(ours, theirs));
    if !same && compare != Compare::Ignore {
        let list = |trees: &[Tree]| trees.iter().map(Tree::to_string).collect::<Vec<_>>().join(" | ");
        let who = if other == client { String::new() } else { format!(" (on client {other})") };
        differences.push(format!("{place}{who}\n  ours {}\n  real {}", list(&ours), list(&theirs)));
    }
}

/// A command as a script would have it.
pub fn line_of(args: &[Vec<u8>]) -> String {
    args.iter().map(|arg| format!("\"{}\"", shown(arg))).collect::<Vec<_>>().join(" ")
}

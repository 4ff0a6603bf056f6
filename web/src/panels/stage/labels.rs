//! What is written beside a node, and what a screen reader says of it.

use super::glyph::{self, Jury};
use super::nodes::Context;
use super::shown::{Detail, Shown};
use crate::panels::machine::words as machine;
use crate::shared::geometry::{Form, Size};
use vitrine_protocol::model::{ActiveFault, Cluster, LinkState, Node, NodeIndex, Process, TaskKind};
use vitrine_protocol::shared::words;

pub struct LabelLine {
    pub text: String,
    pub class: &'static str,
}

/// How long it is said that a command has held a node, in virtual microseconds.
const HOLD_SHOWN_US: u64 = 5_000_000;
/// A shorter hold is not worth a warning. CONFIG REWRITE takes about 2 ms on a healthy disk.
const HOLD_MIN_US: u64 = 10_000;

/// What SAVE and its like did to everybody else.
fn held(n: &Node, now_us: u64) -> Option<String> {
    let hold = n.hold.as_ref().filter(|_| n.process.is_up())?;
    match hold.took_us {
        None => Some(format!("{} blocks all", hold.command)),
        Some(took_us) if took_us >= HOLD_MIN_US && now_us.saturating_sub(hold.seen_us) < HOLD_SHOWN_US => {
            Some(format!("{} blocked {}", hold.command, words::latency(took_us)))
        }
        Some(_) => None,
    }
}

/// A fault that lasts on a node, and how many more there are.
fn attached(n: &Node, faults: &[&ActiveFault]) -> Option<String> {
    let fault = faults.first().filter(|_| n.process.is_up())?;
    let more = if faults.len() > 1 { format!(" +{}", faults.len() - 1) } else { String::new() };
    Some(format!("{}{more}", words::shortened(&fault.label, 18)))
}

/// What is wrong with a node, apart from its process.
pub fn wrong(c: &Cluster, index: usize, now_us: u64) -> Option<String> {
    let n = &c.nodes[index];
    if n.isolated {
        return Some("isolated".to_owned());
    }
    held(n, now_us).or_else(|| attached(n, &glyph::attached(c, index)))
}

/// How a process has ended that was neither killed by a fault nor lost power.
pub fn stopped(n: &Node) -> String {
    if let Some(status) = n.pod_status.as_ref().filter(|status| *status != "Running") {
        return status.clone();
    }
    if n.machine.is_some() { machine::stopped(n) } else { "shut down".to_owned() }
}

/// The labels for a node's machine, and whether each is an alert. Without a machine, its code is not loaded.
pub fn of_machine(n: &Node, now_us: u64) -> Vec<(bool, String)> {
    if n.machine.is_some() { machine::labels(n, now_us) } else { Vec::new() }
}

/// Whether a node with a vote has given it in the election that is going on.
fn voted(index: usize, c: &Cluster) -> Option<String> {
    let whom = c.voted(index as NodeIndex)?;
    Some(whom.map_or("has not voted".into(), |whom| format!("voted {whom}").trim_end().to_owned()))
}

/// At most three lines; the name, if its disc has no room for it: role and epoch, what is wrong with it, keys, offset or lag; states
/// come first.
pub fn lines(x: &Context, jury: &Jury) -> Vec<LabelLine> {
    let mut out = Vec::new();
    let (c, size, now_us) = (x.cluster, x.layout.size, x.now_us);
    let n = &c.nodes[x.index];
    let voted = voted(x.index, c).filter(|_| x.shown.has(Detail::Votes));
    let wrong = wrong(c, x.index, now_us);
    let mut say = |class: &'static str, text: String| out.push(LabelLine { text, class });
    let peers = jury.verdicts.len();
    let ago = words::duration((now_us.saturating_sub(n.process_since_us)) / 100_000 * 100_000);
    let since = |what: &str| match x.shown {
        Shown::ALL => format!("{what} {ago}{}", if size == Size::L { " ago" } else { "" }),
        _ => what.to_owned(),
    };
    let special = jury.agrees > 0
        || jury.is_suspect()
        || n.process != Process::Up
        || x.candidate().is_some()
        || wrong.is_some()
        || !n.troubles().is_empty()
        || n.task().is_some()
        || voted.is_some();
    if size != Size::L && !special {
        return out;
    }
    // A wall leaves the ring less room, and so do many nodes. The flat ring has little room left of its replicas.
    let seat = &x.layout.seats[x.index];
    let at_edge =
        x.layout.form == Form::Words && !seat.on_ring && seat.at.x < x.layout.centre.x - x.layout.ring;
    let (agree, suspect) =
        if c.groups.len() > 1 || size != Size::L || at_edge { ("", "") } else { (" agree", " suspect") };
    if jury.agrees > 0 {
        say("t--alert", format!("FAIL · {} of {peers}{agree}", jury.agrees));
    } else if jury.is_suspect() {
        say("t--alert", format!("PFAIL · {} of {peers}{suspect}", jury.suspects));
    }
    match n.process {
        Process::Crashed => say("", since("power lost")),
        Process::Killed => say("", since("killed")),
        Process::Stopped => say("", since(&stopped(n))),
        Process::Removed => say("", "removed, still listed".into()),
        Process::Paused => say("", since("paused")),
        Process::Loading => say("t--strong", with_progress("loading", n)),
        Process::Up => {}
    }
    let syncing =
        n.task().filter(|task| task.kind == TaskKind::Receive).map(|_| (false, with_progress("syncing", n)));
    for (is_alert, text) in syncing.into_iter().chain(of_machine(n, now_us)) {
        say(if is_alert { "t--alert" } else { "" }, text);
    }
    if x.disc_names[x.index] != n.name {
        say("t--strong", x.label_names[x.index].clone());
    }
    if !matches!(n.process, Process::Up | Process::Paused) {
        out.truncate(3);
        return out;
    }
    if let Some(v) = x.candidate() {
        say("t--strong", with_epoch("candidate", v.epoch, x));
        say("", format!("votes {} of {}", v.votes, v.needed));
        return out;
    }
    if let Some(voted) = voted {
        say("t--strong", voted);
    }
    out.extend(role(x));
    out.extend(wrong.map(|text| LabelLine { text, class: "t--alert" }));
    out.extend(data(x));
    out.truncate(3);
    out
}

fn with_epoch(what: &str, epoch: u64, x: &Context) -> String {
    if x.shown.has(Detail::Epochs)
        && !x.cluster.is_outside()
        && !x.cluster.is_with_sentinels(&x.cluster.nodes[x.index])
    {
        // A partition narrows the ring's room. A master is still recognizable by its filled circle.
        let is_narrow = x.layout.wall_x.is_some() && x.layout.seats[x.index].on_ring;
        if is_narrow && what == "master" {
            format!("epoch {epoch}")
        } else {
            format!("{what} · epoch {epoch}")
        }
    } else {
        what.to_owned()
    }
}

/// What a node is. A master says so only together with its epoch: its full disc on the ring shows it.
fn role(x: &Context) -> Option<LabelLine> {
    let n = &x.cluster.nodes[x.index];
    let (class, text) = match n.replica_of.and_then(|master| x.label_names.get(usize::from(master))) {
        _ if n.master && !x.shown.has(Detail::Epochs) => return None,
        _ if n.master => ("t--strong", with_epoch("master", n.epoch_config, x)),
        Some(master) => {
            (if x.shown == Shown::ALL { "t--strong" } else { "" }, format!("replica of {master}"))
        }
        None if n.watch.is_some() => ("t--strong", format!("Sentinel of {}", n.watch.as_ref()?.master_name)),
        None => ("t--strong", n.role().to_owned()),
    };
    Some(LabelLine { text, class })
}

/// What a master has, or how well a replica follows.
fn data(x: &Context) -> Vec<LabelLine> {
    let n = &x.cluster.nodes[x.index];
    let line = |detail, text| x.shown.has(detail).then_some(LabelLine { text, class: "" });
    if n.master {
        let offset = format!("offset {}", words::figure(n.is_modeled(), n.offset.max(0) as u64));
        return line(Detail::Counts, keys(n)).into_iter().chain(line(Detail::Offsets, offset)).collect();
    }
    // Without these words, the line to its master still shows the state of the link.
    let link = match n.link {
        _ if !n.program.holds_data() => None,
        LinkState::Syncing if n.task().is_some() => None,
        LinkState::Syncing => line(Detail::Offsets, with_progress("syncing", n)),
        LinkState::Online => {
            n.lag_bytes.and_then(|lag| line(Detail::Offsets, format!("lag {}", n.marked(words::bytes(lag)))))
        }
        _ => line(Detail::Offsets, "link down".into()).map(|line| LabelLine { class: "t--alert", ..line }),
    };
    link.into_iter().collect()
}

/// The one word that a compact form has room for.
pub fn caption(x: &Context) -> Option<String> {
    let n = &x.cluster.nodes[x.index];
    match (n.process, x.candidate()) {
        _ if !n.troubles().is_empty() || n.task().is_some() => machine::caption(n),
        (Process::Crashed | Process::Killed | Process::Stopped, _) => Some("down".into()),
        (Process::Paused, _) => Some("paused".into()),
        (_, Some(v)) => Some(format!("{} of {}", v.votes, v.needed)),
        _ => n.is_replica().then(|| "replica".into()),
    }
}

/// `loading 62%`, or without the number while the length is not known.
pub fn with_progress(what: &str, n: &Node) -> String {
    n.progress_percent.map_or_else(|| what.to_owned(), |p| format!("{what} {p}%"))
}

fn keys(n: &Node) -> String {
    n.key_count().replace(' ', "\u{a0}")
}

/// A node in one sentence.
pub fn spoken(index: usize, c: &Cluster, jury: &Jury, shown: Shown) -> String {
    let n = &c.nodes[index];
    let role = if let Some(watch) = &n.watch {
        format!("Sentinel, {}", super::sentinel::words::doing(watch))
    } else if !n.program.holds_data() {
        n.role().to_owned()
    } else if n.master {
        let epoch = if c.is_outside() || c.is_with_sentinels(n) || !shown.has(Detail::Epochs) {
            String::new()
        } else {
            format!(", epoch {}", n.epoch_config)
        };
        format!("master{epoch}, {}", keys(n))
    } else {
        let of =
            n.replica_of.and_then(|m| c.nodes.get(usize::from(m))).map_or("an unknown node", |m| &m.name);
        let lag = n
            .lag_bytes
            .filter(|_| shown.has(Detail::Offsets))
            .map_or(String::new(), |l| format!(", lag {}", n.marked(words::amount(l, "byte", "bytes"))));
        format!("replica of {of}{lag}")
    };
    let state = match n.process {
        Process::Up => "",
        Process::Loading => ", loading its data",
        Process::Paused => ", paused",
        Process::Crashed => ", lost power",
        Process::Killed => ", killed",
        Process::Stopped => &format!(", {}", stopped(n)),
        Process::Removed => ", removed and still listed by others",
    };
    let opinion = match (jury.agrees, jury.suspects) {
        (0, 0) => String::new(),
        (0, s) => format!(", suspected by {s} of {}", jury.verdicts.len()),
        (f, _) => format!(", flagged FAIL by {f} of {}", jury.verdicts.len()),
    };
    let vote = n.candidate.map_or(String::new(), |v| {
        format!(", candidate with {} of {}", v.votes, words::amount(v.needed.into(), "vote", "votes"))
    });
    let given = voted(index, c).map_or(String::new(), |voted| format!(", {voted}"));
    let cut = if n.isolated { ", isolated" } else { "" };
    format!("{}, {role}{state}{opinion}{vote}{given}{cut}", n.name)
}

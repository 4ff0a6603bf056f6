//! A node, from the inside out: disc, disk ring, jury ring, badge, brackets, halo, moat. Every state has its own shape or
//! pattern; colour only repeats it.

use super::labels;
use super::nodes::Context;
use super::shown::Detail;
use crate::panels::machine;
use crate::shared::geometry::{Form, PlacedLabel, Point, Seat, Size, arc_path};
use vitrine_collections::OrderBy;
use vitrine_protocol::model::{ActiveFault, Belief, Cluster, LinkState, Node, NodeIndex, Process};
use vitrine_protocol::shared::words;
use yew::prelude::*;

/// How many peers suspect a node, how many agree that it failed, and how many have an opinion at all.
#[derive(Default)]
pub struct Jury {
    pub suspects: usize,
    pub agrees: usize,
    pub verdicts: Vec<Belief>,
    /// Whether all who suspect it are on the other side of a wall: then it is they who are in trouble.
    pub from_afar: bool,
}

impl Jury {
    /// Whether the badge and the label say that it is suspected.
    pub fn is_suspect(&self) -> bool {
        self.suspects > 0 && !self.from_afar
    }
}

pub fn jury(cluster: &Cluster, subject: usize) -> Jury {
    let verdicts: Vec<Belief> = cluster.beliefs.of(subject).map(|(_, belief)| belief).collect();
    let near = cluster.beliefs.of(subject).any(|(observer, belief)| {
        belief == Belief::Pfail && cluster.together(observer as NodeIndex, subject as NodeIndex)
    });
    Jury {
        from_afar: !near,
        suspects: verdicts.iter().filter(|&&b| b == Belief::Pfail).count(),
        agrees: verdicts.iter().filter(|&&b| b == Belief::Fail).count(),
        verdicts,
    }
}

pub fn state_class(n: &Node) -> &'static str {
    match n.process {
        Process::Crashed => "node--crashed",
        Process::Killed => "node--killed",
        Process::Stopped | Process::Removed => "node--stopped",
        Process::Paused => "node--paused",
        Process::Loading => "node--loading",
        Process::Up if n.link == LinkState::Syncing => "node--syncing",
        Process::Up => "node--ok",
    }
}

/// Four arcs around a point.
pub fn brackets(c: Point, r: f64) -> String {
    (0..4).map(|q| arc_path(c, r, f64::from(q) * 90.0 + 20.0, f64::from(q) * 90.0 + 70.0)).collect()
}

pub fn pie(c: Point, r: f64, share: f64) -> String {
    let (a, b) = (c.polar(r, 0.0), c.polar(r, share * 360.0));
    let large = u8::from(share > 0.5);
    format!("M{:.1} {:.1}L{:.1} {:.1}A{r} {r} 0 {large} 1 {:.1} {:.1}Z", c.x, c.y, a.x, a.y, b.x, b.y)
}

/// Shares of the append-only file: solid fsynced, bars written, warm dots buffered, clockwise from twelve.
pub fn disk_ring(n: &Node, seat: &Seat) -> Html {
    let d = n.disk;
    let total = d.synced + d.written + d.buffered;
    if total == 0 {
        return Html::default();
    }
    let r = seat.r + 6.0;
    // Whatever there is of a kind is seen: at least 8 degrees.
    let share = |bytes: u64| if bytes == 0 { 0.0 } else { (bytes as f64 / total as f64 * 360.0).max(8.0) };
    let (written, buffered) = (share(d.written), share(d.buffered));
    let synced = (360.0 - written - buffered).max(0.0);
    if written == 0.0 && buffered == 0.0 {
        return html! { <circle class="disk disk--synced" cx={format!("{:.1}", seat.at.x)} cy={format!("{:.1}", seat.at.y)} r={r.to_string()} /> };
    }
    let arc = |from: f64, len: f64, class: &'static str| {
        if len < 2.0 {
            return Html::default();
        }
        html! { <path class={classes!("disk", class)} d={arc_path(seat.at, r, from, from + len - 2.0)} /> }
    };
    html! { <>
        { arc(0.0, synced, "disk--synced") }
        { arc(synced, written, "disk--written") }
        { arc(synced + written, buffered, "disk--buffered") }
    </> }
}

/// One tick per peer: solid FAIL, hatched PFAIL, faint the rest.
pub fn jury_ring(jury: &Jury, seat: &Seat) -> Html {
    let n = jury.verdicts.len().max(1) as f64;
    let mut sorted = jury.verdicts.clone();
    sorted.order_by_key(|b| match b {
        Belief::Fail => 0,
        Belief::Pfail => 1,
        _ => 2,
    });
    let step = 360.0 / n;
    let gap = 3.0f64.min(step / 4.0);
    let settled = jury.agrees > 0 && jury.suspects == 0;
    html! {
        { for sorted.iter().enumerate().map(|(i, b)| {
            let class = match b { Belief::Fail => "jury--fail", Belief::Pfail => "jury--pfail", _ => "jury--none" };
            let flash = (*b == Belief::Fail && settled).then_some("jury--new");
            html! { <path class={classes!("jury", class, flash)}
                d={arc_path(seat.at, seat.r + 12.0, i as f64 * step + gap, (i + 1) as f64 * step - gap)} /> }
        }) }
    }
}

/// The faults that last on a node.
pub fn attached(cluster: &Cluster, index: usize) -> Vec<&ActiveFault> {
    cluster.faults.iter().filter(|f| f.nodes == [index as NodeIndex]).collect()
}

pub fn badge(n: &Node, jury: &Jury, seat: &Seat, fault: Option<&str>) -> Html {
    let (class, icon) = match n.process {
        _ if !n.troubles().is_empty() && (jury.agrees == 0 || !n.process.is_up()) => (
            if n.process.is_up() { "badge--fault" } else { "badge--fail" },
            machine::words::icon(n.troubles()[0]),
        ),
        Process::Crashed => ("badge--fail", "i-bolt"),
        Process::Killed => ("", "i-kill"),
        Process::Stopped | Process::Removed => ("", "i-power"),
        Process::Paused => ("", "i-pause"),
        Process::Loading => ("", "i-load"),
        Process::Up if jury.agrees > 0 => ("badge--fail", "i-x"),
        Process::Up if n.isolated => ("", "i-isolate"),
        Process::Up if jury.is_suspect() => ("badge--fault", "i-q"),
        Process::Up if n.link == LinkState::Syncing => ("", "i-sync"),
        Process::Up => match fault {
            Some(icon) => ("badge--fault", icon),
            None => return Html::default(),
        },
    };
    let out =
        (seat.r + if jury.suspects + jury.agrees > 0 { 10.0 } else { 5.0 }) * std::f64::consts::FRAC_1_SQRT_2;
    html! {
        <g class={classes!("badge", class)} transform={format!("translate({:.1} {:.1})", seat.at.x + out, seat.at.y - out)}>
            <circle r="9" /><use href={format!("#{icon}")} x="-6" y="-6" width="12" height="12" /></g>
    }
}

/// The lines beside a node, clear of the labels that are `placed`. It adds itself to them.
pub fn label(lines: &[labels::LabelLine], x: &Context, jury: bool, placed: &mut Vec<PlacedLabel>) -> Html {
    if lines.is_empty() {
        return Html::default();
    }
    let letters = lines.iter().map(|line| line.text.chars().count()).max().unwrap_or(0);
    let (spot, room) =
        x.layout.label(x.index, (lines.len(), letters), jury || x.candidate().is_some(), x.cards, placed);
    placed.push(PlacedLabel { spot, lines: room, letters });
    let lines = &lines[..room];
    let ballots = x.candidate().filter(|c| (1..=12).contains(&c.needed));
    let below = spot.y + crate::shared::geometry::LINE * (lines.len() as f64 - 1.0) + 8.0;
    html! {
        <g class="lbl">
        { for lines.iter().enumerate().map(|(i, line)| html! {
            <text class={classes!("t", line.class)} x={format!("{:.1}", spot.x)} text-anchor={spot.anchor}
                y={format!("{:.1}", spot.y + crate::shared::geometry::LINE * i as f64)}>{ &line.text }</text>
        }) }
        if let Some(c) = ballots {
            <g class="ballots" transform={format!("translate({:.1} {below:.1})", match spot.anchor {
                "start" => spot.x,
                "end" => spot.x - f64::from(c.needed) * 16.0,
                _ => spot.x - f64::from(c.needed) * 8.0,
            })}>
                { for (0..c.needed).map(|i| html! { <>
                    <rect class={if i < c.votes { "bal bal--yes" } else { "bal" }} x={(i * 16).to_string()} width="11" height="11" />
                    if i < c.votes { <path class="bal__tick" d={format!("M{} 5.5l2 2.2 3.8-4.4", i * 16 + 3)} /> }
                </> }) }
                if x.shown.has(Detail::Offsets) { <text class="t t--dim" x={(c.needed * 16 + 2).to_string()} y="9.5">{ format!("rank {}", c.rank) }</text> }
            </g>
        }
        </g>
    }
}

/// The one word beside a node in a compact form. In the row, a tag takes its place.
pub fn caption(x: &Context) -> Html {
    let room = x.layout.size == Size::L && !(x.layout.form == Form::Row && x.tag().is_some());
    let Some((text, spot)) = labels::caption(x).zip(x.layout.caption(x.index)).filter(|_| room) else {
        return Html::default();
    };
    html! { <text class="t caption" x={format!("{:.1}", spot.x)} y={format!("{:.1}", spot.y)} text-anchor={spot.anchor}>{ text }</text> }
}

/// The number of a node's version, opposite its badge: `7.2`, `9.1`.
pub fn version_tag(n: &Node, seat: &Seat) -> Html {
    let name = n.version.to_string();
    let at = seat.at.polar(seat.r + 5.0, 315.0);
    html! {
        <g class="vtag" transform={format!("translate({:.1} {:.1})", at.x, at.y)}><title>{ &name }</title>
            <rect x="-13" y="-7.5" width="26" height="15" rx="2" /><text y="4">{ name.rsplit(' ').next().unwrap_or_default() }</text></g>
    }
}

/// The tag of the last key, on the lower rim of a disc. It is struck out if the key went with the node's memory.
pub fn tag(x: &Context) -> Html {
    let Some((name, held)) = x.tag() else { return Html::default() };
    let seat = &x.layout.seats[x.index];
    let (room, letter) = match (x.layout.form, x.layout.size) {
        (Form::Small, Size::L) => (6, 7.8),
        (Form::Small, _) => (5, 7.8),
        (Form::Words, Size::L) if x.layout.large => (6, 6.7),
        (Form::Full | Form::Words, Size::L) => (8, 6.7),
        _ => (5, 6.7),
    };
    let text = words::shortened(name, room);
    let width = text.chars().count() as f64 * letter + 9.0;
    html! {
        <g class={classes!("keytag", (!held).then_some("keytag--gone"))} aria-hidden="true"
            transform={format!("translate({:.1} {:.1})", seat.tag().x, seat.tag().y)}>
            <rect x={format!("{:.1}", -width / 2.0)} width={format!("{width:.1}")} height="17" rx="2" /><text y="12.5">{ text }</text></g>
    }
}

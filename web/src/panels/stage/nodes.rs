//! The nodes of the ring as buttons: what a click and keys do, and the way from one to the next.

use super::sentinel::eye;
use super::shown::{Detail, Shown};
use super::{glyph, labels, large, links};
use crate::browser::focus::focus;
use crate::panels::faults::menu;
use crate::panels::machine::gauge;
use crate::shared::geometry::{Form, Layout, PlacedLabel, Seat, Size};
use crate::shared::short_names;
use crate::shared::snapshot::Shared;
use crate::state::act::Act;
use crate::state::armed::Armed;
use crate::state::overlays::MenuTarget;
use crate::widgets::markup::shard_class;
use vitrine_collections::OrderBy;
use vitrine_protocol::model::{Candidate, Cluster, NodeIndex, Process};
use vitrine_protocol::questions::stage::KeyPlaces;
use yew::prelude::*;

/// What a node is drawn from.
pub struct Context<'a> {
    pub cluster: &'a Cluster,
    pub layout: &'a Layout,
    pub index: usize,
    pub now_us: u64,
    pub selected: bool,
    /// It holds the writes that are looked at.
    pub lit: bool,
    pub armed: Option<&'a Armed>,
    /// How many clients have a card on the stage.
    pub cards: usize,
    /// Whether it is a Sentinel in a scene. On the ring, a Sentinel is a disc.
    pub is_eye: bool,
    /// Whether the nodes run different versions.
    pub is_mixed: bool,
    pub shown: Shown,
    pub last_key: Option<&'a KeyPlaces>,
    /// The names of all nodes as they fit into a disc, and into a label.
    pub disc_names: &'a [String],
    pub label_names: &'a [String],
    pub act: &'a Callback<Act>,
}

impl Context<'_> {
    /// The election that it stands in, if votes are shown.
    pub fn candidate(&self) -> Option<Candidate> {
        self.cluster.nodes[self.index].candidate.filter(|_| self.shown.has(Detail::Votes))
    }

    /// The key whose tag hangs on it, and whether it still has that key.
    pub fn tag(&self) -> Option<(&str, bool)> {
        let (key, node) = (self.last_key?, self.index as NodeIndex);
        let held = key.held.contains(&node);
        (held || key.gone.contains(&node)).then_some((&key.name, held))
    }
}

#[derive(PartialEq, Properties)]
pub struct Props {
    pub cluster: Shared<Cluster>,
    pub layout: Shared<Layout>,
    /// Virtual time in tenths of a second.
    pub tenths: u64,
    pub selected: Option<NodeIndex>,
    pub lit: Shared<Vec<NodeIndex>>,
    pub armed: Option<Armed>,
    /// How many clients have a card on the stage.
    pub cards: usize,
    pub shown: Shown,
    pub last_key: Option<KeyPlaces>,
    /// Whether words stand beside the nodes. A scene writes its own.
    #[prop_or(true)]
    pub labelled: bool,
    pub act: Callback<Act>,
}

#[component]
pub fn Nodes(props: &Props) -> Html {
    let disc_names = short_names::of_nodes(&props.cluster, if props.layout.size == Size::L { 4 } else { 3 });
    let label_names = short_names::of_nodes(&props.cluster, 18);
    let is_mixed = props.cluster.versions().len() > 1;
    let context = |i: usize| Context {
        cluster: &props.cluster,
        layout: &props.layout,
        index: i,
        now_us: props.tenths * 100_000,
        selected: props.selected == Some(i as NodeIndex),
        lit: props.lit.contains(&(i as NodeIndex)),
        armed: props.armed.as_ref(),
        cards: props.cards,
        is_eye: !props.labelled && props.cluster.nodes[i].is_sentinel(),
        is_mixed,
        shown: props.shown,
        last_key: props.last_key.as_ref(),
        disc_names: &disc_names,
        label_names: &label_names,
        act: &props.act,
    };
    let all = || (0..props.cluster.nodes.len()).filter(|&i| props.layout.seats[i].is_taken()).map(context);
    let is_large = props.labelled && props.layout.large && !props.layout.form.is_compact();
    // Replicas stand outside, so their labels choose first.
    let mut order: Vec<Context> = all().collect();
    order.order_by_key(|x| props.layout.seats[x.index].on_ring);
    let tags = if props.labelled { links::tag_areas(&props.cluster, &props.layout) } else { Vec::new() };
    let mut placed: Vec<PlacedLabel> = tags.iter().map(|area| area.as_label()).collect();
    let mut drawn: Vec<(usize, Html)> =
        order.into_iter().map(|x| (x.index, node(x, props.labelled && !is_large, &mut placed))).collect();
    drawn.order_by_key(|(index, _)| *index);
    html! { <>
        { for drawn.into_iter().map(|(_, node)| node) }
        if is_large { { large::view(&all().collect::<Vec<_>>()) } }
    </> }
}

fn node(x: Context, labelled: bool, placed: &mut Vec<PlacedLabel>) -> Html {
    let (n, seat) = (&x.cluster.nodes[x.index], &x.layout.seats[x.index]);
    let jury =
        if x.shown.has(Detail::Votes) { glyph::jury(x.cluster, x.index) } else { glyph::Jury::default() };
    let asked = jury.suspects + jury.agrees > 0;
    let faults = glyph::attached(x.cluster, x.index);
    let words = match (labelled, x.layout.form.is_compact()) {
        (false, _) => Html::default(),
        (true, true) => glyph::caption(&x),
        (true, false) => {
            let mut lines = labels::lines(&x, &jury);
            lines.truncate(x.layout.lines_max(x.index));
            glyph::label(&lines, &x, asked, placed)
        }
    };
    let off = x.armed.is_some_and(|a| !a.row.fits_node(x.cluster, x.index));
    let class = classes!(
        "node",
        if n.master { "node--master" } else { "node--replica" },
        glyph::state_class(n),
        (x.layout.size != Size::L).then_some("node--m"),
        off.then_some("node--off"),
        shard_class(n.hue())
    );
    let index = x.index as NodeIndex;
    let click = x.act.reform(move |_: MouseEvent| Act::Node(index));
    let open = menu::by_pointer(x.act, MenuTarget::Node(index));
    let key = keys(&x, index);
    let fault = faults.first();
    let mut spoken = labels::spoken(x.index, x.cluster, &jury, x.shown);
    if let Some(fault) = fault.filter(|_| n.process.is_up()) {
        spoken = format!("{spoken}; {}", fault.text);
    }
    for (_, text) in labels::of_machine(n, x.now_us).into_iter().filter(|&(is_alert, _)| is_alert) {
        spoken = format!("{spoken}; {text}");
    }
    if x.is_mixed {
        spoken = format!("{spoken}; {}", n.version);
    }
    if let Some((key, true)) = x.tag() {
        spoken = format!("{spoken}; has {key}");
    }
    let name = &x.disc_names[x.index];
    // What is read on the stage stands beside the button, not in it: its name says the same in a sentence.
    html! {
        <g {class} data-node={x.index.to_string()} onclick={click} oncontextmenu={open}>
            <g class="node__b" tabindex="0" role="button" data-node={x.index.to_string()} onkeydown={key} aria-label={spoken}
                aria-haspopup={has_menu(&x).then_some("menu")} aria-pressed={(x.selected || is_picked(&x)).to_string()} id={format!("node-{}", n.name)}>
                { disc(&x, &jury, fault.map(|f| f.icon.as_str())) }
            </g>
            if x.is_eye {
                { eye::name(x.cluster, x.index, seat, x.disc_names) }
            } else if x.layout.size != Size::S {
                <text class={classes!("name", (name.chars().count() > 3).then_some("name--long"))} x={format!("{:.1}", seat.at.x)}
                    y={format!("{:.1}", seat.at.y + if seat.on_ring { 5.0 } else { 4.5 })}>{ name }</text>
            }
            { words }
            { glyph::tag(&x) }
            if x.is_mixed && x.layout.size != Size::S { { glyph::version_tag(n, seat) } }
        </g>
    }
}

/// Whether it is chosen for the fault on the card Break.
fn is_picked(x: &Context) -> bool {
    x.armed.is_some_and(|armed| armed.targets().contains(&(x.index as NodeIndex)))
}

/// Whether Enter opens its menu. Otherwise Enter presses it, as the space bar does.
fn has_menu(x: &Context) -> bool {
    x.armed.is_none() && x.shown.has(Detail::Faults)
}

/// A disc with its rings and its badge. `fault` is the icon of a fault that lasts on it.
fn disc(x: &Context, jury: &glyph::Jury, fault: Option<&str>) -> Html {
    let (n, seat) = (&x.cluster.nodes[x.index], &x.layout.seats[x.index]);
    let asked = jury.suspects + jury.agrees > 0;
    let disks = x.shown.has(Detail::Disks) && x.layout.form != Form::Row && !n.is_sentinel();
    // Without the ring of the disk, the other rings close in.
    let rim = Seat { r: seat.r - if disks || x.is_eye { 0.0 } else { 6.0 }, ..*seat };
    let circle = |class: &'static str, r: f64| {
        html! { <circle {class} cx={format!("{:.1}", seat.at.x)} cy={format!("{:.1}", seat.at.y)} r={format!("{r:.1}")} /> }
    };
    html! { <>
        { circle("focus", x.layout.reach(x.index)) }
        if x.selected || is_picked(x) { <path class="reticle" d={glyph::brackets(seat.at, rim.r + if asked { 18.0 } else { 12.0 })} /> }
        if x.lit { { circle("target", rim.r + 12.0) } }
        if n.isolated { { circle("moat", rim.r + 16.0) } }
        if x.candidate().is_some() { { circle("halo", rim.r + 13.0) } }
        if disks {
            { circle("disk-track", seat.r + 6.0) }
            if n.process.is_up() || n.process == Process::Paused { { glyph::disk_ring(n, seat) } }
        }
        if x.is_eye { { eye::view(x.cluster, x.index, seat) } } else { { circle("body", seat.r) } }
        if let Some(percent) = n.progress_percent.filter(|_| n.process.is_up()) {
            <path class="prog" d={glyph::pie(seat.at, seat.r - 2.0, f64::from(percent.clamp(1, 99)) / 100.0)} />
        }
        if let Some(memory) = n.limited_memory().filter(|_| x.layout.size != Size::S) { { gauge::on_disc(&memory, seat) } }
        if asked { { glyph::jury_ring(jury, &rim) } }
        { glyph::badge(n, jury, &rim, fault) }
    </> }
}

fn keys(x: &Context, index: NodeIndex) -> Callback<KeyboardEvent> {
    let act = x.act.clone();
    let has_menu = has_menu(x);
    // Arrows walk the ring by angle, masters and replicas apart; Shift with an arrow goes between the two.
    let seated = || (0..x.layout.seats.len()).filter(|&i| x.layout.seats[i].is_taken());
    let angle = |i: usize| x.layout.seats[i].angle.rem_euclid(360.0);
    let mut same: Vec<usize> =
        seated().filter(|&i| x.layout.seats[i].on_ring == x.layout.seats[x.index].on_ring).collect();
    same.order_by(|&a, &b| angle(a).total_cmp(&angle(b)));
    let here = same.iter().position(|&i| i == x.index).unwrap_or(0);
    let next = same[(here + 1) % same.len()];
    let before = same[(here + same.len() - 1) % same.len()];
    let across = seated()
        .filter(|&i| x.layout.seats[i].on_ring != x.layout.seats[x.index].on_ring)
        .min_by(|&a, &b| {
            let far = |i: usize| x.layout.seats[i].at.distance(x.layout.seats[x.index].at);
            far(a).total_cmp(&far(b))
        })
        .unwrap_or(x.index);
    let name = |i: usize| x.cluster.nodes[i].name.clone();
    let (next, before, across) = (name(next), name(before), name(across));
    Callback::from(move |e: KeyboardEvent| {
        let to = match e.key().as_str() {
            "Enter" if has_menu => {
                e.prevent_default();
                let (x, y) = menu::beside(e.target());
                act.emit(Act::Menu(MenuTarget::Node(index), x, y));
                return;
            }
            "Enter" | " " => {
                e.prevent_default();
                e.stop_propagation();
                act.emit(Act::Node(index));
                return;
            }
            "ArrowRight" | "ArrowDown" | "ArrowLeft" | "ArrowUp" if e.shift_key() => &across,
            "ArrowRight" | "ArrowDown" => &next,
            "ArrowLeft" | "ArrowUp" => &before,
            _ => return,
        };
        e.prevent_default();
        focus(&format!("node-{to}"));
    })
}

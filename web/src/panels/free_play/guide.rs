//! The card beside the stage in free play. It says what this is, and its foot offers first moves one after the other, each of which runs
//! for real. Its checks are bound to the state of the cluster.

use crate::panels::lesson::view::ticked;
use crate::shared::snapshot::Shared;
use crate::state::act::Act;
use crate::state::audit::AuditAct;
use crate::state::guide::Move;
use crate::state::overlays::Sheet;
use crate::state::tools::Tool;
use crate::state::view_options::Panel;
use crate::widgets::card::{Card, NEXT, large_button};
use crate::widgets::markup::icon;
use vitrine_core::store::slot::key_slot;
use vitrine_protocol::faults::name_in_line;
use vitrine_protocol::model::{Cluster, LinkState, Node, NodeIndex, Phase, Process, SLOTS, Watchers};
use vitrine_protocol::shared::commands::prefixed;
use yew::prelude::*;

#[derive(PartialEq, Properties)]
pub struct Props {
    pub cluster: Shared<Cluster>,
    pub phase: Phase,
    /// Whether time goes on.
    pub moves: bool,
    /// Whether the visitor has typed anything yet.
    pub typed: bool,
    /// The first line of the reply that the cluster's terminal ends with, if it ends with one.
    pub reply: Option<String>,
    /// The moves that were made in this world.
    pub made: Vec<Move>,
    /// Whether all panels are shown. The guide then has the way back to the default layout.
    pub all_panels: bool,
    pub act: Callback<Act>,
}

/// The master that has the key `color`, or any other that runs.
fn master_of_color(c: &Cluster) -> Option<&Node> {
    let slot = key_slot(b"color");
    let owner = c.claims.iter().find(|claim| claim.accepted && (claim.start..=claim.end).contains(&slot));
    let owner = owner.and_then(|claim| c.nodes.get(usize::from(claim.node)));
    let runs = |node: &&Node| node.master && node.process == Process::Up;
    owner.filter(runs).or_else(|| c.nodes.iter().find(runs))
}

/// What fits the cluster as it is, after the moves that were `made`.
fn next_move(props: &Props, made: &[Move]) -> Move {
    let c = &props.cluster;
    if !props.moves {
        return Move::Play;
    }
    if props.phase != Phase::Live || c.nodes.is_empty() {
        return Move::Starting;
    }
    let wrote = made.contains(&Move::Write) || (props.typed && c.nodes.iter().any(|node| node.keys > 0));
    let unread = made.contains(&Move::Write) && !made.contains(&Move::Read);
    let named =
        Watchers::of(c).and_then(|all| all.first.1.master).map(|master| &c.nodes[usize::from(master)]);
    let serves = match named.filter(|_| c.is_outside()) {
        Some(master) => master.process == Process::Up,
        None => !c.is_outside() && c.ok && c.slots_served() == SLOTS,
    };
    // Without a fault, the kubelet starts a pod's server.
    let has_fault = |index: usize| c.faults.iter().any(|fault| fault.nodes.contains(&(index as NodeIndex)));
    let needs_help =
        |(index, node): &(usize, &Node)| !node.process.is_up() && (!node.is_in_pod() || has_fault(*index));
    if let Some((index, down)) = c.present().find(needs_help) {
        let index = index as NodeIndex;
        let verb = if down.process == Process::Paused { "resume" } else { "start" };
        let line = format!("{verb} {}", name_in_line(&down.name));
        let has_replica = c.nodes.iter().any(|node| node.replica_of == Some(index) && node.process.is_up());
        return match () {
            () if has_replica && !serves && (!c.is_outside() || named.is_some()) => Move::Watch(line),
            () if serves && unread => Move::Read,
            () => Move::Mend(line),
        };
    }
    let crashed = made.iter().any(|made| matches!(made, Move::Crash(_)));
    match master_of_color(c) {
        _ if !wrote => Move::Write,
        Some(master) if !crashed => Move::Crash(format!("crash {}", name_in_line(&master.name))),
        _ if unread => Move::Read,
        _ if !made.contains(&Move::Check) => Move::Check,
        _ => Move::Lessons,
    }
}

/// The buttons for a move. `note` learns that it was made.
fn buttons(props: &Props, next: &Move, note: &Callback<()>) -> Html {
    let act = &props.act;
    let run = |says: &'static str, line: &str, for_redis: bool| {
        let shown = if for_redis { line.to_owned() } else { prefixed(line) };
        let label = html! { <span><small>{ says }</small><code>{ shown }</code></span> };
        let (act, note, line) = (act.clone(), note.clone(), line.to_owned());
        large_button(
            label,
            Callback::from(move |_| {
                act.emit(if for_redis { Act::Type(0, line.clone()) } else { Act::Line(line.clone()) });
                // A phone stays with the guide, which shows the reply.
                act.emit(Act::Panel(Panel::Lesson));
                note.emit(());
            }),
        )
    };
    match next {
        Move::Play => large_button(
            html! { <>{ icon("i-play") }{ "Resume" }</> },
            act.reform(|_| Act::Line("play".into())),
        ),
        Move::Starting => html! { <div class="wait">{ "The servers are starting" }</div> },
        Move::Write => run("Write a key", "SET color blue", true),
        Move::Crash(line) => run("Cut power to a master", line, false),
        Move::Watch(line) => {
            let line = line.clone();
            html! { <>
                <div class="wait">{ "Will its replica take over?" }</div>
                <button class="do do--2" id={NEXT} title={prefixed(&line)} onclick={act.reform(move |_| Act::Line(line.clone()))}>{ "Undo" }</button>
            </> }
        }
        Move::Read => run("Read the key again", "GET color", true),
        Move::Mend(line) => run("Bring the server back up", line, false),
        Move::Check if props.cluster.is_outside() => run("Check replication", "INFO replication", true),
        Move::Check => run("Check the cluster", "CLUSTER INFO", true),
        Move::Lessons => {
            large_button("Choose a lesson".into(), act.reform(|_| Act::Dialog(Some(Sheet::Lessons))))
        }
    }
}

/// Whether every replica has its master. One whose master is silent says that its link is up until `repl-timeout` is over.
fn are_linked(c: &Cluster) -> bool {
    let answers = |master: NodeIndex| c.nodes[usize::from(master)].process.is_up();
    let is_linked = |n: &Node| n.link == LinkState::Online && n.replica_of.is_none_or(answers);
    c.present().map(|(_, node)| node).filter(|n| n.is_replica()).all(is_linked)
}

fn check(ok: bool, text: &str) -> Html {
    html! { <li class={ok.then_some("ok")}>{ ticked(ok, text) }</li> }
}

#[component]
pub fn Guide(props: &Props) -> Html {
    let (act, c) = (&props.act, &props.cluster);
    let next = next_move(props, &props.made);
    let made = next.clone();
    let note = act.reform(move |()| Act::Guided(made.clone()));
    let fewer = act.reform(|_: MouseEvent| Act::AllPanels(false));
    let head = html! {
        <div class="card__h"><span>{ "Free play" }</span>
            if props.all_panels { <button class="btn btn--sm" id="fewer-panels" onclick={fewer.clone()}>{ "Fewer panels" }</button> }
            <button class="ib ib--sm" aria-label="Hide the guide" title="Hide the guide" onclick={act.reform(|_| Act::Fold(true))}>{ icon("i-side") }</button></div>
    };
    let foot = html! { <>
        if let Some(reply) = &props.reply { <p class="foot__k guide__reply">{ "Reply: " }<code>{ reply }</code></p> }
        <div class="foot__r">{ buttons(props, &next, &note) }</div>
    </> };
    html! { <>
        <Card label="Guide" class="guide" meaning={format!("{next:?}")} {head} {foot}>
            <h2>{ if c.has_sentinels() { "Sentinels in a glass case" } else { "A cluster in a glass case" } }</h2>
            <p>{ "Each circle is a server running a Redis-compatible reimplementation in this tab" }{ if c.has_sentinels() { ", and each eye is a Sentinel" } else { "" } }
                { ". Write a key, cut power to a master, and watch its replica take over." }</p>
            <ul class="checks">
                if c.is_outside() {
                    { check(are_linked(c), "Every replica is connected to its master") }
                } else {
                    { check(c.slots_served() == SLOTS, "All 16,384 slots are served") }
                    { check(c.is_agreed(), "Every node knows which nodes are up") }
                }
                { check(props.typed, "You have sent a command") }
            </ul>
            <p>{ "Click a server to inspect it. To break it, right-click, long-press or press Enter." }</p>
            // The default layout has this button in its row of actions.
            if props.all_panels {
                <button class="btn" id="guide-audit" onclick={act.reform(|_| Act::Audit(AuditAct::Open))}>{ "What breaks this setup?" }</button>{ " " }
            }
            <button class="btn" id="guide-lessons" onclick={act.reform(|_| Act::Dialog(Some(Sheet::Lessons)))}>{ "Lessons" }</button>{ " " }
            <button class="btn" id="guide-code" title="Run your own JavaScript with a real client library"
                onclick={act.reform(|_| Act::Tool(Tool::Code, true))}>{ "Your code" }</button>{ " " }
            <button class="btn" id="guide-runbook" title="Run your commands on a copy of these servers, under load"
                onclick={act.reform(|_| Act::Dialog(Some(Sheet::Runbook)))}>{ "Check my runbook" }</button>
            if props.all_panels { { " " }<button class="btn guide__fewer" onclick={fewer}>{ "Fewer panels" }</button> }
            // Screen readers speak changes only of a region that was there before, and the foot is made anew.
            <p class="sr guide__reply" role="status">{ props.reply.clone() }</p>
        </Card>
        <aside class="guide-rail" aria-label="Collapsed guide">
            <button aria-label="Show the guide" onclick={act.reform(|_| Act::Fold(false))}>{ icon("i-side") }<span>{ "Free play" }</span></button>
        </aside>
    </> }
}

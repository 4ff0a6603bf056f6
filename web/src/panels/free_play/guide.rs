//! The card beside the stage in free play: it says what this is and offers first moves, each of which runs for real; its checks are
//! bound to the state of the cluster.

use crate::panels::faults::name_in_line;
use crate::panels::lesson::view::ticked;
use crate::protocol::model::{Cluster, LinkState, Node, Phase, Process, SLOTS};
use crate::shared::snapshot::Shared;
use crate::shell::ui::{Act, Sheet, icon};
use vitrine_core::store::slot::key_slot;
use yew::prelude::*;

#[derive(PartialEq, Properties)]
pub struct Props {
    pub cluster: Shared<Cluster>,
    pub phase: Phase,
    /// Whether the visitor has typed anything yet.
    pub typed: bool,
    pub act: Callback<Act>,
}

fn run(small: String, code: String, onclick: Callback<MouseEvent>) -> Html {
    html! {
        <button class="run" {onclick}><code><small>{ small }</small>{ code }</code>
            <span class="go">{ icon("i-play") }</span></button>
    }
}

fn check(ok: bool, text: &str) -> Html {
    html! {
        <li class={ok.then_some("ok")}>{ ticked(ok, text) }</li>
    }
}

/// The master that has the key `color`, or any other that runs.
fn master_of_color(c: &Cluster) -> Option<&Node> {
    let slot = key_slot(b"color");
    let owner = c.claims.iter().find(|claim| claim.accepted && (claim.start..=claim.end).contains(&slot));
    let owner = owner.and_then(|claim| c.nodes.get(usize::from(claim.node)));
    let runs = |node: &&Node| node.master && node.process == Process::Up;
    owner.filter(runs).or_else(|| c.nodes.iter().find(runs))
}

#[component]
pub fn Guide(props: &Props) -> Html {
    let act = &props.act;
    let c = &props.cluster;
    let down = c.nodes.iter().find(|n| !n.process.is_up());
    let fold = act.reform(|_| Act::Fold(true));
    let open = act.reform(|_| Act::Fold(false));
    let outside = c.is_outside();
    let ready = props.phase == Phase::Live && !c.nodes.is_empty();
    let type_line = |line: &'static str| act.reform(move |_: MouseEvent| Act::Type(0, line.to_owned()));
    html! {
        <aside class="lesson" aria-label="Guide">
            <div class="lesson__in">
                <div class="lesson__h"><span>{ "Free play" }</span>
                    <button class="ib ib--sm" aria-label="Hide the guide" title="Hide the guide" onclick={fold}>{ icon("i-side") }</button></div>
                <h2>{ "A cluster in a glass case" }</h2>
                <p>{ "Each disc is a Redis server that runs in this tab. Write a key, cut a master's power, and watch \
                      its replica take over." }</p>
                if ready {
                    { run("write a key".into(), "SET color blue".into(), type_line("SET color blue")) }
                    { match (down, master_of_color(c)) {
                        (Some(node), _) => {
                            let name = node.name.clone();
                            let verb = if node.process == Process::Paused { "resume" } else { "start" };
                            let line = format!("{verb} {}", name_in_line(&name));
                            run(format!("{verb} {name} again"), line.clone(), act.reform(move |_| Act::Line(line.clone())))
                        }
                        (None, Some(node)) => {
                            let name = node.name.clone();
                            let line = format!("crash {}", name_in_line(&name));
                            run("cut its master's power".into(), line.clone(), act.reform(move |_| Act::Line(line.clone())))
                        }
                        _ => Html::default(),
                    } }
                    { if down.is_some() {
                        run("read the key again".into(), "GET color".into(), type_line("GET color"))
                    } else if outside {
                        run("check replication".into(), "INFO replication".into(), type_line("INFO replication"))
                    } else {
                        run("check the cluster".into(), "CLUSTER INFO".into(), type_line("CLUSTER INFO"))
                    } }
                }
                <ul class="checks">
                    if outside {
                        { check(c.nodes.iter().all(|n| !n.is_replica() || n.link == LinkState::Online), "Every replica is linked to its master") }
                    } else {
                        { check(c.slots_served() == SLOTS, "All 16 384 slots are served") }
                        { check(c.is_agreed(), "Every node knows who is up and who is down") }
                    }
                    { check(props.typed, "You have sent a command") }
                </ul>
                <button class="btn btn--sm" id="guide-lessons" onclick={act.reform(|_| Act::Dialog(Some(Sheet::Lessons)))}>{ "Lessons" }</button>
                <p class="lesson__key">{ "Click a node to inspect it. Right-click it, hold it, or press Enter to break it." }</p>
            </div>
            <button class="lesson__rail" aria-label="Show the guide" onclick={open}>
                { icon("i-side") }<span class="vt">{ "Free play" }</span></button>
        </aside>
    }
}

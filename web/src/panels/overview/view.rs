//! The inspector's content while no node is selected: a table of shards, the slot map and a list of nodes.

use crate::panels::slots::view::{SlotMap, world};
use crate::panels::stage::zones;
use crate::shared::snapshot::Shared;
use crate::state::act::Act;
use crate::widgets::markup::shard_class;
use vitrine_collections::OrderBy;
use vitrine_protocol::model::claim_len;
use vitrine_protocol::model::{Cluster, NodeIndex, Process, SLOTS};
use vitrine_protocol::shared::words;
use yew::prelude::*;

/// The state of the clock, as the slot map needs it.
pub struct MapClock {
    pub playing: bool,
    pub beat: u64,
}

/// Renders the overview. It includes the slot map if `map` is given.
pub fn view(c: &Shared<Cluster>, map: Option<MapClock>, act: &Callback<Act>) -> Html {
    // The table has a row for each owner of slots. Without Redis Cluster (`outside`), it has one for each
    // master.
    let outside = c.is_outside();
    let mut owners: Vec<usize> = if outside {
        // Hide a replaced master only if it is down. While it runs, it still accepts writes.
        let is_history = |i: usize| c.named_instead_of(i).is_some() && !c.nodes[i].process.is_up();
        c.present().map(|(i, _)| i).filter(|&i| c.nodes[i].master && !is_history(i)).collect()
    } else {
        c.claims.iter().filter(|k| k.accepted).map(|k| usize::from(k.node)).collect()
    };
    owners.order_by_key(|&i| (c.nodes[i].shard, i));
    owners.dedup();

    let is_mixed = c.versions().len() > 1;
    let nodes = words::count(c.present().count(), "node", "nodes");

    html! {
        <>
        <div class="insp__h insp__h--plain"><div><h2>{ if outside { "The nodes" } else { "The cluster" } }</h2>
            <p>{ if outside { format!("{nodes} · no cluster") } else { format!("{nodes} · {} of {} slots served · epoch {}",
                words::thousands(c.slots_served().into()), words::thousands(SLOTS.into()), c.epoch) } }
                if !c.nodes.is_empty() { { format!(" · {}", c.version_phrase()) } }</p></div></div>
        <div class="pane">
            if c.nodes.is_empty() {
                <p class="empty">{ "The engine is starting. Nodes will appear here." }</p>
            } else {
            <table class="shards"><thead><tr><th>{ "Master" }</th><th>{ "Replicas" }</th>
                if !outside { <th>{ "Slots" }</th> }<th>{ "Keys" }</th>if !outside { <th>{ "Epoch" }</th> }</tr></thead>
            <tbody>{ for owners.iter().map(|&i| {
                let n = &c.nodes[i];
                let slots: u32 = c.claims.iter().filter(|k| k.accepted && usize::from(k.node) == i).map(claim_len).sum();
                let replicas: Vec<&str> = c.nodes.iter()
                    .filter(|r| r.replica_of == Some(i as NodeIndex)).map(|r| r.name.as_str()).collect();
                html! { <tr><td><span class={classes!("dot", shard_class(n.shard))}></span>
                        <button onclick={act.reform(move |_| Act::Select(Some(i as NodeIndex)))}>{ &n.name }</button>
                        if !n.process.is_up() && n.process != Process::Paused { <small class="al">{ " down" }</small> }</td>
                    <td>{ if replicas.is_empty() { "none".into() } else { replicas.join(" ") } }</td>
                    if !outside { <td>{ words::thousands(slots.into()) }</td> }<td>{ words::figure(n.is_modeled(), n.keys) }</td>
                    if !outside { <td>{ n.epoch_config }</td> }</tr> }
            }) }</tbody></table>
            if c.is_modeled() { <p class="note">{ "≈ marks a figure that is modeled from the declared size." }</p> }
            { for c.nodes.iter().enumerate().filter_map(|(i, n)| Some(html! {
                <p class="note">{ format!("The Sentinels consider {} the master, not {}.", c.named_instead_of(i)?, n.name) }</p>
            })) }
            if let Some((verdict, harm)) = zones::words::verdict(c) { <p class={classes!("note", harm.then_some("note--alert"))} id="zones-verdict">{ verdict }</p> }
            if owners.is_empty() { <p class="empty">{ "No slot has an owner yet." }</p> }
            if !outside {
                <div class="h3">{ "Slots by owner" }<button class="btn btn--sm" onclick={act.reform(|_: MouseEvent| Act::Slots(true))}>{ "Enlarge" }</button></div>
                if let Some(MapClock { playing, beat }) = map { <SlotMap key={world(c)} cluster={c.clone()} {playing} {beat} act={act.clone()} /> }
            }
            <div class="h3">{ "Nodes" }<span>{ "address, role in its own view" }</span></div>
            <div class="rows">{ for c.present().map(|(i, n)| html! { <>
                <span><button onclick={act.reform(move |_| Act::Select(Some(i as NodeIndex)))}>{ format!("{} {}", n.name, n.addr) }</button></span>
                <span>{ n.role() }if is_mixed { { format!(", {}", n.version) } }</span></> }) }</div>
            <p class="note">{ "Click a node to see its keys, its view of the other nodes, its replication, disk, configuration and log." }</p>
            }
        </div>
        </>
    }
}

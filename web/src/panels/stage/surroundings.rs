//! What the ring shows beside the cluster itself, as the worker answers it now and then: where the keys are, slots on their way, and
//! clients.

use super::Props;
use super::client_cards::{Client, places};
use super::clients::PlacedClients;
use super::ring::densities;
use super::shown::names;
use crate::shared::geometry::Layout;
use crate::shared::snapshot::Shared;
use crate::state::asking::{known, use_answer};
use std::rc::Rc;
use vitrine_protocol::questions::slots::MovingRange;
use vitrine_protocol::questions::stage::KeyPlaces;
use vitrine_protocol::questions::stage::{Around, Clients};
use yew::prelude::*;

#[derive(Clone, PartialEq)]
pub struct Surroundings {
    /// For each part of the slots, how full it is beside the fullest ([`densities`]).
    pub density: Rc<Vec<u8>>,
    pub moving: Rc<Vec<MovingRange>>,
    pub clients: PlacedClients,
    /// The clients that run, where no cards are drawn.
    pub unplaced: Vec<Client>,
    pub last_key: Option<KeyPlaces>,
}

/// Asks for them while the ring is shown.
#[hook]
pub fn use_surroundings(
    props: &Props,
    layout: &Shared<Layout>,
    ring: bool,
    with_clients: bool,
) -> Rc<Surroundings> {
    let told = use_answer(ring.then_some(Around), props.beat, &props.act);
    let lesson = props.lesson.as_ref().filter(|_| props.plain).map(|(text, _)| text.clone());
    use_memo(
        (told, props.cluster.clone(), layout.clone(), with_clients, lesson),
        |(told, cluster, layout, with_clients, lesson)| {
            let around = known(told);
            let clients = around.map_or(&[][..], |around| &around.clients);
            // A workload that only filled a lesson's world with keys gets no card.
            let matters = |told: &&Clients| {
                told.running || lesson.as_ref().is_none_or(|text| names(&text.lesson, &told.name))
            };
            let clients: Vec<Client> =
                clients.iter().filter(matters).map(|told| Client::new(told, cluster)).collect();
            let (clients, mut unplaced) =
                if *with_clients { (clients, Vec::new()) } else { (Vec::new(), clients) };
            unplaced.retain(|client| client.running);
            let cards = places(layout, &clients);
            let drawn = clients.into_iter().zip(cards).filter_map(|(client, card)| Some((client, card?)));
            Surroundings {
                density: Rc::new(around.map_or_else(Vec::new, |around| densities(&around.keys))),
                moving: Rc::new(around.map_or_else(Vec::new, |around| around.moving.clone())),
                last_key: around.and_then(|around| around.last_key.clone()),
                clients: Rc::new(drawn.collect()),
                unplaced,
            }
        },
    )
}

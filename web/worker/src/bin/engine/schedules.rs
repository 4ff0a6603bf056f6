//! [`vitrine_core::sim::testbed::schedules`] for JavaScript. The search that runs them is in web/package.

use crate::testbed::JsTestbed;
use serde::{Deserialize, Serialize};
use vitrine_core::sim::testbed::schedules::{
    Baseline, Generator, RequestSpan, Schedule, Topology, candidates,
};
use wasm_bindgen::prelude::*;

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct JsSearch {
    seed: u32,
    faults: Vec<String>,
    max_faults: u32,
    /// For each command, when it was sent and to which server.
    sent: Vec<Vec<(f64, String)>>,
    duration_ms: f64,
}

#[derive(Serialize)]
struct JsSchedule {
    seed: u32,
    faults: Vec<String>,
}

/// The schedules of one search.
#[wasm_bindgen]
pub struct Schedules {
    generator: Generator,
    /// The last schedule that was returned.
    last: Option<Schedule>,
    /// The smallest one that has failed, and those that were returned to shrink it.
    smallest: Option<Schedule>,
    tried: Vec<Schedule>,
}

#[wasm_bindgen]
impl Schedules {
    /// Returns the schedules for servers like these, or nothing if none of the faults applies to them.
    pub fn of(servers: &JsTestbed, search: JsValue) -> Result<Option<Schedules>, JsError> {
        let JsSearch { seed, mut faults, max_faults, sent, duration_ms } =
            serde_wasm_bindgen::from_value(search)?;
        let world = servers.testbed.world();
        let (topology, net) = (Topology::of(world), &world.setup().net);
        faults.retain(|kind| topology.allows(kind));
        if faults.is_empty() {
            return Ok(None);
        }
        let (micros, round_trip_us) = (|ms: f64| (ms * 1000.0) as u64, 2 * net.latency_us + net.jitter_us);
        let span = |(at_ms, server)| RequestSpan { us: micros(at_ms)..micros(at_ms) + round_trip_us, server };
        let requests = sent.into_iter().map(|group| group.into_iter().map(span).collect()).collect();
        let baseline = Baseline { topology, requests, duration_us: micros(duration_ms), is_concurrent: true };
        let generator = Generator::new(baseline, seed.into(), Some(&faults), max_faults)
            .map_err(|why| JsError::new(&why))?;
        Ok(Some(Schedules { generator, last: None, smallest: None, tried: Vec::new() }))
    }

    /// Returns a new schedule. Once one has failed, it returns smaller ones, and then nothing.
    pub fn draw(&mut self) -> Result<JsValue, JsError> {
        self.last = match &self.smallest {
            Some(failed) => candidates(failed).into_iter().find(|it| !self.tried.contains(it)),
            None => Some(self.generator.draw()),
        };
        self.tried.extend(self.last.clone().filter(|_| self.smallest.is_some()));
        let lines = |it: &Schedule| it.faults.iter().map(ToString::to_string).collect();
        let shown = self.last.as_ref().map(|it| JsSchedule { seed: it.seed as u32, faults: lines(it) });
        Ok(serde_wasm_bindgen::to_value(&shown)?)
    }

    /// The last schedule has failed. Only these of its faults were injected.
    pub fn failed(&mut self, injected: Vec<String>) {
        self.smallest = self.last.take();
        self.smallest
            .iter_mut()
            .for_each(|it| it.faults.retain(|fault| injected.contains(&fault.to_string())));
    }
}

//! What is drawn around the cells of the heat map, as paths: states, faults, walls and the selection.

use super::heat::Props;
use super::heat_layout::{Cell, doubted};
use crate::shared::geometry::main_group;
use std::fmt::Write;
use vitrine_protocol::model::{Belief, NodeIndex};

/// The cells around which something is drawn, by what it is.
#[derive(Default)]
pub struct Marks {
    pub failed: String,
    pub suspected: String,
    pub election: String,
    pub isolated: String,
    pub walled: String,
    pub faulty: String,
    pub lit: String,
    pub selected: String,
}

/// A cross within a cell.
pub fn cross(c: &Cell) -> String {
    let s = (c.w.min(c.h) * 0.6).min(9.0);
    let (x, y) = (c.x + (c.w - s) / 2.0, c.y + (c.h - s) / 2.0);
    format!("M{x:.1} {y:.1}l{s:.1} {s:.1}m0 -{s:.1}l-{s:.1} {s:.1}")
}

/// The outline of a cell, so much larger on each side.
pub fn outline(c: &Cell, by: f64) -> String {
    let (w, h) = (c.w + 2.0 * by, c.h + 2.0 * by);
    format!("M{:.1} {:.1}h{w:.1}v{h:.1}h-{w:.1}z", c.x - by, c.y - by)
}

/// A square within a cell.
pub fn square(c: &Cell) -> String {
    let s = (c.w.min(c.h) * 0.55).min(9.0);
    format!("M{:.1} {:.1}h{s:.1}v{s:.1}h-{s:.1}z", c.x + (c.w - s) / 2.0, c.y + (c.h - s) / 2.0)
}

/// Where the sign of a cell stands: on its upper right corner, because the name is in the middle.
fn badge(c: &Cell) -> Cell {
    let side = c.w.min(c.h).min(16.0);
    Cell { x: c.x + c.w - side * 0.75, y: c.y - side * 0.3, w: side, h: side, ..*c }
}

/// The corners around a cell.
fn corners(c: &Cell) -> String {
    let (a, b, x, y) = (c.x - 3.0, c.y - 3.0, c.x + c.w + 3.0, c.y + c.h + 3.0);
    format!(
        "M{a:.1} {:.1}v-5h5M{:.1} {b:.1}h5v5M{x:.1} {:.1}v5h-5M{:.1} {y:.1}h-5v-5",
        b + 5.0,
        x - 5.0,
        y - 5.0,
        a + 5.0
    )
}

/// The marks of all cells.
pub fn marks(props: &Props, cells: &[Cell]) -> Marks {
    let c = &props.cluster;
    let doubted = doubted(c);
    let mut out = Marks::default();
    for (i, cell) in cells.iter().enumerate() {
        let n = &c.nodes[i];
        match doubted[i] {
            Some(Belief::Fail) => out.failed += &cross(&badge(cell)),
            Some(_) => out.suspected += &outline(cell, -0.75),
            None => {}
        }
        if n.candidate.is_some() {
            out.election += &square(&badge(cell));
        }
        if n.isolated {
            out.isolated += &outline(cell, 2.5);
        }
    }
    let at = |i: &NodeIndex| cells.get(usize::from(*i));
    let main = main_group(c);
    let away = c.groups.iter().enumerate().filter(|&(group, _)| Some(group) != main);
    for cell in away.flat_map(|(_, members)| members).filter_map(at) {
        let _ =
            write!(out.walled, "M{:.1} {:.1}h{:.1}v3h-{:.1}z", cell.x, cell.y + cell.h - 3.0, cell.w, cell.w);
    }
    for cell in c.faults.iter().flat_map(|f| &f.nodes).filter_map(at) {
        let _ = write!(out.faulty, "M{:.1} {:.1}h4v4h-4z", cell.x, cell.y);
    }
    let picked = props.armed.iter().flat_map(|armed| armed.targets());
    for cell in props.lit.iter().chain(picked).filter_map(at) {
        out.lit += &outline(cell, 1.5);
    }
    out.selected = props.selected.as_ref().and_then(at).map(corners).unwrap_or_default();
    out
}

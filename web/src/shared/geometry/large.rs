//! Where large labels stand: on a projector and on paper.
//!
//! They are too large for the usual places, so each takes the first free place around its disc. A label that finds none loses lines, and
//! at last is left out. So no label lies on anything.

use super::labels::LabelSpot;
use super::{CARD_HEIGHT, Layout, Point, Seat, WALL_WIDTH};

/// How far apart the lines of a large label are, and how wide a letter is at most, in units of the stage. stage/large.css has the font.
pub const LARGE_LINE: f64 = 24.0;
const LETTER: f64 = 11.8;
/// From the top of a line to its base line.
const ASCENT: f64 = 19.0;
/// How far the rings and the badge reach around a disc.
const RINGS: f64 = 12.0;
/// What the dial and the last command take in the middle of the ring.
const MIDDLE: (f64, f64) = (260.0, 110.0);
/// The headline and the legend lie over the drawing above and below these.
const FREE_Y: (f64, f64) = (36.0, 556.0);

/// A part of the stage.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Area {
    pub left: f64,
    pub top: f64,
    pub width: f64,
    pub height: f64,
}

impl Area {
    pub fn around(middle: Point, width: f64, height: f64) -> Area {
        Area { left: middle.x - width / 2.0, top: middle.y - height / 2.0, width, height }
    }

    pub fn meets(&self, other: &Area) -> bool {
        self.left < other.left + other.width
            && other.left < self.left + self.width
            && self.top < other.top + other.height
            && other.top < self.top + self.height
    }

    pub fn distance(&self, to: Point) -> f64 {
        let near = Point {
            x: to.x.clamp(self.left, self.left + self.width),
            y: to.y.clamp(self.top, self.top + self.height),
        };
        near.distance(to)
    }

    fn farthest(&self, from: Point) -> f64 {
        let across = (from.x - self.left).max(self.left + self.width - from.x);
        across.hypot((from.y - self.top).max(self.top + self.height - from.y))
    }

    /// Where the text of this area stands: at the side of its disc.
    pub fn spot(&self, seat: &Seat) -> LabelSpot {
        let (x, anchor) = match seat.at.x {
            x if x <= self.left => (self.left, "start"),
            x if x >= self.left + self.width => (self.left + self.width, "end"),
            _ => (self.left + self.width / 2.0, "middle"),
        };
        LabelSpot { x, y: self.top + ASCENT, anchor }
    }
}

impl Layout {
    /// How far from the centre the numbers of slots stand.
    pub fn slot_numbers(&self) -> f64 {
        self.ring + self.band / 2.0 + if self.large && !self.form.is_compact() { 35.0 } else { 21.0 }
    }

    /// The wall with the words at its top, and the cards of so many clients.
    pub fn fixed_areas(&self, cards: usize) -> Vec<Area> {
        let card = |&(at, width): &(Point, f64)| Area { left: at.x, top: at.y, width, height: CARD_HEIGHT };
        let wall = self.wall_x.map(|left| Area { left, top: 0.0, width: WALL_WIDTH, height: super::HEIGHT });
        let words = self.wall_x.map(|x| Area { left: x - 210.0, top: 52.0, width: 370.0, height: 34.0 });
        self.cards().iter().take(cards).map(card).chain(wall).chain(words).collect()
    }

    /// The place of a node's label whose lines have so many letters, clear of what is `taken`, and how many lines fit there.
    pub fn large_label(&self, index: usize, letters: &[usize], taken: &[Area]) -> Option<(Area, usize)> {
        let seat = &self.seats[index];
        (1..=letters.len()).rev().find_map(|lines| {
            let width = letters[..lines].iter().max().map_or(0.0, |letters| *letters as f64 * LETTER);
            let height = lines as f64 * LARGE_LINE;
            let turns = (0..=18).flat_map(|turn| [f64::from(turn) * 10.0, f64::from(turn) * -10.0]);
            let mut places =
                [1.0, 10.0, 22.0].into_iter().flat_map(|gap| turns.clone().map(move |turn| (gap, turn)));
            places.find_map(|(gap, turn)| {
                let angle = if seat.in_bay { 180.0 } else { seat.angle } + turn;
                let (near, side) =
                    (seat.at.polar(seat.r + RINGS + gap, angle), Point::default().polar(2.0, angle));
                let middle = Point {
                    x: near.x + side.x.clamp(-1.0, 1.0) * width / 2.0,
                    y: near.y + side.y.clamp(-1.0, 1.0) * height / 2.0,
                };
                let area = Area::around(middle, width, height);
                (self.is_free(&area, seat) && !taken.iter().any(|other| area.meets(other)))
                    .then_some((area, lines))
            })
        })
    }

    /// Whether an area is in view, clear of the ring and its middle, and nearer to its own disc than to any other.
    fn is_free(&self, area: &Area, own: &Seat) -> bool {
        let (left, top, width, height) = self.frame();
        let (top, low) = (top.max(FREE_Y.0), (top + height).min(FREE_Y.1));
        let gap = |seat: &Seat| area.distance(seat.at) - seat.r;
        let middle = Area::around(self.centre, MIDDLE.0, MIDDLE.1);
        let is_inside = area.farthest(self.centre) < self.ring - self.band / 2.0 && !area.meets(&middle);
        area.left >= left
            && area.left + area.width <= left + width
            && area.top >= top
            && area.top + area.height <= low
            && (area.distance(self.centre) > self.ring + self.band || is_inside)
            && self.seats.iter().all(|seat| gap(seat) >= gap(own).max(RINGS - 3.0))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::shared::geometry::Form;
    use vitrine_protocol::model::Cluster;

    #[test]
    fn every_node_of_six_gets_a_label_that_lies_on_nothing() {
        for groups in [vec![], vec![vec![0], vec![1, 2, 3, 4, 5]]] {
            let cluster = Cluster { groups, ..Cluster::six() };
            let layout = Layout { large: true, ..Layout::in_form(&cluster, Form::Words) };
            let mut taken = layout.fixed_areas(1);
            for index in 0..6 {
                let (area, _) = layout
                    .large_label(index, &[11, 9], &taken)
                    .unwrap_or_else(|| panic!("{index} has no place"));
                assert!(!taken.iter().any(|other| area.meets(other)), "{index}");
                assert!(layout.seats.iter().all(|seat| area.distance(seat.at) > seat.r + 8.0), "{index}");
                taken.push(area);
            }
        }
    }
}

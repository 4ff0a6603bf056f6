//! The forms of the stage: which one a box has room for, where the nodes stand in it, and which part of the drawing it shows.

use super::layout::{anchor_of, ring_angles};
use super::{HEIGHT, Layout, Point, Seat, Size, WALL_WIDTH, WIDTH};
use vitrine_protocol::model::Cluster;

/// How the cluster is drawn.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Form {
    /// The ring with room for all numbers and tools.
    Full,
    /// The ring with a few words. It is flatter, so it can be drawn larger.
    Words,
    /// A small ring with large discs.
    Small,
    /// The discs in a row.
    Row,
}

/// How far apart the middles of two discs of a shard are in the row.
const ROW_STEP: f64 = 47.0;
/// How far apart the middles of two discs are at least on the small ring: 44 pixels in its lowest box.
const SMALL_STEP: f64 = 62.0;

impl Form {
    /// The form for a box of this size in pixels. `everything` says whether all numbers and tools are wanted.
    pub fn of((width, height): (f64, f64), everything: bool) -> Form {
        if everything && width >= 560.0 && height >= 320.0 {
            Form::Full
        } else if width >= 600.0 && height >= 380.0 {
            Form::Words
        } else if height >= 196.0 {
            Form::Small
        } else {
            Form::Row
        }
    }

    /// Whether it has no room for labels and for the cards of clients.
    pub fn is_compact(self) -> bool {
        matches!(self, Form::Small | Form::Row)
    }
}

impl Layout {
    /// Lays out the stage in a form. A ring of over twelve nodes keeps the places of the full form.
    pub fn in_form(cluster: &Cluster, form: Form) -> Layout {
        if let Some(gone) = cluster.nodes.iter().position(|node| node.gone) {
            let mut layout = Layout::in_form(&cluster.without(gone), form);
            layout.seats.insert(gone, Seat::none(layout.centre));
            return layout;
        }
        let mut layout = Layout { form, ..Layout::of(cluster) };
        match (form, layout.size) {
            (Form::Row, _) => layout.line_up(cluster),
            (Form::Small, Size::L) => layout.shrink(cluster),
            (Form::Words, Size::L) if layout.wall_x.is_none() => layout.flatten(cluster, 78.0),
            _ => {}
        }
        layout
    }

    /// Puts the replicas so far outside the ring. A lone one stands behind its master, and the lowest beside it, which saves height.
    fn flatten(&mut self, cluster: &Cluster, out: f64) {
        let angles = ring_angles(cluster);
        let anchor = |i: usize| anchor_of(cluster, &angles, i).filter(|_| angles[i].is_none());
        let anchors: Vec<Option<usize>> = (0..angles.len()).map(anchor).collect();
        let roomy = angles.iter().flatten().count() <= 4;
        for (seat, anchor) in self.seats.iter_mut().zip(&anchors) {
            let lone = anchors.iter().filter(|other| *other == anchor).count() == 1;
            let (angle, out) = match anchor.and_then(|master| angles[master]).filter(|_| lone) {
                _ if seat.on_ring => (seat.angle, 0.0),
                Some(angle) if roomy && (170.0..=190.0).contains(&angle) => (angle - 31.0, out * 0.62),
                Some(angle) => (angle, out),
                None => (seat.angle, out),
            };
            (seat.angle, seat.at) = (angle, self.centre.polar(self.ring + out, angle));
        }
    }

    /// Makes the smallest ring on which a finger can tell the discs apart.
    fn shrink(&mut self, cluster: &Cluster) {
        self.band = 9.0;
        for seat in &mut self.seats {
            seat.r = if seat.on_ring { 25.0 } else { 21.0 };
        }
        for ring in [92.0, 108.0, 124.0, 142.0] {
            self.ring = ring;
            self.flatten(cluster, SMALL_STEP + 2.0);
            self.close_in_wall();
            if (0..self.seats.len()).all(|i| self.reach(i) >= SMALL_STEP / 2.0) {
                break;
            }
        }
    }

    /// Moves a wall up to the small ring. The nodes behind it stand in columns of three.
    fn close_in_wall(&mut self) {
        let Some(wall_x) = &mut self.wall_x else { return };
        let edges = self.seats.iter().filter(|seat| !seat.in_bay).map(|seat| seat.at.x + seat.r + 14.0);
        *wall_x = edges.fold(self.centre.x + self.ring + 80.0, f64::max);
        self.wall_y = (self.centre.y - 122.0, self.centre.y + 146.0);
        for (at, seat) in self.seats.iter_mut().filter(|seat| seat.in_bay).enumerate() {
            let (column, row) = ((at / 3) as f64, (at % 3) as f64);
            seat.at = Point { x: *wall_x + 48.0 + column * 66.0, y: self.centre.y - 82.0 + row * 78.0 };
        }
    }

    /// Puts the discs in a row: each master before its replicas, and last those behind a wall. Commands begin at the left end.
    fn line_up(&mut self, cluster: &Cluster) {
        let angles = ring_angles(cluster);
        let key = |i: usize| (self.seats[i].in_bay, cluster.nodes[i].shard, angles[i].is_none(), i);
        let mut order: Vec<_> = (0..self.seats.len()).map(key).collect();
        order.sort_unstable();
        (self.size, self.centre) = (Size::L, Point { x: 15.0, y: 31.0 });
        (self.wall_x, self.wall_y) = (None, (2.0, 64.0));
        let (mut x, mut last_shard) = (0.0, None);
        for (at, (in_bay, shard, behind, i)) in order.into_iter().enumerate() {
            x += ROW_STEP + if last_shard.replace(shard) == Some(shard) { 0.0 } else { 7.0 };
            if in_bay && self.wall_x.is_none() {
                self.wall_x = Some(x - ROW_STEP / 2.0);
                x += WALL_WIDTH + 4.0;
            }
            // The arrow keys go by the angle.
            let (angle, r) = (at as f64, if behind { 16.0 } else { 18.0 });
            self.seats[i] = Seat { at: Point { x, ..self.centre }, r, angle, on_ring: false, in_bay };
        }
    }

    /// The radius within which a press is meant for a node: more than its disc, but only half the way to the next one.
    pub fn reach(&self, index: usize) -> f64 {
        let seat = &self.seats[index];
        let others = self.seats.iter().enumerate().filter(|(other, seat)| *other != index && seat.is_taken());
        others.map(|(_, other)| other.at.distance(seat.at) / 2.0).fold(seat.r + 17.0, f64::min).max(seat.r)
    }

    /// The part of the drawing that the form shows: left, top, width, height.
    pub fn frame(&self) -> (f64, f64, f64, f64) {
        // How far the ring or any disc reaches in a direction, each with its margin.
        let edge = |along: fn(Point) -> f64, of_ring: f64, of_disc: f64| {
            let discs = self.seats.iter().map(|seat| along(seat.at) + seat.r + of_disc);
            discs.fold(along(self.centre) + self.ring + of_ring, f64::max)
        };
        match self.form {
            Form::Row => (0.0, 0.0, edge(|p| p.x, -self.ring, 9.0), 67.0),
            Form::Small => {
                let (left, top) = (-edge(|p| -p.x, 40.0, 18.0), -edge(|p| -p.y, 34.0, 30.0));
                let low = edge(|p| p.y, if self.wall_x.is_some() { 58.0 } else { 20.0 }, 18.0);
                (left, top, edge(|p| p.x, 40.0, 18.0) - left, low - top)
            }
            Form::Words if self.size == Size::L && self.wall_x.is_none() => {
                let top = -edge(|p| -p.y, 44.0, if self.large { 90.0 } else { 50.0 });
                (74.0, top, 724.0, edge(|p| p.y, 86.0, 58.0) - top)
            }
            Form::Words | Form::Full => (0.0, 0.0, WIDTH, HEIGHT),
        }
    }
}

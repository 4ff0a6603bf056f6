//! Where the small texts of the ring stand: the numbers of slots, and the tags on links.

use super::labels::{LETTER, LabelSpot, PlacedLabel};
use super::large::Area;
use super::{Layout, Point, slot_angle};
use vitrine_protocol::model::Claim;

/// The height of a link's tag, in units of the stage.
const TAG_HEIGHT: f64 = 18.0;
/// How far the rings of a disc reach around it.
const RINGS: f64 = 10.0;

impl Layout {
    fn is_clear_of_discs(&self, area: &Area, margin: f64) -> bool {
        self.seats.iter().filter(|seat| seat.is_taken()).all(|seat| area.distance(seat.at) >= seat.r + margin)
    }

    /// Returns the first slot of each claim with the place of its number. A number that would lie on a disc or on another number is left out.
    pub fn slot_labels(&self, claims: &[Claim]) -> Vec<(u16, Area)> {
        let mut starts: Vec<u16> =
            claims.iter().filter(|claim| claim.accepted).map(|claim| claim.start).collect();
        if starts.len() > if self.form.is_compact() { 4 } else { 12 } {
            return Vec::new();
        }
        starts.sort_unstable();
        let (digit, height) = if self.large { (10.8, 20.0) } else { (8.0, 13.0) };
        let mut placed: Vec<(u16, Area)> = Vec::new();
        for start in starts {
            let at = self.centre.polar(self.slot_numbers(), slot_angle(start.into()));
            let area = Area::around(at, start.to_string().len() as f64 * digit, height);
            if self.is_clear_of_discs(&area, 0.0) && !placed.iter().any(|(_, other)| area.meets(other)) {
                placed.push((start, area));
            }
        }
        placed
    }

    /// Returns the place of a link's tag: on the middle of the link, or beside it if a disc would cover it there.
    pub fn link_tag(&self, from: usize, to: usize, width: f64) -> Area {
        let (a, b, middle) = (self.seats[from].at, self.seats[to].at, self.on_chord(from, to, 0.5));
        let len = a.distance(b).max(1.0);
        // At a right angle to the link, upwards first.
        let up = if b.x > a.x { 1.0 } else { -1.0 };
        let (dx, dy) = (up * (b.y - a.y) / len, up * (a.x - b.x) / len);
        let at = |aside: f64| {
            Area::around(Point { x: middle.x + dx * aside, y: middle.y + dy * aside }, width, TAG_HEIGHT)
        };
        let (left, top, frame_width, frame_height) = self.frame();
        let fits = |area: &Area| {
            self.is_clear_of_discs(area, RINGS)
                && (left..=left + frame_width - width).contains(&area.left)
                && (top..=top + frame_height - TAG_HEIGHT).contains(&area.top)
        };
        let tries = (0..=20).flat_map(|step| [f64::from(step) * 4.0, f64::from(step) * -4.0]);
        tries.map(at).find(fits).unwrap_or_else(|| at(0.0))
    }
}

impl Area {
    pub fn middle(&self) -> Point {
        Point { x: self.left + self.width / 2.0, y: self.top + self.height / 2.0 }
    }

    /// Returns a label of one line in this place, for other labels to avoid.
    pub fn as_label(&self) -> PlacedLabel {
        let spot = LabelSpot { x: self.left, y: self.middle().y + 3.0, anchor: "start" };
        PlacedLabel { spot, lines: 1, letters: (self.width / LETTER).ceil() as usize }
    }
}

#[cfg(test)]
mod tests {
    use crate::shared::geometry::{Form, Layout};
    use vitrine_protocol::model::{Claim, Cluster};

    #[test]
    fn slot_numbers_do_not_overlap() {
        let mut cluster = Cluster::six();
        let starts = |cluster: &Cluster, form, large| {
            let labels = Layout { large, ..Layout::in_form(cluster, form) }.slot_labels(&cluster.claims);
            labels.into_iter().map(|(start, _)| start).collect::<Vec<_>>()
        };
        let usual: Vec<u16> = cluster.claims.iter().map(|claim| claim.start).collect();
        assert_eq!(starts(&cluster, Form::Small, false), usual);
        let splinters: Vec<Claim> =
            cluster.claims.iter().map(|claim| Claim { end: claim.start + 99, ..*claim }).collect();
        cluster.claims.iter_mut().for_each(|claim| claim.start += 100);
        cluster.claims.extend(splinters);
        assert_eq!(starts(&cluster, Form::Full, false), usual);
        assert_eq!(starts(&cluster, Form::Words, true), usual);
    }

    #[test]
    fn the_tag_between_a_master_and_its_replica_lies_on_no_disc() {
        for form in [Form::Full, Form::Words, Form::Small] {
            let layout = Layout::in_form(&Cluster::six(), form);
            for master in 0..3 {
                let tag = layout.link_tag(master, master + 3, 52.0);
                assert!(layout.seats.iter().all(|seat| tag.distance(seat.at) > seat.r), "{form:?} {master}");
            }
            assert_eq!(layout.link_tag(3, 5, 52.0).middle().x.round(), layout.on_chord(3, 5, 0.5).x.round());
        }
    }
}

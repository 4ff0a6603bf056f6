//! Where things stand on the stage.
//!
//! The stage is an SVG of 800 × 576 units, of which each [`Form`] shows a part.
//! Slot 0 is at twelve o'clock and slots go clockwise. A master sits on the ring
//! at the middle of its longest arc, its replicas outside. A partition moves the ring to the left; every group but the
//! one with most masters goes to a bay behind a wall. Nothing here knows of the browser, so all of it is tested natively.

mod forms;
mod labels;
pub mod large;
mod layout;
mod tags;
mod ways;

pub use forms::Form;
pub use labels::LINE;
pub use labels::PlacedLabel;
pub use layout::CARD_HEIGHT;
pub use layout::Layout;
pub use layout::Seat;
pub use layout::Size;
pub use layout::WALL_WIDTH;
pub use layout::main_group;
use vitrine_protocol::model::SLOTS;

/// The width of the stage in its own units.
pub const WIDTH: f64 = 800.0;
/// The height of the stage in its own units.
pub const HEIGHT: f64 = 576.0;

/// A point on the stage.
#[derive(Clone, Copy, Debug, PartialEq, Default)]
pub struct Point {
    /// To the right.
    pub x: f64,
    /// Downwards.
    pub y: f64,
}

impl Point {
    /// The point at `radius` from this one, `degrees` clockwise from twelve o'clock.
    pub fn polar(self, radius: f64, degrees: f64) -> Point {
        let (sin, cos) = degrees.to_radians().sin_cos();
        Point { x: self.x + radius * sin, y: self.y - radius * cos }
    }

    /// The point a share `t` of the way to `to`.
    pub fn toward(self, to: Point, t: f64) -> Point {
        Point { x: self.x + (to.x - self.x) * t, y: self.y + (to.y - self.y) * t }
    }

    /// How far it is to `to`.
    pub fn distance(self, to: Point) -> f64 {
        (to.x - self.x).hypot(to.y - self.y)
    }
}

/// The direction of a slot (or of the border before it), in degrees from twelve o'clock.
pub fn slot_angle(slot: f64) -> f64 {
    slot / f64::from(SLOTS) * 360.0
}

/// The path of a circular arc, angles in degrees from twelve o'clock, clockwise.
pub fn arc_path(c: Point, r: f64, from: f64, to: f64) -> String {
    let (a, b) = (c.polar(r, from), c.polar(r, to));
    let large = u8::from(to - from > 180.0);
    format!("M{:.1} {:.1}A{r} {r} 0 {large} 1 {:.1} {:.1}", a.x, a.y, b.x, b.y)
}

#[cfg(test)]
mod tests;

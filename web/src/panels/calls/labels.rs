//! Places labels in rows beside the lanes, and omits any that would overlap an earlier one.

use crate::panels::stage::scene::draw::{self, MONO, text_width};
use yew::prelude::*;

/// The minimum gap between two labels, in SVG units.
const GAP: f64 = 6.0;
/// The same beside a label with several words, so that two labels do not read as one phrase.
const PHRASE_GAP: f64 = 12.0;
/// A label's horizontal offset from its subject.
const ASIDE: f64 = 8.0;

/// A label's position relative to its `x`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Side {
    Middle,
    Left,
    Right,
}

/// A part of the row at `y`.
struct RowSpan {
    y: f64,
    left: f64,
    right: f64,
}

/// The placed labels. Callers add the most important first.
pub struct Labels {
    /// The left and right limits for all labels.
    ends: (f64, f64),
    taken: Vec<RowSpan>,
    drawn: Vec<Html>,
}

impl Labels {
    pub fn between(ends: (f64, f64)) -> Labels {
        Labels { ends, taken: Vec::new(), drawn: Vec::new() }
    }

    /// Keeps a stretch of a row free.
    pub fn reserve(&mut self, y: f64, from: f64, to: f64) {
        self.taken.push(RowSpan { y, left: from, right: to });
    }

    /// Places text on the first of `sides` that has room. Returns false if none has.
    pub fn place(&mut self, class: &'static str, (x, y): (f64, f64), sides: &[Side], text: &str) -> bool {
        let len = if class.contains("mono") { draw::len(text, MONO) } else { text_width(text) };
        let left_end = |side: &Side| match side {
            Side::Middle => x - len / 2.0,
            Side::Left => x - ASIDE - len,
            Side::Right => x + ASIDE,
        };
        let gap = if text.contains(' ') { PHRASE_GAP } else { GAP };
        let is_free = |side: &&Side| {
            let from = left_end(side);
            let touches =
                |span: &RowSpan| span.y == y && from < span.right + gap && span.left < from + len + gap;
            from >= self.ends.0 && from + len <= self.ends.1 && !self.taken.iter().any(touches)
        };
        let Some(side) = sides.iter().find(is_free).filter(|_| !text.is_empty()) else { return false };
        self.taken.push(RowSpan { y, left: left_end(side), right: left_end(side) + len });
        self.drawn.push(match side {
            Side::Middle => draw::centred(class, x, y, text),
            Side::Left => draw::right(class, x - ASIDE, y, text),
            Side::Right => draw::left(class, x + ASIDE, y, text),
        });
        true
    }

    /// Places the first of several alternative texts that fits. Returns false if none does.
    pub fn place_any(
        &mut self,
        class: &'static str,
        at: (f64, f64),
        sides: &[Side],
        wordings: &[String],
    ) -> bool {
        wordings.iter().any(|text| self.place(class, at, sides, text))
    }

    pub fn view(self) -> Html {
        self.drawn.into_iter().collect()
    }
}

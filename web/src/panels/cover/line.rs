//! The small timeline on a shared run's card, with an icon for each notable event.

use crate::panels::tape::lane_view::symbol;
use vitrine_protocol::cover::words::position;
use vitrine_protocol::cover::{Cover, Happening};
use vitrine_protocol::model::TapeMark;
use yew::prelude::*;

/// The line's width in its own units, which are about pixels.
const WIDTH: f64 = 330.0;
/// The width of an icon, including its padding.
const MARK: f64 = 22.0;
/// The width of one digit in a label.
const DIGIT: f64 = 7.5;
/// The maximum number of near-simultaneous events shown side by side.
const GROUP_MAX: usize = 4;

/// Events whose icons would overlap, and are drawn side by side instead.
#[derive(Debug, PartialEq)]
struct Group {
    x: f64,
    /// The first event's time, in virtual microseconds since playback starts.
    after_us: u64,
    /// Each icon's name, and whether it is drawn as an alert.
    symbols: Vec<(&'static str, bool)>,
}

impl Group {
    fn width(&self) -> f64 {
        self.symbols.len() as f64 * MARK
    }
}

/// Positions the run's events on the line. Commands are shown only in a run without faults.
fn groups(cover: &Cover, length_us: u64) -> Vec<Group> {
    let mut groups: Vec<Group> = Vec::new();
    for moment in &cover.outline.moments {
        let symbol = match moment.what {
            Happening::Fault(mark, _) | Happening::Repair(mark, _) => symbol(mark),
            Happening::Takeover(_) => symbol(TapeMark::Up),
            Happening::Loss(_) => ("i-lost", true),
            Happening::Command { .. } if cover.outline.faults == 0 => ("i-msg", false),
            Happening::Command { .. } => continue,
        };
        let after_us = moment.at_us.saturating_sub(cover.start_us);
        let x = after_us as f64 / length_us as f64 * WIDTH;
        match groups.last_mut().filter(|last| x < last.x + last.width()) {
            Some(last) if last.symbols.contains(&symbol) || last.symbols.len() == GROUP_MAX => {}
            Some(last) => last.symbols.push(symbol),
            None => groups.push(Group { x, after_us, symbols: vec![symbol] }),
        }
    }

    // A group that would overflow the end pushes its neighbours left.
    let mut right = WIDTH;
    for group in groups.iter_mut().rev() {
        group.x = group.x.min(right - group.width());
        right = group.x;
    }
    groups.retain(|group| group.x >= 0.0);
    groups
}

/// Draws the line, filled as far as the run has been watched. Draws nothing while its length is unknown.
pub fn view(cover: &Cover, watched_us: u64) -> Html {
    let Some(length_us) = cover.length_us() else { return Html::default() };
    let end = position(length_us);
    let room = (end.len() + 1) as f64 * DIGIT;
    // A group gets a time label only if that overlaps neither the previous label nor the one at the end.
    let mut free_x = 0.0;
    let groups = groups(cover, length_us).into_iter().map(|group| {
        let labelled = group.x >= free_x && group.x + 2.0 * room <= WIDTH;
        if labelled {
            free_x = group.x + room;
        }
        html! {
            <g transform={format!("translate({:.1})", group.x)}>
                <rect width={group.width().to_string()} height="24" />
                { for group.symbols.iter().zip(0..).map(|(&(icon, alert), n)| html! {
                    <use href={format!("#{icon}")} class={alert.then_some("al")} x={(f64::from(n) * MARK + 2.0).to_string()} y="3" width="18" height="18" />
                }) }
                if labelled { <text y="40">{ position(group.after_us) }</text> }
            </g>
        }
    });

    let watched = (watched_us as f64 / length_us as f64).min(1.0) * WIDTH;
    html! {
        <svg class="cover__line" viewBox={format!("0 0 {WIDTH} 44")} aria-hidden="true">
            <path d={format!("M0 12H{WIDTH}")} /><path class="cover__watched" d={format!("M0 12H{watched:.1}")} />
            { for groups }
            <text x={WIDTH.to_string()} y="40" text-anchor="end">{ end }</text>
        </svg>
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use vitrine_protocol::cover::Moment;

    #[test]
    fn marks_never_overlap_or_leave_the_line() {
        for instants in [vec![0, 0, 1], vec![90, 99, 100, 100], (0..=100).collect()] {
            let kinds = [Happening::Loss(1), Happening::Takeover("A2".into())].into_iter().cycle();
            let mut cover = Cover::default();
            cover.outline.moments =
                instants.into_iter().zip(kinds).map(|(at_us, what)| Moment { at_us, what }).collect();
            let mut right = 0.0;
            for group in groups(&cover, 100) {
                assert!(group.x >= right - 1e-9, "{group:?}");
                right = group.x + group.width();
            }
            assert!((2.0 * MARK..=WIDTH).contains(&right), "{right}");
        }
    }
}

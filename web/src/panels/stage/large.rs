//! The stage for a projector or for paper: its labels are large, and are placed together so that they do not meet.

use super::nodes::Context;
use super::shown::Detail;
use super::{glyph, labels, links};
use crate::shared::geometry::Point;
use crate::shared::geometry::large::{Area, LARGE_LINE};
use vitrine_collections::OrderBy;
use yew::prelude::*;

/// The size of a key's tag, in units of the stage (large.css).
const TAG: (f64, f64) = (76.0, 27.0);

/// Where a stage is shown. Whoever places the stage gives this as a context.
#[derive(Clone, Copy, Default, PartialEq)]
pub struct Setting {
    pub large: bool,
    /// The size of its box in pixels, if that is not to be measured.
    pub size: Option<(f64, f64)>,
}

#[hook]
pub fn use_setting() -> Setting {
    use_context().unwrap_or_default()
}

/// What a label must not lie on, besides the discs and the ring.
fn taken(nodes: &[Context]) -> Vec<Area> {
    let Some(Context { cluster, layout, cards, shown, .. }) = nodes.first() else { return Vec::new() };
    let tags = nodes.iter().filter(|x| x.tag().is_some()).map(|x| {
        let top = layout.seats[x.index].tag();
        Area::around(Point { y: top.y + TAG.1 / 2.0, ..top }, TAG.0, TAG.1)
    });
    let numbers = layout.slot_labels(&cluster.claims).into_iter().filter(|_| shown.has(Detail::Slots));
    let others = numbers.map(|(_, area)| area).chain(links::tag_areas(cluster, layout));
    layout.fixed_areas(*cards).into_iter().chain(tags).chain(others).collect()
}

fn lines(x: &Context) -> Vec<labels::LabelLine> {
    let jury =
        if x.shown.has(Detail::Votes) { glyph::jury(x.cluster, x.index) } else { glyph::Jury::default() };
    let mut lines = labels::lines(x, &jury);
    lines.truncate(3);
    for line in lines.iter_mut().filter(|line| line.text.contains("FAIL · ")) {
        line.text = line.text.trim_end_matches(" agree").trim_end_matches(" suspect").to_owned();
    }
    lines
}

/// The labels of all nodes. Those that tell of trouble choose their place first.
pub fn view(nodes: &[Context]) -> Html {
    let mut taken = taken(nodes);
    let mut all: Vec<_> = nodes.iter().map(|x| (x, lines(x))).collect();
    all.order_by_key(|(x, lines)| {
        x.cluster.nodes[x.index].process.is_up() && lines.iter().all(|line| line.class != "t--alert")
    });
    let label = |(x, lines): (&Context, Vec<labels::LabelLine>)| {
        let letters: Vec<usize> = lines.iter().map(|line| line.text.chars().count()).collect();
        let (area, room) = x.layout.large_label(x.index, &letters, &taken)?;
        taken.push(area);
        let spot = area.spot(&x.layout.seats[x.index]);
        let text = |(line, at): (&labels::LabelLine, u8)| {
            html! {
                <text class={classes!("t", line.class)} x={format!("{:.1}", spot.x)} y={format!("{:.1}", spot.y + LARGE_LINE * f64::from(at))}
                    text-anchor={spot.anchor}>{ &line.text }</text>
            }
        };
        Some(lines[..room].iter().zip(0..).map(text).collect::<Html>())
    };
    html! { <g class="lbl-large">{ for all.into_iter().filter_map(label) }</g> }
}

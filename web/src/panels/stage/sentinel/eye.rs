//! A Sentinel as an eye. The pupil is filled while it trusts its master, a hatched ring while it suspects it, and a solid ring when enough
//! agree. A leader has a dashed outline.

use super::layout::EYE_SHAPE;
use crate::panels::stage::scene::draw;
use crate::shared::geometry::{Point, Seat};
use crate::widgets::markup::shard_class;
use vitrine_protocol::model::{Cluster, Verdict};
use yew::prelude::*;

fn lid(Point { x, y }: Point, r: f64) -> String {
    let (left, right) = (x - r * EYE_SHAPE, x + r * EYE_SHAPE);
    format!(
        "M{left:.1} {y:.1}Q{x:.1} {:.1} {right:.1} {y:.1}Q{x:.1} {:.1} {left:.1} {y:.1}Z",
        y - 2.0 * r,
        y + 2.0 * r
    )
}

/// The eye of a Sentinel. One whose process is gone believes nothing, and has no pupil.
pub fn view(cluster: &Cluster, index: usize, seat: &Seat) -> Html {
    let watch = cluster.nodes[index].watch.as_deref();
    let hue = watch
        .and_then(|watch| watch.master)
        .map_or(cluster.nodes[index].hue(), |at| cluster.nodes[usize::from(at)].hue());
    let pupil = watch.map(|watch| match watch.verdict {
        Verdict::Trusts => "eye__pupil",
        Verdict::Suspects => "eye__pupil eye__pupil--sdown",
        Verdict::Agreed => "eye__pupil eye__pupil--odown",
    });
    html! {
        <g class={classes!("eye", shard_class(hue))}>
            { draw::path("eye__lid", lid(seat.at, seat.r)) }
            if watch.is_some_and(|watch| watch.leads()) { { draw::path("halo", lid(seat.at, seat.r + 5.0)) } }
            if let Some(class) = pupil {
                <circle {class} cx={format!("{:.1}", seat.at.x)} cy={format!("{:.1}", seat.at.y)} r={format!("{:.1}", (seat.r - 2.5).min(18.0))} />
            }
        </g>
    }
}

/// The name in its pupil, out of the short names of all nodes.
pub fn name(cluster: &Cluster, index: usize, seat: &Seat, names: &[String]) -> Html {
    let Some(watch) = cluster.nodes[index].watch.as_deref() else { return Html::default() };
    let master = watch.master.map(usize::from);
    let hue = cluster.nodes[master.unwrap_or(index)].hue();
    let class = classes!(
        "eye__name",
        (watch.verdict == Verdict::Trusts).then_some("eye__name--on"),
        shard_class(hue)
    );
    html! { <text {class} x={format!("{:.1}", seat.at.x)} y={format!("{:.1}", seat.at.y + 4.0)}>{ master.map_or("?", |at| &names[at]) }</text> }
}

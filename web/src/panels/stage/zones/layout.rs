//! The positions of columns, rows and nodes.
//!
//! Each zone is a column, and each shard a row. A *cell* has a shard's nodes in one zone, side by side. A
//! *dot* is a node that is too small to have its name inside.

use crate::panels::stage::scene::draw::Rect;
use crate::panels::stage::scene::{NOWHERE, Room};
use crate::shared::geometry::{Point, Seat, Size};
use vitrine_collections::OrdMap;
use vitrine_protocol::model::Cluster;

/// The height of a column's header. `FOOT` is that of its two-line footer.
pub const HEAD: f64 = 34.0;
pub const FOOT: f64 = 46.0;
/// The minimum and maximum height of a row.
const ROW_MIN: f64 = 20.0;
const ROW_MAX: f64 = 110.0;
/// The width reserved for a label beside a node.
const WORDS: f64 = 104.0;

/// The gap between a dot and its name, which clears its rings.
pub const NAME_GAP: f64 = 10.0;

/// Returns the size class for circles of radius `r`.
fn size_of_discs(r: f64) -> Size {
    match r {
        20.0.. => Size::L,
        14.0.. => Size::M,
        _ => Size::S,
    }
}

/// Returns the node indexes of each row: one row per shard, then the Sentinels.
pub fn rows(cluster: &Cluster) -> Vec<Vec<usize>> {
    let mut rows: OrdMap<u16, Vec<usize>> = OrdMap::new();
    for (at, node) in cluster.nodes.iter().enumerate().filter(|(_, node)| !node.gone) {
        rows.entry(node.hue()).or_default().push(at);
    }
    rows.into_values().collect()
}

/// Returns the minimum height in pixels. With less, the ring is shown instead.
pub fn least_height(cluster: &Cluster) -> f64 {
    rows(cluster).len() as f64 * ROW_MIN + HEAD + 110.0
}

pub struct Plan {
    /// One for each zone, and one more if some nodes have none.
    pub columns: Vec<Rect>,
    /// The nodes of each row, and the y coordinate of its middle.
    pub rows: Vec<(Vec<usize>, f64)>,
    pub row_height: f64,
    /// Whether the columns have a footer.
    pub has_feet: bool,
    /// Each node's circle, by node index.
    pub seats: Vec<Seat>,
    /// For each node, the width of the label on its right, or 0 if there is no room.
    pub label_widths: Vec<f64>,
    /// For each dot without a label, the width of the name on its right. 0 for other nodes.
    pub name_widths: Vec<f64>,
    pub size: Size,
}

impl Plan {
    pub fn of(room: &Room, cluster: &Cluster) -> Plan {
        let zone_of = |node: usize| cluster.zones.iter().position(|zone| zone.nodes.contains(&(node as u32)));
        let rows = rows(cluster);
        let column_count =
            cluster.zones.len() + usize::from(rows.iter().flatten().any(|&node| zone_of(node).is_none()));

        let (left, right, gap) = if room.narrow { (6.0, 6.0, 6.0) } else { (152.0, 24.0, 16.0) };
        let width = (room.width - left - right - gap * (column_count - 1) as f64) / column_count as f64;
        let room_for_rows = room.bottom - room.top - HEAD;
        let has_feet = width >= 150.0 && room_for_rows - FOOT >= rows.len() as f64 * 36.0;
        let foot = if has_feet { FOOT } else { 0.0 };
        let row_height = ((room_for_rows - foot - 6.0) / rows.len().max(1) as f64).min(ROW_MAX);
        let column = |at: usize| Rect {
            x: left + at as f64 * (width + gap),
            y: room.top,
            w: width,
            h: HEAD + rows.len() as f64 * row_height + foot + 4.0,
        };
        let columns: Vec<Rect> = (0..column_count).map(column).collect();

        let cell = |row: &[usize], at: usize| -> Vec<usize> {
            row.iter().copied().filter(|&node| zone_of(node).unwrap_or(column_count - 1) == at).collect()
        };

        // The fullest cell limits the radius of all nodes.
        let max_per_cell = rows
            .iter()
            .flat_map(|row| (0..column_count).map(|at| cell(row, at).len()))
            .max()
            .unwrap_or(1)
            .max(1);
        let r = (row_height / 2.0 - 9.0).min(width / max_per_cell as f64 / 2.0 - 8.0).clamp(6.0, 26.0);

        let (mut seats, mut label_widths) =
            (vec![Seat::none(NOWHERE); cluster.nodes.len()], vec![0.0; cluster.nodes.len()]);
        let size = size_of_discs(r);
        let mut name_widths = label_widths.clone();
        let y = |row: usize| room.top + HEAD + (row as f64 + 0.5) * row_height;
        for (row, at) in (0..rows.len()).flat_map(|row| (0..column_count).map(move |at| (row, at))) {
            let nodes = cell(&rows[row], at);
            let node_width = width / nodes.len() as f64;
            let label_width =
                if node_width >= 2.0 * r + 30.0 + WORDS && row_height >= 44.0 { WORDS } else { 0.0 };
            for (place, node) in nodes.into_iter().enumerate() {
                // Centre the node in its share of the cell, then move it left to make room for its label.
                let x = columns[at].x + (place as f64 + 0.5) * node_width
                    - (label_width + 2.0 * r + 30.0 - node_width / 2.0 - r)
                        .clamp(0.0, label_width / 2.0 + 6.0);
                let is_master = cluster.nodes[node].master;
                // Keyboard navigation orders nodes by angle, so assign angles row by row.
                let angle = (row * column_count + at) as f64 / (rows.len() * column_count) as f64 * 350.0
                    + place as f64 * 0.01;
                seats[node] = Seat {
                    at: Point { x, y: y(row) },
                    r: if is_master { r } else { r * 0.8 },
                    angle,
                    on_ring: true,
                    in_bay: false,
                };

                label_widths[node] = if label_width > 0.0 {
                    columns[at].x + (place + 1) as f64 * node_width - x - r - 20.0
                } else {
                    0.0
                };
                if size == Size::S && label_width == 0.0 {
                    name_widths[node] = (node_width / 2.0 - seats[node].r - NAME_GAP - 2.0).max(0.0);
                }
            }
        }

        let rows = rows.into_iter().enumerate().map(|(row, nodes)| (nodes, y(row))).collect();
        Plan { columns, rows, row_height, has_feet, seats, label_widths, name_widths, size }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::panels::stage::scene::Foot;
    use crate::panels::stage::scene::draw::SANS;
    use vitrine_core::sim::zones::Zone;
    use vitrine_protocol::model::{Node, Scene};

    #[test]
    fn dots_on_a_low_stage_have_room_for_their_names() {
        let zone = |nodes: &[u32]| Zone { name: "a".into(), is_machine: false, nodes: nodes.to_vec() };
        let mut cluster =
            Cluster { zones: vec![zone(&[0, 5, 6]), zone(&[3, 1, 7]), zone(&[4, 2])], ..Cluster::six() };
        cluster.nodes.extend([Node::sample("redis-8", 3, None), Node::sample("redis-7", 3, Some(6))]);
        let room = Room {
            scene: Scene::Zones,
            narrow: true,
            width: 640.0,
            height: 250.0,
            top: 10.0,
            bottom: 196.0,
            foot: Foot::Low,
            files: false,
        };
        let plan = Plan::of(&room, &cluster);
        assert_eq!(plan.size, Size::S);
        assert!(plan.name_widths.iter().all(|&width| width >= 7.0 * SANS), "{:?}", plan.name_widths);
    }
}

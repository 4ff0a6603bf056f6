//! Who stands where: masters on the ring, replicas outside, and those behind a wall in a bay.

use super::{Form, Point, slot_angle};
use vitrine_collections::OrderBy;
use vitrine_protocol::model::claim_len;
use vitrine_protocol::model::{Claim, Cluster, NodeIndex};

/// No two masters sit closer on the ring than this, in degrees, while there is room elsewhere: discs would lie on one another.
const SEATS_APART: f64 = 18.0;

/// How large nodes are drawn; it follows from how many there are.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Size {
    /// Up to 12 nodes.
    L,
    /// 13 to 30.
    M,
    /// 31 and more: dots, names on hover.
    S,
}

/// Where one node stands.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Seat {
    /// The middle of its disc.
    pub at: Point,
    /// The radius of its disc.
    pub r: f64,
    /// Its direction from the middle of the ring, in degrees from twelve o'clock.
    pub angle: f64,
    /// Whether it sits on the ring (as opposed to outside or in a bay).
    pub on_ring: bool,
    /// Whether it is behind a wall.
    pub in_bay: bool,
}

impl Seat {
    /// In place of a seat, for a node that is gone. Nothing is drawn there.
    pub fn none(at: Point) -> Seat {
        Seat { at, r: 0.0, angle: 0.0, on_ring: false, in_bay: false }
    }

    /// Whether its node is drawn.
    pub fn is_taken(&self) -> bool {
        self.r > 0.0
    }

    /// The middle of the upper edge of a key's tag.
    pub fn tag(&self) -> Point {
        self.at.polar(self.r * 0.76, 180.0)
    }
}

/// The stage laid out for one state of the cluster.
#[derive(Clone, Debug, PartialEq)]
pub struct Layout {
    /// The form that it was made for.
    pub form: Form,
    /// Whether its labels are large, so that they need more room above the ring.
    pub large: bool,
    /// The middle of the ring.
    pub centre: Point,
    /// The radius of the slot ring's middle line.
    pub ring: f64,
    /// Its width.
    pub band: f64,
    /// How large nodes are drawn.
    pub size: Size,
    /// One per node.
    pub seats: Vec<Seat>,
    /// Where the wall stands (its left edge), if there is one.
    pub wall_x: Option<f64>,
    /// The upper and the lower end of a wall.
    pub wall_y: (f64, f64),
}

/// So many nodes behind a wall leave room for a card below them.
const BAY_ROOMY_MAX: usize = 3;
/// How high a client's card is, in units of the stage.
pub const CARD_HEIGHT: f64 = 62.0;
/// The left edge of a wall.
const WALL_X: f64 = 646.0;
/// The width of a wall.
pub const WALL_WIDTH: f64 = 10.0;

/// How large the parts of the ring are, in units of the stage.
struct Sizes {
    /// The radius of the ring's middle line, and its width.
    ring: f64,
    band: f64,
    /// How far from the middle of the ring replicas stand.
    replicas: f64,
    /// The radii of discs.
    master: f64,
    replica: f64,
}

impl Sizes {
    fn of(size: Size, wall: bool) -> Sizes {
        let (ring, band, replicas, master, replica) = match size {
            // A wall takes some of the room.
            Size::L if wall => (128.0, 12.0, 201.0, 26.0, 20.0),
            Size::L => (142.0, 12.0, 220.0, 26.0, 20.0),
            Size::M => (158.0, 10.0, 212.0, 17.0, 13.0),
            Size::S => (170.0, 8.0, 212.0, 11.0, 8.0),
        };
        Sizes { ring, band, replicas, master, replica }
    }
}

impl Layout {
    /// Lays out the stage in its full form.
    pub fn of(cluster: &Cluster) -> Layout {
        let n = cluster.nodes.len();
        let size = match n {
            0..=12 => Size::L,
            13..=30 => Size::M,
            _ => Size::S,
        };
        let main = main_group(cluster);
        let sizes = Sizes::of(size, main.is_some());
        let centre = Point { x: if main.is_some() { 356.0 } else { 436.0 }, y: 298.0 };
        let angles = ring_angles(cluster);
        let mut seats = Vec::with_capacity(n);
        for i in 0..n {
            let in_bay = main.is_some_and(|g| !cluster.groups[g].contains(&(i as NodeIndex)));
            seats.push(match angles[i] {
                Some(angle) => Seat {
                    at: centre.polar(sizes.ring, angle),
                    r: sizes.master,
                    angle,
                    on_ring: !in_bay,
                    in_bay,
                },
                None => {
                    let angle = replica_angle(cluster, &angles, i);
                    let low = (150.0..210.0).contains(&angle.rem_euclid(360.0)) && size == Size::L;
                    let radius = if low { sizes.replicas - 8.0 } else { sizes.replicas };
                    Seat { at: centre.polar(radius, angle), r: sizes.replica, angle, on_ring: false, in_bay }
                }
            });
        }
        fill_bay(&mut seats, size);
        let (wall_x, wall_y) = (main.map(|_| WALL_X), (46.0, 542.0));
        Layout {
            form: Form::Full,
            large: false,
            centre,
            ring: sizes.ring,
            band: sizes.band,
            size,
            seats,
            wall_x,
            wall_y,
        }
    }

    /// Where a client's card stands behind the wall, by its upper left corner, and how wide it is: below the nodes, if they leave room.
    pub fn bay_card(&self) -> Option<(Point, f64)> {
        let behind = self.seats.iter().filter(|seat| seat.in_bay).count();
        self.wall_x
            .filter(|_| self.size == Size::L && behind <= BAY_ROOMY_MAX)
            .map(|x| (Point { x: x + 20.0, y: 416.0 }, 126.0))
    }

    /// Where clients' cards stand on this side of a wall, by their upper left corners, and how wide they are: the first come first.
    pub fn cards(&self) -> &'static [(Point, f64)] {
        const fn card(x: f64, y: f64, width: f64) -> (Point, f64) {
            (Point { x, y }, width)
        }
        match (self.size, self.wall_x) {
            (Size::L, None) => {
                &const {
                    [
                        card(90.0, 456.0, 160.0),
                        card(642.0, 456.0, 154.0),
                        card(104.0, 386.0, 160.0),
                        card(642.0, 386.0, 154.0),
                    ]
                }
            }
            (Size::L, Some(_)) => &const { [card(90.0, 456.0, 160.0), card(104.0, 386.0, 146.0)] },
            (_, None) => {
                &const {
                    [
                        card(110.0, 60.0, 146.0),
                        card(644.0, 60.0, 146.0),
                        card(110.0, 464.0, 146.0),
                        card(644.0, 464.0, 146.0),
                    ]
                }
            }
            (_, Some(_)) => &const { [card(28.0, 464.0, 146.0)] },
        }
    }
}

/// The group of the partition that keeps the ring: the one with most owners of slots, then the largest, then the first.
pub fn main_group(cluster: &Cluster) -> Option<usize> {
    if cluster.groups.len() < 2 {
        return None;
    }
    let owners = |g: &[NodeIndex]| {
        g.iter().filter(|&&i| cluster.nodes.get(usize::from(i)).is_some_and(|n| n.master)).count()
    };
    (0..cluster.groups.len())
        .max_by_key(|&g| (owners(&cluster.groups[g]), cluster.groups[g].len(), std::cmp::Reverse(g)))
}

/// How many shards there are at least: the stage has a place for each.
fn shards(cluster: &Cluster) -> u16 {
    cluster.nodes.iter().map(|n| n.shard + 1).max().unwrap_or(1).max(1)
}

/// Who sits on the ring, and in which direction: owners at their longest arc, else one master per shard without an owner.
pub(super) fn ring_angles(cluster: &Cluster) -> Vec<Option<f64>> {
    let longest = |node: usize| {
        let claims = cluster.claims.iter().filter(|c| c.accepted && usize::from(c.node) == node);
        claims.max_by_key(|c| (claim_len(c), std::cmp::Reverse(c.start)))
    };
    let middle = |c: &Claim| slot_angle((f64::from(c.start) + f64::from(c.end) + 1.0) / 2.0);
    let mut angles: Vec<Option<f64>> = (0..cluster.nodes.len()).map(|i| longest(i).map(middle)).collect();
    let shards = shards(cluster);
    for shard in 0..shards {
        let mut members = cluster.nodes.iter().enumerate().filter(|(_, m)| m.shard == shard);
        if members.clone().any(|(i, _)| angles[i].is_some()) {
            continue;
        }
        let seat = members.clone().find(|(_, m)| m.master).or_else(|| members.next());
        if let Some((i, _)) = seat {
            let usual = (f64::from(shard) + 0.5) / f64::from(shards) * 360.0;
            angles[i] = Some(free_angle(&angles, usual));
        }
    }
    angles
}

/// The direction of a node that is not on the ring: beside its anchor, with its siblings.
fn replica_angle(cluster: &Cluster, angles: &[Option<f64>], node: usize) -> f64 {
    let anchor = anchor_of(cluster, angles, node);
    let anchor_angle = anchor.and_then(|a| angles[a]).unwrap_or(0.0);
    let is_sibling = |&i: &usize| angles[i].is_none() && anchor_of(cluster, angles, i) == anchor;
    let siblings: Vec<usize> = (0..angles.len()).filter(is_sibling).collect();
    let at = siblings.iter().position(|&i| i == node).unwrap_or(0);
    anchor_angle + spread(anchor_angle, at, siblings.len(), shards(cluster))
}

/// Puts those behind the wall one below the other.
fn fill_bay(seats: &mut [Seat], size: Size) {
    let behind = seats.iter().filter(|seat| seat.in_bay).count();
    // A few leave room for a client's card below them.
    let height = if behind <= BAY_ROOMY_MAX && size == Size::L { 300.0 } else { 360.0 };
    let room = height / (behind.max(1) as f64);
    for (row, seat) in seats.iter_mut().filter(|seat| seat.in_bay).enumerate() {
        let y = if behind == 1 { 236.0 } else { 100.0 + room * (row as f64 + 0.5) };
        seat.at = Point { x: 729.0, y };
        seat.r = (seat.r - 1.0).min(room / 3.2);
    }
}

/// Where one more may sit on the ring: at its usual place, or in the middle of the widest gap if that is taken.
fn free_angle(taken: &[Option<f64>], usual: f64) -> f64 {
    let mut taken: Vec<f64> = taken.iter().flatten().map(|angle| angle.rem_euclid(360.0)).collect();
    let apart = |other: &f64| (usual - other).abs().min(360.0 - (usual - other).abs());
    if taken.iter().all(|other| apart(other) >= SEATS_APART) {
        return usual;
    }
    taken.order_by(f64::total_cmp);
    let next = taken.iter().skip(1).copied().chain(taken.first().map(|first| first + 360.0));
    let gaps = taken.iter().zip(next).map(|(&from, to)| (to - from, (from + to) / 2.0));
    gaps.max_by(|a, b| a.0.total_cmp(&b.0)).map_or(usual, |(_, middle)| middle)
}

/// Beside which node on the ring a node stands that is not on it: its master, else the one of its shard.
pub(super) fn anchor_of(cluster: &Cluster, angle_of: &[Option<f64>], i: usize) -> Option<usize> {
    let node = &cluster.nodes[i];
    let master = node.replica_of.map(usize::from).filter(|&m| angle_of.get(m).is_some_and(|a| a.is_some()));
    master.or_else(|| {
        (0..cluster.nodes.len()).find(|&j| cluster.nodes[j].shard == node.shard && angle_of[j].is_some())
    })
}

/// How far a replica stands from its master's direction, in degrees: the `at`-th of `of`.
fn spread(host_angle: f64, at: usize, of: usize, shards: u16) -> f64 {
    let low = host_angle.rem_euclid(360.0);
    let widest: f64 = if (150.0..=210.0).contains(&low) { 19.0 } else { 25.0 };
    let step = widest.min(0.24 * 360.0 / f64::from(shards.max(1)));
    match of {
        // Alone: towards the top, so that the master's own label keeps its place; at the bottom, to the right.
        0 | 1 => {
            if low <= 180.0 {
                -step
            } else {
                step
            }
        }
        _ => -step + 2.0 * step * at as f64 / (of - 1) as f64,
    }
}

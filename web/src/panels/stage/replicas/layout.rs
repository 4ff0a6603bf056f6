//! Where the line is, and where each server hangs.

use crate::panels::stage::client_cards::Card;
use crate::panels::stage::scene::Room;
use crate::panels::stage::scene::draw::Rect;
use crate::shared::geometry::{CARD_HEIGHT, Point, Seat};
use vitrine_collections::OrderBy;
use vitrine_protocol::model::{Cluster, NodeIndex};
use vitrine_protocol::questions::stage::replicas::{Line, Needs};

const CARD_WIDTH: f64 = 168.0;

/// What a server is to the line.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Tie {
    /// It is its stream.
    Main,
    Follows,
    /// It follows this server, which is not the main one.
    Chained(usize),
    /// It follows nobody, and its history was the same up to this offset.
    Forked(u64),
    /// It follows nobody, and has another history.
    Apart,
}

pub struct Plan {
    pub main: usize,
    /// The backlog. Its right end is now.
    pub bar: Rect,
    /// Where the dotted line of the dropped bytes begins.
    pub left: f64,
    pub seats: Vec<Seat>,
    pub ties: Vec<Tie>,
    /// Up to where on the line each server has the same stream.
    pub pins: Vec<Option<f64>>,
    /// The width of the words under a disc, and how many lines of them fit.
    pub slot: f64,
    pub lines: usize,
    pub cards: Vec<Card>,
    pub command: Point,
}

fn tie(cluster: &Cluster, line: Option<&Line>, main: usize, at: usize) -> Tie {
    match cluster.nodes[at].replica_of.map(usize::from) {
        _ if at == main => Tie::Main,
        Some(master) if master == main => Tie::Follows,
        Some(master) if master != at => Tie::Chained(master),
        _ => line.and_then(|line| line.streams[at].common).map_or(Tie::Apart, Tie::Forked),
    }
}

impl Plan {
    /// Without the `line`, the servers stand as their roles say.
    pub fn of(room: &Room, cluster: &Cluster, line: Option<&Line>) -> Plan {
        let count = cluster.nodes.len();
        let main = usize::from(line.map_or_else(
            || vitrine_protocol::questions::stage::replicas::main(cluster, |_| false),
            |line| line.main,
        ));
        let (side, beside, r) = if room.narrow { (12.0, 100.0, 19.0) } else { (24.0, 150.0, 26.0) };
        let free = room.bottom - room.top;
        let lines = [175.0, 210.0, 290.0].iter().filter(|&&least| free >= least).count() + 1;
        // The stems take what the words leave, up to a length that still reads as one drawing.
        let spare = (free - 2.0 * r - 110.0 - 16.0 * lines as f64).clamp(0.0, 130.0);
        let top = room.top + (free - 2.0 * r - 110.0 - 16.0 * lines as f64 - spare).max(0.0) / 2.0;
        let master = Point { x: room.width - beside, y: top + r + 4.0 };
        let x = side + (master.x - side) * 0.24;
        let bar = Rect {
            x,
            y: master.y + r + 22.0 + spare * 0.3,
            w: master.x - x,
            h: if room.narrow { 16.0 } else { 22.0 },
        };
        let ties: Vec<Tie> = (0..count).map(|at| tie(cluster, line, main, at)).collect();
        let lefts = (0..).map(|at| 116.0 + f64::from(at) * (CARD_WIDTH + 8.0));
        let card = |x: f64| {
            let at = Point { x, y: master.y - CARD_HEIGHT / 2.0 };
            Card { at, width: CARD_WIDTH, port: Point { x: x + CARD_WIDTH, y: at.y + 4.0 } }
        };
        let mut plan = Plan {
            main,
            bar,
            left: side,
            seats: vec![Seat { at: master, r, angle: 350.0, on_ring: false, in_bay: false }; count],
            pins: vec![None; count],
            ties,
            slot: ((room.width - 2.0 * side) / (count - 1).max(1) as f64).min(168.0),
            lines,
            cards: lefts
                .take_while(|x| !room.narrow && (*x == 116.0 || x + CARD_WIDTH < master.x - 220.0))
                .map(card)
                .collect(),
            command: Point {
                x: master.x - if room.narrow { 110.0 } else { 132.0 },
                y: master.y + if room.narrow { 0.0 } else { 12.0 },
            },
        };
        if let Some(line) = line {
            plan.pins = (0..count).map(|at| plan.pin(line, at)).collect();
        }
        plan.hang(room, cluster, bar.bottom() + 46.0 + spare * 0.7);
        plan
    }

    fn pin(&self, line: &Line, at: usize) -> Option<f64> {
        let (main, stream) = (&line.streams[self.main], &line.streams[at]);
        let foreign = self.ties[at] == Tie::Follows && stream.needs == Some(Needs::AllForeign);
        let behind =
            main.offset.saturating_sub(stream.common.filter(|_| at != self.main && !foreign)?) as f64;
        let held = main.backlog.map_or(0.0, |backlog| backlog.len as f64);
        Some(if behind <= held {
            self.bar.right() - self.bar.w * behind / held.max(1.0)
        } else {
            // It comes ever nearer to the left end, and never reaches it.
            self.bar.x - 14.0 - (self.bar.x - self.left - 24.0) * (1.0 - held / behind)
        })
    }

    /// Puts each server under its pin. Those that would be too close stand side by side.
    fn hang(&mut self, room: &Room, cluster: &Cluster, y: f64) {
        let own = |at: usize| match self.ties[at] {
            Tie::Forked(_) if cluster.nodes[at].process.is_up() => self.bar.right() + 1.0,
            _ => self.pins[at].unwrap_or(self.left),
        };
        // The replica of a replica stands before its master. Masters can form a circle, so the walk has an end.
        let wanted = |at: usize| {
            let up = |&at: &usize| if let Tie::Chained(master) = self.ties[at] { Some(master) } else { None };
            let chain = std::iter::successors(Some(at), up).take(self.ties.len());
            chain
                .enumerate()
                .last()
                .map_or(0.0, |(depth, head)| own(head) - (depth as f64 * 0.001) + head as f64 * 0.01)
        };
        let mut row: Vec<(f64, usize)> =
            (0..self.ties.len()).filter(|&at| at != self.main).map(|at| (wanted(at), at)).collect();
        row.order_by(|a, b| a.0.total_cmp(&b.0));
        let mut least = self.left + self.slot / 2.0;
        for (x, _) in &mut row {
            *x = x.max(least);
            least = *x + self.slot;
        }
        let mut most = (room.width - self.left - self.slot / 2.0)
            .min(self.bar.right().max(self.left + self.slot * (row.len() as f64 - 0.5)));
        for (x, at) in row.into_iter().rev() {
            let (x, r) = (x.min(most), if room.narrow { 17.0 } else { 21.0 });
            // The arrow keys go by the angle.
            self.seats[at] =
                Seat { at: Point { x, y }, r, angle: x / room.width * 300.0, on_ring: false, in_bay: false };
            most = x - self.slot;
        }
    }

    /// The place for a command that went to a server under the line: beside it, if no other server stands there.
    pub fn command_beside(&self, room: &Room, at: usize) -> Option<Point> {
        let (seat, (far, half)) =
            (self.seats[at].at, if room.narrow { (110.0, 66.0) } else { (132.0, 84.0) });
        let is_free = |place: &Point| {
            let mut row = self.seats.iter().filter(|other| other.at.y == seat.y);
            (half..room.width - half).contains(&place.x)
                && row.all(|other| (other.at.x - place.x).abs() > half + other.r)
        };
        [-far, far]
            .map(|dx| Point { x: seat.x + dx, ..seat })
            .into_iter()
            .find(is_free)
            .filter(|_| at != self.main)
    }

    /// The two ends of the link from a master to a replica. That of the main one begins at the replica's pin.
    pub fn link(&self, master: usize, replica: usize) -> (Point, Point) {
        let (from, to) = (&self.seats[master], &self.seats[replica]);
        let rim = |seat: &Seat, other: Point| {
            seat.at.toward(other, (seat.r + 7.0) / seat.at.distance(other).max(1.0))
        };
        let start = match (self.ties[replica], self.pins[replica]) {
            (Tie::Follows, Some(x)) if master == self.main => Point { x, y: self.bar.bottom() },
            (Tie::Follows, None) if master == self.main => {
                Point { x: self.left + 6.0, y: self.bar.y + self.bar.h / 2.0 }
            }
            _ => rim(from, to.at),
        };
        (start, rim(to, start))
    }

    /// All links, as master and replica.
    pub fn links(cluster: &Cluster) -> impl Iterator<Item = (usize, usize)> {
        let link = |(at, master): (usize, Option<NodeIndex>)| Some((usize::from(master?), at));
        cluster
            .nodes
            .iter()
            .map(|node| node.replica_of)
            .enumerate()
            .filter_map(link)
            .filter(|(master, at)| master != at)
    }
}

//! Draws what lies between eyes and servers: lines of sight, ballots, the table of the choice, walls and the steps.

use super::layout::{CARDS_MAX, EYE_SHAPE, LINE, Plan};
use super::words::{self, Wordings};
use crate::panels::machine;
use crate::panels::stage::client_cards::Client;
use crate::panels::stage::scene::draw::{self, Rect, SANS, centred, fitting, left, len, level};
use crate::panels::stage::scene::{self, Drawn, Room};
use crate::panels::stage::shown::{Detail, Shown};
use crate::panels::stage::{Props, glyph, links};
use crate::shared::geometry::Point;
use crate::shared::short_names;
use crate::shared::snapshot::Shared;
use vitrine_collections::OrderBy;
use vitrine_core::sentinel::FailoverState;
use vitrine_protocol::model::{Cluster, Decider, NodeIndex, Process, SLOTS, Step, Verdict, Watch, Watchers};
use vitrine_protocol::shared::words::thousands;
use yew::prelude::*;

/// How much wider the letters of a head are.
const HEAD_WIDER: f64 = 1.14;
/// A candidate that needs more votes gets no boxes for them.
const BOXES_MAX: usize = 5;

/// What the parts of the picture are drawn from.
struct Parts<'a> {
    props: &'a Props,
    cluster: &'a Cluster,
    room: &'a Room,
    plan: &'a Plan,
    all: Option<Watchers<'a>>,
    /// The names as they fit into a label.
    names: Vec<String>,
}

pub fn drawn(props: &Props, room: &Room, shown: Shown, mut clients: Vec<&Client>) -> Drawn {
    let cluster = &*props.cluster;
    if clients.len() > CARDS_MAX {
        clients.order_by_key(|client| !client.running);
        clients.truncate(CARDS_MAX);
    }
    let plan = Plan::of(room, cluster, &clients.iter().map(|client| client.with).collect::<Vec<_>>());
    let (all, mut names) = (Watchers::of(cluster), short_names::of_nodes(cluster, 14));
    for ((name, node), slot) in names.iter_mut().zip(&cluster.nodes).zip(&plan.slots) {
        if len(&node.name, SANS) * HEAD_WIDER <= *slot {
            name.clone_from(&node.name);
        }
    }
    let parts = Parts { props, cluster, room, plan: &plan, all, names };
    let labels: Vec<Vec<Wordings>> = (0..cluster.nodes.len()).map(|at| parts.label(at)).collect();
    let spoken = labels.iter().map(|lines| {
        words::in_full(lines).into_iter().map(|(_, words)| words).collect::<Vec<_>>().join(", ") + "."
    });
    let picture = html! {
        <g class="sn">
            <g>{ for parts.watches().map(|(at, watch)| parts.sight(at, watch)) }</g>
            <g>{ for clients.iter().zip(&plan.cards).map(|(client, card)| parts.asking(client, card.port)) }</g>
            <g>{ parts.walls() }</g>
            <g>{ for parts.watches().map(|(at, watch)| parts.ballots(at, watch)) }</g>
            <g>{ parts.table() }</g>
            <g>{ for labels.iter().enumerate().map(|(at, lines)| parts.words(at, lines)) }</g>
            <g>{ parts.steps() }</g>
            <g>{ parts.cluster_state() }</g>
        </g>
    };
    Drawn {
        spoken: spoken.collect::<Vec<_>>().join(" "),
        links: parts.links(shown.has(Detail::Faults) && !room.narrow),
        sentence: words::sentence(cluster, scene::foretells(props)),
        // Ballots and walls come before the last command.
        command: cluster.groups.is_empty() && parts.watches().all(|(_, watch)| watch.attempt.is_none()),
        layout: Shared::new(room.layout(plan.seats.clone(), plan.command)),
        cards: plan.cards.clone(),
        picture,
        buttons: Html::default(),
    }
}

fn line(from: Point, to: Point) -> String {
    format!("M{:.1} {:.1}L{:.1} {:.1}", from.x, from.y, to.x, to.y)
}

fn ballot(x: f64, y: f64, is_given: bool) -> Html {
    html! { <>
        { draw::path(if is_given { "bal bal--yes" } else { "bal" }, format!("M{x:.1} {y:.1}h11v11h-11z")) }
        if is_given { { draw::path("bal__tick", format!("M{:.1} {:.1}l2 2.2 3.8-4.4", x + 3.0, y + 5.5)) } }
    </> }
}

impl Parts<'_> {
    /// The Sentinels that run.
    fn watches(&self) -> impl Iterator<Item = (usize, &Watch)> {
        let running = self.cluster.nodes.iter().enumerate().filter(|(_, node)| node.process == Process::Up);
        running.filter_map(|(at, node)| Some((at, node.watch.as_deref()?)))
    }

    /// All words of a node. The first line has its name.
    fn label(&self, at: usize) -> Vec<Wordings> {
        let (node, name) = (&self.cluster.nodes[at], &self.names[at]);
        let short = match node.process {
            Process::Up if !node.troubles().is_empty() => machine::words::trouble(node.troubles()[0], 0).1,
            Process::Up if node.task().is_some() => "busy",
            Process::Up => "fault",
            Process::Loading => "loading",
            Process::Paused => "paused",
            Process::Crashed | Process::Killed | Process::Stopped => "down",
            Process::Removed => "removed",
        };
        let trouble = scene::trouble(self.props, at)
            .into_iter()
            .map(|(class, words)| (class, vec![words, short.to_owned()]));
        let mut lines: Vec<Wordings> = vec![("sc--head", vec![name.clone()])];
        lines.extend(trouble);
        if let (Some(all), Some(watch), Process::Up) = (&self.all, node.watch.as_deref(), node.process) {
            let [head, note] = words::eye(all, name, watch);
            lines[0] = head;
            lines.push(note);
            return lines;
        }
        let table = self.all.as_ref().and_then(Watchers::table).unwrap_or_default();
        let column = table.iter().find(|one| one.node == Some(at as NodeIndex));
        match column.filter(|one| self.plan.lines.1 == 4 || one.unfit.is_some()) {
            Some(one) => {
                lines.truncate(1);
                if one.is_best {
                    lines[0].1.insert(0, format!("{name} is chosen"));
                }
                lines.extend(words::column(one, Decider::of(table).map(|(_, decider)| decider)));
            }
            None => {
                lines.extend(self.verdict_of_cluster(at));
                lines.extend(words::server(self.cluster, self.all.as_ref(), at));
            }
        }
        lines
    }

    /// What the other nodes of a cluster think of a node, or how its election stands.
    fn verdict_of_cluster(&self, at: usize) -> Option<Wordings> {
        let jury = glyph::jury(self.cluster, at);
        match self.cluster.nodes[at].candidate {
            Some(vote) => Some(("sc--strong", vec![format!("{} of {} votes", vote.votes, vote.needed)])),
            None if jury.agrees > 0 => Some(("sc--alert", vec!["FAIL".into()])),
            None => jury.is_suspect().then(|| ("sc--alert", vec!["PFAIL".into()])),
        }
    }

    /// The lines that there is room for, each in the longest wording that fits.
    fn words(&self, at: usize, lines: &[Wordings]) -> Html {
        let (plan, seat, node) = (self.plan, &self.plan.seats[at], &self.cluster.nodes[at]);
        let room = if seat.on_ring { plan.lines.0 } else { plan.lines.1 };
        // A disc has room for four letters. Its name must not push out the news.
        let is_crowded = lines.len() > room && (room == 1 || node.name.chars().count() <= 4);
        let is_named =
            !node.is_sentinel() && (is_crowded || len(&self.names[at], SANS) * HEAD_WIDER > plan.slots[at]);
        let lines: Vec<_> = lines.iter().skip(is_named.into()).take(room).collect();
        let y = if seat.on_ring { plan.top + 12.0 } else { plan.words_y };
        let line = |(row, (class, wordings)): (usize, &&Wordings)| {
            let width = plan.slots[at] / if *class == "sc--head" { HEAD_WIDER } else { 1.0 };
            let wordings: Vec<&str> = wordings.iter().map(String::as_str).collect();
            centred(class, seat.at.x, y + LINE * row as f64, fitting(&wordings, width))
        };
        lines.iter().enumerate().map(line).collect()
    }

    /// The line from an eye to the master that it names.
    fn sight(&self, at: usize, watch: &Watch) -> Html {
        let Some(master) = watch.master else { return Html::default() };
        let (eye, seat) = (&self.plan.seats[at], &self.plan.seats[usize::from(master)]);
        let aside = ((seat.at.x - eye.at.x) / 8.0).clamp(-eye.r, eye.r);
        let from = Point { x: eye.at.x + aside, y: eye.at.y + eye.r + 3.0 - aside.abs() * 0.3 };
        let to = seat.at.toward(from, (seat.r + 14.0) / seat.at.distance(from).max(1.0));
        let is_silent = watch.verdict != Verdict::Trusts || watch.silent_tenths > 0;
        draw::path(if is_silent { "sn-sight sn-sight--silent" } else { "sn-sight" }, line(from, to))
    }

    /// The arrow from a client to the Sentinel that gave it its address.
    fn asking(&self, client: &Client, port: Point) -> Html {
        let Some(given) = client.given.as_ref().filter(|_| client.running) else { return Html::default() };
        let Some(eye) = self.plan.seats.get(usize::from(given.sentinel)) else { return Html::default() };
        let to = Point { x: eye.at.x + (port.x - eye.at.x).signum() * eye.r * EYE_SHAPE, y: eye.at.y + 10.0 };
        draw::path("sn-ask", line(port, to))
    }

    /// Under an eye: the votes of a candidate, the vote of a voter, or the news of a leader.
    fn ballots(&self, at: usize, watch: &Watch) -> Html {
        let (seat, slot) = (&self.plan.seats[at], self.plan.slots[at]);
        let whom = self.all.as_ref().and_then(|all| all.ballot(watch));
        let (boxes, given, wordings) = match (watch.attempt, whom) {
            (Some(attempt), _) if attempt.state >= FailoverState::ReconfReplicas => {
                (0, 0, [format!("◇ the master is {}", watch.master_name), format!("◇ {}", watch.master_name)])
            }
            (_, Some(whom)) if whom != at => {
                (1, 1, [format!("votes for {}", self.names[whom]), format!("for {}", self.names[whom])])
            }
            (Some(attempt), _) if !attempt.is_forced => {
                let needed = watch.votes_needed;
                // A leader has had its votes, also when it has forgotten them since.
                let votes = if watch.leads() { attempt.votes.max(needed) } else { attempt.votes };
                let wordings =
                    [format!("has {votes}, needs {needed}"), format!("{} of {needed}", votes.min(needed))];
                (if needed <= BOXES_MAX { needed } else { 0 }, votes, wordings)
            }
            _ => return Html::default(),
        };
        let boxes_len = boxes as f64 * 15.0;
        let text = fitting(&[&wordings[0], &wordings[1], ""], slot - boxes_len);
        let (x, y) = (seat.at.x - (boxes_len + len(&text, SANS)) / 2.0, seat.at.y + seat.r + 9.0);
        html! { <g>
            { for (0..boxes).map(|place| ballot(x + place as f64 * 15.0, y, place < given)) }
            { left("sc--strong sn-over", x + boxes_len + 1.0, y + 10.0, text) }
        </g> }
    }

    /// What marks the choice among the replicas' columns: the rules, a halo, and a frame around what decides.
    fn table(&self) -> Html {
        let (plan, table) = (self.plan, self.all.as_ref().and_then(Watchers::table));
        let Some((best, decider)) = table.and_then(Decider::of) else { return Html::default() };
        let Some(at) = best.node.map(usize::from) else { return Html::default() };
        let (seat, row_y) = (&plan.seats[at], |row: usize| plan.words_y + LINE * (row + 1) as f64);
        let row = words::RULES.iter().position(|(row, _)| *row == decider).filter(|_| plan.lines.1 == 4);
        let w = plan.slots[at].min(132.0);
        let below_cards = plan.cards.iter().all(|card| card.port.y + 48.0 < plan.words_y);
        let has_rules = plan.lines.1 == 4 && plan.bays[0].left > 160.0 && below_cards;
        html! { <>
            <circle class="halo" cx={format!("{:.1}", seat.at.x)} cy={format!("{:.1}", seat.at.y)} r={format!("{:.1}", seat.r + 10.0)} />
            if let Some(row) = row { { draw::rect("sn-decides", Rect { x: seat.at.x - w / 2.0, y: row_y(row) - 12.5, w, h: LINE }) } }
            if has_rules {
                { left("sc--head", 24.0, plan.words_y, "Selection rules") }
                { for words::RULES.iter().enumerate().map(|(row, (rule, words))| {
                    left(if *rule == decider { "sc--strong" } else { "sc--dim" }, 24.0, row_y(row), *words)
                }) }
            }
        </> }
    }

    fn walls(&self) -> Html {
        let (top, low) = (self.plan.top, self.plan.steps_y - 8.0);
        let between = self
            .plan
            .span(true)
            .map(|(x, _)| draw::path("sn-apart", format!("M{x:.1} {top:.1}V{:.1}", self.room.bottom)));
        let wall = |x: f64| draw::rect("rp-wall", Rect { x: x - 4.0, y: top, w: 8.0, h: low - top });
        self.plan.walls().map(wall).chain(between).collect()
    }

    /// The steps of a failover. While a wall parts the Sentinels, their words say how many each side has.
    fn steps(&self) -> Html {
        let plan = self.plan;
        let Some((_, right)) = plan.span(false) else { return Html::default() };
        let (x, now) = (if self.room.narrow { 12.0 } else { 24.0 }, self.all.as_ref().map(Watchers::step));
        let (each, first) = ((right - x) / 5.0, self.all.as_ref().map(|all| all.first.1));
        let bays: Vec<_> = plan.bays.iter().filter(|bay| !bay.is_cluster).collect();
        let steps = [Step::Watching, Step::Suspected, Step::Agreed, Step::Led, Step::Replaced];
        let is_roomy = words::steps(first).iter().all(|[long, _]| len(long, SANS) * HEAD_WIDER <= each - 8.0);
        let step = |(at, (step, [long, short])): (usize, (Step, [String; 2]))| {
            let (peg, class) = match Some(step).cmp(&now) {
                std::cmp::Ordering::Less => ("sn-peg sn-peg--done", ""),
                std::cmp::Ordering::Equal => ("sn-peg sn-peg--now", "sc--head"),
                std::cmp::Ordering::Greater => ("sn-peg", "sc--dim"),
            };
            let from = x + each * at as f64;
            html! { <>
                { level(peg, from, from + each - 8.0, plan.steps_y) }
                if plan.has_step_words && bays.len() == 1 {
                    { left(class, from, plan.steps_y + 18.0, if is_roomy { long } else { fitting(&[&short], each - 8.0) }) }
                }
            </> }
        };
        let needed = first.map(|watch| watch.votes_needed).filter(|_| scene::foretells(self.props));
        let sides = bays.iter().filter(|_| plan.has_step_words && bays.len() > 1).map(|bay| {
            let [long, shorter, short] = words::side(self.cluster, &bay.upper, needed);
            let text = fitting(&[&long, &shorter, &short], bay.right - bay.left - 8.0);
            centred("sc--strong", (bay.left + bay.right) / 2.0, plan.steps_y + 18.0, text)
        });
        steps.into_iter().zip(words::steps(first)).enumerate().map(step).chain(sides).collect()
    }

    /// Under a cluster: how many slots it serves.
    fn cluster_state(&self) -> Html {
        let Some((from, to)) = self.plan.span(true) else { return Html::default() };
        let (from, served, y) = (from + 10.0, self.cluster.slots_served(), self.plan.steps_y);
        let slots = format!("{} slots served", thousands(served.into()));
        let text = fitting(&[&format!("Cluster: {slots}"), &slots], (to - from) / HEAD_WIDER);
        html! { <>
            { level("sn-peg sn-peg--lacks", from, to - 8.0, y) }
            { level("sn-peg sn-peg--done", from, from + (to - 8.0 - from) * f64::from(served) / f64::from(SLOTS), y) }
            if self.plan.has_step_words { { left(if served == SLOTS { "sc--head" } else { "sc--alert" }, from, y + 18.0, text) } }
        </> }
    }

    /// The replication links, and the faults of any link.
    fn links(&self, menus: bool) -> Html {
        let (cluster, act) = (self.cluster, &self.props.act);
        let pairs = cluster
            .nodes
            .iter()
            .enumerate()
            .filter_map(|(at, node)| Some((usize::from(node.replica_of?), at)));
        let link = |(master, replica): (usize, usize)| {
            let (ends, bow) = self.plan.link(master, replica);
            links::bowed_replication(cluster, (master, replica), (ends, bow), menus, act)
        };
        let course = |from: usize, to: usize, share: f64| {
            let (ends, bow) = self.plan.link(from, to);
            links::bowed(ends, bow, share)
        };
        html! { <>
            <g>{ for pairs.filter(|(master, at)| master != at).map(link) }</g>
            <g>{ links::faults(cluster, &course, act) }</g>
        </> }
    }
}

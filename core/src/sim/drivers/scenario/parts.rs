//! Parts that several rows share, and how their arguments are read and written.

use super::args::Args;
use super::grammar::{Kind, Part};
use crate::sim::model::FaultKind;
use crate::sim::model::fault::{Delay, Direction, Link};
use Part::{Arg, Opt, Word};

pub(crate) const NODE: Part = Arg("NODE", Kind::Node);
pub(crate) const A: Part = Arg("A", Kind::Host);
pub(crate) const B: Part = Arg("B", Kind::Host);
const DIRECTION: &[(&str, &str)] = &[
    ("forward", "only from the first host to the second"),
    ("backward", "only from the second host to the first"),
];
pub(crate) const DIR: Part = Opt(&[Arg("direction", Kind::Choice(DIRECTION))]);
/// How long a fault lasts.
pub(crate) const FOR: Part = Opt(&[Word("for"), Arg("TIME", Kind::Time)]);
pub(crate) const SHARE: Part = Arg("SHARE", Kind::Share);
/// How many times as long something takes.
pub(crate) const TIMES: Part = Arg("FACTOR", Kind::Times);
/// Files of a node: one, or those of a folder.
pub(crate) const FILE: Part = Opt(&[Word("file"), Arg("PATH", Kind::Text)]);
pub(crate) const COUNT: Kind = Kind::Number(u32::MAX as u64);
pub(crate) const N: Part = Arg("N", COUNT);
pub(crate) const GROUPS: Part = Arg("HOST", Kind::Groups);

pub(crate) fn node(a: &Args) -> String {
    a.get_text("NODE")
}

pub(crate) fn link_of(a: &Args) -> Link {
    let dir = match a.maybe_text("direction").as_deref() {
        Some("forward") => Direction::Forward,
        Some("backward") => Direction::Backward,
        _ => Direction::Both,
    };
    Link { a: a.get_text("A"), b: a.get_text("B"), dir }
}

pub(crate) fn latency(a: &Args, delay: Delay) -> FaultKind {
    FaultKind::Latency { link: link_of(a), delay }
}

pub(crate) fn with_node(node: &str) -> Args {
    Args::new().text("NODE", node)
}

pub(crate) fn with_link(link: &Link) -> Args {
    let dir = match link.dir {
        Direction::Both => None,
        Direction::Forward => Some("forward".to_string()),
        Direction::Backward => Some("backward".to_string()),
    };
    Args::new().text("A", &link.a).text("B", &link.b).opt_text("direction", dir.as_ref())
}

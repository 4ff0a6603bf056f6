//! The syntax for server versions: `version` in the header, `as VERSION`, and `expect version`.
//!
//! The released enums cannot grow, so each of these is a special value of an existing variant, which is printed in the new syntax again.

use crate::sim::compat::setup::{NodeSetup, Setup};
use crate::sim::compat::versions::{marked, without_marks};
use crate::sim::drivers::scenario::args::Args;
use crate::sim::drivers::scenario::grammar::{Group, Kind, Part, Verb, row};
use crate::sim::drivers::scenario::parts::{FOR, NODE, node};
use crate::sim::drivers::scenario::{Command, Condition, Expect, Head, lex};
use crate::sim::support::text::quote;
use crate::version::Version;
use Part::{Arg, Opt, Word};
use vitrine_collections::OrdMap;

/// The name of each version in commands and in sentences.
pub(crate) const NAMES: &[(&str, &str)] = &[
    ("redis-7.0", "Redis 7.0"),
    ("redis-7.2", "Redis 7.2"),
    ("redis-8", "Redis 8.8"),
    ("valkey-9", "Valkey 9.1"),
];
const VERSION: Part = Arg("version", Kind::Choice(NAMES));
pub(crate) const AS: Part = Opt(&[Word("as"), VERSION]);
/// `expect version` is a [`Condition::Config`] of this directive, which no server has.
pub(crate) const DIRECTIVE: &str = "vitrine-version";

/// The rows.
#[rustfmt::skip] // as the table in verbs.rs
pub(crate) static ROWS: &[Verb] = &[
    row(Group::Head, "version", &[VERSION, Opt(&[Arg("NODE", Kind::NamesTill(&[]))])],
        "The server version of these nodes, or of all servers and Sentinels; `redis-7.0` by default.",
        "version valkey-9", |a| Command::Head(head(version_in(a).unwrap_or_default(), &a.get_names("NODE")))),
    row(Group::Checks, "expect", &[Word("version"), NODE, VERSION, Opt(&[Word("within"), Arg("WITHIN", Kind::Time)]), FOR],
        "A server or a Sentinel is running as this version.",
        "expect version A1 valkey-9 within 5s", |a| Command::Expect(Expect {
            what: Condition::Config { node: node(a), directive: DIRECTIVE.to_owned(), value: a.get_text("version") },
            within_us: a.maybe_num("WITHIN"), for_us: a.maybe_num("TIME"),
        })).keyed("expect-version"),
];

pub(crate) fn version_in(args: &Args) -> Option<Version> {
    args.maybe_text("version")?.parse().ok()
}

/// Adds the options `conf` and `as`.
pub(crate) fn with_conf(args: Args, conf: Option<&String>, version: Option<Version>) -> Args {
    let name = version.map(|version| version.name().to_owned());
    args.opt_text("CONF", conf).opt_text("version", name.as_ref())
}

/// Returns the node and the version of an `expect version`.
pub(crate) fn expected(condition: &Condition) -> Option<(&str, Version)> {
    let Condition::Config { node, directive, value } = condition else { return None };
    let version = value.parse::<Version>().ok().filter(|version| version.name() == value)?;
    (directive == DIRECTIVE).then_some((node, version))
}

/// The header line `version`. It adds the mark, with the quoted names of the nodes after it.
fn head(version: Version, nodes: &[String]) -> Head {
    let mut text = version.mark();
    nodes.iter().for_each(|node| text.extend([" ", &quote(node.as_bytes())]));
    Head::Conf { node: None, add: true, text }
}

/// Returns the version and the nodes of a header line `version`.
pub(crate) fn chosen_by(line: &Head) -> Option<(Version, Vec<String>)> {
    let Head::Conf { node: None, add: true, text } = line else { return None };
    let words = Version::name_in_mark(text)?;
    let (mut at, mut names) = (0, Vec::new());
    while let Some(token) = lex::next_token(words, at).ok()? {
        at = token.end;
        names.push(String::from_utf8(token.bytes).ok()?);
    }
    let (version, nodes) = names.split_first()?;
    let version = version.parse().ok()?;
    (head(version, nodes) == *line).then(|| (version, nodes.to_vec()))
}

/// What the lines of a header have said about versions. It also applies to nodes and configurations that later lines define.
#[derive(Default)]
pub(crate) struct Choices {
    all: Option<Version>,
    /// `None` for a node whose `conf` has its own mark.
    of_node: OrdMap<String, Option<Version>>,
}

impl Choices {
    /// Takes in a line `version`.
    pub fn choose(&mut self, version: Version, nodes: Vec<String>) {
        if nodes.is_empty() {
            *self = Choices { all: Some(version), of_node: OrdMap::new() };
        }
        self.of_node.extend(nodes.into_iter().map(|node| (node, Some(version))));
    }

    /// Takes in a line `conf`, before it changes the node.
    pub fn before_conf(&mut self, node: &NodeSetup, add: bool, has_mark: bool) {
        if has_mark {
            self.of_node.insert(node.name.clone(), None);
        } else if !add && let Some(choice @ None) = self.of_node.get_mut(&node.name) {
            *choice = Version::marked_in(&node.conf).or(self.all);
        }
    }

    /// Writes the marks.
    pub fn apply(&self, setup: &mut Setup) {
        for node in &mut setup.nodes {
            if let Some(version) = self.of_node.get(&node.name).copied().unwrap_or(self.all) {
                node.conf = marked(&node.conf, version);
            }
        }
    }
}

/// Returns a setup without the marks that `version` lines would write, and these lines.
pub(crate) fn extract(setup: &Setup) -> (Setup, Vec<Head>) {
    let mut plain = setup.clone();
    let mut chosen = Vec::new();
    for node in &mut plain.nodes {
        if let Some(version) = Version::marked_in(&node.conf)
            && marked(&node.conf, version) == node.conf
        {
            node.conf = without_marks(&node.conf);
            chosen.push((version, &node.name));
        }
    }
    let line = |&version: &Version| {
        let nodes: Vec<String> = chosen.iter().filter(|it| it.0 == version).map(|it| it.1.clone()).collect();
        let is_all = nodes.len() == setup.nodes.len();
        (!nodes.is_empty()).then(|| head(version, if is_all { &[] } else { &nodes }))
    };
    let lines = Version::ALL.iter().filter_map(line).collect();
    (plain, lines)
}

//! DNS faults: their form, their words and their scenario rows.
//!
//! [`Fault`] is released and cannot grow, so a DNS fault is a fault of the link between a host and the resolver. The link's second end is
//! `dns NAME`, or `dns *` for all names. No host has such a name, so partitions and faults of "every host" leave lookups alone.

use super::{ANY_HOST, Direction, Fault, Link, Scope};
use crate::sim::drivers::scenario::args::Args;
use crate::sim::drivers::scenario::grammar::row;
use crate::sim::drivers::scenario::parts::{FOR, fault};
use crate::sim::drivers::scenario::tool::{Ask, Family, On, choose, tool};
use crate::sim::drivers::scenario::{Command, Group, Kind, Part, Verb};
use crate::sim::model::op::Action;
use Part::{Arg, Opt, Word};

const RESOLVER: &str = "dns ";
/// The share of a stale resolver's answers that repeat an earlier one, in millionths.
const ALL_ANSWERS_PPM: u32 = 1_000_000;

/// What is wrong with a resolver.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum DnsTrouble {
    /// Lookups fail at once.
    Fail,
    /// Lookups get no answer, and fail after 10 s.
    Hang,
    /// Lookups return the address that a name had when the fault began.
    Stale,
}

/// A DNS fault, read from its [`Fault`].
#[derive(Clone, Copy)]
pub(crate) struct DnsFault<'a> {
    pub trouble: DnsTrouble,
    /// The host whose lookups it affects, or [`ANY_HOST`].
    pub host: &'a str,
    /// The name that it affects, or [`ANY_HOST`].
    pub name: &'a str,
}

/// Returns the name in the resolver's end of a link.
pub(crate) fn name_at_resolver(end: &str) -> Option<&str> {
    end.strip_prefix(RESOLVER)
}

/// Returns the resolver's end of a link, for a name.
pub(crate) fn resolver_for(name: &str) -> String {
    format!("{RESOLVER}{name}")
}

impl Fault {
    /// Returns the fault of the line `dns`: for one name or all, on one host or all.
    pub fn dns(trouble: DnsTrouble, name: Option<&str>, host: Option<&str>) -> Fault {
        let link = Link::both(host.unwrap_or(ANY_HOST), &resolver_for(name.unwrap_or(ANY_HOST)));
        match trouble {
            DnsTrouble::Fail => Fault::Cut { link },
            DnsTrouble::Hang => Fault::Hold { link },
            DnsTrouble::Stale => Fault::Duplicate { link, ppm: ALL_ANSWERS_PPM },
        }
    }

    /// Returns what is wrong with the resolver, if this is a DNS fault.
    pub fn dns_trouble(&self) -> Option<DnsTrouble> {
        self.as_dns().map(|dns| dns.trouble)
    }

    pub(crate) fn as_dns(&self) -> Option<DnsFault<'_>> {
        let (trouble, link) = match self {
            Fault::Cut { link } => (DnsTrouble::Fail, link),
            Fault::Hold { link } => (DnsTrouble::Hang, link),
            Fault::Duplicate { link, ppm: ALL_ANSWERS_PPM } => (DnsTrouble::Stale, link),
            _ => return None,
        };
        let name = name_at_resolver(&link.b).filter(|_| link.dir == Direction::Both)?;
        Some(DnsFault { trouble, host: &link.a, name })
    }
}

impl Scope {
    /// Returns the scope of `heal dns`, which covers all DNS faults.
    pub fn dns() -> Scope {
        Scope::Link { a: ANY_HOST.to_owned(), b: resolver_for(ANY_HOST) }
    }

    pub(crate) fn is_dns(&self) -> bool {
        matches!(self, Scope::Link { a, b } if a == ANY_HOST && name_at_resolver(b) == Some(ANY_HOST))
    }
}

impl DnsFault<'_> {
    pub fn words(self) -> String {
        let of = if self.name == ANY_HOST { String::new() } else { format!(" of {}", self.name) };
        let on = if self.host == ANY_HOST { String::new() } else { format!(" on {}", self.host) };
        let what = match self.trouble {
            DnsTrouble::Fail => "fail",
            DnsTrouble::Hang => "hang",
            DnsTrouble::Stale => "return stale addresses",
        };
        format!("DNS lookups{of}{on} {what}")
    }

    pub fn line(self) -> (&'static str, Args) {
        let one = |name: &str| (name != ANY_HOST).then(|| name.to_owned());
        let trouble = match self.trouble {
            DnsTrouble::Fail => "fail",
            DnsTrouble::Hang => "hang",
            DnsTrouble::Stale => "stale",
        };
        let args = Args::new().text("trouble", trouble).opt_text("HOST", one(self.host).as_ref());
        (
            if self.name == ANY_HOST { "dns" } else { "dns-name" },
            args.opt_text("NODE", one(self.name).as_ref()),
        )
    }

    /// Returns true if it affects a lookup of `name` on `host`.
    pub fn affects(self, host: &str, name: &str) -> bool {
        [ANY_HOST, host].contains(&self.host)
            && (self.name == ANY_HOST || self.name.eq_ignore_ascii_case(name))
    }
}

const TROUBLES: &[(&str, &str)] = &[
    ("fail", "lookups fail immediately"),
    ("hang", "lookups time out after 10 s"),
    ("stale", "lookups return the present address, even after it changes"),
];
const TROUBLE: Part = Arg("trouble", Kind::Choice(TROUBLES));
const ON_HOST: Part = Opt(&[Word("on"), Arg("HOST", Kind::Host)]);
const WHICH: Ask = choose("trouble", "Fault", TROUBLES);

fn command(args: &Args) -> Command {
    let trouble = match args.get_text("trouble").as_str() {
        "fail" => DnsTrouble::Fail,
        "hang" => DnsTrouble::Hang,
        _ => DnsTrouble::Stale,
    };
    fault(args, Fault::dns(trouble, args.maybe_text("NODE").as_deref(), args.maybe_text("HOST").as_deref()))
}

/// The rows.
#[rustfmt::skip] // as the other tables of rows
pub(crate) static ROWS: &[Verb] = &[
    row(Group::Network, "dns", &[TROUBLE, ON_HOST, FOR],
        "DNS lookups fail, hang, or keep returning the present addresses, on all hosts or on one. A lookup that hangs blocks a server or Sentinel for 10 s.",
        "dns hang on A2 for 30s", command)
        .tools(&[
            tool("DNS fault", "i-dns").family(Family::Compound).asks(&[WHICH])
                .help("DNS lookups fail, hang or return stale addresses on all hosts."),
            tool("DNS fault on this host", "i-dns").on(On::Node).asks(&[WHICH])
                .help("This host's DNS lookups fail, hang or return stale addresses."),
        ]),
    row(Group::Network, "dns", &[TROUBLE, Arg("NODE", Kind::Host), ON_HOST, FOR],
        "The same for lookups of one node's name.",
        "dns fail A1", command).keyed("dns-name")
        .tools(&[tool("DNS fault for this name", "i-dns").on(On::Node).given(&[("HOST", "")]).asks(&[WHICH])
            .help("DNS lookups of this node's name fail, hang or return a stale address.")]),
    row(Group::Healing, "heal", &[Word("dns")],
        "Ends all DNS faults.",
        "heal dns", |_| Command::Act(Action::Heal { scope: Scope::dns() })).keyed("heal-dns"),
];

//! Which version opened files are simulated as.
//!
//! An image or a node's own `INFO` decides for that node. All other evidence counts for the whole setup: a replica that
//! stayed on the default version could not sync from a master whose files name a newer one.
//!
//! A mark is a comment such as `# vitrine-version: valkey-9`, with which a configuration names its version.

use super::found::{Found, Kind, Product};
use super::text::read_text;
use crate::newer;
use crate::release::Release;
use crate::words;
use vitrine_collections::OrdSet;
use vitrine_core::config::lookup_in;
use vitrine_core::sim::stored;
use vitrine_core::version::Version;

/// A version, and how it was chosen.
#[derive(Clone, Debug, Default)]
pub(super) struct Chosen {
    pub version: Version,
    /// The real server is this very version, so it rejects the directives of others.
    pub is_exact: bool,
    /// The user or a file fixes the real server's release series. Otherwise, it may be newer than any known one.
    pub is_pinned: bool,
    /// The node's own image names `release`.
    pub is_image: bool,
    /// The user chose it, and no file can change it.
    pub is_forced: bool,
    /// The release that an image, `INFO` or a data file names.
    pub release: Option<Release>,
    /// The sentence that tells the user; empty if the files name no version.
    pub note: String,
}

impl Chosen {
    /// Chooses the version for a release that `source` names.
    pub fn of(release: Release, source: &str) -> Chosen {
        let version = release.version();
        let is_exact = release.is_simulated();
        Chosen {
            version,
            is_exact,
            is_pinned: release.is_fixed(),
            release: Some(release),
            note: release.explain(source),
            ..Chosen::default()
        }
    }

    /// Chooses the version that the mark in a configuration names.
    pub fn named_in(conf: &str) -> Option<Chosen> {
        let version = stored::version(conf)?;
        let note = format!("A configuration names {version}.");
        Some(Chosen { version, is_pinned: true, note, ..Chosen::default() })
    }

    /// Chooses the version for the fields of `INFO`. Valkey also reports a `redis_version`.
    pub fn of_info<'a>(field: impl Fn(&str) -> Option<&'a str>) -> Option<Chosen> {
        let release =
            |name: &str| Release::parse(name.starts_with('v'), field(name)?).filter(|it| it.major.is_some());
        Some(Chosen::of(release("valkey_version").or_else(|| release("redis_version"))?, "INFO"))
    }

    /// Applies the mark in a node's configuration. An exported file keeps its mark when its real server is upgraded, so
    /// a conflict with the release that other files name is reported, and an exact release wins it.
    pub fn with_mark_in(self, conf: &str) -> Chosen {
        let Some(marked) = Chosen::named_in(conf).filter(|_| !self.is_forced) else { return self };
        let mark = stored::version_line(marked.version);
        let is_conflict = marked.version != self.version;
        match self.release.filter(|_| is_conflict) {
            Some(_) if self.is_exact => {
                Chosen { note: format!("{} The line `{mark}` is ignored.", self.note), ..self }
            }
            Some(release) => Chosen {
                note: format!(
                    "{} Other files name {release}: if that is right, remove the line `{mark}`.",
                    marked.note
                ),
                ..marked
            },
            None if self.is_exact => self,
            None => marked,
        }
    }

    /// Returns a node's own choice if it has one, unless this one is forced.
    pub fn or_own(&self, own: Option<Chosen>) -> Chosen {
        own.filter(|_| !self.is_forced).unwrap_or_else(|| self.clone())
    }

    /// Returns the real release, if it is not the simulated one or replaces the one that `conf` records.
    pub fn real_release(&self, conf: &str) -> Option<String> {
        let release = self.release.filter(|it| it.major.is_some())?;
        (!release.is_simulated() || stored::release(conf).is_some()).then(|| release.to_string())
    }

    /// Returns the line that selects this version in a configuration. The default version needs none.
    pub fn mark_line(&self) -> String {
        if self.is_forced { stored::version_line(self.version) + "\n" } else { mark_line(self.version) }
    }
}

/// Returns the line that selects a version in a configuration. The default version needs none.
pub(super) fn mark_line(version: Version) -> String {
    if version == Version::default() { String::new() } else { stored::version_line(version) + "\n" }
}

fn rank(chosen: &Chosen) -> Option<usize> {
    Version::ALL.iter().position(|version| *version == chosen.version)
}

/// Chooses the newest version that wrote one of these files.
pub(super) fn of_dumps<'a>(products: impl Iterator<Item = &'a Product>) -> Option<Chosen> {
    let chosen = |product: &Product| {
        let is_valkey = product.name == "Valkey";
        let named = Release::parse(is_valkey, &product.version).filter(|release| release.major.is_some());
        let by_format = match product.format {
            ..=10 => None,
            11 => Release::parse(is_valkey, "7.2"),
            _ => Release::parse(is_valkey, ""),
        };
        // The data may be older than the server that loads it.
        Some(Chosen {
            is_exact: false,
            is_pinned: false,
            ..Chosen::of(named.or(by_format)?, "The data file")
        })
    };
    products.filter_map(chosen).max_by_key(rank)
}

/// Returns the directives that Redis 7.0 lacks in a configuration or in the output of `CONFIG GET`.
fn newer_directives(text: &str) -> impl Iterator<Item = String> {
    let name = |line: &str| {
        let line = line.trim_start_matches(|c: char| c.is_ascii_digit() || " \t)\"".contains(c));
        line.split([' ', '\t', '"']).next().unwrap_or_default().to_ascii_lowercase()
    };
    text.lines().map(name).filter(|name| newer::is_simulated(name))
}

fn has_directive(version: Version, directive: &str) -> bool {
    lookup_in(version, directive.as_bytes()).is_some()
}

/// Chooses the version of a setup by `INFO`, then by its marks, then by its dumps and directives.
pub(super) fn of_files(found: &[Found]) -> Chosen {
    let mut info = None;
    let mut marked = None;
    let mut directives = OrdSet::new();
    for Found { file, kind } in found {
        let is_text = matches!(kind, Kind::RedisConf | Kind::SentinelConf | Kind::Output);
        let Some((text, _)) = is_text.then(|| read_text(file).ok()).flatten() else { continue };
        marked = marked.or_else(|| Chosen::named_in(&text));
        let field = |name: &str| text.split_once(&format!("{name}:")).map(|(_, value)| value);
        info = info.or_else(|| Chosen::of_info(field).filter(|_| *kind == Kind::Output));
        directives.extend(newer_directives(&text));
    }
    let products = found.iter().filter_map(|found| match &found.kind {
        Kind::Dump(product) | Kind::Aof { preamble: Some(product) } => Some(product),
        _ => None,
    });
    let known =
        |version: Version| directives.iter().filter(|name| has_directive(version, name)).collect::<Vec<_>>();
    // Of equals, the last one wins, which is the oldest.
    let version = Version::ALL.iter().rev().copied().max_by_key(|&it| known(it).len()).unwrap_or_default();
    let dump = of_dumps(products).filter(|dump| known(dump.version).len() == known(version).len());
    // `INFO` is of one node, so it does not override the marks of the others.
    let info = info.map(|info| Chosen { is_exact: info.is_exact && marked.is_none(), ..info });
    info.or(marked).or(dump).unwrap_or_else(|| match &known(version)[..] {
        [] => Chosen::default(),
        names => {
            let note =
                format!("The files are simulated as {version}, because they use {}.", words::list(names));
            Chosen { version, note, ..Chosen::default() }
        }
    })
}

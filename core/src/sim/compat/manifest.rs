//! How a setup carries a Kubernetes manifest. [`Setup`] cannot grow, so the manifest is a comment in the configuration of its first node.

use crate::sim::compat::setup::Setup;
use crate::sim::model::deployment::{Addresses, Options};

/// The line before a manifest. The options follow.
pub const MARK: &str = "# vitrine-kubernetes:";
/// The line with which a user accepts gaps, in a manifest or in any node's configuration.
pub const ACCEPT_GAPS: &str = "# vitrine: accept gaps";
/// What each line of the manifest begins with.
const LINE_MARK: &str = "#|";

/// Returns the comment that carries a manifest.
pub fn carry(manifest: &str, options: Options) -> String {
    let (machines, addresses) = (options.machines.unwrap_or(0), options.addresses.word().unwrap_or("mixed"));
    let lines = manifest.split_inclusive('\n').flat_map(|line| [LINE_MARK, line]);
    format!("{MARK} {machines} {addresses}\n") + &lines.collect::<String>()
}

/// Returns the manifest that a configuration carries.
pub(crate) fn carried_by(conf: &str) -> Option<(String, Options)> {
    let mut lines = conf.split_inclusive('\n').skip_while(|line| !line.starts_with(MARK));
    let mut words = lines.next()?[MARK.len()..].split_whitespace();
    let machines = words.next()?.parse().ok().filter(|count| *count > 0);
    let text = lines.map_while(|line| line.strip_prefix(LINE_MARK)).collect();
    Some((text, Options { machines, addresses: Addresses::of_word(words.next()) }))
}

/// Returns a configuration without the manifest.
pub(crate) fn without_manifest(conf: &str) -> String {
    conf.split_inclusive('\n')
        .filter(|line| !line.starts_with(MARK) && !line.starts_with(LINE_MARK))
        .collect()
}

/// Returns true if a manifest or a configuration has the line [`ACCEPT_GAPS`]. That may be in the manifest that a configuration carries.
pub fn accepts_gaps(text: &str) -> bool {
    text.lines().any(|line| line.trim_start_matches(LINE_MARK).trim() == ACCEPT_GAPS)
}

impl Setup {
    /// The text of its manifest, if its nodes are pods.
    #[doc(hidden)]
    pub fn manifest(&self) -> Option<(String, Options)> {
        self.nodes.iter().find_map(|node| carried_by(&node.conf))
    }

    /// Returns true if its nodes are pods.
    #[doc(hidden)]
    pub fn has_manifest(&self) -> bool {
        self.nodes.iter().any(|node| node.conf.lines().any(|line| line.starts_with(MARK)))
    }

    /// Returns true if it has the line [`ACCEPT_GAPS`].
    #[doc(hidden)]
    pub fn accepts_gaps(&self) -> bool {
        self.nodes.iter().any(|node| accepts_gaps(&node.conf))
    }
}

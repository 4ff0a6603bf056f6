//! The user's files, and which of them each node comes from.

use std::sync::Arc;
use vitrine_collections::OrdMap;
use vitrine_core::sim::World;

/// The texts of files, by their paths from the working directory.
pub type Texts = OrdMap<String, String>;

/// Starts the setup again, with these texts in place of their files. Returns `None` if they no longer describe
/// the same setup, or if it does not start.
pub type Import = Arc<dyn Fn(&Texts) -> Option<World> + Send + Sync>;

/// Where a node is defined.
#[derive(Clone, Default)]
pub struct Origin {
    /// The node's name.
    pub node: String,
    /// Its Compose service.
    pub service: Option<String>,
    /// The configuration files and scripts that it reads.
    pub files: Vec<String>,
}

/// The files of a setup. With them, an audit writes its fixes as patches, and tests the patched files.
pub struct Sources {
    /// The files that a patch can change, byte for byte.
    pub texts: Texts,
    /// The Compose files or manifests among them. A file comes before those that override it.
    pub definitions: Vec<String>,
    /// The Compose files among `texts` that use `extends`, also those of other setups. A patch must keep them valid.
    pub extenders: Vec<String>,
    /// One for each node.
    pub origins: Vec<Origin>,
    /// The file that a flaw points to if none of `texts` defines its node, such as saved output.
    pub fallback: Option<String>,
    /// Imports patched files.
    pub import: Import,
}

impl Sources {
    pub(crate) fn origin(&self, node: &str) -> Option<&Origin> {
        self.origins.iter().find(|it| it.node == node)
    }

    /// Returns the text of a file, without a byte order mark and with LF as its line end.
    pub(crate) fn text(&self, path: &str) -> String {
        self.texts[path].trim_start_matches('\u{feff}').replace("\r\n", "\n")
    }
}

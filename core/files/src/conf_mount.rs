//! Where a container has its configuration file. That decides what an edit in a runbook does.

use crate::labels::Label;
use vitrine_core::sim::World;

/// Where the file is stored.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Storage {
    /// The server reads no file that an edit could reach.
    Nowhere,
    /// Every start generates it from a mounted template.
    Template,
    /// A file of the host is mounted by itself.
    File,
    /// It is in a mounted folder of the host.
    Folder,
    /// It is in a volume.
    Volume,
    /// It is in the image, or in the container's writable layer.
    Layer,
}

/// The word for each storage in a [`Label`].
const WORDS: [(Storage, &str); 6] = [
    (Storage::Nowhere, "none"),
    (Storage::Template, "template"),
    (Storage::File, "file"),
    (Storage::Folder, "folder"),
    (Storage::Volume, "volume"),
    (Storage::Layer, "layer"),
];
const READ_ONLY: &str = "read-only";
const SHARED: &str = "shared";

/// The configuration file of a container.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ConfMount {
    /// Where it is stored.
    pub storage: Storage,
    /// The container cannot write it.
    pub is_read_only: bool,
    /// Another node reads the same file of the host.
    pub is_shared: bool,
    /// Its path in the container; empty if that is unknown.
    pub path: String,
}

impl ConfMount {
    /// Records it in a node's configuration.
    pub fn write(&self, conf: &mut String) {
        let storage = WORDS.iter().find(|it| it.0 == self.storage).map(|it| it.1);
        let is_plain =
            self.path.starts_with('/') && !self.path.contains(' ') && Label::Conf.allows(&self.path);
        let words = [
            storage,
            self.is_read_only.then_some(READ_ONLY),
            self.is_shared.then_some(SHARED),
            is_plain.then_some(self.path.as_str()),
        ];
        Label::Conf.write(conf, &words.into_iter().flatten().collect::<Vec<_>>().join(" "));
    }

    /// Returns that of a node, if the node came from a Compose file.
    pub fn of(world: &World, node: u32) -> Option<ConfMount> {
        let words: Vec<&str> = Label::Conf.of(world, node)?.split(' ').collect();
        Some(ConfMount {
            storage: WORDS.iter().find(|it| it.1 == words[0])?.0,
            is_read_only: words.contains(&READ_ONLY),
            is_shared: words.contains(&SHARED),
            path: words.iter().find(|word| word.starts_with('/')).copied().unwrap_or_default().to_owned(),
        })
    }
}

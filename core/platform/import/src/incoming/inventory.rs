//! All files of one import.

use super::found::{Found, Kind};
use super::input_file::InputFile;
use super::keys::KeySet;
use super::note::Problem;
use super::version::Chosen;
use vitrine_collections::OrdMap;
use vitrine_core::version::Version;

/// The files of one import, with their detected types.
#[derive(Clone, Debug, Default)]
pub struct Incoming {
    /// The files in their original order. An archive is replaced by its contents.
    pub found: Vec<Found>,
    /// The data among them: each dump, and each append-only file with its parts.
    pub keys: Vec<KeySet>,
    /// The name of the folder in which the paths start, if the caller knows it. It names a Compose project there.
    pub folder_name: String,
    /// The .env files that only accompany named Compose files. As with `docker compose -f`, their `COMPOSE_FILE` is ignored.
    pub implied_env_files: Vec<String>,
    /// The Compose files to merge into one project, in order, as with `docker compose -f`.
    pub compose_order: Vec<String>,
    /// The shell's variables, which a Compose project prefers to those of its .env file.
    pub environment: OrdMap<String, String>,
    /// Whether a Compose project is offered even if another one extends its services.
    pub offers_extended_files: bool,
    /// The version of the servers that name none of their own.
    pub(super) chosen: Chosen,
}

impl Incoming {
    /// The unusable files, each with the reason. Unknown and empty files are omitted if any file is usable,
    /// because folders often contain logs.
    pub fn unusable(&self) -> impl Iterator<Item = (&InputFile, &Problem)> {
        let useful = self.found.iter().any(|found| !matches!(found.kind, Kind::Unusable(_)));
        self.found.iter().filter_map(move |found| match &found.kind {
            Kind::Unusable(Problem::Unknown | Problem::Empty) if useful => None,
            Kind::Unusable(problem) => Some((&found.file, problem)),
            _ => None,
        })
    }

    /// The files of a kind.
    pub(super) fn of_kind(&self, kind: &Kind) -> impl Iterator<Item = &InputFile> {
        self.found.iter().filter(move |found| &found.kind == kind).map(|found| &found.file)
    }

    /// Simulates all servers as this version, whatever the files say.
    pub fn force_version(&mut self, version: Version) {
        let note = format!("All servers are simulated as {version}, as you chose.");
        self.chosen =
            Chosen { version, is_exact: true, is_pinned: true, is_forced: true, note, ..Chosen::default() };
    }
}

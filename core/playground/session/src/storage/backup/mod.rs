//! The file format of a saved cluster. It holds the same records as the browser's store, so it can also
//! rescue a store that the page cannot read. [`Export`] writes a running cluster in this format.
//!
//! The text is JSON: `[{ "name", "version", "stores": { store: [[key, value], …] } }]`, with bytes as
//! `{ "u8": BASE64 }`.

mod export;

pub use export::{Export, ExportError};

use crate::storage::durable_snapshot::FileRecord;
use crate::storage::records::{BlockRecord, Meta, Records};
use crate::storage::{DATABASE, VERSION, WORLD};
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use serde::Deserialize;
use serde_json::{Value, json};
use std::borrow::Cow;
use vitrine_collections::OrderBy;

const NOT_A_BACKUP: &str = "This file is not a cluster saved by Vitrine";

/// Why a text is not a saved cluster.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum BackupError {
    #[error("This saved cluster is truncated. Copy or download it again.")]
    Truncated,
    /// `reason` is the message of `serde_json`.
    #[error("{NOT_A_BACKUP}: {reason}.")]
    InvalidJson { reason: String },
    #[error("{NOT_A_BACKUP}: it contains no database `{DATABASE}`.")]
    NoDatabase,
    #[error(
        "A newer version of Vitrine saved this file (format {version}; this page reads {VERSION}): \
         reload the page for the newest version."
    )]
    NewerVersion { version: u32 },
    #[error("{NOT_A_BACKUP}: block ({file_id}, {index}): {cause}.")]
    InvalidBlock { file_id: u32, index: u32, cause: base64::DecodeError },
}

#[derive(Deserialize)]
struct Database<'a> {
    name: String,
    version: u32,
    #[serde(borrow)]
    stores: Stores<'a>,
}

#[derive(Deserialize)]
struct Stores<'a> {
    #[serde(default)]
    meta: Vec<(String, Value)>,
    #[serde(default)]
    names: Vec<(String, (u32, u64))>,
    #[serde(default, borrow)]
    blocks: Vec<((u32, u32), Bytes<'a>)>,
}

#[derive(Deserialize)]
struct Bytes<'a> {
    /// Borrowed, because the blocks are nearly all of the text.
    #[serde(borrow)]
    u8: Cow<'a, str>,
}

/// Writes the format piece by piece. The names come last, because a file's length is known only after its
/// blocks.
struct Encoder {
    /// The text that the caller has not taken yet.
    text: String,
    has_blocks: bool,
}

impl Encoder {
    fn new(meta: Option<&Meta>) -> Encoder {
        let meta = json!(meta.map(|meta| (WORLD, meta)).as_slice());
        let text =
            format!(r#"[{{"name":"{DATABASE}","version":{VERSION},"stores":{{"meta":{meta},"blocks":["#);
        Encoder { text, has_blocks: false }
    }

    fn add_block(&mut self, file_id: u32, index: u32, bytes: &[u8]) {
        let comma = if self.has_blocks { "," } else { "" };
        self.has_blocks = true;
        self.text += &format!(r#"{comma}[[{file_id},{index}],{{"u8":""#);
        STANDARD.encode_string(bytes, &mut self.text);
        self.text += r#""}]"#;
    }

    fn finish(&mut self, names: &[(String, FileRecord)]) {
        let names: Vec<Value> = names.iter().map(|(name, file)| json!([name, [file.id, file.len]])).collect();
        self.text += &format!(r#"],"names":{}}}}}]"#, Value::Array(names));
    }
}

/// Returns true if a text looks like an exported store rather than a scenario or a link.
pub fn is_backup(text: &str) -> bool {
    text.trim_start().starts_with('[')
}

/// Serializes the records.
pub fn to_text(records: &Records) -> String {
    let mut encoder = Encoder::new(records.meta.as_ref());
    for block in &records.blocks {
        encoder.add_block(block.file_id, block.index, &block.bytes);
    }
    encoder.finish(&records.names);
    encoder.text
}

/// Parses an exported store.
///
/// # Errors
/// The text is not a valid export. The message has the position.
pub fn from_text(text: &str) -> Result<Records, BackupError> {
    let text = text.trim_start_matches('\u{feff}');
    let invalid_json = |error: serde_json::Error| BackupError::InvalidJson { reason: error.to_string() };
    let databases: Vec<Database> = serde_json::from_str(text)
        .map_err(|error| if error.is_eof() { BackupError::Truncated } else { invalid_json(error) })?;
    let Some(database) = databases.into_iter().find(|database| database.name == DATABASE) else {
        return Err(BackupError::NoDatabase);
    };
    if database.version > VERSION {
        return Err(BackupError::NewerVersion { version: database.version });
    }

    let Stores { meta, names, blocks } = database.stores;
    let world = meta.into_iter().find(|(key, _)| key == WORLD).map(|(_, value)| value);
    let meta: Option<Meta> = world.map(serde_json::from_value).transpose().map_err(invalid_json)?;

    let mut records = Records { meta, ..Records::default() };
    records.names = names.into_iter().map(|(key, (id, len))| (key, FileRecord { id, len })).collect();
    for ((file_id, index), bytes) in blocks {
        let bytes = STANDARD.decode(&*bytes.u8).map_err(|cause| BackupError::InvalidBlock {
            file_id,
            index,
            cause,
        })?;
        records.blocks.push(BlockRecord { file_id, index, bytes });
    }
    records.blocks.order_by_key(|block| (block.file_id, block.index));
    Ok(records)
}

#[cfg(test)]
mod tests {
    use super::*;

    const RELEASED: &str =
        include_str!("../../../../../../tests/stored/ca545ae/clusters/hosts/indexeddb.json");

    #[test]
    fn an_exported_store_round_trips() {
        let records = from_text(RELEASED).unwrap();
        assert_eq!(from_text(&to_text(&records)), Ok(records.clone()));
        let stored = records.into_world().unwrap().expect("a world");
        assert_eq!(stored.images.len(), 6);
    }

    #[test]
    fn invalid_exports_are_rejected_with_a_reason() {
        for (text, why) in [
            ("[]", "it contains no database"),
            ("[1]", "line 1"),
            (&RELEASED[..RELEASED.len() / 2], "is truncated"),
            ("[{\"name\":\"vitrine\",\"version\":2,\"stores\":{}}]", "A newer version"),
            (
                "[{\"name\":\"vitrine\",\"version\":1,\"stores\":{\"blocks\":[[[0,0],{\"u8\":\"?\"}]]}}]",
                "block (0, 0)",
            ),
        ] {
            let refused = from_text(text).unwrap_err().to_string();
            assert!(refused.contains(why), "{text}: {refused}");
        }
    }
}

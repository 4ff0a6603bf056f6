//! What a file says of itself: who wrote it, and what of it cannot be taken over.

use crate::store::Str;
use std::collections::BTreeMap;

/// How many of the keys that were left out are listed by name.
const LISTED_MAX: usize = 10_000;

/// A product that writes RDB files.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum RdbProduct {
    /// Redis, or any server that does not call itself Valkey.
    #[default]
    Redis,
    /// The file begins with `VALKEY` or has the field `valkey-ver`.
    Valkey,
}

impl RdbProduct {
    /// Its name.
    pub fn name(self) -> &'static str {
        match self {
            RdbProduct::Redis => "Redis",
            RdbProduct::Valkey => "Valkey",
        }
    }
}

/// Who wrote a file.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct RdbOrigin {
    /// The product, by the first bytes and the field `valkey-ver`.
    pub product: RdbProduct,
    /// The version of the format; 0 before it has been read.
    pub format: u16,
    /// The version of the server (`redis-ver`, `valkey-ver`), which files of Redis 3.2 and later have.
    pub server_version: Option<String>,
}

/// A key that was left out.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RdbLeftOutKey {
    /// Its database.
    pub db: usize,
    /// Its name.
    pub key: Str,
    /// The module that its value belongs to, by the name of its type (`ReJSON-RL`); or a type that came after Redis 7.0 and that no type
    /// of ours can stand for, such as `array`.
    pub module: String,
}

/// What was left out of a file: data of modules, and of types that came after Redis 7.0.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct RdbLeftOut {
    /// The keys, the first 10,000 of them.
    pub keys: Vec<RdbLeftOutKey>,
    /// How many keys each module or type has; 0 if it has data beside the keys only.
    pub modules: BTreeMap<String, u64>,
}

impl RdbLeftOut {
    /// Whether the file was taken over whole.
    pub fn is_empty(&self) -> bool {
        self.modules.is_empty()
    }

    /// How many keys there are.
    pub fn count(&self) -> u64 {
        self.modules.values().sum()
    }

    pub(super) fn add_key(&mut self, db: usize, key: Str, module: String) {
        *self.modules.entry(module.clone()).or_default() += 1;
        if self.keys.len() < LISTED_MAX {
            self.keys.push(RdbLeftOutKey { db, key, module });
        }
    }

    pub(super) fn add_data(&mut self, module: String) {
        self.modules.entry(module).or_default();
    }

    /// The modules with the number of their keys: `ReJSON-RL (2 keys), MBbloom-- (1 key)`.
    pub fn summary(&self) -> String {
        let one = |(module, count): (&String, &u64)| match count {
            0 => format!("{module} (no keys)"),
            1 => format!("{module} (1 key)"),
            count => format!("{module} ({count} keys)"),
        };
        self.modules.iter().map(one).collect::<Vec<_>>().join(", ")
    }
}

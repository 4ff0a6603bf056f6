//! One tab owns the store: the record `owner` in the store itself says which.
//!
//! Every write checks the record in its own transaction ([`super::idb`]), so a tab that lost the store, such as one that the browser
//! had frozen, can overwrite nothing when it wakes. What remains is to find out whether the owner of the record still lives. Where there are
//! Web Locks ([`super::lock`]), who holds the lock may replace the record at once. Over plain http there are none: there the owner
//! writes a new time into the record every second, says good-bye when its page closes, and is taken for dead when the record stands still.

use crate::storage::idb::{Db, WriteError};
use crate::storage::lock::Lock;
use crate::storage::wait::{sleep, wall_ms};
use serde::{Deserialize, Serialize};
use wasm_bindgen::JsValue;

/// How often the owner says that it lives where there is no Web Lock, in milliseconds.
pub const BEAT_MS: f64 = 1000.0;
/// An owner whose record does not change for this long is dead, or frozen.
const SILENCE_MS: f64 = 4000.0;
/// How often a tab that wants the store looks at the record.
const LOOK_MS: i32 = 200;

/// Says which tab may write the store.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Owner {
    /// The tab, as a random number in hexadecimal.
    pub id: String,
    /// When it said so, in milliseconds since the Unix epoch.
    pub beat_ms: f64,
}

impl Owner {
    /// The record of a tab, as of now.
    pub fn now(id: &str) -> Owner {
        Owner { id: id.to_owned(), beat_ms: js_sys::Date::now() }
    }

    /// The record in the store; nothing if there is none that can be read.
    pub fn read(value: &JsValue) -> Option<Owner> {
        serde_wasm_bindgen::from_value(value.clone()).ok()
    }

    /// The record as the browser stores it.
    ///
    /// # Errors
    /// None for this type.
    pub fn to_js(&self) -> Result<JsValue, JsValue> {
        serde_wasm_bindgen::to_value(self).map_err(JsValue::from)
    }

    /// Whether the record is so old that its tab no longer writes it. A clock that was set back makes a record of the future; that
    /// says nothing, so it is watched.
    fn is_stale(&self, now_ms: f64) -> bool {
        now_ms - self.beat_ms > SILENCE_MS
    }
}

/// Takes the store for the tab `me`. Gives the name under which it writes, or nothing if another tab that lives is the owner.
///
/// `left` is the tab whose page said good-bye last.
///
/// # Errors
/// What the browser says.
pub async fn take_store(
    db: &Db,
    lock: Lock,
    me: String,
    left: Option<&str>,
) -> Result<Option<String>, WriteError> {
    match claim(db, lock, &me, left).await {
        Ok(owns) => Ok(owns.then_some(me)),
        // The owner is gone, but there is no room to say so. A full store must still open, so this tab goes on under that name. Should
        // the old owner wake after all, the record of the world tells whichever of the two writes second.
        Err(WriteError::Full) => {
            let gone = db.read_owner().await.map_err(WriteError::Browser)?;
            Ok(Some(gone.map_or(me, |owner| owner.id)))
        }
        Err(error) => Err(error),
    }
}

/// Writes `me` into the record. Gives whether it did; if not, another tab that lives is the owner.
async fn claim(db: &Db, lock: Lock, me: &str, left: Option<&str>) -> Result<bool, WriteError> {
    match lock {
        Lock::Taken => return Ok(false),
        Lock::Held => return db.write_owner(&Owner::now(me), |_| true).await,
        Lock::Missing => {}
    }
    let mut seen = db.read_owner().await.map_err(WriteError::Browser)?;
    let mut since_ms = wall_ms();
    loop {
        let free = seen.as_ref().is_none_or(|owner| {
            owner.id == me
                || left == Some(&owner.id)
                || owner.is_stale(js_sys::Date::now())
                || wall_ms() - since_ms > SILENCE_MS
        });
        if free {
            // Only what was looked at is replaced: another tab may have been faster.
            let expected = seen.clone();
            if db.write_owner(&Owner::now(me), move |found| found == expected).await? {
                return Ok(true);
            }
        }
        sleep(LOOK_MS).await;
        let found = db.read_owner().await.map_err(WriteError::Browser)?;
        if found != seen {
            if found.as_ref().is_some_and(|now| seen.as_ref().is_some_and(|before| before.id == now.id)) {
                // It says that it lives.
                return Ok(false);
            }
            (seen, since_ms) = (found, wall_ms());
        }
    }
}

//! Opens browser storage when the page loads: claims it for this tab, and reads the stored world.

use crate::storage::idb::ReadProgress;
use crate::storage::lock::Lock;
use crate::storage::owner;
use crate::storage::store::Store;
use crate::storage::wait::{sleep, wall_ms, while_alive, within};
use crate::{post, scope};
use std::cell::Cell;
use std::rc::Rc;
use vitrine_protocol::FromWorker;
use vitrine_protocol::shared::words;
use vitrine_session::storage::records::{Records, Stored};

/// The status that the page shows meanwhile.
pub const READING: &str = "Reading stored data";
pub const NOT_RESPONDING: &str = "the browser's storage is not responding";
/// The number of attempts before a failure is reported to the user. Some browser errors are transient.
pub const TRIES: u32 = 3;
/// The delay before the first retry, in milliseconds. It doubles for the next.
pub const RETRY_MS: i32 = 250;

/// The timeout for opening the database, in milliseconds.
const OPEN_TIMEOUT_MS: i32 = 10_000;
/// A read fails if it makes no progress for this long, in milliseconds. Its total time has no limit.
const STALL_MS_MAX: f64 = 60_000.0;
/// The interval at which a slow read reports its progress, in milliseconds.
const REPORT_MS: i32 = 500;

/// The tab's identity, which the page passes to the worker.
pub struct Tab {
    /// The tab's ID: a random number in hexadecimal.
    pub id: String,
    /// The ID of the tab whose page was closed last.
    pub left: Option<String>,
}

/// The result of opening the store.
pub enum Opened {
    /// This tab owns the store, which holds this world or none.
    Owned { store: Store, world: Option<Stored> },
    /// The store could not be claimed or read.
    Unreadable { store: Store, why: String },
    /// The database did not open, for example because there is no room to create it. It may open later.
    Closed { store: Store, why: String },
    /// Another tab owns the store.
    OtherTab,
    /// This tab can never use the store.
    Unavailable { why: String },
}

/// Makes this tab the owner of the store, and reads its contents.
pub async fn open(tab: Tab, lock: Lock) -> Opened {
    let factory = match scope().indexed_db() {
        Ok(Some(factory)) => factory,
        Ok(None) => return Opened::Unavailable { why: "IndexedDB is not available here".into() },
        Err(_) => return Opened::Unavailable { why: "the browser blocks IndexedDB here".into() },
    };

    let mut store = Store::new(factory, tab.id);
    let connect = async |store: Store| {
        let db = within(OPEN_TIMEOUT_MS, async move { store.db().await }).await;
        db.unwrap_or_else(|| Err(NOT_RESPONDING.into()))
    };
    let db = match with_retries(&store, connect).await {
        Ok(db) => db,
        Err(why) if lock == Lock::Taken => return Opened::Unavailable { why },
        Err(why) => return Opened::Closed { store, why },
    };

    if lock == Lock::Missing {
        post(&FromWorker::Waiting("Checking for other tabs".into()));
    }
    let me = store.tab.clone();
    let claim = async move { owner::take_store(&db, lock, me, tab.left.as_deref()).await };
    match within(OPEN_TIMEOUT_MS * TRIES as i32, claim).await {
        None => return Opened::Unavailable { why: NOT_RESPONDING.into() },
        Some(Err(why)) => return Opened::Unreadable { store, why: why.to_string() },
        Some(Ok(None)) => return Opened::OtherTab,
        Some(Ok(Some(id))) => store.tab = id,
    }

    // A stalled read is not retried: the next one would wait behind it.
    let read = async |store: Store| read_with_progress(store).await.transpose();
    let records = with_retries(&store, read).await.and_then(|read| read.ok_or_else(|| NOT_RESPONDING.into()));
    match records.and_then(|records| records.into_world().map_err(|error| error.to_string())) {
        Ok(world) => Opened::Owned { store, world },
        Err(why) => Opened::Unreadable { store, why },
    }
}

/// Runs an operation on the store, with retries.
async fn with_retries<T>(
    store: &Store,
    operation: impl AsyncFn(Store) -> Result<T, String>,
) -> Result<T, String> {
    let mut tries = 1;
    loop {
        match operation(store.clone()).await {
            Err(_) if tries < TRIES => {
                store.reconnect();
                sleep(RETRY_MS << (tries - 1)).await;
                tries += 1;
            }
            result => return result,
        }
    }
}

/// Reads the store, and shows the progress if that is slow. Returns `None` if the read stalls.
async fn read_with_progress(store: Store) -> Option<Result<Records, String>> {
    let progress = Rc::new(Cell::new(ReadProgress::default()));
    let reported = progress.clone();
    let read = async move { store.db().await?.read(&|now| reported.set(now)).await };

    let started_ms = wall_ms();
    let mut last_seen = progress.get();
    let mut advanced_ms = started_ms;
    let is_alive = move || {
        if progress.get() != last_seen {
            last_seen = progress.get();
            advanced_ms = wall_ms();
        }
        post(&FromWorker::Waiting(describe(last_seen, wall_ms() - started_ms)));
        wall_ms() - advanced_ms < STALL_MS_MAX
    };
    while_alive(REPORT_MS, is_alive, read).await
}

fn describe(progress: ReadProgress, elapsed_ms: f64) -> String {
    let seconds = (elapsed_ms / 1000.0) as u64;
    match progress.total {
        0 => format!("{READING} ({seconds} s)"),
        total => {
            format!("{READING}: {} of {} ({seconds} s)", words::bytes(progress.done), words::bytes(total))
        }
    }
}

//! This tab's connection to browser storage. It is reopened after a failure, because some browsers drop it
//! while a tab is in the background.

use crate::storage::idb::{DATABASE_PREVIOUS, Db, Expected, WriteError};
use std::cell::{Cell, RefCell};
use std::rc::Rc;
use vitrine_session::storage::DATABASE;
use vitrine_session::storage::durable_snapshot::Writes;
use vitrine_session::storage::records::{Meta, Records};
use web_sys::IdbFactory;

/// A handle to the database. Cheap to clone.
#[derive(Clone)]
pub struct Store {
    factory: IdbFactory,
    /// This tab's ID in the [`super::owner`] record.
    pub tab: String,
    db: Rc<RefCell<Option<Db>>>,
}

/// Everything that one transaction writes.
pub struct Snapshot {
    /// The files' changes.
    pub writes: Writes,
    /// The record of the world.
    pub meta: Meta,
    /// Whether `writes` is a full snapshot rather than an incremental one.
    pub whole: bool,
    /// What the store must hold now.
    pub expected: Expected,
    /// Set while the store holds another world, which first has to be saved as the previous cluster.
    pub keep_previous: Rc<Cell<bool>>,
}

/// Why a snapshot was not written.
#[derive(Clone, Debug, PartialEq)]
pub enum SnapshotError {
    /// The stored world could not be saved as the previous cluster, so it was left in place.
    Before(WriteError),
    /// Writing the snapshot itself failed.
    Snapshot(WriteError),
}

impl Store {
    /// Creates a handle. The database is opened on first use.
    pub fn new(factory: IdbFactory, tab: String) -> Store {
        Store { factory, tab, db: Rc::default() }
    }

    /// Returns the cluster's database, and opens it if necessary.
    ///
    /// # Errors
    /// The browser reports an error.
    pub async fn db(&self) -> Result<Db, String> {
        if let Some(db) = &*self.db.borrow() {
            return Ok(db.clone());
        }
        let db = Db::open(&self.factory, DATABASE).await?;
        *self.db.borrow_mut() = Some(db.clone());
        Ok(db)
    }

    /// Drops the connection, so that the next use reopens the database.
    pub fn reconnect(&self) {
        *self.db.borrow_mut() = None;
    }

    /// Writes a snapshot.
    ///
    /// # Errors
    /// The write failed. None of the snapshot is stored, and the old data is intact.
    pub async fn write(self, snapshot: Snapshot) -> Result<(), SnapshotError> {
        let db = self.db().await.map_err(|why| SnapshotError::Snapshot(WriteError::Browser(why)))?;
        if snapshot.keep_previous.get() {
            self.keep_previous(&db).await.map_err(SnapshotError::Before)?;
            snapshot.keep_previous.set(false);
        }
        db.commit(snapshot.writes, &snapshot.meta, snapshot.whole, &self.tab, &snapshot.expected)
            .await
            .map_err(SnapshotError::Snapshot)
    }

    /// Copies the stored world to the previous cluster's database.
    async fn keep_previous(&self, db: &Db) -> Result<(), WriteError> {
        let records = db.read().await.map_err(WriteError::Browser)?;
        self.before().await.map_err(WriteError::Browser)?.replace(records).await
    }

    async fn before(&self) -> Result<Db, String> {
        Db::open(&self.factory, DATABASE_PREVIOUS).await
    }

    /// Reads the previous cluster's world record.
    ///
    /// # Errors
    /// The browser reports an error.
    pub async fn previous_meta(&self) -> Result<Option<Meta>, String> {
        self.before().await?.read_meta().await
    }

    /// Reads all records of the previous cluster.
    ///
    /// # Errors
    /// The browser reports an error.
    pub async fn read_previous(&self) -> Result<Records, String> {
        self.before().await?.read().await
    }
}

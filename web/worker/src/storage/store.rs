//! The connection of this tab to the browser's storage. A connection that failed is opened anew: some browsers lose it while a tab is in
//! the background.

use crate::storage::idb::{DATABASE_BEFORE, Db, Expected, WriteError};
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
    /// This tab, as [`super::owner`] knows it.
    pub tab: String,
    db: Rc<RefCell<Option<Db>>>,
}

/// Everything that one transaction writes.
pub struct Cut {
    /// The files' changes.
    pub writes: Writes,
    /// The record of the world.
    pub meta: Meta,
    /// Whether `writes` are all files and not changes.
    pub whole: bool,
    /// What the store must hold now.
    pub expected: Expected,
    /// Set while another world is stored, which is to be kept beside first.
    pub keep_before: Rc<Cell<bool>>,
}

/// Why a cut was not written.
#[derive(Clone, Debug, PartialEq)]
pub enum CutError {
    /// The world that is stored could not be kept beside, so it stays where it is.
    Before(WriteError),
    /// The cut itself.
    Cut(WriteError),
}

impl Store {
    /// The storage that a factory gives; nothing is opened yet.
    pub fn new(factory: IdbFactory, tab: String) -> Store {
        Store { factory, tab, db: Rc::default() }
    }

    /// The open database of the cluster.
    ///
    /// # Errors
    /// What the browser says.
    pub async fn db(&self) -> Result<Db, String> {
        if let Some(db) = &*self.db.borrow() {
            return Ok(db.clone());
        }
        let db = Db::open(&self.factory, DATABASE).await?;
        *self.db.borrow_mut() = Some(db.clone());
        Ok(db)
    }

    /// The next use opens the database anew.
    pub fn reconnect(&self) {
        *self.db.borrow_mut() = None;
    }

    /// Writes a cut.
    ///
    /// # Errors
    /// What failed. Nothing of the cut is stored then, and what was stored is still there.
    pub async fn write(self, cut: Cut) -> Result<(), CutError> {
        let db = self.db().await.map_err(|why| CutError::Cut(WriteError::Browser(why)))?;
        if cut.keep_before.get() {
            self.keep_before(&db).await.map_err(CutError::Before)?;
            cut.keep_before.set(false);
        }
        db.commit(cut.writes, &cut.meta, cut.whole, &self.tab, &cut.expected).await.map_err(CutError::Cut)
    }

    /// Copies the stored world to where the last one is kept.
    async fn keep_before(&self, db: &Db) -> Result<(), WriteError> {
        let records = db.read().await.map_err(WriteError::Browser)?;
        self.before().await.map_err(WriteError::Browser)?.replace(records).await
    }

    async fn before(&self) -> Result<Db, String> {
        Db::open(&self.factory, DATABASE_BEFORE).await
    }

    /// What is known of the world that was stored before this one.
    ///
    /// # Errors
    /// What the browser says.
    pub async fn meta_before(&self) -> Result<Option<Meta>, String> {
        self.before().await?.read_meta().await
    }

    /// The world that was stored before this one.
    ///
    /// # Errors
    /// What the browser says.
    pub async fn read_before(&self) -> Result<Records, String> {
        self.before().await?.read().await
    }
}

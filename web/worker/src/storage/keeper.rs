//! Keeps the cluster of an engine in the browser's storage.
//!
//! Storage holds exactly one consistent cut at any time: what a loss of power of all nodes at one virtual instant would leave.
//! A cut is taken between two events of the world, committed in one transaction, and only then do the replies leave that came
//! about before it. While a commit is under way the world goes on; the next cut takes what has come together meanwhile.
//! The past of a run is never stored: a reload comes back to the end of the run that was last acted in.
//!
//! What is stored is never lost to a failure. One tab writes ([`super::owner`]). A store that cannot be read stays as it is until the
//! visitor decides. The first cut of another world puts the stored one aside, from where it can be brought back once.

use crate::storage::idb::{Expected, WriteError};
use crate::storage::lock::{self, Lock};
use crate::storage::owner::{self, Owner};
use crate::storage::store::{Cut, CutError, Store};
use crate::storage::wait::{sleep, wall_ms, within};
use crate::{post, scope};
use std::cell::{Cell, RefCell};
use std::rc::Rc;
use vitrine_protocol::shared::seeds::seed_text;
use vitrine_protocol::{FromWorker, Storage};
use vitrine_session::engine::Engine;
use vitrine_session::storage::durable_snapshot::{Name, Names, Writes};
use vitrine_session::storage::records::{Meta, Stored};

/// Commits that nobody waits for come no faster than this, in milliseconds.
const COMMIT_MS: f64 = 100.0;
/// The same during a fast-forward. Each commit writes the last block of every growing file again.
const COMMIT_FAST_FORWARD_MS: f64 = 1000.0;
/// How long the browser may take to open or read its storage, in milliseconds.
const OPEN_PATIENCE_MS: i32 = 10_000;
/// How long it may take for a commit, in milliseconds of a worker that runs: a laptop that sleeps does not count.
const COMMIT_PATIENCE_MS: f64 = 15_000.0;
/// No more than this counts of the time between two looks at a commit, in milliseconds.
const LOOK_MS_MAX: f64 = 100.0;
/// How often something that failed is tried before the visitor is told. Browsers have errors that pass.
const TRIES: u32 = 3;
/// How long to wait before the next try, in milliseconds; twice as long before the one after it.
const TRY_AGAIN_MS: i32 = 250;

/// Where the outcome of something the browser does will be.
type PendingResult<E> = Rc<RefCell<Option<Result<(), E>>>>;

/// What the page knows of its tab when it starts the worker.
pub struct Tab {
    /// A random number in hexadecimal that names the tab.
    pub id: String,
    /// The tab whose page was closed last.
    pub left: Option<String>,
}

/// A commit on its way.
struct Commit {
    /// The cut's virtual instant.
    at_us: u64,
    meta: Meta,
    /// Whether another world was stored until then.
    replaced: bool,
    ended: PendingResult<CutError>,
    /// For how long it has been waited for, and when that was last counted, in milliseconds.
    waited_ms: f64,
    looked_ms: f64,
}

/// A store that this tab writes.
struct OwnedStore {
    names: Names,
    runs: u32,
    commit: Option<Commit>,
    last_ms: f64,
    commits: u64,
    /// The virtual instant up to which everything durable is committed.
    committed_us: u64,
    /// Whether what is stored is of this world. If not, the next cut is a whole one.
    begun: bool,
    /// The number of travels at the last whole cut: after another one the changes since are of no use.
    travels: u64,
    expected: Expected,
    /// Set while the stored world is another one.
    keep_before: Rc<Cell<bool>>,
    /// Commits that failed one after the other.
    failed: u32,
    /// The sign of life that is on its way, where there is no Web Lock.
    beat: Option<PendingResult<WriteError>>,
    /// When the last one began, in milliseconds.
    beat_ms: f64,
}

impl OwnedStore {
    /// A store whose next cut is a whole one.
    fn anew(expected: Expected, keep_before: bool) -> OwnedStore {
        OwnedStore {
            names: Names::default(),
            runs: 0,
            commit: None,
            last_ms: 0.0,
            commits: 0,
            committed_us: 0,
            begun: false,
            travels: 0,
            expected,
            keep_before: Rc::new(Cell::new(keep_before)),
            failed: 0,
            beat: None,
            beat_ms: 0.0,
        }
    }
}

/// Commits an engine's disks, and tells the page how the storage fares.
pub struct Keeper {
    /// The browser's storage, if this tab may write there.
    store: Option<Store>,
    /// Nothing while the cluster is in memory alone.
    disk: Option<OwnedStore>,
    lock: Lock,
    told: Option<Storage>,
}

/// What [`Keeper::open`] found.
pub enum StoreContent {
    /// A world, or none.
    World(Option<Box<Stored>>),
    /// Something that could not be read, or that this tab may not touch. The page was told.
    Closed,
}

fn silence() -> String {
    "the browser's storage does not answer".into()
}

async fn patiently<T: 'static>(
    asked: impl Future<Output = Result<T, String>> + 'static,
) -> Result<T, String> {
    within(OPEN_PATIENCE_MS, asked).await.unwrap_or_else(|| Err(silence()))
}

impl Keeper {
    /// Makes this tab the owner of the browser's storage, and reads what is there.
    pub async fn open(tab: Tab) -> (Keeper, StoreContent) {
        let mut keeper = Keeper { store: None, disk: None, lock: Lock::Missing, told: None };
        let storage = match keeper.find(tab).await {
            Ok(world) => return (keeper, StoreContent::World(world.map(Box::new))),
            Err(storage) => storage,
        };
        keeper.tell(storage);
        (keeper, StoreContent::Closed)
    }

    async fn find(&mut self, tab: Tab) -> Result<Option<Stored>, Storage> {
        let failed = |why: &str| Storage::Failed { why: why.to_owned() };
        self.lock = lock::request().await;
        let factory = match scope().indexed_db() {
            Ok(Some(factory)) => factory,
            Ok(None) => return Err(failed("IndexedDB is not available here")),
            Err(_) => return Err(failed("the browser blocks IndexedDB here")),
        };
        let mut store = Store::new(factory, tab.id);
        let db = self.try_again(&store, |store| async move { store.db().await }).await;
        let db = db.map_err(|why| Storage::Failed { why })?;
        let (lock, me, left) = (self.lock, store.tab.clone(), tab.left);
        if self.lock == Lock::Missing {
            post(&FromWorker::Waiting("Checking for other tabs".into()));
        }
        let claim = async move { owner::take_store(&db, lock, me, left.as_deref()).await };
        let claimed =
            within(OPEN_PATIENCE_MS * TRIES as i32, claim).await.ok_or_else(|| failed(&silence()))?;
        match &claimed {
            Ok(None) => return Err(Storage::OtherTab),
            Ok(Some(name)) => store.tab.clone_from(name),
            Err(_) => {}
        }
        self.store = Some(store.clone());
        claimed.map_err(|why| Storage::Spared { why: why.to_string() })?;
        let read = |store: Store| async move { store.db().await?.read().await?.into_world() };
        let world = self.try_again(&store, read).await.map_err(|why| Storage::Spared { why })?;
        let meta = world.as_ref().map(|world| world.meta.clone());
        self.disk = Some(OwnedStore::anew(Expected::World(meta), world.is_some()));
        Ok(world)
    }

    /// Does something with the store, a few times if it fails.
    async fn try_again<T: 'static, F: Future<Output = Result<T, String>> + 'static>(
        &self,
        store: &Store,
        what: impl Fn(Store) -> F,
    ) -> Result<T, String> {
        let mut tries = 1;
        loop {
            match patiently(what(store.clone())).await {
                Err(_) if tries < TRIES => {
                    store.reconnect();
                    sleep(TRY_AGAIN_MS << (tries - 1)).await;
                    tries += 1;
                }
                result => return result,
            }
        }
    }

    /// The engine's world came from the store: the next cuts are changes.
    pub fn restored(&mut self, world: Stored) {
        if let Some(disk) = &mut self.disk {
            (disk.names, disk.runs, disk.begun) = (Names::loaded(world.names), world.meta.runs + 1, true);
            disk.keep_before.set(false);
        }
    }

    /// What is stored stays as it is, and the cluster in memory, until the visitor decides otherwise.
    pub fn spare(&mut self, why: String) {
        self.disk = None;
        self.tell(Storage::Spared { why });
    }

    /// The visitor wants this cluster in the place of what could not be read.
    ///
    /// # Errors
    /// This tab may not write there.
    pub fn take_place(&mut self) -> Result<(), String> {
        let Some(store) = &self.store else { return Err("This tab has no storage to write to.".into()) };
        store.reconnect();
        self.disk = Some(OwnedStore::anew(Expected::Anything, false));
        Ok(())
    }

    /// Another world begins. The stored one gives way to its first cut, and is kept beside.
    pub fn replace(&mut self) {
        if let Some(disk) = &mut self.disk {
            let stored = disk.begun || disk.keep_before.get();
            // A commit on its way is of the world that ends; it is waited for, so that the next one finds what it expects.
            let (commit, expected) = (disk.commit.take(), disk.expected.clone());
            *disk = OwnedStore { commit, beat: disk.beat.take(), ..OwnedStore::anew(expected, stored) };
        }
        self.told = None;
    }

    /// The storage, for what is done with it besides.
    pub fn store(&self) -> Option<Store> {
        self.store.clone()
    }

    fn tell(&mut self, storage: Storage) {
        if self.told.as_ref() != Some(&storage) {
            post(&FromWorker::Storage(storage.clone()));
            self.told = Some(storage);
        }
    }

    /// Tells the page how far everything is kept.
    pub fn report(&mut self) {
        let Some(disk) = self.disk.as_ref().filter(|disk| disk.commits > 0) else { return };
        let (cut_us, bytes, commits) = (disk.committed_us, disk.names.bytes(), disk.commits);
        self.tell(Storage::Kept { cut_us, bytes, commits });
    }

    /// Lets replies go whose bytes are committed, and begins the next commit if it is time.
    pub fn keep(&mut self, engine: &mut Engine) {
        // One transaction at a time. If a worker ends while one waits behind another, WebKit never ends that one, and the store stays blocked.
        if !self.hear_commit(engine) || !self.show_life() {
            return;
        }
        let (Some(disk), Some(store)) = (&mut self.disk, &self.store) else {
            engine.go_without_storage();
            return;
        };
        if engine.in_the_past() {
            // The past is looked at. What is stored stays the end of a run, until somebody acts here and begins another.
            engine.go_without_storage();
            return;
        }
        if !disk.begun || disk.travels != engine.travels() {
            // Until the cluster is formed there is nothing worth coming back to.
            if !engine.starting()
                && wall_ms() - disk.last_ms >= f64::from(TRY_AGAIN_MS) * f64::from(disk.failed)
            {
                disk.write_all(store, engine);
            }
            return;
        }
        let waited_for = engine.holds();
        if !engine.has_changes() {
            // Nothing is on its way: all that was promised is there already.
            let now = engine.now_us();
            if disk.commits > 0 {
                disk.committed_us = now;
            }
            engine.release(now);
            return;
        }
        let every_ms = if engine.fast_forwards() { COMMIT_FAST_FORWARD_MS } else { COMMIT_MS };
        if waited_for || engine.has_many_changes() || wall_ms() - disk.last_ms >= every_ms {
            let changes = engine.take_changes();
            let writes = disk.names.cut(&changes, engine.world());
            disk.write(store, engine, Box::new(writes.into_iter()), false);
        }
    }

    /// Looks how the commit on its way ended. Gives whether there is none any more.
    fn hear_commit(&mut self, engine: &mut Engine) -> bool {
        let Some(disk) = &mut self.disk else { return true };
        let Some(commit) = &mut disk.commit else { return true };
        let now = wall_ms();
        commit.waited_ms += (now - commit.looked_ms).clamp(0.0, LOOK_MS_MAX);
        commit.looked_ms = now;
        let silent = commit.waited_ms > COMMIT_PATIENCE_MS;
        let ended = commit.ended.borrow_mut().take();
        if ended.is_none() && !silent {
            return false;
        }
        let Some(commit) = disk.commit.take() else { return true };
        match ended {
            Some(Ok(())) => {
                let before = std::mem::replace(&mut disk.expected, Expected::World(Some(commit.meta)));
                if let (Expected::World(Some(before)), true) = (before, commit.replaced) {
                    post(&FromWorker::KeptBefore(before.describe()));
                }
                disk.failed = 0;
                // A commit of the world before this one says nothing of this one.
                if disk.begun {
                    disk.commits += 1;
                    disk.committed_us = commit.at_us;
                    engine.release(commit.at_us);
                }
            }
            Some(Err(why)) => self.fail(why),
            None => self.give_up(Storage::Failed { why: silence() }),
        }
        true
    }

    /// A cut was not written.
    fn fail(&mut self, why: CutError) {
        let Some(disk) = &mut self.disk else { return };
        disk.failed += 1;
        let tries_left = disk.failed < TRIES;
        match why {
            CutError::Cut(WriteError::TakenOver) | CutError::Before(WriteError::TakenOver) => {
                self.store = None;
                self.give_up(Storage::TakenOver);
            }
            CutError::Cut(WriteError::Browser(_)) | CutError::Before(WriteError::Browser(_))
                if tries_left =>
            {
                // The changes went with the cut, so the next one takes everything. It may be that the browser has written this one all the same.
                (disk.begun, disk.expected) = (false, Expected::Anything);
                if let Some(store) = &self.store {
                    store.reconnect();
                }
            }
            CutError::Before(why) => {
                let why = format!("it could not be kept next to this one because {why}");
                self.give_up(Storage::Spared { why });
            }
            CutError::Cut(why) => self.give_up(Storage::Failed { why: why.to_string() }),
        }
    }

    /// The cluster goes on in memory.
    fn give_up(&mut self, storage: Storage) {
        self.disk = None;
        self.tell(storage);
    }

    /// Where there is no Web Lock, other tabs see by the record that this one lives. Gives whether the store is free for a commit.
    fn show_life(&mut self) -> bool {
        let (Some(disk), Some(store), Lock::Missing) = (&mut self.disk, &self.store, self.lock) else {
            return true;
        };
        let now = wall_ms();
        if let Some(beat) = &disk.beat {
            // If the browser does not answer, the next commit finds that out and says so.
            let Some(ended) = beat.take() else { return now - disk.beat_ms > COMMIT_PATIENCE_MS };
            disk.beat = None;
            if ended == Err(WriteError::TakenOver) {
                self.store = None;
                self.give_up(Storage::TakenOver);
            }
            return true;
        }
        if now - disk.beat_ms < owner::BEAT_MS {
            return true;
        }
        let ended = Rc::new(RefCell::new(None));
        (disk.beat, disk.beat_ms) = (Some(ended.clone()), now);
        let store = store.clone();
        wasm_bindgen_futures::spawn_local(async move {
            let result = beat(&store).await;
            *ended.borrow_mut() = Some(result);
        });
        false
    }
}

async fn beat(store: &Store) -> Result<(), WriteError> {
    let db = store.db().await.map_err(WriteError::Browser)?;
    let me = store.tab.clone();
    let mine = move |found: Option<Owner>| found.is_none_or(|owner| owner.id == me);
    match db.write_owner(&Owner::now(&store.tab), mine).await? {
        true => Ok(()),
        false => Err(WriteError::TakenOver),
    }
}

impl OwnedStore {
    /// Begins a cut of everything that is there.
    fn write_all(&mut self, store: &Store, engine: &mut Engine) {
        engine.record();
        let all =
            engine.world().durable_paths().map(|(node, path)| Name { node: node.into(), path: path.into() });
        let writes = Box::new(self.names.first_cut(all.collect(), engine.world().unobserved()));
        (self.begun, self.travels) = (true, engine.travels());
        self.write(store, engine, writes, true);
    }

    fn write(&mut self, store: &Store, engine: &Engine, writes: Writes, whole: bool) {
        let meta = Meta {
            seed: seed_text(engine.seed()),
            runs: self.runs,
            wall_us: engine.wall_us().to_string(),
            cut_us: engine.now_us() as f64,
            setup: engine.head(),
        };
        let replaced = self.keep_before.get();
        let cut = Cut {
            writes,
            meta: meta.clone(),
            whole,
            expected: self.expected.clone(),
            keep_before: self.keep_before.clone(),
        };
        let ended = Rc::new(RefCell::new(None));
        let (write, done) = (store.clone().write(cut), ended.clone());
        wasm_bindgen_futures::spawn_local(async move {
            let result = write.await;
            *done.borrow_mut() = Some(result);
        });
        let now = wall_ms();
        self.last_ms = now;
        self.commit =
            Some(Commit { at_us: engine.now_us(), meta, replaced, ended, waited_ms: 0.0, looked_ms: now });
    }
}

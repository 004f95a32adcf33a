//! The state of one running replica: apply, checkpoint, pin, switch. Everything here blocks.
//!
//! Invariant: what is durable here is durable in the log too. A state ahead of its log could contradict the tail that the
//! log still holds from an older term, and the replica could not start again.

use std::path::Path;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::{Arc, Mutex, OnceLock};
use std::time::{Duration, Instant};

use kotoba_state::machine::StateMachine;
use tokio::sync::watch;

use super::error::StateError;
use super::file::{Applied, FileSettings, StateFile};
use super::generation::ReplicaDirectory;
use super::layers::{Base, Layers};
use super::memtable::{Memtable, Step};
use super::policy::{CheckpointPolicy, STOP_BYTES, write_delay};
use super::replay::apply_each;
use super::rewrite::Rewriting;
use super::transaction::Transaction;
use super::view::StateView;
use crate::counters::{Counters, count};
use crate::lock::lock;
use crate::log::ReplicaLogHandle;
use crate::store::snapshot::{LoadedFile, Loader, SnapshotData};
use crate::types::{Answer, Entry, Payload, ReplicaKey, SnapshotMeta};

/// One replica's state.
///
/// Locks are taken in the order of the fields.
pub struct ReplicaState {
    pub(super) key: ReplicaKey,
    pub(super) directory: ReplicaDirectory,
    pub(super) machine: Arc<dyn StateMachine>,
    log: ReplicaLogHandle,
    memtable_factor: usize,
    /// Held while the file is rewritten.
    pub(super) rewrite_turn: Mutex<()>,
    /// Held while the file is changed: one checkpoint at a time.
    pub(super) file_change: Mutex<()>,
    /// Held while entries are applied or the memtable is replaced.
    step: Mutex<()>,
    pub(super) current: Mutex<Current>,
    pub(super) rewriting: Mutex<Rewriting>,
    pub(super) closing: AtomicBool,
    /// The folder may have been deleted.
    is_abandoned: AtomicBool,
    applied_index: watch::Sender<u64>,
    /// One past the last index that is durable.
    durable_end: Arc<AtomicU64>,
    /// The same of the last checkpoint that openraft was told of, as a snapshot.
    told_end: AtomicU64,
    pub(super) file_bytes: AtomicU64,
    /// Of memtables, since the file was opened or made.
    pub(super) written_bytes: AtomicU64,
    /// The most that the file has held since then.
    pub(super) peak_uncompressed_bytes: AtomicU64,
    failed: OnceLock<String>,
    pub(super) counters: Arc<Counters>,
}

/// What is readable now.
pub(super) struct Current {
    /// None once closed.
    pub(super) layers: Option<Layers>,
    applied: Arc<Applied>,
    /// Since when the newest memtable has something that the file has not.
    dirty_since: Option<Instant>,
    /// When something was applied last.
    applied_at: Instant,
    /// When the file was written last.
    written_at: Instant,
}

/// A memtable on its way into the file.
#[derive(Clone)]
pub(super) struct Frozen {
    pub changes: Arc<Memtable>,
    /// The last step in it.
    pub step: Step,
    pub applied: Arc<Applied>,
}

impl ReplicaState {
    pub fn open(
        path: &Path,
        key: ReplicaKey,
        files: FileSettings,
        machine: Arc<dyn StateMachine>,
        log: ReplicaLogHandle,
        counters: Arc<Counters>,
    ) -> Result<Self, StateError> {
        let memtable_factor = files.memtable_factor;
        let (directory, file) = ReplicaDirectory::open(path, key, files, !log.is_purged())?;
        let applied = file.applied()?;
        Ok(ReplicaState {
            key,
            directory,
            machine,
            log,
            memtable_factor,
            rewrite_turn: Mutex::default(),
            file_change: Mutex::default(),
            step: Mutex::default(),
            applied_index: watch::channel(applied.end().saturating_sub(1)).0,
            durable_end: Arc::new(AtomicU64::new(applied.end())),
            told_end: AtomicU64::new(0),
            file_bytes: AtomicU64::new(file.bytes()?),
            written_bytes: AtomicU64::new(0),
            peak_uncompressed_bytes: AtomicU64::new(file.uncompressed_bytes()),
            current: Mutex::new(Current {
                layers: Some(Layers::of_file(Base::pin(Arc::new(file))?)),
                applied: Arc::new(applied),
                dirty_since: None,
                applied_at: Instant::now(),
                written_at: Instant::now(),
            }),
            rewriting: Mutex::default(),
            closing: AtomicBool::new(false),
            is_abandoned: AtomicBool::new(false),
            failed: OnceLock::new(),
            counters,
        })
    }

    pub fn key(&self) -> ReplicaKey {
        self.key
    }

    pub fn applied(&self) -> Arc<Applied> {
        lock(&self.current).applied.clone()
    }

    pub fn watch_applied(&self) -> watch::Receiver<u64> {
        self.applied_index.subscribe()
    }

    /// One past the last index that survives a loss of power; shared with the log, which must not purge beyond.
    pub fn durable_end(&self) -> Arc<AtomicU64> {
        self.durable_end.clone()
    }

    /// The last index that survives a loss of power; 0 where there is none.
    pub fn durable_index(&self) -> u64 {
        self.durable_end.load(Ordering::Acquire).saturating_sub(1)
    }

    /// What the file takes on the disk, as of its last checkpoint.
    pub fn file_bytes(&self) -> u64 {
        self.file_bytes.load(Ordering::Relaxed)
    }

    /// Returns about how much a snapshot of this state sends.
    pub fn snapshot_bytes(&self) -> u64 {
        let uncompressed = self.of_file(StateFile::uncompressed_bytes);
        uncompressed.unwrap_or(0).max(self.file_bytes())
    }

    pub fn has_blocks(&self) -> bool {
        self.of_file(StateFile::has_blocks).unwrap_or(false)
    }

    /// Returns whether a rewrite would convert the file to a newer format.
    pub fn is_outdated(&self) -> bool {
        self.of_file(StateFile::is_outdated).unwrap_or(false)
    }

    /// Returns none once the state is closed.
    pub(super) fn of_file<T>(&self, property: impl FnOnce(&StateFile) -> T) -> Option<T> {
        Some(property(lock(&self.current).layers.as_ref()?.file()))
    }

    /// Why this state applies nothing any more; `None` while it does.
    pub fn failure(&self) -> Option<&str> {
        self.failed.get().map(String::as_str)
    }

    /// Pins what is applied now.
    pub fn view(&self) -> Result<StateView, StateError> {
        let current = lock(&self.current);
        let layers = current.layers.clone().ok_or_else(|| self.closed())?;
        Ok(StateView::new(layers, current.applied.clone()))
    }

    fn closed(&self) -> StateError {
        StateError::Failed {
            key: self.key,
            reason: "it was closed".to_owned(),
        }
    }

    /// Whether applying these entries may take long although they are short.
    pub fn are_heavy(&self, entries: &[Entry]) -> bool {
        let Some(layers) = lock(&self.current).layers.clone() else {
            return false;
        };
        let is_heavy = |entry: &Entry| matches!(&entry.payload, Payload::Normal(command) if self.machine.is_heavy(&layers, &command.bytes));
        entries.iter().any(is_heavy)
    }

    /// Applies entries in one step; readable when it returns.
    pub fn apply(&self, entries: &[Entry]) -> Result<Vec<Answer>, StateError> {
        self.running(|| self.try_apply(entries))
    }

    fn try_apply(&self, entries: &[Entry]) -> Result<Vec<Answer>, StateError> {
        let _step = lock(&self.step);
        let (before, applied) = {
            let current = lock(&self.current);
            (current.layers.clone(), current.applied.clone())
        };
        let before = before.ok_or_else(|| self.closed())?;
        before.forget_unseen();
        let mut applied = Applied::clone(&applied);
        let mut transaction = Transaction::after(&before);
        let answers = apply_each(self.key, &*self.machine, &mut transaction, entries, &mut applied)?;
        self.publish(transaction.step(), applied);
        Ok(answers)
    }

    /// The file may have changed meanwhile, so only the step is new.
    fn publish(&self, step: Step, applied: Applied) {
        let index = applied.end().saturating_sub(1);
        let mut current = lock(&self.current);
        if let Some(layers) = &mut current.layers {
            *layers = layers.at(step);
        }
        current.applied = Arc::new(applied);
        let now = Instant::now();
        current.applied_at = now;
        current.dirty_since.get_or_insert(now);
        drop(current);
        self.applied_index.send_replace(index);
    }

    /// How much of its time is over until a checkpoint is due, 1 being all of it; none where all is in the file.
    pub fn waited(&self, policy: CheckpointPolicy) -> Option<f64> {
        let current = lock(&self.current);
        let waited = current.dirty_since?.elapsed();
        let patience = policy.patience(
            dirty_bytes(&current) / self.memtable_factor,
            current.applied_at.elapsed(),
        );
        Some(match patience.is_zero() {
            true => 1.0,
            false => waited.div_duration_f64(patience),
        })
    }

    /// Whether applying waits for a checkpoint: the checkpointer cannot keep up.
    pub fn is_overdue(&self) -> bool {
        self.relative_dirty_bytes() > STOP_BYTES
    }

    /// How long a large write should wait, so that checkpoints keep up.
    pub fn write_delay(&self) -> Duration {
        write_delay(self.relative_dirty_bytes())
    }

    /// For how long nothing was applied and nothing written.
    pub(super) fn rest(&self) -> Duration {
        let current = lock(&self.current);
        match current.dirty_since {
            Some(_) => Duration::ZERO,
            None => current.written_at.elapsed(),
        }
    }

    /// About how much is not in the file.
    pub fn dirty_bytes(&self) -> usize {
        dirty_bytes(&lock(&self.current))
    }

    /// Returns the dirty bytes as the limits of a checkpoint count them, which are those of a usual replica.
    pub fn relative_dirty_bytes(&self) -> usize {
        self.dirty_bytes() / self.memtable_factor
    }

    /// Returns how many times the usual memtable this replica may have.
    pub fn memtable_factor(&self) -> usize {
        self.memtable_factor
    }

    /// Makes everything applied durable.
    pub fn checkpoint(&self) -> Result<(), StateError> {
        self.running(|| {
            let _file_change = lock(&self.file_change);
            if self.is_abandoned() {
                return Ok(());
            }
            match self.freeze() {
                Some((frozen, base)) => self.write(&frozen, &base),
                None => Ok(()),
            }
        })
    }

    /// Puts a new memtable in the place of the one that is to be written, above this file; none where nothing is, or all is closed.
    fn freeze(&self) -> Option<(Frozen, Arc<Base>)> {
        let _step = lock(&self.step);
        let mut current = lock(&self.current);
        if current.applied.end() <= self.durable_end.load(Ordering::Acquire) {
            return None;
        }
        let Current {
            layers,
            applied,
            dirty_since,
            applied_at: _,
            written_at: _,
        } = &mut *current;
        let layers = layers.as_mut()?;
        *dirty_since = None;
        let frozen = Frozen {
            step: layers.step(),
            changes: layers.freeze(),
            applied: applied.clone(),
        };
        Some((frozen, layers.base().clone()))
    }

    /// The order matters: what was applied had been given to the log before, so once the log is durable up to here it holds
    /// everything that the commit makes durable.
    fn write(&self, frozen: &Frozen, base: &Base) -> Result<(), StateError> {
        let begun = Instant::now();
        self.log.wait_durable()?;
        let Frozen { changes, step, applied } = frozen;
        let file = base.file();
        let written = file.checkpoint(changes, *step, applied);
        written.map_err(StateError::database(&file.path(), "written"))?;
        self.file_bytes.store(file.bytes()?, Ordering::Relaxed);
        let base = base.next(changes, *step)?;
        {
            let mut current = lock(&self.current);
            current.written_at = Instant::now();
            if let Some(layers) = &mut current.layers {
                layers.rebase(base);
            }
        }
        lock(&self.rewriting).miss(frozen, self.memtable_factor);
        self.written_bytes.fetch_add(changes.bytes() as u64, Ordering::Relaxed);
        self.peak_uncompressed_bytes
            .fetch_max(file.uncompressed_bytes(), Ordering::Relaxed);
        self.durable_end.fetch_max(applied.end(), Ordering::AcqRel);
        count(&self.counters.checkpoints);
        self.counters.checkpoint.observe(begun.elapsed());
        Ok(())
    }

    /// A view that is durable as a whole. It is pinned before the checkpoint, so the checkpoint covers it.
    pub fn durable_view(&self) -> Result<StateView, StateError> {
        let view = self.view()?;
        self.checkpoint()?;
        Ok(view)
    }

    /// The state as of its last checkpoint.
    pub fn last_checkpoint(&self) -> Result<StateView, StateError> {
        let _file_change = lock(&self.file_change);
        let layers = lock(&self.current).layers.clone();
        let base = layers.ok_or_else(|| self.closed())?.base().clone();
        let applied = base.file().applied()?;
        self.told_end.fetch_max(applied.end(), Ordering::AcqRel);
        Ok(StateView::new(Layers::of_file(base), Arc::new(applied)))
    }

    /// As of a checkpoint that openraft was not told of yet; one is made now where there is none.
    pub fn new_checkpoint(&self) -> Result<StateView, StateError> {
        if self.durable_end.load(Ordering::Acquire) <= self.told_end.load(Ordering::Acquire) {
            self.checkpoint()?;
        }
        self.last_checkpoint()
    }

    /// Starts a file for a snapshot to be loaded into; nothing changes until it is installed.
    pub fn loader(&self, meta: &SnapshotMeta) -> Result<Loader, StateError> {
        let created = self.directory.create()?;
        Ok(Loader::new(self.key, created, meta.clone(), self.machine.as_ref()))
    }

    /// Replaces the state by a snapshot. Views of the old state stay good.
    pub fn install(&self, meta: &SnapshotMeta, data: SnapshotData) -> Result<(), StateError> {
        self.running(|| {
            let loaded = match data {
                SnapshotData::Loaded(loaded) => loaded,
                SnapshotData::View(view) => self.loader(meta)?.load_view(&view)?,
            };
            self.switch_to(meta, loaded)
        })
    }

    fn switch_to(&self, meta: &SnapshotMeta, loaded: LoadedFile) -> Result<(), StateError> {
        if &loaded.meta != meta {
            return Err(StateError::Snapshot {
                key: self.key,
                what: format!("it was loaded as {}, but is to be installed as {meta}", loaded.meta),
            });
        }
        let applied = Applied {
            log_id: meta.last_log_id,
            membership: meta.last_membership.clone(),
        };
        let _file_change = lock(&self.file_change);
        let _step = lock(&self.step);
        // The log may just have dropped a tail that contradicts the snapshot; see the invariant above.
        self.log.wait_durable()?;
        let (generation, file) = loaded.into_file();
        lock(&self.rewriting).give_up();
        self.directory.switch_to(generation, &file)?;
        self.file_bytes.store(file.bytes()?, Ordering::Relaxed);
        let layers = Layers::of_file(Base::pin(Arc::new(file))?);
        self.durable_end.fetch_max(applied.end(), Ordering::AcqRel);
        count(&self.counters.snapshots_installed);
        self.replace(layers, applied);
        Ok(())
    }

    fn replace(&self, layers: Layers, applied: Applied) {
        let index = applied.end().saturating_sub(1);
        let mut current = lock(&self.current);
        let old = current.layers.replace(layers);
        current.applied = Arc::new(applied);
        current.dirty_since = None;
        drop(current);
        if let Some(old) = old {
            old.file().make_obsolete();
        }
        self.applied_index.send_replace(index);
    }

    /// Makes everything durable and lets go of the file; waits a while for its last readers.
    pub fn close(&self) -> Result<(), StateError> {
        /// Views are held for moments; a reader that hangs must not keep the process from ending.
        const PATIENCE: Duration = Duration::from_secs(2);
        const PAUSE: Duration = Duration::from_millis(2);
        self.closing.store(true, Ordering::Release);
        let _no_rewrite = lock(&self.rewrite_turn);
        let checkpoint = self.checkpoint();
        let layers = lock(&self.current).layers.take();
        let readers = layers
            .as_ref()
            .map(|layers| Arc::downgrade(layers.file()))
            .unwrap_or_default();
        drop(layers);
        let deadline = Instant::now() + PATIENCE;
        while readers.strong_count() > 0 && Instant::now() < deadline {
            std::thread::sleep(PAUSE);
        }
        checkpoint
    }

    /// Waits for the work on the files, and ends it for good, so that the folder can be deleted. Views stay readable.
    pub fn abandon(&self) {
        self.closing.store(true, Ordering::Release);
        let _no_rewrite = lock(&self.rewrite_turn);
        let _no_checkpoint = lock(&self.file_change);
        self.is_abandoned.store(true, Ordering::Release);
    }

    pub(super) fn is_abandoned(&self) -> bool {
        self.is_abandoned.load(Ordering::Acquire)
    }

    /// Runs a step unless an earlier one failed; remembers the first failure.
    pub(super) fn running<T>(&self, step: impl FnOnce() -> Result<T, StateError>) -> Result<T, StateError> {
        if let Some(reason) = self.failed.get() {
            return Err(StateError::Failed {
                key: self.key,
                reason: reason.clone(),
            });
        }
        step().inspect_err(|error| {
            // A snapshot may still have been on its way.
            if self.is_abandoned() {
                return;
            }
            tracing::error!(replica = %self.key, error = %error, cause = ?std::error::Error::source(error), "a replica stops");
            let _ = self.failed.set(error.to_string());
        })
    }
}

fn dirty_bytes(current: &Current) -> usize {
    current.layers.as_ref().map_or(0, Layers::dirty_bytes)
}

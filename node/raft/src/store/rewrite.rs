//! Rewrites a state file that is mostly empty into a new one, in the order of its keys, while the replica goes on.
//!
//! The new file has the newest format that the member may write, so a rewrite also converts a file.
//!
//! The file is copied as of a checkpoint. What later checkpoints write is kept in a spool file and written after the copy. The
//! next checkpoint waits only for the last of it, and for the exchange of the files. Views of the old file stay good.
//!
//! On disk when the power fails: the old file until `CURRENT` names the new one, which has then all that the old one has.
//! The other is deleted at the next start.

use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use kotoba_state::store::{Pair, Pairs, StoreError};

use super::error::StateError;
use super::file::{Applied, StateFile};
use super::layers::Base;
use super::replica::{Frozen, ReplicaState};
use super::spool::Spool;
use crate::counters::count;
use crate::lock::lock;

/// A state that no entry has written to for so long is at rest.
const REST: Duration = Duration::from_secs(5);
/// Less is not worth a rewrite.
const LEAST_WASTE_BYTES: u64 = 1 << 20;
/// Bytes that are copied in one transaction of the new file, and at which it is asked whether to go on.
const STEP_BYTES: usize = 4 << 20;
/// The memtables that wait in memory for the spool. A rewrite is given up if more arrive during one of its steps.
const MAX_MISSED_BYTES: usize = 32 << 20;
/// The spool may exceed the content of the state by this much. Beyond that, writes arrive faster than they are copied.
const MAX_SPOOL_EXCESS_BYTES: u64 = 64 << 20;

/// What a rewrite takes from the replica and gives back.
#[derive(Default)]
pub struct Rewriting {
    /// Of checkpoints since the copy began, oldest first; none while nothing is rewritten.
    missed: Option<Vec<Frozen>>,
    /// What the file held behind its last rewrite, and how much of it was empty.
    rewritten: Option<(u64, u64)>,
}

impl Rewriting {
    /// A checkpoint is in the old file.
    pub fn miss(&mut self, frozen: &Frozen, memtable_factor: usize) {
        if let Some(missed) = &mut self.missed {
            missed.push(frozen.clone());
            if missed.iter().map(|frozen| frozen.changes.bytes()).sum::<usize>() > MAX_MISSED_BYTES * memtable_factor {
                self.give_up();
            }
        }
    }

    /// The state is another one.
    pub fn give_up(&mut self) {
        self.missed = None;
    }

    /// Whether a deletion went on behind the last rewrite, and has left an eighth more of the file empty. Its last keys are few, but
    /// each is on a page of its own, and a checkpoint copies that page.
    fn came_too_early(&self, content: u64, file_bytes: u64) -> bool {
        let waste = file_bytes.saturating_sub(content);
        self.rewritten
            .is_some_and(|(content_then, waste_then)| content < content_then && waste > waste_then + content / 8)
    }

    fn take(&mut self) -> Option<Vec<Frozen>> {
        self.missed.as_mut().map(std::mem::take)
    }
}

/// The new file; it deletes itself unless it is put into use.
pub(super) struct Copy {
    generation: u64,
    file: Option<StateFile>,
    spool: Spool,
    max_spool_bytes: u64,
    /// How far the log is applied in the file and the spool together.
    applied: Arc<Applied>,
}

impl Drop for Copy {
    fn drop(&mut self) {
        if let Some(file) = &self.file {
            file.make_obsolete();
        }
    }
}

impl ReplicaState {
    /// Whether so much of the file is empty that it should be rewritten: more than two thirds; at rest, or after an eighth of it was
    /// deleted, more than a seventh. Not before half of what it holds was written, a quarter at rest, or that eighth deleted, since
    /// the last time: rewrites must not cost many times what led to them.
    ///
    /// The seventh waits while the member is busy: a load comes back to each replica, and would share its processors with rewrites.
    pub fn is_wasteful(&self, is_member_busy: bool) -> bool {
        self.is_wasteful_after(REST, is_member_busy)
    }

    pub(super) fn is_wasteful_after(&self, rest: Duration, is_member_busy: bool) -> bool {
        let Some((content, uncompressed)) = self.of_file(|file| (file.content_bytes(), file.uncompressed_bytes()))
        else {
            return false;
        };
        let peak = self.peak_uncompressed_bytes.load(Ordering::Relaxed);
        let has_shrunk = uncompressed < peak - peak / 8;
        let is_calm = !is_member_busy && (has_shrunk || self.rest() >= rest);
        let (bound, worn) = match is_calm {
            true => (content + content / 6, uncompressed / 4),
            false => (content * 3, uncompressed / 2),
        };
        let is_worn = has_shrunk || self.written_bytes.load(Ordering::Relaxed) >= worn;
        let is_worn = is_worn || (is_calm && lock(&self.rewriting).came_too_early(content, self.file_bytes()));
        is_worn && self.file_bytes() > bound + LEAST_WASTE_BYTES
    }

    /// What a rewrite needs on the disk while the old file is there, too.
    pub fn rewritten_bytes(&self) -> u64 {
        self.of_file(StateFile::content_bytes).unwrap_or(0) * 5 / 4
    }

    /// Returns the free space inside the file that later writes can use. It is what a rewrite would give back at least.
    pub fn reusable_bytes(&self) -> u64 {
        let content = self.of_file(StateFile::content_bytes);
        content.map_or(0, |content| self.file_bytes().saturating_sub(content + content / 4))
    }

    /// Rewrites the file; false where it was given up, and nothing has changed. Blocks for as long as a copy takes.
    ///
    /// A copy that fails is no failure of the replica; one that can be put into use halfway only is.
    pub fn rewrite(&self) -> Result<bool, StateError> {
        let _turn = lock(&self.rewrite_turn);
        if self.is_abandoned() {
            return Ok(false);
        }
        let Some((base, applied)) = self.begin_rewrite() else {
            return Ok(false);
        };
        let copy = self.copy(&base, &applied).and_then(|copy| match copy {
            Some(mut copy) => Ok(self.catch_up(&mut copy)?.then_some(copy)),
            None => Ok(None),
        });
        drop(base);
        match copy {
            Ok(Some(copy)) => self.running(|| self.exchange(copy)),
            Ok(None) => {
                lock(&self.rewriting).give_up();
                Ok(false)
            }
            Err(error) => {
                lock(&self.rewriting).give_up();
                Err(error)
            }
        }
    }

    pub(super) fn begin_rewrite(&self) -> Option<(Arc<Base>, Applied)> {
        let _file_change = lock(&self.file_change);
        let base = lock(&self.current).layers.as_ref()?.base().clone();
        let applied = base.file().applied().ok()?;
        // One that fails is not tried again at once.
        self.written_bytes.store(0, Ordering::Relaxed);
        self.peak_uncompressed_bytes
            .store(base.file().uncompressed_bytes(), Ordering::Relaxed);
        *lock(&self.rewriting) = Rewriting {
            missed: Some(Vec::new()),
            rewritten: None,
        };
        Some((base, applied))
    }

    fn goes_on(&self) -> bool {
        lock(&self.rewriting).missed.is_some() && !self.closing.load(Ordering::Acquire)
    }

    pub(super) fn copy(&self, base: &Base, applied: &Applied) -> Result<Option<Copy>, StateError> {
        let spool = Spool::create(self.directory.path()).map_err(|error| self.spool_failed(error))?;
        let (generation, file) = self.directory.create()?;
        let mut copy = Copy {
            generation,
            file: Some(file),
            spool,
            max_spool_bytes: base.file().uncompressed_bytes() + MAX_SPOOL_EXCESS_BYTES * self.memtable_factor() as u64,
            applied: Arc::new(applied.clone()),
        };
        let mut pairs = base.all().map_err(|source| self.unreadable(source))?;
        let mut check = self.machine.check_copy();
        loop {
            let step = next_step(&mut pairs).map_err(|source| self.unreadable(source))?;
            if !self.spool_missed(&mut copy)? {
                return Ok(None);
            }
            if step.is_empty() {
                break;
            }
            if let Some(check) = &mut check {
                let mut added = step.iter().map(|(key, value)| check.add(key, value));
                added.try_for_each(|added| added).map_err(|_| self.damaged())?;
            }
            copy.write(|file| file.append(&step))?;
        }
        // What the disk has changed must not come under new checksums.
        if check.is_some_and(|check| !check.is_sound()) {
            return Err(self.damaged());
        }
        copy.write(|file| file.finish(applied))?;
        Ok(Some(copy))
    }

    fn damaged(&self) -> StateError {
        StateError::DamagedCopy { key: self.key }
    }

    fn unreadable(&self, source: StoreError) -> StateError {
        StateError::Rewrite { key: self.key, source }
    }

    fn spool_failed(&self, error: std::io::Error) -> StateError {
        StateError::file(self.directory.path(), "used for the spool of a rewrite")(error)
    }

    /// Moves the checkpoints that were missed from memory to the spool. Returns whether the rewrite goes on.
    pub(super) fn spool_missed(&self, copy: &mut Copy) -> Result<bool, StateError> {
        let missed = lock(&self.rewriting).take().unwrap_or_default();
        for Frozen { changes, step, applied } in missed {
            if copy.spool.bytes() > copy.max_spool_bytes || !self.directory.has_to_spare(changes.bytes() as u64) {
                return Ok(false);
            }
            let pushed = changes.with_all(step, |changes| copy.spool.push(changes));
            pushed.map_err(|error| self.spool_failed(error))?;
            copy.applied = applied;
        }
        Ok(self.goes_on())
    }

    /// Writes the spool into the copy until it is empty. Returns whether the rewrite goes on.
    pub(super) fn catch_up(&self, copy: &mut Copy) -> Result<bool, StateError> {
        while self.spool_missed(copy)? {
            let Some(batch) = copy.spool.pop().map_err(|error| self.spool_failed(error))? else {
                copy.write(|file| file.finish(&copy.applied))?;
                return Ok(true);
            };
            copy.write(|file| file.change(batch.changes()))?;
        }
        Ok(false)
    }

    /// Puts the copy into use. Its spool must be empty.
    pub(super) fn exchange(&self, mut copy: Copy) -> Result<bool, StateError> {
        let _file_change = lock(&self.file_change);
        let missed = {
            let mut rewriting = lock(&self.rewriting);
            let missed = rewriting.take();
            rewriting.give_up();
            missed
        };
        let (Some(missed), true) = (missed, lock(&self.current).layers.is_some()) else {
            return Ok(false);
        };
        let write = |frozen: &Frozen| copy.write(|file| file.checkpoint(&frozen.changes, frozen.step, &frozen.applied));
        if let Err(error) = missed.iter().try_for_each(write) {
            tracing::warn!(replica = %self.key, %error, "a state file stays as it is: its copy cannot be finished");
            return Ok(false);
        }
        assert!(
            copy.spool.is_empty(),
            "the copy has caught up before it is put into use"
        );
        let file = copy.file.take().expect("it is taken here alone");
        self.directory.switch_to(copy.generation, &file)?;
        self.file_bytes.store(file.bytes()?, Ordering::Relaxed);
        let content = file.content_bytes();
        lock(&self.rewriting).rewritten = Some((content, self.file_bytes().saturating_sub(content)));
        let base = Base::pin(Arc::new(file))?;
        let old = lock(&self.current).layers.as_mut().map(|layers| {
            let old = layers.file().clone();
            old.make_obsolete();
            layers.rebase(base);
            old
        });
        // Deleting a file waits for the disk: not under the lock that every reader takes.
        drop(old);
        count(&self.counters.rewrites);
        Ok(true)
    }
}

fn next_step(pairs: &mut Pairs) -> Result<Vec<Pair>, StoreError> {
    let mut bytes = 0;
    let mut step = Vec::new();
    while bytes < STEP_BYTES
        && let Some(pair) = pairs.next().transpose()?
    {
        bytes += pair.0.len() + pair.1.len();
        step.push(pair);
    }
    Ok(step)
}

impl Copy {
    fn write(&self, write: impl FnOnce(&StateFile) -> Result<(), redb::Error>) -> Result<(), StateError> {
        let file = self.file.as_ref().expect("it is taken at the end alone");
        write(file).map_err(StateError::database(&file.path(), "rewritten"))
    }
}

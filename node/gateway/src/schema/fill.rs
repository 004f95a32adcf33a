//! Writes the entries of what was there before an index, and deletes those that are dropped or wrong, a page in each transaction.
//!
//! A page needs no read set. A writer that changes an indexed value deletes or replaces the old entry, whether it is there or not, so the two
//! conflict on that key; a writer that changes anything else is not in the way.

use std::collections::BTreeMap;
use std::fmt::Display;

use kotoba_graph::id::Slot;
use kotoba_graph::key::index::{entity_of, marker, without_entity};
use kotoba_graph::read::{Answer, Pair, Read};
use kotoba_graph::schema::{Entry, Rule, Schema, State, Violation};
use kotoba_state::ids::Timestamp;
use kotoba_state::kv::{Key, Op};
use kotoba_transaction::{CommitError, Coordinator, LocalViews, ReadFrom, StepAnswers, Writes};

const PAGE_KEYS: usize = 512;
/// Each page of a build costs a commit and several rounds, so it is larger.
const ADDED_KEYS: usize = 2_048;
const STEP_BYTES: usize = 2 << 20;
/// At one record. A page that conflicts is halved first: a writer that goes from record to record would beat each attempt at it.
const ATTEMPTS: usize = 8;
/// The search for a violation keeps the values in memory, and delays its statement. So it stops after so many keys or bytes.
const SAMPLE_KEYS: usize = 100_000;
const SAMPLE_BYTES: usize = 64 << 20;

pub struct Fill<'a> {
    pub coordinator: &'a Coordinator,
    pub schema: &'a Schema,
    pub rule: &'a Rule,
}

/// What became of some records.
enum Added {
    /// But for these, which were too much for one step.
    Done(Vec<Read>),
    Broken(Violation),
}

impl Fill<'_> {
    /// Programs create their indexes before their data. One read then takes the place of a read for each part of the slots.
    pub async fn has_no_subjects(&self) -> Result<bool, CommitError> {
        let mut scans = self.rule.subjects(Slot::FIRST, Slot::LAST, 1);
        while let Some((_, found)) = self.next_page(&mut scans).await? {
            if !found.is_empty() {
                return Ok(false);
            }
        }
        Ok(true)
    }

    /// Stops at the first entity that breaks the rule.
    pub async fn add(&self, first: Slot, last: Slot) -> Result<Option<Violation>, CommitError> {
        let mut scans = self.rule.subjects(first, last, ADDED_KEYS);
        while let Some((_, found)) = self.next_page(&mut scans).await? {
            let mut gets = Vec::new();
            for (key, _) in found {
                gets.extend(self.rule.record_key(&key).map_err(broken)?.map(|key| Read::Get { key }));
            }
            let (mut parts, mut attempts) = (vec![gets], 1);
            // In a first build, few entries exist. After a conflict, the entries that writers have made must be left alone.
            let mut skips_stored = !matches!(self.rule.state, State::Building { .. });
            while let Some(mut gets) = parts.pop() {
                if gets.is_empty() {
                    continue;
                }
                let added = self.add_entries(&gets, skips_stored).await;
                skips_stored |= added.is_err();
                match added {
                    Ok(Added::Done(rest)) => (gets, attempts) = (rest, 1),
                    Ok(Added::Broken(violation)) => return Ok(Some(violation)),
                    Err(CommitError::Conflict(_) | CommitError::Locked) if gets.len() > 1 => {
                        parts.push(gets.split_off(gets.len() / 2))
                    }
                    Err(CommitError::Conflict(_) | CommitError::Locked) if attempts < ATTEMPTS => attempts += 1,
                    Err(error) => return Err(error),
                }
                parts.push(gets);
            }
        }
        Ok(None)
    }

    /// Looks for entities that break the rule at one snapshot, and writes nothing. It reads only a part of a large graph.
    pub async fn find_violation(&self) -> Result<Option<Violation>, CommitError> {
        let snapshot = self.coordinator.take_snapshot().await?;
        let mut scans = self.rule.subjects(Slot::FIRST, Slot::LAST, ADDED_KEYS);
        let mut holders = BTreeMap::new();
        let mut keys = 0;
        let mut bytes = 0;
        while let Some(scan) = scans.pop().filter(|_| keys < SAMPLE_KEYS) {
            let mut gets = Vec::new();
            for answer in self.read(snapshot, vec![scan]).await?.answers {
                let (found, more) = answer.into_pairs().map_err(broken)?;
                keys += found.len();
                scans.extend(more);
                for (key, _) in found {
                    gets.extend(self.rule.record_key(&key).map_err(broken)?.map(|key| Read::Get { key }));
                }
            }
            while !gets.is_empty() {
                if bytes >= SAMPLE_BYTES {
                    return Ok(None);
                }
                let StepAnswers { answers, deferred, .. } = self.read(snapshot, gets.clone()).await?;
                for (key, answer) in gets.iter().filter_map(Read::single_key).zip(answers) {
                    let Answer::Value(Some(record)) = answer else { continue };
                    bytes += record.len();
                    let entries = match self.entries_of(key, &record)? {
                        Ok(entries) => entries,
                        Err(violation) => return Ok(Some(violation)),
                    };
                    // Among constraints, only the unique ones have entries.
                    for entry in entries {
                        let one = entity_of(&entry.key).map_err(broken)?;
                        let other = holders.insert(without_entity(&entry.key).to_vec(), one);
                        if let Some(other) = other.filter(|other| *other != one) {
                            return Ok(Some(self.rule.is_shared(&entry, one.min(other), one.max(other))));
                        }
                    }
                }
                gets = deferred;
            }
        }
        Ok(None)
    }

    pub async fn remove(&self, first: Slot, last: Slot) -> Result<(), CommitError> {
        let mut scans = self.rule.stored_entries(first, last, PAGE_KEYS);
        while let Some((snapshot, entries)) = self.next_page(&mut scans).await? {
            let deletions = entries.into_iter().map(|(key, _)| (key.to_vec(), Op::Delete));
            self.commit(snapshot, deletions.collect()).await?;
        }
        Ok(())
    }

    /// Deletes the entries that their records do not have. The right entry of such a record is written in the same transaction,
    /// so a search that found the record through a misplaced entry keeps finding it.
    pub async fn remove_surplus(&self, first: Slot, last: Slot) -> Result<(), CommitError> {
        let mut scans = self.rule.stored_entries(first, last, PAGE_KEYS);
        while let Some((snapshot, page)) = self.next_page(&mut scans).await? {
            let mut unread = Vec::new();
            for (entry, value) in page {
                unread.push((
                    self.rule.record_of_entry(&entry, &value).map_err(broken)?,
                    entry.to_vec(),
                ));
            }
            let mut writes = BTreeMap::new();
            while !unread.is_empty() {
                let gets = unread.iter().map(|(key, _)| Read::Get { key: key.clone() });
                let answers = self.read(snapshot, gets.collect()).await?.answers;
                for ((key, stored), answer) in std::mem::take(&mut unread).into_iter().zip(answers) {
                    if answer == Answer::Deferred {
                        unread.push((key, stored));
                        continue;
                    }
                    let right = match answer.into_value().map_err(broken)? {
                        Some(record) => self.entries_of(&key, &record)?.unwrap_or_default(),
                        None => Vec::new(),
                    };
                    if right.iter().all(|right| right.key != stored) {
                        writes.insert(stored, Op::Delete);
                        writes.extend(right.into_iter().map(|right| (right.key, Op::Put(right.value))));
                    }
                }
            }
            self.commit(snapshot, writes).await?;
        }
        Ok(())
    }

    /// Tells every partition that the index is complete.
    pub async fn write_markers(&self) -> Result<(), CommitError> {
        let slots = self.schema.first_slots().filter(|_| self.rule.is_searched());
        let writes = slots
            .map(|slot| (marker(slot, self.rule.id), Op::Put(Vec::new())))
            .collect();
        self.commit(self.coordinator.take_snapshot().await?, writes).await
    }

    fn entries_of(&self, key: &[u8], record: &[u8]) -> Result<Result<Vec<Entry>, Violation>, CommitError> {
        self.schema.entries_in(self.rule, key, record).map_err(broken)
    }

    async fn next_page(&self, scans: &mut Vec<Read>) -> Result<Option<(Timestamp, Vec<Pair>)>, CommitError> {
        let Some(scan) = scans.pop() else { return Ok(None) };
        let (snapshot, mut page) = (self.coordinator.take_snapshot().await?, Vec::new());
        for answer in self.read(snapshot, vec![scan]).await?.answers {
            let (pairs, more) = answer.into_pairs().map_err(broken)?;
            page.extend(pairs);
            scans.extend(more);
        }
        Ok(Some((snapshot, page)))
    }

    async fn add_entries(&self, gets: &[Read], skips_stored: bool) -> Result<Added, CommitError> {
        let (snapshot, mut entries) = (self.coordinator.take_snapshot().await?, Vec::new());
        let StepAnswers { answers, deferred, .. } = self.read(snapshot, gets.to_vec()).await?;
        for (key, answer) in gets.iter().filter_map(Read::single_key).zip(answers) {
            let Answer::Value(Some(record)) = answer else { continue };
            match self.entries_of(key, &record)? {
                Ok(own) => entries.extend(own),
                Err(violation) => return Ok(Added::Broken(violation)),
            }
        }
        entries.sort_unstable_by(|one, other| one.key.cmp(&other.key));
        let stored = match skips_stored {
            true => {
                self.read_whole(snapshot, &entries, |entry| Read::Get { key: entry.key.clone() })
                    .await?
            }
            false => Vec::new(),
        };
        let is_stored = |position: usize| matches!(stored.get(position), Some(Answer::Value(Some(value))) if *value == entries[position].value);
        let missing = entries.iter().enumerate().filter(|(position, _)| !is_stored(*position));
        let writes = missing.map(|(_, entry)| (entry.key.clone(), Op::Put(entry.value.clone())));
        self.commit(snapshot, writes.collect()).await?;
        Ok(self
            .duplicate(&entries)
            .await?
            .map_or(Added::Done(deferred), Added::Broken))
    }

    /// Behind the commit, so that a writer's claim of the same value is either seen here or conflicts.
    async fn duplicate(&self, entries: &[Entry]) -> Result<Option<Violation>, CommitError> {
        if !self.rule.definition.kind.is_unique() {
            return Ok(None);
        }
        let snapshot = self.coordinator.take_snapshot().await?;
        for (entry, answer) in entries
            .iter()
            .zip(self.read_whole(snapshot, entries, Entry::rivals).await?)
        {
            if let [(one, _), (other, _), ..] = answer.into_pairs().map_err(broken)?.0.as_slice() {
                let [one, other] = [entity_of(one).map_err(broken)?, entity_of(other).map_err(broken)?];
                return Ok(Some(self.rule.is_shared(entry, one, other)));
            }
        }
        Ok(None)
    }

    /// Keys of entries are short, so nothing is deferred.
    async fn read_whole(
        &self,
        at: Timestamp,
        entries: &[Entry],
        read: fn(&Entry) -> Read,
    ) -> Result<Vec<Answer>, CommitError> {
        let reads = entries.iter().map(read).collect();
        Ok(self
            .coordinator
            .read_at(at, ReadFrom::Leaders, reads, kotoba_transaction::MAX_TRANSACTION_BYTES)
            .await?)
    }

    async fn read(&self, at: Timestamp, reads: Vec<Read>) -> Result<StepAnswers, CommitError> {
        let mut views = LocalViews::new(at, ReadFrom::Leaders);
        let mut step = self.coordinator.read_step(&mut views, reads, STEP_BYTES, false).await?;
        match step.lost.pop() {
            Some(lost) => Err(CommitError::Broken(lost)),
            None => Ok(step),
        }
    }

    async fn commit(&self, snapshot: Timestamp, writes: BTreeMap<Key, Op>) -> Result<(), CommitError> {
        if !writes.is_empty() {
            let writes = Writes {
                writes,
                conditions: Vec::new(),
                schema_version: Some(self.schema.version),
                author: None,
            };
            self.coordinator.resume(snapshot, Vec::new()).commit(writes).await?;
        }
        Ok(())
    }
}

fn broken(error: impl Display) -> CommitError {
    CommitError::Broken(error.to_string())
}

//! Adds to a mutation what its records change in indexes, and checks the constraints. The typed API and Cypher both end here.
//!
//! A value of a unique index is claimed by reading the range of its entries, so of two transactions that claim it one conflicts.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::mem;
use std::sync::Arc;

use bytes::Bytes;

use super::{Error, Mutation, Step, Write};
use crate::key::index::{entity_of, without_entity};
use crate::large_values::{LeanRecord, is_lean};
use crate::read::{self, Answer, Read, match_up};
use crate::schema::{Entry, Schema};

const READS_PER_STEP: usize = 1_024;

/// Records as they were before the transaction, by their keys.
pub type Stored = BTreeMap<Vec<u8>, Bytes>;

#[derive(Debug)]
pub struct Indexing {
    schema: Arc<Schema>,
    mutation: Mutation,
    stored: Stored,
    has_entries: bool,
    /// New entries of unique indexes, with the ids of their rules.
    claims: Vec<(u32, Entry)>,
    /// The beginnings of the entries of unique values that the transaction has found free.
    free: BTreeSet<Vec<u8>>,
    /// Whether rivals are read.
    reads_rivals: bool,
    /// Whether a record that breaks a constraint is refused.
    checks_constraints: bool,
    stored_rival: Option<Vec<u8>>,
    waiting: VecDeque<(Wanted, Read)>,
    asked: Vec<(Wanted, Read)>,
}

#[derive(Clone, Copy, Debug)]
enum Wanted {
    Record,
    /// The write needs values that the lean record lacks. See [`Schema::needs_large_values`].
    WholeRecord,
    /// Of the claim at this position.
    Rivals(usize),
}

impl Indexing {
    /// Records that are changed, and are not among the stored ones, are read.
    pub fn new(schema: Arc<Schema>, mutation: Mutation, stored: Stored) -> Self {
        let is_unread = |(key, write): &(&Vec<u8>, &Write)| {
            !matches!(write, Write::Create(_)) && !stored.contains_key(*key) && schema.has_rules_for(key).is_some()
        };
        let unread = mutation.writes.iter().filter(is_unread);
        let unread = unread.map(|(key, _)| (Wanted::Record, Read::Get { key: key.clone() }));
        let lacks_values = |(key, before): &(&Vec<u8>, &Bytes)| {
            let after = mutation.writes.get(*key).map(|write| write.value().map(Vec::as_slice));
            after.is_some_and(|after| schema.needs_large_values(key, before, after))
        };
        let lean = mutation.stored_lean.iter().filter(lacks_values);
        let lean = lean.map(|(key, _)| (Wanted::WholeRecord, Read::Get { key: key.clone() }));
        Indexing {
            waiting: unread.chain(lean).collect(),
            schema,
            mutation,
            stored,
            has_entries: false,
            claims: Vec::new(),
            free: BTreeSet::new(),
            reads_rivals: true,
            checks_constraints: true,
            stored_rival: None,
            asked: Vec::new(),
        }
    }

    /// Names unique values whose entries the transaction has read without finding any. They are not read again.
    pub fn with_free_values(self, free: BTreeSet<Vec<u8>>) -> Self {
        Indexing { free, ..self }
    }

    /// Keeps the entries without checking any constraint, for changes that another cluster has checked.
    pub fn without_checks(self) -> Self {
        Indexing {
            checks_constraints: false,
            ..self
        }
    }

    /// Reads no rivals. The commit must then require that no key begins with one of the [claimed values](Self::claimed_values).
    pub fn leave_claims_to_commit(&mut self) {
        self.reads_rivals = false;
    }

    pub fn claimed_values(&self) -> impl Iterator<Item = &[u8]> {
        self.claims.iter().map(|(_, entry)| without_entity(&entry.key))
    }

    /// After a violation, the key of the stored entry that holds the claimed value, if a stored entry was the cause.
    pub fn stored_rival(&self) -> Option<&[u8]> {
        self.stored_rival.as_deref()
    }

    /// As [`super::Batch::advance`].
    pub fn advance(&mut self, answers: Vec<Answer>) -> Result<Step, Error> {
        for ((wanted, read), answer) in match_up(mem::take(&mut self.asked), answers)? {
            match (wanted, read, answer) {
                (_, read, Answer::Deferred) => self.waiting.push_back((wanted, read)),
                // An entity whose record is lost can still be deleted; its entries stay.
                (Wanted::Record, _, Answer::Lost(_)) => {}
                (Wanted::Record, read, answer) => {
                    self.stored.extend(read.single_key().cloned().zip(answer.into_value()?))
                }
                (Wanted::WholeRecord, read, answer) => {
                    let key = read.single_key().ok_or(read::Error::AnswerKind)?;
                    self.take_whole_record(key, answer.into_value()?)?;
                }
                (Wanted::Rivals(claim), _, answer) => self.check_rivals(claim, answer)?,
            }
        }
        if self.waiting.is_empty() && !mem::replace(&mut self.has_entries, true) {
            self.add_entries()?;
        }
        if self.waiting.is_empty() {
            return Ok(Step::Done(mem::take(&mut self.mutation)));
        }
        self.asked = self.waiting.drain(..self.waiting.len().min(READS_PER_STEP)).collect();
        Ok(Step::Read(self.asked.iter().map(|(_, read)| read.clone()).collect()))
    }

    fn take_whole_record(&mut self, key: &[u8], whole: Option<Bytes>) -> Result<(), read::Error> {
        let whole = whole.ok_or_else(|| read::Error::missing(key))?;
        if let Some(Write::Put(record)) = self.mutation.writes.get_mut(key)
            && is_lean(record)
        {
            let joined = LeanRecord::of(record).and_then(|lean| lean.join_from(&whole));
            *record = joined.map_err(|source| read::Error::record(key, source))?;
        }
        self.stored.insert(key.to_vec(), whole);
        Ok(())
    }

    fn add_entries(&mut self) -> Result<(), Error> {
        let mut entries = BTreeMap::new();
        for (key, write) in &self.mutation.writes {
            let of = |record: Option<&[u8]>| record.map_or(Ok(Vec::new()), |record| self.schema.entries(key, record));
            let before = of(self.stored.get(key).map(Bytes::as_ref))?
                .into_iter()
                .filter_map(|(_, entry)| entry.ok().flatten());
            let mut before = Vec::from_iter(before);
            for (rule, entry) in of(write.value().map(Vec::as_slice))? {
                let is_checked = self.checks_constraints && rule.is_enforced();
                let Some(entry) = entry.or_else(|broken| if is_checked { Err(broken) } else { Ok(None) })? else {
                    continue;
                };
                // An entry of a search index keeps its key when its values change.
                if let Some(position) = before.iter().position(|old| old.key == entry.key)
                    && before.swap_remove(position).value == entry.value
                {
                    continue;
                }
                // An entity may keep a value that it had before the index was created.
                if is_checked {
                    rule.check_expiry(&entry)?;
                }
                let put = if matches!(write, Write::Create(_)) {
                    Write::Create
                } else {
                    Write::Put
                };
                entries.insert(entry.key.clone(), put(entry.value.clone()));
                self.claims
                    .extend((is_checked && rule.definition.kind.is_unique()).then_some((rule.id, entry)));
            }
            entries.extend(before.into_iter().map(|old| (old.key, Write::Delete)));
        }
        self.mutation.writes.append(&mut entries);
        let mut claimed = BTreeMap::new();
        for (position, (_, entry)) in self.claims.iter().enumerate() {
            if let Some(rival) = claimed.insert(without_entity(&entry.key), &entry.key) {
                return Err(self.taken(position, rival));
            }
            if self.reads_rivals && !self.free.contains(without_entity(&entry.key)) {
                self.waiting.push_back((Wanted::Rivals(position), entry.rivals()));
            }
        }
        Ok(())
    }

    fn check_rivals(&mut self, claim: usize, answer: Answer) -> Result<(), Error> {
        let (pairs, more) = answer.into_pairs()?;
        self.waiting
            .extend(more.into_iter().map(|read| (Wanted::Rivals(claim), read)));
        // An entry that is written here is deleted, or is the claim itself.
        match pairs
            .iter()
            .find(|(key, _)| !self.mutation.writes.contains_key(key.as_ref()))
        {
            Some((rival, _)) => {
                self.stored_rival = Some(rival.to_vec());
                Err(self.taken(claim, rival))
            }
            None => Ok(()),
        }
    }

    fn taken(&self, claim: usize, rival: &[u8]) -> Error {
        let (rule, entry) = &self.claims[claim];
        let rule = self
            .schema
            .rule(*rule)
            .expect("the claim was made for a rule of this schema");
        entity_of(rival).map_or_else(
            |error| read::Error::from(error).into(),
            |holder| rule.is_taken(entry, holder).into(),
        )
    }
}

//! The reads that a statement waits for, and the answers that it had of late. Its snapshot is fixed, so no answer is ever stale.

use std::collections::BTreeMap;
use std::mem;
use std::sync::{Arc, OnceLock};

use kotoba_graph::id::EntityId;
use kotoba_graph::read::{self, Answer, Read};

use super::slot_tables::SlotTables;
use crate::error::Result;

/// Of an answer in the cache, and of each pair in it, beside the keys and values.
const ANSWER_BYTES: usize = 256;
const PAIR_BYTES: usize = 64;

/// Where an answer is put, for all that have asked.
pub type Promise = Arc<OnceLock<Answer>>;

pub struct Reads {
    /// When it is full it becomes the older one, and that is dropped.
    recent: BTreeMap<Read, Promise>,
    older: BTreeMap<Read, Promise>,
    recent_bytes: usize,
    older_bytes: usize,
    generation_bytes: usize,
    /// The stored nodes of labels that were scanned to their end and have only a few.
    pub small_labels: BTreeMap<Option<String>, Vec<EntityId>>,
    pub slot_tables: SlotTables,
    queued: Vec<(Read, Promise)>,
    handed_out: Vec<(Read, Promise)>,
}

impl Reads {
    pub fn new(cache_bytes: usize) -> Self {
        Reads {
            recent: BTreeMap::new(),
            older: BTreeMap::new(),
            recent_bytes: 0,
            older_bytes: 0,
            generation_bytes: cache_bytes / 2,
            small_labels: BTreeMap::new(),
            slot_tables: SlotTables::default(),
            queued: Vec::new(),
            handed_out: Vec::new(),
        }
    }

    pub fn cached_bytes(&self) -> usize {
        self.recent_bytes + self.older_bytes + self.slot_tables.bytes()
    }

    pub fn clear_cache(&mut self) {
        self.recent.clear();
        self.older.clear();
        self.small_labels.clear();
        self.slot_tables = SlotTables::default();
        self.recent_bytes = 0;
        self.older_bytes = 0;
    }

    pub fn has(&self, read: &Read) -> bool {
        self.recent.contains_key(read) || self.older.contains_key(read)
    }

    pub fn ask(&mut self, read: Read) -> Promise {
        if let Some(promise) = self.recent.get(&read).or_else(|| self.older.get(&read)) {
            return promise.clone();
        }
        let promise = Promise::default();
        self.queued.push((read.clone(), promise.clone()));
        self.recent.insert(read, promise.clone());
        promise
    }

    pub fn hand_out(&mut self) -> Vec<Read> {
        self.handed_out = mem::take(&mut self.queued);
        self.handed_out.iter().map(|(read, _)| read.clone()).collect()
    }

    /// Gives the bytes of the answers.
    pub fn take(&mut self, answers: Vec<Answer>) -> Result<usize> {
        let (asked, mut bytes) = (mem::take(&mut self.handed_out), 0);
        if asked.len() != answers.len() {
            let (reads, answers) = (asked.len(), answers.len());
            return Err(read::Error::AnswerCount { reads, answers }.into());
        }
        for ((read, promise), answer) in asked.into_iter().zip(answers) {
            let pairs = match &answer {
                Answer::Deferred => {
                    self.queued.push((read, promise));
                    continue;
                }
                Answer::Lost(what) => return Err(read::Error::Lost(what.clone()).into()),
                Answer::Pairs { pairs, .. } => pairs.len(),
                Answer::Value(_) | Answer::Ends(_) => 0,
            };
            if let Read::Search { question, .. } = &read {
                bytes += question.len();
            }
            bytes += ANSWER_BYTES + pairs * PAIR_BYTES + answer.bytes();
            promise.get_or_init(|| answer);
        }
        if self.recent_bytes + bytes > self.generation_bytes {
            self.older_bytes = self.recent_bytes + bytes;
            (self.older, self.recent_bytes) = (mem::take(&mut self.recent), 0);
        } else {
            self.recent_bytes += bytes;
        }
        Ok(bytes)
    }
}

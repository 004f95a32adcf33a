//! What one statement wants of remote partitions, and what it has fetched recently.
//!
//! The member's cache may refuse an extract, or may not be confirmed for the statement. The statement then finds it here.

use std::collections::{BTreeMap, HashMap, HashSet};
use std::mem;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use foldhash::fast::FixedState;
use kotoba_state::ids::{PartitionId, Timestamp};
use kotoba_state::store::{Extract, Scope};

use crate::view::fetch::{Extracts, Want};
use crate::view::{ExtractSource, OnlyExtracts};

/// One round fetches at most so many extracts. Further misses are left to ordinary reads.
const MAX_WANTS: usize = 8_192;

/// This belongs to one statement at one snapshot. It pins no view, so it may outlive a pause. Clones share their content.
#[derive(Clone)]
pub struct Fetched {
    snapshot: Timestamp,
    content: Arc<Mutex<OnlyExtracts<Content>>>,
}

#[derive(Default)]
pub(super) struct Content {
    wants: BTreeMap<PartitionId, Vec<Want>>,
    want_count: usize,
    /// When this is full it becomes the older one, and that is dropped.
    recent: Generation,
    older: Generation,
    /// The number of extracts that the statement has fetched.
    pub count: usize,
}

#[derive(Default)]
struct Generation {
    /// There is one map for each scope.
    extracts: [HashMap<Vec<u8>, Extract, FixedState>; Scope::ALL.len()],
    refused: HashSet<Want, FixedState>,
    bytes: usize,
}

impl Fetched {
    pub fn new(snapshot: Timestamp) -> Self {
        Fetched {
            snapshot,
            content: Arc::default(),
        }
    }

    pub fn snapshot(&self) -> Timestamp {
        self.snapshot
    }

    pub(super) fn lock(&self) -> MutexGuard<'_, OnlyExtracts<Content>> {
        self.content.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Content {
    /// Returns whether the next round asks for this.
    pub fn want(&mut self, partition: PartitionId, want: Want) -> bool {
        if self.want_count >= MAX_WANTS || self.recent.refused.contains(&want) || self.older.refused.contains(&want) {
            return false;
        }
        let wants = self.wants.entry(partition).or_default();
        if wants.last() != Some(&want) {
            wants.push(want);
            self.want_count += 1;
        }
        true
    }

    /// Returns the wants of each partition in the order of their keys.
    pub fn take_wants(&mut self) -> BTreeMap<PartitionId, Vec<Want>> {
        self.want_count = 0;
        for wants in self.wants.values_mut() {
            wants.sort_unstable();
            wants.dedup();
        }
        mem::take(&mut self.wants)
    }

    /// Makes room for the answers of one round, which must all stay until the next one.
    pub fn begin_round(&mut self, generation_bytes: usize) {
        if self.recent.bytes >= generation_bytes {
            self.older = mem::take(&mut self.recent);
        }
    }

    pub fn add(&mut self, extracts: Extracts) {
        self.count += extracts.given.len();
        for given in extracts.given {
            self.recent.bytes += given.size_bytes();
            let extract = given.extract();
            self.recent.extracts[given.want.kind.scope() as usize].insert(given.want.subject, extract);
        }
        self.refuse(extracts.refused);
    }

    pub fn refuse(&mut self, wants: Vec<Want>) {
        self.recent.bytes += wants.iter().map(Want::size_bytes).sum::<usize>();
        self.recent.refused.extend(wants);
    }
}

impl ExtractSource for Content {
    fn extract(&self, scope: Scope, subject: &[u8]) -> Option<Extract> {
        let mut generations = [&self.recent, &self.older].into_iter();
        generations.find_map(|generation| generation.extracts[scope as usize].get(subject).cloned())
    }
}

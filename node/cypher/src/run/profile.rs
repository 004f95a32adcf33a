//! What each operator of a PROFILE does. A read belongs to the innermost operator that is shown, and is being polled.

use std::collections::{BTreeMap, BTreeSet};
use std::future::poll_fn;
use std::pin::Pin;
use std::sync::Mutex;
use std::sync::atomic::Ordering::Relaxed;
use std::sync::atomic::{AtomicBool, AtomicUsize};

use kotoba_graph::id::Slot;
use kotoba_graph::key;
use kotoba_graph::read::Read;
use kotoba_graph::schema::Schema;

use super::context::lock;
use crate::description::{RESULT, Work};
use crate::plan::Plan;

pub struct Profile {
    work: Mutex<BTreeMap<usize, Work>>,
    current: AtomicUsize,
    /// Operators with the partitions that they ask in this round, by their first slots.
    asked: Mutex<BTreeSet<(usize, Slot)>>,
    /// Rows are made only to fill the cache, and do not count.
    pub reads_ahead: AtomicBool,
}

impl Profile {
    pub fn of(plan: &Plan) -> Self {
        let mut work = BTreeMap::new();
        plan.describe(&mut |operator| work.insert(operator, Work::default()));
        Profile {
            work: Mutex::new(work),
            current: AtomicUsize::new(RESULT),
            asked: Mutex::default(),
            reads_ahead: AtomicBool::new(false),
        }
    }

    pub fn work(&self, operator: usize) -> Work {
        lock(&self.work).get(&operator).copied().unwrap_or_default()
    }

    /// Adds work that a fragment has done elsewhere.
    pub fn add(&self, operator: usize, more: Work) {
        if let Some(work) = lock(&self.work).get_mut(&operator) {
            work.rows += more.rows;
            work.reads += more.reads;
            work.messages += more.messages;
        }
    }

    pub fn note_rows(&self, operator: usize, rows: usize) {
        if let Some(work) = lock(&self.work)
            .get_mut(&operator)
            .filter(|_| !self.reads_ahead.load(Relaxed))
        {
            work.rows += rows as u64;
        }
    }

    pub fn note_read(&self, read: &Read, schema: &Schema) {
        let (first, last) = match read {
            Read::ScanSlots(scan)
            | Read::Count(scan)
            | Read::IncidentNodes { scan, .. }
            | Read::Search { entries: scan, .. } => (scan.first, scan.last),
            Read::Within { first, last, .. } => (*first, *last),
            Read::Get { key }
            | Read::Scan { from: key, .. }
            | Read::ScanBack { from: key, .. }
            | Read::Ends { of: key, .. } => {
                let slot = key::slot_of(key).unwrap_or(Slot::FIRST);
                (slot, slot)
            }
        };
        self.note_reads(1);
        self.note_messages(first, last, schema);
    }

    /// Counts the partitions of these slots that the operator has not asked in this round yet.
    pub fn note_messages(&self, first: Slot, last: Slot, schema: &Schema) {
        let (operator, mut asked, slots) = (
            self.current.load(Relaxed),
            lock(&self.asked),
            schema.serving_partition(first).0..=last,
        );
        let partitions = schema
            .serving_slots()
            .iter()
            .copied()
            .filter(|slot| slots.contains(slot));
        let messages = partitions.filter(|slot| asked.insert((operator, *slot))).count() as u64;
        if let Some(work) = lock(&self.work).get_mut(&operator) {
            work.messages += messages;
        }
    }

    pub fn note_reads(&self, reads: usize) {
        if let Some(work) = lock(&self.work).get_mut(&self.current.load(Relaxed)) {
            work.reads += reads as u64;
        }
    }

    pub fn end_round(&self) {
        lock(&self.asked).clear();
    }
}

/// Polls the work of an operator.
pub fn attributed<T>(
    profile: Option<&Profile>,
    operator: usize,
    mut work: Pin<&mut impl Future<Output = T>>,
) -> impl Future<Output = T> {
    let profile = profile.filter(|profile| lock(&profile.work).contains_key(&operator));
    poll_fn(move |context| {
        let outer = profile.map(|profile| (profile, profile.current.swap(operator, Relaxed)));
        let polled = work.as_mut().poll(context);
        outer
            .into_iter()
            .for_each(|(profile, outer)| profile.current.store(outer, Relaxed));
        polled
    })
}

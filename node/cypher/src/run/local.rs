//! The statement's access to the replicas on its own member. Such reads are answered at once, so they need no round.
//!
//! The caller of the statement does not see them. If its transaction may write, the statement therefore lists what it has used.

use std::mem;
use std::sync::{Arc, MutexGuard};

use kotoba_graph::id::EntityId;
use kotoba_graph::key;
use kotoba_graph::local::{Halves, HalvesOf, Ids, LocalGraph, Wanted};
use kotoba_graph::read::Read;

use super::context::{Context, lock};
use super::join::until;
use crate::changes::Changes;

/// Reading one key from the store takes about so many units of fuel.
const UNITS_OF_A_LOADED_KEY: usize = 2;
/// A statement checks its fuel after about so many units.
const UNITS_OF_A_SECTION: usize = 4_096;

/// A read that the statement has made locally.
#[derive(Debug)]
pub struct LocalRead {
    pub read: Read,
    /// The part of the read that was not used.
    pub rest: Option<Read>,
    pub keys: usize,
}

#[derive(Default)]
pub struct Local {
    pub graph: Option<Box<dyn LocalGraph>>,
    /// The caller has answered [`Step::OpenLocal`](super::Step::OpenLocal) since the last pause, possibly without a graph.
    pub is_open: bool,
    pub is_wanted: bool,
    pub lists_reads: bool,
    pub reads: Vec<LocalRead>,
}

/// A stretch of work without any wait, during which the local graph and the transaction's changes are locked.
pub struct Section<'a> {
    context: &'a Context,
    local: MutexGuard<'a, Local>,
    pub changes: MutexGuard<'a, Changes>,
    /// The fuel that the section has used.
    pub units: usize,
    reads: usize,
}

impl Context {
    /// Runs work that does not wait, and then takes its fuel.
    pub async fn locally<T>(&self, work: impl FnOnce(&mut Section) -> T) -> T {
        let mut work = Some(work);
        let (result, units) = until(|| {
            let mut local = lock(&self.local);
            // A statement that only creates must not take a snapshot, because it could then share no commit.
            local.is_wanted = self.plan.reads && !local.is_open;
            if local.is_wanted {
                return None;
            }
            let mut section = Section {
                context: self,
                local,
                changes: lock(&self.changes),
                units: 0,
                reads: 0,
            };
            let result = work.take()?(&mut section);
            section.count_loads();
            if let Some(profile) = &self.profile {
                profile.note_local_reads(section.reads);
            }
            Some((result, section.units))
        })
        .await;
        self.work(units).await;
        result
    }
}

impl Section<'_> {
    /// Returns whether the section should end, so that the statement can pause.
    #[inline]
    pub fn is_spent(&self) -> bool {
        self.units >= UNITS_OF_A_SECTION
    }

    pub fn graph(&mut self) -> Option<&mut Box<dyn LocalGraph>> {
        self.local.graph.as_mut()
    }

    #[inline]
    fn count_loads(&mut self) {
        self.units += UNITS_OF_A_LOADED_KEY * self.graph().map_or(0, |graph| graph.take_loaded_keys());
    }

    #[inline]
    fn read<T>(&mut self, read: impl FnOnce(&mut dyn LocalGraph) -> Option<T>) -> Option<T> {
        let found = read(self.graph()?.as_mut());
        self.units += 1;
        self.reads += usize::from(found.is_some());
        self.count_loads();
        found
    }

    pub fn lists_reads(&self) -> bool {
        self.local.lists_reads
    }

    /// Lists a read for the commit to check.
    #[inline]
    pub fn list(&mut self, keys: usize, read: impl FnOnce() -> (Read, Option<Read>)) {
        if self.local.lists_reads {
            let (read, rest) = read();
            self.units += 2;
            self.local.reads.push(LocalRead { read, rest, keys });
        }
    }

    /// Returns the stored record of a node, and lists the read.
    #[inline]
    pub fn node(&mut self, id: EntityId) -> Option<Arc<[u8]>> {
        if id.virtual_number().is_some() {
            return None;
        }
        let record = self.read(|graph| graph.node(id))?;
        self.context.note_record(record.len());
        self.list(1, || (Read::Get { key: key::node(id) }, None));
        Some(record)
    }

    /// Returns true if a key is known to exist, and lists the read.
    pub fn has_key(&mut self, key: &[u8]) -> bool {
        let exists = self.read(|graph| graph.has_key(key).then_some(())).is_some();
        if exists {
            self.list(1, || (Read::Get { key: key.to_vec() }, None));
        }
        exists
    }

    /// The caller lists the part that it uses.
    #[inline]
    pub fn halves(&mut self, list: HalvesOf, wanted: Wanted) -> Option<Halves> {
        self.read(|graph| graph.halves(list, wanted))
    }

    /// The caller lists the part that it uses.
    pub fn ids(&mut self, prefix: &[u8]) -> Option<Ids> {
        self.read(|graph| graph.ids(prefix))
    }

    /// The caller lists the keys between the types as read.
    pub fn edge_types(&mut self, node: EntityId, is_out: bool) -> Option<Vec<String>> {
        self.read(|graph| graph.edge_types(node, is_out))
    }
}

impl Local {
    pub fn close(&mut self) {
        self.graph = None;
        self.is_open = false;
    }

    pub fn take_reads(&mut self) -> Vec<LocalRead> {
        mem::take(&mut self.reads)
    }
}

pub fn keys_in(key::Range { from, to }: key::Range) -> Read {
    Read::Scan {
        from,
        to,
        limit: None,
        keys_only: true,
    }
}

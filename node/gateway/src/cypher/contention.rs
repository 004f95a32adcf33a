//! Remembers which statements have had conflicts on this member. Only those pay for locks.

use std::collections::HashMap;
use std::hash::{DefaultHasher, Hash, Hasher};
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use kotoba_graph::id::EntityId;
use kotoba_graph::key::DatabaseId;
use kotoba_transaction::lock::Acquired;
use tokio::time::Instant;

/// A full table is emptied. A statement that is still contended comes back with its next conflict.
const MAX_STATEMENTS: usize = 4_096;
/// A statement stops locking after this many requests to leaders that met no other writer.
const CALM_REQUESTS: usize = 256;
/// After a conflict over its reads, a statement locks these too for this many runs.
const RUNS_WITH_READ_LOCKS: usize = 32;
/// A statement locks its usual nodes before it runs, once it has had to run again so often.
const RERUNS_BEFORE_EARLY_LOCKS: usize = 4;
const MAX_USUAL_NODES: usize = 64;
/// Precautionary locks are limited to this rate, so that they cost a busy member nothing that can be measured.
const PRECAUTION_INTERVAL: Duration = Duration::from_millis(100);
const PRECAUTION_BURST: u32 = 16;

/// What a statement locks.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Scope {
    Writes,
    WritesAndReads,
}

/// The hash of a statement's text. A collision only costs needless locks.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct Fingerprint(u64);

impl Fingerprint {
    pub fn of(text: &str) -> Self {
        let mut hasher = DefaultHasher::new();
        text.hash(&mut hasher);
        Fingerprint(hasher.finish())
    }

    pub fn in_database(self, database: DatabaseId) -> Self {
        Fingerprint(self.0 ^ u64::from(database.0))
    }
}

#[derive(Default)]
pub struct Contention(Mutex<State>);

#[derive(Default)]
struct State {
    statements: HashMap<Fingerprint, Contended>,
    /// The time up to which the allowance of precautionary locks is used.
    precautions_until: Option<Instant>,
}

#[derive(Default)]
struct Contended {
    calm_requests: usize,
    runs_with_read_locks: usize,
    /// The stored nodes that each of the latest runs has changed.
    usual_nodes: Vec<EntityId>,
    /// How many of those runs had to be repeated.
    reruns: usize,
}

impl Contention {
    pub fn scope(&self, statement: Fingerprint) -> Option<Scope> {
        let locks_reads = self.state().statements.get(&statement)?.runs_with_read_locks > 0;
        Some(if locks_reads {
            Scope::WritesAndReads
        } else {
            Scope::Writes
        })
    }

    pub fn note_conflict(&self, statement: Fingerprint, scope: Scope) {
        let statements = &mut self.state().statements;
        if statements.len() >= MAX_STATEMENTS {
            statements.clear();
        }
        let contended = statements.entry(statement).or_default();
        contended.calm_requests = 0;
        if scope == Scope::WritesAndReads {
            contended.runs_with_read_locks = RUNS_WITH_READ_LOCKS;
        }
    }

    pub fn note_locks(&self, statement: Fingerprint, acquired: Acquired) {
        let mut state = self.state();
        if let Some(contended) = state.statements.get_mut(&statement) {
            contended.runs_with_read_locks = contended.runs_with_read_locks.saturating_sub(1);
            contended.calm_requests += acquired.partitions;
            if acquired.is_unchanged && contended.calm_requests >= CALM_REQUESTS {
                state.statements.remove(&statement);
            }
        }
        drop(state);
        if !acquired.is_unchanged {
            self.note_conflict(statement, Scope::Writes);
        }
    }

    /// Takes the stored nodes that a run has changed, in ascending order.
    pub fn note_run(&self, statement: Fingerprint, changed_nodes: &[EntityId], runs_again: bool) {
        let mut state = self.state();
        let Some(contended) = state.statements.get_mut(&statement) else {
            return;
        };
        contended
            .usual_nodes
            .retain(|node| changed_nodes.binary_search(node).is_ok());
        if contended.usual_nodes.is_empty() {
            contended.usual_nodes.extend(changed_nodes.iter().take(MAX_USUAL_NODES));
            contended.reruns = 0;
        }
        contended.reruns += usize::from(runs_again);
    }

    /// Returns the nodes that a statement should lock before its first run, which would otherwise be in vain.
    pub fn usual_nodes(&self, statement: Fingerprint) -> Vec<EntityId> {
        let state = self.state();
        let contended = state.statements.get(&statement);
        let losing = contended.filter(|contended| contended.reruns >= RERUNS_BEFORE_EARLY_LOCKS);
        losing
            .map(|contended| contended.usual_nodes.clone())
            .unwrap_or_default()
    }

    /// Returns whether a statement that has had no conflict may lock all the same.
    pub fn allows_precaution(&self, now: Instant) -> bool {
        let mut state = self.state();
        let until = state.precautions_until.unwrap_or(now).max(now) + PRECAUTION_INTERVAL;
        let is_allowed = until <= now + PRECAUTION_BURST * PRECAUTION_INTERVAL;
        if is_allowed {
            state.precautions_until = Some(until);
        }
        is_allowed
    }

    fn state(&self) -> MutexGuard<'_, State> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_statement_locks_from_a_conflict_until_it_has_been_calm() {
        let (contention, statement) = (Contention::default(), Fingerprint::of("a"));
        assert_eq!(contention.scope(statement), None);
        contention.note_conflict(statement, Scope::WritesAndReads);
        for run in 0..CALM_REQUESTS {
            let scope = if run < RUNS_WITH_READ_LOCKS {
                Scope::WritesAndReads
            } else {
                Scope::Writes
            };
            assert_eq!(contention.scope(statement), Some(scope));
            contention.note_locks(
                statement,
                Acquired {
                    is_unchanged: true,
                    partitions: 1,
                },
            );
        }
        assert_eq!(contention.scope(statement), None);
    }

    #[test]
    fn a_statement_locks_early_only_the_nodes_that_all_its_latest_runs_have_changed() {
        let (contention, statement) = (Contention::default(), Fingerprint::of("a"));
        let nodes =
            |numbers: &[u64]| Vec::from_iter(numbers.iter().filter_map(|number| EntityId::from_number(*number)));
        contention.note_conflict(statement, Scope::Writes);
        for own in 10..10 + RERUNS_BEFORE_EARLY_LOCKS as u64 {
            assert_eq!(contention.usual_nodes(statement), []);
            contention.note_run(statement, &nodes(&[1, 2, own]), true);
        }
        assert_eq!(contention.usual_nodes(statement), nodes(&[1, 2]));
        contention.note_run(statement, &nodes(&[2, 3]), false);
        assert_eq!(contention.usual_nodes(statement), nodes(&[2]));
        contention.note_run(statement, &nodes(&[4]), true);
        assert_eq!(contention.usual_nodes(statement), []);
    }

    #[test]
    fn precautions_have_a_bounded_rate() {
        let (contention, now) = (Contention::default(), Instant::now());
        let allowed = |now| (0..100).filter(|_| contention.allows_precaution(now)).count();
        assert_eq!(allowed(now), PRECAUTION_BURST as usize);
        assert_eq!(allowed(now + 3 * PRECAUTION_INTERVAL), 3);
    }
}

//! Decides from the entities that were found whether a batch was created. Pure.
//!
//! A batch is one transaction: its entities have one commit timestamp, and consecutive sequences in the order of its rows.

use std::cmp::Reverse;
use std::collections::{BTreeMap, HashMap};

use kotoba_graph::id::EntityId;

/// Equal for equal rows, and for a row and the entity that it created.
pub(super) type Fingerprint = [u8; 32];

/// A batch whose outcome is not known.
pub(super) struct Sought {
    pub rows: Vec<Fingerprint>,
    pub sent_after: u64,
}

/// An entity that equals a sought row, and that no other batch of the load has created.
#[derive(Clone, Copy, Debug)]
pub(super) struct Candidate {
    pub id: EntityId,
    pub fingerprint: Fingerprint,
    pub committed: u64,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(in crate::load) enum Verdict {
    /// With the ids of its rows.
    Created(Vec<u64>),
    NotCreated,
    /// Equal rows were created since it was sent, and may or may not be its own.
    Open,
}

/// By sequence.
type Candidates = BTreeMap<u64, Candidate>;

/// One verdict for each batch.
pub(super) fn decide(batches: &[Sought], candidates: Vec<Candidate>) -> Vec<Verdict> {
    let mut left: Candidates = candidates
        .into_iter()
        .map(|found| (found.id.sequence(), found))
        .collect();
    // Of batches with equal rows a short one would fit into the entities of a long one.
    let mut order: Vec<usize> = (0..batches.len()).collect();
    order.sort_by_key(|at| Reverse(batches[*at].rows.len()));
    let mut created = BTreeMap::new();
    for find in [Sought::find_whole, Sought::find_most] {
        for at in &order {
            if !created.contains_key(at)
                && let Some(first) = find(&batches[*at], &left)
            {
                created.insert(*at, batches[*at].claim(first, &mut left));
            }
        }
    }
    let verdict = |(at, batch): (usize, &Sought)| match created.remove(&at) {
        Some(ids) if batch.find_whole(&left).or(batch.find_most(&left)).is_none() => Verdict::Created(ids),
        None if batch.equals(&left).next().is_none() => Verdict::NotCreated,
        Some(_) | None => Verdict::Open,
    };
    batches.iter().enumerate().map(verdict).collect()
}

impl Sought {
    /// Candidates that are newer than the batch, each with the index of the first row that it equals.
    fn equals<'a>(&'a self, candidates: &'a Candidates) -> impl Iterator<Item = (u64, &'a Candidate)> {
        let rows: HashMap<_, _> = self
            .rows
            .iter()
            .enumerate()
            .rev()
            .map(|(at, row)| (row, at as u64))
            .collect();
        let newer = candidates.values().filter(|found| found.committed > self.sent_after);
        newer.filter_map(move |found| Some((*rows.get(&found.fingerprint)?, found)))
    }

    /// The first sequence of a commit that has all rows.
    fn find_whole(&self, candidates: &Candidates) -> Option<u64> {
        let begins_it = |first: &Candidate| {
            (first.id.sequence()..).zip(&self.rows).all(|(sequence, row)| {
                let found = candidates.get(&sequence);
                found.is_some_and(|found| found.fingerprint == *row && found.committed == first.committed)
            })
        };
        let (_, first) = self
            .equals(candidates)
            .find(|(at, first)| *at == 0 && begins_it(first))?;
        Some(first.id.sequence())
    }

    /// The first sequence of a commit that has most rows: other clients may have changed or deleted some since.
    fn find_most(&self, candidates: &Candidates) -> Option<u64> {
        let mut votes: BTreeMap<(u64, u64), usize> = BTreeMap::new();
        for (at, found) in self.equals(candidates) {
            if let Some(first) = found.id.sequence().checked_sub(at) {
                *votes.entry((first, found.committed)).or_default() += 1;
            }
        }
        let ((first, _), _) = votes.into_iter().find(|(_, votes)| 2 * votes > self.rows.len())?;
        Some(first)
    }

    /// Takes the entities of the batch out, and gives the ids of all its rows.
    fn claim(&self, first: u64, candidates: &mut Candidates) -> Vec<u64> {
        let sequences = first..first + self.rows.len() as u64;
        let found: Vec<_> = sequences
            .clone()
            .map(|sequence| Some(candidates.remove(&sequence)?.id))
            .collect();
        // Nodes of one transaction share a slot, or each has that of its sequence. Of a relationship only the sequence is used.
        let shared = found
            .iter()
            .flatten()
            .find(|id| **id != EntityId::for_node(id.sequence()));
        let missing = |sequence| {
            shared.map_or(EntityId::for_node(sequence), |id| {
                EntityId::for_node_in(id.slot(), sequence)
            })
        };
        let ids = sequences
            .zip(&found)
            .map(|(sequence, id)| id.unwrap_or_else(|| missing(sequence)));
        ids.map(EntityId::number).collect()
    }
}

#[cfg(test)]
mod tests {
    use kotoba_graph::id::Slot;

    use super::Verdict::{Created, NotCreated, Open};
    use super::*;

    /// Batches were sent after timestamp 10, and each letter is a row. A commit is its first sequence, its timestamp, and its
    /// rows, with a dot for one that is gone.
    fn verdicts(batches: &[&str], commits: &[(u64, u64, &str)]) -> Vec<Verdict> {
        let sought = |rows: &&str| Sought {
            rows: rows.bytes().map(|row| [row; 32]).collect(),
            sent_after: 10,
        };
        let candidates = commits.iter().flat_map(|(first, committed, rows)| {
            let rows = (*first..).zip(rows.bytes()).filter(|(_, row)| *row != b'.');
            rows.map(|(sequence, row)| Candidate {
                id: EntityId::for_node_in(Slot::FIRST, sequence),
                fingerprint: [row; 32],
                committed: *committed,
            })
        });
        decide(&batches.iter().map(sought).collect::<Vec<_>>(), candidates.collect())
    }

    #[test]
    fn a_batch_is_there_with_its_ids_or_it_is_not() {
        assert_eq!(
            verdicts(&["abc", "de"], &[(5, 11, "abc")]),
            [Created(vec![5, 6, 7]), NotCreated]
        );
    }

    #[test]
    fn equal_rows_of_an_earlier_load_are_not_its_own() {
        assert_eq!(verdicts(&["ab"], &[(1, 10, "ab")]), [NotCreated]);
        assert_eq!(
            verdicts(&["ab"], &[(1, 10, "ab"), (5, 11, "ab")]),
            [Created(vec![5, 6])]
        );
    }

    #[test]
    fn equal_batches_have_one_commit_each() {
        let found = verdicts(&["a", "aa", "aa"], &[(1, 11, "aa"), (3, 12, "a")]);
        assert_eq!(found, [Created(vec![3]), Created(vec![1, 2]), NotCreated]);
    }

    #[test]
    fn batches_that_shared_a_commit_are_told_apart() {
        let found = verdicts(&["ab", "cd"], &[(1, 11, "cdab")]);
        assert_eq!(found, [Created(vec![3, 4]), Created(vec![1, 2])]);
    }

    #[test]
    fn rows_that_were_changed_since_keep_their_ids() {
        assert_eq!(
            verdicts(&["abcde"], &[(5, 11, ".bc.e")]),
            [Created(vec![5, 6, 7, 8, 9])]
        );
    }

    #[test]
    fn equal_rows_of_another_client_leave_it_open() {
        assert_eq!(verdicts(&["abc"], &[(5, 11, "b")]), [Open]);
        assert_eq!(verdicts(&["ab"], &[(1, 11, "a"), (2, 12, "b")]), [Open]);
        assert_eq!(verdicts(&["ab"], &[(1, 11, "ab"), (5, 12, "ab")]), [Open]);
    }
}

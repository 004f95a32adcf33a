//! Collects the best rows of a search from many segments.

use std::cmp::Ordering;

use kotoba_graph::id::EntityId;
use serde::{Deserialize, Serialize};

use crate::segment::Segment;

/// A row that a search has found.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Hit {
    /// Lower is better. This is the negative score of a text, or the least squared distance that a vector is likely to have.
    pub rank: f64,
    pub id: EntityId,
    /// This is empty for a node.
    #[serde(with = "serde_bytes")]
    pub locator: Vec<u8>,
}

impl Hit {
    /// The best hit comes first, and ties are in the order of their ids.
    pub fn compare(&self, other: &Hit) -> Ordering {
        self.rank.total_cmp(&other.rank).then(self.id.cmp(&other.id))
    }
}

pub(crate) struct Best<'a> {
    limit: usize,
    /// At least `limit` rows have a rank up to this one.
    worst_rank: f64,
    /// This holds up to twice the limit, so that few offers have to reorder it.
    found: Vec<(f64, &'a Segment, usize)>,
}

impl<'a> Best<'a> {
    pub fn new(limit: usize) -> Self {
        Best {
            limit: limit.max(1),
            worst_rank: f64::INFINITY,
            found: Vec::new(),
        }
    }

    pub fn worst_rank(&self) -> f64 {
        self.worst_rank
    }

    #[inline]
    pub fn offer(&mut self, rank: f64, segment: &'a Segment, row: usize) {
        if rank <= self.worst_rank {
            self.found.push((rank, segment, row));
            if self.found.len() / 2 >= self.limit {
                self.truncate();
            }
        }
    }

    fn truncate(&mut self) {
        if self.found.len() > self.limit {
            let id = |(_, segment, row): &(f64, &Segment, usize)| segment.ids[*row];
            let (_, last, _) = self.found.select_nth_unstable_by(self.limit - 1, |one, other| {
                one.0.total_cmp(&other.0).then_with(|| id(one).cmp(&id(other)))
            });
            self.worst_rank = last.0;
            self.found.truncate(self.limit);
        }
    }

    /// The hits are in no particular order.
    pub fn into_hits(mut self) -> Vec<Hit> {
        self.truncate();
        let hit = |(rank, segment, row): (f64, &Segment, usize)| segment.hit(row, rank);
        self.found.into_iter().map(hit).collect()
    }
}

//! What a statement asks each partition, and what it replies. Members send both to each other from format level 2 on.

use std::ops::RangeInclusive;

use kotoba_graph::id::{EntityId, Slot};
use kotoba_graph::query::Test;
use kotoba_graph::schema::Definition;
use serde::{Deserialize, Serialize};

use crate::best::Hit;
use crate::rows::Rows;
use crate::text::{self, Query, Statistics};
use crate::{strings, vector};

#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Question {
    pub index: u32,
    /// A replica can then answer before its member knows the index.
    pub definition: Definition,
    /// These are the entities that the transaction has changed, in ascending order.
    pub hidden: Vec<EntityId>,
    pub ask: Ask,
}

#[derive(Clone, Debug, Serialize, Deserialize)]
pub enum Ask {
    /// Find the vectors that are most likely to be the nearest.
    Nearest {
        vector: Vec<f32>,
        /// Each test comes with the position of its value among the filter values of a row.
        filters: Vec<(usize, Test)>,
        limit: usize,
    },
    /// Count what the scores of a query depend on.
    Statistics(Query),
    /// Find the best matches of a query.
    Matches {
        query: Query,
        statistics: Statistics,
        /// Only hits that are worse than this one are wanted.
        after: Option<Hit>,
        limit: usize,
    },
    /// Find any of the strings that contain a text, or that end with it. This needs format level 3.
    Substring { text: String, at_end: bool, limit: usize },
}

#[derive(Clone, Debug, Serialize, Deserialize)]
pub enum Reply {
    Hits(Vec<Hit>),
    Statistics(Statistics),
}

impl Question {
    pub fn encode(&self) -> Vec<u8> {
        postcard::to_allocvec(self).expect("a vector takes every byte")
    }

    pub fn decode(bytes: &[u8]) -> Option<Self> {
        postcard::from_bytes(bytes).ok()
    }
}

impl Reply {
    pub fn encode(&self) -> Vec<u8> {
        postcard::to_allocvec(self).expect("a vector takes every byte")
    }

    pub fn decode(bytes: &[u8]) -> Option<Self> {
        postcard::from_bytes(bytes).ok()
    }
}

impl Rows {
    /// Answers from the live rows of some slots. It fails only for a query that [`text::parse`] has not made.
    pub fn answer(&self, slots: RangeInclusive<Slot>, hidden: &[EntityId], ask: &Ask) -> Result<Reply, String> {
        let visible = self.visible(&slots, hidden);
        Ok(match ask {
            Ask::Nearest { vector, filters, limit } => Reply::Hits(vector::nearest(visible, vector, filters, *limit)),
            Ask::Statistics(query) => Reply::Statistics(text::statistics(&visible, query)),
            Ask::Matches {
                query,
                statistics,
                after,
                limit,
            } => Reply::Hits(text::matches(&visible, query, statistics, after.as_ref(), *limit)?),
            Ask::Substring { text, at_end, limit } => Reply::Hits(strings::containing(&visible, text, *at_end, *limit)),
        })
    }
}

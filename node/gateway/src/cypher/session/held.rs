//! The rows of a session that wait for its client.

use std::collections::VecDeque;
use std::sync::Arc;

use kotoba_cypher::Cell;

use super::Session;
use crate::admission::{Grant, UNCOUNTED_BYTES};
use crate::cypher::execution::Prepared;
use crate::cypher::{Failure, Summary, code};

/// Rows that wait for the client.
pub(super) struct Held {
    pub statement: Arc<Prepared>,
    pub rows: VecDeque<Vec<Cell>>,
    /// Of the rows that were added since there were none.
    pub bytes: usize,
    /// The memory that those rows take.
    pub memory: usize,
    pub has_had_rows: bool,
    /// Whether the client has pulled rows.
    pub is_seen: bool,
    pub grant: Option<Grant>,
    pub summary: Option<Summary>,
}

impl Held {
    pub fn of(statement: Arc<Prepared>) -> Self {
        Held {
            statement,
            rows: VecDeque::new(),
            bytes: 0,
            memory: 0,
            has_had_rows: false,
            is_seen: false,
            grant: None,
            summary: None,
        }
    }
}

impl Session {
    /// The statement had reserved the memory of these rows. It cannot reserve that of its next ones if the budget is full.
    pub(super) fn hold(&mut self, rows: Vec<Vec<Cell>>) -> Result<(), Failure> {
        let gateway = self.gateway.clone();
        let client = self.client;
        let (held, limit) = (self.last()?, gateway.query_limits.memory_bytes);
        let has_rows = !held.rows.is_empty();
        held.bytes += rows.iter().flatten().map(Cell::bytes).sum::<usize>();
        held.memory += rows.iter().flatten().map(Cell::memory).sum::<usize>();
        held.has_had_rows |= !rows.is_empty();
        held.rows.extend(rows);
        let max_memory = gateway
            .statements_bytes()
            .min(client.memory_limit.unwrap_or(usize::MAX))
            / 2;
        if has_rows && (held.bytes > limit || held.memory > max_memory) {
            let message = format!(
                "more than {} MiB of rows would have to be buffered until a commit or during another statement: return fewer rows, or read them first",
                limit.min(max_memory) >> 20
            );
            return Err(Failure::new(code::TOO_LARGE, message));
        }
        if held.memory > UNCOUNTED_BYTES {
            let budget = &gateway.admission.long_queries;
            held.grant
                .get_or_insert_with(|| budget.charge(client.aside(), 0))
                .resize(held.memory.min(gateway.statements_bytes()));
        }
        Ok(())
    }
}

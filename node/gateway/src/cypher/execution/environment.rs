//! Starts the run of a statement, and gives it its time, its limits and the places and ids of new entities.

use std::mem;
use std::ops::Range;
use std::sync::{Arc, PoisonError, Weak};

use kotoba_cypher::{Environment, MemoryPool, Neighbourhoods, Run};
use kotoba_graph::id::{ALL_SLOTS, Slot};
use kotoba_proto::cluster::open_slot;
use kotoba_state::meta::{LEVEL_OF_BACKWARD_SCANS, LEVEL_OF_SUMMARIES};

use super::Attempt;
use crate::cypher::{Failure, code};

impl Attempt {
    /// A statement that runs again gets the same sequences, so its new entities keep their ids.
    pub(super) async fn sequences(&mut self, count: u64) -> Result<Range<u64>, Failure> {
        let running = self.running();
        running.sequences_used += 1;
        if let Some(earlier) = running.inputs.sequences.get(running.sequences_used - 1) {
            return Ok(earlier.clone());
        }
        let taken = self.gateway.take_sequences(count).await;
        let taken = taken.map_err(|error| Failure::new(code::OUTDATED, error))?;
        let inputs = &mut self.running().inputs;
        if !inputs.statement.plan.has_batches {
            inputs.sequences.push(taken.clone());
        }
        Ok(taken)
    }

    pub(super) fn take_run(&mut self) -> Result<Run, Failure> {
        if let Some(run) = self.running().run.take() {
            return Ok(run);
        }
        let limits = self.gateway.query_limits.clone();
        let total_memory_bytes = self.gateway.statement_limit_for(self.client);
        let environment = Environment {
            statement_began: self.running().inputs.began.as_nanos().cast_signed(),
            transaction_began: self.began.as_nanos().cast_signed(),
            seed: self.running().inputs.seed,
            total_memory_bytes,
            memory_bytes: limits.memory_bytes.min(total_memory_bytes),
            pool: (!self.batches.is_batch).then(|| Arc::downgrade(&self.running().memory) as Weak<dyn MemoryPool>),
            // Small transactions of one moment go to one partition, and share its log entries.
            home: Slot::new(open_slot(self.began, 0)).unwrap_or(Slot::FIRST),
            neighbourhoods: self.neighbourhoods(),
            slots: self.fragment_slots.unwrap_or(ALL_SLOTS),
            keeps_counts: self.gateway.keeps_counts(),
            keeps_summaries: self.gateway.schemas.level() >= LEVEL_OF_SUMMARIES,
            scans_backward: self.gateway.schemas.level() >= LEVEL_OF_BACKWARD_SCANS,
            knows_vectors: self.gateway.knows_vectors(),
            default_language: limits.default_language,
            neo4j_version: limits
                .neo4j_version
                .for_client(self.options().needs_neo4j_5)
                .reported(self.gateway.schemas.catalogue().founding_level),
            database: self.gateway.name.clone(),
            user: self.running().inputs.statement.user.clone(),
        };
        let newest = self.gateway.schemas.get()?.newest;
        let schema = self.draft_of_rules().unwrap_or(newest);
        self.transaction.changes.follow(&schema);
        let (statement, changes) = (
            self.running().inputs.statement.clone(),
            mem::take(&mut self.transaction.changes),
        );
        Ok(Run::with_report(
            statement.plan.clone(),
            &statement.parameters,
            statement.report.as_deref(),
            changes,
            environment,
        )?)
    }

    /// Returns the member's period of the time at which the transaction first ran a statement that may write.
    fn neighbourhoods(&mut self) -> Option<Arc<Neighbourhoods>> {
        if self.neighbourhoods.is_none() && !self.options.is_read_only {
            let mut current = self
                .gateway
                .neighbourhoods
                .lock()
                .unwrap_or_else(PoisonError::into_inner);
            if let Some(next) = current.next() {
                *current = Arc::new(next);
            }
            self.neighbourhoods = Some(current.clone());
        }
        self.neighbourhoods.clone()
    }
}

//! Checks the constraints of a transaction, after each statement and at the commit.

use std::mem;
use std::sync::Arc;
use std::time::Duration;

use kotoba_cypher::{Claim, ErrorKind, Taken};
use kotoba_graph::id::Slot;
use kotoba_graph::key::index::fence;
use kotoba_graph::operation::{Error as GraphError, Mutation, Step};
use kotoba_graph::read::{Answer, Read};
use kotoba_graph::schema::{Rule, Schema};
use kotoba_state::kv::{Condition, ConditionKind};
use kotoba_state::meta::LEVEL_OF_CLAIMS;
use kotoba_transaction::ReadFrom;
use tokio::time::Instant;

use super::Attempt;
use super::reads::SHORT_READ_BYTES;
use crate::cypher::{Failure, code};
use crate::schema::Decoded;

/// A larger transaction shares no commit anyway.
const MAX_UNREAD_BYTES: usize = 16 << 10;
const CLAIMS_PER_READ: usize = 1_024;
/// A member whose schema lags for longer leaves it to the client to try again.
const CATCH_UP_WITHIN: Duration = Duration::from_secs(2);

impl Attempt {
    /// Fails if the last statement has written a unique value that another entity has.
    pub(super) async fn check_unique_values(&mut self) -> Result<(), Failure> {
        let schema = self.transaction.changes.schema().clone();
        match self.check_claims().await {
            Err(failure) => Err(self.confirmed(failure, &schema).await),
            Ok(()) => Ok(()),
        }
    }

    async fn check_claims(&mut self) -> Result<(), Failure> {
        let mut claims = self.transaction.changes.take_claims()?;
        while !claims.is_empty() {
            let asked = claims.split_off(claims.len().saturating_sub(CLAIMS_PER_READ));
            let answers = self
                .read(asked.iter().map(Claim::rivals).collect(), false, &mut None)
                .await?;
            for (claim, answer) in asked.into_iter().zip(answers) {
                if answer == Answer::Deferred {
                    claims.push(claim);
                } else if let Some(Taken {
                    violation,
                    stored_entry,
                }) = self.transaction.changes.check_claim(claim, answer)?
                {
                    self.confirm_holder(stored_entry).await?;
                    return Err(GraphError::Constraint(violation).into());
                }
            }
        }
        Ok(())
    }

    /// Returns what the commit writes, including index entries.
    /// The conditions claim the unique values that were not read. A transaction without reads can share a group commit.
    pub(super) async fn mutation(&mut self, schema: &Arc<Schema>) -> Result<(Mutation, Vec<Condition>), Failure> {
        self.claims_unread &= self.transaction.snapshot.is_none()
            && self.locking.locks.is_none()
            && self.transaction.changes.bytes() <= MAX_UNREAD_BYTES
            && self.gateway.schemas.level() >= LEVEL_OF_CLAIMS;
        self.gateway.check_writable()?;
        self.gateway.check_access(&schema.options)?;
        let mut indexing = mem::take(&mut self.transaction.changes).into_indexing(schema.clone())?;
        if self.claims_unread {
            indexing.leave_claims_to_commit();
        }
        let mut answers = Vec::new();
        loop {
            match indexing.advance(answers) {
                Ok(Step::Read(reads)) => answers = self.read(reads, false, &mut None).await?,
                Ok(Step::Done(mutation)) => {
                    let unread = indexing.claimed_values().filter(|_| self.claims_unread);
                    let claims = unread.map(|value| Condition {
                        key: value.to_vec(),
                        kind: ConditionKind::Vacant,
                        guarded: false,
                    });
                    return Ok((mutation, claims.collect()));
                }
                Err(error) => {
                    if let Some(stored_entry) = indexing.stored_rival() {
                        self.confirm_holder(stored_entry.to_vec()).await?;
                    }
                    return Err(Box::pin(self.confirmed(error.into(), schema)).await);
                }
            }
        }
    }

    /// Returns the failure, unless it is a violation of a constraint that may have been dropped.
    ///
    /// This member's copy of the schema can lag. A fence stops a commit that it misleads, but a violation reaches no commit.
    async fn confirmed(&mut self, failure: Failure, schema: &Schema) -> Failure {
        if failure.code != ErrorKind::Constraint.code() {
            return failure;
        }
        match self.has_lost_constraint(schema).await {
            Ok(false) => failure,
            Ok(true) => Failure::new(
                code::OUTDATED,
                "the constraints of the database have changed during this transaction: run this transaction again",
            ),
            Err(unknown) => unknown,
        }
    }

    async fn has_lost_constraint(&mut self, schema: &Schema) -> Result<bool, Failure> {
        let slot = schema.first_slots().next().unwrap_or(Slot::FIRST);
        if !self.exists_now(fence(slot.number(), schema.fenced + 1)).await? {
            return Ok(false);
        }
        let (schemas, deadline) = (&self.gateway.schemas, Instant::now() + CATCH_UP_WITHIN);
        loop {
            let Decoded { revision, newest, .. } = schemas.get()?;
            if newest.fenced > schema.fenced {
                let is_enforced = |schema: &Schema, id| schema.rule(id).is_some_and(Rule::is_enforced);
                let mut constraints = schema.rules.iter().filter(|rule| rule.definition.kind.is_constraint());
                return Ok(constraints.any(|rule| !is_enforced(&newest, rule.id)));
            }
            if !schemas.changed_since(revision, deadline).await {
                return Ok(true);
            }
        }
    }

    async fn exists_now(&mut self, key: Vec<u8>) -> Result<bool, Failure> {
        let coordinator = &self.gateway.coordinator;
        let now = coordinator.take_snapshot().await?;
        let answers = coordinator
            .read_at(now, ReadFrom::Leaders, vec![Read::Get { key }], SHORT_READ_BYTES)
            .await?;
        Ok(answers != [Answer::Value(None)])
    }

    /// Drivers do not repeat a transaction after a violation. So a value that was freed after the snapshot gives a transient error.
    async fn confirm_holder(&mut self, stored_entry: Vec<u8>) -> Result<(), Failure> {
        if !self.exists_now(stored_entry).await? {
            let message =
                "another transaction has freed a unique value that this transaction writes: run this transaction again";
            return Err(Failure::new(code::OUTDATED, message));
        }
        Ok(())
    }
}

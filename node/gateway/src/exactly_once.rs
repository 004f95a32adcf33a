//! Exactly once: the transaction that applies a numbered request also writes its receipt, under the condition that there is
//! none. So of all attempts at a request at most one commits, and every other finds what that one did.
//!
//! A repeated request that is refused writes a receipt of the refusal before it is told: an attempt that is still under
//! way somewhere cannot be applied after its client has heard that it was refused.
//!
//! A first attempt can also be the last to arrive. If its member was paused for longer than receipts are kept, another member has
//! applied the request meanwhile, and nothing shows that any more.

use std::sync::Arc;

use kotoba_graph::operation::{Error as GraphError, Operation};
use kotoba_graph::read::Read;
use kotoba_graph::receipt::{Outcome as ReceiptOutcome, Receipt};
use kotoba_proto::error::error_chain;
use kotoba_state::ids::Timestamp;
use kotoba_state::kv::{Condition, ConditionKind, Key, Op};
use kotoba_state::meta::ReplayState;
use kotoba_transaction::{CommitError, MAX_TRANSACTION_BYTES, ReadError, ReadFrom, Writes};

use crate::operations::{OperationError, Outcome};
use crate::{Gateway, Numbered, kind_of_refusal};

/// Where a request's receipt lies, and what it is of.
#[derive(Clone)]
pub struct Place {
    pub key: Key,
    pub number: Numbered,
    pub operations: Arc<[Operation]>,
}

impl Place {
    /// Adds the receipt to a transaction's writes. A transaction that breaks the condition writes the same key, so that it is
    /// guarded.
    pub fn put(&self, writes: &mut Writes, told: ReceiptOutcome) {
        let receipt = Receipt {
            content: self.number.content,
            outcome: told,
        };
        writes
            .writes
            .insert(self.key.clone(), Op::PutTemporary(receipt.encode()));
        writes.conditions.push(Condition {
            key: self.key.clone(),
            kind: ConditionKind::Absent,
            guarded: true,
        });
    }
}

impl Gateway {
    /// What an earlier attempt did; none where no attempt was applied or refused for good.
    pub(super) async fn earlier_outcome(
        &self,
        place: &Place,
    ) -> Result<Option<Result<Outcome, OperationError>>, OperationError> {
        let snapshot = self.coordinator.take_snapshot().await?;
        let newest = self.coordinator.history_of(snapshot, place.key.clone(), 1).await?;
        let Some((committed, Some(bytes))) = newest.versions.into_iter().next() else {
            return Ok(None);
        };
        let receipt = Receipt::decode(&bytes).map_err(|error| OperationError::Broken(error.to_string()))?;
        if receipt.content != place.number.content {
            return Err(OperationError::OtherContent(place.number.id.sequence));
        }
        let results = match receipt.outcome {
            ReceiptOutcome::Applied(results) => results,
            ReceiptOutcome::Created(created) => created
                .results(&place.operations)
                .map_err(|error| OperationError::Broken(error_chain(&error)))?,
            ReceiptOutcome::Refused { kind, message } => {
                return Ok(Some(Err(OperationError::RefusedBefore { kind, message })));
            }
        };
        Ok(Some(Ok(Outcome {
            results,
            // Of the transaction that wrote the receipt, which is the one that did what was asked.
            bookmark: committed,
        })))
    }

    /// That there is no receipt says that no attempt was applied only while receipts as old as the first attempt are kept:
    /// while its partition can still be read as of then. Asked after the receipt was looked for, not before.
    pub(super) async fn no_receipt_was_dropped(&self, place: &Place) -> Result<(), OperationError> {
        let Some(sent_after) = place.number.sent_after else {
            return Ok(());
        };
        // A follower does not get the receipts of its source.
        if matches!(self.schemas.catalogue().replay_state(), Some(ReplayState::Promoted(first)) if sent_after < first) {
            return Err(OperationError::Expired(sent_after));
        }
        if self.coordinator.known_issued() < sent_after && self.coordinator.take_snapshot().await? < sent_after {
            return Err(OperationError::NeverIssued(sent_after));
        }
        if self.keeps_receipts_since(place, sent_after).await? {
            Ok(())
        } else {
            Err(OperationError::Expired(sent_after))
        }
    }

    /// Refuses an attempt that may have waited for this member since before the oldest receipts. A client that is still there
    /// sends it again.
    pub(super) async fn refuse_if_outwaited(&self, place: &Place, before_gap: Timestamp) -> Result<(), OperationError> {
        if self.keeps_receipts_since(place, before_gap).await? {
            return Ok(());
        }
        let cause =
            "this member was out of contact for a long time, and the request may have been applied by another one";
        Err(OperationError::Transient(format!("{cause}: send it again")))
    }

    async fn keeps_receipts_since(&self, place: &Place, since: Timestamp) -> Result<bool, OperationError> {
        let get = Read::Get { key: place.key.clone() };
        let read = self
            .coordinator
            .read_at(since, ReadFrom::Leaders, vec![get], MAX_TRANSACTION_BYTES);
        match read.await {
            Ok(_) => Ok(true),
            Err(ReadError::TooOld) => Ok(false),
            Err(error) => Err(error.into()),
        }
    }

    /// The receipt that a commit has met.
    pub(super) async fn replay_receipt(&self, place: &Place) -> Result<Outcome, OperationError> {
        match self.earlier_outcome(place).await? {
            Some(outcome) => outcome,
            None => Err(OperationError::UnknownOutcome("its receipt has expired".to_owned())),
        }
    }

    /// Tells a refusal, unless an earlier attempt was applied and caused it.
    pub(super) async fn refuse(&self, place: &Place, refusal: GraphError) -> Result<Outcome, OperationError> {
        if let Some(outcome) = self.earlier_outcome(place).await? {
            return outcome;
        }
        if !place.number.repeated {
            return Err(OperationError::Refused(refusal));
        }
        let told = ReceiptOutcome::Refused {
            kind: kind_of_refusal(&refusal) as u8,
            message: refusal.to_string(),
        };
        let mut writes = Writes::default();
        place.put(&mut writes, told);
        match self.coordinator.begin().commit(writes).await {
            Ok(_) => Err(OperationError::Refused(refusal)),
            Err(CommitError::ConditionFailed(_)) => self.replay_receipt(place).await,
            Err(CommitError::Dropped) => Err(OperationError::Dropped),
            Err(CommitError::DiskFull(cause)) => Err(OperationError::DiskFull(cause)),
            Err(CommitError::Broken(cause)) => Err(OperationError::Broken(cause)),
            Err(error) => Err(OperationError::Transient(error.to_string())),
        }
    }
}

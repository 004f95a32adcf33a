//! Has one batch created exactly once: unless an earlier run did, it is sent, and again under the same number until it is answered.

use std::sync::Arc;

use kotoba_graph::id::MAX_SEQUENCE;
use kotoba_proto::{ClusterError, RequestNumber};
use tokio::time::Instant;

use super::batch::Batch;
use super::doubt::InDoubt;
use super::error::LoadError;
use super::journal::{Created, Journal};
use super::sink::{Answer, Sink};
use crate::scan::Entities;
use kotoba_terminal::pace::{ASK_AGAIN_AFTER, Pace};

pub(super) struct Sender<S> {
    pub sink: S,
    pub pace: Pace,
    /// The batches are numbered under this id. All runs of one load have the same.
    pub client_id: [u8; 16],
    /// Where what was created is noted; none for a load that cannot go on after it stopped.
    pub journal: Option<Arc<Journal>>,
}

/// What became of a batch that did not fail.
pub(super) enum Outcome {
    Created(Batch, Created),
    CreatedEarlier(Batch, Created),
    /// It was sent so long ago that its receipt may be gone.
    InDoubt(InDoubt),
}

impl<S: Sink> Sender<S> {
    pub(super) async fn create(&self, kind: Entities, number: u64, batch: Batch) -> Result<Outcome, LoadError> {
        let Some(journal) = &self.journal else {
            return self.send(kind, number, None, batch).await;
        };
        match journal.take_created(number) {
            Some(created) if created.content == batch.content() => Ok(Outcome::CreatedEarlier(batch, created)),
            Some(_) => Err(LoadError::OtherRows { rows: batch.rows }),
            None => {
                journal.may_send(number).await?;
                self.send(kind, number, journal.sent_after(number), batch).await
            }
        }
    }

    /// `sent_after` is none for a batch that no earlier attempt has created.
    pub(super) async fn send(
        &self,
        kind: Entities,
        number: u64,
        sent_after: Option<u64>,
        batch: Batch,
    ) -> Result<Outcome, LoadError> {
        let mut request = RequestNumber {
            client_id: self.client_id,
            sequence: number + 1,
            sent_after,
        };
        match self.until_answered(&mut request, &batch).await {
            Ok(answer) => {
                let created = self.note(kind, number, &batch, answer).await?;
                Ok(Outcome::Created(batch, created))
            }
            Err(ClusterError::ReceiptExpired(_)) => Ok(Outcome::InDoubt(InDoubt {
                number,
                batch,
                sent_after: request.sent_after.unwrap_or_default(),
            })),
            Err(source) => Err(LoadError::Send {
                rows: batch.rows,
                may_be_created: request.sent_after.is_some() || matches!(source, ClusterError::UnknownOutcome(_)),
                source,
            }),
        }
    }

    async fn until_answered(&self, request: &mut RequestNumber, batch: &Batch) -> Result<Answer, ClusterError> {
        let before = self.pace.newest();
        loop {
            let began = Instant::now();
            match self.sink.send(request.clone(), batch.operations()).await {
                Ok(answer) => {
                    self.pace.answered(batch.bytes(), began.elapsed(), answer.bookmark);
                    return Ok(answer);
                }
                Err(error) if self.pace.asks_again(&error) => {
                    request.sent_after.get_or_insert(before);
                    tokio::time::sleep(ASK_AGAIN_AFTER).await;
                }
                Err(error) => return Err(error),
            }
        }
    }

    /// Notes that a batch was created.
    pub(super) async fn note(
        &self,
        kind: Entities,
        number: u64,
        batch: &Batch,
        answer: Answer,
    ) -> Result<Created, LoadError> {
        let first = answer.ids.first().map_or(0, |id| id & MAX_SEQUENCE);
        let created = Created {
            content: batch.content(),
            sequences: first..first + answer.ids.len() as u64,
            ids: match kind {
                Entities::Nodes => answer.ids,
                Entities::Relationships => Vec::new(),
            },
        };
        if let Some(journal) = &self.journal {
            journal.created(number, created.clone(), answer.bookmark).await?;
        }
        Ok(created)
    }
}

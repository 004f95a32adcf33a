//! Applies the changes of another cluster. A batch is one ordinary transaction, which also writes the position.
//!
//! Every batch and the promotion write that one key, so they conflict with each other. A batch that comes twice changes nothing,
//! and none commits after the promotion. A database that is being restored takes its records in the same way, with a key of its own.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use futures::future::BoxFuture;
use kotoba_graph::change::{Batch, NetChange, ReplayError, net_changes};
use kotoba_graph::key::index::fence;
use kotoba_graph::key::{DatabaseId, REPLAY_POSITION};
use kotoba_graph::limits::NEEDS_UPGRADE;
use kotoba_graph::operation::{Indexing, Mutation, Step, Write};
use kotoba_graph::read::Read;
use kotoba_graph::record::{Format, has_vector_or_uuid};
use kotoba_graph::schema::Schema;
use kotoba_graph::short_id::USABLE_SEQUENCES;
use kotoba_state::ids::Timestamp;
use kotoba_state::kv::{Condition, ConditionKind, Op};
use kotoba_state::meta::{Command, ReplayState, RestorePhase, SEQUENCE_GAP};
use kotoba_transaction::{CommitError, ReadError, ReadFrom, Writes};
use serde::{Deserialize, Serialize};
use tokio::time::{Instant, sleep};

use super::rules::{Schemas, outdated};
use super::{broken, refused};
use crate::Gateway;
use crate::admission::{COPIES, Client, on_own_thread};
use crate::failure::{Failure, code};
use crate::operations::FIRST_PAUSE;

const FORMAT: u8 = 1;
const RECORDS_PER_READ: usize = 4_096;
const READ_BYTES: usize = 8 << 20;
/// An older transaction is renewed before its commit.
const RENEW_AFTER: Duration = Duration::from_secs(5);
/// A conflict comes from an index build or from a second applier. After so many, the client sends the batch again.
const ATTEMPTS: u32 = 6;
/// A follower's timestamps begin so far above its source's, and again at its promotion. The source's bookmarks then lie in the past.
pub const TIMESTAMP_GAP: u64 = 1 << 40;

/// How far the changes of the source are applied.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Applied {
    /// A timestamp of the source.
    pub through: u64,
    /// The source's time at that timestamp. It is 0 before the first batch.
    pub time_ms: u64,
    pub source_retention_s: u32,
    pub is_promoted: bool,
}

impl Gateway {
    /// Returns the size of the largest batch. A source with the same memory commits no larger transaction.
    pub fn max_batch_bytes(&self) -> usize {
        2 * self.statement_limit_bytes()
    }

    /// A batch has whole records. A statement's memory does not bound them, because it does not hold their large values.
    pub(crate) fn check_fits_into_batch(&self, mutation: &Mutation) -> Result<(), Failure> {
        let (referenced, limit) = (mutation.referenced_bytes(), self.statement_limit_bytes());
        if referenced <= limit || !self.schemas.catalogue().changes.is_enabled() {
            return Ok(());
        }
        let message = format!(
            "while changes are recorded, a transaction can change nodes and relationships of at most {} MiB, including the \
             properties that it leaves as they are: write in batches with CALL {{ }} IN TRANSACTIONS",
            limit >> 20
        );
        Err(Failure::new(code::TOO_LARGE, message))
    }

    pub async fn applied(&self) -> Result<Applied, Failure> {
        self.applied_at(self.coordinator.snapshot_to_read().await?).await
    }

    async fn applied_at(&self, snapshot: Timestamp) -> Result<Applied, Failure> {
        match self.read_records(snapshot, &[&REPLAY_POSITION]).await?.pop().flatten() {
            Some(stored) => match stored.split_first() {
                Some((&FORMAT, body)) => postcard::from_bytes(body).map_err(broken),
                Some(_) | None => Err(broken("the position of this follower has an unknown format")),
            },
            None => Ok(Applied {
                through: (self.schemas.catalogue().restore.as_ref())
                    .filter(|_| self.database().is_default())
                    .map_or(0, |restore| restore.backup.snapshot.0),
                time_ms: 0,
                source_retention_s: 0,
                is_promoted: false,
            }),
        }
    }

    /// A batch that has begun runs to its end, even if the caller leaves. Otherwise a large transaction might never be applied.
    pub fn apply_batch(
        self: Arc<Self>,
        client: Client,
        encoded: Vec<u8>,
    ) -> BoxFuture<'static, Result<Applied, Failure>> {
        Box::pin(async move {
            // A repeated request waits here for the first one, and then finds its changes applied.
            let waiting = self.admission.requests.charge(client, encoded.len());
            let turn = self.replay_turn.clone().lock_owned().await;
            drop(waiting);
            let budget = &self.admission.long_queries;
            let grant = budget.take_with_thread(client, encoded.len() * COPIES).await?;
            let applied = tokio::spawn(on_own_thread(async move {
                let _held = (turn, grant);
                let batch = Batch::decode(&encoded).map_err(refused)?;
                drop(encoded);
                match self.database().is_default() {
                    true => self.apply_decoded(&batch).await,
                    false => self.apply_to_hidden_database(&batch).await,
                }
            }));
            applied
                .await
                .map_err(|error| Failure::new(code::UNKNOWN_OUTCOME, error))?
        })
    }

    async fn apply_to_hidden_database(&self, batch: &Batch) -> Result<Applied, Failure> {
        self.write_position(|position| self.writes_in_hidden_database(batch, position))
            .await
    }

    /// Fails unless the batch begins exactly at the position. Two members may divide the same records into different pages.
    pub(crate) async fn apply_page_of_copy(&self, batch: &Batch) -> Result<(), Failure> {
        let writes_of_page = |position: (Timestamp, Applied)| async move {
            if position.1.through != batch.from {
                return Err(Failure::new(
                    code::OUTDATED,
                    "the copy has another position than expected",
                ));
            }
            self.writes_in_hidden_database(batch, position).await
        };
        self.write_position(writes_of_page).await.map(drop)
    }

    async fn writes_in_hidden_database(
        &self,
        batch: &Batch,
        position: (Timestamp, Applied),
    ) -> Result<(Writes, Applied), Failure> {
        let schemas = Schemas::from([(DatabaseId::DEFAULT, self.schemas.get()?.for_writers)]);
        self.check_writable()?;
        let catalogue = self.schemas.catalogue();
        if catalogue
            .databases
            .get(self.database().0)
            .is_none_or(|row| row.restore.is_none())
        {
            return Err(refused(format!("the database {} is not being restored", self.name)));
        }
        self.writes_of(batch, &schemas, None, position).await
    }

    async fn apply_decoded(&self, batch: &Batch) -> Result<Applied, Failure> {
        if self.replay_state_for(batch).is_err() {
            self.refresh_schema().await?;
        }
        let state = self.replay_state_for(batch)?;
        let is_following = state == ReplayState::Following;
        if is_following {
            self.keep_sequences_above(batch.next_sequence).await?;
        }
        let writes_of_batch = |position| async move {
            if is_following {
                return self
                    .writes_of(batch, &self.adopt_rules_before(batch).await?, None, position)
                    .await;
            }
            // A recovery creates its databases and their indexes after the last batch.
            let schema = self.schemas.get()?.for_writers;
            let schemas = Schemas::from([(DatabaseId::DEFAULT, schema.clone())]);
            self.writes_of(batch, &schemas, Some(&schema), position).await
        };
        let applied = self.write_position(writes_of_batch).await?;
        if is_following {
            self.adopt_rules_after(batch).await?;
        }
        if state == ReplayState::Until(Timestamp(applied.through)) {
            self.propose(Command::AdvanceRestore(RestorePhase::Indexing)).await?;
        }
        Ok(applied)
    }

    /// Refuses a batch that this cluster must not take.
    fn replay_state_for(&self, batch: &Batch) -> Result<ReplayState, Failure> {
        let catalogue = self.schemas.catalogue();
        let Some((replay, restore)) = catalogue.replay.zip(catalogue.restore.as_ref()) else {
            return Err(refused(
                "this cluster is not a follower: restore a backup into a new cluster with `kotoba restore --follower`",
            ));
        };
        let source = &restore.backup.of_cluster;
        match (replay.state, &restore.phase) {
            (ReplayState::Promoting(_) | ReplayState::Promoted(_), _) => Err(promoted()),
            _ if *source != batch.cluster_id || replay.stream != batch.stream => Err(refused(format!(
                "this cluster takes stream {} of cluster {source}, not stream {} of cluster {}",
                replay.stream, batch.stream, batch.cluster_id
            ))),
            _ if batch.level > catalogue.level => Err(refused(format!(
                "the source has format level {}, and this cluster has level {}: upgrade this cluster first",
                batch.level, catalogue.level
            ))),
            _ if batch.through.max(batch.next_sequence) >= USABLE_SEQUENCES - 2 * TIMESTAMP_GAP => {
                Err(refused("the counters of the source leave no room for a promotion"))
            }
            (ReplayState::Until(until), _) if batch.through > until.0 => Err(refused(format!(
                "this cluster is restored to timestamp {until}, and takes no later changes"
            ))),
            (ReplayState::Until(_), RestorePhase::Replaying | RestorePhase::Indexing | RestorePhase::Done(_))
            | (ReplayState::Following, RestorePhase::Done(_)) => Ok(replay.state),
            (ReplayState::Until(_) | ReplayState::Following, _) => Err(refused(crate::describe_restore(restore))),
        }
    }

    async fn keep_sequences_above(&self, of_source: u64) -> Result<(), Failure> {
        if self.schemas.catalogue().counters.next_sequence >= of_source + SEQUENCE_GAP / 2 {
            return Ok(());
        }
        let to = of_source + SEQUENCE_GAP;
        self.propose(Command::SkipSequences { to }).await
    }

    /// Commits the writes and the new position that `change` makes of the snapshot and the position there.
    pub(crate) async fn write_position<Change: Future<Output = Result<(Writes, Applied), Failure>>>(
        &self,
        change: impl Fn((Timestamp, Applied)) -> Change,
    ) -> Result<Applied, Failure> {
        for attempt in 0..ATTEMPTS {
            let (began, snapshot) = (Instant::now(), self.coordinator.take_snapshot().await?);
            let before = self.applied_at(snapshot).await?;
            let (mut writes, after) = change((snapshot, before)).await?;
            if after == before {
                return Ok(before);
            }
            let position = postcard::to_extend(&after, vec![FORMAT]).map_err(broken)?;
            writes.writes.insert(REPLAY_POSITION.to_vec(), Op::Put(position));
            let mut transaction = self.coordinator.resume(snapshot, Vec::new());
            transaction.allow_pieces(0);
            let committed = async {
                if began.elapsed() > RENEW_AFTER {
                    transaction.renew(&writes).await?;
                }
                transaction.commit(writes).await
            };
            match committed.await {
                Ok(_) => return Ok(after),
                // The position tells whether a commit without an outcome was applied.
                Err(CommitError::Conflict(_) | CommitError::ConditionFailed(_) | CommitError::UnknownOutcome(_)) => {
                    sleep(FIRST_PAUSE * (1 << attempt)).await
                }
                Err(error) => return Err(error.into()),
            }
        }
        Err(Failure::new(
            code::OUTDATED,
            "the batch has met other transactions: send it again",
        ))
    }

    /// `unlisted` is the schema of the databases that `schemas` lacks. Without it, the batch must not write there.
    async fn writes_of(
        &self,
        batch: &Batch,
        schemas: &Schemas,
        unlisted: Option<&Arc<Schema>>,
        (snapshot, applied): (Timestamp, Applied),
    ) -> Result<(Writes, Applied), Failure> {
        if applied.is_promoted {
            return Err(promoted());
        }
        if batch.from > applied.through {
            return Err(refused(format!(
                "the changes begin after timestamp {}, but this cluster has them only up to {}",
                batch.from, applied.through
            )));
        }
        let mut writes = Writes::default();
        if batch.through <= applied.through {
            return Ok((writes, applied));
        }
        writes.schema_version = schemas.get(&DatabaseId::DEFAULT).map(|schema| schema.version);
        let mut net = Vec::from_iter(net_changes(batch, applied.through).map_err(not_replayable)?);
        net.sort_by_key(|(key, _)| DatabaseId::of(key));
        let mut parts = Vec::new();
        for changes in net.chunk_by(|(one, _), (other, _)| DatabaseId::of(one) == DatabaseId::of(other)) {
            let database = DatabaseId::of(changes[0].0);
            // The commit checks only the fence of the coordinator's own database by itself.
            if let Some(schema) = schemas.get(&database).filter(|_| !database.is_default()) {
                writes.conditions.push(Condition {
                    key: database.stored(fence(0, schema.version + 1)),
                    kind: ConditionKind::Absent,
                    guarded: false,
                });
            }
            parts.extend(changes.chunks(RECORDS_PER_READ));
        }
        while let Some(part) = parts.pop() {
            let schema = schemas
                .get(&DatabaseId::of(part[0].0))
                .or(unlisted)
                .ok_or_else(outdated)?;
            let keys = Vec::from_iter(part.iter().map(|(key, _)| *key));
            match self.read_records(snapshot, &keys).await {
                Err(ReadError::TooMuch { .. }) if part.len() > 1 => {
                    parts.extend(<[_; 2]>::from(part.split_at(part.len() / 2)))
                }
                stored => add_writes(
                    schema,
                    self.schemas.record_format(),
                    self.knows_vectors(),
                    part,
                    stored?,
                    &mut writes,
                )?,
            }
        }
        let after = Applied {
            through: batch.through,
            time_ms: batch.time_ms,
            source_retention_s: batch.retention_s,
            is_promoted: false,
        };
        Ok((writes, after))
    }

    pub(crate) async fn read_records(
        &self,
        snapshot: Timestamp,
        keys: &[&[u8]],
    ) -> Result<Vec<Option<Bytes>>, ReadError> {
        let gets = keys.iter().map(|key| Read::Get { key: key.to_vec() }).collect();
        let answers = self
            .coordinator
            .read_at(snapshot, ReadFrom::Leaders, gets, READ_BYTES)
            .await?;
        let values = answers.into_iter().map(|answer| answer.into_value());
        let values: Result<_, _> = values.collect();
        values.map_err(|error| ReadError::Broken(error.to_string()))
    }
}

/// All of these changes belong to one database.
fn add_writes(
    schema: &Arc<Schema>,
    format: Format,
    knows_vectors: bool,
    changes: &[(&[u8], NetChange)],
    records: Vec<Option<Bytes>>,
    writes: &mut Writes,
) -> Result<(), Failure> {
    let (mut mutation, mut stored) = (Mutation::default(), BTreeMap::new());
    let database = DatabaseId::of(changes[0].0);
    for ((key, change), record) in changes.iter().zip(records) {
        let key = database.plain(key);
        let added = change.add_writes(&key, record.as_deref(), &mut mutation.writes);
        added.map_err(not_replayable)?;
        mutation.note_replaced(key.to_vec(), record.as_ref());
        stored.extend(record.map(|record| (key.to_vec(), record)));
    }
    let Step::Done(mut mutation) = Indexing::new(schema.clone(), mutation, stored)
        .without_checks()
        .advance(Vec::new())?
    else {
        return Err(broken("the index entries of a batch need a record that was not read"));
    };
    let has_new_types =
        |(key, write): (&Vec<u8>, &Write)| write.value().is_some_and(|value| has_vector_or_uuid(key, value));
    if !knows_vectors && mutation.writes.iter().any(has_new_types) {
        return Err(Failure::new(code::LEVEL_TOO_LOW, NEEDS_UPGRADE));
    }
    mutation.convert(format).map_err(|error| not_replayable(error.into()))?;
    // A second applier may write the same new keys, so none of them may skip the checks of a commit as a creation does.
    for (key, write) in mutation.writes {
        let op = write.value().cloned().map_or(Op::Delete, Op::Put);
        writes.writes.insert(database.stored(key), op);
    }
    Ok(())
}

fn not_replayable(error: ReplayError) -> Failure {
    match error {
        ReplayError::Differs(_) => refused(format!(
            "this cluster differs from its source: {error}. Nothing more is applied; begin again from a new backup"
        )),
        ReplayError::Batch(_) | ReplayError::Damaged(_) => refused(error),
    }
}

fn promoted() -> Failure {
    refused("this cluster was promoted, and takes no more changes of its former source")
}

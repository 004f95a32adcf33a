//! One load: a thread that reads, a bounded queue, and as many transactions at once as the cluster answers promptly.
//!
//! At the first failure no further batch is sent, but those under way are waited for: what was created is then known. Batches in
//! doubt are looked for together at the end of their phase, when the entities of all others are known.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use futures::StreamExt;
use futures::stream::FuturesUnordered;
use kotoba_proto::cluster::MAX_OPERATIONS;
use tokio::sync::mpsc;
use tokio_util::sync::CancellationToken;

use super::batch::OpenBatches;
use super::doubt::{CreatedSequences, InDoubt, Verdict};
use super::error::{LoadError, Rows};
use super::existing::Known;
use super::ids::{Ids, settle};
use super::journal::Journal;
use super::plan::Plan;
use super::progress::Progress;
use super::reader::{BadRows, Item, Phase};
use super::remarks::Remarks;
use super::sender::{Outcome, Sender};
use super::sink::{Answer, Sink};
use super::summary::Summary;
use crate::scan::Entities;
use kotoba_terminal::pace::{PATIENCE, Pace};

/// A person who watches hears why nothing moves.
const REMIND_EVERY: Duration = Duration::from_secs(30);
/// Batches that the reader may be ahead.
const QUEUED_BATCHES: usize = 32;

pub(super) struct Pipeline<S> {
    pub sender: Sender<S>,
    pub batch: usize,
    pub bad_rows: BadRows,
    pub progress: Progress,
    pub summary: Summary,
    /// Nodes that relationships may name, besides those of the files.
    pub existing: Arc<[Known]>,
    /// A batch is created again where even its rows do not tell whether it was created.
    pub resend_in_doubt: bool,
    /// The number of the next batch, over both phases.
    pub next_batch: u64,
    /// Batches that were sent, and of which it is not known whether they were created.
    pub unsettled: BTreeSet<u64>,
    /// Sends nothing more once it is cancelled.
    pub stop: CancellationToken,
}

/// What the batches of one phase have come to.
struct Tally {
    kind: Entities,
    /// Ids of nodes, by ordinal.
    entities: Vec<u64>,
    sequences: CreatedSequences,
    in_doubt: Vec<InDoubt>,
}

impl<S> Pipeline<S> {
    /// The load has full batches, and stops at the first bad row.
    pub(super) fn new(sink: S, concurrency: usize, journal: Option<Arc<Journal>>, progress: Progress) -> Self {
        Pipeline {
            sender: Sender {
                sink,
                pace: Pace::new(concurrency, PATIENCE),
                client_id: journal.as_ref().map_or_else(rand::random, |journal| journal.client_id),
                journal,
            },
            batch: MAX_OPERATIONS,
            bad_rows: BadRows::allowing(0),
            progress,
            summary: Summary::default(),
            existing: Arc::default(),
            resend_in_doubt: false,
            next_batch: 0,
            unsettled: BTreeSet::new(),
            stop: CancellationToken::new(),
        }
    }
}

impl<S: Sink> Pipeline<S> {
    pub(super) async fn run(&mut self, plan: Plan) -> Result<(), LoadError> {
        let Err(error) = self.both_phases(plan).await else {
            return Ok(());
        };
        if let Some(journal) = &self.sender.journal {
            let sent = std::mem::take(&mut self.unsettled);
            // Without the note more is in doubt than need be; why the load stopped matters more.
            let _ = journal.stopped(sent, self.next_batch).await;
        }
        Err(error)
    }

    async fn both_phases(&mut self, plan: Plan) -> Result<(), LoadError> {
        let partitions = self.sender.sink.partitions().await.map_err(LoadError::Cluster)?;
        let node_bytes = plan.node_bytes();
        let own_plan = plan.clone();
        let (index, entities) = self
            .phase(Entities::Nodes, 0, move |phase| phase.nodes(&own_plan))
            .await?;
        let ids = Ids::new(index, entities, &self.existing);
        let read = move |phase: &mut Phase| phase.edges(&plan, &ids, partitions);
        self.phase(Entities::Relationships, node_bytes, read).await.map(drop)
    }

    /// Sends what `read` reads; gives back its result and the new ids by ordinal.
    async fn phase<T: Send + 'static>(
        &mut self,
        kind: Entities,
        position: u64,
        read: impl FnOnce(&mut Phase) -> Result<T, LoadError> + Send + 'static,
    ) -> Result<(T, Vec<u64>), LoadError> {
        let (queue, batches) = mpsc::channel(QUEUED_BATCHES);
        let mut phase = Phase {
            queue,
            bad_rows: self.bad_rows.clone(),
            position,
            open: OpenBatches::new(self.batch),
            remarks: Remarks::default(),
        };
        let reader = tokio::task::spawn_blocking(move || (read(&mut phase), phase.bad_rows));
        let mut tally = Tally {
            kind,
            entities: Vec::new(),
            sequences: CreatedSequences::default(),
            in_doubt: Vec::new(),
        };
        let sent = self.drain(batches, &mut tally).await;
        let (read, bad_rows) = reader
            .await
            .map_err(|error| LoadError::ReaderStopped(error.to_string()))?;
        let read = sent.and(read)?;
        self.bad_rows = bad_rows;
        self.settle_doubts(&mut tally).await?;
        Ok((read, tally.entities))
    }

    async fn drain(&mut self, mut queue: mpsc::Receiver<Item>, tally: &mut Tally) -> Result<(), LoadError> {
        let (sender, kind) = (&self.sender, tally.kind);
        let mut reminder = tokio::time::interval(REMIND_EVERY);
        let mut under_way = FuturesUnordered::new();
        let (mut failed, mut is_read) = (None, false);
        loop {
            let is_open = failed.is_none() && !is_read;
            tokio::select! {
                item = queue.recv(), if is_open && under_way.len() < sender.pace.window() => match item {
                    Some(Item::Batch(batch, position)) => {
                        let number = self.next_batch;
                        self.next_batch += 1;
                        self.unsettled.insert(number);
                        if under_way.is_empty() {
                            sender.pace.resume();
                        }
                        under_way.push(async move { (number, position, sender.create(kind, number, batch).await) });
                    }
                    Some(Item::Skipped(row)) => {
                        self.summary.skipped += 1;
                        self.progress.skipped(&row);
                    }
                    Some(Item::Warning(warning)) => self.progress.warn(warning),
                    Some(Item::Sorting(rows)) => self.progress.sorting(rows),
                    None => is_read = true,
                },
                Some((number, position, result)) = under_way.next() => {
                    if is_settled(&result) {
                        self.unsettled.remove(&number);
                    }
                    match result {
                        Ok(outcome) => tally.add(outcome, &mut self.summary),
                        Err(error) => failed = failed.or(Some(error)),
                    }
                    self.progress.advance(position, &self.summary);
                },
                _ = reminder.tick(), if !under_way.is_empty() => {
                    let silence = sender.pace.silence();
                    if silence >= REMIND_EVERY {
                        let silence = silence.as_secs();
                        self.progress.say(&format!("no answer for {silence} s; retrying the pending requests"));
                    }
                }
                () = self.stop.cancelled(), if is_open => failed = Some(LoadError::Interrupted),
                else => return failed.map_or(Ok(()), Err),
            }
        }
    }

    /// Looks for the batches in doubt, and sends those that are not there. Fails with the rows that stay in doubt.
    async fn settle_doubts(&mut self, tally: &mut Tally) -> Result<(), LoadError> {
        let in_doubt = std::mem::take(&mut tally.in_doubt);
        if in_doubt.is_empty() {
            return Ok(());
        }
        self.progress
            .say("looking in the graph for the rows that were under way when the load stopped");
        let verdicts = self.sender.sink.look_for(&in_doubt, &tally.sequences).await;
        self.sender.pace.resume();
        for (doubt, verdict) in in_doubt.into_iter().zip(verdicts.map_err(LoadError::Cluster)?) {
            let number = doubt.number;
            let outcome = match verdict {
                Verdict::Created(ids) => {
                    let answer = Answer { ids, bookmark: 0 };
                    let created = self.sender.note(tally.kind, number, &doubt.batch, answer).await?;
                    Outcome::CreatedEarlier(doubt.batch, created)
                }
                Verdict::Open if !self.resend_in_doubt => Outcome::InDoubt(doubt),
                Verdict::Open | Verdict::NotCreated => self.sender.send(tally.kind, number, None, doubt.batch).await?,
            };
            if !matches!(outcome, Outcome::InDoubt(_)) {
                self.unsettled.remove(&number);
            }
            tally.add(outcome, &mut self.summary);
        }
        self.list(tally.in_doubt.drain(..).map(|doubt| doubt.batch.rows).collect())
    }

    fn list(&self, open: Vec<Rows>) -> Result<(), LoadError> {
        if open.is_empty() {
            return Ok(());
        }
        Err(LoadError::InDoubt {
            count: open.iter().map(|rows| rows.places.len()).sum(),
            places: match &self.sender.journal {
                Some(journal) => format!("listed in {}, one FILE:LINE a line", journal.list(&open)?.display()),
                None => open.iter().map(Rows::to_string).collect::<Vec<_>>().join(", "),
            },
        })
    }
}

/// Whether it is known now if a batch was created.
fn is_settled(result: &Result<Outcome, LoadError>) -> bool {
    match result {
        Ok(Outcome::Created(..) | Outcome::CreatedEarlier(..)) => true,
        Err(LoadError::Send { may_be_created, .. }) => !may_be_created,
        Ok(Outcome::InDoubt(_)) | Err(_) => false,
    }
}

impl Tally {
    fn add(&mut self, outcome: Outcome, summary: &mut Summary) {
        let (batch, created) = match outcome {
            Outcome::InDoubt(doubt) => return self.in_doubt.push(doubt),
            Outcome::Created(batch, created) => (batch, created),
            Outcome::CreatedEarlier(batch, created) => {
                summary.earlier += batch.rows.places.len() as u64;
                (batch, created)
            }
        };
        self.sequences.add(&created.sequences);
        settle(&mut self.entities, batch.first, &created.ids);
        summary.add_counts(self.kind, &batch.counts);
    }
}

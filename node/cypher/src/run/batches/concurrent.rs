//! `IN CONCURRENT TRANSACTIONS`. The statement computes one batch at a time, and does not wait for its commit.
//!
//! A batch that fails in any way runs again in the ordinary way, which takes locks and reports errors.

use std::collections::VecDeque;
use std::mem;

use super::{Batcher, Ending, end_transaction};
use crate::changes::Counters;
use crate::datum::hash_of;
use crate::error::Result;
use crate::hashed::HashSet;
use crate::meter::Charge;
use crate::run::context::lock;
use crate::run::request::{Reply, Request};
use crate::run::{Row, bytes_of, update};

/// Each commit has a thread.
const MAX_STARTED: usize = 16;
/// After a failure, so many batches run alone, because batches that conflict gain nothing from overlapping.
const ALONE_AFTER_FAILURE: usize = 8;
/// No further commit starts while the statement uses more than this part of its memory.
const START_UNTIL: f64 = 0.6;

pub struct Concurrency {
    most: usize,
    started: VecDeque<Started>,
    batches_to_run_alone: usize,
}

struct Started {
    input: Vec<Row>,
    output: Vec<Row>,
    counters: Counters,
    /// This covers the output and the changes.
    _charge: Charge,
}

impl Concurrency {
    pub fn new(most: usize) -> Self {
        Concurrency {
            most: most.min(MAX_STARTED),
            started: VecDeque::new(),
            batches_to_run_alone: 0,
        }
    }
}

impl Batcher<'_> {
    /// Returns the batch if it has to run in the ordinary way. All earlier batches have ended then.
    pub(super) async fn try_concurrently(&mut self, batch: Vec<Row>) -> Result<Option<Vec<Row>>> {
        if self.concurrency.most <= 1 {
            return Ok(Some(batch));
        }
        let has_room = self.context.meter.fullness() < START_UNTIL;
        let may_overlap = self.disjoint_from(&batch).min(self.concurrency.most - 1);
        self.finish_started(if has_room { may_overlap } else { 0 }).await?;
        if self.concurrency.batches_to_run_alone > 0 || self.is_broken {
            self.concurrency.batches_to_run_alone = self.concurrency.batches_to_run_alone.saturating_sub(1);
        } else if let Some(started) = self.start(&batch).await? {
            self.concurrency.started.push_back(Started {
                input: batch,
                ..started
            });
            return Ok(None);
        } else {
            self.concurrency.batches_to_run_alone = ALONE_AFTER_FAILURE;
        }
        self.finish_started(0).await?;
        Ok(Some(batch))
    }

    /// Returns how many of the newest started batches share no value of `DISJOINT BY` with a batch.
    fn disjoint_from(&self, batch: &[Row]) -> usize {
        let started = &self.concurrency.started;
        let Some(column) = self.batches.disjoint_by else {
            return started.len();
        };
        let hashes = |rows: &[Row]| {
            let values = rows.iter().flat_map(|row| row.get(column).as_elements());
            HashSet::from_iter(values.map(|value| hash_of([value])))
        };
        let own = hashes(batch);
        started
            .iter()
            .rev()
            .take_while(|other| hashes(&other.input).is_disjoint(&own))
            .count()
    }

    async fn start(&mut self, batch: &[Row]) -> Result<Option<Started>> {
        let context = self.context;
        let earlier = mem::take(&mut *lock(&context.counters));
        let work = update::apply(context, &self.batches.subquery, &[], batch.to_vec());
        let ran = match super::as_batch(context, work).await {
            Ok(output) => update::check_deleted_nodes(context).await.map(|()| output),
            failed => failed,
        };
        let counters = mem::replace(&mut *lock(&context.counters), earlier);
        let Ok(output) = ran else {
            end_transaction(context, Ending::Discard).await?;
            return Ok(None);
        };
        let changes = Box::new(context.begin_anew()?);
        let mut charge = context.meter.open();
        charge.add(changes.bytes() + bytes_of(&output))?;
        let has_started = matches!(context.ask(Request::StartCommit(changes)).await, Reply::Succeeded(true));
        Ok(has_started.then_some(Started {
            input: Vec::new(),
            output,
            counters,
            _charge: charge,
        }))
    }

    /// Waits until at most so many commits are under way.
    pub(super) async fn finish_started(&mut self, left: usize) -> Result<()> {
        while self.concurrency.started.len() > left
            && let Some(Started {
                input,
                output,
                counters,
                ..
            }) = self.concurrency.started.pop_front()
        {
            let rows = if matches!(self.context.ask(Request::FinishCommit).await, Reply::Succeeded(true)) {
                lock(&self.context.counters).add(counters);
                self.rows_after(&input, Some(Ok(output)))
            } else {
                self.concurrency.batches_to_run_alone = ALONE_AFTER_FAILURE;
                self.run_batch(&input).await?
            };
            self.make_ready(&input, rows)?;
        }
        Ok(())
    }

    /// A statement that fails must not leave commits behind that end after its client has heard of the failure.
    pub(super) async fn abandon_started(&mut self) {
        while self.concurrency.started.pop_front().is_some() {
            self.context.ask(Request::FinishCommit).await;
        }
    }
}

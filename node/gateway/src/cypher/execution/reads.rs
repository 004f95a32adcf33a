//! Chooses the snapshot of an attempt, and answers the reads of its statements there.

use kotoba_cypher::Run;
use kotoba_graph::read::{Answer, Read};
use kotoba_state::ids::Timestamp;
use kotoba_transaction::{Fetched, LocalViews};

use super::Attempt;
use crate::cypher::{Failure, Options};
use crate::snapshot::Snapshot;
use crate::{Level, Reading};

/// One round of reads may give so much to a short statement.
pub const SHORT_READ_BYTES: usize = 1 << 20;
/// It may give this part of its memory to a long statement.
const READ_PART: usize = 8;

impl Attempt {
    /// Lets the statement read the replicas and caches of this member by itself.
    pub(super) async fn open_local(&mut self, run: &mut Run, views: &mut Option<LocalViews>) -> Result<(), Failure> {
        let is_input = run.reads_input_of_batches();
        let snapshot = if is_input {
            self.input_snapshot().await?
        } else {
            self.snapshot().await?
        };
        let views = self.views_at(snapshot, views);
        // The fragments of a statement together may evict about as much as the statement alone.
        let weight = if self.fragment_slots.is_some() { 16 } else { 1 };
        let running = self.running();
        let (is_long, earlier_turns) = (running.is_long, running.local_turns);
        running.local_turns += weight;
        if earlier_turns == 0 && running.inputs.statement.plan.reads_widely {
            self.gateway.coordinator.prepare_caches(views).await;
        }
        let graph = self.gateway.coordinator.local_graph(views, is_long, earlier_turns);
        run.open_local(Some(graph), !self.options.is_read_only && !is_input);
        Ok(())
    }

    pub(super) async fn read(
        &mut self,
        reads: Vec<Read>,
        is_long: bool,
        views: &mut Option<LocalViews>,
    ) -> Result<Vec<Answer>, Failure> {
        let snapshot = self.snapshot().await?;
        if let Some(running) = &mut self.running {
            running.optimism.has_searched |= reads.iter().any(|read| matches!(read, Read::Search { .. }));
        }
        let checked = if self.options.is_read_only {
            Vec::new()
        } else {
            reads.clone()
        };
        let answers = self.read_at(snapshot, reads, is_long, views).await?;
        for (read, answer) in checked.into_iter().zip(&answers) {
            self.transaction.read_set.add(read, answer);
        }
        Ok(answers)
    }

    pub(super) async fn read_input(&mut self, reads: Vec<Read>) -> Result<Vec<Answer>, Failure> {
        let snapshot = self.input_snapshot().await?;
        self.read_at(snapshot, reads, true, &mut None).await
    }

    pub(super) async fn snapshot(&mut self) -> Result<Snapshot, Failure> {
        let snapshot = self.snapshot_or_new(self.transaction.snapshot).await?;
        Ok(*self.transaction.snapshot.insert(snapshot))
    }

    /// A transaction that begins with the change stream is Strong. A stale position would deliver changes a second time.
    pub(super) async fn snapshot_of_changes(&mut self) -> Result<Timestamp, Failure> {
        if self.transaction.snapshot.is_none() {
            self.options.reading.level = Level::Strong;
        }
        Ok(self.snapshot().await?.at)
    }

    pub(super) fn may_read_stale_data(&self) -> bool {
        let reading = self.options.reading;
        self.options.is_read_only && reading.level != Level::Strong && reading.as_of.is_none()
    }

    async fn input_snapshot(&mut self) -> Result<Snapshot, Failure> {
        let snapshot = self.snapshot_or_new(self.batches.input_snapshot).await?;
        Ok(*self.batches.input_snapshot.insert(snapshot))
    }

    async fn snapshot_or_new(&mut self, taken: Option<Snapshot>) -> Result<Snapshot, Failure> {
        if let Some(snapshot) = taken.or_else(|| self.optimistic_snapshot()) {
            return Ok(snapshot);
        }
        let Options {
            is_read_only, reading, ..
        } = self.options;
        let level = if is_read_only { reading.level } else { Level::Strong };
        Ok(self.gateway.snapshots().of(Reading { level, ..reading }).await?)
    }

    fn views_at<'v>(&mut self, snapshot: Snapshot, views: &'v mut Option<LocalViews>) -> &'v mut LocalViews {
        views.take_if(|views| views.snapshot() != snapshot.at);
        views.get_or_insert_with(|| match &mut self.running {
            Some(running) => {
                running.fetched.take_if(|fetched| fetched.snapshot() != snapshot.at);
                let fetched = running.fetched.get_or_insert_with(|| Fetched::new(snapshot.at));
                LocalViews::of_statement(fetched.clone(), snapshot.from)
            }
            None => LocalViews::new(snapshot.at, snapshot.from),
        })
    }

    async fn read_at(
        &mut self,
        snapshot: Snapshot,
        reads: Vec<Read>,
        is_long: bool,
        views: &mut Option<LocalViews>,
    ) -> Result<Vec<Answer>, Failure> {
        let max_bytes = if is_long {
            self.gateway.query_limits.memory_bytes / READ_PART
        } else {
            SHORT_READ_BYTES
        };
        let views = self.views_at(snapshot, views);
        let coordinator = &self.gateway.coordinator;
        Ok(coordinator.read_for_statement(views, reads, max_bytes, is_long).await?)
    }
}

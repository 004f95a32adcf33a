//! Runs the work of an algorithm in short turns, so that it can be cancelled and shares the processors with statements.

use std::sync::atomic::AtomicUsize;
use std::sync::atomic::Ordering::Relaxed;
use std::sync::{Mutex, PoisonError};
use std::thread;

use crate::Node;

/// A step is about the visit of one relationship, so a turn takes a few milliseconds.
const STEPS_OF_A_TURN: usize = 1 << 19;
const NODES_OF_A_CHUNK: usize = 1_024;

#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("the job was cancelled")]
pub struct Cancelled;

/// The right to use a processor. Dropping it ends the turn.
pub type Turn<'a> = Box<dyn Send + 'a>;

pub trait Supervisor: Sync {
    /// Blocks until the calling thread may compute. A thread never asks while it has a turn.
    fn take_turn(&self) -> Result<Turn<'_>, Cancelled>;

    /// Receives the share of the work that is done, from 0 to 1.
    fn report(&self, progress: f64);
}

pub struct Job<'a> {
    supervisor: &'a dyn Supervisor,
    threads: usize,
    stage: AtomicUsize,
    stages: AtomicUsize,
}

/// One thread of a job.
pub struct Worker<'a> {
    supervisor: &'a dyn Supervisor,
    turn: Option<Turn<'a>>,
    steps_left: usize,
}

impl<'a> Job<'a> {
    pub fn new(supervisor: &'a dyn Supervisor, threads: usize) -> Self {
        Job {
            supervisor,
            threads: threads.max(1),
            stage: AtomicUsize::new(0),
            stages: AtomicUsize::new(1),
        }
    }

    /// Says that the work which follows is one of several equal parts. The first has the number 0.
    pub(crate) fn begin_stage(&self, stage: usize, stages: usize) {
        self.stage.store(stage, Relaxed);
        self.stages.store(stages.max(1), Relaxed);
        self.report(0, 1);
    }

    /// Reports the progress within the present stage.
    pub(crate) fn report(&self, done: usize, total: usize) {
        let stages_done = self.stage.load(Relaxed) as f64 + done as f64 / total.max(1) as f64;
        self.supervisor.report(stages_done / self.stages.load(Relaxed) as f64);
    }

    /// Works on the calling thread. The work must not call the job again, except to report.
    pub fn alone<T>(&self, work: impl FnOnce(&mut Worker) -> Result<T, Cancelled>) -> Result<T, Cancelled> {
        work(&mut Worker {
            supervisor: self.supervisor,
            turn: Some(self.supervisor.take_turn()?),
            steps_left: STEPS_OF_A_TURN,
        })
    }

    /// Shares some items among the threads. Each thread has a state of its own, and these are returned.
    pub(crate) fn for_each<I: ExactSizeIterator + Send, S: Send>(
        &self,
        items: I,
        new_state: impl Fn() -> S + Sync,
        work: impl Fn(&mut Worker, &mut S, I::Item) -> Result<(), Cancelled> + Sync,
    ) -> Result<Vec<S>, Cancelled> {
        let total = items.len();
        let items = Mutex::new(items);
        let next = || {
            let mut items = items.lock().unwrap_or_else(PoisonError::into_inner);
            self.report(total - items.len(), total);
            items.next()
        };
        let run = || {
            self.alone(|worker| {
                let mut state = new_state();
                while let Some(item) = next() {
                    work(worker, &mut state, item)?;
                }
                Ok(state)
            })
        };
        thread::scope(|scope| {
            let helpers = Vec::from_iter((1..self.threads.min(total)).map(|_| scope.spawn(run)));
            let own = run();
            let others = helpers.into_iter().map(|helper| helper.join());
            let others = others.map(|joined| joined.unwrap_or_else(|panic| std::panic::resume_unwind(panic)));
            others.chain([own]).collect()
        })
    }

    /// Gives each node its row of a table, which has `width` values for each node.
    pub(crate) fn for_rows<T: Send, S: Send>(
        &self,
        table: &mut [T],
        width: usize,
        new_state: impl Fn() -> S + Sync,
        work: impl Fn(&mut Worker, &mut S, Node, &mut [T]) -> Result<(), Cancelled> + Sync,
    ) -> Result<Vec<S>, Cancelled> {
        let width = width.max(1);
        let chunks = table.chunks_mut(NODES_OF_A_CHUNK * width).enumerate();
        self.for_each(chunks, new_state, |worker, state, (chunk, rows)| {
            worker.spend(rows.len())?;
            for (position, row) in rows.chunks_exact_mut(width).enumerate() {
                work(worker, state, (chunk * NODES_OF_A_CHUNK + position) as Node, row)?;
            }
            Ok(())
        })
    }

    /// Sets each node's value in a column.
    pub(crate) fn fill<T: Send>(
        &self,
        column: &mut [T],
        value: impl Fn(&mut Worker, Node) -> Result<T, Cancelled> + Sync,
    ) -> Result<(), Cancelled> {
        let set =
            |worker: &mut Worker, (): &mut (), node, row: &mut [T]| value(worker, node).map(|value| row[0] = value);
        self.for_rows(column, 1, || (), set).map(drop)
    }
}

impl Worker<'_> {
    /// Counts some work. When the turn is used up, other threads get theirs first.
    #[inline]
    pub fn spend(&mut self, steps: usize) -> Result<(), Cancelled> {
        match self.steps_left.checked_sub(steps + 1) {
            Some(left) => self.steps_left = left,
            None => self.take_next_turn()?,
        }
        Ok(())
    }

    #[cold]
    fn take_next_turn(&mut self) -> Result<(), Cancelled> {
        self.turn = None;
        self.turn = Some(self.supervisor.take_turn()?);
        self.steps_left = STEPS_OF_A_TURN;
        Ok(())
    }
}

//! Runs the triggers of the phases `after` and `afterAsync`, each in a transaction of its own and at most once.

use std::sync::{Arc, Mutex, PoisonError};

use futures::StreamExt;
use futures::channel::mpsc::{UnboundedReceiver, UnboundedSender, unbounded};
use futures::future::BoxFuture;
use kotoba_cypher::ChangeReport;
use kotoba_graph::schema::{Phase, Schema, Trigger};
use kotoba_graph::value::{Properties, Value};
use kotoba_state::ids::Timestamp;
use tokio::sync::{OwnedSemaphorePermit, Semaphore};
use tokio::time::Instant;

use super::{Duty, Subject};
use crate::Gateway;

/// The queued transactions of a member take at most this much memory, unless there is only one.
const QUEUE_BYTES: usize = 32 << 20;
/// A queued transaction takes this much beside its report.
const ENTRY_BYTES: usize = 2 << 10;
const RUNS_AT_ONCE: usize = 8;
const PLAIN_PARAMETERS: [&str; 4] = ["transactionId", "commitTime", "metaData", "trigger"];

/// A committed transaction, whose later triggers have yet to run.
#[derive(Clone)]
pub struct Committed {
    pub gateway: Arc<Gateway>,
    /// The schema under which it has committed.
    pub schema: Arc<Schema>,
    pub report: Arc<ChangeReport>,
    pub metadata: Properties,
    pub timestamp: Timestamp,
    pub time_ms: u64,
    pub at: Instant,
}

type Entry = (Committed, OwnedSemaphorePermit);

/// The transactions whose triggers of the phase `afterAsync` wait. The semaphore bounds the channel.
pub(super) struct Queue {
    room: Arc<Semaphore>,
    sender: UnboundedSender<Entry>,
    /// The task that runs the queue takes this, so that the entries are dropped when the member stops.
    receiver: Mutex<Option<UnboundedReceiver<Entry>>>,
}

impl Default for Queue {
    fn default() -> Self {
        let (sender, receiver) = unbounded();
        Queue {
            room: Arc::new(Semaphore::new(QUEUE_BYTES)),
            sender,
            receiver: Mutex::new(Some(receiver)),
        }
    }
}

impl Queue {
    pub async fn run(&self) {
        let receiver = self.receiver.lock().unwrap_or_else(PoisonError::into_inner).take();
        let run = |(committed, room): Entry| async move {
            committed.run(Phase::AfterAsync).await;
            drop(room);
        };
        if let Some(receiver) = receiver {
            receiver.for_each_concurrent(RUNS_AT_ONCE, run).await;
        }
    }

    /// Returns false if the queue is full.
    fn add(&self, committed: &Committed) -> bool {
        let bytes = QUEUE_BYTES.min(ENTRY_BYTES + committed.report.bytes());
        let room = self.room.clone().try_acquire_many_owned(bytes as u32);
        room.is_ok_and(|room| self.sender.unbounded_send((committed.clone(), room)).is_ok())
    }
}

impl Committed {
    /// Queues the triggers of the phase `afterAsync`, and runs those of the phase `after`. Returns the client's bookmark.
    pub fn fire(self) -> BoxFuture<'static, Timestamp> {
        let queue = &self.gateway.automation.shared.queue;
        if self.triggers_of(Phase::AfterAsync).next().is_some() && !queue.add(&self) {
            for (_, trigger) in self.triggers_of(Phase::AfterAsync) {
                self.gateway.note_loss(Subject::Trigger(trigger.id));
            }
        }
        Box::pin(async move { self.run(Phase::After).await })
    }

    fn triggers_of(&self, phase: Phase) -> impl Iterator<Item = (&String, &Trigger)> {
        let active = self.schema.automation.active_triggers();
        active.filter(move |(_, trigger)| trigger.phase() == phase)
    }

    async fn run(&self, phase: Phase) -> Timestamp {
        let mut bookmark = self.timestamp;
        for (name, trigger) in Vec::from_iter(self.triggers_of(phase)) {
            let duty = Duty::Trigger {
                id: trigger.id,
                name: name.clone(),
                report: self.report.clone(),
            };
            let commit = (self.timestamp, self.time_ms);
            let parameters = trigger_parameters(name, trigger, &self.metadata, Some(commit));
            let delay = self.at.elapsed();
            let outcome = self
                .gateway
                .perform(duty, trigger.statement.text.clone(), parameters)
                .await;
            let subject = Subject::Trigger(trigger.id);
            self.gateway.note_run(subject, delay, outcome.as_ref().err());
            match outcome {
                Ok((_, summary)) => bookmark = summary.bookmark.map_or(bookmark, |own| own.max(bookmark)),
                Err(_) => self.gateway.note_loss(subject),
            }
        }
        bookmark
    }
}

/// Returns the parameters of a trigger. Those that its report replaces are null.
///
/// `commit` has the timestamp of the transaction and its time in milliseconds. Before the commit, APOC gives -1 for both.
pub fn trigger_parameters(
    name: &str,
    trigger: &Trigger,
    metadata: &Properties,
    commit: Option<(Timestamp, u64)>,
) -> Properties {
    let (id, time_ms) = commit.map_or((-1, -1), |(at, time_ms)| (at.0.cast_signed(), time_ms.cast_signed()));
    let values = [id.into(), time_ms.into(), Value::Map(metadata.clone()), name.into()];
    let given = PLAIN_PARAMETERS.into_iter().zip(values);
    let of_report = ChangeReport::parameter_names().map(|name| (name, Value::Null));
    let mut parameters = trigger.statement.parameters();
    parameters.extend(of_report.chain(given).map(|(name, value)| (name.to_owned(), value)));
    parameters
}

pub(super) fn is_given_to_triggers(parameter: &str) -> bool {
    ChangeReport::parameter_names()
        .chain(PLAIN_PARAMETERS)
        .any(|name| name == parameter)
}

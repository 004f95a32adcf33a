//! Where this member's transactions get their timestamps: from the oracle, one round trip for all that wait.
//!
//! A batch serves only requests that were waiting when it was asked for. Timestamps kept for later requests would be
//! older than commits those requests must see (reference: the protocol's hole 12), so nothing is kept.

pub mod oracle;
pub mod votes;

use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use async_trait::async_trait;
use kotoba_proto::v1::TakeTimestampsRequest;
use kotoba_proto::v1::pass_on_request::Call;
use kotoba_proto::v1::pass_on_response::Answer as Answered;
use kotoba_state::ids::{MemberId, Timestamp};
use kotoba_transaction::{CallError, Horizon, Timestamps};
use tokio::sync::{mpsc, oneshot};
use tokio::time::Instant;

use crate::catalogue::client::MetaClient;
use crate::peers::clients::PeerClients;
use crate::peers::isolation::ISOLATED;
use crate::router::Router;
use crate::timestamps::oracle::{MAX_PER_REQUEST, Oracle, Proof};
use crate::timestamps::votes::Votes;

/// Requests that may wait at once; beyond that the member is overloaded and says so.
const MAX_WAITING: usize = 16_384;
/// A batch that no leader answers fails after this; the transactions behind it may be tried again.
const GIVE_UP_AFTER: Duration = Duration::from_secs(8);
/// A timestamp this old still starts a transaction that only writes; far below what the floors keep.
const RECENT: Duration = Duration::from_secs(10);
/// An idle member asks for a timestamp every second. If it has had none for this long, it may have been paused or cut off.
const GAP: Duration = Duration::from_secs(2);
/// The requests that have waited for a member during a gap arrive within this time after it.
const ARRIVALS_AFTER_GAP: Duration = Duration::from_secs(3);

/// No timestamp could be had; nothing was issued to the caller.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum TimestampError {
    #[error("no leader of the meta group gave a timestamp within {GIVE_UP_AFTER:?}")]
    NoLeader,
    #[error("too many transactions wait for timestamps on this member")]
    Busy,
}

type Answer = oneshot::Sender<Result<Timestamp, TimestampError>>;

/// This member's source of timestamps.
#[derive(Clone)]
pub struct TimestampSource {
    oracle: Oracle,
    peers: Arc<PeerClients>,
    to_write: mpsc::Sender<Answer>,
    to_read: mpsc::Sender<Answer>,
    latest: Arc<Latest>,
}

/// The newest timestamp had, and when.
struct Latest {
    timestamp: AtomicU64,
    /// Milliseconds from `started` to when it was had.
    at_ms: AtomicU64,
    started: Instant,
    /// The newest timestamp before the last gap, and the end of that gap.
    gap: Mutex<Option<(Timestamp, Instant)>>,
}

impl TimestampSource {
    /// Starts the batching tasks; they end when the last handle is dropped.
    pub fn start(oracle: Oracle, meta: MetaClient, router: Arc<Router>) -> Self {
        let latest = Arc::new(Latest {
            timestamp: AtomicU64::new(0),
            at_ms: AtomicU64::new(0),
            started: Instant::now(),
            gap: Mutex::default(),
        });
        let votes = Votes::new(meta.clone(), router.peers.clone());
        let start = |to_read| {
            let (requests, waiting) = mpsc::channel(MAX_WAITING);
            let taker = Taker {
                oracle: oracle.clone(),
                to_read,
                meta: meta.clone(),
                votes: votes.clone(),
                router: router.clone(),
                latest: latest.clone(),
            };
            tokio::spawn(taker.run(waiting));
            requests
        };
        TimestampSource {
            to_write: start(false),
            to_read: start(true),
            oracle,
            peers: router.peers.clone(),
            latest,
        }
    }

    /// Returns the time since this member last got a timestamp. That is its latest proof of contact with a majority.
    pub fn age_of_latest(&self) -> Duration {
        self.latest.age()
    }

    /// Asks for a timestamp, even if the member is isolated. A success shows in [`Self::age_of_latest`].
    pub async fn probe(&self) {
        let _ = take_from(&self.to_read).await;
    }

    async fn take_unless_isolated(&self, requests: &mpsc::Sender<Answer>) -> Result<Timestamp, CallError> {
        let isolation = &self.peers.isolation;
        // The requests of an isolated member would only fill the queue.
        let taken = if isolation.ends_waiting().await {
            None
        } else {
            isolation.unless_isolated(Duration::ZERO, take_from(requests)).await
        };
        taken.unwrap_or_else(|| Err(CallError::Unavailable(ISOLATED.to_owned())))
    }
}

async fn take_from(requests: &mpsc::Sender<Answer>) -> Result<Timestamp, CallError> {
    let (answer, answered) = oneshot::channel();
    let taken = match requests.try_send(answer) {
        Ok(()) => answered.await.unwrap_or(Err(TimestampError::NoLeader)),
        Err(_) => Err(TimestampError::Busy),
    };
    taken.map_err(|error| CallError::Unavailable(error.to_string()))
}

impl Latest {
    fn note(&self, last: Timestamp) {
        if self.age() >= GAP {
            let before = self.before_gap();
            *self.gap() = before.map(|before| (before, Instant::now()));
        }
        let now = u64::try_from(self.started.elapsed().as_millis()).unwrap_or(u64::MAX);
        self.at_ms.store(now, Ordering::Release);
        self.timestamp.fetch_max(last.0, Ordering::AcqRel);
    }

    fn age(&self) -> Duration {
        let had = Duration::from_millis(self.at_ms.load(Ordering::Acquire));
        self.started.elapsed().saturating_sub(had)
    }

    /// Gaps that follow each other closely count as one.
    fn before_gap(&self) -> Option<Timestamp> {
        let ended = self.gap().filter(|(_, end)| end.elapsed() < ARRIVALS_AFTER_GAP);
        let lasting = Timestamp(self.timestamp.load(Ordering::Acquire));
        let lasting = (lasting.0 > 0 && self.age() >= GAP).then_some(lasting);
        ended.map(|(before, _)| before).or(lasting)
    }

    fn gap(&self) -> MutexGuard<'_, Option<(Timestamp, Instant)>> {
        self.gap.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// The newest timestamp, if it was had within [`RECENT`].
    fn recent(&self) -> Option<Timestamp> {
        let timestamp = Timestamp(self.timestamp.load(Ordering::Acquire));
        (timestamp.0 > 0 && self.age() < RECENT).then_some(timestamp)
    }
}

#[async_trait]
impl Timestamps for TimestampSource {
    async fn take(&self) -> Result<Timestamp, CallError> {
        self.take_unless_isolated(&self.to_write).await
    }

    async fn take_to_read(&self) -> Result<Timestamp, CallError> {
        match self.oracle.take_at_once(1, Proof::Lease) {
            Some(timestamp) => {
                self.latest.note(timestamp);
                Ok(timestamp)
            }
            None => self.take_unless_isolated(&self.to_read).await,
        }
    }

    fn recent(&self) -> Option<Timestamp> {
        self.latest.recent()
    }

    fn before_gap(&self) -> Option<Timestamp> {
        self.latest.before_gap()
    }

    fn are_free(&self) -> bool {
        self.oracle.gives_at_once()
    }
}

struct Taker {
    oracle: Oracle,
    to_read: bool,
    meta: MetaClient,
    votes: Votes,
    router: Arc<Router>,
    latest: Arc<Latest>,
}

impl Taker {
    async fn run(self, mut waiting: mpsc::Receiver<Answer>) {
        let mut batch: Vec<Answer> = Vec::new();
        while waiting.recv_many(&mut batch, MAX_PER_REQUEST as usize).await > 0 {
            let count = u32::try_from(batch.len()).expect("a batch is at most MAX_PER_REQUEST long");
            let first = self.take(count).await;
            for (answer, offset) in batch.drain(..).zip(0..) {
                // The caller may be gone: its timestamp stays unused.
                let _ = answer.send(first.clone().map(|first| Timestamp(first.0 + offset)));
            }
        }
    }

    async fn take(&self, count: u32) -> Result<Timestamp, TimestampError> {
        let deadline = Instant::now() + GIVE_UP_AFTER;
        let mut search = None;
        while Instant::now() < deadline {
            for member in self.meta.candidates() {
                if let Some(first) = self.take_from(member, count).await {
                    self.latest.note(Timestamp(first.0 + u64::from(count) - 1));
                    return Ok(first);
                }
            }
            search.get_or_insert_with(|| self.meta.search()).pause().await;
        }
        Err(TimestampError::NoLeader)
    }

    async fn take_from(&self, member: MemberId, count: u32) -> Option<Timestamp> {
        let vote = match self.to_read {
            true => None,
            // Looked at when the requests that it is for are here.
            false => self.votes.beside(member).await,
        };
        if member == self.router.peers.me() {
            let proof = match self.to_read {
                true => Proof::Lease,
                false => Proof::Majority { vote },
            };
            return self.oracle.take(count, proof).await.ok();
        }
        let index_partitions = if self.to_read {
            self.router.partitions_gathered_on(member)
        } else {
            Vec::new()
        };
        let peers = &self.router.peers;
        let request = TakeTimestampsRequest {
            envelope: peers.envelope(member),
            count,
            to_read: self.to_read,
            vote: vote.map(votes::sent),
            index_partitions: index_partitions.clone(),
            wants_rights: false,
        };
        let mut horizon = Horizon::now(Timestamp::default());
        let Ok(Answered::TakeTimestamps(taken)) = peers.ask(member, Call::TakeTimestamps(request)).await else {
            return None;
        };
        if let Some(indexes) = &taken.read_indexes {
            horizon.at = Timestamp(taken.first + u64::from(count) - 1);
            self.router.note_indexes(horizon, &index_partitions, indexes);
        }
        Some(Timestamp(taken.first))
    }
}

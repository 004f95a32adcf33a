//! Admission control: the memory and the processors that the requests of clients may take on this member.
//!
//! A long query or a large write runs on a thread of its own, once its budget has admitted it. The threads of the runtime are
//! left to Raft, probes and short requests.

mod budget;
mod client;
mod shares;

use std::sync::Arc;
use std::time::Duration;

use budget::Terms;
pub use budget::{Budget, Busy, Grant, Usage};
pub use client::Client;
use tokio::runtime::Handle;
use tokio::sync::{Semaphore, oneshot};

/// Smaller messages are not counted: the limits on connections and their calls bound them.
pub const UNCOUNTED_BYTES: usize = 16 << 10;
/// Of a text that is written: received, decoded, in an attempt, as a record, in a prepare, and on its way to a leader and its log.
pub const COPIES: usize = 8;
/// Threads of the blocking pool that the requests of one budget may occupy; the stores need the others.
const MAX_THREADS: usize = 64;
/// Most of them wait for another member at any moment.
const SHORT_QUERIES_PER_PROCESSOR: usize = 32;
/// One tenant gets three quarters of these, which is more than a thousand.
const MAX_OPEN_TRANSACTIONS: usize = 1_400;
/// Each open file has a buffer of some MiB, and may occupy a blocking thread.
const MAX_OPEN_FILES: usize = 44;
const MAX_QUEUED: usize = 256;
/// All that one connection can ask at once.
const MAX_QUEUED_SHORT: usize = 2_048;

/// A request would take more memory than this member can ever give to one.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error(
    "the request has too many values, which would take {needed_mib} MiB of memory where this member allows {max_mib} MiB: split it, or raise memory_mib"
)]
pub struct TooLarge {
    needed_mib: usize,
    max_mib: usize,
}

/// The budgets of one member.
pub struct Admission {
    /// Bytes of requests that are being received or queued, and of answers that their clients have not read.
    pub buffers: Arc<Budget>,
    /// Bytes of large requests, from their decoding to their answer.
    pub requests: Arc<Budget>,
    /// Bytes of scans, and of queries that have turned out to be long.
    pub long_queries: Arc<Budget>,
    /// The number of other queries that run.
    pub short_queries: Arc<Budget>,
    /// Bytes of the projections and the jobs of the graph algorithms. Nothing queues for them.
    pub algorithms: Arc<Budget>,
    /// Long queries take turns on half of the processors, a step at a time; that also bounds what they ask of other members.
    pub(crate) steps: Semaphore,
    /// The number of permits of `steps`.
    pub(crate) parallel_steps: usize,
    /// The number of explicit transactions that are open.
    pub transactions: Arc<Budget>,
    /// The number of files and URLs that statements are reading.
    pub(crate) files: Arc<Budget>,
    /// The most memory that one request may take. It is above the capacity of `requests`, where such a request runs alone.
    max_request_bytes: usize,
}

impl Admission {
    /// Shares out the memory that the caches leave. Two fifths of it stay for replication, memtables and connections.
    pub fn new(memory_bytes: usize, algorithm_bytes: usize, processors: usize, request_timeout: Duration) -> Self {
        // A request that has queued has most of its time left to run.
        let max_wait = (request_timeout / 3).min(Duration::from_secs(10));
        let budget = |name, capacity, max_queued, refusal| {
            Budget::new(Terms {
                name,
                refusal,
                capacity,
                max_queued,
                max_wait,
                has_database_limits: name == "long_queries",
            })
        };
        Admission {
            buffers: budget(
                "buffers",
                memory_bytes / 10,
                MAX_QUEUED,
                "large messages: send fewer at once, read the pending results, or raise memory_mib",
            ),
            requests: budget(
                "requests",
                memory_bytes / 6,
                MAX_QUEUED,
                "large requests: send fewer at once or smaller ones, or raise memory_mib",
            ),
            long_queries: budget(
                "long_queries",
                memory_bytes / 3,
                MAX_QUEUED,
                "long queries: run fewer at once, give them limits, read their results, or raise memory_mib",
            ),
            short_queries: budget(
                "short_queries",
                processors * SHORT_QUERIES_PER_PROCESSOR,
                MAX_QUEUED_SHORT,
                "queries: run fewer at once, or spread them over the members",
            ),
            algorithms: budget(
                "algorithms",
                algorithm_bytes,
                0,
                "graph algorithms: drop projections, or raise algorithms.memory_mib",
            ),
            steps: Semaphore::new(processors.div_ceil(2)),
            parallel_steps: processors.div_ceil(2),
            transactions: budget(
                "transactions",
                MAX_OPEN_TRANSACTIONS,
                0,
                "open transactions: commit or roll back some, or connect to another member",
            ),
            files: budget("files", MAX_OPEN_FILES, 0, "open files: try again later"),
            max_request_bytes: memory_bytes / 8 * 3,
        }
    }

    /// Refuses a request whose decoded form would be too large for this member.
    pub fn check_footprint(&self, bytes: usize) -> Result<(), TooLarge> {
        if bytes <= self.max_request_bytes {
            return Ok(());
        }
        Err(TooLarge {
            needed_mib: bytes.div_ceil(1 << 20),
            max_mib: self.max_request_bytes >> 20,
        })
    }

    pub fn budgets(&self) -> [&Budget; 5] {
        [
            &self.buffers,
            &self.requests,
            &self.long_queries,
            &self.short_queries,
            &self.algorithms,
        ]
    }
}

impl Budget {
    /// Returns a budget of places, for which nothing queues.
    pub fn of_places(name: &'static str, capacity: usize) -> Arc<Self> {
        Budget::new(Terms {
            name,
            refusal: name,
            capacity,
            max_queued: 0,
            max_wait: Duration::ZERO,
            has_database_limits: false,
        })
    }

    /// As [`Budget::take`], for work that is to run [`on_own_thread`].
    pub async fn take_with_thread(self: &Arc<Self>, client: Client, amount: usize) -> Result<Grant, Busy> {
        self.take(client, self.amount_with_thread(amount)).await
    }

    /// Returns what work on a thread takes if it needs an amount.
    pub fn amount_with_thread(&self, amount: usize) -> usize {
        // The largest work leaves a quarter to others, or a single paused statement would keep it waiting.
        amount.clamp(self.share_of_a_thread(), self.terms.capacity / 4 * 3)
    }

    /// Returns the least amount that work on a thread takes.
    pub fn share_of_a_thread(&self) -> usize {
        self.terms.capacity / MAX_THREADS
    }
}

/// Polls work on a thread of the blocking pool, where it holds up no task. It is dropped when this future is.
pub async fn on_own_thread<T: Send + 'static>(work: impl Future<Output = T> + Send + 'static) -> T {
    let (_caller, caller_is_gone) = oneshot::channel::<()>();
    let work = Box::pin(async {
        tokio::select! {
            biased;
            _ = caller_is_gone => None,
            done = work => Some(done),
        }
    });
    match tokio::task::spawn_blocking(|| Handle::current().block_on(work)).await {
        Ok(Some(done)) => done,
        Err(error) if error.is_panic() => std::panic::resume_unwind(error.into_panic()),
        // The runtime shuts down, and drops the caller.
        Ok(None) | Err(_) => std::future::pending().await,
    }
}

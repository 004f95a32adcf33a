//! Sequences for new entities: leased from the meta group in large blocks, given out here without a round trip.
//!
//! Callers that wait at the same time share one lease. Ids are shown in a short form up to sequence 2^38
//! ([`kotoba_graph::short_id`]), so blocks that are leased and never used cost something.

use std::ops::Range;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use futures::FutureExt;
use futures::future::{BoxFuture, Shared, WeakShared};
use kotoba_graph::short_id::USABLE_SEQUENCES;
use kotoba_state::meta::{Answer, Command};

use crate::catalogue::client::{MetaClient, MetaError};

/// Sequences leased at a time. What is left at a crash is never used, which the 51 bits bear.
const LEASE: u64 = 1 << 20;
const LEASE_TIMEOUT: Duration = Duration::from_secs(10);

/// No sequences could be leased.
#[derive(Clone, Debug, thiserror::Error)]
pub enum SequenceError {
    #[error(transparent)]
    Meta(#[from] MetaError),
    #[error("the meta group gave no sequences: {0}")]
    Refused(String),
}

type Block = Result<Range<u64>, SequenceError>;
/// Ends when its block is in stock.
type Lease = BoxFuture<'static, Result<(), SequenceError>>;

/// This member's block of sequences.
pub struct Sequences {
    lease: Box<dyn Fn(u64) -> BoxFuture<'static, Block> + Send + Sync>,
    stock: Arc<Mutex<Stock>>,
}

#[derive(Default)]
struct Stock {
    left: Range<u64>,
    /// The lease that callers wait for; gone with the last of them.
    under_way: Option<WeakShared<Lease>>,
}

impl Sequences {
    pub fn new(meta: MetaClient) -> Self {
        Sequences::leased_by(move |count| lease(meta.clone(), count).boxed())
    }

    fn leased_by(lease: impl Fn(u64) -> BoxFuture<'static, Block> + Send + Sync + 'static) -> Self {
        Sequences {
            lease: Box::new(lease),
            stock: Arc::default(),
        }
    }

    /// Takes `count` sequences that no member has had.
    pub async fn take(&self, count: u64) -> Result<Range<u64>, SequenceError> {
        loop {
            let lease = {
                let mut stock = lock(&self.stock);
                if let Some(taken) = take_from(&mut stock.left, count) {
                    return Ok(taken);
                }
                self.lease_under_way(&mut stock, count)
            };
            lease.await?;
        }
    }

    /// Does the same as [`Sequences::take`], but discards a block that was leased before the counter had reached `least`.
    pub async fn take_from(&self, least: u64, count: u64) -> Result<Range<u64>, SequenceError> {
        loop {
            let taken = self.take(count).await?;
            if taken.is_empty() || taken.start >= least {
                return Ok(taken);
            }
            let left = &mut lock(&self.stock).left;
            left.start = left.start.max(least).min(left.end);
        }
    }

    /// The lease that others wait for already, or a new one.
    fn lease_under_way(&self, stock: &mut Stock, count: u64) -> Shared<Lease> {
        if let Some(lease) = stock.under_way.as_ref().and_then(WeakShared::upgrade) {
            return lease;
        }
        let block = (self.lease)(LEASE.max(count));
        let stock_of_all = self.stock.clone();
        let lease = async move {
            let block = block.await;
            let mut stock = lock(&stock_of_all);
            stock.under_way = None;
            stock.left = block?;
            Ok(())
        };
        let lease = lease.boxed().shared();
        stock.under_way = lease.downgrade();
        lease
    }
}

async fn lease(meta: MetaClient, count: u64) -> Block {
    let (answer, _) = meta.commit(&Command::LeaseSequences { count }, LEASE_TIMEOUT).await?;
    match answer {
        Answer::Sequences { from, to } if to <= USABLE_SEQUENCES && to - from >= count => Ok(from..to),
        other => Err(SequenceError::Refused(format!("{other:?}"))),
    }
}

fn lock(stock: &Mutex<Stock>) -> MutexGuard<'_, Stock> {
    stock.lock().unwrap_or_else(PoisonError::into_inner)
}

fn take_from(left: &mut Range<u64>, count: u64) -> Option<Range<u64>> {
    (left.end - left.start >= count).then(|| {
        let taken = left.start..left.start + count;
        left.start = taken.end;
        taken
    })
}

#[cfg(test)]
mod tests {
    use std::sync::atomic::{AtomicU64, Ordering};

    use futures::future::{join_all, select_ok};

    use super::*;

    const ANSWERS_WITHIN: Duration = Duration::from_secs(1);

    /// Sequences of a meta group that answers after a moment, and the blocks that it has given.
    fn sequences() -> (Sequences, Arc<AtomicU64>) {
        let blocks = Arc::new(AtomicU64::new(0));
        let given = blocks.clone();
        let sequences = Sequences::leased_by(move |count| {
            let given = given.clone();
            async move {
                tokio::time::sleep(ANSWERS_WITHIN).await;
                let from = given.fetch_add(1, Ordering::Relaxed) * LEASE;
                Ok(from..from + count)
            }
            .boxed()
        });
        (sequences, blocks)
    }

    #[test]
    fn what_is_taken_is_never_given_again() {
        let mut left = 10..20;
        assert_eq!(take_from(&mut left, 4), Some(10..14));
        assert_eq!(take_from(&mut left, 6), Some(14..20));
        assert_eq!(take_from(&mut left, 1), None);
    }

    #[tokio::test(start_paused = true)]
    async fn callers_that_wait_together_share_one_lease() {
        let (sequences, blocks) = sequences();
        let taken = join_all((0..100).map(|_| sequences.take(3))).await;
        let mut firsts: Vec<_> = taken.into_iter().map(|range| range.unwrap().start).collect();
        firsts.sort_unstable();
        assert_eq!(firsts, (0..300).step_by(3).collect::<Vec<_>>());
        assert_eq!(blocks.load(Ordering::Relaxed), 1);
    }

    #[tokio::test(start_paused = true)]
    async fn a_block_that_is_used_up_is_followed_by_one_more() {
        let (sequences, blocks) = sequences();
        assert_eq!(sequences.take(LEASE - 1).await.unwrap(), 0..LEASE - 1);
        let taken = join_all((0..10).map(|_| sequences.take(2))).await;
        assert!(taken.into_iter().all(|range| range.unwrap().start >= LEASE));
        assert_eq!(blocks.load(Ordering::Relaxed), 2);
    }

    #[tokio::test(start_paused = true)]
    async fn a_caller_that_leaves_takes_no_lease_from_the_others() {
        let (sequences, blocks) = sequences();
        let mut leaving = Box::pin(sequences.take(1));
        let mut staying = Box::pin(sequences.take(1));
        assert!(futures::poll!(&mut leaving).is_pending() && futures::poll!(&mut staying).is_pending());
        drop(leaving);
        staying.await.unwrap();
        assert_eq!(blocks.load(Ordering::Relaxed), 1);
    }

    #[tokio::test(start_paused = true)]
    async fn all_that_wait_hear_of_a_failure_and_the_next_caller_tries_anew() {
        let tries = Arc::new(AtomicU64::new(0));
        let tried = tries.clone();
        let sequences = Sequences::leased_by(move |_| {
            tried.fetch_add(1, Ordering::Relaxed);
            async {
                tokio::time::sleep(ANSWERS_WITHIN).await;
                Err(SequenceError::Refused("none".to_owned()))
            }
            .boxed()
        });
        assert!(select_ok((0..10).map(|_| Box::pin(sequences.take(1)))).await.is_err());
        assert_eq!(tries.load(Ordering::Relaxed), 1);
        assert!(sequences.take(1).await.is_err());
        assert_eq!(tries.load(Ordering::Relaxed), 2);
    }
}

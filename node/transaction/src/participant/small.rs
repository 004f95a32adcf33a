//! Where a read of the store runs: a small one where it comes, for two changes of the thread cost more than it does.
//!
//! Where pages come from a disk that is slow, a small read would hold up all else that its thread has to do. So one that waited
//! long for it sends those of the next moments to the blocking pool.

use std::fmt::Debug;
use std::time::Duration;

use kotoba_graph::read::Read;
use kotoba_state::kv::Span;
use tokio::time::Instant;

use super::{PartitionLeader, blocking};
use crate::cooldown::Cooldown;
use crate::disk_reads::has_read_disk;
use crate::message::Failure;

/// Longer than anything takes that is in memory.
const SLOW: Duration = Duration::from_millis(1);
/// How long nothing is tried where it comes after something was slow.
const COOLDOWN: Duration = Duration::from_millis(100);
/// Most keys of a small read.
pub const SMALL_KEYS: usize = 64;
/// What a range counts for: most are of the edges of one node, and most nodes have few.
pub const KEYS_OF_A_RANGE: usize = 4;

/// How much a request reads.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Size {
    /// A few keys, or the edges of a few nodes.
    Small,
    Large,
}

/// What a read counts for.
fn keys_of(read: &Read) -> usize {
    match read {
        // Neighbours are mostly cached; after a miss the reader counts them as a range.
        Read::Get { .. } | Read::Ends { .. } => 1,
        Read::Scan { .. } | Read::ScanBack { .. } => KEYS_OF_A_RANGE,
        Read::Within { scan, .. } => keys_of(scan),
        Read::ScanSlots(_) | Read::Count(_) | Read::IncidentNodes { .. } | Read::Search { .. } => SMALL_KEYS + 1,
    }
}

impl Size {
    pub fn of(reads: &[Read]) -> Self {
        Size::of_keys(reads.iter().map(keys_of).sum())
    }

    /// Of single keys and spans that are looked at together.
    pub fn of_spans<'s>(keys: usize, spans: impl IntoIterator<Item = &'s Span>) -> Self {
        let inside = |span: &Span| match span {
            Span::Key(_) => 1,
            Span::Range { .. } => KEYS_OF_A_RANGE,
            Span::Slots { .. } => SMALL_KEYS + 1,
        };
        Size::of_keys(keys + spans.into_iter().map(inside).sum::<usize>())
    }

    pub(super) fn of_keys(keys: usize) -> Self {
        match keys <= SMALL_KEYS {
            true => Size::Small,
            false => Size::Large,
        }
    }
}

impl PartitionLeader {
    /// As [`PartitionLeader::look_at`], for a client's read. Large ones take turns; the checks of a commit do not wait for them.
    pub(crate) async fn read_in_turn<T: Send + 'static, E: Debug + Send + 'static>(
        &self,
        size: Size,
        read: impl FnOnce() -> Result<T, E> + Send + 'static,
    ) -> Result<T, Failure> {
        let turn = match size {
            Size::Small => None,
            Size::Large => self.settings.large_reads.clone().acquire_owned().await.ok(),
        };
        self.look_at(size, move || {
            let _turn = turn;
            read()
        })
        .await
    }

    /// Looks at a view: where it comes, or on the blocking pool.
    pub(super) async fn look_at<T: Send + 'static, E: Debug + Send + 'static>(
        &self,
        size: Size,
        look: impl FnOnce() -> Result<T, E> + Send + 'static,
    ) -> Result<T, Failure> {
        let seen = match size {
            Size::Small => self.small_reads.run(look).await,
            Size::Large => blocking(look).await,
        };
        if let Err(Failure::Broken(_)) = &seen {
            self.partitions.report_damage(self.partition, None);
        }
        seen
    }
}

/// Runs the small reads of one partition.
#[derive(Default)]
pub struct SmallReads(Cooldown);

impl SmallReads {
    async fn run<T: Send + 'static, E: Debug + Send + 'static>(
        &self,
        read: impl FnOnce() -> Result<T, E> + Send + 'static,
    ) -> Result<T, Failure> {
        let begin = Instant::now();
        if self.0.at(begin) {
            return blocking(read).await;
        }
        let done = read();
        self.note(begin, begin.elapsed(), has_read_disk);
        done.map_err(|error| Failure::Broken(format!("{error:?}")))
    }

    fn note(&self, begin: Instant, took: Duration, has_read_disk: impl FnOnce() -> bool) {
        if took > SLOW && has_read_disk() {
            self.0.until(begin + took + COOLDOWN);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn after_a_slow_read_of_the_disk_none_is_done_where_it_comes_for_a_moment() {
        let reads = SmallReads::default();
        let begin = Instant::now();
        reads.note(begin, SLOW, || true);
        reads.note(begin, SLOW * 2, || false);
        assert!(!reads.0.at(begin));
        reads.note(begin, SLOW * 2, || true);
        assert!(reads.0.at(begin + SLOW * 2));
        assert!(!reads.0.at(begin + SLOW * 2 + COOLDOWN));
    }

    #[test]
    fn a_few_keys_and_ranges_are_small_and_whole_slots_are_not() {
        let get = || Read::Get { key: vec![1] };
        let scan = || Read::Scan {
            from: vec![1],
            to: vec![2],
            limit: Some(1),
            keys_only: true,
        };
        let times = |read: &dyn Fn() -> Read, count: usize| (0..count).map(|_| read()).collect::<Vec<_>>();
        assert_eq!(Size::of(&times(&get, SMALL_KEYS)), Size::Small);
        assert_eq!(Size::of(&times(&get, SMALL_KEYS + 1)), Size::Large);
        let ranges = SMALL_KEYS / KEYS_OF_A_RANGE;
        assert_eq!(Size::of(&times(&scan, ranges)), Size::Small);
        assert_eq!(Size::of(&times(&scan, ranges + 1)), Size::Large);
    }
}

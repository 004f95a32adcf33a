//! Keeps several reads of the disk in flight for one statement.
//!
//! A state file is read through a tree, so the place of a key is known only once the pages above it are in memory. Several
//! threads therefore seek the keys that the statement will read next. Their results are dropped, and the pages stay cached.

use std::sync::atomic::AtomicUsize;
use std::sync::atomic::Ordering::Relaxed;
use std::thread;
use std::time::Duration;

use kotoba_graph::key;
use kotoba_state::ids::Timestamp;
use kotoba_state::kv::{Known, ScanLimits, scan_at};
use tokio::time::Instant;

use crate::view::CompleteView;

/// Fewer keys are not worth starting threads.
pub const MIN_KEYS: usize = 8;
/// At most so many keys are sought one after the other, to find out whether their pages are in memory.
const PROBES: usize = 3;
/// A local disk answers the probes sooner, and gains less from the threads than they cost.
const SLOW_PROBES: Duration = Duration::from_micros(500);
const THREADS_OF_A_STATEMENT: usize = 8;
/// All statements of a process together start at most so many threads.
const MAX_THREADS: usize = 64;
/// No seek begins after this time, so that the statement can pause.
const MAX_DURATION: Duration = Duration::from_millis(20);

static THREADS: AtomicUsize = AtomicUsize::new(0);

/// Brings the first key with each of these prefixes into memory. Returns whether that has needed the disk.
///
/// The prefixes should ascend, because neighbours share their pages.
pub fn read_ahead(prefixes: &[(&CompleteView, &[u8])]) -> bool {
    let seek = |position: usize| {
        let (view, prefix) = prefixes[position];
        let limits = ScanLimits {
            pairs: 1,
            bytes: usize::MAX,
        };
        if let Some(view) = view.for_prefix(prefix) {
            // The statement's own read reports any error.
            let _ = scan_at(
                view,
                prefix,
                &key::end_of(prefix),
                Timestamp(u64::MAX),
                limits,
                true,
                &Known::new(),
            );
        }
    };
    seek_together(prefixes.len(), seek, crate::disk_reads::has_read_disk)
}

fn seek_together(keys: usize, seek: impl Fn(usize) + Sync, has_read_disk: impl Fn() -> bool) -> bool {
    if keys < MIN_KEYS {
        return false;
    }
    let began = Instant::now();
    for probe in (0..PROBES).take_while(|_| began.elapsed() < SLOW_PROBES) {
        seek(probe * keys / PROBES);
    }
    if began.elapsed() < SLOW_PROBES || !has_read_disk() {
        return false;
    }
    let length = keys.div_ceil(THREADS_OF_A_STATEMENT);
    let seek_from = |first: usize| {
        let positions = first..keys.min(first + length);
        positions.take_while(|_| began.elapsed() < MAX_DURATION).for_each(&seek);
    };
    thread::scope(|scope| {
        for first in (length..keys).step_by(length) {
            if THREADS.fetch_add(1, Relaxed) >= MAX_THREADS {
                THREADS.fetch_sub(1, Relaxed);
                break;
            }
            let work = move || {
                seek_from(first);
                THREADS.fetch_sub(1, Relaxed);
            };
            if thread::Builder::new()
                .name("read-ahead".to_owned())
                .spawn_scoped(scope, work)
                .is_err()
            {
                THREADS.fetch_sub(1, Relaxed);
            }
        }
        seek_from(0);
    });
    true
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;
    use std::sync::Mutex;

    use super::*;

    /// Returns whether the disk was needed, and the number of threads that have sought a key.
    fn threads_for(keys: usize, is_on_disk: bool) -> (bool, usize) {
        let threads = Mutex::new(BTreeSet::new());
        let seek = |_| {
            let began = Instant::now();
            threads.lock().unwrap().insert(format!("{:?}", thread::current().id()));
            while began.elapsed() < SLOW_PROBES {
                std::hint::spin_loop();
            }
        };
        (
            seek_together(keys, seek, || is_on_disk),
            threads.into_inner().unwrap().len(),
        )
    }

    #[test]
    fn only_many_keys_on_the_disk_get_threads() {
        assert_eq!(threads_for(MIN_KEYS - 1, true), (false, 0));
        assert_eq!(threads_for(64, false), (false, 1));
        // On a busy machine, the time for seeking can be over before another thread has started.
        assert!((0..100).any(|_| threads_for(16, true) == (true, THREADS_OF_A_STATEMENT)));
    }
}

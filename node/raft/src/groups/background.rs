//! What runs beside the groups of a member: checkpoints, one at a time, logs that are shortened, and hints of links that came up.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use kotoba_state::ids::{MemberId, ReplicaId};
use openraft::async_runtime::watch::WatchReceiver;
use tokio::sync::mpsc;
use tokio::time::{Instant, MissedTickBehavior};

use super::compaction::LogCompactor;
use crate::disk_space::DiskSpace;
use crate::settings::Settings;
use crate::store::{CheckpointPolicy, SLOWDOWN_BYTES, StateError};
use crate::transport::{LocalReplica, Registry};

/// How often states are looked at, at most: a look costs a few atomics per replica.
const SHORTEST_LOOK: Duration = Duration::from_millis(20);
/// How often it is looked for states to rewrite.
const REWRITE_LOOK: Duration = Duration::from_secs(1);
/// A conversion that has failed is tried again after this pause, or after so many times its own duration if that is longer.
const CONVERSION_PAUSE: Duration = Duration::from_secs(30);
const CONVERSION_PAUSE_FACTOR: u32 = 10;
/// A member with more than this in all its memtables is busy.
const BUSY_DIRTY_BYTES: usize = 8 << 20;
/// Looks within the age at which a state is due, at least.
const LOOKS_PER_AGE: u32 = 4;
/// The most looks within that age while no state has changes.
const IDLE_LOOKS_PER_AGE: usize = 16;

/// Makes each state durable when it is due. One at a time: the disk has one head, and the memory of one commit is enough.
/// States that have waited for half their time go early, so that the checkpoints of all partitions do not fall together and
/// delay the log's fsyncs.
pub async fn checkpoint(registry: Arc<Registry>, settings: Settings, disk_space: Arc<dyn DiskSpace>) {
    let mut compactor = LogCompactor::default();
    let mut compact_at = Instant::now();
    let mut replicas = Vec::new();
    loop {
        let is_dirty = |replica: &LocalReplica| replica.state.dirty_bytes() > 0;
        let looks = match replicas.iter().any(is_dirty) {
            true => replicas.len(),
            false => replicas.len().min(IDLE_LOOKS_PER_AGE),
        };
        tokio::time::sleep(until_next_look(settings.checkpoint_age, looks)).await;
        replicas = registry.all();
        let policy = CheckpointPolicy {
            dirty_bytes: settings.checkpoint_dirty_bytes,
            age: settings.checkpoint_age,
            replicas: replicas.len(),
        };
        if Instant::now() >= compact_at {
            compactor.compact(&replicas, &settings, &disk_space).await;
            compact_at = Instant::now() + policy.age / LOOKS_PER_AGE;
        }
        // A checkpoint may take seconds, so the next state is chosen anew after each.
        for written in 0..replicas.len() {
            let running = replicas.iter().filter(|replica| replica.state.failure().is_none());
            let dirty = running.filter_map(|replica| {
                Some(Dirty {
                    state: replica,
                    bytes: replica.state.relative_dirty_bytes(),
                    waited: replica.state.waited(policy)?,
                })
            });
            let Some(replica) = next_to_write(dirty, written == 0) else {
                break;
            };
            if !write(replica, &disk_space).await {
                // It does not go on by itself.
                registry.damaged.note(replica.key.group, None);
            }
        }
    }
}

/// As many looks within the age at which a state is due as there are states.
fn until_next_look(age: Duration, replicas: usize) -> Duration {
    let looks = u32::try_from(replicas).unwrap_or(u32::MAX).max(LOOKS_PER_AGE);
    (age / looks).max(SHORTEST_LOOK)
}

/// A state with changes that are not in its file.
struct Dirty<T> {
    state: T,
    bytes: usize,
    /// The part of its time that is over.
    waited: f64,
}

/// The fullest of the states whose writers are delayed; else the one that is due longest, or, to go early, half due.
fn next_to_write<T>(dirty: impl Iterator<Item = Dirty<T>>, may_go_early: bool) -> Option<T> {
    let least = if may_go_early { 0.5 } else { 1.0 };
    let excess = |dirty: &Dirty<T>| dirty.bytes.saturating_sub(SLOWDOWN_BYTES);
    dirty
        .filter(|dirty| dirty.waited >= least || excess(dirty) > 0)
        .max_by(|one, other| {
            excess(one)
                .cmp(&excess(other))
                .then(one.waited.total_cmp(&other.waited))
        })
        .map(|dirty| dirty.state)
}

/// Makes a state durable; whether it could be.
pub(super) async fn write(replica: &LocalReplica, disk_space: &Arc<dyn DiskSpace>) -> bool {
    let (state, disk_space) = (replica.state.clone(), disk_space.clone());
    let checkpoint = tokio::task::spawn_blocking(move || {
        disk_space.before_write(state.dirty_bytes());
        state.checkpoint()
    });
    let is_written = matches!(checkpoint.await, Ok(Ok(())));
    if !is_written {
        // The state said why, and applies nothing any more: a replica like that must not lead.
        let _ = replica.raft.shutdown().await;
    }
    is_written
}

/// Rewrites states that are mostly empty or have an older format, one at a time. A look costs a few atomics.
pub async fn rewrite(registry: Arc<Registry>, disk_space: Arc<dyn DiskSpace>) {
    let mut look = tokio::time::interval(REWRITE_LOOK);
    look.set_missed_tick_behavior(MissedTickBehavior::Delay);
    let mut postponed_conversions = BTreeMap::new();
    loop {
        look.tick().await;
        postponed_conversions.retain(|_, until| Instant::now() < *until);
        let replicas = registry.all();
        let is_busy = || {
            replicas
                .iter()
                .map(|replica| replica.state.dirty_bytes())
                .sum::<usize>()
                > BUSY_DIRTY_BYTES
        };
        let mut was_busy = is_busy();
        for replica in &replicas {
            let converts = replica.state.is_outdated() && !postponed_conversions.contains_key(&replica.key);
            if !converts && !replica.state.is_wasteful(was_busy) {
                continue;
            }
            let (state, disk_space, began) = (replica.state.clone(), disk_space.clone(), Instant::now());
            let rewrite = tokio::task::spawn_blocking(move || match disk_space.has_to_spare(state.rewritten_bytes()) {
                true => state.rewrite(),
                false => Ok(false),
            });
            let outcome = rewrite.await;
            if converts && replica.state.is_outdated() {
                let pause = CONVERSION_PAUSE.max(began.elapsed() * CONVERSION_PAUSE_FACTOR);
                postponed_conversions.insert(replica.key, Instant::now() + pause);
            }
            match outcome {
                Ok(Ok(true)) if converts => {
                    tracing::info!(replica = %replica.key, bytes = replica.state.file_bytes(), "a state file was converted to blocks");
                }
                Ok(Ok(true)) => {
                    tracing::debug!(replica = %replica.key, bytes = replica.state.file_bytes(), "a state file was rewritten");
                }
                Ok(Ok(false)) if converts => tracing::info!(
                    replica = %replica.key,
                    needed_bytes = replica.state.rewritten_bytes(),
                    "a state file is converted later, because the disk lacks room or writes arrive too fast"
                ),
                Ok(Ok(false)) => {}
                Ok(Err(error)) if replica.state.failure().is_none() => {
                    if matches!(error, StateError::DamagedCopy { .. } | StateError::Rewrite { .. }) {
                        registry.damaged.note(replica.key.group, None);
                    }
                    let cause = std::error::Error::source(&error);
                    tracing::warn!(replica = %replica.key, %error, ?cause, "a state file stays as it is");
                }
                Ok(Err(_)) | Err(_) => {
                    // As after a checkpoint that failed.
                    let _ = replica.raft.shutdown().await;
                }
            }
            was_busy = is_busy();
        }
    }
}

/// Ends the pauses of all leaders here towards a member whose link came up.
pub async fn reset_backoff(registry: Arc<Registry>, mut links: mpsc::Receiver<MemberId>) {
    while let Some(member) = links.recv().await {
        for replica in registry.all() {
            let there = replicas_on(&replica, member);
            if replica.raft.is_leader() && !there.is_empty() {
                // A replica that stops needs no hint.
                let _ = replica.raft.trigger().reset_backoff(there).await;
            }
        }
    }
}

fn replicas_on(replica: &LocalReplica, member: MemberId) -> Vec<ReplicaId> {
    let metrics = replica.raft.server_metrics().borrow_watched().clone();
    let nodes = metrics.membership_config.nodes();
    nodes
        .filter(|(_, there)| **there == member)
        .map(|(replica, _)| *replica)
        .collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    const AGE: Duration = Duration::from_secs(5);

    /// Of states with so many MiB, and so much of their time over.
    fn next(states: impl IntoIterator<Item = (usize, f64)>, may_go_early: bool) -> Option<usize> {
        let dirty = states.into_iter().enumerate().map(|(state, (mib, waited))| Dirty {
            state,
            bytes: mib << 20,
            waited,
        });
        next_to_write(dirty, may_go_early)
    }

    /// When each state is written, if all are written to from the beginning on, and a checkpoint takes no time.
    fn turns(states: usize, looks: usize) -> Vec<Vec<Duration>> {
        let mut clean_since = vec![Duration::ZERO; states];
        let mut turns = vec![Vec::new(); states];
        let mut now = Duration::ZERO;
        for _ in 0..looks {
            now += until_next_look(AGE, states);
            for written in 0..states {
                let waited = clean_since
                    .iter()
                    .map(|since| (0, (now - *since).div_duration_f64(AGE)));
                let Some(state) = next(waited, written == 0) else { break };
                clean_since[state] = now;
                turns[state].push(now);
            }
        }
        turns
    }

    #[test]
    fn states_that_were_all_written_to_at_once_come_to_have_their_turn_one_after_the_other() {
        for states in [1, 3, 16, 64] {
            let looks = 10 * states.max(LOOKS_PER_AGE as usize);
            let turns = turns(states, looks);
            let mut all: Vec<Duration> = turns.iter().flatten().copied().filter(|at| *at > 2 * AGE).collect();
            all.sort();
            assert!(
                all.windows(2).all(|pair| pair[0] < pair[1]),
                "{states} states at once: {all:?}"
            );
            for of_one in turns {
                let gaps = of_one.windows(2).map(|pair| pair[1] - pair[0]);
                assert!(
                    of_one.len() > 8 && gaps.clone().all(|gap| gap <= AGE && gap >= AGE / 2),
                    "{of_one:?}"
                );
            }
        }
    }

    #[test]
    fn no_state_is_written_before_half_its_time_and_the_one_that_is_due_longest_first() {
        assert_eq!(next([(1, 0.2), (2, 0.4)], true), None);
        assert_eq!(next([(2, 0.6), (1, 0.8)], true), Some(1));
        assert_eq!(next([(2, 0.6), (1, 0.8)], false), None);
        assert_eq!(next([(9, 1.0), (1, 0.8), (1, 1.2)], false), Some(2));
    }

    #[test]
    fn a_state_whose_writers_are_delayed_is_written_before_all_others() {
        assert_eq!(next([(13, 1.0), (20, 1.0), (1, 9.0)], false), Some(1));
    }
}

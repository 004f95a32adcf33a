//! What must hold inside the members at every moment. Clients would notice a violation only after a rare chain of further faults.

use std::collections::BTreeMap;
use std::sync::Mutex;
use std::time::Duration;

use kotoba_harness::host::Host;
use kotoba_raft::Group;
use kotoba_simulator::elapsed;
use kotoba_state::ids::{GroupId, ReplicaId, Timestamp};
use kotoba_state::kv::{closed_ts, digest, has_intents, record_floor, version_floor};

const CHECK_EVERY: Duration = Duration::from_millis(100);

/// The leader that has committed the entries of each term of each group, and the time at which it was first seen.
static LEADERS: Mutex<BTreeMap<(GroupId, u64), (ReplicaId, Duration)>> = Mutex::new(BTreeMap::new());
/// The state of each partition after each entry, as far as any replica was seen in it.
static STATES: Mutex<BTreeMap<(GroupId, u64), State>> = Mutex::new(BTreeMap::new());

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct State {
    digest: [u8; 32],
    has_intents: bool,
    /// The closed timestamp, the record floor and the version floor.
    floors: [Timestamp; 3],
}

/// How far a replica has come in one process.
#[derive(Clone, Copy, Debug, Default)]
struct Progress {
    term: u64,
    applied: u64,
}

/// Starts a task that ends with the member.
pub fn watch(host: &Host) {
    let process = host.process.clone();
    host.spawn(async move {
        let mut replicas = BTreeMap::new();
        loop {
            tokio::time::sleep(CHECK_EVERY).await;
            for group in process.started().iter().flat_map(|member| member.groups.list()) {
                check_replica(&group, replicas.entry((group.id(), group.replica())).or_default());
            }
        }
    });
}

/// Returns the time at which the newest leader of any partition was first seen.
pub fn last_election() -> Duration {
    let leaders = LEADERS.lock().unwrap();
    let of_partitions = leaders.iter().filter(|((group, _), _)| *group != GroupId::Meta);
    of_partitions.map(|(_, (_, seen))| *seen).max().unwrap_or_default()
}

fn check_replica(group: &Group, before: &mut Progress) {
    let seen = group.observe();
    assert!(
        !group.is_state_ahead_of_log(),
        "a checkpoint is ahead of its log: {seen:?}"
    );
    assert!(
        seen.purged_index <= seen.durable_applied,
        "the log lacks entries that the state file needs: {seen:?}"
    );
    assert!(
        seen.term >= before.term,
        "the term has fallen from {before:?}: {seen:?}"
    );
    assert!(
        seen.applied >= before.applied,
        "the applied index has fallen from {before:?}: {seen:?}"
    );
    // In openraft, a candidate with a higher id can replace a leader within its term, but only before that has committed an entry.
    if let Some((term, leader)) = group.last_applied_leader() {
        let (known, _) = *LEADERS
            .lock()
            .unwrap()
            .entry((seen.group, term))
            .or_insert((leader, elapsed()));
        assert_eq!(
            leader, known,
            "two leaders have committed entries in one term: {seen:?}"
        );
    }
    if seen.group != GroupId::Meta && seen.applied > before.applied {
        check_state(group);
    }
    *before = Progress {
        term: seen.term,
        applied: seen.applied,
    };
}

/// Replicas that have applied the same entries hold the same state, and no entry lowers a floor. This also holds across
/// restarts, so it shows a committed entry that was lost and replaced.
fn check_state(group: &Group) -> Option<()> {
    // A replica that has stopped after a failed sync cannot be read.
    let view = group.view().ok()?;
    let state = State {
        digest: digest(&view).ok()?,
        has_intents: has_intents(&view).ok()?,
        floors: [
            closed_ts(&view).ok()?,
            record_floor(&view).ok()?,
            version_floor(&view).ok()?,
        ],
    };
    let (id, index) = (group.id(), view.applied_index());
    let mut states = STATES.lock().unwrap();
    let known = *states.entry((id, index)).or_insert(state);
    assert_eq!(state, known, "replicas of {id} differ after entry {index}");
    let earlier = states.range((id, 0)..(id, index)).next_back();
    let later = states.range((id, index + 1)..(id, u64::MAX)).next();
    let neighbours = [
        earlier.map(|(_, earlier)| (*earlier, state)),
        later.map(|(_, later)| (state, *later)),
    ];
    for (older, newer) in neighbours.into_iter().flatten() {
        let has_fallen = older.floors.iter().zip(newer.floors).any(|(old, new)| new < *old);
        assert!(
            !has_fallen,
            "a floor of {id} has fallen near entry {index}: {older:?}, {newer:?}"
        );
    }
    Some(())
}

//! Replicas whose states were found damaged when they were copied: from these nothing is taken, and the member reports them to
//! the catalogue.

use std::collections::BTreeMap;
use std::sync::Mutex;
use std::time::Duration;

use kotoba_state::ids::{GroupId, MemberId};
use tokio::sync::Notify;
use tokio::time::Instant;

use crate::lock::lock;

/// For how long a state is not copied again: each attempt reads and sends all of it.
const REFUSED_FOR: Duration = Duration::from_secs(60);

/// Where a replica is; none stands for this member.
type Place = (GroupId, Option<MemberId>);

/// What was found.
#[derive(Default)]
pub struct DamagedStates {
    found: Mutex<BTreeMap<Place, Found>>,
    is_new: Notify,
}

struct Found {
    at: Instant,
    is_told: bool,
}

impl DamagedStates {
    /// Notes that the state of a group on a member is damaged.
    pub fn note(&self, group: GroupId, member: Option<MemberId>) {
        let found = Found {
            at: Instant::now(),
            is_told: false,
        };
        lock(&self.found).insert((group, member), found);
        self.is_new.notify_one();
    }

    /// Whether that was found a moment ago.
    pub fn contains(&self, group: GroupId, member: MemberId) -> bool {
        let found = lock(&self.found);
        found
            .get(&(group, Some(member)))
            .is_some_and(|found| found.at.elapsed() < REFUSED_FOR)
    }

    /// Waits for the next that no caller was told of.
    pub async fn next(&self) -> Place {
        loop {
            if let Some(place) = self.untold() {
                return place;
            }
            self.is_new.notified().await;
        }
    }

    fn untold(&self) -> Option<Place> {
        let mut found = lock(&self.found);
        let (place, found) = found.iter_mut().find(|(_, found)| !found.is_told)?;
        found.is_told = true;
        Some(*place)
    }
}

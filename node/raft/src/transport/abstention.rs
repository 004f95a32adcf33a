//! Keeps the replicas of a member with an older disk from voting until they have caught up.
//!
//! Such a replica has forgotten entries that it acknowledged, so it could help to elect a leader that lacks them. It has also
//! forgotten its votes, so it could help a deposed leader to commit. It therefore follows only leaders that are at least as
//! new as those on which all other voters agree.

use std::collections::BTreeMap;
use std::sync::Mutex;
use std::sync::atomic::{AtomicBool, Ordering};

use kotoba_state::ids::GroupId;

use crate::lock::lock;
use crate::types::{LeaderId, Vote};

#[derive(Default)]
pub struct Abstention {
    is_active: AtomicBool,
    oldest_leaders: Mutex<BTreeMap<GroupId, LeaderId>>,
}

impl Abstention {
    pub fn begin(&self, oldest_leaders: BTreeMap<GroupId, LeaderId>) {
        *lock(&self.oldest_leaders) = oldest_leaders;
        self.is_active.store(true, Ordering::Release);
    }

    pub fn end(&self) {
        self.is_active.store(false, Ordering::Release);
    }

    /// Refuses to give a vote, to ask for one, or to take over a group.
    pub fn check_election(&self) -> Result<(), String> {
        if self.is_active.load(Ordering::Acquire) {
            return Err(
                "this member has an older disk, and takes no part in elections until it has caught up".to_owned(),
            );
        }
        Ok(())
    }

    /// Refuses a leader that may have been deposed with a vote that the disk has lost.
    pub fn check_leader(&self, group: GroupId, vote: Vote) -> Result<(), String> {
        if self.is_active.load(Ordering::Acquire) && Some(&vote.leader_id) < lock(&self.oldest_leaders).get(&group) {
            return Err("the other voters follow a later leader".to_owned());
        }
        Ok(())
    }
}

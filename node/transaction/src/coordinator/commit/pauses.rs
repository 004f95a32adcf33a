//! Lets a commit wait for the pause of a split or a merge before it leaves its first intent.
//!
//! A parent can end only without intents, and overlapping commits would never leave it without any. Safety does not depend on
//! this wait, so a commit continues if the question fails.

use std::collections::BTreeSet;
use std::time::Duration;

use kotoba_state::ids::PartitionId;
use kotoba_state::meta::LEVEL_OF_MERGES;
use tokio::time::timeout;

use crate::coordinator::{Transaction, Writes};
use crate::message::{Reply, Request};
use crate::routing::partition_of_key;

/// A commit that waits longer could find that the outcomes of its time are no longer kept.
const MAX_WAIT_OF_LARGE: Duration = Duration::from_secs(12);
const MAX_WAIT: Duration = Duration::from_secs(3);

impl Transaction<'_> {
    pub(super) async fn await_pauses(&self, writes: &Writes) {
        let partitions = self.coordinator.partitions();
        if partitions.format_level() < LEVEL_OF_MERGES {
            return;
        }
        let is_large = self.may_be_large(writes);
        let asked = self.partitions_to_ask(writes, is_large);
        let wait = async {
            loop {
                let requests = asked.iter().map(|id| (*id, Request::AwaitPause { is_large }));
                let replies = partitions.call_all(requests.collect()).await;
                if !replies.contains(&Ok(Reply::Paused(true))) {
                    return;
                }
            }
        };
        let _ = timeout(if is_large { MAX_WAIT_OF_LARGE } else { MAX_WAIT }, wait).await;
    }

    /// The first parent answers for a whole merge. The parent of a split holds back the Prepares of small commits by itself.
    fn partitions_to_ask(&self, writes: &Writes, is_large: bool) -> BTreeSet<PartitionId> {
        let layout = &self.layout;
        let written = BTreeSet::from_iter(writes.writes.keys().map(|key| partition_of_key(layout, key)));
        let Some(child) = layout.merging_into else {
            return if is_large { written } else { BTreeSet::new() };
        };
        let parents = Vec::from_iter(layout.overlapping(child));
        let leaves_intents = is_large || written.len() > 1;
        let is_concerned = leaves_intents && parents.iter().any(|parent| written.contains(parent));
        parents.into_iter().take(usize::from(is_concerned)).collect()
    }
}

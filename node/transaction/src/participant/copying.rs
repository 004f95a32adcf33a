//! Copies a parent into its children, page by page, and compares the digests after the last page.
//!
//! Every partition has its own fences and markers in its first slot. Each further child of a split therefore gets copies of the
//! fences, and a merge leaves out those of all parents but the first.

use std::time::Duration;

use futures::future::try_join_all;
use kotoba_graph::key::index::{fence, is_fence, marker_range, without_slot};
use kotoba_graph::key::{self, DatabaseId};
use kotoba_state::ids::{PartitionId, Timestamp};
use kotoba_state::kv::{
    self as state, Answer, Command, Copied, Key, Known, LivePair, Received, Reception, SplitPage, StateDigest, slot_key,
};
use kotoba_state::placement::Layout;
use kotoba_state::store::{Read as View, StoreError};
use serde::{Deserialize, Serialize};
use tokio::time::{Instant, sleep};

use super::{PartitionLeader, blocking, failure, wrong_answer};
use crate::message::{Failure, Reply, Request};
use crate::routing::{has_copies, home_slot};

pub(super) const PAGE_BYTES: usize = 1 << 20;
/// Most pages concern one child. The others hear of the position this often, so that a new leader repeats little.
const EMPTY_PAGE_AFTER: Duration = Duration::from_secs(1);

/// How the children compare with their parent after a page.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum Comparison {
    /// The parent has more to send.
    #[default]
    Behind,
    /// The children had everything when the page was read.
    Equal,
    /// The children should have had everything, but their digests differ.
    Different,
}

/// What a parent's leader knows of the children.
pub(super) struct Copier {
    children: Vec<Child>,
    /// Where the next page begins. It is none until the children have been asked.
    position: Option<Key>,
}

struct Child {
    id: PartitionId,
    /// Invariant: the parent has nothing for this child between here and the position of the copier.
    position: Key,
    last_page_at: Instant,
}

/// The part of one parent in a split or a merge.
#[derive(Clone)]
struct Shares {
    layout: Layout,
    /// The first slot of the parent.
    first_slot: u16,
    /// The first slot of each child.
    child_slots: Vec<u16>,
}

/// What lies between two positions of the parent.
struct Pages {
    to: Key,
    /// The items of each child.
    items: Vec<Vec<Copied>>,
    parent: state::Inheritance,
    /// The sum of the digests that the children must answer. It is set if the parent's view has nothing more.
    final_digest: Option<StateDigest>,
}

impl Copier {
    /// All children must have reached the position, if one is given.
    pub fn new(children: &[PartitionId], position: Option<Key>) -> Self {
        let child = |id: &PartitionId| Child {
            id: *id,
            position: position.clone().unwrap_or_default(),
            last_page_at: Instant::now(),
        };
        Copier {
            children: children.iter().map(child).collect(),
            position,
        }
    }

    /// Returns how far the copying has come. All children have reached this position after a comparison other than `Behind`.
    pub fn position(&self) -> Option<&Key> {
        self.position.as_ref()
    }

    /// Sends the next page. It may be cancelled, or called again after a failure.
    pub async fn send_page(&mut self, leader: &PartitionLeader, max_bytes: usize) -> Result<Comparison, Failure> {
        let Some(from) = self.position.clone() else {
            return self.ask_for_positions(leader).await.map(|()| Comparison::Behind);
        };
        let view = leader.group.view().map_err(failure)?;
        let shares = self.shares(leader);
        let start = from.clone();
        let pages = blocking(move || shares.read_pages(view.as_ref(), &start, max_bytes)).await?;
        let mut sending = Vec::new();
        let is_merge = self.children.len() == 1;
        for (child, items) in self.children.iter_mut().zip(pages.items) {
            if !items.is_empty() || pages.final_digest.is_some() || child.last_page_at.elapsed() > EMPTY_PAGE_AFTER {
                let page = SplitPage {
                    from: from.clone().min(child.position.clone()),
                    to: pages.to.clone(),
                    items,
                    parent: pages.parent.clone(),
                };
                sending.push(child.send(leader, page, is_merge));
            }
        }
        let answers = try_join_all(sending).await?;
        if answers.iter().any(|(position, _)| *position < pages.to) {
            self.position = None;
            return Ok(Comparison::Behind);
        }
        let is_at_end = answers.iter().all(|(position, _)| *position == pages.to);
        // An earlier request may have taken the children further.
        let reached = self.children.iter().map(|child| &child.position).min();
        self.position = reached.max(Some(&pages.to)).cloned();
        let mut sum = StateDigest::default();
        answers.into_iter().for_each(|(_, digest)| sum.add_sum(digest));
        Ok(match pages.final_digest.filter(|_| is_at_end) {
            None => Comparison::Behind,
            Some(expected) if expected == sum => Comparison::Equal,
            Some(_) => Comparison::Different,
        })
    }

    /// An empty page changes nothing, and is answered with the position.
    async fn ask_for_positions(&mut self, leader: &PartitionLeader) -> Result<(), Failure> {
        let is_merge = self.children.len() == 1;
        let children = self.children.iter_mut();
        let answers = try_join_all(children.map(|child| child.send(leader, SplitPage::default(), is_merge))).await?;
        self.position = answers.into_iter().map(|(position, _)| position).min();
        Ok(())
    }

    fn shares(&self, leader: &PartitionLeader) -> Shares {
        let layout = leader.partitions.layout();
        Shares {
            first_slot: layout.slots_of(leader.partition).0,
            child_slots: self.children.iter().map(|child| layout.slots_of(child.id).0).collect(),
            layout,
        }
    }
}

impl Child {
    /// Returns the position and the digest of the child after the page.
    async fn send(
        &mut self,
        leader: &PartitionLeader,
        page: SplitPage,
        is_merge: bool,
    ) -> Result<(Key, StateDigest), Failure> {
        let parent = leader.partition;
        let request = if is_merge {
            Request::ReceiveFrom { parent, page }
        } else {
            Request::Receive(page)
        };
        match leader.call_relative(self.id, request).await? {
            Reply::Received(Received {
                reception: Reception::At(position),
                digest,
            }) => {
                self.position.clone_from(&position);
                self.last_page_at = Instant::now();
                Ok((position, StateDigest::from_bytes(digest)))
            }
            // Another leader has ended the parent, and opened the child.
            Reply::Received(_) => Err(Failure::NotLeader { leader: None }),
            other => Err(Failure::Broken(format!("{other:?} is no answer to a page"))),
        }
    }
}

impl Shares {
    fn leaves_out_copies(&self) -> bool {
        self.first_slot != self.child_slots[0]
    }

    fn read_pages(&self, view: &dyn View, from: &[u8], max_bytes: usize) -> Result<Pages, StoreError> {
        let outgoing = state::outgoing(view, from, max_bytes)?;
        let mut items = vec![Vec::new(); self.child_slots.len()];
        for (home, item) in outgoing.items {
            if let Copied::Version { key, commit_ts, bytes } = &item {
                if self.leaves_out_copies() && has_copies(key) {
                    continue;
                }
                let further_children = self.child_slots.iter().zip(&mut items).skip(1);
                for (slot, own) in further_children.filter(|_| is_fence(key)) {
                    own.push(Copied::Version {
                        key: slot_key(*slot, without_slot(key)).into(),
                        commit_ts: *commit_ts,
                        bytes: bytes.clone(),
                    });
                }
            }
            let slot = home_slot(&self.layout, &home);
            items[self.child_slots[1..].partition_point(|first| *first <= slot)].push(item);
        }
        Ok(Pages {
            to: outgoing.to,
            items,
            parent: state::inheritance(view)?,
            final_digest: outgoing.is_last.then(|| self.final_digest(view)).transpose()?,
        })
    }

    fn final_digest(&self, view: &dyn View) -> Result<StateDigest, StoreError> {
        let mut digest = StateDigest::from_bytes(state::digest(view)?);
        let fences = (
            fence(self.first_slot, 0),
            key::successor(&fence(self.first_slot, u64::MAX)),
        );
        if self.leaves_out_copies() {
            for range in marker_ranges(view, self.first_slot)?.into_iter().chain([fences]) {
                visit_live(view, range, |pair| digest.remove_pair(pair))?;
            }
            return Ok(digest);
        }
        visit_live(view, fences, |pair| {
            for slot in &self.child_slots[1..] {
                let key = slot_key(*slot, without_slot(pair.key));
                digest.add_pair(&LivePair { key: &key, ..*pair });
            }
        })?;
        Ok(digest)
    }
}

/// Returns the range of the markers of each database that has keys in a slot. It takes one seek for each database.
fn marker_ranges(view: &dyn View, slot: u16) -> Result<Vec<(Key, Key)>, StoreError> {
    let start_of = |database: DatabaseId| slot_key(slot, &database.prefix());
    let (from, to) = marker_range(slot);
    let mut databases = vec![DatabaseId::DEFAULT];
    while let Some(next) = databases[databases.len() - 1].0.checked_add(1).map(DatabaseId)
        && let Some(key) = state::first_key_in(view, &start_of(next), &start_of(DatabaseId::EMPTY))?
    {
        databases.push(DatabaseId::of(&key).max(next));
    }
    let stored = |database: DatabaseId| (database.stored(from.clone()), database.stored(to.clone()));
    Ok(databases.into_iter().map(stored).collect())
}

/// Visits the newest committed version of each key of a range, unless that is a deletion.
fn visit_live(view: &dyn View, (from, to): (Key, Key), mut visit: impl FnMut(&LivePair)) -> Result<(), StoreError> {
    let mut known = Known::new();
    let mut next = Some(from);
    while let Some(from) = next.take() {
        let page = state::live_at(
            view,
            (&from, &to),
            Timestamp(u64::MAX),
            PAGE_BYTES,
            &known,
            state::take_all,
        )?;
        // An intent would hide the version below it, which is in the digest.
        if !page.blocked.is_empty() {
            let holders = page.blocked.iter().map(|met| met.intent.head.txn);
            known.extend(holders.map(|txn| (txn, state::Settled::RolledBack)));
            next = Some(from);
            continue;
        }
        for pair in LivePair::all_in(&page.pairs) {
            visit(&pair?);
        }
        next = page.resume;
    }
    Ok(())
}

impl PartitionLeader {
    /// Logs a page that a parent has sent.
    pub(super) async fn receive(&self, command: Command) -> Result<Reply, Failure> {
        self.leading_term()?;
        self.admission.admit(self.partition)?;
        sleep(self.group.write_delay()).await;
        let answer = self.propose(&command).await?;
        self.settings.received_pages.inc();
        match answer {
            Answer::Received(received) => Ok(Reply::Received(received)),
            other => Err(wrong_answer(&other)),
        }
    }

    /// Calls a child or another parent.
    pub(super) async fn call_relative(&self, partition: PartitionId, request: Request) -> Result<Reply, Failure> {
        let answer = self.partitions.call(partition, request).await;
        answer.map_err(|error| Failure::Busy(format!("partition {partition}: {error}")))
    }
}

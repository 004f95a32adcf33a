//! The locks of one partition, and the requests that wait for them in the order of their arrival.

#[cfg(test)]
mod tests;

use std::collections::{BTreeMap, BTreeSet};

use kotoba_state::kv::{Key, Span, TxnId};
use rangemap::RangeSet;
use tokio::time::Instant;
use tokio_util::sync::CancellationToken;

use super::{Keeps, LEASE, LockHolder, LockRequest, LockSet, Renewal};

/// Every request and every commit is compared with each owner.
const MAX_OWNERS: usize = 4_096;
/// This bounds the memory of the table to some tens of megabytes.
const MAX_RANGES: usize = 262_144;
/// A longer cycle is not detected, and ends by a timeout.
const MAX_CHAIN: usize = 32;

#[derive(Default)]
pub struct LockTable {
    term: u64,
    tickets: u64,
    owners: BTreeMap<TxnId, Owner>,
}

struct Owner {
    held: Ranges,
    /// The request that waits, with its place in the queue.
    wanted: Option<(u64, Ranges)>,
    waits_for: Vec<TxnId>,
    expires: Instant,
    released: CancellationToken,
}

#[derive(Default)]
struct Ranges {
    shared: RangeSet<Key>,
    /// This includes the explicit keys.
    exclusive: RangeSet<Key>,
    explicit: BTreeSet<Key>,
}

/// The state of a request.
pub enum Turn {
    Granted,
    Waits {
        blocker: TxnId,
        chain: Vec<TxnId>,
        /// This is cancelled when the request should be tried again.
        released: CancellationToken,
    },
    /// The request is no longer in the table.
    Dropped,
}

impl LockTable {
    /// Drops the locks of earlier terms, and those whose leases have expired.
    pub fn expire(&mut self, term: u64, now: Instant) {
        if term > self.term {
            self.term = term;
            self.owners.clear();
        }
        self.owners.retain(|_, owner| now < owner.expires);
    }

    /// Queues a request, unless it is queued already. Returns false if the table is full.
    pub fn enqueue(&mut self, request: &LockRequest, now: Instant) -> bool {
        let is_queued = self
            .owners
            .get(&request.owner)
            .is_some_and(|owner| owner.wanted.is_some());
        if !is_queued && self.is_full() {
            return false;
        }
        let owner = self.owners.entry(request.owner).or_insert_with(|| Owner {
            held: Ranges::default(),
            wanted: None,
            waits_for: Vec::new(),
            expires: now,
            released: CancellationToken::new(),
        });
        owner.expires = now + LEASE;
        owner.waits_for.clone_from(&request.waits_for);
        self.tickets += 1;
        owner
            .wanted
            .get_or_insert_with(|| (self.tickets, Ranges::of(&request.locks)));
        true
    }

    fn is_full(&self) -> bool {
        let ranges = |owner: &Owner| owner.held.len() + owner.wanted.as_ref().map_or(0, |(_, wanted)| wanted.len());
        self.owners.len() >= MAX_OWNERS || self.owners.values().map(ranges).sum::<usize>() >= MAX_RANGES
    }

    /// Grants the queued request of an owner if neither a lock nor an earlier request conflicts with it.
    pub fn try_grant(&mut self, id: TxnId) -> Turn {
        if let Some(waits) = self.obstacle(id) {
            return waits;
        }
        let Some(owner) = self.owners.get_mut(&id) else {
            return Turn::Dropped;
        };
        if let Some((_, wanted)) = owner.wanted.take() {
            owner.held.add(wanted);
        }
        owner.waits_for.clear();
        Turn::Granted
    }

    fn obstacle(&self, id: TxnId) -> Option<Turn> {
        let owner = self.owners.get(&id)?;
        let (ticket, wanted) = owner.wanted.as_ref()?;
        let others = || self.owners.iter().filter(|(other, _)| **other != id);
        let holder = others().find(|(_, other)| other.held.conflicts_with(wanted));
        // A request that waits for this owner's locks cannot go first.
        let goes_first = |(place, ranges): &(u64, Ranges)| {
            place < ticket && ranges.conflicts_with(wanted) && !ranges.conflicts_with(&owner.held)
        };
        let earlier = others().filter(|(_, other)| other.wanted.as_ref().is_some_and(goes_first));
        let previous = earlier.max_by_key(|(_, other)| other.wanted.as_ref().map(|(place, _)| *place));
        let (first, blocker) = holder.or(previous)?;
        // Each request is woken by the one before it, so a release does not wake the whole queue.
        let (_, waker) = previous.or(holder)?;
        Some(Turn::Waits {
            blocker: *first,
            chain: blocker.waits_for.iter().copied().take(MAX_CHAIN).collect(),
            released: waker.released.clone(),
        })
    }

    /// Returns the number of explicit locks that the owner still has.
    pub fn renew(&mut self, renewal: Renewal, now: Instant) -> usize {
        if renewal.keeps == Keeps::Nothing {
            self.owners.remove(&renewal.owner);
        }
        let Some(owner) = self.owners.get_mut(&renewal.owner) else {
            return 0;
        };
        owner.expires = now + LEASE;
        owner.waits_for = renewal.waits_for;
        if renewal.keeps == Keeps::Explicit {
            owner.held = Ranges::of(&LockSet {
                explicit: owner.held.explicit.iter().cloned().collect(),
                ..LockSet::default()
            });
            std::mem::take(&mut owner.released).cancel();
        }
        owner.held.explicit.len()
    }

    /// Returns whether a lock of another transaction forbids a commit to write one of these keys.
    pub fn forbids<'k>(&self, writer: Option<LockHolder>, keys: impl Iterator<Item = &'k Key> + Clone) -> bool {
        self.owners.iter().any(|(id, Owner { held, .. })| match writer {
            Some(writer) if writer.owner == *id => false,
            Some(writer) if writer.has_queued => keys.clone().any(|key| held.explicit.contains(key)),
            Some(_) | None => keys
                .clone()
                .any(|key| held.exclusive.contains(key) || held.shared.contains(key)),
        })
    }
}

impl Drop for Owner {
    fn drop(&mut self) {
        self.released.cancel();
    }
}

impl Ranges {
    fn of(locks: &LockSet) -> Self {
        let explicit = Vec::from_iter(locks.explicit.iter().cloned().map(Span::Key));
        Ranges {
            shared: ranges_of(locks.shared.iter()),
            exclusive: ranges_of(locks.exclusive.iter().chain(&explicit)),
            explicit: locks.explicit.iter().cloned().collect(),
        }
    }

    fn len(&self) -> usize {
        self.shared.len() + self.exclusive.len() + self.explicit.len()
    }

    fn add(&mut self, more: Ranges) {
        if self.len() == 0 {
            *self = more;
            return;
        }
        self.shared.extend(more.shared);
        self.exclusive.extend(more.exclusive);
        self.explicit.extend(more.explicit);
    }

    fn conflicts_with(&self, other: &Ranges) -> bool {
        overlap(&self.exclusive, &other.exclusive)
            || overlap(&self.exclusive, &other.shared)
            || overlap(&self.shared, &other.exclusive)
    }
}

fn ranges_of<'s>(spans: impl Iterator<Item = &'s Span>) -> RangeSet<Key> {
    let ranges = spans.flat_map(Span::ranges).map(|(from, to)| from..to);
    ranges.filter(|range| !range.is_empty()).collect()
}

fn overlap(one: &RangeSet<Key>, other: &RangeSet<Key>) -> bool {
    let (few, many) = if one.len() <= other.len() {
        (one, other)
    } else {
        (other, one)
    };
    few.iter().any(|range| many.overlaps(range))
}

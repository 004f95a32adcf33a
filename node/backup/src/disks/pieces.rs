//! Chooses, for every slot, the newest replica on some disks that has it.
//!
//! The disks may be from the middle of a split or a merge, and their catalogue may be older or newer than their replicas. The ids
//! of a slot only rise, and a child that is not open holds only some of its keys. So the open partition with the largest id has
//! the newest state of a slot, and parents stand in for a child that is not open.

use kotoba_state::ids::{GroupId, PartitionId};
use kotoba_state::kv::Reception;
use kotoba_state::meta::Catalogue;
use kotoba_state::placement::Layout;

use super::{Disks, StoredReplica, has_majority, newest_of};

/// A range of slots that is read from one replica.
pub(super) struct Piece<'a> {
    /// An id with these slots. A partition with this id need not have existed.
    pub id: PartitionId,
    pub copy: Option<&'a StoredReplica>,
    pub has_all_writes: bool,
}

struct Chooser<'a> {
    disks: &'a Disks,
    layout: Layout,
    /// The replicas of partitions that have served.
    copies: Vec<(PartitionId, &'a StoredReplica)>,
    /// The partitions that have served according to the catalogue or the disks.
    known: Vec<PartitionId>,
}

/// Returns pieces that cover every slot once.
pub(super) fn newest_pieces<'a>(disks: &'a Disks, catalogue: &Catalogue) -> Vec<Piece<'a>> {
    let layout = catalogue.layout();
    let founding = layout.original();
    let first_count = catalogue
        .growth
        .as_ref()
        .map_or(founding.count(), |growth| growth.first_count);
    // The first partitions of a cluster were never opened. All later ones have larger ids.
    let is_copy = |(id, replica): &(PartitionId, &StoredReplica)| {
        id.0 < 2 * first_count - founding.count()
            || matches!(Reception::load(&*replica.view), Ok(Some(Reception::Opened)))
    };
    let copies = Vec::from_iter(stored_partitions(disks).filter(is_copy));
    let chooser = Chooser {
        disks,
        known: copies.iter().map(|(id, _)| *id).chain(layout.all()).collect(),
        copies,
        layout,
    };
    let mut pieces = Vec::new();
    for partition in founding.all() {
        chooser.add_pieces(partition, &mut pieces);
    }
    pieces
}

/// A replica that has received nothing is left out.
fn stored_partitions(disks: &Disks) -> impl Iterator<Item = (PartitionId, &StoredReplica)> {
    disks.replicas.iter().filter_map(|replica| match replica.group {
        GroupId::Partition(id) if replica.last_entry != (0, 0) => Some((id, replica)),
        GroupId::Partition(_) | GroupId::Meta => None,
    })
}

impl<'a> Chooser<'a> {
    fn add_pieces(&self, range: PartitionId, pieces: &mut Vec<Piece<'a>>) {
        let covering = self.copies.iter().filter(|(id, _)| self.contains(*id, range));
        let newest = covering.max_by_key(|(id, replica)| (*id, replica.last_entry));
        let generation = self.layout.generation_count(range);
        let is_newer_part = |id: &PartitionId| {
            let is_part = self.layout.generation_count(*id) > generation && self.contains(range, *id);
            is_part && newest.is_none_or(|(newest, _)| id > newest)
        };
        if self.known.iter().any(is_newer_part) {
            for half in self.layout.relatives(range, 2 * generation, 0).unwrap_or_default() {
                self.add_pieces(half, pieces);
            }
            return;
        }
        pieces.push(Piece {
            id: range,
            copy: newest.map(|(_, replica)| *replica),
            has_all_writes: newest.is_some_and(|(id, replica)| self.has_all_writes(range, *id, replica)),
        });
    }

    /// If the copy is of a parent that has ended, a majority of its child must show that the child was never opened.
    fn has_all_writes(&self, range: PartitionId, id: PartitionId, copy: &StoredReplica) -> bool {
        let has_ended = self.known.iter().any(|other| *other > id && self.overlap(*other, id));
        let stored = stored_partitions(self.disks).map(|(other, _)| other);
        let child = stored.filter(|other| *other > id && self.overlap(*other, range)).max();
        let child = child.and_then(|child| newest_of(self.disks, GroupId::Partition(child)));
        has_majority(self.disks, copy) && (!has_ended || child.is_some_and(|child| has_majority(self.disks, child)))
    }

    fn contains(&self, outer: PartitionId, inner: PartitionId) -> bool {
        let (first, last) = self.layout.slots_of(outer);
        let (inner_first, inner_last) = self.layout.slots_of(inner);
        first <= inner_first && inner_last <= last
    }

    fn overlap(&self, one: PartitionId, other: PartitionId) -> bool {
        self.contains(one, other) || self.contains(other, one)
    }
}

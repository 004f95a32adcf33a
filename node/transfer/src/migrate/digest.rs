//! Sums up a graph in a form that depends neither on its ids nor on the order in which it is read.
//!
//! The hash of a node covers its labels and properties. That of a relationship covers its type, its properties, and the hashes
//! of its two ends in order. Nodes with equal content therefore cannot be told apart.

use std::collections::{BTreeMap, HashMap};

use super::entity::{Entity, Shape};
use crate::scan::Entities;

pub(super) type Hash = u128;

/// The hashes are also summed by their lowest bits, so that a second reading finds a difference in little memory.
const BUCKETS: usize = 1 << 16;

/// The hashes of the nodes that were read so far, by their ids.
#[derive(Default)]
pub(super) struct Hasher {
    nodes: HashMap<u64, [u8; 16], foldhash::fast::RandomState>,
}

impl Hasher {
    /// All nodes have to come before the first relationship.
    pub(super) fn hash(&mut self, entity: &Entity) -> Hash {
        let mut content = entity.content();
        if let Shape::Edge { ends, .. } = &entity.shape {
            for end in ends {
                // An end is unknown if it was created during the reading. The graphs then differ anyway.
                content.extend(self.nodes.get(end).unwrap_or(&[0; 16]));
            }
        }
        let mut hash = [0; 16];
        hash.copy_from_slice(&blake3::hash(&content).as_bytes()[..16]);
        if matches!(entity.shape, Shape::Node { .. }) {
            self.nodes.insert(entity.id, hash);
        }
        Hash::from_le_bytes(hash)
    }
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) struct Sum {
    pub count: u64,
    hashes: Hash,
}

pub(super) type Bucket = (Entities, usize);

#[derive(Debug, Default, PartialEq, Eq)]
pub(super) struct Digest {
    /// The key holds the labels of nodes, or the type of relationships.
    pub groups: BTreeMap<(Entities, String), Sum>,
    buckets: [Vec<Hash>; 2],
}

pub(super) fn bucket_of(entities: Entities, hash: Hash) -> Bucket {
    (entities, hash as usize % BUCKETS)
}

impl Digest {
    pub(super) fn add(&mut self, entities: Entities, group: String, hash: Hash) {
        let sum = self.groups.entry((entities, group)).or_default();
        sum.count += 1;
        sum.hashes = sum.hashes.wrapping_add(hash);
        let buckets = &mut self.buckets[entities as usize];
        buckets.resize(BUCKETS, 0);
        let (_, position) = bucket_of(entities, hash);
        buckets[position] = buckets[position].wrapping_add(hash);
    }

    /// Those of nodes come first, because a node that differs changes the hashes of all its relationships.
    pub(super) fn differing_buckets(&self, other: &Digest) -> impl Iterator<Item = Bucket> {
        let all = Entities::BOTH
            .into_iter()
            .flat_map(|entities| (0..BUCKETS).map(move |position| (entities, position)));
        let sum = |digest: &Digest, (entities, position): Bucket| {
            digest.buckets[entities as usize].get(position).copied().unwrap_or(0)
        };
        all.filter(move |bucket| sum(self, *bucket) != sum(other, *bucket))
    }
}

#[cfg(test)]
mod tests {
    use kotoba_graph::value::Value;

    use super::*;

    /// The graph has a node for each id and value, and a relationship for each pair of ids.
    fn digest(nodes: &[(u64, Value)], edges: &[[u64; 2]]) -> Digest {
        let (mut hasher, mut digest) = (Hasher::default(), Digest::default());
        for (id, value) in nodes {
            let node = Entity {
                id: *id,
                shape: Shape::Node { labels: [].into() },
                properties: [("value".to_owned(), value.clone())].into(),
            };
            digest.add(Entities::Nodes, node.group(), hasher.hash(&node));
        }
        for ends in edges {
            let (edge_type, ends) = ("TO".to_owned(), *ends);
            let edge = Entity {
                id: 0,
                shape: Shape::Edge { edge_type, ends },
                properties: [].into(),
            };
            digest.add(Entities::Relationships, edge.group(), hasher.hash(&edge));
        }
        digest
    }

    #[test]
    fn ids_and_order_do_not_matter() {
        let one = digest(&[(1, "a".into()), (2, f64::NAN.into())], &[[1, 2], [2, 2]]);
        let other = digest(&[(8, (-f64::NAN).into()), (9, "a".into())], &[[8, 8], [9, 8]]);
        assert_eq!(one.groups, other.groups);
        assert_eq!(one.differing_buckets(&other).count(), 0);
    }

    #[test]
    fn types_directions_and_repetitions_matter() {
        let nodes = [(1, 1.into()), (2, 0.0.into())];
        let original = digest(&nodes, &[[1, 2]]);
        for changed in [
            digest(&[(1, 1.0.into()), (2, 0.0.into())], &[[1, 2]]),
            digest(&[(1, 1.into()), (2, (-0.0).into())], &[[1, 2]]),
            digest(&nodes, &[[2, 1]]),
            digest(&nodes, &[[1, 2], [1, 2], [1, 2]]),
            digest(&nodes, &[]),
        ] {
            assert_ne!(changed.groups, original.groups);
            assert!(changed.differing_buckets(&original).count() > 0);
        }
    }
}

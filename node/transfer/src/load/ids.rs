//! From the ids in the files to the ids in the graph, while a load runs.
//!
//! Ids are unique inside one space only. A node's place in the load (its ordinal) is known when it is read, its id in the
//! graph only when its batch came back; so the index maps to ordinals, and a plain list maps those to ids.

use std::collections::{BTreeMap, BTreeSet};

use kotoba_proto::v1::NodeRef;

use super::error::{RowError, excerpt};
use super::existing::Known;

type HashMap<K, V> = std::collections::HashMap<K, V, foldhash::fast::RandomState>;

/// The how-manieth node of the load.
pub(super) type Ordinal = usize;

/// Which external ids there are. Grows by one entry a node; the reader owns it.
#[derive(Debug, Default)]
pub(super) struct Index {
    spaces: BTreeMap<String, Space>,
    next: Ordinal,
}

/// Numbers are kept apart from texts: a number needs no allocation of its own.
#[derive(Debug, Default)]
struct Space {
    numbers: HashMap<i64, Ordinal>,
    texts: HashMap<Box<str>, Ordinal>,
}

/// The index and the ids that the cluster gave.
#[derive(Debug, Default)]
pub(super) struct Ids {
    pub index: Index,
    /// By ordinal.
    pub entities: Vec<u64>,
    /// Of ids that several nodes have.
    several: BTreeSet<Ordinal>,
}

impl Index {
    /// Gives the next node its ordinal; `None` if the space has the id already.
    pub(super) fn insert(&mut self, space: &str, id: &str) -> Option<Ordinal> {
        if !self.spaces.contains_key(space) {
            self.spaces.insert(space.to_owned(), Space::default());
        }
        let space = self.spaces.get_mut(space)?;
        let ordinal = match number(id) {
            Some(number) => *space.numbers.entry(number).or_insert(self.next),
            None => *space.texts.entry(id.into()).or_insert(self.next),
        };
        (ordinal == self.next).then(|| self.insert_anonymous())
    }

    /// Gives a node without external id its ordinal.
    pub(super) fn insert_anonymous(&mut self) -> Ordinal {
        self.next += 1;
        self.next - 1
    }

    pub(super) fn get(&self, space: &str, id: &str) -> Option<Ordinal> {
        let space = self.spaces.get(space)?;
        match number(id) {
            Some(number) => space.numbers.get(&number).copied(),
            None => space.texts.get(id).copied(),
        }
    }
}

impl Ids {
    /// Takes the nodes of this load, and the `known` ones that were in the graph before it.
    pub(super) fn new(index: Index, entities: Vec<u64>, known: &[Known]) -> Self {
        let mut ids = Ids {
            index,
            entities,
            several: BTreeSet::new(),
        };
        for Known { space, id, entity } in known {
            match ids.index.insert(space, id) {
                Some(ordinal) => settle(&mut ids.entities, ordinal, &[*entity]),
                // An earlier run of this load has created it.
                None if ids.node(space, id, id) == Ok(NodeRef::id(*entity)) => {}
                None => ids.several.extend(ids.index.get(space, id)),
            }
        }
        ids
    }

    /// Returns the end of a relationship. An error shows the id as it is `written` in the file.
    pub(super) fn node(&self, space: &str, id: &str, written: &str) -> Result<NodeRef, RowError> {
        let ordinal = self.index.get(space, id);
        let has_several = ordinal.is_some_and(|ordinal| self.several.contains(&ordinal));
        if !has_several && let Some(entity) = ordinal.and_then(|ordinal| self.entities.get(ordinal)) {
            return Ok(NodeRef::id(*entity));
        }
        let (space, id) = (space.to_owned(), excerpt(written));
        if has_several {
            return Err(RowError::SeveralNodes { space, id });
        }
        Err(RowError::UnknownNode { space, id })
    }
}

/// Notes the ids of the nodes from `first` on; batches come back in any order.
pub(super) fn settle(entities: &mut Vec<u64>, first: Ordinal, ids: &[u64]) {
    let end = first + ids.len();
    if entities.len() < end {
        entities.resize(end, 0);
    }
    entities[first..end].copy_from_slice(ids);
}

/// The number that prints exactly as `text`, so that "7" and "07" stay two ids.
pub(super) fn number(text: &str) -> Option<i64> {
    let number: i64 = text.parse().ok()?;
    let plain = match text.strip_prefix('-') {
        Some(digits) => !digits.starts_with('0'),
        None => text == "0" || !text.starts_with(['0', '+']),
    };
    plain.then_some(number)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_id_is_unique_in_its_space_only() {
        let mut index = Index::default();
        assert_eq!(index.insert("Person", "7"), Some(0));
        assert_eq!(index.insert("Place", "7"), Some(1));
        assert_eq!(index.insert("Person", "7"), None);
        assert_eq!(index.insert("Person", "x"), Some(2));
    }

    #[test]
    fn texts_that_look_like_one_number_stay_apart() {
        let mut index = Index::default();
        for id in "7 07 +7 -7 -07 0 -0 00 7.0 99999999999999999999".split(' ') {
            assert!(index.insert("", id).is_some(), "{id}");
        }
    }

    #[test]
    fn an_id_that_several_nodes_have_names_none() {
        let known = |id: &str, entity| Known {
            space: "s".into(),
            id: id.into(),
            entity,
        };
        let nodes = [known("7", 70), known("8", 80), known("7", 71), known("8", 80)];
        let ids = Ids::new(Index::default(), Vec::new(), &nodes);
        assert!(matches!(ids.node("s", "7", ""), Err(RowError::SeveralNodes { .. })));
        assert_eq!(ids.node("s", "8", ""), Ok(NodeRef::id(80)));
    }

    #[test]
    fn batches_that_come_back_out_of_order_are_settled_by_ordinal() {
        let mut ids = Ids::default();
        for id in ["a", "b", "c"] {
            ids.index.insert("s", id);
        }
        settle(&mut ids.entities, 2, &[30]);
        settle(&mut ids.entities, 0, &[10, 20]);
        let found = ["a", "b", "c"].map(|id| ids.node("s", id, id));
        assert_eq!(found, [10, 20, 30].map(|entity| Ok(NodeRef::id(entity))));
        assert!(ids.node("s", "d", "").is_err() && ids.node("t", "a", "").is_err());
    }
}

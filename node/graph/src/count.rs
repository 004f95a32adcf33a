//! How many nodes a graph has, how many with each label, and how many edges of each type.
//!
//! No transaction writes a count, so counts make no writers conflict. A partition counts the keys of a slot when it is asked, and
//! keeps the result until a key of that kind is written in that slot.

use std::collections::BTreeMap;

use bytes::Bytes;

use crate::id::EntityId;
use crate::key::{self, Key, SlotRange};
use crate::read::{Error, Pair, Read, SlotScan};

/// A partition answers with the slots that it has reached once it has read so many keys; kept counts cost none.
pub const KEYS_AT_ONCE: usize = 4_096;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Counted {
    /// Under the empty name.
    Nodes,
    Labels,
    EdgeTypes,
    /// The out halves or the in halves of the nodes with each label, by their type. This needs format level 3.
    HalvesByLabel {
        is_out: bool,
    },
}

impl Counted {
    /// Returns the keys that are counted.
    pub fn range(self) -> SlotRange {
        match self {
            Counted::Nodes => key::nodes_everywhere(),
            Counted::Labels => key::labels_everywhere(),
            Counted::EdgeTypes | Counted::HalvesByLabel { is_out: true } => key::out_halves_everywhere(),
            Counted::HalvesByLabel { is_out: false } => key::in_halves_everywhere(),
        }
    }

    /// Returns a range that covers all keys on which the counts depend. It also tells the partition what to count.
    fn range_of_read(self) -> SlotRange {
        let (own, labels) = (self.range(), key::labels_everywhere());
        match self {
            Counted::HalvesByLabel { .. } => SlotRange {
                suffix_from: own.suffix_from.min(labels.suffix_from),
                suffix_to: own.suffix_to.max(labels.suffix_to),
            },
            Counted::Nodes | Counted::Labels | Counted::EdgeTypes => own,
        }
    }

    pub fn of_read(scan: &SlotScan) -> Option<Self> {
        let by_label = [true, false].map(|is_out| Counted::HalvesByLabel { is_out });
        let mut all = [Counted::Nodes, Counted::Labels, Counted::EdgeTypes]
            .into_iter()
            .chain(by_label);
        all.find(|counted| counted.range_of_read() == scan.range)
    }

    pub fn read(self) -> Read {
        Read::Count(SlotScan::everywhere(self.range_of_read(), KEYS_AT_ONCE, true))
    }
}

/// By label or type; none is 0.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Counts(pub BTreeMap<String, u64>);

impl Counts {
    pub fn of_keys(pairs: &[Pair]) -> Result<Self, Error> {
        let mut counts = Counts::default();
        for (key, _) in pairs {
            let name = match Key::decode(key)? {
                Key::Node(_) => String::new(),
                Key::Label { label, .. } => label,
                Key::Out { edge_type, .. } => edge_type,
                _ => return Err(Error::foreign(key)),
            };
            *counts.0.entry(name).or_default() += 1;
        }
        Ok(counts)
    }

    /// Counts halves under each label of their node. The keys of the labels must include those of all these nodes.
    pub fn of_halves_by_label(halves: &[Pair], label_keys: &[Pair]) -> Result<Self, Error> {
        let mut labels = BTreeMap::<EntityId, Vec<String>>::new();
        for (key, _) in label_keys {
            let Key::Label { label, node } = Key::decode(key)? else {
                return Err(Error::foreign(key));
            };
            labels.entry(node).or_default().push(label);
        }
        let mut counts = Counts::default();
        for list in lists_of(halves) {
            let (node, edge_type, length) = list?;
            for label in labels.get(&node).into_iter().flatten() {
                *counts.0.entry(name_with_label(label, &edge_type)).or_default() += length as u64;
            }
        }
        Ok(counts)
    }

    /// Takes the counts of one label out of those of [`Counted::HalvesByLabel`]. The result has them by type.
    pub fn with_label(self, label: &str) -> Self {
        let prefix = name_with_label(label, "");
        let own = |(name, count): (String, u64)| Some((name.strip_prefix(&prefix)?.to_owned(), count));
        Counts(self.0.into_iter().filter_map(own).collect())
    }

    /// Of an answer to [`Read::Count`], in which a name comes once for each partition.
    pub fn of_answer(pairs: &[Pair]) -> Result<Self, Error> {
        let mut counts = Counts::default();
        for (name, count) in pairs {
            let (Ok(name), Ok(count)) = (str::from_utf8(name), count[..].try_into()) else {
                return Err(Error::foreign(name));
            };
            *counts.0.entry(name.to_owned()).or_default() += u64::from_be_bytes(count);
        }
        Ok(counts)
    }

    pub fn into_answer(self) -> Vec<Pair> {
        let pair = |(name, count): (String, u64)| (name.into(), Bytes::copy_from_slice(&count.to_be_bytes()));
        self.0.into_iter().map(pair).collect()
    }

    /// The form in which a partition keeps them in memory. It is empty for an empty slot, which then takes no cache.
    pub fn encode(&self) -> Vec<u8> {
        if self.0.is_empty() {
            return Vec::new();
        }
        postcard::to_allocvec(&self.0).expect("a map of texts and numbers can be encoded")
    }

    /// Adds the result of [`Counts::encode`], and returns the bytes of the names that are new.
    pub fn add_encoded(&mut self, bytes: &[u8]) -> Result<usize, postcard::Error> {
        if bytes.is_empty() {
            return Ok(0);
        }
        let mut new_bytes = 0;
        for (name, count) in postcard::from_bytes::<Vec<(&str, u64)>>(bytes)? {
            match self.0.get_mut(name) {
                Some(sum) => *sum += count,
                None => {
                    new_bytes += name.len() + size_of::<u64>();
                    self.0.insert(name.to_owned(), count);
                }
            }
        }
        Ok(new_bytes)
    }

    pub fn add(&mut self, other: Counts) {
        for (name, count) in other.0 {
            *self.0.entry(name).or_default() += count;
        }
    }

    pub fn of(&self, name: &str) -> u64 {
        self.0.get(name).copied().unwrap_or(0)
    }

    pub fn total(&self) -> u64 {
        self.0.values().sum()
    }
}

/// The length comes first, because a label may contain any character.
fn name_with_label(label: &str, edge_type: &str) -> String {
    format!("{}:{label}{edge_type}", label.len())
}

/// Returns the node, the type and the length of each list among halves that are in the order of their keys.
pub fn lists_of(halves: &[Pair]) -> impl Iterator<Item = Result<(EntityId, String, usize), Error>> {
    let lists = halves.chunk_by(|(one, _), (next, _)| key::list_of_half(one) == key::list_of_half(next));
    lists.map(|list| match Key::decode(&list[0].0)? {
        Key::Out {
            source: node,
            edge_type,
            ..
        }
        | Key::In {
            target: node,
            edge_type,
            ..
        } => Ok((node, edge_type, list.len())),
        _ => Err(Error::foreign(&list[0].0)),
    })
}

//! How many nodes a graph has, how many with each label, and how many edges of each type.
//!
//! No transaction writes a count, so counts make no writers conflict. A partition counts the keys of a slot when it is asked, and
//! keeps the result until a key of that kind is written in that slot.

use std::collections::BTreeMap;

use bytes::Bytes;
use serde::{Deserialize, Serialize};

use crate::id::Slot;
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
}

impl Counted {
    pub fn range(self) -> SlotRange {
        match self {
            Counted::Nodes => key::nodes_everywhere(),
            Counted::Labels => key::labels_everywhere(),
            Counted::EdgeTypes => key::out_halves_everywhere(),
        }
    }

    pub fn read(self) -> Read {
        Read::Count(SlotScan::everywhere(self.range(), KEYS_AT_ONCE, true))
    }
}

/// Asks for the nodes that have a half of one direction and one type. This needs format level 3.
///
/// The answer has one pair for each partition. Its value holds the ids of the nodes, or the count in eight bytes.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Incidence {
    pub is_out: bool,
    pub edge_type: String,
    /// If this is set, the answer counts those halves at the nodes with this label.
    pub counted_label: Option<String>,
}

impl Incidence {
    /// Returns the halves on which the answer depends.
    pub fn halves(&self) -> SlotRange {
        match self.is_out {
            true => key::out_halves_everywhere(),
            false => key::in_halves_everywhere(),
        }
    }

    pub fn read(self, first: Slot, last: Slot) -> Read {
        // A partition reads halves, labels and node records for it, and must wait for the writers of all these kinds.
        let range = SlotRange {
            suffix_from: key::in_halves_everywhere().suffix_from,
            suffix_to: key::out_halves_everywhere().suffix_to,
        };
        let scan = SlotScan {
            first,
            last,
            ..SlotScan::everywhere(range, KEYS_AT_ONCE, true)
        };
        Read::IncidentNodes { scan, question: self }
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

    /// Returns whether a result of [`Counts::encode`] certainly has no count of a name.
    pub fn lacks(encoded: &[u8], name: &str) -> bool {
        let counts = || postcard::from_bytes::<Vec<(&str, u64)>>(encoded);
        encoded.is_empty() || counts().is_ok_and(|counts| counts.iter().all(|(own, _)| *own != name))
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

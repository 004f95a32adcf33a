//! The extracts that a member fetches from a partition of which it has no copy, and how the leader takes them from one view.
//!
//! Members send these types to each other from format level 3 on.

use std::sync::Arc;

use kotoba_cache::Position;
use kotoba_graph::key::{self, DatabaseId};
use kotoba_graph::local::{Halves, Ids, WantedChunk};
use kotoba_state::ids::Timestamp;
use kotoba_state::kv::{SLOT_BYTES, Span, slot_of};
use kotoba_state::store::{Extract, Read as View, Scope};
use serde::{Deserialize, Serialize};

use super::cached::{CacheReader, is_long_list};
use super::evaluate::MAX_ANSWER_BYTES;
use crate::latch::LatchedKeys;

/// The types of a node's edges come with those of their lists that are not longer than this.
pub const MAX_SHORT_LIST: usize = 1_024;
/// An extract takes about this much in an answer, and in the reader's memory, beside its subject and its bytes.
const EXTRACT_BYTES: usize = 64;

/// Names a method of [`CacheReader`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub enum Kind {
    Node,
    /// Only the existence of the key is wanted.
    Key,
    Halves {
        records: bool,
        max_loaded: usize,
    },
    Types,
    Ids,
    Chunk(WantedChunk),
}

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct Want {
    #[serde(with = "serde_bytes")]
    pub subject: Vec<u8>,
    pub kind: Kind,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Fetch {
    /// This timestamp must have been issued.
    pub at_least: Timestamp,
    pub wants: Vec<Want>,
    /// The first want is answered even if it takes more.
    pub max_bytes: usize,
    /// A statement that has fetched much already must not empty the leader's cache.
    pub may_evict: bool,
}

/// The answer to a [`Fetch`]. A want that is neither given nor refused did not fit, and may be asked for again.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Extracts {
    /// This names the view. It is none if the leader has no journal.
    pub position: Option<Position>,
    /// These include some extracts that the reader will probably want next.
    pub given: Vec<Given>,
    /// These need ordinary reads.
    pub refused: Vec<Want>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Given {
    pub want: Want,
    /// This is never below the leader's version floor. A collected deletion would otherwise make an extract look too old.
    pub since: Timestamp,
    #[serde(with = "shared_bytes")]
    pub bytes: Arc<[u8]>,
}

mod shared_bytes {
    use std::sync::Arc;

    use serde::{Deserialize, Deserializer, Serializer};

    pub fn serialize<S: Serializer>(bytes: &Arc<[u8]>, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_bytes(bytes)
    }

    pub fn deserialize<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Arc<[u8]>, D::Error> {
        <&[u8]>::deserialize(deserializer).map(Arc::from)
    }
}

impl Kind {
    pub(crate) fn scope(self) -> Scope {
        match self {
            Kind::Node | Kind::Key => Scope::Key,
            Kind::Halves { .. } => Scope::WithoutLastTwoIds,
            Kind::Types => Scope::Head,
            Kind::Ids => Scope::WithoutLastId,
            Kind::Chunk(_) => Scope::Chunk,
        }
    }
}

impl Want {
    pub(crate) fn is_well_formed(&self) -> bool {
        match self.kind {
            Kind::Types => Scope::Head.subject_of(&self.subject) == Some(&self.subject[..]),
            Kind::Chunk(_) => !key::is_head(&self.subject),
            Kind::Node | Kind::Key | Kind::Halves { .. } | Kind::Ids => self.subject.len() > SLOT_BYTES,
        }
    }

    pub(crate) fn span(&self) -> Span {
        Span::Range {
            from: self.subject.clone(),
            to: key::end_of(&self.subject),
        }
    }

    pub(crate) fn size_bytes(&self) -> usize {
        EXTRACT_BYTES + self.subject.len()
    }
}

impl Given {
    pub(crate) fn is_well_formed(&self) -> bool {
        match self.want.kind {
            Kind::Halves { .. } => is_long_list(&self.bytes) || Halves::is_well_formed(&self.bytes),
            Kind::Ids => is_long_list(&self.bytes) || Ids::is_well_formed(&self.bytes),
            Kind::Chunk(_) => Halves::is_well_formed(&self.bytes),
            Kind::Node | Kind::Key | Kind::Types => true,
        }
    }

    pub(crate) fn extract(&self) -> Extract {
        Extract {
            bytes: self.bytes.clone(),
            since: self.since,
        }
    }

    pub(crate) fn size_bytes(&self) -> usize {
        self.want.size_bytes() + self.bytes.len()
    }
}

/// Answers one fetch. The commits that held latches on its wants when it arrived must be in the view.
pub struct Answering {
    view: Box<dyn View + Send + Sync>,
    /// These keys were latched when the fetch arrived.
    latched: Arc<LatchedKeys>,
    floor: Timestamp,
    reader: CacheReader,
    bytes_left: usize,
    pub extracts: Extracts,
}

impl Answering {
    pub fn new(view: Box<dyn View + Send + Sync>, latched: Arc<LatchedKeys>, floor: Timestamp, fetch: &Fetch) -> Self {
        let mut reader = CacheReader::new();
        if !fetch.may_evict {
            reader.stop_evicting();
        }
        Answering {
            view,
            latched,
            floor,
            reader,
            bytes_left: fetch.max_bytes.clamp(1, MAX_ANSWER_BYTES),
            extracts: Extracts::default(),
        }
    }

    /// Answers wants until the answer is full, and loads about so many keys for them. Returns those that need more loads.
    pub fn answer(&mut self, wants: Vec<Want>, max_loaded_keys: usize) -> Vec<Want> {
        let mut unloaded = Vec::new();
        for want in wants {
            if self.bytes_left == 0 {
                return Vec::new();
            }
            self.reader.may_load = self.reader.loaded_keys < max_loaded_keys;
            match self.reader.extract(self.view.as_ref(), &want) {
                Some(extract) if extract.bytes.len() <= MAX_ANSWER_BYTES => {
                    self.give_with_sequel(want, extract, max_loaded_keys)
                }
                None if self.reader.take_miss() => unloaded.push(want),
                _ => self.refuse(want),
            }
        }
        unloaded
    }

    /// The reader is also told if a list is too long, so that its later statements do not ask again.
    fn refuse(&mut self, want: Want) {
        let is_list = matches!(want.kind, Kind::Halves { .. } | Kind::Ids);
        let cached = self.view.extract(want.kind.scope(), &want.subject);
        if let Some(extract) = cached.filter(|extract| is_list && is_long_list(&extract.bytes)) {
            self.give(want.clone(), extract);
        }
        self.give_mark_of_chunks(&want);
        self.extracts.refused.push(want);
    }

    /// Tells the reader that it can ask for chunks whenever the whole list is being written, or is too long.
    fn give_mark_of_chunks(&mut self, want: &Want) {
        let subject = match want.kind {
            Kind::Halves { records: false, .. } => &want.subject[..],
            Kind::Chunk(wanted) if wanted.is_of_huge_list => &want.subject[..want.subject.len() - 1],
            _ => return,
        };
        if let Some(mark) = self.view.extract(Scope::Key, subject) {
            let (subject, kind) = (subject.to_vec(), Kind::Key);
            self.give(Want { subject, kind }, mark);
        }
    }

    fn give_with_sequel(&mut self, want: Want, extract: Extract, max_loaded_keys: usize) {
        let sequel = sequel_of(&want, &extract);
        self.give_mark_of_chunks(&want);
        self.give(want, extract);
        for want in sequel {
            // Without the sequel the reader would need another round, so a short one is always loaded.
            self.reader.may_load = self.reader.loaded_keys < max_loaded_keys.max(MAX_SHORT_LIST);
            if self.bytes_left > 0
                && !self.latched.overlaps_prefix(&want.subject)
                && let Some(extract) = self.reader.extract(self.view.as_ref(), &want)
                && extract.bytes.len() <= self.bytes_left
            {
                self.give(want, extract);
            }
        }
        self.reader.take_miss();
    }

    fn give(&mut self, want: Want, Extract { bytes, since }: Extract) {
        let since = since.max(self.floor);
        let given = Given { want, since, bytes };
        self.bytes_left = self.bytes_left.saturating_sub(given.size_bytes());
        self.extracts.given.push(given);
    }
}

/// Returns what a reader asks for next in the same slot: the lists of a node's types, or the node that has a unique value.
fn sequel_of(want: &Want, extract: &Extract) -> Vec<Want> {
    match want.kind {
        Kind::Types => {
            let types: Vec<String> = postcard::from_bytes(&extract.bytes).unwrap_or_default();
            let list = |edge_type: &String| Want {
                subject: key::with_type(&want.subject, edge_type),
                kind: Kind::Halves {
                    records: false,
                    max_loaded: MAX_SHORT_LIST,
                },
            };
            types.iter().map(list).collect()
        }
        Kind::Ids if key::index::is_unique_entry(&want.subject) => {
            let holders = Ids(extract.bytes.clone());
            let here = holders
                .iter()
                .filter(|node| node.slot().number() == slot_of(&want.subject));
            let record = |node| Want {
                subject: DatabaseId::of(&want.subject).stored(key::node(node)),
                kind: Kind::Node,
            };
            here.take(1).map(record).collect()
        }
        Kind::Node | Kind::Key | Kind::Halves { .. } | Kind::Ids | Kind::Chunk(_) => Vec::new(),
    }
}

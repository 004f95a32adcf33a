//! The leader's side of the caches that other members keep of its partition. It gives extracts, and names the keys written since.
//!
//! The model checks the protocol in `model/src/remote_cache.rs`.

use kotoba_cache::Position;
use kotoba_state::ids::Timestamp;
use kotoba_state::kv as state;
use serde::{Deserialize, Serialize};
use serde_bytes::ByteBuf;

use super::read::READ_WITHIN;
use super::small::{KEYS_OF_A_RANGE, Size};
use super::{PartitionLeader, ReadIndex, failure, latch_failure};
use crate::message::Failure;
use crate::view::fetch::{Answering, Extracts, Fetch, Kind, MAX_SHORT_LIST, Want};

/// A fetch loads about so many keys on a thread of the runtime.
const MAX_KEYS_OF_SMALL: usize = 4_096;
/// It loads about so many on the blocking pool.
const MAX_KEYS_OF_LARGE: usize = 65_536;

/// Tells a member what to remove from its cache of a partition. Members send it to each other from format level 3 on.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Invalidation {
    /// These keys were written after the member's position, and up to this step.
    Keys {
        keys: Vec<ByteBuf>,
        step: u64,
        floor: Timestamp,
    },
    /// The position is of another state, the journal does not reach back to it, or the partition is frozen or has ended.
    All,
}

/// What a leader answers to a request for a read index.
#[derive(Clone, Debug)]
pub struct IndexAnswer {
    pub read_index: ReadIndex,
    /// This is set if the request has named a position.
    pub invalidation: Option<Invalidation>,
}

impl PartitionLeader {
    /// Gives extracts of the newest versions. They are valid by themselves, for the reason given at `read_newest`.
    pub(super) async fn fetch(&self, fetch: Fetch) -> Result<Extracts, Failure> {
        if !fetch.wants.iter().all(Want::is_well_formed) {
            return Err(Failure::Broken("a fetch names a subject that cannot exist".to_owned()));
        }
        let term = self.leading_term()?;
        let latched = self.latches.latched_keys(term).map_err(latch_failure)?;
        let blocked = fetch.wants.iter().filter(|want| latched.overlaps_prefix(&want.subject));
        let spans = Vec::from_iter(blocked.map(Want::span));
        let released = self.latches.wait_for_earlier(term, &spans, READ_WITHIN).await;
        released.map_err(latch_failure)?;
        self.group.lease_barrier().await.map_err(failure)?;
        let (view, journal) = self.group.view_with_journal().map_err(failure)?;
        self.note_seen(fetch.at_least);

        let floor = state::version_floor(view.as_ref()).map_err(|error| Failure::Broken(error.to_string()))?;
        let mut answering = Answering::new(view, latched, floor, &fetch);
        answering.extracts.position = journal.map(|journal| journal.position());
        let unloaded = answering.answer(fetch.wants, 0);
        if unloaded.is_empty() {
            return Ok(answering.extracts);
        }
        let size = Size::of_keys(unloaded.iter().map(keys_of).sum());
        let max_keys = match size {
            Size::Small => MAX_KEYS_OF_SMALL,
            Size::Large => MAX_KEYS_OF_LARGE,
        };
        let load = move || {
            answering.answer(unloaded, max_keys);
            Ok::<_, ()>(answering.extracts)
        };
        self.read_in_turn(size, load).await
    }

    /// Returns a read index, and what was written since a position. It is none if this replica does not lead.
    pub async fn answer_read_index(&self, at_least: Timestamp, position: Option<Position>) -> Option<IndexAnswer> {
        let read_index = self.read_index(at_least).await?;
        Some(IndexAnswer {
            read_index,
            invalidation: position.map(|position| self.written_since(position).unwrap_or(Invalidation::All)),
        })
    }

    /// The view is opened after the read index was taken, so it contains that index.
    fn written_since(&self, position: Position) -> Option<Invalidation> {
        let (view, journal) = self.group.view_with_journal().ok()?;
        let journal = journal?;
        let keys = journal.keys_since(position)?;
        let floor = state::version_floor(view.as_ref()).ok()?;
        // A parent keeps its state, but only its children are written.
        state::closure(view.as_ref())
            .ok()?
            .is_none()
            .then(|| Invalidation::Keys {
                keys: keys.into_iter().map(ByteBuf::from).collect(),
                step: journal.position().step,
                floor,
            })
    }
}

fn keys_of(want: &Want) -> usize {
    match want.kind {
        Kind::Node | Kind::Key => 1,
        Kind::Halves { max_loaded, .. } if max_loaded > MAX_SHORT_LIST => MAX_SHORT_LIST,
        Kind::Chunk(_) => MAX_SHORT_LIST,
        Kind::Halves { .. } | Kind::Types | Kind::Ids => KEYS_OF_A_RANGE,
    }
}

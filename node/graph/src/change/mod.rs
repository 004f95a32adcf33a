//! Changes of nodes and edges: the events that consumers get, and the batches that another cluster applies.
//!
//! Only records are recorded. Locators, in halves, label keys and index entries follow from them.

mod author;
mod batch;
mod event;
mod moment;
mod position;
mod replay;
mod selector;
#[cfg(test)]
mod tests;

pub use author::{Author, StoredAuthor, UnreadableAuthor, bounded_metadata};
pub use batch::{Batch, BatchError, RawChange};
pub use event::{End, Event, KeyRules};
pub use moment::{Moment, time_text};
pub use position::{Position, PositionError};
pub use replay::{NetChange, ReplayError, net_changes};
pub use selector::Selectors;

use crate::record::{self, content_id};

/// Returns the hash by which a batch names the state of a record before a change.
pub fn digest_of(key: &[u8], record: Option<&[u8]>) -> Result<Option<[u8; 32]>, record::Error> {
    record.map(|record| Ok(content_id(key, record)?.digest())).transpose()
}

/// Returns whether a write has left a record as it was. Such a write is not a change.
pub fn is_unchanged(key: &[u8], before: Option<&[u8]>, after: Option<&[u8]>) -> bool {
    match (before, after) {
        (Some(before), Some(after)) => {
            let [before, after] = [before, after].map(|record| content_id(key, record).ok());
            before.is_some() && before == after
        }
        _ => before == after,
    }
}

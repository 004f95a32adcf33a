//! Changes of nodes and edges: the events that consumers get, and the batches that another cluster applies.
//!
//! Only records are recorded. Locators, in halves, label keys and index entries follow from them.

mod batch;
mod event;
mod moment;
mod position;
mod replay;
mod selector;
#[cfg(test)]
mod tests;

pub use batch::{Batch, BatchError, RawChange};
pub use event::{End, Event, KeyRules};
pub use moment::{Moment, time_text};
pub use position::{Position, PositionError};
pub use replay::{NetChange, ReplayError, net_changes};
pub use selector::Selectors;

use crate::record::cid_bytes;

/// Returns whether a write has left a record as it was. Such a write is not a change.
pub fn is_unchanged(before: Option<&[u8]>, after: Option<&[u8]>) -> bool {
    before.map(cid_bytes) == after.map(cid_bytes)
}

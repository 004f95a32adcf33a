//! The replicated state machine of a partition: a transactional, multi-version, ordered key-value store.
//!
//! It knows keys, values and transactions, and nothing of graphs, Raft, clocks or disks. The protocol, with the
//! counterexample behind every rule, is the model-checked one of the design's transaction reference; the letters
//! (a) to (d''') in the comments here are its rules. `command` is what comes in, `apply` what it does, `read` what
//! a view of the store answers.

mod apply;
mod changes;
mod check_txn;
mod collect;
mod command;
mod conflict;
mod digest;
mod floors;
mod history;
mod ingest;
mod intents;
mod keys;
mod live;
mod merged;
mod newest;
mod one_phase;
mod ordered;
mod prepare;
mod purge;
mod read;
mod receive;
mod records;
mod refresh;
mod scan;
mod span;
mod split;
mod versions;
pub mod writes;

pub use apply::PartitionMachine;
pub use changes::{Change, ChangePage, ChangePlace, Recording, changes_at, last_change, unrecorded};
pub use check_txn::{Status, status};
pub use command::{
    Answer, CheckTxn, Command, CommitOnePhase, Condition, ConditionKind, Decided, FormatError, Key, OnePhaseAnswer, Op,
    Prepare, PrepareAnswer, Push, Refusal, Resolved, TxnHead, TxnId, TxnStatus, Value,
};
pub use conflict::precheck;
pub use digest::{DigestScan, NotedDigest, StateDigest, digest, digest_by_scan, noted_digest};
pub use floors::{Droppable, Floors, closed_ts, droppable, record_floor, version_floor};
pub use history::{HistoryAt, KeptVersions, history_at};
pub use intents::{Intent, MetIntent, expired_intents, has_intents, has_many_intents, intent_of};
pub use keys::{is_version, user_key_of};
pub use live::{LivePage, LivePair, live_at, take_all};
pub use one_phase::would_commit;
pub use purge::{Purge, first_slot_to_purge};
pub use read::{Known, ReadAt, Settled, read_at};
pub use receive::{Copied, Inheritance, Received, Reception, SplitPage};
pub use records::{Unfinished, unfinished};
pub use refresh::{RefreshOutcome, foreign_intents, refresh};
pub use scan::{ScanLimits, ScanPage, scan_at, start_of_last};
pub(crate) use span::after;
pub use span::{ReadSet, SLOT_BYTES, Span, kind_of, kind_position, slot_end, slot_key, slot_of};
pub use split::{
    Closure, Outgoing, SplitAnswer, SplitCommand, SplitState, closure, inheritance, is_in_queue, merge_round, outgoing,
    slot_at,
};
pub use versions::first_key_in;

#[cfg(test)]
mod tests;

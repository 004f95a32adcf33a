//! Finds the large values of a record on a disk, whatever has become of the transaction that wrote them.

use kotoba_graph::large_values::{LeanRecord, bare_locator, is_lean_at, unseparated};
use kotoba_state::kv::{HistoryAt, Known, LivePair, ScanLimits, Settled, history_at, intent_of};
use kotoba_state::store::{Read, StoreError};

use super::NEWEST;

/// A transaction whose outcome is lost can have written one version more of a value than of its record.
const LAST_TWO_VERSIONS: ScanLimits = ScanLimits {
    pairs: 2,
    bytes: usize::MAX,
};

/// Returns the value of a pair as a backup has it, if it is stored otherwise.
pub fn with_large_values(view: &dyn Read, pair: &LivePair) -> Result<Option<Vec<u8>>, StoreError> {
    if !is_lean_at(pair.key, pair.value) {
        return Ok(bare_locator(pair.key, pair.value));
    }
    let record = LeanRecord::of(pair.value).map_err(StoreError::new)?;
    let mut values = Vec::new();
    for key in record.value_keys(pair.key) {
        values.extend(candidates(view, &key)?);
    }
    Ok(Some(unseparated(record.join(&values).map_err(StoreError::new)?)))
}

/// Returns the intent and the last versions of a key. The digests tell which of them belong to the record.
fn candidates(view: &dyn Read, key: &[u8]) -> Result<Vec<Vec<u8>>, StoreError> {
    let (mut candidates, mut known) = (Vec::new(), Known::new());
    if let Some(intent) = intent_of(view, key)? {
        known.insert(intent.head.txn, Settled::RolledBack);
        candidates.extend(intent.op.into_value());
    }
    if let HistoryAt::Kept(kept) = history_at(view, key, NEWEST, LAST_TWO_VERSIONS, &known)? {
        candidates.extend(kept.versions.into_iter().filter_map(|(_, value)| value).map(Vec::from));
    }
    Ok(candidates)
}

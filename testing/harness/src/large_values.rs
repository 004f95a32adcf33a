//! Finds large values that are missing, and those that no record refers to.

use std::collections::BTreeSet;

use kotoba_graph::large_values::{LeanRecord, bare_locator};
use kotoba_graph::{key, sound};
use kotoba_state::ids::Timestamp;
use kotoba_state::kv::{Known, LivePair, live_at};
use kotoba_state::store::Read;

/// Returns the number of keys with large values. The replica must have no intents.
pub fn check(view: &dyn Read) -> usize {
    let (mut stored, mut referenced) = (BTreeSet::new(), BTreeSet::new());
    let visit = |pair: &LivePair, _: &mut Vec<u8>| {
        if key::is_large_value(pair.key) || bare_locator(pair.key, pair.value).is_some() {
            sound::check_stored(pair.key, pair.value).unwrap();
            stored.insert(pair.key.to_vec());
        } else if key::is_record(pair.key) {
            referenced.extend(LeanRecord::at(pair.key, pair.value).unwrap().value_keys(pair.key));
        }
        Ok(())
    };
    let all_keys: (&[u8], &[u8]) = (&[], &[u8::MAX]);
    let page = live_at(view, all_keys, Timestamp(u64::MAX), usize::MAX, &Known::new(), visit).unwrap();
    assert_eq!(page.blocked, []);
    assert_eq!(
        stored, referenced,
        "the large values differ from those that the records name"
    );
    stored.len()
}

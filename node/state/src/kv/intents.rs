//! Intents: writes of transactions that are not decided yet, at most one per key, found by key and by transaction.

use std::collections::BTreeSet;

use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use serde_bytes::{ByteBuf, Bytes};

use super::command::{Decided, Key, Op, TxnHead, TxnId};
use super::keys;
use super::versions::{newest, write_versions};
use crate::ids::Timestamp;
use crate::store::{Pair, Read, StoreError, Write};

const FORMAT: u8 = 2;
/// Room for what most intents take, and the keys of most transactions: growing into it step by step copies them several times.
const MOST_BYTES: usize = 512;

/// A write that waits for its transaction's outcome.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Intent {
    pub head: TxnHead,
    pub op: Op,
    /// If it commits, then at this or above.
    pub min_commit_ts: Timestamp,
    /// The key had no version. Nor has it any when this is resolved: the intent keeps all others from writing it.
    pub is_first: bool,
}

/// An [`Intent`] that is to be put: the same fields in the same order.
#[derive(Serialize)]
pub(super) struct NewIntent<'a> {
    pub head: &'a TxnHead,
    pub op: &'a Op,
    pub min_commit_ts: Timestamp,
    pub is_first: bool,
}

/// An intent with the key it stands on.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct MetIntent {
    pub key: Key,
    pub intent: Intent,
}

/// The intent on a key.
pub fn intent_of(store: &dyn Read, key: &[u8]) -> Result<Option<Intent>, StoreError> {
    store.get(&keys::intent(key))?.map(|bytes| parse(&bytes)).transpose()
}

/// Whether any transaction has an intent here.
pub fn has_intents(store: &dyn Read) -> Result<bool, StoreError> {
    let (from, to) = keys::intents_from(&[]);
    store
        .scan(&from, &to)?
        .next()
        .map_or(Ok(false), |first| first.map(|_| true))
}

/// Up to `limit` intents whose deadline is past, looking at `limit` intents from `from` on, and where to go on;
/// `None` at the end.
pub fn expired_intents(
    store: &dyn Read,
    from: &[u8],
    now_ms: u64,
    limit: usize,
) -> Result<(Vec<MetIntent>, Option<Key>), StoreError> {
    let (start, end) = keys::intents_from(from);
    let mut expired = Vec::new();
    for (seen, pair) in store.scan(&start, &end)?.enumerate() {
        let (place, bytes) = pair?;
        let key = keys::parse_intent(&place);
        if seen == limit {
            return Ok((expired, Some(key)));
        }
        let intent = parse(&bytes)?;
        if intent.head.deadline_ms < now_ms {
            expired.push(MetIntent { key, intent });
        }
    }
    Ok((expired, None))
}

pub(super) fn parse(bytes: &[u8]) -> Result<Intent, StoreError> {
    decode(bytes)
}

fn decode<T: DeserializeOwned>(bytes: &[u8]) -> Result<T, StoreError> {
    match bytes.split_first() {
        Some((&FORMAT, body)) => postcard::from_bytes(body).map_err(StoreError::new),
        Some((other, _)) => Err(StoreError::new(format!(
            "intents have format {other}, this build knows {FORMAT}: start the build that wrote it"
        ))),
        None => Err(keys::damaged("intent")),
    }
}

/// Another transaction's intent on a key.
pub(super) fn foreign(store: &dyn Read, key: &[u8], txn: TxnId) -> Result<Option<Intent>, StoreError> {
    Ok(intent_of(store, key)?.filter(|intent| intent.head.txn != txn))
}

/// Another transaction's first intent in a range.
pub(super) fn foreign_in(
    store: &dyn Read,
    from: &[u8],
    to: &[u8],
    txn: TxnId,
) -> Result<Option<MetIntent>, StoreError> {
    let (start, end) = keys::intents_in(from, to);
    for pair in store.scan(&start, &end)? {
        let (place, bytes) = pair?;
        let intent = parse(&bytes)?;
        if intent.head.txn != txn {
            let key = keys::parse_intent(&place);
            return Ok(Some(MetIntent { key, intent }));
        }
    }
    Ok(None)
}

/// Puts a transaction's intents, and adds their keys to the list at this place.
pub(super) fn put<'a>(
    store: &mut dyn Write,
    list: &[u8],
    intents: impl Iterator<Item = (&'a Key, NewIntent<'a>)>,
) -> Result<(), StoreError> {
    let before = store
        .get(list)?
        .map(|bytes| parse_keys(&bytes))
        .transpose()?
        .unwrap_or_default();
    let mut keys: BTreeSet<&Bytes> = before.iter().map(|key| Bytes::new(key)).collect();
    for (key, intent) in intents {
        store.put(&keys::intent(key), &encode(&intent))?;
        keys.insert(Bytes::new(key));
    }
    store.put(list, &encode(&keys))
}

fn encode(value: &impl Serialize) -> Vec<u8> {
    let mut bytes = Vec::with_capacity(MOST_BYTES);
    bytes.push(FORMAT);
    postcard::to_extend(value, bytes).expect("writing to memory cannot fail, and every field has a postcard form")
}

/// Returns the place and the contents of the first list of a transaction's intents. Only a large transaction has several.
fn first_list(store: &dyn Read, txn: TxnId) -> Result<Option<Pair>, StoreError> {
    let place = keys::intents_of_txn(txn);
    if let Some(bytes) = store.get(&place)? {
        return Ok(Some((place.into(), bytes)));
    }
    let end = keys::intents_of_piece(txn, u32::MAX);
    store.scan(&place, &end)?.next().transpose()
}

/// Returns one intent of each transaction that has any. It reads one list of keys for each, however large the transaction is.
pub(super) fn one_of_each_transaction(store: &dyn Read) -> Result<Vec<MetIntent>, StoreError> {
    let mut found = Vec::<MetIntent>::new();
    loop {
        let (from, to) = keys::intent_lists_after(found.last().map(|met| met.intent.head.txn));
        let mut lists = store.scan(&from, &to)?;
        let key = loop {
            let Some((_, list)) = lists.next().transpose()? else {
                return Ok(found);
            };

            if let Some(key) = parse_keys(&list)?.pop() {
                break key;
            }
        };
        let intent = intent_of(store, &key)?.ok_or_else(|| keys::damaged("list of intents"))?;
        found.push(MetIntent { key, intent });
    }
}

fn parse_keys(bytes: &[u8]) -> Result<Vec<Key>, StoreError> {
    let keys: Vec<ByteBuf> = decode(bytes)?;
    Ok(keys.into_iter().map(ByteBuf::into_vec).collect())
}

/// Whether a transaction has hundreds of intents here.
pub fn has_many_intents(store: &dyn Read, txn: TxnId) -> bool {
    const MANY_KEY_BYTES: usize = 8 << 10;
    first_list(store, txn).is_ok_and(|list| list.is_some_and(|(_, keys)| keys.len() > MANY_KEY_BYTES))
}

/// Turns the intents of a transaction's first list into versions, or drops them. Returns whether another list remains.
pub(super) fn resolve(store: &mut dyn Write, txn: TxnId, decided: Decided) -> Result<bool, StoreError> {
    let Some((place, list)) = first_list(store, txn)? else {
        return Ok(false);
    };
    let keys_of_txn = parse_keys(&list)?;
    let mut writes = Vec::new();
    for key in &keys_of_txn {
        if let Some(intent) = intent_of(store, key)? {
            assert_eq!(intent.head.txn, txn, "the index names another's intent");
            let before = if intent.is_first { None } else { newest(store, key)? };
            writes.push(((key.clone(), intent.op), before));
        }
        store.delete(&keys::intent(key))?;
    }
    if !keys_of_txn.is_empty() {
        store.delete(&place)?;
    }
    match decided {
        Decided::Committed(commit_ts) => write_versions(store, txn, commit_ts, writes)?,
        Decided::Aborted => {}
    }
    let is_piece = place != keys::intents_of_txn(txn);
    Ok(is_piece && first_list(store, txn)?.is_some())
}

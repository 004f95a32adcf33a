//! Restoring a partition: pairs come in with their own commit timestamps, in any order and any number of times, until the seal.

use super::command::{Op, TxnId};
use super::digest::StateDigest;
use super::floors::raise;
use super::keys::{self, Scalar};
use super::live::LivePair;
use super::span::after;
use super::versions::{Version, newest, write_first, write_one};
use crate::ids::Timestamp;
use crate::store::{Read, StoreError, Write};

/// Behind the seal it does nothing: a copy of the command that comes late must not bring back what clients have deleted since.
pub(super) fn ingest(store: &mut dyn Write, pairs: &[u8]) -> Result<(), StoreError> {
    if sealed_digest(store)?.is_some() {
        return Ok(());
    }
    let mut digest = StateDigest::load(store)?;
    let pairs = Result::<Vec<_>, _>::from_iter(LivePair::all_in(pairs))?;
    if are_all_new(store, &pairs)? {
        write_first(store, &mut digest, &pairs)?;
        return digest.save(store);
    }
    for LivePair { key, commit_ts, value } in pairs {
        if store.get(&keys::version(key, commit_ts))?.is_none() {
            // No transaction has this id.
            let (txn, op) = (TxnId::default(), Op::Put(value.to_vec()));
            write_one(store, &mut digest, key, None, &Version { commit_ts, txn, op })?;
        }
    }
    digest.save(store)
}

/// One seek can show that ascending pairs need no lookups. A pair that is counted twice would spoil the digest.
fn are_all_new(store: &dyn Read, pairs: &[LivePair]) -> Result<bool, StoreError> {
    let is_ascending = pairs.is_sorted_by(|one, next| one.key < next.key);
    let Some((first, last)) = pairs.first().zip(pairs.last()).filter(|_| is_ascending) else {
        return Ok(false);
    };
    let (from, to) = keys::versions_in(first.key, &after(last.key));
    Ok(store.scan(&from, &to)?.next().transpose()?.is_none())
}

/// Ends the ingestion, and gives the digest of what was ingested; the same whenever it is asked again.
pub(super) fn seal(store: &mut dyn Write, snapshot: Timestamp) -> Result<[u8; 32], StoreError> {
    if let Some(digest) = sealed_digest(store)? {
        return Ok(digest);
    }
    let digest = without_temporary_versions(store)?.bytes();
    raise(store, Scalar::VersionFloor, snapshot)?;
    store.put(&keys::scalar(Scalar::Sealed), &digest)?;
    Ok(digest)
}

/// An empty cluster may hold the receipts of requests that it has refused. They are all that its garbage queue names.
fn without_temporary_versions(store: &dyn Read) -> Result<StateDigest, StoreError> {
    let mut digest = StateDigest::load(store)?;
    let (from, to) = keys::garbage_up_to(Timestamp(u64::MAX));
    for entry in store.scan(&from, &to)? {
        let (commit_ts, key) = keys::parse_garbage(&entry?.0)?;
        let is_named = |version: &Version| version.is_temporary() && version.commit_ts == commit_ts;
        if let Some(version) = newest(store, &key)?.filter(is_named) {
            digest.remove(&key, &version);
        }
    }
    Ok(digest)
}

fn sealed_digest(store: &dyn Read) -> Result<Option<[u8; 32]>, StoreError> {
    let stored = store.get(&keys::scalar(Scalar::Sealed))?;
    let parsed = stored.map(|bytes| bytes.as_ref().try_into().map_err(|_| keys::damaged("seal")));
    parsed.transpose()
}

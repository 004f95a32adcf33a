//! Moves the large values out of a record, when a commit writes it.

use std::collections::BTreeMap;

use super::Write;
use crate::key;
use crate::large_values::{
    Digest, LeanRecord, LoadedLocator, MAX_INLINE_BYTES, Reference, digest_of, encode_if_large, is_lean, is_stored_lean,
};
use crate::read::edge_of_half;
use crate::record::Error;

/// The large values of a record by the names of their properties. Each has its digest, and its stored form if the record held it.
type Values = BTreeMap<String, (Digest, Option<Vec<u8>>)>;

/// Makes the record in a write lean, if it has large values. Returns the writes of the values that differ from the stored ones.
///
/// `replaced` is the record that the write replaces, as it was read. The lists of the new record must be packed.
pub(super) fn separate(key: &[u8], replaced: Option<&[u8]>, write: &mut Write) -> Result<Vec<(Vec<u8>, Write)>, Error> {
    let before = match replaced.filter(|record| is_stored_lean(record)) {
        Some(record) => take_values(&mut LeanRecord::at(key, record)?),
        None => Values::new(),
    };
    let mut after = Values::new();
    let put = match write {
        Write::Create(_) => Write::Create,
        Write::Put(_) | Write::Delete => Write::Put,
    };
    if let Write::Create(bytes) | Write::Put(bytes) = write
        && (is_lean(bytes) || bytes.len() > MAX_INLINE_BYTES)
    {
        let mut record = LeanRecord::at(key, bytes)?;
        after = take_values(&mut record);
        *bytes = record.encode();
    }
    if digests(&before).eq(digests(&after)) {
        return Ok(Vec::new());
    }
    if key::is_node(key) {
        return writes_of_node(key, &before, after, put);
    }
    // The deletion of an edge takes its locator.
    let locator = write.value().map(|_| locator_with(key, &after)).transpose()?;
    Ok(Vec::from_iter(
        locator.map(|locator| (key::locator_of_half(key), put(locator))),
    ))
}

fn digests(values: &Values) -> impl Iterator<Item = (&String, &Digest)> {
    values.iter().map(|(name, (digest, _))| (name, digest))
}

/// Replaces the large properties of a record by references.
fn take_values(record: &mut LeanRecord) -> Values {
    let known = |reference: &Reference| (reference.name.to_owned(), (reference.digest, None));
    let mut values = Values::from_iter(record.references.iter().map(known));
    record.properties.retain(|name, value| {
        let Some(encoded) = encode_if_large(value) else {
            return true;
        };
        let reference = Reference::new(name, value, digest_of(&encoded));
        let stored = [&reference.digest[..], &encoded].concat();
        values.insert(name.to_owned(), (reference.digest, Some(stored)));
        record.references.push(reference);
        false
    });
    record.references.sort_unstable_by_key(|reference| reference.name);
    values
}

fn writes_of_node(
    node_key: &[u8],
    before: &Values,
    after: Values,
    put: fn(Vec<u8>) -> Write,
) -> Result<Vec<(Vec<u8>, Write)>, Error> {
    let removed = before.keys().filter(|name| !after.contains_key(*name));
    let mut writes = Vec::from_iter(removed.map(|name| (key::large_value(node_key, name), Write::Delete)));
    for (name, (digest, stored)) in after {
        if before.get(&name).is_none_or(|(old, _)| *old != digest) {
            // A reference comes from the stored record, so any other would be written without its value.
            let stored = stored.ok_or(Error::LargeValue)?;
            writes.push((key::large_value(node_key, &name), put(stored)));
        }
    }
    Ok(writes)
}

/// All values are written together, so the record must have held them all.
fn locator_with(out_half: &[u8], values: &Values) -> Result<Vec<u8>, Error> {
    let (_, locator) = edge_of_half(out_half).map_err(|_| Error::OtherKey)?;
    if values.is_empty() {
        return Ok(locator.encode());
    }
    let values = values
        .values()
        .map(|(_, stored)| stored.as_deref().map(serde_bytes::Bytes::new));
    let values = Option::from_iter(values).ok_or(Error::LargeValue)?;
    Ok(LoadedLocator { locator, values }.encode())
}

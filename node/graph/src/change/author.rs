//! The users and the metadata of a transaction, as the change stream stores them from format level 4 on.

use std::sync::Arc;

use serde::{Deserialize, Serialize};

use crate::cell::properties_memory;
use crate::limits::check_value;
use crate::value::{Properties, Value};

const FORMAT: u8 = 1;
/// The metadata of a transaction takes at most this much memory.
const MAX_METADATA_BYTES: usize = 8 << 10;
/// The key of the entry that counts the entries which were left out. It lacks the prefix `kotoba.` of options, so that a consumer
/// can give the metadata of a change to a transaction of its own.
const OMITTED: &str = "_omitted";

/// The author of a transaction. A name is empty if the client has not logged in.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Author {
    /// The user who has logged in.
    pub authenticated_user: String,
    /// The user whose rights the transaction has. It differs from the other user under impersonation.
    pub executing_user: String,
    /// Invariant: this is a result of [`bounded_metadata`].
    pub metadata: Properties,
}

/// An encoded [`Author`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct StoredAuthor(Arc<[u8]>);

#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("the author of a transaction cannot be read")]
pub struct UnreadableAuthor;

impl Author {
    /// Returns the author of a transaction that has neither metadata nor an impersonated user.
    pub fn of_user(name: &str) -> Self {
        Author {
            authenticated_user: name.to_owned(),
            executing_user: name.to_owned(),
            metadata: Properties::new(),
        }
    }

    /// Returns none for an anonymous author without metadata, which is not stored.
    pub fn encode(&self) -> Option<StoredAuthor> {
        if *self == Author::default() {
            return None;
        }
        let bytes = postcard::to_extend(self, vec![FORMAT]).expect("a vector takes every byte");
        Some(StoredAuthor(bytes.into()))
    }

    pub fn decode(bytes: &[u8]) -> Result<Self, UnreadableAuthor> {
        let fields = bytes.strip_prefix(&[FORMAT]).ok_or(UnreadableAuthor)?;
        postcard::from_bytes(fields).map_err(|_| UnreadableAuthor)
    }

    /// Returns about how much memory the author takes.
    pub fn memory_bytes(&self) -> usize {
        self.authenticated_user.len() + self.executing_user.len() + properties_memory(&self.metadata)
    }
}

impl StoredAuthor {
    pub fn as_bytes(&self) -> &[u8] {
        &self.0
    }

    /// Returns a hash that only equal authors have in common.
    pub fn digest(&self) -> [u8; 32] {
        blake3::hash(&self.0).into()
    }
}

/// Returns the metadata without the entries that no property could hold, and without the largest ones if it is too large.
///
/// The transaction is not refused, because earlier releases have accepted any metadata. The small entries stay, because those
/// are the ones by which consumers select changes.
pub fn bounded_metadata(metadata: Properties) -> Properties {
    let is_storable = |value: &Value| check_value(value, 0).is_ok();
    if properties_memory(&metadata) <= MAX_METADATA_BYTES && metadata.values().all(is_storable) {
        return metadata;
    }
    let count = metadata.len();
    let storable = metadata.into_iter().filter(|(_, value)| is_storable(value));
    let mut entries = Vec::from_iter(storable.map(|entry| Properties::from([entry])));
    entries.sort_by_cached_key(properties_memory);

    let mut kept = Properties::from([(OMITTED.to_owned(), Value::Null)]);
    let mut omitted = count;
    for entry in entries {
        let mut larger = kept.clone();
        larger.extend(entry);
        if properties_memory(&larger) > MAX_METADATA_BYTES {
            break;
        }
        kept = larger;
        omitted -= 1;
    }
    kept.insert(OMITTED.to_owned(), Value::Integer(omitted as i64));
    kept
}

#[cfg(test)]
mod tests {
    use super::*;

    fn metadata<const N: usize>(entries: [(&str, Value); N]) -> Properties {
        entries.map(|(key, value)| (key.to_owned(), value)).into()
    }

    #[test]
    fn the_stored_form_is_fixed() {
        let author = Author {
            authenticated_user: "ada".to_owned(),
            executing_user: "bo".to_owned(),
            metadata: metadata([("k", Value::Null)]),
        };
        let bytes = [1, 3, b'a', b'd', b'a', 2, b'b', b'o', 1, 1, b'k', 0];
        assert_eq!(author.encode().unwrap().as_bytes(), bytes);
        assert_eq!(Author::decode(&bytes), Ok(author));
        assert_eq!(Author::decode(&bytes[..5]), Err(UnreadableAuthor));
        assert_eq!(Author::of_user("").encode(), None);
    }

    #[test]
    fn large_and_deep_entries_are_counted_and_the_small_ones_stay() {
        let deep = (0..40).fold(Value::Null, |inner, _| Value::List(vec![inner]));
        let large = Value::String("x".repeat(MAX_METADATA_BYTES));
        let bounded = bounded_metadata(metadata([("a", large), ("app", "shop".into()), ("deep", deep)]));
        assert_eq!(bounded, metadata([("app", "shop".into()), (OMITTED, 2.into())]));
        assert_eq!(bounded_metadata(bounded.clone()), bounded);
    }

    #[test]
    fn many_small_entries_are_bounded_too() {
        let many = Properties::from_iter((0..10_000).map(|number| (number.to_string(), Value::Integer(number))));
        let bounded = bounded_metadata(many);
        assert!(properties_memory(&bounded) <= MAX_METADATA_BYTES && bounded.len() > 50);
        assert_eq!(bounded[OMITTED], Value::Integer(10_001 - bounded.len() as i64));
    }
}

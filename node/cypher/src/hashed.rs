//! Hash tables for lookups. Their order differs from run to run, so nothing may iterate over them.

use foldhash::fast::RandomState;

pub type HashMap<K, V> = hashbrown::HashMap<K, V, RandomState>;
#[allow(clippy::disallowed_types, reason = "nothing iterates over it")]
pub type HashSet<T> = hashbrown::HashSet<T, RandomState>;

//! Hashes values. Those that [`Datum::ordered`] calls equal, such as 1 and 1.0, have the same hash.

use std::hash::{BuildHasher, Hash, Hasher};
use std::sync::LazyLock;

use foldhash::fast::RandomState;

use super::Datum;

static SEED: LazyLock<RandomState> = LazyLock::new(RandomState::default);

pub fn hash_of<'a>(values: impl IntoIterator<Item = &'a Datum>) -> u64 {
    let mut hasher = SEED.build_hasher();
    values.into_iter().for_each(|value| add(value, &mut hasher));
    hasher.finish()
}

fn add(value: &Datum, hasher: &mut impl Hasher) {
    match value {
        Datum::Null => {}
        Datum::Boolean(boolean) => boolean.hash(hasher),
        Datum::Integer(integer) => integer.hash(hasher),
        Datum::Float(float) if float.is_nan() || (*float as i64) as f64 == *float => (*float as i64).hash(hasher),
        Datum::Float(float) => float.to_bits().hash(hasher),
        Datum::String(text) => text.as_str().hash(hasher),
        Datum::List(list) => {
            list.len().hash(hasher);
            list.iter().for_each(|element| add(element, hasher));
        }
        Datum::Map(map) => {
            for (key, value) in map.iter() {
                key.hash(hasher);
                add(value, hasher);
            }
        }
        Datum::Node(id) => id.hash(hasher),
        Datum::Edge(edge) => edge.id.hash(hasher),
        Datum::Path(path) => {
            path.start.hash(hasher);
            path.edges.iter().for_each(|edge| edge.id.hash(hasher));
        }
        Datum::Other(value) => {
            let mut bytes = Vec::new();
            value.put_ordered(&mut bytes);
            bytes.hash(hasher);
        }
    }
}

//! Values while a statement runs. They are cheap to clone, and large ones count against the statement's memory for as long as any
//! row holds them.

mod arithmetic;
mod compare;
mod hash;
mod kinds;
mod map;
mod reference_systems;
mod shared;
mod text;
mod value_type;

use std::sync::{Arc, LazyLock};

pub use arithmetic::{Arithmetic, calculate, negate};
pub use compare::{Ordered, compare};
pub use hash::hash_of;
pub use kinds::Kinds;
use kotoba_graph::id::EntityId;
use kotoba_graph::record::Locator;
use kotoba_graph::value::{Value, ValueRef, Vector};
pub use map::{Map, MapShape};
pub use reference_systems::{SYSTEMS, name_of_system};
use shared::Weight;
pub use shared::{Identity, Shared};
pub use value_type::{BaseType, ValueType};

use crate::error::{Error, ErrorKind, Result};
use crate::meter::Meter;

/// Lists and maps inside each other. Comparing and dropping a value recurse so deep.
const MAX_DEPTH: u32 = 64;
/// A key of a map takes this much beside its characters.
const KEY_BYTES: usize = 40;
/// The list of a map's keys takes this much beside them.
const KEY_LIST_BYTES: usize = 48;
/// Larger keys count for every map that shares them, because a single one of those maps can keep them.
const MAX_SHARED_KEY_BYTES: usize = 1 << 10;
/// A map in a result or in a value of the graph is a B-tree, whose first node takes this much.
const TREE_BYTES: usize = 600;
/// A larger list or map is not converted to a value of the graph, whose memory nothing would count.
pub const MAX_CONVERTED_BYTES: usize = 64 << 20;
pub const EDGE_BYTES: usize = 96;

#[derive(Clone, Debug, Default)]
pub enum Datum {
    #[default]
    Null,
    Boolean(bool),
    Integer(i64),
    Float(f64),
    String(Shared<String>),
    List(Shared<Vec<Datum>>),
    Map(Shared<Map>),
    Node(EntityId),
    Edge(Arc<Edge>),
    Path(Shared<Path>),
    /// Bytes, a link, a point, a vector, a UUID, or a temporal value.
    Other(Shared<Value>),
}

/// What the key of an edge says.
#[derive(Debug)]
pub struct Edge {
    pub id: EntityId,
    pub locator: Locator,
}

impl Edge {
    pub fn other_end(&self, end: EntityId) -> EntityId {
        match self.locator.source == end {
            true => self.locator.target,
            false => self.locator.source,
        }
    }
}

#[derive(Debug)]
pub struct Path {
    pub start: EntityId,
    pub edges: Vec<Arc<Edge>>,
}

impl Path {
    pub fn nodes(&self) -> impl Iterator<Item = EntityId> + '_ {
        let ends = self.edges.iter().scan(self.start, |node, edge| {
            *node = edge.other_end(*node);
            Some(*node)
        });
        std::iter::once(self.start).chain(ends)
    }
}

impl Datum {
    pub fn is_null(&self) -> bool {
        matches!(self, Datum::Null)
    }

    pub fn is_entity(&self) -> bool {
        matches!(self, Datum::Node(_) | Datum::Edge(_))
    }

    #[inline]
    pub fn as_node(&self) -> Option<EntityId> {
        match self {
            Datum::Node(id) => Some(*id),
            _ => None,
        }
    }

    /// Returns the id of an edge, or the ids in a list of edges.
    pub fn edge_ids(&self) -> impl Iterator<Item = EntityId> {
        self.as_elements().iter().filter_map(|value| match value {
            Datum::Edge(edge) => Some(edge.id),
            _ => None,
        })
    }

    pub fn as_str(&self) -> Option<&str> {
        match self {
            Datum::String(text) => Some(text),
            _ => None,
        }
    }

    pub fn as_integer(&self) -> Option<i64> {
        match self {
            Datum::Integer(integer) => Some(*integer),
            _ => None,
        }
    }

    /// Of any number.
    pub fn as_float(&self) -> Option<f64> {
        match self {
            Datum::Integer(integer) => Some(*integer as f64),
            Datum::Float(float) => Some(*float),
            _ => None,
        }
    }

    pub fn as_list(&self) -> Option<&[Datum]> {
        match self {
            Datum::List(list) => Some(list),
            _ => None,
        }
    }

    /// Returns the entries of a map. Any other value has none.
    pub fn as_entries(&self) -> &Map {
        static EMPTY: LazyLock<Map> = LazyLock::new(Map::new);
        match self {
            Datum::Map(map) => map,
            _ => &EMPTY,
        }
    }

    /// Returns the labels or types that a string or a list of strings names.
    pub fn as_names(&self) -> Result<Vec<&str>> {
        let values = self.as_list().unwrap_or(std::slice::from_ref(self));
        let refusal = |value: &Datum| value.mismatch("a label or a type", Kinds::STRING);
        values
            .iter()
            .map(|value| value.as_str().ok_or_else(|| refusal(value)))
            .collect()
    }

    pub fn map_of<const N: usize>(entries: [(&str, Datum); N]) -> Self {
        Map::from(entries.map(|(key, value)| (key.to_owned(), value))).into()
    }

    /// Takes a map that shares its keys with so many maps, itself included.
    pub fn of_one_of_maps(map: Map, maps: usize) -> Self {
        let size = map.keys().map(String::len).sum();
        let held = KEY_LIST_BYTES + KEY_BYTES * map.len() + size;
        let keys = Weight {
            size,
            uncharged: if held > MAX_SHARED_KEY_BYTES {
                held
            } else {
                held.div_ceil(maps)
            },
            depth: 0,
            maps: 1,
        };
        let weight = map.values().fold(keys, |sum, value| sum + value.weight());
        Datum::Map(Shared::new(map, weight.deeper()))
    }

    pub fn is_shared_list(&self) -> bool {
        matches!(self, Datum::List(list) if list.has_clones())
    }

    /// Does the same as `+`. A list that nothing else holds grows in place.
    pub fn plus(self, other: &Datum) -> Result<Self> {
        let list = match self {
            Datum::List(list) if !other.is_null() => list,
            left => return calculate(Arithmetic::Add, &left, other),
        };
        match list.try_into_inner() {
            Ok((mut elements, weight)) => {
                let added = other.as_elements();
                let added_weight = added
                    .iter()
                    .fold(Weight::flat(0), |sum, element| sum + element.weight());
                elements.extend_from_slice(added);
                Ok(Datum::List(Shared::new(elements, weight + added_weight.deeper())))
            }
            Err(list) => calculate(Arithmetic::Add, &Datum::List(list), other),
        }
    }

    pub fn of_count(count: usize) -> Self {
        Datum::Integer(count as i64)
    }

    /// Returns the elements of a list. Where a list is expected, null has no elements, and any other value is a list of one.
    pub fn as_elements(&self) -> &[Datum] {
        match self {
            Datum::Null => &[],
            Datum::List(list) => list,
            single => std::slice::from_ref(single),
        }
    }

    /// Returns a number without its fraction. Drivers for JavaScript send positions and lengths as floats.
    pub fn as_truncated_integer(&self) -> Option<i64> {
        match self {
            Datum::Float(float) => Some(*float as i64),
            other => other.as_integer(),
        }
    }

    pub fn as_other(&self) -> Option<&Value> {
        match self {
            Datum::Other(value) => Some(value),
            _ => None,
        }
    }

    pub fn as_vector(&self) -> Option<&Vector> {
        match self.as_other()? {
            Value::Vector(vector) => Some(vector),
            _ => None,
        }
    }

    /// Returns true, false or unknown. A list is true unless it is empty.
    #[inline]
    pub fn truth(&self) -> Result<Option<bool>> {
        match self {
            Datum::Null => Ok(None),
            Datum::Boolean(boolean) => Ok(Some(*boolean)),
            Datum::List(list) => Ok(Some(!list.is_empty())),
            other => Err(other.mismatch("a condition", Kinds::BOOLEAN)),
        }
    }

    /// The error for a value of a type that has no place here.
    pub fn mismatch(&self, place: &str, wanted: Kinds) -> Error {
        ErrorKind::Type.error(format!(
            "InvalidArgumentType: {place} takes {wanted}, not {}",
            self.kind()
        ))
    }

    /// The same as the graph's value; none where it holds a node, an edge or a path, or is a list or a map that is too large.
    pub fn to_value(&self) -> Option<Value> {
        if matches!(self, Datum::List(_) | Datum::Map(_)) && self.converted_bytes() > MAX_CONVERTED_BYTES {
            return None;
        }
        Some(match self {
            Datum::Null => Value::Null,
            Datum::Boolean(boolean) => Value::Boolean(*boolean),
            Datum::Integer(integer) => Value::Integer(*integer),
            Datum::Float(float) => Value::Float(*float),
            Datum::String(text) => Value::String(String::clone(text)),
            Datum::List(list) => Value::List(list.iter().map(Datum::to_value).collect::<Option<_>>()?),
            Datum::Map(map) => {
                let entries = map.iter().map(|(key, value)| Some((key.clone(), value.to_value()?)));
                Value::Map(entries.collect::<Option<_>>()?)
            }
            Datum::Other(value) => Value::clone(value),
            Datum::Node(_) | Datum::Edge(_) | Datum::Path(_) => return None,
        })
    }

    #[inline]
    fn weight(&self) -> Weight {
        let own = Weight::flat(size_of::<Datum>());
        match self {
            Datum::Null | Datum::Boolean(_) | Datum::Integer(_) | Datum::Float(_) | Datum::Node(_) => own,
            Datum::Edge(_) => Weight::flat(EDGE_BYTES),
            Datum::String(text) => own + text.weight(),
            Datum::List(list) => own + list.weight(),
            Datum::Map(map) => own + map.weight(),
            Datum::Path(path) => own + path.weight(),
            Datum::Other(value) => own + value.weight(),
        }
    }

    /// The bytes of a copy that shares nothing. Comparing or sending the value is as much work.
    #[inline]
    pub fn size(&self) -> usize {
        self.weight().size
    }

    /// Returns about how much memory the value would take in a result.
    pub fn converted_bytes(&self) -> usize {
        let Weight { size, maps, .. } = self.weight();
        size.saturating_add(maps as usize * TREE_BYTES)
    }

    /// The bytes that the value has not charged itself, and its holder has to.
    pub fn uncharged_bytes(&self) -> usize {
        self.weight().uncharged
    }

    /// Lets a large value that was just made count until it is dropped.
    #[inline]
    pub fn charged(self, meter: &Arc<Meter>) -> Result<Self> {
        match self {
            Datum::Null | Datum::Boolean(_) | Datum::Integer(_) | Datum::Float(_) | Datum::Node(_) => Ok(self),
            shared => shared.charge_content(meter),
        }
    }

    fn charge_content(self, meter: &Arc<Meter>) -> Result<Self> {
        match &self {
            Datum::String(text) => text.charge(meter)?,
            Datum::List(list) => list.charge(meter)?,
            Datum::Map(map) => map.charge(meter)?,
            Datum::Path(path) => path.charge(meter)?,
            Datum::Other(value) => value.charge(meter)?,
            _ => return Ok(self),
        }
        match self.weight().depth <= MAX_DEPTH {
            true => Ok(self),
            false => Err(ErrorKind::Argument.error(format!("lists and maps nest at most {MAX_DEPTH} levels"))),
        }
    }
}

impl From<String> for Datum {
    fn from(text: String) -> Self {
        let weight = Weight::flat(text.capacity());
        Datum::String(Shared::new(text, weight))
    }
}

impl From<&str> for Datum {
    fn from(text: &str) -> Self {
        text.to_owned().into()
    }
}

impl From<Vec<Datum>> for Datum {
    fn from(mut list: Vec<Datum>) -> Self {
        list.shrink_to_fit();
        let weight = list.iter().fold(Weight::flat(0), |sum, element| sum + element.weight());
        Datum::List(Shared::new(list, weight.deeper()))
    }
}

impl FromIterator<Datum> for Datum {
    fn from_iter<I: IntoIterator<Item = Datum>>(elements: I) -> Self {
        Vec::from_iter(elements).into()
    }
}

impl From<Map> for Datum {
    fn from(map: Map) -> Self {
        Datum::of_one_of_maps(map, 1)
    }
}

impl From<Path> for Datum {
    fn from(path: Path) -> Self {
        let weight = Weight::flat(path.edges.len() * EDGE_BYTES);
        Datum::Path(Shared::new(path, weight))
    }
}

impl From<Option<bool>> for Datum {
    fn from(truth: Option<bool>) -> Self {
        truth.map_or(Datum::Null, Datum::Boolean)
    }
}

impl From<Value> for Datum {
    fn from(value: Value) -> Self {
        match value {
            Value::Null => Datum::Null,
            Value::Boolean(boolean) => Datum::Boolean(boolean),
            Value::Integer(integer) => Datum::Integer(integer),
            Value::Float(float) => Datum::Float(float),
            Value::String(text) => text.into(),
            Value::List(list) => list.into_iter().map(Datum::from).collect(),
            Value::Map(map) => Map::from_iter(map.into_iter().map(|(key, value)| (key, value.into()))).into(),
            other => {
                let bytes = if let Value::Bytes(bytes) | Value::Vector(Vector { bytes, .. }) = &other {
                    bytes.len()
                } else {
                    0
                };
                // The text of a vector with narrow coordinates is several times as large as its bytes.
                let size = match &other {
                    Value::Vector(vector) => bytes.max(4 * vector.dimensions()),
                    _ => bytes,
                };
                Datum::Other(Shared::new(
                    other,
                    Weight {
                        size,
                        ..Weight::flat(bytes)
                    },
                ))
            }
        }
    }
}

impl From<&ValueRef<'_>> for Datum {
    #[inline]
    fn from(value: &ValueRef) -> Self {
        match *value {
            ValueRef::Integer(integer) => Datum::Integer(integer),
            ValueRef::Float(float) => Datum::Float(float),
            ValueRef::String(text) => text.into(),
            ValueRef::Floats(floats) => floats.iter().map(Datum::Float).collect(),
            _ => Value::from(value).into(),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// A result converts each of its strings, and its limit can be raised.
    #[test]
    fn a_string_of_any_size_is_converted_but_a_large_list_is_not() {
        let text = Datum::from("x".repeat(MAX_CONVERTED_BYTES + 1));
        assert!(text.to_value().is_some());
        assert!(Datum::from(vec![text]).to_value().is_none());
    }
}

//! Equality, comparison and order. Scalars go by the rules of the graph's values; nodes, edges and paths are added here.

use std::cmp::Ordering;

use kotoba_graph::value::Value;

use super::{Datum, Kinds, Path};

/// How two values relate where `<` is asked.
pub enum Relation {
    Is(Ordering),
    /// NaN is neither below, equal to nor above a number.
    Unordered,
    /// The values are equal, but their type has no order, so only `<=` and `>=` have an answer.
    EqualWithoutOrder,
    Unknown,
}

#[inline]
pub fn compare(left: &Datum, right: &Datum) -> Relation {
    match (left, right) {
        (Datum::Integer(left), Datum::Integer(right)) => Relation::Is(left.cmp(right)),
        _ => compare_any(left, right),
    }
}

fn compare_any(left: &Datum, right: &Datum) -> Relation {
    match (left, right) {
        (Datum::String(left), Datum::String(right)) => Relation::Is(left.as_str().cmp(right)),
        (Datum::Boolean(left), Datum::Boolean(right)) => Relation::Is(left.cmp(right)),
        (Datum::Node(_), Datum::Node(_)) | (Datum::Edge(_), Datum::Edge(_)) | (Datum::Path(_), Datum::Path(_)) => {
            Relation::Is(left.ordered(right))
        }
        (Datum::Other(left), Datum::Other(right)) => match left.compared(right) {
            Some(ordering) => Relation::Is(ordering),
            None if left.same(right) == Some(true) => Relation::EqualWithoutOrder,
            None => Relation::Unknown,
        },
        (Datum::List(left), Datum::List(right)) => {
            compare_elements(left.iter(), right.iter()).unwrap_or(Relation::Is(left.len().cmp(&right.len())))
        }
        (Datum::Map(left), Datum::Map(right)) => {
            match left.len().cmp(&right.len()).then_with(|| left.keys().cmp(right.keys())) {
                Ordering::Equal => {
                    compare_elements(left.values(), right.values()).unwrap_or(Relation::Is(Ordering::Equal))
                }
                by_keys => Relation::Is(by_keys),
            }
        }
        _ => match number(left).zip(number(right)) {
            Some((left, right)) => left.compared(&right).map_or(Relation::Unordered, Relation::Is),
            None => Relation::Unknown,
        },
    }
}

/// Compares the first pair of elements that is not known to be equal. Returns `None` if there is no such pair.
fn compare_elements<'a>(
    left: impl Iterator<Item = &'a Datum>,
    right: impl Iterator<Item = &'a Datum>,
) -> Option<Relation> {
    let (left, right) = left.zip(right).find(|(left, right)| left.same(right) != Some(true))?;
    Some(match compare(left, right) {
        Relation::Is(ordering) => Relation::Is(ordering),
        Relation::Unordered | Relation::EqualWithoutOrder | Relation::Unknown => Relation::Unknown,
    })
}

impl Relation {
    pub fn holds(self, test: fn(Ordering) -> bool) -> Option<bool> {
        match self {
            Relation::Is(ordering) => Some(test(ordering)),
            Relation::Unordered => Some(false),
            Relation::EqualWithoutOrder => test(Ordering::Equal).then_some(true),
            Relation::Unknown => None,
        }
    }
}

fn number(datum: &Datum) -> Option<Value> {
    match datum {
        Datum::Integer(integer) => Some(Value::Integer(*integer)),
        Datum::Float(float) => Some(Value::Float(*float)),
        _ => None,
    }
}

impl Datum {
    /// `=`; none where a null decides.
    pub fn same(&self, other: &Datum) -> Option<bool> {
        match (self, other) {
            (Datum::Null, _) | (_, Datum::Null) => None,
            (Datum::List(left), Datum::List(right)) if left.len() == right.len() => all_same(left.iter(), right.iter()),
            (Datum::Map(left), Datum::Map(right)) if left.keys().eq(right.keys()) => {
                all_same(left.values(), right.values())
            }
            (Datum::List(_) | Datum::Map(_), _) => Some(false),
            (Datum::Other(left), Datum::Other(right)) => left.same(right),
            (Datum::Float(float), _) if float.is_nan() => Some(false),
            _ => Some(self.is_same_key(other)),
        }
    }

    /// Returns whether two values belong to the same group.
    #[inline]
    pub fn is_same_key(&self, other: &Datum) -> bool {
        match (self, other) {
            (Datum::Integer(left), Datum::Integer(right)) => left == right,
            (Datum::Node(left), Datum::Node(right)) => left == right,
            (Datum::String(left), Datum::String(right)) => left.as_str() == right.as_str(),
            _ => self.ordered(other).is_eq(),
        }
    }

    /// The total order of ORDER BY. Values that it calls equal are one group, and one for DISTINCT.
    pub fn ordered(&self, other: &Datum) -> Ordering {
        match (self, other) {
            (Datum::Integer(left), Datum::Integer(right)) => left.cmp(right),
            (Datum::String(left), Datum::String(right)) => left.as_str().cmp(right),
            (Datum::Boolean(left), Datum::Boolean(right)) => left.cmp(right),
            (Datum::Node(left), Datum::Node(right)) => left.to_short().cmp(&right.to_short()),
            (Datum::Edge(left), Datum::Edge(right)) => left.id.to_short().cmp(&right.id.to_short()),
            (Datum::Path(left), Datum::Path(right)) => ids(left).cmp(ids(right)),
            (Datum::Other(left), Datum::Other(right)) => left.ordered(right),
            (Datum::List(left), Datum::List(right)) => {
                first_difference(left.iter(), right.iter()).then(left.len().cmp(&right.len()))
            }
            (Datum::Map(left), Datum::Map(right)) => (left.len().cmp(&right.len()))
                .then_with(|| left.keys().cmp(right.keys()))
                .then_with(|| first_difference(left.values(), right.values())),
            _ => match number(self).zip(number(other)) {
                Some((left, right)) => left.ordered(&right),
                None => self.rank().cmp(&other.rank()),
            },
        }
    }

    fn rank(&self) -> u8 {
        match self {
            Datum::Map(_) => 0,
            Datum::Node(_) => 1,
            Datum::Edge(_) => 2,
            Datum::List(_) => 3,
            Datum::Path(_) => 4,
            Datum::Other(_) => match self.kind() {
                Kinds::BYTES => 7,
                Kinds::UUID => 9,
                _ => 5,
            },
            Datum::String(_) => 6,
            Datum::Boolean(_) => 8,
            Datum::Integer(_) | Datum::Float(_) => 10,
            Datum::Null => 11,
        }
    }
}

fn ids(path: &Path) -> impl Iterator<Item = u64> + '_ {
    let edges = path.edges.iter().map(|edge| edge.id);
    std::iter::once(path.start).chain(edges).map(|id| id.to_short())
}

/// False as soon as one pair differs, whatever is not known about the others.
fn all_same<'a>(left: impl Iterator<Item = &'a Datum>, right: impl Iterator<Item = &'a Datum>) -> Option<bool> {
    let mut all = Some(true);
    for (left, right) in left.zip(right) {
        match left.same(right) {
            Some(true) => {}
            Some(false) => return Some(false),
            None => all = None,
        }
    }
    all
}

fn first_difference<'a>(left: impl Iterator<Item = &'a Datum>, right: impl Iterator<Item = &'a Datum>) -> Ordering {
    let mut orderings = left.zip(right).map(|(left, right)| left.ordered(right));
    orderings.find(|ordering| ordering.is_ne()).unwrap_or(Ordering::Equal)
}

/// A value as the key of a map or a set.
#[derive(Clone, Debug)]
pub struct Ordered(pub Datum);

impl Ord for Ordered {
    fn cmp(&self, other: &Self) -> Ordering {
        self.0.ordered(&other.0)
    }
}

impl PartialOrd for Ordered {
    fn partial_cmp(&self, other: &Self) -> Option<Ordering> {
        Some(self.cmp(other))
    }
}

impl PartialEq for Ordered {
    fn eq(&self, other: &Self) -> bool {
        self.cmp(other).is_eq()
    }
}

impl Eq for Ordered {}

//! Which index serves a search, and which of its entries are read. They are candidates: the caller tests the filters on their
//! records. It also reads the index's marker at its snapshot, and scans where that is absent.

use std::collections::BTreeSet;

use super::{Rule, Schema};
use crate::id::Slot;
use crate::key::SlotRange;
use crate::key::index::{Prefix, marker, without_entity, without_slot};
use crate::query::{Filter, Test};
use crate::read::{Read, SlotScan};
use crate::value::Value;

/// Lists of values multiply. Beyond so many ranges a property only has to exist.
const MAX_RANGES: usize = 100_000;
/// An entry holds a string of this length whole, even if each of its bytes is escaped.
const MAX_EXACT_TEXT_BYTES: usize = 250;

/// What a filter says of its property, the least first. Each implies that the property exists.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Shape {
    Present,
    Range,
    Equal,
}

/// Of two the greater is better.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Choice {
    /// One entity at most has each combination of values.
    pub is_unique: bool,
    /// Leading properties whose values are given.
    pub equal: usize,
    pub has_range: bool,
    pub rule: u32,
}

#[derive(Clone, Debug)]
pub struct Lookup {
    /// They do not overlap. Each with the one slot that it lies in, where that is known.
    pub ranges: Vec<(SlotRange, Option<Slot>)>,
    pub index: u32,
    pub marker: Marker,
    /// The entries are spread over all slots.
    pub is_hashed: bool,
    /// Each range holds the entries of one combination of values.
    pub has_whole_values: bool,
}

/// The keys that show that an index is complete. It is enough if one of them exists.
#[derive(Clone, Debug)]
pub struct Marker {
    original: Vec<u8>,
    /// A copy in a partition that has come from a split. It may be missing.
    copy: Option<Vec<u8>>,
}

impl Marker {
    /// Returns the keys in the order in which they should be read.
    pub fn keys(&self) -> impl Iterator<Item = Vec<u8>> + use<> {
        self.copy.clone().into_iter().chain([self.original.clone()])
    }
}

impl Shape {
    fn of(test: &Test) -> Option<Shape> {
        match test {
            Test::Equal(_) | Test::In(_) => Some(Shape::Equal),
            Test::Less(_) | Test::LessOrEqual(_) | Test::Greater(_) | Test::GreaterOrEqual(_) | Test::StartsWith(_) => {
                Some(Shape::Range)
            }
            Test::NotEqual(_) | Test::Exists => Some(Shape::Present),
            Test::Missing => None,
        }
    }
}

impl Rule {
    /// An entity without one of an index's properties has no entry, so there has to be a filter on each.
    pub fn choice(&self, filters: &[(&str, Shape)]) -> Option<Choice> {
        if self.definition.search().is_some() {
            return None;
        }
        let shape = |name: &String| {
            filters
                .iter()
                .filter(|(key, _)| key == name)
                .map(|(_, shape)| *shape)
                .max()
        };
        let shapes = self
            .definition
            .properties
            .iter()
            .map(shape)
            .collect::<Option<Vec<_>>>()?;
        let equal = shapes.iter().take_while(|shape| **shape == Shape::Equal).count();
        Some(Choice {
            is_unique: self.definition.kind.is_unique() && equal == shapes.len(),
            equal,
            has_range: shapes.get(equal) == Some(&Shape::Range),
            rule: self.id,
        })
    }

    /// Returns a test for the entries that a lookup with these bounds reads from an index on one property.
    ///
    /// The test is true only if the value meets all bounds, whether they are strict or not. Returns none if entries cannot tell that.
    pub fn test_of_inner_entries(&self, bounds: &[&Value]) -> Option<impl Fn(&[u8]) -> bool + use<>> {
        bounds.iter().all(|bound| is_exact_bound(bound)).then_some(())?;
        // NaN lies among the numbers, but meets no bound.
        let values = bounds.iter().copied().chain([&Value::Float(f64::NAN)]);
        let excluded = Vec::from_iter(values.map(|value| self.prefix().and(value).range(&[]).suffix_from));
        Some(move |entry: &[u8]| {
            !excluded
                .iter()
                .any(|value| value == without_entity(without_slot(entry)))
        })
    }
}

impl Schema {
    /// Returns the marker of an index in the partition of a slot, or else in the first partition of the database.
    pub fn marker_near(&self, slot: Option<Slot>, index: u32) -> Marker {
        let slot = slot.unwrap_or(self.options.slots.bounds().0);
        let (founding, (serving, _)) = (self.first_slot(slot), self.serving_partition(slot));
        Marker {
            original: marker(founding, index),
            copy: (serving > founding).then(|| marker(serving, index)),
        }
    }

    pub fn lookup(&self, of_edges: bool, label: &str, filters: &[Filter]) -> Option<Lookup> {
        let shapes = Vec::from_iter(
            filters
                .iter()
                .filter_map(|filter| Some((filter.key.as_str(), Shape::of(&filter.test)?))),
        );
        let best = self
            .rules_of(of_edges, label)
            .filter(|rule| rule.is_searched())
            .filter_map(|rule| rule.choice(&shapes))
            .max()?;
        Some(self.lookup_in(self.rule(best.rule)?, filters))
    }

    /// The filters must imply that every property of the index exists.
    pub fn lookup_in(&self, rule: &Rule, filters: &[Filter]) -> Lookup {
        let tests = |name: &String| {
            Vec::from_iter(
                filters
                    .iter()
                    .filter(|filter| filter.key == *name)
                    .map(|filter| &filter.test),
            )
        };
        let (mut prefixes, mut open) = (BTreeSet::from([rule.prefix()]), None);
        for name in &rule.definition.properties {
            let given = tests(name)
                .into_iter()
                .filter_map(equal_values)
                .min_by_key(|values| values.len());
            let Some(values) = given.filter(|values| values.len().saturating_mul(prefixes.len()) <= MAX_RANGES) else {
                open = Some(tests(name));
                break;
            };
            prefixes = prefixes
                .iter()
                .flat_map(|prefix| values.iter().map(|value| prefix.clone().and(value)))
                .collect();
        }
        let is_hashed = rule.definition.kind.is_unique();
        let range = |prefix: &Prefix| match &open {
            Some(tests) => Some((bounded(prefix, tests)?, None)),
            None => Some((prefix.range(&[]), is_hashed.then(|| self.unique_slot(prefix)))),
        };
        let ranges = Vec::from_iter(prefixes.iter().filter_map(range));
        // In a partition that is asked anyway.
        let slot = ranges.first().and_then(|(_, slot)| *slot);
        Lookup {
            ranges,
            index: rule.id,
            marker: self.marker_near(slot, rule.id),
            is_hashed,
            has_whole_values: open.is_none(),
        }
    }
}

impl Lookup {
    /// The scans of the next range; none behind the last. The values of entries are read, too.
    pub fn next_scans(&mut self, schema: &Schema, limit: usize) -> Option<Vec<Read>> {
        let (range, slot) = self.ranges.pop()?;
        let scan = |slot| {
            let (from, to) = range.in_slot(slot);
            Read::Scan {
                from,
                to,
                limit: Some(limit),
                keys_only: false,
            }
        };
        Some(match slot {
            Some(slot) => vec![scan(slot)],
            None if self.is_hashed => vec![Read::ScanSlots(SlotScan::everywhere(range.clone(), limit, false))],
            None => schema.entry_slots().map(scan).collect(),
        })
    }
}

/// Returns whether `<` compares a bound with all values of its type as their entries sort.
fn is_exact_bound(bound: &Value) -> bool {
    match bound {
        Value::Float(float) => !float.is_nan(),
        Value::String(text) => text.len() <= MAX_EXACT_TEXT_BYTES,
        Value::Integer(_) | Value::Date(_) | Value::LocalTime(_) | Value::LocalDateTime(_) => true,
        Value::Time(_) | Value::DateTime(_) => true,
        _ => false,
    }
}

fn equal_values(test: &Test) -> Option<&[Value]> {
    match test {
        Test::Equal(value) => Some(std::slice::from_ref(value)),
        Test::In(values) => Some(values),
        _ => None,
    }
}

/// Bounds are included, and hold only among values of their own type. None where no entry can be within all of them.
fn bounded(prefix: &Prefix, tests: &[&Test]) -> Option<SlotRange> {
    let around = |bound: &Value| {
        let mut bytes = Vec::new();
        bound.put_ordered(&mut bytes);
        (prefix.range(&bytes), prefix.range(&bytes[..1]))
    };
    let SlotRange {
        mut suffix_from,
        mut suffix_to,
    } = prefix.range(&[]);
    for test in tests {
        let (lower, upper) = match test {
            Test::Greater(bound) | Test::GreaterOrEqual(bound) => around(bound),
            Test::Less(bound) | Test::LessOrEqual(bound) => {
                let (of_bound, of_type) = around(bound);
                (of_type, of_bound)
            }
            Test::StartsWith(text) => {
                let range = prefix.range(&Value::ordered_beginning(text));
                (range.clone(), range)
            }
            _ => continue,
        };
        (suffix_from, suffix_to) = (suffix_from.max(lower.suffix_from), suffix_to.min(upper.suffix_to));
    }
    (suffix_from < suffix_to).then_some(SlotRange { suffix_from, suffix_to })
}

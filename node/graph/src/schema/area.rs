//! Finds the points of an area in an ordinary index.
//!
//! Entries are ordered by x and then by y. An area is therefore read as a strip of x, and the y in each key is tested before
//! its record is read.

use std::ops::RangeInclusive;

use super::{Lookup, Rule, Schema};
use crate::key::SlotRange;
use crate::key::index::without_slot;
use crate::value::{Point, Value};

/// These bytes of an entry without its slot hold the y of a point. The kind, the index, the type, the srid and x come first.
const Y_BYTES: std::ops::Range<usize> = 18..26;

/// Rectangles of one reference system that have the same height.
#[derive(Clone, Debug, PartialEq)]
pub struct Area {
    pub srid: u32,
    /// These ascend, and do not overlap.
    pub xs: Vec<RangeInclusive<f64>>,
    pub ys: RangeInclusive<f64>,
}

impl Area {
    fn corner(&self, x: f64, y: f64) -> Vec<u8> {
        let (srid, z) = (self.srid, None);
        let mut bytes = Vec::new();
        Value::Point(Point { srid, x, y, z }).put_ordered(&mut bytes);
        // Without the flag for z, these bytes also begin the points that have a height.
        bytes.pop();
        bytes
    }

    /// Returns a test for the entries of [`Schema::lookup_area`]. It passes those whose y lies in the area.
    pub fn test_of_entries(&self) -> impl Fn(&[u8]) -> bool + Send + Sync + use<> {
        let [least, most] = [self.ys.start(), self.ys.end()].map(|y| {
            let corner = self.corner(0.0, *y);
            corner[corner.len() - Y_BYTES.len()..].to_vec()
        });
        move |entry| (without_slot(entry).get(Y_BYTES)).is_none_or(|y| (&least[..]..=&most[..]).contains(&y))
    }
}

impl Schema {
    /// The index must have one property.
    pub fn lookup_area(&self, rule: &Rule, area: &Area) -> Lookup {
        let beside = |x: f64, y: f64| rule.prefix().range(&area.corner(x, y));
        let strips = area.xs.iter().rev().map(|xs| SlotRange {
            suffix_from: beside(*xs.start(), *area.ys.start()).suffix_from,
            suffix_to: beside(*xs.end(), *area.ys.end()).suffix_to,
        });
        let strips = strips.filter(|strip| strip.suffix_from < strip.suffix_to);
        Lookup {
            ranges: strips.map(|strip| (strip, None)).collect(),
            ..self.lookup_in(rule, &[])
        }
    }
}

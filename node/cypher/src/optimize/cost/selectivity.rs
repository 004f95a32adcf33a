//! Estimates which part of the nodes passes a test of a property, by running the test on the sample of their label.

use std::cell::RefCell;
use std::cmp::Ordering;
use std::collections::BTreeMap;

use kotoba_graph::pick;

use crate::datum::{Datum, Ordered, compare};
use crate::plan::{Expr, Probe};
use crate::statistics::Statistics;

/// These parts are assumed if there is no sample, or if the operand is not a constant.
const OF_EQUALITY: f64 = 0.05;
const OF_RANGE: f64 = 0.3;
const OF_PREFIX: f64 = 0.05;
const OF_SUBSTRING: f64 = 0.05;
const OF_AREA: f64 = 0.02;
const OF_PRESENCE: f64 = 0.9;
/// A list that is not a constant is assumed to have so many elements.
pub const LIST_LENGTH: f64 = 10.0;

pub struct Selectivities<'a> {
    statistics: &'a Statistics,
    /// The sorted values of a property in the sample of a label.
    values: RefCell<BTreeMap<(String, String), Vec<Ordered>>>,
}

impl<'a> Selectivities<'a> {
    pub fn new(statistics: &'a Statistics) -> Self {
        Selectivities {
            statistics,
            values: RefCell::default(),
        }
    }

    pub fn of(&self, label: Option<&str>, key: &str, probe: Probe, operand: &Expr) -> f64 {
        if probe == Probe::In {
            let one = self.of(label, key, Probe::Equal, &Expr::Parameter(0));
            return (one * length_of(operand)).min(1.0);
        }
        let Some((label, sample)) = label.and_then(|label| self.statistics.samples.get_key_value(label)) else {
            return assumed(probe);
        };
        let mut known = self.values.borrow_mut();
        let values = known.entry((label.clone(), key.to_owned())).or_insert_with(|| {
            let stored = sample
                .records
                .iter()
                .filter_map(|record| pick::node_property(record, key).ok()?);
            let mut values = Vec::from_iter(stored.map(|value| Ordered(Datum::from(&value))));
            values.sort();
            values
        });
        let sampled = sample.records.len().max(1) as f64;
        let one_node = 1.0 / self.statistics.labels.of(label).max(1) as f64;
        let present = values.len() as f64 / sampled;
        let part = match (probe, operand) {
            (Probe::Exists, _) => present,
            (_, Expr::Constant(constant)) => {
                let passing = values
                    .iter()
                    .filter(|Ordered(value)| passes(value, probe, constant))
                    .count();
                // A value that occurs once in the sample may well be unique.
                if probe == Probe::Equal && passing <= 1 {
                    collisions(values, sampled).min(1.0 / sampled)
                } else {
                    (passing as f64).max(0.5) / sampled
                }
            }
            (Probe::Equal, _) => collisions(values, sampled),
            _ => present * assumed(probe),
        };
        part.max(one_node)
    }
}

/// Returns the expected length of a list.
pub fn length_of(list: &Expr) -> f64 {
    match list {
        Expr::List(elements) => elements.len() as f64,
        Expr::Constant(constant) => constant.as_elements().len() as f64,
        _ => LIST_LENGTH,
    }
}

fn assumed(probe: Probe) -> f64 {
    match probe {
        Probe::Equal | Probe::In => OF_EQUALITY,
        Probe::AtMost | Probe::AtLeast => OF_RANGE,
        Probe::StartsWith => OF_PREFIX,
        Probe::Contains | Probe::EndsWith => OF_SUBSTRING,
        Probe::Near | Probe::InBox => OF_AREA,
        Probe::Exists => OF_PRESENCE,
    }
}

fn passes(value: &Datum, probe: Probe, operand: &Datum) -> bool {
    let texts = value.as_str().zip(operand.as_str());
    match probe {
        Probe::Equal | Probe::In => value.same(operand) == Some(true),
        Probe::AtMost => compare(value, operand).holds(Ordering::is_le) == Some(true),
        Probe::AtLeast => compare(value, operand).holds(Ordering::is_ge) == Some(true),
        Probe::StartsWith => texts.is_some_and(|(text, part)| text.starts_with(part)),
        Probe::Contains => texts.is_some_and(|(text, part)| text.contains(part)),
        Probe::EndsWith => texts.is_some_and(|(text, part)| text.ends_with(part)),
        Probe::Near | Probe::InBox | Probe::Exists => true,
    }
}

/// Returns the chance that a node has the same value as another node that has one.
fn collisions(sorted: &[Ordered], sampled: f64) -> f64 {
    let runs = sorted.chunk_by(|one, other| one == other);
    let pairs: usize = runs.map(|run| run.len() * (run.len() - 1)).sum();
    pairs as f64 / (sorted.len() as f64 * (sampled - 1.0)).max(1.0)
}

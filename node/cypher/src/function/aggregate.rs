//! Functions that make one value of many rows. All of them pass over nulls.

use hashbrown::HashTable;
use hashbrown::hash_table::Entry;

use crate::datum::{Arithmetic, Datum, Kinds, calculate, hash_of};
use crate::error::{Error, ErrorKind, Result};

/// A value in a set, beside its own bytes.
const DISTINCT_BYTES: usize = 16;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Aggregation {
    Count,
    Sum,
    Average,
    Min,
    Max,
    Collect,
    SampleDeviation,
    PopulationDeviation,
    ContinuousPercentile,
    DiscretePercentile,
    /// This is `gds.graph.project`. Its rows go to a job instead of an accumulator.
    Projection,
}

pub const NAMED: [(&str, Aggregation); 15] = [
    ("count", Aggregation::Count),
    ("sum", Aggregation::Sum),
    ("avg", Aggregation::Average),
    ("min", Aggregation::Min),
    ("max", Aggregation::Max),
    ("collect", Aggregation::Collect),
    ("stDev", Aggregation::SampleDeviation),
    ("stDevP", Aggregation::PopulationDeviation),
    ("percentileCont", Aggregation::ContinuousPercentile),
    ("percentileDisc", Aggregation::DiscretePercentile),
    ("collect_list", Aggregation::Collect),
    ("stdev_samp", Aggregation::SampleDeviation),
    ("stdev_pop", Aggregation::PopulationDeviation),
    ("percentile_cont", Aggregation::ContinuousPercentile),
    ("percentile_disc", Aggregation::DiscretePercentile),
];

impl Aggregation {
    pub fn named(name: &str) -> Option<Self> {
        NAMED
            .into_iter()
            .find_map(|(own, found)| own.eq_ignore_ascii_case(name).then_some(found))
    }

    /// What it takes, and what it gives.
    pub fn signature(self) -> (&'static [Kinds], Kinds) {
        const SUMMABLE: Kinds = Kinds::NUMBER.or(Kinds::DURATION);
        match self {
            Aggregation::Count => (&[Kinds::ANY], Kinds::INTEGER),
            Aggregation::Sum | Aggregation::Average => (&[SUMMABLE], SUMMABLE),
            Aggregation::Min | Aggregation::Max => (&[Kinds::ANY], Kinds::ANY),
            Aggregation::Collect => (&[Kinds::ANY], Kinds::LIST),
            Aggregation::Projection => (&[Kinds::ANY], Kinds::MAP),
            Aggregation::SampleDeviation | Aggregation::PopulationDeviation => (&[Kinds::NUMBER], Kinds::FLOAT),
            Aggregation::ContinuousPercentile | Aggregation::DiscretePercentile => (&[Kinds::NUMBER; 2], Kinds::NUMBER),
        }
    }
}

/// One aggregation of one group, under way.
#[derive(Default)]
pub struct Accumulator {
    count: i64,
    /// The sum, the least or the greatest so far; of a percentile its fraction.
    value: Datum,
    /// The most that `value` has taken beside itself.
    value_bytes: usize,
    /// Where all of them are needed in the end.
    values: Vec<Datum>,
    seen: HashTable<Datum>,
}

impl Accumulator {
    /// Counts so many rows for `count(*)`.
    #[inline]
    pub fn count_rows(&mut self, rows: i64) -> Result<()> {
        self.count = self.count.checked_add(rows).ok_or_else(too_many_rows)?;
        Ok(())
    }

    /// Takes a value so many more times, after [`Accumulator::add`] has taken it once without DISTINCT.
    pub fn repeat(&mut self, aggregation: Aggregation, value: &Datum, times: i64) -> Result<()> {
        if value.is_null() {
            return Ok(());
        }
        if matches!(aggregation, Aggregation::Sum | Aggregation::Average) {
            let multiple = multiple(value, times)?;
            if !self.add_number(aggregation, &multiple) {
                self.value = self.combined(aggregation, &multiple)?;
            }
        }
        self.count_rows(times)
    }

    /// Returns an accumulator whose result is known.
    pub fn of_result(value: Datum) -> Self {
        Accumulator {
            value,
            ..Accumulator::default()
        }
    }

    /// Takes the arguments of one row; gives how many bytes it holds more.
    #[inline]
    pub fn add(
        &mut self,
        aggregation: Aggregation,
        is_distinct: bool,
        value: &Datum,
        percentile: Option<&Datum>,
    ) -> Result<usize> {
        if value.is_null() || (is_distinct && !self.is_new(value)) {
            return Ok(0);
        }
        if !is_distinct && self.add_number(aggregation, value) {
            self.count += 1;
            return Ok(0);
        }
        self.add_any(aggregation, is_distinct, value, percentile)
    }

    fn is_new(&mut self, value: &Datum) -> bool {
        let found = self
            .seen
            .entry(hash_of([value]), |seen| seen.is_same_key(value), |seen| hash_of([seen]));
        let is_new = matches!(found, Entry::Vacant(_));
        found.or_insert_with(|| value.clone());
        is_new
    }

    /// Handles the most frequent cases in place. Returns false for all others.
    #[inline]
    fn add_number(&mut self, aggregation: Aggregation, value: &Datum) -> bool {
        match (aggregation, &mut self.value, value) {
            (Aggregation::Count, ..) => {}
            (Aggregation::Sum, Datum::Integer(sum), Datum::Integer(value)) => match sum.checked_add(*value) {
                Some(total) => *sum = total,
                None => return false,
            },
            (Aggregation::Sum | Aggregation::Average, Datum::Float(sum), Datum::Float(value)) => *sum += value,
            (Aggregation::Average, Datum::Float(sum), Datum::Integer(value)) => *sum += *value as f64,
            (Aggregation::Min, Datum::Integer(least), Datum::Integer(value)) => *least = *value.min(least),
            (Aggregation::Max, Datum::Integer(greatest), Datum::Integer(value)) => *greatest = *value.max(greatest),
            _ => return false,
        }
        true
    }

    fn add_any(
        &mut self,
        aggregation: Aggregation,
        is_distinct: bool,
        value: &Datum,
        percentile: Option<&Datum>,
    ) -> Result<usize> {
        let wanted = aggregation.signature().0[0];
        if !value.kind().meets(wanted) {
            return Err(value.mismatch("this aggregation", wanted));
        }
        self.count += 1;
        let mut bytes = if is_distinct {
            DISTINCT_BYTES + value.uncharged_bytes()
        } else {
            0
        };
        match aggregation {
            Aggregation::Count => {}
            Aggregation::Sum | Aggregation::Average | Aggregation::Min | Aggregation::Max => {
                self.value = self.combined(aggregation, value)?;
                let growth = self
                    .value
                    .uncharged_bytes()
                    .saturating_sub(size_of::<Datum>() + self.value_bytes);
                self.value_bytes += growth;
                bytes += growth;
            }
            _ => {
                if self.count == 1 {
                    self.value = percentile.map(fraction).transpose()?.unwrap_or_default();
                }
                bytes += value.uncharged_bytes();
                self.values.push(value.clone());
            }
        }
        Ok(bytes)
    }

    fn combined(&self, aggregation: Aggregation, value: &Datum) -> Result<Datum> {
        // A sum of integers may overflow where their mean does not.
        let as_float = value
            .as_float()
            .filter(|_| aggregation == Aggregation::Average)
            .map(Datum::Float);
        let value = as_float.as_ref().unwrap_or(value);
        Ok(match aggregation {
            _ if self.value.is_null() => value.clone(),
            Aggregation::Min => std::cmp::min_by(&self.value, value, |one, other| one.ordered(other)).clone(),
            Aggregation::Max => std::cmp::max_by(value, &self.value, |one, other| one.ordered(other)).clone(),
            _ => add(&self.value, value)?,
        })
    }

    pub fn finish(self, aggregation: Aggregation) -> Result<Datum> {
        Ok(match aggregation {
            Aggregation::Count => Datum::Integer(self.count),
            Aggregation::Sum if self.count == 0 => Datum::Integer(0),
            Aggregation::Sum | Aggregation::Min | Aggregation::Max | Aggregation::Projection => self.value,
            Aggregation::Average => calculate(Arithmetic::Divide, &self.value, &Datum::Integer(self.count))?,
            Aggregation::Collect => self.values.into(),
            Aggregation::SampleDeviation => self.deviation(self.count - 1),
            Aggregation::PopulationDeviation => self.deviation(self.count),
            Aggregation::ContinuousPercentile => self.percentile(true),
            Aggregation::DiscretePercentile => self.percentile(false),
        })
    }

    /// Returns what a later aggregation combines. See [`Grouping::is_partial`](crate::plan::Grouping::is_partial).
    pub fn finish_partially(self, aggregation: Aggregation) -> Result<Datum> {
        match aggregation {
            Aggregation::Sum | Aggregation::Average => Ok(self.value),
            _ => self.finish(aggregation),
        }
    }

    fn deviation(&self, divisor: i64) -> Datum {
        let numbers = || self.values.iter().filter_map(Datum::as_float);
        let mean = numbers().sum::<f64>() / self.count as f64;
        let squares: f64 = numbers().map(|number| (number - mean).powi(2)).sum();
        match self.count {
            0 => Datum::Null,
            1 => Datum::Float(0.0),
            _ => Datum::Float((squares / divisor as f64).sqrt()),
        }
    }

    fn percentile(mut self, interpolates: bool) -> Datum {
        let Some(fraction) = self.value.as_float() else {
            return Datum::Null;
        };
        self.values.sort_by(Datum::ordered);
        if !interpolates {
            let rank = (fraction * self.count as f64).ceil() as usize;
            return self.values.swap_remove(rank.max(1) - 1);
        }
        let position = fraction * (self.count - 1) as f64;
        if position.fract() == 0.0 {
            return self.values.swap_remove(position as usize);
        }
        let number = |position: f64| self.values[position as usize].as_float().unwrap_or(f64::NAN);
        let below = number(position.floor()) * (position.ceil() - position);
        let above = number(position.ceil()) * position.fract();
        Datum::Float(below + above)
    }
}

/// A sum of integers becomes a float when it overflows.
fn add(sum: &Datum, value: &Datum) -> Result<Datum> {
    match (sum, value) {
        (Datum::Integer(sum), Datum::Integer(value)) if sum.checked_add(*value).is_none() => {
            Ok(Datum::Float(*sum as f64 + *value as f64))
        }
        _ => calculate(Arithmetic::Add, sum, value),
    }
}

/// Returns the sum of so many copies of a number or a duration. There is at least one.
fn multiple(value: &Datum, times: i64) -> Result<Datum> {
    match value {
        Datum::Integer(integer) => Ok(integer
            .checked_mul(times)
            .map_or(Datum::Float(*integer as f64 * times as f64), Datum::Integer)),
        Datum::Float(float) => Ok(Datum::Float(float * times as f64)),
        _ if times == 1 => Ok(value.clone()),
        // A product would turn the fields of a duration into floats.
        _ => {
            let half = multiple(value, times / 2)?;
            let even = add(&half, &half)?;
            if times % 2 == 0 { Ok(even) } else { add(&even, value) }
        }
    }
}

pub fn too_many_rows() -> Error {
    ErrorKind::Arithmetic.error("the pattern has more matches than an integer can count")
}

fn fraction(value: &Datum) -> Result<Datum> {
    if !value.kind().meets(Kinds::NUMBER) {
        return Err(value.mismatch("a percentile", Kinds::NUMBER));
    }
    let fraction = value.as_float().filter(|fraction| (0.0..=1.0).contains(fraction));
    let wrong = || ErrorKind::Argument.error("NumberOutOfRange: a percentile must be a number from 0.0 to 1.0");
    fraction.map(Datum::Float).ok_or_else(wrong)
}

//! The duration from one date or time to another.

use kotoba_graph::value::Value;

use super::Form;
use super::calendar::Civil;
use super::duration::{Part, Sum, moved};
use super::moment::Moment;
use crate::error::Result;

/// In which parts the distance is told.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Measure {
    /// Whole months, then whole days, then the rest.
    All,
    Months,
    Days,
    Seconds,
}

/// What one of the two lacks, a date or a zone, it takes from the other.
pub fn between(from: &Moment, to: &Moment, measure: Measure) -> Result<Value> {
    let has_dates = from.date.is_some() && to.date.is_some();
    let completed = |own: &Moment, other: &Moment| Moment {
        date: own.date.or(other.date).or(Some(0)),
        time: own.time.or(Some(0)),
        zone: own.zone.clone().or_else(|| other.zone.clone()),
    };
    let (mut from, end) = (completed(from, to), completed(to, from).instant());
    let to = Moment::at(end, from.zone.as_ref())?;
    let mut sum = Sum::default();
    if has_dates && matches!(measure, Measure::All | Measure::Months) {
        let (first, last) = (Civil::of(from.date.unwrap_or(0)), Civil::of(last_whole_day(&from, &to)));
        let months = i128::from(((last.months() - first.months()) * 32 + last.day - first.day) / 32);
        sum.add(Part::Months, months);
        from = moved(Form::DateTime, from, [months, 0, 0])?;
    }
    if measure == Measure::Days || (has_dates && measure == Measure::All) {
        let days = i128::from(last_whole_day(&from, &to) - from.date.unwrap_or(0));
        sum.add(Part::Days, days);
        from = moved(Form::DateTime, from, [0, days, 0])?;
    }
    if matches!(measure, Measure::All | Measure::Seconds) {
        sum.add(Part::Nanoseconds, end - from.instant());
    }
    sum.into_value()
}

/// The last date on the way to `to` on which the time of `from` is reached.
fn last_whole_day(from: &Moment, to: &Moment) -> i64 {
    let short_by = i64::from(to.date > from.date && to.time < from.time);
    to.date.unwrap_or(0) - short_by + i64::from(to.date < from.date && to.time > from.time)
}

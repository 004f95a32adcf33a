//! Durations: made of their fields, taken apart, scaled, and added to dates, times and each other.

use kotoba_graph::value::{Duration, Value};

use super::Form;
use super::calendar::add_months;
use super::moment::Moment;
use super::{DAY, Fields, SECOND, invalid, out_of_range};
use crate::error::{Error, ErrorKind, Result, quoted};

/// An average month of the Gregorian calendar: a part of a month becomes days by it.
const DAYS_PER_MONTH: f64 = 30.436_875;

/// The three parts of a duration, which do not convert into each other.
#[derive(Clone, Copy)]
pub(super) enum Part {
    Months,
    Days,
    Nanoseconds,
}

const UNITS: [(&str, Part, i64); 11] = [
    ("years", Part::Months, 12),
    ("quarters", Part::Months, 3),
    ("months", Part::Months, 1),
    ("weeks", Part::Days, 7),
    ("days", Part::Days, 1),
    ("hours", Part::Nanoseconds, 3_600 * SECOND),
    ("minutes", Part::Nanoseconds, 60 * SECOND),
    ("seconds", Part::Nanoseconds, SECOND),
    ("milliseconds", Part::Nanoseconds, 1_000_000),
    ("microseconds", Part::Nanoseconds, 1_000),
    ("nanoseconds", Part::Nanoseconds, 1),
];

/// A duration that is being added up. Whole numbers stay exact; a fraction of a part goes to the next smaller one in the end.
#[derive(Default)]
pub(super) struct Sum {
    whole: [i128; 3],
    fraction: [f64; 3],
}

impl Sum {
    pub fn add(&mut self, part: Part, count: i128) {
        self.whole[part as usize] = self.whole[part as usize].saturating_add(count);
    }

    /// `unit` is one of the names of [`UNITS`].
    fn add_units(&mut self, unit: &str, whole: i128, fraction: f64) -> Option<()> {
        let (_, part, length) = UNITS.iter().find(|(name, ..)| *name == unit)?;
        self.add(*part, whole.saturating_mul((*length).into()));
        // A fraction of a nanosecond is cut off. Other fractions are rounded, so that 2.3 seconds stay 2.3 seconds.
        if unit != "nanoseconds" {
            self.fraction[*part as usize] += fraction * *length as f64;
        }
        Some(())
    }

    pub fn into_value(mut self) -> Result<Value> {
        let mut carried = 0.0;
        for (part, smaller) in [(Part::Months, DAYS_PER_MONTH), (Part::Days, DAY as f64)] {
            let amount = self.fraction[part as usize] + carried;
            self.add(part, amount.trunc() as i128);
            let mut fraction = amount.fract();
            // Five days less a quarter are four days and 18 hours, not five days and -6 hours.
            let sign = self.whole[part as usize].signum();
            if fraction * (sign as f64) < 0.0 {
                self.add(part, -sign);
                fraction += sign as f64;
            }
            carried = fraction * smaller;
        }
        let nanoseconds = self.fraction[Part::Nanoseconds as usize] + carried;
        self.add(Part::Nanoseconds, nanoseconds.round() as i128);
        let [months, days, total] = self.whole;
        let narrow = |number: i128| {
            i64::try_from(number)
                .ok()
                .filter(|_| nanoseconds.is_finite())
                .ok_or_else(too_long)
        };
        Ok(Value::Duration(Duration {
            months: narrow(months)?,
            days: narrow(days)?,
            seconds: narrow(total.div_euclid(SECOND.into()))?,
            nanoseconds: total.rem_euclid(SECOND.into()) as u32,
        }))
    }
}

pub(super) fn too_long() -> Error {
    invalid("the duration is too long, or is not a number")
}

fn parts_of(duration: Duration) -> [(Part, i128); 3] {
    let nanoseconds = i128::from(duration.seconds) * i128::from(SECOND) + i128::from(duration.nanoseconds);
    [
        (Part::Months, duration.months.into()),
        (Part::Days, duration.days.into()),
        (Part::Nanoseconds, nanoseconds),
    ]
}

pub fn duration_of_fields(fields: &Fields) -> Result<Value> {
    let mut sum = Sum::default();
    for (name, value) in fields {
        let (whole, fraction) = match value {
            Value::Integer(integer) => ((*integer).into(), 0.0),
            Value::Float(float) => (float.trunc() as i128, float.fract()),
            _ => return Err(invalid(format!("the field {} takes a number", quoted(name)))),
        };
        let unknown = || {
            invalid(format!(
                "a duration has no field {}: name days, hours and the like",
                quoted(name)
            ))
        };
        sum.add_units(name, whole, fraction).ok_or_else(unknown)?;
    }
    // Neo4j reports an overflow as an arithmetic error here, and as an argument error elsewhere.
    sum.into_value()
        .map_err(|error| ErrorKind::Arithmetic.error(error.to_string()))
}

/// The product is exact, also for a factor that a float cannot hold.
pub fn multiply(duration: Duration, factor: i64) -> Result<Value> {
    let mut sum = Sum::default();
    for (part, count) in parts_of(duration) {
        sum.add(part, count.checked_mul(factor.into()).ok_or_else(too_long)?);
    }
    sum.into_value()
}

/// Less than a nanosecond is cut off.
pub fn scale(duration: Duration, factor: f64, divisor: f64) -> Result<Value> {
    let mut sum = Sum::default();
    for (part, count) in parts_of(duration) {
        let (whole, fraction) = if factor.fract() == 0.0 && divisor.fract() == 0.0 {
            let (product, exact_divisor) = (count.checked_mul(factor as i128).ok_or_else(too_long)?, divisor as i128);
            let whole = product.checked_div(exact_divisor).ok_or_else(too_long)?;
            (whole, (product % exact_divisor) as f64 / divisor)
        } else {
            let scaled = count as f64 * factor / divisor;
            (scaled.trunc() as i128, scaled.fract())
        };
        sum.add(part, whole);
        if !matches!(part, Part::Nanoseconds) {
            sum.fraction[part as usize] = fraction;
        }
    }
    sum.into_value()
}

/// Adds a duration, or with a sign of -1 subtracts it; none where the value is no date, time or duration.
pub fn add(value: &Value, duration: Duration, sign: i128) -> Option<Result<Value>> {
    let parts = parts_of(duration).map(|(part, count)| (part, count * sign));
    if let Value::Duration(other) = value {
        let mut sum = Sum::default();
        (parts.into_iter().chain(parts_of(*other))).for_each(|(part, count)| sum.add(part, count));
        return Some(sum.into_value());
    }
    let (form, moment) = Moment::of(value)?;
    Some(moved(form, moment, parts.map(|(_, count)| count)).and_then(|moment| moment.into_value(form)))
}

/// Months and days move the wall clock, and the rest moves the instant: a day is not always 24 hours.
pub(super) fn moved(form: Form, mut moment: Moment, [months, mut days, mut nanoseconds]: [i128; 3]) -> Result<Moment> {
    if form == Form::Date {
        (days, nanoseconds) = (days + nanoseconds / i128::from(DAY), 0);
    }
    if !form.has_date() {
        nanoseconds %= i128::from(DAY);
    }
    // The months can lead to a time that the clocks skip. The days then count from the time that exists.
    for (months, days) in [(months, 0), (0, days)] {
        let Some(date) = moment.date else { break };
        let date = i64::try_from(months).ok().and_then(|months| add_months(date, months));
        let date = date.and_then(|date| i64::try_from(i128::from(date) + days).ok());
        moment.date = Some(
            date.filter(|date| date.unsigned_abs() < 1 << 40)
                .ok_or_else(out_of_range)?,
        );
        moment = Moment::at(moment.instant(), moment.zone.as_ref())?;
    }
    Moment::at(moment.instant() + nanoseconds, moment.zone.as_ref())
}

pub(super) fn field_of_duration(duration: &Duration, name: &str) -> Option<i64> {
    let Duration {
        months, days, seconds, ..
    } = *duration;
    let fraction = i64::from(duration.nanoseconds);
    let in_units = |per_second: i64| {
        seconds
            .checked_mul(per_second)?
            .checked_add(fraction / (SECOND / per_second))
    };
    Some(match name {
        "years" => months / 12,
        "quarters" => months / 3,
        "months" => months,
        "weeks" => days / 7,
        "days" => days,
        "hours" => seconds / 3_600,
        "minutes" => seconds / 60,
        "seconds" => seconds,
        "milliseconds" => in_units(1_000)?,
        "microseconds" => in_units(1_000_000)?,
        "nanoseconds" => in_units(SECOND)?,
        "quartersofyear" => months / 3 % 4,
        "monthsofquarter" => months % 3,
        "monthsofyear" => months % 12,
        "daysofweek" => days % 7,
        "minutesofhour" => seconds / 60 % 60,
        "secondsofminute" => seconds % 60,
        "millisecondsofsecond" => fraction / 1_000_000,
        "microsecondsofsecond" => fraction / 1_000,
        "nanosecondsofsecond" => fraction,
        _ => return None,
    })
}

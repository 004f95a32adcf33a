//! `date.truncate('month', value, {day: 2})` and its like.

use kotoba_graph::value::Value;

use super::Form;
use super::calendar::{Civil, first_of_month, first_of_quarter, first_of_week_year, week_of, weekday};
use super::fields::{check_names, overridden, zone_in};
use super::moment::Moment;
use super::zone::Zone;
use super::{DAY, Fields, SECOND, unsupported};
use crate::error::{Result, quoted};

/// A zone among the fields replaces that of the value, and leaves the wall clock as it is.
pub fn truncate(form: Form, unit: &str, mut moment: Moment, fields: &Fields, now: i128) -> Result<Value> {
    check_names(form, fields)?;
    let unit = unit.to_lowercase();
    let wrong = || {
        unsupported(format!(
            "this value cannot be truncated to a {form:?} by the unit {}",
            quoted(&unit)
        ))
    };
    if form.has_date() && moment.date.is_none() {
        return Err(wrong());
    }
    match nanoseconds_of(&unit) {
        Some(DAY) => moment.time = Some(0),
        Some(length) => moment.time = moment.time.filter(|_| form.has_time()).map(|time| time - time % length),
        None => {
            let first = moment
                .date
                .filter(|_| form.has_date())
                .and_then(|days| first_day(&unit, days));
            (moment.date, moment.time) = (Some(first.ok_or_else(wrong)?), Some(0));
        }
    }
    let fraction = moment.time.ok_or_else(wrong)? % SECOND;
    if let Some(zone) = zone_in(fields)? {
        // A time has no date that would tell the offset of a named zone.
        moment.zone = Some(match form {
            Form::Time => Zone::fixed(zone.at_instant((now / i128::from(SECOND)) as i64).offset),
            _ => zone,
        });
    }
    // A field that is smaller than the unit adds to the part of a second that the truncation has kept.
    let has = |name: &str| fields.contains_key(name);
    let kept = match unit.as_str() {
        "millisecond" if has("microsecond") || has("nanosecond") => Some(fraction / 1_000_000),
        "microsecond" if has("nanosecond") && has("millisecond") => Some(fraction / 1_000 % 1_000),
        "microsecond" if has("nanosecond") => Some(fraction / 1_000),
        _ => None,
    };
    let mut fields = fields.clone();
    if let Some(count) = kept {
        fields.entry(unit).or_insert(count.into());
    }
    overridden(form, &moment, &fields)?.into_value(form)
}

fn nanoseconds_of(unit: &str) -> Option<i64> {
    Some(match unit {
        "day" => DAY,
        "hour" => 3_600 * SECOND,
        "minute" => 60 * SECOND,
        "second" => SECOND,
        "millisecond" => 1_000_000,
        "microsecond" => 1_000,
        _ => return None,
    })
}

fn first_day(unit: &str, days: i64) -> Option<i64> {
    let civil = Civil::of(days);
    let of_years = |years: i64| first_of_month(civil.year - civil.year.rem_euclid(years), 1);
    Some(match unit {
        "millennium" => of_years(1_000),
        "century" => of_years(100),
        "decade" => of_years(10),
        "year" => of_years(1),
        "weekyear" => first_of_week_year(week_of(days).0),
        "quarter" => first_of_quarter(civil.year, civil.quarter()),
        "month" => first_of_month(civil.year, civil.month),
        "week" => days - weekday(days) + 1,
        _ => return None,
    })
}

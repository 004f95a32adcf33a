//! Dates and times by their fields: made of a map, as in `date({year: 1984, week: 10})`, and read, as in `d.year`.

use kotoba_graph::value::Value;
use kotoba_temporal::offset_text;

use super::Form;
use super::calendar::{self, Civil, YEARS, add_months, first_of_month, first_of_quarter, week_of, weekday, within};
use super::duration::field_of_duration;
use super::moment::Moment;
use super::zone::Zone;
use super::{Fields, SECOND, invalid, out_of_range, unsupported};
use crate::error::{Result, quoted};

const DATE_FIELDS: [&str; 8] = [
    "year",
    "month",
    "day",
    "week",
    "dayofweek",
    "quarter",
    "dayofquarter",
    "ordinalday",
];
const TIME_FIELDS: [&str; 6] = ["hour", "minute", "second", "millisecond", "microsecond", "nanosecond"];
const OTHER_FIELDS: [&str; 6] = ["date", "time", "timezone", "weekyear", "epochseconds", "epochmillis"];

/// `now` is in nanoseconds since the epoch: a map with a zone alone asks for the present there.
pub fn from_fields(form: Form, fields: &Fields, now: i128) -> Result<Value> {
    let zone = zone_in(fields)?;
    if zone.is_some() && fields.len() == 1 {
        return Moment::at(now, zone.as_ref())?.into_value(form);
    }
    check_names(form, fields)?;
    let base = base_of(fields, zone.as_ref())?;
    let mut moment = overridden(form, &base, fields)?;
    if let Some(zone) = zone {
        // A time has no date that would tell the offset of a named zone.
        let zone = match form {
            Form::Time => Zone::fixed(zone.at_instant((now / i128::from(SECOND)) as i64).offset),
            _ => zone,
        };
        match moment.zone {
            Some(_) => moment = Moment::at(moment.instant(), Some(&zone))?,
            None => moment.zone = Some(zone),
        }
    }
    moment.into_value(form)
}

pub(super) fn zone_in(fields: &Fields) -> Result<Option<Zone>> {
    match fields.get("timezone") {
        None => Ok(None),
        Some(Value::String(text)) => Zone::parse(text).map(Some),
        Some(_) => Err(invalid("timezone is a string, such as '+01:00' or 'Europe/Berlin'")),
    }
}

pub(super) fn check_names(form: Form, fields: &Fields) -> Result<()> {
    let is_known = |name: &str| match name {
        "datetime" => true,
        "date" => form.has_date(),
        "time" => form.has_time(),
        "timezone" => form.has_zone(),
        "epochseconds" | "epochmillis" => form == Form::DateTime,
        _ => (form.has_date() && DATE_FIELDS.contains(&name)) || (form.has_time() && TIME_FIELDS.contains(&name)),
    };
    let Some(name) = fields.keys().find(|name| !is_known(name)) else {
        return Ok(());
    };
    let message = format!("a {form:?} has no field {}", quoted(name));
    let name = name.as_str();
    let is_of_another_type = [&DATE_FIELDS[..], &TIME_FIELDS, &OTHER_FIELDS].concat().contains(&name);
    Err(if is_of_another_type {
        unsupported(message)
    } else {
        invalid(message)
    })
}

/// What the map takes from other values.
fn base_of(fields: &Fields, zone: Option<&Zone>) -> Result<Moment> {
    for (name, unit) in [("epochseconds", SECOND), ("epochmillis", SECOND / 1_000)] {
        if let Some(count) = integer(fields, name)? {
            let sources = ["epochseconds", "epochmillis", "datetime", "date", "time"];
            if let Some(other) = sources
                .iter()
                .find(|other| **other != name && fields.contains_key(**other))
            {
                return Err(invalid(format!("the fields {name} and {other} exclude each other")));
            }
            return Moment::at(i128::from(count) * i128::from(unit), zone);
        }
    }
    let moment = |name: &str, has_it: fn(Form) -> bool| {
        let Some(value) = fields.get(name) else {
            return Ok(None);
        };
        let message = || format!("the field {name} takes a value that has a {name}");
        match Moment::of(value) {
            Some((form, moment)) if has_it(form) => Ok(Some(moment)),
            Some(_) => Err(unsupported(message())),
            None => Err(invalid(message())),
        }
    };
    let mut base = moment("datetime", Form::has_date)?.unwrap_or_default();
    if let Some(other) = moment("date", Form::has_date)? {
        base.date = other.date;
    }
    if let Some(other) = moment("time", Form::has_time)? {
        (base.time, base.zone) = (other.time, other.zone);
    }
    Ok(base)
}

/// The base with the fields of the map in the place of its own.
pub(super) fn overridden(form: Form, base: &Moment, fields: &Fields) -> Result<Moment> {
    let date = form.has_date().then(|| date_in(fields, base.date)).transpose()?;
    let time = form.has_time().then(|| time_in(fields, base.time)).transpose()?;
    let zone = match form {
        Form::Time => base.zone.as_ref().map(|zone| Zone::fixed(zone.offset)),
        _ => base.zone.clone(),
    };
    if !form.has_date() && base.time.is_none() && !fields.contains_key("hour") {
        return Err(invalid("a time needs its hour"));
    }
    Ok(Moment { date, time, zone })
}

fn integer(fields: &Fields, name: &str) -> Result<Option<i64>> {
    match fields.get(name) {
        None => Ok(None),
        Some(Value::Integer(integer)) => Ok(Some(*integer)),
        Some(_) => Err(invalid(format!("the field {name} takes an integer"))),
    }
}

/// Without a base a field needs the next larger one.
fn check_needs(fields: &Fields, needs: &[(&str, &str)]) -> Result<()> {
    match needs
        .iter()
        .find(|(small, large)| fields.contains_key(*small) && !fields.contains_key(*large))
    {
        Some((small, large)) => Err(invalid(format!("the field {small} needs the field {large}"))),
        None => Ok(()),
    }
}

fn date_in(fields: &Fields, base: Option<i64>) -> Result<i64> {
    let has = |names: &[&str]| names.iter().any(|name| fields.contains_key(*name));
    let ways = [
        &["month", "day"][..],
        &["week", "dayofweek"],
        &["quarter", "dayofquarter"],
        &["ordinalday"],
    ]
    .map(has);
    if ways.iter().filter(|is_used| **is_used).count() > 1 {
        return Err(unsupported(
            "a date can be given by month, by week, by quarter or by day of the year, but only by one of them",
        ));
    }
    if base.is_none() {
        check_needs(
            fields,
            &[("day", "month"), ("dayofweek", "week"), ("dayofquarter", "quarter")],
        )?;
        integer(fields, "year")?.ok_or_else(|| invalid("a date needs its year"))?;
    }
    let get = |name: &str, of_base: &str| -> Result<i64> {
        Ok(integer(fields, name)?
            .or_else(|| field_of_date(base?, of_base))
            .unwrap_or(1))
    };
    let own = |name: &str| get(name, name);
    let date = match (ways, base) {
        ([_, true, ..], _) => calendar::week_date(get("year", "weekyear")?, own("week")?, own("dayofweek")?),
        ([_, _, true, _], Some(base)) if !has(&["dayofquarter"]) => {
            let month = within("quarter", own("quarter")?, 1..=4)? * 3 - 2 + (Civil::of(base).month - 1) % 3;
            return in_month(base, own("year")?, month);
        }
        ([_, _, true, _], _) => calendar::quarter_date(own("year")?, own("quarter")?, own("dayofquarter")?),
        ([.., true], _) => calendar::ordinal_date(own("year")?, own("ordinalday")?),
        (_, Some(base)) if !has(&["day"]) => return in_month(base, own("year")?, own("month")?),
        _ => calendar::calendar_date(own("year")?, own("month")?, own("day")?),
    };
    Ok(date?)
}

/// Moves a date to another year, and then to another month. Each step ends on the last day of a month that is too short.
fn in_month(days: i64, year: i64, month: i64) -> Result<i64> {
    let civil = Civil::of(days);
    let years = within("year", year, YEARS)? - civil.year;
    let months = within("month", month, 1..=12)? - civil.month;
    let moved = add_months(days, years * 12).and_then(|days| add_months(days, months));
    moved.ok_or_else(out_of_range)
}

fn time_in(fields: &Fields, base: Option<i64>) -> Result<i64> {
    if base.is_none() {
        check_needs(fields, &[("minute", "hour"), ("second", "minute")])?;
        check_needs(
            fields,
            &[
                ("millisecond", "second"),
                ("microsecond", "second"),
                ("nanosecond", "second"),
            ],
        )?;
    }
    let base = base.unwrap_or(0);
    let get = |name: &'static str, last| -> Result<i64> {
        let value = integer(fields, name)?.or(field_of_time(base, name));
        Ok(within(name, value.unwrap_or(0), 0..=last)?)
    };
    let seconds = get("hour", 23)? * 3_600 + get("minute", 59)? * 60 + get("second", 59)?;
    let (mut fraction, mut larger_unit) = (None, SECOND);
    for (name, unit) in [("millisecond", 1_000_000), ("microsecond", 1_000), ("nanosecond", 1)] {
        if let Some(count) = integer(fields, name)? {
            *fraction.get_or_insert(0) += within(name, count, 0..=larger_unit / unit - 1)? * unit;
            larger_unit = unit;
        }
    }
    Ok(seconds * SECOND + fraction.unwrap_or(base % SECOND))
}

/// A field of a date, a time or a duration, by its name in lower case; none where the value has no such field.
pub fn field_of(value: &Value, name: &str) -> Option<Value> {
    if let Value::Duration(duration) = value {
        return field_of_duration(duration, name).map(Value::Integer);
    }
    let (form, moment) = Moment::of(value)?;
    let since_epoch = |unit: i64| i64::try_from(moment.instant().div_euclid(unit.into())).ok();
    let integer = match (name, &moment.zone) {
        ("timezone", Some(Zone { name: Some(name), .. })) => return Some(name.as_str().into()),
        ("timezone" | "offset", Some(zone)) => return Some(Value::String(offset_text(zone.offset))),
        ("offsetminutes", Some(zone)) => Some((zone.offset / 60).into()),
        ("offsetseconds", Some(zone)) => Some(zone.offset.into()),
        ("epochseconds", _) if form == Form::DateTime => since_epoch(SECOND),
        ("epochmillis", _) if form == Form::DateTime => since_epoch(SECOND / 1_000),
        _ => (moment.date.and_then(|days| field_of_date(days, name))).or_else(|| field_of_time(moment.time?, name)),
    };
    integer.map(Value::Integer)
}

fn field_of_date(days: i64, name: &str) -> Option<i64> {
    let civil = Civil::of(days);
    Some(match name {
        "year" => civil.year,
        "quarter" => civil.quarter(),
        "month" => civil.month,
        "day" => civil.day,
        "weekyear" => week_of(days).0,
        "week" => week_of(days).1,
        "dayofweek" | "weekday" => weekday(days),
        "dayofquarter" | "quarterday" => days - first_of_quarter(civil.year, civil.quarter()) + 1,
        "ordinalday" => days - first_of_month(civil.year, 1) + 1,
        _ => return None,
    })
}

fn field_of_time(nanoseconds: i64, name: &str) -> Option<i64> {
    let (seconds, fraction) = (nanoseconds / SECOND, nanoseconds % SECOND);
    Some(match name {
        "hour" => seconds / 3_600,
        "minute" => seconds / 60 % 60,
        "second" => seconds % 60,
        "millisecond" => fraction / 1_000_000,
        "microsecond" => fraction / 1_000,
        "nanosecond" => fraction,
        _ => return None,
    })
}

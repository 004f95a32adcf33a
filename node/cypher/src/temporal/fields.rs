//! Dates and times by their fields: made of a map, as in `date({year: 1984, week: 10})`, and read, as in `d.year`.

use kotoba_graph::value::Value;

use super::calendar::{self, Civil, first_of_month, first_of_quarter, week_of, weekday, within};
use super::duration::field_of_duration;
use super::moment::{Form, Moment};
use super::text::offset_text;
use super::zone::Zone;
use super::{Fields, SECOND, invalid};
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

/// `now` is in nanoseconds since the epoch: a map with a zone alone asks for the present there.
pub fn from_fields(form: Form, fields: &Fields, now: i128) -> Result<Value> {
    let zone = zone_in(fields)?;
    if zone.is_some() && fields.len() == 1 {
        return Moment::at(now, zone.as_ref())?.into_value(form);
    }
    check_names(form, fields)?;
    let base = base_of(fields, zone.as_ref())?;
    let mut moment = overridden(form, &base, fields, false)?;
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
    match fields.keys().find(|name| !is_known(name)) {
        Some(name) => Err(invalid(format!("a {form:?} has no field {}", quoted(name)))),
        None => Ok(()),
    }
}

/// What the map takes from other values.
fn base_of(fields: &Fields, zone: Option<&Zone>) -> Result<Moment> {
    for (name, unit) in [("epochseconds", SECOND), ("epochmillis", SECOND / 1_000)] {
        if let Some(count) = integer(fields, name)? {
            return Moment::at(i128::from(count) * i128::from(unit), zone);
        }
    }
    let moment = |name: &str, has_it: fn(Form) -> bool| {
        let value = fields
            .get(name)
            .map(|value| Moment::of(value).filter(|(form, _)| has_it(*form)));
        let wrong = || invalid(format!("the field {name} takes a value that has a {name}"));
        value
            .map(|found| found.map(|(_, moment)| moment).ok_or_else(wrong))
            .transpose()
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

/// The base with the fields of the map in the place of its own. Parts of a second are added to a base that `is_truncated`.
pub(super) fn overridden(form: Form, base: &Moment, fields: &Fields, is_truncated: bool) -> Result<Moment> {
    let date = form.has_date().then(|| date_in(fields, base.date)).transpose()?;
    let time = form
        .has_time()
        .then(|| time_in(fields, base.time, is_truncated))
        .transpose()?;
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
        return Err(invalid(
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
    match ways {
        [_, true, ..] => calendar::week_date(get("year", "weekyear")?, own("week")?, own("dayofweek")?),
        [_, _, true, _] => calendar::quarter_date(own("year")?, own("quarter")?, own("dayofquarter")?),
        [.., true] => calendar::ordinal_date(own("year")?, own("ordinalday")?),
        _ => {
            let (year, month) = (own("year")?, own("month")?);
            let first = calendar::calendar_date(year, month, 1)?;
            // The day of the base gives way to the end of a shorter month.
            let day = integer(fields, "day")?.unwrap_or(own("day")?.min(first_of_month(year, month + 1) - first));
            calendar::calendar_date(year, month, day)
        }
    }
}

fn time_in(fields: &Fields, base: Option<i64>, is_truncated: bool) -> Result<i64> {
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
    let get = |name: &str, last| {
        let value = integer(fields, name)?.or(field_of_time(base, name));
        within(name, value.unwrap_or(0), 0..=last)
    };
    let seconds = get("hour", 23)? * 3_600 + get("minute", 59)? * 60 + get("second", 59)?;
    let (mut fraction, mut larger_unit) = (None, SECOND);
    for (name, unit) in [("millisecond", 1_000_000), ("microsecond", 1_000), ("nanosecond", 1)] {
        if let Some(count) = integer(fields, name)? {
            *fraction.get_or_insert(0) += within(name, count, 0..=larger_unit / unit - 1)? * unit;
            larger_unit = unit;
        }
    }
    let fraction = match fraction {
        Some(given) if is_truncated => within("nanosecond", base % SECOND + given, 0..=SECOND - 1)?,
        given => given.unwrap_or(base % SECOND),
    };
    Ok(seconds * SECOND + fraction)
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

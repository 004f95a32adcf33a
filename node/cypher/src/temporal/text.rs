//! Temporal values from and to their text. `kotoba-temporal` has the formats, and this adds the rules of time zones.

use kotoba_graph::value::{Duration, Value};
use kotoba_temporal::{Notation, ParseError, Reading};

use super::duration::too_long;
use super::moment::Moment;
use super::zone::Zone;
use super::{Form, SECOND, invalid};
use crate::error::{Error, ErrorKind, Result, quoted};

/// Prints a value as `toString` does. Returns nothing if the value is not temporal.
pub fn temporal_text(value: &Value) -> Option<String> {
    if let Value::Duration(duration) = value {
        let duration = kotoba_temporal::Duration {
            months: duration.months,
            days: duration.days,
            seconds: duration.seconds,
            nanoseconds: duration.nanoseconds.into(),
        };
        return Some(duration.to_string());
    }
    let (_, Moment { date, time, zone }) = Moment::of(value)?;
    let reading = Reading {
        date,
        time,
        offset: zone.as_ref().map(|zone| zone.offset),
        zone: zone.as_ref().and_then(|zone| zone.name.as_deref()),
    };
    Some(reading.to_string())
}

/// Reads a date or a time. A time without a date has the offset that its named zone has at `now`.
pub fn parse(form: Form, text: &str, now: i128) -> Result<Value> {
    let reading = Notation::Cypher
        .parse(form, text)
        .map_err(|error| unreadable(text, &format!("{form:?}"), error))?;
    let zone = match (reading.zone.map(Zone::parse).transpose()?, reading.offset) {
        (Some(named), Some(offset)) => Some(Zone { offset, ..named }),
        (Some(named), None) if form == Form::Time => Some(named.at_instant((now / i128::from(SECOND)) as i64)),
        (named, offset) => named.or(offset.map(Zone::fixed)),
    };
    let moment = Moment {
        date: reading.date,
        time: reading.time,
        zone,
    };
    let local = moment.local();
    let value = moment.into_value(form)?;
    if let (Value::DateTime(time), Some(offset)) = (&value, reading.offset) {
        // The second condition catches a time that the clocks skip, which the zone would move to another instant.
        let stated_seconds = local.div_euclid(SECOND.into()) - i128::from(offset);
        if time.offset_seconds != offset || i128::from(time.seconds) != stated_seconds {
            return Err(invalid(format!(
                "the offset of {} is not that of its zone",
                quoted(text)
            )));
        }
    }
    Ok(value)
}

pub fn parse_duration(text: &str) -> Result<Value> {
    let read: kotoba_temporal::Duration = text.parse().map_err(|error| unreadable(text, "Duration", error))?;
    let duration = Duration::normalised(read.months, read.days, read.seconds, read.nanoseconds);
    duration.map(Value::Duration).ok_or_else(too_long)
}

fn unreadable(text: &str, type_name: &str, error: ParseError) -> Error {
    let message = format!("{} cannot be parsed to a {type_name}", quoted(text));
    match error {
        ParseError::Format => ErrorKind::Syntax.error(message),
        // Neo4j reports a week or a day of a quarter that does not exist as an argument error.
        ParseError::Field(field) if matches!(field.name, "week" | "dayOfQuarter") => field.into(),
        ParseError::Field(field) => ErrorKind::Syntax.error(format!("{message}: {field}")),
        ParseError::TooLong => too_long(),
    }
}

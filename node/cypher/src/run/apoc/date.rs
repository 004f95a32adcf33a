//! `apoc.date.*` and `apoc.temporal.*`.

use kotoba_graph::value::Value;
use kotoba_graph::value::zone::offsets_of_local_time;
use kotoba_temporal::calendar::Civil;
use kotoba_temporal::{DAY, SECOND};

use super::failure;
use crate::datum::Datum;
use crate::error::{Error, Result, quoted};
use crate::function::{Arguments, NativeFunction};
use crate::run::native::Group;
use crate::temporal::pattern::{self, Dialect, format_duration};
use crate::temporal::{Form, Moment, Zone};

pub const GROUP: Group = Group {
    functions: FUNCTIONS,
    procedures: &[],
};

const DEFAULT_PATTERN: &str = "yyyy-MM-dd HH:mm:ss";

const FUNCTIONS: &[NativeFunction] = &[
    NativeFunction::seeing_nulls("apoc.date.convert", |a| {
        if a.get(0).is_null() {
            return Ok(Datum::Null);
        }
        in_unit(i128::from(a.integer(0)) * nanoseconds_of(a.text(1))?, a.text(2))
    }),
    NativeFunction::strict("apoc.date.convertFormat", |a| {
        if a.text(0).is_empty() {
            return Ok(Datum::Null);
        }
        let moment = parse(a, a.text(1), Dialect::Formatter)?;
        Ok(format(&moment, a.text(2), Dialect::Formatter)?.into())
    }),
    NativeFunction::strict("apoc.date.format", |a| {
        let instant = i128::from(a.integer(0)) * nanoseconds_of(a.text(1))?;
        let moment = Moment::at(instant, Some(&zone_named(a.text(3))?))?;
        Ok(format(&moment, or_default(a.text(2)), Dialect::Simple)?.into())
    }),
    NativeFunction::strict("apoc.date.parse", parse_instant),
    NativeFunction::strict("apoc.temporal.format", format_temporal),
    NativeFunction::strict("apoc.temporal.toZonedTemporal", parse_zoned),
];

fn as_failure(error: Error) -> Error {
    failure(error.to_string())
}

fn format(moment: &Moment, pattern: &str, dialect: Dialect) -> Result<String> {
    pattern::format(moment, pattern, dialect).map_err(as_failure)
}

fn zone_named(name: &str) -> Result<Zone> {
    pattern::zone_of_argument(name).map_err(as_failure)
}

fn or_default(pattern: &str) -> &str {
    if pattern.is_empty() { DEFAULT_PATTERN } else { pattern }
}

/// Reads the first argument.
fn parse(arguments: &Arguments, pattern: &str, dialect: Dialect) -> Result<Moment> {
    let today = Civil::of((arguments.ambient.statement_began / i128::from(DAY)) as i64);
    pattern::parse(arguments.text(0), or_default(pattern), dialect, today.year).map_err(as_failure)
}

fn parse_instant(arguments: &Arguments) -> Result<Datum> {
    if arguments.text(0).is_empty() {
        return Ok(Datum::Null);
    }
    let mut moment = parse(arguments, arguments.text(2), Dialect::Simple)?;
    let mut zone = zone_named(arguments.text(3))?;
    // Java's older classes take an hour that comes twice for its second time.
    let local_seconds = moment.local().div_euclid(SECOND.into()) as i64;
    let offsets = zone
        .name
        .as_ref()
        .and_then(|name| offsets_of_local_time(name, local_seconds));
    if let Some((_, Some(later))) = offsets {
        zone.offset = later;
    }
    moment.zone.get_or_insert(zone);
    in_unit(moment.instant(), arguments.text(1))
}

fn parse_zoned(arguments: &Arguments) -> Result<Datum> {
    if arguments.text(0).is_empty() {
        return Ok(Datum::Null);
    }
    let mut moment = parse(arguments, arguments.text(1), Dialect::Formatter)?;
    let zone = zone_named(arguments.text(2))?;
    moment.zone.get_or_insert(zone.clone());
    Ok(Moment::at(moment.instant(), Some(&zone))?
        .into_value(Form::DateTime)?
        .into())
}

fn nanoseconds_of(unit: &str) -> Result<i128> {
    let nanoseconds = match unit.to_lowercase().as_str() {
        "" | "ms" | "milli" | "millis" | "milliseconds" => SECOND / 1_000,
        "s" | "second" | "seconds" => SECOND,
        "m" | "minute" | "minutes" => 60 * SECOND,
        "h" | "hour" | "hours" => 3_600 * SECOND,
        "d" | "day" | "days" => DAY,
        _ => return Err(failure(format!("{} is not a unit: use ms, s, m, h or d", quoted(unit)))),
    };
    Ok(nanoseconds.into())
}

fn in_unit(nanoseconds: i128, unit: &str) -> Result<Datum> {
    let count = i64::try_from(nanoseconds / nanoseconds_of(unit)?);
    count
        .map(Datum::Integer)
        .map_err(|_| failure("the time is too large for this unit"))
}

fn format_temporal(arguments: &Arguments) -> Result<Datum> {
    let refusal = || {
        failure(format!(
            "{} cannot be formatted as a date or a time",
            arguments.get(0).kind()
        ))
    };
    let moment = match arguments.get(0).as_other().ok_or_else(refusal)? {
        Value::Duration(duration) => {
            return Ok(format_duration(duration, arguments.text(1)).map_err(as_failure)?.into());
        }
        other => Moment::of(other).ok_or_else(refusal)?.1,
    };
    Ok(format(&moment, arguments.text(1), Dialect::Formatter)?.into())
}

//! `apoc.date.*` and `apoc.temporal.*`.

use kotoba_graph::value::Value;
use kotoba_temporal::{DAY, SECOND};

use super::failure;
use crate::datum::{Datum, Map};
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
    NativeFunction::strict("apoc.date.convertFormat", convert_format),
    NativeFunction::seeing_nulls("apoc.date.fields", fields),
    NativeFunction::strict("apoc.date.format", |a| {
        let instant = i128::from(a.integer(0)) * nanoseconds_of(a.text(1))?;
        let text = pattern::format_instant(instant, &zone_named(a.text(3))?, or_default(a.text(2)));
        Ok(text.map_err(as_failure)?.into())
    }),
    NativeFunction::strict("apoc.date.parse", parse_instant),
    NativeFunction::strict("apoc.temporal.format", format_temporal),
    NativeFunction::strict("apoc.temporal.toZonedTemporal", parse_zoned),
];

fn as_failure(error: Error) -> Error {
    failure(error.to_string())
}

fn zone_named(name: &str) -> Result<Zone> {
    pattern::zone_of_argument(name).map_err(as_failure)
}

fn or_default(pattern: &str) -> &str {
    if pattern.is_empty() { DEFAULT_PATTERN } else { pattern }
}

fn misfit(text: &str, pattern: &str) -> Error {
    failure(format!("{} does not fit the format {}", quoted(text), quoted(pattern)))
}

fn convert_format(arguments: &Arguments) -> Result<Datum> {
    let text = arguments.text(0);
    if text.is_empty() {
        return Ok(Datum::Null);
    }
    let pattern = or_default(arguments.text(1));
    let parsed = pattern::parse_strictly(text, pattern, Dialect::Apoc).map_err(as_failure)?;
    let parsed = parsed.ok_or_else(|| misfit(text, pattern))?;
    let converted = pattern::rewrite(&parsed, arguments.text(2));
    converted.map(Datum::from).map_err(|error| {
        failure(format!(
            "{} in the format {} cannot be converted: {error}{}",
            quoted(text),
            quoted(pattern),
            hint_about_letters(pattern)
        ))
    })
}

/// Returns an explanation of the letters that people often write for the year, the month and the day.
fn hint_about_letters(pattern: &str) -> &'static str {
    let lacks_month = pattern.contains('m') && pattern.contains('d') && !pattern.contains('M');
    if pattern.contains(['Y', 'D']) || lacks_month {
        "; a date is yyyy-MM-dd, whereas Y is the year of a week, D the day of the year, and m the minute"
    } else {
        ""
    }
}

fn fields(arguments: &Arguments) -> Result<Datum> {
    let Some(text) = arguments.get(0).as_str() else {
        return Ok(Map::new().into());
    };
    let pattern = or_default(arguments.text(1));
    let parsed = pattern::parse_strictly(text, pattern, Dialect::Apoc).map_err(as_failure)?;
    let parsed = parsed.ok_or_else(|| misfit(text, pattern))?;
    let names = ["years", "months", "days", "weekdays", "hours", "minutes", "seconds"];
    let known = names.into_iter().zip(parsed.known_fields());
    let mut fields = Map::from_iter(known.filter_map(|(name, value)| Some((name.to_owned(), Datum::Integer(value?)))));
    let zone = parsed.moment().zone.as_ref().and_then(|zone| zone.name.as_deref());
    fields.insert("zoneid".to_owned(), zone.unwrap_or("UTC").into());
    Ok(fields.into())
}

/// Reads the first argument, and returns its instant.
fn parse(arguments: &Arguments, pattern: &str, zone: &Zone) -> Result<i128> {
    let text = arguments.text(0);
    let instant = pattern::parse_leniently(text, pattern, zone, arguments.ambient.statement_began);
    instant.map_err(as_failure)?.ok_or_else(|| misfit(text, pattern))
}

fn parse_instant(arguments: &Arguments) -> Result<Datum> {
    if arguments.text(0).trim().is_empty() {
        return Ok(Datum::Null);
    }
    let zone = zone_named(arguments.text(3))?;
    in_unit(
        parse(arguments, or_default(arguments.text(2)), &zone)?,
        arguments.text(1),
    )
}

fn parse_zoned(arguments: &Arguments) -> Result<Datum> {
    if arguments.text(0).is_empty() {
        return Ok(Datum::Null);
    }
    let pattern = or_default(arguments.text(1));
    let zone = zone_named(arguments.text(2))?;
    // Released versions took the patterns of `DateTimeFormatter` here, with optional sections and with `uuuu` for the year.
    let strictly = || {
        let parsed = pattern::parse_strictly(arguments.text(0), pattern, Dialect::Apoc)
            .ok()
            .flatten();
        parsed.filter(|_| pattern.contains('[') || pattern.contains("uu"))
    };
    let instant = match parse(arguments, pattern, &zone) {
        Ok(instant) => instant,
        Err(error) => strictly().and_then(|parsed| parsed.first_instant(&zone)).ok_or(error)?,
    };
    Ok(Moment::at(instant, Some(&zone))?.into_value(Form::DateTime)?.into())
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
    let text = pattern::format(&moment, arguments.text(1), Dialect::Apoc);
    Ok(text.map_err(as_failure)?.into())
}

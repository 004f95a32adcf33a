//! `apoc.date.*` and `apoc.temporal.*`.

use kotoba_graph::value::Value;
use kotoba_temporal::calendar::first_of_month;
use kotoba_temporal::{DAY, SECOND};

use super::date_pattern::{format, parse};
use super::failure;
use crate::datum::Datum;
use crate::error::{Result, quoted};
use crate::function::{Arguments, NativeFunction};
use crate::run::native::Group;
use crate::temporal::{Moment, Zone};

pub const GROUP: Group = Group {
    functions: FUNCTIONS,
    procedures: &[],
};

const FUNCTIONS: &[NativeFunction] = &[
    NativeFunction::strict("apoc.date.convert", |a| {
        in_unit(i128::from(a.integer(0)) * nanoseconds_of(a.text(1))?, a.text(2))
    }),
    NativeFunction::strict("apoc.date.convertFormat", |a| {
        if a.text(0).is_empty() {
            return Ok(Datum::Null);
        }
        Ok(format(&parse(a.text(0), a.text(1))?, a.text(2))?.into())
    }),
    NativeFunction::strict("apoc.date.format", |a| {
        let instant = i128::from(a.integer(0)) * nanoseconds_of(a.text(1))?;
        Ok(format(&Moment::at(instant, Some(&zone_of(a)?))?, a.text(2))?.into())
    }),
    NativeFunction::strict("apoc.date.parse", |a| {
        if a.text(0).is_empty() {
            return Ok(Datum::Null);
        }
        let mut moment = parse(a.text(0), a.text(2))?;
        moment.zone.get_or_insert(zone_of(a)?);
        in_unit(moment.instant(), a.text(1))
    }),
    NativeFunction::strict("apoc.temporal.format", format_temporal),
];

fn zone_of(arguments: &Arguments) -> Result<Zone> {
    match arguments.text(3) {
        "" | "UTC" | "GMT" => Ok(Zone::UTC),
        name => Zone::parse(name).map_err(|error| failure(error.to_string())),
    }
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
            let months = i32::try_from(duration.months).map_err(|_| refusal())?;
            let days = i128::from(first_of_month(0, 1 + i64::from(months))) + i128::from(duration.days);
            let nanoseconds = i128::from(duration.seconds) * i128::from(SECOND) + i128::from(duration.nanoseconds);
            Moment::at(days * i128::from(DAY) + nanoseconds, None)?
        }
        other => Moment::of(other).ok_or_else(refusal)?.1,
    };
    Ok(format(&moment, arguments.text(1))?.into())
}

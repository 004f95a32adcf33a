//! Functions that make dates, times and durations.

use kotoba_graph::value::Value;

use super::{Arguments, Function};
use crate::datum::{Datum, Kinds};
use crate::error::{Error, ErrorKind, Result, quoted};
use crate::temporal::pattern::{self, Dialect};
use crate::temporal::{self, Fields, Form, Measure, Moment, Zone};

const INSTANT: Kinds = Kinds::INSTANT;
const SOURCE: Kinds = Kinds::STRING.or(Kinds::MAP);

/// A statement reads the clock once, so `realtime` is the time of the statement.
macro_rules! functions {
    ($($name:literal $form:ident),*; $($others:expr),* $(,)?) => {
        &[$(
            Function::new($name, &[SOURCE.or(INSTANT), Kinds::STRING], INSTANT, |a| make(a, Form::$form)).requiring(0),
            Function::new(concat!($name, ".truncate"), &[Kinds::STRING, INSTANT, Kinds::MAP], INSTANT, |a| {
                truncate(a, Form::$form)
            }).requiring(2).seeing_nulls(),
            Function::new(concat!($name, ".transaction"), &[SOURCE], INSTANT, |a| {
                clock(a, Form::$form, a.ambient.transaction_began)
            }).requiring(0),
            Function::new(concat!($name, ".statement"), &[SOURCE], INSTANT, |a| {
                clock(a, Form::$form, a.ambient.statement_began)
            }).requiring(0),
            Function::new(concat!($name, ".realtime"), &[SOURCE], INSTANT, |a| {
                clock(a, Form::$form, a.ambient.statement_began)
            }).requiring(0),
        )* $($others),*]
    };
}

pub const FUNCTIONS: &[Function] = functions![
    "date" Date, "localtime" LocalTime, "time" Time, "localdatetime" LocalDateTime, "datetime" DateTime;
    Function::new("datetime.fromEpoch", &[Kinds::INTEGER; 2], INSTANT, |a| from_epoch(a, 1_000_000_000)),
    Function::new("datetime.fromEpochMillis", &[Kinds::INTEGER], INSTANT, |a| from_epoch(a, 1_000_000)),
    Function::new("timestamp", &[], Kinds::INTEGER, |a| Ok(Datum::Integer((a.ambient.statement_began / 1_000_000) as i64))),
    Function::new("duration", &[SOURCE.or(Kinds::DURATION), Kinds::STRING], Kinds::DURATION, duration).requiring(1),
    Function::new("format", &[INSTANT.or(Kinds::DURATION), Kinds::STRING], Kinds::STRING, format).requiring(1),
    Function::new("duration.between", &[INSTANT; 2], Kinds::DURATION, |a| between(a, Measure::All)),
    Function::new("duration.inMonths", &[INSTANT; 2], Kinds::DURATION, |a| between(a, Measure::Months)),
    Function::new("duration.inDays", &[INSTANT; 2], Kinds::DURATION, |a| between(a, Measure::Days)),
    Function::new("duration.inSeconds", &[INSTANT; 2], Kinds::DURATION, |a| between(a, Measure::Seconds)),
];

fn fields(map: &Datum) -> Result<Fields> {
    match map.to_value() {
        Some(Value::Map(map)) => Ok(map
            .into_iter()
            .map(|(key, value)| (key.to_lowercase(), value))
            .collect()),
        Some(_) => Ok(Fields::new()),
        None => {
            Err(ErrorKind::Type
                .error("InvalidArgumentType: a field of a date cannot be a node, a relationship or a path"))
        }
    }
}

fn moment(value: &Datum) -> Moment {
    value
        .as_other()
        .and_then(Moment::of)
        .map(|(_, moment)| moment)
        .unwrap_or_default()
}

fn format(arguments: &Arguments) -> Result<Datum> {
    let value = arguments.get(0);
    let text = match (value.as_other(), arguments.get(1).as_str()) {
        (_, None) => value.to_text().unwrap_or_default(),
        (Some(Value::Duration(duration)), Some(pattern)) => pattern::duration::format(duration, pattern)?,
        (_, Some(pattern)) => pattern::format(&moment(value), pattern, Dialect::Formatter)?,
    };
    Ok(text.into())
}

/// Returns the text and the pattern of a constructor that has a pattern.
fn with_pattern<'a>(arguments: &'a Arguments) -> Result<Option<(&'a str, &'a str)>> {
    match (arguments.get(0).as_str(), arguments.get(1).as_str()) {
        (None, Some(_)) => Err(ErrorKind::ProcedureFailed.error("only a string can be read by a pattern")),
        (text, pattern) => Ok(text.zip(pattern)),
    }
}

fn misfit(text: &str, pattern: &str) -> Error {
    ErrorKind::Syntax.error(format!(
        "InvalidTemporalPattern: {} does not fit the pattern {}, or the pattern lacks a field that the value needs",
        quoted(text),
        quoted(pattern)
    ))
}

fn make(arguments: &Arguments, form: Form) -> Result<Datum> {
    if let Some((text, pattern)) = with_pattern(arguments)? {
        let unreadable = |error: Error| ErrorKind::Syntax.error(format!("InvalidTemporalPattern: {error}"));
        let parsed = pattern::parse_strictly(text, pattern, Dialect::Formatter).map_err(unreadable)?;
        let value = parsed.and_then(|parsed| parsed.into_value(form));
        return value.map(Datum::from).ok_or_else(|| misfit(text, pattern));
    }
    let now = arguments.ambient.statement_began;
    let value = match arguments.get(0) {
        Datum::Null => Moment::at(now, None)?.into_value(form),
        Datum::String(text) => temporal::parse(form, text, now),
        map @ Datum::Map(_) => temporal::from_fields(form, &fields(map)?, now),
        other => moment(other).into_value(form),
    };
    value.map(Datum::from)
}

fn clock(arguments: &Arguments, form: Form, now: i128) -> Result<Datum> {
    let value = match arguments.get(0) {
        Datum::Null => Moment::at(now, None)?.into_value(form),
        Datum::String(zone) => Moment::at(now, Some(&Zone::parse(zone)?))?.into_value(form),
        map => temporal::from_fields(form, &fields(map)?, now),
    };
    value.map(Datum::from)
}

fn truncate(arguments: &Arguments, form: Form) -> Result<Datum> {
    if arguments.get(0).is_null() || arguments.get(1).is_null() {
        return Ok(Datum::Null);
    }
    let moment = moment(arguments.get(1));
    let fields = fields(arguments.get(2))?;
    temporal::truncate(
        form,
        arguments.text(0),
        moment,
        &fields,
        arguments.ambient.statement_began,
    )
    .map(Datum::from)
}

fn from_epoch(arguments: &Arguments, unit: i128) -> Result<Datum> {
    let integer = |at| i128::from(arguments.get(at).as_integer().unwrap_or(0));
    Ok(Moment::at(integer(0) * unit + integer(1), None)?
        .into_value(Form::DateTime)?
        .into())
}

fn duration(arguments: &Arguments) -> Result<Datum> {
    if let Some((text, pattern)) = with_pattern(arguments)? {
        let duration = pattern::duration::parse(text, pattern)?.ok_or_else(|| misfit(text, pattern))?;
        return Ok(Value::Duration(duration).into());
    }
    match arguments.get(0) {
        Datum::String(text) => temporal::parse_duration(text).map(Datum::from),
        map @ Datum::Map(_) => temporal::duration_of_fields(&fields(map)?).map(Datum::from),
        duration => Ok(duration.clone()),
    }
}

fn between(arguments: &Arguments, measure: Measure) -> Result<Datum> {
    temporal::between(&moment(arguments.get(0)), &moment(arguments.get(1)), measure).map(Datum::from)
}

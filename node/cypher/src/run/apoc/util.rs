//! `apoc.util.*` and `apoc.number.format`.

use std::time::Duration;

use data_encoding::HEXLOWER;
use sha2::Digest;

use super::failure;
use super::java_format::formatted;
use super::java_text::hashed_text;
use crate::datum::Datum;
use crate::error::Result;
use crate::function::{Arguments, NativeFunction};
use crate::run::native::Group;
use crate::run::{Invocation, NativeProcedure, Request};

pub const GROUP: Group = Group {
    functions: FUNCTIONS,
    procedures: PROCEDURES,
};

/// Java rounds a number to at most so many digits.
const MAX_DIGITS: usize = 340;

const FUNCTIONS: &[NativeFunction] = &[
    NativeFunction::strict("apoc.util.md5", hash::<md5::Md5>),
    NativeFunction::strict("apoc.util.sha1", hash::<sha1::Sha1>),
    NativeFunction::strict("apoc.util.sha256", hash::<sha2::Sha256>),
    NativeFunction::strict("apoc.util.sha512", hash::<sha2::Sha512>),
    NativeFunction::seeing_nulls("apoc.util.validatePredicate", |a| {
        validate("function `apoc.util.validatePredicate`", a.values).map(|()| Datum::Boolean(true))
    }),
    NativeFunction::strict("apoc.number.format", format_number),
];

const PROCEDURES: &[(&str, NativeProcedure)] = &[
    ("apoc.util.sleep", |call| Box::pin(sleep(call))),
    ("apoc.util.validate", |call| {
        Box::pin(async move {
            call.context.work_on(call.arguments.iter().map(Datum::size).sum()).await;
            validate("procedure `apoc.util.validate`", &call.arguments)
        })
    }),
];

fn hash<D: Digest>(arguments: &Arguments) -> Result<Datum> {
    let mut digest = D::new();
    for value in arguments.list(0) {
        arguments.meter.check(value.size())?;
        digest.update(hashed_text(value));
    }
    Ok(HEXLOWER.encode(&digest.finalize()).into())
}

/// Programs recognize this error by the end of its message, which is therefore the same as in Neo4j.
fn validate(callee: &str, arguments: &[Datum]) -> Result<()> {
    let [Datum::Boolean(true), format, parameters] = arguments else {
        return Ok(());
    };
    let format = format.as_str().unwrap_or_default();
    let message = match parameters.as_elements() {
        [] => format.to_owned(),
        parameters => formatted(format, parameters, "en")?,
    };
    Err(failure(format!(
        "Failed to invoke {callee}: Caused by: java.lang.RuntimeException: {message}"
    )))
}

async fn sleep(call: &Invocation<'_>) -> Result<()> {
    let milliseconds = call.arguments[0].as_integer().unwrap_or_default().max(0);
    let time = Duration::from_millis(milliseconds.unsigned_abs());
    call.context.ask(Request::Sleep(time)).await;
    Ok(())
}

/// A pattern has a prefix, digits with commas and a point, and a suffix.
fn format_number(arguments: &Arguments) -> Result<Datum> {
    let pattern = Some(arguments.text(1))
        .filter(|pattern| !pattern.is_empty())
        .unwrap_or("#,##0.###");
    let is_digit = |c| matches!(c, '#' | '0' | ',' | '.');
    let (prefix, rest) = pattern.split_at(pattern.find(is_digit).unwrap_or(pattern.len()));
    let (digits, suffix) = rest.split_at(rest.find(|c| !is_digit(c)).unwrap_or(rest.len()));
    if !matches!(arguments.text(2), "" | "en") || suffix.contains(['E', ';']) || digits.len() > MAX_DIGITS {
        return Err(failure(
            "a number can be formatted only in English, without an exponent or a negative pattern",
        ));
    }
    let (whole_pattern, fraction_pattern) = digits.split_once('.').unwrap_or((digits, ""));
    let Some(number) = arguments.get(0).as_float() else {
        return Ok(Datum::Null);
    };
    let factor = if pattern.contains('%') { 100 } else { 1 };
    let precision = fraction_pattern.len();
    let plain = match arguments.get(0).as_integer() {
        Some(integer) => format!("{}.{:0<precision$}", i128::from(integer).abs() * factor, ""),
        None => format!("{:.precision$}", number.abs() * factor as f64),
    };
    let (whole, fraction) = plain.split_once('.').unwrap_or((&plain, ""));
    let zeros = |pattern: &str| pattern.matches('0').count();
    let fraction = &fraction[..fraction
        .trim_end_matches('0')
        .len()
        .max(zeros(fraction_pattern))
        .min(fraction.len())];
    let least_digits = zeros(whole_pattern).max(usize::from(fraction.is_empty()));
    let mut whole = format!("{:0>least_digits$}", whole.trim_start_matches('0'));
    if let Some((_, group)) = whole_pattern.rsplit_once(',').filter(|(_, group)| !group.is_empty()) {
        for position in (1..=whole.len()).rev().step_by(group.len()).skip(1) {
            whole.insert(position, ',');
        }
    }
    let sign = if number < 0.0 { "-" } else { "" };
    let point = if fraction.is_empty() { "" } else { "." };
    Ok([sign, prefix, &whole, point, fraction, suffix].concat().into())
}

//! `toInteger` and its like. A string that says no such value gives null; a type that cannot is an error, but for `…OrNull`.

use super::Function;
use crate::datum::{Datum, Kinds};
use crate::error::{ErrorKind, Result};

type Convert = fn(&Datum) -> Option<Datum>;

const ANY: &[Kinds] = &[Kinds::ANY];
const LIST: &[Kinds] = &[Kinds::LIST];

pub const FUNCTIONS: &[Function] = &[
    Function::new("toBoolean", ANY, Kinds::BOOLEAN, |a| {
        strictly("toBoolean", a.get(0), boolean)
    }),
    Function::new("toInteger", ANY, Kinds::INTEGER, |a| {
        strictly("toInteger", a.get(0), integer)
    }),
    Function::new("toFloat", ANY, Kinds::FLOAT, |a| strictly("toFloat", a.get(0), float)),
    Function::new("toString", ANY, Kinds::STRING, |a| {
        strictly("toString", a.get(0), string)
    }),
    Function::new("toBooleanOrNull", ANY, Kinds::BOOLEAN, |a| {
        Ok(boolean(a.get(0)).unwrap_or_default())
    }),
    Function::new("toIntegerOrNull", ANY, Kinds::INTEGER, |a| {
        Ok(integer(a.get(0)).unwrap_or_default())
    }),
    Function::new("toFloatOrNull", ANY, Kinds::FLOAT, |a| {
        Ok(float(a.get(0)).unwrap_or_default())
    }),
    Function::new("toStringOrNull", ANY, Kinds::STRING, |a| {
        Ok(string(a.get(0)).unwrap_or_default())
    }),
    Function::new("toBooleanList", LIST, Kinds::LIST, |a| each(a.list(0), boolean)),
    Function::new("toIntegerList", LIST, Kinds::LIST, |a| each(a.list(0), integer)),
    Function::new("toFloatList", LIST, Kinds::LIST, |a| each(a.list(0), float)),
    Function::new("toStringList", LIST, Kinds::LIST, |a| each(a.list(0), string))
        .giving_bytes(|a| a.list(0).len() * 128),
];

fn strictly(name: &str, value: &Datum, convert: Convert) -> Result<Datum> {
    let wrong = || {
        ErrorKind::Type.error(format!(
            "InvalidArgumentValue: {name}() cannot convert {}",
            value.kind()
        ))
    };
    convert(value).ok_or_else(wrong)
}

fn each(list: &[Datum], convert: Convert) -> Result<Datum> {
    Ok(list.iter().map(|value| convert(value).unwrap_or_default()).collect())
}

fn boolean(value: &Datum) -> Option<Datum> {
    match value {
        Datum::Boolean(_) => Some(value.clone()),
        Datum::Integer(integer) => Some(Datum::Boolean(*integer != 0)),
        Datum::String(text) => Some(text.trim().to_lowercase().parse::<bool>().ok().into()),
        _ => None,
    }
}

fn integer(value: &Datum) -> Option<Datum> {
    let whole = |float: f64| {
        (i64::MIN as f64..i64::MAX as f64)
            .contains(&float)
            .then_some(float as i64)
    };
    let integer = match value {
        Datum::Boolean(boolean) => Some(i64::from(*boolean)),
        Datum::Integer(integer) => Some(*integer),
        Datum::Float(float) => whole(*float),
        Datum::String(text) => text.trim().parse().ok().or_else(|| whole(parse_float(text)?)),
        _ => return None,
    };
    Some(integer.map_or(Datum::Null, Datum::Integer))
}

fn float(value: &Datum) -> Option<Datum> {
    match value {
        Datum::String(text) => Some(parse_float(text).map_or(Datum::Null, Datum::Float)),
        _ => value.as_float().map(Datum::Float),
    }
}

/// Rust also reads "inf" and "nan", which are words to everything else.
fn parse_float(text: &str) -> Option<f64> {
    let text = text.trim();
    let is_number = text.contains(|c: char| c.is_ascii_digit()) || matches!(text, "NaN" | "Infinity" | "-Infinity");
    text.parse().ok().filter(|_| is_number)
}

fn string(value: &Datum) -> Option<Datum> {
    value.to_text().map(Datum::from)
}

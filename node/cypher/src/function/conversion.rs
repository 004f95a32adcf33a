//! `toInteger` and its like. A string that says no such value gives null; a type that cannot is an error, but for `…OrNull`.

use super::Function;
use super::string::is_whitespace;
use crate::datum::{Datum, Kinds, ValueType};
use crate::error::{ErrorKind, Result, quoted};

/// A conversion returns `None` for a value that is an error.
type Convert = fn(&Datum) -> Option<Datum>;

const ANY: &[Kinds] = &[Kinds::ANY];
const LIST: &[Kinds] = &[Kinds::LIST];
const LIST_OR_VECTOR: &[Kinds] = &[Kinds::LIST.or(Kinds::VECTOR)];
/// These are the zeros of the scripts in the Basic Multilingual Plane. The other nine digits follow each of them.
const ZEROS: [u32; 37] = [
    0x30, 0x660, 0x6F0, 0x7C0, 0x966, 0x9E6, 0xA66, 0xAE6, 0xB66, 0xBE6, 0xC66, 0xCE6, 0xD66, 0xDE6, 0xE50, 0xED0,
    0xF20, 0x1040, 0x1090, 0x17E0, 0x1810, 0x1946, 0x19D0, 0x1A80, 0x1A90, 0x1B50, 0x1BB0, 0x1C40, 0x1C50, 0xA620,
    0xA8D0, 0xA900, 0xA9D0, 0xA9F0, 0xAA50, 0xABF0, 0xFF10,
];

/// Converts an argument that has to be an integer. A float loses its fraction.
///
/// A value of another type is refused if the second argument names the callee. Otherwise the callee refuses it.
pub static AS_INTEGER: Function = Function::new("asInteger", &[Kinds::ANY; 2], Kinds::ANY, |a| match a.get(0) {
    Datum::Float(float) if float.is_finite() => Ok(Datum::Integer(*float as i64)),
    other if other.kind().meets(Kinds::INTEGER) || a.get(1).is_null() => Ok(other.clone()),
    other => Err(other.mismatch(a.text(1), Kinds::INTEGER)),
})
.seeing_nulls();

pub const FUNCTIONS: &[Function] = &[
    Function::new("valueType", &[Kinds::ANY], Kinds::STRING, |a| {
        Ok(ValueType::of(a.values).to_string().into())
    })
    .seeing_nulls(),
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
    Function::new("toBooleanList", LIST, Kinds::LIST, |a| each(a.get(0), boolean)),
    Function::new("toIntegerList", LIST_OR_VECTOR, Kinds::LIST, |a| {
        each(a.get(0), integer)
    }),
    Function::new("toFloatList", LIST_OR_VECTOR, Kinds::LIST, |a| each(a.get(0), float)),
    Function::new("toStringList", LIST, Kinds::LIST, |a| each(a.get(0), string))
        .giving_bytes(|a| a.list(0).len() * 128),
];

fn strictly(name: &str, value: &Datum, convert: Convert) -> Result<Datum> {
    let wrong = || {
        let what = match value.as_str() {
            Some(text) => format!("{}, which is out of range", quoted(text)),
            None => value.kind().to_string(),
        };
        ErrorKind::Type.error(format!("InvalidArgumentValue: {name}() cannot convert {what}"))
    };
    convert(value).ok_or_else(wrong)
}

fn each(list: &Datum, convert: Convert) -> Result<Datum> {
    if let Some(vector) = list.as_vector() {
        return each(&vector.to_list().into(), convert);
    }
    Ok(list
        .as_elements()
        .iter()
        .map(|value| convert(value).unwrap_or_default())
        .collect())
}

fn boolean(value: &Datum) -> Option<Datum> {
    match value {
        Datum::Boolean(_) => Some(value.clone()),
        Datum::Integer(integer) => Some(Datum::Boolean(*integer != 0)),
        Datum::String(text) => Some(
            text.trim_matches(is_whitespace)
                .to_lowercase()
                .parse::<bool>()
                .ok()
                .into(),
        ),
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
        Datum::String(text) => return parse_integer(text),
        _ => return None,
    };
    Some(integer.map_or(Datum::Null, Datum::Integer))
}

/// Reads a decimal number exactly, and drops its fraction. Returns `None` if the number is out of range.
fn parse_integer(text: &str) -> Option<Datum> {
    if let Ok(integer) = text.parse() {
        return Some(Datum::Integer(integer));
    }
    let text: String = text.chars().map(ascii_digit).collect();
    let unsigned = text.strip_prefix(['+', '-']).unwrap_or(&text);
    let (mantissa, exponent) = unsigned.split_once(['e', 'E']).unwrap_or((unsigned, "0"));
    let (whole, fraction) = mantissa.split_once('.').unwrap_or((mantissa, ""));
    let digits = [whole, fraction].concat();
    let is_number = !digits.is_empty() && digits.bytes().all(|byte| byte.is_ascii_digit());
    let Some(exponent) = exponent.parse::<i32>().ok().filter(|_| is_number) else {
        return Some(Datum::Null);
    };
    let significant = digits.trim_start_matches('0');
    if significant.is_empty() {
        return Some(Datum::Integer(0));
    }
    let whole_digits = significant.len() as i64 - fraction.len() as i64 + i64::from(exponent);
    let sign = if text.starts_with('-') { -1 } else { 1 };
    // The first digit is not zero, so the sum overflows within twenty digits.
    let padded = significant.bytes().chain(std::iter::repeat(b'0'));
    padded
        .take(usize::try_from(whole_digits).unwrap_or(0))
        .try_fold(0_i64, |sum, digit| {
            sum.checked_mul(10)?.checked_add(sign * i64::from(digit - b'0'))
        })
        .map(Datum::Integer)
}

/// Replaces a digit of any script with the ASCII digit of the same value.
fn ascii_digit(c: char) -> char {
    let digit = |zero: &u32| char::from_digit(u32::from(c).checked_sub(*zero)?, 10);
    ZEROS.iter().find_map(digit).unwrap_or(c)
}

fn float(value: &Datum) -> Option<Datum> {
    match value {
        Datum::String(text) => Some(parse_float(text).map_or(Datum::Null, Datum::Float)),
        _ => value.as_float().map(Datum::Float),
    }
}

/// Reads a decimal number as Java does, which allows the suffix of a type. Rust would also read "inf" and "nan".
fn parse_float(text: &str) -> Option<f64> {
    let text = text.trim_matches(|c| c <= ' ');
    if matches!(text.strip_prefix(['+', '-']).unwrap_or(text), "NaN" | "Infinity") {
        return text.parse().ok();
    }
    let number = text.strip_suffix(['d', 'D', 'f', 'F']).unwrap_or(text);
    number
        .parse()
        .ok()
        .filter(|_| number.contains(|c: char| c.is_ascii_digit()))
}

fn string(value: &Datum) -> Option<Datum> {
    value.to_text().map(Datum::from)
}

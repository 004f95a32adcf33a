//! Functions of strings. Positions and lengths count code points.

use super::{Arguments, Function, length};
use crate::datum::{Datum, Kinds};
use crate::error::Result;

const TEXT: Kinds = Kinds::STRING;
const WITH_COUNT: &[Kinds] = &[TEXT, Kinds::INTEGER];
/// A short string in a list.
const PIECE_BYTES: usize = 128;

pub const FUNCTIONS: &[Function] = &[
    Function::new("toUpper", &[TEXT], TEXT, |a| Ok(a.text(0).to_uppercase().into())),
    Function::new("upper", &[TEXT], TEXT, |a| Ok(a.text(0).to_uppercase().into())),
    Function::new("toLower", &[TEXT], TEXT, |a| Ok(a.text(0).to_lowercase().into())),
    Function::new("lower", &[TEXT], TEXT, |a| Ok(a.text(0).to_lowercase().into())),
    Function::new("trim", &[TEXT], TEXT, |a| Ok(a.text(0).trim().into())),
    Function::new("btrim", &[TEXT; 2], TEXT, |a| {
        Ok(a.text(0).trim_matches(trimmed(a)).into())
    })
    .requiring(1),
    Function::new("ltrim", &[TEXT; 2], TEXT, |a| {
        Ok(a.text(0).trim_start_matches(trimmed(a)).into())
    })
    .requiring(1),
    Function::new("rtrim", &[TEXT; 2], TEXT, |a| {
        Ok(a.text(0).trim_end_matches(trimmed(a)).into())
    })
    .requiring(1),
    Function::new("left", WITH_COUNT, TEXT, |a| Ok(part(a.text(0), 0, a.count(1)?))),
    Function::new("right", WITH_COUNT, TEXT, right),
    Function::new("substring", &[TEXT, Kinds::INTEGER, Kinds::INTEGER], TEXT, substring).requiring(2),
    Function::new("replace", &[TEXT; 3], TEXT, |a| {
        Ok(a.text(0).replace(a.text(1), a.text(2)).into())
    })
    .giving_bytes(|a| a.text(0).matches(a.text(1)).count().saturating_mul(a.text(2).len())),
    Function::new("split", &[TEXT; 2], Kinds::LIST, split)
        .giving_bytes(|a| a.text(0).matches(a.text(1)).count() * PIECE_BYTES),
    Function::new("char_length", &[TEXT], Kinds::INTEGER, |a| {
        length(a.text(0).chars().count())
    }),
    Function::new("character_length", &[TEXT], Kinds::INTEGER, |a| {
        length(a.text(0).chars().count())
    }),
    Function::new("randomUUID", &[], TEXT, random_uuid),
];

/// The characters of the second argument, else blanks.
fn trimmed(arguments: &Arguments) -> impl Fn(char) -> bool + use<> {
    let named = arguments
        .get(1)
        .as_str()
        .map(|text| std::collections::BTreeSet::from_iter(text.chars()));
    move |c| named.as_ref().map_or(c.is_whitespace(), |named| named.contains(&c))
}

fn part(text: &str, start: usize, length: usize) -> Datum {
    text.chars().skip(start).take(length).collect::<String>().into()
}

fn right(arguments: &Arguments) -> Result<Datum> {
    let (text, length) = (arguments.text(0), arguments.count(1)?);
    Ok(part(text, text.chars().count().saturating_sub(length), length))
}

fn substring(arguments: &Arguments) -> Result<Datum> {
    let length = if arguments.values.len() > 2 {
        arguments.count(2)?
    } else {
        usize::MAX
    };
    Ok(part(arguments.text(0), arguments.count(1)?, length))
}

fn split(arguments: &Arguments) -> Result<Datum> {
    let (text, delimiter) = (arguments.text(0), arguments.text(1));
    let pieces = text
        .split(delimiter)
        .filter(|piece| !delimiter.is_empty() || !piece.is_empty());
    Ok(pieces.map(Datum::from).collect())
}

fn random_uuid(arguments: &Arguments) -> Result<Datum> {
    let high = arguments.random() & !0xf000 | 0x4000;
    let low = arguments.random() >> 2 | 1 << 63;
    let digits = format!("{high:016x}{low:016x}");
    Ok([0..8, 8..12, 12..16, 16..20, 20..32]
        .map(|group| &digits[group])
        .join("-")
        .into())
}

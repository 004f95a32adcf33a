//! Functions of strings. Positions and lengths count code points.

use super::{Arguments, Function, length, replace_matches};
use crate::datum::{Datum, Kinds};
use crate::error::{ErrorKind, Result};

const TEXT: Kinds = Kinds::STRING;
const WITH_COUNT: &[Kinds] = &[TEXT, Kinds::NUMBER];
/// A short string in a list.
const PIECE_BYTES: usize = 128;
/// `split` searches the text once for each delimiter, and cannot pause.
const MAX_DELIMITERS: usize = 256;

pub const FUNCTIONS: &[Function] = &[
    Function::new("toUpper", &[TEXT], TEXT, |a| Ok(a.text(0).to_uppercase().into())),
    Function::new("upper", &[TEXT], TEXT, |a| Ok(a.text(0).to_uppercase().into())),
    Function::new("toLower", &[TEXT], TEXT, |a| Ok(a.text(0).to_lowercase().into())),
    Function::new("lower", &[TEXT], TEXT, |a| Ok(a.text(0).to_lowercase().into())),
    Function::new("trim", &[TEXT], TEXT, |a| {
        Ok(a.text(0).trim_matches(is_whitespace).into())
    }),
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
    Function::new("substring", &[TEXT, Kinds::NUMBER, Kinds::NUMBER], TEXT, substring).requiring(2),
    Function::new("replace", &[TEXT, TEXT, TEXT, Kinds::INTEGER], TEXT, |a| {
        Ok(a.text(0).replacen(a.text(1), a.text(2), replacement_limit(a)?).into())
    })
    .requiring(3)
    .giving_bytes(|a| {
        let replaced = a.text(0).matches(a.text(1)).take(replacement_limit(a).unwrap_or(0));
        replaced.count().saturating_mul(a.text(2).len())
    }),
    Function::new("split", &[TEXT, TEXT.or(Kinds::LIST)], Kinds::LIST, split).giving_bytes(split_bytes),
    Function::new("char_length", &[TEXT], Kinds::INTEGER, |a| {
        length(a.text(0).chars().count())
    }),
    Function::new("character_length", &[TEXT], Kinds::INTEGER, |a| {
        length(a.text(0).chars().count())
    }),
    Function::new("string.indexOf", &[TEXT; 2], Kinds::INTEGER, |a| {
        match a.text(0).split_once(a.text(1)) {
            Some((before, _)) => length(before.chars().count()),
            None => Ok(Datum::Integer(-1)),
        }
    }),
    Function::new("string.join", &[Kinds::LIST, TEXT], TEXT, join).giving_bytes(joined_bytes),
    Function::new("string.regexReplace", &[TEXT; 3], TEXT, |a| {
        replace_matches(a, ErrorKind::Argument)
    }),
];

/// This joins the list of the parts of `s"…"`.
pub static INTERPOLATE: Function = Function::new("an interpolated string", &[Kinds::LIST], TEXT, |a| {
    if a.list(0).iter().any(Datum::is_null) {
        return Ok(Datum::Null);
    }
    let refusal = |part: &Datum| {
        ErrorKind::Type.error(format!(
            "InvalidArgumentType: {} cannot be a part of a string",
            part.kind()
        ))
    };
    let texts = a.list(0).iter().map(|part| part.to_text().ok_or_else(|| refusal(part)));
    texts.collect::<Result<String>>().map(Datum::from)
})
.giving_bytes(joined_bytes);

/// This is Java's definition, which excludes the no-break spaces and includes four separators of ASCII.
pub fn is_whitespace(c: char) -> bool {
    matches!(c, '\u{1c}'..='\u{1f}')
        || (c.is_whitespace() && !matches!(c, '\u{85}' | '\u{a0}' | '\u{2007}' | '\u{202f}'))
}

/// The characters of the second argument, else blanks.
fn trimmed(arguments: &Arguments) -> impl Fn(char) -> bool + use<> {
    let named = arguments.get(1).as_str().map(|text| {
        // `from_iter` would first collect all characters, including the repeated ones.
        let mut named = std::collections::BTreeSet::new();
        named.extend(text.chars());
        named
    });
    move |c| named.as_ref().map_or(is_whitespace(c), |named| named.contains(&c))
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
    let text = arguments.text(0);
    let given = arguments.get(1).as_elements();
    if given.len() > MAX_DELIMITERS {
        return Err(ErrorKind::Argument.error(format!("split() takes at most {MAX_DELIMITERS} delimiters")));
    }
    let mut delimiters = Vec::new();
    for delimiter in given {
        match delimiter {
            Datum::Null => return Ok(Datum::Null),
            Datum::String(delimiter) => delimiters.push(delimiter.as_str()),
            other => return Err(other.mismatch("a delimiter of split()", TEXT)),
        }
    }
    Ok(pieces(text, &delimiters))
}

/// Where several delimiters match at one position, the first in the list is taken. An empty delimiter separates the
/// characters that no other delimiter matches.
fn pieces(text: &str, delimiters: &[&str]) -> Datum {
    let separates_characters = delimiters.contains(&"") && !text.is_empty();
    // Each delimiter that still occurs is kept with the position of its next occurrence.
    let searched = delimiters.iter().filter(|delimiter| !delimiter.is_empty());
    let mut next = Vec::from_iter(searched.filter_map(|delimiter| Some((text.find(delimiter)?, *delimiter))));
    let mut pieces = Vec::new();
    let mut start = 0;
    loop {
        let found = next.iter().copied().min_by_key(|(position, _)| *position);
        let piece = &text[start..found.map_or(text.len(), |(position, _)| position)];
        if separates_characters {
            pieces.extend(piece.chars().map(|c| Datum::from(c.to_string())));
        } else {
            pieces.push(piece.into());
        }
        let Some((position, delimiter)) = found else {
            return pieces.into();
        };
        start = position + delimiter.len();
        next.retain_mut(|(position, delimiter)| {
            if *position < start {
                let Some(offset) = text[start..].find(*delimiter) else {
                    return false;
                };
                *position = start + offset;
            }
            true
        });
    }
}

fn split_bytes(arguments: &Arguments) -> usize {
    let delimiters = arguments.get(1).as_elements().iter().take(MAX_DELIMITERS);
    let occurrences = |delimiter: &str| arguments.text(0).matches(delimiter).count();
    delimiters.filter_map(Datum::as_str).map(occurrences).sum::<usize>() * PIECE_BYTES
}

fn replacement_limit(arguments: &Arguments) -> Result<usize> {
    if arguments.values.len() > 3 {
        arguments.count(3)
    } else {
        Ok(usize::MAX)
    }
}

fn join(arguments: &Arguments) -> Result<Datum> {
    let present = arguments.list(0).iter().filter(|element| !element.is_null());
    let texts = present.map(|element| element.as_str().ok_or_else(|| element.mismatch("string.join()", TEXT)));
    Ok(texts.collect::<Result<Vec<_>>>()?.join(arguments.text(1)).into())
}

fn joined_bytes(arguments: &Arguments) -> usize {
    let delimiters = arguments.list(0).len().saturating_mul(arguments.text(1).len());
    arguments.get(0).size().saturating_add(delimiters)
}

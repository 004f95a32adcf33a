//! `apoc.text.*`. Positions and lengths count code points.

use std::collections::BTreeMap;

use data_encoding::{BASE64, BASE64_NOPAD};
use rphonetic::{DoubleMetaphone, Encoder};

use super::java_format::formatted;
use super::{failure, text_of};
use crate::datum::{Datum, Map};
use crate::error::{ErrorKind, Result};
use crate::function::{Arguments, Groups, NativeFunction, Searcher, replace_matches};
use crate::run::native::Group;

pub const GROUP: Group = Group {
    functions: FUNCTIONS,
    procedures: &[],
};

/// A comparison of two strings cannot pause, so the product of their lengths is bounded.
const MAX_COMPARED_PAIRS: usize = 1 << 26;
/// A short string in a list takes about so much.
const PIECE_BYTES: usize = 128;

const FUNCTIONS: &[NativeFunction] = &[
    NativeFunction::strict("apoc.text.base64Decode", |a| {
        let bytes = BASE64_NOPAD.decode(a.text(0).trim_end_matches('=').as_bytes());
        let bytes = bytes.map_err(|error| failure(format!("the text is not Base64: {error}")))?;
        Ok(String::from_utf8_lossy(&bytes).as_ref().into())
    }),
    NativeFunction::strict("apoc.text.base64Encode", |a| {
        Ok(BASE64.encode(a.text(0).as_bytes()).into())
    }),
    NativeFunction::strict("apoc.text.byteCount", |a| Ok(Datum::of_count(encoded(a)?.len()))),
    NativeFunction::strict("apoc.text.bytes", |a| {
        let bytes = encoded(a)?;
        a.meter.check(bytes.len() * size_of::<Datum>())?;
        Ok(bytes.into_iter().map(|byte| Datum::Integer(byte.into())).collect())
    }),
    NativeFunction::strict("apoc.text.charAt", |a| {
        let position = a
            .get(1)
            .as_integer()
            .and_then(|position| usize::try_from(position).ok());
        let character = position.and_then(|position| a.text(0).chars().nth(position));
        Ok(character.map_or(Datum::Null, |character| Datum::Integer(u32::from(character).into())))
    }),
    NativeFunction::strict("apoc.text.code", |a| {
        let character = u16::try_from(a.integer(0))
            .ok()
            .and_then(|code| char::from_u32(code.into()));
        Ok(character.map_or(Datum::Null, |character| character.to_string().into()))
    }),
    NativeFunction::strict("apoc.text.doubleMetaphone", |a| {
        if a.text(0).trim().is_empty() {
            return Ok(a.get(0).clone());
        }
        // As in APOC, only ASCII forms words. The encoder would panic on some other characters.
        let words = a.text(0).split(|c: char| !c.is_ascii_alphanumeric() && c != '_');
        let encoder = DoubleMetaphone::default();
        Ok(String::from_iter(words.map(|word| encoder.encode(word))).into())
    }),
    NativeFunction::seeing_nulls("apoc.text.format", |a| {
        if a.get(0).is_null() || a.get(1).is_null() {
            return Ok(a.get(0).clone());
        }
        Ok(formatted(a.text(0), a.list(1), a.text(2))?.into())
    }),
    NativeFunction::strict("apoc.text.hammingDistance", |a| {
        let distance = strsim::hamming(a.text(0), a.text(1));
        distance
            .map(Datum::of_count)
            .map_err(|_| failure("the strings must have the same length"))
    }),
    NativeFunction::strict("apoc.text.hexValue", |a| {
        let digits = match a.integer(0) {
            short @ 0..=0xffff => format!("{short:04X}"),
            medium @ -0x8000_0000..=0xffff_ffff => format!("{:08X}", medium as u32),
            long => format!("{long:016X}"),
        };
        Ok(digits.into())
    }),
    NativeFunction::seeing_nulls("apoc.text.indexesOf", indexes_of),
    NativeFunction::strict("apoc.text.jaroWinklerDistance", |a| {
        Ok(Datum::Float(1.0 - compared(a, strsim::jaro_winkler)?))
    }),
    NativeFunction::strict("apoc.text.join", |a| {
        a.meter.check(
            a.get(0)
                .size()
                .saturating_add(a.list(0).len().saturating_mul(a.text(1).len())),
        )?;
        Ok(Vec::from_iter(a.list(0).iter().map(text_of)).join(a.text(1)).into())
    }),
    NativeFunction::strict("apoc.text.levenshteinDistance", |a| {
        Ok(Datum::of_count(compared(a, strsim::levenshtein)?))
    }),
    NativeFunction::strict("apoc.text.phonetic", |a| {
        let words = a.text(0).split(|c: char| !c.is_ascii_alphanumeric());
        Ok(String::from_iter(words.map(soundex)).into())
    }),
    NativeFunction::seeing_nulls("apoc.text.regexGroups", regex_groups),
    NativeFunction::seeing_nulls("apoc.text.regexGroupsByName", regex_groups_by_name),
    NativeFunction::strict("apoc.text.repeat", |a| {
        let count = usize::try_from(a.integer(1)).unwrap_or(0);
        a.meter.check(count.saturating_mul(a.text(0).len()))?;
        Ok(a.text(0).repeat(count).into())
    }),
    NativeFunction::strict("apoc.text.replace", replace),
    NativeFunction::strict("apoc.text.sorensenDiceSimilarity", sorensen_dice),
    NativeFunction::strict("apoc.text.split", split),
    NativeFunction::strict("apoc.text.urldecode", |a| {
        let text = a.text(0).replace('+', " ");
        Ok(percent_encoding::percent_decode_str(&text)
            .decode_utf8_lossy()
            .as_ref()
            .into())
    }),
    NativeFunction::strict("apoc.text.urlencode", |a| {
        a.meter.check(3 * a.text(0).len())?;
        Ok(String::from_iter(form_urlencoded::byte_serialize(a.text(0).as_bytes())).into())
    }),
];

/// A character that the encoding lacks becomes a question mark.
fn encoded(arguments: &Arguments) -> Result<Vec<u8>> {
    let text = arguments.text(0);
    arguments.meter.check(2 * text.len())?;
    let one_byte = |last: u8| {
        let byte_of = |character| u8::try_from(character).ok().filter(|byte| *byte <= last);
        text.chars()
            .map(|character| byte_of(character).unwrap_or(b'?'))
            .collect()
    };
    let byte_order_mark = (!text.is_empty()).then_some(0xfeff);
    Ok(
        match arguments.text(1).replace(['-', '_'], "").to_ascii_uppercase().as_str() {
            "UTF8" => text.into(),
            "UTF16" => byte_order_mark
                .into_iter()
                .chain(text.encode_utf16())
                .flat_map(u16::to_be_bytes)
                .collect(),
            "UTF16BE" => text.encode_utf16().flat_map(u16::to_be_bytes).collect(),
            "UTF16LE" => text.encode_utf16().flat_map(u16::to_le_bytes).collect(),
            "ISO88591" | "LATIN1" => one_byte(0xff),
            "USASCII" | "ASCII" => one_byte(0x7f),
            _ => {
                return Err(failure(
                    "the charset must be UTF-8, UTF-16, UTF-16BE, UTF-16LE, ISO-8859-1 or US-ASCII",
                ));
            }
        },
    )
}

fn compared<T>(arguments: &Arguments, compare: fn(&str, &str) -> T) -> Result<T> {
    let (one, other) = (arguments.text(0), arguments.text(1));
    if one.len().saturating_mul(other.len()) > MAX_COMPARED_PAIRS {
        return Err(failure(
            "the strings are too long to compare: each should have at most 8,000 bytes",
        ));
    }
    arguments.meter.check(size_of::<usize>() * other.len())?;
    Ok(compare(one, other))
}

/// The pairs of letters are taken from each word, so the order of the words does not matter.
fn sorensen_dice(arguments: &Arguments) -> Result<Datum> {
    let Some(language) = arguments.get(2).as_str() else {
        return Ok(Datum::Null);
    };
    arguments
        .meter
        .check(4 * (arguments.text(0).len() + arguments.text(1).len()))?;
    let has_dotted_i = matches!(language.split('-').next(), Some("tr" | "az"));
    let [one, other] = [0, 1].map(|at| {
        let text = arguments.text(at).replace('i', if has_dotted_i { "İ" } else { "I" });
        text.to_uppercase()
    });
    if one.split_whitespace().eq(other.split_whitespace()) {
        return Ok(Datum::Float(1.0));
    }
    arguments.meter.check((one.len() + other.len()) * size_of::<Datum>())?;
    let mut counts = BTreeMap::<(char, char), [usize; 2]>::new();
    for (side, text) in [one, other].iter().enumerate() {
        for pair in text
            .split_whitespace()
            .flat_map(|word| word.chars().zip(word.chars().skip(1)))
        {
            counts.entry(pair).or_default()[side] += 1;
        }
    }
    let common: usize = counts.values().map(|[one, other]| one.min(other)).sum();
    let all: usize = counts.values().flatten().sum();
    // APOC divides by zero if neither string has a pair.
    Ok(Datum::Float(2.0 * common as f64 / all.max(1) as f64))
}

/// Occurrences may overlap.
fn indexes_of(arguments: &Arguments) -> Result<Datum> {
    let Some(text) = arguments.get(0).as_str() else {
        return Ok(Datum::Null);
    };
    let Some(wanted) = arguments.get(1).as_str() else {
        return Ok(Vec::new().into());
    };
    compared(arguments, |_, _| ())?;
    let from = usize::try_from(arguments.integer(2)).unwrap_or(0);
    let to = usize::try_from(arguments.integer(3)).unwrap_or(usize::MAX);
    let places = text.char_indices().enumerate().take(to).skip(from);
    let found = places.filter(|(_, (offset, _))| text[*offset..].starts_with(wanted));
    arguments.meter.check(found.clone().count() * size_of::<Datum>())?;
    Ok(found.map(|(position, _)| Datum::of_count(position)).collect())
}

/// American Soundex, in which `h` and `w` do not separate two consonants of the same group.
fn soundex(word: &str) -> String {
    const GROUPS: &[u8; 26] = b"0123012-02245501262301-202";
    let mut letters = word
        .bytes()
        .filter(u8::is_ascii_alphabetic)
        .map(|letter| letter.to_ascii_uppercase());
    let Some(first) = letters.next() else {
        return String::new();
    };
    let group_of = |letter: u8| GROUPS[usize::from(letter - b'A')];
    let mut code = String::from(char::from(first));
    let mut previous = group_of(first);
    for group in letters.map(group_of).filter(|group| *group != b'-') {
        if group != previous && group != b'0' {
            code.push(group.into());
        }
        previous = group;
    }
    format!("{code:0<4.4}")
}

fn regex_groups(arguments: &Arguments) -> Result<Datum> {
    let (Some(text), Some(pattern)) = (arguments.get(0).as_str(), arguments.get(1).as_str()) else {
        return Ok(Vec::new().into());
    };
    let mut bytes = 0;
    let groups = |found: Result<(_, Groups)>| {
        let texts = found?.1.into_iter().map(|group| group.map(|group| &text[group]));
        bytes += texts
            .clone()
            .map(|text| PIECE_BYTES + text.map_or(0, str::len))
            .sum::<usize>();
        arguments.meter.check(bytes)?;
        Ok(Datum::from_iter(
            texts.map(|text| text.map(Datum::from).unwrap_or_default()),
        ))
    };
    Searcher::for_text(pattern, text)?.matches(text).map(groups).collect()
}

fn regex_groups_by_name(arguments: &Arguments) -> Result<Datum> {
    let all = regex_groups(arguments)?;
    if all.as_elements().is_empty() {
        return Ok(all);
    }
    let searcher = Searcher::for_text(arguments.text(1), arguments.text(0))?;
    let mut bytes = 0;
    let named = |groups: &Datum| {
        let (whole, groups) = groups
            .as_elements()
            .split_first()
            .expect("the match is the first group");
        let pairs = searcher.group_names.iter().cloned().zip(groups.iter().cloned());
        let matches = Map::from_iter(pairs.filter(|(name, text)| !name.is_empty() && !text.is_null()));
        let entry = Datum::map_of([("group", whole.clone()), ("matches", matches.into())]);
        bytes += entry.converted_bytes();
        arguments.meter.check(bytes).map(|()| entry)
    };
    all.as_elements().iter().map(named).collect()
}

fn replace(arguments: &Arguments) -> Result<Datum> {
    replace_matches(arguments, ErrorKind::ProcedureFailed)
}

fn split(arguments: &Arguments) -> Result<Datum> {
    if arguments.get(2).is_null() {
        return Ok(Datum::Null);
    }
    let (text, limit) = (arguments.text(0), arguments.integer(2));
    let searcher = Searcher::for_text(arguments.text(1), text)?;
    let most_cuts = usize::try_from(limit.saturating_sub(1)).unwrap_or(usize::MAX);
    // An empty match at the beginning gives no empty part.
    let cuts = searcher
        .matches(text)
        .filter(|found| !found.as_ref().is_ok_and(|(cut, _)| cut.end == 0))
        .take(most_cuts);
    let mut parts = Vec::new();
    let mut start = 0;
    for found in cuts {
        let (cut, _) = found?;
        arguments.meter.check(text.len() + parts.len() * PIECE_BYTES)?;
        parts.push(&text[start..cut.start]);
        start = cut.end;
    }
    parts.push(&text[start..]);
    while limit == 0 && !text.is_empty() && parts.last() == Some(&"") {
        parts.pop();
    }
    Ok(parts.into_iter().map(Datum::from).collect())
}

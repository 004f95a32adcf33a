//! The normal forms of Unicode. The parser passes the name of a form as a string.

use unicode_normalization::UnicodeNormalization;

use super::{Arguments, Function};
use crate::datum::{Datum, Kinds};
use crate::error::{ErrorKind, Result};

/// One character can become a text of eleven times its bytes.
const MAX_GROWTH: usize = 11;

pub const FUNCTIONS: &[Function] = &[Function::new("normalize", &[Kinds::STRING; 2], Kinds::STRING, |a| {
    Ok(normalized(a)?.into())
})
.requiring(1)
.giving_bytes(most_bytes)];

/// This implements `IS NORMALIZED`, which is null for a value that is not a string.
pub static IS_NORMALIZED: Function = Function::new(
    "IS NORMALIZED",
    &[Kinds::ANY, Kinds::STRING],
    Kinds::BOOLEAN,
    |a| match a.get(0).as_str() {
        Some(text) => Ok(Datum::Boolean(normalized(a)? == text)),
        None => Ok(Datum::Null),
    },
)
.giving_bytes(most_bytes);

fn most_bytes(arguments: &Arguments) -> usize {
    let text = arguments.text(0);
    text.len() + (MAX_GROWTH - 1) * text.bytes().filter(|byte| !byte.is_ascii()).count()
}

fn normalized(arguments: &Arguments) -> Result<String> {
    let text = arguments.text(0);
    Ok(match arguments.get(1).as_str().unwrap_or("NFC") {
        "NFC" => text.nfc().collect(),
        "NFD" => text.nfd().collect(),
        "NFKC" => text.nfkc().collect(),
        "NFKD" => text.nfkd().collect(),
        _ => return Err(ErrorKind::Argument.error("a normal form must be NFC, NFD, NFKC or NFKD")),
    })
}

//! Finds the fields that are loaded, but perhaps not as their writer meant them. Pure.

use std::sync::LazyLock;

use kotoba_proto::value::ValueType;
use regex::bytes::Regex;

use super::{Defaults, Notation, brackets, list};
use crate::load::pattern;

pub(in crate::load) const LARGE_INTEGER: &str =
    "an integer of more than 64 bits in JSON is loaded as the nearest float";

impl Notation {
    /// Returns a warning about a field of a text file or a string of Parquet.
    pub(in crate::load) fn warning(
        &self,
        value_type: &ValueType,
        defaults: &Defaults,
        text: &str,
    ) -> Option<&'static str> {
        match value_type {
            _ if defaults.is_verbatim || self.is_missing(text) => None,
            ValueType::List(element) if **element == ValueType::String && brackets::are_around(text) => {
                Some(match list::in_brackets(element, defaults, text).ok()? {
                    Some(_) => {
                        "fields in brackets are read as lists; the type string[]{verbatim:true} keeps brackets as text"
                    }
                    None => {
                        "brackets are loaded as part of the text; if they enclose a list, declare the type \
                         string[]{brackets:true}"
                    }
                })
            }
            ValueType::Boolean if defaults.is_neptune && !["true", "false"].contains(&&*text.to_ascii_lowercase()) => {
                Some("as in Neptune, any value other than true is loaded as false")
            }
            ValueType::String if text == r"\N" => {
                Some(r"\N is loaded as a string; if it stands for a missing value, use --null '\N'")
            }
            ValueType::String if self.has_json_lists && text.starts_with('[') => {
                has_large_integer(text.as_bytes()).then_some(LARGE_INTEGER)
            }
            ValueType::Json if defaults.tagged.is_none() => has_large_integer(text.as_bytes()).then_some(LARGE_INTEGER),
            _ => None,
        }
    }
}

/// Returns a warning about a string that had quotes in a text file.
pub(in crate::load) fn about_quoted(text: &str) -> Option<&'static str> {
    if text.is_empty() {
        return Some(
            "\"\" creates no property in a file that quotes every field; the type string{verbatim:true} loads it as an \
             empty string",
        );
    }
    // Backslashes beside quotes are more likely those of JSON.
    let may_be_escaped = text.contains(r"\\") && !text.contains('"') && !text.replace(r"\\", "").contains('\\');
    may_be_escaped.then_some(
        "doubled backslashes are loaded as two characters; if Spark has doubled them, write the file with the option \
         escape='\"'",
    )
}

/// Returns whether JSON has an integer that does not fit into 64 bits.
pub(in crate::load) fn has_large_integer(json: &[u8]) -> bool {
    static LONG: LazyLock<Regex> = LazyLock::new(|| pattern(r"(^|[\s\[:,-])[0-9]{19}"));
    static TOKEN: LazyLock<Regex> = LazyLock::new(|| pattern(r#"(?s-u)"([^"\\]|\\.)*"|[-+.0-9eE]+"#));
    let is_large = |token: &str| {
        let digits = token.strip_prefix('-').unwrap_or(token);
        !digits.is_empty() && digits.bytes().all(|byte| byte.is_ascii_digit()) && token.parse::<i64>().is_err()
    };
    LONG.is_match(json)
        && TOKEN
            .find_iter(json)
            .any(|token| str::from_utf8(token.as_bytes()).is_ok_and(is_large))
}

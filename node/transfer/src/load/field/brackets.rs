//! Splits a list that is written in brackets into the texts of its elements. Pure.
//!
//! | writer         | list                 |
//! |----------------|----------------------|
//! | JSON           | `["a", null]`        |
//! | Python, pandas | `['a', None]`        |
//! | NumPy          | `[1. 2.]`            |
//! | DuckDB, Spark  | `[a, 'b,c', NULL]`   |
//! | PostgreSQL     | `{a,"b c",NULL}`     |

use std::str::Chars;

use kotoba_graph::limits::MAX_ELEMENTS;

/// The words for a missing element in JSON, Python, pandas and SQL.
const NULLS: [&str; 6] = ["null", "NULL", "None", "<NA>", "NaT", "nan"];

/// The elements of a list. A missing element is none.
#[derive(Debug, PartialEq)]
pub(in crate::load) struct Bracketed {
    pub elements: Vec<Option<String>>,
    /// True if the elements need no quotes in this notation. A string such as `[draft]` has this form too.
    pub is_bare: bool,
}

/// What may stand without quotes in the notations of JSON, Python and NumPy.
#[derive(Clone, Copy, PartialEq)]
pub(in crate::load) enum Words {
    /// Only a word for a missing element may.
    Nulls,
    /// Any word may, and `nan` is a missing element.
    Values,
    /// Any word may, and `nan` is a value.
    Floats,
}

/// Returns whether a text begins and ends as a list does.
pub(in crate::load) fn are_around(text: &str) -> bool {
    let text = text.trim();
    // `(none)` is not a tuple.
    let is_tuple = text.starts_with('(') && text.ends_with(')') && (text.contains(',') || text == "()");
    is_tuple || (text.starts_with(['[', '{']) && text.ends_with([']', '}']))
}

/// Returns none if the text is not one flat list, or if the list has too many elements.
pub(in crate::load) fn split(text: &str, words: Words) -> Option<Bracketed> {
    let text = text.trim();
    if !are_around(text) {
        return None;
    }
    let inner = &text[1..text.len() - 1];
    let (brackets, quote) = match (text.chars().next()?, text.chars().next_back()?) {
        ('[', ']') => (['[', ']'], Some('\'')),
        ('{', '}') => (['{', '}'], Some('"')),
        ('(', ')') => (['(', ')'], None),
        _ => return None,
    };
    // In PostgreSQL's arrays, `{None}` and `{nan}` hold strings.
    let may_be_literal = brackets[0] != '{' || inner.starts_with('\'') || inner.is_empty();
    if may_be_literal && let Some(elements) = literals(inner, words) {
        let is_bare = false;
        return Some(Bracketed { elements, is_bare });
    }
    sql_elements(inner, brackets, quote?)
}

/// Reads literals that are all divided by commas, or all by blanks.
fn literals(inner: &str, words: Words) -> Option<Vec<Option<String>>> {
    let mut elements = Vec::new();
    let mut rest = inner.trim();
    let mut has_commas = None;
    while !rest.is_empty() {
        let (element, after) = literal(rest, words)?;
        elements.push(element);
        let after_comma = after.trim_start().strip_prefix(',');
        let is_divided = after_comma.is_some() || after.starts_with(char::is_whitespace);
        let is_regular = *has_commas.get_or_insert(after_comma.is_some()) == after_comma.is_some();
        if elements.len() > MAX_ELEMENTS || !(after.is_empty() || (is_divided && is_regular)) {
            return None;
        }
        rest = after_comma.unwrap_or(after).trim_start();
    }
    Some(elements)
}

/// Returns the literal at the beginning of a text, and the rest.
fn literal(text: &str, words: Words) -> Option<(Option<String>, &str)> {
    // NumPy 2 writes a scalar in a Python list as `np.float32(1.5)`.
    let Some(call) = text.strip_prefix("np.") else {
        return plain_literal(text, words);
    };
    let argument = call.trim_start_matches(|letter: char| letter.is_ascii_alphanumeric() || letter == '_');
    let (element, rest) = plain_literal(argument.strip_prefix('(')?, words)?;
    Some((element, rest.strip_prefix(')')?))
}

fn plain_literal(text: &str, words: Words) -> Option<(Option<String>, &str)> {
    if text.starts_with(['"', '\'']) {
        return quoted(text).map(|(element, rest)| (Some(element), rest));
    }
    let ends_word = |letter: char| letter.is_whitespace() || ",'\"[]{}()".contains(letter);
    let (word, rest) = text.split_at(text.find(ends_word).unwrap_or(text.len()));
    if NULLS.contains(&word) && !(word == "nan" && words == Words::Floats) {
        return Some((None, rest));
    }
    (words != Words::Nulls && !word.is_empty()).then(|| (Some(word.to_owned()), rest))
}

/// Reads elements between commas, which have quotes only if they need them.
fn sql_elements(inner: &str, brackets: [char; 2], quote: char) -> Option<Bracketed> {
    let mut elements = Vec::new();
    let mut is_bare = false;
    let mut rest = inner;
    while elements.len() < MAX_ELEMENTS {
        rest = rest.trim_start_matches(' ');
        if rest.starts_with(quote) {
            let (element, after) = quoted(rest)?;
            elements.push(Some(element));
            rest = after.trim_start();
        } else {
            let (element, after) = rest.split_at(rest.find(',').unwrap_or(rest.len()));
            // Python writes a tuple or a date as `(1, 2)` or `date(2020, 1, 2)`, and those commas divide no elements.
            let is_cut_short = brackets[0] == '[' && element.matches('(').count() > element.matches(')').count();
            if element.is_empty() || element.contains(brackets) || element.contains('"') || is_cut_short {
                return None;
            }
            let element = element.trim_end_matches(' ');
            elements.push((!matches!(element, "NULL" | "null")).then(|| element.to_owned()));
            is_bare = true;
            rest = after;
        }
        if rest.is_empty() {
            return Some(Bracketed { elements, is_bare });
        }
        rest = rest.strip_prefix(',')?;
    }
    None
}

/// Returns the string in the quotes at the beginning of a text, and the rest.
pub(in crate::load) fn quoted(text: &str) -> Option<(String, &str)> {
    let mut letters = text.chars();
    let quote = letters.next()?;
    let mut string = String::new();
    loop {
        match letters.next()? {
            '\\' => string.push(escaped(&mut letters)?),
            letter if letter == quote => return Some((string, letters.as_str())),
            letter => string.push(letter),
        }
    }
}

/// Reads what follows a backslash in JSON or Python.
fn escaped(letters: &mut Chars) -> Option<char> {
    match letters.next()? {
        'n' => Some('\n'),
        'r' => Some('\r'),
        't' => Some('\t'),
        'b' => Some('\u{8}'),
        'f' => Some('\u{c}'),
        'x' => char::from_u32(hexadecimal(letters, 2)?),
        'U' => char::from_u32(hexadecimal(letters, 8)?),
        'u' => {
            let first = hexadecimal(letters, 4)?;
            char::from_u32(first).or_else(|| {
                *letters = letters.as_str().strip_prefix("\\u")?.chars();
                let surrogates = [first as u16, hexadecimal(letters, 4)? as u16];
                char::decode_utf16(surrogates).next()?.ok()
            })
        }
        letter @ ('\\' | '/' | '"' | '\'') => Some(letter),
        _ => None,
    }
}

fn hexadecimal(letters: &mut Chars, digits: usize) -> Option<u32> {
    (0..digits).try_fold(0, |number, _| Some(number * 16 + letters.next()?.to_digit(16)?))
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    proptest! {
        #[test]
        fn every_json_list_of_strings_is_read_back(elements in any::<Vec<Option<String>>>()) {
            let text = serde_json::to_string(&elements).unwrap();
            prop_assert_eq!(split(&text, Words::Nulls), Some(Bracketed { elements, is_bare: false }));
        }

        #[test]
        fn no_text_makes_it_panic(text in r#"[\[{(]([\[\]{}(),'"\\ éuxU0d8]|np\.){0,12}[\]})]"#) {
            split(&text, Words::Floats);
        }
    }
}

//! Rewrites the lenient JSON that APOC reads as strict JSON. It has keys without quotes, single quotes, comments, and the
//! numbers `NaN` and `Infinity`.

pub struct StrictJson {
    pub text: String,
    /// The numbers that strict JSON lacks. Each is written as `null`, and is listed with the count of the nulls before it.
    pub numbers: Vec<(usize, f64)>,
}

/// Strict JSON is returned as it is. So is any other mistake, which the parser then reports.
pub fn to_strict_json(text: &str) -> StrictJson {
    let mut numbers = Vec::new();
    let mut nulls = 0;
    let mut strict = String::with_capacity(text.len());
    let mut rest = text;
    while let Some(first) = rest.chars().next() {
        if let Some(comment) = rest.strip_prefix("//") {
            rest = comment.split_once('\n').map_or("", |(_, after)| after);
            strict.push('\n');
        } else if let Some(comment) = rest.strip_prefix("/*") {
            rest = comment.split_once("*/").map_or("", |(_, after)| after);
            strict.push(' ');
        } else if first == '"' || first == '\'' {
            rest = copy_string(&rest[1..], first, &mut strict);
        } else if let Some((number, after)) = non_finite_number(rest) {
            numbers.push((nulls, number));
            nulls += 1;
            strict.push_str("null");
            rest = after;
        } else if is_in_word(first) {
            let (word, after) = rest.split_at(rest.find(|c| !is_in_word(c)).unwrap_or(rest.len()));
            let quote = if ends_key(after) { "\"" } else { "" };
            nulls += usize::from(word == "null" && quote.is_empty());
            strict.extend([quote, word, quote]);
            rest = after;
        } else {
            strict.push(first);
            rest = &rest[first.len_utf8()..];
        }
    }
    StrictJson { text: strict, numbers }
}

fn is_in_word(character: char) -> bool {
    character.is_alphanumeric() || "_$".contains(character)
}

fn ends_key(after: &str) -> bool {
    after.trim_start().starts_with(':')
}

/// Returns the number with which a text begins, if it is not finite, and the text after it.
fn non_finite_number(text: &str) -> Option<(f64, &str)> {
    const NUMBERS: [(&str, f64); 4] = [
        ("NaN", f64::NAN),
        ("Infinity", f64::INFINITY),
        ("+Infinity", f64::INFINITY),
        ("-Infinity", f64::NEG_INFINITY),
    ];
    let (name, number) = NUMBERS.into_iter().find(|(name, _)| text.starts_with(name))?;
    let after = &text[name.len()..];
    (!after.starts_with(is_in_word) && !ends_key(after)).then_some((number, after))
}

/// Copies a string that has begun with this quote, and returns the text after it.
fn copy_string<'t>(text: &'t str, quote: char, strict: &mut String) -> &'t str {
    strict.push('"');
    let mut characters = text.chars();
    while let Some(character) = characters.next() {
        match character {
            _ if character == quote => {
                strict.push('"');
                break;
            }
            '"' => strict.push_str("\\\""),
            '\\' => match characters.next() {
                Some('\'') => strict.push('\''),
                escaped => strict.extend(['\\'].into_iter().chain(escaped)),
            },
            _ => strict.push(character),
        }
    }
    characters.as_str()
}

//! Rewrites the lenient JSON that APOC reads as strict JSON. It has keys without quotes, single quotes, and comments.

/// Strict JSON is returned as it is. So is any other mistake, which the parser then reports.
pub fn to_strict_json(text: &str) -> String {
    let is_in_word = |c: char| c.is_alphanumeric() || "_$".contains(c);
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
        } else if is_in_word(first) {
            let (word, after) = rest.split_at(rest.find(|c| !is_in_word(c)).unwrap_or(rest.len()));
            let quote = if after.trim_start().starts_with(':') { "\"" } else { "" };
            strict.extend([quote, word, quote]);
            rest = after;
        } else {
            strict.push(first);
            rest = &rest[first.len_utf8()..];
        }
    }
    strict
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

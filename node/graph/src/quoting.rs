//! Writes labels, types, keys and other names into the text of Cypher, so that KotobaDB and Neo4j read the same name.

/// Returns a name as it is if it is a plain word, and otherwise in backticks.
pub fn quoted_if_needed(name: &str) -> String {
    let is_plain = |character: char| character.is_ascii_alphanumeric() || character == '_';
    if name.starts_with(|first: char| !first.is_ascii_digit()) && name.chars().all(is_plain) {
        return name.to_owned();
    }
    quoted(name)
}

/// Returns a name in backticks.
///
/// Cypher replaces `\uXXXX` even between backticks, so a backslash that could begin such an escape is itself escaped.
/// Control characters are escaped too, because tools divide a script into lines.
pub fn quoted(name: &str) -> String {
    let needs_escapes = name.contains("\\u") || name.contains(char::is_control);
    let mut text = String::from('`');
    for character in name.chars() {
        if character == '`' {
            text += "``";
        } else if needs_escapes && (character == '\\' || character.is_control()) {
            text += &format!("\\u{:04X}", u32::from(character));
        } else {
            text.push(character);
        }
    }
    text + "`"
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_what_would_be_misread_is_escaped() {
        for (name, expected) in [
            ("Person_1", "Person_1"),
            ("1st", "`1st`"),
            ("a`b", "`a``b`"),
            (r"C:\dir", r"`C:\dir`"),
            (r"a\u0060", r"`a\u005Cu0060`"),
            ("a\\\n", r"`a\u005C\u000A`"),
        ] {
            assert_eq!(quoted_if_needed(name), expected);
        }
    }
}

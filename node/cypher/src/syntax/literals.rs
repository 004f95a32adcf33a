//! Removes the literals from a statement, so that statements which differ only in them can be counted together.

use super::lexer::{Kind, tokens};

/// A longer text is cut.
const MAX_BYTES: usize = 2 << 10;

/// Replaces each string and number by `?`, and a list of them by a single `?`. Comments and line breaks become spaces.
///
/// The result is empty if the text does not consist of tokens.
pub fn without_literals(text: &str) -> String {
    let (mut shown, mut previous_end) = (String::new(), 0);
    let mut previous = "";
    for token in tokens(text).unwrap_or_default() {
        if token.kind == Kind::End || shown.len() > MAX_BYTES {
            break;
        }
        // A parameter may be named by a number.
        let is_literal =
            matches!(token.kind, Kind::Integer | Kind::Float | Kind::String | Kind::Text) && previous != "$";
        if is_literal && shown.ends_with("?,") {
            shown.pop();
        } else {
            if token.offset > previous_end && !shown.is_empty() {
                shown.push(' ');
            }
            shown.push_str(if is_literal { "?" } else { token.text });
        }
        (previous, previous_end) = (token.text, token.offset + token.text.len());
    }
    shown.truncate(shown.floor_char_boundary(MAX_BYTES));
    shown.shrink_to_fit();
    shown
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn literals_and_comments_are_removed_and_names_stay() {
        for (text, expected) in [
            (
                "MATCH (n:`a 1` {k: 'x', j: $0})\n  // secret\n RETURN 1.5",
                "MATCH (n:`a 1` {k: ?, j: $0}) RETURN ?",
            ),
            (" RETURN n1 IN [1, 2,\"three\"] ", "RETURN n1 IN [?]"),
            (
                "CREATE USER ann SET PASSWORD 'secret'",
                "CREATE USER ann SET PASSWORD ?",
            ),
            ("RETURN s'secret {n.a + 1}'", "RETURN s'?{n.a + ?}'"),
            ("RETURN 'never closed", ""),
        ] {
            assert_eq!(without_literals(text), expected);
        }
        assert_eq!(without_literals(&"ü".repeat(MAX_BYTES)).len(), MAX_BYTES);
    }
}

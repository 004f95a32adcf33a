//! Cuts a script into its statements, at each `;` that is in no string, no name and no comment.

/// Each with the line where it begins, and without the comments before it.
pub fn statements(script: &str) -> Vec<(usize, &str)> {
    let (mut statements, mut rest, mut line) = (Vec::new(), script, 1);
    while let Some(start) = start_of_code(rest) {
        let length = statement_length(&rest[start..]).unwrap_or(rest.len() - start);
        let (before, statement) = (&rest[..start], &rest[start..start + length]);
        line += line_breaks(before);
        statements.push((line, statement));
        line += line_breaks(statement);
        rest = &rest[start + length..];
    }
    statements
}

/// Behind blanks, comments and empty statements.
pub fn start_of_code(script: &str) -> Option<usize> {
    tokens(script).find_map(|(at, token)| (token == Token::Code).then_some(at))
}

/// Up to its `;`, if it has one.
pub fn statement_length(script: &str) -> Option<usize> {
    tokens(script).find_map(|(at, token)| (token == Token::End).then_some(at))
}

/// A carriage return alone ends a line too, as it does for the member.
pub fn line_length(text: &str) -> usize {
    text.find(['\n', '\r']).unwrap_or(text.len())
}

pub fn line_breaks(text: &str) -> usize {
    text.matches(['\n', '\r']).count() - text.matches("\r\n").count()
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Token {
    Code,
    Blank,
    End,
}

/// A comment without its end is code, so that the member says what is wrong.
fn tokens(script: &str) -> impl Iterator<Item = (usize, Token)> {
    let mut at = 0;
    std::iter::from_fn(move || {
        let rest = &script[at..];
        let through = |end: &str, from: usize| {
            rest[from..]
                .find(end)
                .map_or(rest.len(), |found| from + found + end.len())
        };
        let (length, token) = match rest.chars().next()? {
            '/' if rest.starts_with("//") => (line_length(rest), Token::Blank),
            '/' if rest.starts_with("/*") && rest[2..].contains("*/") => (through("*/", 2), Token::Blank),
            '/' if rest.starts_with("/*") => (rest.len(), Token::Code),
            '`' => (through("`", 1), Token::Code),
            '\'' | '"' => (string_length(rest), Token::Code),
            ';' => (1, Token::End),
            blank if blank.is_whitespace() => (blank.len_utf8(), Token::Blank),
            other => (other.len_utf8(), Token::Code),
        };
        at += length;
        Some((at - length, token))
    })
}

fn string_length(rest: &str) -> usize {
    let (bytes, mut at) = (rest.as_bytes(), 1);
    while at < bytes.len() && bytes[at] != bytes[0] {
        at += if bytes[at] == b'\\' { 2 } else { 1 };
    }
    bytes.len().min(at + 1)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_bare_semicolon_divides() {
        let script = "// it's; a comment\r\nRETURN ';\\';' AS `;` /* ; */;;\nRETURN \"ü;\"; /* end */\n";
        assert_eq!(
            statements(script),
            [(2, "RETURN ';\\';' AS `;` /* ; */"), (3, "RETURN \"ü;\"")]
        );
        assert_eq!(statements("RETURN 'open; \\"), [(1, "RETURN 'open; \\")]);
        assert_eq!(statements(" ; // nothing"), []);
    }

    #[test]
    fn a_comment_ends_with_any_line_break() {
        for end in ["\n", "\r\n", "\r"] {
            let script = ["// one", "RETURN 1; // two", "RETURN 2"].join(end);
            assert_eq!(statements(&script), [(2, "RETURN 1"), (3, "RETURN 2")], "{end:?}");
        }
    }
}

//! Cuts a script into statements and commands of the shell.
//!
//! A statement ends at a `;` that is in no string, no name and no comment. A command begins with `:`, and ends with its line.

/// A statement or a command, without the comments before it.
#[derive(Debug, PartialEq, Eq)]
pub struct Piece<'a> {
    /// In the whole text.
    pub start: usize,
    pub text: &'a str,
    /// This is where it ends, or none if more text could continue it.
    end: Option<usize>,
}

impl Piece<'_> {
    pub fn is_command(&self) -> bool {
        self.text.starts_with(':')
    }
}

pub fn pieces(all: &str) -> impl Iterator<Item = Piece<'_>> {
    let mut at = 0;
    std::iter::from_fn(move || {
        let start = at + start_of_code(&all[at..])?;
        let rest = &all[start..];
        let is_command = rest.starts_with(':');
        let length = match is_command {
            true => rest.find(['\n', '\r']),
            false => statement_length(rest),
        };
        at = start + length.unwrap_or(rest.len());
        Some(Piece {
            start,
            text: all[start..at].trim_end(),
            end: length.map(|_| at + usize::from(!is_command)),
        })
    })
}

/// Returns the length of what can be run of whole lines. The rest waits for more of them.
pub fn complete_length(lines: &str) -> usize {
    pieces(lines)
        .find(|piece| piece.end.is_none() && !piece.is_command())
        .map_or(lines.len(), |piece| piece.start)
}

/// Returns the length of what can be run of a text that may be cut anywhere.
pub fn settled_length(text: &str) -> usize {
    pieces(text).filter_map(|piece| piece.end).last().unwrap_or(0)
}

/// Behind blanks, comments and empty statements.
fn start_of_code(script: &str) -> Option<usize> {
    tokens(script).find_map(|(at, token)| (token == Token::Code).then_some(at))
}

/// Up to its `;`, if it has one.
fn statement_length(script: &str) -> Option<usize> {
    tokens(script).find_map(|(at, token)| (token == Token::End).then_some(at))
}

/// A carriage return alone ends a line too, as it does for the member.
fn line_length(text: &str) -> usize {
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

    fn statements(script: &str) -> Vec<(usize, &str)> {
        let line_of = |start| 1 + line_breaks(&script[..start]);
        pieces(script).map(|piece| (line_of(piece.start), piece.text)).collect()
    }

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

    #[test]
    fn a_colon_begins_a_command_only_between_statements() {
        let typed = ":begin\r\n// note\nMATCH (n\n:A) RETURN ';'; :param a => ';'\nRETURN";
        assert_eq!(
            Vec::from_iter(pieces(typed).map(|piece| piece.text)),
            [":begin", "MATCH (n\n:A) RETURN ';'", ":param a => ';'", "RETURN"]
        );
        assert_eq!(&typed[complete_length(typed)..], "RETURN");
        assert_eq!(pieces(":begin\r// note\r:commit").count(), 2);
        assert_eq!(complete_length("/* open;\n"), 0);
    }
}

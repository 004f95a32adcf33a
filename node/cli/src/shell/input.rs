//! What is typed: statements, which end with `;`, and commands, which begin with `:` and end with their line.

use crate::query::script::{line_length, start_of_code, statement_length};

#[derive(Debug, PartialEq, Eq)]
pub struct Piece<'a> {
    /// In the whole text.
    pub start: usize,
    pub text: &'a str,
    pub is_complete: bool,
}

pub fn pieces(all: &str) -> impl Iterator<Item = Piece<'_>> {
    let mut at = 0;
    std::iter::from_fn(move || {
        let start = at + start_of_code(&all[at..])?;
        let rest = &all[start..];
        let length = match rest.starts_with(':') {
            true => Some(line_length(rest)),
            false => statement_length(rest),
        };
        at = start + length.unwrap_or(rest.len());
        Some(Piece {
            start,
            text: all[start..at].trim_end(),
            is_complete: length.is_some(),
        })
    })
}

/// Of the part that can be run; the rest waits for more lines.
pub fn complete_length(all: &str) -> usize {
    pieces(all)
        .find(|piece| !piece.is_complete)
        .map_or(all.len(), |piece| piece.start)
}

#[cfg(test)]
mod tests {
    use super::*;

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

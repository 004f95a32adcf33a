//! Why a statement fails, in the classes that openCypher and Neo4j's drivers know.

use std::fmt;

use kotoba_graph::{key, limits, read};

/// Characters of a line that a message shows on each side of an error.
const SHOWN_CHARACTERS: usize = 40;

pub(crate) type Result<T, E = Error> = std::result::Result<T, E>;

/// A statement has failed. It is boxed, since every evaluation of an expression may return one.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Error(Box<Content>);

#[derive(Clone, Debug, PartialEq, Eq)]
struct Content {
    kind: ErrorKind,
    code: &'static str,
    message: String,
    /// In bytes of the statement's text.
    offset: Option<usize>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ErrorKind {
    /// The text can never be right: its grammar, its names or its types.
    Syntax,
    Semantic,
    Type,
    Argument,
    Arithmetic,
    ParameterMissing,
    EntityNotFound,
    Constraint,
    ProcedureNotFound,
    ProcedureFailed,
    /// The statement needs more memory than one may have.
    Memory,
    /// What was read is damaged.
    Storage,
}

impl ErrorKind {
    /// Neo4j's status code.
    pub fn code(self) -> &'static str {
        match self {
            ErrorKind::Syntax => "Neo.ClientError.Statement.SyntaxError",
            ErrorKind::Semantic => "Neo.ClientError.Statement.SemanticError",
            ErrorKind::Type => "Neo.ClientError.Statement.TypeError",
            ErrorKind::Argument => "Neo.ClientError.Statement.ArgumentError",
            ErrorKind::Arithmetic => "Neo.ClientError.Statement.ArithmeticError",
            ErrorKind::ParameterMissing => "Neo.ClientError.Statement.ParameterMissing",
            ErrorKind::EntityNotFound => "Neo.ClientError.Statement.EntityNotFound",
            ErrorKind::Constraint => "Neo.ClientError.Schema.ConstraintValidationFailed",
            ErrorKind::ProcedureNotFound => "Neo.ClientError.Procedure.ProcedureNotFound",
            ErrorKind::ProcedureFailed => "Neo.ClientError.Procedure.ProcedureCallFailed",
            ErrorKind::Memory => "Neo.ClientError.General.TransactionOutOfMemoryError",
            ErrorKind::Storage => "Neo.DatabaseError.General.StorageDamageDetected",
        }
    }

    pub(crate) fn error(self, message: impl Into<String>) -> Error {
        Error(Box::new(Content {
            kind: self,
            code: self.code(),
            message: message.into(),
            offset: None,
        }))
    }
}

impl Error {
    pub fn kind(&self) -> ErrorKind {
        self.0.kind
    }

    /// Returns Neo4j's status code, which can be more specific than the code of the error's kind.
    pub fn code(&self) -> &'static str {
        self.0.code
    }

    /// Refuses one of Neo4j's administration commands.
    pub(crate) fn administration(message: &str) -> Self {
        ErrorKind::Syntax
            .error(message)
            .with_code("Neo.ClientError.Statement.UnsupportedAdministrationCommand")
    }

    pub(crate) fn with_code(mut self, code: &'static str) -> Self {
        self.0.code = code;
        self
    }

    /// Returns whether a limit or the store has caused the error, and not the statement or its data.
    pub(crate) fn is_of_system(&self) -> bool {
        matches!(self.kind(), ErrorKind::Memory | ErrorKind::Storage)
    }

    /// An error in the text. `detail` is openCypher's word for it.
    pub(crate) fn syntax(offset: usize, detail: &str, message: impl fmt::Display) -> Self {
        ErrorKind::Syntax.error(format!("{detail}: {message}")).at(offset)
    }

    pub(crate) fn at(mut self, offset: usize) -> Self {
        self.0.offset.get_or_insert(offset);
        self
    }

    pub(crate) fn moved_to(mut self, offset: usize) -> Self {
        self.0.offset = Some(offset);
        self
    }

    /// Adds the line and the column, and shows the place. No part of a command for users is repeated.
    pub(crate) fn located_in(mut self, text: &str) -> Self {
        let Some((before, behind)) = self.0.offset.and_then(|offset| text.split_at_checked(offset)) else {
            return self;
        };
        let line = before.matches('\n').count() + 1;
        let left = before.rsplit('\n').next().unwrap_or_default();
        let (column, offset) = (left.chars().count(), before.chars().count());
        let place = format!("line {line}, column {} (offset: {offset})", column + 1);
        if may_have_password(text) {
            if self.0.code == ErrorKind::Syntax.code() {
                "the command is not valid: write SET PASSWORD 'TEXT' or SET PASSWORD $NAME after the name of the user"
                    .clone_into(&mut self.0.message);
            }
            self.0.message += &format!(" ({place})");
            return self;
        }
        let right = behind.lines().next().unwrap_or_default().chars().take(SHOWN_CHARACTERS);
        let shown = left.chars().skip(column.saturating_sub(SHOWN_CHARACTERS)).chain(right);
        let shown: String = shown.map(|c| if c.is_control() { ' ' } else { c }).collect();
        let indent = " ".repeat(column.min(SHOWN_CHARACTERS) + 1);
        self.0.message += &format!(" ({place})\n\"{shown}\"\n{indent}^");
        self
    }
}

/// Recognizes a command for users by its first words, because the text may not parse.
fn may_have_password(text: &str) -> bool {
    const EXAMINED_CHARACTERS: usize = 64 << 10;
    let beginning = String::from_iter(text.chars().take(EXAMINED_CHARACTERS));
    let head = beginning.split(['\'', '"', '(']).next().unwrap_or_default();
    let words = Vec::from_iter(head.split_whitespace()).join(" ").to_uppercase() + " ";
    let beginnings = ["CREATE USER ", "REPLACE USER ", "ALTER USER ", "ALTER CURRENT USER "];
    beginnings.iter().any(|beginning| words.contains(beginning))
}

impl fmt::Display for Error {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0.message)
    }
}

impl std::error::Error for Error {}

impl From<read::Error> for Error {
    fn from(error: read::Error) -> Self {
        ErrorKind::Storage.error(error.to_string())
    }
}

impl From<key::Error> for Error {
    fn from(error: key::Error) -> Self {
        ErrorKind::Storage.error(error.to_string())
    }
}

impl From<limits::Error> for Error {
    fn from(error: limits::Error) -> Self {
        ErrorKind::Argument.error(error.to_string())
    }
}

/// A user's text as a message repeats it: in quotes, short, and without control characters.
pub(crate) fn quoted(text: &str) -> String {
    /// The longest names of procedures have about 60.
    const MAX_CHARACTERS: usize = 80;
    match text.char_indices().nth(MAX_CHARACTERS) {
        Some((end, _)) => format!("{:?}...", &text[..end]),
        None => format!("{text:?}"),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_quoted_text_is_whole_or_shows_that_it_was_cut() {
        let name = "apoc.refactor.rename.typeProperty";
        assert_eq!(quoted(name), format!("\"{name}\""));
        assert_eq!(quoted(&"ä".repeat(81)), format!("\"{}\"...", "ä".repeat(80)));
    }
}

//! From a text to its syntax tree. Nothing here knows what names mean.

mod lexer;
mod literals;
mod parser;
pub mod tree;

pub use self::literals::without_literals;
use crate::error::{Error, Result};

/// The longest text of a statement. Data belongs into parameters.
pub const MAX_TEXT_BYTES: usize = kotoba_graph::limits::MAX_STATEMENT_BYTES;

pub fn parse(text: &str) -> Result<tree::Statement> {
    if text.len() > MAX_TEXT_BYTES {
        let message = format!("a statement can have at most {MAX_TEXT_BYTES} bytes: send data as parameters");
        return Err(Error::syntax(0, "StatementTooLong", message));
    }
    parser::Parser::new(text, lexer::tokens(text)?).statement()
}

/// Parses a text that is one expression.
pub fn parse_expression(text: &str) -> Result<tree::Expr> {
    parser::Parser::new(text, lexer::tokens(text)?).only_expression()
}

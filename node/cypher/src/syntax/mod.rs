//! From a text to its syntax tree. Nothing here knows what names mean.

mod lexer;
mod literals;
mod parser;
pub mod tree;

pub use self::literals::without_literals;
use crate::error::{Error, Result};

/// The longest text of a statement. Data belongs into parameters.
pub const MAX_TEXT_BYTES: usize = kotoba_graph::limits::MAX_STATEMENT_BYTES;

/// A leading `USE` has at most so many tokens before its name ends.
const LEADING_TOKENS: usize = 128;

/// Returns the name behind a leading `USE`. It reads only the first word of most statements.
pub fn leading_database(text: &str) -> Option<String> {
    // `parse` refuses such a text, so its leading space is not worth reading.
    if text.len() > MAX_TEXT_BYTES {
        return None;
    }
    let first = lexer::first_tokens(text).next()?;
    if !["USE", "CYPHER", "EXPLAIN", "PROFILE"]
        .iter()
        .any(|word| first.is(word))
    {
        return None;
    }
    let mut tokens = Vec::from_iter(lexer::first_tokens(text).take(LEADING_TOKENS));
    tokens.push(lexer::Token {
        kind: lexer::Kind::End,
        text: "",
        ..first
    });
    parser::Parser::new(text, tokens).leading_database()
}

pub fn parse(text: &str) -> Result<(tree::Statement, tree::Preamble)> {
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

//! A recursive descent over the tokens. This file has the steps that all its parts take.

mod administration;
mod atom;
mod case;
mod clause;
mod expression;
mod pattern;
mod privileges;
mod schema;
mod show;
mod transactions;
mod value_type;

use super::lexer::{Kind, Token};
use super::tree::{DynamicLabels, Expr, Mode, Name, Place, Statement};
use crate::command::Command;
use crate::error::{Error, Result, quoted};

/// Binder and evaluator recurse as deep as the tree is.
const MAX_DEPTH: usize = 100;
/// What a subquery counts for: its frames are larger than those of an expression.
const DEPTH_OF_A_QUERY: usize = 4;

pub struct Parser<'a> {
    text: &'a str,
    tokens: Vec<Token<'a>>,
    position: usize,
    depth: usize,
    /// An aggregating function was called in this item of a projection.
    has_aggregate: bool,
    /// A `|` ends the expression, and is no part of a condition on labels.
    ends_at_bar: bool,
    /// The dynamic labels of the label expression that is being parsed.
    dynamic_labels: Vec<DynamicLabels>,
    /// The database that the `USE` clauses so far have named.
    database: Option<String>,
}

impl<'a> Parser<'a> {
    pub fn new(text: &'a str, tokens: Vec<Token<'a>>) -> Self {
        Parser {
            text,
            tokens,
            position: 0,
            depth: 0,
            has_aggregate: false,
            ends_at_bar: false,
            dynamic_labels: Vec::new(),
            database: None,
        }
    }

    /// Parses what may stand before `USE`.
    fn mode(&mut self) -> Mode {
        self.options();
        let mode = if self.eat("EXPLAIN") {
            Mode::Explain
        } else if self.eat("PROFILE") {
            Mode::Profile
        } else {
            Mode::Run
        };
        self.options();
        mode
    }

    pub fn leading_database(mut self) -> Option<String> {
        self.mode();
        self.behind("USE", Self::used_name).ok()?
    }

    /// Also returns the database that the `USE` clauses name.
    pub fn statement(mut self) -> Result<(Statement, Option<String>)> {
        let mode = self.mode();
        self.use_clause()?;
        let command = match self.administration_command()? {
            Some(command) => Some(Command::Administration(command)),
            None => {
                self.refuse_administration()?;
                self.schema_command()?
            }
        };
        let statement = match command {
            Some(_) if mode == Mode::Profile => {
                return Err(Error::syntax(
                    0,
                    "UnsupportedFeature",
                    "PROFILE cannot be used with a schema command",
                ));
            }
            Some(command) if mode == Mode::Explain => Statement::ExplainedCommand(command),
            Some(command) => Statement::Command(command),
            None if self.is_about_transactions() => Statement::Query(mode, self.transaction_commands()?),
            None if self.eat("SHOW") => Statement::Query(mode, self.show()?),
            None => Statement::Query(mode, self.query()?),
        };
        let is_ended = self.eat(";");
        match self.peek().kind {
            Kind::End => Ok((statement, self.database)),
            _ if is_ended => Err(self.expected("the end: send one statement at a time")),
            _ => Err(self.expected("a clause or the end")),
        }
    }

    pub fn only_expression(mut self) -> Result<Expr> {
        let expression = self.expression()?;
        match self.peek().kind {
            Kind::End => Ok(expression),
            _ => Err(self.expected("the end")),
        }
    }

    /// Tools name a version of the language, or options of Neo4j's planner.
    fn options(&mut self) {
        if self.eat("CYPHER") {
            self.position += usize::from(matches!(self.peek().kind, Kind::Integer | Kind::Float));
            while self.peek().is_name() && self.ahead(1).is("=") {
                self.position += 3;
            }
        }
    }

    fn token(&self, position: usize) -> Token<'a> {
        self.tokens[position.min(self.tokens.len() - 1)]
    }

    fn peek(&self) -> Token<'a> {
        self.ahead(0)
    }

    fn ahead(&self, steps: usize) -> Token<'a> {
        self.token(self.position + steps)
    }

    fn place(&self) -> Place {
        Place(self.peek().offset)
    }

    fn take(&mut self) -> Token<'a> {
        self.position += 1;
        self.token(self.position - 1)
    }

    /// Takes these keywords or symbols, which blanks divide, if all of them come next.
    fn eat(&mut self, words: &str) -> bool {
        // Most attempts fail, and this tells it without splitting.
        let first = |text: &str| text.as_bytes().first().map(u8::to_ascii_lowercase);
        if first(words) != first(self.peek().text) {
            return false;
        }
        let are_next = words.split(' ').enumerate().all(|(at, word)| self.ahead(at).is(word));
        if are_next {
            self.position += words.split(' ').count();
        }
        are_next
    }

    fn expect(&mut self, words: &str) -> Result<()> {
        match self.eat(words) {
            true => Ok(()),
            false => Err(self.expected(&format!("'{words}'"))),
        }
    }

    fn expected(&self, what: &str) -> Error {
        let found = match self.peek() {
            Token { kind: Kind::End, .. } => "the end of the statement".to_owned(),
            token => quoted(token.text),
        };
        self.error("UnexpectedSyntax", &format!("found {found}, expected {what}"))
    }

    fn error(&self, detail: &str, message: &str) -> Error {
        Error::syntax(self.peek().offset, detail, message)
    }

    fn name(&mut self) -> Result<Name> {
        let Token { kind, text, offset, .. } = self.peek();
        let text = match kind {
            Kind::Word => text.to_owned(),
            Kind::Escaped => text[1..text.len() - 1].replace("``", "`"),
            _ => return Err(self.expected("a name")),
        };
        self.position += 1;
        let at = Place(offset);
        Ok(Name { text, at })
    }

    fn dotted_name(&mut self) -> Result<Name> {
        let mut name = self.name()?;
        while self.eat(".") {
            name.text.push('.');
            name.text += &self.name()?.text;
        }
        Ok(name)
    }

    /// What follows these words, if they come next.
    fn behind<T>(&mut self, words: &str, parse: impl FnOnce(&mut Self) -> Result<T>) -> Result<Option<T>> {
        self.eat(words).then(|| parse(self)).transpose()
    }

    /// One or more, divided by commas.
    fn several<T>(&mut self, mut parse: impl FnMut(&mut Self) -> Result<T>) -> Result<Vec<T>> {
        let mut all = vec![parse(self)?];
        while self.eat(",") {
            all.push(parse(self)?);
        }
        Ok(all)
    }

    /// Any number, and then the closing bracket.
    fn until<T>(&mut self, bracket: &str, parse: impl FnMut(&mut Self) -> Result<T>) -> Result<Vec<T>> {
        if self.eat(bracket) {
            return Ok(Vec::new());
        }
        let all = self.several(parse)?;
        match self.eat(bracket) {
            true => Ok(all),
            false => Err(self.expected(&format!("',' or '{bracket}'"))),
        }
    }

    fn descend(&mut self, levels: usize) -> Result<()> {
        self.depth += levels;
        match self.depth <= MAX_DEPTH {
            true => Ok(()),
            false => Err(self.error(
                "StatementTooDeep",
                &format!("a statement nests at most {MAX_DEPTH} levels"),
            )),
        }
    }

    fn nested<T>(&mut self, levels: usize, parse: impl FnOnce(&mut Self) -> Result<T>) -> Result<T> {
        let depth = self.depth;
        self.descend(levels)?;
        let parsed = parse(self);
        self.depth = depth;
        parsed
    }
}

//! A recursive descent over the tokens. This file has the steps that all its parts take.

mod administration;
mod atom;
mod batches;
mod case;
mod clause;
mod expression;
mod pattern;
mod privileges;
mod projection;
mod query;
mod removed;
mod schema;
mod show;
mod transactions;
mod value_type;

use super::lexer::{Kind, Token};
use super::tree::{DynamicLabels, Expr, Mode, Name, Place, Preamble, Statement};
use crate::command::Command;
use crate::error::{Error, ErrorKind, Result, quoted};
use crate::language::Language;

/// Binder and evaluator recurse as deep as the tree is.
const MAX_DEPTH: usize = 100;
/// What a subquery counts for: its frames are larger than those of an expression.
const DEPTH_OF_A_QUERY: usize = 4;

/// These words can follow an expression. No word is reserved, so they tell a name such as `all` from a keyword.
const AFTER_EXPRESSION: &str = "AND,AS,ASC,ASCENDING,CALL,CONTAINS,CREATE,DELETE,DESC,DESCENDING,DETACH,ELSE,END,\
    ENDS WITH,FILTER,FINISH,FOR,FOREACH,GROUP BY,IN,INSERT,IS,LET,LIMIT,LOAD CSV,MATCH,MERGE,NEXT,NODETACH,OFFSET,ON,\
    OPTIONAL,OR,ORDER BY,REMOVE,RETURN,SEARCH,SET,SKIP,STARTS WITH,THEN,UNION,UNWIND,WHEN,WHERE,WITH,XOR";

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
    language: Option<Language>,
    /// The position of the statement's first clause.
    first_clause: usize,
    /// The text so far has used `all` as a name.
    has_name_all: bool,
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
            language: None,
            first_clause: 0,
            has_name_all: false,
        }
    }

    /// Parses what may stand before `USE`.
    fn mode(&mut self) -> Result<Mode> {
        self.options()?;
        let mode = if self.eat("EXPLAIN") {
            Mode::Explain
        } else if self.eat("PROFILE") {
            Mode::Profile
        } else {
            Mode::Run
        };
        self.options()?;
        Ok(mode)
    }

    pub fn leading_database(mut self) -> Option<String> {
        self.mode().ok()?;
        self.behind("USE", Self::used_name).ok()?
    }

    pub fn statement(mut self) -> Result<(Statement, Preamble)> {
        let mode = self.mode()?;
        self.use_clause()?;
        self.first_clause = self.position;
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
            None => Statement::Query(mode, self.query()?),
        };
        let is_ended = self.eat(";");
        match self.peek().kind {
            Kind::End => {
                let Parser { language, database, .. } = self;
                Ok((statement, Preamble { language, database }))
            }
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
    fn options(&mut self) -> Result<()> {
        while self.eat("CYPHER") {
            if matches!(self.peek().kind, Kind::Integer | Kind::Float) {
                let number = self.take();
                let refusal = |reason| {
                    ErrorKind::Argument
                        .error(format!("InvalidVersion: {reason}"))
                        .at(number.offset)
                };
                let language = number.text.parse().map_err(refusal)?;
                if *self.language.get_or_insert(language) != language {
                    return Err(refusal("a statement can name only one version of Cypher"));
                }
            }
            while self.peek().is_name() && self.ahead(1).is("=") {
                self.position += 3;
            }
        }
        Ok(())
    }

    /// Returns whether the token so many steps ahead begins words that can follow an expression.
    fn can_follow_expression(&self, steps: usize) -> bool {
        let are_next = |words: &str| words.split(' ').zip(steps..).all(|(word, at)| self.ahead(at).is(word));
        AFTER_EXPRESSION.split(',').any(are_next)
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
            Kind::Escaped => super::lexer::escaped_name(self.peek())?,
            _ => return Err(self.expected("a name")),
        };
        self.position += 1;
        self.has_name_all |= text.eq_ignore_ascii_case("all");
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

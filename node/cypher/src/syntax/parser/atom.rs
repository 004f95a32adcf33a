//! Expressions without operators: literals, variables, calls, comprehensions, subqueries.

use std::mem;

use kotoba_graph::value::Value;

use super::{DEPTH_OF_A_QUERY, Parser};
use crate::builtin::Builtin;
use crate::error::Result;
use crate::function::{Aggregation, DISTANCE_METRICS, NORM_METRICS};
use crate::syntax::lexer::{self, Kind};
use crate::syntax::tree::{Clause, Expr, ExprKind, Iteration, Quantifier, Query, Subquery};

const CONSTANTS: [(&str, Value); 3] = [
    ("true", Value::Boolean(true)),
    ("false", Value::Boolean(false)),
    ("null", Value::Null),
];
const QUANTIFIERS: [(&str, Quantifier); 4] = [
    ("all (", Quantifier::All),
    ("any (", Quantifier::Any),
    ("none (", Quantifier::None),
    ("single (", Quantifier::Single),
];
const SUBQUERIES: [(&str, Subquery); 3] = [
    ("EXISTS {", Subquery::Exists),
    ("COUNT {", Subquery::Count),
    ("COLLECT {", Subquery::Collect),
];

impl Parser<'_> {
    pub(super) fn atom(&mut self) -> Result<Expr> {
        let at = self.place();
        let kind = match self.peek().kind {
            Kind::Integer | Kind::Float => self.number(false)?,
            Kind::String => ExprKind::Literal(Value::String(lexer::string(self.take())?)),
            Kind::InterpolationStart => self.interpolation()?,
            Kind::Word | Kind::Escaped => self.word()?,
            _ if self.eat("-") => self.number(true)?,
            _ if self.eat("$") => ExprKind::Parameter(self.parameter_name()?),
            _ if self.eat("[") => self.list()?,
            _ if self.eat("{") => ExprKind::Map(self.until("}", Self::entry)?),
            _ if self.begins_pattern(self.position) => self.pattern_expression()?,
            _ if self.eat("(") => {
                let inner = self.expression()?;
                return self.expect(")").map(|()| inner);
            }
            _ => return Err(self.expected("an expression")),
        };
        Ok(kind.at(at))
    }

    fn interpolation(&mut self) -> Result<ExprKind> {
        self.take();
        let mut parts = Vec::new();
        while self.peek().kind != Kind::InterpolationEnd {
            let at = self.place();
            if self.peek().kind == Kind::Text {
                parts.push(ExprKind::Literal(Value::String(lexer::string(self.take())?)).at(at));
            } else {
                self.expect("{")?;
                parts.push(self.expression()?);
                self.expect("}")?;
            }
        }
        self.take();
        Ok(ExprKind::Interpolation(parts))
    }

    /// The sign belongs to the literal, or the smallest integer could not be written.
    fn number(&mut self, is_negative: bool) -> Result<ExprKind> {
        Ok(ExprKind::Literal(match self.peek().kind {
            Kind::Integer => Value::Integer(lexer::integer(self.take(), is_negative)?),
            Kind::Float => Value::Float(lexer::float(self.take())? * if is_negative { -1.0 } else { 1.0 }),
            _ => return Err(self.expected("a number")),
        }))
    }

    pub(super) fn parameter_name(&mut self) -> Result<String> {
        Ok(match self.peek().kind {
            Kind::Integer => self.take().text.to_owned(),
            _ => self.name()?.text,
        })
    }

    fn entry(&mut self) -> Result<(String, Expr)> {
        let key = self.name()?.text;
        self.expect(":")?;
        Ok((key, self.expression()?))
    }

    fn pattern_expression(&mut self) -> Result<ExprKind> {
        Ok(ExprKind::Pattern(Box::new(
            self.nested(DEPTH_OF_A_QUERY, Self::pattern)?,
        )))
    }

    fn word(&mut self) -> Result<ExprKind> {
        if let Some((_, value)) = CONSTANTS.into_iter().find(|(word, _)| self.eat(word)) {
            return Ok(ExprKind::Literal(value));
        }
        if let Some((_, quantifier)) = QUANTIFIERS.into_iter().find(|(words, _)| self.eat(words)) {
            let iteration = self.iteration(Self::expression)?;
            self.expect(")")?;
            return Ok(ExprKind::Quantifier(quantifier, iteration));
        }
        if let Some((_, kind)) = SUBQUERIES.into_iter().find(|(words, _)| self.eat(words)) {
            return self.nested(DEPTH_OF_A_QUERY, |this| this.subquery(kind));
        }
        if self.eat("CASE") {
            self.case()
        } else if self.eat("count ( * )") {
            self.has_aggregate = true;
            Ok(ExprKind::CountRows)
        } else if self.eat("reduce (") {
            self.reduce(false)
        } else if self.eat("allReduce (") {
            self.reduce(true)
        } else if self.ahead(1).is("(") && (self.peek().is("shortestPath") || self.peek().is("allShortestPaths")) {
            self.pattern_expression()
        } else if self.begins_call() {
            self.function_call()
        } else {
            self.variable()
        }
    }

    fn begins_call(&self) -> bool {
        let mut steps = 1;
        while self.ahead(steps).is(".") && self.ahead(steps + 1).is_name() {
            steps += 2;
        }
        self.ahead(steps).is("(")
    }

    fn function_call(&mut self) -> Result<ExprKind> {
        let function = self.dotted_name()?.text.to_lowercase();
        self.expect("(")?;
        self.has_aggregate |= Aggregation::named(&function).is_some() || Builtin::aggregate(&function).is_some();
        if function == "trim" && self.has_trim_source() {
            return self.trim_from();
        }
        let is_distinct = self.eat("DISTINCT");
        // Before anything but an expression, ALL is a variable or a quantifier.
        if self.peek().is("ALL")
            && (self.ahead(1).kind != Kind::Symbol || self.ahead(1).is("$"))
            && !self.ahead(1).is("IN")
            && !self.ahead(1).is("IS")
        {
            self.take();
        }
        let mut position = 0;
        let argument = |this: &mut Self| {
            let at = this.place();
            let keyword = this.keyword_argument(&function, position)?;
            position += 1;
            keyword.map_or_else(|| this.expression(), |keyword| Ok(ExprKind::Literal(keyword).at(at)))
        };
        let arguments = self.until(")", argument)?;
        Ok(ExprKind::Call {
            function,
            is_distinct,
            arguments,
        })
    }

    /// Some functions take a bare word as their last argument. It becomes a string.
    fn keyword_argument(&mut self, function: &str, position: usize) -> Result<Option<Value>> {
        let mut one_of = |words: &[&str]| match words.iter().find(|word| self.eat(word)) {
            Some(word) => Ok(Value::from(*word)),
            None => Err(self.expected(&words.join(" or "))),
        };
        Ok(match (function, position) {
            ("vector_distance", 2) => Some(one_of(DISTANCE_METRICS)?),
            ("vector_norm", 1) => Some(one_of(NORM_METRICS)?),
            ("vector", 2) => Some(self.coordinate_type()?.name().into()),
            ("property_exists", 1) => Some(Value::String(self.name()?.text)),
            ("normalize", _) if self.ahead(1).is(")") => self.normal_form().map(Value::from),
            _ => None,
        })
    }

    /// A variable or a property may be named `from`, too.
    fn has_trim_source(&self) -> bool {
        let is_keyword = |position: usize| {
            let (before, after) = (self.token(position - 1), self.token(position + 1));
            let begins_value = after.kind != Kind::Symbol || after.is("$") || after.is("(");
            self.token(position).is("FROM") && !before.is(".") && begins_value
        };
        self.positions_in_bracket().any(is_keyword)
    }

    /// Parses the arguments of `trim(LEADING 'x' FROM text)`.
    fn trim_from(&mut self) -> Result<ExprKind> {
        let sides = [("LEADING", "ltrim"), ("TRAILING", "rtrim"), ("BOTH", "btrim")];
        let (_, function) = sides.into_iter().find(|(word, _)| self.eat(word)).unwrap_or(sides[2]);
        let characters = (!self.peek().is("FROM")).then(|| self.expression()).transpose()?;
        self.expect("FROM")?;
        let text = self.expression()?;
        self.expect(")")?;
        Ok(ExprKind::Call {
            function: function.to_owned(),
            is_distinct: false,
            arguments: std::iter::once(text).chain(characters).collect(),
        })
    }

    fn variable(&mut self) -> Result<ExprKind> {
        let name = self.name()?;
        let variable = ExprKind::Variable(name.text);
        if !self.eat("{") {
            return Ok(variable);
        }
        let entries = self.until("}", Self::projected_entry)?;
        let has_star = entries.iter().any(Option::is_none);
        let entries = entries.into_iter().flatten().collect();
        Ok(ExprKind::MapProjection(variable.at(name.at), has_star, entries))
    }

    /// None for `.*`.
    fn projected_entry(&mut self) -> Result<Option<(String, Option<Expr>)>> {
        if self.eat(". *") {
            return Ok(None);
        }
        if self.eat(".") {
            return Ok(Some((self.name()?.text, None)));
        }
        let name = self.name()?;
        let value = self.behind(":", Self::expression)?;
        let value = value.unwrap_or_else(|| ExprKind::Variable(name.text.clone()).at(name.at));
        Ok(Some((name.text, Some(value))))
    }

    fn reduce(&mut self, has_invariant: bool) -> Result<ExprKind> {
        let total = self.name()?;
        self.expect("=")?;
        let initial = self.expression()?;
        self.expect(",")?;
        let over = self.iteration(Self::expression_before_bar)?;
        self.expect("|")?;
        let step = self.expression()?;
        let mut invariant = None;
        if has_invariant {
            self.expect(",")?;
            invariant = Some(self.expression()?);
        }
        self.expect(")")?;
        Ok(ExprKind::Reduce {
            total,
            initial,
            over,
            step,
            invariant,
        })
    }

    fn iteration(&mut self, expression: fn(&mut Self) -> Result<Expr>) -> Result<Iteration> {
        let variable = self.name()?;
        self.expect("IN")?;
        Ok(Iteration {
            variable,
            list: expression(self)?,
            filter: self.behind("WHERE", expression)?,
        })
    }

    /// What follows `[`.
    fn list(&mut self) -> Result<ExprKind> {
        let is_variable = self.peek().is_name() && !CONSTANTS.iter().any(|(word, _)| self.peek().is(word));
        let pattern = self.position + 2 * usize::from(is_variable && self.ahead(1).is("="));
        let kind = if is_variable && self.ahead(1).is("IN") && !self.has_several_elements() {
            let iteration = self.iteration(Self::expression_before_bar)?;
            ExprKind::Comprehension(iteration, self.behind("|", Self::expression)?)
        } else if self.begins_pattern(pattern) && self.bracket_holds("|") {
            self.nested(DEPTH_OF_A_QUERY, Self::pattern_comprehension)?
        } else {
            return Ok(ExprKind::List(self.until("]", Self::expression)?));
        };
        self.expect("]").map(|()| kind)
    }

    /// Returns whether the bracket that was just opened has a comma between elements.
    ///
    /// After `|` or `WHERE`, the bracket is a comprehension, in which a `CASE` can have commas.
    fn has_several_elements(&self) -> bool {
        let marks = ["|", "WHERE", "CASE", ","];
        let mut tokens = self.positions_in_bracket().map(|position| self.token(position));
        let first_mark = tokens.find(|token| marks.iter().any(|mark| token.is(mark)));
        let is_comprehension = first_mark.is_some_and(|token| token.is("|") || token.is("WHERE"));
        self.bracket_holds(",") && !(is_comprehension && self.bracket_holds("CASE"))
    }

    /// Whether the bracket that was just opened has this symbol outside of inner brackets.
    fn bracket_holds(&self, symbol: &str) -> bool {
        self.positions_in_bracket()
            .any(|position| self.token(position).is(symbol))
    }

    /// Returns the positions from here to the end of the enclosing bracket, without those inside inner brackets.
    pub(super) fn positions_in_bracket(&self) -> impl Iterator<Item = usize> {
        let is_inside = |position: &usize| {
            let token = self.token(*position);
            token.kind != Kind::End && ![")", "]", "}"].iter().any(|bracket| token.is(bracket))
        };
        std::iter::successors(Some(self.position), |position| Some(self.token(*position).last + 1))
            .take_while(is_inside)
    }

    fn pattern_comprehension(&mut self) -> Result<ExprKind> {
        let pattern = Box::new(self.pattern()?);
        let filter = self.behind("WHERE", Self::expression_before_bar)?;
        self.expect("|")?;
        Ok(ExprKind::PatternComprehension(pattern, filter, self.expression()?))
    }

    /// What follows `{`: a query, or what a MATCH has.
    fn subquery(&mut self, kind: Subquery) -> Result<ExprKind> {
        let outer = mem::take(&mut self.has_aggregate);
        let query = if self.peek().is("(") || self.ahead(1).is("=") || self.begins_prefix() {
            let (at, kind) = (self.place(), self.match_clause(false)?);
            Query::Clauses(vec![Clause { kind, at }])
        } else {
            self.query()?
        };
        self.has_aggregate = outer;
        self.expect("}")?;
        Ok(ExprKind::Subquery(kind, query))
    }
}

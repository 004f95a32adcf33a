//! Operators, by precedence climbing.

use std::mem;

use super::Parser;
use crate::error::Result;
use crate::syntax::lexer::Kind;
use crate::syntax::tree::{Arithmetic, Comparison, Expr, ExprKind, Logic, Place, Test};

/// From the weakest to the strongest.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Level {
    Lowest,
    Or,
    Xor,
    And,
    Not,
    Comparison,
    Test,
    Sum,
    Product,
    Power,
    Sign,
}

#[derive(Clone, Copy)]
enum Infix {
    Logic(Logic),
    Compare(Comparison),
    Arithmetic(Arithmetic),
    Test(Test),
    /// The operator has a right side of another kind, which follows `IS` or `::`.
    Predicate,
}

const OPERATORS: [(&str, Level, Infix); 22] = [
    ("OR", Level::Or, Infix::Logic(Logic::Or)),
    ("XOR", Level::Xor, Infix::Logic(Logic::Xor)),
    ("AND", Level::And, Infix::Logic(Logic::And)),
    ("=", Level::Comparison, Infix::Compare(Comparison::Equal)),
    ("<>", Level::Comparison, Infix::Compare(Comparison::NotEqual)),
    ("!=", Level::Comparison, Infix::Compare(Comparison::NotEqual)),
    ("<", Level::Comparison, Infix::Compare(Comparison::Less)),
    ("<=", Level::Comparison, Infix::Compare(Comparison::LessOrEqual)),
    (">", Level::Comparison, Infix::Compare(Comparison::Greater)),
    (">=", Level::Comparison, Infix::Compare(Comparison::GreaterOrEqual)),
    ("IN", Level::Test, Infix::Test(Test::In)),
    ("STARTS WITH", Level::Test, Infix::Test(Test::StartsWith)),
    ("ENDS WITH", Level::Test, Infix::Test(Test::EndsWith)),
    ("CONTAINS", Level::Test, Infix::Test(Test::Contains)),
    ("=~", Level::Test, Infix::Test(Test::Matches)),
    ("+", Level::Sum, Infix::Arithmetic(Arithmetic::Add)),
    ("||", Level::Sum, Infix::Arithmetic(Arithmetic::Add)),
    ("-", Level::Sum, Infix::Arithmetic(Arithmetic::Subtract)),
    ("*", Level::Product, Infix::Arithmetic(Arithmetic::Multiply)),
    ("/", Level::Product, Infix::Arithmetic(Arithmetic::Divide)),
    ("%", Level::Product, Infix::Arithmetic(Arithmetic::Modulo)),
    ("^", Level::Power, Infix::Arithmetic(Arithmetic::Power)),
];

impl ExprKind {
    pub(super) fn at(self, at: Place) -> Expr {
        let kind = Box::new(self);
        Expr { kind, at }
    }
}

impl Parser<'_> {
    pub(super) fn expression(&mut self) -> Result<Expr> {
        self.whole_expression(false)
    }

    pub(super) fn expression_before_bar(&mut self) -> Result<Expr> {
        self.whole_expression(true)
    }

    fn whole_expression(&mut self, ends_at_bar: bool) -> Result<Expr> {
        let outer = mem::replace(&mut self.ends_at_bar, ends_at_bar);
        let expression = self.above(Level::Lowest);
        self.ends_at_bar = outer;
        expression
    }

    /// An expression whose operators all bind more strongly than this level.
    fn above(&mut self, level: Level) -> Result<Expr> {
        self.nested(1, |this| {
            let (mut left, mut chain) = (this.prefix(level)?, None);
            while let Some((stronger, infix)) = this.infix(level) {
                let goes_on = chain.replace(stronger) == Some(stronger);
                left = this.operation(left, stronger, infix, goes_on)?;
            }
            Ok(left)
        })
    }

    fn infix(&mut self, level: Level) -> Option<(Level, Infix)> {
        let first = self.peek();
        if Level::Test > level && (first.is("IS") || first.is(":") && self.ahead(1).is(":")) {
            return Some((Level::Test, Infix::Predicate));
        }
        let begins = |words: &str| words.split(' ').next().is_some_and(|word| first.is(word));
        let mut stronger = OPERATORS.iter().filter(|(words, own, _)| *own > level && begins(words));
        let (_, level, infix) = stronger.find(|(words, ..)| self.eat(words))?;
        Some((*level, *infix))
    }

    /// Where the left side is a chain of the same level that `goes_on`, the right side joins it.
    fn operation(&mut self, mut left: Expr, level: Level, infix: Infix, goes_on: bool) -> Result<Expr> {
        match (&mut *left.kind, infix) {
            (ExprKind::Logic(_, operands), Infix::Logic(_)) if goes_on => operands.push(self.above(level)?),
            (ExprKind::Compare(_, rest), Infix::Compare(operator)) if goes_on => {
                rest.push((operator, self.above(level)?));
            }
            (ExprKind::Arithmetic(_, rest), Infix::Arithmetic(operator)) if goes_on => {
                rest.push((operator, self.above(level)?));
            }
            _ => return self.new_operation(left, level, infix),
        }
        Ok(left)
    }

    fn new_operation(&mut self, left: Expr, level: Level, infix: Infix) -> Result<Expr> {
        self.descend(1)?;
        let at = left.at;
        let kind = match infix {
            Infix::Logic(operator) => ExprKind::Logic(operator, vec![left, self.above(level)?]),
            Infix::Compare(operator) => ExprKind::Compare(left, vec![(operator, self.above(level)?)]),
            Infix::Arithmetic(operator) => ExprKind::Arithmetic(left, vec![(operator, self.above(level)?)]),
            Infix::Test(test) => ExprKind::Test(test, left, self.above(level)?),
            Infix::Predicate => self.predicate(left)?,
        };
        Ok(kind.at(at))
    }

    /// Parses what begins with `IS` or `::`.
    fn predicate(&mut self, left: Expr) -> Result<ExprKind> {
        if self.eat_type_operator() {
            return Ok(ExprKind::IsTyped(left, self.value_type()?));
        }
        self.expect("IS")?;
        let (at, is_negated) = (left.at, self.eat("NOT"));
        let kind = if self.eat("NULL") {
            ExprKind::IsNull(left)
        } else if self.eat(": :") || self.eat("TYPED") {
            ExprKind::IsTyped(left, self.value_type()?)
        } else if self.peek().is("NORMALIZED") || self.ahead(1).is("NORMALIZED") {
            let form = self.normal_form().unwrap_or("NFC");
            self.expect("NORMALIZED")?;
            ExprKind::IsNormalized(left, form)
        } else {
            // A label may have the name LABELED.
            let next = self.ahead(1);
            if matches!(next.text, "!" | "%" | "(" | "$") || (next.is_name() && !self.can_follow_expression(1)) {
                self.eat("LABELED");
            }
            self.label_test(left)?
        };
        Ok(if is_negated { ExprKind::Not(kind.at(at)) } else { kind })
    }

    pub(super) fn normal_form(&mut self) -> Option<&'static str> {
        ["NFC", "NFD", "NFKC", "NFKD"].into_iter().find(|form| self.eat(form))
    }

    /// Returns whether an operator follows that compares or tests the value before it.
    pub(super) fn begins_comparison(&self) -> bool {
        let compares = |(words, level, _): &(&str, Level, Infix)| {
            let are_next = words.split(' ').enumerate().all(|(at, word)| self.ahead(at).is(word));
            matches!(level, Level::Comparison | Level::Test) && are_next
        };
        // A variable may have the name of such an operator.
        let is_variable = self.ahead(1).is("THEN") || self.ahead(1).is(".");
        !is_variable && (self.peek().is("IS") || self.peek().is(":") || OPERATORS.iter().any(compares))
    }

    /// Parses one operator with its right side.
    pub(super) fn comparison_with(&mut self, left: Expr) -> Result<Expr> {
        let (level, infix) = self.infix(Level::Not).ok_or_else(|| self.expected("a comparison"))?;
        self.nested(0, |this| this.new_operation(left, level, infix))
    }

    fn prefix(&mut self, level: Level) -> Result<Expr> {
        let at = self.place();
        let is_number = matches!(self.ahead(1).kind, Kind::Integer | Kind::Float);
        if level <= Level::Not && self.eat("NOT") {
            Ok(ExprKind::Not(self.above(Level::Not)?).at(at))
        } else if !is_number && self.eat("-") {
            Ok(ExprKind::Negate(self.above(Level::Sign)?).at(at))
        } else if self.eat("+") {
            self.above(Level::Sign)
        } else {
            self.postfix()
        }
    }

    /// An atom with its properties, indexes and labels.
    pub(super) fn postfix(&mut self) -> Result<Expr> {
        let mut left = self.atom()?;
        loop {
            let at = left.at;
            left = if self.eat(".") {
                ExprKind::Property(left, self.name()?.text).at(at)
            } else if self.eat("[") {
                self.index(left)?.at(at)
            } else if !self.ahead(1).is(":") && self.eat(":") {
                self.label_test(left)?.at(at)
            } else {
                return Ok(left);
            };
            self.descend(1)?;
        }
    }

    fn index(&mut self, list: Expr) -> Result<ExprKind> {
        let from = (!self.peek().is("..")).then(|| self.expression()).transpose()?;
        let kind = match (from, self.eat("..")) {
            (Some(index), false) => ExprKind::Index(list, index),
            (from, _) => ExprKind::Slice(
                list,
                from,
                (!self.peek().is("]")).then(|| self.expression()).transpose()?,
            ),
        };
        self.expect("]").map(|()| kind)
    }
}

//! `CASE`, including the form whose branches have several values or a comparison.

use kotoba_graph::value::Value;

use super::Parser;
use crate::error::Result;
use crate::syntax::tree::{Comparison, Expr, ExprKind, Iteration, Logic, Name, Place};

/// The conditions refer to the subject by this name. A statement would have to put it in backticks.
const SUBJECT: &str = " subject of CASE";

enum Operand {
    Value(Expr),
    /// A comparison with [`SUBJECT`].
    Condition(Expr),
}

impl Parser<'_> {
    pub(super) fn case(&mut self) -> Result<ExprKind> {
        let at = self.place();
        let subject = (!self.peek().is("WHEN")).then(|| self.expression()).transpose()?;
        let mut branches = Vec::new();
        while branches.is_empty() || self.peek().is("WHEN") {
            self.expect("WHEN")?;
            let operands = match subject {
                Some(_) => self.several(Self::operand)?,
                None => vec![Operand::Value(self.expression()?)],
            };
            self.expect("THEN")?;
            branches.push((operands, self.expression()?));
        }
        let otherwise = self.behind("ELSE", Self::expression)?;
        self.expect("END")?;

        let is_plain = branches
            .iter()
            .all(|(operands, _)| matches!(operands[..], [Operand::Value(_)]));
        match subject {
            Some(subject) if !is_plain => Ok(with_conditions(subject, branches, otherwise, at)),
            subject => {
                let plain = |(mut operands, then): (Vec<Operand>, Expr)| match operands.remove(0) {
                    Operand::Value(when) | Operand::Condition(when) => (when, then),
                };
                Ok(ExprKind::Case {
                    subject,
                    branches: branches.into_iter().map(plain).collect(),
                    otherwise,
                })
            }
        }
    }

    fn operand(&mut self) -> Result<Operand> {
        if self.begins_comparison() {
            return self.comparison_with(subject_at(self.place())).map(Operand::Condition);
        }
        self.expression().map(Operand::Value)
    }
}

fn subject_at(at: Place) -> Expr {
    ExprKind::Variable(SUBJECT.to_owned()).at(at)
}

/// Returns `CASE [s IN [subject] | position of the first branch that matches s][0] WHEN 0 THEN … END`. That computes the
/// subject once, and leaves the results outside of the comprehension, where they can aggregate.
fn with_conditions(subject: Expr, branches: Vec<(Vec<Operand>, Expr)>, otherwise: Option<Expr>, at: Place) -> ExprKind {
    let condition = |operand| match operand {
        Operand::Value(value) => ExprKind::Compare(subject_at(at), vec![(Comparison::Equal, value)]).at(at),
        Operand::Condition(condition) => condition,
    };
    let integer = |value: i64| ExprKind::Literal(Value::Integer(value)).at(at);
    let split = |((operands, then), position): ((Vec<Operand>, Expr), i64)| {
        let any = ExprKind::Logic(Logic::Or, operands.into_iter().map(condition).collect());
        ((any.at(at), integer(position)), (integer(position), then))
    };
    let (tests, results) = branches.into_iter().zip(0..).map(split).unzip();
    let position = ExprKind::Case {
        subject: None,
        branches: tests,
        otherwise: None,
    };
    let over = Iteration {
        variable: Name {
            text: SUBJECT.to_owned(),
            at,
        },
        list: ExprKind::List(vec![subject]).at(at),
        filter: None,
    };
    let list = ExprKind::Comprehension(over, Some(position.at(at)));
    ExprKind::Case {
        subject: Some(ExprKind::Index(list.at(at), integer(0)).at(at)),
        branches: results,
        otherwise,
    }
}

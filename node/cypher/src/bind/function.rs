//! Calls of functions, those that aggregate too.

use std::mem;

use super::Binder;
use super::expression::Typed;
use super::scope::Type;
use crate::datum::Kinds;
use crate::error::{Error, Result, quoted};
use crate::function::{Aggregation, Function, RecordPart};
use crate::plan::{Aggregate, Expr};
use crate::syntax::tree::{self, ExprKind, Place};

impl<'a> Binder<'a> {
    pub(super) fn function(
        &mut self,
        name: &str,
        is_distinct: bool,
        arguments: &'a [tree::Expr],
        at: Place,
    ) -> Result<Typed> {
        if let Some(aggregation) = Aggregation::named(name) {
            let (takes, _) = aggregation.signature();
            return self.aggregate(aggregation, is_distinct, at, |this| {
                this.arguments(name, takes, takes.len(), arguments, at)
            });
        }
        if is_distinct {
            return Err(Error::syntax(
                at.0,
                "InvalidAggregation",
                "only an aggregating function takes DISTINCT",
            ));
        }
        if let Some(part) = RecordPart::named(name) {
            let (takes, gives) = part.signature();
            let subject = self.arguments(name, &[takes], 1, arguments, at)?.remove(0);
            return Ok((Expr::Record(part, self.dereference(subject)), Type::of(gives)));
        }
        match (name, arguments) {
            ("coalesce", _) => {
                let takes = vec![Kinds::ANY; arguments.len().max(1)];
                Ok((
                    Expr::Coalesce(self.arguments(name, &takes, 1, arguments, at)?),
                    Type::ANY,
                ))
            }
            ("apoc.any.property", [subject, key]) => self.index(subject, key),
            ("exists", [subject]) => Ok((self.exists(subject)?, Type::of(Kinds::BOOLEAN))),
            _ => {
                let unknown = || {
                    Error::syntax(
                        at.0,
                        "UnknownFunction",
                        format!("there is no function {}", quoted(name)),
                    )
                };
                let function = Function::named(name).ok_or_else(unknown)?;
                self.random_calls += usize::from(function.is_random());
                let arguments = self.arguments(name, function.takes, function.required, arguments, at)?;
                Ok((Expr::Function(function, arguments), Type::of(function.gives)))
            }
        }
    }

    fn exists(&mut self, subject: &'a tree::Expr) -> Result<Expr> {
        match &*subject.kind {
            ExprKind::Pattern(_) => self.predicate(subject),
            ExprKind::Property(..) | ExprKind::Index(..) => {
                Ok(Expr::Not(Box::new(Expr::IsNull(Box::new(self.value(subject)?)))))
            }
            _ => Err(Error::syntax(
                subject.at.0,
                "InvalidArgumentExpression",
                "exists() takes a pattern or a property",
            )),
        }
    }

    pub(super) fn arguments(
        &mut self,
        name: &str,
        takes: &[Kinds],
        required: usize,
        arguments: &'a [tree::Expr],
        at: Place,
    ) -> Result<Vec<Expr>> {
        let (most, given) = (takes.len(), arguments.len());
        if !(required..=most).contains(&given) {
            let wanted = if required == most {
                most.to_string()
            } else {
                format!("{required} to {most}")
            };
            let message = format!("wrong number of arguments for {name}(): got {given}, expected {wanted}");
            return Err(Error::syntax(at.0, "InvalidNumberOfArguments", message));
        }
        let place = format!("{name}()");
        arguments
            .iter()
            .zip(takes)
            .map(|(argument, wanted)| self.checked(argument, &place, *wanted))
            .collect()
    }

    pub(super) fn count_rows(&mut self, at: Place) -> Result<Typed> {
        self.aggregate(Aggregation::Count, false, at, |_| Ok(Vec::new()))
    }

    /// Its arguments see the rows before they are grouped.
    fn aggregate(
        &mut self,
        aggregation: Aggregation,
        is_distinct: bool,
        at: Place,
        arguments: impl FnOnce(&mut Self) -> Result<Vec<Expr>>,
    ) -> Result<Typed> {
        let mut grouped = mem::take(&mut self.grouped);
        let Some(aggregates) = &mut grouped.aggregates else {
            let message = "an aggregating function is allowed only in an item of WITH or RETURN, and not inside another aggregating function";
            return Err(Error::syntax(at.0, "InvalidAggregation", message));
        };
        let random_calls = self.random_calls;
        mem::swap(&mut self.scope, &mut grouped.input);
        let arguments = arguments(self)?;
        mem::swap(&mut self.scope, &mut grouped.input);
        if self.random_calls > random_calls {
            let message =
                "the argument of an aggregating function cannot be random: compute the value in an earlier WITH";
            return Err(Error::syntax(at.0, "NonConstantExpression", message));
        }
        let column = self.column();
        aggregates.push(Aggregate {
            column,
            aggregation,
            is_distinct,
            arguments,
        });
        self.grouped = grouped;
        Ok((Expr::Column(column), Type::of(aggregation.signature().1)))
    }
}

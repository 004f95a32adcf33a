//! Calls of functions, those that aggregate too.

use std::collections::BTreeMap;
use std::mem;

use super::Binder;
use super::expression::Typed;
use super::scope::{Scope, Type, Variable};
use crate::builtin::{Builtin, Kind, Mode, not_found};
use crate::datum::{Datum, Kinds};
use crate::error::{Error, Result};
use crate::function::{AS_INTEGER, Aggregation, Function, RecordPart};
use crate::plan::{Aggregate, Column, Expr, Iteration};
use crate::run::native_function;
use crate::syntax::tree::{self, ExprKind, Place};

impl<'a> Binder<'a> {
    pub(super) fn function(
        &mut self,
        name: &str,
        is_distinct: bool,
        arguments: &'a [tree::Expr],
        at: Place,
    ) -> Result<Typed> {
        self.note_if_deprecated(Kind::Function, name, at);
        if let Some(aggregation) = Aggregation::named(name) {
            let (takes, _) = aggregation.signature();
            return self.aggregate(aggregation, is_distinct, at, |this| {
                this.arguments(name, takes, takes.len(), arguments, at)
            });
        }
        if let Some(builtin) = Builtin::aggregate(name) {
            return self.builtin(builtin, is_distinct, arguments, at);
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
            ("linenumber" | "file", []) => {
                let column = self
                    .csv_columns
                    .map(|[line, file]| if name == "file" { file } else { line });
                Ok((column.map_or(Expr::Constant(Datum::Null), Expr::Column), Type::ANY))
            }
            ("exists", [subject]) => Ok((self.exists(subject)?, Type::of(Kinds::BOOLEAN))),
            _ => {
                let unknown = || not_found(Kind::Function, name, at.0);
                let Some(function) = Function::called(name, arguments.len()) else {
                    let has_code =
                        |builtin: &&Builtin| builtin.body.is_some() || native_function(builtin.name).is_some();
                    let builtin = Builtin::function(name).filter(has_code);
                    return self.builtin(builtin.ok_or_else(unknown)?, false, arguments, at);
                };
                self.random_calls += usize::from(function.is_random());
                // Neo4j allows uuid() in an aggregating function, although it refuses the other random functions there.
                let is_refused = function.is_random() && function.name != "uuid";
                self.own_random_calls += usize::from(is_refused && self.inlined_bodies == 0);
                let arguments = self.arguments(name, function.takes, function.required, arguments, at)?;
                Ok((Expr::Function(function, arguments), Type::of(function.gives)))
            }
        }
    }

    /// Binds a function whose signature is in the catalogue.
    fn builtin(
        &mut self,
        builtin: &'static Builtin,
        is_distinct: bool,
        arguments: &'a [tree::Expr],
        at: Place,
    ) -> Result<Typed> {
        let bind_arguments = |this: &mut Self| {
            let takes = Vec::from_iter(builtin.inputs.iter().map(|input| input.kinds));
            let mut bound = this.arguments(builtin.name, &takes, builtin.required_inputs(), arguments, at)?;
            this.add_defaults(builtin, &mut bound).map(|()| bound)
        };
        let value = match builtin.body.map(super::bodies::expression) {
            None if builtin.mode == Mode::Aggregate => {
                if is_distinct {
                    let message = "gds.graph.project() does not take DISTINCT: put WITH DISTINCT before it";
                    return Err(Error::syntax(at.0, "InvalidAggregation", message));
                }
                self.aggregate(Aggregation::Projection, false, at, bind_arguments)?.0
            }
            None => {
                let function = native_function(builtin.name).expect("the caller has looked for its code");
                Expr::Function(function, bind_arguments(self)?)
            }
            Some(body) if builtin.mode == Mode::Aggregate => {
                let row = |this: &mut Self| Ok(vec![Expr::List(bind_arguments(this)?)]);
                let (rows, _) = self.aggregate(Aggregation::Collect, is_distinct, at, row)?;
                self.inline_expression(body, vec![("rows", rows)], at)?
            }
            Some(body) => {
                let names = builtin.inputs.iter().map(|input| input.name.as_str());
                let inputs = names.zip(bind_arguments(self)?).collect();
                self.inline_expression(body, inputs, at)?
            }
        };
        Ok((value, Type::of(builtin.outputs[0].kinds)))
    }

    /// Each input that is not a column yet is computed once.
    fn inline_expression(&mut self, body: &'a tree::Expr, inputs: Vec<(&'a str, Expr)>, at: Place) -> Result<Expr> {
        self.spend(100, at)?;
        let mut variables = BTreeMap::new();
        let mut computed = Vec::new();
        for (name, input) in inputs {
            let column = input.as_column().unwrap_or_else(|| {
                let column = self.column();
                computed.push((column, input));
                column
            });
            let known = Type::ANY;
            variables.insert(name, Variable { column, known });
        }
        let mut value = self.in_body(Scope::of(variables), at, |this| this.value(body))?;
        for (column, input) in computed.into_iter().rev() {
            value = with_value(column, input, value);
        }
        Ok(value)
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
        let mut bound = Vec::new();
        for (argument, wanted) in arguments.iter().zip(takes) {
            let (value, known) = self.typed(argument, &place, *wanted)?;
            // range() takes any type here, because openCypher wants its errors when the statement runs.
            let wants_integer = *wanted == Kinds::INTEGER || name == "range";
            // The JavaScript driver sends every number as a float. An argument that is always a float remains an error.
            let may_be_either = known.kinds.meets(Kinds::INTEGER) && known.kinds.meets(Kinds::FLOAT);
            bound.push(if wants_integer && may_be_either {
                let callee = (*wanted == Kinds::INTEGER).then(|| Expr::Constant(place.as_str().into()));
                Expr::Function(&AS_INTEGER, [value].into_iter().chain(callee).collect())
            } else {
                value
            });
        }
        Ok(bound)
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
        let random_calls = self.own_random_calls;
        mem::swap(&mut self.scope, &mut grouped.input);
        let arguments = arguments(self)?;
        mem::swap(&mut self.scope, &mut grouped.input);
        if self.own_random_calls > random_calls {
            let message =
                "the argument of an aggregating function cannot be random: compute the value in an earlier WITH";
            return Err(Error::syntax(at.0, "NonConstantExpression", message));
        }
        let mut known = Type::of(aggregation.signature().1);
        // In a user's statement, a more exact type would turn errors of single rows into errors of the whole statement.
        if aggregation == Aggregation::Collect && self.inlined_bodies > 0 {
            known.elements = self.column_facts.kinds_of(&arguments[0]);
        }
        let column = self.column();
        aggregates.push(Aggregate {
            column,
            aggregation,
            is_distinct,
            arguments,
        });
        self.grouped = grouped;
        Ok((Expr::Column(column), known))
    }
}

/// Computes `input` into a column that `body` reads, as in `[x IN [input] | body][0]`.
pub(super) fn with_value(column: Column, input: Expr, body: Expr) -> Expr {
    let over = Iteration {
        column,
        list: Expr::List(vec![input]),
        filter: None,
        reads_records: false,
    };
    let list = Expr::Comprehension(Box::new(over), Some(Box::new(body)));
    Expr::Index(Box::new([list, Expr::Constant(Datum::Integer(0))]))
}

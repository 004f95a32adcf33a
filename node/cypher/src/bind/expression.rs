//! Expressions, and their types.

use kotoba_graph::value::Value;

use super::scope::{Type, Variable};
use super::{Binder, Purpose, mismatch};
use crate::datum::{Datum, Kinds};
use crate::error::{Error, ErrorKind, Result};
use crate::function::{Function, INTERPOLATE, IS_NORMALIZED};
use crate::mention::Mentioned;
use crate::plan::{Expr, Iteration, Operator};
use crate::syntax::tree::{self, Arithmetic, ExprKind, Name, Pattern, Place, Query, Shortest, Subquery, Test};

pub(super) type Typed = (Expr, Type);

const WITH_FIELDS: Kinds = Kinds::KEYED.or(Kinds::INSTANT).or(Kinds::DURATION).or(Kinds::POINT);
const SCALABLE: Kinds = Kinds::NUMBER.or(Kinds::DURATION);

fn boolean(expr: Expr) -> Result<Typed> {
    Ok((expr, Type::of(Kinds::BOOLEAN)))
}

impl<'a> Binder<'a> {
    pub(super) fn expression(&mut self, expr: &'a tree::Expr) -> Result<Typed> {
        self.size.add_expression(&expr.kind)?;
        if let Some(projected) = self.projected(expr)? {
            return Ok((Expr::Column(projected.column), projected.known));
        }
        let at = expr.at;
        match &*expr.kind {
            ExprKind::Literal(value) => Ok(literal(value)),
            ExprKind::Variable(name) => match self.variable(name, at) {
                Ok(found) => Ok((Expr::Column(found.column), found.known)),
                Err(error) => special_float(name)
                    .map(|float| literal(&Value::Float(float)))
                    .ok_or(error),
            },
            ExprKind::Parameter(name) => Ok((self.parameter(name), Type::ANY)),
            ExprKind::List(elements) => self.list(elements),
            ExprKind::Map(entries) => self.map(entries),
            ExprKind::MapProjection(subject, has_star, entries) => self.map_projection(subject, *has_star, entries),
            ExprKind::Property(subject, key) => self.property(subject, key),
            ExprKind::Index(subject, index) => self.index(subject, index),
            ExprKind::Slice(list, from, to) => self.slice(list, from.as_ref(), to.as_ref()),
            ExprKind::Arithmetic(first, rest) => self.arithmetic(first, rest),
            ExprKind::Negate(operand) => self.negation(operand),
            ExprKind::Case {
                subject,
                branches,
                otherwise,
            } => self.case(subject.as_ref(), branches, otherwise.as_ref()),
            ExprKind::Call {
                function,
                is_distinct,
                arguments,
            } => self.function(function, *is_distinct, arguments, at),
            ExprKind::CountRows => self.count_rows(at),
            ExprKind::Comprehension(over, value) => self.comprehension(over, value.as_ref()),
            ExprKind::Reduce {
                total,
                initial,
                over,
                step,
                invariant,
            } => self.reduce(total, initial, over, step, invariant.as_ref()),
            ExprKind::Interpolation(parts) => self.interpolation(parts),
            ExprKind::Pattern(pattern) => self.shortest_path(pattern, at),
            ExprKind::PatternComprehension(pattern, filter, value) => {
                self.pattern_comprehension(pattern, filter.as_ref(), value)
            }
            ExprKind::Subquery(kind, query) => self.subquery(*kind, query, at),
            _ => self.condition(expr),
        }
    }

    fn condition(&mut self, expr: &'a tree::Expr) -> Result<Typed> {
        boolean(match &*expr.kind {
            ExprKind::HasLabels(subject, labels) => {
                let (subject, known) = self.typed(subject, "a test of labels", Kinds::ENTITY)?;
                match known.kinds {
                    Kinds::NODE => self.mention_labels(Mentioned::Label, labels, expr.at),
                    Kinds::EDGE => self.mention_labels(Mentioned::RelationshipType, labels, expr.at),
                    _ => {}
                }
                Expr::HasLabels(self.dereference(subject), labels.clone())
            }
            ExprKind::HasDynamicLabels(subject, labels) => self.dynamic_label_test(subject, labels)?,
            ExprKind::Not(operand) => Expr::Not(Box::new(self.predicate(operand)?)),
            ExprKind::IsNull(operand) => Expr::IsNull(Box::new(self.value(operand)?)),
            ExprKind::IsTyped(operand, wanted) => {
                Expr::IsTyped(Box::new(self.value(operand)?), Box::new(wanted.clone()))
            }
            ExprKind::IsNormalized(operand, form) => Expr::Function(
                &IS_NORMALIZED,
                vec![self.value(operand)?, Expr::Constant((*form).into())],
            ),
            ExprKind::Logic(logic, operands) => Expr::Logic(
                *logic,
                operands
                    .iter()
                    .map(|operand| self.predicate(operand))
                    .collect::<Result<_>>()?,
            ),
            ExprKind::Compare(first, rest) => {
                let first = Box::new(self.value(first)?);
                let rest = rest
                    .iter()
                    .map(|(operator, operand)| Ok((*operator, self.value(operand)?)));
                Expr::Compare(first, rest.collect::<Result<_>>()?)
            }
            ExprKind::Test(test, left, right) => {
                let wanted = if *test == Test::In { Kinds::LIST } else { Kinds::ANY };
                Expr::Test(*test, Box::new([self.value(left)?, self.checked(right, "IN", wanted)?]))
            }
            ExprKind::Quantifier(_, over) if over.filter.is_none() => {
                return Err(Error::syntax(
                    expr.at.0,
                    "UnexpectedSyntax",
                    "a quantifier needs a WHERE",
                ));
            }
            ExprKind::Quantifier(quantifier, over) => {
                Expr::Quantifier(*quantifier, self.iteration(over, |_| Ok(()))?.0)
            }
            _ => unreachable!("`expression` binds all other kinds"),
        })
    }

    pub(super) fn value(&mut self, expr: &'a tree::Expr) -> Result<Expr> {
        Ok(self.expression(expr)?.0)
    }

    pub(super) fn checked(&mut self, expr: &'a tree::Expr, place: &str, wanted: Kinds) -> Result<Expr> {
        Ok(self.typed(expr, place, wanted)?.0)
    }

    pub(super) fn typed(&mut self, expr: &'a tree::Expr, place: &str, wanted: Kinds) -> Result<Typed> {
        let (bound, known) = self.expression(expr)?;
        match known.kinds.meets(wanted) {
            true => Ok((bound, known)),
            false => Err(mismatch(expr.at, place, wanted, known.kinds)),
        }
    }

    /// An expression where a boolean is wanted: only there a pattern asks whether it has a match.
    pub(super) fn predicate(&mut self, expr: &'a tree::Expr) -> Result<Expr> {
        let ExprKind::Pattern(pattern) = &*expr.kind else {
            return self.checked(expr, "a condition", Kinds::BOOLEAN);
        };
        let elements = pattern.hops.iter().flat_map(|(edge, node)| [&edge.element, node]);
        for name in elements
            .chain([&pattern.start])
            .filter_map(|element| element.name.as_ref())
        {
            self.variable(&name.text, name.at)?;
        }
        let (operators, _) =
            self.in_inner_scope(expr.at, |this| this.match_patterns(std::slice::from_ref(pattern), None))?;
        Ok(Expr::Subquery(Subquery::Exists, operators, 0))
    }

    /// Notes that the record of an entity is read.
    pub(super) fn dereference(&mut self, subject: Expr) -> Box<Expr> {
        if let Expr::Column(column) = subject {
            self.dereferenced.push(column);
        }
        Box::new(subject)
    }

    fn list(&mut self, elements: &'a [tree::Expr]) -> Result<Typed> {
        let typed: Vec<Typed> = elements
            .iter()
            .map(|element| self.expression(element))
            .collect::<Result<_>>()?;
        let kinds = typed.iter().map(|(_, known)| known.kinds).reduce(Kinds::or);
        let constants = typed.iter().map(|(element, _)| match element {
            Expr::Constant(constant) => Some(constant.clone()),
            _ => None,
        });
        let list = match constants.collect::<Option<Datum>>() {
            Some(constant) => Expr::Constant(constant),
            None => Expr::List(typed.into_iter().map(|(element, _)| element).collect()),
        };
        Ok((list, Type::list_of(kinds.unwrap_or(Kinds::ANY))))
    }

    fn interpolation(&mut self, parts: &'a [tree::Expr]) -> Result<Typed> {
        let (parts, _) = self.list(parts)?;
        Ok((Expr::Function(&INTERPOLATE, vec![parts]), Type::of(Kinds::STRING)))
    }

    fn map(&mut self, entries: &'a [(String, tree::Expr)]) -> Result<Typed> {
        let entries = entries.iter().map(|(key, value)| Ok((key.clone(), self.value(value)?)));
        Ok((Expr::Map(entries.collect::<Result<_>>()?), Type::of(Kinds::MAP)))
    }

    fn map_projection(
        &mut self,
        subject: &'a tree::Expr,
        has_star: bool,
        entries: &'a [(String, Option<tree::Expr>)],
    ) -> Result<Typed> {
        let subject = self.checked(subject, "a map projection", Kinds::KEYED)?;
        let entries = entries
            .iter()
            .map(|(key, value)| Ok((key.clone(), value.as_ref().map(|value| self.value(value)).transpose()?)));
        let entries = entries.collect::<Result<_>>()?;
        Ok((
            Expr::MapProjection(self.dereference(subject), has_star, entries),
            Type::of(Kinds::MAP),
        ))
    }

    fn property(&mut self, subject: &'a tree::Expr, key: &str) -> Result<Typed> {
        if let Some(map) = self.map_projection_with(subject, key) {
            return Ok((
                Expr::Property(Box::new(Expr::Column(map.column)), key.to_owned()),
                Type::ANY,
            ));
        }
        let (bound, Type { kinds, .. }) = self.expression(subject)?;
        if !kinds.meets(WITH_FIELDS) {
            // openCypher counts a path's as a mistake of the text, and a value's as one of types.
            let class = if kinds == Kinds::PATH {
                ErrorKind::Syntax
            } else {
                ErrorKind::Type
            };
            return Err(class
                .error(format!("InvalidArgumentType: {kinds} has no properties"))
                .at(subject.at.0));
        }
        if kinds == Kinds::NODE || kinds == Kinds::EDGE {
            self.mention(Mentioned::PropertyKey, key, subject.at);
        }
        Ok((Expr::Property(self.dereference(bound), key.to_owned()), Type::ANY))
    }

    fn index(&mut self, subject: &'a tree::Expr, index: &'a tree::Expr) -> Result<Typed> {
        let subject = self.value(subject)?;
        Ok((
            Expr::Index(Box::new([*self.dereference(subject), self.value(index)?])),
            Type::ANY,
        ))
    }

    fn slice(
        &mut self,
        list: &'a tree::Expr,
        from: Option<&'a tree::Expr>,
        to: Option<&'a tree::Expr>,
    ) -> Result<Typed> {
        let list = self.checked(list, "a slice", Kinds::LIST)?;
        let mut bound = |bound: Option<&'a tree::Expr>, default| match bound {
            Some(bound) => self.checked(bound, "a slice", Kinds::INTEGER),
            None => Ok(Expr::Constant(Datum::Integer(default))),
        };
        Ok((
            Expr::Slice(Box::new([list, bound(from, 0)?, bound(to, i64::MAX)?])),
            Type::of(Kinds::LIST),
        ))
    }

    fn negation(&mut self, operand: &'a tree::Expr) -> Result<Typed> {
        let (operand, known) = self.typed(operand, "a minus", SCALABLE)?;
        Ok((Expr::Negate(Box::new(operand)), known))
    }

    fn arithmetic(&mut self, first: &'a tree::Expr, rest: &'a [(Arithmetic, tree::Expr)]) -> Result<Typed> {
        let takes = |operator| match operator {
            Arithmetic::Add => Kinds::ANY,
            Arithmetic::Subtract => SCALABLE | Kinds::INSTANT,
            Arithmetic::Multiply | Arithmetic::Divide => SCALABLE,
            Arithmetic::Modulo | Arithmetic::Power => Kinds::NUMBER,
        };
        let (first, Type { mut kinds, .. }) = self.typed(first, "this operator", takes(rest[0].0))?;
        let mut operands = Vec::new();
        for (operator, operand) in rest {
            let (operand, known) = self.typed(operand, "this operator", takes(*operator))?;
            operands.push((*operator, operand));
            kinds = kinds | known.kinds;
        }
        let kinds = if kinds | Kinds::NUMBER == Kinds::NUMBER {
            Kinds::NUMBER
        } else {
            Kinds::ANY
        };
        Ok((Expr::Arithmetic(Box::new(first), operands), Type::of(kinds)))
    }

    fn case(
        &mut self,
        subject: Option<&'a tree::Expr>,
        branches: &'a [(tree::Expr, tree::Expr)],
        otherwise: Option<&'a tree::Expr>,
    ) -> Result<Typed> {
        let subject = subject.map(|subject| self.value(subject).map(Box::new)).transpose()?;
        let branch = |(when, then): &'a (tree::Expr, tree::Expr)| match subject {
            Some(_) => Ok((self.value(when)?, self.value(then)?)),
            None => Ok((self.predicate(when)?, self.value(then)?)),
        };
        let branches = branches.iter().map(branch).collect::<Result<_>>()?;
        let otherwise = otherwise.map_or(Ok(Expr::Constant(Datum::Null)), |otherwise| self.value(otherwise))?;
        let case = Expr::Case {
            subject,
            branches,
            otherwise: Box::new(otherwise),
        };
        Ok((case, Type::ANY))
    }

    /// Binds the iteration, and a body that sees its variable.
    fn iteration<T>(
        &mut self,
        over: &'a tree::Iteration,
        body: impl FnOnce(&mut Self) -> Result<T>,
    ) -> Result<(Box<Iteration>, T)> {
        let (list, known) = self.typed(&over.list, "IN", Kinds::LIST)?;
        let (column, known, since) = (self.column(), known.element(), self.dereferenced.len());
        let (filter, body) = self.with_local(&over.variable.text, Variable { column, known }, |this| {
            Ok((
                over.filter.as_ref().map(|filter| this.predicate(filter)).transpose()?,
                body(this)?,
            ))
        })?;
        let iteration = Iteration {
            column,
            list,
            filter,
            reads_records: self.dereferenced[since..].contains(&column),
        };
        Ok((Box::new(iteration), body))
    }

    fn comprehension(&mut self, over: &'a tree::Iteration, value: Option<&'a tree::Expr>) -> Result<Typed> {
        let (over, value) = self.iteration(over, |this| value.map(|value| this.value(value)).transpose())?;
        Ok((Expr::Comprehension(over, value.map(Box::new)), Type::of(Kinds::LIST)))
    }

    fn reduce(
        &mut self,
        name: &'a Name,
        initial: &'a tree::Expr,
        over: &'a tree::Iteration,
        step: &'a tree::Expr,
        invariant: Option<&'a tree::Expr>,
    ) -> Result<Typed> {
        let (initial, column, known) = (self.value(initial)?, self.column(), Type::ANY);
        let total = Variable { column, known };
        let body = |this: &mut Self| {
            Ok((
                this.value(step)?,
                invariant.map(|condition| this.predicate(condition)).transpose()?,
            ))
        };
        let (over, (step, invariant)) = self.iteration(over, |this| this.with_local(&name.text, total, body))?;
        let reduce = Expr::Reduce {
            total: column,
            over,
            values: Box::new([initial, step]),
            invariant: invariant.map(Box::new),
        };
        Ok((reduce, Type::ANY))
    }

    fn pattern_comprehension(
        &mut self,
        pattern: &'a Pattern,
        filter: Option<&'a tree::Expr>,
        value: &'a tree::Expr,
    ) -> Result<Typed> {
        self.in_inner_scope(value.at, |this| {
            let (operators, _) = this.match_patterns(std::slice::from_ref(pattern), filter)?;
            let value = this.value(value)?;
            Ok(this.collected(operators, value))
        })
    }

    fn collected(&mut self, mut operators: Vec<Operator>, value: Expr) -> Typed {
        let column = self.column();
        operators.push(Operator::Project(vec![(column, value)]));
        (
            Expr::Subquery(Subquery::Collect, operators, column),
            Type::of(Kinds::LIST),
        )
    }

    fn shortest_path(&mut self, pattern: &'a Pattern, at: Place) -> Result<Typed> {
        let Some(shortest) = pattern.shortest else {
            let message = "a pattern cannot be used as a value: use EXISTS { … }, COUNT { … } or [pattern | value]";
            return Err(Error::syntax(at.0, "UnexpectedSyntax", message));
        };
        let (operators, mut placed) =
            self.in_inner_scope(at, |this| this.match_patterns(std::slice::from_ref(pattern), None))?;
        let paths = self.collected(operators, placed.remove(0).path());
        Ok(match Function::named("head").filter(|_| shortest == Shortest::One) {
            Some(head) => (Expr::Function(head, vec![paths.0]), Type::of(Kinds::PATH)),
            None => paths,
        })
    }

    fn subquery(&mut self, kind: Subquery, query: &'a Query, at: Place) -> Result<Typed> {
        let updates = self.updates;
        let first_own_column = self.columns;
        let first_mention = self.mentioned.len();
        let first_aggregation = self.keyless_aggregations.len();
        let (mut operators, outputs) = self.in_inner_scope(at, |this| {
            this.scope.keep_all();
            this.query(query, Purpose::Expression)
        })?;
        let aggregations = self.keyless_aggregations.split_off(first_aggregation);
        let mentioned = &self.mentioned[first_mention..];
        if !aggregations.is_empty() && mentioned.iter().any(|column| *column < first_own_column) {
            self.group_by_outer_variables(&mut operators, &aggregations);
        }
        if self.updates > updates {
            return Err(Error::syntax(
                at.0,
                "InvalidClauseComposition",
                "a subquery in an expression cannot write",
            ));
        }
        let (column, kinds) = match (kind, outputs.as_slice()) {
            (Subquery::Exists, _) => (0, Kinds::BOOLEAN),
            (Subquery::Count, _) => (0, Kinds::INTEGER),
            (Subquery::Collect, [(_, output)]) => (output.column, Kinds::LIST),
            (Subquery::Collect, _) => {
                return Err(Error::syntax(
                    at.0,
                    "UnexpectedSyntax",
                    "the subquery of COLLECT { } must return exactly one column",
                ));
            }
        };
        Ok((Expr::Subquery(kind, operators, column), Type::of(kinds)))
    }
}

/// These words are literals only where no variable has their name.
fn special_float(name: &str) -> Option<f64> {
    let floats = [("NaN", f64::NAN), ("Inf", f64::INFINITY), ("Infinity", f64::INFINITY)];
    let found = floats.into_iter().find(|(word, _)| word.eq_ignore_ascii_case(name));
    found.map(|(_, float)| float)
}

fn literal(value: &Value) -> Typed {
    let constant = Datum::from(value.clone());
    let known = Type::of(constant.kind());
    (Expr::Constant(constant), known)
}

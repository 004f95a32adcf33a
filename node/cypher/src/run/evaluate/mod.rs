//! Evaluates expressions column by column: each part of an expression runs once for all selected rows of a batch.
//!
//! The clauses that write, and the loops over long lists, evaluate one row at a time. They use the same code, with that row as
//! the input.

mod call;
mod conditional;
mod iterate;
mod lockstep;
mod membership;
mod once;
mod operator;
mod record;
mod subquery;
mod values;

pub use self::membership::TestedLists;
pub use self::once::KnownValues;
pub use self::record::{entries, prefetch, property};
pub use self::values::Values;
use super::Row;
use super::batch::{Batch, Position, Vector};
use super::context::Context;
use super::fetch::KeptRecord;
use super::join::Boxed;
use crate::datum::{Datum, MapShape, Path, negate};
use crate::error::{ErrorKind, Result};
use crate::plan::{Column, Expr};
use crate::syntax::tree::Logic;

pub struct Evaluator<'a> {
    context: &'a Context,
    input: Input<'a>,
    /// The records that were fetched for the nodes of a column, by row.
    records: Vec<(Column, Vec<KeptRecord>)>,
}

enum Input<'a> {
    Batch(&'a Batch),
    /// The row is borrowed mutably, because loops keep their variables in it.
    Row(&'a mut Row),
}

const ONLY_ROW: &[Position] = &[0];

/// Returns the positions of the rows for which a condition is true.
pub async fn filter(context: &Context, condition: &Expr, batch: &Batch) -> Result<Vec<Position>> {
    let mut rows = batch.positions();
    let mut evaluator = Evaluator::of_batch(context, batch);
    let mut conditions = match condition {
        Expr::Logic(Logic::And, operands) => operands.as_slice(),
        other => std::slice::from_ref(other),
    };
    let all = conditions.len();
    // Most hops are followed by a label test. Its truths for nodes are never null, and need not become values.
    while let [Expr::HasLabels(subject, labels), rest @ ..] = conditions
        && !rows.is_empty()
        && let Some(Vector::Nodes(_)) = subject.as_column().and_then(|column| batch.get(column))
    {
        match evaluator.label_truths(subject, labels, &rows).await? {
            Some(truths) => retain_true(&mut rows, |index| Ok(truths[index]))?,
            None => {
                let truths = evaluator.labels_of_records(subject, labels, &rows).await?;
                retain_true(&mut rows, |index| truths.get(index).truth())?;
            }
        }
        conditions = rest;
    }
    let truths = match conditions {
        _ if rows.is_empty() || conditions.is_empty() => return Ok(rows),
        _ if conditions.len() == all => evaluator.values(condition, &rows).await?,
        [last] => evaluator.values(last, &rows).await?,
        _ => evaluator.conjunction(conditions, &rows).await?,
    };
    retain_true(&mut rows, |index| truths.get(index).truth())?;
    Ok(rows)
}

#[inline]
fn retain_true(rows: &mut Vec<Position>, truth_at: impl Fn(usize) -> Result<Option<bool>>) -> Result<()> {
    let mut kept = 0;
    for index in 0..rows.len() {
        rows[kept] = rows[index];
        kept += usize::from(truth_at(index)? == Some(true));
    }
    rows.truncate(kept);
    Ok(())
}

/// A value may read the columns of the values before it.
pub async fn project(context: &Context, values: &[(Column, Expr)], batch: &mut Batch) -> Result<()> {
    let rows = batch.positions();
    let mut records = Vec::new();
    for (column, value) in values {
        let vector = match value.as_column().and_then(|source| batch.get(source)) {
            Some(vector) => vector.clone(),
            None => {
                let mut evaluator = Evaluator::of_batch(context, batch);
                evaluator.records = records;
                let values = evaluator.values(value, &rows).await?;
                records = evaluator.records;
                Vector::Data(values.into_vec(rows.len()))
            }
        };
        batch.set(*column, vector);
    }
    Ok(())
}

pub async fn evaluate(context: &Context, expr: &Expr, row: &mut Row) -> Result<Datum> {
    let mut evaluator = Evaluator {
        context,
        input: Input::Row(row),
        records: Vec::new(),
    };
    Ok(evaluator.evaluate(expr, ONLY_ROW).await?.take(0))
}

pub async fn evaluate_all(context: &Context, exprs: &[Expr], row: &mut Row) -> Result<Vec<Datum>> {
    let mut values = Vec::with_capacity(exprs.len());
    for expr in exprs {
        values.push(evaluate(context, expr, row).await?);
    }
    Ok(values)
}

pub async fn holds(context: &Context, condition: &Expr, row: &mut Row) -> Result<bool> {
    Ok(evaluate(context, condition, row).await?.truth()? == Some(true))
}

/// Of SKIP or LIMIT.
pub async fn row_count(context: &Context, count: &Expr) -> Result<usize> {
    row_count_for(context, count, &Batch::default()).await
}

/// Does the same as [`row_count`] for a count that may read the first row of a batch. See [`IndexOrder`](crate::plan::IndexOrder).
pub async fn row_count_for(context: &Context, count: &Expr, batch: &Batch) -> Result<usize> {
    let is_plain = matches!(count, Expr::Constant(_) | Expr::Parameter(_));
    let mut row = if is_plain || batch.is_empty() {
        Row::default()
    } else {
        batch.row(0)
    };
    let refuse = |detail| ErrorKind::Syntax.error(format!("{detail}: SKIP and LIMIT take an integer of 0 or more"));
    let count = evaluate(context, count, &mut row).await?.as_integer();
    usize::try_from(count.ok_or_else(|| refuse("InvalidArgumentType"))?).map_err(|_| refuse("NegativeIntegerArgument"))
}

impl<'a> Evaluator<'a> {
    pub fn of_batch(context: &'a Context, batch: &'a Batch) -> Self {
        Evaluator {
            context,
            input: Input::Batch(batch),
            records: Vec::new(),
        }
    }

    /// Returns the values of an expression for the rows at these positions. There must be at least one position.
    ///
    /// A batch may meet larger records than any before it. If their values do not fit into memory together, it is split.
    pub async fn values(&mut self, expr: &Expr, rows: &[Position]) -> Result<Values> {
        match self.evaluate(expr, rows).await {
            Err(error) if error.kind() == ErrorKind::Memory && rows.len() > self.context.batch_rows() => {
                let mut values = Vec::with_capacity(rows.len());
                for part in rows.chunks(self.context.batch_rows()) {
                    values.extend(Box::pin(self.values(expr, part)).await?.into_vec(part.len()));
                }
                Ok(Values::Many(values))
            }
            values => values,
        }
    }

    /// Does the same as [`Evaluator::values`] for the conjunction of some conditions.
    async fn conjunction(&mut self, conditions: &[Expr], rows: &[Position]) -> Result<Values> {
        match Box::pin(self.logic(Logic::And, conditions, rows)).await {
            Err(error) if error.kind() == ErrorKind::Memory && rows.len() > self.context.batch_rows() => {
                let mut values = Vec::with_capacity(rows.len());
                for part in rows.chunks(self.context.batch_rows()) {
                    values.extend(Box::pin(self.conjunction(conditions, part)).await?.into_vec(part.len()));
                }
                Ok(Values::Many(values))
            }
            values => values,
        }
    }

    pub async fn all_values(&mut self, exprs: &[Expr], rows: &[Position]) -> Result<Vec<Values>> {
        let mut values = Vec::with_capacity(exprs.len());
        for expr in exprs {
            values.push(self.values(expr, rows).await?);
        }
        Ok(values)
    }

    async fn evaluate(&mut self, expr: &Expr, rows: &[Position]) -> Result<Values> {
        match expr {
            Expr::Constant(constant) => Ok(Values::One(constant.clone())),
            Expr::Column(column) => Ok(self.column(*column, rows)),
            Expr::Parameter(position) => Ok(Values::One(self.context.parameters[*position].clone())),
            _ => {
                self.context.work(1).await;
                self.compound(expr, rows).await
            }
        }
    }

    async fn evaluate_all(&mut self, exprs: &[Expr], rows: &[Position]) -> Result<Vec<Values>> {
        let mut values = Vec::with_capacity(exprs.len());
        for expr in exprs {
            values.push(self.evaluate(expr, rows).await?);
        }
        Ok(values)
    }

    fn column(&self, column: Column, rows: &[Position]) -> Values {
        match &self.input {
            Input::Batch(batch) => Values::of_column(batch, column, rows),
            Input::Row(row) => Values::One(row.get(column).clone()),
        }
    }

    fn columns(&self, columns: &[Column], rows: &[Position]) -> Vec<Values> {
        columns.iter().map(|column| self.column(*column, rows)).collect()
    }

    fn compound<'s>(&'s mut self, expr: &'s Expr, rows: &'s [Position]) -> Boxed<'s, Result<Values>> {
        let context = self.context;
        match expr {
            Expr::Constant(_) | Expr::Column(_) | Expr::Parameter(_) => Box::pin(self.evaluate(expr, rows)),
            Expr::List(elements) => Box::pin(async move {
                let elements = self.evaluate_all(elements, rows).await?;
                let list = |row| Ok(elements.iter().map(|values| values.get(row).clone()).collect());
                values::compute(context, &elements, |_| size_of_val(elements.as_slice()), list).await
            }),
            Expr::Map(entries) => Box::pin(self.map(entries, rows)),
            Expr::MapProjection(subject, takes_all, entries) => {
                Box::pin(self.map_projection(subject, *takes_all, entries, rows))
            }
            Expr::Property(subject, key) => Box::pin(self.property(subject, key, rows)),
            Expr::HasLabels(subject, labels) => Box::pin(self.has_labels(subject, labels, rows)),
            Expr::IsNode(column) => Box::pin(async move {
                let values = self.column(*column, rows);
                values::map(context, values, |value| record::is_node(context, value)).await
            }),
            Expr::DifferentEdges(left, right) => Box::pin(self.different_edges(left, right, rows)),
            Expr::Tentative(condition) => Box::pin(self.tentative(condition, rows)),
            Expr::Recheck(condition) => Box::pin(self.recheck(condition, rows)),
            Expr::Once(inner) => Box::pin(once::value(context, inner)),
            Expr::Record(part, subject) => Box::pin(self.record_part(*part, subject, rows)),
            Expr::Index(operands) => Box::pin(self.index(operands, rows)),
            Expr::Slice(operands) => Box::pin(self.slice(operands, rows)),
            Expr::Not(operand) => self.unary(operand, rows, |value| Ok(value.truth()?.map(|truth| !truth).into())),
            Expr::Negate(operand) => self.unary(operand, rows, negate),
            Expr::IsNull(operand) => self.unary(operand, rows, |value| Ok(Datum::Boolean(value.is_null()))),
            Expr::IsTyped(operand, wanted) => Box::pin(async move {
                let values = self.values(operand, rows).await?;
                let bytes = values.as_slice().iter().map(Datum::size).sum();
                self.context.work_on(bytes).await;
                let is_typed = |value| Datum::Boolean(wanted.contains(value));
                Ok(Values::of(values.as_slice().iter().map(is_typed).collect()))
            }),
            Expr::Logic(logic, operands) => Box::pin(self.logic(*logic, operands, rows)),
            Expr::Compare(first, rest) => Box::pin(self.comparison(first, rest, rows)),
            Expr::Arithmetic(first, rest) => Box::pin(self.arithmetic(first, rest, rows)),
            Expr::Test(test, operands) => Box::pin(self.test(*test, operands, rows)),
            Expr::Case {
                subject,
                branches,
                otherwise,
            } => Box::pin(self.case(subject.as_deref(), branches, otherwise, rows)),
            Expr::Coalesce(values) => Box::pin(self.coalesce(values, rows)),
            Expr::Function(function, arguments) => Box::pin(self.call(function, arguments, rows)),
            Expr::Comprehension(..) | Expr::Quantifier(..) | Expr::Reduce { .. } => Box::pin(self.iterate(expr, rows)),
            Expr::Path(start, edges) => Box::pin(self.path(*start, edges, rows)),
            Expr::Subquery(kind, operators, column) => Box::pin(self.subquery(*kind, operators, *column, rows)),
        }
    }

    fn unary<'s>(
        &'s mut self,
        operand: &'s Expr,
        rows: &'s [Position],
        function: impl Fn(&Datum) -> Result<Datum> + Send + Sync + 's,
    ) -> Boxed<'s, Result<Values>> {
        Box::pin(async move { values::map(self.context, self.evaluate(operand, rows).await?, function).await })
    }

    async fn map(&mut self, entries: &[(String, Expr)], rows: &[Position]) -> Result<Values> {
        let mut columns = Vec::with_capacity(entries.len());
        for (_, value) in entries {
            columns.push(self.evaluate(value, rows).await?);
        }
        let (shape, maps) = (MapShape::of(entries.iter().map(|(key, _)| key)), values::runs(&columns));
        let map = |row| {
            Ok(Datum::of_one_of_maps(
                shape.map(|entry| columns[entry].get(row).clone()),
                maps,
            ))
        };
        values::compute(self.context, &columns, |_| 64 * entries.len(), map).await
    }

    async fn different_edges(&mut self, left: &[Column], right: &[Column], rows: &[Position]) -> Result<Values> {
        let batch = match &self.input {
            Input::Batch(batch) => batch,
            Input::Row(row) => {
                return Ok(Values::One(Datum::Boolean(
                    !row.edges(left).any(|id| row.has_edge(right, id)),
                )));
            }
        };
        let mut sides = [(left, Vec::new()), (right, Vec::new())];
        let mut results = Vec::with_capacity(rows.len());
        for row in rows {
            for (columns, ids) in &mut sides {
                ids.clear();
                let vectors = columns.iter().filter_map(|column| batch.get(*column));
                vectors.for_each(|edges| edges.edge_ids(*row as usize, ids));
            }
            let [(_, left), (_, right)] = &sides;
            self.context.work(1 + left.len() * right.len() / 64).await;
            results.push(Datum::Boolean(!left.iter().any(|id| right.contains(id))));
        }
        Ok(Values::Many(results))
    }

    async fn path(&mut self, start: Column, parts: &[Column], rows: &[Position]) -> Result<Values> {
        let mut operands = self.columns(parts, rows);
        operands.push(self.column(start, rows));
        let (parts, start) = operands.split_at(parts.len());
        let path = |row| {
            let parts = parts.iter().map(|part| part.get(row));
            let values = parts.flat_map(|part| part.as_list().unwrap_or(std::slice::from_ref(part)));
            let edges = values.map(|edge| match edge {
                Datum::Edge(edge) => Some(edge.clone()),
                _ => None,
            });
            Ok(match start[0].get(row).as_node().zip(edges.collect()) {
                Some((start, edges)) => Path { start, edges }.into(),
                None => Datum::Null,
            })
        };
        values::compute(self.context, &operands, |row| values::size_at(parts, row), path).await
    }
}

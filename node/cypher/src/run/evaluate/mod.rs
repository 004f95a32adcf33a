//! The value of an expression for one row. The row is borrowed mutably, as comprehensions keep their variables in it.

mod iterate;
mod operator;
mod record;

pub use record::{entries, prefetch, property};

use std::sync::atomic::Ordering::Relaxed;

use super::Row;
use super::context::Context;
use super::join::{Boxed, join};
use super::pipeline::Pipeline;
use crate::datum::{Datum, Kinds, Map, Path};
use crate::error::{ErrorKind, Result};
use crate::function::{Arguments, Function};
use crate::plan::{Column, Expr, Operator};
use crate::syntax::tree::Subquery;

pub async fn evaluate(context: &Context, expr: &Expr, row: &mut Row) -> Result<Datum> {
    match expr {
        Expr::Constant(constant) => Ok(constant.clone()),
        Expr::Column(column) => Ok(row.get(*column).clone()),
        Expr::Parameter(position) => Ok(context.parameters[*position].clone()),
        _ => {
            context.work(1).await;
            compound(context, expr, row).await?.charged(&context.meter)
        }
    }
}

fn compound<'a>(context: &'a Context, expr: &'a Expr, row: &'a mut Row) -> Boxed<'a, Result<Datum>> {
    match expr {
        Expr::Constant(_) | Expr::Column(_) | Expr::Parameter(_) => Box::pin(evaluate(context, expr, row)),
        Expr::List(elements) => Box::pin(async move { Ok(evaluate_all(context, elements, row).await?.into()) }),
        Expr::Map(entries) => Box::pin(map(context, entries, row)),
        Expr::MapProjection(subject, all, entries) => {
            Box::pin(record::projection(context, subject, *all, entries, row))
        }
        Expr::Property(subject, key) => {
            Box::pin(async move { record::property(context, &evaluate(context, subject, row).await?, key).await })
        }
        Expr::HasLabels(subject, labels) => Box::pin(record::has_labels(context, subject, labels, row)),
        Expr::IsNode(column) => Box::pin(std::future::ready(record::is_node(context, row.get(*column)))),
        Expr::DifferentEdges(left, right) => Box::pin(std::future::ready(Ok(Datum::Boolean(
            !row.edges(left).any(|id| row.has_edge(right, id)),
        )))),
        Expr::Tentative(condition) => Box::pin(async move {
            Ok(Datum::Boolean(
                context.suppress(holds(context, condition, row).await)?.unwrap_or(true),
            ))
        }),
        Expr::Recheck(condition) => Box::pin(async move {
            Ok(Datum::Boolean(
                !context.has_suppressed_error.load(Relaxed) || holds(context, condition, row).await?,
            ))
        }),
        Expr::Record(part, subject) => Box::pin(record::part(context, *part, subject, row)),
        Expr::Index(operands) => Box::pin(operator::index(context, operands, row)),
        Expr::Slice(operands) => Box::pin(operator::slice(context, operands, row)),
        Expr::Not(operand) => Box::pin(async move {
            Ok(evaluate(context, operand, row)
                .await?
                .truth()?
                .map(|truth| !truth)
                .into())
        }),
        Expr::Negate(operand) => Box::pin(async move { crate::datum::negate(&evaluate(context, operand, row).await?) }),
        Expr::IsNull(operand) => {
            Box::pin(async move { Ok(Datum::Boolean(evaluate(context, operand, row).await?.is_null())) })
        }
        Expr::Logic(logic, operands) => Box::pin(operator::logic(context, *logic, operands, row)),
        Expr::Compare(first, rest) => Box::pin(operator::comparison(context, first, rest, row)),
        Expr::Arithmetic(first, rest) => Box::pin(operator::arithmetic(context, first, rest, row)),
        Expr::Test(test, operands) => Box::pin(operator::test(context, *test, operands, row)),
        Expr::Case {
            subject,
            branches,
            otherwise,
        } => Box::pin(case(context, subject.as_deref(), branches, otherwise, row)),
        Expr::Coalesce(values) => Box::pin(coalesce(context, values, row)),
        Expr::Function(function, arguments) => Box::pin(call(context, function, arguments, row)),
        Expr::Comprehension(over, value) => Box::pin(iterate::comprehension(context, over, value.as_deref(), row)),
        Expr::Quantifier(quantifier, over) => Box::pin(iterate::quantifier(context, *quantifier, over, row)),
        Expr::Reduce { total, over, values } => Box::pin(iterate::reduce(context, *total, over, values, row)),
        Expr::Path(start, edges) => Box::pin(std::future::ready(Ok(path(row, *start, edges)))),
        Expr::Subquery(kind, operators, column) => Box::pin(subquery(context, *kind, operators, *column, row)),
    }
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

pub async fn filter(context: &Context, condition: &Expr, mut rows: Vec<Row>) -> Result<Vec<Row>> {
    let mut passes = join(rows.iter_mut().map(|row| holds(context, condition, row)))
        .await?
        .into_iter();
    rows.retain(|_| passes.next() == Some(true));
    Ok(rows)
}

/// Of SKIP or LIMIT.
pub async fn row_count(context: &Context, count: &Expr) -> Result<usize> {
    let refuse = |detail| ErrorKind::Syntax.error(format!("{detail}: SKIP and LIMIT take an integer of 0 or more"));
    let count = evaluate(context, count, &mut Row::default()).await?.as_integer();
    usize::try_from(count.ok_or_else(|| refuse("InvalidArgumentType"))?).map_err(|_| refuse("NegativeIntegerArgument"))
}

async fn map(context: &Context, entries: &[(String, Expr)], row: &mut Row) -> Result<Datum> {
    let mut map = Map::new();
    for (key, value) in entries {
        map.insert(key.clone(), evaluate(context, value, row).await?);
    }
    Ok(map.into())
}

async fn case(
    context: &Context,
    subject: Option<&Expr>,
    branches: &[(Expr, Expr)],
    otherwise: &Expr,
    row: &mut Row,
) -> Result<Datum> {
    let subject = match subject {
        Some(subject) => Some(evaluate(context, subject, row).await?),
        None => None,
    };
    for (when, then) in branches {
        let when = evaluate(context, when, row).await?;
        context.work_on(when.size()).await;
        if subject
            .as_ref()
            .map_or_else(|| when.truth(), |subject| Ok(subject.same(&when)))?
            == Some(true)
        {
            return evaluate(context, then, row).await;
        }
    }
    evaluate(context, otherwise, row).await
}

async fn coalesce(context: &Context, values: &[Expr], row: &mut Row) -> Result<Datum> {
    for value in values {
        match evaluate(context, value, row).await? {
            Datum::Null => {}
            value => return Ok(value),
        }
    }
    Ok(Datum::Null)
}

async fn call(context: &Context, function: &Function, arguments: &[Expr], row: &mut Row) -> Result<Datum> {
    let mut values = evaluate_all(context, arguments, row).await?;
    for (value, takes) in values.iter_mut().zip(function.takes) {
        if *takes == Kinds::KEYED && matches!(value, Datum::Node(_) | Datum::Edge(_)) {
            let properties = entries(context, value).await?.into_owned();
            *value = properties.into();
        }
    }
    let values = &values;
    let (arguments, size) = (
        Arguments {
            values,
            ambient: &context.ambient,
        },
        values.iter().map(Datum::size).sum(),
    );
    context.work_on(size).await;
    let bytes = function.result_bytes(&arguments);
    if bytes > 0 {
        context.meter.check(bytes)?;
        context.work_on(bytes).await;
    }
    function.call(&arguments)
}

fn path(row: &Row, start: Column, parts: &[Column]) -> Datum {
    let parts = parts.iter().map(|part| row.get(*part));
    let edges = parts
        .flat_map(|part| part.as_list().unwrap_or(std::slice::from_ref(part)))
        .map(|edge| match edge {
            Datum::Edge(edge) => Some(edge.clone()),
            _ => None,
        });
    match (row.get(start), edges.collect()) {
        (&Datum::Node(start), Some(edges)) => Path { start, edges }.into(),
        _ => Datum::Null,
    }
}

async fn subquery(
    context: &Context,
    kind: Subquery,
    operators: &[Operator],
    column: Column,
    row: &Row,
) -> Result<Datum> {
    let mut pipeline = Pipeline::new(context, operators, row.clone());
    let (mut count, mut values, mut charge) = (0, Vec::new(), context.meter.open());
    while let Some(rows) = pipeline.next().await? {
        match kind {
            Subquery::Exists => return Ok(Datum::Boolean(true)),
            Subquery::Count => count += rows.len() as i64,
            Subquery::Collect => {
                charge.add(rows.iter().map(|row| row.get(column).uncharged_bytes()).sum())?;
                values.extend(rows.iter().map(|row| row.get(column).clone()));
            }
        }
    }
    Ok(match kind {
        Subquery::Exists => Datum::Boolean(false),
        Subquery::Count => Datum::Integer(count),
        Subquery::Collect => values.into(),
    })
}

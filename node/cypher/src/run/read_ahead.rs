//! Fills the cache for a subquery that writes.
//!
//! Such a subquery runs for one row after the other, so each of its reads would take a round trip. Its simple reads are
//! therefore made first for all rows side by side. Nothing is written here, and the rows that are found are dropped.

use std::sync::atomic::Ordering::Relaxed;

use super::Row;
use super::adjacency::Adjacency;
use super::context::Context;
use super::evaluate::{evaluate_all, filter, prefetch};
use super::expand::Expander;
use super::join::{Boxed, join};
use super::pipeline::{Pipeline, project};
use crate::changes::Entity;
use crate::datum::Datum;
use crate::error::Result;
use crate::plan::{Column, Expr, Hop, Operator, Source, Update};
use crate::syntax::tree::Direction;

pub async fn subquery(context: &Context, operators: &[Operator], rows: &[Row]) {
    if rows.len() < 2 {
        return;
    }
    let mark = |reads_ahead| {
        context
            .profile
            .iter()
            .for_each(|profile| profile.reads_ahead.store(reads_ahead, Relaxed))
    };
    mark(true);
    // An error comes again in its row's turn, unless an earlier row has removed its cause.
    let _ = follow(context, operators, rows.to_vec()).await;
    mark(false);
}

/// Returns no rows after an operator that could be expensive, or that has to see the rows of one caller alone.
fn follow<'a>(context: &'a Context, operators: &'a [Operator], mut rows: Vec<Row>) -> Boxed<'a, Result<Vec<Row>>> {
    Box::pin(async move {
        for operator in operators {
            match operator {
                _ if rows.is_empty() => break,
                Operator::Filter(condition) => rows = filter(context, condition, rows).await?,
                Operator::Project(values) if values.is_empty() => {}
                Operator::Project(values) => {
                    drop(join(rows.iter_mut().map(|row| project(context, values, row))).await?)
                }
                Operator::Expand(source) => rows = expand(context, source, rows).await?,
                Operator::Update { update, prefetch } => rows = before_update(context, update, prefetch, rows).await?,
                Operator::Aggregate(_)
                | Operator::Distinct(_)
                | Operator::Sort { .. }
                | Operator::Skip(_)
                | Operator::Limit(_) => rows.clear(),
            }
        }
        Ok(rows)
    })
}

async fn expand(context: &Context, source: &Source, rows: Vec<Row>) -> Result<Vec<Row>> {
    match source {
        Source::Apply { branches, .. } if branches.len() == 1 => follow(context, &branches[0], rows).await,
        Source::Unwind(..)
        | Source::Lookup(_)
        | Source::SmallestLookup(_)
        | Source::Seek { .. }
        | Source::Hop(Hop { length: None, .. }) => {
            let mut expander = Expander::new(context, source);
            expander.take(rows)?;
            expander.give(context.batch_rows()).await
        }
        _ => Ok(Vec::new()),
    }
}

async fn before_update(context: &Context, update: &Update, used: &[Column], mut rows: Vec<Row>) -> Result<Vec<Row>> {
    records(context, used, &rows).await?;
    match update {
        Update::Create(_) | Update::Set(_) | Update::Batches(_) => {}
        Update::Delete { targets, .. } => {
            drop(join(rows.iter_mut().map(|row| before_delete(context, targets, row))).await?)
        }
        Update::Subquery { operators, .. } => drop(follow(context, operators, rows.clone()).await?),
        Update::Merge { search, .. } if matches!(search.first(), Some(Operator::Expand(Source::Scan(..)))) => {}
        Update::Merge { search, .. } => {
            let searches = join(rows.iter().map(|row| first_match(context, search, row))).await?;
            // A row without a match continues with nulls, because what it will create needs no read.
            for (row, found) in rows.iter_mut().zip(searches) {
                if let Some(found) = found {
                    *row = found;
                }
            }
        }
    }
    Ok(rows)
}

async fn first_match(context: &Context, search: &[Operator], row: &Row) -> Result<Option<Row>> {
    let found = Pipeline::new(context, search, row.clone()).next().await?;
    Ok(found.into_iter().flatten().next())
}

async fn before_delete(context: &Context, targets: &[Expr], row: &mut Row) -> Result<()> {
    for target in evaluate_all(context, targets, row).await? {
        if let Some(entity) = Entity::of(&target) {
            context.is_gone(&entity).await?;
        }
        if let Datum::Node(node) = target {
            context.record(&Entity::Node(node)).await?;
            Adjacency::new(context, node, Direction::Both, &[], None)
                .page(context, 0)
                .await?;
        }
    }
    Ok(())
}

/// Reads the records of the entities in these columns in one round.
pub async fn records(context: &Context, columns: &[Column], rows: &[Row]) -> Result<()> {
    let values = rows
        .iter()
        .flat_map(|row| columns.iter().map(|column| row.get(*column).clone()));
    prefetch(context, &Vec::from_iter(values)).await
}

//! Fills the caches for a MERGE, for a subquery that writes, and for clauses that run row by row.
//!
//! These run for one row after the other, so each of their remote reads would take a round trip. Their simple reads are
//! therefore made first for all rows together. Nothing is written here, and the rows that are found are dropped.

use std::sync::atomic::Ordering::Relaxed;

use super::Row;
use super::batch::Batch;
use super::context::{Context, MAX_BATCH_ROWS};
use super::edge_pattern::EdgePattern;
use super::evaluate::{Evaluator, filter, prefetch, project};
use super::expand::{Expander, runs_for_many_rows};
use super::join::{Boxed, join};
use super::local::Section;
use super::pipeline::Pipeline;
use super::sweep::Sweep;
use crate::changes::Entity;
use crate::datum::Datum;
use crate::error::Result;
use crate::plan::{Column, Expr, Hop, Live, Operator, Source, Update};

pub async fn subquery(context: &Context, operators: &[Operator], rows: &[Row]) {
    if is_worthwhile(context, rows).await {
        quietly(context, follow(context, operators, Batch::of_rows(rows.to_vec()))).await;
    }
}

pub async fn steps(context: &Context, steps: &[Vec<Operator>], rows: &[Row]) {
    if is_worthwhile(context, rows).await {
        let batch = Batch::of_rows(rows.to_vec());
        quietly(context, Box::pin(follow_steps(context, steps, batch))).await;
    }
}

pub async fn merge(context: &Context, search: &[Operator], rows: &[Row]) {
    if is_worthwhile(context, rows).await {
        quietly(
            context,
            Box::pin(first_matches(context, search, Batch::of_rows(rows.to_vec()))),
        )
        .await;
    }
}

/// Local reads take no round, so reading them twice would only cost time.
async fn is_worthwhile(context: &Context, rows: &[Row]) -> bool {
    let is_local = |section: &mut Section| {
        let mut partitions = context.schema.serving_slots().iter().copied();
        section
            .graph()
            .is_some_and(|graph| partitions.all(|slot| graph.has_slot(slot)))
    };
    rows.len() > 1 && !context.locally(is_local).await
}

async fn quietly(context: &Context, reads: Boxed<'_, Result<Batch>>) {
    let mark = |reads_ahead| {
        context
            .profile
            .iter()
            .for_each(|profile| profile.reads_ahead.store(reads_ahead, Relaxed))
    };
    mark(true);
    // An error comes again in its row's turn, unless an earlier row has removed its cause.
    let _ = reads.await;
    mark(false);
}

/// Returns no rows after an operator that could be expensive, or that has to see the rows of one caller alone.
fn follow<'a>(context: &'a Context, operators: &'a [Operator], mut batch: Batch) -> Boxed<'a, Result<Batch>> {
    Box::pin(async move {
        for operator in operators {
            match operator {
                _ if batch.is_empty() => break,
                Operator::Filter(condition) => batch.retain_rows(&filter(context, condition, &batch).await?),
                Operator::Project(values) => project(context, values, &mut batch).await?,
                Operator::Expand(source) => batch = expand(context, source, batch).await?,
                Operator::Update { update, prefetch } => {
                    batch = before_update(context, update, prefetch, batch).await?
                }
                Operator::Aggregate(_)
                | Operator::Fold(_)
                | Operator::Distinct(_)
                | Operator::Sort { .. }
                | Operator::Skip(_)
                | Operator::Limit(_) => return Ok(Batch::default()),
            }
        }
        Ok(batch)
    })
}

async fn follow_steps(context: &Context, steps: &[Vec<Operator>], mut batch: Batch) -> Result<Batch> {
    for step in steps {
        // These steps only drop rows.
        if !matches!(
            step[..],
            [Operator::Distinct(_) | Operator::Skip(_) | Operator::Limit(_)]
        ) {
            batch = follow(context, step, batch).await?;
        }
    }
    Ok(batch)
}

async fn expand(context: &Context, source: &Source, batch: Batch) -> Result<Batch> {
    match source {
        Source::Apply { branches, .. } if branches.len() == 1 => follow(context, &branches[0], batch).await,
        Source::Unwind(..)
        | Source::Lookup(_)
        | Source::SmallestLookup(_)
        | Source::Seek { .. }
        | Source::Hop(Hop { length: None, .. }) => {
            let mut expander = Expander::new(context, source, Live::ALL);
            expander.take(batch)?;
            Ok(expander.give(context.batch_rows()).await?.unwrap_or_default())
        }
        _ => Ok(Batch::default()),
    }
}

async fn before_update(context: &Context, update: &Update, used: &[Column], batch: Batch) -> Result<Batch> {
    records(context, used, &Vec::from_iter(batch.rows())).await?;
    match update {
        Update::Create(_) | Update::Set(_) | Update::Batches(_) => {}
        Update::Delete { targets, .. } => before_delete(context, targets, &batch).await?,
        Update::Subquery { operators, .. } => drop(follow(context, operators, batch.clone()).await?),
        Update::RowByRow(steps) => return follow_steps(context, steps, batch).await,
        Update::Merge { search, .. } => return first_matches(context, search, batch).await,
    }
    Ok(batch)
}

/// A row without a match continues with nulls, because what it will create needs no read.
async fn first_matches(context: &Context, search: &[Operator], batch: Batch) -> Result<Batch> {
    // All rows share the reads of a scan anyway.
    if matches!(search.first(), Some(Operator::Expand(Source::Scan(..)))) || !runs_for_many_rows(search) {
        return Ok(batch);
    }
    let mut rows = Vec::from_iter(batch.rows());
    let mut pipeline = Pipeline::for_callers(context, search, batch).at_full_size();
    while let Some(found) = pipeline.next().await? {
        for position in 0..found.len() {
            rows[found.origin(position) as usize] = found.row(position);
        }
        pipeline.skip_through(found.origin(found.len() - 1));
    }
    Ok(Batch::of_rows(rows))
}

async fn before_delete(context: &Context, targets: &[Expr], batch: &Batch) -> Result<()> {
    let columns = Evaluator::of_batch(context, batch)
        .all_values(targets, &batch.positions())
        .await?;
    let targets = Vec::from_iter(columns.iter().flat_map(|values| values.as_slice()));
    let read = async |entity: Entity| match entity {
        Entity::Node(_) => context.lean_record(&entity).await.map(drop),
        Entity::Edge(_) => context.is_gone(&entity).await.map(drop),
    };
    join(targets.iter().filter_map(|target| Entity::of(target)).map(read)).await?;
    // The pages must be those that the deletion of each single node will ask for.
    let first_page = async |node| {
        Sweep::new(context, EdgePattern::of_deletion(), vec![node])
            .page(MAX_BATCH_ROWS)
            .await
            .map(drop)
    };
    join(targets.into_iter().filter_map(Datum::as_node).map(first_page))
        .await
        .map(drop)
}

/// Reads the records of the entities in these columns in one round.
pub async fn records(context: &Context, columns: &[Column], rows: &[Row]) -> Result<()> {
    let values = rows
        .iter()
        .flat_map(|row| columns.iter().map(|column| row.get(*column).clone()));
    prefetch(context, &Vec::from_iter(values)).await
}

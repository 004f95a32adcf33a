//! Chooses between several plans for a pattern, by counting the first rows of their anchors.

use std::sync::atomic::Ordering::Relaxed;

use crate::error::Result;
use crate::plan::{Alternative, Measure, Operator};
use crate::run::Row;
use crate::run::context::Context;
use crate::run::pipeline::Pipeline;

/// No more rows of an anchor are counted.
const MAX_COUNTED: usize = 1_000;
/// An anchor with more rows is assumed to have at least so many.
const ROWS_OF_A_LARGE_ANCHOR: f64 = 4_000.0;
/// A plan of at most this cost runs at once, because measuring the others would take as long.
const CHEAP: f64 = 2_000.0;

pub async fn cheapest<'a>(context: &Context, alternatives: &'a [Alternative], row: &Row) -> Result<&'a Vec<Operator>> {
    let mut best = (f64::INFINITY, &alternatives[0].operators);
    for alternative in alternatives {
        if best.0 <= CHEAP {
            break;
        }
        let cost = match alternative.measure {
            Some(measure) => measured_cost(context, alternative, measure, best.0, row).await?,
            None => alternative.cost,
        };
        if cost < best.0 {
            best = (cost, &alternative.operators);
        }
    }
    Ok(best.1)
}

/// The counting ends when the cost has exceeded `bound`.
async fn measured_cost(
    context: &Context,
    alternative: &Alternative,
    measure: Measure,
    bound: f64,
    row: &Row,
) -> Result<f64> {
    let cost_of_a_row = alternative.cost / measure.expected_rows;
    let limit = MAX_COUNTED.min((bound / cost_of_a_row) as usize);
    let mark = |is_counting| {
        context
            .profile
            .iter()
            .for_each(|profile| profile.reads_ahead.store(is_counting, Relaxed))
    };
    mark(true);
    let counted = count(context, &alternative.operators[..measure.operators], limit, row).await;
    mark(false);
    // If the operators fail, they do so again when they run for their rows.
    Ok(match context.suppress(counted)? {
        Some(rows) if rows > MAX_COUNTED => cost_of_a_row * measure.expected_rows.max(ROWS_OF_A_LARGE_ANCHOR),
        Some(rows) => cost_of_a_row * rows as f64,
        None => alternative.cost,
    })
}

/// Returns a number above the limit if there are more rows.
async fn count(context: &Context, operators: &[Operator], limit: usize, row: &Row) -> Result<usize> {
    let mut pipeline = Pipeline::new(context, operators, row);
    let mut rows = 0;
    while rows <= limit
        && let Some(batch) = pipeline.next().await?
    {
        rows += batch.len();
    }
    Ok(rows)
}

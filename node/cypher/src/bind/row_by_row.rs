//! Decides which operators of a query run row by row, so that a batch stores the same graph as in Neo4j.
//!
//! Neo4j passes each row through all clauses before it begins the next row. It waits for all rows only at a barrier: at a
//! sort, at an aggregation, and between two clauses of which one reads what the other writes. It does not look into
//! procedures and functions for that.
//!
//! Our writing operators finish all rows before the next operator begins, which is faster. The two orders differ only if
//! two operators between the same barriers conflict. Those operators, and all between them, are made to run row by row.

use std::collections::BTreeSet;
use std::mem;
use std::ops::{Range, RangeInclusive};

use super::Binder;
use super::conflicts::{DEPENDENCIES, History, OVERWRITES, Span};
use super::footprint::{Access, Footprint};
use crate::datum::Kinds;
use crate::plan::{Operator, Source, Update};

/// Returns an operator that only waits for all rows.
pub fn barrier() -> Operator {
    row_by_row(Vec::new())
}

impl Binder<'_> {
    /// `result` has the possible types of the values that the operators return to the client.
    pub(super) fn with_writes_row_by_row(&self, operators: Vec<Operator>, result: Kinds) -> Vec<Operator> {
        if !operators.iter().any(is_update) {
            return operators;
        }
        let mut ranges = self.conflicting_ranges(&operators, result).into_iter().peekable();
        let mut finished = Vec::new();
        let mut inside = Vec::new();
        for (position, operator) in operators.into_iter().enumerate() {
            if ranges.peek().is_some_and(|range| range.contains(&position)) {
                inside.push(operator);
            } else if !is_explicit_barrier(&operator) {
                finished.push(operator);
            }
            if ranges.next_if(|range| range.end == position + 1).is_some() {
                finished.push(row_by_row(into_steps(mem::take(&mut inside))));
            }
        }
        finished
    }

    /// Returns the disjoint ranges of operators that have to run row by row, in ascending order.
    fn conflicting_ranges(&self, operators: &[Operator], result: Kinds) -> Vec<Range<usize>> {
        let mut footprints = Vec::from_iter(operators.iter().map(|operator| self.footprint_of(operator)));
        if let Some(last) = footprints.last_mut() {
            last.add_result(result);
        }
        let barriers = self.barriers(operators, &footprints);
        let mut ranges: Vec<Range<usize>> = Vec::new();
        let mut history = History::default();
        for (position, Footprint { real, .. }) in footprints.iter().enumerate().skip(opening_reads(operators)) {
            if barriers.contains(&position) {
                history = History::default();
            }
            let conflicts = [DEPENDENCIES, OVERWRITES].map(|pairs| history.conflicting(real, pairs));
            if let Some(mut start) = conflicts.into_iter().flatten().map(|span| span.first).min() {
                while let Some(overlapping) = ranges.pop_if(|range| range.end > start) {
                    start = start.min(overlapping.start);
                }
                ranges.push(start..position + 1);
            } else if let Some(range) = ranges.last_mut().filter(|range| range.end == position)
                && matches!(operators[position], Operator::Filter(_))
                && is_match(&operators[position - 1])
                && !barriers.contains(&position)
            {
                // An index may answer this condition, if it stays beside its pattern.
                range.end += 1;
            }
            history.add(position, real);
        }
        ranges
    }

    fn footprint_of(&self, operator: &Operator) -> Footprint {
        let mut footprint = Footprint::of(operator, &self.column_facts);
        // The clauses of a built-in procedure are written to see each other's effects.
        if self.inlined_bodies > 0 {
            footprint.apparent.clone_from(&footprint.real);
        }
        footprint
    }

    /// Returns the positions of the operators before which Neo4j waits for all rows.
    ///
    /// Dependencies that overlap share one barrier. It stands where the fewest rows are expected, and otherwise as late as
    /// possible. Only `UNWIND` and procedures are taken to add rows, so that no result depends on statistics.
    fn barriers(&self, operators: &[Operator], footprints: &[Footprint]) -> BTreeSet<usize> {
        let mut barriers = BTreeSet::new();
        let mut gaps: Vec<RangeInclusive<usize>> = Vec::new();
        let mut history = History::default();
        for (position, Footprint { apparent, .. }) in footprints.iter().enumerate() {
            if needs_all_rows(&operators[position]) || apparent.contains(&(Access::DeleteNode, None)) {
                barriers.extend([position, position + 1]);
                history = History::default();
                continue;
            }
            if let Some(Span { last, .. }) = history.conflicting(apparent, DEPENDENCIES) {
                match gaps.last_mut().filter(|gap| last < *gap.end()) {
                    Some(gap) => *gap = (last + 1).max(*gap.start())..=*gap.end(),
                    None => gaps.push(last + 1..=position),
                }
            }
            history.add(position, apparent);
        }
        for gap in gaps {
            let latest = *gap.end();
            let mut candidates = gap.filter(|position| self.adds_rows(&operators[*position]));
            barriers.insert(candidates.next().unwrap_or(latest));
        }
        barriers
    }

    fn adds_rows(&self, operator: &Operator) -> bool {
        match operator {
            Operator::Expand(source) => matches!(source, Source::Unwind(..) | Source::Call { .. }),
            // These are the arguments of a reading procedure that is written in Cypher.
            Operator::Project(values) => values
                .iter()
                .any(|(column, _)| self.inlined_bodies == 0 && self.column_facts.of_bodies.contains(column)),
            Operator::Update { update, .. } => matches!(update, Update::Subquery { is_counted: false, .. }),
            _ => false,
        }
    }
}

/// Returns the number of operators that find all their rows before the query writes.
///
/// These are the clause that gives the first rows, the `MATCH` clauses and conditions that continue it, and everything up
/// to a `LIMIT` before the first write. Neo4j interleaves them with the writes in an order that depends on its plan. Here
/// they keep their indexes, and only the rows that they select are held in memory.
fn opening_reads(operators: &[Operator]) -> usize {
    let reads = operators.split(is_update).next().unwrap_or_default();
    let Some(first) = reads.iter().position(|read| matches!(read, Operator::Expand(_))) else {
        return 0;
    };
    let mut end = first + 1;
    for (position, operator) in reads.iter().enumerate().skip(end) {
        match operator {
            Operator::Project(_) => {}
            Operator::Filter(_) | Operator::Distinct(_) if is_match(&reads[first]) => end = position + 1,
            Operator::Expand(Source::Match(_)) if is_match(&reads[first]) => end = position + 1,
            _ => break,
        }
    }
    let limit = reads.iter().rposition(|read| matches!(read, Operator::Limit(_)));
    end.max(limit.map_or(0, |position| position + 1))
}

/// Divides operators into the steps of [`Update::RowByRow`].
fn into_steps(operators: Vec<Operator>) -> Vec<Vec<Operator>> {
    let mut steps: Vec<Vec<Operator>> = Vec::new();
    let mut is_open = false;
    let mut is_in_pattern = false;
    for operator in operators {
        let remembers_rows = matches!(operator, Operator::Distinct(_) | Operator::Skip(_) | Operator::Limit(_));
        // Consecutive patterns and their conditions form one step, so that they are planned together.
        let continues_pattern = is_in_pattern && (is_match(&operator) || matches!(operator, Operator::Filter(_)));
        let joins_step = continues_pattern || is_open && !remembers_rows;
        is_in_pattern = continues_pattern || is_match(&operator);
        is_open = !remembers_rows && !is_in_pattern && !can_multiply_rows(&operator);
        match steps.last_mut() {
            Some(step) if joins_step => step.push(operator),
            _ => steps.push(vec![operator]),
        }
    }
    steps
}

fn row_by_row(steps: Vec<Vec<Operator>>) -> Operator {
    Operator::Update {
        update: Update::RowByRow(steps),
        prefetch: Vec::new(),
    }
}

fn is_update(operator: &Operator) -> bool {
    matches!(operator, Operator::Update { .. })
}

fn is_match(operator: &Operator) -> bool {
    matches!(operator, Operator::Expand(Source::Match(_)))
}

fn is_explicit_barrier(operator: &Operator) -> bool {
    matches!(operator, Operator::Update { update: Update::RowByRow(steps), .. } if steps.is_empty())
}

fn needs_all_rows(operator: &Operator) -> bool {
    match operator {
        Operator::Aggregate(_) | Operator::Sort { .. } => true,
        Operator::Update { update, .. } => matches!(update, Update::Batches(_) | Update::RowByRow(_)),
        Operator::Filter(_)
        | Operator::Project(_)
        | Operator::Expand(_)
        | Operator::Distinct(_)
        | Operator::Skip(_)
        | Operator::Limit(_) => false,
    }
}

fn can_multiply_rows(operator: &Operator) -> bool {
    match operator {
        Operator::Expand(_) => true,
        Operator::Update { update, .. } => {
            matches!(update, Update::Merge { .. } | Update::Subquery { returns: true, .. })
        }
        _ => false,
    }
}

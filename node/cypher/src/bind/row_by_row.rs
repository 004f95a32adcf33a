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
use crate::plan::{Analysis, Expr, Operator, Source, Update};

/// Returns an operator that only waits for all rows.
pub fn barrier() -> Operator {
    row_by_row(Vec::new())
}

impl Binder<'_> {
    /// `result` has the possible types of the values that the operators return to the client.
    pub(super) fn with_writes_row_by_row(&mut self, operators: Vec<Operator>, result: Kinds) -> Vec<Operator> {
        if !operators.iter().any(is_update) {
            return operators;
        }
        let operators = self.with_inputs_of_aggregations(operators);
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

    /// Moves the keys and arguments of an aggregation into a projection before it, if they read the graph after a write.
    /// Neo4j computes them for each row when it arrives, so they are not behind the barrier of the aggregation.
    fn with_inputs_of_aggregations(&mut self, operators: Vec<Operator>) -> Vec<Operator> {
        let mut finished = Vec::new();
        let mut follows_write = false;
        for mut operator in operators {
            follows_write |= is_update(&operator);
            let reads_graph = |operator| !Footprint::of(operator, &self.column_facts).real.is_empty();
            if follows_write
                && matches!(operator, Operator::Aggregate(_))
                && reads_graph(&operator)
                && let Operator::Aggregate(grouping) = &mut operator
            {
                let keys = grouping.keys.iter_mut().map(|(_, key)| key);
                let arguments = grouping.aggregates.iter_mut().flat_map(|own| &mut own.arguments);
                let mut values = Vec::new();
                for input in keys.chain(arguments).filter(|input| input.as_column().is_none()) {
                    let column = self.column();
                    values.push((column, mem::replace(input, Expr::Column(column))));
                }
                finished.push(Operator::Project(values));
            }
            finished.push(operator);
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
        let opening = opening_reads(operators);
        let patterns = patterns(operators, |position| {
            position == opening || barriers.contains(&position)
        });
        let mut ranges: Vec<Range<usize>> = Vec::new();
        let mut history = History::default();
        for (position, Footprint { real, .. }) in footprints.iter().enumerate().skip(opening) {
            if barriers.contains(&position) {
                history = History::default();
            }
            let conflicts = [DEPENDENCIES, OVERWRITES].map(|pairs| history.conflicting(real, pairs));
            if let Some(first) = conflicts.into_iter().flatten().map(|span| span.first).min() {
                let mut start = patterns[first].start;
                while let Some(overlapping) = ranges.pop_if(|range| range.end > start) {
                    start = start.min(overlapping.start);
                }
                ranges.push(start..patterns[position].end);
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
            if is_projected_after_sort(&operators[position..]) {
                barriers.insert(position);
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

/// Returns for each operator the range of operators that are planned together with it.
///
/// These are consecutive patterns with their conditions, and the projections between them. If they were separated, an index
/// could no longer answer a later condition.
fn patterns(operators: &[Operator], begins_anew: impl Fn(usize) -> bool) -> Vec<Range<usize>> {
    let mut ranges = Vec::new();
    while ranges.len() < operators.len() {
        let start = ranges.len();
        let mut end = start + 1;
        let later = operators.iter().enumerate().skip(end);
        for (position, operator) in
            later.take_while(|(position, _)| is_match(&operators[start]) && !begins_anew(*position))
        {
            match operator {
                Operator::Filter(_) | Operator::Expand(Source::Match(_)) => end = position + 1,
                Operator::Project(_) => {}
                _ => break,
            }
        }
        ranges.resize(end, start..end);
    }
    ranges
}

/// Divides operators into the steps of [`Update::RowByRow`].
fn into_steps(operators: Vec<Operator>) -> Vec<Vec<Operator>> {
    let patterns = patterns(&operators, |_| false);
    let has_limit = operators.iter().any(|operator| matches!(operator, Operator::Limit(_)));
    let mut steps: Vec<Vec<Operator>> = Vec::new();
    let mut is_open = false;
    for (position, operator) in operators.into_iter().enumerate() {
        let remembers_rows = matches!(operator, Operator::Distinct(_) | Operator::Skip(_) | Operator::Limit(_));
        let continues_pattern = patterns[position].start < position;
        let joins_step = continues_pattern || is_open && !remembers_rows;
        // A limit that is reached stops the reading steps before it, whereas the writing ones continue.
        let ends_writing = has_limit && is_update(&operator);
        is_open = !(remembers_rows || continues_pattern || ends_writing || can_multiply_rows(&operator));
        match steps.last_mut() {
            Some(step) if joins_step => step.push(operator),
            _ => steps.push(vec![operator]),
        }
    }
    steps
}

/// Returns whether the operators begin with a projection that the following sort does not need. Neo4j sorts first then.
fn is_projected_after_sort(operators: &[Operator]) -> bool {
    matches!(operators, [project @ Operator::Project(_), sort @ Operator::Sort { .. }, ..]
        if project.fills().is_disjoint(&sort.needs()))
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
        Operator::Aggregate(_) | Operator::Fold(_) | Operator::Sort { .. } => true,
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

//! Replaces the hops whose edges and far ends nothing needs by their counts.

use super::{Chain, aggregates_of, counted_column, input_rows, needs_of};
use crate::optimize::Optimizer;
use crate::plan::{Analysis, Column, Columns, Expr, Factor, Hop, Operator, Source};

/// For fewer rows, the last hop of a pattern is as fast by itself.
const MIN_ROWS: f64 = 16.0;

/// A hop with the filters behind it.
struct Countable {
    hop: Hop,
    conditions: Vec<Expr>,
    is_optional: bool,
    /// The number of operators that it stands for.
    operators: usize,
}

/// Returns whether it has added any factor.
pub fn add(optimizer: &mut Optimizer, operators: &mut Vec<Operator>, chain: &mut Chain) -> bool {
    let rows = input_rows(optimizer, &operators[..chain.consumer]);
    let mut has_added = false;
    for position in (chain.first..chain.consumer).rev() {
        let Some(countable) = countable(optimizer, &operators[position..chain.consumer]) else {
            continue;
        };
        let end = position + countable.operators;
        let is_last = !operators[end..chain.consumer]
            .iter()
            .any(|operator| matches!(operator, Operator::Expand(_)));
        let found = Columns::from([countable.hop.edge, countable.hop.to.column]);
        if (is_last && rows[position] < MIN_ROWS) || !are_edges_of_hops(&countable.hop.unlike, &operators[..position]) {
            continue;
        }
        let mut later = operators[end..=chain.consumer].to_vec();
        later.iter_mut().for_each(|operator| countable.take_from(operator));
        if is_needed(&found, &later) {
            continue;
        }
        operators.splice(end..=chain.consumer, later);
        let column = optimizer.column();
        for aggregate in aggregates_of(&mut operators[chain.consumer]) {
            // The factor is null exactly if the optional hop has found nothing.
            if counted_column(aggregate).is_some_and(|counted| found.contains(&counted)) {
                aggregate.arguments = vec![Expr::Column(column)];
            }
        }
        let factor = countable.into_factor(column);
        operators.splice(position..end, [Operator::Expand(Source::Factor(Box::new(factor)))]);
        chain.consumer -= end - position - 1;
        has_added = true;
    }
    for position in chain.first..chain.consumer {
        if let (earlier, [Operator::Expand(Source::Factor(factor)), ..]) = operators.split_at_mut(position) {
            factor.is_new_node = comes_once(factor.hop().from, earlier);
        }
    }
    has_added
}

/// Returns the hop with which the operators begin.
fn countable(optimizer: &Optimizer, operators: &[Operator]) -> Option<Countable> {
    if let Operator::Expand(Source::Apply { branches, is_optional }) = operators.first()? {
        let [branch] = branches.as_slice() else {
            return None;
        };
        // A hop from anything but a node gives no row anyway.
        let tests_node = |operator: &&Operator| matches!(operator, Operator::Filter(Expr::IsNode(node)) if optimizer.entities.contains(node));
        let tests = branch.iter().take_while(tests_node).count();
        let inner = countable(optimizer, &branch[tests..])?;
        let is_of_start = |test: &Operator| test.needs() == Columns::from([inner.hop.from]);
        let is_whole = tests + inner.operators == branch.len() && branch[..tests].iter().all(is_of_start);
        // An optional hop inside the branch would keep the rows that the tests remove.
        return (is_whole && !inner.is_optional).then_some(Countable {
            is_optional: *is_optional,
            operators: 1,
            ..inner
        });
    }
    let [Operator::Expand(Source::Hop(hop)), later @ ..] = operators else {
        return None;
    };
    if hop.length.is_some() || hop.to.is_bound || hop.each.is_some() || hop.intersection.is_some() {
        return None;
    }
    let own = Columns::from([hop.from, hop.edge, hop.to.column]);
    let conditions = later.iter().map_while(|operator| match operator {
        Operator::Filter(condition) if condition.needs().is_subset(&own) => Some(condition),
        _ => None,
    });
    // Whether a copy fails depends on the rows that it is tested for, and a factor also tests the edges that it subtracts.
    let is_safe = |condition: &&Expr| {
        !optimizer.condition_can_fail(condition) && !condition.has_expr(|part| matches!(part, Expr::Tentative(_)))
    };
    let conditions = Vec::from_iter(conditions.take_while(is_safe).cloned());
    Some(Countable {
        hop: hop.clone(),
        operators: 1 + conditions.len(),
        conditions,
        is_optional: false,
    })
}

/// A factor can subtract only single edges that are in the graph.
fn are_edges_of_hops(columns: &[Column], earlier: &[Operator]) -> bool {
    columns.iter().all(|column| {
        earlier.iter().any(
            |operator| matches!(operator, Operator::Expand(Source::Hop(hop)) if hop.edge == *column && hop.length.is_none()),
        )
    })
}

/// Returns whether the operators do more with some columns than to count them. The last operator is the consumer.
pub fn is_needed(columns: &Columns, operators: &[Operator]) -> bool {
    let (consumer, before) = operators.split_last().expect("a chain has a consumer");
    let mut consumer = consumer.clone();
    for aggregate in aggregates_of(&mut consumer) {
        if counted_column(aggregate).is_some() {
            aggregate.arguments.clear();
        }
    }
    !consumer.needs().is_disjoint(columns) || !needs_of(before).is_disjoint(columns)
}

/// Returns whether a node comes from a scan whose rows nothing has multiplied.
fn comes_once(node: Column, earlier: &[Operator]) -> bool {
    let multiplies =
        |operator: &&Operator| matches!(operator, Operator::Expand(source) if !matches!(source, Source::Factor(_)));
    let mut sources = earlier.iter().filter(multiplies);
    matches!(sources.next(), Some(Operator::Expand(Source::Scan(own, _))) if *own == node) && sources.next().is_none()
}

impl Countable {
    /// If an operator counts the very edges of this hop, it can count one fewer instead of looking at the edge that the hop has taken.
    fn take_from(&self, operator: &mut Operator) {
        let Operator::Expand(Source::Factor(factor)) = operator else {
            return;
        };
        let (own, other) = (&self.hop, factor.hop());
        let has_same_filter = match (self.conditions.as_slice(), factor.condition()) {
            ([], None) => true,
            ([Expr::HasLabels(own_end, own_labels)], Some(Expr::HasLabels(other_end, other_labels))) => {
                own_end.as_column() == Some(own.to.column)
                    && other_end.as_column() == Some(other.to.column)
                    && own_labels == other_labels
            }
            _ => false,
        };
        let has_same_edges =
            has_same_filter && own.from == other.from && own.direction == other.direction && own.types == other.types;
        // The hop's edge must not be one that the factor subtracts anyway.
        let is_avoided = |edge: &Column| *edge == own.edge || own.unlike.contains(edge);
        if has_same_edges
            && !self.is_optional
            && !factor.is_optional
            && factor.unlike.contains(&own.edge)
            && factor.unlike.iter().all(is_avoided)
        {
            factor.unlike.retain(|edge| *edge != own.edge);
            factor.taken += 1;
        }
    }

    fn into_factor(mut self, column: Column) -> Factor {
        let unlike = std::mem::take(&mut self.hop.unlike);
        let degree = self.conditions.is_empty().then_some(self.hop.edge);
        let operators = match Expr::all(self.conditions) {
            Some(condition) => vec![Operator::Expand(Source::Hop(self.hop)), Operator::Filter(condition)],
            None => vec![Operator::Expand(Source::Degree(self.hop))],
        };
        Factor {
            operators,
            degree,
            unlike,
            taken: 0,
            is_optional: self.is_optional,
            is_new_node: false,
            column,
        }
    }
}

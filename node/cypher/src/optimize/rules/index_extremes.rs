//! Finds `min` and `max` of an indexed property at one end of its index.
//!
//! The aggregation stays in the plan, but gets only the first row of a sort for each of its values. The rule `index_order` then
//! reads the index in the order of that sort.

use std::collections::BTreeSet;

use kotoba_graph::schema;

use crate::datum::Datum;
use crate::function::Aggregation;
use crate::optimize::{Optimizer, for_each_list, predicates};
use crate::plan::{Aggregate, Analysis, Column, Expr, Operator, QueryGraph, Source};

/// The pattern is copied for each extreme.
const MAX_EXTREMES: usize = 4;
/// A unique index is spread over all slots. Reading one end of each costs as much as scanning so many nodes.
const NODES_WORTH_A_UNIQUE_INDEX: u64 = 50_000;

#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct Extreme<'a> {
    entity: Column,
    key: &'a str,
    is_greatest: bool,
}

pub(super) fn rewrite(optimizer: &mut Optimizer, statement: &mut Vec<Operator>) {
    for_each_list(statement, |operators| {
        let [
            Operator::Expand(Source::Match(graph)),
            Operator::Aggregate(grouping),
            ..,
        ] = operators.as_slice()
        else {
            return;
        };
        let extremes = Option::<BTreeSet<_>>::from_iter(grouping.aggregates.iter().map(Extreme::of));
        let Some(extremes) = extremes.filter(|extremes| (1..=MAX_EXTREMES).contains(&extremes.len())) else {
            return;
        };
        let applies = grouping.keys.is_empty()
            && !graph.has_subquery()
            && !graph.is_volatile()
            && extremes.iter().all(|extreme| extreme.has_index(optimizer, graph));
        if !applies {
            return;
        }
        let mut branches = Vec::from_iter(extremes.iter().map(|extreme| extreme.first_row(graph)));
        let replacement = match branches.len() {
            1 => branches.remove(0),
            _ => vec![Operator::Expand(Source::Apply {
                branches,
                is_optional: false,
            })],
        };
        operators.splice(..1, replacement);
    });
}

impl<'a> Extreme<'a> {
    fn of(aggregate: &'a Aggregate) -> Option<Self> {
        let is_greatest = aggregate.aggregation == Aggregation::Max;
        let (entity, key) = aggregate.arguments.first()?.as_property()?;
        (is_greatest || aggregate.aggregation == Aggregation::Min).then_some(Extreme {
            entity,
            key,
            is_greatest,
        })
    }

    /// The pattern must consist of this entity alone. Otherwise most entries might have to be read before one matches.
    fn has_index(&self, optimizer: &mut Optimizer, graph: &QueryGraph) -> bool {
        let of_edges = match graph.links.as_slice() {
            [] if graph.nodes == [self.entity] => false,
            [link] if link.column == self.entity && link.length.is_none() && link.shortest.is_none() => true,
            _ => return false,
        };
        let predicates = predicates::of_graph(graph);
        let is_independent = graph.selection.is_none() && graph.needs().is_empty();
        let Some(own) = predicates.get(&self.entity).filter(|_| is_independent) else {
            return false;
        };
        let planning = optimizer.planning;
        let fits = |index: &&schema::Rule| {
            let definition = &index.definition;
            index.is_searched()
                && definition.search().is_none()
                && definition.of_edges == of_edges
                && definition.properties == [self.key]
                && own.labels.contains(&definition.label.as_str())
        };
        planning.schema.rules.iter().find(fits).is_some_and(|index| {
            let is_unique = index.definition.kind.is_unique();
            optimizer.uses_statistics |= is_unique;
            !is_unique || planning.statistics.labels.of(&index.definition.label) >= NODES_WORTH_A_UNIQUE_INDEX
        })
    }

    fn first_row(&self, graph: &QueryGraph) -> Vec<Operator> {
        let property = Expr::Property(Box::new(Expr::Column(self.entity)), self.key.to_owned());
        let mut graph = graph.clone();
        let is_missing = Expr::IsNull(Box::new(property.clone()));
        graph.conditions.push(Expr::Not(Box::new(is_missing)));
        let one = Expr::Constant(Datum::Integer(1));
        vec![
            Operator::Expand(Source::Match(Box::new(graph))),
            Operator::Sort {
                keys: vec![(property, self.is_greatest)],
                bounds: vec![one.clone()],
                rank: None,
            },
            Operator::Limit(one),
        ]
    }
}

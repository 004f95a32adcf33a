//! Turns a logical plan into a physical one.
//!
//! Rules first rewrite the logical plan. Then each query graph is replaced by operators, and further rules rewrite those.
//! Every rule keeps the result of the statement, so any of them can be switched off.

mod access;
mod conditions;
mod cost;
mod duplicates;
mod matching;
mod ordering;
mod predicates;
mod rules;

use std::mem;

use kotoba_graph::schema::Schema;

use self::cost::CostModel;
pub use self::rules::Rules;
use self::rules::{LOGICAL, PHYSICAL, Rewrite, Rule};
use crate::bind::size::{PlanSize, bytes_of};
use crate::description::MAX_OPERATORS;
use crate::error::{Error, Result};
use crate::fragment::{Fragment, Placement};
use crate::language::Language;
use crate::plan::{Analysis, Column, Columns, Effect, Liveness, Operator, Part, PartMut, Plan, QueryGraph, Source};
use crate::statistics::Statistics;
use crate::syntax::tree::Mode;

/// This bounds the time that the searches for join orders take in one statement to some tens of milliseconds.
const MAX_EFFORT: usize = 4_000;

/// Everything beside its text that the plan of a statement depends on.
#[derive(Clone, Copy)]
pub struct Planning<'a> {
    pub schema: &'a Schema,
    pub statistics: &'a Statistics,
    pub rules: Rules,
    pub placement: Placement,
    /// The version of a statement without a prefix, and of every statement in a string.
    pub default_language: Language,
    /// A larger plan fails with [`ErrorKind::Memory`](crate::ErrorKind::Memory).
    pub max_bytes: usize,
}

struct Optimizer<'a> {
    planning: Planning<'a>,
    columns: usize,
    /// The columns of the statement's result.
    outputs: &'a [Column],
    /// These columns hold a node, an edge or null.
    entities: Columns,
    cost_model: CostModel<'a>,
    writes: bool,
    /// Only an update of the statement can change what it reads. No batch commits, and no procedure writes between two rows.
    has_stable_graph: bool,
    /// The searches for join orders may try so many more steps.
    effort_left: usize,
    uses_statistics: bool,
    uses_placement: bool,
}

/// Every partition holds a part of an index that is not unique.
fn asks_all_partitions(operator: &Operator, schema: &Schema) -> bool {
    let Operator::Expand(Source::Lookup(lookup)) = operator else {
        return false;
    };
    let index = schema.rule(lookup.index_id);
    index.is_some_and(|index| !index.definition.kind.is_unique())
}

pub(crate) fn optimize(mut plan: Plan, planning: Planning) -> Result<Plan> {
    if plan.reads {
        let logical_bytes = bytes_of(&plan.operators);
        let writes = plan.effect != Effect::Reads;
        let has_batches = plan.has_batches || plan.operators.has_operator(Operator::is_batches);
        plan.uses_label_sets = !has_batches && planning.rules.has(Rule::LabelSets);
        plan.uses_columns = !has_batches && planning.rules.has(Rule::CachedColumns);
        let mut optimizer = Optimizer {
            planning,
            columns: plan.columns,
            outputs: &plan.outputs,
            entities: Columns::new(),
            cost_model: CostModel::new(planning, &plan.operators),
            writes,
            has_stable_graph: !(has_batches || writes && plan.operators.has_operator(Operator::is_call)),
            effort_left: MAX_EFFORT,
            uses_statistics: false,
            uses_placement: false,
        };
        for_each_graph(&mut plan.operators, |graph| optimizer.note_entities(graph));
        optimizer.apply(&LOGICAL, &mut plan.operators);
        for_each_list(&mut plan.operators, |operators| optimizer.plan_matches(operators));
        optimizer.apply(&PHYSICAL, &mut plan.operators);
        plan.columns = optimizer.columns;
        let reads_widely =
            |operator: &Operator| operator.reads_widely() || asks_all_partitions(operator, planning.schema);
        plan.reads_widely = plan.operators.has_operator(reads_widely);
        plan.uses_statistics = optimizer.uses_statistics || plan.mode != Mode::Run;
        plan.placement = optimizer.uses_placement.then_some(planning.placement);
        if plan.mode != Mode::Run && !planning.statistics.samples.is_empty() && plan.operator_count() <= MAX_OPERATORS {
            plan.estimates = cost::estimate_rows(&optimizer.cost_model, &plan.operators);
        }
        plan.bytes += bytes_of(&plan.operators).saturating_sub(logical_bytes);
        plan.fragment = Fragment::of(&plan);
        plan.bytes += plan.fragment.as_ref().map_or(0, |own| bytes_of(&own.plan.operators));
        PlanSize::within(planning.max_bytes).add(plan.bytes)?;
    } else if planning.rules.has(Rule::LateProjection) {
        rules::late_projection::postpone_values(&mut plan.operators);
    }
    if plan.mode != Mode::Run && plan.operator_count() > MAX_OPERATORS {
        return Err(Error::syntax(
            0,
            "StatementTooLong",
            format!("EXPLAIN and PROFILE show at most {MAX_OPERATORS} operators"),
        ));
    }
    plan.liveness = Liveness::of(&plan.operators, &plan.outputs, plan.columns);
    Ok(plan)
}

impl Optimizer<'_> {
    fn column(&mut self) -> Column {
        self.columns += 1;
        self.columns - 1
    }

    fn note_entities(&mut self, graph: &QueryGraph) {
        let edges = graph
            .links
            .iter()
            .filter(|link| link.length.is_none())
            .map(|link| &link.column);
        self.entities.extend(
            edges
                .chain(&graph.nodes)
                .filter(|column| graph.columns.contains(column)),
        );
        for (column, predicates) in predicates::of_graph(graph) {
            for label in predicates.labels.iter().filter(|_| graph.nodes.contains(&column)) {
                self.cost_model.note_label(column, label);
            }
        }
        for repeated in graph.links.iter().flat_map(|link| &link.repeated) {
            self.note_entities(&repeated.graph);
        }
    }

    fn apply(&mut self, rules: &[(Rule, Rewrite)], operators: &mut Vec<Operator>) {
        for (rule, rewrite) in rules {
            if self.planning.rules.has(*rule) {
                rewrite(self, operators);
            }
        }
    }

    fn plan_matches(&mut self, operators: &mut Vec<Operator>) {
        let sorted_by = ordering::top(operators).and_then(|top| {
            let property = top.key.as_property().map(|(column, _)| column);
            property.or(top.key.argument_of("id"))
        });
        let mut has_many_rows = false;
        for operator in mem::take(operators) {
            let expands = matches!(operator, Operator::Expand(_));
            match operator {
                Operator::Expand(Source::Match(graph)) => {
                    let input = matching::Input {
                        has_many_rows,
                        sorted_by: sorted_by.filter(|_| !has_many_rows),
                    };
                    operators.extend(matching::plan(self, &graph, input));
                }
                other => operators.push(other),
            }
            has_many_rows |= expands;
        }
    }

    /// Returns how often the statement reads each column.
    fn uses(&self, statement: &Vec<Operator>) -> Vec<usize> {
        let mut uses = vec![0; self.columns];
        self.outputs.iter().for_each(|column| uses[*column] += 1);
        statement.walk(&mut |part| {
            if let Part::Reads(column) = part {
                uses[**column] += 1;
            }
        });
        uses
    }
}

/// Visits the operators of all subqueries, and then those of the statement.
fn for_each_list(statement: &mut Vec<Operator>, mut visit: impl FnMut(&mut Vec<Operator>)) {
    PartMut::Operators(statement).rewrite(&mut |part| {
        if let PartMut::Operators(operators) = part {
            visit(operators);
        }
    });
}

fn for_each_graph(statement: &mut Vec<Operator>, mut visit: impl FnMut(&mut QueryGraph)) {
    for_each_list(statement, |operators| {
        for operator in operators {
            if let Operator::Expand(Source::Match(graph)) = operator {
                visit(graph);
            }
        }
    });
}

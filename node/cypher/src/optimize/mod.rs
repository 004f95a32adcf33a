//! Turns a logical plan into a physical one.
//!
//! Rules first rewrite the logical plan. Then each query graph is replaced by operators, and further rules rewrite those.
//! Every rule keeps the result of the statement, so any of them can be switched off.

mod access;
mod conditions;
mod matching;
mod ordering;
mod predicates;
mod rules;

use std::mem;

use kotoba_graph::count::Counts;
use kotoba_graph::schema::Schema;

pub use self::rules::Rules;
use self::rules::{LOGICAL, PHYSICAL, Rewrite, Rule};
use crate::bind::size::{PlanSize, bytes_of};
use crate::description::MAX_OPERATORS;
use crate::error::{Error, Result};
use crate::plan::{Analysis, Column, Columns, Operator, Part, PartMut, Plan, QueryGraph, Source};
use crate::syntax::tree::Mode;

/// Everything beside its text that the plan of a statement depends on.
#[derive(Clone, Copy)]
pub struct Planning<'a> {
    pub schema: &'a Schema,
    /// The number of nodes with each label.
    pub labels: &'a Counts,
    pub rules: Rules,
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
    weighs_labels: bool,
}

pub(crate) fn optimize(mut plan: Plan, planning: Planning) -> Result<Plan> {
    if plan.reads {
        let logical_bytes = bytes_of(&plan.operators);
        let mut optimizer = Optimizer {
            planning,
            columns: plan.columns,
            outputs: &plan.outputs,
            entities: Columns::new(),
            weighs_labels: false,
        };
        for_each_graph(&mut plan.operators, |graph| optimizer.note_entities(graph));
        optimizer.apply(&LOGICAL, &mut plan.operators);
        for_each_list(&mut plan.operators, |operators| optimizer.plan_matches(operators));
        optimizer.apply(&PHYSICAL, &mut plan.operators);
        plan.columns = optimizer.columns;
        plan.weighs_labels = optimizer.weighs_labels;
        plan.bytes += bytes_of(&plan.operators).saturating_sub(logical_bytes);
        PlanSize::within(planning.max_bytes).add(plan.bytes)?;
    }
    if plan.mode != Mode::Run && plan.operator_count() > MAX_OPERATORS {
        return Err(Error::syntax(
            0,
            "StatementTooLong",
            format!("EXPLAIN and PROFILE show at most {MAX_OPERATORS} operators"),
        ));
    }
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
        let mut has_many_rows = false;
        for operator in mem::take(operators) {
            let expands = matches!(operator, Operator::Expand(_));
            match operator {
                Operator::Expand(Source::Match(graph)) => operators.extend(matching::plan(self, &graph, has_many_rows)),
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

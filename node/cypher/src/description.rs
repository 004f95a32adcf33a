//! A plan as EXPLAIN and PROFILE tell it: a tree whose root gives the result.

use std::fmt::Write as _;

use kotoba_graph::count::Counted;

use crate::plan::{Callee, Count, Hop, Lookup, Operator, Plan, Source, Update};
use crate::syntax::tree::Direction;

/// A description is as deep as its plan is long, and drivers read it recursively.
pub const MAX_OPERATORS: usize = 200;

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Description {
    /// Neo4j's name, where it has such an operator.
    pub operator: &'static str,
    pub details: String,
    /// None where the plan did not run.
    pub work: Option<Work>,
    /// The operator whose rows it takes, then the last ones of its subqueries.
    pub children: Vec<Description>,
    /// False of the first operator of a query.
    has_input: bool,
}

/// What one operator did.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Work {
    pub rows: u64,
    /// Keys and ranges that were not in the statement's cache.
    pub reads: u64,
    /// One for each round of reads and each partition that it asks, this member's own too.
    pub messages: u64,
}

/// By which an operator is known while its plan lives.
pub fn identity(operator: &Operator) -> usize {
    std::ptr::from_ref(operator).addr()
}

/// The identity of what reads the records of the result.
pub const RESULT: usize = 0;

impl Plan {
    /// Asks for the work of each operator that it shows.
    pub(crate) fn describe(&self, work: &mut dyn FnMut(usize) -> Option<Work>) -> Description {
        Description {
            operator: "ProduceResults",
            details: self.names.join(", "),
            work: work(RESULT),
            has_input: true,
            children: chain(&self.operators, work).into_iter().collect(),
        }
    }

    /// Without those of subqueries in expressions, which are not shown.
    pub(crate) fn operator_count(&self) -> usize {
        fn count(operators: &[Operator]) -> usize {
            operators
                .iter()
                .map(|operator| 1 + inner(operator).into_iter().map(count).sum::<usize>())
                .sum()
        }
        count(&self.operators)
    }
}

fn chain(operators: &[Operator], work: &mut dyn FnMut(usize) -> Option<Work>) -> Option<Description> {
    operators.iter().fold(None, |before, own| {
        let (operator, details) = words(own);
        let subqueries = Vec::from_iter(inner(own).into_iter().filter_map(|operators| chain(operators, work)));
        Some(Description {
            operator,
            details,
            work: work(identity(own)),
            has_input: before.is_some(),
            children: before.into_iter().chain(subqueries).collect(),
        })
    })
}

fn inner(operator: &Operator) -> Vec<&[Operator]> {
    let update = match operator {
        Operator::Expand(Source::Apply { branches, .. }) => return branches.iter().map(Vec::as_slice).collect(),
        Operator::Update {
            update: Update::Batches(batches),
            ..
        } => &batches.subquery,
        Operator::Update { update, .. } => update,
        _ => return Vec::new(),
    };
    match update {
        Update::Merge { search: operators, .. } | Update::Subquery { operators, .. } => vec![operators],
        _ => Vec::new(),
    }
}

fn words(operator: &Operator) -> (&'static str, String) {
    let name = match operator {
        Operator::Expand(source) => return source_words(source),
        Operator::Filter(_) => "Filter",
        Operator::Project(_) => "Projection",
        Operator::Aggregate(_) => "EagerAggregation",
        Operator::Distinct(_) => "Distinct",
        Operator::Sort { bounds, .. } if bounds.is_empty() => "Sort",
        Operator::Sort { .. } => "Top",
        Operator::Skip(_) => "Skip",
        Operator::Limit(_) => "Limit",
        Operator::Update { update, .. } => match update {
            Update::Create(_) => "Create",
            Update::Set(_) => "Set",
            Update::Delete { detach: true, .. } => "DetachDelete",
            Update::Delete { .. } => "Delete",
            Update::Merge { .. } => "Merge",
            Update::Subquery { .. } => "SubqueryForeach",
            Update::Batches(_) => "TransactionForeach",
        },
    };
    (name, String::new())
}

fn source_words(source: &Source) -> (&'static str, String) {
    let labelled = |label: &Option<String>| label.as_ref().map(|label| format!(":{label}")).unwrap_or_default();
    match source {
        Source::Unwind(..) => ("Unwind", String::new()),
        Source::Scan(_, None) => ("AllNodesScan", String::new()),
        Source::Scan(_, label) => ("NodeByLabelScan", labelled(label)),
        Source::ScanInOrder { label, .. } => ("NodeScanById", labelled(label)),
        Source::Lookup(Lookup {
            of_edges, label, index, ..
        }) => (
            if *of_edges {
                "RelationshipIndexSeek"
            } else {
                "NodeIndexSeek"
            },
            format!(":{label} by {index}"),
        ),
        Source::Count(Count { counted, names, .. }) => (
            match counted {
                Counted::EdgeTypes => "RelationshipCountFromCountStore",
                Counted::Nodes | Counted::Labels => "NodeCountFromCountStore",
            },
            Vec::from_iter(names.iter().map(|name| format!(":{name}"))).join("|"),
        ),
        Source::Seek { finds_edges: true, .. } => ("RelationshipByIdSeek", String::new()),
        Source::Seek { .. } => ("NodeByIdSeek", String::new()),
        Source::Hop(hop) => {
            let names = [
                ["Expand(All)", "Expand(Into)"],
                ["VarLengthExpand(All)", "VarLengthExpand(Into)"],
            ];
            (
                names[usize::from(hop.length.is_some())][usize::from(hop.to.is_bound)],
                arrow(hop),
            )
        }
        Source::Ends { pattern, .. } => ("ProjectEndpoints", arrow(pattern)),
        Source::Shortest { hop, .. } => ("ShortestPath", arrow(hop)),
        Source::Apply { is_optional: true, .. } => ("Optional", String::new()),
        Source::Apply { branches, .. } => (if branches.len() > 1 { "Union" } else { "Apply" }, String::new()),
        Source::Call {
            procedure: Callee::Given(given),
            ..
        } => ("ProcedureCall", given.name.clone()),
        Source::Call {
            procedure: Callee::Native(name, _),
            ..
        } => ("ProcedureCall", (*name).to_owned()),
    }
}

/// In the direction in which it is walked.
fn arrow(hop: &Hop) -> String {
    let types = if hop.types.is_empty() {
        String::new()
    } else {
        format!("[:{}]", hop.types.join("|"))
    };
    match hop.direction {
        Direction::Out => format!("-{types}->"),
        Direction::In => format!("<-{types}-"),
        Direction::Both => format!("-{types}-"),
    }
}

impl Description {
    /// One line for each operator, the result last. A subquery is indented, and stands before its caller.
    pub fn table(&self) -> String {
        let (mut lines, mut text) = (Vec::new(), String::new());
        self.lines(0, &mut lines);
        let width = lines.iter().map(|(name, _)| name.chars().count()).max().unwrap_or(0);
        if self.work.is_some() {
            let _ = writeln!(
                text,
                "{:width$}  {:>9}  {:>9}  {:>9}",
                "operator", "rows", "reads", "messages"
            );
        }
        for (name, work) in lines {
            let _ = match work {
                Some(Work { rows, reads, messages }) => {
                    writeln!(text, "{name:width$}  {rows:>9}  {reads:>9}  {messages:>9}")
                }
                None => writeln!(text, "{name}"),
            };
        }
        text
    }

    fn lines(&self, depth: usize, lines: &mut Vec<(String, Option<Work>)>) {
        let subqueries = usize::from(self.has_input);
        for (position, child) in self.children.iter().enumerate() {
            child.lines(depth + usize::from(position >= subqueries), lines);
        }
        let name = format!("{}{} {}", "  ".repeat(depth), self.operator, self.details);
        lines.push((name.trim_end().to_owned(), self.work));
    }
}

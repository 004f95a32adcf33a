//! A plan as EXPLAIN and PROFILE tell it: a tree whose root gives the result.

use std::collections::BTreeSet;
use std::fmt::Write as _;

use kotoba_graph::count::Counted;
use serde::{Deserialize, Serialize};

use crate::command::Command;
use crate::datum::Datum;
use crate::fragment::Placement;
use crate::plan::{
    Callee, Column, Count, Creation, Expr, Hop, Lookup, Operator, Part, Plan, Probe, Source, Update, identity,
};
use crate::syntax::tree::{Direction, Mode, PathMode, Selector};

/// A description is as deep as its plan is long, and drivers read it recursively.
pub const MAX_OPERATORS: usize = 200;
/// Each operator repeats the variables of its input, so a statement with very many variables lists only the first ones.
const MAX_IDENTIFIER_BYTES: usize = 4 << 10;

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Description {
    /// Neo4j's name, where it has such an operator.
    pub operator: &'static str,
    pub details: String,
    /// The names of the variables in its rows, sorted.
    pub identifiers: Vec<String>,
    /// This is none until the member has statistics.
    pub estimated_rows: Option<u64>,
    /// None where the plan did not run.
    pub work: Option<Work>,
    /// The operator whose rows it takes, then the last ones of its subqueries.
    pub children: Vec<Description>,
    /// False of the first operator of a query.
    has_input: bool,
}

/// What one operator did.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Work {
    pub rows: u64,
    /// Keys and ranges that were not in the statement's cache.
    pub reads: u64,
    /// One for each round of reads and each partition that it asks, this member's own too.
    pub messages: u64,
}

/// The identity of what reads the records of the result.
pub const RESULT: usize = 0;

impl Plan {
    /// Returns whether the statement begins with EXPLAIN or PROFILE.
    pub fn is_described(&self) -> bool {
        self.mode != Mode::Run
    }

    /// Asks for the work of each operator that it shows.
    pub(crate) fn describe(&self, work: &mut dyn FnMut(usize) -> Option<Work>) -> Description {
        if let Some(command) = &self.explained_command {
            return Description {
                operator: command_operator(command),
                details: String::new(),
                identifiers: Vec::new(),
                estimated_rows: None,
                work: None,
                has_input: false,
                children: Vec::new(),
            };
        }
        let result_work = work(RESULT);
        let mut columns = BTreeSet::new();
        let input = self.chain(&self.operators, &mut columns, work);
        let mut identifiers = self.identifiers(&columns);
        identifiers.extend(self.names.iter().cloned());
        Description {
            operator: "ProduceResults",
            details: self.names.join(", "),
            identifiers: Vec::from_iter(identifiers),
            estimated_rows: input.as_ref().and_then(|input| input.estimated_rows),
            work: result_work,
            has_input: true,
            children: input.into_iter().collect(),
        }
    }

    /// Returns the identities of these operators and of their subqueries, in the order in which they are described.
    pub(crate) fn identities(&self, operators: &[Operator]) -> Vec<usize> {
        let mut identities = Vec::new();
        self.chain(operators, &mut BTreeSet::new(), &mut |identity| {
            identities.push(identity);
            None
        });
        identities
    }

    /// Describes a list of operators. `columns` holds the filled columns of its input, and afterwards those of its output.
    fn chain(
        &self,
        operators: &[Operator],
        columns: &mut BTreeSet<Column>,
        work: &mut dyn FnMut(usize) -> Option<Work>,
    ) -> Option<Description> {
        let mut before: Option<Description> = None;
        for own in operators {
            let has_input = before.is_some();
            let mut children = Vec::from_iter(before);
            let arguments = columns.clone();
            for subquery in inner(own) {
                // The steps of `RowByRow` follow each other, whereas other subqueries are alternatives.
                let is_step = matches!(
                    own,
                    Operator::Update {
                        update: Update::RowByRow(_),
                        ..
                    }
                );
                let mut filled = if is_step { columns.clone() } else { arguments.clone() };
                children.extend(self.chain(subquery, &mut filled, work));
                columns.extend(filled);
            }
            fill_columns(own, columns);
            let (operator, details) = words(own);
            before = Some(Description {
                operator,
                details,
                identifiers: Vec::from_iter(self.identifiers(columns)),
                estimated_rows: self.estimates.get(&identity(own)).copied(),
                work: work(identity(own)),
                has_input,
                children,
            });
        }
        before
    }

    fn identifiers(&self, columns: &BTreeSet<Column>) -> BTreeSet<String> {
        let mut bytes = 0;
        let names = columns.iter().filter_map(|column| self.variables.get(column));
        let fitting = names.take_while(|name| {
            bytes += name.len();
            bytes <= MAX_IDENTIFIER_BYTES
        });
        fitting.cloned().collect()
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

fn command_operator(command: &Command) -> &'static str {
    match command {
        Command::Create { definition, .. } if definition.kind.is_constraint() => "CreateConstraint",
        Command::Create { .. } | Command::CreateLookupIndex { .. } => "CreateIndex",
        Command::Administration(_) => "AdministrationCommand",
        Command::Drop {
            is_constraint: true, ..
        } => "DropConstraint",
        Command::Drop { .. } => "DropIndex",
        Command::Await { .. } | Command::Repair { .. } => "ProcedureCall",
    }
}

/// Turns the filled columns of an operator's input into those of its output, apart from what its subqueries fill.
fn fill_columns(operator: &Operator, columns: &mut BTreeSet<Column>) {
    match operator {
        Operator::Project(values) => columns.extend(values.iter().map(|(column, _)| column)),
        Operator::Aggregate(grouping) => {
            *columns = grouping.keys.iter().map(|(column, _)| *column).collect();
            columns.extend(grouping.aggregates.iter().map(|aggregate| aggregate.column));
        }
        Operator::Distinct(kept) => *columns = kept.iter().copied().collect(),
        Operator::Expand(Source::Count(count)) => columns.extend(&count.columns),
        Operator::Expand(source) => source.parts(&mut |part| {
            if let Part::Fills(column) = part {
                columns.insert(column);
            }
        }),
        Operator::Update { update, .. } => match update {
            Update::Create(creations) | Update::Merge { create: creations, .. } => {
                columns.extend(creations.iter().map(|creation| match creation {
                    Creation::Node { column, .. } | Creation::Edge { column, .. } | Creation::Path(column, _) => {
                        *column
                    }
                }));
            }
            Update::Batches(batches) => columns.extend(batches.status),
            Update::Set(_) | Update::Delete { .. } | Update::Subquery { .. } | Update::RowByRow(_) => {}
        },
        Operator::Filter(_) | Operator::Sort { .. } | Operator::Skip(_) | Operator::Limit(_) => {}
    }
}

fn inner(operator: &Operator) -> Vec<&[Operator]> {
    let update = match operator {
        Operator::Expand(Source::Join(join)) => return vec![&join.build],
        Operator::Expand(Source::Gather(gather)) => return vec![&gather.operators],
        Operator::Expand(Source::Choice(alternatives)) => {
            return alternatives.iter().map(|own| own.operators.as_slice()).collect();
        }
        Operator::Expand(Source::Paths(search)) => {
            return search.segments.iter().map(|segment| segment.body.as_slice()).collect();
        }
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
        Update::RowByRow(steps) => steps.iter().map(Vec::as_slice).collect(),
        _ => Vec::new(),
    }
}

fn words(operator: &Operator) -> (&'static str, String) {
    let name = match operator {
        Operator::Expand(source) => return source_words(source),
        Operator::Filter(_) => "Filter",
        Operator::Project(_) => "Projection",
        Operator::Aggregate(grouping) if grouping.is_partial => "PartialAggregation",
        Operator::Aggregate(_) => "EagerAggregation",
        Operator::Distinct(_) => "Distinct",
        Operator::Sort { bounds, .. } if bounds.is_empty() => "Sort",
        Operator::Sort { rank: Some(_), .. } => "PartialTop",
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
            Update::RowByRow(_) => "RowByRow",
            Update::Batches(_) => "TransactionForeach",
        },
    };
    (name, String::new())
}

fn source_words(source: &Source) -> (&'static str, String) {
    let labelled = |label: &Option<String>| label.as_ref().map(|label| format!(":{label}")).unwrap_or_default();
    match source {
        Source::Unwind(..) => ("Unwind", String::new()),
        Source::Scan(_, None) | Source::PartitionScan(_, None) => ("AllNodesScan", String::new()),
        Source::Scan(_, label) | Source::PartitionScan(_, label) => ("NodeByLabelScan", labelled(label)),
        Source::Gather(gather) => {
            let Placement { here, elsewhere, .. } = gather.placement;
            (
                "Gather",
                format!("partitions: {here} on this member, {elsewhere} on others"),
            )
        }
        Source::ScanInOrder { label, .. } => ("NodeScanById", labelled(label)),
        Source::Match(_) => ("Match", String::new()),
        Source::Lookup(lookup) => lookup_words(std::slice::from_ref(lookup)),
        Source::SmallestLookup(lookups) => lookup_words(lookups),
        Source::Choice(_) => ("ChoosePlan", String::new()),
        Source::Join(_) => ("ValueHashJoin", String::new()),
        Source::Degree(hop) => ("Degree", arrow(hop)),
        Source::DistinctEnds(hop) => ("VarLengthExpand(Pruning,BFS)", arrow(hop)),
        Source::Paths(search) => match &search.selector {
            Some(Selector { count, of_groups }) => {
                let count = match count {
                    Expr::Constant(Datum::Integer(count)) => count.to_string(),
                    _ => "$…".to_owned(),
                };
                let groups = if *of_groups { " GROUPS" } else { "" };
                ("StatefulShortestPath", format!("SHORTEST {count}{groups}"))
            }
            None => {
                let name = match search.mode {
                    PathMode::Walk => "Repeat(Walk)",
                    PathMode::Trail => "Repeat(Trail)",
                    PathMode::Acyclic => "Repeat(Acyclic)",
                };
                let details = if search.filter.is_some() {
                    "pruned by allReduce"
                } else {
                    ""
                };
                (name, details.to_owned())
            }
        },
        Source::Incident(incident) => ("RelationshipTypeScan", arrow_of(incident.direction, &incident.types)),
        Source::Count(count) => count_words(count),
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
            procedure: Callee::Native { builtin, .. },
            ..
        } => ("ProcedureCall", builtin.name.to_owned()),
    }
}

fn lookup_words(lookups: &[Lookup]) -> (&'static str, String) {
    let details = lookups.iter().map(
        |Lookup {
             label,
             index,
             order,
             probes,
             ..
         }| {
            let method = probes.iter().find_map(|(_, probe, _)| match probe {
                Probe::Contains => Some(" CONTAINS"),
                Probe::EndsWith => Some(" ENDS WITH"),
                Probe::Near => Some(" distance"),
                Probe::InBox => Some(" withinBBox"),
                _ => None,
            });
            let method = method.unwrap_or_default();
            let order = order.map_or("", |order| if order.descends { " DESC" } else { " ASC" });
            format!(":{label} by {index}{method}{order}")
        },
    );
    let name = if lookups[0].of_edges {
        "RelationshipIndexSeek"
    } else {
        "NodeIndexSeek"
    };
    (name, Vec::from_iter(details).join(" or "))
}

fn count_words(count: &Count) -> (&'static str, String) {
    let names = Vec::from_iter(count.names.iter().map(|name| format!(":{name}"))).join("|");
    match (count.counted, &count.label) {
        (Counted::Nodes | Counted::Labels, _) => ("NodeCountFromCountStore", names),
        (Counted::EdgeTypes, None) => ("RelationshipCountFromCountStore", names),
        (Counted::EdgeTypes, Some((label, is_out))) => {
            let direction = if *is_out { Direction::Out } else { Direction::In };
            let arrow = arrow_of(direction, &Vec::from_iter(count.names.iter().cloned()));
            ("RelationshipCountFromCountStore", format!("(:{label}){arrow}"))
        }
    }
}

/// In the direction in which it is walked.
fn arrow(hop: &Hop) -> String {
    arrow_of(hop.direction, &hop.types)
}

fn arrow_of(direction: Direction, types: &[String]) -> String {
    let types = if types.is_empty() {
        String::new()
    } else {
        format!("[:{}]", types.join("|"))
    };
    match direction {
        Direction::Out => format!("-{types}->"),
        Direction::In => format!("<-{types}-"),
        Direction::Both => format!("-{types}-"),
    }
}

impl Description {
    /// One line for each operator, the result last. A subquery is indented, and stands before its caller.
    pub fn table(&self) -> String {
        let mut lines = Vec::new();
        self.lines(0, self.estimated_rows.is_some(), &mut lines);
        let mut headings = Vec::from_iter(self.estimated_rows.map(|_| "estimate"));
        headings.extend(self.work.iter().flat_map(|_| ["rows", "reads", "messages"]));
        if !headings.is_empty() {
            lines.insert(
                0,
                ("operator".to_owned(), headings.into_iter().map(str::to_owned).collect()),
            );
        }
        let width = lines.iter().map(|(name, _)| name.chars().count()).max().unwrap_or(0);
        let mut text = String::new();
        for (name, figures) in lines {
            let figures = String::from_iter(figures.iter().map(|figure| format!("  {figure:>9}")));
            let _ = writeln!(text, "{}", format!("{name:width$}{figures}").trim_end());
        }
        text
    }

    /// `has_estimates` tells whether the table has that column.
    fn lines(&self, depth: usize, has_estimates: bool, lines: &mut Vec<(String, Vec<String>)>) {
        let subqueries = usize::from(self.has_input);
        for (position, child) in self.children.iter().enumerate() {
            child.lines(depth + usize::from(position >= subqueries), has_estimates, lines);
        }
        let name = format!("{}{} {}", "  ".repeat(depth), self.operator, self.details);
        let estimate = has_estimates.then(|| self.estimated_rows.map(|rows| rows.to_string()).unwrap_or_default());
        let work = self.work.iter().flat_map(|work| [work.rows, work.reads, work.messages]);
        let figures = estimate.into_iter().chain(work.map(|figure| figure.to_string()));
        lines.push((name.trim_end().to_owned(), figures.collect()));
    }
}

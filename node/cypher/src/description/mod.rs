//! A plan as EXPLAIN and PROFILE tell it: a tree whose root gives the result.

mod expressions;
mod steps;

use std::collections::BTreeSet;
use std::fmt::Write as _;

use serde::{Deserialize, Serialize};

use self::expressions::{Writer, shortened};
use crate::command::Command;
use crate::plan::{Column, Creation, Expr, Operator, Part, Plan, Source, Update, identity};
use crate::syntax::tree::{Mode, Subquery};

/// A description is as deep as its plan is long, and drivers read it recursively.
pub const MAX_OPERATORS: usize = 200;
/// Each operator repeats the variables of its input, so a statement with very many variables lists only the first ones.
const MAX_IDENTIFIER_BYTES: usize = 4 << 10;
/// The table of a plan cuts off the name and the details of a step after so many bytes.
const MAX_LINE_BYTES: usize = 120;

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
    /// False of the step that stands for a subquery in an expression.
    pub(crate) is_operator: bool,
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
                is_operator: true,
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
            is_operator: true,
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
        let shows_subqueries = self.shows_subqueries();
        for own in operators {
            if self.only_keeps_names(own) {
                fill_columns(own, columns);
                continue;
            }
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
            for (kind, subquery, is_once) in subqueries_of(own).into_iter().filter(|_| shows_subqueries) {
                let last = self.chain(subquery, &mut arguments.clone(), work);
                children.push(Description::of_subquery(kind, is_once, last));
            }
            fill_columns(own, columns);
            let (operator, details) = Writer(self).step(own);
            before = Some(Description {
                operator,
                details,
                identifiers: Vec::from_iter(self.identifiers(columns)),
                estimated_rows: self.estimates.get(&identity(own)).copied(),
                work: work(identity(own)),
                has_input,
                is_operator: true,
                children,
            });
        }
        before
    }

    /// Returns whether an operator only copies variables under their own names. Such a step would tell a reader nothing.
    fn only_keeps_names(&self, operator: &Operator) -> bool {
        let keeps_name = |(column, value): &(Column, Expr)| {
            let source = value.as_column().and_then(|source| self.variables.get(&source));
            source.is_some() && self.variables.get(column).is_none_or(|name| Some(name) == source)
        };
        matches!(operator, Operator::Project(values) if values.iter().all(keeps_name))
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

    /// Without those of subqueries in expressions, which are left out of a description that would be too long with them.
    pub(crate) fn operator_count(&self) -> usize {
        step_count(&self.operators, false)
    }

    fn shows_subqueries(&self) -> bool {
        step_count(&self.operators, true) <= MAX_OPERATORS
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
        Operator::Fold(fold) => *columns = fold.keys.iter().copied().collect(),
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
        Operator::Expand(Source::Factor(factor)) => return vec![&factor.operators],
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

/// Returns the subqueries in the expressions of an operator, each with whether it runs only once.
fn subqueries_of(operator: &Operator) -> Vec<(Subquery, &[Operator], bool)> {
    fn add<'a>(part: Part<'a>, is_once: bool, found: &mut Vec<(Subquery, &'a [Operator], bool)>) {
        match part {
            Part::Expr(Expr::Subquery(kind, operators, _)) => found.push((*kind, operators, is_once)),
            Part::Expr(expr) => expr.parts(&mut |part| add(part, matches!(expr, Expr::Once(_)), found)),
            Part::Operators(_) | Part::Reads(_) | Part::Fills(_) => {}
        }
    }
    let mut found = Vec::new();
    operator.parts(&mut |part| add(part, false, &mut found));
    found
}

/// Returns the number of steps that these operators take in a description.
fn step_count(operators: &[Operator], with_subqueries: bool) -> usize {
    let steps_of = |operator| {
        let inner = inner(operator).into_iter().map(|own| step_count(own, with_subqueries));
        let subqueries = if with_subqueries {
            subqueries_of(operator)
        } else {
            Vec::new()
        };
        let subqueries = subqueries.into_iter().map(|(_, own, _)| 1 + step_count(own, true));
        1 + inner.chain(subqueries).sum::<usize>()
    };
    operators.iter().map(steps_of).sum()
}

impl Description {
    /// Returns the step that stands for a subquery in an expression. It repeats the rows of the subquery's last step.
    fn of_subquery(kind: Subquery, is_once: bool, last: Option<Description>) -> Self {
        let work = last.as_ref().and_then(|last| last.work);
        Description {
            operator: match kind {
                Subquery::Exists => "ExistsSubquery",
                Subquery::Count => "CountSubquery",
                Subquery::Collect => "CollectSubquery",
            },
            details: if is_once { "once" } else { "for each row" }.to_owned(),
            identifiers: last.as_ref().map(|last| last.identifiers.clone()).unwrap_or_default(),
            estimated_rows: None,
            work: work.map(|work| Work {
                rows: work.rows,
                ..Work::default()
            }),
            has_input: last.is_some(),
            is_operator: false,
            children: last.into_iter().collect(),
        }
    }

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
        lines.push((shortened(name.trim_end().to_owned(), MAX_LINE_BYTES), figures.collect()));
    }
}

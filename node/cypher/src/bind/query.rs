//! Binds a query, which is a list of clauses or a combination of queries by `UNION`, `WHEN` or `NEXT`.

use std::collections::BTreeMap;

use super::scope::{Type, Variable};
use super::{Binder, Outputs, Purpose};
use crate::datum::{Datum, Kinds};
use crate::error::{Error, Result};
use crate::function::Aggregation;
use crate::plan::{Aggregate, Analysis, Column, Columns, Expr, Grouping, Operator, Source};
use crate::syntax::tree::{self, ClauseKind, Query};

type Bound<'a> = (Vec<Operator>, Outputs<'a>);

/// The place of a query among those that `NEXT` separates.
#[derive(Clone, Copy)]
struct Position {
    purpose: Purpose,
    /// The input is the whole result of an earlier query, instead of one row.
    takes_table: bool,
    /// The columns become variables, so each of them needs a name.
    needs_names: bool,
    /// The rows go to a later query, even if they have no columns.
    is_before_next: bool,
}

impl<'a> Binder<'a> {
    /// The outputs have columns of their own, which all branches fill.
    pub(super) fn query(&mut self, query: &'a Query, purpose: Purpose) -> Result<Bound<'a>> {
        let position = Position {
            purpose,
            takes_table: false,
            needs_names: matches!(purpose, Purpose::Call | Purpose::CallByWith),
            is_before_next: false,
        };
        let (operators, outputs) = self.step(query, position)?;
        let result = result_of(&outputs, purpose);
        Ok((self.with_writes_row_by_row(operators, result), outputs))
    }

    fn step(&mut self, query: &'a Query, position: Position) -> Result<Bound<'a>> {
        let (mut operators, returned) = self.part(query, position)?;
        if !matches!(query, Query::Clauses(_)) {
            return Ok((operators, returned));
        }
        let outputs = self.new_outputs(&returned);
        operators.push(self.copy_outputs(returned, &outputs, query)?);
        if position.is_before_next && outputs.is_empty() && !ends_with_call(query) {
            operators.push(self.one_empty_row());
        }
        Ok((operators, outputs))
    }

    fn part(&mut self, query: &'a Query, position: Position) -> Result<Bound<'a>> {
        self.in_inner_scope(query.place(), |this| match query {
            Query::Clauses(clauses) => this.clauses(clauses, position.purpose, position.needs_names),
            Query::Union { parts, is_distinct } => this.union(parts, *is_distinct, position),
            Query::Conditional(_) | Query::Sequence(_) if position.purpose == Purpose::CallByWith => Err(misplaced(
                query,
                "a subquery with WHEN or NEXT must list the variables that it imports, as in CALL (n) { … }",
            )),
            Query::Conditional(branches) => this.conditional(branches, position),
            Query::Sequence(steps) => this.sequence(steps, position),
        })
    }

    fn new_outputs(&mut self, returned: &Outputs<'a>) -> Outputs<'a> {
        let mut outputs = returned.clone();
        for (name, output) in &mut outputs {
            output.column = self.column();
            self.name_column(output.column, name);
        }
        outputs
    }

    fn copy_outputs(&mut self, returned: Outputs, outputs: &Outputs, query: &Query) -> Result<Operator> {
        self.size.add_columns(returned.len())?;
        let returned = BTreeMap::from_iter(returned);
        let copy = |(name, output): &(&str, Variable)| Some((output.column, Expr::Column(returned.get(name)?.column)));
        match outputs.iter().map(copy).collect() {
            Some(copies) if outputs.len() == returned.len() => Ok(Operator::Project(copies)),
            _ => {
                let message = "all parts of a UNION or WHEN must return the same column names";
                Err(Error::syntax(query.place().0, "DifferentColumnsInUnion", message))
            }
        }
    }

    /// Binds one of several queries that fill the same outputs. The first of them defines the outputs.
    fn branch(
        &mut self,
        query: &'a Query,
        position: Position,
        outputs: &mut Option<Outputs<'a>>,
    ) -> Result<Vec<Operator>> {
        let batched_updates = self.batched_updates;
        let position = Position {
            is_before_next: false,
            ..position
        };
        let (mut operators, returned) = self.part(query, position)?;
        if self.batched_updates > batched_updates {
            return Err(misplaced(query, "IN TRANSACTIONS cannot be used in a UNION or WHEN"));
        }
        let result = result_of(&returned, position.purpose);
        let outputs = outputs.get_or_insert_with(|| self.new_outputs(&returned));
        outputs.iter_mut().for_each(|(_, output)| output.known = Type::ANY);
        operators.push(self.copy_outputs(returned, outputs, query)?);
        Ok(self.with_writes_row_by_row(operators, result))
    }

    fn union(&mut self, parts: &'a [Query], is_distinct: bool, position: Position) -> Result<Bound<'a>> {
        let updates = self.updates;
        let mut outputs = None;
        let branches = parts.iter().map(|part| self.branch(part, position, &mut outputs));
        let mut branches = branches.collect::<Result<Vec<_>>>()?;
        let outputs = outputs.unwrap_or_default();
        let mut operators = Vec::new();
        let shares_table = position.takes_table && branches.iter().flatten().any(needs_all_rows);
        let table = shares_table.then(|| self.column());
        operators.extend(table.map(|table| self.share_table(table, &mut branches)));
        let returns = !(position.is_before_next && outputs.is_empty());
        operators.extend(self.applied(branches, false, updates, returns));
        if !returns {
            // As in Neo4j, UNION ALL passes its input on, unless its parts have consumed that as a table.
            if is_distinct {
                operators.push(self.one_empty_row());
            } else if let Some(table) = table.filter(|_| parts.iter().any(ends_with_call)) {
                operators.push(Operator::Expand(Source::Unwind(self.column(), Expr::Column(table))));
            }
        } else if is_distinct {
            operators.push(Operator::Distinct(
                outputs.iter().map(|(_, output)| output.column).collect(),
            ));
        }
        Ok((operators, outputs))
    }

    /// Returns the operator that collects all rows into one list, and lets each branch begin by unwinding that list.
    fn share_table(&mut self, table: Column, branches: &mut [Vec<Operator>]) -> Operator {
        let needed = Columns::from_iter(branches.iter().flat_map(Analysis::needs));
        let own = self.scope.own().map(|(_, variable)| variable.column);
        let columns = Vec::from_iter(own.filter(|column| needed.contains(column)));
        for branch in branches {
            let row = self.column();
            let field = |position| Expr::Index(Box::new([Expr::Column(row), number(position)]));
            let fields = columns.iter().copied().zip((0..).map(field));
            let unwind = Operator::Expand(Source::Unwind(row, Expr::Column(table)));
            branch.splice(..0, [unwind, Operator::Project(fields.collect())]);
        }
        let row = Expr::List(columns.into_iter().map(Expr::Column).collect());
        into_one_row(table, Aggregation::Collect, vec![row])
    }

    /// All rows choose their branch before any branch runs, so that a branch cannot change the choice.
    fn conditional(&mut self, cases: &'a [(tree::Expr, Query)], position: Position) -> Result<Bound<'a>> {
        self.scope.keep_all();
        let position = Position {
            takes_table: false,
            ..position
        };
        let updates = self.updates;
        let choice = self.column();
        let mut conditions = Vec::new();
        let mut branches = Vec::new();
        let mut outputs = None;
        for (condition, query) in cases {
            let own = number(branches.len());
            conditions.push((self.predicate(condition)?, own.clone()));
            let updates = self.updates;
            let body = self.branch(query, position, &mut outputs)?;
            // The body is a subquery, because an aggregation would give a row even after the filter has dropped its input.
            let mut branch = vec![Operator::Filter(Expr::equal(Expr::Column(choice), own))];
            branch.extend(self.applied(vec![body], false, updates, true));
            branches.push(branch);
        }
        let chosen = Expr::Case {
            subject: None,
            branches: conditions,
            otherwise: Box::new(Expr::Constant(Datum::Null)),
        };
        let mut operators = vec![Operator::Project(vec![(choice, chosen)])];
        let outputs = outputs.unwrap_or_default();
        // Without RETURN, each row of the input is passed on once, even if it has chosen no branch.
        let returns = !(position.is_before_next && outputs.is_empty());
        operators.extend(self.applied(branches, false, updates, returns));
        Ok((operators, outputs))
    }

    fn sequence(&mut self, steps: &'a [Query], mut position: Position) -> Result<Bound<'a>> {
        let (last, earlier) = steps.split_last().expect("a sequence is not empty");
        let mut operators = Vec::new();
        for step in earlier {
            let (own, outputs) = self.step(
                step,
                Position {
                    needs_names: true,
                    is_before_next: true,
                    ..position
                },
            )?;
            operators.extend(own);
            self.scope.replace(outputs);
            position.takes_table = true;
        }
        let (own, outputs) = self.step(last, position)?;
        operators.extend(own);
        Ok((operators, outputs))
    }

    fn one_empty_row(&mut self) -> Operator {
        into_one_row(self.column(), Aggregation::Count, Vec::new())
    }
}

/// Returns whether a query without RETURN ends with a subquery or a procedure, which leave the number of rows as it is.
///
/// Each branch of a WHEN is a subquery.
fn ends_with_call(query: &Query) -> bool {
    match query {
        Query::Clauses(clauses) => clauses
            .last()
            .is_some_and(|last| matches!(last.kind, ClauseKind::Subquery { .. } | ClauseKind::Call(_))),
        Query::Union { parts, .. } => parts.iter().any(ends_with_call),
        Query::Conditional(_) => true,
        Query::Sequence(steps) => steps.last().is_some_and(ends_with_call),
    }
}

/// Returns the possible types of the values that a query gives to the client.
fn result_of(outputs: &Outputs, purpose: Purpose) -> Kinds {
    let returned = outputs.iter().filter(|_| purpose == Purpose::Statement);
    returned.fold(Kinds::NONE, |kinds, (_, output)| kinds | output.known.kinds)
}

/// Returns whether an operator could give another result if it ran for each row separately.
fn needs_all_rows(operator: &Operator) -> bool {
    !matches!(
        operator,
        Operator::Filter(_) | Operator::Project(_) | Operator::Expand(_)
    )
}

fn into_one_row(column: Column, aggregation: Aggregation, arguments: Vec<Expr>) -> Operator {
    Operator::Aggregate(Grouping {
        keys: Vec::new(),
        aggregates: vec![Aggregate {
            column,
            aggregation,
            is_distinct: false,
            arguments,
        }],
        is_partial: false,
        weights: Vec::new(),
    })
}

fn number(count: usize) -> Expr {
    Expr::Constant(Datum::of_count(count))
}

fn misplaced(query: &Query, message: &str) -> Error {
    Error::syntax(query.place().0, "InvalidClauseComposition", message)
}

//! Turns the syntax tree into a logical plan. Each variable gets a column and a set of possible types.
//!
//! It refuses only what can never be right. Everything else is an error of the rows that meet it.

mod batches;
mod bodies;
mod call;
mod conflicts;
mod correlation;
mod expression;
mod footprint;
mod function;
mod mentions;
mod pattern;
mod projection;
mod quantified;
mod query;
mod row_by_row;
mod scope;
mod search;
pub mod size;
mod update;

use std::collections::BTreeMap;
use std::mem;
use std::ops::Range;

use self::footprint::ColumnFacts;
use self::projection::Grouped;
use self::scope::{Scope, Type, Variable};
use self::size::PlanSize;
use crate::command::Command;
use crate::datum::Kinds;

use crate::error::{Error, Result};
use crate::language::Language;
use crate::mention::Mention;
use crate::plan::{Analysis, Column, Effect, Expr, Liveness, Nesting, Operator, Plan, Source};
use crate::procedure::Procedures;
use crate::syntax::tree::{Clause, ClauseKind, ExprKind, Imports, Item, Mode, PathMode, Place, Query, Statement};

/// Variables that are copied from scope to scope, and steps of patterns that are compared: they grow with the square of a text.
const MAX_EFFORT: usize = 2_000_000;

/// What a query returns.
type Outputs<'a> = Vec<(&'a str, Variable)>;

pub fn bind(
    statement: &Statement,
    procedures: &Procedures,
    language: Language,
    max_bytes: usize,
    nesting: Option<&Nesting>,
) -> Result<Plan> {
    let (mode, query) = match statement {
        Statement::Query(mode, query) => (*mode, query),
        Statement::Command(command) => return Ok(of_command(command)),
        Statement::ExplainedCommand(command) => {
            return Ok(Plan {
                writes: false,
                mode: Mode::Explain,
                command: None,
                explained_command: Some(command.clone()),
                ..of_command(command)
            });
        }
    };
    let mut plan = of_query(query, mode, procedures, language, max_bytes, nesting)?;
    if mode == Mode::Explain {
        (plan.writes, plan.has_batches) = (false, false);
        plan.needs_implicit_transaction = false;
    }
    Ok(plan)
}

fn of_command(command: &Command) -> Plan {
    // The rights for an administration command are checked when it runs.
    let writes = !matches!(command, Command::Await { .. } | Command::Administration(_));
    Plan {
        operators: Vec::new(),
        outputs: Vec::new(),
        parameters: Vec::new(),
        names: Vec::new(),
        reads: false,
        reads_widely: false,
        writes,
        effect: match command {
            Command::Await { .. } => Effect::Reads,
            _ => Effect::ChangesSchema,
        },
        variables: BTreeMap::new(),
        explained_command: None,
        mode: Mode::Run,
        command: Some(command.clone()),
        has_batches: false,
        needs_implicit_transaction: false,
        database: None,
        language: None,
        has_limit: false,
        mentions: Vec::new(),
        is_check: false,
        call_beyond_graph: None,
        uses_label_sets: false,
        uses_columns: false,
        uses_statistics: false,
        placement: None,
        fragment: None,
        estimates: BTreeMap::new(),
        bytes: 0,
        expressions: 0,
        columns: 0,
        liveness: Liveness::default(),
    }
}

fn of_query(
    query: &Query,
    mode: Mode,
    procedures: &Procedures,
    language: Language,
    max_bytes: usize,
    nesting: Option<&Nesting>,
) -> Result<Plan> {
    let mut binder = Binder {
        procedures,
        language,
        nesting,
        mentions: Vec::new(),
        inlined_bodies: 0,
        csv_columns: None,
        calls_batches: false,
        batched_updates: 0,
        is_check: false,
        call_beyond_graph: None,
        scope: Scope::default(),
        columns: 0,
        variables: BTreeMap::new(),
        parameters: BTreeMap::new(),
        mentioned: Vec::new(),
        mentioned_names: Vec::new(),
        item_names: BTreeMap::new(),
        column_facts: ColumnFacts::default(),
        dereferenced: Vec::new(),
        grouped: Grouped::default(),
        keyless_aggregations: Vec::new(),
        random_calls: 0,
        own_random_calls: 0,
        updates: 0,
        reads: false,
        effort: 0,
        size: PlanSize::within(max_bytes),
    };
    let given = binder.declare_given_variables();
    let (operators, outputs) = match query {
        Query::Clauses(clauses)
            if let [
                Clause {
                    kind: ClauseKind::Call(call),
                    at,
                },
            ] = clauses.as_slice() =>
        {
            binder.standalone_call(call, *at)?
        }
        _ => {
            let (operators, outputs) = binder.query(query, Purpose::Statement)?;
            let named = outputs
                .into_iter()
                .map(|(name, output)| (name.to_owned(), output.column));
            (operators, named.collect())
        }
    };
    let mut parameters = Vec::from_iter(binder.parameters);
    parameters.sort_by_key(|(_, position)| *position);
    let (names, outputs) = outputs.into_iter().unzip();
    let variables = binder.variables.into_iter().filter(|_| mode != Mode::Run);
    Ok(Plan {
        database: None,
        language: None,
        has_limit: operators.has_operator(|operator| matches!(operator, Operator::Limit(_))),
        operators: given.into_iter().chain(operators).collect(),
        outputs,
        parameters: parameters.into_iter().map(|(name, _)| name).collect(),
        names,
        reads: binder.reads,
        reads_widely: false,
        writes: binder.updates > 0,
        effect: if binder.updates > 0 {
            Effect::Writes
        } else {
            Effect::Reads
        },
        variables: variables.map(|(column, name)| (column, name.to_owned())).collect(),
        explained_command: None,
        mode,
        command: None,
        has_batches: binder.batched_updates > 0 || binder.calls_batches,
        needs_implicit_transaction: binder.batched_updates > 0,
        mentions: binder.mentions,
        is_check: binder.is_check,
        call_beyond_graph: binder.call_beyond_graph,
        liveness: Liveness::default(),
        uses_label_sets: false,
        uses_columns: false,
        uses_statistics: false,
        placement: None,
        fragment: None,
        estimates: BTreeMap::new(),
        bytes: binder.size.bytes + binder.effort * size_of::<Column>(),
        expressions: binder.size.expressions,
        columns: binder.columns,
    })
}

struct Binder<'a> {
    procedures: &'a Procedures,
    language: Language,
    nesting: Option<&'a Nesting<'a>>,
    mentions: Vec<Mention>,
    /// The number of built-in bodies that are being bound. Their text is not the user's.
    inlined_bodies: usize,
    /// The columns with the line and the file of the last `LOAD CSV`.
    csv_columns: Option<[Column; 2]>,
    /// Whether a procedure commits batches.
    calls_batches: bool,
    call_beyond_graph: Option<&'static str>,
    scope: Scope<'a>,
    columns: usize,
    /// The last name that each column was given.
    variables: BTreeMap<Column, &'a str>,
    /// With their positions in the plan.
    parameters: BTreeMap<String, usize>,
    /// Every use of a variable, in order: what an expression needs is what was added while it was bound.
    mentioned: Vec<Column>,
    /// The names by which those variables were used.
    mentioned_names: Vec<&'a str>,
    /// For the column of each item of a projection, the part of `mentioned_names` that the item uses.
    item_names: BTreeMap<Column, Range<usize>>,
    column_facts: ColumnFacts,
    /// Every use of a variable whose record is read, in order.
    dereferenced: Vec<Column>,
    grouped: Grouped<'a>,
    /// The first result of each WITH that aggregates without keys, in the subquery expressions that are being bound.
    keyless_aggregations: Vec<Column>,
    random_calls: usize,
    /// The number of those calls that an aggregating function refuses in its argument.
    own_random_calls: usize,
    updates: usize,
    /// Those of them that are committed in batches.
    batched_updates: usize,
    is_check: bool,
    reads: bool,
    effort: usize,
    size: PlanSize,
}

/// Where a query stands.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Purpose {
    Statement,
    /// In `CALL { }`, where only a leading WITH sees the outer variables.
    CallByWith,
    /// In `CALL (…) { }`.
    Call,
    /// In an expression; it need not return anything.
    Expression,
}

impl<'a> Binder<'a> {
    fn column(&mut self) -> Column {
        let column = self.columns;
        self.columns += 1;
        if self.inlined_bodies > 0 {
            self.column_facts.of_bodies.insert(column);
        }
        column
    }

    /// Returns the operator that fills the variables of a statement in a string.
    fn declare_given_variables(&mut self) -> Option<Operator> {
        let mut values = Vec::new();
        for (name, value) in self.nesting?.variables {
            let (column, known) = (self.column(), Type::ANY);
            self.scope.insert(name, Variable { column, known });
            values.push((column, Expr::Constant(value.clone())));
        }
        (!values.is_empty()).then_some(Operator::Project(values))
    }

    fn parameter(&mut self, name: &str) -> Expr {
        if let Some(value) = self.nesting.and_then(|nesting| nesting.parameters.get(name)) {
            return Expr::Constant(value.clone());
        }
        let next = self.parameters.len();
        let position = *self.parameters.entry(name.to_owned()).or_insert(next);
        if crate::changes::has_entities(name) {
            self.column_facts.parameters_with_entities.insert(position);
        }
        Expr::Parameter(position)
    }

    fn spend(&mut self, effort: usize, at: Place) -> Result<()> {
        self.effort += effort;
        let message = "the statement has too many variables and patterns: send data as parameters, and UNWIND them";
        match self.effort <= MAX_EFFORT {
            true => Ok(()),
            false => Err(Error::syntax(at.0, "StatementTooLong", message)),
        }
    }

    /// Binds in a copy of the scope, which is dropped afterwards.
    fn in_inner_scope<T>(&mut self, at: Place, bind: impl FnOnce(&mut Self) -> Result<T>) -> Result<T> {
        self.spend(self.scope.len(), at)?;
        let (scope, grouped) = (self.scope.clone(), mem::take(&mut self.grouped));
        let bound = bind(self);
        (self.scope, self.grouped) = (scope, grouped);
        bound
    }

    /// Runs branches for each row. They write if the number of updates has changed since it was `updates`.
    fn applied(&self, branches: Vec<Vec<Operator>>, is_optional: bool, updates: usize, returns: bool) -> Vec<Operator> {
        let operators = vec![Operator::Expand(Source::Apply { branches, is_optional })];
        match self.updates > updates || !returns {
            true => vec![update::subquery(operators, returns, true)],
            false => operators,
        }
    }

    fn clauses(
        &mut self,
        clauses: &'a [Clause],
        purpose: Purpose,
        needs_names: bool,
    ) -> Result<(Vec<Operator>, Outputs<'a>)> {
        if purpose == Purpose::CallByWith && !self.imports_variables(&clauses[0])? {
            self.scope = Scope::default();
        }
        let mut operators = Vec::new();
        for (position, Clause { kind, at }) in clauses.iter().enumerate() {
            self.size.add_clause()?;
            let is_last = position + 1 == clauses.len();
            let misplaced = |message| Err(Error::syntax(at.0, "InvalidClauseComposition", message));
            let is_conclusive = match kind {
                ClauseKind::Return(_) | ClauseKind::Finish if !is_last => {
                    return misplaced("nothing can follow this clause: use WITH to continue the query");
                }
                ClauseKind::Return(projection) => {
                    let outputs = self.projection(projection, *at, needs_names, &mut operators)?;
                    let returns_imported = purpose == Purpose::Expression && self.scope.kept().next().is_some();
                    if outputs.is_empty() && !returns_imported {
                        return Err(Error::syntax(
                            at.0,
                            "NoVariablesInScope",
                            "RETURN * needs at least one variable in scope",
                        ));
                    }
                    return Ok((operators, outputs));
                }
                ClauseKind::Subquery {
                    batches: Some(batches), ..
                } if purpose == Purpose::Statement => self.in_batches(kind, batches, *at, &mut operators)?,
                ClauseKind::Subquery { batches: Some(_), .. } => {
                    return misplaced("IN TRANSACTIONS cannot be used in a subquery");
                }
                ClauseKind::With(_) if purpose == Purpose::Expression => {
                    let first = operators.len();
                    self.clause(kind, *at, &mut operators)?;
                    self.note_keyless_aggregation(&operators[first..]);
                    false
                }
                _ => self.clause(kind, *at, &mut operators)?,
            };
            if is_last && !is_conclusive && purpose != Purpose::Expression {
                return misplaced("a query must end with RETURN or with a clause that writes");
            }
        }
        Ok((operators, Vec::new()))
    }

    /// Returns whether the first clause of `CALL { }` is a WITH that uses variables of the caller.
    ///
    /// A name in a pattern does not count, because the pattern can declare a variable of its own with that name.
    fn imports_variables(&mut self, first: &'a Clause) -> Result<bool> {
        let ClauseKind::With(projection) = &first.kind else {
            return Ok(false);
        };
        let is_variable = |item: &Item| matches!(*item.value.kind, ExprKind::Variable(_));
        if projection.has_star || projection.items.iter().any(is_variable) {
            return Ok(true);
        }
        self.in_inner_scope(first.at, |this| {
            let mentions = this.mentions.len();
            this.scope = Scope::default();
            let without_imports = this.projection(projection, first.at, true, &mut Vec::new());
            this.mentions.truncate(mentions);
            Ok(without_imports.is_err())
        })
    }

    /// Whether a query may end with it.
    fn clause(&mut self, kind: &'a ClauseKind, at: Place, operators: &mut Vec<Operator>) -> Result<bool> {
        match kind {
            ClauseKind::Match {
                is_optional,
                patterns,
                search,
                filter,
            } => {
                let mut steps = match search {
                    Some(search) => self.search(search, patterns)?,
                    None => Vec::new(),
                };
                // Walks do not restrict each other, so each selector can have a search of its own.
                let has_selector = patterns.iter().any(|pattern| pattern.selector.is_some());
                let are_separate = has_selector && patterns[0].mode == Some(PathMode::Walk);
                let mut groups = patterns.chunks(if are_separate { 1 } else { patterns.len() });
                while let Some(group) = groups.next() {
                    let (graph, placed) = self.query_graph(group, filter.as_ref().filter(|_| groups.len() == 0))?;
                    self.note_cartesian_product(&graph, &placed, at);
                    steps.push(Operator::Expand(Source::Match(Box::new(graph))));
                }
                operators.extend(optionally(steps, *is_optional));
            }
            ClauseKind::Unwind(list, name) => {
                let (list, known) = self.expression(list)?;
                let column = self.declare(name, known.element())?;
                if self.column_facts.is_plain(&list) {
                    self.column_facts.plain.insert(column);
                }
                operators.push(Operator::Expand(Source::Unwind(column, list)));
            }
            ClauseKind::Let(definitions) => {
                let bound: Vec<_> = definitions
                    .iter()
                    .map(|(_, value)| self.expression(value))
                    .collect::<Result<_>>()?;
                let mut values = Vec::new();
                for ((name, _), (value, known)) in definitions.iter().zip(bound) {
                    values.push((self.declare(name, known)?, value));
                }
                operators.push(Operator::Project(values));
            }
            ClauseKind::Filter(condition) => operators.push(Operator::Filter(self.predicate(condition)?)),
            ClauseKind::With(projection) => {
                let outputs = self.projection(projection, at, true, operators)?;
                self.scope.replace(outputs);
            }
            ClauseKind::Subquery {
                is_optional,
                imports,
                query,
                ..
            } => return self.subquery_call(query, imports, *is_optional, at, operators),
            ClauseKind::LoadCsv(load) => self.load_csv(load, operators)?,
            ClauseKind::Call(call) => return self.call(call, at, operators),
            ClauseKind::Return(_) | ClauseKind::Finish => return Ok(true),
            _ => {
                self.update(kind, at, operators)?;
                return Ok(true);
            }
        }
        Ok(false)
    }

    fn subquery_call(
        &mut self,
        query: &'a Query,
        imports: &'a Imports,
        is_optional: bool,
        at: Place,
        operators: &mut Vec<Operator>,
    ) -> Result<bool> {
        let updates = self.updates;
        let (inner, outputs) = self.in_inner_scope(at, |this| {
            match imports {
                Imports::ByWith => {
                    this.scope.release_all();
                    return this.query(query, Purpose::CallByWith);
                }
                Imports::All => {}
                Imports::Named(names) => {
                    let named = names
                        .iter()
                        .map(|name| Ok((name.text.as_str(), this.variable(&name.text, name.at)?)));
                    this.scope = Scope::of(named.collect::<Result<_>>()?);
                }
            }
            this.scope.keep_all();
            this.query(query, Purpose::Call)
        })?;
        let returns = !outputs.is_empty();
        for (name, output) in outputs {
            self.check_new(name, at)?;
            self.scope.insert(name, output);
        }
        operators.extend(self.applied(vec![inner], is_optional, updates, returns));
        Ok(!returns)
    }
}

fn optionally(operators: Vec<Operator>, is_optional: bool) -> Vec<Operator> {
    match is_optional {
        true => vec![Operator::Expand(Source::Apply {
            branches: vec![operators],
            is_optional,
        })],
        false => operators,
    }
}

fn mismatch(at: Place, place: &str, wanted: Kinds, found: Kinds) -> Error {
    Error::syntax(
        at.0,
        "InvalidArgumentType",
        format!("{place} takes {wanted}, not {found}"),
    )
}

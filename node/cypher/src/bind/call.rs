//! Calls of procedures.

use std::collections::BTreeMap;
use std::sync::Arc;

use super::row_by_row::barrier;
use super::scope::{Scope, Type, Variable};
use super::{Binder, Purpose, update};
use crate::builtin::{Builtin, Kind, Mode, not_found};
use crate::datum::{Datum, Kinds};
use crate::error::{Error, Result, quoted};
use crate::plan::{Callee, Column, Expr, Operator, Source};
use crate::procedure::Procedure;
use crate::syntax::tree::{Call, LoadCsv, Name, Place, Query, Yields};

/// The operators of a call, and the names and columns of what it yields.
type Called = (Vec<Operator>, Vec<(String, Column)>);

/// A procedure as its caller sees it.
struct Signature {
    name: String,
    inputs: Vec<(String, Kinds)>,
    required: usize,
    outputs: Vec<String>,
    origin: Origin,
}

pub(super) enum Origin {
    Given(Arc<Procedure>),
    Builtin(&'static Builtin),
}

impl<'a> Binder<'a> {
    /// A statement that is one call returns what that yields.
    pub(super) fn standalone_call(&mut self, call: &'a Call, clause: Place) -> Result<Called> {
        let procedure = self.procedure(&call.procedure)?;
        self.note_if_deprecated(Kind::Procedure, &call.procedure.text, clause);
        self.called(call, procedure)
    }

    /// Whether a query may end with it.
    pub(super) fn call(&mut self, call: &'a Call, clause: Place, operators: &mut Vec<Operator>) -> Result<bool> {
        let (procedure, at) = (self.procedure(&call.procedure)?, call.procedure.at.0);
        self.note_if_deprecated(Kind::Procedure, &call.procedure.text, clause);
        let is_void = procedure.outputs.is_empty();
        if call.arguments.is_none() {
            return Err(Error::syntax(
                at,
                "InvalidArgumentPassingMode",
                "a procedure call inside a query needs parentheses after the procedure's name",
            ));
        }
        if !is_void && !matches!(call.yields, Yields::Named(_)) {
            return Err(Error::syntax(
                at,
                "UndefinedVariable",
                "a procedure call inside a query must name its outputs with YIELD",
            ));
        }
        let is_eager = procedure.name.ends_with(".eager");
        operators.extend(is_eager.then(barrier));
        operators.extend(self.called(call, procedure)?.0);
        operators.extend(is_eager.then(barrier));
        Ok(is_void)
    }

    pub(super) fn load_csv(&mut self, load: &'a LoadCsv, operators: &mut Vec<Operator>) -> Result<()> {
        let builtin = Builtin::procedure("kotoba.readCsv").expect("the catalogue has it");
        let arguments = vec![
            self.checked(&load.url, "LOAD CSV", Kinds::STRING)?,
            Expr::Constant(Datum::Boolean(load.has_headers)),
            Expr::Constant(load.delimiter.as_str().into()),
        ];
        let known = if load.has_headers {
            Type::of(Kinds::MAP)
        } else {
            Type::of(Kinds::LIST)
        };
        let columns = [self.declare(&load.variable, known)?, self.column(), self.column()];
        self.column_facts.lines.insert(columns[0]);
        self.csv_columns = Some([columns[1], columns[2]]);
        self.call_beyond_graph.get_or_insert("LOAD CSV");
        let outputs = columns.into_iter().enumerate().collect();
        operators.extend(self.invocation(Origin::Builtin(builtin), arguments, outputs, load.variable.at)?);
        Ok(())
    }

    fn procedure(&self, name: &Name) -> Result<Signature> {
        let given = self.procedures.get(&name.text).map(|given| Signature {
            name: given.name.clone(),
            inputs: given.inputs.clone(),
            required: given.inputs.len(),
            outputs: given.outputs.clone(),
            origin: Origin::Given(given),
        });
        let builtin = |builtin: &'static Builtin| Signature {
            name: builtin.name.to_owned(),
            inputs: builtin
                .inputs
                .iter()
                .map(|input| (input.name.clone(), input.kinds))
                .collect(),
            required: builtin.required_inputs(),
            outputs: builtin.output_names_in(self.language).map(str::to_owned).collect(),
            origin: Origin::Builtin(builtin),
        };
        let found = given.or_else(|| Builtin::procedure(&name.text).map(builtin));
        found.ok_or_else(|| not_found(Kind::Procedure, &name.text, name.at.0))
    }

    fn called(&mut self, call: &'a Call, procedure: Signature) -> Result<Called> {
        let updates = self.updates;
        let arguments = self.inputs(call, &procedure)?;
        let (mut outputs, mut names) = (Vec::new(), Vec::new());
        match &call.yields {
            Yields::Absent | Yields::All => {
                outputs.extend((0..procedure.outputs.len()).map(|position| (position, self.column())));
                names.clone_from(&procedure.outputs);
            }
            Yields::Named(named) => {
                for (output, alias) in named {
                    let message = || format!("the procedure has no output {}", quoted(&output.text));
                    let position = procedure.outputs.iter().position(|name| *name == output.text);
                    let position =
                        position.ok_or_else(|| Error::syntax(output.at.0, "UndefinedVariable", message()))?;
                    let name = alias.as_ref().unwrap_or(output);
                    outputs.push((position, self.declare(name, Type::ANY)?));
                    names.push(name.text.clone());
                }
            }
        }
        let yielded = names
            .into_iter()
            .zip(outputs.iter().map(|(_, column)| *column))
            .collect();
        let mut operators = self.invocation(procedure.origin, arguments, outputs, call.procedure.at)?;
        if let Some(filter) = &call.filter {
            operators.push(Operator::Filter(self.predicate(filter)?));
        }
        if call.is_optional {
            operators = self.applied(vec![operators], true, updates, true);
        }
        Ok((operators, yielded))
    }

    /// `outputs` are the positions of those that are used, and their columns.
    pub(super) fn invocation(
        &mut self,
        origin: Origin,
        mut arguments: Vec<Expr>,
        outputs: Vec<(usize, Column)>,
        at: Place,
    ) -> Result<Vec<Operator>> {
        let call = |procedure, arguments, outputs| {
            vec![Operator::Expand(Source::Call {
                procedure,
                arguments,
                outputs,
            })]
        };
        let builtin = match origin {
            Origin::Given(given) => return Ok(call(Callee::Given(given), arguments, outputs)),
            Origin::Builtin(builtin) => builtin,
        };
        self.add_defaults(builtin, &mut arguments)?;
        for (position, column) in &outputs {
            self.column_facts.narrow(*column, builtin.outputs[*position].kinds);
        }
        let updates = self.updates;
        let earlier_call = self.call_beyond_graph;
        let operators = match builtin.body {
            Some(text) => self.inline(builtin, super::bodies::query(text), arguments, &outputs, at)?,
            None => {
                self.is_check |= builtin.name == "kotoba.checkIndexes" || builtin.name == "kotoba.checkConstraints";
                self.calls_batches |= matches!(builtin.name, "apoc.periodic.commit" | "apoc.periodic.iterate");
                self.calls_batches |= builtin.is_job() && builtin.mode == Mode::Write;
                self.reads |= matches!(builtin.mode, Mode::Read | Mode::Write);
                self.updates += usize::from(matches!(builtin.mode, Mode::Write | Mode::Schema));
                let depth = self.nesting.map_or(0, |nesting| nesting.depth);
                call(Callee::Native { builtin, depth }, arguments, outputs)
            }
        };
        // A user knows the procedure that the statement names, and not those that its body calls.
        if earlier_call.is_none()
            && (self.call_beyond_graph.is_some() || builtin.reaches_beyond_graph(self.inlined_bodies > 0))
        {
            self.call_beyond_graph = Some(builtin.name);
        }
        Ok(if self.updates > updates {
            vec![update::subquery(operators, !builtin.outputs.is_empty(), false)]
        } else {
            operators
        })
    }

    pub(super) fn add_defaults(&mut self, builtin: &'static Builtin, arguments: &mut Vec<Expr>) -> Result<()> {
        let missing = builtin.inputs[arguments.len()..].iter();
        for default in missing
            .filter_map(|input| input.default.as_deref())
            .map(super::bodies::expression)
        {
            arguments.push(self.in_body(Scope::default(), default.at, |this| this.value(default))?);
        }
        Ok(())
    }

    /// Binds a part of a built-in function or procedure, which sees only these variables.
    pub(super) fn in_body<T>(
        &mut self,
        scope: Scope<'a>,
        at: Place,
        bind: impl FnOnce(&mut Self) -> Result<T>,
    ) -> Result<T> {
        self.inlined_bodies += 1;
        let bound = self.in_inner_scope(at, |this| {
            this.scope = scope;
            bind(this)
        });
        self.inlined_bodies -= 1;
        bound.map_err(|error| error.moved_to(at.0))
    }

    /// A procedure that is written in Cypher becomes a subquery.
    fn inline(
        &mut self,
        builtin: &'static Builtin,
        query: &'static Query,
        arguments: Vec<Expr>,
        outputs: &[(usize, Column)],
        at: Place,
    ) -> Result<Vec<Operator>> {
        self.spend(1_000, at)?;
        let (mut variables, mut values) = (BTreeMap::new(), Vec::new());
        for (input, argument) in builtin.inputs.iter().zip(arguments) {
            let (column, known) = (self.column(), Type::of(input.kinds));
            self.column_facts.of_bodies.insert(column);
            self.column_facts.arguments.insert(column);
            variables.insert(input.name.as_str(), Variable { column, known });
            values.push((column, argument));
        }
        let (mut body, returned) = self.in_body(Scope::of(variables), at, |this| {
            this.scope.keep_all();
            this.query(query, Purpose::Call)
        })?;
        assert!(
            builtin.output_names().eq(returned.iter().map(|(name, _)| *name)),
            "{}",
            builtin.name
        );
        let copies = outputs
            .iter()
            .map(|(position, column)| (*column, Expr::Column(returned[*position].1.column)));
        body.push(Operator::Project(copies.collect()));
        let apply = Operator::Expand(Source::Apply {
            branches: vec![body],
            is_optional: false,
        });
        // The arguments are computed outside of the subquery, because an aggregation keeps only the columns of its caller.
        Ok(vec![Operator::Project(values), apply])
    }

    fn inputs(&mut self, call: &'a Call, procedure: &Signature) -> Result<Vec<Expr>> {
        let Some(arguments) = &call.arguments else {
            return Ok(procedure.inputs[..procedure.required]
                .iter()
                .map(|(name, _)| self.parameter(name))
                .collect());
        };
        let widened = |kinds: Kinds| {
            if kinds.meets(Kinds::FLOAT) {
                kinds | Kinds::INTEGER
            } else {
                kinds
            }
        };
        let takes: Vec<Kinds> = procedure.inputs.iter().map(|(_, kinds)| widened(*kinds)).collect();
        self.arguments(
            &procedure.name,
            &takes,
            procedure.required,
            arguments,
            call.procedure.at,
        )
    }
}

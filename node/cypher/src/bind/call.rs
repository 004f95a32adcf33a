//! Calls of procedures.

use std::collections::BTreeMap;
use std::sync::{Arc, LazyLock};

use super::scope::{Scope, Type, Variable};
use super::{Binder, Purpose, optionally, update};
use crate::builtin::{BUILTINS, Body, Builtin, Native};
use crate::datum::{Datum, Kinds};
use crate::error::{Error, ErrorKind, Result, quoted};
use crate::plan::{Callee, Column, Expr, Operator, Source};
use crate::procedure::Procedure;
use crate::syntax::parse;
use crate::syntax::tree::{Call, Name, Place, Query, Statement, Yields};

/// The operators of a call, and the names and columns of what it yields.
type Called = (Vec<Operator>, Vec<(String, Column)>);

/// Of the built-in procedures that are written in Cypher, by their names.
static BODIES: LazyLock<BTreeMap<&str, Query>> = LazyLock::new(|| {
    let parsed = |builtin: &Builtin| match builtin.body {
        Body::Cypher(text) => match parse(text) {
            Ok(Statement::Query(_, query)) => Some((builtin.name, query)),
            other => panic!("{} is no query: {:?}", builtin.name, other.err()),
        },
        Body::Native(_) => None,
    };
    BUILTINS.iter().filter_map(parsed).collect()
});

/// A procedure as its caller sees it.
struct Signature {
    name: String,
    inputs: Vec<(String, Kinds)>,
    required: usize,
    outputs: Vec<String>,
    origin: Origin,
}

enum Origin {
    Given(Arc<Procedure>),
    Builtin(&'static Builtin),
}

impl<'a> Binder<'a> {
    /// A statement that is one call returns what that yields.
    pub(super) fn standalone_call(&mut self, call: &'a Call) -> Result<Called> {
        let procedure = self.procedure(&call.procedure)?;
        self.called(call, procedure)
    }

    /// Whether a query may end with it.
    pub(super) fn call(&mut self, call: &'a Call, operators: &mut Vec<Operator>) -> Result<bool> {
        let (procedure, at) = (self.procedure(&call.procedure)?, call.procedure.at.0);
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
        operators.extend(self.called(call, procedure)?.0);
        Ok(is_void)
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
                .map(|(name, kinds)| ((*name).to_owned(), *kinds))
                .collect(),
            required: builtin.required,
            outputs: builtin.outputs().map(str::to_owned).collect(),
            origin: Origin::Builtin(builtin),
        };
        let message = || format!("ProcedureNotFound: there is no procedure {}", quoted(&name.text));
        let found = given.or_else(|| Builtin::named(&name.text).map(builtin));
        found.ok_or_else(|| ErrorKind::ProcedureNotFound.error(message()).at(name.at.0))
    }

    fn called(&mut self, call: &'a Call, procedure: Signature) -> Result<Called> {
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
        Ok((optionally(operators, call.is_optional), yielded))
    }

    /// `outputs` are the positions of those that are used, and their columns.
    fn invocation(
        &mut self,
        origin: Origin,
        arguments: Vec<Expr>,
        outputs: Vec<(usize, Column)>,
        at: Place,
    ) -> Result<Vec<Operator>> {
        let procedure = match origin {
            Origin::Given(given) => Callee::Given(given),
            Origin::Builtin(Builtin {
                name,
                body: Body::Native(native),
                ..
            }) => Callee::Native(name, *native),
            Origin::Builtin(builtin) => return self.inline(builtin, arguments, &outputs, at),
        };
        self.is_check |= matches!(procedure, Callee::Native(_, Native::CheckIndexes));
        let writes = matches!(
            procedure,
            Callee::Native(_, Native::CreateEdge | Native::Lock | Native::Atomic(_))
        );
        self.updates += usize::from(writes);
        let operators = vec![Operator::Expand(Source::Call {
            procedure,
            arguments,
            outputs,
        })];
        Ok(if writes {
            vec![update::subquery(operators, true)]
        } else {
            operators
        })
    }

    /// A procedure that is written in Cypher becomes a subquery.
    fn inline(
        &mut self,
        builtin: &'static Builtin,
        arguments: Vec<Expr>,
        outputs: &[(usize, Column)],
        at: Place,
    ) -> Result<Vec<Operator>> {
        self.spend(1_000, at)?;
        let (updates, mut variables, mut values) = (self.updates, BTreeMap::new(), Vec::new());
        let arguments = arguments
            .into_iter()
            .chain(std::iter::repeat_with(|| Expr::Constant(Datum::Null)));
        for ((name, kinds), argument) in builtin.inputs.iter().zip(arguments) {
            let (column, known) = (self.column(), Type::of(*kinds));
            variables.insert(*name, Variable { column, known });
            values.push((column, argument));
        }
        let (mut body, returned) = self.in_inner_scope(at, |this| {
            this.scope = Scope::of(variables);
            this.scope.keep_all();
            this.query(&BODIES[builtin.name], Purpose::Call)
        })?;
        debug_assert!(
            builtin.outputs().eq(returned.iter().map(|(name, _)| *name)),
            "{}",
            builtin.name
        );
        let copies = outputs
            .iter()
            .map(|(position, column)| (*column, Expr::Column(returned[*position].1.column)));
        body.insert(0, Operator::Project(values));
        body.push(Operator::Project(copies.collect()));
        Ok(self.applied(vec![body], false, updates, !returned.is_empty()))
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

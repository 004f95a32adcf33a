//! Calls of procedures.

use std::sync::Arc;

use super::scope::Type;
use super::{Binder, optionally};
use crate::datum::Kinds;
use crate::error::{Error, ErrorKind, Result, quoted};
use crate::plan::{Column, Expr, Operator, Source};
use crate::procedure::Procedure;
use crate::syntax::tree::{Call, Name, Yields};

/// The operators of a call, and the names and columns of what it yields.
type Called = (Vec<Operator>, Vec<(String, Column)>);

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
                "inside a query a call has brackets",
            ));
        }
        if !is_void && !matches!(call.yields, Yields::Named(_)) {
            return Err(Error::syntax(
                at,
                "UndefinedVariable",
                "inside a query a call names its outputs with YIELD",
            ));
        }
        operators.extend(self.called(call, procedure)?.0);
        Ok(is_void)
    }

    fn procedure(&self, name: &Name) -> Result<Arc<Procedure>> {
        let message = || format!("ProcedureNotFound: there is no procedure {}", quoted(&name.text));
        let found = self.procedures.get(&name.text);
        found.ok_or_else(|| ErrorKind::ProcedureNotFound.error(message()).at(name.at.0))
    }

    fn called(&mut self, call: &'a Call, procedure: Arc<Procedure>) -> Result<Called> {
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
        let mut operators = vec![Operator::Expand(Source::Call {
            procedure,
            arguments,
            outputs,
        })];
        if let Some(filter) = &call.filter {
            operators.push(Operator::Filter(self.predicate(filter)?));
        }
        Ok((optionally(operators, call.is_optional), yielded))
    }

    fn inputs(&mut self, call: &'a Call, procedure: &Procedure) -> Result<Vec<Expr>> {
        let Some(arguments) = &call.arguments else {
            return Ok(procedure.inputs.iter().map(|(name, _)| self.parameter(name)).collect());
        };
        let widened = |kinds: Kinds| {
            if kinds.meets(Kinds::FLOAT) {
                kinds | Kinds::INTEGER
            } else {
                kinds
            }
        };
        let takes: Vec<Kinds> = procedure.inputs.iter().map(|(_, kinds)| widened(*kinds)).collect();
        self.arguments(&procedure.name, &takes, takes.len(), arguments, call.procedure.at)
    }
}

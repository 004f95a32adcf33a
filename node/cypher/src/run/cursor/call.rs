//! The rows of a procedure.

use kotoba_graph::id::ALL_SLOTS;
use kotoba_graph::query::{Filter, Test};
use kotoba_graph::value::Value;

use super::{Opened, given, lookup, scan};
use crate::datum::{Datum, Kinds};
use crate::error::{ErrorKind, Result, quoted};
use crate::plan::{Callee, Column};
use crate::procedure::Procedure;
use crate::run::Row;
use crate::run::context::Context;
use crate::run::evaluate::entries;
use crate::run::native::native_procedure;
use crate::run::procedure::{Invocation, Running};

/// `kotoba.candidates` reads so many nodes at a time.
const PAGE_NODES: usize = 256;

pub fn open<'a>(
    context: &'a Context,
    procedure: &Callee,
    arguments: Vec<Datum>,
    outputs: &'a [(usize, Column)],
    row: Row,
) -> Result<Opened<'a>> {
    let results = match procedure {
        Callee::Given(given) => results_of(given, &arguments)?,
        Callee::Native { builtin, depth } => {
            let native = native_procedure(builtin.name).expect("the binder inlines all other procedures");
            return Ok(Box::new(Running::new(
                context,
                (builtin, native),
                *depth,
                arguments,
                outputs,
            )?));
        }
    };
    Ok(given(results.into_iter().map(move |result| {
        let mut row = row.clone();
        for (position, column) in outputs {
            row.set(*column, result.get(*position).cloned().unwrap_or_default());
        }
        row
    })))
}

/// One without outputs leaves its caller's row as it is.
fn results_of(procedure: &Procedure, arguments: &[Datum]) -> Result<Vec<Vec<Datum>>> {
    let input = |(argument, (name, kinds)): (&Datum, &(String, Kinds))| {
        let value = match argument {
            Datum::Integer(integer) if *kinds == Kinds::FLOAT => Some(Value::Float(*integer as f64)),
            other => other.to_value().filter(|_| other.kind().meets(*kinds)),
        };
        value.ok_or_else(|| argument.mismatch(&format!("{name} of {}()", procedure.name), *kinds))
    };
    let results = (procedure.body)(
        &arguments
            .iter()
            .zip(&procedure.inputs)
            .map(input)
            .collect::<Result<Vec<_>>>()?,
    );
    Ok(match procedure.outputs.is_empty() {
        true => vec![Vec::new()],
        false => results
            .into_iter()
            .map(|result| result.into_iter().map(Datum::from).collect())
            .collect(),
    })
}

/// The arguments are a label, properties and a limit.
pub async fn candidates(call: &Invocation<'_>) -> Result<()> {
    let (context, arguments, column) = (call.context, &call.arguments, 0);
    let mut filters = Vec::new();
    for (key, value) in entries(context, &arguments[1]).await?.iter() {
        if value.is_null() {
            return Err(ErrorKind::Semantic.error(format!(
                "no node can be found or merged by property {}, which is null",
                quoted(key)
            )));
        }
        filters.push(Filter::new(key, Test::Equal(value.to_value().unwrap_or(Value::Null))));
    }
    let mut nodes = match arguments[0].as_str() {
        Some(label) => {
            lookup::open(
                context,
                column,
                false,
                label,
                context.schema.lookup(false, label, &filters),
            )
            .await?
        }
        None => Box::new(scan::Scan::new(context, column, None, ALL_SLOTS)),
    };
    let mut left = arguments[2]
        .as_integer()
        .and_then(|limit| limit.try_into().ok())
        .unwrap_or(usize::MAX);
    while left > 0 && !nodes.is_done() {
        let page = nodes.page(left.min(PAGE_NODES)).await?.take_front(left).take(column);
        left -= page.len();
        for node in page {
            call.give([node]).await?;
        }
    }
    Ok(())
}

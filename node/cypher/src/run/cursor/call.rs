//! The rows of a procedure.

use kotoba_graph::id::ALL_SLOTS;
use kotoba_graph::query::{Filter, Test};
use kotoba_graph::value::Value;

use super::{Cursor, Opened, given, lookup, scan};
use crate::builtin::Native;
use crate::datum::{Datum, Kinds};
use crate::error::{ErrorKind, Result, quoted};
use crate::plan::{Callee, Column};
use crate::procedure::Procedure;
use crate::run::batch::Batch;
use crate::run::context::Context;
use crate::run::evaluate::entries;
use crate::run::join::Boxed;
use crate::run::{Row, native};

pub async fn open<'a>(
    context: &'a Context,
    procedure: &Callee,
    mut arguments: Vec<Datum>,
    outputs: &'a [(usize, Column)],
    row: Row,
) -> Result<Opened<'a>> {
    let results = match procedure {
        Callee::Given(given) => results_of(given, &arguments)?,
        Callee::Native(name, native) => {
            native::check(name, &mut arguments)?;
            if *native == Native::Candidates {
                return candidates(context, &arguments, outputs[0].1).await;
            }
            native::results(context, *native, &arguments).await?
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
async fn candidates<'a>(context: &'a Context, arguments: &[Datum], column: Column) -> Result<Opened<'a>> {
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
    let nodes = match arguments[0].as_str() {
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
    let left = arguments[2]
        .as_integer()
        .and_then(|limit| limit.try_into().ok())
        .unwrap_or(usize::MAX);
    Ok(Box::new(Limited { rows: nodes, left }))
}

struct Limited<'a> {
    rows: Opened<'a>,
    left: usize,
}

impl Cursor for Limited<'_> {
    fn page(&mut self, size: usize) -> Boxed<'_, Result<Batch>> {
        Box::pin(async move {
            let rows = self.rows.page(size).await?.take_front(self.left);
            self.left -= rows.len();
            Ok(rows)
        })
    }

    fn is_done(&self) -> bool {
        self.left == 0 || self.rows.is_done()
    }
}

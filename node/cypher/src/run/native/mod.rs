//! The bodies of the built-in procedures that Cypher cannot express.

mod atomic;
mod check;
mod rules;
pub mod transactions;
mod validate;
mod virtual_entities;

use std::collections::BTreeSet;

use kotoba_graph::count::Counted;

use super::context::{Context, lock};
use super::counts::counts;
use super::join::until;
use super::update;
use crate::builtin::{BUILTINS, Builtin, Native, STATUS_OUTPUTS};
use crate::datum::{Datum, Kinds};
use crate::error::Result;
use crate::function;

type Rows = Vec<Vec<Datum>>;

/// Adds nulls for the arguments that are missing.
pub fn check(name: &str, arguments: &mut Vec<Datum>) -> Result<()> {
    let inputs = Builtin::named(name).map_or(&[][..], |builtin| builtin.inputs);
    arguments.resize(inputs.len(), Datum::Null);
    match arguments
        .iter()
        .zip(inputs)
        .find(|(argument, (_, kinds))| !argument.kind().meets(*kinds))
    {
        Some((argument, (input, kinds))) => Err(argument.mismatch(&format!("{input} of {name}()"), *kinds)),
        None => Ok(()),
    }
}

pub async fn results(context: &Context, native: Native, arguments: &[Datum]) -> Result<Rows> {
    Ok(match (native, arguments) {
        (Native::Counts(counted), _) => counts_by_name(context, counted).await?,
        (Native::Atomic(operation), _) => vec![Box::pin(atomic::change(context, operation, arguments)).await?],
        (Native::Lock, lists) => {
            atomic::lock_all(context, lists).await?;
            vec![Vec::new()]
        }
        (Native::Transactions, _) => transactions::show(context, &arguments[0]).await?,
        (Native::Terminate, _) => transactions::terminate(context, &arguments[0]).await?,
        (Native::Status, _) => vec![status(context).await],
        (Native::Indexes, _) => rules::indexes(&context.schema),
        (Native::Constraints, _) => rules::constraints(&context.schema),
        (Native::CheckIndexes, _) => check::all(context).await?,
        (Native::CurrentUser, _) => vec![match &context.user {
            Some(user) => vec![user.name.as_str().into(), vec![Datum::from(user.role.as_str())].into()],
            None => vec![Datum::Null, Vec::<Datum>::new().into()],
        }],
        (Native::Procedures, _) => BUILTINS
            .iter()
            .map(|builtin| vec![builtin.name.into(), signature(builtin).into()])
            .collect(),
        (Native::Functions, _) => function::names().map(|name| vec![name.into()]).collect(),
        (Native::CreateEdge, [source, edge_type, properties, target]) => {
            let name = edge_type
                .as_str()
                .ok_or_else(|| edge_type.mismatch("a relationship's type", Kinds::STRING))?;
            let properties = update::properties_of(context, properties).await?;
            vec![vec![
                update::create_edge(context, name, [source, target], properties).await?,
            ]]
        }
        (Native::Validate, [Datum::Boolean(true), message, parameters]) => {
            context.work_on(message.size() + parameters.size()).await;
            let format = message.as_str().unwrap_or_default();
            return Err(validate::failure(format, parameters.as_elements()));
        }
        (Native::VirtualNode, [labels, properties]) => {
            vec![vec![virtual_entities::node(context, labels, properties).await?]]
        }
        (Native::VirtualEdge, [source, edge_type, properties, target]) => {
            vec![vec![
                virtual_entities::edge(context, edge_type, [source, target], properties).await?,
            ]]
        }
        (Native::Validate, _) => vec![Vec::new()],
        (Native::Candidates | Native::CreateEdge | Native::VirtualEdge | Native::VirtualNode, _) => {
            unreachable!("candidates are a cursor, and arguments are complete")
        }
    })
}

async fn counts_by_name(context: &Context, counted: Counted) -> Result<Rows> {
    let row = |(name, count): (String, u64)| vec![name.into(), Datum::Integer(count.cast_signed())];
    Ok(counts(context, counted, &BTreeSet::new())
        .await?
        .0
        .into_iter()
        .map(row)
        .collect())
}

/// A statement asks once, however often it calls.
async fn status(context: &Context) -> Vec<Datum> {
    *lock(&context.wants_status) = context.status.get().is_none();
    let status = until(|| context.status.get()).await;
    let output = |name| status.get(name).cloned().map(Datum::from).unwrap_or_default();
    STATUS_OUTPUTS.split(' ').map(output).collect()
}

fn signature(builtin: &Builtin) -> String {
    let inputs = Vec::from_iter(builtin.inputs.iter().map(|(name, _)| *name)).join(", ");
    format!(
        "{}({inputs}) :: ({})",
        builtin.name,
        Vec::from_iter(builtin.outputs()).join(", ")
    )
}

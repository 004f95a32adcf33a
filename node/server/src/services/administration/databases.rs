//! `CREATE DATABASE`, `DROP DATABASE` and `SHOW DATABASES`.

use kotoba_cypher::DatabaseCommand;
use kotoba_gateway::Existing;
use kotoba_gateway::cypher::{Failure, code};
use kotoba_graph::limits::shortened;
use kotoba_graph::value::{Properties, Value};
use kotoba_state::meta::{Actions, DEFAULT_DATABASE, Database, SYSTEM_DATABASE};

use super::{database_name, endpoint_of, failure, forbidden, gateway_of};
use crate::access::Caller;
use crate::access::table::DATABASE_COMMAND;

/// Tools ask for this list often, so it is that of this member's catalogue.
pub fn list(caller: &Caller) -> Result<Vec<Vec<Value>>, Failure> {
    let catalogue = endpoint_of(caller).member().map_err(failure)?.catalogue.get();
    let status = |row: &Database| match row.restore {
        Some(_) => "store copying",
        None if row.is_online() => "online",
        None => "starting",
    };
    let others = catalogue
        .databases
        .existing()
        .map(|(_, row)| (row.name.as_str(), status(row)));
    let mut listed = Vec::from_iter(others.chain([(DEFAULT_DATABASE, "online")]));
    listed.retain(|(name, _)| caller.actions_in(name).contains(Actions::ACCESS));
    listed.push((SYSTEM_DATABASE, "online"));
    listed.sort_unstable();
    let home = caller.chosen_database(None);
    Ok(listed
        .into_iter()
        .map(|(name, status)| vec![name.into(), status.into(), (name == home).into()])
        .collect())
}

pub async fn run(caller: &Caller, command: &DatabaseCommand, parameters: &Properties) -> Result<bool, Failure> {
    caller.require(DATABASE_COMMAND).map_err(forbidden)?;
    let (DatabaseCommand::Create { name, .. } | DatabaseCommand::Drop { name, .. }) = command;
    let (name, gateway) = (database_name(name, parameters)?, gateway_of(caller)?);
    let (caller, command) = (caller.clone(), command.clone());
    // A client that hangs up must not keep its change out of the audit log.
    let logged = tokio::spawn(async move {
        let (outcome, what) = match command {
            DatabaseCommand::Create { replaces: true, .. } => (
                gateway.create_database(&name, Existing::Replace).await,
                "created or replaced",
            ),
            DatabaseCommand::Create { if_not_exists, .. } => {
                let existing = if if_not_exists {
                    Existing::Keep
                } else {
                    Existing::Refuse
                };
                (gateway.create_database(&name, existing).await, "created")
            }
            DatabaseCommand::Drop { if_exists, .. } => (gateway.drop_database(&name, if_exists).await, "dropped"),
        };
        let detail = format!("database {} is {what}", shortened(&name));
        match &outcome {
            Ok(false) => {}
            Ok(true) => caller.audit_change(DATABASE_COMMAND.path, &detail),
            Err(failure) => caller.audit_change(
                DATABASE_COMMAND.path,
                &format!("failed ({}): {detail}", failure.message),
            ),
        }
        outcome
    });
    logged.await.map_err(|panic| Failure::new(code::BROKEN, panic))?
}

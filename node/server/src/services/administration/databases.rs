//! `CREATE DATABASE`, `ALTER DATABASE`, `DROP DATABASE` and `SHOW DATABASES`.

use std::sync::Arc;

use kotoba_cypher::DatabaseCommand;
use kotoba_gateway::cypher::{Failure, code};
use kotoba_gateway::{DatabaseCopy, Existing, Gateway, NewDatabase};
use kotoba_graph::change::Moment;
use kotoba_graph::limits::shortened;
use kotoba_graph::placement::Placement;
use kotoba_graph::schema::DatabaseOptions;
use kotoba_graph::value::{Properties, Value};
use kotoba_state::meta::{Actions, DEFAULT_DATABASE, Database, SYSTEM_DATABASE, StoredSchema};

use super::{database_name, endpoint_of, failure, forbidden, gateway_of, invalid};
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
        .map(|(_, row)| (row.name.as_str(), status(row), &row.schema));
    let mut listed = Vec::from_iter(others.chain([(DEFAULT_DATABASE, "online", &catalogue.schema)]));
    listed.retain(|(name, ..)| caller.actions_in(name).contains(Actions::ACCESS));
    let no_schema = StoredSchema::default();
    listed.push((SYSTEM_DATABASE, "online", &no_schema));
    listed.sort_unstable_by_key(|(name, ..)| *name);
    let home = caller.chosen_database(None);
    let row = |(name, status, schema): (&str, &str, &StoredSchema)| {
        let options = Gateway::options_in(schema);
        let access = if options.is_read_only {
            "read-only"
        } else {
            "read-write"
        };
        vec![
            name.into(),
            status.into(),
            (name == home).into(),
            access.into(),
            Value::Map(options.to_map()),
        ]
    };
    Ok(listed.into_iter().map(row).collect())
}

pub async fn run(
    caller: &Caller,
    command: &DatabaseCommand,
    parameters: &Properties,
    options: &Properties,
) -> Result<bool, Failure> {
    caller.require(DATABASE_COMMAND).map_err(forbidden)?;
    let (DatabaseCommand::Create { name, .. }
    | DatabaseCommand::Alter { name, .. }
    | DatabaseCommand::Drop { name, .. }) = command;
    let (name, gateway) = (database_name(name, parameters)?, gateway_of(caller)?);
    let mut options = options.clone();
    let source = match command {
        DatabaseCommand::Create {
            copy_of: Some(source), ..
        } => Some((database_name(source, parameters)?, take_moment(&mut options)?)),
        DatabaseCommand::Create { .. } | DatabaseCommand::Alter { .. } | DatabaseCommand::Drop { .. } => None,
    };
    let placement = take_placement(&mut options, command)?;
    // This refuses a wrong option before anything is changed.
    let mut initial = DatabaseOptions::default();
    set_options(&mut initial, &options).map_err(invalid)?;
    let caller = caller.clone().about(&name);
    let command = command.clone();
    let default = gateway.clone();
    // A client that hangs up must not keep its change out of the audit log.
    let logged = tokio::spawn(async move {
        let mut awaited_copy = None;
        let (outcome, what) = match command {
            DatabaseCommand::Create {
                replaces,
                if_not_exists,
                waits,
                ..
            } => {
                let (existing, what) = match (replaces, if_not_exists) {
                    (true, _) => (Existing::Replace, "created or replaced"),
                    (false, true) => (Existing::Keep, "created"),
                    (false, false) => (Existing::Refuse, "created"),
                };
                if let Some((source, as_of)) = source.clone() {
                    let copy = DatabaseCopy {
                        name: name.clone(),
                        source,
                        as_of,
                        placement,
                        existing,
                        note: String::new(),
                    };
                    let change = |own: &mut _| set_options(own, &options).expect("the options were checked above");
                    let begun = gateway.begin_copy(copy, change).await;
                    awaited_copy = begun.clone().ok().flatten().filter(|_| waits);
                    (begun.map(|number| number.is_some()), what)
                } else {
                    let new = NewDatabase {
                        placement,
                        limits: initial.limits,
                        are_jobs_off: initial.are_jobs_off,
                        note: String::new(),
                    };
                    (gateway.create_database(&name, existing, new).await, what)
                }
            }
            DatabaseCommand::Alter {
                if_exists,
                is_read_only,
                ..
            } => {
                let what = match is_read_only {
                    Some(true) => "altered to read-only",
                    Some(false) => "altered to read-write",
                    None => "altered",
                };
                (alter(&gateway, &name, if_exists, is_read_only, &options).await, what)
            }
            DatabaseCommand::Drop { if_exists, .. } => (gateway.drop_database(&name, if_exists).await, "dropped"),
        };
        let mut detail = format!("database {} is {what}", shortened(&name));
        if let Some((source, as_of)) = &source {
            detail += &format!(" as a copy of {}", shortened(source));
            detail.extend(as_of.map(|moment| format!(" as of {moment}")));
        }
        detail.extend(placement.map(|placement| format!(", placement is {placement}")));
        for (option, value) in &options {
            detail += &match value {
                Value::Integer(number) => format!(", {option} is {number}"),
                Value::String(text) => format!(", {option} is {text}"),
                _ => format!(", {option} is removed"),
            };
        }
        match &outcome {
            Ok(false) => {}
            Ok(true) => caller.audit_change(DATABASE_COMMAND.path, &detail),
            Err(failure) => caller.audit_change(
                DATABASE_COMMAND.path,
                &format!("failed ({}): {detail}", failure.message),
            ),
        }
        outcome.map(|has_changed| (has_changed, awaited_copy))
    });
    let (has_changed, awaited_copy) = logged.await.map_err(|panic| Failure::new(code::BROKEN, panic))??;
    if let Some(number) = awaited_copy {
        default.await_copy(number).await?;
    }
    Ok(has_changed)
}

fn take_option(options: &mut Properties, wanted: &str) -> Option<Value> {
    let name = options.keys().find(|name| name.eq_ignore_ascii_case(wanted))?.clone();
    options.remove(&name)
}

/// Removes the option `placement`, which only a creation has.
fn take_placement(options: &mut Properties, command: &DatabaseCommand) -> Result<Option<Placement>, Failure> {
    let refused = |rule: &str| invalid(format!("the option placement {rule}"));
    match take_option(options, "placement") {
        Some(_) if !matches!(command, DatabaseCommand::Create { .. }) => Err(refused(
            "cannot be changed: make a copy with CREATE DATABASE … AS COPY OF … OPTIONS {placement: …}",
        )),
        None | Some(Value::Null) => Ok(None),
        Some(Value::String(text)) => text.parse().map(Some).map_err(refused),
        Some(_) => Err(refused("must be a string")),
    }
}

/// Removes the option `asOf`, which only a copy has.
fn take_moment(options: &mut Properties) -> Result<Option<Moment>, Failure> {
    let moment = take_option(options, "asOf")
        .filter(|value| *value != Value::Null)
        .map(|value| Moment::of_value(&value));
    moment
        .transpose()
        .map_err(|reason| invalid(format!("the option asOf is invalid: {reason}")))
}

async fn alter(
    default: &Arc<Gateway>,
    name: &str,
    if_exists: bool,
    is_read_only: Option<bool>,
    changes: &Properties,
) -> Result<bool, Failure> {
    if name == SYSTEM_DATABASE {
        return Err(invalid(
            "the database system has no graph, and cannot be altered".to_owned(),
        ));
    }
    let gateway = match default.open_database(name).await {
        Err(failure) if if_exists && failure.code == code::DATABASE_NOT_FOUND => return Ok(false),
        opened => opened?,
    };
    let change = |options: &mut DatabaseOptions| {
        options.is_read_only = is_read_only.unwrap_or(options.is_read_only);
        set_options(options, changes).expect("the caller has checked the options");
    };
    gateway.change_options(change).await
}

fn set_options(options: &mut DatabaseOptions, changes: &Properties) -> Result<(), String> {
    changes.iter().try_for_each(|(name, value)| options.set(name, value))
}

//! `CREATE DATABASE`, `ALTER DATABASE`, `DROP DATABASE` and `SHOW DATABASES`.

use std::sync::Arc;

use kotoba_cypher::DatabaseCommand;
use kotoba_gateway::cypher::{Failure, code};
use kotoba_gateway::{DatabaseCopy, DatabaseDraft, Existing, Gateway, NewDatabase};
use kotoba_graph::change::Moment;
use kotoba_graph::limits::shortened;
use kotoba_graph::placement::Placement;
use kotoba_graph::schema::DatabaseOptions;
use kotoba_graph::value::{Properties, Value};
use kotoba_state::meta::{Actions, Catalogue, DEFAULT_DATABASE, Database, SYSTEM_DATABASE, StoredSchema};

use super::{database_name, endpoint_of, failure, gateway_of, invalid};
use crate::access::Caller;
use crate::access::table::DATABASE_COMMAND;

/// Tools ask for this list often, so without a draft it is that of this member's catalogue.
pub fn list(caller: &Caller, draft: Option<&Catalogue>) -> Result<Vec<Vec<Value>>, Failure> {
    let local = endpoint_of(caller).member().map_err(failure)?.catalogue.get();
    let catalogue = draft.unwrap_or(&local);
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

/// A command about a database, with its arguments resolved and its options checked.
pub struct DatabaseChange {
    command: DatabaseCommand,
    name: String,
    /// A copy has the name of its source, and the moment that it shows.
    source: Option<(String, Option<Moment>)>,
    placement: Option<Placement>,
    options: Properties,
}

impl DatabaseChange {
    pub fn new(command: &DatabaseCommand, parameters: &Properties, options: &Properties) -> Result<Self, Failure> {
        let (DatabaseCommand::Create { name, .. }
        | DatabaseCommand::Alter { name, .. }
        | DatabaseCommand::Drop { name, .. }) = command;
        let name = database_name(name, parameters)?;
        let mut options = options.clone();
        let source = match command {
            DatabaseCommand::Create {
                copy_of: Some(source), ..
            } => Some((database_name(source, parameters)?, take_moment(&mut options)?)),
            DatabaseCommand::Create { .. } | DatabaseCommand::Alter { .. } | DatabaseCommand::Drop { .. } => None,
        };
        let placement = take_placement(&mut options, command)?;
        set_options(&mut DatabaseOptions::default(), &options).map_err(invalid)?;
        Ok(DatabaseChange {
            command: command.clone(),
            name,
            source,
            placement,
            options,
        })
    }

    /// Makes the change in a copy of the catalogue. Returns whether it has changed anything.
    pub async fn apply_to(&self, caller: &Caller, catalogue: &mut Catalogue) -> Result<bool, Failure> {
        let gateway = gateway_of(caller)?;
        let mut draft = DatabaseDraft {
            gateway: &gateway,
            catalogue,
        };
        let change = |options: &mut DatabaseOptions| self.change_options(options);
        let outcome = match self.command {
            DatabaseCommand::Create { .. } => {
                draft
                    .create(&self.name, self.existing(), self.source.as_ref(), change)
                    .await
            }
            DatabaseCommand::Alter { .. } if self.name == SYSTEM_DATABASE => Err(invalid(
                "the database system has no graph, and cannot be altered".to_owned(),
            )),
            DatabaseCommand::Alter { if_exists, .. } => draft.alter(&self.name, if_exists, change),
            DatabaseCommand::Drop { if_exists, .. } => draft.drop(&self.name, if_exists).await,
        };
        outcome.inspect_err(|failure| self.audit(caller, Some(failure)))
    }

    /// Lets the change take effect. Returns whether it has changed anything.
    pub async fn run(self: Box<Self>, caller: &Caller) -> Result<bool, Failure> {
        let gateway = gateway_of(caller)?;
        let default = gateway.clone();
        let caller = caller.clone();
        // A client that hangs up must not keep its change out of the audit log.
        let logged = tokio::spawn(async move {
            let outcome = self.store(&default).await;
            if !matches!(outcome, Ok((false, _))) {
                self.audit(&caller, outcome.as_ref().err());
            }
            outcome
        });
        let (has_changed, awaited_copy) = logged.await.map_err(|panic| Failure::new(code::BROKEN, panic))??;
        if let Some(number) = awaited_copy {
            gateway.await_copy(number).await?;
        }
        Ok(has_changed)
    }

    /// Returns whether anything has changed, and the number of a copy that the command waits for.
    async fn store(&self, default: &Arc<Gateway>) -> Result<(bool, Option<u32>), Failure> {
        let change = |options: &mut DatabaseOptions| self.change_options(options);
        let has_changed = match (&self.command, &self.source) {
            (DatabaseCommand::Create { waits, .. }, Some((source, as_of))) => {
                let copy = DatabaseCopy {
                    name: self.name.clone(),
                    source: source.clone(),
                    as_of: *as_of,
                    placement: self.placement,
                    existing: self.existing(),
                    note: String::new(),
                };
                let number = default.begin_copy(copy, change).await?;
                return Ok((number.is_some(), number.filter(|_| *waits)));
            }
            (DatabaseCommand::Create { .. }, None) => {
                let mut initial = DatabaseOptions::default();
                change(&mut initial);
                let new = NewDatabase {
                    placement: self.placement,
                    limits: initial.limits,
                    are_jobs_off: initial.are_jobs_off,
                    note: String::new(),
                };
                default.create_database(&self.name, self.existing(), new).await?
            }
            (DatabaseCommand::Alter { if_exists, .. }, _) => match default.open_database(&self.name).await {
                Err(failure) if *if_exists && failure.code == code::DATABASE_NOT_FOUND => false,
                opened => opened?.change_options(change).await?,
            },
            (DatabaseCommand::Drop { if_exists, .. }, _) => default.drop_database(&self.name, *if_exists).await?,
        };
        Ok((has_changed, None))
    }

    /// Returns what a creation does if the name is taken.
    fn existing(&self) -> Existing {
        match self.command {
            DatabaseCommand::Create { replaces: true, .. } => Existing::Replace,
            DatabaseCommand::Create {
                if_not_exists: true, ..
            } => Existing::Keep,
            DatabaseCommand::Create { .. } | DatabaseCommand::Alter { .. } | DatabaseCommand::Drop { .. } => {
                Existing::Refuse
            }
        }
    }

    fn change_options(&self, options: &mut DatabaseOptions) {
        if let DatabaseCommand::Alter { is_read_only, .. } = self.command {
            options.is_read_only = is_read_only.unwrap_or(options.is_read_only);
        }
        set_options(options, &self.options).expect("the constructor has checked the options");
    }

    fn audit(&self, caller: &Caller, failure: Option<&Failure>) {
        let what = match self.command {
            DatabaseCommand::Create { replaces: true, .. } => "created or replaced",
            DatabaseCommand::Create { .. } => "created",
            DatabaseCommand::Alter { is_read_only, .. } => match is_read_only {
                Some(true) => "altered to read-only",
                Some(false) => "altered to read-write",
                None => "altered",
            },
            DatabaseCommand::Drop { .. } => "dropped",
        };
        let mut detail = format!("database {} is {what}", shortened(&self.name));
        if let Some((source, as_of)) = &self.source {
            detail += &format!(" as a copy of {}", shortened(source));
            detail.extend(as_of.map(|moment| format!(" as of {moment}")));
        }
        detail.extend(self.placement.map(|placement| format!(", placement is {placement}")));
        for (option, value) in &self.options {
            detail += &match value {
                Value::Integer(number) => format!(", {option} is {number}"),
                Value::String(text) => format!(", {option} is {text}"),
                _ => format!(", {option} is removed"),
            };
        }
        if let Some(failure) = failure {
            detail = format!("failed ({}): {detail}", failure.message);
        }
        caller
            .clone()
            .about(&self.name)
            .audit_change(DATABASE_COMMAND.path, &detail);
    }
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

fn set_options(options: &mut DatabaseOptions, changes: &Properties) -> Result<(), String> {
    changes.iter().try_for_each(|(name, value)| options.set(name, value))
}

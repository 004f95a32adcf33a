//! The databases of a cluster: finding their gateways, and creating and dropping them. docs/design/databases.md has the design.

mod copier;
mod copy;
mod draft;
mod lifecycle;
mod options;
mod relocation;
mod restore;

use std::collections::BTreeMap;
use std::ops::Range;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use kotoba_cluster::catalogue::sequences::SequenceError;
use kotoba_cypher::ErrorKind;
use kotoba_graph::key::DatabaseId;
use kotoba_graph::limits::shortened;
use kotoba_graph::placement::{DatabaseSlots, Placement};
use kotoba_graph::schema::{DatabaseLimits, DatabaseOptions, Schema};
use kotoba_state::meta::{
    Answer, Catalogue, Command, DEFAULT_DATABASE, Database, DatabaseCommand, LEVEL_OF_DATABASES, LEVEL_OF_TENANTS,
    MAX_DATABASES, SYSTEM_DATABASE, StoredSchema, check_database_name,
};
use kotoba_transaction::ReadError;
use tokio::time::Instant;

pub use self::copy::DatabaseCopy;
pub use self::draft::DatabaseDraft;
use self::options::slots_of_databases;
pub(crate) use self::options::{DatabaseUsage, TransactionPlace};
pub use self::restore::DatabaseRestore;
use crate::Gateway;
use crate::failure::{Failure, code};

/// What a creation does if the name is taken.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Existing {
    Refuse,
    Keep,
    Replace,
}

/// What a new and empty database begins with.
#[derive(Clone, Debug, Default)]
pub struct NewDatabase {
    /// Without a placement, the database gets the one that the settings name.
    pub placement: Option<Placement>,
    pub limits: DatabaseLimits,
    pub are_jobs_off: bool,
    pub note: String,
}

impl Gateway {
    pub fn database_name(&self) -> &str {
        &self.name
    }

    pub fn database(&self) -> DatabaseId {
        self.coordinator.database()
    }

    /// Returns the gateway of the database that has this normal name. The caller checks the client's rights.
    pub async fn open_database(self: &Arc<Self>, name: &str) -> Result<Arc<Gateway>, Failure> {
        if name == DEFAULT_DATABASE {
            return Ok(self.clone());
        }
        let find = || {
            let catalogue = self.schemas.catalogue();
            let (number, _) = catalogue.databases.named(name).filter(|(_, row)| row.is_online())?;
            self.other_database(number).ok()
        };
        if let Some(gateway) = find() {
            return Ok(gateway);
        }
        if check_database_name(name).is_ok() && self.schemas.level() >= LEVEL_OF_DATABASES {
            Box::pin(self.refresh_catalogue()).await?;
        }
        find().ok_or_else(|| why_not_open(&self.schemas.catalogue(), name))
    }

    /// Returns the database that has taken the name of a dropped one. A member learns of a drop late if its catalogue lags.
    pub async fn replacement_of(self: &Arc<Self>, dropped: &Gateway) -> Option<Arc<Gateway>> {
        self.refresh_catalogue().await.ok()?;
        let opened = self.open_database(&dropped.name).await.ok();
        opened.filter(|gateway| gateway.database() != dropped.database())
    }

    /// Returns the gateway of a database other than the default one, even if it is hidden.
    pub(crate) fn other_database(&self, number: u32) -> Result<Arc<Gateway>, ReadError> {
        let catalogue = self.schemas.catalogue();
        let row = catalogue.databases.get(number).ok_or(ReadError::Dropped)?;
        Ok(self.gateway_of(DatabaseId(number), &row.name, &row.schema))
    }

    /// Returns a gateway without a graph. It runs the administration commands of users who may not read the chosen database.
    pub(crate) fn empty_database(&self) -> Arc<Gateway> {
        self.gateway_of(DatabaseId::EMPTY, SYSTEM_DATABASE, &StoredSchema::default())
    }

    fn gateway_of(&self, database: DatabaseId, name: &str, schema: &StoredSchema) -> Arc<Gateway> {
        let open = || {
            // The row of a database has its slots from the beginning.
            let slots = Gateway::options_in(schema).slots;
            let coordinator = self.coordinator.in_database(database).with_slots(slots);
            Arc::new(Gateway {
                name: name.into(),
                schemas: self.schemas.of_database(&coordinator),
                coordinator: Arc::new(coordinator),
                key_queue: Default::default(),
                statements: self.statements.for_another_database(),
                names: Default::default(),
                neighbourhoods: Mutex::default(),
                usage: DatabaseUsage::default(),
                automation: self.automation.for_another_database(),
                observed: None,
                others: Mutex::default(),
                closed: self.closed.clone(),
                sequences: self.sequences.clone(),
                replay_turn: self.replay_turn.clone(),
                rules_turn: self.rules_turn.clone(),
                request_timeout: self.request_timeout,
                query_limits: self.query_limits.clone(),
                admission: self.admission.clone(),
                contention: self.contention.clone(),
                activities: self.activities.clone(),
                projections: self.projections.clone(),
                sources: self.sources.clone(),
                status: self.status.clone(),
            })
        };
        self.others().entry(database.0).or_insert_with(open).clone()
    }

    pub(crate) fn others(&self) -> MutexGuard<'_, BTreeMap<u32, Arc<Gateway>>> {
        self.others.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Frees the plans and statistics of the databases that were dropped.
    fn close_dropped_databases(&self) {
        let mut others = self.others();
        let catalogue = self.schemas.catalogue();
        others.retain(|number, gateway| {
            let stays = *number == DatabaseId::EMPTY.0 || catalogue.databases.get(*number).is_some();
            if !stays {
                gateway.clear_plans();
            }
            stays
        });
    }

    /// A new entity must not get the id of one that was restored into its database.
    pub(crate) async fn take_sequences(&self, count: u64) -> Result<Range<u64>, SequenceError> {
        let least = match self.database() {
            DatabaseId::DEFAULT => 0,
            DatabaseId(number) => self
                .schemas
                .catalogue()
                .databases
                .get(number)
                .map_or(0, |row| row.first_sequence),
        };
        self.sequences.take_from(least, count).await
    }

    /// Brings this member's catalogue up to date, by a command that changes nothing.
    pub(crate) async fn refresh_catalogue(&self) -> Result<Arc<Catalogue>, Failure> {
        let command = Command::NoteLeaders { leaders: Vec::new() };
        let committed = self
            .schemas
            .meta()
            .propose_and_follow(&command, self.request_timeout)
            .await;
        match committed
            .map_err(|error| Failure::new(code::UNAVAILABLE, error))?
            .is_visible
        {
            true => Ok(self.schemas.catalogue()),
            false => Err(Failure::new(
                code::UNAVAILABLE,
                "this member's copy of the catalogue lags",
            )),
        }
    }

    /// Returns when every member can use the database. The result is false if it existed and was kept.
    pub async fn create_database(&self, name: &str, existing: Existing, new: NewDatabase) -> Result<bool, Failure> {
        let placement = match new.placement {
            Some(placement) => placement,
            None if self.schemas.level() >= LEVEL_OF_TENANTS => self.query_limits.default_placement,
            None => Placement::Spread,
        };
        let has_options = placement != Placement::Spread || new.limits != DatabaseLimits::default() || new.are_jobs_off;
        if has_options {
            self.check_level_of_options()?;
        }
        let row = |catalogue: &Catalogue| {
            let mut row = Database {
                note: new.note.clone(),
                ..Database::default()
            };
            if has_options {
                let mut schema = Schema::default();
                schema.set_options(DatabaseOptions {
                    is_read_only: false,
                    limits: new.limits,
                    are_jobs_off: new.are_jobs_off,
                    slots: DatabaseSlots::choose(placement, slots_of_databases(catalogue)),
                });
                row.schema = first_revision(&schema);
            }
            row
        };
        if existing == Existing::Replace {
            self.drop_database(name, true).await?;
        }
        let (number, is_new) = self.add_database(name, row).await?;
        if number != DatabaseId::DEFAULT.0 {
            self.wait_until_recorded(number).await?;
        }
        if !is_new && existing == Existing::Refuse {
            return Err(exists(name));
        }
        Ok(is_new)
    }

    /// Returns the number of the database with this name, and whether it was added.
    ///
    /// `row` makes its row, apart from the name. No other database is added between the catalogue that it gets and this one.
    async fn add_database(&self, name: &str, row: impl Fn(&Catalogue) -> Database) -> Result<(u32, bool), Failure> {
        let deadline = Instant::now() + self.request_timeout;
        check_database_name(name).map_err(|reason| Failure::new(ErrorKind::Argument.code(), reason))?;
        self.check_level_of_databases()?;
        loop {
            self.wait_until_free(name).await?;
            let catalogue = self.refresh_catalogue().await?;
            let taken = catalogue.databases.named(name).map(|(number, _)| number);
            if let Some(number) = taken.or((name == DEFAULT_DATABASE).then_some(0)) {
                return Ok((number, false));
            }
            self.check_writable()?;
            check_room_for_database(&catalogue)?;
            let number = catalogue.databases.counters.last_number + 1;
            let database = Database {
                name: name.to_owned(),
                ..row(&catalogue)
            };
            match self
                .change_databases(DatabaseCommand::Create { number, database })
                .await?
            {
                Ok(()) => return Ok((number, true)),
                Err(reason) if Instant::now() >= deadline => return Err(Failure::new(code::OUTDATED, reason)),
                Err(_) => {}
            }
        }
    }

    /// Returns when no member serves the database any more. The result is false if it did not exist.
    pub async fn drop_database(&self, name: &str, if_exists: bool) -> Result<bool, Failure> {
        check_droppable(name)?;
        self.check_level_of_databases()?;
        let catalogue = self.refresh_catalogue().await?;
        let number = catalogue.databases.named(name).map(|(number, _)| number);
        match number {
            Some(number) => self.drop_numbered_database(number).await?,
            None if if_exists => {}
            None => return Err(not_found(name)),
        }
        self.wait_until_free(name).await?;
        Ok(number.is_some())
    }

    /// Names the database by its number, so that a later database with the same name is safe.
    pub async fn drop_numbered_database(&self, number: u32) -> Result<(), Failure> {
        self.check_level_of_databases()?;
        self.check_writable()?;
        self.try_tombstones().await?;
        let command = if self.schemas.level() >= LEVEL_OF_TENANTS {
            DatabaseCommand::DropKeepingDenials { number }
        } else {
            DatabaseCommand::Drop { number }
        };
        let dropped = self.change_databases(command).await?;
        dropped.map_err(|reason| Failure::new(code::ACCESS_MODE, reason))
    }

    pub async fn note_database(&self, number: u32, note: String) -> Result<(), Failure> {
        self.check_level_of_databases()?;
        let noted = self.change_databases(DatabaseCommand::SetNote { number, note }).await?;
        noted.map_err(|reason| Failure::new(code::OUTDATED, reason))
    }

    async fn wait_until_recorded(&self, number: u32) -> Result<(), Failure> {
        let is_recorded = |catalogue: &Catalogue| {
            let row = catalogue.databases.get(number);
            row.is_none_or(|row| row.phase == kotoba_state::meta::DatabasePhase::Ready)
        };
        self.wait_for_catalogue("the database is created, but cannot be used yet", is_recorded)
            .await
    }

    async fn wait_until_free(&self, name: &str) -> Result<(), Failure> {
        let state = "the database is dropped, but not every partition knows that yet";
        self.wait_for_catalogue(state, |catalogue| !catalogue.databases.is_dropping(name))
            .await
    }

    /// The inner error is the reason of a refusal. The local catalogue then shows the command.
    pub(crate) async fn change_databases(&self, command: DatabaseCommand) -> Result<Result<(), String>, Failure> {
        let (meta, command) = (self.schemas.meta(), Command::Database(command));
        let committed = meta.propose_and_follow(&command, self.request_timeout).await;
        match committed.map_err(|error| Failure::new(code::UNAVAILABLE, error))? {
            committed if !committed.is_visible => Err(Failure::new(
                code::UNAVAILABLE,
                "this member's copy of the catalogue lags",
            )),
            committed => Ok(match committed.answer {
                Answer::Refused(reason) => Err(reason),
                _ => Ok(()),
            }),
        }
    }

    pub fn check_level_of_databases(&self) -> Result<(), Failure> {
        if self.schemas.level() >= LEVEL_OF_DATABASES {
            return Ok(());
        }
        let message =
            "databases and roles cannot be managed until the upgrade is finished: see `kotoba upgrade status`";
        Err(Failure::new(code::UNSUPPORTED_COMMAND, message))
    }
}

fn first_revision(schema: &Schema) -> StoredSchema {
    StoredSchema {
        revision: 1,
        bytes: schema.encode(),
    }
}

fn check_room_for_database(catalogue: &Catalogue) -> Result<(), Failure> {
    if catalogue.databases.existing().count() >= MAX_DATABASES {
        let message = format!("a cluster has at most {MAX_DATABASES} databases beside {DEFAULT_DATABASE}: drop some");
        return Err(Failure::new(code::TOO_MANY_DATABASES, message));
    }
    Ok(())
}

fn check_droppable(name: &str) -> Result<(), Failure> {
    if [DEFAULT_DATABASE, SYSTEM_DATABASE].contains(&name) {
        let message =
            format!("the database {name} cannot be dropped or replaced: delete its nodes, or use another database");
        return Err(Failure::new(code::UNSUPPORTED_COMMAND, message));
    }
    Ok(())
}

/// Returns the failure for a database that is not online.
fn why_not_open(catalogue: &Catalogue, name: &str) -> Failure {
    match catalogue.databases.named(name) {
        Some((_, row)) if row.restore.is_some() => Failure::new(
            code::UNAVAILABLE,
            format!("the database {name} is being restored or copied"),
        ),
        Some(_) => Failure::new(code::UNAVAILABLE, format!("the database {name} is being created")),
        None => not_found(name),
    }
}

fn not_found(name: &str) -> Failure {
    let message = format!(
        "there is no database {:?}: SHOW DATABASES lists the databases",
        shortened(name)
    );
    Failure::new(code::DATABASE_NOT_FOUND, message)
}

fn exists(name: &str) -> Failure {
    Failure::new(code::DATABASE_EXISTS, format!("the database {name} already exists"))
}

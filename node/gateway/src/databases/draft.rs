//! Tries the creation, change or drop of a database on a copy of the catalogue. Nothing is stored.

use kotoba_cypher::ErrorKind;
use kotoba_graph::change::Moment;
use kotoba_graph::key::DatabaseId;
use kotoba_graph::schema::{DatabaseOptions, Schema};
use kotoba_state::meta::{
    Catalogue, Command, DEFAULT_DATABASE, Database, DatabaseCommand, DatabasePhase, StoredSchema, check_database_name,
};

use super::{Existing, check_droppable, check_room_for_database, exists, first_revision, not_found, why_not_open};
use crate::Gateway;
use crate::failure::{Failure, code};

/// Each method refuses what the real command would refuse now, and returns whether that command would change anything.
pub struct DatabaseDraft<'a> {
    /// The gateway of the default database.
    pub gateway: &'a Gateway,
    pub catalogue: &'a mut Catalogue,
}

impl DatabaseDraft<'_> {
    /// Creates an empty database, or a copy of a source as of a moment. `change` sets its options.
    pub async fn create(
        &mut self,
        name: &str,
        existing: Existing,
        source: Option<&(String, Option<Moment>)>,
        change: impl FnOnce(&mut DatabaseOptions),
    ) -> Result<bool, Failure> {
        let mut options = DatabaseOptions::default();
        if let Some((source, as_of)) = source {
            self.gateway.check_names_of_copy(name, source)?;
            if existing == Existing::Keep && self.catalogue.databases.named(name).is_some() {
                return Ok(false);
            }
            options = Gateway::options_in(self.schema_of(source)?);
            options.is_read_only = false;
            self.gateway.snapshot_to_copy(*as_of).await?;
        }
        if existing == Existing::Replace {
            self.drop(name, true).await?;
        }
        check_database_name(name).map_err(|reason| Failure::new(ErrorKind::Argument.code(), reason))?;
        self.gateway.check_level_of_databases()?;
        if name == DEFAULT_DATABASE || self.catalogue.databases.named(name).is_some() {
            return match existing {
                Existing::Keep => Ok(false),
                Existing::Refuse | Existing::Replace => Err(exists(name)),
            };
        }
        self.gateway.check_writable()?;
        check_room_for_database(self.catalogue)?;
        // The real command waits until a dropped database has given up the name.
        let rows = &mut self.catalogue.databases.rows;
        rows.retain(|_, row| row.name != name);
        change(&mut options);
        let database = Database {
            name: name.to_owned(),
            phase: DatabasePhase::Ready,
            schema: schema_with(options),
            ..Database::default()
        };
        let number = self.catalogue.databases.counters.last_number + 1;
        self.apply(DatabaseCommand::Create { number, database })?;
        Ok(true)
    }

    pub fn alter(
        &mut self,
        name: &str,
        if_exists: bool,
        change: impl FnOnce(&mut DatabaseOptions),
    ) -> Result<bool, Failure> {
        let gateway = self.gateway;
        let schema = match self.schema_of(name) {
            Err(failure) if if_exists && failure.code == code::DATABASE_NOT_FOUND => return Ok(false),
            found => found?,
        };
        gateway.check_level_of_options()?;
        gateway.check_writable()?;
        let before = Gateway::options_in(schema);
        let mut options = before;
        change(&mut options);
        *schema = schema_with(options);
        Ok(options != before)
    }

    pub async fn drop(&mut self, name: &str, if_exists: bool) -> Result<bool, Failure> {
        check_droppable(name)?;
        self.gateway.check_level_of_databases()?;
        let Some((number, _)) = self.catalogue.databases.named(name) else {
            return if if_exists { Ok(false) } else { Err(not_found(name)) };
        };
        self.gateway.check_writable()?;
        self.gateway.try_tombstones().await?;
        self.apply(DatabaseCommand::DropKeepingDenials { number })?;
        Ok(true)
    }

    /// Returns the schema of a database that clients can use.
    fn schema_of(&mut self, name: &str) -> Result<&mut StoredSchema, Failure> {
        let number = match self.catalogue.databases.named(name) {
            Some((number, row)) if row.is_online() => number,
            None if name == DEFAULT_DATABASE => DatabaseId::DEFAULT.0,
            Some(_) | None => return Err(why_not_open(self.catalogue, name)),
        };
        Ok(match self.catalogue.databases.rows.get_mut(&number) {
            Some(row) => &mut row.schema,
            None => &mut self.catalogue.schema,
        })
    }

    fn apply(&mut self, command: DatabaseCommand) -> Result<(), Failure> {
        let applied = self.catalogue.apply(&Command::Database(command));
        applied
            .map(drop)
            .map_err(|reason| Failure::new(code::ACCESS_MODE, reason))
    }
}

/// Only the options of a schema are read from a draft of the catalogue.
fn schema_with(options: DatabaseOptions) -> StoredSchema {
    let mut schema = Schema::default();
    schema.set_options(options);
    first_revision(&schema)
}

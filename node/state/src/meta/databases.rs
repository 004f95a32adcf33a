//! The databases beside the default one. They exist from format level 3.
//!
//! A command only changes the phase of a database. The meta leader then does the work of that phase in the partitions.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use super::access::check_note;
use super::apply::Refusal;
use super::catalogue::Catalogue;
use super::cluster_schema::ClusterSchema;
use super::command::Answer;
use super::level::StoredSchema;
use super::replay::ReplayState;
use super::roles::Roles;
use crate::ids::Timestamp;

/// It has the number 0, and no row.
pub const DEFAULT_DATABASE: &str = "neo4j";
/// Tools send their administration commands to this name.
pub const SYSTEM_DATABASE: &str = "system";
/// The catalogue is read whole, so it has to stay small. The default database is not counted.
pub const MAX_DATABASES: usize = 1_000;
const ALIAS_OF_DEFAULT: &str = "kotoba";
const NAME_BYTES: std::ops::RangeInclusive<usize> = 3..=63;

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Databases {
    pub rows: BTreeMap<u32, Database>,
    pub counters: DatabaseCounters,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct DatabaseCounters {
    /// No number is used twice.
    pub last_number: u32,
    /// Counts the changes of all rows.
    pub revision: u64,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Database {
    pub name: String,
    pub phase: DatabasePhase,
    pub schema: StoredSchema,
    /// Names what is being restored into the database. Until that is done, the database is hidden from clients.
    pub restore: Option<String>,
    /// Restored entities have smaller sequences, so no new entity may have one.
    pub first_sequence: u64,
    /// In a read-only cluster, this is the version of the schema from which on clients may not write.
    pub read_only_since: Option<u64>,
    /// A note of the program that manages the database. Backups and followers do not copy it.
    pub note: String,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum DatabasePhase {
    /// The history of the schema does not show the database as it is. Followers and backups would miss its writes.
    #[default]
    Recording,
    Ready,
    /// The tombstones are being written. The name stays taken, because a lagging member may still serve it.
    Dropping,
    /// The keys are being deleted.
    Deleting,
    /// The disks have no room for a deletion. Each partition raises its floors to this timestamp, and purges the keys. This
    /// phase exists from format level 4.
    Purging(Timestamp),
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum DatabaseCommand {
    /// This is refused unless the number is the next one.
    Create {
        number: u32,
        database: Database,
    },
    /// The history of the schema shows the database as hidden or as visible.
    NoteRecorded {
        number: u32,
        is_hidden: bool,
    },
    /// Ends the restore of a database.
    Reveal {
        number: u32,
    },
    Drop {
        number: u32,
    },
    NoteTombstones {
        number: u32,
    },
    /// All keys of the database are deleted.
    Forget {
        number: u32,
    },
    /// Does the same as the commands `SetSchema` and `RefuseWrites` do for the default database.
    SetSchema {
        number: u32,
        schema: StoredSchema,
        read_only_since: Option<u64>,
    },
    /// Makes the databases of a follower those of its source, without their rules. This is refused at another revision.
    Adopt {
        revision: u64,
        source: ClusterSchema,
    },
    /// Gives every schema a new revision, which stops the changes that are under way. This is refused at another revision.
    Confirm {
        revision: u64,
    },
    SetNote {
        number: u32,
        note: String,
    },
    /// Replaces the deletion by a purge. The floor was issued after the tombstones. From format level 4 on.
    Purge {
        number: u32,
        floor: Timestamp,
    },
    /// Does the same as `Drop`, but keeps the denials that name the database. From format level 4 on.
    DropKeepingDenials {
        number: u32,
    },
    /// Does the same as `Adopt`, but keeps the denials that name dropped databases. From format level 4 on.
    AdoptKeepingDenials {
        revision: u64,
        source: ClusterSchema,
    },
}

/// Returns the name under which the catalogue knows a database.
pub fn normal_database_name(name: &str) -> String {
    match name.eq_ignore_ascii_case(ALIAS_OF_DEFAULT) {
        true => DEFAULT_DATABASE.to_owned(),
        false => name.to_ascii_lowercase(),
    }
}

/// These are Neo4j's rules. A name also stands in URLs and in headers.
pub fn check_database_name(name: &str) -> Result<(), String> {
    let is_inner = |c: char| c.is_ascii_lowercase() || c.is_ascii_digit() || ".-".contains(c);
    let is_outer = |c: char| c.is_ascii_alphanumeric();
    if !(NAME_BYTES.contains(&name.len())
        && name.chars().all(is_inner)
        && name.starts_with(is_outer)
        && name.ends_with(is_outer))
    {
        return Err(
            "the name of a database has 3 to 63 ASCII letters, digits, dots and dashes, and begins and ends with a \
            letter or digit"
                .to_owned(),
        );
    }
    match name.starts_with(SYSTEM_DATABASE) {
        true => Err("names that begin with `system` are reserved: choose another name".to_owned()),
        false => Ok(()),
    }
}

impl Database {
    pub fn is_dropped(&self) -> bool {
        self.phase == DatabasePhase::Dropping || self.has_tombstones()
    }

    fn has_tombstones(&self) -> bool {
        matches!(self.phase, DatabasePhase::Deleting | DatabasePhase::Purging(_))
    }

    /// Returns whether clients may use it.
    pub fn is_online(&self) -> bool {
        self.phase == DatabasePhase::Ready && self.restore.is_none()
    }
}

impl Databases {
    /// Returns the databases that are not dropped.
    pub fn existing(&self) -> impl Iterator<Item = (u32, &Database)> {
        let rows = self.rows.iter().filter(|(_, row)| !row.is_dropped());
        rows.map(|(number, row)| (*number, row))
    }

    /// Returns a database unless it is dropped.
    pub fn get(&self, number: u32) -> Option<&Database> {
        self.rows.get(&number).filter(|row| !row.is_dropped())
    }

    /// Returns the database that has a name, unless it is dropped.
    pub fn named(&self, name: &str) -> Option<(u32, &Database)> {
        self.existing().find(|(_, row)| row.name == name)
    }

    /// Returns whether the name is taken by a database that is being dropped.
    pub fn is_dropping(&self, name: &str) -> bool {
        self.rows
            .values()
            .any(|row| row.phase == DatabasePhase::Dropping && row.name == name)
    }

    /// Returns whether the history of the schema shows every database as it is.
    pub fn are_recorded(&self) -> bool {
        self.rows
            .values()
            .all(|row| row.phase == DatabasePhase::Ready || row.has_tombstones())
    }

    /// Returns whether [`DatabaseCommand::Adopt`] would change nothing.
    pub fn are_those_of(&self, source: &ClusterSchema) -> bool {
        let own = self.existing().map(|(number, row)| (number, row.restore.is_some()));
        own.eq(source
            .databases
            .iter()
            .map(|(number, listed)| (*number, listed.is_hidden)))
    }

    /// Adds the databases of another cluster under their numbers. Their rules must be unbuilt.
    pub(super) fn add_all(&mut self, source: &ClusterSchema) {
        for (number, listed) in &source.databases {
            let bytes = listed.rules.clone();
            let row = Database {
                name: listed.name.clone(),
                schema: StoredSchema {
                    revision: u64::from(!bytes.is_empty()),
                    bytes,
                },
                restore: listed.is_hidden.then(String::new),
                ..Database::default()
            };
            self.rows.entry(*number).or_insert(row);
        }
        for number in &source.dropped {
            self.rows.entry(*number).or_default().phase = DatabasePhase::Dropping;
        }
        self.counters.last_number = self.counters.last_number.max(source.last_number);
    }

    fn reveal(&mut self, number: u32) {
        if let Some(row) = self
            .rows
            .get_mut(&number)
            .filter(|row| !row.is_dropped() && row.restore.is_some())
        {
            (row.restore, row.phase) = (None, DatabasePhase::Recording);
        }
    }

    /// A step that comes late changes nothing.
    fn advance(&mut self, number: u32, from: DatabasePhase, to: DatabasePhase) {
        if let Some(row) = self.rows.get_mut(&number).filter(|row| row.phase == from) {
            row.phase = to;
        }
    }

    fn check_revision(&self, revision: u64) -> Result<(), Refusal> {
        match self.counters.revision == revision {
            true => Ok(()),
            false => Err(CHANGED.to_owned()),
        }
    }
}

/// Removes privileges that name a dropped database.
type ForgetPrivileges = fn(&mut Roles, &str);

const CHANGED: &str = "the databases were changed meanwhile";

impl Catalogue {
    /// Returns the schema of a database, unless it is dropped.
    pub fn schema_of(&self, number: u32) -> Option<&StoredSchema> {
        match number {
            0 => Some(&self.schema),
            _ => self.databases.get(number).map(|row| &row.schema),
        }
    }

    pub(super) fn change_databases(&mut self, command: &DatabaseCommand) -> Result<Answer, Refusal> {
        self.refuse_while_loading()?;
        let databases = &mut self.databases;
        match command {
            DatabaseCommand::Create { number, database } => self.create_database(*number, database)?,
            DatabaseCommand::NoteRecorded { number, is_hidden } => {
                if databases
                    .get(*number)
                    .is_some_and(|row| row.restore.is_some() == *is_hidden)
                {
                    databases.advance(*number, DatabasePhase::Recording, DatabasePhase::Ready);
                }
            }
            DatabaseCommand::Reveal { number } => {
                self.write_refusal().map_or(Ok(()), Err)?;
                self.databases.reveal(*number);
            }
            DatabaseCommand::Drop { number } => {
                self.write_refusal().map_or(Ok(()), Err)?;
                self.drop_database(*number, Roles::forget_database);
            }
            DatabaseCommand::DropKeepingDenials { number } => {
                self.write_refusal().map_or(Ok(()), Err)?;
                self.drop_database(*number, Roles::forget_grants);
            }
            DatabaseCommand::NoteTombstones { number } => {
                databases.advance(*number, DatabasePhase::Dropping, DatabasePhase::Deleting);
            }
            DatabaseCommand::Purge { number, floor } => {
                databases.advance(*number, DatabasePhase::Deleting, DatabasePhase::Purging(*floor));
            }
            DatabaseCommand::Forget { number } => {
                databases.rows.retain(|own, row| own != number || !row.has_tombstones());
            }
            DatabaseCommand::SetSchema {
                number,
                schema,
                read_only_since,
            } => {
                let row = databases
                    .rows
                    .get_mut(number)
                    .filter(|row| !row.is_dropped())
                    .ok_or(CHANGED)?;
                if row.schema.revision + 1 != schema.revision && row.schema != *schema {
                    return Err(CHANGED.to_owned());
                }
                row.schema.clone_from(schema);
                row.read_only_since = read_only_since.or(row.read_only_since);
            }
            DatabaseCommand::Adopt { revision, source } => {
                self.adopt_databases(*revision, source, Roles::forget_database)?;
            }
            DatabaseCommand::AdoptKeepingDenials { revision, source } => {
                self.adopt_databases(*revision, source, Roles::forget_grants)?;
            }
            DatabaseCommand::Confirm { revision } => {
                databases.check_revision(*revision)?;
                databases.rows.values_mut().for_each(|row| row.schema.revision += 1);
            }
            DatabaseCommand::SetNote { number, note } => {
                check_note(note)?;
                databases.rows.get_mut(number).ok_or(CHANGED)?.note.clone_from(note);
            }
        }
        self.databases.counters.revision += 1;
        Ok(Answer::Done)
    }

    fn create_database(&mut self, number: u32, database: &Database) -> Result<(), Refusal> {
        let (databases, name) = (&self.databases, &database.name);
        if databases
            .get(number)
            .is_some_and(|row| (&row.name, &row.restore) == (name, &database.restore))
        {
            return Ok(());
        }
        self.write_refusal().map_or(Ok(()), Err)?;
        check_database_name(name)?;
        let is_taken = name == DEFAULT_DATABASE || databases.named(name).is_some() || databases.is_dropping(name);
        if is_taken || databases.counters.last_number.checked_add(1) != Some(number) || number == u32::MAX {
            return Err(CHANGED.to_owned());
        }
        if databases.existing().count() >= MAX_DATABASES {
            return Err(format!("a cluster has at most {MAX_DATABASES} databases: drop some"));
        }
        self.counters.next_sequence = self.counters.next_sequence.max(database.first_sequence);
        self.databases.counters.last_number = number;
        self.databases.rows.insert(number, database.clone());
        Ok(())
    }

    fn drop_database(&mut self, number: u32, forget: ForgetPrivileges) {
        if let Some(row) = self.databases.rows.get_mut(&number).filter(|row| !row.is_dropped()) {
            (row.phase, row.schema) = (DatabasePhase::Dropping, StoredSchema::default());
            forget(&mut self.access.roles, &row.name);
        }
    }

    fn adopt_databases(
        &mut self,
        revision: u64,
        source: &ClusterSchema,
        forget: ForgetPrivileges,
    ) -> Result<(), Refusal> {
        self.databases.check_revision(revision)?;
        if self.replay_state() != Some(ReplayState::Following) {
            return Err("this cluster does not follow another one".to_owned());
        }
        for number in Vec::from_iter(self.databases.existing().map(|(number, _)| number)) {
            match source.databases.get(&number) {
                None => self.drop_database(number, forget),
                Some(listed) if !listed.is_hidden => self.databases.reveal(number),
                Some(_) => {}
            }
        }
        self.databases.add_all(source);
        Ok(())
    }
}

//! Begins the copy of a database, and waits for it. `copier.rs` does the work, on the member that leads the meta group.
//!
//! A copy is a restore without a store: the new database stays hidden until it has all records of its source's snapshot.

use std::fmt;
use std::sync::Arc;
use std::time::Duration;

use kotoba_cypher::ErrorKind;
use kotoba_graph::change::Moment;
use kotoba_graph::placement::{DatabaseSlots, Placement};
use kotoba_graph::schema::{DatabaseOptions, Schema};
use kotoba_state::ids::Timestamp;
use kotoba_state::meta::{Catalogue, ClusterSchema, Database};
use tokio::time::Instant;

use super::options::slots_of_databases;
use super::{Existing, exists, first_revision};
use crate::Gateway;
use crate::failure::{Failure, code};

/// The copy continues after this time, but its command returns.
const LONGEST_WAIT: Duration = Duration::from_secs(3_600);

pub struct DatabaseCopy {
    /// The normal names of the new database and of its source.
    pub name: String,
    pub source: String,
    /// Without a moment, the copy shows the present.
    pub as_of: Option<Moment>,
    /// With another placement than its source, the copy gets other ids.
    pub placement: Option<Placement>,
    pub existing: Existing,
    pub note: String,
}

/// What a hidden database is a copy of. Its row has this as the text of its restore.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Origin {
    pub number: u32,
    pub snapshot: Timestamp,
}

impl Origin {
    pub fn parse(text: &str) -> Option<Self> {
        let (number, snapshot) = text.strip_prefix("database ")?.split_once(" at timestamp ")?;
        Some(Origin {
            number: number.parse().ok()?,
            snapshot: Timestamp(snapshot.parse().ok()?),
        })
    }
}

impl fmt::Display for Origin {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "database {} at timestamp {}", self.number, self.snapshot.0)
    }
}

impl Gateway {
    /// Creates the hidden database, and returns its number. The result is none if the database existed and was kept.
    ///
    /// The copy has the options that its source had, without `READ ONLY`, and with the changes that `change` makes.
    pub async fn begin_copy(
        self: &Arc<Self>,
        copy: DatabaseCopy,
        change: impl FnOnce(&mut DatabaseOptions),
    ) -> Result<Option<u32>, Failure> {
        self.check_names_of_copy(&copy.name, &copy.source)?;
        let catalogue = self.refresh_catalogue().await?;
        if copy.existing == Existing::Keep && catalogue.databases.named(&copy.name).is_some() {
            return Ok(None);
        }
        let number = self.open_database(&copy.source).await?.database().0;
        let origin = Origin {
            number,
            snapshot: self.snapshot_to_copy(copy.as_of).await?,
        };
        let mut schema = self.schema_of_origin(origin, &copy.source).await?;
        let mut options = DatabaseOptions {
            is_read_only: false,
            ..schema.options
        };
        change(&mut options);
        schema.set_options(options);
        crate::schema::check_total_size(&catalogue, None, schema.encode().len())?;
        let first_sequence = catalogue.databases.get(number).map_or(0, |row| row.first_sequence);
        let other_placement = copy.placement.filter(|wanted| *wanted != options.slots.placement());
        let row = |catalogue: &Catalogue| {
            let mut schema = schema.clone();
            if let Some(placement) = other_placement {
                let slots = DatabaseSlots::choose(placement, slots_of_databases(catalogue));
                schema.set_options(DatabaseOptions { slots, ..options });
            }
            Database {
                schema: first_revision(&schema),
                restore: Some(origin.to_string()),
                first_sequence,
                note: copy.note.clone(),
                ..Database::default()
            }
        };
        if copy.existing == Existing::Replace {
            self.drop_database(&copy.name, true).await?;
        }
        match self.add_database(&copy.name, row).await? {
            (number, true) => Ok(Some(number)),
            (_, false) if copy.existing == Existing::Keep => Ok(None),
            (_, false) => Err(exists(&copy.name)),
        }
    }

    pub(super) fn check_names_of_copy(&self, name: &str, source: &str) -> Result<(), Failure> {
        self.check_level_of_options()?;
        if name == source {
            let message = "a copy needs another name than its source";
            return Err(Failure::new(ErrorKind::Argument.code(), message));
        }
        Ok(())
    }

    pub(super) async fn snapshot_to_copy(&self, as_of: Option<Moment>) -> Result<Timestamp, Failure> {
        let Some(moment) = as_of else {
            return Ok(self.coordinator.take_snapshot().await?);
        };
        let snapshot = self.snapshot_as_of(moment).await?;
        if snapshot > self.coordinator.take_snapshot().await? {
            let message =
                format!("{moment} was never issued by this cluster: use a time, or a bookmark from this cluster");
            return Err(Failure::new(code::INVALID_BOOKMARK, message));
        }
        if snapshot < self.highest_floor().await? {
            return Err(self.snapshot_is_gone(moment).await);
        }
        Ok(snapshot)
    }

    /// Returns the rules and the options that the source had at the snapshot, for a graph without entries.
    async fn schema_of_origin(&self, origin: Origin, name: &str) -> Result<Schema, Failure> {
        let missing = || {
            let message =
                format!("the database {name} did not exist at that time, or its indexes of that time are not known");
            Failure::new(code::DATABASE_NOT_FOUND, message)
        };
        let broken = |error: &dyn fmt::Display| Failure::new(code::BROKEN, error);
        let recorded = self.rules_at(origin.snapshot).await?.ok_or_else(missing)?;
        let all = ClusterSchema::decode(&recorded).map_err(|error| broken(&error))?;
        let rules = all.rules_of(origin.number);
        let rules = rules.filter(|_| all.number_of(name) == Some(origin.number));
        let schema = Schema::decode(rules.ok_or_else(missing)?, &[]).map_err(|error| broken(&error))?;
        Ok(schema.unbuilt()?.with_substrings())
    }

    /// Returns when clients can use a copy.
    pub async fn await_copy(&self, number: u32) -> Result<(), Failure> {
        let has_ended = |catalogue: &Catalogue| catalogue.databases.get(number).is_none_or(Database::is_online);
        if !self.schemas.wait_for(Instant::now() + LONGEST_WAIT, has_ended).await {
            let message = "the database is still being copied: SHOW DATABASES lists it as online when that is done";
            return Err(Failure::new(code::TIMED_OUT, message));
        }
        if self.schemas.catalogue().databases.get(number).is_none() {
            let message = "the copy was dropped before it was complete: by an admin, because its source was dropped or is damaged, \
                or because a disk ran short and the source's snapshot could not be kept";
            return Err(Failure::new(code::DATABASE_NOT_FOUND, message));
        }
        Ok(())
    }
}

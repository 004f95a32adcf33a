//! Indexes and constraints: this member's copy of their definitions, and changing them in the catalogue.

mod builder;
mod fill;
mod history;
mod marker_copies;
mod repair;

use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use kotoba_cluster::catalogue::client::MetaClient;
use kotoba_cluster::catalogue::local::LocalCatalogue;
use kotoba_cluster::peers::clients::PeerClients;
use kotoba_graph::id::Slot;
use kotoba_graph::key::DatabaseId;
use kotoba_graph::record::Format;
use kotoba_graph::schema::{Refusal, Schema};
use kotoba_state::meta::{
    Answer, Catalogue, Command, DatabaseCommand, LEVEL_OF_LARGE_VALUES, LEVEL_OF_PACKED_LISTS, LayoutVersion,
    StoredSchema,
};
use kotoba_state::placement::Layout;
use kotoba_transaction::{Coordinator, ReadError};
use tokio::time::{Instant, timeout_at};

pub use self::fill::Fill;
pub use self::repair::Repaired;

const CHANGE_WITHIN: Duration = Duration::from_secs(10);
/// The schemas of all databases are recorded in one key, and must fit into one log entry.
const MAX_TOTAL_BYTES: usize = 2 << 20;
/// The schema of a database that has never had a rule.
static UNWRITTEN: StoredSchema = StoredSchema {
    revision: 0,
    bytes: Vec::new(),
};

/// The schema of one database.
pub struct Schemas {
    database: DatabaseId,
    catalogue: LocalCatalogue,
    meta: MetaClient,
    /// Of the founding partitions. The keys of indexes keep these slots across splits.
    first_slots: Vec<Slot>,
    decoded: Mutex<Decoded>,
}

/// One revision of the catalogue's schema.
#[derive(Clone)]
pub struct Decoded {
    pub revision: u64,
    layout_version: LayoutVersion,
    /// The catalogue has no bytes for a schema that was never changed.
    is_written: bool,
    pub newest: Arc<Schema>,
    pub for_writers: Arc<Schema>,
}

impl Schemas {
    pub fn new(catalogue: LocalCatalogue, meta: MetaClient, coordinator: &Coordinator) -> Self {
        let first_slots = first_slots_of(&coordinator.partitions().layout().original());
        let empty = Arc::new(Schema::decode(&[], &first_slots).unwrap_or_default());
        Schemas {
            database: coordinator.database(),
            catalogue,
            meta,
            first_slots,
            decoded: Mutex::new(Decoded {
                revision: 0,
                layout_version: LayoutVersion::default(),
                is_written: false,
                newest: empty.clone(),
                for_writers: empty,
            }),
        }
    }

    /// Returns the schemas of the coordinator's database.
    pub fn of_database(&self, coordinator: &Coordinator) -> Self {
        Schemas::new(self.catalogue.clone(), self.meta.clone(), coordinator)
    }

    /// Returns none if the database is dropped.
    fn stored_in<'c>(&self, catalogue: &'c Catalogue) -> Option<&'c StoredSchema> {
        match self.database {
            DatabaseId::EMPTY => Some(&UNWRITTEN),
            DatabaseId(number) => catalogue.schema_of(number),
        }
    }

    /// Returns the command that stores a schema. With a version, it also makes the database read-only from that version on.
    pub fn command(&self, schema: StoredSchema, read_only_since: Option<u64>) -> Command {
        match (self.database, read_only_since) {
            (DatabaseId::DEFAULT, None) => Command::SetSchema(schema),
            (DatabaseId::DEFAULT, Some(version)) => Command::RefuseWrites { schema, version },
            (DatabaseId(number), _) => Command::Database(DatabaseCommand::SetSchema {
                number,
                schema,
                read_only_since,
            }),
        }
    }

    /// Returns the version of the schema from which on clients may not write.
    pub fn read_only_since(&self) -> Option<u64> {
        let catalogue = self.catalogue.get();
        match self.database {
            DatabaseId::DEFAULT => catalogue.read_only_since,
            DatabaseId(number) => catalogue.databases.get(number)?.read_only_since,
        }
    }

    pub fn catalogue(&self) -> Arc<Catalogue> {
        self.catalogue.get()
    }

    pub fn peers(&self) -> &PeerClients {
        &self.meta.peers
    }

    pub fn meta(&self) -> &MetaClient {
        &self.meta
    }

    pub fn level(&self) -> u32 {
        self.catalogue.get().level
    }

    pub fn record_format(&self) -> Format {
        match self.catalogue.get() {
            catalogue if catalogue.has_blocks && catalogue.level >= LEVEL_OF_LARGE_VALUES => Format::Lean,
            catalogue if catalogue.has_blocks => Format::WithoutCid,
            catalogue if catalogue.level >= LEVEL_OF_PACKED_LISTS => Format::Packed,
            _ => Format::Plain,
        }
    }

    /// It may lag behind the leader's: fences stop a writer that it misleads, and markers a reader.
    pub fn get(&self) -> Result<Decoded, ReadError> {
        let catalogue = self.catalogue.get();
        let stored = self.stored_in(&catalogue).ok_or(ReadError::Dropped)?;
        let mut decoded = self.decoded.lock().unwrap_or_else(PoisonError::into_inner);
        if decoded.revision < stored.revision || decoded.layout_version != catalogue.layout_version() {
            let newest = Schema::decode(&stored.bytes, &self.first_slots).map_err(|error| {
                ReadError::Broken(format!("the definitions of the indexes cannot be read: {error}"))
            })?;
            let newest = newest.served_by(first_slots_of(&catalogue.layout()));
            *decoded = Decoded {
                revision: stored.revision,
                is_written: !stored.bytes.is_empty(),
                layout_version: catalogue.layout_version(),
                for_writers: Arc::new(newest.for_writers()),
                newest: Arc::new(newest),
            };
        }
        Ok(decoded.clone())
    }

    /// False where the deadline came first.
    pub async fn changed_since(&self, revision: u64, deadline: Instant) -> bool {
        self.wait_for(deadline, |catalogue| {
            self.stored_in(catalogue)
                .is_none_or(|stored| stored.revision > revision)
        })
        .await
    }

    /// Returns false if the deadline came first.
    pub async fn wait_for(&self, deadline: Instant, is_done: impl Fn(&Catalogue) -> bool) -> bool {
        let mut changes = self.catalogue.watch();
        loop {
            let catalogue = changes.borrow_and_update().clone();
            if is_done(&catalogue) {
                return true;
            }
            if !matches!(timeout_at(deadline, changes.changed()).await, Ok(Ok(()))) {
                return false;
            }
        }
    }

    /// Returns why clients may not write. A writer must ask after it has got its schema: it then either sees the refusal, or
    /// has a version of the schema that is fenced.
    pub fn write_refusal(&self) -> Option<String> {
        match self.database {
            DatabaseId::EMPTY => Some("the database `system` has no graph: choose another database".to_owned()),
            _ => self.catalogue.get().write_refusal(),
        }
    }

    /// By compare-and-set, so `change` may run more than once. What changes nothing is proposed, too: the leader then confirms that
    /// the copy here was the newest. After an error the change may still be applied.
    pub async fn change<T>(&self, change: impl FnMut(&mut Schema) -> T) -> Result<T, ReadError> {
        self.change_by(change, |stored, _| self.command(stored, None)).await
    }

    /// Stores a schema as the revision after the given one. Returns false if another change came first.
    pub async fn replace(&self, revision: u64, schema: &Schema) -> Result<bool, ReadError> {
        let deadline = Instant::now() + CHANGE_WITHIN;
        let command = self.command(
            StoredSchema {
                revision: revision + 1,
                bytes: schema.encode(),
            },
            None,
        );
        let answer = self.meta.propose(&command, CHANGE_WITHIN).await;
        let answer = answer.map_err(|error| ReadError::Unavailable(error.to_string()))?;
        self.changed_since(revision, deadline).await;
        Ok(answer == Answer::Done)
    }

    /// Does the same as [`Self::change`] with another command, which is made from the new schema and its version.
    pub async fn change_by<T>(
        &self,
        mut change: impl FnMut(&mut Schema) -> T,
        command: impl Fn(StoredSchema, u64) -> Command,
    ) -> Result<T, ReadError> {
        let deadline = Instant::now() + CHANGE_WITHIN;
        loop {
            let Decoded {
                revision,
                newest,
                is_written,
                ..
            } = self.get()?;
            let mut schema = Schema::clone(&newest);
            let (outcome, is_changed) = (change(&mut schema), schema != *newest);
            let stored = StoredSchema {
                revision: revision + u64::from(is_changed),
                bytes: if is_changed || is_written {
                    schema.encode()
                } else {
                    Vec::new()
                },
            };
            let answer = self
                .meta
                .propose(&command(stored, schema.version), deadline - Instant::now())
                .await;
            let is_applied = answer.map_err(|error| ReadError::Unavailable(error.to_string()))? == Answer::Done;
            let is_here = (is_applied && !is_changed) || self.changed_since(revision, deadline).await;
            if is_applied {
                return Ok(outcome);
            }
            if !is_here {
                return Err(ReadError::Unavailable(
                    "this member's copy of the catalogue lags".to_owned(),
                ));
            }
        }
    }
}

/// Refuses a schema of this size if it takes more than three quarters of the room that the other databases leave.
pub fn check_total_size(catalogue: &Catalogue, database: Option<DatabaseId>, bytes: usize) -> Result<(), Refusal> {
    let all = catalogue
        .databases
        .existing()
        .map(|(number, row)| (number, &row.schema))
        .chain([(0, &catalogue.schema)]);
    let others = all.filter(|(number, _)| Some(DatabaseId(*number)) != database);
    let other_bytes: usize = others.map(|(_, schema)| schema.bytes.len()).sum();
    if bytes > MAX_TOTAL_BYTES.saturating_sub(other_bytes) / 4 * 3 {
        return Err(Refusal::TooMany);
    }
    Ok(())
}

fn first_slots_of(layout: &Layout) -> Vec<Slot> {
    let first_slot = |partition| Slot::new(layout.slots_of(partition).0);
    layout.all().into_iter().filter_map(first_slot).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn one_database_gets_three_quarters_of_the_room_that_the_others_leave() {
        let mut catalogue = Catalogue::default();
        let fits = |catalogue: &Catalogue, kib: usize| check_total_size(catalogue, None, kib << 10).is_ok();
        assert!(fits(&catalogue, 1_536) && !fits(&catalogue, 1_537));
        catalogue.schema.bytes = vec![0; 1_536 << 10];
        assert!(fits(&catalogue, 384) && !fits(&catalogue, 385));
    }
}

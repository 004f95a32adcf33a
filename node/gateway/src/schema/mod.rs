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
use kotoba_graph::record::Format;
use kotoba_graph::schema::Schema;
use kotoba_state::meta::{Answer, Catalogue, Command, LEVEL_OF_PACKED_LISTS, StoredSchema};
use kotoba_state::placement::Layout;
use kotoba_transaction::{Coordinator, ReadError};
use tokio::time::{Instant, timeout_at};

pub use self::repair::Repaired;

const CHANGE_WITHIN: Duration = Duration::from_secs(10);

pub struct Schemas {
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
    partition_count: usize,
    pub newest: Arc<Schema>,
    pub for_writers: Arc<Schema>,
}

impl Schemas {
    pub fn new(catalogue: LocalCatalogue, meta: MetaClient, coordinator: &Coordinator) -> Self {
        let first_slots = first_slots_of(&coordinator.partitions().layout().original());
        let empty = Arc::new(Schema::decode(&[], &first_slots).unwrap_or_default());
        Schemas {
            catalogue,
            meta,
            first_slots,
            decoded: Mutex::new(Decoded {
                revision: 0,
                partition_count: 0,
                newest: empty.clone(),
                for_writers: empty,
            }),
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
            catalogue if catalogue.has_blocks => Format::WithoutCid,
            catalogue if catalogue.level >= LEVEL_OF_PACKED_LISTS => Format::Packed,
            _ => Format::Plain,
        }
    }

    /// It may lag behind the leader's: fences stop a writer that it misleads, and markers a reader.
    pub fn get(&self) -> Result<Decoded, ReadError> {
        let catalogue = self.catalogue.get();
        let mut decoded = self.decoded.lock().unwrap_or_else(PoisonError::into_inner);
        if decoded.revision < catalogue.schema.revision || decoded.partition_count < catalogue.partitions.len() {
            let newest = Schema::decode(&catalogue.schema.bytes, &self.first_slots).map_err(|error| {
                ReadError::Broken(format!("the definitions of the indexes cannot be read: {error}"))
            })?;
            let newest = newest.served_by(first_slots_of(&catalogue.layout()));
            *decoded = Decoded {
                revision: catalogue.schema.revision,
                partition_count: catalogue.partitions.len(),
                for_writers: Arc::new(newest.for_writers()),
                newest: Arc::new(newest),
            };
        }
        Ok(decoded.clone())
    }

    /// False where the deadline came first.
    pub async fn changed_since(&self, revision: u64, deadline: Instant) -> bool {
        self.wait_for(deadline, |catalogue| catalogue.schema.revision > revision)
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
        self.catalogue.get().write_refusal()
    }

    /// By compare-and-set, so `change` may run more than once. What changes nothing is proposed, too: the leader then confirms that
    /// the copy here was the newest. After an error the change may still be applied.
    pub async fn change<T>(&self, change: impl FnMut(&mut Schema) -> T) -> Result<T, ReadError> {
        self.change_by(change, |stored, _| Command::SetSchema(stored)).await
    }

    /// Stores a schema as the revision after the given one. Returns false if another change came first.
    pub async fn replace(&self, revision: u64, schema: &Schema) -> Result<bool, ReadError> {
        let deadline = Instant::now() + CHANGE_WITHIN;
        let command = Command::SetSchema(StoredSchema {
            revision: revision + 1,
            bytes: schema.encode(),
        });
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
            let Decoded { revision, newest, .. } = self.get()?;
            let mut schema = Schema::clone(&newest);
            let (outcome, is_changed) = (change(&mut schema), schema != *newest);
            let stored = StoredSchema {
                revision: revision + u64::from(is_changed),
                bytes: if is_changed || revision > 0 {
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

fn first_slots_of(layout: &Layout) -> Vec<Slot> {
    let first_slot = |partition| Slot::new(layout.slots_of(partition).0);
    layout.all().into_iter().filter_map(first_slot).collect()
}

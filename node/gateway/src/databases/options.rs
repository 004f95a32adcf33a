//! Sets the options of a database, and enforces them. Followers and restores ignore the options.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use kotoba_graph::count::{Counted, Counts};
use kotoba_graph::key;
use kotoba_graph::operation::{Mutation, Write};
use kotoba_graph::placement::DatabaseSlots;
use kotoba_graph::schema::{DatabaseOptions, Schema};
use kotoba_state::meta::{Catalogue, LEVEL_OF_TENANTS, StoredSchema};
use kotoba_transaction::{ReadError, ReadFrom, Transaction};
use tokio::time::{Instant, sleep};

use crate::Gateway;
use crate::admission::{Busy, Client};
use crate::failure::{Failure, code};

/// A member counts the entities of a database again after this time. Until then it misses those of other members.
const COUNT_GOOD_FOR: Duration = Duration::from_secs(2);
const MAX_WAIT_FOR_PENDING: Duration = Duration::from_secs(1);
const MAX_READ_BYTES: usize = 8 << 20;

/// What one database uses on this member.
#[derive(Default)]
pub struct DatabaseUsage {
    transactions: Arc<AtomicU64>,
    entities: tokio::sync::Mutex<Option<EntityCount>>,
    /// The entities that the commits in progress add.
    pending: Arc<AtomicU64>,
}

struct EntityCount {
    /// This includes the entities of this member's commits that were in progress at the count, or have begun since.
    count: u64,
    counted_at: Instant,
}

/// Counts a transaction for its database until it is dropped.
pub struct TransactionPlace(Arc<AtomicU64>);

impl Drop for TransactionPlace {
    fn drop(&mut self) {
        self.0.fetch_sub(1, Ordering::Relaxed);
    }
}

/// Counts the new entities of a commit as pending until it is dropped.
#[must_use]
pub(crate) struct PendingEntities {
    pending: Arc<AtomicU64>,
    added: u64,
}

impl Drop for PendingEntities {
    fn drop(&mut self) {
        self.pending.fetch_sub(self.added, Ordering::SeqCst);
    }
}

impl Gateway {
    /// Returns the options as this member knows them. A dropped database has none.
    pub fn options(&self) -> DatabaseOptions {
        let schema = self.schemas.get();
        schema.map(|schema| schema.newest.options).unwrap_or_default()
    }

    /// Returns the options of any database, without opening it.
    pub fn options_in(schema: &StoredSchema) -> DatabaseOptions {
        let schema = Schema::decode(&schema.bytes, &[]);
        schema.map(|schema| schema.options).unwrap_or_default()
    }

    pub fn slots(&self) -> DatabaseSlots {
        self.coordinator.slots()
    }

    /// Lets a transaction commit in pieces. Those of a database with a limit on its memory are small.
    pub(crate) fn allow_pieces(&self, transaction: &mut Transaction<'_>, read_keys: usize) {
        transaction.allow_pieces(read_keys);
        if self.options().limits.max_memory_mib.is_some() {
            transaction.spare_neighbours();
        }
    }

    /// Returns when the new options hold for all writers. The result is false if they were already set.
    pub async fn change_options(&self, change: impl Fn(&mut DatabaseOptions)) -> Result<bool, Failure> {
        self.check_level_of_options()?;
        self.refresh_catalogue().await?;
        let set = |schema: &mut Schema| {
            self.check_writable()?;
            let before = schema.options;
            let mut options = before;
            change(&mut options);
            schema.set_options(options);
            Ok::<_, Failure>((options != before, schema.version))
        };
        let (has_changed, version) = self.schemas.change(set).await??;
        let is_fenced = |_: &_| self.schemas.get().is_ok_and(|schema| schema.newest.fenced >= version);
        self.wait_for_catalogue(
            "the options are stored, but not every partition has them yet",
            is_fenced,
        )
        .await?;
        Ok(has_changed)
    }

    /// Switches jobs and expiry off in every database that has any, and returns their names. A follower runs none anyway.
    ///
    /// This does not wait for the fences, so it must be called before any member runs jobs.
    pub async fn switch_all_jobs_off(&self) -> Result<Vec<String>, ReadError> {
        let catalogue = self.schemas.catalogue();
        if catalogue.is_follower() {
            return Ok(Vec::new());
        }
        let online = catalogue.databases.existing().filter(|(_, row)| row.is_online());
        let others: Vec<_> = online
            .filter_map(|(number, _)| self.other_database(number).ok())
            .collect();
        let mut databases = vec![self];
        databases.extend(others.iter().map(Arc::as_ref));
        let mut names = Vec::new();
        for database in databases {
            let schema = database.schemas.get()?.newest;
            if schema.has_scheduled_work() && !schema.options.are_jobs_off {
                let switch_off = |schema: &mut Schema| {
                    schema.set_options(DatabaseOptions {
                        are_jobs_off: true,
                        ..schema.options
                    });
                };
                database.schemas.change(switch_off).await?;
                names.push(database.name.to_string());
            }
        }
        Ok(names)
    }

    pub(crate) fn check_level_of_options(&self) -> Result<(), Failure> {
        if self.schemas.level() >= LEVEL_OF_TENANTS {
            return Ok(());
        }
        let message = "a database cannot have options, and cannot be copied, until the upgrade is finished: see `kotoba upgrade status`";
        Err(Failure::new(code::UNSUPPORTED_COMMAND, message))
    }

    /// Returns the client with the share and the limit of this database.
    pub fn as_tenant(&self, client: Client) -> Client {
        self.as_tenant_with(client, &self.options())
    }

    pub(crate) fn as_tenant_with(&self, client: Client, options: &DatabaseOptions) -> Client {
        let limit = options.limits.max_memory_mib.map(|mib| (mib as usize) << 20);
        if limit.is_none() && self.schemas.catalogue().databases.rows.is_empty() {
            return client.without_database();
        }
        let mut client = client.in_database(&self.name);
        client.memory_limit = limit;
        client
    }

    pub fn take_transaction_place(&self, options: &DatabaseOptions) -> Result<TransactionPlace, Busy> {
        let transactions = &self.usage.transactions;
        let limit = options.limits.max_transactions.unwrap_or(u64::MAX);
        let add_one = |open| (open < limit).then_some(open + 1);
        match transactions.fetch_update(Ordering::Relaxed, Ordering::Relaxed, add_one) {
            Ok(_) => Ok(TransactionPlace(transactions.clone())),
            Err(_) => Err(Busy::DatabaseTransactions(limit)),
        }
    }

    /// A writer asks with the options of the schema that it commits under, so a fence stops it if they are outdated.
    pub(crate) fn check_access(&self, options: &DatabaseOptions) -> Result<(), Failure> {
        if !options.is_read_only {
            return Ok(());
        }
        let message = format!(
            "the database {0} is read-only: an admin ends that with ALTER DATABASE `{0}` SET ACCESS READ WRITE",
            self.name
        );
        Err(Failure::new(code::ACCESS_MODE, message))
    }

    /// Refuses a commit that would give the database more than `maxEntities` nodes and relationships. The caller keeps the
    /// result until its commit has ended.
    pub(crate) async fn admit_entities(
        &self,
        mutation: &Mutation,
        schema: &Schema,
    ) -> Result<Option<PendingEntities>, Failure> {
        let Some(limit) = schema.options.limits.max_entities else {
            return Ok(None);
        };
        let added = added_entities(mutation);
        if added == 0 {
            return Ok(None);
        }
        let asked_at = Instant::now();
        let mut known = self.usage.entities.lock().await;
        // Only a new count leads to a refusal, because the old one includes failed commits and deleted entities.
        let is_usable = |known: &EntityCount| {
            known.counted_at > asked_at || (known.counted_at.elapsed() < COUNT_GOOD_FOR && known.count + added <= limit)
        };
        let entities = match known.take().filter(is_usable) {
            Some(entities) => known.insert(entities),
            None => known.insert(Box::pin(self.count_with_pending(added, limit)).await?),
        };
        if entities.count + added > limit {
            let message = format!(
                "the database {} has {} nodes and relationships, and its option maxEntities allows {limit}, so the transaction \
                 cannot add {added}: delete some, or ask an admin to raise the limit",
                self.name, entities.count
            );
            return Err(Failure::new(code::DATABASE_FULL, message));
        }
        entities.count += added;
        let pending = self.usage.pending.clone();
        pending.fetch_add(added, Ordering::SeqCst);
        Ok(Some(PendingEntities { pending, added }))
    }

    /// A pending commit may fail, or be among the stored entities already. So the count waits if the decision depends on one.
    async fn count_with_pending(&self, added: u64, limit: u64) -> Result<EntityCount, ReadError> {
        let deadline = Instant::now() + MAX_WAIT_FOR_PENDING;
        loop {
            let counted_at = Instant::now();
            let pending = self.usage.pending.load(Ordering::SeqCst);
            let stored = self.count_entities().await?;
            let count = stored + pending;
            if count + added <= limit || stored + added > limit || counted_at >= deadline {
                return Ok(EntityCount { count, counted_at });
            }
            sleep(MAX_WAIT_FOR_PENDING / 20).await;
        }
    }

    async fn count_entities(&self) -> Result<u64, ReadError> {
        let broken = |error: kotoba_graph::read::Error| ReadError::Broken(error.to_string());
        let snapshot = self.coordinator.snapshot_to_read().await?;
        let mut reads = vec![Counted::Nodes.read(), Counted::EdgeTypes.read()];
        let mut count = 0;
        while !reads.is_empty() {
            let round = std::mem::take(&mut reads);
            let answers = self
                .coordinator
                .read_at(snapshot, ReadFrom::Leaders, round, MAX_READ_BYTES);
            for answer in answers.await? {
                let (pairs, more) = answer.into_pairs().map_err(broken)?;
                count += Counts::of_answer(&pairs).map_err(broken)?.0.values().sum::<u64>();
                reads.extend(more);
            }
        }
        Ok(count)
    }
}

/// Returns the slots of each database but the default one.
pub(super) fn slots_of_databases(catalogue: &Catalogue) -> impl Iterator<Item = DatabaseSlots> {
    let rows = catalogue.databases.existing();
    rows.map(|(_, row)| Gateway::options_in(&row.schema).slots)
}

/// Returns how many more nodes and relationships a mutation creates than it deletes.
fn added_entities(mutation: &Mutation) -> u64 {
    let records = mutation.writes.iter().filter(|(key, _)| key::is_record(key));
    let changes = records.map(|(_, write)| match write {
        Write::Create(_) => 1,
        Write::Put(_) => 0,
        Write::Delete => -1,
    });
    u64::try_from(changes.sum::<i64>()).unwrap_or(0)
}

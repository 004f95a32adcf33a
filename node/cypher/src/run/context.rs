//! What all operators of one statement share: its memory, its fuel, its reads, and the graph as its transaction sees it.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;
use std::sync::atomic::Ordering::Relaxed;
use std::sync::atomic::{AtomicBool, AtomicIsize, AtomicU64, AtomicUsize};
use std::sync::{Arc, Mutex, MutexGuard, OnceLock, PoisonError};

use bytes::Bytes;
use kotoba_graph::id::{EntityId, Slot};
use kotoba_graph::key::SlotRange;
use kotoba_graph::large_values::is_lean;
use kotoba_graph::limits::NEEDS_UPGRADE;
use kotoba_graph::read::{self, Answer, Pair, Read};
use kotoba_graph::schema::Schema;
use kotoba_graph::value::{Properties, Value};

use super::batches::Exchange;
use super::cursor::FragmentExchange;
use super::evaluate::{KnownValues, TestedLists};
use super::fetch::{EdgeRecords, edge_record_alone};
use super::join::until;
use super::local::{Local, Section};
use super::packed_edge::EdgeTypes;
use super::profile::Profile;
use super::reads::{Promise, Reads};
use super::request::RequestExchange;
use super::search::Searches;
use super::virtual_graph::{VirtualGraph, check_is_real};
use super::{Environment, Neighbourhoods, UniqueHolder, User};
use crate::cell::Cell;
use crate::changes::{Changes, Counters, Entity};
use crate::datum::Datum;
use crate::error::{ErrorKind, Result};
use crate::function::{Ambient, Regex};
use crate::mention::Mentioned;
use crate::meter::{Charge, Meter};
use crate::plan::Plan;

/// Work between two pauses. A unit is one operation on small values, or on [`BYTES_PER_UNIT`] of large ones: about 100 ns.
const FUEL: isize = 20_000;
const BYTES_PER_UNIT: usize = 64;
/// One step of a loop over a column costs at least as much as touching so many bytes.
const BYTES_OF_A_VALUE: usize = 16;
const UNITS_OF_A_READ: usize = 10;
/// The part of the statement's memory that is for answers it may need again.
const CACHE_PART: usize = 4;
/// The part that the records of one batch may take.
const BATCH_PART: usize = 8;
pub const MAX_BATCH_ROWS: usize = 1_024;
/// Each expression may make a value of about this size for each row of a batch, before an operator charges those values.
const SMALL_VALUE_BYTES: usize = 512;
/// New nodes go to the home slot while the transaction is smaller than this, and then anywhere: a partition takes a bounded write.
const BYTES_AT_HOME: usize = 512 << 10;
/// New nodes go beside their neighbours while the transaction is smaller than this. A larger one writes to many partitions anyway.
const BYTES_BESIDE_NEIGHBOURS: usize = 8 << 10;
const MAX_SEQUENCES: u64 = 1_024;
/// A larger transaction might not commit within its lifetime, however much memory the member has.
const MAX_CHANGES_BYTES: usize = 1 << 30;

pub struct Context {
    pub plan: Arc<Plan>,
    pub meter: Arc<Meter>,
    pub ambient: Ambient,
    pub parameters: Vec<Datum>,
    /// In a trigger, these are the records of the entities that its transaction has deleted. They can be read, but not found.
    pub last_records: BTreeMap<EntityId, Bytes>,
    /// The parameters of a trigger can have entities that another transaction has deleted since.
    pub is_trigger: bool,
    pub reads: Mutex<Reads>,
    /// This is locked before `changes`.
    pub local: Mutex<Local>,
    pub edge_types: Arc<EdgeTypes>,
    pub changes: Mutex<Changes>,
    pub schema: Arc<Schema>,
    pub keeps_counts: bool,
    pub keeps_summaries: bool,
    pub scans_backward: bool,
    knows_vectors: bool,
    pub neo4j_version: &'static str,
    /// Whether a tentative condition has failed, so that its original has to be evaluated.
    pub has_suppressed_error: AtomicBool,
    pub user: Option<User>,
    pub database: Arc<str>,
    pub counters: Mutex<Counters>,
    /// The labels and types that procedures were given, and that nothing in the graph has.
    pub unused_names: Mutex<BTreeSet<(Mentioned, String)>>,
    pub batch: Mutex<Exchange>,
    pub fragments: Mutex<FragmentExchange>,
    pub profile: Option<Profile>,
    pub sequences: Mutex<Sequences>,
    pub status: OnceLock<Properties>,
    pub requests: Mutex<RequestExchange>,
    pub searches: Mutex<Searches>,
    /// See [`Run::take_counted`](super::Run::take_counted).
    pub counted: Mutex<BTreeSet<SlotRange>>,
    pub holders: Mutex<Vec<UniqueHolder>>,
    /// Rows of the result that were not taken yet.
    pub output: Mutex<Option<Vec<Vec<Cell>>>>,
    /// Nodes that were deleted without their edges, which have to be gone too when the statement ends.
    pub deleted_alone: Mutex<Vec<EntityId>>,
    pub regexes: Mutex<BTreeMap<String, Arc<Regex>>>,
    pub tested_lists: Mutex<TestedLists>,
    pub known_values: Mutex<KnownValues>,
    pub virtual_graph: Mutex<VirtualGraph>,
    /// That are open now.
    pub pipelines: AtomicUsize,
    changes_charge: Mutex<Charge>,
    writes: AtomicUsize,
    fuel: AtomicIsize,
    largest_record: AtomicUsize,
    max_batch_rows: usize,
    home: Slot,
    neighbourhoods: Option<Arc<Neighbourhoods>>,
}

#[derive(Default)]
pub struct Sequences {
    pub granted: Range<u64>,
    pub wanted: Option<u64>,
    used: u64,
}

/// One thread runs a statement at a time; its locks are never contended, and only let it move between threads.
pub fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

/// Counts the work of a loop over values, so that the loop takes its fuel only now and then.
pub struct Tally<'a> {
    context: &'a Context,
    bytes: usize,
}

impl Tally<'_> {
    /// Counts one value of this size. Returns whether it is time to pay.
    #[inline]
    pub fn add(&mut self, bytes: usize) -> bool {
        self.bytes = self.bytes.saturating_add(bytes.max(BYTES_OF_A_VALUE));
        self.bytes >= FUEL as usize * BYTES_PER_UNIT / 8
    }

    pub async fn pay(&mut self) {
        self.context.work_on(std::mem::take(&mut self.bytes)).await;
    }
}

/// The answer to a scan.
pub struct Page(Promise);

impl Page {
    /// The pairs, and the reads that go on from them.
    pub fn parts(&self) -> Result<(&[Pair], &[Read])> {
        match self.0.get() {
            Some(Answer::Pairs { pairs, more }) => Ok((pairs, more)),
            _ => Err(read::Error::AnswerKind.into()),
        }
    }
}

impl Context {
    /// Refuses a value that is to be stored or sent, unless all members can read it.
    pub fn check_level_of(&self, value: &Value) -> Result<()> {
        if self.knows_vectors || !value.has_vector_or_uuid() {
            return Ok(());
        }
        Err(ErrorKind::Semantic
            .error(NEEDS_UPGRADE)
            .with_code("Neo.ClientError.Statement.UnsupportedOperationError"))
    }

    pub fn new(plan: &Arc<Plan>, parameters: Vec<Datum>, changes: Changes, environment: Environment) -> Result<Self> {
        let meter = Meter::new(
            environment.memory_bytes,
            environment.total_memory_bytes,
            environment.pool,
        );
        let mut changes_charge = meter.open();
        changes_charge.add(changes.bytes())?;
        let home = changes.schema().options.slots.fold(environment.home);
        Ok(Context {
            plan: plan.clone(),
            local: Mutex::default(),
            edge_types: Arc::default(),
            ambient: Ambient {
                statement_began: environment.statement_began,
                transaction_began: environment.transaction_began,
                seed: AtomicU64::new(environment.seed),
                language: plan.language.unwrap_or(environment.default_language),
            },
            parameters,
            last_records: BTreeMap::new(),
            is_trigger: false,
            reads: Mutex::new(Reads::new(meter.limit() / CACHE_PART)),
            schema: changes.schema().clone(),
            changes: Mutex::new(changes),
            batch: Mutex::default(),
            fragments: Mutex::new(FragmentExchange {
                is_wanted: false,
                results: None,
                slots: environment.slots,
            }),
            profile: None,
            counters: Mutex::default(),
            unused_names: Mutex::default(),
            sequences: Mutex::default(),
            status: OnceLock::new(),
            requests: Mutex::default(),
            searches: Mutex::default(),
            counted: Mutex::default(),
            holders: Mutex::default(),
            output: Mutex::default(),
            deleted_alone: Mutex::default(),
            regexes: Mutex::default(),
            tested_lists: Mutex::default(),
            known_values: Mutex::default(),
            virtual_graph: Mutex::new(VirtualGraph::new(meter.open())),
            pipelines: AtomicUsize::new(0),
            changes_charge: Mutex::new(changes_charge),
            writes: AtomicUsize::new(0),
            fuel: AtomicIsize::new(FUEL),
            largest_record: AtomicUsize::new(1),
            home,
            neighbourhoods: environment.neighbourhoods,
            max_batch_rows: MAX_BATCH_ROWS.min(meter.limit() / SMALL_VALUE_BYTES / plan.expressions.max(1)),
            keeps_counts: environment.keeps_counts,
            keeps_summaries: environment.keeps_summaries,
            scans_backward: environment.scans_backward,
            knows_vectors: environment.knows_vectors,
            neo4j_version: environment.neo4j_version,
            has_suppressed_error: AtomicBool::new(false),
            user: environment.user,
            database: environment.database,
            meter,
        })
    }

    /// Takes the fuel for work that is about to be done. Work that needs more than is left begins behind a pause.
    pub async fn work(&self, units: usize) {
        let units = units.min(FUEL as usize) as isize;
        if self.fuel.fetch_sub(units, Relaxed) <= units {
            until(|| (self.fuel.load(Relaxed) > 0).then_some(())).await;
            self.fuel.fetch_sub(units, Relaxed);
        }
    }

    pub async fn work_on(&self, bytes: usize) {
        self.work(1 + bytes / BYTES_PER_UNIT).await;
    }

    pub fn tally(&self) -> Tally<'_> {
        Tally {
            context: self,
            bytes: 0,
        }
    }

    /// Turns an error that a value has caused into none. Errors of the store and of limits remain.
    pub fn suppress<T>(&self, result: Result<T>) -> Result<Option<T>> {
        match result {
            Err(error) if !error.is_of_system() => {
                self.has_suppressed_error.store(true, Relaxed);
                Ok(None)
            }
            other => other.map(Some),
        }
    }

    /// Whether the fuel was used up.
    pub fn refuel(&self) -> bool {
        self.fuel
            .fetch_update(Relaxed, Relaxed, |fuel| (fuel <= 0).then_some(FUEL))
            .is_ok()
    }

    /// How many rows an operator takes side by side: fewer where records are large, or many subqueries do the same.
    pub fn batch_rows(&self) -> usize {
        let by_memory = self.meter.limit() / BATCH_PART / self.largest_record.load(Relaxed);
        (by_memory.min(self.max_batch_rows) / self.open_pipelines()).max(2)
    }

    pub fn open_pipelines(&self) -> usize {
        self.pipelines.load(Relaxed).max(1)
    }

    /// Returns the number of the statement's writes so far.
    pub fn writes(&self) -> usize {
        self.writes.load(Relaxed)
    }

    pub fn largest_record(&self) -> usize {
        self.largest_record.load(Relaxed)
    }

    #[inline]
    pub fn note_record(&self, bytes: usize) {
        if bytes > self.largest_record() {
            self.largest_record.store(bytes, Relaxed);
        }
    }

    pub fn take_answers(&self, answers: Vec<Answer>) -> Result<()> {
        let records = answers.iter().filter(|answer| matches!(answer, Answer::Value(_)));
        self.note_record(records.map(Answer::bytes).max().unwrap_or(0));
        lock(&self.local).end_round();
        let bytes = lock(&self.reads).take(answers)?;
        self.fuel.fetch_sub((bytes / BYTES_PER_UNIT) as isize, Relaxed);
        self.meter.set_cached(lock(&self.reads).cached_bytes());
        self.meter.reserve(0)
    }

    async fn read(&self, read: Read) -> Promise {
        self.work(UNITS_OF_A_READ).await;
        if let Some(profile) = self.profile.as_ref().filter(|_| !lock(&self.reads).has(&read)) {
            profile.note_read(&read, &self.schema);
        }
        let promise = lock(&self.reads).ask(read);
        until(|| promise.get().map(drop)).await;
        promise
    }

    pub async fn page(&self, scan: Read) -> Result<Page> {
        Ok(Page(self.read(scan).await))
    }

    pub async fn get(&self, key: Vec<u8>) -> Result<Option<Bytes>> {
        match self.read(Read::Get { key }).await.get() {
            Some(Answer::Value(value)) => Ok(value.clone()),
            _ => Err(read::Error::AnswerKind.into()),
        }
    }

    /// Returns the whole record, or none if the entity does not exist.
    pub async fn record(&self, entity: &Entity) -> Result<Option<Bytes>> {
        self.record_with(entity, None).await
    }

    /// Returns a record that may lack the large values whose properties are not named.
    pub async fn record_with(&self, entity: &Entity, names: Option<&[String]>) -> Result<Option<Bytes>> {
        match self.lean_record(entity).await? {
            Some(lean) if is_lean(&lean) => Box::pin(self.join(entity, &lean, names)).await.map(Some),
            whole => Ok(whole),
        }
    }

    /// Returns a record that may be [lean](kotoba_graph::large_values).
    pub async fn lean_record(&self, entity: &Entity) -> Result<Option<Bytes>> {
        let changed = match entity.id().virtual_number() {
            Some(number) => Some(lock(&self.virtual_graph).record(number)),
            None => lock(&self.changes).record(entity),
        };
        let record = match changed {
            Some(record) => record,
            None => match self.with_fetches(|section| self.local_record(section, entity)).await {
                Some(record) => Some(record),
                None => self.get(entity.key()).await?,
            },
        };
        self.work_on(record.as_ref().map_or(0, Bytes::len)).await;
        Ok(record)
    }

    fn local_record(&self, section: &mut Section, entity: &Entity) -> Option<Bytes> {
        match entity {
            Entity::Node(id) => section.node(*id).map(Bytes::from_owner),
            // A write of the edge would drop its list from the cache again.
            Entity::Edge(edge) if self.plan.writes && section.graph()?.has_slot(edge.id.slot()) => {
                edge_record_alone(self, section, edge).map(Bytes::from_owner)
            }
            Entity::Edge(edge) => {
                let edge = self.edge_types.pack(edge.id, &edge.locator);
                EdgeRecords::default()
                    .get(self, section, edge, false)
                    .map(Bytes::copy_from_slice)
            }
        }
    }

    /// Fails if this transaction has deleted the entity. One that [is gone](Self::is_gone) has no labels and no properties.
    pub async fn live_record(&self, entity: &Entity) -> Result<Bytes> {
        match self.live_lean_record(entity).await? {
            lean if is_lean(&lean) => Box::pin(self.join(entity, &lean, None)).await,
            whole => Ok(whole),
        }
    }

    /// Does the same as [`Context::live_record`], but the record may be lean.
    pub async fn live_lean_record(&self, entity: &Entity) -> Result<Bytes> {
        if let Some(record) = self.last_records.get(&entity.id()) {
            return Ok(record.clone());
        }
        match self.lean_record(entity).await? {
            Some(record) => Ok(record),
            None if self.is_gone(entity).await? => entity.encode(BTreeSet::new(), Properties::new()),
            None => Err(entity.is_deleted()),
        }
    }

    /// Whether an earlier batch of `IN TRANSACTIONS`, or another client, has deleted an entity since the statement found it.
    pub async fn is_gone(&self, entity: &Entity) -> Result<bool> {
        let spans_snapshots = self.is_trigger || lock(&self.batch).has_begun;
        Ok(spans_snapshots && !self.is_deleted(entity) && self.lean_record(entity).await?.is_none())
    }

    /// See [`Run::reads_input_of_batches`](super::Run::reads_input_of_batches).
    pub fn reads_input_of_batches(&self) -> bool {
        self.plan.has_batches && !lock(&self.batch).has_begun
    }

    pub fn is_in_batch(&self) -> bool {
        lock(&self.batch).is_working
    }

    /// Whether the transaction has deleted an entity that it had found.
    pub fn is_deleted(&self, entity: &Entity) -> bool {
        lock(&self.changes).record(entity) == Some(None) || self.last_records.contains_key(&entity.id())
    }

    /// See [`Changes::write`].
    pub fn write(&self, entity: &Entity, before: Option<Bytes>, after: Option<Bytes>) -> Result<()> {
        check_is_real(entity)?;
        if self.last_records.contains_key(&entity.id()) {
            return Err(entity.is_deleted());
        }
        self.note_record(after.as_ref().map_or(0, Bytes::len));
        let mut changes = lock(&self.changes);
        changes.write(entity, before, after);
        self.writes.fetch_add(1, Relaxed);
        self.charge_changes(&changes)
    }

    /// Asks for a lock, which the caller takes before it gives the statement's rows to the client.
    pub fn lock_entity(&self, entity: &Entity) -> Result<()> {
        check_is_real(entity)?;
        let mut changes = lock(&self.changes);
        changes.lock(entity);
        self.charge_changes(&changes)
    }

    fn charge_changes(&self, changes: &Changes) -> Result<()> {
        if changes.bytes() > MAX_CHANGES_BYTES {
            let mebibytes = MAX_CHANGES_BYTES >> 20;
            return Err(ErrorKind::Memory.error(format!(
                "a transaction can change at most {mebibytes} MiB: write in batches with CALL {{ }} IN TRANSACTIONS"
            )));
        }
        lock(&self.changes_charge).set(changes.bytes())
    }

    /// Gives the changes so far, and forgets all that was read.
    pub fn begin_anew(&self) -> Result<Changes> {
        let mut fresh = Changes::default();
        fresh.follow(&self.schema);
        *lock(&self.reads) = Reads::new(self.meter.limit() / CACHE_PART);
        lock(&self.deleted_alone).clear();
        lock(&self.changes_charge).set(0)?;
        Ok(std::mem::replace(&mut lock(&self.changes), fresh))
    }

    /// Asks for as many as the statement has used so far, so at most half are wasted.
    pub async fn sequence(&self) -> u64 {
        until(|| {
            let mut sequences = lock(&self.sequences);
            let next = sequences.granted.next();
            match next {
                Some(_) => sequences.used += 1,
                None => sequences.wanted = Some(sequences.used.clamp(1, MAX_SEQUENCES)),
            }
            next
        })
        .await
    }

    pub async fn new_node(&self, labels: &[String], properties: &Properties, neighbour: Option<EntityId>) -> EntityId {
        let sequence = self.sequence().await;
        if !self.schema.rules.is_empty()
            && let Some(slot) = self
                .schema
                .home_of(labels.iter().map(String::as_str), &properties.into())
        {
            return EntityId::for_node_in(slot, sequence);
        }
        let bytes = lock(&self.changes).bytes();
        match self.neighbourhoods.as_ref().zip(neighbour) {
            Some((neighbourhoods, neighbour)) if bytes < BYTES_BESIDE_NEIGHBOURS => {
                let slot = neighbourhoods.slot_beside(neighbour.slot(), self.home, &self.schema);
                EntityId::for_node_in(self.schema.options.slots.fold(slot), sequence)
            }
            _ if bytes < BYTES_AT_HOME => EntityId::for_node_in(self.home, sequence),
            _ => self.schema.options.slots.node_id(sequence),
        }
    }
}

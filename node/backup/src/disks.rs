//! The backup of what the disks of stopped members hold: of each partition the replica with the newest log.
//!
//! Those replicas need not have come equally far. An intent counts where its primary's replica has the commit, and a relationship
//! where the replicas of both its ends have it; so the backup is a sound graph, whatever is missing.

mod large_values;
mod pieces;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use bytes::Bytes;
use kotoba_graph::key::{self, Key as GraphKey};
use kotoba_graph::record::Locator;
use kotoba_graph::sound;
use kotoba_proto::error::error_chain;
use kotoba_state::ids::{GroupId, PartitionId, ReplicaId, Timestamp};
use kotoba_state::kv::{self, Key, Known, LivePair, ReadAt, Settled, Status, TxnHead, live_at, read_at, slot_key};
use kotoba_state::meta::Catalogue;
use kotoba_state::placement::Layout;
use kotoba_state::store::{Read, StoreError};

use self::large_values::with_large_values;
use self::pieces::newest_pieces;
use crate::create::{Source, Writer};
use crate::databases::check_store;
use crate::manifest::RESCUE_TAG;
use crate::{CreateOptions, Error, Head, Listed, Progress, Store, access, blocking};

const NEWEST: Timestamp = Timestamp(u64::MAX);
const PAGE_BYTES: usize = 1 << 20;

/// What was read from the data directories of one cluster.
#[derive(Default)]
pub struct Disks {
    pub cluster_id: String,
    pub replicas: Vec<StoredReplica>,
    /// What could not be read.
    pub remarks: Vec<String>,
    /// While these are held no member starts on the disks.
    pub locks: Vec<std::fs::File>,
}

pub struct StoredReplica {
    pub group: GroupId,
    pub id: ReplicaId,
    /// With all entries of its log applied.
    pub view: Arc<dyn Read + Send + Sync>,
    /// Term and index.
    pub last_entry: (u64, u64),
    /// Of each configuration of its group.
    pub voters: Vec<BTreeSet<ReplicaId>>,
    /// False where it is as of its last checkpoint.
    pub has_log: bool,
}

struct Newest {
    layout: Layout,
    views: BTreeMap<PartitionId, Arc<dyn Read + Send + Sync>>,
    half_relationships: AtomicU64,
    /// The last timestamp that the pages which were read are known to have reached.
    reached: AtomicU64,
}

/// With `is_partial`, partitions that no disk holds are left out; else they are refused.
pub async fn back_up_disks(
    disks: Disks,
    is_partial: bool,
    store: &Store,
    options: &CreateOptions,
    progress: &dyn Progress,
) -> Result<Listed, Error> {
    let catalogue = newest_of(&disks, GroupId::Meta).and_then(|meta| Catalogue::load(&*meta.view).ok());
    let catalogue = catalogue
        .filter(|catalogue| catalogue.settings.is_some())
        .ok_or_else(|| {
            refusal(
                "no disk has a catalogue that can be read: name the disks of more members",
                &disks,
            )
        })?;
    if catalogue.open_restore().is_some() {
        return Err(Error::Refused(
            "these disks hold a restore that was not finished: use its backup".to_owned(),
        ));
    }
    let (mut views, mut missing, mut minority) = (BTreeMap::new(), Vec::new(), Vec::new());
    let pieces = newest_pieces(&disks, &catalogue);
    let layout = Layout::of(
        catalogue.layout().original().count(),
        pieces.iter().map(|piece| piece.id),
    );
    let partition_count = layout.count();
    for piece in pieces {
        match piece.copy {
            None => missing.push(piece.id),
            Some(newest) => {
                minority.extend((!piece.has_all_writes).then_some(piece.id));
                views.insert(piece.id, newest.view.clone());
            }
        }
    }
    let lost = format!("no disk has a replica of {}", partitions(&missing, partition_count));
    if !missing.is_empty() && !is_partial {
        let text = format!("{lost}: name the disks of more members, or add --partial to save the rest of the graph");
        return Err(refusal(&text, &disks));
    }
    let now = jiff::Timestamp::now();
    let mut head = Head {
        level: catalogue.level.max(crate::manifest::FIRST_LEVEL),
        id: Head::new_id(now),
        change_stream: None,
        is_access_restricted: Some(access::may_be_restricted(&catalogue.access)),
        cluster_id: disks.cluster_id.clone(),
        restored_from: catalogue.restored_from().map(str::to_owned),
        // No other command takes it up: the disks may have changed by then.
        tag: RESCUE_TAG.to_owned(),
        time_ms: now.as_millisecond(),
        order_ms: None,
        snapshot: catalogue.counters.next_timestamp.0,
        partition_count: Head::range_count(layout.original().count(), catalogue.level),
        next_sequence: catalogue.counters.next_sequence,
        database: None,
        schema: catalogue.cluster_schema().encode(),
    };
    check_store(store, &head.cluster_id, options.database.as_deref()).await?;
    head.limit_to(options.database.as_deref())?;
    let source = Arc::new(Newest {
        layout,
        views,
        half_relationships: AtomicU64::new(0),
        reached: AtomicU64::new(0),
    });
    let writer = Writer::begin(store, head, progress).await?;
    let mut manifest = writer.write_objects(&source, options.parallel).await?;
    // The catalogue may be older than a partition.
    manifest.head.snapshot = manifest.head.snapshot.max(manifest.totals.newest_commit);
    manifest.rescued_until = Some(source.reached.load(Ordering::Relaxed));
    manifest.remarks = disks.remarks;
    if options.with_users {
        manifest.roles = catalogue.access.roles.encode();
    }
    manifest.users = options.with_users.then(|| crate::users::of_catalogue(catalogue.access));
    if !missing.is_empty() {
        manifest.remarks.push(format!(
            "{lost}: their nodes are missing, with all relationships of those"
        ));
    }
    if !minority.is_empty() {
        manifest.remarks.push(format!(
            "the disks hold no majority of the replicas of {}: writes that had not reached these disks are missing, and a \
             transaction of several partitions that had reached them in part is there in part",
            partitions(&minority, partition_count)
        ));
    }
    if let halves @ 1.. = source.half_relationships.load(Ordering::Relaxed) {
        manifest.remarks.push(format!(
            "{halves} relationships are left out, since only one of their ends had them"
        ));
    }
    manifest.remarks.iter().for_each(|remark| progress.remark(remark));
    if manifest.remarks.is_empty() {
        progress.remark("the disks hold a majority of every partition: all that was acknowledged before the first of them was stopped or copied is there");
    }
    writer.finish(manifest).await
}

fn refusal(text: &str, disks: &Disks) -> Error {
    let lines = std::iter::once(text).chain(disks.remarks.iter().map(String::as_str));
    Error::Refused(Vec::from_iter(lines).join("\n  "))
}

/// A learner that has received nothing is no copy.
fn newest_of(disks: &Disks, group: GroupId) -> Option<&StoredReplica> {
    let copies = disks
        .replicas
        .iter()
        .filter(|replica| replica.group == group && replica.last_entry != (0, 0));
    copies.max_by_key(|replica| replica.last_entry)
}

/// Then the newest log has every entry that was committed.
fn has_majority(disks: &Disks, newest: &StoredReplica) -> bool {
    let here = disks
        .replicas
        .iter()
        .filter(|replica| replica.group == newest.group && replica.has_log);
    let here = BTreeSet::from_iter(here.map(|replica| replica.id));
    let is_majority = |voters: &BTreeSet<ReplicaId>| 2 * voters.intersection(&here).count() > voters.len();
    newest.voters.iter().all(is_majority)
}

fn partitions(some: &[PartitionId], of: u32) -> String {
    match some.len() == of as usize {
        true => "any partition".to_owned(),
        false => format!("{} of {of} partitions", some.len()),
    }
}

impl Source for Arc<Newest> {
    async fn page(&self, from: &[u8]) -> Result<(Bytes, Option<Key>), Error> {
        let (disks, from) = (self.clone(), from.to_vec());
        let page = blocking(move || disks.read_page(&from)).await;
        page.map_err(|error| Error::Refused(format!("{}: try without the disk that is damaged", error_chain(&error))))
    }
}

impl Newest {
    fn partition_of(&self, key: &[u8]) -> PartitionId {
        let slot = key::index::home_slot(key, |slot| self.layout.founding_slots(slot));
        self.layout.partition_of(slot)
    }

    fn view_of(&self, key: &[u8]) -> Option<&dyn Read> {
        Some(&**self.views.get(&self.partition_of(key))?)
    }

    fn read_page(&self, from: &[u8]) -> Result<(Bytes, Option<Key>), StoreError> {
        let last = self.layout.slots_of(self.partition_of(from)).1;
        let to = slot_key(last + 1, &[]);
        let next_partition = (last < self.layout.founding_slots(last).1).then(|| to.clone());
        let Some(view) = self.view_of(from) else {
            return Ok((Bytes::new(), next_partition));
        };
        let mut known = Known::new();
        loop {
            let mut halves = 0;
            let page = live_at(view, (from, &to), NEWEST, PAGE_BYTES, &known, |pair, pairs| {
                let whole = with_large_values(view, pair)?;
                let value = whole.as_deref().unwrap_or(pair.value);
                let pair = &LivePair { value, ..*pair };
                let is_whole = key::is_of_graph(pair.key) && self.has_other_half(pair)?;
                // A relationship is counted at the end that has it: there by its locator, or by its in half.
                let is_counted = || key::is_locator(pair.key) || matches!(key::far_end(pair.key), Ok(Some((false, _))));
                halves += u64::from(!is_whole && is_counted());
                if is_whole {
                    pair.put(pairs);
                }
                Ok(())
            })?;
            if page.blocked.is_empty() {
                self.half_relationships.fetch_add(halves, Ordering::Relaxed);
                // A deletion below the floor may have left no trace.
                let reached = page.newest_commit.max(kv::version_floor(view)?);
                self.reached.fetch_max(reached.0, Ordering::Relaxed);
                return Ok((page.pairs.into(), page.resume.or(next_partition)));
            }
            for met in page.blocked {
                known.insert(met.intent.head.txn, self.outcome(&met.intent.head)?);
            }
        }
    }

    /// True for what is no part of a relationship. Also compares a record with its content id.
    fn has_other_half(&self, pair: &LivePair) -> Result<bool, StoreError> {
        sound::check(pair.key, pair.value).map_err(StoreError::new)?;
        let other = match GraphKey::decode(pair.key).map_err(StoreError::new)? {
            GraphKey::Locator(edge) => Locator::decode(pair.value).map_err(StoreError::new)?.in_half(edge),
            GraphKey::Out {
                source,
                edge_type,
                target,
                edge,
            } => key::in_half(target, &edge_type, source, edge),
            GraphKey::In {
                target,
                edge_type,
                source,
                edge,
            } => key::out_half(source, &edge_type, target, edge),
            GraphKey::Node(_) | GraphKey::Label { .. } | GraphKey::Receipt { .. } => return Ok(true),
        };
        self.exists(&key::DatabaseId::of(pair.key).stored(other))
    }

    fn exists(&self, key: &[u8]) -> Result<bool, StoreError> {
        let Some(view) = self.view_of(key) else {
            return Ok(false);
        };
        let mut known = Known::new();
        loop {
            match read_at(view, key, NEWEST, &known)? {
                ReadAt::Value { value, .. } => return Ok(value.is_some()),
                ReadAt::Blocked(met) => known.insert(met.intent.head.txn, self.outcome(&met.intent.head)?),
            };
        }
    }

    /// No transaction commits any more.
    fn outcome(&self, head: &TxnHead) -> Result<Settled, StoreError> {
        let status = self.view_of(&head.primary).map(|primary| kv::status(primary, head));
        Ok(match status.transpose()? {
            Some(Status::Committed(at)) => Settled::Committed(at),
            Some(Status::Aborted | Status::Gone | Status::Absent | Status::Pending { .. }) | None => {
                Settled::RolledBack
            }
        })
    }
}

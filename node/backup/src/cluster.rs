//! The backup of a running cluster: a snapshot is held while its pages are read.

use std::collections::BTreeMap;
use std::convert::Infallible;
use std::time::Duration;

use bytes::Bytes;
use jiff::Timestamp;
use kotoba_proto::cluster::BackupCalls;
use kotoba_proto::v1::{BackupSnapshot, GetStatusResponse, ReadBackupRequest};
use kotoba_proto::{ClusterError, KotobaCluster};
use kotoba_state::ids::PartitionId;
use kotoba_state::kv::{Key, slot_of};
use kotoba_state::placement::{Layout, MAX_PARTITIONS};
use tokio::time::{sleep, timeout};

use crate::create::{Source, Writer};
use crate::databases::check_store;
use crate::throttle::{PULSE, Throttle};
use crate::users::{self, SavedUser};
use crate::{Error, Head, Listed, Manifest, Progress, State, Store, access, list};

/// A backup that was last written to longer ago is not what a user means by a new one; its hold has ended, too.
pub(crate) const RESUMED_WITHIN: Duration = Duration::from_secs(60 * 60);
/// A hold that is not released ends by itself.
const RELEASED_WITHIN: Duration = Duration::from_secs(5);

#[derive(Clone, Debug)]
pub struct CreateOptions {
    /// The number of ranges that are read at once. By default it follows the number of leading members.
    pub parallel: Option<usize>,
    /// None: as fast as the cluster's clients bear.
    pub bytes_per_s: Option<u64>,
    pub tag: String,
    /// No unfinished backup is taken up.
    pub anew: bool,
    pub with_users: bool,
    /// Only the database with this normal name is saved.
    pub database: Option<String>,
}

struct Held<'a> {
    calls: &'a BackupCalls,
    snapshot: BackupSnapshot,
    throttle: Throttle,
    leaders: &'a Leaders,
}

/// The member that led each partition when the backup began, by the first slot of the partition.
type Leaders = BTreeMap<u16, u64>;

/// Returns none for a cluster that does not tell its founding partitions. It then counts as one member.
fn leaders_of(status: &GetStatusResponse) -> Leaders {
    let founding_count = status.growth.as_ref().map_or(0, |growth| growth.least_partition_count);
    if !(1..=MAX_PARTITIONS).contains(&founding_count) {
        return Leaders::new();
    }
    let layout = Layout::founded(founding_count);
    let first_slot = |id: u32| layout.slots_of(PartitionId(id)).0;
    let partitions = status.partitions.iter();
    partitions
        .map(|one| (first_slot(one.id), one.leader_member_id))
        .collect()
}

/// Goes on with the newest backup of this cluster and tag where that is unfinished; else begins one.
pub async fn back_up_cluster(
    cluster: &KotobaCluster,
    store: &Store,
    options: &CreateOptions,
    progress: &dyn Progress,
) -> Result<Listed, Error> {
    let calls = BackupCalls(cluster.clone());
    let status = cluster.get_status().await?;
    let leaders = leaders_of(&status);
    let users = match options.with_users {
        true => Some(users::of_cluster(cluster).await?),
        false => None,
    };
    check_store(store, &status.cluster_id, options.database.as_deref()).await?;
    if !options.anew
        && let Some(head) = unfinished(store, &status.cluster_id, &options.tag).await?
    {
        progress.remark(&format!(
            "resuming the backup {}, which contains the graph as of {}; use --anew to start a new backup instead",
            head.id,
            head.time()
        ));
        let snapshot = head.to_snapshot();
        let writer = Writer::resume(store, head, progress).await?;
        match write(&calls, snapshot, &leaders, writer, users.clone(), options).await {
            Err(Error::SnapshotGone) => progress.remark("the cluster no longer has its snapshot: a new backup begins"),
            done => return done,
        }
    }
    let mut head = open(&calls, &options.tag, access::is_restricted(&status), progress).await?;
    let snapshot = head.to_snapshot();
    let begun = async {
        head.limit_to(options.database.as_deref())?;
        Writer::begin(store, head, progress).await
    };
    match begun.await {
        Ok(writer) => write(&calls, snapshot, &leaders, writer, users, options).await,
        Err(error) => {
            release(&calls, &snapshot).await;
            Err(error)
        }
    }
}

async fn unfinished(store: &Store, cluster_id: &str, tag: &str) -> Result<Option<Head>, Error> {
    for backup in list(store, Some(cluster_id)).await?.into_iter().rev() {
        match &backup.state {
            State::Complete(manifest) if manifest.head.tag == tag => break,
            State::Unfinished(Some(head)) if head.tag == tag => {
                let is_recent = crate::prune::rest_of(store, &backup).await? < RESUMED_WITHIN;
                return Ok(is_recent.then(|| head.clone()));
            }
            State::Complete(_)
            | State::Unfinished(_)
            | State::Broken(..)
            | State::Unreadable(_)
            | State::Damaged
            | State::OfLaterRelease => {}
        }
    }
    Ok(None)
}

async fn open(
    calls: &BackupCalls,
    tag: &str,
    is_access_restricted: bool,
    progress: &dyn Progress,
) -> Result<Head, Error> {
    let now = Timestamp::now();
    let opened = calls.open(Head::new_id(now)).await?;
    let snapshot = opened
        .snapshot
        .filter(|_| (1..=MAX_PARTITIONS).contains(&opened.partition_count));
    let snapshot =
        snapshot.ok_or_else(|| ClusterError::Protocol("a backup without a snapshot or partitions".to_owned()))?;
    if !opened.is_held {
        progress.remark(
            "the cluster holds no snapshot until its upgrade is finished, so this backup must complete within storage.history_retention_s",
        );
    }
    Ok(Head {
        level: opened.level.max(crate::manifest::FIRST_LEVEL),
        id: snapshot.backup_id,
        cluster_id: snapshot.cluster_id,
        restored_from: Some(opened.restored_from_cluster_id).filter(|id| !id.is_empty()),
        tag: tag.to_owned(),
        time_ms: now.as_millisecond(),
        order_ms: None,
        snapshot: snapshot.timestamp,
        partition_count: Head::range_count(opened.partition_count, opened.level),
        next_sequence: opened.next_sequence,
        change_stream: Some(opened.change_stream).filter(|stream| *stream > 0),
        is_access_restricted: Some(is_access_restricted),
        database: None,
        schema: opened.schema.into(),
    })
}

/// After a failure the hold stays, for the command that goes on.
async fn write(
    calls: &BackupCalls,
    snapshot: BackupSnapshot,
    leaders: &Leaders,
    writer: Writer<'_>,
    users: Option<(Vec<SavedUser>, Vec<u8>)>,
    options: &CreateOptions,
) -> Result<Listed, Error> {
    let held = Held {
        calls,
        snapshot,
        throttle: Throttle::new(options.bytes_per_s),
        leaders,
    };
    let written = tokio::select! {
        written = writer.write_objects(&held, options.parallel) => written,
        never = held.keep() => match never {},
    };
    let (users, roles) = users.unzip();
    let roles = roles.unwrap_or_default();
    let finished = async {
        writer
            .finish(Manifest {
                users,
                roles,
                ..written?
            })
            .await
    }
    .await;
    if matches!(finished, Ok(_) | Err(Error::SnapshotGone)) {
        release(calls, &held.snapshot).await;
    }
    finished
}

async fn release(calls: &BackupCalls, snapshot: &BackupSnapshot) {
    let _ = timeout(RELEASED_WITHIN, calls.close(snapshot)).await;
}

impl Held<'_> {
    /// A failure shows in the reads.
    async fn keep(&self) -> Infallible {
        loop {
            if let Ok(timestamp) = self.calls.keep(&self.snapshot).await {
                self.throttle.note_timestamp(timestamp);
            }
            sleep(PULSE).await;
        }
    }
}

impl Source for Held<'_> {
    fn reader_of(&self, slot: u16) -> u64 {
        self.leaders.range(..=slot).next_back().map_or(0, |(_, leader)| *leader)
    }

    async fn page(&self, from: &[u8]) -> Result<(Bytes, Option<Key>), Error> {
        let read = async |max_bytes| {
            let request = ReadBackupRequest {
                snapshot: Some(self.snapshot.clone()),
                from: Bytes::copy_from_slice(from),
                max_bytes,
            };
            self.calls.read(slot_of(from), request).await
        };
        match self.throttle.page(self.reader_of(slot_of(from)), read).await {
            Ok(page) => Ok((page.pairs, Some(page.next.to_vec()).filter(|next| !next.is_empty()))),
            Err(ClusterError::NotFound(_)) => Err(Error::SnapshotGone),
            Err(error) => Err(error.into()),
        }
    }
}

//! Backups and restores, on the client port. The client has the store; a member only reads and ingests pairs.

use std::sync::Arc;
use std::time::Duration;

use kotoba_gateway::cypher::{AuditRecord, AuditedAction};
use kotoba_graph::schema::Schema;
use kotoba_graph::short_id::USABLE_SEQUENCES;
use kotoba_proto::error::status;
use kotoba_proto::v1::backup_service_server::BackupService;
use kotoba_proto::v1::error_detail::Kind;
use kotoba_proto::v1::{
    BackupSnapshot, BeginRestoreRequest, BeginRestoreResponse, CloseBackupRequest, CloseBackupResponse,
    HoldExportRequest, HoldExportResponse, IngestRequest, IngestResponse, KeepBackupRequest, KeepBackupResponse,
    NoteLoadedRequest, NoteLoadedResponse, OpenBackupRequest, OpenBackupResponse, PrepareRestoreRequest,
    PrepareRestoreResponse, ReadBackupRequest, ReadBackupResponse,
};
use kotoba_state::ids::Timestamp;
use kotoba_state::kv::{LivePair, slot_of};
use kotoba_state::meta::driver::should_double_for_restore;
use kotoba_state::meta::{
    self, Catalogue, ClusterSchema, Command, GrowthCommand, Hold, LEVEL_OF_BACKUPS, LEVEL_OF_BLOCKS,
    LEVEL_OF_DATABASES, LEVEL_OF_LARGE_SCHEMAS, LEVEL_OF_SEARCH_OPTIONS, LEVEL_OF_STRICT_EXPIRY, LEVEL_OF_SUBSTRINGS,
    LEVEL_OF_TENANTS, MAX_DATABASES, RestoredBackup, check_database_name,
};
use kotoba_state::placement::{MAX_PARTITIONS, SLOTS};
use kotoba_transaction::routing::call_by_key;
use kotoba_transaction::{CallError, Failure, Reply, Timestamps};
use tonic::{Request, Response, Status};

use super::authorized::caller_of;
use super::client::{Answer, ClientEndpoint, with_route};
use crate::access::table::Need;
use crate::member::NO_MAJORITY;
use crate::member::runtime::MemberRuntime;

const PROPOSE_WITHIN: Duration = Duration::from_secs(10);
const HOLD_MS: u64 = 60 * 60 * 1_000;
/// An export cannot be resumed, so its hold need not outlive it by much.
const EXPORT_HOLD_MS: u64 = 10 * 60 * 1_000;
/// Every reader may export. Their holds have names of their own, and leave room for those of backups.
const EXPORT_PREFIX: &str = "export ";
const MAX_EXPORTS: usize = 28;
const MAX_EXPORTS_OF_A_USER: usize = 16;
/// Only administrators get the last of those holds.
const EXPORTS_OF_ADMINS: usize = 4;
/// A hold is logged anew when so much of its time is over.
const RENEW_AFTER_MS: u64 = 60 * 1_000;
/// The cluster that was backed up went on giving timestamps and sequences. Behind this gap no new entity has the id of a lost one,
/// and bookmarks that clients have kept lie in the past.
const GAP: u64 = meta::SEQUENCE_GAP;
/// Every status repeats the ids of a restore, and every change of the catalogue reads its schema.
const MAX_ID_BYTES: usize = 256;
/// The rules of all databases take 2 MiB, and the rest is for their names.
const MAX_SCHEMA_BYTES: usize = (2 << 20) + (256 << 10);

#[tonic::async_trait]
impl BackupService for ClientEndpoint {
    async fn open_backup(&self, request: Request<OpenBackupRequest>) -> Answer<OpenBackupResponse> {
        self.require_all_databases(request.extensions())?;
        let (running, backup_id) = (self.serving()?, request.into_inner().backup_id);
        check_id(&backup_id)?;
        let snapshot = running.timestamps.take().await.map_err(of_call)?;
        let catalogue = newest_catalogue(&running).await?;
        let is_continued = catalogue
            .changes
            .recorded_after()
            .is_some_and(|start| start <= snapshot);
        check_readable(&catalogue)?;
        hold(&running, &backup_id, snapshot, HOLD_MS).await?;
        let recorded = self.gateway()?.rules_at(snapshot).await;
        let schema = match recorded.map_err(|error| status(Kind::Transient, error.to_string()))? {
            Some(recorded) if catalogue.is_follower() => with_present_rules(&recorded, &catalogue)?,
            Some(recorded) => recorded,
            None => catalogue.schema.bytes.clone(),
        };
        Ok(Response::new(OpenBackupResponse {
            snapshot: Some(BackupSnapshot {
                backup_id,
                cluster_id: running.cluster_id.clone(),
                timestamp: snapshot.0,
            }),
            is_held: catalogue.level >= LEVEL_OF_BACKUPS,
            level: catalogue.level,
            // The ranges of a backup follow from the founding partitions, which no split changes.
            partition_count: catalogue.layout().original().count(),
            next_sequence: catalogue.counters.next_sequence,
            schema: schema.into(),
            change_stream: if is_continued { catalogue.changes.stream } else { 0 },
            restored_from_cluster_id: catalogue.restored_from().unwrap_or_default().to_owned(),
        }))
    }

    async fn keep_backup(&self, request: Request<KeepBackupRequest>) -> Answer<KeepBackupResponse> {
        let running = self.serving()?;
        let timestamp = running.timestamps.take().await.map_err(of_call)?.0;
        let (backup, snapshot) = own_snapshot(&running, request.into_inner().snapshot).await?;
        hold(&running, &backup, snapshot, HOLD_MS).await?;
        Ok(Response::new(KeepBackupResponse { timestamp }))
    }

    async fn read_backup(&self, request: Request<ReadBackupRequest>) -> Answer<ReadBackupResponse> {
        self.require_all_databases(request.extensions())?;
        let (running, route, request) = (self.serving()?, self.route(request.metadata()), request.into_inner());
        check_readable(&running.catalogue.get())?;
        let read = kotoba_transaction::Request::ReadLive {
            snapshot: own_snapshot(&running, request.snapshot).await?.1,
            from: request.from.to_vec(),
            max_bytes: request.max_bytes as usize,
        };
        match call(&running, &request.from, read).await? {
            Reply::Live { pairs, resume } => {
                let next = resume.unwrap_or_default().into();
                Ok(with_route(route, ReadBackupResponse { pairs, next }))
            }
            _ => Err(Status::internal("the partition has answered another question")),
        }
    }

    async fn close_backup(&self, request: Request<CloseBackupRequest>) -> Answer<CloseBackupResponse> {
        let running = self.serving()?;
        let (backup, _) = own_snapshot(&running, request.into_inner().snapshot).await?;
        if running.catalogue.get().level >= LEVEL_OF_BACKUPS {
            propose(&running, Command::Release { backup }).await?;
        }
        Ok(Response::new(CloseBackupResponse {}))
    }

    async fn hold_export(&self, request: Request<HoldExportRequest>) -> Answer<HoldExportResponse> {
        let (_, extensions, HoldExportRequest { export_id, timestamp }) = request.into_parts();
        let (running, (caller, _)) = (self.serving()?, caller_of(&extensions)?);
        check_id(&export_id)?;
        let catalogue = running.catalogue.get();
        let of_user = format!("{EXPORT_PREFIX}{} ", caller.name());
        let own = format!("{of_user}{export_id}");
        let count_others = |prefix: &str| {
            let is_other = |(name, hold): &(&String, &Hold)| {
                name.starts_with(prefix) && **name != own && hold.until_ms > running.clock.now_ms()
            };
            catalogue.holds.iter().filter(is_other).count()
        };
        let max_exports = if caller.may(Need::Admin) {
            MAX_EXPORTS
        } else {
            MAX_EXPORTS - EXPORTS_OF_ADMINS
        };
        if timestamp != 0 && !catalogue.holds.contains_key(&own) && caller.audits(AuditedAction::Export) {
            caller.audit_action(AuditRecord {
                action: AuditedAction::Export,
                database: caller.database(),
                transaction: "",
                statement: "",
                detail: &format!("kotoba export of timestamp {timestamp}"),
            });
        }
        if catalogue.level < LEVEL_OF_BACKUPS {
            let text = "the cluster holds no snapshot until its upgrade is finished";
            return Err(status(Kind::Refused, text));
        } else if timestamp == 0 {
            propose(&running, Command::Release { backup: own }).await?;
        } else if count_others(&of_user) >= MAX_EXPORTS_OF_A_USER || count_others(EXPORT_PREFIX) >= max_exports {
            let others = count_others(EXPORT_PREFIX);
            let text = format!("{others} other exports are running, or were killed within the last ten minutes");
            return Err(status(Kind::Refused, text));
        } else {
            hold(&running, &own, Timestamp(timestamp), EXPORT_HOLD_MS).await?;
        }
        Ok(Response::new(HoldExportResponse {}))
    }

    async fn prepare_restore(&self, request: Request<PrepareRestoreRequest>) -> Answer<PrepareRestoreResponse> {
        let (running, bytes) = (self.serving()?, request.into_inner().bytes);
        let mut catalogue = newest_catalogue(&running).await?;
        for _ in 0..MAX_PARTITIONS.ilog2() {
            if !should_double_for_restore(&catalogue, bytes, running.space.reading().available_bytes) {
                break;
            }
            let from = catalogue.target_partition_count();
            propose(&running, Command::Grow(GrowthCommand::Double { from })).await?;
            catalogue = newest_catalogue(&running).await?;
        }
        Ok(Response::new(PrepareRestoreResponse {
            partition_count: catalogue.target_partition_count(),
            is_written: catalogue.has_been_written(),
            has_blocks: catalogue.has_blocks,
        }))
    }

    async fn begin_restore(&self, request: Request<BeginRestoreRequest>) -> Answer<BeginRestoreResponse> {
        let running = self.serving()?;
        let catalogue = running.catalogue.get();
        let backup = restored_backup(request.into_inner(), 0, &catalogue)?;
        if catalogue.level < LEVEL_OF_BACKUPS {
            let text = "this cluster still writes the format of an earlier release: restore into a new one, or see `kotoba upgrade status`";
            // A new cluster gets its level a moment after its founding.
            return Err(status(Kind::Transient, text));
        }
        Ok(Response::new(
            begin_restore(&running, Command::BeginRestore(backup)).await?,
        ))
    }

    async fn ingest(&self, request: Request<IngestRequest>) -> Answer<IngestResponse> {
        let (running, route) = (self.serving()?, self.route(request.metadata()));
        let IngestRequest { backup_id, pairs } = request.into_inner();
        let snapshot = begun_restore(&running, &backup_id).await?;
        let first = LivePair::all_in(&pairs).next().and_then(Result::ok);
        let first = first.ok_or_else(|| status(Kind::Invalid, "the request has no pairs"))?;
        let ingest = kotoba_transaction::Request::Ingest {
            snapshot,
            pairs: pairs.clone(),
        };
        match call(&running, first.key, ingest).await? {
            Reply::Ingested => Ok(with_route(route, IngestResponse {})),
            Reply::NotIngested(reason) => Err(status(Kind::Invalid, reason)),
            _ => Err(Status::internal("the partition has answered another question")),
        }
    }

    async fn note_loaded(&self, request: Request<NoteLoadedRequest>) -> Answer<NoteLoadedResponse> {
        let (running, NoteLoadedRequest { backup_id, objects }) = (self.serving()?, request.into_inner());
        begun_restore(&running, &backup_id).await?;
        propose(&running, Command::NoteLoaded { objects }).await?;
        Ok(Response::new(NoteLoadedResponse {}))
    }
}

impl ClientEndpoint {
    /// Also while a restore keeps other clients out.
    pub(super) fn serving(&self) -> Result<Arc<MemberRuntime>, Status> {
        let running = self.member()?;
        running.gateway().ok_or_else(|| status(Kind::NoLeader, NO_MAJORITY))?;
        Ok(running)
    }
}

/// A follower's constraints count before it has built them, because its source has proved them.
fn with_present_rules(recorded: &[u8], catalogue: &Catalogue) -> Result<Vec<u8>, Status> {
    let mut all = ClusterSchema::decode(recorded).map_err(|error| Status::internal(error.to_string()))?;
    all.default_rules.clone_from(&catalogue.schema.bytes);
    for (number, listed) in &mut all.databases {
        if let Some(present) = catalogue.schema_of(*number) {
            listed.rules.clone_from(&present.bytes);
        }
    }
    Ok(all.encode())
}

/// No partition is split while a restore is open, so the number in the answer holds until its end.
pub(super) async fn begin_restore(running: &MemberRuntime, command: Command) -> Result<BeginRestoreResponse, Status> {
    if let Err(refusal) = propose(running, command).await {
        let is_passing =
            running.catalogue.get().is_partition_count_changing() && running.catalogue.get().restore.is_none();
        return Err(if is_passing {
            status(Kind::Transient, refusal.message())
        } else {
            refusal
        });
    }
    let partition_count = newest_catalogue(running).await?.partition_count();
    Ok(BeginRestoreResponse { partition_count })
}

fn check_id(id: &str) -> Result<(), Status> {
    match (1..=MAX_ID_BYTES).contains(&id.len()) {
        true => Ok(()),
        false => Err(status(Kind::Invalid, format!("an id has 1 to {MAX_ID_BYTES} bytes"))),
    }
}

/// A backup stores nothing new, so it needs no level: only that no member of the first release is asked.
fn check_readable(catalogue: &Catalogue) -> Result<(), Status> {
    if let Some(restore) = catalogue.open_restore() {
        return Err(status(Kind::Refused, kotoba_gateway::describe_restore(restore)));
    }
    let mut members = catalogue.current_members().filter_map(|id| catalogue.members.get(&id));
    match members.find(|member| catalogue.level < LEVEL_OF_BACKUPS && member.version != env!("CARGO_PKG_VERSION")) {
        Some(other) => Err(status(
            Kind::Transient,
            format!(
                "member {} runs another release: back up when all members run this one",
                other.id
            ),
        )),
        None => Ok(()),
    }
}

/// A commit could still come below a timestamp that was not issued.
async fn own_snapshot(
    running: &MemberRuntime,
    snapshot: Option<BackupSnapshot>,
) -> Result<(String, Timestamp), Status> {
    let snapshot = snapshot.unwrap_or_default();
    check_id(&snapshot.backup_id)?;
    if snapshot.cluster_id != running.cluster_id {
        let text = format!("this is cluster {}, and the snapshot is of another", running.cluster_id);
        return Err(status(Kind::Refused, text));
    }
    let at = Timestamp(snapshot.timestamp);
    if running.timestamps.recent() < Some(at) && running.timestamps.take().await.map_err(of_call)? < at {
        return Err(status(Kind::Invalid, format!("timestamp {at} was never issued")));
    }
    Ok((snapshot.backup_id, at))
}

async fn hold(running: &MemberRuntime, backup: &str, snapshot: Timestamp, for_ms: u64) -> Result<(), Status> {
    let (catalogue, now_ms) = (running.catalogue.get(), running.clock.now_ms());
    let until_ms = now_ms + for_ms;
    let is_fresh = |hold: &Hold| hold.snapshot <= snapshot && hold.until_ms + RENEW_AFTER_MS > until_ms;
    if catalogue.level < LEVEL_OF_BACKUPS || catalogue.holds.get(backup).is_some_and(is_fresh) {
        return Ok(());
    }
    let (backup, hold) = (backup.to_owned(), Hold { snapshot, until_ms });
    propose(running, Command::Hold { backup, hold, now_ms }).await
}

/// `last_timestamp` is one that the backed-up cluster is known to have issued after the backup, or 0.
pub(super) fn restored_backup(
    request: BeginRestoreRequest,
    last_timestamp: u64,
    catalogue: &Catalogue,
) -> Result<RestoredBackup, Status> {
    let level = catalogue.level;
    let invalid = |text: &str| status(Kind::Invalid, text);
    let snapshot = request.snapshot.unwrap_or_default();
    check_id(&snapshot.backup_id)?;
    check_id(&snapshot.cluster_id)?;
    let last_timestamp = last_timestamp.max(snapshot.timestamp);
    if last_timestamp.max(request.next_sequence) >= USABLE_SEQUENCES - 2 * GAP {
        return Err(invalid("the counters of the backup leave no room for new entities"));
    }
    let schema = unbuilt_schema(&request.schema, level);
    let (schema, is_schema_too_new) =
        schema.ok_or_else(|| invalid("the indexes of the backup cannot be read: is it of a later release?"))?;
    if level.max(LEVEL_OF_BACKUPS) < request.level || is_schema_too_new {
        let message = "the backup needs a higher format level than this cluster has, so it can be restored only after \
            the upgrade is finished: see `kotoba upgrade status`";
        // A new cluster gets its level a moment after its founding.
        return Err(status(Kind::Transient, message));
    }
    if request.level >= LEVEL_OF_BLOCKS && !catalogue.has_blocks {
        let message =
            "the backup can be restored only after all state files are converted: see `kotoba upgrade status`";
        return Err(status(Kind::Transient, message));
    }
    let digest = request.digest.as_ref().try_into();
    Ok(RestoredBackup {
        id: snapshot.backup_id,
        of_cluster: snapshot.cluster_id,
        snapshot: Timestamp(snapshot.timestamp),
        digest: digest.map_err(|_| invalid("a digest has 32 bytes"))?,
        objects: request.objects,
        first_timestamp: Timestamp(last_timestamp + GAP),
        first_sequence: request.next_sequence + GAP,
        schema,
    })
}

/// Returns the databases and rules of a backup as a restore creates them, and whether they need a higher level than this one.
fn unbuilt_schema(bytes: &[u8], level: u32) -> Option<(Vec<u8>, bool)> {
    let mut all = ClusterSchema::decode(Some(bytes).filter(|bytes| bytes.len() <= MAX_SCHEMA_BYTES)?).ok()?;
    let is_number = |number: &u32| (1..=all.last_number).contains(number);
    let is_sound = all.last_number < u32::MAX / 2
        && all.databases.len() <= MAX_DATABASES
        && all.databases.keys().chain(&all.dropped).all(is_number)
        && all
            .databases
            .values()
            .all(|listed| check_database_name(&listed.name).is_ok());
    is_sound.then_some(())?;
    let mut is_too_new = all.last_number > 0 && level < LEVEL_OF_DATABASES;
    let others = all.databases.values_mut().map(|listed| &mut listed.rules);
    for rules in others.chain([&mut all.default_rules]) {
        let schema = Schema::decode(rules, &[]).ok()?.unbuilt().ok()?;
        let needs_level_4 = schema.needs_level_4();
        is_too_new |= level < LEVEL_OF_LARGE_SCHEMAS && schema.needs_level_2()
            || level < LEVEL_OF_TENANTS && needs_level_4
            || level < LEVEL_OF_STRICT_EXPIRY && schema.needs_level_5()
            || level < LEVEL_OF_SEARCH_OPTIONS && schema.has_options_of_level_3();
        *rules = if schema.rules.is_empty() && !needs_level_4 {
            Vec::new()
        } else if level >= LEVEL_OF_SUBSTRINGS {
            schema.with_substrings().encode()
        } else {
            schema.encode()
        };
    }
    Some((all.encode(), is_too_new))
}

/// The snapshot of the backup that this cluster restores. Another member may have begun the restore a moment ago.
async fn begun_restore(running: &MemberRuntime, backup_id: &str) -> Result<Timestamp, Status> {
    let catalogue = match running.catalogue.get() {
        catalogue if catalogue.restore.is_some() => catalogue,
        _ => Arc::new(newest_catalogue(running).await?),
    };
    match &catalogue.restore {
        Some(restore) if restore.backup.id == backup_id => Ok(restore.backup.snapshot),
        Some(_) | None => Err(status(
            Kind::Refused,
            "no restore of this backup was begun in this cluster",
        )),
    }
}

/// With all that was committed before the call: it is read behind a command that changes nothing, and that every level knows.
pub(super) async fn newest_catalogue(running: &MemberRuntime) -> Result<Catalogue, Status> {
    propose(running, Command::NoteLeaders { leaders: Vec::new() }).await?;
    let meta = running.meta.clone();
    let loaded = tokio::task::spawn_blocking(move || Catalogue::load(&meta.view().ok()?).ok()).await;
    let unreadable = || status(Kind::Transient, "the catalogue of this member cannot be read");
    loaded.ok().flatten().ok_or_else(unreadable)
}

pub(super) async fn propose(running: &MemberRuntime, command: Command) -> Result<(), Status> {
    match running.meta_client.propose(&command, PROPOSE_WITHIN).await {
        Ok(meta::Answer::Refused(reason)) => Err(status(Kind::Refused, reason)),
        Ok(_) => Ok(()),
        Err(error) => Err(status(Kind::NoLeader, error.to_string())),
    }
}

/// Asks the leader of the partition that holds a key.
async fn call(running: &MemberRuntime, key: &[u8], request: kotoba_transaction::Request) -> Result<Reply, Status> {
    if slot_of(key) >= SLOTS {
        return Err(status(Kind::Invalid, format!("a key begins with a slot below {SLOTS}")));
    }
    call_by_key(running.router.as_ref(), key, request)
        .await
        .map_err(of_call)
}

fn of_call(error: CallError) -> Status {
    let kind = match &error {
        CallError::Unavailable(_) => Kind::NoLeader,
        CallError::Failed(Failure::TooOld) => Kind::NotFound,
        CallError::Failed(Failure::TooLarge(_)) => Kind::Invalid,
        CallError::Failed(Failure::DiskFull(_)) => Kind::DiskFull,
        // A damaged replica was reported, and another one will lead.
        CallError::Unknown(_)
        | CallError::Failed(
            Failure::Broken(_)
            | Failure::Busy(_)
            | Failure::Locked
            | Failure::NotLeader { .. }
            | Failure::Unknown
            | Failure::Ended(_)
            | Failure::Frozen,
        ) => Kind::Transient,
    };
    status(kind, error.to_string())
}

#[cfg(test)]
mod tests {
    use kotoba_graph::schema::{self, Definition, PropertyTypes};

    use super::*;

    fn at_level(level: u32) -> Catalogue {
        Catalogue {
            level,
            ..Catalogue::default()
        }
    }

    #[test]
    fn a_backup_is_not_restored_before_the_cluster_has_its_formats() {
        let request_with = |kind: schema::Kind, count: usize| {
            let mut schema = Schema::default();
            for number in 0..count {
                let definition = Definition {
                    kind: kind.clone(),
                    of_edges: false,
                    label: format!("L{number}"),
                    properties: vec!["p".to_owned()],
                };
                schema.create(None, &definition).unwrap();
            }
            let mut request = BeginRestoreRequest {
                schema: schema.encode().into(),
                digest: vec![0; 32].into(),
                ..BeginRestoreRequest::default()
            };
            let snapshot = request.snapshot.get_or_insert_default();
            (snapshot.backup_id, snapshot.cluster_id) = ("backup".to_owned(), "cluster".to_owned());
            request
        };
        assert!(restored_backup(request_with(schema::Kind::Range, 256), 0, &at_level(1)).is_ok());
        let of_level_2 = || BeginRestoreRequest {
            level: 2,
            ..request_with(schema::Kind::Range, 0)
        };
        assert_eq!(
            [1, 2].map(|level| restored_backup(of_level_2(), 0, &at_level(level)).is_ok()),
            [false, true]
        );
        let of_level_3 = || BeginRestoreRequest {
            level: 3,
            ..of_level_2()
        };
        let is_restored = |has_blocks| {
            restored_backup(
                of_level_3(),
                0,
                &Catalogue {
                    has_blocks,
                    ..at_level(3)
                },
            )
            .is_ok()
        };
        assert_eq!([false, true].map(is_restored), [false, true]);
        for (kind, count) in [
            (schema::Kind::Range, 257),
            (schema::Kind::Typed(PropertyTypes::default()), 1),
        ] {
            assert!(restored_backup(request_with(kind.clone(), count), 0, &at_level(1)).is_err());
            assert!(restored_backup(request_with(kind, count), 0, &at_level(2)).is_ok());
        }
    }
}

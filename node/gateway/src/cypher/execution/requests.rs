//! Answers what the procedures of a statement ask for.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use kotoba_cypher::{Cell, ConnectionRequest, ErrorKind, Handle, Reply, Request};
use kotoba_graph::key::DatabaseId;
use kotoba_graph::limits::shortened;
use kotoba_graph::value::{Properties, Value};
use kotoba_projections::{Call, Caller};
use kotoba_state::ids::Timestamp;
use kotoba_state::meta::Actions;
use tokio::sync::Mutex;
use tokio::time::sleep;

use super::{Attempt, Prepared, Progress, now};
use crate::Gateway;
use crate::admission::Client;
use crate::changes::EventCursor;
use crate::cypher::activity::Activity;
use crate::cypher::audit::AuditedAction;
use crate::cypher::automation::{only_its_graph, utc_time};
use crate::cypher::contention::Fingerprint;
use crate::cypher::deferred::DeferredCommands;
use crate::cypher::import::{read_csv, shown};
use crate::cypher::projections::RunningJob;
use crate::cypher::{Failure, Options, Rights, code};

const MAX_AUDITED_REPETITIONS: usize = 16;
const MAX_AUDITED_DETAIL_BYTES: usize = 1_024;

impl Attempt {
    pub(super) async fn reply_to(&mut self, request: Request) -> Result<Reply, Failure> {
        let statement = self.running().inputs.statement.clone();
        let loaded_url = match &request {
            Request::OpenCsv { url, .. } => Some(url),
            Request::ReadText(request) => Some(&request.url),
            _ => None,
        };
        if let Some(url) = loaded_url {
            statement.rights()?.require(&self.gateway.name, Actions::LOAD)?;
            self.audit(&statement, AuditedAction::Load, &shown(url));
        }
        if self.automatic_subject().is_some()
            && matches!(
                request,
                Request::Transactions { .. } | Request::Connections(_) | Request::Command(_) | Request::ClearPlans
            )
        {
            return Err(only_its_graph());
        }
        let reply = match request {
            Request::Automation { request, is_in_batch } => {
                Reply::Maps(Box::pin(self.automate(*request, is_in_batch, &statement)).await?)
            }
            Request::OpenCsv { url, delimiter } => self.gateway.open_csv(self.client, &url, delimiter).await?,
            Request::ReadCsv(handle) => read_csv(handle).await?,
            Request::ReadText(request) => self.gateway.read_text(self.client, *request).await?,
            Request::Settings => Reply::Rows(statement.rights()?.settings()),
            Request::List(listing) => {
                let draft = self.deferred.as_deref().and_then(DeferredCommands::catalogue);
                Reply::Rows(statement.rights()?.list(listing, draft).await?)
            }
            Request::Status => Reply::Maps(vec![(self.gateway.status)().await]),
            Request::Transactions { terminate } => {
                // A termination must not happen twice.
                self.journal = None;
                if !terminate.is_empty() {
                    self.audit(&statement, AuditedAction::Termination, &terminate.join(", "));
                }
                Reply::Maps(self.gateway.transactions_of_cluster(&statement, terminate).await)
            }
            Request::Connections(request) => {
                self.journal = None;
                if let ConnectionRequest::Kill(ids) = &*request {
                    self.audit(&statement, AuditedAction::Termination, &ids.join(", "));
                }
                Reply::Rows(statement.rights()?.connections(*request).await?)
            }
            Request::NoteExport(description) => {
                self.audit(&statement, AuditedAction::Export, &description);
                Reply::Done
            }
            Request::Command(command) => {
                Box::pin(self.run_command(&command, &statement)).await?;
                Reply::Done
            }
            Request::AwaitIndex(name) => Reply::Succeeded(self.await_searched_index(&name).await?),
            Request::RefuseSnapshot(index) => return Err(self.older_than_index(&index).await),
            Request::Sleep(time) => {
                sleep(time).await;
                Reply::Done
            }
            Request::RenewInput => {
                self.batches.input_snapshot = None;
                Reply::Done
            }
            Request::StartCommit(changes) => Reply::Succeeded(self.start_commit(*changes)?),
            Request::FinishCommit => Reply::Succeeded(self.finish_commit().await?),
            Request::CurrentPosition => {
                let snapshot = self.snapshot_of_changes().await?;
                let (position, time_ms) = self.gateway.current_position(snapshot).await?;
                Reply::Rows(vec![vec![Value::String(position), utc_time(time_ms.cast_signed())]])
            }
            Request::EarliestPosition => {
                Reply::Rows(vec![vec![Value::String(self.gateway.earliest_position().await?)]])
            }
            Request::LastCommitted => {
                let last = self.gateway.last_committed().await;
                Reply::Rows(vec![vec![last.map_or(Value::Null, |at| at.0.cast_signed().into())]])
            }
            Request::OpenChanges { from, selectors } => {
                // A commit cannot check these reads, so a transaction that runs again could give other rows unnoticed.
                self.journal = None;
                let snapshot = self.snapshot_of_changes().await?;
                let cursor = EventCursor::open(&self.gateway, self.client, &from, selectors, snapshot).await?;
                if cursor.is_ahead && self.may_read_stale_data() {
                    let message = "the transaction has read a snapshot that is older than this position: run it again, or call \
                        the db.cdc procedures before any other read";
                    return Err(Failure::new(code::OUTDATED, message));
                }
                Reply::Opened {
                    handle: Arc::new(Mutex::new(cursor)),
                    name: String::new(),
                }
            }
            Request::ReadChanges(handle) => self.read_changes(&handle).await?,
            Request::Metadata => Reply::Maps(vec![self.activity.state().metadata.clone()]),
            Request::SetMetadata(metadata) => {
                self.activity.set_metadata(metadata);
                Reply::Done
            }
            Request::ClearPlans => {
                self.gateway.clear_plans();
                Reply::Done
            }
            Request::StatementStatistics { .. } if !statement.is_admin => {
                return Err(Failure::new(
                    code::FORBIDDEN,
                    "the statistics of statements need the role admin",
                ));
            }
            Request::StatementStatistics { resets, by_database } => {
                // Another run would give other rows, and must not reset them again.
                self.journal = None;
                Reply::Rows(self.gateway.statement_statistics_of_cluster(resets, by_database).await)
            }
            Request::Elapsed => Reply::Elapsed(now().saturating_sub(self.running().inputs.began)),
            Request::StartJob(call) => Box::pin(self.start_job(*call, &statement)).await?,
            Request::ContinueJob { job, rows } => {
                let running = self.running();
                // The limit of rows applies to each page, like the limit of time.
                running.rows = running.rows.min(1);
                let job: Arc<RunningJob> = job
                    .downcast()
                    .expect("the statement passes the handle that it was given");
                Box::pin(job.next_page(&self.gateway, rows)).await?
            }
        };
        // A change of a projection has taken effect when its job gives the last page.
        if matches!(reply, Reply::Job { job: None, .. }) && statement.is_unrepeatable.load(Ordering::Relaxed) {
            self.activity.note_effect();
        }
        Ok(reply)
    }

    pub(super) fn audit(&mut self, statement: &Prepared, action: AuditedAction, detail: &str) {
        if let Some(detail) = self.bounded_audit_detail(action, detail)
            && let Some(rights) = &statement.rights
        {
            self.activity
                .audit(&**rights, action, &statement.without_literals, detail);
        }
    }

    /// Returns what the audit log is to say of an action, if anything.
    ///
    /// A statement can repeat an action for each of its rows, and chooses the detail, so both are bounded.
    pub(super) fn bounded_audit_detail<'d>(&mut self, action: AuditedAction, detail: &'d str) -> Option<&'d str> {
        let earlier = &mut self.running().audited_actions;
        let repetitions = earlier.iter().filter(|other| **other == action).count();
        let detail = match repetitions {
            ..MAX_AUDITED_REPETITIONS => &detail[..detail.floor_char_boundary(MAX_AUDITED_DETAIL_BYTES)],
            MAX_AUDITED_REPETITIONS => "further actions of this kind in this statement are not logged",
            _ => return None,
        };
        earlier.push(action);
        Some(detail)
    }

    async fn start_job(&mut self, call: Call, statement: &Prepared) -> Result<Reply, Failure> {
        if self.gateway.database() == DatabaseId::EMPTY {
            return Err(Failure::new(
                code::FORBIDDEN,
                "the graph algorithms need a database that the user may read",
            ));
        }
        // A commit cannot check what a job has read, and a rollback does not undo what it has changed.
        self.journal = None;
        statement
            .is_unrepeatable
            .fetch_or(call.changes_projections(), Ordering::Relaxed);
        let caller = Caller {
            database: self.gateway.database().0,
            database_name: self.gateway.name.to_string(),
            user: statement
                .user
                .as_ref()
                .map(|user| user.name.clone())
                .unwrap_or_default(),
            is_admin: statement.is_admin,
            statement: self.activity.state().statement.clone(),
            seed: rand::random(),
        };
        RunningJob::start(&self.gateway, caller, call, self.options.reading.as_of).await
    }

    async fn read_changes(&mut self, handle: &Handle) -> Result<Reply, Failure> {
        let running = self.running();
        if running.is_discarded {
            return Ok(Reply::Done);
        }
        // The limit of rows applies to each page, like the limit of time.
        running.rows = running.rows.min(1);
        let cursor: &Mutex<EventCursor> = handle
            .downcast_ref()
            .expect("the statement passes the handle that it was given");
        let page = cursor.lock().await.next_page(&self.gateway).await?;
        Ok(page.map_or(Reply::Done, Reply::Rows))
    }

    async fn older_than_index(&mut self, name: &str) -> Failure {
        let name = shortened(name);
        if self.options.reading.as_of.is_some() {
            let message = format!("the index {name:?} did not exist at the time that is read: read a later time");
            return Failure::new(ErrorKind::ProcedureFailed.code(), message);
        }
        if let Err(failure) = self.gateway.refresh_schema().await {
            return failure;
        }
        let message = format!("the transaction began before the index {name:?} was built: run it again");
        Failure::new(code::OUTDATED, message)
    }
}

impl Prepared {
    pub(super) fn rights(&self) -> Result<&dyn Rights, Failure> {
        self.rights.as_deref().ok_or_else(only_its_graph)
    }
}

/// Runs a statement of the member itself, which only reads. It ends early once it has so many rows.
pub async fn read_alone(
    gateway: &Arc<Gateway>,
    client: Client,
    text: &str,
    parameters: Properties,
    as_of: Option<Timestamp>,
    most: usize,
) -> Result<Vec<Vec<Cell>>, Failure> {
    let planned = gateway.plan(client, text).await?;
    planned.compiled.plan.check(&parameters)?;
    let mut options = Options {
        is_read_only: true,
        ..Options::default()
    };
    options.reading.as_of = as_of;
    let activity = Arc::new(Activity::anonymous(gateway, client));
    let mut attempt = Attempt::new(gateway.clone(), client, options, activity);
    attempt.start(Arc::new(Prepared {
        plan: planned.compiled.plan,
        text: None,
        without_literals: planned.compiled.without_literals,
        parameters,
        bytes: 0,
        report: None,
        user: None,
        is_admin: false,
        is_read_only: true,
        rights: None,
        fingerprint: Fingerprint::of(text).in_database(gateway.database()),
        _plan_grant: planned.grant,
        lacked_memory: AtomicBool::new(false),
        is_unrepeatable: AtomicBool::new(false),
        was_short: Arc::default(),
        usage: None,
    }))?;
    let mut rows = Vec::new();
    while rows.len() < most {
        let (advanced, progress) = attempt.advance(true).await?;
        attempt = advanced;
        match progress {
            Progress::Rows(more) => rows.extend(more),
            Progress::Done(..) | Progress::Batch | Progress::Again => break,
        }
    }
    Ok(rows)
}

//! The statements and results of one client.
//!
//! A failure, or a call that is dropped, ends the transaction: the session is then to be reset.

mod audit;
mod database;
mod held;
mod limits;
mod retry;

use std::collections::BTreeMap;
use std::mem;
use std::pin::pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use futures::future::BoxFuture;
use kotoba_cypher::{Command, Effect, ErrorKind, Plan, leading_database};
use kotoba_graph::change::Moment;
use kotoba_graph::schema::DatabaseOptions;
use kotoba_graph::value::Properties;
use kotoba_state::ids::Timestamp;
use kotoba_state::meta::Actions;
use tokio::time::Instant;

use self::held::Held;
use super::activity::{Activity, Listed, Places};
use super::audit::PendingOutcome;
use super::automation::Duty;
use super::contention::Fingerprint;
use super::execution::{Attempt, Lost, Prepared, Progress};
use super::statements::{Compiled, Planned};
use super::{Failure, Notification, Options, Page, Rights, Statement, Summary, code};
use crate::Gateway;
use crate::admission::Client;

/// Of one transaction.
const MAX_OPEN_RESULTS: usize = 16;
/// Rows are taken out of those that are held in pages of at most so many.
const PAGE_ROWS: usize = 1_024;
/// In an explicit transaction, a statement that writes holds back this much of its rows, so that it can start over unseen.
const HELD_BACK_BYTES: usize = 4 << 20;

pub struct Session {
    /// The gateway of the default database.
    default: Arc<Gateway>,
    /// The gateway of the present or the next transaction.
    gateway: Arc<Gateway>,
    /// The client has chosen the database `system`, which has no graph.
    is_on_system: bool,
    /// What the statements of the transaction have needed so far.
    needed: Actions,
    client: Client,
    /// The options that the database had when the transaction began.
    database_options: DatabaseOptions,
    /// This is set between BEGIN and its end.
    is_explicit: bool,
    /// The rights with which the last statement began.
    rights: Option<Arc<dyn Rights>>,
    /// A statement that writes has begun, and is not committed yet.
    has_writes: bool,
    /// The last statement has begun again because its snapshot was outdated.
    was_outdated: bool,
    attempt: Option<Box<Attempt>>,
    options: Options,
    /// By the numbers of their statements. Only the last may be without its summary.
    results: BTreeMap<u64, Held>,
    statements: u64,
    is_committing: Arc<AtomicBool>,
    listed: Option<Listed>,
    /// The metadata of the next transaction.
    metadata: Properties,
    pending_outcome: Option<PendingOutcome>,
    /// This is set if the session has no client.
    duty: Option<Duty>,
}

impl Session {
    pub fn new(gateway: Arc<Gateway>, client: Client) -> Self {
        Session {
            default: gateway.clone(),
            gateway,
            is_on_system: false,
            needed: Actions::NONE,
            client,
            database_options: DatabaseOptions::default(),
            is_explicit: false,
            rights: None,
            has_writes: false,
            was_outdated: false,
            attempt: None,
            options: Options::default(),
            results: BTreeMap::new(),
            statements: 0,
            is_committing: Arc::default(),
            listed: None,
            metadata: Properties::new(),
            pending_outcome: None,
            duty: None,
        }
    }

    pub(super) fn on_duty(self, duty: Duty) -> Self {
        Session {
            metadata: duty.metadata(),
            duty: Some(duty),
            ..self
        }
    }

    /// Whether it has no transaction and no result.
    pub fn is_idle(&self) -> bool {
        !self.is_explicit && self.results.is_empty()
    }

    pub fn has_no_result(&self) -> bool {
        self.results.is_empty()
    }

    pub fn is_in_transaction(&self) -> bool {
        self.is_explicit
    }

    /// While it is set a call should not be dropped: its client would not hear the outcome of a commit.
    pub fn is_committing(&self) -> Arc<AtomicBool> {
        self.is_committing.clone()
    }

    /// Returns whether the transaction has done something that no rollback undoes, such as committing a batch.
    pub fn has_taken_effect(&self) -> bool {
        let listed = self.listed.as_ref();
        listed.is_some_and(|listed| listed.activity.has_taken_effect())
    }

    /// Returns a failure as the client is to hear it. A protocol must pass every failure through this before it resets the session.
    ///
    /// A driver must not repeat a transaction that has taken effect.
    pub fn reported(&self, failure: Failure) -> Failure {
        if !failure.is_retried() || !self.has_taken_effect() {
            return failure;
        }
        let message = format!(
            "the transaction has failed after a part of it had taken effect, so check the data before you repeat it ({})",
            failure.message
        );
        Failure::new(code::PARTLY_COMMITTED, message)
    }

    /// Gives up a call that was dropped for this cause, and returns what its client is to hear.
    ///
    /// The locks of the transaction are released, even if its commit continues.
    pub fn abandon(&self, cause: Failure) -> Failure {
        if let Ok(activity) = self.activity() {
            activity.terminated.cancel();
        }
        if !self.is_committing.load(Ordering::Relaxed) {
            return self.reported(cause);
        }
        let message = format!(
            "the commit may or may not take effect, so read the data before you repeat the transaction ({})",
            cause.message
        );
        Failure::new(code::UNKNOWN_OUTCOME, message)
    }

    /// Rolls back whatever is open.
    pub fn reset(&mut self) {
        (self.is_explicit, self.attempt, self.statements) = (false, None, 0);
        self.pending_outcome = None;
        self.results.clear();
        self.rights = None;
        self.listed = None;
        self.has_writes = false;
        self.needed = Actions::NONE;
    }

    /// Returns the value of `reading.as_of` for a moment.
    pub async fn snapshot_as_of(&mut self, moment: Moment) -> Result<Timestamp, Failure> {
        self.gateway.snapshot_as_of(moment).await
    }

    /// Sets the metadata of the next transaction, which `SHOW TRANSACTIONS` and the change stream show.
    pub fn set_metadata(&mut self, mut metadata: Properties) {
        // Other members read this when they list transactions.
        metadata.retain(|_, value| !value.has_vector_or_uuid() || self.gateway.knows_vectors());
        self.metadata = metadata;
    }

    fn open(&mut self, options: Options, rights: &dyn Rights) -> Box<Attempt> {
        // BEGIN may name a database that the user cannot access. The transaction must not be listed there.
        let is_hidden = self.is_explicit && !rights.actions_in(&self.gateway.name).contains(Actions::ACCESS);
        let listed_in = if is_hidden {
            self.default.empty_database()
        } else {
            self.gateway.clone()
        };
        let metadata = mem::take(&mut self.metadata);
        let (timeout, duty) = (self.timeout_of_database(), self.duty.clone());
        let listed = Listed::new(listed_in, self.client, rights, metadata, timeout, duty);
        let activity = self.listed.insert(listed).activity.clone();
        Attempt::new(self.gateway.clone(), self.client, options, activity)
    }

    fn activity(&self) -> Result<Arc<Activity>, Failure> {
        self.listed
            .as_ref()
            .map(|listed| listed.activity.clone())
            .ok_or_else(ended)
    }

    /// Notes whether the session waits for its client. Fails if its transaction was terminated.
    fn set_idle(&self, is_idle: bool) -> Result<(), Failure> {
        let Some(listed) = &self.listed else {
            return Ok(());
        };
        self.attempt.iter().for_each(|attempt| attempt.set_idle(is_idle));
        listed.activity.set_idle(is_idle);
        listed.activity.check()
    }

    pub fn begin(&mut self, options: Options, rights: &dyn Rights) -> Result<(), Failure> {
        self.expect_idle()?;
        if !rights.actions_in(&self.gateway.name).contains(Actions::ACCESS) {
            rights.require_some_database()?;
        }
        self.choose_tenants(rights);
        let place = self.take_place_of_member(self.client.without_database())?;
        self.is_explicit = true;
        self.statements = 0;
        self.options = options;
        self.attempt = Some(self.open(self.with_timeout_of_database(options), rights).explicit());
        self.activity()?.places().of_member = Some(place);
        Ok(())
    }

    /// Gives the number of the result, and the names of its columns. Nothing runs before its rows are asked for. The options are
    /// those of a statement that is its own transaction.
    pub fn run(
        &mut self,
        mut statement: Statement,
        options: Options,
        rights: Arc<dyn Rights>,
    ) -> BoxFuture<'_, Result<(u64, Vec<String>), Failure>> {
        Box::pin(async move {
            if let Some(reason) = self.gateway.closed_because() {
                return Err(Failure::new(code::UNAVAILABLE, reason));
            }
            self.set_idle(false)?;
            if let Some(name) = leading_database(&statement.text) {
                Box::pin(self.follow_use(&name, rights.as_ref())).await?;
                self.set_idle(false)?;
            }
            if self.is_idle() {
                self.needed = Actions::NONE;
                self.choose_tenants(rights.as_ref());
            }
            self.require(Actions::READING, rights.as_ref())?;
            let Planned { compiled, grant } = self.gateway.plan(self.client, &statement.text).await?;
            let Compiled {
                plan,
                without_literals,
                may_have_credentials,
                was_short,
            } = compiled;
            if plan.writes {
                rights.may_write()?;
            }
            // A command checks its own rights when it runs.
            if plan.writes && plan.command.is_none() {
                self.require(Actions::WRITING, rights.as_ref())?;
                self.gateway.check_access(&self.database_options)?;
            }
            plan.check_database(&self.gateway.name)?;
            plan.check(&statement.parameters)?;
            kotoba_cypher::normalize_points(&mut statement.parameters)?;
            let in_force = self.attempt.as_ref().filter(|_| self.is_in_transaction());
            let in_force = in_force.map_or(options, |attempt| attempt.options());
            check_place(&plan, self.is_on_system, in_force)?;
            if needs_current_rights(&plan, in_force) {
                rights.confirm_admission().await?;
            }
            if self.is_in_transaction() && plan.needs_implicit_transaction && !in_force.allows_batches {
                let message = "a query with CALL { … } IN TRANSACTIONS can only be executed in an implicit transaction, \
                    but tried to execute in an explicit transaction: use session.run, or begin the transaction with txType IMPLICIT";
                return Err(Failure::new(code::IMPLICIT_ONLY, message));
            } else if self.is_in_transaction() {
                self.finish_statement(true).await?;
            } else {
                self.expect_idle()?;
                let is_read_only = options.is_read_only || !plan.writes;
                self.options = Options {
                    is_read_only,
                    ..self.with_timeout_of_database(options)
                };
                let attempt = self.open(self.options, rights.as_ref());
                self.attempt = Some(if plan.has_batches { attempt } else { attempt.first() });
            }
            if self.results.len() == MAX_OPEN_RESULTS {
                return Err(invalid(&format!(
                    "a transaction has at most {MAX_OPEN_RESULTS} open results: read or discard some"
                )));
            }
            self.take_place_of_database(&plan)?;
            self.audit_statement(&plan, &without_literals, &rights)?;
            let usage = self.gateway.usage_of_call(without_literals.clone());
            let shown = match &plan.command {
                Some(Command::Administration(command)) => command.shown_text().unwrap_or(&statement.text),
                // Only an admin may read the statement of a trigger. The metadata of the transaction name the trigger.
                _ if matches!(self.duty, Some(Duty::Trigger { .. })) => "",
                _ if may_have_credentials => &*without_literals,
                _ => &statement.text,
            };
            self.activity()?.replace_statement(shown, Some(usage.clone()));
            let fingerprint = Fingerprint::of(&statement.text).in_database(self.gateway.database());
            let (
                number,
                names,
                Statement {
                    text,
                    parameters,
                    bytes,
                },
            ) = (self.statements, plan.names.clone(), statement);
            let statement = Arc::new(Prepared {
                text: (plan.fragment.is_some() || !self.gateway.database().is_default()).then_some(text),
                plan,
                without_literals,
                parameters,
                bytes,
                report: self.duty.as_ref().and_then(Duty::report).cloned(),
                user: rights.user(),
                is_admin: rights.is_admin(),
                is_read_only: in_force.is_read_only || in_force.reading.as_of.is_some(),
                rights: Some(rights.clone()),
                fingerprint,
                _plan_grant: grant,
                was_short,
                usage: Some(usage),
                lacked_memory: AtomicBool::new(false),
                is_unrepeatable: AtomicBool::new(false),
            });
            self.has_writes |= statement.plan.writes;
            self.was_outdated = false;
            self.rights = Some(rights);
            self.attempt.as_mut().ok_or_else(ended)?.start(statement.clone())?;
            self.statements += 1;
            self.results.insert(number, Held::of(statement));
            self.set_idle(true)?;
            Ok((number, names))
        })
    }

    /// Tells that the client wants no more rows of a result, or of the last one. It still has to pull them, to get the summary.
    pub fn discard(&mut self, result: Option<u64>) {
        let is_running = result.is_none_or(|number| number == self.statements.wrapping_sub(1));
        if let Some(attempt) = self.attempt.as_mut().filter(|_| is_running) {
            attempt.discard_rows();
        }
    }

    /// At most so many rows of a result, or of the last one; at least one, or its summary.
    pub fn pull(&mut self, result: Option<u64>, most: usize) -> BoxFuture<'_, Result<Page, Failure>> {
        Box::pin(async move {
            let number = result.unwrap_or(self.statements.wrapping_sub(1));
            let is_empty = |held: &Held| held.rows.is_empty() && held.summary.is_none();
            self.set_idle(false)?;
            self.confirm_rights().await?;
            while self.results.get(&number).is_some_and(is_empty) {
                self.produce_rows().await?;
            }
            self.set_idle(true)?;
            let held = self
                .results
                .get_mut(&number)
                .ok_or_else(|| invalid("there is no such result"))?;
            held.is_seen = true;
            let rows = Vec::from_iter(held.rows.drain(..most.min(PAGE_ROWS).min(held.rows.len())));
            held.statement.usage.iter().for_each(|usage| usage.add_rows(rows.len()));
            if !held.rows.is_empty() {
                return Ok(Page {
                    rows,
                    summary: None,
                    _grant: None,
                });
            }
            let summary = held.summary.take();
            let grant = held.grant.take();
            (held.bytes, held.memory) = (0, 0);
            if summary.is_some() {
                self.results.remove(&number);
            }
            if self.is_idle() {
                self.listed = None;
            }
            Ok(Page {
                rows,
                summary,
                _grant: grant,
            })
        })
    }

    /// A statement that lacked memory, or whose snapshot is older than the index it searches, begins once more. It has to be
    /// its own transaction, and its client must have seen nothing of it.
    async fn produce_rows(&mut self) -> Result<(), Failure> {
        let statement = self.last()?.statement.clone();
        let lacked_memory = || statement.lacked_memory.load(Ordering::Relaxed);
        let can_repeat =
            !(self.is_in_transaction() || self.last()?.has_had_rows || statement.plan.has_batches || lacked_memory());
        let began = Instant::now();
        let produced = match !self.is_in_transaction() && !self.options.is_read_only {
            true => self.write_and_commit().await,
            false if statement.plan.has_batches => self
                .run_until_held(self.held_bytes_of_batches())
                .await
                .map_err(|failure| retry::partly_committed(&statement, failure)),
            false if statement.plan.writes => {
                self.run_until_held(HELD_BACK_BYTES.min(self.gateway.query_limits.memory_bytes / 4))
                    .await
            }
            false => self.step(true).await,
        };
        if let Err(failure) = &produced
            && failure.code == code::DATABASE_NOT_FOUND
            && self.duty.is_none()
        {
            return Box::pin(self.begin_in_replacement(failure.clone(), statement.clone(), can_repeat)).await;
        }
        let is_outdated = self.options.is_read_only
            && produced.as_ref().is_err_and(|failure| failure.code == code::OUTDATED)
            && !mem::replace(&mut self.was_outdated, true);
        let can_repeat = can_repeat && !statement.is_unrepeatable.load(Ordering::Relaxed);
        if produced.is_err() && can_repeat && (lacked_memory() || is_outdated) {
            self.options.timeout = self
                .options
                .timeout
                .map(|timeout| timeout.saturating_sub(began.elapsed()));
            return self.restart(statement, self.options.timeout);
        }
        produced
    }

    fn restart(&mut self, statement: Arc<Prepared>, timeout: Option<Duration>) -> Result<(), Failure> {
        *self.last()? = Held::of(statement.clone());
        let attempt = Attempt::new(
            self.gateway.clone(),
            self.client,
            Options {
                timeout,
                ..self.options
            },
            self.activity()?,
        );
        self.attempt.insert(attempt).start(statement)
    }

    async fn confirm_rights(&mut self) -> Result<(), Failure> {
        let Some(rights) = &self.rights else {
            return Ok(());
        };
        rights.confirm(&self.gateway.name, self.needed, self.has_writes).await
    }

    /// Statements whose results are open run to their end first.
    pub fn commit(&mut self) -> BoxFuture<'_, Result<Timestamp, Failure>> {
        Box::pin(async move {
            if !self.is_in_transaction() {
                return Err(invalid("there is no transaction to commit"));
            }
            self.set_idle(false)?;
            self.discard(None);
            self.finish_statement(false).await?;
            let committed = match self.commit_transaction().await {
                Err(failure) if failure.code == code::DATABASE_NOT_FOUND => {
                    Err(Box::pin(self.explain_drop(failure)).await)
                }
                committed => committed,
            };
            let committed = committed.map_err(|failure| self.reported(failure));
            self.reset();
            committed
        })
    }

    fn expect_idle(&self) -> Result<(), Failure> {
        match self.is_idle() {
            true => Ok(()),
            false => Err(invalid("a transaction or a result is still open")),
        }
    }

    /// Advances the last statement, which has no summary yet. One that only reads, and is its own transaction, ends that with it.
    async fn step(&mut self, keeps_rows: bool) -> Result<(), Failure> {
        let (activity, is_seen) = (self.activity()?, self.last()?.is_seen);
        let advancing = pin!(self.attempt.take().ok_or_else(ended)?.advance(is_seen));
        let (attempt, progress) = activity.unless_terminated(advancing).await?;
        let (wants_notifications, has_written) = (attempt.options().wants_notifications, attempt.has_written());
        self.attempt = Some(attempt);
        let (counters, description, warnings) = match progress {
            Progress::Rows(rows) if keeps_rows => return self.hold(rows),
            Progress::Rows(_) => return Ok(()),
            Progress::Again => {
                let held = self.last()?;
                *held = Held::of(held.statement.clone());
                return Ok(());
            }
            Progress::Batch => return self.confirm_rights().await,
            Progress::Done(counters, description, warnings) => {
                (counters, description.map(|description| *description), warnings)
            }
        };
        let bookmark = match !self.is_in_transaction() && self.options.is_read_only {
            true => Some(self.commit_attempt().await.map_err(|lost| lost.failure)?),
            false => None,
        };
        let plan = self.last()?.statement.plan.clone();
        let language = plan.language.unwrap_or(self.gateway.query_limits.default_language);
        let mut notifications = if wants_notifications && !plan.mentions.is_empty() {
            self.gateway.notifications(self.client, &plan, has_written).await
        } else {
            Vec::from_iter(
                plan.command
                    .as_ref()
                    .and_then(|command| Notification::of_command(command, counters)),
            )
        };
        notifications.extend(warnings);
        let held = self.last()?;
        held.summary = Some(Summary {
            language,
            notifications,
            counters,
            description,
            changes_schema: held.statement.plan.effect == Effect::ChangesSchema,
            has_rows: held.has_had_rows,
            returns: !held.statement.plan.names.is_empty(),
            writes: held.statement.plan.effect != Effect::Reads,
            bookmark,
        });
        Ok(())
    }

    fn last(&mut self) -> Result<&mut Held, Failure> {
        self.results.values_mut().next_back().ok_or_else(ended)
    }

    /// Runs the last statement until it ends, or until its waiting rows take so much memory.
    async fn run_until_held(&mut self, bytes: usize) -> Result<(), Failure> {
        while self.last()?.summary.is_none() && self.last()?.memory < bytes {
            self.step(true).await?;
        }
        Ok(())
    }

    async fn finish_statement(&mut self, keeps_rows: bool) -> Result<(), Failure> {
        while self
            .results
            .values()
            .next_back()
            .is_some_and(|held| held.summary.is_none())
        {
            self.step(keeps_rows).await?;
        }
        Ok(())
    }

    async fn commit_attempt(&mut self) -> Result<Timestamp, Lost> {
        let (mut attempt, activity) = (self.attempt.take().ok_or_else(ended)?, self.activity()?);
        let deferred = attempt.take_deferred();
        if self.has_writes {
            attempt = activity.unless_terminated(pin!(attempt.before_commit())).await?;
        }
        let mut commands = None;
        if let Some(deferred) = deferred {
            let rights = self.rights.clone().ok_or_else(ended)?;
            let mut check = Box::pin(deferred.check_again(self.default.clone(), rights, activity.clone()));
            commands = Some(activity.unless_terminated(check.as_mut()).await?);
        }
        if self.has_writes || commands.is_some() {
            self.confirm_rights().await?;
        }
        activity.set_closing(true);
        activity.check()?;
        self.is_committing.store(true, Ordering::Relaxed);
        let outcome_before = self.replace_outcome(audit::UNKNOWN);
        let has_written = attempt.has_written();
        let mut committed = attempt.commit().await;
        self.audit_commit(committed.as_ref().err().map(|lost| &lost.failure), outcome_before);
        if committed.is_ok() && (has_written || commands.is_some()) {
            activity.note_effect();
            if let Some(commands) = commands
                && let Err(failure) = Box::pin(commands.apply(has_written)).await
            {
                committed = Err(failure.into());
            }
        }
        self.is_committing.store(false, Ordering::Relaxed);
        self.has_writes &= committed.is_err();
        activity.set_closing(committed.is_ok());
        if committed.is_ok() {
            *activity.places() = Places::default();
        }
        committed
    }
}

/// Returns false for a statement that a member may run without a majority. Its rights may lag, as its data do.
fn needs_current_rights(plan: &Plan, options: Options) -> bool {
    let is_administration = matches!(plan.command, Some(Command::Administration(_)));
    plan.writes || is_administration || (plan.reads && options.reading.needs_majority())
}

/// Refuses a statement that does not fit its database or its access mode.
fn check_place(plan: &Plan, is_on_system: bool, options: Options) -> Result<(), Failure> {
    if is_on_system && (plan.reads || plan.writes) {
        let message = "the database `system` has no graph: use the database `neo4j`";
        return Err(Failure::new(ErrorKind::Semantic.code(), message));
    }
    if options.is_read_only && matches!(plan.command, Some(Command::Administration(_))) {
        let message = "the statement changes a user, a role or a database, but its transaction is read-only";
        return Err(Failure::new(code::ACCESS_MODE, message));
    }
    Ok(())
}

fn invalid(message: &str) -> Failure {
    Failure::new(code::INVALID_REQUEST, message)
}

fn ended() -> Failure {
    Failure::new(code::TERMINATED, "the transaction has ended")
}

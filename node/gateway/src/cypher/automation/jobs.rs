//! Runs the jobs of all databases on the member that leads the meta group.
//!
//! A run writes its due time into a key of its job, in its own transaction. Two leaders therefore cannot both commit a run.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use futures::StreamExt;
use futures::stream::FuturesUnordered;
use kotoba_graph::key::{self, DatabaseId};
use kotoba_graph::schema::{Job, JobEnd, Schema};
use kotoba_state::meta::Catalogue;
use tokio::time::Instant;
use tracing::warn;

use super::duty::may_write_to;
use super::runs::shortened_error;
use super::{Duty, Subject};
use crate::Gateway;
use crate::admission::Client;
use crate::cypher::{Failure, code};

const LOOK_EVERY: Duration = Duration::from_millis(200);
const JOBS_AT_ONCE: usize = 2;
/// A run that has failed for a passing reason is tried again after this time.
const RETRY_AFTER_MS: u64 = 1_000;
/// This code never reaches a client.
const ALREADY_RUN: &str = "Kotoba.Job.AlreadyRun";
pub(super) const OWNER_IS_GONE: &str = "its creator was dropped: create the job again";

/// One run of a job.
#[derive(Clone)]
pub struct DueRun {
    pub name: String,
    pub job: Job,
    due_ms: u64,
    /// The key was written before the run, because the statement commits in batches.
    pub is_claimed: bool,
}

impl DueRun {
    pub fn key(&self, schema: &Schema) -> Vec<u8> {
        key::job_progress(schema.options.slots.bounds().0, self.job.place)
    }

    /// Returns the due time in a stored value, unless it is that of an earlier job at the same place.
    fn last_due_ms(&self, stored: Option<&[u8]>) -> Option<u64> {
        let due = stored?.strip_prefix(&self.job.id.to_be_bytes())?;
        Some(u64::from_be_bytes(due.try_into().ok()?))
    }

    /// Returns the next value of the key. Fails if another run has taken effect within one period before this one.
    pub fn value_after(&self, stored: Option<&[u8]>) -> Result<Vec<u8>, Failure> {
        let is_due = |last_ms| period_ms(&self.job).is_some_and(|period_ms| last_ms + period_ms <= self.due_ms);
        if !self.last_due_ms(stored).is_none_or(is_due) {
            return Err(Failure::new(ALREADY_RUN, "another member has run the job"));
        }
        Ok([self.job.id.to_be_bytes(), self.due_ms.to_be_bytes()].concat())
    }
}

fn period_ms(job: &Job) -> Option<u64> {
    job.rate_s.map(|rate_s| u64::from(rate_s) * 1_000)
}

/// What the leader remembers of a job.
#[derive(Clone, Default)]
struct Schedule {
    /// A run that has failed or changed nothing has not written the key.
    last_due_ms: Option<u64>,
    not_before_ms: u64,
    /// The job has ended, but the schema does not say so yet.
    end: Option<JobEnd>,
}

type Schedules = BTreeMap<(DatabaseId, u64), Schedule>;

/// A job that wants a turn.
struct Candidate {
    gateway: Arc<Gateway>,
    name: String,
    job: Job,
    schedule: Schedule,
}

impl Gateway {
    /// Never returns.
    pub(super) async fn schedule_jobs(self: &Arc<Self>) {
        let (mut schedules, mut busy) = (Schedules::new(), BTreeSet::new());
        let mut turns = FuturesUnordered::new();
        loop {
            let catalogue = self.schemas.catalogue();
            if !self.schemas.meta().is_leader() {
                turns.clear();
                busy.clear();
            }
            let candidates = self.waiting_jobs(&mut schedules);
            if let Some(now_ms) = self.clocks().map(|clocks| clocks.median_ms) {
                for candidate in candidates {
                    let is_due = candidate.schedule.not_before_ms <= now_ms;
                    if is_due && turns.len() < JOBS_AT_ONCE && busy.insert(candidate.gateway.database()) {
                        turns.push(candidate.take_turn(now_ms));
                    }
                }
            }
            let has_other_users = |now: &Catalogue| now.access.users.len() != catalogue.access.users.len();
            tokio::select! {
                Some((job, schedule)) = turns.next() => {
                    busy.remove(&job.0);
                    let end = schedules.remove(&job).and_then(|before| before.end);
                    schedules.insert(job, Schedule { end: end.or(schedule.end), ..schedule });
                }
                _ = self.schemas.wait_for(Instant::now() + LOOK_EVERY, has_other_users) => {}
            }
        }
    }

    /// Returns the jobs that may run or have to be ended. The one that has waited longest comes first.
    fn waiting_jobs(self: &Arc<Self>, schedules: &mut Schedules) -> Vec<Candidate> {
        let (mut before, mut candidates) = (std::mem::take(schedules), Vec::new());
        for gateway in self.databases_to_automate() {
            let Ok(schema) = gateway.schemas.get().map(|decoded| decoded.newest) else {
                continue;
            };
            for (name, job) in schema.automation.jobs.iter().filter(|(_, job)| job.end.is_none()) {
                let id = (gateway.database(), job.id);
                let schedule = schedules.entry(id).or_insert(before.remove(&id).unwrap_or_default());
                let is_gone = |owner: &String| !self.schemas.catalogue().access.users.contains_key(owner);
                // The owner of an inherited job may still be restored or created.
                if schedule.end.is_none() && !job.is_inherited && job.owner.as_ref().is_some_and(is_gone) {
                    schedule.end = Some(JobEnd::Failed(OWNER_IS_GONE.to_owned()));
                    schedule.not_before_ms = 0;
                }
                if schedule.end.is_some() || gateway.why_job_is_paused(&schema, job).is_none() {
                    candidates.push(Candidate {
                        gateway: gateway.clone(),
                        name: name.clone(),
                        job: job.clone(),
                        schedule: schedule.clone(),
                    });
                }
            }
        }
        candidates.sort_by_key(|candidate| candidate.schedule.not_before_ms);
        candidates
    }

    /// Returns why this database runs no job and expires nothing.
    pub(super) fn why_paused(&self, schema: &Schema) -> Option<String> {
        if let Err(failure) = self.check_writable().and_then(|()| self.check_access(&schema.options)) {
            return Some(failure.message);
        }
        schema.options.are_jobs_off.then(|| {
            format!(
                "jobs and expiry are off, as after a restore or a copy: an admin starts them with \
                 ALTER DATABASE `{}` SET OPTION jobs 'on'",
                self.name
            )
        })
    }

    pub(super) fn why_job_is_paused(&self, schema: &Schema, job: &Job) -> Option<String> {
        self.why_paused(schema).or_else(|| {
            let owner = job.owner.as_ref()?;
            let access = &self.schemas.catalogue().access;
            if !access.users.contains_key(owner) {
                return Some("its creator is no user of this cluster: create that user, or the job, again".to_owned());
            }
            let may_write = may_write_to(access, owner, &self.name);
            (!may_write).then(|| "its creator is suspended, or may not write to this database".to_owned())
        })
    }

    /// Ends the jobs of a user in all databases, so that a new user with the same name does not get them.
    ///
    /// An inherited job whose owner is missing waits for a user of that name, so it is not ended.
    pub async fn end_jobs_of(self: &Arc<Self>, user: &str) -> Result<(), Failure> {
        let catalogue = self.schemas.catalogue();
        let others = catalogue.databases.existing();
        let others = others.filter_map(|(number, _)| self.other_database(number).ok());
        let exists = catalogue.access.users.contains_key(user);
        for gateway in Vec::from_iter(others.chain([self.clone()])) {
            let is_owned =
                |job: &Job| job.end.is_none() && job.owner.as_deref() == Some(user) && (exists || !job.is_inherited);
            let schema = gateway.schemas.get();
            if schema.is_ok_and(|schema| schema.newest.automation.jobs.values().any(is_owned)) {
                let end = JobEnd::Failed(OWNER_IS_GONE.to_owned());
                gateway.end_jobs(is_owned, &end).await?;
            }
        }
        Ok(())
    }

    async fn end_jobs(&self, is_chosen: impl Fn(&Job) -> bool, end: &JobEnd) -> Result<(), Failure> {
        let change = |schema: &mut Schema| {
            let mut automation = schema.automation.clone();
            for job in automation.jobs.values_mut().filter(|job| is_chosen(job)) {
                job.end.get_or_insert_with(|| end.clone());
            }
            schema.set_automation(automation);
        };
        Ok(self.schemas.change(change).await?)
    }
}

impl Candidate {
    async fn take_turn(mut self, now_ms: u64) -> ((DatabaseId, u64), Schedule) {
        let (began, id) = (Instant::now(), self.job.id);
        let mut outcome = Ok(());
        if self.schedule.end.is_none() {
            outcome = self.run_if_due(now_ms).await;
        }
        if let Some(end) = &self.schedule.end {
            outcome = self.gateway.end_jobs(|job| job.id == id, end).await;
        }
        if self.job.is_inherited && self.schedule.last_due_ms.is_some() && self.schedule.end.is_none() {
            outcome = outcome.and(self.adopt().await);
        }
        // A job that takes longer than its period queues behind those that have become due meanwhile.
        let ended_ms = now_ms + began.elapsed().as_millis() as u64;
        let rest_ms = if outcome.is_ok() && self.schedule.end.is_none() {
            0
        } else {
            RETRY_AFTER_MS
        };
        self.schedule.not_before_ms = self.schedule.not_before_ms.max(ended_ms + rest_ms);
        ((self.gateway.database(), id), self.schedule)
    }

    /// Notes that an inherited job has run here. From then on it ends when its owner is dropped.
    async fn adopt(&self) -> Result<(), Failure> {
        let change = |schema: &mut Schema| {
            let mut automation = schema.automation.clone();
            for job in automation.jobs.values_mut().filter(|job| job.id == self.job.id) {
                job.is_inherited = false;
            }
            schema.set_automation(automation);
        };
        Ok(self.gateway.schemas.change(change).await?)
    }

    /// Fails if the same due time should be tried again.
    async fn run_if_due(&mut self, now_ms: u64) -> Result<(), Failure> {
        let mut run = DueRun {
            name: self.name.clone(),
            job: self.job.clone(),
            due_ms: now_ms,
            is_claimed: false,
        };
        let (gateway, subject) = (self.gateway.clone(), Subject::Job(self.job.id));
        let (_, stored) = gateway.read_key(run.key(&gateway.schemas.get()?.newest)).await?;
        let stored_ms = run.last_due_ms(stored.as_deref());
        if let Some(stored_ms) = stored_ms.filter(|_| !self.job.is_inherited) {
            gateway.update_last_run(subject, |last| last.time_ms = last.time_ms.max(stored_ms));
        }
        match (stored_ms.max(self.schedule.last_due_ms), period_ms(&self.job)) {
            (None, _) if !self.job.is_inherited => {}
            // The source may have run the present due time, and its effects may be here.
            (None, Some(_)) => return gateway.claim(&run).await,
            (None, None) => return self.end_with_doubt("it was submitted before a restore, a copy or a promotion"),
            (Some(_), None) if gateway.has_batches(&self.job).await? => {
                return self.end_with_doubt("it was interrupted after it had begun");
            }
            (Some(_), None) => {
                self.schedule.end = Some(JobEnd::Done);
                return Ok(());
            }
            (Some(last_ms), Some(period_ms)) if now_ms < last_ms + period_ms => {
                self.schedule.not_before_ms = last_ms + period_ms;
                return Ok(());
            }
            (Some(last_ms), Some(period_ms)) => run.due_ms = now_ms - (now_ms - last_ms) % period_ms,
        }
        let due_ms = run.due_ms;
        let failure = match gateway.run_job(run).await {
            Err(failure) if failure.code == ALREADY_RUN => return Err(failure),
            outcome => outcome.err(),
        };
        gateway.note_run(subject, Duration::from_millis(now_ms - due_ms), failure.as_ref());
        if let Some(failure) = failure.as_ref().filter(|failure| is_passing(failure)) {
            return Err(failure.clone());
        }
        self.schedule.last_due_ms = Some(due_ms);
        self.schedule.not_before_ms = due_ms + period_ms(&self.job).unwrap_or(0);
        let is_last = self.job.rate_s.is_none();
        self.schedule.end = match failure {
            None => is_last.then_some(JobEnd::Done),
            Some(failure) => {
                let (database, error) = (&*gateway.name, shortened_error(&failure));
                warn!(database, job = self.name, error, "a job has failed");
                // A slow disk or a busy member can be the cause of a timeout.
                let is_timeout = [code::TIMED_OUT, code::CLIENT_TIMED_OUT].contains(&failure.code);
                (is_last || (self.job.ends_on_error && !is_timeout)).then_some(JobEnd::Failed(error))
            }
        };
        Ok(())
    }

    fn end_with_doubt(&mut self, reason: &str) -> Result<(), Failure> {
        let error = format!("{reason}, and may not have run to its end: check its effects, and submit it again");
        self.schedule.end = Some(JobEnd::Failed(error));
        Ok(())
    }
}

impl Gateway {
    async fn has_batches(&self, job: &Job) -> Result<bool, Failure> {
        let planned = self.plan(Client::NONE, &job.statement.text).await?;
        Ok(planned.compiled.plan.has_batches)
    }

    async fn run_job(self: &Arc<Self>, mut run: DueRun) -> Result<(), Failure> {
        if self.has_batches(&run.job).await? {
            self.claim(&run).await?;
            run.is_claimed = true;
        }
        let (text, parameters) = (run.job.statement.text.clone(), run.job.statement.parameters());
        self.perform(Duty::Job(run), text, parameters).await.map(drop)
    }

    /// Writes the due time of a run in a transaction of its own.
    async fn claim(&self, run: &DueRun) -> Result<(), Failure> {
        let schema = self.schemas.get()?.for_writers;
        Duty::Job(run.clone()).check(&schema)?;
        let (snapshot, stored) = self.read_key(run.key(&schema)).await?;
        let value = run.value_after(stored.as_deref())?;
        self.write_key(snapshot, run.key(&schema), value, Some(schema.version))
            .await
    }
}

/// Returns whether a failure comes from the state of the cluster rather than from the statement.
pub(super) fn is_passing(failure: &Failure) -> bool {
    let others = [
        code::UNKNOWN_OUTCOME,
        code::PARTLY_COMMITTED,
        code::TERMINATED,
        code::ACCESS_MODE,
        code::DATABASE_NOT_FOUND,
    ];
    failure.code.starts_with("Neo.TransientError.") || others.contains(&failure.code)
}

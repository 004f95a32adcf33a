//! What a commit does for triggers and jobs: it runs the triggers of the phase `before`, and records the due time of a job.

use std::sync::Arc;
use std::sync::atomic::AtomicBool;
use std::time::Duration;

use futures::future::BoxFuture;
use kotoba_cypher::ChangeReport;
use kotoba_graph::limits::shortened;
use kotoba_graph::read::{Answer, Read};
use kotoba_graph::schema::{Phase, Schema, Trigger};
use kotoba_state::ids::Timestamp;
use kotoba_state::kv::Key;
use tokio::time::Instant;

use super::replay::Inputs;
use super::{Attempt, Prepared, Progress, SHORT_BYTES, now};
use crate::cypher::automation::{Committed, Duty, DutyRights, FollowUp, Subject, trigger_parameters};
use crate::cypher::contention::Fingerprint;
use crate::cypher::{Failure, code};

const RECORDS_PER_READ: usize = 1_024;

/// The schema under which a transaction commits, with the report for the triggers that run after its commit.
pub(super) struct CommitRules {
    pub schema: Arc<Schema>,
    report: Option<Arc<ChangeReport>>,
}

/// A committed transaction. Its later triggers run when the commit has given back its memory, which they may need.
pub(super) struct Written {
    timestamp: Timestamp,
    follow_up: Option<Box<FollowUp>>,
    later_triggers: Option<Box<Committed>>,
}

impl Written {
    /// Returns the client's bookmark.
    pub async fn finish(self) -> Timestamp {
        if let Some(follow_up) = self.follow_up {
            Box::pin(follow_up.store()).await;
        }
        match self.later_triggers {
            Some(committed) => committed.fire().await,
            None => self.timestamp,
        }
    }
}

impl Attempt {
    /// Chooses the schema of the commit, and runs its triggers of the phase `before`. A fence stops the commit if it is outdated.
    pub async fn before_commit(mut self: Box<Self>) -> Result<Box<Self>, Failure> {
        let has_nothing = self.has_nothing_to_commit();
        if has_nothing && self.activity.duty.is_none() {
            return Ok(self);
        }
        let schema = self.gateway.schemas.get()?.for_writers;
        self.activity.duty.iter().try_for_each(|duty| duty.check(&schema))?;
        if has_nothing {
            return Ok(self);
        }
        // The writes of a trigger fire no trigger.
        let is_trigger = matches!(self.activity.duty, Some(Duty::Trigger { .. }));
        if is_trigger || schema.automation.active_triggers().next().is_none() {
            self.transaction.rules = Some(CommitRules { schema, report: None });
            return Ok(self);
        }
        self.run_triggers(schema).await
    }

    fn run_triggers(mut self: Box<Self>, schema: Arc<Schema>) -> BoxFuture<'static, Result<Box<Self>, Failure>> {
        Box::pin(async move {
            self.transaction.changes.check_deleted_nodes()?;
            let (before, later): (Vec<_>, Vec<_>) = schema
                .automation
                .active_triggers()
                .partition(|(_, trigger)| trigger.phase() == Phase::Before);
            if let Some(report) = self.report_for(&before).await? {
                let gateway = self.gateway.clone();
                for (name, trigger) in before {
                    let outcome = self.run_trigger(name, trigger, report.clone()).await;
                    let failure = outcome.as_ref().err();
                    if failure.is_none_or(|failure| failure.code == code::TRIGGER_FAILED) {
                        gateway.note_run(Subject::Trigger(trigger.id), Duration::ZERO, failure);
                    }
                    self = outcome?;
                }
            }
            // As in APOC, the later triggers also learn what the earlier ones have written.
            let report = match self.report_for(&later).await {
                Err(failure) if !concerns_transaction(&failure) => {
                    for (_, trigger) in &later {
                        let subject = Subject::Trigger(trigger.id);
                        self.gateway.note_run(subject, Duration::ZERO, Some(&failure));
                        self.gateway.note_loss(subject);
                    }
                    None
                }
                report => report?,
            };
            self.transaction.rules = Some(CommitRules { schema, report });
            Ok(self)
        })
    }

    /// Returns none if there is no trigger or no change. It reads old values only if a trigger names them.
    async fn report_for(&mut self, triggers: &[(&String, &Trigger)]) -> Result<Option<Arc<ChangeReport>>, Failure> {
        if triggers.is_empty() {
            return Ok(None);
        }
        let mut report = self.transaction.changes.report();
        let mut shows_old_values = false;
        for (_, trigger) in triggers {
            let planned = self.gateway.plan(self.client, &trigger.statement.text).await?;
            let mut names = planned.compiled.plan.needed_parameters().iter();
            shows_old_values |= names.any(|name| ChangeReport::shows_old_values(name));
        }
        let mut unread = if shows_old_values {
            report.unread_records()?
        } else {
            Vec::new()
        };
        while !unread.is_empty() {
            let asked = unread.split_off(unread.len().saturating_sub(RECORDS_PER_READ));
            let reads = Vec::from_iter(asked.iter().map(|(_, key)| Read::Get { key: key.clone() }));
            for ((position, key), answer) in asked.into_iter().zip(self.read(reads, false, &mut None).await?) {
                match answer {
                    Answer::Deferred => unread.push((position, key)),
                    answer => report.add_stored_record(position, answer.into_value().map_err(broken)?)?,
                }
            }
            if report.bytes() > self.gateway.statement_limit_for(self.client) {
                let message = "the old values that the triggers need do not fit into the memory of a transaction: \
                    write in batches with CALL { } IN TRANSACTIONS";
                return Err(Failure::new(code::TOO_LARGE, message));
            }
        }
        Ok((!report.is_empty()).then(|| Arc::new(report)))
    }

    /// A trigger is not part of the journal, because the client has not seen its result.
    async fn run_trigger(
        mut self: Box<Self>,
        name: &str,
        trigger: &Trigger,
        report: Arc<ChangeReport>,
    ) -> Result<Box<Self>, Failure> {
        let text = &trigger.statement.text;
        let planned = self.gateway.plan(self.client, text).await?;
        let parameters = trigger_parameters(name, trigger, &self.activity.state().metadata, None);
        let statement = Prepared {
            plan: planned.compiled.plan,
            text: None,
            without_literals: planned.compiled.without_literals.clone(),
            parameters,
            bytes: report.bytes().min(SHORT_BYTES + 1),
            report: Some(report),
            user: None,
            is_admin: false,
            is_read_only: false,
            rights: Some(Arc::new(DutyRights::new(self.gateway.clone(), None))),
            fingerprint: Fingerprint::of(text).in_database(self.gateway.database()),
            _plan_grant: planned.grant,
            lacked_memory: AtomicBool::new(false),
            is_unrepeatable: AtomicBool::new(false),
            was_short: planned.compiled.was_short,
            usage: Some(self.gateway.usage_of_call(planned.compiled.without_literals)),
        };
        let (usage, began) = (statement.usage.clone(), Instant::now());
        self.is_replaying = true;
        self.trigger = Some(trigger.id);
        self.start_with(Inputs::new(Arc::new(statement)))?;
        loop {
            let progress;
            (self, progress) = self
                .advance_statement()
                .await
                .map_err(|failure| of_trigger(name, failure))?;
            if matches!(progress, Progress::Done(..)) {
                break;
            }
        }
        usage.iter().for_each(|usage| usage.add_time(began.elapsed()));
        self.running = None;
        self.is_replaying = false;
        self.trigger = None;
        Ok(self)
    }

    /// Returns the key and the value that record the due time of a job's run. Fails if another run has recorded it.
    pub(super) async fn progress_of_duty(&mut self, schema: &Schema) -> Result<Option<(Key, Vec<u8>)>, Failure> {
        let activity = self.activity.clone();
        let Some(Duty::Job(run)) = &activity.duty else {
            return Ok(None);
        };
        if run.is_claimed {
            return Ok(None);
        }
        let key = run.key(schema);
        let mut answers = self
            .read(vec![Read::Get { key: key.clone() }], false, &mut None)
            .await?;
        let stored = answers.remove(0).into_value().map_err(broken)?;
        Ok(Some((key, run.value_after(stored.as_deref())?)))
    }

    /// Returns the job, the expiry or the trigger whose statement is running, unless that is a client's.
    pub(super) fn automatic_subject(&self) -> Option<Subject> {
        let of_duty = || self.activity.duty.as_ref().map(Duty::subject);
        self.trigger.map(Subject::Trigger).or_else(of_duty)
    }

    /// A transaction without rules has written nothing.
    pub(super) fn written(&mut self, rules: Option<CommitRules>, timestamp: Timestamp) -> Written {
        Written {
            timestamp,
            follow_up: self.follow_up.take(),
            later_triggers: rules.and_then(|rules| self.later_triggers(rules, timestamp)),
        }
    }

    fn later_triggers(&self, rules: CommitRules, timestamp: Timestamp) -> Option<Box<Committed>> {
        let report = rules.report?;
        let committed = Committed {
            gateway: self.gateway.clone(),
            schema: rules.schema,
            report,
            metadata: self.activity.state().metadata.clone(),
            timestamp,
            time_ms: now().as_millis() as u64,
            at: Instant::now(),
        };
        Some(Box::new(committed))
    }
}

/// Returns whether a failure is not the fault of a trigger. It keeps its code, so that the transaction is repeated.
fn concerns_transaction(failure: &Failure) -> bool {
    failure.code.starts_with("Neo.TransientError.") || failure.code == code::DATABASE_NOT_FOUND
}

fn of_trigger(name: &str, failure: Failure) -> Failure {
    if concerns_transaction(&failure) {
        return failure;
    }
    let message = format!("the trigger {:?} has failed: {}", shortened(name), failure.message);
    Failure::new(code::TRIGGER_FAILED, message)
}

fn broken(error: impl ToString) -> Failure {
    Failure::new(code::BROKEN, error)
}

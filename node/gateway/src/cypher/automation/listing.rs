//! The rows of `SHOW JOBS`, of `SHOW TRIGGERS`, and of APOC's lists.

use std::time::Duration;

use kotoba_graph::schema::{Job, JobEnd, Schema, Trigger};
use kotoba_graph::value::{DateTime, Properties, Value};

use super::Subject;
use super::management::MANAGING_JOBS;
use super::runs::LastRuns;
use crate::Gateway;
use crate::cypher::Rights;
use crate::cypher::listing::{duration, row_of, text_or_null};

pub(super) fn job_row(name: &str, job: &Job, is_cancelled: bool) -> Properties {
    row_of([
        ("name", name.into()),
        ("delay", Value::Integer(0)),
        (
            "rate",
            Value::Integer(job.rate_s.filter(|_| !is_cancelled).map_or(0, i64::from)),
        ),
        ("done", is_cancelled.into()),
        ("cancelled", is_cancelled.into()),
    ])
}

/// Returns the last argument of the procedure that creates the job.
fn config_of(job: &Job) -> Value {
    let mut config = row_of([("params", Value::Map(job.statement.parameters()))]);
    if job.rate_s.is_some() {
        config.insert("cancelOnError".to_owned(), job.ends_on_error.into());
    }
    Value::Map(config)
}

pub(super) fn trigger_row(name: &str, trigger: &Trigger, is_installed: bool) -> Properties {
    let phase = trigger
        .named_phase
        .map(|phase| ("phase".to_owned(), phase.name().into()));
    row_of([
        ("name", name.into()),
        ("query", trigger.statement.text.as_str().into()),
        ("selector", Value::Map(phase.into_iter().collect())),
        ("params", Value::Map(trigger.statement.parameters())),
        ("installed", is_installed.into()),
        ("paused", trigger.is_paused.into()),
    ])
}

pub fn utc_time(milliseconds: i64) -> Value {
    Value::DateTime(DateTime {
        seconds: milliseconds.div_euclid(1_000),
        nanoseconds: milliseconds.rem_euclid(1_000) as u32 * 1_000_000,
        offset_seconds: 0,
        zone: None,
    })
}

/// Returns the columns that all lists have. `reason` replaces the error of the last run.
fn status_row(name: &str, state: &str, reason: Option<String>, subject: Subject, runs: &LastRuns) -> Properties {
    let run = runs.get(&subject).cloned().unwrap_or_default();
    let if_run = |value| if run.time_ms > 0 { value } else { Value::Null };
    row_of([
        ("name", name.into()),
        ("state", state.into()),
        ("lastRun", if_run(utc_time(run.time_ms.cast_signed()))),
        ("delay", if_run(duration(run.delay))),
        ("failures", Value::Integer(run.failures.cast_signed())),
        ("lost", Value::Integer(run.lost.cast_signed())),
        ("error", text_or_null(reason.or(run.error.clone()))),
    ])
}

impl Gateway {
    pub(super) async fn show_jobs(&self, schema: &Schema, rights: &dyn Rights) -> Vec<Properties> {
        let runs = self.last_runs_of_cluster().await;
        let shows_statements = rights.actions_in(&self.name).contains(MANAGING_JOBS);
        let mut rows = Vec::new();
        for (name, job) in &schema.automation.jobs {
            let (state, reason) = match (&job.end, self.why_job_is_paused(schema, job)) {
                (Some(JobEnd::Done), _) => ("done", None),
                (Some(JobEnd::Failed(error)), _) => ("failed", Some(error.clone())),
                (None, Some(reason)) => ("paused", Some(reason)),
                (None, None) => ("active", None),
            };
            let period = job.rate_s.map(|rate_s| duration(Duration::from_secs(rate_s.into())));
            let mut row = status_row(name, state, reason, Subject::Job(job.id), &runs);
            row.extend(row_of([
                ("type", "job".into()),
                ("period", period.unwrap_or(Value::Null)),
                (
                    "statement",
                    text_or_null(shows_statements.then_some(&job.statement.text)),
                ),
                ("owner", text_or_null(job.owner.as_ref().filter(|_| shows_statements))),
                ("config", if shows_statements { config_of(job) } else { Value::Null }),
            ]));
            rows.push(row);
        }
        for index in schema.expiring_indexes() {
            let (state, reason) = match self.why_paused(schema) {
                Some(reason) => ("paused", Some(reason)),
                None if schema.is_usable(index) => ("active", None),
                None => ("paused", Some("the index is still being built".to_owned())),
            };
            let period = Duration::from_millis(index.expires_after_ms().unwrap_or_default());
            let mut row = status_row(&index.name, state, reason, Subject::Expiry(index.id), &runs);
            row.extend(row_of([("type", "expiry".into()), ("period", duration(period))]));
            rows.push(row);
        }
        rows
    }

    pub(super) async fn show_triggers(&self, schema: &Schema, rights: &dyn Rights) -> Vec<Properties> {
        let runs = self.last_runs_of_cluster().await;
        let row = |(name, trigger): (&String, &Trigger)| {
            let state = if trigger.is_paused { "paused" } else { "active" };
            let subject = Subject::Trigger(trigger.id);
            // An error can quote the statement or its parameters.
            let hides_error = !rights.is_admin() && runs.get(&subject).is_some_and(|run| run.error.is_some());
            let reason = hides_error.then(|| "the last run has failed: an admin sees why".to_owned());
            let mut row = status_row(name, state, reason, subject, &runs);
            row.extend(row_of([
                ("phase", trigger.phase().name().into()),
                (
                    "statement",
                    text_or_null(rights.is_admin().then_some(&trigger.statement.text)),
                ),
            ]));
            row
        };
        schema.automation.triggers.iter().map(row).collect()
    }
}

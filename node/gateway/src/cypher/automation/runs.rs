//! What a member remembers of the last runs of jobs, triggers and expiry. It forgets that when it stops.

use std::collections::BTreeMap;
use std::sync::{Arc, MutexGuard, PoisonError};
use std::time::Duration;

use futures::future::join_all;
use kotoba_graph::schema::{JobEnd, Schema};
use kotoba_proto::v1::LastRunsRequest;
use kotoba_state::ids::MemberId;
use kotoba_transaction::message;
use serde::{Deserialize, Serialize};
use tokio::time::timeout;

use crate::Gateway;
use crate::cypher::Failure;
use crate::cypher::listing::ANSWER_WITHIN;

const MAX_ERROR_BYTES: usize = 1 << 10;

/// A job, a trigger or an index, by its id.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum Subject {
    Job(u64),
    Trigger(u64),
    Expiry(u32),
}

pub(super) type LastRuns = BTreeMap<Subject, LastRun>;

#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct LastRun {
    /// The time at which the run ended, in milliseconds since 1970. It is 0 before the first run.
    pub time_ms: u64,
    /// How long the run has waited. For expiry, this is the time since the oldest entity should have been deleted.
    pub delay: Duration,
    /// The number of runs that have failed since the last one that succeeded.
    pub failures: u64,
    pub error: Option<String>,
    /// The number of transactions for which a trigger did not take effect after their commit.
    pub lost: u64,
    /// The number of entities that have expired.
    pub expired: u64,
}

/// A last run with the names that its metrics have.
pub struct ReportedRun {
    pub database: Arc<str>,
    /// This is `job`, `trigger` or `expiry`.
    pub kind: &'static str,
    pub name: String,
    pub run: LastRun,
}

/// Returns everything in a schema that runs, with its name.
fn subjects_of(schema: &Schema) -> impl Iterator<Item = (Subject, &String)> {
    let jobs = schema.automation.jobs.iter();
    let triggers = schema.automation.triggers.iter();
    let indexes = schema.expiring_indexes();
    jobs.map(|(name, job)| (Subject::Job(job.id), name))
        .chain(triggers.map(|(name, trigger)| (Subject::Trigger(trigger.id), name)))
        .chain(indexes.map(|index| (Subject::Expiry(index.id), &index.name)))
}

pub(super) fn shortened_error(failure: &Failure) -> String {
    failure.message[..failure.message.floor_char_boundary(MAX_ERROR_BYTES)].to_owned()
}

impl Gateway {
    fn last_runs(&self) -> MutexGuard<'_, LastRuns> {
        self.automation.runs.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// A new subject makes the member forget those that no longer exist.
    pub(super) fn update_last_run(&self, subject: Subject, update: impl FnOnce(&mut LastRun)) {
        let mut runs = self.last_runs();
        if !runs.contains_key(&subject)
            && let Ok(schema) = self.schemas.get()
        {
            runs.retain(|known, _| subjects_of(&schema.newest).any(|(existing, _)| existing == *known));
        }
        update(runs.entry(subject).or_default());
    }

    pub(in crate::cypher) fn note_run(&self, subject: Subject, delay: Duration, failure: Option<&Failure>) {
        let time_ms = self.schemas.meta().now_ms();
        self.update_last_run(subject, |run| {
            run.time_ms = time_ms;
            run.delay = delay;
            run.failures = failure.map_or(0, |_| run.failures + 1);
            run.error = failure.map(shortened_error);
        });
    }

    pub(in crate::cypher) fn note_loss(&self, subject: Subject) {
        self.update_last_run(subject, |run| run.lost += 1);
    }

    /// Returns the last runs in all databases. Only the meta leader reports jobs and expiry, and nothing that is paused is reported.
    pub fn reported_runs(self: &Arc<Self>) -> Vec<ReportedRun> {
        let mut reported = Vec::new();
        let others = Vec::from_iter(self.others().values().cloned());
        for gateway in others.iter().chain([self]) {
            let Ok(schema) = gateway.schemas.get().map(|decoded| decoded.newest) else {
                continue;
            };
            let is_scheduler = self.schemas.meta().is_leader() && gateway.why_paused(&schema).is_none();
            let runs = gateway.last_runs();
            for (subject, name) in subjects_of(&schema) {
                let mut run = runs.get(&subject).cloned().unwrap_or_default();
                let (kind, is_reported) = match subject {
                    Subject::Job(_) => {
                        let job = &schema.automation.jobs[name];
                        let has_failed = matches!(job.end, Some(JobEnd::Failed(_)));
                        run.failures = run.failures.max(has_failed.into());
                        ("job", is_scheduler)
                    }
                    Subject::Trigger(_) => ("trigger", !schema.automation.triggers[name].is_paused),
                    Subject::Expiry(_) => ("expiry", is_scheduler),
                };
                if is_reported {
                    reported.push(ReportedRun {
                        database: gateway.name.clone(),
                        kind,
                        name: name.clone(),
                        run,
                    });
                }
            }
        }
        reported
    }

    /// Answers another member's question about a database.
    pub fn encoded_last_runs(&self, database: u32) -> Vec<u8> {
        let runs = match database {
            0 => Some(self.last_runs().clone()),
            number => self.other_database(number).ok().map(|other| other.last_runs().clone()),
        };
        message::encode(&runs.unwrap_or_default())
    }

    /// Returns the latest run of each subject on any member that answers. The counts are sums.
    pub(super) async fn last_runs_of_cluster(&self) -> LastRuns {
        let members = Vec::from_iter(self.schemas.catalogue().current_members());
        let answers = join_all(members.into_iter().map(|member| self.last_runs_of(member))).await;
        let mut merged = LastRuns::new();
        for (subject, run) in answers.into_iter().flatten().flatten() {
            let known = merged.entry(subject).or_default();
            let (lost, expired) = (known.lost + run.lost, known.expired + run.expired);
            if run.time_ms > known.time_ms {
                *known = run;
            }
            known.lost = lost;
            known.expired = expired;
        }
        merged
    }

    async fn last_runs_of(&self, member: MemberId) -> Option<LastRuns> {
        let peers = self.schemas.peers();
        if member == peers.me() {
            return Some(self.last_runs().clone());
        }
        let request = LastRunsRequest {
            envelope: peers.envelope(member),
            database: self.database().0,
        };
        let answer = timeout(ANSWER_WITHIN, peers.client(member).ok()?.get_last_runs(request)).await;
        message::decode(&answer.ok()?.ok()?.into_inner().runs).ok()
    }
}

//! The jobs that a job or a trigger creates and cancels.
//!
//! These changes are stored when the transaction has committed. A transaction that fails or is repeated therefore leaves none
//! behind, and a job that cancels itself keeps the writes of its last run.

use std::collections::BTreeSet;
use std::sync::Arc;

use kotoba_graph::schema::{MAX_JOBS, Schema};
use kotoba_graph::value::Properties;
use tracing::warn;

use super::{AutomationChange, Subject};
use crate::Gateway;
use crate::cypher::schema_change::SchemaChange;
use crate::cypher::{Failure, code};

/// So many changes suffice to cancel all jobs of a database, and to create them again.
const MAX_CHANGES: usize = 2 * MAX_JOBS;

/// The changes of jobs that wait for the commit of one transaction.
pub struct FollowUp {
    gateway: Arc<Gateway>,
    /// Each change has the job or the trigger that has made it.
    changes: Vec<(Subject, SchemaChange)>,
    /// The schema with these changes.
    draft: Schema,
}

impl FollowUp {
    pub fn new(gateway: Arc<Gateway>) -> Result<Self, Failure> {
        let draft = Schema::clone(&gateway.schemas.get()?.newest);
        Ok(FollowUp {
            gateway,
            changes: Vec::new(),
            draft,
        })
    }

    /// Checks a change, and returns the rows of its procedure. After a failure, the transaction must end.
    pub fn add(&mut self, subject: Subject, change: AutomationChange) -> Result<Vec<Properties>, Failure> {
        if self.changes.len() == MAX_CHANGES {
            let message =
                format!("jobs and triggers can create or cancel at most {MAX_CHANGES} jobs in one transaction");
            return Err(Failure::new(code::TOO_LARGE, message));
        }
        let change = SchemaChange::Automation(change);
        let applied = change.apply(&self.gateway, &mut self.draft)?;
        self.changes.push((subject, change));
        Ok(applied.rows)
    }

    /// Stores the changes. After a failure, the transaction stays committed.
    pub async fn store(&self) {
        let stored = self.gateway.schemas.change(|schema| self.apply(schema)).await;
        if let Err(failure) = stored.unwrap_or_else(|error| Err(Failure::from(error))) {
            self.report_loss(&failure);
        }
    }

    /// Leaves out the changes of a job that has been cancelled or replaced, because they could bring it back.
    fn apply(&self, schema: &mut Schema) -> Result<(), Failure> {
        let mut changed = schema.clone();
        for (subject, change) in &self.changes {
            let mut jobs = schema.automation.jobs.values();
            if !matches!(subject, Subject::Job(id) if jobs.all(|job| job.id != *id)) {
                change.apply(&self.gateway, &mut changed)?;
            }
        }
        *schema = changed;
        Ok(())
    }

    /// Reports that the changes may not have been stored, although their transaction may have committed.
    pub fn report_loss(&self, failure: &Failure) {
        let database = &*self.gateway.name;
        warn!(
            database,
            error = failure.message,
            "a job or a trigger may have failed to create or cancel a job"
        );
        for subject in BTreeSet::from_iter(self.changes.iter().map(|(subject, _)| *subject)) {
            self.gateway.note_loss(subject);
        }
    }
}

//! The jobs that a job or a trigger creates and cancels.
//!
//! These changes are stored when the transaction has committed. A transaction that fails or is repeated therefore leaves none
//! behind, and a job that cancels itself keeps the writes of its last run.

use std::sync::Arc;

use kotoba_graph::schema::{MAX_JOBS, Schema};
use kotoba_graph::value::Properties;
use tracing::warn;

use super::{AutomationChange, Duty, Subject};
use crate::Gateway;
use crate::cypher::schema_change::SchemaChange;
use crate::cypher::{Failure, code};

/// So many changes suffice to cancel all jobs of a database, and to create them again.
const MAX_CHANGES: usize = 2 * MAX_JOBS;

/// The changes of jobs that wait for the commit of one transaction.
pub struct FollowUp {
    gateway: Arc<Gateway>,
    /// The job or the trigger that has made the first change. A loss is reported there.
    subject: Subject,
    changes: Vec<SchemaChange>,
    /// The schema with these changes.
    draft: Schema,
}

impl FollowUp {
    pub fn new(gateway: Arc<Gateway>, subject: Subject) -> Result<Self, Failure> {
        let draft = Schema::clone(&gateway.schemas.get()?.newest);
        Ok(FollowUp {
            gateway,
            subject,
            changes: Vec::new(),
            draft,
        })
    }

    /// Checks a change, and returns the rows of its procedure. After a failure, the transaction must end.
    pub fn add(&mut self, change: AutomationChange) -> Result<Vec<Properties>, Failure> {
        if self.changes.len() == MAX_CHANGES {
            let message =
                format!("jobs and triggers can create or cancel at most {MAX_CHANGES} jobs in one transaction");
            return Err(Failure::new(code::TOO_LARGE, message));
        }
        let change = SchemaChange::Automation(change);
        let applied = change.apply(&self.gateway, &mut self.draft)?;
        self.changes.push(change);
        Ok(applied.rows)
    }

    /// Stores the changes, unless they come from a job that was stopped meanwhile. The transaction stays committed in any case.
    pub async fn store(self, duty: Option<&Duty>) {
        let apply_all = |schema: &mut Schema| {
            duty.iter().try_for_each(|duty| duty.check(schema))?;
            let mut changed = schema.clone();
            for change in &self.changes {
                change.apply(&self.gateway, &mut changed)?;
            }
            *schema = changed;
            Ok(())
        };
        let stored = self.gateway.schemas.change(apply_all).await;
        let Err(failure) = stored.unwrap_or_else(|error| Err(Failure::from(error))) else {
            return;
        };
        if failure.code != code::TERMINATED {
            let database = &*self.gateway.name;
            warn!(
                database,
                error = failure.message,
                "a job or a trigger could not create or cancel a job"
            );
            self.gateway.note_loss(self.subject);
        }
    }
}

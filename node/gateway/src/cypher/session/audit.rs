//! The lines of the audit log that a session writes for its statements and for the outcome of its transaction.

use std::sync::Arc;

use kotoba_cypher::Plan;

use super::Session;
use crate::cypher::audit::{AuditedAction, PendingOutcome};
use crate::cypher::{Failure, Rights, code};

pub(super) const COMMITTED: &str = "committed";
pub(super) const UNKNOWN: &str = "the outcome is unknown";
const ROLLED_BACK: &str = "rolled back";
const PARTLY_COMMITTED: &str = "stopped; earlier batches may be committed";

impl Session {
    pub(super) fn audit_statement(&mut self, plan: &Plan, text: &str, rights: &Arc<dyn Rights>) -> Result<(), Failure> {
        let activity = self.activity()?;
        if !self.is_in_transaction() || self.statements == 0 {
            activity.audit(&**rights, AuditedAction::Begin, text, "");
        }
        if !plan.writes {
            activity.audit(&**rights, AuditedAction::Read, text, "");
        } else if activity.audit(&**rights, AuditedAction::Write, text, "") && plan.command.is_none() {
            // A command gets its own line when it takes effect.
            let pending = self.pending_outcome.get_or_insert_with(|| PendingOutcome {
                activity,
                rights: rights.clone(),
                outcome: ROLLED_BACK,
            });
            if plan.has_batches {
                pending.outcome = PARTLY_COMMITTED;
            }
        }
        Ok(())
    }

    /// Sets what is logged if the transaction ends now, and returns what would have been logged before.
    pub(super) fn replace_outcome(&mut self, outcome: &'static str) -> &'static str {
        let pending = self.pending_outcome.as_mut();
        pending.map_or(outcome, |pending| std::mem::replace(&mut pending.outcome, outcome))
    }

    pub(super) fn audit_commit(&mut self, failure: Option<&Failure>, before: &'static str) {
        match failure {
            None => {
                self.replace_outcome(COMMITTED);
                self.pending_outcome = None;
            }
            Some(failure) if failure.code == code::UNKNOWN_OUTCOME => {}
            Some(_) => _ = self.replace_outcome(before),
        }
    }
}

//! What statements tell the audit log. The rights of the client decide which actions are logged, and write the lines.

use std::sync::Arc;

use super::Rights;
use super::activity::Activity;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum AuditedAction {
    /// A transaction runs its first statement.
    Begin,
    Read,
    Write,
    SchemaChange,
    Export,
    Load,
    Termination,
    /// A transaction ends, one of whose writes was logged.
    End,
}

pub struct AuditRecord<'a> {
    pub action: AuditedAction,
    pub database: &'a str,
    pub transaction: &'a str,
    /// The text of the statement without its literals.
    pub statement: &'a str,
    pub detail: &'a str,
}

/// Logs how a transaction has ended, when it is dropped.
pub(super) struct PendingOutcome {
    pub activity: Arc<Activity>,
    pub rights: Arc<dyn Rights>,
    pub outcome: &'static str,
}

impl Drop for PendingOutcome {
    fn drop(&mut self) {
        self.activity.audit(&*self.rights, AuditedAction::End, "", self.outcome);
    }
}

impl Activity {
    /// Returns whether the action was logged.
    pub(super) fn audit(&self, rights: &dyn Rights, action: AuditedAction, statement: &str, detail: &str) -> bool {
        let is_audited = rights.audits(action);
        if is_audited {
            rights.audit(AuditRecord {
                action,
                database: &self.database,
                transaction: &self.name(),
                statement,
                detail,
            });
        }
        is_audited
    }
}

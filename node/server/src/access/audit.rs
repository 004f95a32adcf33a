//! Which actions of a caller reach the audit log, and what their lines say.

use kotoba_gateway::cypher::{AuditRecord, AuditedAction};
use kotoba_state::meta::{LEVEL_OF_TENANTS, Role};

use super::table::{self, Call};
use super::{Caller, Login, Principal, Refusal};
use crate::audit::{Entry, Event};
use crate::config::Audited;

/// A client chooses the name, and no database has a longer one.
const MAX_NAME_CHARACTERS: usize = 63;

impl Caller {
    /// Returns this caller with the database that its lines name.
    pub fn about(mut self, database: &str) -> Self {
        self.database = Some(String::from_iter(database.chars().take(MAX_NAME_CHARACTERS)).into());
        self
    }

    pub fn audit_change(&self, call: &'static str, detail: &str) {
        self.audit(Event::Change, call, detail);
    }

    /// Returns whether the actions of this kind are logged.
    pub fn audits(&self, action: AuditedAction) -> bool {
        let audited = self.authorizer.process.config.security.audited;
        // A cluster that was founded by an earlier release keeps the lines that it has had by default.
        let logs_privileged = || {
            let catalogue = self.authorizer.catalogue();
            audited >= Audited::Writes
                || catalogue.is_some_and(|catalogue| catalogue.founding_level >= LEVEL_OF_TENANTS)
        };
        match action {
            AuditedAction::Read => audited >= Audited::All,
            AuditedAction::Write | AuditedAction::End => audited >= Audited::Writes,
            AuditedAction::Begin => self.impersonator.is_some() && logs_privileged(),
            AuditedAction::SchemaChange | AuditedAction::Export | AuditedAction::Load | AuditedAction::Termination => {
                logs_privileged()
            }
        }
    }

    pub fn audit_action(&self, record: AuditRecord<'_>) {
        let (event, call) = match record.action {
            AuditedAction::Begin => (Event::Call, table::IMPERSONATION.path),
            AuditedAction::Read => (Event::Call, table::STATEMENT.path),
            AuditedAction::Write => (Event::Call, table::WRITING_STATEMENT.path),
            AuditedAction::SchemaChange => (Event::Call, "Cypher about the schema"),
            AuditedAction::Export => (Event::Call, "Export"),
            AuditedAction::Load => (Event::Call, "Load"),
            AuditedAction::Termination => (Event::Call, "TERMINATE TRANSACTIONS"),
            AuditedAction::End => (Event::Outcome, "Transaction"),
        };
        let shows_statements = self.authorizer.process.config.security.audited >= Audited::Writes;
        self.write(Entry {
            database: record.database,
            transaction: record.transaction,
            statement: if shows_statements { record.statement } else { "" },
            ..self.entry(event, call, record.detail)
        });
    }

    pub(super) fn refuse(&self, call: Call, refusal: Refusal) -> Refusal {
        if refusal != Refusal::Starting {
            self.audit(Event::Refusal, call.path, &refusal.to_string());
        }
        refusal
    }

    pub(super) fn audit(&self, event: Event, call: &'static str, detail: &str) {
        self.write(self.entry(event, call, detail));
    }

    fn entry<'a>(&'a self, audit: Event, call: &'static str, detail: &'a str) -> Entry<'a> {
        let by = match (&self.login, &self.principal) {
            (Login::Password(_), _) if self.anonymous != Role::Admin => "password",
            (Login::Token(_), _) if self.anonymous != Role::Admin => "token",
            (_, Principal::Anonymous) => "nothing",
            _ => "certificate",
        };
        Entry {
            audit,
            user: self.name(),
            impersonated_by: self.impersonated_by(),
            by,
            from: self.connection.remote,
            call,
            database: self.database(),
            transaction: "",
            statement: "",
            detail,
        }
    }

    /// A cluster without logins logs only changes, unless the log has a file.
    fn write(&self, entry: Entry<'_>) {
        let process = &self.authorizer.process;
        if self.anonymous != Role::Admin || entry.audit == Event::Change || process.config.security.audit_file.is_some()
        {
            process.audit.write(entry);
        }
    }
}

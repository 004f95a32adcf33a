//! The commands of an explicit transaction, which take effect at its commit. Dropping them undoes them.
//!
//! Each command is checked when it runs, against a draft that has the changes of the earlier ones. The commit checks all of them
//! again, against the newest catalogue, before the first takes effect.

use std::collections::BTreeMap;
use std::sync::Arc;

use futures::future::BoxFuture;
use futures::{FutureExt, TryFutureExt};
use kotoba_graph::schema::Schema;
use kotoba_state::meta::Catalogue;
use kotoba_transaction::ReadError;
use kotoba_transaction::completion::run_to_completion;

use super::activity::Activity;
use super::audit::AuditedAction;
use super::schema_change::{self, Applied, SchemaChange};
use super::{AdministrationRequest, Failure, Rights, code};
use crate::Gateway;
use crate::admission::{Client, Grant, UNCOUNTED_BYTES, on_own_thread};

/// The most commands of one transaction. They suffice to drop all indexes and constraints that a database can have.
const MAX_COMMANDS: usize = 10_000;
/// Consecutive commands are stored with one log entry.
const MAX_BYTES: usize = 2 << 20;
/// Each command takes a time that grows with the schema, so more commands than this are given a thread.
const FEW_COMMANDS: usize = 16;
/// An estimate of the memory of one index or constraint in a draft.
const RULE_BYTES: usize = 256;

#[derive(Default)]
pub struct DeferredCommands {
    steps: Vec<Step>,
    drafts: Drafts,
    count: usize,
    bytes: usize,
    grant: Option<Grant>,
    changes_rules: bool,
}

/// Consecutive commands that concern the same schema, or the users, roles and databases.
enum Step {
    Schema(SchemaStep),
    Administration(Vec<AdministrationRequest>),
}

struct SchemaStep {
    gateway: Arc<Gateway>,
    changes: Vec<SchemaChange>,
    /// Each line has the text of a statement without its literals, and what the statement changes.
    audit_lines: Vec<(Arc<str>, String)>,
}

/// What the commands have made of the schemas and of the catalogue. Each is copied by the first command that needs it.
#[derive(Default)]
struct Drafts {
    /// By the numbers of their databases.
    schemas: BTreeMap<u32, Arc<Schema>>,
    catalogue: Option<Catalogue>,
}

/// Commands that have passed the check of their commit.
pub struct CheckedCommands {
    effects: Vec<BoxFuture<'static, Result<(), Failure>>>,
    count: usize,
}

impl DeferredCommands {
    /// Checks a change, and keeps it for the commit. After a failure, the transaction must end.
    pub async fn add_schema_change(
        &mut self,
        gateway: &Arc<Gateway>,
        client: Client,
        change: SchemaChange,
        audit_line: Option<(Arc<str>, String)>,
    ) -> Result<Applied, Failure> {
        self.count_command(change.bytes())?;
        if self.schema_of(gateway).is_none() {
            gateway.refresh_catalogue().await?;
        }
        let (applied, draft) = self.drafts.apply(gateway, &change)?;
        schema_change::check_data(gateway, draft, &applied).await?;
        self.reserve_memory(gateway, client)?;
        self.changes_rules |= change.is_of_rules();
        match self.steps.last_mut() {
            Some(Step::Schema(step)) if step.gateway.database() == gateway.database() => {
                step.changes.push(change);
                step.audit_lines.extend(audit_line);
            }
            _ => self.steps.push(Step::Schema(SchemaStep {
                gateway: gateway.clone(),
                changes: vec![change],
                audit_lines: Vec::from_iter(audit_line),
            })),
        }
        Ok(applied)
    }

    /// Does the same for a command that came in a request of so many bytes. Returns whether it changes anything.
    pub async fn add_administration(
        &mut self,
        rights: &dyn Rights,
        request: AdministrationRequest,
        bytes: usize,
    ) -> Result<bool, Failure> {
        self.count_command(bytes)?;
        let checked = rights.check_administration(std::slice::from_ref(&request), &mut self.drafts.catalogue);
        let has_changed = checked.await?.has_changed;
        match self.steps.last_mut() {
            Some(Step::Administration(requests)) => requests.push(request),
            _ => self.steps.push(Step::Administration(vec![request])),
        }
        Ok(has_changed)
    }

    /// Returns the schema of a database as the commands leave it, if they have touched it.
    pub fn schema_of(&self, gateway: &Gateway) -> Option<&Arc<Schema>> {
        self.drafts.schemas.get(&gateway.database().0)
    }

    /// Returns the users, roles and databases as the commands leave them, if they have touched them.
    pub fn catalogue(&self) -> Option<&Catalogue> {
        self.drafts.catalogue.as_ref()
    }

    /// Returns whether a command creates or drops an index or a constraint.
    pub fn changes_rules(&self) -> bool {
        self.changes_rules
    }

    /// Checks all commands again, with the rights that their client has now. Nothing has changed after a failure.
    pub async fn check_again(
        self,
        gateway: Arc<Gateway>,
        rights: Arc<dyn Rights>,
        activity: Arc<Activity>,
    ) -> Result<CheckedCommands, Failure> {
        let DeferredCommands { steps, count, .. } = self;
        let check = async move {
            gateway.refresh_catalogue().await?;
            let mut drafts = Drafts::default();
            let mut effects = Vec::new();
            for step in steps {
                effects.push(match step {
                    Step::Schema(step) => {
                        step.check(&mut drafts, &*rights).await?;
                        step.store(rights.clone(), activity.clone()).boxed()
                    }
                    Step::Administration(requests) => {
                        let checked = rights.check_administration(&requests, &mut drafts.catalogue).await?;
                        checked.effect.map_ok(drop).boxed()
                    }
                });
            }
            Ok(CheckedCommands { effects, count })
        };
        run_anywhere(count, check.boxed()).await
    }

    fn count_command(&mut self, bytes: usize) -> Result<(), Failure> {
        self.count += 1;
        self.bytes += bytes;
        if self.count > MAX_COMMANDS || self.bytes > MAX_BYTES {
            let message = format!(
                "a transaction can have at most {MAX_COMMANDS} commands, with {} MiB in all: spread them over several transactions",
                MAX_BYTES >> 20
            );
            return Err(Failure::new(code::TOO_LARGE, message));
        }
        Ok(())
    }

    fn reserve_memory(&mut self, gateway: &Gateway, client: Client) -> Result<(), Failure> {
        let rules: usize = self.drafts.schemas.values().map(|schema| schema.rules.len()).sum();
        let bytes = self.bytes + rules * RULE_BYTES;
        self.grant = None;
        if bytes > UNCOUNTED_BYTES {
            self.grant = Some(gateway.admission.long_queries.take_now(client, bytes)?);
        }
        Ok(())
    }
}

impl CheckedCommands {
    /// Lets the commands take effect, in their order. It runs to its end even if its caller goes away.
    ///
    /// `has_written` tells whether their transaction has just committed changes of the graph.
    pub async fn apply(self, has_written: bool) -> Result<(), Failure> {
        let CheckedCommands { effects, count } = self;
        let apply = async move {
            for (position, effect) in effects.into_iter().enumerate() {
                if let Err(mut failure) = effect.await {
                    if has_written || position > 0 {
                        failure.message += " (the earlier statements of this transaction have taken effect)";
                    }
                    return Err(failure);
                }
            }
            Ok(())
        };
        let applied = run_to_completion(run_anywhere(count, apply.boxed())).await;
        applied.map_err(|error| Failure::new(code::UNKNOWN_OUTCOME, error))?
    }
}

impl SchemaStep {
    async fn check(&self, drafts: &mut Drafts, rights: &dyn Rights) -> Result<(), Failure> {
        for change in &self.changes {
            change.confirm_rights(&self.gateway, rights).await?;
            drafts.apply(&self.gateway, change)?;
        }
        Ok(())
    }

    async fn store(self, rights: Arc<dyn Rights>, activity: Arc<Activity>) -> Result<(), Failure> {
        let stored = schema_change::store(&self.gateway, &self.changes).await;
        for (statement, change) in &self.audit_lines {
            let detail = schema_change::audit_detail(change, stored.as_ref().err());
            activity.audit(&*rights, AuditedAction::SchemaChange, statement, &detail);
        }
        stored.map(drop)
    }
}

impl Drafts {
    fn apply(&mut self, gateway: &Gateway, change: &SchemaChange) -> Result<(Applied, &Schema), Failure> {
        let number = gateway.database().0;
        let is_dropped = |catalogue: &Catalogue| catalogue.schema_of(number).is_none();
        if self.catalogue.as_ref().is_some_and(is_dropped) {
            return Err(ReadError::Dropped.into());
        }
        change.check_level(gateway)?;
        let newest = gateway.schemas.get()?.newest;
        let draft = Arc::make_mut(self.schemas.entry(number).or_insert(newest));
        let applied = change.apply(gateway, draft)?;
        Ok((applied, draft))
    }
}

async fn run_anywhere<T: Send + 'static>(commands: usize, work: BoxFuture<'static, T>) -> T {
    if commands <= FEW_COMMANDS {
        work.await
    } else {
        on_own_thread(work).await
    }
}

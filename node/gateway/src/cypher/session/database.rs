//! The database of a session's transaction. The protocol names it, and a leading `USE` of the first statement overrides that.

use std::sync::Arc;

use kotoba_cypher::ErrorKind;
use kotoba_graph::key::DatabaseId;
use kotoba_state::meta::{Actions, SYSTEM_DATABASE, normal_database_name};

use super::Session;
use crate::Gateway;
use crate::cypher::execution::Prepared;
use crate::cypher::{Failure, Rights, Statement, code};

impl Session {
    /// Chooses the database of the next transaction. The client's rights are checked with each statement.
    pub async fn use_database(&mut self, name: &str, rights: &dyn Rights) -> Result<(), Failure> {
        self.expect_idle()?;
        let name = normal_database_name(name);
        self.gateway = match name.as_str() {
            SYSTEM_DATABASE => self.for_system(self.default.clone(), rights),
            name => self.default.open_database(name).await?,
        };
        self.is_on_system = name == SYSTEM_DATABASE;
        Ok(())
    }

    /// On `system`, procedures can describe a database if the client may read it. Otherwise they find an empty one.
    fn for_system(&self, gateway: Arc<Gateway>, rights: &dyn Rights) -> Arc<Gateway> {
        match rights.actions_in(&gateway.name).contains(Actions::READING) {
            true => gateway,
            false => self.default.empty_database(),
        }
    }

    pub(super) async fn follow_use(&mut self, name: &str, rights: &dyn Rights) -> Result<(), Failure> {
        let name = normal_database_name(name);
        let gateway = match name.as_str() {
            SYSTEM_DATABASE => self.for_system(self.gateway.clone(), rights),
            name => self.default.open_database(name).await?,
        };
        if gateway.database() == self.gateway.database() {
            return Ok(());
        }
        if self.is_in_transaction() && self.statements > 0 {
            let message = format!(
                "a transaction stays in the database of its first statement, which is {}: begin another transaction",
                self.gateway.name
            );
            return Err(Failure::new(ErrorKind::Semantic.code(), message));
        }
        if !self.is_in_transaction() {
            self.expect_idle()?;
        }
        self.gateway = gateway;
        self.is_on_system &= name == SYSTEM_DATABASE;
        if self.is_in_transaction() {
            self.choose_tenants(rights);
            self.metadata = self.activity()?.state().metadata.clone();
            let place = self.activity()?.places().of_member.take();
            self.attempt = Some(
                self.open(self.with_timeout_of_database(self.options), rights)
                    .explicit(),
            );
            self.activity()?.places().of_member = place;
        }
        Ok(())
    }

    /// The transaction needs these rights until its end.
    pub(super) fn require(&mut self, actions: Actions, rights: &dyn Rights) -> Result<(), Failure> {
        if self.gateway.database() == DatabaseId::EMPTY {
            return Ok(());
        }
        self.needed = self.needed | actions;
        rights.require(&self.gateway.name, actions)
    }

    /// A member whose catalogue lags may have begun a statement in a database that was replaced before.
    pub(super) async fn begin_in_replacement(
        &mut self,
        failure: Failure,
        statement: Arc<Prepared>,
        can_repeat: bool,
    ) -> Result<(), Failure> {
        let repeated = statement.text.clone().zip(self.rights.clone());
        let Some((text, rights)) = repeated.filter(|_| can_repeat && statement.plan.command.is_none()) else {
            return Err(self.explain_drop(failure).await);
        };
        let number = self.statements - 1;
        self.gateway = self.default.replacement_of(&self.gateway).await.ok_or(failure)?;
        self.metadata = self.activity()?.state().metadata.clone();
        self.reset();
        self.statements = number;
        let statement = Statement {
            text,
            parameters: statement.parameters.clone(),
            bytes: statement.bytes,
        };
        self.run(statement, self.options, rights).await?;
        self.set_idle(false)
    }

    /// Lets a driver repeat a transaction whose database was replaced. A statement with batches may have committed some.
    pub(super) async fn explain_drop(&mut self, failure: Failure) -> Failure {
        let is_whole = self
            .results
            .values()
            .all(|held| !held.statement.plan.has_batches && held.statement.plan.command.is_none());
        match is_whole && self.default.replacement_of(&self.gateway).await.is_some() {
            true => Failure::new(code::OUTDATED, "the database was replaced: run this transaction again"),
            false => failure,
        }
    }
}

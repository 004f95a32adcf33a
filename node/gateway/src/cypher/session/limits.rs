//! What a session's transaction takes of the limits of its member, its user and its database.

use std::time::Duration;

use kotoba_cypher::{Command, Plan};
use kotoba_graph::schema::DatabaseOptions;

use super::Session;
use crate::admission::{Client, Grant};
use crate::cypher::automation::Duty;
use crate::cypher::{Failure, Options, Rights, code};

impl Session {
    /// Notes the tenants and the limits of the next transaction. `system` has no limits, so that an admin can always work there.
    pub(super) fn choose_tenants(&mut self, rights: &dyn Rights) {
        let client = rights.client(self.client.connection);
        if self.is_on_system {
            self.database_options = DatabaseOptions::default();
            self.client = client;
        } else {
            self.database_options = self.gateway.options();
            self.client = self.gateway.as_tenant_with(client, &self.database_options);
        }
    }

    pub(super) fn timeout_of_database(&self) -> Option<Duration> {
        let limits = self.database_options.limits;
        limits.transaction_timeout_ms.map(Duration::from_millis)
    }

    pub(super) fn with_timeout_of_database(&self, options: Options) -> Options {
        let timeout = options.timeout.into_iter().chain(self.timeout_of_database()).min();
        Options { timeout, ..options }
    }

    /// Returns how much of its rows a statement with batches holds back.
    pub(super) fn held_bytes_of_batches(&self) -> usize {
        let of_database = self.client.memory_limit.map_or(usize::MAX, |limit| limit / 4);
        of_database.min(self.gateway.query_limits.memory_bytes / 2)
    }

    pub(super) fn take_place_of_member(&self, client: Client) -> Result<Grant, Failure> {
        let taken = self.gateway.admission.transactions.take_now(client, 1);
        taken.map_err(|busy| Failure::new(code::TOO_MANY_TRANSACTIONS, busy))
    }

    /// A transaction counts for its database from its first statement on, because that statement may choose another one.
    pub(super) fn take_place_of_database(&self, plan: &Plan) -> Result<(), Failure> {
        // A trigger that is refused is lost, and the transaction that has fired it may still hold its own place.
        let is_trigger = matches!(self.duty, Some(Duty::Trigger { .. }));
        if self.is_on_system || is_trigger || matches!(plan.command, Some(Command::Administration(_))) {
            return Ok(());
        }
        let activity = self.activity()?;
        let mut places = activity.places();
        if places.of_database.is_some() {
            return Ok(());
        }
        places.of_database = Some(self.gateway.take_transaction_place(&self.database_options)?);
        if places
            .of_member
            .take_if(|grant| grant.client() != self.client)
            .is_some()
        {
            places.of_member = Some(self.take_place_of_member(self.client)?);
        }
        Ok(())
    }

    /// Completes when a transaction that still holds something is terminated.
    pub fn terminated(&self) -> impl Future<Output = ()> + use<> {
        let holds_something = self.attempt.is_some() || !self.results.is_empty();
        let activity = self.activity().ok().filter(|_| holds_something);
        async move {
            match activity {
                Some(activity) => activity.terminated.cancelled().await,
                None => std::future::pending().await,
            }
        }
    }

    pub fn is_terminated(&self) -> bool {
        let listed = self.listed.as_ref();
        listed.is_some_and(|listed| listed.activity.terminated.is_cancelled())
    }

    /// Frees the memory of a terminated transaction. It stays open, so that its client's next request fails with the cause.
    pub fn release_if_terminated(&mut self) {
        if self.is_terminated() {
            self.attempt = None;
            self.results.clear();
            self.pending_outcome = None;
        }
    }
}

//! What an administrator switches: the recording of changes, read-only, and the promotion of a follower.

use std::sync::Arc;

use futures::future::BoxFuture;
use kotoba_graph::schema::{Rule, Schema};
use kotoba_state::ids::Timestamp;
use kotoba_state::meta::{Catalogue, Command, DatabaseCommand, ReplayState};
use kotoba_transaction::{ReadError, Writes};
use tokio::time::Instant;

use super::apply::{Applied, TIMESTAMP_GAP};
use super::refused;
use crate::Gateway;
use crate::failure::{Failure, code};

impl Gateway {
    /// Returns when all partitions follow the setting. A retention of 0 disables the stream.
    pub async fn set_changes(&self, retention_s: u32) -> Result<(), Failure> {
        self.check_level_of_changes("the change stream")?;
        let now_ms = self.schemas.meta().now_ms();
        self.propose(Command::SetChanges { retention_s, now_ms }).await?;
        let is_settled = |catalogue: &Catalogue| {
            let settings = catalogue.changes;
            settings.retention_s == retention_s && (!settings.is_pending() || catalogue.open_restore().is_some())
        };
        self.wait_for_catalogue("the setting is stored, but not every partition has it yet", is_settled)
            .await
    }

    pub async fn note_archived(&self, stream: u64, time_ms: u64) -> Result<(), Failure> {
        self.check_level_of_changes("an archive")?;
        self.propose(Command::NoteArchived { stream, time_ms }).await
    }

    /// After this returns for a read-only cluster, no member commits a client's write.
    pub async fn set_read_only(&self, is_read_only: bool) -> Result<(), Failure> {
        self.check_level_of_changes("a read-only cluster")?;
        if !is_read_only {
            return self.propose(Command::AllowWrites).await;
        }
        let raise_version = |schema: &mut Schema| schema.version += 1;
        let refuse_writes = async |gateway: &Gateway| {
            let command = |schema, version| gateway.schemas.command(schema, Some(version));
            gateway.schemas.change_by(raise_version, command).await
        };
        // No database is created after the first of these commands.
        refuse_writes(self).await?;
        for other in self.other_databases() {
            if other.schemas.read_only_since().is_none() {
                refuse_writes(&other).await?;
            }
        }
        let what = "new writes are refused, but not every partition has confirmed that yet";
        self.wait_for_catalogue(what, |_| self.is_read_only() == Ok(true)).await
    }

    /// Returns whether the cluster is read-only, and all its commits lie below every timestamp that is taken from now on.
    pub(super) fn is_read_only(&self) -> Result<bool, ReadError> {
        let is_fenced = |gateway: &Gateway| {
            let fenced = gateway.schemas.get()?.newest.fenced;
            Ok::<_, ReadError>(
                gateway
                    .schemas
                    .read_only_since()
                    .is_some_and(|version| version <= fenced),
            )
        };
        if !is_fenced(self)? || !self.schemas.catalogue().databases.are_recorded() {
            return Ok(false);
        }
        Ok(self.other_databases().iter().all(|other| is_fenced(other) == Ok(true)))
    }

    fn other_databases(&self) -> Vec<Arc<Gateway>> {
        let catalogue = self.schemas.catalogue();
        let numbers = catalogue.databases.existing().map(|(number, _)| number);
        numbers.filter_map(|number| self.other_database(number).ok()).collect()
    }

    /// Stops following, and returns when the cluster takes writes. The meta leader completes a promotion that is interrupted, or
    /// that has to wait for a constraint.
    pub fn promote(&self) -> BoxFuture<'_, Result<Applied, Failure>> {
        Box::pin(async move {
            self.refresh_schema().await?;
            let catalogue = self.schemas.catalogue();
            match (catalogue.replay_state(), self.closed_because()) {
                (None | Some(ReplayState::Until(_)), _) => return Err(refused("this cluster is not a follower")),
                (Some(_), Some(reason)) => return Err(refused(reason)),
                (Some(_), None) => {}
            }
            let promoted = |(_, applied)| async move {
                let applied = Applied {
                    is_promoted: true,
                    ..applied
                };
                Ok((Writes::default(), applied))
            };
            let applied = self.write_position(promoted).await?;
            self.move_counters(applied).await?;
            self.wait_for_catalogue("the promotion has begun, but is not finished", |catalogue| {
                !catalogue.is_follower()
            })
            .await?;
            Ok(applied)
        })
    }

    /// This is the step of a promotion that follows the write of the position. It does nothing while a constraint is being
    /// built, because a client's write could then make the build fail.
    pub async fn move_counters(&self, applied: Applied) -> Result<(), Failure> {
        let schema = self.schemas.get()?;
        let is_constraint = |rule: &Rule| rule.definition.kind.is_constraint();
        if schema.newest.incomplete_rules().any(is_constraint) {
            return Ok(());
        }
        let counters = self.schemas.catalogue().databases.counters;
        for other in self.other_databases() {
            if other.schemas.get()?.newest.incomplete_rules().any(is_constraint) {
                return Ok(());
            }
        }
        let confirm = DatabaseCommand::Confirm {
            revision: counters.revision,
        };
        if counters.last_number > 0 && self.change_databases(confirm).await?.is_err() {
            return Ok(());
        }
        // The new revision proves that this schema is the newest, and stops an applier that is about to change it.
        if !self.schemas.replace(schema.revision, &schema.newest).await? {
            return Ok(());
        }
        let first_timestamp = Timestamp(applied.through + TIMESTAMP_GAP);
        self.propose(Command::Promote { first_timestamp }).await
    }

    pub(crate) async fn wait_for_catalogue(
        &self,
        state: &str,
        is_done: impl Fn(&Catalogue) -> bool,
    ) -> Result<(), Failure> {
        match self
            .schemas
            .wait_for(Instant::now() + self.request_timeout, is_done)
            .await
        {
            true => Ok(()),
            false => Err(Failure::new(
                code::UNAVAILABLE,
                format!("{state}: `kotoba health` shows what the cluster waits for"),
            )),
        }
    }
}

//! Chooses what a restore loads: a backup, and the archived changes that are applied after it.

use kotoba_graph::change::Moment;
use kotoba_proto::v1::GetStatusResponse;

use crate::archive::{Archive, Recovery};
use crate::listing::choose_to_restore;
use crate::{Choice, Error, Head, Listed, Progress, Store, Target, access};

/// The state that a restore gives the cluster.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Goal {
    /// The newest state that the store has: the end of the archive, or else the newest backup.
    Newest,
    /// The state of the backup.
    Backup,
    /// The state of the backup, in a cluster that takes no writes and can follow the backup's cluster.
    Follower,
    /// The graph of a later moment, which is reached by the archive.
    At(Target),
}

/// A backup, and the changes that a restore applies after it.
pub(crate) struct Plan {
    pub backup: Listed,
    pub recovery: Option<Recovery>,
}

impl Plan {
    pub async fn new(store: &Store, choice: &Choice, goal: Goal, progress: &dyn Progress) -> Result<Self, Error> {
        let chosen = choose_to_restore(store, choice, progress).await?;
        let backup_id = choice.backup.as_deref();
        let is_rescue = chosen.head().is_some_and(Head::is_rescue);
        match goal {
            Goal::Backup | Goal::Follower => Ok(Plan::of_backup(chosen)),
            Goal::Newest => Plan::of_newest_state(store, chosen, progress).await,
            // The archive continues no rescue, but it may reach further from an earlier backup.
            Goal::At(Target::Latest) if is_rescue && backup_id.is_some() => Ok(Plan::of_backup(chosen)),
            Goal::At(Target::Latest) if is_rescue => Plan::of_newest_state(store, chosen, progress).await,
            Goal::At(target) => {
                let cluster_id = chosen.head().map_or(&chosen.cluster_id, |head| &head.cluster_id);
                let recovery = Recovery::plan(store, cluster_id, backup_id, target, progress).await?;
                Ok(Plan::of_recovery(recovery))
            }
        }
    }

    /// Plans the way from one backup to a timestamp, which may be that of the backup itself.
    pub async fn until(store: &Store, backup: Listed, until: u64, progress: &dyn Progress) -> Result<Self, Error> {
        let head = &backup.manifest(store)?.head;
        if until == head.snapshot {
            return Ok(Plan::of_backup(backup));
        }
        let target = Target::At(Moment::Timestamp(until));
        let recovery = Recovery::plan(store, &head.cluster_id, Some(&backup.id), target, progress).await?;
        Ok(Plan::of_recovery(recovery))
    }

    /// Fails if the archive holds later changes that cannot be reached. Only the user can decide to do without them.
    async fn of_newest_state(store: &Store, newest: Listed, progress: &dyn Progress) -> Result<Self, Error> {
        let manifest = newest.manifest(store)?;
        let cluster_id = &manifest.head.cluster_id;
        if manifest.head.database.is_some() || !Archive::list(store, cluster_id).await?.goes_beyond(manifest) {
            return Ok(Plan::of_backup(newest));
        }
        match Recovery::plan(store, cluster_id, None, Target::Latest, progress).await {
            Ok(recovery) if recovery.until > manifest.covered_until() => Ok(Plan::of_recovery(recovery)),
            Ok(_) => Ok(Plan::of_backup(newest)),
            Err(Error::Refused(reason)) => Err(Error::Usage(format!(
                "{reason}. Name a time that can be reached with --to, or restore only the newest backup with --backup {}",
                newest.id
            ))),
            Err(error) => Err(error),
        }
    }

    fn of_backup(backup: Listed) -> Self {
        Plan { backup, recovery: None }
    }

    fn of_recovery(recovery: Recovery) -> Self {
        Plan {
            backup: recovery.backup.clone(),
            recovery: Some(recovery),
        }
    }

    /// Returns the databases and their rules at the end of the restore, as an encoded `ClusterSchema`.
    pub fn schema(&self, store: &Store) -> Result<&[u8], Error> {
        match &self.recovery {
            Some(recovery) => Ok(&recovery.schema),
            None => Ok(&self.backup.manifest(store)?.head.schema),
        }
    }

    /// Fails if the data may have needed a login, and the target is open without its owner having asked for that.
    pub fn check_target(&self, store: &Store, target: &GetStatusResponse) -> Result<(), Error> {
        let head = &self.backup.manifest(store)?.head;
        let id = &head.id;
        let was_closed_later = self
            .recovery
            .as_ref()
            .is_some_and(|recovery| recovery.is_access_restricted);
        if head.is_access_restricted == Some(true) || was_closed_later {
            access::refuse_open_target(target, &format!("the cluster of the backup {id} required a login"))
        } else if access::is_unrecorded(head) {
            let protection =
                format!("the backup {id} is of an earlier release, and its cluster may have required a login");
            access::refuse_open_target(target, &protection)
        } else {
            Ok(())
        }
    }
}

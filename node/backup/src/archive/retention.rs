//! Deletes the beginning of an archive. The archive is kept from the oldest backup that *holds* it.
//!
//! A backup holds the archive if the archive can continue it. A single backup is the exception, because no retention ever deletes it.

use futures::{StreamExt, TryStreamExt, stream};

use super::Archive;
use super::object::Name;
use crate::{Error, Head, Listed, Progress, State, Store, list};

const DELETIONS_AT_ONCE: usize = 8;
/// The operator gives each `KotobaBackup` a tag of its own, which begins with this.
const SINGLE_TAG_PREFIX: &str = "backup/";
/// The releases up to this format level promise a recovery from every backup, so their single backups hold the archive too.
const LAST_LEVEL_OF_HOLDING_SINGLES: u32 = 4;

/// Deletes the objects that lie before every backup that holds the archive. A cluster without backups keeps all objects.
pub(crate) async fn prune(store: &Store, cluster_id: &str, progress: &dyn Progress) -> Result<(), Error> {
    let archive = Archive::list(store, cluster_id).await?;
    if archive.names.is_empty() {
        return Ok(());
    }
    let backups = list(store, Some(cluster_id)).await?;
    let usable = backups.iter().filter(|backup| archive.may_continue(backup));
    let has_series = usable
        .clone()
        .any(|backup| backup.is_whole() && !backup.head().is_some_and(is_single));
    let mut holders = Vec::from_iter(usable.filter(|backup| !has_series || !gives_way(backup)));
    // The objects after the newest backup tell a restore that later changes exist, even if a gap lies before them.
    holders.extend(backups.iter().rfind(|backup| backup.is_whole()));
    let Some(oldest) = holders.iter().min_by_key(|backup| backup.order_ms()) else {
        return Ok(());
    };
    if has_series && oldest.head().is_some_and(|head| is_single(head) && !gives_way(oldest)) {
        progress.remark(&format!(
            "the archive is kept from the single backup {} of an earlier release on, until `kotoba backup delete` deletes that backup",
            oldest.id
        ));
    }
    archive.keep_for(store, &holders, progress).await
}

/// Prunes the archive of a cluster that needs no recovery of its own any more. Without a holder, all objects are deleted.
pub(crate) async fn prune_superseded(store: &Store, cluster_id: &str, progress: &dyn Progress) -> Result<(), Error> {
    let archive = Archive::list(store, cluster_id).await?;
    let backups = list(store, Some(cluster_id)).await?;
    let holds = |backup: &&Listed| archive.may_continue(backup) && !gives_way(backup);
    let holders = Vec::from_iter(backups.iter().filter(holds));
    archive.keep_for(store, &holders, progress).await
}

fn is_single(head: &Head) -> bool {
    head.tag.starts_with(SINGLE_TAG_PREFIX)
}

/// Returns whether a backup leaves it to the backups of a series how long the archive is kept.
fn gives_way(backup: &Listed) -> bool {
    backup
        .head()
        .is_some_and(|head| is_single(head) && head.level > LAST_LEVEL_OF_HOLDING_SINGLES)
}

impl Archive {
    /// Returns whether a restore may come to apply objects after this backup. In doubt, it may.
    fn may_continue(&self, backup: &Listed) -> bool {
        match &backup.state {
            State::Unreadable(_) | State::OfLaterRelease => true,
            State::Damaged => false,
            State::Complete(_) | State::Broken(..) | State::Unfinished(_) => backup
                .head()
                .is_some_and(|head| head.change_stream.is_some() && !head.is_rescue() && !self.has_left_behind(head)),
        }
    }

    async fn keep_for(&self, store: &Store, holders: &[&Listed], progress: &dyn Progress) -> Result<(), Error> {
        // The clock of a backup's client may be wrong, so the timestamps have to agree.
        let is_needed = |name: &Name| {
            let continues = |head: &Head| head.change_stream == Some(name.stream) && head.snapshot < name.through;
            holders
                .iter()
                .any(|backup| name.time_ms as i64 >= backup.order_ms() || backup.head().is_some_and(continues))
        };
        let old = self.names.iter().filter(|name| !is_needed(name));
        let old = Vec::from_iter(old.map(|name| name.path(&self.cluster_id)));
        let deletions = stream::iter(&old).map(|path| store.delete(path));
        deletions
            .buffer_unordered(DELETIONS_AT_ONCE)
            .try_collect::<()>()
            .await?;
        if !old.is_empty() {
            progress.remark(&format!(
                "{} objects of the archive are no longer needed, and are deleted",
                old.len()
            ));
        }
        Ok(())
    }
}

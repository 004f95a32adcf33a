//! Deletes one backup that a user names. Unless forced, it never takes away the last recovery of a cluster.

use crate::cluster::RESUMED_WITHIN;
use crate::listing::descendants_of;
use crate::prune::{delete_files, rest_of};
use crate::{Choice, Error, Head, Listed, Progress, State, Store, archive, choose, list, reach, verify};

/// Deletes a backup and the part of the archive that no other backup needs. Returns the backup.
pub async fn delete(
    store: &Store,
    backup_id: &str,
    cluster_id: Option<&str>,
    is_forced: bool,
    progress: &dyn Progress,
) -> Result<Listed, Error> {
    if !Head::is_id(backup_id) {
        return Err(Error::Usage(format!(
            "{backup_id:?} is not the id of a backup; `kotoba backup list` shows the ids"
        )));
    }
    let choice = Choice {
        backup: Some(backup_id.to_owned()),
        cluster_id: cluster_id.map(str::to_owned),
    };
    let backup = choose(store, &choice, progress).await?;
    if !is_forced && let Some(danger) = danger_of_deleting(store, &backup, cluster_id, progress).await? {
        return Err(Error::Refused(format!(
            "the backup {backup_id} is not deleted, because {danger}. To delete it anyway, add --force"
        )));
    }
    delete_files(store, &backup).await?;
    let was_last =
        !matches!(backup.state, State::Unfinished(_)) && list(store, Some(&backup.cluster_id)).await?.is_empty();
    if was_last {
        archive::prune_superseded(store, &backup.cluster_id, progress).await?;
    } else {
        archive::prune(store, &backup.cluster_id, progress).await?;
    }
    Ok(backup)
}

async fn danger_of_deleting(
    store: &Store,
    backup: &Listed,
    cluster_id: Option<&str>,
    progress: &dyn Progress,
) -> Result<Option<String>, Error> {
    Ok(match &backup.state {
        State::Unfinished(_) => (rest_of(store, backup).await? < RESUMED_WITHIN)
            .then(|| "it was written to within the last hour, and may still be running".to_owned()),
        State::Unreadable(cause) => Some(format!("it cannot be read: {cause}")),
        State::OfLaterRelease => Some("it was written by a later release".to_owned()),
        State::Complete(_) | State::Broken(..) | State::Damaged => {
            let others = list(store, cluster_id).await?;
            lacking_replacement(store, backup, others, progress).await?
        }
    })
}

/// Says why no other backup takes the place of this one. A backup of a cluster that was restored from its cluster can do so.
async fn lacking_replacement(
    store: &Store,
    backup: &Listed,
    mut others: Vec<Listed>,
    progress: &dyn Progress,
) -> Result<Option<String>, Error> {
    let descendants = descendants_of(&backup.cluster_id, &others);
    others.retain(|other| {
        let has_same_data = other.cluster_id == backup.cluster_id || descendants.contains(&other.cluster_id);
        has_same_data && other.is_whole() && other.folder != backup.folder
    });
    let Some(newest) = others.last() else {
        return Ok(Some(format!(
            "the cluster {} has no other complete backup",
            backup.cluster_id
        )));
    };
    let own_end_ms = reach(store, std::slice::from_ref(backup)).await?.pop().flatten();
    // A cluster that was restored from this one lacks the changes after its restore, however late its backups are.
    let own = Vec::from_iter(
        others
            .iter()
            .filter(|other| other.cluster_id == backup.cluster_id)
            .cloned(),
    );
    let archived_ms = reach(store, &own).await?.into_iter().flatten();
    let saved_ms = own.iter().filter_map(Listed::head).map(|head| head.time_ms as u64);
    if own_end_ms > archived_ms.chain(saved_ms).max() {
        return Ok(Some(
            "the newest archived changes can be restored from no other backup".to_owned(),
        ));
    }
    match verify(store, newest, progress).await {
        Ok(_) => Ok(None),
        Err(Error::Damaged { place, what }) => Ok(Some(format!("the newest other backup is damaged: {place}: {what}"))),
        Err(error) => Err(error),
    }
}

//! Deletes old backups. Each cluster and each tag is counted separately, and only after a newer backup was read whole.
//! A series can continue across a restore, which gives the cluster a new id.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use futures::{StreamExt, TryStreamExt, stream};
use jiff::Timestamp;

use crate::create::OBJECT_SUFFIX;
use crate::manifest::{BEGUN, FAILED, MANIFEST};
use crate::{Error, Listed, Progress, State, Store, archive, list, verify};

const DAY: Duration = Duration::from_secs(24 * 60 * 60);
const DELETIONS_AT_ONCE: usize = 8;

/// A backup stays while either keeps it; the newest always does.
#[derive(Clone, Copy, Debug)]
pub struct Retention {
    pub count: u32,
    pub days: u32,
    /// Only says what would go.
    pub is_dry_run: bool,
}

/// Which backups are counted and deleted; none means all.
#[derive(Clone, Copy, Debug, Default)]
pub struct Series<'a> {
    pub cluster_id: Option<&'a str>,
    pub tag: Option<&'a str>,
    /// The id of a backup that was verified a moment ago.
    pub verified: Option<&'a str>,
    /// The clusters that the series of `cluster_id` and `tag` has saved before, the oldest first.
    ///
    /// The caller has to name them. The store cannot tell a lost cluster from one that lives on beside its copy or its follower.
    pub earlier_cluster_ids: &'a [String],
}

/// Gives what it has deleted. An unfinished backup goes after a day of rest; one whose manifest cannot be read never does.
pub async fn prune(
    store: &Store,
    series: Series<'_>,
    retention: Retention,
    progress: &dyn Progress,
) -> Result<Vec<Listed>, Error> {
    let mut all_series: BTreeMap<(String, Option<String>), Vec<Listed>> = BTreeMap::new();
    let is_in_series = |backup: &Listed| {
        series.tag.is_none() || backup.head().is_none_or(|head| Some(head.tag.as_str()) == series.tag)
    };
    for backup in list(store, series.cluster_id)
        .await?
        .into_iter()
        .rev()
        .filter(is_in_series)
    {
        let tag = backup.head().map(|head| head.tag.clone());
        all_series
            .entry((backup.cluster_id.clone(), tag))
            .or_default()
            .push(backup);
    }
    // This comes first, because it counts the backups of the present cluster that are deleted below.
    let mut deleted = prune_earlier_clusters(store, series, retention, progress).await?;
    for backups in all_series.values() {
        let old = old_ones(store, backups, 0, retention, progress).await?;
        if !retention.is_dry_run {
            let is_finished = |backup: &Listed| !matches!(backup.state, State::Unfinished(_));
            // When old backups stay because the newest one is damaged, the command fails and names the damage.
            let last = backups.iter().find(|backup| is_finished(backup));
            let broken = last.filter(|backup| matches!(backup.state, State::Broken(..)));
            if let Some(broken) = broken.filter(|_| backups.len() > retention.count.max(1) as usize) {
                verify(store, broken, progress).await?;
            }
            let newest = backups
                .iter()
                .find(|backup| backup.is_whole())
                .filter(|newest| Some(newest.id.as_str()) != series.verified);
            if let Some(newest) = newest.filter(|_| old.iter().any(is_finished)) {
                verify(store, newest, progress).await?;
            }
            for (done, backup) in (1..).zip(old.iter().rev()) {
                delete_files(store, backup).await?;
                progress.advance("deleting", done, old.len() as u64, 0);
            }
        }
        deleted.extend(old.into_iter().rev());
    }
    let clusters = BTreeSet::from_iter(all_series.keys().map(|(cluster_id, _)| cluster_id));
    for cluster_id in clusters.into_iter().filter(|_| !retention.is_dry_run) {
        archive::prune(store, cluster_id, progress).await?;
    }
    Ok(deleted)
}

/// Counts the backups of a series from before a restore behind those of the present cluster.
///
/// The first backup after a restore displaces none. It is taken at once, before anybody has seen that the restore was the right one.
async fn prune_earlier_clusters(
    store: &Store,
    series: Series<'_>,
    retention: Retention,
    progress: &dyn Progress,
) -> Result<Vec<Listed>, Error> {
    let (Some(present_id), Some(tag), [_, ..]) = (series.cluster_id, series.tag, series.earlier_cluster_ids) else {
        return Ok(Vec::new());
    };
    let earlier_ids = series.earlier_cluster_ids.iter().map(String::as_str).rev();
    let earlier_ids = Vec::from_iter(earlier_ids.filter(|id| *id != present_id));
    let mut all = list(store, Some(present_id)).await?;
    for id in BTreeSet::from_iter(&earlier_ids) {
        all.extend(list(store, Some(id)).await?);
    }
    let newest_first = |id: &str| {
        let is_own = |backup: &&Listed| backup.cluster_id == id && backup.head().is_some_and(|head| head.tag == tag);
        Vec::from_iter(all.iter().rev().filter(is_own).cloned())
    };
    let displacing = |backups: &[Listed]| backups.iter().filter(|backup| backup.is_whole()).skip(1).count() as u32;
    let present = newest_first(present_id);
    let Some(newest) = present.iter().find(|backup| backup.is_whole()) else {
        return Ok(Vec::new());
    };

    // A cluster that was founded empty in the place of a lost one replaces none of its backups.
    let mut related = related_by_restores(present_id, &all);
    let mut newer = displacing(&present);
    let mut clusters = Vec::new();
    for id in earlier_ids.into_iter().filter(|id| related.remove(id)) {
        let backups = newest_first(id);
        let old = old_ones(store, &backups, newer, retention, progress).await?;
        let is_superseded = newer >= retention.count.max(1) && old.len() == backups.len();
        newer += displacing(&backups);
        clusters.push((id, old, is_superseded));
    }
    let has_old = clusters.iter().any(|(_, old, _)| !old.is_empty());
    if has_old && !retention.is_dry_run && series.verified != Some(newest.id.as_str()) {
        verify(store, newest, progress).await?;
    }
    let mut deleted = Vec::new();
    for (id, old, is_superseded) in clusters.into_iter().rev() {
        if !retention.is_dry_run {
            for backup in old.iter().rev() {
                delete_files(store, backup).await?;
            }
            if is_superseded {
                archive::prune_superseded(store, id, progress).await?;
            } else {
                archive::prune(store, id, progress).await?;
            }
        }
        deleted.extend(old.into_iter().rev());
    }
    Ok(deleted)
}

/// Returns the clusters that restores connect with this one. They include an earlier attempt to restore the same cluster.
fn related_by_restores<'a>(cluster_id: &'a str, backups: &'a [Listed]) -> BTreeSet<&'a str> {
    let heads = backups.iter().filter_map(Listed::head);
    let restores = Vec::from_iter(heads.filter_map(|head| Some([head.restored_from.as_deref()?, &head.cluster_id])));
    let mut related = BTreeSet::from([cluster_id]);
    while let Some(ends) = restores
        .iter()
        .find(|[from, to]| related.contains(from) != related.contains(to))
    {
        related.extend(*ends);
    }
    related
}

/// `newer` is the number of whole backups that are newer than all of these.
async fn old_ones(
    store: &Store,
    newest_first: &[Listed],
    mut newer: u32,
    retention: Retention,
    progress: &dyn Progress,
) -> Result<Vec<Listed>, Error> {
    let mut old = Vec::new();
    for backup in newest_first {
        let is_old = match &backup.state {
            // A partial or broken backup displaces no other.
            State::Complete(manifest) | State::Broken(manifest, _) => {
                newer >= retention.count.max(1) && age(manifest.head.time_ms) >= DAY * retention.days
            }
            State::Unfinished(_) => rest_of(store, backup).await? >= DAY,
            State::Damaged | State::Unreadable(_) | State::OfLaterRelease => {
                let place = store.place(&backup.folder);
                progress.remark(&format!(
                    "{place} is kept, but not counted as a backup: its manifest cannot be read"
                ));
                false
            }
        };
        newer += u32::from(backup.is_whole());
        old.extend(is_old.then(|| backup.clone()));
    }
    Ok(old)
}

/// For how long nothing of a backup was written.
pub async fn rest_of(store: &Store, backup: &Listed) -> Result<Duration, Error> {
    let objects = store.list(&backup.folder).await?.objects;
    let newest = objects.iter().map(|object| object.modified_ms).max();
    Ok(newest.map_or(Duration::MAX, age))
}

fn age(time_ms: i64) -> Duration {
    Duration::from_millis(
        Timestamp::now()
            .as_millisecond()
            .saturating_sub(time_ms)
            .try_into()
            .unwrap_or(0),
    )
}

/// The manifest goes first, so that a deletion that stops leaves no backup that looks complete. Files of others stay.
pub(crate) async fn delete_files(store: &Store, backup: &Listed) -> Result<(), Error> {
    store.delete(&backup.path_of(MANIFEST)).await?;
    store.delete(&backup.path_of(BEGUN)).await?;
    store.delete(&backup.path_of(FAILED)).await?;
    let objects = store.list(&backup.folder).await?.objects;
    let own = objects
        .iter()
        .filter(|object| object.location.as_ref().ends_with(OBJECT_SUFFIX));
    let deletions = stream::iter(own).map(|object| store.delete(&object.location));
    deletions.buffer_unordered(DELETIONS_AT_ONCE).try_collect().await
}

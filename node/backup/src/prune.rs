//! Deletes old backups. Each cluster and each tag is counted separately, and only after a newer backup was read whole.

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
    let mut deleted = Vec::new();
    for backups in all_series.values() {
        let old = old_ones(store, backups, retention, progress).await?;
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
                delete(store, backup).await?;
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

async fn old_ones(
    store: &Store,
    newest_first: &[Listed],
    retention: Retention,
    progress: &dyn Progress,
) -> Result<Vec<Listed>, Error> {
    let (mut old, mut newer) = (Vec::new(), 0);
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
async fn delete(store: &Store, backup: &Listed) -> Result<(), Error> {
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

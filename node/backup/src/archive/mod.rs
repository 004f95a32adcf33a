//! The archive of changes, which lies beside the backups in the folder `CLUSTER_ID/changes`.

mod object;
mod recovery;
mod retention;
mod write;

use std::collections::BTreeMap;

use kotoba_graph::change::time_text;

use self::object::{Name, RESTRICTED};
pub use self::recovery::Target;
pub(crate) use self::recovery::{Recovery, last_moment_of_database};
pub(crate) use self::retention::{prune, prune_superseded};
pub use self::write::{ArchiveOptions, archive};
use crate::{Error, Head, Listed, Manifest, Progress, Store, list};

/// The names of the objects of one cluster, ordered by their streams and beginnings.
pub(crate) struct Archive {
    cluster_id: String,
    names: Vec<Name>,
    /// The archiver has seen that the cluster required a login.
    is_access_restricted: bool,
}

impl Archive {
    /// Other files are passed over.
    pub async fn list(store: &Store, cluster_id: &str) -> Result<Self, Error> {
        let objects = store.list(&object::folder(cluster_id)).await?.objects;
        let names = objects
            .iter()
            .filter_map(|object| Name::parse(object.location.filename()?));
        let mut names = Vec::from_iter(names);
        names.sort();
        let cluster_id = cluster_id.to_owned();
        let is_access_restricted = objects
            .iter()
            .any(|object| object.location.filename() == Some(RESTRICTED));
        Ok(Archive {
            cluster_id,
            names,
            is_access_restricted,
        })
    }

    /// Returns whether the archive may hold commits that a backup lacks, even if a gap lies before them.
    pub fn goes_beyond(&self, backup: &Manifest) -> bool {
        let head = &backup.head;
        if head.is_rescue() {
            self.names.iter().any(|name| name.through > backup.covered_until())
        } else {
            !self.chain(head).is_empty() || self.gap_after(head).is_some()
        }
    }

    fn of_stream(&self, stream: Option<u64>) -> impl Iterator<Item = &Name> {
        self.names.iter().filter(move |name| Some(name.stream) == stream)
    }

    fn newest(&self, stream: Option<u64>) -> Option<Name> {
        self.of_stream(stream).max_by_key(|name| name.through).copied()
    }

    /// Returns the objects that continue a backup without a gap. Two archivers leave objects that overlap.
    fn chain(&self, backup: &Head) -> Vec<Name> {
        let (mut chain, mut reached) = (Vec::new(), backup.snapshot);
        for name in self.of_stream(backup.change_stream) {
            if name.from <= reached && reached < name.through {
                reached = name.through;
                chain.push(*name);
            }
        }
        chain
    }

    /// Describes the gap at which the objects that continue a backup end, if later ones exist.
    fn gap_after(&self, backup: &Head) -> Option<String> {
        let last = self.chain(backup).pop();
        let (reached, time_ms) = last.map_or((backup.snapshot, backup.time_ms as u64), |last| {
            (last.through, last.time_ms)
        });
        let next = self.names.iter().find(|name| {
            let is_same_stream = Some(name.stream) == backup.change_stream;
            if is_same_stream {
                name.from > reached
            } else {
                name.time_ms > time_ms
            }
        })?;
        Some(format!(
            "the archive has a gap after {}: the changes between the timestamps {reached} and {} are missing",
            time_text(time_ms),
            next.from
        ))
    }

    /// Returns whether the archive went on without a backup, so that none of its objects will ever continue that backup.
    fn has_left_behind(&self, backup: &Head) -> bool {
        self.chain(backup).is_empty() && self.gap_after(backup).is_some()
    }

    /// Describes the periods that a restore can reach. `backups` is sorted with the oldest first.
    fn periods(&self, backups: &[Listed]) -> String {
        let mut periods = Vec::<(u64, u64)>::new();
        for head in backups
            .iter()
            .filter(|backup| backup.is_whole())
            .filter_map(Listed::head)
            .filter(|head| !head.is_rescue())
        {
            let from_ms = head.time_ms as u64;
            let until_ms = self.chain(head).last().map_or(from_ms, |last| last.time_ms);
            match periods.last_mut().filter(|(_, end_ms)| *end_ms >= from_ms) {
                Some((_, end_ms)) => *end_ms = until_ms.max(*end_ms),
                None => periods.push((from_ms, until_ms)),
            }
        }
        periods.retain(|(from_ms, until_ms)| from_ms < until_ms);
        let text = |(from_ms, until_ms)| format!("from {} to {}", time_text(from_ms), time_text(until_ms));
        match periods.is_empty() {
            true => "no backup is continued by the archive: see `kotoba backup archive --help`".to_owned(),
            false => format!(
                "a restore can reach the times {}",
                Vec::from_iter(periods.into_iter().map(text)).join(", and ")
            ),
        }
    }
}

/// Returns, for each of these backups, the last time that a restore can reach from it by the archive.
pub async fn reach(store: &Store, backups: &[Listed]) -> Result<Vec<Option<u64>>, Error> {
    let (mut archives, mut times) = (BTreeMap::new(), Vec::new());
    for backup in backups {
        let Some(head) = backup
            .head()
            .filter(|head| backup.is_whole() && head.change_stream.is_some())
        else {
            times.push(None);
            continue;
        };
        if !archives.contains_key(&head.cluster_id) {
            archives.insert(&head.cluster_id, Archive::list(store, &head.cluster_id).await?);
        }
        times.push(archives[&head.cluster_id].chain(head).last().map(|last| last.time_ms));
    }
    Ok(times)
}

/// Reads all objects that continue a backup, and returns the time that they reach. A gap before later objects is an error,
/// unless the archive has been pruned up to a later backup.
pub async fn verify_archive(store: &Store, backup: &Head, progress: &dyn Progress) -> Result<Option<u64>, Error> {
    if backup.change_stream.is_none() {
        return Ok(None);
    }
    let archive = Archive::list(store, &backup.cluster_id).await?;
    if archive.has_left_behind(backup) {
        let backups = list(store, Some(&backup.cluster_id)).await?;
        let mut whole = backups.iter().filter(|other| other.is_whole()).filter_map(Listed::head);
        let begins_later = archive
            .of_stream(backup.change_stream)
            .all(|name| name.from > backup.snapshot);
        if begins_later && whole.any(|other| other.time_ms > backup.time_ms && !archive.has_left_behind(other)) {
            progress.remark("the archive begins after this backup, so the backup can be restored only by itself");
            return Ok(None);
        }
    }
    let chain = archive.chain(backup);
    for (done, name) in (1..).zip(&chain) {
        object::read(store, &archive.cluster_id, *name).await?;
        progress.advance("verifying the archive", done, chain.len() as u64, 0);
    }
    match archive.gap_after(backup) {
        Some(gap) => Err(Error::Refused(format!("the backup {} is sound, but {gap}", backup.id))),
        None => Ok(chain.last().map(|last| last.time_ms)),
    }
}

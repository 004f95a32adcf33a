//! The backups of a store, and which of them a command means.

use std::collections::{BTreeMap, BTreeSet};

use futures::{StreamExt, TryStreamExt, stream};
use object_store::path::Path;

use crate::manifest::{self, BEGUN, Head, MANIFEST, Manifest, Unreadable};
use crate::{Error, Store};

const READS_AT_ONCE: usize = 8;
/// At the top of a volume, and readable by root alone.
const LOST_AND_FOUND: &str = "lost+found";

/// One backup's folder.
#[derive(Clone, Debug)]
pub struct Listed {
    pub id: String,
    /// As the folder above it is named.
    pub cluster_id: String,
    pub state: State,
    pub(crate) folder: Path,
}

#[derive(Clone, Debug)]
pub enum State {
    Complete(Box<Manifest>),
    /// It runs, or has stopped; without a head it cannot go on.
    Unfinished(Option<Head>),
    /// Its manifest is; `verify` looks at the rest.
    Damaged,
    OfLaterRelease,
}

/// What a user has named; none means the only cluster, and its newest backup.
#[derive(Clone, Debug, Default)]
pub struct Choice {
    pub backup: Option<String>,
    pub cluster_id: Option<String>,
}

impl Listed {
    pub fn head(&self) -> Option<&Head> {
        match &self.state {
            State::Complete(manifest) => Some(&manifest.head),
            State::Unfinished(head) => head.as_ref(),
            State::Damaged | State::OfLaterRelease => None,
        }
    }

    pub(crate) fn path_of(&self, name: &str) -> Path {
        self.folder.clone().join(name)
    }

    pub fn manifest(&self, store: &Store) -> Result<&Manifest, Error> {
        let id = &self.id;
        match &self.state {
            State::Complete(manifest) => Ok(manifest),
            State::Unfinished(_) => Err(Error::Refused(format!("the backup {id} is not finished"))),
            State::Damaged => Err(store.damaged(&self.path_of(MANIFEST), "it has another checksum")),
            State::OfLaterRelease => Err(Error::Refused(format!(
                "the backup {id} was written by a later release: use that release to read it"
            ))),
        }
    }

    pub(crate) fn of(head: &Head, state: State) -> Self {
        Listed {
            id: head.id.clone(),
            cluster_id: head.cluster_id.clone(),
            folder: Path::from_iter([head.cluster_id.as_str(), head.id.as_str()]),
            state,
        }
    }
}

/// Of one cluster or of all, the oldest first. Other files and folders are passed over.
pub async fn list(store: &Store, cluster_id: Option<&str>) -> Result<Vec<Listed>, Error> {
    let clusters = match cluster_id {
        Some(id) => vec![Path::from_iter([id])],
        None => store.list(&Path::default()).await?.common_prefixes,
    };
    let mut folders = Vec::new();
    for cluster in clusters.iter().filter(|folder| folder.as_ref() != LOST_AND_FOUND) {
        let inside = store.list(cluster).await?.common_prefixes.into_iter();
        let backups = inside.filter(|folder| folder.filename().is_some_and(Head::is_id));
        folders.extend(backups.map(|folder| (cluster_id.unwrap_or(cluster.as_ref()).to_owned(), folder)));
    }
    let read = stream::iter(folders).map(|(cluster_id, folder)| read(store, cluster_id, folder));
    let listed: Vec<Option<Listed>> = read.buffered(READS_AT_ONCE).try_collect().await?;
    let mut listed = Vec::from_iter(listed.into_iter().flatten());
    // An id has the second. Within one, a manifest that cannot be read may be the newest.
    listed.sort_by_key(|backup| {
        (
            backup.id.split('-').next().map(str::to_owned),
            backup.head().map_or(i64::MAX, |head| head.time_ms),
        )
    });
    Ok(listed)
}

/// None for an empty folder, which some servers list for a while.
async fn read(store: &Store, cluster_id: String, folder: Path) -> Result<Option<Listed>, Error> {
    let state = match store.get(&folder.clone().join(MANIFEST)).await? {
        Some(bytes) => match manifest::decode(&bytes) {
            Ok(manifest) => State::Complete(manifest),
            Err(Unreadable::Damaged) => State::Damaged,
            Err(Unreadable::OfLaterRelease) => State::OfLaterRelease,
        },
        None => match store.get(&folder.clone().join(BEGUN)).await? {
            Some(bytes) => State::Unfinished(manifest::decode(&bytes).ok()),
            None if store.list(&folder).await?.objects.is_empty() => return Ok(None),
            None => State::Unfinished(None),
        },
    };
    Ok(Some(Listed {
        id: folder.filename().unwrap_or_default().to_owned(),
        cluster_id,
        state,
        folder,
    }))
}

/// Never another backup in the place of a damaged one, nor a guess among clusters.
pub async fn choose(store: &Store, choice: &Choice) -> Result<Listed, Error> {
    let mut backups = list(store, choice.cluster_id.as_deref()).await?;
    backups.retain(|backup| match &choice.backup {
        Some(id) => backup.id == *id,
        None => !matches!(backup.state, State::Unfinished(_)),
    });
    let clusters = BTreeSet::from_iter(backups.iter().map(|backup| backup.cluster_id.as_str()));
    if clusters.len() > 1 {
        return Err(Error::Usage(format!(
            "{} has backups of several clusters: name a backup with --backup, or a cluster with --of-cluster; the newest \
             backups are {}",
            store.url(),
            newest_of_each_cluster(&backups)
        )));
    }
    backups.pop().ok_or_else(|| {
        let backup = choice.backup.as_ref().map_or("finished backup".to_owned(), |id| format!("backup {id}"));
        let of = choice.cluster_id.as_ref().map(|id| format!(" of cluster {id}"));
        Error::Refused(format!(
            "{} has no {backup}{}: give the same store as you gave to `kotoba backup create`; `kotoba backup list` shows the backups in a store",
            store.url(),
            of.unwrap_or_default()
        ))
    })
}

/// Chooses as [`choose`] does, but refuses a cluster's latest backup if a cluster that descends from it has a newer one.
///
/// A restored cluster has a new id. Whoever restores a second time with the same command would get old data otherwise.
pub async fn choose_to_restore(store: &Store, choice: &Choice) -> Result<Listed, Error> {
    let chosen = choose(store, choice).await?;
    let (None, Some(cluster_id), Some(head)) = (&choice.backup, &choice.cluster_id, chosen.head()) else {
        return Ok(chosen);
    };
    // Credentials may be limited to the folder of one cluster.
    let Ok(mut backups) = list(store, None).await else {
        return Ok(chosen);
    };
    let descendants = descendants_of(cluster_id, &backups);
    backups.retain(|backup| match &backup.state {
        State::Complete(manifest) => {
            descendants.contains(&manifest.head.cluster_id) && manifest.head.time_ms > head.time_ms
        }
        State::Unfinished(_) | State::Damaged | State::OfLaterRelease => false,
    });
    if backups.is_empty() {
        return Ok(chosen);
    }
    Err(Error::Usage(format!(
        "the latest backup of cluster {cluster_id} is {}, but clusters that were restored from it have newer backups: {}. \
         Name one of those clusters with --of-cluster, or name the backup that you want with --backup",
        chosen.id,
        newest_of_each_cluster(&backups)
    )))
}

fn descendants_of(cluster_id: &str, backups: &[Listed]) -> BTreeSet<String> {
    let mut descendants = BTreeSet::new();
    let mut parents = vec![cluster_id];
    while let Some(parent) = parents.pop() {
        for head in backups.iter().filter_map(Listed::head) {
            if head.restored_from.as_deref() == Some(parent) && descendants.insert(head.cluster_id.clone()) {
                parents.push(&head.cluster_id);
            }
        }
    }
    descendants
}

/// `backups` must be sorted with the oldest first.
fn newest_of_each_cluster(backups: &[Listed]) -> String {
    let newest = BTreeMap::from_iter(backups.iter().map(|backup| (&backup.cluster_id, &backup.id)));
    let named = newest
        .iter()
        .map(|(cluster_id, id)| format!("{id} of cluster {cluster_id}"));
    Vec::from_iter(named).join(", ")
}

//! The backups of a store, and which of them a command means.

use std::collections::{BTreeMap, BTreeSet};

use futures::{StreamExt, stream};
use object_store::path::Path;

use crate::manifest::{self, BEGUN, FAILED, Head, MANIFEST, Manifest, Unreadable};
use crate::store::Object;
use crate::{Error, Progress, Store};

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
    /// Its manifest is sound, but an object is missing or a verification has failed. The text says which.
    Broken(Box<Manifest>, String),
    /// The store refuses to show it, for this cause.
    Unreadable(String),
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
            State::Complete(manifest) | State::Broken(manifest, _) => Some(&manifest.head),
            State::Unfinished(head) => head.as_ref(),
            State::Unreadable(_) | State::Damaged | State::OfLaterRelease => None,
        }
    }

    /// Returns whether it was saved from disks that may have lacked a part of the graph.
    pub fn is_partial(&self) -> bool {
        matches!(&self.state, State::Complete(manifest) | State::Broken(manifest, _) if !manifest.remarks.is_empty())
    }

    /// Returns whether it holds the whole graph, as far as the list can tell.
    pub(crate) fn is_whole(&self) -> bool {
        matches!(self.state, State::Complete(_)) && !self.is_partial()
    }

    /// Returns the manifest if it can be read, whatever the state of the objects.
    fn readable_manifest(&self) -> Option<&Manifest> {
        match &self.state {
            State::Complete(manifest) | State::Broken(manifest, _) => Some(manifest),
            State::Unfinished(_) | State::Unreadable(_) | State::Damaged | State::OfLaterRelease => None,
        }
    }

    /// An id has only the second. Within that second, a backup whose manifest cannot be read may be the newest.
    pub(crate) fn order_ms(&self) -> i64 {
        match self.head() {
            Some(head) => head.order_ms.unwrap_or(head.time_ms),
            None => Head::time_of_id(&self.id).map_or(0, |time| time.as_millisecond() + 999),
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
            State::Broken(_, what) => Err(store.damaged(&self.folder, what)),
            State::Unreadable(cause) => Err(Error::Refused(format!("the backup {id} is unreadable: {cause}"))),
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
        None => store.list(&Path::default()).await?.folders,
    };
    let mut folders = Vec::new();
    for cluster in clusters.iter().filter(|folder| folder.as_ref() != LOST_AND_FOUND) {
        let inside = store.list(cluster).await?.folders.into_iter();
        let backups = inside.filter(|folder| folder.filename().is_some_and(Head::is_id));
        folders.extend(backups.map(|folder| (cluster_id.unwrap_or(cluster.as_ref()).to_owned(), folder)));
    }
    let read = stream::iter(folders).map(|(cluster_id, folder)| read(store, cluster_id, folder));
    let listed: Vec<Option<Listed>> = read.buffered(READS_AT_ONCE).collect().await;
    let mut listed = Vec::from_iter(listed.into_iter().flatten());
    listed.sort_by_key(Listed::order_ms);
    place_rescues(&mut listed);
    Ok(listed)
}

/// Moves each rescue before the preceding backups of its cluster that hold later commits. Its time says nothing about its disks.
///
/// The other backups stay in the order of their times, because a cluster that is founded again starts its timestamps again.
fn place_rescues(backups: &mut [Listed]) {
    for position in 0..backups.len() {
        let rescue = &backups[position];
        let Some(own) = rescue.readable_manifest().filter(|manifest| manifest.head.is_rescue()) else {
            continue;
        };
        let preceding = backups[..position].iter().enumerate().rev();
        let place = preceding
            .filter(|(_, other)| other.cluster_id == rescue.cluster_id)
            .filter_map(|(place, other)| Some((place, other.readable_manifest()?)))
            .take_while(|(_, other)| other.covered_until() > own.covered_until())
            .last()
            .map_or(position, |(place, _)| place);
        backups[place..=position].rotate_right(1);
    }
}

/// Returns the position that puts a new backup after all others of its cluster, unless its time does that.
pub(crate) async fn order_after_others(store: &Store, head: &Head) -> Option<i64> {
    // Credentials may allow nothing but writing.
    let others = list(store, Some(&head.cluster_id)).await.ok()?;
    let last = others.iter().map(Listed::order_ms).max()?;
    (last >= head.time_ms).then(|| last.saturating_add(1))
}

/// Returns none for an empty folder, which some servers list for a while.
async fn read(store: &Store, cluster_id: String, folder: Path) -> Option<Listed> {
    let state = state_of(store, &folder)
        .await
        .unwrap_or_else(|error| Some(State::Unreadable(error.to_string())))?;
    Some(Listed {
        id: folder.filename().unwrap_or_default().to_owned(),
        cluster_id,
        state,
        folder,
    })
}

/// The manifest is read before the list, because a running backup writes it after its objects.
async fn state_of(store: &Store, folder: &Path) -> Result<Option<State>, Error> {
    let Some(bytes) = store.get(&folder.clone().join(MANIFEST)).await? else {
        return Ok(match store.get(&folder.clone().join(BEGUN)).await? {
            Some(bytes) => Some(State::Unfinished(manifest::decode(&bytes).ok())),
            None if store.list(folder).await?.objects.is_empty() => None,
            None => Some(State::Unfinished(None)),
        });
    };
    Ok(Some(match manifest::decode::<Box<Manifest>>(&bytes) {
        Ok(manifest) => match defect(&manifest, &store.list(folder).await?.objects) {
            Some(what) => State::Broken(manifest, what),
            None => State::Complete(manifest),
        },
        Err(Unreadable::Damaged) => State::Damaged,
        Err(Unreadable::OfLaterRelease) => State::OfLaterRelease,
    }))
}

/// Compares the files of a backup's folder with its manifest.
fn defect(manifest: &Manifest, objects: &[Object]) -> Option<String> {
    let sizes = BTreeMap::from_iter(
        objects
            .iter()
            .filter_map(|object| Some((object.location.filename()?, object.size))),
    );
    for entry in &manifest.objects {
        match sizes.get(entry.name.as_str()) {
            None => return Some(format!("its object {} is missing", entry.name)),
            Some(size) if *size != entry.bytes => {
                return Some(format!(
                    "its object {} has {size} bytes instead of {}",
                    entry.name, entry.bytes
                ));
            }
            Some(_) => {}
        }
    }
    sizes
        .contains_key(FAILED)
        .then(|| "its last verification has failed, and `kotoba backup verify` repeats it".to_owned())
}

/// A partial backup is chosen only by its id, or if there is no other kind.
///
/// Never another backup in the place of a damaged one, nor a guess among clusters.
pub async fn choose(store: &Store, choice: &Choice, progress: &dyn Progress) -> Result<Listed, Error> {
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
    if !backups.iter().all(Listed::is_partial) {
        while let Some(partial) = backups.pop_if(|backup| backup.is_partial()) {
            progress.remark(&format!(
                "the newer backup {} is skipped because it is partial; name it with --backup to use it",
                partial.id
            ));
        }
    }
    if let Some((newest, others)) = backups.split_last() {
        for rescue in others.iter().filter(|other| other.order_ms() > newest.order_ms()) {
            progress.remark(&format!(
                "the backup {} was made later, but from disks that hold no later commit; name it with --backup to use it",
                rescue.id
            ));
        }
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
pub async fn choose_to_restore(store: &Store, choice: &Choice, progress: &dyn Progress) -> Result<Listed, Error> {
    let chosen = choose(store, choice, progress).await?;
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
            let may_be_newer = head.is_rescue() || manifest.head.time_ms > head.time_ms;
            descendants.contains(&manifest.head.cluster_id) && may_be_newer
        }
        State::Broken(..) | State::Unreadable(_) | State::Unfinished(_) | State::Damaged | State::OfLaterRelease => {
            false
        }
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

pub(crate) fn descendants_of(cluster_id: &str, backups: &[Listed]) -> BTreeSet<String> {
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

//! The backups of a store, and which of them a command means.

use std::collections::BTreeSet;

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
            "{} has backups of several clusters: name a backup with --backup, or with --of-cluster one of {}",
            store.url(),
            Vec::from_iter(clusters).join(", ")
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

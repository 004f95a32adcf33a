//! Reads all of a backup, without a cluster: every checksum, and the digest of its pairs.

use futures::{StreamExt, TryStreamExt, stream};

use crate::manifest::{FAILED, MANIFEST, Manifest, ObjectEntry, Totals};
use crate::object::{Block, read_blocks};
use crate::{Error, Listed, Progress, State, Store, blocking};

/// Objects in memory at once.
pub const OBJECTS_AT_ONCE: usize = 4;

/// Leaves a mark in the folder of a damaged backup, so that it no longer counts. A verification that passes removes the mark.
pub async fn verify(store: &Store, backup: &Listed, progress: &dyn Progress) -> Result<Listed, Error> {
    let (manifest, was_broken) = match &backup.state {
        State::Broken(manifest, _) => (&**manifest, true),
        _ => (backup.manifest(store)?, false),
    };
    let (outcome, mark) = (
        read_all(store, backup, manifest, progress).await,
        backup.path_of(FAILED),
    );
    let marked = match &outcome {
        Err(damage @ Error::Damaged { .. }) if !was_broken => {
            store.put(&mark, format!("{damage}\n").into_bytes()).await
        }
        Ok(()) if was_broken => store.delete(&mark).await,
        Ok(()) | Err(_) => Ok(()),
    };
    if let Err(error) = marked {
        progress.remark(&format!("the result is not recorded in the store: {error}"));
    }
    outcome.map(|()| Listed {
        state: State::Complete(Box::new(manifest.clone())),
        ..backup.clone()
    })
}

async fn read_all(store: &Store, backup: &Listed, manifest: &Manifest, progress: &dyn Progress) -> Result<(), Error> {
    let read = stream::iter(&manifest.objects).map(|entry| totals_of(store, backup, entry));
    let (mut read, mut totals) = (read.buffer_unordered(OBJECTS_AT_ONCE), Totals::default());
    while let Some(of_object) = read.try_next().await? {
        totals.add(&of_object);
        progress.advance("verifying", totals.bytes, manifest.totals.bytes, totals.bytes);
    }
    match totals == manifest.totals {
        true => Ok(()),
        false => Err(store.damaged(&backup.path_of(MANIFEST), "its objects have another digest")),
    }
}

async fn totals_of(store: &Store, backup: &Listed, entry: &ObjectEntry) -> Result<Totals, Error> {
    let blocks = blocks_of(store, backup, entry).await?;
    let sum = blocking(move || {
        let mut totals = Totals::default();
        for block in blocks {
            totals.add(&Totals::of(&block.pairs()?)?);
        }
        Ok::<_, String>(totals)
    });
    sum.await
        .map_err(|what| store.damaged(&backup.path_of(&entry.name), what))
}

/// All of them, or none.
pub async fn blocks_of(store: &Store, backup: &Listed, entry: &ObjectEntry) -> Result<Vec<Block>, Error> {
    let (path, entry) = (backup.path_of(&entry.name), entry.clone());
    let object = store
        .get(&path)
        .await?
        .ok_or_else(|| store.damaged(&path, "it is missing"))?;
    let blocks = blocking(move || read_blocks(&object, &entry)).await;
    blocks.map_err(|what| store.damaged(&path, what))
}

//! Reads all of a backup, without a cluster: every checksum, and the digest of its pairs.

use futures::{StreamExt, TryStreamExt, stream};

use crate::manifest::{MANIFEST, ObjectEntry, Totals};
use crate::object::{Block, read_blocks};
use crate::{Error, Listed, Progress, Store, blocking};

/// Objects in memory at once.
pub const OBJECTS_AT_ONCE: usize = 4;

pub async fn verify(store: &Store, backup: &Listed, progress: &dyn Progress) -> Result<(), Error> {
    let manifest = backup.manifest(store)?;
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

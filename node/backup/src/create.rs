//! Writes the objects of a backup, a few partitions at a time, and then its manifest.
//!
//! No object is overwritten: its name has a token of the process that wrote it. A later process follows the footers from the
//! beginning of each partition, and goes on where they end.

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicU64, Ordering};

use bytes::Bytes;
use futures::{StreamExt, TryStreamExt, stream};
use kotoba_state::ids::PartitionId;
use kotoba_state::kv::{Key, LivePair, slot_key, slot_of};
use kotoba_state::placement::{SLOTS, slots_of};

use crate::databases::keep_databases;
use crate::listing::order_after_others;
use crate::manifest::{self, BEGUN, Hash, Head, MANIFEST, Manifest, ObjectEntry, Totals};
use crate::object::{self, Footer, ObjectWriter, TAIL_BYTES};
use crate::store::Object;
use crate::{Error, Listed, Progress, State, Store, blocking};

pub const OBJECT_SUFFIX: &str = ".kb";
/// An object is filled in memory and written with one request.
pub const OBJECT_BYTES: usize = 16 << 20;
/// By default, at least so many ranges are read at once, and the same number from each member.
const MIN_DEFAULT_PARALLEL: usize = 4;
/// Each range needs the memory of an object.
const MAX_DEFAULT_PARALLEL: usize = 8;
const FOOTERS_AT_ONCE: usize = 8;

/// Where the pairs of a snapshot come from.
pub trait Source {
    /// The pairs from a key on, and where its partition goes on.
    async fn page(&self, from: &[u8]) -> Result<(Bytes, Option<Key>), Error>;

    /// Returns the id of the member that reads a slot. Ranges of different members are read at the same time.
    fn reader_of(&self, _slot: u16) -> u64 {
        0
    }
}

pub struct Writer<'a> {
    store: &'a Store,
    head: Head,
    backup: Listed,
    token: u32,
    /// By their first keys.
    written_before: BTreeMap<Key, (ObjectEntry, Footer)>,
    pub object_bytes: usize,
    progress: &'a dyn Progress,
    slots_done: AtomicU64,
    bytes_done: AtomicU64,
}

impl<'a> Writer<'a> {
    pub async fn begin(store: &'a Store, mut head: Head, progress: &'a dyn Progress) -> Result<Self, Error> {
        head.order_ms = order_after_others(store, &head).await;
        let writer = Writer::new(store, head, progress);
        store
            .put(&writer.backup.path_of(BEGUN), manifest::encode(&writer.head))
            .await?;
        Ok(writer)
    }

    pub async fn resume(store: &'a Store, head: Head, progress: &'a dyn Progress) -> Result<Self, Error> {
        let mut writer = Writer::new(store, head, progress);
        let objects = store.list(&writer.backup.folder).await?.objects.into_iter();
        let objects = objects.filter(|object| object.location.as_ref().ends_with(OBJECT_SUFFIX));
        let footers = stream::iter(objects).map(|object| footer_of(store, object));
        let footers: Vec<_> = footers.buffered(FOOTERS_AT_ONCE).try_collect().await?;
        let sound = footers.into_iter().flatten();
        writer.written_before = sound
            .map(|(entry, footer)| (footer.from.clone(), (entry, footer)))
            .collect();
        Ok(writer)
    }

    fn new(store: &'a Store, head: Head, progress: &'a dyn Progress) -> Self {
        Writer {
            store,
            backup: Listed::of(&head, State::Unfinished(None)),
            head,
            token: rand::random(),
            written_before: BTreeMap::new(),
            object_bytes: OBJECT_BYTES,
            progress,
            slots_done: AtomicU64::new(0),
            bytes_done: AtomicU64::new(0),
        }
    }

    /// Gives the manifest, which is not written yet.
    pub async fn write_objects(&self, source: &impl Source, parallel: Option<usize>) -> Result<Manifest, Error> {
        let mut ranges = BTreeMap::<u64, Vec<PartitionId>>::new();
        for range in (0..self.head.partition_count).map(PartitionId) {
            let first = *slots_of(range, self.head.partition_count).start();
            ranges.entry(source.reader_of(first)).or_default().push(range);
        }
        let default = MIN_DEFAULT_PARALLEL
            .next_multiple_of(ranges.len())
            .min(MAX_DEFAULT_PARALLEL);
        let parallel = parallel.unwrap_or(default);
        let of_one_member = (parallel / ranges.len()).max(1);
        let members = stream::iter(ranges.into_values()).map(|own| {
            let written = stream::iter(own).map(|range| self.write_partition(source, range));
            written.buffer_unordered(of_one_member).try_collect::<Vec<_>>()
        });
        let written: Vec<Vec<_>> = members.buffer_unordered(parallel).try_concat().await?;
        let (mut totals, mut objects) = (Totals::default(), Vec::new());
        for (number, (entry, of_object)) in written.into_iter().flat_map(|objects| objects.into_iter().enumerate()) {
            totals.add(&of_object);
            objects.push((number, entry));
        }
        objects
            .sort_by(|(number, entry), (other_number, other)| (number, &entry.name).cmp(&(other_number, &other.name)));
        Ok(Manifest {
            head: self.head.clone(),
            remarks: Vec::new(),
            rescued_until: None,
            users: None,
            roles: Vec::new(),
            totals,
            objects: objects.into_iter().map(|(_, entry)| entry).collect(),
        })
    }

    pub async fn finish(self, manifest: Manifest) -> Result<Listed, Error> {
        self.store
            .put(&self.backup.path_of(MANIFEST), manifest::encode(&manifest))
            .await?;
        // Beside a manifest it means nothing, and a store may allow no deletion.
        let _ = self.store.delete(&self.backup.path_of(BEGUN)).await;
        Ok(Listed {
            state: State::Complete(Box::new(manifest)),
            ..self.backup
        })
    }

    async fn write_partition(
        &self,
        source: &impl Source,
        partition: PartitionId,
    ) -> Result<Vec<(ObjectEntry, Totals)>, Error> {
        let (first, last) = slots_of(partition, self.head.partition_count).into_inner();
        let (mut objects, mut next) = (Vec::new(), Some(slot_key(first, &[])));
        while let Some(from) = next {
            let (entry, footer) = match self.written_before.get(&from) {
                Some((entry, footer)) => {
                    self.advance(&from, footer.next.as_ref(), last, footer.totals.bytes);
                    (entry.clone(), footer.clone())
                }
                None => {
                    let name = format!(
                        "{:04}-{:05}-{:08x}{OBJECT_SUFFIX}",
                        partition.0,
                        objects.len(),
                        self.token
                    );
                    self.write_object(source, name, from, last).await?
                }
            };
            objects.push((entry, footer.totals));
            next = footer.next;
        }
        Ok(objects)
    }

    async fn write_object(
        &self,
        source: &impl Source,
        name: String,
        from: Key,
        last_slot: u16,
    ) -> Result<(ObjectEntry, Footer), Error> {
        let databases = self.head.database_numbers()?;
        let (mut object, mut next) = (ObjectWriter::new(from.clone()), Some(from));
        while let Some(from) = next.take_if(|_| object.stored_bytes() < self.object_bytes) {
            let (pairs, resume) = cut_after_slot(source.page(&from).await?, last_slot)?;
            let pairs = keep_databases(pairs, &databases)?;
            self.advance(&from, resume.as_ref(), last_slot, pairs.len() as u64);
            let added = blocking(move || object.add(&pairs).map(|()| object)).await;
            object =
                added.map_err(|cause| Error::Refused(format!("a page of the snapshot cannot be stored: {cause}")))?;
            next = resume;
        }
        let (stored, footer, checksum) = object.finish(next);
        let bytes = stored.len() as u64;
        self.store.put(&self.backup.path_of(&name), stored).await?;
        Ok((ObjectEntry { name, bytes, checksum }, footer))
    }

    fn advance(&self, from: &[u8], next: Option<&Key>, last_slot: u16, bytes: u64) {
        let slots = u64::from(
            next.map_or(last_slot + 1, |next| slot_of(next))
                .saturating_sub(slot_of(from)),
        );
        let slots = self.slots_done.fetch_add(slots, Ordering::Relaxed) + slots;
        let bytes = self.bytes_done.fetch_add(bytes, Ordering::Relaxed) + bytes;
        self.progress.advance("backing up", slots, SLOTS.into(), bytes);
    }
}

/// Drops what a page has beyond the end of a range. A source knows only where its partition ends.
fn cut_after_slot((pairs, resume): (Bytes, Option<Key>), last_slot: u16) -> Result<(Bytes, Option<Key>), Error> {
    if resume.as_ref().is_some_and(|resume| slot_of(resume) <= last_slot) {
        return Ok((pairs, resume));
    }
    let mut kept = Vec::with_capacity(pairs.len());
    for pair in LivePair::all_in(&pairs) {
        let pair = pair.map_err(|_| Error::Refused("a page of the snapshot is cut short".to_owned()))?;
        if slot_of(pair.key) > last_slot {
            break;
        }
        pair.put(&mut kept);
    }
    Ok((kept.into(), None))
}

/// None where it is damaged: its pairs are read anew then.
async fn footer_of(store: &Store, object: Object) -> Result<Option<(ObjectEntry, Footer)>, Error> {
    let Object { location, size, .. } = object;
    let end = async |bytes: usize| match size.checked_sub(bytes as u64) {
        Some(start) => store.get_range(&location, start..size).await,
        None => Ok(Bytes::new()),
    };
    let Some((_, length)) = object::read_tail(&end(TAIL_BYTES).await?) else {
        return Ok(None);
    };
    let entry = |checksum: Hash| ObjectEntry {
        name: location.filename().unwrap_or_default().to_owned(),
        bytes: size,
        checksum,
    };
    let end = end(length + TAIL_BYTES).await?;
    Ok(object::read_footer(&end).map(|(footer, checksum, _)| (entry(checksum), footer)))
}

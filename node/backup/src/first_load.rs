//! The temporary backup through which `kotoba load --initial` fills a cluster. Its pairs come from the client's own files.

use std::collections::BTreeMap;
use std::io;
use std::ops::RangeInclusive;
use std::sync::{Mutex, MutexGuard, PoisonError};

use bytes::Bytes;
use kotoba_state::ids::{PartitionId, Timestamp};
use kotoba_state::kv::{Key, LivePair, slot_key, slot_of};
use kotoba_state::meta::{FIRST_LOAD, LEVEL_OF_BLOCKS};
use kotoba_state::placement::{USUAL_PARTITIONS, slots_of};

use crate::create::{Source, Writer};
use crate::{Error, Head, Listed, Progress, Store, blocking};

/// All pairs of a first load have this commit timestamp.
pub const FIRST_LOAD_TIMESTAMP: Timestamp = Timestamp(1);
const RANGES_AT_ONCE: usize = 4;

/// The unread pages of each range of slots, under the key for which the writer asks next.
struct Ranges<P>(Mutex<BTreeMap<Key, P>>);

/// `pages_of` gives the pairs of a range of slots, in pages of at most 2 MiB that are not empty. They load fastest in key order.
pub async fn back_up_first_load<P: Iterator<Item = io::Result<Vec<u8>>> + Send + 'static>(
    pages_of: impl Fn(RangeInclusive<u16>) -> P,
    next_sequence: u64,
    store: &Store,
    progress: &dyn Progress,
) -> Result<Listed, Error> {
    let now = jiff::Timestamp::now();
    let head = Head {
        level: LEVEL_OF_BLOCKS,
        id: Head::new_id(now),
        cluster_id: FIRST_LOAD.to_owned(),
        restored_from: None,
        tag: String::new(),
        time_ms: now.as_millisecond(),
        order_ms: None,
        snapshot: FIRST_LOAD_TIMESTAMP.0,
        partition_count: USUAL_PARTITIONS,
        next_sequence,
        change_stream: None,
        is_access_restricted: Some(false),
        database: None,
        schema: Vec::new(),
    };
    let ranges = (0..head.partition_count).map(|number| {
        let slots = slots_of(PartitionId(number), head.partition_count);
        (slot_key(*slots.start(), &[]), pages_of(slots))
    });
    let source = Ranges(Mutex::new(ranges.collect()));
    let writer = Writer::begin(store, head, progress).await?;
    let manifest = writer.write_objects(&source, Some(RANGES_AT_ONCE)).await?;
    writer.finish(manifest).await
}

impl<P> Ranges<P> {
    fn lock(&self) -> MutexGuard<'_, BTreeMap<Key, P>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl<P: Iterator<Item = io::Result<Vec<u8>>> + Send + 'static> Source for Ranges<P> {
    /// Such a backup is never resumed, so the key for the next page only has to name its range.
    async fn page(&self, from: &[u8]) -> Result<(Bytes, Option<Key>), Error> {
        let mut pages = self
            .lock()
            .remove(from)
            .expect("the writer asks only for keys that it was given");
        let (page, pages) = blocking(move || (pages.next(), pages)).await;
        let page = page.transpose().map_err(|error| Error::Store {
            action: "read",
            place: "the temporary file of the sort".to_owned(),
            cause: error.to_string(),
        })?;
        let page = page.unwrap_or_default();
        let Some(Ok(first)) = LivePair::all_in(&page).next() else {
            return Ok((Bytes::new(), None));
        };
        let next = slot_key(slot_of(first.key), &[]);
        self.lock().insert(next.clone(), pages);
        Ok((page.into(), Some(next)))
    }
}

//! A stable bucket sort of more bytes than memory holds: full buckets spill into one temporary file, which has no name and so goes
//! with the process.

use std::collections::BTreeMap;
use std::fs::File;
use std::io::{self, Write};
use std::os::unix::fs::FileExt;

#[derive(Default)]
pub(super) struct BucketSort {
    buckets: BTreeMap<u32, Bucket>,
    max_buffered_bytes: usize,
    buffered_bytes: usize,
    /// Created at the first spill, so that a small load needs no temporary folder.
    file: Option<File>,
    file_bytes: u64,
}

#[derive(Default)]
struct Bucket {
    /// Offset and length in the file, oldest first.
    spilled: Vec<(u64, usize)>,
    buffered: Vec<u8>,
}

impl BucketSort {
    pub(super) fn new(max_buffered_bytes: usize) -> Self {
        BucketSort {
            max_buffered_bytes,
            ..BucketSort::default()
        }
    }

    pub(super) fn push(&mut self, bucket: u32, record: &[u8]) -> io::Result<()> {
        self.buckets
            .entry(bucket)
            .or_default()
            .buffered
            .extend_from_slice(record);
        self.buffered_bytes += record.len();
        match self.buffered_bytes > self.max_buffered_bytes {
            true => self.spill(),
            false => Ok(()),
        }
    }

    fn spill(&mut self) -> io::Result<()> {
        let file = match &mut self.file {
            Some(file) => file,
            None => self.file.insert(tempfile::tempfile()?),
        };
        for bucket in self.buckets.values_mut().filter(|bucket| !bucket.buffered.is_empty()) {
            let buffered = std::mem::take(&mut bucket.buffered);
            file.write_all(&buffered)?;
            bucket.spilled.push((self.file_bytes, buffered.len()));
            self.file_bytes += buffered.len() as u64;
        }
        self.buffered_bytes = 0;
        Ok(())
    }

    /// All records by ascending bucket, in chunks of whole records.
    pub(super) fn chunks(&self) -> impl Iterator<Item = io::Result<Vec<u8>>> {
        let chunks_of = move |bucket: u32| (0..).map_while(move |position| self.chunk(bucket, position));
        self.buckets.keys().copied().flat_map(chunks_of)
    }

    /// Returns one of the chunks of a bucket, or none after its last one.
    pub(super) fn chunk(&self, bucket: u32, position: usize) -> Option<io::Result<Vec<u8>>> {
        let bucket = self.buckets.get(&bucket)?;
        let Some(&(offset, length)) = bucket.spilled.get(position) else {
            return (position == bucket.spilled.len()).then(|| Ok(bucket.buffered.clone()));
        };
        let file = self.file.as_ref().expect("a spill creates the file");
        let mut chunk = vec![0; length];
        Some(file.read_exact_at(&mut chunk, offset).map(|()| chunk))
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    proptest! {
        #[test]
        fn the_order_is_that_of_a_stable_sort_however_much_spills(
            mut records in prop::collection::vec((0..5_u32, any::<[u8; 3]>()), 0..80),
            memory in 0..300_usize,
        ) {
            let mut sort = BucketSort::new(memory);
            for (bucket, record) in &records {
                sort.push(*bucket, record).unwrap();
                prop_assert!(sort.buckets.values().map(|bucket| bucket.buffered.len()).sum::<usize>() <= memory);
            }
            let chunks: Vec<Vec<u8>> = sort.chunks().map(Result::unwrap).collect();
            prop_assert!(chunks.iter().all(|chunk| chunk.len() % 3 == 0));
            records.sort_by_key(|(bucket, _)| *bucket);
            prop_assert_eq!(chunks.concat(), records.iter().flat_map(|(_, record)| *record).collect::<Vec<_>>());
        }
    }
}

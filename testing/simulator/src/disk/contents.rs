//! The writes to files that were not synced.
//!
//! After a power loss, each sector has one of the contents that it had since the last sync, independently of all others. A file
//! that has grown may have its old length. A truncation is durable at once.

use std::collections::BTreeMap;
use std::io;
use std::os::unix::fs::FileExt;

use rand::Rng;
use rand::rngs::StdRng;
use rand::seq::IndexedRandom;

use super::Inode;

const SECTOR_BYTES: u64 = 512;

#[derive(Default)]
pub struct UnsyncedContents {
    files: Vec<UnsyncedFile>,
}

struct UnsyncedFile {
    inode: Inode,
    synced_length: u64,
    /// The earlier contents of the sector at each offset, beginning with the synced one.
    sectors: BTreeMap<u64, Vec<Vec<u8>>>,
}

impl UnsyncedContents {
    pub fn before_write(&mut self, inode: &Inode, offset: u64, length: usize) -> io::Result<()> {
        let start = offset - offset % SECTOR_BYTES;
        let end = (offset + length as u64).next_multiple_of(SECTOR_BYTES);
        let mut old = vec![0; (end - start) as usize];
        // What lies beyond the end of the file stays zero.
        inode.file.read_at(&mut old, start)?;
        let sectors = &mut self.file(inode)?.sectors;
        for (number, sector) in (0..).zip(old.chunks(SECTOR_BYTES as usize)) {
            let versions = sectors.entry(start + number * SECTOR_BYTES).or_default();
            versions.push(sector.to_vec());
        }
        Ok(())
    }

    pub fn before_resize(&mut self, inode: &Inode, length: u64) -> io::Result<()> {
        let file = self.file(inode)?;
        file.synced_length = file.synced_length.min(length);
        file.sectors.split_off(&length);
        Ok(())
    }

    pub fn sync(&mut self, inode: &Inode) {
        self.files.retain(|file| file.inode != *inode);
    }

    /// Undoes a random part of the writes to one file, or to all. Returns the number of sectors that lost a write.
    pub fn lose(&mut self, only: Option<&Inode>, random: &mut StdRng) -> io::Result<u64> {
        let is_chosen = |file: &mut UnsyncedFile| only.is_none_or(|inode| file.inode == *inode);
        self.files.extract_if(.., is_chosen).map(|file| file.lose(random)).sum()
    }

    fn file(&mut self, inode: &Inode) -> io::Result<&mut UnsyncedFile> {
        let known = self.files.iter().position(|file| file.inode == *inode);
        let position = known.unwrap_or(self.files.len());
        if known.is_none() {
            self.files.push(UnsyncedFile {
                inode: inode.clone(),
                synced_length: inode.file.metadata()?.len(),
                sectors: BTreeMap::new(),
            });
        }
        Ok(&mut self.files[position])
    }
}

impl UnsyncedFile {
    fn lose(self, random: &mut StdRng) -> io::Result<u64> {
        let file = &self.inode.file;
        let length = if random.random() {
            self.synced_length
        } else {
            file.metadata()?.len()
        };
        // One probability for all losses would rarely give a file that lacks everything, or only one sector.
        let probability = *[0.0, 0.05, 0.5, 1.0].choose(random).expect("the list is not empty");
        let mut lost = 0;
        for (offset, versions) in &self.sectors {
            if random.random_bool(probability) {
                let version = versions.choose(random).expect("a sector has an earlier content");
                file.write_all_at(version, *offset)?;
                lost += 1;
            }
        }
        file.set_len(length)?;
        Ok(lost)
    }
}

//! Writes the objects of a folder. It may share a disk with members, whose log waits behind every sync of others: so objects are
//! written one at a time, and synced piece by piece.

use std::fs::{self, File};
use std::io::{self, Write};
use std::path::{Path, PathBuf};
use std::sync::{Mutex, PoisonError};

const PIECE_BYTES: usize = 256 << 10;

#[derive(Default)]
pub struct FolderWriter {
    turn: Mutex<()>,
}

impl FolderWriter {
    /// The file is there whole or not at all, also when the power fails.
    pub fn put(&self, file: &Path, bytes: &[u8]) -> io::Result<()> {
        let _turn = self.turn.lock().unwrap_or_else(PoisonError::into_inner);
        let folder = file.parent().ok_or(io::ErrorKind::InvalidInput)?;
        create_folder(folder)?;
        let staged = staged(file);
        let written = write_in_pieces(&staged, bytes).and_then(|()| fs::rename(&staged, file));
        if written.is_err() {
            let _ = fs::remove_file(&staged);
        }
        written?;
        File::open(folder)?.sync_all()
    }
}

/// `object_store` lists no file whose name ends in `#` and digits.
fn staged(file: &Path) -> PathBuf {
    let mut name = file.as_os_str().to_owned();
    name.push(format!("#{}", rand::random::<u32>()));
    name.into()
}

fn write_in_pieces(path: &Path, bytes: &[u8]) -> io::Result<()> {
    let mut file = File::create_new(path)?;
    bytes.chunks(PIECE_BYTES).try_for_each(|piece| {
        file.write_all(piece)?;
        file.sync_data()
    })
}

fn create_folder(folder: &Path) -> io::Result<()> {
    let Some(parent) = folder.parent().filter(|_| !folder.is_dir()) else {
        return Ok(());
    };
    create_folder(parent)?;
    fs::create_dir_all(folder)?;
    File::open(parent)?.sync_all()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn names(folder: &Path) -> Vec<String> {
        let entries = fs::read_dir(folder).unwrap();
        Vec::from_iter(entries.map(|entry| entry.unwrap().file_name().into_string().unwrap()))
    }

    #[test]
    fn an_object_of_any_length_is_there_whole_and_alone() {
        let root = tempfile::tempdir().unwrap();
        let file = root.path().join("cluster/backup/object");
        for length in [2 * PIECE_BYTES + 1, PIECE_BYTES, 1, 0] {
            let bytes = Vec::from_iter((0..length).map(|at| (at % 251) as u8));
            FolderWriter::default().put(&file, &bytes).unwrap();
            assert!(fs::read(&file).unwrap() == bytes, "{length} bytes");
            assert_eq!(names(file.parent().unwrap()), ["object"]);
        }
    }

    #[test]
    fn a_write_that_fails_leaves_nothing() {
        let root = tempfile::tempdir().unwrap();
        fs::create_dir(root.path().join("taken")).unwrap();
        let error = FolderWriter::default().put(&root.path().join("taken"), b"pairs");
        assert_eq!(error.unwrap_err().kind(), io::ErrorKind::IsADirectory);
        assert_eq!(names(root.path()), ["taken"]);
    }
}

//! The files of a load as text, however they were saved: compressed, in another encoding, or behind a pipe.

use std::fs::{self, File};
use std::io::{self, Read};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::AtomicU64;

use encoding_rs::Encoding;
use kotoba_import::text;
use tempfile::TempPath;

use super::error::{LayoutError, LoadError};
use super::partition::Partition;

/// A file as the user named it, to be read more than once.
#[derive(Clone, Debug, Default)]
pub(super) struct Input {
    pub path: PathBuf,
    /// What there is to read, compressed or not.
    pub bytes: u64,
    /// The columns that the names of its folders add, if it is a part of a table.
    pub partitions: Vec<Partition>,
    /// True if the file was found in the folder of a table.
    pub is_part: bool,
    /// Of a pipe, which can be read only once.
    copy: Option<Arc<TempPath>>,
}

impl Input {
    /// Looks at a file; `-` is the standard input. What comes out of a pipe is read to its end.
    pub(super) fn of(path: &Path) -> Result<Self, LoadError> {
        let path = resolved(path);
        let mut input = Input {
            path: path.to_owned(),
            ..Input::default()
        };
        if !path.exists() && path.to_string_lossy().contains("://") {
            let problem = "only local files are read: download the file, or pipe it into the load";
            return Err(input.unreadable(io::Error::other(problem)));
        }
        let metadata = fs::metadata(path).map_err(|source| input.unreadable(source))?;
        if metadata.is_dir() {
            let problem = "it is a directory without Parquet, CSV or JSON Lines files";
            return Err(input.unreadable(io::Error::new(io::ErrorKind::IsADirectory, problem)));
        }
        input.bytes = metadata.len();
        if !metadata.is_file() {
            let (bytes, copy) = copy_of(path).map_err(|source| input.unreadable(source))?;
            (input.bytes, input.copy) = (bytes, Some(Arc::new(copy)));
        }
        Ok(input)
    }

    /// Returns whether a path names this file.
    pub(super) fn is_at(&self, path: &Path) -> bool {
        let is_same_file = |own: PathBuf| fs::canonicalize(path).is_ok_and(|other| other == own);
        self.path == resolved(path) || fs::canonicalize(&self.path).is_ok_and(is_same_file)
    }

    /// The file that is read.
    fn readable(&self) -> &Path {
        self.copy.as_deref().map_or(&self.path, |copy| copy)
    }

    pub(super) fn file(&self) -> Result<File, LoadError> {
        File::open(self.readable()).map_err(|source| self.unreadable(source))
    }

    /// Its text as UTF-8, as far as it is text; `count` grows by what was read of the file.
    pub(super) fn text(
        &self,
        encoding: Option<&'static Encoding>,
        count: &Arc<AtomicU64>,
    ) -> Result<Box<dyn Read + Send>, LoadError> {
        text::of_file(self.readable(), encoding, count).map_err(|source| self.unreadable(source))
    }

    pub(super) fn unreadable(&self, source: io::Error) -> LoadError {
        LoadError::open(&self.path, source)
    }

    pub(super) fn misunderstood(&self, problem: LayoutError) -> LoadError {
        LoadError::Layout {
            path: self.path.clone(),
            problem,
        }
    }
}

fn resolved(path: &Path) -> &Path {
    if path.as_os_str() == "-" {
        Path::new("/dev/stdin")
    } else {
        path
    }
}

fn copy_of(path: &Path) -> io::Result<(u64, TempPath)> {
    let mut copy = tempfile::NamedTempFile::new()?;
    let bytes = io::copy(&mut text::checked(File::open(path)?)?, &mut copy)?;
    Ok((bytes, copy.into_temp_path()))
}

//! Archives that the tests unpack by themselves: neither tar nor zstd has to be installed.

use std::fs::File;
use std::path::{Path, PathBuf};

use tempfile::TempDir;

/// Unpacks a `.tar.zst`, of all that is in it what is wanted.
pub fn unpack(archive: &Path, into: &Path, wanted: impl Fn(&Path) -> bool) {
    let compressed = File::open(archive).unwrap_or_else(|error| panic!("{}: {error}", archive.display()));
    let plain = ruzstd::decoding::StreamingDecoder::new(std::io::BufReader::new(compressed)).unwrap();
    let mut archive = tar::Archive::new(plain);
    for entry in archive.entries().unwrap() {
        let mut entry = entry.unwrap();
        if wanted(&entry.path().unwrap()) {
            entry.unpack_in(into).unwrap();
        }
    }
}

/// The program `kotoba` of a released build; deleted when it is dropped.
pub struct Program {
    pub path: PathBuf,
    _directory: TempDir,
}

/// Returns the program of the release with this commit, or reports that the test is skipped.
#[track_caller]
pub fn released_program(commit: &str) -> Option<Program> {
    if !cfg!(all(target_os = "linux", target_arch = "x86_64")) {
        kotoba_testing::unsupported("the released binaries run only on Linux on x86-64");
        return None;
    }
    let archive = kotoba_testing::shared(&format!("released/{commit}-binaries.tar.zst"))?;
    let directory = tempfile::tempdir().unwrap();
    unpack(&archive, directory.path(), |path| path.ends_with("kotoba"));
    Some(Program {
        path: directory.path().join("kotoba"),
        _directory: directory,
    })
}

//! Where each release is kept, and the programs that are compared.

use std::path::{Path, PathBuf};

use kotoba_harness::member::binary;

use crate::lists::program_of;

/// A folder beside this file for each release.
pub fn folder() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/released")
}

pub fn text(release: &Path, name: &str) -> String {
    std::fs::read_to_string(release.join(name)).unwrap()
}

pub fn this_build() -> PathBuf {
    program_of("kotoba", binary())
}

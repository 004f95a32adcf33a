//! Where each release is kept, and the programs that are compared.

use std::path::{Path, PathBuf};

use kotoba_harness::member::binary;

use crate::lists::program_of;

/// The commits of 0.1.0 to 0.5.0, which have the format levels 0 to 4.
pub const FIRST: &str = "f78aa4f";
pub const SECOND: &str = "fb0dd75";
pub const THIRD: &str = "8aa8fc0d";
pub const FOURTH: &str = "fb35b765";
pub const FIFTH: &str = "763f61c0";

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

//! Lists of what people rely on, one fact a line: each release has some, in a folder of its own, and later builds keep to them.

use std::collections::BTreeSet;
use std::ffi::OsString;
use std::fs;
use std::path::{Path, PathBuf};

/// Names the release that is being made (see make.sh); unset in all other runs.
pub fn release_in_the_making() -> Option<OsString> {
    std::env::var_os("KOTOBA_RELEASE")
}

/// The program of the release that is being made, else the one that was built with the tests.
pub fn program_of(name: &str, built: impl Into<PathBuf>) -> PathBuf {
    match std::env::var_os("KOTOBA_RELEASE_PROGRAMS") {
        Some(folder) => Path::new(&folder).join(name),
        None => built.into(),
    }
}

/// Facts that were wrong, and are not kept to; the lines before them say why.
fn corrected(folder: &Path) -> BTreeSet<String> {
    let lines = fs::read_to_string(folder.join("corrected.txt")).unwrap_or_default();
    let facts = lines.lines().filter(|line| !line.starts_with('#'));
    facts.map(str::to_owned).collect()
}

/// Fails with all that is in a list of this name and not there any more, or not as it was. What is new is fine.
pub fn nothing_is_missing(folder: &Path, name: &str, present: &BTreeSet<String>) {
    if let Some(release) = release_in_the_making() {
        let lines: Vec<&str> = present.iter().map(String::as_str).collect();
        fs::create_dir_all(folder.join(&release)).expect("the release has a folder");
        fs::write(folder.join(release).join(name), lines.join("\n") + "\n").expect("the list is written");
        return;
    }
    let corrected = corrected(folder);
    let is_there = |fact: &str| present.contains(fact) || corrected.contains(fact);
    let mut missing = Vec::new();
    // An older release has no list for an interface that came after it.
    let mut listing = releases(folder);
    listing.retain(|release| release.join(name).exists());
    assert!(!listing.is_empty(), "no release has the list {name}");
    for release in listing {
        let list = fs::read_to_string(release.join(name)).expect("the list can be read");
        let gone = list.lines().filter(|fact| !is_there(fact));
        missing.extend(gone.map(|fact| format!("{}: {fact}", release.display())));
    }
    assert!(
        missing.is_empty(),
        "people rely on what is not there any more, or not as it was:\n{}",
        missing.join("\n")
    );
}

/// The folders, a release each.
pub fn releases(folder: &Path) -> Vec<PathBuf> {
    let entries = fs::read_dir(folder).expect("there is a folder of releases");
    let paths = entries.map(|entry| entry.expect("the folder can be read").path());
    let releases: Vec<PathBuf> = paths.filter(|path| path.is_dir()).collect();
    assert!(!releases.is_empty(), "no release is kept in {}", folder.display());
    releases
}

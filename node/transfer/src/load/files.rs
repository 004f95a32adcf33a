//! Which files a name stands for: one, several between commas, all that fit a pattern, or those of a folder.

use std::collections::BTreeSet;
use std::fs;
use std::io;
use std::path::{Path, PathBuf};

use regex::Regex;

use super::error::LoadError;
use super::partition::Partition;

/// Endings of the files that a folder is read for; each may be packed, too.
const TABLES: [&str; 2] = [".csv", ".tsv"];
const PACKED: [&str; 2] = [".gz", ".zip"];
/// A symbolic link can make folders nest without end.
const MAX_PARTITION_LEVELS: usize = 32;

/// The files of `a.csv,b.csv` or `part-*.csv`, in order. A file of exactly that name goes before any other meaning.
pub(super) fn named(name: &str) -> Result<Vec<PathBuf>, LoadError> {
    let whole = PathBuf::from(name);
    if name == "-" || whole.exists() {
        return Ok(vec![whole]);
    }
    let mut files: Vec<PathBuf> = Vec::new();
    for part in name.split(',').map(str::trim).filter(|part| !part.is_empty()) {
        // A pattern may fit the header file, which is named before it.
        let before: BTreeSet<_> = files.iter().filter_map(|file| fs::canonicalize(file).ok()).collect();
        let is_new = |file: &PathBuf| !fs::canonicalize(file).is_ok_and(|file| before.contains(&file));
        files.extend(fitting(Path::new(part))?.into_iter().filter(is_new));
    }
    Ok(files)
}

/// The files whose names fit a pattern as shells have it, or else one as neo4j-admin has it, a regular expression. One that is
/// no pattern stands for itself, whether it is there or not.
pub(super) fn fitting(path: &Path) -> Result<Vec<PathBuf>, LoadError> {
    let is_table = |path: &Path| !path.is_dir() || (is_partition(path) && has_parts(path));
    let found = matches(path, is_table)?;
    if found.is_empty() {
        return Err(LoadError::NoFileFits { path: path.to_owned() });
    }
    Ok(found)
}

/// Returns the wanted paths that fit a pattern. The names of its folders may be patterns too.
fn matches(path: &Path, is_wanted: fn(&Path) -> bool) -> Result<Vec<PathBuf>, LoadError> {
    let is_pattern = |text: &str| text.contains(['*', '?', '[', '\\', '+']);
    if path.exists() || !path.to_str().is_some_and(is_pattern) {
        return Ok(vec![path.to_owned()]);
    }
    let name = name_of(path).unwrap_or_default();
    let parent = path.parent().filter(|folder| !folder.as_os_str().is_empty());
    // Spark keeps unfinished parts in `_temporary`.
    let is_folder = |path: &Path| path.is_dir() && !is_bookkeeping(path);
    let mut all = Vec::new();
    for folder in matches(parent.unwrap_or(Path::new(".")), is_folder)? {
        all.extend(listed(&folder)?.into_iter().filter(|path| is_wanted(path)));
    }
    let of_shell = regex::escape(name).replace(r"\*", ".*").replace(r"\?", ".");
    for pattern in [of_shell.as_str(), name] {
        let Ok(pattern) = Regex::new(&format!("^(?:{pattern})$")) else {
            continue;
        };
        let fits = |file: &&PathBuf| name_of(file).is_some_and(|name| pattern.is_match(name));
        let found: Vec<PathBuf> = all.iter().filter(fits).cloned().collect();
        if !found.is_empty() {
            return Ok(found);
        }
    }
    Ok(Vec::new())
}

/// The default name of a load's progress begins with this.
pub(super) const PROGRESS_PREFIX: &str = "kotoba-load-";

/// The tables of a folder, and what else there is besides the progress of loads.
///
/// Its Parquet files are its tables only if it has no CSV files, because they may hold the same rows. A folder that has
/// only partitions is one table itself.
pub(super) fn of_folder(folder: &Path) -> Result<(Vec<PathBuf>, Vec<PathBuf>), LoadError> {
    let all = listed(folder)?;
    let has_csv = all.iter().any(|path| is_csv(path));
    let has_tables = has_csv || all.iter().any(|path| is_parquet(path));
    let has_only_partitions = !has_tables && all.iter().any(|path| is_partition(path) && has_parts(path));
    if has_only_partitions || is_table_of_spark(folder) {
        return Ok((vec![folder.to_owned()], Vec::new()));
    }
    let is_table = |path: &PathBuf| match (has_csv, has_tables) {
        (true, _) => is_csv(path),
        (false, true) => is_parquet(path),
        (false, false) => is_json_lines(path) || is_table_of_spark(path),
    };
    let is_input =
        |path: &PathBuf| is_table(path) || !name_of(path).is_some_and(|name| name.starts_with(PROGRESS_PREFIX));
    Ok(all.into_iter().filter(is_input).partition(is_table))
}

/// Returns whether a folder has the mark of a finished job, and text files that are all named as its parts.
fn is_table_of_spark(folder: &Path) -> bool {
    let is_part = |path: &PathBuf| !is_parquet(path) && name_of(path).is_some_and(|name| name.starts_with("part-"));
    let has_only_parts = |parts: Parts| !parts.files.is_empty() && parts.files.iter().all(is_part);
    folder.join("_SUCCESS").exists() && parts_in(folder).is_ok_and(has_only_parts)
}

/// The files of one table.
#[derive(Default)]
pub(super) struct Parts {
    pub files: Vec<PathBuf>,
    /// What else its folders hold, except for the marks and checksums of its writer.
    pub skipped: Vec<PathBuf>,
}

/// Returns the Parquet files in a folder and in its partitions, or else the CSV files, or else the JSON files.
///
/// Any other path stands for itself.
pub(super) fn parts_of(path: &Path) -> Result<Parts, LoadError> {
    let mut parts = if path.is_dir() {
        parts_in(path)?
    } else {
        Parts::default()
    };
    if parts.files.is_empty() {
        parts.files.push(path.to_owned());
    }
    Ok(parts)
}

fn parts_in(folder: &Path) -> Result<Parts, LoadError> {
    let mut all = Vec::new();
    add_entries(folder, 0, &mut all)?;
    let is_parquet_file = |path: &Path| is_parquet(path) && !path.is_dir();
    let has_parquet = all.iter().any(|path| is_parquet_file(path));
    // Spark writes an empty text file for a part without rows.
    let is_empty = |path: &Path| fs::metadata(path).is_ok_and(|file| file.is_file() && file.len() == 0);
    let is_kept = |path: &Path| !is_bookkeeping(path) && (has_parquet || !is_empty(path));
    all.retain(|path| path.is_dir() || is_parquet_file(path) || is_kept(path));
    let has_csv = all.iter().any(|path| is_csv(path));
    let is_part = |path: &PathBuf| match (has_parquet, has_csv) {
        (true, _) => is_parquet_file(path),
        (false, true) => is_csv(path),
        (false, false) => is_json_lines(path) || has_ending(path, &[".json"]),
    };
    let (files, skipped) = all.into_iter().partition(is_part);
    Ok(Parts { files, skipped })
}

/// Adds what a folder holds, with the contents of each partition in its place.
fn add_entries(folder: &Path, level: usize, entries: &mut Vec<PathBuf>) -> Result<(), LoadError> {
    if level > MAX_PARTITION_LEVELS {
        let problem = format!("partitions nest deeper than {MAX_PARTITION_LEVELS} levels");
        return Err(LoadError::open(folder, io::Error::other(problem)));
    }
    for path in listed(folder)? {
        if is_partition(&path) {
            add_entries(&path, level + 1, entries)?;
        } else {
            entries.push(path);
        }
    }
    Ok(())
}

/// Returns true for a folder that cannot be read too, so that the load reports the cause.
fn has_parts(folder: &Path) -> bool {
    !parts_in(folder).is_ok_and(|parts| parts.files.is_empty())
}

fn is_partition(path: &Path) -> bool {
    Partition::of_folder(path).is_some() && path.is_dir()
}

/// Returns whether a name is one such as `_SUCCESS`, which Hadoop's readers pass over.
fn is_bookkeeping(path: &Path) -> bool {
    name_of(path).is_some_and(|name| name.starts_with('_') && !name.contains('='))
}

pub(super) fn is_csv(path: &Path) -> bool {
    has_ending(path, &TABLES)
}

pub(super) fn is_json_lines(path: &Path) -> bool {
    has_ending(path, &[".jsonl", ".ndjson"])
}

fn has_ending(path: &Path, endings: &[&str]) -> bool {
    let name = name_of(path).unwrap_or_default().to_ascii_lowercase();
    let plain = PACKED
        .iter()
        .find_map(|ending| name.strip_suffix(ending))
        .unwrap_or(&name);
    !path.is_dir() && endings.iter().any(|ending| plain.ends_with(ending))
}

fn is_parquet(path: &Path) -> bool {
    path.extension()
        .is_some_and(|ending| ending.eq_ignore_ascii_case("parquet"))
}

/// Files and folders in the order of their names, so that two runs read alike.
fn listed(folder: &Path) -> Result<Vec<PathBuf>, LoadError> {
    let failed = |source| LoadError::open(folder, source);
    let mut files = Vec::new();
    for entry in fs::read_dir(folder).map_err(failed)? {
        let path = entry.map_err(failed)?.path();
        let is_hidden = name_of(&path).is_some_and(|name| name.starts_with('.'));
        if !is_hidden {
            files.push(path);
        }
    }
    files.sort();
    Ok(files)
}

fn name_of(path: &Path) -> Option<&str> {
    path.file_name()?.to_str()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn folder_of<const N: usize>(names: [&str; N]) -> tempfile::TempDir {
        crate::load::tests::files(&names.map(|name| (name, "")))
    }

    fn names(files: &[PathBuf]) -> Vec<&str> {
        files.iter().filter_map(|file| name_of(file)).collect()
    }

    #[test]
    fn a_name_stands_for_one_file_for_several_or_for_all_that_fit() {
        let folder = folder_of(["h.csv", "part-1.csv", "part-2.csv", "a,b.csv", ".hidden.csv"]);
        let at = |name: &str| folder.path().join(name).display().to_string();
        let found = |name: String| {
            let files = named(&name).unwrap();
            names(&files).join(" ")
        };
        assert_eq!(found(at("part-*.csv")), "part-1.csv part-2.csv");
        assert_eq!(found(at(r"part-\d+.csv")), "part-1.csv part-2.csv");
        assert_eq!(found(at("part-.*")), "part-1.csv part-2.csv");
        assert_eq!(found(at("a,b.csv")), "a,b.csv");
        assert_eq!(
            found(format!("{},{}", at("h.csv"), at("part-?.csv"))),
            "h.csv part-1.csv part-2.csv"
        );
        assert_eq!(
            found(format!("{},{}", at("part-2.csv"), at("part-?.csv"))),
            "part-2.csv part-1.csv"
        );
        assert_eq!(found(at("missing.csv")), "missing.csv");
        assert!(named(&at("none-*.csv")).unwrap_err().to_string().contains("none-*.csv"));
    }

    #[test]
    fn a_folder_has_tables_however_their_names_end_and_other_files() {
        let folder = folder_of(["a.csv", "B.CSV", "c.tsv", "d.csv.gz", "e.csv.zip", "notes.txt"]);
        fs::create_dir(folder.path().join("parts.csv")).unwrap();
        let (tables, others) = of_folder(folder.path()).unwrap();
        assert_eq!(names(&tables), ["B.CSV", "a.csv", "c.tsv", "d.csv.gz", "e.csv.zip"]);
        assert_eq!(names(&others), ["notes.txt", "parts.csv"]);
    }
}

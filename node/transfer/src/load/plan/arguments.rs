//! Finds the files that an argument or a mapping names, and notes what their folders hold besides.

use std::path::{Path, PathBuf};

use super::Plan;
use crate::load::error::LoadError;
use crate::load::files;
use crate::load::input::Input;
use crate::load::partition::Partition;
use crate::load::table::Table;

/// A note lists at most this many skipped files.
const MAX_LISTED: usize = 10;

impl Plan {
    /// Returns the files of a name on the command line.
    pub(super) fn named_inputs(&mut self, name: &str) -> Result<Vec<Input>, LoadError> {
        let inputs = self.inputs_of(&files::named(name)?, Path::new(""))?;
        Ok(unless_alone(inputs, Path::new(name)))
    }

    /// Returns files, and the parts of folders. Only the folders below `base` are partitions.
    pub(super) fn inputs_of(&mut self, paths: &[PathBuf], base: &Path) -> Result<Vec<Input>, LoadError> {
        let mut inputs = Vec::new();
        for path in paths {
            let parts = files::parts_of(path)?;
            for file in &parts.files {
                let mut input = self.input(file)?;
                input.is_part = file != path;
                input.partitions = Partition::all_of(file.strip_prefix(base).unwrap_or(file));
                inputs.push(input);
            }
            self.note_skipped(&parts.skipped, "neither parts of the table nor NAME=VALUE folders");
        }
        Ok(inputs)
    }

    /// Looks at a file, unless it is a graph of the plan already. A pipe can be read only once.
    pub(super) fn input(&self, path: &Path) -> Result<Input, LoadError> {
        let known = self.graphs.iter().find(|graph| graph.input.is_at(path));
        known.map_or_else(|| Input::of(path), |graph| Ok(graph.input.clone()))
    }

    /// Notes the files and folders that are not read, and what they are.
    pub(super) fn note_skipped(&mut self, skipped: &[PathBuf], kind: &str) {
        if let Some(log) = skipped.iter().find(|path| path.ends_with("_delta_log")) {
            self.note(format!(
                "{} is not read, so rows that Delta Lake has deleted or replaced are loaded too",
                log.display()
            ));
        }
        let mut names = Vec::from_iter(skipped.iter().take(MAX_LISTED).map(|path| path.display().to_string()));
        if skipped.len() > MAX_LISTED {
            names.push(format!("and {} more", skipped.len() - MAX_LISTED));
        }
        if !names.is_empty() {
            self.note(format!("skipped, because they are {kind}: {}", names.join(", ")));
        }
    }

    /// Notes the folders above a table that look like partitions, but give it no column.
    pub(super) fn note_unused_partitions(&mut self, table: &Table) {
        let path = std::path::absolute(&table.input.path).unwrap_or_default();
        for Partition { name, .. } in Partition::all_of(&path) {
            let names = table.parquet.iter().flat_map(|columns| &columns.names);
            let mut names = names.map(String::as_str).chain(table.header.iter());
            if !names.any(|column| column == name) {
                self.note(format!(
                    "the value in the name of the folder {name}=… is not loaded; it becomes a property only if you name \
                     the folder of a whole table, whose columns have names"
                ));
            }
        }
    }
}

/// Removes the partitions of a file that is named by itself. It may just lie in a folder such as `exports/run=3`.
pub(super) fn unless_alone(mut inputs: Vec<Input>, named: &Path) -> Vec<Input> {
    if let [only] = inputs.as_mut_slice()
        && only.path == named
    {
        only.partitions.clear();
    }
    inputs
}

/// `FILE`, `FILE=NAME`, or `NAME=FILE` as neo4j-admin takes it.
pub(super) fn split_argument(argument: &str) -> (&str, Option<&str>) {
    let exists = |name: &str| {
        let is_table = |parts: files::Parts| parts.files[0].exists() && !parts.files[0].is_dir();
        let is_file = |file: &PathBuf| name == "-" || files::parts_of(file).is_ok_and(is_table);
        files::named(name).is_ok_and(|files| files.first().is_some_and(is_file))
    };
    match (argument.rsplit_once('='), argument.split_once('=')) {
        _ if Path::new(argument).exists() => (argument, None),
        (Some((path, _)), Some((name, files))) if !exists(path) && exists(files) => (files, Some(name)),
        // Spark names folders `year=2024`.
        (Some((path, name)), _) if !name.is_empty() && !name.contains('/') => (path, Some(name)),
        (Some((path, name)), _) if !name.is_empty() && exists(path) && !exists_whole(argument) => (path, Some(name)),
        _ => (argument, None),
    }
}

/// Returns whether every file of a list or a pattern exists.
fn exists_whole(name: &str) -> bool {
    files::named(name).is_ok_and(|files| files.iter().all(|file| file.exists()))
}

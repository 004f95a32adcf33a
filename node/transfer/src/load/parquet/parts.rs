//! The files of one Parquet table: their common columns, and what each adds from its folders and its metadata.

use std::collections::BTreeSet;
use std::sync::Arc;

use kotoba_proto::v1::Value;
use kotoba_proto::value::ValueType;

use super::ParquetRows;
use crate::load::error::{LayoutError, LoadError};
use crate::load::file_kind::{FileKind, recognise};
use crate::load::input::Input;
use crate::load::partition::{self, Partition};

/// What all files of a table have in common.
#[derive(Clone, Debug, Default)]
pub(in crate::load) struct Columns {
    /// The stored columns come first, then a named range index of pandas, and then the partitions.
    pub names: Vec<String>,
    pub stored_count: usize,
    /// The positions of the columns that hold row numbers of pandas.
    pub row_numbers: Vec<usize>,
    /// What a person should know. A note with the position of a column matters only if that column is loaded.
    pub notes: BTreeSet<(Option<usize>, String)>,
}

/// Reads the metadata of all files, of which there is at least one. They must have the same columns.
///
/// Also returns the values that the folders of each file name.
pub(in crate::load) fn describe(inputs: &[Input]) -> Result<(Columns, Vec<Vec<Value>>), LoadError> {
    let open = |input: &Input| {
        ParquetRows::open(input.file()?, Arc::default(), Arc::default()).map_err(|source| input.unreadable(source))
    };
    let first = open(&inputs[0])?;
    let mut columns = first.columns();
    // polars stores the partitions in the files too.
    let is_added = |partition: &&Partition| !columns.names.contains(&partition.name);
    let added = Vec::from_iter(
        inputs
            .iter()
            .map(|input| Vec::from_iter(input.partitions.iter().filter(is_added))),
    );
    let names_of =
        |partitions: &[&Partition]| Vec::from_iter(partitions.iter().map(|partition| partition.name.clone()));
    for (input, partitions) in inputs.iter().zip(&added) {
        let differs = || input.misunderstood(LayoutError::OtherColumns(inputs[0].path.display().to_string()));
        if recognise(input, None)? != FileKind::Parquet {
            return Err(differs());
        }
        let own = open(input)?.columns();
        if own.names != columns.names || names_of(partitions) != names_of(&added[0]) {
            return Err(differs());
        }
        columns.notes.extend(own.notes);
    }

    let mut parts = vec![Vec::new(); inputs.len()];
    for (level, name) in names_of(&added[0]).into_iter().enumerate() {
        let texts = Vec::from_iter(added.iter().filter_map(|partitions| partitions[level].text.as_deref()));
        let value_type = if first.metadata.strings.contains(&name) {
            ValueType::String
        } else {
            partition::common_type(&texts)
        };
        for (part, partitions) in parts.iter_mut().zip(&added) {
            part.push(partitions[level].value(&value_type));
        }
        let note = format!("the values come from the names of the folders, and have the type {value_type}");
        columns.notes.insert((Some(columns.names.len()), note));
        columns.names.push(name);
    }
    Ok((columns, parts))
}

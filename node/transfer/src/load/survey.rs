//! Looks at the first rows and the metadata of a table before the load, and completes its layout and notation.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use csv::StringRecord;
use kotoba_import::rows::Next;
use kotoba_proto::value::ValueType;

use super::dialect::Quote;
use super::document::apoc_json;
use super::error::LoadError;
use super::field::brackets::{self, Words};
use super::field::{Decimal, Notation};
use super::layout::{Column, Layout};
use super::parquet::parts::{ColumnUse, Columns};
use super::rows::FileRows;
use super::table::Table;

const SAMPLED_ROWS: usize = 10_000;
/// The first file may hold only the header.
const SAMPLED_FILES: usize = 2;

/// Surveys the files of one header, of which there is at least one. Returns what a person should know about them.
pub(super) fn complete(tables: &mut [Table], layout: &mut Layout) -> Result<Vec<String>, LoadError> {
    let mut notes = Vec::new();
    if let Some((_, columns)) = &tables[0].parquet {
        notes = apply_metadata(&tables[0], columns, layout);
        let uses = Arc::new(uses_of(layout));
        for (part, _) in tables.iter_mut().filter_map(|table| table.parquet.as_mut()) {
            part.uses = uses.clone();
        }
    }
    for (_, uses) in tables.iter_mut().filter_map(|table| table.records.as_mut()) {
        *uses = uses_of(layout);
    }
    let mut notation = tables[0].notation.clone();
    let mut forms = vec![Forms::default(); layout.shared().properties.len()];
    let mut padded = BTreeSet::new();
    for table in tables.iter().take(SAMPLED_FILES) {
        sample(table, |record, _| {
            for (column, forms) in layout.shared().properties.iter().zip(&mut forms) {
                let text = record.get(column.index).unwrap_or_default();
                notation.learn(&column.value_type, text);
                if !notation.is_missing(text) {
                    forms.count(column, text);
                }
            }
        })?;
        padded.extend(padded_strings(table, &layout.shared().properties)?);
    }

    let mut json_lists = BTreeSet::new();
    for (column, forms) in layout.properties_mut().iter_mut().zip(forms) {
        let are_all_lists = forms.evident_lists > 0 && forms.others == 0;
        if are_all_lists && column.value_type == ValueType::String {
            json_lists.insert(column.key.clone());
        } else if are_all_lists && !column.defaults.is_verbatim {
            column.defaults.has_brackets = true;
        }
    }
    if !json_lists.is_empty() && !notation.has_json_lists {
        notes.push(format!(
            "these properties hold lists or points as JSON, and are loaded as strings unless you add --json-lists: {}",
            Vec::from_iter(json_lists).join(", ")
        ));
    }
    if !padded.is_empty() {
        notes.push(format!(
            "the spaces around these unquoted strings are removed unless you add --keep-spaces: {}",
            Vec::from_iter(padded).join(", ")
        ));
    }
    notes.extend(recognised(&tables[0], &notation));
    for table in tables {
        table.notation = notation.clone();
    }
    Ok(notes)
}

/// Counts the forms of the fields in a column of strings, or of lists of strings.
#[derive(Clone, Default)]
struct Forms {
    /// These fields are hardly anything but lists. `[draft]` is not one of them, nor one of the others.
    evident_lists: usize,
    others: usize,
}

impl Forms {
    fn count(&mut self, column: &Column, text: &str) {
        let is_evident = match &column.value_type {
            ValueType::String if self.others == 0 && apoc_json::list_or_point(text).is_some() => true,
            ValueType::List(element) if **element == ValueType::String && brackets::are_around(text) => {
                brackets::split(text, Words::Nulls).is_some_and(|list| !list.is_bare || list.elements.len() > 1)
            }
            _ => {
                self.others += 1;
                false
            }
        };
        self.evident_lists += usize::from(is_evident);
    }
}

fn sample(table: &Table, mut look: impl FnMut(&StringRecord, &FileRows)) -> Result<(), LoadError> {
    let mut rows = table.rows(&Arc::default())?;
    let mut record = StringRecord::new();
    for _ in 0..SAMPLED_ROWS {
        // The load itself reports what is wrong with a row.
        let Ok(Next::Row { .. }) = rows.next(&mut record) else {
            break;
        };
        if !table.is_header(&record) {
            look(&record, &rows);
        }
    }
    Ok(())
}

/// Returns the keys of the strings that lose spaces in the first rows.
fn padded_strings(table: &Table, columns: &[Column]) -> Result<BTreeSet<String>, LoadError> {
    let mut padded = BTreeSet::new();
    let keeps_spaces = table.format.keeps_spaces || table.format.has_backslash_escapes;
    if table.has_typed_values() || keeps_spaces || table.format.quote == Quote::None {
        return Ok(padded);
    }
    let mut exact = table.clone();
    exact.format.keeps_spaces = true;
    let is_text = |column: &&Column| match &column.value_type {
        ValueType::List(element) => **element == ValueType::String,
        scalar => *scalar == ValueType::String,
    };
    sample(&exact, |record, rows| {
        for column in columns.iter().filter(is_text) {
            let text = record.get(column.index).unwrap_or_default();
            if text.trim_matches([' ', '\t']) != text && !rows.was_quoted(column.index) {
                padded.insert(column.key.clone());
            }
        }
    })?;
    Ok(padded)
}

/// Leaves the row numbers of pandas out of a layout. Returns the notes about the columns that are loaded.
fn apply_metadata(table: &Table, columns: &Columns, layout: &mut Layout) -> Vec<String> {
    let mut notes = Vec::new();
    let ids = layout.id_columns();
    layout.properties_mut().retain(|column| {
        // The user wants a column that has a role, another name or a type.
        let is_wanted = ids.contains(&column.index)
            || column.key != columns.names[column.index]
            || column.value_type != ValueType::String;
        let is_kept = is_wanted || !columns.row_numbers.contains(&column.index);
        if !is_kept {
            notes.push(format!(
                "column {:?}: the row numbers of pandas are left out; to load them, give the index a name",
                column.key
            ));
        }
        is_kept
    });
    let loaded = BTreeSet::from_iter(layout.shared().properties.iter().map(|column| column.index));
    notes.extend(columns.notes.iter().filter_map(|(position, note)| match position {
        Some(position) if loaded.contains(position) => Some(format!("column {:?}: {note}", &table.header[*position])),
        Some(_) => None,
        None => Some(note.clone()),
    }));
    notes
}

fn uses_of(layout: &Layout) -> BTreeMap<usize, ColumnUse> {
    let is_number = |column: &&Column| matches!(column.value_type, ValueType::Integer | ValueType::Float);
    let numbers = layout.shared().properties.iter().filter(is_number);
    let mut uses = BTreeMap::from_iter(numbers.map(|column| (column.index, ColumnUse::Number)));
    match layout {
        Layout::Nodes(nodes) => uses.extend(
            nodes
                .label_columns
                .iter()
                .map(|column| (column.index, ColumnUse::Labels)),
        ),
        Layout::Edges(edges) => uses.extend(edges.type_column.map(|index| (index, ColumnUse::Type))),
    }
    uses
}

/// What was concluded from the first lines of a file, for the user to check.
fn recognised(table: &Table, notation: &Notation) -> impl Iterator<Item = String> {
    let (said, header_line) = (&table.notation, u32::from(table.skipped_lines) + 1);
    let has_commas = said.decimal.is_none() && notation.decimal == Some(Decimal::Comma);
    let date_format = notation.date_format.as_ref().filter(|_| said.date_format.is_none());
    let notes = [
        (header_line > 1).then(|| format!("the lines above line {header_line} are skipped")),
        has_commas.then(|| "numbers are read with decimal commas".to_owned()),
        date_format.map(|format| format!("dates are read as {format}")),
    ];
    notes.into_iter().flatten()
}

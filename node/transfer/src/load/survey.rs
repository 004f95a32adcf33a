//! Looks at the first rows and the metadata of a table before the load, and completes its layout and notation.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use kotoba_proto::value::ValueType;

use super::cells::ColumnUse;
use super::dialect::Spaces;
use super::document::apoc_json;
use super::error::LoadError;
use super::field::brackets::{self, Words};
use super::field::{Decimal, Notation};
use super::layout::{Column, Layout};
use super::parquet::parts::Columns;
use super::table::Table;
use super::{ids, neptune};

const SAMPLED_ROWS: usize = 10_000;
/// The first file may hold only the header.
const SAMPLED_FILES: usize = 2;

/// Surveys the files of one header, of which there is at least one. Returns what a person should know about them.
pub(super) fn complete(tables: &mut [Table], layout: &mut Layout) -> Result<Vec<String>, LoadError> {
    let mut notes = Vec::new();
    if let Some(columns) = &tables[0].parquet {
        notes = apply_metadata(&tables[0], columns, layout);
    }
    let mut uses = uses_of(layout);
    let id_columns = layout.id_columns();
    let id_uses = id_columns.iter().map(|index| (*index, ColumnUse::Id));
    set_uses(tables, uses.clone().into_iter().chain(id_uses).collect());
    neptune::widen_dates(tables, &mut layout.shared_mut().properties)?;

    let mut notation = tables[0].notation.clone();
    let mut forms = vec![Forms::default(); layout.shared().properties.len()];
    for table in tables.iter().take(SAMPLED_FILES) {
        let mut count = 0;
        table.scan(|record| {
            for (column, forms) in layout.shared().properties.iter().zip(&mut forms) {
                let text = record.get(column.index).unwrap_or_default();
                notation.learn(&column.value_type, text);
                if !notation.is_missing(text) {
                    forms.count(column, text);
                    // The ids of nodes stay integers unless one of them is too large.
                    if id_columns.contains(&column.index) && ids::number(text).is_none() {
                        uses.insert(column.index, ColumnUse::Id);
                    }
                }
            }
            count += 1;
            count < SAMPLED_ROWS
        })?;
    }
    // Ids are strings from the first row on if they are not stored, or if the user has asked for strings.
    let may_be_integer = |column: &&Column| !tables[0].has_id_type || column.value_type != ValueType::String;
    let integers = Vec::from_iter(layout.shared().properties.iter().filter(may_be_integer));
    let strings = id_columns
        .iter()
        .filter(|index| integers.iter().all(|column| column.index != **index));
    uses.extend(strings.map(|index| (*index, ColumnUse::Id)));
    set_uses(tables, uses);

    let mut json_lists = BTreeSet::new();
    for (column, forms) in layout.shared_mut().properties.iter_mut().zip(forms) {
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

/// Tells the readers of typed values how the load uses the columns.
fn set_uses(tables: &mut [Table], uses: BTreeMap<usize, ColumnUse>) {
    let uses = Arc::new(uses);
    tables.iter_mut().for_each(|table| table.uses = uses.clone());
}

/// Leaves the row numbers of pandas out of a layout. Returns the notes about the columns that are loaded.
fn apply_metadata(table: &Table, columns: &Columns, layout: &mut Layout) -> Vec<String> {
    let mut notes = Vec::new();
    let ids = layout.id_columns();
    layout.shared_mut().properties.retain(|column| {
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
        Layout::Nodes(nodes) => uses.extend(nodes.label_columns.iter().map(|own| (own.index, ColumnUse::Labels))),
        Layout::Edges(edges) => uses.extend(edges.type_column.map(|index| (index, ColumnUse::Type))),
    }
    uses
}

/// What was concluded from the first lines of a file, for the user to check.
fn recognised(table: &Table, notation: &Notation) -> impl Iterator<Item = String> {
    let (said, header_line) = (&table.notation, u32::from(table.skipped_lines) + 1);
    let has_commas = said.decimal.is_none() && notation.decimal == Some(Decimal::Comma);
    let date_format = notation.date_format.as_ref().filter(|_| said.date_format.is_none());
    let is_padded = table.format.spaces == Spaces::Padding;
    let notes = [
        (header_line > 1).then(|| format!("the lines above line {header_line} are skipped")),
        is_padded.then(|| "the spaces around fields are removed unless you add --keep-spaces".to_owned()),
        has_commas.then(|| "numbers are read with decimal commas".to_owned()),
        date_format.map(|format| format!("dates are read as {format}")),
    ];
    notes.into_iter().flatten()
}

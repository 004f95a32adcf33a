//! The rows of a table, whether it is text or Parquet.

use std::io::{self, Read};

use csv::StringRecord;
use kotoba_import::rows::{Next, Rows};
use kotoba_proto::v1::Value;
use kotoba_proto::v1::value::Kind;
use kotoba_proto::value::{Properties, ValueType, to_json};

use super::cells::{Cell, TypedFile};
use super::dialect::Spaces;
use super::edits::has_spaces;
use super::error::RowError;
use super::field::{Notation, warning};
use super::layout::{Column, LabelColumn, NodeLayout, Shared};
use super::maps;
use super::remarks::Remarks;
use super::table::Table;

pub(super) type TextRows = Rows<Box<dyn Read + Send>>;

/// The line of a row, with the reason why it cannot be loaded.
pub(super) type ReadRow = (u64, Result<(), RowError>);

pub(super) enum FileRows<'a> {
    Text(TextFile<'a>),
    Typed(TypedFile<'a>),
}

/// The rows of a CSV file or an edge list.
pub(super) struct TextFile<'a> {
    pub table: &'a Table,
    pub rows: TextRows,
    /// The number of the table's fields that the file has in the last row.
    pub field_count: usize,
}

/// Selects the nodes or the relationships of a table that has both, by whether a column is empty.
#[derive(Clone, Copy, Debug)]
pub(super) struct RowFilter {
    pub column: usize,
    pub is_empty: bool,
}

impl RowFilter {
    /// Returns whether a selected row has values in the columns of the rows that are not selected.
    fn has_values_of_other_kind(self, record: &StringRecord) -> bool {
        let is_foreign = |index: usize| (index >= self.column) == self.is_empty;
        let mut fields = record.iter().enumerate();
        fields.any(|(index, text)| is_foreign(index) && !text.is_empty())
    }
}

impl TextFile<'_> {
    fn next(&mut self, record: &mut StringRecord) -> io::Result<Next> {
        let Table { edits, filter, .. } = self.table;
        loop {
            let next = self.rows.next(record)?;
            let is_selected = match next {
                Next::Row { .. } => {
                    self.field_count = record.len().min(self.table.stored_width());
                    let keeps_spaces = self.table.format.spaces == Spaces::Kept;
                    let has_text = keeps_spaces || edits.trim(record, |index| self.rows.was_quoted(index));
                    edits.apply(record, self.table.stored_width());
                    let is_empty = |column| record.get(column).unwrap_or_default().is_empty();
                    has_text && filter.is_none_or(|filter| is_empty(filter.column) == filter.is_empty)
                }
                // A bad line is reported once.
                Next::Bad { .. } => filter.is_none_or(|filter| filter.is_empty),
                Next::End => true,
            };
            if is_selected {
                return Ok(next);
            }
        }
    }

    fn was_quoted(&self, index: usize) -> bool {
        index < self.field_count && self.rows.was_quoted(index)
    }

    /// Returns whether `""` is an empty value in a column of the last row.
    ///
    /// A writer that quotes every field, as PowerShell and APOC do, writes a missing value in the same way.
    fn has_empty_value(&self, column: &Column) -> bool {
        let is_string = column.value_type == ValueType::String && !self.table.notation.has_empty_null();
        let is_row_quoted = || (0..self.field_count).all(|index| self.was_quoted(index));
        let quotes_all = || self.table.filter.is_some() || self.table.may_quote_all && is_row_quoted();
        self.was_quoted(column.index) && (column.defaults.is_verbatim || is_string && !quotes_all())
    }
}

impl FileRows<'_> {
    pub(super) fn next(&mut self, record: &mut StringRecord) -> io::Result<Next> {
        match self {
            FileRows::Text(rows) => rows.next(record),
            FileRows::Typed(rows) => rows.next(record),
        }
    }

    /// Returns the values of the last row, if the file gives their types.
    pub(super) fn cells(&self) -> &[Cell] {
        match self {
            FileRows::Typed(rows) => &rows.cells,
            FileRows::Text(_) => &[],
        }
    }

    /// Fails if the last row is no record, or if one of these columns holds a value that cannot be an id.
    pub(super) fn check(&self, record: &StringRecord, columns: &[usize]) -> Result<(), RowError> {
        if let FileRows::Typed(rows) = self
            && let Some(problem) = &rows.problem
        {
            return Err(problem.clone());
        }
        for &index in columns {
            let value = self.cells().get(index).map(Result::as_ref).transpose();
            let value = value.map_err(|problem| RowError::Entity(format!("column {}: {problem}", index + 1)))?;
            let is_lost = match value.and_then(|value| value.kind.as_ref()) {
                None | Some(Kind::Null(_) | Kind::String(_)) => false,
                Some(Kind::Float(float)) if float.is_nan() => false,
                Some(_) => record[index].is_empty(),
            };
            if is_lost {
                return Err(RowError::IdType(index + 1));
            }
        }
        Ok(())
    }

    /// Returns a warning about the quotes or the spaces of a string in the last row.
    fn warning(&self, column: &Column, text: &str) -> Option<&'static str> {
        let file = match self {
            FileRows::Text(file) if column.value_type == ValueType::String && !column.defaults.is_verbatim => file,
            FileRows::Text(_) | FileRows::Typed(_) => return None,
        };
        if !file.was_quoted(column.index) {
            let is_unasked = file.table.format.spaces == Spaces::KeptInStrings && has_spaces(text);
            return is_unasked.then_some("the spaces around strings are kept unless you add --trim-strings");
        }
        let is_as_meant = text.is_empty() && (file.has_empty_value(column) || file.table.notation.has_empty_null());
        // The plan has a note about the empty strings of APOC.
        let is_of_apoc = file.table.filter.is_some();
        warning::about_quoted(text).filter(|_| !is_as_meant && !is_of_apoc)
    }

    /// Warns if a field of the last row is not taken as one label, although it has no separator.
    pub(super) fn remark_on_labels(&self, layout: &NodeLayout, record: &StringRecord, remarks: &mut Remarks) {
        let (columns, separator) = (&layout.label_columns, layout.shared.array_delimiter);
        let has_other_form = |column: &LabelColumn| column.in_other_form(&record[column.index], separator).is_some();
        if matches!(self, FileRows::Text(_)) && columns.iter().any(has_other_form) {
            remarks.add("a field of labels that begins with a colon, or is in brackets, is read as a list of labels");
        }
    }

    /// Adds the properties of the last row that its texts do not give: empty values, and typed values.
    ///
    /// Warns of those that may not be loaded as their writer meant them.
    pub(super) fn complete(
        &mut self,
        shared: &Shared,
        record: &StringRecord,
        properties: &mut Properties,
        remarks: &mut Remarks,
    ) -> Result<(), RowError> {
        let (FileRows::Text(TextFile { table, .. }) | FileRows::Typed(TypedFile { table, .. })) = *self;
        if table
            .filter
            .is_some_and(|filter| filter.has_values_of_other_kind(record))
        {
            remarks.add("a node has values after the column _start, or a relationship before it; these are left out");
        }
        for column in &shared.properties {
            let text = &record[column.index];
            let warning = table.notation.warning(&column.value_type, &column.defaults, text);
            if let Some(warning) = warning.or_else(|| self.warning(column, text)) {
                remarks.add_about("column", &column.key, warning);
            }
            let value = match self {
                FileRows::Text(file) if text.is_empty() && file.has_empty_value(column) => {
                    let empty =
                        Notation::default().read(&column.value_type, &column.defaults, "", shared.array_delimiter);
                    empty.map(Some)
                }
                FileRows::Text(_) => continue,
                FileRows::Typed(rows) => {
                    let cell = std::mem::replace(&mut rows.cells[column.index], Ok(Value::null()));
                    cell.and_then(|value| typed_value(column, text, value))
                }
            };
            let value = value.map_err(|problem| RowError::Value {
                column: column.key.clone(),
                problem,
            })?;
            properties.extend(value.map(|value| (column.key.clone(), value)));
        }
        if table.has_typed_values() {
            if table.flattens {
                maps::flatten(properties)?;
            }
            maps::remark_on(properties, remarks);
        }
        Ok(())
    }
}

/// Returns none if the property is missing, or was read from the text of the value.
///
/// A column without a declared type has the type `string`, and takes the types of the file.
fn typed_value(column: &Column, text: &str, value: Value) -> Result<Option<Value>, String> {
    let is_declared = column.value_type != ValueType::String;
    match &value.kind {
        None | Some(Kind::Null(_)) => Ok(None),
        Some(Kind::String(_)) => Ok((text.is_empty() && !is_declared).then_some(value)),
        Some(Kind::Integer(_) | Kind::Float(_)) if is_declared && !text.is_empty() => Ok(None),
        Some(_) if let Some(tagged) = column.defaults.tagged => {
            let numbers = value
                .as_list()
                .unwrap_or_default()
                .iter()
                .map(|number| to_json(number).to_string());
            tagged.read(&Vec::from_iter(numbers).join(";"), ';').map(Some)
        }
        Some(_) if !is_declared || has_type(&value, &column.value_type) => Ok(Some(value)),
        Some(_) => Err(format!(
            "the Parquet file has another type than {}: declare no type for the column",
            column.value_type
        )),
    }
}

fn has_type(value: &Value, value_type: &ValueType) -> bool {
    match (&value.kind, value_type) {
        (Some(Kind::List(list)), ValueType::List(element)) => list.values.iter().all(|value| has_type(value, element)),
        (Some(Kind::Boolean(_)), ValueType::Boolean)
        | (Some(Kind::Integer(_)), ValueType::Integer)
        | (Some(Kind::Float(_)), ValueType::Float)
        | (Some(Kind::String(_)), ValueType::String)
        | (Some(Kind::Bytes(_)), ValueType::Bytes)
        | (Some(Kind::Date(_)), ValueType::Date)
        | (Some(Kind::LocalTime(_)), ValueType::LocalTime)
        | (Some(Kind::LocalDateTime(_)), ValueType::LocalDateTime)
        | (Some(Kind::DateTime(_)), ValueType::DateTime)
        | (Some(Kind::Duration(_)), ValueType::Duration)
        | (Some(Kind::Time(_)), ValueType::Time)
        | (Some(Kind::Null(_)), _)
        | (_, ValueType::Json) => true,
        _ => false,
    }
}

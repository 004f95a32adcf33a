//! Writes a table of an export as CSV with neo4j-admin's header.

use std::fs::File;
use std::io::{self, BufWriter, Write};

use super::field::{SAFE_SEPARATOR, USUAL_SEPARATOR};
use super::folder::{self, Folder};
use super::tables::{Spooled, Table};
use crate::load::read_back::ARRAY_DELIMITER;

/// This is how a header and neo4j-admin's options name the safe separator.
pub(super) const SAFE_SEPARATOR_NAME: &str = "U+001F";

pub(super) struct CsvFile {
    file: BufWriter<File>,
    /// For each field, this says whether its elements get the usual separator.
    changes_separator: Vec<bool>,
}

impl CsvFile {
    pub(super) fn create(table: &Table, keeps_safe_separator: bool, folder: &Folder) -> io::Result<Self> {
        let mut header = Vec::from_iter(table.roles().iter().map(|role| (*role).to_owned()));
        let mut changes_separator = Vec::from_iter(table.roles().iter().map(|role| *role == ":LABEL"));
        for (key, column) in table.columns_in_order() {
            header.push(column.header(key));
            changes_separator.push(column.column_type.has_elements());
        }
        if keeps_safe_separator {
            header[0] += &format!("{{{ARRAY_DELIMITER}:{SAFE_SEPARATOR_NAME}}}");
            changes_separator.fill(false);
        }
        let mut file = folder.create(&table.name)?;
        write_line(&mut file, header.into_iter().map(Some))?;
        Ok(CsvFile {
            file,
            changes_separator,
        })
    }

    pub(super) fn write(&mut self, row: Spooled) -> io::Result<()> {
        let mut fields = Vec::from_iter(row.ids.iter().map(|id| Some(id.to_string())));
        let mut names = row.names.join(SAFE_SEPARATOR);
        // Without a separator before it, a load would take such a label for a list of labels in another notation.
        let is_of_node = row.ids.len() == 1;
        if is_of_node && names.starts_with([':', '[', '{']) {
            names.insert_str(0, SAFE_SEPARATOR);
        }
        fields.push((!row.names.is_empty()).then_some(names));
        let first_property = fields.len();
        fields.resize(self.changes_separator.len(), None);
        for (place, bytes) in row.values {
            fields[first_property + place] = Some(String::from_utf8(bytes).map_err(io::Error::other)?);
        }
        let separated = |(field, changes): (Option<String>, &bool)| match field {
            Some(text) if *changes => Some(text.replace(SAFE_SEPARATOR, USUAL_SEPARATOR)),
            field => field,
        };
        write_line(
            &mut self.file,
            fields.into_iter().zip(&self.changes_separator).map(separated),
        )
    }

    pub(super) fn close(self) -> io::Result<()> {
        folder::close(self.file)
    }
}

/// Quotes more than RFC 4180 asks for: a reader drops blanks around a field without quotes, and guesses the delimiter.
/// An empty text has quotes, and a missing one has none.
fn write_line(file: &mut impl Write, fields: impl Iterator<Item = Option<String>>) -> io::Result<()> {
    let is_plain = |letter: char| letter.is_alphanumeric() || "_:.+-[]".contains(letter);
    for (place, field) in fields.enumerate() {
        if place > 0 {
            file.write_all(b",")?;
        }
        match field {
            None => {}
            Some(text) if !text.is_empty() && text.chars().all(is_plain) => file.write_all(text.as_bytes())?,
            Some(text) => write!(file, "\"{}\"", text.replace('"', "\"\""))?,
        }
    }
    file.write_all(b"\n")
}

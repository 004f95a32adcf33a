//! Changes the rows of a text file as they are read: it trims fields, fills short rows, adds the columns of the file's
//! folders, and rewrites ids. Pure.

use csv::StringRecord;
use kotoba_proto::v1::Value;

use super::cells::plain_text;
use super::guess::whole_ids;

/// The characters that count as spaces around a field.
pub(super) const BLANKS: [char; 2] = [' ', '\t'];

/// What is changed in each row of one file.
#[derive(Clone, Debug, Default)]
pub(super) struct Edits {
    /// The columns whose unquoted fields keep their spaces while other fields are trimmed, in ascending order.
    pub untrimmed: Vec<usize>,
    /// True if the fields that a row omits at its end are empty.
    pub fills_rows: bool,
    /// The values of the last columns, which come from the names of the file's folders.
    pub partition: Vec<Value>,
    /// The columns whose ids are integers that may be written as floats.
    pub whole_ids: Vec<usize>,
}

impl Edits {
    /// Removes the spaces around unquoted fields. Returns false if the row has nothing but spaces.
    pub(super) fn trim(&self, record: &mut StringRecord, was_quoted: impl Fn(usize) -> bool) -> bool {
        if !record.iter().any(has_spaces) {
            return true;
        }
        let written = std::mem::take(record);
        for (index, text) in written.iter().enumerate() {
            let is_kept = was_quoted(index) || self.untrimmed.binary_search(&index).is_ok();
            record.push_field(if is_kept { text } else { text.trim_matches(BLANKS) });
        }
        !written.as_slice().trim_matches(BLANKS).is_empty()
    }

    /// Applies the other changes to a row of a file that itself has `stored_width` columns.
    pub(super) fn apply(&self, record: &mut StringRecord, stored_width: usize) {
        while self.fills_rows && record.len() < stored_width {
            record.push_field("");
        }
        // The values go behind the file's own columns, so that a row that is too short or too long stays so.
        if !self.partition.is_empty() && record.len() >= stored_width {
            let surplus = Vec::from_iter(record.iter().skip(stored_width).map(str::to_owned));
            record.truncate(stored_width);
            for value in &self.partition {
                record.push_field(&plain_text(value).unwrap_or_default());
            }
            record.extend(surplus);
        }
        if !self.whole_ids.is_empty() {
            let written = record.clone();
            record.clear();
            for (index, text) in written.iter().enumerate() {
                let is_id = self.whole_ids.contains(&index);
                match is_id.then(|| whole_ids::from_float(text)).flatten() {
                    Some(integer) => record.push_field(&integer.to_string()),
                    None => record.push_field(text),
                }
            }
        }
    }
}

/// Returns whether a field begins or ends with a space.
pub(super) fn has_spaces(text: &str) -> bool {
    matches!(text.as_bytes(), [b' ' | b'\t', ..] | [.., b' ' | b'\t'])
}

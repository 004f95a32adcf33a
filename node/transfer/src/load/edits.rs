//! Changes the rows of a text file as they are read: it adds the columns of the file's folders, and rewrites ids. Pure.

use csv::StringRecord;
use kotoba_proto::v1::Value;

use super::guess::whole_ids;
use super::parquet::plain_text;

/// What is changed in each row of one file.
#[derive(Clone, Debug)]
pub(super) struct Edits {
    /// The number of columns that the file itself has.
    pub stored_width: usize,
    /// The values of the columns that its folders name.
    pub partition: Vec<Value>,
    /// The columns whose ids are integers that may be written as floats.
    pub whole_ids: Vec<usize>,
}

impl Edits {
    pub(super) fn apply(&self, record: &mut StringRecord) {
        // The values go behind the file's own columns, so that a row that is too short or too long stays so.
        if !self.partition.is_empty() && record.len() >= self.stored_width {
            let surplus = Vec::from_iter(record.iter().skip(self.stored_width).map(str::to_owned));
            record.truncate(self.stored_width);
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

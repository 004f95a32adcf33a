//! The columns that a partitioned table keeps in the names of its folders, as in `shops/country=DE/part-0.parquet`. Pure.

use std::path::Path;

use kotoba_proto::v1::Value;
use kotoba_proto::value::{ValueType, to_json};
use percent_encoding::percent_decode_str;

/// Hive, Spark, DuckDB, pyarrow and polars write this for null.
const NULL: &str = "__HIVE_DEFAULT_PARTITION__";

/// The column that one folder names.
#[derive(Clone, Debug, PartialEq)]
pub(super) struct Partition {
    pub name: String,
    /// This is none for null.
    pub text: Option<String>,
}

impl Partition {
    /// Returns none unless the name of the folder is `NAME=VALUE`.
    pub(super) fn of_folder(folder: &Path) -> Option<Self> {
        let (name, text) = folder.file_name()?.to_str()?.split_once('=')?;
        (!name.is_empty()).then(|| Partition {
            name: unescaped(name),
            text: (text != NULL).then(|| unescaped(text)),
        })
    }

    /// Returns the partitions of the folders directly above a file, beginning with the outermost.
    pub(super) fn all_of(file: &Path) -> Vec<Self> {
        let mut partitions = Vec::from_iter(file.ancestors().skip(1).map_while(Partition::of_folder));
        partitions.reverse();
        partitions
    }

    pub(super) fn value(&self, value_type: &ValueType) -> Value {
        let value = self.text.as_ref().and_then(|text| value_type.parse(text, ';').ok());
        value.unwrap_or_else(Value::null)
    }
}

fn unescaped(text: &str) -> String {
    let decoded = percent_decode_str(text).decode_utf8();
    decoded.map_or_else(|_| text.to_owned(), Into::into)
}

/// Returns the type that writes all these texts exactly as they are. The postcode `01067` thus stays a string.
pub(super) fn common_type(texts: &[&str]) -> ValueType {
    let fits = |value_type: &ValueType, text: &str| {
        value_type.parse(text, ';').is_ok_and(|value| {
            let json = to_json(&value);
            match value_type {
                ValueType::Date => json == text,
                _ => !json.is_string() && serde_json::to_string(&json).is_ok_and(|written| written == text),
            }
        })
    };
    let types = [
        ValueType::Integer,
        ValueType::Float,
        ValueType::Boolean,
        ValueType::Date,
    ];
    let common = types
        .into_iter()
        .find(|value_type| texts.iter().all(|text| fits(value_type, text)));
    common.filter(|_| !texts.is_empty()).unwrap_or(ValueType::String)
}

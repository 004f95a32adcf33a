//! What writers record in the metadata of a Parquet file, because Parquet's own types cannot say it.

use std::collections::{BTreeMap, BTreeSet};

use parquet::file::metadata::FileMetaData;
use serde_json::Value as Json;

use super::arrow;
use super::scalar::MICROSECOND;
use crate::load::error::excerpt;

/// The type that the writer had for one leaf of a column. A unit is given in nanoseconds.
#[derive(Clone, Debug, PartialEq)]
pub(super) enum Recorded {
    /// Parquet's type says everything.
    Plain,
    DateOrTime,
    Duration {
        unit: i128,
    },
    Months,
    Timestamp {
        unit: i128,
        zone: Option<String>,
    },
    /// The graph has no such type. This holds its name.
    Other(String),
}

/// The leaves of each column, in the order of the file.
pub(super) type RecordedColumns = BTreeMap<String, Vec<Recorded>>;

/// An index of pandas that has a name, and that the file stores only as a range of numbers.
#[derive(Clone, Debug)]
pub(super) struct RangeIndex {
    pub name: String,
    pub start: i64,
    pub step: i64,
}

#[derive(Debug, Default)]
pub(super) struct Metadata {
    pub columns: RecordedColumns,
    /// The columns that hold row numbers of pandas.
    pub row_numbers: BTreeSet<String>,
    /// The columns in which pandas had strings. They may be in the names of folders.
    pub strings: BTreeSet<String>,
    pub range_index: Option<RangeIndex>,
    /// What the metadata say, and the load cannot keep.
    pub warnings: Vec<String>,
}

impl Metadata {
    pub(super) fn of(file: &FileMetaData) -> Self {
        let mut metadata = Metadata::default();
        let entries = file.key_value_metadata().map(Vec::as_slice).unwrap_or_default();
        // Arrow's types are more exact than those of pandas, so they replace them.
        for key in [
            "pandas",
            "ARROW:schema",
            "org.apache.spark.sql.parquet.row.metadata",
            "geo",
        ] {
            let entry = entries.iter().find(|entry| entry.key == key);
            let Some(text) = entry.and_then(|entry| entry.value.as_deref()) else {
                continue;
            };
            let json = || serde_json::from_str::<Json>(text).ok();
            let columns = match key {
                "pandas" => json().and_then(|json| metadata.read_pandas(&json, file)),
                "ARROW:schema" => arrow::columns(text),
                "geo" => json().and_then(|json| geometry_columns(&json)),
                _ => json().and_then(|json| spark_columns(&json)),
            };
            match columns {
                Some(columns) => metadata.columns.extend(columns),
                None => metadata.warnings.push(format!(
                    "the metadata {key:?} cannot be read, so durations may be loaded as integers, and time zones as UTC"
                )),
            }
        }
        if entries
            .iter()
            .any(|entry| entry.key == "org.apache.spark.legacyDateTime")
        {
            metadata.warnings.push(
                "Spark wrote the file with its legacy calendar, so dates before 1582 and timestamps before 1900 may be \
                 shifted"
                    .to_owned(),
            );
        }
        metadata
    }

    /// See <https://pandas.pydata.org/docs/development/developer.html>.
    fn read_pandas(&mut self, json: &Json, file: &FileMetaData) -> Option<RecordedColumns> {
        let indexes = json["index_columns"].as_array()?;
        let index_names = BTreeSet::from_iter(indexes.iter().filter_map(Json::as_str));
        let mut columns = RecordedColumns::new();
        for column in json["columns"].as_array()? {
            let Some(name) = column["field_name"].as_str().or(column["name"].as_str()) else {
                continue;
            };
            let numpy_type = column["numpy_type"].as_str().unwrap_or_default();
            if index_names.contains(name) && column["name"].is_null() && numpy_type == "int64" {
                self.row_numbers.insert(name.to_owned());
            }
            if column["pandas_type"] == "unicode" || matches!(numpy_type, "str" | "string") {
                self.strings.insert(name.to_owned());
            }
            // Only fastparquet gives no Arrow schema, and it stores the unit in Parquet's type.
            let unit = MICROSECOND;
            let recorded = match column["metadata"]["timezone"].as_str().map(excerpt) {
                zone @ Some(_) => Recorded::Timestamp { unit, zone },
                None if numpy_type.starts_with("timedelta64") => Recorded::Duration { unit },
                None if numpy_type.starts_with("period") => Recorded::Other(excerpt(numpy_type)),
                None => continue,
            };
            columns.insert(name.to_owned(), vec![recorded]);
        }
        let is_named_range = |index: &&Json| index["kind"] == "range" && !index["name"].is_null();
        if let Some(range) = indexes.iter().find(is_named_range) {
            self.read_range(range, file)?;
        }
        Some(columns)
    }

    fn read_range(&mut self, range: &Json, file: &FileMetaData) -> Option<()> {
        let name = &range["name"];
        let name = name.as_str().map_or_else(|| name.to_string(), str::to_owned);
        if file.schema().get_fields().iter().any(|column| column.name() == name) {
            return Some(());
        }
        let start = range["start"].as_i64()?;
        let step = range["step"].as_i64().filter(|step| *step != 0)?;
        let span = (i128::from(range["stop"].as_i64()?) - i128::from(start)) * i128::from(step.signum());
        let length = span.max(0).cast_unsigned().div_ceil(step.unsigned_abs().into());
        // Each part of a partitioned table has the range of the whole table.
        if u128::try_from(file.num_rows()) == Ok(length) {
            self.range_index = Some(RangeIndex { name, start, step });
        } else {
            self.warnings.push(format!(
                "the index {:?} is left out, because pandas has not stored its values: write the table with index=True",
                excerpt(&name)
            ));
        }
        Some(())
    }
}

fn geometry_columns(json: &Json) -> Option<RecordedColumns> {
    let geometry = |name: &String| (name.clone(), vec![Recorded::Other("geometry".to_owned())]);
    Some(json["columns"].as_object()?.keys().map(geometry).collect())
}

fn spark_columns(json: &Json) -> Option<RecordedColumns> {
    let column = |field: &Json| Some((field["name"].as_str()?.to_owned(), spark_leaves(&field["type"])));
    json["fields"].as_array()?.iter().map(column).collect()
}

/// The JSON parser bounds the depth of this recursion.
fn spark_leaves(data_type: &Json) -> Vec<Recorded> {
    if let Some(name) = data_type.as_str() {
        return vec![match name.strip_prefix("interval ") {
            Some(units) if units.starts_with("year") || units.starts_with("month") => Recorded::Months,
            Some(_) => Recorded::Duration { unit: MICROSECOND },
            None => Recorded::Plain,
        }];
    }
    let fields = data_type["fields"].as_array().into_iter().flatten();
    let parts = ["elementType", "keyType", "valueType", "sqlType"].map(|part| data_type.get(part));
    let children = fields.map(|field| &field["type"]).chain(parts.into_iter().flatten());
    children.flat_map(spark_leaves).collect()
}

//! Decides what the values of each leaf mean, from Parquet's types and those that the writer has recorded. Pure.

use parquet::basic::{LogicalType, Type as Physical};
use parquet::file::metadata::FileMetaData;
use parquet::schema::types::{ColumnDescriptor, Type};

use super::recorded::{Recorded, RecordedColumns};
use super::scalar::Meaning;
use crate::load::field::Zone;

/// A float keeps every decimal number of this many digits.
const FLOAT_DIGITS: i32 = 15;

/// The meanings of the leaves of one column.
pub(super) struct ColumnMeanings {
    pub leaves: Vec<Meaning>,
    /// What the load cannot keep of the column.
    pub warning: Option<String>,
}

pub(super) fn of_columns(file: &FileMetaData, recorded: &RecordedColumns) -> Vec<ColumnMeanings> {
    let schema = file.schema_descr();
    let columns = schema.root_schema().get_fields();
    let mut leaves = vec![Vec::new(); columns.len()];
    for (position, leaf) in schema.columns().iter().enumerate() {
        leaves[schema.get_column_root_idx(position)].push(&**leaf);
    }
    let is_of_duckdb = file.created_by().is_some_and(|writer| writer.starts_with("DuckDB"));
    let meanings = columns.iter().zip(leaves).map(|(column, leaves)| {
        let recorded = recorded.get(column.name()).map(Vec::as_slice).unwrap_or_default();
        of_column(column, &leaves, recorded, is_of_duckdb)
    });
    meanings.collect()
}

fn of_column(column: &Type, leaves: &[&ColumnDescriptor], recorded: &[Recorded], is_of_duckdb: bool) -> ColumnMeanings {
    let mut warning = foreign_type(column).map(lost_type);
    let fits = recorded.len() == leaves.len();
    if !fits && recorded.iter().any(|leaf| *leaf != Recorded::Plain) {
        warning.get_or_insert_with(|| lost_type("that the writer has recorded"));
    }
    let mut meanings = Vec::new();
    for (position, leaf) in leaves.iter().enumerate() {
        let own = Meaning::of(leaf);
        if matches!(own, Meaning::Decimal { scale } if scale != 0) && leaf.type_precision() > FLOAT_DIGITS {
            warning.get_or_insert_with(|| {
                format!("decimals are loaded as floats, which round a number of more than {FLOAT_DIGITS} digits")
            });
        }
        let meaning = match recorded.get(position).filter(|_| fits) {
            Some(recorded) => refined(own.clone(), leaf, recorded),
            None if is_of_duckdb => Ok(of_duckdb(own.clone(), leaf)),
            None => Ok(own.clone()),
        };
        meanings.push(meaning.unwrap_or_else(|lost| {
            warning.get_or_insert(lost);
            own
        }));
    }
    ColumnMeanings {
        leaves: meanings,
        warning,
    }
}

/// Applies a recorded type. The error is a warning that the type is lost.
fn refined(own: Meaning, leaf: &ColumnDescriptor, recorded: &Recorded) -> Result<Meaning, String> {
    let is_int96 = leaf.physical_type() == Physical::INT96;
    Ok(match (own, recorded) {
        (_, Recorded::Other(name)) => return Err(lost_type(name)),
        (Meaning::Plain, Recorded::DateOrTime) => return Err(lost_type("date or time")),
        (Meaning::Plain, Recorded::Months) => Meaning::Months,
        (Meaning::Plain, &Recorded::Duration { unit }) | (Meaning::Time { unit }, Recorded::Duration { .. }) => {
            Meaning::Duration { unit }
        }
        (Meaning::Timestamp { unit, .. }, Recorded::Timestamp { zone: None, .. }) if is_int96 => {
            Meaning::Timestamp { unit, zone: None }
        }
        (Meaning::Timestamp { unit, zone: Some(_) }, Recorded::Timestamp { zone: Some(name), .. }) => {
            let zone = Some(known_zone(name)?);
            Meaning::Timestamp { unit, zone }
        }
        (Meaning::Plain, Recorded::Timestamp { unit, zone }) => Meaning::Timestamp {
            unit: *unit,
            zone: zone.as_deref().map(known_zone).transpose()?,
        },
        (own, _) => own,
    })
}

fn known_zone(name: &str) -> Result<Zone, String> {
    if name == "Etc/UTC" {
        return Ok(Zone::Offset(0));
    }
    name.parse()
        .map_err(|_| format!("the time zone {name:?} is not known, so the instants are loaded in UTC"))
}

/// DuckDB marks only its times with a zone as adjusted to UTC, and stores `infinity` as the largest number.
fn of_duckdb(own: Meaning, leaf: &ColumnDescriptor) -> Meaning {
    let is_in_utc = matches!(leaf.logical_type_ref(), Some(LogicalType::Time(time)) if time.is_adjusted_to_u_t_c);
    match own {
        Meaning::Time { unit } if is_in_utc => Meaning::TimeInUtc { unit },
        Meaning::Date => Meaning::Finite {
            infinity: i32::MAX.into(),
            inner: Box::new(own),
        },
        Meaning::Timestamp { .. } => Meaning::Finite {
            infinity: i64::MAX,
            inner: Box::new(own),
        },
        _ => own,
    }
}

/// Returns the name of a logical type in a column that the graph does not have.
fn foreign_type(column: &Type) -> Option<&'static str> {
    match column.get_basic_info().logical_type_ref() {
        Some(LogicalType::Variant(_)) => Some("variant"),
        Some(LogicalType::Geometry(_) | LogicalType::Geography(_)) => Some("geometry"),
        Some(LogicalType::Bson) => Some("BSON"),
        _ if column.is_group() => column.get_fields().iter().find_map(|field| foreign_type(field)),
        _ => None,
    }
}

fn lost_type(name: &str) -> String {
    format!("the type {name} is lost, and the numbers or bytes that encode it are loaded; write the column as strings")
}

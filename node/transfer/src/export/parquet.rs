//! Writes a table of an export as Parquet.
//!
//! Only the types that Spark, pandas and DuckDB all read are used. Any other value is a string as in CSV, and the name of its
//! column gives its type.

use std::fs::File;
use std::io::{self, BufWriter};
use std::sync::Arc;

use kotoba_proto::v1::Value;
use kotoba_proto::v1::value::Kind;
use kotoba_proto::value::ValueType;
use parquet::basic::{Compression, LogicalType, Repetition, TimeUnit, Type as Physical};
use parquet::column::writer::{ColumnWriter, ColumnWriterImpl};
use parquet::data_type::{ByteArray, DataType};
use parquet::errors::{ParquetError, Result};
use parquet::file::properties::WriterProperties;
use parquet::file::writer::SerializedFileWriter;
use parquet::schema::types::{Type, TypePtr};
use prost::Message;

use super::field::ColumnType;
use super::folder::{self, Folder};
use super::tables::{Spooled, Table};
use crate::load::read_back;
use crate::scan::Entities;

/// Returns the type of a value that Parquet stores exactly.
pub(super) fn native_type(value: &Value) -> Option<ColumnType> {
    let value_type = match value.as_list() {
        None => scalar_type(value)?,
        Some(elements) => {
            let mut types = elements.iter().map(scalar_type);
            let first = types.next().unwrap_or(Some(ValueType::Null))?;
            if types.any(|other| other.as_ref() != Some(&first)) {
                return None;
            }
            ValueType::List(Box::new(first))
        }
    };
    Some(ColumnType {
        value_type,
        is_typed: false,
        is_native: true,
        tagged: None,
    })
}

fn scalar_type(value: &Value) -> Option<ValueType> {
    match value.kind.as_ref()? {
        Kind::Boolean(_) => Some(ValueType::Boolean),
        Kind::Integer(_) => Some(ValueType::Integer),
        Kind::Float(_) => Some(ValueType::Float),
        Kind::String(_) => Some(ValueType::String),
        Kind::Bytes(_) => Some(ValueType::Bytes),
        Kind::Date(_) => as_int32(value).map(|_| ValueType::Date),
        Kind::LocalDateTime(_) => as_int64(value).map(|_| ValueType::LocalDateTime),
        Kind::DateTime(_) => as_int64(value).map(|_| ValueType::DateTime),
        _ => None,
    }
}

fn as_int32(value: &Value) -> Option<i32> {
    match value.kind.as_ref()? {
        Kind::Date(days) => i32::try_from(*days).ok(),
        _ => None,
    }
}

fn as_int64(value: &Value) -> Option<i64> {
    let microseconds = |seconds: i64, nanoseconds: u32| {
        let fraction = nanoseconds.is_multiple_of(1_000).then_some(nanoseconds / 1_000)?;
        seconds.checked_mul(1_000_000)?.checked_add(fraction.into())
    };
    match value.kind.as_ref()? {
        Kind::Integer(integer) => Some(*integer),
        Kind::LocalDateTime(time) => microseconds(time.seconds, time.nanoseconds),
        Kind::DateTime(time) if time.offset_seconds == 0 && time.zone.is_empty() => {
            microseconds(time.seconds, time.nanoseconds)
        }
        _ => None,
    }
}

fn as_byte_array(value: &Value) -> Option<ByteArray> {
    let bytes = value.as_bytes().or(value.as_str().map(str::as_bytes))?;
    Some(bytes.to_vec().into())
}

pub(super) struct ParquetFile {
    writer: SerializedFileWriter<BufWriter<File>>,
    entities: Entities,
    /// For each property, this says whether its bytes are an encoded value, and not a text.
    is_native: Vec<bool>,
    /// The rows of the next row group.
    rows: Vec<Spooled>,
    pub buffered_bytes: usize,
}

impl ParquetFile {
    pub(super) fn create(table: &Table, folder: &Folder) -> io::Result<Self> {
        let (mut fields, mut is_native) = (Vec::new(), Vec::new());
        for role in table.roles() {
            let value_type = match *role {
                ":LABEL" => ValueType::List(Box::new(ValueType::String)),
                ":TYPE" => ValueType::String,
                _ => ValueType::Integer,
            };
            fields.push(field(role, &value_type)?);
        }
        for (key, column) in table.columns_in_order() {
            let ColumnType { value_type, .. } = &column.column_type;
            fields.push(match column.column_type.is_native {
                true if read_back::key(key).as_ref() == Some(key) => field(key, value_type)?,
                true => field(&format!("{key}:string"), value_type)?,
                false => field(&column.header(key), &ValueType::String)?,
            });
            is_native.push(column.column_type.is_native);
        }
        let schema = Type::group_type_builder("schema").with_fields(fields).build()?;
        let properties = WriterProperties::builder().set_compression(Compression::SNAPPY).build();
        Ok(ParquetFile {
            writer: SerializedFileWriter::new(folder.create(&table.name)?, Arc::new(schema), Arc::new(properties))?,
            entities: table.entities,
            is_native,
            rows: Vec::new(),
            buffered_bytes: 0,
        })
    }

    pub(super) fn write(&mut self, mut row: Spooled) {
        self.buffered_bytes += row.memory();
        // The columns are taken from the end of a row, the first one first.
        row.values.sort_unstable_by_key(|(place, _)| std::cmp::Reverse(*place));
        self.rows.push(row);
    }

    pub(super) fn write_group(&mut self) -> io::Result<()> {
        let mut rows = std::mem::take(&mut self.rows);
        self.buffered_bytes = 0;
        let Some(id_count) = rows.first().map(|row| row.ids.len()) else {
            return Ok(());
        };
        let mut group = self.writer.next_row_group()?;
        let mut write = |value_of: &dyn Fn(&mut Spooled) -> io::Result<Option<Value>>| -> io::Result<()> {
            let values = rows.iter_mut().map(value_of).collect::<io::Result<Vec<_>>>()?;
            let mut column = group.next_column()?.expect("the schema has a column for each field");
            write_column(column.untyped(), &values)?;
            Ok(column.close()?)
        };
        for position in 0..id_count {
            write(&|row| Ok(Some(row.ids[position].cast_signed().into())))?;
        }
        write(&|row| match self.entities {
            Entities::Nodes => Ok(Some(std::mem::take(&mut row.names).into())),
            Entities::Relationships => Ok(row.names.pop().map(Value::from)),
        })?;
        for (place, is_native) in self.is_native.iter().enumerate() {
            write(&|row| match row.values.pop_if(|(own, _)| *own == place) {
                None => Ok(None),
                Some((_, bytes)) if *is_native => Ok(Some(Value::decode(bytes.as_slice())?)),
                Some((_, bytes)) => Ok(Some(Kind::Bytes(bytes.into()).into())),
            })?;
        }
        group.close()?;
        Ok(())
    }

    pub(super) fn close(mut self) -> io::Result<()> {
        self.write_group()?;
        folder::close(self.writer.into_inner()?)
    }
}

/// Every field may be null. The elements of a list may not.
fn field(name: &str, value_type: &ValueType) -> Result<TypePtr> {
    let ValueType::List(element) = value_type else {
        return primitive(name, value_type, Repetition::OPTIONAL);
    };
    let repeated = Type::group_type_builder("list")
        .with_repetition(Repetition::REPEATED)
        .with_fields(vec![primitive("element", element, Repetition::REQUIRED)?])
        .build()?;
    Type::group_type_builder(name)
        .with_repetition(Repetition::OPTIONAL)
        .with_logical_type(Some(LogicalType::List))
        .with_fields(vec![Arc::new(repeated)])
        .build()
        .map(Arc::new)
}

fn primitive(name: &str, value_type: &ValueType, repetition: Repetition) -> Result<TypePtr> {
    let (physical, logical) = match value_type {
        ValueType::Boolean => (Physical::BOOLEAN, None),
        ValueType::Integer => (Physical::INT64, None),
        ValueType::Float => (Physical::DOUBLE, None),
        ValueType::Bytes => (Physical::BYTE_ARRAY, None),
        ValueType::Date => (Physical::INT32, Some(LogicalType::Date)),
        ValueType::LocalDateTime => (Physical::INT64, Some(LogicalType::timestamp(false, TimeUnit::MICROS))),
        ValueType::DateTime => (Physical::INT64, Some(LogicalType::timestamp(true, TimeUnit::MICROS))),
        _ => (Physical::BYTE_ARRAY, Some(LogicalType::String)),
    };
    Type::primitive_type_builder(name, physical)
        .with_repetition(repetition)
        .with_logical_type(logical)
        .build()
        .map(Arc::new)
}

fn write_column(writer: &mut ColumnWriter, values: &[Option<Value>]) -> Result<()> {
    match writer {
        ColumnWriter::BoolColumnWriter(writer) => write_values(writer, values, Value::as_boolean),
        ColumnWriter::Int32ColumnWriter(writer) => write_values(writer, values, as_int32),
        ColumnWriter::Int64ColumnWriter(writer) => write_values(writer, values, as_int64),
        ColumnWriter::DoubleColumnWriter(writer) => write_values(writer, values, Value::as_float),
        ColumnWriter::ByteArrayColumnWriter(writer) => write_values(writer, values, as_byte_array),
        _ => unreachable!("no field has another physical type"),
    }
}

fn write_values<T: DataType>(
    writer: &mut ColumnWriterImpl<T>,
    values: &[Option<Value>],
    convert: fn(&Value) -> Option<T::T>,
) -> Result<()> {
    // The definition level is 0 for a null, 1 for a scalar or an empty list, and 2 for an element.
    let (mut scalars, mut definitions, mut repetitions) = (Vec::new(), Vec::new(), Vec::new());
    for value in values {
        match value.as_ref().and_then(Value::as_list) {
            Some(elements @ [_, ..]) => {
                scalars.extend(elements);
                definitions.extend(elements.iter().map(|_| 2));
                repetitions.extend((0..elements.len()).map(|position| i16::from(position > 0)));
            }
            list => {
                scalars.extend(value.as_ref().filter(|_| list.is_none()));
                definitions.push(i16::from(value.is_some()));
                repetitions.push(0);
            }
        }
    }
    let scalars: Option<Vec<_>> = scalars.into_iter().map(convert).collect();
    let scalars =
        scalars.ok_or_else(|| ParquetError::General("a value does not have the type of its column".into()))?;
    writer
        .write_batch(&scalars, Some(&definitions), Some(&repetitions))
        .map(drop)
}

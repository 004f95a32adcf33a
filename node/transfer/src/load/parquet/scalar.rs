//! Converts Parquet's scalars by their logical types.
//! <https://parquet.apache.org/docs/file-format/types/logicaltypes/>

use bytes::Bytes;
use kotoba_graph::limits::MAX_TEXT_BYTES;
use kotoba_proto::v1::value::Kind;
use kotoba_proto::v1::{Duration, LocalDateTime, Value, ZonedDateTime};
use parquet::basic::{ConvertedType, LogicalType, TimeUnit};
use parquet::data_type::Int96;
use parquet::schema::types::ColumnDescriptor;

use super::Cell;

const SECOND: i128 = 1_000_000_000;
const MILLISECOND: i128 = 1_000_000;
const MICROSECOND: i128 = 1_000;
const JULIAN_DAY_OF_1970: i128 = 2_440_588;

/// A unit is given in nanoseconds.
#[derive(Clone, Copy)]
pub(super) enum Meaning {
    Plain,
    Unsigned,
    Decimal { scale: i32 },
    Date,
    Time { unit: i128 },
    Timestamp { unit: i128, is_instant: bool },
    Interval,
    Text,
    Uuid,
    Float16,
}

impl Meaning {
    pub(super) fn of(column: &ColumnDescriptor) -> Self {
        let nanoseconds = |unit: &TimeUnit| match unit {
            TimeUnit::MILLIS => MILLISECOND,
            TimeUnit::MICROS => MICROSECOND,
            TimeUnit::NANOS => 1,
        };
        let instant = |unit| Meaning::Timestamp { unit, is_instant: true };
        match (column.logical_type_ref(), column.converted_type()) {
            // Arrow marks a time of day as adjusted to UTC although it has no zone, so that mark says nothing.
            (Some(LogicalType::Time(time)), _) => Meaning::Time {
                unit: nanoseconds(&time.unit),
            },
            (Some(LogicalType::Timestamp(timestamp)), _) => Meaning::Timestamp {
                unit: nanoseconds(&timestamp.unit),
                is_instant: timestamp.is_adjusted_to_u_t_c,
            },
            (Some(LogicalType::Uuid), _) => Meaning::Uuid,
            (Some(LogicalType::Float16), _) => Meaning::Float16,
            (_, ConvertedType::UINT_32 | ConvertedType::UINT_64) => Meaning::Unsigned,
            (_, ConvertedType::DECIMAL) => Meaning::Decimal {
                scale: column.type_scale(),
            },
            (_, ConvertedType::DATE) => Meaning::Date,
            (_, ConvertedType::TIME_MILLIS) => Meaning::Time { unit: MILLISECOND },
            (_, ConvertedType::TIME_MICROS) => Meaning::Time { unit: MICROSECOND },
            (_, ConvertedType::TIMESTAMP_MILLIS) => instant(MILLISECOND),
            (_, ConvertedType::TIMESTAMP_MICROS) => instant(MICROSECOND),
            (_, ConvertedType::INTERVAL) => Meaning::Interval,
            (_, ConvertedType::UTF8 | ConvertedType::ENUM | ConvertedType::JSON) => Meaning::Text,
            _ => Meaning::Plain,
        }
    }

    pub(super) fn of_int32(self, number: i32) -> Cell {
        match self {
            Meaning::Unsigned => Ok(number.cast_unsigned().into()),
            _ => self.of_int64(number.into()),
        }
    }

    pub(super) fn of_int64(self, number: i64) -> Cell {
        match self {
            Meaning::Unsigned if number < 0 => Err(too_large(number.cast_unsigned())),
            Meaning::Decimal { scale } => decimal(number.into(), scale),
            Meaning::Date => Ok(Kind::Date(number).into()),
            Meaning::Time { unit } => match u64::try_from(i128::from(number) * unit) {
                Ok(nanoseconds) => Ok(Kind::LocalTime(nanoseconds).into()),
                Err(_) => Err("the time is not within a day".to_owned()),
            },
            Meaning::Timestamp { unit, is_instant } => Ok(timestamp(i128::from(number) * unit, is_instant)),
            _ => Ok(number.into()),
        }
    }

    /// Spark writes its timestamps as the nanoseconds of a day and a Julian day.
    pub(super) fn of_int96(time: Int96) -> Value {
        let [low, high, day] = [0, 1, 2].map(|part| time.data()[part]);
        let days = i128::from(day.cast_signed()) - JULIAN_DAY_OF_1970;
        let nanoseconds = (u64::from(high) << 32 | u64::from(low)).cast_signed();
        timestamp(days * 86_400 * SECOND + i128::from(nanoseconds), true)
    }

    pub(super) fn of_bytes(self, bytes: &[u8]) -> Cell {
        let wrong_length = || format!("the value has {} bytes, which its type does not allow", bytes.len());
        match (self, bytes) {
            _ if bytes.len() > MAX_TEXT_BYTES => Err(format!(
                "the value has {} bytes, but a property can hold at most {MAX_TEXT_BYTES}",
                bytes.len()
            )),
            (Meaning::Text, _) => str::from_utf8(bytes)
                .map(Value::from)
                .map_err(|_| "the string is not UTF-8".to_owned()),
            (Meaning::Uuid, _) => uuid::Uuid::from_slice(bytes)
                .map(|uuid| uuid.to_string().into())
                .map_err(|_| wrong_length()),
            (Meaning::Float16, &[low, high]) => Ok(half::f16::from_le_bytes([low, high]).to_f64().into()),
            (Meaning::Interval, _) => interval(bytes).ok_or_else(wrong_length),
            (Meaning::Decimal { scale }, [first, rest @ ..]) => {
                let append = |number: i128, byte: &u8| Some(number.checked_mul(256)? + i128::from(*byte));
                let digits = rest.iter().try_fold(first.cast_signed().into(), append);
                decimal(digits.ok_or("the decimal has more than 38 digits")?, scale)
            }
            _ => Ok(Bytes::copy_from_slice(bytes).into()),
        }
    }
}

/// A decimal with a fraction becomes the nearest float.
fn decimal(digits: i128, scale: i32) -> Cell {
    if scale == 0 {
        return i64::try_from(digits).map(Value::from).map_err(|_| too_large(digits));
    }
    let float = format!("{digits}e{}", -i64::from(scale)).parse::<f64>();
    float.map(Value::from).map_err(|error| error.to_string())
}

fn too_large(number: impl std::fmt::Display) -> String {
    format!("{number} does not fit into a signed integer of 64 bits")
}

fn timestamp(since_1970: i128, is_instant: bool) -> Value {
    let (seconds, nanoseconds) = (
        since_1970.div_euclid(SECOND) as i64,
        since_1970.rem_euclid(SECOND) as u32,
    );
    if is_instant {
        let instant = ZonedDateTime {
            seconds,
            nanoseconds,
            ..ZonedDateTime::default()
        };
        Kind::DateTime(instant).into()
    } else {
        Kind::LocalDateTime(LocalDateTime { seconds, nanoseconds }).into()
    }
}

fn interval(bytes: &[u8]) -> Option<Value> {
    let parts: [[u8; 4]; 3] = bytes.as_chunks().0.try_into().ok()?;
    let [months, days, milliseconds] = parts.map(u32::from_le_bytes);
    let duration = Duration {
        months: months.into(),
        days: days.into(),
        seconds: (milliseconds / 1_000).into(),
        nanoseconds: (milliseconds % 1_000 * 1_000_000).cast_signed(),
    };
    Some(Kind::Duration(duration).into())
}

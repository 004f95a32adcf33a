//! Converts Parquet's scalars by their logical types.
//! <https://parquet.apache.org/docs/file-format/types/logicaltypes/>

use bytes::Bytes;
use kotoba_graph::limits::MAX_TEXT_BYTES;
use kotoba_graph::value::zone::offset_in_zone;
use kotoba_proto::v1::value::Kind;
use kotoba_proto::v1::{Duration, LocalDateTime, Value, ZonedDateTime, ZonedTime};
use parquet::basic::{ConvertedType, LogicalType, TimeUnit, Type as Physical};
use parquet::data_type::Int96;
use parquet::schema::types::ColumnDescriptor;

use super::Cell;
use crate::load::field::Zone;

pub(super) const SECOND: i128 = 1_000_000_000;
pub(super) const MILLISECOND: i128 = 1_000_000;
pub(super) const MICROSECOND: i128 = 1_000;
const DAY: i128 = 86_400 * SECOND;
const JULIAN_DAY_OF_1970: i128 = 2_440_588;

/// What the values of a leaf stand for. A unit is given in nanoseconds.
#[derive(Clone)]
pub(super) enum Meaning {
    Plain,
    Unsigned,
    Decimal {
        scale: i32,
    },
    /// An unsigned integer that is read as a string.
    UnsignedDigits,
    /// A decimal without a fraction that is read as a string if it is stored as bytes.
    DecimalDigits,
    Date,
    Time {
        unit: i128,
    },
    TimeInUtc {
        unit: i128,
    },
    /// A timestamp with a zone is an instant, and one without is a local time.
    Timestamp {
        unit: i128,
        zone: Option<Zone>,
    },
    /// The writer stores an infinite date or timestamp as this number or as its negative.
    Finite {
        infinity: i64,
        inner: Box<Meaning>,
    },
    Duration {
        unit: i128,
    },
    Months,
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
        let instant = |unit| Meaning::Timestamp {
            unit,
            zone: Some(Zone::Offset(0)),
        };
        match (column.logical_type_ref(), column.converted_type()) {
            _ if column.physical_type() == Physical::INT96 => instant(1),
            // Arrow marks a time of day as adjusted to UTC although it has no zone, so that mark says nothing.
            (Some(LogicalType::Time(time)), _) => Meaning::Time {
                unit: nanoseconds(&time.unit),
            },
            (Some(LogicalType::Timestamp(timestamp)), _) => Meaning::Timestamp {
                unit: nanoseconds(&timestamp.unit),
                zone: timestamp.is_adjusted_to_u_t_c.then_some(Zone::Offset(0)),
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

    pub(super) fn of_int32(&self, number: i32) -> Cell {
        match self {
            Meaning::Unsigned | Meaning::UnsignedDigits => Ok(number.cast_unsigned().into()),
            _ => self.of_int64(number.into()),
        }
    }

    pub(super) fn of_int64(&self, number: i64) -> Cell {
        let nanoseconds = |unit: &i128| i128::from(number) * unit;
        match self {
            Meaning::Unsigned if number < 0 => Err(too_large(number.cast_unsigned())),
            Meaning::UnsignedDigits => Ok(number.cast_unsigned().to_string().into()),
            Meaning::Decimal { scale } => decimal(number.into(), *scale),
            Meaning::Date => Ok(Kind::Date(number).into()),
            Meaning::Time { unit } => Ok(Kind::LocalTime(time_of_day(nanoseconds(unit))?).into()),
            Meaning::TimeInUtc { unit } => {
                let time = ZonedTime {
                    nanoseconds: time_of_day(nanoseconds(unit))?,
                    offset_seconds: 0,
                };
                Ok(Kind::Time(time).into())
            }
            Meaning::Timestamp { unit, zone } => timestamp(nanoseconds(unit), zone.as_ref()),
            Meaning::Finite { infinity, .. } if number == *infinity || number == -infinity => {
                Err("the value is infinity, which no date or time of the graph can be".to_owned())
            }
            Meaning::Finite { inner, .. } => inner.of_int64(number),
            Meaning::Duration { unit } => Ok(duration(0, 0, nanoseconds(unit))),
            Meaning::Months => Ok(duration(number, 0, 0)),
            _ => Ok(number.into()),
        }
    }

    /// Spark writes its timestamps as the nanoseconds of a day and a Julian day.
    pub(super) fn of_int96(&self, time: Int96) -> Cell {
        let [low, high, day] = [0, 1, 2].map(|part| time.data()[part]);
        let days = i128::from(day.cast_signed()) - JULIAN_DAY_OF_1970;
        let nanoseconds = (u64::from(high) << 32 | u64::from(low)).cast_signed();
        let zone = match self {
            Meaning::Timestamp { zone, .. } => zone.as_ref(),
            _ => Some(&Zone::Offset(0)),
        };
        timestamp(days * DAY + i128::from(nanoseconds), zone)
    }

    pub(super) fn of_bytes(&self, bytes: &[u8]) -> Cell {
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
            (Meaning::Decimal { scale }, [first, rest @ ..]) => decimal(unscaled(*first, rest)?, *scale),
            (Meaning::DecimalDigits, [first, rest @ ..]) => Ok(unscaled(*first, rest)?.to_string().into()),
            _ => Ok(Bytes::copy_from_slice(bytes).into()),
        }
    }
}

/// Returns the digits of a decimal, whose first byte has the sign.
fn unscaled(first: u8, rest: &[u8]) -> Result<i128, String> {
    let append = |number: i128, byte: &u8| Some(number.checked_mul(256)? + i128::from(*byte));
    let digits = rest.iter().try_fold(first.cast_signed().into(), append);
    digits.ok_or_else(|| "the decimal has more than 38 digits".to_owned())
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

fn time_of_day(nanoseconds: i128) -> Result<u64, String> {
    let within_day = u64::try_from(nanoseconds).ok().filter(|_| nanoseconds < DAY);
    within_day.ok_or_else(|| "the time is not within a day".to_owned())
}

/// Returns whole seconds, and the nanoseconds after them.
fn in_seconds(nanoseconds: i128) -> (i64, u32) {
    (
        nanoseconds.div_euclid(SECOND) as i64,
        nanoseconds.rem_euclid(SECOND) as u32,
    )
}

fn timestamp(since_1970: i128, zone: Option<&Zone>) -> Cell {
    let (seconds, nanoseconds) = in_seconds(since_1970);
    let (offset_seconds, zone) = match zone {
        None => return Ok(Kind::LocalDateTime(LocalDateTime { seconds, nanoseconds }).into()),
        Some(Zone::Offset(offset)) => (*offset, String::new()),
        Some(Zone::Named(name)) => {
            let offset = offset_in_zone(name, seconds).ok_or("the timestamp is out of range")?;
            (offset, name.clone())
        }
    };
    let instant = ZonedDateTime {
        seconds,
        nanoseconds,
        offset_seconds,
        zone,
    };
    Ok(Kind::DateTime(instant).into())
}

fn interval(bytes: &[u8]) -> Option<Value> {
    let parts: [[u8; 4]; 3] = bytes.as_chunks().0.try_into().ok()?;
    let [months, days, milliseconds] = parts.map(u32::from_le_bytes);
    let nanoseconds = i128::from(milliseconds) * MILLISECOND;
    Some(duration(months.into(), days.into(), nanoseconds))
}

fn duration(months: i64, days: i64, nanoseconds: i128) -> Value {
    let (seconds, nanoseconds) = in_seconds(nanoseconds);
    let duration = Duration {
        months,
        days,
        seconds,
        nanoseconds: nanoseconds.cast_signed(),
    };
    Kind::Duration(duration).into()
}

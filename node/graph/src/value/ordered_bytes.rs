//! Values as bytes that compare as [`Value::ordered`] does; values that it calls equal have equal bytes. No form is the beginning
//! of another. Index keys hold these bytes, so they never change.

use super::order::{length_of, rank, temporal_key};
use super::{Point, Value};

/// Below the first byte of every value.
const END_OF_LIST: u8 = 0;
const END_OF_TEXT: [u8; 2] = [0, 1];
/// This is above the second byte of every list and of every boolean.
const LATER_TYPE: u8 = 0xfe;

impl Value {
    /// The first byte says the type; all numbers are of one. A vector begins like a list, and a UUID like a boolean.
    pub fn put_ordered(&self, bytes: &mut Vec<u8>) {
        bytes.push(rank(self) + 1);
        match self {
            Value::Null => {}
            Value::Boolean(boolean) => bytes.push(u8::from(*boolean)),
            Value::Integer(integer) => put_integer(bytes, *integer),
            Value::Float(float) => {
                put_float(bytes, *float);
                bytes.extend([0, 0]);
            }
            Value::String(text) => put_text(bytes, text.as_bytes()),
            Value::Bytes(raw) => put_text(bytes, raw),
            Value::Link(cid) => put_text(bytes, &cid.to_bytes()),
            Value::Vector(vector) => bytes.extend([LATER_TYPE].into_iter().chain(vector.ordered_bytes())),
            Value::Uuid(uuid) => bytes.extend([LATER_TYPE].into_iter().chain(uuid.0)),
            Value::List(values) => {
                values.iter().for_each(|value| value.put_ordered(bytes));
                bytes.push(END_OF_LIST);
            }
            Value::Map(entries) => {
                bytes.extend((entries.len() as u64).to_be_bytes());
                entries.keys().for_each(|key| put_text(bytes, key.as_bytes()));
                entries.values().for_each(|value| value.put_ordered(bytes));
            }
            Value::Point(Point { srid, x, y, z }) => {
                bytes.extend(srid.to_be_bytes());
                [x, y].into_iter().for_each(|coordinate| put_float(bytes, *coordinate));
                bytes.push(u8::from(z.is_some()));
                z.iter().for_each(|z| put_float(bytes, *z));
            }
            Value::Duration(duration) => {
                let (seconds, nanoseconds, months, days) = length_of(duration);
                bytes.extend((seconds ^ i128::MIN).to_be_bytes());
                bytes.extend(nanoseconds.to_be_bytes());
                bytes.extend(
                    [months, days]
                        .map(|count| (count ^ i64::MIN).to_be_bytes())
                        .as_flattened(),
                );
            }
            Value::Date(_) | Value::LocalTime(_) | Value::Time(_) | Value::LocalDateTime(_) | Value::DateTime(_) => {
                let key = temporal_key(self).expect("dates and times have an order");
                bytes.extend((key.instant ^ i128::MIN).to_be_bytes());
                bytes.extend((key.offset_seconds ^ i32::MIN).to_be_bytes());
                bytes.push(u8::from(key.zone.is_some()));
                key.zone.iter().for_each(|zone| put_text(bytes, zone.as_bytes()));
            }
        }
    }

    /// What the bytes of all strings begin with that begin with this one.
    pub fn ordered_beginning(text: &str) -> Vec<u8> {
        let mut bytes = Vec::new();
        Value::from(text).put_ordered(&mut bytes);
        bytes.truncate(bytes.len() - END_OF_TEXT.len());
        bytes
    }
}

/// The largest float that is not above it, then the rest: integers beyond 2^53 stay apart.
fn put_integer(bytes: &mut Vec<u8>, integer: i64) {
    let (exact, nearest) = (i128::from(integer), integer as f64);
    let floor = if nearest as i128 > exact {
        nearest.next_down()
    } else {
        nearest
    };
    put_float(bytes, floor);
    bytes.extend(((exact - floor as i128) as u16).to_be_bytes());
}

/// Both zeros are one, and so are all NaNs, above infinity.
fn put_float(bytes: &mut Vec<u8>, float: f64) {
    let bits = match float {
        _ if float.is_nan() => u64::MAX,
        ..0.0 => !float.to_bits(),
        _ => float.abs().to_bits() | 1 << 63,
    };
    bytes.extend(bits.to_be_bytes());
}

fn put_text(bytes: &mut Vec<u8>, text: &[u8]) {
    for byte in text {
        bytes.push(*byte);
        bytes.extend((*byte == 0).then_some(0xff));
    }
    bytes.extend(END_OF_TEXT);
}

//! Vectors: from 1 to 4,096 finite numbers of one type. A vector equals neither a list nor a vector of another type.

use std::cmp::Ordering;
use std::fmt;

use serde::{Deserialize, Serialize};

use super::Value;

pub const MAX_VECTOR_DIMENSIONS: usize = 4_096;

/// The positions are stored, and they are the order in which vectors are sorted.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub enum CoordinateType {
    Integer8,
    Integer16,
    Integer32,
    Integer64,
    Float32,
    Float64,
}

/// A vector that owns its bytes, or borrows them from a record. `==` compares the bits, so 0.0 is not -0.0.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(bound(
    serialize = "Bytes: serde_bytes::Serialize",
    deserialize = "Bytes: serde_bytes::Deserialize<'de>"
))]
pub struct Vector<Bytes = Vec<u8>> {
    pub coordinate_type: CoordinateType,
    /// The coordinates are in big-endian order, as Bolt sends them. [`Vector::check`] tells whether they are valid.
    #[serde(with = "serde_bytes")]
    pub bytes: Bytes,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum InvalidVector {
    #[error("a vector must have 1 to {MAX_VECTOR_DIMENSIONS} whole coordinates")]
    Dimensions,
    #[error("each coordinate of a vector must be a number")]
    NotNumber,
    #[error("each coordinate of a vector must be finite in its type")]
    NotFinite,
    #[error("a coordinate is out of the range of {}", .0.name())]
    OutOfRange(CoordinateType),
}

impl CoordinateType {
    /// Takes any of Cypher's names for a type, in any case.
    pub fn named(name: &str) -> Option<Self> {
        Some(match name.to_ascii_uppercase().as_str() {
            "INTEGER8" | "INT8" => CoordinateType::Integer8,
            "INTEGER16" | "INT16" => CoordinateType::Integer16,
            "INTEGER32" | "INT32" => CoordinateType::Integer32,
            "INTEGER64" | "INT64" | "INTEGER" | "INT" => CoordinateType::Integer64,
            "FLOAT32" => CoordinateType::Float32,
            "FLOAT64" | "FLOAT" => CoordinateType::Float64,
            _ => return None,
        })
    }

    /// Content ids contain these names, so they never change.
    pub fn name(self) -> &'static str {
        match self {
            CoordinateType::Integer8 => "INTEGER8",
            CoordinateType::Integer16 => "INTEGER16",
            CoordinateType::Integer32 => "INTEGER32",
            CoordinateType::Integer64 => "INTEGER64",
            CoordinateType::Float32 => "FLOAT32",
            CoordinateType::Float64 => "FLOAT64",
        }
    }

    pub fn is_float(self) -> bool {
        self >= CoordinateType::Float32
    }

    fn width(self) -> usize {
        match self {
            CoordinateType::Integer8 => 1,
            CoordinateType::Integer16 => 2,
            CoordinateType::Integer32 | CoordinateType::Float32 => 4,
            CoordinateType::Integer64 | CoordinateType::Float64 => 8,
        }
    }

    /// Returns the bits of a coordinate. A float loses its fraction in a type of integers.
    fn bits_of(self, number: &Value) -> Result<u64, InvalidVector> {
        let (whole, float) = match *number {
            Value::Integer(integer) => (i128::from(integer), integer as f64),
            Value::Float(float) if float.is_finite() => (float as i128, float),
            Value::Float(_) => return Err(InvalidVector::NotFinite),
            _ => return Err(InvalidVector::NotNumber),
        };
        let limit = 1_i128 << (8 * self.width() - 1);
        match self {
            CoordinateType::Float32 => Ok((float as f32).to_bits().into()),
            CoordinateType::Float64 => Ok(float.to_bits()),
            _ if (-limit..limit).contains(&whole) => Ok(whole as u64),
            _ => Err(InvalidVector::OutOfRange(self)),
        }
    }
}

impl Vector {
    pub fn of_numbers(
        coordinate_type: CoordinateType,
        numbers: impl IntoIterator<Item = Value>,
    ) -> Result<Self, InvalidVector> {
        let mut bytes = Vec::new();
        for number in numbers.into_iter().take(MAX_VECTOR_DIMENSIONS + 1) {
            let bits = coordinate_type.bits_of(&number)?.to_be_bytes();
            bytes.extend_from_slice(&bits[bits.len() - coordinate_type.width()..]);
        }
        bytes.shrink_to_fit();
        let vector = Vector { coordinate_type, bytes };
        vector.check().map(|()| vector)
    }

    /// Reads each coordinate from a decimal number.
    pub fn of_texts<'t>(
        coordinate_type: CoordinateType,
        texts: impl IntoIterator<Item = &'t str>,
    ) -> Result<Self, InvalidVector> {
        let number = |text: &str| match (coordinate_type, text.parse()) {
            // Rounding to 64 bits first could give the neighbouring number.
            (CoordinateType::Float32, _) => text.parse().map(|float: f32| Value::Float(float.into())),
            (CoordinateType::Float64, _) | (_, Err(_)) => text.parse().map(Value::Float),
            (_, Ok(integer)) => Ok(Value::Integer(integer)),
        };
        Self::of_numbers(
            coordinate_type,
            texts.into_iter().map(|text| number(text.trim()).unwrap_or(Value::Null)),
        )
    }

    /// Returns the expression that gives the vector. `spell` can rewrite each of its [`Vector::texts`].
    pub fn expression(&self, spell: impl Fn(String) -> String) -> String {
        let coordinates = Vec::from_iter(self.texts().map(spell)).join(", ");
        format!(
            "vector([{coordinates}], {}, {})",
            self.dimensions(),
            self.coordinate_type.name()
        )
    }

    /// Vectors are sorted by their type, then by their dimensions, and then by their coordinates.
    pub(super) fn ordered(&self, other: &Vector) -> Ordering {
        self.ordered_bytes().cmp(other.ordered_bytes())
    }

    /// Index keys hold these bytes, so they never change.
    pub(super) fn ordered_bytes(&self) -> impl Iterator<Item = u8> {
        let coordinates = self.bytes.chunks_exact(self.coordinate_type.width()).flat_map(|bytes| {
            let is_negative_float = self.coordinate_type.is_float() && bytes[0] >= 0x80;
            let (first, others) = if is_negative_float { (0xff, 0xff) } else { (0x80, 0) };
            std::iter::once(bytes[0] ^ first).chain(bytes[1..].iter().map(move |byte| byte ^ others))
        });
        std::iter::once(self.coordinate_type as u8)
            .chain((self.dimensions() as u16).to_be_bytes())
            .chain(coordinates)
    }
}

impl<Bytes: AsRef<[u8]>> Vector<Bytes> {
    pub fn check(&self) -> Result<(), InvalidVector> {
        let is_whole = self.bytes.as_ref().len().is_multiple_of(self.coordinate_type.width());
        if !is_whole || !(1..=MAX_VECTOR_DIMENSIONS).contains(&self.dimensions()) {
            return Err(InvalidVector::Dimensions);
        }
        if self.floats().all(f64::is_finite) {
            Ok(())
        } else {
            Err(InvalidVector::NotFinite)
        }
    }

    pub fn dimensions(&self) -> usize {
        self.bytes.as_ref().len() / self.coordinate_type.width()
    }

    /// Returns the bits of each coordinate as a signed integer.
    fn bits(&self) -> impl Iterator<Item = i64> {
        self.bytes
            .as_ref()
            .chunks_exact(self.coordinate_type.width())
            .map(|bytes| {
                let first = i64::from(bytes[0].cast_signed());
                bytes[1..].iter().fold(first, |bits, byte| bits << 8 | i64::from(*byte))
            })
    }

    fn float_of(&self, bits: i64) -> f64 {
        match self.coordinate_type {
            CoordinateType::Float32 => f32::from_bits(bits as u32).into(),
            CoordinateType::Float64 => f64::from_bits(bits as u64),
            _ => bits as f64,
        }
    }

    pub fn floats(&self) -> impl Iterator<Item = f64> {
        self.bits().map(|bits| self.float_of(bits))
    }

    /// Returns the coordinates as integers or floats, without loss.
    pub fn numbers(&self) -> impl Iterator<Item = Value> {
        self.bits().map(|bits| {
            if self.coordinate_type.is_float() {
                Value::Float(self.float_of(bits))
            } else {
                Value::Integer(bits)
            }
        })
    }

    /// Returns the shortest texts from which [`Vector::of_texts`] reads the same coordinates.
    pub fn texts(&self) -> impl Iterator<Item = String> {
        self.bits().map(|bits| match self.coordinate_type {
            CoordinateType::Float32 => format!("{:?}", self.float_of(bits) as f32),
            CoordinateType::Float64 => format!("{:?}", self.float_of(bits)),
            _ => bits.to_string(),
        })
    }

    /// Returns the value for a client that does not know vectors.
    pub fn to_list(&self) -> Value {
        Value::List(self.numbers().collect())
    }
}

impl fmt::Display for Vector {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.expression(|text| text))
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    fn vectors() -> impl Strategy<Value = Vector> {
        let names = prop::sample::select(vec!["INT8", "INT16", "INT32", "INT64", "FLOAT32", "FLOAT64"]);
        let of_type = names.prop_flat_map(|name| {
            let coordinate_type = CoordinateType::named(name).unwrap();
            let coordinate = prop::collection::vec(any::<u8>(), coordinate_type.width());
            prop::collection::vec(coordinate, 1..3).prop_map(move |all| Vector {
                coordinate_type,
                bytes: all.concat(),
            })
        });
        of_type.prop_filter("coordinates are finite", |vector| vector.check().is_ok())
    }

    proptest! {
        #[test]
        fn a_vector_is_read_back_from_its_numbers_and_its_texts(vector in vectors()) {
            let texts = Vec::from_iter(vector.texts());
            let read = Vector::of_texts(vector.coordinate_type, texts.iter().map(String::as_str));
            prop_assert_eq!(read.as_ref(), Ok(&vector));
            prop_assert_eq!(Vector::of_numbers(vector.coordinate_type, vector.numbers()), read);
        }

        #[test]
        fn vectors_of_one_shape_are_sorted_like_lists(one in vectors(), other in vectors()) {
            let shape = |vector: &Vector| (vector.coordinate_type, vector.dimensions());
            let expected = shape(&one).cmp(&shape(&other)).then(one.to_list().ordered(&other.to_list()));
            prop_assert_eq!(one.ordered(&other), expected);
        }
    }

    #[test]
    fn the_bytes_of_records_index_keys_and_content_ids_are_frozen() {
        let vector = Value::Vector(Vector::of_texts(CoordinateType::Float32, ["-2"]).unwrap());
        let uuid = Value::Uuid(crate::value::Uuid([7; 16]));
        let forms = |value: &Value| {
            let mut key = Vec::new();
            value.put_ordered(&mut key);
            let stored = postcard::to_allocvec(&crate::value::ValueRef::from(value)).unwrap();
            [stored, key, crate::block::value_bytes(value)]
        };
        let of_vector: [&[u8]; 3] = [
            &[17, 4, 4, 0xc0, 0, 0, 0],
            &[2, 0xfe, 4, 0, 1, 0x3f, 0xff, 0xff, 0xff],
            b"\xa1\x61$\x83\x66vector\x67FLOAT32\x44\xc0\0\0\0",
        ];
        assert_eq!(forms(&vector), of_vector);
        let of_uuid: [&[u8]; 3] = [&[18], &[13, 0xfe], b"\xa1\x61$\x82\x64uuid\x50"];
        assert_eq!(forms(&uuid), of_uuid.map(|head| [head, &[7; 16]].concat()));
    }

    #[test]
    fn bytes_from_a_client_are_checked() {
        let check = |bytes: &[u8]| {
            Vector {
                coordinate_type: CoordinateType::Float32,
                bytes,
            }
            .check()
        };
        assert_eq!(check(&[0; 4 * MAX_VECTOR_DIMENSIONS]), Ok(()));
        for length in [0, 5, 4 * MAX_VECTOR_DIMENSIONS + 4] {
            assert_eq!(check(&vec![0; length]), Err(InvalidVector::Dimensions));
        }
        assert_eq!(check(&f32::NAN.to_be_bytes()), Err(InvalidVector::NotFinite));
    }
}

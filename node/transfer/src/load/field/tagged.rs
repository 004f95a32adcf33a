//! Columns of vectors and of UUIDs. The released `ValueType` has no such types, and their values are tagged maps.

use std::fmt;

use kotoba_graph::value::{self, CoordinateType, MAX_VECTOR_DIMENSIONS, Vector};
use kotoba_proto::v1::Value;
use kotoba_wire::{Encoding, untagged};

use super::options::{cut_brackets, split_options};

/// These are the names in the headers of neo4j-admin.
const COORDINATE_TYPES: [(&str, CoordinateType); 6] = [
    ("byte", CoordinateType::Integer8),
    ("short", CoordinateType::Integer16),
    ("int", CoordinateType::Integer32),
    ("long", CoordinateType::Integer64),
    ("float", CoordinateType::Float32),
    ("double", CoordinateType::Float64),
];

#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) enum TaggedType {
    /// This has the type and the number of the coordinates.
    Vector(CoordinateType, usize),
    Uuid,
}

impl TaggedType {
    /// Reads a type with its options. Returns none if it is another type.
    pub(crate) fn named(text: &str) -> Option<Result<Self, &'static str>> {
        let (name, options) = cut_brackets(text, '{', '}');
        let options = Vec::from_iter(split_options(options));
        let option = |wanted: &str| options.iter().find(|(key, _)| key == wanted).map(|(_, value)| *value);
        let vector = || {
            let name = option("coordinatetype")?;
            let (_, coordinate_type) = COORDINATE_TYPES
                .iter()
                .find(|(own, _)| own.eq_ignore_ascii_case(name))?;
            let dimensions = option("dimensions")?.parse().ok()?;
            let is_valid = options.len() == 2 && (1..=MAX_VECTOR_DIMENSIONS).contains(&dimensions);
            is_valid.then_some(TaggedType::Vector(*coordinate_type, dimensions))
        };
        match name.trim().to_ascii_lowercase().as_str() {
            "uuid" if options.is_empty() => Some(Ok(TaggedType::Uuid)),
            "uuid" => Some(Err("the type uuid has no options")),
            "vector" => Some(vector().ok_or(
                "write vector{coordinateType:float,dimensions:3}, with byte, short, int, long, float or double, \
                 and with 1 to 4096 dimensions",
            )),
            _ => None,
        }
    }

    /// Returns the type and the text of a vector or a UUID.
    pub(crate) fn write(value: &Value, separator: &str) -> Option<(Self, String)> {
        match untagged(value)? {
            value::Value::Uuid(uuid) => Some((TaggedType::Uuid, uuid.to_string())),
            value::Value::Vector(vector) => Some((
                TaggedType::Vector(vector.coordinate_type, vector.dimensions()),
                Vec::from_iter(vector.texts()).join(separator),
            )),
            _ => None,
        }
    }

    pub(crate) fn read(self, text: &str, separator: char) -> Result<Value, String> {
        let TaggedType::Vector(coordinate_type, dimensions) = self else {
            return Ok(Encoding::Tagged.uuid(text.trim().parse()?));
        };
        let texts = text.split(separator);
        let count = texts.clone().count();
        if count != dimensions {
            return Err(format!(
                "the vector has {count} coordinates divided by {separator:?}, but its column has {dimensions}"
            ));
        }
        if !coordinate_type.is_float()
            && texts
                .clone()
                .any(|text| text.trim().parse().is_ok_and(|number: f64| number.fract() != 0.0))
        {
            return Err("a coordinate is not a whole number: use coordinateType:float".to_owned());
        }
        let vector = Vector::of_texts(coordinate_type, texts).map_err(|invalid| invalid.to_string())?;
        Ok(Encoding::Tagged.vector(&vector))
    }
}

impl fmt::Display for TaggedType {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let TaggedType::Vector(coordinate_type, dimensions) = self else {
            return f.write_str("uuid");
        };
        let (name, _) = COORDINATE_TYPES
            .iter()
            .find(|(_, own)| own == coordinate_type)
            .expect("each type has a name");
        write!(f, "vector{{coordinateType:{name},dimensions:{dimensions}}}")
    }
}

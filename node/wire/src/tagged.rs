//! Vectors and UUIDs in protobuf. The released message `Value` can get no new kinds, so they travel as tagged maps.
//!
//! A tagged map has the name of the type under the empty key, which no stored map can have, and the content under `bytes`.

use kotoba_graph::value::{CoordinateType, Uuid, Value, Vector};
use kotoba_proto::v1;

const TYPE_KEY: &str = "";
const BYTES_KEY: &str = "bytes";
const UUID: &str = "UUID";

/// How a client receives vectors and UUIDs.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Encoding {
    /// A vector becomes a list, and a UUID becomes a string.
    Plain,
    Tagged,
}

impl Encoding {
    pub fn vector(self, vector: &Vector<impl AsRef<[u8]>>) -> v1::Value {
        let number = |number| match number {
            Value::Integer(integer) => v1::Value::from(integer),
            Value::Float(float) => v1::Value::from(float),
            _ => unreachable!("a coordinate is a number"),
        };
        match self {
            Encoding::Plain => v1::Value::list(vector.numbers().map(number)),
            Encoding::Tagged => tagged(vector.coordinate_type.name(), vector.bytes.as_ref()),
        }
    }

    pub fn uuid(self, uuid: Uuid) -> v1::Value {
        match self {
            Encoding::Plain => uuid.to_string().into(),
            Encoding::Tagged => tagged(UUID, &uuid.0),
        }
    }
}

fn tagged(name: &str, content: &[u8]) -> v1::Value {
    let content = bytes::Bytes::copy_from_slice(content);
    v1::Value::map([
        (TYPE_KEY.to_owned(), name.into()),
        (BYTES_KEY.to_owned(), content.into()),
    ])
}

/// Returns the vector or the UUID that a tagged map stands for. The coordinates are not checked.
pub fn untagged(sent: &v1::Value) -> Option<Value> {
    let entries = sent.as_map().filter(|entries| entries.len() == 2)?;
    let name = entries.get(TYPE_KEY)?.as_str()?;
    let bytes = entries.get(BYTES_KEY)?.as_bytes()?.to_vec();
    Some(match name {
        UUID => Value::Uuid(Uuid(bytes.try_into().ok()?)),
        _ => Value::Vector(Vector {
            coordinate_type: CoordinateType::named(name)?,
            bytes,
        }),
    })
}

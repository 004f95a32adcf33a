//! The memory that a request will take, counted on its raw bytes. Two bytes of protobuf decode to hundreds, so operations, values
//! and depth are held to their limits first. The fields are known from the descriptors of client.proto.

use std::collections::BTreeMap;
use std::sync::LazyLock;

use kotoba_gateway::admission::COPIES;
use kotoba_graph::limits::{self, Fault, MAX_DEPTH, MAX_ELEMENTS};
use kotoba_graph::operation::{Error as OperationError, MAX_OPERATIONS};
use kotoba_proto::FILE_DESCRIPTORS;
use prost::Message;
use prost::encoding::{WireType, decode_key, decode_varint};
use prost_types::field_descriptor_proto::{Label, Type};
use prost_types::{FieldDescriptorProto, FileDescriptorSet};

/// Of one request. An element of a list takes four bytes or more, so only a flood of tiny maps comes to this within a message's size.
const MAX_VALUES: usize = 4_400_000;
/// A property, a label or an id: each is allocated by itself.
const VALUES_OF_AN_ENTRY: usize = 2;
/// A map allocates space for about ten entries with its first.
const VALUES_OF_A_MAP: usize = 20;
/// Its keys, conditions and result.
const VALUES_OF_AN_OPERATION: usize = 20;
/// An element of a list, in the operation and in an attempt at it.
const BYTES_OF_A_VALUE: usize = 96;

static SCHEMA: LazyLock<Schema> = LazyLock::new(Schema::read);

/// Why a request is not decoded.
#[derive(Debug, thiserror::Error)]
pub enum Refusal {
    #[error("the request cannot be read: it is not a valid protobuf message for this call")]
    Malformed,
    #[error("{}", OperationError::OperationCount(*.0))]
    Operations(usize),
    #[error(transparent)]
    Value(limits::Error),
    #[error(
        "a request has more than {MAX_VALUES} values, where a property counts for two and a map for twenty: split it"
    )]
    Values,
}

/// The bytes that the request to a method will take, about.
pub fn of(path: &str, message: &[u8]) -> Result<usize, Refusal> {
    let method = path.rsplit('/').next().and_then(|method| SCHEMA.requests.get(method));
    let mut counter = Counter::default();
    if let Some(request) = method {
        counter.message(*request, message, 0)?;
    }
    Ok(message.len() * COPIES + counter.values * BYTES_OF_A_VALUE)
}

/// Messages are known by their positions.
struct Schema {
    messages: Vec<(Shape, BTreeMap<u32, Field>)>,
    /// By method.
    requests: BTreeMap<String, usize>,
}

#[derive(Clone, Copy, PartialEq)]
enum Shape {
    Batch,
    List,
    Map,
    Other,
}

struct Field {
    message: Option<usize>,
    is_repeated: bool,
    is_number: bool,
    is_key: bool,
}

impl Schema {
    fn read() -> Self {
        let files = FileDescriptorSet::decode(FILE_DESCRIPTORS)
            .expect("the build has encoded them")
            .file;
        let mut named = Vec::new();
        for message in files.iter().flat_map(|file| &file.message_type) {
            let name = format!(".kotoba.v1.{}", message.name());
            named.extend(
                message
                    .nested_type
                    .iter()
                    .map(|entry| (format!("{name}.{}", entry.name()), entry)),
            );
            named.push((name, message));
        }
        let position = |wanted: &str| named.iter().position(|(name, _)| name == wanted);
        let field = |field: &FieldDescriptorProto| {
            let described = Field {
                message: position(field.type_name()),
                is_repeated: field.label() == Label::Repeated,
                is_number: !matches!(field.r#type(), Type::Message | Type::String | Type::Bytes),
                is_key: field.name() == "key",
            };
            (field.number().cast_unsigned(), described)
        };
        let messages = named.iter().map(|(_, message)| {
            let shape = match message.name() {
                "ExecuteOperationRequest" => Shape::Batch,
                "ListValue" => Shape::List,
                "MapValue" => Shape::Map,
                _ => Shape::Other,
            };
            (shape, message.field.iter().map(field).collect())
        });
        let services = files.iter().flat_map(|file| &file.service);
        let methods = services
            .filter(|service| ["ClusterService", "AccessService"].contains(&service.name()))
            .flat_map(|service| &service.method);
        let requests = methods.filter_map(|method| Some((method.name().to_owned(), position(method.input_type())?)));
        Schema {
            messages: messages.collect(),
            requests: requests.collect(),
        }
    }
}

#[derive(Default)]
struct Counter<'a> {
    values: usize,
    /// The key of the property that is being counted.
    property: &'a [u8],
}

impl<'a> Counter<'a> {
    /// Only lists and maps hold their own kind, so `depth` bounds the recursion.
    fn message(&mut self, position: usize, mut bytes: &'a [u8], depth: usize) -> Result<(), Refusal> {
        let (shape, fields) = &SCHEMA.messages[position];
        let depth = depth + usize::from(matches!(shape, Shape::List | Shape::Map));
        if depth > MAX_DEPTH {
            return Err(self.refusal(Fault::Depth));
        }
        let most = match shape {
            Shape::Batch => MAX_OPERATIONS,
            Shape::List | Shape::Map => MAX_ELEMENTS,
            Shape::Other => MAX_VALUES,
        };
        let mut elements = 0;
        while !bytes.is_empty() {
            let (number, content) = next_field(&mut bytes).ok_or(Refusal::Malformed)?;
            let Some(field) = fields.get(&number) else { continue };
            elements += match (field.is_repeated, field.is_number) {
                (true, true) => content.iter().filter(|byte| **byte < 0x80).count().max(1),
                (is_repeated, _) => usize::from(is_repeated),
            };
            if field.is_key && depth == 0 {
                self.property = content;
            }
            if let Some(inner) = field.message.filter(|_| elements <= most) {
                self.message(inner, content, depth)?;
            }
        }
        self.values += match shape {
            Shape::Batch if elements > most => return Err(Refusal::Operations(elements)),
            Shape::List | Shape::Map if elements > most => return Err(self.refusal(Fault::Elements(elements))),
            Shape::Batch => elements * VALUES_OF_AN_OPERATION,
            Shape::Map => (elements * VALUES_OF_AN_ENTRY).max(VALUES_OF_A_MAP),
            Shape::List => elements,
            Shape::Other => elements * VALUES_OF_AN_ENTRY,
        };
        if self.values > MAX_VALUES {
            Err(Refusal::Values)
        } else {
            Ok(())
        }
    }

    fn refusal(&self, fault: Fault) -> Refusal {
        let property = limits::shortened(&String::from_utf8_lossy(self.property));
        Refusal::Value(limits::Error::Property { property, fault })
    }
}

/// The number of the next field, and its content unless it is a varint.
fn next_field<'a>(bytes: &mut &'a [u8]) -> Option<(u32, &'a [u8])> {
    let (number, wire_type) = decode_key(bytes).ok()?;
    let length = match wire_type {
        WireType::Varint => decode_varint(bytes).map(|_| 0).ok()?,
        WireType::ThirtyTwoBit => 4,
        WireType::SixtyFourBit => 8,
        WireType::LengthDelimited => decode_varint(bytes).ok()?.try_into().ok()?,
        WireType::StartGroup | WireType::EndGroup => return None,
    };
    Some((number, bytes.split_off(..length)?))
}

#[cfg(test)]
mod tests {
    use kotoba_proto::MAX_MESSAGE_BYTES;
    use kotoba_proto::v1::{CreateNode, ExecuteOperationRequest, ExecuteQueryRequest, GetNodes, Value};

    use super::*;

    /// Copies of it behind each other are one request.
    fn create(value: Value) -> Vec<u8> {
        let node = CreateNode {
            labels: Vec::new(),
            properties: [("p".to_owned(), value)].into(),
        };
        ExecuteOperationRequest {
            operations: vec![node.into()],
            ..Default::default()
        }
        .encode_to_vec()
    }

    fn refusal(message: &[u8]) -> String {
        of("/ExecuteOperation", message)
            .err()
            .map(|refusal| refusal.to_string())
            .unwrap_or_default()
    }

    #[test]
    fn each_limit_takes_its_last_and_refuses_the_next() {
        let list = |length| create(Value::list(vec![Value::from(1); length]));
        let maps = |length| {
            create(Value::list(vec![
                Value::map([("k".to_owned(), Value::from(1))]);
                length
            ]))
        };
        let nested = |depth| create((0..depth).fold(Value::from(1), |inner, _| Value::list([inner])));
        for (last, next, words) in [
            (list(1).repeat(1_000), list(1).repeat(1_001), "has 1001 operations"),
            (list(65_536), list(65_537), "property p has a list or map of 65537"),
            (nested(32), nested(33), "property p nests"),
            (
                maps(208).repeat(1_000),
                maps(209).repeat(1_000),
                "more than 4400000 values",
            ),
        ] {
            assert_eq!(refusal(&last), "");
            assert!(refusal(&next).contains(words), "{words}");
        }
    }

    #[test]
    fn the_largest_message_of_the_shortest_values_is_taken() {
        let message = create(Value::list(vec![Value::from(1); 4_188])).repeat(1_000);
        assert!((MAX_MESSAGE_BYTES - 8_000..=MAX_MESSAGE_BYTES).contains(&message.len()));
        assert_eq!(refusal(&message), "");
    }

    #[test]
    fn packed_numbers_count_one_by_one() {
        let query = Some(GetNodes { ids: vec![300; 1_000] }.into());
        let message = ExecuteQueryRequest {
            query,
            ..Default::default()
        }
        .encode_to_vec();
        assert_eq!(
            of("/ExecuteQuery", &message).unwrap(),
            message.len() * COPIES + 1_000 * VALUES_OF_AN_ENTRY * BYTES_OF_A_VALUE
        );
    }

    #[test]
    fn a_message_that_is_cut_anywhere_is_refused_and_an_unknown_field_is_not() {
        let message = create(Value::list([Value::from(1.5), Value::from("text")]));
        assert!((1..message.len()).all(|end| refusal(&message[..end]).contains("cannot be read")));
        assert_eq!(refusal(&[&message[..], b"\x7a\x01x"].concat()), "");
    }
}

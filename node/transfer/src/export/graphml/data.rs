//! A value as the text of a `data` element, with the type of its key.
//!
//! GraphML has only booleans, numbers and strings. Lists and bytes are written as APOC writes them: as JSON, under a key
//! with the attribute `attr.list`. Any other value becomes a string.

use kotoba_proto::v1::Value;
use kotoba_proto::v1::value::Kind;
use kotoba_proto::value::to_json;

/// The content of a `data` element.
pub(super) struct Data {
    pub key_type: KeyType,
    pub text: String,
    /// False if the value loads back as a string, although it is not one.
    pub is_exact: bool,
}

/// The type that a key declares. It holds GraphML's name for the type of the value, or for that of its elements.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum KeyType {
    Scalar(&'static str),
    List(&'static str),
}

impl Data {
    pub(super) fn string(text: &str) -> Self {
        Data::exact(KeyType::Scalar("string"), text.to_owned())
    }

    pub(super) fn of(value: &Value) -> Self {
        match &value.kind {
            Some(Kind::String(text)) => Data::string(text),
            Some(Kind::Boolean(truth)) => Data::exact(KeyType::Scalar("boolean"), truth.to_string()),
            Some(Kind::Integer(number)) => Data::exact(KeyType::Scalar("long"), number.to_string()),
            Some(Kind::Float(number)) => {
                // Both Java and Python read this spelling.
                let text = format!("{number:?}").replace("inf", "Infinity");
                Data::exact(KeyType::Scalar("double"), text)
            }
            Some(Kind::Bytes(bytes)) => {
                let text = format!("\"{}\"", data_encoding::BASE64.encode(bytes));
                Data::exact(KeyType::List("byte"), text)
            }
            Some(Kind::List(list)) if let Some(element_type) = element_type(&list.values) => {
                Data::exact(KeyType::List(element_type), to_json(value).to_string())
            }
            _ => {
                let json = to_json(value);
                Data {
                    key_type: KeyType::Scalar("string"),
                    text: json.as_str().map_or_else(|| json.to_string(), str::to_owned),
                    is_exact: false,
                }
            }
        }
    }

    fn exact(key_type: KeyType, text: String) -> Self {
        Data {
            key_type,
            text,
            is_exact: true,
        }
    }
}

impl KeyType {
    /// Returns the attributes of a `key` element. A program that does not know `attr.list` reads a list as a string.
    pub(super) fn attributes(self) -> String {
        match self {
            KeyType::Scalar(name) => format!(r#"attr.type="{name}""#),
            KeyType::List(name) => format!(r#"attr.type="string" attr.list="{name}""#),
        }
    }
}

/// Returns the type of the elements of a list, or none if JSON cannot hold them. Mixed elements count as strings.
fn element_type(elements: &[Value]) -> Option<&'static str> {
    let all = |is_of_type: fn(&Kind) -> bool| {
        let mut kinds = elements.iter().map(|element| element.kind.as_ref());
        !elements.is_empty() && kinds.all(|kind| kind.is_some_and(is_of_type))
    };
    if all(|kind| matches!(kind, Kind::Boolean(_))) {
        Some("boolean")
    } else if all(|kind| matches!(kind, Kind::Integer(_))) {
        Some("long")
    } else if all(|kind| matches!(kind, Kind::Float(_))) {
        Some("double")
    } else {
        elements.iter().all(is_held_by_json).then_some("string")
    }
}

fn is_held_by_json(value: &Value) -> bool {
    match &value.kind {
        Some(Kind::Null(_) | Kind::Boolean(_) | Kind::Integer(_) | Kind::String(_)) => true,
        Some(Kind::Float(number)) => number.is_finite(),
        Some(Kind::List(list)) => list.values.iter().all(is_held_by_json),
        _ => false,
    }
}

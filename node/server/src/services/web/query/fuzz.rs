//! The entry point for fuzzing the bodies of the HTTP APIs.

use kotoba_graph::value::Value;

use super::encode::Encoded;
use super::json::Format;
use super::media::Media;
use super::request::decode;

/// Reads a body in both formats. Each parameter must come back unchanged from its typed JSON.
pub fn read_body(body: &[u8]) {
    Media::accepted_by(&String::from_utf8_lossy(body));
    drop(super::transactional::request::decode(body, Format::Plain, None));
    let typed = |value: &Value| serde_json::json!(Encoded(Format::TypedWithUuids, value));
    for format in [Format::Plain, Format::Typed] {
        let Ok(asked) = decode(body, format, None) else {
            continue;
        };
        for value in asked.statement.parameters.values() {
            let again = Format::Typed.value(typed(value));
            assert_eq!(again.map(|again| typed(&again)), Ok(typed(value)));
        }
    }
}

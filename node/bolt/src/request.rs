//! The messages of a client.

use std::collections::BTreeMap;
use std::mem::{replace, take};

use kotoba_graph::value::Value;

use crate::unpack::{Malformed, unpack_message};

const RESET: u8 = 0x0f;
const COMMIT: u8 = 0x12;

/// The map that most messages carry.
pub type Metadata = BTreeMap<String, Value>;

#[derive(Debug, PartialEq)]
pub enum Request {
    Hello(Metadata),
    Logon(Metadata),
    Logoff,
    Goodbye,
    Reset,
    Run {
        text: String,
        parameters: Metadata,
        extra: Metadata,
    },
    Begin(Metadata),
    Commit,
    Rollback,
    /// PULL, or DISCARD.
    Fetch {
        /// None for all.
        rows: Option<u64>,
        /// None for the last statement's.
        result: Option<u64>,
        discards: bool,
    },
    Route {
        context: Metadata,
        /// This also has the bookmarks, as the extra fields of BEGIN do.
        extra: Metadata,
    },
    Telemetry,
}

impl Request {
    pub fn decode(message: &[u8]) -> Result<Self, Malformed> {
        use Value::Map;
        let (tag, mut fields) = unpack_message(message)?;
        Ok(match (tag, fields.as_mut_slice()) {
            (0x01, [Map(extra)]) => Request::Hello(take(extra)),
            (0x6a, [Map(token)]) => Request::Logon(take(token)),
            (0x6b, []) => Request::Logoff,
            (0x02, []) => Request::Goodbye,
            (RESET, []) => Request::Reset,
            (0x10, [Value::String(text), Map(parameters), Map(extra)]) => Request::Run {
                text: take(text),
                parameters: take(parameters),
                extra: take(extra),
            },
            (0x11, [Map(extra)]) => Request::Begin(take(extra)),
            (COMMIT, []) => Request::Commit,
            (0x13, []) => Request::Rollback,
            (0x2f | 0x3f, [Map(extra)]) => Self::fetch(take(extra), tag == 0x2f)?,
            (0x66, [Map(context), bookmarks, extra]) => {
                let mut extra = match extra {
                    Map(extra) => take(extra),
                    // In Bolt 4.3, this field is the name of the database.
                    name @ (Value::String(_) | Value::Null) => Metadata::from([("db".to_owned(), name.clone())]),
                    _ => return Err(Malformed::Message(tag)),
                };
                extra.insert("bookmarks".to_owned(), replace(bookmarks, Value::Null));
                Request::Route {
                    context: take(context),
                    extra,
                }
            }
            (0x54, [Value::Integer(_)]) => Request::Telemetry,
            _ => return Err(Malformed::Message(tag)),
        })
    }

    fn fetch(mut extra: Metadata, discards: bool) -> Result<Self, Malformed> {
        extra.retain(|_, value| *value != Value::Null);
        let rows = match extra.remove("n") {
            None | Some(Value::Integer(-1)) => None,
            Some(Value::Integer(rows @ 1..)) => Some(rows.cast_unsigned()),
            Some(_) => return Err(Malformed::RowCount),
        };
        let result = match extra.remove("qid") {
            None | Some(Value::Integer(-1)) => None,
            Some(Value::Integer(number @ 0..)) => Some(number.cast_unsigned()),
            Some(_) => return Err(Malformed::ResultNumber),
        };
        if !extra.is_empty() {
            return Err(Malformed::FetchField);
        }
        Ok(Request::Fetch { rows, result, discards })
    }
}

/// A RESET interrupts what came before it, so it is known without being decoded.
pub fn is_reset(message: &[u8]) -> bool {
    message == [0xb0, RESET]
}

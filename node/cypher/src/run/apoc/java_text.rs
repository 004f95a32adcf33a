//! Values as Java's `toString` writes them. APOC uses this text in strings and as the keys of maps.

use data_encoding::HEXLOWER;
use kotoba_graph::value::Value;
use kotoba_temporal::{Reading, SECOND, offset_text};

use crate::datum::{Datum, Map, Path};
use crate::temporal::Moment;

pub fn text_of(value: &Datum) -> String {
    match value {
        Datum::List(list) => format!("[{}]", Vec::from_iter(list.iter().map(text_of)).join(", ")),
        Datum::Map(map) => map_text(map),
        Datum::Node(id) => format!("Node[{}]", id.to_signed_short()),
        Datum::Edge(edge) => format!("Relationship[{}]", edge.id.to_signed_short()),
        Datum::Path(path) => path_text(path),
        _ => match value.as_other() {
            // Java writes the address of an array, which is of no use to anyone.
            Some(Value::Bytes(bytes)) => HEXLOWER.encode(bytes),
            other => match other.and_then(Moment::of) {
                Some((_, moment)) => moment_text(&moment),
                None => value.to_text().unwrap_or_else(|| "null".to_owned()),
            },
        },
    }
}

/// Returns the text that APOC hashes. It has the keys of a map in sorted order, and nothing for a null.
pub fn hashed_text(value: &Datum) -> String {
    match value {
        Datum::Null => String::new(),
        Datum::List(list) => format!("[{}]", Vec::from_iter(list.iter().map(hashed_text)).join(", ")),
        Datum::Map(map) => {
            let entries = map.iter().map(|(key, value)| format!("{key}={}", hashed_text(value)));
            format!("{{{}}}", Vec::from_iter(entries).join(", "))
        }
        other => text_of(other),
    }
}

fn map_text(map: &Map) -> String {
    let entries = KeyOrder::Fitted.entries(map);
    let texts = entries.iter().map(|(key, value)| format!("{key}={}", text_of(value)));
    format!("{{{}}}", Vec::from_iter(texts).join(", "))
}

/// Returns about the length of a string as JSON, in which a control character takes six bytes.
pub fn json_bytes(text: &str) -> usize {
    text.len() + 5 * text.bytes().filter(|byte| *byte < b' ').count()
}

/// Returns a string as JSON. Java writes the digits of an escaped control character in upper case.
pub fn json_string(text: &str) -> String {
    let mut json = String::with_capacity(text.len() + 2);
    json.push('"');
    for character in text.chars() {
        match character {
            '"' | '\\' => json.extend(['\\', character]),
            '\u{8}' => json += r"\b",
            '\u{c}' => json += r"\f",
            '\n' => json += r"\n",
            '\r' => json += r"\r",
            '\t' => json += r"\t",
            ..' ' => json += &format!(r"\u{:04X}", u32::from(character)),
            _ => json.push(character),
        }
    }
    json.push('"');
    json
}

/// The order in which APOC writes the keys of a map. It is that of the buckets of a `HashMap`.
///
/// Within a bucket, Java keeps the order in which the keys were added. That order is not known here, so they are sorted.
#[derive(Clone, Copy)]
pub enum KeyOrder {
    /// The table was made for the number of keys, as for a map that Neo4j passes to APOC.
    Fitted,
    /// The table has grown from the default size, as for properties and for a map that APOC has copied.
    Grown,
}

impl KeyOrder {
    pub fn entries(self, map: &Map) -> Vec<(&str, &Datum)> {
        let mut buckets = match self {
            KeyOrder::Fitted => map.len().next_power_of_two(),
            KeyOrder::Grown => 16,
        };
        while 4 * map.len() > 3 * buckets {
            buckets *= 2;
        }
        let bucket_of = |key: &str| {
            let units = key.encode_utf16().map(u32::from);
            let hash = units.fold(0_u32, |hash, unit| hash.wrapping_mul(31).wrapping_add(unit));
            (hash ^ (hash >> 16)) as usize % buckets
        };
        let mut entries = Vec::from_iter(map.iter().map(|(key, value)| (key.as_str(), value)));
        entries.sort_by_cached_key(|(key, _)| bucket_of(key));
        entries
    }
}

fn path_text(path: &Path) -> String {
    let mut text = format!("({})", path.start.to_signed_short());
    for (edge, node) in path.edges.iter().zip(path.nodes().skip(1)) {
        let (tail, head) = if edge.locator.target == node {
            ("", ">")
        } else {
            ("<", "")
        };
        let id = edge.id.to_signed_short();
        text += &format!(
            "{tail}-[{},{id}]-{head}({})",
            edge.locator.edge_type,
            node.to_signed_short()
        );
    }
    text
}

fn moment_text(moment: &Moment) -> String {
    let date = moment.date.map(|date| Reading {
        date: Some(date),
        time: None,
        offset: None,
        zone: None,
    });
    let parts = [date.map(|date| date.to_string()), moment.time.map(time_text)];
    let mut text = Vec::from_iter(parts.into_iter().flatten()).join("T");
    if let Some(zone) = &moment.zone {
        text += &offset_text(zone.offset);
        text.extend(zone.name.iter().map(|name| format!("[{name}]")));
    }
    text
}

/// Java leaves out seconds that are zero, and writes a fraction with 3, 6 or 9 digits.
fn time_text(nanoseconds: i64) -> String {
    let seconds = nanoseconds / SECOND;
    let mut text = format!("{:02}:{:02}", seconds / 3_600, seconds / 60 % 60);
    if nanoseconds % (60 * SECOND) != 0 {
        text += &format!(":{:02}", seconds % 60);
    }
    if nanoseconds % SECOND != 0 {
        let mut fraction = format!(".{:09}", nanoseconds % SECOND);
        while fraction.ends_with("000") {
            fraction.truncate(fraction.len() - 3);
        }
        text += &fraction;
    }
    text
}

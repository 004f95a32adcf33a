//! Reads the Arrow schema that pyarrow, pandas and polars store in the metadata of a Parquet file.
//!
//! The schema is a FlatBuffers message; see `Schema.fbs` in <https://github.com/apache/arrow/tree/main/format>. Only a few of
//! its fields are needed. They are read here, because the crate `arrow-ipc` would add most of Arrow to every build.

use std::cell::Cell;

use kotoba_graph::limits::MAX_DEPTH;

use super::recorded::{Recorded, RecordedColumns};
use super::scalar::{MICROSECOND, MILLISECOND, SECOND};
use crate::load::error::excerpt;

/// Offsets may lead to one table many times, so the reader gives up after this many bytes.
const MAX_READ_BYTES: usize = 64 << 20;

// These are the positions of fields in their tables.
const MESSAGE_HEADER: usize = 2;
const SCHEMA_FIELDS: usize = 1;
const FIELD_NAME: usize = 0;
const FIELD_TYPE_TAG: usize = 2;
const FIELD_TYPE: usize = 3;
const FIELD_CHILDREN: usize = 5;
const FIELD_METADATA: usize = 6;
const ENTRY_KEY: usize = 0;
const ENTRY_VALUE: usize = 1;
const TYPE_UNIT: usize = 0;
const INT_BITS: usize = 0;
const TIMESTAMP_ZONE: usize = 1;

// These are the tags of the union `Type`.
const INT: u8 = 2;
const DATE: u8 = 8;
const TIME: u8 = 9;
const TIMESTAMP: u8 = 10;
const DURATION: u8 = 18;

/// Parquet has logical types for these extensions.
const KEPT_EXTENSIONS: [&str; 2] = ["arrow.uuid", "arrow.json"];

/// Returns none if the schema is damaged.
pub(super) fn columns(base64: &str) -> Option<RecordedColumns> {
    let bytes = data_encoding::BASE64.decode(base64.as_bytes()).ok()?;
    // The message follows its length, and since Arrow 0.15 a marker before that.
    let message = Message {
        bytes: bytes.strip_prefix(&[0xff; 4]).unwrap_or(&bytes).get(4..)?,
        allowance: Cell::new(MAX_READ_BYTES),
    };
    let schema = message.table(0)?.table(MESSAGE_HEADER)?;
    let mut columns = RecordedColumns::new();
    for field in schema.tables(SCHEMA_FIELDS)? {
        let mut leaves = Vec::new();
        add_leaves(field, 0, &mut leaves)?;
        columns.insert(field.string(FIELD_NAME).unwrap_or_default().to_owned(), leaves);
    }
    (message.allowance.get() > 0).then_some(columns)
}

fn add_leaves(field: Table, depth: usize, leaves: &mut Vec<Recorded>) -> Option<()> {
    if depth > 2 * MAX_DEPTH {
        return None;
    }
    let first = leaves.len();
    let children = field.tables(FIELD_CHILDREN)?;
    if children.is_empty() {
        leaves.push(scalar(field)?);
    }
    for child in children {
        add_leaves(child, depth + 1, leaves)?;
    }
    let metadata = field.tables(FIELD_METADATA)?;
    let names_extension = |entry: &Table| entry.string(ENTRY_KEY) == Some("ARROW:extension:name");
    if let Some(extension) = metadata.into_iter().find(names_extension) {
        let name = extension.string(ENTRY_VALUE)?;
        if !KEPT_EXTENSIONS.contains(&name) {
            leaves[first] = Recorded::Other(excerpt(name));
        }
    }
    Some(())
}

fn scalar(field: Table) -> Option<Recorded> {
    let [tag] = field.scalar(FIELD_TYPE_TAG)?;
    let details = field.table(FIELD_TYPE);
    let unit = |default| {
        let number = details?.scalar(TYPE_UNIT).map_or(default, u16::from_le_bytes);
        [SECOND, MILLISECOND, MICROSECOND, 1].get(usize::from(number)).copied()
    };
    Some(match tag {
        INT if details?.scalar(INT_BITS).map_or(0, u32::from_le_bytes) > 64 => Recorded::Other("int128".to_owned()),
        DATE | TIME => Recorded::DateOrTime,
        TIMESTAMP => Recorded::Timestamp {
            unit: unit(0)?,
            zone: details?
                .string(TIMESTAMP_ZONE)
                .filter(|zone| !zone.is_empty())
                .map(excerpt),
        },
        DURATION => Recorded::Duration { unit: unit(1)? },
        _ => Recorded::Plain,
    })
}

struct Message<'a> {
    bytes: &'a [u8],
    /// This many bytes may still be read.
    allowance: Cell<usize>,
}

#[derive(Clone, Copy)]
struct Table<'a> {
    message: &'a Message<'a>,
    position: usize,
}

impl Message<'_> {
    fn slice(&self, position: usize, length: usize) -> Option<&[u8]> {
        let bytes = self.bytes.get(position..)?.get(..length)?;
        self.allowance.set(self.allowance.get().saturating_sub(length));
        (self.allowance.get() > 0).then_some(bytes)
    }

    fn array<const N: usize>(&self, position: usize) -> Option<[u8; N]> {
        self.slice(position, N)?.try_into().ok()
    }

    fn length(&self, position: usize) -> Option<usize> {
        u32::from_le_bytes(self.array(position)?).try_into().ok()
    }

    /// Returns the position to which the offset at a position leads.
    fn follow(&self, position: usize) -> Option<usize> {
        position.checked_add(self.length(position)?)
    }

    fn table(&self, offset_position: usize) -> Option<Table<'_>> {
        Some(Table {
            message: self,
            position: self.follow(offset_position)?,
        })
    }
}

impl<'a> Table<'a> {
    /// Returns the position of a field, or none if the table omits it.
    fn field(self, index: usize) -> Option<usize> {
        let distance = i32::from_le_bytes(self.message.array(self.position)?);
        let vtable = usize::try_from(self.position as i64 - i64::from(distance)).ok()?;
        let entry = |at: usize| Some(usize::from(u16::from_le_bytes(self.message.array(vtable + at)?)));
        // A vtable holds its own size, the size of the table, and then the offset of each field.
        let at = 4 + 2 * index;
        let offset = if at < entry(0)? { entry(at)? } else { 0 };
        (offset > 0).then_some(self.position + offset)
    }

    fn scalar<const N: usize>(self, index: usize) -> Option<[u8; N]> {
        self.message.array(self.field(index)?)
    }

    fn table(self, index: usize) -> Option<Table<'a>> {
        self.message.table(self.field(index)?)
    }

    fn string(self, index: usize) -> Option<&'a str> {
        let start = self.message.follow(self.field(index)?)?;
        let length = self.message.length(start)?;
        str::from_utf8(self.message.slice(start + 4, length)?).ok()
    }

    /// Returns the tables of a vector. An omitted vector is empty.
    fn tables(self, index: usize) -> Option<Vec<Table<'a>>> {
        let Some(field) = self.field(index) else {
            return Some(Vec::new());
        };
        let start = self.message.follow(field)?;
        let numbers = 1..=self.message.length(start)?;
        numbers.map(|number| self.message.table(start + 4 * number)).collect()
    }
}

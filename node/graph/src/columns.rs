//! The cached columns of one slot. A column holds one property of the nodes of one label, or the degrees of all nodes.
//!
//! A column only repeats what the records and the lists of edges say. It may lack any node, and a reader then looks at those.
//! Columns are never stored, and never sent to another member.

use std::sync::Arc;

use crate::id::EntityId;
use crate::local::position_among;
use crate::pick;
use crate::value::ValueRef;

const ID_BYTES: usize = size_of::<u64>();
const NUMBER_BYTES: usize = size_of::<u32>();
/// A longer value stays in its record. Using it takes longer than finding the record does.
const MAX_VALUE_BYTES: usize = 256;
/// A further column replaces the oldest one.
const MAX_COLUMNS: usize = 16;

/// Names a column within a slot.
#[derive(Clone, Copy, Debug)]
pub enum ColumnName<'a> {
    Property {
        label: &'a str,
        property: &'a str,
    },
    /// The number of edges of all types in one direction.
    Degree {
        is_out: bool,
        counts_loops: bool,
    },
}

/// The columns of a slot that the same writes outdate. Each consists of two names and a body, which begin with their lengths.
#[derive(Clone, Debug, Default)]
pub struct Columns(pub Arc<[u8]>);

/// What a slot knows about a column.
pub enum Listed {
    Absent,
    /// A reader has asked for the column since the last write of the slot. Its body is still empty.
    Wanted,
    Built(Column),
}

/// One column. Its body has the number of nodes, their ids in ascending order, the offsets of their values, and the values.
#[derive(Clone, Debug)]
pub struct Column {
    bytes: Arc<[u8]>,
    ids_at: u32,
    nodes: u32,
}

/// Collects the body of a column.
#[derive(Default)]
pub struct ColumnBuilder {
    ids: Vec<u8>,
    ends: Vec<u8>,
    values: Vec<u8>,
}

/// One column as it lies among the others.
struct Entry<'a> {
    name: [&'a [u8]; 2],
    body: &'a [u8],
    /// The position after the body.
    end: usize,
}

#[inline]
fn number_at(bytes: &[u8], at: usize) -> usize {
    u32::from_le_bytes(*bytes[at..].first_chunk().expect("the columns were packed here")) as usize
}

fn put_number(bytes: &mut Vec<u8>, number: usize) {
    bytes.extend(u32::try_from(number).expect("a slot's columns are small").to_le_bytes());
}

impl<'a> ColumnName<'a> {
    /// Degrees and properties are never in the same [`Columns`], so their names cannot collide.
    fn fields(self) -> [&'a [u8]; 2] {
        match self {
            ColumnName::Property { label, property } => [label.as_bytes(), property.as_bytes()],
            ColumnName::Degree { counts_loops, .. } => [if counts_loops { b"loops" } else { b"" }, b""],
        }
    }
}

impl Entry<'_> {
    fn is_named(&self, name: ColumnName) -> bool {
        self.name == name.fields()
    }
}

impl Columns {
    fn entries(&self) -> impl Iterator<Item = Entry<'_>> {
        let mut end = 0;
        std::iter::from_fn(move || {
            (end < self.0.len()).then(|| {
                let [label, property, body] = [(); 3].map(|()| {
                    let start = end + NUMBER_BYTES;
                    end = start + number_at(&self.0, end);
                    &self.0[start..end]
                });
                let name = [label, property];
                Entry { name, body, end }
            })
        })
    }

    pub fn find(&self, name: ColumnName) -> Listed {
        match self.entries().find(|entry| entry.is_named(name)) {
            None => Listed::Absent,
            Some(entry) if entry.body.is_empty() => Listed::Wanted,
            Some(entry) => Listed::Built(Column {
                bytes: self.0.clone(),
                ids_at: (entry.end - entry.body.len() + NUMBER_BYTES) as u32,
                nodes: number_at(entry.body, 0) as u32,
            }),
        }
    }

    /// Returns these columns with one that is new or replaced. Without a builder, that column is only noted as wanted.
    pub fn with(&self, name: ColumnName, builder: Option<ColumnBuilder>) -> Self {
        let body = builder.map(ColumnBuilder::finish).unwrap_or_default();
        let others = Vec::from_iter(self.entries().filter(|entry| !entry.is_named(name)));
        let kept = others.iter().skip(others.len().saturating_sub(MAX_COLUMNS - 1));
        let all = kept
            .map(|entry| (entry.name, entry.body))
            .chain([(name.fields(), &body[..])]);
        let mut bytes = Vec::new();
        for field in all.flat_map(|([first, second], body)| [first, second, body]) {
            put_number(&mut bytes, field.len());
            bytes.extend_from_slice(field);
        }
        Columns(bytes.into())
    }
}

impl ColumnBuilder {
    /// Adds a node, unless its value is large. The nodes must come in ascending order.
    pub fn add(&mut self, node: EntityId, record: &[u8], property: &str) {
        let Ok(value) = pick::encoded_node_property(record, property) else {
            return;
        };
        if value.len() <= MAX_VALUE_BYTES {
            self.add_encoded(node, value);
        }
    }

    /// Adds a node with its degree. The nodes must come in ascending order.
    pub fn add_degree(&mut self, node: EntityId, degree: usize) {
        let value = postcard::to_allocvec(&ValueRef::Integer(degree as i64));
        self.add_encoded(node, &value.expect("an integer can be encoded"));
    }

    fn add_encoded(&mut self, node: EntityId, value: &[u8]) {
        self.ids.extend(node.number().to_be_bytes());
        self.values.extend_from_slice(value);
        put_number(&mut self.ends, self.values.len());
    }

    fn finish(self) -> Vec<u8> {
        let mut body = Vec::new();
        put_number(&mut body, self.ids.len() / ID_BYTES);
        body.extend(self.ids);
        put_number(&mut body, 0);
        body.extend(self.ends);
        body.extend(self.values);
        body
    }
}

impl Column {
    /// Returns the number of nodes that have an entry.
    #[inline]
    pub fn nodes(&self) -> usize {
        self.nodes as usize
    }

    /// Returns the memory that the column keeps in use, which is that of all columns of its slot.
    pub fn held_bytes(&self) -> usize {
        self.bytes.len()
    }

    /// Returns none if the column lacks the node. Otherwise [`pick::encoded_value`] decodes the result.
    #[inline]
    pub fn get(&self, node: EntityId) -> Option<&[u8]> {
        let (ids, rest) = self.bytes[self.ids_at as usize..].split_at(self.nodes() * ID_BYTES);
        let position = position_among(ids.as_chunks().0, node)?;
        let (offsets, values) = rest.split_at((self.nodes() + 1) * NUMBER_BYTES);
        let [start, end] = [position, position + 1].map(|at| number_at(offsets, at * NUMBER_BYTES));
        Some(&values[start..end])
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use super::*;
    use crate::id::Slot;
    use crate::record::NodeRecord;
    use crate::value::Value;

    fn name(property: &str) -> ColumnName<'_> {
        ColumnName::Property { label: "L", property }
    }

    #[test]
    fn a_column_gives_small_values_and_nulls_and_lacks_large_values() {
        let node = |number| EntityId::for_node_in(Slot::FIRST, number);
        let long = Value::String("x".repeat(MAX_VALUE_BYTES));
        let values = [Some(Value::Integer(-7)), None, Some(long), Some(Value::Float(0.5))];
        let mut builder = ColumnBuilder::default();
        for (number, value) in (1..).zip(&values) {
            let mut properties = BTreeMap::from([("a".to_owned(), Value::Boolean(true))]);
            properties.extend(value.clone().map(|value| ("p".to_owned(), value)));
            let record = NodeRecord::new(node(number), ["L".to_owned()].into(), properties).unwrap();
            builder.add(node(number), &record.encode(), "p");
        }
        let columns = Columns::default().with(name("q"), None).with(name("p"), Some(builder));
        let Listed::Built(column) = columns.find(name("p")) else {
            panic!("the column is missing");
        };
        let found = [1, 2, 3, 4, 5].map(|number| {
            column
                .get(node(number))
                .map(|value| pick::encoded_value(value).unwrap())
        });
        let (integer, float) = (ValueRef::Integer(-7), ValueRef::Float(0.5));
        assert_eq!(found, [Some(Some(integer)), Some(None), None, Some(Some(float)), None]);
        assert!(matches!(columns.find(name("q")), Listed::Wanted));
        assert!(matches!(columns.find(name("r")), Listed::Absent));
    }

    #[test]
    fn a_further_column_replaces_the_oldest_one() {
        let properties = Vec::from_iter((0..=MAX_COLUMNS).map(|number| number.to_string()));
        let add = |columns: Columns, property: &String| columns.with(name(property), None);
        let columns = properties.iter().fold(Columns::default(), add);
        let is_absent = |property: &&String| matches!(columns.find(name(property)), Listed::Absent);
        assert_eq!(Vec::from_iter(properties.iter().filter(is_absent)), ["0"]);
    }
}

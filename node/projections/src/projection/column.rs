//! The values that the nodes have for one property.

use kotoba_graph::value::Value;

use crate::fields::list;
use crate::options::type_name;
use crate::{Error, Result};

pub enum Column {
    /// A missing value is [`Column::MISSING_INTEGER`].
    Integers(Vec<i64>),
    /// A missing value is NaN.
    Floats(Vec<f64>),
    /// No cell is a single number.
    Lists(Vec<Cell>),
    /// Each node has a row of `width` values. Embeddings have this form.
    Vectors { values: Vec<f32>, width: usize },
}

/// One value of any type that a projection can hold.
#[derive(Clone, Debug, Default, PartialEq)]
pub enum Cell {
    #[default]
    Missing,
    Integer(i64),
    Float(f64),
    Integers(Box<[i64]>),
    Floats(Box<[f64]>),
}

impl Cell {
    pub fn of(value: &Value) -> Result<Self> {
        let unsupported = |kind: String| {
            Error::refused(format!(
                "Loading of values of type {kind} is currently not supported. A projection holds numbers and lists of numbers."
            ))
        };
        let as_integer = |element: &Value| match element {
            Value::Integer(integer) => Some(*integer),
            _ => None,
        };
        let as_float = |element: &Value| match element {
            Value::Integer(integer) => Ok(*integer as f64),
            Value::Float(float) => Ok(*float),
            other => Err(unsupported(format!("{}Array", type_name(other)))),
        };
        match value {
            Value::Null => Ok(Cell::Missing),
            Value::Integer(integer) => Ok(Cell::Integer(*integer)),
            Value::Float(float) => Ok(Cell::Float(*float)),
            Value::List(elements) => match elements.iter().map(as_integer).collect() {
                Some(integers) => Ok(Cell::Integers(integers)),
                None => elements.iter().map(as_float).collect::<Result<_>>().map(Cell::Floats),
            },
            Value::Vector(vector) => Cell::of(&vector.to_list()),
            other => Err(unsupported(type_name(other).to_owned())),
        }
    }

    pub fn value(&self) -> Value {
        match self {
            Cell::Missing => Value::Null,
            Cell::Integer(integer) => Value::Integer(*integer),
            Cell::Float(float) => Value::Float(*float),
            Cell::Integers(integers) => list(integers.iter().copied()),
            Cell::Floats(floats) => list(floats.iter().copied()),
        }
    }

    /// Returns the bytes that a list takes beside its cell.
    pub fn heap_bytes(&self) -> usize {
        match self {
            Cell::Missing | Cell::Integer(_) | Cell::Float(_) => 0,
            Cell::Integers(integers) => 8 * integers.len(),
            Cell::Floats(floats) => 8 * floats.len(),
        }
    }

    /// Returns the text of a default value in a schema.
    pub fn shown(&self) -> Option<String> {
        match self {
            Cell::Missing => None,
            Cell::Integer(integer) => Some(integer.to_string()),
            Cell::Float(float) => Some(format!("{float:?}")),
            Cell::Integers(integers) => Some(format!("{integers:?}")),
            Cell::Floats(floats) => Some(format!("{floats:?}")),
        }
    }
}

impl Column {
    pub const MISSING_INTEGER: i64 = i64::MIN;

    /// If some values are floats, the integers become floats too.
    pub fn of_cells(name: &str, mut cells: Vec<Cell>) -> Result<Self> {
        let has = |test: fn(&Cell) -> bool| cells.iter().any(test);
        let has_lists = has(|cell| matches!(cell, Cell::Integers(_) | Cell::Floats(_)));
        let has_integers = has(|cell| matches!(cell, Cell::Integer(_)));
        let has_floats = has(|cell| matches!(cell, Cell::Float(_)));
        if has_lists && (has_integers || has_floats) {
            return Err(Error::refused(format!(
                "The node property `{name}` has both numbers and lists."
            )));
        }
        if has(|cell| matches!(cell, Cell::Floats(_))) {
            for cell in &mut cells {
                if let Cell::Integers(integers) = cell {
                    *cell = Cell::Floats(integers.iter().map(|integer| *integer as f64).collect());
                }
            }
        }
        let as_integer = |cell: &Cell| match cell {
            Cell::Integer(integer) => *integer,
            _ => Column::MISSING_INTEGER,
        };
        let as_float = |cell: &Cell| match cell {
            Cell::Integer(integer) => *integer as f64,
            Cell::Float(float) => *float,
            _ => f64::NAN,
        };
        Ok(if has_lists {
            Column::Lists(cells)
        } else if has_integers && !has_floats {
            Column::Integers(cells.iter().map(as_integer).collect())
        } else {
            Column::Floats(cells.iter().map(as_float).collect())
        })
    }

    /// Returns a null in the place of the numbers that stand for a missing value.
    pub fn null_if_missing(value: Value) -> Value {
        match value {
            Value::Integer(Column::MISSING_INTEGER) => Value::Null,
            Value::Float(float) if float.is_nan() => Value::Null,
            present => present,
        }
    }

    pub fn value(&self, node: usize) -> Value {
        match self {
            Column::Integers(values) => Value::Integer(values[node]),
            Column::Floats(values) => Value::Float(values[node]),
            Column::Lists(cells) => cells[node].value(),
            Column::Vectors { values, width } => list(values[node * width..][..*width].iter().copied()),
        }
    }

    /// Appends a node's number, or the elements of its list. A missing number is NaN, and a missing list has no elements.
    pub fn append_floats(&self, node: usize, floats: &mut Vec<f64>) {
        match self {
            Column::Integers(values) if values[node] == Column::MISSING_INTEGER => floats.push(f64::NAN),
            Column::Integers(values) => floats.push(values[node] as f64),
            Column::Floats(values) => floats.push(values[node]),
            Column::Lists(cells) => match &cells[node] {
                Cell::Integers(integers) => floats.extend(integers.iter().map(|integer| *integer as f64)),
                Cell::Floats(elements) => floats.extend(elements),
                Cell::Missing | Cell::Integer(_) | Cell::Float(_) => {}
            },
            Column::Vectors { values, width } => {
                floats.extend(values[node * width..][..*width].iter().map(|value| f64::from(*value)));
            }
        }
    }

    pub fn is_of_numbers(&self) -> bool {
        matches!(self, Column::Integers(_) | Column::Floats(_))
    }

    pub fn is_of_integer_lists(&self) -> bool {
        let Column::Lists(cells) = self else {
            return false;
        };
        matches!(
            cells.iter().find(|cell| **cell != Cell::Missing),
            Some(Cell::Integers(_))
        )
    }

    /// Returns the type and the usual default value, as a schema shows them.
    pub fn shown_type(&self) -> (&'static str, &'static str) {
        match self {
            Column::Integers(_) => ("Integer", "-9223372036854775808"),
            Column::Floats(_) => ("Float", "NaN"),
            Column::Lists(_) if self.is_of_integer_lists() => ("List of Integer", "null"),
            Column::Lists(_) | Column::Vectors { .. } => ("List of Float", "null"),
        }
    }

    pub fn bytes(&self) -> usize {
        match self {
            Column::Integers(values) => 8 * values.capacity(),
            Column::Floats(values) => 8 * values.capacity(),
            Column::Lists(cells) => {
                size_of::<Cell>() * cells.capacity() + cells.iter().map(Cell::heap_bytes).sum::<usize>()
            }
            Column::Vectors { values, .. } => 4 * values.capacity(),
        }
    }

    /// Returns an upper bound of the bytes of [`Column::rearranged`], if that takes no value twice.
    pub fn bytes_for(&self, nodes: usize) -> usize {
        match self {
            Column::Integers(_) | Column::Floats(_) => 8 * nodes,
            Column::Lists(_) => size_of::<Cell>() * nodes + self.bytes(),
            Column::Vectors { width, .. } => 4 * width * nodes,
        }
    }

    /// Returns a column for other nodes. Each takes the value of a node of this column, or has none.
    pub fn rearranged(&self, sources: impl ExactSizeIterator<Item = Option<usize>>) -> Column {
        fn taken<T: Clone>(values: &[T], sources: impl Iterator<Item = Option<usize>>, missing: T) -> Vec<T> {
            sources
                .map(|source| source.map_or(&missing, |node| &values[node]).clone())
                .collect()
        }
        match self {
            Column::Integers(values) => Column::Integers(taken(values, sources, Column::MISSING_INTEGER)),
            Column::Floats(values) => Column::Floats(taken(values, sources, f64::NAN)),
            Column::Lists(cells) => Column::Lists(taken(cells, sources, Cell::Missing)),
            &Column::Vectors { ref values, width } => {
                let mut rows = vec![0.0; sources.len() * width];
                for (row, source) in rows.chunks_exact_mut(width).zip(sources) {
                    if let Some(node) = source {
                        row.copy_from_slice(&values[node * width..][..width]);
                    }
                }
                Column::Vectors { values: rows, width }
            }
        }
    }
}

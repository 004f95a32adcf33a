//! Functions of lists, and of whatever else has a size.

use super::{Arguments, Function, length};
use crate::datum::{Datum, Kinds};
use crate::error::{ErrorKind, Result};

const LIST: &[Kinds] = &[Kinds::LIST];
const SEQUENCE: Kinds = Kinds::LIST.or(Kinds::STRING);

pub const FUNCTIONS: &[Function] = &[
    Function::new("size", &[SEQUENCE.or(Kinds::VECTOR)], Kinds::INTEGER, |a| {
        length(size(a.get(0)))
    }),
    Function::new(
        "cardinality",
        &[Kinds::LIST.or(Kinds::MAP).or(Kinds::PATH)],
        Kinds::INTEGER,
        |a| length(size(a.get(0))),
    ),
    Function::new("vector_dimension_count", &[Kinds::VECTOR], Kinds::INTEGER, |a| {
        length(size(a.get(0)))
    }),
    Function::new("isEmpty", &[SEQUENCE.or(Kinds::MAP)], Kinds::BOOLEAN, |a| {
        Ok(Datum::Boolean(size(a.get(0)) == 0))
    }),
    Function::new("head", LIST, Kinds::ANY, |a| {
        Ok(a.list(0).first().cloned().unwrap_or_default())
    }),
    Function::new("last", LIST, Kinds::ANY, |a| {
        Ok(a.list(0).last().cloned().unwrap_or_default())
    }),
    Function::new("tail", LIST, Kinds::LIST, |a| {
        Ok(a.list(0).iter().skip(1).cloned().collect())
    }),
    Function::new("reverse", &[SEQUENCE], SEQUENCE, reverse),
    Function::new("range", &[Kinds::ANY; 3], Kinds::LIST, |a| {
        Ok(Range::of(a.values)?.collect())
    })
    .requiring(2)
    .giving_bytes(|a| Range::of(a.values).map_or(0, |range| range.left.saturating_mul(size_of::<Datum>()))),
    Function::new("nullIf", &[Kinds::ANY; 2], Kinds::ANY, null_if).seeing_nulls(),
];

fn size(value: &Datum) -> usize {
    match value {
        Datum::String(text) => text.chars().count(),
        Datum::List(list) => list.len(),
        Datum::Map(map) => map.len(),
        Datum::Path(path) => 2 * path.edges.len() + 1,
        other => other.as_vector().map_or(0, |vector| vector.dimensions()),
    }
}

fn reverse(arguments: &Arguments) -> Result<Datum> {
    Ok(match arguments.get(0) {
        Datum::String(text) => text.chars().rev().collect::<String>().into(),
        _ => arguments.list(0).iter().rev().cloned().collect(),
    })
}

fn null_if(arguments: &Arguments) -> Result<Datum> {
    let is_same = arguments.get(0).same(arguments.get(1)) == Some(true);
    Ok(if is_same { Datum::Null } else { arguments.get(0).clone() })
}

/// The integers of `range()`. UNWIND takes them one by one, so that it needs no list of them.
#[derive(Default)]
pub struct Range {
    next: i64,
    step: i64,
    left: usize,
}

impl Range {
    pub fn of(arguments: &[Datum]) -> Result<Self> {
        let integer = |at: usize| match arguments.get(at) {
            None => Ok(1),
            Some(Datum::Integer(integer)) => Ok(*integer),
            Some(other) => {
                let message = format!("InvalidArgumentType: range() takes integers, not {}", other.kind());
                Err(ErrorKind::Argument.error(message))
            }
        };
        if arguments.iter().any(Datum::is_null) {
            return Ok(Range::default());
        }
        let (next, last, step) = (integer(0)?, integer(1)?, integer(2)?);
        if step == 0 {
            return Err(ErrorKind::Argument.error("NumberOutOfRange: the step of range() cannot be 0"));
        }
        let count = (i128::from(last) - i128::from(next) + i128::from(step)) / i128::from(step);
        let left = usize::try_from(count.max(0)).unwrap_or(usize::MAX);
        Ok(Range { next, step, left })
    }
}

impl Iterator for Range {
    type Item = Datum;

    fn next(&mut self) -> Option<Datum> {
        self.left = self.left.checked_sub(1)?;
        let integer = self.next;
        self.next = integer.wrapping_add(self.step);
        Some(Datum::Integer(integer))
    }

    fn size_hint(&self) -> (usize, Option<usize>) {
        (self.left, Some(self.left))
    }
}

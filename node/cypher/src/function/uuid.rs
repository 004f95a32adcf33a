//! Functions of UUIDs.

use kotoba_graph::value::{Uuid, Value};

use super::{Arguments, Function};
use crate::datum::{Datum, Kinds};
use crate::error::{ErrorKind, Result, quoted};

pub const FUNCTIONS: &[Function] = &[
    Function::new("randomUUID", &[], Kinds::STRING, |a| {
        Ok(random(a, a.random() & !0xf000 | 0x4000).to_string().into())
    }),
    Function::new("uuid", &[], Kinds::UUID, |a| {
        let milliseconds = (a.ambient.statement_began / 1_000_000) as u64;
        Ok(Value::Uuid(random(a, milliseconds << 16 | 0x7000 | a.random() & 0xfff)).into())
    }),
    Function::new("uuid", &[Kinds::STRING], Kinds::UUID, parse),
    Function::new("uuid", &[Kinds::INTEGER; 2], Kinds::UUID, |a| {
        Ok(Value::Uuid(of_halves(a.integer(0).cast_unsigned(), a.integer(1).cast_unsigned())).into())
    }),
    Function::new("uuid.leastSignificantBits", &[Kinds::UUID], Kinds::INTEGER, |a| {
        Ok(half(a, 0))
    }),
    Function::new("uuid.mostSignificantBits", &[Kinds::UUID], Kinds::INTEGER, |a| {
        Ok(half(a, 64))
    }),
];

fn of_halves(high: u64, low: u64) -> Uuid {
    Uuid((u128::from(high) << 64 | u128::from(low)).to_be_bytes())
}

/// The upper half contains the version. The lower half gets the variant of RFC 9562, and 62 random bits.
fn random(arguments: &Arguments, high: u64) -> Uuid {
    of_halves(high, arguments.random() >> 2 | 1 << 63)
}

fn parse(arguments: &Arguments) -> Result<Datum> {
    let text = arguments.text(0);
    let refusal = |rule| ErrorKind::Argument.error(format!("{} is not a UUID: {rule}", quoted(text)));
    Ok(Value::Uuid(text.parse().map_err(refusal)?).into())
}

fn half(arguments: &Arguments, shift: u32) -> Datum {
    match arguments.get(0).as_other() {
        Some(Value::Uuid(uuid)) => Datum::Integer((u128::from_be_bytes(uuid.0) >> shift) as i64),
        _ => Datum::Null,
    }
}

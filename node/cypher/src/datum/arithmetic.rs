//! `+`, `-`, `*`, `/`, `%` and `^`, of numbers, strings, lists and temporal values.

use kotoba_graph::value::Value;

use super::{Datum, Kinds};
use crate::error::{Error, ErrorKind, Result};
use crate::temporal;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Arithmetic {
    Add,
    Subtract,
    Multiply,
    Divide,
    Modulo,
    Power,
}

pub fn calculate(operator: Arithmetic, left: &Datum, right: &Datum) -> Result<Datum> {
    if left.is_null() || right.is_null() {
        return Ok(Datum::Null);
    }
    if let (Datum::Integer(left), Datum::Integer(right)) = (left, right) {
        return of_integers(operator, *left, *right);
    }
    if let Some((left, right)) = left.as_float().zip(right.as_float()) {
        return Ok(Datum::Float(of_floats(operator, left, right)));
    }
    if operator == Arithmetic::Add
        && let Some(joined) = join(left, right)
    {
        return Ok(joined);
    }
    let mismatch = || {
        let (verb, left, right) = (verb(operator), left.kind(), right.kind());
        ErrorKind::Type.error(format!("InvalidArgumentType: cannot {verb} {left} and {right}"))
    };
    of_temporal_values(operator, left, right)
        .ok_or_else(mismatch)?
        .map(Datum::from)
}

pub fn negate(operand: &Datum) -> Result<Datum> {
    match operand.kind().meets(Kinds::NUMBER | Kinds::DURATION) {
        true => calculate(Arithmetic::Multiply, operand, &Datum::Integer(-1)),
        false => Err(operand.mismatch("a minus", Kinds::NUMBER | Kinds::DURATION)),
    }
}

fn verb(operator: Arithmetic) -> &'static str {
    match operator {
        Arithmetic::Add => "add",
        Arithmetic::Subtract => "subtract",
        Arithmetic::Multiply => "multiply",
        Arithmetic::Divide | Arithmetic::Modulo => "divide",
        Arithmetic::Power => "take the power of",
    }
}

fn of_integers(operator: Arithmetic, left: i64, right: i64) -> Result<Datum> {
    let result = match operator {
        Arithmetic::Divide | Arithmetic::Modulo if right == 0 => return Err(division_by_zero()),
        Arithmetic::Add => left.checked_add(right),
        Arithmetic::Subtract => left.checked_sub(right),
        Arithmetic::Multiply => left.checked_mul(right),
        Arithmetic::Divide => left.checked_div(right),
        Arithmetic::Modulo => Some(left.wrapping_rem(right)),
        Arithmetic::Power => return Ok(Datum::Float(of_floats(operator, left as f64, right as f64))),
    };
    let overflow = || ErrorKind::Arithmetic.error("IntegerOverflow: the result does not fit in a 64-bit integer");
    result.map(Datum::Integer).ok_or_else(overflow)
}

fn division_by_zero() -> Error {
    ErrorKind::Arithmetic.error("DivisionByZero: / by zero")
}

fn of_floats(operator: Arithmetic, left: f64, right: f64) -> f64 {
    match operator {
        Arithmetic::Add => left + right,
        Arithmetic::Subtract => left - right,
        Arithmetic::Multiply => left * right,
        Arithmetic::Divide => left / right,
        Arithmetic::Modulo => left % right,
        // C defines these powers as 1, and Java as NaN.
        Arithmetic::Power if left.abs() == 1.0 && !right.is_finite() => f64::NAN,
        Arithmetic::Power => left.powf(right),
    }
}

/// `+` where one side is a list or a string.
fn join(left: &Datum, right: &Datum) -> Option<Datum> {
    if left.as_list().or(right.as_list()).is_some() {
        let sides = [left, right].map(|side| side.as_list().unwrap_or(std::slice::from_ref(side)));
        return Some(sides.concat().into());
    }
    left.as_str().or(right.as_str())?;
    Some([left.to_text()?, right.to_text()?].concat().into())
}

/// None where the types do not go together.
fn of_temporal_values(operator: Arithmetic, left: &Datum, right: &Datum) -> Option<Result<Value>> {
    let duration = |side: &Datum| match side.as_other() {
        Some(Value::Duration(duration)) => Some(*duration),
        _ => None,
    };
    let times = |duration, factor: &Datum| match factor {
        Datum::Integer(factor) => Some(temporal::multiply(duration, *factor)),
        other => Some(temporal::scale(duration, other.as_float()?, 1.0)),
    };
    match (operator, duration(left), duration(right)) {
        (Arithmetic::Add, _, Some(duration)) => temporal::add(left.as_other()?, duration, 1),
        (Arithmetic::Add, Some(duration), None) => temporal::add(right.as_other()?, duration, 1),
        (Arithmetic::Subtract, _, Some(duration)) => temporal::add(left.as_other()?, duration, -1),
        (Arithmetic::Multiply, Some(duration), None) => times(duration, right),
        (Arithmetic::Multiply, None, Some(duration)) => times(duration, left),
        (Arithmetic::Divide, Some(duration), None) => match right.as_float()? {
            0.0 => Some(Err(division_by_zero())),
            divisor => Some(temporal::scale(duration, 1.0, divisor)),
        },
        _ => None,
    }
}

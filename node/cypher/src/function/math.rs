//! Functions of numbers.

use std::f64::consts::{E, PI};

use super::{Arguments, Function};
use crate::datum::{Datum, Kinds, negate};
use crate::error::{ErrorKind, Result};

const ONE: &[Kinds] = &[Kinds::NUMBER];

macro_rules! of_float {
    ($name:literal, $body:expr) => {
        Function::new($name, ONE, Kinds::FLOAT, |arguments| {
            let body: fn(f64) -> f64 = $body;
            Ok(Datum::Float(body(arguments.float(0))))
        })
    };
}

pub const FUNCTIONS: &[Function] = &[
    of_float!("ceil", f64::ceil),
    of_float!("floor", f64::floor),
    of_float!("sqrt", f64::sqrt),
    of_float!("exp", f64::exp),
    of_float!("log", f64::ln),
    of_float!("log10", f64::log10),
    of_float!("sin", f64::sin),
    of_float!("cos", f64::cos),
    of_float!("tan", f64::tan),
    of_float!("cot", |x| 1.0 / x.tan()),
    of_float!("sinh", f64::sinh),
    of_float!("cosh", f64::cosh),
    of_float!("tanh", f64::tanh),
    of_float!("coth", |x| if x == 0.0 { f64::NAN } else { 1.0 / x.tanh() }),
    of_float!("asin", f64::asin),
    of_float!("acos", f64::acos),
    of_float!("atan", f64::atan),
    of_float!("haversin", |x| (1.0 - x.cos()) / 2.0),
    of_float!("degrees", f64::to_degrees),
    of_float!("radians", f64::to_radians),
    Function::new("atan2", &[Kinds::NUMBER; 2], Kinds::FLOAT, |a| {
        Ok(Datum::Float(a.float(0).atan2(a.float(1))))
    }),
    Function::new("pi", &[], Kinds::FLOAT, |_| Ok(Datum::Float(PI))),
    Function::new("e", &[], Kinds::FLOAT, |_| Ok(Datum::Float(E))),
    Function::new("isNaN", ONE, Kinds::BOOLEAN, |a| {
        Ok(Datum::Boolean(a.float(0).is_nan()))
    }),
    Function::new("abs", ONE, Kinds::NUMBER, abs),
    Function::new("sign", ONE, Kinds::INTEGER, sign),
    Function::new(
        "round",
        &[Kinds::NUMBER, Kinds::NUMBER, Kinds::STRING],
        Kinds::FLOAT,
        round,
    )
    .requiring(1),
    Function::new("rand", &[], Kinds::FLOAT, rand),
];

fn abs(arguments: &Arguments) -> Result<Datum> {
    match arguments.float(0).is_sign_negative() {
        true => negate(arguments.get(0)),
        false => Ok(arguments.get(0).clone()),
    }
}

fn sign(arguments: &Arguments) -> Result<Datum> {
    let number = arguments.float(0);
    Ok(Datum::Integer(i64::from(number > 0.0) - i64::from(number < 0.0)))
}

fn rand(arguments: &Arguments) -> Result<Datum> {
    Ok(Datum::Float((arguments.random() >> 11) as f64 / (1_u64 << 53) as f64))
}

fn round(arguments: &Arguments) -> Result<Datum> {
    let digits = arguments.count(1)?;
    let to_whole: fn(f64) -> f64 = match arguments.get(2).as_str() {
        None if digits == 0 => |x| if is_half(x) { x.ceil() } else { x.round() },
        None | Some("HALF_UP") => f64::round,
        Some("HALF_DOWN") => |x| if is_half(x) { x.trunc() } else { x.round() },
        Some("HALF_EVEN") => f64::round_ties_even,
        Some("UP") => |x| x.abs().ceil().copysign(x),
        Some("DOWN") => f64::trunc,
        Some("CEILING") => f64::ceil,
        Some("FLOOR") => f64::floor,
        Some(_) => {
            let modes = "the mode of round() must be UP, DOWN, CEILING, FLOOR, HALF_UP, HALF_DOWN or HALF_EVEN";
            return Err(ErrorKind::Argument.error(modes));
        }
    };
    // The addition turns -0.0 into 0.0.
    Ok(Datum::Float(round_with(arguments.float(0), digits, to_whole) + 0.0))
}

pub fn round_half_up(number: f64, digits: usize) -> f64 {
    round_with(number, digits, f64::round)
}

fn is_half(number: f64) -> bool {
    number.fract().abs() == 0.5
}

/// The point is moved in the decimal text, so that 1.005 rounds as it is written.
fn round_with(number: f64, digits: usize, to_whole: fn(f64) -> f64) -> f64 {
    let text = number.to_string();
    let decimals = text.split_once('.').map_or(0, |(_, fraction)| fraction.len());
    if decimals <= digits {
        return number;
    }
    let scaled = format!("{text}e{digits}").parse().unwrap_or(f64::NAN);
    format!("{}e-{digits}", to_whole(scaled)).parse().unwrap_or(number)
}

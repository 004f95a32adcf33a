//! `apoc.number.exact.*`, which computes with decimal numbers that are given as strings.
//!
//! A result has the decimal places that Java's `BigDecimal` gives it.

use std::num::NonZeroU64;
use std::sync::LazyLock;

use bigdecimal::num_bigint::BigInt;
use bigdecimal::{BigDecimal, RoundingMode, Signed, ToPrimitive, Zero};
use regex::Regex;

use super::failure;
use crate::datum::Datum;
use crate::error::{Result, quoted};
use crate::function::{Arguments, NativeFunction};
use crate::run::native::Group;

pub const GROUP: Group = Group {
    functions: FUNCTIONS,
    procedures: &[],
};

/// This bounds the length of a number, its exponent and a precision, because a call of a function cannot be interrupted.
const MAX_DIGITS: u64 = 2_000;

const FUNCTIONS: &[NativeFunction] = &[
    NativeFunction::strict("apoc.number.exact.add", |a| combine(a, |x, y| Ok(sum(&x, &y)))),
    NativeFunction::strict("apoc.number.exact.sub", |a| combine(a, |x, y| Ok(sum(&x, &-y)))),
    NativeFunction::strict("apoc.number.exact.mul", |a| {
        combine(a, |x, y| Rounding::of(a, 2)?.apply(product(x, y)))
    }),
    NativeFunction::strict("apoc.number.exact.div", |a| {
        combine(a, |x, y| quotient(x, y, Rounding::of(a, 2)?))
    }),
    NativeFunction::strict("apoc.number.exact.toFloat", to_float),
    NativeFunction::strict("apoc.number.exact.toInteger", to_integer),
];

#[derive(Clone, Copy)]
struct Rounding {
    /// The number of significant digits, or none for an exact result.
    precision: Option<NonZeroU64>,
    /// Without a mode, it is an error if rounding changes the number.
    mode: Option<RoundingMode>,
}

impl Rounding {
    /// Reads the precision at a position of the arguments, and the mode after it.
    fn of(arguments: &Arguments, position: usize) -> Result<Self> {
        let precision = u64::try_from(arguments.integer(position))
            .ok()
            .filter(|precision| *precision <= MAX_DIGITS)
            .ok_or_else(|| failure(format!("the precision must be from 0 to {MAX_DIGITS}")))?;
        let mode = match arguments.get(position + 1).as_str().unwrap_or("HALF_UP") {
            "HALF_UP" => Some(RoundingMode::HalfUp),
            "HALF_DOWN" => Some(RoundingMode::HalfDown),
            "HALF_EVEN" => Some(RoundingMode::HalfEven),
            "UP" => Some(RoundingMode::Up),
            "DOWN" => Some(RoundingMode::Down),
            "CEILING" => Some(RoundingMode::Ceiling),
            "FLOOR" => Some(RoundingMode::Floor),
            "UNNECESSARY" => None,
            other => {
                return Err(failure(format!(
                    "{} is not a rounding mode: use HALF_UP, HALF_DOWN, HALF_EVEN, UP, DOWN, CEILING, FLOOR or UNNECESSARY",
                    quoted(other)
                )));
            }
        };
        Ok(Rounding {
            precision: NonZeroU64::new(precision),
            mode,
        })
    }

    fn apply(self, mut number: BigDecimal) -> Result<BigDecimal> {
        // A carry adds a digit, which a second pass removes.
        while let Some(precision) = self.precision.filter(|precision| number.digits() > precision.get()) {
            let rounded = number.with_precision_round(precision, self.mode.unwrap_or(RoundingMode::Down));
            if self.mode.is_none() && rounded != number {
                return Err(failure(format!("the result has more than {precision} digits")));
            }
            number = rounded;
        }
        Ok(number)
    }
}

/// Returns none for an empty string.
fn parse(text: &str) -> Result<Option<BigDecimal>> {
    static SYNTAX: LazyLock<Regex> = LazyLock::new(|| {
        Regex::new(r"^[-+]?([0-9]+\.?[0-9]*|\.[0-9]+)([eE][-+]?[0-9]+)?$").expect("the pattern is valid")
    });
    if text.is_empty() {
        return Ok(None);
    }
    if !SYNTAX.is_match(text) {
        return Err(failure(format!("{} is not a decimal number", quoted(text))));
    }
    let number = (text.len() as u64 <= MAX_DIGITS).then(|| text.parse::<BigDecimal>().ok());
    match number.flatten() {
        Some(number) if number.fractional_digit_count().unsigned_abs() <= MAX_DIGITS => Ok(Some(number)),
        _ => Err(failure(format!(
            "a number can have at most {MAX_DIGITS} characters, and its last digit can be at most {MAX_DIGITS} places from the point"
        ))),
    }
}

fn combine(arguments: &Arguments, operation: impl Fn(BigDecimal, BigDecimal) -> Result<BigDecimal>) -> Result<Datum> {
    let (Some(first), Some(second)) = (parse(arguments.text(0))?, parse(arguments.text(1))?) else {
        return Ok(Datum::Null);
    };
    let result = operation(first, second)?;
    let places = result.fractional_digit_count().max(0);
    Ok(result.with_scale(places).to_plain_string().into())
}

fn sum(first: &BigDecimal, second: &BigDecimal) -> BigDecimal {
    let places = first.fractional_digit_count().max(second.fractional_digit_count());
    (first + second).with_scale(places)
}

/// The library's own product drops the decimal places of a factor that equals 1.
fn product(first: BigDecimal, second: BigDecimal) -> BigDecimal {
    let (first, first_places) = first.into_bigint_and_scale();
    let (second, second_places) = second.into_bigint_and_scale();
    BigDecimal::new(first * second, first_places + second_places)
}

fn quotient(dividend: BigDecimal, divisor: BigDecimal, rounding: Rounding) -> Result<BigDecimal> {
    if divisor.is_zero() {
        return Err(failure("a number cannot be divided by zero"));
    }
    // Each digit of the divisor adds fewer than four digits to a quotient that ends.
    let more_places = match rounding.precision {
        Some(precision) => precision.get() + divisor.digits(),
        None => 4 * divisor.digits(),
    };
    let (dividend, dividend_places) = dividend.into_bigint_and_scale();
    let (divisor, divisor_places) = divisor.into_bigint_and_scale();
    let least_places = dividend_places - divisor_places;
    let scaled = dividend * BigInt::from(10).pow(more_places as u32);
    let digits = &scaled / &divisor;
    let has_remainder = &digits * &divisor != scaled;
    if has_remainder && rounding.precision.is_none() {
        return Err(failure("the quotient has no last digit: give a precision"));
    }
    // One further digit stands for the remainder, so that the rounding sees it.
    let last_digit = digits.signum() * i32::from(has_remainder);
    let quotient = BigDecimal::new(digits * 10 + last_digit, least_places + more_places as i64 + 1);
    if has_remainder {
        return rounding.apply(quotient);
    }
    if quotient.is_zero() {
        return Ok(quotient.with_scale(least_places));
    }
    let shortest = quotient.normalized();
    rounding.apply(shortest.with_scale(least_places.max(shortest.fractional_digit_count())))
}

fn to_float(arguments: &Arguments) -> Result<Datum> {
    let Some(number) = parse(arguments.text(0))? else {
        return Ok(Datum::Null);
    };
    let (digits, places) = Rounding::of(arguments, 1)?.apply(number)?.into_bigint_and_scale();
    let float = format!("{digits}e{}", -places).parse();
    Ok(Datum::Float(float.expect("the text has the syntax of a float")))
}

/// As in APOC, the precision and the mode are checked, but do not change the result.
fn to_integer(arguments: &Arguments) -> Result<Datum> {
    let Some(number) = parse(arguments.text(0))? else {
        return Ok(Datum::Null);
    };
    Rounding::of(arguments, 1)?;
    let (whole, _) = number.with_scale(0).into_bigint_and_scale();
    let too_large = || failure(format!("{} is too large for an integer", quoted(arguments.text(0))));
    whole.to_i64().map(Datum::Integer).ok_or_else(too_large)
}

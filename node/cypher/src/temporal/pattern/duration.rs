//! The patterns of `format()` and `duration()` for durations.
//!
//! The largest unit of a pattern takes all that is above it, so `m` alone writes two hours as 120. Months, days and
//! seconds are never converted into each other. A letter that is no unit stands for itself.

use kotoba_graph::value::Duration;

use super::tokens::{Dialect, Pattern, Token};
use crate::error::Result;

const SECOND: i128 = 1_000_000_000;
const FRACTION_DIGITS: usize = 9;

#[derive(Clone, Copy, PartialEq)]
enum Part {
    Months,
    Days,
    Nanoseconds,
}

/// Returns the part of a duration that a letter counts, and the size of its unit.
fn unit_of(letter: char) -> Option<(Part, i128)> {
    Some(match letter {
        'y' | 'Y' | 'u' => (Part::Months, 12),
        'q' | 'Q' => (Part::Months, 3),
        'M' | 'L' => (Part::Months, 1),
        'w' | 'W' => (Part::Days, 7),
        'd' | 'D' => (Part::Days, 1),
        'h' | 'H' | 'k' | 'K' => (Part::Nanoseconds, 3_600 * SECOND),
        'm' => (Part::Nanoseconds, 60 * SECOND),
        's' => (Part::Nanoseconds, SECOND),
        'A' => (Part::Nanoseconds, SECOND / 1_000),
        'N' => (Part::Nanoseconds, 1),
        _ => return None,
    })
}

fn literal_of(token: Token) -> String {
    match token {
        Token::Field(letter, count) => letter.to_string().repeat(count),
        Token::Literal(character) => character.to_string(),
        Token::BeginOptional | Token::EndOptional => unreachable!("the simple dialect has no optional sections"),
    }
}

pub fn format(duration: &Duration, pattern: &str) -> Result<String> {
    let tokens = Pattern::new(pattern, Dialect::Simple)?.tokens;
    let units = Vec::from_iter(tokens.iter().filter_map(|token| match token {
        Token::Field(letter, _) => unit_of(*letter),
        _ => None,
    }));
    let written = |token: &Token| match *token {
        Token::Field('S' | 'n', count) => format!("{:0<count$.count$}", format!("{:09}", duration.nanoseconds)),
        Token::Field(letter, count) if let Some((part, size)) = unit_of(letter) => {
            let whole = match part {
                Part::Months => duration.months.into(),
                Part::Days => duration.days.into(),
                Part::Nanoseconds if size >= SECOND => i128::from(duration.seconds) * SECOND,
                Part::Nanoseconds => i128::from(duration.seconds) * SECOND + i128::from(duration.nanoseconds),
            };
            let larger = units.iter().filter(|unit| unit.0 == part && unit.1 > size);
            let rest = larger.map(|unit| unit.1).min().map_or(whole, |larger| whole % larger);
            format!("{:0count$}", rest / size)
        }
        other => literal_of(other),
    };
    Ok(tokens.iter().map(written).collect())
}

/// Returns none if the text does not fit the pattern.
pub fn parse(text: &str, pattern: &str) -> Result<Option<Duration>> {
    Ok(read(text, &Pattern::new(pattern, Dialect::Simple)?.tokens))
}

fn read(mut text: &str, tokens: &[Token]) -> Option<Duration> {
    let mut sums = [0_i128; 3];
    for token in tokens {
        let unsigned = text.strip_prefix('-').unwrap_or(text);
        let digits = unsigned.bytes().take(20).take_while(u8::is_ascii_digit).count();
        let (number, rest) = text.split_at(text.len() - unsigned.len() + digits);
        text = match *token {
            Token::Field('S' | 'n', _) => {
                let scale = 10_i128.pow(FRACTION_DIGITS.checked_sub(digits)? as u32);
                sums[Part::Nanoseconds as usize] += i128::from(number.parse::<u32>().ok()?) * scale;
                rest
            }
            Token::Field(letter, _) if let Some((part, size)) = unit_of(letter) => {
                sums[part as usize] += i128::from(number.parse::<i64>().ok()?) * size;
                rest
            }
            other => text.strip_prefix(&literal_of(other))?,
        };
    }
    let [months, days, nanoseconds] = sums;
    text.is_empty().then_some(Duration {
        months: months.try_into().ok()?,
        days: days.try_into().ok()?,
        seconds: nanoseconds.div_euclid(SECOND).try_into().ok()?,
        nanoseconds: nanoseconds.rem_euclid(SECOND) as u32,
    })
}

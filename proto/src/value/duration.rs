//! Durations from ISO 8601 text, `P1Y2M3W4DT5H6M7.5S`, with a sign before the whole or before any number.

use crate::v1::Duration;

/// Amounts are counted in billionths of their unit.
const BILLION: i128 = 1_000_000_000;
const SECONDS_PER_DAY: i128 = 86_400;
/// Of the mean Gregorian month: what Cypher takes a fraction of a month for.
const SECONDS_PER_MONTH: i128 = 2_629_746;

pub(super) fn parse(text: &str) -> Option<Duration> {
    let text = text.to_ascii_uppercase();
    let (sign, unsigned) = split_sign(&text);
    let body = unsigned
        .strip_prefix('P')
        .filter(|body| !body.is_empty() && !body.ends_with('T'))?;
    let (date, time) = body.split_once('T').unwrap_or((body, ""));
    let [years, months, weeks, days] = amounts(date, ['Y', 'M', 'W', 'D'])?;
    let [hours, minutes, seconds] = amounts(time, ['H', 'M', 'S'])?;
    let months = sign * (years * 12 + months);
    let days_in_nanos = sign * (weeks * 7 + days) * SECONDS_PER_DAY + months % BILLION * SECONDS_PER_MONTH;
    let day = SECONDS_PER_DAY * BILLION;
    let nanos = sign * ((hours * 60 + minutes) * 60 + seconds) + days_in_nanos % day;
    Some(Duration {
        months: (months / BILLION).try_into().ok()?,
        days: (days_in_nanos / day).try_into().ok()?,
        seconds: nanos.div_euclid(BILLION).try_into().ok()?,
        nanoseconds: nanos.rem_euclid(BILLION).try_into().ok()?,
    })
}

/// Each unit may stand once, in this order.
fn amounts<const N: usize>(mut text: &str, units: [char; N]) -> Option<[i128; N]> {
    let mut amounts = [0; N];
    for (amount, unit) in amounts.iter_mut().zip(units) {
        if let Some((number, rest)) = text.split_once(unit) {
            (*amount, text) = (billionths(number)?, rest);
        }
    }
    text.is_empty().then_some(amounts)
}

fn billionths(text: &str) -> Option<i128> {
    let (sign, digits) = split_sign(text);
    let (whole, fraction) = digits.split_once(['.', ',']).unwrap_or((digits, "0"));
    let fraction = super::calendar::parse_fraction(fraction, true)?;
    Some(sign * (i128::from(whole.parse::<u64>().ok()?) * BILLION + i128::from(fraction)))
}

fn split_sign(text: &str) -> (i128, &str) {
    text.strip_prefix('-').map_or((1, text), |rest| (-1, rest))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::value::calendar;

    #[test]
    fn units_add_up_and_fractions_go_to_the_smaller_ones() {
        for (text, printed) in [
            ("P1Y2M3W4DT5H6M7.5S", "P14M25DT18367.5S"),
            ("P14M-3DT-0.5S", "P14M-3DT-0.5S"),
            ("-P1DT1M", "P0M-1DT-60S"),
            ("P2.5W", "P0M17DT43200S"),
            ("P0.5M", "P0M15DT18873S"),
        ] {
            assert_eq!(calendar::duration(&parse(text).unwrap()), printed);
        }
    }

    #[test]
    fn what_is_no_duration_is_refused() {
        for text in [
            "",
            "P",
            "PT",
            "1D",
            "P1",
            "P1H",
            "P1D1Y",
            "P1D1D",
            "P18446744073709551615Y",
        ] {
            assert_eq!(parse(text), None, "{text}");
        }
    }
}

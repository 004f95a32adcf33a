//! Reads the texts of ISO 8601, with their separators or without.

use kotoba_graph::value::Value;

use super::calendar::{calendar_date, ordinal_date, quarter_date, week_date};
use super::duration::Sum;
use super::moment::{Form, Moment};
use super::zone::{Zone, parse_offset};
use super::{SECOND, invalid};
use crate::error::{ErrorKind, Result, quoted};

pub fn parse(form: Form, text: &str, now: i128) -> Result<Value> {
    let unreadable = || ErrorKind::Syntax.error(format!("{} cannot be parsed to a {form:?}", quoted(text)));
    let (plain, name) = match text.strip_suffix(']').and_then(|rest| rest.split_once('[')) {
        Some((plain, name)) if form.has_zone() => (plain, Some(Zone::parse(name)?)),
        _ => (text, None),
    };
    let (date, time) = match (form.has_date(), plain.split_once('T')) {
        (false, _) => (None, Some(plain.strip_prefix('T').unwrap_or(plain))),
        (true, Some((date, time))) if form.has_time() => (Some(date), Some(time)),
        (true, _) => (Some(plain), None),
    };
    let (time, offset) = match time.and_then(|time| time.split_at_checked(time.find(['Z', 'z', '+', '-'])?)) {
        Some((time, offset)) if form.has_zone() => (Some(time), Some(parse_offset(offset).ok_or_else(unreadable)?)),
        _ => (time, None),
    };
    let zone = match (name, offset) {
        (Some(named), Some(offset)) => Some(Zone { offset, ..named }),
        (Some(named), None) if form == Form::Time => Some(named.at_instant((now / i128::from(SECOND)) as i64)),
        (named, offset) => named.or(offset.map(Zone::fixed)),
    };
    let moment = Moment {
        date: date.map(|date| parse_date(date).ok_or_else(unreadable)?).transpose()?,
        time: time.map(|time| parse_time(time).ok_or_else(unreadable)).transpose()?,
        zone,
    };
    match moment.into_value(form)? {
        Value::DateTime(time) if offset.is_some_and(|offset| offset != time.offset_seconds) => Err(invalid(format!(
            "the offset of {} is not that of its zone",
            quoted(text)
        ))),
        value => Ok(value),
    }
}

/// Digits and nothing else.
fn number(text: &str) -> Option<i64> {
    text.parse()
        .ok()
        .filter(|_| text.bytes().all(|byte| byte.is_ascii_digit()))
}

/// One or two numbers, the second 1 where it is missing. Without a dash between them the first has `width` digits.
fn pair(text: &str, width: usize) -> Option<(i64, i64)> {
    match text.split_once('-').or_else(|| text.split_at_checked(width)) {
        Some((first, second)) if !second.is_empty() && second.len() <= 2 => Some((number(first)?, number(second)?)),
        _ => Some((number(text).filter(|_| text.len() <= width)?, 1)),
    }
}

/// None where the text has no date's form; an error where it has, and there is no such day.
fn parse_date(text: &str) -> Option<Result<i64>> {
    let (year, rest) = match text.strip_prefix(['+', '-']) {
        Some(unsigned) => text.split_at(1 + unsigned.find(['-', 'W', 'Q']).unwrap_or(unsigned.len())),
        None => text.split_at_checked(4)?,
    };
    let (year, rest) = (year.parse().ok()?, rest.strip_prefix('-').unwrap_or(rest));
    Some(match rest.bytes().next() {
        None => calendar_date(year, 1, 1),
        Some(b'W') => pair(&rest[1..], 2).map(|(week, day)| week_date(year, week, day))?,
        Some(b'Q') => pair(&rest[1..], 1).map(|(quarter, day)| quarter_date(year, quarter, day))?,
        Some(_) if rest.len() == 3 && !rest.contains('-') => ordinal_date(year, number(rest)?),
        Some(_) => pair(rest, 2).map(|(month, day)| calendar_date(year, month, day))?,
    })
}

fn parse_time(text: &str) -> Option<i64> {
    let (clock, fraction) = text.split_once(['.', ',']).unwrap_or((text, ""));
    let parts: Vec<&str> = match clock.contains(':') {
        true => clock.splitn(4, ':').collect(),
        false if clock.len() <= 6 => (0..clock.len())
            .step_by(2)
            .map(|at| clock.get(at..at + 2))
            .collect::<Option<_>>()?,
        false => return None,
    };
    if !(1..=3).contains(&parts.len()) || fraction.len() > 9 || (!fraction.is_empty() && parts.len() < 3) {
        return None;
    }
    let part = |at: usize, end: i64| {
        parts
            .get(at)
            .map_or(Some(0), |part| number(part))
            .filter(|part| *part < end)
    };
    Some((part(0, 24)? * 3_600 + part(1, 60)? * 60 + part(2, 60)?) * SECOND + number(&format!("{fraction:0<9}"))?)
}

pub fn parse_duration(text: &str) -> Result<Value> {
    let unreadable = || ErrorKind::Syntax.error(format!("{} cannot be parsed to a Duration", quoted(text)));
    sum_of(&text.to_uppercase()).ok_or_else(unreadable)?.into_value()
}

fn sum_of(text: &str) -> Option<Sum> {
    const DATE: [(char, &str); 4] = [('Y', "years"), ('M', "months"), ('W', "weeks"), ('D', "days")];
    const TIME: [(char, &str); 3] = [('H', "hours"), ('M', "minutes"), ('S', "seconds")];
    let sign = if text.starts_with('-') { -1 } else { 1 };
    let body = text.strip_prefix(['+', '-']).unwrap_or(text).strip_prefix('P')?;
    let (date, time) = body.split_once('T').unwrap_or((body, ""));
    if date.is_empty() && time.is_empty() {
        return None;
    }
    let mut sum = Sum::default();
    let mut add = |unit: &str, amount: &str| {
        let (whole, digits) = amount.split_once(['.', ',']).unwrap_or((amount, "0"));
        let fraction = format!("{}0.{digits}", if whole.starts_with('-') { "-" } else { "" });
        let fraction: f64 = fraction
            .parse()
            .ok()
            .filter(|_| digits.bytes().all(|byte| byte.is_ascii_digit()))?;
        sum.add_units(
            unit,
            i128::from(whole.parse::<i64>().ok()?) * sign,
            fraction * sign as f64,
        )
    };
    if body.ends_with(|c: char| c.is_ascii_digit()) {
        // As a date and a time: P2012-02-02T14:37:21.545.
        let (date, time) = (date.replace('-', ""), time.replace(':', ""));
        if !date.is_empty() {
            add("years", date.get(..4)?)
                .and(add("months", date.get(4..6)?))
                .and(add("days", date.get(6..)?))?;
        }
        if !time.is_empty() {
            add("hours", time.get(..2)?)
                .and(add("minutes", time.get(2..4)?))
                .and(add("seconds", time.get(4..)?))?;
        }
        return Some(sum);
    }
    for (mut rest, units) in [(date, &DATE[..]), (time, &TIME)] {
        for (letter, unit) in units {
            if let Some((amount, behind)) = rest.split_once(*letter) {
                add(unit, amount)?;
                rest = behind;
            }
        }
        rest.is_empty().then_some(())?;
    }
    Some(sum)
}

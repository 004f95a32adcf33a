//! Dates and times as Cypher, databases and spreadsheets write them, rewritten in ISO 8601.

use std::str::FromStr;

use jiff::civil::{Date, DateTime, Time};
use jiff::fmt::strtime::BrokenDownTime;
use kotoba_graph::value::zone::{offset_in_zone, offsets_of_local_time, zone_name};
use kotoba_proto::value::ValueType;
use kotoba_temporal::calendar::calendar_date;
use kotoba_temporal::{Reading, SECONDS_PER_DAY, parse_offset};

/// Forms that have one meaning, given a year of four digits.
const DATE_FORMATS: [&str; 14] = [
    "%Y-%m-%d",
    "%Y/%m/%d",
    "%Y.%m.%d",
    "%d.%m.%Y",
    "%d %B %Y",
    "%d %b %Y",
    "%d-%b-%Y",
    "%B %d, %Y",
    "%b %d, %Y",
    "%B %d %Y",
    "%b %d %Y",
    "%A, %B %d, %Y",
    "%G-W%V-%u",
    "%GW%V%u",
];
const TIME_FORMATS: [&str; 4] = ["%H:%M:%S%.f", "%H:%M", "%I:%M:%S %p", "%I:%M %p"];

/// A time zone as a header or a value gives it.
#[derive(Clone, Debug, PartialEq)]
pub(in crate::load) enum Zone {
    Offset(i32),
    Named(String),
}

impl FromStr for Zone {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let named = || zone_name(text).map(Zone::Named);
        let zone = offset(text).map(Zone::Offset).or_else(named);
        zone.ok_or_else(|| format!("{text:?} is not a time zone; write one such as +02:00 or Europe/Paris"))
    }
}

/// Checks that a format gives a whole date.
pub(in crate::load) fn parse_date_format(format: &str) -> Result<String, String> {
    let day = Date::constant(2024, 11, 23);
    let written = jiff::fmt::strtime::format(format, day).unwrap_or_default();
    match date_by(format, &written) {
        Some((read, "")) if read == day => Ok(format.to_owned()),
        Some(_) | None => Err(format!(
            "{format:?}: write day, month and year as in %d/%m/%Y; a time after the date needs no format"
        )),
    }
}

/// Whether day or month comes first, where a day above 12 shows it.
pub(super) fn format_shown_by(text: &str) -> Option<&'static str> {
    let formats = ["%d/%m/%Y", "%m/%d/%Y", "%d-%m-%Y", "%m-%d-%Y"];
    let mut fitting = formats.into_iter().filter(|format| date_by(format, text).is_some());
    fitting.next().filter(|_| fitting.next().is_none())
}

/// None where the text is in no known form of the type. A value without a zone is in that of its column, else in UTC.
pub(super) fn iso(
    value_type: &ValueType,
    text: &str,
    date_format: Option<&str>,
    zone: Option<&Zone>,
) -> Option<String> {
    let (date, rest) = match value_type {
        ValueType::LocalTime | ValueType::Time if !text.is_empty() => (Date::ZERO, text),
        _ => date(text, date_format)?,
    };
    let (rest, name) = match rest.strip_suffix(']') {
        Some(rest) => rest.split_once('[').map(|(rest, name)| (rest, Some(name)))?,
        None => (rest, None),
    };
    let (clock, stated) = rest.split_at(rest.find(['+', '-', 'Z', 'z', 'U', 'G']).unwrap_or(rest.len()));
    let time = time(clock.trim_start_matches(['T', 't', ',']).trim())?;
    let zone = match (stated, name) {
        ("", None) => zone.cloned(),
        ("", Some(name)) => Some(name.parse().ok()?),
        (stated, _) => Some(Zone::Offset(offset(stated)?)),
    };
    let days = calendar_date(date.year().into(), date.month().into(), date.day().into()).ok()?;
    let seconds = days * SECONDS_PER_DAY + time.duration_since(Time::MIN).as_secs();
    let nanoseconds = time.subsec_nanosecond().unsigned_abs();
    let mut reading = Reading::of_local(seconds, nanoseconds);
    match (value_type, &zone) {
        (ValueType::Date, None | Some(Zone::Offset(0))) if time == Time::MIN => reading.time = None,
        (ValueType::LocalTime | ValueType::LocalDateTime, None) => {}
        (ValueType::Time | ValueType::DateTime, None) => reading.offset = Some(0),
        (ValueType::Time, Some(Zone::Offset(offset))) => reading.offset = Some(*offset),
        (ValueType::DateTime, Some(Zone::Offset(offset))) => {
            reading.offset = Some(*offset);
            reading.zone = name;
        }
        (ValueType::DateTime, Some(Zone::Named(name))) => reading = in_zone(seconds, nanoseconds, name)?,
        _ => return None,
    }
    if matches!(value_type, ValueType::LocalTime | ValueType::Time) {
        reading.date = None;
    }
    Some(reading.to_string())
}

/// As in Cypher, a time that the clocks skip moves forward, and a time that comes twice is the earlier one.
fn in_zone(local_seconds: i64, nanoseconds: u32, name: &str) -> Option<Reading<'_>> {
    let (earlier_offset, _) = offsets_of_local_time(name, local_seconds)?;
    let instant = local_seconds - i64::from(earlier_offset);
    let offset = offset_in_zone(name, instant)?;
    Some(Reading {
        offset: Some(offset),
        zone: Some(name),
        ..Reading::of_local(instant + i64::from(offset), nanoseconds)
    })
}

/// The date that a text begins with, and the rest.
fn date<'a>(text: &'a str, format: Option<&str>) -> Option<(Date, &'a str)> {
    let found = format
        .into_iter()
        .chain(DATE_FORMATS)
        .find_map(|format| date_by(format, text));
    found.or_else(|| short_iso_date(text))
}

fn date_by<'a>(format: &str, text: &'a str) -> Option<(Date, &'a str)> {
    let (parsed, length) = BrokenDownTime::parse_prefix(format, text).ok()?;
    let (date, rest) = (parsed.to_date().ok()?, text.get(length..)?);
    // `%Y` takes two digits, too, and `01/02/03` would be a day of the year 1.
    (date.year() >= 1000 && (rest.is_empty() || rest.starts_with(['T', 't', ' ', ',']))).then_some((date, rest))
}

/// `20240229`, `2024-060`, and the first day of `2024-02`, `2024-W09` and `2024`.
fn short_iso_date(text: &str) -> Option<(Date, &str)> {
    let (date, rest) = text.split_at(text.find(['T', ' ']).unwrap_or(text.len()));
    let (format, completion) = match date.as_bytes() {
        [_, _, _, _] if rest.is_empty() => ("%Y-%m-%d", "-01-01"),
        [_, _, _, _, b'-', _, _] => ("%Y-%m-%d", "-01"),
        [_, _, _, _, b'-', b'W', _, _] => ("%G-W%V-%u", "-1"),
        [_, _, _, _, b'-', _, _, _] => ("%Y-%j", ""),
        [_, _, _, _, _, _, _, _] => ("%Y%m%d", ""),
        _ => return None,
    };
    Some((date_by(format, &format!("{date}{completion}"))?.0, rest))
}

fn time(text: &str) -> Option<Time> {
    if text.is_empty() {
        return Some(Time::MIN);
    }
    let compact = || {
        format!("2000-01-01T{text}")
            .parse::<DateTime>()
            .ok()
            .map(|local| local.time())
    };
    TIME_FORMATS
        .iter()
        .find_map(|format| Time::strptime(format, text).ok())
        .or_else(compact)
}

/// Seconds east of UTC.
fn offset(text: &str) -> Option<i32> {
    if matches!(text, "UTC" | "GMT") {
        Some(0)
    } else {
        parse_offset(text)
    }
}

//! Dates, times and durations in the words of ISO 8601.

use kotoba_graph::value::{Duration, Value};

use super::SECOND;
use super::calendar::Civil;
use super::duration::parts_of;
use super::moment::Moment;

/// None of a value of another type.
pub fn temporal_text(value: &Value) -> Option<String> {
    if let Value::Duration(duration) = value {
        return Some(duration_text(*duration));
    }
    let (_, Moment { date, time, zone }) = Moment::of(value)?;
    let parts: Vec<String> = date.map(date_text).into_iter().chain(time.map(time_text)).collect();
    let offset = zone.as_ref().map(|zone| offset_text(zone.offset));
    let name = zone.and_then(|zone| zone.name).map(|name| format!("[{name}]"));
    Some(parts.join("T") + &offset.unwrap_or_default() + &name.unwrap_or_default())
}

fn date_text(days: i64) -> String {
    let Civil { year, month, day } = Civil::of(days);
    match year {
        0..=9_999 => format!("{year:04}-{month:02}-{day:02}"),
        _ => format!("{year:+05}-{month:02}-{day:02}"),
    }
}

/// Without seconds where there are none, and with three, six or nine digits of them.
fn time_text(nanoseconds: i64) -> String {
    let (seconds, fraction) = (nanoseconds / SECOND, nanoseconds % SECOND);
    let minute = format!("{:02}:{:02}", seconds / 3_600, seconds / 60 % 60);
    match (seconds % 60, fraction) {
        (0, 0) => minute,
        (second, 0) => format!("{minute}:{second:02}"),
        (second, _) => {
            let digits = format!("{fraction:09}");
            let length = digits.trim_end_matches('0').len().next_multiple_of(3);
            format!("{minute}:{second:02}.{}", &digits[..length])
        }
    }
}

pub(super) fn offset_text(offset: i32) -> String {
    let sign = if offset < 0 { '-' } else { '+' };
    match offset {
        0 => "Z".to_owned(),
        _ => format!("{sign}{}", time_text(i64::from(offset).abs() * SECOND)),
    }
}

fn duration_text(duration: Duration) -> String {
    let [months, days, nanoseconds] = parts_of(duration).map(|(_, count)| count);
    let part = |count: i128, unit: char| {
        if count == 0 {
            String::new()
        } else {
            format!("{count}{unit}")
        }
    };
    let second = i128::from(SECOND);
    let (minutes, rest) = (nanoseconds / (60 * second), nanoseconds % (60 * second));
    let mut text = format!(
        "P{}{}{}",
        part(months / 12, 'Y'),
        part(months % 12, 'M'),
        part(days, 'D')
    );
    if nanoseconds != 0 {
        text += &format!("T{}{}", part(minutes / 60, 'H'), part(minutes % 60, 'M'));
    }
    if rest != 0 {
        let fraction = format!(".{:09}", rest.abs() % second);
        let fraction = fraction.trim_end_matches('0').trim_end_matches('.');
        text += &format!("{}{}{fraction}S", if rest < 0 { "-" } else { "" }, rest.abs() / second);
    }
    if text == "P" { "PT0S".to_owned() } else { text }
}

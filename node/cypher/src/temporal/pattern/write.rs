//! Writes a date or a time by a pattern.

use kotoba_graph::value::Duration;
use kotoba_graph::value::zone::abbreviation_in_zone;
use kotoba_temporal::calendar::{Civil, first_of_month, weekday};
use kotoba_temporal::{SECOND, offset_text};

use super::tokens::{Dialect, MONTHS, Pattern, Token, WEEKDAYS, first_of_week, unsupported, week_of};
use crate::error::Result;
use crate::temporal::{Moment, Zone, invalid};

pub fn format(moment: &Moment, pattern: &str, dialect: Dialect) -> Result<String> {
    let moment = if pattern.eq_ignore_ascii_case("iso_instant") {
        &Moment::at(moment.instant(), Some(&Zone::UTC))?
    } else {
        moment
    };
    let Pattern { tokens, dialect } = Pattern::new(pattern, dialect)?;
    let mut text = String::new();
    // Each open optional section has its position in the text, and a flag that is true if it lacks a field.
    let mut sections = Vec::<(usize, bool)>::new();
    for token in tokens {
        match token {
            Token::Literal(character) => text.push(character),
            Token::BeginOptional => sections.push((text.len(), false)),
            Token::EndOptional => {
                if let Some((start, true)) = sections.pop() {
                    text.truncate(start);
                }
            }
            Token::Field(letter, count) => match (field(moment, letter, count, dialect)?, sections.last_mut()) {
                (Some(written), _) => text += &written,
                (None, Some((_, is_lacking))) => *is_lacking = true,
                (None, None) => {
                    let message =
                        format!("the letter {letter} of the format needs a part that the value does not have");
                    return Err(invalid(message));
                }
            },
        }
    }
    Ok(text)
}

/// Writes the components of a duration as APOC does. Days never become months, and hours never become days.
pub fn format_duration(duration: &Duration, pattern: &str) -> Result<String> {
    let nanoseconds = i64::from(duration.nanoseconds);
    let mut text = String::new();
    for token in Pattern::new(pattern, Dialect::Formatter)?.tokens {
        let (number, count) = match token {
            Token::Field('y' | 'Y' | 'u', count) => (duration.months / 12, count),
            Token::Field('M' | 'L', count) => (duration.months % 12, count),
            Token::Field('d' | 'D', count) => (duration.days, count),
            Token::Field('H' | 'h' | 'k' | 'K', count) => (duration.seconds / 3_600, count),
            Token::Field('m', count) => (duration.seconds / 60 % 60, count),
            Token::Field('s', count) => (duration.seconds % 60, count),
            Token::Field(letter @ ('S' | 'f' | 'n'), count) => {
                text += &time_field(nanoseconds, letter, count, Dialect::Formatter);
                continue;
            }
            Token::Field(letter, _) => return Err(unsupported(letter)),
            Token::Literal(character) => {
                text.push(character);
                continue;
            }
            Token::BeginOptional | Token::EndOptional => continue,
        };
        text += &format!("{number:0count$}");
    }
    Ok(text)
}

/// Returns `None` if the value lacks the date, the time or the zone that the field needs.
fn field(moment: &Moment, letter: char, count: usize, dialect: Dialect) -> Result<Option<String>> {
    match letter {
        'G' | 'y' | 'u' | 'Y' | 'Q' | 'q' | 'M' | 'L' | 'w' | 'W' | 'd' | 'D' | 'F' | 'E' | 'e' | 'c' => {
            Ok(moment.date.map(|date| date_field(date, letter, count, dialect)))
        }
        'a' | 'H' | 'k' | 'K' | 'h' | 'm' | 's' | 'S' | 'f' | 'n' | 'N' | 'A' => {
            Ok(moment.time.map(|time| time_field(time, letter, count, dialect)))
        }
        'X' | 'x' | 'Z' | 'O' | 'z' | 'V' | 'v' => {
            let written = |zone| zone_field(moment, zone, letter, count, dialect);
            moment.zone.as_ref().map(written).transpose()
        }
        _ => Err(unsupported(letter)),
    }
}

fn date_field(date: i64, letter: char, count: usize, dialect: Dialect) -> String {
    let is_simple = dialect == Dialect::Simple;
    let civil = Civil::of(date);
    let name = |full: &str| match count {
        ..=3 => full[..3].to_owned(),
        5 if !is_simple => full[..1].to_owned(),
        _ => full.to_owned(),
    };
    let number = match letter {
        'G' => return if civil.year > 0 { "AD" } else { "BC" }.to_owned(),
        'u' if is_simple => weekday(date),
        'y' | 'u' if count == 2 => civil.year.rem_euclid(100),
        'y' | 'u' => civil.year,
        'Y' if count == 2 => week_of(date).0.rem_euclid(100),
        'Y' => week_of(date).0,
        'Q' | 'q' if count == 3 => return format!("Q{}", civil.quarter()),
        'Q' | 'q' if count == 4 => {
            return format!("{} quarter", ["1st", "2nd", "3rd", "4th"][civil.quarter() as usize - 1]);
        }
        'Q' | 'q' => civil.quarter(),
        'M' | 'L' if count >= 3 => return name(MONTHS[civil.month as usize - 1]),
        'M' | 'L' => civil.month,
        'w' => week_of(date).1,
        'W' => (first_of_week(date) - first_of_week(date - civil.day + 1)) / 7 + 1,
        'D' => date - first_of_month(civil.year, 1) + 1,
        'F' if is_simple => (civil.day - 1) / 7 + 1,
        'F' => (civil.day - 1) % 7 + 1,
        'e' | 'c' if count <= 2 => weekday(date) % 7 + 1,
        'E' | 'e' | 'c' => return name(WEEKDAYS[weekday(date) as usize - 1]),
        _ => civil.day,
    };
    format!("{number:0count$}")
}

fn time_field(time: i64, letter: char, count: usize, dialect: Dialect) -> String {
    const MILLISECOND: i64 = SECOND / 1_000;
    let hour = time / (3_600 * SECOND);
    let fraction = format!("{:09}", time % SECOND);
    let number = match letter {
        'a' => return if hour < 12 { "AM" } else { "PM" }.to_owned(),
        'H' => hour,
        'k' => (hour + 23) % 24 + 1,
        'K' => hour % 12,
        'h' => (hour + 11) % 12 + 1,
        'm' => time / (60 * SECOND) % 60,
        'S' if dialect == Dialect::Simple => time % SECOND / MILLISECOND,
        'S' => return format!("{fraction:0<count$.count$}"),
        'f' => {
            return format!(".{fraction}")
                .trim_end_matches('0')
                .trim_end_matches('.')
                .to_owned();
        }
        'n' => time % SECOND,
        'N' => time,
        'A' => time / MILLISECOND,
        _ => time / SECOND % 60,
    };
    format!("{number:0count$}")
}

fn zone_field(moment: &Moment, zone: &Zone, letter: char, count: usize, dialect: Dialect) -> Result<String> {
    let is_simple = dialect == Dialect::Simple;
    let offset = zone.offset_of((moment.local() / i128::from(SECOND)) as i64);
    let sign = if offset < 0 { '-' } else { '+' };
    let hours = offset.abs() / 3_600;
    let minutes = offset.abs() / 60 % 60;
    let with_colon = format!("{sign}{hours:02}:{minutes:02}");
    Ok(match (letter, count, &zone.name) {
        ('v', _, name) => name.as_ref().map(|name| format!("[{name}]")).unwrap_or_default(),
        ('V', _, Some(name)) => name.clone(),
        ('z', _, Some(name)) => abbreviation(moment, name, count)?,
        ('z', _, None) if is_simple && offset == 0 => "UTC".to_owned(),
        ('z', _, None) if is_simple => format!("GMT{with_colon}"),
        ('V' | 'z', _, None) => offset_text(offset),
        ('Z', _, _) if is_simple || count < 4 => format!("{sign}{hours:02}{minutes:02}"),
        ('O', _, _) | ('Z', 4, _) if offset == 0 => "GMT".to_owned(),
        ('O' | 'Z', 4, _) => format!("GMT{with_colon}"),
        ('O', _, _) if minutes == 0 => format!("GMT{sign}{hours}"),
        ('O', _, _) => format!("GMT{sign}{hours}:{minutes:02}"),
        ('X' | 'Z', _, _) if offset == 0 => "Z".to_owned(),
        (_, 1, _) if minutes == 0 => format!("{sign}{hours:02}"),
        (_, 3 | 5, _) => with_colon,
        _ => format!("{sign}{hours:02}{minutes:02}"),
    })
}

/// The time zone database has no long names, and has only an offset such as `-03` for many zones.
fn abbreviation(moment: &Moment, zone: &str, count: usize) -> Result<String> {
    let seconds = moment.instant().div_euclid(SECOND.into()) as i64;
    let is_name = |name: &String| count < 4 && name.chars().all(char::is_alphabetic);
    let message = || {
        invalid(format!(
            "the format needs a name for the zone {zone} that is not known: use XXX or VV"
        ))
    };
    abbreviation_in_zone(zone, seconds).filter(is_name).ok_or_else(message)
}

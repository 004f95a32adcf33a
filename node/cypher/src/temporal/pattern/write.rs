//! Writes a date or a time by a pattern.

use kotoba_graph::value::Duration;
use kotoba_graph::value::zone::abbreviation_in_zone;
use kotoba_temporal::calendar::{week_of, weekday};
use kotoba_temporal::{SECOND, offset_text};

use super::calendar::{Calendar, first_of_week};
use super::tokens::{Dialect, ERAS, FULL_ERAS, HALVES_OF_DAY, MONTHS, Pattern, Token, WEEKDAYS, unsupported};
use super::zone::at_instant_in_simple;
use crate::error::Result;
use crate::temporal::{Moment, Zone, invalid, out_of_range};

/// Writes an instant, in nanoseconds since the epoch, as `SimpleDateFormat` does.
pub fn format_instant(instant: i128, zone: &Zone, pattern: &str) -> Result<String> {
    let seconds = i64::try_from(instant.div_euclid(SECOND.into())).map_err(|_| out_of_range())?;
    let zone = at_instant_in_simple(zone, seconds);
    let mut moment = Moment::at(instant, Some(&Zone::fixed(zone.offset)))?;
    moment.zone = Some(zone);
    format(&moment, pattern, Dialect::Simple)
}

/// Writes a moment. Its zone must have the offset that is to be written.
pub fn format(moment: &Moment, pattern: &str, dialect: Dialect) -> Result<String> {
    let moment = if is_in_utc(pattern) {
        &Moment::at(instant_of(moment), Some(&Zone::UTC))?
    } else {
        moment
    };
    format_fields(pattern, dialect, |letter, count, dialect| {
        field(moment, letter, count, dialect)
    })
}

/// Returns whether a pattern moves a moment to UTC before it writes the fields.
pub(super) fn is_in_utc(pattern: &str) -> bool {
    pattern.eq_ignore_ascii_case("iso_instant")
}

/// Writes a pattern with the text that `field` gives for each letter and its count.
pub(super) fn format_fields(
    pattern: &str,
    dialect: Dialect,
    field: impl Fn(char, usize, Dialect) -> Result<Option<String>>,
) -> Result<String> {
    let Pattern { tokens, dialect, .. } = Pattern::new(pattern, dialect)?.without_own_letters()?;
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
            Token::Field(letter, count) => match (field(letter, count, dialect)?, sections.last_mut()) {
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
    // A section that is still open ends with the pattern.
    if let Some((start, _)) = sections.iter().find(|(_, is_lacking)| *is_lacking) {
        text.truncate(*start);
    }
    Ok(text)
}

fn instant_of(moment: &Moment) -> i128 {
    let offset = moment.zone.as_ref().map_or(0, |zone| zone.offset);
    moment.local() - i128::from(offset) * i128::from(SECOND)
}

/// Writes the components of a duration as APOC does. Days never become months, and hours never become days.
pub fn format_duration(duration: &Duration, pattern: &str) -> Result<String> {
    let nanoseconds = i64::from(duration.nanoseconds);
    let mut text = String::new();
    let pattern = Pattern::new(pattern, Dialect::Formatter)?.without_own_letters()?;
    for token in pattern.tokens {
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
            // A duration has no zone.
            Token::Field('X' | 'Z' | 'r', _) if pattern.is_named => continue,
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
pub(super) fn field(moment: &Moment, letter: char, count: usize, dialect: Dialect) -> Result<Option<String>> {
    match letter {
        'G' | 'y' | 'u' | 'Y' | 'Q' | 'q' | 'M' | 'L' | 'w' | 'W' | 'd' | 'D' | 'F' | 'E' | 'e' | 'c' | 'I' | 'J'
        | 'j' => Ok(moment.date.map(|date| date_field(date, letter, count, dialect))),
        'a' | 'H' | 'k' | 'K' | 'h' | 'm' | 's' | 'S' | 'f' | 'i' | 'n' | 'N' | 'A' => {
            Ok(moment.time.map(|time| time_field(time, letter, count, dialect)))
        }
        'X' | 'x' | 'Z' | 'O' | 'z' | 'V' | 'r' | 'o' => {
            let written = |zone| zone_field(moment, zone, letter, count, dialect);
            moment.zone.as_ref().map(written).transpose()
        }
        _ => Err(unsupported(letter)),
    }
}

fn date_field(date: i64, letter: char, count: usize, dialect: Dialect) -> String {
    let is_simple = dialect == Dialect::Simple;
    let calendar = if is_simple {
        Calendar::Historical
    } else {
        Calendar::Gregorian
    };
    let civil = calendar.civil(date);
    let era = usize::from(civil.year > 0);
    let year_text = |year: i64| match count {
        2 => format!("{:02}", year.abs() % 100),
        _ if year < 0 => format!("-{:0count$}", -year),
        4.. if !is_simple && year.to_string().len() > count => format!("+{year}"),
        _ => format!("{year:0count$}"),
    };
    let name = |full: &str| match count {
        ..=3 => full[..3].to_owned(),
        5 if !is_simple => full[..1].to_owned(),
        _ => full.to_owned(),
    };
    let number = match letter {
        'G' if count == 4 && !is_simple => return FULL_ERAS[era].to_owned(),
        'G' if count == 5 && !is_simple => return ERAS[era][..1].to_owned(),
        'G' => return ERAS[era].to_owned(),
        'u' if is_simple => weekday(date),
        'u' => return year_text(civil.year),
        'y' => return year_text(civil.year.max(1 - civil.year)),
        'Y' => return year_text(calendar.week_of(date).0),
        'I' => return year_text(week_of(date).0),
        'J' => week_of(date).1,
        'j' => weekday(date),
        'Q' | 'q' if count == 3 => return format!("Q{}", civil.quarter()),
        'Q' | 'q' if count == 4 => {
            return format!("{} quarter", ["1st", "2nd", "3rd", "4th"][civil.quarter() as usize - 1]);
        }
        'Q' | 'q' if count == 5 => return civil.quarter().to_string(),
        'Q' | 'q' => civil.quarter(),
        'M' | 'L' if count >= 3 => return name(MONTHS[civil.month as usize - 1]),
        'M' | 'L' => civil.month,
        'w' => calendar.week_of(date).1,
        'W' => (first_of_week(date) - first_of_week(date - civil.day + 1)) / 7 + 1,
        'D' => date - calendar.date(civil.year, 1, 1) + 1,
        'F' if dialect == Dialect::Apoc => (civil.day - 1) % 7 + 1,
        'F' => (civil.day - 1) / 7 + 1,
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
        'a' => return HALVES_OF_DAY[usize::from(hour >= 12)].to_owned(),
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
        'i' => {
            return format!(".{fraction}")
                .trim_end_matches("000")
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
    let offset = zone.offset;
    let sign = if offset < 0 { '-' } else { '+' };
    let hours = offset.abs() / 3_600;
    let minutes = offset.abs() / 60 % 60;
    let with_colon = format!("{sign}{hours:02}:{minutes:02}");
    let seconds = offset.abs() % 60;
    let with_seconds = |text: &str, separator: &str| match seconds {
        0 => text.to_owned(),
        _ => format!("{text}{separator}{seconds:02}"),
    };
    Ok(match (letter, count, &zone.name) {
        ('r', _, name) => name.as_ref().map(|name| format!("[{name}]")).unwrap_or_default(),
        ('V', _, Some(name)) => name.clone(),
        ('z', 4.., Some(_)) => {
            return Err(invalid(
                "the long names of time zones are not supported: use z, XXX or VV",
            ));
        }
        ('z', _, Some(name)) => match abbreviation(moment, name) {
            // `SimpleDateFormat` does not use the offset of local mean time.
            Some(abbreviation) if !(is_simple && abbreviation == "LMT") => abbreviation,
            _ if offset == 0 => "GMT".to_owned(),
            _ => format!("GMT{with_colon}"),
        },
        ('z', _, None) if is_simple && offset == 0 => "UTC".to_owned(),
        ('z', _, None) if is_simple => format!("GMT{with_colon}"),
        ('V' | 'z', _, None) => offset_text(offset),
        ('o', _, _) if offset == 0 => "GMT".to_owned(),
        ('Z', _, _) if is_simple || count < 4 => format!("{sign}{hours:02}{minutes:02}"),
        ('O', _, _) | ('Z', 4, _) if offset == 0 => "GMT".to_owned(),
        ('O' | 'Z', 4, _) => with_seconds(&format!("GMT{with_colon}"), ":"),
        ('O', _, _) if minutes == 0 && seconds == 0 => format!("GMT{sign}{hours}"),
        ('O', _, _) => with_seconds(&format!("GMT{sign}{hours}:{minutes:02}"), ":"),
        ('X' | 'Z', _, _) if offset == 0 => "Z".to_owned(),
        ('X' | 'x', 1, _) if minutes == 0 || is_simple => format!("{sign}{hours:02}"),
        (_, 3, _) => with_colon,
        (_, 4, _) => with_seconds(&format!("{sign}{hours:02}{minutes:02}"), ""),
        (_, 5, _) => with_seconds(&with_colon, ":"),
        _ => format!("{sign}{hours:02}{minutes:02}"),
    })
}

/// Returns the abbreviation of a zone. For many zones, the time zone database has only an offset such as `-03`.
fn abbreviation(moment: &Moment, zone: &str) -> Option<String> {
    let seconds = instant_of(moment).div_euclid(SECOND.into()) as i64;
    abbreviation_in_zone(zone, seconds).filter(|name| name.chars().all(char::is_alphabetic))
}

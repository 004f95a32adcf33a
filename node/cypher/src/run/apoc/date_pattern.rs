//! Writes and reads dates and times by the patterns of Java, such as `yyyy-MM-dd HH:mm`. Names are in English.

use kotoba_temporal::calendar::{Civil, first_of_month, week_of, weekday};
use kotoba_temporal::{DAY, SECOND, offset_text, parse_offset};

use super::failure;
use crate::error::{Error, Result, quoted};
use crate::temporal::{self, Form, Moment, Zone};

const MAX_PATTERN_BYTES: usize = 1 << 10;
/// A year of two digits is read as one of the hundred years from this one on.
const FIRST_SHORT_YEAR: i64 = 1950;
const MONTHS: [&str; 12] = [
    "January",
    "February",
    "March",
    "April",
    "May",
    "June",
    "July",
    "August",
    "September",
    "October",
    "November",
    "December",
];
const WEEKDAYS: [&str; 7] = [
    "Monday",
    "Tuesday",
    "Wednesday",
    "Thursday",
    "Friday",
    "Saturday",
    "Sunday",
];
/// These formats use two letters that Java lacks. `f` is a fraction without trailing zeros, and `v` is a zone's name in
/// brackets. Both are empty if there is nothing to write.
const NAMED: [(&str, &str); 19] = [
    ("iso_date", "yyyy-MM-dd"),
    ("iso_local_date", "yyyy-MM-dd"),
    ("iso_local_time", "HH:mm:ssf"),
    ("iso_time", "HH:mm:ssf"),
    ("iso_offset_time", "HH:mm:ssfXXX"),
    ("iso_local_date_time", "yyyy-MM-dd'T'HH:mm:ssf"),
    ("iso_offset_date_time", "yyyy-MM-dd'T'HH:mm:ssfXXX"),
    ("iso_zoned_date_time", "yyyy-MM-dd'T'HH:mm:ssfXXXv"),
    ("iso_date_time", "yyyy-MM-dd'T'HH:mm:ssfXXXv"),
    ("iso_instant", "yyyy-MM-dd'T'HH:mm:ssfXXX"),
    ("basic_iso_date", "yyyyMMdd"),
    ("basic_date", "yyyyMMdd"),
    ("date", "yyyy-MM-dd"),
    ("date_time", "yyyy-MM-dd'T'HH:mm:ss.SSSXXX"),
    ("date_time_no_millis", "yyyy-MM-dd'T'HH:mm:ssXXX"),
    ("date_hour_minute", "yyyy-MM-dd'T'HH:mm"),
    ("date_hour_minute_second", "yyyy-MM-dd'T'HH:mm:ss"),
    ("hour_minute", "HH:mm"),
    ("hour_minute_second", "HH:mm:ss"),
];

#[derive(Clone, Copy)]
enum Token {
    Literal(char),
    /// A letter, and how often it is repeated.
    Field(char, usize),
}

fn tokens(pattern: &str) -> Result<Vec<Token>> {
    if pattern.len() > MAX_PATTERN_BYTES {
        return Err(failure(format!("a format can have at most {MAX_PATTERN_BYTES} bytes")));
    }
    let named = NAMED.iter().find(|(name, _)| name.eq_ignore_ascii_case(pattern));
    let mut characters = named.map_or(pattern, |(_, pattern)| pattern).chars().peekable();
    let mut tokens = Vec::new();
    let mut is_quoted = false;
    while let Some(character) = characters.next() {
        if character == '\'' && characters.next_if_eq(&'\'').is_none() {
            is_quoted = !is_quoted;
        } else if is_quoted || !character.is_ascii_alphabetic() {
            tokens.push(Token::Literal(character));
        } else {
            let repeats = std::iter::from_fn(|| characters.next_if_eq(&character)).count();
            tokens.push(Token::Field(character, 1 + repeats));
        }
    }
    Ok(tokens)
}

fn unsupported(letter: char) -> Error {
    failure(format!(
        "the letter {letter} is not supported in a format: put text in single quotes"
    ))
}

pub fn format(moment: &Moment, pattern: &str) -> Result<String> {
    let instant_in_utc;
    let moment = if pattern.eq_ignore_ascii_case("iso_instant") {
        instant_in_utc = Moment::at(moment.instant(), Some(&Zone::UTC))?;
        &instant_in_utc
    } else {
        moment
    };
    let written = |token| match token {
        Token::Literal(character) => Ok(character.to_string()),
        Token::Field(letter, count) => field(moment, letter, count),
    };
    tokens(pattern)?.into_iter().map(written).collect()
}

fn field(moment: &Moment, letter: char, count: usize) -> Result<String> {
    let missing = |part| failure(format!("the letter {letter} of the format needs a value with a {part}"));
    let date = || moment.date.ok_or_else(|| missing("date"));
    let civil = || date().map(Civil::of);
    let time = || moment.time.ok_or_else(|| missing("time"));
    let hour = || time().map(|time| time / (3_600 * SECOND));
    let zone = || moment.zone.as_ref().ok_or_else(|| missing("time zone"));
    let offset = || zone().map(|zone| zone.offset_of((moment.local() / i128::from(SECOND)) as i64));
    let name = |full: &str| full[..if count < 4 { 3 } else { full.len() }].to_owned();
    let number = match letter {
        'y' | 'u' if count == 2 => civil()?.year.rem_euclid(100),
        'y' | 'u' => civil()?.year,
        'Y' if count == 2 => week_of(date()?).0.rem_euclid(100),
        'Y' => week_of(date()?).0,
        'Q' => civil()?.quarter(),
        'M' | 'L' if count >= 3 => return Ok(name(MONTHS[civil()?.month as usize - 1])),
        'M' | 'L' => civil()?.month,
        'w' => week_of(date()?).1,
        'd' => civil()?.day,
        'D' => date()? - first_of_month(civil()?.year, 1) + 1,
        'E' => return Ok(name(WEEKDAYS[weekday(date()?) as usize - 1])),
        'a' => return Ok(if hour()? < 12 { "AM" } else { "PM" }.to_owned()),
        'H' => hour()?,
        'k' => (hour()? + 23) % 24 + 1,
        'K' => hour()? % 12,
        'h' => (hour()? + 11) % 12 + 1,
        'm' => time()? / (60 * SECOND) % 60,
        's' => time()? / SECOND % 60,
        'S' => return Ok(format!("{:0<count$.count$}", format!("{:09}", time()? % SECOND))),
        'f' => {
            return Ok(format!(".{:09}", time()? % SECOND)
                .trim_end_matches('0')
                .trim_end_matches('.')
                .to_owned());
        }
        'X' | 'x' | 'Z' => return Ok(written_offset(offset()?, letter, count)),
        'V' | 'z' if zone()?.name.is_none() && offset()? == 0 && letter == 'z' => return Ok("UTC".to_owned()),
        'V' | 'z' => return Ok(zone()?.name.clone().unwrap_or(offset_text(offset()?))),
        'v' => {
            return Ok(zone()?
                .name
                .as_ref()
                .map(|name| format!("[{name}]"))
                .unwrap_or_default());
        }
        _ => return Err(unsupported(letter)),
    };
    Ok(format!("{number:0count$}"))
}

fn written_offset(offset: i32, letter: char, count: usize) -> String {
    let sign = if offset < 0 { '-' } else { '+' };
    let (hours, minutes) = (offset.abs() / 3_600, offset.abs() / 60 % 60);
    match (letter, count) {
        ('X', _) if offset == 0 => "Z".to_owned(),
        ('X' | 'x', 1) if minutes == 0 => format!("{sign}{hours:02}"),
        ('X' | 'x', 3 | 5) | ('Z', 5) => format!("{sign}{hours:02}:{minutes:02}"),
        _ => format!("{sign}{hours:02}{minutes:02}"),
    }
}

/// Missing fields are those of the beginning of 1970. Text after the pattern's end is ignored, as it is in Java.
pub fn parse(text: &str, pattern: &str) -> Result<Moment> {
    let mismatch = || failure(format!("{} does not fit the format {}", quoted(text), quoted(pattern)));
    if pattern.to_lowercase().starts_with("iso_") && !pattern.to_lowercase().ends_with("l_time") {
        let value = temporal::parse(Form::DateTime, text, 0).map_err(|_| mismatch())?;
        return Ok(Moment::of(&value).ok_or_else(mismatch)?.1);
    }
    let tokens = tokens(pattern)?;
    let mut reader = Reader {
        rest: text,
        civil: Civil::of(0),
        time: 0,
        zone: None,
    };
    for (position, token) in tokens.iter().enumerate() {
        let read = match *token {
            Token::Literal(character) => reader.rest.strip_prefix(character).map(|rest| reader.rest = rest),
            Token::Field(letter, _) if !"yuYMLdDEaHkKhmsSfXxZzV".contains(letter) => return Err(unsupported(letter)),
            Token::Field(letter, count) => {
                let touches_next = matches!(tokens.get(position + 1), Some(Token::Field(..)));
                reader.field(letter, count, touches_next)
            }
        };
        read.ok_or_else(mismatch)?;
    }
    let Reader { civil, time, zone, .. } = reader;
    Ok(Moment {
        date: Some(first_of_month(civil.year, civil.month) + civil.day - 1 + time / DAY),
        time: Some(time % DAY),
        zone,
    })
}

struct Reader<'t> {
    rest: &'t str,
    civil: Civil,
    /// In nanoseconds.
    time: i64,
    zone: Option<Zone>,
}

impl<'t> Reader<'t> {
    /// A number that touches the next field has exactly as many digits as its letters.
    fn field(&mut self, letter: char, count: usize, touches_next: bool) -> Option<()> {
        const HOUR: i64 = 3_600 * SECOND;
        match letter {
            'M' | 'L' if count >= 3 => self.civil.month = 1 + self.name(&MONTHS)? as i64,
            'E' => drop(self.name(&WEEKDAYS)?),
            'a' => self.time += 12 * HOUR * self.name(&["AM", "PM"])? as i64,
            'X' | 'x' | 'Z' | 'z' | 'V' => {
                let name = self.take(usize::MAX, |c| c.is_ascii_alphanumeric() || "+-:/_".contains(c));
                let offset = matches!(name, "UTC" | "GMT")
                    .then_some(0)
                    .or_else(|| parse_offset(name));
                self.zone = Some(offset.map(Zone::fixed).or_else(|| Zone::parse(name).ok())?);
            }
            'f' if self.take(1, |c| c == '.').is_empty() => {}
            'S' | 'f' => {
                let digits = self.take(9, |c| c.is_ascii_digit());
                self.time += format!("{digits:0<9}")
                    .parse::<i64>()
                    .ok()
                    .filter(|_| !digits.is_empty())?;
            }
            _ => {
                let digits = self.take(if touches_next { count.clamp(2, 4) } else { 4 }, |c| c.is_ascii_digit());
                let number: i64 = digits.parse().ok()?;
                match letter {
                    'y' | 'u' | 'Y' if count <= 2 && digits.len() == 2 => {
                        self.civil.year = FIRST_SHORT_YEAR + (number - FIRST_SHORT_YEAR).rem_euclid(100);
                    }
                    'y' | 'u' | 'Y' => self.civil.year = number,
                    'M' | 'L' => self.civil.month = number,
                    'd' | 'D' => self.civil.day = number,
                    'H' | 'K' => self.time += number * HOUR,
                    'k' => self.time += number % 24 * HOUR,
                    'h' => self.time += number % 12 * HOUR,
                    'm' => self.time += number * 60 * SECOND,
                    _ => self.time += number * SECOND,
                }
            }
        }
        // A pattern can repeat a field, which must not make the sum overflow.
        (self.time < 1_000 * DAY).then_some(())
    }

    fn take(&mut self, most: usize, is_wanted: impl Fn(char) -> bool) -> &'t str {
        let length = self.rest.chars().take(most).take_while(|c| is_wanted(*c)).count();
        let (taken, rest) = self.rest.split_at(length);
        self.rest = rest;
        taken
    }

    /// Reads a name, or its first three letters, and returns its position.
    fn name(&mut self, names: &[&str]) -> Option<usize> {
        let word = self.take(usize::MAX, |c| c.is_ascii_alphabetic());
        let is_it = |name: &&str| {
            name.eq_ignore_ascii_case(word) || name.get(..3).is_some_and(|short| short.eq_ignore_ascii_case(word))
        };
        names.iter().position(is_it)
    }
}

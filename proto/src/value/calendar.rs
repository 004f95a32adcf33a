//! Temporal values between their messages and their text. `kotoba-temporal` has the formats.
//!
//! The name of a time zone is read only after an offset, as it is printed, because this crate has no rules of zones.

use kotoba_temporal::{Form, Notation, Reading, SECOND, SECONDS_PER_DAY};

use crate::v1::{Duration, LocalDateTime, ZonedDateTime, ZonedTime};

/// Twice the longest name of a time zone.
const MAX_ZONE_BYTES: usize = 64;

fn read(form: Form, text: &str) -> Option<Reading<'_>> {
    Notation::Complete.parse(form, text).ok()
}

/// `2024-02-29` to days since 1970-01-01.
pub(super) fn parse_date(text: &str) -> Option<i64> {
    read(Form::Date, text)?.date
}

/// `13:45`, `13:45:09` or `13:45:09.123` to nanoseconds since midnight.
pub(super) fn parse_local_time(text: &str) -> Option<u64> {
    read(Form::LocalTime, text)?.time.map(i64::cast_unsigned)
}

/// `13:45:09+02:00` or with `Z`.
pub(super) fn parse_time(text: &str) -> Option<ZonedTime> {
    let reading = read(Form::Time, text).filter(|reading| reading.zone.is_none())?;
    Some(ZonedTime {
        nanoseconds: reading.time?.cast_unsigned(),
        offset_seconds: reading.offset?,
    })
}

/// `2024-02-29T13:45:09`.
pub(super) fn parse_local_date_time(text: &str) -> Option<LocalDateTime> {
    local_part(read(Form::LocalDateTime, text)?)
}

/// `2024-02-29T13:45:09+02:00` or with `Z`; `[Europe/Athens]` may follow.
pub(super) fn parse_date_time(text: &str) -> Option<ZonedDateTime> {
    let reading = read(Form::DateTime, text)?;
    let local = local_part(reading)?;
    let offset_seconds = reading.offset?;
    let zone = reading.zone.unwrap_or_default();
    (zone.len() <= MAX_ZONE_BYTES).then(|| ZonedDateTime {
        seconds: local.seconds - i64::from(offset_seconds),
        nanoseconds: local.nanoseconds,
        offset_seconds,
        zone: zone.to_owned(),
    })
}

fn local_part(reading: Reading<'_>) -> Option<LocalDateTime> {
    let time = reading.time?;
    Some(LocalDateTime {
        seconds: reading.date? * SECONDS_PER_DAY + time / SECOND,
        nanoseconds: (time % SECOND) as u32,
    })
}

pub(super) fn parse_duration(text: &str) -> Option<Duration> {
    let duration: kotoba_temporal::Duration = text.parse().ok()?;
    Some(Duration {
        months: duration.months,
        days: duration.days,
        seconds: duration.seconds,
        nanoseconds: duration.nanoseconds.try_into().ok()?,
    })
}

pub(super) fn date(days: i64) -> String {
    let date = Some(days);
    Reading {
        date,
        ..Reading::default()
    }
    .to_string()
}

pub(super) fn local_time(nanoseconds: u64) -> String {
    let time = Some(nanoseconds.cast_signed());
    Reading {
        time,
        ..Reading::default()
    }
    .to_string()
}

pub(super) fn time(time: &ZonedTime) -> String {
    local_time(time.nanoseconds) + &kotoba_temporal::offset_text(time.offset_seconds)
}

pub(super) fn local_date_time(value: &LocalDateTime) -> String {
    Reading::of_local(value.seconds, value.nanoseconds).to_string()
}

/// ISO 8601 with the offset, and the zone's name where there is one: `2024-02-29T13:45:09+01:00[Europe/Paris]`.
pub fn date_time(value: &ZonedDateTime) -> String {
    let local_seconds = value.seconds.saturating_add(value.offset_seconds.into());
    let reading = Reading {
        offset: Some(value.offset_seconds),
        zone: Some(value.zone.as_str()).filter(|zone| !zone.is_empty()),
        ..Reading::of_local(local_seconds, value.nanoseconds)
    };
    reading.to_string()
}

/// JSON has the three parts of a duration as they are stored, which programs rely on.
pub(super) fn duration(value: &Duration) -> String {
    kotoba_temporal::Duration::from(*value).stored_text()
}

impl From<Duration> for kotoba_temporal::Duration {
    fn from(value: Duration) -> Self {
        kotoba_temporal::Duration {
            months: value.months,
            days: value.days,
            seconds: value.seconds,
            nanoseconds: value.nanoseconds.into(),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn known_days_are_counted_right() {
        let known = [
            ("1970-01-01", 0),
            ("1969-12-31", -1),
            ("2000-02-29", 11_016),
            ("2024-03-01", 19_783),
            ("1600-02-29", -135_081),
        ];
        for (text, days) in known {
            assert_eq!(parse_date(text), Some(days), "{text}");
            assert_eq!(date(days), text);
        }
    }

    #[test]
    fn every_day_of_eight_centuries_comes_back() {
        for days in -150_000..150_000 {
            assert_eq!(parse_date(&date(days)), Some(days));
        }
    }

    #[test]
    fn days_that_do_not_exist_are_refused() {
        for text in [
            "2023-02-29",
            "1900-02-29",
            "2024-13-01",
            "2024-00-10",
            "2024-1-1",
            "20240101",
            "2024-04-31",
            "",
            "+2024-01-01",
            "2024-01-01-",
        ] {
            assert_eq!(parse_date(text), None, "{text}");
        }
    }

    #[test]
    fn times_print_as_they_were_typed() {
        for text in ["00:00:00", "23:59:59.999999999", "13:45:09.12"] {
            assert_eq!(local_time(parse_local_time(text).unwrap()), text);
        }
        for text in ["13:45:09Z", "13:45:09.5-03:30", "00:00:00+18:00"] {
            assert_eq!(time(&parse_time(text).unwrap()), text);
        }
        for text in ["1969-12-31T23:59:59.5", "2024-02-29T00:00:00"] {
            assert_eq!(local_date_time(&parse_local_date_time(text).unwrap()), text);
        }
        for text in [
            "2024-02-29T00:30:00+02:00",
            "1969-12-31T23:59:59Z",
            "2024-02-29T00:30:00+02:00[Europe/Athens]",
            "-0044-03-15T12:00:00-01:15",
            "1880-01-01T00:00:00+00:09:21[Europe/Paris]",
            "+999999999-12-31T23:59:59.999999999-18:00",
        ] {
            assert_eq!(date_time(&parse_date_time(text).unwrap()), text);
        }
    }

    #[test]
    fn an_offset_moves_the_instant() {
        let east = parse_date_time("1970-01-01T02:00:00+02:00").unwrap();
        assert_eq!((east.seconds, east.offset_seconds), (0, 7200));
    }

    #[test]
    fn times_that_do_not_exist_are_refused() {
        for text in [
            "24:00",
            "12:60",
            "12:00:60",
            "12",
            "12:00:00.",
            "12:00:00.1234567890",
            "1:00",
        ] {
            assert_eq!(parse_local_time(text), None, "{text}");
        }
        for text in ["12:00", "12:00+2", "12:00+19:00"] {
            assert_eq!(parse_time(text), None, "{text}");
        }
        assert_eq!(parse_date_time("2024-02-29T00:30:00"), None);
    }

    #[test]
    fn a_duration_prints_its_four_parts() {
        let value = Duration {
            months: 14,
            days: -3,
            seconds: -1,
            nanoseconds: 500_000_000,
        };
        assert_eq!(duration(&value), "P14M-3DT-0.5S");
    }
}

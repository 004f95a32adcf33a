//! The formats that have a name, such as `iso_date`.
//!
//! Their patterns use these letters, which Java lacks and which no other pattern may have:
//!
//! | letter | meaning |
//! |---|---|
//! | `f` | a fraction without trailing zeros, or nothing |
//! | `i` | a fraction of 3, 6 or 9 digits, or nothing |
//! | `r` | the name of a zone in brackets, or nothing |
//! | `o` | an offset such as `+0100`, or `GMT` |
//! | `I`, `J`, `j` | the year, the week and the day of a week date of ISO 8601 |

use super::Dialect;

pub const OWN_LETTERS: &str = "firoIJj";

const FORMATS: &[(&str, &str)] = &[
    ("basic_date", "uuuuMMdd"),
    ("basic_date_time", "uuuuMMdd'T'HHmmss.SSSZ"),
    ("basic_date_time_no_millis", "uuuuMMdd'T'HHmmssZ"),
    ("basic_iso_date", "uuuuMMdd[XXXX]"),
    ("basic_ordinal_date", "uuuuDDD"),
    ("basic_ordinal_date_time", "uuuuDDD'T'HHmmss.SSSZ"),
    ("basic_ordinal_date_time_no_millis", "uuuuDDD'T'HHmmssZ"),
    ("basic_t_time", "'T'HHmmss.SSSZ"),
    ("basic_t_time_no_millis", "'T'HHmmssZ"),
    ("basic_time", "HHmmss.SSSZ"),
    ("basic_time_no_millis", "HHmmssZ"),
    ("basic_week_date", "IIII'W'JJj"),
    ("basic_week_date_time", "IIII'W'JJj'T'HHmmss.SSSZ"),
    ("basic_week_date_time_no_millis", "IIII'W'JJj'T'HHmmssZ"),
    ("date", "uuuu-MM-dd"),
    ("date_hour", "uuuu-MM-dd'T'HH"),
    ("date_hour_minute", "uuuu-MM-dd'T'HH:mm"),
    ("date_hour_minute_second", "uuuu-MM-dd'T'HH:mm:ss"),
    ("date_hour_minute_second_fraction", "uuuu-MM-dd'T'HH:mm:ss.SSS"),
    ("date_hour_minute_second_millis", "uuuu-MM-dd'T'HH:mm:ss.SSS"),
    ("date_time", "uuuu-MM-dd'T'HH:mm:ss.SSSZ"),
    ("date_time_no_millis", "uuuu-MM-dd'T'HH:mm:ssZ"),
    ("hour", "HH"),
    ("hour_minute", "HH:mm"),
    ("hour_minute_second", "HH:mm:ss"),
    ("hour_minute_second_fraction", "HH:mm:ss.SSS"),
    ("hour_minute_second_millis", "HH:mm:ss.SSS"),
    ("iso_date", "uuuu-MM-dd[XXXXX]"),
    ("iso_date_time", "uuuu-MM-dd'T'HH:mm[:ssf][XXXXXr]"),
    ("iso_instant", "uuuu-MM-dd'T'HH:mm:ssiXXXXX"),
    ("iso_local_date", "uuuu-MM-dd"),
    ("iso_local_date_time", "uuuu-MM-dd'T'HH:mm[:ssf]"),
    ("iso_local_time", "HH:mm[:ssf]"),
    ("iso_offset_date", "uuuu-MM-ddXXXXX"),
    ("iso_offset_date_time", "uuuu-MM-dd'T'HH:mm[:ssf]XXXXX"),
    ("iso_offset_time", "HH:mm[:ssf]XXXXX"),
    ("iso_ordinal_date", "uuuu-DDD[XXXXX]"),
    ("iso_time", "HH:mm[:ssf][XXXXX]"),
    ("iso_week_date", "IIII-'W'JJ-j[XXXXX]"),
    ("iso_zoned_date_time", "uuuu-MM-dd'T'HH:mm[:ssf]XXXXXr"),
    ("ordinal_date", "uuuu-DDD"),
    ("ordinal_date_time", "uuuu-DDD'T'HH:mm:ss.SSSZ"),
    ("ordinal_date_time_no_millis", "uuuu-DDD'T'HH:mm:ssZ"),
    ("rfc_1123_date_time", "[EEE, ]d MMM uuuu HH:mm[:ss] o"),
    ("t_time", "'T'HH:mm:ss.SSSZ"),
    ("t_time_no_millis", "'T'HH:mm:ssZ"),
    ("time", "HH:mm:ss.SSSZ"),
    ("time_no_millis", "HH:mm:ssZ"),
    ("week_date", "IIII-'W'JJ-j"),
    ("week_date_time", "IIII-'W'JJ-j'T'HH:mm:ss.SSSZ"),
    ("week_date_time_no_millis", "IIII-'W'JJ-j'T'HH:mm:ssZ"),
    ("weekyear", "IIII"),
    ("weekyear_week", "IIII-'W'JJ"),
    ("weekyear_week_day", "IIII-'W'JJ-j"),
    ("year", "uuuu"),
    ("year_month", "uuuu-MM"),
    ("year_month_day", "uuuu-MM-dd"),
];

/// In Neo4j, only the functions of [`Dialect::Apoc`] take names. The others write these formats as released versions do.
const OUTSIDE_OF_APOC: &[(&str, &str)] = &[
    ("basic_iso_date", "uuuuMMdd"),
    ("date_time", "uuuu-MM-dd'T'HH:mm:ss.SSSXXX"),
    ("date_time_no_millis", "uuuu-MM-dd'T'HH:mm:ssXXX"),
    ("iso_date", "uuuu-MM-dd"),
    ("iso_instant", "uuuu-MM-dd'T'HH:mm:ssfXXX"),
    ("iso_time", "HH:mm[:ssf]"),
];

/// Returns the pattern of a named format.
pub fn pattern_of(name: &str, dialect: Dialect) -> Option<&'static str> {
    let preferred = if dialect == Dialect::Apoc { &[] } else { OUTSIDE_OF_APOC };
    let mut formats = preferred.iter().chain(FORMATS);
    formats
        .find(|(own, _)| own.eq_ignore_ascii_case(name))
        .map(|(_, pattern)| *pattern)
}

/// Returns true for the name of a format of ISO 8601.
pub fn is_iso(name: &str) -> bool {
    pattern_of(name, Dialect::Apoc).is_some() && name.to_ascii_lowercase().contains("iso_")
}

//! The names and abbreviations of time zones in texts and arguments, and the offsets that `SimpleDateFormat` gives them.

use kotoba_graph::value::zone::{abbreviation_in_zone, offset_in_zone, offsets_of_local_time};
use kotoba_temporal::parse_offset;

use crate::error::Result;
use crate::temporal::Zone;

/// As the argument of a function, these stand for zones with their daylight saving time.
const SHORT_IDS: [(&str, &str); 25] = [
    ("ACT", "Australia/Darwin"),
    ("AET", "Australia/Sydney"),
    ("AGT", "America/Argentina/Buenos_Aires"),
    ("ART", "Africa/Cairo"),
    ("AST", "America/Anchorage"),
    ("BET", "America/Sao_Paulo"),
    ("BST", "Asia/Dhaka"),
    ("CAT", "Africa/Harare"),
    ("CNT", "America/St_Johns"),
    ("CST", "America/Chicago"),
    ("CTT", "Asia/Shanghai"),
    ("EAT", "Africa/Addis_Ababa"),
    ("ECT", "Europe/Paris"),
    ("IET", "America/Indiana/Indianapolis"),
    ("IST", "Asia/Kolkata"),
    ("JST", "Asia/Tokyo"),
    ("MIT", "Pacific/Apia"),
    ("NET", "Asia/Yerevan"),
    ("NST", "Pacific/Auckland"),
    ("PLT", "Asia/Karachi"),
    ("PNT", "America/Phoenix"),
    ("PRT", "America/Puerto_Rico"),
    ("PST", "America/Los_Angeles"),
    ("SST", "Pacific/Guadalcanal"),
    ("VST", "Asia/Ho_Chi_Minh"),
];

/// The abbreviations that a text may have, with their zones. Most that several countries use, such as IST, are left out.
const ABBREVIATIONS: &[(&str, &str)] = &[
    ("ADT", "America/Halifax"),
    ("AEDT", "Australia/Sydney"),
    ("AEST", "Australia/Sydney"),
    ("AKDT", "America/Juneau"),
    ("AKST", "America/Juneau"),
    ("AST", "America/Halifax"),
    ("AWST", "Australia/Perth"),
    ("BST", "Europe/London"),
    ("CAT", "Africa/Maputo"),
    ("CDT", "America/Chicago"),
    ("CEST", "Europe/Paris"),
    ("CET", "Europe/Paris"),
    ("CST", "America/Chicago"),
    ("EAT", "Africa/Nairobi"),
    ("EDT", "America/New_York"),
    ("EEST", "Europe/Bucharest"),
    ("EET", "Europe/Bucharest"),
    ("EST", "America/New_York"),
    ("GMT", "GMT"),
    ("HKT", "Asia/Hong_Kong"),
    ("HST", "Pacific/Honolulu"),
    ("JST", "Asia/Tokyo"),
    ("KST", "Asia/Seoul"),
    ("MDT", "America/Denver"),
    ("MSK", "Europe/Moscow"),
    ("MST", "America/Denver"),
    ("NZDT", "Pacific/Auckland"),
    ("NZST", "Pacific/Auckland"),
    ("PDT", "America/Los_Angeles"),
    ("PKT", "Asia/Karachi"),
    ("PST", "America/Los_Angeles"),
    ("SAST", "Africa/Johannesburg"),
    ("UTC", "UTC"),
    ("WAT", "Africa/Lagos"),
    ("WEST", "Atlantic/Canary"),
    ("WET", "Atlantic/Canary"),
];

/// The middles of January and July 2025, in seconds since the epoch. They show the present offsets of a zone.
const SEASONS: [i64; 2] = [1_736_899_200, 1_752_537_600];
/// `SimpleDateFormat` knows no rules of zones before this instant, the beginning of 1900.
const FIRST_RULES: i64 = -2_208_988_800;

/// Reads the zone that a function is given. An empty name stands for UTC.
pub fn of_argument(name: &str) -> Result<Zone> {
    if name.is_empty() {
        return Ok(Zone::UTC);
    }
    let name = SHORT_IDS
        .iter()
        .find(|(id, _)| *id == name)
        .map_or(name, |(_, zone)| zone);
    match offset_of(name) {
        Some(offset) => Ok(Zone::fixed(offset)),
        None => Zone::parse(name),
    }
}

/// Returns the known abbreviations.
pub fn abbreviations() -> impl Iterator<Item = &'static str> {
    ABBREVIATIONS.iter().map(|(abbreviation, _)| *abbreviation)
}

/// Returns the zone of an abbreviation, with the offset that the abbreviation stands for.
pub fn of_abbreviation(abbreviation: &str) -> Option<Zone> {
    let (_, name) = ABBREVIATIONS
        .iter()
        .find(|(own, _)| own.eq_ignore_ascii_case(abbreviation))?;
    Some(Zone {
        offset: offset_of_abbreviation(name, abbreviation, None)?,
        name: Some((*name).to_owned()),
    })
}

/// Returns the offset that an abbreviation has in a zone at an instant, or else today.
pub fn offset_of_abbreviation(zone: &str, abbreviation: &str, seconds: Option<i64>) -> Option<i32> {
    let has_it =
        |seconds: &i64| abbreviation_in_zone(zone, *seconds).is_some_and(|own| own.eq_ignore_ascii_case(abbreviation));
    offset_in_zone(zone, seconds.into_iter().chain(SEASONS).find(has_it)?)
}

/// Returns a zone with the offset that `SimpleDateFormat` gives it at an instant. Before 1900, it is today's standard offset.
pub fn at_instant_in_simple(zone: &Zone, seconds: i64) -> Zone {
    if seconds >= FIRST_RULES {
        return zone.at_instant(seconds);
    }
    let [winter, summer] = SEASONS.map(|seconds| zone.at_instant(seconds));
    std::cmp::min_by_key(winter, summer, |zone| zone.offset)
}

/// Returns the offset that `SimpleDateFormat` gives a local time. It takes an hour that comes twice for its second time.
pub fn offset_in_simple(zone: &Zone, local_seconds: i64) -> i32 {
    let offsets = zone
        .name
        .as_ref()
        .and_then(|name| offsets_of_local_time(name, local_seconds));
    match offsets {
        Some((first, second)) if local_seconds >= FIRST_RULES => second.unwrap_or(first),
        _ => at_instant_in_simple(zone, local_seconds).offset,
    }
}

/// After `GMT`, the hours of an offset may have one digit.
fn offset_of(name: &str) -> Option<i32> {
    let Some(offset) = name.strip_prefix("GMT") else {
        return parse_offset(name);
    };
    let (sign, digits) = offset.split_at_checked(1)?;
    parse_offset(offset).or_else(|| parse_offset(&format!("{sign}0{digits}")))
}

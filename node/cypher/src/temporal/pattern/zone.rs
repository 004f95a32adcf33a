//! The names of time zones that Java's older classes accept.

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

/// Inside a text, these stand for fixed offsets in hours. Abbreviations that several countries use, such as IST, are left out.
const ABBREVIATIONS: [(&str, i32); 25] = [
    ("AEDT", 11),
    ("AEST", 10),
    ("AKDT", -8),
    ("AKST", -9),
    ("BST", 1),
    ("CDT", -5),
    ("CEST", 2),
    ("CET", 1),
    ("CST", -6),
    ("EDT", -4),
    ("EEST", 3),
    ("EET", 2),
    ("EST", -5),
    ("GMT", 0),
    ("HST", -10),
    ("JST", 9),
    ("KST", 9),
    ("MDT", -6),
    ("MSK", 3),
    ("MST", -7),
    ("PDT", -7),
    ("PST", -8),
    ("UTC", 0),
    ("WEST", 1),
    ("WET", 0),
];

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

/// Reads the zone that a parsed text names.
pub fn of_text(name: &str) -> Option<Zone> {
    let known = ABBREVIATIONS.iter().find(|(own, _)| own.eq_ignore_ascii_case(name));
    let offset = known.map(|(_, hours)| hours * 3_600).or_else(|| offset_of(name));
    offset.map(Zone::fixed).or_else(|| Zone::parse(name).ok())
}

/// After `GMT`, the hours of an offset may have one digit.
fn offset_of(name: &str) -> Option<i32> {
    let Some(offset) = name.strip_prefix("GMT") else {
        return parse_offset(name);
    };
    let (sign, digits) = offset.split_at_checked(1)?;
    parse_offset(offset).or_else(|| parse_offset(&format!("{sign}0{digits}")))
}

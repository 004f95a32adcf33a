//! The offsets of named time zones. The rules are compiled into the program, so no file is read.

use jiff::Timestamp;
use jiff::tz::{AmbiguousOffset, TimeZone};
use kotoba_temporal::SECONDS_PER_DAY;
use kotoba_temporal::calendar::DAYS_PER_CYCLE;

/// Returns the name of a zone as the time zone database spells it, or nothing if the zone is unknown.
pub fn zone_name(name: &str) -> Option<String> {
    Some(TimeZone::get(name).ok()?.iana_name()?.to_owned())
}

/// Returns the offset of a named zone at an instant, or nothing if the zone is unknown.
pub fn offset_in_zone(name: &str, seconds: i64) -> Option<i32> {
    Some(TimeZone::get(name).ok()?.to_offset(within_reach(seconds)?).seconds())
}

/// Returns the abbreviation that a named zone has at an instant, such as `CEST` or `-03`.
pub fn abbreviation_in_zone(name: &str, seconds: i64) -> Option<String> {
    let zone = TimeZone::get(name).ok()?;
    Some(zone.to_offset_info(within_reach(seconds)?).abbreviation().to_owned())
}

/// Returns the offset that turns a local time of a named zone into an instant.
///
/// A time that the clocks skip has the offset from before the gap, so it moves forward by the length of the gap. A time
/// that comes twice has a second offset, which is that of its later occurrence.
pub fn offsets_of_local_time(name: &str, local_seconds: i64) -> Option<(i32, Option<i32>)> {
    let local = TimeZone::UTC.to_datetime(within_reach(local_seconds)?);
    Some(match TimeZone::get(name).ok()?.to_ambiguous_timestamp(local).offset() {
        AmbiguousOffset::Unambiguous { offset } | AmbiguousOffset::Gap { before: offset, .. } => {
            (offset.seconds(), None)
        }
        AmbiguousOffset::Fold { before, after } => (before.seconds(), Some(after.seconds())),
    })
}

/// The library ends at the year 9999. Beyond 4,000 years from the epoch the rules repeat with the calendar.
fn within_reach(seconds: i64) -> Option<Timestamp> {
    const CYCLE: i64 = DAYS_PER_CYCLE * SECONDS_PER_DAY;
    Timestamp::from_second((seconds / CYCLE).clamp(-10, 10) * CYCLE + seconds % CYCLE).ok()
}

//! Time zones: a fixed offset, or a name with its rules.

use jiff::Timestamp;
use jiff::tz::{AmbiguousOffset, TimeZone};
use kotoba_graph::value::MAX_OFFSET_SECONDS;

use super::calendar::DAYS_PER_CYCLE;
use super::{SECONDS_PER_DAY, invalid};
use crate::error::{Result, quoted};

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Zone {
    /// Seconds east of UTC. Of a named zone it is the offset at the moment that holds it.
    pub offset: i32,
    pub name: Option<String>,
}

impl Zone {
    pub const UTC: Zone = Zone::fixed(0);

    pub const fn fixed(offset: i32) -> Self {
        Zone { offset, name: None }
    }

    /// `Z`, `+01:00` or `Europe/Berlin`.
    pub fn parse(text: &str) -> Result<Self> {
        if let Some(offset) = parse_offset(text) {
            return Ok(Zone::fixed(offset));
        }
        let unknown = || {
            invalid(format!(
                "{} is not a time zone: use an offset such as +01:00 or a name such as Europe/Berlin",
                quoted(text)
            ))
        };
        let rules = TimeZone::get(&text.replace(' ', "_")).map_err(|_| unknown())?;
        Ok(Zone {
            // No moment has it, so an hour that comes twice is taken for the first time.
            offset: i32::MAX,
            name: Some(rules.iana_name().ok_or_else(unknown)?.to_owned()),
        })
    }

    /// The same zone at an instant, in seconds since the epoch.
    pub fn at_instant(&self, seconds: i64) -> Zone {
        let offset = self.name.as_ref().and_then(|name| offset_in_zone(name, seconds));
        Zone {
            offset: offset.unwrap_or(self.offset),
            name: self.name.clone(),
        }
    }

    /// The offset that turns a local time into an instant. A time that comes twice keeps this zone's offset if it can.
    pub fn offset_of(&self, local_seconds: i64) -> i32 {
        match self.name.as_ref().and_then(|name| offsets(name, local_seconds)) {
            Some((_, Some(later))) if later == self.offset => later,
            Some((first, _)) => first,
            None => self.offset,
        }
    }
}

pub fn parse_offset(text: &str) -> Option<i32> {
    let sign = match text.bytes().next()? {
        b'Z' | b'z' if text.len() == 1 => return Some(0),
        b'+' => 1,
        b'-' => -1,
        _ => return None,
    };
    let digits = text[1..].replace(':', "");
    if !matches!(digits.len(), 2 | 4 | 6) || !digits.bytes().all(|byte| byte.is_ascii_digit()) {
        return None;
    }
    let part = |at: usize| digits.get(at..at + 2).and_then(|part| part.parse().ok()).unwrap_or(0);
    let seconds = part(0) * 3_600 + part(2) * 60 + part(4);
    (part(2) < 60 && part(4) < 60 && seconds <= MAX_OFFSET_SECONDS).then_some(sign * seconds)
}

/// The offset of a named zone at an instant; none where the name is unknown.
pub fn offset_in_zone(name: &str, seconds: i64) -> Option<i32> {
    Some(TimeZone::get(name).ok()?.to_offset(within_reach(seconds)?).seconds())
}

/// The offset that turns a local time of a named zone into an instant.
pub fn offset_of_local_time(name: &str, local_seconds: i64) -> Option<i32> {
    Some(offsets(name, local_seconds)?.0)
}

/// A time that is skipped has the offset from before, so it moves forward by the gap. One that comes twice has two.
fn offsets(name: &str, local_seconds: i64) -> Option<(i32, Option<i32>)> {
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

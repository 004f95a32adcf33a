//! Time zones: a fixed offset, or a name with its rules.

use kotoba_graph::value::zone::{offset_in_zone, offsets_of_local_time, zone_name};
use kotoba_temporal::parse_offset;

use crate::error::{ErrorKind, Result, quoted};

/// The offset of a named zone that no moment holds yet. With it, an hour that comes twice is taken for the first time.
const NO_OFFSET: i32 = i32::MAX;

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

    /// Reads `Z`, `+01:00`, `GMT+01:00` or `Europe/Berlin`.
    pub fn parse(text: &str) -> Result<Self> {
        let unprefixed = text.strip_prefix("GMT").or(text.strip_prefix("UTC")).unwrap_or(text);
        if let Some(offset) = parse_offset(unprefixed) {
            return Ok(Zone::fixed(offset));
        }
        let unknown = || {
            ErrorKind::Syntax.error(format!(
                "{} is not a time zone: use an offset such as +01:00 or a name such as Europe/Berlin",
                quoted(text)
            ))
        };
        Ok(Zone {
            offset: NO_OFFSET,
            name: Some(zone_name(&text.replace(' ', "_")).ok_or_else(unknown)?),
        })
    }

    /// Returns false for a named zone whose offset is not known yet.
    pub fn has_offset(&self) -> bool {
        self.offset != NO_OFFSET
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
        match self
            .name
            .as_ref()
            .and_then(|name| offsets_of_local_time(name, local_seconds))
        {
            Some((_, Some(later))) if later == self.offset => later,
            Some((first, _)) => first,
            None => self.offset,
        }
    }
}

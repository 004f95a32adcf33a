//! Points from text: a map as Cypher writes it, `{latitude: 55.6, longitude: 13}`, or the JSON that a point is printed as.

use std::collections::BTreeMap;

use crate::v1::Point;

/// Name, SRID, whether it is geographic, whether it has a third coordinate.
const SYSTEMS: [(&str, u32, bool, bool); 4] = [
    ("cartesian", 7203, false, false),
    ("cartesian-3d", 9157, false, true),
    ("wgs-84", 4326, true, false),
    ("wgs-84-3d", 4979, true, true),
];

pub(super) fn parse(text: &str) -> Option<Point> {
    let text = text.to_ascii_lowercase();
    let mut entries = entries(&text)?;
    let has_latitude = entries.contains_key("latitude");
    let (crs, srid) = (entries.remove("crs"), entries.remove("srid"));
    let mut coordinate = |key, alias| {
        let text = entries.remove(key).or_else(|| entries.remove(alias));
        text.map(str::parse::<f64>).transpose().ok()
    };
    let (x, y, z) = (
        coordinate("x", "longitude")??,
        coordinate("y", "latitude")??,
        coordinate("z", "height")?,
    );
    // A stored point can have any coordinates, and it is printed with its SRID.
    let is_as_printed = srid.is_some();
    let (_, srid, is_geographic, _) = SYSTEMS.into_iter().find(|(name, number, is_geographic, has_z)| {
        *has_z == z.is_some()
            && crs.is_none_or(|crs| crs == *name)
            && srid.is_none_or(|srid| srid.parse() == Ok(*number))
            && (*is_geographic || !has_latitude)
    })?;
    let is_finite = [x, y].into_iter().chain(z).all(f64::is_finite);
    let is_place = (is_finite || is_as_printed) && (!is_geographic || y.abs() <= 90.0);
    let x = if is_geographic && !is_as_printed {
        wrapped_longitude(x)
    } else {
        x
    };
    (entries.is_empty() && is_place).then_some(Point { srid, x, y, z })
}

/// Brings a longitude into the range from -180 to 180.
fn wrapped_longitude(longitude: f64) -> f64 {
    let within_one_turn = longitude % 360.0;
    if within_one_turn.abs() <= 180.0 {
        return within_one_turn;
    }
    within_one_turn - 360.0_f64.copysign(longitude)
}

/// None where a key stands twice. An entry that is null is left out.
fn entries(text: &str) -> Option<BTreeMap<&str, &str>> {
    let map = text
        .strip_prefix("point(")
        .and_then(|rest| rest.strip_suffix(')'))
        .unwrap_or(text);
    let mut entries = BTreeMap::new();
    for entry in map.strip_prefix('{')?.strip_suffix('}')?.split(',') {
        let (key, value) = entry.split_once(':')?;
        let [key, value] = [key, value].map(|part| part.trim().trim_matches(['"', '\'']));
        if value != "null" && entries.insert(key, value).is_some() {
            return None;
        }
    }
    Some(entries)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_system_is_named_or_follows_from_the_keys() {
        for (text, srid, z) in [
            ("{x:1, y:2}", 7203, None),
            ("point({x: 1, y: 2, z: 3})", 9157, Some(3.0)),
            ("{latitude:2, longitude:1, height:null}", 4326, None),
            ("{y:2, x:1, crs:'WGS-84'}", 4326, None),
            (r#"{"srid":4979,"x":1.0,"y":2.0,"z":3.0}"#, 4979, Some(3.0)),
        ] {
            assert_eq!(
                parse(text),
                Some(Point {
                    srid,
                    x: 1.0,
                    y: 2.0,
                    z
                }),
                "{text}"
            );
        }
    }

    #[test]
    fn what_is_no_place_is_refused() {
        for text in [
            "{x:1}",
            "{x:1,y:2,x:3}",
            "{x:1,y:2,w:3}",
            "{x:1,y:nan}",
            "{latitude:91,longitude:0}",
            "{x:1,y:2,z:3,crs:cartesian}",
        ] {
            assert_eq!(parse(text), None, "{text}");
        }
    }
}

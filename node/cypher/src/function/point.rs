//! Points on a plane and on the earth.

use kotoba_graph::value::{Point, Value};

use super::{Arguments, Function};
use crate::datum::{Datum, Kinds};
use crate::error::{ErrorKind, Result};

/// The name and the number of each coordinate reference system, whether it is geographic, and whether it has a height.
const SYSTEMS: [(&str, u32, bool, bool); 4] = [
    ("cartesian", 7_203, false, false),
    ("cartesian-3d", 9_157, false, true),
    ("wgs-84", 4_326, true, false),
    ("wgs-84-3d", 4_979, true, true),
];
/// Neo4j's, so that distances are the same.
const EARTH_RADIUS_METRES: f64 = 6_378_140.0;

pub const FUNCTIONS: &[Function] = &[
    Function::new("point", &[Kinds::MAP], Kinds::POINT, point),
    Function::new("point.distance", &[Kinds::POINT; 2], Kinds::FLOAT, distance),
    Function::new("distance", &[Kinds::POINT; 2], Kinds::FLOAT, distance),
    Function::new("point.withinBBox", &[Kinds::POINT; 3], Kinds::BOOLEAN, is_within),
];

fn is_geographic(point: &Point) -> bool {
    SYSTEMS
        .iter()
        .any(|(_, srid, is_geographic, _)| *srid == point.srid && *is_geographic)
}

fn point(arguments: &Arguments) -> Result<Datum> {
    let Datum::Map(map) = arguments.get(0) else {
        return Ok(Datum::Null);
    };
    if map.values().any(Datum::is_null) {
        return Ok(Datum::Null);
    }
    let number = |names: [&str; 2]| names.iter().find_map(|name| map.get(*name)?.as_float());
    let (place, z) = (
        number(["x", "longitude"]).zip(number(["y", "latitude"])),
        number(["z", "height"]),
    );
    let system = SYSTEMS.iter().find(|(name, srid, is_geographic, has_height)| {
        let is_named = match (map.get("crs").and_then(Datum::as_str), map.get("srid")) {
            (Some(crs), _) => crs.eq_ignore_ascii_case(name),
            (None, Some(named)) => named.as_integer() == Some((*srid).into()),
            (None, None) => *is_geographic == map.contains_key("latitude"),
        };
        is_named && *has_height == z.is_some()
    });
    match (place, system) {
        (Some((x, y)), Some((_, srid, is_geographic, _))) if !is_geographic || y.abs() <= 90.0 => {
            Ok(Value::Point(Point { srid: *srid, x, y, z }).into())
        }
        _ => Err(ErrorKind::Argument.error(
            "a point needs the numbers x and y, or a longitude and a latitude from -90 to 90; if z or height is given, the crs must be three-dimensional",
        )),
    }
}

/// None unless all are points of one system.
fn points<const N: usize>(arguments: &Arguments) -> Option<[Point; N]> {
    let point = |value: &Datum| match value.as_other()? {
        Value::Point(point) => Some(*point),
        _ => None,
    };
    let points: [Point; N] = arguments
        .values
        .iter()
        .map(point)
        .collect::<Option<Vec<_>>>()?
        .try_into()
        .ok()?;
    points
        .iter()
        .all(|point| point.srid == points[0].srid)
        .then_some(points)
}

fn distance(arguments: &Arguments) -> Result<Datum> {
    let Some([from, to]) = points(arguments) else {
        return Ok(Datum::Null);
    };
    let heights = [from.z, to.z].map(Option::unwrap_or_default);
    let level = if is_geographic(&from) {
        let haversine = |degrees: f64| (degrees.to_radians() / 2.0).sin().powi(2);
        let narrowing = from.y.to_radians().cos() * to.y.to_radians().cos();
        let angle = 2.0
            * (haversine(to.y - from.y) + narrowing * haversine(to.x - from.x))
                .sqrt()
                .min(1.0)
                .asin();
        angle * (EARTH_RADIUS_METRES + (heights[0] + heights[1]) / 2.0)
    } else {
        (to.x - from.x).hypot(to.y - from.y)
    };
    Ok(Datum::Float(level.hypot(heights[1] - heights[0])))
}

fn is_within(arguments: &Arguments) -> Result<Datum> {
    let within = |[point, low, high]: [Point; 3]| {
        let is_in_x = match is_geographic(&point) && low.x > high.x {
            // The box lies across the 180th meridian.
            true => point.x >= low.x || point.x <= high.x,
            false => (low.x..=high.x).contains(&point.x),
        };
        is_in_x && (low.y..=high.y).contains(&point.y) && (low.z..=high.z).contains(&point.z)
    };
    Ok(points(arguments).map(within).into())
}

/// By its name in lower case; none where the point has no such field.
pub fn field_of_point(point: &Point, name: &str) -> Option<Value> {
    match (name, is_geographic(point)) {
        ("x", _) | ("longitude", true) => Some(Value::Float(point.x)),
        ("y", _) | ("latitude", true) => Some(Value::Float(point.y)),
        ("z", _) | ("height", true) => point.z.map(Value::Float),
        ("srid", _) => Some(Value::Integer(point.srid.into())),
        ("crs", _) => SYSTEMS
            .iter()
            .find(|system| system.1 == point.srid)
            .map(|system| system.0.into()),
        _ => None,
    }
}

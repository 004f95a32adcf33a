//! Points on a plane and on the earth.

use kotoba_graph::value::{Point, Properties, Value};

use super::{Arguments, Function};
use crate::datum::{Datum, Kinds, Map, SYSTEMS, name_of_system};
use crate::error::{Error, ErrorKind, Result, quoted};

/// Neo4j's, so that distances are the same.
pub(super) const EARTH_RADIUS_METRES: f64 = 6_378_140.0;

const UNKNOWN_SYSTEM: &str = "the crs or srid of a point is unknown, or does not fit its coordinates";

pub const FUNCTIONS: &[Function] = &[
    Function::new("point", &[Kinds::KEYED], Kinds::POINT, point),
    Function::new("point.distance", &[Kinds::POINT; 2], Kinds::FLOAT, distance).seeing_wrong_types(),
    Function::new("distance", &[Kinds::POINT; 2], Kinds::FLOAT, distance).seeing_wrong_types(),
    Function::new("point.withinBBox", &[Kinds::POINT; 3], Kinds::BOOLEAN, is_within).seeing_wrong_types(),
];

pub(super) fn is_geographic(point: &Point) -> bool {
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
    let (x, y, is_longitude) = match (coordinate(map, "x")?, coordinate(map, "y")?) {
        (Some(x), Some(y)) => (x, y, false),
        _ => match (coordinate(map, "longitude")?, coordinate(map, "latitude")?) {
            (Some(longitude), Some(latitude)) => (longitude, latitude, true),
            _ => return Err(invalid("a point needs x and y, or longitude and latitude")),
        },
    };
    let z = coordinate(map, "z")?.or(coordinate(map, "height")?);
    let crs = entry(map, "crs");
    let given_srid = entry(map, "srid");
    let system = SYSTEMS.iter().find(|(name, srid, is_geographic, has_height)| {
        let is_named = crs.is_some() || given_srid.is_some();
        crs.is_none_or(|crs| crs.as_str().is_some_and(|crs| crs.eq_ignore_ascii_case(name)))
            && given_srid.is_none_or(|given| given.as_integer() == Some((*srid).into()))
            && (*is_geographic == is_longitude || (is_named && *is_geographic))
            && *has_height == z.is_some()
    });
    let &(_, srid, ..) = system.ok_or_else(|| invalid(UNKNOWN_SYSTEM))?;
    Ok(Value::Point(normalized(Point { srid, x, y, z }).map_err(invalid)?).into())
}

/// Applies the rules of `point()` to all points in the parameters of a statement.
pub fn normalize_points(parameters: &mut Properties) -> Result<()> {
    for (name, value) in parameters {
        let refusal = |problem| invalid(&format!("parameter {} has an invalid point: {problem}", quoted(name)));
        normalize_points_in(value).map_err(refusal)?;
    }
    Ok(())
}

fn normalize_points_in(value: &mut Value) -> std::result::Result<(), &'static str> {
    match value {
        Value::Point(point) => *point = normalized(*point)?,
        Value::List(elements) => elements.iter_mut().try_for_each(normalize_points_in)?,
        Value::Map(entries) => entries.values_mut().try_for_each(normalize_points_in)?,
        _ => {}
    }
    Ok(())
}

/// Checks a point, and brings its longitude into range.
fn normalized(point: Point) -> std::result::Result<Point, &'static str> {
    let Point { srid, x, y, z } = point;
    let has_system = SYSTEMS
        .iter()
        .any(|(_, own, _, has_height)| *own == srid && *has_height == z.is_some());
    if !has_system {
        return Err(UNKNOWN_SYSTEM);
    }
    if ![x, y].into_iter().chain(z).all(f64::is_finite) {
        return Err("the coordinates of a point must be finite numbers");
    }
    if !is_geographic(&point) {
        return Ok(point);
    }
    if y.abs() > 90.0 {
        return Err("a latitude must be from -90 to 90; the longitude is x, and the latitude is y");
    }
    Ok(Point { x: wrapped(x), ..point })
}

fn invalid(message: &str) -> Error {
    ErrorKind::Argument.error(message)
}

/// The keys of a point are not case-sensitive.
fn entry<'a>(map: &'a Map, name: &str) -> Option<&'a Datum> {
    let in_any_case = || map.iter().find(|(key, _)| key.eq_ignore_ascii_case(name));
    map.get(name).or_else(|| in_any_case().map(|(_, value)| value))
}

fn coordinate(map: &Map, name: &str) -> Result<Option<f64>> {
    let finite = |value: &Datum| {
        let number = value.as_float().filter(|number| number.is_finite());
        number.ok_or_else(|| invalid(&format!("the coordinate {name} of a point must be a finite number")))
    };
    entry(map, name).map(finite).transpose()
}

/// Brings a longitude into the range from -180 to 180.
fn wrapped(longitude: f64) -> f64 {
    let within_one_turn = longitude % 360.0;
    if within_one_turn.abs() <= 180.0 {
        return within_one_turn;
    }
    within_one_turn - 360.0_f64.copysign(longitude)
}

pub(super) fn as_point(value: &Datum) -> Option<Point> {
    match value.as_other()? {
        Value::Point(point) => Some(*point),
        _ => None,
    }
}

/// None unless all are points of one system.
fn points<const N: usize>(arguments: &Arguments) -> Option<[Point; N]> {
    let points: [Point; N] = arguments
        .values
        .iter()
        .map(as_point)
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
        ("crs", _) => name_of_system(point.srid).map(Value::from),
        _ => None,
    }
}

//! Areas that contain all points which pass a test of `point.distance` or `point.withinBBox`. An index reads such an area.
//!
//! A function returns none if it knows no bounds. The whole index is then read.

use std::ops::RangeInclusive;

use kotoba_graph::schema::Area;
use kotoba_graph::value::Point;

use super::point::{EARTH_RADIUS_METRES, as_point, is_geographic};
use crate::datum::Datum;

/// An area is larger by this factor, so that rounding loses no point.
const MARGIN: f64 = 1.000_001;
const ALL: RangeInclusive<f64> = f64::NEG_INFINITY..=f64::INFINITY;
const NO_AREA: Area = Area {
    srid: 0,
    xs: Vec::new(),
    ys: ALL,
};

pub fn area_of_box(low: &Datum, high: &Datum) -> Option<Area> {
    let Some((low, high)) = as_point(low).zip(as_point(high)) else {
        return Some(NO_AREA);
    };
    if [low.x, low.y, high.x, high.y].iter().any(|number| number.is_nan()) {
        return None;
    }
    let xs = match is_geographic(&low) && low.x > high.x {
        true => vec![f64::NEG_INFINITY..=high.x, low.x..=f64::INFINITY],
        false => vec![low.x..=high.x],
    };
    Some(Area {
        srid: low.srid,
        xs,
        ys: low.y..=high.y,
    })
}

pub fn area_near(centre: &Datum, distance: &Datum) -> Option<Area> {
    let Some((centre, distance)) = as_point(centre).zip(distance.as_float()) else {
        return Some(NO_AREA);
    };
    if ![centre.x, centre.y, distance].iter().all(|number| number.is_finite()) {
        return None;
    }
    if is_geographic(&centre) {
        return area_on_earth(&centre, distance.max(0.0));
    }
    Some(Area {
        srid: centre.srid,
        xs: vec![around(centre.x, distance)],
        ys: around(centre.y, distance),
    })
}

fn around(middle: f64, reach: f64) -> RangeInclusive<f64> {
    (middle - reach * MARGIN).next_down()..=(middle + reach * MARGIN).next_up()
}

/// Stored latitudes are taken to lie between the poles.
fn area_on_earth(centre: &Point, metres: f64) -> Option<Area> {
    // A distance is measured at the mean height of its points, and their heights differ by at most that distance.
    let radius = EARTH_RADIUS_METRES + centre.z.map_or(0.0, |height| height - metres / 2.0);
    if !(radius > 0.0 && centre.y.abs() <= 90.0 && centre.x.abs() <= 180.0) {
        return None;
    }
    let angle = metres * MARGIN / radius + 1e-12;
    let ys = around(centre.y, angle.to_degrees());
    let xs = match ys.contains(&90.0) || ys.contains(&-90.0) {
        true => vec![ALL],
        false => {
            let reach = (angle.sin() / centre.y.to_radians().cos()).min(1.0).asin();
            longitudes(around(centre.x, reach.to_degrees()))
        }
    };
    Some(Area {
        srid: centre.srid,
        xs,
        ys,
    })
}

/// Takes a range of at most 180 degrees. Drivers can store longitudes beyond 180 degrees, so all of those are included.
fn longitudes(range: RangeInclusive<f64>) -> Vec<RangeInclusive<f64>> {
    let (west, east) = range.into_inner();
    let below = |end: f64| f64::NEG_INFINITY..=end;
    let above = |start: f64| start..=f64::INFINITY;
    if west <= -180.0 {
        vec![below(east), above((west + 360.0).next_down())]
    } else if east >= 180.0 {
        vec![below((east - 360.0).next_up()), above(west)]
    } else {
        vec![below(-180.0), west..=east, above(180.0)]
    }
}

//! The search of `apoc.algo.dijkstra` and `apoc.algo.aStar`. To find k paths, it lets each node be reached k times.
//!
//! A* differs only in that it adds the distance that remains to the priority of a path.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BinaryHeap};

use kotoba_graph::id::EntityId;
use kotoba_graph::value::Value;

use super::edge_filter::EdgeFilter;
use super::options::Config;
use super::path::Steps;
use crate::datum::{Datum, Ordered};
use crate::error::{Result, quoted};
use crate::run::{Invocation, prefetch, property};

const EARTH_RADIUS_METRES: f64 = 6_371_000.0;

struct Search<'a> {
    call: &'a Invocation<'a>,
    weight_key: &'a str,
    /// Without a default, every relationship must have a weight.
    default_weight: Option<f64>,
    wanted_paths: i64,
    /// Only A* uses the locations of nodes.
    location: Option<Location<'a>>,
}

/// The properties that say where a node is on the earth.
#[derive(Clone, Copy)]
enum Location<'a> {
    Degrees { latitude: &'a str, longitude: &'a str },
    Point(&'a str),
}

pub async fn dijkstra(call: &Invocation<'_>) -> Result<()> {
    if call.arguments[..2].iter().any(Datum::is_null) {
        return Ok(());
    }
    let search = Search {
        call,
        weight_key: call.text(3)?,
        default_weight: Some(call.arguments[4].as_float().unwrap_or(f64::NAN)),
        wanted_paths: call.arguments[5].as_integer().unwrap_or(1),
        location: None,
    };
    search.run().await
}

pub async fn a_star(call: &Invocation<'_>) -> Result<()> {
    let search = Search {
        call,
        weight_key: call.text(3)?,
        default_weight: None,
        wanted_paths: 1,
        location: Some(Location::Degrees {
            latitude: call.text(4)?,
            longitude: call.text(5)?,
        }),
    };
    search.run().await
}

pub async fn a_star_with_config(call: &Invocation<'_>) -> Result<()> {
    let config = Config(call.arguments[3].as_entries());
    let degrees = Location::Degrees {
        latitude: config.text("y")?.unwrap_or("latitude"),
        longitude: config.text("x")?.unwrap_or("longitude"),
    };
    let default_weight = config.get("default").map_or(Some(f64::MAX), Datum::as_float);
    let search = Search {
        call,
        weight_key: config.text("weight")?.unwrap_or("distance"),
        default_weight: Some(default_weight.ok_or_else(|| call.failure("the option default must be a number"))?),
        wanted_paths: 1,
        location: Some(config.text("pointPropName")?.map_or(degrees, Location::Point)),
    };
    search.run().await
}

impl Search<'_> {
    /// The first arguments of each procedure are the two nodes and the filter of relationships.
    async fn run(&self) -> Result<()> {
        let call = self.call;
        let context = call.context;
        let (Some(start), Some(end)) = (call.arguments[0].as_node(), call.arguments[1].as_node()) else {
            return Ok(());
        };
        let filter = EdgeFilter::parse(call.arguments[2].as_str().unwrap_or_default());
        let wanted = self.wanted_paths;
        let goal = self.place_of(end).await?;

        let mut steps = Steps::new(context);
        let mut queue = BinaryHeap::from([Reverse((Ordered(Datum::Float(0.0)), steps.add(start, None)?))]);
        // This has the weight of the path to each step.
        let mut totals = vec![0.0];
        let mut arrivals = BTreeMap::new();
        while let Some(Reverse((_, position))) = queue.pop() {
            let node = steps.get(position).node;
            let count = arrivals.entry(node).or_insert(0);
            *count += 1;
            if *count > wanted {
                continue;
            }
            if node == end {
                let is_last = *count == wanted;
                call.give([steps.path(position), Datum::Float(totals[position])])
                    .await?;
                if is_last {
                    break;
                }
                continue;
            }
            let mut edges = filter.edges_of(context, node);
            while let Some(mut page) = edges.next().await? {
                page.retain(|(_, other)| arrivals.get(other).is_none_or(|count| *count < wanted));
                let mut needed = Vec::from_iter(page.iter().map(|(edge, _)| Datum::Edge(edge.clone())));
                if goal.is_some() {
                    needed.extend(page.iter().map(|(_, other)| Datum::Node(*other)));
                }
                prefetch(context, &needed).await?;
                for (edge, other) in page {
                    if wanted > 1 {
                        context.work(steps.get(position).depth / 8).await;
                        if steps.back_from(position).any(|step| step.node == other) {
                            continue;
                        }
                    }
                    let total = totals[position] + self.weight_of(&Datum::Edge(edge.clone())).await?;
                    let places = self.place_of(other).await?.zip(goal);
                    let remaining = places.map_or(0.0, |(place, goal)| self.distance(place, goal));
                    let priority = Ordered(Datum::Float(total + remaining));
                    queue.push(Reverse((priority, steps.add(other, Some((position, edge)))?)));
                    totals.push(total);
                }
            }
        }
        Ok(())
    }

    async fn weight_of(&self, edge: &Datum) -> Result<f64> {
        let weight = match property(self.call.context, edge, self.weight_key).await? {
            Datum::Null => self.default_weight,
            value => value.as_float(),
        };
        weight
            .filter(|weight| weight.is_nan() || *weight >= 0.0)
            .ok_or_else(|| {
                let key = quoted(self.weight_key);
                self.call
                    .failure(format!("the property {key} must be a number that is not negative"))
            })
    }

    /// Returns the place of a node on a sphere with the radius 1, or none if the search uses no locations.
    async fn place_of(&self, node: EntityId) -> Result<Option<[f64; 3]>> {
        let context = self.call.context;
        let node = Datum::Node(node);
        let lacks = |kind: &str, key: &str| {
            let reason = format!(
                "each node on the way must have a {kind} in the property {}",
                quoted(key)
            );
            self.call.failure(reason)
        };
        let degrees = match self.location {
            None => return Ok(None),
            Some(Location::Point(key)) => match property(context, &node, key).await?.as_other() {
                Some(Value::Point(point)) => [point.y, point.x],
                _ => return Err(lacks("point", key)),
            },
            Some(Location::Degrees { latitude, longitude }) => {
                let mut degrees = [0.0; 2];
                for (angle, key) in degrees.iter_mut().zip([latitude, longitude]) {
                    let value = property(context, &node, key).await?;
                    *angle = value.as_float().ok_or_else(|| lacks("number", key))?;
                }
                degrees
            }
        };
        let [latitude, longitude] = degrees.map(f64::to_radians);
        let from_axis = latitude.cos();
        Ok(Some([
            from_axis * longitude.cos(),
            from_axis * longitude.sin(),
            latitude.sin(),
        ]))
    }

    /// Returns a distance in metres. As in APOC, it follows the surface for points, and is a straight line otherwise.
    fn distance(&self, one: [f64; 3], other: [f64; 3]) -> f64 {
        let squares = one.iter().zip(other).map(|(one, other)| (one - other).powi(2));
        let chord = squares.sum::<f64>().sqrt();
        match self.location {
            Some(Location::Point(_)) => EARTH_RADIUS_METRES * 2.0 * (chord / 2.0).min(1.0).asin(),
            _ => EARTH_RADIUS_METRES * chord,
        }
    }
}

//! A point index finds the points that a scan finds, and reads few records for them.

use kotoba_graph::value::{Point, Value};
use rand::rngs::StdRng;
use rand::seq::IndexedRandom;
use rand::{Rng, SeedableRng};

use crate::examples::rows_text;
use crate::memory::{Memory, Parameters};

/// Many points lie at the poles, at the 180th meridian, and on top of each other.
fn point(random: &mut StdRng, srid: u32) -> Value {
    let mut near = |places: &[f64]| {
        let spread = [0.0, 1e-9, 0.01, 3.0].choose(random).unwrap();
        places.choose(random).unwrap() + spread * random.random_range(-1.0..1.0)
    };
    let (x, y) = (
        near(&[-180.0, -0.0, 20.0, 180.0, 340.0]),
        near(&[-90.0, 0.0, 60.0, 89.0]),
    );
    let z = [4979, 9157].contains(&srid).then(|| near(&[0.0, -3e6]));
    let y = y.clamp(-90.0, 90.0);
    Value::Point(Point { srid, x, y, z })
}

fn run(memory: &mut Memory, text: &str, parameters: &Parameters) -> String {
    rows_text(&memory.run_with(memory.compile(text).unwrap(), parameters).unwrap())
}

#[test]
fn distances_and_boxes_find_the_same_points_with_an_index_as_without() {
    const SYSTEMS: [u32; 4] = [4326, 4979, 7203, 9157];
    let mut random = StdRng::seed_from_u64(1);
    let mut values = Vec::from_iter((0..240).map(|number| point(&mut random, SYSTEMS[number % 4])));
    values.extend([Value::Integer(1), "text".into()]);
    let mut plain = Memory::default();
    plain.slots = 4;
    let create =
        "UNWIND range(0, size($values) - 1) AS i CREATE (n:A {i: i, at: $values[i]})-[:T {i: i, at: $values[i]}]->(n)";
    run(&mut plain, create, &[("values".to_owned(), Value::List(values))].into());
    let mut indexed = plain.clone();
    indexed.page = 16;
    indexed.run("CREATE POINT INDEX FOR (e:A) ON (e.at)").unwrap();
    indexed.run("CREATE POINT INDEX FOR ()-[e:T]-() ON (e.at)").unwrap();

    let conditions = [
        "point.distance(e.at, $a) < $reach",
        "$reach >= point.distance($a, e.at)",
        "point.withinBBox(e.at, $a, $b)",
    ];
    let mut reaches = Vec::from([-1.0, 0.0, 0.02, 4.0, 2e3, 4e5, 9e6, 3e7, f64::INFINITY, f64::NAN].map(Value::Float));
    reaches.extend([Value::Integer(200), Value::Null]);
    let mut with_rows = 0;
    for _ in 0..400 {
        let srid = *SYSTEMS.choose(&mut random).unwrap();
        let parameters = Parameters::from([
            ("a".to_owned(), point(&mut random, srid)),
            ("b".to_owned(), point(&mut random, srid)),
            ("reach".to_owned(), reaches.choose(&mut random).unwrap().clone()),
        ]);
        let pattern = ["(e:A)", "()-[e:T]->()"].choose(&mut random).unwrap();
        let condition = conditions.choose(&mut random).unwrap();
        let text = format!("MATCH {pattern} WHERE {condition} RETURN e.i ORDER BY e.i");
        let expected = run(&mut plain, &text, &parameters);
        assert_eq!(run(&mut indexed, &text, &parameters), expected, "{text} {parameters:?}");
        with_rows += usize::from(!expected.is_empty());
    }
    assert!(with_rows > 120, "{with_rows}");
}

//! The graph that is loaded: made up, the same in every run, with the skew of a social one.

use std::fs::File;
use std::io::{self, BufWriter, Write};
use std::path::Path;

use rand::rngs::StdRng;
use rand::{Rng, SeedableRng};

pub const NODES: &str = "people.csv";
pub const RELATIONSHIPS: &str = "knows.csv";
/// What the nodes that are deleted have in common: every tenth, from the first on.
pub const A_TENTH: &str = "age<10";
/// The node with the most relationships: a fortieth of all, at 3 million nodes.
pub const HUB: &str = "id=0";

/// What the files hold.
#[derive(Clone, Copy, Debug, Default)]
pub struct Graph {
    pub nodes: u64,
    pub relationships: u64,
    pub of_hub: u64,
    /// Those with an end in the tenth.
    pub of_tenth: u64,
}

pub fn write(folder: &Path, nodes: u64) -> io::Result<Graph> {
    let age = |id: u64| id % 10 * 10 + id / 10 % 10;
    let mut file = BufWriter::new(File::create(folder.join(NODES))?);
    writeln!(file, "id:ID,name,age:int")?;
    (0..nodes).try_for_each(|id| writeln!(file, "{id},n{id},{}", age(id)))?;
    file.flush()?;
    let mut file = BufWriter::new(File::create(folder.join(RELATIONSHIPS))?);
    writeln!(file, ":START_ID,:END_ID,since:int")?;
    let mut random = StdRng::seed_from_u64(1);
    let mut graph = Graph {
        nodes,
        relationships: 2 * nodes,
        ..Graph::default()
    };
    for _ in 0..graph.relationships {
        let source = random.random_range(0..nodes);
        let target = (random.random::<f64>().powi(4) * nodes as f64) as u64;
        writeln!(file, "{source},{target},{}", random.random_range(1990..2030))?;
        graph.of_hub += u64::from(source == 0 || target == 0);
        graph.of_tenth += u64::from(age(source) < 10 || age(target) < 10);
    }
    file.flush().map(|()| graph)
}

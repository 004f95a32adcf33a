//! More nodes in the graph.

use anyhow::Result;

use super::{CLIENTS, Growth};
use crate::peer::kotoba::{Cluster, Shape};
use crate::settings::Settings;

const FEWEST: u64 = 10_000;

pub async fn measure(settings: &Settings) -> Result<Growth> {
    let about =
        format!("There are {CLIENTS} clients. Each read fetches a random node, directly after the nodes were loaded.");
    let mut growth = Growth::new("entities", "By the number of nodes in the graph", "nodes", about);
    for _ in 0..settings.rounds {
        let shape = Shape {
            loaded: 0,
            ..Shape::default()
        };
        let mut cluster = Cluster::start(settings, shape).await?;
        for entities in powers_of_ten(FEWEST, settings.sizes.entities) {
            eprintln!("  loading {entities} nodes");
            cluster.load(entities).await?;
            growth.point(settings, &cluster, entities, CLIENTS).await?;
        }
    }
    Ok(growth)
}

/// Up to and with `most`.
pub fn powers_of_ten(first: u64, most: u64) -> impl Iterator<Item = u64> {
    std::iter::successors(Some(first), |value| value.checked_mul(10)).take_while(move |value| *value <= most)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn powers_end_at_the_most() {
        assert_eq!(powers_of_ten(10, 1_000).collect::<Vec<_>>(), [10, 100, 1_000]);
        assert_eq!(powers_of_ten(10, 999).collect::<Vec<_>>(), [10, 100]);
    }
}

//! Algorithms that give each node a score for its importance.

mod betweenness;
mod cascade;
mod closeness;
mod degree;
mod hits;
mod influence;
mod rank;

pub use self::betweenness::Betweenness;
pub use self::closeness::Closeness;
pub use self::degree::Degree;
pub use self::hits::{Hits, HitsScores};
pub use self::influence::Celf;
pub use self::rank::{Eigenvector, PageRank, Ranks};

/// Returns a factor that turns any number up to `nodes` into an integer of 62 bits. Sums of integers do not depend on their order.
fn fixed_point_scale(nodes: usize) -> f64 {
    (1_u64 << (62 - nodes.next_power_of_two().ilog2())) as f64
}

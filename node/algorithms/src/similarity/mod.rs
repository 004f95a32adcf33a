//! Algorithms that find the most similar nodes for each node.

mod features;
mod nearest;
mod neighbourhoods;
mod table;

pub use self::features::{Feature, SetMetric, VectorMetric};
pub use self::nearest::{Nearest, NearestNeighbours};
pub use self::neighbourhoods::{NeighbourhoodMetric, NodeSimilarity};
pub use self::table::{Filters, Pair, SimilarNodes};

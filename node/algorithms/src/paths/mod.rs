//! Algorithms that find paths and trees. Weights must not be negative, except for a spanning tree.

mod dijkstra;
mod spanning_tree;
mod traversal;
mod walks;
mod yen;

pub use self::dijkstra::{Dijkstra, Estimate, Path, PathTree};
pub use self::spanning_tree::{Branch, SpanningTree};
pub use self::traversal::{Order, Traversal};
pub(crate) use self::walks::Walker;
pub use self::walks::{RandomWalks, Walks};
pub use self::yen::Yen;

//! Algorithms that find paths and trees. The searches of Dijkstra and Yen need weights that are not negative.

mod bellman_ford;
mod dijkstra;
mod k_spanning_tree;
mod longest;
mod moats;
mod pairing_heaps;
mod path_tree;
mod prize_tree;
mod spanning_tree;
mod steiner_tree;
mod traversal;
mod walks;
mod yen;

pub use self::bellman_ford::{BellmanFord, Routes};
pub use self::dijkstra::{Dijkstra, Estimate};
pub use self::k_spanning_tree::KSpanningTree;
pub use self::longest::{LongestPaths, SortedPaths};
pub use self::path_tree::{Path, PathTree};
pub use self::prize_tree::PrizeTree;
pub use self::spanning_tree::{Branch, SpanningTree};
pub use self::steiner_tree::SteinerTree;
pub use self::traversal::{Order, Traversal};
pub(crate) use self::walks::Walker;
pub use self::walks::{RandomWalks, Walks};
pub use self::yen::Yen;

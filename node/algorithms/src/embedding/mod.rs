//! Algorithms that give each node a vector, so that nodes with similar surroundings get similar vectors.

mod fast_rp;
mod node2vec;

pub use self::fast_rp::{FastRp, Features};
pub use self::node2vec::{Learned, Node2Vec};
